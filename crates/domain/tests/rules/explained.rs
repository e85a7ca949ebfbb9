//! Checks that, from feature level 5 on, a command's events describe every change that it made to
//! an order. The `Shop` fixture runs this check after each command.

use std::collections::BTreeMap;

use firstcome_domain::View as _;
use firstcome_domain::event::{Event, OrderEvent, PaymentEvent};
use firstcome_domain::id::RefundId;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::facts::RefundStatus;
use firstcome_domain::payment::refunds::listed;
use firstcome_domain::registry::Declared as _;
use firstcome_domain::stock::PoolId;
use firstcome_testing::memory::{Memory, Step};

/// The state of one order, as a consumer can reconstruct it from events.
#[derive(Default, PartialEq, Debug)]
struct Known {
    status: Option<Status>,
    total: i64,
    received: i64,
    refunds: BTreeMap<RefundId, (i64, RefundStatus)>,
    units: BTreeMap<PoolId, u32>,
}

impl Known {
    fn of(order: &Order) -> Self {
        Self {
            status: Some(order.status),
            total: order.total,
            received: order.payment.captured(),
            refunds: listed(order).iter().map(|it| (it.id, (it.amount, it.status))).collect(),
            units: order.lines.iter().map(|it| (it.pool, it.units_left())).collect(),
        }
    }

    /// Normalizes the state for comparison: removes refunds of 0, empty lines, and the units of an
    /// order that has ended.
    fn tidy(mut self) -> Self {
        let has_units = self.status.is_some_and(|it| it.is_sold() || !it.is_terminal());
        self.refunds.retain(|_, (amount, _)| *amount > 0);
        self.units.retain(|_, units| has_units && *units > 0);
        self
    }

    /// Applies an event to this state, if it is about the order `of`.
    fn read(&mut self, event: &Event, of: &Order) {
        match event {
            Event::OrderCreated { order, lines, total, .. } if *order == of.id => {
                (self.status, self.total) = (Some(Status::PaymentPending), *total);
                self.units = lines.iter().map(|it| (it.pool, it.quantity)).collect();
            }
            Event::OrderStatus { order, to, .. } if *order == of.id => self.status = Some(*to),
            Event::OrderChanged { order, status, what } if *order == of.id => {
                self.status = Some(*status);
                match what {
                    OrderEvent::TotalChanged(total) => self.total = *total,
                    OrderEvent::UnitsRefunded(lines) => {
                        for line in lines {
                            *self.units.get_mut(&line.pool).unwrap() -= line.quantity;
                        }
                    }
                    OrderEvent::Exchanged(from, to) => {
                        *self.units.get_mut(&from.pool).unwrap() -= from.quantity;
                        *self.units.entry(to.pool).or_default() += to.quantity;
                    }
                    _ => {}
                }
            }
            Event::Payment { payment, what, amount, .. } if payment.order() == of.id => {
                match what {
                    PaymentEvent::Paid if of.is_external() => {}
                    PaymentEvent::Paid | PaymentEvent::Received => self.received += amount,
                    PaymentEvent::TransferReversed => self.received -= amount,
                    _ => assert!(!event.name().contains("refund"), "{event:?} names no refund"),
                }
            }
            Event::Refund { payment, refund, what, amount, .. } if payment.order() == of.id => {
                let status = match what {
                    PaymentEvent::Refunded => RefundStatus::Succeeded,
                    PaymentEvent::RefundFailed => RefundStatus::Failed,
                    PaymentEvent::RefundChanged => self.refunds[refund].1,
                    _ => RefundStatus::Pending,
                };
                self.received += if *what == PaymentEvent::DuplicateCapture { *amount } else { 0 };
                let before = self.refunds.insert(*refund, (*amount, status));
                assert_ne!(before, Some((*amount, status)), "{event:?} is announced twice");
            }
            Event::CarriedOver { from, amount, .. } if *from == of.id => self.received -= amount,
            Event::CarriedOver { to, amount, .. } if *to == of.id => self.received += amount,
            _ => {}
        }
    }
}

/// Panics unless applying a step's events to each changed order's old state gives its new state.
pub(crate) fn assert_explained(memory: &Memory, step: &Step) {
    if memory.level() < Level::FIFTH {
        return;
    }
    let events = step.events();
    for change in &step.changes {
        let Some(order) = change.after.as_ref().and_then(Order::from_any) else { continue };
        let before = change.before.as_ref().and_then(Order::from_any);
        let mut known = before.map_or_default(|it| Known::of(it));
        for event in &events {
            known.read(event, order);
        }
        assert_eq!(known.tidy(), Known::of(order).tidy(), "after {events:#?}");
    }
}
