//! [`SourcePositions`]: the positions of a stream's sources, and when they are written to the [`PositionsFile`].

use std::collections::BTreeMap;

use store_format::sources::{SourceEntry, Sources};

use super::side_state::Coverage;
use super::{Backing, BlockStore};
use crate::error::{Error, Result};
use crate::file::{POSITIONS, PositionsFile, SOURCES_SINCE};
use crate::location::StoreLocation;
use crate::sync_request::SyncRequest;

/// The file gets a new stamp after this many messages that move no position. A start reads the messages after the stamp.
const STAMP_LAG_MAX: u64 = 1024;

/// Whether a position that was noted later replaces an earlier one: it is further on, or in another stream of the same name.
///
/// It may be behind if nats-server has noted it, which has started from an older position than ours.
pub fn supersedes(later: &SourceEntry, earlier: &SourceEntry) -> bool {
    let is_other = !later.identity.is_empty() && !earlier.identity.is_empty() && later.identity != earlier.identity;
    is_other || later.seq > earlier.seq
}

/// Positions of sources by name.
#[derive(Debug, Default)]
pub(super) struct SourcePositions {
    by_name: BTreeMap<Vec<u8>, SourceEntry>,
    pub(super) coverage: Coverage,
    /// The positions that have changed since messages were last written, as they were then. New ones have their first value.
    unwritten: BTreeMap<Vec<u8>, SourceEntry>,
    /// The first sequence that was not written then.
    written_stamp: u64,
    /// Whether the file differs by more than `unwritten`.
    is_all_due: bool,
    file: Option<Box<PositionsFile>>,
}

impl SourcePositions {
    pub(super) fn of(entries: &[SourceEntry], coverage: Coverage) -> Self {
        let by_name = entries.iter().map(|entry| (entry.name.clone(), entry.clone())).collect();
        Self { by_name, coverage, ..Self::default() }
    }

    /// Starts from our own record. What is known so far is from `sources.db`, and counts if that covers more messages.
    fn take_record(&mut self, file: PositionsFile, record: &Sources) {
        let theirs = std::mem::replace(self, Self::of(&record.entries, Coverage::Below(record.stamp)));
        self.file = Some(Box::new(file));
        if !matches!(theirs.coverage, Coverage::Below(stamp) if stamp > record.stamp) {
            return;
        }
        for (name, entry) in theirs.by_name.into_iter().filter(|(name, _)| name != SOURCES_SINCE) {
            if self.by_name.get(&name).is_none_or(|own| supersedes(&entry, own)) {
                self.by_name.insert(name, entry);
                self.is_all_due = true;
            }
        }
    }

    pub(super) fn entries(&self) -> Vec<SourceEntry> {
        self.by_name.values().cloned().collect()
    }

    pub(super) fn set(&mut self, name: &[u8], seq: u64, identity: &[u8]) {
        let Some(known) = self.by_name.get_mut(name) else {
            let entry = SourceEntry { name: name.to_vec(), seq, identity: identity.to_vec() };
            self.unwritten.insert(name.to_vec(), entry.clone());
            self.by_name.insert(name.to_vec(), entry);
            return;
        };
        if (known.seq != seq || known.identity != identity) && !self.unwritten.contains_key(name) {
            self.unwritten.insert(name.to_vec(), known.clone());
        }
        known.seq = seq;
        identity.clone_into(&mut known.identity);
    }

    pub(super) fn set_all(&mut self, entries: &[SourceEntry]) {
        if let Coverage::Below(stamp) = std::mem::replace(&mut self.coverage, Coverage::Current) {
            self.written_stamp = stamp;
        }
        let mut before = std::mem::take(&mut self.by_name);
        let mut unwritten = std::mem::take(&mut self.unwritten);
        for entry in entries {
            self.by_name.extend(before.remove_entry(&entry.name));
            self.unwritten.extend(unwritten.remove_entry(&entry.name));
            self.set(&entry.name, entry.seq, &entry.identity);
        }
        self.is_all_due |= !before.is_empty();
    }

    /// Goes back to the positions of the written messages, because a full disk has revoked the others.
    pub(super) fn revoke_unwritten(&mut self) {
        if self.coverage.is_current() {
            self.coverage = Coverage::Below(self.written_stamp);
            self.by_name.extend(self.unwritten.clone());
        }
    }

    /// Removes the file.
    pub(super) fn forget(self) -> Result<()> {
        self.file.map_or(Ok(()), |file| file.remove())
    }

    /// Appends a frame if positions have changed, or if the file is at least `lag_max` behind `stamp`.
    /// [`SourcePositions::confirm`] or [`SourcePositions::take_back`] is next.
    fn append(&mut self, place: Option<(&StoreLocation, &str)>, stamp: u64, lag_max: u64) -> Result<()> {
        let is_record = self.coverage.is_current() && self.by_name.contains_key(SOURCES_SINCE);
        let Some((location, stream)) = place.filter(|_| is_record) else { return Ok(()) };
        if self.file.is_none() {
            self.file = PositionsFile::create(location, stream)?.map(Box::new);
            self.is_all_due = true;
        }
        let entries = if self.is_all_due || self.unwritten.contains_key(SOURCES_SINCE) {
            self.entries()
        } else {
            self.unwritten.keys().filter_map(|name| self.by_name.get(name).cloned()).collect()
        };
        match &mut self.file {
            Some(file) if !entries.is_empty() || stamp >= file.stamp() + lag_max => {
                file.append(&Sources { stamp, entries })
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Takes note that the messages below `stamp` and their positions are written.
    fn confirm(&mut self, stamp: u64) {
        if !self.coverage.is_current() {
            return;
        }
        if let Some(file) = &mut self.file {
            file.confirm();
        }
        self.unwritten.clear();
        self.written_stamp = stamp;
        self.is_all_due = false;
    }

    fn take_back(&mut self) -> Result<()> {
        self.file.as_mut().map_or(Ok(()), |file| file.take_back())
    }

    /// Makes a long file short. No sync may be under way.
    fn merge_if_long(&mut self) -> Result<()> {
        match self.file.as_mut().map_or(Ok(()), |file| file.merge_if_long()) {
            // The file is damaged, and the memory has all that it had.
            Err(Error::NotAsWritten { .. }) => self.file = None,
            Err(error) if error.is_disk_full() => {}
            merged => merged?,
        }
        Ok(())
    }

    /// Lets a sync of the blocks cover the positions too.
    pub(super) fn join_sync(&mut self, request: Option<SyncRequest>) -> Option<SyncRequest> {
        match &mut self.file {
            Some(file) => file.join_sync(request),
            None => request,
        }
    }

    /// Writes the positions for a state that ends before `stamp`, durably. All messages must be durable.
    pub(super) fn write_with_state(&mut self, place: Option<(&StoreLocation, &str)>, stamp: u64) -> Result<()> {
        self.append(place, stamp, 1)?;
        self.confirm(stamp);
        Ok(self.join_sync(None).map_or(Ok(()), |request| request.run().result)?)
    }
}

impl<B: Backing> BlockStore<B> {
    /// Adds our own record of positions to [`BlockStore::sources`]. Due before the first message is stored.
    ///
    /// `identity` is that of the stream: nats-server may have deleted the one that has left the record, and created another.
    ///
    /// # Errors
    /// The record cannot be read, or only in part. The store works, but its positions may be missing or behind.
    pub fn read_positions(&mut self, identity: &[u8]) -> Result<()> {
        let Some(location) = self.backing.location() else { return Ok(()) };
        let last_seq = self.catalog.last().seq;
        let lost_end = self.lost.seqs.ranges().find(|(_, last)| *last >= last_seq);
        let present_seq = lost_end.map_or(last_seq, |(first, _)| first.saturating_sub(1).min(last_seq));
        let found = PositionsFile::open(location, (&self.config.name, identity), (present_seq, last_seq))?;
        if let Some((file, record)) = found.record {
            self.side.sources.get_or_insert_default().take_record(file, &record);
        }
        if found.is_damaged { Err(Error::NotAsWritten { file: POSITIONS.to_owned() }) } else { Ok(()) }
    }

    /// Writes the positions that have changed, and then the messages. If either fails, neither counts as written.
    pub(super) fn write_with_positions(&mut self) -> Result<()> {
        // A replica has its positions in the log and the snapshot.
        let is_standalone = !self.is_applying();
        let Some(positions) = self.side.sources.as_mut().filter(|_| is_standalone) else { return self.write_tail() };
        if !self.ledger.is_syncing() {
            positions.merge_if_long()?;
        }
        let stamp = self.catalog.last().seq + 1;
        let place = self.backing.location().map(|location| (location, self.config.name.as_str()));
        if let Err(error) = positions.append(place, stamp, STAMP_LAG_MAX) {
            // Removals must not wait for room, since they may be what frees it.
            let has_messages = !self.catalog.unwritten(self.backing.written_len()).0.is_empty();
            return if error.is_disk_full() && !has_messages { self.write_tail() } else { Err(error) };
        }
        let written = self.write_tail();
        let positions = self.side.sources.get_or_insert_default();
        if written.is_ok() {
            positions.confirm(stamp);
        } else if let Err(error) = positions.take_back() {
            self.ledger.poison(error.to_string());
        }
        written
    }
}
