//! [`LongGets`]: direct gets of many subjects that need the disk, while they read in steps.
//!
//! The steps only fill the caches. The response is made at once afterwards, so it shows one state of the stream: a key that is
//! replaced between two steps would otherwise be missing.

use std::collections::VecDeque;
use std::time::Duration;

use clock::Moment;
use store::LastSteps;

use super::direct_get::{DirectGets, MULTI_MAX, UNAVAILABLE, send_status};
use crate::environment::StreamContext;
use crate::input::{Input, InputKind};
use crate::step_pace::StepPace;

/// Further requests get their responses at once, as does one that has waited so long. Clients would time out otherwise.
const GETS_MAX: usize = 8;
const WAIT_MAX: Duration = Duration::from_secs(2);

/// The messages that one step reads.
const READS_MAX: usize = 32;

#[derive(Debug, Default)]
pub struct LongGets {
    waiting: VecDeque<LongGet>,
    pace: StepPace,
}

/// A request that has taken its first step.
#[derive(Debug)]
pub struct LongGet {
    /// Subject, reply subject, headers, payload.
    parts: [Vec<u8>; 4],
    steps: LastSteps,
    has_found_all: bool,
    arrived: Moment,
}

impl LongGet {
    /// Returns whether another is due. The response reports a failure.
    fn step(&mut self, gets: &mut DirectGets<'_>) -> store::Result<bool> {
        if !self.has_found_all && gets.store.find_lasts(&mut self.steps, MULTI_MAX)? {
            return Ok(true);
        }
        self.has_found_all = true;
        let read_len_max = gets.store.cache_state().read_len + store::STEP_LEN as u64;
        let mut reads = 0;
        while reads < READS_MAX
            && gets.store.cache_state().read_len < read_len_max
            && let Some(seq) = self.steps.found.pop_first()
        {
            if gets.store.memory_end(seq).is_none() {
                let read_len = gets.store.cache_state().read_len;
                gets.store.load_seq_into(seq, gets.loaded)?;
                reads += usize::from(gets.store.cache_state().read_len > read_len);
            }
        }
        Ok(!self.steps.found.is_empty())
    }
}

impl LongGets {
    /// Responds to a direct get, or returns it for [`Self::push`]. `queue` is `None` if the caller has none yet.
    pub fn answer(
        queue: Option<&Self>,
        gets: &mut DirectGets<'_>,
        input: &Input<'_>,
        context: &mut StreamContext<'_>,
    ) -> Option<LongGet> {
        if let Some(steps) = gets.search_of(input).filter(|_| queue.is_none_or(|it| it.waiting.len() < GETS_MAX)) {
            let parts = [input.subject, input.reply, input.headers, input.payload].map(<[u8]>::to_vec);
            let mut get = LongGet { parts, steps, has_found_all: false, arrived: context.now.mono };
            if get.step(gets).unwrap_or(false) {
                return Some(get);
            }
        }
        gets.answer(input, context);
        None
    }

    pub fn push(&mut self, get: LongGet) {
        if self.waiting.is_empty() {
            self.pace.record_step(get.arrived);
        }
        self.waiting.push_back(get);
    }

    /// Rejects the waiting requests, so that their clients need not wait for a timeout.
    pub fn reject_all(&mut self, context: &mut StreamContext<'_>) {
        for LongGet { parts: [_, reply, ..], .. } in self.waiting.drain(..) {
            send_status(&reply, UNAVAILABLE, context);
        }
    }

    /// When [`Self::advance`] is due.
    #[inline]
    pub fn deadline(&self) -> Option<Moment> {
        self.pace.deadline().filter(|_| !self.waiting.is_empty())
    }

    /// Takes the next step if it is time, and responds after the last one of a request.
    pub fn advance(&mut self, gets: &mut DirectGets<'_>, context: &mut StreamContext<'_>) {
        let now = context.now.mono;
        let Some(mut get) = self.waiting.pop_front_if(|_| self.pace.is_due(now)) else { return };
        self.pace.record_step(now);
        if now < get.arrived + WAIT_MAX && get.step(gets).unwrap_or(false) {
            return self.waiting.push_front(get);
        }
        let [subject, reply, headers, payload] = &get.parts;
        gets.answer(&Input { kind: InputKind::DirectGet, subject, reply, headers, payload }, context);
    }
}
