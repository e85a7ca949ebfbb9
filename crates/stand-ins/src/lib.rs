//! Stand-ins for Stripe and Toss Payments, shared by `firstcome rehearse` and the API's tests.
//!
//! A stand-in follows the provider's documents, never our adapter, so it refuses the requests that
//! the provider would refuse.
//!
//! - [`stripe`], [`toss`]: each provider's records and endpoints, behind the trait [`Books`]
//! - [`Account`]: adds a clock and idempotency keys
//! - [`serve`]: the HTTP server
//!
//! The caller connects the server to an account, and decides what happens in between: a rehearsal
//! adds latency and rate limits, and a test injects faults.

mod account;
mod books;
mod request;
mod server;
pub mod stripe;
pub mod toss;

pub use self::account::Account;
pub use self::books::{Books, CaptureFault, Error, Operation, Outcome};
pub use self::request::{Request, Response};
pub use self::server::serve;
