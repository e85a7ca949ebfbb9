//! Cluster helpers for tests of damaged nodes.

use std::fs;
use std::path::PathBuf;

use serde_json::Value;

use super::cluster::{Cluster, one_unit, until};
use super::http::Request;
use super::process::{OWN, code, run, stderr, stdout};

/// Settings with which damage is found and repaired within seconds.
pub(crate) const QUICK_REPAIR: [&str; 5] = [
    "--set=storage.repair=true",
    "--set=storage.scrub_every=1s",
    "--set=autopilot.promote_after=0s",
    "--set=disk.slow=1h",
    "--test-clock",
];

impl Cluster {
    /// Three nodes that repair themselves, and have not been started.
    pub(crate) fn repairing() -> Self {
        Self::stopped([OWN; 3], &[0, 1, 2].map(|at| (at, &QUICK_REPAIR[..])))
    }

    pub(crate) fn data(&self, at: usize) -> PathBuf {
        self.directory().join("data").join(self.name(at))
    }

    pub(crate) fn log(&self, at: usize) -> String {
        fs::read_to_string(&self.nodes[at].log).expect("a log")
    }

    /// Runs a command at a node with the master key, and returns its exit code and output.
    pub(crate) fn command(&self, at: usize, line: &str) -> (i32, String) {
        let line = format!("{line} --url http://{} --key-file master.key", self.api(at));
        let output = run(self.directory(), &line.split(' ').collect::<Vec<_>>());
        (code(&output), stdout(&output) + &stderr(&output))
    }

    /// Repeats a command at the first node until it succeeds, and returns its output.
    pub(crate) fn insist(&self, line: &str) -> String {
        until(line, || Some(self.command(0, line)).filter(|(code, _)| *code == 0)).1
    }

    /// Waits until `doctor` at a node prints this text.
    pub(crate) fn doctor_says(&self, at: usize, text: &str) {
        until(text, || self.command(at, "doctor").1.contains(text).then_some(()));
    }

    /// Has new customers order one unit each, and returns the orders.
    pub(crate) fn sell(&self, at: usize, sale: &str, count: usize) -> Vec<Value> {
        let body = one_unit(sale);
        let buy = |buyer: String| {
            let ask = Request::post("/v1/orders", &body).by(&buyer).key("once");
            until("it is sold", || ask.send(self.api(at)).ok().filter(|it| it.status == 201)).body
        };
        self.customers(count).into_iter().map(buy).collect()
    }

    /// Returns the exit code of a node that has ended by itself.
    pub(crate) fn exit_code(&mut self, at: usize) -> Option<i32> {
        self.nodes[at].process.as_mut()?.0.try_wait().expect("a status")?.code()
    }

    /// Returns a node's id and role, if it is ready and no repair of it is under way.
    pub(crate) fn healthy_member(&self, at: usize) -> Option<(u64, String)> {
        Request::get("/readyz").send(self.api(at)).ok().filter(|it| it.status == 200)?;
        let seen = Request::get("/v1/cluster?consistency=local")
            .by(&self.admin)
            .send(self.api(at))
            .ok()?
            .body;
        let own = seen["members"].as_array()?.iter().find(|it| it["id"] == seen["node_id"])?;
        let member = (own["id"].as_u64()?, own["role"].as_str()?.to_owned());
        (!self.data(at).join("damage.json").exists()).then_some(member)
    }

    /// Waits until a node is healthy under an id above `old_id`, and returns its id and role.
    pub(crate) fn repaired(&mut self, at: usize, old_id: u64) -> (u64, String) {
        until("the node has repaired itself", || {
            assert_eq!(self.exit_code(at), None, "{}", self.log(at));
            self.healthy_member(at).filter(|(id, _)| *id > old_id)
        })
    }

    /// Returns the folders with a node's files from before its repairs.
    pub(crate) fn old_files(&self, at: usize) -> Vec<PathBuf> {
        let all = fs::read_dir(self.data(at)).expect("a directory").flatten();
        all.filter(|it| it.file_name().to_string_lossy().starts_with("damaged-"))
            .map(|it| it.path())
            .collect()
    }

    /// Deletes the node's `damaged-*` folders, which allows another repair on the same day.
    pub(crate) fn allow_repair(&self, at: usize) {
        for folder in self.old_files(at) {
            fs::remove_dir_all(folder).expect("it is deleted");
        }
    }
}
