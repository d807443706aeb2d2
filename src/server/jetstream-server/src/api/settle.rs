//! Responses include everything that the server received before the request.
//!
//! Consumers and requests see messages that are durable. A request about a stream that has other messages leaves its
//! thread, and returns to its place in the queue when they are durable, so that requests about other streams don't wait.
//! A request for a message of a replicated stream also waits until a quorum has confirmed the leader.
//!
//! A deletion whose outcome cannot depend on those messages only follows them into the stream, and shares their sync. MQTT deletes
//! each message with QoS 2 in this way.

use std::sync::Arc;

use jetstream_api::api_subjects::{ApiRequest, StreamVerb, strip_domain};
use jetstream_api::request::{MsgDeleteRequest, decode_request};
use jetstream_node::Settling;
use server_core::Batch;

use super::call::Api;
use super::context::ApiContext;
use super::queue::Queued;
use super::stream_list;
use crate::stream_owner::StreamOwner;

/// A request that waits. It returns to the queue when the last stream drops this, also if that one was deleted.
struct Parked {
    queued: Option<Box<Queued>>,
    context: Arc<ApiContext>,
}

impl Drop for Parked {
    fn drop(&mut self) {
        if let Some(queued) = self.queued.take() {
            self.context.requests.resume(*queued);
        }
    }
}

impl Api {
    /// Lets a request wait until the messages before it are durable. Returns it if they are.
    pub(super) fn settle(&self, batch: &mut Batch, mut queued: Box<Queued>) -> Option<Box<Queued>> {
        if std::mem::replace(&mut queued.is_settled, true) {
            return Some(queued);
        }
        let (mut owners, is_read) = self.concerned(&queued);
        owners.retain(|owner| owner.must_settle(is_read, batch));
        owners.retain(|owner| !self.can_delete_at_once(batch, owner, &queued));
        if owners.is_empty() {
            return Some(queued);
        }
        self.requests().park(&queued);
        let parked = Arc::new(Parked { queued: Some(queued), context: self.context() });
        for owner in owners {
            owner.command(batch, |runner, shell| {
                shell.feed_all(runner);
                runner.when_settled(Arc::<Parked>::clone(&parked), is_read, shell);
            });
        }
        None
    }

    /// Whether a request is a deletion that need not wait. The stream has then taken the messages before it.
    fn can_delete_at_once(&self, batch: &mut Batch, owner: &StreamOwner, queued: &Queued) -> bool {
        let message = &queued.message;
        let subject = strip_domain(&message.subject, &self.domain_name());
        let request = ApiRequest::parse(subject.as_deref().unwrap_or(&message.subject));
        let Some(ApiRequest::Stream(StreamVerb::MsgDelete, _)) = request else { return false };
        let Ok(request) = decode_request::<MsgDeleteRequest>(&message.payload, self.settings().strictness) else {
            return false;
        };
        let can_delete = owner.command(batch, |runner, shell| {
            shell.feed_all(runner);
            runner.can_delete_at_once(request, shell)
        });
        can_delete == Some(true)
    }

    /// Returns the streams that a request waits for, and whether it is a read.
    fn concerned(&self, queued: &Queued) -> (Vec<Arc<StreamOwner>>, bool) {
        let (Some(account), message) = (&queued.account, &queued.message) else { return (Vec::new(), false) };
        let subject = strip_domain(&message.subject, &self.domain_name());
        let request = ApiRequest::parse(subject.as_deref().unwrap_or(&message.subject));
        match request.map_or(Settling::Nothing, |request| Settling::of(request, self.cluster().is_some())) {
            Settling::Nothing => (Vec::new(), false),
            Settling::Listed => (stream_list::described(account, &message.payload), false),
            Settling::Stream { name, is_read } => (account.stream(name).into_iter().collect(), is_read),
        }
    }
}
