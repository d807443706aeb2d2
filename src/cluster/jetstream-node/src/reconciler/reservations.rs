//! [`Reservations`]: the names that the meta group has reserved for restores on this server.
//!
//! The meta leader reserves a name, and then passes the request to the server that receives the backup. That request is lost if the
//! leader or its route fails in between. The meta group cannot tell this from a long upload, so the name would stay taken by a
//! stream that no client can see. The receiving server therefore gives back a reservation that no request has taken in time.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clock::Moment;
use jetstream_api::ErrorCode;
use jetstream_meta::{ClusterMetadata, Phase, StreamRecord, StreamReport};
use raft_group::{ServerId, StreamId};

/// How long a reservation waits for its request at least. A request waits for a server for 2 s.
const WAIT: Duration = Duration::from_secs(3);

/// Since when each reservation waits; `None` once it is taken or given back. The metadata bounds it.
#[derive(Debug, Default)]
pub(super) struct Reservations(BTreeMap<StreamId, Option<Moment>>);

impl Reservations {
    /// Takes the latest metadata on server `own`.
    pub(super) fn follow(
        &mut self,
        metadata: &ClusterMetadata,
        changed: &BTreeSet<StreamId>,
        own: ServerId,
        now: Moment,
    ) {
        let is_reserved = |stream: &StreamId| metadata.stream(*stream).is_some_and(|it| is_reserved_on(it, own));
        self.0.retain(|stream, _| is_reserved(stream));
        for stream in changed.iter().copied().filter(is_reserved) {
            self.0.entry(stream).or_insert(Some(now));
        }
    }

    /// Returns whether it is a reservation of server `own` that was still free. The request may come before the round that sees it.
    pub(super) fn take(&mut self, record: &StreamRecord, own: ServerId) -> bool {
        is_reserved_on(record, own) && self.0.insert(record.id, None) != Some(None)
    }

    pub(super) fn deadlines(&self) -> impl Iterator<Item = Moment> {
        self.0.values().flatten().map(|since| *since + WAIT)
    }

    /// Returns the reports that give back those which have waited too long.
    pub(super) fn expire(&mut self, now: Moment) -> Vec<(StreamId, StreamReport)> {
        let failed = || StreamReport::Failed(ErrorCode::StreamRestore.because("its request has not arrived"));
        let expired =
            self.0.iter_mut().filter_map(|(stream, since)| since.take_if(|it| now >= *it + WAIT).map(|_| *stream));
        expired.map(|stream| (stream, failed())).collect()
    }
}

fn is_reserved_on(record: &StreamRecord, server: ServerId) -> bool {
    record.phase == Phase::Restoring && record.assignment.bootstrap_server.server == server
}
