//! Metrics, traces and recent log lines.

pub(crate) mod metrics;
#[cfg(feature = "otlp")]
pub(crate) mod otlp;
pub(crate) mod recent_log;
