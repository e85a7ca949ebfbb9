//! The OpenAPI 3.1 document. It is built from the same route specs that the server uses to serve the
//! routes, so every route is described.

mod growth;
mod headers;
mod problems;
mod schemas;
pub(crate) mod spec;
mod streams;

use std::collections::BTreeMap;

use firstcome_api_types::operation::Success;
use firstcome_domain::kernel::version::RELEASE;
use schemas::{Schemas, describe, id_of, list_name, reference};
use serde_json::{Map, Value, json};

use crate::openapi::spec::{Form, Parameter, Spec};
use crate::problem::Code;
use crate::response::stream;

/// The sections (tags) of the API documentation, in display order.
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
    ("staff: webhooks", "Servers that receive events."),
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
    let examples =
        codes.iter().map(|code| (code.as_str(), json!({ "value": problems::example(*code) })));
    let untyped = [("Problem", problems::schema()), ("ProblemCode", problems::code_schema())];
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
            "schemas": schemas.with(untyped.into_iter().chain(streams::schemas())),
            "headers": headers::components(),
            "examples": examples.collect::<BTreeMap<_, _>>(),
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
    let headers = headers::of_request(spec).into_iter();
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
        Success::Media(stream::MEDIA) => {
            let schema = reference(streams::message_of(spec).unwrap_or_default());
            (spec.summary, Some((stream::MEDIA, json!({ "schema": schema }))))
        }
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
    let mut success = json!({ "description": text, "headers": headers::of_success(spec) });
    // Some list routes can also respond with an event stream. Do not declare it as a second media type,
    // because generated clients would then type the response as a union of the list and the stream.
    if let (Success::List(_), Some(message)) = (spec.operation.success, streams::message_of(spec)) {
        success["description"] =
            json!(format!("{text} With `Accept: {}`, a stream of `{message}`.", stream::MEDIA));
        success["x-event-stream"] = json!({ "schema": reference(message) });
    }
    if let Some((media, content)) = content {
        success["content"] = json!({ media: content });
    }
    let mut responses = Map::from_iter([(spec.status.to_string(), success)]);
    if headers::is_conditional(spec) {
        responses.insert("304".to_owned(), json!({ "description": "Your copy is current." }));
    }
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
            "headers": headers::of_refusal(spec, group[0].status()),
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
