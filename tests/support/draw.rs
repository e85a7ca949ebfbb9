//! Draws for tests to verify: the example from the docs, and a node whose beacon and clock the test
//! controls.

use std::path::Path;
use std::process::Output;
use std::sync::Arc;

use serde_json::Value;
use tempfile::TempDir;

use crate::support::beacon::{Beacon, Relay};
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{Running, firstcome, ok, run};
use crate::support::serve::{SERVE, serving};

pub(crate) const PAGE: &str = include_str!("../../docs/reference/draw-formats.md");

pub(crate) struct DrawShop {
    pub(crate) node: Option<Running>,
    pub(crate) beacon: Arc<Beacon>,
    pub(crate) address: String,
    data: TempDir,
    /// A buyer's directory, which has no key.
    home: TempDir,
}

impl DrawShop {
    pub(crate) fn start() -> Self {
        let [data, home] = [(); 2].map(|()| tempfile::tempdir().expect("a directory"));
        let beacon = Beacon::new();
        let mut serve = firstcome(data.path(), SERVE);
        serve.arg("--test-clock").args(beacon.arguments(&[beacon.relay(Relay::Honest)]));
        let (node, address, _log) = serving(serve);
        until("it is ready", || {
            Request::get("/readyz").send(&address).ok().filter(|answer| answer.status == 200)
        });
        Self { node: Some(node), beacon, address, data, home }
    }

    /// Runs a command line with the master key; returns its JSON.
    #[track_caller]
    pub(crate) fn json(&self, line: &str) -> Value {
        let printed = ok(self.data.path(), &format!("{line} --json --url http://{}", self.address));
        serde_json::from_str(&printed).expect("JSON")
    }

    /// Runs a command line with the master key and without `--json`. Does not check the exit code.
    pub(crate) fn run(&self, line: &str) -> Output {
        let line = format!("{line} --url http://{}", self.address);
        run(self.data.path(), &line.split(' ').collect::<Vec<_>>())
    }

    /// Runs a command line, and returns its `id`.
    #[track_caller]
    pub(crate) fn id(&self, line: &str) -> String {
        self.json(line)["id"].as_str().expect("an id").to_owned()
    }

    /// A sale of one unit that opens in an hour.
    pub(crate) fn sale(&self, randomness: &str) -> String {
        let lamp = self.id("product create --name Lamp --price 9EUR --stock 1 --no-shipping");
        let draw = format!("--opens-at +1h --opening draw --randomness {randomness}");
        self.id(&format!("sale create --product {lamp} --title Drop --units 1 {draw}"))
    }

    /// Enters as the buyer with this number; returns the receipt.
    pub(crate) fn enter(&self, sale: &str, buyer: u32) -> Value {
        self.json(&format!("waitlist join --sale {sale} --subject usr_{buyer:026}"))
    }

    /// Returns the current state of the entry that a receipt belongs to.
    pub(crate) fn entry(&self, receipt: &Value, buyer: u32) -> Value {
        let id = receipt["id"].as_str().expect("an id");
        self.json(&format!("waitlist show {id} --subject usr_{buyer:026}"))
    }

    /// Advances both clocks past the sale's opening and the beacon round of its draw.
    pub(crate) fn open(&self) {
        self.beacon.advance(3660);
        ok(self.data.path(), &format!("clock advance 61m --url http://{}", self.address));
    }

    pub(crate) fn wait_until(&self, sale: &str, state: &str) {
        let path = format!("/v1/sales/{sale}/draw");
        until(&format!("the draw is {state}"), || {
            Request::get(&path).send(&self.address).ok().filter(|draw| draw.text("state") == state)
        });
    }

    /// The address of a sale's page.
    pub(crate) fn page(&self, sale: &str) -> String {
        format!("http://{}/sales/{sale}", self.address)
    }

    pub(crate) fn home(&self) -> &Path {
        self.home.path()
    }

    /// Writes a JSON file into the buyer's directory.
    pub(crate) fn keep(&self, name: &str, json: &Value) {
        std::fs::write(self.home().join(name), json.to_string()).expect("it is written");
    }
}

/// Runs `firstcome verify draw` with arguments that have no spaces.
pub(crate) fn verify(directory: &Path, arguments: &str) -> Output {
    run(directory, &["verify", "draw"].into_iter().chain(arguments.split(' ')).collect::<Vec<_>>())
}

/// Returns the code block that follows the file name `name` in the docs' example.
pub(crate) fn example_file(name: &str) -> &'static str {
    let example = PAGE.split_once("## Example").expect("the example").1;
    let block = example.split_once(&format!("`{name}`")).expect("the name").1.split("```").nth(1);
    block.and_then(|block| block.split_once('\n')).expect("its block").1
}
