//! The node's implementation of the `Host` trait, through which its own web pages call the API.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use firstcome_api_types::op;
use firstcome_domain::draw::plan::Chain;
use firstcome_domain::image::Image;
use firstcome_domain::image::sizes::ImageSizes;
use firstcome_domain::order::Order;
use firstcome_domain::payment::Provider;
use firstcome_domain::restore::ShopMode;
use firstcome_domain::session::SessionKind;
use firstcome_domain::user::User;
use firstcome_domain::value::Sealed;
use firstcome_domain::{ImageId, Millis, OrderId, Revision, View as _};
use firstcome_http::{
    BrowserTokens, Click, DefaultAddress, Host, Priority, ProviderRate, ShopDefaults, ShopState,
    Turn,
};
use firstcome_secrets::seal;
use firstcome_secrets::token::access::{Bearer, SessionClaim, Validity};
use firstcome_services::outbound::{self, Connection, WebUrl};
use firstcome_services::payment::PaymentOptions;
use firstcome_storage::query::Direction;
use futures_util::future::BoxFuture;
use http::{Request, StatusCode};
use http_body_util::{BodyExt as _, Limited};
use tokio_rustls::TlsConnector;

use super::direct::Endpoints;
use super::{bearer, identity, loser, polling, priority};
use crate::app::App;
use crate::caller::Caller;
use crate::request::body;
use firstcome_domain::Role;
use firstcome_raft::Mode;

/// An upper bound on the size of a node's metrics.
const METRICS_BYTES_MAX: usize = 4 << 20;

/// How recently a node must have heard from the leader to count as roughly up to date.
const IN_TOUCH: Duration = Duration::from_secs(2);
/// How long a web page waits for this node to apply a given log entry, before it falls back to asking
/// the leader.
const CATCH_UP_WAIT: Duration = Duration::from_secs(1);
/// The lifetime of a token that a page uses on a buyer's behalf. It is longer than any page waits
/// for the API.
const BUYER_TOKEN_SECONDS: u64 = 60;

static TLS: LazyLock<Option<TlsConnector>> = LazyLock::new(outbound::tls);

pub(crate) struct NodeHost {
    pub(crate) app: Arc<App>,
    /// The API's endpoints, without the routes of the web pages.
    pub(crate) api: Endpoints,
}

impl NodeHost {
    /// Authenticates a bearer token. Returns `None` if the token is invalid, its user is blocked,
    /// or its session or API key is no longer valid. The client's address is not known here, so an
    /// API key that is restricted to certain networks gives `None` too.
    async fn caller(&self, token: &str) -> Option<Caller> {
        let bearer = bearer::verify(&self.app.keys, &self.app.options.issuers, token).ok()?;
        identity::caller(&self.app, bearer, || None).await.ok()
    }
}

impl Host for NodeHost {
    fn call(&self, request: Request<Body>) -> BoxFuture<'_, Response> {
        Box::pin(self.api.respond(request))
    }

    fn default_address<'a>(&'a self, token: &'a str) -> BoxFuture<'a, Option<DefaultAddress>> {
        Box::pin(async move {
            let app = &self.app;
            let caller = self.caller(token).await?;
            Some(match app.node.read(|rows| rows.default_address(caller.id)).ok()? {
                // A saved address may lack a readable country: release 0.1.0 encrypted the country
                // with the rest of the address.
                Some(address) => DefaultAddress::Saved(address.id, address.country?),
                None => DefaultAddress::Missing,
            })
        })
    }

    fn role<'a>(&'a self, token: &'a str) -> BoxFuture<'a, Option<Role>> {
        Box::pin(async move { Some(self.caller(token).await?.role) })
    }

    fn allows(&self, role: Role, operation: &str) -> bool {
        self.api.specs.iter().any(|it| it.operation.name == operation && it.permission.allows(role))
    }

    fn is_sold_out<'a>(&'a self, click: Click<'a>) -> BoxFuture<'a, bool> {
        Box::pin(async move {
            let name = op::create_order::OPERATION.name;
            match self.api.direct.iter().find(|it| it.spec.operation.name == name) {
                Some(orders) => loser::refuse(orders, click).await.is_some(),
                None => false,
            }
        })
    }

    fn admit_purchase<'a>(&'a self, tokens: &'a BrowserTokens) -> BoxFuture<'a, Turn> {
        Box::pin(priority::purchase(&self.app, tokens))
    }

    fn admit_form<'a>(&'a self, tokens: &'a BrowserTokens) -> BoxFuture<'a, Priority> {
        Box::pin(priority::form(&self.app, tokens))
    }

    fn admit_page<'a>(&'a self, tokens: &'a BrowserTokens) -> BoxFuture<'a, Option<Priority>> {
        Box::pin(priority::page(&self.app, tokens))
    }

    fn admit_cached_page<'a>(&'a self, tokens: &'a BrowserTokens) -> BoxFuture<'a, ()> {
        Box::pin(priority::cached_page(&self.app, tokens))
    }

    fn hold_back(&self) -> BoxFuture<'_, ()> {
        Box::pin(self.app.options.shedder.hold_back())
    }

    fn is_busy(&self) -> bool {
        self.app.is_overloaded()
    }

    fn poll_seconds(&self, opens_at: Option<Millis>, in_line: u32) -> u32 {
        polling::interval_seconds(&self.app, opens_at, in_line)
    }

    fn catch_up(&self, revision: Revision) -> BoxFuture<'_, bool> {
        let node = &self.app.node;
        Box::pin(async move {
            node.heard_leader_within(IN_TOUCH)
                && node.wait_applied(revision, CATCH_UP_WAIT).await.is_ok()
        })
    }

    fn code_wait_seconds(&self) -> Option<u32> {
        self.app.code_wait.seconds(&self.app.node)
    }

    fn token_ends_at(&self, token: &str) -> Option<Millis> {
        let bearer = bearer::verify(&self.app.keys, &self.app.options.issuers, token).ok()?;
        if let Bearer::Session(claim) = bearer { Some(claim.life.ends_at()) } else { None }
    }

    fn buyer_token(&self, order: OrderId) -> Option<String> {
        let now = self.app.node.log_time();
        let session = self.app.node.read(|rows| {
            let customer = rows.get::<Order>(order)?.customer;
            let user = rows.get::<User>(customer);
            let newest =
                rows.sessions(customer, Direction::Descending, None, SessionKind::Login.most());
            newest.items.into_iter().find(|it| it.is_open(user.as_deref(), now))
        });
        let claim = SessionClaim::of(&*session.ok()??, Validity::new(now, BUYER_TOKEN_SECONDS));
        self.app.keys.mint_for(&claim)
    }

    fn read_body(&self, body: Body, bytes_max: usize) -> BoxFuture<'_, Result<Bytes, StatusCode>> {
        Box::pin(async move { body::read(body, bytes_max).await.map_err(|why| why.status()) })
    }

    fn seal_form(&self, action: &str, plain: &[u8]) -> Option<Vec<u8>> {
        Some(seal::seal_form(&self.app.keys, action, plain)?.0)
    }

    fn open_form(&self, action: &str, sealed: Vec<u8>) -> Option<Vec<u8>> {
        seal::open_form(&self.app.keys, action, &Sealed(sealed))
    }

    fn now(&self) -> Millis {
        self.app.node.log_time()
    }

    fn shop(&self) -> Option<ShopState> {
        let read = self.app.node.read(|rows| ShopState {
            shop: rows.shop(),
            level: rows.level(),
            pay_within_seconds: rows.settings().pay_within_ms / 1000,
            settings: rows.get(()).unwrap_or_default(),
            is_closed: self.app.node.is_in(Mode::Stale) || ShopMode::of(rows) != ShopMode::Open,
        });
        read.ok()
    }

    fn picture_size(&self, id: ImageId) -> Option<(u32, u32)> {
        let read = self.app.node.read(|rows| {
            // Prefer the resized file's dimensions, because those of the original upload do not account
            // for the camera's rotation.
            let made = rows.get::<ImageSizes>(id).and_then(|it| it.files.last().copied());
            let upright = made.map(|it| (it.width, it.height));
            upright.or_else(|| rows.get::<Image>(id).map(|it| (it.width, it.height)))
        });
        read.ok()?
    }

    fn defaults(&self) -> ShopDefaults {
        let options = &self.app.options;
        let PaymentOptions { toss, stripe, external, .. } = options.payments.options();
        // Each row describes a rate limit on calls to a payment provider. Its last field is the number
        // of calls that one payment uses of that limit. Stripe has two rows: a limit per endpoint, and a
        // limit on all calls.
        let rates = [
            (Provider::Toss, "Toss Payments", "payments.toss.rate", toss.limits.rate, 1),
            (Provider::Stripe, "Stripe", "payments.stripe.rate", stripe.limits.rate, 1),
            (Provider::Stripe, "Stripe", "payments.stripe.total_rate", stripe.limits.total_rate, 2),
            (
                Provider::External,
                "The other shop",
                "payments.external.rate",
                external.limits.rate,
                2,
            ),
        ];
        let rates = rates.into_iter().filter_map(|(of, provider, setting, rate, calls)| {
            if options.payments.offers(of) && rate > 0 {
                Some(ProviderRate { provider, setting, rate, calls })
            } else {
                None
            }
        });
        let name = options.mail.shop_name.to_string();
        ShopDefaults { name, country: options.country, provider_rates: rates.collect() }
    }

    fn redirect_from(&self, host: &str) -> Option<String> {
        self.app.options.site.redirect_from(host)
    }

    fn peer_metrics<'a>(&'a self, url: &'a str) -> BoxFuture<'a, Option<Bytes>> {
        Box::pin(async move {
            let url = &WebUrl::parse(url)?;
            let tls = if url.is_encrypted { TLS.as_ref() } else { None };
            // Verify the other node's TLS certificate against the shop's DNS name, because a certificate
            // from ACME does not include that node's own host name.
            let name = self.app.options.site.address();
            let mut connection = Connection::open_as(url, name.as_deref(), tls).await.ok()?;
            let response = connection.send(url, Request::default()).await.ok();
            let body = response.filter(|response| response.status().is_success())?.into_body();
            Some(Limited::new(body, METRICS_BYTES_MAX).collect().await.ok()?.to_bytes())
        })
    }

    fn quicknet(&self) -> Chain {
        firstcome_services::beacon::quicknet()
    }
}
