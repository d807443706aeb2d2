//! `nats-rs signal`: sends a signal to a running server, for example to reload or stop it.

use std::ffi::OsStr;
use std::path::Path;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::words::one_of;
use options::{SignalCommand, SignalRequest};
use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process};

/// Signals for a server.
const COMMANDS: [&str; 6] = ["reload", "ldm", "quit", "stop", "term", "reopen"];

/// As much of a text that is no process id is shown: it may be a whole file.
const SHOWN_CHARS_MAX: usize = 40;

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
    send(&SignalRequest { command: args.command, target: args.target.clone() })
}

/// Sends a signal to every server that the request names.
pub(crate) fn send(request: &SignalRequest) -> Result<(), CommandError> {
    let servers = servers_for(request.target.as_deref())?;
    let signal = signal_of(request.command);
    for server in servers {
        kill_process(server, signal).map_err(|error| refused(server, error))?;
    }
    Ok(())
}

fn signal_of(command: SignalCommand) -> Signal {
    match command {
        SignalCommand::Stop => Signal::KILL,
        SignalCommand::Quit => Signal::INT,
        SignalCommand::Term => Signal::TERM,
        SignalCommand::Reopen => Signal::USR1,
        SignalCommand::Reload => Signal::HUP,
        SignalCommand::LameDuck => Signal::USR2,
    }
}

fn refused(server: Pid, error: Errno) -> CommandError {
    let pid = server.as_raw_nonzero();
    let kind = if error == Errno::SRCH { CommandErrorKind::NotFound } else { CommandErrorKind::Failed };
    CommandError::message(kind, format!("can't signal process {pid}: {error}"))
}

/// The processes that a target means.
fn servers_for(target: Option<&str>) -> Result<Vec<Pid>, CommandError> {
    let Some(target) = target.filter(|target| !target.is_empty()) else { return only_server() };
    if let Some(prefix) = target.strip_suffix('*') {
        return servers_starting_with(prefix);
    }
    let digits = match target.parse::<i32>() {
        Ok(_) => target.to_owned(),
        Err(_) => read_pid_file(target)?,
    };
    process_id(&digits).map(|pid| vec![pid]).ok_or_else(|| {
        let shown: String = digits.trim().chars().take(SHOWN_CHARS_MAX).collect();
        CommandError::usage(format!("invalid pid: {}", shown.escape_debug()))
    })
}

/// The process that a number means. To the system, 0 and what is below mean groups of processes, or all of them.
fn process_id(digits: &str) -> Option<Pid> {
    let number = digits.trim().parse::<i32>().ok().filter(|number| *number > 0)?;
    Pid::from_raw(number)
}

fn read_pid_file(path: &str) -> Result<String, CommandError> {
    let read = std::fs::read(path);
    let text = read.and_then(|bytes| human_input::text(&bytes).map(str::to_owned).map_err(std::io::Error::other));
    text.map_err(|error| {
        CommandError::message(CommandErrorKind::NotFound, format!("can't read the pid file {path}: {error}"))
            .hint("give a process ID, or the file that pid_file names in the configuration")
    })
}

fn only_server() -> Result<Vec<Pid>, CommandError> {
    let servers = running_servers()?;
    match servers.as_slice() {
        [] => Err(CommandError::message(CommandErrorKind::NotFound, "no nats-server processes running")),
        [_] => Ok(servers),
        several => {
            let list: Vec<String> = several.iter().map(|pid| pid.as_raw_nonzero().to_string()).collect();
            Err(CommandError::usage(format!("multiple nats-server processes running: {}", list.join(" ")))
                .hint("name one process ID, or use '*' for all"))
        }
    }
}

fn servers_starting_with(prefix: &str) -> Result<Vec<Pid>, CommandError> {
    let mut servers = running_servers()?;
    servers.retain(|pid| pid.as_raw_nonzero().to_string().starts_with(prefix));
    if servers.is_empty() {
        return Err(CommandError::message(CommandErrorKind::NotFound, "no nats-server processes running"));
    }
    Ok(servers)
}

/// Every process but this one that runs as a server, by its name and arguments.
fn running_servers() -> Result<Vec<Pid>, CommandError> {
    let processes = platform::other_command_lines().map_err(|error| {
        CommandError::message(CommandErrorKind::Failed, format!("can't list the processes: {error}"))
            .hint("give a process ID, or the file that pid_file names in the configuration")
    })?;
    let servers = processes.into_iter().filter(|(_, arguments)| is_server(arguments));
    Ok(servers.filter_map(|(id, _)| Pid::from_raw(i32::try_from(id).ok()?)).collect())
}

fn is_server(arguments: &[String]) -> bool {
    let name = arguments.first().and_then(|program| Path::new(program).file_name()).and_then(OsStr::to_str);
    name == Some("nats-server") || (name == Some("nats-rs") && arguments.get(1).is_some_and(|word| word == "serve"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_numbers_above_zero_are_processes() {
        assert_eq!(process_id(" 42\n").map(|pid| pid.as_raw_nonzero().get()), Some(42));
        for other in ["0", "-1", "-42", "", "x", "4 2", "99999999999"] {
            assert_eq!(process_id(other), None, "{other:?}");
        }
    }
}
