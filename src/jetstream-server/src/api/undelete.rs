//! `STREAM.DELETED` and `STREAM.UNDELETE`: the deleted streams that `keep_deleted` keeps, and their way back.
//!
//! An undeletion is a restore whose files exist already, so it passes the same limits. In a cluster, the meta group reserves the
//! name on the server that has them, and the other replicas copy the stream from there.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use clock::Timestamp;
use jetstream_api::advisory::Action;
use jetstream_api::leftovers::{DeletedStreamsRequest, Leftover, Leftovers, UndeleteRequest};
use jetstream_api::request::StreamConfigRequest;
use jetstream_api::response::StreamCreated;
use jetstream_api::{ApiError, ErrorCode, StreamConfig};
use jetstream_meta::{Request, StreamRecord, StreamReport};
use jetstream_node::ClusterView;
use level::Level;
use server_core::Batch;

use super::answer::Answer;
use super::call::Call;
use super::cluster::envelope::Stage;
use super::cluster::survey::{Question, Undeleted, announce_undeleted};
use super::placement::Placement;
use crate::cluster::Cluster;
use crate::leftovers::deleted::DeletedStream;
use crate::quota::RestoreRoom;

/// `STREAM.DELETED`.
pub(super) fn list(call: &mut Call<'_>) -> Result<(), ApiError> {
    let account = call.admit()?.name().to_owned();
    let (DeletedStreamsRequest { stream }, deferred) = (call.decode_optional()?, call.defer());
    let respond = |streams, missing, batch: &mut Batch| {
        deferred.send(batch, Answer::of(Ok(Leftovers { streams, missing }.into())));
    };
    let Some(cluster) = call.api.cluster() else {
        respond(latest_replicas(call.api.deleted_streams(&account, &stream), false), Vec::new(), call.batch);
        return Ok(());
    };
    let (metadata, question) = (cluster.metadata(), Question { account, deleted: Some(stream), ..Question::default() });
    let questions =
        metadata.servers().filter(|it| cluster.is_live(it.id)).map(|it| (it.id, question.clone())).collect();
    call.api.survey(cluster, call.batch, questions, move |findings, batch| {
        let names = metadata.servers().map(|server| server.info.name.clone());
        let missing: Vec<_> = names.filter(|name| !findings.deleted.contains_key(name)).collect();
        let mut streams = latest_replicas(findings.deleted.into_values().flatten().collect(), !missing.is_empty());
        // A leader of an earlier release would name another identity.
        if metadata.level() >= Level::THIRD {
            streams.iter_mut().for_each(keep_identity);
        }
        respond(streams, missing, batch);
    });
    Ok(())
}

/// Keeps one replica of each stream, and puts the newest stream first.
fn latest_replicas(all: Vec<Leftover>, are_servers_missing: bool) -> Vec<Leftover> {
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
fn keep_identity(stream: &mut Leftover) {
    let time = first_created(stream).filter(|_| !stream.is_outdated);
    stream.config.iter_mut().for_each(|config| config.set_first_created(time));
}

/// Whether a configuration is that of a deleted stream, with its true time of creation or without one.
fn is_config_of(stream: &Leftover, config: &StreamConfig) -> bool {
    stream.config.clone().is_some_and(|mut kept| {
        kept.set_first_created(config.first_created().and(first_created(stream)));
        kept == *config
    })
}

/// `STREAM.UNDELETE`.
pub(super) fn begin(call: &mut Call<'_>, name: &str) -> Result<(), ApiError> {
    let account = call.admit()?;
    call.check_not_empty()?;
    let request: UndeleteRequest = call.decode()?;
    let Some(cluster) = call.api.cluster() else {
        let mut config = account.admit(name, |admission| admission.restore(&request.config, name))?;
        config.set_first_created(request.config.first_created());
        return start(call, &request, config, None);
    };
    if !matches!(call.stage(), Stage::Restoring { .. }) {
        return reserve(call, cluster, name, request);
    }
    let reserved = cluster.take_reservation((account.name(), name), &call.envelope.state);
    let record = reserved.ok_or_else(|| ErrorCode::ClusterNotAvail.error())?;
    let started = start(call, &request, (*record.config).clone(), Some(Arc::clone(&record)));
    started.inspect_err(|error| cluster.report(record.id, StreamReport::Failed(error.clone())))
}

fn reserve(call: &mut Call<'_>, cluster: &Cluster, name: &str, request: UndeleteRequest) -> Result<(), ApiError> {
    let UndeleteRequest { server, bytes, config, .. } = request;
    let server = cluster.metadata().server_named(&server).map(|server| server.id).ok_or_else(not_kept)?;
    let mut request = call.stream_request(call.account()?, name, StreamConfigRequest { config, pedantic: false });
    (request.stored_bytes, request.stored_on) = (bytes, Some(server));
    call.submit_in_stages::<StreamCreated>(cluster, Request::Restore(request));
    Ok(())
}

fn not_kept() -> ApiError {
    ErrorCode::StreamRestore.because("the server does not keep this deleted stream")
}

fn start(
    call: &mut Call<'_>,
    request: &UndeleteRequest,
    config: StreamConfig,
    record: Option<Arc<StreamRecord>>,
) -> Result<(), ApiError> {
    let (api, account) = (Arc::clone(call.api), Arc::clone(call.account()?));
    // With another configuration, the right to undelete a stream would be the right to create any.
    let stream = api.context().deleted.get(&request.dir).filter(|it| {
        (it.kept.account == account.name() && it.kept.name == config.name) && is_config_of(&it.summary, &request.config)
    });
    let (placement, deferred, who) = (Placement { api, account, config, record }, call.defer(), call.requester());
    let is_started =
        call.api.transfers().start("undelete", &call.message.account.name, call.api.clock(), move |batch| {
            let made = stream.ok_or_else(not_kept).and_then(|stream| undelete(&placement, &stream, batch));
            let Placement { api, account, config: StreamConfig { name, .. }, .. } = &placement;
            batch.begin(api.clock().now());
            match &made {
                Ok(_) => {
                    tracing::info!("Stream '{} > {name}' was undeleted by {who}", account.name());
                    api.announce_stream(batch, account.state(), name, Action::Create);
                }
                Err(error) => placement.release(error),
            }
            deferred.send(batch, Answer::of::<StreamCreated>(made.map(Into::into)));
        });
    is_started.then_some(()).ok_or_else(|| ErrorCode::StreamRestore.because("too many concurrent backups and restores"))
}

fn undelete(placement: &Placement, stream: &DeletedStream, batch: &mut Batch) -> Result<StreamCreated, ApiError> {
    let (Placement { api, account, config, record }, DeletedStream { kept, summary, .. }) = (placement, stream);
    let claimed = stream.claim().ok_or_else(not_kept)?;
    let (room, restoring) = (RestoreRoom::new(account, config), account.lock_restores());
    let (bytes, created) =
        (summary.state.map_or(summary.disk_bytes, |it| it.bytes), summary.created.ok_or_else(not_kept)?);
    placement.check()?;
    placement.check_room_of_others(bytes)?;
    room.resize(bytes)?;
    // The cluster metadata recognises the files of the deleted stream by its time of creation.
    let identity = (config.clone(), record.as_ref().map_or(created, |record| record.created));
    let made = placement.finish(account.prepare_undeletion(kept, identity)?, (room, restoring), batch);
    if kept.directory.stream_names().is_ok_and(|left| left.is_empty()) {
        // The next start removes an empty directory.
        let _ = account.context().deleted.discard(claimed);
    }
    if let (Ok(_), Some(cluster)) = (&made, api.cluster()) {
        let undeleted =
            Undeleted { account: kept.account.clone(), stream: kept.name.clone(), created: created.nanos() };
        announce_undeleted(cluster, undeleted, batch);
    }
    made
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
