//! `nats-rs backup info|ls|validate`.

use std::error::Error;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, Fields, View};
use cmd_base::quantity;
use cmd_base::sort;
use disk::RealDisk;
use serde::Serialize;
use serde_json::Value;
use store_inspect::InspectError;
use store_inspect::backup::{Backup, BackupFormat, BackupSummary};
use store_inspect::finding::{Finding, FindingKind, FindingPlace, Severity, messages_text};

use super::{DATA_FILE, DATA_FILE_NEWER, INSTALLATION_FILE, read};
use crate::store::{FindingsView, fail_on_findings, inspect_error};

/// Arguments of `info`.
#[derive(Debug, clap::Args)]
pub struct InfoArgs {
    /// Backup: its file, or the directory with stream.tar.s2
    backup: PathBuf,
}

/// Arguments of `ls`.
#[derive(Debug, clap::Args)]
pub struct LsArgs {
    /// Backups, or a directory that contains backups
    #[arg(required = true)]
    backups: Vec<PathBuf>,
}

/// Arguments of `validate`.
#[derive(Debug, clap::Args)]
pub struct ValidateArgs {
    /// Backups, or a directory that contains backups
    #[arg(required = true)]
    backups: Vec<PathBuf>,
}

#[derive(Debug, Serialize)]
struct Row {
    backup: String,
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    summary: Option<BackupSummary>,
    #[serde(skip_serializing_if = "Option::is_none")]
    config: Option<Value>,
    /// Why it cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

fn format_text(format: BackupFormat) -> &'static str {
    match format {
        BackupFormat::V1 => "v1",
        BackupFormat::V2 => "v2",
    }
}

/// Shows one backup.
pub(super) fn info(args: &InfoArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    if args.backup.join(INSTALLATION_FILE).exists() {
        return ls(&LsArgs { backups: vec![args.backup.clone()] }, invocation);
    }
    let backup = read(&args.backup)?;
    let summary = Some(backup.summary().map_err(inspect_error)?);
    let name = args.backup.display().to_string();
    Ok(invocation.output.show(&Row { backup: name, summary, config: backup.config(), error: None })?)
}

impl View for Row {
    fn view(&self) -> Vec<Block> {
        let mut fields = Fields::titled(format!("Backup {}", self.backup));
        if let Some(summary) = &self.summary {
            fields = fields
                .row("Form", format_text(summary.format))
                .row_if("Stream", summary.stream.clone().unwrap_or_default())
                .row("Messages", quantity::count(summary.messages))
                .row("First", summary.first_seq)
                .row("Last", summary.last_seq)
                .row_if("Consumers", summary.consumers.join(", "))
                .row("Complete", if summary.is_complete { "yes" } else { "no: truncated" });
        }
        for (name, value) in self.config.as_ref().and_then(Value::as_object).into_iter().flatten() {
            fields = fields.row(name, value.as_str().map_or_else(|| value.to_string(), str::to_owned));
        }
        vec![Block::Fields(fields)]
    }
}

/// Lists backups.
pub(super) fn ls(args: &LsArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut rows = Vec::new();
    for path in &args.backups {
        rows.extend(backups_at(path)?.iter().map(|path| row(path)));
    }
    Ok(invocation.output.show_list(&rows, |rows| {
        if rows.is_empty() {
            return vec![Block::sentence("No backups.")];
        }
        let table = Columns::of(rows)
            .text("Backup", |row| &row.backup)
            .text("Form", |row| row.summary.as_ref().map_or("", |summary| format_text(summary.format)))
            .minor()
            .text("Stream", |row| {
                row.summary.as_ref().and_then(|summary| summary.stream.as_deref()).unwrap_or_default()
            })
            .count("Messages", |row| Some(row.summary.as_ref()?.messages))
            .count("First", |row| Some(row.summary.as_ref()?.first_seq))
            .minor()
            .count("Last", |row| Some(row.summary.as_ref()?.last_seq))
            .count("Consumers", |row| Some(row.summary.as_ref()?.consumers.len() as u64))
            .text("State", |row| match &row.summary {
                Some(summary) if summary.is_complete => "complete",
                Some(_) => "truncated",
                None => row.error.as_deref().unwrap_or_default(),
            })
            .untitled();
        vec![table]
    })?)
}

/// The backup that a path names, or those in the directory that it names.
fn backups_at(path: &Path) -> Result<Vec<PathBuf>, CommandError> {
    if !path.is_dir() || looks_like_a_backup(path) {
        return Ok(vec![path.to_owned()]);
    }
    let mut below: Vec<PathBuf> = std::fs::read_dir(path)?.flatten().map(|entry| entry.path()).collect();
    if path.join(INSTALLATION_FILE).exists() {
        for account in std::mem::take(&mut below).into_iter().filter(|path| path.is_dir()) {
            below.extend(std::fs::read_dir(account)?.flatten().map(|entry| entry.path()));
        }
    }
    below.retain(|path| looks_like_a_backup(path));
    sort::ascending(&mut below);
    Ok(below)
}

fn looks_like_a_backup(path: &Path) -> bool {
    [DATA_FILE, DATA_FILE_NEWER].iter().any(|name| path.join(name).exists())
        || path.extension().is_some_and(|extension| extension == "s2")
}

fn row(path: &Path) -> Row {
    let name = path.display().to_string();
    let summary = read(path).and_then(|backup| backup.summary().map_err(inspect_error));
    match summary {
        Ok(summary) => Row { backup: name, summary: Some(summary), config: None, error: None },
        Err(error) => Row { backup: name, summary: None, config: None, error: Some(error.summary()) },
    }
}

/// A backup that can't be read because of what is in it is a finding; a file that isn't there is none.
fn unreadable(path: &Path, error: InspectError) -> Result<Vec<Finding>, CommandError> {
    let is_content = match &error {
        InspectError::Backup { source, .. } => {
            matches!(source.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof)
        }
        InspectError::Format { .. } | InspectError::Json { .. } => true,
        InspectError::NotAStore { .. }
        | InspectError::NotFound { .. }
        | InspectError::Ambiguous { .. }
        | InspectError::Key { .. }
        | InspectError::Changed { .. }
        | InspectError::Refused { .. }
        | InspectError::Disk(_) => false,
    };
    if !is_content {
        return Err(inspect_error(error));
    }
    let place = FindingPlace { account: "", stream: "", consumer: None, file: path.display().to_string() };
    let source = error.source().map_or_else(|| error.to_string(), ToString::to_string);
    let finding = Finding::new(Severity::Error, FindingKind::Backup, &place, source);
    let effect = "servers reject the whole backup";
    Ok(vec![finding.effect(effect).next("create a new backup, or use another copy")])
}

/// Adds to a finding what the backup has lost, as far as the rest of it can be read.
fn with_losses(finding: Finding, path: &Path) -> Finding {
    let partial = Backup::read_partial(Arc::new(RealDisk), path);
    let Ok(damage) = partial.and_then(|backup| store_inspect::backup::damage(&backup)) else {
        return finding.next("create a new backup, or use another copy; no message can be recovered from this one");
    };
    let runs: Vec<(u64, u64)> = damage.seqs.ranges().collect();
    let left = if !runs.is_empty() {
        format!("{} lost, unless deleted before; all others can be recovered", messages_text(&runs))
    } else if damage.bytes > 0 || damage.is_cut {
        "the lost messages cannot be identified".to_owned()
    } else {
        "all messages can be recovered".to_owned()
    };
    let effect = format!("{}; {left}", finding.effect);
    finding.losing(runs, false).effect(effect).next("write a backup of the rest with 'backup convert --partial'")
}

/// Looks for damage.
pub(super) fn validate(args: &ValidateArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut findings: Vec<Finding> = Vec::new();
    for named in &args.backups {
        let mut backups = backups_at(named)?;
        if backups.is_empty() {
            // That it can't be read is better than no finding.
            backups.push(named.clone());
        }
        for path in &backups {
            let validated =
                Backup::read(Arc::new(RealDisk), path).and_then(|backup| store_inspect::backup::validate(&backup));
            let mut found = validated.or_else(|error| unreadable(path, error))?;
            // Of files it is told already.
            let is_told = found.iter().any(|found| found.kind != FindingKind::Backup);
            if !found.is_empty() && !is_told {
                let first = found.remove(0);
                findings.push(with_losses(first, path));
            }
            findings.extend(found);
        }
    }
    invocation.output.show_list(&findings, |findings| {
        let text = FindingsView { findings, shows_notes: true }.text();
        let verdict = if findings.is_empty() { "no damage found" } else { "damaged" };
        vec![Block::Text(format!("{text}{verdict}\n"))]
    })?;
    fail_on_findings(&findings)
}
