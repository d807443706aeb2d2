//! [`Cursor`]: where a consumer reads next, and the exact count of what it has not delivered yet.

use std::collections::BTreeSet;

use clock::Timestamp;
use jetstream_api::{ConsumerConfig, DeliverPolicy};
use store::{Filter, LastSteps, Result, Searched, StoredMessage, StreamStore};

/// A count that looks at no more subjects is made at once.
const QUICK_SUBJECTS_MAX: usize = 1024;

/// A search on a thread that must not wait looks at no more sequences.
const QUICK_SEARCH_MAX: u64 = 1024;

/// What is known of the number of pending messages.
///
/// `Unknown` becomes `Exact` when the number is needed, if it is quick to count. Otherwise it becomes `Wanted`, and the stream
/// takes it through `Queued` and perhaps `Scanning` to `Exact`. The consumer delivers nothing meanwhile, because each delivery
/// names the number.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
enum Count {
    /// It is kept up to date.
    Exact,
    /// No client has needed it yet.
    #[default]
    Unknown,
    /// A client needs it, and the stream does not know that yet.
    Wanted,
    /// The stream will count.
    Queued,
    /// The stream reads the messages, for this consumer and others.
    Scanning {
        /// The matches so far.
        matches: u64,
        first_seq: Option<std::num::NonZeroU64>,
    },
}

/// The last messages of every subject, which come first; then everything behind `resume_after`.
#[derive(Debug)]
struct SkipList {
    seqs: BTreeSet<u64>,
    resume_after: u64,
}

/// Where a consumer reads next.
///
/// `num_pending` counts the durable messages that match and were never delivered. It is counted once in the store and kept
/// up to date from then on: a message that becomes durable, one that is delivered, one that leaves the stream.
#[derive(Debug, Default)]
pub(crate) struct Cursor {
    next_seq: u64,
    skip: Option<SkipList>,
    num_pending: u64,
    /// `num_pending` means nothing unless this is [`Count::Exact`].
    count: Count,
    /// A scan or a search has found no match between `next_seq` and this sequence.
    search_from: u64,
    /// The bytes that its searches have read and not delivered, since their last pause.
    skipped_len: u32,
    /// Whether the last search has paused after a step.
    is_search_paused: bool,
    /// Whether there was nothing at the last look, and nothing was stored since.
    is_exhausted: bool,
    /// The last sequence of the stream when that last happened.
    skipped_to: u64,
}

impl Cursor {
    /// The cursor of a consumer that never delivered anything: where its policy puts it. `lasts` is a finished search.
    pub(super) fn start(
        config: &ConsumerConfig,
        filters: &[Filter],
        lasts: Option<LastSteps>,
        store: &mut dyn StreamStore,
    ) -> Result<Self> {
        let state = store.state();
        let mut cursor = Self::default();
        let wanted = match config.deliver_policy {
            _ if config.opt_start_seq > 0 => config.opt_start_seq,
            DeliverPolicy::All | DeliverPolicy::ByStartSequence => state.first_seq,
            DeliverPolicy::Last if filters.is_empty() => state.last_seq,
            DeliverPolicy::Last => store.filtered_state(filters, 1)?.last_seq,
            DeliverPolicy::New => state.last_seq + 1,
            DeliverPolicy::ByStartTime => match config.opt_start_time.map(Timestamp::from) {
                Some(time) if filters.is_empty() => store.seq_from_time(time)?,
                // Observed: nats-server 2.15.1 starts at the first match of the stream, unless that is its last message.
                Some(time) => {
                    let first_match = store.first_match(filters, 1, u64::MAX)?.unwrap_or(0);
                    store.seq_from_time(time)?.max(if first_match < state.last_seq { first_match } else { 0 })
                }
                None => state.last_seq + 1,
            },
            DeliverPolicy::LastPerSubject if is_last_all(store) => state.first_seq,
            DeliverPolicy::LastPerSubject => {
                cursor.skip = match lasts.filter(|lasts| !lasts.found.is_empty()) {
                    Some(lasts) => Some(SkipList { seqs: lasts.found, resume_after: lasts.to }),
                    None => skip_list(filters, state.last_seq, 0, store)?,
                };
                cursor.skip.as_ref().and_then(|skip| skip.seqs.first().copied()).unwrap_or(state.last_seq)
            }
        };
        let is_clamped = config.opt_start_seq == 0;
        cursor.next_seq = match () {
            () if state.first_seq == 0 && is_clamped => 1,
            () if wanted > state.last_seq && is_clamped => state.last_seq + 1,
            () => wanted.max(state.first_seq).max(1),
        };
        cursor.forget_count(filters, store)?;
        Ok(cursor)
    }

    /// The cursor of a consumer that goes on behind what it delivered.
    pub(super) fn resume(
        config: &ConsumerConfig,
        filters: &[Filter],
        created: Timestamp,
        next_seq: u64,
        store: &mut dyn StreamStore,
    ) -> Result<Self> {
        let mut cursor = Self { next_seq: next_seq.max(1), ..Self::default() };
        if config.deliver_policy == DeliverPolicy::LastPerSubject && config.opt_start_seq == 0 && !is_last_all(store) {
            // Where the list ended is not kept anywhere: it is what there was when the consumer was made.
            let resume_after = store.seq_from_time(created)?.saturating_sub(1);
            if cursor.next_seq <= resume_after {
                cursor.skip = skip_list(filters, resume_after, cursor.next_seq, store)?;
                if cursor.skip.is_none() {
                    cursor.next_seq = resume_after + 1;
                }
            }
        }
        cursor.forget_count(filters, store)?;
        Ok(cursor)
    }

    /// Notes that the count is out of date. A leader counts only for the consumers that are used, so that it serves at once.
    fn forget_count(&mut self, filters: &[Filter], store: &mut dyn StreamStore) -> Result<()> {
        self.is_exhausted = false;
        self.search_from = 0;
        if matches!(self.count, Count::Wanted | Count::Queued) {
            return Ok(());
        }
        self.count = Count::Unknown;
        if store.holds_rounds_together() || store.is_count_costly(filters, self.count_from(), QUICK_SUBJECTS_MAX)? {
            return Ok(());
        }
        self.count_now(filters, store)
    }

    /// Counts what is left in the store if that is due and quick, and otherwise leaves it to the stream. Returns whether the
    /// count is exact.
    pub(super) fn want_count(&mut self, filters: &[Filter], store: &mut dyn StreamStore) -> Result<bool> {
        if self.count == Count::Unknown {
            if store.is_count_costly(filters, self.count_from(), QUICK_SUBJECTS_MAX)? {
                self.count = Count::Wanted;
            } else {
                self.count_now(filters, store)?;
            }
        }
        Ok(self.count == Count::Exact)
    }

    /// Counts what is left in the store unless that is known, however long it takes.
    pub(super) fn count_now(&mut self, filters: &[Filter], store: &mut dyn StreamStore) -> Result<()> {
        if self.count != Count::Exact {
            self.count = Count::Unknown;
            self.set_count(store.count_matches(filters, self.count_from())?);
        }
        Ok(())
    }

    fn set_count(&mut self, matches: u64) {
        self.num_pending = matches + self.skip.as_ref().map_or(0, |skip| skip.seqs.len() as u64);
        self.count = Count::Exact;
        self.is_exhausted = false;
    }

    /// The sequence from which on all matching messages are pending.
    pub(crate) fn count_from(&self) -> u64 {
        self.skip.as_ref().map_or(self.next_seq, |skip| skip.resume_after + 1)
    }

    /// Whether a client waits for the count.
    pub(super) fn is_counting(&self) -> bool {
        !matches!(self.count, Count::Exact | Count::Unknown)
    }

    /// Whether a search is between two steps, and will find a message.
    pub(super) fn is_searching(&self) -> bool {
        self.is_search_paused && self.num_pending > 0
    }

    pub(crate) fn is_counted(&self) -> bool {
        self.count == Count::Exact
    }

    /// Whether the count waits for its turn in the stream.
    pub(crate) fn is_queued(&self) -> bool {
        self.count == Count::Queued
    }

    /// Leaves the count to the stream, if a client has begun to wait for it. Returns whether the stream must queue it.
    #[inline]
    pub(crate) fn queue_count(&mut self) -> bool {
        let is_wanted = self.count == Count::Wanted;
        if is_wanted {
            self.count = Count::Queued;
        }
        is_wanted
    }

    /// Joins a scan of the stream, if the count is queued. Returns whether it has.
    pub(crate) fn join_scan(&mut self) -> bool {
        let is_queued = self.is_queued();
        if is_queued {
            self.count = Count::Scanning { matches: 0, first_seq: None };
        }
        is_queued
    }

    /// Leaves a scan that was given up. Returns whether the stream must queue the count again.
    pub(crate) fn leave_scan(&mut self) -> bool {
        let is_scanning = matches!(self.count, Count::Scanning { .. });
        if is_scanning {
            self.count = Count::Queued;
        }
        is_scanning
    }

    /// Takes a matching message that a scan has read, or with a negative `change`, one that has left the stream since.
    pub(super) fn tally(&mut self, seq: u64, change: i64) {
        if seq >= self.count_from()
            && let Count::Scanning { matches, first_seq } = &mut self.count
        {
            *matches = matches.saturating_add_signed(change);
            *first_seq = first_seq.or(std::num::NonZeroU64::new(seq));
        }
    }

    /// Takes the result of a scan that has read all durable messages, which are those before `end`.
    pub(crate) fn finish_scan(&mut self, end: u64) {
        if let Count::Scanning { matches, first_seq } = self.count {
            self.set_count(matches);
            self.search_from = first_seq.map_or(end, u64::from);
        }
    }

    /// The next sequence to be looked at.
    pub(super) fn next_seq(&self) -> u64 {
        self.next_seq
    }

    pub(super) fn skipped_to(&self) -> u64 {
        self.skipped_to
    }

    /// Messages that match and were never delivered.
    pub(super) fn num_pending(&self) -> u64 {
        self.num_pending
    }

    /// Whether a message that was never delivered is still to come.
    pub(super) fn is_ahead(&self, seq: u64) -> bool {
        match &self.skip {
            Some(skip) if seq <= skip.resume_after => skip.seqs.contains(&seq),
            Some(_) => true,
            None => seq >= self.next_seq,
        }
    }

    /// A matching message became durable.
    pub(super) fn record_stored(&mut self, seq: u64) {
        if self.is_ahead(seq) {
            self.num_pending += 1;
            self.is_exhausted = false;
        }
    }

    /// A matching message left the stream.
    pub(super) fn record_removed(&mut self, seq: u64) {
        if !self.is_ahead(seq) {
            return;
        }
        self.num_pending = self.num_pending.saturating_sub(1);
        if let Some(skip) = &mut self.skip
            && skip.seqs.remove(&seq)
        {
            self.end_skipping();
        }
    }

    /// Steps over everything below a sequence, which left the stream.
    pub(super) fn raise(&mut self, first_seq: u64, filters: &[Filter], store: &mut dyn StreamStore) -> Result<()> {
        self.next_seq = self.next_seq.max(first_seq);
        if let Some(skip) = &mut self.skip {
            skip.seqs.retain(|seq| store.is_stored(*seq) || store.is_being_fetched(*seq));
            self.end_skipping();
        }
        self.forget_count(filters, store)
    }

    /// Whether [`Cursor::load`] reads no file, and is quick.
    pub(super) fn is_next_in_memory(&self, filters: &[Filter], store: &mut dyn StreamStore) -> bool {
        if self.is_exhausted {
            return true;
        }
        let from = self.next_seq.max(self.search_from);
        let Some(end) = store.memory_end(from).filter(|_| self.skip.is_none()) else { return false };
        let to = end.min(from.saturating_add(QUICK_SEARCH_MAX));
        matches!(store.first_match(filters, from, to), Ok(Some(_))) || store.state().last_seq <= to
    }

    /// Loads the next message that was never delivered.
    pub(super) fn load(
        &mut self,
        filters: &[Filter],
        store: &mut dyn StreamStore,
        message: &mut StoredMessage,
    ) -> Result<Found> {
        if self.is_exhausted {
            if !filters.is_empty() {
                self.skipped_to = store.state().last_seq;
            }
            return Ok(Found::Nothing);
        }
        while let Some(skip) = &mut self.skip {
            let Some(seq) = skip.seqs.first().copied() else {
                self.end_skipping();
                break;
            };
            if store.load_seq_into(seq, message)? {
                return Ok(Found::Message { count: 1 });
            }
            skip.seqs.pop_first();
            self.num_pending = self.num_pending.saturating_sub(1);
        }
        self.is_search_paused = false;
        match self.search(filters, store, message)? {
            Searched::Found => return Ok(Found::Message { count: 1 }),
            Searched::Before(seq) => {
                self.search_from = seq;
                self.is_search_paused = true;
                return Ok(Found::NotYet);
            }
            Searched::Nothing => {}
        }
        self.is_exhausted = true;
        self.num_pending = 0;
        self.skipped_to = store.state().last_seq;
        self.next_seq = self.next_seq.max(self.skipped_to + 1);
        Ok(Found::Nothing)
    }

    /// Takes a step of the search. Many short searches make a step too, or one fetch could read the whole stream.
    #[inline]
    fn search(
        &mut self,
        filters: &[Filter],
        store: &mut dyn StreamStore,
        message: &mut StoredMessage,
    ) -> Result<Searched> {
        let from = self.next_seq.max(self.search_from);
        if filters.is_empty() {
            return store.load_next_in_step(filters, from, message);
        }
        let skipped_len = u64::from(std::mem::take(&mut self.skipped_len));
        if skipped_len >= store::STEP_LEN as u64 && self.num_pending > 0 {
            return Ok(Searched::Before(from));
        }
        let before = store.cache_state().read_len;
        let searched = store.load_next_in_step(filters, from, message)?;
        if searched == Searched::Found && message.seq > from {
            let read_len = skipped_len + (store.cache_state().read_len - before);
            self.skipped_len = read_len.saturating_sub(message.payload.len() as u64).try_into().unwrap_or(u32::MAX);
        } else if searched == Searched::Found {
            self.skipped_len = skipped_len as u32;
        }
        Ok(searched)
    }

    /// The message that was loaded is delivered.
    pub(super) fn record_delivered(&mut self, seq: u64) {
        debug_assert!(self.count == Count::Exact, "the pending messages are counted before a delivery");
        self.num_pending = self.num_pending.saturating_sub(1);
        self.next_seq = seq + 1;
        if let Some(skip) = &mut self.skip {
            skip.seqs.pop_first();
            self.end_skipping();
        }
    }

    /// Goes over to the messages behind the list when that is empty.
    fn end_skipping(&mut self) {
        if let Some(skip) = &self.skip
            && skip.seqs.is_empty()
        {
            self.next_seq = self.next_seq.max(skip.resume_after + 1);
            self.skip = None;
        }
    }
}

/// Whether every message is the last of its subject. The limit alone does not say so while removals are overdue.
pub(crate) fn is_last_all(store: &dyn StreamStore) -> bool {
    store.config().limits.msgs_per_subject_max == Some(1) && !store.has_overdue_removals()
}

/// The last messages up to `to` of every subject, as far as they are not below `from`; `None` if there are none.
fn skip_list(filters: &[Filter], to: u64, from: u64, store: &mut dyn StreamStore) -> Result<Option<SkipList>> {
    let seqs = BTreeSet::from_iter(store.multi_last(filters, to, usize::MAX)?.into_iter().filter(|seq| *seq >= from));
    Ok((!seqs.is_empty()).then_some(SkipList { seqs, resume_after: to }))
}

/// What is next.
#[derive(Debug, Clone, Copy)]
pub(super) enum Found {
    /// A message, for the `count`th time.
    Message {
        /// How often it is delivered, this time included.
        count: u64,
    },
    /// A message that is delivered no more, or not yet; another one may follow.
    Gone,
    /// The end of the stream.
    Nothing,
    /// The search has read enough for one step.
    NotYet,
    /// As many messages are out as are allowed.
    TooManyOut,
    /// The stream must first count the pending messages.
    Uncounted,
    /// With order by key: the next message waits for a sync.
    Held,
    /// With order by key: many heads must end first.
    Ending,
}
