//! Printing responses.

use firstcome_api_types::operation::Call;
use serde::de::DeserializeOwned;

use super::http::{Client, Response};
use crate::exit::Exit;
use crate::output::{self, Format};

/// Sends a request, prints the response and returns the exit code. The output is JSON with
/// `--json`, ids with `--quiet` if the response has them, and otherwise the text from `human`. A
/// refusal is an error, except with `--json`, where it is printed and sets the exit code.
pub async fn show<T: DeserializeOwned>(
    client: &Client,
    request: impl Into<Call>,
    format: Format,
    human: impl FnOnce(&T) -> String,
) -> anyhow::Result<Exit> {
    print(&client.send(request).await?, format, human)
}

/// Prints a response as JSON, as ids, or as the text from `human`. A refusal is an error, except
/// with `--json`, where it is printed and sets the exit code.
pub fn print<T: DeserializeOwned>(
    response: &Response,
    format: Format,
    human: impl FnOnce(&T) -> String,
) -> anyhow::Result<Exit> {
    let refused = (!response.status.is_success()).then(|| response.refusal());
    if format.is_json() {
        output::json(&response.body);
        return Ok(refused.map_or(Exit::Done, |stop| stop.exit));
    }
    if let Some(stop) = refused {
        return Err(stop.into());
    }
    let ids = (format == Format::Ids).then(|| output::ids(&response.body)).flatten();
    output::write(&match ids {
        Some(ids) => ids,
        None => human(&response.parse()?),
    });
    Ok(Exit::Done)
}
