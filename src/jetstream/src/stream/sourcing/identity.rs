//! Which incarnation of its name a stream is. Its mirrors and sources notice a replacement by that.
//!
//! The identity is a hash of the time of creation. But a cluster also starts a stream again under its old time, without messages,
//! after the loss of its memory or of its only disk. It then assigns the same sequences again. A source would skip those messages,
//! and a work queue would delete them as acknowledged. So the time of that start becomes a part of the identity.
//!
//! If another server drops that time from the [`Record`], the identity changes once more. Sources then repeat messages instead of
//! skipping them.
//!
//! A restored stream and a promoted mirror have identities of their own too, because they may assign sequences that their predecessor
//! had used after the copy was made. But they remember how far they have its messages. A source that has read the predecessor
//! continues at its position, or at that sequence if it was further. So it neither repeats nor skips a message.

use clock::Timestamp;
use jetstream_api::short_hash;

use super::record::Record;
use crate::stream::Stream;

impl Stream {
    /// Returns the identity, which has eight characters.
    pub fn identity(&self) -> String {
        let first = self.first_identity();
        match Record::read(&*self.store).emptied {
            Some(emptied) => short_hash(&format!("{first} {emptied}")),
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
        Record { emptied: Some(now.to_string()), ..Record::read(&*self.store) }.write(&mut *self.store);
        self.sourcing.has_unsaved_identity = true;
    }

    /// Returns the sequence up to which a stream has the messages of the one with another identity; `None` if it has none.
    pub fn inherited_from(&self, identity: &[u8]) -> Option<u64> {
        Record::read(&*self.store).predecessor.filter(|it| it.identity == identity).map(|it| it.seq)
    }
}
