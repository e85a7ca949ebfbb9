//! Computes what a buyer or a member of staff can do with an order now.
//!
//! To avoid duplicating the validation of the command handlers, each action has a few sample commands,
//! which are executed as a dry run. An action is possible if one of its samples is accepted and changes
//! the order.

use super::command::{
    CancellationAsk, CancellationReject, OrderAddressSet, OrderCancel, OrderConfirm, OrderDeliver,
    OrderExchange, OrderHandOver, OrderRedirect, OrderRefund, OrderReinstate, OrderReturn,
    OrderShip, OrderUnpack, OrderWithdraw, OrdersAcknowledge, OrdersPack, ReceivedLine,
    RequestedLine, ReturnReceive, ReturnReceiveExtra, ReturnReject, ReturnWithdraw, ShipTo,
    SupplyExtra, WithdrawalDecide, WithdrawalRecord,
};
use super::reservation::OrderCommit;
use super::row::{Order, Status};
use crate::command::Action;
use crate::draft::Draft;
use crate::extension::command::{ExtensionTarget, OrderExtend};
use crate::extension::row::ExtensionLength;
use crate::kernel::actor::Actor;
use crate::kernel::id::OrderId;
use crate::kernel::text::BuyerText;
use crate::kernel::value::{CountryCode, Sealed, Stamp};
use crate::label::packed_at;
use crate::payment::command::{
    PaymentSelect, PaymentSelectExtra, PaymentSettle, Settlement, TransferAdd, TransferRecord,
    TransferReverse, TransferWaive,
};
use crate::payment::elsewhere;
use crate::payment::row::Provider;
use crate::product::row::Product;
use crate::session::rules as session;
use crate::stock::row::PoolId;
use crate::view::{RowSource, View as _};
use crate::waitlist::promotion;
use crate::{permission, sweep};

macro_rules! actions {
    ($($(#[doc = $doc:literal])* $name:ident = $word:literal,)*) => {
        /// Something that a person can do with an order.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum OrderAction {$($(#[doc = $doc])* $name,)*}

        impl OrderAction {
            /// Every action.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// Returns the string that stands for this variant in the API.
            pub const fn as_str(self) -> &'static str {
                match self {$(Self::$name => $word,)*}
            }
        }
    };
}

actions! {
    /// The buyer makes their reservation a binding order.
    Commit = "commit",
    /// The buyer selects a payment method.
    Pay = "pay",
    /// Set or change the address before shipping.
    SetAddress = "set_address",
    /// Cancel the order immediately.
    Cancel = "cancel",
    /// The buyer asks staff to cancel the order.
    RequestCancellation = "request_cancellation",
    /// The buyer withdraws from the contract, or staff record the buyer's withdrawal.
    Withdraw = "withdraw",
    /// The buyer requests a return.
    Return = "return",
    /// The buyer takes back their request for a return.
    WithdrawReturn = "withdraw_return",
    /// The buyer confirms that the order has arrived.
    Confirm = "confirm",
    /// Staff mark the order as paid.
    Settle = "settle",
    /// Staff record money that has arrived.
    RecordTransfer = "record_transfer",
    /// Staff reverse or correct a transfer.
    ReverseTransfer = "reverse_transfer",
    /// Staff accept an underpaid order as fully paid.
    Waive = "waive",
    /// Staff give more time to pay.
    Extend = "extend",
    /// Staff exchange units for another variant.
    Exchange = "exchange",
    /// Staff mark the order as being packed.
    Pack = "pack",
    /// Staff remove the mark that says that the order is being packed.
    Unpack = "unpack",
    /// Staff mark the order as shipped.
    Ship = "ship",
    /// Staff correct the order's tracking number or carrier.
    CorrectShipment = "correct_shipment",
    /// Staff give an undeliverable parcel a new address.
    Redirect = "redirect",
    /// Staff mark the order as delivered, or as handed over without a parcel.
    Deliver = "deliver",
    /// Staff hand over the items that are not shipped, apart from the parcel.
    HandOver = "hand_over",
    /// Staff refund money or units.
    Refund = "refund",
    /// Staff record that a return has arrived.
    ReceiveReturn = "receive_return",
    /// Staff reject a return.
    RejectReturn = "reject_return",
    /// Staff accept or reject the buyer's withdrawal from the contract.
    DecideWithdrawal = "decide_withdrawal",
    /// Staff reject a request to cancel.
    RejectCancellation = "reject_cancellation",
    /// Staff place a new order to replace one that has ended, for example because it expired.
    Reinstate = "reinstate",
    /// Staff take the order off the list of orders that need attention.
    Acknowledge = "acknowledge",
}

/// Whether an order is read through the customer API or the staff API.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reader {
    /// The order's customer reads it through the customer API.
    Buyer,
    /// A member of staff reads the order through the staff API.
    Staff,
}

/// Returns the actions on an order that `actor` could perform, given suitable arguments, at the log
/// index and time in `stamp`. An action that would change nothing is left out.
pub fn possible(
    view: &dyn RowSource,
    order: &Order,
    reader: Reader,
    actor: Actor,
    stamp: Stamp,
) -> Vec<OrderAction> {
    let Ok(actor) = session::resolve(&mut Draft::new(view, stamp), actor) else {
        return Vec::new();
    };
    let is_possible = |action: &OrderAction| {
        let samples = match reader {
            Reader::Buyer => buyer_samples(view, order, *action, stamp),
            Reader::Staff => staff_samples(view, order, *action, stamp),
        };
        // Selecting the same payment method again does not change the order, but still counts as a
        // possible action, because it lets the buyer pay.
        let must_change = *action != OrderAction::Pay;
        let mut changes = samples.iter().filter_map(|it| try_out(view, order.id, actor, it, stamp));
        changes.any(|is_changed| is_changed || !must_change)
    };
    OrderAction::ALL.iter().copied().filter(is_possible).collect()
}

/// Executes a command on the order `id` as a dry run, discarding its writes. Returns whether it changed
/// the order, or `None` if it was refused.
fn try_out(
    view: &dyn RowSource,
    id: OrderId,
    actor: Actor,
    action: &Action,
    stamp: Stamp,
) -> Option<bool> {
    let mut draft = Draft::new(view, stamp);
    if action.since() > draft.level() || !permission::allows(actor, action.needs()) {
        return None;
    }
    let touches = action.touches();
    // Ignore whether overdue timers remain to be run. A real command would be refused for that only
    // temporarily, and would succeed on a retry.
    let _is_current = sweep::catch_up(&mut draft, actor, &touches);
    promotion::run(&mut draft);
    draft.act_as(actor);
    let before = draft.get::<Order>(id)?;
    elsewhere::refuse(&mut draft, actor, action, &touches).ok()?;
    action.decide(&mut draft, actor).ok()?;
    let after = draft.get::<Order>(id)?;
    Some(Order { row: before.row, ..(*after).clone() } != *before)
}

/// Returns the sample commands that are dry-run to see whether the buyer can take an action. There are
/// none for a staff action.
#[expect(clippy::wildcard_enum_match_arm, reason = "`staff_samples` names every action")]
fn buyer_samples(
    view: &dyn RowSource,
    order: &Order,
    action: OrderAction,
    stamp: Stamp,
) -> Vec<Action> {
    let id = order.id;
    let needs_staff = order.needs_staff_to_cancel(stamp.now);
    match action {
        OrderAction::Commit => vec![Action::OrderCommit(OrderCommit { id, expected_total: None })],
        OrderAction::Pay if order.total > 0 => {
            let selected = order.payment.method.iter().map(|it| (it.provider, it.two_phase));
            let methods = selected.chain([(Provider::Sandbox, false), (Provider::External, false)]);
            let select = |(provider, two_phase)| {
                Action::PaymentSelect(PaymentSelect {
                    order: id,
                    provider,
                    two_phase,
                    reference: None,
                    extra: PaymentSelectExtra::default(),
                })
            };
            methods.map(select).collect()
        }
        OrderAction::SetAddress => {
            new_addresses(view, order).map(Action::OrderAddressSet).collect()
        }
        OrderAction::Cancel if !needs_staff => vec![Action::OrderCancel(OrderCancel { id })],
        OrderAction::RequestCancellation if needs_staff || packed_at(view, order).is_some() => {
            vec![Action::CancellationAsk(CancellationAsk { id })]
        }
        OrderAction::Withdraw => vec![Action::OrderWithdraw(statement(id, Vec::new()))],
        OrderAction::Return => vec![Action::OrderReturn(OrderReturn { id })],
        OrderAction::WithdrawReturn => vec![Action::ReturnWithdraw(ReturnWithdraw { id })],
        OrderAction::Confirm => vec![Action::OrderConfirm(OrderConfirm { id })],
        _ => Vec::new(),
    }
}

/// Returns the sample commands that are dry-run to see whether staff can take an action. If a limit
/// might refuse the action for the whole order, the samples also try it on the smallest possible part,
/// such as one unit.
fn staff_samples(
    view: &dyn RowSource,
    order: &Order,
    action: OrderAction,
    stamp: Stamp,
) -> Vec<Action> {
    let id = order.id;
    let is_paid = order.status == Status::Paid;
    let units = || order.lines.iter().map(|it| RequestedLine { target: it.pool, quantity: 1 });
    let parts = || units().map(|unit| vec![unit]).chain([Vec::new()]);
    let reason = || BuyerText::from("sample");
    match action {
        OrderAction::SetAddress => {
            new_addresses(view, order).map(Action::OrderAddressSet).collect()
        }
        OrderAction::Redirect => new_addresses(view, order)
            .take(1)
            .map(|it| Action::OrderRedirect(OrderRedirect(it)))
            .collect(),
        OrderAction::Cancel => vec![Action::OrderCancel(OrderCancel { id })],
        OrderAction::Withdraw => {
            let record =
                |lines| WithdrawalRecord { statement: statement(id, lines), received_at: None };
            parts().map(record).map(Action::WithdrawalRecord).collect()
        }
        OrderAction::Settle => {
            let settlement = Settlement::PaidOutside { reference: None };
            vec![Action::PaymentSettle(PaymentSettle { order: id, settlement })]
        }
        OrderAction::RecordTransfer => transfers(order),
        OrderAction::ReverseTransfer => reversals(order, stamp),
        OrderAction::Waive => vec![Action::TransferWaive(TransferWaive { order: id })],
        OrderAction::Extend => {
            let target = ExtensionTarget::Order(id);
            let more = ExtensionLength::Add(1_000);
            vec![Action::OrderExtend(OrderExtend { target, more })]
        }
        OrderAction::Exchange => exchanges(view, order),
        OrderAction::Pack => vec![Action::OrdersPack(OrdersPack { ids: vec![id] })],
        OrderAction::Unpack => vec![Action::OrderUnpack(OrderUnpack { id })],
        // The same command ships a paid order and corrects the shipment of a shipped one.
        OrderAction::Ship | OrderAction::CorrectShipment
            if is_paid == (action == OrderAction::Ship) =>
        {
            let other = if order.tracking_no == Some("1".into()) { "2" } else { "1" };
            vec![Action::OrderShip(OrderShip {
                id,
                tracking_no: Some(other.into()),
                carrier: None,
            })]
        }
        OrderAction::Deliver => vec![Action::OrderDeliver(OrderDeliver { id })],
        // Without a parcel, handing over is the same as delivering.
        OrderAction::HandOver if order.status == Status::Paid && !order.needs_shipping() => {
            Vec::new()
        }
        OrderAction::HandOver => vec![Action::OrderHandOver(OrderHandOver { id })],
        OrderAction::Refund => {
            // Some providers refund only multiples of ten minor units.
            let amounts = [Some(1), Some(10), order.payment.open_surplus()].into_iter().flatten();
            let money =
                amounts.map(|it| OrderRefund { amount: Some(it), ..OrderRefund::whole(id) });
            let goods = parts().map(|lines| OrderRefund { lines, ..OrderRefund::whole(id) });
            money.chain(goods).map(Action::OrderRefund).collect()
        }
        OrderAction::ReceiveReturn => {
            let receive = |lines: Vec<RequestedLine>| {
                let mut extra = ReturnReceiveExtra::default();
                extra
                    .lines
                    .extend(lines.into_iter().map(|units| ReceivedLine { units, restock: true }));
                Action::ReturnReceive(ReturnReceive { id, restock: true, extra })
            };
            parts().map(receive).collect()
        }
        OrderAction::RejectReturn => {
            vec![Action::ReturnReject(ReturnReject { id, reason: reason() })]
        }
        OrderAction::DecideWithdrawal => {
            let reason = Some(reason());
            vec![Action::WithdrawalDecide(WithdrawalDecide {
                id,
                accept: false,
                reason,
                shipped: false,
            })]
        }
        OrderAction::RejectCancellation => {
            vec![Action::CancellationReject(CancellationReject { id, reason: reason() })]
        }
        OrderAction::Reinstate => {
            let reinstate =
                |extra| OrderReinstate { expired: id, id: OrderId::new(u128::MAX), extra };
            supplies().map(reinstate).map(Action::OrderReinstate).into()
        }
        OrderAction::Acknowledge => {
            vec![Action::OrdersAcknowledge(OrdersAcknowledge { ids: vec![id] })]
        }
        OrderAction::Ship
        | OrderAction::CorrectShipment
        | OrderAction::Commit
        | OrderAction::Pay
        | OrderAction::RequestCancellation
        | OrderAction::Return
        | OrderAction::WithdrawReturn
        | OrderAction::Confirm => Vec::new(),
    }
}

/// Returns the two options that a dry run tries for reinstating an order or exchanging its units:
/// without and with permission to take units from another sale of the product.
fn supplies() -> [SupplyExtra; 2] {
    [false, true].map(|from_other_sale| SupplyExtra { from_other_sale })
}

const fn statement(id: OrderId, lines: Vec<RequestedLine>) -> OrderWithdraw {
    OrderWithdraw { id, name: Sealed(Vec::new()), lines }
}

/// Returns sample commands that change the order's address within its country. For an order without an
/// address, returns one for a country of each shipping rule.
fn new_addresses(view: &dyn RowSource, order: &Order) -> impl Iterator<Item = OrderAddressSet> {
    // `ZZ` stands for a country that no shipping rule names.
    let mut countries = vec![CountryCode::new("ZZ")];
    if order.address.is_none() {
        let shop = view.shop();
        countries
            .extend(shop.profile.shipping.iter().filter_map(|it| it.countries.first().copied()));
    }
    countries.into_iter().flatten().map(|country| OrderAddressSet {
        id: order.id,
        customer: order.customer,
        address: ShipTo::SentTo(Sealed(Vec::new()), country),
        previous: order.address.clone().map(|sealed| (sealed, country)),
    })
}

/// Returns the commands to dry-run to see whether staff can record a bank transfer for the order. One is
/// a `TransferAdd` of the smallest possible amount. If the order no longer awaits payment, a second one
/// records a late payment with `TransferRecord`, the command that feature level 4 uses.
fn transfers(order: &Order) -> Vec<Action> {
    let id = order.id;
    let reference = None;
    let received_at = None;
    let add = TransferAdd {
        order: id,
        amount: 1,
        received_at,
        reference,
        reinstate_as: None,
        extra: SupplyExtra::default(),
    };
    let late = TransferRecord {
        order: id,
        reference: None,
        amount: None,
        received_at,
        accept_difference: false,
        late: true,
    };
    let late = if order.status == Status::PaymentPending {
        None
    } else {
        Some(Action::TransferRecord(late))
    };
    [Action::TransferAdd(add)].into_iter().chain(late).collect()
}

/// Returns two sample commands for each bank transfer of the order: one that corrects its date, and one
/// that reverses it.
fn reversals(order: &Order, stamp: Stamp) -> Vec<Action> {
    let transfers = (1..).zip(order.payment.extra.balance.iter().flat_map(|it| &it.transfers));
    let of = |(number, _)| {
        [Some(stamp.now), None].map(|received_at| {
            Action::TransferReverse(TransferReverse {
                order: order.id,
                number,
                amount: None,
                received_at,
            })
        })
    };
    transfers.flat_map(of).collect()
}

/// Returns sample commands that exchange one unit of each line for each variant of its product.
fn exchanges(view: &dyn RowSource, order: &Order) -> Vec<Action> {
    if !order.is_unshipped() {
        return Vec::new();
    }
    let mut all = Vec::new();
    for line in &order.lines {
        let parent = line.extra.parent_product.and_then(|id| view.get::<Product>(id));
        for variant in parent.iter().flat_map(|it| &it.extra.variants) {
            let from = line.pool;
            let to = PoolId::Product(*variant);
            let exchange = |extra| OrderExchange { id: order.id, from, to, quantity: 1, extra };
            all.extend(supplies().map(exchange).map(Action::OrderExchange));
        }
    }
    all
}
