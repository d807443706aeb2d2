//! How a server divides its memory, and who waits for room.
//!
//! A busy server delays messages instead of discarding them. A message is taken even if its [`Queue`] is long; the connection that
//! has sent it is then not read until there is room ([`RoomWait`]). If that connection is a route or a leafnode, TCP carries the
//! wait back to the other server, whose publishers wait for their queue of that link.
//!
//! This crate reads no clock and no file. The shell passes in the time, and a function that measures the memory.
//!
//! # Invariants
//!
//! - Only syncs and replication make room, so neither waits for it. Streams and the connections of Raft never wait.
//! - Every wait ends: when there is room, when all that was queued at its start is done, or when the queue makes no progress.
//! - Senders that pass a wait on wait from the same mark, and only when they have exceeded their part of the queue.
//! - A message is refused only if its queue has made no progress for [`PATIENCE`], or if the memory is nearly used up.
//! - All locks are leaves, except that their holders call a [`Waker`](std::task::Waker).

mod arrivals;
mod budget;
mod parts;
mod plan;
mod queue;
mod receive_buffer;
mod slowed;
mod stream_memory;
mod wait;

pub use budget::{AccountMemory, Gauge, MemoryBudget, Uses};
pub use plan::{PATIENCE, Pools, Pressure};
pub use queue::{Awaited, Fanout, Queue, Receiver};
pub use receive_buffer::{Growth, ReceiveBuffer};
pub use slowed::{Cause, Slowed};
pub use stream_memory::{Held, HoldMemory, StreamMemory, Taken};
pub use wait::{RoomWait, Sender, Waited};
