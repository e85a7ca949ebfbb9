//! The form of a drop.

use firstcome_domain::value::VARIANTS_MAX;
use firstcome_i18n::text;
use firstcome_input::flag;
use maud::{Markup, html};

use super::plan::{PAY_UNIT, PAY_WITHIN, draw_seconds, row_fields};
use crate::console::field::Kind::{Number, Paragraphs, Price, Text, Time};
use crate::console::field::{Field, IMAGES};
use crate::console::{admission, consequence, pictures};
use crate::form::{count_input, error, hidden, is_invalid, new_key};
use crate::visit::Visit;
use crate::words::word;
use http::Method;

/// The style sheet shows an empty row only once the row before it is in use.
const ROWS: usize = 40;

pub(super) fn empty(v: &Visit, now: &str) -> Markup {
    let size = word(v, "size");
    form(v, &new_key(), &|name| match name {
        "now" => now.to_owned(),
        "option" => size.clone(),
        "per_customer_limit" => "1".to_owned(),
        "sale_only" => "true".to_owned(),
        _ => String::new(),
    })
}

/// The form of this request, as it was filled in.
pub(super) fn as_sent(v: &Visit, key: &str) -> Markup {
    form(v, key, &|name| v.form_value(name).to_owned())
}

fn form(v: &Visit, key: &str, value: &dyn Fn(&str) -> String) -> Markup {
    let input = |field: Field, is_required| field.input(v, &value(field.name()), is_required);
    let is_set = |name: &str| flag::read(&value(name)) == Ok(true);
    let checkbox = |name: &str, label: String, hint: String| {
        html! {
            label.check {
                input type="checkbox" name=(name) value="true" checked[is_set(name)];
                span { (label) small { (hint) } (error(v, name)) }
            }
        }
    };
    let is_used = |row: &usize| row_fields(*row).iter().any(|name| !value(name).is_empty());
    let rows = (ROWS..VARIANTS_MAX).rfind(is_used).map_or(ROWS, |last| last + 1);
    let shop = &v.shop.details;
    html! {
        @if shop.time_zone.is_none() || shop.currency.is_none() {
            p.waiting { (text!(v, "console-drop-profile-missing")) " " a href="/console/shop#region" { (text!(v, "console-drop-to-profile")) } }
        }
        form.sections method="post" action="/console/drops" enctype=(pictures::ENCODING) {
            (hidden("key", key)) (hidden("now", &value("now"))) (hidden("next", "/console/drops/new"))
            section {
                h2 { (word(v, "product_id")) }
                div.fields {
                    (input(Field("name", Text), true))
                    (input(Field("price", Price), true))
                    div.field { label { span { (text!(v, "console-drop-ships")) }
                        select name="no_shipping" {
                            option value="false" { (text!(v, "console-drop-ships-parcel")) }
                            option value="true" selected[is_set("no_shipping")] { (text!(v, "console-drop-ships-nothing")) }
                        }
                        (error(v, "no_shipping"))
                    } }
                    (input(Field("description", Paragraphs), false))
                    (input(IMAGES, false))
                }
            }
            section {
                h2 { (text!(v, "console-drop-sizes")) }
                p.hint { (text!(v, "console-drop-sizes-hint")) }
                div.fields { (input(Field("option", Text), false)) }
                div.growing.sizes { @for row in 0..rows { (size_row(v, row, value)) } }
                div.fields {
                    div.field { label { span { (text!(v, "console-drop-units-without-sizes")) }
                        (count_input(v, "units", &value("units")))
                    } }
                }
            }
            section {
                h2 { (text!(v, "console-drop-sale")) }
                div.fields {
                    (input(Field("opens_at", Time), false))
                    (input(Field("per_customer_limit", Number), true))
                }
            }
            section #admission {
                h2 { (text!(v, "console-admission-title")) }
                div.fields { (admission::inputs_of(v, true)) }
                details open[v.method() == Method::POST] {
                    summary { (text!(v, "console-drop-more")) }
                    div.fields { (admission::inputs_of(v, false)) (input(Field("closes_at", Time), false)) }
                    div.fields { (input(PAY_WITHIN, false)) (input(PAY_UNIT, false)) }
                    p.hint { (text!(v, "console-pay-within-default", time = v.locale.span(v.shop.pay_within_seconds), draw = v.locale.span(draw_seconds(v)))) }
                    (checkbox("waitlist", word(v, "waitlist"), text!(v, "console-drop-waitlist-hint")))
                    (checkbox("sale_only", word(v, "sale_only"), word(v, "hint.sale_only")))
                    (checkbox("draft", word(v, "draft"), word(v, "hint.draft")))
                }
                @if let Some(note) = consequence::transfer_time(v, None) { p.waiting { (note) } }
            }
            button { (text!(v, "console-drop-create")) }
        }
    }
}

fn size_row(v: &Visit, row: usize, value: &dyn Fn(&str) -> String) -> Markup {
    let [size, units] = row_fields(row);
    let label = |name| html! { span { (word(v, name)) span.hidden { " " (row + 1) } } };
    html! {
        div {
            label { (label("size"))
                input name=(size) value=(value(&size)) placeholder=" " autocomplete="off" aria-invalid=[is_invalid(v, &size)];
                (error(v, &size))
            }
            label { (label("units")) (count_input(v, &units, &value(&units))) }
        }
    }
}
