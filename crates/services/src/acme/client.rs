//! The calls to the authority: `instant-acme`, over our own HTTP client.

use std::error::Error as StdError;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use http::{Request, Response};
use http_body_util::{BodyExt as _, Full, Limited};
use instant_acme::{
    Account, AccountBuilder, AuthorizationStatus, BodyWrapper, BytesResponse, ChallengeType, Error,
    HttpClient, Identifier, NewAccount, NewOrder, Order, OrderStatus, RetryPolicy,
};
use tokio_rustls::TlsConnector;
use zeroize::Zeroizing;

use crate::outbound::{Connection, WebUrl};

const REQUEST_TIME: Duration = Duration::from_secs(20);
const RESPONSE_BYTES_MAX: usize = 1 << 20;
/// A validation may try a silent address first.
const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.3).timeout(Duration::from_secs(90));

/// Why an order has failed.
pub(super) struct OrderError {
    pub(super) problem: String,
    /// The authority does not know the account, or has closed it.
    pub(super) drops_account: bool,
}

impl From<Error> for OrderError {
    fn from(error: Error) -> Self {
        let Error::Api(problem) = error else { return error.to_string().into() };
        let kind = problem.r#type.unwrap_or_default();
        let kind = kind.rsplit(':').next().unwrap_or_default();
        Self {
            problem: format!("the authority says: {} ({kind})", problem.detail.unwrap_or_default()),
            drops_account: kind == "accountDoesNotExist",
        }
    }
}

impl From<String> for OrderError {
    fn from(problem: String) -> Self {
        Self { problem, drops_account: false }
    }
}

/// Talks to an authority.
#[derive(Clone)]
pub(super) struct Client(pub(super) TlsConnector);

impl Client {
    /// Creates an account, which accepts the authority's terms. Returns its thumbprint, and its URL
    /// and key as JSON.
    pub(super) async fn register(
        &self,
        directory: &str,
    ) -> Result<(String, Zeroizing<Vec<u8>>), OrderError> {
        let new =
            NewAccount { contact: &[], terms_of_service_agreed: true, only_return_existing: false };
        let (account, credentials) =
            self.builder().create(&new, directory.to_owned(), None).await?;
        let credentials = serde_json::to_vec(&credentials).map_err(Error::from)?;
        Ok((account.key_thumbprint().to_owned(), credentials.into()))
    }

    /// Orders a certificate with a new key. Returns its chain and that key in PEM.
    pub(super) async fn order(
        &self,
        credentials: &[u8],
        name: &str,
    ) -> Result<Zeroizing<String>, OrderError> {
        let credentials = serde_json::from_slice(credentials).map_err(Error::from)?;
        let account = self.builder().from_credentials(credentials).await?;
        let names = [Identifier::Dns(name.to_owned())];
        let mut order = account.new_order(&NewOrder::new(&names)).await?;
        let mut authorizations = order.authorizations();
        while let Some(mut authorization) = authorizations.next().await.transpose()? {
            if authorization.status == AuthorizationStatus::Pending {
                let missing = || "the authority does not offer the challenge http-01".to_owned();
                authorization
                    .challenge(ChallengeType::Http01)
                    .ok_or_else(missing)?
                    .set_ready()
                    .await?;
            }
        }
        match order.poll_ready(&POLLING).await {
            Ok(OrderStatus::Ready) => {}
            other => {
                let general = other.err().unwrap_or(Error::Str("the order is invalid"));
                return Err(failed_challenge(&mut order).await.unwrap_or(general).into());
            }
        }
        let key = Zeroizing::new(order.finalize().await?);
        let chain = order.poll_certificate(&POLLING).await?;
        Ok(format!("{chain}\n{}", *key).into())
    }

    fn builder(&self) -> AccountBuilder {
        Account::builder_with_http(Box::new(self.clone()))
    }

    async fn exchange(
        self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> Result<BytesResponse, Box<dyn StdError + Send + Sync>> {
        let (head, body) = request.into_parts();
        let url = WebUrl::parse(&head.uri.to_string()).filter(|url| url.is_encrypted);
        let url = url.ok_or("it is not an https URL")?;
        let request = Request::from_parts(head, Full::new(body.collect().await?.to_bytes()));
        // The operator has chosen the authority, so any address is allowed.
        let mut connection = Connection::open(&url, Some(&self.0), |_| true).await?;
        let (head, body) = connection.send(&url, request).await?.into_parts();
        let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await?.to_bytes();
        Ok(Response::from_parts(head, Full::new(body)).into())
    }
}

/// What the authority saw when it asked for the answer. The order itself may not say.
async fn failed_challenge(order: &mut Order) -> Option<Error> {
    let mut authorizations = order.authorizations();
    let mut authorization = authorizations.next().await?.ok()?;
    let challenges = &authorization.refresh().await.ok()?.challenges;
    challenges.iter().find_map(|it| it.error.clone()).map(Error::Api)
}

impl HttpClient for Client {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, Error>> {
        let (client, host) = (self.clone(), request.uri().host().unwrap_or_default().to_owned());
        Box::pin(async move {
            let exchanged = tokio::time::timeout(REQUEST_TIME, client.exchange(request)).await;
            let exchanged = exchanged.unwrap_or_else(|_| Err("no response in time".into()));
            exchanged.map_err(|why| Error::Other(format!("cannot call {host}: {why}").into()))
        })
    }
}
