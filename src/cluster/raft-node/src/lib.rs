//! [`Node`]: what the Raft groups of one server share: the log, the links to other servers, and events about them.
//!
//! It is a shell: [`raft_group::NodeCore`] decides about links, servers and this server's health.
//!
//! | File | Contents |
//! |---|---|
//! | `node.rs` | the state that the other files share; start and stop |
//! | `owners.rs` | the owners of groups by stream, and their effects |
//! | `log_writer.rs` | the queue of the log, and the two threads that sync it |
//! | `read_ahead.rs` | for the start: the logs of streams that open next |
//! | `disk_reserve.rs` | how full the disk is; a single server uses that too |
//! | `link.rs`, `receiver.rs` | one connection: the frames that leave, and those that arrive |
//! | `relay.rs` | the links of leafnodes, which travel inside other connections |
//! | `servers.rs`, `leaders.rs` | the effects of the core, and the announcements of leaders |
//! | `heartbeat.rs`, `workers.rs` | the server heartbeat thread; the threads for events to all groups and for the maintenance of the log |
//!
//! Locks are taken in this order: the relay's, `core`, then `leaders` or the batch for events, then a link's frame or an owner's
//! inbox. The logs that are read ahead come before those that were found, and the purger before the log's queue and
//! whatever owners take. No other lock is held while another one is taken, and a [`NodeListener`] is called
//! without any but those that only one thread takes: the purger's, and that of a relayed link's receiver.

mod disk_reserve;
mod heartbeat;
mod leaders;
mod link;
mod log_writer;
mod node;
mod owners;
mod read_ahead;
mod receiver;
mod relay;
mod servers;
mod workers;

pub use disk_reserve::{DiskReserve, disk_space, store_disk};
pub use node::{LogStatus, Node, NodeError, NodeListener, free_inodes};
pub use owners::{GroupOwner, LogKind, Registration};
