//! `nats-rs store prepare-for-go --cluster`: gives a stopped cluster to nats-server.
//!
//! One store cannot show whether the others are equal to it, so there are two passes. Both build a copy of the store in which each
//! replica has applied its Raft log ([`staging`]). The first pass writes a [`report`] of that copy. The second one derives a
//! [`layout`] from the reports of all servers, turns the copy into this server's part of it ([`assembly`]), and exchanges the
//! directories.
//!
//! Applying uncommitted entries in place would leave replicas that their Raft groups cannot continue. The price of the
//! copy is that both passes read all messages, and that the old blocks stay until the operator deletes them.
//!
//! nats-server forgets the IDs of removed messages, and release 2.10 lets no stored message of MQTT 5 expire.

mod assembly;
mod layout;
mod report;
mod staging;

use std::path::{Path, PathBuf};

use cmd_base::document::{read_text, wrong_file};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::local_file;
use cmd_base::output::{Block, View};
use cmd_base::{quantity, shell};
use serde::Serialize;
use store_inspect::InspectError;
use store_inspect::change::{Plan, Summary, cut_short, plan_give_back, system_account};
use store_inspect::digest::sha256_text;

use self::layout::{GoVersion, Layout};
use self::report::{Report, SCHEMA_VERSION};
use self::staging::Staging;
use super::changing::{ChangeArgs, propose};
use super::consumer::warn_of_switches;
use super::in_use;
use super::place::{Place, inspect_error, now};

/// The options of `prepare-for-go` for a cluster.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Clusters")]
#[group(skip)]
pub(super) struct Args {
    /// Give a cluster to nats-server; needs --report or --reports
    #[arg(long, conflicts_with_all = ["streams", "account", "plan_file"])]
    pub(super) cluster: bool,
    /// First pass: write what this server has to a file
    #[arg(long, value_name = "FILE", requires = "cluster", conflicts_with_all = ["reports", "dry_run"])]
    report: Option<PathBuf>,
    /// Second pass: the reports of all servers
    #[arg(long, value_name = "FILE", num_args = 1.., requires = "cluster")]
    reports: Vec<PathBuf>,
    /// Give up a lost server, which has no report
    #[arg(long, value_name = "NAME", requires = "reports")]
    without: Vec<String>,
    /// Version of nats-server, such as 2.10.26; default: 2.15
    #[arg(long, value_name = "VERSION", requires = "reports")]
    go_version: Option<GoVersion>,
}

/// The result of the first pass.
#[derive(Debug, Serialize)]
struct Written<'a> {
    file: &'a Path,
    streams: usize,
}

impl View for Written<'_> {
    fn view(&self) -> Vec<Block> {
        let streams = quantity::counted(self.streams as u64, "stream");
        let file = self.file.display();
        vec![Block::sentence(format!("Report of {streams} written to {file}. Give those of all servers to --reports."))]
    }
}

/// Runs one of the passes.
pub(super) async fn run(
    args: &Args,
    place: &Place,
    change: &ChangeArgs,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    if args.report.is_none() && args.reports.is_empty() {
        return Err(CommandError::usage("--cluster needs --report or --reports")
            .hint("run it with --report FILE on each stopped server, then with --reports and all those files"));
    }
    let reports = args.reports.iter().map(|path| read_report(path)).collect::<Result<Vec<_>, _>>()?;
    let version = args.go_version.unwrap_or_default();
    let layout = (!reports.is_empty()).then(|| Layout::choose(&reports, &args.without, version)).transpose();
    let layout = layout.map_err(|reason| CommandError::message(CommandErrorKind::Refused, reason))?;
    let held = in_use::hold(&place.root, change.stopped.server_stopped, |line| invocation.remark(line))?;
    if let Some(finding) = cut_short(&place.root).map_err(inspect_error)?.pop() {
        return Err(CommandError::message(CommandErrorKind::Refused, finding.message).hint(finding.next));
    }
    let staging = Staging::build(place).map_err(inspect_error)?;
    for replica in &staging.report.replicas {
        for (name, meta) in replica.consumers.iter() {
            warn_of_switches(&replica.name, name, meta, invocation);
        }
    }
    if let Some(file) = &args.report {
        let text =
            serde_json::to_string(&staging.report).map_err(|it| CommandError::new(CommandErrorKind::Failed, it))?;
        local_file::write(file, text + "\n").map_err(|error| {
            CommandError::message(CommandErrorKind::Failed, format!("cannot write {}: {error}", file.display()))
        })?;
        return Ok(invocation.output.show(&Written { file, streams: staging.report.replicas.len() })?);
    }
    let Some(layout) = layout else { return Ok(()) };
    if !reports.contains(&staging.report) {
        let message = "none of the reports describes this store as it is now";
        return Err(CommandError::message(CommandErrorKind::Refused, message)
            .hint("undo the change on the servers that are already prepared, and write all reports again"));
    }
    let plan = plan(place, &staging, &layout).map_err(inspect_error)?;
    // The plan notices a server that starts from here on.
    drop(held);
    propose(&plan, place, change, None, invocation).await?;
    if !layout.reduced.is_empty() {
        invocation
            .remark("When nats-server runs, restore the replicas of these streams, each as a user of its account:");
    }
    for (account, name, replicas) in &layout.reduced {
        let command = shell::Command::new(["stream", "edit"]).name(name).option("--replicas", &replicas.to_string());
        invocation.remark(&format!("  {command}   # account {}", quantity::one_line(account)));
    }
    Ok(())
}

fn read_report(path: &Path) -> Result<Report, CommandError> {
    let report: Report = serde_json::from_str(&read_text(path)?).map_err(|error| wrong_file(path, error))?;
    if report.schema_version != SCHEMA_VERSION {
        return Err(wrong_file(path, "another version of nats-rs has written this report"));
    }
    Ok(report)
}

fn plan(place: &Place, staging: &Staging, layout: &Layout) -> Result<Plan, InspectError> {
    assembly::assemble(staging, layout, &system_account(&place.root)?, &place.keys)?;
    let (mut plan, aside) = plan_give_back(&place.root, &staging.root, now())?;
    let consumers: usize = layout.streams.iter().map(|stream| stream.consumers.len()).sum();
    let streams = layout.streams.len();
    let servers = Vec::from_iter(layout.servers.values().cloned()).join(", ");
    let hash = sha256_text(format!("{layout:?}").as_bytes());
    let mut steps = vec![format!(
        "gives streams ({streams}) and consumers ({consumers}) to nats-server {} on {servers}",
        layout.version
    )];
    steps.extend(layout.notes.iter().cloned());
    steps.push(format!("keeps the store of nats-rs in {aside}; delete that once nats-server runs well"));
    steps.push(format!("has the hash {}, which must be the same on all servers", hash.get(..12).unwrap_or(&hash)));
    plan.summary = Some(Summary { losses: layout.losses.clone(), steps });
    Ok(plan)
}
