//! The customers of the workload `call_off`. They sign up before the run, and their mail is read
//! after it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, anyhow, ensure};

use crate::drive::admin_client::AdminClient;
use crate::drive::workload::{Mailbox, Sale};
use crate::record::account::{self, Person};
use crate::record::call_off::{self, Progress, SaleResult};
use crate::record::invocation::{Customer, Invocation};

/// The number of concurrent sign-ups per node.
const AT_ONCE: usize = 4;
/// How long to wait for the mail with a verification code.
const CODE_LIMIT: Duration = Duration::from_secs(30);
/// How long a healed cluster may take to finish all call-offs and send their mails.
const REST_LIMIT: Duration = Duration::from_mins(2);
const PAUSE: Duration = Duration::from_millis(20);

/// Customers with accounts, by mail address.
#[derive(Debug, Default)]
pub struct People(BTreeMap<String, Customer>);

impl People {
    /// Signs up `count` customers, through all nodes. Their addresses are at a subdomain named
    /// after `run`.
    pub fn sign_up(
        count: usize,
        run: &str,
        (nodes, staff): (&[(String, SocketAddr)], &str),
        mail: &Mailbox,
    ) -> anyhow::Result<Self> {
        let threads = nodes.len() * AT_ONCE;
        let share = |first: usize, api: SocketAddr| {
            let mut client = AdminClient::new(staff.to_owned());
            let mut mail = mail.clone();
            let emails = (first..count).step_by(threads).map(|n| format!("p{n}@{run}.example.com"));
            let one = |email: String| {
                let customer = sign_up(&mut client, api, &email, &mut mail)?;
                Ok((email, customer))
            };
            emails.map(one).collect::<anyhow::Result<Vec<_>>>()
        };
        thread::scope(|scope| {
            let starts = (0..threads).zip(nodes.iter().cycle());
            let running: Vec<_> =
                starts.map(|(first, (_, api))| scope.spawn(move || share(first, *api))).collect();
            let mut people = BTreeMap::new();
            for thread in running {
                people.extend(thread.join().map_err(|_| anyhow!("a sign-up panicked"))??);
            }
            Ok(Self(people))
        })
    }

    /// Returns all customers.
    pub fn customers(&self) -> Vec<Customer> {
        self.0.values().cloned().collect()
    }

    /// Returns, for each sale, the progress of its call-off and the notices that each customer got.
    pub fn results(
        &self,
        admin: &mut AdminClient,
        api: SocketAddr,
        sales: &[Sale],
        mail: &mut Mailbox,
    ) -> anyhow::Result<BTreeMap<String, SaleResult>> {
        let mut results = BTreeMap::new();
        for Sale { id, .. } in sales {
            let progress = Progress::of(&admin.get(api, &call_off::totals(id))?);
            let mut notices: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
            for (to, message) in mail.notices(id) {
                let customer = self.0.get(to).map_or(to, |customer| &customer.id);
                notices.entry(customer.to_owned()).or_default().insert(message.to_owned());
            }
            results.insert(id.clone(), SaleResult { progress, notices });
        }
        Ok(results)
    }
}

fn sign_up(
    client: &mut AdminClient,
    api: SocketAddr,
    email: &str,
    mail: &mut Mailbox,
) -> anyhow::Result<Customer> {
    client.write(api, &account::verify(email).request)?;
    let began = Instant::now();
    let code = loop {
        thread::sleep(PAUSE);
        if let Some(code) = mail.code(email) {
            break code;
        }
        ensure!(began.elapsed() < CODE_LIMIT, "no code was mailed to {email}");
    };
    let staff = client.token().to_owned();
    let mut ask = |invocation: Invocation, name: &str| {
        let body = client.write(api, &invocation.request)?;
        body[name].as_str().map(str::to_owned).with_context(|| format!("no {name} in {body}"))
    };
    let proof = ask(account::guess(email, &code, true), "verification_token")?;
    let id = ask(account::sign_up(&Person { email: email.to_owned(), password: 0 }, &proof), "id")?;
    // Have staff issue the token, because a login would hash the password again.
    let token = ask(account::issue(&staff, &id, ""), "access_token")?;
    Ok(Customer { id, token })
}

/// Waits until every call-off is over, and the outbox has no mail.
pub fn wait_for_call_offs(
    admin: &mut AdminClient,
    api: SocketAddr,
    sales: &[Sale],
) -> anyhow::Result<()> {
    let began = Instant::now();
    let pause = |what: String| {
        ensure!(began.elapsed() < REST_LIMIT, "after {REST_LIMIT:?}, {what}");
        thread::sleep(PAUSE * 10);
        Ok(())
    };
    for Sale { id, .. } in sales {
        let totals = call_off::totals(id);
        while let Some(left) = Progress::of(&admin.get(api, &totals)?).filter(|it| !it.is_over()) {
            pause(format!("{id} is still being called off: {left:?}"))?;
        }
    }
    while let Some(mail) =
        admin.list(api, "/v1/admin/effects")?.iter().find(|it| it["kind"] == "mail")
    {
        pause(format!("a mail is still to be sent: {mail}"))?;
    }
    Ok(())
}
