//! [`History`]: what has happened to a consumer and its messages, for `doctor`. No delivery depends on it.

use std::time::Duration;

use clock::{Moment, Timestamp};
use jetstream_api::ConsumerConfig;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::history::{ConsumerHistory, RemovingLimit, Tally};
use store::ConsumerStore;
use store_format::consumer::ConsumerState;

use super::consumer_clock::ConsumerClock;
use super::info::Lookup;
use super::redelivery::Redelivery;
use super::settings::Settings;
use super::stored_state::deliveries;

/// A new consumer of a full stream misses the oldest messages until its clients have started. That is no loss.
const START_TIME: Duration = Duration::from_secs(10);
/// A shorter pause between two pull requests is within one round of a worker.
const PULL_PAUSE_MIN: Duration = Duration::from_secs(20);
/// A single pause may have been an outage, so a longer one is not yet taken for the rhythm of a worker.
const FIRST_PAUSE_SECONDS_MAX: u32 = 120;
/// The time between two samples of the size of a backlog.
const SAMPLE_PAUSE_MIN: Duration = Duration::from_secs(10);
const SAMPLE_PAUSE_MAX: Duration = Duration::from_mins(2);
/// The unacknowledged messages that a report examines. One that always fails soon becomes the oldest.
const EXAMINED_MAX: usize = 256;

/// The recent past of a consumer.
#[derive(Debug, Default)]
pub(crate) struct History {
    /// The end of the stream when the consumer was opened.
    opened_at_seq: u64,
    opened_at: Moment,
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
    /// The next delivery when a message was too large for a whole pull request.
    too_large_after: Option<u64>,
    oldest_unread: Option<OldestUnread>,
    /// The size of the backlog at two times, the earlier one first.
    backlog_samples: [Option<(Moment, u64)>; 2],
    /// The configuration before the last change.
    former_config: Option<Box<ConsumerConfig>>,
}

/// The first message for a consumer from `next_seq` on.
#[derive(Clone, Copy, Debug)]
struct OldestUnread {
    next_seq: u64,
    seq: u64,
    time: Timestamp,
    lookup: Lookup,
}

impl History {
    pub(super) fn new(opened_at_seq: u64, opened_at: Moment) -> Self {
        Self { opened_at_seq, opened_at, ..Self::default() }
    }

    /// Returns the counts, to add an event.
    fn counted(&mut self) -> &mut ConsumerHistory {
        &mut self.events.get_or_insert_default().counted
    }

    pub(super) fn record_pull(&mut self, now: Moment) {
        let pause = self.last_pull.replace(now).map_or(Duration::ZERO, |last| now.since(last));
        if pause >= PULL_PAUSE_MIN {
            let earlier = if self.pull_pauses[1] == 0 { FIRST_PAUSE_SECONDS_MAX } else { self.pull_pauses[1] };
            self.pull_pauses = [earlier, u32::try_from(pause.as_secs()).unwrap_or(u32::MAX)];
        }
    }

    /// Returns whether this has happened before, without a delivery since.
    pub(super) fn record_too_large(&mut self, consumer_seq: u64) -> bool {
        self.events.get_or_insert_default().too_large_after.replace(consumer_seq) == Some(consumer_seq)
    }

    pub(super) fn record_backlog(&mut self, pending: u64, now: Moment) {
        self.backlog_since = (pending > 0).then(|| self.backlog_since.unwrap_or(now));
        let Some(since) = self.backlog_since.filter(|since| now.since(*since) >= SAMPLE_PAUSE_MIN) else { return };
        let samples = &mut self.events.get_or_insert_default().backlog_samples;
        // A long backlog is judged over a long time, so that the batches of its workers do not matter.
        let pause = (now.since(since) / 8).clamp(SAMPLE_PAUSE_MIN, SAMPLE_PAUSE_MAX);
        if samples[1].is_none_or(|(at, _)| at < since || now.since(at) >= pause) {
            *samples = [samples[1], Some((now, pending))];
        }
    }

    /// Notes whether a pull request was refused, and with which status.
    #[inline]
    pub(super) fn record_refusal(&mut self, status: Option<&str>) {
        match (status, &mut self.events) {
            (Some(status), _) => status.clone_into(&mut self.counted().pull_refusal),
            (None, Some(events)) => events.counted.pull_refusal.clear(),
            (None, None) => {}
        }
    }

    /// Notes an update. Going back to the configuration before the last one is what two deployments do that disagree.
    pub(super) fn record_update(&mut self, old: &ConsumerConfig, new: &ConsumerConfig, now: Timestamp) {
        if old == new {
            return;
        }
        let events = self.events.get_or_insert_default();
        // An acknowledgement is late only by the wait that its delivery had, so these counts begin again.
        if old.ack_wait != new.ack_wait || old.backoff != new.backoff {
            events.counted.timeouts = Tally::default();
            events.counted.late_acks = Tally::default();
        }
        if old.max_deliver != new.max_deliver && events.counted.given_up_at == 0 {
            events.counted.given_up_at = old.max_deliver;
        }
        if events.former_config.replace(Box::new(old.clone())).is_some_and(|former| *former == *new) {
            events.counted.reverts.add(now);
        }
    }

    pub(crate) fn recreations(&self) -> Tally {
        self.events.as_ref().map(|events| events.counted.recreations).unwrap_or_default()
    }

    pub(crate) fn set_recreations(&mut self, recreations: Tally) {
        self.counted().recreations = recreations;
    }

    /// Whether the backlog from `next_seq` on is older than this leader, and no client has pulled since.
    pub(super) fn has_inherited(&self, next_seq: u64) -> bool {
        self.last_pull.is_none() && next_seq <= self.opened_at_seq
    }

    /// Returns when the next message to deliver was stored. It calls `find` only if that message may have changed, or to replace
    /// an estimate. An estimate is kept otherwise, so that its age grows.
    pub(super) fn oldest_waiting(
        &mut self,
        next_seq: u64,
        lookup: Lookup,
        store: &mut dyn store::StreamStore,
        find: impl FnOnce(&mut dyn store::StreamStore) -> Option<(u64, Timestamp)>,
    ) -> Option<Timestamp> {
        let known = &mut self.events.get_or_insert_default().oldest_unread;
        let is_usable = known.is_some_and(|it| {
            it.next_seq == next_seq && store.is_stored(it.seq) && (it.lookup == Lookup::InFiles || it.lookup == lookup)
        });
        if !is_usable {
            *known = find(store).map(|(seq, time)| OldestUnread { next_seq, seq, time, lookup });
        }
        known.map(|it| it.time)
    }

    pub(super) fn record_timeout(&mut self, now: Timestamp) {
        self.counted().timeouts.add(now);
    }

    /// Notes a message that has left the stream before a consumer that was `created` then could deliver it.
    pub(super) fn record_removed_unread(
        &mut self,
        seq: u64,
        created: Timestamp,
        now: Timestamp,
        limit: Option<(&str, u64)>,
    ) {
        let is_starting = seq <= self.opened_at_seq && now.since(created) < START_TIME;
        if is_starting {
            return;
        }
        let counted = self.counted();
        counted.removed_unread.add(now);
        let Some((setting, value)) = limit else { return };
        counted.removed_by.take_if(|known| known.setting != setting || known.value != value);
        let new = || RemovingLimit { setting: setting.to_owned(), value, removed: Tally::default() };
        counted.removed_by.get_or_insert_with(new).removed.add(now);
    }

    pub(super) fn record_progress(&mut self, now: Timestamp) {
        self.counted().last_progress = Some(now);
    }

    pub(super) fn record_given_up(&mut self, now: Timestamp) {
        self.counted().given_up.add(now);
        self.counted().given_up_at = 0;
    }

    pub(super) fn record_dead_letter(&mut self, now: Timestamp) {
        self.counted().dead_letters.add(now);
    }

    /// Notes whether an acknowledgement is late. Due before it takes effect.
    #[inline]
    pub(super) fn record_ack_time(
        &mut self,
        ack: &AckSubject<'_>,
        store: &dyn ConsumerStore,
        settings: &Settings,
        clock: &ConsumerClock,
        now: Moment,
    ) {
        let Some(events) = &mut self.events else { return };
        let counted = &mut events.counted;
        let state = store.state();
        let wall = clock.to_wall(now);
        counted.acks += u64::from(counted.late_acks.count > 0);
        // Without timeouts, it is a client that sends both a NAK and an acknowledgement.
        if counted.timeouts.age(wall).is_none() {
            return;
        }
        let wait = settings.wait_after(ack.delivered.saturating_sub(1));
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

    /// Returns the recent past. At `max_ack_pending`, this visits all pending messages.
    pub(super) fn report(
        &self,
        state: &ConsumerState,
        has_backlog: bool,
        redelivery: &Redelivery,
        settings: &Settings,
        clock: &ConsumerClock,
        now: Moment,
    ) -> ConsumerHistory {
        let Self { last_pull, pull_pauses, backlog_since, events, .. } = self;
        let mut history = ConsumerHistory {
            since: Some(clock.to_wall(self.opened_at)),
            last_pull: last_pull.map(|at| clock.to_wall(at)),
            pull_interval: Duration::from_secs(pull_pauses[0].min(pull_pauses[1]).into()).into(),
            backlog_since: backlog_since.filter(|_| has_backlog).map(|at| clock.to_wall(at)),
            ..events.as_ref().map(|events| events.counted.clone()).unwrap_or_default()
        };
        let sample = events.as_ref().and_then(|events| events.backlog_samples[0]);
        if let Some((at, pending)) =
            sample.filter(|(at, _)| has_backlog && backlog_since.is_some_and(|since| since <= *at))
        {
            history.earlier_pending = pending;
            history.earlier_at = Some(clock.to_wall(at));
        }
        // Those requests are accepted, and end when their turn comes.
        let too_large_after = events.as_ref().and_then(|events| events.too_large_after);
        if too_large_after.is_some_and(|seq| seq > state.delivered.consumer_seq) && history.pull_refusal.is_empty() {
            "409 Message Size Exceeds MaxBytes".clone_into(&mut history.pull_refusal);
        }
        for (seq, pending) in state.pending.iter().take(EXAMINED_MAX).filter(|(seq, _)| !state.is_dying(**seq)) {
            history.last_delivery = history.last_delivery.max(Some(pending.delivered_at));
            if deliveries(state, *seq) > history.most_deliveries {
                history.most_delivered_seq = *seq;
                history.most_deliveries = deliveries(state, *seq);
            }
        }
        if settings.ack_pending_max.is_none_or(|max| state.pending.len() < max) {
            return history;
        }
        for (seq, pending) in &state.pending {
            // A long delay moves the time of the delivery into the future, which a new leader sees too.
            let delivered = clock.to_moment(pending.delivered_at);
            let wait = || settings.wait_after(deliveries(state, *seq) - 1);
            let noted = redelivery.delay_end(*seq);
            let Some(due) = noted.or_else(|| (delivered > now).then(|| delivered + wait())) else { continue };
            let left = due.since(now).into();
            history.delayed_for = if history.delayed == 0 { left } else { history.delayed_for.min(left) };
            history.delayed += 1;
        }
        history
    }
}
