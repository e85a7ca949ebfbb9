//! A restored shop sends no refunds, mails or webhooks until an admin reopens it.

use std::sync::Arc;

use firstcome_api::ApiOptions;
use firstcome_domain::command::{EffectsHold, RestoreSource};
use firstcome_domain::{Action, Actor, Command, Role, UserId};
use firstcome_services::payment::Providers;
use serde_json::json;

use crate::provider::Provider;
use crate::reconciliation::{next_morning, reconcile, report, text};
use crate::site::{Reply, Site};
use crate::toss::{becomes, cancel, choose, pay, read};
use crate::webhooks::{self, Receiver};

async fn hold(site: &Site) {
    let actor = Actor::User { id: UserId::new(0), role: Role::Admin };
    let action = Action::EffectsHold(EffectsHold { source: RestoreSource::Backup });
    site.node.propose(Command::new(actor, action)).await.unwrap();
}

async fn reopen(site: &Site, token: &str, force: bool) -> Reply {
    site.post("/v1/cluster/reopenings").token(token).json(&json!({ "force": force })).send().await
}

#[tokio::test]
async fn a_shop_restored_from_backup_sends_no_refund_or_notification_until_an_admin_reopens_it() {
    let toss = Provider::toss().await;
    let payments = Arc::new(Providers::new(&toss.options()).unwrap());
    let site = Site::start_with(ApiOptions { payments, ..webhooks::options() }).await;
    let day = next_morning(&site).await;
    let receiver = Receiver::start("200 OK").await;
    webhooks::create(&site, &receiver.url(), &["order.canceled"]).await;
    let order = site.order(1, "o", &site.sale(3, 1).await, 1).send().await.is(201);
    let payment = choose(&site, &order, "c").await;
    pay(&site, &toss, &payment, "p").await.is(200);

    hold(&site).await;
    cancel(&site, &order).await;
    let code = json!({ "email": "kim@example.com" });
    site.post("/v1/auth/email-verifications").json(&code).send().await.is(202);
    // The first report is automatic. Waiting for a second gives every worker several chances to
    // run.
    report(&site, day).await;
    reconcile(&site, &text(day), "toss").send().await.is(201);
    report(&site, day).await;
    let is_refunded = read(&site, &payment).await["status"] == "refunded";
    assert_eq!((is_refunded, site.mails().len(), receiver.got(0).await.len()), (false, 0, 0));

    assert_eq!(reopen(&site, &site.operator(), false).await.status, 403);
    for _ in 0..2 {
        assert_eq!(reopen(&site, &site.admin(), false).await.status, 200);
    }
    becomes(&site, &payment, "refunded").await;
    site.mailed(|_| Some(())).await;
    let got: Vec<_> = receiver.got(2).await.iter().map(webhooks::Got::json).collect();
    assert_eq!(
        [&got[0]["type"], &got[0]["data"]["reason"], &got[1]["type"]],
        ["webhook.events_missed", "restored", "order.canceled"]
    );
    assert!(got[0]["data"]["restored_to"].is_string());
}

/// Story: the buyer got 504 after eight seconds, with a text that blamed the provider.
#[tokio::test]
async fn payment_confirmations_are_refused_after_a_restore_until_the_shop_is_reopened() {
    let toss = Provider::toss().await;
    let payments = Arc::new(Providers::new(&toss.options()).unwrap());
    let site = Site::start_with(ApiOptions { payments, ..ApiOptions::default() }).await;
    let order = site.order(1, "o", &site.sale(3, 1).await, 1).send().await.is(201);
    let payment = choose(&site, &order, "c").await;
    hold(&site).await;
    pay(&site, &toss, &payment, "p").await.is_problem(409, "shop_closed");
    assert_eq!(reopen(&site, &site.admin(), true).await.status, 200);
    pay(&site, &toss, &payment, "p").await.is(200);
}

#[tokio::test]
async fn a_restored_shop_that_cannot_reconcile_its_payments_can_only_be_reopened_by_force() {
    let toss = Provider::toss().await;
    let mut unreachable = toss.options();
    unreachable.toss.url = "http://127.0.0.1:1".parse().unwrap();
    let payments = Arc::new(Providers::new(&unreachable).unwrap());
    let site = Site::start_with(ApiOptions { payments, ..ApiOptions::default() }).await;
    hold(&site).await;
    reopen(&site, &site.admin(), false).await.is_problem(409, "cluster_change_rejected");
    assert_eq!(reopen(&site, &site.admin(), true).await.status, 200);
    assert_eq!(site.node.poll_members().await.restored_to, None);
}
