//! What a store reports about itself.

use clock::Timestamp;
use store_format::SequenceSet;
use store_format::record::FIRST_SEQUENCE_MAX;
use store_scan::filter::Filter;

use crate::error::{Error, Result};
use crate::ledger::Position;

/// The state of a stream, durable messages only.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamState {
    pub msgs: u64,
    /// The sum of their record lengths.
    pub bytes: u64,
    /// The lowest live sequence, or last + 1; 0 in a stream that never held anything.
    pub first_seq: u64,
    pub first_time: Timestamp,
    /// The highest sequence ever used.
    pub last_seq: u64,
    pub last_time: Timestamp,
    /// Subjects with live messages.
    pub subjects: u64,
    /// Sequences from first to last that are not live.
    pub deleted: u64,
}

/// Messages that damage took.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lost {
    /// Their sequences, as far as they are known.
    pub seqs: SequenceSet,
    /// How many of them were given up before this start, so that no block has their damage any more.
    pub earlier_msgs: u64,
    /// Whether some of them may have been deleted before: a block was cut, and the content of the rest is unknown.
    pub is_upper_bound: bool,
    /// Bytes that belong to no valid record. They are kept.
    pub bytes: u64,
    /// Where the damage is: block number, offset in the plain block, length.
    pub places: Vec<(u64, u64, u64)>,
    /// Messages that are there, but on another subject than they were stored on: its length was damaged, and has no second
    /// copy. The scrub finds them.
    pub misplaced: SequenceSet,
    /// Messages that the stream lacks, and whose blocks an operator has put back. Only a repair revives them.
    pub put_back: SequenceSet,
    /// Whether the start has found purged messages again, and has removed the logs of the consumers.
    pub is_purge_undone: bool,
    /// Damaged blocks that were rewritten without the damage; their old files are kept beside the store.
    pub mended_blocks: u64,
    /// Files of blocks that had the numbers of others, and got their own back. No message is lost by that.
    pub renamed_blocks: u64,
    /// Messages above the limit per subject that the start has removed.
    pub removed_surplus: u64,
    /// The block that could not be read last, and why, until it can. Its messages are not lost, but out of reach.
    pub read_failure: Option<(u64, String)>,
    /// Why messages stay that limits or rollups have to remove, until they are gone.
    pub removal_failure: Option<String>,
    /// Why the high-water mark could not be written, until it can.
    pub mark_failure: Option<String>,
    /// Why the record of lost messages could not be read or written, until it can.
    pub record_failure: Option<String>,
    /// Why an empty block stays, until one can be taken out of the stamps and removed.
    pub stamp_failure: Option<String>,
    /// The last block whose map could not be written, until one can.
    pub unmapped_block: Option<u64>,
    /// What damage to other files than blocks has caused, each as the end of a sentence that begins with the stream.
    pub other_damage: Vec<String>,
}

/// At most this many places of damage are remembered.
pub(crate) const LOST_PLACES_MAX: usize = 1024;

impl Lost {
    /// Returns what is wrong beside lost messages, each as the end of a sentence that begins with the stream.
    pub fn faults(&self) -> Vec<String> {
        let failure = self.read_failure.iter().map(|(_, reason)| format!("cannot read its messages: {reason}"));
        let mark = self.mark_failure.iter().map(|reason| format!("cannot write its high-water mark: {reason}"));
        let stamp = self.stamp_failure.iter().map(|reason| format!("cannot remove an empty block: {reason}"));
        let removal =
            self.removal_failure.iter().map(|reason| format!("cannot remove replaced messages yet: {reason}"));
        let others = self.describe_put_back().into_iter().chain(self.other_damage.iter().cloned());
        let record =
            self.record_failure.iter().map(|reason| format!("cannot keep its list of lost messages: {reason}"));
        failure.chain(removal).chain(record).chain(mark).chain(stamp).chain(others).collect()
    }

    /// Returns the fault that [`Lost::put_back`] stands for.
    pub fn describe_put_back(&self) -> Option<String> {
        let (first, last) = self.put_back.first().zip(self.put_back.last())?;
        Some(format!(
            "does not serve the missing messages from {first} to {last}, whose blocks are back: stop the server and run 'nats-rs store repair plan'"
        ))
    }

    pub(crate) fn record_place(&mut self, block: u64, offset: usize, len: usize) {
        let place = (block, offset as u64, len as u64);
        if self.places.contains(&place) {
            return;
        }
        self.bytes += len as u64;
        if self.places.len() < LOST_PLACES_MAX {
            self.places.push(place);
        }
    }
}

/// Messages that filters stand for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FilteredState {
    pub msgs: u64,
    /// The lowest sequence; 0 if there is none.
    pub first_seq: u64,
    /// The highest sequence; 0 if there is none.
    pub last_seq: u64,
}

/// What a stream holds on one subject.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubjectState {
    /// The literal subject.
    pub subject: Vec<u8>,
    pub msgs: u64,
    pub first_seq: u64,
    pub last_seq: u64,
}

/// What became of a message that was appended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Appended {
    pub seq: u64,
    pub timestamp: Timestamp,
    /// It is durable once the store is durable up to here.
    pub position: Position,
}

/// What a purge did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Purged {
    /// How many messages are gone.
    pub msgs: u64,
    /// They stay gone once the store is durable up to here.
    pub position: Position,
}

/// How a removed message leaves the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Removal {
    /// Its bytes stay until the block is rewritten.
    Tombstone,
    /// Its bytes are overwritten before the call returns.
    Erase,
}

/// What a purge takes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Purge {
    /// Everything.
    All,
    /// Everything below a sequence.
    Below(u64),
    /// What a filter stands for, below a sequence if one is given.
    Matching {
        filter: Filter,
        /// Messages from here on stay.
        below: Option<u64>,
    },
    /// What a filter stands for, but for the newest.
    Keeping {
        filter: Filter,
        /// How many stay.
        keep: u64,
    },
}

impl Purge {
    /// The last sequence of a stream after the purge, if it is `last_seq` before: a purge beyond the end moves the end.
    ///
    /// # Errors
    /// [`Error::BeginsTooHigh`] if too few sequences would be left.
    pub fn last_seq_after(&self, last_seq: u64) -> Result<u64> {
        match self {
            Self::Below(seq) if *seq > FIRST_SEQUENCE_MAX.max(last_seq + 1) => {
                Err(Error::BeginsTooHigh { seq: *seq, seq_max: FIRST_SEQUENCE_MAX })
            }
            Self::Below(seq) => Ok(seq.saturating_sub(1).max(last_seq)),
            Self::All | Self::Matching { .. } | Self::Keeping { .. } => Ok(last_seq),
        }
    }
}

/// How far a scrub has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ScrubStep {
    /// Bytes of blocks that were verified.
    pub bytes: u64,
    /// Damaged blocks that were whole in memory and were rewritten from there.
    pub mended: u64,
    /// Whether the last block was verified; the next step begins with the first one again.
    pub is_round_done: bool,
}
