//! [`Transfers`]: sends the metadata to servers that the log cannot bring up to date, and receives it.
//!
//! The leader sends a clone of its metadata in pieces, each after the one before has arrived. So no step takes long, and
//! one piece is in transit for each server.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use clock::Moment;
use level::Level;
use raft_group::{Member, PeerId, RaftSnapshot, ServerId};

use crate::change::{Change, EntryWriter, decode_entry};
use crate::error::Error;
use crate::message::MetaMessage;
use crate::metadata::{ClusterMetadata, Position};

/// A piece is sent again after this time.
const TIMEOUT: Duration = Duration::from_secs(1);
const ATTEMPTS_MAX: u32 = 5;

#[derive(Default)]
pub(super) struct Transfers {
    outgoing: BTreeMap<ServerId, Outgoing>,
    incoming: Option<Incoming>,
    /// The metadata that has arrived completely, until Raft installs it.
    fetched: Option<(RaftSnapshot, ClusterMetadata)>,
    /// The receivers whose transfers have ended, with the snapshot if it has arrived.
    ended: Vec<(PeerId, Option<RaftSnapshot>)>,
}

struct Outgoing {
    peer: PeerId,
    transfer: u64,
    snapshot: RaftSnapshot,
    metadata: ClusterMetadata,
    /// Where the next piece begins; `None` if the current one is the last.
    position: Option<Position>,
    /// The current piece.
    number: u64,
    entry: Bytes,
    attempts: u32,
    due: Moment,
}

struct Incoming {
    transfer: u64,
    /// The number of pieces that it has.
    pieces: u64,
    metadata: ClusterMetadata,
}

impl Transfers {
    pub(super) fn start(
        &mut self,
        to: Member,
        transfer: u64,
        snapshot: RaftSnapshot,
        metadata: ClusterMetadata,
        piece_bytes: usize,
    ) {
        self.abandon(|server| server == to.server);
        let position = Some(Position::Start);
        let entry = Bytes::new();
        let due = Moment::default();
        let mut outgoing =
            Outgoing { peer: to.peer, transfer, snapshot, metadata, position, number: 0, entry, attempts: 0, due };
        outgoing.next_piece(piece_bytes);
        debug_assert!(!self.outgoing.contains_key(&to.server), "the end of each transfer is reported");
        self.outgoing.insert(to.server, outgoing);
    }

    pub(super) fn abandon(&mut self, is_meant: impl Fn(ServerId) -> bool) {
        let abandoned = self.outgoing.extract_if(.., |server, _| is_meant(*server));
        self.ended.extend(abandoned.map(|(_, outgoing)| (outgoing.peer, None)));
    }

    /// Sends the current piece again at once, because a connection has changed.
    pub(super) fn resend(&mut self, server: ServerId) {
        if let Some(outgoing) = self.outgoing.get_mut(&server) {
            outgoing.due = Moment::default();
        }
    }

    pub(super) fn handle_received(&mut self, from: ServerId, transfer: u64, number: u64, piece_bytes: usize) {
        let Some(outgoing) = self.outgoing.get_mut(&from) else { return };
        if (outgoing.transfer, outgoing.number) != (transfer, number) {
            return;
        }
        if outgoing.position.is_some() {
            outgoing.next_piece(piece_bytes);
        } else {
            self.ended.extend(self.outgoing.remove(&from).map(|done| (done.peer, Some(done.snapshot))));
        }
    }

    /// Returns the pieces that are due.
    pub(super) fn take_due(&mut self, now: Moment) -> Vec<(ServerId, MetaMessage)> {
        let failed = self.outgoing.extract_if(.., |_, it| now >= it.due && it.attempts >= ATTEMPTS_MAX);
        self.ended.extend(failed.map(|(_, outgoing)| (outgoing.peer, None)));
        let mut controls = Vec::new();
        for (server, it) in self.outgoing.iter_mut().filter(|(_, it)| now >= it.due) {
            debug_assert!(it.attempts < ATTEMPTS_MAX, "a transfer without progress ends");
            it.attempts += 1;
            it.due = now + TIMEOUT;
            let snapshot = it.position.is_none().then(|| it.snapshot.clone());
            controls.push((
                *server,
                MetaMessage::Piece { transfer: it.transfer, number: it.number, entry: it.entry.clone(), snapshot },
            ));
        }
        controls
    }

    pub(super) fn take_ended(&mut self) -> Vec<(PeerId, Option<RaftSnapshot>)> {
        std::mem::take(&mut self.ended)
    }

    /// Takes a piece, and returns whether this server has it. After the last one, `write` stores the metadata; if that fails,
    /// the transfer is forgotten.
    pub(super) fn handle_piece(
        &mut self,
        transfer: u64,
        number: u64,
        entry: &[u8],
        snapshot: Option<RaftSnapshot>,
        supported: Level,
        write: impl FnOnce(&RaftSnapshot, &ClusterMetadata) -> Result<(), Error>,
    ) -> Result<bool, Error> {
        if number == 1 && self.incoming.as_ref().is_none_or(|incoming| incoming.transfer != transfer) {
            self.incoming = Some(Incoming { transfer, pieces: 0, metadata: ClusterMetadata::default() });
        }
        let Some(incoming) = self.incoming.as_mut().filter(|it| it.transfer == transfer) else { return Ok(false) };
        if number == incoming.pieces + 1 {
            for change in decode_entry(entry, supported)? {
                incoming.metadata.apply(change);
            }
            incoming.pieces = number;
            if let Some(snapshot) = snapshot {
                let metadata = std::mem::take(&mut incoming.metadata);
                if let Err(error) = write(&snapshot, &metadata) {
                    self.incoming = None;
                    return Err(error);
                }
                self.fetched = Some((snapshot, metadata));
            }
        }
        Ok(number <= incoming.pieces)
    }

    pub(super) fn fetched(&self) -> Option<&RaftSnapshot> {
        self.fetched.as_ref().map(|(snapshot, _)| snapshot)
    }

    pub(super) fn take_fetched(&mut self, snapshot: &RaftSnapshot) -> Option<ClusterMetadata> {
        self.fetched.take_if(|(fetched, _)| fetched == snapshot).map(|(_, metadata)| metadata)
    }
}

impl Outgoing {
    fn next_piece(&mut self, piece_bytes: usize) {
        debug_assert!(self.position.is_some(), "no piece follows the last one");
        let mut entry = EntryWriter::of(None::<Change>);
        let start = self.position.take();
        for (position, change) in start.into_iter().flat_map(|start| self.metadata.changes_after(start)) {
            entry.push(&change);
            if entry.bytes().len() >= piece_bytes {
                self.position = Some(position);
                break;
            }
        }
        if self.position.is_none() {
            for change in self.metadata.last_changes() {
                entry.push(&change);
            }
        }
        let entry = Bytes::copy_from_slice(entry.bytes());
        self.number += 1;
        self.entry = entry;
        self.attempts = 0;
        self.due = Moment::default();
    }
}
