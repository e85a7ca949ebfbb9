//! Counts the responses of the background clients that run during the purchases.

use std::collections::BTreeMap;

use serde_json::{Value, json};

/// The responses that the readers received.
#[derive(Default)]
pub(super) struct Reads {
    /// Responses by status and code.
    pub(super) answers: BTreeMap<String, u64>,
    /// Requests without a response.
    pub(super) lost: u64,
    pub(super) seconds: f64,
}

impl Reads {
    /// Successful reads per second.
    #[expect(clippy::cast_precision_loss, reason = "a rounded figure for display")]
    pub(super) fn rate(&self) -> f64 {
        let read: u64 = self.succeeded().map(|(_, count)| *count).sum();
        (read as f64 / self.seconds).round()
    }

    /// Responses that were not successful.
    pub(super) fn failed(&self) -> u64 {
        let all: u64 = self.answers.values().sum();
        let read: u64 = self.succeeded().map(|(_, count)| *count).sum();
        all - read
    }

    fn succeeded(&self) -> impl Iterator<Item = (&String, &u64)> {
        self.answers.iter().filter(|(label, _)| label.starts_with('2'))
    }

    /// The reads as JSON.
    pub(super) fn to_json(&self) -> Value {
        json!({
            "per_second": self.rate(), "answers": self.answers, "lost": self.lost,
            "seconds": self.seconds,
        })
    }
}
