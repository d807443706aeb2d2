//! Sessions without a connection: what is left to do after one has ended, and the removal of expired ones.
//!
//! The thread that delivers a response runs such a session. Its deadlines are checked once a second.

use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Timestamp};
use parking_lot::Mutex;
use server_core::{Batch, Owner};

use crate::account_sessions::AccountSessions;
use crate::codec::{Qos, Version};
use crate::directory::SavedSessionState;
use crate::mailbox::{Mail, Reader};
use crate::offline_memory::Reservation;
use crate::properties;
use crate::publication::Publication;
use crate::requests::{Purpose, Requests};
use crate::stored::publications::{Publications, Receipt};
use crate::stored::record::Record;
use crate::stored::{Failure, StoredSession};

/// The message that is published when a connection ends without DISCONNECT.
#[derive(Debug)]
pub(crate) struct Will {
    pub(crate) subject: Vec<u8>,
    pub(crate) qos: Qos,
    pub(crate) is_retained: bool,
    pub(crate) lines: Vec<u8>,
    pub(crate) expiry_seconds: Option<u32>,
    pub(crate) delay: Duration,
    pub(crate) payload: Vec<u8>,
    /// Only a will that can outlive its connection has one.
    pub(crate) reservation: Option<Box<Reservation>>,
}

/// About what a session without a connection takes beside its will and its client ID.
const SESSION_BYTES: usize = 1024;

impl Will {
    /// About how much memory stays while it waits.
    pub(crate) fn len_bytes(&self, client_id: &str) -> usize {
        SESSION_BYTES + client_id.len() + self.subject.capacity() + self.lines.capacity() + self.payload.capacity()
    }
}

/// What happens to the stored session when its requests have ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Duty {
    None,
    /// Delete it, or note when it expires; its expiry interval may have changed.
    Close {
        is_changed: bool,
    },
    /// Delete it if the loaded record still has this sequence.
    Expire(u64),
    /// Note when the loaded record expires, and load the next one up to this sequence.
    Survey(u64),
}

#[derive(Debug)]
pub(crate) struct OfflineSession(Mutex<Option<Offline>>);

#[derive(Debug)]
pub(crate) struct Offline {
    pub(crate) stored: StoredSession,
    pub(crate) publications: Publications,
    /// Mapped and permitted already.
    pub(crate) will: Option<(Moment, Box<Will>)>,
    pub(crate) duty: Duty,
    pub(crate) saved_state: SavedSessionState,
}

impl OfflineSession {
    /// Runs a session until it has nothing left to do, then releases its client ID.
    pub(crate) fn start(batch: &mut Batch, offline: Offline) {
        let requests = &offline.stored.requests;
        let (account, mailbox) = (Arc::clone(&requests.account), Arc::clone(&requests.mailbox));
        let session = Arc::new(Self(Mutex::new(Some(offline))));
        account.offline.lock().insert(mailbox.id, Arc::clone(&session));
        mailbox.set_reader(Reader::Offline(Arc::<Self>::downgrade(&session)));
        batch.touch_owner(session);
    }

    /// Removes a session that has expired, unless a client has used it since its record got the sequence `seq`.
    pub(crate) fn expire(batch: &mut Batch, account: &Arc<AccountSessions>, hash: &str, seq: u64) {
        let mut offline = Offline::new(batch, account, hash, Duty::Expire(seq));
        if account.directory.claim_if_free(hash, &offline.stored.requests.mailbox) {
            offline.saved_state.in_flight = account.directory.take_saved_state(hash);
            offline.stored.load_record();
            Self::start(batch, offline);
        }
    }

    /// Looks for sessions up to the sequence `last` whose removal an earlier start has not finished.
    pub(crate) fn survey(batch: &mut Batch, account: &Arc<AccountSessions>, last: u64) {
        let mut offline = Offline::new(batch, account, "", Duty::Survey(last));
        offline.stored.load_next_record(1);
        Self::start(batch, offline);
    }
}

impl Owner for OfflineSession {
    fn run(&self, batch: &mut Batch) {
        let mut state = self.0.lock();
        let Some(Offline { stored, mut saved_state, .. }) = state.take_if(|offline| offline.advance(batch)) else {
            return;
        };
        let Requests { account, mailbox } = &stored.requests;
        saved_state.expiry = saved_state.expiry.map(|(at, _)| (at, stored.seq));
        account.directory.release(batch, &stored.hash, mailbox, saved_state);
        account.offline.lock().remove(&mailbox.id);
    }
}

impl Offline {
    fn new(batch: &mut Batch, account: &Arc<AccountSessions>, hash: &str, duty: Duty) -> Self {
        let stored = StoredSession::new(Requests::new(batch, Arc::clone(account), Reader::Unknown), hash.to_owned());
        let publications = Publications::new(Version::V3, "");
        Self { stored, publications, will: None, duty, saved_state: SavedSessionState::default() }
    }

    /// Does what is due; `true` if nothing is left.
    fn advance(&mut self, batch: &mut Batch) -> bool {
        for mail in self.stored.requests.mailbox.take() {
            let failure = self.handle_mail(batch, mail);
            self.report(failure);
        }
        let now = batch.now.mono;
        let overdue = [self.stored.check_deadline(now), self.publications.check_deadline(now, &self.stored.requests)];
        overdue.into_iter().for_each(|result| self.report(result.err()));
        if let Some((_, will)) = self.will.take_if(|(at, _)| *at <= now) {
            self.publish_will(batch, *will);
        }
        self.publications.write_receipts(&mut Vec::new(), |_| {});
        if self.stored.is_idle() && self.publications.is_empty() {
            match std::mem::replace(&mut self.duty, Duty::None) {
                // While the will waits, only the memory that it has reserved may stay.
                Duty::None => {
                    self.stored.record = Record::default();
                    self.publications.unreleased.clear();
                }
                Duty::Close { is_changed } => self.close(batch, is_changed),
                Duty::Expire(seq) => self.expire(seq),
                Duty::Survey(last) => self.survey(batch, last),
            }
        }
        self.stored.advance(batch);
        self.stored.is_idle() && self.publications.is_empty() && self.will.is_none()
    }

    fn handle_mail(&mut self, batch: &mut Batch, mail: Mail) -> Option<Failure> {
        match mail {
            Mail::Response(response) if response.tag.0 == Purpose::Step => {
                return self.stored.handle_response(&response).err();
            }
            Mail::Response(response) => {
                return Some(self.publications.handle_response(batch, &self.stored.requests, &response)?.failure);
            }
            Mail::TakenOver { is_clean } => self.end_will_delay(is_clean, batch.now.mono),
            Mail::StoredElsewhere(seq) if seq > self.stored.seq => {
                self.end_will_delay(false, batch.now.mono);
                (self.duty, self.saved_state) = (Duty::None, SavedSessionState::default());
            }
            Mail::Settled(subject) => self.stored.requests.acknowledge(batch, &subject, None, b""),
            Mail::StoredElsewhere(_) | Mail::Granted | Mail::Held | Mail::Release(_) => {}
        }
        None
    }

    /// A client that returns to its session cancels a delayed will; one that discards the session causes it.
    pub(crate) fn end_will_delay(&mut self, is_clean: bool, now: Moment) {
        self.will = self.will.take().filter(|(at, _)| is_clean || *at <= now).map(|(_, will)| (now, will));
    }

    fn report(&self, failure: Option<Failure>) {
        if let Some(failure) = failure {
            let account = &self.stored.requests.account;
            account
                .server
                .report(format!("MQTT session {} in account {}: {failure}", self.stored.hash, account.state.name));
        }
    }

    fn publish_will(&mut self, batch: &mut Batch, mut will: Will) {
        properties::add_expiry(&mut will.lines, will.expiry_seconds, batch.now.wall);
        let Will { subject, qos, is_retained, lines, payload, .. } = &will;
        let message = Publication { subject, qos: *qos, is_retained: *is_retained, lines, payload };
        if !self.stored.requests.account.cannot_store(subject) {
            self.publications.store(batch, &self.stored, &message, Receipt::None, None);
        }
        self.stored.requests.announce(batch, subject, |out| message.write_live(out), payload);
    }

    fn close(&mut self, batch: &Batch, is_changed: bool) {
        let mut record = self.stored.record.clone();
        if record.is_clean {
            self.saved_state.in_flight = None;
            if !self.publications.unreleased.is_empty() {
                self.stored.purge_unreleased();
            }
            return self.stored.delete();
        }
        let expiry = record.expiry_seconds.map(|seconds| Duration::from_secs(seconds.into()));
        record.set_expires_at(expiry.map(|expiry| batch.now.wall + expiry));
        self.saved_state.expiry = expiry.map(|expiry| (batch.now.mono + expiry, 0));
        if is_changed || expiry.is_some() {
            self.stored.replace(record);
        }
    }

    fn expire(&mut self, seq: u64) {
        let message = self.stored.take_findings().message.filter(|message| message.seq == seq);
        if let Some(record) = message.and_then(|message| Record::read(&message.data).ok()) {
            (self.stored.record, self.stored.seq, self.saved_state.in_flight) = (record, seq, None);
            self.stored.purge_unreleased();
            self.stored.delete();
        }
    }

    fn survey(&mut self, batch: &Batch, last: u64) {
        let Some(message) = self.stored.take_findings().message.filter(|message| message.seq <= last) else { return };
        let account = &self.stored.requests.account;
        if let Ok(record) = Record::read(&message.data)
            && let Some(left) = time_left(&record, account, batch.now.wall)
            && let Some(hash) = message.subject.strip_prefix(&account.record_prefix)
        {
            account.directory.note_expiry(hash, (batch.now.mono + left, message.seq));
        }
        self.stored.load_next_record(message.seq + 1);
        self.duty = Duty::Survey(last);
    }
}

/// How long a stored session has left; `None` if it has no limit, or its client may be connected to another server.
fn time_left(record: &Record, account: &AccountSessions, now: Timestamp) -> Option<Duration> {
    if let Some(at) = record.expires_at() {
        return Some(at.since(now));
    }
    let options = account.server.options();
    let ports = [&options.cluster.listen, &options.gateway.listen, &options.leafnodes.listen];
    let is_alone = ports.iter().all(|listen| listen.port.is_none()) && options.leafnodes.remotes.is_empty();
    let seconds = if record.is_clean { 0 } else { record.expiry_seconds? };
    (is_alone || record.origin == account.server.hash).then(|| Duration::from_secs(seconds.into()))
}
