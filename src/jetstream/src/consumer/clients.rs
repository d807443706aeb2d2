//! [`Clients`]: what a consumer has sent to each of its last few clients, and how they have responded. No delivery depends on it.
//!
//! Neither a pull request nor an acknowledgement names its sender. The inbox of a request leads to its client, and an
//! acknowledgement counts for the client that has received that delivery.

use std::collections::VecDeque;
use std::hash::{DefaultHasher, Hasher};
use std::time::Duration;

use clock::Timestamp;
use jetstream_api::clients::{ClientCounts, inbox_stem};
use jetstream_api::history::{ConsumerHistory, Tally};
use jetstream_api::pull::AckKind;

use crate::environment::Environment;

/// The clients with counts of their own.
const CLIENTS_MAX: usize = 16;
/// A known client keeps its place for so long after it was last seen. With more workers, they would displace each other at once.
const IDLE: Duration = Duration::from_mins(1);
/// The receivers of so many deliveries are remembered even if all are acknowledged, for acknowledgements that come twice.
const RECEIVERS_MIN: usize = 64;
/// A message that is never acknowledged holds the ack floor. These take 64 KiB.
const RECEIVERS_MAX: usize = 32 * 1024;

/// Who a client of a consumer is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientOrigin {
    /// The connection of this server with this ID.
    Connection(u64),
    /// A client of another account. All but the account is empty unless its import shares that.
    Imported { account: String, name: String, user: String, address: String },
    /// The subscriber of this subject, on any server.
    Inbox(Box<[u8]>),
    /// The clients that have found no place, or have lost it.
    Others,
    /// The receivers of deliveries that are not remembered, such as those of an earlier leader.
    Unknown,
}

/// Stands for a client in its pull requests. A client that returns after it has lost its place gets a new one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ClientId(u16);

impl ClientId {
    const OTHERS: Self = Self(0);
    /// Also the subscribers of a push consumer.
    const UNKNOWN: Self = Self(1);
    const FIRST: u16 = 2;

    const fn is_named(self) -> bool {
        self.0 >= Self::FIRST
    }
}

#[derive(Debug, Default)]
pub(super) struct Clients {
    /// The deliveries of a push consumer. One without acknowledgements needs nothing else.
    pushed: u64,
    details: Option<Box<Details>>,
}

#[derive(Debug, Default)]
struct Details {
    clients: Vec<Client>,
    last_id: u16,
    /// The clients of the deliveries up to the consumer sequence `last_seq`.
    receivers: VecDeque<ClientId>,
    last_seq: u64,
    /// A bit for each of the last messages that clients have ended, the latest lowest. It is set for a termination.
    endings: u64,
    ending_count: u32,
    terminated: Tally,
}

#[derive(Debug)]
struct Client {
    id: ClientId,
    /// Recognises the inbox of its next request, unless it subscribes to a new one for each.
    inbox_hash: u64,
    origin: ClientOrigin,
    /// Whether it is more than an inbox that was used once.
    is_established: bool,
    counts: ClientCounts,
}

impl Clients {
    /// Returns the client of a pull request.
    pub(super) fn record_pull(
        &mut self,
        inbox: &[u8],
        headers: &[u8],
        now: Timestamp,
        environment: &dyn Environment,
    ) -> ClientId {
        let details = self.details.get_or_insert_default();
        let stem = inbox_stem(inbox);
        let mut hasher = DefaultHasher::new();
        hasher.write(if stem.ends_with(b".") { stem } else { inbox });
        let inbox_hash = hasher.finish();
        let known = details.clients.iter().position(|client| client.id.is_named() && client.inbox_hash == inbox_hash);
        let client = match known {
            Some(place) => {
                details.clients[place].is_established = true;
                &mut details.clients[place]
            }
            None => {
                let origin = environment.client_of(inbox, headers).unwrap_or_else(|| ClientOrigin::Inbox(inbox.into()));
                details.find_or_add(origin, now)
            }
        };
        client.inbox_hash = inbox_hash;
        client.counts.last_seen = now;
        client.id
    }

    #[inline]
    pub(super) const fn record_pushed(&mut self) {
        self.pushed = self.pushed.wrapping_add(1);
    }

    /// Counts a delivery to a pull request. `ack_floor` is a consumer sequence; `None` without acknowledgements.
    #[inline]
    pub(super) fn record_pulled(&mut self, id: ClientId, consumer_seq: u64, ack_floor: Option<u64>) {
        let details = self.details.get_or_insert_default();
        details.client(id).counts.delivered += 1;
        let Some(ack_floor) = ack_floor else { return };
        // The consumer was reset.
        if consumer_seq != details.last_seq.wrapping_add(1) {
            details.receivers.clear();
        }
        details.last_seq = consumer_seq;
        let unacknowledged = usize::try_from(consumer_seq.saturating_sub(ack_floor)).unwrap_or(usize::MAX);
        while details.receivers.len() >= unacknowledged.clamp(RECEIVERS_MIN, RECEIVERS_MAX) {
            details.receivers.pop_front();
        }
        details.receivers.push_back(id);
    }

    #[inline]
    pub(super) fn record_ack(&mut self, kind: &AckKind<'_>, consumer_seq: u64, now: Timestamp) {
        let details = self.details.get_or_insert_default();
        let id = details.receiver_of(consumer_seq).unwrap_or(ClientId::UNKNOWN);
        let counts = &mut details.client(id).counts;
        counts.last_seen = now;
        match kind {
            AckKind::Ack | AckKind::Next(_) => {
                counts.acknowledged += 1;
                details.record_ending(false);
            }
            AckKind::Nak(_) => counts.naks += 1,
            AckKind::Progress => counts.in_progress += 1,
            AckKind::Term(_) => counts.terminated += 1,
        }
    }

    /// Notes a termination that has ended a message.
    pub(super) fn record_terminated(&mut self, now: Timestamp) {
        let details = self.details.get_or_insert_default();
        if details.terminated.count > 0 && details.terminated.age(now).is_none() {
            details.endings = 0;
        }
        details.terminated.add(now);
        details.record_ending(true);
    }

    /// Adds the terminations, which name no client.
    pub(super) fn add_to_history(&self, history: &mut ConsumerHistory) {
        if let Some(details) = self.details.as_ref().filter(|details| details.terminated.count > 0) {
            history.terminated = details.terminated;
            history.recently_ended = details.ending_count.into();
            history.recently_terminated = details.endings.count_ones().into();
        }
    }

    /// Returns the clients of a pull consumer. `waiting` has the client of each request that waits.
    pub(super) fn of_pulls(&self, waiting: impl Iterator<Item = ClientId>) -> Vec<(ClientOrigin, ClientCounts)> {
        let Some(details) = &self.details else { return Vec::new() };
        let mut clients: Vec<_> = details.clients.iter().map(|client| (client.origin.clone(), client.counts)).collect();
        for id in waiting {
            if let Some(place) = details.place_of(id).or_else(|| details.place_of(ClientId::OTHERS)) {
                clients[place].1.pulls += 1;
            }
        }
        clients
    }

    /// Returns the counts of all subscribers of a push consumer, which does not know which member of a group gets a message.
    pub(super) fn of_subscribers(&self) -> ClientCounts {
        let mut counts = ClientCounts { delivered: self.pushed, ..ClientCounts::default() };
        for client in self.details.iter().flat_map(|details| &details.clients) {
            counts.add(&client.counts);
        }
        counts
    }
}

impl Details {
    #[inline]
    fn place_of(&self, id: ClientId) -> Option<usize> {
        self.clients.iter().position(|client| client.id == id)
    }

    /// Returns a client, or the one for the others if it has lost its place.
    #[inline]
    fn client(&mut self, id: ClientId) -> &mut Client {
        let place = self.place_of(id).unwrap_or_else(|| self.add_unnamed(id));
        &mut self.clients[place]
    }

    #[cold]
    fn add_unnamed(&mut self, id: ClientId) -> usize {
        if id == ClientId::UNKNOWN {
            return self.add(id, ClientOrigin::Unknown);
        }
        self.place_of(ClientId::OTHERS).unwrap_or_else(|| self.add(ClientId::OTHERS, ClientOrigin::Others))
    }

    fn add(&mut self, id: ClientId, origin: ClientOrigin) -> usize {
        let is_established = !matches!(origin, ClientOrigin::Inbox(_));
        self.clients.reserve_exact(1);
        self.clients.push(Client { id, inbox_hash: 0, origin, is_established, counts: ClientCounts::default() });
        self.clients.len() - 1
    }

    fn find_or_add(&mut self, origin: ClientOrigin, now: Timestamp) -> &mut Client {
        let is_same = |client: &Client| match (&client.origin, &origin) {
            (ClientOrigin::Inbox(known), ClientOrigin::Inbox(new)) => inbox_stem(known) == inbox_stem(new),
            (known, new) => known == new,
        };
        if let Some(place) = self.clients.iter().position(is_same) {
            let client = &mut self.clients[place];
            client.origin = origin;
            client.is_established = true;
            return client;
        }
        if !self.make_room(now) {
            return self.client(ClientId::OTHERS);
        }
        loop {
            self.last_id = self.last_id.wrapping_add(1).max(ClientId::FIRST);
            if self.place_of(ClientId(self.last_id)).is_none() {
                break;
            }
        }
        let place = self.add(ClientId(self.last_id), origin);
        &mut self.clients[place]
    }

    /// Returns whether there is a place for another client. The counts of one that loses its place go to the others.
    fn make_room(&mut self, now: Timestamp) -> bool {
        let named = self.clients.iter().enumerate().filter(|(_, client)| client.id.is_named());
        if named.clone().count() < CLIENTS_MAX {
            return true;
        }
        let Some((place, least)) = named.min_by_key(|(_, it)| (it.is_established, it.counts.last_seen)) else {
            return false;
        };
        if least.is_established && now.since(least.counts.last_seen) < IDLE {
            return false;
        }
        let counts = self.clients.swap_remove(place).counts;
        self.client(ClientId::OTHERS).counts.add(&counts);
        true
    }

    #[inline]
    fn receiver_of(&self, consumer_seq: u64) -> Option<ClientId> {
        let age = usize::try_from(self.last_seq.checked_sub(consumer_seq)?).ok()?;
        self.receivers.iter().rev().nth(age).copied()
    }

    #[inline]
    fn record_ending(&mut self, is_termination: bool) {
        self.endings = self.endings << 1 | u64::from(is_termination);
        self.ending_count = (self.ending_count + 1).min(u64::BITS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An inbox `local.N.…` belongs to the connection N.
    struct Server;

    impl Environment for Server {
        fn has_interest(&self, _: &[u8]) -> bool {
            true
        }

        fn pressure(&self, _: &[u8]) -> u8 {
            0
        }

        fn client_of(&self, inbox: &[u8], _: &[u8]) -> Option<ClientOrigin> {
            let (id, _) = std::str::from_utf8(inbox).ok()?.strip_prefix("local.")?.split_once('.')?;
            id.parse().ok().map(ClientOrigin::Connection)
        }
    }

    fn at(second: u64) -> Timestamp {
        Timestamp::EPOCH + Duration::from_secs(second)
    }

    /// Returns the deliveries, acknowledgements and terminations of a client.
    fn counts_of(clients: &Clients, origin: &ClientOrigin) -> Option<[u64; 3]> {
        let (_, counts) = clients.of_pulls(std::iter::empty()).into_iter().find(|(it, _)| it == origin)?;
        Some([counts.delivered, counts.acknowledged, counts.terminated])
    }

    #[test]
    fn an_acknowledgement_counts_for_the_receiver_of_its_delivery() {
        let mut clients = Clients::default();
        for seq in 11..=1010 {
            let inbox = if seq % 4 == 0 { format!("local.7.{seq}") } else { format!("_INBOX.remote42.{seq}") };
            let id = clients.record_pull(inbox.as_bytes(), b"", at(1), &Server);
            clients.record_pulled(id, seq, Some(0));
        }
        for seq in (1..=1010).rev() {
            let kind = if seq % 4 == 0 { AckKind::Term(b"") } else { AckKind::Ack };
            clients.record_ack(&kind, seq, at(2));
        }
        assert_eq!(counts_of(&clients, &ClientOrigin::Connection(7)), Some([250, 0, 250]));
        let remote = ClientOrigin::Inbox(b"_INBOX.remote42.11".as_slice().into());
        assert_eq!(counts_of(&clients, &remote), Some([750, 750, 0]));
        assert_eq!(counts_of(&clients, &ClientOrigin::Unknown), Some([0, 8, 2]));
    }

    #[test]
    fn a_crowd_displaces_no_active_client_and_changes_no_sum() {
        let mut clients = Clients::default();
        for seq in 1..=100_000 {
            let inbox = match seq % 3 {
                _ if seq % 100 == 1 => "local.0.x".to_owned(),
                0 => format!("once.{seq}"),
                _ => format!("local.{seq}.x"),
            };
            let id = clients.record_pull(inbox.as_bytes(), b"", at(seq / 100), &Server);
            clients.record_pulled(id, seq, Some(0));
        }
        let all = clients.of_pulls(std::iter::empty());
        assert_eq!(all.len(), CLIENTS_MAX + 1);
        assert_eq!(all.iter().map(|(_, counts)| counts.delivered).sum::<u64>(), 100_000);
        assert_eq!(counts_of(&clients, &ClientOrigin::Connection(0)), Some([1000, 0, 0]));
        assert_eq!(clients.details.map(|details| details.receivers.len()), Some(RECEIVERS_MAX));
    }

    #[test]
    fn only_the_last_endings_are_recent() {
        let mut clients = Clients::default();
        let recent = |clients: &Clients| {
            let mut history = ConsumerHistory::default();
            clients.add_to_history(&mut history);
            [history.terminated.count, history.recently_terminated, history.recently_ended]
        };
        for _ in 0..100 {
            clients.record_terminated(at(1));
        }
        assert_eq!(recent(&clients), [100, 64, 64]);
        for seq in 0..60 {
            clients.record_ack(&AckKind::Ack, seq, at(2));
        }
        assert_eq!(recent(&clients), [100, 4, 64]);
    }
}
