//! Records the steps of a certificate order, and schedules the next order.

use super::command::{AcmeReport, CertificateRenew, PROBLEM_CHARS_MAX};
use super::row::Acme;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::shop_name::row::ShopNames;

/// The wait after the first failed certificate order. Let's Encrypt allows five failed validations an
/// hour.
const RETRY_MS: i64 = 15 * 60_000;
/// The wait before a new certificate order, if the leader that began the previous one reported no
/// result.
const TAKE_OVER_MS: i64 = 20_000;
/// The upper limit for the exponential backoff of `RETRY_MS` and `TAKE_OVER_MS`.
const WAIT_MAX_MS: i64 = 6 * 3_600_000;
/// The maximum length, in characters, of a URL, a domain name or a key thumbprint in an `AcmeReport`.
const TEXT_CHARS_MAX: usize = 500;

impl Rule for AcmeReport {
    const SINCE: Level = Feature::Acme.level();

    fn needs(&self) -> Needs {
        Needs::Node
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let now = draft.now();
        let mut row = stored(draft);
        match self {
            Self::Registered(account) => {
                field::text("/directory", &account.directory, TEXT_CHARS_MAX)?;
                field::text("/thumbprint", &account.thumbprint, TEXT_CHARS_MAX)?;
                field::credentials(&account.sealed)?;
                row.account = Some(account.clone());
            }
            Self::Waiting(problem) => {
                field::text("/problem", problem, PROBLEM_CHARS_MAX)?;
                row.problem = Some(problem.clone());
            }
            Self::Begun => {
                row.next_at = now.plus(doubled(TAKE_OVER_MS, row.unfinished));
                row.unfinished = row.unfinished.saturating_add(1);
            }
            Self::Issued(certificate) => {
                field::text("/name", &certificate.name, TEXT_CHARS_MAX)?;
                field::text("/directory", &certificate.directory, TEXT_CHARS_MAX)?;
                field::credentials(&certificate.sealed)?;
                // If the cluster's clock is far ahead, even a newly issued certificate appears due for
                // renewal. In that case, wait `WAIT_MAX_MS` before renewing it, to avoid a renewal loop.
                let next_at = Some(certificate.renews_at()).filter(|at| now < *at);
                row = Acme {
                    account: row.account,
                    certificate: Some(certificate.clone()),
                    next_at: next_at.unwrap_or(now.plus(WAIT_MAX_MS)),
                    ..Acme::default()
                };
            }
            Self::Failed { problem, drops_account } => {
                field::text("/problem", problem, PROBLEM_CHARS_MAX)?;
                row = Acme {
                    account: row.account.filter(|_| !drops_account),
                    next_at: now.plus(doubled(RETRY_MS, row.failures)),
                    failures: row.failures.saturating_add(1),
                    unfinished: 0,
                    problem: Some(problem.clone()),
                    ..row
                };
            }
        }
        draft.put(row);
        Ok(Done::Accepted)
    }
}

impl Rule for CertificateRenew {
    const SINCE: Level = Feature::Acme.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::ClusterAdmin)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let row = Acme { next_at: draft.now(), is_paused: false, ..stored(draft) };
        draft.put(row);
        if let Some(mut names) = draft.get::<ShopNames>(()).as_deref().cloned() {
            for entry in &mut names.all {
                entry.next_at = draft.now();
            }
            draft.put(names);
        }
        Ok(Done::Noted("certificate".to_owned()))
    }
}

/// Returns a copy of the ACME row, or the default if none is stored.
fn stored(draft: &mut Draft<'_>) -> Acme {
    draft.get::<Acme>(()).as_deref().cloned().unwrap_or_default()
}

/// Returns an exponential backoff: `ms` doubled `times` times, capped at `WAIT_MAX_MS`.
fn doubled(ms: i64, times: u32) -> i64 {
    ms.saturating_mul(2_i64.saturating_pow(times)).min(WAIT_MAX_MS)
}
