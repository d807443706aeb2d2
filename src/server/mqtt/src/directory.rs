//! The sessions of an account on this server: who holds a client ID, and where responses go.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use clock::Moment;
use hashbrown::HashMap;
use jetstream_api::PubAckResponse;
use parking_lot::{Mutex, RwLock};
use server_core::{Batch, InternalDelivery, InternalReceiver};
use subject::subject::token_at;

use crate::mailbox::{Mail, Mailbox};
use crate::outgoing::InFlight;
use crate::requests::{Purpose, RemoteMailbox, Response, Tag};

/// For how long after a takeover the next one is rejected, and how long its client waits for that.
pub(crate) const FLAPPING_PAUSE: Duration = Duration::from_secs(1);

/// In place of the sequence of an expired record, if no client can have replaced it.
pub(crate) const ANY_SEQUENCE: u64 = u64::MAX;

/// The result of asking for a client ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Claim {
    Granted,
    /// [`Mail::Granted`] follows when the holder has ended.
    Waiting,
    /// A connection with another client ID has the same hash.
    Collision,
    /// The client ID has just been taken over.
    Flapping,
}

/// What a session leaves behind.
#[derive(Debug, Default)]
pub(crate) struct SavedSessionState {
    /// The packet IDs of unacknowledged messages.
    pub(crate) in_flight: Option<InFlight>,
    /// When the session expires, and the sequence of its record.
    pub(crate) expiry: Option<(Moment, u64)>,
    /// Whether another connection has closed it.
    pub(crate) was_replaced: bool,
}

#[derive(Debug)]
pub(crate) struct Directory {
    server_hash: String,
    domain: String,
    mailboxes: RwLock<HashMap<u64, Arc<Mailbox>>>,
    sessions: Mutex<Sessions>,
    /// In nanoseconds of the monotonic clock.
    last_step_response: AtomicU64,
}

/// All by session hash.
#[derive(Debug, Default)]
struct Sessions {
    places: HashMap<Box<str>, Place>,
    in_flight: HashMap<Box<str>, Box<InFlight>>,
    expiries: HashMap<Box<str>, (Moment, u64)>,
    expiry_order: BTreeSet<(Moment, Box<str>)>,
}

#[derive(Debug)]
struct Place {
    holder: Claimant,
    successor: Option<Claimant>,
    taken_over_at: Option<Moment>,
}

#[derive(Debug)]
struct Claimant {
    mailbox: Arc<Mailbox>,
    client_id: Box<str>,
}

impl Directory {
    pub(crate) fn new(server_hash: &str, domain: &str) -> Self {
        Self {
            server_hash: server_hash.to_owned(),
            domain: domain.to_owned(),
            mailboxes: RwLock::default(),
            sessions: Mutex::default(),
            last_step_response: AtomicU64::new(0),
        }
    }

    /// When JetStream has last responded to a step of any session.
    pub(crate) fn last_step_response(&self) -> Moment {
        Moment::from_nanos(self.last_step_response.load(Ordering::Relaxed))
    }

    pub(crate) fn add_mailbox(&self, mailbox: &Arc<Mailbox>) {
        self.mailboxes.write().insert(mailbox.id, Arc::clone(mailbox));
    }

    pub(crate) fn remove_mailbox(&self, mailbox: &Mailbox) {
        self.mailboxes.write().remove(&mailbox.id);
    }

    /// Asks for a client ID, and tells its holder to leave.
    pub(crate) fn claim(
        &self,
        batch: &mut Batch,
        hash: &str,
        client_id: &str,
        mailbox: &Arc<Mailbox>,
        is_clean: bool,
    ) -> Claim {
        let claimant = Claimant { mailbox: Arc::clone(mailbox), client_id: client_id.into() };
        let mut sessions = self.sessions.lock();
        let Some(place) = sessions.places.get_mut(hash) else {
            sessions.places.insert(hash.into(), Place { holder: claimant, successor: None, taken_over_at: None });
            return Claim::Granted;
        };
        let newest = place.successor.as_ref().unwrap_or(&place.holder);
        if !newest.client_id.is_empty() && *newest.client_id != *client_id {
            return Claim::Collision;
        }
        if newest.mailbox.is_connected() {
            if place.taken_over_at.is_some_and(|at| batch.now.mono.since(at) < FLAPPING_PAUSE) {
                return Claim::Flapping;
            }
            place.taken_over_at = Some(batch.now.mono);
        }
        newest.mailbox.post(batch, Mail::TakenOver { is_clean });
        place.successor = Some(claimant);
        Claim::Waiting
    }

    /// Takes a session that no client uses; `false` if one does.
    pub(crate) fn claim_if_free(&self, hash: &str, mailbox: &Arc<Mailbox>) -> bool {
        let holder = Claimant { mailbox: Arc::clone(mailbox), client_id: Box::default() };
        self.sessions
            .lock()
            .places
            .try_insert(hash.into(), Place { holder, successor: None, taken_over_at: None })
            .is_ok()
    }

    /// Whether a connection holds a session or waits for it.
    pub(crate) fn is_connected(&self, hash: &str) -> bool {
        let sessions = self.sessions.lock();
        sessions
            .places
            .get(hash)
            .is_some_and(|place| place.successor.as_ref().unwrap_or(&place.holder).mailbox.is_connected())
    }

    /// Gives the holder of a session the packet IDs that the last one has left, and cancels the expiry.
    pub(crate) fn take_saved_state(&self, hash: &str) -> Option<InFlight> {
        let mut sessions = self.sessions.lock();
        sessions.cancel_expiry(hash);
        sessions.in_flight.remove(hash).map(|in_flight| *in_flight)
    }

    /// Ends a claim, and passes the client ID to the connection that waits for it.
    pub(crate) fn release(&self, batch: &mut Batch, hash: &str, mailbox: &Mailbox, saved_state: SavedSessionState) {
        let mut sessions = self.sessions.lock();
        let Some(place) = sessions.places.get_mut(hash) else { return };
        place.successor.take_if(|successor| successor.mailbox.id == mailbox.id);
        if place.holder.mailbox.id != mailbox.id {
            return;
        }
        if let Some(successor) = place.successor.take() {
            successor.mailbox.post(batch, Mail::Granted);
            place.holder = successor;
            place.taken_over_at.take_if(|_| !saved_state.was_replaced);
        } else {
            sessions.places.remove(hash);
        }
        if let Some(in_flight) = saved_state.in_flight {
            sessions.in_flight.insert(hash.into(), Box::new(in_flight));
        }
        if let Some(expiry) = saved_state.expiry {
            sessions.set_expiry(hash, expiry);
        }
    }

    /// Notes when a stored session expires, unless this server knows better.
    pub(crate) fn record_expiry(&self, hash: &str, expiry: (Moment, u64)) {
        let mut sessions = self.sessions.lock();
        if !sessions.expiries.contains_key(hash) {
            sessions.set_expiry(hash, expiry);
        }
    }

    /// A session that has expired, with the sequence of its record.
    pub(crate) fn pop_expired(&self, now: Moment) -> Option<(Box<str>, u64)> {
        let mut sessions = self.sessions.lock();
        sessions.expiry_order.first().filter(|(at, _)| *at <= now)?;
        let (_, hash) = sessions.expiry_order.pop_first()?;
        sessions.expiries.remove(&hash).map(|(_, seq)| (hash, seq))
    }

    /// Notifies the holder of a session that another server has stored.
    fn handle_foreign(&self, batch: &mut Batch, message: &InternalDelivery<'_>) -> Option<()> {
        let hash = std::str::from_utf8(token_at(message.subject, 4)?).ok()?;
        let mailbox = Arc::clone(&self.sessions.lock().places.get(hash)?.holder.mailbox);
        let response: PubAckResponse = serde_json::from_slice(message.payload).ok()?;
        let ack = response.ack.filter(|ack| response.error.is_none() && ack.domain == self.domain)?;
        mailbox.post(batch, Mail::StoredElsewhere(ack.seq, RemoteMailbox::of_response(message.subject)));
        Some(())
    }
}

impl Sessions {
    fn cancel_expiry(&mut self, hash: &str) {
        if let Some((hash, (at, _))) = self.expiries.remove_entry(hash) {
            self.expiry_order.remove(&(at, hash));
        }
    }

    fn set_expiry(&mut self, hash: &str, expiry: (Moment, u64)) {
        self.cancel_expiry(hash);
        self.expiries.insert(hash.into(), expiry);
        self.expiry_order.insert((expiry.0, hash.into()));
    }
}

/// Receives the responses to this server's requests.
impl InternalReceiver for Directory {
    fn receive(&self, batch: &mut Batch, message: &InternalDelivery<'_>) {
        let Some((mailbox_id, tag)) = Tag::read(message.subject) else { return };
        if tag.purpose == Purpose::Step {
            self.last_step_response.fetch_max(batch.now.mono.nanos(), Ordering::Relaxed);
        }
        if let Some(mailbox) = self.mailboxes.read().get(&mailbox_id) {
            let response = Response::new(tag, message.headers, message.payload);
            mailbox.post(batch, Mail::Response(response));
        }
    }
}

/// Receives the responses to the session records of all servers.
pub(crate) struct RecordWatch(pub(crate) Arc<Directory>);

impl InternalReceiver for RecordWatch {
    fn receive(&self, batch: &mut Batch, message: &InternalDelivery<'_>) {
        if token_at(message.subject, 2) != Some(self.0.server_hash.as_bytes()) {
            self.0.handle_foreign(batch, message);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Weak;

    use clock::{Now, Rng};

    use super::*;
    use crate::mailbox::Reader;

    #[test]
    fn a_client_id_passes_on_when_its_holder_has_ended_and_not_twice_in_a_second() {
        let (directory, mut batch) = (Directory::new("s", ""), Batch::new(0, Rng::seeded(1)));
        let [first, second, third] = [1, 2, 3].map(|id| Arc::new(Mailbox::new(id, Reader::Connection(Weak::new()))));
        assert_eq!(directory.claim(&mut batch, "h", "a", &first, false), Claim::Granted);
        assert_eq!(directory.claim(&mut batch, "h", "b", &second, false), Claim::Collision);
        assert_eq!(directory.claim(&mut batch, "h", "a", &second, true), Claim::Waiting);
        assert!(matches!(first.take()[..], [Mail::TakenOver { is_clean: true }]) && second.take().is_empty());
        directory.release(
            &mut batch,
            "h",
            &first,
            SavedSessionState { was_replaced: true, ..SavedSessionState::default() },
        );
        assert!(matches!(second.take()[..], [Mail::Granted]));
        assert_eq!(directory.claim(&mut batch, "h", "a", &third, false), Claim::Flapping);
        batch.begin(Now { mono: Moment::default() + FLAPPING_PAUSE, ..Now::default() });
        assert_eq!(directory.claim(&mut batch, "h", "a", &third, false), Claim::Waiting);
        directory.release(&mut batch, "h", &third, SavedSessionState::default());
        directory.release(&mut batch, "h", &second, SavedSessionState::default());
        assert!(directory.claim_if_free("h", &first));
    }
}
