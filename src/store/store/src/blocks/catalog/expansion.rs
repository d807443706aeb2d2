//! [`Expansion`]: the few subjects that a wildcard, or a list of filters, stands for.
//!
//! Maps and chains find only literal subjects. Without an expansion, a search for `user.7.>` would pass all other messages of each
//! block that may have a match, and read them from the disk first. With one, it is a search for each of those subjects. A subject
//! with one message needs none, because the index has its sequence.
//!
//! Passing messages is quicker if many match. So a search first looks at the nearest messages, and expands its filters only if that
//! is less work than passing the messages between two matches. Work is counted in *visits*: of a message, a subject, or an edge of
//! the index.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::ControlFlow;
use std::sync::Arc;

use store_scan::filter::{Filter, any_matches};

use super::steps::LOOKUPS_MAX;
use super::wanted::Wanted;
use super::{Catalog, MessageReader};
use crate::blocks::{Backing, Block};
use crate::error::Result;
use crate::per_subject::SubjectShare;

/// A search first looks at one message for so many bytes of a window: usually at 32.
const WINDOW_LEN_PER_NEAR_MESSAGE: usize = 4096;
/// Reading and verifying so many bytes of a file takes as long as a visit.
const BYTES_PER_VISIT: u64 = 256;
/// Looking up a subject in a block takes as long as so many visits.
const VISITS_PER_LOOKUP: u64 = 32;
/// With fewer messages for each match, a reader does better with windows that grow.
const MSGS_PER_MATCH_MIN: u64 = 4;
/// A smaller store counts as if a pass over it took so many visits.
const PASS_VISITS_MIN: u64 = 1024;
/// An expansion takes at most about 100 KB and 0.2 ms. `*.eu` may follow many edges without finding a subject.
const SUBJECTS_MAX: u64 = 1024;
const EDGES_MAX: usize = 4096;

/// So many filters are remembered as too broad.
const BROAD_MAX: usize = 4096;
/// They get another attempt when the store has doubled, or taken so many messages.
const BROAD_MESSAGES_MAX: u64 = 1 << 18;

/// What the index had on the subjects of some filters.
///
/// It stays true for the messages up to `last_seq`, since those can only leave. So each sequence in it may no longer be live.
#[derive(Debug)]
pub(super) struct Expansion {
    filters: Vec<Filter>,
    last_seq: u64,
    /// The messages that are alone on their subjects, ascending.
    singles: Vec<u64>,
    /// The other subjects.
    subjects: Vec<(Filter, SubjectShare)>,
    /// The messages on all subjects.
    pub(super) msgs: u64,
    /// The work of making it.
    visits: u64,
}

/// The results of recent attempts to expand filters.
#[derive(Debug, Default)]
pub(super) struct Expansions {
    /// A reader mostly takes many messages before another one has its turn.
    latest: Option<Arc<Expansion>>,
    /// The hashes of filters that match too much, so that their readers do not pay for an attempt with each message. A collision
    /// only makes a search slower.
    broad: BTreeSet<u64>,
    /// The last sequence of the store up to which `broad` counts.
    broad_until: u64,
}

impl Expansion {
    /// The singles in `from..=to`, live or not.
    pub(super) fn singles_in(&self, (from, to): (u64, u64)) -> &[u64] {
        let start = self.singles.partition_point(|seq| *seq < from);
        let end = self.singles.partition_point(|seq| *seq <= to);
        self.singles.get(start..end).unwrap_or_default()
    }

    /// The other subjects that a block may have from a sequence on.
    pub(super) fn subjects_in(&self, number: u64, from: u64) -> impl Iterator<Item = &(Filter, SubjectShare)> {
        self.subjects.iter().filter(move |(_, share)| {
            let is_passed = (1..from).contains(&share.last_seq);
            !is_passed && (share.first_block()..=share.last_block()).contains(&number)
        })
    }

    /// Whether reading all its messages is less work than a pass over the store. If readers take turns, each of them expands its
    /// filters again for each match.
    fn is_sparse(&self, store_msgs: u64, pass_visits: u64) -> bool {
        self.msgs <= store_msgs / MSGS_PER_MATCH_MIN && self.visits.saturating_mul(self.msgs) <= pass_visits
    }

    /// Whether looking up its subjects in a block is less work than a pass over that. A reader repeats the lookups for each match.
    pub(super) fn is_quicker_in(&self, block: &Block, wanted: Wanted, is_volatile: bool) -> bool {
        let mut lookups = 0_u64;
        let mut matches = 0_u64;
        for (_, share) in self.subjects_in(block.number, block.first.seq) {
            lookups += 1;
            matches += share.total.div_ceil(share.last_block() - share.first_block() + 1);
        }
        let repeats = if wanted == Wanted::First { matches } else { 1 };
        let lookups_max = pass_visits(block.msgs(), block.bytes, is_volatile) / VISITS_PER_LOOKUP;
        lookups.saturating_mul(repeats) <= lookups_max.max(LOOKUPS_MAX as u64)
    }
}

impl Catalog {
    /// The latest expansion, if it is of these filters and covers the messages up to a sequence.
    pub(super) fn known_expansion(&self, filters: &[Filter], to: u64) -> Option<&Arc<Expansion>> {
        let latest = self.cache.expansions.as_ref()?.latest.as_ref()?;
        (to <= latest.last_seq && latest.filters == filters).then_some(latest)
    }

    /// Expands filters for a search up to a sequence. `None` if passing the messages is quicker, or they need no expansion.
    pub(super) fn expand(
        &mut self,
        filters: &[Filter],
        to: u64,
        wanted: Wanted,
        is_volatile: bool,
    ) -> Option<Arc<Expansion>> {
        if !self.may_expand(filters) {
            return None;
        }
        let key = broad_key(filters, wanted);
        let expansions = self.cache.expansions.get_or_insert_default();
        if self.last.seq > expansions.broad_until || expansions.broad.len() >= BROAD_MAX {
            expansions.broad.clear();
            expansions.broad_until = self.last.seq.saturating_add(self.msgs.min(BROAD_MESSAGES_MAX));
        }
        if expansions.broad.contains(&key) {
            return None;
        }
        let visits_max = pass_visits(self.msgs, self.bytes, is_volatile).max(PASS_VISITS_MIN);
        let known = self.known_expansion(filters, to.min(self.last.seq)).cloned();
        let expansion = known.or_else(|| self.collect_subjects(filters, visits_max).map(Arc::new));
        let expansion = expansion.filter(|it| wanted == Wanted::Last || it.is_sparse(self.msgs, visits_max));
        let expansions = self.cache.expansions.get_or_insert_default();
        let Some(expansion) = expansion else {
            expansions.broad.insert(key);
            return None;
        };
        expansions.latest = Some(Arc::clone(&expansion));
        Some(expansion)
    }

    /// Whether the filters need an expansion, and the index is exact enough for one.
    fn may_expand(&self, filters: &[Filter]) -> bool {
        let is_direct = match filters {
            [] => true,
            [only] => only.literal().is_some() || only.is_all(),
            several => several.iter().any(Filter::is_all),
        };
        !is_direct && !self.cache.needs_recount
    }

    /// Walks the index. It gives up as soon as one walk for each subject would exceed `visits_max`.
    fn collect_subjects(&self, filters: &[Filter], visits_max: u64) -> Option<Expansion> {
        let subjects_max = visits_max.isqrt().min(SUBJECTS_MAX);
        let edges_max = usize::try_from(visits_max / 8).unwrap_or(usize::MAX).min(EDGES_MAX);
        let mut edges_left = edges_max;
        let mut singles = Vec::new();
        let mut subjects = Vec::new();
        let mut msgs = 0;
        let mut visited = 0;
        let walked = self.subjects.try_matching_within(filters, &mut edges_left, |subject, share| {
            visited += 1;
            if visited > subjects_max {
                return ControlFlow::Break(());
            }
            // The index takes a `*` for a wildcard even in a filter that is meant literally.
            if any_matches(filters, subject) {
                msgs += share.total;
                match share.only_seq() {
                    Some(seq) => singles.push(seq),
                    None => subjects.push((Filter::literally(subject), share)),
                }
            }
            ControlFlow::Continue(())
        });
        if walked.is_break() {
            return None;
        }
        singles.sort_unstable();
        let visits = visited + (edges_max - edges_left) as u64;
        Some(Expansion { filters: filters.to_vec(), last_seq: self.last.seq, singles, subjects, msgs, visits })
    }
}

impl<B: Backing> MessageReader<'_, B> {
    /// Begins a search for the first match in `from..=to` of a block. Breaks with the result, or continues with the sequence from
    /// which on the messages must be passed.
    #[inline]
    pub(super) fn first_by_subjects(
        &mut self,
        index: usize,
        filters: &[Filter],
        (mut from, to): (u64, u64),
    ) -> Result<ControlFlow<Option<u64>, u64>> {
        if !self.catalog.may_expand(filters) {
            return Ok(ControlFlow::Continue(from));
        }
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(ControlFlow::Break(None)) };
        let to = to.min(block.last.seq);
        let Some(start) = block.next_live(from).filter(|seq| *seq <= to) else { return Ok(ControlFlow::Break(None)) };
        if let Some(piece) = block.piece(start) {
            // A reader that continues in its window must not need the disk for that, so it passes all of it.
            let is_window = piece.to != u64::MAX;
            let near_to = if is_window { piece.to } else { start.saturating_add(self.near_msgs()) }.min(to);
            let found = piece.content.first_match(filters, start, near_to, &block.deleted);
            if found.is_some() || near_to == to {
                return Ok(ControlFlow::Break(found));
            }
            from = near_to + 1;
        }
        Ok(match self.look_up_expanded(index, filters, (from, to), Wanted::First)? {
            Some(found) => ControlFlow::Break(found.first().copied()),
            None => ControlFlow::Continue(from),
        })
    }

    /// Begins a search for the last match of a block up to a sequence. Breaks with the result, or continues if the messages must
    /// be passed.
    pub(super) fn last_by_subjects(
        &mut self,
        index: usize,
        filters: &[Filter],
        to: u64,
    ) -> Result<ControlFlow<Option<u64>>> {
        if !self.catalog.may_expand(filters) {
            return Ok(ControlFlow::Continue(()));
        }
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(ControlFlow::Break(None)) };
        let to = to.min(block.last.seq);
        let near_from = to.saturating_sub(self.near_msgs()).max(block.first.seq);
        if let Some(piece) = block.piece(to)
            && let Some(near) = piece.content.last_match(filters, near_from, to, &block.deleted)
        {
            return Ok(ControlFlow::Break(Some(near)));
        }
        Ok(match self.look_up_expanded(index, filters, (0, to), Wanted::Last)? {
            Some(found) => ControlFlow::Break(found.last().copied()),
            None => ControlFlow::Continue(()),
        })
    }

    fn near_msgs(&self) -> u64 {
        (self.config.window_len / WINDOW_LEN_PER_NEAR_MESSAGE) as u64
    }

    /// Live matches in `from..=to` of a block, ascending: all, or some with the wanted one. `None` if the messages must be passed.
    pub(super) fn look_up_expanded(
        &mut self,
        index: usize,
        filters: &[Filter],
        (from, to): (u64, u64),
        wanted: Wanted,
    ) -> Result<Option<Vec<u64>>> {
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(None) };
        let from = from.max(block.first.seq);
        let mut to = to.min(block.last.seq);
        let Some(expansion) = self.catalog.expand(filters, to, wanted, B::IS_VOLATILE) else { return Ok(None) };
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(None) };
        if !expansion.is_quicker_in(block, wanted, B::IS_VOLATILE) {
            return Ok(None);
        }
        let number = block.number;
        let mut found = wanted.take(expansion.singles_in((from, to)).iter().copied().filter(|seq| block.is_live(*seq)));
        for (subject, share) in expansion.subjects_in(number, from) {
            let filter = std::slice::from_ref(subject);
            match wanted {
                Wanted::First => {
                    // Only an earlier match counts, and each one that was found is earlier than those before it.
                    to = found.last().copied().unwrap_or(to);
                    found.extend(self.first_match_in(index, filter, from, to)?);
                }
                Wanted::Last if share.last_seq <= to && self.catalog.is_live(share.last_seq) => {
                    found.push(share.last_seq);
                }
                Wanted::Last => found.extend(self.last_match_in(index, filter, to)?),
                Wanted::All => found.extend(self.matches_in(index, filter, to)?.into_iter().filter(|seq| *seq >= from)),
            }
        }
        found.sort_unstable();
        let result = match wanted {
            Wanted::First => found.first(),
            Wanted::Last => found.last(),
            Wanted::All => None,
        };
        // If its record turns out to be damaged, the caller would find nothing although other messages match.
        if let Some(seq) = result {
            self.ensure_record(index, *seq)?;
        }
        Ok(found.iter().all(|seq| self.catalog.is_live(*seq)).then_some(found))
    }
}

/// The work of passing messages.
fn pass_visits(msgs: u64, bytes: u64, is_volatile: bool) -> u64 {
    if is_volatile { msgs } else { msgs + bytes / BYTES_PER_VISIT }
}

/// Filters with many messages on few subjects are too broad for a reader, but not for a search of the last one.
fn broad_key(filters: &[Filter], wanted: Wanted) -> u64 {
    let mut hasher = DefaultHasher::new();
    (wanted == Wanted::Last).hash(&mut hasher);
    for filter in filters {
        let pattern: &[u8] = filter.as_ref();
        pattern.hash(&mut hasher);
    }
    hasher.finish()
}
