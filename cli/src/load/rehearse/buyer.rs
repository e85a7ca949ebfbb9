//! The buyers. All create their accounts at once; when the last one is done, the sale opens.
//! Before a draw, all enter first.
//!
//! A buyer does not pause to read or type, and stops at the first stage that fails.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use firstcome_api_types::auth::{CodeRequest, EmailRequest, LoginRequest, SignUpRequest};
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::payment::{CheckoutBody, NewPayment, PaymentBody};
use firstcome_api_types::session::{TokensBody, VerificationBody};
use firstcome_api_types::waitlist::WaitlistEntryBody;
use serde::Serialize;
use serde::de::IgnoredAny;
use tokio::sync::Barrier;
use tokio::task::{JoinError, JoinSet};

use super::checks::Winner;
use super::nodes::{Nodes, Response};
use super::plan::{Opening, Plan};
use super::provider::Provider;
use super::sale::Sale;
use super::smtp::{MailServer, address_of};
use super::timeline::{Stage, Timeline};
use crate::load::connection::Post;
use crate::load::requests;

const PASSWORD: &str = "a lamp for the rehearsal";

/// What all buyers share.
pub(super) struct Crowd {
    pub(super) plan: Rc<Plan>,
    pub(super) sale: Sale,
    pub(super) provider: Rc<Provider>,
    pub(super) mail: Rc<MailServer>,
    pub(super) timeline: Timeline,
    nodes: Nodes,
    /// Used with `--together`.
    confirming: Barrier,
    winners: RefCell<Vec<Winner>>,
}

impl Crowd {
    pub(super) fn new(
        plan: Rc<Plan>,
        sale: Sale,
        nodes: Nodes,
        provider: Rc<Provider>,
        mail: Rc<MailServer>,
    ) -> Self {
        Self {
            timeline: Timeline::new(&plan),
            confirming: Barrier::new(plan.buyers),
            winners: RefCell::default(),
            plan,
            sale,
            provider,
            mail,
            nodes,
        }
    }

    /// The buyers who were told that they have a unit.
    pub(super) fn winners(&self) -> Vec<Winner> {
        self.winners.borrow().clone()
    }
}

/// Runs all buyers to their end. With `tokens`, one for each, they need no accounts.
pub(super) async fn run_all(
    crowd: Rc<Crowd>,
    tokens: Option<Vec<String>>,
) -> Result<(), JoinError> {
    let mut tokens = tokens.into_iter().flatten();
    let mut buyers = JoinSet::new();
    for number in 0..crowd.plan.buyers {
        buyers.spawn_local(Buyer { crowd: Rc::clone(&crowd), number, token: tokens.next() }.run());
    }
    while let Some(finished) = buyers.join_next().await {
        finished?;
    }
    Ok(())
}

struct Buyer {
    crowd: Rc<Crowd>,
    number: usize,
    token: Option<String>,
}

/// An order that can be paid for.
struct Checkout {
    /// Its place among the winners.
    winner: usize,
    order_id: String,
    /// As the API shows it.
    payment_id: String,
    amount: i64,
    form: CheckoutBody,
}

impl Buyer {
    async fn run(mut self) {
        if self.token.is_none() {
            self.token = self.create_account().await;
        }
        let order_id = match self.crowd.plan.opening {
            Opening::FirstCome => self.race().await,
            Opening::Draw => self.try_luck().await,
        };
        let checkout = match order_id {
            Some(order_id) => self.check_out(order_id).await,
            None => None,
        };
        if self.crowd.plan.together {
            self.crowd.confirming.wait().await;
        }
        let Some(checkout) = checkout else { return };
        let timeline = &self.crowd.timeline;
        let is_paid = timeline.pass(Stage::Payment, self.pay(&checkout)).await.is_some();
        if is_paid && self.crowd.plan.has_accounts {
            timeline.pass(Stage::Mail, self.crowd.mail.confirmation(self.number)).await;
        }
    }

    /// Returns an access token.
    async fn create_account(&self) -> Option<String> {
        let (timeline, email) = (&self.crowd.timeline, address_of(self.number));
        let code = timeline.pass(Stage::Code, self.get_code(&email)).await?;
        timeline.pass(Stage::SignUp, self.sign_up(&email, &code)).await?;
        timeline.pass(Stage::Login, self.log_in(&email)).await
    }

    async fn get_code(&self, email: &str) -> Result<String, String> {
        let body = EmailRequest { email: email.to_owned() };
        let response = self.post(Stage::Code, "/v1/auth/email-verifications", &body).await;
        // 429 means that an attempt whose response was lost has sent the code.
        if response.status != 429 {
            response.ok::<IgnoredAny>()?;
        }
        self.crowd.mail.code(self.number).await
    }

    async fn sign_up(&self, email: &str, code: &str) -> Result<IgnoredAny, String> {
        let (path, body) = (
            "/v1/auth/email-verifications/confirm",
            CodeRequest { email: email.to_owned(), code: code.to_owned() },
        );
        let verified: VerificationBody<'_> = self.post(Stage::SignUp, path, &body).await.ok()?;
        let account = SignUpRequest {
            email: email.to_owned(),
            password: PASSWORD.to_owned().into(),
            name: format!("Buyer {}", self.number),
            phone: "01000000000".to_owned(),
            verification_token: verified.verification_token.into_owned(),
            address: None,
            terms_version: None,
        };
        self.post(Stage::SignUp, "/v1/auth/sign-up", &account).await.ok()
    }

    async fn log_in(&self, email: &str) -> Result<String, String> {
        let body = LoginRequest {
            email: email.to_owned(),
            password: PASSWORD.to_owned().into(),
            device_token: None,
            code: None,
        };
        let session: TokensBody = self.post(Stage::Login, "/v1/auth/login", &body).await.ok()?;
        Ok(session.access_token)
    }

    /// Orders at the opening. Returns the id of the order.
    async fn race(&self) -> Option<String> {
        let Crowd { plan, sale, timeline, .. } = &*self.crowd;
        sale.opening.wait(plan.reaction(self.number)).await;
        self.token.as_ref()?;
        timeline.pass(Stage::Order, self.order()).await?
    }

    /// Enters the draw, and waits for its result. Returns the id of the order.
    async fn try_luck(&self) -> Option<String> {
        let Crowd { plan, sale, timeline, .. } = &*self.crowd;
        sale.entering.wait(plan.reaction(self.number)).await;
        let has_token = self.token.is_some();
        let entry_id =
            if has_token { timeline.pass(Stage::Entry, self.enter()).await } else { None };
        sale.opening.wait(Duration::ZERO).await;
        timeline.pass(Stage::Order, self.result(&entry_id?)).await?
    }

    /// Returns the id of the entry.
    async fn enter(&self) -> Result<String, String> {
        self.crowd.sale.announce().await?;
        let path = format!("/v1/sales/{}/waitlist-entries", self.crowd.sale.id);
        let entry: WaitlistEntryBody =
            self.post(Stage::Entry, &path, &requests::entry()).await.ok()?;
        entry.draw.map(|_| entry.id).ok_or_else(|| "entered after the opening".to_owned())
    }

    /// Returns the id of the order that an entry became, or `None` if it still waits.
    async fn result(&self, entry_id: &str) -> Result<Option<String>, String> {
        let Crowd { sale, nodes, timeline, .. } = &*self.crowd;
        sale.serve().await?;
        let path = format!("/v1/waitlist-entries/{entry_id}");
        let token = self.token.as_deref().unwrap_or_default();
        let retried = |reason: &str| timeline.retried(Stage::Order, reason);
        let entry: WaitlistEntryBody = nodes.get(self.number, &path, token, retried).await.ok()?;
        entry.reason.map_or(Ok(entry.order_id), |why| Err(format!("the entry ended: {why}")))
    }

    async fn check_out(&self, order_id: String) -> Option<Checkout> {
        let timeline = &self.crowd.timeline;
        let winner = self.crowd.winners.borrow().len();
        let won = Winner { buyer: self.number, order_id: order_id.clone(), ..Winner::default() };
        self.crowd.winners.borrow_mut().push(won);
        timeline.pass(Stage::Checkout, self.choose_provider(winner, order_id)).await
    }

    /// Returns the id of the order, or `None` if it is sold out.
    async fn order(&self) -> Result<Option<String>, String> {
        let body = requests::order(&self.crowd.sale.id);
        let response = self.post(Stage::Order, "/v1/orders", &body).await;
        if response.label() == "409 sold_out" {
            return Ok(None);
        }
        response.ok().map(|order: OrderBody| Some(order.id))
    }

    async fn choose_provider(&self, winner: usize, order_id: String) -> Result<Checkout, String> {
        let path = format!("/v1/orders/{order_id}/payments");
        let body = NewPayment { provider: self.crowd.plan.preset.key().to_owned(), token: None };
        let payment: PaymentBody = self.post(Stage::Checkout, &path, &body).await.ok()?;
        let form =
            payment.checkout.ok_or("the hold ended before the provider's form could be shown")?;
        Ok(Checkout {
            winner,
            order_id,
            payment_id: payment.id,
            amount: payment.amount.amount,
            form,
        })
    }

    async fn pay(&self, checkout: &Checkout) -> Result<IgnoredAny, String> {
        let confirmation =
            self.crowd.provider.authorize(&checkout.order_id, checkout.amount, &checkout.form)?;
        let path = format!("/v1/payments/{}/confirmations", checkout.payment_id);
        let response = self.post(Stage::Payment, &path, &confirmation).await;
        if let Some(winner) = self.crowd.winners.borrow_mut().get_mut(checkout.winner) {
            winner.was_told_paid = response.status == 200;
            winner.was_told_declined = response.status == 402;
        }
        response.ok()
    }

    /// Sends a request, and repeats it with the same key until the response is definite.
    async fn post(&self, stage: Stage, path: &str, body: &impl Serialize) -> Response {
        let mut post = Post::json("firstcome", path, body)
            .header("Accept-Language", "en")
            .header("Idempotency-Key", &uuid::Uuid::now_v7().to_string());
        if let Some(token) = &self.token {
            post = post.header("Authorization", &format!("Bearer {token}"));
        }
        let retried = |reason: &str| self.crowd.timeline.retried(stage, reason);
        self.crowd.nodes.post(self.number, &post, retried).await
    }
}
