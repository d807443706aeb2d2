//! [`Departures`]: why a stream may lack a message of its backup without being different from it.

use std::collections::BTreeMap;
use std::sync::Arc;

use clock::{Clock, Timestamp};
use jetstream_api::switches::Switches;
use jetstream_api::{AckPolicy, ConsumerConfig, RetentionPolicy, StreamInfo, headers};
use serde::Deserialize;
use serde_json::Value;
use store::StoredMessage;
use store_backup::RestoredConsumer;
use store_format::consumer::ConsumerState;
use subject::overlap::matches_filter;

pub(super) enum Departure {
    Expired,
    /// No consumer needs it. A backup can have a message whose removal was about to follow its acknowledgement.
    Finished,
    /// The stream is at a limit, and has taken newer messages from its origins or schedules.
    Displaced,
    /// It was a schedule for one time, which has come.
    Fired,
}

pub(super) struct Departures {
    live: StreamInfo,
    now: Timestamp,
    /// Whether the stream has just been restored, and servers may have moved messages since.
    is_restored: bool,
    /// How many more messages the newer ones can have replaced on their subjects.
    replaceable: u64,
    consumers: Vec<SavedConsumer>,
}

struct SavedConsumer {
    config: ConsumerConfig,
    switches: Switches,
    state: ConsumerState,
    /// With order by key, the oldest unfinished message of each key.
    heads: BTreeMap<Arc<[u8]>, u64>,
}

impl SavedConsumer {
    /// Whether it had finished a message that matches its filters.
    fn has_finished(&self, seq: u64, subject: &[u8]) -> bool {
        if seq > self.state.delivered.stream_seq || self.state.pending.contains_key(&seq) {
            return false;
        }
        let head = self.switches.order_by.as_ref().and_then(|by| self.heads.get(&*by.key_of(subject)));
        head.is_none_or(|head| seq < *head)
    }

    /// Whether it can finish a message without any client: sources acknowledge, and dead letters leave.
    fn needs_no_client(&self, seq: u64) -> bool {
        self.config.ack_policy == AckPolicy::FlowControl
            || (self.switches.dead_letter.is_some() && self.state.pending.contains_key(&seq))
    }
}

impl Departures {
    /// `last_seq` is that of the backup.
    pub(super) fn new(live: &StreamInfo, last_seq: u64, is_restored: bool) -> Self {
        let config = &live.config;
        let is_fed =
            is_restored && (config.mirror.is_some() || !config.sources.is_empty() || config.allow_msg_schedules);
        let added = if is_fed { live.state.last_seq.saturating_sub(last_seq) } else { 0 };
        let replaceable = added.saturating_mul(config.msgs_per_subject_max().unwrap_or(u64::MAX));
        let now = live.ts.unwrap_or_else(|| Clock::real().wall());
        Self { live: live.clone(), now, is_restored, replaceable, consumers: Vec::new() }
    }

    pub(super) fn add_consumer(&mut self, saved: &Value) -> store::Result<()> {
        let state = RestoredConsumer::read(String::new(), saved, self.now, self.now)?.state.unwrap_or_default();
        let config = ConsumerConfig::deserialize(&saved["config"]).unwrap_or_default();
        let switches = Switches::of(&config).unwrap_or_default();
        let heads = state.ordered().into_iter().flat_map(|ordered| &ordered.heads);
        let heads = heads.map(|(seq, key)| (Arc::clone(key), *seq)).collect();
        self.consumers.push(SavedConsumer { config, switches, state, heads });
        Ok(())
    }

    /// Returns why the stream lacks a message; `None` if it should have it.
    pub(super) fn explain(&mut self, message: &StoredMessage) -> Option<Departure> {
        let StreamInfo { config, state, .. } = &self.live;
        if config.max_age.positive().is_some_and(|age| self.now.since(message.timestamp) >= age) {
            return Some(Departure::Expired);
        }
        let schedule = store::header_value(&message.headers, headers::SCHEDULE).and_then(|it| str::from_utf8(it).ok());
        let due = schedule.and_then(|it| Timestamp::parse(it.strip_prefix("@at ")?.trim()));
        if config.allow_msg_schedules && due.is_some_and(|due| due <= self.now) {
            return Some(Departure::Fired);
        }
        if self.is_finished(message) {
            return Some(Departure::Finished);
        }
        let is_pushed_out = message.seq < state.first_seq && config.msgs_max().or(config.bytes_max()).is_some();
        let replaces = config.msgs_per_subject_max().is_some() || config.allow_rollup_hdrs;
        if self.replaceable == 0 || !(is_pushed_out || replaces) {
            return None;
        }
        self.replaceable -= u64::from(!is_pushed_out);
        Some(Departure::Displaced)
    }

    fn is_finished(&self, StoredMessage { seq, subject, .. }: &StoredMessage) -> bool {
        let matches = |filters: &[String]| filters.is_empty() || filters.iter().any(|it| matches_filter(subject, it));
        let mut consumers = self.consumers.iter().filter(|it| matches(it.config.filters()));
        let is_done =
            |it: &SavedConsumer| it.has_finished(*seq, subject) || (self.is_restored && it.needs_no_client(*seq));
        match self.live.config.retention {
            RetentionPolicy::Limits => false,
            RetentionPolicy::WorkQueue => consumers.any(is_done),
            RetentionPolicy::Interest => !self.consumers.is_empty() && consumers.all(is_done),
        }
    }
}
