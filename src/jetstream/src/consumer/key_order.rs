//! [`KeyOrder`]: which message of each key is in turn.
//!
//! The consumer's cursor *scans* the stream once. The first message of a key becomes its *head*; while the key has one, the scan
//! *passes over* its other messages and remembers only the first few. After those, the stream's index finds the next head. So
//! the state grows with the active keys, and not with the messages that wait behind them.
//!
//! A head goes through: held (the end of its predecessor is not durable), ready, pending, ended. Without the hold, a crash could
//! bring the predecessor back after the successor was delivered: workers would see 1, 2, 1.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

use hashbrown::HashMap;
use jetstream_api::switches::OrderBy;
use store::{ConsumerStore, Filter, Position, Result, StoredMessage, StreamStore, SwitchChange};
use store_format::consumer::ConsumerState;

use super::delivery::Found;
use super::key::{filters_of, key_of};
use super::pending::Cursor;
use super::settings::Settings;
use crate::mistake::Mistake;

/// Reading so many messages is one unit of the delivery budget. Each KiB counts as another message.
const STEP_WORK: usize = 256;

/// A key remembers so many of the messages that wait behind its head, which spares the searches for them. Tests need both ways.
const UPCOMING_MAX: usize = if cfg!(test) { 2 } else { 32 };

/// A search in the stream costs as much as so many ends without one.
pub(super) const SEARCH_WORK: usize = 32;

/// Why a head ends. If several reasons meet, the greatest counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum End {
    /// It has reached `max_deliver`, and stays in a stream that keeps what consumers need.
    GivenUp,
    /// It has left the stream, or the filters.
    Gone,
    Acknowledged,
}

/// The parts of a consumer and its stream that one call uses.
pub(super) struct Lent<'a> {
    pub(super) store: &'a mut dyn ConsumerStore,
    pub(super) stream: &'a mut dyn StreamStore,
    pub(super) cursor: &'a mut Cursor,
    pub(super) settings: &'a Settings,
}

/// What only the leader knows of the keys. The heads themselves are in the consumer's store.
#[derive(Debug)]
pub(super) struct KeyOrder {
    by: OrderBy,
    /// The keys that have a head, or whose last end is not durable.
    keys: HashMap<Arc<[u8]>, Key>,
    /// The heads that may be delivered for the first time.
    ready: BTreeSet<u64>,
    /// The keys with an [`Key::ended_at`], each once.
    held: VecDeque<(Position, Arc<[u8]>)>,
    /// The state that was found may have been written without a sync. Nothing new is delivered before this is durable.
    opened_at: Option<Position>,
    /// The heads that [`Self::end_heads`] will end.
    ending: BTreeMap<u64, End>,
    /// The sum of [`Key::behind`].
    behind: u64,
    /// The sequences that [`Key::behind`] does not cover yet, for the keys that are [`Key::is_recounted`].
    uncounted: Range<u64>,
    /// Whether the last search has stopped although a message may follow without any client's help.
    is_searching: bool,
    loaded: StoredMessage,
}

#[derive(Debug, Default)]
struct Key {
    /// 0 for none.
    head: u64,
    /// No later message of the key was passed over.
    last_passed: u64,
    /// The first messages that were passed over after the head.
    upcoming: VecDeque<u64>,
    /// Whether others may follow them, which only a search finds.
    has_more: bool,
    /// How many were passed over. `num_pending` includes it, but which message is next never depends on it.
    behind: u64,
    is_recounted: bool,
    /// The end of the previous head, until that is durable.
    ended_at: Option<Position>,
}

impl KeyOrder {
    /// Continues from the heads of a state, once all its changes so far are durable.
    ///
    /// # Errors
    /// The stream can't be read.
    pub(super) fn open(by: OrderBy, lent: &mut Lent<'_>) -> Result<Self> {
        let state = lent.store.state();
        let mut order = Self {
            by,
            keys: heads(state).map(|(head, key)| (key.into(), Key { head, ..Key::default() })).collect(),
            ready: heads(state).map(|(head, _)| head).filter(|head| !state.pending.contains_key(head)).collect(),
            held: VecDeque::new(),
            opened_at: Some(lent.store.assigned()),
            ending: BTreeMap::new(),
            behind: 0,
            uncounted: 0..0,
            is_searching: false,
            loaded: StoredMessage::default(),
        };
        order.review(None, lent)?;
        if Mistake::KeyNotStored.is_on() {
            order
                .keys
                .values_mut()
                .filter(|key| order.ending.contains_key(&key.head))
                .for_each(|key| key.has_more = false);
        }
        Ok(order)
    }

    /// Finds the heads that have left the stream or the filters, and starts counting again. Due after a purge, with its filter, and
    /// after a change of the consumer's filters.
    ///
    /// # Errors
    /// The stream can't be read.
    pub(super) fn review(&mut self, purged: Option<&Filter>, lent: &mut Lent<'_>) -> Result<()> {
        let (state, scan) = (lent.store.state(), lent.cursor.next_seq().saturating_sub(1));
        let is_counting = !self.uncounted.is_empty();
        let mut lowest = None;
        for (head, name) in heads(state) {
            let Some(key) = self.keys.get_mut(name) else { continue };
            if purged.is_none() {
                key.last_passed = scan;
            }
            let is_purged = |filter| !filters_of(&self.by, name, std::slice::from_ref(filter)).is_empty();
            key.is_recounted =
                key.last_passed > head && ((is_counting && key.is_recounted) || purged.is_none_or(is_purged));
            if key.is_recounted {
                self.behind -= std::mem::take(&mut key.behind);
                (key.upcoming, key.has_more) = (VecDeque::new(), true);
                lowest = lowest.or(Some(head));
            }
        }
        self.uncounted = lowest.map_or(0..0, |lowest| lowest + 1..scan + 1);
        for (head, _) in heads(state) {
            let stays = match lent.stream.load_seq_into(head, &mut self.loaded)? {
                true => state.pending.contains_key(&head) || lent.settings.matches(&self.loaded.subject),
                false => lent.stream.is_being_fetched(head),
            };
            if !stays {
                self.end_later(head, End::Gone);
            }
        }
        Ok(())
    }

    /// Whether a message that matches the filters, and is not after the scan position, is unfinished.
    pub(super) fn is_unfinished(&self, seq: u64, subject: &[u8]) -> bool {
        let lowest = if Mistake::NeedsOnlyHeads.is_on() { seq } else { 1 };
        self.keys.get(&*key_of(&self.by, subject)).is_some_and(|key| (lowest..=seq).contains(&key.head))
    }

    /// The unfinished messages up to the scan position that were never delivered. Too low while it [is counting](Self::count).
    pub(super) fn undelivered(&self, state: &ConsumerState) -> u64 {
        self.behind + waiting_heads(state) as u64
    }

    /// The messages that were passed over for a key.
    pub(super) fn behind(&self, key: &[u8]) -> u64 {
        self.keys.get(key).map_or(0, |key| key.behind)
    }

    /// Whether a request that doesn't wait must stay, because the consumer has not looked at everything that it may deliver.
    pub(super) fn is_searching(&self) -> bool {
        self.is_searching
    }

    /// Notes that only a client can bring about another delivery.
    pub(super) fn stop_searching(&mut self) {
        self.is_searching = false;
    }

    /// Whether a head may wait for a sync.
    pub(super) fn wants_sync(&self) -> bool {
        self.opened_at.is_some() || !self.held.is_empty()
    }

    /// Frees the keys whose ends are durable. Returns whether there are any.
    pub(super) fn handle_durable(&mut self, durable: Position) -> bool {
        let mut has_freed = self.opened_at.take_if(|at| *at <= durable).is_some();
        while let Some((_, name)) = self.held.pop_front_if(|(at, _)| *at <= durable) {
            let Some(key) = self.keys.get_mut(&name) else { continue };
            key.ended_at.take_if(|at| *at <= durable);
            match (key.ended_at, key.head) {
                (Some(at), _) => self.held.push_back((at, name)),
                (None, 0) => _ = self.keys.remove(&name),
                (None, head) => _ = self.ready.insert(head),
            }
            has_freed = true;
        }
        has_freed
    }

    /// Loads the lowest ready head, or scans for one step. [`Self::record_delivered`] is due if the message is sent.
    ///
    /// # Errors
    /// A store fails.
    pub(super) fn find_next(&mut self, lent: &mut Lent<'_>, message: &mut StoredMessage) -> Result<Found> {
        let found = self.scan(lent, message)?;
        self.is_searching = matches!(found, Found::Gone | Found::Held);
        Ok(found)
    }

    fn scan(&mut self, lent: &mut Lent<'_>, message: &mut StoredMessage) -> Result<Found> {
        if self.opened_at.is_some() {
            return Ok(Found::Held);
        }
        if let Some(head) = self.ready.first().copied() {
            if lent.stream.load_seq_into(head, message)? {
                return Ok(Found::Message { count: 1 });
            }
            self.end_later(head, End::Gone);
            return Ok(Found::Gone);
        }
        // Fewer messages are pending, so some key is held, and its sync ends this.
        let is_full = |max| heads(lent.store.state()).len() >= max || self.keys.len() >= max.saturating_mul(2);
        if lent.settings.ack_pending_max.is_some_and(is_full) {
            return Ok(Found::Held);
        }
        let mut work = 0;
        while work < STEP_WORK {
            if !lent.cursor.load(&lent.settings.filters, lent.stream, message)? {
                return Ok(if waiting_heads(lent.store.state()) > 0 { Found::Held } else { Found::Nothing });
            }
            let (seq, name) = (message.seq, key_of(&self.by, &message.subject));
            if let Some(key) = self.keys.get_mut(&*name).filter(|key| key.head > 0) {
                (key.last_passed, key.behind, self.behind) = (seq, key.behind + 1, self.behind + 1);
                key.has_more |= key.upcoming.len() >= UPCOMING_MAX;
                key.upcoming.extend((!key.has_more).then_some(seq));
                lent.cursor.record_delivered(seq);
                work += work_of(message);
                continue;
            }
            let name: Arc<[u8]> = name.into();
            let head = SwitchChange::Head { scan: seq, ended: 0, is_given_up: false, next: seq, key: name.clone() };
            lent.store.update_switches(head)?;
            lent.cursor.record_delivered(seq);
            let key = self.keys.entry(name).or_default();
            (key.head, key.last_passed) = (seq, seq);
            if key.ended_at.is_some() {
                break;
            }
            self.ready.insert(seq);
            return Ok(Found::Message { count: 1 });
        }
        Ok(Found::Gone)
    }

    /// Notes the first delivery of a head.
    pub(super) fn record_delivered(&mut self, head: u64) {
        self.ready.remove(&head);
    }

    /// Takes a matching message that has left the stream. Returns whether it was a head.
    ///
    /// The head ends later. Its successor may have left in the same batch; a search now would skip it, and the count would never
    /// learn of it.
    pub(super) fn handle_removed(&mut self, seq: u64, subject: &[u8]) -> bool {
        let Some(key) = self.keys.get_mut(&*key_of(&self.by, subject)).filter(|key| key.head > 0) else { return false };
        let is_head = key.head == seq;
        if is_head {
            self.end_later(seq, End::Gone);
        } else if key.head < seq && seq <= key.last_passed {
            key.upcoming.retain(|passed| *passed != seq);
            self.behind -= key.uncount(seq, &self.uncounted);
        }
        is_head
    }

    /// Has [`Self::end_heads`] end a head.
    pub(super) fn end_later(&mut self, head: u64, why: End) {
        self.ending.entry(head).and_modify(|known| *known = why.max(*known)).or_insert(why);
        self.ready.remove(&head);
    }

    /// Ends heads that wait for that, until `work_max` is done, and passes on those that were acknowledged. Returns whether any
    /// are left.
    ///
    /// # Errors
    /// A store fails; the others continue to wait.
    pub(super) fn end_heads(
        &mut self,
        work_max: usize,
        lent: &mut Lent<'_>,
        mut release: impl FnMut(u64),
    ) -> Result<bool> {
        let mut work = 0;
        while let Some((&head, &why)) = self.ending.first_key_value().filter(|_| work < work_max) {
            let name = lent.store.state().ordered().and_then(|switches| switches.heads.get(&head));
            let key = name.and_then(|name| self.keys.get(name));
            work += if key.is_some_and(|key| key.has_more) { SEARCH_WORK } else { 1 };
            let is_acknowledged = key.is_some() && why == End::Acknowledged;
            self.end(head, why, lent)?;
            if is_acknowledged {
                release(head);
            }
        }
        Ok(!self.ending.is_empty())
    }

    /// Replaces a head by the next message of its key. Returns the position of the change.
    ///
    /// # Errors
    /// A store fails, and the head stays.
    pub(super) fn end(&mut self, head: u64, why: End, lent: &mut Lent<'_>) -> Result<Position> {
        let name = lent.store.state().ordered().and_then(|switches| switches.heads.get(&head)).cloned();
        let Some((key, name)) = name.and_then(|name| Some((self.keys.get_mut(&name)?, name))) else {
            self.ending.remove(&head);
            return Ok(lent.store.assigned());
        };
        let next = match key.upcoming.front() {
            None if key.has_more => search((&self.by, &name), head + 1..=key.last_passed, &mut self.loaded, lent)?,
            known => known.copied(),
        };
        let (scan, is_given_up) = (lent.cursor.next_seq().saturating_sub(1), why == End::GivenUp);
        let next_key = next.map(|_| name.clone()).unwrap_or_default();
        let change = SwitchChange::Head { scan, ended: head, is_given_up, next: next.unwrap_or(0), key: next_key };
        let position = record_end(lent.store, change)?;
        self.ending.remove(&head);
        self.ready.remove(&head);
        key.upcoming.pop_front();
        key.has_more &= next.is_some_and(|next| next < key.last_passed);
        key.head = next.unwrap_or(0);
        self.behind -= match next {
            Some(next) => key.uncount(next, &self.uncounted),
            None => std::mem::take(&mut key.behind),
        };
        if Mistake::NoWait.is_on() || (Mistake::FreeKeyForgotten.is_on() && next.is_none()) {
            self.ready.extend(next);
        } else if key.ended_at.replace(position).is_none() {
            self.held.push_back((position, name));
        }
        Ok(position)
    }

    /// Counts the messages that were passed over before [`Self::review`], for some steps. Returns whether any are left.
    ///
    /// # Errors
    /// The stream can't be read.
    pub(super) fn count(&mut self, steps: usize, lent: &mut Lent<'_>) -> Result<bool> {
        let mut work = 0;
        while !self.uncounted.is_empty() && work < steps.saturating_mul(STEP_WORK) {
            let Range { start, end } = self.uncounted;
            let Some(seq) = lent.stream.first_match(&lent.settings.filters, start, end - 1)? else {
                self.uncounted = 0..0;
                break;
            };
            if lent.stream.load_seq_into(seq, &mut self.loaded)?
                && let Some(key) = self.keys.get_mut(&*key_of(&self.by, &self.loaded.subject))
                && key.is_recounted
                && (1..seq).contains(&key.head)
            {
                key.behind += 1;
                self.behind += 1;
            }
            self.uncounted.start = seq + 1;
            work += work_of(&self.loaded);
        }
        Ok(!self.uncounted.is_empty())
    }
}

impl Key {
    /// Takes a message that was passed over out of the count, if it is in it. Returns by how much the count has fallen.
    fn uncount(&mut self, seq: u64, uncounted: &Range<u64>) -> u64 {
        let taken = self.behind.min(u64::from(!(self.is_recounted && uncounted.contains(&seq))));
        self.behind -= taken;
        taken
    }
}

/// Returns the first message of a key that the filters match.
fn search(
    (by, name): (&OrderBy, &[u8]),
    seqs: RangeInclusive<u64>,
    loaded: &mut StoredMessage,
    lent: &mut Lent<'_>,
) -> Result<Option<u64>> {
    let (filters, (mut from, to)) = (filters_of(by, name, &lent.settings.filters), seqs.into_inner());
    while !filters.is_empty()
        && let Some(seq) = lent.stream.first_match(&filters, from, to)?
    {
        if lent.stream.load_seq_into(seq, loaded)?
            && lent.settings.matches(&loaded.subject)
            && *key_of(by, &loaded.subject) == *name
        {
            return Ok(Some(seq));
        }
        from = seq + 1;
    }
    Ok(None)
}

fn record_end(store: &mut dyn ConsumerStore, change: SwitchChange) -> Result<Position> {
    if let (SwitchChange::Head { scan, ended, is_given_up, .. }, true) = (&change, Mistake::TwoChanges.is_on()) {
        let (scan, ended, is_given_up) = (*scan, *ended, *is_given_up);
        store.update_switches(SwitchChange::Head { scan, ended, is_given_up, next: 0, key: Arc::default() })?;
        store.stop()?;
    }
    let delivered = store.state().delivered;
    let position = store.update_switches(change)?;
    if Mistake::ScanNotRecorded.is_on() {
        let mut state = ConsumerState { delivered, ..store.state().clone() };
        state.follow_heads();
        return store.force_update(state).or(Ok(position));
    }
    Ok(position)
}

/// The heads with their keys, the lowest first.
fn heads(state: &ConsumerState) -> impl ExactSizeIterator<Item = (u64, &[u8])> {
    let heads = state.ordered().map(|switches| switches.heads.iter()).unwrap_or_default();
    heads.map(|(head, key)| (*head, &**key))
}

/// The number of heads that were never delivered.
fn waiting_heads(state: &ConsumerState) -> usize {
    heads(state).len().saturating_sub(state.pending.len())
}

fn work_of(message: &StoredMessage) -> usize {
    1 + (message.headers.len() + message.payload.len()) / 1024
}
