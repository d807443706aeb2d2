//! [`Flows`]: who publishes to which subjects, and who receives them. Each server responds for itself, and their rows are merged here.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clock::Timestamp;
use futures_util::future::try_join_all;
use monitor_api::{
    AccountPattern, EventsOptions, FlowReceiver, FlowRow, FlowSelection, FlowsOptions, FlowsReport, Party, PartyKind,
    ServerInfo,
};
use serde::Serialize;

use crate::connection::Connection;
use crate::error::Error;
use crate::events::{Remembering, ask_for_reports};
use crate::quantity::{count, date, listed, one_line, span};

/// The flows that the user may know.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Flows {
    /// By account, subject and publisher.
    pub flows: Vec<Flow>,
    /// The receivers of the selected subject, if it has no flow.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub receivers: Option<Vec<FlowReceiver>>,
    /// The servers that have reported their flows, by name.
    pub servers: Vec<Remembering>,
    /// The servers and clusters that others know, but that have not responded.
    pub silent: BTreeSet<String>,
    /// The servers that have responded, but count no flows.
    pub older: BTreeSet<String>,
    /// The rows that did not fit into the responses.
    pub omitted: u64,
    /// Whether the user is in the system account, and sees only the first token of each subject.
    #[serde(skip)]
    pub is_of_system: bool,
    /// The time of the servers.
    #[serde(skip)]
    pub now: Timestamp,
    #[serde(skip)]
    within: Duration,
}

/// A row of one or more servers.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Flow {
    #[serde(flatten)]
    pub row: FlowRow,
    /// Messages per second, from the row's `first` until now.
    pub rate: f64,
    /// Where the messages have entered.
    pub servers: BTreeSet<String>,
    /// Those that would receive some of these subjects now.
    pub receivers: Vec<FlowReceiver>,
}

/// The responses of all servers to one request.
#[derive(Default)]
pub(crate) struct Responses {
    pub(crate) reports: Vec<(ServerInfo, FlowsReport)>,
    pub(crate) silent: BTreeSet<String>,
    pub(crate) older: BTreeSet<String>,
    is_of_system: bool,
}

impl Responses {
    /// Returns `None` if the server keeps no events. Only the system account can name another `account`.
    pub(crate) async fn ask(
        connection: &Connection,
        (account, stream): (&str, &str),
        flows: FlowsOptions,
        patience: Duration,
    ) -> Result<Option<Self>, Error> {
        let options = EventsOptions {
            // No events are wanted, and zero would mean all.
            within: Duration::from_nanos(1).into(),
            account: account.to_owned(),
            stream: stream.to_owned(),
            flows: Some(flows),
            ..EventsOptions::default()
        };
        let Some((reports, silent)) = ask_for_reports(connection, &options, patience).await? else { return Ok(None) };
        let mut responses = Self { silent, ..Self::default() };
        for (server, report) in reports {
            responses.is_of_system |= report.system;
            match report.flows {
                Some(flows) => responses.reports.push((server, flows)),
                None => _ = responses.older.insert(server.name),
            }
        }
        responses.reports.sort_by(|a, b| a.0.name.cmp(&b.0.name));
        Ok(Some(responses))
    }

    /// Whether a party is a server that has reported its own clients. Each message must count once.
    fn has_responded(&self, party: &Party) -> bool {
        let is_it = |(server, _): &(ServerInfo, _)| *party == Party::named(PartyKind::Leafnode, &server.name);
        party.kind == PartyKind::Leafnode && self.reports.iter().any(is_it)
    }
}

impl Flows {
    /// Asks all servers, and waits up to `patience` for those that are connected to others. Returns `None` if none counts flows.
    ///
    /// `account` is empty for the user's own, or for all in the system account.
    ///
    /// # Errors
    /// As [`crate::Events::ask`].
    pub async fn ask(
        connection: &Connection,
        account: &str,
        selection: &FlowSelection,
        patience: Duration,
    ) -> Result<Option<Self>, Error> {
        let options = FlowsOptions { rows: Some(selection.clone()), ..FlowsOptions::default() };
        let responses = Responses::ask(connection, (account, ""), options, patience).await?;
        let Some(responses) = responses.filter(|responses| !responses.reports.is_empty()) else { return Ok(None) };
        let mut flows = Self { within: selection.within.to_duration(), ..Self::merge(&responses) };
        let mut patterns: BTreeSet<AccountPattern> = flows.flows.iter().map(|flow| flow.row.to.clone()).collect();
        let has_one_account = !flows.is_of_system || !account.is_empty();
        if patterns.is_empty() && !selection.subject.is_empty() && has_one_account {
            let subject = selection.subject.clone();
            patterns.insert(AccountPattern { account: account.to_owned(), subject, is_folded: true });
        }
        // The first request has waited for the servers that do not respond.
        let patience = if flows.silent.is_empty() { patience } else { patience.min(crate::Events::ASIDE) };
        let mut receivers = flows.ask_for_receivers(connection, &Vec::from_iter(patterns), patience).await?;
        for flow in &mut flows.flows {
            flow.receivers = receivers.get(&flow.row.to).cloned().unwrap_or_default();
        }
        if flows.flows.is_empty() {
            flows.receivers = receivers.pop_first().map(|(_, receivers)| receivers);
        }
        Ok(Some(flows))
    }

    fn merge(responses: &Responses) -> Self {
        let Responses { silent, older, is_of_system, .. } = responses;
        let mut all =
            Self { silent: silent.clone(), older: older.clone(), is_of_system: *is_of_system, ..Self::default() };
        let mut merged = BTreeMap::<_, Flow>::new();
        for (server, report) in &responses.reports {
            for row in report.rows.iter().filter(|row| !responses.has_responded(&row.from)) {
                let new = || Flow { row: FlowRow { messages: 0, ..row.clone() }, ..Flow::default() };
                let flow = merged.entry((&row.to, &row.from, row.outcome)).or_insert_with(new);
                flow.row.add(row);
                flow.rate += rate(row, server.time);
                flow.servers.insert(server.name.clone());
            }
            all.omitted = all.omitted.saturating_add(report.omitted);
            all.now = all.now.max(server.time);
            all.servers.push(Remembering { name: server.name.clone(), since: report.since });
        }
        Self { flows: merged.into_values().collect(), ..all }
    }

    async fn ask_for_receivers(
        &mut self,
        connection: &Connection,
        patterns: &[AccountPattern],
        patience: Duration,
    ) -> Result<BTreeMap<AccountPattern, Vec<FlowReceiver>>, Error> {
        let parts = split_into_requests(patterns, connection.payload_max().await);
        let requests = parts.iter().map(|part| {
            let options = FlowsOptions { patterns: part.clone(), ..FlowsOptions::default() };
            Responses::ask(connection, ("", ""), options, patience)
        });
        let mut all = BTreeMap::new();
        for (part, responses) in parts.iter().zip(try_join_all(requests).await?) {
            let responses = responses.unwrap_or_default();
            for (place, pattern) in part.iter().enumerate() {
                let mut parties = BTreeMap::<Party, u64>::new();
                let found = responses.reports.iter().filter_map(|(_, report)| report.receivers.get(place)).flatten();
                for receiver in found.filter(|receiver| !responses.has_responded(&receiver.party)) {
                    let connections = parties.entry(receiver.party.clone()).or_default();
                    *connections = connections.saturating_add(receiver.connections);
                }
                let receivers = parties.into_iter().map(|(party, connections)| FlowReceiver { party, connections });
                all.insert(pattern.clone(), receivers.collect());
            }
            self.silent.extend(responses.silent);
        }
        Ok(all)
    }

    /// Whether each known server has reported its publishers and receivers.
    pub fn has_all_servers(&self) -> bool {
        self.silent.is_empty() && self.older.is_empty()
    }

    /// Returns a sentence for each thing that the rows lack.
    pub fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if self.is_of_system {
            notes.push(
                "The system account sees only first tokens, and the receivers of all that follows them.".to_owned(),
            );
        }
        if self.flows.iter().any(|flow| flow.row.to.is_folded) {
            notes.push(
                "A folded subject stands for some of those that it matches: its publisher has used too many."
                    .to_owned(),
            );
        }
        if self.flows.iter().any(|flow| flow.row.from.kind == PartyKind::Others) {
            notes.push("(others) stands for the publishers whose names found no room, whatever those are.".to_owned());
        }
        let short =
            self.servers.iter().filter(|server| self.now.since(server.since) + FlowsReport::DELAY < self.within);
        let short: Vec<_> = short.map(|server| format!("{} since {}", server.name, date(Some(server.since)))).collect();
        if !short.is_empty() {
            notes.push(format!("The history is shorter than requested: {}.", listed(short)));
        }
        if !self.silent.is_empty() {
            notes.push(format!("No response from {}, whose clients are missing.", listed(&self.silent)));
        }
        if !self.older.is_empty() {
            notes.push(format!("The clients of {} are missing: nats-rs 0.7.0 counts no flows.", listed(&self.older)));
        }
        if self.omitted > 0 {
            notes.push(format!("{} older rows are left out; select fewer.", count(self.omitted)));
        }
        notes.iter().map(|note| one_line(note)).collect()
    }
}

/// Returns the patterns of each request. Publishers choose their subjects, so their number alone does not bound its size.
fn split_into_requests(patterns: &[AccountPattern], payload_max: usize) -> Vec<Vec<AccountPattern>> {
    /// Half of the largest request that the system account takes.
    const REQUEST_BYTES_MAX: usize = 32 * 1024;
    /// For the other members of a request.
    const OTHER_BYTES: usize = 512;
    let room = payload_max.min(REQUEST_BYTES_MAX).saturating_sub(OTHER_BYTES);
    let mut parts: Vec<Vec<AccountPattern>> = Vec::new();
    let mut used = 0;
    for pattern in patterns {
        let bytes = serde_json::to_vec(pattern).unwrap_or_default().len() + ",".len();
        match parts.last_mut() {
            Some(part) if part.len() < FlowsOptions::PATTERNS_MAX && used + bytes <= room => {
                part.push(pattern.clone());
                used += bytes;
            }
            Some(_) | None => {
                parts.push(vec![pattern.clone()]);
                used = bytes;
            }
        }
    }
    parts
}

/// The latest messages of a flow that continues are not counted yet, so its time ends with the last one that is.
fn rate(row: &FlowRow, now: Timestamp) -> f64 {
    let end = if now.since(row.last) <= 2 * FlowsReport::DELAY { row.last } else { now };
    row.messages as f64 / end.since(row.first).max(FlowsReport::DELAY).as_secs_f64()
}

impl Flow {
    pub fn publisher_text(&self) -> String {
        one_line(&self.row.from.to_string())
    }

    pub fn subject_text(&self) -> String {
        let AccountPattern { subject, is_folded, .. } = &self.row.to;
        one_line(subject) + if *is_folded { " (folded)" } else { "" }
    }

    pub fn rate_text(&self) -> String {
        match self.rate {
            ..0.05 => "<0.1/s".to_owned(),
            ..9.95 => format!("{:.1}/s", self.rate),
            _ => format!("{}/s", count(self.rate.round() as u64)),
        }
    }
}

/// Returns a text such as `stream ORDERS, pricing (3 connections)`.
pub fn receivers_text(receivers: &[FlowReceiver]) -> String {
    one_line(&listed(receivers.iter().map(|FlowReceiver { party, connections }| match connections {
        0 | 1 => party.to_string(),
        _ => format!("{party} ({} connections)", count(*connections)),
    })))
}

/// Returns how long ago a client was active. Counts arrive with a delay, so a short time is `now`.
pub fn last_seen_text(last: Timestamp, now: Timestamp) -> String {
    let age = now.since(last);
    if age <= 2 * FlowsReport::DELAY { "now".to_owned() } else { format!("{} ago", span(age)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_nanos(second * 1_000_000_000)
    }

    #[test]
    fn a_message_counts_once_and_the_notes_name_what_is_missing() {
        let report = |name: &str, since, publishers: &[Party]| {
            let row = |from: &Party| FlowRow { from: from.clone(), messages: 100, last: at(100), ..FlowRow::default() };
            let server = ServerInfo { name: name.to_owned(), time: at(200), ..ServerInfo::default() };
            (
                server,
                FlowsReport { since: at(since), rows: publishers.iter().map(row).collect(), ..FlowsReport::default() },
            )
        };
        let shop = Party::client("shop", "app");
        let [edge, far] = ["edge", "far"].map(|name| Party::named(PartyKind::Leafnode, name));
        let responses = Responses {
            reports: vec![report("edge", 150, std::slice::from_ref(&shop)), report("hub", 0, &[shop, edge, far])],
            older: BTreeSet::from(["old".to_owned()]),
            ..Responses::default()
        };
        let flows = Flows { within: Duration::from_secs(180), ..Flows::merge(&responses) };
        let line = |flow: &Flow| format!("{} {} {}", flow.publisher_text(), flow.row.messages, flow.rate_text());
        assert_eq!(Vec::from_iter(flows.flows.iter().map(line)), ["shop 200 1.0/s", "server far 100 0.5/s"]);
        let notes = flows.notes().concat();
        assert!(notes.contains("edge since") && !notes.contains("hub") && notes.contains("clients of old"), "{notes}");
    }
}
