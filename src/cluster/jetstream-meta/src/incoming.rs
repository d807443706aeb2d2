//! [`IncomingReplicas`]: the room that the meta leader has granted to new replicas, until their servers count it.

use std::collections::BTreeMap;

use jetstream_api::StorageType;
use raft_group::{ServerId, StreamId};

use crate::metadata::ClusterMetadata;
use crate::record::{Phase, StreamRecord};

/// A server counts a replica only when it has fetched all of it. Until then, other streams would get the same room.
#[derive(Debug, Default)]
pub(crate) struct IncomingReplicas {
    /// The size of each stream when its replicas were admitted.
    bytes: BTreeMap<StreamId, u64>,
}

impl IncomingReplicas {
    /// Notes that the new replicas of a stream will hold `bytes`, and forgets the streams whose replicas are complete.
    pub(crate) fn admit(&mut self, metadata: &ClusterMetadata, stream: StreamId, bytes: u64) {
        self.bytes.insert(stream, bytes);
        self.bytes.retain(|stream, _| {
            let Some(record) = metadata.stream(*stream) else { return false };
            record.assignment.voters.iter().any(|server| is_incoming(record, *server))
        });
    }

    /// Returns how many bytes a server has yet to receive.
    pub(crate) fn bytes_for(&self, metadata: &ClusterMetadata, server: ServerId, storage: StorageType) -> u64 {
        let mut sum = 0_u64;
        for (stream, bytes) in &self.bytes {
            let Some(record) = metadata.stream(*stream) else { continue };
            if record.config.storage == storage && is_incoming(record, server) {
                sum = sum.saturating_add(*bytes);
            }
        }
        sum
    }
}

fn is_incoming(record: &StreamRecord, server: ServerId) -> bool {
    if record.is_standalone || !record.assignment.voters.contains(&server) {
        return false;
    }
    match record.phase {
        // The server that receives a backup counts it from the start.
        Phase::Restoring | Phase::Bootstrapping { .. } => server != record.assignment.bootstrap_server.server,
        Phase::Running | Phase::Closing => !record.has_reported_voter(server),
    }
}
