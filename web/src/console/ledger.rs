//! The stock ledger of a sale or product, with the balances after each movement.

use firstcome_api_types::ledger::LedgerRowBody;
use maud::html;
use serde_json::Value;

use super::{link, more, or_dash, table, titled};
use crate::look::exact_time;
use crate::model::List;
use crate::visit::{PageError, Visit};
use crate::words::word;
use crate::{Page, look};

const ACCOUNTS: [&str; 4] = ["available", "held", "sold", "scrapped"];

/// Oldest first. The link to the next page carries the balances forward.
pub(super) async fn show(v: &Visit, pool: &str) -> Result<Page, PageError> {
    let path =
        format!("/v1/admin/stock-ledger?limit=50&pool={}{}", look::escaped(pool), v.cursor());
    let movements: List<LedgerRowBody> = v.own(&path).await?;
    let object: Value = v.own(&format!("/v1{}", look::page_of(pool))).await?;
    let name = or_dash(object["title"].as_str().or(object["name"].as_str()));
    let opening: Value =
        v.own(&format!("/v1/admin/opening-balances/{}", look::escaped(pool))).await?;
    let carried = |name| {
        v.parameter(name).and_then(|sum| sum.parse().ok()).or(opening[name].as_i64()).unwrap_or(0)
    };
    let mut balances = ACCOUNTS.map(|name| (name, carried(name)));
    let rows = movements.data.iter().map(|it| {
        let [available, held, sold, scrapped] = balances.each_mut().map(|(name, sum)| {
            let change = it.quantity.cast_signed()
                * (i64::from(it.to == *name) - i64::from(it.from == *name));
            *sum = sum.saturating_add(change);
            html! { (*sum) @if change != 0 { " " small { (format!("({change:+})")) } } }
        });
        let reason = html! { (word(v, &it.reason)) @if let Some(note) = &it.note { ": " (note) } };
        let target = or_dash(it.order_id.as_deref().or(it.peer.as_deref()).map(link));
        [exact_time(&it.decided_at), reason, target, available, held, sold, scrapped]
    });
    let rows =
        table(v, ["time", "reason", "target", "available", "held", "sold", "scrapped"], rows);
    let forward = balances.map(|(name, sum)| format!("&{name}={sum}")).concat();
    Ok(titled(
        &word(v, "ledger"),
        &html! { p { (name) " " (link(pool)) } (rows) (more(v, &movements, &forward)) },
    ))
}
