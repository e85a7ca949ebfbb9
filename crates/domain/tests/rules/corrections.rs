//! Generates the operations added in feature level 2, for the random histories of `history`.

use firstcome_domain::command::*;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::settings::Settings;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Millis, WaitlistEntryId};
use firstcome_testing::memory::Lookups as _;
use proptest::option::{of, weighted};
use proptest::prelude::*;
use proptest::sample::select;

use crate::history::{POOLS, Run, SECOND_PRODUCT, Step};
use crate::shop::*;

#[derive(Clone, Debug)]
pub(crate) enum Correction {
    OrderLater {
        pool: usize,
    },
    JoinLater {
        pool: usize,
    },
    SetAddress,
    Track,
    /// Staff deliver an order that was not shipped.
    HandOver,
    /// Refunds part or all of an order. Each item of `lines` is the index of an order line and a
    /// quantity. An index past the last line selects the first product instead.
    Refund {
        by: Actor,
        amount: Option<i64>,
        lines: Vec<(usize, u32)>,
        restock: Option<bool>,
    },
    Reject,
    Withdraw,
    Confirm,
    Reinstate,
    Terms {
        is_second: bool,
        is_free: bool,
        no_shipping: bool,
        is_final: bool,
        wait_days: Option<i64>,
    },
    /// Which of the timers for shipping, delivery and returns are on.
    Settings {
        timers: [bool; 3],
        refund_limit: Option<i64>,
    },
}

pub(crate) fn correction() -> impl Strategy<Value = Correction> {
    let by = select(vec![SUPPORT, STAFF, ADMIN]);
    let amount = of(select(vec![1, 300, PRICE / 2, PRICE, 2 * PRICE]));
    let line = (select(vec![0, 0, 0, 1, 1, 2]), select(vec![1, 1, 1, 2]));
    let refund = (by, amount, prop::collection::vec(line, 0..=2), weighted(0.3, any::<bool>()))
        .prop_map(|(by, amount, lines, restock)| Correction::Refund { by, amount, lines, restock });
    let settings = (any::<[bool; 3]>(), of(select(vec![300, PRICE])))
        .prop_map(|(timers, refund_limit)| Correction::Settings { timers, refund_limit });
    prop_oneof![
        2 => (0..POOLS.len()).prop_map(|pool| Correction::OrderLater { pool }),
        2 => (1..3usize).prop_map(|pool| Correction::JoinLater { pool }),
        3 => Just(Correction::SetAddress),
        2 => Just(Correction::Track),
        2 => Just(Correction::HandOver),
        9 => refund,
        2 => Just(Correction::Reject),
        2 => Just(Correction::Withdraw),
        2 => Just(Correction::Confirm),
        3 => Just(Correction::Reinstate),
        3 => terms(),
        3 => settings,
    ]
}

/// New terms for one of the products.
pub(crate) fn terms() -> impl Strategy<Value = Correction> {
    (any::<[bool; 3]>(), prop::bool::weighted(0.3), of(1..4i64)).prop_map(
        |([is_second, no_shipping, is_final], is_free, wait_days)| Correction::Terms {
            is_second,
            is_free,
            no_shipping,
            is_final,
            wait_days,
        },
    )
}

impl Run {
    /// Builds the command for a level 2 operation. It usually targets an order whose status allows
    /// the operation, so that most commands succeed.
    pub(crate) fn correction(&mut self, correction: &Correction, step: &Step) -> (Actor, Action) {
        let suits = |order: &&Order| {
            step.order == 3
                || match correction {
                    Correction::SetAddress => order.status <= Status::Paid,
                    Correction::Reject | Correction::Withdraw => {
                        order.status == Status::ReturnRequested
                    }
                    Correction::HandOver => order.status == Status::Paid,
                    Correction::Confirm => order.status == Status::Delivered,
                    Correction::Reinstate => order.status == Status::Expired,
                    _ => order.status.is_sold(),
                }
        };
        let all: Vec<&Order> = self.memory.orders().collect();
        let suitable: Vec<&Order> = all.iter().copied().filter(suits).collect();
        let orders = if suitable.is_empty() { all } else { suitable };
        let nth = usize::try_from(step.order + step.customer).unwrap() % orders.len().max(1);
        let order = orders.get(nth).copied().cloned();
        let id = order.as_ref().map_or(oid(1), |order| order.id);
        let owner = order.as_ref().map_or(customer(1), |order| customer(order.customer.get()));
        let buyer = customer(step.customer);
        let later = Some(ShipTo::Later);
        match *correction {
            Correction::OrderLater { pool } => {
                self.orders += 1;
                let lines = vec![RequestedLine { target: POOLS[pool], quantity: 1 }];
                let id = oid(self.orders);
                let order = OrderCreate {
                    id,
                    lines,
                    address: later,
                    expected_total: None,
                    pass: Pass::default(),
                };
                (buyer, Action::OrderCreate(order))
            }
            Correction::JoinLater { pool } => {
                self.places += 1;
                let id = WaitlistEntryId::new(self.places);
                let target = POOLS[pool];
                (
                    buyer,
                    Action::WaitlistJoin(WaitlistJoin {
                        id,
                        target,
                        quantity: 1,
                        address: later,
                        pass: Pass::default(),
                        salt: None,
                    }),
                )
            }
            Correction::SetAddress => {
                let address = ShipTo::Sent(Sealed(vec![8; 40]));
                let set = OrderAddressSet {
                    id,
                    customer: owner.user().unwrap(),
                    address,
                    previous: None,
                };
                (if step.customer == 4 { SUPPORT } else { owner }, Action::OrderAddressSet(set))
            }
            Correction::Track => {
                let tracking_no = Some(format!("T-{}", self.entries.len()).into());
                (
                    STAFF,
                    Action::OrderShip(OrderShip { id, tracking_no, carrier: Some("DHL".into()) }),
                )
            }
            Correction::Refund { by, amount, ref lines, restock } => {
                let line = |&(position, quantity): &(usize, u32)| {
                    let line = order.as_ref().and_then(|order| order.lines.get(position));
                    RequestedLine { target: line.map_or(P, |line| line.pool), quantity }
                };
                let lines = lines.iter().map(line).collect();
                (by, Action::OrderRefund(OrderRefund { id, restock, amount, lines, reason: None }))
            }
            Correction::Reject => {
                (SUPPORT, Action::ReturnReject(ReturnReject { id, reason: "worn".into() }))
            }
            Correction::HandOver => (STAFF, Action::OrderDeliver(OrderDeliver { id })),
            Correction::Withdraw => (owner, Action::ReturnWithdraw(ReturnWithdraw { id })),
            Correction::Confirm => (owner, Action::OrderConfirm(OrderConfirm { id })),
            Correction::Reinstate => {
                self.orders += 1;
                let reinstate = OrderReinstate {
                    expired: id,
                    id: oid(self.orders),
                    extra: SupplyExtra::default(),
                };
                (SUPPORT, Action::OrderReinstate(reinstate))
            }
            Correction::Terms { is_second, is_free, no_shipping, is_final, wait_days } => {
                let id = if is_second { SECOND_PRODUCT } else { PRODUCT };
                let date = wait_days.map(|days| Date::of(Millis::new(self.now + days * DAY)));
                let update = ProductUpdate {
                    price: Some(won(if is_free { 0 } else { PRICE })),
                    no_shipping: Some(no_shipping),
                    extra: ProductChanges {
                        is_final_sale: Some(is_final),
                        ships_from: Some(date),
                        ..ProductChanges::default()
                    },
                    ..no_product_update(id, self.memory.product(id).unwrap().row.version)
                };
                (STAFF, Action::ProductUpdate(update))
            }
            Correction::Settings { timers, refund_limit } => {
                let [ship_after_ms, deliver_after_ms, return_after_ms] =
                    timers.map(|is_on| is_on.then_some(PAY_WITHIN));
                let settings = Settings {
                    ship_after_ms,
                    deliver_after_ms,
                    return_after_ms,
                    refund_limit,
                    ..self.memory.settings()
                };
                let if_version = settings.row.version;
                (ADMIN, Action::SettingsUpdate(SettingsUpdate { if_version, settings }))
            }
        }
    }
}
