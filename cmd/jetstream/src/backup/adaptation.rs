//! [`Adaptation`]: how a backup is changed on its way to the server. The tool does that, so it works with every server.
//!
//! With `until`, a stream can end before the `opt_start_seq` of a consumer. That becomes the sequence of the stream's next
//! message.

use std::collections::BTreeMap;
use std::io::Write;
use std::ops::ControlFlow;

use clock::{Clock, Timestamp};
use cmd_store::backup::BucketRename;
use jetstream_api::switches::dead_letter;
use jetstream_api::{RetentionPolicy, StreamConfig};
use serde_json::Value;
use store::{StoredMessage, header_value};
use store_backup::reader::Backup;
use store_backup::{
    BackupItem, BackupWriter, Contents, ItemVisitor, SourcePosition, Sourcing, corrected_state, count_message,
    without_origin_identity,
};
use store_inspect::contents::Totals;

/// What one pass over the messages finds.
#[derive(Clone, Debug, Default)]
pub(super) struct Survey {
    /// Later messages are left out.
    until: Option<Timestamp>,
    pub(super) kept: Totals,
    pub(super) left_out: u64,
    pub(super) first_subject: Option<String>,
    /// The sequence before the messages that are left out at the end.
    cut_seq: Option<u64>,
    /// The number of those messages.
    cut_msgs: u64,
    sources: BTreeMap<String, SourcedMessages>,
    /// Only with `until`, and only for a stream in which messages replace each other.
    subjects: Option<BTreeMap<Vec<u8>, SubjectMessages>>,
}

/// The messages of one subject.
#[derive(Clone, Copy, Debug, Default)]
struct SubjectMessages {
    has_kept: bool,
    left_out: u64,
    has_rollup: bool,
}

/// The messages from one source.
#[derive(Clone, Debug, Default)]
struct SourcedMessages {
    /// The sequence of the last one that is kept, and the position after it.
    newest: Option<(u64, SourcePosition)>,
    /// The position before those that are left out.
    cut: Option<SourcePosition>,
    last_time: Timestamp,
}

impl Survey {
    pub(super) fn until(until: Option<Timestamp>) -> Self {
        Self { until, ..Self::default() }
    }

    /// Also finds the subjects for [`Survey::emptied`].
    pub(super) fn by_subject(self) -> Self {
        Self { subjects: self.until.map(|_| BTreeMap::new()), ..self }
    }

    /// Returns the subjects that `until` leaves without a message, although they may have had one then: the backup has only later ones,
    /// and those have filled their history or purged it.
    pub(super) fn emptied(&mut self, history_max: Option<u64>) -> Vec<String> {
        let is_emptied =
            |it: &SubjectMessages| !it.has_kept && (it.has_rollup || history_max.is_some_and(|max| it.left_out >= max));
        // If all earlier sequences are in the backup, nothing was replaced.
        let subjects = self.subjects.take().filter(|_| self.cut_seq.is_some_and(|seq| seq > self.kept.msgs));
        let emptied = subjects.into_iter().flatten().filter(|(_, messages)| is_emptied(messages));
        emptied.map(|(subject, _)| String::from_utf8_lossy(&subject).into_owned()).collect()
    }

    pub(super) fn observe(&mut self, item: &BackupItem) {
        let BackupItem::Message(message) = item else { return };
        self.first_subject.get_or_insert_with(|| String::from_utf8_lossy(&message.subject).into_owned());
        let is_kept = self.keeps(message);
        if is_kept {
            count_message(&mut self.kept, message);
            self.cut_seq = None;
            self.cut_msgs = 0;
        } else {
            self.left_out += 1;
            self.cut_msgs += 1;
            self.cut_seq.get_or_insert(message.seq - 1);
        }
        if let Some(subjects) = &mut self.subjects {
            let own = subjects.entry(message.subject.clone()).or_default();
            own.has_kept |= is_kept;
            own.left_out += u64::from(!is_kept);
            own.has_rollup |= header_value(&message.headers, jetstream_api::headers::ROLLUP).is_some();
        }
        let Some((name, position)) = SourcePosition::of(&message.headers) else { return };
        let source = self.sources.entry(name).or_default();
        source.last_time = message.timestamp;
        if is_kept {
            source.newest = Some((message.seq, position));
            source.cut = None;
        } else {
            source.cut.get_or_insert(position.previous());
        }
    }

    fn keeps(&self, message: &StoredMessage) -> bool {
        let Some(until) = self.until else { return true };
        // The job was in its queue at that time, but the backup has it only here.
        let job_time = || Timestamp::parse(str::from_utf8(header_value(&message.headers, dead_letter::TIME)?).ok()?);
        message.timestamp <= until || job_time().is_some_and(|time| time <= until)
    }
}

/// The default changes nothing.
#[derive(Clone, Debug, Default)]
pub(super) struct Adaptation {
    pub(super) survey: Survey,
    pub(super) last_seq: u64,
    /// Whether anything changes.
    pub(super) is_needed: bool,
    rename: Option<BucketRename>,
    saved_state: Value,
    /// The figures of all saved messages.
    saved: Totals,
    consumers: usize,
    sourcing: Sourcing,
    /// The messages whose headers lose the identity of their origin.
    without_identity: Vec<u64>,
}

impl Adaptation {
    /// `sources` are the names of the configured ones. Headers can also name those of a stream that this one copies.
    pub(super) fn new(survey: Survey, contents: &Contents, sources: &[String], rename: Option<BucketRename>) -> Self {
        let mut sourcing = Sourcing::of_state(&contents.state).unwrap_or_default();
        for (name, messages) in &survey.sources {
            let recorded = sourcing.sources.get(name);
            let position = messages.cut.as_ref().or(recorded).or(messages.newest.as_ref().map(|(_, it)| it));
            if let Some(position) = position.filter(|_| recorded.is_some() || sources.contains(name)).cloned() {
                sourcing.sources.insert(name.clone(), position);
            }
        }
        Self {
            last_seq: survey.cut_seq.unwrap_or(contents.last_seq()),
            is_needed: survey.left_out > 0 || rename.is_some(),
            saved_state: contents.state.clone(),
            saved: contents.found,
            consumers: contents.consumers.values().filter(|it| rename.is_none() || BucketRename::keeps(it)).count(),
            without_identity: Vec::new(),
            survey,
            rename,
            sourcing,
        }
    }

    /// Counts the jobs that may have been in a queue at the time `until`, and had left it when the backup began at `saved_at`.
    ///
    /// A backup does not say when a job was finished, so each sequence counts that it lacks before the cut.
    pub(super) fn finished_jobs(&self, config: &StreamConfig, saved_at: Option<Timestamp>) -> u64 {
        let Survey { until: Some(until), kept, left_out, cut_msgs, .. } = &self.survey else { return 0 };
        if config.retention == RetentionPolicy::Limits || saved_at.is_some_and(|saved_at| saved_at <= *until) {
            return 0;
        }
        let sequences = self.last_seq.saturating_sub(config.first_seq.saturating_sub(1));
        sequences.saturating_sub(kept.msgs + left_out - cut_msgs)
    }

    /// Returns the position of a source, unless that is in an earlier stream of the origin's name.
    ///
    /// Not every backup has the identity of its stream. But if all messages of the origin are newer than the last sourced
    /// one, the source can start over without repeating any.
    pub(super) fn position_in(&self, source: &str, origin: &Self) -> Option<u64> {
        let SourcePosition { seq, identity } = self.sourcing.sources.get(source)?;
        let sourced_at = self.survey.sources.get(source).map(|messages| messages.last_time);
        let would_repeat = origin.saved.msgs > 0 && sourced_at.is_some_and(|time| origin.saved.first_time <= time);
        (identity.is_empty() || *identity == origin.sourcing.identity || would_repeat).then_some(*seq)
    }

    /// Whether the backups record that a source has read another stream than `origin`, or an earlier life of it.
    pub(super) fn has_read_another(&self, source: &str, origin: &Self) -> bool {
        let identity = &origin.sourcing.identity;
        !identity.is_empty() && self.sourcing.sources.get(source).is_some_and(|it| it.identity != *identity)
    }

    /// Lets a source continue in its restored origin, which has a new identity.
    pub(super) fn continue_source(&mut self, source: &str) {
        let Some(position) = self.sourcing.sources.get_mut(source) else { return };
        self.is_needed |= !std::mem::take(&mut position.identity).is_empty();
        // nats-server takes the position from this message.
        let newest = self.survey.sources.get(source).and_then(|messages| messages.newest.as_ref());
        if let Some((seq, _)) = newest.filter(|(_, it)| !it.identity.is_empty() && it.seq <= position.seq) {
            self.without_identity.push(*seq);
            self.is_needed = true;
        }
    }

    /// Whether the backup says which stream it was made of, so that nats-rs can recognise its readers.
    pub(super) fn has_identity(&self) -> bool {
        !self.sourcing.identity.is_empty()
    }

    /// Keeps the sequences up to this one from being used again.
    pub(super) fn raise_last_seq(&mut self, seq: u64) {
        self.is_needed |= seq > self.last_seq;
        self.last_seq = self.last_seq.max(seq);
    }

    /// Returns the sequence of the last saved message, also if that is left out.
    pub(super) fn last_saved_seq(&self) -> u64 {
        self.saved.last_seq
    }

    pub(super) fn state(&self) -> Value {
        corrected_state(&self.saved_state, &self.survey.kept, self.last_seq, self.consumers)
    }

    /// Writes the changed backup in the newer form.
    pub(super) fn write(&self, backup: &Backup, out: impl Write) -> store::Result<()> {
        let mut state = self.state();
        self.sourcing.add_to(&mut state);
        let now = Clock::real().wall();
        let mut writer = BackupWriter::begin(out, state.to_string().as_bytes(), now)?;
        self.items(backup, &mut |item| writer.put_item(item, now).map(ControlFlow::Continue))?;
        writer.finish().map(drop)
    }

    /// Visits the changed consumers and messages.
    pub(super) fn items(&self, backup: &Backup, visit: &mut ItemVisitor<'_>) -> store::Result<()> {
        backup.items(&mut |mut item| {
            match (&mut item, self.survey.cut_seq) {
                (BackupItem::Message(message), Some(cut_seq)) if message.seq > cut_seq => {
                    return Ok(ControlFlow::Break(()));
                }
                (BackupItem::Message(message), _) if !self.survey.keeps(message) => {
                    return Ok(ControlFlow::Continue(()));
                }
                (BackupItem::Message(message), _) if self.without_identity.contains(&message.seq) => {
                    message.headers = without_origin_identity(&message.headers).into_owned();
                }
                (BackupItem::Consumer { json, .. }, Some(cut_seq)) => {
                    let mut consumer = serde_json::from_slice(json).unwrap_or_default();
                    end_consumer_at(&mut consumer, cut_seq);
                    *json = consumer.to_string().into_bytes();
                }
                _ => {}
            }
            let item = if let Some(rename) = &self.rename { rename.change(item) } else { Some(item) };
            item.map_or(Ok(ControlFlow::Continue(())), &mut *visit)
        })
    }
}

/// Takes a consumer back to `last_seq` if it is beyond. It would skip the new messages that get those sequences.
fn end_consumer_at(consumer: &mut Value, last_seq: u64) {
    let limits = [
        ("/state/delivered/stream_seq", last_seq),
        ("/state/ack_floor/stream_seq", last_seq),
        ("/config/opt_start_seq", last_seq + 1),
    ];
    for (pointer, max) in limits {
        if let Some(seq) = consumer.pointer_mut(pointer).filter(|seq| seq.as_u64() > Some(max)) {
            *seq = max.into();
        }
    }
    for pointer in ["/state/pending", "/state/redelivered"] {
        if let Some(by_seq) = consumer.pointer_mut(pointer).and_then(Value::as_object_mut) {
            by_seq.retain(|seq, _| seq.parse().is_ok_and(|seq: u64| seq <= last_seq));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queue_lacks_the_jobs_that_may_have_been_finished_after_the_time() {
        use RetentionPolicy::{Interest, Limits, WorkQueue};
        // Each message was stored at the time of its sequence.
        for (retention, first_seq, saved, until, saved_at, expected) in [
            (WorkQueue, 0, &[1, 2, 3, 4, 5, 6][..], 4, 9, 0),
            (WorkQueue, 0, &[1, 2, 3, 4, 6], 3, 9, 0),
            (WorkQueue, 0, &[3, 4, 5, 6], 4, 9, 2),
            (WorkQueue, 3, &[3, 4, 5, 6], 4, 9, 0),
            (Interest, 0, &[1, 4], 7, 9, 4),
            (WorkQueue, 0, &[], 7, 9, 6),
            (WorkQueue, 0, &[3, 4, 5, 6], 9, 9, 0),
            (Limits, 0, &[3, 4, 5, 6], 4, 9, 0),
        ] {
            let mut survey = Survey::until(Some(Timestamp::from_nanos(until)));
            for &seq in saved {
                let timestamp = Timestamp::from_nanos(seq.try_into().unwrap());
                survey.observe(&BackupItem::Message(StoredMessage { seq, timestamp, ..StoredMessage::default() }));
            }
            let mut contents = Contents::default();
            contents.listed = Some(Totals { last_seq: 6, ..Totals::default() });
            let config = StreamConfig { retention, first_seq, ..StreamConfig::default() };
            let adaptation = Adaptation::new(survey, &contents, &[], None);
            let found = adaptation.finished_jobs(&config, Some(Timestamp::from_nanos(saved_at)));
            assert_eq!(found, expected, "{retention:?} with {saved:?} until {until}");
        }
    }
}
