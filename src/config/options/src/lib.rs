//! Typed settings of a server: from a configuration file and flags to [`Options`], and from old to new ones.
//!
//! - [`load_file`] reads a file into [`Loaded`]: options, the position of every setting, digest and warnings;
//! - each block of the configuration has its own file with a struct and a table of its keys.
//!
//! Nothing here opens a file or reads the environment by itself: both come through [`ConfigInputs`].
//!
//! A row such as `Field::boolean` says what a key takes and which setting it fills. A row in `arguments/` does that for
//! a flag, and a line in `reload/compare.rs` says whether a reload may change the setting.
//!
//! **Invariant:** every option of nats-server has a type, even if its subsystem is missing, so that every valid file
//! can be checked, compared and formatted. `unbuilt` lists the features that are enabled but not supported.

mod account_checks;
mod accounts;
mod address;
mod arguments;
mod auth;
mod cluster;
mod compression;
mod error;
mod exports;
mod field;
mod flags;
mod flatten;
mod gateway;
mod jetstream;
mod jetstream_limits;
mod keys;
mod leaf_remote;
mod leafnodes;
mod limits;
mod listen;
mod load;
mod logging;
mod mappings;
mod monitoring;
mod mqtt;
mod nkey;
mod ocsp;
mod oidc;
mod one_way_rules;
mod operator;
mod options;
mod origin;
mod passwords;
mod permissions;
mod process;
mod reader;
mod reload;
mod role_holders;
mod server;
mod slips;
mod subjects;
mod surprises;
mod tls;
mod unbuilt;
mod url;
mod user_limits;
mod validate;
mod websocket;

pub use accounts::AccountsOptions;
pub use address::Port;
pub use arguments::{ArgumentError, Invocation, ServeArguments, SignalCommand, SignalRequest, parse_arguments};
pub use auth::{AuthOptions, SimpleAuthOptions};
pub use cluster::{ClusterOptions, PeerLivenessOptions, RoutePermissions, RoutePool};
pub use compression::Compression;
pub use conf::{ConfigInputs, Position};
pub use error::{Errors, Problem, ProblemKind, Warning};
pub use field::FieldKind;
pub use flags::{FlagConflict, FlagOverrides};
pub use flatten::{Setting, flatten};
pub use gateway::{GatewayOptions, RemoteGatewayOptions};
pub use jetstream::{
    AccountJetStreamOptions, EncryptionOptions, JetStreamOptions, ScrubOptions, StoreCipher, SyncOptions, TpmOptions,
};
pub use jetstream_limits::{BatchLimitOptions, JetStreamLimitOptions, JetStreamTuning};
pub use keys::{KeyHelp, known_keys};
pub use leaf_remote::{
    LEAFNODE_PORT, LeaderMigration, LeafDenials, LeafIdentity, LeafIsolation, LeafProxyOptions, LeafWebsocketOptions,
    RemoteLeafOptions,
};
pub use leafnodes::{LeafAuthOptions, LeafUser, LeafnodesOptions};
pub use limits::{LameDuckOptions, LimitOptions, LivenessOptions, PAYLOAD_WARN_BYTES, WriteTimeoutPolicy};
pub use listen::{ListenOptions, PeerAuthOptions};
pub use load::{Loaded, load_file, load_text};
pub use logging::{LogFormat, LogLevelOptions, LoggingOptions};
pub use monitoring::MonitoringOptions;
pub use mqtt::MqttOptions;
pub use ocsp::{OcspCacheOptions, OcspMode, OcspOptions, OcspPeerOptions};
pub use one_way_rules::{OneWayRules, one_way_rules};
pub use operator::{FolderResolverOptions, OperatorOptions, ResolverOptions};
pub use options::Options;
pub use origin::Origins;
pub use process::ProcessOptions;
pub use reload::{Change, ChangeKind, Refusal, ReloadPlan, ReloadRefused};
pub use role_holders::{RoleHolder, role_holders};
pub use server::{ANY_HOST, CLIENT_PORT, ServerOptions};
pub use surprises::surprises;
pub use tls::{
    CertificatePair, ClientTlsOptions, HANDSHAKE_FIRST_FALLBACK, HandshakeFirst, PeerVerification, TLS_TIMEOUT,
    TlsOptions, TlsProtocol, TlsVersion,
};
pub use unbuilt::{Subsystem, Unbuilt, unbuilt};
pub use url::ServerUrl;
pub use validate::{PLAIN_PASSWORDS, missing_remotes, start_warnings, validate};
pub use websocket::{CookieOptions, WebsocketOptions};
