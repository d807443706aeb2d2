//! The API of JetStream: requests on `$JS.API.>`, understood, carried out and answered.
//!
//! One file for each noun, and in it one function for each request: what is asked for goes in, the body of the answer comes
//! out, or the error that the client is told. Answers to requests that changed something leave when the change is durable.
//!
//! Source: NATS documentation, "JetStream wire API reference".

mod account;
mod answer;
mod audit;
mod call;
mod changes;
mod cluster;
mod consumer;
mod consumer_create;
mod context;
mod creations;
mod difference;
mod dispatch;
mod dropped;
mod for_account;
mod long_requests;
mod message;
mod orphans;
mod placement;
mod queue;
mod restore;
mod settle;
mod snapshot;
mod stream;
mod stream_changes;
mod stream_list;
mod stream_requests;
mod symptoms;
mod tasks;
mod transfer;
mod undelete;
mod unknown;
mod upload;

use std::sync::Arc;

use clock::Rng;
use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb};
use parking_lot::RwLock;
use server_core::Batch;

use crate::account::JsAccounts;
use call::Api;
use creations::Creations;
use queue::{Next, Queued};
use threads::fault;
use threads::tasks::Threads;

pub(crate) use cluster::acknowledgements::hold_ack;
pub(crate) use cluster::info::{cluster_info, meta_peer_infos, of_consumer};
pub(crate) use cluster::routing::{is_for_all, route};
pub(crate) use context::ApiContext;
pub(crate) use dropped::DropCause;
pub(crate) use for_account::is_of_other_account;

/// Starts the threads that answer.
///
/// # Errors
/// The system starts no more threads.
pub(super) fn start_threads(
    context: &Arc<ApiContext>,
    accounts: &Arc<RwLock<JsAccounts>>,
    first_batch: u16,
) -> std::io::Result<Threads> {
    let api = Api::new(Arc::clone(context), Arc::clone(accounts));
    (0..crate::thread_plan::api_threads())
        .map(|index| {
            let api = Arc::clone(&api);
            let batch = Batch::new(first_batch - index, Rng::from_system());
            let name = format!("jsapi-{index}");
            threads::tasks::start_plain_thread(name, || {}, move || run(&api, batch))
        })
        .collect()
}

/// Whether the response to a request may wait for the syncs of the journal.
fn shares_syncs(request: &ApiRequest<'_>) -> bool {
    jetstream_node::creation_failure(request).is_some()
        || matches!(request, ApiRequest::Consumer(ConsumerVerb::Delete, ..))
}

/// Handles a request. On a single server, an update or deletion of a stream takes along those that follow it in its line. That
/// happens within the turn of the account, so that it still leaves one thread to the others.
fn take_turn(api: &Arc<Api>, batch: &mut Batch, first: Box<Queued>, creations: &mut Creations) {
    let changed = first.account.as_ref().filter(|_| api.cluster().is_none() && first.changes_stream()).cloned();
    let following = std::iter::from_fn(|| api.requests().next_stream_change(changed.as_ref()?));
    for queued in std::iter::once(first).chain(following).take(stream_changes::GROUP_MAX) {
        if let Some(queued) = api.settle(batch, queued) {
            api.handle(batch, queued.account.as_ref(), queued.message, creations);
        }
    }
    if let Some(account) = &changed {
        stream_changes::finish(api, account, batch);
    }
}

fn run(api: &Arc<Api>, mut batch: Batch) {
    let mut creations = Creations::default();
    loop {
        // Creations that wait in the queue share one sync with those that are done.
        let next = match creations.is_empty() {
            true => api.requests().next(),
            false => creations.has_room().then(|| api.requests().next_sharing(shares_syncs)).flatten(),
        };
        if next.is_none() && creations.is_empty() {
            api.surveys().clear();
            api.transfers().stop();
            return;
        }
        batch.begin(api.clock().now());
        let account = if let Some(Next::Request(it)) = &next { Some(it.message.account.name.clone()) } else { None };
        let stepped = if let Some(Next::Step(request)) = &next { Some(request.stream.clone()) } else { None };
        let mut unfinished = None;
        let handled = fault::catch(|| {
            match next {
                Some(Next::Request(queued)) => take_turn(api, &mut batch, queued, &mut creations),
                Some(Next::Task(task)) => (task.run)(api, &mut batch),
                Some(Next::Step(mut request)) => unfinished = (request.step)(&mut batch).then_some(request),
                Some(Next::Dropped(count)) => api.report_dropped(&mut batch, count),
                None => creations.commit(api, &mut batch),
            }
            batch.flush();
        });
        if let Err(fault) = handled {
            fault.report("a request to JetStream stays unanswered");
            batch.recover();
        }
        if let Some(stream) = stepped {
            api.requests().end_step(&stream, unfinished);
        }
        if let Some(account) = account {
            api.requests().done(&account);
        }
    }
}
