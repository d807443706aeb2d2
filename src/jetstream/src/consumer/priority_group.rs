//! [`Pin`]: the pin of a priority group: one client is served, the others stand by.
//!
//! Source: ADR-42, pull consumer priority groups.

use clock::{Moment, Timestamp};
use jetstream_api::advisory::UnpinReason;
use jetstream_api::{ConsumerConfig, PriorityGroupState, PriorityPolicy};

use super::advisory::Advisories;
use super::upstream::Upstream;
use super::waiting::Request;
use crate::environment::StreamContext;

/// Letters and digits of a pin id.
const PIN_ID_LENGTH: usize = 22;

/// Who is served, if somebody is.
#[derive(Debug, Default)]
pub(super) struct Pin {
    /// Empty if nobody is pinned.
    id: String,
    group: String,
    since: Timestamp,
    until: Moment,
}

impl Pin {
    fn is_set(&self) -> bool {
        !self.id.is_empty()
    }

    pub(super) fn id(&self) -> &str {
        &self.id
    }

    /// Lets the pin last until then if a request names it; whether the request names no other pin.
    pub(super) fn renew(&mut self, id: &str, until: Moment) -> bool {
        if self.is_set() && id == self.id {
            self.until = until;
        }
        !self.is_set() || id.is_empty() || id == self.id
    }

    /// Whether a request names a pin that is not, or no longer, in force.
    pub(super) fn excludes(&self, request: &Request, policy: PriorityPolicy) -> bool {
        let id = request.pin_id();
        policy == PriorityPolicy::PinnedClient && !id.is_empty() && id != self.id
    }

    /// Whether a request may be served: its client is pinned, or nobody is.
    pub(super) fn admits(&self, request: &Request) -> bool {
        !self.is_set() || request.pin_id() == self.id
    }

    pub(super) fn deadline(&self) -> Option<Moment> {
        self.is_set().then_some(self.until)
    }

    /// Pins the group to the client of a request, unless a client is pinned.
    pub(super) fn offer(
        &mut self,
        request: &mut Request,
        config: &ConsumerConfig,
        now: Moment,
        upstream: &Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) {
        if self.is_set() {
            return;
        }
        let Some(group) = request.group.as_mut().filter(|group| !group.group.is_empty()) else { return };
        let id = context.rng.alphanumeric(PIN_ID_LENGTH);
        group.id.clone_from(&id);
        let until = now + config.priority_timeout.to_duration();
        *self = Self { id: id.clone(), group: group.group.clone(), since: context.now.wall, until };
        Advisories::new(&config.name, upstream).pinned(group.group.clone(), id, context);
    }

    /// Ends the pin on request; the next client gets it.
    pub(super) fn remove(&mut self, group: &str, advisories: Advisories<'_>, context: &mut StreamContext<'_>) {
        *self = Self::default();
        advisories.unpinned(group.to_owned(), UnpinReason::Admin, context);
    }

    /// Ends a pin whose client was silent for too long.
    pub(super) fn handle_deadline(&mut self, now: Moment, advisories: Advisories<'_>, context: &mut StreamContext<'_>) {
        if self.deadline().is_some_and(|until| until <= now) {
            advisories.unpinned(std::mem::take(self).group, UnpinReason::Timeout, context);
        }
    }

    /// What the groups report; only the first has a state.
    pub(super) fn group_states(&self, groups: &[String]) -> Vec<PriorityGroupState> {
        let Some(group) = groups.first() else { return Vec::new() };
        vec![PriorityGroupState {
            group: group.clone(),
            pinned_client_id: self.id.clone(),
            pinned_ts: self.is_set().then_some(self.since),
        }]
    }
}
