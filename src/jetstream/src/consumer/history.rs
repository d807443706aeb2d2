//! [`History`]: what has happened to a consumer and its messages, for `doctor`. No delivery depends on it.

use std::collections::BTreeMap;
use std::time::Duration;

use clock::{Moment, Timestamp};
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::history::{ConsumerHistory, Tally};

use super::Consumer;
use crate::environment::StreamContext;

/// A new consumer of a full stream misses the oldest messages until its clients have started. That is no loss.
const START_TIME: Duration = Duration::from_secs(10);
/// A shorter pause between two pull requests is within one round of a worker.
const PULL_PAUSE_MIN: Duration = Duration::from_secs(20);
/// Delays that have ended are removed when there are this many more than twice the pending messages.
const DELAYS_KEPT: usize = 64;

/// The recent past of a consumer.
#[derive(Debug, Default)]
pub(super) struct History {
    /// The end of the stream when the consumer was opened.
    opened_at_seq: u64,
    last_pull: Option<Moment>,
    /// The last two long pauses between pull requests, in seconds.
    pull_pauses: [u32; 2],
    backlog_since: Option<Moment>,
    /// Most consumers never need it.
    events: Option<Box<Events>>,
}

#[derive(Debug, Default)]
struct Events {
    counted: ConsumerHistory,
    /// When the delays of NAKs end, by stream sequence.
    delays: BTreeMap<u64, Moment>,
    /// The last delivery when a message was too large for a whole pull request.
    too_large_after: Option<u64>,
}

impl History {
    pub(super) fn new(opened_at_seq: u64) -> Self {
        Self { opened_at_seq, ..Self::default() }
    }

    /// Returns the counts, to add an event.
    pub(super) fn counted(&mut self) -> &mut ConsumerHistory {
        &mut self.events.get_or_insert_default().counted
    }

    pub(super) fn record_pull(&mut self, now: Moment) {
        let pause = self.last_pull.replace(now).map_or(Duration::ZERO, |last| now.since(last));
        if pause >= PULL_PAUSE_MIN {
            self.pull_pauses = [self.pull_pauses[1], u32::try_from(pause.as_secs()).unwrap_or(u32::MAX)];
        }
    }

    /// Returns whether this has happened before, without a delivery since.
    pub(super) fn record_too_large(&mut self, consumer_seq: u64) -> bool {
        self.events.get_or_insert_default().too_large_after.replace(consumer_seq) == Some(consumer_seq)
    }

    pub(super) fn record_backlog(&mut self, has_backlog: bool, now: Moment) {
        self.backlog_since = has_backlog.then(|| self.backlog_since.unwrap_or(now));
    }

    /// Notes that the wait for a message is over: either a timeout, or the delay of a NAK.
    pub(super) fn record_overdue(&mut self, seq: u64, now: Timestamp) {
        let events = self.events.get_or_insert_default();
        if events.delays.remove(&seq).is_none() {
            events.counted.timeouts.add(now);
        }
    }
}

impl Consumer {
    /// Notes a message that has left the stream without a request. Due before [`Consumer::handle_removed`].
    pub(crate) fn record_removed(&mut self, seq: u64, subject: &[u8], now: Timestamp) {
        let is_unread = || {
            self.cursor.is_ahead(seq)
                || self.keys.as_ref().is_some_and(|keys| {
                    keys.is_unfinished(seq, subject) && !self.store.state().pending.contains_key(&seq)
                })
        };
        let is_starting = || seq <= self.history.opened_at_seq && now.since(self.created) < START_TIME;
        if (self.redelivery.contains(seq) || is_unread() && self.settings.matches(subject)) && !is_starting() {
            self.history.counted().removed_unread.add(now);
        }
    }

    pub(super) fn record_delay(&mut self, seq: u64, due: Moment) {
        let (delays, pending) = (&mut self.history.events.get_or_insert_default().delays, &self.store.state().pending);
        delays.insert(seq, due);
        if delays.len() > 2 * pending.len() + DELAYS_KEPT {
            delays.retain(|seq, _| pending.contains_key(seq));
        }
    }

    /// Notes whether an acknowledgement is late. Due before it takes effect.
    pub(super) fn record_ack_time(&mut self, ack: &AckSubject<'_>, now: Moment) {
        let Some(events) = &mut self.history.events else { return };
        let (counted, state, wall) = (&mut events.counted, self.store.state(), self.clock.to_wall(now));
        counted.acks += u64::from(counted.late_acks.count > 0);
        // Without timeouts, it is a client that sends both a NAK and an acknowledgement.
        if counted.timeouts.age(wall).is_none() {
            return;
        }
        let wait = self.settings.wait_after(ack.delivered.saturating_sub(1));
        let redelivered = state.redelivered.get(&ack.stream_seq).copied().unwrap_or(0);
        let later_deliveries = u32::try_from((1 + redelivered).saturating_sub(ack.delivered)).unwrap_or(u32::MAX);
        let since_last = state.pending.get(&ack.stream_seq).map_or(Duration::ZERO, |it| wall.since(it.delivered_at));
        let took = wait.saturating_mul(later_deliveries).saturating_add(since_last);
        if took < wait {
            return;
        }
        // The count begins again, so that a good hour hides no bad minute.
        if counted.late_acks.age(wall).is_none() || !counted.has_many_late_acks() {
            counted.late_acks = Tally::default();
            counted.acks = 1;
            counted.slowest_ack = took.into();
        }
        counted.late_acks.add(wall);
        counted.slowest_ack = counted.slowest_ack.max(took.into());
    }

    /// Returns its recent past. At `max_ack_pending`, this visits all pending messages.
    pub fn history(&mut self, context: &StreamContext<'_>) -> ConsumerHistory {
        let now = self.read_time(context);
        let History { last_pull, pull_pauses, backlog_since, events, .. } = &self.history;
        let mut history = ConsumerHistory {
            last_pull: last_pull.map(|at| self.clock.to_wall(at)),
            pull_interval: Duration::from_secs(pull_pauses[0].min(pull_pauses[1]).into()).into(),
            backlog_since: backlog_since.filter(|_| self.num_pending() > 0).map(|at| self.clock.to_wall(at)),
            ..events.as_ref().map(|events| events.counted.clone()).unwrap_or_default()
        };
        let state = self.store.state();
        if self.settings.ack_pending_max.is_none_or(|max| state.pending.len() < max) {
            return history;
        }
        for (seq, pending) in &state.pending {
            // A long delay moves the time of the delivery into the future, which a new leader sees too.
            let delivered = self.clock.to_moment(pending.delivered_at);
            let wait = || self.settings.wait_after(self.deliveries(*seq) - 1);
            let noted = events.as_ref().and_then(|events| events.delays.get(seq).copied());
            let Some(due) = noted.or_else(|| (delivered > now).then(|| delivered + wait())) else { continue };
            let left = due.since(now).into();
            history.delayed_for = if history.delayed == 0 { left } else { history.delayed_for.min(left) };
            history.delayed += 1;
        }
        history
    }
}
