//! `nats-rs signal`: sends a signal to a running server, for example to reload or stop it.

use std::ffi::OsStr;
use std::path::Path;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::sort;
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
    let servers = running_servers();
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
    let mut servers = running_servers();
    servers.retain(|pid| pid.as_raw_nonzero().to_string().starts_with(prefix));
    if servers.is_empty() {
        return Err(CommandError::message(CommandErrorKind::NotFound, "no nats-server processes running"));
    }
    Ok(servers)
}

/// Every process but this one that runs as a server, by its name and arguments.
fn running_servers() -> Vec<Pid> {
    let own = rustix::process::getpid();
    let processes = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    let mut found: Vec<Pid> = processes
        .filter_map(|entry| entry.file_name().to_str()?.parse::<i32>().ok().and_then(Pid::from_raw))
        .filter(|pid| *pid != own && is_server(*pid))
        .collect();
    sort::by_key(&mut found, |pid| pid.as_raw_nonzero());
    found
}

fn is_server(pid: Pid) -> bool {
    let command = std::fs::read(format!("/proc/{}/cmdline", pid.as_raw_nonzero())).unwrap_or_default();
    let mut words = command.split(|byte| *byte == 0).map(|word| String::from_utf8_lossy(word).into_owned());
    let program = words.next().unwrap_or_default();
    let name = Path::new(&program).file_name().and_then(OsStr::to_str).unwrap_or_default();
    name == "nats-server" || (name == "nats-rs" && words.next().as_deref() == Some("serve"))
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
