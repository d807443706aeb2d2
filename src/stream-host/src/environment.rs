//! The account as its streams see it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use jetstream::{BatchKind, Environment, InterestWatch, PublishLimits};
use jetstream_api::{ApiError, ErrorCode, StorageType};

use super::account::JsAccount;

impl Environment for JsAccount {
    fn is_reachable(&self, subject: &[u8]) -> bool {
        self.has_interest(subject)
    }

    fn has_interest(&self, subject: &[u8]) -> bool {
        self.state().has_receiver(subject)
    }

    fn has_listener(&self, subject: &[u8], group: &[u8]) -> bool {
        self.state().has_listener(subject, group)
    }

    fn watch_interest(&self, subject: &[u8], stream: &str, consumer: &str) -> Option<InterestWatch> {
        let owner = Arc::downgrade(&self.stream(stream)?);
        let consumer = consumer.to_owned();
        let notice = move || {
            if let Some(owner) = owner.upgrade() {
                owner.note_listener(&consumer);
            }
        };
        Some(Box::new(self.state().interest.watch(subject, notice)))
    }

    fn pressure(&self, subject: &[u8]) -> u8 {
        self.state().pressure(subject)
    }

    fn check_room(&self, storage: StorageType, bytes: u64) -> Result<(), ApiError> {
        let settings = self.context().settings();
        let checked = self.usage().check_room(storage, bytes, settings.room, &self.limits());
        if let Err(error) = &checked
            && self.may_tell_full()
        {
            let whose = if error.is(ErrorCode::InsufficientResources) { "server" } else { "account" };
            let kind = if storage == StorageType::Memory { "memory" } else { "storage" };
            tracing::warn!("JetStream {kind} limits of the {whose} are reached: '{}' can't store more", self.name());
        }
        checked
    }

    fn publish_limits(&self) -> PublishLimits {
        self.context().settings().publish
    }

    fn open_batch(&self, kind: BatchKind) -> bool {
        let max = self.context().queues.batches_max;
        let taken =
            count(self, kind).fetch_update(Ordering::AcqRel, Ordering::Relaxed, |now| (now < max).then_some(now + 1));
        taken.is_ok()
    }

    fn close_batch(&self, kind: BatchKind) {
        let _ = count(self, kind).fetch_update(Ordering::AcqRel, Ordering::Relaxed, |now| now.checked_sub(1));
    }
}

fn count(account: &JsAccount, kind: BatchKind) -> &AtomicU64 {
    let [atomic, fast] = &account.context().batches;
    match kind {
        BatchKind::Atomic => atomic,
        BatchKind::Fast => fast,
    }
}
