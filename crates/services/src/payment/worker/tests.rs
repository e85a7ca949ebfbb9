use firstcome_domain::command::{
    OrderCreate, PaymentBegin, PaymentLook, PaymentSelect, PaymentSelectExtra, ProductCreate,
    RequestedLine,
};
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::payment::PaymentStatus;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{Currency, Money};
use firstcome_domain::{Action, Actor, Command, OrderId, Outcome, ProductId, Role, UserId};
use firstcome_raft::Options;
use firstcome_secrets::keys::MasterKey;
use firstcome_testing::fixture;
use tempfile::TempDir;

use super::*;
use crate::application::Shop;

const ORDER: OrderId = OrderId::new(1);
const PRICE: i64 = 1_000;

/// A leader, and an order whose buyer has confirmed the payment. Nobody has asked the provider yet.
async fn confirmed(token: &str) -> (TempDir, PaymentWorker) {
    let dir = tempfile::tempdir().unwrap();
    let mut options = Options::new("n1", dir.path().join("n1"));
    options.bootstrap = true;
    options.heartbeat = Duration::from_millis(20);
    options.election_min = Duration::from_millis(100);
    options.election_max = Duration::from_millis(200);
    let node = Node::start(options, Shop).await.unwrap();
    let led = async {
        while node.linearize().await.is_err() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(20), led).await.expect("a leader is elected");
    let staff = Actor::User { id: UserId::new(900), role: Role::Operator };
    let buyer = Actor::User { id: UserId::new(1), role: Role::Customer };
    let target = ProductId::new(1);
    let product = ProductCreate {
        name: "Lamp".into(),
        no_shipping: true,
        price: Money { amount: PRICE, currency: Currency::new("KRW").unwrap() },
        ..fixture::product(target, 1)
    };
    let lines = vec![RequestedLine { target: PoolId::Product(target), quantity: 1 }];
    let order = OrderCreate {
        id: ORDER,
        lines,
        address: None,
        expected_total: None,
        pass: Pass::default(),
    };
    let provider = Provider::Sandbox;
    let reference = Some(token.to_owned());
    let select = PaymentSelect {
        order: ORDER,
        provider,
        two_phase: false,
        reference,
        extra: PaymentSelectExtra::default(),
    };
    let begin = PaymentBegin { order: ORDER, amount: PRICE, reference: None };
    for (actor, action) in [
        (staff, Action::ProductCreate(product)),
        (buyer, Action::OrderCreate(order)),
        (buyer, Action::PaymentSelect(select)),
        (buyer, Action::PaymentBegin(begin)),
    ] {
        let command = Command::new(actor, action);
        let reply = node.propose(command).await.unwrap();
        assert!(matches!(reply.outcome, Outcome::Done(_)), "{:?}", reply.outcome);
    }
    let keys = Keys::new(&MasterKey::generate().unwrap()).unwrap();
    (dir, PaymentWorker::new(node, &keys, Arc::default()))
}

fn order(runner: &PaymentWorker) -> Arc<Order> {
    runner.node.read(|rows| rows.get::<Order>(ORDER)).unwrap().unwrap()
}

fn effect(runner: &PaymentWorker) -> Arc<Effect> {
    let id = EffectId::new(order(runner).payment_id().get());
    runner.node.read(|rows| rows.get::<Effect>(id)).unwrap().unwrap()
}

/// Makes the provider call of `effect`, as a leader that has read this row would.
async fn handle(runner: &PaymentWorker, effect: Arc<Effect>) {
    let Work::Payment(wanted) = effect.work else { panic!("not a payment") };
    let node = &runner.node;
    let keyring = &runner.keyring;
    let provider = Provider::Sandbox;
    let link = runner.providers.link(provider);
    let kind = wanted.call.kind();
    let permit = link.limiter.permit(kind);
    let order = order(runner);
    let breaker = Some(Attempt::begin(link.breaker(kind)).expect("calls are not paused"));
    let gateway = link.gateway();
    ProviderCall {
        node,
        keyring,
        gateway,
        other_shop: None,
        provider,
        permit,
        breaker,
        effect,
        wanted,
        order,
    }
    .make()
    .await;
}

/// A partitioned leader still holds a call that its successor has already made. It cannot log that
/// the call begins, so the provider is not asked.
#[tokio::test]
async fn a_deposed_leader_does_not_call_the_provider() {
    firstcome_fault::install_for_prove();
    let (_dir, runner) = confirmed("ok").await;
    let wanted = effect(&runner);
    let outdated = Effect { attempts: wanted.attempts + 1, ..(*wanted).clone() };
    handle(&runner, outdated.into()).await;
    assert_eq!(order(&runner).payment.status, PaymentStatus::Confirming, "nobody was asked");
    handle(&runner, wanted).await;
    assert_eq!(order(&runner).payment.status, PaymentStatus::Paid);
}

/// A repeated call has the same idempotency key, so the provider replays its first response.
#[tokio::test]
async fn asking_the_provider_again_about_a_paid_order_does_not_charge_twice() {
    firstcome_fault::install_for_prove();
    let (_dir, runner) = confirmed("ok").await;
    handle(&runner, effect(&runner)).await;
    let paid = order(&runner);
    assert_eq!(paid.payment.status, PaymentStatus::Paid);
    let action = Action::PaymentLook(PaymentLook { order: ORDER, reason: None });
    let look = Command::by_node(action);
    runner.node.propose(look).await.unwrap();
    handle(&runner, effect(&runner)).await;
    assert_eq!(order(&runner).payment, paid.payment, "the money was taken once");
}

/// The sandbox can simulate a provider that does not respond. Three such payments must not open the
/// circuit breaker, which would block all other payments for up to four minutes.
#[tokio::test]
async fn sandbox_payment_with_unknown_outcome_does_not_open_the_breaker() {
    let (_dir, runner) = confirmed("unknown").await;
    for _ in 0..5 {
        handle(&runner, effect(&runner)).await;
    }
    assert_eq!(effect(&runner).attempts, 4, "a confirmation, and four looks");
}
