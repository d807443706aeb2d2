//! [`Skips`]: counts the messages that an origin has removed before a mirror or source could copy them.

use std::time::Duration;

use clock::Moment;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::{AckPolicy, ConsumerInfo};

/// A shorter gap between two deliveries is taken for messages that later ones have replaced.
const GAP_MIN: u64 = 100;
/// An origin that stays ahead causes one gap after the other.
const REPORT_PAUSE: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct Skips {
    /// Only an unfiltered consumer shows their number. Buckets replace their messages, and queues keep them for this stream.
    is_counted: bool,
    /// The last sequence of the consumer, once that has been at the end of the origin. Gaps before that may be old.
    followed_seq: Option<u64>,
    unreported: u64,
    reported_at: Option<Moment>,
}

impl Skips {
    /// Notes a new consumer of `origin`, which was to begin after `taken_seq`.
    pub(super) fn record_start(&mut self, origin: &str, taken_seq: u64, info: &ConsumerInfo) {
        let is_plain =
            info.config.as_ref().is_some_and(|it| it.filters().is_empty() && it.ack_policy == AckPolicy::None);
        self.is_counted = is_plain && !origin.starts_with("KV_") && !origin.starts_with("OBJ_");
        let begun_seq = info.delivered.stream_seq;
        self.followed_seq = (taken_seq > 0 && info.num_pending == 0).then_some(begun_seq.max(taken_seq));
        if taken_seq > 0 {
            self.add(begun_seq.saturating_sub(taken_seq));
        }
    }

    pub(super) fn record_delivery(&mut self, ack: &AckSubject<'_>) {
        let gap = self.followed_seq.map_or(0, |seq| ack.stream_seq.saturating_sub(seq).saturating_sub(1));
        if gap >= GAP_MIN {
            self.add(gap);
        }
        if self.followed_seq.is_some() || ack.pending == 0 {
            self.followed_seq = Some(ack.stream_seq);
        }
    }

    /// Returns how many were skipped since the last report, if the next one is due.
    pub(super) fn take_due(&mut self, now: Moment) -> Option<u64> {
        if self.unreported == 0 || self.reported_at.is_some_and(|at| now.since(at) < REPORT_PAUSE) {
            return None;
        }
        self.reported_at = Some(now);
        Some(std::mem::take(&mut self.unreported))
    }

    fn add(&mut self, count: u64) {
        if self.is_counted {
            self.unreported = self.unreported.saturating_add(count);
        }
    }
}
