//! [`Consumer`]: who has got which messages of a stream, and what has to be sent next.
//!
//! Owns the state of one consumer: its cursor, its store, the requests that wait, and its deadlines. The stream is lent for
//! each call ([`Upstream`]); what is to be sent goes into the turn's outputs.
//!
//! Each feature is a struct with private state that does not know the consumer: [`Cursor`], [`Pulls`], [`Push`], [`Pacing`],
//! [`PauseTimer`], [`Redelivery`], [`Activity`], [`History`], [`Clients`], [`Renderer`], [`AckReplies`], [`KeyOrder`], [`Uncommitted`] and
//! [`DeadLetters`]. The methods of the consumer connect them, with a file for each kind of input: `delivery`, `ack`, `requests`,
//! `timer`, `update` and `info`. `switches` has the steps that order by key and dead letters add.
//!
//! **Invariants:** what was delivered and not acknowledged stands in the store and nowhere else. `num_pending` is exact.
//! Nothing is allocated per delivered message.

mod ack;
mod ack_replies;
mod activity;
mod advisory;
mod clients;
mod consumer_clock;
mod dead_letters;
mod delivery;
mod dying;
mod history;
mod info;
mod key;
mod key_order;
mod line_pace;
mod pacing;
mod pause;
mod pending;
mod priority_group;
mod pull;
mod push;
mod ready_heads;
mod redelivery;
mod rendering;
mod requests;
mod seq_list;
mod settings;
mod status;
mod stored;
mod stored_state;
mod switches;
#[cfg(test)]
mod tests;
mod timer;
mod uncommitted;
mod upcoming;
mod update;
mod upstream;
mod waiting;

use clock::{Moment, Timestamp};
use jetstream_api::advisory::Action;
use jetstream_api::{ApiError, ConsumerConfig, ErrorCode};
use store::{ConsumerStore, StateWrite, StoredMessage, StreamStore, SyncOutcome, SyncRequest};
use store_format::consumer::ConsumerState;

use ack_replies::AckReplies;
use activity::Activity;
use advisory::Advisories;
use clients::Clients;
use consumer_clock::ConsumerClock;
use dead_letters::DeadLetters;
use history::History;
use key_order::KeyOrder;
use pacing::Pacing;
use pause::PauseTimer;
use pending::Cursor;
use pull::Pulls;
use push::Push;
use redelivery::Redelivery;
use rendering::Renderer;
use settings::Settings;
use uncommitted::Uncommitted;

use crate::environment::StreamContext;
use crate::mistake::Mistake;

pub use ack::{HOLD_PULLS, REDELIVER_ALL, RESUME_PULLS};
pub use activity::Lifetime;
pub use clients::ClientOrigin;
pub(crate) use dead_letters::CopyResponse;
pub use delivery::Delivered;
pub use info::{ClientList, Lookup};
#[cfg(test)]
pub(crate) use key_order::SEARCHES;
pub use pause::Pause;
pub(crate) use pending::is_last_all;
pub use settings::consumer_store_config;
pub use switches::switches_info;
#[cfg(test)]
pub(crate) use upcoming::LIST_BYTES_MAX;
pub use upstream::{Departure, Upstream, ack_route};

/// What a consumer is made of.
#[derive(Debug)]
pub struct ConsumerParts {
    /// The configuration, valid and with defaults.
    pub config: ConsumerConfig,
    pub created: Timestamp,
    /// What was delivered and acknowledged.
    pub store: Box<dyn ConsumerStore>,
}

/// One consumer.
#[derive(Debug)]
pub struct Consumer {
    config: ConsumerConfig,
    settings: Settings,
    created: Timestamp,
    store: Box<dyn ConsumerStore>,
    cursor: Cursor,
    keys: Option<Box<KeyOrder>>,
    dead_letters: Option<Box<DeadLetters>>,
    redelivery: Redelivery,
    uncommitted: Option<Box<Uncommitted>>,
    pulls: Pulls,
    push: Push,
    pacing: Pacing,
    pause: PauseTimer,
    replies: AckReplies,
    activity: Activity,
    pub(crate) history: History,
    clients: Clients,
    clock: ConsumerClock,
    renderer: Renderer,
    /// A message to load into.
    loaded: StoredMessage,
    failure: Option<store::Error>,
    /// Whether messages may be out that the filters don't stand for, because they were delivered under other ones.
    may_have_strays: bool,
    /// Whether it has got another configuration that its stream has not noted yet.
    pub(crate) is_updated: bool,
}

impl Consumer {
    /// A consumer on its store: one that starts by its policy, or one that goes on.
    ///
    /// # Errors
    /// A store can't be read or written.
    pub fn new(
        parts: ConsumerParts,
        lasts: Option<store::LastSteps>,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> Result<Self, ApiError> {
        Self::open(parts, lasts, upstream, context).map_err(|error| refusal(&error))
    }

    fn open(
        parts: ConsumerParts,
        lasts: Option<store::LastSteps>,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> store::Result<Self> {
        let ConsumerParts { config, created, mut store } = parts;
        let settings = Settings::new(&config);
        let clock = ConsumerClock::new(context.now);
        let now = context.now.mono;
        let mut may_have_strays = false;
        let switches;
        // A consumer applies its deliver policy only once. Applied again after a restart, `new` or `last` would skip
        // the messages that were stored meanwhile.
        let cursor = if store.has_state() {
            switches = stored_state::adapt_state(&mut *store, &config)?;
            may_have_strays = stored_state::reconcile(&mut *store, &settings, upstream.store)?;
            let next_seq = store.state().delivered.stream_seq + 1;
            Cursor::resume(&config, &settings.filters, created, next_seq, upstream.store)?
        } else {
            let cursor = Cursor::start(&config, &settings.filters, lasts, upstream.store)?;
            stored_state::keep_start(&mut *store, &config, cursor.next_seq() - 1)?;
            switches = stored_state::adapt_state(&mut *store, &config)?;
            cursor
        };
        let mut consumer = Self {
            push: Push::new(&config, now),
            pacing: Pacing::new(&config, now, upstream),
            activity: Activity::new(&settings, now, context.rng),
            history: History::new(upstream.store.state().last_seq, now),
            clients: Clients::default(),
            renderer: Renderer::new(&upstream.address(&config.name, context)),
            config,
            settings,
            // The files of another server may not tell. The cursor goes by the epoch then, so as to leave nothing out.
            created: if created == Timestamp::EPOCH { context.now.wall } else { created },
            store,
            cursor,
            keys: None,
            dead_letters: None,
            redelivery: Redelivery::default(),
            uncommitted: None,
            pulls: Pulls::default(),
            pause: PauseTimer::default(),
            loaded: StoredMessage::default(),
            replies: AckReplies::default(),
            clock,
            failure: None,
            may_have_strays,
            is_updated: false,
        };
        consumer.set_switches(switches, upstream.store)?;
        // What became overdue while the server was away is there for the first who asks.
        consumer.redelivery.check_by(now);
        consumer.check_overdue(now, upstream, context);
        consumer.pause.set(&consumer.config, &consumer.clock, now);
        consumer.check_interest(now, upstream, context);
        Ok(consumer)
    }

    /// The time of a turn, for comparing deadlines. If the wall clock was set since the last turn, changes stored times with it,
    /// so that they are right after a restart.
    fn read_time(&mut self, context: &StreamContext<'_>) -> Moment {
        if let Some(nanos) = self.clock.follow_wall_clock(context.now) {
            let is_delayed = |seq| self.redelivery.delay_end(seq).is_some();
            let shifted = stored_state::shift_times(&mut *self.store, nanos, context.now.wall, is_delayed);
            self.note(shifted);
            if nanos > 0 && !self.store.state().pending.is_empty() {
                self.redelivery.check_by(context.now.mono);
            }
            self.pause.follow_wall_clock(&self.config, &self.clock, context.now.mono);
        }
        self.clock.read(context.now)
    }

    pub fn name(&self) -> &str {
        &self.config.name
    }

    pub fn config(&self) -> &ConsumerConfig {
        &self.config
    }

    /// What was delivered and acknowledged.
    pub(crate) fn store_state(&self) -> &ConsumerState {
        self.store.state()
    }

    /// Whether it continues from that state, instead of starting by its policy.
    pub(crate) fn has_stored_state(&self) -> bool {
        self.store.has_state()
    }

    pub fn created(&self) -> Timestamp {
        self.created
    }

    /// What went wrong with a store since the last call; for the log.
    pub fn take_failure(&mut self) -> Option<store::Error> {
        self.failure.take().filter(|_| !self.store.is_discarded())
    }

    /// Takes note of a message that became durable. Whether there may be something to deliver now.
    ///
    /// Called once for each durable message, in order.
    pub fn handle_stored(&mut self, seq: u64, subject: &[u8]) -> bool {
        let is_match = self.settings.matches(subject);
        if is_match {
            self.cursor.record_stored(seq);
        }
        is_match
    }

    /// Notes a message that has left the stream without a request. Due before [`Consumer::handle_removed`].
    /// `limit` returns the key and the value of the setting that has removed it.
    pub(crate) fn record_removed(
        &mut self,
        seq: u64,
        subject: &[u8],
        now: Timestamp,
        limit: impl FnOnce() -> Option<(&'static str, u64)>,
    ) {
        let is_unread = || {
            self.cursor.is_ahead(seq)
                || self.keys.as_ref().is_some_and(|keys| {
                    keys.is_unfinished(seq, subject) && !self.store.state().pending.contains_key(&seq)
                })
        };
        if self.redelivery.contains(seq) || is_unread() && self.settings.matches(subject) {
            self.history.record_removed_unread(seq, self.created, now, limit());
        }
    }

    /// Takes note of a message that left the stream. Whether it was waited for, so that another one may be delivered now.
    pub fn handle_removed(
        &mut self,
        seq: u64,
        subject: &[u8],
        departure: Departure,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> bool {
        if self.is_leaving() {
            return false;
        }
        let mut was_head = false;
        if self.settings.matches(subject) {
            self.cursor.record_removed(seq);
            was_head = self.keys.as_mut().is_some_and(|keys| keys.handle_removed(seq, subject));
        }
        let was_out = self.store.state().pending.contains_key(&seq);
        if was_out {
            self.terminate_vanished(seq, departure, upstream, context);
        } else if self.store.state().redelivered.contains_key(&seq) {
            let forgotten = self.store.update_acks(0, seq);
            self.note(forgotten);
        }
        if Mistake::AdvancesEarly.is_on() {
            let _ = self.tend_keys(1, context.now.mono, upstream);
        }
        was_out || was_head
    }

    /// Whether [`Consumer::handle_removed`] also matters for messages that the filters don't stand for.
    pub fn has_strays(&self) -> bool {
        let state = self.store.state();
        self.may_have_strays && !(state.pending.is_empty() && state.redelivered.is_empty())
    }

    /// Whether a message has to stay for this consumer, in a stream that keeps what consumers need.
    ///
    /// The stream removes a message for good when no consumer needs it, so every unfinished one must count: those that
    /// are pending or still ahead, those that have reached `max_deliver` without an acknowledgement, and with order by
    /// key those that the scan has passed over.
    pub fn needs(&self, seq: u64, subject: &[u8]) -> bool {
        if !self.settings.matches(subject) || self.is_leaving() {
            return false;
        }
        let state = self.store.state();
        let is_out = seq > state.ack_floor.stream_seq
            && (!self.settings.expects_acks()
                || self.settings.ack_policy.is_cumulative()
                || state.pending.contains_key(&seq));
        is_out
            || self.cursor.is_ahead(seq)
            || state.redelivered.contains_key(&seq)
            || self.keys.as_ref().is_some_and(|keys| keys.is_unfinished(seq, subject))
    }

    /// The last sequence of the stream that was delivered.
    pub fn last_delivered(&self) -> u64 {
        self.store.state().delivered.stream_seq
    }

    /// Whether a message was delivered and nothing more is expected of it.
    pub fn is_done_with(&self, seq: u64, subject: &[u8]) -> bool {
        seq <= self.last_delivered() && self.settings.matches(subject) && !self.needs(seq, subject)
    }

    /// Whether somebody waits for changes to become durable; then [`Consumer::start_sync`] is due.
    pub fn wants_sync(&self) -> bool {
        !self.replies.is_empty()
            || self.uncommitted.is_some()
            || self.keys.as_ref().is_some_and(|keys| keys.wants_sync())
            || self.dead_letters.as_ref().is_some_and(|letters| letters.wants_sync())
    }

    /// Starts making everything so far durable, as [`ConsumerStore::start_sync`] does.
    pub fn start_sync(&mut self, upstream: &mut Upstream<'_>, context: &mut StreamContext<'_>) -> Option<SyncRequest> {
        let started = self.store.start_sync();
        self.answer_acks(upstream, context);
        self.note(started).flatten()
    }

    /// Takes the outcome of a sync, and answers those who waited for it.
    pub fn handle_synced(
        &mut self,
        outcome: SyncOutcome,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) {
        let synced = self.store.handle_synced(outcome);
        self.note(synced);
        self.answer_acks(upstream, context);
    }

    /// Answers acknowledgements that are durable, and so are the removals that they caused. Redeliveries that are committed go
    /// first: no message may follow the confirmation of its acknowledgement.
    ///
    /// To be called when the stream has taken what was released, and when its store became durable.
    pub fn answer_acks(&mut self, upstream: &Upstream<'_>, context: &mut StreamContext<'_>) {
        if let Some(held) = &mut self.uncommitted {
            held.release(self.store.durable(), context.outputs);
        }
        self.replies.release(self.store.durable(), &*upstream.store, context.outputs);
    }

    /// Frees the keys and the dead letters that have waited for a sync. Returns whether [`Consumer::deliver`] is due for them.
    #[inline]
    pub(crate) fn follow_durable(&mut self) -> bool {
        let has_sent = self.uncommitted.take_if(|held| held.is_empty()).is_some();
        let has_freed = (self.keys.is_some() || self.dead_letters.is_some())
            && switches::free(self.keys.as_deref_mut(), self.dead_letters.as_deref_mut(), &*self.store);
        has_sent || has_freed
    }

    /// Hands what is buffered to the operating system.
    pub fn flush(&mut self) {
        let flushed = self.store.flush();
        self.note(flushed);
    }

    /// Starts writing the state for other servers, see [`ConsumerStore::start_state_write`].
    pub fn start_state_write(&mut self, now: Option<Timestamp>) -> Option<StateWrite> {
        let started = self.store.start_state_write(now);
        self.note(started).flatten()
    }

    /// Takes the outcome of that.
    pub fn handle_state_written(&mut self, is_written: bool) {
        let handled = self.store.handle_state_written(is_written);
        self.note(handled);
    }

    /// Makes the store's files shorter if it is time, see [`ConsumerStore::maintain`]; whether it has waited for the disk.
    pub fn maintain(&mut self, now: Timestamp) -> bool {
        let maintained = self.store.maintain(now);
        self.note(maintained).unwrap_or(true)
    }

    /// When [`Consumer::start_state_write`] or [`Consumer::maintain`] has something to do.
    pub fn next_maintenance(&self) -> Option<Timestamp> {
        self.store.next_maintenance()
    }

    /// Ends it with the server: whoever waits is told, and the state is made durable.
    pub fn stop(&mut self, context: &mut StreamContext<'_>) -> store::Result<()> {
        self.end_requests(|rest| status::server_shutdown(context.outputs, rest));
        self.store.stop()
    }

    /// Ends it on a server that no longer leads its stream: waiting clients are notified.
    /// Returns the clients that wait for their acknowledgements to become durable.
    pub(crate) fn resign(&mut self, context: &mut StreamContext<'_>) -> AckReplies {
        self.end_requests(|rest| status::leadership_change(context.outputs, rest));
        std::mem::take(&mut self.replies)
    }

    /// Counts the messages that were never delivered, if that was put off. If it takes long, the stream does it in its next
    /// turns. Due before [`Consumer::handle_pull`].
    pub fn count_pending(&mut self, upstream: &mut Upstream<'_>) {
        let counted = self.cursor.want_count(&self.settings.filters, upstream.store);
        self.note(counted);
    }

    /// Counts them at once. After a failure, deliveries pause, and then ask for the count again.
    pub(crate) fn count_now(&mut self, store: &mut dyn StreamStore, now: Moment) {
        let counted = self.cursor.count_now(&self.settings.filters, store);
        if self.note(counted).is_none() {
            self.pacing.wait_after_failure(now);
        }
    }

    /// The cursor, for the stream that counts its pending messages.
    pub(crate) fn cursor(&mut self) -> &mut Cursor {
        &mut self.cursor
    }

    /// The activity, for the stream that deletes the consumer in steps.
    pub(crate) fn activity(&mut self) -> &mut Activity {
        &mut self.activity
    }

    /// Whether its deletion has begun.
    pub fn is_leaving(&self) -> bool {
        self.activity.is_leaving()
    }

    /// See [`Cursor::tally`]; the message need not match.
    pub(crate) fn tally(&mut self, seq: u64, subject: &[u8], change: i64) {
        if self.settings.matches(subject) {
            self.cursor.tally(seq, change);
        }
    }

    /// Ends it for good: whoever waits is told, and the files are removed.
    pub fn delete(&mut self, upstream: &Upstream<'_>, context: &mut StreamContext<'_>) -> store::Result<()> {
        self.dismiss(upstream, context);
        self.store.delete()
    }

    /// Notifies waiting clients that the consumer is deleted. Its state is deleted together with the stream.
    pub fn dismiss(&mut self, upstream: &Upstream<'_>, context: &mut StreamContext<'_>) {
        self.announce(Action::Delete, upstream, context);
        self.end_requests(|rest| status::plain(context.outputs, rest.reply, "409 Consumer Deleted"));
    }

    /// Publishes the advisory that the consumer was created or deleted.
    pub fn announce(&self, action: Action, upstream: &Upstream<'_>, context: &mut StreamContext<'_>) {
        Advisories::new(&self.config.name, upstream).action(action, context);
    }

    /// Keeps a failure for the log; the result if there is one. A refused change is no failure.
    fn note<T>(&mut self, result: store::Result<T>) -> Option<T> {
        match result {
            Ok(value) => Some(value),
            Err(store::Error::ConsumerRefused(_)) => None,
            Err(error) => {
                self.failure.get_or_insert(error);
                None
            }
        }
    }
}

/// See [`ConsumerStore::discard`].
pub(crate) fn discard(consumer: &mut Consumer) {
    consumer.store.discard();
}

/// Whether its files are being deleted. It delivers nothing, and keeps its messages until it is taken off the stream.
pub fn is_discarded(consumer: &Consumer) -> bool {
    consumer.store.is_discarded()
}

/// Whether pull requests and acknowledgements change only a consumer's state in memory, and read no message.
pub(crate) fn is_plain(consumer: &Consumer) -> bool {
    consumer.cursor.is_counted() && consumer.keys.is_none() && consumer.dead_letters.is_none() && !consumer.is_leaving()
}

/// What a client is told when a store fails.
fn refusal(error: &store::Error) -> ApiError {
    ErrorCode::ConsumerStoreFailed.because(error)
}
