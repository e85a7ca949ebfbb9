//! The commands that a restored or recovered shop must apply before it serves anybody.

mod revocations;
mod second_factors;

use firstcome_domain::acme::Acme;
use firstcome_domain::audit::AuditEntry;
use firstcome_domain::command::{
    AcmeReport, ApiKeyRevoke, CredentialsDrop, EffectsHold, NameChange, ProductSetStatus,
    RestoreDeclare, RestorePointSet, RestoreSource, SalePause, SessionClose, WebhookUpdate,
};
use firstcome_domain::product::Product;
use firstcome_domain::restore::lost_time::is_rehearsal;
use firstcome_domain::restore::{RestorePoint, RestorePurpose, Restored, StaleData};
use firstcome_domain::sale::Sale;
use firstcome_domain::session::Session;
use firstcome_domain::shop_name::{ChangeKind, ShopNames};
use firstcome_domain::stock::{Pool, PoolId};
use firstcome_domain::test_clock::TestClock;
use firstcome_domain::webhook::Webhook;
use firstcome_domain::{
    Action, Actor, ApiKeyId, Command, Millis, ProductId, Revision, Role, SaleId, SessionId,
    View as _, WebhookId,
};
use firstcome_raft::Node;
use firstcome_storage::query::ReadView;

pub use self::revocations::{Revocations, Revoked};

/// The maximum number of sessions, API keys, sales or products that are read in one step.
const STEP_ROWS: usize = 256;

/// Returns the command that makes `name` the primary DNS name of a restored shop. Returns `None` if
/// it already is, or if the shop stores no list of names and takes its name from the settings.
pub fn use_name(rows: &ReadView, name: &str) -> Option<Command> {
    let is_needed = rows.get::<ShopNames>(())?.all.first()?.name != name;
    let change = NameChange { kind: ChangeKind::Use, name: name.to_owned(), default_url: None };
    if !is_needed {
        return None;
    }
    Some(by_staff(Action::NameChange(change)))
}

const STAFF: Actor = Actor::User { id: AuditEntry::CLUSTER, role: Role::Admin };

/// Generates the commands that make a shop safe after a restore from a backup. The commands end all
/// sessions and revoke all API keys, because some may have been revoked after the backup was made. They
/// pause open sales, and take products that have their own stock off sale, because more units may have
/// been sold since. They also suspend queued mails and calls to payment providers, which may already
/// have been carried out or cancelled.
#[derive(Clone, Copy, Debug)]
pub struct AfterRestore {
    /// The command that pauses outgoing mails and provider calls. `None` once it has been issued.
    hold: Option<EffectsHold>,
    purpose: RestorePurpose,
    origin: Origin,
    /// The next sale to check; `None` when all are done.
    sales: Next,
    products: Next,
}

/// The restore point: where the restored data branches off from the history of the original cluster.
#[derive(Clone, Copy, Debug)]
pub struct Origin {
    /// The incarnation that the data came from. Each restore or recovery starts a new incarnation of the
    /// cluster.
    pub incarnation: u32,
    /// The last log index of the original cluster that the restored data contains.
    pub revision: Revision,
    /// The current wall-clock time.
    pub now: Millis,
    /// Whether the operator chose to discard the changes made after the restore point.
    pub gives_up_the_rest: bool,
}

#[derive(Clone, Copy, Debug)]
struct Next(Option<u128>);

impl Default for Next {
    fn default() -> Self {
        Self(Some(0))
    }
}

impl Next {
    /// Moves the cursor past `last`, the id of a batch's last row. `None` ends the scan.
    fn after(&mut self, last: Option<u128>) {
        self.0 = last.and_then(|id| id.checked_add(1));
    }
}

impl AfterRestore {
    /// Creates the generator of the commands that make a shop safe after a restore from `source`. The
    /// commands delete the stored credentials of external services, unless `purpose` says that the
    /// restored shop is the real one and not a copy.
    pub fn new(source: RestoreSource, purpose: RestorePurpose, origin: Origin) -> Self {
        Self {
            hold: Some(EffectsHold { source }),
            purpose,
            origin,
            sales: Next::default(),
            products: Next::default(),
        }
    }

    /// Returns the next batch of commands that make a restored shop safe. They suspend outgoing mails
    /// and calls to payment providers, end sessions, revoke API keys, pause sales and take products off
    /// sale. Returns an empty list when done.
    pub fn next(&mut self, rows: &ReadView) -> Vec<Command> {
        if let Some(hold) = self.hold.take() {
            let mut commands =
                vec![by_staff(Action::EffectsHold(hold)), self.point(rows, hold.source)];
            commands.extend(self.disconnect(rows));
            return commands;
        }
        let ended: Vec<Command> = rows
            .rows::<Session>(SessionId::new(0), STEP_ROWS)
            .iter()
            .map(|it| Action::SessionClose(SessionClose { id: it.id, user: it.user }))
            .chain(
                rows.rows::<firstcome_domain::api_key::ApiKey>(ApiKeyId::new(0), STEP_ROWS)
                    .iter()
                    .map(|key| Action::ApiKeyRevoke(ApiKeyRevoke { id: key.id })),
            )
            .map(by_staff)
            .collect();
        if !ended.is_empty() {
            return ended;
        }
        let now = rows.applied().now;
        while let Some(from) = self.sales.0 {
            let sales = rows.rows::<Sale>(SaleId::new(from), STEP_ROWS);
            self.sales.after(sales.last().map(|sale| sale.id.get()));
            let open = sales.iter().filter(|sale| !sale.paused && !sale.is_over(now));
            let pause = |id| Action::SalePause(SalePause { id, if_version: None });
            let pauses: Vec<Command> = open.map(|sale| by_staff(pause(sale.id))).collect();
            if !pauses.is_empty() {
                return pauses;
            }
        }
        while let Some(from) = self.products.0 {
            let products = rows.rows::<Product>(ProductId::new(from), STEP_ROWS);
            self.products.after(products.last().map(|product| product.id.get()));
            let has_units = |id| {
                let pool = rows.get::<Pool>(PoolId::Product(id));
                pool.is_some_and(|pool| pool.balances.available > 0)
            };
            let offered = products.iter().filter(|it| !it.discontinued && has_units(it.id));
            let withdraw = |id, if_version| {
                Action::ProductSetStatus(ProductSetStatus { id, if_version, discontinued: true })
            };
            let withdrawn: Vec<Command> =
                offered.map(|it| by_staff(withdraw(it.id, it.row.version))).collect();
            if !withdrawn.is_empty() {
                return withdrawn;
            }
        }
        Vec::new()
    }

    /// Returns the command that records the point in the shop's history to which it was restored.
    fn point(&self, rows: &ReadView, source: RestoreSource) -> Command {
        let Origin { incarnation, revision, now, gives_up_the_rest } = self.origin;
        let ahead_ms = rows.get::<TestClock>(()).map_or(0, |clock| clock.ahead_ms);
        let lost_until = now.plus(ahead_ms).max(rows.applied().now);
        // If this data was once rolled back to an older state, `shared_until` is the last log index that
        // it has in common with the log in the backup bucket. The restore point must not be later,
        // because the two logs differ from there on.
        let shared_until = rows.get::<StaleData>(()).and_then(|it| it.shared_until);
        // A cluster that is recovered from a surviving node is still the same shop. So if it was a test
        // copy for a rehearsal, it stays one.
        let stays_copy = source == RestoreSource::Survivor && is_rehearsal(rows);
        let point = RestorePoint {
            base: Some((incarnation, shared_until.map_or(revision, |it| it.min(revision)))),
            lost_until,
            given_up_until: gives_up_the_rest.then_some(lost_until),
            is_rehearsal: stays_copy || self.purpose == RestorePurpose::Rehearsal,
            accepted: rows.get::<RestorePoint>(()).map_or_default(|it| it.accepted.clone()),
        };
        Command::by_node(Action::RestorePointSet(RestorePointSet(point)))
    }

    /// Returns the commands that delete the restored cluster's invitations for new hosts and its ACME
    /// account, and record why it was restored. If it is a copy and not the real shop, they also delete
    /// the stored credentials of external services. In a copy for a rehearsal, they also stop
    /// certificate orders and disable webhooks.
    fn disconnect(&self, rows: &ReadView) -> Vec<Command> {
        let purpose = self.purpose;
        let mut commands = Vec::new();
        // `CredentialsDrop` pauses certificate orders by setting a flag in the `Acme` row, so create
        // that row if it is missing.
        if purpose == RestorePurpose::Rehearsal && rows.get::<Acme>(()).is_none() {
            let why = "a restored copy orders no certificate".to_owned();
            commands.push(Command::by_node(Action::AcmeReport(AcmeReport::Waiting(why))));
        }
        let keeps_connections = purpose == RestorePurpose::RealShop;
        commands.push(by_staff(Action::CredentialsDrop(CredentialsDrop { keeps_connections })));
        commands.push(Command::by_node(Action::RestoreDeclare(RestoreDeclare { purpose })));
        if purpose == RestorePurpose::Rehearsal {
            let webhooks = rows.rows::<Webhook>(WebhookId::new(0), usize::MAX);
            commands.extend(webhooks.iter().filter(|it| it.disabled.is_none()).map(|it| {
                let id = it.id;
                let if_version = it.row.version;
                let enabled = Some(false);
                let update = WebhookUpdate { id, if_version, url: None, events: None, enabled };
                by_staff(Action::WebhookUpdate(update))
            }));
        }
        commands
    }
}

/// Returns whether the shop was restored and no operator has reopened it yet. Also returns `true` if the
/// state cannot be read.
fn is_restored(node: &Node) -> bool {
    !matches!(node.read(|rows| rows.get::<Restored>(())), Ok(None))
}

/// Returns whether admins may be mailed about alarms. A restored shop that has not been reopened yet may
/// send such mails only if it was restored as the real shop, and not as a copy.
pub(crate) fn may_mail_alarms(node: &Node) -> bool {
    let purpose = || node.read(|rows| rows.get::<RestorePurpose>(())).ok().flatten();
    !is_restored(node) || purpose().as_deref() == Some(&RestorePurpose::RealShop)
}

const fn by_staff(action: Action) -> Command {
    Command::new(STAFF, action)
}
