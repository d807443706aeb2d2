//! Publishing the messages of schedules whose time has come.
//!
//! Source: ADR-51, JetStream message scheduler.

use clock::Timestamp;
use jetstream_api::headers::{self, parse_ttl};
use store::{Filter, StoredMessage};
use subject::subject::is_valid_publish_subject;

use super::Stream;
use super::rules::may_roll_up;
use super::schedule::{RETRY_PAUSE, read_schedule};
use crate::environment::StreamContext;
use crate::header_block::{self, Fields, text};

/// Bytes that the search for schedules reads in one turn, and what each message counts beside its own.
const BYTES_PER_TURN: usize = 4 << 20;
const MESSAGE_BYTES: usize = 4096;

impl Stream {
    /// Publishes what is due, at most `budget` messages; the rest is due again at once.
    pub(super) fn run_schedules(&mut self, budget: usize, context: &mut StreamContext<'_>) {
        if self.publishing.schedules.scan.is_some() {
            return self.scan_schedules(context.now.wall);
        }
        let due = self.publishing.schedules.due(self.store.as_mut(), budget, self.durable_seq, context.now.wall);
        for (due_at, seq) in due {
            // The message of an earlier one may have replaced it.
            if !self.publishing.schedules.contains(seq) {
                continue;
            }
            let schedule = match self.store.load_seq(seq) {
                // It stays due until the replica is repaired.
                Err(store::Error::Missing { .. }) => return,
                Err(_) => {
                    self.publishing.schedules.retry(seq, context.now.wall);
                    continue;
                }
                Ok(schedule) => schedule,
            };
            let published = schedule.and_then(|schedule| self.run_schedule(&schedule, due_at, context));
            if published.is_none() {
                self.publishing.schedules.remove_seq(seq);
                self.consumers.release_schedule(seq, &self.config);
            }
        }
    }

    /// Continues the search for schedules among the stored messages.
    fn scan_schedules(&mut self, now: Timestamp) {
        let Some(mut scan) = self.publishing.schedules.scan.clone().filter(|scan| scan.is_due(now)) else { return };
        let mut loaded = std::mem::take(&mut self.loaded);
        let mut bytes = 0;
        while bytes < BYTES_PER_TURN && scan.load_next(self.store.as_mut(), &mut loaded, self.durable_seq, now) {
            bytes += MESSAGE_BYTES + loaded.headers.len() + loaded.payload.len();
            let fields = Fields::read(&loaded.headers).schedule;
            // A message that came after the update has replaced or cancelled this schedule.
            if fields.pattern.is_empty()
                || !self.checks().last_seq_on(&Filter::new(&loaded.subject)).is_ok_and(|last| last > scan.last_seq())
            {
                self.publishing.schedules.record(loaded.seq, loaded.timestamp, &loaded.subject, &fields, now);
            }
        }
        self.loaded = loaded;
        self.publishing.schedules.scan = Some(scan).filter(|scan| scan.has_more(self.last.seq));
    }

    /// Publishes what a schedule says; `None` if it isn't one any more. If there is no room, a schedule that repeats leaves out
    /// this time, and another one waits.
    fn run_schedule(
        &mut self,
        message: &StoredMessage,
        due_at: Timestamp,
        context: &mut StreamContext<'_>,
    ) -> Option<()> {
        let fields = Fields::read(&message.headers).schedule;
        let (schedule, zone) = read_schedule(&fields).ok().flatten()?;
        let next = schedule.next(due_at, context.now.wall, &zone).ok()?;
        // A schedule from a backup or an origin has not passed `check`.
        if self.config.sealed || !is_valid_publish_subject(fields.target) || parse_ttl(text(fields.ttl)).is_err() {
            return None;
        }
        let source = Some(fields.source).filter(|source| !source.is_empty());
        // Without a message on the source, the schedule's own content is published.
        let source = match source.map(|source| self.store.load_last(&Filter::new(source))) {
            Some(Err(store::Error::Missing { .. })) => return Some(()),
            Some(Err(_)) => {
                self.publishing.schedules.retry(message.seq, context.now.wall);
                return Some(());
            }
            loaded => loaded.and_then(Result::ok).flatten(),
        };
        let content = source.as_ref().unwrap_or(message);
        let mut block = header_block::without(&content.headers, is_left_out);
        header_block::add(&mut block, headers::SCHEDULER, &message.subject);
        if schedule.repeats() {
            header_block::add(&mut block, headers::SCHEDULE_NEXT, next.to_string().as_bytes());
        } else {
            header_block::add(&mut block, headers::SCHEDULE_NEXT, headers::SCHEDULE_NEXT_PURGE.as_bytes());
        }
        for (name, value) in [(headers::TTL, fields.ttl), (headers::ROLLUP, fields.rollup)] {
            if !value.is_empty() {
                header_block::add(&mut block, name, value);
            }
        }
        // A schedule that is over goes with its message. So delayed messages also reach their consumers in a full account.
        let is_replaced = !schedule.repeats() && may_roll_up(&self.config);
        let freed = if is_replaced { self.store.config().counted_len(message.contents()) } else { 0 };
        let is_stored = self.publish_internal(fields.target, &block, &content.payload, freed, context).is_ok();
        match (schedule.repeats(), is_stored) {
            (true, _) => self.publishing.schedules.put_off(&message.subject, next),
            (false, true) => self.publishing.schedules.remove_subject(&message.subject),
            (false, false) => self.publishing.schedules.put_off(&message.subject, context.now.wall + RETRY_PAUSE),
        }
        Some(())
    }
}

/// Headers of a schedule, or of its source, that would be wrong on what is published.
fn is_left_out(name: &[u8]) -> bool {
    let exact = [headers::MSG_ID, headers::TTL, headers::ROLLUP];
    name.starts_with(headers::SCHEDULE_PREFIX.as_bytes())
        || name.starts_with(headers::EXPECTED_PREFIX.as_bytes())
        || exact.iter().any(|header| name == header.as_bytes())
}
