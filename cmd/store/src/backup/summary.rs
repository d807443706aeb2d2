//! `nats-rs backup info|ls`.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use clock::Timestamp;
use cmd_base::audience::time_text;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, Fields, View};
use cmd_base::quantity;
use serde::Serialize;
use serde_json::Value;
use store_inspect::InspectError;
use store_inspect::backup::{Backup, BackupFormat, BackupSummary};
use store_inspect::messages::Selection;

use super::directory::{MANIFEST_FILE, StreamManifest, data_file, entries_of, has_backup};
use super::{IgnoredProgressFlags, installation, read};
use crate::store::inspect_error;

/// How deep `ls` searches: enough for YEAR/MONTH/DAY/ACCOUNT/STREAM.
pub(super) const DEPTH_MAX: u32 = 5;

/// Arguments of `info`.
#[derive(Debug, clap::Args)]
pub struct InfoArgs {
    /// Backup: its file, or the directory with stream.tar.s2
    backup: PathBuf,
    /// Also list the subjects, with their numbers of messages
    #[arg(long)]
    subjects: bool,
    #[command(flatten)]
    progress: IgnoredProgressFlags,
}

/// Arguments of `ls`.
#[derive(Debug, clap::Args)]
pub struct LsArgs {
    /// Backups, or directories in which to search for them
    #[arg(required = true)]
    backups: Vec<PathBuf>,
}

#[derive(Debug, Serialize)]
struct Row {
    backup: String,
    /// When it began; without a manifest, when its data file was last written.
    created: Option<String>,
    /// The size of its data file.
    bytes: Option<u64>,
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    summary: Option<BackupSummary>,
    #[serde(skip_serializing_if = "Option::is_none")]
    config: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    subjects: Option<BTreeMap<String, u64>>,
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
    if args.backup.join(installation::FILE).exists() {
        return ls(&LsArgs { backups: vec![args.backup.clone()] }, invocation);
    }
    let backup = read(&args.backup)?;
    let summary = Some(backup.summary().map_err(inspect_error)?);
    let subjects = if args.subjects { Some(subjects_of(&backup).map_err(inspect_error)?) } else { None };
    Ok(invocation.output.show(&Row { summary, config: backup.config(), subjects, ..Row::unread(&args.backup) })?)
}

fn subjects_of(backup: &Backup) -> Result<BTreeMap<String, u64>, InspectError> {
    let mut subjects = BTreeMap::new();
    let counted: Result<(), InspectError> = backup.for_each(&Selection::default(), |found| {
        *subjects.entry(String::from_utf8_lossy(found.record.subject).into_owned()).or_default() += 1;
        Ok(ControlFlow::Continue(()))
    });
    counted.map(|()| subjects)
}

impl View for Row {
    fn view(&self) -> Vec<Block> {
        let mut fields = Fields::titled(format!("Backup {}", self.backup));
        if let Some(summary) = &self.summary {
            fields = fields
                .row("Form", format_text(summary.format))
                .row_if("Stream", summary.stream.clone().unwrap_or_default())
                .row_if("Date", self.date())
                .row_if("Size", self.bytes.map(quantity::bytes).unwrap_or_default())
                .row("Messages", quantity::count(summary.messages))
                .row("First", summary.first_seq)
                .row("Last", summary.last_seq)
                .row_if("Consumers", summary.consumers.join(", "))
                .row("Complete", if summary.is_complete { "yes" } else { "no: truncated" });
        }
        for (name, value) in self.config.as_ref().and_then(Value::as_object).into_iter().flatten() {
            fields = fields.row(name, value.as_str().map_or_else(|| value.to_string(), time_text));
        }
        let mut blocks = vec![Block::Fields(fields)];
        if let Some(subjects) = &self.subjects {
            let rows: Vec<_> = subjects.iter().collect();
            blocks.push(
                Columns::of(&rows).text("Subject", |row| row.0).count("Messages", |row| *row.1).titled("Subjects"),
            );
        }
        blocks
    }
}

/// Lists backups.
pub(super) fn ls(args: &LsArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut rows = Vec::new();
    for path in &args.backups {
        rows.extend(backups_at(path, DEPTH_MAX)?.iter().map(|path| row(path)));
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
            .text("Date", Row::date)
            .bytes("Size", |row| row.bytes)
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

/// Returns the backup that a path names, or those up to `depth` levels below it.
pub(super) fn backups_at(path: &Path, depth: u32) -> Result<Vec<PathBuf>, CommandError> {
    if !path.is_dir() || data_file(path).exists() {
        return Ok(vec![path.to_owned()]);
    }
    let mut found = Vec::new();
    for entry in entries_of(path)? {
        if has_backup(&entry) || entry.extension().is_some_and(|extension| extension == "s2") {
            found.push(entry);
        } else if depth > 1 && entry.is_dir() {
            // A directory that cannot be read is listed with its error.
            found.extend(backups_at(&entry, depth - 1).unwrap_or_else(|_| vec![entry.clone()]));
        }
    }
    if found.is_empty() && has_backup(path) {
        found.push(path.to_owned());
    }
    Ok(found)
}

fn row(path: &Path) -> Row {
    let row = Row::unread(path);
    if row.summary.is_some() {
        return row;
    }
    match read(path).and_then(|backup| backup.summary().map_err(inspect_error)) {
        Ok(summary) => Row { summary: Some(summary), ..row },
        Err(error) => Row { error: Some(error.summary()), ..row },
    }
}

impl Row {
    /// Describes a backup without reading its data, which would take hours for the nights of a large installation. It has the
    /// summary of the manifest, unless the data file has changed since.
    fn unread(path: &Path) -> Self {
        let written = |file: &Path| file.metadata().and_then(|it| it.modified()).ok()?.duration_since(UNIX_EPOCH).ok();
        let data = data_file(path);
        let bytes = data.metadata().ok().map(|it| it.len());
        let manifest = StreamManifest::read(path).ok().flatten().unwrap_or_default();
        let created = Timestamp::parse(&manifest.created).or_else(|| Some(Timestamp::EPOCH + written(&data)?));
        let is_unchanged = manifest.files.first().map(|file| file.bytes) == bytes
            && written(&data) <= written(&path.join(MANIFEST_FILE));
        Self {
            backup: path.display().to_string(),
            created: created.map(|time| time.to_string()),
            bytes,
            summary: manifest.summary.filter(|_| is_unchanged),
            config: None,
            subjects: None,
            error: None,
        }
    }

    fn date(&self) -> String {
        quantity::date(self.created.as_deref().and_then(Timestamp::parse))
    }
}
