//! Health and counters, for monitoring. Tokens are ignored.

use std::net::SocketAddr;

use firstcome_api_types::health::HealthBody;
use firstcome_api_types::op;
use firstcome_domain::kernel::version::RELEASE;
use firstcome_services::alarm;
use prometheus_client::encoding::prometheus_text;
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::Registry;

use crate::openapi::spec::Reads;
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::table::routes;
use crate::telemetry::metrics::{process, sales};

/// The headers that proxies add to a request that they forward.
const PROXY_HEADERS: [&str; 6] =
    ["forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip"];

routes! {
    with { tag: "health", permission: Open, budget: Unbounded, reads: Reads::None }

    /// Whether the process serves requests, with or without a quorum.
    live => live;

    /// Whether the node is ready for traffic; otherwise 503 lists what it is waiting for.
    ready { codes: &[NotReady] } => ready;

    /// Responds with 503 while any alarm has lasted long enough to trigger a mail. Gives no details
    /// about the alarm.
    alarm_free { codes: &[NotReady] } => alarm_free;

    /// Returns metrics as Prometheus text. Refuses a request that a proxy has forwarded.
    metrics { codes: &[NotFound] } => metrics;
}

async fn live(call: Call) -> Result<ApiResponse, Problem> {
    ApiResponse::json(call.route, &HealthBody { status: "live".into(), warnings: Vec::new() })
}

async fn ready(call: Call) -> Result<ApiResponse, Problem> {
    let failing = call.app.not_ready();
    if failing.is_empty() {
        let warnings = call.app.node.warnings();
        ApiResponse::json(call.route, &HealthBody { status: "ready".into(), warnings })
    } else {
        Err(Problem::new(Code::NotReady).member("failing", failing))
    }
}

async fn alarm_free(call: Call) -> Result<ApiResponse, Problem> {
    if call.app.options.due_alarms.exist() {
        return Err(Problem::new(Code::NotReady).detail("The shop needs its admins."));
    }
    ApiResponse::json(call.route, &HealthBody { status: "ok".into(), warnings: Vec::new() })
}

async fn metrics(call: Call) -> Result<ApiResponse, Problem> {
    let mut is_public = PROXY_HEADERS.iter().any(|name| call.headers.contains_key(*name))
        || call.address.is_some_and(|it| it.is_shared);
    // A node that serves browsers itself has no proxy. It answers its members, whose consoles show the
    // traffic of all nodes.
    if let Some(client) = call.address.filter(|_| !is_public && call.app.options.serves_browsers) {
        let members = call.app.node.cluster(true).await?.members;
        let mut addresses = members.iter().filter_map(|it| it.api.parse::<SocketAddr>().ok());
        is_public = !addresses.any(|it| it.ip() == client.ip.to_canonical());
    }
    if is_public {
        let detail =
            "Metrics are not public: read them from the node itself, or at node.listen.ops.";
        return Err(Problem::new(Code::NotFound).detail(detail));
    }
    let text = metrics_text(&call).await?;
    Ok(ApiResponse::media(call.route, prometheus_text::CONTENT_TYPE, text.into()))
}

pub(crate) async fn metrics_text(call: &Call) -> Result<String, Problem> {
    let app = &call.app;
    let now = call.now();
    let alarms = alarm::raised(&app.node, &app.node.cluster(true).await?, now);
    let mut all = Registry::default();
    process::register(&mut all);
    let registry = all.sub_registry_with_prefix("firstcome");
    let build = Info::new([("version", RELEASE), ("commit", app.options.commit)]);
    registry.register("build", "The release that runs here", build);
    app.node.register_metrics(registry);
    app.metrics.register(registry);
    alarm::register_metrics(&alarms, registry);
    app.budgets.register_metrics(registry);
    app.options.shedder.register_metrics(registry);
    app.options.connections.register_metrics(app.options.max_connections, registry);
    app.passwords.register_metrics(registry);
    app.streams.register_metrics(registry);
    app.options.certificates.register_metrics(registry);
    app.options.backups.register_metrics(registry);
    if let Some(mailer) = &app.options.mailer {
        mailer.register_metrics(registry);
    }
    // `call.address` is `None` only for requests that are exempt from rate limits: those from this
    // machine or to the health port.
    let is_inside = call.address.is_none();
    app.node.read(|rows| {
        app.options.webhooks.register_metrics(rows, now, registry);
        sales::register_lateness(rows, now, registry);
        if is_inside {
            sales::register_stock(rows, now, registry);
        }
    })?;
    let mut text = String::new();
    prometheus_text::encode(&mut text, &all).map_err(|_| Problem::new(Code::Internal))?;
    Ok(text)
}
