//! [`Carrier`]: the frames of replicated JetStream inside a leafnode connection of the system account.

use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use protocol::{ClosedReason, Frame, PeerInfo};
use server_core::{Batch, FrameReceiver, LeafnodeCarrier};

use crate::forwarding::Forwarding;
use crate::replication::SILENCE_MAX;
use crate::wire::{Failure, Handled, Wire};

/// Silence is counted in such periods, so that a pause of this process is only one of them.
const PERIOD: Duration = Duration::from_millis(500);

/// Silent periods after which a PING is sent. Server heartbeats are more frequent, but need a link.
const QUIET_PERIODS: u32 = 4;

/// Exists once both servers have agreed to extend JetStream over the connection.
#[derive(Debug)]
pub(crate) struct Carrier {
    /// `None` while JetStream does not run.
    receiver: Option<Box<dyn FrameReceiver>>,
    peer: Arc<PeerInfo>,
    period_end: Moment,
    silent_periods: u32,
}

impl Carrier {
    pub(super) fn new(wire: &Wire, peer: &Arc<PeerInfo>, now: Moment) -> Self {
        let mut carrier = Self { receiver: None, peer: Arc::clone(peer), period_end: now + PERIOD, silent_periods: 0 };
        carrier.open(wire);
        carrier
    }

    /// Notes that bytes have arrived.
    pub(crate) fn handle_traffic(&mut self, batch: &mut Batch) {
        self.silent_periods = 0;
        if let Some(receiver) = &mut self.receiver {
            receiver.handle_traffic(batch);
        }
    }

    pub(crate) fn handle_frame(&mut self, frame: Frame<'_>, batch: &mut Batch) -> Handled {
        let Some(receiver) = &mut self.receiver else { return Ok(()) };
        receiver.handle_frame(frame, batch).map_err(|cause| {
            Failure::violation(format!(
                "Closing the JetStream connection with server {:?}: {cause}",
                self.peer.server_name
            ))
        })
    }

    pub(crate) fn next_deadline(&self) -> Moment {
        self.period_end
    }

    /// Ends a connection that has broken unnoticed. The PINGs of leafnodes would take minutes, in which the leafnode has no
    /// meta leader and does not try another server of its hub.
    pub(crate) fn handle_deadline(&mut self, wire: &Wire, now: Moment) -> Handled {
        if now < self.period_end {
            return Ok(());
        }
        self.period_end = now + PERIOD;
        self.silent_periods += 1;
        self.open(wire);
        if PERIOD * self.silent_periods > SILENCE_MAX {
            let name = &self.peer.server_name;
            let text = format!(
                "Stale Connection: nothing has arrived from JetStream server {name:?}; check its load and the network"
            );
            return Err(Failure::logged(ClosedReason::StaleConnection, text));
        }
        if self.silent_periods.is_multiple_of(QUIET_PERIODS)
            && let Some(exchange) = &wire.exchange
        {
            drop(exchange.peer.ping());
        }
        Ok(())
    }

    pub(crate) fn handle_closed(&mut self) {
        if let Some(mut receiver) = self.receiver.take() {
            receiver.handle_closed();
        }
    }

    fn open(&mut self, wire: &Wire) {
        if self.receiver.is_some() {
            return;
        }
        if wire.dial.is_none() && !wire.settings.options.jetstream.is_enabled {
            self.receiver = Some(Forwarding::begin(wire, &self.peer));
            return;
        }
        let Some(host) = wire.published.replication_host.lock().clone() else { return };
        self.receiver = Some(host.open_leafnode(LeafnodeCarrier {
            connection: Arc::clone(&wire.connection),
            is_solicited: wire.dial.is_some(),
            server_id: self.peer.server_id.clone(),
            name: self.peer.server_name.clone(),
            cluster: self.peer.cluster.clone(),
        }));
    }
}
