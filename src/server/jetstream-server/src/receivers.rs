//! The subjects of JetStream in an account: what concerns a stream's traffic goes straight to its owner, what is asked goes
//! to the queue of requests.

use std::sync::Arc;

use clock::Timestamp;
use jetstream::InputKind;
use jetstream::ack_route;
use jetstream_api::api_subjects::{ACK_PREFIX, API_PREFIX, FLOW_CONTROL_PREFIX, strip_domain};
use monitor_api::message_trace::{TraceEvent, TraceServiceImport};
use server_core::{Batch, InternalDelivery, InternalReceiver, OtherReceivers, SERVER_QUEUE, Traced};

use super::account::JsAccount;
use super::api::{self, ApiContext};
use super::traffic::{NEXT_PREFIX, behind_direct_get, first_token};

/// What clients send to JetStream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Endpoint {
    /// Requests.
    Api,
    /// Requests of this server's own streams under the name of the domain; those of clients are mapped to the API's.
    Domain,
    /// Acknowledgements.
    Acks,
    /// Answers to flow control.
    FlowControl,
}

#[derive(Debug)]
struct JsReceiver {
    endpoint: Endpoint,
    account: Arc<JsAccount>,
    context: Arc<ApiContext>,
    /// Domain and account hash with a dot after each: what the long form of acknowledgements has before the stream.
    route: Arc<str>,
}

impl JsAccount {
    /// Subscribes to the subjects of JetStream in the account.
    pub(super) fn subscribe_api(self: &Arc<Self>, context: &Arc<ApiContext>) {
        let domain = self.context().settings().domain.clone();
        let route: Arc<str> = ack_route(domain.as_deref(), self.name()).into();
        let listen = |subject: &str, endpoint| {
            let receiver = Arc::new(JsReceiver {
                endpoint,
                account: Arc::clone(self),
                context: Arc::clone(context),
                route: Arc::clone(&route),
            });
            let is_for_requests = matches!(endpoint, Endpoint::Api | Endpoint::Domain);
            self.listen(subject, request_queue(context).filter(|_| is_for_requests), receiver);
        };
        listen(&format!("{API_PREFIX}.>"), Endpoint::Api);
        listen(&format!("{ACK_PREFIX}>"), Endpoint::Acks);
        listen(&format!("{FLOW_CONTROL_PREFIX}>"), Endpoint::FlowControl);
        if let Some(domain) = domain {
            listen(&format!("$JS.{domain}.API.>"), Endpoint::Domain);
        }
    }
}

/// The queue group of the subscriptions for requests. In a cluster, it gives each request to one server.
pub(super) fn request_queue(context: &ApiContext) -> Option<&'static str> {
    context.cluster().map(|_| SERVER_QUEUE)
}

impl JsReceiver {
    fn take_request(&self, batch: &mut Batch, message: &InternalDelivery<'_>) {
        let account = &self.account;
        let context = &*self.context;
        if api::route(context, Some(account), batch, message) && !account.take_traffic(batch, message) {
            context.enqueue(Some(account), message);
        }
    }

    fn take_from_domain(&self, batch: &mut Batch, message: &InternalDelivery<'_>) {
        let settings = self.context.settings();
        let subject = std::str::from_utf8(message.subject).ok();
        let plain = subject.and_then(|subject| strip_domain(subject, settings.domain.as_deref()?));
        match plain {
            Some(subject) => self.take_request(batch, &InternalDelivery { subject: subject.as_bytes(), ..*message }),
            None => self.report_no_listener(message),
        }
    }

    /// Lets whoever waits for an answer be told that nobody is there.
    fn report_no_listener(&self, message: &InternalDelivery<'_>) {
        if !message.reply.is_empty() && message.others == OtherReceivers::None {
            self.context.enqueue(Some(&self.account), message);
        }
    }
}

/// The stream that an acknowledgement is for, or `None` if it is for another server or account.
fn stream_of_ack<'a>(subject: &'a [u8], route: &str) -> Option<&'a [u8]> {
    stream_behind(subject.strip_prefix(ACK_PREFIX.as_bytes())?, 7, route)
}

/// The same for an answer to flow control.
fn stream_of_flow_control<'a>(subject: &'a [u8], route: &str) -> Option<&'a [u8]> {
    stream_behind(subject.strip_prefix(FLOW_CONTROL_PREFIX.as_bytes())?, 3, route)
}

/// The first token of the short form, which has `tokens` tokens. The long form has the stream after `route`.
///
/// Permissions and exports name the first token. If the long form were accepted with any two tokens before the stream,
/// the right to acknowledge the messages of one stream would extend to all streams.
fn stream_behind<'a>(rest: &'a [u8], tokens: usize, route: &str) -> Option<&'a [u8]> {
    let count = memchr::memchr_iter(b'.', rest).count() + 1;
    if count <= tokens {
        return Some(first_token(rest));
    }
    rest.strip_prefix(route.as_bytes()).map(first_token)
}

impl InternalReceiver for JsReceiver {
    /// Each stream announces its own acknowledgements, so that those of others do not cross leafnode connections.
    fn is_announced(&self) -> bool {
        self.endpoint == Endpoint::Api
    }

    fn has_stream_of(&self, subject: &[u8]) -> bool {
        let stream = stream_of_ack(subject, &self.route).or_else(|| stream_of_flow_control(subject, &self.route));
        stream.and_then(|stream| std::str::from_utf8(stream).ok()).is_some_and(|stream| {
            let cluster = self.context.cluster();
            self.account.stream(stream).is_some()
                || cluster.is_some_and(|cluster| cluster.metadata().find(self.account.name(), stream).is_some())
        })
    }

    /// Requests are told of as if they went into the system account, which is where nats-server answers them.
    fn trace(&self, message: &InternalDelivery<'_>, now: Timestamp) -> Traced {
        let is_request = self.endpoint == Endpoint::Api
            && !message.subject.starts_with(NEXT_PREFIX)
            && behind_direct_get(message.subject).is_none();
        let view = self.context.published.view();
        let Some(system) = view.system_account.as_ref().filter(|_| is_request) else { return Traced::Untold };
        let subject = String::from_utf8_lossy(message.subject).into_owned();
        let account = system.name.as_str().to_owned();
        let event = TraceServiceImport { timestamp: now, account, from: subject.clone(), to: subject };
        Traced::Told(TraceEvent::ServiceImport(event))
    }

    fn receive(&self, batch: &mut Batch, message: &InternalDelivery<'_>) {
        if !message.may_command {
            return;
        }
        let (stream, kind) = match self.endpoint {
            Endpoint::Api => return self.take_request(batch, message),
            Endpoint::Domain => return self.take_from_domain(batch, message),
            Endpoint::Acks => (stream_of_ack(message.subject, &self.route), InputKind::Ack),
            Endpoint::FlowControl => (stream_of_flow_control(message.subject, &self.route), InputKind::FlowReply),
        };
        let is_taken = stream.is_some_and(|stream| {
            self.account.to_stream(stream, kind, batch, message)
                || (kind == InputKind::Ack && api::hold_ack(&self.context, &self.account, stream, message))
        });
        if !is_taken {
            self.report_no_listener(message);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stream_of_an_acknowledgement_is_found_in_both_forms() {
        let (route, hub) = (ack_route(None, "A"), ack_route(Some("hub"), "A"));
        assert_eq!(route, "_.NUmM6cRx.");
        let long = |route: &str, rest: &str| format!("{route}{rest}").into_bytes();
        assert_eq!(stream_of_ack(b"$JS.ACK.S.C.1.2.3.4.5", &route), Some(b"S".as_slice()));
        assert_eq!(stream_of_ack(&long("$JS.ACK._.NUmM6cRx.", "S.C.1.2.3.4.5"), &route), Some(b"S".as_slice()));
        assert_eq!(stream_of_ack(&long("$JS.ACK.hub.NUmM6cRx.", "S.C.1.2.3.4.5.random"), &hub), Some(b"S".as_slice()));
        assert_eq!(stream_of_flow_control(b"$JS.FC.S.C.id", &route), Some(b"S".as_slice()));
        assert_eq!(stream_of_flow_control(&long("$JS.FC._.NUmM6cRx.", "S.C.id"), &route), Some(b"S".as_slice()));
        assert_eq!(behind_direct_get(b"$JS.API.DIRECT.GET.KV_b.$KV.b.k").map(first_token), Some(b"KV_b".as_slice()));
        assert_eq!(behind_direct_get(b"$JS.API.DIRECT.GETS"), None);
    }

    #[test]
    fn the_long_form_is_accepted_with_the_own_domain_and_account_alone() {
        let (route, hub) = (ack_route(None, "A"), ack_route(Some("hub"), "A"));
        for other in ["PUBLIC.C", "_.other", "other.NUmM6cRx", "_.NUmM6cR", "PUBLIC.NUmM6cRx"] {
            for route in [&route, &hub] {
                let ack = format!("$JS.ACK.{other}.PAYROLL.boss.1.1.1.1.1");
                assert_eq!(stream_of_ack(ack.as_bytes(), route), None, "{ack}");
                let answer = format!("$JS.FC.{other}.PAYROLL.boss.id");
                assert_eq!(stream_of_flow_control(answer.as_bytes(), route), None, "{answer}");
            }
        }
        assert_eq!(stream_of_ack(b"$JS.ACK._.NUmM6cRx.S.C.1.2.3.4.5", &hub), None);
    }
}
