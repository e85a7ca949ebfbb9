//! Caches the "sold out" page, which most purchase attempts get during a rush. Attempts with identical
//! form data share one rendered page for a second. The node still checks for each attempt that the item
//! is sold out.

use firstcome_api_types::code::Code;
use firstcome_domain::command::RequestedLine;
use firstcome_domain::stock::PoolId;

use super::{buy, unfinished};
use crate::error::PageError;
use crate::page_cache::Key;
use crate::visit::Visit;

/// Returns the cache key for the "sold out" response to a purchase form, built from all its fields
/// except the idempotency key. Returns `None` if the request is not a purchase, if it has an access
/// code, or if the buyer has an unpaid order, because their page must then link to that order.
pub(crate) fn cache_key(v: &Visit) -> Option<Key> {
    if v.uri() != "/orders" || v.access_code().is_some() || !unfinished::known(v).is_empty() {
        return None;
    }
    let mut form = form_urlencoded::Serializer::new(String::new());
    form.extend_pairs(v.form().iter().filter(|(name, _)| *name != "key"));
    Some((form.finish(), Default::default(), v.locale, v.shop.details.version))
}

/// Checks whether the error is a final `sold_out`, whose page is the same for all buyers and can be
/// shared.
pub(crate) fn is_shared(error: &PageError) -> bool {
    matches!(error, PageError::Refused(it) if it.code == Code::SoldOut && !it.retryable)
}

/// Checks whether the submitted purchase is sold out, without placing an order. Returns `Some` if
/// so, and `None` if the form needs normal handling.
pub(crate) async fn refuse(v: &Visit) -> Option<()> {
    let target = buy::target(v).ok()?;
    let quantity = buy::quantity(v).ok()?;
    let sale = target.parse().map(PoolId::Sale);
    let target = sale.or_else(|_| target.parse().map(PoolId::Product)).ok()?;
    let line = RequestedLine { target, quantity };
    v.is_sold_out(&buy::order_key(v, quantity), line).await.then_some(())
}
