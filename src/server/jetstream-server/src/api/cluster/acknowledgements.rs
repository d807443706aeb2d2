//! Acknowledgements that arrive while their stream has no leader.
//!
//! A leader announces the subjects of its acknowledgements, so they reach it as ordinary messages. Those that a client sends
//! during an election would be lost, and their messages would be delivered again after `ack_wait`. They wait instead.

use std::sync::Arc;
use std::time::Duration;

use jetstream_node::{HOLD_TIMEOUT, pause_after, visible};
use server_core::{Batch, InternalDelivery, InternalMessage, Matches, Message, OtherReceivers, publish_all};

use crate::account::JsAccount;
use crate::api::call::Api;
use crate::api::context::ApiContext;
use crate::api::queue::Held;

/// Holds an acknowledgement that no server has taken, if its stream exists. Returns whether it does. Never waits.
pub(crate) fn hold_ack(
    context: &ApiContext,
    account: &Arc<JsAccount>,
    stream: &[u8],
    message: &InternalDelivery<'_>,
) -> bool {
    // What this server publishes has no connection, so an acknowledgement is not held twice.
    let is_lost = message.from.is_some() && message.others == OtherReceivers::None;
    let (Some(cluster), Ok(stream)) = (context.cluster().filter(|_| is_lost), str::from_utf8(stream)) else {
        return false;
    };
    let held = || HeldAck { account: Arc::clone(account), stream: stream.to_owned(), message: message.to_message() };
    visible(&cluster.metadata(), account.name(), stream).is_some() && held().wait(context, Duration::ZERO)
}

struct HeldAck {
    account: Arc<JsAccount>,
    stream: String,
    message: InternalMessage,
}

impl HeldAck {
    fn wait(self, context: &ApiContext, held: Duration) -> bool {
        let pause = pause_after(held);
        let bytes = self.message.subject.len() + self.message.headers.len() + self.message.payload.len();
        let account = self.message.account.name.clone();
        context
            .requests
            .hold(Held::Ack, &account, pause, bytes, move |api, batch| self.retry(api, held + pause, batch))
            .is_some()
    }

    fn retry(self, api: &Api, held: Duration, batch: &mut Batch) {
        if held < HOLD_TIMEOUT && !self.has_leader() {
            self.wait(&api.context(), held);
            return;
        }
        // Without a leader, a client that waits for a confirmation now gets "no responders".
        let InternalMessage { subject, reply, headers, payload, account, .. } = &self.message;
        let body = [headers, payload, b"\r\n".as_slice()].concat();
        let header_length = (!headers.is_empty()).then_some(headers.len());
        let Some(message) = Message::checked(subject.as_bytes(), reply.as_bytes(), header_length, &body) else {
            return;
        };
        let published = &api.context().published;
        publish_all(batch, &published.counters, &published.view(), account, std::iter::once((message, true)));
    }

    fn has_leader(&self) -> bool {
        let mut matches = Matches::default();
        self.account.state().interest.matches(self.message.subject.as_bytes(), &mut matches);
        // What remains is the interest of other servers.
        matches.plain.clear();
        !matches.is_empty() || self.account.stream(&self.stream).is_some_and(|owner| owner.is_serving())
    }
}
