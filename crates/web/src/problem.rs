//! An error response of the API, as pages use it.

use std::ops::Deref;

use firstcome_api_types::code::Code;
use firstcome_api_types::problem::{FieldErrorBody, ProblemBody};
use http::StatusCode;

use crate::field_error::Place;

/// An API error response (a problem document) with its relevant headers, reworded for the visitor in
/// their language.
pub(super) struct Problem {
    pub(super) body: ProblemBody,
    /// `Retry-After`, in seconds.
    pub(super) retry_after: Option<u32>,
}

impl Deref for Problem {
    type Target = ProblemBody;

    fn deref(&self) -> &ProblemBody {
        &self.body
    }
}

impl Problem {
    /// Returns the problem's HTTP status, or 400 if that is invalid.
    pub(super) fn status_code(&self) -> StatusCode {
        StatusCode::from_u16(self.status).unwrap_or(StatusCode::BAD_REQUEST)
    }

    /// Returns the id of the sale or product whose waitlist this refusal offers, or `None` if it
    /// offers none.
    pub(super) fn waitlist_target(&self) -> Option<&str> {
        self.waitlist_url.as_ref()?;
        self.sale_id.as_deref().or(self.product_id.as_deref())
    }

    /// Whether the delivery address is missing or invalid.
    pub(super) fn wants_address(&self) -> bool {
        self.errors.iter().any(|error| error.pointer.starts_with("/address"))
    }

    /// Whether the access code is missing or invalid.
    pub(super) fn wants_access_code(&self) -> bool {
        self.code == Code::AccessCodeInvalid
            || self.errors.iter().any(|error| error.pointer == "/access_code")
    }

    /// Checks whether the request was refused because of what was entered, so that a corrected form
    /// could succeed.
    pub(super) fn is_about_input(&self) -> bool {
        let is_password = matches!(self.code, Code::LoginRefused | Code::LoginThrottled);
        is_password || (matches!(self.status, 409 | 413 | 422) && !self.retryable)
    }

    /// Returns the inputs to correct, each with its name and a message.
    pub(super) fn inputs(&self) -> Vec<(String, String)> {
        let about: &[&str] = match self.code {
            Code::EmailCodeInvalid | Code::SecondFactorInvalid => &["code", "sign_in_code"],
            Code::LoginRefused => &["current_password"],
            Code::EmailTaken => &["email"],
            Code::CountryNotServed => &["country"],
            Code::SkuTaken => &["sku"],
            Code::CurrencyFixed => &["price"],
            Code::NotEnoughUnits => &["delta", "units"],
            Code::SoldOut => &["to"],
            Code::RefundLimitExceeded => &["amount"],
            _ => &[],
        };
        let whole =
            about.iter().filter_map(|name| Some(((*name).to_owned(), self.detail.clone()?)));
        let each = self.errors.iter().map(|it| (Place::of(&it.pointer).input(), it.detail.clone()));
        whole.chain(each).collect()
    }

    /// Builds a 409 error that a page raises itself, without calling the API.
    pub(super) fn conflict(code: Code, title: String, detail: String) -> Self {
        Self {
            body: ProblemBody {
                status: 409,
                code,
                title,
                detail: Some(detail),
                ..ProblemBody::default()
            },
            retry_after: None,
        }
    }

    /// A validation error for a field that the page itself could not parse.
    pub(super) fn field(title: &str, name: &str, detail: String) -> Self {
        let body = ProblemBody {
            status: 422,
            code: Code::ValidationFailed,
            title: title.to_owned(),
            errors: vec![FieldErrorBody {
                pointer: format!("/{name}"),
                detail,
                ..FieldErrorBody::default()
            }],
            ..ProblemBody::default()
        };
        Self { body, retry_after: None }
    }
}
