//! [`IdPages`]: a queue of message IDs whose memory follows its length.
//!
//! One buffer for all IDs would have up to twice their size, and need that much again while it is copied to grow. Pages are never copied
//! once they are full, have no spare room then, and are freed as soon as their IDs have left.
//!
//! IDs may fill most of a server's memory, so there is no room for a second copy of them. A clone therefore shares the pages, and
//! copies only one that it changes. Snapshots, transfers and new leaders all work on such clones.

use std::collections::VecDeque;
use std::sync::Arc;

use clock::Timestamp;

use crate::FormatError;
use crate::cursor::{Cursor, put_counted, put_uvarint, put_varint};
use crate::message_ids::MessageId;

/// The first page can keep so many IDs that have left: 5 KiB of UUIDs.
const PAGE_LEN: usize = 64;

/// What is remembered of an ID beside its bytes.
#[derive(Debug, Clone, Copy)]
pub struct IdEntry {
    pub time: Timestamp,
    pub seq: u64,
    /// Whether its message has left the stream.
    pub has_left: bool,
    /// Where its bytes end in its page.
    end: u32,
}

#[derive(Clone, Debug, Default)]
struct Page {
    entries: Vec<IdEntry>,
    bytes: Vec<u8>,
}

impl Page {
    fn capacity_bytes(&self) -> usize {
        size_of::<Self>() + self.entries.capacity() * size_of::<IdEntry>() + self.bytes.capacity()
    }

    /// Where the bytes of an entry begin.
    fn start(&self, index: usize) -> usize {
        index.checked_sub(1).map_or(0, |before| self.entries[before].end as usize)
    }
}

/// IDs by their place, from 0 for the oldest. All pages but the last are full, and none is empty.
#[derive(Clone, Debug, Default)]
pub struct IdPages {
    pages: VecDeque<Arc<Page>>,
    /// How many entries of the first page have left.
    skipped: usize,
    len: usize,
    /// The capacity of all pages.
    page_bytes: usize,
}

impl IdPages {
    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Lets IDs from the future begin their window now. Later IDs would otherwise stay for as long as they do.
    pub fn set_time_back(&mut self, now: Timestamp) {
        for number in 0..self.pages.len() {
            if self.pages[number].entries.iter().all(|entry| entry.time <= now) {
                continue;
            }
            self.change_page(number, |page| {
                for entry in &mut page.entries {
                    entry.time = entry.time.min(now);
                }
            });
        }
    }

    /// Changes a page, after copying it if it is shared.
    fn change_page(&mut self, number: usize, change: impl FnOnce(&mut Page)) {
        let page = &mut self.pages[number];
        self.page_bytes -= page.capacity_bytes();
        change(Arc::make_mut(page));
        self.page_bytes += page.capacity_bytes();
    }

    /// The memory that it keeps allocated, shared or not.
    pub fn capacity_bytes(&self) -> usize {
        self.page_bytes + self.pages.capacity() * size_of::<Arc<Page>>()
    }

    /// Returns the number of the page, and the index in it.
    fn locate(&self, place: usize) -> Option<(usize, usize)> {
        (place < self.len).then(|| ((self.skipped + place) / PAGE_LEN, (self.skipped + place) % PAGE_LEN))
    }

    pub fn get(&self, place: usize) -> Option<IdEntry> {
        self.locate(place).map(|(page, index)| self.pages[page].entries[index])
    }

    /// Sets [`IdEntry::has_left`], if there is an ID in that place.
    pub fn set_left(&mut self, place: usize) {
        if let Some((number, index)) = self.locate(place) {
            self.change_page(number, |page| page.entries[index].has_left = true);
        }
    }

    pub fn last(&self) -> Option<IdEntry> {
        self.get(self.len.checked_sub(1)?)
    }

    /// Empty if there is none in that place.
    pub fn id(&self, place: usize) -> &[u8] {
        let Some((page, index)) = self.locate(place) else { return &[] };
        let page = &self.pages[page];
        &page.bytes[page.start(index)..page.start(index + 1)]
    }

    /// Oldest first.
    pub fn iter(&self) -> impl Iterator<Item = (IdEntry, &[u8])> {
        (0..self.len).filter_map(|place| Some((self.get(place)?, self.id(place))))
    }

    /// Copies the IDs one at a time, in the order of their places.
    pub fn message_ids(&self) -> impl Iterator<Item = MessageId> {
        self.iter().map(|(entry, id)| MessageId { id: id.to_vec(), seq: entry.seq, time: entry.time })
    }

    /// Appends sequence, time, length and bytes of the ID in a place, as a snapshot has them.
    pub fn encode_at(&self, place: usize, out: &mut Vec<u8>) {
        if let Some(entry) = self.get(place) {
            put_uvarint(out, entry.seq);
            put_varint(out, entry.time.nanos());
            put_counted(out, self.id(place));
        }
    }

    /// Reverses [`Self::encode_at`], and adds that ID.
    ///
    /// # Errors
    /// The bytes end early, or a number is too large. Nothing is added then.
    pub fn push_encoded(&mut self, cursor: &mut Cursor<'_>) -> Result<(), FormatError> {
        let seq = cursor.uvarint("a sequence")?;
        let time = Timestamp::from_nanos(cursor.varint("a time")?);
        self.push(cursor.counted("a message ID")?, seq, time);
        Ok(())
    }

    /// How many entries have a lower sequence. They must be in the order of their sequences.
    pub fn count_below(&self, seq: u64) -> usize {
        let begun = self.pages.partition_point(|page| page.entries[0].seq < seq);
        let Some(page) = begun.checked_sub(1) else { return 0 };
        let in_page = self.pages[page].entries.partition_point(|entry| entry.seq < seq);
        (page * PAGE_LEN + in_page).saturating_sub(self.skipped)
    }

    /// Returns false for an ID of 64 MiB or more, which is not kept.
    pub fn push(&mut self, id: &[u8], seq: u64, time: Timestamp) -> bool {
        if id.len() > u32::MAX as usize / PAGE_LEN {
            return false;
        }
        if self.pages.back().is_none_or(|page| page.entries.len() == PAGE_LEN) {
            self.pages.push_back(Arc::default());
            self.page_bytes += Page::default().capacity_bytes();
        }
        self.change_page(self.pages.len() - 1, |page| {
            page.bytes.extend_from_slice(id);
            page.entries.push(IdEntry { time, seq, has_left: false, end: page.bytes.len() as u32 });
            if page.entries.len() == PAGE_LEN {
                // Allocators have four sizes for each doubling, and the capacity must show what they really take.
                let len = page.bytes.len();
                page.bytes.shrink_to(len.next_multiple_of((len.next_power_of_two() / 8).max(1)));
                // The copy of a shared page has grown from another capacity.
                page.entries.shrink_to_fit();
            }
        });
        self.len += 1;
        debug_assert_eq!((self.skipped + self.len).div_ceil(PAGE_LEN), self.pages.len(), "all but the last are full");
        true
    }

    /// Removes the oldest ID. There must be one.
    pub fn pop_first(&mut self) {
        self.len -= 1;
        self.skipped += 1;
        if self.len == 0 {
            *self = Self::default();
        } else if self.skipped == PAGE_LEN {
            let page = self.pages.pop_front().expect("the ID was in a page");
            self.skipped = 0;
            self.page_bytes -= page.capacity_bytes();
            if self.pages.capacity() > 4 * self.pages.len() {
                self.pages.shrink_to(2 * self.pages.len());
            }
        }
    }

    /// Removes the newest ID. There must be one.
    pub fn pop_last(&mut self) {
        self.len -= 1;
        let number = self.pages.len() - 1;
        self.change_page(number, |page| {
            page.entries.pop();
            page.bytes.truncate(page.start(page.entries.len()));
        });
        let page = &self.pages[number];
        if self.len == 0 {
            *self = Self::default();
        } else if page.entries.is_empty() {
            self.page_bytes -= page.capacity_bytes();
            self.pages.pop_back();
        }
        debug_assert_eq!((self.skipped + self.len).div_ceil(PAGE_LEN), self.pages.len(), "no page is empty");
    }
}

/// Compares sequences, times and bytes.
impl PartialEq for IdPages {
    fn eq(&self, other: &Self) -> bool {
        self.message_ids().eq(other.message_ids())
    }
}

impl Eq for IdPages {}

#[cfg(test)]
mod tests {
    use proptest::prelude::{prop_assert_eq, proptest};

    use super::*;

    proptest! {
        #[test]
        fn pages_behave_like_one_queue(runs in proptest::collection::vec((0..4_u8, 1..150_usize), 1..20)) {
            let (mut pages, mut model, mut last) = (IdPages::default(), VecDeque::new(), 0_u64);
            for (kind, count) in runs {
                let (clone, cloned) = (pages.clone(), model.clone());
                for _ in 0..count {
                    match kind {
                        0 => model.pop_front().into_iter().for_each(|_| pages.pop_first()),
                        1 => model.pop_back().into_iter().for_each(|_| pages.pop_last()),
                        _ => {
                            last += 1;
                            pages.push(last.to_string().as_bytes(), last, Timestamp::from_nanos(0));
                            model.push_back(last);
                        }
                    }
                }
                prop_assert_eq!(VecDeque::from_iter(clone.iter().map(|(entry, _)| entry.seq)), cloned);
                prop_assert_eq!(pages.len(), model.len());
                prop_assert_eq!(pages.page_bytes, pages.pages.iter().map(|page| page.capacity_bytes()).sum::<usize>());
                for (place, seq) in model.iter().enumerate() {
                    prop_assert_eq!(pages.id(place).to_vec(), seq.to_string().into_bytes());
                    prop_assert_eq!([pages.count_below(*seq), pages.count_below(seq + 1)], [place, place + 1]);
                }
            }
        }
    }
}
