//! The consumers of a stream: which ones are notified of durable messages, and which messages they retain.

use std::collections::BTreeSet;

use clock::{Moment, Timestamp};
use jetstream_api::api_subjects::{AckSubject, parse_flow_control};
use jetstream_api::headers::{self, is_api_level_met};
use jetstream_api::{API_LEVEL, AckPolicy, ApiError, ConsumerConfig, RetentionPolicy, StreamConfig, reader};
use store::{Filter, Removal, RemovedMessage, SyncOutcome, SyncRequest, header_value};

use super::Stream;
use super::blame::Blame;
use super::consumer_set::{ConsumerCounts, ConsumerId, ConsumerSet};
use super::dead_letters::CopyInbox;
use super::direct_get::{send_no_responders, send_status};
use super::found_lasts::FoundLasts;
use super::pending_counts::PendingCounts;
use super::releases::{RELEASE_STEP, Releases};
use crate::consumer::{Consumer, ConsumerParts, Delivered, Departure, Lifetime, Upstream, discard, is_discarded};
use crate::environment::StreamContext;
use crate::header_block::text;
use crate::input::{Input, InputKind};
use crate::step_pace::STEP_PAUSE;

/// The deletions that are remembered until they take effect. Beyond that, consumers count the oldest as losses.
const DELETING_MAX: usize = 4096;

/// Hands a consumer a request for messages, unless it asks for a higher API level than this server's, or is that of a reader
/// who may not use the consumer.
fn take_pull_request(consumer: &mut Consumer, input: &Input<'_>, context: &mut StreamContext<'_>) {
    let level = header_value(input.headers, headers::REQUIRED_API_LEVEL).map(text);
    let is_of_reader = header_value(input.headers, reader::MARK).is_some();
    let status = if !is_api_level_met(level, API_LEVEL) {
        "412 Required Api Level"
    } else if is_of_reader && reader::check_consumer(consumer.config()).is_err() {
        let refused = crate::Occurrence::PullRefused { consumer: consumer.name(), status: reader::PULL_REFUSAL };
        context.environment.record(refused);
        reader::PULL_REFUSAL
    } else {
        return consumer.handle_pull(input.reply, input.headers, input.payload, context);
    };
    if !input.reply.is_empty() {
        send_status(input.reply, status, context);
    }
}

/// The consumers of a stream, and what the stream keeps for them.
#[derive(Debug, Default)]
pub(super) struct Consumers {
    pub(super) set: ConsumerSet,
    /// Messages that some consumer needs no longer, while that is looked into.
    released: Vec<u64>,
    /// There are consumers that can't be run: what they need is not known, so that nothing is removed for lack of need.
    has_absent: bool,
    account: Box<str>,
    /// Exists while consumers wait for the count of their pending messages.
    counts: Option<Box<PendingCounts>>,
    pub(super) copy_inbox: Option<Box<CopyInbox>>,
    /// Messages that requests have deleted, until consumers are notified of that.
    deleting: BTreeSet<u64>,
    /// Most streams never need it.
    pub(super) long_work: Option<Box<LongWork>>,
}

/// What the stream does in steps for its consumers, or remembers of former ones.
#[derive(Debug, Default)]
pub(super) struct LongWork {
    pub(super) releases: Releases,
    /// The first messages of the consumer that is being created.
    pub(super) lasts: Option<FoundLasts>,
    deleted: super::recreations::DeletedConsumers,
}

impl Consumers {
    pub(super) fn new(account: String) -> Self {
        Self { account: account.into(), ..Self::default() }
    }

    pub(super) fn account(&self) -> &str {
        &self.account
    }

    /// Notes that a message leaves on request, so that no consumer counts it as lost.
    pub(super) fn record_deleting(&mut self, seq: u64) {
        if self.set.len() > 0 && self.deleting.insert(seq) && self.deleting.len() > DELETING_MAX {
            self.deleting.pop_first();
        }
    }

    /// Lets a schedule that has ended go like any other message. [`Stream::handle_released`] is due afterwards.
    pub(super) fn release_schedule(&mut self, seq: u64, config: &StreamConfig) {
        if config.retention == RetentionPolicy::Interest {
            self.released.push(seq);
        }
    }

    /// Whether messages stay only for as long as a consumer needs them, and all consumers can say so.
    pub(super) fn decide_by_interest(&self, config: &StreamConfig) -> bool {
        config.retention == RetentionPolicy::Interest && !self.has_absent
    }

    pub(super) fn has_absent(&self) -> bool {
        self.has_absent
    }

    /// Whether some consumer needs a message.
    pub(super) fn need(&self, seq: u64, subject: &[u8]) -> bool {
        self.set.any_of(subject, |consumer| consumer.needs(seq, subject))
    }

    /// When the timer of a consumer is due, or the next step of a count.
    pub(super) fn next_deadline(&mut self) -> Option<Moment> {
        let count = self.counts.as_ref().and_then(|counts| counts.deadline());
        self.set.next_deadline().into_iter().chain(count).chain(self.next_release()).min()
    }

    pub(super) fn releases(&mut self) -> &mut Releases {
        &mut self.long_work.get_or_insert_default().releases
    }

    fn next_release(&self) -> Option<Moment> {
        self.long_work.as_ref()?.releases.deadline()
    }

    /// Whether it needs to know which messages leave the stream.
    pub(super) fn follow_removals(&self) -> bool {
        self.set.len() > 0 || self.long_work.as_ref().is_some_and(|work| work.lasts.is_some())
    }

    pub(super) fn take_lasts(&mut self) -> Option<FoundLasts> {
        self.long_work.as_mut()?.lasts.take()
    }

    /// Whether no consumer has work left for [`Stream::deliver`].
    pub(super) fn are_settled(&self) -> bool {
        !self.set.has_ready() && self.counts.is_none() && self.released.is_empty()
    }

    /// Whether an acknowledgement waits for a sync.
    pub(super) fn want_sync(&mut self) -> bool {
        !self.set.wanting_sync().is_empty()
    }

    /// Hands what consumers have noted to the operating system, and makes the files of one shorter if that is due: that waits for
    /// the disk, and so do all threads that need the stream. Returns the errors, each with the consumer's name.
    pub(super) fn maintain(&mut self, now: Timestamp) -> Vec<(String, store::Error)> {
        self.released.shrink_to_fit();
        let mut changed = self.set.take_changed();
        for id in &changed {
            if let Some(consumer) = self.set.give_out(*id) {
                consumer.flush();
            }
        }
        for id in self.set.due_for_maintenance(now) {
            changed.push(id);
            if self.set.give_out(id).is_some_and(|consumer| consumer.maintain(now)) {
                break;
            }
        }
        let failure = |id| {
            let consumer = self.set.give_out(id)?;
            consumer.take_failure().map(|error| (consumer.name().to_owned(), error))
        };
        let failures = changed.into_iter().filter_map(failure).collect();
        self.set.take_changed();
        failures
    }
}

impl Stream {
    /// Removes a message that no consumer needs. While one is absent nothing goes: it might never get its messages.
    pub(super) fn release(&mut self, seq: u64) {
        if self.config.retention == RetentionPolicy::Limits || self.consumers.has_absent {
            return;
        }
        let schedules = &self.publishing.schedules;
        let reads_message = self.consumers.set.reads_subjects() || schedules.scan.is_some();
        // Without the subject, the filters cannot say who needs the message. One that cannot be read therefore stays.
        let mut release = || -> store::Result<()> {
            if (!reads_message || self.store.load_seq_into(seq, &mut self.loaded)?)
                && !self.consumers.need(seq, &self.loaded.subject)
                && !schedules.retains(seq, &self.loaded.headers, &self.config)
            {
                self.store.remove(seq, Removal::Tombstone)?;
            }
            Ok(())
        };
        if release().is_err() {
            self.consumers.releases().unread.insert(seq);
            self.note_failed_releases();
        }
    }

    /// Removes the messages from a sequence on that no consumer needs, in a stream with interest retention. Returns the
    /// first sequence that it has not checked, and whether `budget` has left any. [`Stream::handle_removed`] is due afterwards.
    pub(super) fn release_unneeded(&mut self, mut from: u64, mut budget: u64) -> (u64, bool) {
        let Self { config, consumers, publishing, store, loaded, .. } = self;
        while consumers.decide_by_interest(config) {
            match store.load_next_into(&[], from, loaded) {
                Ok(true) => {}
                Ok(false) => break,
                Err(_) => {
                    consumers.releases().continue_at(from);
                    break;
                }
            }
            if budget == 0 {
                return (from, true);
            }
            budget = budget.saturating_sub(1 + loaded.payload.len() as u64 / 1024);
            if !consumers.need(loaded.seq, &loaded.subject)
                && !publishing.schedules.retains(loaded.seq, &loaded.headers, config)
                && store.remove(loaded.seq, Removal::Tombstone).is_err()
            {
                consumers.releases().continue_at(from);
                break;
            }
            from = loaded.seq + 1;
        }
        (from, false)
    }

    /// As [`Stream::release_unneeded`], in one step. A failure leaves the rest to a pass.
    fn release_all_unneeded(&mut self, from: u64) {
        self.release_unneeded(from, u64::MAX);
        self.note_failed_releases();
    }

    /// Adds a consumer, new or recovered; one of the same name is replaced.
    pub fn add_consumer(&mut self, parts: ConsumerParts, context: &mut StreamContext<'_>) -> Result<(), ApiError> {
        if self.consumers.long_work.is_some() {
            self.handle_removed(context);
        }
        let lasts = self.consumers.take_lasts().and_then(|lasts| lasts.of(&parts.config, self.durable_seq));
        // An earlier leader, or the server of a backup, may have delivered in this server's future. The consumer starts at that time,
        // and then moves its stored times as if the clock was set back. Only the delay of a `-NAK` leads beyond the stream's time.
        let wall = context.now.wall;
        if let Some(delivered_at) = parts.store.state().pending.values().map(|pending| pending.delivered_at).max() {
            let stream_time = self.store.log_time().max(self.store.state().last_time);
            context.now.wall = delivered_at.min(stream_time).max(wall);
        }
        let made = self.lend(context, |_, upstream, context| Consumer::new(parts, lasts, upstream, context));
        context.now.wall = wall;
        let mut made = made?;
        if let Some(work) = &mut self.consumers.long_work {
            work.deleted.handle_created(&mut made, context.now.wall);
        }
        self.consumers.set.insert(made);
        self.follow_removals();
        Ok(())
    }

    /// Takes a consumer off the stream and deletes its state; whether it was there. What only it needed goes, in a
    /// long stream [afterwards](crate::Stream::is_releasing).
    ///
    /// # Errors
    /// Its store fails.
    pub fn delete_consumer(&mut self, name: &str, context: &mut StreamContext<'_>) -> Result<bool, store::Error> {
        let Some(mut consumer) = self.consumers.set.remove(name) else { return Ok(false) };
        if consumer.config().is_durable() && !consumer.config().sourcing {
            self.consumers.long_work.get_or_insert_default().deleted.add(&consumer, context.now.wall);
        }
        let is_released_later = !consumer.is_leaving() && self.note_release_pass();
        let deleted = self.lend(context, |_, upstream, context| consumer.delete(upstream, context));
        self.follow_removals();
        if is_released_later {
            self.begin_release_pass(context);
        } else {
            self.release_all_unneeded(consumer.activity().kept_from());
        }
        self.handle_removed(context);
        deleted.map(|()| true)
    }

    /// Removes some of the messages that only this consumer needs, so that [`Stream::delete_consumer`] is quick. Returns whether
    /// more are left. The stream's timer then finishes the deletion, unless the caller is quicker.
    ///
    /// This is for a store whose disk cannot [note](store::StreamStore::set_releasing) the deletion. The consumer must then go last,
    /// or a crash would leave its other messages in the stream for good.
    pub fn prepare_consumer_deletion(&mut self, name: &str, context: &mut StreamContext<'_>) -> bool {
        let Some(id) = self.consumers.set.id(name).filter(|_| self.is_release_pass_long()) else { return false };
        if !self.consumer(name).is_some_and(Consumer::is_leaving) && self.note_release_pass() {
            return false;
        }
        let consumers = &mut self.consumers;
        let next_at = context.now.mono + STEP_PAUSE;
        let Some(consumer) = consumers.set.give_out(id) else { return false };
        let from = consumer.activity().kept_from();
        consumer.activity().set_leaving(from, next_at);
        let (next_seq, has_more) = self.release_unneeded(from, RELEASE_STEP);
        self.consumers.releases().last_step = self.store.assigned();
        self.rounds.has_stepped |= has_more;
        if let Some(consumer) = self.consumers.set.give_out(id) {
            consumer.activity().set_leaving(next_seq, next_at);
        }
        self.handle_removed(context);
        has_more
    }

    /// Takes all consumers off the stream, which is about to be deleted with their states, and notifies waiting clients.
    pub fn dismiss_consumers(&mut self, context: &mut StreamContext<'_>) {
        while let Some(mut consumer) = self.consumers.set.pop_first() {
            self.lend(context, |_, upstream, context| consumer.dismiss(upstream, context));
        }
    }

    /// The consumers in the order of their names.
    pub fn consumers(&self) -> impl Iterator<Item = &Consumer> {
        self.consumers.set.iter()
    }

    /// How many consumers there are.
    pub fn consumer_counts(&self) -> ConsumerCounts {
        self.consumers.set.counts()
    }

    /// The consumers that may want a message that one of these filters stands for; all of them without filters.
    pub fn consumers_overlapping(&self, filters: &[String]) -> impl Iterator<Item = &Consumer> {
        self.consumers.set.overlapping(filters)
    }

    /// A consumer by name.
    pub fn consumer(&self, name: &str) -> Option<&Consumer> {
        self.consumers.set.get(name)
    }

    /// Lets somebody act on a consumer; `None` if there is none of this name. What the consumer releases is looked into, and
    /// [`Stream::deliver`] is due afterwards.
    pub fn with_consumer<T>(
        &mut self,
        name: &str,
        context: &mut StreamContext<'_>,
        act: impl FnOnce(&mut Consumer, &mut Upstream<'_>, &mut StreamContext<'_>) -> T,
    ) -> Option<T> {
        let acted = self.lend(context, |set, upstream, context| {
            let id = set.id(name)?;
            set.set_ready(id);
            let consumer = set.give_out(id)?;
            let acted = act(consumer, upstream, context);
            if std::mem::take(&mut consumer.is_updated) {
                set.record_update(name);
            }
            Some(acted)
        });
        self.handle_released(context);
        acted
    }

    /// Gives a consumer another configuration, which has been checked against the one in force; `meta` is what its store keeps
    /// of it. Durable on return. `None` if there is no consumer of this name.
    ///
    /// With other filters messages may be free now, which are removed.
    ///
    /// # Errors
    /// Its store fails.
    pub fn update_consumer(
        &mut self,
        config: ConsumerConfig,
        meta: &[u8],
        context: &mut StreamContext<'_>,
    ) -> Option<store::Result<()>> {
        let name = config.name.clone();
        let old_filters = self.consumer(&name)?.config().filters().to_vec();
        let has_other_filters = old_filters != config.filters();
        let updated = self.with_consumer(&name, context, |consumer, upstream, context| {
            consumer.update(config, meta, upstream, context)
        });
        if has_other_filters {
            self.consumers.set.change_filters(&name, &old_filters);
            self.release_all_unneeded(1);
            self.handle_removed(context);
        }
        updated
    }

    /// Lets a consumer start again at a sequence, or behind its ack floor with 0. Returns where it starts; `None` if there is no
    /// consumer of this name. Messages that nobody needs any more are removed.
    ///
    /// # Errors
    /// Its policy doesn't let it start there; a store fails.
    pub fn reset_consumer(
        &mut self,
        name: &str,
        seq: u64,
        context: &mut StreamContext<'_>,
    ) -> Option<Result<u64, ApiError>> {
        let reset = self.with_consumer(name, context, |consumer, upstream, _| consumer.reset(seq, upstream));
        if matches!(reset, Some(Ok(_))) {
            self.release_all_unneeded(1);
            self.handle_removed(context);
        }
        reset
    }

    pub(super) fn lend<T>(
        &mut self,
        context: &mut StreamContext<'_>,
        act: impl FnOnce(&mut ConsumerSet, &mut Upstream<'_>, &mut StreamContext<'_>) -> T,
    ) -> T {
        let Consumers { set, released, account, .. } = &mut self.consumers;
        let payload_max = context.environment.publish_limits().payload_max;
        let mut upstream = Upstream {
            account,
            name: &self.config.name,
            domain: self.domain.as_deref(),
            retention: self.config.retention,
            message_bytes_max: self.config.msg_len_max().unwrap_or(payload_max) as u64,
            store: self.store.as_mut(),
            released,
        };
        act(set, &mut upstream, context)
    }

    /// Has a consumer check whether it has a subscriber; to be followed by [`Stream::deliver`].
    pub fn handle_interest(&mut self, consumer: &str) {
        if let Some(id) = self.consumers.set.id(consumer) {
            self.consumers.set.set_ready(id);
        }
    }

    /// Takes an acknowledgement, a request for messages, or an answer to flow control.
    pub(super) fn handle_consumer_input(&mut self, input: &Input<'_>, context: &mut StreamContext<'_>) {
        let misses = |stream: &mut Self, input: &Input<'_>| {
            let name = text(input.subject).rsplit('.').next().unwrap_or_default();
            stream.consumer(name).is_some_and(|consumer| consumer.lacks_messages_for(input.payload))
        };
        if input.kind != InputKind::Pull || !self.postpone(input, misses, context) {
            self.take_consumer_input(input, context);
        }
    }

    /// As [`Stream::handle_consumer_input`], with the messages that are durable.
    pub(super) fn take_consumer_input(&mut self, input: &Input<'_>, context: &mut StreamContext<'_>) {
        let subject = text(input.subject);
        match input.kind {
            InputKind::Ack => {
                let ack = AckSubject::parse_answer(subject);
                let handled = ack.and_then(|ack| {
                    self.with_consumer(ack.consumer, context, |consumer, upstream, context| {
                        consumer.handle_ack(&ack, input.payload, input.reply, upstream, context);
                        consumer.config().ack_policy != AckPolicy::None
                    })
                });
                if handled != Some(true) {
                    send_no_responders(input, context);
                }
            }
            InputKind::Pull => {
                let name = subject.rsplit('.').next().unwrap_or_default();
                let handled = self.with_consumer(name, context, |consumer, upstream, context| {
                    consumer.count_pending(upstream);
                    take_pull_request(consumer, input, context);
                });
                if handled.is_none() {
                    context.environment.record(crate::Occurrence::NoConsumer { consumer: name });
                    send_no_responders(input, context);
                }
            }
            InputKind::FlowReply => {
                let name = parse_flow_control(subject).map(|(_, name)| name);
                let handled = name.and_then(|name| {
                    self.with_consumer(name, context, |consumer, upstream, context| {
                        consumer.handle_flow_reply(input.subject, input.headers, upstream, context);
                        consumer.config().flow_control
                    })
                });
                if handled != Some(true) {
                    send_no_responders(input, context);
                }
            }
            InputKind::Publish | InputKind::DirectGet | InputKind::Heard(_) => {}
        }
    }

    /// Lets every consumer that may have something send it, at most `budget` messages each. Continues to count the pending
    /// messages of those that wait for that.
    pub fn deliver(&mut self, budget: usize, context: &mut StreamContext<'_>) -> Delivered {
        let mut counts = self.consumers.counts.take();
        let mut copying = Vec::new();
        let mut delivered = self.lend(context, |set, upstream, context| {
            let mut result = Delivered::Idle;
            for id in set.take_ready() {
                let Some(consumer) = set.give_out(id) else { continue };
                let delivered = consumer.deliver(budget, upstream, context);
                if consumer.cursor().queue_count() {
                    counts.get_or_insert_default().push(id);
                }
                if consumer.has_dead_letters_due() {
                    copying.push(id);
                }
                if delivered == Delivered::More {
                    set.set_ready(id);
                    result = Delivered::More;
                }
            }
            result
        });
        self.consumers.counts = counts;
        if !copying.is_empty() && CopyInbox::send(self, copying, context) == Delivered::More {
            delivered = Delivered::More;
        }
        self.handle_released(context);
        let Consumers { set, counts, .. } = &mut self.consumers;
        let Some(pending) = counts else { return delivered };
        if !pending.step(set, self.store.as_mut(), &mut self.loaded, self.durable_seq, context.now.mono) {
            *counts = None;
        } else if pending.deadline().is_some() {
            return delivered;
        }
        Delivered::More
    }

    /// Starts making consumers' changes durable; each request belongs to the consumer named beside it. A store that needs no sync
    /// may [leave a consumer ready](crate::Stream::has_ready_consumers).
    pub fn start_consumer_syncs(&mut self, context: &mut StreamContext<'_>) -> Vec<(ConsumerId, SyncRequest)> {
        self.lend(context, |set, upstream, context| {
            let wanting = set.wanting_sync().to_vec().into_iter();
            let start = |id| {
                let consumer = set.give_out(id)?;
                let request = consumer.start_sync(upstream, context);
                if consumer.follow_durable() {
                    set.set_ready(id);
                }
                Some((id, request?))
            };
            wanting.filter_map(start).collect()
        })
    }

    /// Takes the outcome of a consumer's sync.
    ///
    /// The consumer may have been deleted meanwhile, and its name given to another. That one must not take the outcome: it would
    /// confirm acknowledgements that are not on disk, or stop because the directory of the first one was gone.
    pub fn handle_consumer_synced(&mut self, id: ConsumerId, outcome: SyncOutcome, context: &mut StreamContext<'_>) {
        let Some(name) = self.consumers.set.give_out(id).map(|consumer| consumer.name().to_owned()) else { return };
        self.with_consumer(&name, context, |consumer, upstream, context| {
            consumer.handle_synced(outcome, upstream, context)
        });
    }

    /// Answers acknowledgements whose removal from the stream became durable.
    pub(super) fn answer_acks(&mut self, context: &mut StreamContext<'_>) {
        if self.consumers.set.len() == 0 {
            return;
        }
        self.lend(context, |set, upstream, context| {
            for id in set.wanting_sync().to_vec() {
                if let Some(consumer) = set.give_out(id) {
                    consumer.answer_acks(upstream, context);
                    if consumer.follow_durable() {
                        set.set_ready(id);
                    }
                }
            }
        });
    }

    /// Runs the timers of consumers; deletes those that were unused for too long and returns their names.
    ///
    /// # Errors
    /// The state of a consumer can't be deleted.
    pub(super) fn run_consumer_timers(&mut self, context: &mut StreamContext<'_>) -> Result<Vec<String>, store::Error> {
        let now = context.now.mono;
        let mut over = self.lend(context, |set, upstream, context| {
            let mut over = Vec::new();
            for id in set.due(now) {
                set.set_ready(id);
                if let Some(consumer) = set.give_out(id)
                    && consumer.handle_timer(upstream, context) == Lifetime::IsOver
                {
                    over.push(consumer.name().to_owned());
                }
            }
            over
        });
        if self.consumers.next_release().is_some_and(|at| at <= now) {
            self.take_release_step(now);
        }
        over.retain(|name| !self.prepare_consumer_deletion(name, context));
        for name in &over {
            self.discard_consumer(name);
        }
        let mut deleted = Ok(true);
        for name in &over {
            deleted = deleted.and(self.delete_consumer(name, context));
        }
        self.handle_released(context);
        deleted.map(|_| over)
    }

    /// Removes what was released and nobody else needs, and tells consumers what left the stream.
    pub(super) fn handle_released(&mut self, context: &mut StreamContext<'_>) {
        while let Some(seq) = self.consumers.released.pop() {
            self.release(seq);
        }
        self.handle_removed(context);
    }

    /// Notes the messages that left the stream since the last call, and notifies consumers.
    pub(super) fn handle_removed(&mut self, context: &mut StreamContext<'_>) {
        while let Some(removed) = self.store.next_removed() {
            self.record_left(removed.seq);
            let is_deleted = self.consumers.deleting.remove(&removed.seq);
            self.report_removed(
                &removed,
                if is_deleted { Departure::Deleted } else { Departure::Unrequested },
                context,
            );
        }
    }

    /// Tells consumers that a message left the stream.
    pub(super) fn report_removed(
        &mut self,
        removed: &RemovedMessage,
        departure: Departure,
        context: &mut StreamContext<'_>,
    ) {
        if let Some(counts) = &mut self.consumers.counts {
            counts.handle_removed(&mut self.consumers.set, removed);
        }
        if let Some(lasts) = self.consumers.long_work.as_mut().and_then(|work| work.lasts.as_mut()) {
            lasts.handle_removed(removed.seq);
        }
        let blame = Blame::new(&self.config, self.rounds.coming_limits());
        self.lend(context, |set, upstream, context| {
            set.for_each_concerned(&removed.subject, |consumer| {
                if departure == Departure::Unrequested {
                    let limit = || blame.limit(upstream.store, &removed.subject);
                    consumer.record_removed(removed.seq, &removed.subject, context.now.wall, limit);
                }
                consumer.handle_removed(removed.seq, &removed.subject, departure, upstream, context)
            });
        });
        // What consumers release because it is gone needs no removing.
        self.consumers.released.clear();
    }

    /// Tells consumers that many messages left the stream at once.
    pub(super) fn handle_purged(&mut self, filter: &Filter, context: &mut StreamContext<'_>) {
        while let Some(removed) = self.store.next_removed() {
            self.record_left(removed.seq);
        }
        if let Some(counts) = &mut self.consumers.counts {
            counts.interrupt(&mut self.consumers.set);
        }
        if let Some(lasts) = self.consumers.long_work.as_mut().and_then(|work| work.lasts.as_mut()) {
            lasts.handle_purged(self.store.as_ref());
        }
        self.lend(context, |set, upstream, context| {
            for id in set.ids() {
                set.set_ready(id);
                if let Some(consumer) = set.give_out(id) {
                    consumer.handle_purged(filter, upstream, context);
                }
            }
        });
        self.consumers.released.clear();
    }

    /// Takes note that a consumer is there which can't be run: until the stream is opened again with all of them, nothing is
    /// removed for lack of need.
    pub fn record_absent_consumer(&mut self) {
        self.consumers.has_absent = true;
    }

    /// Takes note that all consumers are there again, because those that were absent are deleted: what only they needed goes.
    pub fn record_no_absent_consumer(&mut self, context: &mut StreamContext<'_>) {
        self.consumers.has_absent = false;
        self.remove_settled(context);
        self.release_all_unneeded(1);
        self.handle_removed(context);
    }

    /// Removes what consumers are done with and nobody else needs; due when that begins to count, and once all of them are back
    /// after a start: an acknowledgement and the removal it causes are written to two places, and a crash may have come between
    /// them.
    pub fn remove_settled(&mut self, context: &mut StreamContext<'_>) {
        self.release_settled(1, u64::MAX);
        self.note_failed_releases();
        self.handle_removed(context);
    }

    /// Does that for `budget` messages from a sequence on, and leaves the rest to [`Releases`]. Returns false if one cannot be read.
    pub(super) fn release_settled(&mut self, from: u64, budget: u64) -> bool {
        if self.config.retention == RetentionPolicy::Limits || self.consumers.has_absent {
            return true;
        }
        let end = self.consumers().map(Consumer::last_delivered).max().unwrap_or_default();
        let reads_subjects = self.consumers.set.reads_subjects();
        let deleted = self.store.deleted();
        let state = self.store.state();
        let mut seq = deleted.next_absent(from.max(state.first_seq));
        let mut is_read = true;
        for _ in 0..budget {
            if seq > end.min(state.last_seq) {
                return true;
            }
            let Ok(exists) = (if reads_subjects { self.store.load_seq_into(seq, &mut self.loaded) } else { Ok(true) })
            else {
                is_read = false;
                break;
            };
            let subject = &self.loaded.subject;
            if exists && self.consumers.set.any_of(subject, |consumer| consumer.is_done_with(seq, subject)) {
                self.release(seq);
            }
            seq = deleted.next_absent(seq + 1);
        }
        self.consumers.releases().settled_from = Some(seq);
        is_read
    }

    /// Stops all consumers.
    ///
    /// # Errors
    /// The state of one can't be written; the others were stopped.
    pub(super) fn stop_consumers(&mut self, context: &mut StreamContext<'_>) -> Result<(), store::Error> {
        let mut result = self.delete_discarded(context);
        // One after the other, each would wait for the device.
        self.consumers.set.write_states();
        while let Some(mut consumer) = self.consumers.set.pop_first() {
            result = result.and(consumer.stop(context));
        }
        result
    }

    /// Begins to delete the files of a consumer. Returns when it was created, if the caller should let
    /// [`finish_removals`](store::CreationJournal::finish_removals) run before [`Stream::delete_consumer`], which must follow.
    ///
    /// Until then the consumer keeps its name and its messages, so one that a crash brings back has missed nothing.
    pub fn discard_consumer(&mut self, name: &str) -> Option<Timestamp> {
        let id = self.consumers.set.id(name)?;
        if self.rounds.are_held()
            || self.consumer(name)?.is_leaving()
            || (self.is_release_pass_long() && !self.note_release_pass())
        {
            return None;
        }
        let consumer = self.consumers.set.give_out(id)?;
        discard(consumer);
        is_discarded(consumer).then(|| consumer.created())
    }

    /// Deletes all consumers that are discarded.
    ///
    /// # Errors
    /// The files of one cannot be removed.
    pub fn delete_discarded(&mut self, context: &mut StreamContext<'_>) -> Result<(), store::Error> {
        let names = Vec::from_iter(self.consumers().filter(|it| is_discarded(it)).map(|it| it.name().to_owned()));
        let deleted = Vec::from_iter(names.iter().map(|name| self.delete_consumer(name, context).map(drop)));
        deleted.into_iter().collect()
    }

    /// Returns the ID of the consumer that has this name now.
    pub fn consumer_id(&self, name: &str) -> Option<ConsumerId> {
        self.consumers.set.id(name)
    }

    /// Returns the names of the lasting consumers that were added, updated or removed since the last call. Names may repeat.
    #[inline]
    pub fn take_redefined(&mut self) -> Vec<String> {
        self.consumers.set.take_redefined()
    }

    /// Whether some consumer may have something to deliver, so that [`Stream::deliver`] is due.
    #[inline]
    pub fn has_ready_consumers(&self) -> bool {
        self.consumers.set.has_ready()
    }
}
