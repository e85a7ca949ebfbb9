//! Which orders staff are looking at: the parameters of the order list, and the requests that find them.

use std::collections::BTreeMap;

use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::order_search::{NewOrderSearch, OrderSearchBody, TEXT_CHARS_MAX};
use firstcome_api_types::rfc3339;
use firstcome_domain::Millis;
use firstcome_input::{blank, code};

use super::paced;
use crate::error::{PageError, or_nothing};
use crate::visit::Visit;

/// The query parameters of the console's order list that are passed on to the API's order list.
const PASSED_ON: [&str; 7] =
    ["status", "parcel", "to_hand_over", "pre_order", "packed", "attention", "reservation"];
/// The query string that selects orders being packed: they have a packing slip or shipping label, but
/// are not shipped yet.
pub(super) const BEING_PACKED: &str = "status=paid&parcel=true&packed=true";
/// The most orders that the API returns at once.
const PAGE_MAX: u32 = 100;
/// The most pages of the API's order list that are requested to find a matching order. The API scans
/// 1000 orders per page, so a page can be empty even though later orders match the filter.
const SHORT_PAGES_MAX: usize = 10;
/// The maximum number of search requests made to collect the orders for a batch action. Each request
/// scans up to 5000 orders, and stops early after 100 matches.
const SEARCHES_MAX: usize = 60;

/// The filters of the order list, and its search text `q`.
#[derive(Clone, Default)]
pub(super) struct OrderFilter(BTreeMap<String, String>);

impl OrderFilter {
    /// Reads the filters in a query string, and ignores all else.
    pub(super) fn parse(query: &str) -> Self {
        let mut filters = BTreeMap::new();
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            if (name == "q" || PASSED_ON.contains(&&*name))
                && let Some(value) = blank::filled(&value)
            {
                filters.insert(name.into_owned(), value.to_owned());
            }
        }
        Self(filters)
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    pub(super) fn query(&self) -> String {
        form_urlencoded::Serializer::new(String::new()).extend_pairs(&self.0).finish()
    }

    /// Returns the URL path of the console's order list with these filters.
    pub(super) fn path(&self) -> String {
        format!("/console/orders?{}", self.query()).trim_end_matches('?').to_owned()
    }

    /// Returns whether these filters include all of those in the query string `query`.
    pub(super) fn has(&self, query: &str) -> bool {
        Self::parse(query).0.iter().all(|(name, value)| self.0.get(name) == Some(value))
    }

    /// Converts the search text to a filter for the API's order list, as parameter name and value.
    /// Returns `None` for an e-mail domain such as `@example.com`, which only the API's search endpoint
    /// can match.
    fn lookup(&self) -> Option<(&'static str, String)> {
        let text = self.get("q")?;
        let id = code::id(text);
        match id.get(..4) {
            _ if text.starts_with(['@', '\u{ff20}']) => None,
            _ if text.contains(['@', '\u{ff20}']) => Some(("email", text.to_owned())),
            Some("usr_") => Some(("customer_id", id.into_owned())),
            Some("sal_") => Some(("sale_id", id.into_owned())),
            Some("prd_") => Some(("product_id", id.into_owned())),
            _ => Some(("external_subject", text.to_owned())),
        }
    }

    /// Returns whether the search text could be free text, such as a name, street, e-mail domain or
    /// reference. It is not if it looks like an e-mail address or the id of a user, sale or product.
    pub(super) fn is_free_text(&self) -> bool {
        self.get("q").is_some() && self.lookup().is_none_or(|(name, _)| name == "external_subject")
    }

    /// Fetches up to `limit` orders that match the filter, starting after `cursor`. A search text finds
    /// orders here only if it identifies an account, a sale or a product.
    pub(super) async fn list(
        &self,
        v: &Visit,
        order: &str,
        limit: u32,
        cursor: Option<String>,
    ) -> Result<List<OrderBody>, PageError> {
        let lookup = self.lookup();
        if lookup.is_none() && self.get("q").is_some() {
            return Ok(List { data: Vec::new(), next_cursor: None });
        }
        let found = self.list_by(v, lookup.as_ref(), (order, limit), cursor.clone()).await?;
        match lookup {
            // No customer's orders match this e-mail address, so try it as an `external_subject`, the
            // user's name in the seller's own login system. Such a system may use e-mail addresses as
            // user names.
            Some(("email", text)) if found.data.is_empty() && found.next_cursor.is_none() => {
                let subject = ("external_subject", text);
                Ok(self.list_by(v, Some(&subject), (order, limit), cursor).await.unwrap_or(found))
            }
            _ => Ok(found),
        }
    }

    async fn list_by(
        &self,
        v: &Visit,
        lookup: Option<&(&'static str, String)>,
        (order, limit): (&str, u32),
        mut cursor: Option<String>,
    ) -> Result<List<OrderBody>, PageError> {
        let mut request = op::list_all_orders().query("order", order).local();
        for name in PASSED_ON {
            request = request.filter(name, self.get(name));
        }
        if let Some((name, value)) = lookup {
            request = request.query(name, value);
        }
        // A list of paid orders shows only those that are due to ship, unless staff filter by pre-order.
        if self.has("status=paid")
            && self.get("parcel").is_some()
            && self.get("pre_order").is_none()
        {
            request = request.query("pre_order", false);
        }
        for _ in 1..SHORT_PAGES_MAX {
            let page = or_nothing(
                paced::retry(|| v.send(request.clone().page(limit, cursor.as_ref()))).await,
            )?;
            if !page.data.is_empty() || page.next_cursor.is_none() {
                return Ok(page);
            }
            cursor = page.next_cursor;
        }
        or_nothing(v.send(request.page(limit, cursor)).await)
    }

    /// Searches orders for the search text, and keeps the matches that pass the status filter. If
    /// `before` is an order id, searches only older orders. Returns `None` if the text is invalid, or
    /// search is unavailable.
    pub(super) async fn search(
        &self,
        v: &Visit,
        before: Option<String>,
    ) -> Result<Option<OrderSearchBody>, PageError> {
        if !v.may(op::search_orders::OPERATION) {
            return Ok(None);
        }
        if v.is_prefetch() {
            // Refuse a prefetch, because searches are audited. The browser asks again if the page is opened.
            return Err(PageError::Busy);
        }
        let text = self.get("q").unwrap_or_default().chars().take(TEXT_CHARS_MAX).collect();
        let search = NewOrderSearch { text, before, limit: Some(PAGE_MAX as usize) };
        let mut found = match paced::retry(|| v.send(op::search_orders(&search))).await {
            Err(PageError::Refused(problem)) if problem.status == 422 => return Ok(None),
            found => found?,
        };
        // Apply the status filter, unless the text was an order number. Such an order is shown whatever
        // its status.
        if let Some(status) = self.get("status")
            && found.searched > 0
        {
            found.orders.retain(|order| order.status.as_str() == status);
        }
        Ok(Some(found))
    }

    /// Returns the id and the version of up to `most` orders that match, and whether there may be more.
    /// Leaves out those that were placed after `newest`.
    pub(super) async fn all(
        &self,
        v: &Visit,
        most: usize,
        newest: Option<Millis>,
    ) -> Result<(Vec<(String, u64)>, bool), PageError> {
        let seen = |orders: Vec<OrderBody>| {
            let is_older = move |order: &OrderBody| {
                newest.is_none() || rfc3339::parse(&order.placed_at) <= newest
            };
            orders.into_iter().filter(is_older).map(|order| (order.id, order.version))
        };
        let mut all = Vec::new();
        let mut cursor = None;
        loop {
            let page = self.list(v, "asc", PAGE_MAX, cursor).await?;
            all.extend(seen(page.data));
            cursor = page.next_cursor;
            if cursor.is_none() || all.len() > most {
                break;
            }
            paced::pause().await;
        }
        if all.is_empty() && self.is_free_text() {
            for _ in 0..SEARCHES_MAX {
                let Some(found) = self.search(v, cursor.take()).await? else { break };
                all.extend(seen(found.orders));
                cursor = found.continue_before;
                if cursor.is_none() || all.len() > most {
                    break;
                }
            }
        }
        let has_more = cursor.is_some() || all.len() > most;
        all.truncate(most);
        Ok((all, has_more))
    }
}
