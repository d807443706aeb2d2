//! What the response to a request waits for, in this order:
//!
//! 1. Before the request is handled, the messages that came before it: [`Settling`].
//! 2. The commit of the journal, if the request may create files: [`creation_failure`].
//! 3. Its change: [`Receipt`], or for a restore in a cluster, [`confirms_restore`].

use jetstream::Purged;
use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb, StreamVerb};
use jetstream_api::{ApiError, ErrorCode};
use jetstream_meta::{Phase, StreamRecord};

use crate::waiters::Awaited;
use crate::{Availability, Generation};

/// Whether the server that has received a backup confirms the restore. `availability` and `is_subscribed` describe its own stream, and
/// `is_published` is [`Meta::has_finished_restore`](jetstream_meta::Meta::has_finished_restore).
///
/// The client may delete its backup after the response, so a quorum must have the messages: a group is `Running` only after it
/// has committed an entry that follows them. The client may also publish at once, so a stream that leads here must have subscribed.
pub fn confirms_restore(
    record: &StreamRecord,
    availability: Availability,
    is_subscribed: bool,
    is_published: impl FnOnce() -> bool,
) -> bool {
    record.phase == Phase::Running
        && (is_subscribed || matches!(availability, Availability::Current | Availability::Behind))
        && is_published()
}

/// The streams whose messages a response depends on.
///
/// Consumers and requests see only messages that are durable. Without the wait, a client that publishes and then sends a request
/// would not find its message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Settling<'a> {
    /// None.
    Nothing,
    /// Those that a list describes.
    Listed,
    /// One, see [`StreamRunner::when_settled`](crate::StreamRunner::when_settled).
    Stream {
        name: &'a str,
        /// Whether a quorum must also confirm the leader. One that was replaced could respond with an old message.
        is_read: bool,
    },
}

/// A change of a stream, by which a response waits until it is durable.
#[derive(Clone, Copy, Debug)]
pub struct Receipt {
    pub(crate) generation: Generation,
    pub(crate) is_replicated: bool,
    pub(crate) has_interest_retention: bool,
    pub(crate) awaited: Awaited,
}

/// What a request has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeKind {
    /// The messages or the configuration of the stream.
    Stream,
    /// A consumer, and no message.
    Consumer,
    /// A consumer was deleted that may have been the last to need some messages.
    ConsumerDeletion,
}

impl<'a> Settling<'a> {
    /// Returns what a request waits for.
    pub fn of(request: ApiRequest<'a>, is_clustered: bool) -> Self {
        use {ApiRequest as Request, ConsumerVerb as ToConsumer, StreamVerb as ToStream};
        let name = match request {
            Request::StreamList if !is_clustered => return Self::Listed,
            Request::Stream(ToStream::MsgGet, name) => return Self::Stream { name, is_read: true },
            Request::Stream(ToStream::Info | ToStream::MsgDelete | ToStream::Update | ToStream::Snapshot, name)
            | Request::Consumer(ToConsumer::Info | ToConsumer::Pending | ToConsumer::Reset, name, _)
            | Request::ConsumerList(name) => name,
            Request::ConsumerCreate(subject) => subject.stream(),
            // A purge also removes messages that are not durable. Direct gets and pull requests go to the stream's inbox.
            Request::Stream(..) | Request::Consumer(..) | Request::DirectGet(_) | Request::DirectGetLast(..) => {
                return Self::Nothing;
            }
            Request::AccountInfo
            | Request::StreamNames
            | Request::StreamList
            | Request::DeletedStreams
            | Request::ConsumerNames(_) => {
                return Self::Nothing;
            }
            Request::System(_)
            | Request::AccountPurge(_)
            | Request::AccountStreamMove(..)
            | Request::AccountStreamCancelMove(..) => return Self::Nothing,
        };
        Self::Stream { name, is_read: false }
    }
}

impl Receipt {
    /// Whether the response waits for [`StreamRunner::when_durable`](crate::StreamRunner::when_durable).
    ///
    /// An error from there is the response. The request is not repeated, because it may have taken effect: a second purge would
    /// remove messages that came after the first.
    pub fn is_awaited(self, kind: ChangeKind) -> bool {
        match kind {
            ChangeKind::Stream => true,
            // A standalone stream has written the files of an existing consumer when the call returns.
            ChangeKind::Consumer => self.is_replicated || matches!(self.awaited, Awaited::Start(_)),
            // The messages that only this consumer needed must stay removed.
            ChangeKind::ConsumerDeletion => self.is_replicated || self.has_interest_retention,
        }
    }

    /// Returns how many messages its purge removes. `None` if only [`jetstream::Stream::purged_msgs`] knows, after the wait.
    pub fn purged_msgs(self, purged: Purged) -> Option<u64> {
        (!self.is_replicated).then_some(purged.msgs)
    }
}

/// Returns the error of a request whose files cannot be synced, or `None` if its response does not wait for the journal.
///
/// It waits also if the stream or consumer existed already, since another request may just have created it.
pub fn creation_failure(request: &ApiRequest<'_>) -> Option<fn() -> ApiError> {
    if matches!(request, ApiRequest::Stream(StreamVerb::Create, _)) {
        Some(no_stream_store)
    } else if matches!(request, ApiRequest::ConsumerCreate(_)) {
        Some(no_consumer_store)
    } else {
        None
    }
}

/// Returns the error for a new stream whose store cannot be created. The log has the reason.
pub fn no_stream_store() -> ApiError {
    ErrorCode::StreamCreate.because("error creating store for stream")
}

/// The same for a consumer.
pub fn no_consumer_store() -> ApiError {
    ErrorCode::ConsumerCreate.because("error creating store for consumer")
}
