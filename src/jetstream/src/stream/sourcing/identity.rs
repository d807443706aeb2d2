//! Which incarnation of its name a stream is. Its mirrors and sources notice a replacement by that.
//!
//! The identity is a hash of the time of creation. But a cluster also starts a stream again under its old time, without messages,
//! after the loss of its memory or of its only disk. It then assigns the same sequences again. A source would skip those messages,
//! and a work queue would delete them as acknowledged. So the time of that start becomes a part of the identity.
//!
//! The store keeps that time among the positions of sources, which replicas and transfers already carry. nats-server and earlier
//! releases drop it. The identity then changes once more, and sources repeat messages instead of skipping them.

use clock::Timestamp;
use jetstream_api::short_hash;
use store_format::sources::SourceEntry;

use super::positions::{EMPTIED, find_emptied};
use crate::header_block::text;
use crate::stream::Stream;

impl Stream {
    /// Returns the identity, which has eight characters.
    pub fn identity(&self) -> String {
        let first = self.first_identity();
        match find_emptied(&self.store.sources().entries) {
            Some(emptied) => short_hash(&format!("{first} {}", text(&emptied.identity))),
            None => first,
        }
    }

    /// Returns the identity that the stream had at its creation.
    pub(in crate::stream) fn first_identity(&self) -> String {
        short_hash(&self.config.first_created().unwrap_or(self.created).to_string())
    }

    /// Gives a stream that has run before another identity, unless its store has used a sequence. Due before
    /// [`Stream::start_sourcing`].
    pub fn renew_identity(&mut self, now: Timestamp) {
        if self.last.seq >= self.config.first_seq.max(1) {
            return;
        }
        let mut entries = self.store.sources().entries;
        entries.retain(|entry| entry.name != EMPTIED);
        // The store drops entries with the sequence 0.
        entries.push(SourceEntry { name: EMPTIED.to_vec(), seq: 1, identity: now.to_string().into_bytes() });
        self.store.set_sources(entries);
        self.sourcing.has_unsaved_identity = true;
    }
}
