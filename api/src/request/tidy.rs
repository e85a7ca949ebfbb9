//! Normalises JSON bodies and query parameters: cleans up pasted codes and ids, and treats blank
//! optional fields as `null`.
//!
//! A field's name determines how it is normalised, in every route. This happens before the request is
//! hashed for its idempotency key, so a retry that spells an id differently counts as the same request.

use std::borrow::Cow;

use firstcome_input::{blank, code};

use super::json::Json;

/// Normalises `text` if the field `name` holds an id or a code, such as a currency. The text of any
/// other field is returned unchanged.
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

/// Normalises the spelling of the codes and ids in a JSON body, in place. They are recognised by
/// their field names.
pub(crate) fn codes(body: &mut Json<'_>) {
    each_text(body, "", &mut |name, member| {
        if let Json::Text(text) = member
            && let Cow::Owned(tidy) = value(name, text)
        {
            *text = Cow::Owned(tidy);
        }
    });
}

/// Marks a body's blank strings, which optional fields read as `null`. Returns whether it found any.
pub(crate) fn blanks(body: &mut Json<'_>) -> bool {
    let mut found = false;
    each_text(body, "", &mut |name, member| {
        // Do not read a blank `phone` as `null`: clients expect the error code `invalid` for it.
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

/// Calls `visit` on every string in a JSON tree, with the name of the field that holds the string
/// or its list. Skips objects named `options`.
fn each_text<'de>(json: &mut Json<'de>, name: &str, visit: &mut impl FnMut(&str, &mut Json<'de>)) {
    match json {
        Json::Text(_) => visit(name, json),
        Json::List(items) => {
            for item in items {
                each_text(item, name, visit);
            }
        }
        // Skip a variant's `options` object: its keys are names that the shop chose, not API field
        // names.
        Json::Object(members) if name != "options" => {
            for (name, member) in members {
                each_text(member, name, visit);
            }
        }
        _ => {}
    }
}
