//! The reference pages that are generated from the API's types. `UPDATE_GOLDENFILES=1` rewrites them.

mod errors;
mod events;
mod settings;
