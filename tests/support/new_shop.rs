//! Helpers that start a shop created by `firstcome init`, and create its first admin.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use serde_json::{Value, json};

use crate::support::cluster::{free_ports, until};
use crate::support::http::Request;
use crate::support::process::Running;
use crate::support::transcript::terminal;

pub(crate) const PASSWORD: &str = "vXq9-kfz-lamp";

/// The first of six free ports in a row, and the arguments of `init` that use them.
pub(crate) fn ports() -> (u16, String) {
    let first = until("six ports in a row are free", || {
        Some(free_ports(6)).filter(|ports| ports[5] == ports[0] + 5).map(|ports| ports[0])
    });
    (first, format!("--port {first} --peer-port {}", first + 3))
}

/// A running command that hosts one or more nodes, and its log file.
pub(crate) struct Started {
    pub(crate) process: Running,
    log: PathBuf,
}

impl Started {
    /// Runs a line as a shell would, and keeps its log in the file `log` of the directory.
    pub(crate) fn run(here: &Path, line: &str, log: &str) -> Self {
        let log = here.join(log);
        let mut shell = terminal("bash", here);
        shell.args(["-c", &format!("exec {line}")]).stdout(Stdio::null());
        let child = shell.stderr(File::create(&log).expect("a log")).spawn().expect("bash");
        Self { process: Running(child), log }
    }

    pub(crate) fn log(&self) -> String {
        std::fs::read_to_string(&self.log).expect("the log")
    }

    /// Waits until a node logs the setup link for creating the first admin. Returns the link's base
    /// URL and its token.
    pub(crate) fn link(&mut self) -> (String, String) {
        let line = until("a node prints the link", || {
            assert!(self.process.0.try_wait().expect("a status").is_none(), "{}", self.log());
            let log = self.log();
            let mut lines = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
            lines.find(|line| line["msg"] == "create the first admin")
        });
        let url = line["url"].as_str().expect("a URL");
        let (base, token) = url.split_once("/setup?token=").expect("a link");
        (base.to_owned(), token.to_owned())
    }
}

/// Creates `ann@example.com` at a node, and puts her password into the file `password`.
pub(crate) fn create_admin(here: &Path, address: &str, token: &str) {
    std::fs::write(here.join("password"), PASSWORD).expect("a file");
    let body = json!({
        "token": token, "email": "ann@example.com", "password": PASSWORD, "name": "Ann",
        "phone": "01012345678",
    });
    until("there is an admin", || {
        let reply = Request::post("/v1/auth/setup", &body.to_string()).send(address).ok()?;
        assert!(!matches!(reply.status, 403 | 422), "{reply:?}");
        // On a busy machine, an earlier attempt may have succeeded although its response was lost.
        (reply.status == 201 || reply.text("code") == "admin_exists").then_some(())
    });
}
