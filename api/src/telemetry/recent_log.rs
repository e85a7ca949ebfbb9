//! The last lines of this process's log, kept for `GET /v1/cluster/dump`.

use std::collections::VecDeque;

use parking_lot::Mutex;

const LINES_MAX: usize = 1000;
const LINE_BYTES_MAX: usize = 2048;

/// The most recent log lines. A global, because the logger that writes them is global too.
static LINES: Mutex<VecDeque<String>> = Mutex::new(VecDeque::new());

/// Keeps a line of the log, and forgets the oldest one if there are too many.
pub fn keep_log_line(line: &str) {
    let line = line[..line.floor_char_boundary(LINE_BYTES_MAX)].to_owned();
    let mut lines = LINES.lock();
    if lines.len() == LINES_MAX {
        lines.pop_front();
    }
    lines.push_back(line);
}

/// Returns a copy of the recent log lines kept in memory, oldest first.
pub(crate) fn lines() -> Vec<String> {
    LINES.lock().iter().cloned().collect()
}
