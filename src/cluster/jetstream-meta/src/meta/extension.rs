//! Whether a leafnode that has a cluster of its own may leave it for that of its hub.
//!
//! Its servers may have begun a cluster before they reached the hub, or the hub may have been built again. Joining replaces the
//! metadata, after which the streams in it would be orphans. So a leafnode joins only if no server on its side has a stream, and
//! otherwise keeps its cluster and reports the conflict.
//!
//! A leafnode without a cluster may have streams too, such as a former single server. It names them to the meta leader, which admits
//! it only if none collides with a stream of the hub. After a collision, a single server begins a cluster of its own, so that its
//! streams continue. The servers of a cluster do so together, when all are connected and none has joined the hub. Otherwise a server
//! waits: a second cluster beside that of its neighbours would close its routes. A leafnode that the meta leader
//! keeps refusing for another reason, such as its name, does the same, and does not try again before its next start.

use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use raft_group::{LinkKind, ServerId};

use super::Meta;
use crate::message::{MetaMessage, Offers};
use crate::metadata::ClusterMetadata;
use crate::output::{HubStanding, MemberState};
use crate::record::ServerRecord;
use crate::request::Offer;
use crate::settings::MetaContext;

/// How often a leafnode names its streams, and how often after a collision.
const NAMING_PAUSE: Duration = Duration::from_secs(1);
const COLLISION_PAUSE: Duration = Duration::from_secs(5);

/// A refusal that lasts so long is not about an earlier run of this server, which the hub has yet to find offline.
const REFUSAL_PATIENCE: Duration = Duration::from_secs(5);

/// The refusals that a leafnode has received since it was last a member.
#[derive(Default)]
pub(super) struct Refusals {
    since: Option<Moment>,
    /// The reason, once they have lasted.
    lasting: Option<String>,
}

/// The streams that a server has on its disk before it has a cluster.
#[derive(Default)]
pub(super) struct OwnStreams {
    streams: Arc<Offers>,
    due: Moment,
    /// Why the hub does not admit this leafnode with them.
    collision: Option<String>,
}

impl Meta {
    /// Takes the streams that this server will offer, if it has no cluster after [`Self::open`].
    pub fn handle_own_streams(&mut self, streams: Vec<Offer>) {
        self.own_streams.streams = Arc::new(Offers(streams));
    }

    /// Returns how this server stands with the JetStream of a hub.
    pub fn hub_standing(&self) -> HubStanding {
        match self.hub_conflict.as_ref().or(self.rejection()) {
            Some(conflict) => HubStanding::Conflict(conflict.clone()),
            None if self.discovery.has_metadata && self.is_leafnode() => HubStanding::Member,
            None => HubStanding::Unrelated,
        }
    }

    /// Whether the metadata lists this server as a leafnode.
    pub(super) fn is_leafnode(&self) -> bool {
        self.replica.metadata.is_leafnode(self.replica.own.server)
    }

    /// Sends the servers of the hub the streams that this leafnode brings along, until it is a member. Their leader responds.
    pub(super) fn name_own_streams(&mut self, turn: MetaContext<'_>) {
        let now = turn.now.mono;
        let brings_streams = turn.observations.brings_streams();
        let has_joined = self.discovery.has_metadata && self.is_leafnode();
        if has_joined {
            self.refusals = Refusals::default();
        }
        if !brings_streams || has_joined {
            self.own_streams = OwnStreams::default();
        }
        if !brings_streams || self.replica.is_member() || now < self.own_streams.due {
            return;
        }
        let peers = &self.discovery.peers;
        let hub: Vec<_> = peers.iter().map(|(it, _)| it).filter(|it| peers.kind(*it) == Some(LinkKind::Hub)).collect();
        if hub.is_empty() {
            return;
        }
        self.own_streams.due = now + self.own_streams.collision.as_ref().map_or(NAMING_PAUSE, |_| COLLISION_PAUSE);
        // The hub would compare the streams with those of its account of that name, which may belong to another tenant.
        if let Some(offer) = self.own_streams.streams.0.iter().find(|it| !turn.observations.has_hub_login(&it.account))
        {
            self.reported.obstacle = Some(MemberState::Refused(format!(
                "the leafnode has streams in the account '{}', and waits until the remote of that account has logged in to the hub",
                offer.account
            )));
            return;
        }
        for server in hub {
            self.send(server, MetaMessage::Brings(Arc::clone(&self.own_streams.streams)));
        }
    }

    /// Takes the reason why this leafnode cannot join with its streams.
    pub(super) fn handle_collision(&mut self, reason: String) {
        if self.discovery.has_metadata || self.is_parting_from_hub() {
            return;
        }
        let refused = MemberState::Refused(reason);
        self.own_streams.collision = Some(refused.to_string());
        self.reported.obstacle = Some(refused);
        if self.settings.is_single_server {
            self.bootstrap(Vec::new());
        }
    }

    /// Takes any other reason of the hub's meta leader for not admitting this leafnode. The leader repeats it.
    pub(super) fn handle_hub_refusal(&mut self, refused: &MemberState, now: Moment) {
        if self.discovery.has_metadata || self.is_parting_from_hub() {
            return;
        }
        if now >= *self.refusals.since.get_or_insert(now) + REFUSAL_PATIENCE {
            self.refusals.lasting = Some(format!("{refused}; correct that, and restart this server"));
            if self.settings.is_single_server {
                self.bootstrap(Vec::new());
            }
        }
    }

    /// Returns why the hub does not admit this leafnode.
    pub(super) fn rejection(&self) -> Option<&String> {
        self.own_streams.collision.as_ref().or(self.refusals.lasting.as_ref())
    }

    /// Whether this leafnode is beginning its own cluster after a rejection. It must not choose that of its hub again meanwhile.
    pub(super) fn is_parting_from_hub(&self) -> bool {
        self.settings.is_single_server && self.rejection().is_some()
    }

    /// Notes whether streams keep this server from joining the cluster of its hub. Returns whether it may join now.
    ///
    /// A conflict lasts while the hub is out of reach, because its other accounts may connect before the system account does.
    pub(super) fn review_hub(&mut self, turn: MetaContext<'_>) -> bool {
        let is_connected = self.discovery.has_hub();
        let other = self.discovery.other_cluster_of_hub();
        if !is_connected && self.hub_conflict.is_none() {
            return false;
        }
        let metadata = self.leader.as_ref().map_or(&self.replica.metadata, |it| it.draft());
        let is_leafnode = self.is_leafnode();
        let is_on_this_side =
            |server: &&ServerRecord| !is_leafnode || server.info.cluster == self.settings.server.cluster;
        let side: Vec<ServerId> = metadata.servers().filter(is_on_this_side).map(|server| server.id).collect();
        let stream = metadata.streams().find(|it| it.assignment.servers_with_data.iter().any(|it| side.contains(it)));
        let is_settled = self.discovery.has_metadata && self.reported.is_current;
        match (stream.filter(|_| is_settled), other) {
            (Some(stream), Some(other)) => {
                let own = metadata.head.cluster;
                self.hub_conflict.get_or_insert_with(|| {
                    format!(
                        "This leafnode has streams of the JetStream cluster {own}, such as '{} > {}', and does not join \
                         the cluster {other} of its hub; give it another domain, or back up its streams, start its \
                         servers with empty store directories and restore them under names and subjects that the hub does not use",
                        stream.account,
                        stream.name()
                    )
                });
            }
            (Some(_), None) if !is_connected => {}
            (None, _) | (Some(_), None) => self.hub_conflict = None,
        }
        stream.is_none() && self.refusals.lasting.is_none() && self.knows_all_streams(turn, metadata, side)
    }

    /// Whether this server offers no stream, and none of `servers` may know of one that `metadata` lacks.
    pub(super) fn knows_all_streams(
        &self,
        turn: MetaContext<'_>,
        metadata: &ClusterMetadata,
        servers: impl IntoIterator<Item = ServerId>,
    ) -> bool {
        // A server that was down may not know of a stream yet.
        let knows_no_more = |server: ServerId| {
            let cluster = self.discovery.peers.hello(server).map(|hello| hello.cluster.as_ref().map(|it| it.id));
            cluster.is_some_and(|its| {
                its != self.cluster_id()
                    || server == turn.own()
                    || turn.is_live(server) && turn.observations.revision(server) <= metadata.revision()
            })
        };
        let has_offers = self.outbox.has_offers() || turn.observations.brings_streams();
        self.discovery.has_metadata && self.reported.is_current && !has_offers && servers.into_iter().all(knows_no_more)
    }
}
