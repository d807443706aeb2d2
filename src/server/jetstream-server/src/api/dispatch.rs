//! From a subject to the function that answers.

use std::sync::Arc;

use jetstream_api::ErrorCode;
use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb, StreamVerb, SystemVerb, strip_domain};
use jetstream_api::for_account::ForAccount;
use jetstream_api::leftovers::Leftovers;
use jetstream_api::plan::Plan;
use jetstream_api::recovery::{StreamHashed, StreamRescued};
use jetstream_api::response::{
    AccountInfoGiven, AccountPurged, ConsumerPeerEvacuated, ConsumerPeerRemoved, ConsumerSteppedDown, ResponseBody,
    StreamCreated, StreamList, StreamMoveCancelled, StreamPeerEvacuated, StreamPeerRemoved, StreamSteppedDown,
};
use jetstream_meta::Request;
use jetstream_node::creation_failure;
use server_core::{Batch, InternalMessage};

use super::answer::{Answer, Noted};
use super::call::{Api, Call};
use super::cluster::envelope::Stage;
use super::cluster::{lists, members, streams};
use super::creations::{Creations, Waiting};
use super::{
    account, consumer, consumer_create, for_account, message, orphans, restore, snapshot, stream, stream_changes,
    stream_list, undelete, unknown,
};
use crate::account::JsAccount;
use crate::cluster::Cluster;

impl Api {
    /// Answers a request. `account` is that of the message, if it has JetStream. What was touched is still to be flushed.
    pub(super) fn handle(
        self: &Arc<Self>,
        batch: &mut Batch,
        account: Option<&Arc<JsAccount>>,
        message: InternalMessage,
        creations: &mut Creations,
    ) {
        let mut message = message;
        if let Some(subject) = strip_domain(&message.subject, &self.domain_name()) {
            message.subject = subject;
        }
        let message = Arc::new(message);
        let subject = message.subject.clone();
        let other = for_account::read(&self.context(), &message.as_delivery());
        let served = other.and_then(|other| self.account(other.account));
        let mut call = Call::new(self, batch, served.as_ref().or(account), &message);
        let request = ApiRequest::parse(&subject);
        let failure = request.as_ref().and_then(creation_failure);
        let mut answer = match request {
            Some(request) if self.is_system(&message.account) => answer_system(&mut call, request),
            Some(request) => answer(&mut call, request),
            None if self.is_system(&message.account) => match (other, other.and_then(|other| other.request)) {
                (_, Some(request)) if served.is_some() => answer(&mut call, request),
                (Some(other), _) => Some(refuse_for_account(self, other)),
                (None, _) => Some(not_for_system()),
            },
            None => unknown::answer(&message),
        };
        if let Some(deletion) = call.after_removals {
            creations.push_deletion(deletion);
        }
        if let Some(answer) = &mut answer {
            answer.waits_for = call.changed;
        }
        match (answer, failure) {
            (Some(answer), Some(failure)) if !creations.is_empty() || self.context().journal.has_uncommitted() => {
                creations.push(Waiting { account: account.cloned(), message, answer, failure });
            }
            (Some(answer), _) => self.send(batch, account, &message, answer),
            (None, _) => {}
        }
    }
}

/// Returns the response to a request for another account if it is not allowed, or that account is not open on this server.
fn refuse_for_account(api: &Api, other: ForAccount<'_>) -> Answer {
    let error = match api.cluster() {
        _ if other.request.is_none() => ForAccount::refusal(),
        // In operator mode, a server loads an account when it first needs it. This error repeats the request.
        Some(cluster) if cluster.metadata().streams_of(other.account).next().is_some() => {
            if !api.has_account(other.account) {
                cluster.load_account(other.account);
            }
            ErrorCode::ClusterNotAvail.error()
        }
        _ if !api.context().is_recovered() => ErrorCode::ClusterNotAvail.error(),
        _ => ErrorCode::NoAccount.error(),
    };
    Answer { error: Some(error.clone()), ..Answer::system_refusal(error) }
}

fn not_for_system() -> Answer {
    Answer::system_refusal(ErrorCode::NotEnabledForAccount.error())
}

/// The system account has no streams; it asks about accounts and about the meta group, which a single server has not.
fn answer_system(call: &mut Call<'_>, request: ApiRequest<'_>) -> Option<Answer> {
    let cluster = call.api.cluster();
    match request {
        ApiRequest::AccountInfo => Some(Answer::of(account::info(call)).noted(Noted::Granted)),
        ApiRequest::AccountPurge(name) => match cluster {
            Some(cluster) => Answer::unless_deferred::<AccountPurged>(streams::purge_account(call, cluster, name)),
            None => Some(Answer::of(account::purge(call, name))),
        },
        ApiRequest::System(SystemVerb::Orphan(verb)) => orphans::answer(call, verb),
        ApiRequest::System(verb) => members::system(call, cluster?, verb),
        ApiRequest::AccountStreamMove(of, stream) => members::move_stream(call, cluster?, of, stream),
        ApiRequest::AccountStreamCancelMove(of, stream) => members::cancel_move(call, cluster?, of, stream),
        ApiRequest::StreamNames
        | ApiRequest::StreamList
        | ApiRequest::DeletedStreams
        | ApiRequest::Stream(..)
        | ApiRequest::ConsumerNames(_)
        | ApiRequest::ConsumerList(_)
        | ApiRequest::ConsumerCreate(_)
        | ApiRequest::Consumer(..)
        | ApiRequest::DirectGet(_)
        | ApiRequest::DirectGetLast(..) => Some(not_for_system()),
    }
}

fn answer(call: &mut Call<'_>, request: ApiRequest<'_>) -> Option<Answer> {
    let cluster = call.api.cluster();
    let own = call.state().name.as_str();
    match (request, cluster) {
        // That an account has no JetStream counts as an answer.
        (ApiRequest::AccountInfo, None) => Some(Answer::of(account::info(call))),
        (ApiRequest::AccountInfo, Some(cluster)) => {
            Answer::unless_deferred::<AccountInfoGiven>(lists::account_info(call, cluster))
        }
        (ApiRequest::StreamNames, None) => Some(Answer::of(stream_list::names(call))),
        (ApiRequest::StreamNames, Some(cluster)) => Some(Answer::of(lists::names(call, cluster))),
        (ApiRequest::StreamList, None) => Some(Answer::of(stream_list::list(call))),
        (ApiRequest::StreamList, Some(cluster)) => Answer::unless_deferred::<StreamList>(lists::list(call, cluster)),
        (ApiRequest::DeletedStreams, _) => Answer::unless_deferred::<Leftovers>(undelete::list(call)),
        (ApiRequest::Stream(verb, name), None) => answer_stream(call, verb, name),
        (ApiRequest::Stream(verb, name), Some(cluster)) => answer_stream_in(cluster, call, verb, name),
        (ApiRequest::ConsumerNames(stream), _) => Some(Answer::of(consumer::names(call, stream))),
        (ApiRequest::ConsumerList(stream), _) => Some(Answer::of(consumer::list(call, stream))),
        (ApiRequest::ConsumerCreate(subject), _) => Some(Answer::of(consumer_create::create(call, subject))),
        (ApiRequest::Consumer(verb, stream, name), _) => answer_consumer(call, verb, (stream, name)),
        (ApiRequest::DirectGet(_) | ApiRequest::DirectGetLast(..), _) => pass_to_stream(call),
        // An account may move its own streams.
        (ApiRequest::AccountStreamMove(of, stream), Some(cluster)) if of == own => {
            members::move_stream(call, cluster, of, stream)
        }
        (ApiRequest::AccountStreamCancelMove(of, stream), Some(cluster)) if of == own => {
            members::cancel_move(call, cluster, of, stream)
        }
        (ApiRequest::System(_) | ApiRequest::AccountPurge(_), _)
        | (ApiRequest::AccountStreamMove(..) | ApiRequest::AccountStreamCancelMove(..), _) => None,
    }
}

/// A pull request or direct get that no stream has taken at once. In a cluster, it may have waited for a leader here.
fn pass_to_stream(call: &mut Call<'_>) -> Option<Answer> {
    let has_waited = call.api.cluster().is_some() && call.stage() != Stage::Overdue;
    let account = call.account().ok().filter(|_| has_waited);
    if account.is_some_and(|account| account.take_traffic(call.batch, &call.message.as_delivery())) {
        return None;
    }
    unknown::no_responders(call.message)
}

fn answer_stream(call: &mut Call<'_>, verb: StreamVerb, name: &str) -> Option<Answer> {
    match verb {
        StreamVerb::Create => {
            stream_changes::finish_for(call, name);
            Some(Answer::of(stream::create(call, name)))
        }
        StreamVerb::Update => stream_changes::update(call, name),
        StreamVerb::Info => Some(stream::info(call, name)),
        StreamVerb::Delete => stream_changes::delete(call, name),
        StreamVerb::Purge => stream::purge(call, name),
        StreamVerb::Snapshot => snapshot::begin(call, name),
        StreamVerb::Restore => restore::begin(call, name),
        StreamVerb::Undelete => Answer::unless_deferred::<StreamCreated>(undelete::begin(call, name)),
        StreamVerb::MsgGet => Some(message::get(call, name)),
        StreamVerb::MsgDelete => Some(message::delete(call, name)),
        StreamVerb::LeaderStepDown => refuse::<StreamSteppedDown>(ErrorCode::ClusterRequired),
        StreamVerb::PeerRemove => refuse::<StreamPeerRemoved>(ErrorCode::ClusterRequired),
        StreamVerb::PeerEvacuate => refuse::<StreamPeerEvacuated>(ErrorCode::ClusterRequired),
        StreamVerb::CancelMove => refuse::<StreamMoveCancelled>(ErrorCode::ClusterRequired),
        StreamVerb::PeerPlan => refuse::<Plan>(ErrorCode::ClusterRequired),
        StreamVerb::Rescue => refuse::<StreamRescued>(ErrorCode::ClusterRequired),
        StreamVerb::Hash => refuse::<StreamHashed>(ErrorCode::ClusterRequired),
    }
}

fn answer_stream_in(cluster: &Cluster, call: &mut Call<'_>, verb: StreamVerb, name: &str) -> Option<Answer> {
    match verb {
        StreamVerb::Create => streams::create(call, cluster, name),
        StreamVerb::Update => streams::update(call, cluster, name),
        StreamVerb::Delete => streams::delete(call, cluster, name),
        StreamVerb::LeaderStepDown => Some(Answer::of(members::step_down_stream(call, cluster, name))),
        StreamVerb::PeerRemove => {
            let request = |account, stream, peer| Request::RemovePeer { account, stream, peer };
            members::move_peer(call, cluster, name, StreamPeerRemoved::DONE, request)
        }
        StreamVerb::PeerEvacuate => {
            let request = |account, stream, peer| Request::EvacuatePeer { account, stream, peer };
            members::move_peer(call, cluster, name, StreamPeerEvacuated::DONE, request)
        }
        StreamVerb::CancelMove => match call.admit() {
            Ok(account) => members::cancel_move(call, cluster, account.name(), name),
            Err(error) => Some(Answer::of::<StreamMoveCancelled>(Err(error))),
        },
        StreamVerb::PeerPlan => Answer::unless_deferred::<Plan>(members::plan_peer(call, cluster, name)),
        StreamVerb::Rescue => Answer::unless_deferred::<StreamRescued>(members::rescue_stream(call, cluster, name)),
        StreamVerb::Info
        | StreamVerb::Purge
        | StreamVerb::Snapshot
        | StreamVerb::Restore
        | StreamVerb::Undelete
        | StreamVerb::MsgGet
        | StreamVerb::MsgDelete => answer_stream(call, verb, name),
        StreamVerb::Hash => Some(Answer::of(super::cluster::hash::hash(call, name)).noted(Noted::Silently)),
    }
}

fn answer_consumer(call: &mut Call<'_>, verb: ConsumerVerb, names: (&str, &str)) -> Option<Answer> {
    let cluster = call.api.cluster();
    // A consumer has no replicas apart from those of its stream.
    let no_peers = if cluster.is_some() { ErrorCode::ClusterUnSupportFeature } else { ErrorCode::ClusterRequired };
    match verb {
        ConsumerVerb::Info => Some(Answer::of(consumer::info(call, names))),
        ConsumerVerb::Pending => Some(Answer::of(consumer::pending(call, names))),
        ConsumerVerb::Delete => consumer::delete(call, names),
        ConsumerVerb::Pause => Some(Answer::of(consumer::pause(call, names))),
        ConsumerVerb::Unpin => Some(Answer::of(consumer::unpin(call, names))),
        ConsumerVerb::Reset => Some(consumer::reset(call, names)),
        ConsumerVerb::MsgNext => pass_to_stream(call),
        ConsumerVerb::LeaderStepDown => match cluster {
            Some(cluster) => Some(Answer::of(members::step_down_consumer(call, cluster, names))),
            None => refuse::<ConsumerSteppedDown>(ErrorCode::ClusterRequired),
        },
        ConsumerVerb::PeerRemove => refuse::<ConsumerPeerRemoved>(no_peers),
        ConsumerVerb::PeerEvacuate => refuse::<ConsumerPeerEvacuated>(no_peers),
    }
}

fn refuse<T: ResponseBody>(code: ErrorCode) -> Option<Answer> {
    Answer::unless_deferred::<T>(Err(code.error()))
}
