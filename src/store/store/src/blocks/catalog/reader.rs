//! [`MessageReader`]: reads blocks into memory, and corrects the catalog if they turn out to be damaged.

use clock::Timestamp;
use store_format::block_file::BlockFile;
use store_format::checksum::Hasher;
use store_scan::block_scan::Edge;
use store_scan::filter::Filter;

use super::Catalog;
use super::eviction::Evict;
use crate::blocks::losses::Losses;
use crate::blocks::repair::Repair;
use crate::blocks::{Backing, Block, BlockStore, Parsed, SideState};
use crate::config::StoreConfig;
use crate::error::{Error, Result};
use crate::ledger::Ledger;
use crate::per_subject::SubjectIndex;

/// Finds, counts and reads the messages of a store.
///
/// It borrows only the parts that a read needs. So a read may fill the cache and record damage, but cannot change what is
/// durable, write a tombstone or start maintenance.
#[derive(Debug)]
pub struct MessageReader<'a, B> {
    pub(super) catalog: &'a mut Catalog,
    pub(super) backing: &'a mut B,
    pub(super) config: &'a StoreConfig,
    pub(super) ledger: &'a Ledger,
    side: &'a mut SideState,
    pub(super) lost: &'a mut Losses,
    /// Present in a replica, where damaged messages are missing instead of lost.
    repair: Option<&'a mut Repair>,
}

impl<B: Backing> BlockStore<B> {
    /// Lends the parts of the store that reads need.
    #[inline]
    pub(crate) fn reader(&mut self) -> MessageReader<'_, B> {
        let Self { catalog, backing, config, ledger, side, lost, snapshots, .. } = self;
        let repair = snapshots.as_mut().map(|snapshots| &mut snapshots.repair);
        MessageReader { catalog, backing, config, ledger, side, lost, repair }
    }
}

impl<B: Backing> MessageReader<'_, B> {
    /// Brings a block's content into memory. Messages whose records turn out to be damaged leave the catalog.
    ///
    /// Other contents may be dropped for it.
    pub(crate) fn ensure_loaded(&mut self, index: usize) -> Result<()> {
        self.load(index)?;
        if self.catalog.cache.needs_recount {
            self.recount_subjects()?;
            self.load(index)?;
        }
        debug_assert!(self.catalog.blocks.get(index).is_none_or(|block| block.content.is_some()));
        Ok(())
    }

    /// As [`MessageReader::ensure_loaded`], and messages can be found by subject.
    pub(super) fn ensure_indexed(&mut self, index: usize) -> Result<()> {
        self.ensure_loaded(index)?;
        self.catalog.blocks.get_mut(index).into_iter().for_each(Block::index_subjects);
        Ok(())
    }

    /// Verifies the last block once, and keeps at least its end in memory.
    #[inline]
    pub(crate) fn ensure_appendable(&mut self) -> Result<()> {
        if self.catalog.tail().is_some() && !self.catalog.cache.needs_recount {
            return Ok(());
        }
        self.ensure_loaded(self.catalog.last_index())
    }

    /// As [`MessageReader::ensure_indexed`] if the filters are such that this saves work.
    pub(super) fn ensure_loaded_for(&mut self, index: usize, filters: &[Filter]) -> Result<()> {
        match filters {
            [only] if only.literal().is_some() => self.ensure_indexed(index),
            _ => self.ensure_loaded(index),
        }
    }

    pub(super) fn load(&mut self, index: usize) -> Result<()> {
        self.catalog.cache.uses += 1;
        let Some(block) = self.catalog.blocks.get_mut(index) else { return Ok(()) };
        block.used_at = self.catalog.cache.uses;
        if block.content.is_some() {
            return Ok(());
        }
        let number = block.number;
        let len = usize::try_from(block.bytes).unwrap_or(usize::MAX);
        // A reader goes from block to block, and memory that is new to the process costs more than what is read into it.
        let freed = self.evict(Evict::DownTo(self.cache_len_max().saturating_sub(len)));
        let parsed = self.parse_block(number, freed.filter(|buffer| buffer.capacity() / 2 < len))?;
        self.reconcile(index, parsed);
        self.evict(Evict::DownTo(self.cache_len_max()));
        Ok(())
    }

    /// Reads and verifies a block; one that is gone has nothing in it, so its messages are reported as lost.
    fn parse_block(&mut self, number: u64, buffer: Option<Vec<u8>>) -> Result<Parsed> {
        let mut file = match self.backing.read_block(number, buffer) {
            Ok(file) => file,
            Err(Error::Disk(error)) if error.is_not_found() => BlockFile::default(),
            // The file cannot be opened, and other replicas have its messages.
            Err(Error::Disk(error)) if error.is_device_fault() && self.repair.is_some() => {
                BlockFile { is_damaged: true, ..BlockFile::default() }
            }
            Err(error) => {
                self.lost.read_failure = Some((number, error.to_string()));
                return Err(error);
            }
        };
        self.lost.forget_read_failure(|failed| failed == number);
        self.catalog.memory.read_len += file.plain.len() as u64;
        if let Some(end) =
            self.catalog.blocks.back().filter(|last| last.number == number).and_then(|last| last.end.as_ref())
        {
            // The end may not be written yet. It keeps its offset, also if damage has cut the file short.
            file.plain.resize(end.head.len as usize, disk::FILLER);
            file.plain.extend_from_slice(end.content.bytes());
        }
        let parsed = Parsed::from_bytes(file.plain, &Hasher::for_block(&self.config.name, number));
        Ok(Parsed { has_damaged_form: file.is_damaged, ..parsed })
    }

    /// Compares the catalog with the records that were read from a block.
    ///
    /// A live message without a valid record leaves the catalog, or reads would return nothing for a message that the
    /// state counts. It is reported as lost, or as missing in a replica. The block is flagged as damaged, which stops
    /// maintenance from rewriting or removing it before a copy is in the quarantine: its bytes may be all that is left
    /// of the message.
    fn reconcile(&mut self, index: usize, parsed: Parsed) {
        let before = self.catalog.edge_before(index);
        let Some(block) = self.catalog.blocks.get_mut(index) else { return };
        debug_assert!(block.content.is_none(), "a content in memory may have bytes that are not written");
        block.windows = None;
        block.end = None;
        block.records = None;
        let missing = parsed.scan.absent(block.first.seq, block.last.seq, &block.deleted);
        let is_torn_only = missing.is_empty() && parsed.scan.damage.iter().all(|damage| damage.before_seq.is_none());
        if let Some(repair) = &mut self.repair
            && (!missing.is_empty() || !parsed.scan.damage.is_empty() || parsed.has_damaged_form)
        {
            repair.set_has_damaged_blocks(true);
        }
        // A replica has lost nothing as long as another one may have the messages.
        for damage in parsed.scan.damage.iter().filter(|_| !is_torn_only && self.repair.is_none()) {
            self.lost.record_place(block.number, damage.offset, damage.len);
        }
        if missing.is_empty() {
            block.describe(&parsed);
            block.is_damaged |= !parsed.scan.damage.is_empty() || parsed.has_damaged_form;
            block.content = Some(parsed.content);
            return;
        }
        let mut rebuilt = Block::from_parsed(block.number, parsed, before, |seq| block.is_live(seq));
        rebuilt.keep_last(block.last);
        rebuilt.is_damaged = true;
        rebuilt.used_at = block.used_at;
        self.catalog.msgs = self.catalog.msgs.saturating_sub(block.msgs().saturating_sub(rebuilt.msgs()));
        self.catalog.bytes = self.catalog.bytes.saturating_sub(block.bytes.saturating_sub(rebuilt.bytes));
        *block = rebuilt;
        for (first, last) in missing.iter() {
            match &mut self.repair {
                Some(repair) => repair.add_missing(first, last),
                None => self.lost.seqs.insert_range(first, last),
            }
        }
        self.catalog.cache.needs_recount = true;
    }

    /// Counts the subjects of an opened store again if necessary. After a kill, the written state may still count an
    /// erased message, whose subject can no longer be read.
    pub(crate) fn settle_subjects(&mut self) {
        if self.catalog.cache.needs_recount {
            // If a block cannot be read now, the next read reports that and repeats the count.
            let _ = self.recount_subjects();
        }
    }

    /// Counts all subjects again from the blocks. Damage has taken messages whose subjects are unknown, and totals that
    /// are too high would make a limit per subject remove messages that it should keep.
    fn recount_subjects(&mut self) -> Result<()> {
        let mut subjects = SubjectIndex::default();
        for index in 0..self.catalog.blocks.len() {
            self.load(index)?;
            let Some(block) = self.catalog.blocks.get(index) else { continue };
            let Some(content) = &block.content else { continue };
            for slot in content.slots().filter(|slot| block.is_live(slot.seq)) {
                if let Some(record) = content.record(slot) {
                    subjects.add(record.subject, block.number, slot.seq);
                }
            }
        }
        self.catalog.subjects = subjects;
        self.catalog.cache.needs_recount = false;
        let gone: Vec<u64> =
            self.side.expiries.iter().map(|(_, seq)| seq).filter(|seq| self.lost.seqs.contains(*seq)).collect();
        for seq in gone {
            self.side.remove(seq);
        }
        Ok(())
    }

    /// The block that holds a live message, with the record of that message in memory.
    pub(crate) fn live_block(&mut self, seq: u64) -> Result<Option<usize>> {
        let Some(index) = self.catalog.live_index(seq) else { return Ok(None) };
        self.ensure_record(index, seq)?;
        // Reading may have shown that it is lost.
        Ok(self.catalog.blocks.get(index).is_some_and(|block| block.is_live(seq)).then_some(index))
    }

    /// Removes a live message from the catalog. Returns its time and the length of its record; `None` if damage has taken it.
    pub(crate) fn take_out(&mut self, index: usize, seq: u64) -> Result<Option<(Timestamp, u64)>> {
        self.catalog.cache.is_read = true;
        let block = self.catalog.blocks.get(index).filter(|block| block.content.is_none() && block.first.seq == seq);
        let mut next = None;
        if let Some(next_seq) = block.and_then(|block| block.next_live(seq + 1)) {
            self.ensure_record(index, next_seq)?;
            next = self.catalog.blocks.get(index).and_then(|block| block.record(next_seq)).as_ref().map(Edge::of);
        }
        self.ensure_record(index, seq)?;
        Ok(self.catalog.take_loaded_out(index, seq, next))
    }

    /// Reads a block from its file, without changing which contents are in memory. Returns its length, and the damaged bytes
    /// if the content in memory is better than the file.
    pub(crate) fn verify(&mut self, index: usize) -> Result<(u64, Option<Parsed>)> {
        if self.catalog.blocks.get(index).is_some_and(|block| block.end.is_some()) {
            // Only a whole block can be compared with its file.
            self.ensure_loaded(index)?;
            let (len, damaged) = self.verify(index)?;
            if damaged.is_none() {
                self.unload_tail();
            }
            return Ok((len, damaged));
        }
        let Some(block) = self.catalog.blocks.get_mut(index) else { return Ok((0, None)) };
        let number = block.number;
        let before = block.content.take();
        let outcome = self.parse_block(number, None);
        let len = outcome.as_ref().map_or(0, |parsed| parsed.content.bytes().len() as u64);
        if let Ok(parsed) = &outcome {
            self.record_misplaced(index, parsed);
        }
        let Some(block) = self.catalog.blocks.get_mut(index) else { return Ok((0, None)) };
        match (outcome, before) {
            (Err(error), before) => {
                block.content = before;
                Err(error)
            }
            (Ok(parsed), Some(content)) => {
                let found = parsed.content.bytes();
                let is_short = found.len() < content.bytes().len();
                let is_new_damage = (is_short || !parsed.scan.damage.is_empty()) && !block.is_damaged;
                let differs = parsed.has_damaged_form || (is_new_damage && found != content.bytes());
                block.content = Some(content);
                if let Some(plain) = block.intact_bytes() {
                    self.backing.renew_lengths(number, plain);
                }
                Ok((len, differs.then_some(parsed)))
            }
            (Ok(parsed), None) => {
                self.reconcile(index, parsed);
                if self.catalog.cache.needs_recount {
                    self.recount_subjects()?;
                }
                // Other programs write blocks without a second copy of the lengths.
                if let Some(plain) = self.catalog.blocks.get(index).and_then(Block::intact_bytes) {
                    self.backing.renew_lengths(number, plain);
                }
                self.unload(index);
                Ok((len, None))
            }
        }
    }

    /// Notes live messages on subjects that the stream doesn't have, according to the catalog. They stay as they are.
    fn record_misplaced(&mut self, index: usize, parsed: &Parsed) {
        let Some(block) = self.catalog.blocks.get(index).filter(|_| !self.catalog.cache.needs_recount) else { return };
        // Some streams don't track subjects.
        if self.catalog.subjects.len() == 0 {
            return;
        }
        for slot in parsed.content.slots().filter(|slot| block.is_live(slot.seq)) {
            let record = parsed.content.record(slot);
            if record.is_some_and(|record| self.catalog.subjects.get(record.subject).is_none()) {
                self.lost.misplaced.insert(slot.seq);
            }
        }
    }
}
