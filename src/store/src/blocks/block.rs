//! [`Block`]: what is known of one block, whether its content is in memory or not.

use clock::Timestamp;
use store_format::SequenceSet;
use store_format::index::IndexBlock;
use store_scan::block_scan::Edge;

use super::content::{Content, Parsed};
use super::places::Places;
use super::subject_counts::SubjectCounts;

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
    /// Length of the plain block; unknown until it has been read.
    pub(crate) raw_len: Option<usize>,
    /// Sequences from first to last that are not live.
    pub(crate) deleted: SequenceSet,
    /// Which sequences its tombstones name; unknown until it has been read.
    pub(crate) tombstones: Option<SequenceSet>,
    pub(crate) ttls: u64,
    pub(crate) schedules: u64,
    /// Whether it holds bytes that are no record, which must not be rewritten.
    pub(crate) is_damaged: bool,
    pub(crate) content: Option<Content>,
    /// Where its messages are, while the content is not in memory.
    pub(crate) places: Option<Box<Places>>,
    /// Exists after a count has read the full block, see [`Block::subject_counts`].
    pub(super) counted: Option<Box<SubjectCounts>>,
    /// Whether the last message of each subject that ends here is known. The written state does not record it.
    pub(crate) are_lasts_known: bool,
    /// When the content was last used, in uses.
    pub(crate) used_at: u64,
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
            places: None,
            counted: None,
            are_lasts_known: true,
            used_at: 0,
        }
    }

    /// What `index.db` says of a block.
    pub(crate) fn from_index(entry: &IndexBlock) -> Self {
        Self {
            number: entry.number,
            first: Edge { seq: entry.first_seq, time: entry.first_time },
            last: Edge { seq: entry.last_seq, time: entry.last_time },
            bytes: entry.bytes,
            raw_len: None,
            deleted: entry.deleted.clone(),
            tombstones: None,
            ttls: entry.ttls,
            schedules: entry.schedules,
            is_damaged: false,
            content: None,
            places: None,
            counted: None,
            are_lasts_known: false,
            used_at: 0,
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

    /// Drops the content but for where messages are, and what their subjects look like if `has_subjects`. Returns its memory.
    pub(crate) fn unload(&mut self, has_subjects: bool) -> Option<Vec<u8>> {
        let content = self.content.take()?;
        self.places = content.places(has_subjects).map(Box::new);
        Some(content.into_bytes())
    }

    /// Removes a live message from the catalog. The content must be in memory.
    pub(crate) fn remove(&mut self, seq: u64, len: u64) {
        let content = self.content.take();
        let next = |deleted: &SequenceSet| {
            let content = content.as_ref()?;
            let slot = content.next_live(seq + 1, deleted)?;
            let time = content.record(slot).map_or(Timestamp::EPOCH, |record| record.timestamp);
            Some(Edge { seq: slot.seq, time })
        };
        self.take_off(seq, len, next);
        self.content = content;
        if let Some(content) = &mut self.content {
            content.forget(seq);
        }
    }

    /// Removes a live message from the catalog; `next` says which live one follows it in the block.
    pub(super) fn take_off(&mut self, seq: u64, len: u64, next: impl FnOnce(&SequenceSet) -> Option<Edge>) {
        debug_assert!(self.is_live(seq), "a message is subtracted once");
        self.bytes = self.bytes.saturating_sub(len);
        if seq != self.first.seq {
            self.deleted.insert(seq);
            return;
        }
        let next = next(&self.deleted);
        self.first = next.unwrap_or(Edge { seq: self.last.seq + 1, time: Timestamp::EPOCH });
        self.deleted.remove_below(self.first.seq);
        if next.is_none() {
            self.deleted = SequenceSet::new();
        }
    }
}
