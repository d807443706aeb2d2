//! How a consumer puts order by key and dead letters in force, and what it reports of them.

use clock::Moment;
use jetstream_api::ConsumerConfig;
use jetstream_api::switches::{NAK_BACKOFF, OldestKey, Switches, SwitchesInfo};
use store::{ConsumerStore, Position, StreamStore, SwitchChange};
use store_format::consumer::ConsumerState;

use super::dead_letters::{CopyResponse, DeadLetters};
use super::dying::Cause;
use super::key_order::{End, KeyOrder, Lent, SEARCH_WORK};
use super::upstream::Upstream;
use super::{Consumer, Delivered, key};
use crate::environment::StreamContext;

/// The steps of counting that a request for information waits for.
pub(super) const INFO_STEPS: usize = 64;

/// Returns what every replica knows of a consumer's switches; `None` if none is in force.
pub fn switches_info(config: &ConsumerConfig, state: &ConsumerState) -> Option<Box<SwitchesInfo>> {
    let switches = Switches::of(config).ok()?;
    let Some(stored) = state.switches.as_ref().filter(|_| switches.have_state()) else {
        let active = || vec![NAK_BACKOFF.to_owned()];
        return switches.nak_backoff.then(|| Box::new(SwitchesInfo { active: active(), ..SwitchesInfo::default() }));
    };
    let oldest_key =
        stored.heads.first_key_value().zip(switches.order_by.as_ref()).map(|((seq, name), by)| OldestKey {
            key: key::shown(by, name),
            stream_seq: *seq,
            deliveries: u64::from(state.pending.contains_key(seq)) + state.redelivered.get(seq).copied().unwrap_or(0),
            ..OldestKey::default()
        });
    Some(Box::new(SwitchesInfo {
        active: switches.names().map(str::to_owned).collect(),
        active_keys: stored.heads.len() as u64,
        oldest_key,
        dying: stored.dying.len() as u64,
        last_error: String::new(),
    }))
}

/// Frees what has waited for a sync. Returns whether there was anything. It stays out of the code that every consumer runs.
#[inline(never)]
pub(super) fn free(keys: Option<&mut KeyOrder>, letters: Option<&mut DeadLetters>, store: &dyn ConsumerStore) -> bool {
    let durable = store.durable();
    keys.is_some_and(|keys| keys.handle_durable(durable)) | letters.is_some_and(|it| it.handle_durable(durable))
}

impl Consumer {
    /// Starts the switches that are new, and stops those that are gone. The cursor must follow the state.
    pub(super) fn set_switches(&mut self, switches: Switches, stream: &mut dyn StreamStore) -> store::Result<()> {
        let Some(stored) = &self.store.state().switches else {
            self.keys = None;
            self.dead_letters = None;
            return Ok(());
        };
        let dying: Vec<u64> = stored.dying.keys().copied().collect();
        // What a new leader finds is committed. What a start finds may have been written without a sync, and a power
        // failure could still take it back after a successor was delivered or a dead letter was sent. A change makes a
        // sync due, and both wait for that.
        if self.keys.is_none() && self.dead_letters.is_none() && !stream.holds_rounds_together() {
            self.store.force_update(self.store.state().clone())?;
        }
        if let Some(by) = switches.order_by.filter(|_| self.keys.is_none()) {
            self.keys = Some(Box::new(KeyOrder::open(
                by,
                &mut Lent { store: &mut *self.store, stream, cursor: &mut self.cursor, settings: &self.settings },
            )?));
        }
        match (switches.dead_letter, &mut self.dead_letters) {
            (Some(causes), Some(letters)) => letters.set_causes(causes),
            (Some(causes), None) => {
                let letters = self.dead_letters.insert(Box::new(DeadLetters::new(causes)));
                for seq in dying {
                    letters.add(seq, self.store.assigned());
                }
            }
            (None, _) => {
                self.dead_letters = None;
                if let Some(keys) = &mut self.keys {
                    for seq in dying {
                        keys.end_later(seq, End::GivenUp);
                    }
                }
            }
        }
        Ok(())
    }

    /// Lets the keys act; `None` without order by key.
    #[inline]
    pub(super) fn with_keys<T>(
        &mut self,
        stream: &mut dyn StreamStore,
        act: impl FnOnce(&mut KeyOrder, &mut Lent<'_>) -> store::Result<T>,
    ) -> Option<store::Result<T>> {
        let keys = self.keys.as_deref_mut()?;
        Some(act(
            keys,
            &mut Lent { store: &mut *self.store, stream, cursor: &mut self.cursor, settings: &self.settings },
        ))
    }

    /// Ends some of the heads that wait for that. Returns whether any are left; nothing may be delivered then.
    #[inline]
    pub(super) fn end_heads(&mut self, steps: usize, upstream: &mut Upstream<'_>) -> store::Result<bool> {
        let releases = upstream.asks_consumers();
        let released = &mut *upstream.released;
        let release = |seq| released.extend(releases.then_some(seq));
        self.with_keys(upstream.store, |keys, lent| keys.end_heads(steps * SEARCH_WORK, lent, release))
            .unwrap_or(Ok(false))
    }

    /// Ends heads and counts, for some steps each. After a failure, the consumer tries again when its pause ends.
    #[inline]
    pub(super) fn tend_keys(&mut self, steps: usize, now: Moment, upstream: &mut Upstream<'_>) -> Delivered {
        if self.keys.is_none() {
            return Delivered::Idle;
        }
        let tended = self.end_heads(steps, upstream).and_then(|has_more| {
            Ok(self.with_keys(upstream.store, |keys, lent| keys.continue_pass(steps, lent)).transpose()? == Some(true)
                || has_more)
        });
        match self.note(tended) {
            Some(true) => return Delivered::More,
            Some(false) => {}
            None => self.pacing.wait_after_failure(now),
        }
        Delivered::Idle
    }

    /// Lets the scan of the keys run ahead of the deliveries, for some steps.
    pub(super) fn scan_ahead(&mut self, steps: usize, now: Moment, stream: &mut dyn StreamStore) -> Delivered {
        if !self.pacing.is_clear(now) {
            return Delivered::Idle;
        }
        let mut message = std::mem::take(&mut self.loaded);
        let scanned = self.with_keys(stream, |keys, lent| keys.scan_ahead(steps, lent, &mut message));
        self.loaded = message;
        match self.note(scanned.unwrap_or(Ok(false))) {
            Some(true) => return Delivered::More,
            Some(false) => {}
            None => self.pacing.wait_after_failure(now),
        }
        Delivered::Idle
    }

    /// See [`DeadLetters::begin`]; also `None` without dead letters.
    pub(super) fn begin_dying(&mut self, seq: u64, cause: Cause<'_>) -> Option<store::Result<Position>> {
        let noted = self.dead_letters.as_mut()?.begin(seq, cause, &mut *self.store)?;
        if noted.is_ok() {
            self.redelivery.remove(seq);
        }
        Some(noted)
    }

    /// Whether [`Consumer::send_dead_letters`] has something to do.
    #[inline]
    pub(crate) fn has_dead_letters_due(&self) -> bool {
        self.dead_letters.as_ref().is_some_and(|letters| letters.has_due())
    }

    /// Sends the copies that are due. Responses come to `inbox`, followed by the consumer's name and two more tokens.
    pub(crate) fn send_dead_letters(
        &mut self,
        inbox: &str,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> Delivered {
        let now = self.read_time(context);
        let Some(letters) = &mut self.dead_letters else { return Delivered::Idle };
        if let Some(gone) = letters.send_due(inbox, &self.config.name, self.store.state(), now, upstream, context) {
            self.terminate_vanished(gone, super::upstream::Departure::Unrequested, upstream, context);
            return Delivered::More;
        }
        if letters.has_due() { Delivered::More } else { Delivered::Idle }
    }

    /// Takes a response of the target, and acknowledges the message if its copy is stored.
    pub(crate) fn handle_copy_response(
        &mut self,
        response: CopyResponse<'_>,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) {
        let now = self.read_time(context);
        let Some(letters) = &mut self.dead_letters else { return };
        let stored = letters.handle_response(response, &self.config.name, self.store.state(), now, upstream, context);
        let Some(seq) = stored else { return };
        self.activity.record_ack(now);
        self.history.record_dead_letter(context.now.wall);
        let is_acknowledged = self.end_message(seq, upstream).is_some();
        if let Some(letters) = &mut self.dead_letters {
            letters.finish(seq, is_acknowledged, now);
            letters.warn_if_due(&self.config.name, upstream, context.now.mono);
        }
    }

    /// Whether order by key or dead letters are in force.
    pub(super) fn has_switches(&self) -> bool {
        self.store.state().switches.is_some()
    }

    /// Stores the scan position, with order by key.
    pub(super) fn record_scan(&mut self) -> store::Result<()> {
        let scan = self.cursor.next_seq().saturating_sub(1);
        if self.keys.is_some() && scan > self.store.state().delivered.stream_seq {
            self.store.update_switches(SwitchChange::scanned(scan))?;
        }
        Ok(())
    }

    /// The messages that match, are unfinished, and were never delivered.
    #[inline]
    pub(super) fn num_pending(&self) -> u64 {
        self.cursor.num_pending() + self.keys.as_ref().map_or(0, |keys| keys.undelivered(self.store.state()))
    }

    /// What the leader reports of the switches.
    pub(super) fn switches_info(&self, stream: &mut dyn StreamStore) -> Option<Box<SwitchesInfo>> {
        let state = self.store.state();
        let mut info = switches_info(&self.config, state)?;
        let head = state.ordered().and_then(|switches| switches.heads.first_key_value());
        if let Some(((oldest, keys), (seq, name))) = info.oldest_key.as_mut().zip(self.keys.as_ref()).zip(head) {
            oldest.behind = keys.behind(name);
            oldest.time = stream.load_seq(*seq).ok().flatten().map(|message| message.timestamp);
        }
        if let Some(letters) = self.dead_letters.as_ref().filter(|_| info.dying > 0) {
            letters.last_error().clone_into(&mut info.last_error);
        }
        Some(info)
    }
}
