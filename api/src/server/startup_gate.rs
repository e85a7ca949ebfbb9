//! The startup gate, which answers requests with a "node is starting" response until the node's routes
//! are ready.

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::body::Body;
use firstcome_i18n::{Locale, text};
use firstcome_services::names::Site;
use http::{HeaderValue, Method, Request, Response, StatusCode, header};
use ipnet::IpNet;

use crate::app::options::{ApiOptions, IDLE_TIME};
use crate::limit::local_proxy::LocalProxies;
use crate::pipeline::direct::Endpoints;
use crate::problem::{Code, Problem};
use crate::request::language;
use crate::server::challenge;

/// The paths of the monitoring endpoints.
const LIVE: &str = "/livez";
const READY: &str = "/readyz";
const ALARMS: &str = "/alarmz";
const HEALTH: [&str; 4] = [LIVE, READY, ALARMS, "/metrics"];

/// Answers requests from the moment the port is open, even while the node is still starting. Monitoring
/// can then tell a node that waits for its peers from one that hangs.
#[derive(Clone)]
pub struct StartupGate {
    inner: Arc<Inner>,
    /// Whether requests on this port arrive over TLS.
    pub(crate) is_encrypted: bool,
    pub(crate) idle_timeout: Duration,
    /// The proxies detected on this machine, or `None` if proxy detection is off.
    pub(crate) local_proxies: Option<Arc<LocalProxies>>,
    /// If set, only these networks and this machine may connect.
    only_from: Option<Arc<[IpNet]>>,
    /// The data for answering ACME challenges. Set only on the port for browsers.
    site: Option<Arc<Site>>,
}

struct Inner {
    routes: OnceLock<Endpoints>,
    waits_for: Box<dyn Fn() -> String + Send + Sync>,
}

impl StartupGate {
    /// Creates a closed gate, which refuses requests with `not_ready` until it is opened.
    /// `waits_for` describes what the starting node is waiting for.
    pub fn new(waits_for: impl Fn() -> String + Send + Sync + 'static) -> Self {
        let inner = Arc::new(Inner { routes: OnceLock::new(), waits_for: Box::new(waits_for) });
        Self {
            inner,
            is_encrypted: false,
            idle_timeout: IDLE_TIME,
            local_proxies: None,
            only_from: None,
            site: None,
        }
    }

    /// Configures this gate with the API port's idle timeout and proxy detection.
    pub(crate) fn of_api(self, options: &ApiOptions) -> Self {
        let local_proxies = if options.limits.detect_proxies {
            Some(Arc::clone(&options.local_proxies))
        } else {
            None
        };
        Self { idle_timeout: options.idle_timeout, local_proxies, ..self }
    }

    /// Accepts connections only from `networks` and from this machine.
    pub(crate) fn only_from(self, networks: &[IpNet]) -> Self {
        Self { only_from: Some(networks.into()), ..self }
    }

    /// Returns whether this address may connect.
    pub(crate) fn admits(&self, peer: IpAddr) -> bool {
        let Some(networks) = &self.only_from else { return true };
        let peer = peer.to_canonical();
        peer.is_loopback() || networks.iter().any(|network| network.contains(&peer))
    }

    /// Makes this gate also answer ACME challenges for `site`.
    pub(crate) fn with_challenges(self, site: Arc<Site>) -> Self {
        Self { site: Some(site), ..self }
    }

    /// Answers an ACME challenge. Returns `None` if this port does not answer them, or if `path` is
    /// not a challenge path.
    pub(crate) fn challenge(&self, path: &str) -> Option<Response<Body>> {
        challenge::respond(path, self.site.as_ref()?)
    }

    pub(crate) fn over_tls(self) -> Self {
        Self { is_encrypted: true, ..self }
    }

    /// Ends the startup phase: from now on, `routes` handles all requests.
    pub fn open(&self, routes: Endpoints) {
        drop(self.inner.routes.set(routes));
    }

    /// Checks whether the node is overloaded. Returns false while it is still starting.
    pub(crate) fn is_overloaded(&self) -> bool {
        let app = self.routes().and_then(|routes| routes.app.as_ref());
        app.is_some_and(|app| app.is_overloaded())
    }

    pub(crate) fn routes(&self) -> Option<&Endpoints> {
        self.inner.routes.get()
    }

    /// Responds while the node is starting: with 200 to the liveness check, and with `not_ready` to
    /// everything else.
    pub(crate) fn starting<B>(&self, request: &Request<B>) -> Response<Body> {
        if request.uri().path() == LIVE {
            let mut response = Response::new(Body::from("{\"status\":\"live\"}"));
            let media = HeaderValue::from_static("application/json");
            response.headers_mut().insert(header::CONTENT_TYPE, media);
            return response;
        }
        let problem = Problem::new(Code::NotReady).detail("The node is starting.");
        busy(&problem.member("failing", vec![(self.inner.waits_for)()]), request)
    }
}

impl<R: Into<Endpoints>> From<R> for StartupGate {
    fn from(routes: R) -> Self {
        let gate = Self::new(String::new);
        gate.open(routes.into());
        gate
    }
}

pub(crate) fn is_health(path: &str) -> bool {
    HEALTH.contains(&path)
}

/// Checks whether the path is that of a probe for liveness, readiness or alarms. Unlike metrics, these
/// cost almost nothing.
pub(crate) fn is_probe(path: &str) -> bool {
    [LIVE, READY, ALARMS].contains(&path)
}

/// Builds the error response of a node that is full or still starting. A browser gets a self-contained
/// HTML page, which reloads itself unless the request was a form submission.
pub(crate) fn busy<B>(problem: &Problem, request: &Request<B>) -> Response<Body> {
    let path = request.uri().path();
    let accepted = request.headers().get(header::ACCEPT);
    let mut response = refusal(problem, path);
    let is_browser = accepted.is_some_and(|media| media.as_bytes().starts_with(b"text/html"));
    if !is_browser || path.starts_with("/v1/") || is_health(path) {
        return response;
    }
    let locale = language::negotiate(request.headers());
    let tag = locale.tag();
    let title = text!(locale, "retry-title");
    let (refresh, hint) = if request.method() == Method::GET {
        let seconds = rand::random_range(3..=10);
        let refresh = format!("<meta http-equiv=\"refresh\" content=\"{seconds}\">");
        (refresh, text!(locale, "retry-page"))
    } else {
        (String::new(), text!(locale, "retry-reload"))
    };
    let media = HeaderValue::from_static("text/html; charset=utf-8");
    response.headers_mut().insert(header::CONTENT_TYPE, media);
    *response.body_mut() = Body::from(format!(
        "<!DOCTYPE html><html lang=\"{tag}\"><meta name=\"viewport\" content=\"width=device-width\">\
         {refresh}<title>{title}</title><h1>{title}</h1><p>{hint}</p></html>"
    ));
    response
}

/// Builds a problem response for a request that reached no route.
pub(crate) fn refusal(problem: &Problem, path: &str) -> Response<Body> {
    let id = format!("{:032x}", rand::random::<u128>());
    let mut response = Response::new(Body::from(problem.to_json(path, &id, Locale::ENGLISH)));
    *response.status_mut() = problem.status();
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    if let Ok(id) = HeaderValue::try_from(id) {
        headers.insert("request-id", id);
    }
    if let Some(seconds) = problem.retry_after_seconds() {
        headers.insert(header::RETRY_AFTER, HeaderValue::from(seconds));
    }
    if problem.status() != StatusCode::SERVICE_UNAVAILABLE {
        headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt as _;

    use super::*;

    #[tokio::test]
    async fn a_browser_gets_a_503_page_in_its_language_while_the_node_is_starting() {
        let turned_away = async |method, path, accept| {
            let request = Request::builder().method(method).uri(path).header("accept", accept);
            let request = request.header("accept-language", "ko").body(()).unwrap();
            let response = StartupGate::new(String::new).starting(&request);
            assert_eq!(response.status(), 503);
            String::from_utf8(response.collect().await.unwrap().to_bytes().into()).unwrap()
        };
        for (method, reloads) in [("GET", true), ("POST", false)] {
            let page = turned_away(method, "/orders", "text/html,*/*").await;
            assert!(page.contains("<h1>지금 접속자가 많습니다</h1>"), "{page}");
            assert_eq!(page.contains("http-equiv=\"refresh\""), reloads);
        }
        for (path, accept) in [("/orders", "*/*"), ("/v1/time", "text/html")] {
            assert!(turned_away("GET", path, accept).await.contains("\"not_ready\""));
        }
    }
}
