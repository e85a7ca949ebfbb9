//! What is forgiven in every JSON body and query: pasted codes and ids, and blank optional fields.
//!
//! A field's name says what kind of value it has, the same in every route. Values are tidied before
//! the fingerprint of a request is taken, so every spelling of an id is the same request.

use std::borrow::Cow;

use firstcome_input::{blank, code};

use super::json::Json;

/// A code or an id as the shop writes it. Other values are borrowed as they are.
pub(crate) fn value<'t>(name: &str, text: &'t str) -> Cow<'t, str> {
    match name {
        "id" | "address_id" | "customer_id" | "order_id" | "owner_id" | "parent_id"
        | "payment_id" | "product_id" | "sale_id" | "user_id" | "logo" | "pool" => code::id(text),
        "currency" | "country" | "countries" => code::capitals(text),
        "number" | "cursor" | "after" | "events" | "networks" | "scopes" | "provider"
        | "provider_ref" | "reset_token" | "verification_token" => code::tidy(text),
        _ => Cow::Borrowed(text),
    }
}

/// Tidies the codes and ids of a body.
pub(crate) fn codes(body: &mut Json<'_>) {
    each_text(body, "", &mut |name, member| {
        if let Json::Text(text) = member
            && let Cow::Owned(tidy) = value(name, text)
        {
            *text = Cow::Owned(tidy);
        }
    });
}

/// Makes the blank texts of a body count as `null` where that is allowed. Says whether there are any.
pub(crate) fn blanks(body: &mut Json<'_>) -> bool {
    let mut found = false;
    each_text(body, "", &mut |name, member| {
        // Clients know an empty phone number by the code `invalid`; `null` has `required`.
        if let Json::Text(text) = member
            && name != "phone"
            && blank::filled(text).is_none()
        {
            *member = Json::Blank(std::mem::take(text));
            found = true;
        }
    });
    found
}

/// Visits each text with the name of its field, or of its list.
fn each_text<'de>(json: &mut Json<'de>, name: &str, visit: &mut impl FnMut(&str, &mut Json<'de>)) {
    match json {
        Json::Text(_) => visit(name, json),
        Json::List(items) => {
            for item in items {
                each_text(item, name, visit);
            }
        }
        // The names of a variant's options are the shop's own words.
        Json::Object(members) if name != "options" => {
            for (name, member) in members {
                each_text(member, name, visit);
            }
        }
        _ => {}
    }
}
