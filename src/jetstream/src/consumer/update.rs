//! Changes of a consumer from outside: another configuration, another start, a stream that lost messages.

use clock::Timestamp;
use jetstream_api::switches::Switches;
use jetstream_api::{ApiError, ConsumerConfig, DeliverPolicy, ErrorCode, Nanos, check_consumer_reset};
use store::Filter;

use super::dead_letters::log_switching_off;
use super::pause::Pause;
use super::pending::Cursor;
use super::settings::{Settings, consumer_store_config};
use super::stored_state::{adapt_state, forget, raise_floor, vanished};
use super::upstream::Upstream;
use super::{Consumer, refusal};
use crate::environment::StreamContext;

impl Consumer {
    /// Takes another configuration, which has been checked against the one in force. `meta` is what the store keeps of it
    /// from now on. Durable on return.
    ///
    /// With other filters, or in a stream that keeps what consumers need, messages may be free now: the stream looks.
    pub fn update(
        &mut self,
        config: ConsumerConfig,
        meta: &[u8],
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> store::Result<()> {
        let now = self.read_time(context);
        let durability = self.store.config().durability;
        if self.keys.is_some() && self.config.filters() != config.filters() {
            // After a crash, a scan from an earlier position with the new filters could find an older message of a key.
            self.record_scan()?;
            self.store.stop()?;
        }
        self.store.update_config(consumer_store_config(&config, durability), meta)?;
        let old = std::mem::replace(&mut self.config, config);
        self.settings = Settings::new(&self.config);
        self.is_updated = true;
        self.history.record_update(&old, &self.config, context.now.wall);
        log_switching_off(&old, &self.config, self.store.state(), upstream);
        let switches = adapt_state(&mut *self.store, &self.config)?;
        if switches.order_by.is_some() && self.keys.is_none() {
            self.redelivery.clear();
            self.place_cursor(self.store.state().delivered.stream_seq + 1, upstream)?;
        }
        self.set_switches(switches, upstream.store)?;
        if old.deliver_subject != self.config.deliver_subject {
            self.redeliver_all(upstream, context);
            self.push.end_watch();
            self.check_interest(now, upstream, context);
        }
        if old.ack_wait != self.config.ack_wait || old.backoff != self.config.backoff {
            self.redelivery.check_by(now);
        }
        if old.rate_limit_bps != self.config.rate_limit_bps {
            self.pacing.set_rate(self.config.rate_limit_bps, now, upstream);
        }
        if old.inactive_threshold != self.config.inactive_threshold {
            self.activity.set_threshold(&self.settings, now, context.rng);
        }
        if old.pause_until != self.config.pause_until {
            self.pause.set(&self.config, &self.clock, now);
            self.pause.advise(&self.config, upstream, context);
        }
        if old.filters() != self.config.filters() {
            self.may_have_strays = true;
            let next_seq = self.cursor.next_seq();
            self.place_cursor(next_seq, upstream)?;
            self.with_keys(upstream.store, |keys, lent| keys.review(None, lent)).transpose()?;
        }
        Ok(())
    }

    /// Pauses the consumer, or lets it go on (`None`, or a time that has passed). `meta` is what the store keeps of the
    /// configuration from now on. Durable on return.
    pub fn pause(
        &mut self,
        until: Option<Timestamp>,
        meta: &[u8],
        upstream: &Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> store::Result<Pause> {
        let now = self.read_time(context);
        let config = *self.store.config();
        self.store.update_config(config, meta)?;
        let until = until.map(Into::into);
        if self.config.pause_until != until {
            self.config.pause_until = until;
            self.pause.set(&self.config, &self.clock, now);
            self.pause.advise(&self.config, upstream, context);
        }
        Ok(self.pause_state(context.now.wall))
    }

    /// Reports that the consumer is paused, if it is. Call it after a request to pause.
    pub fn announce_pause(&self, upstream: &Upstream<'_>, context: &mut StreamContext<'_>) {
        if self.pause.deadline().is_some() {
            self.pause.advise(&self.config, upstream, context);
        }
    }

    /// Whether the consumer is paused at a time.
    pub fn pause_state(&self, wall: Timestamp) -> Pause {
        let until = self.config.paused_until();
        let left = until.filter(|until| *until > wall).map(|until| until.since(wall));
        Pause { is_paused: left.is_some(), until, remaining: left.map(Nanos::from).unwrap_or_default() }
    }

    /// Starts again at a sequence, or behind the ack floor with 0. Everything that is out is forgotten. Returns where it
    /// starts.
    ///
    /// In a stream that keeps what consumers need, messages may be free now: the stream looks.
    ///
    /// # Errors
    /// The policy doesn't let it start there; a store fails.
    ///
    /// Source: ADR-61, resetting consumers.
    pub fn reset(&mut self, seq: u64, upstream: &mut Upstream<'_>) -> Result<u64, ApiError> {
        let start = self.reset_start(seq, upstream)?.max(1);
        self.store.check_room().map_err(|error| refusal(&error))?;
        self.store.reset(start - 1).map_err(|error| refusal(&error))?;
        self.redelivery.clear();
        self.push.reset();
        self.pacing.end_wait();
        self.activity.reset();
        self.place_cursor(start, upstream).map_err(|error| refusal(&error))?;
        if self.has_switches() {
            self.keys = None;
            self.dead_letters = None;
            let switches = Switches::of(&self.config).unwrap_or_default();
            self.set_switches(switches, upstream.store).map_err(|error| refusal(&error))?;
        }
        // The response waits only for the stream's store, and no acknowledgement may follow that would sync this one.
        // Without this sync, a crash would undo a reset that the client has seen confirmed.
        self.store.stop().map_err(|error| refusal(&error))?;
        Ok(start)
    }

    fn reset_start(&self, seq: u64, upstream: &mut Upstream<'_>) -> Result<u64, ApiError> {
        if seq == 0 {
            return Ok(self.store.state().ack_floor.stream_seq + 1);
        }
        check_consumer_reset(&self.config, seq)?;
        if self.config.deliver_policy == DeliverPolicy::ByStartTime {
            let start_time = self.config.opt_start_time.map(clock::Timestamp::from).unwrap_or_default();
            let first = upstream.store.seq_from_time(start_time).map_err(|error| refusal(&error))?;
            if seq < first {
                return Err(ErrorCode::ConsumerInvalidReset.because("below start time"));
            }
        }
        Ok(seq)
    }

    fn place_cursor(&mut self, next_seq: u64, upstream: &mut Upstream<'_>) -> store::Result<()> {
        let config = &self.config;
        let filters = &self.settings.filters;
        self.cursor = Cursor::resume(config, filters, self.created, next_seq, upstream.store)?;
        Ok(())
    }

    /// Takes note that many messages left the stream at once, as an alternative to [`Consumer::handle_removed`] for each.
    /// `filter` is that of the purge.
    pub fn handle_purged(&mut self, filter: &Filter, upstream: &mut Upstream<'_>, context: &StreamContext<'_>) {
        let waited = !self.store.state().pending.is_empty();
        let purged = self.forget_purged(filter, upstream);
        self.note(purged);
        // What vanishes counts as acknowledged.
        if waited && self.store.state().pending.is_empty() {
            let now = self.read_time(context);
            self.activity.record_purged(now);
        }
    }

    fn forget_purged(&mut self, filter: &Filter, upstream: &mut Upstream<'_>) -> store::Result<()> {
        let first_seq = upstream.store.state().first_seq;
        let gone = vanished(self.store.state(), upstream.store);
        for seq in gone.iter() {
            self.redelivery.remove(*seq);
        }
        if let Some(letters) = &mut self.dead_letters {
            letters.retain(|seq| gone.binary_search(&seq).is_err());
        }
        forget(&mut *self.store, &gone)?;
        self.store.remove_redelivered_below(first_seq)?;
        // A purge of all that the filters match leaves the consumer at the end of the stream, so that it reports no lag.
        let own = self.config.filters();
        let filters = &self.settings.filters;
        let is_emptied = !filter.is_all()
            && !own.is_empty()
            && own.iter().all(|own| filter.matches(own.as_bytes()))
            && matches!(upstream.store.count_matches(filters, first_seq), Ok(0));
        let needed_seq = if is_emptied { upstream.store.state().last_seq + 1 } else { first_seq };
        self.cursor.raise(needed_seq, filters, upstream.store)?;
        match self.with_keys(upstream.store, |keys, lent| keys.review(Some(filter), lent)) {
            Some(reviewed) => reviewed.and_then(|()| self.end_heads(1, upstream)).and_then(|_| self.record_scan()),
            None => raise_floor(&mut *self.store, needed_seq),
        }
    }
}
