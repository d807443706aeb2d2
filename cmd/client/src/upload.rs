//! [`Upload`]: sends a backup to the server that restores it, over a line that may be slow or may break.
//!
//! nats-server gives up silently after 5 s without a chunk. So the length of the chunks follows the speed of the line. And
//! while a response is overdue, the next byte follows every few seconds as a *probe*. A server that is only slow acknowledges
//! it later. If the server has given up, the probe has no responders. If it is acknowledged out of turn, a message was lost.

use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use tokio::time::{Instant, timeout};

use crate::connection::Connection;
use crate::error::Error;
use crate::message::StatusCode;
use crate::subscriber::Subscriber;

const CHUNK_LEN_MIN: usize = 16 << 10;
/// It still arrives in time if a fast line slows down to 640 kbit/s.
const CHUNK_LEN_MAX: usize = 256 << 10;
/// How long a chunk should take.
const CHUNK_TIME: Duration = Duration::from_millis(1500);

const PROBE_INTERVAL: Duration = Duration::from_secs(3);
/// After this long without a sign of the server, it has given up or is gone.
const SILENCE_MAX: Duration = Duration::from_secs(20);

/// How often, and after which pause, the first chunk is repeated if it has found no subscriber.
const INTEREST_WAITS: u32 = 100;
const INTEREST_PAUSE: Duration = Duration::from_millis(20);

pub(crate) struct Upload<'a> {
    pub(crate) connection: &'a Connection,
    pub(crate) stream: &'a str,
    pub(crate) subject: &'a str,
    /// The `max_payload` of the login.
    pub(crate) payload_max: usize,
    /// How long a server that is still working may take for a response.
    pub(crate) idle: Duration,
    /// Whether the empty chunk that ends the upload can serve as a probe.
    pub(crate) may_repeat_end: bool,
}

/// When the connection last showed that it works.
struct Contact {
    at: Instant,
    received_bytes: u64,
    connects: u64,
}

impl Upload<'_> {
    /// Sends what `give` returns, until that is empty. Returns the server's result.
    pub(crate) async fn send(&self, give: &mut impl FnMut(usize) -> std::io::Result<Vec<u8>>) -> Result<Bytes, Error> {
        let mut give = |len| give(len).map(Bytes::from).map_err(|source| Error::Input { source });
        let inbox = self.connection.new_inbox();
        let reply = |number: u64| format!("{inbox}.{number}");
        let mut responses = self.connection.subscribe(&format!("{inbox}.*"), None).await?;
        let len_max = self.payload_max.clamp(1, CHUNK_LEN_MAX);
        let mut len = CHUNK_LEN_MIN.min(len_max);
        let mut interest_waits = INTEREST_WAITS;
        let mut contact = self.contact();
        let mut answered_at = Instant::now();
        let mut sent = 0;
        let mut acknowledged = 0;
        let mut chunk = give(len)?;
        let mut is_due = true;
        loop {
            if std::mem::take(&mut is_due) {
                self.connection.publish(self.subject, Some(&reply(sent)), None, chunk.clone()).await?;
                sent += 1;
            }
            let was_sent = chunk.is_empty();
            let next = timeout(PROBE_INTERVAL.min(self.idle), responses.next());
            let Ok(response) = self.connection.unless_denied(self.subject, next).await? else {
                if answered_at.elapsed() >= self.idle {
                    return Err(Error::RequestTimeout { subject: self.subject.to_owned(), timeout: self.idle });
                }
                self.check_contact(&mut contact, was_sent).await?;
                is_due = !was_sent || self.may_repeat_end;
                chunk = give(1)?;
                continue;
            };
            let response = response.ok_or_else(|| self.broken("the connection was closed", was_sent))?;
            if !response.payload.is_empty() {
                return Ok(response.payload);
            }
            if response.status == Some(StatusCode::NO_RESPONDERS) {
                if sent > 1 || interest_waits == 0 {
                    let result = timeout(PROBE_INTERVAL, result_among(&mut responses)).await.ok().flatten();
                    return result.ok_or_else(|| self.broken("the server no longer works on it", was_sent));
                }
                // In a cluster of nats-server, the response can overtake the interest in the subject that it names.
                tokio::time::sleep(INTEREST_PAUSE).await;
                interest_waits -= 1;
                sent = 0;
                is_due = true;
                continue;
            }
            if response.subject.as_str() != reply(acknowledged) {
                return Err(self.broken("a chunk was lost on the way", was_sent));
            }
            acknowledged += 1;
            if acknowledged == sent && !was_sent {
                len = next_len(chunk.len(), answered_at.elapsed()).min(len_max);
                chunk = give(len)?;
                is_due = true;
            }
            answered_at = Instant::now();
            contact = self.contact();
        }
    }

    fn contact(&self) -> Contact {
        let wire = self.connection.wire();
        Contact { at: Instant::now(), received_bytes: wire.received_bytes(), connects: wire.connects() }
    }

    /// Fails if no probe can show the state of the restore.
    async fn check_contact(&self, last: &mut Contact, was_sent: bool) -> Result<(), Error> {
        // Only the bytes of the PONG matter, whenever they arrive.
        timeout(INTEREST_PAUSE, self.connection.sync()).await.ok();
        let now = self.contact();
        if was_sent && !self.may_repeat_end && now.connects != last.connects {
            return Err(self.broken("the connection was lost", was_sent));
        }
        // A server that has the whole backup does not give up, however long it is silent.
        let is_connected = self.connection.wire().is_connected();
        if is_connected && (was_sent || now.received_bytes != last.received_bytes) {
            *last = now;
        }
        if last.at.elapsed() < SILENCE_MAX {
            Ok(())
        } else {
            Err(self.broken("the server cannot be reached", was_sent))
        }
    }

    fn broken(&self, reason: &'static str, was_sent: bool) -> Error {
        Error::RestoreBroken { stream: self.stream.to_owned(), reason, was_sent }
    }
}

/// Waits for the result, which the end of the server's subscription can overtake.
async fn result_among(responses: &mut Subscriber) -> Option<Bytes> {
    loop {
        let response = responses.next().await?;
        if !response.payload.is_empty() {
            return Some(response.payload);
        }
    }
}

/// Returns the length of the next chunk, after one of `len` bytes has taken this long.
fn next_len(len: usize, taken: Duration) -> usize {
    let factor = CHUNK_TIME.div_duration_f64(taken).min(2.0);
    ((len as f64 * factor) as usize).max(CHUNK_LEN_MIN)
}
