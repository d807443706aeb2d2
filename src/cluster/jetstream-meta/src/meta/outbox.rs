//! [`Outbox`]: what this server repeats until the meta leader has it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::Moment;
use raft_group::{ServerId, StreamId};

use crate::message::MetaMessage;
use crate::request::{Offer, RequestId, StreamReport};

const REPORTS_PAUSE: Duration = Duration::from_millis(250);
const OFFERS_PAUSE: Duration = Duration::from_secs(1);

/// Reports in one control message.
const BATCH_MAX: usize = 4096;

/// Definitions of consumers are collected for this long after a batch, so that many creations share a sync of the meta log.
const CONSUMERS_PAUSE: Duration = Duration::from_millis(50);
const CONSUMER_BATCH_BYTES: usize = 1 << 20;
/// Consumers whose definitions wait. The next leader of their stream reports further ones again.
const CONSUMERS_MAX: usize = 1 << 20;

/// It holds the latest report of each kind for each stream, and the offers that have no response.
#[derive(Default)]
pub(super) struct Outbox {
    reports: BTreeMap<(StreamId, u8), StreamReport>,
    consumers: BTreeMap<(StreamId, String), Option<Bytes>>,
    consumers_due: Moment,
    /// The one batch that waits for the leader's response. The next one collects meanwhile.
    in_flight: Vec<(StreamId, StreamReport)>,
    batch: u64,
    reports_due: Moment,
    offers: BTreeMap<RequestId, Arc<Offer>>,
    new_offers: Vec<RequestId>,
    offers_due: Moment,
    leader: Option<ServerId>,
}

impl Outbox {
    pub(super) fn new(batch: u64) -> Self {
        Self { batch, ..Self::default() }
    }

    pub(super) fn add_report(&mut self, stream: StreamId, report: StreamReport) {
        let StreamReport::Consumers(definitions) = report else {
            self.reports.insert((stream, kind_of(&report)), report);
            return;
        };
        for (name, definition) in definitions {
            let key = (stream, name);
            if self.consumers.len() < CONSUMERS_MAX || self.consumers.contains_key(&key) {
                self.consumers.insert(key, definition);
            }
        }
    }

    /// Whether definitions of consumers are not committed yet.
    pub(super) fn has_consumers(&self) -> bool {
        !self.consumers.is_empty() || matches!(self.in_flight.last(), Some((_, StreamReport::Consumers(_))))
    }

    /// Whether a report of this kind waits to be sent, or for the leader's response.
    pub(super) fn has_report(&self, stream: StreamId, report: &StreamReport) -> bool {
        let kind = kind_of(report);
        self.reports.contains_key(&(stream, kind))
            || self.in_flight.iter().any(|(of, it)| *of == stream && kind_of(it) == kind)
    }

    pub(super) fn handle_reported(&mut self, batch: u64) {
        if batch == self.batch {
            self.in_flight.clear();
        }
    }

    pub(super) fn add_offer(&mut self, request: RequestId, offer: Offer) {
        self.offers.insert(request, Arc::new(offer));
        self.new_offers.push(request);
    }

    pub(super) fn has_offers(&self) -> bool {
        !self.offers.is_empty()
    }

    /// Whether `server` is the one that gets the repetitions.
    pub(super) fn is_addressed_to(&self, server: ServerId) -> bool {
        self.leader == Some(server)
    }

    /// Removes an offer if it `is_settled`, and returns it.
    pub(super) fn take_offer(
        &mut self,
        request: RequestId,
        is_settled: impl FnOnce(&Offer) -> bool,
    ) -> Option<Arc<Offer>> {
        is_settled(self.offers.get(&request)?).then(|| self.offers.remove(&request))?
    }

    pub(super) fn take_offers(&mut self) -> impl Iterator<Item = RequestId> + use<> {
        std::mem::take(&mut self.offers).into_keys()
    }

    /// Returns the control messages that are due for `leader`.
    pub(super) fn take_due(&mut self, leader: Option<ServerId>, now: Moment) -> Vec<MetaMessage> {
        if std::mem::replace(&mut self.leader, leader) != leader {
            self.reports_due = now;
            self.offers_due = now;
        }
        let mut controls = Vec::new();
        if leader.is_none() {
            return controls;
        }
        let has_consumers = !self.consumers.is_empty() && now >= self.consumers_due;
        if self.in_flight.is_empty() && (has_consumers || !self.reports.is_empty()) {
            let reports = std::iter::from_fn(|| self.reports.pop_first()).take(BATCH_MAX);
            self.in_flight = reports.map(|((stream, _), report)| (stream, report)).collect();
            let mut bytes = 0;
            while bytes < CONSUMER_BATCH_BYTES
                && let Some(((stream, name), definition)) = self.consumers.pop_first()
            {
                bytes += name.len() + definition.as_ref().map_or(0, Bytes::len);
                self.in_flight.push((stream, StreamReport::Consumers(vec![(name, definition)])));
                self.consumers_due = now + CONSUMERS_PAUSE;
            }
            self.batch = self.batch.wrapping_add(1);
            self.reports_due = now;
        }
        if !self.in_flight.is_empty() && now >= self.reports_due {
            self.reports_due = now + REPORTS_PAUSE;
            controls.push(MetaMessage::Reports { batch: self.batch, reports: self.in_flight.clone() });
        }
        let mut due = std::mem::take(&mut self.new_offers);
        if now >= self.offers_due {
            self.offers_due = now + OFFERS_PAUSE;
            due = self.offers.keys().copied().collect();
        }
        let to_control = |request| Some(MetaMessage::Offer { request, offer: self.offers.get(&request)?.clone() });
        controls.extend(due.into_iter().filter_map(to_control));
        controls
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        let consumers = (!self.consumers.is_empty()).then_some(self.consumers_due);
        self.leader.and(if self.in_flight.is_empty() { consumers } else { Some(self.reports_due) })
    }
}

/// Numbers the kinds of reports in the order in which the leader must get them.
fn kind_of(report: &StreamReport) -> u8 {
    match report {
        StreamReport::Restored => 0,
        StreamReport::CommittedMembership(_) => 1,
        StreamReport::Serving { .. } => 2,
        StreamReport::Failed(_) => 3,
        StreamReport::Consumers(_) => 4,
    }
}
