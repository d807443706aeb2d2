//! [`RelayTable`]: which servers are reached through which carrier.
//!
//! Each server of the hub sends the others a list of its leafnodes, and its leafnodes a list of all that it reaches. A link
//! exists for as long as its entry stays the same. An entry changes at both ends when any connection between them is replaced,
//! so a link never loses a frame and continues: like a TCP connection, it ends and begins again with a greeting.
//!
//! The caller sends lists before any frame that depends on them, on the same connections. So the receiver of a frame knows its
//! sender. Frames of a link that has ended may precede the greeting of the next one, and are dropped.

use std::collections::{BTreeMap, BTreeSet};

use super::message::{Reachable, RelayMessage};
use crate::ids::{Incarnation, ServerId};

/// Leafnodes that one server relays for. Each has a link to every other server, so the heartbeats grow with the square.
const LEAFNODES_MAX: usize = 256;

/// One connection. Numbers are not used again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CarrierId(pub u64);

/// How another server is connected to this one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LinkKind {
    /// With connections of its own, as a server of this cluster or supercluster.
    #[default]
    Direct,
    /// It is a server of this leafnode's hub.
    Hub,
    /// It is a leafnode of the hub that this server belongs to or extends.
    Leafnode,
}

/// What the caller does after a change, in this order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RelayEffect {
    Send(CarrierId, RelayMessage),
    /// End the link to a server.
    Close(ServerId),
    /// Begin a link to a server, and greet it.
    Open(CarrierId, Reachable),
    /// The server with this `server_id` is out of reach. A leafnode waits before it connects again, so no attempt is needed to
    /// know that.
    Lost(String),
}

/// The carriers of one server, which is a leafnode or a part of a hub.
#[derive(Debug)]
pub struct RelayTable {
    own: Reachable,
    incarnation: Incarnation,
    /// Whether the servers of this one's cluster connect to it directly.
    has_routes: bool,
    /// The connections to hubs. Only the first one is used.
    hubs: Vec<CarrierId>,
    attachments: u64,
    /// What that hub has listed; `None` until it relays for this server.
    listed: Option<Vec<Reachable>>,
    /// The servers with connections of their own, each with its leafnodes.
    direct: BTreeMap<CarrierId, (Reachable, Vec<Reachable>)>,
    leafnodes: BTreeMap<CarrierId, Reachable>,
    last_path: u64,
    /// The last list that each carrier was sent, unless it was empty.
    sent: BTreeMap<CarrierId, Vec<Reachable>>,
    links: BTreeMap<ServerId, (CarrierId, Reachable)>,
}

impl Reachable {
    /// Returns how a server that has this entry is connected to it.
    pub fn link_kind(&self) -> LinkKind {
        if self.attachment.is_some() { LinkKind::Leafnode } else { LinkKind::Hub }
    }
}

impl RelayTable {
    /// Begins without carriers. `has_routes`: the server has a route port.
    pub fn new(own: Reachable, incarnation: Incarnation, has_routes: bool) -> Self {
        Self {
            own,
            incarnation,
            has_routes,
            hubs: Vec::new(),
            attachments: 0,
            listed: None,
            direct: BTreeMap::new(),
            leafnodes: BTreeMap::new(),
            last_path: 0,
            sent: BTreeMap::new(),
            links: BTreeMap::new(),
        }
    }

    /// Takes the present name of this server's cluster.
    pub fn set_cluster(&mut self, cluster: &str) {
        cluster.clone_into(&mut self.own.cluster);
    }

    /// Takes a connection to a hub.
    pub fn add_hub(&mut self, carrier: CarrierId) {
        self.attachments += u64::from(self.hubs.is_empty());
        self.hubs.push(carrier);
    }

    /// Takes the replication connection of a server, in place of any earlier one.
    pub fn add_direct(&mut self, carrier: CarrierId, server: Reachable) {
        self.direct.retain(|_, (known, _)| known.server != server.server);
        self.last_path += 1;
        self.direct.insert(carrier, (Reachable { path: self.last_path, attachment: None, ..server }, Vec::new()));
    }

    /// Relays for the leafnode on a connection from now on. Its entry has an attachment. `has_hub`: this server is a member
    /// of a hub's meta group.
    ///
    /// # Errors
    /// Why it cannot, with the remedy.
    pub fn add_leafnode(&mut self, carrier: CarrierId, leafnode: Reachable, has_hub: bool) -> Result<(), String> {
        let own = &self.own.name;
        let id = leafnode.server;
        if has_hub || !self.hubs.is_empty() {
            return Err(format!("server {own} extends the JetStream of a hub itself; connect to that hub"));
        }
        if id == self.own.server || self.is_direct(id) || self.is_superseded(&leafnode) {
            return Err(SAME_STORE.to_owned());
        }
        if self.leafnodes.contains_key(&carrier) {
            return Ok(());
        }
        if self.leafnodes.len() >= LEAFNODES_MAX {
            return Err(format!("server {own} relays for {LEAFNODES_MAX} leafnodes already; connect to another one"));
        }
        self.leafnodes.retain(|_, known| known.server != id);
        self.last_path += 1;
        self.leafnodes.insert(carrier, Reachable { path: self.last_path, ..leafnode });
        Ok(())
    }

    /// Forgets a connection that has closed, or a leafnode that is refused.
    pub fn remove(&mut self, carrier: CarrierId) {
        if self.hubs.first() == Some(&carrier) {
            self.listed = None;
            self.attachments += 1;
        }
        self.hubs.retain(|hub| *hub != carrier);
        self.direct.remove(&carrier);
        self.leafnodes.remove(&carrier);
    }

    /// Takes a [`RelayMessage::Servers`], or `None` for a [`RelayMessage::Refused`]. Those of leafnodes are ignored.
    pub fn handle_servers(&mut self, carrier: CarrierId, servers: Option<Vec<Reachable>>) {
        if self.hubs.first() == Some(&carrier) {
            self.listed = servers;
        } else if let Some((_, leafnodes)) = self.direct.get_mut(&carrier) {
            *leafnodes = servers.into_iter().flatten().filter(|it| it.attachment.is_some()).collect();
        }
    }

    /// Returns the request that a leafnode sends periodically, until its hub relays for it.
    pub fn attach_request(&self) -> Option<(CarrierId, RelayMessage)> {
        let server = self.own.server;
        let incarnation = self.incarnation;
        let number = self.attachments;
        let hub = self.hubs.first().filter(|_| self.listed.is_none())?;
        Some((*hub, RelayMessage::Attach { server, incarnation, number }))
    }

    /// Returns the leafnode that this server relays for on a connection.
    pub fn leafnode(&self, carrier: CarrierId) -> Option<&Reachable> {
        self.leafnodes.get(&carrier)
    }

    /// Whether frames of `from` are expected on a carrier.
    pub fn leads_to(&self, carrier: CarrierId, from: ServerId) -> bool {
        self.links.get(&from).is_some_and(|(known, _)| *known == carrier)
    }

    /// Whether the failure of a link of this kind closes its carrier, which is how the link begins again.
    ///
    /// The carrier of another server's leafnode belongs to other servers too, so that leafnode must not be able to close it.
    pub fn fails_with_link(&self, carrier: CarrierId, kind: LinkKind) -> bool {
        kind != LinkKind::Leafnode || self.leafnodes.contains_key(&carrier)
    }

    /// Returns the carrier for a frame that has arrived on `from` and is for another server. Only frames from and to the
    /// leafnodes of this server are passed on, so none can circle.
    pub fn next_hop(&self, from: CarrierId, to: ServerId) -> Option<CarrierId> {
        let direct = || self.direct.iter().find(|(_, (it, _))| it.server == to).map(|(carrier, _)| *carrier);
        let next = self.links.get(&to).map(|(carrier, _)| *carrier).or_else(direct)?;
        (next != from && [from, next].iter().any(|it| self.leafnodes.contains_key(it))).then_some(next)
    }

    /// Returns what follows from the changes since the last call.
    pub fn take_effects(&mut self) -> Vec<RelayEffect> {
        let mut effects = Vec::new();
        let old = self.leafnodes.iter().filter(|(_, it)| self.is_superseded(it) || self.is_direct(it.server));
        for carrier in old.map(|(carrier, _)| *carrier).collect::<Vec<_>>() {
            self.leafnodes.remove(&carrier);
            effects.push(RelayEffect::Send(carrier, RelayMessage::Refused(SAME_STORE.to_owned())));
        }
        let links = self.wanted_links();
        let mut sent = BTreeMap::new();
        for (carrier, list) in self.lists(&links) {
            if self.sent.get(&carrier).map_or(&[][..], Vec::as_slice) != list {
                effects.push(RelayEffect::Send(carrier, RelayMessage::Servers(list.clone())));
            }
            sent.extend((!list.is_empty()).then_some((carrier, list)));
        }
        let ended = self.links.iter().filter(|(server, link)| links.get(server) != Some(link));
        effects.extend(ended.map(|(server, _)| RelayEffect::Close(*server)));
        let begun = links.iter().filter(|(server, link)| self.links.get(server) != Some(link));
        effects.extend(begun.map(|(_, (carrier, server))| RelayEffect::Open(*carrier, server.clone())));
        let lost = self.links.iter().filter(|(server, _)| !links.contains_key(server));
        effects.extend(lost.map(|(_, (_, server))| RelayEffect::Lost(server.nats_id.clone())));
        self.sent = sent;
        self.links = links;
        effects
    }

    fn is_direct(&self, server: ServerId) -> bool {
        self.direct.values().any(|(direct, _)| direct.server == server)
    }

    /// Whether the same server has a later connection to the hub.
    fn is_superseded(&self, leafnode: &Reachable) -> bool {
        let mut all = self.direct.values().flat_map(|(_, leafnodes)| leafnodes).chain(self.leafnodes.values());
        all.any(|other| other.server == leafnode.server && other.attachment > leafnode.attachment)
    }

    fn wanted_links(&self) -> BTreeMap<ServerId, (CarrierId, Reachable)> {
        let mut candidates: Vec<_> = self.leafnodes.iter().map(|(carrier, it)| (*carrier, it.clone())).collect();
        for (carrier, (direct, leafnodes)) in &self.direct {
            let path = |leafnode: &Reachable| direct.path.rotate_left(32) ^ leafnode.path;
            candidates.extend(leafnodes.iter().map(|it| (*carrier, Reachable { path: path(it), ..it.clone() })));
        }
        // Within a cluster, messages need routes. A detour would keep a leader alive that no client there can reach.
        let is_neighbour = |it: &Reachable| self.has_routes && it.cluster == self.own.cluster;
        if let (Some(hub), Some(listed)) = (self.hubs.first(), &self.listed) {
            candidates.extend(listed.iter().filter(|it| !is_neighbour(it)).map(|it| (*hub, it.clone())));
        }
        let direct: BTreeSet<_> = self.direct.values().map(|(it, _)| it.server).chain([self.own.server]).collect();
        candidates.retain(|(_, it)| !direct.contains(&it.server));
        // Of the entries of one server, the last one stays.
        candidates.sort_by_key(|(_, it)| it.attachment);
        candidates.into_iter().map(|(carrier, it)| (it.server, (carrier, it))).collect()
    }

    fn lists(&self, links: &BTreeMap<ServerId, (CarrierId, Reachable)>) -> Vec<(CarrierId, Vec<Reachable>)> {
        let own_leafnodes = |carrier: &CarrierId| (*carrier, self.leafnodes.values().cloned().collect());
        let all_others = |(carrier, leafnode): (&CarrierId, &Reachable)| {
            let hub = [&self.own].into_iter().chain(self.direct.values().map(|(direct, _)| direct));
            let others = links.values().map(|(_, it)| it).filter(|it| it.server != leafnode.server);
            (*carrier, hub.chain(others).cloned().collect())
        };
        self.direct.keys().map(own_leafnodes).chain(self.leafnodes.iter().map(all_others)).collect()
    }
}

const SAME_STORE: &str =
    "another server has a copy of the leafnode's store directory; start one of them with an empty store directory";
