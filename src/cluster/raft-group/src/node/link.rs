//! The links to other servers, without their connections: which items pass, and which link an item takes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use clock::Moment;

use crate::greeting::Hello;
use crate::host::Lane;
use crate::ids::{ServerId, StreamId};
use crate::message::{Item, ServerHeartbeat};
use crate::relay::{LinkKind, Reachable};

/// Server heartbeats show that a server is live. Other traffic counts if none has come for this long, because one may
/// wait behind it.
const TRAFFIC_PERIOD: Duration = Duration::from_millis(300);

/// One connection with another server, or a relayed link inside one: a socket, or a part of a simulated network.
pub trait Link {
    fn state(&self) -> &LinkState;
}

/// What is known of a link before its first item.
#[derive(Clone, Debug)]
pub struct Handshake {
    pub kind: LinkKind,
    /// A relayed link has the lane of the log, and carries both.
    pub lane: Lane,
    /// Of two direct links of the same lane, the one with the higher number stays.
    pub serial: u64,
    /// The `server_name`, `server_id` and cluster in the other server's INFO.
    pub name: String,
    pub nats_id: String,
    pub cluster: String,
}

impl Handshake {
    /// Describes the link of a [`RelayEffect::Open`](crate::RelayEffect::Open).
    pub fn relayed(other: Reachable) -> Self {
        let kind = other.link_kind();
        Self { kind, lane: Lane::Log, serial: 0, name: other.name, nats_id: other.nats_id, cluster: other.cluster }
    }
}

/// The part of a link that its senders, its receiver and the [`NodeCore`](super::NodeCore) share.
#[derive(Debug)]
pub struct LinkState {
    pub handshake: Handshake,
    is_open: AtomicBool,
    is_foreign: AtomicBool,
}

impl LinkState {
    pub fn new(handshake: Handshake) -> Self {
        Self { handshake, is_open: AtomicBool::new(true), is_foreign: AtomicBool::new(false) }
    }

    pub fn is_relayed(&self) -> bool {
        self.handshake.kind != LinkKind::Direct
    }

    /// Whether it was neither closed nor replaced.
    #[inline]
    pub fn is_open(&self) -> bool {
        self.is_open.load(Ordering::Acquire)
    }

    /// Drops what still arrives. Returns whether the caller must close a connection, which a relayed link only shares.
    pub fn close(&self) -> bool {
        self.is_open.swap(false, Ordering::AcqRel) && !self.is_relayed()
    }

    /// Whether it is closed for groups.
    #[inline]
    pub fn is_foreign(&self) -> bool {
        self.is_foreign.load(Ordering::Acquire)
    }

    /// Lets all items pass.
    pub fn open_for_groups(&self) {
        self.is_foreign.store(false, Ordering::Release);
    }

    pub(super) fn close_for_groups(&self) {
        self.is_foreign.store(true, Ordering::Release);
    }

    /// Whether the item may pass, in either direction. A foreign server can still find out which cluster it should join.
    #[inline]
    pub fn carries(&self, item: &Item) -> bool {
        !self.is_foreign() || matches!(item, Item::Hello(_) | Item::Control(Some(StreamId::META), _))
    }

    /// Whether the connection also carries the frames of leafnodes.
    pub fn is_carrier(&self) -> bool {
        !self.is_relayed() && self.handshake.lane == Lane::Log
    }
}

/// The current link of each server and lane.
#[derive(Debug)]
pub struct Links<L>(BTreeMap<(ServerId, Lane), Arc<L>>);

/// What becomes of an item for another server.
#[derive(Debug)]
pub enum Route<'a, L> {
    Send(&'a Arc<L>),
    /// It is dropped, and the local peer of this stream gets a [`ServerChange::Congested`](crate::ServerChange::Congested).
    Congested(StreamId),
    /// It is dropped, because no link carries it.
    NoLink,
}

impl<L> Default for Links<L> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<L> Clone for Links<L> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<L: Link> Links<L> {
    pub fn get(&self, server: ServerId, lane: Lane) -> Option<&Arc<L>> {
        self.0.get(&(server, lane))
    }

    pub fn all(&self) -> impl Iterator<Item = &Arc<L>> {
        self.0.values()
    }

    /// Returns the link for the log of each server of this JetStream cluster.
    pub fn members(&self) -> impl Iterator<Item = (ServerId, &Arc<L>)> {
        let members = self.0.iter().filter(|((_, lane), link)| *lane == Lane::Log && !link.state().is_foreign());
        members.map(|((server, _), link)| (*server, link))
    }

    /// Chooses the link for an item. A congested one takes only what Raft would not send again.
    pub fn route(&self, to: ServerId, lane: Lane, item: &Item, is_congested: impl FnOnce(&L) -> bool) -> Route<'_, L> {
        let relayed = || self.get(to, Lane::Log).filter(|link| link.state().is_relayed());
        let Some(link) = self.get(to, lane).or_else(relayed).filter(|link| link.state().carries(item)) else {
            return Route::NoLink;
        };
        if let Item::Message(stream, message) = item
            && message.is_droppable()
            && is_congested(link)
        {
            return Route::Congested(*stream);
        }
        Route::Send(link)
    }

    /// Returns the link that is replaced or removed.
    pub(super) fn set(&mut self, server: ServerId, lane: Lane, link: Option<Arc<L>>) -> Option<Arc<L>> {
        match link {
            Some(link) => self.0.insert((server, lane), link),
            None => self.0.remove(&(server, lane)),
        }
    }
}

/// Sorts what arrives on one link, so that only greetings and signs of life need the [`NodeCore`](super::NodeCore).
#[derive(Debug)]
pub struct LinkReader {
    server: Option<ServerId>,
    /// When the server was last recorded as live.
    noted: Moment,
}

/// Who takes an item that has arrived.
#[derive(Debug, PartialEq, Eq)]
pub enum Received {
    /// The item is ignored.
    Dropped,
    /// [`NodeCore::handle_hello`](super::NodeCore::handle_hello).
    Hello { hello: Hello, is_first: bool },
    /// [`NodeCore::handle_heartbeat`](super::NodeCore::handle_heartbeat).
    Heartbeat(ServerId, ServerHeartbeat),
    /// The groups, or the server.
    Item(ServerId, Item),
}

impl LinkReader {
    pub fn new(now: Moment) -> Self {
        Self { server: None, noted: now }
    }

    /// Returns the other server, once it has greeted.
    pub fn server(&self) -> Option<ServerId> {
        self.server
    }

    /// Notes that bytes have arrived. Returns their sender if [`NodeCore::handle_traffic`](super::NodeCore::handle_traffic) is due.
    #[inline]
    pub fn handle_traffic(&mut self, link: &LinkState, now: Moment) -> Option<ServerId> {
        let server = self.server?;
        if link.handshake.lane == Lane::Bulk || now < self.noted + TRAFFIC_PERIOD {
            return None;
        }
        self.noted = now;
        Some(server)
    }

    /// Takes the next item.
    ///
    /// # Errors
    /// The other server breaks the protocol. The caller closes the connection.
    #[inline]
    pub fn handle_item(&mut self, link: &LinkState, item: Item, now: Moment) -> Result<Received, String> {
        if !link.is_open() || !link.carries(&item) {
            return Ok(Received::Dropped);
        }
        match (item, self.server) {
            (Item::Hello(hello), Some(known)) if hello.server != known => Err("it has changed its ID".to_owned()),
            (Item::Hello(hello), known) => {
                self.server = Some(hello.server);
                Ok(Received::Hello { hello: *hello, is_first: known.is_none() })
            }
            // The rest of the link before this one, on the same connection.
            (_, None) if link.is_relayed() => Ok(Received::Dropped),
            (_, None) => Err("its first frame does not say who it is".to_owned()),
            (Item::ServerHeartbeat(heartbeat), Some(server)) => {
                self.noted = now;
                Ok(Received::Heartbeat(server, heartbeat))
            }
            (item, Some(server)) => Ok(Received::Item(server, item)),
        }
    }
}
