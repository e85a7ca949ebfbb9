//! The commands of `docs/sell/first-hour.md` and of the README, run in order and as they are printed.

use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::process::Stdio;
use std::sync::{Mutex, PoisonError, mpsc};

use crate::install::require;
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{OWN, Running, code, program, stderr};
use crate::support::transcript::{Shell, Step, fits, steps, terminal};

/// Serializes the tests of the first-hour page and the README, which use the same ports.
static PORTS: Mutex<()> = Mutex::new(());

#[test]
fn every_command_in_the_first_hour_guide_prints_the_documented_output() {
    assert!(follow("docs/sell/first-hour.md") > 30);
}

#[test]
fn every_command_in_the_readme_prints_the_documented_output() {
    assert!(follow("README.md") > 8);
}

/// This is not among the other browser tests, because their fault build cannot run the demo.
#[test]
fn a_newcomer_buys_from_the_demo_shop_in_seven_steps() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/browser/run.sh");
    let here = tempfile::tempdir().expect("a directory");
    let ran = program(script, here.path(), &["demo", OWN]).output().expect("it starts");
    assert_eq!(code(&ran), 0, "{}", stderr(&ran));
}

/// Runs the commands of a page, and returns their number.
fn follow(page: &str) -> usize {
    let _ports = PORTS.lock().unwrap_or_else(PoisonError::into_inner);
    for port in [7400, 8081, 8082, 8083, 9091, 9092, 9093] {
        // The nodes of the other page's cluster end a moment after their supervisor.
        let what = format!("port {port}, which the page uses, is free");
        until(&what, || TcpListener::bind(("127.0.0.1", port)).map(drop).ok());
    }
    require("curl --version", "curl");
    let here = tempfile::tempdir().expect("a directory");
    let mut shell = Shell::open(here.path());
    let mut node: Option<Running> = None;
    let page = format!("{}/{page}", env!("CARGO_MANIFEST_DIR"));
    let steps = steps(&std::fs::read_to_string(page).expect("the page"));
    let count = steps.len();
    for Step { is_node, command, printed } in steps {
        if !is_node {
            shell.check(&command, &printed);
            continue;
        }
        if let Some(mut node) = node.take() {
            node.signal("INT");
            assert_eq!(node.0.wait().expect("it ends").code(), Some(0));
        }
        let mut started = terminal("bash", here.path());
        started.args(["-c", &format!("exec {command}")]);
        let mut child = started.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().expect("bash");
        let output = child.stdout.take().expect("its output");
        let (sender, lines) = mpsc::channel();
        std::thread::spawn(move || {
            BufReader::new(output)
                .lines()
                .map_while(Result::ok)
                .for_each(|it| drop(sender.send(it)));
        });
        node = Some(Running(child));
        if command.contains("demo") {
            // This also stops reading if the demo exits early.
            let shown: Vec<_> = lines.iter().take_while(|it| !it.starts_with("Ctrl-C")).collect();
            let shown = shown.join("\n");
            assert!(fits(&shown, printed.trim_end()), "{shown}\n-- the page says:\n{printed}");
            let curl = shown.find("curl -sS").map(|at| shown[at..].trim_end()).expect("a purchase");
            shell.check(curl, "{\"object\":\"order\",...");
            continue;
        }
        let ports: &[u16] = if command.contains("cluster") { &[8081, 8082, 8083] } else { &[7400] };
        for port in ports {
            until("the node is ready", || {
                let ready = Request::get("/readyz").send(&format!("127.0.0.1:{port}"));
                ready.is_ok_and(|ready| ready.status == 200).then_some(())
            });
        }
    }
    count
}
