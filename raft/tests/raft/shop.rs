//! The `Application` for these tests. It behaves like `firstcome_services::application::Shop`, but
//! does no housekeeping.

use firstcome_domain::command::{
    AutomaticChange, ClusterChange, ClusterRequest, FeatureLevelRaise, RaiseExtra, Tick,
};
use firstcome_domain::kernel::version::{Level, RELEASE};
use firstcome_domain::product::Product;
use firstcome_domain::test_clock::TestClock;
use firstcome_domain::{
    Action, Actor, Command, Done, Millis, Outcome, Role, UserId, View as _, early_refusal,
};
use firstcome_raft::{Application, EarlyAnswer};
use firstcome_storage::query::ReadView;

use crate::cluster::{PRODUCT, command};

#[derive(Clone, Copy)]
pub(crate) struct Shop;

const TICK: Command = Command::by_node(Action::Tick(Tick));

impl Application for Shop {
    fn answer_early(
        &self,
        command: &Command,
        rows: &ReadView,
        clock: Option<Millis>,
    ) -> Option<EarlyAnswer> {
        let refusal = early_refusal(rows, command, rows.applied().now, clock)?;
        let answer = if refusal.needs_current_rows() {
            EarlyAnswer::FromCurrent
        } else {
            EarlyAnswer::FromRecent
        };
        Some(answer(Outcome::Refused(refusal)))
    }

    fn audit(&self, change: AutomaticChange) -> Option<Command> {
        let request = ClusterRequest::Automatic(change);
        Some(command(Actor::Node, Action::ClusterChange(ClusterChange { request })))
    }

    fn raise_new_cluster(&self, rows: &ReadView, to: Level) -> Option<Command> {
        let raise = FeatureLevelRaise {
            to: to.0,
            release: RELEASE.to_owned(),
            extra: RaiseExtra::default(),
        };
        let admin = Actor::User { id: UserId::new(0), role: Role::Admin };
        let is_new = rows.get::<Product>(PRODUCT).is_none();
        is_new.then(|| command(admin, Action::FeatureLevelRaise(raise)))
    }

    fn due(&self, rows: &ReadView, now: Millis) -> Option<Command> {
        rows.next_due().is_some_and(|at| at <= now).then_some(TICK)
    }

    fn housekeeping(&self, _: &ReadView, _: Millis) -> Option<Command> {
        None
    }

    fn ahead_ms(&self, rows: &ReadView) -> i64 {
        rows.get::<TestClock>(()).map_or(0, |clock| clock.ahead_ms)
    }

    fn is_unfinished(&self, outcome: &Outcome) -> bool {
        matches!(outcome, Outcome::Done(Done::Ticked { more: true, .. }))
    }

    fn is_due_work(&self, command: &Command) -> bool {
        *command == TICK
    }
}
