//! The copies of a client's messages on their way into the streams of importing accounts.
//!
//! The acknowledgement of a message waits for its copies. But an importer is another tenant, and must not be able to fail
//! the publisher. So a copy that is rejected or overdue is only logged, and each importer responds to a mailbox of its own.
//!
//! The publisher's session stores the copies, because consumers read the stream of their own account. If that stream
//! subscribed in the exporting account, it could not acknowledge to the publisher, and a failure would lose an
//! acknowledged message. The price is that an importer can delay acknowledgements by up to `js_api_timeout`, and that
//! the session does not know the imports beyond a leafnode connection.
//!
//! After an overdue copy, this server waits for no copy in that account for a while, so the account may miss more messages.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use account::AccountName;
use clock::Moment;
use jetstream_api::short_hash;
use server_core::{Batch, MQTT_STORED_IN};

use crate::account_sessions::AccountSessions;
use crate::election::Leaders;
use crate::importers;
use crate::mailbox::{Mail, Reader};
use crate::names::MESSAGES;
use crate::properties::add;
use crate::publication::Publication;
use crate::requests::{Error, Purpose, Requests, Tag};

/// How often a missing leader or a missing response is looked into.
const CHECK_PAUSE: Duration = Duration::from_millis(50);

/// For how long after a timeout no publisher waits for that importer.
const UNAWAITED_PAUSE: Duration = Duration::from_secs(30);

/// By importing account.
#[derive(Debug, Default)]
pub(super) struct Copies(BTreeMap<AccountName, Queue>);

/// The copies for one account that have no response, in order.
#[derive(Debug)]
struct Queue {
    requests: Requests,
    copies: VecDeque<MessageCopy>,
    /// How many of the first ones are on their way to the present leader.
    sent: usize,
    next_number: u64,
    leaders: Leaders,
    /// Nothing is sent before this time, because a leader has rejected a copy for its election.
    resume_at: Moment,
    check_at: Moment,
}

#[derive(Debug)]
struct MessageCopy {
    number: u64,
    /// The number of the publication that waits for it.
    publication: u64,
    deadline: Moment,
    subject: Vec<u8>,
    headers: Vec<u8>,
    payload: Arc<[u8]>,
}

impl Copies {
    /// Sends the copies of a message; `released` is its sequence among the unreleased ones.
    ///
    /// Returns how many the publication has to wait for, and the header line that names their accounts.
    #[inline]
    pub(super) fn store(
        &mut self,
        batch: &mut Batch,
        own: &Requests,
        message: &Publication<'_>,
        publication: u64,
        released: Option<u64>,
    ) -> (usize, Vec<u8>) {
        let server = &own.account.server;
        let now = batch.now;
        let mut awaited = 0;
        let mut hashes = Vec::new();
        let mut shared_payload = None;
        for (state, subject) in importers::find(&own.account, message.subject, &mut batch.rng) {
            // An account that was removed and added again has another state. It gets copies when the old ones have ended.
            if let Some(old) = self.0.get(&state.name).filter(|old| !Arc::ptr_eq(&old.requests.account.state, &state)) {
                if !old.copies.is_empty() {
                    continue;
                }
                self.0.remove(&state.name);
            }
            let queue = self.0.entry(state.name.clone()).or_insert_with(|| {
                let reader = Reader::Session(Arc::downgrade(&own.mailbox));
                Queue::new(Requests::new(batch, server.account(&state), reader))
            });
            let importer = Arc::clone(&queue.requests.account);
            if importer.cannot_store(&subject) {
                continue;
            }
            hashes.push(short_hash(state.name.as_str()));
            let number = queue.next_number;
            let mut headers = Vec::new();
            queue.next_number += 1;
            // With an ID, neither a repeated release nor a repetition for a new leader stores a copy twice.
            let id = match released {
                Some(seq) => {
                    let name = &own.account.state.name;
                    let domain = &own.account.location.domain;
                    Some(format!("i2-{seq}-{}", short_hash(&format!("{name} {domain} {}", subject.escape_ascii()))))
                }
                None => importer.may_lose_requests.then(|| format!("i1-{:x}-{number}", queue.requests.mailbox.id)),
            };
            // The publisher is not named: a session of the importer with the same client ID is another one.
            message.write_stored(&mut headers, None, id.as_deref(), now.wall);
            let payload = Arc::clone(shared_payload.get_or_insert_with(|| Arc::from(message.payload)));
            let deadline = now.mono + server.timeout;
            let copy = MessageCopy { number, publication, deadline, subject, headers, payload };
            if queue.copies.is_empty() && now.mono < *importer.unawaited_until.lock() {
                copy.send(batch, &queue.requests, None);
            } else {
                queue.copies.push_back(copy);
                queue.send(batch);
                awaited += 1;
            }
        }
        let mut line = Vec::new();
        if !hashes.is_empty() {
            add(&mut line, MQTT_STORED_IN, hashes.join(" ").as_bytes());
        }
        (awaited, line)
    }

    /// Does what is due. Returns the number of its publication for each copy that has ended.
    #[inline]
    pub(super) fn advance(&mut self, batch: &mut Batch) -> Vec<u64> {
        let mut ended = Vec::new();
        for queue in self.0.values_mut() {
            queue.advance(batch, &mut ended);
        }
        ended
    }

    pub(super) fn deadline(&self) -> Option<Moment> {
        self.0.values().filter_map(|queue| Some(queue.copies.front()?.deadline.min(queue.check_at))).min()
    }

    pub(super) fn release_memory(&mut self) {
        self.0.retain(|_, queue| !queue.copies.is_empty());
    }
}

impl Queue {
    fn new(requests: Requests) -> Self {
        Self {
            requests,
            copies: VecDeque::new(),
            sent: 0,
            next_number: 0,
            leaders: Leaders::default(),
            resume_at: Moment::default(),
            check_at: Moment::default(),
        }
    }

    fn advance(&mut self, batch: &mut Batch, ended: &mut Vec<u64>) {
        let now = batch.now.mono;
        for mail in self.requests.take_mail() {
            let Mail::Response(response) = mail else { continue };
            let Ok(place) = self.copies.binary_search_by_key(&response.tag.number, |copy| copy.number) else {
                continue;
            };
            if self.requests.account.may_lose_requests && response.is_temporary_error() {
                self.sent = 0;
                self.resume_at = now + CHECK_PAUSE;
                continue;
            }
            if let Err(error) = response.check() {
                report(&self.requests.account, &error);
            }
            ended.extend(self.copies.remove(place).map(|copy| copy.publication));
            self.sent -= usize::from(place < self.sent);
        }
        let Some(oldest) = self.copies.front() else { return };
        if oldest.deadline > now {
            return self.send(batch);
        }
        report(&self.requests.account, &Error::Timeout);
        *self.requests.account.unawaited_until.lock() = now + UNAWAITED_PAUSE;
        ended.extend(self.copies.drain(..).map(|copy| copy.publication));
        self.sent = 0;
    }

    /// Sends the copies that the present leader has not got. A new leader gets all of them, so that none overtakes a lost one.
    fn send(&mut self, batch: &mut Batch) {
        let account = &self.requests.account;
        let now = batch.now.mono;
        if self.leaders.update(account) {
            self.sent = 0;
        }
        if self.sent < self.copies.len() && self.resume_at <= now && account.state.has_mqtt_leader() {
            for copy in self.copies.iter().skip(self.sent) {
                copy.send(batch, &self.requests, Some(Purpose::Message.tag(copy.number)));
            }
            self.sent = self.copies.len();
        }
        self.check_at = now + CHECK_PAUSE;
    }
}

impl MessageCopy {
    fn send(&self, batch: &mut Batch, requests: &Requests, tag: Option<Tag>) {
        let subject = [MESSAGES.as_bytes(), &self.subject];
        let reply = tag.map(|tag| ("MS", tag));
        requests.send(batch, subject, reply, |out| out.extend_from_slice(&self.headers), &self.payload);
    }
}

fn report(importer: &AccountSessions, error: &Error) {
    // A user of the importer may have written the response.
    let name = &importer.state.name;
    let reason = error.to_string().escape_debug().to_string();
    importer.server.report(format!("MQTT in account {name}: unable to store an imported message: {reason:.200}"));
}
