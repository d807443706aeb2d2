//! [`CopyInbox`]: the one subscription on which all consumers of a stream receive the responses to their dead letters.

use super::Stream;
use super::consumer_set::ConsumerId;
use super::header_block::text;
use super::sourcing::{Listener, reply_subject};
use crate::consumer::Delivered;
use crate::environment::StreamContext;
use crate::input::Input;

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
            let prefix = reply_subject(context.rng);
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
                consumer.handle_copy_response((prefix, tokens), input.payload, upstream, context);
            });
        }
        true
    }
}
