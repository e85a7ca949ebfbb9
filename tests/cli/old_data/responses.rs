//! Compares a node's responses with those that the old release recorded.
//!
//! The recorded responses are the truth. A response may have new fields. Any other difference must be
//! allowed here, with its reason.

use serde_json::{Map, Value, json};

use super::shop::{Shop, rows, text};
use crate::support::http::{Reader, Request};

const AUDIT_LOG: &str = "/v1/admin/audit-log?limit=100";
const EVENTS: &str = "/v1/admin/events?limit=100";
const ORDERS: &str = "/v1/admin/orders?limit=100";
/// The name of the only order that `shop.backup` lacks.
const LAST_ORDER: &str = "after_the_backup";

/// How a node got the old data.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    /// It runs on the old release's own directory.
    Directory,
    /// The shop was restored up to the end of its log, and reopened.
    WholeLog,
    /// The shop was restored from `shop.backup` alone, which has this revision, and reopened.
    Backup(u64),
}

impl Source {
    /// Takes the report of the command that has restored `shop.backup`.
    pub(super) fn backup(report: &Value) -> Self {
        Self::Backup(report["revision"].as_u64().expect("a revision"))
    }
}

impl Shop {
    /// Asserts that the responses have everything that the old release returned.
    pub(super) fn shows_what_it_did(&self, source: Source) {
        let has_stopped_drafts = self.level() >= 8;
        for (who, token) in [("staff_saw", &self.admin), ("customer_saw", &self.customer)] {
            for (path, recorded) in self.facts[who].as_object().expect("responses by path") {
                let mut old = recorded.clone();
                if who == "customer_saw" {
                    allow_for_exact_packing(&mut old);
                }
                allow_for_retired_warnings(&mut old);
                allow_for_retired_fields(&mut old);
                edit_objects(&mut old, &|object| self.allow_for_erased_tracking(object));
                if has_stopped_drafts {
                    allow_for_stopped_drafts(&mut old);
                }
                if let Source::Backup(revision) = source {
                    if self.needs_last_order(path) {
                        continue;
                    }
                    self.remove_last_order(&mut old);
                    if path == AUDIT_LOG || path == EVENTS {
                        let history = old["data"].as_array_mut().expect("a list");
                        history.retain(|row| row["revision"].as_u64() <= Some(revision));
                    }
                }
                if path == AUDIT_LOG {
                    self.has_audit_entries(rows(&old));
                    continue;
                }
                let mut new = self.send(Request::get(path).by(token)).body;
                if source != Source::Directory {
                    allow_for_restore(path, &mut old, &mut new);
                }
                contains(&new, &old, path);
            }
        }
        if !matches!(source, Source::Backup(_)) {
            self.has_its_books();
        }
    }

    /// Asserts that the node has what the state hash does not cover: the order archive, the pictures,
    /// and the keys that open the stored connections.
    pub(super) fn has_its_files(&self) {
        self.has_its_archive();
        if let Some(picture) = self.facts["picture"].as_str() {
            let status = Reader::new(&self.address).get(&format!("/v1/images/{picture}"));
            assert_eq!(status.expect("a response"), 200);
        }
        if let Some(thumbnail) = self.facts.get("thumbnail") {
            let bytes: Vec<u8> = serde_json::from_value(thumbnail["bytes"].clone()).expect("bytes");
            let served = Request::get(text(&thumbnail["path"])).text_from(&self.address);
            assert_eq!(served.expect("a file"), String::from_utf8_lossy(&bytes));
        }
        if let Some(old) = self.facts["connections"].as_array() {
            let all = self.get("/v1/cluster/connections");
            let stored = rows(&all).iter().filter(|it| !it["stored_at"].is_null());
            let stored: Vec<Value> = stored.map(settings_of).collect();
            assert_eq!(stored, old.iter().map(settings_of).collect::<Vec<_>>());
        }
    }

    /// Asserts that the archived orders exist, and that all archive files are intact.
    pub(super) fn has_its_archive(&self) {
        for order in self.facts["archived"].as_object().expect("orders by name").values() {
            let path = format!("/v1/admin/archive/orders/{}", text(order));
            contains(&self.get(&path), &self.facts["staff_saw"][&path], &path);
        }
        self.run("archive verify");
    }

    /// Returns how many times the feature level was raised since the responses were recorded.
    pub(super) fn raises(&self) -> u64 {
        let recorded = self.facts["staff_saw"][AUDIT_LOG]["data"][0]["seq"].as_u64();
        let log = self.audit_log();
        let added = log.iter().filter(|entry| entry["seq"].as_u64() > recorded);
        added.filter(|entry| entry["action"] == "FeatureLevelRaise").count() as u64
    }

    /// Asserts that the audit log still has these entries. A raise and a restore add later ones.
    fn has_audit_entries(&self, recorded: &[Value]) {
        let log = self.audit_log();
        for old in recorded {
            let new = log.iter().find(|entry| entry["seq"] == old["seq"]);
            let new = new.unwrap_or(&Value::Null);
            let mut old = old.clone();
            if new["reason"] != old["reason"] && self.is_about_erased_buyer(text(&old["target"])) {
                old["reason"] = Value::Null;
            }
            contains(new, &old, &format!("audit entry {}", old["seq"]));
        }
    }

    /// From 0.8.0 on, the tracking numbers of an erased buyer are hidden.
    fn allow_for_erased_tracking(&self, object: &mut Map<String, Value>) {
        let order = object.get("order_id").or_else(|| object.get("id")).and_then(Value::as_str);
        let erased = self.facts["orders"]["erased_after_delivery"].as_str();
        if erased.is_some() && order == erased {
            object.remove("tracking_no");
        }
    }

    /// From 0.8.0 on, the reasons for actions on an erased buyer are hidden.
    fn is_about_erased_buyer(&self, target: &str) -> bool {
        let buyer = match target.split_once('_') {
            Some(("ord" | "pay", id)) => {
                self.get(&format!("/v1/admin/orders/ord_{id}"))["customer_id"].take()
            }
            _ => target.into(),
        };
        self.get(&format!("/v1/admin/users/{}", text(&buyer)))["status"] == "erased"
    }

    fn audit_log(&self) -> Vec<Value> {
        let mut entries = Vec::new();
        let mut path = AUDIT_LOG.to_owned();
        loop {
            let page = self.get(&path);
            entries.extend_from_slice(rows(&page));
            let Some(cursor) = page["next_cursor"].as_str() else { return entries };
            path = format!("{AUDIT_LOG}&cursor={cursor}");
        }
    }

    /// Compares the revenue and the export of transactions, if the release had them. New columns
    /// may follow the old ones.
    fn has_its_books(&self) {
        if let Some(revenue) = self.facts.get("revenue") {
            assert_eq!(self.get("/v1/admin/revenue")["days"], revenue["days"]);
        }
        if let Some(old) = self.facts["transactions"].as_str() {
            let export = Request::get("/v1/admin/exports/transactions").by(&self.admin);
            let export = export.text_from(&self.address).expect("a file");
            for row in old.lines() {
                assert!(export.contains(row), "{row} is not in {export}");
            }
        }
    }

    /// Returns the last order, as the old release listed it.
    fn last_order(&self) -> &Value {
        let orders = rows(&self.facts["staff_saw"][ORDERS]);
        orders.iter().find(|order| order["id"] == self.id(LAST_ORDER)).expect("the last order")
    }

    /// Returns the part of the last order's id that its payment's id has too.
    fn last_order_key(&self) -> &str {
        self.id(LAST_ORDER).trim_start_matches("ord_")
    }

    /// Returns whether the response is about the last order, or is a sum that includes it.
    fn needs_last_order(&self, path: &str) -> bool {
        let month = &text(&self.last_order()["placed_at"])[.."2027-01".len()];
        path.contains(self.last_order_key())
            || path == "/v1/admin/order-counts"
            || path.strip_prefix("/v1/admin/month-summary?month=") == Some(month)
    }

    /// Removes the rows about the last order from a response, and the stock that it took its unit from.
    fn remove_last_order(&self, old: &mut Value) {
        let key = self.last_order_key();
        if let Some(list) = old.get_mut("data").and_then(Value::as_array_mut) {
            list.retain(|row| !row.to_string().contains(key));
        }
        let line = &self.last_order()["lines"][0];
        let pool = if line["sale_id"].is_null() { &line["product_id"] } else { &line["sale_id"] };
        edit_objects(old, &|object| {
            if object.get("id") == Some(pool) {
                object.remove("stock");
            }
        });
    }
}

/// From level 7 on, a buyer cannot cancel an order that is being packed.
fn allow_for_exact_packing(order: &mut Value) {
    if order["packed_at"].is_string()
        && let Some(actions) = order["actions"].as_array_mut()
    {
        actions.retain(|action| action != "cancel");
    }
}

/// From level 8 on, defaults prevent what these warnings were about.
fn allow_for_retired_warnings(response: &mut Value) {
    let retired = ["draw_pay_time", "general_stock", "draw_without_entries", "transfer_time"];
    edit_objects(response, &|object| {
        if let Some(warnings) = object.get_mut("warnings").and_then(Value::as_array_mut) {
            warnings.retain(|warning| retired.iter().all(|code| warning["code"] != *code));
        }
    });
}

/// 0.8.0 has renamed a setting, and serves no picture with a location.
fn allow_for_retired_fields(response: &mut Value) {
    edit_objects(response, &|object| {
        object.remove("has_location");
        if let Some(seconds) = object.remove("external_transfer_seconds").filter(|it| !it.is_null())
        {
            object.insert("transfer_within_seconds".into(), seconds);
        }
    });
}

/// From level 8 on, a draft has not begun, even if its opening time has passed.
fn allow_for_stopped_drafts(response: &mut Value) {
    edit_objects(response, &|object| {
        if object.get("draft") != Some(&json!(true)) {
            return;
        }
        let stop = |part: &mut Map<String, Value>| {
            if let Some(state) = part.get_mut("state").filter(|it| **it == "open") {
                *state = json!("scheduled");
            }
        };
        stop(object);
        object.values_mut().for_each(|part| edit_objects(part, &stop));
    });
}

/// Leaves out what a restore and a reopening change on purpose: `docs/reference/restore-rules.md`.
fn allow_for_restore(path: &str, old: &mut Value, new: &mut Value) {
    edit_objects(old, &|object| {
        // Unpaid orders get back the time for which the shop was closed.
        object.remove("pay_by");
        object.remove("full_pay_by");
        // Sales were paused and resumed, and products were withdrawn and offered again.
        if object.get("object").is_some_and(|kind| kind == "sale" || kind == "product") {
            for field in ["version", "revision", "updated_at"] {
                object.remove(field);
            }
        }
    });
    if path == "/v1/admin/api-keys" || path == "/v1/cluster/invitations" {
        // All were revoked.
        old["data"] = json!([]);
    } else if path == EVENTS {
        keep_as_many(&mut new["data"], &old["data"]);
    } else if path.contains("/draw/outcome") {
        // The outcome of a draw records the pause as an intervention, and is signed again.
        let outcome = old.as_object_mut().expect("an outcome");
        outcome.remove("revision");
        outcome.remove("signature");
        if let Some(acts) = outcome.get("acts") {
            keep_as_many(&mut new["acts"], acts);
        }
    }
}

/// Cuts off the items that were appended to the list `old`.
fn keep_as_many(new: &mut Value, old: &Value) {
    new.as_array_mut().expect("a list").truncate(old.as_array().expect("a list").len());
}

/// Calls `edit` for each object in `value`, at any depth.
fn edit_objects(value: &mut Value, edit: &dyn Fn(&mut Map<String, Value>)) {
    match value {
        Value::Object(object) => {
            edit(object);
            for member in object.values_mut() {
                edit_objects(member, edit);
            }
        }
        Value::Array(items) => {
            for item in items {
                edit_objects(item, edit);
            }
        }
        _ => {}
    }
}

/// Returns a connection's name, summary and storage time. The summary is read from the sealed settings.
/// Omits the connection's state, which changes when a call fails.
fn settings_of(connection: &Value) -> Value {
    json!([connection["name"], connection["summary"], connection["stored_at"]])
}

/// Asserts that `new` has every field of `old` with the same value, except for cursors. `place` labels a
/// failure.
#[track_caller]
pub(super) fn contains(new: &Value, old: &Value, place: &str) {
    match (new, old) {
        (Value::Object(_), Value::Object(members)) => {
            for (name, old) in members.iter().filter(|(name, _)| *name != "next_cursor") {
                contains(&new[name], old, &format!("{place} {name}"));
            }
        }
        (Value::Array(new), Value::Array(old)) if new.len() == old.len() => {
            for (at, (new, old)) in new.iter().zip(old).enumerate() {
                contains(new, old, &format!("{place} {at}"));
            }
        }
        _ => assert_eq!(new, old, "{place}"),
    }
}
