//! [`Losses`]: the [`Lost`] of a store, which takes no memory until there is damage or a purge.

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::sync::LazyLock;

use store_scan::block_scan::Edge;
use store_scan::lost_record::LostRecord;
use store_scan::quarantine::Note;
use store_scan::runs::Runs;

use crate::ledger::Position;
use crate::state::Lost;

/// A [`Lost`] that is allocated by its first change.
#[derive(Debug, Default)]
pub(super) struct Losses(Option<Box<Known>>);

#[derive(Debug, Default)]
struct Known {
    lost: Lost,
    /// The lost messages that may have been deleted before.
    doubtful: Runs,
    /// Those that earlier runs have lost.
    earlier: Runs,
    /// Those that the [`LostRecord`] has been given.
    recorded: Runs,
    /// Whether that record has messages that a repair could revive.
    has_record: bool,
    /// The blocks that an operator has put back, and that could not be copied yet.
    uncopied: BTreeMap<u64, Note>,
    /// For [`super::purge_note`]: the first message of each purge that is not durable yet.
    purged: Vec<(Position, Edge)>,
}

static NONE: LazyLock<Lost> = LazyLock::new(Lost::default);

impl Losses {
    pub(super) fn add_doubtful(&mut self, seqs: &Runs) {
        let known = self.0.get_or_insert_default();
        known.doubtful = known.doubtful.union(seqs);
    }

    /// Reports the messages again that earlier runs have lost, except the `live` ones, which are back.
    pub(super) fn add_recorded(&mut self, record: &LostRecord, live: &Runs) {
        let known = self.0.get_or_insert_default();
        let earlier = record.sequences.except(live).without(&known.lost.seqs);
        earlier.add_to(&mut known.lost.seqs);
        known.lost.earlier_msgs = earlier.count();
        known.lost.is_upper_bound |= !record.doubtful.is_empty();
        known.recorded = known.recorded.union(&earlier);
        known.earlier = earlier;
    }

    /// Ends the report of the messages that earlier runs have lost.
    pub(super) fn forget_earlier(&mut self) {
        let Some(known) = &mut self.0 else { return };
        let earlier = std::mem::take(&mut known.earlier);
        let all: Runs = std::mem::take(&mut known.lost.seqs).ranges().collect();
        all.except(&earlier).add_to(&mut known.lost.seqs);
        known.lost.earlier_msgs = 0;
        known.recorded = known.recorded.except(&earlier);
    }

    pub(super) fn uncopied(&self, number: u64) -> Option<&Note> {
        self.0.as_ref()?.uncopied.get(&number)
    }

    pub(super) fn uncopied_mut(&mut self) -> &mut BTreeMap<u64, Note> {
        &mut self.0.get_or_insert_default().uncopied
    }

    pub(super) fn add_purged(&mut self, position: Position, first: Edge) {
        self.0.get_or_insert_default().purged.push((position, first));
    }

    pub(super) fn take_purged(&mut self, durable: Position) -> Option<Edge> {
        let (_, first) = self.0.as_mut()?.purged.extract_if(.., |(position, _)| *position <= durable).next()?;
        Some(first)
    }

    pub(super) fn has_unrecorded(&self) -> bool {
        self.0.as_ref().is_some_and(|known| known.lost.seqs.len() != known.recorded.count())
    }

    /// Returns the lost messages that are not recorded yet, and the doubtful ones among them.
    pub(super) fn unrecorded(&self) -> (Runs, Runs) {
        let Some(known) = &self.0 else { return Default::default() };
        let seqs = known.lost.seqs.ranges().collect::<Runs>().except(&known.recorded);
        let doubtful = seqs.except(&seqs.except(&known.doubtful));
        (seqs, doubtful)
    }

    pub(super) fn has_record(&self) -> bool {
        self.0.as_ref().is_some_and(|known| known.has_record)
    }

    pub(super) fn set_has_record(&mut self) {
        self.0.get_or_insert_default().has_record = true;
    }

    /// Notes that all lost messages are recorded, and whether a repair could still revive any.
    pub(super) fn set_recorded(&mut self, has_record: bool) {
        let known = self.0.get_or_insert_default();
        known.recorded = known.lost.seqs.ranges().collect();
        known.has_record = has_record;
        known.lost.record_failure = None;
    }

    /// Forgets that a block could not be read, if `is_over` accepts its number.
    pub(super) fn forget_read_failure(&mut self, is_over: impl Fn(u64) -> bool) {
        if let Some(known) = &mut self.0 {
            known.lost.read_failure.take_if(|(number, _)| is_over(*number));
        }
    }

    /// Records whether a step of the removal of an empty block has failed, and returns that.
    pub(super) fn record_block_removal(&mut self, failure: Option<String>) -> bool {
        if self.stamp_failure != failure {
            self.stamp_failure = failure;
        }
        self.stamp_failure.is_some()
    }
}

impl Deref for Losses {
    type Target = Lost;

    fn deref(&self) -> &Lost {
        self.0.as_deref().map_or_else(|| &*NONE, |known| &known.lost)
    }
}

impl DerefMut for Losses {
    fn deref_mut(&mut self) -> &mut Lost {
        &mut self.0.get_or_insert_default().lost
    }
}
