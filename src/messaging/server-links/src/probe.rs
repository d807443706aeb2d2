//! [`Probe`]: ends a route or gateway connection that stays silent although its server can be reached.
//!
//! During a partition, TCP doubles the time between its retransmissions. A connection that had bytes under way therefore stays
//! stuck for about as long again as the partition has lasted, while a new one works at once. So when another connection has
//! reached the server, this one sends a PING, and is replaced if nothing arrives.
//!
//! Any bytes count, and so does a backlog that drains, because the PING waits behind it. If only one direction is stuck, the
//! server at its end hears nothing and closes the connection.

use std::sync::atomic::Ordering;
use std::time::Duration;

use clock::Moment;
use protocol::ClosedReason;
use server_core::Ping;

use crate::wire::{Failure, Handled, Wire};

/// Silence is counted in such periods, so that a pause of this process is only one of them. Each is longer by the round trip.
const PERIOD: Duration = Duration::from_millis(400);
const SILENT_PERIODS_MAX: u32 = 3;

/// A connection that has received bytes within this time is not stuck.
const SILENCE_MIN: Duration = Duration::from_secs(2);

/// The other server gives the connection up at about the same time, and rejects a new one as a duplicate until then.
const REPLACEMENT_DELAY: Duration = Duration::from_millis(250);

#[derive(Debug, Default)]
pub(crate) struct Probe {
    last_traffic: Moment,
    running: Option<Running>,
}

/// Lasts until the PING is answered.
#[derive(Debug)]
struct Running {
    ping: Ping,
    period: Duration,
    period_end: Moment,
    silent_periods: u32,
    /// What the connection had written when the period began.
    written_bytes: u64,
}

impl Probe {
    /// Sends the PING that [`crate::Peering::probe`] has asked for.
    pub(crate) fn begin_if_in_doubt(&mut self, wire: &Wire, now: Moment) {
        let exchange = wire.exchange.as_ref().filter(|exchange| exchange.peer.is_in_doubt());
        let (Some(exchange), None) = (exchange, &self.running) else { return };
        let rtt = Duration::from_nanos(wire.connection.counters.rtt.load(Ordering::Relaxed));
        // A round trip that was measured across an outage says nothing.
        let ping = exchange.peer.ping();
        let period = PERIOD + rtt.min(PERIOD);
        let written_bytes = wire.connection.outbound.written_bytes();
        self.running = Some(Running { ping, period, period_end: now + period, silent_periods: 0, written_bytes });
    }

    /// Notes that bytes have arrived.
    pub(crate) fn handle_traffic(&mut self, now: Moment) {
        self.last_traffic = now;
        if let Some(running) = &mut self.running {
            running.silent_periods = 0;
        }
    }

    pub(crate) fn handle_pong(&mut self, wire: &Wire) {
        if let (Some(_), Some(exchange)) = (self.running.take_if(|running| running.ping.is_answered()), &wire.exchange)
        {
            exchange.peer.set_in_doubt(false);
        }
    }

    pub(crate) fn next_deadline(&self) -> Option<Moment> {
        self.running.as_ref().map(|running| running.period_end)
    }

    pub(crate) fn handle_deadline(&mut self, wire: &Wire, now: Moment) -> Handled {
        let Some(running) = self.running.as_mut().filter(|running| running.period_end <= now) else { return Ok(()) };
        let outbound = &wire.connection.outbound;
        let written_bytes = outbound.written_bytes();
        let is_draining = written_bytes > running.written_bytes && outbound.pending_bytes() > 0;
        running.silent_periods = if is_draining { 0 } else { running.silent_periods + 1 };
        running.written_bytes = written_bytes;
        running.period_end = now + running.period;
        if running.silent_periods < SILENT_PERIODS_MAX || now.since(self.last_traffic) < SILENCE_MIN {
            return Ok(());
        }
        let text = format!(
            "Stale Connection: the other server can be reached, but this {} is still silent; it is replaced, and the messages that wait on it are lost",
            wire.kind.name()
        );
        Err(Failure::logged(ClosedReason::StaleConnection, text).retry_after(REPLACEMENT_DELAY))
    }
}
