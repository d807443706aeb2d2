//! The task of a wire: it reads and writes one connection at a time, and dials the next when that breaks.

use std::io::{self, IoSlice};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::BytesMut;
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, Interval, MissedTickBehavior};

use super::codec::{self, Message, Operation};
use super::outbox::Batch;
use super::shared::Shared;
use crate::dialer::Dialer;
use crate::error::DialError;
use crate::handshake::{ByteStream, Link};
use crate::notices::NoticeKind;
use crate::server_info::ServerInfo;

const READ_LEN: usize = 256 << 10;
/// A message of this length ends the turn of the task. A turn has 128 steps, so it delivers 32 MiB of shorter ones at most: half of what
/// a subscription holds.
const TURN_ENDING_LEN: usize = 256 << 10;
/// A connection counts as broken when it has been silent for this many intervals between pings.
const SILENT_PINGS_MAX: u32 = 5;
/// The least time between two rounds of attempts to connect.
const RECONNECT_PAUSE: Duration = Duration::from_millis(200);
/// The pause doubles up to this while servers refuse the login.
const REFUSED_PAUSE_MAX: Duration = Duration::from_secs(4);

/// What arrives on a wire.
#[derive(Debug)]
pub enum Event {
    Message(Message),
    /// The server has gained or lost interest in a subject. Only leafnodes learn this.
    Interest {
        subject: String,
        is_added: bool,
    },
    /// The connection broke, and its interest with it.
    Broken,
}

/// Where the events of a wire go.
pub(crate) enum Listener {
    /// All events. While the queue is full, the wire reads nothing.
    Queue(mpsc::Sender<Event>),
    /// All events, within the wire's task.
    Direct(Box<dyn Fn(Event) + Send + Sync>),
}

impl Listener {
    async fn take(&self, event: Event) {
        match self {
            // Without a receiver, the wire still sends.
            Self::Queue(queue) => drop(queue.send(event).await),
            Self::Direct(deliver) => {
                let is_large = matches!(&event, Event::Message(message) if message.size() >= TURN_ENDING_LEN);
                deliver(event);
                // The runtime limits the steps of a task in one turn, and a subscriber needs one for each message. With the same
                // share here, a subscriber on this thread keeps up, and a flood waits in the socket instead of being dropped.
                if is_large {
                    tokio::task::yield_now().await;
                } else {
                    tokio::task::coop::consume_budget().await;
                }
            }
        }
    }
}

pub(super) async fn keep_connected(mut dialer: Dialer, mut link: Link, shared: Arc<Shared>, listener: Listener) {
    loop {
        let connected_at = Instant::now();
        let (reading, writing) = tokio::io::split(link.stream);
        let writer = async {
            write(writing, &shared).await.ok();
            // After a failed write, the reason that the server gave may still be unread.
            tokio::time::sleep(RECONNECT_PAUSE).await;
        };
        // The writer is first, since a flood of messages uses up the turn of the task.
        tokio::select! {
            biased;
            () = writer => {}
            _ = read(reading, link.input, &shared, &listener) => {}
        }
        let update = {
            let mut state = shared.state();
            state.is_connected = false;
            state.pings.clear();
            state.update.clone()
        };
        if let Some(info) = update.filter(|info| info.connect_urls.is_some()) {
            dialer.learn(&info);
        }
        shared.notices.handle_end();
        listener.take(Event::Broken).await;
        tokio::time::sleep_until(connected_at + RECONNECT_PAUSE).await;
        link = reconnect(&mut dialer, &shared).await;
        shared.begin(&link);
        shared.notices.handle_reconnect();
    }
}

/// Dials until a server accepts the login.
async fn reconnect(dialer: &mut Dialer, shared: &Shared) -> Link {
    let mut pause = RECONNECT_PAUSE;
    loop {
        let failures = match dialer.dial(None).await {
            Ok(link) => return link,
            Err(failures) => failures,
        };
        match failures.iter().find(|failure| failure.error.is_refusal()) {
            Some(failure) => {
                if let DialError::Refused(text) = &failure.error {
                    shared.state().complaint = Some(text.clone());
                }
                shared.notices.handle_refusal(&failure.error.reason());
                pause = REFUSED_PAUSE_MAX.min(2 * pause);
            }
            None => pause = RECONNECT_PAUSE,
        }
        tokio::time::sleep(pause).await;
    }
}

/// Reads until the connection ends or is silent for too long.
async fn read(
    mut stream: ReadHalf<Box<dyn ByteStream>>,
    mut input: BytesMut,
    shared: &Shared,
    listener: &Listener,
) -> io::Result<()> {
    let mut ticks = ping_ticks(shared);
    let mut silent_ticks = 0;
    loop {
        while let Some(operation) = codec::decode(&mut input, shared.role).map_err(io::Error::other)? {
            match operation {
                Operation::Message(message) => listener.take(Event::Message(message)).await,
                Operation::Interest { subject, is_added } => {
                    listener.take(Event::Interest { subject, is_added }).await;
                }
                Operation::Ping => shared.owe_pong(),
                Operation::Pong => {
                    shared.notices.handle_pong();
                    let waiter = shared.state().pings.pop_front();
                    if let Some(waiter) = waiter {
                        waiter.send(()).ok();
                    }
                }
                Operation::Error(text) => {
                    let text = text.trim_matches('\'');
                    shared.state().complaint = Some(text.to_owned());
                    shared.notices.handle_error(text);
                }
                Operation::Info(json) => {
                    let Ok(info) = serde_json::from_str::<ServerInfo>(&json) else { continue };
                    if info.is_lame_duck {
                        shared.notices.report(NoticeKind::Warning, "lame duck mode detected");
                    }
                    if info.max_payload > 0 {
                        shared.payload_max.store(info.max_payload, Ordering::Relaxed);
                    }
                    let mut state = shared.state();
                    // Only the `INFO` that follows the login has this.
                    state.greeting.is_of_system |= info.is_of_system;
                    // An `INFO` without addresses does not withdraw those of an earlier one.
                    let earlier_urls = state.update.take().and_then(|earlier| earlier.connect_urls);
                    state.update = Some(ServerInfo { connect_urls: info.connect_urls.or(earlier_urls), ..info });
                }
                Operation::Other => {}
            }
        }
        if input.capacity() - input.len() < READ_LEN / 8 {
            input.reserve(READ_LEN);
        }
        tokio::select! {
            biased;
            count = stream.read_buf(&mut input) => {
                let count = count?;
                if count == 0 {
                    return Ok(());
                }
                silent_ticks = 0;
                shared.received_bytes.fetch_add(count as u64, Ordering::Relaxed);
            }
            _ = ticks.tick() => {
                silent_ticks += 1;
                // The first tick may follow the last bytes at once.
                if silent_ticks > SILENT_PINGS_MAX {
                    return Err(io::ErrorKind::TimedOut.into());
                }
            }
        }
    }
}

/// Writes the subscriptions, and then what is queued, until that fails.
async fn write(mut stream: WriteHalf<Box<dyn ByteStream>>, shared: &Shared) -> io::Result<()> {
    let mut ticks = ping_ticks(shared);
    let mut batch = Batch::default();
    batch.copied.extend(shared.state().subscriptions.values().flatten());
    loop {
        if !batch.pings.is_empty() {
            shared.state().pings.extend(batch.pings.drain(..));
        }
        let mut slices = batch.slices();
        let mut unwritten = slices.as_mut_slice();
        while !unwritten.is_empty() {
            let count = stream.write_vectored(unwritten).await?;
            if count == 0 {
                return Err(io::ErrorKind::WriteZero.into());
            }
            IoSlice::advance_slices(&mut unwritten, count);
        }
        stream.flush().await?;
        shared.outbox().recycle(batch.copied);
        batch = tokio::select! {
            biased;
            _ = ticks.tick() => {
                let mut keepalive = Batch::default();
                keepalive.ping(oneshot::channel().0);
                keepalive
            }
            batch = shared.next_batch() => batch,
        };
    }
}

/// Ticks once in each interval between pings. Time in which the thread was blocked, as by its output, counts as one tick.
fn ping_ticks(shared: &Shared) -> Interval {
    let mut ticks = tokio::time::interval_at(Instant::now() + shared.ping_interval, shared.ping_interval);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    ticks
}
