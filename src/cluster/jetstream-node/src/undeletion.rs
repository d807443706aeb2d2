//! Which replica of a deleted stream returns, and whether it returns as the same stream.
//!
//! In a cluster, the stream gets a new time of creation, because servers recognise the files of the deleted stream by
//! the old one. `StreamConfig::first_created` keeps the old time for clients, mirrors and sources.
//!
//! nats-server does not know that field. If it gets the store, its mirrors and sources take the stream for a replaced one.
//! Consumers in memory do not return, nor do the messages of an interest stream that only they needed.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use clock::Timestamp;
use jetstream_api::StreamConfig;
use jetstream_api::leftovers::Leftover;

/// Keeps one replica of each stream, and puts the newest stream first.
pub fn latest_replicas(all: Vec<Leftover>, are_servers_missing: bool) -> Vec<Leftover> {
    let mut streams = BTreeMap::<_, Vec<_>>::new();
    for replica in all {
        streams.entry((Reverse(replica.created), replica.stream.clone())).or_default().push(replica);
    }
    let mut latest: Vec<_> = streams.into_values().filter_map(|it| latest_replica(it, are_servers_missing)).collect();
    // A server that has missed an undeletion still has the stream as it was before.
    let mut last_seqs = BTreeMap::<_, u64>::new();
    for stream in &mut latest {
        let Some((first_created, state)) = first_created(stream).zip(stream.state) else { continue };
        let last_seq = last_seqs.entry((stream.stream.clone(), first_created)).or_default();
        stream.is_outdated |= state.last_seq < *last_seq;
        *last_seq = state.last_seq.max(*last_seq);
    }
    latest
}

/// Chooses among the replicas of one stream. A server that was offline has deleted an older state.
///
/// The ends of the logs decide as in an election, because a deposed leader may have more messages than its successor, and lack
/// the acknowledged ones. The best of at least half of the logs has everything that was acknowledged.
fn latest_replica(replicas: Vec<Leftover>, are_servers_missing: bool) -> Option<Leftover> {
    let log_ends: Vec<_> = replicas.iter().filter(|it| it.state.is_some()).filter_map(|it| it.log_end).collect();
    let best = log_ends.iter().max();
    let candidates = replicas.into_iter().filter(|it| it.log_end.is_none() || it.log_end.as_ref() >= best);
    let latest = candidates.max_by_key(|it| (it.state.map(|state| state.last_seq), it.log_end, it.applied))?;
    let count = latest.config.as_ref().map_or(1, |config| config.num_replicas.unsigned_abs());
    let is_proven = count <= 1 || log_ends.len() as u64 >= count.div_ceil(2);
    Some(Leftover { is_outdated: !is_proven && (are_servers_missing || latest.applied.is_none()), ..latest })
}

/// Returns the time of creation that the clients of a deleted stream have seen; `None` without its configuration.
fn first_created(stream: &Leftover) -> Option<Timestamp> {
    stream.config.as_ref()?.first_created().or(stream.created)
}

/// Lets the configuration that the client sends back say that the stream returns as the same one.
///
/// An outdated stream would assign sequences again that its mirrors and sources have passed, and they would skip those
/// messages. So it returns as a new stream, which they notice.
pub fn keep_identity(stream: &mut Leftover) {
    let time = first_created(stream).filter(|_| !stream.is_outdated);
    if let Some(config) = &mut stream.config {
        config.set_first_created(time);
    }
}

/// Whether a configuration is that of a deleted stream, with its true time of creation or without one.
pub fn is_config_of(stream: &Leftover, config: &StreamConfig) -> bool {
    stream.config.clone().is_some_and(|mut kept| {
        kept.set_first_created(config.first_created().and(first_created(stream)));
        kept == *config
    })
}

#[cfg(test)]
mod tests {
    use jetstream_api::leftovers::LeftoverState;

    use super::*;

    #[test]
    fn the_replica_that_has_applied_most_stands_for_its_stream() {
        let replicas = [(1, 9, Some(9)), (2, 4, Some(5)), (2, 5, None), (2, 5, Some(7)), (2, 5, Some(6))];
        let all = replicas.map(|(created, last_seq, applied)| Leftover {
            created: Some(Timestamp::from_nanos(created)),
            state: Some(LeftoverState { last_seq, ..LeftoverState::default() }),
            applied,
            ..Leftover::default()
        });
        assert_eq!(latest_replicas(all.to_vec(), false), [all[3].clone(), all[0].clone()]);
    }

    /// One of three replicas, which did not run at the deletion.
    fn replica(last_seq: u64, log_end: Option<[u64; 3]>) -> Leftover {
        Leftover {
            created: Some(Timestamp::from_nanos(1)),
            state: Some(LeftoverState { last_seq, ..LeftoverState::default() }),
            log_end,
            config: Some(StreamConfig { num_replicas: 3, ..StreamConfig::default() }),
            ..Leftover::default()
        }
    }

    #[test]
    fn a_deposed_leader_does_not_win_with_messages_that_were_never_committed() {
        let (deposed, successor) = (replica(9, Some([1, 1, 12])), replica(6, Some([1, 2, 10])));
        assert_eq!(latest_replicas(vec![deposed, successor.clone()], true), [successor]);
    }

    #[test]
    fn only_a_stream_that_has_all_acknowledged_messages_keeps_its_identity() {
        let identities = |all: &[&Leftover], are_servers_missing| -> Vec<_> {
            let mut streams = latest_replicas(all.iter().copied().cloned().collect(), are_servers_missing);
            streams.iter_mut().for_each(keep_identity);
            streams.into_iter().map(|it| Some(it.config?.first_created()?.nanos())).collect()
        };
        let whole = replica(5, Some([1, 1, 7]));
        let ran = Leftover { applied: Some(7), ..whole.clone() };
        assert_eq!(identities(&[&whole, &whole], true), [Some(1)]);
        assert_eq!(identities(&[&whole, &replica(4, None)], false), [None]);
        assert_eq!(identities(&[&ran], true), [None]);
        assert_eq!(identities(&[&ran], false), [Some(1)]);

        let mut deleted_again = replica(8, Some([2, 1, 4]));
        keep_identity(&mut deleted_again);
        deleted_again.created = Some(Timestamp::from_nanos(2));
        assert_eq!(identities(&[&ran, &deleted_again, &deleted_again], false), [Some(1), None]);
    }

    #[test]
    fn a_request_cannot_choose_another_time_of_creation() {
        let kept = replica(5, None);
        for (nanos, is_accepted) in [(None, true), (Some(1), true), (Some(2), false)] {
            let mut config = kept.config.clone().unwrap();
            config.set_first_created(nanos.map(Timestamp::from_nanos));
            assert_eq!(is_config_of(&kept, &config), is_accepted);
        }
    }
}
