//! Restores: which data is missing afterwards, which must not come back, and which keys are needed.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::accounts::PASSWORD;
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{Running, code, firstcome, ok, run, stderr, stdout};
use crate::support::serve::{SERVE, serving, terminate};

const KIM: &str = "usr_00000000000000000000000001";
const LEE: &str = "usr_00000000000000000000000002";
const MAX: &str = "usr_00000000000000000000000003";

/// One node that archives its log only when it starts and stops.
pub(crate) struct Shop {
    node: Option<Running>,
    pub(crate) address: String,
    here: tempfile::TempDir,
}

impl Shop {
    pub(crate) fn new() -> Self {
        let here = tempfile::tempdir().expect("a directory");
        ok(here.path(), "keys init master.key");
        let mut shop = Self { node: None, address: String::new(), here };
        shop.start();
        shop
    }

    fn path(&self, name: &str) -> PathBuf {
        self.here.path().join(name)
    }

    pub(crate) fn start(&mut self) {
        let mut serve = firstcome(self.here.path(), SERVE);
        serve.env("FIRSTCOME_MASTER_KEY_FILE", "master.key").arg("--test-clock");
        serve.arg("--set=webhooks.private_networks=127.0.0.0/8");
        serve.args(["--set=backup.archive_dir=archive", "--set=backup.archive_every=1h"]);
        let (node, address, _log) = serving(serve);
        until("it is ready", || {
            Request::get("/readyz").send(&address).ok().filter(|answer| answer.status == 200)
        });
        (self.node, self.address) = (Some(node), address);
    }

    fn stop(&mut self) {
        assert_eq!(terminate(self.node.take().expect("a node")), 0);
    }

    /// Stops the node and deletes its data directory.
    pub(crate) fn lose_data(&mut self) {
        self.stop();
        fs::remove_dir_all(self.path("data")).expect("the data");
    }

    /// Runs a command that must end with `exit`; returns its stdout and its stderr.
    #[track_caller]
    pub(crate) fn ends(&self, exit: i32, line: &str) -> (String, String) {
        let words: Vec<_> = line.split(' ').collect();
        let mut command = firstcome(self.here.path(), &words);
        command.env("FIRSTCOME_MASTER_KEY_FILE", "master.key");
        let output = command.env("FIRSTCOME_URL", format!("http://{}", self.address)).output();
        let output = output.expect("the program starts");
        assert_eq!(code(&output), exit, "{line}: {}{}", stdout(&output), stderr(&output));
        (stdout(&output), stderr(&output))
    }

    #[track_caller]
    fn says(&self, exit: i32, line: &str, words: &[&str]) {
        let shown = <[String; 2]>::from(self.ends(exit, line)).concat();
        assert!(words.iter().all(|word| shown.contains(word)), "{line}: {words:?} in {shown}");
    }

    #[track_caller]
    fn ask(&self, line: &str) -> Value {
        serde_json::from_str(&self.ends(0, &format!("{line} --json")).0).expect("JSON")
    }

    #[track_caller]
    pub(crate) fn id(&self, line: &str) -> String {
        self.ask(line)["id"].as_str().expect("an id").to_owned()
    }

    fn lamp(&self) -> String {
        self.id("product create --name Walnutlamp --price 15000KRW --stock 5 --no-shipping")
    }

    /// An unpaid order of a customer who has an address.
    fn order(&self, product: &str, customer: &str) -> String {
        let address = "--recipient Kim --phone 01012345678 --line1 Sejong-daero";
        self.ask(&format!("address add {address} --subject {customer}"));
        self.id(&format!("order create --product {product} --subject {customer}"))
    }

    fn status(&self, user: &str) -> Value {
        self.ask(&format!("customer show {user}"))["status"].clone()
    }

    /// Replaces version 1 of the master key by version 2. `old.key` keeps the first, `both.key` both.
    fn rotate_master_key(&mut self) {
        fs::copy(self.path("master.key"), self.path("old.key")).expect("a copy");
        self.ask("keys add master.key");
        fs::copy(self.path("master.key"), self.path("both.key")).expect("a copy");
        self.stop();
        self.start();
        let versions = || self.ask("keys status")["versions"].clone();
        until("the version is known", || versions().get(1).map(drop));
        self.ask("keys activate 2");
        until("users have moved", || (versions()[0]["users"] == 0).then_some(()));
        self.ask("clock advance 11m");
        self.says(0, "keys retire 1", &["earlier backups", "without version 1"]);
        let both = fs::read_to_string(self.path("both.key")).expect("the keys");
        let new: Vec<_> = both.lines().filter(|line| !line.starts_with("1:")).collect();
        fs::write(self.path("master.key"), new.join("\n")).expect("the key");
    }
}

fn files(dir: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(dir).expect("a directory").map(|it| it.expect("an entry").path());
    paths.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

#[test]
fn after_a_restore_leftover_units_of_an_ended_sale_cannot_be_ordered_until_the_shop_reopens() {
    let mut shop = Shop::new();
    let lamp = shop.lamp();
    let window = "--opens-at +1s --closes-at +1h";
    shop.ask(&format!(
        "sale create --product {lamp} --title Drop --units 5 --sale-only false {window}"
    ));
    shop.ask("backup save base");
    shop.lose_data();
    shop.says(0, "backup restore base", &["without --archive", "repeat every erasure"]);
    shop.start();
    shop.ask("clock advance 2h");
    let buy = format!("order create --product {lamp}");
    shop.says(1, &buy, &["shop_closed"]);
    shop.says(64, "alarm clear restored --yes", &["run `firstcome reopen`"]);
    shop.ask("reopen --yes");
    shop.ask(&buy);
}

#[test]
fn a_restore_that_would_discard_newer_archived_writes_needs_the_accept_loss_flag() {
    let mut shop = Shop::new();
    shop.order(&shop.lamp(), LEE);
    shop.ask("backup save base");
    let lamp = shop.lamp();
    shop.lose_data();
    let restore = "backup restore base --archive archive";
    shop.says(0, restore, &["firstcome certs issue --node 2"]);
    shop.start();
    shop.ask(&format!("product show {lamp} --as admin"));
    shop.lamp();
    shop.ask(&format!("customer block {KIM}"));
    shop.says(1, &format!("customer erase {LEE}"), &["orders_open"]);
    shop.lose_data();

    for verb in [restore, "backup verify base --archive archive"] {
        shop.says(1, verb, &["reach revision", "newer history", "--accept-loss"]);
    }
    assert!(!shop.path("data").exists());
    shop.says(1, &format!("{restore} --accept-loss --node-id 2"), &["--node-id 3 or higher"]);
    let restored = shop.ask(&format!("{restore} --accept-loss"));
    assert_eq!(
        (&restored["node_id"], &restored["reapplied"]["blocked"]),
        (&json!(3), &json!([KIM, LEE]))
    );
    assert_eq!(restored["reapplied"]["erased"], json!([]), "nothing shows that it was done");
    for warning in ["left out", "may have been refused"] {
        assert!(restored["warnings"].to_string().contains(warning), "{restored}");
    }
    let without_key = run(shop.here.path(), &["backup", "verify", "base", "--archive=archive"]);
    assert!(stderr(&without_key).contains("newer history"), "{}", stderr(&without_key));
}

#[test]
fn a_restore_reapplies_customer_erasures_and_blocks_made_after_the_restore_point() {
    let mut shop = Shop::new();
    let lamp = shop.lamp();
    let [of_kim, ..] = [KIM, LEE, MAX].map(|customer| shop.order(&lamp, customer));
    let receiver = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let to = receiver.local_addr().expect("its address");
    let hooks =
        [(); 2].map(|()| shop.id(&format!("webhook create --to http://{to}/ --event order.paid")));
    let point = shop.ask("backup save base")["revision"].clone();
    shop.ends(0, &format!("webhook delete {}", hooks[0]));
    shop.ask(&format!("webhook rotate-secret {}", hooks[1]));
    // This order is still open in the backup, which would normally block the erasure.
    shop.ask(&format!("order cancel {of_kim} --subject {KIM}"));
    shop.ask(&format!("customer erase {KIM}"));
    shop.says(1, &format!("customer erase {LEE}"), &["orders_open"]);
    for change in [format!("block {LEE}"), format!("unblock {LEE}"), format!("block {MAX}")] {
        shop.ask(&format!("customer {change}"));
    }
    shop.lose_data();

    let restore = format!("backup restore base --archive archive --to-revision {point}");
    let untouched = shop.ask(&format!("{restore} --no-reapply --data-dir other"));
    assert_eq!(untouched["reapplied"]["erased"], json!([]));
    shop.says(
        0,
        &restore,
        &[&format!("erased {KIM}"), &format!("blocked {MAX}"), &hooks[0], &hooks[1]],
    );
    assert!(!shop.path("data/look-ahead").exists());
    shop.ends(0, "inspect check");
    shop.start();
    assert_eq!([KIM, LEE, MAX].map(|user| shop.status(user)), ["erased", "active", "blocked"]);
    assert_eq!(shop.ends(0, "webhook list --quiet").0.trim(), hooks[1]);
    // The restore acts under a reserved user id that may erase customers with open orders, so a
    // token with that id must be rejected.
    let posing = "--subject usr_00000000000000000000000000";
    shop.says(1, &format!("customer erase {LEE} {posing}"), &["token_invalid"]);
    shop.ask("reopen --yes");
    shop.ask("clock advance 1h");
    assert_eq!(shop.ask(&format!("order show {of_kim} --staff"))["status"], "expired");
}

#[test]
fn a_restore_reapplies_a_later_demotion_even_of_the_last_admin() {
    let mut shop = Shop::new();
    fs::write(shop.path("password"), PASSWORD).expect("a file");
    let create = "admin create --name Ann --phone 01012345678 --password-file password --email";
    let ann = shop.id(&format!("{create} ann@example.com"));
    let point = shop.ask("backup save base")["revision"].clone();
    let bob = crate::accounts::sign_up(&shop.address, &shop.path("data"), "bob@example.com");
    shop.ask(&format!("customer role {bob} admin"));
    shop.ask(&format!("customer role {ann} support"));
    shop.lose_data();

    let restore = format!("backup restore base --archive archive --to-revision {point}");
    shop.says(0, &restore, &[&format!("demoted {ann}"), "firstcome admin create"]);
    shop.start();
    assert_eq!(shop.ask(&format!("customer show {ann}"))["role"], "support");
    shop.ask(&format!("{create} bob@example.com"));
}

#[test]
fn a_backup_lists_the_key_versions_it_needs_and_a_restore_keeps_retired_keys_retired() {
    let mut shop = Shop::new();
    shop.order(&shop.lamp(), KIM);
    let point = shop.ask("backup save base")["revision"].clone();
    shop.rotate_master_key();
    shop.ask("keys rotate access_token");
    assert_eq!(shop.ask("backup save new")["key_versions"], json!([2]));
    shop.lose_data();

    let lacks = ["needs version 1 of the master key; the key file lacks version 1"];
    shop.says(0, "backup inspect base", &lacks);
    shop.says(78, "backup verify base", &lacks);
    shop.says(78, "backup restore base", &lacks);
    shop.ask("keys init other.key");
    shop.says(78, "backup verify base --key-file other.key", &["another key as version 1"]);
    shop.says(0, "backup verify base --key-file old.key", &["version 1", "the key file fits"]);

    let across = "backup verify base --archive archive --key-file both.key";
    shop.says(0, across, &["It needs version 1"]);

    let restore = format!("backup restore base --archive archive --to-revision {point}");
    shop.says(78, &format!("{restore} --key-file old.key"), &["needs version 2", "--no-reapply"]);
    let restored = shop.ask(&format!("{restore} --key-file both.key"));
    assert_eq!(restored["reapplied"]["retired_key_versions"], json!([1]));
    shop.start();
    let keyring = shop.ask("keys status");
    assert_eq!([0, 1].map(|at| keyring["versions"][at]["state"].clone()), ["retired", "active"]);
    let is_active = |key: &&Value| key["name"] == "access_token" && key["state"] == "active";
    let signs = keyring["keys"].as_array().expect("keys").iter().find(is_active);
    assert_eq!(signs.expect("a key")["number"], 2);
    shop.says(0, &format!("address list --subject {KIM}"), &["Sejong-daero"]);
    shop.says(1, "keys status --key-file old.key", &["token_invalid"]);
}

#[test]
fn backups_and_log_archives_are_fully_encrypted_but_can_be_checked_for_damage_without_the_key() {
    const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];
    let mut shop = Shop::new();
    shop.ask("backup save base");
    shop.lamp();
    assert_eq!(shop.ask("backup save now")["encrypted"], true);
    shop.lose_data();
    let mut archived = files(&shop.path("archive"));
    archived.sort();
    let newest = archived.pop().expect("a file");

    let verify = || run(shop.here.path(), &["backup", "verify", "now", "--archive=archive"]);
    let sound = verify();
    assert_eq!(code(&sound), 0, "{}", stderr(&sound));
    assert!(stderr(&sound).contains("were not checked. It needs version 1"), "{}", stderr(&sound));
    assert_eq!(code(&run(shop.here.path(), &["backup", "restore", "now"])), 78);
    for file in [shop.path("now"), newest] {
        let whole = fs::read(&file).expect("the file");
        assert!(!whole.windows(4).any(|bytes| bytes == ZSTD_MAGIC), "{}", file.display());
        let mut flipped = whole.clone();
        flipped[whole.len() - 100] ^= 1;
        for damaged in [&flipped[..], &whole[..whole.len() - 1]] {
            fs::write(&file, damaged).expect("the file");
            assert_eq!(code(&verify()), 65, "{}", file.display());
        }
        fs::write(&file, whole).expect("the file");
    }
}
