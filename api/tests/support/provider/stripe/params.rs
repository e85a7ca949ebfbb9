//! The parameters of a request to Stripe: `a[b]=1&c[]=x` is `{"a": {"b": 1}, "c": ["x"]}`.

use serde_json::{Value, json};

use crate::provider::Request;

/// The parameters in the query and in the body.
pub(crate) fn of(request: &Request) -> Value {
    let mut params = json!({});
    let texts = [&request.query, &request.body];
    for (name, text) in texts.into_iter().flat_map(|it| form_urlencoded::parse(it.as_bytes())) {
        let mut at = &mut params;
        for part in name.split('[').map(|part| part.trim_end_matches(']')) {
            at = if part.bytes().all(|byte| byte.is_ascii_digit()) {
                if at.is_null() {
                    *at = json!([]);
                }
                let items = at.as_array_mut().unwrap();
                items.push(Value::Null);
                items.last_mut().unwrap()
            } else {
                &mut at[part]
            };
        }
        let is_text = name.starts_with("metadata") || name == "description";
        *at = match serde_json::from_str(&text) {
            Ok(typed @ (Value::Number(_) | Value::Bool(_))) if !is_text => typed,
            _ => text.into(),
        };
    }
    params
}
