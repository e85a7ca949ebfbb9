//! Renders the rehearsal's report as one self-contained HTML file without scripts.
//!
//! Each stage of the purchase has a cumulative flow diagram, and all diagrams share one time axis. The
//! upper curve counts the buyers who have entered the stage, and the lower curve those who have
//! completed it. The band between them is the queue.

use maud::{DOCTYPE, Html, html};

use super::plan::{counted, real};
use super::report::{COLUMNS, Report};
use super::shares;
use super::timeline::{Stage, Summary};

const STYLE: &str = include_str!("chart.css");

/// The position and size of one stage's plot, in SVG units.
const LEFT: f64 = 110.0;
const WIDTH: f64 = 770.0;
const HEIGHT: f64 = 52.0;
/// The vertical distance from the top of one plot to the top of the next.
const ROW: f64 = 64.0;
/// Room above the first plot, and below the last.
const MARGIN: f64 = 22.0;
/// The number of points in each curve, regardless of the number of buyers.
const POINTS: u32 = 385;

pub(super) fn page(report: &Report) -> String {
    let (verdict, class) =
        if report.is_ok() { ("All checks passed", "ok") } else { ("A check failed", "failed") };
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { "Rehearsal: " (report.title()) }
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body {
                h1 { "Rehearsal" }
                p { (report.title()) ". " strong class=(class) { (verdict) "." } }
                @for (place, finding) in report.findings.iter().enumerate() {
                    p.finding.bottleneck[place == 0] {
                        strong {
                            (if place == 0 { "Bottleneck: " } else { "Also slow: " })
                            (finding.stage.name()) ". "
                        }
                        (finding.explanation) " " (finding.advice)
                    }
                }
                @for advice in report.further_advice() { p.finding { (advice) } }
                @if let Some((heading, rows)) = report.who_won() {
                    h2 { (heading) }
                    div.wide {
                        table {
                            tr { @for column in shares::COLUMNS { th { (column) } } }
                            @for row in rows { tr { @for cell in row { td { (cell) } } } }
                        }
                    }
                }
                h2 { "Buyers at each stage" }
                p.legend {
                    span.key.waiting {} "waiting" span.key.waiting.bottleneck {} "waiting at the bottleneck"
                    span.key.done {} "done"
                }
                div.wide { (flow(report)) }
                h2 { "Rates and waiting times" }
                div.wide {
                    table {
                        tr { @for column in COLUMNS { th { (column) } } }
                        @for row in report.rows() { tr { @for cell in row { td { (cell) } } } }
                    }
                }
                dl { @for (label, text) in report.totals() { dt { (label) } dd { (text) } } }
                h2 { "Checks" }
                dl {
                    @for check in &report.checks {
                        @if check.ok { dt.ok { "ok" } } @else { dt.failed { "FAILED" } }
                        dd {
                            (check.claim)
                            @for violation in &check.violations { div.failed { (violation) } }
                        }
                    }
                }
            }
        }
    };
    page.into_string()
}

/// Draws an SVG chart of how many buyers were waiting and done at each stage over time.
fn flow(report: &Report) -> Html {
    let stages = report.stages();
    let last = |stage: &Summary| {
        // Buyers who gave up have no completion time, so estimate it from the longest wait.
        let gave_up = stage.entered_at.first().map(|first| first + stage.wait_seconds.max);
        stage
            .done_at
            .last()
            .into_iter()
            .chain(stage.entered_at.last())
            .copied()
            .chain(gave_up)
            .fold(0.0, f64::max)
    };
    let end = stages.iter().map(last).fold(0.01, f64::max) * 1.02;
    let x = |seconds: f64| format!("{:.1}", LEFT + WIDTH * seconds / end);
    let bottom = MARGIN + ROW * real(stages.len()) - (ROW - HEIGHT);
    let step = tick_step(end);
    let ticks = (0..).map(|tick| f64::from(tick) * step).take_while(|at| *at <= end);
    let opening = stages.iter().skip(1).find(|stage| stage.stage == Stage::Order);
    let bottleneck = report.findings.first().map(|finding| finding.stage);
    html! {
        svg viewBox=(format!("0 0 {} {}", LEFT + WIDTH + MARGIN, bottom + MARGIN)) role="img"
            aria-label="Buyers waiting and done at each stage, over time. The table below has the figures." {
            @for at in ticks {
                line.grid x1=(x(at)) x2=(x(at)) y1=(MARGIN) y2=(bottom) {}
                text.faint x=(x(at)) y=(bottom + 17.0) text-anchor="middle" {
                    ((at * 1000.0).round() / 1000.0) " s"
                }
            }
            @for (row, stage) in stages.iter().enumerate() {
                g transform=(format!("translate(0 {})", MARGIN + ROW * real(row))) {
                    text.name x="0" y="24" { (stage.stage.name()) }
                    text.faint x="0" y="41" { (counted(stage.buyers, "buyer")) }
                    polygon.waiting.bottleneck[bottleneck == Some(stage.stage)]
                        points=(area(&stage.entered_at, stage.buyers, end)) {}
                    polygon.done points=(area(&stage.done_at, stage.buyers, end)) {}
                    line.grid x1=(LEFT) x2=(LEFT + WIDTH) y1=(HEIGHT) y2=(HEIGHT) {}
                }
            }
            @if let Some(at) = opening.and_then(|stage| stage.entered_at.first()) {
                line.opening x1=(x(*at)) x2=(x(*at)) y1=(MARGIN - 4.0) y2=(bottom) {}
                text.faint x=(x(*at)) y="12" text-anchor="middle" { "opening" }
            }
        }
    }
}

/// Returns the SVG polygon points for the cumulative count of the sorted `times`. The full height
/// stands for `buyers`, and the full width for `end` seconds.
fn area(times: &[f64], buyers: usize, end: f64) -> String {
    let point = |point| {
        let share = f64::from(point) / f64::from(POINTS);
        let count = times.partition_point(|at| *at <= share * end);
        let y = HEIGHT * (1.0 - real(count) / real(buyers.max(1)));
        format!("{:.0},{y:.1}", LEFT + WIDTH * share)
    };
    let curve: Vec<_> = (0..=POINTS).map(point).collect();
    format!("{LEFT},{HEIGHT} {} {},{HEIGHT}", curve.join(" "), LEFT + WIDTH)
}

/// Returns the spacing of the axis ticks: 1, 2 or 5 times a power of ten, so that at most ten steps
/// reach `end`.
fn tick_step(end: f64) -> f64 {
    let power = 10_f64.powf((end / 10.0).log10().floor());
    let steps = [1.0, 2.0, 5.0].map(|factor| factor * power);
    steps.into_iter().find(|step| end / step <= 10.0).unwrap_or(10.0 * power)
}
