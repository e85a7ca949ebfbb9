//! Tokens: what a client shows to prove who it is.

pub mod access;
pub mod api_key;
pub mod device;
pub mod one_time;
pub mod refresh;
