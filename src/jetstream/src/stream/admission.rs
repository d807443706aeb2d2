//! What a stream counts against the limits of its account and its server, and how it asks for more.
//!
//! [`Stream::store_as`] asks for every message, whatever its origin is. The answer counts the bytes at once, so streams that run
//! on different threads cannot take the same room.

use jetstream_api::{ApiError, DiscardPolicy, ErrorCode, StorageType};
use store::{DiskFill, Filter};

use super::Stream;
use super::dedupe::Dedupe;
use super::marker::is_deletion;
use super::message::Message;
use crate::environment::{Footprint, StreamContext};

/// The streams without which an MQTT client can neither log in nor consume with QoS 2: those of sessions and of PUBRELs.
const MQTT_STATE_STREAMS: [&str; 2] = ["$MQTT_sess", "$MQTT_out"];

/// The longest message that may take the last quarter of a disk's reserve, and its spare file. A rollup can be of any size.
const LAST_QUARTER_BYTES_MAX: u64 = 64 << 10;

impl Stream {
    /// What the stream holds now.
    pub fn footprint(&self) -> Footprint {
        // What `max_bytes` pushes out stays until the newer messages are durable. Counting both would make a stream reject
        // messages that fit, only because they come quickly.
        let stored = self.store.held_bytes().min(self.config.bytes_max().unwrap_or(u64::MAX));
        let batch_bytes = self.publishing.atomic.len_bytes();
        let batch_list_bytes = self.publishing.atomic.list_bytes();
        Footprint {
            message_bytes: stored + batch_bytes,
            batch_bytes,
            batch_list_bytes,
            id_bytes: self.dedupe.len_bytes(),
        }
    }

    /// What storing a message adds.
    #[inline]
    pub(super) fn cost_of(&self, message: &Message<'_>) -> Footprint {
        let id = message.fields.msg_id;
        let keeps_id = !id.is_empty() && !self.dedupe.window().is_zero();
        Footprint {
            message_bytes: if self.wants(message) { self.store.config().counted_len(message.contents()) } else { 0 },
            id_bytes: if keeps_id { Dedupe::bytes_for(id) } else { 0 },
            ..Footprint::default()
        }
    }

    /// Takes the room for a message, as far as it has none yet.
    #[inline]
    pub(super) fn admit_message(
        &mut self,
        message: &mut Message<'_>,
        context: &StreamContext<'_>,
    ) -> Result<(), ApiError> {
        let cost = self.cost_of(message);
        let covered = message.covered;
        let more = Footprint {
            message_bytes: cost.message_bytes.saturating_sub(covered.message_bytes),
            id_bytes: cost.id_bytes.saturating_sub(covered.id_bytes),
            ..Footprint::default()
        };
        self.admit_to_disk(message, more.message_bytes, context)?;
        self.admit(more, Some(message), context)?;
        message.covered = cost;
        Ok(())
    }

    /// Checks that the disk has room for `bytes` of a message. When it is nearly full, clients must still be able to delete and change
    /// keys and to consume, and a full ring must continue. This is the only gate, for any number of replicas.
    #[inline]
    pub(super) fn admit_to_disk(
        &mut self,
        message: &Message<'_>,
        bytes: u64,
        context: &StreamContext<'_>,
    ) -> Result<(), ApiError> {
        if bytes == 0 || self.config.storage != StorageType::File {
            return Ok(());
        }
        let own_fill = context.environment.disk_fill_for(bytes);
        let quorum_fill = self.store.quorum_fill();
        let fill = if quorum_fill == DiskFill::Reserve && own_fill < DiskFill::Reserve {
            // The other servers report only that they lack their reserves, so they may have nothing but their spare files.
            DiskFill::LastQuarter
        } else {
            own_fill.max(quorum_fill)
        };
        let is_admitted = match fill {
            DiskFill::Roomy | DiskFill::Short => true,
            DiskFill::Reserve => frees_space(message, &self.config.name) || self.replaces_as_much(message, bytes),
            DiskFill::SecondHalf => frees_space(message, &self.config.name),
            DiskFill::LastQuarter => frees_space(message, &self.config.name) && bytes <= LAST_QUARTER_BYTES_MAX,
            DiskFill::Full => false,
        };
        if is_admitted { Ok(()) } else { Err(ErrorCode::StorageResourcesExceeded.error()) }
    }

    /// Whether a message of `bytes` pushes out older ones of at least that size.
    fn replaces_as_much(&mut self, message: &Message<'_>, bytes: u64) -> bool {
        if !self.replaces_others(message) {
            return false;
        }
        let limits = self.store.config().limits;
        let held = self.store.occupancy(&message.subject);
        if !limits.refuses_new && limits.bytes_max.is_some_and(|max| held.bytes + bytes > max) {
            return true;
        }
        let is_on_subject = limits.msgs_per_subject_max.is_some_and(|max| held.on_subject >= max);
        let filters = Vec::from_iter(is_on_subject.then(|| Filter::new(&message.subject)));
        // The store reports a message that cannot be read.
        let oldest = self.store.load_next(&filters, 1).ok().flatten();
        oldest.is_some_and(|oldest| self.store.config().counted_len(oldest.contents()) >= bytes)
    }

    /// Takes room in the account and the server. What is not used is given back by the next call, or when the turn ends.
    #[inline]
    pub(super) fn admit(
        &self,
        mut more: Footprint,
        single: Option<&Message<'_>>,
        context: &StreamContext<'_>,
    ) -> Result<(), ApiError> {
        if more == Footprint::default() {
            return Ok(());
        }
        if self.config.storage == StorageType::Memory && more.message_bytes > 0 {
            context.environment.admit_to_memory(&|| single.is_some_and(|message| self.replaces_others(message)))?;
        }
        let held = self.footprint();
        if let Some(bytes_max) = self.config.bytes_max().filter(|_| self.config.discard == DiscardPolicy::Old) {
            // A full stream gives up as much as it takes, within the bytes that it has reserved. Its size varies by up to one
            // message, and the figures of its replicas are a heartbeat old, so the account could seem to have no room for either.
            let largest = u64::from(self.largest_admitted.get()).max(more.message_bytes);
            self.largest_admitted.set(u32::try_from(largest).unwrap_or(u32::MAX));
            if held.message_bytes + largest > bytes_max {
                more.message_bytes = 0;
            }
        }
        context.environment.admit(self.config.storage, held, more)
    }

    /// Whether a message removes older ones. That is how the keys of a bucket are changed, deleted and purged, and how a full ring
    /// goes on.
    fn replaces_others(&self, message: &Message<'_>) -> bool {
        let config = self.store.config();
        let held = self.store.occupancy(&message.subject);
        let kept_max = if message.fields.rollup.is_empty() { config.limits.msgs_per_subject_max } else { Some(1) };
        let is_full = config.limits.msgs_max.is_some_and(|max| held.msgs >= max)
            || config.limits.bytes_max.is_some_and(|max| held.bytes + config.counted_len(message.contents()) > max);
        kept_max.is_some_and(|max| held.on_subject >= max) || (is_full && !config.limits.refuses_new)
    }
}

/// Whether clients need a message to remove or consume others: it is a rollup, a delete marker, or the state of an MQTT client.
fn frees_space(message: &Message<'_>, stream: &str) -> bool {
    let is_marker = message.payload.is_empty() && is_deletion(&message.headers);
    is_marker || !message.fields.rollup.is_empty() || MQTT_STATE_STREAMS.contains(&stream)
}
