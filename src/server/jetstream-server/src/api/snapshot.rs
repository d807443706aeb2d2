//! `STREAM.SNAPSHOT`: a stream is sent piece by piece, as fast as its receiver acknowledges.
//!
//! The backup has the messages and consumers of the moment at which it starts, except messages that are erased before they are sent.
//!
//! It continues if the stream's leader changes, and fails if this server stops or loses its replica.

use std::io::{self, Write};
use std::sync::Arc;
use std::time::{Duration, Instant};

use clock::Timestamp;
use jetstream::ConsumerBackup;
use jetstream_api::advisory::{Client, Event};
use jetstream_api::request::SnapshotRequest;
use jetstream_api::response::SnapshotStarted;
use jetstream_api::{ApiError, ErrorCode, StreamState};
use memory_budget::Cause;
use parking_lot::{Condvar, Mutex};
use server_core::{AccountState, Batch, Congestion, InternalDelivery, InternalReceiver};
use store::{HeldMessages, StreamStore};
use store_backup::{BackupWriter, Sourcing};
use subject::subject::is_valid_publish_subject;

use super::answer::{Answer, Outcome};
use super::call::{Api, Call};
use super::stream::find;
use super::transfer::{Listening, TOO_MANY};
use crate::stream_owner::{StreamOwner, record_slowed};

/// How long the receiver may leave a piece without acknowledgement.
const ACK_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a backup waits for a subscription to its deliver subject.
const INTEREST_TIMEOUT: Duration = Duration::from_secs(2);

/// How often a backup checks whether its receiver has subscribed, or has room again.
const RECEIVER_POLL: Duration = Duration::from_millis(20);

/// Bytes that are verified at a time, in between others get at the stream.
const CHECKED_BYTES_MAX: u64 = 1 << 20;

/// Letters and digits of a backup's id.
const ID_LENGTH: usize = 22;

/// Why a backup ends early: the status that the receiver is told, and the same in words.
#[derive(Debug, Clone, Copy)]
enum Stopped {
    NoInterest,
    NoFlow,
}

impl Stopped {
    const fn status(self) -> &'static str {
        match self {
            Self::NoInterest => "408 No Interest",
            Self::NoFlow => "408 No Flow Response",
        }
    }

    const fn text(self) -> &'static str {
        match self {
            Self::NoInterest => "no interest",
            Self::NoFlow => "no flow response",
        }
    }
}

/// Pieces that may be sent.
#[derive(Debug)]
struct Window {
    /// No more than this, however often is acknowledged.
    max: usize,
    free: Mutex<usize>,
    changed: Condvar,
}

impl Window {
    fn new(max: usize) -> Self {
        Self { max, free: Mutex::new(max), changed: Condvar::new() }
    }

    /// Waits for room for one piece; false if there is none in time.
    fn take(&self) -> bool {
        let mut free = self.free.lock();
        let until = Instant::now() + ACK_TIMEOUT;
        while *free == 0 {
            if self.changed.wait_until(&mut free, until).timed_out() && *free == 0 {
                return false;
            }
        }
        *free -= 1;
        true
    }
}

impl InternalReceiver for Window {
    fn receive(&self, _: &mut Batch, _: &InternalDelivery<'_>) {
        let mut free = self.free.lock();
        *free = self.max.min(*free + 1);
        drop(free);
        self.changed.notify_one();
    }
}

/// What one backup is made of.
struct Backup {
    api: Arc<Api>,
    account: Arc<AccountState>,
    owner: Arc<StreamOwner>,
    request: SnapshotRequest,
    state: StreamState,
    consumers: Vec<ConsumerBackup>,
    sourcing: Sourcing,
    client: Client,
    start: Timestamp,
}

/// Responds when the backup has a place, and lets the pieces follow. One that waits holds no messages.
pub(super) fn begin(call: &mut Call<'_>, name: &str) -> Option<Answer> {
    if let Err(error) = check_request(call, name) {
        return Some(Answer::of::<SnapshotStarted>(Err(error)));
    }
    let deferred = call.defer();
    let name = name.to_owned();
    let is_started = call.api.transfers().start(call.message, call.api.clock(), move |batch| {
        let mut prepared = None;
        deferred.resume(batch, |call| {
            Some(Answer::of(prepare(call, &name).and_then(|(answer, backup, held)| {
                if backup.request.jsck {
                    backup.check(call.batch)?;
                }
                prepared = Some((backup, held));
                answer
            })))
        });
        if let Some((backup, held)) = prepared {
            backup.run(held, batch);
        }
    });
    (!is_started).then(|| Answer::of::<SnapshotStarted>(Err(ErrorCode::StreamSnapshot.because(TOO_MANY))))
}

fn check_request(call: &Call<'_>, name: &str) -> Result<(Arc<StreamOwner>, SnapshotRequest), ApiError> {
    let account = call.admit()?;
    call.check_not_empty()?;
    let owner = find(call.api.cluster(), account, name)?;
    let request: SnapshotRequest = call.decode()?;
    if !is_valid_publish_subject(request.deliver_subject.as_bytes()) {
        return Err(ErrorCode::SnapshotDeliverSubjectInvalid.error());
    }
    Ok((owner, request))
}

fn prepare(call: &mut Call<'_>, name: &str) -> Result<(Outcome<SnapshotStarted>, Backup, HeldMessages), ApiError> {
    let (owner, request) = check_request(call, name)?;
    let no_consumers = request.no_consumers;
    // A restore without this consumer would also remove the messages that only it needs.
    if let Some((name, reason)) = owner.offline_consumers(call.batch).pop_first().filter(|_| !no_consumers) {
        let text = format!("consumer {name} is offline ({reason}); delete it, or leave the consumers out");
        return Err(ErrorCode::StreamSnapshot.because(text));
    }
    let (held, state, consumers, identity) = call.run(&owner, |stream, _| {
        let mut memory = owner.memory.new_hold();
        let held = stream
            .store_for_backup()
            .hold_messages()
            .inspect(|held| held.count_memory(move |bytes| memory.resize(bytes)));
        let state = stream.state(false);
        let consumers = if no_consumers { Vec::new() } else { stream.consumer_backups(state.last_seq) };
        (held, state, consumers, stream.identity())
    })?;
    let held = held.map_err(|error| ErrorCode::StreamSnapshot.because(error))?;
    let sourcing = Sourcing::of_held(&held, identity);
    let mut config = (*owner.config()).clone();
    config.set_first_created(None);
    let body = SnapshotStarted { config: Some(config), state: Some(state.clone()) };
    let api = Arc::clone(call.api);
    let account = Arc::clone(call.state());
    let client = call.api.client_of(call.message);
    let start = call.batch.now.wall;
    Ok((Ok(body.into()), Backup { api, account, owner, request, state, consumers, sourcing, client, start }, held))
}

impl Backup {
    /// Verifies every checksum of the stream.
    ///
    /// # Errors
    /// 10064 if messages are damaged, or can't be read.
    fn check(&self, batch: &mut Batch) -> Result<(), ApiError> {
        let failed = |why: String| ErrorCode::StreamSnapshot.because(why);
        let ended = || failed("the stream has ended".to_owned());
        // Verifying goes round: the first end may be that of a round that others have begun.
        for _ in 0..2 {
            loop {
                let step = self.owner.follow_up(batch, |stream, _| stream.scrub(CHECKED_BYTES_MAX));
                let step =
                    step.ok_or_else(ended)?.map_err(|error| failed(format!("snapshot check failed: {error}")))?;
                if step.is_round_done {
                    break;
                }
            }
        }
        let lost = self.owner.follow_up(batch, |stream, _| {
            let lost = stream.store().lost();
            lost.seqs.len().saturating_sub(lost.earlier_msgs)
        });
        let lost = lost.ok_or_else(ended)?;
        let found = || failed(format!("snapshot check detected {lost} bad messages"));
        if lost == 0 { Ok(()) } else { Err(found()) }
    }

    fn run(mut self, held: HeldMessages, batch: &mut Batch) {
        let stream = self.owner.name().to_owned();
        let domain = self.api.domain();
        let account = self.owner.account().name().to_owned();
        tracing::info!("Starting snapshot for stream '{account} > {stream}'");
        let state = self.state.clone();
        let client = self.client.clone();
        self.api.advise(batch, &self.account, Event::SnapshotCreate { stream: stream.clone(), state, client, domain });
        batch.flush();
        let sent = self.send(held, batch);
        self.refresh(batch);
        let (headers, error) = match &sent {
            Ok(()) => ("NATS/1.0 204\r\n\r\n".to_owned(), String::new()),
            Err(error) => (format!("NATS/1.0 {}\r\n\r\n", error.status), error.text.clone()),
        };
        let to = (self.request.deliver_subject.as_bytes(), b"".as_slice());
        self.api.publish(batch, &self.account, to, headers.as_bytes(), b"");
        if error.is_empty() {
            tracing::info!("Completed snapshot of {} bytes for stream '{account} > {stream}'", self.state.bytes);
        } else {
            tracing::warn!("Snapshot for stream '{account} > {stream}' failed: {error}");
        }
        let start = self.start;
        let end = batch.now.wall;
        let client = self.client.take();
        let domain = self.api.domain();
        self.api.advise(batch, &self.account, Event::SnapshotComplete { stream, start, end, client, domain, error });
    }

    fn refresh(&self, batch: &mut Batch) {
        batch.begin(self.api.clock().now());
    }

    fn send(&self, held: HeldMessages, batch: &mut Batch) -> Result<(), Failure> {
        let id = batch.rng.alphanumeric(ID_LENGTH);
        let ack_subject = format!("$JS.SNAPSHOT.ACK.{}.{id}", self.owner.name());
        let chunk_len = self.request.chunk_len();
        let window_len = self.request.window_len();
        let window = Arc::new(Window::new(window_len.max(chunk_len) / chunk_len));
        let _listening = Listening::start(&self.account, &format!("{ack_subject}.>"), Arc::<Window>::clone(&window));
        self.await_interest();
        let pieces = Pieces {
            backup: self,
            batch,
            window,
            ack_subject,
            piece: Vec::with_capacity(chunk_len),
            piece_len: chunk_len,
            sent: 0,
            stopped: None,
        };
        self.write(held, pieces)
    }

    /// Waits for a subscription to the deliver subject itself.
    ///
    /// The official tool chooses a subject that its wildcard subscription for responses matches, which discards unknown messages.
    /// It subscribes to that subject only after it has read the response, so anything sent earlier is lost.
    fn await_interest(&self) {
        let subject = self.request.deliver_subject.as_bytes();
        let until = Instant::now() + INTEREST_TIMEOUT;
        while !self.account.has_exact_subscriber(subject) && Instant::now() < until {
            std::thread::sleep(RECEIVER_POLL);
        }
    }

    /// Waits while a consumer would. The windows of all backups together can exceed the memory budget.
    ///
    /// A receiver that does not read is closed at its write deadline, which ends the wait.
    fn await_room(&self) {
        while let Some(congestion) = self.account.congestion(self.request.deliver_subject.as_bytes()) {
            if congestion == Congestion::Budget {
                record_slowed(&self.owner, Cause::ConsumersWait);
            }
            std::thread::sleep(RECEIVER_POLL);
        }
    }

    fn has_interest(&self) -> bool {
        self.account.interest.has_interest(self.request.deliver_subject.as_bytes())
    }

    fn write(&self, mut held: HeldMessages, pieces: Pieces<'_>) -> Result<(), Failure> {
        let state = StreamState { consumer_count: self.consumers.len() as u64, ..self.state.clone() };
        let mut state = serde_json::to_value(state).map_err(Failure::internal)?;
        self.sourcing.add_to(&mut state);
        let mut writer = BackupWriter::begin(pieces, state.to_string().as_bytes(), self.start)?;
        for consumer in &self.consumers {
            writer.put_consumer(&consumer.name, &consumer.json, self.start)?;
        }
        let mut absent = self.state.messages;
        while let Some(message) = held.next_message(&mut |act| self.with_store(writer.get_mut().batch(), act))? {
            absent = absent.saturating_sub(1);
            let sent = writer.get_mut().sent;
            writer.put_message(message)?;
            // The receiver may have kept this thread waiting.
            if writer.get_mut().sent != sent {
                held.check_room(self.owner.account().lacks_disk_space())?;
            }
        }
        if absent > 0 {
            let account = self.owner.account().name();
            let stream = self.owner.name();
            tracing::warn!("Snapshot for stream '{account} > {stream}' lacks {absent} erased or damaged messages");
        }
        writer.finish()?.finish()
    }

    /// A replica keeps its store when it stops leading, so the backup continues.
    fn with_store(&self, batch: &mut Batch, act: &mut dyn FnMut(&mut dyn StreamStore)) {
        self.refresh(batch);
        if self.owner.with_stream(batch, |stream, _| act(stream.store_for_backup())).is_none() {
            self.owner.with_applied(batch, |applied| act(applied.store_mut()));
        }
        batch.flush();
    }
}

/// Why a backup failed.
#[derive(Debug)]
struct Failure {
    status: String,
    text: String,
}

impl Failure {
    fn internal(text: impl ToString) -> Self {
        let text = text.to_string();
        Self { status: format!("500 {}", text.replace(['\r', '\n'], " ")), text }
    }
}

impl From<store::Error> for Failure {
    fn from(error: store::Error) -> Self {
        let source = if let store::Error::Backup(source) = &error { source.get_ref() } else { None };
        let stopped = source.and_then(|inner| inner.downcast_ref::<StoppedError>());
        match stopped {
            Some(StoppedError(stopped)) => {
                Self { status: stopped.status().to_owned(), text: stopped.text().to_owned() }
            }
            None => source.map_or_else(|| Self::internal(&error), Self::internal),
        }
    }
}

/// The way of [`Stopped`] through a writer.
#[derive(Debug)]
struct StoppedError(Stopped);

impl std::fmt::Display for StoppedError {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str(self.0.text())
    }
}

impl std::error::Error for StoppedError {}

/// Takes bytes and sends them in pieces.
struct Pieces<'a> {
    backup: &'a Backup,
    batch: &'a mut Batch,
    window: Arc<Window>,
    ack_subject: String,
    piece: Vec<u8>,
    piece_len: usize,
    sent: u64,
    stopped: Option<Stopped>,
}

impl Pieces<'_> {
    fn batch(&mut self) -> &mut Batch {
        self.batch
    }

    /// Sends a full piece, which the receiver acknowledges.
    fn send_full(&mut self) -> io::Result<()> {
        let stopped = match self.stopped {
            Some(stopped) => Some(stopped),
            None if !self.backup.has_interest() => Some(Stopped::NoInterest),
            None if !self.window.take() => Some(Stopped::NoFlow),
            None => None,
        };
        if let Some(stopped) = stopped {
            self.stopped = Some(stopped);
            return Err(io::Error::other(StoppedError(stopped)));
        }
        self.sent += 1;
        let reply = format!("{}.{}.{}", self.ack_subject, self.piece.len(), self.sent);
        self.publish(reply.as_bytes());
        Ok(())
    }

    fn publish(&mut self, reply: &[u8]) {
        let backup = self.backup;
        backup.await_room();
        backup.refresh(self.batch);
        let to = (backup.request.deliver_subject.as_bytes(), reply);
        backup.api.publish(self.batch, &backup.account, to, b"", &self.piece);
        self.batch.flush();
        self.piece.clear();
    }

    /// Sends what is left, which is not acknowledged.
    fn finish(mut self) -> Result<(), Failure> {
        if !self.piece.is_empty() {
            self.publish(b"");
        }
        Ok(())
    }
}

impl Write for Pieces<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let room = self.piece_len - self.piece.len();
        let taken = bytes.get(..room.min(bytes.len())).unwrap_or_default();
        self.piece.extend_from_slice(taken);
        if self.piece.len() == self.piece_len {
            self.send_full()?;
        }
        Ok(taken.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
