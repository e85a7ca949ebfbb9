//! Requesting a reconciliation, and storing its report.

use super::command::{ReconciliationReport, ReconciliationRequest};
use super::row::{FINDINGS_MAX, Reconciliation};
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::value::RowStamp;
use crate::outcome::{Done, Refusal};
use crate::payment::row::Provider;
use crate::payment::state::PROVIDER_REF_CHARS_MAX;
use crate::permission::Needs;
use crate::rule::Rule;

impl Rule for ReconciliationRequest {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::PaymentsResolve)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let now = draft.now();
        field::require(self.provider != Provider::Sandbox, "/provider", "invalid")?;
        field::require(self.day <= Reconciliation::day_of(now), "/day", "out_of_range")?;
        let row = known(draft, self.day, self.provider);
        let row = draft.put(Reconciliation { wanted_at: Some(now), ..row });
        Ok(Done::Reconciliation(row))
    }
}

impl Rule for ReconciliationReport {
    fn needs(&self) -> Needs {
        Needs::Node
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        field::require(self.report.findings.len() <= FINDINGS_MAX, "/findings", "too_long")?;
        let mut names = self.report.findings.iter().map(|finding| &finding.provider_ref);
        names.try_for_each(|name| field::text("/provider_ref", name, PROVIDER_REF_CHARS_MAX))?;
        let row = known(draft, self.day, self.provider);
        // If staff requested a reconciliation after this report's comparison began, keep that request
        // pending.
        let wanted_at = row.wanted_at.filter(|wanted_at| *wanted_at > self.report.begun_at);
        let report = Some(self.report.clone());
        let row = draft.put(Reconciliation { wanted_at, report, ..row });
        Ok(Done::Reconciliation(row))
    }
}

fn known(draft: &mut Draft<'_>, day: u32, provider: Provider) -> Reconciliation {
    let row = draft.get::<Reconciliation>((day, provider.number()));
    row.map_or_else(
        || {
            let row = RowStamp::default();
            Reconciliation { day, provider, wanted_at: None, report: None, row }
        },
        |row| (*row).clone(),
    )
}
