//! One reading of a server as a whole.

use clock::Timestamp;

use super::traffic::Traffic;

/// What one reading of `varz` says, as far as the screens need it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Server {
    /// Who answered.
    pub identity: Identity,
    /// What it carries.
    pub load: Load,
    pub traffic: Traffic,
    /// The part of the system account, if the dashboard polls through that.
    pub system_traffic: Option<Traffic>,
}

impl Server {
    pub(crate) const fn counters(&self) -> (Traffic, Option<Traffic>) {
        (self.traffic, self.system_traffic)
    }
}

/// Who a server is; a change of `id` or `start` is a restart.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Identity {
    /// The server's id, new at every start.
    pub id: String,
    /// Its name; equal to the id when none was configured.
    pub name: String,
    /// The version it reports.
    pub version: String,
    /// Such as `nats-rs 0.7.0`; empty for nats-server.
    pub implementation: String,
    /// Name of its cluster, empty when alone.
    pub cluster: String,
    pub start: Option<Timestamp>,
    /// When it answered, by its own clock.
    pub now: Option<Timestamp>,
    /// How long it runs, in its own words (`3h2m1s`).
    pub uptime: String,
    pub has_jetstream: bool,
}

impl Identity {
    /// Returns the version of its program. nats-rs reports that of a nats-server too, for clients.
    pub(crate) fn shown_version(&self) -> &str {
        if self.implementation.is_empty() { &self.version } else { &self.implementation }
    }

    /// Whether `earlier` was the same run of the same server.
    pub fn is_same_run(&self, earlier: &Self) -> bool {
        self.id == earlier.id && self.start == earlier.start
    }

    /// Whether `earlier` has another configured name, as after a failover to another server of the cluster.
    pub fn is_other_server(&self, earlier: &Self) -> bool {
        self.name != earlier.name && self.name != self.id
    }
}

/// What a server carries at the time of the reading.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Load {
    /// CPU use in percent of one core.
    pub cpu_percent: f64,
    pub memory_bytes: u64,
    /// The memory budget and its uses, if the server reports them.
    pub budget: Option<(u64, [(&'static str, u64); 6])>,
    pub cores: u64,
    pub connections: u64,
    pub connections_total: u64,
    /// Limit of client connections; 0 when unknown.
    pub connections_max: u64,
    /// Subscriptions, internal ones included.
    pub subscriptions: u64,
    /// Connections to other servers of the cluster.
    pub routes: u64,
    pub leafnodes: u64,
    /// Connections closed since the start because they did not read fast enough.
    pub slow_consumers: u64,
    /// Connections closed since the start because they answered no ping.
    pub stale_connections: u64,
    /// Times a publisher was made to wait for a slow reader.
    pub stalled_clients: u64,
    /// Bytes that may wait for one connection before it is closed; 0 when unknown.
    pub pending_bytes_max: u64,
}
