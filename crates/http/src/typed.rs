//! Lets an in-process API call return a Rust value instead of JSON. These types travel as request and
//! response extensions, so no network client can send or see them.

use std::any::Any;
use std::sync::Arc;

/// A request extension that asks for a [`TypedBody`] instead of JSON. Only the most frequently used
/// routes provide one; the others respond with JSON.
#[derive(Clone, Copy)]
pub struct AcceptTyped;

/// The body of a successful response as a Rust value, instead of as serialized JSON.
#[derive(Clone)]
pub struct TypedBody(pub Arc<dyn Any + Send + Sync>);
