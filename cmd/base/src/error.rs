//! Why a command failed, what the user can do, and the exit status that scripts see.

use std::fmt::Write as _;
use std::io;
use std::path::Path;

use client::{ConnectFailure, LoginKind};
use jetstream_api::{ApiError, ErrorCode, PlacementFailure};
use serde::Serialize;

use crate::connection_flags::ConnectionFlags;
use crate::interrupt::Signal;
use crate::lookup::{Lookup, did_you_mean};
use crate::output::escaped_line;
use crate::personality::Personality;
use crate::shell;

/// The highest status of a check in the manner of Nagios: unknown.
const CHECK_STATUS_MAX: u8 = 3;

/// The class of a failure; it decides the exit status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommandErrorKind {
    /// The operation failed.
    Failed,
    /// The command line makes no sense.
    Usage,
    /// The object does not exist.
    NotFound,
    /// A check or comparison found something.
    Findings,
    /// JetStream is not there, or has no leader.
    Unavailable,
    /// The server cannot be reached.
    Unreachable,
    /// No answer in time.
    Timeout,
    /// Nobody listens.
    NoResponders,
    /// Credentials or permissions do not suffice.
    Denied,
    /// A safety rule forbids it.
    Refused,
    /// Some of many failed.
    Partial,
    /// A signal ended it.
    Interrupted(Signal),
    /// The reader of our output went away.
    BrokenPipe,
    /// What was found is already told; only the exit status is left to give.
    Status(u8),
}

impl CommandErrorKind {
    fn exit_status(self) -> u8 {
        match self {
            Self::Failed => 1,
            Self::Usage => 2,
            Self::NotFound => 3,
            Self::Findings => 4,
            Self::Unavailable => 5,
            Self::Unreachable | Self::Timeout | Self::NoResponders => 6,
            Self::Denied => 7,
            Self::Refused => 8,
            Self::Partial => 9,
            Self::Interrupted(signal) => signal.exit_status(),
            Self::BrokenPipe => 141,
            Self::Status(status) => status,
        }
    }

    /// The stable name that programs see.
    fn code(self) -> &'static str {
        match self {
            Self::Failed => "failed",
            Self::Usage => "usage",
            Self::NotFound => "not-found",
            Self::Findings => "findings",
            Self::Unavailable => "unavailable",
            Self::Unreachable => "unreachable",
            Self::Timeout => "timeout",
            Self::NoResponders => "no-responders",
            Self::Denied => "denied",
            Self::Refused => "refused",
            Self::Partial => "partial",
            Self::Interrupted(_) => "interrupted",
            Self::BrokenPipe => "broken-pipe",
            Self::Status(_) => "status",
        }
    }
}

/// A failed command.
#[derive(Debug)]
pub struct CommandError {
    kind: CommandErrorKind,
    source: anyhow::Error,
    hints: Vec<String>,
    /// The number of a refusal of JetStream in its catalogue.
    number: Option<u16>,
    /// Whether the official tool fails, too.
    is_official: bool,
    /// Whether the server may have carried out the request that failed.
    is_open: bool,
    lookup: Option<Box<Lookup>>,
}

/// The error as programs see it.
#[derive(Serialize)]
struct ErrorDocument {
    error: ErrorBody,
}

#[derive(Serialize)]
struct ErrorBody {
    code: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    err_code: Option<u16>,
    message: String,
    causes: Vec<String>,
    hints: Vec<String>,
    exit_status: u8,
}

impl CommandError {
    /// Makes an error of a kind from a sentence or another error.
    pub fn new(kind: CommandErrorKind, source: impl Into<anyhow::Error>) -> Self {
        Self {
            kind,
            source: source.into(),
            hints: Vec::new(),
            number: None,
            is_official: true,
            is_open: false,
            lookup: None,
        }
    }

    /// Makes an error of a kind from a sentence.
    pub fn message(kind: CommandErrorKind, message: impl Into<String>) -> Self {
        Self::new(kind, anyhow::Error::msg(message.into()))
    }

    /// A command line that makes no sense.
    pub fn usage(message: impl Into<String>) -> Self {
        Self::message(CommandErrorKind::Usage, message)
    }

    /// A value on the command line that makes no sense, in the words of another error.
    pub fn usage_of(error: impl Into<anyhow::Error>) -> Self {
        Self::new(CommandErrorKind::Usage, error)
    }

    /// An invalid regular expression. Its error has several lines, of which the last names the reason.
    pub fn invalid_pattern(pattern: &str, error: &impl ToString) -> Self {
        let error = error.to_string();
        let reason = error.lines().last().unwrap_or_default().trim_start_matches("error: ");
        Self::usage(format!("invalid pattern '{pattern}': {reason}"))
    }

    /// A file or folder that the command line names can't be read: not found if it isn't there, as with every other object.
    pub fn unreadable(path: &Path, error: &io::Error) -> Self {
        Self::message(kind_of(error), format!("cannot read {}: {error}", path.display()))
    }

    /// A local file or directory cannot be written.
    pub fn unwritable(path: &Path, error: &io::Error) -> Self {
        Self::message(CommandErrorKind::Failed, format!("cannot write {}: {error}", path.display()))
    }

    /// The end by a signal.
    pub fn interrupted(signal: Signal) -> Self {
        Self::message(CommandErrorKind::Interrupted(signal), "interrupted")
    }

    /// The end of a check whose result is already told, with the exit status of its state.
    pub fn status(status: u8) -> Self {
        Self::message(CommandErrorKind::Status(status), "the check found a problem")
    }

    /// Decides for a command that did the same `total` times and failed so often: not at all, sometimes, or always.
    ///
    /// A command that always failed has the status of the common reason, or of a plain failure if the reasons differ;
    /// `nothing` is a sentence about that, and `some` goes on after "2 of 3".
    ///
    /// # Errors
    /// The error of the command as a whole.
    pub fn of_many(mut failures: Vec<Self>, total: usize, nothing: &str, some: &str) -> Result<(), Self> {
        let failed = failures.len();
        if failed < total {
            let message = format!("{failed} of {total} {some}");
            return if failed == 0 { Ok(()) } else { Err(Self::message(CommandErrorKind::Partial, message)) };
        }
        let Some(last) = failures.pop() else { return Ok(()) };
        let is_common = failures.iter().all(|failure| failure.kind == last.kind);
        let kind = if is_common { last.kind } else { CommandErrorKind::Failed };
        let hints = if is_common { last.hints } else { Vec::new() };
        let number = last.number.filter(|_| is_common);
        let is_official = last.is_official || !is_common;
        let lookup = last.lookup.filter(|_| is_common);
        let is_open = last.is_open || failures.iter().any(|failure| failure.is_open);
        Err(Self { kind, source: last.source.context(nothing.to_owned()), hints, number, is_official, is_open, lookup })
    }

    /// Adds a sentence that tells what to do next.
    #[must_use]
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }

    /// Fails under our own name only: the official tool ends with status 0 here, and scripts count on it.
    #[must_use]
    pub fn of_ours(mut self) -> Self {
        self.is_official = false;
        self
    }

    /// Adds what to do next and the command for it, ready to be pasted into a shell.
    #[must_use]
    pub fn hint_command(self, purpose: &str, command: impl Into<shell::Command>) -> Self {
        self.hint(format!("{purpose}: {}", command.into()))
    }

    /// Proposes the known name that a wrong one may stand for, before all other hints.
    #[must_use]
    pub fn did_you_mean(self, wrong: &str, known: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let known: Vec<_> = known.into_iter().collect();
        self.first_hints(did_you_mean(wrong, &known))
    }

    /// Puts hints before all others.
    #[must_use]
    pub fn first_hints(mut self, hints: impl IntoIterator<Item = String>) -> Self {
        self.hints.splice(..0, hints);
        self
    }

    /// Notes what the program should look up if it reports this error.
    #[must_use]
    pub fn look_up(mut self, lookup: Lookup) -> Self {
        self.lookup = Some(Box::new(lookup));
        self
    }

    pub fn lookup(&self) -> Option<&Lookup> {
        self.lookup.as_deref()
    }

    /// Whether this is a response of JetStream with this code, to which no command has added a sentence.
    pub fn is_plain_response(&self, code: ErrorCode) -> bool {
        self.number == Some(code.number()) && self.source.chain().count() == 1
    }

    /// Appends what the error is about. The server's text stays in one piece, since scripts search for it.
    #[must_use]
    pub fn about(mut self, what: &str) -> Self {
        self.source = anyhow::Error::msg(format!("{}: {what}", self.source));
        self
    }

    /// Puts the place of the error in front, such as a line of the input.
    #[must_use]
    pub fn at(mut self, place: &str) -> Self {
        self.source = anyhow::Error::msg(format!("{place}: {}", self.summary()));
        self
    }

    /// Lets the commands in the hints connect as the failed one did.
    #[must_use]
    pub fn with_connection_flags(mut self, flags: &ConnectionFlags) -> Self {
        for hint in &mut self.hints {
            *hint = flags.added_to(hint);
        }
        self
    }

    /// Whether the server may have carried out the request that failed.
    pub fn leaves_outcome_open(&self) -> bool {
        self.is_open
    }

    /// The class of the failure.
    pub fn kind(&self) -> CommandErrorKind {
        self.kind
    }

    /// The process's exit status.
    pub fn exit_status(&self) -> u8 {
        self.kind.exit_status()
    }

    /// The process's exit status as a tool. The official one ends with 0 or 1; its checks have the statuses of Nagios.
    pub fn exit_status_of(&self, personality: Personality) -> u8 {
        let status = self.exit_status();
        let is_signal = matches!(self.kind, CommandErrorKind::Interrupted(_) | CommandErrorKind::BrokenPipe);
        let is_check = matches!(self.kind, CommandErrorKind::Status(status) if status <= CHECK_STATUS_MAX);
        match personality {
            Personality::Own => status,
            Personality::Official if !self.is_official => 0,
            Personality::Official if is_signal || is_check => status,
            Personality::Official => 1,
        }
    }

    /// Whether nothing is to be said: the user asked for the end, or nobody reads.
    pub fn is_silent(&self) -> bool {
        match self.kind {
            CommandErrorKind::Interrupted(_) | CommandErrorKind::BrokenPipe | CommandErrorKind::Status(_) => true,
            CommandErrorKind::Failed
            | CommandErrorKind::Usage
            | CommandErrorKind::NotFound
            | CommandErrorKind::Findings
            | CommandErrorKind::Unavailable
            | CommandErrorKind::Unreachable
            | CommandErrorKind::Timeout
            | CommandErrorKind::NoResponders
            | CommandErrorKind::Denied
            | CommandErrorKind::Refused
            | CommandErrorKind::Partial => false,
        }
    }

    /// The error in one line, for a cell of a table.
    pub fn summary(&self) -> String {
        self.causes().into_iter().fold(self.source.to_string(), |text, cause| format!("{text}: {cause}"))
    }

    /// The error for people: what, why, what next. Each takes one line, whatever names and foreign texts it has.
    pub fn to_text(&self) -> String {
        // What a check finds is its result, not a failure of the command.
        let prefix = if matches!(self.kind, CommandErrorKind::Findings) { "" } else { "error: " };
        let mut text = format!("{prefix}{}\n", escaped_line(&self.source.to_string()));
        for cause in self.causes() {
            writeln!(text, "cause: {}", escaped_line(&cause)).expect("writing to a string cannot fail");
        }
        for hint in &self.hints {
            writeln!(text, "hint: {}", escaped_line(hint)).expect("writing to a string cannot fail");
        }
        text
    }

    /// The error as the official tool begins it; hints name the commands as they are called.
    pub fn to_official_text(&self) -> String {
        let prefix = if self.is_official { "nats: error: " } else { "" };
        let mut text = format!("{prefix}{}\n", escaped_line(&self.summary()));
        for hint in &self.hints {
            let hint = escaped_line(&hint.replace("nats-rs ", "nats "));
            writeln!(text, "hint: {hint}").expect("writing to a string cannot fail");
        }
        text
    }

    /// The error for programs, one line.
    pub fn to_json(&self) -> String {
        let error = ErrorBody {
            code: self.kind.code(),
            err_code: self.number,
            message: self.source.to_string(),
            causes: self.causes(),
            hints: self.hints.clone(),
            exit_status: self.exit_status(),
        };
        let mut text =
            serde_json::to_string(&ErrorDocument { error }).expect("the document holds only texts and numbers");
        text.push('\n');
        text
    }

    /// The chain below the first sentence, without what a sentence above already says.
    fn causes(&self) -> Vec<String> {
        let mut causes: Vec<String> = Vec::new();
        let mut said = self.source.to_string();
        for cause in self.source.chain().skip(1) {
            let text = cause.to_string();
            if !said.contains(&text) {
                said.push_str(&text);
                causes.push(text);
            }
        }
        causes
    }
}

impl From<io::Error> for CommandError {
    fn from(error: io::Error) -> Self {
        Self::new(kind_of(&error), error)
    }
}

/// The class of a failure of input or output.
fn kind_of(error: &io::Error) -> CommandErrorKind {
    let kinds = [
        (io::ErrorKind::BrokenPipe, CommandErrorKind::BrokenPipe),
        (io::ErrorKind::NotFound, CommandErrorKind::NotFound),
    ];
    let found = kinds.into_iter().find(|(kind, _)| *kind == error.kind());
    found.map_or(CommandErrorKind::Failed, |(_, kind)| kind)
}

impl From<client::Error> for CommandError {
    fn from(error: client::Error) -> Self {
        let (kind, hint) = classify(&error);
        let number = if let client::Error::Api { error } = &error { Some(error.err_code) } else { None };
        let command = command_for(&error);
        let lookup = lookup_for(&error).map(Box::new);
        let made = Self { number, lookup, is_open: error.leaves_outcome_open(), ..Self::new(kind, error) };
        match (command, hint) {
            (Some(command), _) => made.hint(command),
            (None, Some(hint)) => made.hint(hint),
            (None, None) => made,
        }
    }
}

fn lookup_for(error: &client::Error) -> Option<Lookup> {
    use client::Error;
    if let Error::ContextUnknown { name } = error {
        Some(Lookup::Context(name.clone()))
    } else if let Error::BucketUnknown { bucket } = error {
        Some(Lookup::Bucket(bucket.clone()))
    } else if let Error::ObjectUnknown { bucket, object } = error {
        Some(Lookup::Object { bucket: bucket.clone(), object: object.clone() })
    } else if let Error::Api { error } = error {
        if error.is(ErrorCode::StreamNotFound) || error.is(ErrorCode::ConsumerNotFound) {
            Some(Lookup::StreamOrConsumer)
        } else if is_unplaced(error) {
            Some(Lookup::Placement)
        } else {
            error.is(ErrorCode::NotEnabledForAccount).then_some(Lookup::NoJetStream)
        }
    } else {
        None
    }
}

/// Whether too few servers can take the replicas of a stream. The same code reports other problems of groups, too.
fn is_unplaced(error: &ApiError) -> bool {
    PlacementFailure::NoSuitablePeers.is_cause_of(error)
}

/// The command that helps with an error, if it needs a name that the error knows.
fn command_for(error: &client::Error) -> Option<String> {
    use client::Error;
    let (purpose, verbs, name) = if let Error::ContextCredentials { name } = error {
        ("edit the context", ["context", "edit"], name.as_str())
    } else if let Error::ContextParse { path, .. } = error {
        ("edit the context", ["context", "edit"], path.file_stem()?.to_str()?)
    } else if let Error::ObjectUnknown { bucket, .. } = error {
        ("list the objects", ["object", "ls"], bucket.as_str())
    } else if let Error::ObjectDamaged { bucket, .. } = error {
        ("check all objects", ["object", "verify"], bucket.as_str())
    } else {
        return None;
    };
    Some(format!("{purpose}: {}", shell::Command::new(verbs).name(name)))
}

/// What to do about a login that a server rejected.
fn login_hint(login: LoginKind) -> &'static str {
    match login {
        LoginKind::None => "the server requires a login: --user and --password, --token, --creds, --nkey or --context",
        LoginKind::Password => {
            "the server does not accept this user and password; 'nats-rs context info' shows those of the context"
        }
        LoginKind::Token => {
            "the server does not accept this token; a user name without a password is sent as a token: add --password"
        }
        LoginKind::OidcToken => {
            "the server does not accept this token, which may have expired; the server's log names the check or the rule"
        }
        LoginKind::Nkey => "the server does not know this nkey, or not for this kind of connection",
        LoginKind::Jwt => {
            "the server does not accept these credentials; 'nats-rs server check credential' shows if they have expired"
        }
    }
}

fn classify(error: &client::Error) -> (CommandErrorKind, Option<&'static str>) {
    use client::Error;
    match error {
        Error::ContextUnknown { .. } | Error::ContextNoPrevious => {
            (CommandErrorKind::NotFound, Some("list the contexts with 'nats-rs context ls'"))
        }
        Error::ContextNameInvalid { .. } | Error::Setting { .. } | Error::Name { .. } => {
            (CommandErrorKind::Usage, None)
        }
        Error::ContextActive { .. } => (CommandErrorKind::Refused, Some("deselect it with 'nats-rs context unselect'")),
        Error::ContextCredentials { .. } | Error::ContextParse { .. } => (CommandErrorKind::Failed, None),
        Error::File { source, .. } => (kind_of(source), None),
        Error::ConfigHomeUnknown | Error::Secret { .. } | Error::Answer { .. } | Error::ApiAnswer { .. } => {
            (CommandErrorKind::Failed, None)
        }
        Error::Connect { failure, .. } => classify_connect(failure),
        Error::ConnectTimeout { .. } => classify_connect(&ConnectFailure::Unreachable),
        Error::Api { error } => (api_kind(error), api_hint(error)),
        Error::JetStreamUnavailable { .. } => (
            CommandErrorKind::Unavailable,
            Some(
                "check that JetStream is enabled ('jetstream {}' or -js) also for this account; --js-domain selects a domain",
            ),
        ),
        Error::Unsupported { .. } | Error::SettingsDropped { .. } => (CommandErrorKind::Failed, None),
        Error::SwitchIgnored { .. } => {
            (CommandErrorKind::Refused, Some("these settings need a current nats-rs as the server"))
        }
        Error::OtherAccount { .. } | Error::Unreported { .. } => (CommandErrorKind::Failed, None),
        Error::OtherDomain { .. } => {
            (CommandErrorKind::Refused, Some("connect to a server of that domain with --server, without --js-domain"))
        }
        Error::SecondStream { .. } => (
            CommandErrorKind::Refused,
            Some("give the two streams different subjects, or keep these from crossing the leafnode or the import"),
        ),
        Error::NoResponders { .. } => (CommandErrorKind::NoResponders, None),
        Error::RequestTimeout { .. } => (CommandErrorKind::Timeout, Some("--timeout allows more time")),
        Error::PermissionDenied { is_inbox: true, .. } => (
            CommandErrorKind::Denied,
            Some(
                "the request was sent, but this user may not receive responses there; name its inbox with --inbox-prefix",
            ),
        ),
        Error::PermissionDenied { .. } => (CommandErrorKind::Denied, None),
        Error::BucketUnknown { .. } => (
            CommandErrorKind::NotFound,
            Some(
                "list the buckets with 'nats-rs kv ls' or 'nats-rs object ls'; create one with 'kv add' or 'object add'",
            ),
        ),
        Error::Key { .. } | Error::Subscribe { .. } => (CommandErrorKind::Usage, None),
        Error::KeyExists { .. } => {
            (CommandErrorKind::Refused, Some("change it with 'nats-rs kv update', or with 'kv put' whatever its value"))
        }
        Error::WrongRevision { .. } => {
            (CommandErrorKind::Refused, Some("another client changed it; 'nats-rs kv get' shows the revision"))
        }
        Error::ObjectUnknown { .. } => (CommandErrorKind::NotFound, None),
        Error::ObjectUnconfirmed { source, .. } | Error::ObjectChunksLeft { source, .. } => {
            (classify(source).0, Some("'object verify' checks the store, and finds chunks that belong to no object"))
        }
        Error::ObjectChanged { .. } | Error::StreamReplaced { .. } => {
            (CommandErrorKind::Failed, Some("run the command again"))
        }
        Error::StreamTooBusy { .. } => (CommandErrorKind::Failed, Some("run the command closer to the server")),
        Error::EndlessList | Error::ReadStalled { .. } | Error::ObjectUnexpected { .. } => {
            (CommandErrorKind::Failed, None)
        }
        Error::ObjectDamaged { .. } => (CommandErrorKind::Findings, None),
        Error::SnapshotFailed { .. } => (CommandErrorKind::Failed, None),
        Error::RestoreBroken { .. } => (
            CommandErrorKind::Timeout,
            Some("check with 'nats-rs stream ls' whether the stream exists, and repeat the restore"),
        ),
        Error::Object { .. } | Error::Input { .. } | Error::Output { .. } | Error::DirectRefused { .. } => {
            (CommandErrorKind::Failed, None)
        }
        Error::ConnectionClosed { .. } if error.is_passing_closure() => (CommandErrorKind::Unreachable, None),
        Error::ConnectionClosed { .. } | Error::Rejected { .. } => (CommandErrorKind::Failed, None),
        Error::Send { .. } | Error::Refused { .. } | Error::ConnectionLost | Error::BatchGap { .. } => {
            (CommandErrorKind::Failed, None)
        }
    }
}

fn classify_connect(failure: &ConnectFailure) -> (CommandErrorKind, Option<&'static str>) {
    match failure {
        ConnectFailure::Denied(login) => (CommandErrorKind::Denied, Some(login_hint(*login))),
        ConnectFailure::Tls => (
            CommandErrorKind::Failed,
            Some("name the trusted authority with --tlsca, and the client certificate with --tlscert and --tlskey"),
        ),
        ConnectFailure::TlsIdentity => (
            CommandErrorKind::Denied,
            Some("the server requires a client certificate: give it with --tlscert and --tlskey"),
        ),
        ConnectFailure::TlsAbsent => (
            CommandErrorKind::Failed,
            Some(
                "the server does not expect TLS at this point: remove --tlsfirst, and if the server has no TLS, also tls://, --tlsca, --tlscert and --tlskey",
            ),
        ),
        ConnectFailure::TlsAuthority => (
            CommandErrorKind::Failed,
            Some(
                "the server's certificate is an authority's certificate (CA:TRUE), which clients reject: install one without CA:TRUE on the server",
            ),
        ),
        ConnectFailure::LoginTooLong => (
            CommandErrorKind::Unreachable,
            Some("the login is too long: set max_control_line: 16KB or more in the server's configuration, and reload"),
        ),
        ConnectFailure::Proxy => (
            CommandErrorKind::Unreachable,
            Some("check --socks-proxy and its login, and that the proxy can reach the server"),
        ),
        ConnectFailure::Address => (CommandErrorKind::Unreachable, None),
        ConnectFailure::Unreachable => {
            (CommandErrorKind::Unreachable, Some("check that the server is running, or choose another with --server"))
        }
    }
}

fn api_hint(error: &ApiError) -> Option<&'static str> {
    if error.is(ErrorCode::NotEnabledForAccount) {
        Some(
            "log in to an account with 'jetstream: enabled', for example with another --context; the system account has no JetStream",
        )
    } else if error.is(ErrorCode::ClusterNoPeers) && !PlacementFailure::TooManyGroups.is_cause_of(error) {
        // The catalogue's help explains that word.
        is_unplaced(error)
            .then_some("each replica needs a server of its own, with the wanted cluster and tags, and with room")
    } else {
        error.error_code().and_then(ErrorCode::help)
    }
}

/// The class of a refusal, from its kind in the manner of HTTP.
fn api_kind(error: &ApiError) -> CommandErrorKind {
    match error.code {
        // A stream that takes no message says so in this way, too.
        503 if error.err_code == ErrorCode::StreamStoreFailed.number() => CommandErrorKind::Failed,
        404 => CommandErrorKind::NotFound,
        _ if is_missing_message(error) => CommandErrorKind::NotFound,
        503 => CommandErrorKind::Unavailable,
        408 => CommandErrorKind::Timeout,
        401 | 403 => CommandErrorKind::Denied,
        _ => CommandErrorKind::Failed,
    }
}

/// Whether a message that was to be deleted isn't there; only in answers to that the kind doesn't say so.
fn is_missing_message(error: &ApiError) -> bool {
    let is_missing = ["no message found", "stream store EOF"].contains(&error.description.as_str());
    error.is(ErrorCode::SequenceNotFound) || (error.is(ErrorCode::StreamMsgDeleteFailed) && is_missing)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exit_statuses_are_those_documented() {
        let status = |kind| CommandError::message(kind, "x").exit_status();
        assert_eq!(status(CommandErrorKind::Failed), 1);
        assert_eq!(status(CommandErrorKind::Usage), 2);
        assert_eq!(status(CommandErrorKind::NotFound), 3);
        assert_eq!(status(CommandErrorKind::Findings), 4);
        assert_eq!(status(CommandErrorKind::NoResponders), 6);
        assert_eq!(status(CommandErrorKind::Denied), 7);
        assert_eq!(status(CommandErrorKind::Refused), 8);
        assert_eq!(status(CommandErrorKind::Partial), 9);
        assert_eq!(status(CommandErrorKind::Interrupted(Signal::Terminate)), 143);
    }

    #[test]
    fn the_official_tool_ends_with_0_or_1() {
        let of = |error: &CommandError| error.exit_status_of(Personality::Official);
        let missing = || CommandError::message(CommandErrorKind::NotFound, "the stream S").hint("'nats-rs stream ls'");
        assert_eq!((of(&missing()), of(&missing().of_ours())), (1, 0));
        assert_eq!(missing().of_ours().exit_status_of(Personality::Own), 3);
        assert_eq!([1, 2, 3, 4].map(|status| of(&CommandError::status(status))), [1, 2, 3, 1]);
        assert_eq!(of(&CommandError::interrupted(Signal::Terminate)), 143);
        assert_eq!(missing().to_official_text(), "nats: error: the stream S\nhint: 'nats stream ls'\n");
    }

    #[test]
    fn what_is_not_there_is_not_found_whatever_it_is() {
        let missing = || io::Error::from(io::ErrorKind::NotFound);
        assert_eq!(CommandError::unreadable(Path::new("x"), &missing()).exit_status(), 3);
        assert_eq!(CommandError::from(missing()).exit_status(), 3);
        let denied = io::Error::from(io::ErrorKind::PermissionDenied);
        assert_eq!(CommandError::unreadable(Path::new("x"), &denied).exit_status(), 1);
        for code in [ErrorCode::SequenceNotFound, ErrorCode::NoMessageFound, ErrorCode::StreamNotFound] {
            assert_eq!(api_kind(&code.error()), CommandErrorKind::NotFound);
        }
        let deleting = |why: &str| api_kind(&ErrorCode::StreamMsgDeleteFailed.because(why));
        assert_eq!(deleting("no message found"), CommandErrorKind::NotFound);
        assert_eq!(deleting("message delete not permitted"), CommandErrorKind::Failed);
    }

    #[test]
    fn both_forms_tell_what_why_and_what_next() {
        let cause = anyhow::Error::msg("the cause").context("the failure");
        let error = CommandError::new(CommandErrorKind::Failed, cause).hint("try again");
        assert_eq!(error.to_text(), "error: the failure\ncause: the cause\nhint: try again\n");
        let json: serde_json::Value = serde_json::from_str(&error.to_json()).expect("JSON");
        assert_eq!(json["error"]["code"], "failed");
        assert_eq!(json["error"]["causes"][0], "the cause");
        assert_eq!(json["error"]["exit_status"], 1);
    }

    #[test]
    fn a_line_break_in_an_error_forges_no_hint() {
        let cause = anyhow::Error::msg("b\nhint: x").context("a\nhint: y");
        let error = CommandError::new(CommandErrorKind::Failed, cause).hint("c\nhint: z");
        assert_eq!(error.to_text(), "error: a\\nhint: y\ncause: b\\nhint: x\nhint: c\\nhint: z\n");
        assert_eq!(error.to_official_text().lines().count(), 2);
    }

    #[test]
    fn many_failures_have_the_status_of_their_common_reason() {
        let failures = |kinds: &[CommandErrorKind]| -> Vec<CommandError> {
            kinds.iter().map(|kind| CommandError::message(*kind, "why").hint("do this")).collect()
        };
        let decide = |kinds: &[CommandErrorKind], total| {
            CommandError::of_many(failures(kinds), total, "nothing went well", "failed")
        };
        let (denied, timeout) = (CommandErrorKind::Denied, CommandErrorKind::Timeout);
        assert!(decide(&[], 0).is_ok() && decide(&[], 2).is_ok());
        let some = decide(&[denied], 2).expect_err("one failed");
        assert_eq!((some.kind(), some.summary()), (CommandErrorKind::Partial, "1 of 2 failed".to_owned()));
        let all = decide(&[denied, denied], 2).expect_err("all failed");
        assert_eq!(all.to_text(), "error: nothing went well\ncause: why\nhint: do this\n");
        assert_eq!(all.exit_status(), 7);
        let differing = decide(&[denied, timeout], 2).expect_err("all failed");
        assert_eq!((differing.exit_status(), differing.hints.len()), (1, 0));
    }

    #[test]
    fn a_closed_pipe_is_silent() {
        let error = CommandError::from(io::Error::from(io::ErrorKind::BrokenPipe));
        assert!(error.is_silent());
        assert_eq!(error.exit_status(), 141);
    }
}
