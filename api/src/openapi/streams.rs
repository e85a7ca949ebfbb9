//! The schemas of server-sent events. Each describes one event: its name, its `id`, and its parsed `data`.

use firstcome_api_types::op;
use firstcome_services::sale_feed::EVENT_NAMES;
use serde_json::{Value, json};

use super::growth;
use super::schemas::reference;
use super::spec::Spec;

const OF_SALE: &str = "SaleStreamMessage";
const OF_EVENTS: &str = "EventStreamMessage";

/// Returns the name of the schema of a route's events, if the route can stream.
pub(super) fn message_of(spec: &Spec) -> Option<&'static str> {
    match spec.operation.name {
        name if name == op::watch_sale::OPERATION.name => Some(OF_SALE),
        name if name == op::list_events::OPERATION.name => Some(OF_EVENTS),
        _ => None,
    }
}

/// Returns the named schemas of all server-sent events.
pub(super) fn schemas() -> [(&'static str, Value); 5] {
    let changes =
        json!({ "anyOf": growth::or_other(json!({ "type": "string", "enum": EVENT_NAMES })) });
    let named = |name: &str| json!({ "type": "string", "const": name });
    let mut heartbeat = message(
        "Nothing has changed for 15 seconds.",
        &named("heartbeat"),
        &json!({ "type": "object" }),
    );
    heartbeat["required"] = json!(["event", "data"]);
    let kinds = ["SaleNewsMessage", "SaleBriefMessage", "HeartbeatMessage"].map(reference);
    [
        (OF_SALE, json!({ "description": "One event of a sale's stream.", "anyOf": kinds })),
        ("SaleNewsMessage", message("The sale as it is now.", &changes, &reference("SaleNews"))),
        (
            "SaleBriefMessage",
            message("The same for `view=brief`.", &named("brief"), &reference("SaleBrief")),
        ),
        ("HeartbeatMessage", heartbeat),
        (
            OF_EVENTS,
            message(
                "An event of the shop, named by its type.",
                &json!({ "type": "string", "example": "order.created" }),
                &reference("Event"),
            ),
        ),
    ]
}

fn message(description: &str, event: &Value, data: &Value) -> Value {
    let id = json!({ "type": "string", "example": "4711", "description": "To continue after it, send this as `Last-Event-ID`." });
    json!({
        "type": "object",
        "description": description,
        "required": ["id", "event", "data"],
        "properties": { "id": id, "event": event, "data": data },
    })
}
