//! Lets staff edit an object, such as a product or a sale, in three steps: fill in the form, preview the
//! changes, and save them.
//!
//! The form carries the version that it was rendered from, so that nobody overwrites changes they
//! have not seen. Only the fields in the preview are sent.

pub(super) mod list;
mod reach;

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::operation::Operation;
use firstcome_api_types::rfc3339;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::full_name;
use firstcome_api_types::words::{Availability, SaleState, UserStatus};
use firstcome_i18n::text;
use maud::{Html, html};
use serde::de::IgnoredAny;
use serde_json::{Map, Value, json};

use self::list::GROUPS;
pub(super) use self::list::fields;
use self::list::{
    PAY_WITHIN, PRICE, PRODUCT, SALE, SETTINGS, SHIPS_FROM, SYSTEM_SETTINGS, VARIANT,
};
use self::reach::Subject;
use super::field::Kind::{Number, Time};
use super::field::shown::{self, SHOWN, was_shown};
use super::field::{self, Field};
use super::parts::{cell, table, titled};
use super::{admission, consequence, pictures, redisplay, require_staff};
use crate::error::PageError;
use crate::form::{self, Errors};
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

/// An object that staff are editing, such as a product or a sale, with the fields of its form.
struct Edit {
    subject: Subject,
    operation: &'static Operation,
    /// The path of the edited object, relative to `/console`.
    path: String,
    name: Option<String>,
    /// The current values, by field name.
    current: Value,
    version: String,
    fields: Vec<Field>,
    /// The subset of `fields` that the form shows. Some are left out for an open sale or a variant.
    offered: Vec<Field>,
    /// A note that staff should read before they fill in the form.
    note: Option<String>,
}

/// Renders the "Edit" link for the current page's object, if the visitor may edit it.
pub(super) fn button(v: &Visit) -> Html {
    let object: Vec<_> = v.path().split('/').skip(2).take(2).collect();
    html! { @if fields(&object).is_some_and(|it| v.may(it.0)) { a.button.quiet href={ (v.path()) "/edit" } { (word(v, "edit")) } } }
}

pub(super) async fn page(v: &Visit, object: &[&str], is_form: bool) -> Result<Page, PageError> {
    require_staff(v).await?;
    let edit = Edit::load(v, object).await?;
    if !is_form {
        return Ok(titled(&edit.title(v), &edit.form(v, &edit.version, &edit.shown())));
    }
    let page =
        if v.form_value("key").is_empty() { edit.preview(v).await } else { edit.save(v).await };
    match page {
        Err(PageError::Refused(problem)) if problem.is_about_input() => {
            Ok(redisplay(v, &edit.title(v), &problem, || {
                edit.form(v, v.form_value("version"), v.form_value(SHOWN))
            }))
        }
        // Somebody else has changed the object, so show the form again. The confirmation step submits
        // only the edited fields, so the others are filled in from the object's new version.
        Err(PageError::Refused(mut problem)) if problem.code == Code::VersionMismatch => {
            problem.body.detail = Some(text!(v, "refusal-changed-kept"));
            let form = || html! { (edit.changes_by_others(v)) (edit.form(v, &edit.version, &edit.shown())) };
            Ok(redisplay(v, &edit.title(v), &problem, form))
        }
        page => page,
    }
}

/// Returns whether a sale has a draw (lottery) that somebody has already entered.
async fn has_entries(v: &Visit, sale: &SaleBody) -> Result<bool, PageError> {
    if !sale.opening.is_draw() {
        return Ok(false);
    }
    let line = v.send(op::get_line(&sale.id)).await?;
    Ok(line.lines.iter().any(|line| line.entries > 0))
}

/// Returns the fields of a sale that can be edited now, and an optional note on why others are locked.
/// `is_entered` is true if buyers have already entered the sale's draw.
fn of_sale(
    v: &Visit,
    sale: &SaleBody,
    is_entered: bool,
    all: &[Field],
) -> (Vec<Field>, Option<String>) {
    if sale.state == SaleState::Closed && sale.parent_id.is_none() {
        return (vec![SHIPS_FROM, list::PICKUP], Some(text!(v, "console-sale-closed-note")));
    }
    let is_price_fixed = sale.opened && !sale.paused;
    let mut fields = all.to_vec();
    let mut note = is_price_fixed.then(|| text!(v, "console-price-pause-first"));
    if sale.parent_id.is_some() {
        fields = vec![PRICE];
    } else if sale.opened {
        fields = [SALE, &[PRICE, PAY_WITHIN], admission::TERMS].concat();
    } else if is_entered {
        fields.retain(|it| !it.0.starts_with("opening."));
        note = Some(text!(v, "console-draw-entered"));
    }
    fields.retain(|it| it.0 != PRICE.0 || !is_price_fixed);
    (fields, note)
}

impl Edit {
    async fn load(v: &Visit, object: &[&str]) -> Result<Self, PageError> {
        let (operation, fields) = fields(object).ok_or(PageError::NotFound)?;
        let path = object.join("/");

        let mut offered = fields.clone();
        let mut note = None;
        let mut subject = Subject::Other;
        let (name, current, version) = match object {
            ["products", id] => {
                let (mut product, version) = v.get_with_etag(op::get_product(id)).await?;
                // `OutOfStock` is derived from the stock and cannot be chosen in the form, so show it as
                // `Available`.
                if product.status == Availability::OutOfStock {
                    product.status = Availability::Available;
                }
                offered = if product.parent_id.is_some() { VARIANT } else { &PRODUCT }.to_vec();
                if product.parent_id.is_some() && !product.has_own_images {
                    // A variant's field shows only its own pictures, so drop those that it inherits from
                    // its product.
                    product.images.clear();
                }
                // Hide the `image_url` field if the product has pictures, because it is then derived
                // from the first picture.
                offered.retain(|field| field.0 != "image_url" || product.images.is_empty());
                let has_sales = product.sales.as_ref().is_some_and(|sales| !sales.is_empty());
                let has_own_prices = has_sales || !product.variants.is_empty();
                offered.retain(|field| field.0 != list::PRICE_SCOPE.0 || has_own_prices);
                if product.parent_id.is_some() && product.own_ships_from.is_some() {
                    offered.push(SHIPS_FROM);
                }
                let name = full_name(&product.name, &product.options);
                let current = json!(product);
                subject = Subject::Product(Box::new(product));
                (Some(name), current, version)
            }
            ["sales", id] => {
                let (sale, version) = v.get_with_etag(op::get_sale(id)).await?;
                let is_entered = has_entries(v, &sale).await?;
                (offered, note) = of_sale(v, &sale, is_entered, &fields);
                let product = v.send(op::get_product(&sale.product_id)).await?;
                offered.retain(|field| field.0 != list::PICKUP.0 || product.no_shipping);
                let name = match sale.parent_id {
                    Some(_) => full_name(&sale.title, &product.options),
                    None => sale.title.clone(),
                };
                let current = admission::to_form(json!(sale));
                subject = Subject::Sale { sale: Box::new(sale), is_entered };
                (Some(name), current, version)
            }
            ["users", id] => {
                let (user, version) = v.get_with_etag(op::get_user(id)).await?;
                let current =
                    json!({ "role": user.role, "blocked": user.status == UserStatus::Blocked });
                (Some(user.email.unwrap_or(user.id)), current, version)
            }
            ["webhooks", id] => {
                let (webhook, version) = v.get_with_etag(op::get_webhook(id)).await?;
                (Some(webhook.url.clone()), json!(webhook), version)
            }
            _ => {
                let (settings, version) = v.get_with_etag(op::get_settings()).await?;
                (note, subject) = (Some(text!(v, "console-edit-settings-hint")), Subject::Settings);
                offered = if path == "settings" { SETTINGS } else { SYSTEM_SETTINGS }.to_vec();
                (None, admission::to_form(json!(settings)), version)
            }
        };
        offered.retain(|field| v.shop.offers_field(operation, field.0));
        Ok(Self { subject, operation, path, name, current, version, fields, offered, note })
    }

    fn title(&self, v: &Visit) -> String {
        self.name.clone().unwrap_or_else(|| word(v, &self.path))
    }

    fn currency(&self) -> Option<&str> {
        self.current["price"]["currency"].as_str()
    }

    /// Returns whether a field must be filled in. An empty input is sent to the API as `null`, which the
    /// API does not accept for every field.
    fn is_required(&self, field: Field) -> bool {
        matches!(
            field.0,
            "name" | "title" | "price" | "options" | "opens_at" | "per_customer_limit"
        ) || (matches!(self.subject, Subject::Settings) && matches!(field.1, Number))
    }

    /// Returns the value of the hidden input that holds a hash of each field's displayed value, for
    /// detecting concurrent edits.
    fn shown(&self) -> String {
        shown::of(self.offered.iter().copied(), &self.current)
    }

    /// Renders the fields that somebody else has changed since the form was rendered, with their
    /// current values. Renders nothing if there are none.
    fn changes_by_others(&self, v: &Visit) -> Html {
        let changed = self
            .offered
            .iter()
            .filter(|it| was_shown(v, **it, it.of(&self.current)) == Some(false));
        let rows: Vec<_> =
            changed.map(|it| [cell(word(v, it.0)), it.shown(v, it.of(&self.current))]).collect();
        html! { @if !rows.is_empty() { (table(v, ["changed_meanwhile", "value_now"], rows)) } }
    }

    /// Renders the edit form, filled with the submitted values or else the object's current ones. Two
    /// hidden inputs detect concurrent edits. `version` is the object's version, and `shown` has the
    /// hashes of the values that the form first displayed.
    fn form(&self, v: &Visit, version: &str, shown: &str) -> Html {
        let input = |field: &Field| {
            let text = field.typed_or(v, &self.current);
            field.input_in(v, &text, self.is_required(*field), self.currency())
        };
        let heading = |field: &Field| {
            GROUPS
                .iter()
                .find(|it| matches!(self.subject, Subject::Settings) && it.0 == field.0)
                .map(|it| it.1)
        };
        let encoding = self.path.starts_with("products/").then_some(pictures::ENCODING);
        html! {
            @if let Some(note) = &self.note { p.hint { (note) } }
            form method="post" action=(v.path()) enctype=[encoding] {
                (form::hidden("version", version)) (form::hidden("next", v.path()))
                (form::hidden(SHOWN, shown))
                @for group in self.offered.chunk_by(|_, next| heading(next).is_none()) {
                    @if let Some(name) = group.first().and_then(heading) { h2 { (word(v, format!("group.{name}"))) } }
                    div.fields { @for field in group { (input(field)) } }
                }
                button { (text!(v, "console-edit-preview-changes")) }
            }
        }
    }

    /// Parses the submitted form, and returns the changed fields with their new values. A field counts
    /// as changed only if it differs both from what the form showed and from the stored value. Fails on
    /// invalid input.
    fn changes(&self, v: &Visit) -> Result<Vec<(Field, Value)>, PageError> {
        let sent = self.fields.iter().copied().filter(|field| field.is_sent(v));
        let required: Vec<_> = sent.clone().filter(|field| self.is_required(*field)).collect();
        let mut values = field::entered(v, sent.clone(), &required, self.currency())?;
        let values = sent.filter_map(|field| Some((field, values.remove(field.0)?)));
        let touched = values.filter(|(field, new)| was_shown(v, *field, new) != Some(true));
        Ok(touched.filter(|(field, new)| field.differs(new, field.of(&self.current))).collect())
    }

    /// Builds the JSON body of the API request that applies `changes`. Fails if the settings for
    /// admitting buyers are invalid, or if the opening time is moved earlier although buyers have
    /// already entered the sale's draw.
    fn request(
        &self,
        v: &Visit,
        changes: &[(Field, Value)],
    ) -> Result<Map<String, Value>, PageError> {
        let mut body: Map<String, Value> =
            changes.iter().map(|(field, new)| (field.0.to_owned(), new.clone())).collect();
        let mut errors = Errors::default();
        if changes.iter().any(|it| it.0.0 == list::PRICE_SCOPE.0) {
            // Staff may also apply the price that the product already has.
            body.entry(PRICE.0).or_insert_with(|| self.current[PRICE.0].clone());
        }
        admission::to_request(v, &mut body, &self.current, &mut errors);
        if let Subject::Sale { sale, is_entered: true } = &self.subject
            && let Some(opens_at) = body.get("opens_at").and_then(Value::as_str)
            && rfc3339::parse(opens_at) < rfc3339::parse(&sale.opens_at)
        {
            errors.add("opens_at", text!(v, "field-only-later"));
        }
        errors.finish(v).map(|()| body)
    }

    async fn preview(&self, v: &Visit) -> Result<Page, PageError> {
        let changes = self.changes(v)?;
        let reach = self.subject.reach(v, &self.request(v, &changes)?).await?;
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
            @if !reach.is_empty() { div.waiting { @for text in reach { p { (text) } } } }
            form.steps method="post" action=(v.path()) {
                (form::key()) (form::hidden("version", v.form_value("version"))) (form::hidden(SHOWN, v.form_value(SHOWN))) (form::hidden("next", v.path()))
                @for (field, new) in &changes {
                    // A local time is ambiguous around a clock change, so pass on the exact instant
                    // instead of the typed text.
                    @let instant = new.as_str().filter(|_| matches!(field.1, Time));
                    (form::hidden(field.name(), instant.unwrap_or_else(|| v.form_value(field.name()))))
                }
                @if !changes.is_empty() { button { (text!(v, "console-edit-save")) } }
                a.button.quiet href={ "/console/" (self.path) } { (text!(v, "console-edit-discard")) }
            }
        };
        Ok(titled(&text!(v, "console-edit-what-will-change"), &body))
    }

    /// Saves the changed fields, and fails if the object's version is no longer the submitted one.
    /// Redirects to the object's page, or to `next` if the form came from outside the editor.
    async fn save(&self, v: &Visit) -> Result<Page, PageError> {
        let changes = self.request(v, &self.changes(v)?)?;
        if !changes.is_empty() {
            let ids: Vec<_> = self.path.split('/').skip(1).collect();
            let change = self.operation.with_fields(&ids, changes);
            let IgnoredAny = v.send(change.if_match(v.form_value("version"))).await?;
        }
        let is_from_editor = ["", v.path()].contains(&v.form_value("next"));
        Ok(Page::Redirect(if is_from_editor {
            format!("/console/{}", self.path)
        } else {
            v.next()
        }))
    }
}
