//! [`Backlog`]: keeps a connection to another server open while its PINGs and PONGs wait behind messages.
//!
//! On a narrow line, that can take longer than all PINGs that may stay unanswered. Closing the connection would lose the messages,
//! and mirrors would queue them again. So any bytes from the other server count as a response. One that only sends and never
//! reads meets the write deadline.
//!
//! nats-server counts only PONGs, and its PINGs wait in its own queue. So it gets PONGs in advance while its bytes arrive and our
//! PING is overdue. nats-rs must not get those: it matches each PONG with a PING, see [`server_core::Fence`].

use std::time::Duration;

use clock::Moment;
use server_core::Batch;

use crate::wire::Wire;

/// After so long a PING is overdue, and the next PONG is due. Half the interval of PINGs applies if that is less.
const OVERDUE: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(crate) struct Backlog {
    pong_sent: Moment,
}

impl Backlog {
    /// Notes that bytes have arrived.
    pub(crate) fn handle_traffic(&mut self, wire: &mut Wire, batch: &mut Batch) {
        let (Some(_), Some(exchange)) = (&wire.timers.last_ping, &wire.exchange) else { return };
        if !wire.is_confirmed {
            return;
        }
        wire.timers.pings_out = 0;
        let waited = batch.now.mono.since(wire.timers.ping_sent.max(self.pong_sent));
        if exchange.peer.traits.is_nats_server && waited >= OVERDUE.min(wire.ping_interval() / 2) {
            self.pong_sent = batch.now.mono;
            wire.send(batch, b"PONG\r\n");
        }
    }
}
