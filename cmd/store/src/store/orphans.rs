//! `nats-rs store orphans`: streams on disk beside those that the cluster assigns, and files that were set aside.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::Subcommand;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::quantity;
use serde::Serialize;
use store::StoreDirectory;
use store_inspect::change::{orphan_reason, plan_removal, plan_set_aside};
use store_inspect::contents::StreamContents;
use store_inspect::layout::{OWN_DIR, Scope, StoreRoot, StreamEntry, list_or_none};
use store_inspect::raft::assigned_streams;
use store_inspect::stream::StreamReader;
use store_inspect::{InspectError, Result as Inspected};

use super::changing::{ChangeArgs, propose};
use super::hash::{compare, report};
use super::place::{Place, StoreArgs, inspect_error, now};
use crate::cluster::{Overlay, replay};

/// Subcommands about unassigned streams.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List streams that are not assigned, or were set aside; exit status 4 if there are any
    #[command(visible_alias = "list")]
    Ls(LsArgs),
    /// Compare one with the stream of its name; exit status 4 if they differ
    Diff(DiffArgs),
    /// Move them out of the server's reach; nats-server would delete them at startup
    Quarantine(QuarantineArgs),
    /// Remove them
    #[command(visible_alias = "remove")]
    Rm(RmArgs),
}

/// Arguments of `ls`.
#[derive(Debug, clap::Args)]
pub struct LsArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Also list what commands have set aside, and copies of damaged files
    #[arg(long)]
    all: bool,
}

/// Arguments of `diff`.
#[derive(Debug, clap::Args)]
pub struct DiffArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Its stream, or its directory as 'orphans ls' prints it
    name: String,
    /// Store with the assigned stream; default: the same store
    #[arg(long, value_name = "DIR")]
    with: Option<PathBuf>,
}

/// Arguments of `quarantine`.
#[derive(Debug, clap::Args)]
pub struct QuarantineArgs {
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `rm`.
#[derive(Debug, clap::Args)]
pub struct RmArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Their streams, or their directories as 'orphans ls' prints them
    #[arg(required_unless_present = "all")]
    names: Vec<String>,
    /// Remove everything that 'orphans ls --all' lists
    #[arg(long, conflicts_with = "names")]
    all: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Who has left files where they are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Kind {
    /// A stream in its usual place.
    Orphan,
    /// A stream that the server has moved out of its place.
    SetAside,
    /// What a command has set aside, or a server's copies of damaged files.
    Kept,
}

/// A directory that no server uses.
#[derive(Debug, Serialize)]
struct Row {
    account: String,
    stream: String,
    kind: Kind,
    /// Relative to the store.
    dir: String,
    reason: String,
    disk_bytes: u64,
    /// Missing if it is not a stream, or no given key opens it.
    #[serde(skip_serializing_if = "Option::is_none")]
    messages: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_seq: Option<u64>,
    /// If it is a stream, a store in which it has its usual place.
    #[serde(skip)]
    source: Option<(StoreRoot, StreamEntry)>,
}

/// Runs one of them.
pub(super) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Ls(args) => ls(&args, invocation),
        Command::Diff(args) => diff(&args, invocation),
        Command::Quarantine(args) => {
            let place = args.change.open(&args.store, invocation)?;
            let streams: Vec<_> =
                orphans(&place)?.ok_or_else(not_clustered)?.into_iter().map(|(entry, _)| entry).collect();
            let plan = plan_set_aside(&place.root, &streams, now()).map_err(inspect_error)?;
            propose(&plan, &place, &args.change, None, invocation).await
        }
        Command::Rm(args) => rm(&args, invocation).await,
    }
}

fn ls(args: &LsArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.open(invocation)?;
    let mut rows = rows(&place, args.all)?;
    for row in rows.iter_mut() {
        row.count(&place);
    }
    invocation.output.show_list(&rows, view)?;
    let count = rows.iter().filter(|row| row.kind != Kind::Kept).count() as u64;
    if count == 0 {
        return Ok(());
    }
    let text = format!("{} not assigned", quantity::counted(count, "stream"));
    let error = CommandError::message(CommandErrorKind::Findings, text);
    Err(error.hint(
        "compare them with 'nats-rs store orphans diff', then keep them with 'quarantine' or remove them with 'rm'",
    ))
}

fn diff(args: &DiffArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.open(invocation)?;
    let rows = rows(&place, true)?;
    let row = named(&rows, &args.name)?;
    let Some((root, entry)) = row.source.clone() else {
        return Err(CommandError::usage(format!("{} is not a stream", row.dir)));
    };
    let other = match &args.with {
        Some(dir) => {
            StoreRoot::find(Arc::clone(&place.root.disk), &std::path::absolute(dir)?).map_err(inspect_error)?.0
        }
        None if row.kind == Kind::Orphan => {
            let error = CommandError::usage(format!("this store has no other stream {}", row.stream));
            return Err(error.hint("name the store of a server that has it with --with"));
        }
        None => place.root.clone(),
    };
    let scope = Scope { account: Some(entry.account.clone()), stream: Some(entry.name.clone()) };
    let other = replay(&Place { root: other, scope, keys: place.keys.clone() }, &[], invocation)?.place;
    let assigned = other.stream(None)?;
    let mut shortfalls = super::Shortfalls::default();
    let found =
        compare(&Place { root, ..place }, &entry, &other, &assigned, &invocation.progress(true), &mut shortfalls)?;
    if !found.is_empty() {
        invocation.remark(&format!("missing: only in {}; extra: only in the assigned stream", row.dir));
    }
    report(&found, shortfalls, invocation)
}

async fn rm(args: &RmArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.change.open(&args.store, invocation)?;
    let mut rows = rows(&place, true)?;
    let mut dirs = Vec::new();
    let selected: Vec<String> =
        args.names.iter().map(|name| Ok(named(&rows, name)?.dir.clone())).collect::<Result<_, CommandError>>()?;
    for row in rows.iter_mut().filter(|row| args.all || selected.contains(&row.dir)) {
        row.count(&place);
        let content =
            row.messages.map_or_else(|| quantity::bytes(row.disk_bytes), |it| quantity::counted(it, "message"));
        let own = row.source.as_ref().map(|(root, it)| root.own_stream_dir(&it.account, &it.name));
        // Our own files go first: a snapshot that stayed behind could be taken for that of the next stream.
        dirs.extend(own.filter(|own| place.root.disk.exists(own).unwrap_or(false)).map(|own| (own, String::new())));
        dirs.push((place.root.resolve(&row.dir), content));
    }
    let plan = plan_removal(&place.root, &dirs, now()).map_err(inspect_error)?;
    propose(&plan, &place, &args.change, None, invocation).await?;
    if dirs.first().is_some_and(|(dir, _)| !dir.exists()) {
        invocation.remark("The files stay on disk until you run that command with --discard.");
    }
    Ok(())
}

/// Finds the one row with this directory, or else with this stream.
fn named<'a>(rows: &'a [Row], name: &str) -> Result<&'a Row, CommandError> {
    let is_named = |row: &&Row| row.dir == name.trim_end_matches('/') || (row.source.is_some() && row.stream == name);
    match rows.iter().filter(is_named).collect::<Vec<_>>().as_slice() {
        [] => Err(CommandError::message(CommandErrorKind::NotFound, format!("the store has no orphan {name:?}"))
            .hint("list them with 'nats-rs store orphans ls DIR --all'")),
        [row] => Ok(row),
        several => {
            let dirs: Vec<&str> = several.iter().map(|row| row.dir.as_str()).collect();
            Err(CommandError::usage(format!("there are several of {name:?}"))
                .hint(format!("name one: {}", dirs.join(", "))))
        }
    }
}

fn not_clustered() -> CommandError {
    let message = "the store has no assignments, because it does not belong to a clustered server";
    CommandError::message(CommandErrorKind::NotFound, message)
}

/// Returns the streams in their usual place that are not assigned, with the reasons; `None` if the store is not a cluster's.
fn orphans(place: &Place) -> Result<Option<Vec<(StreamEntry, String)>>, CommandError> {
    // An account may have nothing but streams that were set aside.
    let mut streams = place.root.streams(&Scope::default()).map_err(inspect_error)?;
    streams.retain(|entry| is_in(&place.scope, &entry.account, &entry.name));
    // Removals in the log are left out on purpose: the files do not show whether they were committed.
    if let Some(assigned) = assigned_streams(&place.root, &place.keys).map_err(inspect_error)? {
        streams.retain(|entry| !assigned.contains_key(&(entry.account.clone(), entry.name.clone())));
        return Ok(Some(
            streams.into_iter().map(|entry| (entry, "the cluster does not assign it".to_owned())).collect(),
        ));
    }
    if !StoreDirectory::of(place.root.disk.clone(), place.root.paths(), None)
        .is_clustered()
        .map_err(|error| inspect_error(error.into()))?
    {
        return Ok(None);
    }
    let mut orphans = Vec::new();
    for entry in streams {
        orphans.extend(orphan_reason(&place.root, &entry).map_err(inspect_error)?.map(|reason| (entry, reason)));
    }
    Ok(Some(orphans))
}

fn is_in(scope: &Scope, account: &str, stream: &str) -> bool {
    scope.account.as_ref().is_none_or(|it| it == account) && scope.stream.as_ref().is_none_or(|it| it == stream)
}

/// Lists the orphans and what servers have set aside; with `all`, everything that no server uses.
fn rows(place: &Place, all: bool) -> Result<Vec<Row>, CommandError> {
    let root = &place.root;
    let orphans = orphans(place)?;
    let mut rows = Vec::new();
    for (entry, reason) in orphans.iter().flatten() {
        let row = Row::new(root, &root.stream_dir(&entry.account, &entry.name), Kind::Orphan, reason);
        rows.push(row.map_err(inspect_error)?.of(root, entry.clone()));
    }
    add_set_aside(root, &mut rows).map_err(inspect_error)?;
    add_quarantines(root, &mut rows).map_err(inspect_error)?;
    rows.retain(|row| (all || row.kind != Kind::Kept) && is_in(&place.scope, &row.account, &row.stream));
    if orphans.is_none() && rows.is_empty() && !all { Err(not_clustered()) } else { Ok(rows) }
}

/// Adds what is in `nats-rs/set-aside`. Servers put a store into a directory with a number. Commands name the directory by the
/// time, and put `ACCOUNT/STREAM` or Raft logs into it.
fn add_set_aside(root: &StoreRoot, rows: &mut Vec<Row>) -> Inspected<()> {
    let dirs_in = |dir: &Path| -> Inspected<Vec<String>> {
        Ok(list_or_none(&*root.disk, dir)?.into_iter().filter(|it| it.is_dir).map(|it| it.name).collect())
    };
    let mut stores = Vec::new();
    for dir in root.paths().kept_dirs(&*root.disk, "set-aside")? {
        stores.extend(dirs_in(&dir)?.into_iter().map(|name| (dir.join(&name), name)));
    }
    for (store_dir, name) in stores {
        let view = Arc::new(Overlay::default());
        let aside = StoreRoot::new(view.clone(), store::StorePaths::beside(&store_dir));
        if name.parse::<u64>().is_ok() {
            for entry in aside.streams(&Scope::default())? {
                let dir = aside.stream_dir(&entry.account, &entry.name);
                rows.push(Row::new(root, &dir, Kind::SetAside, "the server has set it aside")?.of(&aside, entry));
            }
            continue;
        }
        for account in dirs_in(&aside.store_dir)? {
            for name in dirs_in(&aside.store_dir.join(&account))? {
                let dir = aside.store_dir.join(&account).join(&name);
                if account == OWN_DIR && root.disk.exists(&dir.join("streams"))? {
                    continue;
                }
                let row = Row::new(root, &dir, Kind::Kept, "a command has set it aside")?;
                let is_stream =
                    root.disk.exists(&dir.join("meta.inf"))? && !root.disk.exists(&dir.join("snapshots"))?;
                if !is_stream {
                    rows.push(row);
                    continue;
                }
                view.show_at(&dir, &aside.stream_dir(&account, &name));
                rows.push(row.of(&aside, StreamEntry { account: account.clone(), name, consumers: Vec::new() }));
            }
        }
    }
    Ok(())
}

/// Adds the copies that servers keep of damaged files. Those of an orphan go with it.
fn add_quarantines(root: &StoreRoot, rows: &mut Vec<Row>) -> Inspected<()> {
    let mut dirs = vec![(root.resolve(store::CLUSTER_DIRECTORIES[0]), String::new(), String::new())];
    for StreamEntry { account, name, .. } in root.streams(&Scope::default())? {
        if !rows.iter().any(|row| row.kind == Kind::Orphan && row.account == account && row.stream == name) {
            dirs.push((root.own_stream_dir(&account, &name), account, name));
        }
    }
    for (dir, account, stream) in dirs {
        let row = Row::new(root, &dir.join("quarantine"), Kind::Kept, "copies of damaged files")?;
        rows.extend((row.disk_bytes > 0).then_some(Row { account, stream, ..row }));
    }
    Ok(())
}

impl Row {
    fn new(root: &StoreRoot, dir: &Path, kind: Kind, reason: &str) -> Result<Self, InspectError> {
        Ok(Self {
            account: String::new(),
            stream: String::new(),
            kind,
            dir: root.relative(dir),
            reason: reason.to_owned(),
            disk_bytes: root.files_below(dir)?.iter().map(|(_, len)| len).sum(),
            messages: None,
            last_seq: None,
            source: None,
        })
    }

    /// Says which stream it is.
    fn of(self, root: &StoreRoot, entry: StreamEntry) -> Self {
        Self { account: entry.account.clone(), stream: entry.name.clone(), source: Some((root.clone(), entry)), ..self }
    }

    /// Reads how many messages it has. A stream that cannot be read is listed without them.
    fn count(&mut self, place: &Place) {
        let reader = self.source.as_ref().and_then(|(root, entry)| StreamReader::open(root, entry, &place.keys).ok());
        let totals = reader.and_then(|reader| StreamContents::load(&reader).ok()).map(|contents| contents.totals);
        (self.messages, self.last_seq) = totals.map(|totals| (totals.msgs, totals.last_seq)).unzip();
    }
}

fn view(rows: &[Row]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("All streams are assigned.")];
    }
    let table = Columns::of(rows)
        .text("Account", |row| &row.account)
        .text("Stream", |row| &row.stream)
        .count("Messages", |row| row.messages)
        .count("Last", |row| row.last_seq)
        .bytes("Disk", |row| row.disk_bytes)
        .minor()
        .text("Directory", |row| &row.dir)
        .text("Reason", |row| &row.reason)
        .minor()
        .untitled();
    vec![table]
}
