//! The in-process API client: calls this node's router as the visitor, and refreshes the session.

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use firstcome_api::BrowserTokens;
use firstcome_api_types::auth::RefreshRequest;
use firstcome_api_types::image::ImageBody;
use firstcome_api_types::session::{LoginBody, TokensBody};
use http::{HeaderMap, Method, Request, header};
use http_body_util::BodyExt as _;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tower::ServiceExt as _;

use crate::error::PageError;
use crate::problem::Problem;
use crate::visit::{Visit, refusal};

/// A request to the API.
#[derive(Default)]
struct ApiRequest<'q> {
    method: Method,
    path: &'q str,
    key: Option<&'q str>,
    body: Option<&'q Value>,
    /// A file with its media type, in place of `body`.
    file: Option<(&'static str, Bytes)>,
    /// For `If-Match`.
    version: Option<&'q str>,
}

impl Visit {
    /// Reads what everyone may see.
    pub(crate) async fn get_public<T: DeserializeOwned>(&self, path: &str) -> Result<T, PageError> {
        parse_json(&self.call(&ApiRequest { path, ..ApiRequest::default() }, None).await?)
    }

    /// The same without asking the leader, unless it is too new to have reached this node.
    pub(crate) async fn get_local<T: DeserializeOwned>(&self, path: &str) -> Result<T, PageError> {
        match self.get_public(&format!("{path}?consistency=local")).await {
            Err(PageError::Refused(problem)) if problem.status == 404 => {
                self.get_public(path).await
            }
            answer => answer,
        }
    }

    /// Reads something public that is not JSON.
    pub(crate) async fn get_bytes(&self, path: &str) -> Result<Bytes, PageError> {
        Ok(self.call(&ApiRequest { path, ..ApiRequest::default() }, None).await?.into_body())
    }

    /// Reads as the logged-in user.
    pub(crate) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, PageError> {
        parse_json(&self.call_authenticated(&ApiRequest { path, ..ApiRequest::default() }).await?)
    }

    /// Reads something with its `ETag`, to edit it.
    pub(crate) async fn get_with_etag<T: DeserializeOwned>(
        &self,
        path: &str,
    ) -> Result<(T, String), PageError> {
        let path = &format!("{path}?consistency=linearizable");
        let response =
            self.call_authenticated(&ApiRequest { path, ..ApiRequest::default() }).await?;
        let tag = response.headers().get(header::ETAG).and_then(|tag| tag.to_str().ok());
        Ok((parse_json(&response)?, tag.unwrap_or_default().to_owned()))
    }

    /// Changes something, unless it was changed since that version.
    pub(crate) async fn patch(
        &self,
        path: &str,
        version: &str,
        body: &Value,
    ) -> Result<(), PageError> {
        let (key, version) = (Some(self.form_value("key")), Some(version));
        let call =
            ApiRequest { method: Method::PATCH, path, key, body: Some(body), file: None, version };
        self.call_authenticated(&call).await.map(drop)
    }

    /// Sends a write as the logged-in user. `&()` is no body.
    pub(crate) async fn send<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        key: Option<&str>,
        body: &impl Serialize,
    ) -> Result<T, PageError> {
        let body = to_json(body)?;
        let body = Some(&body).filter(|body| !body.is_null());
        parse_json(
            &self
                .call_authenticated(&ApiRequest {
                    method,
                    path,
                    key,
                    body,
                    ..ApiRequest::default()
                })
                .await?,
        )
    }

    /// Posts a CSV file as the logged-in user.
    pub(crate) async fn send_file<T: DeserializeOwned>(
        &self,
        path: &str,
        file: Bytes,
    ) -> Result<T, PageError> {
        let file = Some(("text/csv", file));
        let call = ApiRequest { method: Method::POST, path, file, ..ApiRequest::default() };
        parse_json(&self.call_authenticated(&call).await?)
    }

    /// Uploads a picture as the logged-in user.
    pub(crate) async fn send_picture(&self, file: Bytes) -> Result<ImageBody, PageError> {
        let (path, file) = ("/v1/admin/images", Some(("application/octet-stream", file)));
        let call = ApiRequest { method: Method::POST, path, file, ..ApiRequest::default() };
        parse_json(&self.call_authenticated(&call).await?)
    }

    /// Begins to read a file of any size as the logged-in user.
    pub(crate) async fn get_stream(&self, path: &str) -> Result<Body, PageError> {
        Ok(self
            .open_authenticated(&ApiRequest { path, ..ApiRequest::default() })
            .await?
            .into_body())
    }

    /// Posts without a token.
    pub(crate) async fn post_anonymous<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, PageError> {
        self.post_anonymous_with_key(path, None, body).await
    }

    /// The same with an idempotency key.
    pub(crate) async fn post_anonymous_with_key<T: DeserializeOwned>(
        &self,
        path: &str,
        key: Option<&str>,
        body: &impl Serialize,
    ) -> Result<T, PageError> {
        let body = &to_json(body)?;
        let call = ApiRequest {
            method: Method::POST,
            path,
            key,
            body: Some(body),
            ..ApiRequest::default()
        };
        parse_json(&self.call(&call, None).await?)
    }

    /// What the last login left in this browser.
    pub(crate) fn device_token(&self) -> Option<String> {
        self.cookies.lock().device.clone()
    }

    /// Logs the browser in.
    pub(crate) fn log_in(&self, login: &LoginBody) {
        let mut cookies = self.cookies.lock();
        cookies.keep(&login.tokens);
        cookies.keep_device(&login.device_token);
        cookies.is_new_login = true;
    }

    /// Whether this request has done that.
    pub(crate) fn has_logged_in(&self) -> bool {
        self.cookies.lock().is_new_login
    }

    /// The browser's session, as it claims.
    pub(crate) fn tokens(&self) -> BrowserTokens {
        let cookies = self.cookies.lock();
        BrowserTokens { access: cookies.access.clone(), refresh: cookies.refresh.clone() }
    }

    /// Ends the session, here and in the browser.
    pub(crate) async fn log_out(&self) {
        if self.cookies.lock().refresh.is_some() {
            let ended: Result<(), _> = self.send(Method::POST, "/v1/auth/logout", None, &()).await;
            if ended.is_err() {
                tracing::debug!("a browser was logged out, but its session goes on until it ends");
            }
        }
        self.forget_session();
        self.cookies.lock().clear_intent();
    }

    /// Logs the browser out of a session that has ended.
    pub(crate) fn forget_session(&self) {
        self.cookies.lock().clear();
    }

    /// The `Set-Cookie` headers of the response.
    pub(crate) fn set_cookies(&self, headers: &mut HeaderMap) {
        for cookie in self.cookies.lock().changes() {
            headers.append(header::SET_COOKIE, cookie.clone());
        }
    }

    async fn call_authenticated(
        &self,
        call: &ApiRequest<'_>,
    ) -> Result<Response<Bytes>, PageError> {
        collect(self.open_authenticated(call).await?).await
    }

    /// Calls with the access token, and refreshes the session if that has expired.
    async fn open_authenticated(&self, call: &ApiRequest<'_>) -> Result<Response, PageError> {
        let kept = self.cookies.lock().access.clone();
        if let Some(token) = kept {
            match self.open(call, Some(&token)).await {
                // A wrong password in a form says nothing about the session, and must count only once.
                Err(PageError::Refused(problem))
                    if problem.status == 401 && problem.code != "login_refused" => {}
                answer => return answer,
            }
        }
        let token = self.refresh_session().await?;
        self.open(call, Some(&token)).await
    }

    /// Gives the session new tokens.
    pub(crate) async fn refresh_session(&self) -> Result<String, PageError> {
        let token = self.cookies.lock().refresh.clone().ok_or(PageError::Unauthenticated)?;
        let body = RefreshRequest { refresh_token: token };
        match self.post_anonymous::<TokensBody>("/v1/auth/refresh", &body).await {
            Ok(tokens) => {
                self.cookies.lock().keep(&tokens);
                Ok(tokens.access_token)
            }
            Err(PageError::Refused(problem)) if problem.status == 401 => {
                self.forget_session();
                Err(PageError::Unauthenticated)
            }
            Err(error) => Err(error),
        }
    }

    async fn call(
        &self,
        call: &ApiRequest<'_>,
        token: Option<&str>,
    ) -> Result<Response<Bytes>, PageError> {
        collect(self.open(call, token).await?).await
    }

    /// Sends a request. The body of a success is left unread.
    async fn open(
        &self,
        call: &ApiRequest<'_>,
        token: Option<&str>,
    ) -> Result<Response, PageError> {
        let priority = self.priority.ok_or(PageError::Busy)?;
        let mut request =
            Request::builder().method(&call.method).uri(call.path).extension(priority);
        request = request.header(header::ACCEPT_LANGUAGE, self.locale.tag());
        // Whom the limits count is decided as if the browser had asked.
        for value in self.headers.get_all("x-forwarded-for") {
            request = request.header("x-forwarded-for", value);
        }
        if let Some(token) = token {
            request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
        }
        if let Some(key) = call.key {
            request = request.header("idempotency-key", key);
        }
        if let Some(version) = call.version {
            request = request.header(header::IF_MATCH, version);
        }
        let json = call.body.map(|body| ("application/json", Body::from(body.to_string())));
        let (media, body) =
            call.file.clone().map(|(media, file)| (media, file.into())).or(json).unzip();
        if let Some(media) = media {
            request = request.header(header::CONTENT_TYPE, media);
        }
        let body = body.unwrap_or_else(Body::empty);
        let mut request = request.body(body).map_err(|_| PageError::NotFound)?;
        if let Some(peer) = self.peer {
            request.extensions_mut().insert(peer);
        }
        let Ok(response) = self.api.clone().oneshot(request).await;
        if response.status().is_success() {
            Ok(response)
        } else {
            let wait = response.headers().get(header::RETRY_AFTER);
            let retry_after = wait.and_then(|seconds| seconds.to_str().ok()?.parse().ok());
            let response = collect(response).await?;
            let mut problem = Problem { body: parse_json(&response)?, retry_after };
            refusal::reword(self, &mut problem, response.body());
            // The errors of a file are about its lines, and the import page explains them.
            if call.file.is_none() {
                refusal::reword_fields(self, &mut problem);
            }
            Err(PageError::Refused(Box::new(problem)))
        }
    }
}

async fn collect(response: Response) -> Result<Response<Bytes>, PageError> {
    let (head, body) = response.into_parts();
    let body = body.collect().await.map_err(|_| PageError::Timeout)?.to_bytes();
    Ok(Response::from_parts(head, body))
}

fn to_json(body: &impl Serialize) -> Result<Value, PageError> {
    serde_json::to_value(body).map_err(|error| {
        tracing::error!(%error, "a page cannot encode its request");
        PageError::Timeout
    })
}

fn parse_json<T: DeserializeOwned>(response: &Response<Bytes>) -> Result<T, PageError> {
    let body: &[u8] = if response.body().is_empty() { b"null" } else { response.body() };
    serde_json::from_slice(body).map_err(|error| {
        let expected = std::any::type_name::<T>();
        tracing::error!(%error, expected, "a page cannot read what the API answered");
        PageError::Timeout
    })
}
