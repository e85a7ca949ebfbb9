//! How often a sale's page or waiting room polls the API, and how it detects a changed offer. The node
//! sets the interval; `polling.js` adds the jitter.

use firstcome_api_types::brief::offer_version;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::rfc3339;
use firstcome_api_types::sale::SaleBody;

use crate::sealed_form;
use crate::visit::Visit;

/// The shortest interval for reloading a whole page, which costs more than polling the API.
const PAGE_SECONDS_MIN: u32 = 5;

/// Returns the number of seconds that a browser should wait between polls of a sale, when `in_line`
/// people are on its waitlist.
pub(super) fn seconds(v: &Visit, sale: &SaleBody, in_line: u32) -> u32 {
    v.host.poll_seconds(rfc3339::parse(&sale.opens_at), in_line)
}

/// Returns a hash of a sale's terms and of the versions of its product and the shop's profile. The
/// page's script compares it with the `offer_version` that it polls from the API, to decide whether to
/// reload the page.
pub(super) fn version(v: &Visit, sale: &SaleBody, product: &ProductBody) -> String {
    offer_version(sale, product.version, (v.shop.details.version, v.shop.pay_within_seconds))
}

/// Returns the seconds between automatic reloads of a page: the node's polling interval, capped at the
/// time left until `until` (RFC 3339), but at least `PAGE_SECONDS_MIN`. A browser without JavaScript has
/// no countdown, so the cap makes it reload soon after `until`, even if a busy node asks for a long
/// interval.
pub(super) fn page_seconds(v: &Visit, until: Option<&str>) -> u32 {
    let until = until.and_then(rfc3339::parse);
    let left = until.and_then(|at| u32::try_from(at.get() / 1000 - sealed_form::now()).ok());
    v.host.poll_seconds(until, 0).min(left.unwrap_or(u32::MAX)).max(PAGE_SECONDS_MIN)
}
