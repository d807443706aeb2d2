//! [`Origin`]: whether the stream that a mirror reaches is the one whose messages it holds.
//!
//! A mirror keeps the sequences of its origin. If the origin is created again, or loses messages and uses their sequences again,
//! the mirror would skip the first new messages and append the rest to the old ones. Two things show that:
//!
//! - The identity of the origin, which its server names in the response. The mirror's store keeps it.
//! - The mirror's last message, which it requests once more. The origin must send it with the same time.
//!
//! Another identity puts the origin in doubt: the mirror reports an error, and stores and acknowledges nothing. The same last
//! message ends the doubt, so a mirror continues with an origin that was restored from a complete backup.

use clock::Timestamp;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::{ApiError, ErrorCode};
use store_format::sources::{SourceEntry, Sources};

/// The name of the identity among the positions of sources. Their names contain spaces.
const ENTRY_NAME: &[u8] = b"mirror";

/// Stands for the identity of an origin that has sent another message under a known sequence. No stream has it.
const DIVERGED: &str = "-";

/// Returns the origin of a former mirror as its predecessor. The mirror has its messages up to `last_seq`.
pub(super) fn as_predecessor(entries: &[SourceEntry], last_seq: u64) -> Option<SourceEntry> {
    let origin = entries.iter().find(|entry| entry.name == ENTRY_NAME && entry.identity != DIVERGED.as_bytes())?;
    Some(SourceEntry { name: store::PREDECESSOR.to_vec(), seq: last_seq, identity: origin.identity.clone() })
}

/// What a mirror knows of its origin.
#[derive(Debug, Default)]
pub(super) struct Origin {
    /// The identity of the stream whose messages the mirror holds; empty if it is unknown.
    known: String,
    /// The identity in the last response; empty if the server names none.
    offered: String,
    /// The sequence and time of the message that was requested again, until it or a later one has come.
    pub(super) awaited: Option<(u64, Timestamp)>,
}

impl Origin {
    /// What the store has kept.
    pub(super) fn read(kept: &Sources) -> Self {
        let entry = kept.entries.iter().find(|entry| entry.name == ENTRY_NAME);
        let known = entry.map(|entry| String::from_utf8_lossy(&entry.identity).into_owned()).unwrap_or_default();
        Self { known, ..Self::default() }
    }

    /// What the store is to keep. It drops entries with the sequence 0.
    pub(super) fn entry(&self) -> Option<SourceEntry> {
        let entry = || SourceEntry { name: ENTRY_NAME.to_vec(), seq: 1, identity: self.known.clone().into_bytes() };
        (!self.known.is_empty()).then(entry)
    }

    pub(super) fn is_in_doubt(&self) -> bool {
        self.known == DIVERGED || (!self.known.is_empty() && !self.offered.is_empty() && self.known != self.offered)
    }

    /// Takes the response for a consumer that begins after `delivered_seq`, in a mirror that ends at `last_seq`.
    ///
    /// # Errors
    /// The origin is in doubt, and the consumer will not send the message that could end that.
    pub(super) fn handle_response(
        &mut self,
        identity: &str,
        delivered_seq: u64,
        last_seq: u64,
    ) -> Result<(), ApiError> {
        identity.clone_into(&mut self.offered);
        self.awaited.take_if(|(seq, _)| *seq <= delivered_seq);
        match self.awaited {
            Some(_) => Ok(()),
            None if self.is_in_doubt() && last_seq > 0 => Err(replaced()),
            None => {
                self.confirm();
                Ok(())
            }
        }
    }

    /// Takes a delivery while a message is awaited.
    ///
    /// # Errors
    /// It shows another history, or the origin stays in doubt because it lacks the message.
    pub(super) fn handle_delivery(&mut self, ack: &AckSubject<'_>) -> Result<(), ApiError> {
        let Some((seq, time)) = self.awaited.take_if(|(seq, _)| *seq <= ack.stream_seq) else { return Ok(()) };
        if ack.stream_seq == seq && ack.timestamp_ns != time.nanos() {
            return Err(self.diverge());
        }
        let is_same = ack.stream_seq == seq && ack.timestamp_ns == time.nanos();
        if self.is_in_doubt() && !is_same {
            return Err(replaced());
        }
        self.confirm();
        Ok(())
    }

    /// Takes note that the origin has another message under a known sequence. Returns the error to show.
    pub(super) fn diverge(&mut self) -> ApiError {
        DIVERGED.clone_into(&mut self.known);
        replaced()
    }

    fn confirm(&mut self) {
        // While a cluster is upgraded, only some of its servers may name the identity.
        if !self.offered.is_empty() || self.known == DIVERGED {
            self.known.clone_from(&self.offered);
        }
    }
}

/// What the stream info shows while the origin is in doubt.
pub(super) fn replaced() -> ApiError {
    ErrorCode::MirrorConsumerSetupFailed.because(
        "the origin stream was created again or has lost messages, and does not continue this mirror; \
         restore the origin, or delete the mirror and create it again",
    )
}
