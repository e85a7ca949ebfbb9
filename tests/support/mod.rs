//! Helpers shared by this package's test targets. Each target includes this file by its path.

#![allow(dead_code, reason = "each target uses a part of it")]

pub(crate) mod beacon;
pub(crate) mod bucket_shop;
pub(crate) mod certs;
pub(crate) mod cluster;
pub(crate) mod damage;
pub(crate) mod draw;
pub(crate) mod http;
pub(crate) mod issuer;
pub(crate) mod lost_drop;
pub(crate) mod markers;
pub(crate) mod metrics;
pub(crate) mod new_shop;
pub(crate) mod process;
pub(crate) mod relay;
pub(crate) mod serve;
pub(crate) mod stripe;
pub(crate) mod transcript;
