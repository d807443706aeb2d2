//! [`Fetches`]: the inventories of other servers, on their way in parts.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use clock::Moment;
use raft_group::ServerId;
use store_format::cursor::Cursor;

use crate::codec::{Field, encode, variants};

/// The longest part of an inventory.
pub const PART_BYTES_MAX: usize = 1 << 20;

/// A longer inventory counts as missing.
const INVENTORY_BYTES_MAX: u64 = 4 << 30;

/// A request without a response is repeated after this time.
const REPEAT_PAUSE: Duration = Duration::from_secs(1);

/// Choices no longer wait for a connected server that is silent for this long.
const SILENCE_MAX: Duration = Duration::from_secs(30);

/// The messages with which servers exchange inventories. Any message may be lost.
/// Unlike the other control messages of a server, they are not JSON.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InventoryMessage {
    /// Requests the part of the receiver's inventory that begins at this offset.
    Want(u64),
    /// The response.
    Part {
        offset: u64,
        /// The length of the whole inventory; 0 if the sender has none.
        total: u64,
        /// The part.
        bytes: Bytes,
    },
}

variants! { InventoryMessage:
    1 => Want(offset),
    2 => Part { offset, total, bytes },
}

impl InventoryMessage {
    /// Returns its bytes.
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Reverses [`Self::encode`]; `None` for any other message.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        Self::read(&mut Cursor::new(bytes)).ok()
    }
}

/// One fetch for each server that was connected.
#[derive(Debug, Default)]
pub struct Fetches(BTreeMap<ServerId, Fetch>);

/// How far the inventory of one server has arrived.
///
/// | From | Event | To |
/// |---|---|---|
/// | none | the server is connected | `Running` |
/// | `Running` | the last part or an empty one arrives, or the inventory is too long | `Complete` |
/// | `Complete` | `take_complete` returns the bytes | `Taken` |
#[derive(Debug)]
enum Fetch {
    Running { bytes: Vec<u8>, due: Moment, progress_at: Moment },
    Complete(Vec<u8>),
    Taken,
}

impl Fetches {
    /// Returns the requests that are due for the connected servers.
    pub fn take_due(&mut self, connected: &[ServerId], now: Moment) -> Vec<(ServerId, InventoryMessage)> {
        let mut controls = Vec::new();
        for server in connected {
            let fetch =
                self.0.entry(*server).or_insert(Fetch::Running { bytes: Vec::new(), due: now, progress_at: now });
            if let Fetch::Running { bytes, due, .. } = fetch
                && *due <= now
            {
                *due = now + REPEAT_PAUSE;
                controls.push((*server, InventoryMessage::Want(bytes.len() as u64)));
            }
        }
        controls
    }

    /// Takes the fields of an [`InventoryMessage::Part`], and returns the request for the next part.
    pub fn handle_part(
        &mut self,
        from: ServerId,
        offset: u64,
        total: u64,
        part: &[u8],
        now: Moment,
    ) -> Option<InventoryMessage> {
        let fetch = self.0.get_mut(&from)?;
        let Fetch::Running { bytes, due, progress_at } = fetch else { return None };
        if offset != bytes.len() as u64 {
            return None;
        }
        bytes.extend_from_slice(part);
        if part.is_empty() || bytes.len() as u64 >= total || total > INVENTORY_BYTES_MAX {
            *fetch = Fetch::Complete(std::mem::take(bytes));
            return None;
        }
        *due = now + REPEAT_PAUSE;
        *progress_at = now;
        Some(InventoryMessage::Want(bytes.len() as u64))
    }

    /// Returns the inventories that have arrived since the last call. That of a server without one is empty.
    pub fn take_complete(&mut self) -> Vec<(ServerId, Vec<u8>)> {
        let mut complete = Vec::new();
        for (server, fetch) in &mut self.0 {
            if let Fetch::Complete(bytes) = fetch {
                complete.push((*server, std::mem::take(bytes)));
                *fetch = Fetch::Taken;
            }
        }
        complete
    }

    /// Whether the inventory of a connected server is still to be expected.
    pub fn is_waiting(&self, connected: &[ServerId], now: Moment) -> bool {
        connected.iter().any(|server| match self.0.get(server) {
            Some(Fetch::Running { progress_at, .. }) => now < *progress_at + SILENCE_MAX,
            Some(Fetch::Complete(_)) | None => true,
            Some(Fetch::Taken) => false,
        })
    }
}
