//! Routes for the caller's saved addresses. Another customer's address gives the same 404 as a missing
//! one.
//!
//! An address is encrypted as a whole, so a command cannot change single fields. Instead, this node
//! decrypts the address, edits it and proposes the result. The command succeeds only if the stored
//! address still has the version that was read, so no concurrent change is lost.

use std::time::Duration;

use firstcome_api_types::address::{AddressBody, AddressChange, DeliveryAddress};
use firstcome_api_types::op;
use firstcome_domain::address::Address;
use firstcome_domain::command::{AddressAdd, AddressRemove, AddressUpdate};
use firstcome_domain::id::AddressId;
use firstcome_domain::{Action, Done, Outcome, View as _};
use firstcome_raft::Reply;
use uuid::Uuid;

use crate::openapi::spec::IfMatch;
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::{Call, Customer, PageRequest, Read, unexpected};
use crate::problem::{Code, Problem};
use crate::request::address::{clean_address, clean_except_phone, open_address, seal_address};
use crate::request::fields::Fields;
use crate::request::paging::ListName;
use crate::response::success::ApiResponse;
use crate::route::shop::order::no_address;
use crate::route::table::routes;

const TAG: &str = "addresses";

/// How long a request waits for this node to apply the write that saved the address.
const APPLY_MAX: Duration = Duration::from_secs(2);

routes! {
    with { tag: TAG }

    /// Saves an address. A customer can have up to 20, and the first one becomes the default.
    add_address { codes: &[AddressLimit, IdInUse] } => add;

    /// Lists the caller's addresses, newest first by default.
    list_addresses { sortable: true } => list;

    /// Returns one of the caller's addresses.
    get_address => get;

    /// Changes fields of an address, or makes it the default. Orders keep the address they were
    /// sent to.
    update_address { key: KeyRule::Stored, if_match: IfMatch::Accepted } => update;

    /// Removes an address. If it was the default, the oldest remaining address becomes the default.
    remove_address { if_match: IfMatch::Accepted } => remove;
}

/// Returns `old` with the changes in `body` applied. Records an error if a required field is set to
/// `null` or a new phone number is invalid. The caller validates the other fields.
fn changed_address(
    body: AddressChange,
    old: DeliveryAddress,
    fields: &mut Fields,
) -> DeliveryAddress {
    // Do not validate an unchanged phone number again, so that it cannot block a change to another
    // field.
    let phone = body.phone.filter(|sent| sent.as_ref() != Some(&old.phone));
    DeliveryAddress {
        label: body.label.unwrap_or(old.label),
        recipient: kept("/recipient", body.recipient, fields).unwrap_or(old.recipient),
        phone: phone.map_or(old.phone, |sent| fields.phone_if_any("/phone", sent.as_deref())),
        country: kept("/country", body.country, fields).or(old.country),
        postcode: body.postcode.unwrap_or(old.postcode),
        region: body.region.unwrap_or(old.region),
        city: body.city.unwrap_or(old.city),
        line1: kept("/line1", body.line1, fields).unwrap_or(old.line1),
        line2: body.line2.unwrap_or(old.line2),
    }
}

/// Returns the value that a PATCH sent for a required field. Returns `None` if the field is absent,
/// or if it is `null`, which is recorded as an error.
#[expect(clippy::option_option, reason = "absent, null and a value are three things in a PATCH")]
fn kept<T>(pointer: &str, sent: Option<Option<T>>, fields: &mut Fields) -> Option<T> {
    fields.check(!matches!(sent, Some(None)), pointer, "required", "must not be empty or null");
    sent.flatten()
}

async fn add(call: Call) -> Result<ApiResponse, Problem> {
    let mut fields = Fields::default();
    let address: DeliveryAddress = call.json()?;
    call.check_phone(&address, "", &mut fields);
    let address = clean_address(address, "", call.default_country(), &mut fields);
    fields.finish()?;
    let id = AddressId::new(Uuid::now_v7().as_u128());
    let reply = call.propose_sealed(|| {
        let body = seal_address(&call.data_key_or_create(Customer::caller(&call)?)?, &address, "")?;
        Ok(Action::AddressAdd(AddressAdd { id, body, country: address.country_code() }))
    });
    let reply = reply.await?;
    // Wait until this node has applied the write: a new customer's data key is stored along with the
    // address, and is needed to decrypt it for the response.
    let applied = call.app.node.wait_applied(reply.decided.revision, APPLY_MAX).await;
    applied.map_err(|_| Problem::outcome_unknown())?;
    let (address, answer) = answer(&call, &reply)?;
    Ok(answer.located(format!("{}/{}", call.route.operation.path, address.id)))
}

/// Extracts the saved address from the result of a write. Returns that address, and a response that
/// shows it and has its version as the `ETag`.
fn answer<'r>(call: &Call, reply: &'r Reply) -> Result<(&'r Address, ApiResponse), Problem> {
    let Outcome::Done(Done::Address(address)) = &reply.outcome else {
        return Err(unexpected(reply));
    };
    let answer = call.wrote(&shown(call, address)?, reply)?;
    Ok((address, answer.tagged(address.row.version)))
}

fn shown(call: &Call, address: &Address) -> Result<AddressBody, Problem> {
    let owner = call.data_key(address.customer)?;
    let body = open_address(owner.as_ref(), &address.body, address.id)?;
    Ok(AddressBody::of(address, body))
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let customer = call.caller()?.id;
    let list = ListName::new("addresses").filter("customer", Some(&customer.to_string()));
    let PageRequest { list, direction, after, limit } = call.page_of(list, &[])?;
    let read = call.read(|view| view.addresses(customer, direction, after, limit)).await?;
    let items = read.value.items.iter().map(|address| shown(&call, address));
    let items = items.collect::<Result<Vec<_>, _>>()?;
    call.page(&list, &items, read.value.next.as_ref(), read.revision)
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let key = (call.caller()?.id, call.id::<AddressId>()?);
    let Read { value, revision } = call.read(|view| view.get::<Address>(key)).await?;
    let address = value.ok_or_else(|| no_address().at(revision))?;
    Ok(call.shown(&shown(&call, &address)?, revision)?.tagged(address.row.version))
}

async fn update(call: Call) -> Result<ApiResponse, Problem> {
    let id: AddressId = call.id()?;
    let if_version = call.if_match_sent()?;
    let change: AddressChange = call.json()?;
    let make = || changed(&call, id, if_version, change.clone());
    let reply = call.propose_change(if_version, make).await?;
    Ok(answer(&call, &reply)?.1)
}

/// Builds the command that applies a change to the current version of a saved address.
async fn changed(
    call: &Call,
    id: AddressId,
    if_version: Option<u64>,
    change: AddressChange,
) -> Result<Action, Problem> {
    let owner = call.caller()?.id;
    let Read { value, revision } =
        call.read_current(|view| view.get::<Address>((owner, id))).await?;
    let address = value.ok_or_else(|| no_address().at(revision))?;
    let current = address.row.version;
    if if_version.is_some_and(|seen| seen != current) {
        let problem = Problem::new(Code::VersionMismatch).at(revision);
        return Err(problem.member("current_version", current));
    }
    let mut fields = Fields::default();
    let is_default = kept("/is_default", change.is_default, &mut fields);
    let loses_it = address.is_default && is_default == Some(false);
    let detail = "make another address the default instead";
    fields.check(!loses_it, "/is_default", "invalid", detail);
    let owner = call.data_key(owner)?;
    let old = open_address(owner.as_ref(), &address.body, id)?;
    let owner = owner.ok_or_else(|| Problem::new(Code::Internal))?;
    let removes_phone = !old.phone.is_empty()
        && change
            .phone
            .as_ref()
            .is_some_and(|it| it.as_deref().is_none_or(|it| it.trim().is_empty()));
    let new = changed_address(change, old, &mut fields);
    if removes_phone {
        call.check_phone(&new, "", &mut fields);
    }
    let new = clean_except_phone(new, "", call.default_country(), &mut fields);
    fields.finish()?;
    Ok(Action::AddressUpdate(AddressUpdate {
        id,
        if_version: current,
        body: seal_address(&owner, &new, "")?,
        country: new.country_code(),
        make_default: is_default == Some(true),
    }))
}

async fn remove(call: Call) -> Result<ApiResponse, Problem> {
    let command = AddressRemove { id: call.id()?, if_version: call.if_match_sent()? };
    let reply = call.propose(Action::AddressRemove(command)).await?;
    let Outcome::Done(Done::AddressRemoved) = reply.outcome else { return Err(unexpected(&reply)) };
    call.wrote(&(), &reply)
}
