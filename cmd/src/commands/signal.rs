//! `nats-rs signal`: sends a signal to a running server, for example to reload or stop it.

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::words::one_of;
use cmd_serve::signal_request::{self, SignalError};
use options::{SignalCommand, SignalRequest};
use rustix::io::Errno;

/// Signals for a server.
const COMMANDS: [&str; 6] = ["reload", "ldm", "quit", "stop", "term", "reopen"];

/// What to tell which server.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// reload, ldm, quit, stop, term or reopen
    #[arg(value_name = "COMMAND", value_parser = one_of(&COMMANDS, parse_command))]
    command: SignalCommand,
    /// Process ID (a trailing * matches any ending) or pid file; default: the running server, if there is only one
    #[arg(value_name = "PID|FILE")]
    target: Option<String>,
}

fn parse_command(name: &str) -> Result<SignalCommand, String> {
    SignalCommand::by_name(name).ok_or_else(|| "expected reload, ldm, quit, stop, term or reopen".to_owned())
}

/// Sends a signal, as `--signal` does.
pub(crate) fn run(args: &Args) -> Result<(), CommandError> {
    signal_request::send(&SignalRequest { command: args.command, target: args.target.clone() }).map_err(command_error)
}

fn command_error(error: SignalError) -> CommandError {
    let kind = match error {
        SignalError::InvalidPid { .. } | SignalError::SeveralServers { .. } => CommandErrorKind::Usage,
        SignalError::NoServer | SignalError::PidFile { .. } | SignalError::Refused { error: Errno::SRCH, .. } => {
            CommandErrorKind::NotFound
        }
        SignalError::Refused { .. } | SignalError::Processes { .. } => CommandErrorKind::Failed,
    };
    match error.hint() {
        Some(hint) => CommandError::new(kind, error).hint(hint),
        None => CommandError::new(kind, error),
    }
}
