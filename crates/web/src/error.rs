//! Why a page could not be rendered.

use firstcome_api_types::code::Code;
use firstcome_api_types::list::List;
use firstcome_api_types::money::MoneyBody;
use http::StatusCode;

use crate::problem::Problem;

/// Why a page could not be rendered.
pub(super) enum PageError {
    /// There is no such page.
    NotFound,
    /// The page requires a login, and the visitor is not logged in.
    Unauthenticated,
    /// The API did not answer in time.
    Timeout,
    /// Load shedding refused the request.
    Busy,
    Refused(Box<Problem>),
    /// The request could change who gets the units of a draw, so staff must be warned first. This is
    /// separate from `Refused`, so that no form treats it as invalid input.
    Intervention(Box<Problem>),
}

impl PageError {
    /// Returns the API error code of a `Refused` error, and `None` for any other kind.
    pub(super) fn code(&self) -> Option<Code> {
        if let Self::Refused(problem) = self { Some(problem.code) } else { None }
    }

    /// Checks whether the API refused a request with the code `not_found`. This is false for
    /// `PageError::NotFound`.
    pub(super) fn is_missing(&self) -> bool {
        self.code() == Some(Code::NotFound)
    }

    /// Returns the HTTP status and the seconds to wait before a retry if the error is transient,
    /// such as overload or a missing leader. Otherwise returns `None`.
    pub(super) fn wait(&self) -> Option<(StatusCode, u32)> {
        const TRANSIENT: [Code; 9] = [
            Code::AuthBusy,
            Code::NoQuorum,
            Code::NodeDraining,
            Code::NotReady,
            Code::OutcomeUnknown,
            Code::Overloaded,
            Code::RateLimited,
            Code::RevisionNotReached,
            Code::StaleNode,
        ];
        match self {
            Self::Timeout | Self::Busy => Some((StatusCode::SERVICE_UNAVAILABLE, 1)),
            Self::Refused(problem) if TRANSIENT.contains(&problem.code) => {
                Some((problem.status_code(), problem.retry_after.unwrap_or(1)))
            }
            _ => None,
        }
    }

    /// Returns an order's current total, if it was refused because the page showed a different one.
    pub(super) fn new_total(&self) -> Option<&MoneyBody> {
        match self {
            Self::Refused(problem) if problem.code == Code::PriceChanged => problem.total.as_ref(),
            _ => None,
        }
    }
}

/// Turns a search's validation error into an empty list, so that a partial e-mail address or
/// mistyped id shows no error page.
pub(super) fn or_nothing<T>(found: Result<List<T>, PageError>) -> Result<List<T>, PageError> {
    match found {
        Err(PageError::Refused(problem)) if problem.status == 422 => {
            Ok(List { data: Vec::new(), next_cursor: None })
        }
        found => found,
    }
}
