//! `STREAM.RESTORE`: a backup comes in piece by piece and becomes a stream.
//!
//! The stream is made aside while the pieces arrive. Then it is read back, and takes its place. Only a backup of the older
//! form is first written to a file. Whatever fails leaves nothing behind. In a cluster, the meta group first reserves the name
//! and chooses the server that receives the pieces; the other replicas then copy the stream from it.

use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;

use clock::Timestamp;
use disk::OpenMode;
use jetstream_api::advisory::{Action, Client, Event};
use jetstream_api::request::{RestoreRequest, StreamConfigRequest};
use jetstream_api::response::{RestoreStarted, StreamCreated};
use jetstream_api::{ApiError, ErrorCode, StreamConfig};
use jetstream_meta::{Request, StreamRecord, StreamReport};
use monitor_api::Change;
use server_core::Batch;
use store_backup::reader::Backup;
use store_backup::{BackupVersion, ItemVisitor, peek_version, read_backup_within};
use store_scan::InspectError;

use super::answer::Answer;
use super::call::Call;
use super::changes::{Changed, Requester};
use super::cluster::envelope::Stage;
use super::placement::Placement;
use super::transfer::{Listening, TOO_MANY};
use super::upload::{Upload, UploadEnd, UploadReader};
use crate::account::JsAccount;
use crate::cluster::Cluster;
use crate::quota::RestoreRoom;
use crate::restored::{BackupAdmission, PreparedStream};

/// Letters and digits of a restore's id.
const ID_LENGTH: usize = 22;

/// A backup may decompress to twice the room for its messages, and this many bytes more. It also holds consumers and, in the older
/// form, deleted messages.
const PLAIN_SLACK: u64 = 32 << 20;

/// One restore.
struct Restoring {
    placement: Placement,
    client: Client,
    requester: Requester,
    start: Timestamp,
    upload: Arc<Upload>,
    /// Ends with the restore.
    _listening: Listening,
    id: String,
}

/// Responds with the subject on which the pieces are awaited, when the restore has a place.
pub(super) fn begin(call: &mut Call<'_>, name: &str) -> Option<Answer> {
    let Some(cluster) = call.api.cluster() else {
        let config = decode(call)
            .and_then(|(account, request)| account.admit(name, |admission| admission.restore(&request.config, name)));
        return Answer::unless_deferred::<RestoreStarted>(config.and_then(|config| start(call, config, None)));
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
    Answer::unless_deferred::<RestoreStarted>(started)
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

fn start(call: &mut Call<'_>, config: StreamConfig, record: Option<Arc<StreamRecord>>) -> Result<(), ApiError> {
    let placement = Placement { api: Arc::clone(call.api), account: Arc::clone(call.account()?), config, record };
    let client = call.api.client_of(call.message);
    let requester = Requester::of(call.api, call.message, placement.account.name());
    let deferred = call.defer();
    let is_started = call.api.transfers().start(call.message, call.api.clock(), move |batch| {
        let Placement { api, account, config: StreamConfig { name, .. }, .. } = &placement;
        let id = batch.rng.alphanumeric(ID_LENGTH);
        let deliver_subject = format!("$JS.SNAPSHOT.RESTORE.{name}.{id}");
        let upload = Arc::new(Upload::default());
        let _listening = Listening::start(account.state(), &deliver_subject, Arc::<Upload>::clone(&upload));
        tracing::info!("Starting restore for stream '{} > {name}'", account.name());
        let event = Event::RestoreCreate { stream: name.clone(), client: client.clone(), domain: api.domain() };
        api.advise(batch, account.state(), event);
        deferred.send(batch, Answer::of::<RestoreStarted>(Ok(RestoreStarted { deliver_subject }.into())));
        batch.flush();
        Restoring { placement, client, requester, start: batch.now.wall, upload, _listening, id }.run(batch);
    });
    is_started.then_some(()).ok_or_else(|| restore_failed(TOO_MANY))
}

impl Restoring {
    fn run(self, batch: &mut Batch) {
        let Placement { api, account, config, .. } = &self.placement;
        let mut acknowledge = |reply: &[u8]| {
            batch.begin(api.clock().now());
            api.publish(batch, account.state(), (reply, b""), b"", b"");
            batch.flush();
        };
        let mut input = UploadReader::new(&self.upload, &mut acknowledge);
        let prepared = self.prepare(&mut input);
        input.drain();
        let UploadReader { reply, bytes, end, .. } = input;
        batch.begin(api.clock().now());
        let restore = format!("restore for stream '{} > {}'", account.name(), config.name);
        let made = match end {
            Some(UploadEnd::Stalled) => {
                tracing::warn!("{restore} is stalled");
                let error = restore_failed("the upload has stalled");
                self.placement.release(&error);
                return self.respond(batch, &reply, Err(error));
            }
            Some(UploadEnd::NoReply) => {
                Err(restore_failed(&format!("{restore} requires reply subject for each chunk")))
            }
            Some(UploadEnd::Complete) | None => {
                prepared.and_then(|(stream, room)| self.placement.finish(stream, room, account.lock_restores(), batch))
            }
        };
        batch.begin(api.clock().now());
        self.finish(batch, &reply, bytes, made);
    }

    /// Makes the stream aside, and returns it with its room.
    fn prepare(&self, input: &mut dyn Read) -> Result<(PreparedStream, RestoreRoom<'_>), ApiError> {
        let Placement { api, account, config, record } = &self.placement;
        self.placement.check()?;
        let room = RestoreRoom::new(account, config);
        let created = record.as_ref().map_or(api.clock().wall(), |record| record.created);
        let mut admission = BackupAdmission::new(account, config, &room);
        let mut admitted =
            |visit: &mut ItemVisitor<'_>| admission.pass(&mut |visit| self.read(input, &room, visit), visit);
        let prepared = account.prepare_restore(&self.id, &mut admitted, config.clone(), created);
        let BackupAdmission { contents, refusal, .. } = admission;
        let prepared = prepared.map_err(|error| refusal.unwrap_or(error).for_client(config.storage))?;
        self.placement.check_room_of_others(contents.found.bytes)?;
        if contents.absent() > 0 {
            tracing::warn!(
                "The backup of stream '{} > {}' lacks {} messages that left the stream while it was made",
                account.name(),
                config.name,
                contents.absent()
            );
        }
        Ok((prepared, room))
    }

    fn read(&self, input: &mut dyn Read, room: &RestoreRoom<'_>, visit: &mut ItemVisitor<'_>) -> store::Result<()> {
        let plain_max = room.most().saturating_mul(2).saturating_add(PLAIN_SLACK);
        let (version, mut input) = peek_version(input)?;
        if version == BackupVersion::Messages {
            return read_backup_within(input, plain_max, visit).map(drop);
        }
        // Its later files say which messages of the earlier ones are deleted.
        let directory = &self.placement.account.context().directory;
        let path = directory.upload_path(&self.id);
        let unpacked = self
            .save(&mut input, room, &path)
            .map(|()| Backup::read_within(Arc::clone(directory.disk()), &path, plain_max));
        if let Err(error) = directory.disk().remove_file(&path)
            && !error.is_not_found()
        {
            tracing::warn!("cannot remove the upload of a restore in {}: {error}", path.display());
        }
        match unpacked? {
            Ok(backup) => backup.items(visit),
            Err(InspectError::Backup { source, .. }) => Err(store::Error::Backup(source)),
            Err(error) => {
                // It does not concern the client where the server keeps the upload.
                let text = error.to_string().replace(&path.display().to_string(), "the upload");
                Err(store::Error::Backup(io::Error::other(text)))
            }
        }
    }

    fn save(&self, input: &mut dyn Read, room: &RestoreRoom<'_>, path: &Path) -> store::Result<()> {
        let disk = self.placement.account.context().directory.disk();
        path.parent().map_or(Ok(()), |dir| disk.create_dir_all(dir))?;
        let file = disk.open(path, OpenMode::CreateNew)?;
        let mut buffer = vec![0; 256 << 10];
        let mut offset = 0;
        loop {
            let len = input.read(&mut buffer).map_err(store::Error::Backup)?;
            if len == 0 {
                return Ok(());
            }
            room.resize(offset + len as u64).map_err(|_| store::Error::Backup(io::ErrorKind::QuotaExceeded.into()))?;
            file.write_all_at(&buffer[..len], offset)?;
            offset += len as u64;
        }
    }

    fn finish(&self, batch: &mut Batch, reply: &[u8], bytes: u64, made: Result<StreamCreated, ApiError>) {
        let stream = self.placement.config.name.clone();
        let domain = self.placement.api.domain();
        match &made {
            Ok(_) => {
                let restored = Changed::stream(Change::StreamCreated, "restored", &stream);
                self.requester.record(&self.placement.api, Changed { detail: "restored", ..restored });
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
        self.respond(batch, reply, made);
    }

    fn respond(&self, batch: &mut Batch, reply: &[u8], made: Result<StreamCreated, ApiError>) {
        let state = self.placement.account.state();
        if !reply.is_empty() {
            let answer = Answer::of::<StreamCreated>(made.map(Into::into));
            self.placement.api.publish(batch, state, (reply, b""), b"", &answer.payload);
        }
        batch.flush();
    }
}

fn restore_failed(reason: &str) -> ApiError {
    ErrorCode::StreamRestore.because(reason)
}
