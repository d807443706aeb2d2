//! When a stream responds to a direct get: at once, after the messages before it, or after reading in steps.

use store::Filter;

use super::Stream;
use super::direct_get::{DirectGets, only_key};
use super::long_gets::LongGets;
use crate::environment::StreamContext;
use crate::input::Input;

impl Stream {
    /// Answers a direct get, on `$JS.API.DIRECT.GET.<stream>` or with a subject behind it.
    pub(super) fn handle_direct_get(&mut self, input: &Input<'_>, context: &mut StreamContext<'_>) {
        if !input.reply.is_empty() && !self.postpone(input, Self::misses_messages, context) {
            self.answer_direct_get(input, context);
        }
    }

    /// Whether the response to a direct get would miss a message that is not durable yet.
    fn misses_messages(&mut self, input: &Input<'_>) -> bool {
        if let Some(key) = only_key(input) {
            return self.checks().is_in_flight(&Filter::new(key));
        }
        let Ok(request) = DirectGets::read_get(input) else { return false };
        if !request.last_by_subj.is_empty() {
            return self.checks().is_in_flight(&Filter::new(request.last_by_subj.as_bytes()));
        }
        if !request.multi_last.is_empty() {
            let is_past = (1..=self.durable_seq).contains(&request.up_to_seq);
            let mut filters = request.multi_last.iter().map(|subject| Filter::new(subject.as_bytes()));
            return !is_past && filters.any(|filter| self.checks().is_in_flight(&filter));
        }
        let filter = Filter::new(request.next_by_subj.as_bytes());
        if filter.is_all() && request.batch == 0 && request.start_time.is_none() {
            return request.seq > self.durable_seq && request.seq <= self.last.seq;
        }
        if !self.checks().is_in_flight(&filter) {
            return false;
        }
        // Those who read on from a sequence mostly find enough that is durable.
        let Ok(from) = self.direct_gets().start_of(&request) else { return true };
        let filters = [filter];
        match u64::try_from(request.batch).unwrap_or(0) {
            0 | 1 => !self.store.load_next_into(&filters, from, &mut self.loaded).unwrap_or(false),
            wanted => self.store.count_matches(&filters, from).is_ok_and(|found| found < wanted),
        }
    }

    /// Responds to a direct get with what is durable.
    pub(super) fn answer_direct_get(&mut self, input: &Input<'_>, context: &mut StreamContext<'_>) {
        // What is durable already is settled first, so that no reader sees what was replaced.
        self.handle_durable(context);
        let gets = &mut DirectGets { config: &self.config, store: self.store.as_mut(), loaded: &mut self.loaded };
        if let Some(get) = LongGets::answer(self.postponed.as_ref().map(|it| &it.long_gets), gets, input, context) {
            self.postponed.get_or_insert_default().long_gets.push(get);
        }
    }

    pub(super) fn direct_gets(&mut self) -> DirectGets<'_> {
        DirectGets { config: &self.config, store: self.store.as_mut(), loaded: &mut self.loaded }
    }

    pub(super) fn advance_long_gets(&mut self, context: &mut StreamContext<'_>) {
        if self.postponed.as_ref().is_some_and(|it| it.long_gets.deadline().is_some()) {
            self.handle_durable(context);
            let gets = &mut DirectGets { config: &self.config, store: self.store.as_mut(), loaded: &mut self.loaded };
            self.postponed.iter_mut().for_each(|it| it.long_gets.advance(gets, context));
        }
    }
}
