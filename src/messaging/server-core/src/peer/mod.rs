//! Other servers as receivers and senders of messages. The crate `server-links` has their handshakes.

mod deliver;
mod domain;
mod fence;
mod gateway_reply;
mod hand_over_queue;
mod ingress;
mod mqtt_topics;
mod publisher;
mod response_mark;
mod server_queue;
mod stored_subject;
mod tried_mark;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use account::{ImportedStream, PeerRules};
use arc_swap::ArcSwap;
use clock::Timestamp;
use memory_budget::Receiver;
use protocol::{Word, WordBuf};

use crate::connection::Connection;

pub(crate) use deliver::{append_to_peer, to_peer, wire_message};
pub(crate) use domain::dead_letter_receivers;
pub use fence::{Fence, Ping};
pub(crate) use gateway_reply::{GATEWAY_REPLIES, GATEWAY_REPLY_INTEREST, GatewayReplies, Redirect, without_prefix};
pub use gateway_reply::{Gateways, NameHash, name_hash};
pub(crate) use hand_over_queue::HAND_OVER_PREFIX;
pub use hand_over_queue::{Copies, HandOverMember, HandOverQueue, UnconfirmedPeer};
pub use ingress::Ingress;
pub use mqtt_topics::{MQTT_STORED_IN, is_stored_in};
pub use publisher::{PeerContext, PeerPublisher, PublishDenied};
pub use response_mark::Withheld;
pub use server_queue::{Arrival, SERVER_QUEUE, relay, relay_back};

/// What the subjects start with by which servers detect loops of leafnode connections.
pub(crate) const LOOP_DETECTION_PREFIX: &str = "$LDS.";

/// What lines between routes have in place of the cluster of a leafnode that has none. No cluster may have this name.
const NO_CLUSTER: &Word = Word::constant(b"_");

/// The role of another server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PeerKind {
    /// A server of this cluster.
    Route,
    /// A server of another cluster.
    Gateway,
    /// A leafnode of this server.
    Spoke,
    /// A server whose leafnode this one is.
    Hub,
}

impl PeerKind {
    /// Whether it is on a leafnode connection.
    pub const fn is_leafnode(self) -> bool {
        matches!(self, Self::Spoke | Self::Hub)
    }

    /// Whether it receives its own messages again after an import has moved them to another account. A hub does not, or
    /// imports on both sides could pass a message back and forth forever.
    ///
    /// Observed: nats-server 2.15.1.
    pub const fn gets_imports_back(self) -> bool {
        matches!(self, Self::Spoke)
    }

    /// Whether it sends a message to each server of this cluster that has interest, and not to one for all.
    pub(crate) const fn sends_copies(self) -> bool {
        matches!(self, Self::Route | Self::Hub)
    }

    /// Its place in counters by kind: routes, gateways, leafnodes.
    pub const fn index(self) -> usize {
        match self {
            Self::Route => 0,
            Self::Gateway => 1,
            Self::Spoke | Self::Hub => 2,
        }
    }
}

/// How much a route understands of the leafnodes behind its peer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum OriginSupport {
    /// Nothing.
    #[default]
    None,
    /// Their clusters (`lnoc`).
    Clusters,
    /// Also that a leafnode has no cluster (`ln`).
    All,
}

/// What a handshake has found out about another server.
#[derive(Clone, Debug, Default)]
pub struct PeerTraits {
    pub name: String,
    /// The hash of a route's server ID, or of a gateway's cluster name.
    pub hash: NameHash,
    /// The cluster of a leafnode or hub; empty for none.
    pub cluster: String,
    /// This server has opened the connection. Unlike its role, the peer cannot choose this.
    pub is_solicited: bool,
    /// Lines to it name their account.
    pub has_account: bool,
    pub has_headers: bool,
    pub has_traces: bool,
    /// Nothing shows that it is nats-rs.
    pub is_nats_server: bool,
    /// It knows the mark of messages that must not become requests.
    pub has_response_mark: bool,
    /// Its publishers wait while this server does not read.
    pub waits_for_room: bool,
    /// It knows the mark of messages that another server has passed on for a queue group.
    pub has_tried_mark: bool,
    /// It must neither learn the interest of other leafnodes, nor receive their messages.
    pub is_isolated: bool,
    /// What it understands of leafnodes.
    pub origins: OriginSupport,
    /// Its `LS-` names no cluster: it has `lnoc` without `lnocu`.
    pub omits_origin_in_removals: bool,
    /// Bytes of a line that it accepts. Servers do not announce this, so it is what this server accepts.
    pub line_bytes_max: usize,
}

/// How long a route or gateway may take to bring the interest of the other server.
const NEW_PEER_AGE_MAX: Duration = Duration::from_secs(5);

/// A connection to another server after its handshake.
#[derive(Debug)]
pub struct Peer {
    pub connection: Arc<Connection>,
    /// The role of the other server.
    pub kind: PeerKind,
    /// What else is known of it.
    pub traits: PeerTraits,
    /// The messages that it may receive. After a change, call [`crate::Interest::invalidate_matches`].
    pub may_receive: ArcSwap<PeerRules>,
    /// The [`Ingress::origin`] of its messages, unless their lines name one. The handshake rejects a name that is not a word.
    origin: WordBuf,
    pings: fence::Pings,
    /// The largest message that it is known to accept. Only a hub that announces its limit has one.
    payload_max: AtomicUsize,
    is_other_domain: AtomicBool,
    /// It is on a leafnode connection whose two sides have one JetStream.
    extends_jetstream: AtomicBool,
    is_in_doubt: AtomicBool,
    is_closed: AtomicBool,
}

impl Peer {
    /// A peer that has just completed its handshake.
    pub fn new(connection: Arc<Connection>, kind: PeerKind, traits: PeerTraits, may_receive: PeerRules) -> Arc<Self> {
        // A slow gateway or leafnode must not slow down the publishers of this cluster.
        match kind {
            PeerKind::Route => connection.outbound.pace_publishers(Receiver::Route(traits.name.as_str().into())),
            PeerKind::Hub if traits.is_solicited => {
                connection.outbound.pace_publishers(Receiver::Hub(traits.name.as_str().into()));
            }
            PeerKind::Hub | PeerKind::Spoke | PeerKind::Gateway => {}
        }
        let may_receive = ArcSwap::from_pointee(may_receive);
        let origin = if kind.is_leafnode() && traits.cluster.is_empty() {
            NO_CLUSTER.to_owned()
        } else {
            Word::escaped(traits.cluster.as_bytes()).into_owned()
        };
        let (pings, is_other_domain, extends_jetstream, is_in_doubt, is_closed) = Default::default();
        Arc::new(Self {
            connection,
            kind,
            traits,
            may_receive,
            origin,
            pings,
            payload_max: AtomicUsize::new(usize::MAX),
            is_other_domain,
            extends_jetstream,
            is_in_doubt,
            is_closed,
        })
    }

    /// Whether the connection has yet to show that it works after an outage of the network.
    pub fn is_in_doubt(&self) -> bool {
        self.is_in_doubt.load(Ordering::Relaxed)
    }

    /// Sets that, and returns the previous value.
    pub fn set_in_doubt(&self, is_in_doubt: bool) -> bool {
        self.is_in_doubt.swap(is_in_doubt, Ordering::Relaxed)
    }

    /// Whether the connection is so young that its interest, or other connections of a start, may still be on their way.
    pub fn is_new(&self, now: Timestamp) -> bool {
        now.since(self.connection.start) < NEW_PEER_AGE_MAX
    }

    /// Stops deliveries to it at once; removing its interest takes longer.
    pub fn close(&self) {
        self.is_closed.store(true, Ordering::Relaxed);
    }

    /// The word for an account in lines to this peer, which is empty if they have none. `None` if no line can name the account.
    #[inline]
    pub(crate) fn account_word<'a>(&self, name: Option<&'a Word>) -> Option<&'a Word> {
        if self.traits.has_account { name } else { Some(Word::EMPTY) }
    }

    /// Whether a line of this length may be sent. A peer closes the connection at a longer one, with the messages of all
    /// accounts on it. Subjects from headers and configurations, and many queue groups together, can be that long.
    #[inline]
    pub(crate) fn takes_line(&self, length: usize) -> bool {
        length <= self.traits.line_bytes_max
    }

    /// Notes the size above which the peer closes the connection.
    pub fn set_payload_max(&self, bytes: usize) {
        self.payload_max.store(bytes, Ordering::Relaxed);
    }

    /// Whether it may say in `Nats-Request-Info` who has sent a request. A leafnode that connects here may call itself a hub,
    /// so only a hub that this server has chosen is believed.
    pub(crate) fn vouches_for_clients(&self) -> bool {
        !self.kind.is_leafnode() || self.kind == PeerKind::Hub && self.traits.is_solicited
    }

    pub fn is_closed(&self) -> bool {
        self.is_closed.load(Ordering::Relaxed)
    }
}

/// Receivers behind a peer that are announced as one unit.
#[derive(Debug)]
pub struct Destination {
    pub peer: Arc<Peer>,
    /// Set if the receivers are behind a leafnode connection, of this server or of a route: the cluster at its other
    /// end, which is empty for none.
    pub origin: Option<Box<str>>,
    /// Set if this is in an exporting account, and the leafnode is bound to an importing one.
    pub import: Option<Arc<ImportedStream>>,
}

impl Destination {
    /// Whether the receivers are in the leafnode cluster `cluster`.
    pub(crate) fn is_in(&self, cluster: &[u8]) -> bool {
        !cluster.is_empty() && self.origin.as_deref().map(str::as_bytes) == Some(cluster)
    }

    /// Whether the peer's permissions let a message through that is published to `subject`.
    pub(crate) fn permits(&self, subject: &[u8], queue: Option<&str>) -> bool {
        if self.import.as_ref().is_some_and(|import| !import.carries(subject)) {
            return false;
        }
        let imported = self.import.as_ref().map(|import| import.local_subject(subject));
        let subject = gateway_reply::without_prefix(imported.as_deref().unwrap_or(subject));
        // The leafnode's streams cannot tell that the message was imported.
        if self.import.as_ref().is_some_and(|import| !import.may_be_stored(subject)) {
            return false;
        }
        self.peer.may_receive.load().allow_message(subject, queue.map(str::as_bytes)) && !self.denies_topic_of(subject)
    }

    /// Equal for destinations that one line reaches.
    pub(crate) fn line_key(&self) -> (u64, *const ImportedStream) {
        (self.peer.connection.id.0, self.import.as_ref().map_or(std::ptr::null(), Arc::as_ptr))
    }
}

/// The messages from and to one kind of peer.
#[derive(Debug, Default)]
pub struct PeerTraffic {
    pub in_messages: AtomicU64,
    pub in_bytes: AtomicU64,
    pub out_messages: AtomicU64,
    pub out_bytes: AtomicU64,
}

/// Whether servers use a subject among themselves, so that permissions do not apply to interest in it.
pub fn is_link_subject(subject: &str) -> bool {
    subject.starts_with(LOOP_DETECTION_PREFIX)
        || subject.as_bytes().starts_with(GATEWAY_REPLIES)
        || subject.starts_with("$GR.")
}
