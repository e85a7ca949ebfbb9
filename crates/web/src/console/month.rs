//! The summary of a month: net, tax and gross by country and tax rate.

use firstcome_api_types::month::{MonthLine, TaxedAmount};
use firstcome_api_types::op;
use firstcome_i18n::text;
use jiff::ToSpan as _;
use jiff::civil::Date;
use maud::{Html, html};

use super::export;
use super::parts::{cell, or_dash, table, titled};
use crate::error::PageError;
use crate::form;
use crate::format::money;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

/// Renders the page with a month's sales and refunds by country and tax rate.
pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    let summary = v.send(op::get_month_summary().filter("month", v.query_param("month"))).await?;
    let first = format!("{}-01", summary.month).parse::<Date>().ok();
    let other =
        |months: i32| Some(first?.checked_add(months.months()).ok()?.strftime("%Y-%m").to_string());
    let section = |name: &str, part: fn(&MonthLine) -> &TaxedAmount| {
        html! { h2 { (word(v, name)) } (rows(v, &summary.lines, part)) }
    };
    let body = html! {
        div.steps {
            @for month in [other(-1), other(1)].into_iter().flatten() {
                form action="/console/month" { button.quiet name="month" value=(month) { (month) } }
            }
            @if v.may(op::export_month_summary::OPERATION) {
                (export::export_form("month-summary", &form::hidden("month", &summary.month), &text!(v, "console-export-download")))
            }
        }
        (section("month_total", |it| &it.total))
        @if !summary.lines.is_empty() {
            (section("month_sales", |it| &it.sales))
            (section("refunds", |it| &it.refunds))
        }
        p.hint { (text!(v, "console-month-note", zone = summary.time_zone.as_str())) }
        @if summary.includes_test_orders && !summary.lines.is_empty() { p.hint { (text!(v, "console-today-tests")) } }
    };
    Ok(titled(&text!(v, "console-month-title", month = summary.month.as_str()), &body))
}

/// Renders a table of net, tax and gross per country and tax rate, for the amounts that `part` selects.
/// Omits rows whose amounts are zero.
fn rows(v: &Visit, lines: &[MonthLine], part: fn(&MonthLine) -> &TaxedAmount) -> Html {
    let rows = lines
        .iter()
        .filter(|it| part(it).gross.amount != 0 || part(it).tax.amount != 0)
        .map(|line| {
            let TaxedAmount { net, tax, gross } = part(line);
            [
                or_dash(line.country.as_ref().map(|it| v.locale.country(it))),
                cell(
                    line.tax_basis_points
                        .map_or_else(|| word(v, "not_for_goods"), |it| v.locale.percent(it)),
                ),
                cell(money(v, net)),
                cell(money(v, tax)),
                cell(money(v, gross)),
            ]
        });
    table(v, ["tax_country", "month_rate", "month_net", "month_tax", "month_gross"], rows)
}
