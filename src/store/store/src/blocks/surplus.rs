//! [`SurplusSearch`]: finds, in steps, messages that lower limits will remove.
//!
//! It only finds those that [`BlockStore::update_config`] would certainly remove, and leaves the last step to that. As there, messages
//! in flight push no others out.

use std::ops::ControlFlow;

use store_scan::filter::Filter;

use super::{Backing, BlockStore, STEP_LEN};
use crate::config::Limits;
use crate::error::Result;
use crate::message::StoredMessage;

/// A step looks at so many subjects, which takes about 5 ms.
const SUBJECTS_MAX: usize = 1 << 16;

/// Removing a single message with its tombstone takes as long as removing so many with their block.
const SINGLE_WORK: u64 = 128;

/// The messages of one step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Surplus {
    /// All before this sequence.
    Below(u64),
    /// For each subject, the oldest comes first. There may be none, although later steps have some.
    Messages(Vec<u64>),
}

/// The store may change between two steps. The caller removes the messages of a step before the next one.
#[derive(Debug)]
pub struct SurplusSearch {
    limits: Limits,
    /// Later messages are left to the update, so that publishers cannot keep the search from ending.
    last_seq: u64,
    /// Whether the stream was within the totals once. From then on, the limit per subject comes first, as for any new message.
    has_met_totals: bool,
    /// The last subject that needs no further step; empty at first.
    finished: Vec<u8>,
}

impl SurplusSearch {
    pub fn new(limits: Limits, last_seq: u64) -> Self {
        Self { limits, last_seq, has_met_totals: false, finished: Vec::new() }
    }

    /// See [`StreamStore::next_surplus`](crate::StreamStore::next_surplus).
    pub(crate) fn step<B: Backing>(&mut self, store: &mut BlockStore<B>, msgs_max: u64) -> Result<Option<Surplus>> {
        let (later_msgs, later_bytes) = store.ledger.in_flight();
        let msgs = store.catalog.msgs() - later_msgs;
        let bytes = store.held_bytes() - later_bytes;
        let present_max = store.config.limits.kept_per_subject().unwrap_or(u64::MAX);
        let kept = self.limits.kept_per_subject().filter(|kept| *kept < present_max);
        // The totals act first. If subjects were trimmed before they are met, old messages would fit that have to go.
        if !self.has_met_totals && !self.limits.refuses_new && self.limits.are_exceeded_by(msgs, bytes) {
            let surplus = self.above_totals(store, (msgs, bytes), msgs_max)?;
            if surplus.is_some() || kept.is_none() {
                return Ok(surplus);
            }
            self.has_met_totals = true;
            return self.rest_above_totals(store, (msgs, bytes));
        }
        self.has_met_totals = true;
        kept.map_or(Ok(None), |kept| self.on_subjects(store, kept, msgs_max.div_ceil(SINGLE_WORK)))
    }

    /// Returns all that the totals remove. It reads each of those messages, so they must be about one step.
    fn rest_above_totals<B: Backing>(
        &self,
        store: &mut BlockStore<B>,
        (mut msgs, mut bytes): (u64, u64),
    ) -> Result<Option<Surplus>> {
        let before = store.catalog.msgs();
        let mut message = StoredMessage::default();
        let mut next = store.catalog.first().seq;
        while self.limits.are_exceeded_by(msgs, bytes) {
            if !store.reader().load_next_into(&[], next, &mut message)? || message.seq >= self.last_seq {
                return Ok(None);
            }
            msgs -= 1;
            bytes = bytes.saturating_sub(store.config.counted_len(message.contents()));
            next = message.seq + 1;
        }
        // If reading has found damage, fewer messages may have to go. The update counts again.
        Ok((store.catalog.msgs() == before).then_some(Surplus::Below(next)))
    }

    /// Returns one step of what the totals remove; `None` if the rest may be less than that.
    fn above_totals<B: Backing>(
        &self,
        store: &mut BlockStore<B>,
        (mut msgs, mut bytes): (u64, u64),
        msgs_max: u64,
    ) -> Result<Option<Surplus>> {
        let first_seq = store.catalog.first().seq;
        let end = store.reader().purge_step_end(&Filter::all(), first_seq, msgs_max)?;
        let Some(end) = end.filter(|end| *end < self.last_seq.min(store.visible_last())) else { return Ok(None) };
        for block in store.catalog.blocks().iter().take_while(|block| block.first.seq <= end) {
            msgs -= block.msgs_between(0, end);
            // That is too much if a part of the block stays, or the store counts the sizes in memory. It only ends the steps sooner.
            bytes = bytes.saturating_sub(block.bytes);
        }
        Ok(self.limits.are_exceeded_by(msgs, bytes).then_some(Surplus::Below(end + 1)))
    }

    fn on_subjects<B: Backing>(
        &mut self,
        store: &mut BlockStore<B>,
        kept: u64,
        msgs_max: u64,
    ) -> Result<Option<Surplus>> {
        let later = store.ledger.in_flight_by_subject();
        let mut crowded = Vec::new();
        let mut last_visited = Vec::new();
        let mut visited = 0;
        let mut msgs = 0;
        let walk = store.catalog.subjects().try_matching_after(&[], &self.finished, |subject, share| {
            let surplus = share.total.saturating_sub(later.get(subject).copied().unwrap_or(0)).saturating_sub(kept);
            if surplus > 0 {
                crowded.push((subject.to_vec(), surplus));
            }
            msgs += surplus;
            visited += 1;
            if msgs < msgs_max && visited < SUBJECTS_MAX {
                return ControlFlow::Continue(());
            }
            last_visited = subject.to_vec();
            ControlFlow::Break(())
        });
        let read_len_max = store.catalog.cache_state().read_len + STEP_LEN as u64;
        let mut seqs = Vec::new();
        for (subject, surplus) in crowded {
            let filter = [Filter::literally(&subject)];
            let mut previous = None;
            for _ in 0..surplus {
                if seqs.len() as u64 >= msgs_max || store.catalog.cache_state().read_len >= read_len_max {
                    return Ok(Some(Surplus::Messages(seqs)));
                }
                let before = store.catalog.msgs();
                previous = match (previous, store.catalog.subjects().get(&subject)) {
                    (Some(seq), _) => store.reader().next_match(&filter, seq + 1)?,
                    (None, Some(share)) => store.reader().first_of(&subject, share)?.map(|(_, seq)| seq),
                    (None, None) => None,
                };
                if store.catalog.msgs() != before {
                    // The search has found damage, which may have taken messages that were to stay. The update counts again.
                    return Ok(None);
                }
                let Some(seq) = previous.filter(|seq| *seq <= self.last_seq) else { break };
                seqs.push(seq);
            }
            self.finished = subject;
        }
        self.finished = last_visited;
        Ok(walk.is_break().then_some(Surplus::Messages(seqs)))
    }
}
