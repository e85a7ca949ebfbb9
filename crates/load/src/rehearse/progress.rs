//! Progress on stderr: a bar for each stage on a terminal, lines otherwise, nothing with `--json`.

use std::io::IsTerminal as _;
use std::time::{Duration, Instant};

use firstcome_terminal::output;
use indicatif::{MultiProgress, ProgressBar, ProgressStyle};

use super::plan::Plan;
use super::timeline::{Stage, Timeline};

/// The interval between progress lines when stderr is not a terminal.
const LINE: Duration = Duration::from_secs(2);

pub(super) enum Progress {
    /// One progress bar for each stage. Dropping a bar removes it from the terminal.
    Bars(Vec<ProgressBar>),
    /// Prints progress as plain lines, for when stderr is not a terminal. Holds the times at which the
    /// first and the latest line were due.
    Lines(Option<(Instant, Instant)>),
    Nothing,
}

impl Progress {
    pub(super) fn new(plan: &Plan, json: bool) -> anyhow::Result<Self> {
        if json {
            return Ok(Self::Nothing);
        }
        if !std::io::stderr().is_terminal() {
            return Ok(Self::Lines(None));
        }
        let all = MultiProgress::new();
        let style =
            ProgressStyle::with_template("{prefix:>9} {pos:>6}/{len:<6} {wide_bar} {msg:>14}")?;
        let bar = |stage: &Stage| {
            let buyers =
                if *stage > Stage::Order { plan.units.min(plan.buyers) } else { plan.buyers };
            all.add(
                ProgressBar::new(buyers as u64).with_style(style.clone()).with_prefix(stage.name()),
            )
        };
        Ok(Self::Bars(Stage::all(plan).iter().map(bar).collect()))
    }

    /// Prints a line on stderr, except with `--json`. Call it only before the first [`Self::show`].
    pub(super) fn say(&self, text: &str) {
        if !matches!(self, Self::Nothing) {
            output::note(text);
        }
    }

    pub(super) fn show(&mut self, timeline: &Timeline) {
        match self {
            Self::Bars(bars) => {
                for (bar, (_, done, waiting)) in bars.iter().zip(timeline.stage_counts()) {
                    bar.set_position(done as u64);
                    bar.set_message(if waiting > 0 {
                        format!("{waiting} waiting")
                    } else {
                        String::new()
                    });
                }
            }
            Self::Lines(due) => {
                let (first, latest) = due.get_or_insert_with(|| (Instant::now(), Instant::now()));
                if latest.elapsed() >= LINE {
                    *latest = Instant::now();
                    let stage_counts = timeline.stage_counts().into_iter();
                    let done: Vec<_> = stage_counts
                        .map(|(stage, done, _)| format!("{} {done}", stage.name()))
                        .collect();
                    output::note(&format!(
                        "{:>4} s  {}",
                        first.elapsed().as_secs(),
                        done.join("  ")
                    ));
                }
            }
            Self::Nothing => {}
        }
    }
}
