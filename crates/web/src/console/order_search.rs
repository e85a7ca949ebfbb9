//! The results of a search for orders by free text.

use firstcome_api_types::op;
use firstcome_api_types::order_search::{NewOrderSearch, OrderSearchBody, TEXT_CHARS_MAX};
use firstcome_i18n::text;
use maud::{Markup, html};

use crate::error::PageError;
use crate::format::time;
use crate::url;
use crate::visit::Visit;
use crate::words::{SLOT, fill};

/// Searches orders by free text, and keeps those in the chosen status, unless the text named an
/// order by its number. Returns `None` if the text is empty or invalid, or if search is
/// unavailable. A browser's prefetch fails with `Busy`, because searches are audited. Text beyond
/// `TEXT_CHARS_MAX` characters is silently dropped. The URL's `before` continues an earlier search.
pub(super) async fn run(v: &Visit, text: &str) -> Result<Option<OrderSearchBody>, PageError> {
    if text.is_empty() || !v.offers(op::search_orders::OPERATION) {
        return Ok(None);
    }
    if v.is_prefetch() {
        // A search is written to the audit log. The browser asks again if somebody opens the page.
        return Err(PageError::Busy);
    }
    let search = NewOrderSearch {
        text: text.chars().take(TEXT_CHARS_MAX).collect(),
        before: v.query_param("before"),
    };
    let mut found = match v.send(op::search_orders(&search)).await {
        Err(PageError::Refused(problem)) if problem.status == 422 => return Ok(None),
        found => found?,
    };
    let status = v.query_param("status").filter(|_| found.searched > 0);
    found.orders.retain(|order| status.as_ref().is_none_or(|it| order.status.as_str() == it));
    Ok(Some(found))
}

/// Renders how far back an order search has looked, if it reports that, and a link that continues
/// it with older orders. The link is left out once no older orders remain.
pub(super) fn reach(v: &Visit, search: &OrderSearchBody) -> Markup {
    html! {
        @if search.similar { p.waiting { (text!(v, "console-search-similar")) } }
        @if let Some(at) = &search.searched_back_to {
            p.hint { (fill(&text!(v, "console-search-reach", count = search.searched, time = SLOT), &time(v, at))) }
        }
        @if let Some(id) = &search.continue_before {
            @let kept = v.query_string(&["q", "status"]);
            p { a.button.quiet href={ "/console/orders?before=" (url::encode(id)) (kept) } { (text!(v, "console-search-older")) } }
        }
    }
}
