//! What is wrong between the shop and its payment providers.
//!
//! One node sees a refused key or an unreadable event. It records that here, so that every node
//! raises the alarm, also after a restart. No rule reads it.

use serde::{Deserialize, Serialize};

use super::row::Provider;
use super::settle::CODE_CHARS_MAX;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::Actor;
use crate::kernel::feature::Feature;
use crate::kernel::row::{Row, TableId};
use crate::kernel::value::Millis;
use crate::kernel::version::{Level, Versioned};
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::view::View;

/// More than all providers have subjects.
const INCIDENTS_MAX: usize = 64;

/// The latest failure of each subject that has not worked since, newest first.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Incidents(pub Vec<(Millis, IncidentReport)>);

/// A node has seen something fail, or work again.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct IncidentReport {
    /// At which provider.
    pub provider: Provider,
    /// What it concerns, such as the key or an endpoint.
    pub subject: String,
    /// How it failed; `None` if it works.
    pub code: Option<String>,
}

impl Versioned for Incidents {}
impl Versioned for IncidentReport {}

impl Row for Incidents {
    const TABLE: TableId = TableId(124);
    const NAME: &'static str = "incidents";
    type Key = ();

    fn key(&self) {}
}

impl Rule for IncidentReport {
    const SINCE: Level = Feature::ProviderIncidents.level();

    fn needs(&self) -> Needs {
        Needs::Node
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
        field::text("/subject", &self.subject, CODE_CHARS_MAX)?;
        field::text_if_any("/code", self.code.as_ref(), CODE_CHARS_MAX)?;
        let mut all = draft.get::<Incidents>(()).map(|all| all.0.clone()).unwrap_or_default();
        all.retain(|(_, it)| (it.provider, &it.subject) != (self.provider, &self.subject));
        if self.code.is_some() {
            all.insert(0, (draft.now(), self.clone()));
        }
        all.truncate(INCIDENTS_MAX);
        draft.put(Incidents(all));
        Ok(Done::Accepted)
    }
}
