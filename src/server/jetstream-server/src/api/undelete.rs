//! `STREAM.DELETED` and `STREAM.UNDELETE`: the deleted streams that `keep_deleted` keeps, and their way back.
//!
//! An undeletion is a restore whose files exist already, so it passes the same limits. In a cluster, the meta group reserves the
//! name on the server that has them, and the other replicas copy the stream from there.

use std::sync::Arc;

use jetstream_api::advisory::Action;
use jetstream_api::leftovers::{DeletedStreamsRequest, Leftovers, UndeleteRequest};
use jetstream_api::request::StreamConfigRequest;
use jetstream_api::response::StreamCreated;
use jetstream_api::{ApiError, ErrorCode, StreamConfig};
use jetstream_meta::{Request, StreamRecord, StreamReport};
use jetstream_node::{ClusterView, is_config_of, keep_identity, latest_replicas};
use monitor_api::Change;
use server_core::Batch;

use super::answer::Answer;
use super::call::Call;
use super::changes::{Changed, Requester};
use super::cluster::envelope::Stage;
use super::cluster::survey::{Question, SURVEY_TIMEOUT, Undeleted, announce_undeleted};
use super::placement::Placement;
use crate::cluster::Cluster;
use crate::leftovers::deleted::{DeletedStream, is_of_purged_account};
use crate::quota::RestoreRoom;

/// `STREAM.DELETED`.
pub(super) fn list(call: &mut Call<'_>) -> Result<(), ApiError> {
    let account = call.admit()?.name().to_owned();
    let DeletedStreamsRequest { stream } = call.decode_optional()?;
    let deferred = call.defer();
    let respond = |streams, missing, batch: &mut Batch| {
        deferred.send(batch, Answer::of(Ok(Leftovers { streams, missing }.into())));
    };
    let Some(cluster) = call.api.cluster() else {
        respond(latest_replicas(call.api.deleted_streams(&account, &stream), false), Vec::new(), call.batch);
        return Ok(());
    };
    let metadata = cluster.metadata();
    let question = Question { account, deleted: Some(stream), ..Question::default() };
    let questions =
        metadata.servers().filter(|it| cluster.is_live(it.id)).map(|it| (it.id, question.clone())).collect();
    call.api.survey(cluster, call.batch, questions, SURVEY_TIMEOUT, move |findings, batch| {
        let names = metadata.servers().map(|server| server.info.name.clone());
        let missing: Vec<_> = names.filter(|name| !findings.deleted.contains_key(name)).collect();
        // A server that has just returned may not know of the purge yet.
        let kept = findings.deleted.into_values().flatten().filter(|it| !is_of_purged_account(it, &metadata));
        let mut streams = latest_replicas(kept.collect(), !missing.is_empty());
        for stream in &mut streams {
            keep_identity(stream);
        }
        respond(streams, missing, batch);
    });
    Ok(())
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
    request.stored_bytes = bytes;
    request.stored_on = Some(server);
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
    let api = Arc::clone(call.api);
    let account = Arc::clone(call.account()?);
    // With another configuration, the right to undelete a stream would be the right to create any.
    let stream = api.context().deleted.get(&request.dir).filter(|it| {
        (it.kept.account == account.name() && it.kept.name == config.name) && is_config_of(&it.summary, &request.config)
    });
    let placement = Placement { api, account, config, record };
    let deferred = call.defer();
    let requester = Requester::of(call.api, call.message, placement.account.name());
    let is_started = call.api.transfers().start(call.message, call.api.clock(), move |batch| {
        let made = stream.ok_or_else(not_kept).and_then(|stream| undelete(&placement, &stream, batch));
        let Placement { api, account, config: StreamConfig { name, .. }, .. } = &placement;
        batch.begin(api.clock().now());
        match &made {
            Ok(_) => {
                requester.record(
                    api,
                    Changed { detail: "undeleted", ..Changed::stream(Change::StreamCreated, "undeleted", name) },
                );
                api.announce_stream(batch, account.state(), name, Action::Create);
            }
            Err(error) => placement.release(error),
        }
        deferred.send(batch, Answer::of::<StreamCreated>(made.map(Into::into)));
    });
    is_started.then_some(()).ok_or_else(|| ErrorCode::StreamRestore.because(super::transfer::TOO_MANY))
}

fn undelete(placement: &Placement, stream: &DeletedStream, batch: &mut Batch) -> Result<StreamCreated, ApiError> {
    let Placement { api, account, config, record } = placement;
    let DeletedStream { kept, summary, .. } = stream;
    let claimed = stream.claim().ok_or_else(not_kept)?;
    if api.cluster().is_some_and(|cluster| is_of_purged_account(summary, &cluster.metadata())) {
        return Err(not_kept());
    }
    let room = RestoreRoom::new(account, config);
    let restoring = account.lock_restores();
    let bytes = summary.state.map_or(summary.disk_bytes, |it| it.bytes);
    let created = summary.created.ok_or_else(not_kept)?;
    placement.check()?;
    placement.check_room_of_others(bytes)?;
    room.resize(bytes)?;
    // The cluster metadata recognises the files of the deleted stream by its time of creation.
    let identity = (config.clone(), record.as_ref().map_or(created, |record| record.created));
    let made = placement.finish(account.prepare_undeletion(kept, identity)?, room, restoring, batch);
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
