//! From the bytes of another server to its operations: decompression, decoding, and what each operation does.

use std::sync::atomic::Ordering;

use protocol::{
    ClosedReason, DecoderLimits, Error, Front, PeerConnect, PeerDecoded, PeerInfo, PeerInterest, PeerOp, decode_frame,
    decode_peer,
};
use server_core::{Batch, InterestKey, LogLine, PeerContext, wire_trace};

use super::{PeerSession, Role};
use crate::input_buffer::{InputBuffer, Progress};
use crate::leafnode;
use crate::replication::{CONTENT_BYTES_MAX, ReplicationLink};
use crate::s2::{Chunk, decode_chunk};
use crate::settings::PortKind;
use crate::wire::{Failure, Handled, with_remedy};

/// The largest message of a server that has checked `max_payload` itself.
const PAYLOAD_BYTES_MAX: usize = 128 * 1024 * 1024;
/// The content of an S2 chunk, after the login and before it.
const CHUNK_BYTES_MAX: usize = 4 * 1024 * 1024;
const EARLY_CHUNK_BYTES_MAX: usize = 128 * 1024;

/// The bytes that a session has received and not handled.
#[derive(Debug, Default)]
pub(super) struct Input {
    operations: InputBuffer,
    chunks: InputBuffer,
    has_chunks: bool,
    /// What had been decompressed when the session paused, and what had not.
    held_content: Vec<u8>,
    held: Vec<u8>,
}

impl Input {
    pub(super) fn len(&self) -> usize {
        self.operations.len() + self.chunks.len() + self.held_content.len() + self.held.len()
    }

    pub(super) fn release(&mut self) {
        self.operations.release();
        self.chunks.release();
    }
}

impl PeerSession {
    pub(super) fn take_input(&mut self, batch: &mut Batch, mut bytes: &[u8]) {
        if !self.wire.reads_chunks() {
            bytes = self.take_content(batch, bytes);
        }
        if self.wire.reads_chunks() && !self.wire.is_paused && !bytes.is_empty() {
            // A server that rejects the handshake sends its error without compression.
            if !std::mem::replace(&mut self.input.has_chunks, true)
                && self.wire.dial.is_some()
                && bytes.starts_with(b"-")
            {
                self.wire.compression.has_begun = false;
                return self.take_input(batch, bytes);
            }
            let mut chunks = std::mem::take(&mut self.input.chunks);
            bytes = chunks.feed(bytes, |bytes| self.decode_chunks(batch, bytes));
            self.input.chunks = chunks;
        }
        self.input.held.extend_from_slice(bytes);
    }

    /// Handles what has arrived during a pause.
    pub(super) fn take_held_input(&mut self, batch: &mut Batch) {
        let content = std::mem::take(&mut self.input.held_content);
        let held = std::mem::take(&mut self.input.held);
        self.input.held_content = self.take_content(batch, &content).to_vec();
        self.take_input(batch, &held);
    }

    /// The largest content of an S2 chunk now.
    pub fn chunk_bytes_max(&self) -> usize {
        if self.has_to_log_in() { EARLY_CHUNK_BYTES_MAX } else { CHUNK_BYTES_MAX }
    }

    /// Whether the handshake has agreed on S2. On a WebSocket connection, the shell decodes the chunks.
    pub fn has_agreed_on_s2(&self) -> bool {
        self.wire.compression.has_begun
    }

    fn decode_chunks(&mut self, batch: &mut Batch, bytes: &[u8]) -> Progress {
        let mut taken = 0;
        while !self.wire.is_paused {
            match decode_chunk(&bytes[taken..], self.chunk_bytes_max()) {
                Ok(Chunk::Partial(needed)) => return Progress { taken, needed: Some(needed) },
                Ok(Chunk::Complete(content, length)) => {
                    taken += length;
                    self.input.held_content = self.take_content(batch, &content).to_vec();
                }
                Err(error) => self.fail(batch, Failure::violation(error)),
            }
        }
        Progress { taken, needed: None }
    }

    /// Handles plain bytes. Returns those after a pause or after the beginning of compression.
    fn take_content<'a>(&mut self, batch: &mut Batch, bytes: &'a [u8]) -> &'a [u8] {
        if self.wire.is_paused {
            return bytes;
        }
        let mut operations = std::mem::take(&mut self.input.operations);
        let rest = operations.feed(bytes, |bytes| {
            self.decode_operations(batch, bytes).unwrap_or_else(|failure| {
                self.fail(batch, failure);
                Progress { taken: bytes.len(), needed: None }
            })
        });
        self.input.operations = operations;
        rest
    }

    fn decode_operations(&mut self, batch: &mut Batch, input: &[u8]) -> Result<Progress, Failure> {
        let mut taken = 0;
        let was_compressed = self.wire.reads_chunks();
        while !self.wire.is_paused && self.wire.reads_chunks() == was_compressed {
            self.check_order(input.get(taken))?;
            if let Role::ReplicationLink(replication) = &mut self.role
                && replication.is_open()
                && input.get(taken).is_none_or(|first| *first == b'N')
            {
                match decode_frame(&input[taken..], CONTENT_BYTES_MAX)? {
                    Front::Partial { needed } => return Ok(Progress { taken, needed: Some(needed) }),
                    Front::Op(frame, length) => {
                        replication.handle_frame(&mut self.wire, batch, frame)?;
                        taken += length;
                    }
                }
                continue;
            }
            if let Some(carrier) = self.role.carrier().filter(|_| input.get(taken) == Some(&b'N')) {
                match decode_frame(&input[taken..], CONTENT_BYTES_MAX)? {
                    Front::Partial { needed } => return Ok(Progress { taken, needed: Some(needed) }),
                    Front::Op(frame, length) => {
                        carrier.handle_frame(frame, batch)?;
                        taken += length;
                    }
                }
                continue;
            }
            match self.publish_messages(batch, input, &mut taken)? {
                None => {}
                Some(PeerDecoded::Partial { needed }) => return Ok(Progress { taken, needed: Some(needed) }),
                Some(PeerDecoded::Op(operation, length)) => {
                    self.handle_operation(batch, operation, input[taken])?;
                    taken += length;
                }
            }
        }
        Ok(Progress { taken, needed: None })
    }

    /// Only CONNECT may precede the login; and one INFO of a leafnode, about compression.
    fn check_order(&self, first: Option<&u8>) -> Handled {
        match first.filter(|_| self.has_to_log_in()).map(u8::to_ascii_uppercase) {
            None | Some(b'C' | b'-') => Ok(()),
            Some(b'I') if self.wire.kind == PortKind::Leafnode && self.wire.compression.offered.is_none() => Ok(()),
            Some(0x16) => Err(Failure::violation(
                "The other server has begun TLS, but this port has none; configure tls on both sides or on neither",
            )),
            Some(_) => Err(Failure::unauthorized("the first operation is not CONNECT")),
        }
    }

    /// Publishes the messages from `taken` on, and returns what follows them, unless that is a frame.
    fn publish_messages<'a>(
        &mut self,
        batch: &mut Batch,
        input: &'a [u8],
        taken: &mut usize,
    ) -> Result<Option<PeerDecoded<'a>>, Failure> {
        let has_frames = self.role.carrier().is_some();
        let payload_max = match &self.role {
            _ if self.wire.exchange.is_none() => Some(0),
            Role::Leafnode(leafnode) => leafnode.payload_max(&self.wire),
            Role::Route(_) | Role::Gateway(_) | Role::ReplicationLink(_) => None,
        };
        let wire = &mut self.wire;
        let control_line_max = wire.line_bytes_max();
        let limits =
            DecoderLimits { control_line_max, payload_max: payload_max.unwrap_or(PAYLOAD_BYTES_MAX), headers: true };
        let is_traced = wire.connection.traced.load(Ordering::Relaxed);
        let decode = |at: usize| {
            let decoded = decode_peer(&input[at..], wire.grammar, &limits);
            if is_traced && let Ok(PeerDecoded::Op(operation, _)) = &decoded {
                for line in trace(operation, &input[at..], &wire.view.settings.wire_trace) {
                    wire.connection.log_trace(&line);
                }
            }
            decoded
        };
        let Some(exchange) = &mut wire.exchange else {
            return decode(*taken).map(Some).map_err(Failure::from).map_err(|failure| {
                let logged = format!("{}; check that the URL names a {} port", failure.logged, wire.kind.name());
                if wire.dial.is_some() { Failure { logged, ..failure } } else { failure }
            });
        };
        let context = PeerContext {
            peer: &exchange.peer,
            may_send: &exchange.may_send,
            published: &self.published,
            view: &wire.view,
            input,
        };
        let bound = exchange.account.as_ref();
        let directory = &*wire.peering.accounts;
        let mut denied_trace = None;
        let next = loop {
            if has_frames && input.get(*taken) == Some(&b'N') {
                break Ok(None);
            }
            let decoded = decode(*taken);
            let Ok(PeerDecoded::Op(PeerOp::Message(message), length)) = &decoded else {
                break decoded.map(Some).map_err(Failure::from);
            };
            if !self.throttle.admits(message.body.len(), batch.now.mono) {
                wire.is_paused = true;
                self.is_held_by_rate = true;
                break Ok(None);
            }
            *taken += length;
            let Err(denied) = exchange.publishers.publish(batch, &context, bound, directory, message, *taken) else {
                continue;
            };
            if wire.kind == PortKind::Route {
                denied_trace = Some(denied.0);
            } else if let Err(failure) = leafnode::publish_denied(&exchange.peer, denied) {
                break Err(failure);
            }
        };
        exchange.publishers.finish(batch, &context);
        if let Some(subject) = denied_trace {
            wire.report(batch, format!(
                "Publish Violation - Subject {subject:?}; a traced message is dropped, because the permissions of the cluster do not import the destination of its trace"
            ));
        }
        next
    }

    fn handle_operation(&mut self, batch: &mut Batch, operation: PeerOp<'_>, first_letter: u8) -> Handled {
        let wire = &mut self.wire;
        match operation {
            PeerOp::Ok => {}
            PeerOp::Ping => wire.send(batch, b"PONG\r\n"),
            PeerOp::Pong => self.handle_pong(batch)?,
            PeerOp::Connect(json) => self.handle_connect(batch, PeerConnect::parse(json)?)?,
            PeerOp::Info(json) => match (&mut self.role, PeerInfo::parse(json)?) {
                (Role::ReplicationLink(replication), info) => {
                    replication.handle_info(wire, batch, &self.published, &info)?
                }
                (role @ (Role::Route(_) | Role::Gateway(_)), info)
                    if !info.route_frames.is_empty()
                        && wire.dial.is_none()
                        && wire.compression.offered.is_none()
                        && wire.exchange.is_none() =>
                {
                    let mut replication = ReplicationLink::default();
                    let handled = replication.handle_info(wire, batch, &self.published, &info);
                    *role = Role::ReplicationLink(replication);
                    handled?;
                }
                (Role::Route(route), info) => route.handle_info(wire, batch, info)?,
                (Role::Gateway(gateway), info) => gateway.handle_info(wire, batch, info)?,
                (Role::Leafnode(leafnode), info) => leafnode.handle_info(wire, batch, info)?,
            },
            PeerOp::Err(text) => {
                let text = String::from_utf8_lossy(&text[..text.len().min(1024)]);
                if let Some(failure) =
                    ReplicationLink::expected_error(&text).filter(|_| matches!(self.role, Role::ReplicationLink(_)))
                {
                    return Err(failure);
                }
                let kind = match wire.kind {
                    PortKind::Route => "Route",
                    PortKind::Gateway => "Gateway",
                    PortKind::Leafnode => "Leafnode",
                };
                let logged = format!("{kind} Error from the other server: {}", with_remedy(&text));
                let duplicate = ClosedReason::DuplicateRemoteLeafnodeConnection;
                if text.contains(duplicate.text()) {
                    return Err(Failure::logged(duplicate, logged));
                }
                if wire.kind == PortKind::Leafnode {
                    leafnode::forget_login_after(wire, &text);
                }
                let retry_delay = leafnode::delay_after(&text);
                // A leafnode or hub also reports single subscriptions that it rejects, and closes the connection itself if it must.
                if wire.kind != PortKind::Leafnode || !wire.is_confirmed || retry_delay.is_some() {
                    return Err(Failure { retry_delay, ..Failure::logged(ClosedReason::ParseError, logged) });
                }
                wire.report(batch, logged);
            }
            PeerOp::Interest(interest) => {
                self.handle_interest(batch, &interest, first_letter.eq_ignore_ascii_case(&b'L'))?
            }
            PeerOp::NoInterest(name) => {
                let exchange = wire.exchange.as_mut().ok_or_else(too_early)?;
                exchange.interest.remove_if(
                    batch,
                    &wire.peering.accounts,
                    |account| wire.kind == PortKind::Gateway && account.as_bytes() == name,
                    |key| key.queue.is_none(),
                );
            }
            PeerOp::Message(_) => return Err(too_early()),
        }
        Ok(())
    }

    fn handle_interest(&mut self, batch: &mut Batch, interest: &PeerInterest<'_>, is_of_leafnode: bool) -> Handled {
        let wire = &mut self.wire;
        let exchange = wire.exchange.as_mut().ok_or_else(too_early)?;
        // Clients of this server can't subscribe to subjects that are not UTF-8, either.
        let [Ok(origin), Ok(account), Ok(subject), Ok(queue)] =
            [interest.origin, interest.account, interest.subject, interest.queue].map(|word| std::str::from_utf8(word))
        else {
            return Ok(());
        };
        let key = InterestKey { subject, queue: Some(queue).filter(|queue| !queue.is_empty()) };
        let weight = interest.weight;
        wire.connection.record_activity(batch.now.wall);
        match &mut self.role {
            Role::Leafnode(leafnode) => return leafnode.handle_interest(wire, batch, key, weight),
            Role::Gateway(_) if wire.dial.is_none() => return Ok(()),
            Role::Route(_) if weight > 0 && !wire.settings.exports.allow_interest(interest.subject, None) => {
                return Ok(());
            }
            Role::Route(route) if route.has_moved(account) => return Ok(()),
            Role::Gateway(gateway)
                if weight > 0 && gateway.shows_nats_jetstream(&wire.settings, &wire.view, account, key) =>
            {
                if wire.peering.change(|topology| topology.record_nats_jetstream(wire.connection.id))
                    && !wire.view.accounts.contains_key(account)
                {
                    wire.outputs.push_back(server_core::SessionOutput::Log(LogLine::Error(format!(
                        "The unknown account {account:?} behind a gateway counts as the system account of another JetStream; if it is a tenant, define it here too"))));
                }
            }
            Role::Route(_) | Role::Gateway(_) | Role::ReplicationLink(_) => {}
        }
        let account = exchange.account.as_ref().map_or(account, |bound| bound.name.as_str());
        if is_of_leafnode && weight == 0 && origin.is_empty() {
            // A server without `lnocu` keeps one count for all clusters.
            for origin in exchange.interest.origins(account) {
                exchange.interest.set(batch, &wire.peering.accounts, account, &origin, key, 0);
            }
        } else {
            exchange.interest.set(batch, &wire.peering.accounts, account, origin, key, weight);
        }
        Ok(())
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self {
            sent: error.told_to_client().map(|sent| sent.to_string()).unwrap_or_default(),
            ..Self::logged(error.closed_reason(), error)
        }
    }
}

fn too_early() -> Failure {
    Failure::violation("The other server has sent messages or interest before the end of the handshake")
}

/// The lines for the trace log of the operation at the front of `bytes`.
#[cold]
fn trace(
    operation: &PeerOp<'_>,
    bytes: &[u8],
    settings: &wire_trace::WireTrace,
) -> impl Iterator<Item = String> + use<> {
    let line = if let PeerOp::Connect(json) = operation {
        // A token is also sent as the user.
        wire_trace::object_without("CONNECT", json, &["user"])
    } else {
        let line = bytes.split(|byte| *byte == b'\n').next().unwrap_or_default();
        wire_trace::operation("<<-", &String::from_utf8_lossy(line.trim_ascii_end()), b"")
    };
    let payload = if let PeerOp::Message(message) = operation {
        settings.payload("<<-", message.header_length, message.body)
    } else {
        None
    };
    std::iter::once(line).chain(payload)
}
