//! Generates the staff's commands about an order in a random history.

use firstcome_domain::command::*;
use firstcome_domain::command::{SlipPrint, StaffNoteSet, StatementRecord};
use firstcome_domain::extension::row::ExtensionLength;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::statement::Purpose;
use firstcome_domain::value::Money;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Feature, View as _};

use super::{History, MINUTE};

impl History {
    /// Chooses a command about an order. Most of the time it suits the order's status.
    pub(super) fn act_of_staff(&mut self, order: &Order) -> Action {
        let is_any = self.chance(20);
        let has_sizes = order.lines.iter().any(|line| line.extra.parent_product.is_some());
        match (order.status, self.below(10)) {
            _ if is_any => {
                self.pick(&[Self::about_money, Self::about_goods, Self::decision])(self, order)
            }
            (Status::PaymentPending | Status::Paid, ..3) if has_sizes => self.exchange(order),
            _ if order.concerns().next().is_some() && self.chance(60) => self.decision(order),
            (Status::ReturnRequested, ..6) => self.decision(order),
            (Status::Paid | Status::Shipping | Status::Delivered | Status::Confirmed, ..8) => {
                self.about_goods(order)
            }
            _ => self.about_money(order),
        }
    }

    fn exchange(&mut self, order: &Order) -> Action {
        let id = order.id;
        let from = self.pick(&order.lines).pool;
        let to = self.some_size();
        Action::OrderExchange(OrderExchange {
            id,
            from,
            to,
            quantity: 1,
            extra: self.some_supply(),
        })
    }

    fn some_supply(&mut self) -> SupplyExtra {
        let is_possible = self.memory.level().has(Feature::OtherSaleUnits);
        SupplyExtra { from_other_sale: is_possible && self.chance(60) }
    }

    fn about_money(&mut self, order: &Order) -> Action {
        let id = order.id;
        let amount = self.some_amount(order);
        let received_at = self.some_time();
        let reference = self.chance(50).then(|| format!("Ann Lee {}", self.fresh()).into());
        let reason = Sealed(vec![1; 40]);
        // Only a part payment can be waived, and few orders have one.
        if order.status == Status::PaymentPending && order.payment.deposit() > 0 && self.chance(30)
        {
            return Action::TransferWaive(TransferWaive { order: id });
        }
        match self.below(22) {
            0..3 => Action::PaymentSettle(PaymentSettle {
                order: id,
                settlement: Settlement::PaidOutside { reference },
            }),
            3..6 => {
                let amount = Some(amount);
                let accept_difference = self.chance(80);
                let late = self.chance(60);
                Action::TransferRecord(TransferRecord {
                    order: id,
                    reference,
                    amount,
                    received_at,
                    accept_difference,
                    late,
                })
            }
            6..11 if self.chance(25) => {
                let again =
                    Purpose::Reinstate { id: self.fresh_order(), from_other_sale: self.chance(50) };
                Action::StatementRecord(StatementRecord {
                    line: [self.pick(&[1, 2, 3, 4, 5, 6, 7, 8]); 16],
                    gist: self.pick(&[None, None, Some([9; 16])]),
                    order: id,
                    money: Money { amount, currency: order.currency },
                    received_at: received_at.unwrap_or(self.now),
                    reference,
                    purpose: self.pick(&[
                        Purpose::PayExactly,
                        Purpose::Pay,
                        Purpose::PayBack,
                        again,
                    ]),
                    is_repeat: self.chance(50),
                })
            }
            6..11 => {
                let reinstate_as = self.chance(40).then(|| self.fresh_order());
                Action::TransferAdd(TransferAdd {
                    order: id,
                    amount,
                    received_at,
                    reference,
                    reinstate_as,
                    extra: self.some_supply(),
                })
            }
            11..14 => {
                let number = self.pick(&[1, 1, 2]);
                let amount = self.chance(50).then_some(amount);
                Action::TransferReverse(TransferReverse { order: id, number, amount, received_at })
            }
            14 => Action::TransferWaive(TransferWaive { order: id }),
            15 => {
                Action::OrderRefund(OrderRefund { amount: Some(amount), ..OrderRefund::whole(id) })
            }
            16 => {
                let target = ExtensionTarget::Order(id);
                let more = ExtensionLength::Add(10 * MINUTE);
                Action::OrderExtend(OrderExtend { target, more })
            }
            17..19 => Action::OrderReinstate(OrderReinstate {
                expired: id,
                id: self.fresh_order(),
                extra: self.some_supply(),
            }),
            19 => {
                let captured =
                    Resolution::Captured { provider_ref: format!("pi_{}", self.fresh()), amount };
                let resolution = self.pick(&[
                    Resolution::Refunded,
                    Resolution::Refunded,
                    Resolution::NotCaptured,
                    captured,
                ]);
                Action::PaymentResolve(PaymentResolve { order: id, resolution, reason })
            }
            20 => Action::PaymentLook(PaymentLook { order: id, reason: Some(reason) }),
            _ => self.about_review(order),
        }
    }

    pub(super) fn about_review(&mut self, order: &Order) -> Action {
        let order = order.id;
        let reason = Sealed(vec![1; 40]);
        if self.chance(50) {
            Action::RefundRetry(RefundRetry { order, reason })
        } else {
            Action::PaymentReview(PaymentReview { order, reason })
        }
    }

    fn about_goods(&mut self, order: &Order) -> Action {
        let id = order.id;
        if self.memory.level().has(Feature::Handovers) && order.awaits_handover() && self.chance(25)
        {
            return Action::OrderHandOver(OrderHandOver { id });
        }
        let likely: &[usize] = match order.status {
            _ if self.chance(30) => &[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11],
            _ if order.payment.extra.review.is_some() => return self.about_review(order),
            Status::Paid if order.needs_shipping() => &[0, 0, 0, 1, 2, 2, 7, 8],
            _ => &[2, 3, 3, 4, 4, 5],
        };
        match self.pick(likely) {
            0 if self.chance(30) => Action::OrdersExport(OrdersExport { ids: vec![id] }),
            0 if self.chance(30) => {
                Action::SlipPrint(SlipPrint { id, even_if_packed: self.chance(50) })
            }
            1 if self.chance(30) => Action::StaffNoteSet(StaffNoteSet {
                id,
                note: self.chance(80).then(|| "Ann Lee called".into()),
            }),
            0 => Action::OrdersPack(OrdersPack { ids: vec![id] }),
            1 => Action::OrderUnpack(OrderUnpack { id }),
            2 => Action::OrderShip(OrderShip {
                id,
                tracking_no: Some(self.fresh().to_string().into()),
                carrier: None,
            }),
            3 => Action::OrderDeliver(OrderDeliver { id }),
            4 => Action::OrderDeliverAt(OrderDeliverAt {
                id,
                at: self.some_time().unwrap_or(self.now),
            }),
            5 => Action::OrderRedirect(OrderRedirect(self.new_address(order))),
            6 => Action::OrderAddressSet(self.new_address(order)),
            7 => self.exchange(order),
            8 => {
                let lines = self.some_units(order);
                let restock = self.pick(&[None, Some(true), Some(false)]);
                Action::OrderRefund(OrderRefund { lines, restock, ..OrderRefund::whole(id) })
            }
            9 => Action::OrderCancel(OrderCancel { id }),
            10 => Action::OrderCancelWithRestock(OrderCancelWithRestock {
                id,
                restock: self.chance(50),
            }),
            _ => {
                let statement = self.statement(order);
                let received_at = self.some_time();
                Action::WithdrawalRecord(WithdrawalRecord { statement, received_at })
            }
        }
    }

    /// Chooses a staff decision on a buyer's request.
    fn decision(&mut self, order: &Order) -> Action {
        let id = order.id;
        let reason = "It has left already.".to_owned();
        let likely: &[usize] = match order.status {
            _ if self.chance(25) => &[0, 1, 2, 3, 4, 5],
            _ if order.has_open_withdrawal() => &[2],
            _ if order.has_open_cancellation() => &[3, 4],
            Status::ReturnRequested => &[0, 0, 1],
            _ => &[5],
        };
        match self.pick(likely) {
            0 => {
                let restock = self.chance(70);
                let mut extra = ReturnReceiveExtra::default();
                extra.lines.extend(
                    self.some_units(order).into_iter().map(|units| ReceivedLine { units, restock }),
                );
                Action::ReturnReceive(ReturnReceive { id, restock, extra })
            }
            1 => Action::ReturnReject(ReturnReject { id, reason: reason.into() }),
            2 => {
                let accept = self.chance(65);
                let shipped = accept && self.chance(30);
                Action::WithdrawalDecide(WithdrawalDecide {
                    id,
                    accept,
                    reason: Some(reason.into()),
                    shipped,
                })
            }
            3 => Action::CancellationReject(CancellationReject { id, reason: reason.into() }),
            4 => Action::OrderCancel(OrderCancel { id }),
            _ => Action::OrdersAcknowledge(OrdersAcknowledge { ids: vec![id] }),
        }
    }
}
