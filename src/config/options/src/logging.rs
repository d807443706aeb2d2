//! Where and what the server logs.

use conf::ConfEntry;

use crate::field::{Field, FieldKind};
use crate::options::Options;
use crate::reader::Reader;

/// How much is logged.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LogLevelOptions {
    pub debug: bool,
    /// `trace`: the protocol of clients.
    pub trace: bool,
    /// `trace_verbose`: the system account too.
    pub trace_verbose: bool,
    /// `trace_headers`: headers only, no payload.
    pub trace_headers: bool,
    /// `max_traced_msg_len`, bytes; `None` traces whole messages.
    pub traced_message_bytes_max: Option<u64>,
}

/// `log_format`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LogFormat {
    /// The lines of nats-server.
    #[default]
    Text,
    /// One JSON object for each line.
    Json,
}

impl LogFormat {
    /// Returns the value in the configuration.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Text => "text",
            Self::Json => "json",
        }
    }
}

/// Where and how the server logs.
#[derive(Clone, Debug, PartialEq)]
pub struct LoggingOptions {
    /// How much.
    pub level: LogLevelOptions,
    /// `log_format`.
    pub format: LogFormat,
    /// `logtime`: lines begin with the time.
    pub has_time: bool,
    /// `logtime_utc`: the time is UTC.
    pub is_utc: bool,
    /// `log_file`.
    pub file: Option<String>,
    /// `log_size_limit`, bytes after which the file is rotated; `None` never.
    pub file_bytes_max: Option<u64>,
    /// `log_max_num`: files kept, the current one included; `None` keeps all.
    pub files_max: Option<u64>,
    pub syslog: bool,
    /// `remote_syslog`, for example `udp://localhost:514`.
    pub remote_syslog: Option<String>,
}

impl Default for LoggingOptions {
    fn default() -> Self {
        Self {
            level: LogLevelOptions::default(),
            format: LogFormat::Text,
            has_time: true,
            is_utc: false,
            file: None,
            file_bytes_max: None,
            files_max: None,
            syslog: false,
            remote_syslog: None,
        }
    }
}

pub(crate) const FIELDS: &[Field<Options>] = &[
    Field::boolean(&["debug"], "Log debugging messages (false).", |o| &mut o.logging.level.debug),
    Field::boolean(&["trace"], "Log client protocol messages (false).", |o| &mut o.logging.level.trace),
    Field::new(
        &["trace_verbose"],
        FieldKind::Boolean,
        "Log protocol messages, also of the system account; enables trace (false).",
        |o, e, r| read_trace(o, e, r, |options| &mut options.logging.level.trace_verbose),
    ),
    Field::new(
        &["trace_headers"],
        FieldKind::Boolean,
        "Log headers without payloads; enables trace (false).",
        |o, e, r| read_trace(o, e, r, |options| &mut options.logging.level.trace_headers),
    ),
    Field::limit(&["max_traced_msg_len"], "Maximum number of bytes of a message in protocol logs; 0: all (0).", |o| {
        &mut o.logging.level.traced_message_bytes_max
    }),
    Field::<Options>::from_text(
        &["log_format"],
        "text, or json for one object per line; not in nats-server (text).",
        read_format,
    )
    .own(),
    Field::boolean(&["logtime"], "Log with timestamps (true).", |o| &mut o.logging.has_time),
    Field::boolean(&["logtime_utc"], "Log timestamps in UTC (false).", |o| &mut o.logging.is_utc),
    Field::optional_text(&["log_file", "logfile"], "Log file.", |o| &mut o.logging.file),
    Field::size_limit(
        &["log_size_limit", "logfile_size_limit"],
        "Size in bytes at which the log file is rotated; 0: never (0).",
        |o| &mut o.logging.file_bytes_max,
    ),
    Field::limit(&["log_max_num", "logfile_max_num"], "Number of rotated log files to keep; 0: all (0).", |o| {
        &mut o.logging.files_max
    }),
    Field::boolean(&["syslog"], "Log to syslog (false).", |o| &mut o.logging.syslog),
    Field::optional_text(&["remote_syslog"], "Remote syslog server, for example udp://localhost:514.", |o| {
        &mut o.logging.remote_syslog
    }),
];

fn read_format(options: &mut Options, name: String, entry: &ConfEntry, reader: &mut Reader<'_>) {
    match [LogFormat::Text, LogFormat::Json].into_iter().find(|format| name.eq_ignore_ascii_case(format.name())) {
        Some(format) => options.logging.format = format,
        None => reader.bad_value(entry, "the format is text or json"),
    }
}

/// The special kinds of tracing set `trace` to the same value.
fn read_trace(
    options: &mut Options,
    entry: &ConfEntry,
    reader: &mut Reader<'_>,
    slot: impl FnOnce(&mut Options) -> &mut bool,
) {
    let mut is_on = options.logging.level.trace;
    reader.boolean_to(entry, &mut is_on);
    *slot(options) = is_on;
    options.logging.level.trace = is_on;
}
