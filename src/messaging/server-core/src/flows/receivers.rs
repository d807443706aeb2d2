//! Who subscribes to a pattern or an inbox now, as the account may know it: a subscriber of another account is only that account.
//!
//! The functions for reports visit all subscriptions of the account, so they must not run on a thread that others share.

use std::collections::{BTreeMap, BTreeSet};

use jetstream_api::clients::inbox_stem;
use monitor_api::{AccountPattern, FlowReceiver, InboxSubscribers, Party, PartyKind};

use crate::account_state::{AccountState, is_meant};
use crate::connection::{Connection, ConnectionId};
use crate::interest::Matches;
use crate::subscription::{Receiver, Subscription};

/// The receivers that are named for one pattern or inbox. Further clients of a pattern are counted together.
const PARTIES_MAX: usize = 10;

impl AccountState {
    /// Returns the receivers on this server for each pattern.
    pub fn receivers_of(&self, patterns: &[&AccountPattern]) -> Vec<Vec<FlowReceiver>> {
        let subscriptions = self.interest.collect(|subscription| !subscription.is_closed());
        let of_leafnodes = self.interest.collect_remote(|destination| destination.peer.kind.is_leafnode());
        let mut all = Vec::new();
        for pattern in patterns {
            let subject = pattern.subject.as_bytes();
            let mut seen = BTreeSet::new();
            let mut parties = BTreeMap::<Party, u64>::new();
            for found in subscriptions.iter().filter(|found| pattern.overlaps(found.subject())) {
                if !found.permits(subject, subject) || found.connection().is_some_and(|it| !seen.insert(it.id)) {
                    continue;
                }
                if let Some(party) = party_of(found) {
                    let connections = u64::from(party.kind == PartyKind::Client);
                    *parties.entry(Party { address: String::new(), ..party }).or_default() += connections;
                }
            }
            for entry in of_leafnodes.iter().filter(|entry| pattern.overlaps(&entry.subject)) {
                let to = &entry.destination;
                if to.import.is_some() {
                    parties.insert(Party::other_account(""), 0);
                } else if to.permits(subject, entry.queue.as_deref()) {
                    parties.insert(Party::named(PartyKind::Leafnode, &to.peer.traits.name), 0);
                }
            }
            all.push(shortened(parties));
        }
        all
    }

    /// Returns the clients of this server that an inbox or a deliver subject may belong to.
    pub fn subscribers_of(&self, inbox: &str) -> InboxSubscribers {
        let mut matches = Matches::default();
        self.interest.matches(inbox.as_bytes(), &mut matches);
        let members = matches.queues.iter().flat_map(|group| &group.members);
        let exact = distinct_parties(matches.plain.iter().chain(members).map(|found| &**found));
        let stem = inbox_stem(inbox.as_bytes());
        if !exact.is_empty() || stem.len() == inbox.len() {
            return InboxSubscribers { exact, similar: Vec::new() };
        }
        let similar = self.interest.collect(|found| found.subject().as_bytes().starts_with(stem));
        InboxSubscribers { exact, similar: distinct_parties(similar.iter().map(|found| &**found)) }
    }

    /// Returns the client of this account and server that waits for a reply on `inbox`. It matches one subject.
    pub fn requester_of(&self, inbox: &[u8]) -> Option<ConnectionId> {
        let mut matches = Matches::default();
        self.interest.matches(inbox, &mut matches);
        let own = matches.plain.iter().filter(|found| found.importing.is_none() && is_meant(found.subject()));
        // Of several, the others only look on.
        Some(own.max_by_key(|found| found.subject().len())?.connection()?.id)
    }
}

impl Connection {
    /// Returns the client as flows name it, without its address.
    pub(crate) fn party(&self) -> Party {
        let details = self.details();
        let name = if details.mqtt_client.is_empty() { &details.name } else { &details.mqtt_client };
        Party::client(name, &details.user)
    }
}

/// Returns `None` for a part of the server other than a stream.
fn party_of(subscription: &Subscription) -> Option<Party> {
    match &subscription.receiver {
        Receiver::Connection(connection) if subscription.importing.is_some() => {
            Some(Party::other_account(connection.account()?.name.as_str()))
        }
        Receiver::Connection(connection) => {
            Some(Party { address: connection.remote.ip().to_string(), ..connection.party() })
        }
        Receiver::Service(route) => Some(Party::other_account(route.load().exporter.name.as_str())),
        Receiver::Internal(receiver) if receiver.is_importer() => Some(Party::other_account("")),
        Receiver::Internal(receiver) if receiver.is_stream() => {
            Some(Party::named(PartyKind::Stream, &String::from_utf8_lossy(subscription.sid())))
        }
        Receiver::Internal(_) => None,
    }
}

fn distinct_parties<'a>(subscriptions: impl Iterator<Item = &'a Subscription>) -> Vec<Party> {
    let parties: BTreeSet<Party> =
        subscriptions.filter(|found| is_meant(found.subject())).filter_map(party_of).collect();
    parties.into_iter().take(PARTIES_MAX).collect()
}

fn shortened(parties: BTreeMap<Party, u64>) -> Vec<FlowReceiver> {
    let mut receivers: Vec<_> =
        parties.into_iter().map(|(party, connections)| FlowReceiver { party, connections }).collect();
    if receivers.len() > PARTIES_MAX {
        // A fleet of clients must not hide the one stream or importer.
        receivers.sort_by_key(|receiver| receiver.party.kind == PartyKind::Client);
        let connections = receivers.drain(PARTIES_MAX..).map(|receiver| receiver.connections).sum();
        receivers.push(FlowReceiver { party: Party::named(PartyKind::Others, ""), connections });
    }
    receivers
}
