//! Runs the commands of a page, and compares what they print with the page.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{ChildStdin, ChildStdout, Command, Stdio};
use std::sync::atomic::{AtomicU8, Ordering};

use crate::support::process::{OWN, Running, program};

/// The folder of the scripts that stage the faults of the runbook.
pub(crate) const STAGING: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/runbook");
/// A marker that the shell prints after the output of each command.
const END: &str = "-- end of output --";

/// A command of the page.
#[derive(Default)]
pub(crate) struct Step {
    /// Whether the command starts a node, which keeps running in the first terminal.
    pub(crate) is_node: bool,
    pub(crate) command: String,
    pub(crate) printed: String,
}

/// Parses the commands in a page's `console` blocks. A command starts with `$`, and continues on
/// lines that start with `>`.
pub(crate) fn steps(page: &str) -> Vec<Step> {
    let mut steps = Vec::<Step>::new();
    let mut inside = None;
    for line in page.lines() {
        if let Some(language) = line.strip_prefix("```") {
            inside = language.starts_with("console").then_some(language.ends_with("node"));
        } else if let Some(is_node) = inside {
            if let Some(command) = line.strip_prefix("$ ") {
                steps.push(Step { is_node, command: command.to_owned(), ..Step::default() });
                continue;
            }
            let step = steps.last_mut().expect("a command before its output");
            match line.strip_prefix("> ") {
                Some(more) => step.command.extend(["\n", more]),
                None => step.printed.extend([line, "\n"]),
            }
        }
    }
    steps
}

/// Returns whether `printed` matches the expected output `page`, in which `...` is a wildcard.
pub(crate) fn fits(printed: &str, page: &str) -> bool {
    let Some((start, rest)) = page.split_once("...") else { return printed == page };
    // Splitting from the left reads four dots as a wildcard followed by a full stop.
    let mut middle: Vec<&str> = rest.split("...").collect();
    let end = middle.pop().unwrap_or_default();
    let between = printed.strip_prefix(start).and_then(|it| it.strip_suffix(end));
    let skip = |text| middle.iter().try_fold(text, |text: &str, it| Some(text.split_once(it)?.1));
    between.and_then(skip).is_some()
}

/// A bash process that runs commands one at a time, like a terminal.
pub(crate) struct Shell {
    _bash: Running,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
}

impl Shell {
    pub(crate) fn open(directory: &Path) -> Self {
        // The timeout ends the shell if a command hangs. No page needs that long.
        let mut bash = terminal("timeout", directory);
        bash.args(["300", "bash"]);
        let mut bash = bash.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("bash");
        let input = bash.stdin.take().expect("its input");
        let output = BufReader::new(bash.stdout.take().expect("its output"));
        Self { _bash: Running(bash), input, output }
    }

    /// Runs a command, which must print what the page says.
    pub(crate) fn check(&mut self, command: &str, page: &str) {
        let seen = self.run(command);
        assert!(
            fits(seen.trim_end(), page.trim_end()),
            "$ {command}\n{seen}\n-- the page says:\n{page}"
        );
    }

    /// Runs a command, and returns what it has printed, errors too.
    pub(crate) fn run(&mut self, command: &str) -> String {
        writeln!(self.input, "{{ {command}\n}} 2>&1 </dev/null; echo; echo '{END}'")
            .expect("bash reads");
        let mut printed = String::new();
        while self.output.read_line(&mut printed).expect("text") > 0 {
            if let Some(printed) = printed.strip_suffix(&format!("\n{END}\n")) {
                return printed.to_owned();
            }
        }
        panic!("bash has ended in {command}: {printed}");
    }
}

/// A program that finds `firstcome` on its `PATH`.
pub(crate) fn terminal(name: &str, directory: &Path) -> Command {
    let own = Path::new(OWN).parent().expect("a directory").display();
    let mut command = program(name, directory, &[]);
    command.env("PATH", format!("{own}:{}", std::env::var("PATH").unwrap_or_default()));
    command
}

/// Returns a loopback address that no other test uses, so that every test can use the port numbers
/// from the docs.
pub(crate) fn own_host() -> String {
    static NEXT: AtomicU8 = AtomicU8::new(1);
    let [.., high, low] = std::process::id().to_be_bytes();
    format!("127.{}.{low}.{}", high | 1, NEXT.fetch_add(1, Ordering::Relaxed))
}

/// Reserves a block of eight loopback addresses for one test, and returns the first. They cannot
/// collide with those of [`own_host`], whose second octet is odd.
pub(crate) fn own_network() -> String {
    static NEXT: AtomicU8 = AtomicU8::new(0);
    let [.., high, low] = std::process::id().to_be_bytes();
    let first = NEXT.fetch_add(1, Ordering::Relaxed).checked_mul(8).expect("at most 32 networks");
    format!("127.{}.{low}.{first}", high << 2 | 2)
}
