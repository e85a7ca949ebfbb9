//! Generates the buyers' commands in a random history.

use firstcome_domain::command::*;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::Provider;
use firstcome_domain::value::Sealed;
use firstcome_domain::wishlist::WishlistItem;
use firstcome_domain::{Feature, View as _, WaitlistEntryId};

use super::{ADMIN, History, buyer};

impl History {
    /// Chooses a command that places an order, or leads to one later.
    pub(super) fn purchase(&mut self) -> (Actor, Action) {
        let customer = self.some_customer();
        let id = self.fresh_order();
        let pass = Pass::default();
        let address = Some(if self.chance(25) { ShipTo::Later } else { self.address() });
        let is_short_hold = self.chance(70) && self.memory.level().has(Feature::ShortHolds);
        let kind = self.below(10);
        let reserves = self.chance(60);
        let wisher = self.memory.all::<WishlistItem>().next().map(|it| it.customer);
        let action = match (kind, wisher) {
            (0, None) => Action::WishlistSet(WishlistSet { target: self.some_pool(), quantity: 1 }),
            (0..2, Some(wisher)) => {
                let order = WishlistOrder { id, address, expected_total: None, pass };
                let reserve = Action::WishlistReserve(Reserve::new(order.clone(), is_short_hold));
                return (
                    buyer(wisher),
                    if reserves { reserve } else { Action::WishlistOrder(order) },
                );
            }
            (2..4, _) => {
                let id = WaitlistEntryId::new(id.get());
                let target = self.some_sale();
                let join =
                    WaitlistJoin { id, target, quantity: 1, address, pass, salt: Some([1; 32]) };
                if reserves {
                    Action::WaitlistReserve(Reserve::new(join, is_short_hold))
                } else {
                    Action::WaitlistJoin(join)
                }
            }
            _ => {
                let count = self.pick(&[1, 1, 2, 3]);
                let lines = (0..count).map(|_| RequestedLine {
                    target: self.some_pool(),
                    quantity: self.pick(&[1, 1, 2]),
                });
                let order =
                    OrderCreate { id, lines: lines.collect(), address, expected_total: None, pass };
                if kind == 4 {
                    let create = OrderCreateFor { customer, order };
                    if reserves && self.memory.level().has(Feature::Reopening) {
                        let lost = OrderReenter { create, number: None, account: None };
                        return (ADMIN, Action::OrderReenter(lost));
                    }
                    return (ADMIN, Action::OrderCreateFor(create));
                }
                if reserves {
                    Action::OrderReserve(Reserve::new(order, is_short_hold))
                } else {
                    Action::OrderCreate(order)
                }
            }
        };
        (buyer(customer), action)
    }

    /// Chooses what the buyer of an order does with it. Most of the time it suits the order's status.
    pub(super) fn act_of_buyer(&mut self, order: &Order) -> (Actor, Action) {
        let id = order.id;
        let likely: &[usize] = match order.status {
            _ if self.chance(25) => &[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10],
            Status::PaymentPending if order.lacks_address() => &[3, 3, 3, 6],
            Status::PaymentPending => &[0, 0, 0, 1, 1, 2, 2, 3],
            Status::Paid => &[3, 4, 5, 5, 6],
            Status::ReturnRequested => &[6, 9],
            _ => &[6, 7, 8, 10],
        };
        let action = match self.pick(likely) {
            0 => Action::OrderCommit(OrderCommit { id, expected_total: None }),
            1 => {
                let provider = if order.is_external() {
                    Provider::External
                } else {
                    self.pick(&[Provider::Sandbox, Provider::Stripe])
                };
                let reference = (provider == Provider::Sandbox).then(|| "ok".to_owned());
                Action::PaymentSelect(PaymentSelect {
                    order: id,
                    provider,
                    two_phase: provider == Provider::Stripe,
                    reference,
                    extra: PaymentSelectExtra::default(),
                })
            }
            2 => Action::PaymentBegin(PaymentBegin {
                order: id,
                amount: order.total,
                reference: None,
            }),
            3 => Action::OrderAddressSet(self.new_address(order)),
            4 => Action::OrderCancel(OrderCancel { id }),
            5 => Action::CancellationAsk(CancellationAsk { id }),
            6 => Action::OrderWithdraw(self.statement(order)),
            7 => Action::OrderReturn(OrderReturn { id }),
            8 => Action::OrderReturnLines(OrderReturnLines { id, lines: self.some_units(order) }),
            9 => Action::ReturnWithdraw(ReturnWithdraw { id }),
            _ => Action::OrderConfirm(OrderConfirm { id }),
        };
        (buyer(order.customer), action)
    }

    pub(super) fn new_address(&mut self, order: &Order) -> OrderAddressSet {
        OrderAddressSet {
            id: order.id,
            customer: order.customer,
            address: self.address(),
            previous: None,
        }
    }

    pub(super) fn statement(&mut self, order: &Order) -> OrderWithdraw {
        OrderWithdraw { id: order.id, name: Sealed(vec![9; 40]), lines: self.some_units(order) }
    }
}
