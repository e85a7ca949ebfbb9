//! The clock and the idempotency keys of a simulated payment provider account.

use std::collections::HashMap;
use std::time::SystemTime;

use http::Method;

use crate::books::{Books, Error};
use crate::request::{Request, Response};

/// A simulated provider account: its payment records ([`Books`]), a clock and idempotency keys.
///
/// To handle a request, call [`Self::begin`], [`Books::execute`] and [`Self::finish`]. The steps
/// are separate so that the caller can delay or fail a request while its key is in use.
pub struct Account<B: ?Sized> {
    clock: Box<dyn Fn() -> i64 + Send>,
    /// The first request with each idempotency key, indexed by that key and its scope.
    keys: HashMap<(String, String), FirstUse>,
    books: B,
}

/// The first request with an idempotency key.
struct FirstUse {
    fingerprint: String,
    /// The stored response, or `None` while the request is still running.
    response: Option<StoredResponse>,
}

struct StoredResponse {
    expires_at: i64,
    status: u16,
    /// The response's JSON body, kept as text, which is much smaller than a `Value`. A trial sale
    /// (`rehearse`) stores up to two responses per payment.
    body: Box<str>,
}

impl<B: Books> Account<B> {
    /// Creates a simulated provider account that keeps its records in `books` and follows the
    /// system clock.
    pub fn new(books: B) -> Self {
        let now = || SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs().cast_signed();
        Self { clock: Box::new(now), keys: HashMap::new(), books }
    }
}

impl<B: Books + ?Sized> Account<B> {
    /// Replaces the clock, which returns seconds since 1970.
    pub fn set_clock(&mut self, clock: impl Fn() -> i64 + Send + 'static) {
        self.clock = Box::new(clock);
    }

    /// Returns the provider's records, after setting their current time from the clock.
    pub fn books(&mut self) -> &mut B {
        self.books.set_time((self.clock)());
        &mut self.books
    }

    /// Validates a request and marks its idempotency key as in use. If the request must not be
    /// executed, returns the response to send instead: a refusal, or the replay of an earlier one.
    /// A key whose first request is still running is refused, and an expired key counts as new.
    pub fn begin(&mut self, request: &Request) -> Result<(), Response> {
        self.books().validate(request)?;
        let Some(key) = self.key_of(request) else { return Ok(()) };
        match self.keys.get(&key).map(|first| &first.response) {
            Some(None) => Err(self.books.error(Error::KeyInUse)),
            Some(Some(stored)) if (self.clock)() < stored.expires_at => {
                let refusal = self.books.key_reuse_error().filter(|_| self.reuses_key(request));
                let body = serde_json::from_str(&stored.body).expect("stored as JSON");
                Err(refusal.unwrap_or((stored.status, body)))
            }
            _ => {
                let fingerprint = self.books.fingerprint(request);
                self.keys.insert(key, FirstUse { fingerprint, response: None });
                Ok(())
            }
        }
    }

    /// Stores the response, even an error, to replay it until the request's idempotency key
    /// expires. Does nothing unless the request is a `POST` whose key `begin` has registered.
    pub fn finish(&mut self, request: &Request, (status, body): &Response) {
        let expires_at = (self.clock)() + self.books.key_life_seconds();
        if let Some(first) = self.key_of(request).and_then(|key| self.keys.get_mut(&key)) {
            let body = body.to_string().into();
            first.response = Some(StoredResponse { expires_at, status: *status, body });
        }
    }

    /// Whether the request's idempotency key was first used for a different request.
    pub fn reuses_key(&self, request: &Request) -> bool {
        let first = self.key_of(request).and_then(|key| self.keys.get(&key));
        first.is_some_and(|first| first.fingerprint != self.books.fingerprint(request))
    }

    /// Returns the request's idempotency key and the key's scope; `None` if it has no key or is not
    /// a `POST`.
    fn key_of(&self, request: &Request) -> Option<(String, String)> {
        let key = request.header("idempotency-key").filter(|_| request.method == Method::POST)?;
        Some((key.to_owned(), self.books.key_scope(request)))
    }
}
