//! A node that accepts tokens of a shop's own issuer, set up as docs/integrate/tokens.md says.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::json;

use crate::support::http::{Request, Response};
use crate::support::process::{Running, firstcome, stdout};
use crate::support::serve::serving;

const PAGE: &str = include_str!("../../docs/integrate/tokens.md");
/// The user id for `alice` of the issuer that all recipes use, derived as docs/reference/issuers.md
/// describes.
pub(crate) const ALICE: &str = "usr_0651DA7N9WHKH8KRPKGSAMDZ35";
pub(crate) const MASTER_KEY: &str = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";
/// The configuration of a one-node cluster. The ports are overridden at startup.
pub(crate) const NODE: &str = "cluster.nodes = [{ name = \"n1\", api = \"127.0.0.1:8081\", \
                    peer = \"127.0.0.1:9091\" }]\n";
pub(crate) const SERVE: &[&str] =
    &["serve", "--config", "c.toml", "--node", "n1", "--listen", "127.0.0.1:0", "--bootstrap"];

/// The longest wait for a node to notice a changed key file. It normally takes 2 s.
const NOTICED_MAX: Duration = Duration::from_secs(30);

pub(crate) fn recipes() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/integrate/tokens")
}

/// The settings that the page shows for this algorithm.
pub(crate) fn settings(algorithm: &str) -> &'static str {
    let wanted = format!("algorithms = [\"{algorithm}\"]");
    let blocks = PAGE.split("```toml\n").skip(1).filter_map(|rest| rest.split("```").next());
    let mut blocks = blocks.filter(|block| block.contains(&wanted));
    blocks.next().unwrap_or_else(|| panic!("docs/integrate/tokens.md shows no {wanted}"))
}

/// A node with the settings from the docs page, running in a directory that has a recipe's keys.
pub(crate) struct Shop<'d> {
    dir: &'d Path,
    address: String,
    _node: Running,
}

impl<'d> Shop<'d> {
    /// Starts a node with the settings that the docs page shows for this algorithm.
    pub(crate) fn open(dir: &'d Path, algorithm: &str) -> Self {
        Self::start(dir, settings(algorithm), None)
    }

    /// Starts a node with these settings. It trusts the CA certificates in the file `authorities`.
    pub(crate) fn start(dir: &'d Path, settings: &str, authorities: Option<&Path>) -> Self {
        std::fs::write(dir.join("c.toml"), format!("{NODE}{settings}")).expect("the file");
        let mut command = firstcome(dir, SERVE);
        command.args(["--set", "node.listen.peer=127.0.0.1:0", "--set", "log.format=json"]);
        command.env("FIRSTCOME_MASTER_KEY", MASTER_KEY);
        command.envs(authorities.map(|file| ("SSL_CERT_FILE", file)));
        let (node, address, _log) = serving(command);
        Self { dir, address, _node: node }
    }

    /// Waits until a token is accepted.
    pub(crate) fn comes_to_accept(&self, token: &str) {
        let deadline = Instant::now() + NOTICED_MAX;
        while self.orders(token).status != 200 {
            assert!(Instant::now() < deadline, "the key is not used after {NOTICED_MAX:?}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    pub(crate) fn orders(&self, token: &str) -> Response {
        Request::get("/v1/orders").by(token).send(&self.address).expect("an answer")
    }

    /// A purchase with the token of a customer; returns the order.
    pub(crate) fn buy(&self, token: &str) -> Response {
        let admin = Command::new(crate::support::process::OWN)
            .args(["token", "--role", "admin"])
            .current_dir(self.dir)
            .env("FIRSTCOME_MASTER_KEY", MASTER_KEY)
            .output()
            .expect("the program starts");
        let admin = stdout(&admin).trim().to_owned();
        let product = json!({
            "name": "Lamp", "description": "A lamp.", "stock": 5, "no_shipping": true,
            "price": { "amount": 15000, "currency": "KRW" },
        });
        let product = Request::post("/v1/admin/products", &product.to_string())
            .by(&admin)
            .key("product")
            .send(&self.address)
            .expect("an answer");
        assert_eq!(product.status, 201, "{product:?}");
        let order = json!({ "lines": [{ "product_id": product.text("id"), "quantity": 1 }] });
        let order = order.to_string();
        Request::post("/v1/orders", &order).by(token).key("o").send(&self.address).expect("one")
    }

    /// Asserts that `token` lets `alice` buy as a customer but gives no staff access, and that it
    /// is rejected once its signature is altered.
    pub(crate) fn accepts_as_alice(&self, token: &str) {
        let order = self.buy(token);
        assert_eq!(order.status, 201, "{order:?}");
        assert_eq!(order.text("customer_id"), ALICE);
        let staff = Request::get("/v1/admin/orders").by(token).send(&self.address);
        let staff = staff.expect("an answer");
        assert_eq!((staff.status, staff.text("code")), (403, "permission_denied"));
        let changed = format!("{}x", &token[..token.len() - 8]);
        let refused = self.orders(&changed);
        assert_eq!((refused.status, refused.text("code")), (401, "token_invalid"));
        assert!(refused.text("detail").contains("signature"), "{refused:?}");
    }
}
