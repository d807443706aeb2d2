//! Input that is handled later than it was sent: while a connection waits for its rate or for room, and after its peer has gone.

use std::future::poll_fn;
use std::net::Shutdown;
use std::rc::Rc;
use std::time::Duration;

use clock::Moment;
use protocol::ClosedReason;
use server_core::{LogLine, RateWait};
use tokio::time::Instant;

use crate::connection::{Driver, Event, LINGER_MAX, LINGER_PAUSE};
use crate::session::Session;

/// Bytes of one read of a connection that has had to wait for its rate. Its session keeps them during the next waits.
const LIMITED_READ_BYTES: usize = 16 * 1024;

/// How often a session whose peer has gone is checked while it waits for JetStream.
const STORING_POLL: Duration = Duration::from_millis(5);

impl Driver {
    /// Handles one event of a connection that waits for its rate. It is written to and obeys commands, but is not read.
    pub(crate) async fn wait_for_rate(&mut self, wait: RateWait) -> Option<ClosedReason> {
        if std::mem::replace(&mut self.read_bytes, LIMITED_READ_BYTES) != LIMITED_READ_BYTES {
            self.log(&LogLine::Info(format!("Rate Limit Reached: the connection is slowed to {wait}")));
        }
        match self.next_event_until(wait.check_at()).await {
            Event::Read(_) | Event::FramesLeft => None,
            Event::Writable => {
                self.handle_writable();
                None
            }
            Event::Woken => self.handle_woken(),
            Event::Deadline => {
                let context = Rc::clone(&self.context);
                if self.session.end_rate_wait(context.shared.clock.mono()) {
                    let stall = self.handle_bytes(&context, &[]);
                    self.flush_now();
                    self.wait_for_receivers(stall).await;
                }
                self.handle_deadline()
            }
        }
    }

    /// Waits without reading.
    pub(crate) async fn next_event_until(&mut self, check_at: Moment) -> Event {
        self.set_timer_to(self.next_deadline().map_or(check_at, |at| at.min(check_at)));
        self.next_event(false).await
    }

    /// Ends an MQTT connection that has been replaced, after the messages that it had sent.
    pub(crate) async fn handle_backlog(&mut self) -> ClosedReason {
        self.flush_now();
        // A client that is still there must stop sending. If this fails, it is gone.
        self.link.with_socket(|socket| socket2::SockRef::from(socket.as_ref()).shutdown(Shutdown::Write).ok());
        let replaced = ClosedReason::DuplicateClientId;
        self.handle_last_input(replaced).await.unwrap_or(replaced)
    }

    fn recent_rate_wait(&self) -> Option<RateWait> {
        self.session.throttle()?.recent_wait(self.now())
    }

    /// Handles what a peer that has gone had sent, at its rate. Returns the session's own reason to end, if it has one.
    ///
    /// A peer that sends its last messages and closes at once makes the next write fail, and that can be noticed before the
    /// messages are read. The socket still holds them, and reports its end after them.
    pub(crate) async fn handle_last_input(&mut self, reason: ClosedReason) -> Option<ClosedReason> {
        let mut ended = matches!(reason, ClosedReason::ClientClosed | ClosedReason::ReadError).then_some(reason);
        let mut until = Instant::now() + LINGER_MAX;
        loop {
            if self.session.rate_wait().is_some() || self.room.is_due() {
                let failed = match self.session.rate_wait() {
                    Some(&wait) => self.wait_for_rate(wait).await,
                    None => self.wait_for_room().await,
                };
                let failed = failed.filter(|reason| *reason != ClosedReason::WriteError);
                // After a failed write, nothing else looks at the commands.
                self.with_batch(Session::handle_mail);
                self.flush_now();
                if let Some(reason) = self.handle_outputs().await.or(failed) {
                    return Some(reason);
                }
                until = Instant::now() + LINGER_MAX;
                continue;
            }
            // An MQTT session takes no packets while it stores earlier ones.
            if !self.session.takes_bytes()
                && self.read_bytes == LIMITED_READ_BYTES
                && matches!(self.session, Session::Mqtt(_))
            {
                tokio::time::sleep(STORING_POLL).await;
                self.with_batch(Session::handle_mail);
                self.with_batch(Session::handle_deadline);
                self.flush_now();
                if let Some(reason) = self.handle_outputs().await {
                    return Some(reason);
                }
                if Instant::now() < until {
                    continue;
                }
            }
            if ended.is_some() || !self.session.takes_bytes() || Instant::now() >= until {
                return ended;
            }
            let count = if self.has_frames_left() {
                None
            } else {
                let read = tokio::time::timeout(LINGER_PAUSE, poll_fn(|context| self.poll_read(context))).await;
                match read {
                    Ok(Ok(0)) | Err(_) => return None,
                    Ok(Ok(count)) => Some(count),
                    Ok(Err(_)) => return (reason != ClosedReason::WriteError).then_some(ClosedReason::ReadError),
                }
            };
            ended = self.handle_input(count).await;
            if let Some(reason) = self.handle_outputs().await {
                return Some(reason);
            }
        }
    }

    /// Logs that a connection ends with messages that have not been published.
    pub(crate) fn report_held_input(&self, reason: ClosedReason) {
        let Some(wait) = self.recent_rate_wait() else { return };
        let text = if self.session.rate_wait().is_some() {
            format!("Closed while it waited for {wait}: {reason}; the messages that still waited are not published")
        } else if matches!(reason, ClosedReason::ReadError | ClosedReason::WriteError) {
            // A socket that is closed discards what it has not sent, as soon as it has or gets unread bytes.
            format!("Reset while it was slowed to {wait}: {reason}; messages that had not reached the server are lost")
        } else {
            return;
        };
        let detail = || format!("{reason}, while it waited for {wait}");
        self.connection.record(monitor_api::Symptom::ThrottledInputDropped, self.now(), detail);
        self.log(&LogLine::Warning(text));
    }
}
