//! Counts how many units went to scripts (bots) and how many to people, based on the orders that the
//! nodes have stored.

use serde::Serialize;

use super::checks::Evidence;
use super::plan::{Opening, Plan, real};
use super::timeline::rounded;

/// The columns of [`Shares::row`].
pub(super) const COLUMNS: [&str; 4] = ["OPENING", "TO SCRIPTS", "TO PEOPLE", "SCRIPTS' SHARE"];

/// How the units of one run were split between scripts and people.
#[derive(Clone, Copy, Serialize)]
pub(super) struct Shares {
    opening: Opening,
    script_units: usize,
    people_units: usize,
    /// The fraction of the units that went to scripts (bots), from 0 to 1.
    script_share: f64,
}

impl Shares {
    pub(super) fn of(plan: &Plan, evidence: &Evidence) -> Self {
        let has_unit = |id| evidence.orders.get(id).is_some_and(|order| order.units > 0);
        let owners = evidence.winners.iter().filter(|winner| has_unit(&winner.order_id));
        let units = owners.clone().count();
        let script_units = owners.filter(|winner| plan.is_script(winner.buyer)).count();
        Self {
            opening: plan.opening,
            script_units,
            people_units: units - script_units,
            script_share: rounded(real(script_units) / real(units.max(1))),
        }
    }

    pub(super) fn row(&self) -> Vec<String> {
        vec![
            self.opening.name().to_owned(),
            self.script_units.to_string(),
            self.people_units.to_string(),
            format!("{:.1} %", 100.0 * self.script_share),
        ]
    }
}
