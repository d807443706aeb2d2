//! [`Shortfalls`]: what a command that reads messages did not get, printed after all that it did get.

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::{counted, listed, one_line};
use cmd_base::shell;
use store_inspect::finding::sequence_text;
use store_inspect::runs::Runs;
use store_inspect::shortfall::{DamageWatch, Shortfall};

use super::in_use;
use super::place::Place;

#[derive(Debug, Default)]
pub(crate) struct Shortfalls {
    notes: Vec<String>,
    damage: Vec<String>,
    /// The first store with damage.
    store_dir: Option<String>,
}

impl Place {
    pub(crate) fn is_in_use(&self) -> bool {
        !in_use::survey(&self.root).holders.is_empty()
    }
}

impl Shortfalls {
    /// Adds what a reader of a stream has missed, and returns that.
    pub(crate) fn watch(&mut self, place: &Place, stream: &str, watch: DamageWatch<'_>) -> Shortfall {
        let shortfall = watch.finish(|| place.is_in_use());
        self.add(place, stream, &shortfall);
        shortfall
    }

    pub(crate) fn add(&mut self, place: &Place, stream: &str, shortfall: &Shortfall) {
        let Shortfall { lost, is_upper_bound, damaged_blocks, unreadable, unexplained, recorded, .. } = shortfall;
        let stream = one_line(stream);
        let messages =
            |seqs: &Runs| format!("{} ({})", counted(seqs.count(), "message"), sequence_text(&seqs.to_vec()));
        if !lost.is_empty() {
            let unless = if *is_upper_bound { ", unless deleted before" } else { "" };
            self.damage.push(format!("{stream} is damaged: {} cannot be read{unless}", messages(lost)));
        }
        if !damaged_blocks.is_empty() {
            let blocks = listed(damaged_blocks.iter().map(u64::to_string));
            self.damage.push(format!("{stream} has damaged bytes without a known message, in block {blocks}"));
        }
        self.damage
            .extend(unreadable.iter().map(|reason| format!("{stream} has a block that cannot be read: {reason}")));
        if let Some(reason) = &shortfall.record_failure {
            self.damage.push(format!("{stream} has lost messages earlier, and their list cannot be read: {reason}"));
        }
        if shortfall.has_damage() {
            self.store_dir.get_or_insert_with(|| place.root.store_dir.display().to_string());
        }
        if !recorded.is_empty() {
            self.notes.push(format!("{stream} has lost {} earlier", messages(recorded)));
        }
        if !unexplained.is_empty() {
            self.notes.push(format!(
                "{stream} has no records of {}: they were removed, or a file is missing",
                messages(unexplained)
            ));
        }
        if shortfall.has_unfinished_end {
            self.notes.push(format!("{stream} ends with a write that has not finished"));
        }
    }

    /// Prints the notes, and fails with the status of findings if there is damage.
    pub(crate) fn finish(self, invocation: &Invocation) -> Result<(), CommandError> {
        for note in &self.notes {
            invocation.remark(&format!("note: {note}"));
        }
        let Some(store_dir) = self.store_dir else { return Ok(()) };
        let error = CommandError::message(CommandErrorKind::Findings, self.damage.join("; "));
        let error = error.hint("the result has only the messages that could be read; keep the store");
        Err(error.hint_command("show the damage", shell::Command::new(["store", "verify", "--notes"]).name(&store_dir)))
    }
}
