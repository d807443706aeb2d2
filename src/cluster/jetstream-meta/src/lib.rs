//! The meta group: which servers and streams a cluster has, and where the streams are placed.
//!
//! Every server of a cluster has one [`Meta`], a replica of the meta log. The log's entries change a
//! [`ClusterMetadata`], which the server follows: it creates, changes and deletes streams as their [`StreamRecord`]s
//! say. Only the meta leader decides. It applies each decision at once to a copy of the metadata, so that the next
//! request is checked against all requests in progress.
//!
//! | Directory or file | Duty |
//! |---|---|
//! | `meta/` | what every server does: first start, joining, snapshots and their transfer, reports to the leader |
//! | `leader/` | the leader's state for one term: proposals, responses that wait, quorum recoveries |
//! | `planner/` | decisions, as changes to a copy of the metadata: streams, placement, moves, servers, leaders |
//! | [`admission`] | which streams an account may have; a single server calls it too |
//! | `leafnodes.rs` | what a hub relays for a leafnode |
//! | `stored_stream.rs` | what a server does with the files that it finds: follow, delete, offer, or keep as an orphan |
//! | [`take_over`] | which replicas of a cluster of nats-servers continue |
//! | `change.rs`, `message.rs`, `snapshot.rs` | the bytes of entries, of messages between servers, and of the snapshot |
//!
//! **Invariants:** the crate has no clock, thread or socket, and reaches its one file through `disk`. A server is never
//! given metadata older than one that it was given before. The metadata deletes a stream only by naming it.

pub mod admission;
mod change;
mod codec;
mod error;
mod incoming;
mod leader;
mod leafnodes;
mod message;
mod meta;
mod metadata;
mod output;
mod peers;
mod planner;
mod purges;
mod record;
mod request;
mod settings;
mod snapshot;
mod stored_stream;
mod summary;
pub mod take_over;
#[cfg(test)]
mod tests;

pub use admission::{AccountPolicy, Totals};
pub use error::Error;
pub use leader::REQUESTS_MAX;
pub use leafnodes::{DroppedClaims, Filtered};
pub use meta::Meta;
pub use metadata::{ClusterMetadata, Load};
pub use output::{Adoption, HubStanding, MemberState, MetaOutput, MetaStatus};
pub use record::{ClusterId, Dropped, Origin, Phase, ServerInfo, ServerRecord, StreamRecord, Unsupported};
pub use request::{Attempt, Done, Offer, Request, RequestId, StreamReport, StreamRequest};
pub use settings::{MetaContext, MetaSettings, Observations, Routes, ServerUsage, Tuning};
pub use snapshot::{MetaFiles, SnapshotJob, SnapshotWritten, reencode};
pub use stored_stream::{FileAction, StoredStream};
pub use summary::ChangeSummary;
