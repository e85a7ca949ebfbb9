//! Exports a tracing span per request to an OpenTelemetry collector. Needs the Cargo feature `otlp`.
//!
//! The HTTP client decides which requests get a span: those that are authenticated and have a
//! `traceparent` header that is marked as sampled.

use std::time::Duration;

use http::HeaderValue;
use opentelemetry::trace::{
    Span as _, SpanContext, SpanId, SpanKind, Status, TraceContextExt as _, TraceFlags, TraceId,
    TraceState, Tracer as _,
};
use opentelemetry::{Context, KeyValue, global};
use opentelemetry_otlp::{ExporterBuildError, SpanExporter};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::trace::SdkTracerProvider;

use crate::openapi::spec::Spec;

/// A guard that exports tracing spans while it lives. Dropping it flushes the spans that are still
/// buffered.
#[derive(Debug)]
pub struct Traces(SdkTracerProvider);

impl Traces {
    /// Starts sending this node's spans to the collector that `OTEL_EXPORTER_OTLP_ENDPOINT` names, by
    /// default `http://localhost:4318`. Must not be called from within an async runtime.
    pub fn start(node: &str) -> Result<Self, ExporterBuildError> {
        let exporter = SpanExporter::builder().with_http().build()?;
        let node = KeyValue::new("service.instance.id", node.to_owned());
        let resource = Resource::builder().with_service_name("firstcome").with_attribute(node);
        let provider = SdkTracerProvider::builder()
            .with_batch_exporter(exporter)
            .with_resource(resource.build())
            .build();
        global::set_tracer_provider(provider.clone());
        Ok(Self(provider))
    }
}

impl Drop for Traces {
    fn drop(&mut self) {
        if let Err(error) = self.0.shutdown() {
            tracing::warn!(%error, "the last spans were not sent");
        }
    }
}

/// Records the tracing span of a finished request, but only if `parent` is a valid, sampled
/// `traceparent` header.
pub(crate) fn record(route: &Spec, parent: Option<&HeaderValue>, status: u16, took: Duration) {
    let Some(parent) = parent.and_then(context_of) else { return };
    if !parent.is_valid() || !parent.is_sampled() {
        return;
    }
    let tracer = global::tracer("firstcome");
    let end = opentelemetry::time::now();
    let method = route.operation.verb.as_str();
    let span = tracer
        .span_builder(format!("{method} {}", route.operation.path))
        .with_kind(SpanKind::Server)
        .with_start_time(end.checked_sub(took).unwrap_or(end))
        .with_attributes([
            KeyValue::new("http.request.method", method),
            KeyValue::new("http.route", route.operation.path),
            KeyValue::new("http.response.status_code", i64::from(status)),
        ]);
    let parent = Context::new().with_remote_span_context(parent);
    let mut span = tracer.build_with_context(span, &parent);
    if status >= 500 {
        span.set_status(Status::error(""));
    }
    span.end_with_timestamp(end);
}

/// Parses a `traceparent` header, `VERSION-TRACE-SPAN-FLAGS`, into a remote span context. Returns
/// `None` if it is malformed. See <https://www.w3.org/TR/trace-context/>.
fn context_of(traceparent: &HeaderValue) -> Option<SpanContext> {
    let mut parts = traceparent.to_str().ok()?.split('-').skip(1);
    let trace = TraceId::from_hex(parts.next()?).ok()?;
    let span = SpanId::from_hex(parts.next()?).ok()?;
    let flags = TraceFlags::new(u8::from_str_radix(parts.next()?, 16).ok()?);
    Some(SpanContext::new(trace, span, flags, true, TraceState::default()))
}
