//! Random histories of a sale with several sizes, with or without a draw, while staff change all of
//! its terms. After each command, `Shop` checks the invariants, and `Witness` checks that every
//! affected buyer is notified.

use std::cell::RefCell;
use std::collections::BTreeMap;

use firstcome_domain::command::*;
use firstcome_domain::kernel::date::Date;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::mailing::{Mailing, Stage};
use firstcome_domain::order::Order;
use firstcome_domain::sale::Admission;
use firstcome_domain::shop::{Profile, ShippingRule};
use firstcome_domain::stock::PoolId;
use firstcome_domain::user::User;
use firstcome_domain::value::{CountryCode, Sealed};
use firstcome_domain::waitlist::{EntryEnd, EntryStatus, WaitlistEntry};
use firstcome_domain::{MessageId, Millis, ProductId, SaleId, UserId, View as _};
use firstcome_testing::fixture;
use firstcome_testing::memory::{Lookups as _, Memory};
use proptest::prelude::*;
use proptest::test_runner::TestRunner;

use crate::properties::{Verdict, config, enough};
use crate::shop::*;
use crate::told::{Witness, finish_mailings};

/// The product ids of the sizes. The sale starts with only the first two.
const SIZES: [u128; 3] = [41, 42, 43];
pub(crate) const PEOPLE: u8 = 6;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Operation {
    Order,
    Join,
    Leave,
    Lower,
    Pay,
    Cancel,
    Refund,
    Reinstate,
    Exchange,
    Allot,
    Limit,
    Price,
    SizePrice,
    ProductPrice,
    Postpone,
    Pause,
    AddSize,
    Withdraw,
    Draft,
    Rename,
    Slip,
    Fee,
    Block,
    Close,
    CallOff,
    Step,
    /// Advances time to the sale's opening, and performs the draw.
    Open,
}

/// The time to wait first, a number that picks the customer or row, a size, a quantity, and the
/// operation.
pub(crate) type Step = (i64, u8, usize, u32, Operation);

fn steps(count: std::ops::Range<usize>, is_open: bool) -> impl Strategy<Value = Vec<Step>> {
    use Operation::*;
    let open = usize::from(is_open);
    let before = usize::from(!is_open);
    let weights = [
        (10 * open, Order),
        (24, Join),
        (1, Leave),
        (2, Lower),
        (7 * open, Pay),
        (5 * open, Cancel),
        (2 * open, Refund),
        (open, Reinstate),
        (6 * open, Exchange),
        (3, Allot),
        (4, Limit),
        (2, Price),
        (2, SizePrice),
        (2, ProductPrice),
        (3 * before, Postpone),
        (2, Pause),
        (2, AddSize),
        (2, Withdraw),
        (1, Draft),
        (2, Rename),
        (3, Slip),
        (3, Fee),
        (1, Block),
        (5, Step),
    ];
    let all: Vec<_> = weights.into_iter().flat_map(|(times, it)| vec![it; times]).collect();
    let operation = prop_oneof![
        200 => prop::sample::select(all),
        u32::from(is_open) => Just(Close),
        1 + u32::from(is_open) => Just(CallOff),
    ];
    let wait_ms = prop_oneof![12 => Just(0), 2 => Just(MINUTE / 2), 1 => Just(MINUTE)];
    let size = prop_oneof![4 => 0..2_usize, 1 => Just(2)];
    prop::collection::vec((wait_ms, 1..=PEOPLE, size, 1..=3_u32, operation), count)
}

pub(crate) fn shop(has_draw: bool) -> Shop {
    let mut shop = Shop::empty();
    (1..=PEOPLE).for_each(|number| shop.sign_up(number));
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 0)));
    for size in SIZES {
        shop.done(STAFF, variant_of(size, 10));
    }
    let sale = SaleCreate {
        admission: if has_draw { fixture::local_draw() } else { Admission::default() },
        opens_at: Millis::new(DAY),
        per_customer_limit: 3,
        pay_within_ms: Some(MINUTE),
        waitlist: true,
        variants: vec![(ProductId::new(41), 2), (ProductId::new(42), 3)],
        ..sale_of(SALE, 0)
    };
    shop.done(STAFF, Action::SaleCreate(sale));
    shop
}

/// Returns the id of the variant sale for the product size at index `size`. If that size has not
/// been added to the sale yet, returns the last variant sale.
pub(crate) fn sale_of_size(memory: &Memory, size: usize) -> SaleId {
    let sizes = &memory.sale(SALE).unwrap().extra.variants;
    sizes[size.min(sizes.len() - 1)]
}

pub(crate) fn by_buyer(shop: &Shop, fresh: u128, step: Step) -> Option<(Actor, Action)> {
    let memory = &shop.memory;
    let (_, pick, size, quantity, operation) = step;
    let buyer = customer(pick.into());
    let target = PoolId::Sale(sale_of_size(memory, size));
    let waiting: Vec<_> = memory.all::<WaitlistEntry>().filter(|it| it.is_waiting()).collect();
    let entry = waiting.get(usize::from(pick) % waiting.len().max(1));
    let address = Some(if pick == PEOPLE {
        ShipTo::Later
    } else {
        ShipTo::sent(Sealed(vec![7; 40]), CountryCode::new("DE"))
    });
    Some(match (operation, entry) {
        (Operation::Order, _) => (buyer, order_of(fresh, &[(target, quantity.min(2))])),
        (Operation::Join, _) => {
            let Action::WaitlistJoin(join) = enter(fresh, target, quantity, Pass::default()) else {
                panic!("an entry")
            };
            (buyer, Action::WaitlistJoin(WaitlistJoin { address, ..join }))
        }
        (Operation::Leave, Some(it)) => (customer(it.customer.get()), leave(it.id.get())),
        (Operation::Lower, Some(it)) => {
            let lower = WaitlistLower { id: it.id, quantity: 1 };
            (customer(it.customer.get()), Action::WaitlistLower(lower))
        }
        _ => return None,
    })
}

pub(crate) fn about_order(shop: &Shop, fresh: u128, step: Step) -> Option<(Actor, Action)> {
    let memory = &shop.memory;
    let (_, pick, size, quantity, operation) = step;
    let is_wanted = |it: &&Order| it.is_unshipped() != matches!(operation, Operation::Reinstate);
    let orders: Vec<_> = memory.orders().filter(is_wanted).collect();
    let order = orders.get(usize::from(pick) % orders.len().max(1))?;
    let id = order.id;
    let from = order.lines[0].pool;
    Some(match operation {
        Operation::Pay => (Actor::Node, captured(id.get(), "cap", order.total)),
        Operation::Cancel => {
            let cancel = OrderCancelWithRestock { id, restock: quantity < 3 };
            (STAFF, Action::OrderCancelWithRestock(cancel))
        }
        Operation::Refund => {
            let lines = vec![RequestedLine { target: from, quantity: 1 }];
            (ADMIN, Action::OrderRefund(OrderRefund { lines, ..OrderRefund::whole(id) }))
        }
        Operation::Reinstate => (
            STAFF,
            Action::OrderReinstate(OrderReinstate {
                expired: id,
                id: oid(fresh),
                extra: SupplyExtra::default(),
            }),
        ),
        Operation::Exchange => {
            let to = PoolId::Product(ProductId::new(SIZES[size]));
            (
                STAFF,
                Action::OrderExchange(OrderExchange {
                    id,
                    from,
                    to,
                    quantity: 1,
                    extra: SupplyExtra::default(),
                }),
            )
        }
        _ => return None,
    })
}

pub(crate) fn by_staff(shop: &Shop, (_, pick, size, quantity, operation): Step) -> Option<Action> {
    let memory = &shop.memory;
    let sale = shop.sale();
    let own = sale_of_size(memory, size);
    let product = ProductId::new(SIZES[size]);
    let price = Some(won(PRICE * i64::from(quantity - 1)));
    let mut update = no_update(SALE, sale.row.version);
    let parent = memory.product(PRODUCT).unwrap();
    let mut change = no_product_update(PRODUCT, parent.row.version);
    match operation {
        Operation::Limit => update.per_customer_limit = Some(quantity),
        Operation::Price => update.price = price,
        Operation::SizePrice => {
            update = SaleUpdate { price, ..no_update(own, memory.sale(own).unwrap().row.version) };
        }
        Operation::Postpone => update.opens_at = Some(sale.opens_at.plus(MINUTE)),
        Operation::ProductPrice => change.price = price,
        Operation::Rename => {
            change = no_product_update(product, memory.product(product).unwrap().row.version);
            change.extra.options =
                Some([("Size".into(), format!("{}.{quantity}", SIZES[size]))].into());
        }
        Operation::Draft => change.extra.is_draft = Some(quantity == 1),
        Operation::Slip => {
            let day = Date::of(Millis::new(i64::from(quantity) * 100 * DAY));
            change.extra.ships_from = Some(Some(day));
        }
        _ => {}
    }
    Some(match operation {
        Operation::Limit | Operation::Price | Operation::SizePrice | Operation::Postpone => {
            Action::SaleUpdate(update)
        }
        Operation::ProductPrice | Operation::Draft | Operation::Slip | Operation::Rename => {
            Action::ProductUpdate(change)
        }
        Operation::Allot => {
            let allotment = if quantity == 3 { Allotment::Down } else { Allotment::UpFromGeneral };
            Action::SaleAllot(SaleAllot { id: own, allotment, quantity: 1, note: None })
        }
        Operation::Pause if quantity == 1 => pause(SALE),
        Operation::Pause => resume(SALE),
        Operation::AddSize => {
            Action::SaleVariantAdd(SaleVariantAdd { id: SALE, product, units: 2, price: None })
        }
        Operation::Withdraw => {
            let id = product;
            let if_version = memory.product(product).unwrap().row.version;
            let discontinued = quantity == 1;
            Action::ProductSetStatus(ProductSetStatus { id, if_version, discontinued })
        }
        Operation::Fee => {
            let fee = won(100 * i64::from(quantity));
            let shipping = vec![ShippingRule { countries: vec![None], fee, free_from: None }];
            let profile = Profile { shipping, ..Profile::default() };
            Action::ShopUpdate(ShopUpdate { if_version: memory.shop().row.version, profile })
        }
        Operation::Block => {
            let id = UserId::new(pick.into());
            let if_version = memory.get::<User>(id).unwrap().row.version;
            Action::UserManage(UserManage { id, if_version, role: None, blocked: Some(true) })
        }
        Operation::Close => close(SALE),
        Operation::CallOff => call_off(SALE),
        _ => return None,
    })
}

pub(crate) fn by_node(shop: &Shop, (_, _, _, quantity, operation): Step) -> Action {
    let mailing = shop.memory.all::<Mailing>().find(|it| it.stage != Stage::Done);
    let id = mailing.map_or(MessageId::new(0), |it| it.id);
    match operation {
        Operation::Open => Action::DrawThrow(fixture::throw(SALE)),
        Operation::Step => Action::MailingStep(MailingStep { id, per_day: Some(3 * quantity) }),
        _ => Action::Tick(Tick),
    }
}

/// Checks that waitlist entries end only for a valid reason (never a temporary one, such as too
/// many unpaid orders), that sales follow the product's price and unshipped orders its shipping
/// date, and that no order's total changed.
fn require_kept_promises(before: &Memory, shop: &Shop) -> Verdict {
    let memory = &shop.memory;
    let sale = shop.sale();
    for entry in memory.all::<WaitlistEntry>() {
        let will_pass = [EntryEnd::AlreadyHolding, EntryEnd::TooManyPendingOrders];
        let is_lost = entry.reason.is_some_and(|it| will_pass.contains(&it))
            || entry.reason == Some(EntryEnd::NotOrderable);
        prop_assert!(!is_lost, "{entry:?}");
        let was_waiting = before.get::<WaitlistEntry>(entry.id).is_some_and(|it| it.is_waiting());
        if was_waiting && entry.reason == Some(EntryEnd::LimitReached) {
            let used = memory.usage(SALE, entry.customer).unwrap().used;
            prop_assert!(used >= sale.per_customer_limit.into(), "{entry:?}");
        }
    }
    for own in memory.sales().filter(|it| it.takes_new_price(Millis::new(shop.now))) {
        prop_assert_eq!(own.price, memory.product(own.product).unwrap().price);
    }
    for order in memory.orders() {
        let total = before.order(order.id).map_or(order.total, |it| it.total);
        prop_assert_eq!(order.total, total, "an order keeps its price");
        let day = memory.product(PRODUCT).unwrap().extra.ships_from;
        let is_current = order.lines.iter().all(|line| line.extra.ships_from == day);
        prop_assert!(is_current || !order.is_unshipped(), "{order:?}");
    }
    Ok(())
}

#[test]
fn affected_buyers_are_notified_of_every_staff_change_to_a_drop() {
    let met: RefCell<BTreeMap<&str, u32>> = RefCell::default();
    let count = |what, times| *met.borrow_mut().entry(what).or_default() += times;
    let property = |(has_draw, early, late): (bool, Vec<Step>, Vec<Step>)| {
        let mut shop = shop(has_draw);
        let mut witness = Witness::default();
        let steps = early.into_iter().chain([(0, 1, 0, 1, Operation::Open)]).chain(late);
        for (fresh, step) in (100..).zip(steps) {
            shop.now += step.0;
            if matches!(step.4, Operation::Open) {
                shop.now = shop.sale().opens_at.get();
            }
            let (actor, action) = by_buyer(&shop, fresh, step)
                .or_else(|| about_order(&shop, fresh, step))
                .or_else(|| Some((ADMIN, by_staff(&shop, step)?)))
                .unwrap_or_else(|| (Actor::Node, by_node(&shop, step)));
            let before = shop.memory.clone();
            for what in facts(&shop.ask(actor, action)) {
                count(what, 1);
            }
            witness.see(&before, &shop.memory, actor)?;
            require_kept_promises(&before, &shop)?;
            let mut entries = shop.memory.all::<WaitlistEntry>();
            count("passed_over", entries.any(|it| it.status == EntryStatus::PassedOver).into());
        }
        witness.close(&shop.memory)?;
        witness.met.into_iter().for_each(|(what, times)| count(what, times));
        finish_mailings(&mut shop.memory);
        if shop.sale().extra.called_off_at.is_some() {
            let of_sale = |it: &Order| it.lines_left().any(|line| line.is_from(S));
            prop_assert!(!shop.memory.orders().any(|it| it.is_unshipped() && of_sale(it)));
        }
        Ok(())
    };
    let histories = (any::<bool>(), steps(0..20, false), steps(10..50, true));
    TestRunner::new(config()).run(&histories, property).unwrap();
    enough(
        &met.into_inner(),
        &[
            ("terms", 500),
            ("turn", 200),
            ("place", 20),
            ("units", 200),
            ("date", 50),
            ("passed_over", 20),
            ("order.exchanged", 20),
            ("sale.called_off", 20),
            ("waitlist.lowered", 20),
        ],
    );
}
