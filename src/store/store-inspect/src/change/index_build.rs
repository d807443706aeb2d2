//! `index.db` made from the blocks.

use std::collections::BTreeMap;

use store::{header_value, message_ttl};
use store_format::checksum::{CHECKSUM_LEN, Checksum, Hasher};
use store_format::index::{Index, IndexBlock, IndexSubject};
use store_format::record::{Record, RecordKind};
use store_format::{SequenceSet, sequence_set};

use super::journal::Journal;
use super::rewrite::{block_path, file_of, key_path};
use crate::block::BlockBytes;
use crate::block_scan::{Edge, Step};
use crate::contents::{StreamContents, Totals};
use crate::stream::StreamReader;
use crate::{InspectError, Result};

/// An index with more than this in deleted sequences is not written; a server then makes it when it starts.
const DELETED_LEN_MAX: u64 = 256 << 20;

/// What is gathered while the blocks are read.
#[derive(Debug, Default)]
struct Gathered {
    index: Index,
    subjects: BTreeMap<Vec<u8>, (u64, u64, u64)>,
    highest: Edge,
    deleted_len: u64,
}

/// Writes the index of a stream after messages were put back into a block.
pub(super) fn rebuild_reviving(reader: &StreamReader, revived: SequenceSet, journal: &mut Journal) -> Result<()> {
    write(reader, &StreamContents::load_reviving(reader, revived)?, journal, &mut |block, _| Ok(Some(block)))
}

/// Writes the index of a stream; first a record that pins the last sequence, if none in the blocks does.
pub(super) fn rebuild(reader: &StreamReader, journal: &mut Journal) -> Result<()> {
    let mut contents = StreamContents::load(reader)?;
    if contents.numbers().is_empty() && contents.totals.last_seq > 0 {
        pin_alone(reader, &contents, journal)?;
        contents = StreamContents::load(reader)?;
    }
    write(reader, &contents, journal, &mut |block, _| Ok(Some(block)))
}

/// Gets each block in turn, and returns what it has afterwards; `None` if it is gone.
type Rewrite<'a> = dyn FnMut(BlockBytes, &mut Journal) -> Result<Option<BlockBytes>> + 'a;

/// Writes the index of the blocks as `rewrite` leaves them, which must keep their live messages.
pub(super) fn write(
    reader: &StreamReader,
    contents: &StreamContents,
    journal: &mut Journal,
    rewrite: &mut Rewrite<'_>,
) -> Result<()> {
    // Without the stream's key no index can be sealed; a server makes it when it has the key again.
    if contents.numbers().is_empty() || reader.state_key().is_err() {
        return journal.remove(&reader.path("msgs/index.db"));
    }
    cut_filling(reader, contents, journal)?;
    pin_last(reader, contents, journal)?;
    let index = build(reader, contents, |block| rewrite(block, journal))?;
    let path = reader.path("msgs/index.db");
    match index {
        Some(index) => {
            let file = index.encode(&Hasher::named(reader.name()), reader.state_key()?);
            journal.write(&path, &file.map_err(InspectError::format(reader.rel("msgs/index.db")))?)
        }
        None => journal.remove(&path),
    }
}

/// Cuts off the zeros with which a killed server of a release up to 0.6.0 had filled the last block in advance.
///
/// The index would record them as the last checksum, as it does for an empty block. A start does not trust such an index, and
/// would read the blocks all the same.
fn cut_filling(reader: &StreamReader, contents: &StreamContents, journal: &mut Journal) -> Result<()> {
    let Some(number) = contents.numbers().last().copied() else { return Ok(()) };
    let block = reader.read_block(number)?;
    let damage = block.walk(&reader.hasher(number), |_| {});
    let Some(zeros) = damage.last().filter(|range| range.is_tail && range.is_zero && block.fault.is_none()) else {
        return Ok(());
    };
    let records = block.plain.get(..zeros.offset).unwrap_or_default().to_vec();
    journal.write(&block_path(reader, number), &file_of(&block, records, true))
}

/// The index of a stream; `None` if it would be too large.
pub(super) fn build(
    reader: &StreamReader,
    contents: &StreamContents,
    mut rewrite: impl FnMut(BlockBytes) -> Result<Option<BlockBytes>>,
) -> Result<Option<Index>> {
    let mut gathered = Gathered::default();
    let mut last_checksum = Checksum::default();
    for number in contents.numbers().iter().copied() {
        let Some(block) = rewrite(reader.read_block(number)?)? else { continue };
        gathered.add_block(reader, contents, &block);
        last_checksum = block.plain.last_chunk::<CHECKSUM_LEN>().copied().unwrap_or_default();
    }
    let Gathered { mut index, subjects, mut highest, deleted_len } = gathered;
    if deleted_len > DELETED_LEN_MAX {
        return Ok(None);
    }
    // The index before may know when a message was stored of which nothing is left.
    highest.raise_to(Edge { seq: contents.totals.last_seq, time: contents.totals.last_time });
    index.last_seq = highest.seq;
    index.last_time = highest.time;
    // A stream that never had a message begins nowhere.
    if index.msgs == 0 && highest.seq > 0 {
        index.first_seq = highest.seq.saturating_add(1);
    }
    index.last_block = contents.numbers().last().copied().unwrap_or_default();
    index.last_checksum = last_checksum;
    let of = |(subject, (total, first_block, last_block))| IndexSubject { subject, total, first_block, last_block };
    index.subjects = subjects.into_iter().map(of).collect();
    Ok(Some(index))
}

impl Gathered {
    fn add_block(&mut self, reader: &StreamReader, contents: &StreamContents, block: &BlockBytes) {
        let view = contents.block(block.number);
        let mut entry = IndexBlock { number: block.number, ..IndexBlock::default() };
        let mut present = SequenceSet::new();
        let mut edge: Option<Edge> = None;
        let before = self.highest.seq;
        block.walk(&reader.hasher(block.number), |step| {
            let record = step.record();
            self.highest.raise_to(Edge::of(&record));
            if record.kind != RecordKind::Tombstone && edge.is_none_or(|edge| record.seq > edge.seq) {
                edge = Some(Edge::of(&record));
            }
            if let Step::Message { len, record, .. } = step
                && record.seq > before
                && view.is_live(record.seq)
            {
                self.add_message(&mut entry, &record, len, present.is_empty());
                present.insert(record.seq);
            }
        });
        // A block without messages stands at the highest sequence so far.
        let is_last = contents.numbers().last() == Some(&block.number);
        let last = edge.filter(|edge| edge.seq > before && !is_last).unwrap_or(self.highest);
        entry.last_seq = last.seq;
        entry.last_time = last.time;
        if present.is_empty() {
            entry.first_seq = last.seq.saturating_add(1);
        } else {
            entry.deleted.insert_range(entry.first_seq, last.seq);
            for seq in present.iter() {
                entry.deleted.remove(seq);
            }
        }
        self.deleted_len = self.deleted_len.saturating_add(sequence_set::encoded_len(&entry.deleted));
        self.index.blocks.push(entry);
    }

    fn add_message(&mut self, entry: &mut IndexBlock, record: &Record<'_>, len: usize, is_first: bool) {
        if is_first {
            entry.first_seq = record.seq;
            entry.first_time = record.timestamp;
        }
        if self.index.msgs == 0 {
            self.index.first_seq = record.seq;
            self.index.first_time = record.timestamp;
        }
        self.index.msgs += 1;
        self.index.bytes += len as u64;
        entry.bytes += len as u64;
        entry.ttls += u64::from(message_ttl(record.headers).is_some());
        entry.schedules += u64::from(header_value(record.headers, "Nats-Schedule").is_some());
        if !record.subject.is_empty() {
            let share = self.subjects.entry(record.subject.to_vec()).or_insert((0, entry.number, entry.number));
            share.0 += 1;
            share.2 = entry.number;
        }
    }
}

/// Appends a record that uses up the last sequence if nothing in the blocks speaks of it, so that it is never given again.
///
/// nats-server heeds a tombstone only in a block that holds nothing else: behind messages it has to be an erased record.
pub(super) fn pin_last(reader: &StreamReader, contents: &StreamContents, journal: &mut Journal) -> Result<()> {
    let last_seq = contents.totals.last_seq;
    let Some(number) = contents.numbers().last().copied() else { return Ok(()) };
    let mut stored = None;
    let mut highest = 0;
    let mut block = reader.read_block(number)?;
    let damage = block.walk(&reader.hasher(number), |step| {
        let record = step.record();
        highest = highest.max(record.seq);
        if record.kind != RecordKind::Tombstone {
            stored = stored.max(Some(record.seq));
        }
    });
    for earlier in contents.numbers().iter().rev().skip(1).copied().take_while(|_| stored.is_none()) {
        if highest >= last_seq {
            break;
        }
        let block = reader.read_block(earlier)?;
        block.walk(&reader.hasher(earlier), |step| highest = highest.max(step.record().seq));
    }
    if stored.unwrap_or(highest) >= last_seq {
        return Ok(());
    }
    let mut content = std::mem::take(&mut block.plain);
    // Nothing can be appended behind half a record.
    if let Some(torn) = damage.last().filter(|damage| damage.is_tail && damage.complete == 0) {
        content.truncate(torn.offset);
    }
    Record::skip(last_seq, contents.totals.last_time).encode(&reader.hasher(number), &mut content);
    journal.write(&block_path(reader, number), &file_of(&block, content, true))
}

/// Writes a block with nothing but a tombstone for the last sequence, where no block is left that could speak of it. It is not
/// encrypted, since it has no key; servers read it so.
fn pin_alone(reader: &StreamReader, contents: &StreamContents, journal: &mut Journal) -> Result<()> {
    let number = contents.index().map_or(0, |index| index.last_block).saturating_add(1);
    let mut content = Vec::new();
    let Totals { last_seq, last_time, .. } = contents.totals;
    Record::tombstone(last_seq, last_time).encode(&reader.hasher(number), &mut content);
    journal.remove(&key_path(reader, number))?;
    journal.write(&block_path(reader, number), &content)
}
