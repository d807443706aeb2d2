//! `nats-rs backup to-store`: a backup put into a store directory, without a server.

use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use cmd_base::quantity;
use disk::{Disk, RealDisk};
use jetstream_api::{StreamName, read_stored_stream};
use serde::Serialize;
use serde_json::{Value, json};
use store::{DirectoryKeys, StoreConfig, StoreDirectory};
use store_backup::{Contents, ItemVisitor, Restore};
use store_format::cipher::{Cipher, ServerKey};
use store_inspect::store_error;
use subject::overlap::filters_overlap;

use super::check::Salvaged;
use super::{BucketRename, PartialArgs, StreamManifest, absence_warning, known_config, warn};
use crate::store::{KEYS, KeyArgs, hold_dir, inspect_error, now};

/// The account of servers that have none configured.
const ACCOUNT_DEFAULT: &str = "$G";

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Backup: its file, or the directory with stream.tar.s2
    backup: PathBuf,
    /// Storage directory, like a server's store_dir; created if it does not exist
    store_dir: PathBuf,
    /// Account of the stream
    #[arg(long, value_name = "ACCOUNT", default_value = ACCOUNT_DEFAULT)]
    account: String,
    /// New name of the stream
    #[arg(long, value_name = "NAME")]
    rename: Option<String>,
    /// Only print what would be restored
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    partial: PartialArgs,
    #[command(flatten)]
    keys: KeyArgs,
    /// Cipher for encryption, if a key is given
    #[arg(long, value_name = "CIPHER", default_value = "chacha", help_heading = KEYS)]
    cipher: CipherChoice,
    /// Assert that no server uses the store
    #[arg(long)]
    server_stopped: bool,
}

/// What a store is encrypted with, as servers name it.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum CipherChoice {
    /// XChaCha20-Poly1305
    #[value(name = "chacha", alias = "chachapoly")]
    ChaCha,
    /// AES-256-GCM
    Aes,
}

impl Args {
    /// What encrypts the stream; `None` without a key.
    fn directory_keys(&self) -> Result<Option<DirectoryKeys>, CommandError> {
        let cipher = match self.cipher {
            CipherChoice::ChaCha => Cipher::ChaCha,
            CipherChoice::Aes => Cipher::Aes,
        };
        let key = self.keys.one()?;
        Ok(key.map(|key| DirectoryKeys { cipher, current: ServerKey::new(&key), previous: None }))
    }
}

/// What was restored.
#[derive(Debug, Serialize)]
struct Placed {
    stream: String,
    account: String,
    store_dir: String,
    dry_run: bool,
    encrypted: bool,
    messages: u64,
    last_seq: u64,
    consumers: Vec<String>,
}

/// Restores into a directory.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let backup = args.partial.read(&args.backup)?;
    let mut config = known_config(&backup)?;
    let old_name = config["name"].as_str().unwrap_or_default().to_owned();
    if let Some(name) = &args.rename {
        // The store takes names that no client could ever ask for.
        let name = StreamName::new(name).map_err(|error| CommandError::new(CommandErrorKind::Usage, error))?;
        config["name"] = json!(name.as_str());
    }
    let name = config["name"].as_str().unwrap_or_default().to_owned();
    let rename = BucketRename::of(&old_name, &name);
    if let Some(rename) = &rename {
        rename.change_config(&mut config);
    }
    warn(invocation, &name, BucketRename::warning(&old_name, &name).as_slice());
    let store_dir = std::path::absolute(&args.store_dir)?;
    let failed = |error| inspect_error(store_error(store_dir.display().to_string())(error));
    let summary = backup.summary().map_err(inspect_error)?;
    let keys = args.directory_keys()?;
    let is_encrypted = keys.is_some();
    let paths = store::StorePaths::find(&RealDisk, &store_dir).map_err(|error| inspect_error(error.into()))?;
    let directory = StoreDirectory::of(Arc::new(RealDisk), paths, keys);
    let accounts = RealDisk.list_dirs(&store_dir.join("jetstream")).unwrap_or_default();
    let account = cmd_base::AccountNames::of_files_with_new(&accounts, &store_dir).key_of(&args.account)?;
    check_subjects(&directory, &account, &config)?;
    let mut placed = Placed {
        encrypted: is_encrypted,
        stream: name.clone(),
        account: account.clone(),
        store_dir: store_dir.display().to_string(),
        dry_run: args.dry_run,
        messages: summary.messages,
        last_seq: summary.last_seq,
        consumers: summary.consumers,
    };
    if !args.dry_run {
        let _held = hold_dir(&store_dir, args.server_stopped, invocation)?;
        if let Some(fields) = config.as_object_mut() {
            fields.entry("Created").or_insert_with(|| json!(now().to_string()));
        }
        let meta = config.to_string().into_bytes();
        let allows_ttl = config.get("allow_msg_ttl") == Some(&Value::Bool(true));
        let restore = Restore {
            directory: &directory,
            account: &account,
            meta: &meta,
            config: StoreConfig { allows_ttl, ..StoreConfig::new(&name) },
            now: now(),
        };
        let mut contents = Contents::default();
        let mut items = |visit: &mut ItemVisitor<'_>| {
            backup.items(&mut |item| {
                contents.add(&item)?;
                let item = if let Some(rename) = &rename { rename.change(item) } else { Some(item) };
                item.map_or(Ok(ControlFlow::Continue(())), &mut *visit)
            })
        };
        let staged = directory.stage(&account, &name);
        let restored = staged.and_then(|staged| restore.prepare_in(staged, &mut items)?.place()).map_err(failed)?;
        let absence = absence_warning(&config, &contents, StreamManifest::erased_in(&args.backup));
        warn(invocation, &name, absence.filter(|_| !backup.is_partial()).as_slice());
        placed.messages = restored.msgs;
        placed.last_seq = restored.last_seq;
        placed.consumers = restored.consumers;
    }
    warn(invocation, &name, Salvaged::of_backup(&backup).warning().as_slice());
    invocation.output.show(&placed)?;
    super::check_complete(&backup, &store_inspect::messages::Selection::default())
}

/// Refuses a stream that has subjects in common with one that is there: nats-server would leave out one of them.
fn check_subjects(directory: &StoreDirectory, account: &str, config: &Value) -> Result<(), CommandError> {
    // What can't be read is for 'store verify' to tell.
    let read = |meta: &[u8]| read_stored_stream(meta).ok().map(|stored| stored.config);
    let Some(new) = read(config.to_string().as_bytes()) else { return Ok(()) };
    let present = directory.streams(account).unwrap_or_default();
    for old in present.iter().filter_map(|found| read(found.meta.as_ref().ok()?)) {
        let is_taken =
            |subject: &String| old.subjects.iter().any(|old| filters_overlap(old.as_bytes(), subject.as_bytes()));
        if let Some(subject) = new.subjects.iter().find(|subject| old.name != new.name && is_taken(subject)) {
            let text = format!("the stream {} also stores {subject:?}, and servers load only one of them", old.name);
            return Err(CommandError::message(CommandErrorKind::Refused, text)
                .hint("choose another account with --account, or restore with other subjects on a running server"));
        }
    }
    Ok(())
}

impl View for Placed {
    fn view(&self) -> Vec<Block> {
        let messages = quantity::counted(self.messages, "message");
        let consumers = quantity::counted(self.consumers.len() as u64, "consumer");
        let prefix = if self.dry_run { "Dry run, nothing was changed: restored" } else { "Restored" };
        let Self { stream, account, store_dir, .. } = self;
        let encrypted = if self.encrypted { ", encrypted" } else { "" };
        vec![Block::sentence(format!(
            "{prefix} {account} > {stream} with {messages} and {consumers} in {store_dir}{encrypted}"
        ))]
    }
}
