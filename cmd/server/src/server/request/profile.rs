//! `nats-rs server request profile`: profiles of server processes, one file each.

use std::path::PathBuf;
use std::time::Duration;

use clap::ValueEnum;
use client::ServerAnswer;
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::local_file;
use cmd_base::output::{Block, Columns};
use cmd_base::system_account::{no_answer, system_error};
use data_encoding::BASE64;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{Profilez, ProfilezOptions};
use serde::Serialize;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Profile to create
    profile: Profile,
    /// Directory for the files
    #[arg(default_value = ".")]
    dir: PathBuf,
    /// Level of detail
    #[arg(long, default_value_t = 0)]
    level: i64,
    /// Duration of the CPU profile
    #[arg(long, value_parser = argument::duration, default_value = "5s")]
    duration: Duration,
}

/// The profiles that servers make.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Profile {
    /// Allocations since the start
    Allocs,
    /// Memory in use
    Heap,
    /// Tasks
    Goroutine,
    /// Waiting for locks
    Mutex,
    /// Threads
    Threadcreate,
    /// Waiting for others
    Block,
    /// Processor
    Cpu,
}

impl Profile {
    const fn name(self) -> &'static str {
        match self {
            Self::Allocs => "allocs",
            Self::Heap => "heap",
            Self::Goroutine => "goroutine",
            Self::Mutex => "mutex",
            Self::Threadcreate => "threadcreate",
            Self::Block => "block",
            Self::Cpu => "cpu",
        }
    }
}

/// One file, or why there is none.
#[derive(Debug, Serialize)]
struct Written {
    server: String,
    server_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<PathBuf>,
    bytes: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

/// Asks the servers for a profile and writes what they answer.
pub(super) async fn run(args: &Args, request: &super::Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let duration = if args.profile == Profile::Cpu { args.duration } else { Duration::ZERO };
    let source = request.source.open_patiently(duration, invocation).await?;
    let servers = request.selection.selection();
    let options = ProfilezOptions { name: args.profile.name().to_owned(), debug: args.level, duration };
    let answers = source.ask(ServerRequest::Profilez, &options, &servers, None).await;
    let answers: Vec<ServerAnswer<Profilez>> = answers.map_err(system_error)?;
    if answers.is_empty() {
        return Err(no_answer());
    }
    let written: Vec<Written> = answers.into_iter().map(|answer| write(args, answer)).collect();
    invocation.output.show_list(&written, view)?;
    let failures = written.iter().filter_map(|one| one.error.clone());
    let failures = failures.map(|error| CommandError::message(CommandErrorKind::Failed, error)).collect();
    CommandError::of_many(failures, written.len(), "no profile was written", "profiles were not written")
}

fn write(args: &Args, answer: ServerAnswer<Profilez>) -> Written {
    let server = answer.server;
    let outcome = answer.report.map_err(|error| error.description).and_then(|report| {
        if !report.error.is_empty() {
            return Err(report.error);
        }
        let profile = report.profile.ok_or_else(|| "the server did not create a profile".to_owned())?;
        let profile = BASE64.decode(profile.as_bytes()).map_err(|error| error.to_string())?;
        // Names of servers come from outside and may hold anything.
        let name: String = server.name.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '_' }).collect();
        let time = server.time.to_string().replace(':', "");
        let path = args.dir.join(format!("{}-{time}-{name}", args.profile.name()));
        local_file::write(&path, &profile).map_err(|error| format!("cannot write {}: {error}", path.display()))?;
        Ok((path, u64::try_from(profile.len()).unwrap_or(u64::MAX)))
    });
    let (file, bytes, error) = match outcome {
        Ok((path, bytes)) => (Some(path), bytes, None),
        Err(error) => (None, 0, Some(error)),
    };
    Written { server: server.name, server_id: server.id, file, bytes, error }
}

fn view(written: &[Written]) -> Vec<Block> {
    let table = Columns::of(written)
        .text("Server", |one| &one.server)
        .text("File", |one| one.file.as_ref().map(|path| path.display().to_string()).unwrap_or_default())
        .bytes("Size", |one| one.bytes)
        .text("Error", |one| one.error.as_deref().unwrap_or_default())
        .untitled();
    vec![table]
}
