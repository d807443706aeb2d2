//! [`Departures`]: why a stream may lack a message of its backup without being different from it.

use clock::{Clock, Timestamp};
use jetstream_api::switches::{DEAD_LETTER_KEY, value_of};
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
    consumers: Vec<(ConsumerConfig, ConsumerState)>,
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
        let state = RestoredConsumer::read(String::new(), saved, self.now, self.now)?.state;
        let config = ConsumerConfig::deserialize(&saved["config"]).unwrap_or_default();
        self.consumers.push((config, state.unwrap_or_default()));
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
        let mut consumers = self.consumers.iter().filter(|(config, _)| matches(config.filters()));
        let is_done = |(config, state): &(ConsumerConfig, ConsumerState)| {
            let is_pending = state.pending.contains_key(seq);
            // Sources acknowledge, and dead letters leave, without any client.
            let may_have_died = is_pending && value_of(&config.metadata, DEAD_LETTER_KEY).is_some();
            let needs_no_client = config.ack_policy == AckPolicy::FlowControl || may_have_died;
            (*seq <= state.delivered.stream_seq && !is_pending) || (self.is_restored && needs_no_client)
        };
        match self.live.config.retention {
            RetentionPolicy::Limits => false,
            RetentionPolicy::WorkQueue => consumers.any(is_done),
            RetentionPolicy::Interest => !self.consumers.is_empty() && consumers.all(is_done),
        }
    }
}
