//! Early refusals: answered from rows that were current at most 200 ms before the command, or not
//! at all.

use std::time::{Duration, Instant};

use firstcome_domain::command::ProductCreate;
use firstcome_domain::outcome::Kind;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{Currency, Money};
use firstcome_domain::{Action, Command, Outcome, ProductId, Refusal};
use firstcome_raft::{Executed, FailureReason};
use firstcome_testing::fixture;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::oneshot;

use crate::cluster::{Cluster, command, eventually, insist, key, open_sale, order, staff};

/// The maximum age of the rows that an early refusal may be based on. See
/// docs/internals/adr/0005-early-refusal-runs-the-rules-on-a-read.md.
const AGE_MAX: Duration = Duration::from_millis(200);

/// Orders as a new buyer each time until one gets an early refusal, which shows that the node has
/// fresh rows of a sold-out sale.
async fn refused_early(cluster: &Cluster, at: usize, buyer: &mut u128) {
    eventually("an early refusal", || {
        *buyer += 1;
        let node = cluster.node(at);
        let ask = order(*buyer);
        async move { node.propose(ask).await.ok().filter(|reply| reply.early) }
    })
    .await;
}

/// A node that has lost the majority cannot confirm that its rows are current.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_without_a_quorum_does_not_refuse_an_order_as_sold_out_from_its_local_state() {
    let mut cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(0), 1).await;
    insist(&cluster.node(0), order(1)).await;
    let left = cluster.leader().await;
    let mut buyer = 1000;
    refused_early(&cluster, left, &mut buyer).await;
    cluster.stop_followers_of(left).await;
    // Rows that were confirmed before may still be used until they reach the maximum age.
    eventually("the last confirmation has expired", || async {
        (!cluster.node(left).heard_leader_within(AGE_MAX)).then_some(())
    })
    .await;
    let failure = cluster.node(left).propose(order(9999)).await.expect_err("no majority");
    assert_eq!((failure.reason, failure.executed), (FailureReason::NoQuorum, Executed::No));
}

/// Story: a stranger could have 20 invented ids per order written to the log of every node.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_for_an_unknown_sale_is_refused_without_a_log_entry() {
    let cluster = Cluster::start(3, |_| ()).await;
    for at in 0..3 {
        let mut buyer = 1000 * (1 + at as u128);
        let reply = eventually("an early refusal", || {
            buyer += 1;
            let node = cluster.node(at);
            let ask = order(buyer);
            async move { node.propose(ask).await.ok().filter(|reply| reply.early) }
        })
        .await;
        assert_eq!(reply.outcome, Outcome::Refused(Refusal::NotFound(Kind::Sale)));
    }
}

/// Rows may be up to 200 ms old, so a missing row does not prove that the product does not exist.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_for_a_just_created_product_is_never_refused_as_not_found() {
    let cluster = Cluster::start(3, |_| ()).await;
    open_sale(&cluster.node(0), 1).await;
    let leader = cluster.leader().await;
    let creator = cluster.node(leader);
    let buyer = cluster.node((leader + 1) % 3);
    for n in 1..50u128 {
        // The buyer's node has fresh rows, in which the sale is missing.
        buyer.linearize().await.expect("a leader");
        let product = ProductId::new(1000 + n);
        let create = Action::ProductCreate(ProductCreate {
            name: "cup".to_owned(),
            no_shipping: true,
            price: Money { amount: 1, currency: Currency::new("KRW").expect("three letters") },
            ..fixture::product(product, 1)
        });
        let create = Command { receipt: Some(key(2_000_000 + n)), ..command(staff(), create) };
        insist(&creator, create).await;
        let mut ask = order(n);
        if let Action::OrderCreate(order) = &mut ask.action {
            order.lines[0].target = PoolId::Product(product);
        }
        let reply = insist(&buyer, ask).await;
        assert!(matches!(reply.outcome, Outcome::Done(_)), "order {n}: {reply:?}");
    }
}

/// Story: rows counted as fresh from the moment the leader's answer arrived, however long it had
/// been on the way; what was sold in the meantime was not seen.
#[test]
fn a_delayed_read_index_response_is_not_reused_for_later_requests() {
    let runtime =
        || Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a runtime");
    let nodes: Vec<Runtime> = (0..3).map(|_| runtime()).collect();
    let handles: Vec<_> = nodes.iter().map(|runtime| runtime.handle().clone()).collect();
    runtime().block_on(async {
        // Long election timeouts, so that no election starts while the leader is paused.
        let cluster = Cluster::start_on(&handles, |options| {
            options.election_min = Duration::from_secs(2);
            options.election_max = Duration::from_secs(3);
        })
        .await;
        open_sale(&cluster.node(0), 1).await;
        insist(&cluster.node(0), order(1)).await;
        let leader = cluster.leader().await;
        let asked = (leader + 1) % 3;
        let mut buyer = 1000;
        let mut slow_rounds = 0;
        for _ in 0..20 {
            refused_early(&cluster, asked, &mut buyer).await;
            let (standing, stands) = oneshot::channel();
            let pause = handles[leader].spawn(async move {
                standing.send(()).expect("somebody listens");
                // This sleep is the injected fault: it blocks the leader's only worker thread.
                std::thread::sleep(AGE_MAX * 3);
                Instant::now()
            });
            stands.await.expect("the leader stands still");
            // Wait until the rows that were confirmed before the pause are too old.
            tokio::time::sleep(AGE_MAX).await;
            let node = cluster.node(asked);
            let reply = node.propose(order(buyer + 1_000_000)).await.expect("an outcome");
            let answered = Instant::now();
            let resumed = pause.await.expect("the leader goes on");
            assert!(matches!(reply.outcome, Outcome::Refused(Refusal::SoldOut { .. })));
            assert!(reply.early && answered >= resumed, "it waits for the leader alone");
            // On a stalled test machine the request may miss the pause. Such a round does not
            // count.
            if !node.is_current_since(resumed.checked_sub(AGE_MAX).expect("a past instant")) {
                slow_rounds += 1;
            }
            if slow_rounds == 3 {
                break;
            }
        }
        assert_eq!(slow_rounds, 3, "the rows count as fresh from the end of their confirmation");
        for node in cluster.running() {
            node.shutdown().await;
        }
    });
}
