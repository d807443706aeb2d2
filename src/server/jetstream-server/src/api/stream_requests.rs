//! [`StreamRequests`]: updates and deletions of streams on a single server, which wait for the `lock_changes` of their account.

use std::sync::Arc;

use jetstream_api::request::StreamConfigRequest;
use parking_lot::Mutex;
use server_core::InternalMessage;

use crate::account::JsAccount;

#[derive(Debug)]
pub(super) enum StreamChange {
    Update(Box<StreamConfigRequest>),
    Delete,
}

/// A request that is decoded, but not yet checked against the streams.
#[derive(Debug)]
pub(super) struct StreamRequest {
    pub(super) account: Arc<JsAccount>,
    pub(super) message: Arc<InternalMessage>,
    pub(super) name: String,
    pub(super) change: StreamChange,
}

/// The oldest first. Each API thread adds at most one group before it waits for the account. The lock is a leaf.
#[derive(Debug, Default)]
pub(super) struct StreamRequests(Mutex<Vec<StreamRequest>>);

impl StreamRequests {
    pub(super) fn push(&self, request: StreamRequest) {
        self.0.lock().push(request);
    }

    pub(super) fn contains(&self, account: &Arc<JsAccount>, name: &str) -> bool {
        self.0.lock().iter().any(|it| Arc::ptr_eq(&it.account, account) && it.name == name)
    }

    pub(super) fn take(&self, account: &Arc<JsAccount>) -> Vec<StreamRequest> {
        self.0.lock().extract_if(.., |it| Arc::ptr_eq(&it.account, account)).collect()
    }
}
