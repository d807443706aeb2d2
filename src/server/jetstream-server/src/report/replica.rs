//! What reports say of one replica: whether it is current, and the state of a follower.

use clock::Timestamp;
use jetstream_api::{ConsumerConfig, ConsumerInfo, SequenceInfo, StreamState};
use jetstream_replica::{Applied, ReplicaRole, ReplicaStatus};

/// Returns why a replica neither leads nor is current, as the end of a sentence.
pub(super) fn condition(status: &ReplicaStatus) -> Option<String> {
    if let Some(transfer) = &status.sync.receiving {
        return Some(format!(
            "fetching the leader's messages, {} of {} bytes",
            transfer.done_bytes, transfer.total_bytes
        ));
    }
    let text = match (status.role, &status.raft) {
        (ReplicaRole::Leading | ReplicaRole::Following { is_current: true }, _) => return None,
        (ReplicaRole::Failed, _) => {
            return Some(format!("stopped by a fault: {}", status.failure.as_deref().unwrap_or_default()));
        }
        (ReplicaRole::Released, _) => "stopped",
        (ReplicaRole::Following { .. }, None) => "new or untrusted, and waiting for a leader",
        (ReplicaRole::Following { .. }, Some(_)) if status.is_joining => "new or untrusted, and joining its group",
        (ReplicaRole::Following { .. }, Some(group)) if group.leader.is_none() => "without a leader",
        (ReplicaRole::Following { .. }, Some(_)) => "catching up",
    };
    Some(text.to_owned())
}

/// Returns the state of a follower, and the number of its consumers that clients see.
pub(super) fn follower_state(applied: &Applied) -> StreamState {
    let listed = applied.consumers().filter(|(_, consumer)| consumer.config().is_ok_and(|config| !config.direct));
    StreamState { consumer_count: listed.count() as u64, ..jetstream::store_state(applied.store(), false) }
}

/// Returns the consumers of a follower. Only the leader knows pending messages and waiting requests.
pub(super) fn follower_consumers(applied: &Applied, now: Timestamp) -> Vec<ConsumerInfo> {
    let infos = applied.consumers().filter_map(|(_, consumer)| {
        let state = consumer.state();
        let config: ConsumerConfig = consumer.config().ok()?;
        let active = consumer.last_active;
        let pairs = [(state.delivered, active.delivered), (state.ack_floor, active.acknowledged)];
        let [delivered, ack_floor] = pairs.map(|(pair, last_active)| SequenceInfo {
            consumer_seq: pair.consumer_seq,
            stream_seq: pair.stream_seq,
            last_active,
        });
        let mut info = ConsumerInfo {
            stream_name: applied.config().name.clone(),
            name: consumer.name.clone(),
            created: Some(consumer.created),
            nats_rs: jetstream::switches_info(&config, state),
            config: Some(config),
            delivered,
            ack_floor,
            num_ack_pending: state.pending.len() as u64,
            num_redelivered: state.redelivered.len() as u64,
            ts: Some(now),
            ..ConsumerInfo::default()
        };
        crate::consumer_infos::count_skipped(&mut info, consumer.skipped_to, applied.config());
        Some(info)
    });
    infos.collect()
}
