//! What buyers see of a sale as it happens: one look at the rows for all who watch it.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use firstcome_api_types::sale::{SaleContext, phase, stock};
use firstcome_api_types::stock::StockBody;
use firstcome_api_types::words::phase_word;
use firstcome_api_types::{rfc3339, words};
use firstcome_domain::product::Product;
use firstcome_domain::sale::{Phase, Sale};
use firstcome_domain::stock::{Pool, PoolId};
use firstcome_domain::{Revision, SaleId, View as _};
use firstcome_raft::Node;
use parking_lot::Mutex;
use serde::Serialize;
use tokio::sync::watch;
use utoipa::ToSchema;

/// How often a watched sale is looked at: what happens in between is told as one change.
const PERIOD: Duration = Duration::from_millis(250);

/// A crowd is told of new stock figures less often, so that it leaves the CPU to those who buy: a
/// thousand events a second, but each watcher at least every five seconds.
fn stock_period(watchers: usize) -> Duration {
    Duration::from_millis(watchers.min(5000) as u64)
}

/// What buyers see of a sale.
#[derive(Clone, PartialEq, Debug, Serialize, ToSchema)]
#[schema(as = SaleNews)]
pub(crate) struct SaleNews {
    /// `sal_...`
    sale_id: String,
    #[schema(value_type = words::SaleState)]
    state: &'static str,
    /// When it opens: staff may still put it off.
    opens_at: String,
    /// As far as the sale discloses it.
    stock: StockBody,
}

/// A sale at a revision.
#[derive(Clone, Debug)]
pub(crate) struct Seen {
    pub(crate) revision: Revision,
    pub(crate) phase: Phase,
    pub(crate) news: SaleNews,
}

type Sender = Arc<watch::Sender<Seen>>;

/// The sales that somebody watches.
#[derive(Clone, Default)]
pub(crate) struct Feed {
    watched: Arc<Mutex<HashMap<SaleId, Sender>>>,
}

impl Feed {
    /// Watches a sale; `None` if there is none. The first value is how it is now.
    pub(crate) fn watch(&self, node: &Node, id: SaleId) -> Option<watch::Receiver<Seen>> {
        let mut watched = self.watched.lock();
        if let Some(sender) = watched.get(&id) {
            return Some(sender.subscribe());
        }
        let (sender, receiver) = watch::channel(look(node, id)?);
        let sender = Arc::new(sender);
        watched.insert(id, Arc::clone(&sender));
        tokio::spawn(self.clone().follow(node.clone(), id, sender));
        Some(receiver)
    }

    /// Looks at a sale as long as somebody watches it.
    async fn follow(self, node: Node, id: SaleId, sender: Sender) {
        let (mut looked_at, mut told_at) = (Revision::default(), Instant::now());
        loop {
            tokio::time::sleep(PERIOD).await;
            {
                let mut watched = self.watched.lock();
                if sender.receiver_count() == 0 {
                    watched.remove(&id);
                    return;
                }
            }
            let applied = node.applied().revision;
            if applied == looked_at {
                continue;
            }
            let Some(seen) = look(&node, id) else { continue };
            let can_wait = seen.phase == Phase::Open && sender.borrow().phase == Phase::Open;
            if can_wait && told_at.elapsed() < stock_period(sender.receiver_count()) {
                continue;
            }
            (looked_at, told_at) = (applied, Instant::now());
            sender.send_if_modified(|last| {
                let is_news = last.news != seen.news;
                if is_news {
                    *last = seen;
                }
                is_news
            });
        }
    }
}

/// A sale as the public sees it now.
fn look(node: &Node, id: SaleId) -> Option<Seen> {
    let now = node.log_time();
    let seen = node.read(|view| {
        let sale = view.get::<Sale>(id)?;
        let pool = view.get::<Pool>(PoolId::Sale(id))?;
        let discontinued = view.get::<Product>(sale.product).is_some_and(|row| row.discontinued);
        let context = SaleContext { sale: &sale, pool: &pool, discontinued, now, staff: false };
        let phase = phase(&context);
        let news = SaleNews {
            sale_id: id.to_string(),
            state: phase_word(phase),
            opens_at: rfc3339::format(sale.opens_at),
            stock: stock(&context),
        };
        Some(Seen { revision: view.applied().revision.unwrap_or_default(), phase, news })
    });
    seen.ok()?
}

/// What a change of a sale is called.
pub(crate) const fn name(before: Option<Phase>, now: Phase) -> &'static str {
    let Some(before) = before else { return "stock.changed" };
    match (before, now) {
        (Phase::Closed, Phase::Closed)
        | (Phase::Discontinued, Phase::Discontinued)
        | (Phase::Paused, Phase::Paused)
        | (Phase::Scheduled, Phase::Scheduled)
        | (Phase::SoldOut, Phase::SoldOut)
        | (Phase::Open, Phase::Open) => "stock.changed",
        (_, Phase::Closed | Phase::Discontinued) => "sale.closed",
        (_, Phase::Paused) => "sale.paused",
        (_, Phase::SoldOut) => "sale.sold_out",
        (Phase::SoldOut, Phase::Open) => "sale.available_again",
        (Phase::Paused, Phase::Open | Phase::Scheduled) => "sale.resumed",
        (_, Phase::Open) => "sale.opened",
        (_, Phase::Scheduled) => "sale.updated",
    }
}
