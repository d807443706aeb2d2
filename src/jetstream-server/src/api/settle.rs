//! Responses include everything that the server received before the request.
//!
//! Consumers and requests see messages that are durable. A request about a stream that has other messages leaves its
//! thread, and returns to its place in the queue when they are durable, so that requests about other streams don't wait.
//! A request for a message of a replicated stream also waits until a quorum has confirmed the leader.

use std::sync::Arc;

use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb, StreamVerb, strip_domain};
use server_core::Batch;

use super::call::Api;
use super::context::ApiContext;
use super::queue::Queued;
use super::stream_list;
use crate::account::JsAccount;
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

/// The streams whose messages the response depends on.
fn concerned(request: Option<ApiRequest<'_>>, account: &JsAccount, body: &[u8]) -> Vec<Arc<StreamOwner>> {
    use {ConsumerVerb as ToConsumer, StreamVerb as ToStream};
    let name = match &request {
        Some(ApiRequest::StreamList) if !account.context().is_clustered() => {
            return stream_list::described(account, body);
        }
        Some(ApiRequest::Stream(ToStream::Info | ToStream::MsgGet | ToStream::MsgDelete, name)) => name,
        Some(ApiRequest::Stream(ToStream::Update | ToStream::Snapshot, name)) => name,
        Some(ApiRequest::Consumer(ToConsumer::Info | ToConsumer::Reset, name, _)) => name,
        Some(ApiRequest::ConsumerList(name)) => name,
        Some(ApiRequest::ConsumerCreate(subject)) => subject.stream(),
        // A purge also removes messages that are not durable. Direct gets and pull requests don't come here.
        Some(_) | None => return Vec::new(),
    };
    account.stream(name).into_iter().collect()
}

impl Api {
    /// Lets a request wait until the messages before it are durable. Returns it if they are.
    pub(super) fn settle(&self, batch: &mut Batch, mut queued: Box<Queued>) -> Option<Box<Queued>> {
        if std::mem::replace(&mut queued.is_settled, true) {
            return Some(queued);
        }
        let mut owners = self.concerned(&queued);
        let is_read =
            matches!(ApiRequest::parse(&queued.message.subject), Some(ApiRequest::Stream(StreamVerb::MsgGet, _)));
        owners.retain(|owner| owner.must_settle(is_read, batch));
        if owners.is_empty() {
            return Some(queued);
        }
        self.requests().park();
        let parked = Arc::new(Parked { queued: Some(queued), context: self.context() });
        for owner in owners {
            owner.command(batch, |runner, shell| runner.when_settled(Arc::<Parked>::clone(&parked), is_read, shell));
        }
        None
    }

    fn concerned(&self, queued: &Queued) -> Vec<Arc<StreamOwner>> {
        let Some(account) = &queued.account else { return Vec::new() };
        let message = &queued.message;
        let subject = strip_domain(&message.subject, &self.domain_name());
        let request = ApiRequest::parse(subject.as_deref().unwrap_or(&message.subject));
        concerned(request, account, &message.payload)
    }
}
