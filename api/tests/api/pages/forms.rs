//! Checks the names that pages use as strings against `/openapi.json` and the catalogue.

use firstcome_domain::event::EVENT_NAMES;
use firstcome_i18n::Locale;
use firstcome_web::console_form_fields;
use http::Method;
use serde_json::Value;

use super::shop;

/// The enums of the API whose values pages show, each with the prefix of its labels.
const SHOWN: [(&str, &str); 17] = [
    ("OrderStatus", ""),
    ("PaymentStatus", ""),
    ("RefundProgress", ""),
    ("DisputeStatus", "dispute-"),
    ("PaymentReview", ""),
    ("ProviderRefusal", ""),
    ("SaleState", ""),
    ("Disclosure", ""),
    ("Availability", ""),
    ("WishlistItemState", ""),
    ("Role", ""),
    ("UserStatus", ""),
    ("StockReason", ""),
    ("MemberRole", ""),
    ("EffectKind", ""),
    ("EffectSubject", ""),
    ("EffectState", ""),
];

async fn openapi() -> Value {
    shop().await.get("/openapi.json").send().await.is(200)
}

/// Every console form: its method, its API path and its fields.
fn forms(document: &Value) -> Vec<(String, &str, Vec<&'static str>)> {
    let mut forms = Vec::new();
    for (path, operations) in document["paths"].as_object().unwrap() {
        for method in [Method::POST, Method::PATCH] {
            let name = method.as_str().to_lowercase();
            let fields = operations.get(&name).and_then(|_| console_form_fields(&method, path));
            forms.extend(fields.map(|fields| (name, path.as_str(), fields)));
        }
    }
    assert!(forms.len() >= 25, "too few forms match a route: {forms:?}");
    forms
}

fn has_property(document: &Value, schema: &Value, name: &str) -> bool {
    if let Some(reference) = schema["$ref"].as_str() {
        return has_property(document, document.pointer(&reference[1..]).unwrap(), name);
    }
    let mut parts = ["allOf", "oneOf"].into_iter().filter_map(|it| schema[it].as_array()).flatten();
    schema["properties"].get(name).is_some() || parts.any(|it| has_property(document, it, name))
}

#[tokio::test]
async fn every_field_of_a_console_form_is_known_to_the_api() {
    let document = openapi().await;
    let mut unknown = Vec::new();
    for (method, path, fields) in forms(&document) {
        let operation = &document["paths"][path][&method];
        let has = |body: &Value, name: &str| {
            has_property(&document, &body["content"]["application/json"]["schema"], name)
        };
        for name in fields {
            // An edit form is prefilled from the response field of the same name, so that field
            // must exist too. The console computes `blocked`, and `price_applies_to` is not stored.
            let is_read = method == "patch" && !["blocked", "price_applies_to"].contains(&name);
            let is_readable = !is_read || has(&operation["responses"]["200"], name);
            if !has(&operation["requestBody"], name) || !is_readable {
                unknown.push(format!("{method} {path}: {name}"));
            }
        }
    }
    assert!(unknown.is_empty(), "the API does not have {unknown:?}");
}

#[tokio::test]
async fn every_status_role_and_form_field_has_a_label() {
    let document = openapi().await;
    let fields = forms(&document).into_iter().flat_map(|(_, _, fields)| fields);
    // `outcome` is a hidden input, so it needs no label.
    let mut names: Vec<_> = fields.filter(|it| *it != "outcome").map(str::to_owned).collect();
    for (schema, prefix) in SHOWN {
        let values = document["components"]["schemas"][schema]["enum"].as_array();
        let values = values.unwrap_or_else(|| panic!("{schema} is not an enum of the API"));
        names.extend(values.iter().map(|value| format!("{prefix}{}", value.as_str().unwrap())));
    }
    let of_orders =
        EVENT_NAMES.iter().filter(|it| it.starts_with("order.") || it.starts_with("payment."));
    names.extend(of_orders.map(|name| name.replace('.', "-")));
    names.retain(|name| Locale::ENGLISH.lookup(&format!("word-{name}"), None).is_none());
    assert!(names.is_empty(), "words.ftl lacks {names:?}");
}
