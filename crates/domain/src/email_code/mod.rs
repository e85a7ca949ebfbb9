//! E-mail verification codes, with which a person proves that an address is theirs in order to sign up,
//! sign in, reset a password, or change their account's address.
//!
//! A code is compared by its MAC, so the log never contains the code. Wrong attempts are counted in the
//! log, so all nodes share one count.

pub mod command;
pub mod issued;
pub(crate) mod life;
pub(crate) mod request;
pub mod row;
pub(crate) mod rules;
pub(crate) mod typed;

pub use issued::IssuedCodes;
pub use request::is_repeat;
pub use row::{CodePurpose, EmailCode};
pub use typed::TypedCode;
