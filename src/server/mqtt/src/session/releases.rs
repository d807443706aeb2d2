//! [`Releases`]: the PUBRELs for a subscriber, which it receives in the order of its PUBRECs.
//!
//! A PUBREL is stored, comes back from its consumer, and waits until the acknowledgement of its message is durable: after the
//! PUBREL, the client would take a repetition for a new message. Each of these steps can be lost with a leader.

use std::collections::VecDeque;
use std::time::Duration;

use clock::Moment;
use jetstream_api::headers::MSG_ID;
use server_core::Batch;

use crate::election::Leaders;
use crate::names::{RELEASES, header};
use crate::outgoing::Outgoing;
use crate::properties::{FIRST_LINE, LINE_END, add};
use crate::requests::{Error, Purpose, Request, Response};
use crate::stored::{Failure, StoredSession};

/// How often the waiting PUBRELs are looked at.
const CHECK_PAUSE: Duration = Duration::from_millis(500);

/// For how long an acknowledgement is repeated if it can be lost.
const CONFIRM_WAIT: Duration = Duration::from_secs(15);

/// How far a PUBREL is on its way to the client.
///
/// | From | Event | To |
/// |---|---|---|
/// | none | the first PUBREC for a message arrives | `Storing` |
/// | none, `Storing` | the consumer delivers the PUBREL | `Confirming` |
/// | `Confirming` | the acknowledgement of the message is confirmed, or the wait for that ends | `Ready` |
/// | `Ready` | all earlier PUBRELs have left the queue | none; the session sends it |
/// | `Storing` | storing fails, or the PUBREL does not come back in time | none; the connection ends |
///
/// A PUBREL skips `Confirming` if its session is clean or it has no message to acknowledge, as for a retained one.
#[derive(Debug)]
enum Stage {
    /// It has not come back. The request is kept until its response, if it can be lost.
    Storing(Option<Request>),
    Confirming,
    Ready,
}

#[derive(Debug)]
struct Waiting {
    id: u16,
    stage: Stage,
    since: Moment,
}

#[derive(Debug, Default)]
pub(super) struct Releases {
    waiting: VecDeque<Waiting>,
    check_at: Option<Moment>,
    leaders: Leaders,
    /// The PUBRELs that were stored, for their message IDs.
    count: u64,
}

fn failure(source: Error) -> Failure {
    Failure { action: "store a PUBREL".to_owned(), source }
}

impl Releases {
    pub(super) fn deadline(&self) -> Option<Moment> {
        self.check_at
    }

    /// The next PUBREL that the client may receive.
    #[inline]
    pub(super) fn pop_ready(&mut self) -> Option<u16> {
        self.waiting.pop_front_if(|waiting| matches!(waiting.stage, Stage::Ready)).map(|waiting| waiting.id)
    }

    fn push(&mut self, id: u16, stage: Stage, now: Moment) {
        self.waiting.push_back(Waiting { id, stage, since: now });
        self.check_at.get_or_insert(now + CHECK_PAUSE);
    }

    fn find(&mut self, id: u64) -> Option<&mut Waiting> {
        self.waiting.iter_mut().find(|waiting| u64::from(waiting.id) == id && !matches!(waiting.stage, Stage::Ready))
    }

    /// Stores a PUBREL, with the acknowledgement subject of its message if it has one.
    pub(super) fn store(&mut self, batch: &mut Batch, session: &StoredSession, id: u16, ack: &[u8]) {
        let requests = &session.requests;
        if self.waiting.is_empty() {
            self.leaders.note(&requests.account);
        }
        self.count += 1;
        let headers = |out: &mut Vec<u8>| {
            out.extend_from_slice(FIRST_LINE);
            add(out, header::RELEASE, itoa::Buffer::new().format(id).as_bytes());
            if !ack.is_empty() {
                add(out, header::ACK, ack);
            }
            if requests.account.may_lose_requests {
                add(out, MSG_ID, format!("{:x}-{}", requests.mailbox.id, self.count).as_bytes());
            }
            out.extend_from_slice(LINE_END);
        };
        let subject = [RELEASES.as_bytes(), session.hash.as_bytes()];
        let tag = Purpose::Release.tag(id.into());
        let request = requests.send_repeatable(batch, subject, Some(("MS", tag)), headers, b"");
        self.push(id, Stage::Storing(request), batch.now.mono);
    }

    /// Takes the response to storing a PUBREL.
    pub(super) fn handle_stored(&mut self, response: &Response, session: &StoredSession) -> Result<(), Failure> {
        if session.requests.account.may_lose_requests && response.is_temporary_error() {
            return Ok(());
        }
        response.check().map_err(failure)?;
        if session.requests.account.may_lose_requests
            && let Some(Waiting { stage: Stage::Storing(request), .. }) = self.find(response.tag.number)
        {
            *request = None;
        }
        Ok(())
    }

    /// Acknowledges the message of a PUBREL that its consumer has delivered.
    pub(super) fn handle_delivered(
        &mut self,
        batch: &mut Batch,
        session: &StoredSession,
        outgoing: &Outgoing,
        id: u16,
    ) {
        let message = outgoing.lock().in_flight.released_message(id);
        let now = batch.now.mono;
        let waits = message.is_some() && !session.record.is_clean;
        if let Some(subject) = message {
            session.requests.acknowledge(batch, &subject, waits.then_some(Purpose::Confirmation.tag(id.into())), b"");
        }
        let stage = if waits { Stage::Confirming } else { Stage::Ready };
        match self.find(id.into()) {
            Some(Waiting { stage: Stage::Confirming, .. }) if waits => {}
            Some(waiting) => {
                waiting.stage = stage;
                waiting.since = now;
            }
            None => {
                if !self.waiting.iter().any(|waiting| waiting.id == id) {
                    self.push(id, stage, now);
                }
            }
        }
    }

    /// Takes the response to the acknowledgement of a message.
    pub(super) fn handle_confirmed(&mut self, response: &Response, session: &StoredSession) {
        // "No responders" during an election confirms nothing.
        if (response.status().is_none() || !session.requests.account.may_lose_requests)
            && let Some(waiting) =
                self.find(response.tag.number).filter(|waiting| matches!(waiting.stage, Stage::Confirming))
        {
            waiting.stage = Stage::Ready;
        }
    }

    /// Repeats what may have been lost, and fails if a PUBREL has not come back in time.
    pub(super) fn check_deadline(
        &mut self,
        batch: &mut Batch,
        session: &StoredSession,
        outgoing: &Outgoing,
    ) -> Result<(), Failure> {
        let requests = &session.requests;
        let now = batch.now.mono;
        if self.check_at.take_if(|at| *at <= now).is_none() {
            return Ok(());
        }
        if self.waiting.is_empty() {
            self.waiting = VecDeque::new();
            return Ok(());
        }
        self.check_at = Some(now + CHECK_PAUSE);
        let may_be_lost = requests.account.may_lose_requests;
        let timeout = requests.account.server.timeout;
        let has_new_leader = may_be_lost && self.leaders.have_changed(&requests.account);
        let mut redelivers = false;
        for waiting in &mut self.waiting {
            let waited = now.since(waiting.since);
            match &waiting.stage {
                Stage::Storing(_) if waited >= timeout => return Err(failure(Error::Timeout)),
                Stage::Storing(request) if has_new_leader || (may_be_lost && waited >= timeout / 2) => match request {
                    Some(request) => requests.repeat(batch, request),
                    None => redelivers = true,
                },
                // A consumer does not respond if it has forgotten the delivery in a kill, and has not repeated it yet.
                Stage::Confirming if waited >= if may_be_lost { CONFIRM_WAIT } else { timeout } => {
                    waiting.stage = Stage::Ready;
                }
                Stage::Confirming if may_be_lost && waited >= CHECK_PAUSE => {
                    let message = outgoing.lock().in_flight.released_message(waiting.id);
                    let tag = Purpose::Confirmation.tag(waiting.id.into());
                    if let Some(subject) = &message {
                        requests.acknowledge(batch, subject, Some(tag), b"");
                    }
                }
                Stage::Storing(_) | Stage::Confirming | Stage::Ready => {}
            }
        }
        if redelivers {
            session.redeliver_releases(batch);
        }
        Ok(())
    }
}
