//! What a consumer reports.

use jetstream_api::clients::ClientCounts;
use jetstream_api::history::ConsumerHistory;
use jetstream_api::pending::PendingMessage;
use jetstream_api::{ConsumerInfo, Nanos, SequenceInfo};
use store::{Searched, StoredMessage};

use super::Consumer;
use super::clients::ClientOrigin;
use super::push::is_bound;
use super::stored_state::deliveries;
use super::switches::INFO_STEPS;
use super::upstream::Upstream;
use crate::environment::StreamContext;

/// Where a report looks for the time of the oldest waiting message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lookup {
    InFiles,
    /// A message that is not in memory gets a later time, by which it had been stored.
    InMemory,
}

impl Consumer {
    /// The end of the stream when the consumer last found no further message for its filters, also under an earlier leader; 0 before
    /// that.
    pub fn skipped_to(&self) -> u64 {
        self.cursor.skipped_to().max(self.store.skipped_to())
    }

    /// Returns the first unacknowledged message from a sequence on, and the bytes that were read for it.
    #[must_use]
    pub fn next_unacknowledged(
        &mut self,
        from: u64,
        upstream: &mut Upstream<'_>,
        context: &StreamContext<'_>,
    ) -> Option<(PendingMessage, usize)> {
        let now = self.read_time(context);
        let (&stream_seq, pending) = self.store.state().pending.range(from..).next()?;
        let deliveries = deliveries(self.store.state(), stream_seq);
        let wait = self.settings.wait_after(deliveries - 1);
        let due_in = match self.redelivery.contains(stream_seq) {
            true => Some(Nanos::ZERO),
            false if self.store.state().is_dying(stream_seq) => None,
            false => (!wait.is_zero()).then(|| self.clock.to_moment(pending.delivered_at + wait).since(now).into()),
        };
        let mut message = PendingMessage { stream_seq, deliveries, due_in, ..PendingMessage::default() };
        let Ok(Some(stored)) = upstream.store.load_seq(stream_seq) else { return Some((message, 0)) };
        message.subject = String::from_utf8_lossy(&stored.subject).into_owned();
        message.time = Some(stored.timestamp);
        Some((message, stored.subject.len() + stored.headers.len() + stored.payload.len()))
    }

    /// The state as clients see it. Pull requests whose clients are gone are not counted.
    #[must_use]
    pub fn info(&mut self, upstream: &mut Upstream<'_>, context: &mut StreamContext<'_>) -> ConsumerInfo {
        let now = self.read_time(context);
        self.count_now(upstream.store, now);
        let _ = self.tend_keys(INFO_STEPS, now, upstream);
        if self.settings.is_pull {
            self.check_waiting(false, now, context);
        }
        let state = self.store.state();
        let pause = self.pause_state(context.now.wall);
        let at = |time: Option<clock::Moment>| time.map(|time| self.clock.to_wall(time));
        // Observed: nats-server 2.15.1 still reports the subscribers of a former deliver group.
        let has_former_group = self.push.is_active()
            && !self.config.deliver_group.is_empty()
            && context.environment.has_interest(self.config.deliver_subject.as_bytes());
        let inherited = self.store.last_active();
        let has_redeliveries = self.settings.deliver_max != Some(1);
        ConsumerInfo {
            stream_name: upstream.name.to_owned(),
            name: self.config.name.clone(),
            created: Some(self.created),
            config: Some(self.config.clone()),
            delivered: SequenceInfo {
                consumer_seq: state.delivered.consumer_seq,
                stream_seq: state.delivered.stream_seq,
                last_active: at(self.activity.last_delivered()).or(inherited.delivered),
            },
            ack_floor: SequenceInfo {
                consumer_seq: state.ack_floor.consumer_seq,
                stream_seq: state.ack_floor.stream_seq,
                last_active: at(self.activity.last_ack()).or(inherited.acknowledged),
            },
            num_ack_pending: state.pending.len() as u64,
            num_redelivered: if has_redeliveries { state.redelivered.len() as u64 } else { 0 },
            num_waiting: self.pulls.waiting().len() as u64,
            num_pending: self.num_pending(),
            cluster: None,
            push_bound: has_former_group || is_bound(&self.config, context),
            paused: pause.is_paused,
            pause_remaining: pause.remaining,
            ts: Some(context.now.wall),
            priority_groups: self.pulls.pin().group_states(&self.config.priority_groups),
            nats_rs: self.switches_info(upstream.store),
            history: None,
        }
    }

    /// Returns its recent past. At `max_ack_pending`, this visits all pending messages.
    pub fn history(
        &mut self,
        lookup: Lookup,
        upstream: &mut Upstream<'_>,
        context: &StreamContext<'_>,
    ) -> ConsumerHistory {
        let now = self.read_time(context);
        let has_backlog = self.num_pending() > 0;
        let state = self.store.state();
        let mut history = self.history.report(state, has_backlog, &self.redelivery, &self.settings, &self.clock, now);
        self.clients.add_to_history(&mut history);
        if has_backlog {
            let next_seq = state.delivered.stream_seq.max(self.skipped_to()).saturating_add(1);
            // One step bounds the work. The store reports a failed read.
            let find = |store: &mut dyn store::StreamStore| {
                if lookup == Lookup::InMemory {
                    return store.next_stored_by(&self.settings.filters, next_seq);
                }
                let mut message = StoredMessage::default();
                let searched = store.load_next_in_step(&self.settings.filters, next_seq, &mut message);
                matches!(searched, Ok(Searched::Found)).then_some((message.seq, message.timestamp))
            };
            history.oldest_waiting = self.history.oldest_waiting(next_seq, lookup, upstream.store, find);
            if state.pending.is_empty() && !self.push.is_active() && self.history.has_inherited(next_seq) {
                history.backlog_since = history.oldest_waiting.or(history.backlog_since);
            }
        }
        history
    }
}

/// The last few clients of a consumer.
#[derive(Debug)]
pub struct ClientList(pub Vec<(ClientOrigin, ClientCounts)>);

impl ClientList {
    /// It visits all pull requests that wait.
    pub fn of(consumer: &Consumer) -> Self {
        let Consumer { clients, settings, pulls, push, activity, clock, config, .. } = consumer;
        if settings.is_pull {
            return Self(clients.of_pulls(pulls.waiting().clients()));
        }
        let mut counts = clients.of_subscribers();
        if let Some(at) = activity.last_delivered() {
            counts.last_seen = counts.last_seen.max(clock.to_wall(at));
        }
        if counts == ClientCounts::default() && !push.is_active() {
            return Self(Vec::new());
        }
        Self(vec![(ClientOrigin::Inbox(config.deliver_subject.as_bytes().into()), counts)])
    }
}
