//! Prometheus metrics of requests, of the process, and of open sales.
//!
//! A scrape builds a registry, and each part of the node adds its metrics. Requests update atomics
//! that they find without a lock.

pub(crate) mod process;
pub(crate) mod sales;

use std::sync::OnceLock;
use std::time::Duration;

use firstcome_storage::metrics::DurationHistogram;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::registry::Registry;

use crate::openapi::spec::Spec;
use crate::problem::Code;

const STATUSES: [u16; 23] = [
    200, 201, 202, 204, 400, 401, 403, 404, 405, 408, 409, 410, 412, 413, 414, 415, 422, 428, 429,
    500, 503, 504, 0,
];
const CLASSES: [&str; 5] = ["1xx", "2xx", "3xx", "4xx", "5xx"];

type Labels = [(&'static str, String); 3];

/// The Prometheus time series of one route. Each is created on first use, because there would otherwise
/// be thousands.
struct Route {
    path: &'static str,
    method: &'static str,
    statuses: [OnceLock<Counter>; STATUSES.len()],
    classes: [OnceLock<DurationHistogram>; CLASSES.len()],
}

impl Route {
    fn new(path: &'static str, method: &'static str) -> Self {
        Self { path, method, statuses: Default::default(), classes: Default::default() }
    }

    fn labels(&self, last: &'static str, value: String) -> Labels {
        [("route", self.path.to_owned()), ("method", self.method.to_owned()), (last, value)]
    }
}

/// The request metrics of all routes. The last element of `routes` is for requests that match no route.
pub(crate) struct Metrics {
    requests: Family<Labels, Counter>,
    durations: Family<Labels, DurationHistogram>,
    problems: Family<[(&'static str, &'static str); 1], Counter>,
    routes: Vec<Route>,
    codes: Vec<Counter>,
}

impl Metrics {
    /// Creates the metrics for the routes in `specs`.
    pub(crate) fn new(specs: &[&'static Spec]) -> Self {
        let problems = Family::<_, Counter>::default();
        let codes = Code::ALL.iter();
        let codes = codes.map(|code| problems.get_or_create_owned(&[("code", code.as_str())]));
        let mut routes: Vec<_> = specs
            .iter()
            .map(|spec| Route::new(spec.operation.path, spec.operation.verb.as_str()))
            .collect();
        routes.push(Route::new("unknown", "any"));
        Self {
            requests: Family::default(),
            durations: Family::default(),
            codes: codes.collect(),
            problems,
            routes,
        }
    }

    /// Records a response's status, error code and duration in the metrics of the route at index
    /// `slot`. An index out of range counts as an unknown route.
    pub(crate) fn count(&self, slot: usize, status: u16, code: Option<Code>, took: Duration) {
        let Some(route) = self.routes.get(slot).or(self.routes.last()) else { return };
        let place = STATUSES.iter().position(|known| *known == status);
        let place = place.unwrap_or(STATUSES.len() - 1);
        if let (Some(counter), Some(status)) = (route.statuses.get(place), STATUSES.get(place)) {
            let labels = || route.labels("status", status.to_string());
            counter.get_or_init(|| self.requests.get_or_create_owned(&labels())).inc();
        }
        let class = usize::from(status / 100).saturating_sub(1);
        if let (Some(durations), Some(class)) = (route.classes.get(class), CLASSES.get(class)) {
            let labels = || route.labels("status_class", (*class).to_owned());
            durations.get_or_init(|| self.durations.get_or_create_owned(&labels())).observe(took);
        }
        if let Some(counter) = code.and_then(|code| self.codes.get(code.index())) {
            counter.inc();
        }
    }

    /// Registers the request metrics.
    pub(crate) fn register(&self, registry: &mut Registry) {
        let help = "Responses by route, method and status";
        registry.register("http_requests", help, self.requests.clone());
        let help = "Time from receiving the headers of a request to sending those of its response";
        registry.register("http_request_duration_seconds", help, self.durations.clone());
        let help = "Refusals and failures by code, as /manual/reference/errors explains them";
        registry.register("http_problems", help, self.problems.clone());
    }
}

#[cfg(test)]
mod tests {
    use firstcome_api_types::op;
    use prometheus_client::encoding::prometheus_text;

    use super::*;

    const ORDERS: Spec = Spec::of(op::create_order::OPERATION);

    #[test]
    fn responses_are_counted_by_route_status_and_code() {
        let metrics = Metrics::new(&[&ORDERS]);
        metrics.count(0, 201, None, Duration::from_micros(300));
        metrics.count(0, 409, Some(Code::SoldOut), Duration::from_millis(3));
        metrics.count(99, 404, Some(Code::NotFound), Duration::from_secs(9));
        let mut registry = Registry::default();
        let mut text = String::new();
        metrics.register(&mut registry);
        prometheus_text::encode(&mut text, &registry).unwrap();
        let orders = "route=\"/v1/orders\",method=\"POST\"";
        let class = "status_class=\"2xx\"";
        for line in [
            format!("http_requests_total{{{orders},status=\"201\"}} 1"),
            "http_requests_total{route=\"unknown\",method=\"any\",status=\"404\"} 1".to_owned(),
            "http_problems_total{code=\"sold_out\"} 1".to_owned(),
            "http_problems_total{code=\"limit_reached\"} 0".to_owned(),
            format!("http_request_duration_seconds_count{{{orders},{class}}} 1"),
        ] {
            assert!(text.lines().any(|written| written == line), "{line} in\n{text}");
        }
    }
}
