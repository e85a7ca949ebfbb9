//! Staff: messages to the customers of a sale or a product.

use std::collections::BTreeSet;
use std::time::Duration;

use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::message::{AudienceBody, MessageBody, MessageTest, NewMessage};
use firstcome_api_types::op;
use firstcome_domain::command::{MessageSend, MessageStop};
use firstcome_domain::mailing::{Mailing, people};
use firstcome_domain::order::{Line, Status};
use firstcome_domain::stock::{Pool, PoolId};
use firstcome_domain::user::User;
use firstcome_domain::{Action, Done, MessageId, Outcome, View};
use firstcome_secrets::account::UnlockedAccount;
use firstcome_storage::query::{Direction, OrderFilter};
use uuid::Uuid;

use crate::openapi::spec::KeyRule;
use crate::pipeline::call::{Call, PageRequest, unexpected};
use crate::problem::{Code, Problem};
use crate::request::fields::Fields;
use crate::request::language;
use crate::request::paging::ListName;
use crate::response::success::ApiResponse;
use crate::route::cluster::checklist::{mailer, tested};
use crate::route::table::routes;

/// The number of orders read per page while scanning for a message's recipients.
const PAGE_ROWS: usize = 200;

routes! {
    with { tag: "staff: messages", permission: SalesWrite, budget: Admin }

    /// Mails a text to the buyers of a sale, to the people on its waitlist, or to both. Each person gets
    /// it once.
    send_sale_message { codes: &[IdInUse] } => |call| send(call, OF_SALE);

    /// Mails a text to the customers of a product, its variants and all its sales.
    send_product_message { codes: &[IdInUse] } => |call| send(call, OF_PRODUCT);

    /// Lists the bulk messages that staff have written, with their texts, newest first by default.
    list_messages { sortable: true } => list;

    /// Stops a message that is being sent. Its mails that are still in the outbox are dropped.
    stop_message { body_optional: true, codes: &[MessageSent] } => stop;

    /// Returns a message's sending progress.
    get_message => get;

    /// Sends a message to the caller's own address at once, and returns what the mail server said.
    test_message { key: KeyRule::Stored, status: 200 } => test;

    /// Counts the possible recipients of a message about a sale. Reads all of its orders.
    get_sale_audience { time_max: Duration::from_mins(1) } => |call| audience(call, OF_SALE);

    /// Counts the possible recipients of a message about a product. Includes its variants and
    /// sales, and reads all of their orders.
    get_product_audience { time_max: Duration::from_mins(1) } => |call| audience(call, OF_PRODUCT);
}

/// A function that parses the sale or product id in a request's path.
type Target = fn(&Call) -> Result<PoolId, Problem>;

const OF_SALE: Target = |call| call.id().map(PoolId::Sale);
const OF_PRODUCT: Target = |call| call.id().map(PoolId::Product);

/// Normalises and validates a message's subject and text, and returns them in that order.
fn checked(subject: &str, text: &str) -> Result<(String, String), Problem> {
    let mut fields = Fields::default();
    let subject = fields.tidy("/subject", subject, false);
    let text = fields.tidy("/text", &text.replace("\r\n", "\n"), true);
    fields
        .finish_with(MessageSend::check(&subject, &text), "subject text")
        .map(|()| (subject, text))
}

async fn send(call: Call, target: Target) -> Result<ApiResponse, Problem> {
    let target = target(&call)?;
    let NewMessage { to, subject, text } = call.json()?;
    let (subject, text) = checked(&subject, &text)?;
    let id = MessageId::new(Uuid::now_v7().as_u128());
    let message = MessageSend { id, target, to: to.into(), subject, text };
    act(&call, Action::MessageSend(message)).await
}

async fn stop(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.id()?;
    let EmptyBody {} = call.json()?;
    act(&call, Action::MessageStop(MessageStop { id })).await
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let PageRequest { list, direction, after, limit } =
        call.page_of(ListName::new("messages"), &[])?;
    let read = call.read(|view| view.messages(direction, after, limit)).await?;
    let items: Vec<_> = read.value.items.iter().map(|it| MessageBody::of(it)).collect();
    call.page(&list, &items, read.value.next.as_ref(), read.revision)
}

async fn act(call: &Call, action: Action) -> Result<ApiResponse, Problem> {
    let reply = call.propose(action).await?;
    let Outcome::Done(Done::Message(mailing)) = &reply.outcome else {
        return Err(unexpected(&reply));
    };
    let answer = call.wrote(&MessageBody::of(mailing), &reply)?;
    Ok(answer.located(format!("/v1/admin/messages/{}", mailing.id)))
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.path_id.parse::<MessageId>().ok();
    let read = call.read(|view| view.get::<Mailing>(id?)).await?;
    let message = read.value.ok_or_else(|| Problem::new(Code::NotFound))?;
    call.shown(&MessageBody::of(&message), read.revision)
}

async fn test(call: Call) -> Result<ApiResponse, Problem> {
    let MessageTest { subject, text } = call.json()?;
    let message = checked(&subject, &text)?;
    let caller = call.caller()?.id;
    let (user, shop) = call.read_applied(|view| (view.get::<User>(caller), view.shop()))?.value;
    let account = user.as_ref().and_then(|user| UnlockedAccount::of(&call.app.keys, user).ok()?);
    let to = account.and_then(|account| account.email().ok()).ok_or_else(|| {
        Problem::field(
            "",
            "account_required",
            "a test goes to the address of the caller's account, and this token has none",
        )
    })?;
    let locale = language::negotiate(&call.headers);
    tested(&call, mailer(&call)?.test_message(to.as_str(), locale, &shop.profile, message)).await
}

async fn audience(call: Call, target: Target) -> Result<ApiResponse, Problem> {
    let target = target(&call)?;
    let read = call.read(|view| {
        let pools =
            people::pools_of(view, target).ok_or_else(|| Problem::new(Code::NotFound))?.into_iter();
        Ok::<u64, Problem>(
            pools.filter_map(|id| view.get::<Pool>(id)).map(|it| u64::from(it.waiting)).sum(),
        )
    });
    let read = read.await?;
    let mut body =
        AudienceBody { object: "audience".into(), line: read.value?, ..AudienceBody::default() };
    let filter = match target {
        PoolId::Sale(_) => OrderFilter { pool: Some(target), ..OrderFilter::default() },
        PoolId::Product(id) => OrderFilter { product: Some(id), ..OrderFilter::default() },
    };
    let is_ours = |line: &Line| match target {
        PoolId::Sale(_) => line.is_from(target),
        PoolId::Product(id) => line.is_of(id),
    };
    let level = call.app.node.level();
    let mut buyers = BTreeSet::new();
    let mut called_off = BTreeSet::new();
    let mut after = None;
    loop {
        let page =
            call.read_applied(|view| view.orders(filter, Direction::Ascending, after, PAGE_ROWS))?;
        for order in &page.value.items {
            let has = |holds: &dyn Fn(&Line) -> bool| {
                order.lines.iter().any(|it| is_ours(it) && holds(it))
            };
            body.buyers += u64::from(
                has(&|it| people::is_buyer(order, it, level)) && buyers.insert(order.customer),
            );
            body.called_off +=
                u64::from(has(&|it| it.extra.is_called_off) && called_off.insert(order.customer));
            body.unshipped_orders += u64::from(has(&|it| people::is_with_shop(order, it, level)));
            body.handed_over_orders +=
                u64::from(order.is_handed_over() && has(&|it| it.units_left() > 0));
            body.unpaid_mixed_orders += u64::from(
                order.status == Status::PaymentPending && !order.lines.iter().all(is_ours),
            );
        }
        after = page.value.next.filter(|next| next.ticket <= read.revision);
        if after.is_none() {
            return call.shown(&body, read.revision);
        }
        tokio::task::yield_now().await;
    }
}
