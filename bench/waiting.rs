//! What browsers that wait for an opening cost one node with TLS: CPU time and memory. Needs Linux.
//!
//! `cargo run --release -p firstcome-cli --example waiting -- PROGRAM [BROWSERS [SECONDS [SETTING...]]]`
//!
//! A browser is an HTTP/2 connection that does what the sale's page does: it listens to the event
//! stream, or polls if it gets none. The defaults are 15000 and 60; a setting is `section.key=value`.
#![expect(clippy::print_stdout, clippy::cast_precision_loss, reason = "it prints rates")]

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::Context as _;
use http::{Request, Response};
use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use hyper::client::conn::http2::{SendRequest, handshake};
use hyper_util::rt::{TokioExecutor, TokioIo};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::{Value, json};
use tokio::net::TcpSocket;
use tokio::time::{Instant, sleep};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::client::Resumption;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::{ClientConfig, HandshakeKind, RootCertStore};

/// Until every browser has asked for a stream, and the polls are spread out.
const SETTLE: Duration = Duration::from_secs(75);
/// Of `/proc/PID/stat`.
const TICKS_PER_SECOND: f64 = 100.0;

static COUNTS: Mutex<BTreeMap<&str, usize>> = Mutex::new(BTreeMap::new());

fn count(what: &'static str) {
    *COUNTS.lock().expect("nobody panics with it").entry(what).or_default() += 1;
}

struct Browser {
    port: u16,
    tls: TlsConnector,
    connection: Option<SendRequest<String>>,
}

impl Browser {
    fn new(port: u16, tls: &ClientConfig) -> Self {
        let mut tls = tls.clone();
        tls.resumption = Resumption::in_memory_sessions(32);
        Self { port, tls: Arc::new(tls).into(), connection: None }
    }

    async fn connect(&self) -> anyhow::Result<SendRequest<String>> {
        let socket = TcpSocket::new_v4()?;
        // Several loopback addresses, so that closed connections do not use up the ports.
        socket.bind(([127, 0, 0, rand::random_range(2..200)], 0).into())?;
        let stream = socket.connect(([127, 0, 0, 1], self.port).into()).await?;
        stream.set_nodelay(true)?;
        let stream = self.tls.connect("127.0.0.1".try_into()?, stream).await?;
        let is_resumed = stream.get_ref().1.handshake_kind() == Some(HandshakeKind::Resumed);
        count(if is_resumed { "resumed handshakes" } else { "full handshakes" });
        let (sender, connection) = handshake(TokioExecutor::new(), TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        Ok(sender)
    }

    /// Sends a GET, or with a token and a body a POST.
    async fn send(
        &mut self,
        path: &str,
        post: Option<(&str, Value)>,
    ) -> anyhow::Result<Response<Incoming>> {
        let request = Request::builder().uri(format!("https://127.0.0.1{path}"));
        let request = match post {
            None => request.header("accept-encoding", "zstd").body(String::new()),
            Some((token, body)) => request
                .method("POST")
                .header("authorization", format!("Bearer {token}"))
                .header("idempotency-key", format!("{:032x}", rand::random::<u128>()))
                .header("content-type", "application/json")
                .body(body.to_string()),
        };
        let mut connection = match self.connection.take().filter(|it| !it.is_closed()) {
            Some(connection) => connection,
            None => self.connect().await?,
        };
        let response = connection.send_request(request?).await?;
        self.connection = Some(connection);
        Ok(response)
    }

    /// Reads a response to its end, and counts a success as `what`. Returns the interval that it names.
    async fn get(&mut self, path: &str, what: &'static str) -> Option<f64> {
        let response = self.send(path, None).await.inspect_err(|_| count("lost requests")).ok()?;
        count(if response.status().is_success() { what } else { "refusals" });
        let (head, mut body) = response.into_parts();
        while body.frame().await.is_some_and(|frame| frame.is_ok()) {}
        head.headers.get("x-poll-interval")?.to_str().ok()?.parse().ok()
    }

    /// Release 0.2.0 names no interval. Its page polls every 2 to 5 s, and asks for a stream again
    /// after 30 to 60 s.
    async fn wait(mut self, sale: String, mut interval: Option<f64>) {
        let seconds = |range| Duration::from_secs_f64(rand::random_range(range));
        sleep(seconds(0.0..15.0)).await;
        loop {
            self.get(&format!("/v1/sales/{sale}/events?consistency=local"), "streams").await;
            let end = Instant::now() + seconds(interval.map_or(30.0..60.0, |_| 300.0..600.0));
            // A longer interval than 45 s means that the node is short of connections.
            while Instant::now() < end || interval > Some(45.0) {
                sleep(seconds(interval.map_or(2.0..5.0, |it| 0.75 * it..1.25 * it))).await;
                let path = format!("/v1/sales/{sale}?consistency=local");
                interval = self.get(&path, "polls").await.or(interval);
            }
        }
    }

    /// Creates an object, and returns its id.
    async fn create(&mut self, token: &str, path: &str, body: Value) -> anyhow::Result<String> {
        let response = self.send(path, Some((token, body))).await?;
        let made: Value = serde_json::from_slice(&response.collect().await?.to_bytes())?;
        made["id"].as_str().map(str::to_owned).with_context(|| made.to_string())
    }

    /// Creates a sale that opens in this many seconds, and returns its id.
    async fn create_sale(&mut self, token: &str, opens_in: i64) -> anyhow::Result<String> {
        let price = json!({ "amount": 4900, "currency": "EUR" });
        let product = json!({ "name": "Lamp", "price": price, "stock": 9, "no_shipping": true });
        let id = self.create(token, "/v1/admin/products", product).await?;
        let opens_at = jiff::Timestamp::from_second(jiff::Timestamp::now().as_second() + opens_in)?;
        let sale = json!({ "product_id": id, "title": "Lamp", "units": 9, "opens_at": opens_at.to_string() });
        self.create(token, "/v1/admin/sales", sale).await
    }
}

/// Starts a node, which ends with this process. Returns it with an admin's token, and what trusts it.
fn start(
    program: &Path,
    folder: &Path,
    settings: &[String],
) -> anyhow::Result<(Child, String, ClientConfig)> {
    let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()])?;
    fs::write(folder.join("cert.pem"), own.cert.pem())?;
    fs::write(folder.join("key.pem"), own.signing_key.serialize_pem())?;
    fs::set_permissions(folder.join("key.pem"), Permissions::from_mode(0o600))?;
    let command = |line: &str| {
        let mut command = Command::new(program);
        command.env_clear().env("FIRSTCOME_MASTER_KEY_FILE", "master.key");
        command.current_dir(folder).args(line.split(' '));
        command
    };
    command("keys init master.key").output()?;
    let token = String::from_utf8(command("token --role admin").output()?.stdout)?;
    let node =
        command("serve --stop-with-parent --set=tls.api.cert=cert.pem --set=tls.api.key=key.pem")
            .args(settings.iter().map(|setting| format!("--set={setting}")))
            .stdin(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()?;
    let mut roots = RootCertStore::empty();
    roots.add(own.cert.der().clone())?;
    let mut tls = ClientConfig::builder_with_provider(aws_lc_rs::default_provider().into())
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    tls.alpn_protocols = vec![b"h2".to_vec()];
    Ok((node, token.trim().to_owned(), tls))
}

/// The CPU seconds of a process so far, and its resident KiB.
fn usage(node: &Child) -> anyhow::Result<(f64, f64)> {
    let stat = fs::read_to_string(format!("/proc/{}/stat", node.id()))?;
    let ticks: f64 = stat.split(' ').skip(13).take(2).filter_map(|it| it.parse::<f64>().ok()).sum();
    let status = fs::read_to_string(format!("/proc/{}/status", node.id()))?;
    let kib = status.lines().find_map(|line| line.strip_prefix("VmRSS:")?.strip_suffix(" kB"));
    Ok((ticks / TICKS_PER_SECOND, kib.context("the node has exited")?.trim().parse()?))
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let mut arguments = std::env::args().skip(1);
    let program =
        arguments.next().context("usage: waiting PROGRAM [BROWSERS [SECONDS [SETTING...]]]")?;
    let browsers: usize = arguments.next().map_or(Ok(15_000), |it| it.parse())?;
    let seconds: f64 = arguments.next().map_or(Ok(60.0), |it| it.parse())?;
    let files = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: files.maximum, ..files })?;
    let port = std::net::TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
    let settings: Vec<_> = arguments.chain([format!("node.listen.api=127.0.0.1:{port}")]).collect();
    let folder = tempfile::tempdir()?;
    let (mut node, token, tls) = start(&fs::canonicalize(program)?, folder.path(), &settings)?;
    let (mut staff, end) = (Browser::new(port, &tls), Instant::now() + Duration::from_secs(20));
    while !staff.send("/readyz", None).await.is_ok_and(|it| it.status().is_success()) {
        anyhow::ensure!(Instant::now() < end, "the node did not start");
        sleep(Duration::from_millis(100)).await;
    }
    let (sale, open) =
        (staff.create_sale(&token, 86_400).await?, staff.create_sale(&token, 0).await?);
    let interval = staff.get(&format!("/v1/sales/{sale}"), "polls").await;

    let (page, (_, empty)) = (format!("/sales/{sale}"), usage(&node)?);
    let mut crowd: Vec<_> = (0..browsers).map(|_| Browser::new(port, &tls)).collect();
    for batch in crowd.chunks_mut(100) {
        futures_util::future::join_all(batch.iter_mut().map(|it| it.get(&page, "pages"))).await;
    }
    for browser in crowd {
        tokio::spawn(browser.wait(sale.clone(), interval));
    }
    sleep(SETTLE).await;
    let take_counts = || std::mem::take(&mut *COUNTS.lock().expect("nobody panics with it"));
    let (streams, before, since) =
        (take_counts().remove("streams"), usage(&node)?.0, Instant::now());
    sleep(Duration::from_secs_f64(seconds)).await;
    let ((after, kib), took) = (usage(&node)?, since.elapsed().as_secs_f64());
    let rate = |(what, count): (&str, usize)| format!("{:.0} {what}", count as f64 / took);
    let rates = take_counts().into_iter().map(rate).collect::<Vec<_>>().join(", ");
    println!("{browsers} browsers, {} with a stream; each second: {rates}", streams.unwrap_or(0));
    let (cores, kib, browsers) = ((after - before) / took, kib - empty, browsers as f64);
    println!(
        "CPU: {:.1} % of a core, {:.1} us a second for each browser",
        100.0 * cores,
        1e6 * cores / browsers
    );
    println!("memory: {:.0} MiB, {:.1} KiB for each browser", kib / 1024.0, kib / browsers);
    let (order, clicked) =
        (json!({ "lines": [{ "sale_id": open, "quantity": 1 }] }), Instant::now());
    Browser::new(port, &tls)
        .create(&token, "/v1/orders", order)
        .await
        .context("a click has failed")?;
    println!("a click on a new connection: {} ms", clicked.elapsed().as_millis());
    node.kill()?;
    Ok(node.wait().map(drop)?)
}
