//! Reading with the map of a block: windows by sequence, and lists by subject.
//!
//! If anything here fails or does not fit, the whole block is read. So only that path decides what is damaged or lost.
//!
//! Without maps, reading or replacing one old message would read and verify its whole block. Their price is a small
//! file for each block that is larger than a window. A read takes one span of 4 KiB, and a reader in sequence twice as
//! much each time, up to a window of 128 KiB.
//!
//! Whole blocks are also read to rewrite or scrub them, to search backwards by a broad wildcard, to count or purge
//! what no map lists, for the first append after a start, and if nats-server has compressed them.

use std::collections::btree_map::Entry;

use store_format::block_map::Span;
use store_scan::filter::Filter;

use super::MessageReader;
use super::steps::{LOOKUPS_MAX, literals};
use super::wanted::Wanted;
use crate::blocks::Backing;
use crate::blocks::windows::Windows;
use crate::error::Result;

impl<B: Backing> MessageReader<'_, B> {
    /// Brings the record of a live message into memory, or finds that it is damaged. Others may be dropped for it.
    #[inline]
    pub(super) fn ensure_record(&mut self, index: usize, seq: u64) -> Result<()> {
        let cache = &mut self.catalog.cache;
        cache.uses += 1;
        let is_cached = self.catalog.blocks.get_mut(index).is_some_and(|block| block.touch(seq, cache.uses));
        if !cache.needs_recount && (is_cached || self.read_window(index, seq).is_some()) {
            return Ok(());
        }
        self.ensure_loaded(index)
    }

    #[inline(never)]
    fn read_window(&mut self, index: usize, seq: u64) -> Option<()> {
        self.open_map(index)?;
        let mut files = self.backing.maps()?;
        let block = self.catalog.blocks.get_mut(index)?;
        let number = block.number;
        let windows = block.windows.as_mut()?;
        let mut len = 0;
        if windows.spans.is_empty() {
            windows.spans = Span::decode(&files.read_part(number, &windows.map, Span::PART)?, &windows.map)?;
            len = size_of_val(&*windows.spans);
        }
        let spans = windows.plan(seq, self.config.window_len)?;
        let offset = windows.start_of(spans.start);
        let bytes = files.read_block(number, offset as u64, windows.start_of(spans.end) - offset)?;
        let Some(window) = windows.verify(spans, bytes) else {
            files.remove(number);
            return None;
        };
        if !block.has_all_live_in(window.piece()) {
            return None;
        }
        len += window.memory_len();
        block.windows.as_mut()?.insert(window);
        self.lost.forget_read_failure(|failed| failed == number);
        self.catalog.drop_passed(index, seq, self.config.window_len);
        self.record_read(len);
        Some(())
    }

    /// Gives a block its [`Windows`], if it has a map that fits.
    fn open_map(&mut self, index: usize) -> Option<()> {
        let is_full = index < self.catalog.last_index();
        let block = self.catalog.blocks.get_mut(index).filter(|block| block.content.is_none() && !block.is_damaged)?;
        if block.windows.is_none() {
            let files = self.backing.maps().filter(|_| block.raw_len.is_none_or(|len| len > self.config.window_len))?;
            let map = files.read_head(block.number)?;
            let identity = block.end.as_ref().map(|end| end.head).or_else(|| files.identity_of(block.number))?;
            if map.identity != identity || map.first_seq > block.first.seq {
                return None;
            }
            if is_full {
                block.raw_len = Some(identity.len as usize);
            }
            block.is_mapped = true;
            self.catalog.memory.len += map.memory_len();
            block.windows = Some(Box::new(Windows::new(map)));
        }
        block.windows.as_mut().map(|windows| windows.used_at = self.catalog.cache.uses)
    }

    /// The live matches in `from..=to` according to the map, ascending, without those in the block's [end](crate::blocks::Block::end).
    /// `None` if the block has to be searched.
    pub(super) fn look_up(
        &mut self,
        index: usize,
        filters: &[Filter],
        (from, to): (u64, u64),
        wanted: Wanted,
    ) -> Result<Option<Vec<u64>>> {
        let may_look = filters.len() <= LOOKUPS_MAX && !self.catalog.cache.needs_recount;
        let Some(subjects) = literals(filters).filter(|_| may_look) else { return Ok(None) };
        let mut found = Vec::new();
        for subject in subjects {
            let Some(candidates) = self.candidates(index, subject) else { return Ok(None) };
            let Some(block) = self.catalog.blocks.get(index) else { return Ok(None) };
            let live =
                wanted.take(candidates.into_iter().filter(|seq| (from..=to).contains(seq) && block.is_live(*seq)));
            let Some(sample) = live.first().copied() else { continue };
            self.ensure_record(index, sample)?;
            // After a read of the whole block, the map may be the wrong one.
            let block = self.catalog.blocks.get(index).filter(|block| block.content.is_none());
            let Some(record) = block.and_then(|block| block.record(sample)) else { return Ok(None) };
            if record.subject == subject {
                found.extend(live);
            }
        }
        found.sort_unstable();
        Ok(Some(found))
    }

    /// As [`Self::look_up`] for all matches, including those in the block's end, and those of filters that can be expanded.
    pub(super) fn list(&mut self, index: usize, filters: &[Filter], range: (u64, u64)) -> Result<Option<Vec<u64>>> {
        if let Some(found) = self.look_up_expanded(index, filters, range, Wanted::All)? {
            return Ok(Some(found));
        }
        let Some(mut found) = self.look_up(index, filters, range, Wanted::All)? else { return Ok(None) };
        let Some(block) = self.catalog.blocks.get_mut(index) else { return Ok(None) };
        block.index_subjects();
        if let Some(end) = &block.end {
            found.extend(end.content.matches(filters, (range.0.max(block.first.seq), range.1), &block.deleted));
        }
        Ok(Some(found))
    }

    /// See [`store_format::block_map::BlockMap::candidates`].
    fn candidates(&mut self, index: usize, subject: &[u8]) -> Option<Vec<u64>> {
        self.catalog.cache.uses += 1;
        self.open_map(index)?;
        let block = self.catalog.blocks.get_mut(index)?;
        let Windows { map, pages, used_at, .. } = &mut **block.windows.as_mut()?;
        let part = map.part_of(subject);
        let mut read_len = 0;
        let (page, page_used_at) = match pages.entry(part) {
            Entry::Occupied(cached) => cached.into_mut(),
            Entry::Vacant(place) => {
                let page = self.backing.maps()?.read_part(block.number, map, part)?;
                read_len = page.capacity();
                place.insert((page, 0))
            }
        };
        *page_used_at = *used_at;
        let candidates = map.candidates(page, subject);
        if read_len > 0 {
            self.record_read(read_len);
        }
        candidates
    }
}
