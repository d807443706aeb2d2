//! How messages come to a stream: its subjects, and the inbox.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use clock::Timestamp;
use jetstream::{InputKind, Outputs, TraceResult};
use jetstream_api::{ErrorCode, PubAckResponse};
use monitor_api::message_trace::{TraceEvent, TraceJetStream};
use server_core::{
    Batch, Fence, InternalDelivery, InternalReceiver, Owner, Receiver, Scope, StreamVerdict, Subscription, Traced,
};

use super::{ROUNDS_MAX, StreamOwner};
use crate::sync_pool::Job;

impl StreamOwner {
    /// Lets the stream's subjects lead here, and no others; none once it has retired.
    pub(crate) fn subscribe(&self, subjects: &[String]) {
        let mut announced = self.announced.lock();
        if announced.is_none() && !self.is_retired() {
            self.raise_fence(subjects);
            let wanted = crate::receivers::consumer_subjects(&self.account, &self.name);
            wanted.iter().for_each(|subject| self.account.state().interest.announce(subject, Scope::AllPeers));
            *announced = Some(Box::new(wanted));
        }
        drop(announced);
        self.set_subjects(subjects);
    }

    /// Keeps out the copies of messages that other servers have routed before this one served the stream, see [`Fence`].
    fn raise_fence(&self, subjects: &[String]) {
        if self.context.cluster().is_none() {
            return;
        }
        let (own, view) = (self.account.state(), self.context.published.view());
        let imported =
            view.accounts.get(&own.name).into_iter().flat_map(|entry| {
                subjects.iter().flat_map(|subject| entry.view.shadow_subscriptions(subject.as_bytes()))
            });
        let exporters = imported.filter_map(|shadow| Some(&view.accounts.get(&shadow.import.account)?.state));
        self.fence.store(Fence::raise(exporters.chain([own])).map(Arc::new));
    }

    /// Whether a published message was meant for an earlier leader, which may have stored it.
    #[inline]
    fn is_stale(&self, message: &InternalDelivery<'_>) -> bool {
        let peer = message.from.filter(|from| from.kind.peer_index().is_some());
        peer.is_some_and(|peer| self.fence.load().as_ref().is_some_and(|fence| fence.stops(peer)))
    }

    /// Whether its subjects lead here.
    pub(crate) fn is_subscribed(&self) -> bool {
        self.announced.lock().is_some()
    }

    /// Lets nothing lead here any more.
    pub(super) fn unsubscribe(&self) {
        self.set_subjects(&[]);
        self.set_withdrawn(false);
        for subject in self.announced.lock().take().into_iter().flat_map(|subjects| *subjects) {
            self.account.state().interest.withdraw(&subject, Scope::AllPeers);
        }
    }

    /// Has other servers stop sending to the stream's subjects, or send again. A leader that hands over does this first, so that
    /// messages under way still find its subscriptions and get a response.
    pub(super) fn set_withdrawn(&self, is_withdrawn: bool) {
        if self.is_withdrawn.load(Ordering::Relaxed) == is_withdrawn {
            return;
        }
        let installed = self.subscriptions.lock();
        installed.iter().for_each(|subscription| self.announce_subject(subscription.subject(), false));
        self.is_withdrawn.store(is_withdrawn, Ordering::Relaxed);
        installed.iter().for_each(|subscription| self.announce_subject(subscription.subject(), true));
    }

    /// Adds or removes the announcement of a subscription that has none of its own. The caller holds the lock of the subscriptions.
    fn announce_subject(&self, subject: &str, is_added: bool) {
        if !self.is_announced() && !self.is_withdrawn.load(Ordering::Relaxed) {
            let interest = &self.account.state().interest;
            if is_added {
                interest.announce(subject, Scope::AllPeers)
            } else {
                interest.withdraw(subject, Scope::AllPeers)
            }
        }
    }

    fn set_subjects(&self, subjects: &[String]) {
        let Some(me) = self.me.upgrade() else { return };
        let interest = &self.account.state().interest;
        let mut installed = self.subscriptions.lock();
        let subjects = if self.is_retired() { &[] } else { subjects };
        let wanted: BTreeSet<&str> = subjects.iter().map(String::as_str).collect();
        installed.retain(|subscription| {
            let is_wanted = wanted.contains(subscription.subject());
            if !is_wanted && subscription.close() {
                self.announce_subject(subscription.subject(), false);
                interest.remove(subscription);
            }
            is_wanted
        });
        let known: BTreeSet<String> = installed.iter().map(|known| known.subject().to_owned()).collect();
        for subject in subjects.iter().filter(|subject| !known.contains(*subject)) {
            let receiver = Receiver::Internal(Arc::<Self>::clone(&me));
            let subscription = Arc::new(Subscription::new(receiver, subject, None, self.name.as_bytes()));
            if interest.insert(&subscription) {
                self.announce_subject(subject, true);
                installed.push(subscription);
            }
        }
        drop(installed);
        self.renew_imports();
    }

    /// Takes a message in, or refuses it if too much waits; whoever filled the inbox runs the stream at the end of its turn.
    pub(crate) fn take(&self, kind: InputKind, batch: &mut Batch, message: &InternalDelivery<'_>) {
        if kind == InputKind::Publish && self.is_stale(message) {
            return;
        }
        let queues = self.context.queues;
        let mut inbox = self.inbox.lock();
        let was_empty = inbox.is_empty();
        let is_full = inbox.len() >= queues.messages_max || inbox.len_bytes() >= queues.bytes_max;
        if is_full {
            if kind == InputKind::Publish {
                inbox.refuse(message.reply);
            }
            if let Some(trace) = message.trace {
                let error = ErrorCode::StreamTooManyRequests.error().to_string();
                let losses = self.traced(batch.now.wall, TraceResult { refusal: error, ..TraceResult::default() });
                trace.push(TraceEvent::JetStream(losses));
            }
        } else {
            inbox.push(kind, message);
        }
        let is_filled = was_empty && !inbox.is_empty();
        drop(inbox);
        if is_filled && let Some(me) = self.me.upgrade() {
            batch.touch_owner(me);
        }
        if is_full && kind == InputKind::Publish && self.account.may_report_drops() {
            tracing::warn!(
                "Dropping messages due to excessive stream ingest rate on '{}' > '{}'",
                self.account.name(),
                self.name
            );
        }
    }
}

impl StreamOwner {
    /// Notes a new subscriber of a consumer's deliver subject. A worker handles it, because the caller must not wait.
    pub(crate) fn record_listener(&self, consumer: &str) {
        let mut inbox = self.inbox.lock();
        let was_empty = inbox.is_empty();
        inbox.listened_to.insert(consumer.to_owned());
        drop(inbox);
        // Otherwise, the thread that filled the inbox before runs the stream.
        if was_empty && let Some(me) = self.me.upgrade() {
            self.context.workers.push(Job::Run(me));
        }
    }

    /// What a trace tells of a message that came here.
    pub(super) fn traced(&self, timestamp: Timestamp, trace_result: TraceResult) -> TraceJetStream {
        let TraceResult { subject, has_no_interest: no_interest, refusal: error } = trace_result;
        TraceJetStream { timestamp, stream: self.name.clone(), subject, no_interest, error }
    }

    /// Tells the traces of messages what became of those.
    pub(super) fn report_traces(&self, losses: Vec<(StreamVerdict, TraceResult)>, batch: &mut Batch) {
        if losses.is_empty() {
            return;
        }
        let published = &self.context.published;
        let view = published.view();
        for (verdict, trace_result) in losses {
            verdict.tell(batch, published, &view, self.traced(batch.now.wall, trace_result));
        }
    }
}

/// Tells a publisher that too many messages wait.
pub(super) fn refuse(stream: &str, reply: &[u8], outputs: &mut Outputs) {
    let body = jetstream_api::json::encode(&PubAckResponse::refused(stream, ErrorCode::StreamTooManyRequests.error()));
    outputs.send(reply, b"", b"NATS/1.0 429 Too Many Requests\r\n\r\n", &body);
}

impl InternalReceiver for StreamOwner {
    /// In a cluster, the owner announces its subjects itself, see [`StreamOwner::set_withdrawn`].
    fn is_announced(&self) -> bool {
        self.context.cluster().is_none()
    }

    fn receive(&self, batch: &mut Batch, message: &InternalDelivery<'_>) {
        // A stream stores what clients would see, also of what a consumer of another stream delivers to its subjects.
        self.take(InputKind::Publish, batch, &InternalDelivery { subject: message.shown, ..*message });
    }

    fn trace(&self, _message: &InternalDelivery<'_>, _now: Timestamp) -> Traced {
        Traced::Followed
    }
}

impl Owner for StreamOwner {
    fn run(&self, batch: &mut Batch) {
        self.run_claimed(ROUNDS_MAX, batch);
    }
}
