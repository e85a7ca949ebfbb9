//! The commands of `firstcome`.
//!
//! [`main`] parses the command line, runs one command, and maps its result to an [`Exit`] code. Each
//! command has one file under `command/`, with its arguments and the function that runs it. The CLI
//! never enforces a rule that the API does not also enforce. `node/` is the server process that `serve`
//! starts, which has one tokio runtime for Raft and one for the API.

#![expect(
    clippy::format_push_string,
    reason = "text for people: one more allocation reads better than a write that cannot fail"
)]
#![expect(
    clippy::doc_markdown,
    reason = "comments on arguments are help texts, printed as they are"
)]

mod command;
mod crash;
mod file;
mod host;
mod logging;
mod node;
mod password;
mod version;

use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _};

pub use crate::version::Build;

use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output;

use crate::command::Cli;

/// Returns the clap definition of all commands and their arguments.
pub fn command_line() -> clap::Command {
    command::groups::apply(Cli::command())
}

/// Runs the command that the command line names.
pub fn main(build: Build) -> ExitCode {
    build.make_current();
    crash::exit_on_panic();
    let mut commands = command_line();
    let parsed = commands.try_get_matches_from_mut(std::env::args_os()).and_then(|matches| {
        for warning in command::unused::warnings(&matches) {
            output::note(&warning);
        }
        let cli = Cli::from_arg_matches(&matches)?;
        for remark in command::remarks::units(&commands, &matches) {
            output::remark(cli.format(), &remark);
        }
        Ok(cli)
    });
    let cli = match parsed {
        Ok(cli) => cli,
        Err(error) => return usage(&error).into(),
    };
    drop(commands);
    let json = cli.json;
    let ended = firstcome_fault::start()
        .map_err(|wrong| ExitError::new(Exit::Usage, wrong).into())
        .and_then(|()| cli.run());
    match ended {
        Ok(exit) => {
            output::flush_deferred();
            exit.into()
        }
        Err(error) => {
            let exit = Exit::of(&error);
            output::error(json, exit, &error);
            exit.into()
        }
    }
}

/// Prints clap's message. `--help` and `--version` succeed; everything else is a usage error.
fn usage(error: &clap::Error) -> Exit {
    let exit = if error.use_stderr() { Exit::Usage } else { Exit::Done };
    let text = error.render().to_string();
    let plain = text.replace("invalid digit found in string", "use a whole number");
    if plain != text {
        output::note(plain.trim_end());
        return exit;
    }
    // If printing fails, there is nowhere to report that, so only return an exit code.
    error.print().map_or(Exit::Io, |()| exit)
}
