//! What the [`Driver`] of a connection does only if another server is at its other end.

use crate::connection::Driver;

impl Driver {
    /// Lets a connection with another server resume soon after an outage. If that fails, it only resumes later.
    ///
    /// It is due with each timer, because the round trip changes with the load of the line.
    pub(crate) fn limit_retransmission_pause(&self) {
        let Some(peer) = self.session.peer() else { return };
        self.link.with_socket(|socket| {
            let round_trip = platform::round_trip(socket.as_ref()).ok()?;
            let pause = peer.retransmission_pause_max(round_trip, self.has_backlog);
            platform::limit_retransmission_pause(socket.as_ref(), pause).ok()
        });
    }

    /// Whether the same problem with the same server has been logged recently.
    pub(crate) fn is_repeated(&self, text: &str) -> bool {
        let Some(peer) = self.session.peer() else { return false };
        let shared = &self.context.shared;
        let server = peer.dial().map_or_else(|| self.connection.remote.ip().to_string(), |dial| dial.url.authority());
        // Numbers, such as the time at which a certificate was checked, may differ each time.
        let cause: String =
            text.split(' ').filter(|word| word.parse::<u64>().is_err() && !word.starts_with('(')).collect();
        !shared.peering.is_new_problem(&format!("{server} {} {cause}", peer.kind().name()), shared.clock.mono())
    }
}
