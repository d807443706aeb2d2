//! [`MissedDeletes`]: removing what a replica has kept only because messages were missing.
//!
//! Limits and purges do not count a missing message, so entries that are applied meanwhile may leave older messages
//! that the other replicas have removed. After the repair, the replica asks each voter which messages it has deleted. A
//! removal is final, so a response holds from its entry on.
//!
//! A purge by subject can still miss a message. The replicas on which its record is damaged cannot read its subject, and keep
//! it. If the only replica with an intact record is offline during the purge, and catches up by a snapshot, it never applies
//! the purge either.

use std::time::Duration;

use clock::Moment;
use raft_group::{GroupId, Lane, ServerId};
use store::Removal;
use store_format::SequenceSet;

use super::Context;
use super::message::{DeletedResponse, RepairMessage};
use super::repair::RESPONSE_WAIT;
use crate::Applied;

/// The most bytes that a run of sequences takes in a response, which is not longer than a chunk.
const RUN_LEN_MAX: usize = 20;
/// The pause after a round in which no voter had come far enough.
const PAUSE: Duration = Duration::from_millis(100);

/// The rounds of a replica that may have missed deletions.
#[derive(Debug, Default)]
pub(super) struct MissedDeletes {
    /// The voters that have not responded in this round; the last one is being asked.
    servers: Vec<ServerId>,
    /// The number of the last question.
    question: u64,
    /// Its response, until this replica has reached the same entry.
    response: Option<DeletedResponse>,
    deadline: Moment,
    /// The entry of the first page of a list that continues. Later pages say nothing new of the sequences before them.
    first_page_index: Option<u64>,
    /// The entry of the latest complete list.
    known_index: u64,
}

/// Lists the messages from `from` on that the log has removed.
pub(super) fn list_deleted(group: GroupId, from: u64, context: &Context<'_>) -> DeletedResponse {
    let is_trusted = context.is_member() && context.group.identity().group == group;
    let Some(applied) = context.applied.as_deref().filter(|_| is_trusted) else { return DeletedResponse::default() };
    let store = applied.store();
    let damaged = applied.damaged();
    let mut deleted = applied.store().deleted();
    let mut absent = DeletedResponse { index: context.applied_index(), ..DeletedResponse::default() };
    let first_seq = store.state().first_seq;
    absent.below = damaged.first().map_or(first_seq, |seq| seq.min(first_seq));
    if absent.below < first_seq {
        deleted.insert_range(absent.below, first_seq - 1);
    }
    deleted.remove_below(from);
    let mut runs = runs_without(deleted.ranges(), &damaged).into_iter();
    let runs_max = context.settings.chunk_len.div_ceil(RUN_LEN_MAX).max(1);
    for (first, last) in runs.by_ref().take(runs_max) {
        absent.deleted.insert_range(first, last);
    }
    absent.next = runs.next().map_or(0, |(first, _)| first);
    absent
}

/// Returns what is left of ascending runs without the sequences of a set.
fn runs_without(runs: impl Iterator<Item = (u64, u64)>, set: &SequenceSet) -> Vec<(u64, u64)> {
    let mut left = Vec::new();
    let mut holes = set.ranges().peekable();
    'runs: for (mut first, last) in runs {
        while let Some(&(start, end)) = holes.peek().filter(|(start, _)| *start <= last) {
            if start > first {
                left.push((first, start - 1));
            }
            if end >= last {
                continue 'runs;
            }
            first = first.max(end + 1);
            holes.next();
        }
        left.push((first, last));
    }
    left
}

impl MissedDeletes {
    pub(super) fn handle_deleted(&mut self, from: ServerId, question: u64, absent: DeletedResponse) {
        if question == self.question && self.servers.last() == Some(&from) {
            self.response = Some(absent);
        }
    }

    /// Takes the next step. `questions` counts those of the replica.
    pub(super) fn review(&mut self, questions: &mut u64, context: &mut Context<'_>) {
        let now = context.turn.now;
        let index = context.applied_index();
        let response = self.response.take_if(|absent| absent.index <= index);
        if response.is_none() && now < self.deadline {
            return;
        }
        let mut next = response.map_or(0, |absent| self.remove(absent, context));
        self.first_page_index.take_if(|_| next == 0);
        if self.servers.is_empty() {
            self.servers = context.other_voters();
        } else if next == 0 {
            self.servers.pop();
        }
        while self.servers.pop_if(|server| !context.is_live(*server)).is_some() {
            next = 0;
            self.first_page_index = None;
        }
        self.response = None;
        if let Some(server) = self.servers.last() {
            *questions += 1;
            self.question = *questions;
            self.deadline = now + RESPONSE_WAIT;
            let group = context.group.identity().group;
            return context.send(
                *server,
                Lane::Bulk,
                &RepairMessage::DeletedRequest { group, round: self.question, from: next },
            );
        }
        self.deadline = now + PAUSE;
        let known_index = if context.other_voters().is_empty() { u64::MAX } else { self.known_index };
        if let Some(applied) = &mut context.applied {
            applied.record_exact_up_to(known_index);
        }
    }

    /// Removes the messages that another replica has deleted. Returns where its list continues, or 0.
    fn remove(&mut self, absent: DeletedResponse, context: &mut Context<'_>) -> u64 {
        let DeletedResponse { index, below, mut deleted, next } = absent;
        let index = *self.first_page_index.insert(self.first_page_index.map_or(index, |first| first.min(index)));
        let Some(store) = context.applied.as_deref_mut().map(Applied::store_mut) else { return 0 };
        let state = store.state();
        deleted.insert_range(state.first_seq, below.saturating_sub(1).min(state.last_seq));
        let within = deleted.ranges().map(|(first, last)| (first.max(state.first_seq), last.min(state.last_seq)));
        let missed_deletes = runs_without(within.filter(|(first, last)| first <= last), &store.deleted());
        let mut seqs = missed_deletes.into_iter().flat_map(|(first, last)| first..=last);
        match seqs.try_for_each(|seq| store.remove(seq, Removal::Tombstone).map(drop)) {
            Ok(()) if next == 0 => self.known_index = self.known_index.max(index),
            Ok(()) => return next,
            Err(error) => tracing::warn!("JetStream stream '{}' cannot be repaired: {error}", context.label()),
        }
        0
    }

    pub(super) fn next_deadline(&self) -> Moment {
        self.deadline
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_lose_exactly_the_sequences_of_the_set() {
        let set_of = |bits: u32| {
            let mut set = SequenceSet::new();
            (0..6).filter(|bit| bits >> bit & 1 == 1).for_each(|bit| _ = set.insert(bit));
            set
        };
        for (all, taken) in (0..64).flat_map(|all| (0..64).map(move |taken| (all, taken))) {
            let left = runs_without(set_of(all).ranges(), &set_of(taken));
            assert_eq!(left, Vec::from_iter(set_of(all & !taken).ranges()), "{all:b} without {taken:b}");
        }
    }
}
