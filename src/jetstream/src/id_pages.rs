//! [`IdPages`]: a queue of message IDs whose memory follows its length.
//!
//! One buffer for all IDs would have up to twice their size, and need that much again while it is copied to grow. Pages are never copied
//! once they are full, have no spare room then, and are freed as soon as their IDs have left.

use std::collections::VecDeque;

use clock::Timestamp;

/// The first page can keep so many IDs that have left: 5 KiB of UUIDs.
const PAGE_LEN: usize = 64;

/// What is remembered of an ID beside its bytes.
#[derive(Debug, Clone, Copy)]
pub struct IdEntry {
    pub time: Timestamp,
    pub seq: u64,
    /// Whether its message has left the stream.
    pub(crate) has_left: bool,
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
        self.entries.capacity() * size_of::<IdEntry>() + self.bytes.capacity()
    }

    /// Where the bytes of an entry begin.
    fn start(&self, index: usize) -> usize {
        index.checked_sub(1).map_or(0, |before| self.entries[before].end as usize)
    }
}

/// IDs by their place, from 0 for the oldest. All pages but the last are full, and none is empty.
#[derive(Clone, Debug, Default)]
pub struct IdPages {
    pages: VecDeque<Page>,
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
        for entry in self.pages.iter_mut().flat_map(|page| &mut page.entries) {
            entry.time = entry.time.min(now);
        }
    }

    /// The memory that it has allocated.
    pub fn capacity_bytes(&self) -> usize {
        self.page_bytes + self.pages.capacity() * size_of::<Page>()
    }

    /// Returns the number of the page, and the index in it.
    fn locate(&self, place: usize) -> Option<(usize, usize)> {
        (place < self.len).then(|| ((self.skipped + place) / PAGE_LEN, (self.skipped + place) % PAGE_LEN))
    }

    pub fn get(&self, place: usize) -> Option<IdEntry> {
        self.locate(place).map(|(page, index)| self.pages[page].entries[index])
    }

    pub(crate) fn get_mut(&mut self, place: usize) -> Option<&mut IdEntry> {
        self.locate(place).map(|(page, index)| &mut self.pages[page].entries[index])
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

    /// How many entries have a lower sequence. They must be in the order of their sequences.
    pub(crate) fn count_below(&self, seq: u64) -> usize {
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
            self.pages.push_back(Page::default());
        }
        let page = self.pages.back_mut().expect("there is a page with room");
        self.page_bytes -= page.capacity_bytes();
        page.bytes.extend_from_slice(id);
        page.entries.push(IdEntry { time, seq, has_left: false, end: page.bytes.len() as u32 });
        if page.entries.len() == PAGE_LEN {
            // Allocators have four sizes for each doubling, and the capacity must show what they really take.
            let len = page.bytes.len();
            page.bytes.shrink_to(len.next_multiple_of((len.next_power_of_two() / 8).max(1)));
        }
        self.page_bytes += page.capacity_bytes();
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
        let page = self.pages.back_mut().expect("the ID is in a page");
        page.entries.pop();
        page.bytes.truncate(page.start(page.entries.len()));
        if self.len == 0 {
            *self = Self::default();
        } else if page.entries.is_empty() {
            self.page_bytes -= page.capacity_bytes();
            self.pages.pop_back();
        }
        debug_assert_eq!((self.skipped + self.len).div_ceil(PAGE_LEN), self.pages.len(), "no page is empty");
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{prop_assert_eq, proptest};

    use super::*;

    proptest! {
        #[test]
        fn pages_behave_like_one_queue(runs in proptest::collection::vec((0..4_u8, 1..150_usize), 1..20)) {
            let (mut pages, mut model, mut last) = (IdPages::default(), VecDeque::new(), 0_u64);
            for (kind, count) in runs {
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
                prop_assert_eq!(pages.len(), model.len());
                prop_assert_eq!(pages.page_bytes, pages.pages.iter().map(Page::capacity_bytes).sum::<usize>());
                for (place, seq) in model.iter().enumerate() {
                    prop_assert_eq!(pages.id(place).to_vec(), seq.to_string().into_bytes());
                    prop_assert_eq!([pages.count_below(*seq), pages.count_below(seq + 1)], [place, place + 1]);
                }
            }
        }
    }
}
