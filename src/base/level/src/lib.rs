//! Format levels: which entries, frames and files the servers of a JetStream cluster may write.
//!
//! A cluster has one level, and no server writes anything above it. So builds can be mixed, and replaced in either direction,
//! until `nats-rs meta upgrade` raises the level.
//!
//! A build reads all levels up to [`Level::SUPPORTED`], but writes as if the cluster had at least [`Level::REQUIRED`]. So a
//! cluster below that level raises itself, and no feature asks for a lower one:
//!
//! | Who | Does | In |
//! |---|---|---|
//! | every server | refuses servers that do not support the required level | `NodeCore::handle_hello` |
//! | every server | starts no replica below it | `Reconciliation::awaits_level` |
//! | the meta leader | raises the level, without waiting for offline members | `Planner::raise_to_required_level` |
//! | any other member but a leafnode | sends `META.UPGRADE`, which a meta leader of release 0.7.0 needs | `Meta::review_level` |
//!
//! # Levels
//!
//! | Level | Adds |
//! |---|---|
//! | 1 | the formats of commit 7e798bbd |
//! | 2 | the formats of commit bfa9840d: `HandOverMessage` between replicas; `StreamReport::Consumers`, and `Change::Consumer` of the cluster metadata; `RelayMessage`, `Change::Leafnode`, `MetaMessage::Brings` and `Collides` for leafnodes; consumers with order by key or dead letters, in entries and snapshots |
//! | 3 | the formats of commit c8804cb2: `StreamConfig::first_created` of undeleted streams; `Change::FastBatch` and `FastBatchEnd`; `ConsumerChange::Skipped`; its sequence and the `Lineage` in the snapshots of replicas; the logs of large MQTT sessions |
//! | 4 | the formats of release 0.5.0: `Change::AppendLater`, `TimeBack`, `Reprieve`, `MemorySizes` and `Releasing`, the last three also in snapshots; `HandOverStep::Taken` |
//!
//! # Adding a format
//!
//! Levels 1 to 4 are released and closed. Never add a format to them, and never change their bytes: tests named `the_bytes_of_…`
//! and the stores in `tests/fixtures` pin them.
//!
//! The first new format opens level 5, which all others share until the next release. Name the level where the format is defined.
//! Both `Change::level` functions match all variants, so a new variant does not compile without its level:
//!
//! | New | Its level is in | The cluster's level is in | Refused by, if it is too high |
//! |---|---|---|---|
//! | change of the cluster metadata | `Change::level` of `jetstream-meta` | `ClusterMetadata::level` | `Draft::adopt` |
//! | change of a stream | `Change::level` of `jetstream-replica` | `StreamSpec::level` | `StreamLeader::propose` |
//! | file, or new form of one | its version | `store::read_level` | |
//!
//! The feature checks the cluster's level first, and uses the older form or rejects the request. The last column only stops a
//! feature that has forgotten this. An entry gets the highest level of its changes, so what an older build can read stays so.
//!
//! A server records the level in its store directory before it acts on it, and an older build does not open such a directory.
//! That protects files which have no version of their own.
//!
//! These formats need a level although they compile without one:
//!
//! - A control message, or an item of a frame. An older server would ignore it, or close the connection.
//! - A setting of streams or consumers, which an older server would keep offline. Both `Change::level` functions must return its
//!   level for the changes that carry a configuration with this setting.
//! - A stage of a relayed request, which an older server would begin again.

mod level;
mod upgrade;

pub use crate::level::Level;
pub use crate::upgrade::Upgrade;
