//! Registers routes: each with its [`Spec`] and its handler, so that none goes undocumented.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{RawPathParams, Request, State};
use axum::routing::{MethodFilter, on};
use firstcome_api_types::operation::Verb;
use firstcome_input::code;
use futures_util::FutureExt as _;

use crate::app::App;
use crate::openapi::spec::Spec;
use crate::pipeline;
use crate::pipeline::Handler;
use crate::pipeline::call::Call;
use crate::pipeline::direct::{DirectRoute, Endpoints, Pattern};
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;

/// The routes registered so far.
pub(crate) struct Routes {
    router: Router<Arc<App>>,
    /// In the order of their slots.
    routes: Vec<(&'static Spec, Handler)>,
}

impl Routes {
    /// No routes yet.
    pub(crate) fn new() -> Self {
        Self { router: Router::new(), routes: Vec::new() }
    }

    /// Adds one route.
    #[must_use]
    pub(crate) fn with<H, F>(self, spec: &'static Spec, handler: H) -> Self
    where
        H: Fn(Call) -> F + Send + Sync + 'static,
        F: Future<Output = Result<ApiResponse, Problem>> + Send + 'static,
    {
        self.add(spec, Arc::new(move |call| handler(call).boxed()))
    }

    fn add(mut self, spec: &'static Spec, handler: Handler) -> Self {
        let slot = self.routes.len();
        let filter = match spec.operation.verb {
            Verb::Get => MethodFilter::GET,
            Verb::Post => MethodFilter::POST,
            Verb::Put => MethodFilter::PUT,
            Verb::Patch => MethodFilter::PATCH,
            Verb::Delete => MethodFilter::DELETE,
        };
        self.routes.push((spec, Arc::clone(&handler)));
        let serve = move |State(app): State<Arc<App>>, path: Path, request: Request<Body>| async move {
            pipeline::serve(&app, spec, slot, path.ids(), request, &handler).await
        };
        self.router = self.router.route(spec.operation.path, on(filter, serve));
        self
    }

    /// The specs, in the order of registration.
    pub(crate) fn specs(&self) -> Vec<&'static Spec> {
        self.routes.iter().map(|(spec, _)| *spec).collect()
    }

    /// Requests that match no route get a problem document too.
    pub(crate) fn into_endpoints(self, app: Arc<App>) -> Endpoints {
        let direct = self.routes.into_iter().enumerate().filter(|(_, (spec, _))| spec.is_direct);
        let direct = direct.map(|(slot, (spec, handler))| DirectRoute {
            app: Arc::clone(&app),
            spec,
            pattern: Pattern::of(spec),
            slot,
            handler,
        });
        let direct = direct.collect();
        let unknown = |State(app): State<Arc<App>>, request: Request<Body>| async move {
            pipeline::unmatched(&app, request, Code::NotFound).await
        };
        let wrong_method = |State(app): State<Arc<App>>, request: Request<Body>| async move {
            pipeline::unmatched(&app, request, Code::MethodNotAllowed).await
        };
        let router = self.router.fallback(unknown).method_not_allowed_fallback(wrong_method);
        Endpoints { router: router.with_state(app), direct }
    }
}

/// Path parameters, or none if they are not UTF-8: such a path names nothing.
struct Path(Option<RawPathParams>);

impl Path {
    /// The first two, tidied; empty where there is none.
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
