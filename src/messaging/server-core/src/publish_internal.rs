//! What the server itself publishes: events, and the answers of its services.

use std::sync::Arc;

use jetstream_api::api_subjects::FLOW_CONTROL_PREFIX;
use protocol::Word;

use crate::account_state::AccountState;
use crate::batch::Batch;
use crate::deliver::{Message, Publisher, deliver};
use crate::imports::{REPLY_PREFIX, deliver_matching, send_answer};
use crate::internal::show_published;
use crate::view::{ServerCounters, ServerView};

/// Publishes a message of the server in an account. Returns whether anyone received it.
///
/// An answer to a request from another account finds its way back there. What was touched is still to be flushed.
pub fn publish_internal(
    batch: &mut Batch,
    counters: &ServerCounters,
    view: &ServerView,
    account: &Arc<AccountState>,
    message: &Message<'_>,
) -> bool {
    let publisher = Publisher::server(account, view);
    count_at_once(batch, counters, |batch| {
        let is_delivered = deliver_matching(batch, &publisher, message);
        batch.count_in(account, |batch| show_published(batch, &publisher, message));
        is_delivered
    })
}

/// Publishes messages of the server one after the other, each with whether it is a request of the server's own; see
/// [`Publisher::may_command`].
///
/// Who listens is looked up once for messages in a row to the same subject. What was touched is still to be flushed.
pub fn publish_all<'a>(
    batch: &mut Batch,
    counters: &ServerCounters,
    view: &ServerView,
    account: &Arc<AccountState>,
    messages: impl Iterator<Item = (Message<'a>, bool)>,
) {
    let publisher = Publisher::server(account, view);
    let mut matches = std::mem::take(&mut batch.import_matches);
    let mut known: Option<&Word> = None;
    count_at_once(batch, counters, |batch| {
        batch.count_in(account, |batch| {
            for (message, is_request) in messages {
                let publisher = Publisher { may_command: is_request, ..publisher };
                if known != Some(message.subject) {
                    matches.clear();
                    account.interest.matches(message.subject, &mut matches);
                    known = Some(message.subject);
                }
                deliver(batch, &publisher, &message, &matches);
                if message.subject.starts_with(REPLY_PREFIX) {
                    send_answer(batch, &publisher, &message);
                }
                show_published(batch, &publisher, &message);
                // A compressed connection delivers a block only when it is complete. If the messages after a flow control
                // request were in its block, a slow line would be idle until the response has returned.
                if message.reply.starts_with(FLOW_CONTROL_PREFIX.as_bytes()) {
                    batch.write_touched();
                }
            }
        });
    });
    matches.clear();
    batch.import_matches = matches;
}

/// Counts for the server what `deliver` sends in accounts of its own choice, where no read of a connection does so.
pub(crate) fn count_at_once<R>(
    batch: &mut Batch,
    counters: &ServerCounters,
    deliver: impl FnOnce(&mut Batch) -> R,
) -> R {
    let before = std::mem::take(&mut batch.out_elsewhere);
    let result = counters.barrier.hold(batch, deliver);
    let there = std::mem::replace(&mut batch.out_elsewhere, before);
    there.add_to(&counters.out_messages, &counters.out_bytes, &counters.peers);
    result
}
