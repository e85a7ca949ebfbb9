//! How fast committed purchases become rows: chunks of 64 on one hot sale, distinct buyers, with
//! checkpoints running as they do on a node.

use std::hint::black_box;

use bytes::Bytes;
use criterion::{BatchSize, Criterion, Throughput, criterion_group, criterion_main};
use firstcome_domain::command::{Action, OrderCreate, ProductCreate, RequestedLine, ShipTo};
use firstcome_domain::id::{OrderId, ProductId, SaleId, UserId};
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::receipt::{ReceiptKey, ReceiptScope};
use firstcome_domain::stock::{Pool, PoolId};
use firstcome_domain::value::{Currency, Millis, Money, Revision, Sealed, Stamp};
use firstcome_domain::{Actor, Command, Role, View as _};
use firstcome_storage::dir::IdentityState;
use firstcome_storage::state::Committed;
use firstcome_storage::{DataDir, Identity, Log, LogOptions, State, StateOptions};
use firstcome_testing::fixture;

const CHUNK: u64 = 64;
const SALE: SaleId = SaleId::new(2);
/// Product and sale take two revisions; purchases follow.
const FIRST_PURCHASE: u64 = 3;

fn committed(revision: u64, command: Command) -> Committed {
    let now = Millis::new(i64::try_from(revision).unwrap_or(0) / 10);
    Committed { stamp: Stamp { revision: Revision::new(revision), now }, command: Some(command) }
}

fn opening() -> Vec<Committed> {
    let staff = Actor::User { id: UserId::new(1), role: Role::Admin };
    let price = Money { amount: 100, currency: Currency::new("KRW").expect("three capitals") };
    let product = Action::ProductCreate(ProductCreate {
        name: "thing".into(),
        price,
        ..fixture::product(ProductId::new(1), 1_000_000_000)
    });
    let sale = Action::SaleCreate(fixture::sale(SALE, ProductId::new(1), 1_000_000_000));
    [product, sale]
        .into_iter()
        .zip(1..)
        .map(|(action, revision)| committed(revision, Command::new(staff, action)))
        .collect()
}

/// Returns a purchase by a first-time buyer. Order ids increase over time, like `UUIDv7`, while
/// buyer ids and idempotency scopes are scattered over the key space.
fn purchase(revision: u64) -> Committed {
    let spread = u128::from(revision).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835);
    let mut scope = [0; 32];
    scope[..16].copy_from_slice(&spread.to_be_bytes());
    let command = Command {
        actor: Actor::User { id: UserId::new(spread), role: Role::Customer },
        receipt: Some(ReceiptKey { scope: ReceiptScope(scope), fingerprint: [5; 32] }),
        newcomer: None,
        if_version: None,
        action: Action::OrderCreate(OrderCreate {
            id: OrderId::new((u128::from(revision) << 64) | (spread >> 64)),
            lines: vec![RequestedLine { target: PoolId::Sale(SALE), quantity: 1 }],
            address: Some(ShipTo::Sent(Sealed(vec![9; 120]))),
            expected_total: None,
            pass: Pass::default(),
        }),
    };
    committed(revision, command)
}

fn apply(c: &mut Criterion) {
    let home = tempfile::tempdir().expect("a temporary directory");
    let identity = Identity {
        format: 1,
        cluster_uuid: "bench".into(),
        incarnation: 0,
        node_id: 1,
        name: "n1".into(),
        state: IdentityState::Active,
        first_level: None,
    };
    let dir = DataDir::create(&home.path().join("n1"), &identity).expect("a new directory");
    let log = Log::open(&dir, LogOptions::default()).expect("a new log");
    let state = State::open(&dir, StateOptions::default(), log).expect("a new state");
    state.apply(&opening(), Bytes::new()).expect("the sale opens");
    let mut next = FIRST_PURCHASE;
    let mut group = c.benchmark_group("apply");
    group.throughput(Throughput::Elements(CHUNK));
    group.bench_function("order_create_64", |b| {
        b.iter_batched(
            || {
                let chunk: Vec<_> = (next..next + CHUNK).map(purchase).collect();
                next += CHUNK;
                chunk
            },
            |chunk| black_box(state.apply(&chunk, Bytes::new()).expect("applied")),
            BatchSize::SmallInput,
        );
    });
    group.finish();
    // Check that the benchmark measured successful purchases, not refusals.
    let sold = state
        .read(|view| view.get::<Pool>(PoolId::Sale(SALE)))
        .expect("readable")
        .map(|pool| pool.balances.held + pool.balances.sold);
    assert!(sold > Some(0), "nothing was sold");
}

criterion_group!(benches, apply);
criterion_main!(benches);
