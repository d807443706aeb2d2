//! [`CountAhead`]: reads the blocks for a consumer's number of pending messages in steps, before a request needs that number.

use clock::Timestamp;
use jetstream_api::{ConsumerConfig, DeliverPolicy};
use store::CountSteps;

use super::Stream;
use super::found_lasts::FoundLasts;
use super::pending_counts::steps_for;
use crate::consumer::is_last_all;

/// The consumer that a response is about to describe.
#[derive(Debug, Clone, Copy)]
pub enum Counted<'a> {
    Existing(&'a str),
    /// A new one, or one that is updated.
    Configured(&'a ConsumerConfig),
    /// One that starts again at a sequence, or after its ack floor with 0.
    Reset(&'a str, u64),
}

/// The stream and its consumers may change in any way between two steps.
#[derive(Debug)]
pub struct CountAhead<'a> {
    counted: Counted<'a>,
    steps: Option<CountSteps>,
    is_finding_lasts: bool,
}

impl<'a> CountAhead<'a> {
    pub fn new(counted: Counted<'a>) -> Self {
        Self { counted, steps: None, is_finding_lasts: false }
    }

    /// Takes a step. Returns whether another is due, after a [`STEP_PAUSE`](crate::STEP_PAUSE). A failure is left to the count.
    pub fn step(&mut self, stream: &mut Stream) -> bool {
        if let Counted::Configured(config) = self.counted
            && config.deliver_policy == DeliverPolicy::LastPerSubject
            && !is_last_all(stream.store.as_ref())
            && stream.consumer(&config.name).is_none()
        {
            return self.find_lasts(config, stream);
        }
        if self.steps.is_none() {
            self.steps = self.plan(stream);
        }
        let has_more = self.steps.as_mut().is_some_and(|steps| stream.store.prepare_count(steps).unwrap_or(false));
        stream.rounds.has_stepped |= has_more;
        has_more
    }

    fn find_lasts(&mut self, config: &ConsumerConfig, stream: &mut Stream) -> bool {
        let lasts = &mut stream.consumers.long_work.get_or_insert_default().lasts;
        if !std::mem::replace(&mut self.is_finding_lasts, true) {
            *lasts = Some(FoundLasts::new(config, stream.durable_seq));
        }
        let has_more = lasts.as_mut().is_some_and(|lasts| lasts.step(stream.store.as_mut()));
        stream.rounds.has_stepped |= has_more;
        stream.follow_removals();
        has_more
    }

    /// `None` if the number is known, or counted from the first or the last messages.
    fn plan(&self, stream: &mut Stream) -> Option<CountSteps> {
        let set = &mut stream.consumers.set;
        let (name, wanted) = match self.counted {
            Counted::Reset(name, seq) => {
                let consumer = set.get(name)?;
                let from = if seq == 0 { consumer.store_state().ack_floor.stream_seq + 1 } else { seq };
                return Some(steps_for(consumer.config(), from));
            }
            Counted::Existing(name) => (name, None),
            Counted::Configured(config) => (config.name.as_str(), Some(config)),
        };
        if let Some(consumer) = set.id(name).and_then(|id| set.give_out(id)) {
            let is_counted = consumer.cursor().is_counted();
            let from = consumer.cursor().count_from();
            let config = wanted.unwrap_or(consumer.config());
            return (!is_counted || config.filters() != consumer.config().filters()).then(|| steps_for(config, from));
        }
        let config = wanted.filter(|config| !config.filters().is_empty())?;
        let from = match config.opt_start_time {
            Some(time) => stream.store.seq_from_time(Timestamp::from(time)).ok()?,
            None => config.opt_start_seq,
        };
        (from > 0).then(|| steps_for(config, from))
    }
}
