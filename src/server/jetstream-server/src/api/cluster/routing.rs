//! Takes a request to the server that [`Routing`] chooses.
//!
//! Exactly one server receives each request, see [`server_core::SERVER_QUEUE`]. It responds, relays the request, or holds it
//! until there is a leader. So a request is in one place at any time, and gets one response even while servers disagree about
//! a leader.

use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb, SystemVerb};
use jetstream_node::{Responder, Routing, pause_for_interest};
use raft_group::LinkKind;
use server_core::{Arrival, Batch, ConnectionKind, InternalDelivery, InternalMessage, relay};

use super::envelope::{Envelope, Stage};
use super::leafnodes::{self, Entrance};
use super::pulls;
use crate::account::JsAccount;
use crate::api::call::Api;
use crate::api::context::ApiContext;
use crate::api::dropped::DropCause;
use crate::api::for_account::request_of;
use crate::api::queue::Held;

/// After this wait for the interest of a client's server, that of any server counts. The client may have moved to another one.
const REQUESTER_TIMEOUT: Duration = Duration::from_secs(1);

/// Returns whether this server responds to a request. If not, the request has been relayed or is held. Never waits.
///
/// `account` is that of the message, if it has JetStream.
pub(crate) fn route(
    context: &ApiContext,
    account: Option<&Arc<JsAccount>>,
    batch: &mut Batch,
    message: &InternalDelivery<'_>,
) -> bool {
    let Some(cluster) = context.cluster() else { return true };
    let (concerned, request) = request_of(context, message);
    let is_traffic = request.is_some_and(is_traffic);
    let envelope = Envelope::read(message);
    let stage = envelope.as_ref().filter(|_| !is_traffic).map_or(Stage::New, |envelope| envelope.state.stage());
    let metadata = cluster.metadata();
    let own = cluster.node().id();
    let is_system = account.is_none() && context.published.view().is_system_account(message.account);
    let routing = Routing {
        cluster: &**cluster,
        metadata: &metadata,
        account: concerned,
        has_jetstream: account.is_some() || concerned != message.account.name.as_str(),
        is_system,
        is_copy: message.arrival == Arrival::Copied,
        is_relayed: message.arrival == Arrival::Relayed,
        has_mirror: &|stream| account.is_some_and(|account| account.mirrors().any(stream).is_some()),
        payload: message.payload,
    };
    let responder = request.map_or(Responder::Anyone, |request| routing.responder(request, stage));
    if routing.is_copy && routing.keeper_of_copy(responder) != own {
        return false;
    }
    let is_pull = account.is_some() && matches!(request, Some(ApiRequest::Consumer(ConsumerVerb::MsgNext, ..)));
    let server = match responder {
        Responder::Server(server) if server != own => cluster.node().server(server),
        Responder::Server(_) | Responder::Anyone | Responder::Nobody => None,
    };
    let holder = server.as_ref().map(|it| (it.id, it.incarnation));
    if let Some(copy) = envelope.as_ref().filter(|envelope| !envelope.waiting.is_empty()) {
        pulls::take_copy(context, &InternalDelivery { reply: copy.waiting.as_bytes(), ..*message }, holder);
        return false;
    }
    let link = server.as_ref().map_or(LinkKind::Direct, |server| server.link_kind);
    let crosses_leafnode = link != LinkKind::Direct;
    if crosses_leafnode && !cluster.has_hub_login(context, message.account.name.as_str(), link) {
        hold(context, account, message, envelope.unwrap_or_else(|| Envelope::of(context, message)));
        return false;
    }
    if responder == Responder::Anyone || responder == Responder::Server(own) {
        // The error for a missing stream can return on the link to a leafnode, and needs no interest there.
        let has_detour = responder == Responder::Anyone && envelope.as_ref().is_some_and(|it| it.entrance.is_some());
        if is_traffic && !has_detour && lacks_interest_for(context, message, envelope.as_ref()) {
            let account = account.cloned();
            after_interest(context, Arc::new(message.to_message()), 0, batch.now.mono, move |api, batch, request| {
                route_again(&api.context(), account.as_ref(), batch, request);
            });
            return false;
        }
        if is_pull {
            pulls::find_witnesses(context, batch, message, envelope.as_ref());
        }
        return true;
    }
    let send = |batch: &mut Batch, message: &InternalDelivery<'_>| {
        let Some(to) = &server else { return false };
        // Another thread may receive the response before this one continues.
        if is_pull {
            pulls::remember(context, message, holder);
        }
        let is_sent = if crosses_leafnode {
            leafnodes::send_request(cluster, to.id, message, is_system, batch)
        } else {
            relay(batch, &context.published.view(), message, &to.name, &to.cluster)
        };
        if is_pull && !is_sent {
            pulls::withdraw(context, message, holder);
        }
        is_sent
    };
    // Most pull requests and direct gets take one hop, and need no envelope for it. After a route, that names the requester.
    let needs_envelope = !is_pull && message.from.is_some_and(|from| from.kind == ConnectionKind::Route);
    if is_traffic && message.arrival != Arrival::Relayed && !needs_envelope && !Envelope::is_in(message) {
        let wrapped = server.as_ref().filter(|_| is_pull).and_then(|to| pulls::ask_for_notice(context, message, to));
        if send(batch, &wrapped.as_ref().map_or(*message, InternalMessage::as_delivery)) {
            return false;
        }
    }
    let mut envelope = envelope.unwrap_or_else(|| Envelope::of(context, message));
    if crosses_leafnode {
        envelope.entrance.get_or_insert_with(|| Entrance::here(cluster, message));
    }
    if request.is_some_and(|request| routing.fails_at_once(request)) {
        give_up(context, account, message, envelope);
        return false;
    }
    let hop = envelope.state.count_hop();
    if hop.is_none() || !send(batch, &envelope.around(message).as_delivery()) {
        // In operator mode, a server has no interest in an account until it has loaded it.
        if let Some(server) = server.filter(|_| hop == Some(1)) {
            super::survey::ask_to_load(cluster, server.id, message.account.name.as_str(), batch);
        }
        hold(context, account, message, envelope);
    }
    false
}

/// Routes a request that has reached another stage, or has waited. If this server responds, it joins the queue of requests.
pub(in crate::api) fn route_again(
    context: &ApiContext,
    account: Option<&Arc<JsAccount>>,
    batch: &mut Batch,
    message: &InternalMessage,
) {
    let message = message.as_delivery();
    if route(context, account, batch, &message) {
        context.enqueue(account, &message);
    }
}

/// Routes a request again after a pause. If it has waited too long, or too many wait, it gets an error instead.
pub(in crate::api) fn hold(
    context: &ApiContext,
    account: Option<&Arc<JsAccount>>,
    message: &InternalDelivery<'_>,
    mut envelope: Envelope,
) {
    let has_silent_server =
        context.cluster().is_some_and(|it| it.node().liveness().has_silent_server(context.clock.mono()));
    if let Some(pause) = envelope.state.hold(has_silent_server) {
        let account = account.cloned();
        let held = envelope.around(message);
        let bytes = held.subject.len() + held.reply.len() + held.headers.len() + held.payload.len();
        let task = context.requests.hold(Held::Request, &message.account.name, pause, bytes, move |api, batch| {
            route_again(&api.context(), account.as_ref(), batch, &held);
        });
        if task.is_some() {
            return;
        }
    }
    give_up(context, account, message, envelope);
}

/// Has this server respond that no leader is available.
fn give_up(
    context: &ApiContext,
    account: Option<&Arc<JsAccount>>,
    message: &InternalDelivery<'_>,
    mut envelope: Envelope,
) {
    envelope.state.give_up();
    if account.is_some() {
        pulls::remember(context, message, None);
    }
    context.enqueue(account, &envelope.around(message).as_delivery());
}

/// Whether a request was relayed, and its response would not reach the client yet.
///
/// A client's server sends the interest to each server directly. If it has no JetStream, it sends the request to any server that
/// has, which relays it. That way can be the faster one, so the server that responds waits for the interest. A stream responds to
/// pull requests and direct gets by itself, so these wait before the stream takes them. Other requests are executed at once, to
/// keep their order, and only their responses wait. The interest of other servers, such as a subscriber on `>`, does not count.
///
/// Shortly after a start, a request may also come from a cluster to which this server has not connected its gateway yet.
pub(in crate::api) fn lacks_interest(context: &ApiContext, request: &InternalDelivery<'_>) -> bool {
    lacks_interest_for(context, request, Envelope::read(request).as_ref())
}

fn lacks_interest_for(context: &ApiContext, request: &InternalDelivery<'_>, envelope: Option<&Envelope>) -> bool {
    let account = request.account;
    let reply = request.reply;
    let lacks_gateway =
        || context.published.view().gateways.as_ref().is_some_and(|it| it.lacks_way_back(account, reply));
    let lacks_requester = || envelope.is_some_and(|it| it.lacks_requester(context, request));
    request.arrival == Arrival::Relayed
        && !reply.is_empty()
        && (!account.has_receiver(reply) || lacks_requester() || lacks_gateway())
}

/// Has an API thread run `then`, which holds `bytes`, once the interest has arrived. It is dropped if none arrives, or if too many
/// wait in the account. Never waits.
pub(in crate::api) fn after_interest<F>(
    context: &ApiContext,
    request: Arc<InternalMessage>,
    bytes: usize,
    now: Moment,
    then: F,
) where
    F: FnOnce(&Arc<Api>, &mut Batch, &InternalMessage) + Send + 'static,
{
    let bytes = bytes + request.subject.len() + request.reply.len() + request.headers.len() + request.payload.len();
    look_for_interest(context, request, bytes, Duration::ZERO, now, then);
}

fn look_for_interest<F>(
    context: &ApiContext,
    request: Arc<InternalMessage>,
    bytes: usize,
    waited: Duration,
    now: Moment,
    then: F,
) where
    F: FnOnce(&Arc<Api>, &mut Batch, &InternalMessage) + Send + 'static,
{
    let account = request.account.name.clone();
    let record = |cause| context.requests.dropped_relayed.record(cause, &account, now, &context.published.symptoms);
    let Some(pause) = pause_for_interest(waited) else { return record(DropCause::NoInterest) };
    let is_overdue = waited + pause >= REQUESTER_TIMEOUT;
    let released = is_overdue.then(|| Envelope::without_requester(&request.as_delivery())).flatten();
    let request = released.map_or(request, Arc::new);
    let task = context.requests.hold(Held::Interest, &account, pause, bytes, move |api, batch| {
        if lacks_interest(&api.context(), &request.as_delivery()) {
            look_for_interest(&api.context(), request, bytes, waited + pause, batch.now.mono, then);
        } else {
            then(api, batch, &request);
        }
    });
    if task.is_none() {
        record(DropCause::TooMany);
    }
}

/// Whether every server responds to a request of the system account, each through a subscription of its own.
pub(crate) fn is_for_all(subject: &[u8]) -> bool {
    let request = std::str::from_utf8(subject).ok().and_then(ApiRequest::parse);
    matches!(request, Some(ApiRequest::System(SystemVerb::MetaRescue | SystemVerb::MetaBootstrap)))
}

/// Whether a stream responds by itself, without the API threads.
pub(super) fn is_traffic(request: ApiRequest<'_>) -> bool {
    use ApiRequest::{Consumer, DirectGet, DirectGetLast};
    matches!(request, Consumer(ConsumerVerb::MsgNext, ..) | DirectGet(_) | DirectGetLast(..))
}
