//! `nats-rs backup validate`.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::Block;
use disk::RealDisk;
use store_inspect::backup::Backup;
use store_inspect::finding::{Finding, FindingKind, Severity, messages_text};

use super::check::{Expected, check, fault};
use super::directory::entries_of;
use super::installation::{self, Manifest};
use super::summary::{DEPTH_MAX, backups_at};
use super::{IgnoredProgressFlags, warn};
use crate::store::{FindingsView, fail_on_findings};

/// Arguments of `validate`.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Backups, or a directory that contains backups
    #[arg(required = true)]
    backups: Vec<PathBuf>,
    #[command(flatten)]
    progress: IgnoredProgressFlags,
}

/// Looks for what would make a restore fail.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut findings = Vec::new();
    for named in &args.backups {
        findings.extend(of_path(named, DEPTH_MAX, invocation)?);
    }
    let outcome = fail_on_findings(&findings);
    invocation.output.show_list(&findings, |findings| {
        let text = FindingsView { findings, shows_notes: false }.text();
        let verdict = if outcome.is_ok() { "no damage found" } else { "damaged" };
        vec![Block::Text(format!("{text}{verdict}\n"))]
    })?;
    outcome
}

/// Checks a backup, an installation, or a directory of those.
fn of_path(path: &Path, depth: u32, invocation: &Invocation) -> Result<Vec<Finding>, CommandError> {
    let is_installation = |path: &Path| path.join(installation::FILE).exists();
    if is_installation(path) {
        return of_installation(path, invocation);
    }
    let backups = backups_at(path, 1)?;
    if backups == [path] {
        return of_stream(path, if path.is_dir() { &Expected::Config } else { &Expected::Messages }, invocation);
    }
    let entries = entries_of(path)?;
    // If all backups are further below, this may be an installation whose backup has not ended.
    if backups.is_empty() && !entries.iter().any(|entry| is_installation(entry)) {
        let text = format!("{} has neither a backup nor {}", path.display(), installation::FILE);
        return Err(CommandError::message(CommandErrorKind::NotFound, text)
            .hint("'backup create --contexts' writes this file when it ends"));
    }
    let mut findings = Vec::new();
    for entry in entries {
        let has_more = || depth > 1 && entry.is_dir() && backups_at(&entry, depth - 1).is_ok_and(|it| !it.is_empty());
        if backups.binary_search(&entry).is_ok() || is_installation(&entry) || has_more() {
            findings.extend(of_path(&entry, depth.saturating_sub(1), invocation)?);
        }
    }
    Ok(findings)
}

fn of_installation(root: &Path, invocation: &Invocation) -> Result<Vec<Finding>, CommandError> {
    let file = root.join(installation::FILE);
    let manifest = match Manifest::read(root) {
        Ok(manifest) => manifest,
        Err(error) => return Ok(vec![fault(&file, error.summary())]),
    };
    let mut findings = Vec::new();
    for missing in &manifest.missing {
        findings.push(Finding { severity: Severity::Warning, ..fault(&file, format!("the backup lacks {missing:?}")) });
    }
    for stream in &manifest.streams {
        findings.extend(of_stream(&stream.path(root), &Expected::Listed(stream.clone()), invocation)?);
    }
    Ok(findings)
}

fn of_stream(path: &Path, expected: &Expected, invocation: &Invocation) -> Result<Vec<Finding>, CommandError> {
    let checked = check(path, expected, &mut |_| {})?;
    let warnings = checked.warnings();
    let mut findings = checked.of_data;
    match findings.as_mut_slice() {
        // Findings about the files of the older form name their losses themselves.
        [found] if found.kind == FindingKind::Backup => *found = with_losses(found.clone(), path),
        [] => {
            warn(invocation, &path.display().to_string(), &warnings);
            findings
                .extend(warnings.into_iter().map(|it| Finding { severity: Severity::Note, ..fault(path, it.text) }));
        }
        _ => {}
    }
    findings.extend(checked.of_manifests.into_iter().chain(checked.of_config));
    Ok(findings)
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
