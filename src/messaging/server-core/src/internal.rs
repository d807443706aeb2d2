//! Parts of this server that subscribe like clients do.

use std::any::Any;
use std::sync::Arc;

use clock::Timestamp;
use jetstream_api::api_subjects::ACK_PREFIX;
use monitor_api::message_trace::TraceEvent;

use crate::account_state::AccountState;
use crate::batch::Batch;
use crate::connection::Connection;
use crate::deliver::{Message, Publisher};
use crate::imports::REPLY_PREFIX;
use crate::peer::{Arrival, Copies, without_prefix};
use crate::trace::Trace;

/// Who may answer a request besides the part of this server that has received it.
///
/// Clients take the first reply. So a reply that something does not exist is only sent if no other party has the request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum OtherReceivers {
    /// No other party.
    #[default]
    None,
    /// Subscribers, who may also just listen.
    Subscribers,
    /// A service of another account or server.
    Services,
}

/// A message for a part of this server; it is copied, since it outlives the read that brought it.
#[derive(Debug, Clone)]
pub struct InternalMessage {
    /// The subject it was published to.
    pub subject: String,
    /// Where an answer goes; empty for none.
    pub reply: String,
    /// The header block; empty for none.
    pub headers: Vec<u8>,
    pub payload: Vec<u8>,
    /// The account it was published in.
    pub account: Arc<AccountState>,
    /// Who published it, if a connection did.
    pub from: Option<Arc<Connection>>,
    /// Who else has received it.
    pub others: OtherReceivers,
    /// Whether other servers have seen it.
    pub arrival: Arrival,
}

/// A message for a part of this server, borrowed from the read that brought it.
#[derive(Debug, Clone, Copy)]
pub struct InternalDelivery<'a> {
    /// The subject it was published to.
    pub subject: &'a [u8],
    /// The subject that clients would see, see [`crate::Message::shown`].
    pub shown: &'a [u8],
    /// Where an answer goes; empty for none.
    pub reply: &'a [u8],
    /// The header block; empty for none.
    pub headers: &'a [u8],
    pub payload: &'a [u8],
    /// The account it was published in.
    pub account: &'a Arc<AccountState>,
    /// Who published it, if a connection did.
    pub from: Option<&'a Arc<Connection>>,
    /// Whether it may be a request, see [`crate::Publisher::may_command`].
    pub may_command: bool,
    /// Who else has received it, in this account or on the way here.
    pub others: OtherReceivers,
    /// Whether other servers have seen it.
    pub arrival: Arrival,
    /// Which other servers have a copy.
    pub copies: Copies<'a>,
    /// The trace that goes with it, where [`Traced::Followed`] was said.
    pub trace: Option<&'a Trace>,
}

/// What a part of this server does about a trace.
#[derive(Debug)]
pub enum Traced {
    /// Nothing. A message that is only to be traced finds nobody here.
    Untold,
    /// This is told, by whoever delivers. A message that is only to be traced goes no further.
    Told(TraceEvent),
    /// The message comes with its trace, also if it is only to be traced; the receiver tells what became of it.
    Followed,
}

impl InternalDelivery<'_> {
    /// Whether it may count as a report or a response for this server. Those of other servers do, although they are no requests.
    pub fn may_inform(&self) -> bool {
        self.may_command || self.copies.0.is_some_and(|(from, _)| from.ingress.is_some())
    }

    /// Whether it must count as a request that a service import has brought from another account.
    ///
    /// The import names the requester in a header, but a server with `no_header_support` on the way removes that. The import has
    /// also replaced the reply subject, by one that no client may name. If a request has neither, and its server sends no headers,
    /// nothing shows whose it is.
    pub fn is_imported(&self) -> bool {
        if self.reply.starts_with(REPLY_PREFIX) || protocol::HeaderBlock::new(self.headers).request_info().is_some() {
            return true;
        }
        let ingress = self.copies.0.and_then(|(from, _)| from.ingress);
        self.reply.is_empty() && ingress.is_some_and(|ingress| !ingress.peer.traits.has_headers)
    }

    /// A copy that outlives the read.
    pub fn to_message(&self) -> InternalMessage {
        InternalMessage {
            subject: String::from_utf8_lossy(self.subject).into_owned(),
            reply: String::from_utf8_lossy(self.reply).into_owned(),
            headers: self.headers.to_vec(),
            payload: self.payload.to_vec(),
            account: Arc::clone(self.account),
            from: self.from.cloned(),
            others: self.others,
            arrival: self.arrival,
        }
    }
}

impl InternalMessage {
    /// The request as it was delivered.
    pub fn as_delivery(&self) -> InternalDelivery<'_> {
        InternalDelivery {
            subject: self.subject.as_bytes(),
            shown: self.subject.as_bytes(),
            reply: self.reply.as_bytes(),
            headers: &self.headers,
            payload: &self.payload,
            account: &self.account,
            from: self.from.as_ref(),
            may_command: true,
            others: self.others,
            arrival: self.arrival,
            copies: Copies::default(),
            trace: None,
        }
    }
}

/// Takes messages for a part of this server.
pub trait InternalReceiver: Send + Sync {
    /// Takes a message, or drops it if too many wait; never waits itself, and publishes nothing from within: it lists an
    /// [`Owner`] in the batch instead.
    fn receive(&self, batch: &mut Batch, message: &InternalDelivery<'_>);

    /// Whether it leaves requests to the services of other accounts that have received them, too.
    fn is_fallback(&self) -> bool {
        false
    }

    /// Whether it receives for an account that imports the subject as a stream.
    fn is_importer(&self) -> bool {
        false
    }

    /// Whether it is a stream of the account, which stores the message.
    fn is_stream(&self) -> bool {
        false
    }

    /// Whether it has asked another stream for its messages, see [`crate::Message::is_claimed`].
    fn reads_stream(&self) -> bool {
        false
    }

    /// Whether `subject` is an acknowledgement or a flow control response for a stream of this JetStream, on any server.
    fn has_stream_of(&self, _subject: &[u8]) -> bool {
        false
    }

    /// Whether it is a stream that has no room for the deliveries of consumers.
    fn holds_consumers(&self) -> bool {
        false
    }

    /// Whether other servers learn of its subscriptions.
    fn is_announced(&self) -> bool {
        true
    }

    /// What becomes of the trace of a message that comes here.
    fn trace(&self, _message: &InternalDelivery<'_>, _now: Timestamp) -> Traced {
        Traced::Untold
    }
}

/// A part of this server that has an inbox and is run by whoever filled it, before queues are written.
pub trait Owner: Send + Sync {
    /// Handles what waits, unless somebody else is doing so already. What it publishes is still to be flushed.
    fn run(&self, batch: &mut Batch);
}

/// Sees the deliveries of consumers and the status messages in one account, without a subscription that would count as interest.
/// It never waits.
pub trait ResponseWatcher: Any + Send + Sync + std::fmt::Debug {
    /// Takes a message to `inbox` that another server has sent, before it is delivered.
    fn handle_received(&self, account: &Arc<AccountState>, inbox: &[u8], message: &Message<'_>);

    /// Takes a message of this server, after it was delivered.
    fn handle_published(&self, batch: &mut Batch, from: &Publisher<'_>, message: &Message<'_>);
}

#[inline]
pub(crate) fn show_received(account: &Arc<AccountState>, message: &Message<'_>) {
    if let Some(watcher) = account.response_watcher.get().filter(|_| is_response(message)) {
        watcher.handle_received(account, without_prefix(message.subject), message);
    }
}

#[inline]
pub(crate) fn show_published(batch: &mut Batch, from: &Publisher<'_>, message: &Message<'_>) {
    if let Some(watcher) = from.account.response_watcher.get().filter(|_| is_response(message)) {
        watcher.handle_published(batch, from, message);
    }
}

#[inline]
fn is_response(message: &Message<'_>) -> bool {
    if message.reply.is_empty() {
        message.header_length.is_some() && message.body.starts_with(b"NATS/1.0 ")
    } else {
        message.reply.starts_with(ACK_PREFIX.as_bytes())
    }
}
