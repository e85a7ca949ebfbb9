//! The envelopes that pages read: a page of a list, and a problem document.

use serde::Deserialize;

#[derive(Deserialize)]
pub(super) struct List<T> {
    pub(super) data: Vec<T>,
    pub(super) next_cursor: Option<String>,
}

/// A problem document. The API has put its texts into the visitor's language.
#[derive(Deserialize)]
pub(super) struct Problem {
    pub(super) status: u16,
    pub(super) code: String,
    pub(super) title: String,
    pub(super) detail: Option<String>,
    #[serde(default)]
    pub(super) retryable: bool,
    /// From the header, in seconds.
    #[serde(skip)]
    pub(super) retry_after: Option<u32>,
    #[serde(default)]
    pub(super) errors: Vec<FieldError>,
    pub(super) order_id: Option<String>,
    pub(super) ticket: Option<u64>,
    waitlist_url: Option<String>,
    sale_id: Option<String>,
    product_id: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct FieldError {
    pub(super) pointer: String,
    pub(super) detail: String,
}

impl Problem {
    /// The sale or product that the buyer may wait in line for.
    pub(super) fn line(&self) -> Option<&str> {
        self.waitlist_url.as_ref()?;
        self.sale_id.as_deref().or(self.product_id.as_deref())
    }

    /// Whether only the delivery address is missing.
    pub(super) fn wants_address(&self) -> bool {
        self.errors.iter().any(|error| error.pointer.starts_with("/address"))
    }

    /// A field that a page could not make sense of itself.
    pub(super) fn field(title: &str, name: &str, detail: String) -> Self {
        Self {
            retry_after: None,
            status: 422,
            code: "validation_failed".to_owned(),
            title: title.to_owned(),
            detail: None,
            retryable: false,
            errors: vec![FieldError { pointer: format!("/{name}"), detail }],
            order_id: None,
            ticket: None,
            waitlist_url: None,
            sale_id: None,
            product_id: None,
        }
    }
}
