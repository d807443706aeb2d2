//! Mirrors: every message of one other stream under the same sequence, at the same time. What is missing there is a gap here.

use std::borrow::Cow;

use clock::Timestamp;
use jetstream_api::ApiError;
use jetstream_api::api_subjects::AckSubject;
use store::{Purge, StreamStore};

use super::request::{Start, start_at};
use super::upstream::Upstream;
use super::{Sourcing, Stream, is_of_origin, stored_block};
use crate::environment::StreamContext;
use crate::input::Input;
use crate::stream::in_flight::{InFlight, Outcome};
use crate::stream::last_message::LastMessage;
use crate::stream::message::{Message, Place, Refused, store_error};

/// How far before its end a mirror looks for the message that it requests again. The origin also sends all messages after it.
const REPEATED_MAX: u64 = 1024;

impl Upstream {
    /// Where the origin's consumer is to start. What the configuration says of it is for a mirror that never held anything.
    pub(super) fn mirror_start(&self, last_seq: u64) -> Start {
        match (last_seq, self.origin.awaited) {
            (0, _) => start_at(self.config.opt_start_seq, self.config.opt_start_time),
            (_, Some((seq, _))) => Start::Seq(seq),
            (last, None) => Start::Seq(last + 1),
        }
    }
}

/// The end of a mirror, which has to move with its origin's: a message under any other sequence than there could not be told
/// from the one that belongs there.
pub(super) struct MirrorEnd<'a> {
    store: &'a mut dyn StreamStore,
    last: &'a mut LastMessage,
    in_flight: &'a mut InFlight,
}

impl<'a> MirrorEnd<'a> {
    pub(super) fn new(store: &'a mut dyn StreamStore, last: &'a mut LastMessage, in_flight: &'a mut InFlight) -> Self {
        Self { store, last, in_flight }
    }

    /// Gets a mirror ready for a request, and chooses the message by which it recognises its origin.
    pub(super) fn prepare(
        &mut self,
        upstream: &mut Upstream,
        revoked_from: &mut Option<u64>,
    ) -> Result<(), store::Error> {
        self.take_back_revoked(revoked_from)?;
        // A mirror whose last message cannot be read continues, and relies on the identity.
        let last = self.store.load_previous(&[], self.last.seq).ok().flatten();
        let last = last.filter(|last| last.seq + REPEATED_MAX > self.last.seq);
        upstream.origin.awaited = last.map(|last| (last.seq, last.timestamp));
        Ok(())
    }

    /// Skips what the origin's consumer will not send because it is before its start. Returns where the mirror is.
    pub(super) fn begin(
        &mut self,
        upstream: &mut Upstream,
        delivered_seq: u64,
        context: &mut StreamContext<'_>,
    ) -> Result<u64, ApiError> {
        upstream.origin.handle_response(&upstream.progress.identity, delivered_seq, self.last.seq)?;
        let is_empty = self.in_flight.is_empty() && self.store.state().msgs == 0;
        if is_empty && delivered_seq > self.last.seq {
            // The sequences were never anybody's, so there is no time at which they went.
            let purge = Purge::Below(delivered_seq.saturating_add(1));
            let purged = self.store.purge(&purge).map_err(|error| store_error(&error))?;
            self.last.advance(delivered_seq, b"");
            self.in_flight.push(delivered_seq, purged.position, b"", b"", Outcome::Skipped, None);
        }
        self.skip_to(delivered_seq, context.now.wall)?;
        Ok(self.last.seq)
    }

    /// Uses up sequences that have no message in the origin.
    fn skip_to(&mut self, seq: u64, time: Timestamp) -> Result<(), ApiError> {
        let count = seq.saturating_sub(self.last.seq);
        if count == 0 {
            return Ok(());
        }
        let position = self.store.skip(count, time).map_err(|error| store_error(&error))?;
        self.last.advance(seq, b"");
        self.in_flight.push(seq, position, b"", b"", Outcome::Skipped, None);
        Ok(())
    }

    /// Gives the sequences of messages that a full disk has taken back to the messages that they belong to.
    fn take_back_revoked(&mut self, revoked_from: &mut Option<u64>) -> Result<(), store::Error> {
        if let Some(first) = *revoked_from {
            self.store.truncate(first.saturating_sub(1))?;
            self.last.advance(self.store.state().last_seq, b"");
            *revoked_from = None;
        }
        Ok(())
    }
}

impl Sourcing {
    /// Writes the store's state if it has a new identity of the stream or its origin, so that a kill does not lose that.
    pub(in crate::stream) fn save_identities(&mut self, store: &mut dyn StreamStore) -> Result<(), store::Error> {
        if self.has_unsaved_identity && store.checkpoint()? {
            self.has_unsaved_identity = false;
        }
        Ok(())
    }
}

impl Stream {
    /// Stores a message of the origin under its sequence there.
    pub(super) fn take_mirrored(
        &mut self,
        upstream: &Upstream,
        input: &Input<'_>,
        ack: &AckSubject<'_>,
        context: &mut StreamContext<'_>,
    ) -> Result<u64, Refused> {
        let block = stored_block(input.headers, is_of_origin);
        let subject = upstream.transformed(input.subject, context).map_or(Cow::Borrowed(input.subject), Cow::Owned);
        let mut message = Message::new(subject, &block, input.payload);
        self.rules.transform_subject(&mut message, context);
        let extra = self.check_fed(&mut message, context)?;
        let timestamp = Timestamp::from_nanos(ack.timestamp_ns);
        MirrorEnd::new(self.store.as_mut(), &mut self.last, &mut self.in_flight)
            .skip_to(ack.stream_seq - 1, timestamp)?;
        Ok(self.store_as(message, extra, Place::At { seq: ack.stream_seq, timestamp }, context)?)
    }
}
