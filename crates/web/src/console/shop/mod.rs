//! The forms that edit the shop's profile, on four pages: "look", "payment", "delivery" and "legal".
//!
//! Only the fields that staff have changed are sent to the API, with the version of the profile that the
//! form showed.

mod languages;
mod shipping;

use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::shop::ShopBody;
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::{Map, Value, json};

use super::field::Kind::{Choice, Flag, Paragraphs, Pictures, Text, TextOr};
use super::field::Kind::{Given, Links, Pick};
use super::field::shown::{self, SHOWN, was_shown};
use super::field::{Field, TAX_RATE};
use super::parts::{Tab, tabs, titled};
use super::{audience, choices, pictures, redisplay, require_staff};
use crate::error::PageError;
use crate::form::Errors;
use crate::format::number;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;
use crate::{assets, form};
use firstcome_api_types::shop::{COLOR_SCHEMES, CORNERS, TYPEFACES};

const BRAND: &[Field] = &[
    Field("name", TextOr(|v| v.shop.name.as_str())),
    Field("url", Text),
    Field("accent_color", Text),
    Field("logo", Pictures(pictures::Kind::Single)),
    Field("intro", Paragraphs),
    Field("cover", Pictures(pictures::Kind::Single)),
];
const STYLE: &[Field] = &[
    Field("color_scheme", Pick(COLOR_SCHEMES)),
    Field("background_color", Text),
    Field("typeface", Pick(TYPEFACES)),
    Field("corners", Pick(CORNERS)),
    Field("header_links", Links),
    Field("footer_links", Links),
];
const TIME_ZONE: &[Field] = &[Field("time_zone", Choice(choices::zones))];
const MONEY: &[Field] = &[Field("currency", Choice(choices::currencies)), TAX_RATE];
const TRANSFERS: &[Field] = &[Field("payment_instructions", Paragraphs)];
const DELIVERY: &[Field] = &[
    Field("country", Choice(choices::countries)),
    Field("delivery_time", Text),
    Field("phone_required", Flag),
    Field("pickup_instructions", Paragraphs),
];
const SELLER: &[Field] = &[
    Field("seller.legal_name", Text),
    Field("seller.email", Text),
    Field("seller.phone", Text),
    Field("seller.address", Paragraphs),
    Field("seller.registration", Paragraphs),
];
const PAGES: &[Field] = &[
    Field("pages.terms", Paragraphs),
    Field("pages.privacy", Paragraphs),
    Field("pages.returns", Paragraphs),
    Field("withdrawal", Flag),
];

/// The form field for the shipping rules, which is rendered by its own code as a table of inputs.
const SHIPPING: Field = Field("shipping", Given);
/// The form field for the shop's languages, which is rendered by its own code as a group of inputs.
const LANGUAGES: Field = Field("languages", Given);

/// The pages of the shop's profile: the translation key of each tab's label, and its path.
const TABS: [(&str, &str); 4] = [
    ("shop.look", "/console/shop"),
    ("shop.payment", "/console/shop/payment"),
    ("shop.delivery", "/console/shop/delivery"),
    ("shop.legal", "/console/shop/legal"),
];

/// Returns the names of the top-level API fields that the shop's profile form can change. A name
/// repeats for each nested field.
pub(super) fn request_fields() -> Vec<&'static str> {
    let outer = fields().filter_map(|field| field.0.split('.').next());
    outer.chain([SHIPPING.0, LANGUAGES.0]).collect()
}

fn fields() -> impl Iterator<Item = Field> {
    [BRAND, STYLE, TIME_ZONE, MONEY, TRANSFERS, DELIVERY, SELLER, PAGES]
        .into_iter()
        .flatten()
        .copied()
}

/// Shows or saves the page whose path below `/console/shop` is `rest`.
pub(super) async fn page(v: &Visit, rest: &[&str], is_form: bool) -> Result<Page, PageError> {
    if !matches!(rest, [] | ["payment" | "delivery" | "legal"]) {
        return Err(PageError::NotFound);
    }
    require_staff(v).await?;
    let part = rest.first().copied().unwrap_or("look");
    if is_form { submit(v, part).await } else { show(v, part).await }
}

async fn show(v: &Visit, part: &str) -> Result<Page, PageError> {
    let (shop, version) = v.get_with_etag(op::get_shop()).await?;
    let line = audience::of_shop(v, |_| true).await?;
    let body = html! {
        @if v.query_param("saved").is_some() { p.won role="status" { (text!(v, "console-shop-saved")) } }
        (shop_form(v, part, &shop, &version, line, Some(&[])))
    };
    Ok(titled(&word(v, "shop"), &body))
}

async fn submit(v: &Visit, part: &str) -> Result<Page, PageError> {
    let (shop, newest) = v.get_with_etag(op::get_shop()).await?;
    let version = v.form_value("version");
    let (changed, saved) = match changes(v, &shop) {
        // Nothing to change, as when the form was submitted twice.
        Ok((changed, _)) if changed.is_empty() => (changed, Ok(())),
        Ok((changed, body)) => {
            let change = op::update_shop::OPERATION.with_fields::<ShopBody>(&[], body);
            (changed, v.send(change.if_match(version)).await.map(drop))
        }
        Err(error) => (Vec::new(), Err(error)),
    };
    let Err(error) = saved else { return Ok(Page::Redirect(format!("{}?saved=1", v.path()))) };
    // Ignore a failure to count the people on waitlists: showing the form again with what was typed
    // matters more.
    let line = audience::of_shop(v, |_| true).await.unwrap_or_default();
    match error {
        // Somebody else saved the profile meanwhile. Show the form again with this user's edits, and
        // with the newly saved values in all other fields.
        PageError::Refused(mut problem) if problem.code == Code::VersionMismatch => {
            let label = |name: &&str| {
                if *name == SHIPPING.0 { text!(v, "console-shop-shipping") } else { word(v, name) }
            };
            let labels: Vec<_> = changed.iter().map(label).collect();
            problem.body.detail =
                Some(text!(v, "console-shop-conflict", fields = labels.join(", ")));
            Ok(redisplay(v, &word(v, "shop"), &problem, || {
                shop_form(v, part, &shop, &newest, line, Some(&changed))
            }))
        }
        PageError::Refused(problem) if problem.is_about_input() || problem.retryable => {
            Ok(redisplay(v, &word(v, "shop"), &problem, || {
                shop_form(v, part, &shop, version, line, None)
            }))
        }
        error => Err(error),
    }
}

/// Reads the submitted shop profile, and returns the names of the changed fields with the JSON body
/// that updates them. A field counts as changed only if it differs both from what the form showed
/// and from the stored value. Fails if any field is invalid.
fn changes(v: &Visit, shop: &ShopBody) -> Result<(Vec<&'static str>, Value), PageError> {
    let current = json!(shop);
    let mut errors = Errors::default();
    let mut changed = Vec::new();
    let mut body = Value::Object(Map::new());
    for field in fields().filter(|field| field.is_sent(v)) {
        let new = errors.check(field.0, field.entered(v, None));
        let new = new.filter(|new| was_shown(v, field, new) != Some(true));
        if let Some(new) = new.filter(|new| field.differs(new, field.of(&current))) {
            *field.0.split('.').fold(&mut body, |outer, name| &mut outer[name]) = new;
            changed.push(field.0);
        }
    }
    let currency = body.get("currency").unwrap_or(&current["currency"]).as_str();
    let rules = shipping::entered(v, shop, currency, &mut errors);
    let rules = rules.filter(|rules| was_shown(v, SHIPPING, &json!(rules)) != Some(true));
    if let Some(rules) = rules.filter(|rules| *rules != shop.shipping) {
        body["shipping"] = json!(rules);
        changed.push(SHIPPING.0);
    }
    if let Some(tags) = languages::entered(v).map(|tags| json!(tags))
        && was_shown(v, LANGUAGES, &tags) != Some(true)
        && tags != languages::offered(v)
    {
        body["languages"] = tags;
        changed.push(LANGUAGES.0);
    }
    errors.finish(v).map(|()| (changed, body))
}

/// Renders the tabs of the shop's profile, and the form of the tab `part`. Fields listed in `kept` show
/// the submitted values and the others the stored ones; if `kept` is `None`, all show the submitted
/// values. `line` is the number of people on all waitlists.
fn shop_form(
    v: &Visit,
    part: &str,
    shop: &ShopBody,
    version: &str,
    line: u64,
    kept: Option<&[&str]>,
) -> Html {
    let mut current = json!(shop);
    current["languages"] = languages::offered(v);
    let is_kept = |field: Field| kept.is_none_or(|names| names.contains(&field.0));
    let text_of = |field: Field| {
        if is_kept(field) { field.typed_or(v, &current) } else { field.text(field.of(&current)) }
    };
    let shown = kept.map_or_else(
        || v.form_value(SHOWN).to_owned(),
        |_| shown::of(fields().chain([SHIPPING, LANGUAGES]), &current),
    );
    let section = |id: &str, title: String, hint: String, content: Html| {
        html! { section id=(id) { h2 { (title) } @if !hint.is_empty() { p.hint { (hint) } } (content) } }
    };
    let inputs = |fields: &[Field]| {
        html! { div.fields { @for field in fields.iter().filter(|it| v.shop.offers_field(op::update_shop::OPERATION, it.0)) { (field.input(v, &text_of(*field), false)) } } }
    };
    let rules = html! {
        @if line > 0 { p.waiting { (text!(v, "console-notice-shipping", number = number(v, line))) } }
        (shipping::rows(v, shop, is_kept(SHIPPING)))
    };
    let terms = html! {
        (inputs(PAGES))
        @if let Some(version) = shop.terms_version { p.hint { (text!(v, "console-shop-terms-version", version = version)) } }
    };
    let is_style_wrong = STYLE.iter().any(|field| form::is_invalid(v, field.name()).is_some());
    let brand = html! {
        (inputs(BRAND))
        details open[is_style_wrong] { summary { (text!(v, "console-drop-more")) } (inputs(STYLE)) }
    };
    let region = html! {
        (languages::inputs(v, is_kept(LANGUAGES)))
        (inputs(TIME_ZONE))
    };
    let sections = html! { @match part {
        "payment" => {
            (section("money", text!(v, "console-shop-money"), text!(v, "console-shop-money-hint"), inputs(MONEY)))
            (section("transfers", text!(v, "console-shop-transfers"), String::new(), inputs(TRANSFERS)))
        }
        "delivery" => {
            (section("shipping", text!(v, "console-shop-shipping"), text!(v, "console-shop-shipping-hint"), rules))
            (section("delivery", word(v, "details"), String::new(), inputs(DELIVERY)))
        }
        "legal" => {
            (section("seller", word(v, "seller"), text!(v, "console-shop-seller-hint"), inputs(SELLER)))
            (section("pages", word(v, "pages"), text!(v, "console-shop-pages-hint"), terms))
        }
        _ => {
            (section("brand", text!(v, "console-shop-brand"), text!(v, "console-shop-brand-hint"), brand))
            (section("region", text!(v, "console-shop-region"), text!(v, "console-shop-region-hint"), region))
        }
    } };
    let tab = |(name, path): (&'static str, &str)| Tab {
        name,
        path: path.to_owned(),
        count: None,
        is_current: name.ends_with(part),
    };
    html! {
        script type="module" src=(assets::path("profile.js")) {}
        (tabs(v, &word(v, "shop"), TABS.map(tab)))
        form.sections method="post" action=(v.path()) enctype=(pictures::ENCODING)
            data-offer=(text!(v, "console-shop-use", value = "{}")) data-zone=(text!(v, "console-shop-use-zone", value = "{}"))
            data-pick=(text!(v, "console-shop-pick-colour")) {
            (form::hidden("version", version)) (form::hidden(SHOWN, &shown)) (form::hidden("next", v.path()))
            (sections)
            div.save { button { (text!(v, "console-edit-save")) } }
        }
    }
}
