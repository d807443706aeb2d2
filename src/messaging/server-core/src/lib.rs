//! Connections without sockets.
//!
//! A [`ClientSession`] takes the bytes of one client and decides; messages go through [`deliver()`] straight into the
//! [`Outbound`] queues of their receivers. This crate reads no clock, starts no thread and opens no socket: the shell
//! gives it a [`Batch`] with the time, and a [`Link`] for each connection.
//!
//! # Invariants
//!
//! - A thread that holds the lock of the sublists in `Interest`, of reply permits, of reply routes or of awaited
//!   replies takes no other lock and does not wait.
//! - While an `Outbound` is locked, it calls only its `Link`, which never waits. Threads decide under this lock whether
//!   a subscription has ended, and count its messages.
//! - A reload changes subscriptions and never replaces them, because another thread may be delivering to the old one.

mod account_directory;
mod account_state;
mod barrier;
mod batch;
mod connection;
mod content_encoding;
mod deliver;
mod event_source;
mod flows;
mod frames;
mod imported_pulls;
mod imports;
mod interest;
mod interest_watch;
mod internal;
mod latency;
mod match_cache;
mod outbound;
mod peer;
mod publish_internal;
mod reader_request;
mod reload_preview;
mod remote_latency;
mod run;
mod services;
mod session;
mod shares;
mod subscription;
mod symptoms;
mod throttle;
mod trace;
mod translator;
mod view;
pub mod wire_trace;

pub use account_directory::AccountDirectory;
pub use account_state::{AccountCounters, AccountState, Congestion};
pub use barrier::DeliveryBarrier;
pub use batch::{Batch, Stall, Touched};
pub use connection::{
    Connection, ConnectionCommand, ConnectionCounters, ConnectionDetails, ConnectionId, ConnectionKind, PeerAddress,
    PeerCertificate, TraceLog,
};
pub use content_encoding::encode_json;
pub use deliver::{Message, Publisher, deliver};
pub use event_source::EventSource;
pub use flows::Flows;
pub use frames::{
    FrameReceiver, HubLogins, HubState, HubStateCell, LeafnodeCarrier, Neighbours, ReplicationHost, ReplicationSender,
};
pub use imports::{
    CROSSINGS_MAX, ImportChain, ImportingSubscription, OwedReply, ReplyRoutes, ServiceRoute, sweep_replies,
};
pub use interest::{Interest, InterestKey, Matches, RemoteEntry, Scope};
pub use interest_watch::InterestWatch;
pub use internal::{
    InternalDelivery, InternalMessage, InternalReceiver, OtherReceivers, Owner, ResponseWatcher, Traced,
};
pub use outbound::{
    Appended, BufferPool, CHUNK_BYTES, Flushed, Line, Link, Outbound, OutboundTotals, QueueEnd, SHARED_BODY_MIN,
    WRITE_AT_ONCE_MIN,
};
pub use peer::{
    Arrival, Copies, Destination, Fence, Gateways, HandOverMember, HandOverQueue, Ingress, MQTT_STORED_IN, NameHash,
    OriginSupport, Peer, PeerContext, PeerKind, PeerPublisher, PeerTraffic, PeerTraits, Ping, PublishDenied,
    SERVER_QUEUE, UnconfirmedPeer, Withheld, is_link_subject, is_stored_in, name_hash, relay, relay_back,
};
pub use publish_internal::{publish_all, publish_internal};
pub use reload_preview::{Forecast, ReloadPreview};
pub use remote_latency::join_remote_latency;
pub use services::{install_services, install_services_of, remove_services};
pub use session::{
    Admission, ClientSession, CookieCredentials, Greeting, LogLine, SessionOutput, asks_for_websocket,
    closed_reason_of, expiry_error, is_reserved_queue, is_reserved_subject,
};
pub use shares::{Share, Shares};
pub use subscription::{Receiver, Subscription, SubscriptionRef};
pub use symptoms::{About, Reader, Symptoms};
pub use throttle::{AccountThrottle, Allowance, RateWait, Throttle, TooManyConnections};
pub use trace::{StreamVerdict, Trace};
pub use translator::{Offer, Recipient, Translator};
pub use view::{AccountEntry, Published, ServerCounters, ServerView, Settings, WebsocketSettings};
