//! Edits, in three steps: the form, a preview of what would change, and the change.
//!
//! The version that the form was made from goes along, so that nobody overwrites what they have
//! not seen. Only the fields of the preview are sent.

use maud::{Markup, html};
use serde_json::{Map, Value};

use super::field::Kind::{Flag, Number, OneOf, Paragraphs, Price, Text, Time};
use super::field::{DISCLOSURE, Field, ROLES};
use super::{cell, require_staff, table, titled};
use crate::visit::{PageError, Visit};
use crate::words::word;
use crate::{Page, look};

const PRODUCT: &[Field] = &[
    Field("name", Text),
    Field("price", Price),
    Field("status", OneOf(&["available", "discontinued"])),
    Field("image_url", Text),
    Field("no_shipping", Flag),
    Field("waitlist", Flag),
    Field("description", Paragraphs),
];
const SALE: &[Field] = &[
    Field("title", Text),
    Field("closes_at", Time),
    Field("per_customer_limit", Number),
    Field("waitlist", Flag),
    DISCLOSURE,
];
const BEFORE_OPENING: &[Field] =
    &[Field("opens_at", Time), Field("price", Price), Field("pay_within_seconds", Number)];
const SETTINGS: [&str; 19] = [
    "pay_within_seconds",
    "pay_attempts",
    "confirm_grace_seconds",
    "max_pending_orders",
    "waitlist_cap",
    "refund_limit",
    "ship_after_seconds",
    "deliver_after_seconds",
    "return_window_seconds",
    "return_after_seconds",
    "outage_grace_min_seconds",
    "outage_grace_max_seconds",
    "access_token_seconds",
    "refresh_idle_seconds",
    "refresh_absolute_seconds",
    "event_retention_seconds",
    "receipt_retention_seconds",
    "order_retention_seconds",
    "ledger_retention_seconds",
];

/// Something that is being edited.
struct Edit {
    /// Below `/console` and `/v1/admin`.
    path: String,
    current: Value,
    version: String,
    fields: Vec<Field>,
}

/// The link to the form, on the page of an object.
pub(super) fn button(v: &Visit) -> Markup {
    html! { a.button.quiet href={ (v.path()) "/edit" } { (word(v, "edit")) } }
}

pub(super) async fn page(v: &Visit, object: &[&str], is_form: bool) -> Result<Page, PageError> {
    require_staff(v).await?;
    let edit = Edit::of(v, object).await?;
    if !is_form {
        Ok(edit.form(v))
    } else if v.entered("key").is_empty() {
        edit.preview(v)
    } else {
        edit.save(v).await
    }
}

impl Edit {
    async fn of(v: &Visit, object: &[&str]) -> Result<Self, PageError> {
        let (root, fields) = match object {
            ["products", _] => ("/v1", PRODUCT.to_vec()),
            ["sales", _] => ("/v1", [SALE, BEFORE_OPENING].concat()),
            ["users", _] => {
                ("/v1/admin", vec![Field("role", OneOf(ROLES)), Field("blocked", Flag)])
            }
            ["webhooks", _] => ("/v1/admin", vec![Field("url", Text), Field("enabled", Flag)]),
            ["settings"] => ("/v1/admin", SETTINGS.map(|name| Field(name, Number)).to_vec()),
            _ => return Err(PageError::NoPage),
        };
        let path = object.join("/");
        let (mut current, version): (Value, _) = v.versioned(&format!("{root}/{path}")).await?;
        // Two fields are not read the way they are written.
        current["blocked"] = (current["status"] == "blocked").into();
        if current["status"] == "out_of_stock" {
            current["status"] = "available".into();
        }
        Ok(Self { path, current, version, fields })
    }

    fn name(&self) -> Option<&str> {
        ["title", "name", "email", "url", "id"].iter().find_map(|it| self.current[it].as_str())
    }

    fn form(&self, v: &Visit) -> Page {
        let has_opened = matches!(self.current["state"].as_str(), Some("open" | "sold_out"));
        let fields = if has_opened { SALE } else { &self.fields };
        let body = html! {
            form method="post" action=(v.path()) {
                input type="hidden" name="version" value=(self.version);
                input type="hidden" name="next" value=(v.path());
                div.fields { @for field in fields { (field.input(v, &field.text(&self.current[field.0]), false)) } }
                button { (v.say("Preview the changes", "변경 내용 미리 보기")) }
            }
        };
        titled(self.name().unwrap_or(&word(v, "settings")), &body)
    }

    fn entered(&self, v: &Visit) -> Result<Vec<(Field, Value)>, PageError> {
        let sent = self.fields.iter().filter(|field| v.form().contains_key(field.0));
        sent.map(|field| Ok((*field, field.entered(v)?))).collect()
    }

    fn preview(&self, v: &Visit) -> Result<Page, PageError> {
        let mut changes = self.entered(v)?;
        changes.retain(|(field, new)| field.text(new) != field.text(&self.current[field.0]));
        let rows = changes.iter().map(|(field, new)| {
            let old = field.shown(v, &self.current[field.0]);
            [
                cell(word(v, field.0)),
                html! { del { (old) } },
                html! { ins { (field.shown(v, new)) } },
            ]
        });
        let body = html! {
            @if let Some(name) = self.name() { p.hint { (name) } }
            (table(v, ["field", "before", "after"], rows))
            @for text in changes.iter().filter_map(|(field, new)| consequence(v, field.0, new)) { p { (text) } }
            form.steps method="post" action=(v.path()) {
                (look::key())
                input type="hidden" name="version" value=(v.entered("version"));
                input type="hidden" name="next" value=(v.path());
                @for (field, _) in &changes { input type="hidden" name=(field.0) value=(v.entered(field.0)); }
                @if !changes.is_empty() { button { (v.say("Save", "저장")) } }
                a.button.quiet href={ "/console/" (self.path) } { (v.say("Discard", "취소")) }
            }
        };
        Ok(titled(v.say("What will change", "변경될 내용"), &body))
    }

    async fn save(&self, v: &Visit) -> Result<Page, PageError> {
        let changes = self.entered(v)?.into_iter().map(|(field, new)| (field.0.to_owned(), new));
        let body = changes.collect::<Map<_, _>>().into();
        v.patch(&format!("/v1/admin/{}", self.path), v.entered("version"), &body).await?;
        Ok(Page::Moved(format!("/console/{}", self.path)))
    }
}

/// What a new value means for people, where that is not obvious.
fn consequence(v: &Visit, field: &str, new: &Value) -> Option<&'static str> {
    Some(match field {
        "price" => v.say("Existing orders keep their price.", "기존 주문의 가격은 그대로입니다."),
        "per_customer_limit" => v.say(
            "Customers keep the units that they already have.",
            "이미 주문한 수량은 그대로 유지됩니다.",
        ),
        "pay_within_seconds" => {
            v.say("Unpaid orders keep their deadline.", "기존 주문의 결제 기한은 그대로입니다.")
        }
        "opens_at" => v.say(
            "Waiting buyers see the new countdown.",
            "대기 중인 구매자에게 새 시각이 표시됩니다.",
        ),
        "status" if new == "discontinued" => v.say(
            "The product and its sales take no more orders.",
            "이 상품과 그 판매는 더 이상 주문을 받지 않습니다.",
        ),
        "order_retention_seconds" if !new.is_null() => v.say(
            "Customers no longer see archived orders. This cannot be undone.",
            "보관된 주문은 고객에게 표시되지 않으며, 되돌릴 수 없습니다.",
        ),
        "role" => v.say("The new role applies at once.", "새 역할은 즉시 적용됩니다."),
        "blocked" if new == true => v.say(
            "The user can no longer log in or order.",
            "이 사용자는 로그인하거나 주문할 수 없게 됩니다.",
        ),
        _ => return None,
    })
}
