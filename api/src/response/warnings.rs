//! The warnings about a sale, as clients see them.

use firstcome_api_types::sale::SaleWarningBody;
use firstcome_domain::sale::Warning;
use firstcome_i18n::Locale;

/// Converts a sale's warnings to API objects, each with its code and the English text of the message
/// `word-sale-warning-CODE`.
pub(crate) fn bodies(warnings: &[Warning]) -> Vec<SaleWarningBody> {
    let body = |warning: &Warning| {
        let detail =
            Locale::ENGLISH.lookup(&format!("word-sale-warning-{}", warning.as_str()), None);
        SaleWarningBody { code: warning.as_str().into(), detail: detail.unwrap_or_default() }
    };
    warnings.iter().filter(|it| Warning::CURRENT.contains(it)).map(body).collect()
}
