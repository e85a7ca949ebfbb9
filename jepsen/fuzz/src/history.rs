//! Fuzz target for `history.jsonl`, which may come from a run or from an untrusted source.

use firstcome_jepsen::record::history::{Event, read, write_event, write_header};
use serde_json::Value;

use crate::Reached;

/// Fuzzes the history parser: an error names an existing line, a parsed history survives a round
/// trip, and it is still valid without its last line.
pub fn history_jsonl(data: &[u8]) -> Reached {
    let lines = data.split(|byte| *byte == b'\n').count();
    let history = match read(data) {
        Ok(history) => history,
        Err(error) => {
            let text = format!("{error:#}");
            let number = text.strip_prefix("line ").and_then(|rest| rest.split(':').next());
            let number: usize =
                number.and_then(|text| text.parse().ok()).expect("an error begins with its line");
            assert!((1..=lines).contains(&number), "{text} of {lines} lines");
            return Reached::Refused;
        }
    };
    assert!(history.attempts.len() + history.faults.len() < lines.max(2));
    let text = std::str::from_utf8(data).expect("JSON is UTF-8");
    let events: Vec<Event> = text
        .lines()
        .skip(1)
        .map(|line| serde_json::from_str(line).expect("it was an event before"))
        .collect();
    let mut again = Vec::new();
    write_header(&mut again, &history.run).expect("memory is writable");
    for event in &events {
        write_event(&mut again, event).expect("memory is writable");
    }
    let reread = read(again.as_slice()).expect("what was written can be read");
    // Skips the comparison if there are floats, because parsing can change a float's last bit. The
    // harness never writes floats to a history.
    if !events.iter().any(|event| has_float(&event.value)) {
        assert_eq!(reread, history);
    }
    if let Some((beginning, _)) = text.trim_end_matches('\n').rsplit_once('\n') {
        assert!(read(beginning.as_bytes()).is_ok(), "a beginning of a history is none");
    }
    Reached::Accepted
}

fn has_float(value: &Value) -> bool {
    match value {
        Value::Number(number) => number.is_f64(),
        Value::Array(items) => items.iter().any(has_float),
        Value::Object(members) => members.values().any(has_float),
        Value::Null | Value::Bool(_) | Value::String(_) => false,
    }
}
