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

/// Reads the order that staff have sent for a customer, and proposes it to the cluster: as an ordinary
/// order, or as a lost one if the request has `lost`.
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

/// Proposes a lost order, together with a new account if its buyer's e-mail address has none.
async fn propose_lost(call: &Call, body: &NewOrderFor) -> Result<Reply, Problem> {
    // The domain rules check this permission too, but by then the account lookups in this function would
    // have revealed who has an account.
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

/// Returns the user whom a lost order names, or else its e-mail address if no account has that. Returns
/// neither for a user of an external issuer. Fails for an unknown id, which is probably mistyped.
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
    // The request's own language is the admin's, so the buyer gets the shop's first language.
    let tag = call.app.node.read(|rows| rows.shop().profile.languages.first().cloned())?;
    let language = tag.and_then(|tag| Language::from_tag(&tag)).unwrap_or_else(|| call.language());
    let account = account::seal(&call.app.keys, &key, (address, *index), &profile, "", language)?;
    let mailbox = account::mailbox(&call.ring()?.own, address);
    Ok(Box::new(LostAccount { data_key: key.wrapped, account, mailbox }))
}

/// Returns the customer whom the body names by id, or by their subject at an issuer.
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
