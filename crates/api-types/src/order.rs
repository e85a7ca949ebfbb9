//! Orders.

use std::borrow::Cow;

use firstcome_domain::BuyerText;
use firstcome_domain::order::tax::TaxShare;
use firstcome_domain::order::{Line, Order, Status};
use firstcome_domain::stock::PoolId;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::address::DeliveryAddress;
use crate::money::MoneyBody;
use crate::packing::CancellationRequestBody;
use crate::patch::present;
use crate::payment::PaymentBody;
use crate::rfc3339;
use crate::shop::SellerBody;
use crate::variant::{Options, full_name};
use crate::withdrawal::{PeriodBody, WithdrawalBody};
use crate::words::{self, end_reason_word, source_word};

/// A purchase.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Order)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags of the JSON object")]
pub struct OrderBody {
    /// Always `order`.
    #[schema(example = "order")]
    pub object: Cow<'static, str>,
    /// `ord_...`
    pub id: String,
    /// The order's short number, which mails and pages use. Staff can use it in place of `id`. `null`
    /// for orders that were placed at feature level 1.
    #[schema(example = "K0F3QZ")]
    pub number: Option<String>,
    /// Whether the order was paid through the sandbox payment provider, so that no real money moved.
    pub test: bool,
    pub status: words::OrderStatus,
    /// `usr_...`
    pub customer_id: String,
    /// The customer's id in the shop's own login system. Shown to staff with `pii:reveal`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external_subject: Option<String>,
    /// The token issuer that assigned `external_subject`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issuer: Option<String>,
    pub lines: Vec<LineBody>,
    /// The total price of the order's lines, without shipping.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub subtotal: MoneyBody,
    /// The shipping fee; 0 while the buyer has yet to give an address.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub shipping: MoneyBody,
    /// The tax that `total` includes.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub tax: MoneyBody,
    /// The order's `tax`, split by tax rate, lowest rate first.
    pub taxes: Vec<TaxBody>,
    /// The tax breakdown of the amount actually paid. Present only if staff have waived part of the
    /// total.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub paid_taxes: Vec<TaxBody>,
    /// The tax included in the confirmed refunds.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub refunded_tax: MoneyBody,
    /// The sum of `subtotal` and `shipping`.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub total: MoneyBody,
    /// The payment deadline, at which an unpaid order expires and releases its units. It is measured by
    /// the cluster's clock (log time).
    #[schema(format = DateTime)]
    pub pay_by: Option<String>,
    /// The later payment deadline that replaces `pay_by` once the buyer commits to the order. Present
    /// only while the order is a non-binding reservation with a short initial deadline (a short hold).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub full_pay_by: Option<String>,
    pub placed_at: String,
    /// When the order became binding for its buyer. Absent while it is only a reservation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bound_at: Option<String>,
    /// When the order was reported as shipped. Absent if a timer set that status, or if the time is
    /// unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shipped_at: Option<String>,
    /// When the order arrived, as reported. Absent if a timer marked it as delivered, or if the time is
    /// unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delivered_at: Option<String>,
    /// When the order's delivery address was last replaced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub readdressed_at: Option<String>,
    /// When packing of the order began. Present when an order that is being packed is read or listed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub packed_at: Option<String>,
    /// The buyer's request to cancel the order while it was being packed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancellation_request: Option<CancellationRequestBody>,
    /// The actions that the caller may take on the order now. Present only when a single order is read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actions: Option<Vec<words::OrderAction>>,
    /// When the order entered its current status.
    pub entered_at: String,
    /// Present if the status `shipping` or `delivered` was set automatically by a timer, rather than
    /// reported by somebody.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub status_assumed: bool,
    /// When the order was paid, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub paid_at: Option<String>,
    /// Present while the buyer has yet to give a delivery address. Until then, the order cannot be paid.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub address_required: bool,
    /// When the return window of a delivered order ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub returnable_until: Option<String>,
    /// The staff's private note on the order. Present when staff read or list an order that has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "Gift wrap, please.")]
    pub staff_note: Option<String>,
    /// Why staff rejected the last return.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "The seal was broken.")]
    pub return_rejection: Option<String>,
    /// `true` if somebody reported the order as delivered, or if it needs no shipping. This affects
    /// refunds of a shipped order: by default its units are scrapped instead of restocked if this is
    /// `false`, or if the order is `confirmed`.
    pub arrived: bool,
    /// The country whose tax applies to the order. Absent if that is unknown, as for orders from before
    /// feature level 4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "DE")]
    pub tax_country: Option<String>,
    /// For a pre-order: the first day on which it may be shipped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = Date, example = "2027-03-01")]
    pub ships_from: Option<String>,
    /// Present if staff marked the order as handed over without a parcel, as with a pickup.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub handed_over: bool,
    /// Present if the order is paid for in the seller's external shop, which is used for checkout.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub external: bool,
    /// Present if the seller's external shop may add tax to the total.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub plus_tax: bool,
    /// Present if the order is only a non-binding reservation, or was one when it ended. That means that
    /// its buyer has neither paid for it nor committed to it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reservation: bool,
    /// When the buyer turned the non-binding reservation into a binding order, if they did so without
    /// paying.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub committed_at: Option<String>,
    /// Present if the buyer was shown how to pay for the order by bank transfer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub transfer_asked: bool,
    /// Present if the buyer may have sent a bank transfer for the order: either the buyer was shown the
    /// bank details, or the order is binding and the shop accepts transfers. Included only when an order
    /// is read or listed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub transfer_possible: bool,
    /// Present if the buyer is not offered a bank transfer, because the sale gives under a day to pay.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub transfer_excluded: bool,
    /// For a reservation: the deadline that choosing a bank transfer would give it, if that is later.
    /// Present only when the order is read or listed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub transfer_pay_by: Option<String>,
    /// Present if the order's shipment was changed or canceled after a shipping label may already have
    /// been made for it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub changed_after_label: bool,
    /// Present if the shop offered online withdrawal from the purchase contract when the order was
    /// placed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub withdrawal_offered: bool,
    /// The buyer's statements of withdrawal from the purchase contract, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub withdrawals: Vec<WithdrawalBody>,
    /// When the goods arrived, and when the buyer's legal period for withdrawing from the purchase ends
    /// or ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub withdrawal_period: Option<PeriodBody>,
    /// The reasons why the order needs the attention of staff.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attention: Vec<words::OrderConcern>,
    /// The order's lines as they were when it was paid. Present only if units have since been exchanged
    /// for another variant.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub paid_lines: Vec<LineBody>,
    /// The seller's details at the time of payment, if the shop's profile now names another seller.
    /// Shown only to the order's customer, when a single order is read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seller: Option<Box<SellerBody>>,
    /// The expired order that this order replaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "ord_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub reinstates: Option<String>,
    /// The new order that has replaced this expired one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "ord_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub reinstated_as: Option<String>,
    pub payment: PaymentBody,
    /// How the order was placed. `direct`: the customer listed the items. `wishlist`: the customer
    /// ordered their whole wishlist. `waitlist`: a waitlist entry became the order.
    pub source: words::OrderSource,
    /// The tracking number of the carrier.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tracking_no: Option<String>,
    /// Who carries the parcel.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "DHL")]
    pub carrier: Option<String>,
    /// Why the order ended early.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<words::OrderEnd>,
    /// The delivery address. Shown only to the order's customer, when a single order is read.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(default, deserialize_with = "crate::lenient::optional_address")]
    pub address: Option<DeliveryAddress>,
    /// The order's version, which is also its `ETag`.
    pub version: u64,
    /// The log entry that last wrote the order.
    pub revision: u64,
    /// The index of the log entry that placed the order. It decides which order came first.
    pub ticket: u64,
}

/// A private note on an order, which only staff see.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StaffNote {
    /// The text that replaces the order's note. An empty text removes the note.
    #[schema(max_length = 200, example = "Gift wrap, please.")]
    pub note: String,
}

/// The part of an order that has one tax rate.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = OrderTax)]
pub struct TaxBody {
    /// The tax rate in basis points: 1900 is 19 %.
    pub basis_points: u16,
    /// The amount that the buyer pays at this tax rate, including the tax.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub gross: MoneyBody,
    /// The tax included in `gross`, rounded half up.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub amount: MoneyBody,
}

/// One line of an order.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = OrderLine)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags of the JSON object")]
pub struct LineBody {
    /// `sal_...`; absent for general stock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sale_id: Option<String>,
    /// `prd_...`
    pub product_id: String,
    /// The product's name when the order was placed.
    #[schema(example = "Lamp")]
    pub name: String,
    /// The variant's options, such as its size. Empty for other products.
    #[schema(value_type = BTreeMap<String, String>, example = json!({ "Size": "42" }))]
    pub options: Options,
    #[schema(example = "RUN-42")]
    pub sku: Option<String>,
    /// The current main picture of the line's product or variant, if it has one. Included only when an
    /// order is read or listed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image_url: Option<String>,
    /// The tax rate that the line's price includes, in basis points: 1900 is 19 %.
    pub tax_basis_points: u16,
    pub quantity: u32,
    #[serde(deserialize_with = "crate::lenient::money")]
    pub unit_price: MoneyBody,
    /// Units that were paid for and then refunded.
    pub refunded_quantity: u32,
    /// Whether the item needs no shipping.
    pub no_shipping: bool,
    /// For a pick-up item: where and when to collect it, as shown to the buyer. Present when an order is
    /// read or listed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "Lagerweg 2, on Saturday from 10 to 4.")]
    pub pickup_instructions: Option<String>,
    /// `true` if the item was handed over apart from the order's parcel. Otherwise absent.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub handed_over: bool,
    /// Whether the buyer may return the item.
    pub returnable: bool,
    /// For a pre-order: the first day of shipping. Staff may move it after the order was placed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = Date, example = "2027-03-01")]
    pub ships_from: Option<String>,
    /// Whether `ships_from` has changed since the order was placed.
    pub ships_from_changed: bool,
    /// The value of `ships_from` when the order was placed.
    #[schema(format = Date, example = "2027-02-01")]
    pub ordered_ships_from: Option<String>,
    /// The time from which the buyer can no longer cancel the paid order.
    #[schema(format = DateTime, example = "2027-03-01T00:00:00.000Z")]
    pub cancel_until: Option<String>,
    /// Whether this line was canceled or refunded because its sale was called off.
    pub called_off: bool,
    /// While a return is requested: the number of units that the buyer is returning.
    #[schema(example = 0)]
    pub returning_quantity: u32,
    /// The number of units for which the buyer has withdrawn from the purchase, while that withdrawal
    /// waits for staff to accept or reject it. Otherwise absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = 1)]
    pub withdrawn_quantity: Option<u32>,
}

impl LineBody {
    /// Returns the line's product name with its variant's options, such as `Runner (Size: 42)`.
    pub fn full_name(&self) -> String {
        full_name(&self.name, &self.options)
    }

    fn of(order: &Order, line: &Line) -> Self {
        let ordered_ships_from = line.extra.ordered_ships_from.unwrap_or(line.extra.ships_from);
        let sale_id = match line.pool {
            PoolId::Product(_) => None,
            PoolId::Sale(id) => Some(id.to_string()),
        };
        Self {
            sale_id,
            product_id: line.product.to_string(),
            name: line.name.clone(),
            options: line.extra.options.clone(),
            sku: line.extra.sku.clone(),
            image_url: None,
            tax_basis_points: line.extra.tax_basis_points,
            quantity: line.quantity,
            unit_price: MoneyBody::of(line.unit_price.amount, line.unit_price.currency),
            refunded_quantity: line.extra.refunded_quantity,
            no_shipping: line.extra.no_shipping
                || (order.is_from_level_1() && !order.needs_shipping()),
            pickup_instructions: None,
            handed_over: line.extra.is_handed_over,
            returnable: !line.extra.is_final_sale,
            ships_from: line.extra.ships_from.map(rfc3339::format_date),
            ships_from_changed: ordered_ships_from != line.extra.ships_from,
            ordered_ships_from: ordered_ships_from.map(rfc3339::format_date),
            cancel_until: line.extra.cancel_until.map(rfc3339::format),
            called_off: line.extra.is_called_off,
            withdrawn_quantity: Some(line.extra.withdrawn_quantity).filter(|it| *it > 0),
            returning_quantity: if order.status == Status::ReturnRequested {
                line.returning_units()
            } else {
                0
            },
        }
    }
}

impl OrderBody {
    /// Converts an order to its API representation, leaving out the address.
    pub fn of(order: &Order) -> Self {
        let has_window = order.status == Status::Delivered && order.is_returnable();
        let money = |amount| MoneyBody::of(amount, order.currency);
        let tax_body = |share: TaxShare| TaxBody {
            basis_points: share.basis_points,
            gross: money(share.gross),
            amount: money(share.tax),
        };
        let paid_taxes =
            if order.payment.waived() > 0 { order.paid_tax_shares() } else { Vec::new() };
        Self {
            object: "order".into(),
            id: order.id.to_string(),
            number: order.number().map(|number| number.to_string()),
            test: order.is_test(),
            status: order.status.as_str().into(),
            customer_id: order.customer.to_string(),
            external_subject: None,
            issuer: None,
            lines: order.lines.iter().map(|line| LineBody::of(order, line)).collect(),
            subtotal: money(order.subtotal()),
            shipping: money(order.extra.shipping.amount),
            tax: money(order.tax()),
            refunded_tax: money(order.refunded_tax()),
            taxes: order.tax_shares().into_iter().map(tax_body).collect(),
            paid_taxes: paid_taxes.into_iter().map(tax_body).collect(),
            total: money(order.total),
            pay_by: order.pay_by.map(rfc3339::format),
            full_pay_by: order.extra.full_pay_by.map(rfc3339::format),
            placed_at: rfc3339::format(order.ticket.now),
            bound_at: order.bound().map(|it| rfc3339::format(it.now)),
            shipped_at: order.shipped_at().map(rfc3339::format),
            delivered_at: order.delivered_at().map(rfc3339::format),
            readdressed_at: order.extra.readdressed_at.map(rfc3339::format),
            packed_at: None,
            staff_note: None,
            cancellation_request: order
                .extra
                .cancellation
                .as_ref()
                .map(CancellationRequestBody::of),
            actions: None,
            entered_at: rfc3339::format(order.entered_at),
            status_assumed: order.extra.is_assumed,
            paid_at: order.paid_at().map(rfc3339::format),
            address_required: order.status == Status::PaymentPending && order.lacks_address(),
            returnable_until: order.due_at.filter(|_| has_window).map(rfc3339::format),
            return_rejection: order
                .extra
                .return_rejection
                .as_ref()
                .and_then(BuyerText::readable)
                .map(str::to_owned),
            arrived: order.has_arrived(),
            tax_country: order.extra.tax_country.map(|it| it.as_str().to_owned()),
            ships_from: order.ships_from().map(rfc3339::format_date),
            handed_over: order.is_handed_over(),
            external: order.is_external(),
            plus_tax: order.payment.extra.external.as_ref().is_some_and(|it| it.adds_tax),
            reservation: order.is_uncommitted(),
            committed_at: order.extra.committed_at.map(rfc3339::format),
            transfer_asked: order.extra.is_transfer_asked,
            transfer_possible: false,
            transfer_excluded: order.extra.excludes_transfer,
            transfer_pay_by: None,
            changed_after_label: order.extra.had_label,
            withdrawal_offered: order.extra.offers_withdrawal,
            withdrawals: order
                .extra
                .withdrawals
                .iter()
                .map(|it| WithdrawalBody::of(order, it))
                .collect(),
            withdrawal_period: order.extra.withdrawal_period.map(PeriodBody::of),
            attention: order.concerns().map(|it| it.as_str().into()).collect(),
            paid_lines: order
                .extra
                .paid_lines
                .iter()
                .map(|line| LineBody::of(order, line))
                .collect(),
            seller: None,
            reinstates: order.extra.reinstates.map(|id| id.to_string()),
            reinstated_as: order.extra.reinstated_as.map(|id| id.to_string()),
            payment: PaymentBody::of(order),
            source: source_word(order.source),
            tracking_no: order.tracking_no.as_ref().and_then(BuyerText::to_plain),
            carrier: order.extra.carrier.clone(),
            reason: order.reason.map(end_reason_word),
            address: None,
            version: order.row.version,
            revision: order.row.updated.revision.get(),
            ticket: order.ticket.revision.get(),
        }
    }

    /// Returns the order's number, or its id if it has no number.
    pub fn name(&self) -> &str {
        self.number.as_ref().unwrap_or(&self.id)
    }

    /// Returns whether the buyer has withdrawn from the purchase or asked to cancel the order, and staff
    /// have yet to accept or reject that. They should decide before packing the order.
    pub fn waits_for_decision(&self) -> bool {
        use words::OrderConcern::{CancellationRequested, Withdrawal};
        self.attention.iter().any(|it| matches!(it, Withdrawal | CancellationRequested))
    }

    /// Returns whether the caller may take this action on the order, according to `actions`.
    pub fn allows(&self, action: &words::OrderAction) -> bool {
        self.actions.as_ref().is_some_and(|all| all.contains(action))
    }

    /// Sets the decrypted delivery address, for a response to the order's buyer.
    #[must_use]
    pub fn with_address(mut self, address: Option<DeliveryAddress>) -> Self {
        self.address = address;
        self
    }
}

/// An order for a customer, named by `customer_id` or by `external_subject`.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({
    "customer_id": "usr_01JD9XK3VQZ6T8M2N4P5R7S9WA",
    "lines": [{ "sale_id": "sal_01JD9XK3VQZ6T8M2N4P5R7S9WA", "quantity": 1 }],
}))]
pub struct NewOrderFor {
    /// `usr_...`
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer_id: Option<String>,
    /// The token issuer that `external_subject` belongs to, which must be listed in the setting
    /// `auth.issuers`. Optional if that setting lists exactly one issuer. If it lists none, the issuer
    /// is `self`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub issuer: Option<String>,
    /// The customer's id in the shop's own login system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 255)]
    pub external_subject: Option<String>,
    /// 1 to 20 lines, which are ordered together or not at all. Lines for the same product or sale are
    /// added up.
    #[schema(min_items = 1, max_items = 20)]
    pub lines: Vec<NewLine>,
    /// A saved address of the customer, instead of `address`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address_id: Option<String>,
    /// Required unless every product has `no_shipping`, or with `address_later`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<DeliveryAddress>,
    /// Holds the units without an address. The address must be added before paying.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub address_later: bool,
    /// The total the buyer saw, with shipping. If it differs, the order is refused with `price_changed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total: Option<MoneyBody>,
    /// For a sale with `access: code`. Case, blanks and dashes do not matter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "7K3M-Q9XD-2HRT-B8WN")]
    pub access_code: Option<String>,
    /// For admins: re-enters an order that was lost in a restore. This works even if the shop is closed
    /// or the sale is paused or over, and needs no access code. The order takes precedence over the
    /// waitlist, and its buyer gets no mail about it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lost: bool,
    /// When re-entering an order that was lost in a restore (`lost`): its original number. The order
    /// keeps that number, and cannot be entered twice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "K0F3QZ")]
    pub number: Option<String>,
    /// When re-entering an order that was lost in a restore (`lost`): the buyer's e-mail address,
    /// instead of `customer_id`. If no account has that address, one is created, without a password.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "bob@example.com")]
    pub email: Option<String>,
}

/// A payment that staff record by hand, such as a bank transfer.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "reference": "Bank transfer 4711" }))]
pub struct PaidOutside {
    /// A note by staff, such as the number of a bank transfer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 200)]
    pub reference: Option<String>,
    /// The amount received, in minor units. Defaults to the outstanding amount, or else the order's
    /// total.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, nullable = false)]
    pub amount: Option<i64>,
    /// When the money arrived, up to 366 days ago; by default now. The payment counts towards the
    /// revenue of that day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub received_at: Option<String>,
    /// Accepts an `amount` that differs from what is due. An underpayment is waived, and an overpayment
    /// is owed back to the buyer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accept_difference: bool,
    /// Records the money even if the order has ended or is already paid. The money is then owed back to
    /// the buyer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub late: bool,
}

/// The tracking number and carrier of a shipped order. When correcting them later, a field that is left
/// out keeps its value.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "tracking_no": "1Z999" }))]
pub struct Shipment {
    /// The tracking number of the carrier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 64)]
    pub tracking_no: Option<String>,
    /// Who carries the parcel.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 64, example = "DHL")]
    pub carrier: Option<String>,
}

/// Where an order goes: a saved address of its customer, or a new one.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "address_id": "adr_01JD9XK3VQZ6T8M2N4P5R7S9WA" }))]
pub struct OrderAddress {
    /// A saved address, instead of `address`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address_id: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<DeliveryAddress>,
}

/// A report that an order was delivered.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "delivered_at": null }))]
pub struct DeliveryReport {
    /// When the order arrived; by default now. The periods for returning the goods and for withdrawing
    /// from the purchase start at this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delivered_at: Option<String>,
}

/// Why a return is refused.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReturnRejection {
    /// The reason, which is shown and mailed to the customer. It is stored with the order, so do not
    /// include personal data.
    #[schema(min_length = 1, max_length = 200, example = "The seal was broken.")]
    pub reason: String,
}

/// The returned units that have arrived, and whether they can be sold again.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "restock": true }))]
pub struct ReturnReceipt {
    /// Whether the returned units go back into stock; otherwise they are scrapped. Required, unless
    /// every item of `lines` has its own `restock`.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub restock: Option<bool>,
    /// The returned units that arrived, if they are fewer or in worse condition than the buyer said.
    /// Only these are refunded. List an order line twice to restock some of its units and scrap others.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 20, nullable = false)]
    pub lines: Option<Vec<ReceivedLine>>,
}

/// The returned units of one order line.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "sale_id": "sal_01JD9XK3VQZ6T8M2N4P5R7S9WA", "quantity": 1, "restock": false }))]
pub struct ReceivedLine {
    /// `sal_...`; send either this or `product_id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sale_id: Option<String>,
    /// `prd_...`
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product_id: Option<String>,
    #[schema(minimum = 1, maximum = 100)]
    pub quantity: u32,
    /// Whether the returned units can be sold again.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub restock: Option<bool>,
}

impl ReceivedLine {
    /// Builds a line of returned units. `restock` says whether they can be sold again.
    pub fn of(NewLine { sale_id, product_id, quantity }: NewLine, restock: bool) -> Self {
        Self { sale_id, product_id, quantity, restock: Some(restock) }
    }
}

/// A buyer's statement that they withdraw from the purchase contract.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "name": "Ann Lee" }))]
pub struct NewWithdrawal {
    /// The name of the person who withdraws.
    #[schema(min_length = 1, max_length = 100, example = "Ann Lee")]
    pub name: String,
    /// The units for which the buyer withdraws from the purchase; by default all that remain in the
    /// order. An unpaid order is always canceled in full.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 20, nullable = false)]
    pub lines: Option<Vec<NewLine>>,
}

/// Confirms that staff have seen the `label_outdated` or `called_off` flag of these orders.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Acknowledgement {
    /// `ord_...`
    #[schema(min_items = 1, max_items = 100, example = json!(["ord_01JD9XK3VQZ6T8M2N4P5R7S9WA"]))]
    pub order_ids: Vec<String>,
}

/// The options for canceling an order: whether its units go back into stock.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "restock": false }))]
pub struct NewCancellation {
    /// Whether the canceled order's units go back into stock, which is the default. With `false`, they
    /// are scrapped.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub restock: Option<bool>,
}

/// A request to return units of an order. Without `lines`, it covers all returnable units.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "lines": [{ "sale_id": "sal_01JD9XK3VQZ6T8M2N4P5R7S9WA", "quantity": 1 }] }))]
pub struct NewReturn {
    /// The units to return. The rest of the order is not affected.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 20, nullable = false)]
    pub lines: Option<Vec<NewLine>>,
}

/// A request to exchange units of an order for another variant, at the same price.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewExchange {
    /// The `sale_id` or `product_id` of the order line whose units are exchanged.
    #[schema(example = "prd_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub from: String,
    /// The `sale_id` or `product_id` of another variant of the same product.
    #[schema(example = "prd_01JD9XK3VQZ6T8M2N4P5R7S9WB")]
    pub to: String,
    #[schema(minimum = 1, maximum = 100)]
    pub quantity: u32,
    /// If the sale that the order was placed in has too few units left, takes them from another sale of
    /// the same product. That other sale must be open, have no draw and an empty waitlist, and ship no
    /// later than the original sale. The order keeps its price, and still belongs to the original sale.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub from_other_sale: bool,
}

/// The options for reinstating an expired order, which places it again as a new order.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "from_other_sale": false }))]
pub struct Reinstatement {
    /// If the sale that the order was placed in has too few units left, takes them from another sale of
    /// the same product. That other sale must be open, have no draw and an empty waitlist, and ship no
    /// later than the original sale. The order keeps its price, and still belongs to the original sale.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub from_other_sale: bool,
}

/// The lines to order, and the delivery address.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewOrder {
    /// 1 to 20 lines, which are ordered together or not at all. Lines for the same product or sale are
    /// added up.
    #[schema(min_items = 1, max_items = 20)]
    pub lines: Vec<NewLine>,
    /// A saved address, instead of `address`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address_id: Option<String>,
    /// Required unless every product has `no_shipping`, or with `address_later`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<DeliveryAddress>,
    /// Holds the units without an address. The address must be added before paying.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub address_later: bool,
    /// Places the order as a non-binding reservation. It becomes binding once the buyer pays or commits
    /// to it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reserve: bool,
    /// Places the order as a reservation with a short deadline, so it implies `reserve`. The order
    /// expires after the time in the setting `commit_within_seconds`, unless the buyer commits to it
    /// before then.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub short_hold: bool,
    /// The total the buyer saw, with shipping. If it differs, the order is refused with `price_changed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total: Option<MoneyBody>,
    /// For a sale with `access: code`. Case, blanks and dashes do not matter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "7K3M-Q9XD-2HRT-B8WN")]
    pub access_code: Option<String>,
}

/// A request to make a reservation binding for its buyer.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "expected_total": { "amount": 12_390, "currency": "EUR" } }))]
pub struct NewCommitment {
    /// The total the buyer saw, with shipping. If it differs, the request is refused with `price_changed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total: Option<MoneyBody>,
}

/// A sale or a product, with a quantity.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "sale_id": "sal_01JD9XK3VQZ6T8M2N4P5R7S9WA", "quantity": 1 }))]
pub struct NewLine {
    /// `sal_...`; send either this or `product_id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sale_id: Option<String>,
    /// `prd_...`, to order from general stock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product_id: Option<String>,
    #[schema(minimum = 1, maximum = 100)]
    pub quantity: u32,
}
