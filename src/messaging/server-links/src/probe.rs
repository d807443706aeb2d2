//! [`Probe`]: finds out when a route or gateway connection works again after an outage.
//!
//! During an outage, TCP doubles the time between its retransmissions. A connection that had bytes under way therefore stays
//! stuck for a while afterwards, although a new one works at once. So when another connection has reached the server, this one is
//! in doubt until it has answered a PING, and the server is not ready meanwhile. If the other server has closed the connection
//! unnoticed, the PING makes its system reset it.
//!
//! The probe closes nothing, because TCP still delivers the messages that wait on the connection.

use server_core::Ping;

use crate::wire::Wire;

#[derive(Debug, Default)]
pub(crate) struct Probe {
    unanswered: Option<Ping>,
}

impl Probe {
    /// Sends the PING that [`crate::Peering::probe`] has asked for.
    pub(crate) fn begin_if_in_doubt(&mut self, wire: &Wire) {
        if let Some(exchange) = &wire.exchange
            && exchange.peer.is_in_doubt()
        {
            self.unanswered.get_or_insert_with(|| exchange.peer.ping());
        }
    }

    pub(crate) fn handle_pong(&mut self, wire: &Wire) {
        if self.unanswered.take_if(|ping| ping.is_answered()).is_some()
            && let Some(exchange) = &wire.exchange
        {
            exchange.peer.set_in_doubt(false);
        }
    }
}
