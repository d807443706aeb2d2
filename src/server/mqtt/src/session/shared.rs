//! [`SharedSubscriptions`]: the queue groups of a connection's shared subscriptions, and its claims on their deliveries.
//!
//! Messages that are not stored reach a member through a queue group. NATS gives a message to one of all subscriptions with the
//! same queue name, whereas in MQTT each filter has a group of its own. So a filter with wildcards has a separate name. It
//! takes the plain name as soon as a queue group with that name matches it: NATS subscribers and the members on servers of
//! earlier releases know no other.
//!
//! A claim keeps a message with QoS 2 with the member that first got it, and the message ends with that member's session. It
//! may reach a second member if the first is offline until its claims end, or if the first member's server is lost.

use std::collections::BTreeSet;
use std::time::Duration;

use clock::Moment;
use server_core::{Batch, ClientSession, Interest, Matches};
use subject::subject::is_valid_publish_subject;

use crate::outgoing::Outgoing;
use crate::requests::Response;
use crate::stored::StoredSession;
use crate::stored::record::{separate_queue, split_key, targets};

/// How often separate queue groups look for one with the plain name.
const JOIN_PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct SharedSubscriptions {
    /// The keys of those with a separate queue group.
    separate: BTreeSet<String>,
    join_at: Option<Moment>,
    renew_at: Option<Moment>,
    /// Whether the connection continues a stored session.
    pub(super) is_resumed: bool,
    /// The claims of the session's last server that have not been repeated, oldest first. Each holds a packet ID.
    handed_over: Vec<Box<[u8]>>,
}

impl SharedSubscriptions {
    pub(super) fn deadline(&self) -> Option<Moment> {
        self.join_at.into_iter().chain(self.renew_at).min()
    }

    /// Notes a subscription that starts, and returns its queue group if it is shared.
    pub(super) fn start(&mut self, key: &str, session: &StoredSession, now: Moment) -> Option<String> {
        let group = split_key(key).1?;
        let account = &session.requests.account;
        self.renew_at.get_or_insert(now + account.server.claim_pause());
        let Some(queue) = separate_queue(key).filter(|_| !has_plain_group(key, &account.state.interest)) else {
            return Some(group.to_owned());
        };
        self.separate.insert(key.to_owned());
        self.join_at.get_or_insert(now + JOIN_PAUSE);
        Some(queue)
    }

    /// Takes a claim from the session's last server. If the client has started over, the message ends with its old session.
    pub(super) fn handle_claim(
        &mut self,
        batch: &mut Batch,
        claim: &Response,
        session: &StoredSession,
        outgoing: &Outgoing,
    ) {
        let Ok(id) = u16::try_from(claim.tag.number) else { return };
        let ack = claim.payload.as_slice();
        if !is_valid_publish_subject(ack) || !outgoing.lock().in_flight.park_claim(id, ack) {
            return;
        }
        if self.is_resumed {
            self.handed_over.push(ack.into());
        } else {
            outgoing.lock().in_flight.remove(id);
            session.requests.acknowledge(batch, ack, None, b"");
        }
    }

    pub(super) fn take_handed_over(&mut self) -> Vec<Box<[u8]>> {
        std::mem::take(&mut self.handed_over)
    }

    /// Renews the claims, and moves subscriptions to the queue groups with plain names that have appeared.
    pub(super) fn check_deadline(
        &mut self,
        batch: &mut Batch,
        client: &mut ClientSession,
        session: &StoredSession,
        outgoing: &Outgoing,
    ) {
        let account = &session.requests.account;
        let now = batch.now.mono;
        if self.renew_at.take_if(|at| *at <= now).is_some() {
            let claimed = outgoing.lock().in_flight.claimed();
            session.requests.renew_claims(batch, &claimed);
            let is_needed = !claimed.is_empty() || session.record.keys().any(|key| split_key(key).1.is_some());
            self.renew_at = is_needed.then(|| now + account.server.claim_pause());
        }
        if self.join_at.take_if(|at| *at <= now).is_some() {
            self.separate.retain(|key| outgoing.lock().has_source(key));
            for key in self.separate.extract_if(.., |key| has_plain_group(key, &account.state.interest)) {
                for target in targets(&key) {
                    client.unsubscribe(batch, &target.id);
                    client.subscribe(batch, target.subject, target.group, &target.id);
                }
            }
            self.join_at = (!self.separate.is_empty()).then(|| now + JOIN_PAUSE);
        }
    }
}

fn has_plain_group(key: &str, interest: &Interest) -> bool {
    let (subject, group) = split_key(key);
    let mut matches = Matches::default();
    interest.matches(subject.as_bytes(), &mut matches);
    group.is_some_and(|group| matches.has_group(group))
}
