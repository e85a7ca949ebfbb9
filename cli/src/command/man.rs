//! `firstcome man DIR`: writes manual pages.

use std::path::PathBuf;

use anyhow::Context as _;
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output;

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome man /usr/local/share/man/man1     then: man firstcome-order-create")]
pub(crate) struct Args {
    /// Directory for the pages; it is created if needed.
    dir: PathBuf,
}

/// Writes a man page for each command of `cli` to the directory in `args`.
pub(crate) fn run(args: &Args, cli: clap::Command) -> anyhow::Result<Exit> {
    let dir = args.dir.display();
    std::fs::create_dir_all(&args.dir).with_context(|| format!("cannot create {dir}"))?;
    clap_mangen::generate_to(cli, &args.dir).with_context(|| format!("cannot write to {dir}"))?;
    output::line(&format!("the pages are in {dir}"));
    Ok(Exit::Done)
}
