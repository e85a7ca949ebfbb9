//! Shows newly created presale access codes, on a page or as a CSV download.
//!
//! The shop stores only hashes of the codes, so they cannot be read back. The download therefore
//! resubmits the form with the same idempotency key, which makes the API return the same codes.

use firstcome_api_types::access_code::AccessCodesBody;
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::json;

use super::action;
use super::export::BYTE_ORDER_MARK;
use super::parts::titled;
use crate::error::PageError;
use crate::form::hidden;
use crate::page::Page;
use crate::visit::Visit;

/// Renders the button and form that create access codes for a sale.
pub(super) fn button(v: &Visit, sale_id: &str) -> Html {
    action::button_filled(v, &path(sale_id), v.path(), &json!({ "uses": "1" }))
}

pub(super) async fn submit(v: &Visit, sale_id: &str) -> Result<Page, PageError> {
    let path = path(sale_id);
    let batch: AccessCodesBody = match action::send(v, &path).await {
        Ok(batch) => batch,
        Err(error) => return action::redisplay(v, &path, error),
    };
    if v.form_value("format") == "csv" {
        return Ok(Page::Download { name: "access-codes.csv", body: csv(&batch).into() });
    }
    let title = text!(v, "console-codes-title");
    let count = batch.codes.len();
    let body = html! {
        p { (text!(v, "console-codes-summary", count = count, uses = batch.uses)) " " (text!(v, "console-codes-once")) }
        textarea.secret readonly rows=(count.clamp(2, 12)) aria-label=(title) { (batch.codes.join("\n")) }
        form.steps method="post" action=(v.path()) data-download {
            @for name in ["key", "count", "uses", "next"] { (hidden(name, v.form_value(name))) }
            (hidden("format", "csv"))
            button { (text!(v, "console-codes-download")) }
            a.button.quiet href=(v.next()) { (text!(v, "console-action-done")) }
        }
    };
    Ok(titled(&title, &body))
}

fn path(sale_id: &str) -> String {
    format!("sales/{sale_id}/access-codes")
}

/// Formats access codes as a CSV file with the columns `code`, `uses` and `sale_id`. Codes and ids
/// have only letters, digits, `-` and `_`, so no cell needs quotes.
fn csv(AccessCodesBody { sale_id, uses, codes, .. }: &AccessCodesBody) -> String {
    let rest = format!(",{uses},{sale_id}\r\n");
    let rows = codes.iter().flat_map(|code| [code.as_str(), &rest]);
    [BYTE_ORDER_MARK, "code,uses,sale_id\r\n"].into_iter().chain(rows).collect()
}
