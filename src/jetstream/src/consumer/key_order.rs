//! [`KeyOrder`]: which message of each key is in turn.
//!
//! The consumer's cursor *scans* the stream once. The first message of a key becomes its *head*; while the key has one, the scan
//! *passes over* its other messages. Only the heads are stored, so the state grows with the active keys, and not with the messages
//! that wait behind them. Those are listed in memory, up to a limit ([`Upcoming`]). The scan runs ahead of the deliveries, so that
//! a key behind the backlog of others gets a head, and takes turns with them ([`ReadyHeads`]).
//!
//! A head goes through: held (the end of its predecessor is not durable), ready, pending, ended. Without the hold, a crash could
//! bring the predecessor back after the successor was delivered: workers would see 1, 2, 1.
//!
//! **Invariant:** a matching message is unfinished if it is after the position of the scan, or at or after its key's
//! head. One change ends a head and names the next. The consumer's log and snapshots have this state, and so have
//! backups. `o.dat` has only the ack floor, so that any server can continue from it.
//!
//! The price is that a key advances once for each sync or commit, and that a large backlog is read twice. After a
//! start, a change of the leader or a purge, `num_pending` is too low until the messages between the lowest head and
//! the scan are counted again. Deliveries do not wait for that count.

use std::collections::{BTreeMap, VecDeque};
use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

use hashbrown::HashMap;
use jetstream_api::switches::OrderBy;
use store::{ConsumerStore, Filter, Position, Result, StoredMessage, StreamStore, SwitchChange};
use store_format::consumer::ConsumerState;

use super::key::filters_of;
use super::pending::{Cursor, Found};
use super::ready_heads::ReadyHeads;
use super::settings::Settings;
use super::upcoming::{Room, Upcoming};
use crate::mistake::Mistake;

/// Reading so many messages is one unit of the delivery budget. Each KiB counts as another message.
const STEP_WORK: usize = 256;

/// The scan runs ahead until so many heads wait. Without `max_ack_pending`, it would store one for each key of the stream.
const AHEAD_MAX: usize = 16_384;

/// A key of tokens whose list has run out advances the pass by so many steps, which cost about as much as a search.
const PASS_STEPS: usize = 16;

#[cfg(test)]
thread_local! {
    /// The searches of this thread.
    pub(crate) static SEARCHES: std::cell::Cell<u64> = const { std::cell::Cell::new(0) };
}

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
    ready: ReadyHeads,
    /// The keys with an [`Key::ended_at`], each once.
    held: VecDeque<(Position, Arc<[u8]>)>,
    /// The state that was found may have been written without a sync. Nothing new is delivered before this is durable.
    opened_at: Option<Position>,
    /// The heads that [`Self::end_heads`] will end.
    ending: BTreeMap<u64, End>,
    /// The sum of [`Key::behind`].
    behind: u64,
    room: Room,
    pass: Pass,
    /// Whether the last search has stopped although a message may follow without any client's help.
    is_searching: bool,
    loaded: StoredMessage,
}

/// Reading the messages before the scan position again, to count them or to continue the lists.
#[derive(Debug, Default)]
struct Pass {
    read_to: u64,
    /// It counts the messages up to this sequence, for the keys that are [`Key::is_recounted`].
    counts_to: u64,
    /// The key whose list has run out. The pass ends when that is full or complete.
    for_key: Option<Arc<[u8]>>,
}

/// What the list of a key says of its next message.
enum Successor {
    Known(Option<u64>),
    /// If there is one, it is among these sequences.
    Within(RangeInclusive<u64>),
}

#[derive(Debug, Default)]
struct Key {
    /// 0 for none.
    head: u64,
    /// No later message of the key was passed over.
    last_passed: u64,
    upcoming: Upcoming,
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
            ready: ReadyHeads::default(),
            held: VecDeque::new(),
            opened_at: Some(lent.store.assigned()),
            ending: BTreeMap::new(),
            behind: 0,
            room: Room::default(),
            pass: Pass::default(),
            is_searching: false,
            loaded: StoredMessage::default(),
        };
        for (head, _) in heads(state).filter(|(head, _)| !state.pending.contains_key(head)) {
            order.ready.insert(head);
        }
        order.review(None, lent)?;
        if Mistake::KeyNotStored.is_on() {
            for key in order.keys.values_mut().filter(|key| order.ending.contains_key(&key.head)) {
                key.last_passed = key.head;
            }
        }
        Ok(order)
    }

    /// Finds the heads that have left the stream or the filters, and starts counting again. Due after a purge, with its filter, and
    /// after a change of the consumer's filters.
    ///
    /// # Errors
    /// The stream can't be read.
    pub(super) fn review(&mut self, purged: Option<&Filter>, lent: &mut Lent<'_>) -> Result<()> {
        let state = lent.store.state();
        let scan = lent.cursor.next_seq().saturating_sub(1);
        let is_counting = !self.pass.uncounted().is_empty();
        let mut lowest = None;
        for (head, name) in heads(state) {
            let Some(key) = self.keys.get_mut(name) else { continue };
            if purged.is_none() {
                key.last_passed = scan;
                key.upcoming.restart_after(head, &mut self.room);
            }
            let is_purged = |filter| !filters_of(&self.by, name, std::slice::from_ref(filter)).is_empty();
            key.is_recounted =
                key.last_passed > head && ((is_counting && key.is_recounted) || purged.is_none_or(is_purged));
            if key.is_recounted {
                self.behind -= std::mem::take(&mut key.behind);
                lowest = lowest.or(Some(head));
            }
        }
        self.start_pass(Pass { read_to: lowest.unwrap_or(scan), counts_to: scan, for_key: None });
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
        self.keys.get(&*self.by.key_of(subject)).is_some_and(|key| (lowest..=seq).contains(&key.head))
    }

    /// The unfinished messages up to the scan position that were never delivered. Too low while it [is counting](Self::continue_pass).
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
                (None, head) => self.ready.insert(head),
            }
            has_freed = true;
        }
        has_freed
    }

    /// Loads the ready head whose turn it is, or scans for one step. [`Self::record_delivered`] is due if the message is sent.
    pub(super) fn find_next(&mut self, lent: &mut Lent<'_>, message: &mut StoredMessage) -> Result<Found> {
        let found = match self.ready.peek(lent.stream.config().is_compressed) {
            _ if self.opened_at.is_some() => Found::Held,
            Some(head) if lent.stream.load_seq_into(head, message)? => Found::Message { count: 1 },
            Some(head) => {
                self.end_later(head, End::Gone);
                Found::Gone
            }
            None => self.scan(&mut 0, STEP_WORK, lent, message)?,
        };
        self.is_searching = matches!(found, Found::Gone | Found::Held);
        Ok(found)
    }

    /// Scans for some steps although no request needs that, while there are heads. Returns whether more is left.
    ///
    /// Workers that are busy with the backlog of a few keys would otherwise never let the scan reach another one.
    pub(super) fn scan_ahead(
        &mut self,
        steps: usize,
        lent: &mut Lent<'_>,
        message: &mut StoredMessage,
    ) -> Result<bool> {
        if self.opened_at.is_some() || !lent.cursor.is_counted() || heads(lent.store.state()).len() == 0 {
            return Ok(false);
        }
        let mut work = 0;
        let work_max = steps.saturating_mul(STEP_WORK);
        while lent.cursor.num_pending() > 0 && waiting_heads(lent.store.state()) < AHEAD_MAX {
            if work >= work_max {
                return Ok(true);
            }
            if matches!(self.scan(&mut work, work_max, lent, message)?, Found::Held | Found::Nothing) {
                break;
            }
        }
        Ok(false)
    }

    /// Scans up to the next head, or until `work` has reached `work_max`.
    fn scan(
        &mut self,
        work: &mut usize,
        work_max: usize,
        lent: &mut Lent<'_>,
        message: &mut StoredMessage,
    ) -> Result<Found> {
        // If no head is ready and fewer messages are pending, some key is held, and its sync ends this.
        let is_full = |max| heads(lent.store.state()).len() >= max || self.keys.len() >= max.saturating_mul(2);
        if lent.settings.ack_pending_max.is_some_and(is_full) {
            return Ok(Found::Held);
        }
        let key_count = self.keys.len();
        while *work < work_max {
            let found = lent.cursor.load(&lent.settings.filters, lent.stream, message)?;
            if matches!(found, Found::NotYet) {
                *work = work_max;
                break;
            }
            if matches!(found, Found::Nothing) {
                return Ok(if waiting_heads(lent.store.state()) > 0 { Found::Held } else { Found::Nothing });
            }
            *work += work_of(message);
            let seq = message.seq;
            let name = self.by.key_of(&message.subject);
            if let Some(key) = self.keys.get_mut(&*name).filter(|key| key.head > 0) {
                if key.is_listed(&self.pass) {
                    key.upcoming.offer(seq, &mut self.room, key_count);
                }
                key.last_passed = seq;
                key.behind += 1;
                self.behind += 1;
                lent.cursor.record_delivered(seq);
                continue;
            }
            let name: Arc<[u8]> = name.into();
            let head = SwitchChange::Head { scan: seq, ended: 0, is_given_up: false, next: seq, key: name.clone() };
            lent.store.update_switches(head)?;
            lent.cursor.record_delivered(seq);
            let key = self.keys.entry(name).or_default();
            key.head = seq;
            key.last_passed = seq;
            key.upcoming.restart_after(seq, &mut self.room);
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
        self.ready.record_delivered(head);
    }

    /// Takes a matching message that has left the stream. Returns whether it was a head.
    ///
    /// The head ends later. Its successor may have left in the same batch; a search now would skip it, and the count would never
    /// learn of it.
    pub(super) fn handle_removed(&mut self, seq: u64, subject: &[u8]) -> bool {
        let Some(key) = self.keys.get_mut(&*self.by.key_of(subject)).filter(|key| key.head > 0) else { return false };
        let is_head = key.head == seq;
        if is_head {
            self.end_later(seq, End::Gone);
        } else if key.head < seq && seq <= key.last_passed {
            self.behind -= key.uncount(seq, &self.pass.uncounted());
        }
        is_head
    }

    /// Has [`Self::end_heads`] end a head.
    pub(super) fn end_later(&mut self, head: u64, why: End) {
        self.ending.entry(head).and_modify(|known| *known = why.max(*known)).or_insert(why);
        self.ready.remove(head);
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
            let needs_search = |key: &Key| key.upcoming.is_empty() && !key.is_listed(&self.pass);
            work += if key.is_some_and(needs_search) { SEARCH_WORK } else { 1 };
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
        let next = name.as_ref().map_or(Ok(None), |name| self.find_successor(name, lent))?;
        let Some((key, name)) = name.and_then(|name| Some((self.keys.get_mut(&name)?, name))) else {
            self.ending.remove(&head);
            return Ok(lent.store.assigned());
        };
        let scan = lent.cursor.next_seq().saturating_sub(1);
        let next_key = next.map(|_| name.clone()).unwrap_or_default();
        let change = SwitchChange::Head {
            scan,
            ended: head,
            is_given_up: why == End::GivenUp,
            next: next.unwrap_or(0),
            key: next_key,
        };
        let position = record_end(lent.store, change)?;
        self.ending.remove(&head);
        self.ready.remove(head);
        key.upcoming.advance_to(next.unwrap_or(key.last_passed), &mut self.room);
        key.head = next.unwrap_or(0);
        self.behind -= match next {
            Some(next) => key.uncount(next, &self.pass.uncounted()),
            None => std::mem::take(&mut key.behind),
        };
        if Mistake::NoWait.is_on() || (Mistake::FreeKeyForgotten.is_on() && next.is_none()) {
            if let Some(next) = next {
                self.ready.insert(next);
            }
        } else if key.ended_at.replace(position).is_none() {
            self.held.push_back((position, name));
        }
        Ok(position)
    }

    /// Returns the message of a key that follows its head, up to the scan position.
    fn find_successor(&mut self, name: &Arc<[u8]>, lent: &mut Lent<'_>) -> Result<Option<u64>> {
        let mut successor = self.listed_successor(name, lent.stream);
        // The stream's index finds a whole subject cheaply. A search for tokens reads blocks, and serves one key once. Each also
        // advances the pass, so all searches together cost about as much as that.
        if matches!((&successor, &self.by), (Successor::Within(_), OrderBy::Tokens(_))) {
            if !self.is_in_pass() {
                let has_use =
                    |key: &&Key| !key.is_listed(&self.pass) && key.upcoming.is_short(&self.room, self.keys.len());
                let starts = self.keys.values().filter(has_use).map(|key| key.upcoming.listed_to(self.pass.read_to));
                let read_to = starts.min().expect("the list of this key is empty and incomplete");
                self.start_pass(Pass { read_to, counts_to: 0, for_key: Some(name.clone()) });
            }
            self.continue_pass(PASS_STEPS, lent)?;
            successor = self.listed_successor(name, lent.stream);
        }
        match successor {
            Successor::Known(next) => Ok(next),
            Successor::Within(seqs) => search(&self.by, name, seqs, &mut self.loaded, lent),
        }
    }

    fn listed_successor(&mut self, name: &[u8], stream: &dyn StreamStore) -> Successor {
        let Some(key) = self.keys.get_mut(name) else { return Successor::Known(None) };
        match key.upcoming.first(stream, &mut self.room) {
            None if !key.is_listed(&self.pass) => {
                Successor::Within(key.upcoming.listed_to(self.pass.read_to) + 1..=key.last_passed)
            }
            next => Successor::Known(next),
        }
    }

    fn start_pass(&mut self, pass: Pass) {
        for key in self.keys.values_mut() {
            key.upcoming.change_pass(self.pass.read_to, pass.read_to);
        }
        self.pass = pass;
    }

    fn is_in_pass(&self) -> bool {
        let key = self.pass.for_key.as_ref().and_then(|name| self.keys.get(name));
        !self.pass.uncounted().is_empty()
            || key.is_some_and(|key| key.upcoming.is_in_pass() && !key.is_listed(&self.pass))
    }

    /// Counts and lists messages that were passed over, for some steps. Returns whether any are left.
    ///
    /// # Errors
    /// The stream can't be read.
    pub(super) fn continue_pass(&mut self, steps: usize, lent: &mut Lent<'_>) -> Result<bool> {
        if !self.is_in_pass() {
            self.pass.for_key = None;
            return Ok(false);
        }
        let scan = lent.cursor.next_seq().saturating_sub(1);
        let key_count = self.keys.len();
        let mut work = 0;
        while work < steps.saturating_mul(STEP_WORK) {
            let Some(seq) = lent.stream.first_match(&lent.settings.filters, self.pass.read_to + 1, scan)? else {
                self.pass.read_to = scan;
                break;
            };
            if lent.stream.load_seq_into(seq, &mut self.loaded)?
                && let Some(key) = self.keys.get_mut(&*self.by.key_of(&self.loaded.subject))
                && (1..seq).contains(&key.head)
            {
                if key.is_recounted && seq <= self.pass.counts_to {
                    key.behind += 1;
                    self.behind += 1;
                }
                if key.upcoming.is_in_pass() {
                    key.upcoming.offer(seq, &mut self.room, key_count);
                }
            }
            self.pass.read_to = seq;
            work += work_of(&self.loaded);
        }
        Ok(self.is_in_pass())
    }
}

impl Pass {
    /// The sequences that [`Key::behind`] does not cover yet, for the keys that are [`Key::is_recounted`].
    fn uncounted(&self) -> Range<u64> {
        self.read_to.saturating_add(1)..self.counts_to.saturating_add(1)
    }
}

impl Key {
    /// Whether its list has all messages that were passed over.
    fn is_listed(&self, pass: &Pass) -> bool {
        self.upcoming.listed_to(pass.read_to) >= self.last_passed
    }

    /// Takes a message that was passed over out of the count, if it is in it. Returns by how much the count has fallen.
    fn uncount(&mut self, seq: u64, uncounted: &Range<u64>) -> u64 {
        let taken = self.behind.min(u64::from(!(self.is_recounted && uncounted.contains(&seq))));
        self.behind -= taken;
        taken
    }
}

/// Returns the first message of a key that the filters match.
fn search(
    by: &OrderBy,
    name: &[u8],
    seqs: RangeInclusive<u64>,
    loaded: &mut StoredMessage,
    lent: &mut Lent<'_>,
) -> Result<Option<u64>> {
    #[cfg(test)]
    SEARCHES.set(SEARCHES.get() + 1);
    let filters = filters_of(by, name, &lent.settings.filters);
    let (mut from, to) = seqs.into_inner();
    while !filters.is_empty()
        && let Some(seq) = lent.stream.first_match(&filters, from, to)?
    {
        if lent.stream.load_seq_into(seq, loaded)?
            && lent.settings.matches(&loaded.subject)
            && *by.key_of(&loaded.subject) == *name
        {
            return Ok(Some(seq));
        }
        from = seq + 1;
    }
    Ok(None)
}

fn record_end(store: &mut dyn ConsumerStore, change: SwitchChange) -> Result<Position> {
    if Mistake::TwoChanges.is_on()
        && let SwitchChange::Head { scan, ended, is_given_up, .. } = change
    {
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
