//! The command line of `nats-server`.
//!
//! Flags begin with one or two dashes; `-x=value` and `-x value` mean the same; booleans take no value of their own,
//! only `-x=false`. The first word that is no flag ends the flags.
//!
//! Source: NATS documentation, "nats-server flags"; Go standard library, `flag`.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use crate::address::{Port, port};
use crate::flags::{Assignment, FlagOverrides, text};
use crate::options::Options;

/// What the command line asks for.
#[derive(Clone, Debug)]
pub enum Invocation {
    /// Run a server.
    Serve(ServeArguments),
    /// `-t`: read the configuration and say whether it is valid.
    Check(ServeArguments),
    /// `-t --test_reload`: also say whether a server with the `old` configuration can reload the `new` one.
    CheckReload { old: ServeArguments, new: Box<ServeArguments> },
    /// `--signal`: tell a running server something.
    Signal(SignalRequest),
    /// `-h`.
    Help,
    /// `--help_tls`.
    TlsHelp,
    /// `-v`.
    Version,
}

/// What a server needs to start.
#[derive(Clone, Debug, Default)]
pub struct ServeArguments {
    /// `-c`: the configuration file.
    pub config_file: Option<String>,
    /// What overrides it.
    pub overrides: FlagOverrides,
    /// `--adopt`: take over the store of a clustered nats-server.
    pub adopts: bool,
}

/// What a running server is told.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SignalCommand {
    /// Stop at once (KILL).
    Stop,
    /// Stop (INT).
    Quit,
    /// Stop gracefully (TERM).
    Term,
    /// Open the log file again (USR1).
    Reopen,
    /// Read the configuration again (HUP).
    Reload,
    /// Move clients away, then stop (USR2).
    LameDuck,
}

impl SignalCommand {
    /// The command of a name: `stop`, `quit`, `term`, `reopen`, `reload`, `ldm`.
    pub fn by_name(name: &str) -> Option<Self> {
        Some(match name {
            "stop" => Self::Stop,
            "quit" => Self::Quit,
            "term" => Self::Term,
            "reopen" => Self::Reopen,
            "reload" => Self::Reload,
            "ldm" => Self::LameDuck,
            _ => return None,
        })
    }
}

/// `--signal command[=target]`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignalRequest {
    /// What the server is told.
    pub command: SignalCommand,
    /// A process id, possibly with `*` at its end, or the path of a pid file. `None` means the only server running.
    pub target: Option<String>,
}

/// A command line that cannot be understood. The texts are those that scripts know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ArgumentError {
    /// Three dashes, or nothing before `=`.
    BadSyntax { argument: String },
    /// A flag that does not exist.
    UnknownFlag {
        /// Its name without dashes.
        flag: String,
    },
    /// A flag without its value.
    NoValue {
        /// Its name without dashes.
        flag: String,
    },
    /// A value of the wrong form.
    BadValue {
        /// The flag's name without dashes.
        flag: String,
        /// The value; not that of a secret flag, since those take any text.
        value: String,
        /// The flag is a boolean.
        is_boolean: bool,
        reason: &'static str,
    },
    /// A word that is no flag.
    UnknownCommand { word: String },
    /// `-t` without `-c`.
    CheckWithoutConfig,
    /// `--test_reload` without `-t`.
    ReloadWithoutCheck,
    /// `--signal` with an unknown command.
    UnknownSignal { command: String },
    /// `--signal` with more than one `=`.
    BadSignal {
        /// What follows the second `=`.
        rest: String,
    },
}

impl fmt::Display for ArgumentError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::BadSyntax { argument } => write!(out, "bad flag syntax: {argument}"),
            Self::UnknownFlag { flag } => write!(out, "flag provided but not defined: -{flag}"),
            Self::NoValue { flag } => write!(out, "flag needs an argument: -{flag}"),
            Self::BadValue { flag, value, is_boolean: true, reason } => {
                write!(out, "invalid boolean value {value:?} for -{flag}: {reason}")
            }
            Self::BadValue { flag, value, is_boolean: false, reason } => {
                write!(out, "invalid value {value:?} for flag -{flag}: {reason}")
            }
            Self::UnknownCommand { word } => write!(out, "unrecognized command: {word:?}"),
            Self::ReloadWithoutCheck => out.write_str("--test_reload needs -t, and the present configuration as -c"),
            Self::CheckWithoutConfig => {
                out.write_str("must specify [-c, --config] option to check configuration file syntax")
            }
            Self::UnknownSignal { command } => write!(out, "unknown signal {command:?}"),
            Self::BadSignal { rest } => write!(out, "invalid signal parameters: [{rest}]"),
        }
    }
}

impl std::error::Error for ArgumentError {}

/// Understands the arguments of `nats-server`, without the program's name.
///
/// # Errors
/// [`ArgumentError`] for the first argument that is wrong.
pub fn parse_arguments(arguments: &[String]) -> Result<Invocation, ArgumentError> {
    let mut draft = Draft::default();
    let mut rest = arguments;
    while let Some((argument, after)) = rest.split_first() {
        let Some(flag) = argument.strip_prefix('-').filter(|flag| !flag.is_empty()) else {
            break;
        };
        rest = after;
        if flag == "-" {
            break;
        }
        let flag = flag.strip_prefix('-').unwrap_or(flag);
        if flag.is_empty() || flag.starts_with(['-', '=']) {
            return Err(ArgumentError::BadSyntax { argument: argument.clone() });
        }
        let (name, inline) = match flag.split_once('=') {
            Some((name, value)) => (name, Some(value)),
            None => (flag, None),
        };
        if let Some(flag) = FLAGS.iter().find(|flag| flag.names.contains(&name)) {
            flag.read(name, inline, &mut rest)?(&mut draft);
        } else if let Some(flag) = SETTINGS.iter().find(|flag| flag.names.contains(&name)) {
            draft.serve.overrides.settings.push(flag.read(name, inline, &mut rest)?);
        } else {
            return Err(ArgumentError::UnknownFlag { flag: name.to_owned() });
        }
    }
    draft.finish(rest)
}

#[derive(Default)]
struct Draft {
    serve: ServeArguments,
    is_check: bool,
    reloaded_file: Option<String>,
    is_help: bool,
    is_tls_help: bool,
    is_version: bool,
    signal: Option<String>,
    debug_and_trace: Option<bool>,
    debug_and_verbose: Option<bool>,
    verbose: Option<bool>,
}

impl Draft {
    fn finish(mut self, words: &[String]) -> Result<Invocation, ArgumentError> {
        if self.is_version {
            return Ok(Invocation::Version);
        }
        if self.is_help {
            return Ok(Invocation::Help);
        }
        if self.is_tls_help {
            return Ok(Invocation::TlsHelp);
        }
        if let Some(word) = words.first() {
            return match word.to_ascii_lowercase().as_str() {
                "version" => Ok(Invocation::Version),
                "help" => Ok(Invocation::Help),
                _ => Err(ArgumentError::UnknownCommand { word: word.clone() }),
            };
        }
        if let Some(signal) = self.signal {
            return signal_request(&signal).map(Invocation::Signal);
        }
        // The combined flags override -D and -V, wherever they stand.
        self.serve.overrides.settings.push(Arc::new(move |options: &mut Options| {
            let level = &mut options.logging.level;
            level.debug = self.debug_and_verbose.or(self.debug_and_trace).unwrap_or(level.debug);
            level.trace = self.verbose.or(self.debug_and_verbose).or(self.debug_and_trace).unwrap_or(level.trace);
            level.trace_verbose = self.verbose.or(self.debug_and_verbose).unwrap_or(level.trace_verbose);
        }));
        match (self.is_check, &self.serve.config_file) {
            (true, None) => Err(ArgumentError::CheckWithoutConfig),
            (true, Some(_)) if self.reloaded_file.is_some() => {
                let new = ServeArguments { config_file: self.reloaded_file, ..self.serve.clone() };
                Ok(Invocation::CheckReload { old: self.serve, new: Box::new(new) })
            }
            (false, _) if self.reloaded_file.is_some() => Err(ArgumentError::ReloadWithoutCheck),
            (true, Some(_)) => Ok(Invocation::Check(self.serve)),
            (false, _) => Ok(Invocation::Serve(self.serve)),
        }
    }
}

fn signal_request(text: &str) -> Result<SignalRequest, ArgumentError> {
    let (name, target) = match text.split_once('=') {
        Some((name, target)) => (name, Some(target)),
        None => (text, None),
    };
    if let Some((_, rest)) = target.and_then(|target| target.split_once('=')) {
        return Err(ArgumentError::BadSignal { rest: rest.replace('=', " ") });
    }
    let command =
        SignalCommand::by_name(name).ok_or_else(|| ArgumentError::UnknownSignal { command: name.to_owned() })?;
    Ok(SignalRequest { command, target: target.filter(|target| !target.is_empty()).map(str::to_owned) })
}

/// What a flag takes, and what it does with that to a `T`.
enum Set<T> {
    Boolean(fn(&mut T, bool)),
    Integer(fn(&mut T, i64)),
    /// `None` is 0: the default, or off.
    Port(fn(&mut T, Option<Port>)),
    Text(fn(&mut T, &str)),
    Duration(fn(&mut T, Duration)),
    Percent(fn(&mut T, u32)),
}

struct Flag<T> {
    names: &'static [&'static str],
    set: Set<T>,
}

const fn flag<T>(names: &'static [&'static str], set: Set<T>) -> Flag<T> {
    Flag { names, set }
}

/// Flags that select what to do, or whose effect depends on other flags.
const FLAGS: &[Flag<Draft>] = &[
    flag(&["h", "help"], Set::Boolean(|d, on| d.is_help = on)),
    flag(&["help_tls"], Set::Boolean(|d, on| d.is_tls_help = on)),
    flag(&["v", "version"], Set::Boolean(|d, on| d.is_version = on)),
    flag(&["t"], Set::Boolean(|d, on| d.is_check = on)),
    flag(&["test_reload"], Set::Text(|d, file| d.reloaded_file = Some(file.to_owned()))),
    flag(&["c", "config"], Set::Text(|d, file| d.serve.config_file = text(file))),
    flag(&["sl", "signal"], Set::Text(|d, signal| d.signal = text(signal))),
    flag(&["adopt"], Set::Boolean(|d, on| d.serve.adopts = on)),
    flag(&["VV"], Set::Boolean(|d, on| d.verbose = Some(on))),
    flag(&["DV"], Set::Boolean(|d, on| d.debug_and_trace = Some(on))),
    flag(&["DVV"], Set::Boolean(|d, on| d.debug_and_verbose = Some(on))),
    flag(&["user"], Set::Text(|d, user| d.serve.overrides.user = Some(user.to_owned()))),
    flag(&["pass"], Set::Text(|d, password| d.serve.overrides.password = Some(password.to_owned()))),
    flag(&["tls"], Set::Boolean(|d, on| d.serve.overrides.tls.is_on = Some(on))),
    flag(&["tlsverify"], Set::Boolean(|d, on| d.serve.overrides.tls.verify = Some(on))),
    flag(&["tlscert"], Set::Text(|d, file| d.serve.overrides.tls.cert_file = Some(file.to_owned()))),
    flag(&["tlskey"], Set::Text(|d, file| d.serve.overrides.tls.key_file = Some(file.to_owned()))),
    flag(&["tlscacert"], Set::Text(|d, file| d.serve.overrides.tls.ca_file = Some(file.to_owned()))),
    flag(&["routes"], Set::Text(|d, urls| d.serve.overrides.routes = Some(urls.to_owned()))),
    flag(&["cluster", "cluster_listen"], Set::Text(|d, url| d.serve.overrides.cluster = Some(url.to_owned()))),
];

/// Flags that override one setting each.
const SETTINGS: &[Flag<Options>] = &[
    flag(&["p", "port"], Set::Port(|o, port| o.server.set_port(port))),
    flag(&["n", "name", "server_name"], Set::Text(|o, name| o.server.name = text(name))),
    flag(&["a", "addr", "net"], Set::Text(|o, host| o.server.set_host(text(host)))),
    flag(&["client_advertise"], Set::Text(|o, address| o.server.client_advertise = text(address))),
    flag(&["m", "http_port"], Set::Port(|o, port| o.monitoring.http_port = port)),
    flag(&["ms", "https_port"], Set::Port(|o, port| o.monitoring.https_port = port)),
    flag(&["P", "pid"], Set::Text(|o, file| o.process.pid_file = text(file))),
    flag(&["ports_file_dir"], Set::Text(|o, directory| o.process.ports_file_dir = text(directory))),
    flag(&["profile"], Set::Port(|o, port| o.process.profile_port = port)),
    flag(&["D", "debug"], Set::Boolean(|o, on| o.logging.level.debug = on)),
    flag(&["V", "trace"], Set::Boolean(|o, on| o.logging.level.trace = on)),
    flag(&["T", "logtime"], Set::Boolean(|o, on| o.logging.has_time = on)),
    flag(&["logtime_utc"], Set::Boolean(|o, on| o.logging.is_utc = on)),
    flag(&["l", "log"], Set::Text(|o, file| o.logging.file = text(file))),
    flag(&["log_size_limit"], Set::Integer(|o, bytes| o.logging.file_bytes_max = limit(bytes))),
    flag(&["s", "syslog"], Set::Boolean(|o, on| o.logging.syslog = on)),
    flag(&["r", "remote_syslog"], Set::Text(|o, url| o.logging.remote_syslog = text(url))),
    flag(&["max_traced_msg_len"], Set::Integer(|o, bytes| o.logging.level.traced_message_bytes_max = limit(bytes))),
    flag(&["auth"], Set::Text(|o, token| o.auth.config.token = text(token).map(Into::into))),
    flag(&["cluster_name"], Set::Text(|o, name| o.cluster.name = text(name))),
    flag(&["cluster_advertise"], Set::Text(|o, address| o.cluster.advertise = text(address))),
    flag(&["no_advertise"], Set::Boolean(|o, on| o.cluster.no_advertise = on)),
    flag(&["connect_retries"], Set::Integer(|o, count| o.cluster.connect_retries = u64::try_from(count).unwrap_or(0))),
    flag(&["js", "jetstream"], Set::Boolean(|o, on| o.jetstream.is_enabled = on)),
    flag(&["sd", "store_dir"], Set::Text(|o, directory| o.jetstream.store_dir = text(directory))),
    flag(&["balance_delay"], Set::Duration(|o, delay| o.jetstream.balance_delay = delay)),
    flag(&["scrub_interval"], Set::Duration(|o, interval| o.jetstream.scrub.interval = interval)),
    flag(&["recovery_wait"], Set::Duration(|o, wait| o.jetstream.recovery_wait = Some(wait))),
    flag(&["scrub_cpu"], Set::Percent(|o, percent| o.jetstream.scrub.cpu_percent = percent)),
    flag(
        &["max_metrics_series"],
        Set::Integer(|o, count| o.monitoring.asset_series_max = Some(limit(count).unwrap_or(usize::MAX))),
    ),
];

/// 0 and negative numbers mean no limit.
fn limit<N: TryFrom<i64>>(number: i64) -> Option<N> {
    N::try_from(number).ok().filter(|_| number > 0)
}

impl<T: 'static> Flag<T> {
    /// Reads the flag's value: `inline`, which follows `=`, or else the first word of `rest`, which it removes.
    fn read(&self, name: &str, inline: Option<&str>, rest: &mut &[String]) -> Result<Assignment<T>, ArgumentError> {
        let value = match inline {
            Some(value) => value,
            None if matches!(self.set, Set::Boolean(_)) => "true",
            None => rest.split_off_first().ok_or_else(|| ArgumentError::NoValue { flag: name.to_owned() })?,
        };
        let out_of_range = || bad_value(name, value, "value out of range");
        Ok(match self.set {
            Set::Boolean(set) => assignment(set, boolean(name, value)?),
            Set::Integer(set) => assignment(set, integer(name, value)?),
            Set::Port(set) => assignment(set, port(integer(name, value)?).map_err(|_| out_of_range())?),
            Set::Text(set) => {
                let value = value.to_owned();
                Arc::new(move |target: &mut T| set(target, &value))
            }
            Set::Duration(set) => {
                assignment(set, clock::parse_duration(value).ok_or_else(|| bad_value(name, value, "parse error"))?)
            }
            Set::Percent(set) => {
                let percent = u32::try_from(integer(name, value)?).ok().filter(|percent| (1..=100).contains(percent));
                assignment(set, percent.ok_or_else(out_of_range)?)
            }
        })
    }
}

fn assignment<T: 'static, V: Copy + Send + Sync + 'static>(set: fn(&mut T, V), value: V) -> Assignment<T> {
    Arc::new(move |target: &mut T| set(target, value))
}

fn bad_value(flag: &str, value: &str, reason: &'static str) -> ArgumentError {
    ArgumentError::BadValue { flag: flag.to_owned(), value: value.to_owned(), is_boolean: false, reason }
}

fn boolean(flag: &str, value: &str) -> Result<bool, ArgumentError> {
    match value {
        "1" | "t" | "T" | "true" | "TRUE" | "True" => Ok(true),
        "0" | "f" | "F" | "false" | "FALSE" | "False" => Ok(false),
        _ => Err(ArgumentError::BadValue {
            flag: flag.to_owned(),
            value: value.to_owned(),
            is_boolean: true,
            reason: "parse error",
        }),
    }
}

/// Reads an integer: decimal, or with `0x`, `0o`, `0b`, or octal with a leading zero; underscores between digits.
fn integer(flag: &str, value: &str) -> Result<i64, ArgumentError> {
    let fail = || bad_value(flag, value, "parse error");
    let (is_negative, digits) = match value.strip_prefix(['+', '-']) {
        Some(digits) => (value.starts_with('-'), digits),
        None => (false, value),
    };
    let lower = digits.to_ascii_lowercase();
    let (radix, digits) = if let Some(digits) = lower.strip_prefix("0x") {
        (16, digits)
    } else if let Some(digits) = lower.strip_prefix("0b") {
        (2, digits)
    } else if let Some(digits) = lower.strip_prefix("0o") {
        (8, digits)
    } else if lower.len() > 1 && lower.starts_with('0') {
        (8, lower.get(1..).unwrap_or_default())
    } else {
        (10, lower.as_str())
    };
    let plain = digits.replace('_', "");
    let is_number = !plain.is_empty() && plain.chars().all(|digit| digit.is_digit(radix));
    if !is_number || digits.contains("__") || digits.ends_with('_') {
        return Err(fail());
    }
    let number = i128::from_str_radix(&plain, radix).map_err(|_| bad_value(flag, value, "value out of range"))?;
    i64::try_from(if is_negative { -number } else { number }).map_err(|_| bad_value(flag, value, "value out of range"))
}

#[cfg(test)]
mod tests;
