//! Which server responds to a request.
//!
//! Exactly one server receives each request, see [`server_core::SERVER_QUEUE`]. It responds, relays the request, or holds it
//! until there is a leader. So a request is in one place at any time, and gets one response even while servers disagree about
//! a leader.

use std::sync::Arc;
use std::time::Duration;

use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb, StreamVerb, SystemVerb};
use jetstream_api::recovery::StreamHashRequest;
use jetstream_api::{ApiError, ErrorCode};
use jetstream_meta::{ClusterMetadata, Phase, StreamRecord};
use raft_group::{ServerId, StreamId};
use server_core::{Arrival, Batch, InternalDelivery, InternalMessage, relay};

use super::envelope::{Envelope, Stage};
use crate::account::JsAccount;
use crate::api::context::ApiContext;
use crate::cluster::Cluster;
use crate::cluster::leaders::{is_live, leader_of};

/// How long a request waits for a leader. The official clients wait for 5 s.
pub(super) const TIMEOUT: Duration = Duration::from_secs(2);

/// How long a request waits for an election or a new replica if it can also get its response without them.
pub(super) const ELECTION_TIMEOUT: Duration = Duration::from_secs(1);

/// The shortest and the longest pause before a held request is routed again.
const PAUSE_MIN: Duration = Duration::from_millis(1);
const PAUSE_MAX: Duration = Duration::from_millis(40);

/// After so many relays, servers disagree about a leader, and the request waits. A request for a stream that was just created
/// in another cluster needs four.
const HOPS_MAX: u8 = 4;

/// Who responds to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Responder {
    /// Every server can.
    Anyone,
    /// Only this one.
    Server(ServerId),
    /// None at present.
    Nobody,
}

impl From<Option<ServerId>> for Responder {
    fn from(server: Option<ServerId>) -> Self {
        server.map_or(Self::Nobody, Self::Server)
    }
}

/// Returns whether this server responds to a request. If not, the request has been relayed or is held. Never waits.
///
/// `account` is that of the message, if it has JetStream.
pub(crate) fn route(
    context: &ApiContext,
    account: Option<&Arc<JsAccount>>,
    batch: &mut Batch,
    message: &InternalDelivery<'_>,
) -> bool {
    let Some(cluster) = context.cluster() else { return true };
    let request = std::str::from_utf8(message.subject).ok().and_then(ApiRequest::parse);
    let is_traffic = request.is_some_and(is_traffic);
    let envelope = Envelope::read(message);
    let stage = envelope.as_ref().filter(|_| !is_traffic).map_or(Stage::New, |envelope| envelope.stage);
    let (metadata, own) = (cluster.metadata(), cluster.node().id());
    let is_system = account.is_none() && context.published.view().is_system_account(message.account);
    let routing = Routing { cluster, metadata: &metadata, account: account.map(Arc::as_ref), is_system, message };
    let responder = request.map_or(Responder::Anyone, |request| routing.responder(request, stage));
    if message.arrival == Arrival::Copied && routing.keeper_of_copy(responder) != own {
        return false;
    }
    let server = match responder {
        Responder::Anyone => return true,
        Responder::Server(server) if server == own => return true,
        Responder::Server(server) => cluster.node().server(server),
        Responder::Nobody => None,
    };
    let send = |batch: &mut Batch, message: &InternalDelivery<'_>| {
        let to = server.as_ref().map(|server| (server.name.as_str(), server.cluster.as_str()));
        to.is_some_and(|to| relay(batch, &context.published.view(), message, to))
    };
    // Most pull requests and direct gets take one hop, and need no envelope for it.
    if is_traffic && message.arrival != Arrival::Relayed && send(batch, message) {
        return false;
    }
    let mut envelope = envelope.unwrap_or_else(|| Envelope::of(context, message));
    envelope.hops = envelope.hops.saturating_add(1);
    if envelope.hops > HOPS_MAX || !send(batch, &envelope.around(message).as_delivery()) {
        // In operator mode, a server has no interest in an account until it has loaded it.
        if let Some(server) = server.filter(|_| envelope.hops == 1) {
            super::survey::ask_to_load(cluster, server.id, message.account.name.as_str(), batch);
        }
        hold(context, account, message, envelope);
    }
    false
}

/// Routes a request that has reached another stage, or has waited. If this server responds, it joins the queue of requests.
pub(in crate::api) fn route_again(
    context: &ApiContext,
    account: Option<&Arc<JsAccount>>,
    batch: &mut Batch,
    message: &InternalMessage,
) {
    let message = message.as_delivery();
    if route(context, account, batch, &message) {
        context.requests.push(account, &message);
    }
}

/// Routes a request again after a pause. If it has waited too long, or too many wait, it gets an error instead.
pub(in crate::api) fn hold(
    context: &ApiContext,
    account: Option<&Arc<JsAccount>>,
    message: &InternalDelivery<'_>,
    mut envelope: Envelope,
) {
    if envelope.held < TIMEOUT {
        let pause = pause_after(envelope.held);
        (envelope.held, envelope.hops) = (envelope.held + pause, 0);
        let (account, held) = (account.cloned(), envelope.around(message));
        let bytes = held.subject.len() + held.reply.len() + held.headers.len() + held.payload.len();
        let scheduled = context.requests.schedule(pause, bytes, move |api, batch| {
            route_again(&api.context(), account.as_ref(), batch, &held);
        });
        if scheduled.is_some() {
            return;
        }
    }
    // A stream that is deleted stays deleted, whether or not its leader confirms it.
    if !matches!(envelope.stage, Stage::Deleted { .. }) {
        envelope.stage = Stage::Overdue;
    }
    context.requests.push(account, &envelope.around(message).as_delivery());
}

/// The pause before the next look for a leader. Most waits are short, and long ones must not keep the API threads busy.
pub(super) fn pause_after(held: Duration) -> Duration {
    (held / 4).clamp(PAUSE_MIN, PAUSE_MAX)
}

/// The error for a request that has waited in vain.
pub(in crate::api) fn unavailable(cluster: &Cluster, account: &str, request: Option<ApiRequest<'_>>) -> ApiError {
    let metadata = cluster.metadata();
    let record = request.and_then(stream_of).and_then(|stream| metadata.find(account, stream));
    let is_offline = cluster.meta_leader().is_some() && record.is_some_and(|record| is_offline(cluster, record));
    match request {
        _ if !is_offline => {
            let mut error = ErrorCode::ClusterNotAvail.error();
            error.description.extend(missing_leader(cluster, &metadata, record).map(|cause| format!(": {cause}")));
            error
        }
        Some(ApiRequest::Consumer(ConsumerVerb::Info, ..)) => ErrorCode::ConsumerOffline.error(),
        Some(_) | None => ErrorCode::StreamOffline.error(),
    }
}

/// Names the group that has no leader, and its servers that are offline.
fn missing_leader(cluster: &Cluster, metadata: &ClusterMetadata, record: Option<&Arc<StreamRecord>>) -> Option<String> {
    let (group, servers) = match record.filter(|record| leader_of(cluster, record).is_none()) {
        Some(record) => (format!("the stream {}", record.name()), record.assignment.servers_with_data.clone()),
        None if cluster.meta_leader().is_some() => return None,
        None => {
            let voters = metadata.servers().filter(|server| server.is_voter);
            ("the meta group".to_owned(), voters.map(|server| server.id).collect())
        }
    };
    let offline = servers.into_iter().filter(|server| !is_live(cluster, *server));
    let mut names: Vec<_> = offline.filter_map(|server| Some(metadata.server(server)?.info.name.as_str())).collect();
    names.sort_unstable();
    let list = if names.is_empty() { String::new() } else { format!("; offline: {}", names.join(", ")) };
    Some(format!("{group} has no leader{list}"))
}

/// Whether all servers of a stream are gone.
pub(in crate::api) fn is_offline(cluster: &Cluster, record: &StreamRecord) -> bool {
    !record.assignment.servers_with_data.iter().any(|server| is_live(cluster, *server))
}

/// A stream that clients can use. The name of a stream that is being restored is only reserved.
pub(in crate::api) fn visible<'a>(
    metadata: &'a ClusterMetadata,
    account: &str,
    name: &str,
) -> Option<&'a Arc<StreamRecord>> {
    metadata.find(account, name).filter(|record| !matches!(record.phase, Phase::Restoring))
}

/// Whether every server responds to a request of the system account, each through a subscription of its own.
pub(crate) fn is_for_all(subject: &[u8]) -> bool {
    let request = std::str::from_utf8(subject).ok().and_then(ApiRequest::parse);
    matches!(request, Some(ApiRequest::System(SystemVerb::MetaRescue | SystemVerb::MetaBootstrap)))
}

/// Whether a stream responds by itself, without the API threads.
fn is_traffic(request: ApiRequest<'_>) -> bool {
    use ApiRequest::{Consumer, DirectGet, DirectGetLast};
    matches!(request, Consumer(ConsumerVerb::MsgNext, ..) | DirectGet(_) | DirectGetLast(..))
}

/// The stream in the requester's account that a request names.
fn stream_of(request: ApiRequest<'_>) -> Option<&str> {
    use ApiRequest as Request;
    match request {
        Request::Stream(_, stream) | Request::Consumer(_, stream, _) => Some(stream),
        Request::ConsumerNames(stream) | Request::ConsumerList(stream) => Some(stream),
        Request::DirectGet(stream) | Request::DirectGetLast(stream, _) => Some(stream),
        Request::ConsumerCreate(subject) => Some(subject.stream()),
        Request::AccountInfo | Request::StreamNames | Request::StreamList | Request::System(_) => None,
        Request::AccountPurge(_) | Request::AccountStreamMove(..) | Request::AccountStreamCancelMove(..) => None,
    }
}

/// One request, and what this server knows of the cluster.
struct Routing<'a> {
    cluster: &'a Cluster,
    metadata: &'a ClusterMetadata,
    account: Option<&'a JsAccount>,
    is_system: bool,
    message: &'a InternalDelivery<'a>,
}

impl Routing<'_> {
    /// The one place that decides who responds.
    fn responder(&self, request: ApiRequest<'_>, stage: Stage) -> Responder {
        use {ApiRequest as Request, StreamVerb as Verb};
        let (own, meta_leader) = (self.cluster.node().id(), self.cluster.meta_leader().into());
        let account = self.message.account.name.as_str();
        let is_done = matches!(stage, Stage::Done { .. });
        match stage {
            Stage::Restoring { server } => return Responder::Server(ServerId(server)),
            Stage::Deleted { stream, leader: Some(leader) } if is_live(self.cluster, ServerId(leader)) => {
                let is_ending = leader == own.0 && self.cluster.owner(StreamId(stream)).is_some();
                return if is_ending { Responder::Nobody } else { Responder::Server(ServerId(leader)) };
            }
            Stage::Overdue | Stage::Deleted { .. } => return Responder::Anyone,
            Stage::New | Stage::ChecksConsumers | Stage::Checked | Stage::Done { .. } => {}
        }
        match request {
            Request::AccountStreamMove(of, stream) if is_done => self.leader(of, stream),
            Request::AccountStreamMove(..) | Request::AccountStreamCancelMove(..) if self.is_system => meta_leader,
            Request::System(SystemVerb::MetaRescue | SystemVerb::MetaBootstrap) => Responder::Anyone,
            Request::System(_) | Request::AccountPurge(_) if self.is_system => meta_leader,
            // These get an error that needs no other server, or no response.
            Request::System(_) | Request::AccountPurge(_) => Responder::Anyone,
            _ if self.account.is_none() => Responder::Anyone,
            Request::AccountInfo | Request::StreamNames | Request::StreamList => meta_leader,
            Request::AccountStreamMove(..) | Request::AccountStreamCancelMove(..) => meta_leader,
            Request::Stream(_, stream) if is_done || stage == Stage::ChecksConsumers => self.leader(account, stream),
            Request::Stream(Verb::Create | Verb::Update | Verb::Delete | Verb::Restore | Verb::Rescue, _)
            | Request::Stream(Verb::PeerRemove | Verb::PeerEvacuate | Verb::PeerPlan | Verb::CancelMove, _) => {
                meta_leader
            }
            Request::Stream(Verb::Hash, _) => self.named_server(),
            Request::Stream(Verb::Info | Verb::Purge | Verb::Snapshot | Verb::LeaderStepDown, stream)
            | Request::Stream(Verb::MsgGet | Verb::MsgDelete, stream)
            | Request::ConsumerNames(stream)
            | Request::ConsumerList(stream)
            | Request::Consumer(_, stream, _) => self.leader(account, stream),
            Request::ConsumerCreate(subject) => self.leader(account, subject.stream()),
            Request::DirectGet(stream) | Request::DirectGetLast(stream, _) => self.direct_getter(account, stream),
        }
    }

    /// The leader of a stream. Only the meta leader knows for certain that a stream does not exist.
    fn leader(&self, account: &str, stream: &str) -> Responder {
        let record = visible(self.metadata, account, stream);
        record.map_or_else(|| self.cluster.meta_leader(), |record| leader_of(self.cluster, record)).into()
    }

    /// The nearest server that has the messages of a stream: a replica or a mirror.
    fn direct_getter(&self, account: &str, stream: &str) -> Responder {
        let (node, record) = (self.cluster.node(), visible(self.metadata, account, stream));
        let origin = record.filter(|record| record.config.allow_direct);
        let leader = origin.and_then(|record| leader_of(self.cluster, record));
        // Of the servers that have a copy of a request, each would choose itself.
        if self.message.arrival != Arrival::Copied {
            let replica = origin.and_then(|record| self.cluster.owner(record.id));

            let has_replica = replica.is_some_and(|owner| owner.availability().is_current());
            let has_mirror = || self.account.is_some_and(|account| account.mirrors().any(stream).is_some());
            if has_replica || (has_mirror() && !leader.is_some_and(|leader| self.is_near(leader))) {
                return Responder::Server(node.id());
            }
        }
        let mirror = || {
            let mirrors = self.metadata.streams_of(account).filter(|other| {
                other.config.mirror_direct && other.config.mirror.as_ref().is_some_and(|mirror| mirror.name == stream)
            });
            mirrors.filter_map(|mirror| leader_of(self.cluster, mirror)).min_by_key(|server| !self.is_near(*server))
        };
        // Without either, the stream's leader sends "no responders". It has the latest configuration.
        leader.or_else(mirror).map_or_else(|| self.leader(account, stream), Responder::Server)
    }

    /// The server that the body names. Any server can respond that it is not known.
    fn named_server(&self) -> Responder {
        let request: StreamHashRequest = serde_json::from_slice(self.message.payload).unwrap_or_default();
        self.metadata.server_named(&request.server).map_or(Responder::Anyone, |server| Responder::Server(server.id))
    }

    /// Whether a server is in the cluster of this one.
    fn is_near(&self, server: ServerId) -> bool {
        let cluster_of = |server| self.metadata.server(server).map(|server| &server.info.cluster);
        cluster_of(server) == cluster_of(self.cluster.node().id())
    }

    /// The one server of this cluster that does not drop its copy of a request from a hub.
    fn keeper_of_copy(&self, responder: Responder) -> ServerId {
        if let Responder::Server(server) = responder
            && self.is_near(server)
        {
            return server;
        }
        let mut servers = self.metadata.servers().map(|server| server.id).collect::<Vec<_>>();
        servers.retain(|server| self.is_near(*server) && is_live(self.cluster, *server));
        servers.into_iter().min().unwrap_or(self.cluster.node().id())
    }
}
