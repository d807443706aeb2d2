//! `nats-rs raft`: consensus groups of clustered servers, read from disk.

mod diff;
mod dump;
pub mod ls;
mod snapshot;
mod state;

use clap::Subcommand;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::Block;
use cmd_base::quantity;
use store_inspect::InspectError;
use store_inspect::finding::{Finding, FindingKind, Severity};
use store_inspect::raft::{GroupReader, verify_group};
use store_inspect::verify::Depth;

use super::cluster::{self, ClusterStore, Group, OpenGroup};
use super::store::{FindingsView, Place, StoreArgs, fail_on_findings, inspect_error, verdict};

/// Raft subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show term, vote, peers, log and snapshot of a group in a store
    State(state::Args),
    /// Print the log entries of a group in a store
    Dump(dump::Args),
    /// Inspect the snapshots in a store
    #[command(subcommand)]
    Snapshot(snapshot::Command),
    /// Check the groups of a store for damage; exit status 4 if there is any
    Verify(VerifyArgs),
    /// Show where the logs of several stores part; exit status 4 if they do
    Diff(diff::Args),
}

/// Arguments of `verify`.
#[derive(Debug, clap::Args)]
pub struct VerifyArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Groups or streams to verify; default: all
    groups: Vec<String>,
}

/// Runs one of them.
pub fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::State(args) => state::run(&args, invocation),
        Command::Dump(args) => dump::run(&args, invocation),
        Command::Snapshot(command) => snapshot::run(command, invocation),
        Command::Verify(args) => verify(&args, invocation),
        Command::Diff(args) => diff::run(&args, invocation),
    }
}

/// The selected groups of a store.
struct Groups {
    /// Those of nats-server.
    readers: Vec<GroupReader>,
    cluster: Option<ClusterStore>,
    /// Those of `cluster`.
    own: Vec<Group>,
}

impl Groups {
    /// Selects the named groups, else all, and warns of damage that concerns all of them.
    fn of(store: &StoreArgs, names: &[String], invocation: &Invocation) -> Result<Self, CommandError> {
        let groups = Self::select(&store.open(invocation)?, names)?;
        groups.check_names(names)?;
        for finding in groups.shared_damage() {
            invocation.remark(&format!("warning: {}: {}; see 'nats-rs raft verify'", finding.file, finding.message));
        }
        Ok(groups)
    }

    /// Selects the one group with this name.
    fn one(store: &StoreArgs, name: &str, invocation: &Invocation) -> Result<Self, CommandError> {
        let groups = Self::of(store, &[name.to_owned()], invocation)?;
        if groups.own.len() + groups.readers.len() > 1 {
            let message = format!("several Raft groups belong to a stream {name:?}");
            return Err(CommandError::usage(message).hint("name the group; 'nats-rs raft ls DIR' lists them"));
        }
        Ok(groups)
    }

    fn select(place: &Place, names: &[String]) -> Result<Self, CommandError> {
        let cluster = ClusterStore::open(&place.root, &place.keys).map_err(|finding| {
            if finding.kind == FindingKind::KeyUnusable {
                return inspect_error(InspectError::Key { file: finding.file });
            }
            CommandError::message(CommandErrorKind::Failed, finding.message).hint(finding.next)
        })?;
        let mut own = cluster.as_ref().map(ClusterStore::groups).unwrap_or_default();
        own.retain(|group| group.is_selected(&place.scope, names));
        Ok(Self { readers: readers(place, names)?, cluster, own })
    }

    fn has(&self, name: &str) -> bool {
        self.own.iter().any(|group| group.is_named(name)) || self.readers.iter().any(|group| is_named(group, name))
    }

    fn check_names(&self, names: &[String]) -> Result<(), CommandError> {
        names.iter().find(|name| !self.has(name)).map_or(Ok(()), |name| Err(no_group(name)))
    }

    fn shared_damage(&self) -> impl Iterator<Item = &Finding> {
        self.cluster.iter().flat_map(|cluster| &cluster.findings).filter(|found| found.severity != Severity::Note)
    }

    /// Reads the groups of nats-rs, one after the other.
    fn open_own(&self) -> impl Iterator<Item = OpenGroup<'_>> {
        self.cluster.iter().flat_map(|cluster| cluster.open_groups(&self.own))
    }
}

fn no_group(name: &str) -> CommandError {
    CommandError::message(CommandErrorKind::NotFound, format!("the store has no Raft group {name:?}"))
        .hint("list its groups with 'nats-rs raft ls DIR'; streams in memory or with one replica have no log")
}

/// Opens the named groups of nats-server, else all.
fn readers(place: &Place, names: &[String]) -> Result<Vec<GroupReader>, CommandError> {
    let mut found = Vec::new();
    for (account, group) in place.root.groups().map_err(inspect_error)? {
        let reader = GroupReader::open(&place.root, &account, &group, &place.keys).map_err(inspect_error)?;
        if names.is_empty() || names.iter().any(|name| is_named(&reader, name)) {
            found.push(reader);
        }
    }
    Ok(found)
}

/// Whether this is the name of a group of nats-server, or of the stream that it replicates.
fn is_named(group: &GroupReader, name: &str) -> bool {
    group.name() == name || group.replicates().is_some_and(|it| it["type"] == "stream" && it["stream"] == name)
}

fn verify(args: &VerifyArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.open(invocation)?;
    let verified = cluster::verify(&place, &args.groups, Depth::Full);
    let mut findings = verified.findings;
    let readers = readers(&place, &args.groups)?;
    // Damage can hide the name of a group.
    if !args.groups.is_empty() && fail_on_findings(&findings).is_ok() {
        Groups::select(&place, &args.groups)?.check_names(&args.groups)?;
    }
    for group in &readers {
        findings.extend(verify_group(group).map_err(inspect_error)?);
    }
    invocation.output.show_list(&findings, |findings| {
        let text = FindingsView { findings, shows_notes: true }.text();
        let count = quantity::counted(verified.count + readers.len() as u64, "group");
        vec![Block::Text(format!("{text}{}: {count}\n", verdict(findings)))]
    })?;
    fail_on_findings(&findings)
}
