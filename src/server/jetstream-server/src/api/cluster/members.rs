//! The requests that change leaders, the replicas of a stream, and the servers of the cluster.

use std::sync::Arc;

use jetstream_api::advisory::Event;
use jetstream_api::api_subjects::SystemVerb;
use jetstream_api::plan::{Plan, PlanRequest, PlannedUpdate};
use jetstream_api::recovery::{MetaBootstrapped, MetaUpgradeRequest, MetaUpgraded, StreamRescueRequest, StreamRescued};
use jetstream_api::request::{
    MetaRescueRequest, RemovePeerRequest, ServerRemoveRequest, StepDownRequest, StreamConfigRequest, StreamMoveRequest,
};
use jetstream_api::response::{
    ConsumerSteppedDown, MetaRescued, MetaSteppedDown, ResponseBody, ServerEvacuated, ServerRemoved,
    StreamMoveCancelled, StreamSteppedDown, StreamUpdated,
};
use jetstream_api::{ApiError, ErrorCode, StreamConfig};
use jetstream_meta::{Done, Request};
use jetstream_node::successors;
use raft_group::Refusal;
use server_core::Batch;

use super::advisories::this_server;
use super::envelope::Stage;
use super::streams::updated;
use crate::api::answer::{Answer, Outcome};
use crate::api::call::{Api, Call};
use crate::api::stream::{find, not_found};
use crate::cluster::Cluster;
use crate::consumer_replicas::is_replicated;
use crate::stream_owner::StreamOwner;

/// `STREAM.LEADER.STEPDOWN`.
pub(in crate::api) fn step_down_stream(
    call: &mut Call<'_>,
    cluster: &Cluster,
    name: &str,
) -> Outcome<StreamSteppedDown> {
    let owner = find(call.api.cluster(), call.admit()?, name)?;
    step_down(call, cluster, &owner)?;
    Ok(StreamSteppedDown::DONE.into())
}

/// `CONSUMER.LEADER.STEPDOWN`. A consumer is led where its stream is.
pub(in crate::api) fn step_down_consumer(
    call: &mut Call<'_>,
    cluster: &Cluster,
    (stream, name): (&str, &str),
) -> Outcome<ConsumerSteppedDown> {
    let owner = find(call.api.cluster(), call.admit()?, stream)?;
    let found =
        call.read_stream(&owner, |stream| Some(is_replicated(stream.consumer(name)?.config(), stream.config())))?;
    if found.ok_or_else(|| ErrorCode::ConsumerNotFound.error())? {
        step_down(call, cluster, &owner)?;
    }
    Ok(ConsumerSteppedDown::DONE.into())
}

fn step_down(call: &mut Call<'_>, cluster: &Cluster, owner: &StreamOwner) -> Result<(), ApiError> {
    let metadata = cluster.metadata();
    let record = metadata.find(owner.account().name(), owner.name()).ok_or_else(not_found)?;
    let placement = || call.decode_optional().map(|StepDownRequest { placement }| placement);
    let Some(successors) = successors(cluster, &metadata, record, placement)? else { return Ok(()) };
    let begun = owner.command(call.batch, |runner, shell| runner.step_down(&successors, shell));
    begun.unwrap_or(Err(Refusal::NoSuccessor)).map(drop).map_err(|refusal| call.envelope.state.step_down_error(refusal))
}

/// `STREAM.PEER.REMOVE` and `STREAM.PEER.EVACUATE`; `request` takes account, stream and peer.
pub(in crate::api) fn move_peer<T: ResponseBody + Send + 'static>(
    call: &mut Call<'_>,
    cluster: &Cluster,
    name: &str,
    body: T,
    request: fn(String, String, String) -> Request,
) -> Option<Answer> {
    Answer::unless_deferred::<T>(call.admit().and_then(|account| {
        call.check_not_empty()?;
        let RemovePeerRequest { peer } = call.decode()?;
        if peer.is_empty() {
            return Err(ErrorCode::BadRequest.error());
        }
        call.submit_plainly(cluster, request(account.name().to_owned(), name.to_owned(), peer), body);
        Ok(())
    }))
}

/// `ACCOUNT.STREAM.MOVE`. The caller has checked that the requester may act for `account`.
pub(in crate::api) fn move_stream(
    call: &mut Call<'_>,
    cluster: &Cluster,
    account: &str,
    stream: &str,
) -> Option<Answer> {
    if matches!(call.stage(), Stage::Done { .. }) {
        let account = call.api.account(account).ok_or_else(not_found);
        return Some(Answer::of(account.and_then(|account| updated(call, &account, stream))));
    }
    Answer::unless_deferred::<StreamUpdated>(call.check_level().and_then(|()| {
        let request: StreamMoveRequest = call.decode()?;
        check_known(call, cluster, account)?;
        let request = Request::Move { account: account.to_owned(), stream: stream.to_owned(), request };
        call.submit_in_stages::<StreamUpdated>(cluster, request);
        Ok(())
    }))
}

/// `STREAM.PEER.PLAN`.
pub(in crate::api) fn plan_peer(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Result<(), ApiError> {
    let account = call.admit()?.name().to_owned();
    let stream = name.to_owned();
    let request = match call.decode()? {
        PlanRequest { update: Some(update), .. } => {
            let update = planned_update(call, cluster, name, update)?;
            super::streams::with_current_usage(call, cluster, update, respond_with_plan);
            return Ok(());
        }
        PlanRequest { peer, evacuate: true, .. } => Request::EvacuatePeer { account, stream, peer },
        PlanRequest { peer, evacuate: false, .. } => Request::RemovePeer { account, stream, peer },
    };
    respond_with_plan(call, cluster, request);
    Ok(())
}

fn planned_update(
    call: &mut Call<'_>,
    cluster: &Cluster,
    name: &str,
    update: PlannedUpdate,
) -> Result<Box<jetstream_meta::StreamRequest>, ApiError> {
    let account = call.account()?;
    let metadata = cluster.metadata();
    let old = &metadata.find(account.name(), name).ok_or_else(not_found)?.config;
    let PlannedUpdate { num_replicas, placement, max_bytes, stored_bytes } = update;
    account.check_scaling(old, num_replicas.max(1), stored_bytes)?;
    let config = StreamConfig { num_replicas, placement, max_bytes, ..(**old).clone() };
    let mut request = call.stream_request(account, name, StreamConfigRequest { config, pedantic: false });
    request.stored_bytes = stored_bytes;
    Ok(request)
}

/// `SERVER.PLAN`.
fn plan_server(call: &mut Call<'_>, cluster: &Cluster) -> Result<(), ApiError> {
    let PlanRequest { peer, evacuate, .. } = call.decode()?;
    let server = ServerRemoveRequest { peer, peer_id: String::new() };
    respond_with_plan(
        call,
        cluster,
        if evacuate { Request::EvacuateServer(server) } else { Request::RemoveServer(server) },
    );
    Ok(())
}

fn respond_with_plan(call: &mut Call<'_>, cluster: &Cluster, request: Request) {
    let deferred = call.defer();
    let done = move |response: Result<Done, ApiError>, batch: &mut Batch| {
        deferred.send(batch, Answer::of(response.map(|done| done.plan.into())));
    };
    cluster.preview(request, call.batch, Box::new(done));
}

/// `STREAM.CANCEL_MOVE` and `ACCOUNT.STREAM.CANCEL_MOVE`. The caller has checked that the requester may act for `account`.
pub(in crate::api) fn cancel_move(
    call: &mut Call<'_>,
    cluster: &Cluster,
    account: &str,
    stream: &str,
) -> Option<Answer> {
    let checked = call.check_level().and_then(|()| check_known(call, cluster, account));
    let request = checked.map(|()| Request::CancelMove { account: account.to_owned(), stream: stream.to_owned() });
    submit(call, cluster, request, StreamMoveCancelled::DONE)
}

/// In operator mode, an account with streams need not be loaded on this server.
fn check_known(call: &Call<'_>, cluster: &Cluster, account: &str) -> Result<(), ApiError> {
    let is_known = call.api.has_account(account) || cluster.metadata().streams_of(account).next().is_some();
    if is_known { Ok(()) } else { Err(ErrorCode::NoAccount.error()) }
}

/// `STREAM.RESCUE`.
pub(in crate::api) fn rescue_stream(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Result<(), ApiError> {
    let account = call.admit()?.name().to_owned();
    let StreamRescueRequest { dry_run } = call.decode_optional()?;
    let request = Request::RescueStream { account, stream: name.to_owned() };
    let deferred = call.defer();
    let done = Box::new(move |response: Result<Done, ApiError>, batch: &mut Batch| {
        let rescued = response.map(|done| {
            let missing = done.plan.missing;
            let servers_with_data = done.plan.steps.into_iter().flat_map(|step| step.from);
            let remaining = servers_with_data.filter(|server| !missing.contains(server)).collect();
            StreamRescued { missing, remaining }.into()
        });
        deferred.send(batch, Answer::of(rescued));
    });
    if dry_run {
        cluster.preview(request, call.batch, done);
    } else {
        cluster.submit(request, call.batch, done);
    }
    Ok(())
}

/// The requests of the system account about the meta group and its servers.
pub(in crate::api) fn system(call: &mut Call<'_>, cluster: &Cluster, verb: SystemVerb) -> Option<Answer> {
    let level = call.check_level();
    let server =
        level.clone().and_then(|()| call.check_not_empty()).and_then(|()| call.decode::<ServerRemoveRequest>());
    match verb {
        SystemVerb::MetaLeaderStepDown => {
            let request = level.and_then(|()| call.decode_optional::<StepDownRequest>());
            submit(call, cluster, request.map(|request| Request::StepDown(request.placement)), MetaSteppedDown::DONE)
        }
        SystemVerb::ServerRemove => submit(call, cluster, server.map(Request::RemoveServer), ServerRemoved::DONE),
        SystemVerb::ServerEvacuate => submit(call, cluster, server.map(Request::EvacuateServer), ServerEvacuated::DONE),
        SystemVerb::ServerPlan => Answer::unless_deferred::<Plan>(level.and_then(|()| plan_server(call, cluster))),
        SystemVerb::MetaBootstrap => {
            submit(call, cluster, level.map(|()| Request::Bootstrap), MetaBootstrapped { success: true })
        }
        SystemVerb::MetaUpgrade => {
            let request = level.and_then(|()| call.decode::<MetaUpgradeRequest>()).and_then(|request| {
                let wanted = u8::try_from(request.level).ok().filter(|level| *level > 0);
                wanted.map(|wanted| Request::Upgrade(level::Level(wanted))).ok_or_else(|| ErrorCode::BadRequest.error())
            });
            submit(call, cluster, request, MetaUpgraded { success: true })
        }
        SystemVerb::Orphan(verb) => crate::api::orphans::answer(call, verb),
        SystemVerb::MetaRescue => {
            level.and_then(|()| rescue_meta(call, cluster)).err().map(|error| refuse_rescue(call.api, error))
        }
    }
}

fn submit<T>(call: &mut Call<'_>, cluster: &Cluster, request: Result<Request, ApiError>, body: T) -> Option<Answer>
where
    T: ResponseBody + Send + 'static,
{
    Answer::unless_deferred::<T>(request.map(|request| call.submit_plainly(cluster, request, body)))
}

/// `META.RESCUE`. The servers that remain begin a new meta group, so `quorum_needed` must not exceed their number.
fn rescue_meta(call: &mut Call<'_>, cluster: &Cluster) -> Result<(), ApiError> {
    call.check_not_empty()?;
    let MetaRescueRequest { quorum_needed } = call.decode()?;
    // The metadata does not list servers with new disks, and is empty until this server knows that it is current.
    let remaining = 1 + cluster.node().servers().iter().filter(|server| server.is_linked).count() as u64;
    let voters = cluster.metadata().servers().filter(|server| server.is_voter).count() as u64;
    if !(1..=remaining).contains(&u64::try_from(quorum_needed).unwrap_or(0)) {
        return Err(ErrorCode::ClusterRescue.because(format!("quorum_needed must be between 1 and {remaining}")));
    }
    let prev_quorum = voters / 2 + 1;
    let new_quorum = remaining.min(5) / 2 + 1;
    let api = Arc::clone(call.api);
    let system = Arc::clone(call.state());
    let deferred = call.defer();
    let done = move |response: Result<Done, ApiError>, batch: &mut Batch| {
        if let Err(error) = response {
            return deferred.send(batch, refuse_rescue(&api, error));
        }
        let (of, cluster) = this_server(&api.context());
        let body = MetaRescued { server: of.server.clone(), server_id: of.server_id.clone(), prev_quorum, new_quorum };
        api.advise(batch, &system, Event::MetaRescue { of, prev_quorum, new_quorum, cluster, domain: api.domain() });
        deferred.send(batch, Answer::of(Ok(body.into())));
    };
    call.submit_within_share(cluster, Request::RescueMeta, Box::new(done));
    Ok(())
}

/// Every server responds to `META.RESCUE`, so an error names the one that sends it.
fn refuse_rescue(api: &Api, error: ApiError) -> Answer {
    let (of, _) = this_server(&api.context());
    let body = MetaRescued { server: of.server, server_id: of.server_id, ..MetaRescued::default() };
    Answer::refusal(MetaRescued::TYPE, error, body)
}
