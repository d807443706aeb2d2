//! [`Draft`]: the metadata as it will be when all decisions of this leader are committed.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use clock::Rng;
use jetstream_api::{ApiError, ErrorCode};
use raft_group::ServerId;
use subject::Sublist;

use super::subjects::Subjects;
use crate::change::{Change, EntryWriter};
use crate::incoming::IncomingReplicas;
use crate::metadata::ClusterMetadata;
use crate::planner::{Context, Planner};

/// Changes share an entry up to this size. A larger change has one of its own.
const ENTRY_BYTES: usize = 1 << 20;

/// The largest change, which is nearly all configuration.
const CHANGE_BYTES_MAX: usize = 32 << 20;

/// A leader skips up to this many numbers before its first stream or group.
///
/// Servers that were restored from images would otherwise assign the numbers again that they have forgotten. A server that returns
/// with the lost history would take its replica of one stream for a member of another one.
const NUMBERS_SKIPPED_MAX: u64 = 1 << 24;

pub(super) struct Draft {
    pub(super) metadata: ClusterMetadata,
    /// About how many groups each server leads.
    pub(super) leads: BTreeMap<ServerId, u64>,
    pub(super) incoming: IncomingReplicas,
    pub(super) rng: Rng,
    /// The lowest number that this leader gives to a stream or group.
    first_number: u64,
    subjects: Subjects,
    /// Entries that are not proposed yet.
    entries: VecDeque<EntryWriter>,
}

impl Draft {
    pub(super) fn new(metadata: ClusterMetadata, mut rng: Rng) -> Self {
        let first_number = metadata.last_number().saturating_add(rng.below(NUMBERS_SKIPPED_MAX));
        Self {
            metadata,
            leads: BTreeMap::new(),
            incoming: IncomingReplicas::default(),
            rng,
            first_number,
            subjects: Subjects::default(),
            entries: VecDeque::new(),
        }
    }

    /// Runs a decision that needs the subjects of `account`, and returns its result and changes without adopting them.
    pub(super) fn try_out<T>(
        &mut self,
        context: Context<'_>,
        account: Option<&str>,
        decide: impl FnOnce(&mut Planner<'_>, &Sublist<u64>) -> T,
    ) -> (T, ClusterMetadata, Vec<Change>) {
        let none = Sublist::new();
        let subjects = account.map_or(&none, |account| self.subjects.of(&self.metadata, account));
        let mut planner = Planner::new(
            self.metadata.clone(),
            self.first_number,
            context,
            &mut self.leads,
            &self.incoming,
            &mut self.rng,
        );
        (decide(&mut planner, subjects), planner.metadata, planner.changes)
    }

    /// Runs a decision that cannot fail, and adopts it.
    pub(super) fn decide<T>(&mut self, context: Context<'_>, decide: impl FnOnce(&mut Planner<'_>) -> T) -> T {
        let (result, metadata, changes) = self.try_out(context, None, |planner, _| decide(planner));
        if let Err(error) = self.adopt(metadata, &changes) {
            tracing::warn!("JetStream cluster cannot record a change: {error}");
        }
        result
    }

    /// Makes a decision the basis of the next one, and queues its changes for the log.
    pub(super) fn adopt(&mut self, metadata: ClusterMetadata, changes: &[Change]) -> Result<(), ApiError> {
        if let Some(level) = changes.iter().map(Change::level).find(|level| *level > metadata.level()) {
            let remedy = "see 'nats-rs meta upgrade'";
            return Err(ErrorCode::ClusterNoPeers.because(format_args!("this needs format level {level}; {remedy}")));
        }
        let encoded: Vec<_> = changes.iter().map(|change| EntryWriter::of([change])).collect();
        if encoded.iter().any(|change| change.bytes().len() > CHANGE_BYTES_MAX) {
            return Err(ErrorCode::StreamInvalidConfig.because("stream configuration is too large"));
        }
        for change in encoded {
            match self.entries.back_mut().filter(|entry| entry.bytes().len() + change.bytes().len() <= ENTRY_BYTES) {
                Some(entry) => entry.append(&change),
                None => self.entries.push_back(change),
            }
        }
        for id in changes.iter().filter_map(Change::stream).collect::<BTreeSet<_>>() {
            self.subjects.replace(self.metadata.stream(id).map(|it| &**it), metadata.stream(id).map(|it| &**it));
        }
        debug_assert!(
            metadata.revision() == self.metadata.revision().saturating_add(changes.len() as u64),
            "the log gets every change that the draft has"
        );
        debug_assert!(metadata.last_number() >= self.metadata.last_number(), "no stream or group number is reused");
        self.metadata = metadata;
        Ok(())
    }

    /// Proposes the queued entries in order, as far as `propose` accepts them.
    pub(super) fn propose(&mut self, mut propose: impl FnMut(Bytes) -> bool) {
        while self.entries.pop_front_if(|entry| propose(Bytes::copy_from_slice(entry.bytes()))).is_some() {}
    }
}

#[cfg(test)]
mod tests {
    use level::Level;

    use super::*;
    use crate::change::Head;

    #[test]
    fn a_change_above_the_level_of_the_metadata_is_not_proposed() {
        let mut draft = Draft::new(ClusterMetadata::default(), Rng::seeded(0));
        let change = Change::Head(Head { level: Level(2), ..Head::default() }.into());
        assert!(
            draft
                .adopt(ClusterMetadata::default(), &[change])
                .is_err_and(|error| error.description.contains("level 2"))
        );
        draft.propose(|entry| panic!("{entry:?} is proposed"));
    }
}
