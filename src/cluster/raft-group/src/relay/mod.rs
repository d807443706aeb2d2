//! Replication for leafnodes that extend the JetStream of their hub.
//!
//! A leafnode often reaches one server of its hub, and no server can connect to it. So its frames travel inside its leafnode
//! connection, and that server passes them on over its own replication connections. Both kinds of connections are *carriers*
//! here. Each pair of servers still has a link of its own, with greeting and server heartbeats; only its frames take a detour.

mod message;
mod table;
#[cfg(test)]
mod tests;

pub use message::{RELAY_FRAME_KIND, Reachable, RelayMessage};
pub use table::{CarrierId, LinkKind, RelayEffect, RelayTable};
