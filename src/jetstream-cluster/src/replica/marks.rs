//! [`Marks`]: when a replica makes a mark, and the compaction of the log that follows.
//!
//! A stream in memory has nothing to write, so each of its marks is durable at once.

use std::time::Duration;

use clock::Moment;
use jetstream_api::StorageType;
use raft_group::{Bug, Mark, Participant, RaftGroup, Retention};
use store::MarkOutcome;

use super::output::{Job, Work};
use crate::{Applied, EntryId, Group, LocalFault};

/// After so many bytes of entries, a replica checks whether a mark is due, and one in memory compacts its log.
pub(super) const CHECK_BYTES: u64 = 1 << 20;
/// The pause after a mark that could not be written.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// How long erased messages stay in a leader's log for a member that lags and is not catching up from a mark.
const ERASURE_WAIT: Duration = Duration::from_secs(5);

/// The marks of one replica.
#[derive(Debug, Default)]
pub(super) struct Marks {
    /// The last one that is durable.
    latest: Option<Box<Mark>>,
    /// The one that is being written.
    making: Option<Box<(Mark, Retention)>>,
    /// How many were started. The outcome of an earlier one is ignored.
    started: u64,
    wanted: Option<Retention>,
    /// Whether blocks were found damaged or were repaired since the last one was started.
    is_outdated: bool,
    /// The mark from which a new group begins, until it is durable.
    beginning: Option<Box<Mark>>,
    retry_at: Option<Moment>,
    erasure: Erasure,
}

/// The steps by which erased messages leave the log.
#[derive(Clone, Copy, Debug, Default)]
struct Erasure {
    /// Whether some were erased since the last durable mark.
    awaits_mark: bool,
    /// Since when a durable mark is after them, and the log waits for members.
    marked_at: Option<Moment>,
    /// Whether the log was compacted since, so that its files are to be rewritten.
    is_compacted: bool,
}

impl Marks {
    /// Continues from a mark that was found or installed. One that is being written is abandoned.
    pub(super) fn reset(&mut self, latest: Option<Mark>) {
        *self = Self { latest: latest.map(Box::new), started: self.started, erasure: self.erasure, ..Self::default() };
    }

    pub(super) fn latest(&self) -> Option<&Mark> {
        self.latest.as_deref()
    }

    /// Asks for a mark as soon as one can be made.
    pub(super) fn want(&mut self, retention: Retention) {
        if self.wanted != Some(Retention::Nothing) {
            self.wanted = Some(retention);
        }
    }

    /// Asks for a mark unless one is being written.
    pub(super) fn want_one(&mut self) {
        if self.making.is_none() {
            self.want(Retention::ForMembers);
        }
    }

    /// Asks for another mark, also if the last one is at the same entry: the blocks have changed.
    pub(super) fn want_anew(&mut self) {
        self.is_outdated = true;
        self.want(Retention::ForMembers);
    }

    /// Notes that the log has the bytes of erased messages before the next mark.
    pub(super) fn note_erased(&mut self) {
        self.erasure.awaits_mark = true;
    }

    /// Whether the log was compacted after an erasure since the last call.
    pub(super) fn take_erased(&mut self) -> bool {
        std::mem::take(&mut self.erasure.is_compacted)
    }

    /// Makes the present state the beginning of a new group. Its mark follows one that is being written.
    pub(super) fn begin(&mut self, applied: &mut Applied, mark: Mark) {
        applied.rebase(EntryId { index: mark.point.index, term: mark.point.term });
        (self.latest, self.beginning, self.wanted) = (None, Some(Box::new(mark)), Some(Retention::Nothing));
    }

    /// Starts the mark that is wanted. The participant has no outputs left, and may have new ones afterwards.
    pub(super) fn start(
        &mut self,
        applied: &mut Applied,
        participant: &mut Participant,
        now: Moment,
    ) -> Result<Option<Work>, LocalFault> {
        self.retry_at.take_if(|at| *at <= now);
        self.review_erasure(participant, now);
        let Some(retention) = self.wanted.filter(|_| self.making.is_none() && self.retry_at.is_none()) else {
            return Ok(None);
        };
        let Some(mark) = self.beginning.as_deref().cloned().or_else(|| present(applied, participant)) else {
            return Ok(None);
        };
        self.wanted = None;
        self.erasure.awaits_mark |= applied.take_erasures();
        let is_same = !std::mem::take(&mut self.is_outdated) && self.latest.as_deref() == Some(&mark);
        if applied.config().storage == StorageType::Memory || is_same {
            self.handle_durable(participant, mark, retention, now);
            return Ok(None);
        }
        match applied.start_mark(&Group::of(&mark), now) {
            Ok(Some(request)) => {
                if Bug::CompactsBeforeMarkIsDurable.is_on() {
                    participant.handle_mark_durable(&mark, retention);
                }
                (self.making, self.started) = (Some(Box::new((mark, retention))), self.started + 1);
                Ok(Some(Work(Job::Mark(self.started, Box::new(request)))))
            }
            Ok(None) => {
                self.retry(retention, now);
                Ok(None)
            }
            Err(fault) => Err(fault),
        }
    }

    /// Takes the outcome of a mark.
    ///
    /// # Errors
    /// It was not written. The last one still counts, and another attempt follows.
    pub(super) fn handle_outcome(
        &mut self,
        (applied, participant): (&mut Applied, &mut Participant),
        (number, outcome): (u64, MarkOutcome),
        now: Moment,
    ) -> Result<(), LocalFault> {
        let Some((mark, retention)) = self.making.take_if(|_| number == self.started).map(|it| *it) else {
            return Ok(());
        };
        applied.handle_marked(outcome).inspect_err(|_| self.retry(retention, now))?;
        self.handle_durable(participant, mark, retention, now);
        Ok(())
    }

    fn handle_durable(&mut self, participant: &mut Participant, mark: Mark, retention: Retention, now: Moment) {
        participant.handle_mark_durable(&mark, retention);
        self.beginning.take_if(|beginning| **beginning == mark);
        self.latest = Some(Box::new(mark));
        if std::mem::take(&mut self.erasure.awaits_mark) {
            self.erasure.marked_at.get_or_insert(now);
        }
        self.review_erasure(participant, now);
    }

    /// Compacts the log up to the last mark after an erasure, unless that would cost a member a transfer.
    fn review_erasure(&mut self, participant: &mut Participant, now: Moment) {
        let (Some(marked_at), Some(mark)) = (self.erasure.marked_at, &self.latest) else { return };
        let group = participant.group();
        // The group is ticked while a member lags.
        if group.is_some_and(RaftGroup::is_log_claimed) {
            self.erasure.marked_at = Some(now);
        } else if now >= marked_at + ERASURE_WAIT || !group.is_some_and(|it| it.is_entry_needed(mark.point.index)) {
            participant.handle_mark_durable(mark, Retention::Nothing);
            (self.erasure.marked_at, self.erasure.is_compacted) = (None, true);
        }
    }

    fn retry(&mut self, retention: Retention, now: Moment) {
        self.want(retention);
        self.retry_at = Some(now + RETRY_PAUSE);
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        self.retry_at
    }
}

/// Returns the mark of the applied state; `None` within a round, and while the replica is not a member of a group.
pub(super) fn present(applied: &mut Applied, participant: &Participant) -> Option<Mark> {
    participant.group()?.mark().filter(|mark| applied.settles_at(mark))
}
