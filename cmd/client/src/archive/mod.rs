//! Archives of what servers said about themselves: the ZIP files that the official tool's audits make and read.
//!
//! Each file in them has tags, listed in a manifest, which say what it is about; its path follows from them. Reports about
//! servers come from an archive as from a connection, see [`ServerSource`](crate::ServerSource).
//!
//! Source: nats-io/jsm.go, "Audit Archive Format Specification".

mod answers;
mod heartbeat;
mod reader;
mod tags;
mod writer;

pub use reader::Archive;
pub use tags::Tags;
pub use writer::ArchiveWriter;

/// The path of the file that lists all others with their tags.
const MANIFEST: &str = "capture/misc/manifest.json";

/// What the artifacts of an archive are, by the names that its tags have for them.
pub mod artifact {
    /// `HEALTHZ` of a server.
    pub const HEALTH: &str = "health";
    /// `VARZ` of a server.
    pub const VARIABLES: &str = "variables";
    /// `EXPVARZ` of a server.
    pub const PROCESS_VARIABLES: &str = "exp_variables";
    /// `CONNZ` of a server.
    pub const CONNECTIONS: &str = "connections";
    /// `ROUTEZ` of a server.
    pub const ROUTES: &str = "routes";
    /// `GATEWAYZ` of a server.
    pub const GATEWAYS: &str = "gateways";
    /// `LEAFZ` of a server.
    pub const LEAFNODES: &str = "leafs";
    /// `SUBSZ` of a server.
    pub const SUBSCRIPTIONS: &str = "subs";
    /// `JSZ` of a server.
    pub const JETSTREAM: &str = "jetstream_info";
    /// `ACCOUNTZ` of a server.
    pub const ACCOUNTS: &str = "accounts";
    /// `CONNZ` of an account on a server.
    pub const ACCOUNT_CONNECTIONS: &str = "account_connections";
    /// `LEAFZ` of an account on a server.
    pub const ACCOUNT_LEAFNODES: &str = "account_leafs";
    /// `SUBSZ` of an account on a server.
    pub const ACCOUNT_SUBSCRIPTIONS: &str = "account_subs";
    /// `JSZ` of an account on a server.
    pub const ACCOUNT_JETSTREAM: &str = "account_jetstream_info";
    /// `INFO` of an account on a server.
    pub const ACCOUNT_INFO: &str = "account_info";
    /// `RAFTZ` of a server about an account.
    pub const ACCOUNT_RAFT: &str = "account_raftz";
    /// `IPQUEUESZ` of a server about an account.
    pub const ACCOUNT_QUEUES: &str = "account_ipqueues";
    /// A stream of an account on a server, with its consumers.
    pub const STREAM: &str = "stream_info";
    /// `/metrics` of a server, as text. Only nats-rs reports it.
    pub const METRICS: &str = "metrics";
    /// The configuration of a server without its secrets, as text. Only nats-rs reports it.
    pub const CONFIGURATION: &str = "configuration";
    /// A profile of a server's process.
    pub const PROFILE: &str = "profile";
}
