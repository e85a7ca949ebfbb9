//! Benchmarks deciding one order on a hot sale against in-memory state. Every log entry has this
//! cost.
use std::hint::black_box;

use criterion::{Criterion, criterion_group, criterion_main};
use firstcome_domain::command::{OrderCreate, ProductCreate, RequestedLine, ShipTo};
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::receipt::{ReceiptKey, ReceiptScope};
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{Currency, Money, Revision, Sealed};
use firstcome_domain::{
    Action, Actor, Command, Millis, OrderId, ProductId, Role, SaleId, Stamp, UserId, decide,
    early_refusal,
};
use firstcome_testing::fixture;
use firstcome_testing::memory::Memory;

fn staff(action: Action) -> Command {
    Command::new(Actor::User { id: UserId::new(1), role: Role::Operator }, action)
}

/// A sale with this many units, and one unpaid order by each of `orders` customers.
fn hot_sale(units: u64, orders: u32) -> Memory {
    let product = ProductId::new(1);
    let sale = SaleId::new(1);
    let price = Money { amount: 15_000, currency: Currency::new("KRW").expect("three capitals") };
    let mut memory = Memory::new();
    memory.step(
        &staff(Action::ProductCreate(ProductCreate {
            name: "A pair of shoes".into(),
            description: Some("Red, with white soles.".into()),
            price,
            ..fixture::product(product, units)
        })),
        Millis::new(0),
    );
    memory.step(&staff(Action::SaleCreate(fixture::sale(sale, product, units))), Millis::new(0));
    for number in 0..orders {
        memory.step(&order(number), Millis::new(1));
    }
    memory
}

fn order(number: u32) -> Command {
    let bits = u128::from(number) + 10;
    let mut scope = [0; 32];
    scope[..4].copy_from_slice(&number.to_be_bytes());
    Command {
        actor: Actor::User { id: UserId::new(bits), role: Role::Customer },
        receipt: Some(ReceiptKey { scope: ReceiptScope(scope), fingerprint: [7; 32] }),
        newcomer: None,
        if_version: None,
        action: Action::OrderCreate(OrderCreate {
            id: OrderId::new(bits),
            lines: vec![RequestedLine { target: PoolId::Sale(SaleId::new(1)), quantity: 1 }],
            address: Some(ShipTo::Sent(Sealed(vec![0; 200]))),
            expected_total: None,
            pass: Pass::default(),
        }),
    }
}

fn bench(criterion: &mut Criterion) {
    let stamp = Stamp { revision: Revision::new(1 << 40), now: Millis::new(2) };
    let open = hot_sale(1_000_000, 10_000);
    let winner = order(20_000);
    criterion.bench_function("decide/order_won", |bencher| {
        bencher.iter(|| decide(black_box(&open), black_box(&winner), stamp));
    });
    let sold_out = hot_sale(10_000, 10_000);
    criterion.bench_function("decide/order_sold_out", |bencher| {
        bencher.iter(|| decide(black_box(&sold_out), black_box(&winner), stamp));
    });
    criterion.bench_function("early_refusal/sold_out", |bencher| {
        bencher.iter(|| early_refusal(black_box(&sold_out), black_box(&winner), stamp.now, None));
    });
}

criterion_group!(benches, bench);
criterion_main!(benches);
