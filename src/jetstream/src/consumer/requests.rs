//! What a consumer does with pull requests where that depends on its messages. `pull.rs` has the rules of the requests themselves.

use clock::Moment;
use jetstream_api::pull::{CANCEL, decode_next};
use jetstream_api::request::NextRequest;
use jetstream_api::{ApiError, Nanos, check_consumer_unpin};

use super::Consumer;
use super::advisory::Advisories;
use super::clients::ClientId;
use super::status::{self, Heartbeat};
use super::upstream::Upstream;
use super::waiting::Rest;
use crate::environment::StreamContext;
use crate::unstored;

/// The name of a field in requests.
const NO_WAIT: &[u8] = b"no_wait";

impl Consumer {
    /// Takes a request for messages: it waits, or it is refused with a status. [`Consumer::deliver`] serves it.
    ///
    /// Source: ADR-13, pull subscribe internals; ADR-42, priority groups.
    pub fn handle_pull(&mut self, reply: &[u8], headers: &[u8], body: &[u8], context: &mut StreamContext<'_>) {
        let now = self.read_time(context);
        if reply.is_empty() {
            if let Some(cancelled) = body.strip_prefix(CANCEL) {
                self.pulls.cancel(cancelled);
            }
            return;
        }
        self.history.record_pull(now);
        let client =
            self.clients.record_pull(unstored::untagged(reply), headers, context.now.wall, context.environment);
        if let Err(status) = self.take_pull((client, reply), body, now, context)
            && !status.is_empty()
        {
            status::plain(context.outputs, reply, &status);
        }
    }

    /// Whether a request with `no_wait` wants more messages than the consumer has.
    pub fn lacks_messages_for(&self, body: &[u8]) -> bool {
        // Most requests don't have it, and are decoded only once.
        if !body.windows(NO_WAIT.len()).any(|part| part == NO_WAIT) {
            return false;
        }
        let available = self.num_pending() + self.redelivery.len() as u64;
        let is_short = |request: NextRequest| request.no_wait && request.batch.max(1).unsigned_abs() > available;
        decode_next(body).is_ok_and(is_short)
    }

    /// Queues a request.
    ///
    /// # Errors
    /// The status to refuse it with; an empty one is not sent.
    fn take_pull(
        &mut self,
        from: (ClientId, &[u8]),
        body: &[u8],
        now: Moment,
        context: &mut StreamContext<'_>,
    ) -> Result<(), String> {
        let has_group = body.trim_ascii_start().first() == Some(&b'{');
        let request = self.pulls.check(body, has_group, &self.config, now, context);
        self.history
            .record_refusal(request.as_ref().err().map(String::as_str).filter(|it| *it != super::pull::WRONG_PIN));
        let request = request?;
        if self.pulls.take_sweep_due(&self.config, now) {
            self.check_waiting(false, now, context);
        }
        // Without the count, the request waits for it, and ends when the consumer reaches the end of the stream.
        if request.no_wait && !self.cursor.is_counting() {
            self.check_no_wait(&request, now, context)?;
        }
        self.pulls.add(from, request, has_group, &self.config, now, context)?;
        self.activity.record_used(now);
        Ok(())
    }

    /// Checks a request that doesn't wait: whether there is anything, and enough for those before it.
    fn check_no_wait(
        &mut self,
        request: &NextRequest,
        now: Moment,
        context: &mut StreamContext<'_>,
    ) -> Result<(), String> {
        let there = self.num_pending() + self.redelivery.len() as u64;
        // One that expires at once is told so, too.
        let waits = request.expires != Nanos::ZERO;
        if there == 0 && !waits {
            self.activity.record_used(now);
            return Err("404 No Messages".to_owned());
        }
        if there > 0 {
            self.check_waiting(false, now, context);
            if there < self.pulls.waiting().wanted() {
                self.activity.record_used(now);
                return Err("408 Requests Pending".to_owned());
            }
        }
        Ok(())
    }

    /// Ends requests that expired, whose client is gone, or, at the end of the stream, that don't wait; sends heartbeats.
    pub(super) fn check_waiting(&mut self, is_end: bool, now: Moment, context: &mut StreamContext<'_>) {
        let is_searching = match &self.keys {
            Some(keys) => keys.is_searching(),
            None => self.cursor.is_searching() && self.pause.deadline().is_none(),
        };
        let may_follow = self.uncommitted.is_some() || is_searching;
        let is_end = is_end && !self.cursor.is_counting() && !may_follow;
        let heartbeat = self.heartbeat();
        self.pulls.sweep(is_end, heartbeat, self.uncommitted.as_deref_mut(), now, context);
    }

    /// The position that heartbeats report.
    pub(super) fn heartbeat(&self) -> Heartbeat<'static> {
        let consumer_seq = self.store.state().delivered.consumer_seq;
        Heartbeat { consumer_seq, stream_seq: self.cursor.next_seq().saturating_sub(1), stalled: b"" }
    }

    /// Takes the pin away; the next request gets it.
    ///
    /// # Errors
    /// The group is none of the consumer's.
    pub fn unpin(
        &mut self,
        group: &str,
        upstream: &Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> Result<(), ApiError> {
        check_consumer_unpin(&self.config, group)?;
        self.pulls.pin_mut().remove(group, Advisories::new(&self.config.name, upstream), context);
        Ok(())
    }

    /// Ends all pull requests, because the consumer ends on this server, and drops what waits for a commit.
    pub(super) fn end_requests(&mut self, end: impl FnMut(Rest<'_>)) {
        let held = self.uncommitted.take().filter(|_| self.settings.is_pull).unwrap_or_default();
        self.pulls.end_all(held.unsent(), end);
    }
}
