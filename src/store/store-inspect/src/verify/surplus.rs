//! Subjects with more messages than `max_msgs_per_subject` allows.
//!
//! A kill leaves a few, whose tombstones were not written yet. Release 0.5.0 could also leave them in a running stream.

use hashbrown::HashMap;
use serde_json::Value;
use store_scan::contents::StreamContents;

use super::Check;
use crate::finding::{Finding, FindingKind, Severity};

/// The live messages of each subject, by its hash.
#[derive(Debug, Default)]
pub(super) struct Surplus {
    /// `None` if the stream removes no message for that limit.
    max: Option<u64>,
    counts: HashMap<u64, u64>,
    msgs: u64,
    subjects: u64,
}

impl Surplus {
    pub(super) fn new(config: Option<&Value>) -> Self {
        let removes = |config: &&Value| config["discard"] != "new" || config["discard_new_per_subject"] != true;
        let max = config.filter(removes).and_then(|config| config["max_msgs_per_subject"].as_u64());
        Self { max: max.filter(|max| *max > 0), ..Self::default() }
    }

    /// Takes the next live message.
    pub(super) fn note(&mut self, subject_hash: u64) {
        let Some(max) = self.max else { return };
        let count = self.counts.entry(subject_hash).or_default();
        *count += 1;
        self.msgs += u64::from(*count > max);
        self.subjects += u64::from(*count - 1 == max);
    }

    /// Takes the counts of an index that fits, in place of the messages.
    pub(super) fn note_index(&mut self, contents: &StreamContents) {
        let Some((max, index)) = self.max.zip(contents.index().filter(|_| contents.index_fits())) else { return };
        index.subjects.for_each(|subject| {
            self.msgs += subject.total.saturating_sub(max);
            self.subjects += u64::from(subject.total > max);
        });
    }
}

impl Check<'_> {
    pub(super) fn surplus(&mut self) {
        let Surplus { max: Some(max), msgs: msgs @ 1.., subjects, .. } = std::mem::take(&mut self.surplus) else {
            return;
        };
        let counted = |count, noun| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
        let text = format!(
            "{} too many on {}; max_msgs_per_subject is {max}",
            counted(msgs, "message"),
            counted(subjects, "subject")
        );
        let finding = Finding::new(Severity::Note, FindingKind::SubjectSurplus, &self.place("msgs"), text)
            .effect("exports and backups of this store include replaced values, and those of deleted keys")
            .next("start the server, which removes them and logs their number");
        self.add(finding);
    }
}
