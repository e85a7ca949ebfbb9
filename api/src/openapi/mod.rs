//! The OpenAPI 3.1 document, built from the specs that serve the routes: no route can be served
//! without being described.

mod growth;
mod schemas;
pub(crate) mod spec;

use std::collections::BTreeMap;

use firstcome_api_types::operation::Success;
use firstcome_domain::Permission;
use firstcome_domain::field::Invalid;
use firstcome_domain::kernel::version::RELEASE;
use firstcome_i18n::Locale;
use schemas::{Schemas, describe, id_of, list_name, reference};
use serde_json::{Map, Value, json};

use crate::openapi::spec::{Form, IfMatch, KeyRule, Parameter, Spec};
use crate::problem::{Code, Problem};

/// The sections, in the order in which they are shown.
const TAGS: [(&str, &str); 26] = [
    ("catalogue", "Products and sales, with their stock. No token needed."),
    ("accounts and sessions", "Sign up, log in, and manage the caller's account."),
    ("orders", "Place orders and follow them."),
    ("payments", "Pay for orders."),
    ("addresses", "The caller's saved addresses."),
    ("wishlist", "What the caller wants to buy later."),
    ("reminders", "A mail shortly before a sale opens."),
    ("waitlists", "Places in line for what is sold out, and draws."),
    ("staff: products", "Create and change products."),
    ("staff: sales", "Create, change, pause and close sales."),
    ("staff: stock", "Add, remove and move units."),
    ("staff: orders", "Orders of all customers, and their shipment."),
    ("staff: messages", "Write to the people of a sale or a product."),
    ("staff: payments", "Payments of all customers, and the books of providers."),
    ("staff: users", "Customers, staff, and tokens for a shop's own server."),
    ("staff: API keys", "Keys for programs."),
    ("staff: webhooks", "Servers that are told of events."),
    ("staff: records", "Events, stock movements, and the order archive."),
    ("staff: files", "CSV files for spreadsheets."),
    ("staff: audit", "What staff did."),
    ("staff: effects", "Mail and payment calls that are not done."),
    ("staff: settings", "What all nodes share."),
    ("staff: keys", "The master key, and the keys of the cluster."),
    ("cluster", "Nodes: status, members, leadership, backups."),
    ("health", "For load balancers and monitoring."),
    ("documents", "This document and the meaning of error codes."),
];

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

/// Builds the `OpenAPI` document for these routes, leaving out hidden ones.
pub(crate) fn document(specs: &[&'static Spec]) -> Value {
    let specs: Vec<&Spec> = specs.iter().copied().filter(|spec| !spec.hidden).collect();
    let schemas = Schemas::of(&specs);
    let codes: Vec<Code> = specs.iter().flat_map(|spec| spec.all_codes()).collect();
    let mut paths: BTreeMap<&str, Map<String, Value>> = BTreeMap::new();
    for spec in specs {
        let method = spec.operation.verb.as_str().to_lowercase();
        paths.entry(spec.operation.path).or_default().insert(method, operation(spec, &schemas));
    }
    let tags = TAGS.map(|(name, text)| json!({ "name": name, "description": text }));
    let problems = codes.iter().map(|code| (code.as_str(), json!({ "value": problem(*code) })));
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "firstcome",
            "version": RELEASE,
            "summary": "Sells limited stock first come, first served.",
            "description":
                "Every node serves the same API, and any of them takes any request. Errors are problem \
                 documents; [each code](/docs/errors) says whether the request ran and what to do.",
            "contact": { "name": "firstcome" },
            "license": { "name": "MIT or Apache-2.0", "identifier": env!("CARGO_PKG_LICENSE") },
        },
        "servers": [{ "url": "/", "description": "The node that serves this document." }],
        "tags": tags,
        "paths": paths,
        "components": {
            "schemas": schemas.with([("Problem", problem_schema()), ("ProblemCode", code_schema())]),
            "examples": problems.collect::<BTreeMap<_, _>>(),
            "securitySchemes": {
                "token": {
                    "type": "http",
                    "scheme": "bearer",
                    "description":
                        "An access token from `POST /v1/auth/login`, or an API key. Its role decides \
                         what it allows. For development: `firstcome token --role customer`.",
                },
            },
        },
    })
}

fn operation(spec: &Spec, schemas: &Schemas) -> Value {
    let ids = spec.path_parameters().map(|id| parameter(id, "path", true));
    let query = spec.parameters().map(|query| parameter(query, "query", false));
    let headers = headers(spec).into_iter();
    let headers = headers.map(|(header, is_required)| parameter(header, "header", is_required));
    let security = if spec.permission.is_public() { json!([]) } else { json!([{ "token": [] }]) };
    let mut operation = json!({
        "operationId": spec.operation.name,
        "tags": [spec.tag],
        "summary": spec.summary.replace('`', ""),
        "description": format!("Permission: `{}`.", spec.permission.as_str()),
        "security": security,
        "parameters": ids.chain(query).chain(headers).collect::<Vec<_>>(),
        "responses": responses(spec, schemas),
    });
    if let Some((media, body)) = spec.body() {
        let content = json!({
            "schema": reference(&(body.name)()),
            "example": schemas.request(body),
        });
        operation["requestBody"] =
            json!({ "required": !spec.body_optional, "content": { media: content } });
    }
    operation
}

/// The header fields that a route reads, and whether it requires them.
fn headers(spec: &Spec) -> Vec<(Parameter, bool)> {
    let mut headers = vec![(REQUEST_ID, false), (LANGUAGE, false)];
    headers.extend(spec.operation.is_staff_write().then_some((INTERVENTIONS, false)));
    if spec.permission != Permission::Open {
        headers.push((MIN_REVISION, false));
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

fn parameter(parameter: Parameter, place: &str, is_required: bool) -> Value {
    let Parameter { name, form, text } = parameter;
    let mut schema = match form {
        Form::Text => json!({ "type": "string" }),
        Form::Texts => {
            json!({ "type": "array", "items": { "type": "string" }, "example": ["Notes="] })
        }
        Form::Id(of) => {
            let (pattern, example) = id_of(of).unwrap_or_default();
            json!({ "type": "string", "pattern": pattern, "example": example })
        }
        Form::Order => {
            let (id, example) = id_of("order").unwrap_or_default();
            let pattern = format!("{id}|^#?[A-Za-z][0-9A-Za-z]{{5,13}}(-[0-9]{{1,5}})?$");
            json!({ "type": "string", "pattern": pattern, "example": example })
        }
        Form::Words(words) => json!({ "type": "string", "enum": words, "example": words[0] }),
        Form::Sample(example) => json!({ "type": "string", "example": example }),
        Form::Flag => json!({ "type": "boolean", "example": true }),
        Form::Instant => json!({ "type": "string", "format": "date-time" }),
        Form::Pattern(pattern) => json!({ "type": "string", "pattern": pattern }),
        Form::Whole(least, u64::MAX) => {
            json!({ "type": "integer", "format": "int64", "minimum": least, "example": 1 })
        }
        Form::Whole(least, most) => {
            json!({ "type": "integer", "minimum": least, "maximum": most, "example": most.min(20) })
        }
    };
    describe(name, &mut schema);
    let example = schema.as_object_mut().and_then(|schema| schema.remove("example"));
    json!({
        "name": name,
        "in": place,
        "required": is_required,
        "description": text,
        "schema": schema,
        "example": example,
    })
}

fn responses(spec: &Spec, schemas: &Schemas) -> Value {
    let (text, content) = match spec.operation.success {
        Success::Empty => ("Done. There is no body.", None),
        Success::Media(media) => {
            let kind = if media == "application/json" { "object" } else { "string" };
            let mut schema = json!({ "type": kind });
            if media.starts_with("image/") {
                schema["format"] = json!("binary");
            }
            (spec.summary, Some((media, json!({ "schema": schema }))))
        }
        Success::One(of) => ("The object.", Some(json_content(&(of.name)(), schemas))),
        Success::List(of) => ("A page of the list.", Some(json_content(&list_name(of), schemas))),
    };
    let revision = json!({
        "description": "The revision of the write, or the one the read was served at.",
        "schema": { "type": "integer", "format": "int64" },
        "example": 918_273,
    });
    let mut success = json!({ "description": text, "headers": { "X-Revision": revision } });
    if spec.is_polled {
        success["headers"]["X-Poll-Interval"] = json!({
            "description": "Seconds until the next poll, by the node's load and the time to the opening. It is at most 45, or 600 if the node is short of connections and closes this one. Add up to a quarter of jitter either way.",
            "schema": { "type": "integer", "format": "int32" },
            "example": 45,
        });
    }
    if let Some((media, content)) = content {
        success["content"] = json!({ media: content });
    }
    let mut responses = Map::from_iter([(spec.status.to_string(), success)]);
    let mut codes = spec.all_codes();
    codes.sort_unstable_by_key(|code| (code.status(), code.as_str()));
    codes.dedup();
    for group in codes.chunk_by(|a, b| a.status() == b.status()) {
        let words: Vec<_> = group.iter().map(|code| format!("`{}`", code.as_str())).collect();
        let examples = group.iter().map(|code| {
            let code = code.as_str();
            (code, json!({ "$ref": format!("#/components/examples/{code}") }))
        });
        let content = json!({
            "schema": reference("Problem"),
            "examples": examples.collect::<BTreeMap<_, _>>(),
        });
        let response = json!({
            "description": words.join(", "),
            "content": { "application/problem+json": content },
        });
        responses.insert(group[0].status().to_string(), response);
    }
    Value::Object(responses)
}

fn json_content(name: &str, schemas: &Schemas) -> (&'static str, Value) {
    let schema = reference(name);
    let example = schemas.response(&schema);
    ("application/json", json!({ "schema": schema, "example": example }))
}

/// Returns an example of the problem document for a code.
fn problem(code: Code) -> Value {
    let problem = match code {
        Code::ValidationFailed => {
            Problem::invalid(Invalid::new("/lines/0/quantity", "out_of_range").within(1..=100))
        }
        Code::OutcomeUnknown => Problem::outcome_unknown(),
        code => Problem::new(code),
    };
    serde_json::from_slice(&problem.to_json("/v1/orders", "checkout-4711", Locale::ENGLISH))
        .unwrap_or_default()
}

fn code_schema() -> Value {
    let codes: Vec<&str> = Code::ALL.iter().map(|code| code.as_str()).collect();
    json!({ "type": "string", "enum": codes })
}

fn problem_schema() -> Value {
    json!({
        "type": "object",
        "description":
            "RFC 9457 problem document. Some codes add members, such as `opens_at` or `ticket`.",
        "required": [
            "type", "title", "status", "code", "detail", "instance", "request_id", "executed",
            "retryable",
        ],
        "properties": {
            "type": {
                "type": "string",
                "format": "uri-reference",
                "description": "Where the code is explained.",
            },
            "title": { "type": "string", "description": "In the language of the request." },
            "status": { "type": "integer", "description": "The HTTP status." },
            "code": {
                "anyOf": growth::or_other(reference("ProblemCode")),
                "description": "What went wrong. This word does not change.",
            },
            "detail": { "type": "string", "description": "In the language of the request." },
            "instance": { "type": "string", "description": "The path of the request." },
            "request_id": { "type": "string", "description": "Also the header `Request-Id`." },
            "executed": {
                "type": "string",
                "enum": ["no", "maybe"],
                "description": "Whether the request may have taken effect.",
            },
            "retryable": {
                "type": "boolean",
                "description": "Whether repeating the same request can help.",
            },
            "reason": {
                "type": "string",
                "description": "For `cursor_expired`: `expired`, `restored` or `unknown`.",
            },
            "restored_to": {
                "type": "string",
                "format": "date-time",
                "description": "For the reason `restored`: the time that the shop went back to.",
            },
            "errors": {
                "type": "array",
                "description": "Each invalid field of a `validation_failed`.",
                "items": {
                    "type": "object",
                    "required": ["pointer", "code", "detail"],
                    "properties": {
                        "pointer": { "type": "string", "description": "A JSON pointer into the body." },
                        "code": { "type": "string", "description": "Such as `out_of_range`." },
                        "detail": { "type": "string", "description": "For people." },
                        "min": { "type": "integer", "format": "int64", "description": "The least value or length." },
                        "max": { "type": "integer", "format": "int64", "description": "The greatest value or length." },
                        "code_point": { "type": "integer", "description": "The first character that a text may not have." },
                        "line": { "type": "integer", "description": "Its line, from 1, if the text may have several." },
                        "cause": { "type": "string", "description": "`hidden_characters` for an `invalid` text that has them." },
                    },
                },
            },
        },
    })
}
