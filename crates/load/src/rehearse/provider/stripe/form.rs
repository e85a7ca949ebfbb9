//! The parameters of a call to Stripe, its lists, and its errors.

use serde_json::{Map, Value, json};

use crate::rehearse::provider::api::{Call, Reply};

/// The parameters of query and body.
pub(super) struct Form(Vec<(String, String)>);

impl Form {
    pub(super) fn read(call: &Call<'_>) -> Self {
        let query = form_urlencoded::parse(call.query.as_bytes()).into_owned();
        Self(query.chain(form_urlencoded::parse(call.body).into_owned()).collect())
    }

    /// Fails on a parameter that is not among the words of `known`.
    pub(super) fn check(&self, known: &str) -> Result<(), Reply> {
        let mut names = self.0.iter().filter_map(|(name, _)| name.split('[').next());
        let is_known = |name: &str| name == "expand" || known.split(' ').any(|word| word == name);
        let Some(name) = names.find(|name| !is_known(name)) else { return Ok(()) };
        let code = match name {
            "payment_method_types" => "payment_method_types_no_longer_supported",
            _ => "parameter_unknown",
        };
        Err(error(400, code).invalid(&format!("the unknown parameter {name}")))
    }

    pub(super) fn get(&self, wanted: &str) -> Option<&str> {
        self.0.iter().find(|(name, _)| name == wanted).map(|(_, value)| value.as_str())
    }

    pub(super) fn number(&self, name: &str) -> Option<i64> {
        self.get(name)?.parse().ok()
    }

    pub(super) fn metadata(&self) -> Map<String, Value> {
        let entry = |(name, value): &(String, String)| {
            let key = name.strip_prefix("metadata[")?.strip_suffix(']')?;
            Some((key.to_owned(), value.as_str().into()))
        };
        self.0.iter().filter_map(entry).collect()
    }

    /// Whether the object at `path`, or one inside it, is asked for.
    pub(super) fn expands(&self, path: &str) -> bool {
        self.0.iter().any(|(name, value)| name.starts_with("expand[") && value.starts_with(path))
    }

    /// The page that is asked for, of objects that come newest first.
    pub(super) fn page(&self, objects: impl Iterator<Item = Value>) -> Value {
        let is_wanted = |object: &Value| {
            let created = object["created"].as_i64().unwrap_or_default();
            let id = object["id"].as_str().unwrap_or_default();
            self.number("created[gte]").is_none_or(|bound| created >= bound)
                && self.number("created[gt]").is_none_or(|bound| created > bound)
                && self.number("created[lte]").is_none_or(|bound| created <= bound)
                && self.number("created[lt]").is_none_or(|bound| created < bound)
                && self.get("starting_after").is_none_or(|after| id < after)
        };
        let limit = self.get("limit").and_then(|limit| limit.parse().ok()).unwrap_or(10);
        let mut wanted = objects.filter(is_wanted);
        let page: Vec<_> = wanted.by_ref().take(usize::min(limit, 100)).collect();
        json!({"object": "list", "data": page, "has_more": wanted.next().is_some()})
    }
}

pub(super) fn error(status: u16, code: &str) -> Reply {
    let error = json!({"type": "invalid_request_error", "code": code, "message": code});
    Reply::new(status, json!({ "error": error }))
}
