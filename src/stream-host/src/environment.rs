//! The account and the server as a stream sees them.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use jetstream::{BatchKind, Environment, InterestWatch, PublishLimits};
use jetstream_api::{ApiError, ErrorCode, StorageType};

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
                owner.note_listener(&consumer);
            }
        };
        Some(Box::new(self.account().state().interest.watch(subject, notice)))
    }

    fn pressure(&self, subject: &[u8]) -> u8 {
        self.account().state().pressure(subject)
    }

    fn check_room(&self, storage: StorageType, bytes: u64) -> Result<(), ApiError> {
        // The rest of the disk is for the Raft log, which all replicas of this server need.
        let cluster = self.account().context().cluster();
        if storage == StorageType::File && cluster.is_some_and(|cluster| cluster.node().lacks_space()) {
            return Err(ErrorCode::StorageResourcesExceeded.error());
        }
        self.account().check_room(storage, bytes, self.usage().replicas())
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

impl JsAccount {
    /// Whether server and account have room for `bytes` more in a stream with this number of replicas.
    ///
    /// # Errors
    /// 10023 if the server is full, 10002 if the account is.
    pub(crate) fn check_room(&self, storage: StorageType, bytes: u64, replicas: i64) -> Result<(), ApiError> {
        let (room, tier) = (self.context().settings().room, self.tier_limits(replicas));
        let limits = tier.unwrap_or_else(|| *self.limits());
        let checked = self.usage().check_room((storage, bytes, replicas), room, &limits, tier.is_some());
        if let Err(error) = &checked
            && self.may_tell_full()
        {
            let whose = if error.is(ErrorCode::InsufficientResources) { "server" } else { "account" };
            let kind = if storage == StorageType::Memory { "memory" } else { "storage" };
            tracing::warn!("JetStream {kind} limits of the {whose} are reached: '{}' can't store more", self.name());
        }
        checked
    }
}

fn count(account: &JsAccount, kind: BatchKind) -> &AtomicU64 {
    let [atomic, fast] = &account.context().batches;
    match kind {
        BatchKind::Atomic => atomic,
        BatchKind::Fast => fast,
    }
}
