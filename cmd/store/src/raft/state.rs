//! `nats-rs raft state`.

use std::ops::ControlFlow;

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Fields};
use serde::Serialize;
use store_inspect::InspectError;
use store_inspect::finding::{Finding, Severity};
use store_inspect::raft::{GroupReader, SnapshotFile, verify_group};

use super::Groups;
use super::ls::asset_text;
use crate::cluster::OpenGroup;
use crate::store::{StoreArgs, inspect_error};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    store: StoreArgs,
    /// Groups or streams to show; default: all
    groups: Vec<String>,
}

#[derive(Debug, Serialize)]
struct State {
    group: String,
    replicates: String,
    term: u64,
    vote: Option<String>,
    cluster_size: u32,
    peers: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    commit: Option<u64>,
    log: Log,
    snapshots: Vec<SnapshotFile>,
    findings: u64,
    /// Only for groups of nats-rs.
    #[serde(skip_serializing_if = "Option::is_none")]
    condition: Option<&'static str>,
}

/// The entries that a log holds.
#[derive(Debug, Default, Serialize)]
pub(super) struct Log {
    entries: u64,
    first_index: u64,
    pub(super) last_index: u64,
    last_term: u64,
    /// The highest commit index that a leader told.
    known_commit: u64,
}

impl Log {
    /// Describes a log of nats-rs. One without entries ends where it was compacted.
    pub(super) fn of(open: &OpenGroup<'_>) -> Self {
        let Some(log) = open.log().map(|chosen| &chosen.log) else { return Self::default() };
        let start = log.state.start.index;
        let last = log.state.last;
        Self {
            entries: last - start,
            first_index: if last > start { start + 1 } else { 0 },
            last_index: last,
            last_term: log.end().term,
            known_commit: log.state.commit,
        }
    }
}

/// Says in a word whether a start continues with the log of a group.
pub(super) fn condition(open: &OpenGroup<'_>) -> &'static str {
    let of_meta = open.cluster.findings.iter().filter(|found| open.group.is_meta() && found.stream == open.group.name);
    match open.log() {
        _ if open.findings().iter().chain(of_meta).any(|found| found.severity == Severity::Error) => "damaged",
        None => "no log",
        Some(_) if !open.group.is_meta() && !open.group.has_files() => "unmatched",
        Some(_) if open.is_trusted() => "trusted",
        Some(_) => "untrusted",
    }
}

/// Shows groups.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut states = Vec::new();
    let groups = Groups::of(&args.store, &args.groups, invocation)?;
    for group in &groups.readers {
        states.push(state(group)?);
    }
    states.extend(groups.open_own().map(own_state));
    Ok(invocation.output.show_list(&states, |states| states.iter().map(view).collect())?)
}

fn state(group: &GroupReader) -> Result<State, CommandError> {
    let findings = verify_group(group).map_err(inspect_error)?.len() as u64;
    let mut log = Log::default();
    let walked: Result<(), InspectError> = group.entries((0, u64::MAX), |index, entry| {
        log.first_index = if log.entries == 0 { index } else { log.first_index };
        log.entries += 1;
        log.last_index = index;
        if let Ok(entry) = entry {
            log.last_term = entry.term;
            log.known_commit = log.known_commit.max(entry.commit);
        }
        Ok(ControlFlow::Continue(()))
    });
    walked.map_err(inspect_error)?;
    // A file that cannot be read is one of the findings.
    let term = group.term_vote().ok().flatten();
    let peers = group.peers().ok().flatten().unwrap_or_default();
    Ok(State {
        group: group.name().to_owned(),
        replicates: group.replicates().map(asset_text).unwrap_or_default(),
        term: term.as_ref().map_or(0, |found| found.term),
        vote: term.and_then(|found| found.vote),
        cluster_size: peers.cluster_size,
        peers: peers.peers,
        commit: group.commit_index().ok().flatten(),
        log,
        snapshots: group.snapshots().map_err(inspect_error)?,
        findings,
        condition: None,
    })
}

fn own_state(open: OpenGroup<'_>) -> State {
    let log = open.log().map(|chosen| chosen.log.state);
    let membership = open.membership();
    let voted =
        |peer| membership.member(peer).map_or_else(|| format!("peer {peer}"), |it| open.cluster.server_name(it.server));
    let is_fault = |found: &&Finding| found.severity != Severity::Note;
    let state = State {
        group: open.group.name.clone(),
        replicates: open.group.replicates(),
        term: log.map_or(0, |log| log.term),
        vote: log.and_then(|log| log.vote).map(voted),
        cluster_size: membership.members.len() as u32,
        peers: open.member_names(&membership),
        commit: None,
        log: Log::of(&open),
        snapshots: Vec::from_iter(open.snapshot_file()),
        findings: open.findings().iter().chain(&open.cluster.findings).filter(is_fault).count() as u64,
        condition: Some(condition(&open)),
    };
    match open.replay() {
        Ok(_) => state,
        Err(_) => State { findings: state.findings + 1, condition: Some("damaged"), ..state },
    }
}

fn view(state: &State) -> Block {
    let log = &state.log;
    let entries = match log.entries {
        0 => "empty".to_owned(),
        entries => {
            format!("{entries} entries, {} to {}, last of term {}", log.first_index, log.last_index, log.last_term)
        }
    };
    let snapshot = state.snapshots.last();
    let snapshot =
        snapshot.map_or_else(|| "none".to_owned(), |file| format!("index {} of term {}", file.index, file.term));
    let commit = state.commit.map_or_else(String::new, |index| index.to_string());
    let fields = Fields::titled(format!("Group {}", state.group))
        .row_if("Replicates", &state.replicates)
        .row("Term", state.term)
        .row("Vote", state.vote.as_deref().unwrap_or("none"))
        .row("Peers", format!("{} of {}", state.peers.join(", "), state.cluster_size))
        .row("Log", entries)
        .row("Known commit", log.known_commit)
        .row_if("Stored commit", commit)
        .row("Snapshot", snapshot)
        .row_if("State", state.condition.unwrap_or_default());
    let verdict = if state.findings == 0 { "sound".to_owned() } else { "damaged: see 'raft verify'".to_owned() };
    Block::Fields(fields.row("Verdict", verdict))
}
