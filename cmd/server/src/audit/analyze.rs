//! `nats-rs audit analyze`.

use std::fs;
use std::path::{Path, PathBuf};

use client::{Archive, ArchiveTags};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::local_file;
use cmd_base::quantity;

use crate::audit::AssetChecks;
use crate::audit::analysis::{ANALYSIS_TYPE, Analysis, Metadata, capture_time};
use crate::audit::checks;
use crate::audit::deployment::Deployment;
use crate::audit::gather::METADATA;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Archive of 'audit gather'
    #[arg(required_unless_present = "load")]
    archive: Option<PathBuf>,
    /// Maximum number of examples per problem; 0: all
    #[arg(long, value_name = "COUNT", default_value_t = 5)]
    max_examples: usize,
    /// Skip this check; can be repeated
    #[arg(long, value_name = "CODE")]
    skip: Vec<String>,
    /// Save the report in this file
    #[arg(long, value_name = "FILE", conflicts_with = "load")]
    save: Option<PathBuf>,
    /// Show a saved report
    #[arg(long, value_name = "FILE", conflicts_with = "archive")]
    load: Option<PathBuf>,
    /// Overwrite a saved report
    #[arg(short, long)]
    force: bool,
    /// Print Markdown
    #[arg(long)]
    markdown: bool,
    /// List the files of the archive on standard error
    #[arg(long)]
    verbose: bool,
}

pub(crate) fn run(args: &Args, assets: AssetChecks, invocation: &mut Invocation) -> Result<(), CommandError> {
    for code in &args.skip {
        if !checks::ALL.iter().any(|check| check.code.eq_ignore_ascii_case(code)) {
            return Err(
                CommandError::usage(format!("unknown check {code:?}")).hint("'nats-rs audit checks' lists them")
            );
        }
    }
    let analysis = match (&args.load, &args.archive) {
        (Some(path), _) => load(path)?,
        (None, Some(path)) => analyze(path, args, assets, invocation)?,
        (None, None) => return Err(CommandError::usage("name an archive")),
    };
    if args.markdown {
        invocation.output.text(&analysis.to_markdown())?;
    } else {
        invocation.output.show_as(&analysis, || analysis.without_findings())?;
    }
    match analysis.failures() {
        0 => Ok(()),
        count => {
            let text = format!("{} failed", quantity::counted(count as u64, "check"));
            Err(CommandError::message(CommandErrorKind::Findings, text).of_ours())
        }
    }
}

fn analyze(path: &Path, args: &Args, assets: AssetChecks, invocation: &Invocation) -> Result<Analysis, CommandError> {
    if let Some(target) = args.save.as_deref().filter(|target| target.exists() && !args.force) {
        return Err(CommandError::message(CommandErrorKind::Refused, format!("{} already exists", target.display()))
            .hint("--force overwrites it"));
    }
    let archive = Archive::open(path)?;
    if args.verbose {
        for (file, _) in archive.find(|_| true) {
            invocation.remark(file);
        }
    }
    let is_metadata = |tags: &ArchiveTags| *tags == ArchiveTags::special(METADATA);
    let metadata = archive.find(is_metadata).next().map(|(file, _)| archive.read_json::<Metadata>(file));
    let metadata = metadata.transpose()?.unwrap_or_default();
    let deployment = Deployment::read(&archive, capture_time(&metadata));
    let analysis = Analysis::make(&deployment, metadata, assets, &args.skip, args.max_examples);
    if let Some(target) = &args.save {
        let text = serde_json::to_vec_pretty(&analysis).map_err(std::io::Error::other)?;
        local_file::write(target, text).map_err(|error| {
            CommandError::message(CommandErrorKind::Failed, format!("cannot write {}: {error}", target.display()))
        })?;
    }
    Ok(analysis)
}

fn load(path: &Path) -> Result<Analysis, CommandError> {
    let text = fs::read(path).map_err(|error| CommandError::unreadable(path, &error))?;
    let analysis: Result<Analysis, _> = serde_json::from_slice(&text);
    match analysis {
        Ok(analysis) if analysis.kind == ANALYSIS_TYPE => Ok(analysis),
        Ok(_) | Err(_) => Err(CommandError::usage(format!("{} is not a saved audit report", path.display()))),
    }
}
