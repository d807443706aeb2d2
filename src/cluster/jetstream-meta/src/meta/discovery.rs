//! [`Discovery`]: finds the cluster of this server, or bootstraps one.
//!
//! A server joins the cluster of any peer. If no peer has one, the server with the lowest name bootstraps it, when all
//! routes are connected and every peer has agreed. A majority would not be enough: servers with empty disks cannot know
//! whether a missing one has a cluster, and would create a second one beside it. A peer agrees to one server at a time,
//! so two servers cannot bootstrap at once.
//!
//! The routes of a seed server name no other server, so an empty seed cannot tell a first start from a lost disk. It
//! gives the others time to connect. If they come later, their leader claims it, and it leaves the cluster that it has begun.
//! Other empty servers that have joined it follow, unless a stream was created there meanwhile.
//!
//! A hub neither waits for its leafnodes nor follows their clusters. A leafnode joins the cluster of its hub; see `extension`.
//!
//! # States
//!
//! - **Searching** (no `head`): exchanges hellos. It becomes *joining* when a peer has metadata, and *proposing* when
//!   this server may bootstrap.
//! - **Proposing** (a `round`): sends `MayBootstrap`. When all peers have agreed within a second, it bootstraps the
//!   meta group and is a *member*. Otherwise it starts another round, or is *searching* again.
//! - **Joining** (a `head` without metadata): waits for the leader's snapshot, which makes it a *member*. If no peer
//!   offers that cluster any more and this server knows no streams, it may choose another, or is *searching* again.
//! - **Member** (`has_metadata`): it is *joining* again only if a peer's cluster is a rescue of this one, or if this
//!   server is alone and meets another cluster. With streams, that cluster must have a member of its name; the same
//!   holds for a server without streams that is not alone. A member is *proposing* if the quorum is lost and it has
//!   the most up-to-date log; see `lost_quorum`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Rng};
use level::Level;
use raft_group::{LinkKind, LogPoint, ServerId};

use crate::change::Head;
use crate::message::{ClusterIdentity, Hello, MetaMessage};
use crate::peers::Peers;
use crate::record::ClusterId;
use crate::settings::{MetaContext, Routes};

/// The time in which all peers must agree. Their agreement binds them for twice as long.
const ROUND: Duration = Duration::from_secs(1);

/// How long an operator's request to bootstrap is in force, and how long a rescue counts as the response to another
/// request.
const REQUEST_SPAN: Duration = Duration::from_secs(5);

/// How long servers wait for others that their routes may not name. Those solicit a lost route again every second.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(3);

/// So many servers begin a cluster without that wait. Fewer may be the seeds of a larger one.
const SERVERS_WITHOUT_WAIT: usize = 3;

/// What a server would leave behind if it chose another cluster.
#[derive(Clone, Copy)]
pub(super) struct Holdings {
    /// It is the only server of its cluster, or no server of that has a stream.
    pub(super) follows_claims: bool,
    /// It is alone, and neither has streams nor offers any.
    pub(super) is_provisional: bool,
    pub(super) has_streams: bool,
    /// It is a leafnode, and no server on its side has a stream.
    pub(super) may_join_hub: bool,
}

#[derive(Default)]
pub(super) struct Discovery {
    pub(super) peers: Peers,
    /// The cluster that this server belongs to or joins.
    pub(super) head: Option<Head>,
    /// Whether this server has the metadata of that cluster.
    pub(super) has_metadata: bool,
    /// Whether the hub does not admit this leafnode.
    pub(super) is_rejected: bool,
    routes: Option<Routes>,
    /// The names of connected servers of another JetStream domain.
    strangers: BTreeMap<ServerId, String>,
    /// The servers that were sent the current hello.
    greeted: BTreeSet<ServerId>,
    round: Option<Round>,
    /// The server that this one has agreed to, and until when.
    promise: Option<(ServerId, Moment)>,
    forced_until: Moment,
    rescued_until: Moment,
    /// The leader of another cluster that has a member of this server's name.
    claimant: Option<ServerId>,
    claimed_until: Moment,
    started: Wait,
    /// Runs while no server has the metadata of the cluster that this one joins.
    abandoned: Wait,
    quorum_lost: Wait,
}

/// Since when a condition holds without a break.
#[derive(Default)]
struct Wait(Option<Moment>);

impl Wait {
    fn set(&mut self, holds: bool, now: Moment) {
        self.0 = holds.then(|| self.0.unwrap_or(now));
    }

    fn is_over(&self, now: Moment) -> bool {
        self.0.is_some_and(|since| now >= since + DISCOVERY_TIMEOUT)
    }
}

struct Round {
    number: u64,
    end: Moment,
    agreed: BTreeSet<ServerId>,
}

impl Discovery {
    pub(super) fn handle_routes(&mut self, routes: Routes, own: ServerId) {
        self.peers.retain(|server| server == own || routes.linked.contains(&server));
        self.strangers.retain(|server, _| routes.linked.contains(server));
        self.greeted.retain(|server| routes.linked.contains(server));
        self.routes = Some(routes);
    }

    /// Records that control messages to or from `server` may have been lost.
    pub(super) fn handle_connected(&mut self, server: ServerId) {
        self.greeted.remove(&server);
    }

    pub(super) fn handle_restarted(&mut self, server: ServerId) {
        self.greeted.remove(&server);
        self.peers.retain(|other| other != server);
    }

    /// Returns whether the hello is new or has changed.
    pub(super) fn handle_hello(
        &mut self,
        from: ServerId,
        kind: LinkKind,
        hello: Arc<Hello>,
        is_request: bool,
        domain: &str,
    ) -> bool {
        if is_request {
            self.greeted.remove(&from);
        }
        if hello.info.domain == domain {
            self.strangers.remove(&from);
            return self.peers.insert(from, kind, hello);
        }
        if self.strangers.insert(from, hello.info.name.clone()).is_none() {
            tracing::error!("JetStream cluster refuses server {}: it has another JetStream domain", hello.info.name);
        }
        false
    }

    /// Returns the hellos that are due, and whether this server's has changed. With `repeats`, all are due.
    pub(super) fn greet(&mut self, own: ServerId, hello: Hello, repeats: bool) -> (Vec<(ServerId, MetaMessage)>, bool) {
        let hello = Arc::new(hello);
        let is_news = self.peers.insert(own, LinkKind::Direct, hello.clone());
        if is_news {
            self.greeted.clear();
        }
        let linked = self.routes.iter().flat_map(|routes| &routes.linked).copied();
        let known = self.peers.iter().map(|(server, _)| server).chain(self.strangers.keys().copied());
        let mut controls = Vec::new();
        for server in linked.chain(known).filter(|server| *server != own).collect::<BTreeSet<_>>() {
            let is_request = !self.has_heard(server);
            if self.greeted.insert(server) || repeats {
                controls.push((server, MetaMessage::Hello { hello: hello.clone(), is_request }));
            }
        }
        (controls, is_news)
    }

    pub(super) fn cluster_identity(&self, is_provisional: bool) -> Option<ClusterIdentity> {
        let Head { cluster, group, former, .. } = self.head.clone()?;
        Some(ClusterIdentity { id: cluster, group, former, has_metadata: self.has_metadata, is_provisional })
    }

    /// Records that the leader of another cluster has a member of this server's name.
    pub(super) fn handle_claim(&mut self, leader: ServerId) {
        self.claimant = Some(leader);
    }

    /// Whether repeated claims may still arrive from the cluster that this server now joins. They are no refusals.
    pub(super) fn is_just_claimed(&self, now: Moment) -> bool {
        now < self.claimed_until
    }

    /// Follows the cluster of a peer if this server should, or none. Returns whether that is a change.
    pub(super) fn choose_cluster(&mut self, context: MetaContext<'_>, holdings: Holdings) -> bool {
        let Holdings { follows_claims, is_provisional, has_streams, may_join_hub } = holdings;
        let now = context.now.mono;
        self.started.set(true, now);
        // The servers that had the metadata have lost it too. Without this, the empty ones would wait for each other.
        let is_abandoned = self.head.is_some()
            && !self.has_metadata
            && !has_streams
            && self.metadata_versions().next().is_none()
            && self.routes.as_ref().is_some_and(|routes| routes.missing.is_empty() && !routes.linked.is_empty());
        self.abandoned.set(is_abandoned, now);
        if self.abandoned.is_over(now) {
            tracing::warn!("JetStream stops waiting for its cluster, because no server has its metadata any more");
            self.head = None;
            return true;
        }
        let claimant = self.claimant.take().filter(|_| follows_claims);
        let avoids_hub = self.avoids_hub();
        if avoids_hub && self.clusters_of_hub().any(|it| self.head.as_ref().is_some_and(|own| own.cluster == it.id)) {
            self.head = None;
            return true;
        }
        let counts =
            |server| server != context.own() && !(avoids_hub && self.peers.kind(server) == Some(LinkKind::Hub));
        let offered = || self.metadata_versions().filter(|(server, _)| counts(*server)).map(|(_, cluster)| cluster);
        let current = || offered().filter(|it| offered().all(|other| !other.former.contains(&it.id)));
        let best = || current().min_by_key(|it| (it.is_provisional, it.id));
        let rescued = self.head.as_ref().and_then(|own| current().find(|it| it.former.contains(&own.cluster)));
        let is_former = |it: &ClusterIdentity| self.head.as_ref().is_some_and(|own| own.former.contains(&it.id));
        let claimed = self.metadata_versions().find(|(server, it)| Some(*server) == claimant && !is_former(it));
        let of_hub = self.other_cluster_of_hub().filter(|_| may_join_hub);
        let of_hub = of_hub.and_then(|id| offered().find(|it| it.id == id));
        let chosen = rescued.or(claimed.map(|(_, cluster)| cluster)).or(of_hub).or_else(|| match &self.head {
            None => best(),
            // It would return from the cluster of its hub to one that its neighbours are about to leave.
            Some(_) if self.has_metadata && self.has_hub() => None,
            Some(own) if self.has_metadata => best()
                .filter(|it| is_provisional && it.id != own.cluster && (!it.is_provisional || it.id < own.cluster))
                .filter(|it| !is_former(it)),
            Some(own) if has_streams || offered().any(|it| it.id == own.cluster) => None,
            Some(_) => best(),
        });
        let Some(ClusterIdentity { id, group, former, .. }) = chosen.cloned() else { return false };
        if rescued.is_some() {
            self.record_rescue(now);
        } else if claimed.is_some() {
            self.claimed_until = now + ROUND;
            tracing::warn!(
                "JetStream cluster {id} has a member of this server's name; this server leaves the cluster that it has \
                 begun without the others, and brings its streams along"
            );
        }
        self.head = Some(Head { cluster: id, group, former, level: Level::FIRST });
        self.has_metadata = false;
        true
    }

    /// Whether a server of a hub is connected that has metadata.
    pub(super) fn has_hub(&self) -> bool {
        self.clusters_of_hub().next().is_some()
    }

    /// Whether this leafnode gives up its hub after a rejection, and looks for a cluster among its neighbours alone.
    fn avoids_hub(&self) -> bool {
        let has_joined = |hello: &Hello| {
            hello
                .cluster
                .as_ref()
                .is_some_and(|its| its.has_metadata && self.clusters_of_hub().any(|it| it.id == its.id))
        };
        self.is_rejected
            && !self.has_metadata
            && self.routes.as_ref().is_some_and(|routes| routes.missing.is_empty())
            && !self.peers.direct().any(|(_, hello)| has_joined(hello))
    }

    /// Returns the cluster of the hub, unless this server belongs to it or follows its rescue.
    pub(super) fn other_cluster_of_hub(&self) -> Option<ClusterId> {
        let own = self.head.as_ref()?;
        // While a hub is rescued, some of its servers still have the former cluster.
        let is_related = |it: &ClusterIdentity| it.id == own.cluster || it.former.contains(&own.cluster);
        let best = self.clusters_of_hub().min_by_key(|it| (it.is_provisional, it.id))?;
        (!self.clusters_of_hub().any(is_related)).then_some(best.id)
    }

    fn clusters_of_hub(&self) -> impl Iterator<Item = &ClusterIdentity> {
        let of_hub = self.metadata_versions().filter(|(server, _)| self.peers.kind(*server) == Some(LinkKind::Hub));
        of_hub.map(|(_, cluster)| cluster)
    }

    /// Returns the connected servers that have metadata, with its cluster. Leafnodes are left out.
    pub(super) fn metadata_versions(&self) -> impl Iterator<Item = (ServerId, &ClusterIdentity)> {
        self.peers
            .iter()
            .filter(|(server, _)| self.peers.kind(*server) != Some(LinkKind::Leafnode))
            .filter_map(|(server, hello)| Some((server, hello.cluster.as_ref().filter(|it| it.has_metadata)?)))
    }

    /// Returns where the logs end of the live servers that have this cluster's metadata; `None` if one knows a leader.
    pub(super) fn log_ends(&self, context: MetaContext<'_>) -> Option<Vec<(LogPoint, ServerId)>> {
        let cluster = self.head.as_ref().map(|head| head.cluster);
        let copies = self.metadata_versions().filter(|(server, it)| Some(it.id) == cluster && context.is_live(*server));
        copies.map(|(server, _)| Some((self.peers.hello(server)?.end?, server))).collect()
    }

    /// Takes whether this server's copy of the metadata calls for a rescue without an operator.
    pub(super) fn set_quorum_lost(&mut self, is_lost: bool, now: Moment) {
        self.quorum_lost.set(is_lost, now);
    }

    /// Returns whether this server bootstraps or rescues the cluster now. Until then, it adds its questions to `controls`.
    pub(super) fn may_bootstrap(
        &mut self,
        context: MetaContext<'_>,
        repeats: bool,
        rng: &mut Rng,
        controls: &mut Vec<(ServerId, MetaMessage)>,
    ) -> bool {
        let own = context.own();
        let now = context.now.mono;
        if !self.accepts_bootstrap_server(own, context) {
            self.round = None;
            return false;
        }
        let is_new = self.round.take_if(|round| now >= round.end).is_some() || self.round.is_none();
        let new = || Round { number: rng.next_u64(), end: now + ROUND, agreed: BTreeSet::from([own]) };
        let round = self.round.get_or_insert_with(new);
        let others: Vec<_> =
            self.peers.direct().map(|(server, _)| server).filter(|it| !round.agreed.contains(it)).collect();
        if is_new || repeats {
            controls.extend(others.iter().map(|server| (*server, MetaMessage::MayBootstrap { round: round.number })));
        }
        others.is_empty()
    }

    /// Returns whether this server agrees that `bootstrap_server` bootstraps the cluster.
    pub(super) fn agree(&mut self, bootstrap_server: ServerId, context: MetaContext<'_>) -> bool {
        let agrees = self.accepts_bootstrap_server(bootstrap_server, context);
        if agrees {
            self.promise = Some((bootstrap_server, context.now.mono + ROUND * 2));
        }
        agrees
    }

    pub(super) fn handle_agreed(&mut self, from: ServerId, number: u64) {
        if let Some(round) = &mut self.round
            && round.number == number
        {
            round.agreed.insert(from);
        }
    }

    pub(super) fn force(&mut self, now: Moment) {
        self.forced_until = now + REQUEST_SPAN;
    }

    pub(super) fn is_forced(&self, now: Moment) -> bool {
        now < self.forced_until
    }

    pub(super) fn record_rescue(&mut self, now: Moment) {
        self.rescued_until = now + REQUEST_SPAN;
    }

    pub(super) fn is_just_rescued(&self, now: Moment) -> bool {
        now < self.rescued_until
    }

    /// Returns the routes that a first start waits for.
    pub(super) fn missing(&self) -> Vec<String> {
        self.routes.as_ref().map(|routes| routes.missing.clone()).unwrap_or_default()
    }

    /// Returns a sentence for each connected server that belongs elsewhere.
    pub(super) fn refused(&self) -> impl Iterator<Item = String> {
        let strangers = self.strangers.values().map(|name| format!("server {name} has another JetStream domain"));
        let foreign = self.peers.iter().filter_map(|(_, hello)| {
            let own = self.head.as_ref()?;
            let its = hello.cluster.as_ref().filter(|it| it.has_metadata)?;
            (its.id != own.cluster && !its.is_provisional && !own.former.contains(&its.id)).then(|| {
                let name = &hello.info.name;
                let own = own.cluster;
                format!("server {name} belongs to the JetStream cluster {}, and this server to {own}", its.id)
            })
        });
        strangers.chain(foreign)
    }

    fn has_heard(&self, server: ServerId) -> bool {
        self.peers.hello(server).is_some() || self.strangers.contains_key(&server)
    }

    fn accepts_bootstrap_server(&self, bootstrap_server: ServerId, context: MetaContext<'_>) -> bool {
        let Some(routes) = &self.routes else { return false };
        let now = context.now.mono;
        self.first_server(routes, now).or_else(|| self.surviving_server(context)) == Some(bootstrap_server)
            && routes.linked.iter().all(|server| self.has_heard(*server))
            && self.promise.is_none_or(|(server, end)| server == bootstrap_server || now >= end)
    }

    /// Returns the server that begins a new cluster, if one may begin.
    fn first_server(&self, routes: &Routes, now: Moment) -> Option<ServerId> {
        let is_forced = self.peers.direct().any(|(_, hello)| hello.is_forced);
        let is_free = |hello: &Hello| hello.cluster.as_ref().is_none_or(|cluster| is_forced && !cluster.has_metadata);
        let has_waited = self.peers.direct().count() >= SERVERS_WITHOUT_WAIT || self.started.is_over(now);
        let may_begin = !self.has_metadata
            && (is_forced || (routes.missing.is_empty() && self.head.is_none() && has_waited))
            && (!self.has_hub() || self.avoids_hub())
            && self.peers.direct().all(|(_, hello)| is_free(hello));
        let candidates = self.peers.direct().filter(|_| may_begin);
        candidates.min_by_key(|(server, hello)| (&hello.info.name, *server)).map(|(server, _)| server)
    }

    /// Returns the server from whose metadata the cluster continues, if its quorum is lost. Only servers with metadata
    /// can judge that.
    fn surviving_server(&self, context: MetaContext<'_>) -> Option<ServerId> {
        if self.has_metadata && !self.quorum_lost.is_over(context.now.mono) {
            return None;
        }
        self.log_ends(context)?.into_iter().max().map(|(_, server)| server)
    }
}
