//! Puts the routes into a router.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{RawPathParams, Request, State};
use axum::routing::{MethodFilter, on};
use firstcome_api_types::operation::Verb;
use firstcome_input::code;

use super::table::Route;
use crate::app::App;
use crate::pipeline;
use crate::pipeline::direct::{DirectRoute, Endpoints, Pattern};
use crate::problem::Code;

/// Builds the router for the routes in `all`, and a table of the busiest routes, which are matched
/// directly without the router. A route's index in `all` is also the index of its metrics. Unmatched
/// requests get an error response.
pub(super) fn endpoints(all: &[&'static Route], app: Arc<App>) -> Endpoints {
    let mut router = Router::new();
    let mut direct = Vec::new();
    for (slot, &&Route { ref spec, handler }) in all.iter().enumerate() {
        let filter = match spec.operation.verb {
            Verb::Get => MethodFilter::GET,
            Verb::Post => MethodFilter::POST,
            Verb::Put => MethodFilter::PUT,
            Verb::Patch => MethodFilter::PATCH,
            Verb::Delete => MethodFilter::DELETE,
        };
        let serve = move |State(app): State<Arc<App>>, path: Path, request: Request<Body>| async move {
            pipeline::serve(&app, spec, slot, path.ids(), request, handler).await
        };
        router = router.route(spec.operation.path, on(filter, serve));
        if spec.is_direct {
            let app = Arc::clone(&app);
            let pattern = Pattern::of(spec);
            direct.push(DirectRoute { app, spec, pattern, slot, handler });
        }
    }
    let viewer = || async { axum::response::Redirect::permanent("/docs") };
    let router = router.route("/docs/", axum::routing::get(viewer));
    let unknown = |State(app): State<Arc<App>>, request: Request<Body>| async move {
        pipeline::unmatched(&app, request, Code::NotFound).await
    };
    let wrong_method = |State(app): State<Arc<App>>, request: Request<Body>| async move {
        pipeline::unmatched(&app, request, Code::MethodNotAllowed).await
    };
    let router = router.fallback(unknown).method_not_allowed_fallback(wrong_method);
    let router = router.with_state(Arc::clone(&app));
    Endpoints { router, app: Some(app), direct, specs: crate::route::specs() }
}

/// A request's path parameters. `None` if they are not valid UTF-8, in which case the path cannot refer
/// to any object.
struct Path(Option<RawPathParams>);

impl Path {
    /// Returns the first two ids in the path in normalised form, with an empty string for a missing one.
    fn ids(self) -> (String, String) {
        let mut ids = self.0.iter().flatten().map(|(_, id)| code::id(id).into_owned());
        (ids.next().unwrap_or_default(), ids.next().unwrap_or_default())
    }
}

impl<S: Send + Sync> axum::extract::FromRequestParts<S> for Path {
    type Rejection = std::convert::Infallible;

    async fn from_request_parts(
        parts: &mut http::request::Parts,
        state: &S,
    ) -> Result<Self, Self::Rejection> {
        Ok(Self(RawPathParams::from_request_parts(parts, state).await.ok()))
    }
}
