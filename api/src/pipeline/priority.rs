//! Who comes first on a busy node.
//!
//! A page is admitted once, as a whole, and its calls of the API carry its [`Priority`] as an
//! extension of the request, which no client can send. Coming first takes a valid session, and a role
//! or an order in this node's rows.

use std::sync::Arc;

use firstcome_domain::order::row::UnpaidOrders;
use firstcome_domain::session::Session;
use firstcome_domain::{Millis, OrderId, Revision, SessionId, UserId, View as _};
use firstcome_secrets::token::access::Bearer;
use firstcome_secrets::token::refresh::RefreshToken;
use firstcome_storage::query::{Direction, OrderFilter, ReadView};

use super::{bearer, identity, polling};
use crate::app::App;
use crate::caller::{BrowserTokens, Caller};

/// For how long after an order was paid or ended its buyer still comes first, to see the result.
const AFTER_ORDER_MS: i64 = 10 * 60_000;
/// The page that confirms a new entry is the end of that click, for this long.
const AFTER_ENTRY_MS: i64 = 60_000;
/// How many of a buyer's newest orders are looked at for that.
const ORDERS_MAX: usize = 3;

/// The rank of a visit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Priority {
    /// Staff, and buyers who hold an order; one whose turn has come does.
    First(UserId),
    /// Purchases, entries and the other forms of buyers who are logged in.
    Purchase,
    /// Everybody else.
    Watcher,
}

/// Admits the visits of one node.
#[derive(Clone)]
pub struct Admission(pub(crate) Arc<App>);

impl Admission {
    /// Waits for the turn of a purchase or an entry. Holding an order is no advantage in that race, so
    /// the signature of a token is all that this hot path looks at.
    pub async fn purchase(&self, tokens: &BrowserTokens) -> Priority {
        let has_session =
            verified(&self.0, tokens).is_some() || caller_of(&self.0, tokens).await.is_some();
        self.queue_form(has_session).await
    }

    /// Waits for the turn of any other form.
    pub async fn form(&self, tokens: &BrowserTokens) -> Priority {
        let caller = caller_of(&self.0, tokens).await;
        match rank(&self.0, caller) {
            first @ Priority::First(_) => first,
            Priority::Purchase | Priority::Watcher => self.queue_form(caller.is_some()).await,
        }
    }

    /// Anybody can send forms, so those without a session wait among the watchers.
    async fn queue_form(&self, has_session: bool) -> Priority {
        let shedder = &self.0.options.shedder;
        shedder.count();
        if has_session {
            shedder.queue_purchase().await;
            Priority::Purchase
        } else {
            shedder.queue_watcher().await;
            Priority::Watcher
        }
    }

    /// Waits for the turn of a page that has to be made. `None` if it is shed.
    pub async fn page(&self, tokens: &BrowserTokens) -> Option<Priority> {
        let (app, shedder) = (&self.0, &self.0.options.shedder);
        shedder.count();
        let caller = caller_of(app, tokens).await;
        let (mut priority, mut is_shed) = (rank(app, caller), false);
        if priority == Priority::Watcher && shedder.refuses_watcher() {
            // This node may not have applied the order that the buyer has just won.
            if caller.is_some() && app.node.linearize().await.is_ok() {
                priority = rank(app, caller);
            }
            is_shed = priority == Priority::Watcher;
        }
        match priority {
            Priority::First(_) => {}
            Priority::Purchase => shedder.queue_purchase().await,
            Priority::Watcher => shedder.queue_watcher().await,
        }
        (!is_shed).then_some(priority)
    }

    /// Waits for the turn of a page from the cache, which is never refused.
    pub async fn cached_page(&self, tokens: &BrowserTokens) {
        let shedder = &self.0.options.shedder;
        shedder.count();
        if !shedder.slows_watchers() {
            return;
        }
        // No other limit counts these pages, and one order must not buy a flood of them.
        let is_first = matches!(priority_of(&self.0, tokens).await, Priority::First(user)
            if self.0.limits.check_own_reads(user).is_none_or(|it| it.refusal().is_none()));
        if !is_first {
            shedder.queue_watcher().await;
        }
    }

    /// Whether the node's threads are behind.
    pub fn is_busy(&self) -> bool {
        self.0.options.shedder.load() > 0
    }

    /// Delays the refusal of a page that was shed.
    pub async fn hold_back(&self) {
        self.0.options.shedder.hold_back().await;
    }

    /// The seconds between two polls of a page, about a sale with this opening.
    pub fn poll_seconds(&self, opens_at: Option<Millis>) -> u32 {
        polling::interval_seconds(&self.0, opens_at)
    }
}

/// The priority of a browser's reads.
pub(super) async fn priority_of(app: &App, tokens: &BrowserTokens) -> Priority {
    rank(app, caller_of(app, tokens).await)
}

fn verified(app: &App, tokens: &BrowserTokens) -> Option<Bearer> {
    let token = tokens.access.as_ref()?;
    app.keyring.follow().ok()?;
    bearer::verify(&app.keys, &app.options.issuers, token).ok()
}

async fn caller_of(app: &App, tokens: &BrowserTokens) -> Option<Caller> {
    if let Some(bearer) = verified(app, tokens)
        && let Ok(caller) = identity::caller(app, bearer, || None).await
    {
        return Some(caller);
    }
    let token = RefreshToken::parse(tokens.refresh.as_ref()?)?;
    app.keyring.follow().ok()?;
    let ring = app.keys.ring()?;
    ring.own.refresh.all().find(|(_, mac)| token.verify(mac.clone()))?;
    let id: SessionId = token.session().parse().ok()?;
    let session = app.node.read(|rows| rows.get::<Session>(id)).ok()??;
    // The one before the current token is still good for a while.
    let is_current = token.generation.saturating_add(1) >= session.generation;
    Some(identity::in_session(app, session.user, id).ok().filter(|_| is_current)?.0)
}

/// Tells the shedder of one who comes first.
fn rank(app: &App, caller: Option<Caller>) -> Priority {
    let Some(caller) = caller else { return Priority::Watcher };
    let (id, now) = (caller.id, app.node.log_time());
    let rank = app.node.read(|rows| {
        if caller.is_staff() || caller.lacks_second_factor || has_order(rows, id, now) {
            Priority::First(id)
        } else if has_just_entered(rows, id, now) {
            Priority::Purchase
        } else {
            Priority::Watcher
        }
    });
    if matches!(rank, Ok(Priority::First(_))) {
        app.options.shedder.put_first();
    }
    rank.unwrap_or(Priority::Watcher)
}

fn has_order(rows: &ReadView, user: UserId, now: Millis) -> bool {
    let first = (user, Revision::new(0), OrderId::new(0));
    let last = (user, Revision::new(u64::MAX), OrderId::new(u128::MAX));
    let own = OrderFilter { customer: Some(user), ..OrderFilter::default() };
    !rows.scan::<UnpaidOrders>(first, last, 1).is_empty() || {
        let newest = rows.orders(own, Direction::Descending, None, ORDERS_MAX).items;
        newest.iter().any(|order| now < order.row.updated.now.plus(AFTER_ORDER_MS))
    }
}

fn has_just_entered(rows: &ReadView, user: UserId, now: Millis) -> bool {
    let newest = rows.waitlist_entries(user, Some(false), Direction::Descending, None, 1).items;
    newest.first().is_some_and(|entry| now < entry.row.updated.now.plus(AFTER_ENTRY_MS))
}
