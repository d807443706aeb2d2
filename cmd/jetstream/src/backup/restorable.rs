//! [`Restorable`]: a checked backup with the changes that a restore makes, and its way to the server.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use client::{JetStream, MESSAGE_BACKUP, SnapshotHead};
use cmd_base::error::CommandError;
use cmd_base::incomplete;
use cmd_base::interrupt::interruptible;
use cmd_base::invocation::Invocation;
use cmd_base::local_file::private_directory;
use cmd_base::quantity;
use cmd_store::backup::{
    BucketRename, DATA_FILE, Expected, HEAD_FILE, Warning, check, data_file, read, read_json, to_older, write_json,
};
use jetstream_api::owner::OWNER_KEY;
use jetstream_api::{StreamConfig, StreamSource, key_value};
use serde::Deserialize;
use serde_json::{Value, json};
use store_inspect::backup::BackupFormat;

use super::adaptation::{Adaptation, Survey};
use super::restore::{EditArgs, HowArgs};

#[derive(Clone)]
pub(super) struct Restorable {
    pub(super) path: PathBuf,
    /// The configuration to restore: as JSON with all its fields, and as far as this release knows them.
    pub(super) json: Value,
    pub(super) config: StreamConfig,
    pub(super) adaptation: Adaptation,
    pub(super) warnings: Vec<Warning>,
    /// See [`Survey::emptied`].
    pub(super) emptied: Vec<String>,
    /// See [`cmd_store::backup::installation::Stream::readers`].
    readers: Vec<String>,
    /// The former name of a renamed stream whose push consumers keep their subjects.
    pushes_like: Option<String>,
    consumer_metadata: BTreeMap<String, BTreeMap<String, String>>,
}

impl Restorable {
    /// Reads the whole backup, and fails unless it can be restored.
    pub(super) async fn check(path: &Path, expected: Expected, edits: &EditArgs) -> Result<Self, CommandError> {
        let path = path.to_owned();
        let edits = edits.clone();
        interruptible(move || Self::read(path, &expected, &edits)).await
    }

    fn read(path: PathBuf, expected: &Expected, edits: &EditArgs) -> Result<Self, CommandError> {
        let given = edits.given_config()?;
        let expected = if given.is_some() { &Expected::Messages } else { expected };
        let mut survey = Survey::until(edits.until);
        let head: Value = read_json(&data_file(&path).with_file_name(HEAD_FILE)).ok().flatten().unwrap_or_default();
        let saved = StreamConfig::deserialize(&head["config"]).ok();
        if saved.as_ref().is_none_or(client::replaces_by_subject) {
            survey = survey.by_subject();
        }
        let checked = check(&path, expected, &mut |item| survey.observe(&item))?.restorable()?;
        let mut json = given.unwrap_or_else(|| checked.config.clone());
        edits.apply(&mut json);
        let name = json["name"].as_str().unwrap_or_default().to_owned();
        // A backup from a pipe has no name. The subjects of a mirror are those of its origin.
        let subject = survey.first_subject.as_deref().filter(|_| json["mirror"].is_null());
        let old_name = checked.config["name"].as_str().map(str::to_owned).or_else(|| BucketRename::stream_of(subject?));
        let old_name = old_name.unwrap_or_else(|| name.clone());
        let rename = BucketRename::of(&old_name, &name);
        if let Some(rename) = &rename {
            rename.change_config(&mut json);
        }
        // The owner's `apply --prune` would delete a stream of another name.
        if old_name != name
            && let Some(metadata) = json.get_mut("metadata").and_then(Value::as_object_mut)
        {
            metadata.remove(OWNER_KEY);
        }
        let mut pushes_like = None;
        let mut warnings = checked.warnings();
        warnings.extend(BucketRename::warning(&old_name, &name));
        // What is not understood here is left to the server.
        let config = StreamConfig { name, ..StreamConfig::deserialize(&json).unwrap_or_default() };
        let sources: Vec<String> = config.sources.iter().map(StreamSource::index_name).collect();
        if old_name != config.name {
            let pushing = checked.contents.consumers.iter().filter(|(_, it)| !BucketRename::keeps(it));
            let durable = pushing.filter(|(_, it)| it["config"]["durable_name"].is_string());
            let fate = if rename.is_some() { "is left out" } else { "delivers to the same subject as before" };
            for (consumer, _) in durable {
                warnings.push(Warning::remark(format!("the push consumer {consumer} {fate}")));
                pushes_like = rename.is_none().then(|| old_name.clone());
            }
            if !sources.is_empty() {
                warnings.push(Warning::remark("its sources continue, unless you add --set sources=null".to_owned()));
            }
        }
        let mut emptied = survey.emptied(saved.as_ref().unwrap_or(&config).msgs_per_subject_max());
        let prefix = old_name.strip_prefix(key_value::STREAM_PREFIX).map(|bucket| format!("$KV.{bucket}."));
        for subject in &mut emptied {
            *subject = prefix.as_ref().and_then(|prefix| subject.strip_prefix(prefix)).unwrap_or(subject).to_owned();
        }
        if !emptied.is_empty() {
            warnings.push(Warning::incomplete(format!(
                "--until leaves {} without a value, because the backup has only later ones: {}; -o json lists all",
                quantity::counted(emptied.len() as u64, if prefix.is_some() { "key" } else { "subject" }),
                quantity::one_line(&quantity::listed(&emptied)),
            )));
        }
        let readers = match expected {
            Expected::Listed(listed) if old_name == config.name => listed.readers.clone(),
            Expected::Listed(_) | Expected::Messages | Expected::Config => Vec::new(),
        };
        let mut adaptation = Adaptation::new(survey, &checked.contents, &sources, rename);
        let finished = adaptation.finished_jobs(saved.as_ref().unwrap_or(&config), saved_at(&path));
        if finished > 0 {
            warnings.push(Warning::incomplete(format!(
                "--until cannot bring back jobs that left the queue before the backup; up to {} may be missing",
                quantity::count(finished)
            )));
        }
        // The records of the older form carry checksums that hold the stream's name.
        adaptation.is_needed |= checked.format == BackupFormat::V1 && old_name != config.name;
        let metadata = |consumer: &Value| BTreeMap::deserialize(&consumer["config"]["metadata"]).unwrap_or_default();
        let consumer_metadata =
            checked.contents.consumers.iter().map(|(name, it)| (name.clone(), metadata(it))).collect();
        Ok(Self { path, json, config, adaptation, warnings, emptied, readers, pushes_like, consumer_metadata })
    }

    /// When the backup began, if it has a manifest.
    pub(super) fn saved_at(&self) -> Option<clock::Timestamp> {
        saved_at(&self.path)
    }

    /// Returns what the restore means for the streams of other accounts and domains that source this one.
    pub(super) fn readers_warning(&self, jetstream: &JetStream) -> Option<Warning> {
        let readers = quantity::one_line(&Some(&self.readers).filter(|readers| !readers.is_empty())?.join(", "));
        Some(if jetstream.is_nats_rs() && self.adaptation.has_identity() {
            Warning::remark(format!(
                "these streams source it, and continue if all servers run nats-rs; otherwise they may store its messages again: {readers}"
            ))
        } else {
            Warning::incomplete(format!("these streams source it, and will store its messages again: {readers}"))
        })
    }

    /// Restores the stream, unless this is a dry run. Returns the number of its messages.
    pub(super) async fn restore(&self, how: &HowArgs, invocation: &Invocation) -> Result<u64, CommandError> {
        let name = &self.config.name;
        let jetstream = invocation.jetstream().await?;
        for (consumer, metadata) in self.consumer_metadata.iter().filter(|_| !how.ignore_switches) {
            jetstream.require_switches(metadata).await.map_err(|error| {
                let title = format!("{name} > {}", quantity::one_line(consumer));
                CommandError::from(error).hint(format!("--ignore-switches restores {title} as an ordinary consumer"))
            })?;
        }
        cmd_store::backup::warn(invocation, name, &self.warnings);
        cmd_store::backup::warn(invocation, name, self.readers_warning(&jetstream).as_slice());
        if let Some(original) = &self.pushes_like
            && !jetstream.stream(original).await.is_err_and(|error| error.is_unknown_stream())
        {
            incomplete::warn(&format!(
                "{name}: the subscribers of the push consumers of {original} get its messages too"
            ));
        }
        // Servers reject fields that they do not know in a request.
        let mut state = self.adaptation.state();
        if let Some(fields) = state.as_object_mut() {
            fields.retain(|_, value| !value.is_object());
        }
        let head = SnapshotHead { config: self.json.clone(), state };
        if how.dry_run {
            jetstream.dry_run_restore(&head).await?;
            return Ok(self.adaptation.survey.kept.msgs);
        }
        let mut data = self.open(&jetstream).await?;
        let progress = invocation.progress(how.progress.is_wanted());
        let bar = progress.byte_bar(name, data_file(&self.path).metadata()?.len());
        let give = |chunk_len: usize| {
            let mut chunk = Vec::with_capacity(chunk_len);
            (&mut data).take(chunk_len as u64).read_to_end(&mut chunk)?;
            bar.inc(chunk.len() as u64);
            Ok(chunk)
        };
        let payload_max = jetstream.connection().payload_max().await;
        let restored = jetstream.restore(&head, how.idle_timeout, payload_max, give).await;
        progress.clear();
        Ok(restored?.state.messages)
    }

    /// Returns the bytes to send.
    async fn open(&self, jetstream: &JetStream) -> Result<Box<dyn Read + Send>, CommandError> {
        let data = data_file(&self.path);
        if !self.adaptation.is_needed {
            return Ok(Box::new(File::open(&data).map_err(|error| CommandError::unreadable(&data, &error))?));
        }
        let adaptation = self.adaptation.clone();
        let write = move |out| {
            let backup = read(&data).map_err(|error| io::Error::other(error.summary()))?;
            adaptation.write(&backup, out).map_err(io::Error::other)
        };
        let mut adapted = interruptible(move || Ok(Piped::start(write)?)).await?;
        if jetstream.require([MESSAGE_BACKUP]).await.is_ok() {
            return Ok(Box::new(adapted));
        }
        let scratch = private_directory(&std::env::temp_dir())?;
        let newer = scratch.path().to_owned();
        write_json(&newer.join(HEAD_FILE), &json!({ "config": self.json }))?;
        let convert = move || {
            let older = newer.join("older");
            io::copy(&mut adapted, &mut File::create(newer.join(DATA_FILE))?)?;
            to_older(&newer, &older)?;
            Ok(File::open(older.join(DATA_FILE))?)
        };
        Ok(Box::new(interruptible(convert).await?))
    }
}

fn saved_at(backup: &Path) -> Option<clock::Timestamp> {
    cmd_store::backup::StreamManifest::read(backup).ok()??.created()
}

/// Reads what a thread writes, and ends with its error.
struct Piped {
    reader: io::BufReader<io::PipeReader>,
    writer: Option<std::thread::JoinHandle<io::Result<()>>>,
}

impl Piped {
    /// Returns once the first bytes are there. The older form is unpacked before that, and a server would not wait so long.
    fn start(write: impl FnOnce(io::PipeWriter) -> io::Result<()> + Send + 'static) -> io::Result<Self> {
        let (reader, out) = io::pipe()?;
        let writer = Some(std::thread::Builder::new().spawn(move || write(out))?);
        let mut reader = io::BufReader::new(reader);
        io::BufRead::fill_buf(&mut reader)?;
        Ok(Self { reader, writer })
    }
}

impl Read for Piped {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let len = self.reader.read(buffer)?;
        if let Some(writer) = self.writer.take_if(|_| len == 0 && !buffer.is_empty()) {
            writer.join().map_err(|_| io::Error::other("the backup could not be changed"))??;
        }
        Ok(len)
    }
}
