//! What the commands print.

use client::redact_servers;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, Fields, View};
use cmd_base::quantity::counted;
use jetstream_api::StreamInfo;
use serde::Serialize;

use crate::rules::plan::Plan;
use crate::rules::state::{Phase, State};
use crate::rules::stream::{self, Method};
use crate::side::Side;

/// How many streams or consumers a loss names for people.
const NAMES_MAX: usize = 8;

impl View for Plan {
    fn view(&self) -> Vec<Block> {
        let mut text = "What is lost or changed:\n".to_owned();
        for loss in &self.losses {
            text.push_str(&format!("  - {}\n", loss.text));
            if let Some(shown) = loss.affected.chunks(NAMES_MAX).next() {
                let more = loss.affected.len() - shown.len();
                let rest = if more > 0 { format!(", and {more} more") } else { String::new() };
                text.push_str(&format!("    {}{rest}\n", shown.join(", ")));
            }
        }
        let table = Columns::of(&self.streams)
            .text("Stream", |row| &row.name)
            .text("Method", |row| row.method.text())
            .count("Messages", |row| row.messages)
            .bytes("Size", |row| row.bytes)
            .count("Consumers", |row| row.consumers)
            .untitled();
        let pause = format!("Estimated pause for publishers: {}", seconds(self.estimated_pause_ms));
        vec![Block::Text(text), table, Block::sentence(pause)]
    }
}

/// Prints a plan before the command that follows it asks or acts.
pub(crate) fn remark_plan(invocation: &Invocation, plan: &Plan) {
    invocation.remark_lines(&plan.view().iter().map(Block::plain).collect::<String>());
}

fn seconds(millis: u64) -> String {
    format!("{}.{:02} s", millis / 1000, millis % 1000 / 10)
}

/// Where a command has left a migration.
#[derive(Debug, Serialize)]
pub(crate) struct Outcome {
    pub(crate) phase: Phase,
    pub(crate) streams: u64,
    /// From the fence until the target accepted publishes, if this command has done both.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) pause_ms: Option<u64>,
}

impl View for Outcome {
    fn view(&self) -> Vec<Block> {
        let pause =
            self.pause_ms.map(|pause| format!("; publishers paused for {}", seconds(pause))).unwrap_or_default();
        vec![Block::sentence(format!("{}: {}{pause}", counted(self.streams, "stream"), phase_text(self.phase)))]
    }
}

fn phase_text(phase: Phase) -> &'static str {
    match phase {
        Phase::Clearing => "the old streams are being deleted",
        Phase::Copying => "the source serves, and the target follows",
        Phase::Fencing => "the source is being fenced",
        Phase::Committed => "committed; the target is being activated",
        Phase::Active => "the target serves",
        Phase::Finished => "finished; the target serves",
        Phase::Abandoned => "given up; the source serves",
    }
}

/// How far a migration is.
#[derive(Debug, Serialize)]
pub(crate) struct Status {
    from: String,
    to: String,
    phase: Phase,
    is_rollback: bool,
    /// Whether a command works on it.
    is_running: bool,
    /// Why the streams are not listed.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
    streams: Vec<StreamStatus>,
}

#[derive(Debug, Serialize)]
struct StreamStatus {
    name: String,
    method: Method,
    source_seq: u64,
    target_seq: u64,
    /// Sequences that the target has not reached.
    lag: u64,
    /// How many more messages than the source the target has, before the commit.
    surplus: u64,
    note: String,
}

impl Status {
    pub(crate) fn new(state: &State, is_running: bool) -> Self {
        let from = redact_servers(&state.from);
        let to = redact_servers(&state.to);
        let is_rollback = state.replaced.is_some();
        Self { from, to, phase: state.phase, is_rollback, is_running, error: None, streams: Vec::new() }
    }

    pub(crate) fn fail(&mut self, error: &CommandError) {
        self.error = Some(error.summary());
    }

    pub(crate) async fn add_streams(
        &mut self,
        source: &Side,
        target: &Side,
        state: &State,
    ) -> Result<(), CommandError> {
        let copies = target.streams().await?;
        let streams = source.streams().await?;
        let is_committed = [Phase::Committed, Phase::Active, Phase::Finished].contains(&state.phase);
        let none = StreamInfo::default();
        for info in &streams {
            let name = &info.config.name;
            let copy = copies.iter().find(|copy| copy.config.name == *name).unwrap_or(&none);
            let refusal = copy.mirror.as_ref().and_then(|mirror| mirror.error.as_ref());
            let note = match (state.streams.get(name), refusal) {
                (None, _) if is_committed => "created on the source after the cutover",
                (Some(saved), _) if is_committed && saved.has_strays(info) => {
                    "the source has stored messages since the cutover"
                }
                _ if is_committed && stream::is_writable(&info.config) => "the fence was lifted",
                _ if is_committed && stream::mark(&copy.config, &state.id).is_some() => "not active on the target",
                _ if is_committed => "",
                _ if stream::is_parked(&info.config) => "fenced",
                (_, Some(refusal)) => &refusal.description,
                (None, None) => "new",
                (Some(saved), None) if !saved.is(info) => "created again",
                (Some(saved), None) if !saved.is_unchanged(info) => "configuration changed",
                (Some(_), None) => "",
            };
            let source_seq = info.state.last_seq;
            let target_seq = copy.state.last_seq;
            self.streams.push(StreamStatus {
                name: name.clone(),
                method: Method::of(info, &streams, &target.facts),
                source_seq,
                target_seq,
                lag: source_seq.saturating_sub(target_seq),
                surplus: if is_committed { 0 } else { copy.state.messages.saturating_sub(info.state.messages) },
                note: note.to_owned(),
            });
        }
        Ok(())
    }
}

impl View for Status {
    fn view(&self) -> Vec<Block> {
        let fields = Fields::titled(if self.is_rollback { "Rollback" } else { "Migration" })
            .row("Source", &self.from)
            .row("Target", &self.to)
            .row("State", phase_text(self.phase))
            .row("Command", if self.is_running { "running" } else { "none is running" });
        let table = Columns::of(&self.streams)
            .text("Stream", |row| &row.name)
            .text("Method", |row| row.method.text())
            .count("Source", |row| row.source_seq)
            .minor()
            .count("Target", |row| row.target_seq)
            .minor()
            .count("Lag", |row| row.lag)
            .count("Surplus", |row| row.surplus)
            .text("Note", |row| &row.note)
            .untitled();
        [Block::Fields(fields)].into_iter().chain((!self.streams.is_empty()).then_some(table)).collect()
    }
}
