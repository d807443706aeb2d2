//! [`Skips`]: counts the messages that an origin has removed before a mirror or source could copy them.

use std::time::Duration;

use clock::{Moment, Timestamp};
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::{AckPolicy, ConsumerInfo};

/// A shorter gap between two deliveries is taken for messages that later ones have replaced.
const GAP_MIN: u64 = 100;
/// An origin that stays ahead causes one gap after the other.
const REPORT_PAUSE: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct Skips {
    /// Buckets replace their messages, and queues keep them for this stream.
    is_counted: bool,
    /// With a filter, a gap in the sequences says nothing.
    is_filtered: bool,
    /// When the consumer was created, in nanoseconds since 1970.
    created_ns: i64,
    /// The messages that it had then, and has not delivered yet.
    owed: u64,
    /// The sequence after which it began.
    begun_seq: u64,
    /// Its last sequence, once it has passed those. Gaps among them may be old.
    followed_seq: Option<u64>,
    unreported: u64,
    reported_at: Option<Moment>,
}

impl Skips {
    /// Notes a new consumer of `origin`, which was to begin after `taken_seq`.
    pub(super) fn record_start(&mut self, origin: &str, taken_seq: u64, info: &ConsumerInfo) {
        let is_plain = info.config.as_ref().is_some_and(|it| it.ack_policy == AckPolicy::None);
        self.is_counted = is_plain && !origin.starts_with("KV_") && !origin.starts_with("OBJ_");
        self.is_filtered = info.config.as_ref().is_some_and(|it| it.filters().iter().any(|filter| *filter != ">"));
        self.created_ns = info.created.map_or(i64::MAX, Timestamp::nanos);
        // The first messages of a new copy may expire while it begins.
        self.owed = if taken_seq > 0 { info.num_pending } else { 0 };
        let begun_seq = info.delivered.stream_seq;
        self.begun_seq = begun_seq;
        self.followed_seq = (taken_seq > 0 && info.num_pending == 0).then_some(begun_seq.max(taken_seq));
        if taken_seq > 0 && !self.is_filtered {
            self.add(begun_seq.saturating_sub(taken_seq));
        }
    }

    pub(super) fn record_delivery(&mut self, ack: &AckSubject<'_>) {
        let is_new = ack.timestamp_ns > self.created_ns;
        self.owed = self.owed.saturating_sub(u64::from(!is_new));
        let skipped = match self.followed_seq {
            // Times alone would mislead after a step of the origin's clock, so the sequences must have room for that many.
            None if is_new || ack.pending == 0 => self.owed.min(self.passed(ack)),
            None => return,
            Some(_) if self.is_filtered => 0,
            Some(seq) => ack.stream_seq.saturating_sub(seq).saturating_sub(1),
        };
        self.followed_seq = Some(ack.stream_seq);
        if skipped >= GAP_MIN {
            self.add(skipped);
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

    /// Returns how many sequences the consumer has passed without a delivery.
    const fn passed(&self, ack: &AckSubject<'_>) -> u64 {
        ack.stream_seq.saturating_sub(self.begun_seq).saturating_sub(ack.consumer_seq)
    }

    fn add(&mut self, count: u64) {
        if self.is_counted {
            self.unreported = self.unreported.saturating_add(count);
        }
    }
}

#[cfg(test)]
mod tests {
    use jetstream_api::ConsumerConfig;

    use super::*;

    /// A source at sequence 10 returns when its origin is at 1,000 and has `pending` messages for it. It never catches up.
    fn skipped(filter: &str, pending: u64, delivered: &[u64]) -> u64 {
        let config =
            ConsumerConfig { filter_subject: filter.to_owned(), ack_policy: AckPolicy::None, ..Default::default() };
        let created = Some(Timestamp::from_nanos(1000));
        let mut info = ConsumerInfo { config: Some(config), created, num_pending: pending, ..Default::default() };
        info.delivered.stream_seq = 10;
        let mut skips = Skips::default();
        skips.record_start("LOG", 10, &info);
        for (consumer_seq, stream_seq) in (1..).zip(delivered.iter().copied()) {
            let timestamp_ns = stream_seq.cast_signed();
            skips.record_delivery(&AckSubject {
                route: None,
                stream: "LOG",
                consumer: "c",
                delivered: 1,
                stream_seq,
                consumer_seq,
                timestamp_ns,
                pending,
            });
        }
        skips.unreported
    }

    #[test]
    fn a_source_that_never_catches_up_counts_what_it_misses() {
        assert_eq!(skipped("", 990, &[11, 500, 1001, 1502]), 988 + 500);
        assert_eq!(skipped(">", 990, &[11, 500, 1001, 1502]), 988 + 500);
        assert_eq!(skipped("", 2, &[11, 500, 1001]), 0, "the gaps are older than the consumer");
        assert_eq!(skipped("log.a", 300, &[11, 500, 1001, 1502]), 298);
        assert_eq!(skipped("log.a", 2, &[11, 500, 1001, 1502]), 0, "the others have other subjects");
    }
}
