//! Client for the control socket of a node built with fault injection. Each request and each
//! response is one line of JSON.
//!
//! Every request opens a new connection, because the node may have died since the last one.

use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, bail};
use serde_json::{Value, json};

/// The response timeout. A dedicated thread serves the socket, so only a stopped process is slow.
const ANSWER_LIMIT: Duration = Duration::from_secs(2);

/// Sends one request; returns the node's status afterwards.
pub fn send(socket: &Path, request: &Value) -> anyhow::Result<Value> {
    let mut stream = UnixStream::connect(socket)
        .with_context(|| format!("no control socket at {}", socket.display()))?;
    stream.set_read_timeout(Some(ANSWER_LIMIT))?;
    stream.set_write_timeout(Some(ANSWER_LIMIT))?;
    writeln!(stream, "{request}")?;
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line)?;
    let answer: Value = serde_json::from_str(&line).context("the control socket was closed")?;
    if let Some(error) = answer.get("error") {
        bail!("the node refused {request}: {error}");
    }
    Ok(answer)
}

/// Returns which faults are armed on a node, and which have fired.
pub fn status(socket: &Path) -> anyhow::Result<Value> {
    send(socket, &json!({"do": "status"}))
}

/// How often something fired: `fired(&status, "failpoints", "flush_callback")`.
pub fn fired(status: &Value, group: &str, name: &str) -> u64 {
    let counter = status.get("fired").and_then(|all| all.get(group)?.get(name)?.as_u64());
    counter.unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixListener;
    use std::thread;

    use super::*;

    fn answering(answer: &'static str) -> (tempfile::TempDir, std::path::PathBuf) {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("control");
        let listener = UnixListener::bind(&path).unwrap();
        thread::spawn(move || {
            let (stream, _) = listener.accept().unwrap();
            let mut out = stream.try_clone().unwrap();
            BufReader::new(stream).read_line(&mut String::new()).unwrap();
            writeln!(out, "{answer}").unwrap();
        });
        (dir, path)
    }

    #[test]
    fn the_control_client_reads_fault_counters_and_returns_an_error_for_a_refused_request() {
        let (_dir, path) = answering(r#"{"fired":{"failpoints":{"flush_callback":3}}}"#);
        let answer = status(&path).unwrap();
        assert_eq!(fired(&answer, "failpoints", "flush_callback"), 3);
        assert_eq!(fired(&answer, "disk", "eio"), 0);
        let (_dir, path) = answering(r#"{"error":"no such thing"}"#);
        let refused = send(&path, &json!({"do": "x"})).unwrap_err();
        assert!(format!("{refused:#}").contains("no such thing"));
        assert!(status(Path::new("no-such-socket")).is_err());
    }
}
