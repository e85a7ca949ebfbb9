//! What buyers do with an order: most pay, some are declined, some leave and never pay.

use std::time::Instant;

use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::payment::{Confirmation, NewPayment};
use firstcome_api_types::problem::ProblemBody;

use super::plan::Intent;
use super::sale::Sale;
use crate::connection::Post;
use crate::retry_client::{Response, RetryClient};

/// How often a customer may try to pay (the setting `pay_attempts`).
const ATTEMPTS: u64 = 3;

/// Does with an order what the buyer intends.
pub(super) async fn settle(
    sale: &Sale,
    client: &mut RetryClient,
    buyer: usize,
    order: &OrderBody,
    deadline: Instant,
) {
    let settled = match sale.intent(buyer) {
        Intent::Pay => pay(sale, client, buyer, order, deadline).await,
        Intent::BeDeclined => be_declined(sale, client, buyer, order, deadline).await,
        Intent::Abandon => {
            sale.tally.borrow_mut().abandoned += 1;
            Ok(())
        }
    };
    if let Err(told) = settled {
        let complaint = format!("paying for {} got {told}", order.id);
        sale.tally.borrow_mut().violations.push(complaint);
    }
}

async fn pay(
    sale: &Sale,
    client: &mut RetryClient,
    buyer: usize,
    order: &OrderBody,
    deadline: Instant,
) -> Result<(), String> {
    choose(sale, client, buyer, order, "ok", deadline).await?;
    let paid = confirm(sale, client, buyer, order, 1, deadline).await?;
    if paid.status != 200 {
        return Err(format!("{}: {}", paid.label(), paid.body));
    }
    sale.tally.borrow_mut().paid.insert(order.id.clone(), order.total.amount);
    Ok(())
}

async fn be_declined(
    sale: &Sale,
    client: &mut RetryClient,
    buyer: usize,
    order: &OrderBody,
    deadline: Instant,
) -> Result<(), String> {
    choose(sale, client, buyer, order, "declined", deadline).await?;
    for attempt in 1..=ATTEMPTS {
        let declined = confirm(sale, client, buyer, order, attempt, deadline).await?;
        if declined.status != 402 {
            return Err(format!("{}, although the card is declined", declined.label()));
        }
        let status = declined.parse().and_then(|problem: ProblemBody| problem.order_status);
        if status.as_deref() == Some("payment_failed") {
            sale.tally.borrow_mut().declined += 1;
            return Ok(());
        }
    }
    Err(format!("{ATTEMPTS} declines, and the order still holds its units"))
}

/// Chooses the sandbox, where `token` says what will happen.
async fn choose(
    sale: &Sale,
    client: &mut RetryClient,
    buyer: usize,
    order: &OrderBody,
    token: &str,
    deadline: Instant,
) -> Result<(), String> {
    let id = &order.id;

    let body = NewPayment { provider: "sandbox".to_owned(), token: Some(token.to_owned()) };
    let post = Post::of("firstcome", op::create_payment(id, &body));
    let chosen = send(sale, client, buyer, &post, &format!("choose-{id}"), deadline).await?;
    if chosen.status == 201 { Ok(()) } else { Err(format!("{}: {}", chosen.label(), chosen.body)) }
}

/// Has the provider take the exact total.
async fn confirm(
    sale: &Sale,
    client: &mut RetryClient,
    buyer: usize,
    order: &OrderBody,
    attempt: u64,
    deadline: Instant,
) -> Result<Response, String> {
    let body =
        Confirmation { amount: order.total.amount, payment_key: None, provider_order_id: None };
    let post = Post::of("firstcome", op::confirm_payment(&order.payment.id, &body));
    let key = format!("pay-{}-{attempt}", order.id);
    send(sale, client, buyer, &post, &key, deadline).await
}

async fn send(
    sale: &Sale,
    client: &mut RetryClient,
    buyer: usize,
    post: &Post,
    key: &str,
    deadline: Instant,
) -> Result<Response, String> {
    let token = sale.buyers.get(buyer).map_or("", |buyer| &buyer.token);
    let sent = client.post(buyer, post, token, key, deadline).await;
    sent.map_err(|_| "no definite response".to_owned())
}
