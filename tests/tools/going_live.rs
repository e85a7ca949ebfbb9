//! The checklist of `docs/operate/going-live.md`, terminal prompts, and the service file.
//! `tests/browser/hosts.js` has the rest of that page.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use firstcome_stand_ins::stripe::{CLIENT_KEY, SECRET_KEY};

use crate::install::require;
use crate::support::bucket_shop::World;
use crate::support::new_shop::{Started, create_admin, ports};
use crate::support::process::{code, ok, run, stderr, stdout};
use crate::support::transcript::{Shell, Step, steps, terminal};

#[test]
fn every_command_in_the_going_live_guide_prints_the_documented_output() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let (port, ports) = ports();
    let address = format!("127.0.0.1:{port}");
    for name in ["terms.md", "privacy.md", "returns.md"] {
        std::fs::write(here.join(name), "Text").expect("a file");
    }
    ok(here, &format!("init {ports} --url shop.example --set disk.slow=1m"));
    let mut node = Started::run(here, "firstcome serve --config cluster.toml --form-once", "log");
    create_admin(here, &address, &node.link().1);
    // The test cannot type a password, so the login reads it from a file.
    let page = include_str!("../../docs/operate/going-live.md")
        .replace("$ firstcome login ", "$ firstcome login --password-file password ");
    let mut shell = Shell::open(here);
    shell.check(&format!("export FIRSTCOME_URL=http://{address}"), "");
    let steps = steps(&page);
    assert!(steps.len() >= 5, "{}", steps.len());
    for Step { command, printed, .. } in steps {
        shell.check(&command, &printed);
    }
}

/// Runs a command in a pseudo-terminal, types `typed`, and then closes the input.
fn on_terminal(here: &Path, command: &str, typed: &str) -> Output {
    require("script --version", "bsdutils");
    let mut script = terminal("script", here);
    script.args(["--quiet", "--return", "--command", command, "/dev/null"]);
    let mut script = script.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("script");
    let mut keys = script.stdin.take().expect("its input");
    keys.write_all(format!("{typed}\u{4}").as_bytes()).expect("it reads");
    script.wait_with_output().expect("it ends")
}

#[test]
fn on_a_terminal_a_move_to_a_new_provider_account_asks_for_its_keys() {
    let world = World::new("");
    let host = world.found("");
    let command = host.line("firstcome connection set stripe --new-account");
    let asked = on_terminal(world.here(), &command, &format!("{CLIENT_KEY}\n{SECRET_KEY}\n\n"));
    let printed = stdout(&asked);
    assert_eq!(code(&asked), 0, "{printed}");
    for words in ["Public key for the browser", "Secret key", "is saved for all nodes"] {
        assert!(printed.contains(words), "{printed}");
    }
}

#[test]
fn on_a_terminal_init_asks_again_after_a_wrong_answer_and_can_be_canceled() {
    let here = tempfile::tempdir().expect("a directory");
    let canceled = on_terminal(here.path(), "firstcome init", "Nordkick\n");
    assert_eq!(code(&canceled), 1, "{canceled:?}");
    assert_eq!(std::fs::read_dir(here.path()).expect("a directory").count(), 0);

    let answers = "Nordkick\nhttp://shop.example\nshop.example\n3\n\n\n\n";
    let asked = on_terminal(here.path(), "firstcome init", answers);
    assert!(code(&asked) == 0 && stdout(&asked).contains("use https"), "{asked:?}");
    assert!(stdout(&asked).contains("  firstcome cluster start --config cluster.toml"));
    let settings = std::fs::read_to_string(here.path().join("cluster.toml")).expect("the file");
    for line in ["setup.url = \"https://shop.example\"", "mail.shop_name = \"Nordkick\""] {
        assert!(settings.contains(line), "{settings}");
    }
}

#[test]
fn the_unit_file_written_by_init_passes_systemd_analyze_verify_and_security() {
    require("systemd-analyze --offline=true --version", "systemd 250 or later");
    let here = tempfile::tempdir().expect("a directory");
    let written = run(here.path(), &["init", "--dir", "my shop", "--backup-dir", "my backups"]);
    assert_eq!(code(&written), 0, "{written:?}");
    for arguments in [&["verify"][..], &["security", "--offline=true", "--threshold=25"]] {
        let mut analyze = Command::new("systemd-analyze");
        analyze.args(arguments).arg("firstcome@.service").current_dir(here.path().join("my shop"));
        let analyzed = analyze.output().expect("it starts");
        assert!(code(&analyzed) == 0 && !stderr(&analyzed).contains("firstcome@"), "{analyzed:?}");
    }
}
