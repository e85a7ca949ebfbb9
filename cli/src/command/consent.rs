//! `--dry-run` and `--yes`, for commands that change a cluster.

use std::io::{self, IsTerminal as _};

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
    /// Fails if the user at the terminal does not agree.
    pub(super) fn confirm(&self, question: &str) -> anyhow::Result<()> {
        if self.yes || !io::stdin().is_terminal() {
            return Ok(());
        }
        output::confirm(question)
    }
}
