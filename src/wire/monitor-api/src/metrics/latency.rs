//! Metrics of the latency of syncs and commits, and of the lag of replicas.

use super::exposition::{Exposition, MetricKind};
use super::float;
use crate::jsz::Jsz;
use crate::latency::ReplicaLag;

pub(super) fn add(metrics: &mut Exposition, server_id: &str, jsz: &Jsz) {
    let Some(latency) = &jsz.latency else { return };
    let labels = [("server_id", server_id)];
    let help = "Duration of the syncs of streams with one replica, and of their consumers";
    metrics.add_histogram("natsrs_store_sync_duration_seconds", help, &labels, &latency.store_sync.total);
    let Some(meta) = &jsz.meta_cluster else { return };
    for (name, help, latency) in [
        ("raft_log_sync_duration", "Duration of the synced writes to the Raft log", &latency.log_sync),
        ("commit_duration", "Time from append to commit, for a sample of the entries of this leader", &latency.commit),
        ("timer_delay", "How late a sleeping thread wakes up; high if the process is paused", &latency.timer_delay),
    ] {
        metrics.add_histogram(&format!("natsrs_{name}_seconds"), help, &labels, &latency.total);
    }
    let help = "Bytes that a follower lacks, sampled at the commits of this leader";
    metrics.add_size_histogram("natsrs_replica_lag_sampled_bytes", help, &labels, &latency.lag_bytes);
    let help = "Age of the oldest commit that a follower lacks, sampled at the commits of this leader";
    metrics.add_histogram("natsrs_replica_lag_sampled_seconds", help, &labels, &latency.lag_time.total);
    for peer in &meta.replicas {
        let (bytes, time) = ReplicaLag::of_server(&peer.name, [jsz]);
        let labels = [("server_id", server_id), ("peer", peer.name.as_str())];
        let help = "Bytes that the replicas on a peer lack, of all streams that this server leads";
        metrics.add("natsrs_replica_lag_bytes", help, MetricKind::Gauge, &labels, float(bytes));
        let help = "Age of the oldest commit that a replica on a peer lacks, of all streams that this server leads";
        metrics.add("natsrs_replica_lag_seconds", help, MetricKind::Gauge, &labels, time.as_secs_f64());
    }
}
