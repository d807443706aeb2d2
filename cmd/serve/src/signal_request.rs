//! Sends a signal to running servers, for `--signal` and `nats-rs signal`.

use std::ffi::OsStr;
use std::io;
use std::path::Path;

use options::{SignalCommand, SignalRequest};
use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process};

/// As much of a text that is no process id is shown: it may be a whole file.
const SHOWN_CHARS_MAX: usize = 40;

/// Why a signal was not sent.
#[derive(Debug, thiserror::Error)]
pub enum SignalError {
    #[error("invalid pid: {}", shown.escape_debug())]
    InvalidPid { shown: String },
    #[error("can't read the pid file {path}: {error}")]
    PidFile { path: String, error: io::Error },
    #[error("can't list the processes: {error}")]
    Processes { error: io::Error },
    #[error("no nats-server processes running")]
    NoServer,
    #[error("multiple nats-server processes running: {}", pids.join(" "))]
    SeveralServers { pids: Vec<String> },
    #[error("can't signal process {}: {error}", pid.as_raw_nonzero())]
    Refused { pid: Pid, error: Errno },
}

impl SignalError {
    /// What the operator can do.
    pub fn hint(&self) -> Option<&'static str> {
        match self {
            Self::PidFile { .. } | Self::Processes { .. } => {
                Some("give a process ID, or the file that pid_file names in the configuration")
            }
            Self::SeveralServers { .. } => Some("name one process ID, or use '*' for all"),
            Self::InvalidPid { .. } | Self::NoServer | Self::Refused { .. } => None,
        }
    }
}

/// Sends a signal to every server that the request names.
///
/// # Errors
/// The request names no server, or the system refuses a signal. The servers before that one have received it.
pub fn send(request: &SignalRequest) -> Result<(), SignalError> {
    let servers = servers_for(request.target.as_deref())?;
    let signal = signal_of(request.command);
    for pid in servers {
        kill_process(pid, signal).map_err(|error| SignalError::Refused { pid, error })?;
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

/// The processes that a target means.
fn servers_for(target: Option<&str>) -> Result<Vec<Pid>, SignalError> {
    let Some(target) = target.filter(|target| !target.is_empty()) else { return only_server() };
    if let Some(prefix) = target.strip_suffix('*') {
        return servers_starting_with(prefix);
    }
    let digits = match target.parse::<i32>() {
        Ok(_) => target.to_owned(),
        Err(_) => read_pid_file(target)?,
    };
    let invalid = || SignalError::InvalidPid { shown: digits.trim().chars().take(SHOWN_CHARS_MAX).collect() };
    process_id(&digits).map(|pid| vec![pid]).ok_or_else(invalid)
}

/// The process that a number means. To the system, 0 and what is below mean groups of processes, or all of them.
fn process_id(digits: &str) -> Option<Pid> {
    let number = digits.trim().parse::<i32>().ok().filter(|number| *number > 0)?;
    Pid::from_raw(number)
}

fn read_pid_file(path: &str) -> Result<String, SignalError> {
    let read = std::fs::read(path);
    let text = read.and_then(|bytes| human_input::text(&bytes).map(str::to_owned).map_err(io::Error::other));
    text.map_err(|error| SignalError::PidFile { path: path.to_owned(), error })
}

fn only_server() -> Result<Vec<Pid>, SignalError> {
    let servers = running_servers()?;
    match servers.as_slice() {
        [] => Err(SignalError::NoServer),
        [_] => Ok(servers),
        several => {
            let pids = several.iter().map(|pid| pid.as_raw_nonzero().to_string()).collect();
            Err(SignalError::SeveralServers { pids })
        }
    }
}

fn servers_starting_with(prefix: &str) -> Result<Vec<Pid>, SignalError> {
    let mut servers = running_servers()?;
    servers.retain(|pid| pid.as_raw_nonzero().to_string().starts_with(prefix));
    if servers.is_empty() {
        return Err(SignalError::NoServer);
    }
    Ok(servers)
}

/// Every process but this one that runs as a server, by its name and arguments.
fn running_servers() -> Result<Vec<Pid>, SignalError> {
    let processes = platform::other_command_lines().map_err(|error| SignalError::Processes { error })?;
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
