//! Requests and responses between a hub and the leafnodes that extend its JetStream.
//!
//! `$JS.API.>` never crosses their leafnode connections: those belong to tenants, whose word on the stage or the client of a
//! request cannot be taken, and they need not lead to the server that must respond. So a request travels on the link between the
//! two servers, as a control message.
//!
//! The response is published as usual if the interest in it has arrived, so that it follows the interest of a new stream. But the
//! request can overtake that interest, and the leafnode connection of an account may be down. The response then returns on the link,
//! and so does one that exceeds the hub's `max_payload`.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use jetstream_api::ErrorCode;
use jetstream_api::api_subjects::ApiRequest;
use jetstream_node::{HOLD_TIMEOUT, pause_after};
use raft_group::ServerId;
use serde::{Deserialize, Serialize};
use server_core::{AccountState, Arrival, Batch, InternalDelivery, InternalMessage, Matches, OtherReceivers};
use subject::subject::is_literal;

use super::envelope::Envelope;
use super::routing::{is_traffic, route_again};
use super::survey::send_carried;
use crate::api::answer::Answer;
use crate::api::call::Api;
use crate::api::queue::Held;
use crate::api::unknown::no_responders_headers;
use crate::cluster::Cluster;

/// Larger responses do not fit into a frame.
const CARRIED_BYTES_MAX: usize = 48 << 20;

/// A request or a response in a control message.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Carried {
    is_response: bool,
    account: String,
    /// The system account may have another name on the receiver. Older builds ignore this.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_system: bool,
    subject: String,
    reply: String,
    #[serde(with = "jetstream_api::base64")]
    headers: Vec<u8>,
    #[serde(with = "jetstream_api::base64")]
    payload: Vec<u8>,
    /// Whether subscribers, and whether services, have received the request too.
    others: (bool, bool),
    /// See [`reply_filter`]. Most pull requests and direct gets have no [`Entrance`].
    #[serde(skip_serializing_if = "String::is_empty")]
    reply_filter: String,
}

/// The server on which a request was before it first crossed a leafnode connection, or a pull request a gateway.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(in crate::api) struct Entrance {
    pub(super) server: u64,
    /// Whether that is a leafnode on which the account has no connection to the hub.
    is_cut_off: bool,
    /// See [`reply_filter`].
    #[serde(default, skip_serializing_if = "String::is_empty")]
    reply_filter: String,
}

impl Entrance {
    pub(super) fn here(cluster: &Cluster, request: &InternalDelivery<'_>) -> Self {
        Self {
            server: cluster.node().id().0,
            is_cut_off: is_cut_off(cluster, request.account),
            reply_filter: reply_filter(request),
        }
    }
}

/// Returns the subject of the subscription on which the sender of a request awaits the response.
///
/// It is empty if this server knows none. Release 0.7.0 never names one.
fn reply_filter(request: &InternalDelivery<'_>) -> String {
    let Some(sender) = request.from.filter(|_| !request.reply.is_empty()) else { return String::new() };
    if sender.kind.peer_index().is_some() {
        // The interest of another server precedes its request. Clients subscribe to an inbox in one of these two ways.
        let reply = String::from_utf8_lossy(request.reply).into_owned();
        let wildcard = reply.rsplit_once('.').map(|(inbox, _)| format!("{inbox}.*"));
        let interest = &request.account.interest;
        let mut filters = std::iter::once(reply).chain(wildcard);
        return filters
            .find(|filter| interest.has_remote_entry(request.reply, filter, |it, _| it.peer.connection.id == sender.id))
            .unwrap_or_default();
    }
    let mut matches = Matches::default();
    request.account.interest.matches(request.reply, &mut matches);
    let members = matches.queues.iter().flat_map(|group| &group.members);
    let subscriptions = matches.plain.iter().chain(members);
    let own = subscriptions.filter(|it| it.connection().is_some_and(|connection| Arc::ptr_eq(connection, sender)));
    let narrowest = own.map(|it| it.subject()).max_by_key(|filter| (is_literal(filter), filter.len()));
    narrowest.unwrap_or_default().to_owned()
}

/// Whether the client's interest in `reply` has arrived. Without its [`reply_filter`], that of anybody else passes for it, such
/// as a subscriber on `>` or a stream.
fn has_interest_arrived(account: &AccountState, reply: &str, reply_filter: &str) -> bool {
    if reply_filter.is_empty() {
        account.has_receiver(reply.as_bytes())
    } else {
        account.interest.has_remote_filter(reply.as_bytes(), reply_filter)
    }
}

fn is_cut_off(cluster: &Cluster, account: &AccountState) -> bool {
    cluster.metadata().is_leafnode(cluster.node().id()) && account.counters.leafnodes.load(Ordering::Relaxed) == 0
}

/// Sends a request on the link to a server. Returns whether there is one.
pub(super) fn send_request(
    cluster: &Cluster,
    to: ServerId,
    request: &InternalDelivery<'_>,
    is_system: bool,
    batch: &mut Batch,
) -> bool {
    let InternalMessage { subject, reply, headers, payload, account, others, .. } = request.to_message();
    let others = (others == OtherReceivers::Subscribers, others == OtherReceivers::Services);
    let account = account.name.to_string();
    let reply_filter = reply_filter(request);
    let request =
        Carried { is_response: false, account, is_system, subject, reply, headers, payload, others, reply_filter };
    send_carried(cluster, to, request, batch)
}

impl Api {
    /// Returns the server that must publish the response to a request, if a publication here might not reach the client.
    pub(in crate::api) fn response_detour(&self, request: &InternalMessage, response_bytes: usize) -> Option<ServerId> {
        let cluster = self.cluster().filter(|_| request.arrival == Arrival::Relayed && !request.reply.is_empty())?;
        let entrance = Envelope::read(&request.as_delivery())?.entrance?;
        let account = &request.account;
        let is_reached = !entrance.is_cut_off
            && !is_cut_off(cluster, account)
            && has_interest_arrived(account, &request.reply, &entrance.reply_filter);
        // The hub would close the account's connection.
        let is_large = response_bytes as u64 > account.hub_payload_max.load(Ordering::Relaxed)
            && response_bytes <= CARRIED_BYTES_MAX
            && cluster.metadata().is_leafnode(cluster.node().id());
        Some(ServerId(entrance.server)).filter(|server| (!is_reached || is_large) && *server != cluster.node().id())
    }

    /// Has the server `to` publish the response to a request.
    pub(in crate::api) fn send_response(
        &self,
        to: ServerId,
        request: &InternalMessage,
        headers: &[u8],
        payload: &[u8],
        batch: &mut Batch,
    ) {
        let account = request.account.name.to_string();
        let subject = request.reply.clone();
        let headers = headers.to_vec();
        let payload = payload.to_vec();
        let is_system = self.is_system(&request.account);
        let response =
            Carried { is_response: true, account, is_system, subject, headers, payload, ..Carried::default() };
        if let Some(cluster) = self.cluster() {
            send_carried(cluster, to, response, batch);
        }
    }

    /// Whether the other side of a leafnode connection may name an account, provided that it [has a login](Cluster::has_hub_login).
    ///
    /// An account without JetStream takes nothing from the link. The names of an operator's accounts are keys, which mean the same
    /// everywhere.
    pub(super) fn is_shared_account(&self, name: &str) -> bool {
        self.settings().has_resolver || self.account(name).is_some()
    }

    /// Takes a request or a response of another server, which has `waited` here for its account, for the login of that, or
    /// for the client's interest.
    pub(super) fn take_carried(&self, from: ServerId, carried: Carried, waited: Duration, batch: &mut Batch) {
        let (context, Some(cluster)) = (self.context(), self.cluster()) else { return };
        let view = context.published.view();
        let state = if carried.is_system {
            view.system_account.clone()
        } else if self.is_shared_account(&carried.account) {
            view.accounts.get(carried.account.as_str()).map(|entry| Arc::clone(&entry.state))
        } else {
            None
        };
        if carried.is_response && state.is_none() {
            return;
        }
        // A stream responds to these by itself, so its messages cannot take the detour.
        let needs_interest = !carried.reply.is_empty() && ApiRequest::parse(&carried.subject).is_some_and(is_traffic);
        let link = cluster.node().link_kind(from);
        let lacks_login = state.as_ref().is_some_and(|it| !cluster.has_hub_login(&context, it.name.as_str(), link));
        let is_ready = !lacks_login
            && state.as_ref().is_some_and(|state| {
                !needs_interest || has_interest_arrived(state, &carried.reply, &carried.reply_filter)
            });
        if !is_ready && waited < HOLD_TIMEOUT {
            if state.is_none() && waited.is_zero() {
                cluster.load_account(&carried.account);
            }
            // Accounts that this server does not know share one place, so that names cannot multiply the limit.
            let share = state.as_ref().unwrap_or(&view.global_account).name.clone();
            let pause = pause_after(waited);
            let bytes = carried.headers.len() + carried.payload.len() + carried.subject.len();
            let again =
                move |api: &Arc<Self>, batch: &mut Batch| api.take_carried(from, carried, waited + pause, batch);
            context.requests.hold(Held::Request, &share, pause, bytes, again);
            return;
        }
        let Carried { is_response, account: name, subject, reply, headers, payload, others, .. } = carried;
        // The refusal returns on the link. In the account, another tenant could receive it, or the audit advisory with the request.
        let Some(account) = state.filter(|_| !lacks_login) else {
            let mut response = Carried { is_response: true, account: name, subject: reply, ..Carried::default() };
            if !lacks_login {
                // The client would get the same from an account without JetStream on this server.
                response.payload = Answer::system_refusal(ErrorCode::NotEnabledForAccount.error()).payload;
            } else if needs_interest {
                // The client would take a body for a message of the stream.
                response.headers = no_responders_headers(&subject);
            } else {
                response.payload = Answer::system_refusal(ErrorCode::ClusterNotAvail.error()).payload;
            }
            if store::header_value(&headers, jetstream_api::reader::MARK).is_some() {
                response.headers = jetstream::unstored::mark(&response.headers);
            }
            if !response.subject.is_empty() {
                send_carried(cluster, from, response, batch);
            }
            return;
        };
        if is_response {
            self.publish(batch, &account, (subject.as_bytes(), b""), &headers, &payload);
            return;
        }
        let others = match others {
            (_, true) => OtherReceivers::Services,
            (true, false) => OtherReceivers::Subscribers,
            (false, false) => OtherReceivers::None,
        };
        let arrival = Arrival::Relayed;
        let request = InternalMessage { subject, reply, headers, payload, account, from: None, others, arrival };
        route_again(&context, self.account(request.account.name.as_str()).as_ref(), batch, &request);
    }
}
