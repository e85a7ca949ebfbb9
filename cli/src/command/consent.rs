//! `--dry-run` and `--yes`, for commands that change a cluster.

use std::io::{self, IsTerminal as _};

use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output;

#[derive(clap::Args)]
pub(super) struct Consent {
    /// Show what would happen, and change nothing.
    #[arg(long)]
    pub(super) dry_run: bool,
    /// Do not ask for confirmation. Without a terminal, nothing is asked anyway.
    #[arg(long, short)]
    yes: bool,
}

impl Consent {
    /// Returns whether questions are asked: there is a terminal, and `--yes` was not passed.
    pub(super) fn asks(&self) -> bool {
        !self.yes && io::stdin().is_terminal()
    }

    /// Asks the user to confirm, and fails if they decline. Succeeds without asking with `--yes`,
    /// or without a terminal.
    pub(super) fn confirm(&self, question: &str) -> anyhow::Result<()> {
        confirm(self.yes, question)
    }
}

/// Asks for confirmation, and fails if the user declines. Succeeds without asking if `--yes` was
/// passed (`is_given`), or if there is no terminal.
pub(super) fn confirm(is_given: bool, question: &str) -> anyhow::Result<()> {
    if is_given || !io::stdin().is_terminal() {
        return Ok(());
    }
    output::confirm(question)
}

/// Asks for confirmation unless `--yes` was passed (`is_given`), and fails unless the answer is
/// yes. Without a terminal, it still reads the answer from standard input, unlike `confirm`.
pub(super) fn insist(is_given: bool, question: &str) -> anyhow::Result<()> {
    if is_given {
        return Ok(());
    }
    output::confirm(question).map_err(|error| {
        if io::stdin().is_terminal() {
            return error;
        }
        output::note("");
        ExitError::new(
            Exit::Refused,
            "nothing was changed: pass --yes to go ahead without a terminal",
        )
        .into()
    })
}
