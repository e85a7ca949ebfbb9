//! Runs the commands of every page in `docs/runbook`, each time on separate test hosts.
//! `tests/runbook/rehearsal.sh` explains how.

use std::fs;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use firstcome_testing::s3::S3;

use crate::support::transcript::{STAGING, Shell, Step, fits, own_network, steps};

const RUNBOOK: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/runbook");
/// Script directive that names the page, or the section as in `restore#reopen-the-shop`, whose
/// commands run next.
const FOLLOWS: &str = "# follows: ";
/// Script directive: the lines below it run before the command that it names.
const BEFORE: &str = "\n# before: ";
/// Script directive: the lines below it run after the last command.
const AFTERWARDS: &str = "\n# afterwards\n";
/// Commands that change nothing. Like an operator, the test repeats them until they show the result.
const REPEATED: [&str; 10] = [
    "firstcome doctor",
    "firstcome alarm list",
    "firstcome health",
    "firstcome cluster members",
    "firstcome cluster status",
    "firstcome certs status",
    "firstcome mail list",
    "firstcome verify hash",
    "firstcome login",
    "journalctl",
];
/// A command may exit with an error only if the page shows a line that begins with one of these.
const FAILURES: [&str; 5] = ["alarm ", "error: ", "refused: ", "not accepted: ", "problem: "];
const FAILED: &str = "-- the command has failed --";
const PATIENCE: Duration = Duration::from_mins(1);

macro_rules! scripts {
    ($($name:ident,)*) => {
        const SCRIPTS: &[&str] = &[$(stringify!($name)),*];

        $(#[test]
        fn $name() {
            rehearse(stringify!($name));
        })*
    };
}

scripts! {
    backups_fail,
    certificates,
    clock_skew,
    cloned_host,
    damaged_data,
    disk_lost,
    disk_low,
    draw_late,
    https,
    leader_changes,
    lost_orders,
    mail_held,
    maintenance,
    majority_lost,
    network,
    no_leader,
    node_behind,
    node_down,
    reopen,
    restart_loop,
    shop_lost,
    stale_data,
    wrong_data,
}

#[test]
fn every_runbook_section_with_commands_is_covered_by_a_test_script() {
    let scripts = SCRIPTS.iter().map(|name| Script::read(name));
    let followed: Vec<_> = scripts.flat_map(|script| script.follows).collect();
    for (name, page) in pages() {
        for (anchor, text) in sections(&page) {
            let is_covered =
                followed.contains(&name) || followed.contains(&format!("{name}#{anchor}"));
            assert!(is_covered || steps(text).is_empty(), "{name}#{anchor} is not rehearsed");
        }
    }
}

/// Story: the runbook pages contained the commands that inject their faults, so an operator who
/// followed one destroyed a node's data.
#[test]
fn no_runbook_page_contains_a_destructive_or_test_only_command() {
    for (name, page) in pages() {
        assert_eq!(forbidden(&page), None, "in {name}.md");
    }
    for command in [
        "stop n3; truncate --size 8192 data/n3/state.redb",
        "sudo rm -r /var/lib/firstcome/n3",
        "sudo cp /dev/null /var/lib/firstcome/n3/state.redb",
        "sudo systemctl kill firstcome@n3",
        "sudo firstcome doctor && start n3",
        "await firstcome doctor",
        "firstcome sale close $SALE",
        "firstcome order create --sale sal_...",
        "firstcome serve --clock-offset-ms=3600000",
    ] {
        assert!(forbidden(&format!("```console\n$ {command}\n```")).is_some(), "{command}");
    }
    for page in ["Run `rm -r data`.", "<!-- crash n3 -->", "```sh\nfirstcome doctor\n```"] {
        assert!(forbidden(page).is_some(), "{page}");
    }
}

/// Returns the name and the text of each runbook page.
fn pages() -> Vec<(String, String)> {
    let files = fs::read_dir(RUNBOOK).expect("the runbook").map(|it| it.expect("a file").path());
    let name = |file: &Path| file.file_stem().expect("a name").to_string_lossy().into_owned();
    files.map(|file| (name(&file), fs::read_to_string(file).expect("a page"))).collect()
}

/// Returns the first text on a runbook page that an operator must not type or that the test would
/// not run, or `None` if there is none.
fn forbidden(page: &str) -> Option<String> {
    const PROGRAMS: [&str; 10] =
        ["firstcome", "systemctl", "journalctl", "cat", "cp", "du", "install", "ls", "mkdir", "mv"];
    const WORDS: [&str; 10] =
        ["rm", "rmdir", "truncate", "dd", "shred", "kill", "pkill", "crash", "await", "certify"];
    const PARTS: [&str; 9] = [
        "$",
        ";",
        "&",
        "/dev/",
        "-delete",
        "order create",
        "clock advance",
        "--clock-offset",
        "--test-clock",
    ];
    let commands: Vec<String> = steps(page).into_iter().map(|it| it.command).collect();
    let is_foreign = |command: &&str| {
        let program = without_sudo(command).split(' ').next().unwrap_or_default();
        !PROGRAMS.contains(&program) || PARTS.iter().any(|part| command.contains(part))
    };
    let prose = page.split("```").step_by(2);
    let spans = prose.flat_map(|text| text.split('`').skip(1).step_by(2));
    let mut code = commands.iter().map(String::as_str).chain(spans);
    let mut blocks = page.split("```").skip(1).step_by(2);
    let found = (commands.iter().map(String::as_str).find(is_foreign))
        .or_else(|| code.find(|it| it.split_whitespace().any(|word| WORDS.contains(&word))))
        .or_else(|| blocks.find(|it| !it.starts_with("console\n$ ") && !it.starts_with("toml\n")))
        .or_else(|| page.matches("<!--").next());
    found.map(str::to_owned)
}

fn without_sudo(command: &str) -> &str {
    command.trim_start_matches("sudo ").trim_start_matches("-u firstcome ")
}

/// Splits a page at its headings, and returns the anchor and the text of each section.
fn sections(page: &str) -> Vec<(String, &str)> {
    let anchors = firstcome_manual::anchors(page);
    let texts: Vec<_> = page.split("\n#").collect();
    assert_eq!(anchors.len(), texts.len(), "only headings may begin with #");
    anchors.into_iter().zip(texts).collect()
}

/// A file of `tests/runbook`, which stages the faults of one incident.
struct Script {
    text: String,
    /// The pages and sections that the operator goes through. By default, it is the page with the
    /// script's name.
    follows: Vec<String>,
}

impl Script {
    fn read(test: &str) -> Self {
        let name = test.replace('_', "-");
        let source = fs::read_to_string(format!("{STAGING}/{name}.sh")).expect("the script");
        let listed = source.lines().filter_map(|line| line.strip_prefix(FOLLOWS));
        let mut follows: Vec<_> = listed.map(str::to_owned).collect();
        if follows.is_empty() {
            follows.push(name);
        }
        Self { text: source, follows }
    }

    /// Returns the text that the operator reads, in order.
    fn instructions(&self) -> String {
        let mut instructions = String::new();
        for part in &self.follows {
            let (name, anchor) = part.split_once('#').unwrap_or((part, ""));
            let page = fs::read_to_string(format!("{RUNBOOK}/{name}.md")).expect(name);
            if anchor.is_empty() {
                instructions.push_str(&page);
            } else {
                let section = sections(&page).into_iter().find(|(found, _)| found == anchor);
                instructions.push_str(section.expect(part).1);
            }
        }
        instructions
    }
}

/// Runs the runbook commands of the script `name`, with the script's own setup and fault injection
/// lines between them.
fn rehearse(name: &str) {
    let here = tempfile::tempdir().expect("a directory");
    let network = own_network();
    let script = Script::read(name);
    let page = script.instructions();
    let file = here.path().join("instructions.md");
    fs::write(&file, &page).expect("the instructions");
    let (script, last) = script.text.split_once(AFTERWARDS).unwrap_or((&script.text, ""));
    let mut parts = script.split(BEFORE);
    let first = parts.next().unwrap_or_default();
    let mut hooks = parts.map(|it| it.split_once('\n').unwrap_or((it, ""))).peekable();

    let mocks = u32::from(network.parse::<Ipv4Addr>().expect("an address")) + 7;
    let folder = here.path().to_owned();
    listen((mocks.into(), 2525), move |stream| relay(stream, &folder));
    listen((mocks.into(), 9000), provider);
    let bucket = S3::start().expect("a port").url;

    let mut shell = Shell::open(here.path());
    let variables = format!("NETWORK={network} PAGE='{}' BUCKET={bucket}", file.display());
    shell.check(&format!("{variables}; source '{STAGING}/rehearsal.sh'"), "");
    stage(&mut shell, first);
    for step in steps(&page) {
        if let Some((_, lines)) = hooks.next_if(|(start, _)| step.command.starts_with(start)) {
            stage(&mut shell, lines);
        }
        run_and_check(&mut shell, &step);
    }
    assert_eq!(hooks.next(), None, "the page does not have this command, or not in this order");
    stage(&mut shell, last);
    shell.run("finish");
}

/// Runs lines of a script. If one fails, the shell ends, and the test with it.
fn stage(shell: &mut Shell, lines: &str) {
    shell.run(&format!("set -e\n{lines}\nset +e"));
}

/// Runs a command from a runbook page, and asserts that its output matches the page. Read-only
/// commands are retried for up to a minute.
fn run_and_check(shell: &mut Shell, Step { command, printed, .. }: &Step) {
    let line = format!("typed '{}' || echo '{FAILED}'", command.replace('\'', r"'\''"));
    let is_repeated = REPEATED.iter().any(|it| without_sudo(command).starts_with(it));
    let may_fail = printed.lines().any(|line| FAILURES.iter().any(|it| line.starts_with(it)));
    let deadline = Instant::now() + PATIENCE;
    loop {
        let seen = shell.run(&line);
        let output = seen.trim_end().trim_end_matches(FAILED).trim_end();
        if fits(output, printed.trim_end()) && (may_fail || !seen.contains(FAILED)) {
            return;
        }
        let may_repeat = is_repeated && Instant::now() < deadline;
        assert!(may_repeat, "$ {command}\n{seen}\n-- the page says:\n{printed}");
        std::thread::sleep(Duration::from_millis(200));
    }
}

fn listen(
    address: (Ipv4Addr, u16),
    serve: impl Fn(&TcpStream) -> io::Result<()> + Clone + Send + 'static,
) {
    let listener = TcpListener::bind(address).expect("the port");
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let serve = serve.clone();
            std::thread::spawn(move || serve(&stream));
        }
    });
}

/// Serves one SMTP connection. To stage a failure, a script lists SMTP commands in the file `refused`,
/// one per line, and this relay then rejects them.
fn relay(stream: &TcpStream, folder: &Path) -> io::Result<()> {
    crate::support::relay::serve(stream, &Mutex::default(), |command| {
        let refused = fs::read_to_string(folder.join("refused")).unwrap_or_default();
        refused.lines().any(|start| command.starts_with(start))
    })
}

/// Serves one HTTP request as a Stripe account without payments.
fn provider(mut stream: &TcpStream) -> io::Result<()> {
    BufReader::new(stream).lines().map_while(Result::ok).find(String::is_empty);
    let body = r#"{"object": "list", "data": [], "has_more": false}"#;
    let head = "HTTP/1.1 200 OK\r\nconnection: close";
    write!(stream, "{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len())
}
