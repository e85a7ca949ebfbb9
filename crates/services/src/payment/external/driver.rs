//! The request and response types that both external shop drivers, WooCommerce and the bridge, share.

use firstcome_api_types::checkout_test::CheckoutFinding;
use firstcome_api_types::money::MoneyBody;
use firstcome_domain::Action;
use firstcome_domain::command::{LinkAttemptReport, LinkReport};
use firstcome_domain::order::row::ShippingFee;
use firstcome_domain::order::{Line, Order};
use firstcome_domain::payment::link::{
    ExternalOrderState, LinkAttempt, LinkCall, LinkState, PaymentLink,
};
use firstcome_domain::payment::mismatch;
use firstcome_domain::value::Currency;
use firstcome_secrets::token::access;

use crate::payment::gateway::{Buyer, CallError, Failure};
use crate::payment::incidents::{Notes, REACH};
use crate::payment::limiter::Permit;

/// The single endpoint name under which the rate limiter counts all requests to the seller's external
/// shop, because a small shop has one limit for all its routes.
pub(super) const ENDPOINT: &str = "shop";
pub(super) const KEY_REFUSED: &str = "secret_key_refused";
/// The first version of WooCommerce that stores `created_via` and filters by it.
pub(super) const WOOCOMMERCE_MIN: (u32, u32) = (9, 9);

/// Records whether a call reached the seller's external shop, so that a failure can raise an alarm.
/// Returns `answer` unchanged.
pub(in crate::payment) fn note_reach<T>(
    notes: &Notes,
    permit: &Permit<'_>,
    answer: Result<T, CallError>,
) -> Result<T, CallError> {
    match &answer {
        Ok(_) => notes.worked(REACH),
        Err(CallError { code, kind: Failure::NotSent | Failure::Unknown }) => {
            notes.refused(REACH, code, permit);
        }
        Err(_) => {}
    }
    answer
}

/// Builds the command that records the state of an order in the external shop. It includes `attempt`,
/// the buyer's progress with paying there, if that is given.
pub(in crate::payment) fn report(report: LinkReport, attempt: Option<LinkAttempt>) -> Action {
    match attempt {
        Some(attempt) => Action::LinkAttemptReport(LinkAttemptReport { report, attempt }),
        None => Action::LinkReport(report),
    }
}

/// The data from which an order is created in the seller's external shop. Its amounts include the tax
/// that this shop has calculated.
pub(in crate::payment) struct Cart {
    /// The order's number in this shop.
    pub(in crate::payment) number: String,
    pub(in crate::payment) currency: Currency,
    pub(in crate::payment) lines: Vec<CartLine>,
    pub(in crate::payment) shipping: ShippingFee,
}

pub(in crate::payment) struct CartLine {
    /// The product's SKU, or an empty string if it has none.
    pub(in crate::payment) sku: String,
    pub(in crate::payment) quantity: u32,
    pub(in crate::payment) unit_price: i64,
    pub(in crate::payment) tax_basis_points: u16,
}

impl CartLine {
    pub(super) fn total(&self) -> i64 {
        self.unit_price.saturating_mul(self.quantity.into())
    }
}

impl Cart {
    pub(super) fn of(order: &Order) -> Self {
        let line = |it: &Line| CartLine {
            sku: it.extra.sku.clone().unwrap_or_default(),
            quantity: it.quantity,
            unit_price: it.unit_price.amount,
            tax_basis_points: it.extra.tax_basis_points,
        };
        Self {
            number: order.number().map_or_else(|| order.id.to_string(), |it| it.to_string()),
            currency: order.currency,
            lines: order.lines.iter().map(line).collect(),
            shipping: order.extra.shipping,
        }
    }

    pub(in crate::payment) fn total(&self) -> i64 {
        self.lines.iter().map(CartLine::total).fold(self.shipping.amount, i64::saturating_add)
    }
}

/// The input of a checkout test: a sample order with one unit of each variant of a sale.
pub struct SampleSale {
    pub(in crate::payment) cart: Cart,
    /// How many units the sale can sell, for each line of the cart.
    pub(in crate::payment) units: Vec<u64>,
    pub(in crate::payment) buyer: Buyer,
    /// Whether the seller's external shop may add tax to the order's total.
    pub(in crate::payment) adds_tax: bool,
    /// Whether `transfer_within_seconds` is set, so that an unpaid order keeps its stock longer if the
    /// buyer chooses a bank transfer in the external shop.
    pub(in crate::payment) holds_for_transfers: bool,
    /// Whether the checkout test creates a real order in the seller's external shop.
    pub(in crate::payment) makes_order: bool,
}

/// The result of testing whether buyers can pay for a sale in the seller's external shop.
#[derive(Default)]
pub struct CheckoutReport {
    /// The problems that would keep buyers from paying.
    pub findings: Vec<CheckoutFinding>,
    /// The problems that the seller should know about, but that do not keep buyers from paying.
    pub warnings: Vec<CheckoutFinding>,
    /// Whether the test created an order in the seller's external shop.
    pub has_ordered: bool,
}

impl CheckoutReport {
    /// Adds a finding with this code, optionally about one SKU.
    pub(super) fn add(&mut self, code: &'static str, sku: Option<&str>) {
        self.findings.push(CheckoutFinding::of(code, sku));
    }

    /// Adds the problem `total_differs` to this report if `theirs`, the external shop's total for the
    /// test order, is missing or outside the allowed range.
    pub(super) fn compare_total(&mut self, sale: &SampleSale, theirs: Option<i64>) {
        let cart = &sale.cart;
        let amounts = cart.lines.len() + usize::from(cart.shipping.amount > 0);
        let allowed = mismatch::allowed_totals(cart.total(), amounts, sale.adds_tax);
        if theirs.is_none_or(|it| !allowed.contains(&it)) {
            let money = |amount| MoneyBody::of(amount, cart.currency);
            let total = theirs.map(money);
            let expected_total = Some(money(cart.total()));
            let finding = CheckoutFinding::of("total_differs", None);
            self.findings.push(CheckoutFinding { total, expected_total, ..finding });
        }
    }
}

/// A request to the seller's external shop about one payment link. A payment link is an order in that
/// shop, at which the buyer pays.
pub(in crate::payment) struct LinkRequest<'a> {
    pub(in crate::payment) permit: &'a Permit<'a>,
    pub(in crate::payment) call: LinkCall,
    /// The order in this shop that the payment link was created for.
    pub(in crate::payment) order: &'a Order,
    pub(in crate::payment) number: u32,
    pub(in crate::payment) link: &'a PaymentLink,
    /// Whether it is certain that the external shop has never been asked to create this payment link.
    pub(in crate::payment) is_first_request: bool,
    /// Whether a request to close the external order leaves it open if the buyer has chosen to pay by
    /// bank transfer.
    pub(in crate::payment) stays_open_for_transfer: bool,
    /// A request to close the external order leaves it open if the buyer's payment attempt is in one of
    /// these states.
    pub(in crate::payment) stays_open_for: Vec<LinkAttempt>,
    /// The buyer's details. They are empty unless this request creates the order in the external shop.
    pub(in crate::payment) buyer: Buyer,
}

/// The state and the payment URL of an order, as the seller's external shop reports them.
pub(in crate::payment) struct Answer {
    pub(in crate::payment) seen: ExternalOrderState,
    pub(in crate::payment) url: Option<String>,
    pub(in crate::payment) attempt: Option<LinkAttempt>,
}

impl Answer {
    /// The answer for an order that the seller's external shop does not have, or refuses to create.
    pub(super) const NONE: Self = Self {
        seen: ExternalOrderState {
            state: LinkState::Closed,
            reference: String::new(),
            number: None,
            total: None,
            shop: None,
        },
        url: None,
        attempt: None,
    };
}

/// Returns the system time in milliseconds since 1970, rounded down to a whole second. The replicated
/// log's clock is not used, because tests can shift it and the external shop's clock would not follow.
pub(super) fn now_ms() -> i64 {
    i64::try_from(access::now()).unwrap_or_default().saturating_mul(1_000)
}
