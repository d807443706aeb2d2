//! [`Block`]: what is known of one block, whether its content is in memory or not.

use clock::Timestamp;
use store_format::SequenceSet;
use store_format::block_map::Identity;
use store_format::index::IndexBlock;
use store_format::record::Record;
use store_scan::block_scan::Edge;

use super::content::{Content, Parsed};
use super::subject_counts::SubjectCounts;
use super::windows::{Piece, Windows};

/// One block of a store.
#[derive(Debug)]
pub(crate) struct Block {
    pub(crate) number: u64,
    /// The lowest live message, or last + 1.
    pub(crate) first: Edge,
    /// The highest sequence it accounts for.
    pub(crate) last: Edge,
    /// Bytes of live messages.
    pub(crate) bytes: u64,
    /// Length of the plain block; unknown until it has been read, or maintenance has looked it up.
    pub(crate) raw_len: Option<usize>,
    /// Sequences from first to last that are not live.
    pub(crate) deleted: SequenceSet,
    /// Which sequences its tombstones name; unknown until it has been read.
    pub(crate) tombstones: Option<SequenceSet>,
    pub(crate) ttls: u64,
    pub(crate) schedules: u64,
    /// Whether it holds bytes that are no record, which must not be rewritten.
    pub(crate) is_damaged: bool,
    /// All of it. The next three fields exist only without this.
    pub(crate) content: Option<Content>,
    pub(crate) windows: Option<Box<Windows>>,
    /// In the last block: what follows the part that its map describes.
    pub(crate) end: Option<Box<End>>,
    /// In a full block that has been read: the messages whose records it has, live or not.
    pub(super) records: Option<Box<SequenceSet>>,
    pub(super) spent: SpentTombstones,
    /// Whether it had a map when that was last looked for.
    pub(super) is_mapped: bool,
    /// How often the last message of a subject was searched in it.
    pub(super) last_searches: u8,
    /// Exists after a count has read the full block, see [`Block::subject_counts`].
    pub(super) counted: Option<Box<SubjectCounts>>,
    /// Whether the last message of each subject that ends here is known. The written state does not record it.
    pub(crate) are_lasts_known: bool,
    /// When the content was last used, in uses.
    pub(crate) used_at: u64,
}

/// The records at the end of the last block, to which the next ones are appended.
#[derive(Debug)]
pub(crate) struct End {
    /// The bytes before them, and the last sequence there.
    pub(crate) head: Identity,
    pub(crate) after: Edge,
    pub(crate) content: Content,
}

/// The tombstones of a block whose messages have no record in any other file.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SpentTombstones {
    pub(super) count: u64,
    /// At that count: the known bytes of the blocks up to this one, and the number of retired blocks.
    pub(super) files: (usize, usize),
}

impl Block {
    /// A block without records that follows `last`.
    pub(crate) fn empty(number: u64, last: Edge) -> Self {
        Self::with_content(number, last, Content::default())
    }

    /// As [`Block::empty`], with a content to fill.
    pub(crate) fn with_content(number: u64, last: Edge, content: Content) -> Self {
        Self {
            number,
            first: Edge { seq: last.seq + 1, time: Timestamp::EPOCH },
            last,
            bytes: 0,
            raw_len: Some(0),
            deleted: SequenceSet::new(),
            tombstones: Some(SequenceSet::new()),
            ttls: 0,
            schedules: 0,
            is_damaged: false,
            content: Some(content),
            windows: None,
            end: None,
            records: None,
            spent: SpentTombstones::default(),
            is_mapped: false,
            last_searches: 0,
            counted: None,
            are_lasts_known: true,
            used_at: 0,
        }
    }

    /// What `index.db` says of a block.
    pub(crate) fn from_index(entry: &IndexBlock) -> Self {
        Self {
            first: Edge { seq: entry.first_seq, time: entry.first_time },
            last: Edge { seq: entry.last_seq, time: entry.last_time },
            bytes: entry.bytes,
            raw_len: None,
            deleted: entry.deleted.clone(),
            tombstones: None,
            ttls: entry.ttls,
            schedules: entry.schedules,
            content: None,
            are_lasts_known: false,
            ..Self::empty(entry.number, Edge::default())
        }
    }

    /// A block from its records; `is_live` returns which of them count, `before` is the last sequence of the block before.
    pub(crate) fn from_parsed(number: u64, parsed: Parsed, before: Edge, is_live: impl Fn(u64) -> bool) -> Self {
        let mut block = Self::without_messages(number, &parsed, before);
        let content = parsed.content;
        let mut next = None;
        for slot in content.slots().filter(|slot| slot.seq > before.seq && is_live(slot.seq)) {
            match next {
                None => {
                    let time = content.record(slot).map_or(Timestamp::EPOCH, |record| record.timestamp);
                    block.first = Edge { seq: slot.seq, time };
                }
                Some(expected) => block.deleted.insert_range(expected, slot.seq - 1),
            }
            block.bytes += slot.len();
            next = Some(slot.seq + 1);
        }
        if let Some(expected) = next {
            block.deleted.insert_range(expected, block.last.seq);
        }
        block.content = Some(content);
        block
    }

    /// As [`Block::from_parsed`] of a block in which every message is live; costs no second walk over its records.
    pub(crate) fn with_all_live(number: u64, parsed: Parsed) -> Self {
        let mut block = Self::without_messages(number, &parsed, Edge::default());
        if let Some((first, last)) = parsed.scan.messages {
            block.first = first;
            block.bytes = parsed.totals.bytes;
            block.deleted = parsed.scan.gaps;
            block.deleted.insert_range(last.seq + 1, block.last.seq);
        }
        block.content = Some(parsed.content);
        block
    }

    fn without_messages(number: u64, parsed: &Parsed, before: Edge) -> Self {
        let mut block = Self::empty(number, before);
        block.describe(parsed);
        block.is_damaged = parsed.has_damaged_form
            || parsed.scan.damage.iter().any(|damage| !damage.is_zero || damage.before_seq.is_some());
        if let Some(highest) = parsed.scan.highest.filter(|highest| highest.seq > before.seq) {
            block.last = highest;
        }
        block.first = Edge { seq: block.last.seq + 1, time: Timestamp::EPOCH };
        block
    }

    /// Takes what is only known once the block has been read.
    pub(super) fn describe(&mut self, parsed: &Parsed) {
        self.raw_len = Some(parsed.content.bytes().len());
        self.tombstones = Some(parsed.scan.tombstones.iter().map(|tombstone| tombstone.seq).collect());
        self.ttls = parsed.totals.ttls;
        self.schedules = parsed.totals.schedules;
    }

    /// Makes the block account for sequences up to `last`, none of which above its own last is live.
    pub(crate) fn keep_last(&mut self, last: Edge) {
        if last.seq <= self.last.seq {
            return;
        }
        if self.is_empty() {
            self.first = Edge { seq: last.seq + 1, time: Timestamp::EPOCH };
            self.deleted = SequenceSet::new();
        } else {
            self.deleted.insert_range(self.last.seq + 1, last.seq);
        }
        self.last = last;
    }

    /// Makes the block end with `last`, above which nothing in it is live.
    pub(crate) fn go_back_to(&mut self, last: Edge) {
        self.counted = None;
        self.spent = SpentTombstones::default();
        if self.is_empty() {
            self.first = Edge { seq: last.seq + 1, time: Timestamp::EPOCH };
            self.deleted = SequenceSet::new();
        } else {
            self.deleted.remove_range(last.seq + 1, self.last.seq);
        }
        self.last = last;
    }

    /// What `index.db` is to say of it.
    pub(crate) fn to_index(&self) -> IndexBlock {
        IndexBlock {
            number: self.number,
            bytes: self.bytes,
            first_seq: self.first.seq,
            first_time: self.first.time,
            last_seq: self.last.seq,
            last_time: self.last.time,
            ttls: self.ttls,
            schedules: self.schedules,
            deleted: self.deleted.clone(),
        }
    }

    pub(crate) fn msgs(&self) -> u64 {
        (self.last.seq + 1).saturating_sub(self.first.seq).saturating_sub(self.deleted.len())
    }

    /// Live messages with headers, if the block is of a store in memory.
    pub(crate) fn unsummed_with_headers(&self) -> u64 {
        let Some(content) = self.content.as_ref().filter(|content| content.is_unsummed) else { return 0 };
        let records = content.slots().filter(|slot| self.is_live(slot.seq)).filter_map(|slot| content.record(slot));
        records.filter(|record| !record.headers.is_empty()).count() as u64
    }

    /// Live messages in `from..=to`.
    pub(crate) fn msgs_between(&self, from: u64, to: u64) -> u64 {
        let from = from.max(self.first.seq);
        let to = to.min(self.last.seq);
        if from > to { 0 } else { to + 1 - from - self.deleted.count_range(from, to) }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.msgs() == 0
    }

    /// Whether the sequence is within first and last and not deleted.
    pub(crate) fn is_live(&self, seq: u64) -> bool {
        self.first.seq <= seq && seq <= self.last.seq && !self.deleted.contains(seq)
    }

    /// Its live messages by subject, if they are known without reading it.
    pub(super) fn subject_counts(&self) -> Option<&SubjectCounts> {
        self.counted.as_deref().filter(|counts| counts.describe(self))
    }

    /// Its plain bytes, if they are in memory and have no damage.
    pub(crate) fn intact_bytes(&self) -> Option<&[u8]> {
        self.content.as_ref().filter(|_| !self.is_damaged).map(Content::bytes)
    }

    /// Drops the content of a full block. Returns its memory.
    pub(crate) fn unload(&mut self) -> Option<Vec<u8>> {
        let content = self.content.take()?;
        self.records = Some(Box::new(content.seqs()));
        Some(content.into_bytes())
    }

    /// Drops the content of the last block, which is written and intact, so that appends do not need it again.
    pub(super) fn begin_end(&mut self) {
        let head = self.content.take().and_then(|content| Identity::of(content.bytes()));
        self.end = head.map(|head| Box::new(End { head, after: self.last, content: Content::default() }));
    }

    /// The records that are in memory up to the end of the block, with their offset.
    #[inline]
    pub(crate) fn appended(&self) -> Option<(usize, &Content)> {
        let end = || self.end.as_ref().map(|end| (end.head.len as usize, &end.content));
        self.content.as_ref().map(|content| (0, content)).or_else(end)
    }

    #[inline]
    pub(super) fn appended_mut(&mut self) -> Option<&mut Content> {
        self.content.as_mut().or_else(|| self.end.as_mut().map(|end| &mut end.content))
    }

    /// Makes the messages of [`Block::appended`] findable by subject.
    pub(super) fn index_subjects(&mut self) {
        let Self { content, end, first, last, deleted, .. } = self;
        if let Some(content) = content.as_mut().or(end.as_mut().map(|end| &mut end.content)) {
            content.index_subjects(|seq| (first.seq..=last.seq).contains(&seq) && !deleted.contains(seq));
        }
    }

    /// What is in memory around a sequence.
    #[inline]
    pub(crate) fn piece(&self, seq: u64) -> Option<Piece<'_>> {
        match (&self.content, &self.end) {
            (Some(content), _) => Some(Piece { content, from: 0, to: u64::MAX }),
            (None, Some(end)) if seq > end.after.seq => {
                Some(Piece { content: &end.content, from: end.after.seq + 1, to: u64::MAX })
            }
            (None, _) => self.windows.as_ref()?.piece(seq),
        }
    }

    /// Notes a use of [`Block::piece`]. Returns whether there is one.
    #[inline]
    pub(super) fn touch(&mut self, seq: u64, now: u64) -> bool {
        self.used_at = now;
        self.content.is_some()
            || self.end.as_ref().is_some_and(|end| seq > end.after.seq)
            || self.windows.as_mut().is_some_and(|windows| windows.touch(seq, now))
    }

    /// The record of a message, if it is in memory.
    #[inline]
    pub(crate) fn record(&self, seq: u64) -> Option<Record<'_>> {
        let content = self.piece(seq)?.content;
        content.record(content.slot(seq)?)
    }

    /// Whether a piece has a record for each live message in its range. After a crash, the written state may list more.
    pub(super) fn has_all_live_in(&self, Piece { content, from, to }: Piece<'_>) -> bool {
        content.slots().len() as u64 > to - from
            || content.slots().filter(|slot| self.is_live(slot.seq)).count() as u64 == self.msgs_between(from, to)
    }

    /// Whether it has the record of a message, live or not; `None` if only a read can tell.
    pub(super) fn has_record(&self, seq: u64) -> Option<bool> {
        let in_content = self.content.as_ref().map(|content| content.slot(seq).is_some());
        in_content.or_else(|| Some(self.records.as_ref()?.contains(seq)))
    }

    /// For how many of these sequences [`Block::has_record`] holds.
    pub(super) fn count_records(&self, seqs: &SequenceSet) -> Option<u64> {
        let in_content = self.content.as_ref().map(|content| content.seqs().count_common(seqs));
        in_content.or_else(|| Some(self.records.as_ref()?.count_common(seqs)))
    }

    /// The lowest sequence for which it holds.
    pub(super) fn lowest_record(&self) -> Option<u64> {
        self.content.as_ref().map_or_else(|| self.records.as_ref()?.first(), Content::lowest_seq)
    }

    /// The first live message from a sequence on.
    #[inline]
    pub(crate) fn next_live(&self, from: u64) -> Option<u64> {
        Some(self.deleted.next_absent(from.max(self.first.seq))).filter(|seq| *seq <= self.last.seq)
    }

    /// Removes a live message from the catalog. If it is the first one, and the content is not in memory, `next` is the live one
    /// that follows it.
    pub(super) fn remove(&mut self, seq: u64, len: u64, mut next: Option<Edge>) {
        debug_assert!(self.is_live(seq), "a message is subtracted once");
        self.bytes = self.bytes.saturating_sub(len);
        if let Some(content) = self.appended_mut().filter(|content| content.is_indexed()) {
            content.forget(seq);
        }
        if seq != self.first.seq {
            self.deleted.insert(seq);
            return;
        }
        if let Some(content) = &self.content {
            let time = |slot| content.record(slot).map_or(Timestamp::EPOCH, |record| record.timestamp);
            next = content.next_live(seq + 1, &self.deleted).map(|slot| Edge { seq: slot.seq, time: time(slot) });
        }
        self.first = next.unwrap_or(Edge { seq: self.last.seq + 1, time: Timestamp::EPOCH });
        self.deleted.remove_below(self.first.seq);
        if next.is_none() {
            self.deleted = SequenceSet::new();
        }
    }
}
