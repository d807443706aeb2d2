//! `nats-rs config fmt`.

use std::io::{self, Read};
use std::path::{Path, PathBuf};

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::interrupt::interruptible;
use cmd_base::invocation::Invocation;
use cmd_base::local_file::{Access, LocalFile};
use cmd_base::output::Block;
use serde::Serialize;

use super::read_file;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Files to format; default: standard input
    files: Vec<PathBuf>,
    /// Rewrite the files instead of printing them
    #[arg(short, long, conflicts_with = "check")]
    write: bool,
    /// Change and print nothing; fail if a file is not in canonical form
    #[arg(long)]
    check: bool,
}

/// What was found about one file.
#[derive(Debug, Serialize)]
struct FormattedFile {
    file: String,
    /// Whether it was in canonical form already.
    canonical: bool,
    /// Whether it was rewritten.
    written: bool,
}

/// Formats all files.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let stdin = [PathBuf::from("-")];
    let files: &[PathBuf] = if args.files.is_empty() { &stdin } else { &args.files };
    let mut results = Vec::new();
    for path in files {
        let is_stdin = path.as_os_str() == "-";
        let content = if is_stdin { interruptible(read_stdin).await? } else { read(path)? };
        let wrong = |error| CommandError::message(CommandErrorKind::Failed, format!("{}: {error}", path.display()));
        let formatted =
            conf::format(human_input::text(&content).map_err(wrong)?).map_err(|error| syntax_error(path, &error))?;
        let canonical = content == formatted.as_bytes();
        let written = args.write && !canonical && !is_stdin;
        if written {
            let replaced = LocalFile::replace(path, Access::Usual).and_then(|file| file.finish_with(&formatted));
            replaced.map_err(|error| CommandError::unwritable(path, &error))?;
        } else if !args.check && (!args.write || is_stdin) {
            invocation.output.text(&formatted)?;
        }
        results.push(FormattedFile { file: path.display().to_string(), canonical, written });
    }
    if args.check || args.write {
        invocation.output.show_list(&results, view)?;
    }
    let wrong = results.iter().filter(|result| !result.canonical).count();
    if args.check && wrong > 0 {
        let message = format!("{wrong} of {} files are not in canonical form", results.len());
        return Err(CommandError::message(CommandErrorKind::Findings, message)
            .hint("rewrite them with 'nats-rs config fmt --write'"));
    }
    Ok(())
}

fn read_stdin() -> Result<Vec<u8>, CommandError> {
    let mut content = Vec::new();
    let max = u64::try_from(conf::limits::SOURCE_BYTES_MAX).unwrap_or(u64::MAX);
    io::stdin().lock().take(max).read_to_end(&mut content)?;
    Ok(content)
}

fn read(path: &Path) -> Result<Vec<u8>, CommandError> {
    read_file(path).map_err(|error| CommandError::unreadable(path, &error))
}

fn syntax_error(path: &Path, error: &conf::Error) -> CommandError {
    let conf::Position { file: _, line, column } = &error.position;
    let made =
        CommandError::message(CommandErrorKind::Failed, format!("{}:{line}:{column}: {}", path.display(), error.kind));
    match error.hint() {
        Some(hint) => made.hint(hint),
        None => made,
    }
}

fn view(results: &[FormattedFile]) -> Vec<Block> {
    let line = |result: &FormattedFile| {
        let state = match (result.canonical, result.written) {
            (true, _) => "canonical",
            (false, true) => "rewritten",
            (false, false) => "not canonical",
        };
        format!("{}: {state}\n", result.file)
    };
    vec![Block::Text(results.iter().map(line).collect())]
}
