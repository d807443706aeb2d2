//! `STREAM.RESTORE`: a backup comes in piece by piece and becomes a stream.
//!
//! The pieces are written to a file beside the stores; once all of them are there the stream is made aside, read back, and
//! takes its place. Whatever fails leaves nothing behind. In a cluster, the meta group first reserves the name and chooses the
//! server that receives the pieces; the other replicas then copy the stream from it.

use std::collections::VecDeque;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use clock::Timestamp;
use disk::{File, OpenMode};
use jetstream_api::advisory::{Action, Client, Event};
use jetstream_api::request::{RestoreRequest, StreamConfigRequest};
use jetstream_api::response::{RestoreStarted, StreamCreated};
use jetstream_api::{ApiError, ErrorCode, StreamConfig};
use jetstream_meta::{Request, StreamRecord, StreamReport};
use parking_lot::{Condvar, Mutex};
use server_core::{Batch, InternalDelivery, InternalReceiver};

use super::answer::{Answer, Outcome};
use super::call::Call;
use super::cluster::envelope::Stage;
use super::placement::Placement;
use super::transfer::Listening;
use crate::account::JsAccount;
use crate::cluster::Cluster;
use crate::quota::RestoreRoom;
use crate::restored::RestoreError;

/// How long the sender may be silent.
const SILENCE_MAX: Duration = Duration::from_secs(5);

/// Bytes that may wait to be written; whoever sends more without waiting for acknowledgements fails.
const WAITING_BYTES_MAX: usize = 64 << 20;

/// What a piece counts besides its bytes, so that empty ones are bounded, too.
const PIECE_OVERHEAD: usize = 256;

/// Letters and digits of a restore's id.
const ID_LENGTH: usize = 22;

/// A piece of the backup; an empty one is the end.
struct Piece {
    bytes: Vec<u8>,
    reply: Vec<u8>,
}

impl Piece {
    fn weight(&self) -> usize {
        self.bytes.len() + self.reply.len() + PIECE_OVERHEAD
    }
}

#[derive(Default)]
struct Waiting {
    pieces: VecDeque<Piece>,
    bytes: usize,
    is_over: bool,
}

/// Pieces on their way from whoever reads them to the thread of the restore.
#[derive(Default)]
struct Upload {
    waiting: Mutex<Waiting>,
    arrived: Condvar,
}

impl Upload {
    /// Waits for the next piece; `None` if none comes in time, or too many came at once.
    fn next(&self) -> Option<Piece> {
        let until = Instant::now() + SILENCE_MAX;
        let mut waiting = self.waiting.lock();
        loop {
            if waiting.is_over {
                return None;
            }
            if let Some(piece) = waiting.pieces.pop_front() {
                waiting.bytes -= piece.weight();
                return Some(piece);
            }
            if self.arrived.wait_until(&mut waiting, until).timed_out() && waiting.pieces.is_empty() {
                return None;
            }
        }
    }
}

impl InternalReceiver for Upload {
    fn receive(&self, _: &mut Batch, message: &InternalDelivery<'_>) {
        let mut waiting = self.waiting.lock();
        if waiting.is_over {
            return;
        }
        let piece = Piece { bytes: message.payload.to_vec(), reply: message.reply.to_vec() };
        waiting.bytes += piece.weight();
        if waiting.bytes > WAITING_BYTES_MAX {
            waiting.is_over = true;
            waiting.pieces.clear();
        } else {
            waiting.pieces.push_back(piece);
        }
        self.arrived.notify_one();
    }
}

/// One restore.
struct Restoring {
    placement: Placement,
    client: Client,
    start: Timestamp,
    upload: Arc<Upload>,
    /// Ends with the restore.
    _listening: Listening,
    file: PathBuf,
}

/// Answers with the subject on which the pieces are awaited.
pub(super) fn begin(call: &mut Call<'_>, name: &str) -> Option<Answer> {
    let Some(cluster) = call.api.cluster() else {
        let config = decode(call)
            .and_then(|(account, request)| account.admit(name, |admission| admission.restore(&request.config, name)));
        return Some(Answer::of(config.and_then(|config| start(call, config, None))));
    };
    if !matches!(call.stage(), Stage::Restoring { .. }) {
        return Answer::unless_deferred::<RestoreStarted>(reserve(call, cluster, name));
    }
    let Some(record) = cluster.take_reservation((call.state().name.as_str(), name), &call.envelope.state) else {
        return Answer::unless_deferred::<RestoreStarted>(Err(ErrorCode::ClusterNotAvail.error()));
    };
    let started = start(call, (*record.config).clone(), Some(Arc::clone(&record)));
    if let Err(error) = &started {
        cluster.report(record.id, StreamReport::Failed(error.clone()));
    }
    Some(Answer::of(started))
}

fn decode<'a>(call: &Call<'a>) -> Result<(&'a Arc<JsAccount>, RestoreRequest), ApiError> {
    let account = call.admit()?;
    call.check_not_empty()?;
    Ok((account, call.decode()?))
}

fn reserve(call: &mut Call<'_>, cluster: &Cluster, name: &str) -> Result<(), ApiError> {
    let (account, RestoreRequest { config, state }) = decode(call)?;
    let mut request = call.stream_request(account, name, StreamConfigRequest { config, pedantic: false });
    // The client's figure only guides the placement; the backup is measured when it has come.
    request.stored_bytes = state.bytes;
    call.submit_in_stages::<RestoreStarted>(cluster, Request::Restore(request));
    Ok(())
}

fn start(call: &mut Call<'_>, config: StreamConfig, record: Option<Arc<StreamRecord>>) -> Outcome<RestoreStarted> {
    let account = call.account()?;
    let name = config.name.clone();
    let id = call.batch.rng.alphanumeric(ID_LENGTH);
    let deliver_subject = format!("$JS.SNAPSHOT.RESTORE.{name}.{id}");
    let upload = Arc::new(Upload::default());
    let listening = Listening::start(call.state(), &deliver_subject, Arc::<Upload>::clone(&upload));
    let client = call.api.client_of(call.message);
    let start = call.batch.now.wall;
    let file = account.context().directory.upload_path(&id);
    let api = Arc::clone(call.api);
    let account = Arc::clone(account);
    let event =
        Event::RestoreCreate { stream: name.clone(), client: call.api.client_of(call.message), domain: api.domain() };
    tracing::info!("Starting restore for stream '{} > {name}'", account.name());
    api.advise(call.batch, call.state(), event);
    let restoring = Restoring {
        placement: Placement { api: Arc::clone(&api), account, config, record },
        client,
        start,
        upload,
        _listening: listening,
        file,
    };
    if !api.transfers().start("restore", &call.message.account.name, api.clock(), move |batch| restoring.run(batch)) {
        return Err(ErrorCode::StreamRestore.because("too many concurrent backups and restores"));
    }
    Ok(RestoreStarted { deliver_subject }.into())
}

impl Restoring {
    fn run(self, batch: &mut Batch) {
        let room = RestoreRoom::new(&self.placement.account, &self.placement.config);
        let received = self.receive(&room, batch);
        self.refresh(batch);
        let name = self.placement.config.name.clone();
        let account = self.placement.account.name().to_owned();
        match received {
            Received::Stalled => {
                tracing::warn!("restore for stream '{account} > {name}' is stalled");
                self.placement.release(&restore_failed("the upload has stalled"));
            }
            Received::Refused(reply, reason) => {
                drop(room);
                self.finish(batch, reply, 0, Err(restore_failed(&reason)));
            }
            Received::All(reply, bytes) => {
                let made = self.make(room, batch);
                self.refresh(batch);
                self.finish(batch, reply, bytes, made);
            }
        }
        if let Err(error) = self.placement.account.context().directory.disk().remove_file(&self.file)
            && !error.is_not_found()
        {
            tracing::warn!("cannot remove the upload of a restore in {}: {error}", self.file.display());
        }
    }

    fn refresh(&self, batch: &mut Batch) {
        batch.begin(self.placement.api.clock().now());
    }

    fn create_file(&self) -> Result<Arc<dyn File>, disk::Error> {
        let disk = self.placement.account.context().directory.disk();
        if let Some(dir) = self.file.parent() {
            disk.create_dir_all(dir)?;
        }
        disk.open(&self.file, OpenMode::CreateNew)
    }

    fn receive(&self, room: &RestoreRoom<'_>, batch: &mut Batch) -> Received {
        let state = self.placement.account.state();
        let file = match self.create_file() {
            Ok(file) => file,
            Err(error) => return Received::Refused(Vec::new(), error.to_string()),
        };
        let mut bytes = 0_u64;
        while let Some(piece) = self.upload.next() {
            if piece.reply.is_empty() {
                let what = format!(
                    "restore for stream '{} > {}' requires reply subject for each chunk",
                    self.placement.account.name(),
                    self.placement.config.name
                );
                return Received::Refused(piece.reply, what);
            }
            if piece.bytes.is_empty() {
                return Received::All(piece.reply, bytes);
            }
            let end = bytes + piece.bytes.len() as u64;
            if let Err(error) = room.resize(end) {
                return Received::Refused(piece.reply, error.description);
            }
            if let Err(error) = file.write_all_at(&piece.bytes, bytes) {
                return Received::Refused(piece.reply, error.to_string());
            }
            bytes = end;
            self.refresh(batch);
            self.placement.api.publish(batch, state, (&piece.reply, b""), b"", b"");
            batch.flush();
        }
        Received::Stalled
    }

    fn make(&self, room: RestoreRoom<'_>, batch: &mut Batch) -> Result<StreamCreated, ApiError> {
        let placement = &self.placement;
        let account = &self.placement.account;
        let restoring = account.lock_restores();
        placement.check()?;
        // It does not concern the client where the server keeps the upload.
        let failed = |error: RestoreError| error.for_client(&format!("{}: ", self.file.display()));
        let (backup, bytes) = account.admit_backup(&self.file, &self.placement.config, &room).map_err(failed)?;
        placement.check_room_of_others(bytes)?;
        let created = self.placement.record.as_ref().map_or(self.placement.api.clock().wall(), |record| record.created);
        let prepared = account.prepare_restore(&backup, self.placement.config.clone(), created).map_err(failed)?;
        drop(backup);
        placement.finish(prepared, room, restoring, batch)
    }

    fn finish(&self, batch: &mut Batch, reply: Vec<u8>, bytes: u64, made: Result<StreamCreated, ApiError>) {
        let stream = self.placement.config.name.clone();
        let domain = self.placement.api.domain();
        match &made {
            Ok(_) => {
                self.placement.api.announce_stream(batch, self.placement.account.state(), &stream, Action::Create);
                tracing::info!(
                    "Completed restore of {bytes} bytes for stream '{} > {stream}'",
                    self.placement.account.name()
                )
            }
            Err(error) => {
                self.placement.release(error);
                tracing::warn!(
                    "Restore failed for {bytes} bytes for stream '{} > {stream}': {error}",
                    self.placement.account.name()
                );
            }
        }
        let start = self.start;
        let end = batch.now.wall;
        let client = self.client.clone();
        let state = self.placement.account.state();
        self.placement.api.advise(batch, state, Event::RestoreComplete { stream, start, end, bytes, client, domain });
        if !reply.is_empty() {
            let answer = Answer::of::<StreamCreated>(made.map(Into::into));
            self.placement.api.publish(batch, state, (&reply, b""), b"", &answer.payload);
        }
        batch.flush();
    }
}

fn restore_failed(reason: &str) -> ApiError {
    ErrorCode::StreamRestore.because(reason)
}

/// How an upload ended.
enum Received {
    /// All of it is there: where the answer goes, and how many bytes came.
    All(Vec<u8>, u64),
    /// It can't be taken: where that is told, and why.
    Refused(Vec<u8>, String),
    /// Nothing came for too long.
    Stalled,
}
