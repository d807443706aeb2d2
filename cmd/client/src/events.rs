//! [`Events`]: what servers remember of the last day. Each responds for itself, and their rows are merged here.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clock::Timestamp;
use monitor_api::server_subject::ACCOUNT_PING_EVENTS;
use monitor_api::{Change, EventRow, EventsOptions, EventsReport, ServerInfo, SizeSamples};
use serde::Serialize;

use crate::connection::Connection;
use crate::error::Error;
use crate::jetstream::{JetStream, is_imported};
use crate::quantity::{date, listed, one_line};
use crate::roll::{Others, Roll, Waits};
use crate::system::payload;

/// The rows from one request to the next. The responses overlap, because rows come and go between them.
const PAGE_STEP: usize = EventsReport::ROWS_MAX / 10 * 9;
/// The memory of a server has room for fewer rows.
const PAGES_MAX: usize = 32;

/// What has happened, as far as the user may know it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Events {
    /// In the order of their first occurrences.
    pub events: Vec<Event>,
    /// The servers that have responded, by name.
    pub servers: Vec<Remembering>,
    /// The servers and clusters that others know, but that have not responded.
    pub silent: Vec<String>,
    /// The rows that did not fit into the responses.
    pub omitted: u64,
    /// Each with the name of its server.
    #[serde(skip)]
    pub(crate) sizes: Vec<(String, SizeSamples)>,
    /// Whether the user is in the system account.
    #[serde(skip)]
    pub is_of_system: bool,
    /// The time of the servers.
    #[serde(skip)]
    pub now: Timestamp,
}

/// A row of one or more servers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Event {
    #[serde(flatten)]
    pub row: EventRow,
    pub servers: Vec<String>,
    /// Their JetStream domain.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub domain: String,
}

/// A server that has responded.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Remembering {
    pub name: String,
    /// It has forgotten nothing from this time on.
    #[serde(serialize_with = "as_text")]
    pub since: Timestamp,
}

fn as_text<S: serde::Serializer>(time: &Timestamp, out: S) -> Result<S::Ok, S::Error> {
    out.serialize_str(time.to_text().as_str())
}

impl Events {
    /// The patience of a command that only adds events to what it shows.
    pub const ASIDE: Duration = Duration::from_secs(1);

    /// Asks all servers, and waits up to `patience` for those that are connected to others. Returns `None` if the server keeps no
    /// events, or has no system account.
    ///
    /// # Errors
    /// [`Error::PermissionDenied`], [`Error::RequestTimeout`] if no server responds, [`Error::Answer`].
    pub async fn ask(
        connection: &Connection,
        options: &EventsOptions,
        patience: Duration,
    ) -> Result<Option<Self>, Error> {
        Ok(Page::ask(connection, options, patience).await?.map(Page::into_events))
    }

    /// As [`Events::ask`], with further requests for the rows that do not fit into one response.
    pub async fn ask_all(
        connection: &Connection,
        options: &EventsOptions,
        patience: Duration,
    ) -> Result<Option<Self>, Error> {
        let Some(mut all) = Page::ask(connection, options, patience).await? else { return Ok(None) };
        let omitted = all.reports.iter().map(|(_, report)| report.omitted).max().unwrap_or(0);
        let pages = usize::try_from(omitted).unwrap_or(usize::MAX).div_ceil(PAGE_STEP).min(PAGES_MAX);
        for page in 1..=pages {
            let options = EventsOptions { offset: page * PAGE_STEP, ..options.clone() };
            let Some(later) = Page::ask(connection, &options, patience).await? else { break };
            all.extend(later);
        }
        Ok(Some(all.into_events()))
    }

    fn merge(mut reports: Vec<(ServerInfo, EventsReport)>) -> Self {
        reports.sort_by(|a, b| a.0.name.cmp(&b.0.name));
        let mut all = Self::default();
        let mut merged = BTreeMap::<_, Event>::new();
        for (server, report) in reports {
            for row in report.rows {
                let row = EventRow { mark: 0, ..row };
                let [detail, requester] =
                    [&row.detail, &row.requester].map(|text| if row.is_change { text } else { "" });
                let texts = [&*server.domain, &row.reason, &row.account, &row.stream, &row.consumer, &row.subject];
                let key =
                    (texts.map(str::to_owned), [&*row.client, detail, requester].map(str::to_owned), row.is_folded);
                let empty = || EventRow { count: 0, ..row.clone() };
                let new = || Event { row: empty(), servers: Vec::new(), domain: server.domain.clone() };
                merged.entry(key).or_insert_with(new).add(&server.name, row);
            }
            all.omitted = all.omitted.saturating_add(report.omitted);
            all.is_of_system |= report.system;
            all.now = all.now.max(server.time);
            all.sizes.extend(report.sizes.into_iter().map(|samples| (server.name.clone(), samples)));
            all.servers.push(Remembering { name: server.name, since: report.since });
        }
        all.events = merged.into_values().collect();
        all.events.sort_by_key(|event| event.row.first);
        all
    }

    /// Returns the latest change of which `is_wanted` approves.
    pub fn latest_change(&self, is_wanted: impl Fn(&Event) -> bool) -> Option<&Event> {
        self.events.iter().filter(|event| event.row.is_change && is_wanted(event)).max_by_key(|event| event.row.last)
    }

    /// Describes the latest change of a stream, or of it and one of its consumers. Returns `None` if the servers remember none,
    /// or the user may not ask them.
    pub async fn describe_latest(jetstream: &JetStream, stream: &str, consumer: &str) -> Option<String> {
        // The rows of an imported JetStream belong to another account.
        if is_imported(jetstream) {
            return None;
        }
        let account = jetstream.other_account().unwrap_or_default().to_owned();
        let options = EventsOptions { account, stream: stream.to_owned(), changes: true, ..EventsOptions::default() };
        let events = match Self::ask(jetstream.connection(), &options, Self::ASIDE).await {
            Ok(events) => events?,
            Err(Error::PermissionDenied { .. }) => return None,
            Err(error) => return Some(format!("unknown: {error}")),
        };
        let own = jetstream.connection().server_info().domain.unwrap_or_default();
        let domain = if jetstream.domain.is_empty() { &own } else { &jetstream.domain };
        let latest = events.latest_change(|event| {
            ["", consumer].contains(&event.row.consumer.as_str()) && (domain.is_empty() || event.domain == *domain)
        })?;
        let doubt = if events.silent.is_empty() {
            String::new()
        } else {
            format!(" (no response from {})", listed(&events.silent))
        };
        Some(latest.sentence() + &doubt)
    }
}

/// The reports of the servers that have responded, and the names of those that have not.
type Reports = (Vec<(ServerInfo, EventsReport)>, BTreeSet<String>);

/// See [`Events::ask`].
pub(crate) async fn ask_for_reports(
    connection: &Connection,
    options: &EventsOptions,
    patience: Duration,
) -> Result<Option<Reports>, Error> {
    if !JetStream::new(connection.clone(), &Default::default()).is_nats_rs() {
        return Ok(None);
    }
    let subject = ACCOUNT_PING_EVENTS;
    let waits = Waits { first: patience, linked: patience, newcomers: Duration::ZERO };
    // A server behind a leafnode connection may respond first, and does not name the one that this client is connected to.
    let own = connection.server_info().server_name;
    let others_of = |report: &EventsReport| Others {
        linked: report.linked.iter().chain([&own]).cloned().collect(),
        members: report.members.clone(),
        // They have been silent for that long already.
        unheard: if patience <= Events::ASIDE { report.unheard.clone() } else { Vec::new() },
        count: 0,
    };
    let request = payload(options, &Default::default())?;
    let Roll { answers, mut silent, .. } = match Roll::call(connection, subject, request, waits, others_of).await {
        Err(Error::NoResponders { .. }) => return Ok(None),
        roll => roll?,
    };
    let mut reports = Vec::new();
    for answer in answers {
        match answer.report {
            Ok(report) => reports.push((answer.server, report)),
            // A server that refuses the request counts as silent.
            Err(_) => silent.extend([answer.server.name]),
        }
    }
    if reports.is_empty() {
        return Err(Error::RequestTimeout { subject: subject.to_owned(), timeout: patience });
    }
    Ok(Some((reports, silent)))
}

/// The responses to one or more requests.
struct Page {
    reports: Vec<(ServerInfo, EventsReport)>,
    silent: BTreeSet<String>,
}

impl Page {
    async fn ask(connection: &Connection, options: &EventsOptions, patience: Duration) -> Result<Option<Self>, Error> {
        let asked = ask_for_reports(connection, options, patience).await?;
        Ok(asked.map(|(reports, silent)| Self { reports, silent }))
    }

    /// Adds the rows that it lacks. What a server has not sent, because it is silent or ignores the offset, stays omitted.
    fn extend(&mut self, later: Self) {
        fn identity(row: &EventRow) -> (u64, [&str; 6]) {
            (row.mark, [&row.reason, &row.account, &row.stream, &row.consumer, &row.subject, &row.client])
        }
        for (server, mut report) in later.reports {
            let Some((_, known)) = self.reports.iter_mut().find(|(it, _)| it.id == server.id) else { continue };
            let seen: BTreeSet<_> = known.rows.iter().map(identity).collect();
            report.rows.retain(|row| !seen.contains(&identity(row)));
            known.omitted = known.omitted.saturating_sub(report.rows.len() as u64);
            known.rows.append(&mut report.rows);
        }
    }

    fn into_events(self) -> Events {
        Events { silent: self.silent.into_iter().collect(), ..Events::merge(self.reports) }
    }
}

impl Event {
    /// Whether both are about the same stream or consumer.
    pub(crate) fn is_about_the_same(&self, other: &Self) -> bool {
        let (own, row) = (&self.row, &other.row);
        self.domain == other.domain
            && (&own.account, &own.stream, &own.consumer) == (&row.account, &row.stream, &row.consumer)
    }

    fn add(&mut self, server: &str, row: EventRow) {
        let own = &mut self.row;
        let is_seen_by_all = [Change::ServerJoined, Change::ServerLeft].iter().any(|it| it.reason() == row.reason);
        own.count = if is_seen_by_all { own.count.max(row.count) } else { own.count.saturating_add(row.count) };
        own.first = own.first.min(row.first);
        if row.last > own.last {
            own.last = row.last;
            own.detail = row.detail;
        }
        debug_assert!(self.servers.last().is_none_or(|last| last.as_str() <= server), "servers are merged by name");
        if self.servers.last().is_none_or(|last| last != server) {
            self.servers.push(server.to_owned());
        }
    }

    /// Returns its reason in words, such as `stream changed`.
    pub fn what(&self) -> String {
        one_line(&self.row.reason.replace('_', " "))
    }

    /// Returns its stream and consumer, or else its subject.
    pub fn object(&self) -> String {
        let EventRow { stream, consumer, subject, is_folded, .. } = &self.row;
        one_line(&match (stream.as_str(), consumer.as_str()) {
            _ if *is_folded => "(others)".to_owned(),
            ("", _) => subject.clone(),
            (_, "") => stream.clone(),
            _ => format!("{stream} > {consumer}"),
        })
    }

    /// Returns the difference and the requester of a change, or the example of a symptom.
    pub fn detail(&self) -> String {
        let EventRow { stream, subject, client, detail, requester, .. } = &self.row;
        let detail = detail.strip_prefix(&format!("stream {stream}: ")).unwrap_or(detail);
        let mut parts = Vec::new();
        if !stream.is_empty() && !subject.is_empty() {
            parts.push(format!("subject {subject}"));
        }
        if !detail.is_empty() {
            parts.push(detail.to_owned());
        }
        if !requester.is_empty() {
            parts.push(format!("by {requester}"));
        } else if detail.is_empty() && !client.is_empty() {
            parts.push(format!("from {client:?}"));
        }
        one_line(&parts.join("; "))
    }

    /// Returns a change in one line, with its time.
    pub fn sentence(&self) -> String {
        let what = self.what();
        let (kind, action) = what.split_once(' ').unwrap_or(("", &what));
        let detail = self.detail();
        // An undeletion is recorded as a creation.
        let (action, detail) =
            detail.strip_prefix("undeleted; ").map_or((action, &*detail), |rest| ("undeleted", rest));
        format!("{kind} {} was {action} at {}: {detail}", self.object(), date(Some(self.row.last)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rows_of_servers_are_merged() {
        let report = |name: &str, second: i64| {
            let at = Timestamp::from_nanos(second * 1_000_000_000);
            let row = |reason: &str, is_change, detail: &str| {
                let (reason, detail) = (reason.to_owned(), detail.to_owned());
                EventRow { reason, is_change, detail, count: 2, first: at, last: at, ..EventRow::default() }
            };
            let rows =
                vec![row("no_responders", false, name), row("reloaded", true, name), row("server_left", true, "c")];
            (
                ServerInfo { name: name.to_owned(), ..ServerInfo::default() },
                EventsReport { rows, ..EventsReport::default() },
            )
        };
        let merged = Events::merge(vec![report("b", 2), report("a", 1)]).events;
        let lines: Vec<_> = merged
            .iter()
            .map(|it| format!("{} {} {} {}", it.what(), it.row.count, it.detail(), it.servers.concat()))
            .collect();
        assert_eq!(lines, ["no responders 4 b ab", "reloaded 2 a a", "server left 2 c ab", "reloaded 2 b b"]);
    }
}
