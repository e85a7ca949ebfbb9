//! No input may cause an internal error: every argument of every command is given unusual values.

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt as _;

use clap::error::{ContextKind, ContextValue};
use clap::{Arg, Command};

use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{code, firstcome, stderr};
use crate::support::serve::development_node;

/// Values for any text or path argument. None is a URL or points outside the test's directory.
const TEXTS: [&[u8]; 3] = [b"", " a\r\n\x1b[2J\u{d55c}%/?#=".as_bytes(), b"\xff"];
/// Values for time arguments, and for arguments that reject arbitrary text.
const VALUES: [&str; 9] = [
    "0",
    "4294967295",
    "18446744073709551615",
    "-9223372036854775807",
    "213503982334d",
    "+213503982334d",
    "+1h30",
    "9999-12-31 23:59",
    "a=18446744073709551615",
];
/// Valid values for a command's other required arguments. Each uses the first one that it can
/// parse.
const PLAIN: [&str; 4] = ["1", "a=1", "admin", "{}"];
/// Commands that are parsed but not run, because they start nodes, generate load, make a node
/// connect to an address, or never exit.
const NOT_RUN: [&str; 9] = [
    "serve",
    "demo",
    "rehearse",
    "bench",
    "cluster start",
    "cluster join",
    "cluster add",
    "cluster set-address",
    "event tail",
];

/// The words that name a runnable command, and its clap definition.
type Verb = (Vec<String>, Command);

#[test]
fn no_argument_value_causes_a_crash_or_an_internal_error() {
    let [data, here] = [(); 2].map(|()| tempfile::tempdir().expect("a directory"));
    let (_node, address) = development_node(data.path());
    until("it is ready", || {
        Request::get("/readyz").send(&address).ok().filter(|it| it.status == 200)
    });
    let run = |line: &[OsString]| {
        let mut command = firstcome(here.path(), &["--json"]);
        command
            .env("FIRSTCOME_URL", format!("http://{address}"))
            .env("ODD", OsStr::from_bytes(b"\xff"));
        command.env("FIRSTCOME_MASTER_KEY_FILE", data.path().join("data/master.key"));
        let output = command.args(line).output().expect("the program starts");
        let is_bug = matches!(code(&output), -1 | 70 | 101);
        is_bug.then(|| format!("{line:?}: {}", stderr(&output)))
    };
    let mut lines = lines();
    assert!(lines.len() > 300, "only {} command lines were made", lines.len());
    lines.push(vec!["serve".into(), "--print-config".into()]);
    let bugs: Vec<String> = std::thread::scope(|scope| {
        let parts = lines.chunks(lines.len().div_ceil(3));
        let run_all =
            |part: &[Vec<OsString>]| part.iter().filter_map(|it| run(it)).collect::<Vec<_>>();
        let threads: Vec<_> = parts.map(|part| scope.spawn(move || run_all(part))).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("no panic")).collect()
    });
    assert!(bugs.is_empty(), "{}", bugs.join("\n"));
}

/// Returns a command line for each argument and each unusual value that its parser accepts. An
/// argument that several commands share (same name and help, such as `--limit`) is tested once.
fn lines() -> Vec<Vec<OsString>> {
    let mut tree = firstcome_cli::command_line();
    tree.build();
    let mut seen = BTreeSet::new();
    let mut lines = Vec::new();
    let mut all = verbs(&tree, &[]);
    // Puts `order list` first, so that the global arguments are tested with a command that calls a
    // node.
    all.sort_by_key(|(words, _)| words.join(" ") != "order list");
    for (words, mut verb) in all {
        let is_run = !NOT_RUN.iter().any(|name| words.join(" ").starts_with(name));
        let arguments = verb.get_arguments().filter(|it| it.get_action().takes_values());
        for argument in arguments.cloned().collect::<Vec<_>>() {
            let values = odd_values(&argument);
            let name =
                (argument.get_id().to_string(), argument.get_help().map(ToString::to_string));
            if is_run && seen.insert(name) {
                for value in values {
                    let rest = complete(&mut verb, &argument, value);
                    lines.push(words.iter().map(OsString::from).chain(rest).collect());
                }
            }
        }
    }
    lines
}

fn verbs(command: &Command, words: &[String]) -> Vec<Verb> {
    let own = (!command.is_subcommand_required_set()).then(|| (words.to_vec(), command.clone()));
    let below = command.get_subcommands().filter(|it| it.get_name() != "help");
    let below = below.flat_map(|it| verbs(it, &[words, &[it.get_name().to_owned()]].concat()));
    own.into_iter().chain(below).collect()
}

fn odd_values(argument: &Arg) -> Vec<&'static OsStr> {
    let is_time =
        argument.get_value_names().is_some_and(|names| names.iter().any(|it| it == "TIME"));
    let is_text = accepts(argument, OsStr::from_bytes(TEXTS[1])) && !is_time;
    let values = VALUES.into_iter().filter(|_| !is_text).map(OsStr::new);
    let mut values: Vec<_> = values.filter(|value| accepts(argument, value)).collect();
    if !is_time && values.len() > 2 {
        // Keeps only the first and the last accepted value.
        values.drain(1..values.len() - 1);
    }
    values.extend(TEXTS.map(OsStr::from_bytes).into_iter().filter(|it| accepts(argument, it)));
    values
}

fn accepts(argument: &Arg, value: &OsStr) -> bool {
    let alone = Arg::new("value").value_parser(argument.get_value_parser().clone());
    let line = [OsStr::new("alone"), OsStr::new("--"), value];
    Command::new("alone").arg(alone).try_get_matches_from(line).is_ok()
}

/// Builds a command line with `odd` set to `value`, plus any other arguments that clap requires.
fn complete(verb: &mut Command, odd: &Arg, value: &OsStr) -> Vec<OsString> {
    let mut given: Vec<Arg> =
        verb.get_arguments().filter(|it| it.is_required_set()).cloned().collect();
    if !odd.is_required_set() {
        given.push(odd.clone());
    }
    loop {
        // Flags, `--`, then the positional arguments.
        given.sort_by_key(Arg::get_index);
        let word = |it: &Arg| word(it, (it.get_id() == odd.get_id()).then_some(value));
        let mut line: Vec<_> = given.iter().map(word).collect();
        line.insert(given.iter().filter(|it| !it.is_positional()).count(), "--".into());
        let parsed = verb.try_get_matches_from_mut([OsString::from("verb")].iter().chain(&line));
        let Err(error) = parsed else { return line };
        let Some(ContextValue::Strings(missing)) = error.get(ContextKind::InvalidArg) else {
            return line;
        };
        let is_missing = |it: &&Arg| {
            let name = it.to_string().replace('[', "<").replace(']', ">");
            !given.contains(it) && missing.iter().any(|missing| missing.contains(&name))
        };
        let Some(next) = verb.get_arguments().find(is_missing).cloned() else { return line };
        given.push(next);
    }
}

/// Formats an argument with `value`, or with a valid value from `PLAIN` if there is none.
fn word(argument: &Arg, value: Option<&OsStr>) -> OsString {
    let mut word = OsString::from(argument.get_long().map_or_default(|it| format!("--{it}")));
    if !argument.get_action().takes_values() {
        return word;
    }
    let choices = argument.get_possible_values();
    let plain = choices.iter().map(|it| OsStr::new(it.get_name())).chain(PLAIN.map(OsStr::new));
    let value = value.into_iter().chain(plain).find(|it| accepts(argument, it));
    word.push(if argument.is_positional() { "" } else { "=" });
    word.push(value.unwrap_or_default());
    word
}
