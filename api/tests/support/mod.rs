//! Helpers shared by this package's test targets. Each target includes this file by its path.

#![allow(dead_code, reason = "each target uses a part of it")]

pub(crate) mod days;
pub(crate) mod listener;
pub(crate) mod provider;
pub(crate) mod shop;
pub(crate) mod sign_up;
pub(crate) mod site;
