//! `nats-rs server orphans`: the streams that running servers have on disk and do not use.

use std::collections::VecDeque;

use clap::Subcommand;
use client::JetStream;
use client::survey::Survey;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::lookup::Lookup;
use cmd_base::output::{Block, Columns};
use cmd_base::plan::{Plan, listed, require_nats_rs};
use cmd_base::quantity::{self, counted};
use cmd_base::system_account::Cluster;
use jetstream_api::leftovers::{Leftover, LeftoverKind, MessageStamp, OrphanRequest};
use serde::Serialize;

/// Subcommands about orphans.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List streams that are not assigned, or were set aside; exit status 4 if there are any
    #[command(visible_alias = "list")]
    Ls(Selection),
    /// Compare them with the streams of their names; exit status 4 if they have other messages
    ///
    /// Messages count as equal if their sequences, times and sizes are. The system account never gets their contents.
    Diff(Selection),
    /// Remove them; this cannot be undone
    #[command(visible_alias = "remove", mut_arg("names", |names| names.required(true)))]
    Rm {
        /// Which ones.
        #[command(flatten)]
        selection: Selection,
        /// Whether to ask.
        #[command(flatten)]
        guard: Guard,
    },
}

/// Which orphans a command is about.
#[derive(Debug, clap::Args)]
pub struct Selection {
    /// Their streams, or their directories as 'orphans ls' prints them
    names: Vec<String>,
    /// Only those on this server
    #[arg(long, value_name = "SERVER")]
    host: Option<String>,
    /// Only those of this account
    #[arg(long, value_name = "NAME")]
    account: Option<String>,
    /// Also deleted streams that 'stream undelete' could bring back
    #[arg(long)]
    deleted: bool,
    /// Instead of orphans, the copies that servers keep of damaged files
    #[arg(long, conflicts_with = "deleted")]
    damaged: bool,
}

/// The messages of an orphan beside those of the stream that has its name.
#[derive(Debug, Default, Serialize)]
struct Comparison {
    #[serde(flatten)]
    orphan: Leftover,
    equal: u64,
    /// The stream has another message with the sequence.
    different: u64,
    /// The stream has deleted the sequence, or has not reached it.
    only_in_orphan: u64,
    first_unequal_seq: Option<u64>,
}

/// Runs one of them.
pub(super) async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    let (Command::Ls(selection) | Command::Diff(selection) | Command::Rm { selection, .. }) = command;
    if selection.damaged && matches!(command, Command::Diff(_)) {
        return Err(CommandError::usage("copies of damaged files cannot be compared online")
            .hint("'nats-rs store verify' reports the lost messages that they have"));
    }
    let cluster = Cluster::survey(invocation, Survey::stream_options()).await?;
    require_nats_rs(&cluster.jetstream, "keep orphans")?;
    let (orphans, unread) = find(&cluster, selection).await?;
    let unknown = selection.names.iter().find(|name| !orphans.iter().any(|orphan| is_named(orphan, name)));
    if let Some(name) = unknown.filter(|_| unread.is_empty()) {
        let flag = if selection.damaged { "--damaged" } else { "--deleted" };
        let error = CommandError::message(CommandErrorKind::NotFound, format!("there is no orphan {name:?}"));
        return Err(error.hint(format!("list them with 'nats-rs server orphans ls {flag}'")));
    }
    let result = match command {
        Command::Ls(_) if selection.damaged => ls_damaged(&orphans, invocation),
        Command::Ls(_) => ls(&orphans, invocation),
        Command::Diff(_) => diff(&cluster, orphans, invocation).await,
        Command::Rm { guard, .. } => rm(&cluster.jetstream, &orphans, selection.damaged, *guard, invocation).await,
    };
    let text = format!("these servers were left out: {}", listed(&unread));
    match result {
        _ if unread.is_empty() => result,
        Ok(()) => Err(CommandError::message(CommandErrorKind::Partial, text)),
        Err(_) => result.inspect_err(|_| invocation.remark(&format!("warning: {text}"))),
    }
}

fn is_named(orphan: &Leftover, name: &str) -> bool {
    orphan.stream == name || orphan.dir == name.trim_end_matches('/')
}

/// Returns the selected orphans, and the servers that could not be asked.
async fn find(cluster: &Cluster, selection: &Selection) -> Result<(Vec<Leftover>, Vec<String>), CommandError> {
    let meta = cluster.meta();
    let (mut online, mut offline) = match &meta {
        Ok(meta) => (meta.names(false), meta.names(true)),
        Err(_) => {
            let enabled =
                cluster.survey.servers().iter().filter(|(_, jsz)| {
                    !jsz.disabled && cluster.domain.as_ref().is_none_or(|it| *it == jsz.config.domain)
                });
            (enabled.map(|(server, _)| server.name.as_str()).collect(), Vec::new())
        }
    };
    if let Some(host) = &selection.host {
        online.retain(|name| name == host);
        offline.retain(|name| name == host);
        if online.is_empty() && offline.is_empty() {
            return Err(CommandError::message(CommandErrorKind::NotFound, format!("there is no server {host:?}"))
                .look_up(Lookup::Server(host.clone())));
        }
    }
    let mut found = Vec::new();
    let mut unread = Vec::from_iter(offline.iter().map(|name| format!("{name} (offline)")));
    for server in online {
        let response = if selection.damaged {
            cluster.jetstream.quarantines(server).await
        } else {
            cluster.jetstream.orphans(server, selection.deleted).await
        };
        match response {
            Ok(orphans) => found.extend(orphans),
            Err(error) => unread.push(format!("{server} ({error})")),
        }
    }
    let accounts = cluster.survey.servers().iter().flat_map(|(_, jsz)| &jsz.account_details);
    let names: client::AccountNames = accounts.map(|it| (it.id.as_str(), it.name.as_str())).collect();
    let account = selection.account.as_deref().map(|account| names.key_of(account)).transpose()?;
    found.retain(|it| account.as_ref().is_none_or(|account| *account == it.account));
    found.retain(|it| selection.names.is_empty() || selection.names.iter().any(|name| is_named(it, name)));
    Ok((found, unread))
}

/// The columns that name the orphan of each row.
fn columns<Row>(rows: &[Row], orphan: fn(&Row) -> &Leftover) -> Columns<'_, Row> {
    Columns::of(rows)
        .text("Server", move |row| &orphan(row).server)
        .text("Account", move |row| &orphan(row).account)
        .text("Stream", move |row| &orphan(row).stream)
        .text("Kind", move |row| match orphan(row).kind {
            LeftoverKind::Orphan => "orphan",
            LeftoverKind::SetAside => "set aside",
            LeftoverKind::Deleted => "deleted",
        })
}

fn ls(orphans: &[Leftover], invocation: &mut Invocation) -> Result<(), CommandError> {
    invocation.output.show_list(orphans, |orphans| {
        let table = columns(orphans, |orphan| orphan)
            .count("Messages", |orphan| Some(orphan.state?.messages))
            .count("Last", |orphan| Some(orphan.state?.last_seq))
            .bytes("Disk", |orphan| orphan.disk_bytes)
            .text("Directory", |orphan| &orphan.dir)
            .minor()
            .untitled();
        vec![if orphans.is_empty() { Block::sentence("No orphans") } else { table }]
    })?;
    match orphans.iter().filter(|orphan| orphan.kind != LeftoverKind::Deleted).count() {
        0 => Ok(()),
        count => Err(CommandError::message(CommandErrorKind::Findings, counted(count as u64, "orphan"))
            .hint("compare them with 'nats-rs server orphans diff', and remove them with 'rm'")),
    }
}

fn ls_damaged(quarantines: &[Leftover], invocation: &mut Invocation) -> Result<(), CommandError> {
    invocation.output.show_list(quarantines, |quarantines| {
        let table = Columns::of(quarantines)
            .text("Server", |it| &it.server)
            .bytes("Disk", |it| it.disk_bytes)
            .text("Directory", |it| &it.dir)
            .untitled();
        vec![if quarantines.is_empty() { Block::sentence("No copies of damaged files") } else { table }]
    })?;
    match quarantines.len() {
        0 => Ok(()),
        count => Err(CommandError::message(CommandErrorKind::Findings, counted(count as u64, "quarantine"))
            .hint("remove them with 'nats-rs server orphans rm --damaged DIRECTORY'")),
    }
}

async fn diff(cluster: &Cluster, orphans: Vec<Leftover>, invocation: &mut Invocation) -> Result<(), CommandError> {
    let streams = cluster.meta().map(|meta| cluster.streams(&meta)).ok();
    let mut rows = Vec::new();
    for orphan in orphans {
        let leader = match &streams {
            Some(all) => {
                all.iter().find(|it| it.account == orphan.account && it.name == orphan.stream).map(|it| &it.leader)
            }
            None => Some(&orphan.server),
        };
        if leader.is_some_and(String::is_empty) {
            let text = format!("the stream {} has no leader", orphan.stream);
            return Err(CommandError::message(CommandErrorKind::Unavailable, text));
        }
        rows.push(compare(&cluster.jetstream, leader.cloned(), orphan).await?);
    }
    invocation.output.show_list(&rows, |rows| {
        let table = columns(rows, |row| &row.orphan)
            .count("Equal", |row| row.equal)
            .count("Different", |row| row.different)
            .count("Only here", |row| row.only_in_orphan)
            .count("From seq", |row| row.first_unequal_seq)
            .minor()
            .untitled();
        vec![if rows.is_empty() { Block::sentence("No orphans") } else { table }]
    })?;
    match rows.iter().filter(|row| row.first_unequal_seq.is_some()).count() {
        0 => Ok(()),
        count => {
            let text = format!("{} with messages that no stream has", counted(count as u64, "orphan"));
            Err(CommandError::message(CommandErrorKind::Findings, text)
                .hint("read them on their server with 'nats-rs store', before you remove them"))
        }
    }
}

async fn compare(jetstream: &JetStream, leader: Option<String>, orphan: Leftover) -> Result<Comparison, CommandError> {
    let Leftover { server, dir, account, stream, .. } = orphan.clone();
    let mut own = OrphanRequest { server, dir, ..OrphanRequest::default() };
    let mut other = leader.map(|server| OrphanRequest { server, account, stream, ..OrphanRequest::default() });
    let mut row = Comparison { orphan, ..Comparison::default() };
    let mut ahead = VecDeque::<MessageStamp>::new();
    loop {
        let page = jetstream.next_stamps(&mut own).await?;
        if page.is_empty() {
            return Ok(row);
        }
        for message in page {
            while ahead.pop_front_if(|it| it.seq < message.seq).is_some() {}
            if let Some(request) = other.as_mut().filter(|_| ahead.is_empty()) {
                request.first_seq = message.seq;
                ahead = jetstream.next_stamps(request).await?.into();
                other.take_if(|_| ahead.is_empty());
            }
            let same = ahead.front().filter(|it| it.seq == message.seq);
            if same == Some(&message) {
                row.equal += 1;
            } else {
                *(if same.is_some() { &mut row.different } else { &mut row.only_in_orphan }) += 1;
                row.first_unequal_seq.get_or_insert(message.seq);
            }
        }
    }
}

async fn rm(
    jetstream: &JetStream,
    orphans: &[Leftover],
    are_damaged: bool,
    guard: Guard,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let mut plan = Plan::default();
    let all = counted(orphans.len() as u64, if are_damaged { "quarantine" } else { "orphan" });
    for Leftover { server, account, stream, state, disk_bytes, dir, .. } in orphans {
        let contents = state.map_or_else(|| quantity::bytes(*disk_bytes), |state| counted(state.messages, "message"));
        let what = if are_damaged { dir.clone() } else { format!("an unused copy of {account} > {stream}") };
        plan.step(format!("{server} removes {what} with {contents}"));
    }
    if are_damaged {
        plan.warn("these copies may be all that is left of lost messages");
    }
    if plan.is_approved(guard, &format!("Remove {all} for good?"), invocation).await? {
        for (done, orphan) in orphans.iter().enumerate() {
            jetstream.remove_orphan(orphan, are_damaged).await.map_err(|error| {
                let kind = if done == 0 { CommandErrorKind::Failed } else { CommandErrorKind::Partial };
                let Leftover { server, dir, .. } = orphan;
                CommandError::message(kind, format!("removed {done} of {all}; {dir} on {server}: {error}"))
            })?;
        }
    }
    let change = ChangeReport::new("remove", guard.is_dry(), format!("removed {all}"));
    plan.report(change.with("orphans", orphans.len()), invocation)
}
