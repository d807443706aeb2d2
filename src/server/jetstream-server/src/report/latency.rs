//! What reports say of the latency of syncs and commits, and of the lag of replicas.

use clock::Moment;
use jetstream_meta::ClusterMetadata;
use jetstream_replica::ReplicaStatus;
use monitor_api::{DurationHistogram, Latency, ReplicaLag, Replication, ServerLatency, SizeHistogram};
use raft_group::{LAG_BYTES_BOUNDS, LATENCY_BOUNDS, LatencyCounts, LatencyRecorder};

use super::cluster::server_name;
use crate::context::JetStreamContext;

pub(super) fn of_server(context: &JetStreamContext) -> ServerLatency {
    let now = context.clock.mono();
    let unused = LatencyRecorder::default();
    let recorders = context.membership().map_or([&unused; 3], |cluster| cluster.node().latencies());
    let [log_sync, commit, timer_delay] = recorders.map(|recorder| read(recorder, now));
    let lags = context.membership().map(|cluster| {
        let recorder = cluster.node().follower_lag();
        let (counts, sum) = recorder.bytes();
        (read(recorder.times(), now), SizeHistogram { bounds: LAG_BYTES_BOUNDS.to_vec(), counts, sum })
    });
    let (lag_time, lag_bytes) = lags.unwrap_or_default();
    ServerLatency { log_sync, store_sync: read(&context.sync_latency, now), commit, timer_delay, lag_time, lag_bytes }
}

fn read(recorder: &LatencyRecorder, now: Moment) -> Latency {
    let histogram = |LatencyCounts { counts, sum }| DurationHistogram {
        bounds_ns: LATENCY_BOUNDS.iter().map(|bound| u64::try_from(bound.as_nanos()).unwrap_or(u64::MAX)).collect(),
        counts: counts.to_vec(),
        sum,
    };
    Latency { total: histogram(recorder.total()), recent: histogram(recorder.recent(now)) }
}

/// Returns `None` unless this replica leads.
pub(super) fn of_stream(status: &ReplicaStatus, metadata: &ClusterMetadata) -> Option<Replication> {
    let group = status.raft.as_ref()?;
    let commits = group.commits?;
    let lagging = group.members.iter().filter_map(|it| {
        let server = it.member.server;
        let lag = it.lag?;
        // While a replica replaces its peer ID, the old member never catches up.
        if !it.is_reachable && group.members.iter().any(|other| other.member.server == server && other.is_reachable) {
            return None;
        }
        let transfer = status.sync.sending.iter().find(|(to, _)| *to == server);
        let unsent = transfer.map(|(_, it)| it.total_bytes.saturating_sub(it.done_bytes)).filter(|bytes| *bytes > 0);
        Some(ReplicaLag { server: server_name(metadata, server), bytes: unsent.unwrap_or(lag.bytes), time: lag.time })
    });
    Some(Replication { commits: commits.count, commit_latency: commits.latency, lagging: lagging.collect() })
}
