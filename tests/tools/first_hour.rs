//! `docs/sell/first-hour.md`: every command of it, in its order, prints what the page says.

use std::net::TcpListener;
use std::process::Stdio;

use crate::install::require;
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::Running;
use crate::support::transcript::{Shell, Step, steps, terminal};

#[test]
fn every_command_of_the_first_hour_prints_what_the_page_says() {
    for port in [7400, 8081, 8082, 8083, 9091, 9092, 9093] {
        let is_free = TcpListener::bind(("127.0.0.1", port)).is_ok();
        assert!(is_free, "the page uses port {port}: stop what listens there");
    }
    require("curl --version", "curl");
    let here = tempfile::tempdir().expect("a directory");
    let mut shell = Shell::open(here.path());
    let mut node: Option<Running> = None;
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/sell/first-hour.md");
    let steps = steps(&std::fs::read_to_string(page).expect("the page"));
    assert!(steps.len() > 30, "{}", steps.len());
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
        started.stdout(Stdio::null()).stderr(Stdio::null());
        node = Some(Running(started.spawn().expect("bash")));
        let ports: &[u16] = if command.contains("cluster") { &[8081, 8082, 8083] } else { &[7400] };
        for port in ports {
            until("the node is ready", || {
                let ready = Request::get("/readyz").send(&format!("127.0.0.1:{port}"));
                ready.is_ok_and(|ready| ready.status == 200).then_some(())
            });
        }
    }
}
