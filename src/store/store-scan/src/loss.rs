//! Which messages a stream has lost, and which sequence it has reached. [`StreamScan::conclude`] decides both, for a start and
//! for the tools.
//!
//! Two mistakes are possible. A message that was acknowledged may be gone without a report, and its sequence may be assigned again,
//! so that consumers skip the new message. Or an ordinary crash may raise a false alarm, after which operators ignore the real ones.
//! Each rule below prevents one of them.
//!
//! **A torn block.** A crash during a write leaves a record at the end of the stream that is cut off, or has zeros in it. It was
//! never acknowledged, so nothing is lost, unless another file proves that it was durable. Its sequence is not used again: it gets a
//! tombstone, so that it does not look lost once later messages follow it.
//!
//! **A flipped bit.** The record fails its checksum, and the scan continues with the next valid one. The sequences between the two
//! valid neighbours are lost, unless they were deleted. In the last record of the stream, the full length tells it from a torn one.
//!
//! One false alarm remains. With `sync_interval`, a power cut can keep the removal of messages and lose its record. The stream then
//! reports messages as lost that were deleted on purpose.
//!
//! Nothing here changes a file. The engine keeps damaged bytes where they are, until it has copied their block to the quarantine.

use std::time::Duration;

use clock::Timestamp;
use serde_json::Value;
use store_format::SequenceSet;
use store_format::high_water::HighWater;
use store_format::index::IndexBlock;
use store_format::scan::highest_believable;

use crate::block_scan::{DamagedRange, Edge};
use crate::index_status::{IndexStatus, Stale};
use crate::runs::Runs;
use crate::stream_scan::{BlockSummary, StreamScan};
use crate::witness::{Witness, proven_last};

/// No block holds more messages than this, so a block that is cut off has not lost more.
const MESSAGES_PER_BLOCK_MAX: u64 = 1 << 20;

/// What [`StreamScan::conclude`] has decided.
#[derive(Clone, Debug, Default)]
pub struct Conclusion {
    /// The highest sequence that may have been assigned. The next message gets a higher one.
    pub last: Edge,
    /// No sequence is in two of them, except in a [`Cause::Gap`].
    pub losses: Vec<Loss>,
    /// Sequences that must stay used, and of which no valid record speaks. A server writes tombstones for them.
    pub reserved: Vec<Edge>,
    /// The high-water mark, unless another server has continued the stream from an earlier point.
    pub high_water: Option<HighWater>,
}

/// Something that is wrong with the blocks, and the messages that it has taken.
#[derive(Clone, Debug)]
pub struct Loss {
    pub cause: Cause,
    /// The block concerned; 0 for the end of the stream.
    pub block: u64,
    /// Empty only for damaged bytes.
    pub seqs: Runs,
    pub certainty: Certainty,
    /// Whether these are all sequences that may have had a message, and many of them may have been deleted before.
    pub is_upper_bound: bool,
    removable_by: RemovableBy,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cause {
    /// Bytes that a crash explains: a torn write, or an erasure that was interrupted. Nothing is lost.
    Torn(DamagedRange),
    /// Bytes that were damaged after they were written.
    Damage(DamagedRange),
    /// The index lists messages in the block that are above every record of the stream.
    ShortBlock,
    /// The index lists other messages in the block that have no record, and no damaged bytes are in their place.
    AbsentRecords,
    /// The index lists the block, and there is no such file.
    MissingBlock,
    /// The high-water mark names the block as the first one, and there is no such file.
    MissingFirstBlock,
    /// Without an index: block numbers and sequences are missing before the block `next_block`.
    Gap { next_block: u64 },
    /// Other files prove that the stream had `reached` a sequence after the one with which blocks and index end.
    MissingEnd { files_end: u64, reached: u64 },
}

/// How sure it is that the messages were not deleted on purpose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Certainty {
    /// The index confirms them.
    Certain,
    /// They were stored, and no file records a deletion.
    Likely,
    /// Certain if the server was stopped cleanly, which the files do not show. After a kill, this is normal.
    IfStoppedCleanly,
    /// An ordinary removal leaves the same files.
    Possible,
}

impl Certainty {
    /// Whether a server reports the messages as lost. `store verify` also shows the others, because an operator asks it on purpose
    /// and knows how the server has ended.
    pub const fn is_lost(self) -> bool {
        matches!(self, Self::Certain | Self::Likely)
    }
}

/// Which limits may have removed a missing block without a trace.
#[derive(Clone, Copy, Debug)]
enum RemovableBy {
    Nothing,
    /// Any limit, if it has also taken all earlier messages.
    AnyLimit,
    /// The maximum age, if the last message of the block is too old.
    Age {
        last_time: Timestamp,
    },
    /// The same; or the messages' own times to live, or a limit that was lowered.
    Expiry {
        last_time: Timestamp,
        has_ttls: bool,
    },
}

/// The limits of a stream after a start has applied them.
#[derive(Clone, Copy, Debug)]
pub struct AppliedLimits {
    /// The first sequence that they have left.
    pub first_seq: u64,
    /// [`Timestamp::EPOCH`] if the time is not known yet.
    pub now: Timestamp,
    pub age_max: Option<Duration>,
    pub allows_ttl: bool,
    /// Whether the index has more messages than they allow.
    pub are_lowered: bool,
}

impl Loss {
    fn new(cause: Cause, block: u64, seqs: Runs, certainty: Certainty) -> Self {
        Self { cause, block, seqs, certainty, is_upper_bound: false, removable_by: RemovableBy::Nothing }
    }

    /// Whether [`Loss::beyond_limits`] may return fewer messages.
    pub const fn depends_on_limits(&self) -> bool {
        !matches!(self.removable_by, RemovableBy::Nothing)
    }

    /// The lost messages that the limits of the stream would not have removed anyway.
    ///
    /// Limits write no tombstones, because they apply again at the next start. So a block that they have emptied since the index was
    /// written is simply gone, and every kill of a stream with limits would report a loss.
    pub fn beyond_limits(&self, limits: &AppliedLimits) -> Runs {
        let may_be_too_old = |time: Timestamp| {
            limits.age_max.is_some_and(|age| limits.now == Timestamp::EPOCH || time + age <= limits.now)
        };
        let is_removable = match self.removable_by {
            RemovableBy::Nothing => false,
            RemovableBy::AnyLimit => return self.seqs.within(limits.first_seq, u64::MAX),
            RemovableBy::Age { last_time } => may_be_too_old(last_time),
            RemovableBy::Expiry { last_time, has_ttls } => {
                may_be_too_old(last_time) || (has_ttls && limits.allows_ttl) || limits.are_lowered
            }
        };
        if is_removable { Runs::default() } else { self.seqs.clone() }
    }
}

impl StreamScan {
    /// Decides what is lost, and where the stream ends. `witnesses` are only heard if the index does not fit.
    pub fn conclude(&self, witnesses: &[Witness]) -> Conclusion {
        let blocks = self.summaries();
        let mut rules = Rules::new(self, &blocks);
        for (block, neighbours) in blocks.iter().zip(neighbours_of(&blocks)) {
            for range in &block.damage {
                rules.damaged_range(block, neighbours, range);
            }
            rules.absent_records(block);
        }
        let high_water = self.high_water.clone().filter(|mark| mark.counts_for(rules.last.seq, rules.last.time));
        let start = high_water.as_ref().and_then(|mark| rules.missing_start(mark));
        let purging_below = high_water.as_ref().map_or(0, |mark| mark.purging_below);
        for listed in self.index().into_iter().flat_map(|index| &index.blocks) {
            let is_emptied = self.is_stale_index_ours && self.stamped.binary_search(&listed.number).is_err();
            if !is_emptied && self.numbers.binary_search(&listed.number).is_err() {
                rules.missing_block(listed, start, purging_below);
            }
        }
        if let Some(start) = start {
            rules.missing_first_block(start);
        }
        if self.index.is_none() {
            rules.gaps();
        }
        rules.reserve_last();
        rules.missing_end(high_water.as_ref(), if self.index_fits() { &[] } else { witnesses });
        Conclusion { last: rules.last, losses: rules.losses, reserved: rules.reserved, high_water }
    }
}

/// Whether a stream's configuration lets messages go from its beginning only.
pub fn loses_only_its_head(config: &Value) -> bool {
    limits_take_only_its_head(config) && config["deny_delete"] == true && config["deny_purge"] == true
}

/// Whether only a request can remove messages from the middle of a stream.
pub fn limits_take_only_its_head(config: &Value) -> bool {
    let is_on = |name: &str| config[name] == true;
    let is_unlimited = config["max_msgs_per_subject"].as_i64().is_none_or(|max| max <= 0);
    config["retention"] == "limits" && is_unlimited && !is_on("allow_msg_ttl") && !is_on("allow_rollup_hdrs")
}

/// What the other blocks say about the sequences of one block.
#[derive(Clone, Copy, Debug, Default)]
struct Neighbours {
    /// The highest sequence in the earlier blocks.
    highest_before: u64,
    /// The lowest one in the later blocks, without tombstones.
    next_record: Option<u64>,
    /// The highest tombstone in the later blocks.
    later_tombstone: u64,
}

fn neighbours_of(blocks: &[BlockSummary]) -> Vec<Neighbours> {
    let mut all = vec![Neighbours::default(); blocks.len()];
    let mut later = Neighbours::default();
    for (neighbours, block) in all.iter_mut().zip(blocks).rev() {
        *neighbours = later;
        later.next_record = block.records.map(|(lowest, _)| lowest).or(later.next_record);
        later.later_tombstone = later.later_tombstone.max(block.highest_tombstone);
    }
    let mut highest_before = 0;
    for (neighbours, block) in all.iter_mut().zip(blocks) {
        neighbours.highest_before = highest_before;
        highest_before = highest_before.max(block.highest.seq);
    }
    all
}

/// The messages before the first one that exists, from the block that the high-water mark names.
#[derive(Clone, Copy, Debug)]
struct MissingStart {
    block: u64,
    first_seq: u64,
    last_seq: u64,
    /// None of them is younger.
    last_time: Timestamp,
}

/// The rules, and what they have decided so far.
struct Rules<'a> {
    scan: &'a StreamScan,
    /// Ascending.
    blocks: &'a [BlockSummary],
    /// The highest sequence of a valid record, tombstones included.
    last_recorded: u64,
    /// The last sequence in the index; 0 without one.
    last_indexed: u64,
    /// The highest sequence that blocks and index prove to have been stored.
    files_end: u64,
    /// See [`Conclusion::last`].
    last: Edge,
    /// The sequences in `losses`.
    claimed: SequenceSet,
    losses: Vec<Loss>,
    reserved: Vec<Edge>,
}

impl<'a> Rules<'a> {
    fn new(scan: &'a StreamScan, blocks: &'a [BlockSummary]) -> Self {
        let mut last = Edge::default();
        for block in blocks {
            last.raise_to(block.highest);
        }
        let last_recorded = last.seq;
        let indexed =
            scan.index().map_or_else(Edge::default, |index| Edge { seq: index.last_seq, time: index.last_time });
        if scan.index_fits() && indexed.seq >= last.seq {
            last = indexed;
        } else {
            last.raise_to(indexed);
        }
        Self {
            scan,
            blocks,
            last_recorded,
            last_indexed: indexed.seq,
            files_end: last.seq,
            last,
            claimed: SequenceSet::new(),
            losses: Vec::new(),
            reserved: Vec::new(),
        }
    }

    /// Records a loss, without the messages for which an earlier rule has found a cause.
    fn add(&mut self, mut loss: Loss) {
        loss.seqs = loss.seqs.without(&self.claimed);
        loss.seqs.add_to(&mut self.claimed);
        if !loss.seqs.is_empty() || matches!(loss.cause, Cause::Torn(_) | Cause::Damage(_)) {
            self.losses.push(loss);
        }
    }

    /// Decides what damaged bytes have taken.
    ///
    /// Sequences ascend, so the bytes held some of those between the valid records around them. Where the index covers these, it
    /// lists the live ones. After it, [`sequences_in`] estimates them.
    ///
    /// Bytes that took no live message are still damage, and are reported as such. A crash explains them in two cases. At the end of
    /// a block, they are a torn write, after which the next start began a new block. And if tombstones delete all that they held,
    /// they are a message that was being overwritten by an erasure, which syncs its tombstone first.
    fn damaged_range(&mut self, block: &BlockSummary, neighbours: Neighbours, range: &DamagedRange) {
        let first = self.lowest_in(neighbours, range);
        let next_record = range.before_seq.or(neighbours.next_record);
        let last = match next_record {
            Some(next) => next.saturating_sub(1),
            None => self.end_of_stream(block, neighbours, range, first),
        };
        let held = sequences_in(range, first, last);
        let is_erased = !held.is_empty() && held.without(&self.scan.tombstones).is_empty();
        let mut seqs = Runs::default();
        if !is_erased || self.scan.index_fits() {
            let unlisted = sequences_in(range, first.max(self.last_indexed.saturating_add(1)), last);
            seqs = block.absent.within(first, last).union(&unlisted.without(&self.scan.tombstones));
        }
        let is_torn = seqs.is_empty() && (range.before_seq.is_none() || is_erased);
        let cause = if is_torn { Cause::Torn(range.clone()) } else { Cause::Damage(range.clone()) };
        let is_listed = seqs.last().is_none_or(|seq| seq <= self.last_indexed);
        let certainty = if is_listed { Certainty::Certain } else { Certainty::Likely };
        let is_unreadable_end = next_record.is_none() && range.unreadable > 0;
        let is_upper_bound = is_unreadable_end || (range.is_cut() && seqs.count() > range.capacity());
        self.add(Loss { is_upper_bound, ..Loss::new(cause, block.number, seqs, certainty) });
    }

    /// The lowest sequence that damaged bytes can have held.
    ///
    /// Limits may have removed every block before a torn record. Its bytes would then seem to have held the whole stream. But the
    /// start that found them has reserved its sequence with a tombstone, which confirms the sequence in its head.
    fn lowest_in(&self, neighbours: Neighbours, range: &DamagedRange) -> u64 {
        match (range.after_seq.max(neighbours.highest_before), range.hints.as_slice()) {
            (0, [only]) if self.scan.tombstones.contains(*only) => (*only).max(1),
            (before, _) => before.saturating_add(1),
        }
    }

    /// Returns the last sequence that is lost with damaged bytes after which the stream has no message. `first` is the lowest one
    /// that they can have held.
    ///
    /// A crash during a write leaves such bytes. They were never acknowledged, so reporting them would be a false alarm. But damage to
    /// the last acknowledged messages is in the same place. So a sequence is lost only if something proves that it was stored: the
    /// index has it, its record is complete or unreadable, or a tombstone after the bytes names it or a later one.
    ///
    /// The other sequences of the bytes are reserved. If the next message got one of them, or if they were left as a gap before it,
    /// a later start would find the torn bytes between two valid records, and report them.
    fn end_of_stream(&mut self, block: &BlockSummary, neighbours: Neighbours, range: &DamagedRange, first: u64) -> u64 {
        if self.scan.index_fits() {
            return self.last_indexed;
        }
        let by_bytes = (first - 1).saturating_add(range.complete.max(range.unreadable));
        // A tombstone in a later block may be a reservation of an earlier start. Without a record before the bytes, it would prove
        // every sequence from 1 on.
        let later_tombstone = if first > 1 { neighbours.later_tombstone } else { 0 };
        let proven = by_bytes.max(self.last_indexed).max(range.next_tombstone).max(later_tombstone);
        self.files_end = self.files_end.max(proven);
        self.last.seq = self.last.seq.max(proven);
        // Releases up to 0.6.0 filled the last block with zeros in advance. A start cuts them off.
        let is_filling = range.is_zero && range.is_tail && self.scan.numbers.last() == Some(&block.number);
        if !is_filling {
            let highest = highest_believable(&range.hints, first, range.len).unwrap_or(first);
            self.last.seq = self.last.seq.max(highest);
            let time = self.last.time;
            self.reserved.extend((proven.saturating_add(1)..=highest).map(|seq| Edge { seq, time }));
        }
        proven
    }

    /// Decides about messages that the index lists in a block, and that left neither a record nor damaged bytes.
    ///
    /// If the index fits, they are lost. If it is stale, they may have been deleted since, and a compaction of the block has dropped
    /// their records along with their tombstones. That cannot explain the end of the stream, because a server always keeps a record
    /// of the last sequence. Nor does a compaction leave a block with nothing in it.
    fn absent_records(&mut self, block: &BlockSummary) {
        let after_all_records = block.absent.within(self.last_recorded.saturating_add(1), u64::MAX);
        self.add(Loss::new(Cause::ShortBlock, block.number, after_all_records, Certainty::Certain));
        let certainty = if self.scan.index_fits() || block.is_incomplete {
            Certainty::Certain
        } else if block.is_blank {
            Certainty::Likely
        } else {
            Certainty::Possible
        };
        self.add(Loss::new(Cause::AbsentRecords, block.number, block.absent.clone(), certainty));
    }

    /// Returns what the stream began with, if the block is missing that the high-water mark names as the first one.
    ///
    /// Streams drop their first blocks all the time, so their absence alone means nothing. But nats-rs names another block in the
    /// mark before it removes one. nats-server does not, so the mark is ignored if that has written the index. If nothing was appended
    /// since our own index, that is the better evidence.
    fn missing_start(&self, mark: &HighWater) -> Option<MissingStart> {
        let is_index_better = self.scan.status == IndexStatus::Stale(Stale::BlockMissing);
        let is_mark_current = self.scan.index.is_none() || (self.scan.is_stale_index_ours && !is_index_better);
        let (block, first_seq) = mark.first.filter(|_| is_mark_current)?;
        // Without any block, the loss is that of the end.
        if self.blocks.is_empty() || self.scan.numbers.binary_search(&block).is_ok() {
            return None;
        }
        let mut later = self.blocks.iter().filter(|later| later.number > block);
        let next_record = later.clone().find_map(|later| later.records);
        Some(MissingStart {
            block,
            first_seq: first_seq.max(mark.purging_below),
            last_seq: next_record.map_or(self.files_end, |(lowest, _)| lowest.saturating_sub(1)),
            last_time: later.find_map(|later| later.first_time).unwrap_or(self.last.time),
        })
    }

    /// Decides about a block that the index lists, and that is gone.
    ///
    /// A server removes a block when all of its messages are deleted. Most deletions leave tombstones, and a purge announces
    /// itself in the high-water mark, so the rest is lost.
    /// The exceptions are at the start of a stream, where limits remove whole blocks, and nats-server also does so for purges and
    /// acknowledgements. A missing block before all live messages is therefore lost only if the high-water mark names it, or if
    /// nats-rs has written the index and appended nothing since.
    fn missing_block(&mut self, listed: &IndexBlock, start: Option<MissingStart>, purging_below: u64) {
        let unpurged = Runs::of(listed.first_seq.max(purging_below).max(1), listed.last_seq);
        let seqs = unpurged.without(&listed.deleted).without(&self.scan.tombstones);
        let mut loss = Loss::new(Cause::MissingBlock, listed.number, seqs, Certainty::Possible);
        let is_end_unchanged = self.scan.status == IndexStatus::Stale(Stale::BlockMissing);
        let has_no_later_block = self.scan.numbers.last() < Some(&self.scan.last_indexed_block());
        let is_nothing_newer = is_end_unchanged || has_no_later_block;
        let found = if is_nothing_newer { Certainty::Certain } else { Certainty::Likely };
        let last_time = listed.last_time;
        if listed.last_seq > self.last_recorded && !self.blocks.iter().any(|block| block.is_unknown) {
            // A server that removes the block of the last sequence writes a tombstone for that.
            loss.certainty = found;
        } else if let Some(start) =
            start.filter(|start| start.block <= listed.number && listed.first_seq <= start.last_seq)
        {
            loss.seqs = loss.seqs.within(start.first_seq, u64::MAX);
            loss.certainty = found;
            loss.is_upper_bound = true;
            loss.removable_by = RemovableBy::Age { last_time };
        } else if self.blocks.iter().any(|block| block.number < listed.number && block.has_live) {
            loss.certainty = found;
            loss.removable_by = RemovableBy::AnyLimit;
        } else if is_end_unchanged && self.scan.is_stale_index_ours {
            loss.certainty = Certainty::Certain;
            loss.removable_by = RemovableBy::Expiry { last_time, has_ttls: listed.ttls > 0 };
        } else if is_nothing_newer {
            loss.certainty = Certainty::IfStoppedCleanly;
        }
        self.add(loss);
    }

    /// Reports the part of a missing start that the index does not cover. Tombstones in the missing blocks are gone too, so some of
    /// these messages may have been deleted.
    fn missing_first_block(&mut self, start: MissingStart) {
        let first_seq = start.first_seq.max(self.last_indexed.saturating_add(1));
        let seqs = Runs::of(first_seq, start.last_seq).without(&self.scan.tombstones);
        self.add(Loss {
            is_upper_bound: true,
            removable_by: RemovableBy::Age { last_time: start.last_time },
            ..Loss::new(Cause::MissingFirstBlock, start.block, seqs, Certainty::Likely)
        });
    }

    /// Notes where both block numbers and sequences are missing in the middle of a stream without an index.
    ///
    /// A lost file leaves such a gap. So does a block whose messages were all deleted, once the blocks with their tombstones are gone
    /// too, which is normal in a work queue or a bucket.
    fn gaps(&mut self) {
        let filled = self.blocks.iter().filter_map(|block| Some((block.number, block.records?)));
        for ((block, (_, highest)), (next_block, (lowest, _))) in filled.clone().zip(filled.skip(1)) {
            let seqs = Runs::of(highest.saturating_add(1), lowest - 1);
            if block + 1 < next_block && !seqs.without(&self.scan.tombstones).is_empty() {
                self.losses.push(Loss::new(Cause::Gap { next_block }, block + 1, seqs, Certainty::Possible));
            }
        }
    }

    /// Reserves the last sequence if only damaged bytes or a stale index have it. Both go away, when the block is rewritten or the
    /// next index is removed, and a later start would assign the sequence again.
    fn reserve_last(&mut self) {
        let last = self.last;
        self.reserved.retain(|reserved| reserved.seq < last.seq && !self.claimed.contains(reserved.seq));
        if last.seq > self.last_recorded && !self.scan.index_fits() {
            self.reserved.push(last);
        }
    }

    /// Reports the sequences that other files prove after the end of blocks and index.
    ///
    /// Blocks cannot show that their own end is missing: a stream whose last file was cut or deleted looks like a younger one.
    /// Consumers may have passed the missing sequences, and would skip new messages that got them. The high-water mark records the
    /// last durable sequence, but it may lag, and copied stores have none. Then the states of consumers, the expiries and the
    /// schedules are witnesses. Both also prove that a torn record had been acknowledged.
    ///
    /// What a purge was removing when the server stopped is not lost.
    fn missing_end(&mut self, high_water: Option<&HighWater>, witnesses: &[Witness]) {
        let files_end = self.files_end;
        let mut reached = files_end;
        let mut seqs = Runs::default();
        let mut is_upper_bound = files_end == 0;
        if let Some(mark) = high_water.filter(|mark| mark.seq > files_end) {
            seqs.push(mark.purging_below.max(files_end + 1), mark.seq);
            reached = mark.seq;
            self.extend_to(Edge { seq: mark.seq, time: mark.time });
        }
        if let Some((seq, time)) = proven_last(witnesses, reached) {
            seqs.push(reached + 1, seq);
            reached = seq;
            is_upper_bound = true;
            self.extend_to(Edge { seq, time });
        }
        self.add(Loss {
            is_upper_bound,
            ..Loss::new(Cause::MissingEnd { files_end, reached }, 0, seqs, Certainty::Likely)
        });
    }

    fn extend_to(&mut self, proven: Edge) {
        if proven.seq > self.last.seq {
            self.last = Edge { seq: proven.seq, time: proven.time.max(self.last.time) };
            self.reserved.push(self.last);
        }
    }
}

/// Estimates which of the sequences `first..=last` damaged bytes held.
///
/// Usually all of them. But a compacted block has gaps, and one flipped bit beside a gap must not report thousands of messages that
/// were deleted long ago. So if the bytes are too few for all, their own heads are believed. If these are destroyed too, as many
/// sequences as fit are taken, next to the neighbour in the same block. A block that was cut off can have lost any number.
fn sequences_in(range: &DamagedRange, first: u64, last: u64) -> Runs {
    if last.saturating_sub(first) < range.capacity() || range.is_cut() {
        return Runs::of(first, last.min(first.saturating_add(MESSAGES_PER_BLOCK_MAX - 1)));
    }
    let hinted: Runs = range.hints.iter().map(|seq| (*seq, *seq)).collect();
    let hinted = hinted.within(first, last);
    if !hinted.is_empty() {
        return hinted;
    }
    let others = range.capacity() - 1;
    if range.follows_message { Runs::of(first, first + others) } else { Runs::of(last - others, last) }
}
