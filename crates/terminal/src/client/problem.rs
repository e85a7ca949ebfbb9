//! Problem documents (RFC 9457) as error messages.

use firstcome_api_types::code::Code;
use firstcome_api_types::problem::ProblemBody;
use http::StatusCode;
use serde::Deserialize as _;
use serde_json::Value;

use crate::exit::{Exit, ExitError};
use crate::output;

const MAYBE: &str = "\n  it may have been executed: check, then retry";

/// Converts a node's error response to a readable message with an exit code: `Unknown` if the
/// request may have been executed, and otherwise `Refused`.
pub(super) fn refusal(status: StatusCode, body: &Value, is_write: bool) -> ExitError {
    let (Ok(problem), Some(fields)) = (ProblemBody::deserialize(body), body.as_object()) else {
        return without_problem(status, body, is_write);
    };
    let maybe = problem.may_have_executed();
    let exit = if maybe { Exit::Unknown } else { Exit::Refused };
    // The fields that every problem document has. All other fields are specific to this error.
    let standard = [
        "type",
        "title",
        "status",
        "code",
        "detail",
        "instance",
        "request_id",
        "executed",
        "retryable",
        "errors",
    ];
    // Read the raw code, because `problem.code` cannot represent a code from a later release.
    let code = body["code"].as_str().unwrap_or_default();
    let mut text = format!("refused: {} ({code})", problem.title);
    if let Some(detail) = &problem.detail {
        text.push_str(&format!("\n  {detail}"));
    }
    for error in &problem.errors {
        let colon = if error.pointer.is_empty() { "" } else { ": " };
        text.push_str(&format!("\n  {}{colon}{}", error.pointer, error.detail));
    }
    // The error of a spreadsheet import describes the uploaded file in `file`. Print only the sheet's
    // name, because the rest is too long for this message.
    if let Some(sheet) = body["file"]["sheet"].as_str() {
        text.push_str(&format!("\n  sheet: {sheet}"));
    }
    for name in fields.keys().filter(|name| *name != "file" && !standard.contains(&name.as_str())) {
        text.push_str(&format!("\n  {name}: {}", output::field(body, name)));
    }
    if problem.code == Code::FeatureUnavailable {
        text.push_str("\n  once every node has the new release, run `firstcome upgrade finalize`");
    }
    if maybe {
        text.push_str(MAYBE);
    }
    ExitError { exit, message: text }
}

/// Converts an error response whose body is not the API's JSON problem document, such as a proxy's own
/// error page. After a 5xx, the outcome of a write is unknown, because the proxy may have forwarded the
/// request before it gave up.
fn without_problem(status: StatusCode, body: &Value, is_write: bool) -> ExitError {
    let text = if status == StatusCode::PAYLOAD_TOO_LARGE {
        format!(
            "a proxy answered {status}: raise its limit for request bodies \
             (`client_max_body_size` in nginx), or reach a node directly with --url"
        )
    } else {
        let is_page = body.as_str().is_some_and(|text| text.trim_start().starts_with('<'));
        let shown = if is_page { "with a web page".to_owned() } else { body.to_string() };
        format!("the server answered {status} {shown:.500}: check --url, and the log of your proxy")
    };
    if is_write && status.is_server_error() {
        ExitError::new(Exit::Unknown, text + MAYBE)
    } else {
        ExitError::new(Exit::Refused, text + "\n  nothing was changed")
    }
}
