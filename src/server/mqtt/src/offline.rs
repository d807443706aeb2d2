//! Sessions without a connection: what is left to do after one has ended, and the removal of expired ones.
//!
//! The thread that delivers a response runs such a session. Its deadlines are checked once a second.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use account::{DenyReason, Grant, Renewal};
use clock::{Moment, Timestamp};
use parking_lot::Mutex;
use server_core::{Batch, Owner};

use crate::account_sessions::AccountSessions;
use crate::codec::{Qos, Version};
use crate::directory::{ANY_SEQUENCE, SavedSessionState};
use crate::mailbox::{Mail, Reader};
use crate::offline_memory::{Kept, Reservation};
use crate::properties;
use crate::publication::Publication;
use crate::requests::{Error, NAK, Purpose, Requests};
use crate::stored::publications::{Publications, Receipt};
use crate::stored::record::Record;
use crate::stored::will::StoredWill;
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
    /// The login of its client, if it can outlive the connection. After a restart, only the user's name is known.
    pub(crate) grant: Option<Box<Grant>>,
}

/// About what a session without a connection takes beside its will and its client ID.
const SESSION_BYTES: usize = 1024;

impl Will {
    /// About how much memory stays while it waits.
    pub(crate) fn len_bytes(&self, client_id: &str) -> usize {
        SESSION_BYTES + client_id.len() + self.subject.capacity() + self.lines.capacity() + self.payload.capacity()
    }

    /// Whether its user still exists and may publish it. A JWT that has only expired meanwhile withdraws nothing.
    fn is_permitted(&self, account: &AccountSessions, user: &str, now: Timestamp) -> bool {
        let view = account.server.published.view();
        let Some(grant) = &self.grant else {
            return self.reservation.is_none() || view.authenticator.may_still_publish(user, &self.subject);
        };
        match view.authenticator.renew_jwt(grant, now).unwrap_or_else(|| view.authenticator.renew(grant)) {
            Renewal::Stays(grant) => grant.permissions.client_may_publish(&self.subject),
            Renewal::Denied(reason) => reason == DenyReason::UserExpired,
            Renewal::Moved => false,
        }
    }

    fn message(&self) -> Publication<'_> {
        let Self { subject, qos, is_retained, lines, payload, .. } = self;
        Publication { subject, qos: *qos, is_retained: *is_retained, lines, payload }
    }
}

/// For how many times `ack_wait` an offline session keeps its claims. They count towards `max_ack_pending` of their group, so
/// members that never return would stop it.
const CLAIM_ACK_WAITS: u32 = 10;

/// The deliveries of shared subscriptions that an offline session keeps from the other members.
#[derive(Debug)]
pub(crate) struct Claims {
    subjects: Vec<Box<[u8]>>,
    renew_at: Moment,
    until: Moment,
    /// Whether the session ends then, and its messages with it.
    ends_session: bool,
}

impl Claims {
    /// The claims with these acknowledgement subjects, of a session that ends after `lifetime`.
    pub(crate) fn new(subjects: Vec<Box<[u8]>>, lifetime: Duration, ack_wait: Duration, now: Moment) -> Option<Self> {
        let longest = ack_wait.saturating_mul(CLAIM_ACK_WAITS);
        let until = now + lifetime.min(longest);
        (!subjects.is_empty()).then_some(Self { subjects, renew_at: now, until, ends_session: lifetime <= longest })
    }

    /// Does what is due; `true` if they have ended.
    fn advance(&mut self, batch: &mut Batch, requests: &Requests) -> bool {
        let now = batch.now.mono;
        if self.until <= now && self.ends_session {
            for subject in &self.subjects {
                requests.acknowledge(batch, subject, None, b"");
            }
        } else if self.renew_at <= now {
            requests.renew_claims(batch, &self.subjects);
            self.renew_at = now + requests.account.server.claim_pause();
        }
        self.until <= now
    }
}

/// The check before a will that its client has not connected to another server, which this one may have missed.
///
/// | From | Event | To |
/// |---|---|---|
/// | `Due` | the will is due, and earlier requests have ended | `Running` |
/// | `Running` | the check ends | `Running`; the will is published unless another server has the session |
///
/// `None` never changes: the will is published without a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HolderCheck {
    None,
    Due,
    Running,
}

/// What happens to the stored session when its requests have ended.
///
/// | From | Event | To |
/// |---|---|---|
/// | `None` | a login saves its record | `Close` |
/// | `Close` | the login starts over, or another server has the session | `None` |
/// | `Expire` | the record is unchanged | `Delete` |
/// | `Close`, `Expire`, `Delete`, `Restore` | an offline session performs it | `None` |
/// | `StartSurvey` | a record exists, and no login has started a survey | `SurveyWills` |
/// | `SurveyWills` | no will is left to load | `Survey` |
/// | `Survey` | no record is left to load | `None` |
///
/// `Expire`, `Restore`, `StartSurvey` and `SurveyWills` are the first duties of sessions that start without a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Duty {
    None,
    /// Delete it, or note when it expires; its expiry interval may have changed.
    Close {
        is_changed: bool,
    },
    /// Delete it if the loaded record still has this sequence.
    Expire(u64),
    /// Delete it if its log could be loaded.
    Delete,
    /// Keep the will of an earlier start if the loaded record still has this sequence.
    Restore(u64),
    /// Survey the records up to the loaded one.
    StartSurvey,
    /// Restore the loaded will, and load the next one. Then survey the records up to this sequence.
    SurveyWills(u64),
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
    pub(crate) is_will_stored: bool,
    /// Whether a connection waits for the client ID.
    pub(crate) is_awaited: bool,
    pub(crate) claims: Option<Claims>,
    pub(crate) holder_check: HolderCheck,
    pub(crate) duty: Duty,
    pub(crate) saved_state: SavedSessionState,
}

impl OfflineSession {
    /// Runs a session until it has nothing left to do, then releases its client ID.
    pub(crate) fn start(batch: &mut Batch, offline: Offline) {
        let requests = &offline.stored.requests;
        let account = Arc::clone(&requests.account);
        let mailbox = Arc::clone(&requests.mailbox);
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

    /// Continues the delay of a will that an earlier start has stored, unless its client is here again.
    fn restore(batch: &mut Batch, account: &Arc<AccountSessions>, hash: &str, stored: &StoredWill<'_>) {
        let Publication { subject, qos, is_retained, lines, payload } = stored.message;
        let mut will = Box::new(Will {
            subject: subject.to_vec(),
            qos,
            is_retained,
            lines: lines.to_vec(),
            expiry_seconds: stored.expiry_seconds,
            delay: stored.due.since(batch.now.wall).min(Duration::from_secs(u32::MAX.into())),
            payload: payload.to_vec(),
            reservation: None,
            grant: None,
        });
        will.reservation = Reservation::new(account, Kept::DelayedWill, will.len_bytes(""));
        let mut offline = Offline::new(batch, account, hash, Duty::Restore(stored.record_seq));
        if will.reservation.is_some() && account.directory.claim_if_free(hash, &offline.stored.requests.mailbox) {
            offline.publications = Publications::new(Version::V5, stored.user);
            offline.will = Some((batch.now.mono + will.delay, will));
            offline.is_will_stored = true;
            offline.holder_check = if account.may_lose_requests { HolderCheck::Due } else { HolderCheck::None };
            offline.stored.load_record();
            Self::start(batch, offline);
        }
    }

    /// Looks for the wills of an earlier start, and for sessions up to the sequence `last` whose removal it has not finished.
    pub(crate) fn survey(batch: &mut Batch, account: &Arc<AccountSessions>, last: u64) {
        let mut offline = Offline::new(batch, account, "", Duty::SurveyWills(last));
        offline.stored.load_next_will(1);
        Self::start(batch, offline);
    }

    /// The same without a login: after a restart, the clients of this server may all have moved to others.
    pub(crate) fn survey_unasked(batch: &mut Batch, account: &Arc<AccountSessions>) {
        let mut offline = Offline::new(batch, account, "", Duty::StartSurvey);
        offline.stored.load_last_record();
        Self::start(batch, offline);
    }
}

/// What a session without a connection still has to store, from the least to the most important.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unstored {
    /// Nothing, or it only reads.
    Nothing,
    /// Changes of its record or its consumers. The next start or login completes them.
    State,
    /// Its will, or messages of its client.
    Messages,
}

impl OfflineSession {
    pub(crate) fn unstored(&self) -> Unstored {
        let state = self.0.lock();
        let Some(offline) = state.as_ref() else { return Unstored::Nothing };
        let has_will = offline.will.is_some() && !(offline.is_will_stored && offline.stored.is_idle());
        match offline.duty {
            Duty::Restore(_) | Duty::StartSurvey | Duty::SurveyWills(_) | Duty::Survey(_) => Unstored::Nothing,
            Duty::None | Duty::Close { .. } if has_will || !offline.publications.is_empty() => Unstored::Messages,
            Duty::None if offline.stored.is_idle() => Unstored::Nothing,
            Duty::None | Duty::Close { .. } | Duty::Expire(_) | Duty::Delete => Unstored::State,
        }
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
        Self {
            stored,
            publications,
            will: None,
            is_will_stored: false,
            is_awaited: false,
            claims: None,
            holder_check: HolderCheck::None,
            duty,
            saved_state: SavedSessionState::default(),
        }
    }

    /// Does what is due; `true` if nothing is left.
    fn advance(&mut self, batch: &mut Batch) -> bool {
        for mail in self.stored.requests.take_mail() {
            let failure = self.handle_mail(batch, mail);
            self.report(failure);
        }
        let now = batch.now.mono;
        let overdue = [self.stored.check_deadline(now), self.publications.check_deadline(batch, &self.stored.requests)];
        for result in overdue {
            self.report(result.err());
        }
        if self.stored.is_superseded() {
            self.hand_over_claims(batch);
            // The new connection may have published already, and the will must not follow that.
            self.will = None;
            self.duty = Duty::None;
            self.saved_state = SavedSessionState::default();
            self.publications.end_repeats();
            self.stored.abandon();
        }
        self.claims.take_if(|claims| claims.advance(batch, &self.stored.requests));
        while let Some(message) = self.publications.resumed.pop_due() {
            let message @ Publication { subject, payload, .. } = message.publication();
            self.stored.requests.announce(batch, subject, |out| message.write_live(out), payload);
        }
        // The will is the last message of its client.
        let may_publish_will = !matches!(self.duty, Duty::Restore(_)) && self.publications.resumed.is_empty();
        if may_publish_will && (self.holder_check == HolderCheck::None || self.stored.is_idle()) {
            if self.holder_check == HolderCheck::Due && self.will.as_ref().is_some_and(|(at, _)| *at <= now) {
                self.holder_check = HolderCheck::Running;
                self.stored.check_holder();
            } else if let Some((_, will)) = self.will.take_if(|(at, _)| *at <= now) {
                self.publish_will(batch, *will);
            }
        }
        self.publications.advance_copies(batch, &self.stored.requests);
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
                Duty::Delete => self.delete(),
                Duty::Restore(seq) => self.restore(batch, seq),
                Duty::StartSurvey => self.start_survey(),
                Duty::SurveyWills(last) => self.survey_wills(batch, last),
                Duty::Survey(last) => self.survey(batch, last),
            }
            if self.stored.is_idle() {
                self.store_will(batch);
            } else if self.is_awaited {
                self.stored.defer_deletions(batch);
            }
        }
        self.stored.advance(batch);
        self.stored.is_idle() && self.publications.is_empty() && self.will.is_none() && self.claims.is_none()
    }

    /// Ends the claims here. Without a known successor, the consumers give the messages to other members after `ack_wait`.
    fn hand_over_claims(&mut self, batch: &mut Batch) {
        if self.claims.take().is_some()
            && let Some((in_flight, successor)) =
                self.saved_state.in_flight.as_ref().zip(self.stored.successor.as_ref())
        {
            for (id, ack) in in_flight.claims() {
                self.stored.requests.hand_over_claim(batch, successor, id, ack);
            }
        }
    }

    fn handle_mail(&mut self, batch: &mut Batch, mail: Mail) -> Option<Failure> {
        match mail {
            Mail::Response(response) if response.tag.purpose == Purpose::Step => {
                let failure = self.stored.handle_response(&response, batch.now.mono).err();
                return failure.filter(|failure| !matches!(failure.source, Error::Conflict));
            }
            Mail::Response(response) if response.tag.purpose == Purpose::Claim => {}
            Mail::Response(response) => {
                return Some(self.publications.handle_response(batch, &self.stored.requests, &response)?.failure);
            }
            Mail::TakenOver { is_clean } => self.handle_takeover(batch, is_clean),
            Mail::StoredElsewhere(seq, successor) => self.stored.record_stored_elsewhere(seq, successor),
            Mail::Settled(subject) => self.stored.requests.acknowledge(batch, &subject, None, b""),
            Mail::Returned(subject) => self.stored.requests.acknowledge(batch, &subject, None, NAK),
            Mail::Granted | Mail::Held | Mail::Copied | Mail::Release(_) => {}
        }
        None
    }

    /// A client that returns to its session cancels a delayed will, and takes the claims over. One that discards the session
    /// causes the will.
    pub(crate) fn handle_takeover(&mut self, batch: &mut Batch, is_clean: bool) {
        let now = batch.now.mono;
        self.is_awaited = true;
        self.stored.defer_deletions(batch);
        if let Some(claims) = &mut self.claims {
            claims.ends_session = is_clean || (claims.ends_session && claims.until <= now);
            claims.until = now;
        }
        self.will = self.will.take().filter(|(at, _)| is_clean || *at <= now).map(|(_, will)| (now, will));
    }

    fn report(&self, failure: Option<Failure>) {
        // The streams that were seen may be those of another domain. Otherwise, the first login starts the survey.
        if let Some(failure) = failure.filter(|_| self.duty != Duty::StartSurvey) {
            let account = &self.stored.requests.account;
            account
                .server
                .report(format!("MQTT session {} in account {}: {failure}", self.stored.hash, account.state.name));
        }
    }

    fn publish_will(&mut self, batch: &mut Batch, mut will: Will) {
        if !will.is_permitted(&self.stored.requests.account, self.publications.user(), batch.now.wall) {
            return;
        }
        properties::add_expiry(&mut will.lines, will.expiry_seconds, batch.now.wall);
        if !self.stored.requests.account.cannot_store(&will.subject) {
            let line = self.publications.store(batch, &self.stored, &will.message(), Receipt::None, None);
            will.lines.extend(line);
        }
        let message @ Publication { subject, payload, .. } = will.message();
        self.stored.requests.announce(batch, subject, |out| message.write_live(out), payload);
    }

    /// Stores a will that waits, and removes one that has ended. The record must have its final sequence.
    fn store_will(&mut self, batch: &Batch) {
        let account = &self.stored.requests.account;
        let now = batch.now;
        match &self.will {
            Some((at, will)) if !self.is_will_stored && *at > now.mono && !account.cannot_store(&will.subject) => {
                let due = now.wall + at.since(now.mono);
                let user = self.publications.user();
                let message = will.message();
                self.stored.replace_will(Some(&StoredWill {
                    message,
                    record_seq: self.stored.seq,
                    due,
                    expiry_seconds: will.expiry_seconds,
                    user,
                }));
                self.is_will_stored = true;
            }
            None if self.is_will_stored => {
                self.stored.replace_will(None);
                self.is_will_stored = false;
            }
            Some(_) | None => {}
        }
    }

    fn restore(&mut self, batch: &Batch, seq: u64) {
        let message = self.stored.take_findings().message.filter(|message| message.seq == seq);
        let Some(record) = message.and_then(|message| Record::read(&message.data).ok()) else {
            self.will = None;
            return;
        };
        self.stored.seq = seq;
        let left = time_left(&record, &self.stored.requests.account, batch.now.wall);
        self.saved_state.expiry = left.map(|left| (batch.now.mono + left, seq));
    }

    fn start_survey(&mut self) {
        if let Some(last) = self.stored.take_findings().message
            && !self.stored.requests.account.is_surveyed.swap(true, Ordering::Relaxed)
        {
            self.stored.load_next_will(1);
            self.duty = Duty::SurveyWills(last.seq);
        }
    }

    fn survey_wills(&mut self, batch: &mut Batch, last: u64) {
        let Some(message) = self.stored.take_findings().message else {
            self.duty = Duty::Survey(last);
            return self.stored.load_next_record(1);
        };
        if let Some((hash, will)) = StoredWill::read(&message) {
            OfflineSession::restore(batch, &self.stored.requests.account, hash, &will);
        }
        self.stored.load_next_will(message.seq + 1);
        self.duty = Duty::SurveyWills(last);
    }

    fn close(&mut self, batch: &Batch, is_changed: bool) {
        if self.stored.record.is_clean {
            self.saved_state.in_flight = None;
            if !self.publications.unreleased.is_empty() {
                self.stored.purge_unreleased();
            }
            return self.stored.delete();
        }
        let record = &mut self.stored.record;
        let expiry = record.expiry_seconds.map(|seconds| Duration::from_secs(seconds.into()));
        record.set_expires_at(expiry.map(|expiry| batch.now.wall + expiry));
        self.saved_state.expiry = expiry.map(|expiry| (batch.now.mono + expiry, 0));
        if is_changed || expiry.is_some() || self.stored.log.has_changes() {
            self.stored.save_all();
        }
    }

    fn expire(&mut self, seq: u64) {
        let message = self.stored.take_findings().message.filter(|message| seq == message.seq || seq == ANY_SEQUENCE);
        if let Some(message) = message
            && let Ok(record) = Record::read(&message.data)
        {
            self.stored.record = record;
            self.stored.seq = message.seq;
            self.saved_state.in_flight = None;
            self.stored.load_log(message.data.len());
            self.duty = Duty::Delete;
            if self.stored.is_idle() {
                self.delete();
            }
        }
    }

    fn delete(&mut self) {
        self.duty = Duty::None;
        if self.stored.log.is_loaded() {
            self.stored.purge_unreleased();
            self.stored.delete();
        }
    }

    fn survey(&mut self, batch: &Batch, last: u64) {
        let Some(message) = self.stored.take_findings().message.filter(|message| message.seq <= last) else { return };
        let account = &self.stored.requests.account;
        if let Ok(record) = Record::read(&message.data)
            && let Some(left) = time_left(&record, account, batch.now.wall)
            && let Some(hash) = message.subject.strip_prefix(&account.location.record_prefix)
        {
            account.directory.record_expiry(hash, (batch.now.mono + left, message.seq));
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
