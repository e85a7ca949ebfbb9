//! Reads the values of a form with the shared readers. Errors are messages for the visitor.
//!
//! An empty field is `None`. One that cannot be read is an error, never a default.

use std::ops::RangeInclusive;

use firstcome_api_types::problem::FieldErrorBody;
use firstcome_domain::value::clean_text;
use firstcome_i18n::text;
use firstcome_input::{flag, number};

use crate::error::PageError;
use crate::problem::Problem;
use crate::visit::Visit;

/// The invalid fields of a form, collected so that one response names them all.
#[derive(Default)]
pub(crate) struct Errors(Vec<FieldErrorBody>);

impl Errors {
    /// Records a field. `name` may have a row: `size/0` is the input `size0`, and reads "Size 1".
    pub(crate) fn add(&mut self, name: &str, detail: String) {
        self.0.push(FieldErrorBody { pointer: format!("/{name}"), detail, ..Default::default() });
    }

    /// The value, or `None` after recording why there is none.
    pub(crate) fn check<T>(&mut self, name: &str, read: Result<T, String>) -> Option<T> {
        read.map_err(|detail| self.add(name, detail)).ok()
    }

    /// A refusal, unless all fields are valid.
    pub(crate) fn finish(self, v: &Visit) -> Result<(), PageError> {
        if self.0.is_empty() {
            return Ok(());
        }
        let mut problem = Problem::field(&text!(v, "error-invalid-form"), "", String::new());
        problem.body.errors = self.0;
        Err(PageError::Refused(Box::new(problem)))
    }
}

/// The refusal of a form for one field.
pub(crate) fn invalid(v: &Visit, name: &str, detail: String) -> PageError {
    PageError::Refused(Box::new(Problem::field(&text!(v, "error-invalid-form"), name, detail)))
}

/// A count such as `2` or `1,000`.
pub(crate) fn count<T>(v: &Visit, typed: &str, range: RangeInclusive<T>) -> Result<T, String>
where
    T: TryFrom<u64> + PartialOrd + ToString,
{
    number::count_as(typed).ok().filter(|count| range.contains(count)).ok_or_else(|| {
        let (min, max) = (range.start().to_string(), range.end().to_string());
        text!(v, "field-number-range", min = min, max = max)
    })
}

/// A text as the shop stores it.
pub(crate) fn clean(
    v: &Visit,
    typed: &str,
    chars_max: usize,
    multiline: bool,
) -> Result<String, String> {
    clean_text(typed, chars_max, multiline).ok_or_else(|| match typed {
        "" => text!(v, "field-required"),
        _ if typed.chars().count() > chars_max => text!(v, "field-too-long", max = chars_max),
        _ => text!(v, "field-invisible"),
    })
}

/// A yes or a no.
pub(crate) fn flag(v: &Visit, name: &str) -> Result<Option<bool>, String> {
    let read = v.optional_form_value(name).map(|typed| flag::read(&typed));
    read.transpose().map_err(|_| text!(v, "field-flag"))
}

/// The number in a hidden field, which the page itself has written.
pub(crate) fn hidden_number<T: TryFrom<u64>>(
    v: &Visit,
    name: &str,
) -> Result<Option<T>, PageError> {
    let read = v.optional_form_value(name).map(|text| number::count_as(&text));
    read.transpose().map_err(|_| invalid(v, name, text!(v, "field-reload")))
}
