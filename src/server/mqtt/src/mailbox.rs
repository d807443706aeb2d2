//! What other threads have for a session: responses of JetStream, and news about its client ID and its deliveries.

use std::sync::Weak;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use server_core::{Batch, Connection, Owner};

use crate::requests::{RemoteMailbox, Response};

/// Mail that may wait; more is dropped and logged, and requests time out or messages are delivered again.
///
/// A session causes less, since its requests and its unacknowledged deliveries are limited. So the sender does not wait: it is
/// a stream that all sessions of the account need.
const WAITING_MAX: usize = 1 << 17;
const WAITING_BYTES_MAX: usize = 128 << 20;

#[derive(Debug)]
pub(crate) enum Mail {
    Response(Response),
    /// The session holds its client ID now.
    Granted,
    /// Another connection wants the client ID, and says whether it discards the session.
    TakenOver {
        is_clean: bool,
    },
    /// Another server has stored a record of the session under this sequence, for the session with this mailbox.
    StoredElsewhere(u64, Option<RemoteMailbox>),
    /// The delivery with this acknowledgement subject needs no acknowledgement from the client.
    Settled(Box<[u8]>),
    /// The delivery with this acknowledgement subject is for another member of its group.
    Returned(Box<[u8]>),
    /// A delivery has begun to wait, or is missing.
    Held,
    /// The PUBREL with this packet ID is stored.
    Release(u16),
    /// An importing account has responded to a copy, in a mailbox of its own.
    Copied,
}

/// Who takes the mail.
#[derive(Debug)]
pub(crate) enum Reader {
    Connection(Weak<Connection>),
    /// A session without a connection, which the sender of the mail runs.
    Offline(Weak<dyn Owner>),
    /// The session with this mailbox, which stores copies in another account.
    Session(Weak<Mailbox>),
    Unknown,
}

#[derive(Debug)]
pub(crate) struct Mailbox {
    /// Random, so that no response finds the session of a later start.
    pub(crate) id: u64,
    state: Mutex<State>,
    dropped: AtomicU64,
}

#[derive(Debug)]
struct State {
    waiting: Vec<Mail>,
    waiting_bytes: usize,
    reader: Reader,
}

impl Mailbox {
    pub(crate) fn new(id: u64, reader: Reader) -> Self {
        let state = Mutex::new(State { waiting: Vec::new(), waiting_bytes: 0, reader });
        Self { id, state, dropped: AtomicU64::new(0) }
    }

    pub(crate) fn post(&self, batch: &mut Batch, mail: Mail) {
        let mut state = self.state.lock();
        let is_full = state.waiting.len() >= WAITING_MAX || state.waiting_bytes >= WAITING_BYTES_MAX;
        if is_full && !matches!(mail, Mail::Granted | Mail::TakenOver { .. }) {
            self.dropped.fetch_add(1, Ordering::Relaxed);
            return;
        }
        if let Mail::Response(response) = &mail {
            state.waiting_bytes += response.headers.len() + response.payload.len();
        }
        state.waiting.push(mail);
        if state.waiting.len() > 1 {
            return;
        }
        match &state.reader {
            Reader::Connection(connection) => {
                let connection = connection.upgrade();
                drop(state);
                connection.inspect(|connection| connection.outbound.wake());
            }
            Reader::Offline(owner) => {
                if let Some(owner) = owner.upgrade() {
                    batch.touch_owner(owner);
                }
            }
            Reader::Session(mailbox) => {
                let mailbox = mailbox.upgrade();
                drop(state);
                mailbox.inspect(|mailbox| mailbox.post(batch, Mail::Copied));
            }
            Reader::Unknown => {}
        }
    }

    pub(crate) fn take(&self) -> Vec<Mail> {
        let mut state = self.state.lock();
        state.waiting_bytes = 0;
        std::mem::take(&mut state.waiting)
    }

    /// Returns how much mail was dropped since the last call.
    pub(crate) fn take_dropped(&self) -> u64 {
        self.dropped.swap(0, Ordering::Relaxed)
    }

    /// The new reader has to take what waits already.
    pub(crate) fn set_reader(&self, reader: Reader) {
        self.state.lock().reader = reader;
    }

    pub(crate) fn is_connected(&self) -> bool {
        matches!(self.state.lock().reader, Reader::Connection(_))
    }
}

#[cfg(test)]
mod tests {
    use clock::Rng;

    use super::*;

    #[test]
    fn mail_is_either_kept_or_counted_once() {
        let mailbox = Mailbox::new(1, Reader::Unknown);
        let mut batch = Batch::new(0, Rng::seeded(1));
        for _ in 0..WAITING_MAX + 3 {
            mailbox.post(&mut batch, Mail::Held);
        }
        mailbox.post(&mut batch, Mail::Granted);
        assert_eq!((mailbox.take().len(), mailbox.take_dropped()), (WAITING_MAX + 1, 3));
        mailbox.post(&mut batch, Mail::Held);
        assert_eq!((mailbox.take().len(), mailbox.take_dropped()), (1, 0));
    }
}
