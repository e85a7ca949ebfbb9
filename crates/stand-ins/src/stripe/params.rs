//! The parameters of a request to Stripe: `a[b]=1&c[]=x` is `{"a": {"b": 1}, "c": ["x"]}`.

use serde_json::{Value, json};

use crate::request::Request;

/// Parses the parameters in the query string and the body into nested JSON. If two parameters conflict,
/// the later one wins. Array items are always appended, whatever their index. Numbers and booleans get
/// their JSON types, except in `metadata`, `description` and `shipping`.
pub fn of(request: &Request) -> Value {
    let mut params = json!({});
    let texts = [&request.query, &request.body];
    for (name, text) in texts.into_iter().flat_map(|it| form_urlencoded::parse(it.as_bytes())) {
        let mut at = &mut params;
        for (depth, part) in name.split('[').map(|part| part.trim_end_matches(']')).enumerate() {
            at = if depth > 0 && part.bytes().all(|byte| byte.is_ascii_digit()) {
                if !at.is_array() {
                    *at = json!([]);
                }
                let items = at.as_array_mut().expect("an array");
                items.push(Value::Null);
                items.last_mut().expect("just pushed")
            } else {
                if !at.is_object() {
                    *at = json!({});
                }
                &mut at[part]
            };
        }
        let is_text = ["metadata", "description", "shipping"].iter().any(|it| name.starts_with(it));
        *at = match serde_json::from_str(&text) {
            Ok(typed @ (Value::Number(_) | Value::Bool(_))) if !is_text => typed,
            _ => text.into(),
        };
    }
    params
}
