//! Problem documents (RFC 9457), as clients read them.

use serde::Deserialize;

use crate::code::Code;
use crate::import::ImportedFile;
use crate::money::MoneyBody;

/// The body of every error response, with the extension members that our clients act on.
#[derive(Clone, Default, Debug, Deserialize)]
pub struct ProblemBody {
    #[serde(default)]
    pub status: u16,
    /// `/manual/reference/errors` explains each.
    pub code: Code,
    /// In the language of the request, like `detail`.
    #[serde(default)]
    pub title: String,
    pub detail: Option<String>,
    /// `no`, or `maybe` if the request may have taken effect.
    pub executed: Option<String>,
    /// Whether the same request may succeed later.
    #[serde(default)]
    pub retryable: bool,
    #[serde(default)]
    pub errors: Vec<FieldErrorBody>,
    pub order_id: Option<String>,
    pub order_status: Option<String>,
    pub sale_id: Option<String>,
    pub product_id: Option<String>,
    /// The revision at which the request was decided.
    pub ticket: Option<u64>,
    /// Whether the node refused the request based on its local data, without writing a log entry.
    #[serde(default)]
    pub early: bool,
    /// Where to join the waitlist, if there is one.
    pub waitlist_url: Option<String>,
    /// For `price_changed`: what the order would cost now.
    #[serde(default, deserialize_with = "crate::lenient::optional_money")]
    pub total: Option<MoneyBody>,
    /// For the error `orders_open`: `open_orders`, `money_owed`, or both. For `draw_intervention`: the
    /// counts in the draw's public outcome that the request would increase.
    #[serde(default)]
    pub causes: Vec<String>,
    /// For a refused import: how the file was interpreted.
    pub file: Option<Box<ImportedFile>>,
}

impl ProblemBody {
    /// Returns whether the request may have taken effect in spite of the error.
    pub fn may_have_executed(&self) -> bool {
        self.executed.as_deref() == Some("maybe")
    }
}

/// One invalid field.
#[derive(Clone, Default, Debug, Deserialize)]
pub struct FieldErrorBody {
    /// JSON pointer into the body; `/query/NAME` or `/header/NAME` for the rest of a request.
    pub pointer: String,
    /// A stable word: `required`, `out_of_range`, `too_long`, ...
    pub code: String,
    /// For people. Programs read the other members.
    pub detail: String,
    /// The least value, or the fewest characters or items, if the field broke a limit.
    pub min: Option<i64>,
    /// The greatest value, or the most characters or items.
    pub max: Option<i64>,
    /// For a text with the code `invalid`: `hidden_characters` if it has control characters or no
    /// visible characters.
    pub cause: Option<String>,
    /// The first character that the text may not have.
    pub code_point: Option<u32>,
    /// The line of the forbidden character, counted from 1, if the text may have several lines.
    pub line: Option<u32>,
}
