//! [`Host`]: a stream on a simulated disk with what its owner does: syncs, subscriptions, publishing.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Now, Rng, Timestamp};
use disk::{CrashOutcome, SimDisk};
use jetstream_api::{StreamConfig, StreamInfo};
use store::{Durability, FileStore, StoreLocation, StoredMessage, StreamStore};

use crate::environment::{Environment, StreamContext};
use crate::input::{Input, InputKind};
use crate::instant_log::{InstantLog, as_leader};
use crate::outputs::Outputs;
use crate::stream::{Listener, Stream, StreamParts, SubscriptionChange, store_config};

const START: i64 = 1_700_000_000_000_000_000;
const BUDGET: usize = 1000;

/// Who listens to what, and whether there are other servers.
#[derive(Debug, Default)]
pub(super) struct Ears(pub(super) BTreeSet<Vec<u8>>, pub(super) bool);

impl Environment for Ears {
    fn has_interest(&self, subject: &[u8]) -> bool {
        self.0.contains(subject)
    }

    fn is_clustered(&self) -> bool {
        self.1
    }

    fn pressure(&self, _subject: &[u8]) -> u8 {
        0
    }
}

/// A message on its way.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Sent {
    pub(super) to: String,
    pub(super) subject: String,
    pub(super) reply: String,
    pub(super) headers: String,
    pub(super) payload: String,
}

#[derive(Debug)]
pub(super) struct Host {
    pub(super) stream: Stream,
    pub(super) disk: SimDisk,
    pub(super) now: Now,
    pub(super) rng: Rng,
    pub(super) ears: Ears,
    pub(super) listeners: BTreeMap<Listener, String>,
    /// Subscription changes since the last call, as text.
    pub(super) changed: Vec<String>,
    /// While this is set, nothing becomes durable.
    pub(super) holds_syncs: bool,
    pub(super) sent: VecDeque<Sent>,
    log: Option<InstantLog>,
}

fn open(config: &StreamConfig, disk: &SimDisk, log: Option<&mut InstantLog>, now: Now) -> Stream {
    let location = StoreLocation {
        disk: Arc::new(disk.clone()),
        dir: Path::new("/store/jetstream/A/streams/S").to_owned(),
        layout: store::Layout::Beside,
        keys: None,
    };
    let store: Box<dyn StreamStore> = match log {
        Some(log) => log.elect(),
        None => Box::new(
            FileStore::open(location, store_config(config, false, Durability::Synced), now.wall)
                .expect("every crash point recovers"),
        ),
    };
    let (created, account) = (Timestamp::from_nanos(START), "A".to_owned());
    let parts = StreamParts { config: config.clone(), created, account, domain: None, store };
    Stream::open(parts, now.wall).expect("every crash point recovers")
}

/// A configuration with a server's defaults.
pub(super) fn config(json: &str) -> StreamConfig {
    let mut config: StreamConfig = serde_json::from_str(json).expect("a configuration");
    for limit in [&mut config.max_msgs, &mut config.max_bytes, &mut config.max_msgs_per_subject] {
        if *limit == 0 {
            *limit = -1;
        }
    }
    (config.max_consumers, config.num_replicas) = (-1, 1);
    config
}

impl Host {
    pub(super) fn new(config: &StreamConfig, seed: u64) -> Self {
        let now = Now { wall: Timestamp::from_nanos(START), mono: Moment::from_nanos(1) };
        let disk = SimDisk::new(seed);
        let mut log = InstantLog::if_leader(config);
        let mut host = Self {
            stream: open(config, &disk, log.as_mut(), now),
            log,
            disk,
            now,
            rng: Rng::seeded(seed),
            ears: Ears::default(),
            listeners: BTreeMap::new(),
            changed: Vec::new(),
            holds_syncs: false,
            sent: VecDeque::new(),
        };
        host.start();
        host
    }

    fn start(&mut self) {
        self.context(|stream, context| stream.start_sourcing(context).expect("the disk is well"));
    }

    /// Runs a call, then does what an owner does afterwards.
    pub(super) fn context<T>(&mut self, act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T) -> T {
        let mut outputs = Outputs::default();
        let mut context =
            StreamContext { now: self.now, outputs: &mut outputs, rng: &mut self.rng, environment: &self.ears };
        let result = act(&mut self.stream, &mut context);
        self.log.iter_mut().filter(|_| !self.holds_syncs).for_each(|log| log.settle(&mut self.stream, &mut context));
        while !self.holds_syncs
            && let Some(request) = self.stream.start_sync(&mut context)
        {
            self.stream.handle_synced(request.run(), &mut context);
        }
        let _ = self.stream.deliver(BUDGET, &mut context);
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        self.sent.extend(outputs.iter().map(|message| Sent {
            to: text(message.to),
            subject: text(message.subject),
            reply: text(message.reply),
            headers: text(message.headers()),
            payload: text(message.payload()),
        }));
        while let Some(subscription_change) = self.stream.next_subscription_change() {
            let text = self.fulfil(subscription_change);
            self.changed.push(text);
        }
        result
    }

    fn fulfil(&mut self, subscription_change: SubscriptionChange) -> String {
        match subscription_change {
            SubscriptionChange::Listen { listener, subject } => {
                let text = format!("listens to {subject}");
                assert!(self.listeners.insert(listener, subject).is_none(), "a listener is used twice");
                text
            }
            SubscriptionChange::StopListening { listener } => {
                let subject = self.listeners.remove(&listener).expect("only what is listened to is left");
                format!("leaves {subject}")
            }
            SubscriptionChange::AnswerFor { origin } => format!("answers for {origin}"),
            SubscriptionChange::StopAnsweringFor { origin } => format!("answers no more for {origin}"),
        }
    }

    /// Who listens to a subject; nobody if it was left.
    pub(super) fn listener(&self, subject: &str) -> Option<Listener> {
        self.listeners.iter().find(|(_, heard)| *heard == subject).map(|(listener, _)| *listener)
    }

    pub(super) fn hear(&mut self, sent: &Sent) {
        if let Some(listener) = self.listener(&sent.to) {
            self.handle(InputKind::Heard(listener), sent);
        }
    }

    pub(super) fn handle(&mut self, kind: InputKind, sent: &Sent) {
        let Sent { subject, reply, headers, payload, .. } = sent;
        let input = Input {
            kind,
            subject: subject.as_bytes(),
            reply: reply.as_bytes(),
            headers: headers.as_bytes(),
            payload: payload.as_bytes(),
        };
        self.context(|stream, context| stream.handle(&input, context));
    }

    pub(super) fn publish(&mut self, subject: &str, headers: &str, payload: &str) {
        let headers = if headers.is_empty() { String::new() } else { format!("NATS/1.0\r\n{headers}\r\n\r\n") };
        let (to, subject, payload) = (String::new(), subject.to_owned(), payload.to_owned());
        let sent = Sent { to, subject, reply: "_R".to_owned(), headers, payload };
        self.handle(InputKind::Publish, &sent);
    }

    /// Lets time pass, and does what is due at its time.
    pub(super) fn pass(&mut self, span: Duration) {
        let until = self.now.mono + span;
        loop {
            let due_at = self.stream.next_deadline(self.now).map(|(due_at, _)| due_at);
            let left = until.since(self.now.mono);
            let wait = due_at.map_or(left, |due_at| due_at.since(self.now.wall).min(left));
            self.now = Now { wall: self.now.wall + wait, mono: self.now.mono + wait };
            let is_due = due_at.is_some_and(|due_at| due_at <= self.now.wall);
            if is_due {
                self.context(|stream, context| stream.handle_timer(context).expect("the disk is well"));
            }
            if wait == left && !is_due {
                return;
            }
        }
    }

    /// Cuts the power and starts again, or lets another leader take over.
    pub(super) fn crash(&mut self, outcome: CrashOutcome) {
        self.disk = self.disk.after_crash(outcome);
        self.listeners.clear();
        self.sent.clear();
        let config = self.stream.config().clone();
        self.stream = open(&config, &self.disk, self.log.as_mut(), self.now);
        self.start();
    }

    /// Starts again with a new disk or an empty log, as a cluster does after the loss of all replicas.
    pub(super) fn empty(&mut self) {
        let config = self.stream.config().clone();
        self.disk = SimDisk::new(self.rng.next_u64());
        self.log = self.log.take().and_then(|_| as_leader(|| InstantLog::if_leader(&config)));
        self.sent.clear();
        self.stream = open(&config, &self.disk, self.log.as_mut(), self.now);
        self.stream.renew_identity(self.now.wall);
        self.start();
        self.context(|stream, context| stream.maintain(context.now.wall).expect("the disk is well"));
    }

    /// Stops and starts again.
    pub(super) fn restart(&mut self) {
        self.context(|stream, context| stream.stop(context).expect("the disk is well"));
        self.crash(CrashOutcome::Kept);
    }

    pub(super) fn info(&mut self) -> StreamInfo {
        self.stream.info(false, self.now)
    }

    /// What is stored and durable.
    pub(super) fn messages(&mut self) -> Vec<StoredMessage> {
        let mut found = Vec::new();
        let mut next = 1;
        while let Some(message) = self.stream.store.load_next(&[], next).expect("the disk is well") {
            next = message.seq + 1;
            found.push(message);
        }
        found
    }
}
