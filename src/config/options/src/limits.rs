//! Limits and time limits of connections, and how the server takes leave of them.

use std::time::Duration;

use conf::ConfEntry;

use crate::field::{Field, FieldKind, INT32_MAX};
use crate::options::Options;
use crate::reader::Reader;

/// Above this size of a message the server warns.
pub const PAYLOAD_WARN_BYTES: u64 = 8 * 1024 * 1024;
/// The shortest lame duck duration that a file may ask for.
const LAME_DUCK_DURATION_MIN: Duration = Duration::from_secs(30);

/// What happens when a peer does not read in time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum WriteTimeoutPolicy {
    /// Clients are closed; routes, gateways and leafnodes retry.
    #[default]
    Default,
    /// The connection is closed.
    Close,
    /// The write is tried again.
    Retry,
}

/// Reads a `write_timeout`.
pub(crate) fn write_timeout_to(entry: &ConfEntry, reader: &mut Reader<'_>, slot: &mut WriteTimeoutPolicy) {
    let Some(text) = reader.text(entry) else {
        return;
    };
    match text.as_str() {
        "default" => *slot = WriteTimeoutPolicy::Default,
        "close" => *slot = WriteTimeoutPolicy::Close,
        "retry" => *slot = WriteTimeoutPolicy::Retry,
        _ => reader.bad_value(entry, "write_timeout must be 'default', 'close' or 'retry'"),
    }
}

/// When the server notices that a connection is dead or does not read.
#[derive(Clone, Debug, PartialEq)]
pub struct LivenessOptions {
    /// `ping_interval`.
    pub ping_interval: Duration,
    /// `ping_max`: unanswered pings before a connection counts as stale.
    pub pings_out_max: u64,
    /// `write_deadline`.
    pub write_deadline: Duration,
    /// `write_timeout`.
    pub write_timeout: WriteTimeoutPolicy,
}

impl Default for LivenessOptions {
    fn default() -> Self {
        Self {
            ping_interval: Duration::from_secs(120),
            pings_out_max: 2,
            write_deadline: Duration::from_secs(10),
            write_timeout: WriteTimeoutPolicy::Default,
        }
    }
}

/// Lame duck mode: how connections are moved away before the server stops.
#[derive(Clone, Debug, PartialEq)]
pub struct LameDuckOptions {
    /// `lame_duck_duration`: over which time clients are closed.
    pub duration: Duration,
    /// `lame_duck_grace_period`: wait before the first one.
    pub grace_period: Duration,
}

impl Default for LameDuckOptions {
    fn default() -> Self {
        Self { duration: Duration::from_secs(120), grace_period: Duration::from_secs(10) }
    }
}

/// Limits of connections. `None` means no limit.
#[derive(Clone, Debug, PartialEq)]
pub struct LimitOptions {
    /// `max_control_line`, bytes of a protocol line.
    pub control_line_max: u64,
    /// `max_payload`, bytes of a message with its headers.
    pub payload_max: Option<u64>,
    /// `max_pending`, bytes waiting for one connection.
    pub pending_bytes_max: u64,
    /// `max_connections`; with 0, no client can connect.
    pub connections_max: u64,
    /// `max_subscriptions` of one connection.
    pub subscriptions_max: Option<u64>,
    /// `max_sub_tokens`: tokens of a subscription's subject.
    pub subscription_tokens_max: Option<u8>,
    /// Pings and write deadlines.
    pub liveness: LivenessOptions,
    pub lame_duck: LameDuckOptions,
    /// `max_closed_clients`: how many closed connections are remembered.
    pub closed_clients_max: u64,
    /// `connect_error_reports`: every how many failed attempts a first connection is reported.
    pub connect_error_reports: u64,
    /// `reconnect_error_reports`: the same for reconnecting.
    pub reconnect_error_reports: u64,
}

impl Default for LimitOptions {
    fn default() -> Self {
        Self {
            control_line_max: 4_096,
            payload_max: Some(1024 * 1024),
            pending_bytes_max: 64 * 1024 * 1024,
            connections_max: 64 * 1024,
            subscriptions_max: None,
            subscription_tokens_max: None,
            liveness: LivenessOptions::default(),
            lame_duck: LameDuckOptions::default(),
            closed_clients_max: 10_000,
            connect_error_reports: 3_600,
            reconnect_error_reports: 1,
        }
    }
}

pub(crate) const FIELDS: &[Field<Options>] = &[
    Field::size(&["max_control_line"], "Maximum length of a protocol line in bytes (4096).", |o| {
        &mut o.limits.control_line_max
    }),
    Field::new(
        &["max_payload"],
        FieldKind::Size,
        "Maximum message size in bytes, headers included; at most max_pending (1 MiB).",
        read_payload_max,
    ),
    Field::new(
        &["max_pending"],
        FieldKind::Size,
        "Maximum number of pending bytes per connection, before it is a slow consumer (64 MiB).",
        |o, e, r| r.count_to(e, u64::MAX, &mut o.limits.pending_bytes_max),
    ),
    Field::new(
        &["max_connections", "max_conn"],
        FieldKind::Integer,
        "Maximum number of client connections; 0 and -1: none are accepted (65536).",
        |o, e, r| {
            if let Some(limit) = r.limit(e) {
                o.limits.connections_max = limit.unwrap_or(0);
            }
        },
    ),
    Field::limit(
        &["max_subscriptions", "max_subs"],
        "Maximum number of subscriptions per connection; 0: no limit (0).",
        |o| &mut o.limits.subscriptions_max,
    ),
    Field::new(
        &["max_sub_tokens", "max_subscription_tokens"],
        FieldKind::Integer,
        "Maximum number of tokens in the subject of a subscription, up to 255 (no limit).",
        |o, e, r| {
            if let Some(tokens) = r.integer_within(e, 1, 255) {
                o.limits.subscription_tokens_max = u8::try_from(tokens).ok();
            }
        },
    ),
    Field::duration(&["ping_interval"], "Interval of pings on idle connections (2m).", |o| {
        &mut o.limits.liveness.ping_interval
    }),
    Field::count(&["ping_max"], "Unanswered pings before a connection is closed as stale (2).", |o| {
        &mut o.limits.liveness.pings_out_max
    }),
    Field::duration(&["write_deadline"], "Write timeout (10s).", |o| &mut o.limits.liveness.write_deadline),
    Field::new(
        &["write_timeout"],
        FieldKind::Text,
        "Action after a write timeout: default, close or retry (default).",
        |o, e, r| write_timeout_to(e, r, &mut o.limits.liveness.write_timeout),
    ),
    Field::new(
        &["lame_duck_duration"],
        FieldKind::StrictDuration,
        "Time in which lame duck mode closes all clients, at least 30s (2m).",
        read_lame_duck_duration,
    ),
    Field::new(
        &["lame_duck_grace_period"],
        FieldKind::StrictDuration,
        "Time before lame duck mode closes the first client (10s).",
        |o, e, r| {
            if let Some(period) = r.strict_duration(e).filter(|period| !period.is_zero()) {
                o.limits.lame_duck.grace_period = period;
            }
        },
    ),
    Field::count(&["max_closed_clients"], "Number of closed connections that monitoring remembers (10000).", |o| {
        &mut o.limits.closed_clients_max
    }),
    Field::count(
        &["connect_error_reports"],
        "Log one of this many failed first connections to other servers (3600).",
        |o| &mut o.limits.connect_error_reports,
    ),
    Field::count(&["reconnect_error_reports"], "Log one of this many failed reconnects to other servers (1).", |o| {
        &mut o.limits.reconnect_error_reports
    }),
];

/// −1 is no limit; 0 the default.
fn read_payload_max(options: &mut Options, entry: &ConfEntry, reader: &mut Reader<'_>) {
    let Some(number) = reader.integer_within(entry, -1, i64::try_from(INT32_MAX).unwrap_or(i64::MAX)) else {
        return;
    };
    match u64::try_from(number) {
        Ok(0) => {}
        Ok(bytes) => options.limits.payload_max = Some(bytes),
        Err(_) => options.limits.payload_max = None,
    }
}

fn read_lame_duck_duration(options: &mut Options, entry: &ConfEntry, reader: &mut Reader<'_>) {
    let Some(duration) = reader.strict_duration(entry) else {
        return;
    };
    if duration < LAME_DUCK_DURATION_MIN {
        reader.bad_value(
            entry,
            format!("a lame duck duration of {} is too short, the minimum is 30s", clock::format_duration(duration)),
        );
        return;
    }
    options.limits.lame_duck.duration = duration;
}
