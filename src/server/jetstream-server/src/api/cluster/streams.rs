//! The requests that create, update and delete streams through the meta group.
//!
//! A handler is called once for each [`Stage`] of its request, each time on the server that the stage needs.

use std::sync::Arc;

use jetstream_api::advisory::Action;
use jetstream_api::request::{StreamConfigRequest, check_empty};
use jetstream_api::response::{AccountPurged, ResponseBody, StreamCreated, StreamDeleted, StreamUpdated};
use jetstream_api::{ApiError, ErrorCode, StreamInfo};
use jetstream_meta::{Done, Request, StreamRequest};
use jetstream_node::{UpdateCheck, UpdateStep, not_leading};
use monitor_api::Change;
use server_core::Batch;

use super::envelope::Stage;
use super::survey::Question;
use crate::account::JsAccount;
use crate::api::answer::{Answer, Outcome};
use crate::api::call::{Call, Deferred};
use crate::api::changes::{Changed, Requester};
use crate::api::stream;
use crate::cluster::Cluster;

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
        self.submit_within_share(cluster, request, Box::new(done));
    }

    /// The same for a request whose response is always `body`.
    pub(super) fn submit_plainly<T>(&mut self, cluster: &Cluster, request: Request, body: T)
    where
        T: ResponseBody + Send + 'static,
    {
        self.submit::<T>(cluster, request, |deferred, _, batch| deferred.send(batch, Answer::of(Ok(body.into()))));
    }

    /// The same for a request that continues on a server of its stream, see [`jetstream_node::Submission`].
    pub(in crate::api) fn submit_in_stages<T: ResponseBody>(&mut self, cluster: &Cluster, mut request: Request) {
        let deferred = self.defer();
        let mut state = self.envelope.state;
        let submission = state.submit(&mut request, cluster, &cluster.metadata(), self.batch.now.wall);
        // Only this server knows both configurations of an update.
        let old = if let Request::Update(it) = &request {
            cluster.metadata().find(&it.account, &it.name).cloned()
        } else {
            None
        };
        let (context, message) = (self.api.context(), Arc::clone(self.message));
        let done = move |response: Result<Done, ApiError>, batch: &mut Batch| match response {
            Ok(done) => {
                if let Some((old, new)) = old.zip(done.streams.first().cloned()) {
                    context.requests.complete(move |api, _| {
                        Requester::of(api, &message, &new.account).record_update(api, &old.config, &new.config);
                    });
                }
                deferred.pass_on(batch, submission.next(&done));
            }
            Err(error) if state.is_repeated_after(&error) => deferred.hold(state),
            Err(error) => deferred.send(batch, Answer::of::<T>(Err(error))),
        };
        self.submit_within_share(cluster, request, Box::new(done));
    }

    pub(super) fn submit_within_share(
        &mut self,
        cluster: &Cluster,
        request: Request,
        done: crate::cluster::Completion,
    ) {
        let Some(share) = self.api.submitted.take(&self.message.account.name, 1) else {
            return done(Err(jetstream_api::ErrorCode::ClusterNotAvail.error()), self.batch);
        };
        let done = move |response, batch: &mut Batch| {
            drop(share);
            done(response, batch);
        };
        cluster.submit(request, self.batch, Box::new(done));
    }

    /// What the meta group needs to create, update or restore a stream.
    pub(in crate::api) fn stream_request(
        &self,
        account: &JsAccount,
        name: &str,
        body: StreamConfigRequest,
    ) -> Box<StreamRequest> {
        let policy = account.policy();
        let account = account.name().to_owned();
        let name = name.to_owned();
        let client_cluster = self.envelope.cluster.clone();
        let stored_bytes = self.envelope.state.stored_bytes();
        Box::new(StreamRequest {
            account,
            policy,
            name,
            body,
            client_cluster,
            stored_bytes,
            usage: Default::default(),
            stored_on: None,
            attempt: None,
        })
    }
}

/// `STREAM.CREATE`.
pub(in crate::api) fn create(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Option<Answer> {
    if let Stage::Done { is_changed } = call.stage() {
        let created =
            call.account().and_then(|account| stream::created(call, &stream::find(call.api.cluster(), account, name)?));
        if is_changed && created.is_ok() {
            stream::announce_created(call, name);
        }
        return Some(Answer::of(created.map(|created| StreamCreated { did_create: is_changed, ..created }.into())));
    }
    Answer::unless_deferred::<StreamCreated>(call.admit().and_then(|account| {
        let body = StreamConfigRequest::decode(call.body(), call.strictness())?;
        let request = Request::Create(call.stream_request(account, name, body));
        call.submit_in_stages::<StreamCreated>(cluster, request);
        Ok(())
    }))
}

/// `STREAM.UPDATE`.
pub(in crate::api) fn update(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Option<Answer> {
    if matches!(call.stage(), Stage::Done { .. }) {
        return Some(Answer::of(call.account().and_then(|account| updated(call, account, name))));
    }
    Answer::unless_deferred::<StreamUpdated>(begin_update(call, cluster, name))
}

fn begin_update(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Result<(), ApiError> {
    let account = call.admit()?;
    let body = StreamConfigRequest::decode(call.body(), call.strictness())?;
    let metadata = cluster.metadata();
    let old = metadata.find(account.name(), name);
    match call.envelope.state.plan_update(cluster, old.map(Arc::as_ref), &body.config) {
        UpdateStep::PassOn(state) => call.defer().pass_on(call.batch, state),
        UpdateStep::Check => {
            let owner = stream::find(call.api.cluster(), account, name)?;
            let check = owner.query(call.batch, |runner, shell| UpdateCheck::begin(runner, &body.config, shell));
            let check = check.ok_or_else(not_leading)??;
            account.check_scaling(&owner.config(), body.config.num_replicas.max(1), check.stored_bytes)?;
            let state = check.finish(&account.context().directory, (account.name(), name))?;
            call.defer().pass_on(call.batch, state);
        }
        UpdateStep::Submit => {
            if let Some(old) = old {
                account.admit_scaling(old, body.config.num_replicas.max(1), call.envelope.state.stored_bytes())?;
            }
            let request = call.stream_request(account, name, body);
            with_current_usage(call, cluster, request, |call, cluster, request| {
                call.submit_in_stages::<StreamUpdated>(cluster, request);
            });
        }
    }
    Ok(())
}

/// Asks the servers what they hold if an update needs room for new replicas, and then passes the update to `submit`.
///
/// Their server heartbeats are not enough. A script may fill streams and scale them before the next one arrives. The update waits
/// only until that is due. If it waited for a server that has just crashed, it would be made seconds later, and undo later updates.
pub(super) fn with_current_usage(
    call: &mut Call<'_>,
    cluster: &Cluster,
    mut update: Box<StreamRequest>,
    submit: fn(&mut Call<'_>, &Cluster, Request),
) {
    let metadata = cluster.metadata();
    let Some(old) = metadata.find(&update.account, &update.name).filter(|_| update.stored_bytes > 0) else {
        return submit(call, cluster, Request::Update(update));
    };
    let wanted_cluster = match &update.body.config.placement {
        Some(placement) if !placement.cluster.is_empty() => placement.cluster.as_str(),
        Some(_) | None => &*old.cluster,
    };
    let question = Question { account: update.account.clone(), wants_usage: true, ..Question::default() };
    let servers = metadata.servers().filter(|it| it.info.cluster == wanted_cluster && cluster.node().is_live(it.id));
    let questions = servers.map(|server| (server.id, question.clone())).collect();
    let deferred = call.defer();
    call.api.survey(cluster, call.batch, questions, raft_group::HEARTBEAT_INTERVAL, move |findings, batch| {
        update.usage = findings.usage;
        deferred.resume(batch, |call| {
            let api = call.api;
            submit(call, api.cluster()?, Request::Update(update));
            None
        });
    });
}

/// The response of a stream's leader to a change that the meta group has made.
pub(super) fn updated(call: &mut Call<'_>, account: &JsAccount, name: &str) -> Outcome<StreamUpdated> {
    let info = stream::described(call, &stream::find(call.api.cluster(), account, name)?)?;
    call.api.announce_stream(call.batch, account.state(), name, Action::Modify);
    Ok(StreamUpdated { info: Some(StreamInfo { domain: String::new(), ..info }) }.into())
}

/// `STREAM.DELETE`.
pub(in crate::api) fn delete(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Option<Answer> {
    if let Some(stream) = call.envelope.state.deleted_stream() {
        if let Some(owner) = cluster.owner(stream) {
            owner.retire();
        }
        call.record(call.state().name.as_str(), Changed::stream(Change::StreamDeleted, "deleted", name));
        call.api.announce_stream(call.batch, call.state(), name, Action::Delete);
        return Some(Answer::of(Ok(StreamDeleted::DONE.into())));
    }
    Answer::unless_deferred::<StreamDeleted>(call.admit().and_then(|account| {
        check_empty(call.body())?;
        let request = Request::Delete { account: account.name().to_owned(), stream: name.to_owned(), attempt: None };
        call.submit_in_stages::<StreamDeleted>(cluster, request);
        Ok(())
    }))
}

/// `ACCOUNT.PURGE`.
pub(in crate::api) fn purge_account(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Result<(), ApiError> {
    call.check_level()?;
    if name.contains(['\\', '/']) {
        return Err(ErrorCode::StreamGeneral.because("account name can not contain path separators"));
    }
    let api = Arc::clone(call.api);
    let name = name.to_owned();
    let requester = Requester::of(call.api, call.message, &name);
    let who = requester.text();
    call.submit::<AccountPurged>(
        cluster,
        Request::PurgeAccount { account: name.clone() },
        move |deferred, done, batch| {
            tracing::info!("Purge request for account {name} (streams: {}) by {who}", done.streams.len());
            for record in &done.streams {
                requester.record(&api, Changed::stream(Change::StreamDeleted, "deleted", record.name()));
            }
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
