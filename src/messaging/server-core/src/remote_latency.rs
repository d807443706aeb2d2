//! Latency of a service whose responder is on another server. Each of the two servers measures its half.
//!
//! The reply subject of such a request ends with `.<server hash>.T`. The responder's server sends its half to
//! `$SYS.LATENCY.M2.<server hash>`, and the requestor's server joins the two. Observed: nats-server 2.15.1.

use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Now};
use hashbrown::HashMap;
use monitor_api::{LatencyStatus, RemoteLatency, ServiceLatency, server_subject, to_compact_json};
use parking_lot::Mutex;

use crate::account_state::AccountState;
use crate::batch::Batch;
use crate::deliver::{Message, Publisher};
use crate::imports::{REPLY_PREFIX, deliver_matching};
use crate::latency::publish;
use crate::publish_internal::count_at_once;
use crate::view::{ServerCounters, ServerView};

const TRACKED_SUFFIX: &[u8] = b".T";
/// How long a responder may take, and how long a half waits for the other one.
const RESPONSE_WAIT: Duration = Duration::from_mins(2);
const HALF_WAIT: Duration = Duration::from_secs(2);
/// Requests that an account follows at the same time; further ones are measured on one server only.
const WAITING_MAX: usize = 65_536;

/// The part of a measurement that an account keeps under one reply subject.
///
/// | From | Event | To |
/// |---|---|---|
/// | none | a measured request of another server arrives | `Request` |
/// | `Request` | a client responds, or 2 minutes pass | none |
/// | none | one half of a measurement arrives | `OwnHalf` or `OtherHalf` |
/// | `OwnHalf`, `OtherHalf` | the matching half arrives | none; the joined measurement is published |
/// | `OwnHalf`, `OtherHalf` | 2 s pass | none; only `OwnHalf` is published |
#[derive(Debug)]
enum Waiting {
    /// A request of another server has arrived at this time.
    Request(Now),
    /// This server's half, and the subject of the measurement.
    OwnHalf(Box<ServiceLatency>, Arc<str>),
    OtherHalf(Box<ServiceLatency>),
}

/// A part of a measurement, and when it is given up.
type WaitingUntil = (Moment, Waiting);

/// What an account waits for, by reply subject. The lock is a leaf.
#[derive(Debug, Default)]
pub(crate) struct RemoteLatencies(Mutex<HashMap<Box<[u8]>, WaitingUntil>>);

impl RemoteLatencies {
    /// Starts measuring a request from another server, if that server measures it.
    #[inline]
    pub(crate) fn record_request(&self, reply: &[u8], now: Now) {
        if is_tracked(reply) {
            self.meet(reply, now.mono + RESPONSE_WAIT, Waiting::Request(now));
        }
    }

    /// Adds what has arrived; returns a measurement that is complete, or that can't wait.
    fn meet(&self, reply: &[u8], until: Moment, new: Waiting) -> Option<(Box<ServiceLatency>, Arc<str>)> {
        let mut waiting = self.0.lock();
        match (waiting.remove(reply).map(|(_, old)| old), new) {
            (Some(Waiting::OwnHalf(mut own, subject)), Waiting::OtherHalf(other))
            | (Some(Waiting::OtherHalf(other)), Waiting::OwnHalf(mut own, subject)) => {
                own.join_responder(*other);
                Some((own, subject))
            }
            (_, new) if waiting.len() < WAITING_MAX => {
                waiting.insert(reply.into(), (until, new));
                None
            }
            (_, Waiting::OwnHalf(own, subject)) => Some((own, subject)),
            (_, Waiting::Request(_) | Waiting::OtherHalf(_)) => None,
        }
    }
}

pub(crate) fn is_tracked(reply: &[u8]) -> bool {
    reply.ends_with(TRACKED_SUFFIX) && reply.starts_with(REPLY_PREFIX)
}

/// What the reply subjects of this server's measured requests end with.
pub(crate) fn tracked_suffix(view: &ServerView) -> Vec<u8> {
    [b".", jetstream_api::short_hash(&view.info.server_name).as_bytes(), TRACKED_SUFFIX].concat()
}

/// Sends this server's half when one of its clients responds to a measured request of another server.
pub(crate) fn report_response(batch: &mut Batch, from: &Publisher<'_>, reply: &[u8]) {
    let (Some(responder), Some(system), true) = (from.connection, &from.view.system_account, is_tracked(reply)) else {
        return;
    };
    let started = {
        let mut waiting = from.account.remote_latencies.0.lock();
        let Some(&(_, Waiting::Request(started))) = waiting.get(reply) else { return };
        waiting.remove(reply);
        started
    };
    if from.ingress.is_some() {
        return;
    }
    let account = from.account.name.to_string();
    let request = String::from_utf8_lossy(reply).into_owned();
    let responder = Box::new(responder.client_info(&account, Some(&from.view.info)));
    let total = batch.now.mono.since(started.mono);
    let service = total.saturating_sub(responder.connection.rtt);
    let mut half =
        ServiceLatency { start: started.wall, service, total, responder: Some(responder), ..ServiceLatency::default() };
    half.set_status(LatencyStatus::Ok);
    let subject = server_subject::remote_latency(request.rsplit('.').nth(1).unwrap_or_default());
    let Ok(mut body) = to_compact_json(&RemoteLatency { account, request, half }) else { return };
    body.extend_from_slice(b"\r\n");
    let Some(message) = Message::checked(subject.as_bytes(), b"", None, &body) else { return };
    deliver_matching(batch, &Publisher::server(system, from.view), &message);
}

/// Keeps this server's half until the other one has arrived.
pub(crate) fn join_own_half(
    batch: &mut Batch,
    from: &Publisher<'_>,
    reply: &[u8],
    mut half: ServiceLatency,
    subject: &Arc<str>,
) {
    // Here the responder is the connection to the other server, whose round trip belongs to the time in the system.
    half.service += half.responder.as_ref().map(|peer| peer.connection.rtt).unwrap_or_default();
    let waiting = Waiting::OwnHalf(Box::new(half), Arc::clone(subject));
    if let Some((measurement, subject)) = from.account.remote_latencies.meet(reply, batch.now.mono + HALF_WAIT, waiting)
    {
        publish(batch, from.view, from.account, &subject, &measurement);
    }
}

/// Takes the half of the responder's server. What was touched is still to be flushed.
pub fn join_remote_latency(batch: &mut Batch, counters: &ServerCounters, view: &ServerView, remote: RemoteLatency) {
    let Some(entry) = view.accounts.get(remote.account.as_str()) else { return };
    let reply = crate::peer::without_prefix(remote.request.as_bytes());
    let waiting = Waiting::OtherHalf(Box::new(remote.half));
    if let Some((measurement, subject)) = entry.state.remote_latencies.meet(reply, batch.now.mono + HALF_WAIT, waiting)
    {
        count_at_once(batch, counters, |batch| publish(batch, view, &entry.state, &subject, &measurement));
    }
}

/// Publishes the measurements whose other half has not arrived, as behind a leafnode without the system account.
pub(crate) fn sweep(batch: &mut Batch, counters: &ServerCounters, view: &ServerView, account: &Arc<AccountState>) {
    let overdue: Vec<_> =
        account.remote_latencies.0.lock().extract_if(|_, (until, _)| *until <= batch.now.mono).collect();
    for (_, (_, waiting)) in overdue {
        if let Waiting::OwnHalf(measurement, subject) = waiting {
            count_at_once(batch, counters, |batch| publish(batch, view, account, &subject, &measurement));
        }
    }
}
