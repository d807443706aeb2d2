//! What deserves attention, worst first: the findings of `doctor`, and what only a sequence of samples shows.

use std::time::Duration;

pub use client::diagnosis::Severity;
use client::diagnosis::{Finding, Rule};
use client::health;
use clock::Moment;

use crate::format::{bytes, clean, span};
use crate::state::app::Link;
use crate::state::board::Board;

/// A sample this many intervals old is stale.
const STALE_INTERVALS: u32 = 3;
/// Samples are never called stale before this age.
const STALE_AGE_MIN: Duration = Duration::from_secs(3);
/// Screens that do not sample all servers repeat warnings about them for this long.
const SERVERS_AGE_MAX: Duration = Duration::from_secs(30);
/// A restart is mentioned for this long.
const RESTART_SHOWN: Duration = Duration::from_secs(60);
/// Shares of the pending limit of a connection, in percent.
const PENDING_WARNING_PERCENT: u64 = 10;
const PENDING_CRITICAL_PERCENT: u64 = 50;
/// Assumed when the server doesn't say its limit: the default of 64 MiB.
const PENDING_BYTES_MAX_DEFAULT: u64 = 64 * 1024 * 1024;

/// One finding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warning {
    pub severity: Severity,
    /// One line for people.
    pub text: String,
    /// The evidence, the advice and the next command of a finding of `doctor`.
    pub details: Vec<String>,
}

fn critical(text: String) -> Warning {
    Warning { severity: Severity::Critical, text, details: Vec::new() }
}

fn warning(text: String) -> Warning {
    Warning { severity: Severity::Warning, text, details: Vec::new() }
}

fn notice(text: String) -> Warning {
    Warning { severity: Severity::Notice, text, details: Vec::new() }
}

fn diagnosed(finding: &Finding) -> Warning {
    let next = (!finding.command.is_empty()).then(|| format!("Next: {}", finding.command));
    let details = finding.evidence.iter().chain([&finding.advice]).chain(&next).filter(|detail| !detail.is_empty());
    let details = details.map(|detail| clean(detail).into_owned()).collect();
    Warning { severity: finding.severity, text: clean(&finding.summary).into_owned(), details }
}

/// Looks at everything that is known at `now`; `interval` is the time between samples.
pub(crate) fn find(board: &Board, link: &Link, interval: Duration, now: Moment) -> Vec<Warning> {
    let mut found = Vec::new();
    find_link(link, interval, now, &mut found);
    find_diagnosed(board, &mut found);
    find_closed(board, &mut found);
    find_pending(board, &mut found);
    find_rate_limited(board, &mut found);
    if board.servers.taken.is_some_and(|taken| now.since(taken) < SERVERS_AGE_MAX) {
        find_silent(board, &mut found);
    }
    find_notices(board, now, &mut found);
    worst_first(found)
}

/// Like [`find`], for the list of servers: the details of one server are not sampled while it is shown.
pub(crate) fn find_for_servers(board: &Board, link: &Link, interval: Duration, now: Moment) -> Vec<Warning> {
    let mut found = Vec::new();
    find_link(link, interval, now, &mut found);
    find_diagnosed(board, &mut found);
    find_silent(board, &mut found);
    // The list of groups is newer than the diagnosis.
    let is_new = board.servers.groups_taken >= board.servers.taken;
    if is_new && !is_diagnosed(board, |finding| matches!(finding.rule, Rule::NoLeader | Rule::MetaLeader)) {
        for group in board.servers.groups.iter().flatten().filter(|group| group.leader.is_empty()) {
            found.push(critical(format!("the Raft group of {} has no leader", clean(&group.asset()))));
        }
    }
    if board.servers.is_local {
        let text = "to list all servers, use -s nats://HOST with a system account user".to_owned();
        found.push(notice(text));
    }
    worst_first(found)
}

fn worst_first(mut found: Vec<Warning>) -> Vec<Warning> {
    found.sort_by_key(|warning| warning.severity);
    found
}

/// Whether the newest sample is too old to be taken for the present.
pub(crate) fn is_stale(link: &Link, interval: Duration, now: Moment) -> bool {
    link.last_sample.is_some_and(|taken| now.since(taken) > interval.saturating_mul(STALE_INTERVALS).max(STALE_AGE_MIN))
}

fn find_link(link: &Link, interval: Duration, now: Moment, found: &mut Vec<Warning>) {
    if let Some(failure) = &link.failure {
        found.push(critical(clean(failure).into_owned()));
    }
    if let Some(taken) = link.last_sample.filter(|_| is_stale(link, interval, now)) {
        found.push(critical(format!("stale data: the last response is {} old", span(now.since(taken)))));
    }
}

fn find_diagnosed(board: &Board, found: &mut Vec<Warning>) {
    match board.findings.as_ref().map(|findings| &findings.diagnosis) {
        Some(Ok(diagnosis)) => found.extend(diagnosis.findings.iter().map(diagnosed)),
        Some(Err(reason)) => found.push(warning(format!("not checked for problems: {}", clean(reason)))),
        None => {}
    }
}

fn is_diagnosed(board: &Board, is_wanted: impl Fn(&Finding) -> bool) -> bool {
    let diagnosis = board.findings.as_ref().and_then(|findings| findings.diagnosis.as_ref().ok());
    diagnosis.is_some_and(|diagnosis| diagnosis.findings.iter().any(is_wanted))
}

/// Finds servers that have responded before. Without JetStream, no other server remembers them.
fn find_silent(board: &Board, found: &mut Vec<Warning>) {
    for name in board.servers.silent_names() {
        if !is_diagnosed(board, |finding| finding.rule == Rule::ServerOffline && finding.about.server == *name) {
            found.push(critical(format!("server {} does not respond", clean(name))));
        }
    }
}

fn find_closed(board: &Board, found: &mut Vec<Warning>) {
    let load = &board.server.load;
    let growth = &board.growth;
    if growth.slow_consumers > 0 {
        found.push(critical(format!(
            "{} new slow consumer(s) closed, {} since the start",
            growth.slow_consumers, load.slow_consumers
        )));
    } else if load.slow_consumers > 0 {
        found.push(warning(format!("{} slow consumer(s) closed since the start", load.slow_consumers)));
    }
    if growth.stale_connections > 0 {
        found.push(warning(format!(
            "{} new stale connection(s) closed, {} since the start",
            growth.stale_connections, load.stale_connections
        )));
    }
    if growth.stalled_clients > 0 {
        found.push(warning(format!("publishers were stalled {} time(s) by slow readers", growth.stalled_clients)));
    }
}

fn find_pending(board: &Board, found: &mut Vec<Warning>) {
    let limit = match board.server.load.pending_bytes_max {
        0 => PENDING_BYTES_MAX_DEFAULT,
        known => known,
    };
    for row in &board.rows {
        let connection = &row.connection;
        let percent = health::percent(connection.pending_bytes, limit.cast_signed()).unwrap_or(0);
        if connection.stop.is_some() || percent < PENDING_WARNING_PERCENT {
            continue;
        }
        let text = format!(
            "connection {}{} has {} pending, {percent}% of its limit",
            connection.title(),
            named(&connection.client.name),
            bytes(connection.pending_bytes, false),
        );
        found.push(if percent >= PENDING_CRITICAL_PERCENT { critical(text) } else { warning(text) });
    }
}

fn find_rate_limited(board: &Board, found: &mut Vec<Warning>) {
    let mut waiting = board.rows.iter().map(|row| &row.connection).filter(|connection| connection.is_rate_limited);
    let Some(first) = waiting.next() else { return };
    let user = if first.client.user.is_empty() { String::new() } else { format!(" of user {:?}", first.client.user) };
    let others = match waiting.count() {
        0 => String::new(),
        count => format!(", like {count} more"),
    };
    let name = named(&first.client.name);
    found.push(warning(format!("connection {}{name}{user} waits for a rate limit{others}", first.title())));
}

fn named(name: &str) -> String {
    if name.is_empty() { String::new() } else { format!(" ({})", clean(name)) }
}

fn find_notices(board: &Board, now: Moment, found: &mut Vec<Warning>) {
    if board.findings.as_ref().is_some_and(|findings| findings.is_partial) {
        let text = "this is one server of a cluster; the system account shows all (-s nats://HOST)".to_owned();
        found.push(notice(text));
    }
    if let Some(restarted) = board.restarted.filter(|restarted| now.since(*restarted) < RESTART_SHOWN) {
        let text = format!("the server restarted {} ago; its counters started at zero", span(now.since(restarted)));
        found.push(notice(text));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::board::Row;

    const SECOND: Duration = Duration::from_secs(1);

    fn texts(board: &Board, link: &Link, now_seconds: u64) -> Vec<(Severity, String)> {
        let now = Moment::from_nanos(now_seconds * 1_000_000_000);
        find(board, link, SECOND, now).into_iter().map(|found| (found.severity, found.text)).collect()
    }

    fn link(last_sample: u64) -> Link {
        Link { last_sample: Some(Moment::from_nanos(last_sample * 1_000_000_000)), ..Link::default() }
    }

    #[test]
    fn nothing_is_said_about_a_healthy_server() {
        assert_eq!(texts(&Board::default(), &link(10), 11), vec![]);
    }

    #[test]
    fn slow_consumers_are_critical_while_they_grow() {
        let mut board = Board::default();
        board.server.load.slow_consumers = 5;
        assert_eq!(texts(&board, &link(1), 1)[0].0, Severity::Warning);
        board.growth.slow_consumers = 2;
        let (severity, text) = &texts(&board, &link(1), 1)[0];
        assert_eq!(*severity, Severity::Critical);
        assert!(text.starts_with("2 new slow"), "{text}");
    }

    #[test]
    fn old_samples_are_stale() {
        assert!(texts(&Board::default(), &link(10), 13).is_empty());
        assert!(texts(&Board::default(), &link(10), 14)[0].1.contains("4s old"));
    }

    #[test]
    fn pending_is_judged_by_its_share_of_the_limit() {
        let mut board = Board::default();
        board.server.load.pending_bytes_max = 1000;
        board.rows = [50, 100, 500].map(row_with_pending).into();
        let found = texts(&board, &link(1), 1);
        assert_eq!(found.iter().map(|entry| entry.0).collect::<Vec<_>>(), vec![Severity::Critical, Severity::Warning]);
        assert!(found[0].1.contains("50%"), "{found:?}");
    }

    fn row_with_pending(pending_bytes: u64) -> Row {
        let mut row = Row::default();
        row.connection.pending_bytes = pending_bytes;
        row
    }
}
