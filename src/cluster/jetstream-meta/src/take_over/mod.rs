//! Taking over a cluster of nats-servers: which streams and consumers exist, and which replica of each continues.
//!
//! Servers that were stopped one after the other have different states, and acknowledgements and deletions do not
//! change the last sequence. So each server fetches the [`Inventory`](store_format::inventory::Inventory) of all others
//! ([`Fetches`]), and derives the same choices from them ([`Inventories`]). The server with the best store of a stream
//! writes the best state of each consumer into it, and only then offers it to the meta leader. The others wait, and
//! become its replicas.
//!
//! Nothing is agreed on before that offer, and the inventories never change. So a server that restarts simply starts
//! over.

mod awaited;
mod choice;
mod fetches;
#[cfg(test)]
mod tests;

pub use awaited::AwaitedStreams;
pub use choice::{Beginning, Choice, ChosenConsumer, Inventories};
pub use fetches::{Fetches, InventoryMessage, PART_BYTES_MAX};
