//! Single messages of blocks that are not in memory: reading them, finding them by subject and taking them out.
//!
//! A bucket that is larger than what may be in memory would read a whole block for most of its changes otherwise.

use clock::Timestamp;
use store_format::checksum::Hasher;
use store_format::record::{RECORD_LEN_MAX, Record, RecordFault, RecordKind};
use store_scan::block_scan::Edge;

use super::MessageReader;
use crate::blocks::Backing;
use crate::blocks::places::PART_LEN;
use crate::error::{Error, Result};

/// A message this close behind the last one goes on with it: then a whole block is worth reading.
pub(super) const NEAR: u64 = 64;
/// At most this many parts are read for a single record: tombstones may lie before it.
const PARTS_MAX: usize = 8;
/// From so many messages of a block on, all of it is worth reading.
const ALONE_MAX: usize = 64;

/// The end of a block from which a message is looked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    First,
    Last,
}

/// Messages that may be on a subject.
#[derive(Debug)]
struct Candidates {
    /// From the end on that was asked for, at most [`ALONE_MAX`].
    seqs: Vec<u64>,
    has_more: bool,
    /// Whether all or none of them are.
    is_exact: bool,
}

/// A message that was read without its block.
#[derive(Debug, Default)]
pub(super) struct Alone {
    seq: u64,
    time: Timestamp,
    len: u64,
    subject: Vec<u8>,
}

impl Alone {
    pub(super) fn of(record: &Record<'_>, len: usize) -> Self {
        Self { seq: record.seq, time: record.timestamp, len: len as u64, subject: record.subject.to_vec() }
    }
}

impl<B: Backing> MessageReader<'_, B> {
    /// Reads one record from where it is known to be; `None` if that is not known or does not prove true.
    pub(super) fn read_alone<T>(
        &mut self,
        index: usize,
        seq: u64,
        take: &mut impl FnMut(&Record<'_>, usize) -> T,
    ) -> Result<Option<T>> {
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(None) };
        let Some(places) = &block.places else { return Ok(None) };
        let Some(before) = places.offset_before(seq) else { return Ok(None) };
        let number = block.number;
        let mut offset = u64::from(before);
        let mut wanted = PART_LEN;
        let hasher = Hasher::for_block(&self.config.name, number);
        for part in 0..PARTS_MAX {
            let bytes = match self.backing.read_part(number, offset, wanted) {
                Ok(Some(bytes)) => bytes,
                // Loading the block meets the same failure, and records or repairs it.
                Ok(None) | Err(Error::Disk(_)) => return Ok(None),
                Err(error) => return Err(error),
            };
            if part == 0 && !places.has_same_lengths(seq, &bytes) {
                return Ok(None);
            }
            let start = start_of(&bytes, seq);
            let rest = bytes.get(start..).unwrap_or_default();
            match Record::read(rest, &hasher) {
                Ok((record, len)) if record.seq == seq && record.kind == RecordKind::Message => {
                    return Ok(Some(take(&record, len)));
                }
                Ok(_) | Err(RecordFault::Checksum) => return Ok(None),
                // What is read ends within the record.
                Err(RecordFault::Frame) => {}
            }
            let len = rest.first_chunk().map_or(0, |word| u32::from_le_bytes(*word) & (u32::MAX >> 1)) as usize;
            if (start == 0 && len <= wanted) || len > RECORD_LEN_MAX {
                return Ok(None);
            }
            offset += start as u64;
            wanted = len.max(PART_LEN);
        }
        Ok(None)
    }

    /// The first or the last live message of a block in `from..=to` on a subject, if there is one; `None` if the block has
    /// to be in memory for that.
    pub(super) fn find_alone(
        &mut self,
        index: usize,
        subject: &[u8],
        range: (u64, u64),
        end: End,
    ) -> Result<Option<Option<u64>>> {
        let Some(candidates) = self.candidates(index, subject, range, end) else { return Ok(None) };
        for seq in &candidates.seqs {
            match self.is_alone_on(index, *seq, subject)? {
                Some(true) => return Ok(Some(Some(*seq))),
                Some(false) if candidates.is_exact => return Ok(Some(None)),
                Some(false) => {}
                None => return Ok(None),
            }
        }
        Ok((!candidates.has_more).then_some(None))
    }

    /// The live messages of a block in `from..=to` on a subject, ascending; `None` if the block has to be in memory for that,
    /// or if they are so many that it is worth it.
    pub(super) fn list_alone(&mut self, index: usize, subject: &[u8], range: (u64, u64)) -> Result<Option<Vec<u64>>> {
        let Some(mut candidates) = self.candidates(index, subject, range, End::First) else { return Ok(None) };
        if candidates.has_more {
            return Ok(None);
        }
        let is_known = self.keep_proven(index, subject, &mut candidates)?;
        Ok(is_known.then_some(candidates.seqs))
    }

    /// How many live messages a block has in `from..=to` on a subject; `None` if the block has to be in memory for that.
    pub(super) fn count_alone(&mut self, index: usize, subject: &[u8], range: (u64, u64)) -> Result<Option<u64>> {
        let Some(mut candidates) = self.candidates(index, subject, range, End::First) else { return Ok(None) };
        if candidates.has_more && !candidates.is_exact {
            return Ok(None);
        }
        let has_more = candidates.has_more;
        if !self.keep_proven(index, subject, &mut candidates)? {
            return Ok(None);
        }
        if !has_more || candidates.seqs.is_empty() {
            return Ok(Some(candidates.seqs.len() as u64));
        }
        // What looks like a proven one is proven too.
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(None) };
        let all = block.places.iter().flat_map(|places| places.candidates(subject, range.0, range.1));
        Ok(Some(all.filter(|seq| block.is_live(*seq)).count() as u64))
    }

    /// How many records [`MessageReader::list_alone`] reads of a block; `None` if the block has to be in memory for that.
    pub(super) fn reads_alone(&self, index: usize, subject: &[u8]) -> Option<usize> {
        let candidates = self.candidates(index, subject, (0, u64::MAX), End::First)?;
        (!candidates.has_more).then_some(candidates.seqs.len())
    }

    /// The live messages of a block that may be on a subject, from one end; `None` if the block must be loaded for
    /// that.
    fn candidates(&self, index: usize, subject: &[u8], (from, to): (u64, u64), end: End) -> Option<Candidates> {
        let block = self.catalog.blocks.get(index).filter(|block| block.content.is_none())?;
        let places =
            block.places.as_ref().filter(|places| places.has_subjects() && !self.catalog.cache.needs_recount)?;
        let all = places.candidates(subject, from, to);
        let is_live = |seq: &u64| block.is_live(*seq);
        let mut seqs: Vec<u64> = match end {
            End::First => all.filter(is_live).take(ALONE_MAX + 1).collect(),
            End::Last => all.rev().filter(is_live).take(ALONE_MAX + 1).collect(),
        };
        let has_more = seqs.len() > ALONE_MAX;
        seqs.truncate(ALONE_MAX);
        Some(Candidates { seqs, has_more, is_exact: places.is_exact() })
    }

    /// Drops the candidates that are not on the subject. Returns whether all of them could be checked.
    fn keep_proven(&mut self, index: usize, subject: &[u8], candidates: &mut Candidates) -> Result<bool> {
        let mut proven = Vec::with_capacity(candidates.seqs.len());
        for seq in &candidates.seqs {
            let Some(is_on_subject) = self.is_alone_on(index, *seq, subject)? else { return Ok(false) };
            if candidates.is_exact {
                if !is_on_subject {
                    candidates.seqs.clear();
                }
                return Ok(true);
            }
            proven.extend(is_on_subject.then_some(*seq));
        }
        candidates.seqs = proven;
        Ok(true)
    }

    /// Whether a message is on a subject; `None` if it could not be read.
    fn is_alone_on(&mut self, index: usize, seq: u64, subject: &[u8]) -> Result<Option<bool>> {
        Ok(self.look_alone(index, seq)?.then(|| self.catalog.cache.alone.subject == subject))
    }

    /// Removes a message from the catalog without its block; `None` if the block has to be in memory for that, or is.
    pub(super) fn take_alone(&mut self, index: usize, seq: u64) -> Result<Option<(Timestamp, u64)>> {
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(None) };
        // Scattered acknowledgements often come in pairs that are close, so only a long run is worth the block.
        let cache = &mut self.catalog.cache;
        cache.taken_run =
            if seq.wrapping_sub(cache.last_taken) <= NEAR { cache.taken_run.saturating_add(1) } else { 0 };
        cache.last_taken = seq;
        let is_next = cache.taken_run >= ALONE_MAX;
        if block.content.is_some()
            || block.places.is_none()
            || is_next
            || !block.is_live(seq)
            || self.catalog.cache.needs_recount
        {
            return Ok(None);
        }
        let is_first = block.first.seq == seq;
        if !self.look_alone(index, seq)? {
            return Ok(None);
        }
        let mut next = None;
        if is_first && let Some(seq) = self.next_known(index, seq) {
            let Some(time) = self.read_alone(index, seq, &mut |record, _| record.timestamp)? else { return Ok(None) };
            next = Some(Edge { seq, time });
        }
        let time = self.catalog.cache.alone.time;
        let len = self.catalog.cache.alone.len;
        self.catalog.cache.subject.clone_from(&self.catalog.cache.alone.subject);
        let Some(block) = self.catalog.blocks.get_mut(index) else { return Ok(None) };
        block.take_off(seq, len, |_| next);
        self.catalog.strike(index, seq, len);
        Ok(Some((time, len)))
    }

    /// See [`crate::StreamStore::end_read_run`].
    pub(crate) fn end_read_run(&mut self) {
        // No sequence is near this one.
        self.catalog.cache.last_read = u64::MAX - NEAR;
    }

    /// The length of the oldest record on a subject; 0 if there is none.
    pub(crate) fn first_len_on(&mut self, subject: &[u8]) -> Result<u64> {
        match self.catalog.subjects.get(subject).map_or(Ok(None), |share| self.first_of(subject, share))? {
            Some((index, seq)) => self.len_of(index, seq),
            None => Ok(0),
        }
    }

    /// The length that a live message counts for.
    fn len_of(&mut self, index: usize, seq: u64) -> Result<u64> {
        if self.catalog.blocks.get(index).is_some_and(|block| block.content.is_none()) && self.look_alone(index, seq)? {
            return Ok(self.catalog.cache.alone.len);
        }
        self.ensure_loaded(index)?;
        let content = self.catalog.blocks.get(index).and_then(|block| block.content.as_ref());
        let Some(record) = content.and_then(|content| content.record(content.slot(seq)?)) else { return Ok(0) };
        Ok(self.config.counted_bytes(record.encoded_len() as u64, 1, u64::from(!record.headers.is_empty())))
    }

    /// The live message that follows one in its block.
    fn next_known(&self, index: usize, seq: u64) -> Option<u64> {
        let block = self.catalog.blocks.get(index)?;
        block.places.as_ref()?.seqs_from(seq + 1).find(|next| block.is_live(*next))
    }

    /// Reads a message into the place for one; whether that worked.
    fn look_alone(&mut self, index: usize, seq: u64) -> Result<bool> {
        if self.catalog.cache.alone.seq == seq {
            return Ok(true);
        }
        let Some(alone) = self.read_alone(index, seq, &mut Alone::of)? else { return Ok(false) };
        *self.catalog.cache.alone = alone;
        Ok(true)
    }
}

/// Where the record of a message starts, or the first one that is not whole before that.
fn start_of(bytes: &[u8], seq: u64) -> usize {
    let mut start = 0;
    while let Ok((record, len)) = Record::frame(bytes.get(start..).unwrap_or_default()) {
        if record.kind != RecordKind::Tombstone && record.seq >= seq {
            break;
        }
        start += len;
    }
    start
}
