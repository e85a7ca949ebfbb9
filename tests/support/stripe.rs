//! The stand-in for Stripe, on loopback.

use std::sync::{Arc, Mutex, MutexGuard};

use firstcome_stand_ins::stripe::Stripe;
use firstcome_stand_ins::{Account, Books as _, Request, serve};

/// A mock Stripe server with one account. It runs until the process ends.
pub(crate) struct StripeServer {
    pub(crate) url: String,
    account: Arc<Mutex<Account<Stripe>>>,
}

impl StripeServer {
    pub(crate) fn start() -> Self {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
        listener.set_nonblocking(true).expect("a socket");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let account = Arc::new(Mutex::new(Account::new(Stripe::default())));
        let shared = Arc::clone(&account);
        let respond = move |request: Request| {
            let mut account = shared.lock().expect("no panic");
            let (status, body) = account.begin(&request).err().unwrap_or_else(|| {
                let response = account.books().execute(&request, None);
                account.finish(&request, &response);
                response
            });
            drop(account);
            std::future::ready(Some((status, body.to_string())))
        };
        std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            runtime.expect("a runtime").block_on(async {
                serve(tokio::net::TcpListener::from_std(listener).expect("a socket"), respond)
                    .await;
            });
        });
        Self { url, account }
    }

    pub(crate) fn account(&self) -> MutexGuard<'_, Account<Stripe>> {
        self.account.lock().expect("no panic")
    }

    /// Returns the ids of the shop's payments whose money Stripe has taken and not refunded.
    pub(crate) fn kept_payments(&self) -> Vec<String> {
        let mut account = self.account();
        let books = &*account.books();
        let kept = books.intents.iter().filter(|(id, it)| it.received > books.refunded(id));
        kept.map(|(_, it)| it.payment.clone()).collect()
    }
}
