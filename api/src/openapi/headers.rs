//! The header fields that routes read and send.

use firstcome_api_types::operation::{Success, Verb};
use firstcome_domain::Permission;
use serde_json::{Map, Value, json};

use super::spec::{self, Form, IfMatch, KeyRule, Parameter, Spec};
use super::streams;

const REQUEST_ID: Parameter = spec::parameter(
    "Request-Id",
    Form::Text,
    "Returned in the response if it is 1 to 128 visible ASCII characters, and in the logs.",
);
const LANGUAGE: Parameter = spec::parameter(
    "Accept-Language",
    Form::Text,
    "The language of `title` and `detail` in problem documents, such as `en` or `ko`.",
);
const MIN_REVISION: Parameter = spec::parameter(
    "Min-Revision",
    Form::Whole(0, u64::MAX),
    "`X-Revision` of an earlier response, to see its effects. Waits up to 2 seconds for this node to \
     apply it, else responds with 503.",
);
const KEY: Parameter = spec::parameter(
    "Idempotency-Key",
    Form::Pattern("^[!-~]{1,255}$"),
    "A new one for each new request. A retry with the same key gets the same response.",
);
const IF_MATCH: Parameter = spec::parameter(
    "If-Match",
    Form::Pattern("^(W/)?\"?[0-9]{1,19}(-[0-9a-f]{16})?\"?$"),
    "The `ETag` of the object you read: it is changed only if nobody else has changed it since.",
);

const INTERVENTIONS: Parameter = spec::parameter(
    firstcome_api_types::operation::INTERVENTIONS,
    Form::Words(&["refuse"]),
    "`refuse`: if the outcome of a draw would show this as an intervention, nothing is changed, and \
     the response is `draw_intervention`.",
);

const IF_NONE_MATCH: Parameter = spec::parameter(
    "If-None-Match",
    Form::Sample("\"3\""),
    "The `ETag` of the copy that you have. If that is current, the response is 304.",
);
const LAST_EVENT_ID: Parameter = spec::parameter(
    "Last-Event-ID",
    Form::Sample("918273"),
    "For a stream: the `id` of the last event that you got. The stream continues after it.",
);

/// The name, an example and the description of each response header.
const RESPONSE_HEADERS: [(&str, Example, &str); 12] = [
    (
        "Cache-Control",
        Text("public, max-age=1"),
        "Without a token, any cache may keep the response for a second.",
    ),
    (
        "ETag",
        Text("\"3\""),
        "The version of the object, if it has one, for `If-Match` and `If-None-Match`.",
    ),
    (
        "Idempotency-Replayed",
        Text("true"),
        "`true` if an earlier request with this key was decided.",
    ),
    (
        "Location",
        Text("/v1/orders/ord_01JD9XK3VQZ6T8M2N4P5R7S9WA"),
        "The path of the new object, if it has one.",
    ),
    (
        "RateLimit",
        Text("\"purchase-account\";r=4;t=1"),
        "The tightest limit: `r` requests remain, and more come in `t` seconds.",
    ),
    (
        "RateLimit-Policy",
        Text("\"purchase-account\";q=5;w=1"),
        "That limit, as `q` requests in `w` seconds.",
    ),
    ("Request-Id", Text("checkout-4711"), "The id of the request in the node's log."),
    ("Retry-After", Number(1), "The seconds to wait before a retry."),
    ("X-Leader", Text("n1"), "The leader's name, for callers with `cluster:read`."),
    (
        "X-Poll-Interval",
        Number(45),
        "Seconds until the next poll, by the node's load and the time to the opening. It is at most 45, or 600 if the node is short of connections and closes this one. Add up to a quarter of jitter either way.",
    ),
    (
        "X-Revision",
        Number(918_273),
        "The revision of the write, or the one the read was served at.",
    ),
    (
        "X-Served-By",
        Text("n2"),
        "The name of the node that responded, for callers with `cluster:read`.",
    ),
];

/// An example value of a header. Its variant determines the header's type in the schema.
#[derive(Clone, Copy)]
enum Example {
    Text(&'static str),
    Number(u64),
}

use Example::{Number, Text};

/// The header fields that a route reads, and whether it requires them.
pub(super) fn of_request(spec: &Spec) -> Vec<(Parameter, bool)> {
    let mut headers = vec![(REQUEST_ID, false), (LANGUAGE, false)];
    headers.extend(spec.operation.is_staff_write().then_some((INTERVENTIONS, false)));
    if spec.permission != Permission::Open {
        headers.push((MIN_REVISION, false));
    }
    if is_conditional(spec) {
        headers.push((IF_NONE_MATCH, false));
    }
    if streams::message_of(spec).is_some() {
        headers.push((LAST_EVENT_ID, false));
    }
    match spec.key_rule() {
        KeyRule::Unused => {}
        KeyRule::Lenient | KeyRule::Stored => {
            headers.push((Parameter { form: Form::Text, ..KEY }, false));
        }
        KeyRule::Accepted => headers.push((KEY, false)),
        KeyRule::Required => headers.push((KEY, true)),
    }
    match spec.if_match_rule() {
        IfMatch::Unused => {}
        IfMatch::Accepted => headers.push((IF_MATCH, false)),
        IfMatch::Required => headers.push((IF_MATCH, true)),
    }
    headers
}

/// Returns whether a route is a read that may respond with 304.
pub(super) fn is_conditional(spec: &Spec) -> bool {
    spec.operation.verb == Verb::Get && has_tag(spec)
}

fn has_tag(spec: &Spec) -> bool {
    spec.is_cacheable || matches!(spec.operation.success, Success::One(_))
}

/// Returns the descriptions of all response headers, to which responses refer.
pub(super) fn components() -> Map<String, Value> {
    let describe = |(name, example, description): (&str, Example, &str)| {
        let (schema, example) = match example {
            Text(text) => (json!({ "type": "string" }), json!(text)),
            Number(number) => (json!({ "type": "integer", "format": "int64" }), json!(number)),
        };
        (
            name.to_owned(),
            json!({ "description": description, "schema": schema, "example": example }),
        )
    };
    RESPONSE_HEADERS.into_iter().map(describe).collect()
}

/// Returns the headers that a route's successful response may have.
pub(super) fn of_success(spec: &Spec) -> Value {
    references(&[
        ("Request-Id", true),
        ("X-Revision", true),
        ("RateLimit", true),
        ("RateLimit-Policy", true),
        ("X-Leader", spec.permission != Permission::Open),
        ("X-Served-By", spec.permission != Permission::Open),
        ("Cache-Control", spec.is_cacheable),
        ("ETag", has_tag(spec)),
        ("Idempotency-Replayed", spec.key_rule() != KeyRule::Unused),
        ("Location", matches!(spec.status, 201 | 202)),
        ("X-Poll-Interval", spec.is_polled),
    ])
}

/// Returns the headers that a route's error response with this status may have.
pub(super) fn of_refusal(spec: &Spec, status: u16) -> Value {
    references(&[
        ("Request-Id", true),
        ("X-Revision", true),
        ("Retry-After", matches!(status, 409 | 429 | 503 | 504)),
        ("RateLimit", status == 429),
        ("RateLimit-Policy", status == 429),
        ("Idempotency-Replayed", spec.key_rule() != KeyRule::Unused && status < 500),
    ])
}

/// Builds an OpenAPI `$ref` for each header in `headers` whose flag is `true`.
fn references(headers: &[(&str, bool)]) -> Value {
    let sent = headers.iter().filter(|(_, is_sent)| *is_sent);
    sent.map(|(name, _)| (*name, json!({ "$ref": format!("#/components/headers/{name}") })))
        .collect()
}
