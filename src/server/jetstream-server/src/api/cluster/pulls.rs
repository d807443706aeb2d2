//! Ends the pull requests that were lost with a leader, so that their clients pull again.
//!
//! The server that relays a request remembers it in [`OpenPulls`]. If the leader's server goes
//! offline or restarts, it sends `409 Leadership Change` as soon as the stream has another leader. Sent earlier, the status would
//! only earn the client "no responders". A leader that steps down sends the status itself.
//!
//! A request that has ended gets no status. The server of its client sees that in the responses. Any other server that remembers
//! it is a [`Witness`], and gets a notice from the leader's [`PullWatcher`].

use std::any::Any;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb};
use jetstream_node::{
    ClusterView, EndedBy, Holder, OpenPulls, Pull, PullPath, PullResponse, ReplyFilter, Witness, stream_leaders,
    visible,
};
use parking_lot::Mutex;
use raft_group::{LinkKind, ServerId, ServerState};
use server_core::{
    AccountState, Arrival, Batch, ConnectionId, InternalDelivery, InternalMessage, Message, OtherReceivers, Publisher,
    ResponseWatcher, relay, relay_back,
};

use super::envelope::Envelope;
use super::leafnodes::{Entrance, send_request};
use super::slow_workers::SlowWorkers;
use crate::api::call::Api;
use crate::api::context::ApiContext;
use crate::cluster::Cluster;

const STATUS: &[u8] = b"NATS/1.0 409 Leadership Change\r\n\r\n";

/// The interval in which lost requests look for a leader.
const REVIEW_PAUSE: Duration = Duration::from_millis(50);

/// Remembers a message if it is a pull request that may wait. `holder` is where it does; `None` if it has found no leader.
pub(super) fn remember(context: &ApiContext, message: &InternalDelivery<'_>, holder: Option<Holder>) {
    let (Some(pull), Some(cluster)) = (read_relayed(context, message, holder), context.cluster()) else { return };
    let watcher = PullWatcher::of(message.account);
    watcher.workers.set_context(context);
    watcher.pulls.lock().insert(message.reply, pull, context.clock.mono());
    // The review for a server that has just gone offline may have run before the insertion.
    if holder.is_none_or(|(server, _)| !cluster.is_live(server)) {
        schedule_review(context);
    }
}

/// Undoes [`remember`] for a request that could not be sent.
pub(super) fn withdraw(context: &ApiContext, message: &InternalDelivery<'_>, holder: Option<Holder>) {
    if let Some(pull) = read_relayed(context, message, holder) {
        PullWatcher::of(message.account).pulls.lock().withdraw(message.reply, &pull);
    }
}

/// Takes a leader's copy of a request, or its notice that requests have ended.
pub(super) fn take_copy(context: &ApiContext, copy: &InternalDelivery<'_>, holder: Option<Holder>) {
    match read_notice(copy.payload).zip(copy.subject.strip_prefix(PULL_PREFIX.as_bytes())) {
        Some((count, consumer)) => {
            PullWatcher::of(copy.account).pulls.lock().handle_notice(copy.reply, consumer, count)
        }
        None => remember(context, copy, holder),
    }
}

/// Puts a new request into an envelope if its responses may not pass this server. The leader `to` then sends a notice of its end.
pub(super) fn ask_for_notice(
    context: &ApiContext,
    message: &InternalDelivery<'_>,
    to: &ServerState,
) -> Option<InternalMessage> {
    let cluster = context.cluster().filter(|_| is_from_peer(message))?;
    let mut envelope = Envelope::of(context, message);
    if to.link_kind != LinkKind::Direct || to.cluster != envelope.cluster {
        envelope.entrance = Some(Entrance::here(cluster, message));
    }
    Some(envelope.around(message))
}

/// Notes which servers need a notice when a request ends that this server takes.
///
/// It has another server remember the request if none does, and the client would not notice the loss of this one: it is connected
/// to a leafnode, or to a server without JetStream.
pub(super) fn find_witnesses(
    context: &ApiContext,
    batch: &mut Batch,
    message: &InternalDelivery<'_>,
    envelope: Option<&Envelope>,
) {
    let Some(cluster) = context.cluster().filter(|_| !message.reply.is_empty()) else { return };
    // A request that was relayed is remembered by the server that it came from, but one that was held may have come from none.
    let needs_copy = is_from_peer(message)
        && (message.arrival != Arrival::Relayed || envelope.is_some_and(|it| it.state.was_held()));
    let witnesses = [
        needs_copy.then(|| send_copy(context, cluster, batch, message)).flatten().map(Witness::Copy),
        envelope.and(message.from).filter(|_| is_from_peer(message)).map(|from| Witness::Sender(from.id.0)),
        envelope.and_then(|it| it.entrance.as_ref()).map(|it| Witness::Entrance(ServerId(it.server))),
    ];
    if witnesses.iter().all(Option::is_none) {
        return;
    }
    let Some(mut pull) = read(context, message, None, EndedBy::OwnResponses) else { return };
    for witness in witnesses.into_iter().flatten() {
        pull.add_witness(witness, 1);
    }
    let watcher = PullWatcher::of(message.account);
    *watcher.cluster.lock() = Arc::downgrade(cluster);
    watcher.pulls.lock().insert(message.reply, pull, context.clock.mono());
}

fn send_copy(
    context: &ApiContext,
    cluster: &Cluster,
    batch: &mut Batch,
    message: &InternalDelivery<'_>,
) -> Option<ServerId> {
    // A client's request must not pass for a notice. It would not wait anyway.
    if read_notice(message.payload).is_some() {
        return None;
    }
    let copy = Envelope::copy_of_pull(message);
    let metadata = cluster.metadata();
    let view = context.published.view();
    let mut others = metadata.servers().filter(|it| it.id != cluster.id() && it.info.cluster == view.info.cluster);
    others
        .find(|it| cluster.is_live(it.id) && relay(batch, &view, &copy.as_delivery(), &it.info.name, &it.info.cluster))
        .map(|it| it.id)
}

fn is_from_peer(message: &InternalDelivery<'_>) -> bool {
    message.from.is_some_and(|from| from.kind.peer_index().is_some())
}

fn read_relayed(context: &ApiContext, message: &InternalDelivery<'_>, holder: Option<Holder>) -> Option<Pull> {
    let ended_by = if is_from_peer(message) { EndedBy::Notice } else { EndedBy::ReceivedResponses };
    message.from.and_then(|_| read(context, message, holder, ended_by))
}

fn read(
    context: &ApiContext,
    message: &InternalDelivery<'_>,
    holder: Option<Holder>,
    ended_by: EndedBy,
) -> Option<Pull> {
    let request = ApiRequest::parse(str::from_utf8(message.subject).ok()?)?;
    let ApiRequest::Consumer(ConsumerVerb::MsgNext, stream, _) = request else { return None };
    let stream = visible(&context.cluster()?.metadata(), message.account.name.as_str(), stream)?.id;
    let consumer = message.subject.strip_prefix(PULL_PREFIX.as_bytes())?;
    let connection = message.from.map_or(0, |from| from.id.0);
    Pull::read(PullPath { connection, stream, consumer, holder, ended_by }, message.payload, context.clock.mono())
}

/// Has an API thread look for lost requests soon. Never waits.
pub(super) fn schedule_review(context: &ApiContext) {
    if !context.has_pull_review.swap(true, Ordering::SeqCst) {
        context.requests.complete_after(REVIEW_PAUSE, |api, batch| review(api, batch));
    }
}

fn review(api: &Api, batch: &mut Batch) {
    let (context, Some(cluster)) = (api.context(), api.cluster()) else { return };
    context.has_pull_review.store(false, Ordering::SeqCst);
    let accounts: Vec<_> = api.accounts().read().values().cloned().collect();
    let running: Vec<_> = cluster.node().servers().iter().filter_map(|server| process_of(cluster, server.id)).collect();
    for account in accounts {
        let state = account.state();
        let Some(watcher) = PullWatcher::find(state) else { continue };
        let streams = watcher.pulls.lock().find_lost(|holder| running.contains(&holder));
        let view: &Cluster = cluster;
        let leaders = stream_leaders(&streams, view, &cluster.metadata(), |it| process_of(cluster, it));
        let ended = watcher.pulls.lock().end_lost(&streams, &leaders, batch.now.mono, |it| state.has_receiver(it));
        for reply in ended {
            let mut status = STATUS.to_vec();
            // The request may be that of a reader, and no stream needs this status.
            if account.has_stream_on(&String::from_utf8_lossy(&reply)) {
                status = jetstream::unstored::mark(&status);
            }
            api.publish(batch, state, (&reply, b""), &status, b"");
        }
        if !streams.is_empty() {
            schedule_review(&context);
        }
    }
}

/// The present process of a live server.
pub(super) fn process_of(cluster: &Cluster, server: ServerId) -> Option<Holder> {
    let state = cluster.node().server(server).filter(|_| cluster.is_live(server))?;
    Some((server, state.incarnation))
}

/// What precedes `STREAM.CONSUMER` in the subject of a pull request.
const PULL_PREFIX: &str = "$JS.API.CONSUMER.MSG.NEXT.";

/// A notice has the form of a leader's copy of a request. It does not wait, so a server that knows no notices ignores it, and its
/// `batch` is minus the number of requests that have ended.
const NOTICE_START: &str = r#"{"no_wait":true,"batch":-"#;

/// Counts the responses to the open requests of an account, and notifies their witnesses of the end.
///
/// An account has one from its first pull request that involves another server.
#[derive(Debug)]
struct PullWatcher {
    /// Its holder may look up interest.
    pulls: Mutex<OpenPulls>,
    filter: Arc<ReplyFilter>,
    /// That of the latest request with witnesses. The lock is a leaf.
    cluster: Mutex<Weak<Cluster>>,
    workers: Arc<SlowWorkers>,
}

impl PullWatcher {
    fn find(account: &AccountState) -> Option<&Self> {
        let watcher: &dyn Any = &**account.response_watcher.get()?;
        watcher.downcast_ref()
    }

    fn of(account: &AccountState) -> &Self {
        account.response_watcher.get_or_init(|| {
            let pulls = OpenPulls::default();
            Box::new(Self {
                filter: pulls.filter(),
                pulls: Mutex::new(pulls),
                cluster: Mutex::default(),
                workers: Arc::default(),
            })
        });
        Self::find(account).expect("nothing else watches responses")
    }

    #[inline(never)]
    fn count(&self, inbox: &[u8], message: &Message<'_>, ended_by: EndedBy) -> Option<Pull> {
        let response = if message.reply.is_empty() {
            PullResponse::Status { headers: message.body.get(..message.header_length?)? }
        } else {
            let size = message.shown.len() + message.reply.len() + message.body.len() - b"\r\n".len();
            PullResponse::Delivery { ack_subject: message.reply, size }
        };
        self.pulls.lock().handle_response(inbox, ended_by, response)
    }

    #[inline(never)]
    fn notify(&self, batch: &mut Batch, from: &Publisher<'_>, inbox: &[u8], ended: &Pull) {
        let Some(cluster) = self.cluster.lock().upgrade() else { return };
        for (witness, count) in ended.witnesses() {
            let request = InternalMessage {
                subject: format!("{PULL_PREFIX}{}", String::from_utf8_lossy(ended.consumer())),
                reply: String::from_utf8_lossy(inbox).into_owned(),
                headers: Vec::new(),
                payload: format!("{NOTICE_START}{count}}}").into_bytes(),
                account: Arc::clone(from.account),
                from: None,
                others: OtherReceivers::None,
                arrival: Arrival::Relayed,
            };
            let notice = Envelope::copy_of_pull(&request.as_delivery());
            let notice = notice.as_delivery();
            // A witness that cannot be reached remembers the requests until they expire.
            match *witness {
                Witness::Sender(connection) => relay_back(batch, from.view, &notice, ConnectionId(connection)),
                Witness::Entrance(server) => send_request(&cluster, server, &notice, false, batch),
                Witness::Copy(server) => cluster
                    .node()
                    .server(server)
                    .is_some_and(|to| relay(batch, from.view, &notice, &to.name, &to.cluster)),
            };
        }
    }
}

impl ResponseWatcher for PullWatcher {
    fn handle_received(&self, account: &Arc<AccountState>, inbox: &[u8], message: &Message<'_>) {
        if self.filter.may_contain(inbox) {
            self.count(inbox, message, EndedBy::ReceivedResponses);
            if !message.reply.is_empty() {
                self.workers.handle_delivery(account, inbox, message);
            }
        }
    }

    fn handle_published(&self, batch: &mut Batch, from: &Publisher<'_>, message: &Message<'_>) {
        if self.filter.may_contain(message.subject)
            && let Some(ended) = self.count(message.subject, message, EndedBy::OwnResponses)
        {
            self.notify(batch, from, message.subject, &ended);
        }
    }
}

/// Returns how many requests have ended, if the payload of a copy is a notice.
fn read_notice(payload: &[u8]) -> Option<u64> {
    str::from_utf8(payload).ok()?.strip_prefix(NOTICE_START)?.strip_suffix('}')?.parse().ok()
}
