//! MQTT 3.1.1 and 5, without sockets.
//!
//! An [`MqttSession`] translates for a [`server_core::ClientSession`], which decides about logins, permissions, mappings
//! and imports as it does for NATS clients. Sessions, retained messages and messages with QoS 1 and 2 are stored in the
//! JetStream of the account, under the names that nats-server uses. [`Mqtt`] is what the sessions of a server share.
//!
//! **Invariants:** no thread waits for JetStream; responses arrive in a mailbox. A client ID has one holder at a time, and
//! the next one starts after the last one's writes have ended. Locks are taken in this order: a session without a
//! connection, a connection's outgoing messages, then the account's directory, a mailbox or an `Outbound`.
//!
//! Retained messages and offline sessions stay in JetStream and take no memory here, apart from the packet IDs of
//! unacknowledged messages. A new subscription reads retained messages with direct gets, and a resumed session has its
//! consumers redeliver at once. The price is that two streams have options which nats-server does not set.

mod account_sessions;
pub mod codec;
mod directory;
mod election;
mod importers;
mod location;
mod login_turns;
mod mailbox;
mod names;
mod offline;
mod offline_memory;
mod outgoing;
mod properties;
mod publication;
mod refusals;
mod requests;
mod retained;
mod service;
mod session;
mod sparkplug;
mod stored;
pub mod topic;

pub use offline::Unstored;
pub use service::Mqtt;
pub use session::MqttSession;
