//! Pull requests and direct gets: they look like requests, but go straight to the owner of their stream.

use jetstream::{InputKind, unstored};
use jetstream_api::api_subjects::DIRECT_GET_PREFIX;
use jetstream_api::reader;
use server_core::{Batch, InternalDelivery};

use super::account::JsAccount;

/// Requests for messages of a consumer begin so.
pub(super) const NEXT_PREFIX: &[u8] = b"$JS.API.CONSUMER.MSG.NEXT.";

impl JsAccount {
    /// Gives a pull request or a direct get to the stream on this server that responds to it. Returns whether there is one.
    pub(crate) fn take_traffic(&self, batch: &mut Batch, message: &InternalDelivery<'_>) -> bool {
        traffic(message.subject).is_some_and(|(stream, kind)| self.to_stream(stream, kind, batch, message))
    }

    /// Gives a message to the stream of this name, if this server responds for it. Returns whether it does.
    pub(super) fn to_stream(
        &self,
        name: &[u8],
        kind: InputKind,
        batch: &mut Batch,
        message: &InternalDelivery<'_>,
    ) -> bool {
        let find = |name: &str| match kind {
            InputKind::DirectGet => self.direct_getter(name),
            InputKind::Ack | InputKind::FlowReply => self
                .stream(name)
                .filter(|it| !self.context().is_clustered() || it.is_serving() || it.subjects().is_open()),
            InputKind::Publish | InputKind::Pull | InputKind::Heard(_) => {
                self.stream(name).filter(|owner| !self.context().is_clustered() || owner.is_serving())
            }
        };
        let Some(owner) = std::str::from_utf8(name).ok().and_then(find) else { return false };
        if self.stores_reply_of_reader(message) {
            owner.take(kind, batch, &InternalDelivery { reply: &unstored::tagged(message.reply), ..*message });
        } else {
            owner.take(kind, batch, message);
        }
        true
    }

    /// Whether a request is that of a reader, and a stream would store its responses. They must be [`unstored`] then.
    pub(crate) fn stores_reply_of_reader(&self, request: &InternalDelivery<'_>) -> bool {
        if request.reply.is_empty() || store::header_value(request.headers, reader::MARK).is_none() {
            return false;
        }
        self.has_stream_on(&String::from_utf8_lossy(request.reply))
    }
}

/// The stream of a pull request or a direct get, and which of them it is.
fn traffic(subject: &[u8]) -> Option<(&[u8], InputKind)> {
    let Some(rest) = subject.strip_prefix(NEXT_PREFIX) else {
        return behind_direct_get(subject).map(|rest| (first_token(rest), InputKind::DirectGet));
    };
    // One token for the stream and one for the consumer.
    (memchr::memchr_iter(b'.', rest).count() == 1).then(|| (first_token(rest), InputKind::Pull))
}

/// What follows the prefix of a direct get.
pub(super) fn behind_direct_get(subject: &[u8]) -> Option<&[u8]> {
    subject.strip_prefix(DIRECT_GET_PREFIX.as_bytes())?.strip_prefix(b".")
}

/// A subject up to its first dot.
pub(super) fn first_token(subject: &[u8]) -> &[u8] {
    subject.split(|byte| *byte == b'.').next().unwrap_or_default()
}
