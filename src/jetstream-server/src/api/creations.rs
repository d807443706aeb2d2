//! [`Creations`]: the responses to requests that create streams and consumers, which wait for one sync of the journal.

use std::sync::Arc;

use jetstream_api::ApiError;
use server_core::{Batch, InternalMessage};

use super::answer::{Answer, Noted};
use super::call::Api;
use crate::account::JsAccount;

/// So many creations share a sync. The first one waits for the work of the others.
const WAITING_MAX: usize = 32;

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
pub(super) struct Creations(Vec<Waiting>);

impl Creations {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn has_room(&self) -> bool {
        self.0.len() < WAITING_MAX
    }

    pub(super) fn push(&mut self, waiting: Waiting) {
        self.0.push(waiting);
    }

    /// Syncs the journal and sends the responses.
    pub(super) fn commit(&mut self, api: &Arc<Api>, batch: &mut Batch) {
        let waiting = std::mem::take(&mut self.0);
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
