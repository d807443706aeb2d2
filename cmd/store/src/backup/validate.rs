//! `nats-rs backup validate`.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::Block;
use disk::RealDisk;
use store_inspect::backup::Backup;
use store_inspect::finding::{Finding, FindingKind, Severity, messages_text};

use super::check::{Expected, absence_warning, check, fault};
use super::installation::{self, Manifest};
use super::summary::backups_at;
use super::warn;
use crate::store::{FindingsView, fail_on_findings};

/// Arguments of `validate`.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Backups, or a directory that contains backups
    #[arg(required = true)]
    backups: Vec<PathBuf>,
}

/// Looks for what would make a restore fail.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut findings = Vec::new();
    for named in &args.backups {
        if named.join(installation::FILE).exists() {
            findings.extend(of_installation(named, invocation)?);
            continue;
        }
        let mut backups = backups_at(named, 1)?;
        if backups.is_empty() {
            // That it can't be read is better than no finding.
            backups.push(named.clone());
        }
        for path in &backups {
            let expected = if path.is_dir() { Expected::Config } else { Expected::Messages };
            let found = of_stream(path, &expected, invocation);
            findings.extend(found.map_err(|error| {
                error.hint(format!("name a backup, a directory of them, or a directory with {}", installation::FILE))
            })?);
        }
    }
    let outcome = fail_on_findings(&findings);
    invocation.output.show_list(&findings, |findings| {
        let text = FindingsView { findings, shows_notes: false }.text();
        let verdict = if outcome.is_ok() { "no damage found" } else { "damaged" };
        vec![Block::Text(format!("{text}{verdict}\n"))]
    })?;
    outcome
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
        findings.extend(of_stream(&stream.path(root), &Expected::Stream(stream.name.clone()), invocation)?);
    }
    Ok(findings)
}

fn of_stream(path: &Path, expected: &Expected, invocation: &Invocation) -> Result<Vec<Finding>, CommandError> {
    let checked = check(path, expected, &mut |_| {})?;
    let mut findings = checked.of_data;
    match findings.as_mut_slice() {
        // Findings about the files of the older form name their losses themselves.
        [found] if found.kind == FindingKind::Backup => *found = with_losses(found.clone(), path),
        [] => {
            let warning = absence_warning(&checked.config, &checked.contents);
            warn(invocation, &path.display().to_string(), warning.as_slice());
            findings.extend(warning.map(|text| Finding { severity: Severity::Note, ..fault(path, text) }));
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
