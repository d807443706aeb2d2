//! [`Releases`]: removes messages that no consumer needs, and that no acknowledgement will release, in steps.
//!
//! After the deletion of a consumer, a *pass* checks every message. The store notes that before the consumer goes, and until the
//! last removal is durable, so a start or a new leader repeats an unfinished pass. A consumer that is created meanwhile gets the
//! messages that the pass has not reached, as with nats-server.
//!
//! A release that fails is repeated. In a replicated stream, the same note covers it, because a new leader knows nothing else of it.
//!
//! If the disk has no room for the note, the pass runs before the consumer goes, and other API requests of the account may wait
//! for it. After a kill meanwhile, the consumer may still exist without its older messages.

use std::collections::BTreeSet;

use clock::Moment;
use jetstream_api::RetentionPolicy;
use jetstream_api::request::PurgeRequest;
use store::Position;

use super::Stream;
use crate::environment::StreamContext;
use crate::step_pace::{RETRY_PAUSE, STEP_PAUSE};

/// How many messages are checked in one step. Each KiB counts as another message.
pub(super) const RELEASE_STEP: u64 = 2048;

#[derive(Debug, Default)]
pub(super) struct Releases {
    /// Messages that could not be read or removed.
    pub(super) unread: BTreeSet<u64>,
    /// Where the search for messages that consumers are done with continues, see [`Stream::remove_settled`].
    pub(super) settled_from: Option<u64>,
    /// The removals of the last step.
    pub(super) last_step: Position,
    pass: Pass,
    is_noted: bool,
    next_at: Moment,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Pass {
    #[default]
    Idle,
    Running(Progress),
    /// A pass has ended, and the next step begins another.
    Due,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Progress {
    /// Where the pass continues.
    from: u64,
    /// Its last sequence, or publishers could keep it from ending.
    to: Option<u64>,
    /// Whether another pass follows. If each deletion began this one again, it might never reach the end.
    repeats: bool,
}

impl Releases {
    pub(super) fn deadline(&self) -> Option<Moment> {
        (self.is_noted || self.has_pass() || self.has_failed()).then_some(self.next_at)
    }

    fn has_failed(&self) -> bool {
        !self.unread.is_empty() || self.settled_from.is_some()
    }

    fn has_pass(&self) -> bool {
        matches!(self.pass, Pass::Running(_))
    }

    fn begin_pass(&mut self, to: u64) {
        if let Pass::Running(progress) = &mut self.pass
            && progress.from > 1
        {
            progress.repeats = true;
        } else {
            self.pass = Pass::Running(Progress { from: 1, to: Some(to), repeats: false });
        }
    }

    /// Has all messages from this one on checked later, because it could not be read.
    pub(super) fn continue_at(&mut self, seq: u64) {
        self.pass = Pass::Running(match self.pass {
            Pass::Running(progress) => Progress { from: progress.from.min(seq), to: None, ..progress },
            Pass::Idle => Progress { from: seq, to: None, repeats: false },
            Pass::Due => Progress { from: seq, to: None, repeats: true },
        });
    }
}

impl Stream {
    /// Has the store note releases that have failed. Due before the acknowledgements that caused them can become durable.
    ///
    /// A stream with one replica notes only a pass. Each start removes what consumers are done with, and a needless pass would also
    /// take the messages of a consumer whose files are missing.
    pub(super) fn note_failed_releases(&mut self) {
        let has_pass = self.consumers.long_work.as_ref().is_some_and(|work| work.releases.has_pass());
        if has_pass || self.rounds.are_held() {
            self.note_unfinished_releases();
        }
    }

    /// Has the store note whatever is left, for a leader that continues it.
    pub(super) fn note_unfinished_releases(&mut self) {
        let Some(work) = &mut self.consumers.long_work else { return };
        let releases = &mut work.releases;
        if !releases.is_noted && (releases.has_failed() || releases.has_pass()) {
            releases.is_noted = self.store.set_releasing(true);
        }
    }

    /// Whether a pass takes more than a step.
    pub(super) fn is_release_pass_long(&self) -> bool {
        let state = || self.store.state();
        self.consumers.decide_by_interest(&self.config) && state().msgs + state().bytes / 4096 > RELEASE_STEP
    }

    /// Has the store note a long pass. Returns whether it has.
    pub(super) fn note_release_pass(&mut self) -> bool {
        let is_noted = self.is_release_pass_long() && (self.is_releasing() || self.store.set_releasing(true));
        if is_noted {
            self.consumers.releases().is_noted = true;
        }
        is_noted
    }

    /// Begins the pass for a deletion that is noted.
    ///
    /// Without consumers, all messages go at once, as with nats-server. Applications delete and create their consumer to skip a backlog.
    pub(super) fn begin_release_pass(&mut self, context: &mut StreamContext<'_>) {
        // If the purge fails, the pass removes the messages or reports why it cannot.
        if self.consumers.set.len() == 0
            && !self.config.allow_msg_schedules
            && let Ok(purged) = self.purge_part(&PurgeRequest::default(), false, context)
        {
            self.consumers.releases().last_step = purged.position;
        }
        self.consumers.releases().begin_pass(self.last.seq);
    }

    /// [`Stream::handle_removed`] is due afterwards.
    pub(super) fn take_release_step(&mut self, now: Moment) {
        let mut has_failed = !self.release_unread() || self.store.obstacle().or(self.store.failure()).is_some();
        let last_step = self.consumers.releases().last_step;
        // Otherwise the steps would fill the log or the buffer, and messages would wait for all of them.
        if self.is_durable(last_step) {
            if let Some(from) = self.consumers.releases().settled_from.take() {
                has_failed |= !self.release_settled(from, RELEASE_STEP);
                self.consumers.releases().last_step = self.store.assigned();
                self.removed = self.removed.max(self.store.assigned());
            } else {
                has_failed |= !self.continue_release_pass();
            }
        }
        self.consumers.releases().next_at = now + if has_failed { RETRY_PAUSE } else { STEP_PAUSE };
    }

    /// Returns false if a message still cannot be read or removed.
    fn release_unread(&mut self) -> bool {
        for _ in 0..RELEASE_STEP {
            let Some(seq) = self.consumers.releases().unread.pop_first() else { break };
            self.release(seq);
            if self.consumers.releases().unread.contains(&seq) {
                return false;
            }
            // The note stays until this is durable.
            self.consumers.releases().last_step = self.store.assigned();
            self.removed = self.removed.max(self.store.assigned());
        }
        true
    }

    /// Returns false if a message cannot be read.
    fn continue_release_pass(&mut self) -> bool {
        let releases = self.consumers.releases();
        let Pass::Running(mut progress) = releases.pass else {
            if releases.pass == Pass::Due {
                releases.begin_pass(self.last.seq);
            } else if !releases.has_failed()
                && !self.consumers().any(crate::is_discarded)
                && std::mem::take(&mut self.consumers.releases().is_noted)
            {
                // A note that stays only costs another pass after the next start.
                self.store.set_releasing(false);
            }
            return true;
        };
        // The pass ends with this step, unless messages are left or a failure calls `continue_at`.
        releases.pass = if progress.repeats { Pass::Due } else { Pass::Idle };
        let before = self.store.assigned();
        let (next_seq, has_more) = self.release_unneeded(progress.from, RELEASE_STEP);
        self.rounds.has_stepped |= has_more;
        let releases = self.consumers.releases();
        if self.store.assigned() != before {
            releases.last_step = self.store.assigned();
            self.removed = self.removed.max(releases.last_step);
        }
        let has_read = !releases.has_pass();
        if let Pass::Running(after_failure) = releases.pass {
            progress = after_failure;
        }
        if has_more && progress.to.is_none_or(|to| next_seq <= to) {
            releases.pass = Pass::Running(Progress { from: next_seq, ..progress });
        }
        has_read
    }

    /// Whether the messages of a deleted consumer are still being removed.
    pub fn is_releasing(&self) -> bool {
        self.consumers.long_work.as_ref().is_some_and(|work| work.releases.is_noted)
    }

    /// Repeats a pass that a stop, or a change of the leader or of the replicas, has interrupted. The stream must have all its consumers.
    pub fn resume_releasing(&mut self) {
        let retention = self.config.retention;
        if retention == RetentionPolicy::Limits || self.consumers.has_absent() || !self.store.is_releasing() {
            return;
        }
        // The note may be that of a stream with one replica, which the other replicas do not have yet.
        self.store.set_releasing(true);
        let releases = self.consumers.releases();
        releases.is_noted = true;
        if retention == RetentionPolicy::Interest {
            releases.begin_pass(self.last.seq);
        } else {
            releases.settled_from = Some(1);
        }
    }
}
