//! Format levels: which entries, frames and files the servers of a JetStream cluster may write.
//!
//! A build reads all levels up to [`Level::SUPPORTED`]. A cluster has one level, which only `nats-rs meta upgrade` raises, and
//! no server writes anything above it. So builds can be mixed, and replaced in either direction, until the level is raised.
//!
//! | Level | Adds |
//! |---|---|
//! | 1 | the formats of commit 7e798bbd |
//!
//! # Adding a format
//!
//! Add a constant to [`Level`] and a row to this table, and raise [`Level::SUPPORTED`]. Never change the bytes of an existing
//! level: tests named `the_bytes_of_…` and the stores in `tests/fixtures` pin them. Then name the new level where the format is
//! defined. Each of these functions matches all variants, so a new variant does not compile without its level:
//!
//! | New | Its level is in | The cluster's level is in | Refused by, if it is too high |
//! |---|---|---|---|
//! | change of the meta table | `Change::level` of `jetstream-meta` | `Table::level` | `Draft::adopt` |
//! | note of the meta group | `Note::level` | `Table::level` | `Meta::send` |
//! | change of a stream | `Change::level` of `jetstream-replica` | `StreamSpec::level` | `Leading::propose` |
//! | note between replicas | `SyncNote::level` | `StreamSpec::level` | `Context::send` |
//! | item of a frame | `Item::level` | `Node::set_level` | `Link::push` |
//! | file, or new form of one | its version | `store::read_level` | |
//!
//! The feature checks the cluster's level first, and uses the older form or rejects the request. The last column only stops a
//! feature that has forgotten this. An entry gets the highest level of its changes, so what an older build can read stays so.
//!
//! A server records the level in its store directory before it acts on it, and an older build does not open such a directory.
//! That protects files which have no version of their own. A new setting of streams or consumers needs a level too, because
//! 7e798bbd drops settings that it does not know. So does a new stage of a relayed request, which an older server would begin again.

mod level;
mod upgrade;

pub use crate::level::Level;
pub use crate::upgrade::Upgrade;
