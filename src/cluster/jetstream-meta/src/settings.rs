//! The settings of a [`Meta`](crate::Meta), and its view of the other servers.

use std::time::Duration;

use clock::Now;
use jetstream_api::ServerLimits;
use level::Level;
use raft_group::{LinkKind, Liveness, RaftContext, ServerId, StreamId};

use crate::record::ServerInfo;

/// The configuration of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MetaSettings {
    /// What the other servers learn of it.
    pub server: ServerInfo,
    /// Whether it has neither a route nor a gateway port.
    pub is_single_server: bool,
    /// `unique_tag`; empty if there is none.
    pub unique_tag: String,
    /// `max_ha_assets`; 0 is unlimited.
    pub ha_assets_max: u64,
    /// The limits for single streams.
    pub limits: ServerLimits,
    /// Sizes and times that only tests change.
    pub tuning: Tuning,
}

/// Sizes and times of the meta group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tuning {
    /// A voter whose server is offline for this long loses its place.
    pub lost_after: Duration,
    /// A snapshot is due after this many bytes of entries, or after four times its own size if that is more.
    pub snapshot_bytes: u64,
    /// The size of the pieces in which the metadata is sent to a server.
    pub piece_bytes: usize,
    /// The highest level that the server supports. With a higher one than its build has, it stands for a later build.
    pub level: Level,
}

impl Default for Tuning {
    fn default() -> Self {
        Self {
            lost_after: Duration::from_secs(300),
            snapshot_bytes: 4 << 20,
            piece_bytes: 512 << 10,
            level: Level::SUPPORTED,
        }
    }
}

/// The state of a server's connections to other servers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Routes {
    /// Configured routes and gateways that have not led to a server yet. A first start waits for them.
    pub missing: Vec<String>,
    /// The other JetStream servers that control messages reach, also those of another cluster.
    pub linked: Vec<ServerId>,
}

/// What a server knows from the server heartbeats and announcements of all servers.
pub trait Observations {
    /// Returns the live server that leads the group of `stream`.
    fn leader(&self, stream: StreamId) -> Option<ServerId>;

    /// Returns what the streams of `server` use.
    fn stats(&self, server: ServerId) -> ServerUsage;

    /// Returns the revision of the metadata that `server` has last announced.
    fn revision(&self, server: ServerId) -> u64;

    /// Whether this server is new in the cluster, and has streams on its disk whose offers have no response yet.
    fn brings_streams(&self) -> bool {
        false
    }

    /// Returns how another server is connected, from before its first message.
    fn link_kind(&self, _server: ServerId) -> LinkKind {
        LinkKind::Direct
    }

    /// Whether this server has a remote that leads, or may lead, to a hub with the same JetStream.
    fn has_hub(&self) -> bool {
        false
    }

    /// Whether an account of this leafnode has logged in to the hub, and so means the same tenant there.
    fn has_hub_login(&self, _account: &str) -> bool {
        true
    }
}

/// What the streams of a server use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ServerUsage {
    pub memory_bytes: u64,
    pub file_bytes: u64,
}

/// The time and the state of the servers, for one call of a [`Meta`](crate::Meta).
#[derive(Clone, Copy)]
pub struct MetaContext<'a> {
    /// The time. Its monotonic part must not go back.
    pub now: Now,
    /// Which servers are offline.
    pub servers: &'a Liveness,
    /// Leaders and usage.
    pub observations: &'a dyn Observations,
}

impl<'a> MetaContext<'a> {
    pub(crate) fn raft(&self) -> RaftContext<'a> {
        RaftContext { now: self.now.mono, servers: self.servers }
    }

    pub(crate) fn own(&self) -> ServerId {
        self.servers.server()
    }

    pub(crate) fn is_live(&self, server: ServerId) -> bool {
        self.servers.is_live(server)
    }
}
