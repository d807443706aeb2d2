//! [`CopyInbox`]: the one subscription on which all consumers of a stream receive the responses to their dead letters.
//! Also what a target stores of a copy.

use jetstream_api::headers;
use jetstream_api::switches::dead_letter;

use super::Stream;
use super::consumer_set::ConsumerId;
use super::message::Message;
use super::sourcing::Listener;
use crate::consumer::{CopyResponse, Delivered};
use crate::environment::StreamContext;
use crate::header_block::{text, without};
use crate::input::Input;

/// The random letters and digits in the subject of an inbox.
const INBOX_NAME_LENGTH: usize = 8;

/// It exists from the first dead letter until the stream stops listening.
#[derive(Debug)]
pub(super) struct CopyInbox {
    pub(super) listener: Listener,
    /// The subject, without the wildcard at its end.
    prefix: String,
}

impl CopyInbox {
    /// Lets consumers send the copies that are due.
    pub(super) fn send(stream: &mut Stream, ids: Vec<ConsumerId>, context: &mut StreamContext<'_>) -> Delivered {
        let inbox = stream.consumers.copy_inbox.take().unwrap_or_else(|| {
            let prefix = format!("{}{}", dead_letter::INBOX_PREFIX, context.rng.alphanumeric(INBOX_NAME_LENGTH));
            Box::new(Self { listener: stream.sourcing.listen(format!("{prefix}.>")), prefix })
        });
        let sent = stream.lend(context, |set, upstream, context| {
            let mut sent = Delivered::Idle;
            for id in ids {
                let consumer = set.give_out(id);
                if consumer.is_some_and(|it| it.send_dead_letters(&inbox.prefix, upstream, context) == Delivered::More)
                {
                    set.set_ready(id);
                    sent = Delivered::More;
                }
            }
            sent
        });
        stream.consumers.copy_inbox = Some(inbox);
        sent
    }

    /// Passes a message to its consumer, if it has come on the inbox. Returns whether it has.
    pub(super) fn take_response(
        stream: &mut Stream,
        listener: Listener,
        input: &Input<'_>,
        context: &mut StreamContext<'_>,
    ) -> bool {
        let Some(inbox) = stream.consumers.copy_inbox.as_ref().filter(|it| it.listener == listener) else {
            return false;
        };
        let subject = text(input.subject);
        let rest = subject.strip_prefix(inbox.prefix.as_str()).and_then(|rest| rest.strip_prefix('.'));
        let prefix = subject.get(..inbox.prefix.len());
        if let Some((prefix, (name, tokens))) = prefix.zip(rest.and_then(|rest| rest.split_once('.'))) {
            stream.with_consumer(name, context, |consumer, upstream, context| {
                consumer.handle_copy_response(
                    CopyResponse { inbox: prefix, tokens, payload: input.payload },
                    upstream,
                    context,
                );
            });
        }
        true
    }
}

/// Removes the headers that have brought a copy to its target, once they are checked. The condition would otherwise act on the
/// next stream, when the copy is republished or a client forwards it.
///
/// A copy is known by its ID, because a transform may have changed its subject.
#[inline]
pub(super) fn remove_transport_headers(message: &mut Message<'_>) {
    if message.fields.msg_id.starts_with(dead_letter::SUBJECT_PREFIX.as_bytes()) {
        let names = [headers::EXPECTED_LAST_SUBJECT_SEQUENCE, dead_letter::LOCAL].map(str::as_bytes);
        message.headers =
            without(&message.headers, |name| names.iter().any(|known| known.eq_ignore_ascii_case(name))).into();
    }
}
