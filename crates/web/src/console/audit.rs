//! The console's pages of the hash-chained audit log. Each page verifies the hashes of its entries, and
//! passes on the hash that the first entry of the next page must have.

use firstcome_api_types::audit::read_audit_entry;
use firstcome_api_types::op;
use firstcome_domain::audit::AuditEntry;
use firstcome_domain::cluster::floor;
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::json;

use super::parts::{Titles, cell, more, or_dash, table, titled};
use crate::error::PageError;
use crate::format::exact_time;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{SLOT, fill, lookup, word};

pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    let list = v.send(v.page(op::list_audit_log(), 100, &[])).await?;
    let entries: Option<Vec<_>> =
        list.data.iter().map(|body| read_audit_entry(&json!(body))).collect();
    let entries = entries.ok_or(PageError::Timeout)?;
    let broken = first_break(&entries, v.query_param("hash"), list.next_cursor.is_none());
    let ids =
        list.data.iter().flat_map(|entry| entry.target.split(' ').chain([entry.actor_id.as_str()]));
    let titles = Titles::of(v, ids.collect()).await;
    let rows = entries.iter().zip(&list.data).map(|(entry, shown)| {
        [
            cell(entry.seq),
            exact_time(v, &shown.at),
            if [AuditEntry::CLUSTER, floor::ACTOR].contains(&entry.actor) {
                cell(word(v, "cluster"))
            } else {
                titles.link(v, &entry.actor.to_string())
            },
            action(v, &entry.action),
            targets(v, &titles, &entry.target),
            or_dash(shown.reason.as_ref()),
        ]
    });
    let body = html! {
        @if let Some(seq) = broken {
            p.refused role="alert" { strong { (text!(v, "console-audit-broken", entry = seq)) } }
        } @else if let (Some(newest), Some(oldest)) = (entries.first(), entries.last()) {
            div.won {
                strong { (text!(v, "console-audit-verified", first = oldest.seq, last = newest.seq)) }
                @let command = html! { code { "firstcome audit verify --head " (newest.seq) ":" (hex::encode(newest.hash)) } };
                p.hint { (fill(&text!(v, "console-audit-verify-hint", command = SLOT), &command)) }
            }
        }
        (table(v, ["number", "time", "actor", "action", "target", "reason"], rows))
        @if let Some(oldest) = entries.last() { (more(v, &list, &format!("&hash={}", hex::encode(oldest.previous)))) }
    };
    Ok(titled(&word(v, "audit"), &body))
}

/// Renders an audited action's translated label, if it has one, above its raw `name`, which the API
/// and the audit entry's hash use.
fn action(v: &Visit, name: &str) -> Html {
    html! { @if let Some(done) = lookup(v, &format!("done.{name}")) { (done) br; } small { code { (name) } } }
}

/// Renders the target of an audit entry as a link. Several order ids become a collapsed list of
/// links.
fn targets(v: &Visit, titles: &Titles, target: &str) -> Html {
    if !target.starts_with("ord_") || !target.contains(' ') {
        return titles.link(v, target);
    }
    html! { details {
        summary { (word(v, "orders")) " (" (target.split(' ').count()) ")" }
        @for id in target.split(' ') { (titles.link(v, id)) " " }
    } }
}

/// Verifies the hash chain of one page of the audit log. Returns the sequence number of the newest entry
/// that breaks the chain, or `None` if it is intact. `named` is the hash that this page's first entry
/// must have, according to the page of newer entries. The last page must end with entry 1.
fn first_break(
    newest_first: &[AuditEntry],
    mut named: Option<String>,
    is_last_page: bool,
) -> Option<u64> {
    for entry in newest_first {
        if entry.chained() != entry.hash || named.is_some_and(|it| it != hex::encode(entry.hash)) {
            return Some(entry.seq);
        }
        named = Some(hex::encode(entry.previous));
    }
    newest_first.last().map(|oldest| oldest.seq).filter(|seq| is_last_page && *seq != 1)
}

#[cfg(test)]
mod tests {
    use firstcome_domain::{Millis, Revision, Stamp, UserId};

    use super::*;

    #[test]
    fn a_changed_or_missing_audit_entry_is_detected_as_a_break_in_the_hash_chain() {
        let mut previous = [0; 32];
        let [one, two, three] = [1, 2, 3].map(|seq| {
            let mut entry = AuditEntry {
                seq,
                stamp: Stamp { revision: Revision::new(seq), now: Millis::new(1) },
                actor: UserId::new(5),
                api_key: None,
                action: "SalePause".to_owned(),
                target: "sal_x".to_owned(),
                reason: None,
                previous,
                hash: [0; 32],
            };
            entry.hash = entry.chained();
            previous = entry.hash;
            entry
        });
        let changed = AuditEntry { target: "sal_y".to_owned(), ..two.clone() };
        for (log, broken) in [
            (vec![&three, &two, &one], None),
            (vec![&three, &changed, &one], Some(2)),
            (vec![&three, &one], Some(1)),
            (vec![&three, &two], Some(2)),
        ] {
            let log: Vec<_> = log.into_iter().cloned().collect();
            assert_eq!(first_break(&log, None, true), broken);
        }
    }
}
