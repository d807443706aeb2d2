//! The bytes of one simulated file: as programs see them, and as a power cut would leave them.

use clock::Rng;

use crate::unreadable::PAGE_LEN;

/// The pages that a power cut reorders are this short, so that the small files of tests have several.
const TORN_PAGE_LEN: usize = 64;

#[derive(Clone, Debug)]
enum ByteChange {
    Write { offset: usize, bytes: Vec<u8> },
    SetLen(usize),
}

impl ByteChange {
    fn apply(&self, to: &mut Vec<u8>) {
        match self {
            Self::Write { offset, bytes } => write_into(to, *offset, bytes),
            Self::SetLen(len) => to.resize(*len, 0),
        }
    }

    /// What is left of a change that the power cut hit.
    fn torn(self, rng: &mut Rng) -> Option<Self> {
        match (rng.below(4), self) {
            (0 | 1, whole) => Some(whole),
            (2, Self::Write { offset, mut bytes }) => {
                let kept = rng.below(bytes.len() as u64 + 1);
                bytes.truncate(usize::try_from(kept).unwrap_or(0));
                Some(Self::Write { offset, bytes })
            }
            _ => None,
        }
    }
}

fn write_into(to: &mut Vec<u8>, offset: usize, bytes: &[u8]) {
    let end = offset.saturating_add(bytes.len());
    if to.len() < end {
        to.resize(end, 0);
    }
    if let Some(target) = to.get_mut(offset..end) {
        target.copy_from_slice(bytes);
    }
}

fn touches(page: usize, offset: usize, len: usize) -> bool {
    len > 0 && offset < page + PAGE_LEN && page < offset.saturating_add(len)
}

/// One file without its name.
#[derive(Clone, Debug, Default)]
pub(super) struct Inode {
    seen: Vec<u8>,
    durable: Vec<u8>,
    unsynced: Vec<ByteChange>,
    stamp: i64,
    /// Where the pages start that the device cannot return.
    unreadable: Vec<usize>,
}

impl Inode {
    pub(super) fn durable(bytes: &[u8]) -> Self {
        Self { seen: bytes.to_vec(), durable: bytes.to_vec(), ..Self::default() }
    }

    pub(super) fn seen(&self) -> &[u8] {
        &self.seen
    }

    pub(super) fn stamp(&self) -> i64 {
        self.stamp
    }

    pub(super) fn write(&mut self, offset: usize, bytes: &[u8], stamp: i64) {
        self.unreadable.retain(|page| !touches(*page, offset, bytes.len()));
        self.change(ByteChange::Write { offset, bytes: bytes.to_vec() }, stamp);
    }

    pub(super) fn set_len(&mut self, len: usize, stamp: i64) {
        self.unreadable.retain(|page| *page < len);
        self.change(ByteChange::SetLen(len), stamp);
    }

    fn change(&mut self, change: ByteChange, stamp: i64) {
        change.apply(&mut self.seen);
        self.unsynced.push(change);
        self.stamp = stamp;
    }

    pub(super) fn sync(&mut self) {
        for change in self.unsynced.drain(..) {
            change.apply(&mut self.durable);
        }
    }

    /// A failed sync: the written pages never reach the device, and leave the cache. The length of the file stays.
    pub(super) fn sync_failed(&mut self) {
        self.seen.clone_from(&self.durable);
        for change in self.unsynced.drain(..) {
            let len = match change {
                ByteChange::Write { offset, bytes } => self.seen.len().max(offset.saturating_add(bytes.len())),
                ByteChange::SetLen(len) => len,
            };
            self.seen.resize(len, 0);
        }
    }

    pub(super) fn flip(&mut self, offset: usize, mask: u8) -> bool {
        for bytes in [&mut self.durable, &mut self.seen] {
            if let Some(byte) = bytes.get_mut(offset) {
                *byte ^= mask;
            }
        }
        offset < self.seen.len()
    }

    pub(super) fn make_unreadable(&mut self, offset: usize) -> bool {
        self.unreadable.extend((offset < self.seen.len()).then_some(offset - offset % PAGE_LEN));
        offset < self.seen.len()
    }

    pub(super) fn fails_to_read(&self, offset: usize, len: usize) -> bool {
        self.unreadable.iter().any(|page| touches(*page, offset, len))
    }

    /// A write to a part of a page reads the rest first.
    pub(super) fn fails_to_write(&self, offset: usize, len: usize) -> bool {
        let covers = |page: usize| offset <= page && page + PAGE_LEN <= offset.saturating_add(len);
        self.unreadable.iter().any(|page| touches(*page, offset, len) && !covers(*page))
    }

    pub(super) fn after_lost(&self) -> Self {
        self.left_with(&self.durable)
    }

    pub(super) fn after_kept(&self) -> Self {
        self.left_with(&self.seen)
    }

    /// What a crash leaves: other bytes under the same time.
    fn left_with(&self, bytes: &[u8]) -> Self {
        let unreadable = self.unreadable.iter().copied().filter(|page| *page < bytes.len()).collect();
        Self { stamp: self.stamp, unreadable, ..Self::durable(bytes) }
    }

    pub(super) fn after_mixed(&self, rng: &mut Rng) -> Self {
        let mut bytes = self.durable.clone();
        for change in self.unsynced.iter().cloned().filter_map(|change| change.torn(rng)) {
            change.apply(&mut bytes);
        }
        self.left_with(&bytes)
    }

    pub(super) fn after_reordered(&self, rng: &mut Rng) -> Self {
        let mut kept = self.durable.clone();
        // Whether all changes of the length so far have arrived.
        let mut has_length = true;
        for change in &self.unsynced {
            let ByteChange::Write { offset, bytes } = change else {
                has_length &= rng.below(4) != 0;
                if has_length {
                    change.apply(&mut kept);
                }
                continue;
            };
            let (inside, beyond) = bytes.split_at(kept.len().saturating_sub(*offset).min(bytes.len()));
            let mut is_page_kept = false;
            for (place, byte) in (*offset..).zip(inside) {
                if place == *offset || place % TORN_PAGE_LEN == 0 {
                    is_page_kept = rng.below(2) == 0;
                }
                if is_page_kept {
                    kept[place] = *byte;
                }
            }
            if has_length && !beyond.is_empty() {
                has_length = rng.below(4) != 0;
                let len = if has_length { beyond.len() } else { rng.below(beyond.len() as u64) as usize };
                write_into(&mut kept, offset + inside.len(), &beyond[..len]);
            }
        }
        self.left_with(&kept)
    }
}
