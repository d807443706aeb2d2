//! [`Routing`]: which server responds to a request of the JetStream API, and which streams clients can see.
//!
//! A request goes through [`Stage`]s, each on the server that it needs:
//!
//! | request | stages |
//! |---|---|
//! | create, update | `New` on the meta leader, `Done` on the stream's leader |
//! | an update that depends on consumers or the size | `New`, `ChecksConsumers` on the stream's leader, `Checked` on the meta leader, `Done` |
//! | delete | `New` on the meta leader, `Deleted` on the stream's last leader |
//! | restore, undelete | `New` on the meta leader, `Restoring` on the server that receives the backup or has the files |
//! | any other | `New` on the meta leader or the stream's leader |
//!
//! A request that finds no server in time becomes `Overdue`, unless it is `Deleted`.

use std::sync::Arc;

use jetstream_api::api_subjects::{ApiRequest, StreamVerb, SystemVerb};
use jetstream_api::recovery::StreamHashRequest;
use jetstream_api::{ApiError, ErrorCode, StorageType};
use jetstream_meta::take_over::AwaitedStreams;
use jetstream_meta::{Adoption, ClusterMetadata, Phase, StreamRecord};
use raft_group::{ServerId, StreamId};
use serde::{Deserialize, Serialize};

use crate::Availability;
use crate::request::stream_of;

/// How far a request has come. Servers and streams are named by their IDs. Servers exchange it as JSON.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    /// Nothing has been done.
    #[default]
    New,
    /// An update changes the limits of consumers or the servers of the stream. Only its leader knows the consumers and the size.
    ChecksConsumers,
    /// The stream's leader has checked them.
    Checked,
    /// The meta group has created or changed the stream. Its leader responds, so that the response follows its interest.
    Done {
        /// False if everything was as requested already.
        is_changed: bool,
    },
    /// The meta group has deleted the stream. Its last leader responds when it has withdrawn its interest.
    Deleted {
        stream: u64,
        /// Its last leader.
        leader: Option<u64>,
    },
    /// The meta group has reserved the name.
    Restoring {
        /// The server that receives the backup.
        server: u64,
    },
    /// No server was responsible in time.
    Overdue,
}

/// Who responds to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Responder {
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

/// What one server knows of its cluster besides the metadata. The provided methods are rules, and are not overridden.
pub trait ClusterView {
    /// Returns this server.
    fn id(&self) -> ServerId;

    /// Whether a server is this one, or is not offline.
    fn is_live(&self, server: ServerId) -> bool;

    /// Returns the leader of the meta group.
    fn meta_leader(&self) -> Option<ServerId>;

    /// Returns the server that has announced that it leads the group of a stream.
    fn announced_leader(&self, stream: StreamId) -> Option<ServerId>;

    /// Returns what a stream does for clients on this server; `None` if it does not run here.
    fn availability(&self, stream: StreamId) -> Option<Availability>;

    /// Returns [`Reconciler::fault_of`](crate::Reconciler::fault_of).
    fn fault_of(&self, record: &StreamRecord) -> Option<String>;

    /// Returns [`Meta::adoption`](jetstream_meta::Meta::adoption).
    fn adoption(&self) -> Adoption;

    /// Returns the streams of a cluster of nats-servers, until all its servers have been taken over.
    fn awaited_streams(&self) -> Option<Arc<AwaitedStreams>>;

    /// Whether a server is a leafnode that has announced that the hub may mean another tenant by this account.
    fn withholds(&self, _server: ServerId, _account: &str) -> bool {
        false
    }

    /// Returns why a request must wait although there may be a leader: the response could deny a stream or consumer that a server
    /// has not entered yet.
    fn why_too_early(
        &self,
        metadata: &ClusterMetadata,
        account: &str,
        request: ApiRequest<'_>,
    ) -> Option<&'static str> {
        use ApiRequest as Request;
        const ENTERING: &str = "not ready, because a server is still entering its streams into the cluster";
        const MISSING: &str = "not ready, because the take-over from nats-server waits for a server of this stream";
        let adoption = self.adoption();
        let Some(stream) = stream_of(request) else {
            let is_list = matches!(request, Request::StreamNames | Request::StreamList);
            return (is_list && adoption.is_running).then_some(ENTERING);
        };
        let awaited = self.awaited_streams();
        if !adoption.is_running && awaited.is_none() {
            return None;
        }
        if let Some(record) = metadata.find(account, stream) {
            // The consumers of a memory stream are created only when it serves.
            let is_for_consumers =
                !matches!(request, Request::Stream(..) | Request::DirectGet(_) | Request::DirectGetLast(..));
            let is_in_memory = record.config.storage == StorageType::Memory;
            return (adoption.is_running_here && is_in_memory && is_for_consumers).then_some(ENTERING);
        }
        if adoption.is_running {
            return Some(ENTERING);
        }
        let present = metadata.servers().filter(|it| self.is_live(it.id)).map(|it| it.info.name.as_str());
        awaited?.lacks_servers(account, stream, present).then_some(MISSING)
    }

    /// Returns the error for a request whose stream does not run on this server. Without a fault, it runs soon or elsewhere.
    fn why_absent(&self, record: &StreamRecord) -> ApiError {
        self.fault_of(record).map_or_else(crate::not_leading, |reason| ErrorCode::StreamOfflineReason.because(reason))
    }

    /// Returns the server that responds for a stream: its leader, or the only server of a standalone stream.
    fn leader_of(&self, record: &StreamRecord) -> Option<ServerId> {
        let own = self.id();
        if self.availability(record.id) == Some(Availability::Serving) {
            return Some(own);
        }
        match record.standalone_server() {
            // It responds with the reason.
            Some(server) if server == own => self.fault_of(record).map(|_| own),
            Some(server) => Some(server).filter(|server| self.is_live(*server)),
            // Unless a newer server leads the stream, this one responds that it does not support it.
            None => {
                self.announced_leader(record.id).filter(|it| *it != own).or(record.unsupported.as_ref().map(|_| own))
            }
        }
    }

    /// Whether all servers of a stream are offline.
    fn is_offline(&self, record: &StreamRecord) -> bool {
        !record.assignment.servers_with_data.iter().any(|server| self.is_live(*server))
    }
}

/// Returns a stream that clients can use. The name of a stream that is being restored is only reserved.
pub fn visible<'a>(metadata: &'a ClusterMetadata, account: &str, name: &str) -> Option<&'a Arc<StreamRecord>> {
    metadata.find(account, name).filter(|record| record.phase != Phase::Restoring)
}

/// One request, and what this server knows of the cluster.
pub struct Routing<'a, V> {
    /// The servers and leaders.
    pub cluster: &'a V,
    /// The latest metadata of this server.
    pub metadata: &'a ClusterMetadata,
    /// The account of the request.
    pub account: &'a str,
    /// Whether that account has JetStream.
    pub has_jetstream: bool,
    /// Whether it is the system account, without JetStream.
    pub is_system: bool,
    /// Whether each server of this cluster has got a copy of the request from a hub.
    pub is_copy: bool,
    /// Whether another server has chosen this one for the request, or it has waited.
    pub is_relayed: bool,
    /// Whether a mirror on this server responds to direct gets for a stream of the account.
    pub has_mirror: &'a dyn Fn(&str) -> bool,
    /// The body of the request.
    pub payload: &'a [u8],
}

impl<V: ClusterView> Routing<'_, V> {
    /// The one place that decides who responds.
    pub fn responder(&self, request: ApiRequest<'_>, stage: Stage) -> Responder {
        use {ApiRequest as Request, StreamVerb as Verb};
        let own = self.cluster.id();
        let meta_leader = self.cluster.meta_leader().into();
        let account = self.account;
        let is_done = matches!(stage, Stage::Done { .. });
        match stage {
            Stage::Restoring { server } => return Responder::Server(ServerId(server)),
            Stage::Deleted { stream, leader: Some(leader) } if self.cluster.is_live(ServerId(leader)) => {
                // A server that has not learned of the deletion yet could still start the stream.
                let stream = StreamId(stream);
                let has_ended =
                    || self.metadata.dropped(stream).is_some() && self.cluster.availability(stream).is_none();
                return if leader == own.0 && !has_ended() {
                    Responder::Nobody
                } else {
                    Responder::Server(ServerId(leader))
                };
            }
            Stage::Overdue | Stage::Deleted { .. } => return Responder::Anyone,
            Stage::New | Stage::ChecksConsumers | Stage::Checked | Stage::Done { .. } => {}
        }
        match request {
            Request::AccountStreamMove(of, stream) if is_done => self.leader(of, stream),
            Request::AccountStreamMove(..) | Request::AccountStreamCancelMove(..) if self.is_system => meta_leader,
            Request::System(SystemVerb::MetaRescue | SystemVerb::MetaBootstrap) => Responder::Anyone,
            Request::System(SystemVerb::Orphan(_)) if self.is_system => self.named_server(),
            Request::System(_) | Request::AccountPurge(_) if self.is_system => meta_leader,
            // These get an error that needs no other server, or no response.
            Request::System(_) | Request::AccountPurge(_) => Responder::Anyone,
            _ if !self.has_jetstream => Responder::Anyone,
            _ if stage == Stage::New && self.cluster.why_too_early(self.metadata, account, request).is_some() => {
                Responder::Nobody
            }
            Request::AccountInfo | Request::StreamNames | Request::StreamList | Request::DeletedStreams => meta_leader,
            Request::Stream(_, stream) if is_done || stage == Stage::ChecksConsumers => self.leader(account, stream),
            Request::Stream(Verb::Update | Verb::Delete | Verb::Rescue, stream)
            | Request::Stream(Verb::PeerRemove | Verb::PeerEvacuate | Verb::CancelMove, stream)
            | Request::AccountStreamMove(_, stream)
            | Request::AccountStreamCancelMove(_, stream)
                if !self.is_system && self.is_withheld(stream) =>
            {
                Responder::Nobody
            }
            Request::AccountStreamMove(..) | Request::AccountStreamCancelMove(..) => meta_leader,
            Request::Stream(
                Verb::Create | Verb::Update | Verb::Delete | Verb::Restore | Verb::Undelete | Verb::Rescue,
                _,
            )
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

    /// Whether a request gets its error at once instead of waiting for a leader: it lists the consumers of a stream whose servers are
    /// all offline. Reports and exporters send one for each stream in turn, so the waits would add up.
    pub fn fails_at_once(&self, request: ApiRequest<'_>) -> bool {
        let (ApiRequest::ConsumerList(stream) | ApiRequest::ConsumerNames(stream)) = request else { return false };
        let is_offline = |record: &Arc<StreamRecord>| {
            !matches!(record.phase, Phase::Bootstrapping { .. }) && self.cluster.is_offline(record)
        };
        // Without a meta leader, this server may be the one that is cut off.
        self.cluster.meta_leader().is_some() && visible(self.metadata, self.account, stream).is_some_and(is_offline)
    }

    /// Whether the live servers of a stream are all leafnodes on which its account may belong to another tenant.
    ///
    /// Such a server follows no move or deletion. But the record would change, and take effect if the name is confirmed later.
    fn is_withheld(&self, stream: &str) -> bool {
        let Some(record) = visible(self.metadata, self.account, stream) else { return false };
        let live = || record.assignment.servers_with_data.iter().filter(|server| self.cluster.is_live(**server));
        live().next().is_some() && live().all(|server| self.cluster.withholds(*server, self.account))
    }

    /// The leader of a stream. Only the meta leader knows for certain that a stream does not exist.
    fn leader(&self, account: &str, stream: &str) -> Responder {
        let record = visible(self.metadata, account, stream);
        record.map_or_else(|| self.cluster.meta_leader(), |record| self.cluster.leader_of(record)).into()
    }

    /// The nearest server that has the messages of a stream: a replica or a mirror.
    fn direct_getter(&self, account: &str, stream: &str) -> Responder {
        let record = visible(self.metadata, account, stream);
        let origin = record.filter(|record| record.config.allow_direct);
        let leader = origin.and_then(|record| self.cluster.leader_of(record));
        let mirrors =
            || self.metadata.direct_mirrors(account, stream).filter_map(|mirror| self.cluster.leader_of(mirror));
        // Of the servers that have a copy of a request, each would choose itself.
        if !self.is_copy {
            let replica = origin.and_then(|record| self.cluster.availability(record.id));
            let has_replica = replica.is_some_and(Availability::is_current);
            let own = self.cluster.id();
            let is_far = !has_replica && !leader.is_some_and(|leader| self.is_near(leader));
            if has_replica || (is_far && (self.has_mirror)(stream)) {
                return Responder::Server(own);
            }
            // Only the server of a mirror knows whether it has caught up. If not, that server passes the request to the stream.
            if is_far
                && !self.is_relayed
                && let Some(server) = mirrors().find(|server| *server != own && self.is_near(*server))
            {
                return Responder::Server(server);
            }
        }
        let mirror = || mirrors().min_by_key(|server| !self.is_near(*server));
        // Without either, the stream's leader sends "no responders". It has the latest configuration.
        leader.or_else(mirror).map_or_else(|| self.leader(account, stream), Responder::Server)
    }

    /// The server that the body names. Any server can respond that it is not known.
    fn named_server(&self) -> Responder {
        let request: StreamHashRequest = serde_json::from_slice(self.payload).unwrap_or_default();
        self.metadata.server_named(&request.server).map_or(Responder::Anyone, |server| Responder::Server(server.id))
    }

    /// Whether a server is in the cluster of this one.
    fn is_near(&self, server: ServerId) -> bool {
        let cluster_of = |server| self.metadata.server(server).map(|server| &server.info.cluster);
        cluster_of(server) == cluster_of(self.cluster.id())
    }

    /// The one server of this cluster that does not drop its copy of a request from a hub.
    pub fn keeper_of_copy(&self, responder: Responder) -> ServerId {
        if let Responder::Server(server) = responder
            && self.is_near(server)
        {
            return server;
        }
        let mut servers = self.metadata.servers().map(|server| server.id).collect::<Vec<_>>();
        servers.retain(|server| self.is_near(*server) && self.cluster.is_live(*server));
        servers.into_iter().min().unwrap_or(self.cluster.id())
    }
}
