//! A response that stays in the process needs no JSON. These are extensions of a request and of its
//! response, so no client can send or see them.

use std::any::Any;
use std::sync::Arc;

/// Asks for a [`TypedBody`]. Only the routes that a crowd uses have one; the others respond with JSON.
#[derive(Clone, Copy)]
pub struct AcceptTyped;

/// The object of a successful response, in place of its JSON.
#[derive(Clone)]
pub struct TypedBody(pub Arc<dyn Any + Send + Sync>);
