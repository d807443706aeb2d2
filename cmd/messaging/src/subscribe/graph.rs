//! Messages per second, as a chart on a terminal and as lines elsewhere.

use std::collections::BTreeMap;

use cmd_base::error::CommandError;
use cmd_base::graph::Charts;
use cmd_base::invocation::Invocation;
use cmd_base::live;
use serde::Serialize;

use super::Incoming;

/// Subjects that have room on a terminal.
const SUBJECTS_MAX: usize = 4;

/// Counts of the current second, by subscription.
pub(super) struct Graph {
    subjects: Vec<String>,
    counts: Vec<u64>,
    charts: Charts,
    is_begun: bool,
}

/// One second for programs.
#[derive(Debug, Serialize)]
struct Second<'a> {
    time: String,
    /// Messages by what was subscribed to.
    messages: BTreeMap<&'a str, u64>,
}

impl Graph {
    pub(super) fn new(subjects: &[String]) -> Result<Self, CommandError> {
        if subjects.len() > SUBJECTS_MAX {
            return Err(CommandError::usage(format!("--graph draws at most {SUBJECTS_MAX} subjects")));
        }
        // The messages of a whole stream are one chart.
        let subjects = if subjects.is_empty() { vec![">".to_owned()] } else { subjects.to_vec() };
        let labels: Vec<&str> = subjects.iter().map(String::as_str).collect();
        let charts = Charts::new("Messages per second", &labels);
        Ok(Self { counts: vec![0; subjects.len()], charts, subjects, is_begun: false })
    }

    /// Counts one message.
    pub(super) fn count(&mut self, next: &Incoming) {
        if let Some(count) = next.subscription.and_then(|index| self.counts.get_mut(index)) {
            *count += 1;
        }
    }

    /// Shows a second that has passed.
    pub(super) fn draw(&mut self, invocation: &mut Invocation) -> Result<(), CommandError> {
        // The first turn comes at once.
        if !std::mem::replace(&mut self.is_begun, true) {
            return Ok(());
        }
        let counts = std::mem::replace(&mut self.counts, vec![0; self.subjects.len()]);
        if live::is_drawn(invocation) {
            #[allow(clippy::cast_precision_loss, reason = "charts are coarse")]
            let samples: Vec<f64> = counts.iter().map(|count| *count as f64).collect();
            self.charts.push(&samples);
            live::draw(&self.charts, invocation)?;
        } else {
            let messages: BTreeMap<&str, u64> = self.subjects.iter().map(String::as_str).zip(counts).collect();
            let second = Second { time: clock::Clock::real().wall().to_string(), messages };
            let told = |(subject, count): (&&str, &u64)| format!("{subject}: {count}/s");
            let line = || second.messages.iter().map(told).collect::<Vec<_>>().join(", ");
            invocation.output.record(&second, |_| format!("[{}] {}\n", second.time, line()))?;
        }
        Ok(invocation.output.flush()?)
    }
}
