//! Finding and counting messages. Blocks that cannot hold a match are not read.

use std::ops::ControlFlow;

use clock::Timestamp;
use store_format::record::Record;
use store_scan::filter::Filter;

use super::MessageReader;
use super::wanted::Wanted;
use crate::blocks::{Backing, Block};
use crate::error::Result;
use crate::message::StoredMessage;
use crate::per_subject::SubjectShare;
use crate::state::SubjectState;

impl<B: Backing> MessageReader<'_, B> {
    /// Loads the message with this sequence; `None` if there is none.
    pub fn load_seq(&mut self, seq: u64) -> Result<Option<StoredMessage>> {
        self.read_record(seq, StoredMessage::from_record)
    }

    /// As [`MessageReader::load_seq`], into a message whose memory is used again; whether there is one.
    pub fn load_seq_into(&mut self, seq: u64, message: &mut StoredMessage) -> Result<bool> {
        Ok(self.read_record(seq, |record| message.fill(record))?.is_some())
    }

    /// As [`MessageReader::load_next`], into a message whose memory is used again; whether there is one.
    pub fn load_next_into(&mut self, filters: &[Filter], from: u64, message: &mut StoredMessage) -> Result<bool> {
        match self.next_match(filters, from)? {
            Some(seq) => self.load_seq_into(seq, message),
            None => Ok(false),
        }
    }

    /// Hands the record of a durable message to `take`.
    pub(crate) fn read_record<T>(&mut self, seq: u64, mut take: impl FnMut(&Record<'_>) -> T) -> Result<Option<T>> {
        self.catalog.cache.is_read = true;
        if seq > self.catalog.visible_last(self.ledger) {
            return Ok(None);
        }
        let Some(index) = self.live_block(seq)? else { return Ok(None) };
        self.catalog.cache.block_read = index;
        Ok(self.catalog.blocks.get(index).and_then(|block| block.record(seq)).map(|record| take(&record)))
    }

    /// The length that the oldest message on a subject counts for; 0 if there is none.
    pub(crate) fn first_len_on(&mut self, subject: &[u8]) -> Result<u64> {
        let first = self.catalog.subjects.get(subject).map_or(Ok(None), |share| self.first_of(subject, share))?;
        let Some((index, seq)) = first else { return Ok(0) };
        self.ensure_record(index, seq)?;
        let Some(record) = self.catalog.blocks.get(index).and_then(|block| block.record(seq)) else { return Ok(0) };
        Ok(self.config.counted_bytes(record.encoded_len() as u64, 1, u64::from(!record.headers.is_empty())))
    }

    /// Loads the first message from `from` on that one of the filters stands for; no filters stand for every subject.
    pub fn load_next(&mut self, filters: &[Filter], from: u64) -> Result<Option<StoredMessage>> {
        match self.next_match(filters, from)? {
            Some(seq) => self.load_seq(seq),
            None => Ok(None),
        }
    }

    /// Loads the last message up to `from` that one of the filters stands for.
    pub fn load_previous(&mut self, filters: &[Filter], from: u64) -> Result<Option<StoredMessage>> {
        match self.previous_match(filters, from)? {
            Some(seq) => self.load_seq(seq),
            None => Ok(None),
        }
    }

    /// Loads the last message that a filter stands for.
    pub fn load_last(&mut self, filter: &Filter) -> Result<Option<StoredMessage>> {
        self.last_match(filter)?.map_or(Ok(None), |seq| self.load_seq(seq))
    }

    /// As [`MessageReader::load_last`], into a message whose memory is used again; whether there is one.
    pub fn load_last_into(&mut self, filter: &Filter, message: &mut StoredMessage) -> Result<bool> {
        self.last_match(filter)?.map_or(Ok(false), |seq| self.load_seq_into(seq, message))
    }

    fn last_match(&mut self, filter: &Filter) -> Result<Option<u64>> {
        match filter.literal() {
            Some(subject) => self.last_on(subject),
            None => self.previous_match(std::slice::from_ref(filter), u64::MAX),
        }
    }

    pub(crate) fn next_match(&mut self, filters: &[Filter], from: u64) -> Result<Option<u64>> {
        self.first_match(filters, from, u64::MAX)
    }

    /// Returns the first message in `from..=to` that one of the filters stands for. No later block is read.
    pub fn first_match(&mut self, filters: &[Filter], from: u64, to: u64) -> Result<Option<u64>> {
        let to = to.min(self.catalog.visible_last(self.ledger));
        let mut next = self.catalog.first_block_with(filters, from, to);
        while let Some(index) = next {
            if let Some(seq) = self.first_match_in(index, filters, from, to)? {
                debug_assert!((from..=to).contains(&seq), "reads see only durable messages");
                return Ok(Some(seq));
            }
            next = self.catalog.next_block_with(filters, index + 1, to);
        }
        Ok(None)
    }

    pub(super) fn first_match_in(
        &mut self,
        index: usize,
        filters: &[Filter],
        from: u64,
        to: u64,
    ) -> Result<Option<u64>> {
        self.catalog.cache.is_read = true;
        if self.catalog.blocks.get(index).is_none_or(Block::is_empty) {
            return Ok(None);
        }
        let from = match self.first_by_subjects(index, filters, (from, to))? {
            ControlFlow::Break(found) => return Ok(found),
            ControlFlow::Continue(from) => from,
        };
        let literal = if let [only] = filters { only.literal() } else { None };
        let first_of = literal.filter(|_| from == 0);
        let mut next = from;
        let mut may_look_up = true;
        while let Some(block) = self.catalog.blocks.get(index).filter(|block| block.content.is_none()) {
            let Some(seq) = block.next_live(next).filter(|seq| *seq <= to) else { return Ok(None) };
            let mapped_to = block.end.as_ref().map_or(block.last.seq, |end| end.after.seq);
            // A reader that continues in its window must not need the disk for that.
            let continues = next == from && block.piece(from).is_some_and(|piece| seq <= piece.to);
            if !continues && seq <= mapped_to && std::mem::take(&mut may_look_up) {
                match self.look_up(index, filters, (seq, to), Wanted::First)?.as_deref() {
                    Some([first, ..]) => return Ok(Some(*first)),
                    Some([]) => next = mapped_to + 1,
                    None => {
                        let windows = self.catalog.blocks.get(index).and_then(|block| block.windows.as_ref());
                        next = first_of.and_then(|subject| windows?.firsts.get(subject).copied()).unwrap_or(next);
                    }
                }
                continue;
            }
            self.ensure_record(index, seq)?;
            let Some(block) = self.catalog.blocks.get_mut(index) else { break };
            if literal.is_some() {
                block.index_subjects();
            }
            let Some(piece) = block.piece(seq) else { break };
            let found = piece.content.first_match(filters, seq.max(block.first.seq), to, &block.deleted);
            let searched_to = piece.to.min(to);
            if let Some((subject, windows)) = first_of.filter(|_| seq <= mapped_to).zip(block.windows.as_mut()) {
                windows.firsts.insert(subject.into(), found.unwrap_or(searched_to));
            }
            if found.is_some() || searched_to == to {
                return Ok(found);
            }
            next = searched_to + 1;
        }
        self.ensure_loaded_for(index, filters)?;
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(None) };
        let from = from.max(block.first.seq);
        Ok(block.content.as_ref().and_then(|content| content.first_match(filters, from, to, &block.deleted)))
    }

    pub(super) fn previous_match(&mut self, filters: &[Filter], from: u64) -> Result<Option<u64>> {
        let to = from.min(self.catalog.visible_last(self.ledger));
        let mut index = self.catalog.block_index(to);
        while let Some(block) = index.and_then(|index| self.catalog.blocks.get(index)) {
            let Some(number) = self.catalog.subjects.previous_block(filters, block.number) else { return Ok(None) };
            if number < block.number {
                index = self.catalog.blocks.partition_point(|block| block.number <= number).checked_sub(1);
                continue;
            }
            let Some(at) = index else { break };
            if !block.is_empty() && block.first.seq <= to {
                let found = self.last_match_in(at, filters, to)?;
                if found.is_some() {
                    debug_assert!(found <= Some(to), "reads see only durable messages");
                    return Ok(found);
                }
            }
            index = at.checked_sub(1);
        }
        Ok(None)
    }

    pub(super) fn last_match_in(&mut self, index: usize, filters: &[Filter], to: u64) -> Result<Option<u64>> {
        self.catalog.cache.is_read = true;
        if let ControlFlow::Break(found) = self.last_by_subjects(index, filters, to)? {
            return Ok(found);
        }
        let in_piece =
            |block: &Block, seq| block.piece(seq)?.content.last_match(filters, block.first.seq, to, &block.deleted);
        if let Some(block) = self.catalog.blocks.get_mut(index).filter(|block| block.content.is_none()) {
            block.index_subjects();
            if let Some(in_end) = in_piece(block, u64::MAX) {
                return Ok(Some(in_end));
            }
            let last = Some(to.min(block.last.seq)).filter(|last| block.is_live(*last));
            if let Some(found) = self.look_up(index, filters, (0, to), Wanted::Last)? {
                return Ok(found.last().copied());
            }
            // Other filters mostly match one of the nearest messages.
            if let Some(last) = last {
                self.ensure_record(index, last)?;
                if let Some(near) = self.catalog.blocks.get(index).and_then(|block| in_piece(block, last)) {
                    return Ok(Some(near));
                }
            }
        }
        self.ensure_loaded_for(index, filters)?;
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(None) };
        let content = block.content.as_ref();
        Ok(content.and_then(|found| found.last_match(filters, block.first.seq, to, &block.deleted)))
    }

    /// The first message on a subject, durable or not: the index of its block and its sequence.
    pub(crate) fn first_of(&mut self, subject: &[u8], share: SubjectShare) -> Result<Option<(usize, u64)>> {
        let filter = [Filter::literally(subject)];
        let start = self.catalog.blocks.partition_point(|block| block.number < share.first_block());
        for index in start..self.catalog.blocks.len() {
            if let Some(seq) = self.first_match_in(index, &filter, 0, u64::MAX)? {
                let number = self.catalog.blocks.get(index).map_or(0, |block| block.number);
                if number > share.first_block() {
                    self.catalog.subjects.raise_first_block(subject, number);
                }
                return Ok(Some((index, seq)));
            }
        }
        Ok(None)
    }

    /// The first sequence whose message was stored at `time` or later; the one behind the last if there is none.
    ///
    /// Times are taken to grow with sequences.
    pub fn seq_from_time(&mut self, time: Timestamp) -> Result<u64> {
        let to = self.catalog.visible_last(self.ledger);
        // An erased record has no time, and a block may end with one.
        let may_have =
            |block: &Block| !block.is_empty() && (block.last.time >= time || block.last.time == Timestamp::EPOCH);
        for index in 0..self.catalog.blocks.len() {
            if !self.catalog.blocks.get(index).is_some_and(may_have) {
                continue;
            }
            if let Some(seq) = self.first_since(index, time)? {
                return Ok(seq.min(to + 1));
            }
        }
        Ok(to + 1)
    }

    /// Searches a block by halves for its first message from `time` on. That takes about eleven windows of a full block.
    fn first_since(&mut self, index: usize, time: Timestamp) -> Result<Option<u64>> {
        let block = &self.catalog.blocks[index];
        // The messages before `low` are earlier, and those from `high` on are not.
        let mut low = block.first.seq;
        let mut high = block.last.seq + 1;
        // A time before all messages is common, and needs one read.
        let mut middle = if block.first.time >= time { low } else { low.midpoint(high) };
        while low < high {
            match self.catalog.blocks[index].next_live(middle).filter(|seq| *seq < high) {
                None => high = middle,
                Some(seq) => {
                    self.ensure_record(index, seq)?;
                    let block = &self.catalog.blocks[index];
                    if !block.is_live(seq) {
                        // Reading has shown that it is lost.
                        continue;
                    }
                    if block.record(seq).is_some_and(|record| record.timestamp >= time) {
                        high = middle;
                    } else {
                        low = seq + 1;
                    }
                }
            }
            middle = low.midpoint(high);
        }
        Ok(self.catalog.blocks[index].next_live(low))
    }

    /// First and last sequence and count of every subject that the filters stand for, in order of subject.
    pub fn subject_states(&mut self, filters: &[Filter]) -> Result<Vec<SubjectState>> {
        let Some((low, high)) = self.catalog.subjects.block_span(filters) else { return Ok(Vec::new()) };
        let to = self.catalog.visible_last(self.ledger);
        let mut states = std::collections::BTreeMap::<Vec<u8>, SubjectState>::new();
        for index in 0..self.catalog.blocks.len() {
            let Some(block) = self.catalog.blocks.get(index) else { break };
            if block.number < low || block.number > high || block.is_empty() {
                continue;
            }
            self.ensure_indexed(index)?;
            let content = self.catalog.blocks.get(index).and_then(|block| block.content.as_ref());
            for (subject, first_seq, last_seq, count) in content.into_iter().flat_map(|found| found.edges(filters, to))
            {
                let fresh = || SubjectState { subject: subject.to_vec(), msgs: 0, first_seq, last_seq };
                let state = states.entry(subject.to_vec()).or_insert_with(fresh);
                state.msgs += count;
                state.last_seq = last_seq;
            }
        }
        Ok(states.into_values().collect())
    }

    /// The live messages of a block up to sequence `to` that filters stand for, ascending.
    pub(crate) fn matches_in(&mut self, index: usize, filters: &[Filter], to: u64) -> Result<Vec<u64>> {
        if let Some(found) = self.list(index, filters, (0, to))? {
            return Ok(found);
        }
        self.ensure_loaded_for(index, filters)?;
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(Vec::new()) };
        let Some(content) = &block.content else { return Ok(Vec::new()) };
        Ok(content.matches(filters, (block.first.seq, to), &block.deleted).collect())
    }
}
