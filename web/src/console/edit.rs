//! Edits, in three steps: the form, a preview of what would change, and the change.
//!
//! The version that the form was made from goes along, so that nobody overwrites what they have
//! not seen. Only the fields of the preview are sent.

use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::settings::SettingsBody;
use firstcome_api_types::user::StaffUserBody;
use firstcome_api_types::variant::full_name;
use firstcome_api_types::webhook::WebhookBody;
use firstcome_i18n::text;
use maud::{Markup, html};
use serde_json::{Map, Value, json};

use super::field::Kind::{
    Date, Flag, Number, NumberOr, OneOf, Paragraphs, Price, Text, Time, VariantOptions,
};
use super::field::{self, DISCLOSURE, Field, IMAGES, ROLES, TAX_RATE};
use super::{cell, consequence, pictures, redisplay, require_staff, table, titled};
use crate::error::PageError;
use crate::form;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

const STATUS: Field = Field("status", OneOf(&["available", "discontinued"]));
const PRODUCT: &[Field] = &[
    Field("name", Text),
    Field("price", Price),
    STATUS,
    Field("sale_only", Flag),
    Field("draft", Flag),
    Field("sku", Text),
    TAX_RATE,
    Field("no_shipping", Flag),
    Field("returnable", Flag),
    Field("ships_from", Date),
    Field("waitlist", Flag),
    Field("image_url", Text),
    Field("description", Paragraphs),
    IMAGES,
];
const VARIANT: &[Field] =
    &[Field("options", VariantOptions), Field("sku", Text), Field("price", Price), STATUS];
const SALE: &[Field] = &[
    Field("title", Text),
    Field("closes_at", Time),
    Field("per_customer_limit", Number),
    Field("waitlist", Flag),
    DISCLOSURE,
];
const BEFORE_OPENING: &[Field] =
    &[Field("opens_at", Time), Field("price", Price), Field("pay_within_seconds", Number)];
const SETTINGS: &[Field] = &[
    Field("pay_within_seconds", Number),
    Field("pay_attempts", Number),
    Field("confirm_grace_seconds", Number),
    Field("max_pending_orders", Number),
    Field("waitlist_cap", Number),
    Field("refund_limit", NumberOr("unlimited")),
    Field("ship_after_seconds", NumberOr("off")),
    Field("deliver_after_seconds", NumberOr("off")),
    Field("return_window_seconds", Number),
    Field("return_after_seconds", NumberOr("off")),
    Field("outage_grace_min_seconds", Number),
    Field("outage_grace_max_seconds", Number),
    Field("require_second_factor", Flag),
    Field("access_token_seconds", Number),
    Field("refresh_idle_seconds", Number),
    Field("refresh_absolute_seconds", Number),
    Field("event_retention_seconds", Number),
    Field("receipt_retention_seconds", Number),
    Field("order_retention_seconds", NumberOr("off")),
    Field("ledger_retention_seconds", NumberOr("off")),
];

/// Something that is being edited.
struct Edit {
    /// Below `/console` and `/v1/admin`.
    path: String,
    name: Option<String>,
    /// The current values, by field name.
    current: Value,
    version: String,
    fields: Vec<Field>,
    /// Those in the form: an open sale and a variant have fewer.
    offered: Vec<Field>,
}

/// The link to the form, on the page of an object.
pub(super) fn button(v: &Visit) -> Markup {
    html! { a.button.quiet href={ (v.path()) "/edit" } { (word(v, "edit")) } }
}

pub(super) async fn page(v: &Visit, object: &[&str], is_form: bool) -> Result<Page, PageError> {
    require_staff(v).await?;
    let edit = Edit::load(v, object).await?;
    if !is_form {
        return Ok(titled(&edit.title(v), &edit.form(v, &edit.version)));
    }
    let page = if v.form_value("key").is_empty() { edit.preview(v) } else { edit.save(v).await };
    match page {
        Err(PageError::Refused(problem)) if problem.is_about_input() => {
            Ok(redisplay(v, &edit.title(v), &problem, || edit.form(v, v.form_value("version"))))
        }
        // This step has only the changed fields, so the form takes the others from the new version.
        Err(PageError::Refused(mut problem)) if problem.code == "version_mismatch" => {
            problem.body.detail = Some(text!(v, "refusal-changed-kept"));
            Ok(redisplay(v, &edit.title(v), &problem, || edit.form(v, &edit.version)))
        }
        page => page,
    }
}

/// The editable fields of the object at a path.
pub(super) fn fields(object: &[&str]) -> Option<Vec<Field>> {
    Some(match object {
        ["products", _] => [PRODUCT, &VARIANT[..1]].concat(),
        ["sales", _] => [SALE, BEFORE_OPENING].concat(),
        ["users", _] => vec![Field("role", OneOf(ROLES)), Field("blocked", Flag)],
        ["webhooks", _] => vec![Field("url", Text), Field("enabled", Flag)],
        ["settings"] => SETTINGS.to_vec(),
        _ => return None,
    })
}

impl Edit {
    async fn load(v: &Visit, object: &[&str]) -> Result<Self, PageError> {
        let fields = fields(object).ok_or(PageError::NotFound)?;
        let path = object.join("/");
        let (public, admin) = (format!("/v1/{path}"), format!("/v1/admin/{path}"));
        let mut offered = fields.clone();
        let (name, current, version) = match object {
            ["products", _] => {
                let (mut product, version) = v.get_with_etag::<ProductBody>(&public).await?;
                // This status follows from the stock, and cannot be set.
                if product.status == "out_of_stock" {
                    product.status = "available".into();
                }
                offered = if product.parent_id.is_some() { VARIANT } else { PRODUCT }.to_vec();
                // With pictures, `image_url` follows from the first.
                offered.retain(|field| field.0 != "image_url" || product.images.is_empty());
                (Some(full_name(&product.name, &product.options)), json!(product), version)
            }
            ["sales", _] => {
                let (sale, version) = v.get_with_etag::<SaleBody>(&public).await?;
                if matches!(&*sale.state, "open" | "sold_out") {
                    offered = SALE.to_vec();
                }
                (Some(sale.title.clone()), json!(sale), version)
            }
            ["users", _] => {
                let (user, version) = v.get_with_etag::<StaffUserBody>(&admin).await?;
                let current = json!({ "role": user.role, "blocked": user.status == "blocked" });
                (Some(user.email.unwrap_or(user.id)), current, version)
            }
            ["webhooks", _] => {
                let (webhook, version) = v.get_with_etag::<WebhookBody>(&admin).await?;
                (Some(webhook.url.clone()), json!(webhook), version)
            }
            _ => {
                let (settings, version) = v.get_with_etag::<SettingsBody>(&admin).await?;
                (None, json!(settings), version)
            }
        };
        offered.retain(|field| field.is_available(v));
        Ok(Self { path, name, current, version, fields, offered })
    }

    fn title(&self, v: &Visit) -> String {
        self.name.clone().unwrap_or_else(|| word(v, &self.path))
    }

    fn currency(&self) -> Option<&str> {
        self.current["price"]["currency"].as_str()
    }

    /// An empty field is sent as `null`, which not every field can be.
    fn is_required(&self, field: Field) -> bool {
        matches!(
            field.0,
            "name" | "title" | "price" | "options" | "opens_at" | "per_customer_limit"
        ) || (self.path == "settings" && matches!(field.1, Number))
    }

    /// The form with the current values, or with what was typed.
    fn form(&self, v: &Visit, version: &str) -> Markup {
        let input = |field: &Field| {
            let text = field.typed_or(v, &self.current);
            field.input_in(v, &text, self.is_required(*field), self.currency())
        };
        let encoding = self.path.starts_with("products/").then_some(pictures::ENCODING);
        html! {
            @if self.path == "settings" { p.hint { (text!(v, "console-edit-settings-hint")) } }
            form method="post" action=(v.path()) enctype=[encoding] {
                (form::hidden("version", version)) (form::hidden("next", v.path()))
                div.fields { @for field in &self.offered { (input(field)) } }
                button { (text!(v, "console-edit-preview-changes")) }
            }
        }
    }

    /// The fields that were sent with a new value.
    fn changes(&self, v: &Visit) -> Result<Vec<(Field, Value)>, PageError> {
        let sent = self.fields.iter().copied().filter(|field| field.is_sent(v));
        let required: Vec<_> = sent.clone().filter(|field| self.is_required(*field)).collect();
        let mut values = field::entered(v, sent.clone(), &required, self.currency())?;
        let values = sent.filter_map(|field| Some((field, values.remove(field.0)?)));
        Ok(values.filter(|(field, new)| field.differs(new, field.of(&self.current))).collect())
    }

    fn preview(&self, v: &Visit) -> Result<Page, PageError> {
        let changes = self.changes(v)?;
        let rows = changes.iter().map(|(field, new)| {
            [
                cell(word(v, field.0)),
                html! { del { (field.shown(v, field.of(&self.current))) } },
                html! { ins { (field.shown(v, new)) } },
            ]
        });
        let mut consequences: Vec<_> =
            changes.iter().filter_map(|(field, new)| consequence::of(v, field.0, new)).collect();
        consequences.dedup();
        let body = html! {
            @if let Some(name) = &self.name { p.hint { (name) } }
            (table(v, ["field", "before", "after"], rows))
            @for text in consequences { p { (text) } }
            form.steps method="post" action=(v.path()) {
                (form::key()) (form::hidden("version", v.form_value("version"))) (form::hidden("next", v.path()))
                @for (field, new) in &changes {
                    // A local time may name two instants, so the chosen one goes along.
                    @let instant = new.as_str().filter(|_| matches!(field.1, Time));
                    (form::hidden(field.name(), instant.unwrap_or_else(|| v.form_value(field.name()))))
                }
                @if !changes.is_empty() { button { (text!(v, "console-edit-save")) } }
                a.button.quiet href={ "/console/" (self.path) } { (text!(v, "console-edit-discard")) }
            }
        };
        Ok(titled(&text!(v, "console-edit-what-will-change"), &body))
    }

    /// Saves, and goes to the object's page, or back to the page that had the form.
    async fn save(&self, v: &Visit) -> Result<Page, PageError> {
        let changes = self.changes(v)?.into_iter().map(|(field, new)| (field.0.to_owned(), new));
        let changes: Map<_, _> = changes.collect();
        if !changes.is_empty() {
            let path = format!("/v1/admin/{}", self.path);
            v.patch(&path, v.form_value("version"), &changes.into()).await?;
        }
        let is_from_editor = ["", v.path()].contains(&v.form_value("next"));
        Ok(Page::Redirect(if is_from_editor {
            format!("/console/{}", self.path)
        } else {
            v.next()
        }))
    }
}
