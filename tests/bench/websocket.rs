//! ws: clients over WebSocket, on a port that allows compression.

use support::{Implementation, Launch, ReservedPort};

use crate::delivery::Delivery;
use crate::error::BenchError;
use crate::measure::Figures;
use crate::memory;
use crate::round::Round;

/// What the clients do.
#[derive(Clone, Copy, Debug)]
pub enum WebsocketTask {
    /// Publishing and receiving. Each block of a publisher is one message.
    Deliver {
        /// Who sends what.
        delivery: Delivery,
        /// Whether both directions are compressed.
        is_compressed: bool,
    },
    /// Memory of idle connections that have agreed to compression, as browsers do.
    Idle { count: u64 },
}

/// Runs a task once with a fresh server.
pub fn run(
    implementation: Implementation,
    task: WebsocketTask,
    number: u64,
    scale: f64,
) -> Result<Figures, BenchError> {
    let port = ReservedPort::new()?;
    let config = format!("websocket {{ listen: \"{}\", no_tls: true, compression: true }}", port.address());
    let server = Launch::new(implementation).config(config).start()?;
    server.wait_for_log("Server is ready")?;
    let round = |is_compressed| {
        let websocket = Some((port.address(), is_compressed));
        Round { server: &server, peers: &[], tls: None, websocket, number, scale }
    };
    match task {
        WebsocketTask::Deliver { delivery, is_compressed } => delivery.run(&round(is_compressed)),
        WebsocketTask::Idle { count } => memory::idle_connections(&round(true), count),
    }
}
