//! Backups that a migration writes from a stream's messages, and restores on the target.
//!
//! A server's own backup would not do: not every server writes one for a stream in memory, and its configuration, the positions
//! of its consumers and the headers of sourced messages must be changed.

use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, Read};
use std::ops::ControlFlow;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use client::SnapshotHead;
use clock::{Clock, Rng};
use cmd_base::error::CommandError;
use cmd_store::backup::{DATA_FILE, HEAD_FILE, to_older};
use jetstream_api::{ConsumerConfig, RetentionPolicy, StorageType, StreamConfig, StreamInfo, StreamState};
use serde_json::{Value, json};
use store::StoredMessage;
use store_backup::{BackupItem, BackupWriter, Sourcing, read_backup, without_origin_identity};

use crate::position::{Search, create_at};
use crate::relay::reader::{Inboxes, Reader, Stored};
use crate::rules::Facts;
use crate::rules::consumer::{self, Position};
use crate::rules::state::SavedStream;
use crate::rules::stream;
use crate::side::Side;
use crate::task::{failed, for_all, persist};

/// How long a server may take for a chunk of a restore, and for its end.
const RESTORE_WAIT: Duration = Duration::from_secs(600);

/// Writes backups of the streams of one side.
pub(crate) struct Backups<'a> {
    pub(crate) side: &'a Side,
    pub(crate) inboxes: &'a Rc<Inboxes>,
}

/// What a backup was written from.
pub(crate) struct Written {
    /// The stream as it was before.
    info: StreamInfo,
    /// The state of the backup.
    state: StreamState,
    /// The names of the consumers in the backup.
    included: Vec<String>,
    /// The consumers that were left out, because their configurations describe them better than their positions do.
    fresh: Vec<(ConsumerConfig, u64)>,
}

impl Backups<'_> {
    /// Copies a fenced stream with its consumers, in a configuration that accepts no publishes. Returns the source as it was.
    pub(crate) async fn copy(
        &self,
        saved: &SavedStream,
        target: &Side,
        id: &str,
        scratch: &Path,
    ) -> Result<StreamInfo, CommandError> {
        let name = &saved.config.name;
        let config = stream::staged(&saved.wanted, id);
        let folder = scratch.join(Rng::from_system().alphanumeric(8));
        let Written { info, state, included, fresh } = loop {
            let written = self.write(saved, &config, Some(&target.facts), &folder).await?;
            let Written { info, state, .. } = &written;
            // A mirror continues from its origin, wherever its backup ends.
            if config.mirror.is_some() || (state.last_seq >= saved.final_seq && !self.side.has_grown(info).await?) {
                break written;
            }
        };
        // After a restore of the newer format, nats-server forgets the IDs of the messages.
        let mut file = folder.join(DATA_FILE);
        if !target.facts.is_nats_rs && config.storage == StorageType::File {
            let newer = folder.clone();
            let older = folder.join("older");
            file = older.join(DATA_FILE);
            blocking(move || to_older(&newer, &older)).await?;
        }
        match target.find(name).await? {
            // A device creates the streams of MQTT whenever it connects. The plan has checked that they may go.
            Some(left) if stream::mark(&left.config, id).is_some() || stream::is_mqtt(&left.config) => {
                target.delete(name).await?
            }
            Some(_) => return Err(failed("the target already has a stream of this name")),
            None => {}
        }
        let head = SnapshotHead { config: json!(config), state: json!(state) };
        let mut input = File::open(&file)?;
        let give = |len: usize| {
            let mut chunk = Vec::with_capacity(len);
            (&mut input).take(len as u64).read_to_end(&mut chunk).map(|_| chunk)
        };
        let payload_max = target.jetstream.connection().payload_max().await;
        target.jetstream.restore(&head, RESTORE_WAIT, payload_max, give).await?;
        let got = persist(async || target.jetstream.stream(name).await).await?.state;
        let may_shrink = !config.max_age.is_zero() || config.allow_msg_ttl || config.retention != Default::default();
        let lacks =
            got.last_seq < state.last_seq || (got.messages < state.messages && !may_shrink && config.mirror.is_none());
        if lacks {
            let shown = |state: &StreamState| format!("{} messages up to sequence {}", state.messages, state.last_seq);
            return Err(failed(format!("the copy has {}, and the source {}", shown(&got), shown(&state))));
        }
        target.wait_until_listed(name, &included).await?;
        for_all(&fresh, async |(own, seq)| create_at(target, name, own, *seq).await).await?;
        fs::remove_dir_all(&folder).ok();
        Ok(info)
    }

    /// Writes a backup that `backup restore` accepts into a new directory. For a `target`, its consumers are staged, and
    /// the caller creates the fresh ones.
    pub(crate) async fn write(
        &self,
        saved: &SavedStream,
        config: &StreamConfig,
        target: Option<&Facts>,
        folder: &Path,
    ) -> Result<Written, CommandError> {
        let name = &config.name;
        let consumers = self.side.consumers(name).await?;
        let info = persist(async || self.side.jetstream.stream(name).await).await?;
        let mut entries = Vec::new();
        let mut fresh = Vec::new();
        for (found, own) in consumers.iter().filter_map(|it| Some((it, saved.consumers.get(&it.name)?))) {
            let Position { seq, is_fresh } = Search::new(self.side, &info, own).position(saved, found).await?;
            let own = target.map_or_else(|| own.clone(), |facts| consumer::staged(own, &saved.wanted, facts));
            // Other streams would drop messages while a consumer is missing.
            if is_fresh && target.is_some() && config.retention == RetentionPolicy::Limits {
                fresh.push((own, seq));
                continue;
            }
            let position = json!({ "consumer_seq": found.delivered.consumer_seq, "stream_seq": seq.saturating_sub(1) });
            let state = json!({ "delivered": position, "ack_floor": position });
            entries.push((found.name.clone(), json!({ "config": own, "state": state })));
        }
        fs::remove_dir_all(folder).ok();
        fs::DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
        // A backup begins with the number of its messages, but some may expire while they are read. So they are spooled first.
        let mut spool = begin(&folder.join(SPOOL), &json!({}))?;
        let last_seq = info.state.last_seq;
        let last_ts = info.state.last_ts;
        let consumer_count = entries.len() as u64;
        let first_seq = if last_seq == 0 { 0 } else { last_seq.saturating_add(1) };
        let mut state = StreamState { first_seq, last_seq, last_ts, consumer_count, ..StreamState::default() };
        let mut reader = Reader::once(self.inboxes, &info);
        while reader.after < last_seq {
            let batch = reader.fetch(last_seq).await?;
            if batch.is_empty() {
                break;
            }
            for Stored { seq, time, message } in batch.into_iter().filter(|it| it.seq <= last_seq) {
                if state.messages == 0 {
                    state.first_seq = seq;
                    state.first_ts = Some(time);
                }
                state.messages += 1;
                let subject = message.subject.to_vec();
                let payload = message.payload.to_vec();
                let headers = without_origin_identity(&message.headers).into_owned();
                spool
                    .put_message(StoredMessage { seq, timestamp: time, subject, headers, payload })
                    .map_err(io::Error::other)?;
            }
        }
        state.bytes = info.state.bytes;
        spool.finish().map_err(io::Error::other)?.into_inner().map_err(io::Error::from)?;
        let folder = folder.to_owned();
        let head = json!({ "config": config, "state": state });
        let sourcing = Sourcing { identity: stream::identity(&info), ..Sourcing::default() };
        let included = entries.iter().map(|(name, _)| name.clone()).collect();
        blocking(move || Ok(assemble(&folder, &head, &sourcing, &entries)?)).await?;
        Ok(Written { info, state, included, fresh })
    }
}

const SPOOL: &str = "messages";

fn begin(path: &Path, state: &Value) -> io::Result<BackupWriter<BufWriter<File>>> {
    let out = BufWriter::new(File::create(path)?);
    BackupWriter::begin(out, state.to_string().as_bytes(), Clock::real().wall()).map_err(io::Error::other)
}

fn assemble(folder: &Path, head: &Value, sourcing: &Sourcing, consumers: &[(String, Value)]) -> io::Result<()> {
    let mut state = head["state"].clone();
    sourcing.add_to(&mut state);
    let mut writer = begin(&folder.join(DATA_FILE), &state)?;
    let now = Clock::real().wall();
    for (name, entry) in consumers {
        writer.put_consumer(name, entry.to_string().as_bytes(), now).map_err(io::Error::other)?;
    }
    let mut add = |item| {
        if let BackupItem::Message(message) = item {
            writer.put_message(message)?;
        }
        Ok(ControlFlow::Continue(()))
    };
    read_backup(BufReader::new(File::open(folder.join(SPOOL))?), &mut add).map_err(io::Error::other)?;
    writer.finish().map_err(io::Error::other)?.into_inner().map_err(io::Error::from)?;
    fs::write(folder.join(HEAD_FILE), head.to_string())?;
    fs::remove_file(folder.join(SPOOL))
}

/// Makes a written backup durable under the name `kept`.
pub(crate) fn keep(folder: &Path, kept: &Path) -> io::Result<()> {
    let parent = kept.parent().unwrap_or(kept);
    fs::create_dir_all(parent)?;
    for path in [folder.join(DATA_FILE), folder.join(HEAD_FILE), folder.to_owned()] {
        File::open(path)?.sync_all()?;
    }
    fs::rename(folder, kept)?;
    [parent.to_owned(), parent.join("..")].iter().try_for_each(|path| File::open(path)?.sync_all())
}

/// Works on files without stopping the connections.
async fn blocking(work: impl FnOnce() -> Result<(), CommandError> + Send + 'static) -> Result<(), CommandError> {
    tokio::task::spawn_blocking(work).await.map_err(io::Error::other)?
}
