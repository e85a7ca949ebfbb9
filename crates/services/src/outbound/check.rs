//! Errors from validating and testing the settings of an external service.

use std::fmt::Display;

/// An invalid field. The message never repeats a secret.
#[derive(Debug)]
pub struct Invalid {
    /// The field of the request.
    pub pointer: &'static str,
    /// `required` or `invalid`.
    pub code: &'static str,
    /// What is wrong with the field's value.
    pub what: String,
}

impl Invalid {
    pub(crate) fn new(pointer: &'static str, what: &impl Display) -> Self {
        Self { pointer, code: "invalid", what: what.to_string() }
    }

    pub(crate) fn required(pointer: &'static str) -> Self {
        Self { pointer, code: "required", what: "is required".to_owned() }
    }
}

/// The service did not pass a test.
#[derive(Debug)]
pub struct TestFailure {
    /// A stable, machine-readable error code.
    pub code: &'static str,
    /// What happened, and the remedy.
    pub detail: String,
}
