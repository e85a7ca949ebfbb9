//! Commands, flags, settings, variables and files named in the documents and deploy files exist.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::files::{files, pages, read, root};
use crate::support::process::{code, run, stderr, stdout};

/// Returns the service, YAML and container files in `deploy/`.
fn deployed() -> Vec<PathBuf> {
    files("deploy", &[".service", ".yaml", "Containerfile"])
}

/// The code in a page: lines of its code blocks, and text between backticks.
fn code_of(page: &str) -> (Vec<String>, Vec<String>) {
    let mut lines = Vec::new();
    let mut spans = Vec::new();
    let mut inside = false;
    for line in page.lines() {
        if line.trim_start().starts_with("```") {
            inside = !inside;
        } else if inside {
            lines.push(line.to_owned());
        } else {
            spans.extend(line.split('`').skip(1).step_by(2).map(ToOwned::to_owned));
        }
    }
    // A backslash at the end of a line continues it on the next.
    let joined = lines.join("\n").replace("\\\n", " ");
    (joined.lines().map(ToOwned::to_owned).collect(), spans)
}

/// The simple commands of a shell line, split into words.
fn commands_of(line: &str) -> Vec<Vec<String>> {
    let mut commands = vec![vec![String::new()]];
    // The current quote character, and a stack of the quotes around the open substitutions.
    let mut quote = None;
    let mut outside = Vec::new();
    for c in line.chars() {
        let words = commands.last_mut().expect("at least one");
        let word = words.last_mut().expect("at least one");
        match (c, quote) {
            ('"' | '\'', None) => quote = Some(c),
            (c, Some(open)) if c == open => quote = None,
            ('#', None) if word.is_empty() => break,
            // A substitution is a command of its own, also inside double quotes.
            ('(', None | Some('"')) => {
                outside.push(quote.take());
                commands.push(vec![String::new()]);
            }
            (')', None) => {
                quote = outside.pop().flatten();
                commands.push(vec![String::new()]);
            }
            ('|' | ';' | '&', None) => commands.push(vec![String::new()]),
            (' ', None) => words.push(String::new()),
            (c, _) => word.push(c),
        }
    }
    for words in &mut commands {
        words.retain(|word| !word.is_empty());
        let redirected = words.iter().position(|word| word.starts_with('>') || word == "<");
        words.truncate(redirected.unwrap_or(words.len()));
    }
    commands
}

/// The arguments, if this command runs `firstcome`.
fn arguments(words: &[String]) -> Option<Vec<String>> {
    let starts =
        |with: &[&str]| words.iter().zip(with).filter(|(a, b)| a == b).count() == with.len();
    for program in [
        &["firstcome"][..],
        &["sudo", "firstcome"],
        &["/usr/bin/firstcome"],
        &["target/release/firstcome"],
        &["cargo", "run", "--release", "--"],
        &["cargo", "run", "--"],
    ] {
        if starts(program) {
            return Some(words[program.len()..].to_vec());
        }
    }
    // In a container: `docker exec shop firstcome ...`, `kubectl exec firstcome-0 -- firstcome ...`.
    let is_inside = (starts(&["docker"]) || starts(&["kubectl"]))
        && words.iter().any(|word| word == "exec" || word == "run");
    let program = words.iter().position(|word| is_inside && word == "firstcome")?;
    Some(words[program + 1..].to_vec())
}

/// Every `firstcome` command in the documents, with the name of its document.
fn commands() -> Vec<(String, Vec<String>)> {
    let mut found = Vec::new();
    let mut take = |source: &Path, line: &str| {
        let name = source.display().to_string();
        let typed = commands_of(line);
        let typed = typed.iter().filter_map(|words| arguments(words));
        found.extend(typed.map(|arguments| (name.clone(), arguments)));
    };
    for page in pages() {
        let (lines, spans) = code_of(&read(&page));
        let spans = spans.iter().filter(|span| span.starts_with("firstcome "));
        for line in lines.iter().chain(spans) {
            take(&page, line);
        }
    }
    for name in ["cluster.toml", "justfile", ".ci/steps.sh"] {
        for line in read(name).lines() {
            take(Path::new(name), line.trim_start_matches(['#', ' ']));
        }
    }
    for path in deployed() {
        for line in read(&path).lines() {
            // Lists of words: `command: [serve, ...]`, `args: [...]` and `CMD ["serve"]`.
            let list =
                ["command:", "args:", "CMD"].iter().find_map(|head| line.trim().strip_prefix(head));
            if let Some(list) = list {
                let words = list.replace(['[', ']', '"', ','], " ");
                take(&path, &format!("firstcome {words}"));
            } else if let Some(line) = line.strip_prefix("ExecStart=") {
                take(&path, line);
            }
        }
    }
    found
}

/// Help texts of commands, each fetched once.
#[derive(Default)]
struct Help(BTreeMap<Vec<String>, String>);

impl Help {
    fn of(&mut self, path: &[String]) -> &str {
        self.0.entry(path.to_vec()).or_insert_with(|| {
            let mut all: Vec<&str> = path.iter().map(String::as_str).collect();
            all.push("--help");
            let help = run(root(), &all);
            assert_eq!(code(&help), 0, "{path:?}: {}", stderr(&help));
            stdout(&help)
        })
    }

    /// Returns the problem with a command line, or `None` if it is valid.
    fn problem(&mut self, arguments: &[String]) -> Option<String> {
        let mut path = Vec::new();
        let mut rest = arguments.iter().peekable();
        while let Some(word) = rest.peek() {
            let help = self.of(&path);
            let Some((_, rest_of_help)) =
                help.split_once("COMMAND>\n").or(help.split_once("\nCommands:\n"))
            else {
                break;
            };
            let subcommands = rest_of_help.split("\nOptions:\n").next().unwrap_or_default();
            let known = |line: &str| line.trim_start().split(' ').next() == Some(word.as_str());
            let mut subcommands = subcommands.lines().filter(|line| line.starts_with("  "));
            if word.starts_with('-') {
                break;
            }
            if !subcommands.any(known) {
                return Some(format!("`firstcome {}` has no command {word}", path.join(" ")));
            }
            path.push((*word).clone());
            rest.next();
        }
        let help = self.of(&path).to_owned();
        let usage = help.lines().find(|line| line.starts_with("Usage:")).expect("a usage line");
        let mut places = usage.matches(['<', '[']).count() - usage.matches("[OPTIONS]").count();
        places -= usage.matches(" --").count();
        while let Some(word) = rest.next() {
            let Some((flag, value)) = flag_of(word) else {
                if places == 0 {
                    return Some(format!("unexpected argument {word:?}"));
                }
                places -= 1;
                continue;
            };
            let line = help
                .lines()
                .map(str::trim_start)
                .find(|line| line.split([' ', ',', '=']).take(3).any(|shown| shown == flag));
            let Some(line) = line else { return Some(format!("{flag} does not exist")) };
            let takes_value = line.contains(&format!("{flag} <"));
            if takes_value && value.is_none() && rest.next().is_none_or(|v| v.starts_with("--")) {
                return Some(format!("{flag} needs a value"));
            }
        }
        None
    }
}

/// A flag, and its value if given as `--flag=value`.
fn flag_of(word: &str) -> Option<(&str, Option<&str>)> {
    let flag = word.starts_with('-').then_some(word)?;
    Some(flag.split_once('=').map_or((flag, None), |(flag, value)| (flag, Some(value))))
}

/// Every setting of `cluster.toml`.
fn settings() -> BTreeSet<String> {
    let shown = run(
        root(),
        &["serve", "--config", "cluster.toml", "--node", "n1", "--print-config", "--json"],
    );
    let shown: Value = serde_json::from_str(&stdout(&shown)).expect("JSON");
    let list = shown["data"].as_array().expect("a list");
    list.iter().map(|line| line["key"].as_str().expect("a key").to_owned()).collect()
}

/// All names of the form `FIRSTCOME_...` in a text.
fn variables(text: &str) -> BTreeSet<&str> {
    let names = text.split(|c: char| !(c.is_ascii_uppercase() || c == '_'));
    names.filter(|name| name.starts_with("FIRSTCOME_") && name.len() > 10).collect()
}

#[test]
fn documents_and_deploy_files_use_existing_commands_and_flags() {
    let mut help = Help::default();
    let typed = commands();
    let wrong: Vec<String> = typed
        .iter()
        .filter_map(|(source, arguments)| {
            let problem = help.problem(arguments)?;
            Some(format!("{source}: firstcome {}: {problem}", arguments.join(" ")))
        })
        .collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    let sources: BTreeSet<&str> = typed.iter().map(|(source, _)| source.as_str()).collect();
    // Requires a command from each kind of file, so that the test cannot pass by finding nothing.
    for source in [
        "README.md",
        "cluster.toml",
        "deploy/Containerfile",
        "deploy/compose.yaml",
        "deploy/firstcome@.service",
    ] {
        assert!(sources.contains(source), "no command was found in {source}: {sources:?}");
    }

    // Tests the checker itself: each of these commands is wrong in a different way.
    for bad in [
        "frobnicate",
        "serve --nodes n1",
        "serve --node",
        "cluster add 4 --name n4",
        "token --role admin extra",
    ] {
        let words: Vec<String> = bad.split(' ').map(ToOwned::to_owned).collect();
        assert!(help.problem(&words).is_some(), "{bad} is not recognised as wrong");
    }
}

#[test]
fn documents_use_existing_variables_and_settings() {
    let settings = settings();
    let help = ["product", "token", "login"].map(|verb| stdout(&run(root(), &[verb, "--help"])));
    let of_fault_build: Vec<_> = files("crates/fault/src", &[".rs"]).iter().map(read).collect();
    let everything = help.concat() + &of_fault_build.concat();
    let own = variables(&everything);
    let mut pages = pages();
    pages.extend(deployed());
    pages.extend(files("deploy", &[".toml", ".cfg"]));
    pages.push("cluster.toml".into());
    for page in pages {
        let text = read(&page);
        for name in variables(&text) {
            let key = name.trim_start_matches("FIRSTCOME_").to_lowercase().replace("__", ".");
            let exists = own.contains(name) || settings.contains(&key);
            assert!(exists, "{}: unknown variable {name}", page.display());
        }
        let assigned = text.split("--set ").skip(1).filter_map(|rest| {
            let word = rest.split([' ', '`', '\n']).next()?;
            Some(word.split_once('=')?.0)
        });
        for key in assigned {
            let exists = settings.contains(key) || key.starts_with("network.dial.");
            assert!(exists, "{}: --set {key}", page.display());
        }
    }
}

#[test]
fn files_named_in_documents_exist() {
    // Every folder at the root: the crates, `docs/`, `deploy/` and the rest.
    let all = files("", &[""]);
    let folders: BTreeSet<_> = all.iter().filter_map(|file| file.parent()?.iter().next()).collect();
    let endings = [".rs", ".md", ".toml", ".txt", ".service", ".yaml", "/"];
    let mut seen = 0;
    let mut missing = Vec::new();
    for page in pages() {
        let folder = root().join(page.parent().expect("a folder"));
        for span in code_of(&read(&page)).1 {
            let ours = folders.iter().any(|top| Path::new(&span).starts_with(top));
            let plain = !span.contains(['<', '*', '{', ' ', '|', ':']);
            if ours && plain && endings.iter().any(|ending| span.ends_with(ending)) {
                seen += 1;
                let exists = root().join(&span).exists() || folder.join(&span).exists();
                missing.extend((!exists).then(|| format!("{}: no file {span}", page.display())));
            }
        }
    }
    assert!(missing.is_empty(), "{}", missing.join("\n"));
    assert!(seen > 0, "found no file names: is the search broken?");
}

#[test]
fn tests_named_in_the_asvs_table_exist() {
    let page = read("docs/internals/asvs.md");
    let rows = page.lines().map(|line| line.split('|').map(str::trim).collect::<Vec<_>>());
    let mut seen = 0;
    for row in rows {
        let ["", items, _, status, tests, ""] = row[..] else { continue };
        assert!(status != "met" || tests.contains('['), "{items} is met without a test");
        for link in tests.split('[').skip(1) {
            let (name, rest) = link.split_once("](").expect("a link");
            let file = rest.split_once(')').expect("a link").0;
            let source = read(Path::new("docs/internals").join(file));
            let is_script = file.ends_with(&format!("/{name}.txt"));
            assert!(is_script || source.contains(&format!("fn {name}()")), "{file} has no {name}");
            seen += 1;
        }
    }
    assert!(seen > 0, "found no tests: is the search broken?");
}
