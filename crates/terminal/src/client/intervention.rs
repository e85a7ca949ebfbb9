//! Warns the user before a command that could change who wins a lottery draw. The draw's public report
//! shows such a change to buyers as a staff intervention.

use std::io::{self, IsTerminal as _};

use firstcome_api_types::problem::ProblemBody;

use crate::output;

/// What to do if a command would count as a staff intervention in a draw.
#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Interventions {
    /// Print a warning, and ask for confirmation on a terminal. Without a terminal, continue.
    Ask,
    /// Continue without a warning.
    Allow,
    /// Change nothing, and exit with 1.
    Refuse,
}

/// Warns that a request could change who wins a lottery draw. On a terminal, also asks for confirmation,
/// and fails if the user declines. Does nothing with `--json`, because stderr is then reserved for
/// errors.
pub(super) fn confirm(problem: &ProblemBody) -> anyhow::Result<()> {
    if output::is_json() {
        return Ok(());
    }
    let shown = problem.causes.iter().map(|cause| match cause.as_str() {
        "removed_by_shop" => "a place that the shop removed, now or at its turn",
        "past_entrants" => "units that went past people who were waiting",
        "changes" => "a change of terms while people were waiting",
        "acts" => "an act of staff that could cost an entrant their unit",
        other => other,
    });
    output::note(&format!(
        "warning: this is an intervention in the draw of {}. Its public outcome will show {}.",
        problem.sale_id.as_deref().unwrap_or_default(),
        shown.collect::<Vec<_>>().join(", and ")
    ));
    if io::stdin().is_terminal() && io::stderr().is_terminal() {
        output::confirm("Go ahead?")
    } else {
        Ok(())
    }
}
