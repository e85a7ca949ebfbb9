//! Lets staff place an order for a customer, or re-enter an order that was lost in a restore from
//! backup.

use firstcome_api_types::order::{NewOrder, NewOrderFor};
use firstcome_domain::command::{LostAccount, OrderCreateFor, OrderReenter};
use firstcome_domain::order::OrderNumber;
use firstcome_domain::user::{User, by_email};
use firstcome_domain::value::{EmailIndex, Language};
use firstcome_domain::{Action, Permission, UserId, View as _};
use firstcome_raft::Reply;
use firstcome_secrets::account::{self, Profile};
use firstcome_secrets::email::EmailAddress;
use uuid::Uuid;

use crate::pipeline::call::{Call, Customer};
use crate::problem::{Code, Problem};
use crate::route::account::credentials::read_email;
use crate::route::shop::order::order_command;

/// Parses an order that staff place for a customer, and proposes it to the cluster. If the request sets
/// `lost`, it instead re-enters an order that was lost in a restore from backup.
pub(super) async fn propose(call: &Call) -> Result<Reply, Problem> {
    let body: NewOrderFor = call.json()?;
    if body.lost {
        return propose_lost(call, &body).await;
    }
    for (pointer, value) in [("/number", &body.number), ("/email", &body.email)] {
        if value.is_some() {
            return Err(Problem::field(pointer, "invalid", "must be sent only with lost"));
        }
    }
    call.propose_sealed(|| Ok(Action::OrderCreateFor(command(call, named(call, &body)?)?))).await
}

/// Proposes the command that re-enters an order which was lost in a restore from backup. The command
/// also creates an account if the buyer's e-mail address has none.
async fn propose_lost(call: &Call, body: &NewOrderFor) -> Result<Reply, Problem> {
    // The state machine checks this permission too, but that is too late: the account lookups in this
    // function would already have revealed who has an account.
    if !call.caller()?.may(Permission::ClusterAdmin) {
        return Err(Problem::new(Code::PermissionDenied).detail("only admins enter lost orders"));
    }
    let number = body.number.as_deref().map(|it| it.trim().parse::<OrderNumber>()).transpose();
    let number = number.map_err(|_| {
        Problem::field("/number", "invalid", "is not an order number; check it for typing errors")
    })?;
    let (known, new_address) = find_buyer(call, body).await?;
    let make = || {
        let customer = match (known, &new_address) {
            (Some(id), _) => Customer { id, name: None },
            (None, Some(_)) => Customer { id: UserId::new(Uuid::now_v7().as_u128()), name: None },
            (None, None) => named(call, body)?,
        };
        let create = command(call, customer)?;
        let account = new_address.as_ref().map(|it| new_account(call, create.customer, it));
        Ok(Action::OrderReenter(OrderReenter { create, number, account: account.transpose()? }))
    };
    call.propose_sealed(make).await
}

/// Looks up the buyer of an order that is re-entered after a restore. Returns the id of an existing
/// user, or else the e-mail address for a new account. Returns neither for a customer of an external
/// identity provider. Fails if the request names an unknown user id, which is probably a typo.
async fn find_buyer(
    call: &Call,
    body: &NewOrderFor,
) -> Result<(Option<UserId>, Option<(EmailAddress, EmailIndex)>), Problem> {
    let Some(email) = &body.email else {
        let Customer { id, name: None } = named(call, body)? else { return Ok((None, None)) };
        let user = call.read_current(|rows| rows.get::<User>(id)).await?.value;
        let detail = "names no user; if the account is lost too, name the buyer by e-mail address";
        return Ok((
            Some(user.ok_or_else(|| Problem::field("/customer_id", "invalid", detail))?.id),
            None,
        ));
    };
    if body.customer_id.is_some() || body.external_subject.is_some() || body.issuer.is_some() {
        let detail = "must not be sent with customer_id, external_subject or issuer";
        return Err(Problem::field("/email", "invalid", detail));
    }
    let address = read_email(call, email).await?;
    let owner = call.read_current(|rows| by_email(rows, address.1)).await?.value;
    Ok((owner, owner.is_none().then_some(address)))
}

/// Builds an account without a password, name or phone number for the new user `id`.
fn new_account(
    call: &Call,
    id: UserId,
    (address, index): &(EmailAddress, EmailIndex),
) -> Result<Box<LostAccount>, Problem> {
    let key = call.key_of_newcomer(id)?;
    let profile = Profile { name: String::new(), phone: String::new() };
    // The request's language is that of the admin who sent it, not the buyer's. So give the new account
    // the first of the shop's languages.
    let tag = call.app.node.read(|rows| rows.shop().profile.languages.first().cloned())?;
    let language = tag.and_then(|tag| Language::from_tag(&tag)).unwrap_or_else(|| call.language());
    let account = account::seal(&call.app.keys, &key, (address, *index), &profile, "", language)?;
    let mailbox = account::mailbox(&call.ring()?.own, address);
    Ok(Box::new(LostAccount { data_key: key.wrapped, account, mailbox }))
}

/// Returns the customer whom the request body identifies, either by user id or by their id at an
/// external identity provider (`external_subject`).
fn named(call: &Call, body: &NewOrderFor) -> Result<Customer, Problem> {
    let id = body.customer_id.as_deref();
    let subject = body.external_subject.as_deref();
    Customer::named(call, ("customer_id", id), body.issuer.as_deref(), subject)
}

/// Converts the request's body into the command that places the order for `customer`. The delivery
/// address is encrypted with that customer's key.
fn command(call: &Call, customer: Customer) -> Result<OrderCreateFor, Problem> {
    let NewOrderFor {
        lines, address_id, address, address_later, expected_total, access_code, ..
    } = call.json()?;
    let order = NewOrder {
        lines,
        address_id,
        address,
        address_later,
        reserve: false,
        short_hold: false,
        expected_total,
        access_code,
    };
    Ok(OrderCreateFor { customer: customer.id, order: order_command(order, call, customer)? })
}
