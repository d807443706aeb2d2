//! [`Blame`]: which limit has removed a message, for `doctor`.
//!
//! The store does not say why a message has left, but its fill shows that directly afterwards. Later, the stream may have been
//! consumed, or have other limits.

use jetstream_api::StreamConfig;
use store::{Limits, StreamStore};

use super::rules::limits_of;

/// The settings by which a stream removes messages.
#[derive(Clone, Copy, Debug)]
pub(super) struct Blame {
    limits: Limits,
    /// Whether publishers can also have messages removed.
    has_other_causes: bool,
}

impl Blame {
    /// `coming` are the limits of an update that is removing messages already.
    pub(super) fn new(config: &StreamConfig, coming: Option<Limits>) -> Self {
        let limits = coming.unwrap_or_else(|| limits_of(config));
        Self { limits, has_other_causes: config.allow_rollup_hdrs || config.allow_msg_ttl }
    }

    /// Returns the key and the value of the limit that has just removed a message of `subject`.
    pub(super) fn limit(&self, store: &dyn StreamStore, subject: &[u8]) -> Option<(&'static str, u64)> {
        let limits = &self.limits;
        let held = store.occupancy(subject);
        let per_subject = limits.msgs_per_subject_max.map(|max| ("max_msgs_per_subject", max));
        let messages = limits.msgs_max.filter(|_| !limits.refuses_new).map(|max| ("max_msgs", max));
        let bytes = limits.bytes_max.filter(|_| !limits.refuses_new).map(|max| ("max_bytes", max));
        if per_subject.is_some_and(|(_, max)| held.on_subject >= max) {
            return per_subject;
        }
        if messages.is_some_and(|(_, max)| held.msgs >= max) {
            return messages;
        }
        // The removed message leaves a gap of its size.
        let usual_len = held.bytes / held.msgs.max(1);
        if bytes.is_some_and(|(_, max)| max.saturating_sub(held.bytes) <= usual_len.max(max / 10)) {
            return bytes;
        }
        if self.has_other_causes {
            return None;
        }
        let age = limits.age_max.map(|age| ("max_age", u64::try_from(age.as_nanos()).unwrap_or(u64::MAX)));
        age.or(bytes).or(messages).or(per_subject)
    }
}
