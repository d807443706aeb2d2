//! [`Schedules`]: messages that publish others when their time comes.
//!
//! Source: ADR-51, JetStream message scheduler.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use clock::Timestamp;
use jetstream_api::headers::{self, Rollup, parse_ttl};
use jetstream_api::schedule::Schedule;
use jetstream_api::{ApiError, ErrorCode, RetentionPolicy, StreamConfig};
use jiff::tz::TimeZone;
use store::StreamStore;
use store_format::schedule::ScheduleEntry;
use subject::overlap::filters_overlap;
use subject::subject::is_valid_publish_subject;

use super::message::{Message, parse_rollup};
use super::rounds::Rounds;
use super::schedule_scan::ScheduleScan;
use crate::header_block::{self, Fields, ScheduleFields, text};

/// How long a schedule that fires once waits for its next attempt, if its message cannot be stored.
pub(super) const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// If the wall clock is set back by more, schedules that repeat get new times.
const SET_BACK_MAX: Duration = Duration::from_secs(10);

/// When which schedule is due.
#[derive(Debug, Default)]
pub(super) struct Schedules {
    by_subject: BTreeMap<Vec<u8>, (Timestamp, u64)>,
    by_time: BTreeSet<(Timestamp, u64)>,
    subjects: BTreeMap<u64, Vec<u8>>,
    /// Whether the store knows them all.
    is_kept: bool,
    /// The subjects whose schedules the store does not know yet, if it receives them one by one.
    changed: Option<BTreeSet<Vec<u8>>>,
    /// The search for schedules that are not known yet. None fires until it has ended.
    pub(super) scan: Option<Box<ScheduleScan>>,
    /// The latest time from which a schedule may have got its next time.
    planned_at: Timestamp,
    /// After the wall clock was set back: the schedules before this sequence have got their new times.
    replanned_seq: u64,
    /// When that is repeated, because a schedule could not be read.
    replan_at: Timestamp,
    /// In the order of the messages that have ended them.
    ended: VecDeque<Ended>,
}

/// A schedule that has fired for the last time, or was cancelled or replaced, by a message that is not durable yet.
///
/// It is kept until then, because a full disk can revoke that message. The schedule would be gone without having
/// published anything.
#[derive(Debug)]
pub(super) struct Ended {
    by_seq: u64,
    schedule: ScheduleEntry,
}

impl Schedules {
    /// Adds the schedule of a subject, or replaces it.
    pub(super) fn set(&mut self, subject: &[u8], seq: u64, due_at: Timestamp) {
        self.remove_subject(subject);
        self.record_changed(subject);
        self.by_subject.insert(subject.to_vec(), (due_at, seq));
        self.by_time.insert((due_at, seq));
        self.subjects.insert(seq, subject.to_vec());
    }

    /// Lets a schedule wait, because a message that it needs cannot be read. The store reports why.
    pub(super) fn retry(&mut self, seq: u64, now: Timestamp) {
        if let Some(subject) = self.subjects.get(&seq).cloned() {
            self.put_off(&subject, now + RETRY_PAUSE);
        }
    }

    /// Sets the next time of a schedule that is there.
    pub(super) fn put_off(&mut self, subject: &[u8], due_at: Timestamp) {
        if let Some((_, seq)) = self.by_subject.get(subject).copied() {
            self.set(subject, seq, due_at);
        }
    }

    pub(super) fn remove_subject(&mut self, subject: &[u8]) {
        if let Some((due_at, seq)) = self.by_subject.remove(subject) {
            self.by_time.remove(&(due_at, seq));
            self.subjects.remove(&seq);
            self.record_changed(subject);
        }
    }

    fn record_changed(&mut self, subject: &[u8]) {
        self.is_kept = false;
        if let Some(changed) = &mut self.changed {
            changed.insert(subject.to_vec());
        }
    }

    /// Whether a subject has a schedule that is older than the message `seq`.
    fn has_before(&self, subject: &[u8], seq: u64) -> bool {
        self.by_subject.get(subject).is_some_and(|(_, own)| *own < seq)
    }

    /// Whether a message without a schedule of its own takes the place of the one on its subject. That of a client does, and that of
    /// another schedule does not.
    pub(super) fn is_cancelled_by(&self, seq: u64, subject: &[u8], fields: &ScheduleFields<'_>) -> bool {
        fields.scheduler.is_empty() && self.has_before(subject, seq)
    }

    /// Whether a message stays although no consumer needs it: with interest retention, a schedule does until it has ended.
    /// Its `headers` matter only during the search for schedules.
    pub(super) fn retains(&self, seq: u64, headers: &[u8], config: &StreamConfig) -> bool {
        let may_be_found = || self.scan.is_some() && !Fields::read(headers).schedule.pattern.is_empty();
        config.retention == RetentionPolicy::Interest && (self.subjects.contains_key(&seq) || may_be_found())
    }

    /// Returns the sequence of the next schedule whose end is durable.
    pub(super) fn pop_ended(&mut self, durable_seq: u64) -> Option<u64> {
        self.ended.pop_front_if(|ended| ended.by_seq <= durable_seq).map(|ended| ended.schedule.seq)
    }

    /// Brings back the schedules that were ended by the messages from a sequence on, which a full disk has revoked.
    pub(super) fn revoke_from(&mut self, seq: u64, now: Timestamp) {
        while let Some(Ended { schedule, .. }) = self.ended.pop_back_if(|ended| ended.by_seq >= seq) {
            if schedule.seq < seq {
                self.set(&schedule.subject, schedule.seq, schedule.due_at.max(now + RETRY_PAUSE));
            }
        }
    }

    /// Forgets the schedules of the messages below a sequence.
    pub(super) fn remove_below(&mut self, seq: u64) {
        while let Some((&first, _)) = self.subjects.first_key_value().filter(|(first, _)| **first < seq) {
            self.remove_seq(first);
        }
    }

    /// Forgets the schedule that a message is, if it is one.
    pub(super) fn remove_seq(&mut self, seq: u64) {
        if let Some(subject) = self.subjects.get(&seq).cloned() {
            self.remove_subject(&subject);
        }
    }

    /// When there is something to do, in a stream whose messages are durable up to `durable_seq`.
    pub(super) fn next_deadline(&self, durable_seq: u64, now: Timestamp) -> Option<Timestamp> {
        match &self.scan {
            Some(scan) => scan.next_deadline(durable_seq, now),
            None => self.by_time.first().map(|(due_at, _)| self.next_replan(now).map_or(*due_at, |at| at.min(*due_at))),
        }
    }

    /// Returns at most `budget` durable schedules that are due, with their times, in the order of their sequences.
    pub(super) fn due(
        &mut self,
        store: &mut dyn StreamStore,
        budget: usize,
        durable_seq: u64,
        now: Timestamp,
    ) -> Vec<(Timestamp, u64)> {
        if self.next_replan(now) == Some(now) {
            self.replan(store, budget, now);
        }
        let is_due = |(due_at, seq): &&(Timestamp, u64)| *due_at <= now && *seq <= durable_seq;
        let mut due: Vec<(Timestamp, u64)> = self.by_time.iter().filter(is_due).take(budget).copied().collect();
        due.sort_unstable_by_key(|(_, seq)| *seq);
        due
    }

    /// Whether a message is a schedule that has not ended.
    pub(super) fn contains(&self, seq: u64) -> bool {
        self.subjects.contains_key(&seq)
    }

    fn next_replan(&self, now: Timestamp) -> Option<Timestamp> {
        (self.planned_at > now + SET_BACK_MAX)
            .then(|| if self.replanned_seq > 0 { now } else { self.replan_at.max(now) })
    }

    /// Gives at most `budget` schedules the next time from `now`, if they got theirs from a clock that was ahead.
    ///
    /// A schedule that would miss only one run keeps its time: it may have had that run already.
    fn replan(&mut self, store: &mut dyn StreamStore, budget: usize, now: Timestamp) {
        let seqs: Vec<u64> = self.subjects.range(self.replanned_seq..).map(|(seq, _)| *seq).take(budget).collect();
        if self.replanned_seq == 0 {
            self.replan_at = Timestamp::EPOCH;
        }
        for seq in &seqs {
            // The store reports the failure. Without another attempt, the schedule would wait for its time in the future.
            let loaded = store.load_seq(*seq).inspect_err(|_| self.replan_at = now + RETRY_PAUSE);
            let Ok(Some(message)) = loaded else { continue };
            let Ok(Some((schedule, zone))) = read_schedule(&Fields::read(&message.headers).schedule) else { continue };
            let Ok(next) = schedule.next(now, now, &zone) else { continue };
            let is_late = |(due_at, _): &(Timestamp, u64)| schedule.next(next, now, &zone).is_ok_and(|it| it < *due_at);
            if schedule.repeats() && self.by_subject.get(&message.subject).is_some_and(is_late) {
                self.put_off(&message.subject, next);
            }
        }
        match seqs.last().filter(|_| seqs.len() == budget) {
            Some(last) => self.replanned_seq = last + 1,
            None if self.replan_at != Timestamp::EPOCH => self.replanned_seq = 0,
            None => {
                self.planned_at = now;
                self.replanned_seq = 0;
            }
        }
    }
}

/// The schedule of a message and its time zone; `None` if it has none.
pub(super) fn read_schedule(fields: &ScheduleFields<'_>) -> Result<Option<(Schedule, TimeZone)>, ApiError> {
    let zone = match fields.time_zone {
        None => TimeZone::UTC,
        Some(b"") => return Err(ErrorCode::MessageSchedulesTimeZoneInvalid.error()),
        // What Go calls the zone of the machine.
        Some(b"Local") => TimeZone::system(),
        Some(name) => TimeZone::get(text(name)).map_err(|_| ErrorCode::MessageSchedulesTimeZoneInvalid.error())?,
    };
    if fields.pattern.is_empty() {
        return Ok(None);
    }
    let schedule = Schedule::parse(text(fields.pattern), fields.time_zone.is_some())?;
    Ok(Some((schedule, zone)))
}

/// Checks the schedule that a message is, if it is one, and makes it replace the one before.
pub(super) fn check(config: &StreamConfig, message: &mut Message<'_>, now: Timestamp) -> Result<(), ApiError> {
    let fields = message.fields.schedule;
    let has_next = |(schedule, zone): (Schedule, TimeZone)| schedule.next(now, now, &zone).map(|_| ());
    let found = read_schedule(&fields).and_then(|found| found.map(has_next).transpose());
    if !config.allow_msg_schedules && !matches!(found, Ok(None)) {
        return Err(ErrorCode::MessageSchedulesDisabled.error());
    }
    if found?.is_none() {
        return Ok(());
    }
    if parse_ttl(text(fields.ttl)).is_err() {
        return Err(ErrorCode::MessageSchedulesTtlInvalid.error());
    }
    if !fields.rollup.is_empty() && fields.rollup != Rollup::Subject.as_str().as_bytes() {
        return Err(ErrorCode::MessageSchedulesRollupInvalid.error());
    }
    if !fields.ttl.is_empty() && !config.allow_msg_ttl {
        return Err(ErrorCode::MessageTtlDisabled.error());
    }
    check_subjects(config, &message.subject, &fields)?;
    match parse_rollup(message.fields.rollup) {
        Ok(None) => {
            header_block::add(message.headers.to_mut(), headers::ROLLUP, Rollup::Subject.as_str().as_bytes());
            message.fields.rollup = b"sub";
            Ok(())
        }
        Ok(Some(Rollup::Subject)) => Ok(()),
        Ok(Some(Rollup::All)) | Err(_) => Err(ErrorCode::MessageSchedulesRollupInvalid.error()),
    }
}

fn check_subjects(config: &StreamConfig, subject: &[u8], fields: &ScheduleFields<'_>) -> Result<(), ApiError> {
    let target = fields.target;
    let source = fields.source;
    let is_of_stream = |wanted: &[u8]| config.subjects.iter().any(|filter| filters_overlap(filter, wanted));
    let bad_target = || Err(ErrorCode::MessageSchedulesTargetInvalid.error());
    let bad_source = || Err(ErrorCode::MessageSchedulesSourceInvalid.error());
    if target.is_empty() || !is_valid_publish_subject(target) || target == subject {
        return bad_target();
    }
    let is_own_source = source == target || source == subject;
    if !source.is_empty() && (is_own_source || !is_valid_publish_subject(source)) {
        return bad_source();
    }
    if !is_of_stream(target) {
        return bad_target();
    }
    if !source.is_empty() && !is_of_stream(source) { bad_source() } else { Ok(()) }
}

impl Schedules {
    /// Tells the store of the schedules if they have changed, before it writes its state or a round ends. Otherwise a
    /// restart or a new leader would miss schedules, or fire them twice.
    pub(super) fn keep(&mut self, config: &StreamConfig, store: &mut dyn StreamStore, rounds: &Rounds) {
        store.set_schedules_unfinished(self.ended.front().map(|ended| ended.by_seq));
        if let Some(changed) = &mut self.changed {
            for subject in std::mem::take(changed) {
                match self.by_subject.get(&subject) {
                    Some((due_at, seq)) => store.set_schedule(&subject, *seq, *due_at),
                    None => store.remove_schedule(&subject),
                }
            }
        } else if config.allow_msg_schedules && !self.is_kept && self.scan.is_none() {
            let entry = |(subject, (due_at, seq)): (&Vec<u8>, &(Timestamp, u64))| ScheduleEntry {
                subject: subject.clone(),
                due_at: *due_at,
                seq: *seq,
            };
            store.set_schedules(self.by_subject.iter().map(entry).collect());
            self.is_kept = true;
            self.changed = rounds.are_held().then(BTreeSet::new);
        }
    }

    /// Takes the schedules that the store knows. Returns the sequence from which on messages may tell of others.
    pub(super) fn take_kept(&mut self, store: &mut dyn StreamStore, rounds: &Rounds, last_seq: u64) -> u64 {
        let known = store.schedules();
        self.planned_at = store.state().last_time;
        for entry in known.entries {
            self.set(&entry.subject, entry.seq, entry.due_at);
        }
        if rounds.are_held() && known.stamp > last_seq {
            self.changed = Some(BTreeSet::new());
        }
        known.stamp
    }

    /// Keeps what [`Schedules::record`] has returned for a new message, until that is durable.
    pub(super) fn await_durable(&mut self, ended: Vec<Ended>) {
        self.ended.extend(ended);
    }

    /// Notes the schedule that a stored message is, and what a published one says of its schedule. Returns the schedules
    /// that it ends.
    pub(super) fn record(
        &mut self,
        seq: u64,
        stored: Timestamp,
        subject: &[u8],
        fields: &ScheduleFields<'_>,
        now: Timestamp,
    ) -> Vec<Ended> {
        let before = [subject, fields.scheduler].map(|subject| Some((subject, *self.by_subject.get(subject)?)));
        self.planned_at = self.planned_at.max(now);
        if let Ok(Some((schedule, zone))) = read_schedule(fields) {
            // The times of messages never go back, so they stay ahead of a clock that was set back.
            if let Ok(due_at) = schedule.next(stored.min(now), now, &zone) {
                self.set(subject, seq, due_at);
            }
        } else if self.is_cancelled_by(seq, subject, fields) {
            self.remove_subject(subject);
        }
        if self.has_before(fields.scheduler, seq) {
            match Timestamp::parse(text(fields.next)) {
                Some(next) => self.put_off(fields.scheduler, next),
                None => self.remove_subject(fields.scheduler),
            }
        }
        let gone = before.into_iter().flatten().filter(|(_, (_, own))| !self.subjects.contains_key(own));
        let entries = gone.map(|(subject, (due_at, seq))| ScheduleEntry { subject: subject.to_vec(), due_at, seq });
        entries.map(|schedule| Ended { by_seq: seq, schedule }).collect()
    }
}
