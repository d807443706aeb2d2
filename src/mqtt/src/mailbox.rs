//! What other threads have for a session: responses of JetStream, and news about its client ID and its deliveries.

use std::sync::Weak;

use parking_lot::Mutex;
use server_core::{Batch, Connection, Owner};

use crate::requests::{RemoteMailbox, Response};

/// Mail that may wait; more is dropped, and requests time out or messages are delivered again. A session causes less.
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
}

#[derive(Debug)]
struct State {
    waiting: Vec<Mail>,
    waiting_bytes: usize,
    reader: Reader,
}

impl Mailbox {
    pub(crate) fn new(id: u64, reader: Reader) -> Self {
        Self { id, state: Mutex::new(State { waiting: Vec::new(), waiting_bytes: 0, reader }) }
    }

    pub(crate) fn post(&self, batch: &mut Batch, mail: Mail) {
        let mut state = self.state.lock();
        let is_full = state.waiting.len() >= WAITING_MAX || state.waiting_bytes >= WAITING_BYTES_MAX;
        if is_full && !matches!(mail, Mail::Granted | Mail::TakenOver { .. }) {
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

    /// The new reader has to take what waits already.
    pub(crate) fn set_reader(&self, reader: Reader) {
        self.state.lock().reader = reader;
    }

    pub(crate) fn is_connected(&self) -> bool {
        matches!(self.state.lock().reader, Reader::Connection(_))
    }
}
