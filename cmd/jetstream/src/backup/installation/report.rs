//! What became of each stream of an installation.

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::findings::wrapped;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, View, escaped};
use cmd_base::quantity::counted;
use serde::Serialize;

/// The result of a stream whose backup, restore or comparison has ended with an error.
pub(super) const FAILED: &str = "failed";
/// The result of a stream that differs from its backup.
pub(super) const DIFFERENT: &str = "different";

#[derive(Debug, Serialize)]
pub(super) struct Report {
    #[serde(skip)]
    pub(super) title: &'static str,
    pub(super) streams: Vec<Row>,
    /// What the backup lacks.
    pub(super) missing: Vec<String>,
}

#[derive(Debug, Default, Serialize)]
pub(super) struct Row {
    pub(super) account: String,
    pub(super) stream: String,
    /// `written`, `unchanged`, `planned`, `skipped`, `equal`, `different` or `failed`.
    pub(super) result: &'static str,
    pub(super) messages: u64,
    pub(super) consumers: u64,
    /// Errors, differences, and what was not compared.
    pub(super) notes: Vec<String>,
    /// The keys and subjects that `--until` leaves without a value.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) emptied: Vec<String>,
}

impl Report {
    /// Prints the report, and fails unless it is complete and has no failure or difference.
    pub(super) fn finish(mut self, invocation: &mut Invocation) -> Result<(), CommandError> {
        self.streams.sort_by(|a, b| (&a.account, &a.stream).cmp(&(&b.account, &b.stream)));
        invocation.output.show(&self)?;
        let with = |result| self.streams.iter().filter(|row| row.result == result).count();
        let failed = with(FAILED);
        let different = with(DIFFERENT);
        let all = counted(self.streams.len() as u64, "stream");
        let partial = if failed < self.streams.len() { CommandErrorKind::Partial } else { CommandErrorKind::Failed };
        let (kind, text) = match (failed, different) {
            (0, 0) if self.missing.is_empty() => return Ok(()),
            (0, 0) => (partial, "the backup is not complete".to_owned()),
            (0, _) => (CommandErrorKind::Findings, format!("differences in {different} of {all}")),
            _ => (partial, format!("{failed} of {all} failed")),
        };
        Err(CommandError::message(kind, text))
    }
}

impl View for Report {
    fn view(&self) -> Vec<Block> {
        let table = Columns::of(&self.streams)
            .text("Account", |row| &row.account)
            .text("Stream", |row| &row.stream)
            .text("Result", |row| row.result)
            .count("Messages", |row| row.messages)
            .count("Consumers", |row| row.consumers)
            .titled(self.title);
        let mut notes = String::new();
        for Row { account, stream, notes: own, .. } in &self.streams {
            notes.extend(own.iter().map(|note| wrapped("- ", &escaped(&format!("{account} > {stream}: {note}")))));
        }
        notes.extend(self.missing.iter().map(|text| wrapped("Not in the backup: ", &escaped(text))));
        let table = if self.streams.is_empty() { Block::sentence("No streams") } else { table };
        std::iter::once(table).chain((!notes.is_empty()).then_some(Block::Text(notes))).collect()
    }
}
