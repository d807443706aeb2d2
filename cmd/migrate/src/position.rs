//! Finds where a consumer continues, and creates it there. One that has acknowledged nothing may report the ack floor 0
//! wherever it has started, so its start is searched in the stream.
//!
//! After redeliveries or many deliveries, the search may choose too early a message.
//!
//! In a cluster of nats-servers, a new consumer finds its start in the replica of its own leader, which may lag. So it
//! is created again until its start is right, or the stream's leader leads it; `last_per_subject` always needs the
//! latter.

use std::cell::Cell;

use client::next_from;
use client::switches;
use clock::Timestamp;
use cmd_base::error::CommandError;
use cmd_base::incomplete;
use jetstream_api::request::MsgGetRequest;
use jetstream_api::{ConsumerConfig, ConsumerInfo, DeliverPolicy, StoredMessage, StreamInfo};

use crate::rules::consumer::{self, Position, StartByTime};
use crate::rules::state::SavedStream;
use crate::side::Side;
use crate::task::{for_all, persist};

/// A search stops after about this many requests, because publishers wait. The consumer then starts earlier than it did.
const REQUESTS_MAX: usize = 2048;
/// In a cluster, the time of a consumer and those of its messages may come from different servers.
const CLOCK_SKEW_NS: i64 = 5_000_000_000;
/// With five replicas, all these creations miss the stream's leader for about one consumer in 7,500.
const CREATIONS_MAX: usize = 40;

/// Creates a consumer whose configuration makes it start at `seq` in the complete stream.
///
/// nats-server chooses a consumer's leader at random, so a consumer that may have started too early is created again.
pub(crate) async fn create_at(
    target: &Side,
    stream: &str,
    config: &ConsumerConfig,
    seq: u64,
) -> Result<(), CommandError> {
    let name = &config.durable_name;
    for attempt in 0..CREATIONS_MAX {
        if attempt > 0 {
            target.delete_consumer(stream, name).await?;
        }
        let created = target.create_consumer(stream, config).await?;
        let Some(server) = consumer::doubted_leader(&created, seq, &target.facts) else { return Ok(()) };
        let info = persist(async || target.jetstream.stream(stream).await).await?;
        let takes_all = config.deliver_policy == DeliverPolicy::LastPerSubject && info.config.max_msgs_per_subject == 1;
        if takes_all || info.cluster.is_some_and(|group| group.leader == server) {
            return Ok(());
        }
    }
    incomplete::warn(&format!(
        "the consumer {stream} > {name} may receive older messages too: its server may lag behind the stream"
    ));
    Ok(())
}

/// The messages of a stream as one consumer sees them.
pub(crate) struct Search<'a> {
    side: &'a Side,
    stream: &'a StreamInfo,
    config: &'a ConsumerConfig,
    requests: Cell<usize>,
}

impl<'a> Search<'a> {
    pub(crate) fn new(side: &'a Side, stream: &'a StreamInfo, config: &'a ConsumerConfig) -> Self {
        Self { side, stream, config, requests: Cell::new(0) }
    }

    /// Where the consumer continues, in a stream that no longer changes.
    pub(crate) async fn position(&self, saved: &SavedStream, info: &ConsumerInfo) -> Result<Position, CommandError> {
        let finished = switches::finished_seq(info);
        let end = self.end();
        let reported = Position { seq: consumer::resume_seq(info, self.stream.state.last_seq), is_fresh: false };
        let created = info.created.filter(|_| consumer::has_comparable_times(saved, self.stream));
        Ok(match self.config.deliver_policy {
            DeliverPolicy::ByStartSequence if finished < self.config.opt_start_seq => {
                Position { seq: self.config.opt_start_seq.min(end), is_fresh: true }
            }
            DeliverPolicy::ByStartTime if finished == 0 => Position {
                seq: self.first_since(self.config.opt_start_time.map(Timestamp::from).unwrap_or_default()).await?,
                is_fresh: true,
            },
            DeliverPolicy::New | DeliverPolicy::Last if finished == 0 && info.delivered.consumer_seq > 0 => {
                Position { seq: self.first_unfinished(info, created).await?.min(end), is_fresh: false }
            }
            DeliverPolicy::LastPerSubject if consumer::has_finished_nothing(info) => {
                let Some(created) = created else { return Ok(reported) };
                let later = self.first_since(created).await?;
                let seq = if finished == 0 { self.first_not_replaced(later).await? } else { reported.seq };
                Position { seq, is_fresh: self.next(later).await?.is_none() }
            }
            DeliverPolicy::All
            | DeliverPolicy::ByStartSequence
            | DeliverPolicy::ByStartTime
            | DeliverPolicy::New
            | DeliverPolicy::Last
            | DeliverPolicy::LastPerSubject => reported,
        })
    }

    /// The consumer's first message from `seq` on.
    pub(crate) async fn next(&self, seq: u64) -> Result<Option<StoredMessage>, CommandError> {
        let all = [">".to_owned()];
        let filters = if self.config.filters().is_empty() { &all } else { self.config.filters() };
        let found = for_all(filters, async |filter| self.get(&next_from(seq, filter)).await).await?;
        Ok(found.into_iter().flatten().min_by_key(|message| message.seq))
    }

    fn end(&self) -> u64 {
        self.stream.state.last_seq.saturating_add(1)
    }

    async fn get(&self, request: &MsgGetRequest) -> Result<Option<StoredMessage>, CommandError> {
        self.requests.set(self.requests.get() + 1);
        persist(async || self.side.jetstream.message(&self.stream.config.name, request).await).await
    }

    /// The sequence of the stream's first message of this time or later, or the one after its end.
    async fn first_since(&self, time: Timestamp) -> Result<u64, CommandError> {
        let found = self.get(&MsgGetRequest { start_time: Some(time), ..next_from(0, ">") }).await?;
        Ok(found.map_or(self.end(), |message| message.seq))
    }

    /// The consumer's last message before a sequence. Servers only search forwards, so this doubles its steps and then bisects.
    async fn previous(&self, before: u64) -> Result<Option<u64>, CommandError> {
        let first = self.stream.state.first_seq.max(1);
        let mut found = None::<u64>;
        let mut end = before;
        let mut step = 1_u64;
        loop {
            let from = match found {
                None if end > first => end.saturating_sub(step).max(first),
                Some(seq) if seq + 1 < end => (seq + 1).midpoint(end),
                None | Some(_) => return Ok(found),
            };
            match self.next(from).await?.filter(|message| (from..before).contains(&message.seq)) {
                Some(message) => found = Some(message.seq),
                None => end = from,
            }
            step = step.saturating_mul(2);
        }
    }

    /// For the policies `new` and `last`.
    async fn first_unfinished(&self, info: &ConsumerInfo, created: Option<Timestamp>) -> Result<u64, CommandError> {
        if let Some(key) = switches::oldest_key(info).filter(|_| switches::dying(info) == 0) {
            return Ok(key.stream_seq.max(1));
        }
        let mut by_time = None;
        if let Some(created) = created {
            let likely = self.start_at(created).await?;
            // A mirror has the times of its origin, and may have stored a message much later.
            let earliest = if self.stream.config.mirror.is_some() {
                1
            } else if self.side.facts.cluster.is_some() {
                self.start_at(Timestamp::from_nanos(created.nanos().saturating_sub(CLOCK_SKEW_NS))).await?
            } else {
                likely
            };
            by_time = Some(StartByTime { earliest, likely });
        }
        // With order by key, a consumer passes messages without delivering them.
        let wanted = if switches::is_ordered(info) { 0 } else { consumer::delivered_max(info) };
        let mut latest = Vec::new();
        let mut before = info.delivered.stream_seq.saturating_add(1);
        while (latest.len() as u64) < wanted
            && self.requests.get() < REQUESTS_MAX
            && let Some(seq) = self.previous(before).await?
        {
            latest.push(seq);
            before = seq;
        }
        Ok(consumer::first_delivered(info, &latest, by_time))
    }

    /// The first message of a consumer with the policy `new` or `last` that was created at this time.
    async fn start_at(&self, time: Timestamp) -> Result<u64, CommandError> {
        let later = self.first_since(time).await?;
        if self.config.deliver_policy == DeliverPolicy::Last {
            return Ok(self.previous(later).await?.unwrap_or(1));
        }
        Ok(self.next(later).await?.map_or(later, |message| message.seq))
    }

    /// The first of the consumer's messages that was the last of its subject before a sequence.
    async fn first_not_replaced(&self, before: u64) -> Result<u64, CommandError> {
        let mut seq = 1;
        while self.requests.get() < REQUESTS_MAX
            && let Some(message) = self.next(seq).await?
        {
            seq = message.seq.saturating_add(1);
            if self.get(&next_from(seq, &message.subject)).await?.is_none_or(|next| next.seq >= before) {
                return Ok(message.seq);
            }
        }
        Ok(seq)
    }
}
