//! A connection that carries only the frames of replicated JetStream.
//!
//! It uses the port, the login and the TLS of a route or a gateway. The soliciting server names it in its INFO, with
//! `route_frames`. It has no interest and no compression, and reports do not list it.

use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use protocol::{ClosedReason, Frame, PeerInfo};
use server_core::{Batch, FrameReceiver, LogLine, Published, ReplicationSender};

use crate::settings::PortKind;
use crate::topology::Purpose;
use crate::wire::{Failure, Handled, Wire};
use crate::{forwarding, gateway, route};

/// The content of a frame: the largest entry, and the other items before it.
pub(crate) const CONTENT_BYTES_MAX: usize = 72 << 20;

/// A connection is closed if no data moves for this long.
pub(crate) const SILENCE_MAX: Duration = Duration::from_secs(10);

/// Silence is counted in this many periods, so that a pause of this process is only one of them.
const PERIODS: u32 = 4;

/// The delay before the next attempt, if the other server has responded and the connection has failed anyway.
pub(crate) const ERROR_DELAY: Duration = Duration::from_secs(1);

const LANES: [&str; 2] = ["log", "bulk"];

/// The error for the second of two connections that were solicited at the same time.
const DUPLICATE: &str = "Duplicate JetStream Connection";

/// The error of a server whose JetStream has stopped.
pub(crate) const STOPPED: &str = "JetStream Not Running";

/// Server heartbeats arrive five times a second. After such a gap, the routes to the server may be stuck.
const OUTAGE_MIN: Duration = Duration::from_secs(2);

/// After this much silence, one new connection shows whether the server still responds. An outage of 2.5 s is over by then, and the
/// handshake has a second before JetStream takes the server for offline.
const DOUBT_AFTER: Duration = Duration::from_secs(3);

/// Whose frames a connection carries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Load {
    #[default]
    Log,
    Bulk,
    /// Those of a leafnode, see [`crate::forwarding`].
    Forwarded,
}

#[derive(Debug, Default)]
pub(crate) struct ReplicationLink {
    load: Load,
    /// When bytes have last arrived after the handshake.
    last_traffic: Option<Moment>,
    /// When that new connection is due, unless bytes arrive.
    doubt_at: Option<Moment>,
    /// Set after the handshake.
    receiver: Option<Box<dyn FrameReceiver>>,
    name: String,
    server_id: String,
    period_end: Option<Moment>,
    silent_periods: u32,
    foreign_periods: u32,
    /// Whether the server was without routes after a reload when the last period ended.
    was_dismissed: bool,
}

impl ReplicationLink {
    pub(crate) fn is_open(&self) -> bool {
        self.receiver.is_some()
    }

    pub(crate) fn greet(wire: &Wire, batch: &mut Batch) {
        if wire.kind == PortKind::Route {
            route::send_connect(wire, batch);
        }
    }

    /// Takes the one INFO of the other server.
    pub(crate) fn handle_info(
        &mut self,
        wire: &mut Wire,
        batch: &mut Batch,
        published: &Published,
        info: &PeerInfo,
    ) -> Handled {
        if self.is_open() {
            return Err(Failure::violation("The other server has sent an unexpected INFO"));
        }
        if let Some(receiver) = forwarding::open(wire, batch, info)? {
            self.load = Load::Forwarded;
            self.name = info.server_name.clone();
            self.receiver = Some(receiver);
            return Ok(());
        }
        let is_bulk = match wire.dial.as_ref().map(|dial| (dial.target, &dial.purpose)) {
            Some((target, Purpose::ReplicationLink { is_bulk, gateway, .. })) => {
                wire.check_port(info)?;
                let is_named = gateway.as_ref().is_none_or(|name| *name == info.gateway);
                if !is_named || !wire.peering.change(|topology| topology.identify_replication(target, info)) {
                    return Err(Failure::quiet(ClosedReason::ClientClosed).retry_after(ERROR_DELAY));
                }
                *is_bulk
            }
            Some(_) | None => {
                let is_related = wire.peering.read(|topology| topology.shares_jetstream(info));
                if !is_related || info.server_id.is_empty() || !LANES.contains(&info.route_frames.as_str()) {
                    let text = "The servers do not share a JetStream domain";
                    return Err(Failure::sent(ClosedReason::ProtocolViolation, text));
                }
                info.route_frames == LANES[1]
            }
        };
        wire.check_name(info)?;
        let quietly = |reason, error: &str| {
            let sent = if wire.dial.is_some() { String::new() } else { error.to_owned() };
            Failure { sent, ..Failure::quiet(reason).retry_after(ERROR_DELAY) }
        };
        let host =
            published.replication_host.lock().clone().ok_or_else(|| quietly(ClosedReason::ServerShutdown, STOPPED))?;
        let id = wire.connection.id;
        let is_solicited = wire.dial.is_some();
        let serial = wire.peering.change(|topology| topology.add_replication(id, info, is_bulk, is_solicited));
        let Some(serial) = serial else {
            // The old connection stays, because TCP still delivers the requests that wait on it.
            if is_solicited && !is_bulk {
                host.handle_reached(&info.server_id);
            }
            return Err(quietly(ClosedReason::DuplicateRoute, DUPLICATE));
        };
        if is_solicited {
            let own = PeerInfo { route_frames: LANES[usize::from(is_bulk)].to_owned(), ..wire.own_info() };
            if wire.kind == PortKind::Gateway {
                gateway::send_connect(wire, batch, &own);
            }
            wire.send(batch, &own.line());
        }
        let link = ReplicationSender {
            connection: Arc::clone(&wire.connection),
            is_bulk,
            serial,
            server_id: info.server_id.clone(),
            name: info.server_name.clone(),
            cluster: if wire.kind == PortKind::Gateway { &info.gateway } else { &info.cluster }.clone(),
        };
        self.name = info.server_name.clone();
        self.server_id = info.server_id.clone();
        self.load = if is_bulk { Load::Bulk } else { Load::Log };
        self.record_reached(wire, batch.now.mono);
        self.receiver = Some(host.open(link, batch));
        Ok(())
    }

    /// Notes that bytes have arrived.
    pub(crate) fn handle_traffic(&mut self, wire: &Wire, batch: &mut Batch) {
        self.silent_periods = 0;
        // A server of another cluster sends no heartbeats.
        if self.receiver.as_ref().is_some_and(|receiver| !receiver.is_foreign()) {
            self.record_reached(wire, batch.now.mono);
        }
        if let Some(receiver) = &mut self.receiver {
            receiver.handle_traffic(batch);
        }
    }

    /// Probes the routes to a server that is reached for the first time or after an outage, before JetStream counts it as live.
    fn record_reached(&mut self, wire: &Wire, now: Moment) {
        if self.load != Load::Log {
            return;
        }
        self.doubt_at = Some(now + DOUBT_AFTER);
        if self.last_traffic.replace(now).is_none_or(|last| now.since(last) >= OUTAGE_MIN) {
            wire.peering.probe(&self.name);
        }
    }

    pub(crate) fn handle_frame(&mut self, wire: &mut Wire, batch: &mut Batch, frame: Frame<'_>) -> Handled {
        let Some(receiver) = &mut self.receiver else { return Ok(()) };
        receiver.handle_frame(frame, batch).map_err(|cause| {
            let text = format!("Closing the JetStream connection with server {:?}: {cause}", self.name);
            Failure::violation(text).retry_after(ERROR_DELAY)
        })?;
        if !std::mem::replace(&mut wire.is_confirmed, true) {
            let now = batch.now.mono;
            wire.timers.handshake_until = None;
            self.period_end = Some(now + SILENCE_MAX / PERIODS);
            wire.peering.change(|topology| {
                if let Some(dial) = &wire.dial {
                    topology.dial_succeeded(dial.target);
                }
                topology.confirm_replication(wire.connection.id, now);
            });
            wire.peering.close_predecessors();
        }
        Ok(())
    }

    /// What `-ERR` means, if it is no problem.
    pub(crate) fn expected_error(text: &str) -> Option<Failure> {
        if text.contains(DUPLICATE) {
            return Some(Failure::quiet(ClosedReason::DuplicateRoute).retry_after(ERROR_DELAY));
        }
        text.contains(STOPPED).then(|| Failure::quiet(ClosedReason::ServerShutdown))
    }

    pub(crate) fn next_deadline(&self) -> Option<Moment> {
        [self.period_end, self.doubt_at].into_iter().flatten().min()
    }

    pub(crate) fn handle_deadline(&mut self, wire: &mut Wire, batch: &mut Batch) -> Handled {
        if self.doubt_at.take_if(|at| *at <= batch.now.mono).is_some() {
            wire.peering.change(|topology| topology.doubt_replication(wire.connection.id, batch.now.mono));
        }
        if self.period_end.is_none_or(|end| batch.now.mono < end) {
            return Ok(());
        }
        self.period_end = Some(batch.now.mono + SILENCE_MAX / PERIODS);
        self.silent_periods += 1;
        if self.silent_periods > PERIODS {
            let text = format!(
                "Stale Connection: nothing has arrived from JetStream server {:?}; check its load and the network",
                self.name
            );
            return Err(Failure::logged(ClosedReason::StaleConnection, text));
        }
        // The PONG of a server that forwards would count as traffic of its leafnode.
        if self.silent_periods > 1 && (self.load != Load::Forwarded || wire.dial.is_some()) {
            wire.send(batch, b"PING\r\n");
        }
        // If only the URL of a route has changed, the routes return within a period, and no election is needed.
        let is_dismissed = wire.peering.read(|topology| topology.is_dismissed(&self.server_id));
        if std::mem::replace(&mut self.was_dismissed, is_dismissed) && is_dismissed {
            return Err(Failure::quiet(ClosedReason::RouteRemoved).retry_after(ERROR_DELAY));
        }
        // A cluster of one server takes a moment to join another cluster.
        let was_foreign = self.foreign_periods > 1;
        let is_foreign = self.receiver.as_ref().is_some_and(|receiver| receiver.is_foreign());
        self.foreign_periods = if is_foreign { 2.min(self.foreign_periods + 1) } else { 0 };
        if was_foreign != (self.foreign_periods > 1) {
            wire.peering.change(|topology| topology.set_foreign(wire.connection.id, is_foreign));
            if is_foreign {
                wire.log(LogLine::Error(foreign_error(&self.name)));
            }
        }
        Ok(())
    }

    pub(crate) fn handle_closed(&mut self) {
        if let Some(mut receiver) = self.receiver.take() {
            receiver.handle_closed();
        }
    }
}

/// Why a server gets no routes: both clusters would respond to the same requests, and store the same messages.
pub(crate) fn foreign_error(name: &str) -> String {
    format!(
        "Server {name:?} belongs to another JetStream cluster; correct its routes, or start the side that has no streams to keep \
         with empty store directories"
    )
}
