//! Advisories and metrics of consumers. Each is published only if its subject has a subscriber.

use clock::Timestamp;
use jetstream_api::advisory::{Action, Advisory, Domain, Event, OfConsumer, UnpinReason};
use jetstream_api::api_subjects::AckSubject;

use super::upstream::Upstream;
use crate::environment::StreamContext;

/// Letters and digits of an advisory's id.
const ID_LENGTH: usize = 22;

/// The delivery that an advisory is about.
#[derive(Debug, Clone, Copy)]
pub(super) struct Attempt {
    pub(super) consumer_seq: u64,
    pub(super) stream_seq: u64,
    /// How often the message was delivered, this time included.
    pub(super) deliveries: u64,
}

impl Attempt {
    pub(super) fn of(ack: &AckSubject<'_>) -> Self {
        Self { consumer_seq: ack.consumer_seq, stream_seq: ack.stream_seq, deliveries: ack.delivered }
    }
}

/// The names in the advisories of one consumer.
#[derive(Debug, Clone, Copy)]
pub(super) struct Advisories<'a> {
    account: &'a str,
    stream: &'a str,
    domain: Option<&'a str>,
    consumer: &'a str,
}

impl<'a> Advisories<'a> {
    pub(super) fn new(consumer: &'a str, upstream: &Upstream<'a>) -> Self {
        Self { account: upstream.account, stream: upstream.name, domain: upstream.domain, consumer }
    }

    /// The consumer was created or deleted.
    pub(super) fn action(self, action: Action, context: &mut StreamContext<'_>) {
        let event = Event::ConsumerAction {
            stream: self.stream.to_owned(),
            consumer: self.consumer.to_owned(),
            action,
            domain: self.domain(),
        };
        publish(event, context);
    }

    pub(super) fn pause(self, paused: bool, pause_until: Option<Timestamp>, context: &mut StreamContext<'_>) {
        let event = Event::ConsumerPause {
            stream: self.stream.to_owned(),
            consumer: self.consumer.to_owned(),
            paused,
            pause_until,
            domain: self.domain(),
        };
        publish(event, context);
    }

    pub(super) fn nak(self, attempt: Attempt, context: &mut StreamContext<'_>) {
        let Attempt { consumer_seq, stream_seq, deliveries } = attempt;
        let event = Event::Nak {
            stream: self.stream.to_owned(),
            consumer: self.consumer.to_owned(),
            consumer_seq,
            stream_seq,
            deliveries,
            domain: self.domain(),
        };
        publish(event, context);
    }

    pub(super) fn terminated(self, attempt: Attempt, reason: String, context: &mut StreamContext<'_>) {
        let Attempt { consumer_seq, stream_seq, deliveries } = attempt;
        let event = Event::Terminated {
            stream: self.stream.to_owned(),
            consumer: self.consumer.to_owned(),
            consumer_seq,
            stream_seq,
            deliveries,
            reason,
            domain: self.domain(),
        };
        publish(event, context);
    }

    /// A sampled acknowledgement came `ack_time` nanoseconds after its delivery.
    pub(super) fn acknowledged(self, attempt: Attempt, ack_time: i64, context: &mut StreamContext<'_>) {
        let Attempt { consumer_seq, stream_seq, deliveries } = attempt;
        let event = Event::ConsumerAck {
            stream: self.stream.to_owned(),
            consumer: self.consumer.to_owned(),
            consumer_seq,
            stream_seq,
            ack_time,
            deliveries,
            domain: self.domain(),
        };
        publish(event, context);
    }

    pub(super) fn max_deliver(self, stream_seq: u64, deliveries: u64, context: &mut StreamContext<'_>) {
        let event = Event::MaxDeliver {
            stream: self.stream.to_owned(),
            consumer: self.consumer.to_owned(),
            stream_seq,
            deliveries,
            domain: self.domain(),
        };
        publish(event, context);
    }

    pub(super) fn pinned(self, group: String, pinned_id: String, context: &mut StreamContext<'_>) {
        publish(Event::ConsumerGroupPinned { of: self.of(), domain: self.domain(), group, pinned_id }, context);
    }

    pub(super) fn unpinned(self, group: String, reason: UnpinReason, context: &mut StreamContext<'_>) {
        publish(Event::ConsumerGroupUnpinned { of: self.of(), domain: self.domain(), group, reason }, context);
    }

    fn domain(self) -> Domain {
        Domain { name: self.domain.unwrap_or_default().to_owned() }
    }

    fn of(self) -> OfConsumer {
        OfConsumer {
            account: self.account.to_owned(),
            stream: self.stream.to_owned(),
            consumer: self.consumer.to_owned(),
        }
    }
}

fn publish(event: Event, context: &mut StreamContext<'_>) {
    let subject = event.subject();
    if context.environment.has_interest(subject.as_bytes()) {
        let advisory = Advisory::new(context.rng.alphanumeric(ID_LENGTH), context.now.wall, event);
        context.outputs.send(subject.as_bytes(), b"", b"", &advisory.encode());
    }
}
