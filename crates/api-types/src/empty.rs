//! The empty body of a request or a response.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A body without fields.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Empty)]
pub struct EmptyBody {}
