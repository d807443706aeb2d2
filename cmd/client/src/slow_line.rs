//! Tells a slow line from a server that does not respond.
//!
//! A large message can take longer than the timeout, and a small response can wait behind large ones. Arriving bytes show
//! that. Leaving bytes show nothing, because buffers take them at once, so they get the time of the slowest supported line.

use std::pin::pin;
use std::time::Duration;

use futures_util::future::poll_immediate;
use tokio::time::{Instant, sleep, timeout};

use crate::connection::Connection;

/// 64 kbit/s.
const SENT_BYTES_PER_SECOND_MIN: usize = 8 * 1024;
/// Fewer bytes within a timeout are only heartbeats and pings.
const RECEIVED_BYTES_MIN: u64 = 2048;
/// The first part of each wait, which does not count. A command flushes its output when it begins to wait, and that can block the
/// thread for any time. A single timer would then have expired before the connection had a chance to send or read.
const FIRST_WAIT: Duration = Duration::from_millis(10);

impl Connection {
    /// Waits for the response to a message of `sent_bytes`. Returns `None` after `limit`, unless the line is still busy.
    pub(crate) async fn patiently<T>(
        &self,
        limit: Duration,
        sent_bytes: usize,
        response: impl Future<Output = T>,
    ) -> Option<T> {
        let mut response = pin!(response);
        // In a burst, most responses have arrived already, and need no timer.
        if let Some(response) = poll_immediate(&mut response).await {
            return Some(response);
        }
        let mut received = self.wire().received_bytes();
        let connects = self.wire().connects();
        for span in [FIRST_WAIT, limit] {
            if let Ok(response) = timeout(span, &mut response).await {
                return Some(response);
            }
        }
        let sent_by = Instant::now() + Duration::from_secs((sent_bytes / SENT_BYTES_PER_SECOND_MIN) as u64);
        // Without it, the messages of another subscription could prolong the wait for a lost response forever.
        let mut round_trip = Box::pin(self.wire().ping());
        let mut has_waited = false;
        loop {
            let before = std::mem::replace(&mut received, self.wire().received_bytes());
            let is_busy = received.saturating_sub(before) >= RECEIVED_BYTES_MIN || Instant::now() < sent_by;
            if !is_busy || self.wire().connects() != connects || !self.wire().is_connected() {
                return None;
            }
            if has_waited {
                self.remark("Waiting for a slow connection or server");
            }
            tokio::select! {
                biased;
                response = &mut response => return Some(response),
                _ = &mut round_trip => return timeout(limit, response).await.ok(),
                () = sleep(limit) => has_waited = true,
            }
        }
    }
}
