//! [`SeqList`]: a queue of ascending sequences, in one or two bytes for most, and in none for those that follow each other.

use std::collections::VecDeque;
use std::mem::take;
use std::ops::Range;

/// The queue may have room for so many bytes beyond twice its length.
const SPARE_BYTES: usize = 16;

#[derive(Debug, Default)]
pub(super) struct SeqList {
    /// The first run of sequences. It is empty only if the list is.
    first: Range<u64>,
    /// The runs between the first and the last, as variable numbers: twice the gap before the run, plus 1 if its length follows.
    between: VecDeque<u8>,
    /// Where the last of those ends.
    between_end: u64,
    last: Range<u64>,
}

impl SeqList {
    pub(super) fn first(&self) -> Option<u64> {
        self.first.clone().next()
    }

    /// The bytes beside the struct. Up to twice as many are allocated.
    pub(super) fn len_bytes(&self) -> usize {
        self.between.len()
    }

    /// Adds a sequence above all others.
    pub(super) fn push(&mut self, seq: u64) {
        if self.first.is_empty() {
            self.first = seq..seq + 1;
            return;
        }
        debug_assert!(seq >= self.first.end.max(self.last.end), "the sequences ascend");
        if !self.last.is_empty() && self.last.end == seq {
            self.last.end += 1;
            return;
        }
        let run = std::mem::replace(&mut self.last, seq..seq + 1);
        if run.is_empty() {
            return;
        }
        let before = if self.between.is_empty() { self.first.end } else { self.between_end };
        let len = run.end - run.start;
        self.put_number(2 * (run.start - before) + u64::from(len > 1));
        if len > 1 {
            self.put_number(len);
        }
        self.between_end = run.end;
    }

    /// Removes the first sequence.
    pub(super) fn pop(&mut self) {
        if self.first.next().is_none() || !self.first.is_empty() {
            return;
        }
        if self.between.is_empty() {
            self.first = take(&mut self.last);
            return;
        }
        let number = self.take_number();
        let start = self.first.end + number / 2;
        let len = if number % 2 == 1 { self.take_number() } else { 1 };
        self.first = start..start + len;
        if self.between.capacity() > 2 * self.between.len() + SPARE_BYTES {
            self.between.shrink_to(self.between.len() * 3 / 2);
        }
    }

    fn put_number(&mut self, mut number: u64) {
        while number >= 0x80 {
            self.between.push_back(number as u8 | 0x80);
            number >>= 7;
        }
        self.between.push_back(number as u8);
    }

    fn take_number(&mut self) -> u64 {
        let mut number = 0;
        let mut shift = 0;
        while let Some(byte) = self.between.pop_front() {
            number |= u64::from(byte & 0x7f) << shift;
            shift += 7;
            if byte < 0x80 {
                break;
            }
        }
        number
    }
}

#[cfg(test)]
mod tests {
    use clock::Rng;

    use super::*;

    #[test]
    fn sequences_come_out_as_they_went_in() {
        for seed in 0..50 {
            let (mut rng, mut list, mut model, mut seq) = (Rng::seeded(seed), SeqList::default(), VecDeque::new(), 0);
            for step in 0..2000 {
                if rng.below(10) < if step < 1000 { 7 } else { 2 } {
                    seq += [1, 1, 1, 2, 65, 1 << 40][rng.below(6) as usize];
                    list.push(seq);
                    model.push_back(seq);
                } else {
                    list.pop();
                    model.pop_front();
                }
                assert_eq!(list.first(), model.front().copied());
            }
        }
    }

    #[test]
    fn a_run_takes_no_memory_and_a_small_gap_one_byte() {
        let (mut run, mut scattered) = (SeqList::default(), SeqList::default());
        for seq in 1..=1000 {
            run.push(seq);
            scattered.push(20 * seq);
        }
        assert_eq!((run.len_bytes(), scattered.len_bytes()), (0, 998));
    }
}
