//! The generated sections of `tests/bench/README.md`. Each can come from a run of its own.

use super::tables::{bytes, cells};
use super::{Comparison, Results, rounded};
use crate::js::BESIDE_ORDINARY;
use crate::summary::median;

/// A table between the markers with its name.
pub(super) struct Section {
    pub(super) name: &'static str,
    head: &'static str,
    /// The scenario of each line, its first cell, and what the other cells show.
    lines: &'static [(&'static str, &'static str, Figure)],
}

#[derive(Clone, Copy)]
enum Figure {
    Rate,
    Cpu,
    PeakMemory,
    /// A line for each server, without ratios, because their rates differ.
    Latency,
    BesideOrdinary,
}

const COMPARISON: &str = "| Load | Figure | nats-rs | nats-server | Ratio |\n|---|---|--:|--:|--:|";

pub(super) const SECTIONS: &[Section] = &[
    Section {
        name: "latency",
        head: "| Syncs | Server | Messages a second | p50 | p99 | p99.9 |\n|---|---|--:|--:|--:|--:|",
        lines: &[
            ("latency.safe", "only nats-rs, as by default", Figure::Latency),
            ("latency.file", "neither server", Figure::Latency),
            ("latency.always", "both servers", Figure::Latency),
        ],
    },
    Section {
        name: "costs",
        head: COMPARISON,
        lines: &[
            ("daily.pub50.streams50", "50 waiting publishers, 50 streams", Figure::Rate),
            ("daily.pub50.streams50", "the same", Figure::Cpu),
            ("daily.ordered", "an ordered consumer that replays a stream in files", Figure::Rate),
            ("daily.ordered", "the same", Figure::PeakMemory),
            ("js.consumers500.safe", "creating consumers one after the other", Figure::Rate),
            ("mem.start.js", "a fresh server with JetStream", Figure::PeakMemory),
        ],
    },
    Section {
        name: "stop",
        head: COMPARISON,
        lines: &[("js.streams10000.stop", "a clean stop with new, unsynced streams on tmpfs", Figure::Cpu)],
    },
    Section {
        name: "keyed",
        head: "| Load | Messages a second | Divided by an ordinary consumer of nats-rs | In the worst round |\n\
               |---|--:|--:|--:|",
        lines: &[
            ("js.keyed", "one server", Figure::BesideOrdinary),
            ("cl.r3.keyed", "three replicas", Figure::BesideOrdinary),
        ],
    },
    Section {
        name: "partitions",
        head: COMPARISON,
        lines: &[
            ("js.keyed.slow", "workers continue beside a slow message", Figure::Rate),
            ("js.keyed.blocking", "a worker fetches nothing while it has a slow message", Figure::Rate),
        ],
    },
];

impl Section {
    pub(super) fn has(&self, scenario: &str) -> bool {
        self.lines.iter().any(|&(name, _, _)| name == scenario)
    }

    /// Returns the setting and the table.
    pub(super) fn text(&self, results: &Results) -> Result<String, String> {
        let Results { setting, rounds, scale, .. } = results;
        let command = format!("bench --manual {} --rounds {rounds} --scale {scale}", self.name);
        let mut lines = vec![format!("This is one run of {setting}, with `{command}`.\n"), self.head.to_owned()];
        for &(scenario, text, figure) in self.lines {
            let Comparison { ours, go } = results.of(scenario)?;
            let missing = || format!("the results lack a figure of {scenario}");
            let mut add = |rest: String| lines.push(format!("| {text} (`{scenario}`) | {rest} |"));
            match figure {
                Figure::Rate => add(format!("rate, 1/s | {}", cells(ours.rate, go.rate, rounded, ours.rate < go.rate))),
                Figure::Cpu => add(format!("CPU time | {}", costs(ours.cpu_micros, go.cpu_micros, time))),
                Figure::PeakMemory => {
                    add(format!("peak memory | {}", costs(ours.rss_peak_bytes, go.rss_peak_bytes, bytes)));
                }
                Figure::Latency => {
                    for (server, side) in [("nats-rs", ours), ("nats-server", go)] {
                        let percentiles = side.latency.ok_or_else(missing)?.map(time).join(" | ");
                        add(format!("{server} | {} | {percentiles}", rounded(side.rate)));
                    }
                }
                Figure::BesideOrdinary => {
                    let times = results.named(scenario, BESIDE_ORDINARY);
                    let worst = times.iter().copied().fold(0.0, f64::max);
                    let middle = median(times).ok_or_else(missing)?;
                    add(format!("{} | {:.2} | {:.2}", rounded(ours.rate), 1.0 / middle, 1.0 / worst));
                }
            }
        }
        Ok(lines.join("\n") + "\n")
    }
}

fn costs(ours: f64, go: f64, show: fn(f64) -> String) -> String {
    cells(ours, go, show, ours > go)
}

fn time(micros: f64) -> String {
    match micros {
        1e6.. => format!("{} s", rounded(micros / 1e6)),
        1e3.. => format!("{} ms", rounded(micros / 1e3)),
        _ => format!("{} µs", rounded(micros)),
    }
}
