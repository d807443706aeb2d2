//! What a NATS server reports: the shapes of its answers and events, and how requests for them are read and answered.
//!
//! No server and no input or output is in here. A server hands its records to a report function and gets the answer;
//! commands and dashboards read the answers of any server with the same types. JSON is written by [`to_pretty_json`]
//! and [`to_compact_json`] only, so that it equals that of the Go server byte by byte, and read with unknown and
//! missing fields tolerated.
//!
//! One file per endpoint (`varz`, `connz`, ...) holds its shapes, its options and its report. `query` reads options of
//! HTTP requests, `server_api` those of `$SYS` requests; `server_event` and `server_subject` hold what a server says on
//! its own; `metrics` turns reports into Prometheus text.
//!
//! **Invariant:** times are inputs, and the order of every list follows from its input.

mod accountz;
mod accstatz;
mod connz;
mod endpoint;
mod error;
mod expvarz;
mod flows;
mod gatewayz;
mod healthz;
mod index_page;
mod inventory;
mod ipqueuesz;
mod jsz;
mod latency;
mod leafz;
mod memory_budget;
pub mod message_trace;
pub mod metrics;
mod page;
mod probe;
mod query;
mod raftz;
mod reload_preview;
mod routez;
mod server_api;
mod server_event;
mod server_info;
pub mod server_subject;
mod service_latency;
mod subsz;
mod symptom;
mod target_escaper;
mod traffic;
mod uptime;
mod varz;

pub use accountz::{
    AccountClaims, AccountExport, AccountImport, AccountInfo, AccountStatus, Accountz, AccountzOptions, AccountzSource,
    HeadersKeyword, LatencySampling, MappingDestination, SamplingRate, SharedKind, SharedKindName, ValidationIssue,
    account_info, accountz,
};
pub use accstatz::{AccountStat, Accstatz, AccstatzOptions, accstatz};
pub use connz::{
    ClientDescription, ClosedRecord, ConnectionAccess, ConnectionActivity, ConnectionClient, ConnectionCounters,
    ConnectionIdentity, ConnectionInfo, ConnectionOwner, ConnectionRecord, ConnectionState, Connz, ConnzOptions,
    ConnzSource, ProxyInfo, SortKey, TlsPeerCertificate, TlsRecord, connz,
};
pub use endpoint::{BodyKind, Endpoint, NOT_FOUND, REFUSAL_CONTENT_TYPE, straight_path};
pub use error::{Error, NumberFault};
pub use expvarz::{Expvarz, ExpvarzOptions, Profilez, ProfilezOptions};
pub use flows::{
    AccountPattern, ConsumerClient, FlowOutcome, FlowReceiver, FlowRow, FlowSelection, FlowsOptions, FlowsReport,
    InboxSubscribers, Party, PartyKind, is_inbox, is_variable,
};
pub use gatewayz::{AccountGateway, Gatewayz, GatewayzOptions, RemoteGateway};
pub use go_json::{OrderedJson, to_compact_json, to_pretty_json, to_wide_json};
pub use healthz::{
    HealthFinding, HealthFindingKind, HealthScope, Healthz, HealthzOptions, HealthzSource, JetStreamHealth, healthz,
};
pub use index_page::index_page;
pub use inventory::{CertificateEnd, Inventory, LimitUse, UserJwt};
pub use ipqueuesz::{Ipqueuesz, IpqueueszOptions, QueueStatus, ipqueuesz};
pub use jetstream_api::PeerInfo;
pub use jsz::{
    AccountDetail, FormatLevels, JetStreamApiStats, JetStreamAssets, JetStreamConfig, JetStreamLimits, JetStreamStats,
    JetStreamVarz, Jsz, JszOptions, MetaClusterInfo, MetaSnapshotStats, Orphan, RaftGroupDetail, StoreDisk,
    StreamAssignment, StreamDetail, jsz_disabled,
};
pub use latency::{DurationHistogram, Latency, ReplicaLag, Replication, ServerLatency, SizeHistogram};
pub use leafz::{LeafActivity, LeafIdentity, LeafInfo, Leafz, LeafzOptions};
pub use memory_budget::{MemoryBudgetVarz, SlowedStream};
pub use page::DEFAULT_LIMIT;
pub use probe::{Probe, ProbeSource};
pub use query::{Query, SubscriptionDetail};
pub use raftz::{
    META_GROUP, NO_GROUPS_REGISTERED, RaftGroupInfo, RaftLog, RaftPeerInfo, RaftStatus, RaftTerm, Raftz, RaftzOptions,
};
pub use reload_preview::{AffectedConnection, EndedSubscription, ReloadEffects};
pub use routez::{RouteActivity, RouteIdentity, RouteInfo, Routez, RoutezOptions};
pub use server_api::{
    AnswerEncoding, ConnectionRequest, FilteredServer, NoOptions, ReportOptions, ServerApiData, ServerApiError,
    ServerApiResponse, ServerFilter, ServerRequestBody, SubscriptionCountRequest,
};
pub use server_event::{
    AccountConnectionsEvent, AccountConnectionsRequest, CertificateInfo, ConnectEvent, DisconnectEvent, EventHeader,
    GatewayStat, OcspPeerEvent, ResponsePermission, RouteStat, ServerStats, ServerTopology, ServerTraffic, ServerUsage,
    StatszMessage, SubjectPermission, UserInfo, UserPermissions, event_type,
};
pub use server_info::{ClientConnection, ClientCredentials, ClientInfo, ServerId, ServerInfo};
pub use service_latency::{LatencyStatus, RemoteLatency, ServiceLatency};
pub use subsz::{SublistCounts, SublistStats, SubscriptionInfo, Subsz, SubszOptions, SubszSource, subsz};
pub use symptom::{
    Change, EventRow, EventsOptions, EventsReport, NextReport, RecentCount, SizeKind, SizeSamples, Symptom,
    SymptomCount, SymptomHistory, SymptomReport, Threshold, VarzOptions, shown_subject, without_quoted,
};
pub use target_escaper::{TargetEscaper, unescape_path};
pub use traffic::{ConnectionKindCounts, DataStats, MessageCount};
pub use uptime::{parse_uptime, rtt_text, uptime_text};
pub use varz::{
    ClusterVarz, DenyRules, DiskIoWaitStats, GatewayVarz, IssuerVarz, LeafnodeVarz, MqttRefusals, MqttVarz,
    OcspCacheVarz, PeerLinkVarz, PeerPortVarz, ProxiesVarz, RemoteGatewayVarz, RemoteLeafVarz, Varz, VarzConfiguration,
    VarzConnections, VarzIdentity, VarzImplementation, VarzLimits, VarzListener, VarzMessages, VarzProcess,
    VarzStatistics, VarzTraffic, WebsocketVarz,
};
