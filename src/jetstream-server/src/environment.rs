//! The account and the server as a stream sees them.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use jetstream::{BatchKind, Environment, Footprint, InterestWatch, PublishLimits};
use jetstream_api::{ApiError, StorageType};

use super::account::JsAccount;
use super::stream_owner::StreamOwner;

impl Environment for StreamOwner {
    fn is_reachable(&self, subject: &[u8]) -> bool {
        self.has_interest(subject)
    }

    fn has_interest(&self, subject: &[u8]) -> bool {
        self.account().state().has_receiver(subject)
    }

    fn has_listener(&self, subject: &[u8], group: &[u8]) -> bool {
        self.account().state().has_listener(subject, group)
    }

    fn watch_interest(&self, subject: &[u8], stream: &str, consumer: &str) -> Option<InterestWatch> {
        let owner = Arc::downgrade(&self.account().stream(stream)?);
        let consumer = consumer.to_owned();
        let notice = move || {
            if let Some(owner) = owner.upgrade() {
                owner.record_listener(&consumer);
            }
        };
        Some(Box::new(self.account().state().interest.watch(subject, notice)))
    }

    fn pressure(&self, subject: &[u8]) -> u8 {
        self.account().state().pressure(subject)
    }

    fn admit(&self, storage: StorageType, held: Footprint, more: Footprint) -> Result<(), ApiError> {
        self.account().admit_bytes(self.usage(), storage, (held, more))
    }

    fn publish_limits(&self) -> PublishLimits {
        self.account().context().settings().publish
    }

    fn open_batch(&self, kind: BatchKind) -> bool {
        let max = self.account().context().queues.batches_max;
        let taken = count(self.account(), kind)
            .fetch_update(Ordering::AcqRel, Ordering::Relaxed, |now| (now < max).then_some(now + 1));
        taken.is_ok()
    }

    fn close_batch(&self, kind: BatchKind) {
        let _ = count(self.account(), kind).fetch_update(Ordering::AcqRel, Ordering::Relaxed, |now| now.checked_sub(1));
    }
}

fn count(account: &JsAccount, kind: BatchKind) -> &AtomicU64 {
    let [atomic, fast] = &account.context().batches;
    match kind {
        BatchKind::Atomic => atomic,
        BatchKind::Fast => fast,
    }
}
