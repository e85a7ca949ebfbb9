//! Staff: the filters of the order list and of the export.

use std::str::FromStr;
use std::sync::Arc;

use firstcome_domain::kernel::date::Date;
use firstcome_domain::order::{Concern, Order, OrderNumber};
use firstcome_domain::stock::PoolId;
use firstcome_domain::{Permission, Revision, UserId, View as _};
use firstcome_secrets::account;
use firstcome_secrets::email::EmailAddress;
use firstcome_storage::query::{Direction, OrderCursor, OrderFilter, Page, ReadView};

use super::revenue::zone_of;
use crate::openapi::spec::{Form, Parameter, parameter};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::fields::refused;
use crate::request::query::wrong;
use crate::route::shop::order::{STATUS, status_of};

/// An upper bound on the number of orders that one log entry can create. Such orders all have the same
/// `ticket`, which is that entry's index and time.
const PER_TICKET_MAX: usize = 256;

const CONCERNS: [(&str, &[Concern]); 7] = [
    ("any", &Concern::ALL),
    ("withdrawal", &[Concern::Withdrawal]),
    ("label_outdated", &[Concern::LabelOutdated]),
    ("called_off", &[Concern::CalledOff]),
    ("refund_held", &[Concern::RefundHeld]),
    ("cancellation_requested", &[Concern::CancellationRequested]),
    ("postponed", &[Concern::Postponed]),
];

pub(super) const PRE_ORDER: Parameter = parameter(
    "pre_order",
    Form::Flag,
    "Only pre-orders whose first day of shipping is after today, or only the other orders.",
);

pub(super) const PACKED: Parameter =
    parameter("packed", Form::Flag, "Only orders that are being packed, or only the others.");

/// The query parameters by which staff filter orders.
pub(crate) const FILTERS: [Parameter; 17] = [
    parameter("number", Form::Text, "Only the order with this number."),
    parameter(
        "email",
        Form::Text,
        "Only orders of the account with this e-mail address; needs `pii:reveal`.",
    ),
    parameter("status", STATUS, "Only orders in this status."),
    parameter("sale_id", Form::Id("sale"), "Only orders with a line of this sale."),
    parameter("product_id", Form::Id("product"), "Only orders with a line of this product."),
    parameter("customer_id", Form::Id("customer"), "Only orders of this customer."),
    parameter(
        "external_subject",
        Form::Text,
        "Only orders of the customer who has this id in your own system.",
    ),
    parameter(
        "issuer",
        Form::Text,
        "The token issuer of `external_subject`; needed if several are configured.",
    ),
    parameter(
        "parcel",
        Form::Flag,
        "Only orders with goods that are shipped, or only those without.",
    ),
    parameter(
        "to_hand_over",
        Form::Flag,
        "Only orders with items that wait to be picked up, also beside a parcel, or only the others.",
    ),
    PRE_ORDER,
    PACKED,
    parameter("reservation", Form::Flag, "Only reservations, or only the other orders."),
    parameter(
        "attention",
        Form::Words(&[
            "any",
            "withdrawal",
            "label_outdated",
            "called_off",
            "refund_held",
            "cancellation_requested",
            "postponed",
        ]),
        "Only orders that are listed for staff, for any reason or for this one.",
    ),
    parameter("ticket_after", Form::Whole(0, u64::MAX), "Only orders with a higher ticket."),
    parameter("placed_after", Form::Instant, "Only orders placed later than this instant."),
    parameter("placed_before", Form::Instant, "Only orders placed earlier than this instant."),
];

/// The parsed values of [`FILTERS`].
#[derive(Clone, Copy)]
pub(crate) struct OrderSearch {
    pub(crate) filter: OrderFilter,
    pub(crate) number: Option<OrderNumber>,
    /// Whether the search names an e-mail address that has no account, so that no order matches.
    pub(crate) is_unknown_email: bool,
}

impl OrderSearch {
    /// Builds an order search from the request's query parameters. Fails if filters are invalid or
    /// conflict.
    pub(crate) async fn of(call: &Call) -> Result<Self, Problem> {
        let query = &call.query;
        let mut customers = ["customer_id", "email", "external_subject"]
            .into_iter()
            .filter(|name| query.get(name).is_some());
        if let (Some(first), Some(second)) = (customers.next(), customers.next()) {
            return Err(wrong(first, "invalid", &format!("must not be sent with {second}")));
        }
        let pre_order = query.word("pre_order", &[("true", true), ("false", false)])?;
        let mut filter = OrderFilter {
            pre_order: pre_order
                .map(|wanted| Ok::<_, Problem>((wanted, today(call)?)))
                .transpose()?,
            is_packed: query.word("packed", &[("true", true), ("false", false)])?,
            is_reservation: query.word("reservation", &[("true", true), ("false", false)])?,
            concerns: query.word("attention", &CONCERNS)?,
            customer: id_of(call, "customer_id")?.or(external_customer(call)?),
            status: status_of(query)?,
            pool: id_of(call, "sale_id")?.map(PoolId::Sale),
            product: id_of(call, "product_id")?,
            has_parcel: query.word("parcel", &[("true", true), ("false", false)])?,
            awaits_handover: query.word("to_hand_over", &[("true", true), ("false", false)])?,
            ticket_after: query.typed("ticket_after", "a ticket")?.map(Revision::new),
            placed_after: query.instant("placed_after")?,
            placed_before: query.instant("placed_before")?,
        };
        let number = query.typed("number", "the number of an order; check it for typing errors")?;
        let email = query.get("email");
        if let Some(email) = email {
            filter.customer = account_of(call, email).await?;
        }
        Ok(Self { filter, number, is_unknown_email: email.is_some() && filter.customer.is_none() })
    }

    /// Returns one page of the orders that match this search.
    pub(crate) fn page(
        &self,
        view: &ReadView,
        direction: Direction,
        after: Option<OrderCursor>,
        limit: usize,
    ) -> Page<Arc<Order>, OrderCursor> {
        if self.is_unknown_email {
            return Page { items: Vec::new(), next: None };
        }
        let Some(number) = self.number else {
            return view.orders(self.filter, direction, after, limit);
        };
        let Some(order) = number.find(view).and_then(|id| view.get::<Order>(id)) else {
            return Page { items: Vec::new(), next: None };
        };
        // The order was found by its number, but must match the other filters too. So run the filtered
        // query from the log entry that created the order, and keep only the result with this number.
        let before = Revision::new(order.ticket.revision.get().saturating_sub(1));
        let ticket_after = self.filter.ticket_after.max(Some(before));
        let filter = OrderFilter { ticket_after, ..self.filter };
        let mut items = view.orders(filter, Direction::Ascending, None, PER_TICKET_MAX).items;
        items.retain(|order| order.number() == Some(number));
        Page { items, next: None }
    }
}

/// Returns today's date in the shop's time zone.
pub(crate) fn today(call: &Call) -> Result<Date, Problem> {
    let zone = call.read_applied(zone_of)?.value;
    let now = call.now();
    let offset =
        jiff::Timestamp::from_millisecond(now.get()).map_or(0, |at| zone.to_offset(at).seconds());
    Ok(Date::of(now.plus(i64::from(offset) * 1_000)))
}

/// Parses an optional query parameter as an id. Fails if it is not an id of type `T`.
pub(super) fn id_of<T: FromStr>(call: &Call, name: &str) -> Result<Option<T>, Problem> {
    call.query.typed(name, "an ID of the right kind")
}

/// Looks up the user with this e-mail address, or returns `None` if there is none. Fails without
/// the permission `pii:reveal`, because the result links a person to their orders.
async fn account_of(call: &Call, typed: &str) -> Result<Option<UserId>, Problem> {
    if !call.caller()?.may(Permission::PiiReveal) {
        let detail = "Searching by e-mail address needs the permission pii:reveal.";
        return Err(Problem::new(Code::PermissionDenied).detail(detail));
    }
    let invalid = |why| Problem::validation(vec![refused("/query/email", why)]);
    let email = EmailAddress::for_lookup(typed).map_err(invalid)?;
    let find = |rows: &ReadView| {
        let ring = call.app.keys.ring().ok_or_else(|| Problem::new(Code::NotReady))?;
        Ok(account::find(rows, &ring.own, &email).map(|user| user.id))
    };
    call.read(find).await?.value
}

/// Derives a customer's id from the query parameters `issuer` and `external_subject`. Returns
/// `None` if neither was sent, and fails if only `issuer` was.
fn external_customer(call: &Call) -> Result<Option<UserId>, Problem> {
    let issuer = call.query.get("issuer");
    let subject = call.query.get("external_subject");
    let Some(subject) = subject else {
        let detail = "must be sent with issuer";
        let missing = || Problem::field("/query/external_subject", "required", detail);
        return issuer.map_or(Ok(None), |_| Err(missing()));
    };
    let name = call.app.options.issuers.customer(issuer, subject);
    let invalid = |(field, detail)| Problem::field(format!("/query/{field}"), "invalid", detail);
    Ok(Some(name.map_err(invalid)?.id()))
}
