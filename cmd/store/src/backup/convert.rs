//! `nats-rs backup convert` and `nats-rs store to-backup`: backups in the newer form, or in the older one.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Write;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use cmd_base::quantity;
use disk::{Disk, RealDisk};
use serde::Serialize;
use serde_json::{Value, json};
use store::{StoreConfig, StoreDirectory};
use store_backup::{BackupWriter, Restore, write_files_backup};
use store_format::record::Record;
use store_inspect::backup::{Backup, archive_state, consumer_value};
use store_inspect::consumer::ConsumerReader;
use store_inspect::contents::{StreamContents, Totals};
use store_inspect::messages::{Selection, salvage};
use store_inspect::stream::StreamReader;
use store_inspect::{InspectError, store_error};

use super::check::Salvaged;
use super::{PartialArgs, known_config, read};
use crate::cluster::{Replayed, replay};
use crate::store::{ReadError, Shortfalls, StoreArgs, inspect_error, now};

const ARCHIVE: &str = "stream.tar.s2";
/// Where a stream is made before it is packed.
const SCRATCH: &str = ".store";

/// Arguments of `convert`.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Backup: its file, or the directory with stream.tar.s2
    backup: PathBuf,
    /// Directory to write, with stream.tar.s2 and backup.json
    target: PathBuf,
    /// Format to write: v2 for servers 2.15 and later, v1 for all servers
    #[arg(long, value_enum, default_value_t = Form::V2)]
    to: Form,
    #[command(flatten)]
    partial: PartialArgs,
}

/// The forms of backups.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum Form {
    /// The files of the stream
    V1,
    /// The messages of the stream
    V2,
}

/// Arguments of `store to-backup`.
#[derive(Debug, clap::Args)]
pub struct ToBackupArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Stream
    stream: String,
    /// Directory to write, with stream.tar.s2 and backup.json
    target: PathBuf,
    /// Omit consumers
    #[arg(long)]
    no_consumers: bool,
}

#[derive(Debug, Serialize)]
struct Written {
    backup: String,
    messages: u64,
    last_seq: u64,
    consumers: u64,
    bytes: u64,
}

impl View for Written {
    fn view(&self) -> Vec<Block> {
        let messages = quantity::counted(self.messages, "message");
        let consumers = quantity::counted(self.consumers, "consumer");
        let size = quantity::bytes(self.bytes);
        vec![Block::sentence(format!("{messages} and {consumers} written to {} ({size})", self.backup))]
    }
}

/// Gives every message in order to what it is called with, and returns which are known to be missing.
type Source<'a> = dyn FnMut(&mut dyn FnMut(&Record<'_>) -> Result<(), ReadError>) -> Result<Salvaged, ReadError> + 'a;

/// Writes a backup in the newer form.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let backup = args.partial.read(&args.backup)?;
    let written = match args.to {
        Form::V1 => write_files(&args.target, &backup)?,
        Form::V2 => write_newer(&args.target, &backup)?,
    };
    let warnings = if backup.is_partial() || backup.files().is_some() {
        Vec::from_iter(Salvaged::of_backup(&backup).warning())
    } else {
        super::check(&args.backup, &super::Expected::Messages, &mut |_| {})?.warnings()
    };
    super::warn(invocation, &args.backup.display().to_string(), &warnings);
    invocation.output.show(&written)?;
    super::check_complete(&backup, &Selection::default())
}

/// Writes a backup in the older form beside it.
pub fn to_older(path: &Path, target: &Path) -> Result<(), CommandError> {
    write_files(target, &read(path)?).map(drop)
}

fn write_newer(target: &Path, backup: &Backup) -> Result<Written, CommandError> {
    let consumers: Vec<(String, Value)> = backup.consumers().map_err(inspect_error)?.into_iter().collect();
    // The figures of the whole stream are none of what is left of it.
    let totals = if backup.is_partial() { None } else { backup.totals().map_err(inspect_error)? };
    let mut salvaged = Salvaged::of_backup(backup);
    if backup.is_partial() || backup.files().is_some() {
        salvaged.add_damage(&store_inspect::backup::damage(backup).map_err(inspect_error)?);
    }
    let mut source =
        |give: &mut dyn FnMut(&Record<'_>) -> Result<(), ReadError>| of_backup(backup, give).map(|()| salvaged.clone());
    write(target, backup.config(), totals, &consumers, &mut source)
}

fn of_backup(backup: &Backup, give: &mut dyn FnMut(&Record<'_>) -> Result<(), ReadError>) -> Result<(), ReadError> {
    backup.for_each(&Selection::default(), |found| {
        give(&found.record)?;
        Ok(ControlFlow::Continue(()))
    })
}

/// Writes a backup of a stream on disk.
pub fn to_backup(args: &ToBackupArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let names = std::slice::from_ref(&args.stream);
    let stored = args.store.find()?.into_view_of(names, invocation);
    let Replayed { place, is_incomplete } = replay(&stored, names, invocation)?;
    let mut replicated = crate::cluster::switch_states(&stored, names);
    let entry = place.stream(Some(&args.stream))?;
    let reader = StreamReader::open(&place.root, &entry, &place.keys).map_err(inspect_error)?;
    let contents = StreamContents::load_readable(&reader).map_err(inspect_error)?;
    let mut consumers = Vec::new();
    let mut unknown = Vec::new();
    for name in entry.consumers.iter().filter(|_| !args.no_consumers) {
        let consumer = ConsumerReader::open(&place.root, &entry, name, &place.keys).map_err(inspect_error)?;
        if consumer.meta().json().is_none() {
            unknown.push(format!("consumer {name}"));
            continue;
        }
        let state = replicated.remove(&[entry.account.clone(), entry.name.clone(), name.clone()]);
        consumers.push((name.clone(), consumer_value(&consumer, state).map_err(inspect_error)?));
    }
    let mut shortfalls = Shortfalls::default();
    let mut source = |give: &mut dyn FnMut(&Record<'_>) -> Result<(), ReadError>| {
        let watch = salvage::<ReadError>(&reader, &contents, &Selection::default(), |found| {
            give(&found.record)?;
            Ok(ControlFlow::Continue(()))
        })?;
        // The last reading is the one that is written.
        shortfalls = Shortfalls::default();
        Ok(Salvaged::of(&shortfalls.watch(&place, &entry.name, watch)))
    };
    let mut config = reader.meta().json().cloned();
    if let Some(fields) = config.as_mut().and_then(Value::as_object_mut) {
        fields.remove("Created");
    }
    if config.is_none() {
        unknown.insert(0, "the configuration of the stream".to_owned());
    }
    if is_incomplete {
        unknown.push("what only the Raft log has".to_owned());
    }
    let written = write(&args.target, config, Some(contents.totals), &consumers, &mut source)?;
    invocation.output.show(&written)?;
    let outcome = shortfalls.finish(invocation);
    if unknown.is_empty() {
        return outcome;
    }
    unknown.extend(outcome.err().map(|error| format!("and {}", error.summary())));
    let text = format!("not in the backup, because it cannot be read: {}", unknown.join(", "));
    Err(CommandError::message(CommandErrorKind::Findings, text).hint(if is_incomplete {
        "'nats-rs store verify' shows the damage; back up the replica of another server"
    } else {
        "'nats-rs store verify' shows the damage; repair it with 'nats-rs store meta fix', then back up again"
    }))
}

/// Counts first, since the state comes first, then writes.
fn write(
    target: &Path,
    config: Option<Value>,
    totals: Option<Totals>,
    consumers: &[(String, Value)],
    source: &mut Source<'_>,
) -> Result<Written, CommandError> {
    let mut counted = Totals::default();
    let mut subjects = BTreeSet::new();
    let salvaged = source(&mut |record| {
        if counted.msgs == 0 {
            counted.first_seq = record.seq;
            counted.first_time = record.timestamp;
        }
        counted.last_seq = record.seq;
        counted.last_time = record.timestamp;
        counted.msgs += 1;
        counted.bytes += record.encoded_len() as u64;
        subjects.insert(record.subject.to_vec());
        Ok(())
    })?;
    // An index still counts the messages of a damaged block.
    let totals = Totals { msgs: counted.msgs, bytes: counted.bytes, ..totals.unwrap_or(counted) };
    let mut state = archive_state(&totals, subjects.len() as u64, consumers.len() as u64);
    let plain_state = state.clone();
    salvaged.add_to(&mut state);
    create_target(target)?;
    let file = File::create_new(target.join(ARCHIVE))?;
    let text = target.join(ARCHIVE).display().to_string();
    let failed = || store_error(text.clone());
    let mut writer =
        BackupWriter::begin(file, state.to_string().as_bytes(), now()).map_err(failed()).map_err(inspect_error)?;
    for (name, value) in consumers {
        writer.put_consumer(name, value.to_string().as_bytes(), now()).map_err(failed()).map_err(inspect_error)?;
    }
    source(&mut |record| Ok(writer.put_record(record).map_err(failed())?))?;
    let mut file = writer.finish().map_err(failed()).map_err(inspect_error)?;
    file.flush()?;
    file.sync_all()?;
    // Servers reject fields that they do not know in the request that other tools make of this file.
    write_sidecar(target, config.as_ref(), &plain_state)?;
    Ok(Written {
        backup: target.display().to_string(),
        messages: counted.msgs,
        last_seq: totals.last_seq,
        consumers: consumers.len() as u64,
        bytes: file.metadata()?.len(),
    })
}

fn create_target(target: &Path) -> Result<(), CommandError> {
    std::fs::create_dir(target).map_err(|error| {
        CommandError::message(CommandErrorKind::Failed, format!("cannot create {}: {error}", target.display()))
    })
}

fn write_sidecar(target: &Path, config: Option<&Value>, state: &Value) -> Result<(), CommandError> {
    let mut beside = json!({ "state": state });
    if let Some(config) = config {
        beside["config"] = config.clone();
    }
    let beside = serde_json::to_vec_pretty(&beside);
    let beside = beside.map_err(|error| CommandError::new(CommandErrorKind::Failed, error))?;
    Ok(std::fs::write(target.join("backup.json"), beside)?)
}

/// Writes the older form: the stream is restored beside the backup, packed, and removed again.
fn write_files(target: &Path, backup: &Backup) -> Result<Written, CommandError> {
    let config = known_config(backup)?;
    create_target(target)?;
    let scratch = target.join(SCRATCH);
    let outcome = pack(target, &scratch, backup, config);
    RealDisk.remove_tree(&scratch).map_err(InspectError::Disk).map_err(inspect_error)?;
    outcome
}

fn pack(target: &Path, scratch: &Path, backup: &Backup, mut config: Value) -> Result<Written, CommandError> {
    let text = target.display().to_string();
    let failed = |error| inspect_error(store_error(text.clone())(error));
    let name = config.get("name").and_then(Value::as_str).unwrap_or_default().to_owned();
    let mut meta = config.clone();
    if let Some(fields) = meta.as_object_mut() {
        fields.entry("Created").or_insert_with(|| json!(now().to_string()));
    }
    let meta = meta.to_string().into_bytes();
    let allows_ttl = config.get("allow_msg_ttl") == Some(&Value::Bool(true));
    let directory = StoreDirectory::new(Arc::new(RealDisk), scratch, None);
    let restore = Restore {
        directory: &directory,
        account: "backup",
        meta: &meta,
        config: StoreConfig { allows_ttl, ..StoreConfig::new(&name) },
        now: now(),
    };
    let restored = restore.run(backup).map_err(failed)?;
    let file = File::create_new(target.join(ARCHIVE))?;
    let file = write_files_backup(&RealDisk, &restored.location.dir, now(), file).map_err(failed)?;
    file.sync_all()?;
    if let Some(fields) = config.as_object_mut() {
        fields.remove("Created");
    }
    let written = Backup::read(Arc::new(RealDisk), target).map_err(inspect_error)?;
    let totals = written.totals().map_err(inspect_error)?.unwrap_or_default();
    let mut subjects = BTreeSet::new();
    let counted: Result<(), ReadError> = of_backup(&written, &mut |record| {
        subjects.insert(record.subject.to_vec());
        Ok(())
    });
    counted?;
    let consumers = restored.consumers.len() as u64;
    write_sidecar(target, Some(&config), &archive_state(&totals, subjects.len() as u64, consumers))?;
    let messages = restored.msgs;
    let last_seq = restored.last_seq;
    let bytes = file.metadata()?.len();
    Ok(Written { backup: text, messages, last_seq, consumers, bytes })
}
