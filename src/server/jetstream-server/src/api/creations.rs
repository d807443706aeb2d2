//! [`Creations`]: the responses to requests that create streams and consumers, which wait for one sync of the journal.
//! Deletions of consumers wait here too, and share the syncs of their directories.

use std::sync::Arc;

use jetstream_api::ApiError;
use server_core::{Batch, InternalMessage};

use super::answer::{AfterRemovals, Answer, Noted};
use super::call::Api;
use crate::account::JsAccount;

/// So many creations share a sync. The first one waits for the work of the others.
const WAITING_MAX: usize = 32;
/// The same for deletions, which have less work before their syncs.
const DELETIONS_MAX: usize = 128;

/// A response that waits.
#[derive(Debug)]
pub(super) struct Waiting {
    pub(super) account: Option<Arc<JsAccount>>,
    pub(super) message: Arc<InternalMessage>,
    pub(super) answer: Answer,
    /// The response if the sync fails.
    pub(super) failure: fn() -> ApiError,
}

/// The responses of one thread that wait, in the order of their requests.
#[derive(Debug, Default)]
pub(super) struct Creations {
    waiting: Vec<Waiting>,
    deletions: Vec<AfterRemovals>,
}

impl Creations {
    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty() && self.deletions.is_empty()
    }

    pub(super) fn has_room(&self) -> bool {
        self.waiting.len() < WAITING_MAX && self.deletions.len() < DELETIONS_MAX
    }

    pub(super) fn push(&mut self, waiting: Waiting) {
        self.waiting.push(waiting);
    }

    pub(super) fn push_deletion(&mut self, deletion: AfterRemovals) {
        self.deletions.push(deletion);
    }

    /// Syncs the journal and sends the responses.
    pub(super) fn commit(&mut self, api: &Arc<Api>, batch: &mut Batch) {
        if !self.waiting.is_empty() {
            self.commit_creations(api, batch);
            batch.flush();
        }
        if !self.deletions.is_empty() {
            let deletions = std::mem::take(&mut self.deletions);
            api.context().journal.finish_removals();
            for AfterRemovals(finish) in deletions {
                batch.begin(api.clock().now());
                finish(batch);
            }
        }
    }

    fn commit_creations(&mut self, api: &Arc<Api>, batch: &mut Batch) {
        let waiting = std::mem::take(&mut self.waiting);
        let committed = api.context().journal.commit();
        if let Err(error) = &committed {
            tracing::error!("Cannot sync new streams and consumers: {error}");
        }
        batch.begin(api.clock().now());
        for Waiting { account, message, mut answer, failure } in waiting {
            if committed.is_err() && answer.noted == Noted::Granted {
                answer.payload = (answer.refuse)(failure());
                answer.noted = Noted::Refused;
            }
            api.send(batch, account.as_ref(), &message, answer);
        }
    }
}
