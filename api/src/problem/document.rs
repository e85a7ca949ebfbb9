//! The problem document, and the response headers that go with it.

use std::borrow::Cow;

use firstcome_domain::field::Invalid;
use firstcome_domain::{Millis, Revision};
use firstcome_i18n::Locale;
use firstcome_raft::Executed;
use http::StatusCode;
use serde::Serialize;
use serde::ser::{SerializeMap as _, Serializer};
use serde_json::Value;

use super::field::FieldError;
use super::text::Text;
use super::{Code, members};

/// An error response. Boxed, because it is rare and large.
#[derive(Debug)]
pub(crate) struct Problem(Box<Inner>);

#[derive(Debug)]
struct Inner {
    code: Code,
    detail: Option<String>,
    executed: Executed,
    errors: Vec<FieldError>,
    members: Vec<(&'static str, Value)>,
    revision: Option<Revision>,
    retry_after_seconds: Option<u32>,
    replayed: bool,
    request_seed: Option<u128>,
}

impl Problem {
    /// Creates an error response with this code, which tells the client that its request was not
    /// executed. A 503 gets a `Retry-After` of one second.
    pub(crate) fn new(code: Code) -> Self {
        Self(Box::new(Inner {
            code,
            detail: None,
            executed: Executed::No,
            errors: Vec::new(),
            members: Vec::new(),
            revision: None,
            retry_after_seconds: (code.status() == StatusCode::SERVICE_UNAVAILABLE).then_some(1),
            replayed: false,
            request_seed: None,
        }))
    }

    /// Sets a custom `detail` message, which replaces the error code's default text in English
    /// responses only.
    #[must_use]
    pub(crate) fn detail(mut self, detail: impl Into<String>) -> Self {
        self.0.detail = Some(detail.into());
        self
    }

    /// Adds an extra JSON field (an RFC 9457 extension member) to the error response.
    #[must_use]
    pub(crate) fn member(mut self, name: &'static str, value: impl Into<Value>) -> Self {
        let value = value.into();
        debug_assert!(
            members::is_described(name, &value),
            "describe {name} = {value} in members.rs"
        );
        self.0.members.push((name, value));
        self
    }

    /// Sets the revision (Raft log index) that the failed request read or wrote.
    #[must_use]
    pub(crate) fn at(mut self, revision: Revision) -> Self {
        self.0.revision = Some(revision);
        self
    }

    /// Creates a `validation_failed` problem that lists these invalid fields.
    pub(crate) fn validation(errors: Vec<FieldError>) -> Self {
        let mut problem = Self::new(Code::ValidationFailed);
        problem.0.errors = errors;
        problem
    }

    /// Builds a validation error for one field, with its message from the translation catalogue.
    pub(crate) fn invalid(invalid: Invalid) -> Self {
        Self::validation(vec![invalid.into()])
    }

    /// Builds a validation error for one field, with a custom message.
    pub(crate) fn field(
        pointer: impl Into<String>,
        code: impl Into<Cow<'static, str>>,
        detail: impl Into<String>,
    ) -> Self {
        let invalid = Invalid::new(pointer.into(), code);
        Self::validation(vec![FieldError { invalid, detail: Some(detail.into()) }])
    }

    /// Sets whether the request may have taken effect.
    #[must_use]
    pub(crate) fn executed(mut self, executed: Executed) -> Self {
        self.0.executed = executed;
        self
    }

    /// Returns whether this error tells the client that its request had no effect.
    pub(crate) fn denies_effect(&self) -> bool {
        self.0.executed == Executed::No
    }

    /// Sets whether this response is replayed from an earlier request with the same idempotency
    /// key.
    #[must_use]
    pub(crate) fn replay(mut self, replayed: bool) -> Self {
        self.0.replayed = replayed;
        self
    }

    /// Sets the seed of the response's request id. All retries with one idempotency key have the
    /// same seed, so their error documents are identical. `None` leaves the id random.
    #[must_use]
    pub(crate) fn seeded(mut self, seed: Option<u128>) -> Self {
        self.0.request_seed = seed;
        self
    }

    pub(crate) fn code(&self) -> Code {
        self.0.code
    }

    /// Returns the error code of the first invalid field, or else this problem's own code.
    pub(crate) fn cause(&self) -> &str {
        self.0.errors.first().map_or(self.0.code.as_str(), |error| &error.invalid.code)
    }

    pub(crate) fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.0.code.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    pub(crate) fn revision(&self) -> Option<Revision> {
        self.0.revision
    }

    /// Sets `Retry-After`, in seconds.
    #[must_use]
    pub(crate) fn retry_after(mut self, seconds: u32) -> Self {
        self.0.retry_after_seconds = Some(seconds);
        self
    }

    /// Sets `Retry-After` to the seconds from `now` until `at`, rounded up. Both times are on the
    /// cluster's clock.
    #[must_use]
    pub(crate) fn retry_from(self, at: Millis, now: Millis) -> Self {
        let wait_ms = at.get().saturating_sub(now.get()).max(0).unsigned_abs();
        self.retry_after(u32::try_from(wait_ms.div_ceil(1_000)).unwrap_or(u32::MAX))
    }

    pub(crate) fn retry_after_seconds(&self) -> Option<u32> {
        self.0.retry_after_seconds
    }

    pub(crate) fn replayed(&self) -> bool {
        self.0.replayed
    }

    pub(crate) fn request_seed(&self) -> Option<u128> {
        self.0.request_seed
    }

    /// Serializes the problem as JSON, with its title and detail in this language.
    pub(crate) fn to_json(&self, instance: &str, request_id: &str, locale: Locale) -> Vec<u8> {
        let document = Document { inner: &self.0, instance, request_id, locale };
        serde_json::to_vec(&document).unwrap_or_default()
    }
}

struct Document<'a> {
    inner: &'a Inner,
    instance: &'a str,
    request_id: &'a str,
    locale: Locale,
}

impl Serialize for Document<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let inner = self.inner;
        let code = inner.code.as_str();
        let Text { title, detail } = Text::of(inner.code, self.locale);
        // A handler's custom `detail` message exists only in English.
        let own_detail =
            if self.locale.base() == Locale::ENGLISH { inner.detail.as_ref() } else { None };
        let detail = own_detail.unwrap_or(detail);
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("type", &format_args!("/docs/errors#{code}"))?;
        map.serialize_entry("title", title)?;
        map.serialize_entry("status", &inner.code.status())?;
        map.serialize_entry("code", code)?;
        map.serialize_entry("detail", detail)?;
        map.serialize_entry("instance", self.instance)?;
        map.serialize_entry("request_id", self.request_id)?;
        let executed = match inner.executed {
            Executed::No => "no",
            Executed::Maybe => "maybe",
        };
        map.serialize_entry("executed", executed)?;
        map.serialize_entry("retryable", &inner.code.is_retryable())?;
        if !inner.errors.is_empty() {
            let errors: Vec<_> = inner.errors.iter().map(|it| it.worded(self.locale)).collect();
            map.serialize_entry("errors", &errors)?;
        }
        for (name, value) in &inner.members {
            map.serialize_entry(name, value)?;
        }
        map.end()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_title_and_detail_of_an_error_response_are_translated() {
        let read = |locale| -> Value {
            let problem = Problem::new(Code::SoldOut).member("sale_id", "sal_1");
            serde_json::from_slice(&problem.to_json("/v1/orders", "r-1", locale)).unwrap()
        };
        let mut english = read(Locale::ENGLISH);
        let korean = read(Locale::from_tag("ko").unwrap());
        assert_eq!(english["title"], "Sold out");
        for member in ["title", "detail"] {
            assert_ne!(english[member], korean[member]);
            english[member] = korean[member].clone();
        }
        assert_eq!(english, korean);
    }
}
