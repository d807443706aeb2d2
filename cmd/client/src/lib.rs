//! Operating NATS servers over their own protocol.
//!
//! Owns the saved contexts ([`Context`], [`ContextFiles`]), the resolution of the secrets they name ([`secret`]) and the
//! connection made with them ([`Connection`]), with JetStream of its account on top ([`JetStream`]), and
//! conditions on what servers tell ([`Expression`]). [`health`] and [`diagnosis`] find problems in their reports.
//! It prints nothing, asks nothing, and reads no command line.
//!
//! **Invariant:** the crate works with any NATS server, and does not depend on `server`.

mod account_names;
mod ack_window;
mod address;
mod archive;
mod backup;
mod bench;
mod check;
mod connection;
mod connection_flags;
mod consumer;
mod consumer_clients;
mod context;
mod context_files;
mod deliveries;
pub mod diagnosis;
mod dialer;
mod dry_run;
mod error;
mod events;
mod expression;
mod fast_publisher;
mod features;
pub mod flows;
mod gather;
mod handshake;
mod headers;
pub mod health;
mod histogram;
mod jetstream;
mod key_value;
mod leadership;
mod leftovers;
pub mod local_file;
mod login;
mod message;
pub mod message_trace;
#[cfg(test)]
#[path = "../../../tests/suites/fuzz/mutate.rs"]
mod mutate;
mod notices;
mod object_store;
mod ordered_publisher;
mod other_account;
mod paging;
mod pending;
pub mod quantity;
mod reading;
mod removals;
mod renewed;
mod report;
mod roll;
mod second_stream;
pub mod secret;
mod server_info;
mod service;
mod settings;
pub mod shell;
mod slow_line;
mod socks;
mod stream;
mod subscriber;
pub mod survey;
pub mod switches;
mod system;
mod tls;
mod unfinished;
mod upload;
mod user_info;
mod websocket;
pub mod wire;

pub use account_names::AccountNames;
pub use ack_window::{AckWindow, NumberedAck};
pub use address::ServerAddress;
pub use archive::{Archive, ArchiveWriter, Tags as ArchiveTags, artifact};
pub use backup::{SnapshotHead, SnapshotOptions};
pub use bench::{BenchLatency, BenchRates, BenchResult, BenchRow, BenchSample};
pub use check::{Bounds, Check, CheckStatus, Limits, Metric, ServerDemands, judge_certificate, judge_server};
pub use connection::Connection;
pub use connection_flags::ConnectionFlags;
pub use consumer::{Pull, Pulled};
pub use consumer_clients::{ConsumerClients, Worker};
pub use context::{Context, ContextJetStream, ContextLogin, ContextTls, ContextWindows, redact_servers};
pub use context_files::{ContextFiles, validate_context_name};
pub use deliveries::Deliveries;
pub use dialer::Dialer;
pub use dry_run::DryRun;
pub use error::{ConnectFailure, DialError, Error, LoginKind, ObjectFault};
pub use events::{Event, Events, Remembering};
pub use expression::{Expression, ExpressionError};
pub use fast_publisher::FastPublisher;
pub use features::{MESSAGE_BACKUP, MIRROR_PROMOTION};
pub use gather::{Patience, gather};
pub use headers::{HeaderMap, is_odd_block};
pub use histogram::Histogram;
pub use jetstream::{JetStream, Listed, is_imported};
pub use key_value::{KeyValue, KeyValueEntry, KeyValueScope, KeyValueWatch, bucket_name, existing_key};
pub use message::{Message, StatusCode};
pub use notices::{Expectation, Mark, Notice, NoticeKind, NoticeSink, TraceSink};
pub use object_store::{NewObject, ObjectStore, ObjectWatch, StrayChunks, UploadedObject, has_content};
pub use ordered_publisher::{Confirmation, Fate, OrderedPublisher, Outgoing, UNDER_WAY_MAX, Unconfirmed};
pub use paging::ReportPaging;
pub use reading::{
    Headers, ReadMessage, ReadMethod, ReadOptions, ReadStart, Scan, StreamReader, has_had, removed_count,
    replaces_by_subject, same_stream, sorted_headers, stored_headers, stored_subjects,
};
pub use removals::{describe_interest_removals, describe_removals};
pub use report::{
    AccountRow, ConnectionRow, GatewayRow, HealthRow, JetStreamRow, LeafRow, RouteRow, RowServer, ServerRow,
    account_connection_rows, account_rows, connection_rows, gateway_rows, health_rows, jetstream_rows, leaf_rows,
    route_rows, server_rows,
};
pub use second_stream::SecondStream;
pub use server_info::ServerInfo;
pub use service::{
    EndpointStats, ServiceEndpoint, ServiceIdentity, ServiceInfo, ServicePing, ServiceSelection, ServiceStats,
    ServiceVerb, ping_services, service_infos, service_stats,
};
pub use settings::ConnectionSettings;
pub use stream::next_from;
pub use subscriber::{Losses, Subscriber};
pub use system::{
    ServerAnswer, ServerSelection, ServerSource, ask_about_account, ask_about_accounts, ask_servers, is_server_id,
    order_server, server_id,
};
pub use tls::TlsFiles;
pub use unfinished::UnfinishedStream;
