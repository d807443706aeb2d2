//! [`Windows`]: the ranges of a block that are in memory, and the parts of its map that were needed to find them.

use std::collections::BTreeMap;
use std::ops::Range;

use store_format::block_map::{BlockMap, Span};

use super::content::Content;

/// All records of a block that have a sequence in `from..=to`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Piece<'a> {
    pub(crate) content: &'a Content,
    pub(crate) from: u64,
    pub(crate) to: u64,
}

/// Consecutive spans.
#[derive(Debug)]
pub(super) struct Window {
    content: Content,
    from: u64,
    to: u64,
    used_at: u64,
}

#[derive(Debug)]
pub(crate) struct Windows {
    pub(super) map: BlockMap,
    /// Empty until a message is read.
    pub(super) spans: Box<[Span]>,
    /// By their part of the map, each with the time of its last use.
    pub(super) pages: BTreeMap<usize, (Vec<u8>, u64)>,
    /// For subjects that the map does not list, no message is before this. A limit looks for their first one with each put.
    pub(super) firsts: BTreeMap<Box<[u8]>, u64>,
    /// Ascending, and none overlaps another.
    windows: Vec<Window>,
    /// Where the window that was used last may still be. Each delivery looks it up several times.
    last_place: usize,
    pub(super) used_at: u64,
}

impl Window {
    pub(super) fn piece(&self) -> Piece<'_> {
        Piece { content: &self.content, from: self.from, to: self.to }
    }

    pub(super) fn memory_len(&self) -> usize {
        size_of::<Self>() + self.content.memory_len()
    }
}

impl Windows {
    pub(super) fn new(map: BlockMap) -> Self {
        Self {
            map,
            spans: Box::default(),
            pages: BTreeMap::new(),
            firsts: BTreeMap::new(),
            windows: Vec::new(),
            last_place: 0,
            used_at: 0,
        }
    }

    /// The place of the window that has a sequence, or else of the next one.
    fn place_of(&self, seq: u64) -> usize {
        if self.windows.get(self.last_place).is_some_and(|window| (window.from..=window.to).contains(&seq)) {
            return self.last_place;
        }
        self.windows.partition_point(|window| window.to < seq)
    }

    pub(super) fn piece(&self, seq: u64) -> Option<Piece<'_>> {
        self.windows.get(self.place_of(seq)).filter(|window| window.from <= seq).map(Window::piece)
    }

    /// Notes a use of the window with a sequence. Returns whether there is one.
    pub(super) fn touch(&mut self, seq: u64, now: u64) -> bool {
        let place = self.place_of(seq);
        self.last_place = place;
        self.used_at = now;
        self.windows.get_mut(place).filter(|window| window.from <= seq).map(|window| window.used_at = now).is_some()
    }

    /// The spans to read for a message that is in no window. That is one, unless it directly follows a window. A reader in
    /// sequence gets twice as much each time, so that it never reads much more than twice what it uses.
    pub(super) fn plan(&self, seq: u64, len_max: usize) -> Option<Range<usize>> {
        debug_assert!(self.piece(seq).is_none(), "a message in a window is not read again");
        let first = self.spans.partition_point(|span| span.first_seq <= seq).checked_sub(1)?;
        let (before, after) = self.windows.split_at(self.place_of(seq));
        let first_seq = self.spans.get(first)?.first_seq;
        let previous = before.last().filter(|window| window.to + 1 == first_seq);
        let end = self.start_of(first) + previous.map_or(0, |window| len_max.min(2 * window.content.bytes().len()));
        let next_seq = after.first().map_or(u64::MAX, |window| window.from);
        let last = self.spans.partition_point(|span| span.end as usize <= end && span.first_seq < next_seq);
        (seq <= self.map.last_seq).then_some(first..last.max(first + 1))
    }

    /// Where a span starts in the plain block.
    pub(super) fn start_of(&self, span: usize) -> usize {
        span.checked_sub(1).and_then(|before| self.spans.get(before)).map_or(0, |before| before.end as usize)
    }

    /// Makes a window of the bytes of some spans; `None` if they are not what the map says.
    pub(super) fn verify(&self, spans: Range<usize>, bytes: Vec<u8>) -> Option<Window> {
        let mut rest = bytes.as_slice();
        for place in spans.clone() {
            let (of_span, after) = rest.split_at_checked(self.start_of(place + 1) - self.start_of(place))?;
            rest = self.spans.get(place)?.is_intact(of_span).then_some(after)?;
        }
        let from = self.spans.get(spans.start)?.first_seq;
        let to = self.spans.get(spans.end).map_or(self.map.last_seq, |next| next.first_seq - 1);
        Some(Window { content: Content::verified(bytes), from, to, used_at: self.used_at })
    }

    pub(super) fn insert(&mut self, window: Window) {
        let place = self.place_of(window.from);
        debug_assert!(window.from <= window.to, "the spans of a decoded map ascend");
        debug_assert!(self.windows[..place].last().is_none_or(|before| before.to < window.from), "windows ascend");
        debug_assert!(self.windows.get(place).is_none_or(|next| window.to < next.from), "windows do not overlap");
        self.windows.insert(place, window);
    }

    /// The time of the last use and the memory of everything that can be dropped by itself.
    pub(super) fn uses(&self) -> impl Iterator<Item = (u64, usize)> + '_ {
        let pages = self.pages.values().map(|(page, used_at)| (*used_at, page.capacity()));
        let windows = self.windows.iter().map(|window| (window.used_at, window.memory_len()));
        pages.chain(windows).chain([(self.used_at, self.map.memory_len() + size_of_val(&*self.spans))])
    }

    /// Takes out the windows that end before `seq`, except the nearest ones until they have used up `room` bytes.
    pub(super) fn take_passed(&mut self, seq: u64, room: &mut usize) -> std::vec::Drain<'_, Window> {
        let mut count = self.place_of(seq);
        while count > 0 && *room > 0 {
            count -= 1;
            *room = room.saturating_sub(self.windows[count].memory_len());
        }
        self.windows.drain(..count)
    }

    pub(super) fn drop_before(&mut self, time: u64) {
        debug_assert!(self.used_at >= time, "an unused map is dropped whole, with its windows");
        self.pages.retain(|_, (_, used_at)| *used_at >= time);
        self.windows.retain(|window| window.used_at >= time);
        self.windows.shrink_to(2 * self.windows.len());
    }
}
