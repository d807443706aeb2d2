//! Which store, account, stream and key a command is about.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clock::{Clock, Timestamp};
use cmd_base::AccountNames;
use cmd_base::document::read_text;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::quantity;
use disk::RealDisk;
use store_inspect::InspectError;
use store_inspect::finding::Finding;
use store_inspect::key_ring::KeyRing;
use store_inspect::layout::{Scope, StoreRoot, StreamEntry};
use store_inspect::stream::StreamReader;

use super::{in_use, journal};
use crate::cluster;

pub(crate) const KEYS: &str = "Keys of encrypted stores";

/// Where a store is and how it is opened.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct StoreArgs {
    /// Server's store_dir, the jetstream directory in it, or the directory of an account or stream
    dir: PathBuf,
    /// Only streams of this account
    #[arg(long, value_name = "NAME")]
    account: Option<String>,
    #[command(flatten)]
    keys: KeyArgs,
}

/// Keys, tried one after the other.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct KeyArgs {
    /// Encryption key, as in the server's configuration
    #[arg(long, value_name = "KEY", help_heading = KEYS)]
    key: Vec<String>,
    /// File with an encryption key; surrounding whitespace is ignored
    #[arg(long, value_name = "FILE", help_heading = KEYS)]
    key_file: Vec<PathBuf>,
    /// Encryption key, from the environment
    #[arg(long, env = "NATS_RS_STORE_KEY", hide_env_values = true, hide = true, value_name = "KEY")]
    key_of_environment: Option<String>,
}

/// An opened store.
#[derive(Clone, Debug)]
pub(crate) struct Place {
    pub root: StoreRoot,
    pub scope: Scope,
    pub keys: KeyRing,
}

impl KeyArgs {
    /// The keys in the order of flags, files, environment.
    fn texts(&self) -> Result<Vec<String>, CommandError> {
        let mut keys = self.key.clone();
        for path in &self.key_file {
            keys.push(read_key(path)?);
        }
        keys.extend(self.key_of_environment.clone().filter(|key| !key.is_empty()));
        Ok(keys)
    }

    /// The same as what opens stores.
    pub(crate) fn ring(&self) -> Result<KeyRing, CommandError> {
        Ok(KeyRing::new(&self.texts()?))
    }

    /// The one key to encrypt with; `None` if there is none.
    pub(crate) fn one(&self) -> Result<Option<String>, CommandError> {
        let mut keys = self.texts()?;
        match keys.len() {
            0 | 1 => Ok(keys.pop()),
            _ => Err(CommandError::usage("several keys were given, but a store is written with only one")
                .hint("NATS_RS_STORE_KEY is used in addition to --key and --key-file")),
        }
    }
}

/// The key in a file.
pub(crate) fn read_key(path: &Path) -> Result<String, CommandError> {
    let text = read_text(path)?;
    let key = text.trim();
    if key.is_empty() {
        // No server can be configured with that.
        return Err(CommandError::usage(format!("the key file {} is empty", path.display())));
    }
    Ok(key.to_owned())
}

impl StoreArgs {
    pub(crate) fn new(dir: PathBuf, account: Option<String>, keys: KeyArgs) -> Self {
        Self { dir, account, keys }
    }

    /// Finds the store, without a look at who else uses it.
    pub(crate) fn find(&self) -> Result<Place, CommandError> {
        let dir = std::path::absolute(&self.dir)?;
        let (root, mut scope) = StoreRoot::find(Arc::new(RealDisk), &dir).map_err(inspect_error)?;
        if let Some(account) = &self.account {
            scope.account = Some(account_names(&root).key_of(account)?);
        }
        Ok(Place { root, scope, keys: self.keys.ring()? })
    }

    /// Finds the store to read it, see [`Place::into_view`].
    pub(crate) fn open(&self, invocation: &Invocation) -> Result<Place, CommandError> {
        Ok(self.find()?.into_view(invocation))
    }

    /// As [`StoreArgs::open`], for reading the named streams, or all. Replicas are as a start and their Raft logs leave them.
    pub(crate) fn open_replayed(&self, names: &[String], invocation: &Invocation) -> Result<Place, CommandError> {
        Ok(cluster::replay(&self.open(invocation)?, names, invocation)?.place)
    }

    /// As [`StoreArgs::open_replayed`], for a command whose result stands for all messages of the streams.
    pub(crate) fn open_whole(&self, names: &[String], invocation: &Invocation) -> Result<Place, CommandError> {
        self.find()?.into_whole(names, invocation)
    }
}

impl Place {
    /// See [`StoreArgs::open_whole`].
    pub(super) fn into_whole(self, names: &[String], invocation: &Invocation) -> Result<Self, CommandError> {
        let replayed = cluster::replay(&self.into_view_of(names, invocation), names, invocation)?;
        if replayed.is_incomplete {
            incomplete::warn("the result has only the messages in the files of that replica");
        }
        Ok(replayed.place)
    }

    /// As [`Place::into_view`], for a command that copies or compares the named streams, or all. Its result is incomplete if one
    /// of them lacks what a journal has.
    pub(crate) fn into_view_of(self, names: &[String], invocation: &Invocation) -> Self {
        let (view, findings) = self.into_view_and_findings(invocation);
        for Finding { account, stream, message, effect, .. } in findings {
            let text = format!("{}; {effect}", quantity::one_line(&message));
            // A finding without a stream is about the whole journal.
            if stream.is_empty() || view.selects(names, &account, &stream) {
                incomplete::warn(&text);
            } else {
                invocation.remark(&format!("warning: {text}"));
            }
        }
        let is_selected = |dir: &PathBuf| {
            // The path continues with ACCOUNT/streams/STREAM.
            let mut parts = dir.strip_prefix(&view.root.jetstream).unwrap_or(dir).iter().map(OsStr::to_string_lossy);
            view.selects(names, &parts.next().unwrap_or_default(), &parts.nth(1).unwrap_or_default())
        };
        if in_use::unfinished(&view.root).iter().any(is_selected) && !view.is_in_use() {
            incomplete::warn("the result lacks the settings of what was created just before the crash");
        }
        view
    }

    fn selects(&self, names: &[String], account: &str, stream: &str) -> bool {
        let names = if names.is_empty() { self.scope.stream.as_slice() } else { names };
        self.scope.account.as_ref().is_none_or(|selected| selected == account)
            && (names.is_empty() || names.iter().any(|name| name == stream))
    }

    /// Returns the store for reading, and warns if a server has it open. Its blocks have what only the journal has, so it must not be
    /// changed.
    pub(super) fn into_view(self, invocation: &Invocation) -> Self {
        let (view, findings) = self.into_view_and_findings(invocation);
        for Finding { message, effect, .. } in findings {
            invocation.remark(&format!("warning: {}; {effect}", quantity::one_line(&message)));
        }
        view
    }

    /// The same, but what is wrong with the journal is returned instead of printed.
    pub(super) fn into_view_and_findings(mut self, invocation: &Invocation) -> (Self, Vec<Finding>) {
        invocation.learn_account_names(|| account_names(&self.root));
        let mut findings = Vec::new();
        if let Some(holder) = in_use::survey(&self.root).holders.first() {
            invocation.remark(&format!("warning: the store is in use: {holder}; the data read may be inconsistent"));
        } else {
            in_use::warn_of_unfinished(&self.root, invocation);
            (self.root, findings) = journal::replayed_view(self.root, invocation);
        }
        (self, findings)
    }

    /// The streams that are meant: those named, else all of the scope.
    pub(crate) fn streams(&self, names: &[String]) -> Result<Vec<StreamEntry>, CommandError> {
        if names.is_empty() {
            return self.root.streams(&self.scope).map_err(|error| self.error(error));
        }
        let mut streams = Vec::new();
        for name in names {
            let scope = Scope { stream: Some(name.clone()), ..self.scope.clone() };
            streams.extend(self.root.streams(&scope).map_err(|error| self.error(error))?);
        }
        Ok(streams)
    }

    /// The streams that the given keys can open; a remark names the others.
    ///
    /// # Errors
    /// There are only others.
    pub(crate) fn unlocked(
        &self,
        streams: Vec<StreamEntry>,
        invocation: &Invocation,
    ) -> Result<Vec<StreamEntry>, CommandError> {
        let (open, locked) = self.split(streams)?;
        for error in locked.iter() {
            invocation.remark(&format!("warning: skipped: {error}"));
        }
        Ok(open)
    }

    /// The same streams, if at least one of them can be looked into.
    pub(crate) fn if_any_unlocked(&self, streams: Vec<StreamEntry>) -> Result<Vec<StreamEntry>, CommandError> {
        self.split(streams.clone())?;
        Ok(streams)
    }

    /// The streams that the given keys open, and why the others stay closed.
    fn split(&self, streams: Vec<StreamEntry>) -> Result<(Vec<StreamEntry>, Vec<InspectError>), CommandError> {
        let mut open = Vec::new();
        let mut locked = Vec::new();
        for entry in streams {
            let reader = StreamReader::open(&self.root, &entry, &self.keys).map_err(inspect_error)?;
            match reader.state_key() {
                Err(error) if !reader.opens_blocks().map_err(inspect_error)? => locked.push(error),
                Ok(_) | Err(_) => open.push(entry),
            }
        }
        if open.is_empty() && !locked.is_empty() {
            return Err(inspect_error(locked.swap_remove(0)));
        }
        Ok((open, locked))
    }

    /// The one stream that is meant.
    pub(crate) fn stream(&self, name: Option<&String>) -> Result<StreamEntry, CommandError> {
        let stream = name.cloned().or_else(|| self.scope.stream.clone());
        self.root.stream(&Scope { stream, ..self.scope.clone() }).map_err(|error| self.error(error))
    }

    /// As [`inspect_error`], with the nearest name if an account, stream or consumer is missing.
    pub(crate) fn error(&self, error: InspectError) -> CommandError {
        let InspectError::NotFound { what, name } = &error else { return inspect_error(error) };
        let streams = self.root.streams(&Scope::default()).unwrap_or_default().into_iter();
        let known: Vec<String> = match *what {
            "account" => streams.map(|entry| entry.account).collect(),
            "stream" => streams.map(|entry| entry.name).collect(),
            "consumer" => streams.flat_map(|entry| entry.consumers).collect(),
            _ => Vec::new(),
        };
        let hint = cmd_base::lookup::did_you_mean(name, &known);
        inspect_error(error).first_hints(hint)
    }
}

/// Returns the names of the accounts of a store in operator mode, as far as files on this machine have them.
pub(super) fn account_names(root: &StoreRoot) -> AccountNames {
    AccountNames::of_files(&root.disk.list_dirs(&root.jetstream).unwrap_or_default(), &root.store_dir)
}

/// The present time.
pub(crate) fn now() -> Timestamp {
    Clock::real().wall()
}

/// The error of a directory that is no store, with the stores that lie right in it.
fn not_a_store(dir: PathBuf, error: InspectError) -> CommandError {
    let entries = std::fs::read_dir(&dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut stores: Vec<String> =
        entries.filter(|path| path.join("jetstream").is_dir()).map(|path| path.display().to_string()).collect();
    stores.sort_unstable();
    let made = CommandError::new(CommandErrorKind::NotFound, error);
    if stores.is_empty() {
        return made.hint("give the server's store_dir, or the jetstream directory in it");
    }
    made.hint(format!("the directory contains several stores, name one: {}", stores.join(", ")))
}

/// A failure of the offline reader as one of a command.
pub(crate) fn inspect_error(error: InspectError) -> CommandError {
    let (kind, hint) = match &error {
        InspectError::NotAStore { dir } => return not_a_store(dir.clone(), error),
        InspectError::NotFound { .. } => {
            (CommandErrorKind::NotFound, Some("list the contents with 'nats-rs store tree DIR'"))
        }
        InspectError::Ambiguous { .. } => (CommandErrorKind::Usage, Some("select one with --account")),
        InspectError::Key { .. } => (
            CommandErrorKind::Denied,
            Some("name the file with the key with --key-file; 'nats-rs store key check' shows which files it opens"),
        ),
        InspectError::Changed { .. } => (CommandErrorKind::Refused, Some("create a new plan")),
        InspectError::Refused { .. } | InspectError::Layout(_) => (CommandErrorKind::Refused, None),
        InspectError::Format { .. } | InspectError::Json { .. } => {
            (CommandErrorKind::Failed, Some("'nats-rs store verify' lists all damage"))
        }
        InspectError::Disk(error) if error.is_not_found() => (CommandErrorKind::NotFound, None),
        InspectError::Disk(_) | InspectError::Backup { .. } => (CommandErrorKind::Failed, None),
    };
    let made = CommandError::new(kind, error);
    match hint {
        Some(hint) => made.hint(hint),
        None => made,
    }
}
