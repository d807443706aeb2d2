//! Connections between servers, without sockets: routes, gateways and leafnodes.
//!
//! A [`PeerSession`] takes the bytes of one connection. All sessions share [`Peering`], which knows the other servers and
//! decides which connections to open. Interest and delivery are in `server-core`.
//!
//! `tests/simulation` runs whole networks of sessions from a seed.
//!
//! # Invariants
//!
//! - A peer receives each message once, and never the same plain interest twice.
//! - Until an accepted connection has logged in, it can do nothing else but agree on compression.
//! - Interest in an unknown account is kept (`AccountDirectory`), because the account may be loaded later.
//! - A reload checks the login and the pinned certificate of every connection again, whichever side has opened it.

mod backlog;
mod compression;
mod credentials;
mod exchange;
mod forwarding;
mod gateway;
mod input_buffer;
mod leafnode;
mod losses;
mod permission;
mod probation;
mod probe;
mod replication;
mod route;
mod s2;
mod session;
mod settings;
mod shared;
mod topology;
mod wire;

pub use credentials::{Credentials, CredentialsError};
pub use forwarding::Forwarding;
pub use s2::{Chunk, Compressor, S2Error, decode_chunk};
pub use session::{PeerSession, PeerSetup, WritePolicy};
pub use settings::{Listener, OwnAddresses, PeerSettings, PortKind, SettingsError, configured_cluster_name};
pub use shared::{PeerRecord, Peering};
pub use topology::{ClusterFacts, Dial, Purpose};
