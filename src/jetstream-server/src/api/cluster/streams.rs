//! The requests that create, update and delete streams through the meta group.
//!
//! A handler is called once for each [`Stage`] of its request, each time on the server that the stage needs.

use std::sync::Arc;

use jetstream_api::advisory::Action;
use jetstream_api::request::{StreamConfigRequest, check_empty};
use jetstream_api::response::{AccountPurged, ResponseBody, StreamCreated, StreamDeleted, StreamUpdated};
use jetstream_api::{ApiError, ErrorCode, StreamConfig, StreamInfo, changes_consumer_limits};
use jetstream_meta::{Done, Request, StreamRecord, StreamRequest};
use jetstream_node::ClusterView;
use jetstream_replica::can_replicate;
use raft_group::StreamId;
use server_core::Batch;

use super::envelope::Stage;
use crate::account::JsAccount;
use crate::api::answer::{Answer, Outcome};
use crate::api::call::{Call, Deferred};
use crate::api::stream;
use crate::cluster::Cluster;
use crate::stream_owner::StreamOwner;

impl Call<'_> {
    /// Submits a request to the meta group. `finish` runs on the meta group's thread if it succeeds; an error is the response,
    /// of type `T`.
    pub(in crate::api) fn submit<T: ResponseBody>(
        &mut self,
        cluster: &Cluster,
        request: Request,
        finish: impl FnOnce(Deferred, Done, &mut Batch) + Send + 'static,
    ) {
        let deferred = self.defer();
        let done = move |response: Result<Done, ApiError>, batch: &mut Batch| match response {
            Ok(done) => finish(deferred, done, batch),
            Err(error) => deferred.send(batch, Answer::of::<T>(Err(error))),
        };
        cluster.submit(request, self.batch, Box::new(done));
    }

    /// The same for a request whose response is always `body`.
    pub(super) fn submit_plainly<T>(&mut self, cluster: &Cluster, request: Request, body: T)
    where
        T: ResponseBody + Send + 'static,
    {
        self.submit::<T>(cluster, request, |deferred, _, batch| deferred.send(batch, Answer::of(Ok(body.into()))));
    }

    /// The same for a request whose response describes the stream, and so comes from the stream's leader.
    pub(super) fn submit_for_leader<T: ResponseBody>(&mut self, cluster: &Cluster, request: Request) {
        self.submit::<T>(cluster, request, |deferred, done, batch| {
            deferred.pass_on(batch, Stage::Done { is_changed: done.is_changed });
        });
    }

    /// What the meta group needs to create, update or restore a stream.
    pub(in crate::api) fn stream_request(
        &self,
        account: &JsAccount,
        name: &str,
        body: StreamConfigRequest,
    ) -> Box<StreamRequest> {
        let (account, policy, name) = (account.name().to_owned(), account.policy(), name.to_owned());
        let (client_cluster, stored_bytes) = (self.envelope.cluster.clone(), self.envelope.stored_bytes);
        Box::new(StreamRequest { account, policy, name, body, client_cluster, stored_bytes })
    }
}

/// `STREAM.CREATE`.
pub(in crate::api) fn create(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Option<Answer> {
    if let Stage::Done { is_changed } = call.envelope.stage {
        let created =
            call.account().and_then(|account| stream::created(call, &stream::find(call.api.cluster(), account, name)?));
        if is_changed && created.is_ok() {
            call.api.announce_stream(call.batch, call.state(), name, Action::Create);
        }
        return Some(Answer::of(created.map(|created| StreamCreated { did_create: is_changed, ..created }.into())));
    }
    Answer::unless_deferred::<StreamCreated>(call.admit().and_then(|account| {
        let body = StreamConfigRequest::decode(call.body(), call.strictness())?;
        let request = Request::Create(call.stream_request(account, name, body));
        call.submit_for_leader::<StreamCreated>(cluster, request);
        Ok(())
    }))
}

/// `STREAM.UPDATE`.
pub(in crate::api) fn update(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Option<Answer> {
    if matches!(call.envelope.stage, Stage::Done { .. }) {
        return Some(Answer::of(call.account().and_then(|account| updated(call, account, name))));
    }
    Answer::unless_deferred::<StreamUpdated>(begin_update(call, cluster, name))
}

fn begin_update(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Result<(), ApiError> {
    let account = call.admit()?;
    let body = StreamConfigRequest::decode(call.body(), call.strictness())?;
    let metadata = cluster.metadata();
    let old = metadata.find(account.name(), name);
    match call.envelope.stage {
        Stage::New if old.is_some_and(|old| needs_leader(cluster, old, &body.config)) => {
            call.defer().pass_on(call.batch, Stage::ChecksConsumers);
        }
        Stage::ChecksConsumers => {
            let owner = stream::find(call.api.cluster(), account, name)?;
            stream::check_consumers(call, &owner, &body.config)?;
            let stored_bytes = call.read_stream(&owner, jetstream::Stream::held_bytes)?;
            account.check_scaling(&owner.config(), body.config.num_replicas.max(1), stored_bytes)?;
            if changes_servers(&owner.config(), &body.config) {
                check_replicable(&owner, call.batch)?;
            }
            call.defer().pass_on_with_size(call.batch, Stage::Checked, stored_bytes);
        }
        Stage::New
        | Stage::Checked
        | Stage::Done { .. }
        | Stage::Deleted { .. }
        | Stage::Restoring { .. }
        | Stage::Overdue => {
            if let Some(old) = old {
                account.admit_scaling(old, body.config.num_replicas.max(1), call.envelope.stored_bytes)?;
            }
            let request = Request::Update(call.stream_request(account, name, body));
            call.submit_for_leader::<StreamUpdated>(cluster, request);
        }
    }
    Ok(())
}

/// Whether the stream's leader has to check an update first.
///
/// Fewer replicas or other servers may be the way out for a stream without a leader, so such an update does not wait for one.
fn needs_leader(cluster: &Cluster, old: &StreamRecord, new: &StreamConfig) -> bool {
    changes_consumer_limits(&old.config, new)
        || new.num_replicas > old.config.num_replicas
        || (changes_servers(&old.config, new) && cluster.leader_of(old).is_some())
}

fn changes_servers(old: &StreamConfig, new: &StreamConfig) -> bool {
    old.num_replicas != new.num_replicas.max(1) || (new.placement.is_some() && new.placement != old.placement)
}

/// Refuses other servers for a standalone stream with a damaged consumer. Replicas would not have it, nor keep messages for it.
fn check_replicable(owner: &StreamOwner, batch: &mut server_core::Batch) -> Result<(), ApiError> {
    let (account, offline) = (owner.account(), owner.query(batch, |runner, _| runner.local_offline_consumers()));
    let is_lost = |name: &&String| !can_replicate(&account.context().directory, (account.name(), owner.name()), name);
    match offline.iter().flatten().find(is_lost) {
        Some(name) => {
            Err(ErrorCode::StreamUpdate.because(format!("consumer {name} is damaged; repair or delete it first")))
        }
        None => Ok(()),
    }
}

/// The response of a stream's leader to a change that the meta group has made.
pub(super) fn updated(call: &mut Call<'_>, account: &JsAccount, name: &str) -> Outcome<StreamUpdated> {
    let info = stream::described(call, &stream::find(call.api.cluster(), account, name)?)?;
    call.api.announce_stream(call.batch, account.state(), name, Action::Modify);
    Ok(StreamUpdated { info: Some(StreamInfo { domain: String::new(), ..info }) }.into())
}

/// `STREAM.DELETE`.
pub(in crate::api) fn delete(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Option<Answer> {
    if matches!(call.envelope.stage, Stage::Deleted { .. }) {
        call.api.announce_stream(call.batch, call.state(), name, Action::Delete);
        return Some(Answer::of(Ok(StreamDeleted::DONE.into())));
    }
    Answer::unless_deferred::<StreamDeleted>(call.admit().and_then(|account| {
        check_empty(call.body())?;
        let metadata = cluster.metadata();
        let record = metadata.find(account.name(), name);
        // A request is repeated if the meta leader has changed before its outcome was known. If the first attempt has taken effect,
        // the name may belong to a new stream by now, which must stay. A stream that is older than the attempt must go: the
        // first leader had been replaced, and did not know it.
        if let Some((stream, attempted)) = call.envelope.deleting
            && metadata.stream(StreamId(stream)).is_none()
            && record.is_none_or(|record| record.created.nanos() > attempted)
        {
            call.defer().pass_on(call.batch, Stage::Deleted { stream, leader: None });
            return Ok(());
        }
        let leader = record.and_then(|record| cluster.leader_of(record));
        let deleting = record.map(|record| (record.id.0, call.batch.now.wall.nanos()));
        let deferred = call.defer();
        let finish = move |response: Result<Done, ApiError>, batch: &mut Batch| match response {
            Ok(done) => {
                let stream = done.streams.first().map_or(0, |record| record.id.0);
                deferred.pass_on(batch, Stage::Deleted { stream, leader: leader.map(|leader| leader.0) });
            }
            Err(error) => {
                let answer = Answer::of::<StreamDeleted>(Err(error));
                deferred.noting(|envelope| envelope.deleting = deleting).send(batch, answer);
            }
        };
        let request = Request::Delete { account: account.name().to_owned(), stream: name.to_owned() };
        cluster.submit(request, call.batch, Box::new(finish));
        Ok(())
    }))
}

/// `ACCOUNT.PURGE`.
pub(in crate::api) fn purge_account(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Result<(), ApiError> {
    call.check_level()?;
    if name.contains(['\\', '/']) {
        return Err(ErrorCode::StreamGeneral.because("account name can not contain path separators"));
    }
    let (api, name) = (Arc::clone(call.api), name.to_owned());
    call.submit::<AccountPurged>(
        cluster,
        Request::PurgeAccount { account: name.clone() },
        move |deferred, done, batch| {
            tracing::info!("Purge request for account {name} (streams: {})", done.streams.len());
            if let Some(account) = api.account(&name) {
                for record in &done.streams {
                    api.announce_stream(batch, account.state(), record.name(), Action::Delete);
                }
            }
            deferred.send(batch, Answer::of(Ok(AccountPurged { initiated: true }.into())));
        },
    );
    Ok(())
}
