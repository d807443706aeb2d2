//! Receives the backup of one stream, checks it, and completes it if necessary.

use std::fs::File;
use std::io::{self, Write};
use std::ops::ControlFlow;
use std::path::Path;

use client::{JetStream, SnapshotHead, SnapshotOptions, removed_count};
use cmd_base::error::CommandErrorKind::{Denied, Timeout, Unavailable};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::interrupt::interruptible;
use cmd_base::progress::Progress;
use cmd_store::backup::{
    Checked, Expected, HEAD_FILE, StreamManifest, Warning, absence_warning, check, may_lack_keys, read_json, write_json,
};
use jetstream_api::{StreamConfig, StreamInfo, StreamState, short_hash};
use serde::Deserialize;
use serde_json::{Value, json};
use store_backup::{BackupItem, BackupVersion, BackupWriter, Contents, Sourcing, peek_version, read_backup};
use store_inspect::backup::BackupSummary;

use super::completion::complete;
use super::target::Target;

/// The data file is synced after this many bytes. One sync of gigabytes would stall a server that uses the same disk.
const SYNC_AFTER: usize = 4 << 20;

#[derive(Clone, Copy)]
pub(super) struct Download<'a> {
    pub(super) jetstream: &'a JetStream,
    pub(super) stream: &'a str,
    pub(super) options: SnapshotOptions,
}

impl Download<'_> {
    /// Writes a backup beside the previous one, and replaces that once it is checked. Returns its figures and warnings.
    pub(super) async fn to_directory(
        self,
        target: &Target,
        is_last_attempt: bool,
        progress: &Progress,
    ) -> Result<(BackupSummary, Vec<Warning>), CommandError> {
        let failed = |error: io::Error| CommandError::unwritable(target.path(), &error);
        let (staged, data) = target.stage().map_err(failed)?;
        let created = clock::Clock::real().wall();
        let SnapshotHead { config, state } = self.to_file(File::create_new(&data).map_err(failed)?, progress).await?;
        let check_with = async |state: Value| {
            write_json(&staged.path().join(HEAD_FILE), &json!({ "config": config, "state": state })).map_err(failed)?;
            self.check(staged.path()).await
        };
        let mut checked = check_with(state.clone()).await?;
        let (erased, mut obstacle) = self.count_erased(&state, &checked.contents).await;
        checked.erased = erased;
        if may_lack_keys(&checked.config, &checked.contents) {
            match complete(self.jetstream, self.stream, &data, checked.contents.clone()).await {
                Ok(state) => checked = check_with(state).await?,
                // Most keys are better than no backup. An import or a leafnode can drop requests without denying them.
                Err(error)
                    if error.kind() == Denied || (is_last_attempt && matches!(error.kind(), Unavailable | Timeout)) =>
                {
                    obstacle =
                        Some(Warning::incomplete(format!("the backup cannot be completed: {}", error.summary())));
                }
                Err(error) => return Err(error),
            }
        }
        let directory = staged.path().to_owned();
        let summary = checked.summary();
        interruptible(move || Ok(StreamManifest::write(&directory, created, summary, erased)))
            .await?
            .map_err(failed)?;
        target.replace(&staged).map_err(failed)?;
        Ok((checked.summary(), checked.warnings().into_iter().chain(obstacle).collect()))
    }

    /// Writes a backup to standard output, and checks it on the way. Returns warnings if it lacks messages.
    pub(super) async fn to_output(self) -> Result<Vec<Warning>, CommandError> {
        let (reader, mut copy) = io::pipe()?;
        let checking = tokio::task::spawn_blocking(move || {
            let mut contents = Contents::default();
            let read = read_backup(io::BufReader::new(reader), &mut |item| {
                let is_file = matches!(item, BackupItem::File { .. });
                if is_file { Ok(()) } else { contents.add(&item) }.map(ControlFlow::Continue)
            });
            read.map(|_| contents)
        });
        let take = move |chunk: &[u8]| {
            // It fails only if the check has, which knows the reason.
            copy.write_all(chunk).ok();
            io::stdout().write_all(chunk)
        };
        let head = self.jetstream.snapshot(self.stream, self.options, |_| {}, take).await?;
        io::stdout().flush()?;
        let checked = checking.await.map_err(io::Error::other)?;
        let contents = checked.map_err(|error| CommandError::new(CommandErrorKind::Failed, error))?;
        let (erased, damage) = self.count_erased(&head.state, &contents).await;
        Ok(absence_warning(&head.config, &contents, erased).into_iter().chain(damage).collect())
    }

    /// Counts the messages that a backup of one moment lacks, if the stream shows that they may have been erased since `state`.
    /// Otherwise it returns a warning.
    async fn count_erased(self, state: &Value, contents: &Contents) -> (u64, Option<Warning>) {
        if contents.absent() == 0 || Sourcing::of_state(&contents.state).is_none() {
            return (0, None);
        }
        let before = StreamState::deserialize(state).unwrap_or_default();
        let text = match self.jetstream.stream(self.stream).await {
            Ok(now) if now.state.lost == before.lost && removed_count(&before, &now.state) >= contents.absent() => {
                return (contents.absent(), None);
            }
            Ok(_) => "the server could not read the messages that the backup lacks".to_owned(),
            Err(error) => format!("it is unknown whether the messages that the backup lacks were erased: {error}"),
        };
        (0, Some(Warning::incomplete(text)))
    }

    /// Returns the figures of an intact backup that has exactly what a new one would have.
    pub(super) async fn up_to_date(self, target: &Target) -> Result<Option<BackupSummary>, CommandError> {
        let path = target.path();
        // Without a manifest, its replacement may have been interrupted.
        let (Ok(Some(head)), Ok(Some(_))) = (read_json(&path.join(HEAD_FILE)), StreamManifest::read(path)) else {
            return Ok(None);
        };
        let live = self.jetstream.stream(self.stream).await?;
        // The positions of consumers cannot be requested in full.
        if !is_unchanged(&head, &live) || (live.state.consumer_count > 0 && !self.options.no_consumers) {
            return Ok(None);
        }
        let Ok(checked) = self.check(path).await else { return Ok(None) };
        let identity = live.created.map(|created| short_hash(&created.to_string()));
        let is_same_stream = Sourcing::of_state(&checked.contents.state).is_none_or(|it| Some(it.identity) == identity);
        let is_equal = checked.contents.consumers.is_empty() && checked.contents.found.msgs == live.state.messages;
        Ok((is_same_stream && is_equal).then(|| checked.summary()))
    }

    async fn to_file(self, file: File, progress: &Progress) -> Result<SnapshotHead, CommandError> {
        let (mut reader, mut writer) = io::pipe()?;
        let is_stable = self.jetstream.is_nats_rs();
        let saving = tokio::task::spawn_blocking(move || {
            let mut out = PacedFile { file, unsynced: 0 };
            if is_stable {
                io::copy(&mut io::BufReader::with_capacity(64 << 10, reader), &mut out)?;
            } else {
                copy_in_stable_chunks(&mut reader, &mut out).map_err(io::Error::other)?;
            }
            out.file.sync_all()
        });
        let bar = progress.byte_bar(self.stream, 0);
        let total = |head: &SnapshotHead| bar.set_length(head.state["bytes"].as_u64().unwrap_or(0));
        let take = |chunk: &[u8]| writer.write_all(chunk).map(|()| bar.inc(chunk.len() as u64));
        let head = self.jetstream.snapshot(self.stream, self.options, total, take).await;
        bar.finish_and_clear();
        drop(writer);
        match (head, saving.await.map_err(io::Error::other)?) {
            // The pipe fails if its reader has, which knows the reason.
            (Ok(_) | Err(client::Error::Output { .. }), Err(source)) => Err(client::Error::Output { source }.into()),
            (head, _) => Ok(head?),
        }
    }

    async fn check(self, directory: &Path) -> Result<Checked, CommandError> {
        let directory = directory.to_owned();
        interruptible(move || check(&directory, &Expected::Config, &mut |_| {})?.restorable()).await
    }
}

/// A file that is synced while it is written.
struct PacedFile {
    file: File,
    unsynced: usize,
}

impl Write for PacedFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.unsynced >= SYNC_AFTER {
            self.unsynced = 0;
            self.file.sync_data()?;
        }
        self.file.write(bytes).inspect(|len| self.unsynced += len)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Compresses a backup again with [`BackupWriter`]. nats-server ends its chunks at fixed lengths, so all of them change when
/// the first message expires. The older form is copied as it is.
fn copy_in_stable_chunks(input: &mut dyn io::Read, out: &mut PacedFile) -> store::Result<()> {
    let (version, mut input) = peek_version(input)?;
    if version == BackupVersion::Files {
        return io::copy(&mut input, out).map(drop).map_err(store::Error::Backup);
    }
    let now = clock::Clock::real().wall();
    let no_state = || store::Error::Backup(io::Error::other("its first entry is not the stream's state"));
    let mut out = Some(out);
    let mut writer = None;
    read_backup(input, &mut |item| {
        match (item, out.take()) {
            (BackupItem::State(state), Some(out)) => writer = Some(BackupWriter::begin(out, &state, now)?),
            (item, _) => writer.as_mut().ok_or_else(no_state)?.put_item(item, now)?,
        }
        Ok(ControlFlow::Continue(()))
    })?;
    writer.ok_or_else(no_state)?.finish().map(drop)
}

/// Whether a stream has the configuration and the state of a backup's head. The times tell it from a stream that was
/// created again with as many messages.
fn is_unchanged(head: &Value, live: &StreamInfo) -> bool {
    let figures = |it: &StreamState| (it.messages, it.bytes, it.first_seq, it.first_ts, it.last_seq, it.last_ts);
    let settings = |mut config: StreamConfig| {
        // Servers add their version to some responses.
        config.metadata.retain(|key, _| !key.starts_with("_nats."));
        config
    };
    StreamState::deserialize(&head["state"]).is_ok_and(|saved| figures(&saved) == figures(&live.state))
        && StreamConfig::deserialize(&head["config"])
            .is_ok_and(|saved| settings(saved) == settings(live.config.clone()))
}
