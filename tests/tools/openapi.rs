//! Checks `/openapi.json` with third-party tools: linters, client generators, and Schemathesis, an
//! API fuzzer that compares the document with a real node.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use time::OffsetDateTime;

use crate::install::{from_npm, from_pypi};
use crate::support::http::{Request, Response};
use crate::support::process::{Running, code, run, stderr, stdout};
use crate::support::serve::development_node;

const PASSWORD: &str = "correct horse battery";

/// Schemathesis arguments for the document's examples and one seeded random request per route.
const SHORT: &str = "--phases examples,fuzzing --max-examples 1 --seed 1 --no-color \
                     --continue-on-failure openapi.json --exclude-operation-id erase_me";
/// Schemathesis arguments that also test the boundary values of every field.
const WHOLE: &str = "--phases examples,coverage,fuzzing --max-examples 1 --seed 1 --no-color \
                     --continue-on-failure openapi.json";

/// Schemathesis settings that allow rejections which a schema cannot express: a well-formed but
/// invented cursor, code or version, and two mutually exclusive fields.
const SETTINGS: &str = r#"
hooks = "hooks.py"
[checks]
positive_data_acceptance.expected-statuses = [
  "2xx", "304", "400", "401", "403", "404", "409", "410", "412", "422", "429",
]
negative_data_rejection.expected-statuses = ["4xx"]
missing_required_header.expected-statuses = ["4xx"]
[[operations]]
include-operation-id = "watch_sale"
enabled = false # It never ends.
[[operations]]
include-operation-id = "upload_image" # Invented bytes are no picture.
checks.positive_data_acceptance.expected-statuses = ["2xx", "4xx"]
"#;

/// A Schemathesis hook that skips requests which it generates as invalid but the node accepts, and
/// requests that would hang:
///
/// - an unknown header, or a number above `int64`: accepted, although not in the document
/// - a blank optional text: treated as absent
/// - a malformed `If-Match` on an order: a retried change is replayed whatever that header says
/// - an invalid path: the Schemathesis settings replace it with a valid one
/// - a `Min-Revision` in the future: the node would wait for that revision
const HOOKS: &str = r#"
import re
import schemathesis

@schemathesis.hook
def filter_case(context, case):
    headers = case.headers or {}
    revision = str(headers.get("Min-Revision", "0"))
    waits = revision.isdigit() and int(revision) > 1
    numbers = [int(value) for value in (case.query or {}).values() if str(value).isdigit()]
    is_large = any(number >= 2**63 for number in numbers)
    path = case.meta.components.get("path") if case.meta else None
    is_replaced = path is not None and path.mode.is_negative
    is_listed = "x-schemathesis-unknown-property" not in headers
    is_blank = isinstance(case.body, dict) and case.body.get("pay_by") == ""
    tag = str(headers.get("If-Match", "1"))
    is_no_version = "/orders/" in case.path and not re.fullmatch(r'(W/)?"?[0-9]{1,19}(-[0-9a-f]{16})?"?', tag)
    if is_blank or is_no_version:
        return False
    return is_listed and not waits and not is_large and not is_replaced
"#;

/// A node with an admin and one resource of each kind.
struct Shop<'a> {
    here: &'a Path,
    address: &'a str,
    token: String,
}

impl Shop<'_> {
    fn post(&self, path: &str, body: &Value) -> Response {
        let body = body.to_string();
        let ask = Request::post(path, &body).by(&self.token).key("setup");
        let response = ask.send(self.address).expect("an answer");
        assert!(response.status < 300, "{path}: {response:?}");
        response
    }

    /// Runs a command of the program as the admin.
    fn command(&self, arguments: &[&str]) -> String {
        let url = format!("http://{}", self.address);
        let access = ["--url", &url, "--token", &self.token, "--quiet"];
        let output = run(self.here, &[arguments, &access].concat());
        assert_eq!(code(&output), 0, "{}", stderr(&output));
        stdout(&output).trim().to_owned()
    }

    fn log_in(&self) -> Response {
        let body = json!({ "email": "root@example.com", "password": PASSWORD }).to_string();
        let response = Request::post("/v1/auth/login", &body).send(self.address);
        response.expect("an answer")
    }

    /// Returns Schemathesis settings that give each route the ids of existing resources. Routes
    /// that delete get resources of their own.
    fn settings(&self) -> String {
        let id = |path: &str, body| self.post(path, &body).text("id").to_owned();
        let price = json!({ "amount": 15000, "currency": "KRW" });
        let product = json!({ "name": "Lamp", "price": price, "stock": 100, "no_shipping": true });
        let product = id("/v1/admin/products", product);
        let sale = json!({
            "product_id": product, "title": "Spring", "units": 50, "per_customer_limit": 50,
            "opens_at": "2026-01-01T00:00:00Z", "allow_past": true, "sale_only": false,
        });
        let sale = id("/v1/admin/sales", sale);
        // This draw uses local randomness, so it needs no beacon and runs in a few seconds.
        let soon = OffsetDateTime::now_utc() + time::Duration::seconds(5);
        let (hour, minute, second) = soon.to_hms();
        let opens_at = format!("{}T{hour:02}:{minute:02}:{second:02}Z", soon.date());
        let draw = json!({
            "product_id": product, "title": "Draw", "units": 1, "opening": { "mode": "draw" },
            "opens_at": opens_at, "sale_only": false,
        });
        let draw = draw.to_string();
        let ask = Request::post("/v1/admin/sales", &draw).by(&self.token);
        let draw = ask.send(self.address).expect("an answer").text("id").to_owned();
        let message = json!({ "to": "all", "subject": "Late", "text": "Sorry." });
        let message = id(&format!("/v1/admin/sales/{sale}/messages"), message);
        let order = id("/v1/orders", json!({ "lines": [{ "sale_id": sale, "quantity": 1 }] }));
        let pay = format!("/v1/orders/{order}/payments");
        let payment = id(&pay, json!({ "provider": "sandbox" }));
        let key = json!({
            "name": "web", "scopes": ["orders:read"], "current_password": PASSWORD,
        });
        let key = id("/v1/admin/api-keys", key);
        let address = |line| json!({ "recipient": "Kim", "phone": "01012345678", "line1": line });
        let addresses = ["1", "2"].map(|line| {
            let body = address(line).to_string();
            let ask = Request::post("/v1/me/addresses", &body).by(&self.token);
            ask.send(self.address).expect("an answer").text("id").to_owned()
        });
        self.command(&["shop", "set", "pages.terms=Terms"]);
        let images = ["cluster", "console"].map(|name| {
            let file = format!("{}/docs/pictures/{name}.png", env!("CARGO_MANIFEST_DIR"));
            self.command(&["image", "upload", &file])
        });
        let ended = self.log_in();
        let left = self.log_in();
        let mut settings = SETTINGS.to_owned();
        let of_user = [("id", ended.text("user_id")), ("session", ended.text("session_id"))];
        for (operations, parameters) in [
            ("path-regex = \"/products/\"", &[("id", product.as_str())][..]),
            ("path-regex = \"/sales/(?!.id./draw)\"", &[("id", &sale)]),
            ("path-regex = \"/sales/.id./draw\"", &[("id", &draw)]),
            ("path-regex = \"/admin/messages/\"", &[("id", &message)]),
            ("path-regex = \"/orders/\"", &[("id", &order)]),
            ("path-regex = \"v1/(admin/)?payments/\"", &[("id", &payment)]),
            ("path-regex = \"/api-keys/\"", &[("id", &key)]),
            ("path-regex = \"/webhooks/\"", &[("provider", "sandbox")]),
            ("path-regex = \"/users/\"", &of_user),
            ("path-regex = \"/members/\"", &[("id", "1")]),
            ("path-regex = \"/admin/keys/\"", &[("version", "1")]),
            ("path-regex = \"/wishlist/.target\"", &[("target_id", &product)]),
            ("operation-id = [\"get_address\", \"update_address\"]", &[("id", &addresses[0])]),
            ("operation-id = \"remove_address\"", &[("id", &addresses[1])]),
            ("operation-id = \"get_terms\"", &[("version", "1")]),
            ("operation-id = \"get_image\"", &[("id", &images[0])]),
            ("operation-id = \"remove_image\"", &[("id", &images[1])]),
            ("operation-id = \"end_session\"", &[("id", ended.text("session_id"))]),
        ] {
            writeln!(settings, "[[operations]]\ninclude-{operations}").expect("a string");
            let parameters: Vec<_> =
                parameters.iter().map(|(name, id)| format!("\"path.{name}\" = \"{id}\"")).collect();
            writeln!(settings, "parameters = {{ {} }}", parameters.join(", ")).expect("one");
        }
        let token = left.text("access_token");
        writeln!(settings, "[[operations]]\ninclude-operation-id = \"log_out\"").expect("a string");
        writeln!(settings, "headers = {{ Authorization = \"Bearer {token}\" }}").expect("one");
        settings
    }
}

/// The routes that have responded with nothing but 404.
fn never_found(address: &str) -> Vec<String> {
    let metrics = Request::get("/metrics").text_from(address).expect("the metrics");
    let mut seen: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for line in metrics.lines().filter(|line| line.starts_with("firstcome_http_requests_total{")) {
        let words: Vec<_> = line.split('"').collect();
        let [_, route, _, method, _, status, ..] = words[..] else { panic!("{line}") };
        seen.entry(format!("{method} {route}")).or_default().insert(status.to_owned());
    }
    assert!(seen.len() > 80, "{seen:?}");
    let only_404 = |statuses: &BTreeSet<String>| statuses.iter().eq(["404"]);
    seen.into_iter().filter(|(_, statuses)| only_404(statuses)).map(|(route, _)| route).collect()
}

/// Starts a node and saves its document.
fn documented_node(here: &Path) -> (Running, String) {
    let (node, address) = development_node(here);
    let document = Request::get("/openapi.json").text_from(&address).expect("the document");
    std::fs::write(here.join("openapi.json"), document).expect("the document");
    (node, address)
}

/// Runs a line of shell that must succeed, and returns all that it printed.
fn passes(here: &Path, line: &str) -> String {
    let output = Command::new("sh").args(["-c", line]).current_dir(here).output().expect("sh");
    let text = stdout(&output) + &stderr(&output);
    assert_eq!(code(&output), 0, "{line}: {text}");
    text
}

#[test]
fn the_openapi_document_passes_the_spec_validator_redocly_and_spectral() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    drop(documented_node(here));
    from_pypi(here, &["openapi-spec-validator==0.9.0"]);
    passes(here, "venv/bin/openapi-spec-validator openapi.json");
    from_npm(here, &["@redocly/cli@2.101.1", "@stoplight/spectral-cli@6.17.1"]);
    passes(here, "REDOCLY_TELEMETRY=off node_modules/.bin/redocly lint openapi.json");
    passes(here, "echo 'extends: [\"spectral:oas\"]' >rules.yaml");
    let spectral = "node_modules/.bin/spectral lint --ruleset rules.yaml";
    passes(here, &format!("{spectral} --fail-severity warn openapi.json"));
}

/// Starts a node, generates a client, and runs its scenario in `docs/integrate/scenarios`, from
/// sign-up to a paid order.
fn client_buys(here: &Path, client: &str, generate: &[&str], buy: &str) {
    let (_node, address) = documented_node(here);
    let scenario = format!("{}/docs/integrate/scenarios/{client}", env!("CARGO_MANIFEST_DIR"));
    std::fs::copy(scenario, here.join(client)).expect("the scenario");
    for line in generate {
        let text = passes(here, line).to_lowercase();
        assert!(!text.contains("warning"), "{line}: {text}");
    }
    let token = stdout(&run(here, &["token", "--role", "operator"]));
    let variables = format!("URL=http://{address} STAFF_TOKEN={}", token.trim());
    let text = passes(here, &format!("{variables} {buy}"));
    assert!(text.trim().ends_with("is paid"), "{text}");
}

#[test]
fn a_generated_python_client_completes_a_purchase_and_runs_the_manuals_mirror_script() {
    let here = tempfile::tempdir().expect("a directory");
    from_pypi(here.path(), &["openapi-python-client==0.29.1", "ruff==0.17.9"]);
    let settings = r#"{"content_type_overrides": {
        "text/csv": "application/octet-stream", "image/*": "application/octet-stream"
    }}"#;
    let generate = "PATH=$PWD/venv/bin:$PATH openapi-python-client generate --path openapi.json \
                    --config client.json --meta none --output-path firstcome_client";
    let generate = [&format!("echo '{settings}' >client.json"), generate];
    client_buys(here.path(), "client.py", &generate, "venv/bin/python client.py");

    let here = here.path();
    let (_node, address) = development_node(here);
    let token = stdout(&run(here, &["token", "--role", "admin"])).trim().to_owned();
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/tools/generated_client.py");
    passes(
        here,
        &format!("URL=http://{address} TOKEN={token} PYTHONPATH=. venv/bin/python {script}"),
    );
}

#[test]
fn schemathesis_finds_no_mismatch_between_the_api_and_its_openapi_document() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    from_pypi(here, &["schemathesis==4.32.5"]);
    let (_node, address) = documented_node(here);
    let token = stdout(&run(here, &["token", "--role", "admin"])).trim().to_owned();
    let mut shop = Shop { here, address: &address, token };
    let admin = json!({
        "email": "root@example.com", "password": PASSWORD, "name": "Root", "phone": "01012345678",
    });
    shop.post("/v1/admin/bootstrap", &admin);
    shop.token = shop.log_in().text("access_token").to_owned();
    std::fs::write(here.join("settings.toml"), shop.settings()).expect("the settings");
    std::fs::write(here.join("hooks.py"), HOOKS).expect("the hooks");
    let check = |token: &str, how: &str| {
        let run = "venv/bin/st --config-file settings.toml run --url";
        let token = format!("--header 'Authorization: Bearer {}'", token.trim());
        passes(here, &format!("{run} http://{address} {token} {how}"));
    };
    for role in ["customer", "operator"] {
        check(&stdout(&run(here, &["token", "--role", role])), SHORT);
    }
    // An access token lasts ten minutes, and all three runs together can take that long.
    shop.token = shop.log_in().text("access_token").to_owned();
    check(&shop.token, WHOLE);
    let me = Request::get("/v1/me").by(&shop.token).send(&address).expect("an answer");
    assert_eq!(me.status, 200, "a request has ended the session of all others: {me:?}");
    assert_eq!(never_found(&address), [""; 0], "routes that it never got into");
}
