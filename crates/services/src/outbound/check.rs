//! Errors from validating and testing the settings of an external service.

use std::fmt::Display;

/// An invalid field in the settings of an external service. The message never repeats a secret.
#[derive(Debug)]
pub struct Invalid {
    /// The JSON pointer to the invalid field of the request, such as `/host`.
    pub pointer: &'static str,
    /// The error code: `required` or `invalid`.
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

/// A failed test of the connection to an external service.
#[derive(Debug)]
pub struct TestFailure {
    /// A stable, machine-readable error code.
    pub code: &'static str,
    /// What happened, and the remedy.
    pub detail: String,
}
