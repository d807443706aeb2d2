//! [`Forwarder`]: serves the publishers that are still connected to the fenced side.
//!
//! It subscribes to a stream's subjects only after the fence has ended the stream's own subscriptions, and unsubscribes before a
//! fence is lifted. So no message is both stored there and forwarded. It never acknowledges anything itself.

use std::borrow::Cow;
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use client::wire::{Event, Message, Wire};
use cmd_base::error::CommandError;
use cmd_base::incomplete;
use cmd_base::quantity::counted;
use jetstream_api::StreamConfig;
use protocol::Word;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use super::wire;
use crate::rules::mapping::{BothMappings, Mappings};
use crate::rules::stream::forwarded_subjects;
use crate::side::Side;
use crate::task::Task;

/// What is held during the pause. Further publishers receive "no responders".
const HELD_BYTES_MAX: usize = 64 << 20;
/// What a held message costs besides its bytes.
const HELD_OVERHEAD: usize = 200;
/// How long the last responses are awaited.
const DRAIN_MAX: Duration = Duration::from_secs(2);
const NO_RESPONDERS: &[u8] = b"NATS/1.0 503\r\n\r\n";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    Holding,
    Forwarding,
    Closed,
}

struct Ends {
    from: Wire,
    to: Wire,
    /// Stands before the original reply subject, so that a response needs no table.
    reply_prefix: String,
    forwarded: Cell<u64>,
    unanswered: Cell<u64>,
    mappings: BothMappings,
    /// The messages that would have arrived on another subject.
    misled: Cell<u64>,
}

/// Passes publishes from one side to the other, and their responses back.
pub(crate) struct Forwarder {
    ends: Rc<Ends>,
    mode: watch::Sender<Mode>,
    requests: Task<Vec<Message>>,
    _responses: Task<()>,
}

impl Forwarder {
    /// Connects to both sides; `from` is the source of the `mappings`. Messages are held until [`Forwarder::release`].
    pub(crate) async fn open(from: &Side, to: &Side, mappings: BothMappings) -> Result<Self, CommandError> {
        let reply_prefix = format!("{}.", to.jetstream.connection().new_inbox());
        let (from, requests) = wire::open(&from.settings, None).await?;
        let (to, mut responses) = wire::open(&to.settings, None).await?;
        to.subscribe(&format!("{reply_prefix}>"), Word::EMPTY).await;
        let ends = Rc::new(Ends {
            from,
            to,
            reply_prefix,
            forwarded: Cell::new(0),
            unanswered: Cell::new(0),
            mappings,
            misled: Cell::new(0),
        });
        let (mode, modes) = watch::channel(Mode::Holding);
        let back = Rc::clone(&ends);
        let responding = Task::spawn(async move {
            while let Some(event) = responses.recv().await {
                if let Event::Message(response) = event
                    && let Some(reply) = response.subject.strip_prefix(back.reply_prefix.as_bytes())
                {
                    back.from.publish(reply, &[], &response.headers, &response.payload).await;
                    back.unanswered.set(back.unanswered.get().saturating_sub(1));
                }
            }
        });
        Ok(Self {
            requests: Task::spawn(Rc::clone(&ends).pass_on(requests, modes)),
            ends,
            mode,
            _responses: responding,
        })
    }

    /// Takes over the subjects of a stream that is fenced; `config` is what it had before.
    pub(crate) async fn add(&self, config: &StreamConfig) {
        for subject in forwarded_subjects(config) {
            // In a queue group, a message is forwarded once even if the connection of an earlier process lingers.
            self.ends.from.subscribe(&subject, Word::constant(b"nats-rs-migrate")).await;
        }
    }

    /// Forwards what is held, and all that follows.
    pub(crate) fn release(&self) {
        self.mode.send_replace(Mode::Forwarding);
    }

    pub(crate) fn forwarded(&self) -> u64 {
        self.ends.forwarded.get()
    }

    pub(crate) fn take_complaint(&self) -> Option<String> {
        self.ends.from.take_complaint().or_else(|| self.ends.to.take_complaint())
    }

    /// Unsubscribes, and waits for the responses to what was forwarded. Returns what is still held.
    pub(crate) async fn close(&mut self) -> Vec<Message> {
        let ends = &self.ends;
        let closing = async {
            ends.from.unsubscribe_all().await;
            ends.from.sync().await;
            self.mode.send_replace(Mode::Closed);
            self.requests.join().await
        };
        let held = tokio::time::timeout(3 * DRAIN_MAX, closing).await.ok().flatten().unwrap_or_default();
        if ends.forwarded.get() > 0 {
            ends.to.sync().await;
            let deadline = Instant::now() + DRAIN_MAX;
            while ends.unanswered.get() > 0 && Instant::now() < deadline {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
            ends.from.sync().await;
        }
        held
    }

    /// Returns held messages after the fence was lifted. A publisher that waits receives "no responders", and can safely try
    /// again. Messages without a reply subject are published again.
    pub(crate) async fn give_back(&self, held: Vec<Message>) {
        let returning = async {
            for message in held {
                if message.reply.is_empty()
                    && let Some(subject) = self.ends.way(&self.ends.mappings.source, &message)
                {
                    self.ends.from.publish(&subject, &[], &message.headers, &message.payload).await;
                }
                self.ends.reject(&message).await;
            }
            self.ends.from.sync().await;
        };
        tokio::time::timeout(3 * DRAIN_MAX, returning).await.ok();
    }
}

impl Ends {
    async fn pass_on(
        self: Rc<Self>,
        mut requests: mpsc::Receiver<Event>,
        mut modes: watch::Receiver<Mode>,
    ) -> Vec<Message> {
        let mut held = Vec::new();
        let mut held_bytes = 0;
        let mut is_released = false;
        loop {
            let mode = *modes.borrow_and_update();
            if mode == Mode::Forwarding && !is_released {
                is_released = true;
                for message in std::mem::take(&mut held) {
                    self.forward(&message).await;
                }
            }
            if mode == Mode::Closed {
                requests.close();
            }
            let event = tokio::select! {
                biased;
                Ok(()) = modes.changed() => continue,
                event = requests.recv() => event,
            };
            match event {
                Some(Event::Message(message)) if is_released => self.forward(&message).await,
                Some(Event::Message(message)) if held_bytes < HELD_BYTES_MAX => {
                    held_bytes += message.size() + HELD_OVERHEAD;
                    held.push(message);
                }
                Some(Event::Message(message)) => self.reject(&message).await,
                Some(Event::Interest { .. } | Event::Broken) => {}
                None => return held,
            }
        }
    }

    /// The subject to publish a message to, so that it keeps its own. Warns if it has none, less often as that repeats.
    fn way<'a>(&self, mappings: &Mappings, message: &'a Message) -> Option<Cow<'a, [u8]>> {
        let way = mappings.way_to(&message.subject);
        if way.is_none() {
            self.misled.set(self.misled.get() + 1);
            if self.misled.get().is_power_of_two() {
                let subject = String::from_utf8_lossy(&message.subject);
                let count = counted(self.misled.get(), "message");
                incomplete::warn(&format!(
                    "a mapping could change {subject}, so it is not forwarded ({count} so far); move its publisher"
                ));
            }
        }
        way
    }

    async fn forward(&self, message: &Message) {
        let Some(subject) = self.way(&self.mappings.target, message) else { return self.reject(message).await };
        let prefixed = [self.reply_prefix.as_bytes(), &message.reply];
        let reply = if message.reply.is_empty() { &[][..] } else { &prefixed };
        self.forwarded.set(self.forwarded.get() + 1);
        self.unanswered.set(self.unanswered.get() + u64::from(!reply.is_empty()));
        self.to.publish(&subject, reply, &message.headers, &message.payload).await;
    }

    async fn reject(&self, message: &Message) {
        if !message.reply.is_empty() {
            self.from.publish(&message.reply, &[], NO_RESPONDERS, b"").await;
        }
    }
}
