//! The rule about what servers have recently refused, dropped, cut off or repeated.
//!
//! A server sends the description, the advice and the thresholds of each reason, so this rule knows none of them. For a server
//! that has no such counts, it makes them from its closed connections.
//!
//! ```text
//! reports_of   each server   its reports: a count for each reason and account (or `of_closed` and `of_slow_links`)
//! find         all servers   a `Reason` for each reason, with the `Joined` counts of each account
//! severity     each account  whether its counts reach a threshold, and no reload or restart explains them: `Affected`
//! describe     each reason   one `Finding` for all affected accounts
//! ```

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use monitor_api::{
    ConnectionInfo, ConnectionState, Connz, ConnzOptions, NextReport, RecentCount, SortKey, Symptom, SymptomCount,
    SymptomHistory, SymptomReport, Varz,
};
use protocol::ClosedReason;

use super::{Finding, Observation, Problem, ServerReports, Severity};
use crate::quantity::{counted, listed, one_line, span};
use crate::shell::Command;

/// The time after the start of a server in which its streams and clients come back.
const RECOVERY: Duration = Duration::from_secs(10);
/// Servers that have started within this time of each other were started together.
const COMMON_START: Duration = Duration::from_secs(3);

/// The reasons whose advice is to change the configuration, which a reload then puts in force.
const CURED_BY_RELOAD: [Symptom; 12] = [
    Symptom::ReloadRejected,
    Symptom::TlsFilesRejected,
    Symptom::MaxConnections,
    Symptom::AccountMaxConnections,
    Symptom::UserMaxConnections,
    Symptom::TlsRateLimit,
    Symptom::MaxPayload,
    Symptom::MaxControlLine,
    Symptom::MaxSubscriptions,
    Symptom::AckDenied,
    Symptom::PublishDenied,
    Symptom::SubscribeDenied,
];

/// One reason, on all servers.
struct Reason<'a> {
    /// That of the first server that has the reason. Its texts and thresholds apply to all.
    report: &'a SymptomReport,
    accounts: BTreeMap<&'a str, Joined<'a>>,
}

/// One reason in one account, on all servers.
#[derive(Default)]
struct Joined<'a> {
    recent: RecentCount,
    servers: Vec<&'a str>,
    latest: Option<Latest<'a>>,
    /// Whether a server has counted it since it last loaded its configuration.
    is_since_reload: bool,
}

/// The last occurrence on any server.
#[derive(Clone, Copy)]
struct Latest<'a> {
    age: Duration,
    server: &'a str,
    example: &'a str,
}

/// An account in which a reason has reached a threshold.
struct Affected<'a> {
    severity: Severity,
    account: &'a str,
    joined: &'a Joined<'a>,
    latest: Latest<'a>,
}

/// Returns the request for [`ServerReports::closed`].
pub(super) fn closed_options() -> ConnzOptions {
    let sort = SortKey::Stop.name().to_owned();
    ConnzOptions { state: ConnectionState::Closed, sort, auth: true, ..ConnzOptions::default() }
}

pub(super) fn find(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    let reports: Vec<_> = now.servers.iter().map(|server| reports_of(server, earlier)).collect();
    // In the order of the first server that has them.
    let mut reasons: Vec<Reason<'_>> = Vec::new();
    for (server, reports) in now.servers.iter().zip(&reports) {
        let Some(varz) = &server.varz else { continue };
        for report in reports {
            let known = reasons.iter().position(|reason| reason.report.reason == report.reason);
            let index = known.unwrap_or(reasons.len());
            if known.is_none() {
                reasons.push(Reason { report, accounts: BTreeMap::new() });
            }
            for count in report.accounts.iter().filter(|count| count.recent.count > 0) {
                let joined = reasons[index].accounts.entry(&count.account).or_default();
                joined.add(&server.info.name, count, varz.process.now.since(count.last));
                joined.is_since_reload |= count.last >= varz.configuration.config_load_time;
            }
        }
    }

    let since_restart = since_restart(now);
    for reason in &reasons {
        let affected = affected_accounts(reason, since_restart);
        found.extend(describe(now, reason.report, &affected));
    }
}

impl<'a> Joined<'a> {
    fn add(&mut self, server: &'a str, count: &'a SymptomCount, age: Duration) {
        self.recent.count = self.recent.count.saturating_add(count.recent.count);
        // One event may reach all servers, and their peaks need not be in the same second.
        self.recent.seconds = self.recent.seconds.max(count.recent.seconds);
        self.recent.peak = self.recent.peak.max(count.recent.peak);
        self.servers.push(server);
        if self.latest.is_none_or(|latest| age < latest.age) {
            self.latest = Some(Latest { age, server, example: &count.example });
        }
    }
}

/// Returns the time since a server has last started while others were running.
fn since_restart(now: &Observation) -> Option<Duration> {
    let reports = now.servers.iter().filter_map(|server| server.varz.as_ref());
    let uptimes = reports.map(|varz| varz.process.now.since(varz.process.start));
    let shortest = uptimes.clone().min()?;
    let longest = uptimes.max()?;
    if longest - shortest <= COMMON_START {
        // No server was running to notice the start of another.
        return None;
    }
    Some(shortest)
}

/// Returns the accounts that reach a threshold: the most severe first, and among those the one with the highest count.
fn affected_accounts<'a>(reason: &'a Reason<'a>, since_restart: Option<Duration>) -> Vec<Affected<'a>> {
    let mut affected = Vec::new();
    for (account, joined) in &reason.accounts {
        let Some(latest) = joined.latest else { continue };
        if let Some(severity) = severity(reason.report, joined, latest.age, since_restart) {
            affected.push(Affected { severity, account, joined, latest });
        }
    }
    affected.sort_by_key(|it| (it.severity, Reverse(it.joined.recent.count)));
    affected
}

/// Judges the counts of one account; `None` if they are no finding. `age` is the time since their last occurrence.
fn severity(
    report: &SymptomReport,
    joined: &Joined<'_>,
    age: Duration,
    since_restart: Option<Duration>,
) -> Option<Severity> {
    let is_curable = CURED_BY_RELOAD.iter().any(|symptom| symptom.report(Vec::new()).reason == report.reason);
    if is_curable && !joined.is_since_reload {
        // The operator may have followed the advice. If the reload has not helped, the next occurrence brings the finding back.
        return None;
    }
    // The last occurrence was before the restarted server had recovered.
    let has_ended_with_restart = since_restart.is_some_and(|since| age.saturating_add(RECOVERY) >= since);
    for (severity, threshold) in [(Severity::Warning, report.warning), (Severity::Notice, report.notice)] {
        let Some(threshold) = threshold else { continue };
        if threshold.follows_restarts && has_ended_with_restart {
            // Every restart causes this for a while.
            continue;
        }
        if threshold.is_reached(joined.recent, age) {
            return Some(severity);
        }
    }
    None
}

/// Returns one finding for all affected accounts; `None` if there are none. The first decides its severity and its command.
fn describe(now: &Observation, report: &SymptomReport, affected: &[Affected<'_>]) -> Option<Finding> {
    let worst = affected.first()?;
    let mut evidence = Vec::new();
    let mut names = Vec::new();
    for Affected { account, joined, latest, .. } in affected {
        // It is empty for what is counted outside of any account.
        let name = now.account_name(account);
        let mut place = String::new();
        if !name.is_empty() {
            place = format!(" in account {name}");
            names.push(name);
        }
        let times = counted(joined.recent.count, "time");
        let servers = listed(&joined.servers);
        let within = clock::plain_duration(SymptomHistory::SPAN);
        evidence.push(format!("{times} within {within}{place}, on {servers}; the last {} ago", span(latest.age)));
        if !latest.example.is_empty() {
            evidence.push(format!("the last on {}: {}", latest.server, latest.example));
        }
    }
    let summary = match names.len() {
        0 => report.summary.clone(),
        1 => format!("{} (account {})", report.summary, names[0]),
        _ => format!("{} (accounts {})", report.summary, listed(names)),
    };

    let only_account = if affected.len() == 1 { now.account_name(worst.account) } else { "" };
    let finding = Finding::new(worst.severity, Problem::SYMPTOM, one_line(&summary))
        .on_server(only_server(affected).unwrap_or_default())
        .in_account(only_account)
        .with_cause(&report.reason)
        .because(evidence.iter().map(|fact| one_line(fact)))
        .advise(one_line(&report.advice));
    match command(now, report.next, now.account_name(worst.account)) {
        Some(command) => Some(finding.run(command)),
        None => Some(finding),
    }
}

/// Returns the server that has counted all occurrences; `None` if several have.
fn only_server<'a>(affected: &[Affected<'a>]) -> Option<&'a str> {
    let mut servers = affected.iter().flat_map(|it| it.joined.servers.iter().copied());
    let first = servers.next()?;
    if servers.any(|other| other != first) {
        return None;
    }
    Some(first)
}

/// Returns the command that shows more about a finding.
fn command(now: &Observation, next: NextReport, account: &str) -> Option<Command> {
    let account = if account == SymptomCount::OTHER_ACCOUNTS { "" } else { account };
    let report = |name| Command::new(["server", "report", name]);
    Some(match next {
        NextReport::Connections => report("connections").option("--account", account),
        NextReport::ClosedConnections => report("connections").option("--state", "closed").option("--account", account),
        NextReport::Account if account.is_empty() => report("accounts"),
        NextReport::Account => Command::new(["server", "account", "info"]).name(account),
        NextReport::Servers => Command::new(["server", "ls"]),
        NextReport::Routes => report("routes"),
        NextReport::Gateways => report("gateways"),
        NextReport::Leafnodes => report("leafnodes"),
        NextReport::JetStream => report("jetstream"),
        NextReport::Storage => report("storage"),
        NextReport::Latency => report("latency"),
        NextReport::Streams | NextReport::Consumers => {
            Command::new(["stream", "report"]).option("--account", now.account_flag(account))
        }
        NextReport::Log => return None,
    })
}

/// Returns the counts of a server, or else what its other reports show of them.
fn reports_of(server: &ServerReports, earlier: Option<&Observation>) -> Vec<SymptomReport> {
    let Some(varz) = &server.varz else { return Vec::new() };
    if let Some(reports) = &varz.symptoms {
        return reports.clone();
    }
    let mut reports = Vec::new();
    if let Some(closed) = &server.closed {
        reports = of_closed(varz, closed);
    }
    if let Some(before) = earlier.and_then(|earlier| earlier.server(&server.info.name)?.varz.as_ref()) {
        reports.extend(of_slow_links(varz, before));
    }
    reports
}

/// `/varz` has only totals, so they are recent if they have grown between two reports.
fn of_slow_links(varz: &Varz, before: &Varz) -> Option<SymptomReport> {
    let total = |varz: &Varz| {
        let counts = varz.statistics.slow_consumer_stats.as_ref()?;
        Some(counts.routes.saturating_add(counts.gateways).saturating_add(counts.leafs))
    };
    // The totals start again with the server, so they can also shrink.
    let count = total(varz)?.checked_sub(total(before)?)?;
    let recent = RecentCount { count, seconds: 1, peak: count };
    Some(Symptom::SlowLink.report(vec![SymptomCount { recent, last: varz.process.now, ..SymptomCount::default() }]))
}

/// Counts the closed connections by reason and account.
fn of_closed(varz: &Varz, closed: &Connz) -> Vec<SymptomReport> {
    let mut groups: BTreeMap<Symptom, BTreeMap<&str, Vec<&ConnectionInfo>>> = BTreeMap::new();
    for connection in closed.connections.iter().flatten() {
        if let Some(symptom) = symptom_of(varz, connection) {
            groups.entry(symptom).or_default().entry(&connection.access.account).or_default().push(connection);
        }
    }
    let mut reports = Vec::new();
    for (symptom, accounts) in groups {
        let counts = accounts.iter().filter_map(|(account, connections)| count_closed(varz, account, connections));
        reports.push(symptom.report(counts.collect()));
    }
    reports
}

/// A closed connection says less than the counts of a server. What may have been a probe is left out.
fn symptom_of(varz: &Varz, connection: &ConnectionInfo) -> Option<Symptom> {
    let ConnectionInfo { identity, activity, client, access } = connection;
    if identity.kind == "Leafnode" {
        // The following symptoms and their advice are those of clients.
        return None;
    }
    let reason = ClosedReason::from_text(&identity.reason)?;
    let names = [&client.name, &client.lang, &access.authorized_user, &access.mqtt_client];
    let has_introduced = activity.in_msgs > 0 || names.iter().any(|name| !name.is_empty());
    let has_logged_in = has_introduced && reason != ClosedReason::AuthenticationFailure;
    let lifetime = identity.stop?.since(identity.start);
    let symptom = Symptom::of_closed(reason, lifetime, has_logged_in, activity.in_msgs)?;
    if symptom == Symptom::LoginFailed && !has_introduced {
        // A probe of the port looks the same.
        return None;
    }
    if symptom == Symptom::TlsFailed {
        // So does a probe of a port with TLS, and no client can introduce itself before the handshake.
        return None;
    }
    if symptom == Symptom::MaxConnections && !may_have_been_full(varz) {
        return None;
    }
    Some(symptom)
}

/// Whether a server has ever had `max_connections` clients. nats-server also gives that reason for its TLS rate limit.
fn may_have_been_full(varz: &Varz) -> bool {
    let limit = u64::try_from(varz.limits.max_connections).unwrap_or(0);
    varz.traffic.connections.total_connections >= limit
}

/// Counts the connections of one account that were closed for one reason, as a server would have.
fn count_closed(varz: &Varz, account: &str, connections: &[&ConnectionInfo]) -> Option<SymptomCount> {
    let second = |time: clock::Timestamp| time.since(clock::Timestamp::EPOCH).as_secs();
    let mut seconds: BTreeMap<u64, u64> = BTreeMap::new();
    for stop in connections.iter().filter_map(|connection| connection.identity.stop) {
        *seconds.entry(second(stop)).or_default() += 1;
    }
    let mut history = SymptomHistory::default();
    for (second, count) in seconds {
        history.add(second, count);
    }
    let ConnectionInfo { identity, client, .. } =
        connections.iter().max_by_key(|connection| connection.identity.stop)?;
    // Not its user: nats-server may report a token there.
    let name = if client.name.is_empty() { String::new() } else { format!(" {:?}", client.name) };
    Some(SymptomCount {
        account: account.to_owned(),
        total: connections.len() as u64,
        recent: history.recent(second(varz.process.now)),
        last: identity.stop?,
        example: format!("client{name} at {}:{}: {}", identity.ip, identity.port, identity.reason),
    })
}

#[cfg(test)]
mod tests {
    use clock::Timestamp;
    use serde_json::json;

    use super::super::Scope;
    use super::*;

    const NOW: &str = "2026-01-01T01:00:00Z";

    fn ago(seconds: i64) -> Timestamp {
        Timestamp::from_nanos(Timestamp::parse(NOW).unwrap().nanos() - seconds * 1_000_000_000)
    }

    fn server(name: &str, symptoms: Option<Vec<SymptomReport>>) -> ServerReports {
        let mut server = ServerReports::default();
        server.info.name = name.to_owned();
        let varz = server.varz.insert(Varz { symptoms, ..Varz::default() });
        varz.process.now = ago(0);
        varz.limits.max_connections = 65_536;
        server
    }

    fn counted(account: &str, count: u64, seconds: u64, age: i64) -> SymptomCount {
        let recent = RecentCount { count, seconds, peak: count / seconds };
        SymptomCount {
            account: account.to_owned(),
            total: count,
            recent,
            last: ago(age),
            example: format!("at {age}\n"),
        }
    }

    fn findings(servers: Vec<ServerReports>) -> Vec<Finding> {
        let mut found = Vec::new();
        find(&Observation::new(Scope::AllServers, servers, Vec::new()), None, &mut found);
        found
    }

    #[test]
    fn a_reason_that_this_version_does_not_know_is_one_finding_for_all_servers_and_accounts() {
        let report = |accounts| SymptomReport {
            reason: "new".to_owned(),
            summary: "something new".to_owned(),
            ..Symptom::LoginFailed.report(accounts)
        };
        let a =
            server("a", Some(vec![report(vec![counted("A", 3, 1, 9), counted("B", 9, 1, 0), counted("C", 1, 1, 0)])]));
        let b = server("b", Some(vec![report(vec![counted("A", 3, 1, 2)])]));
        let [finding] = &findings(vec![a, b])[..] else { panic!("one finding") };
        assert_eq!((finding.severity, finding.summary.as_str()), (Severity::Warning, "something new (accounts B, A)"));
        assert_eq!(finding.evidence[2], "6 times within 10m in account A, on a, b; the last 2s ago");
        assert_eq!(finding.evidence[3], "the last on b: at 2\\n");
        assert_eq!(finding.command, "nats-rs server report connections --state closed --account B");
    }

    #[test]
    fn what_is_rare_brief_or_over_is_no_finding() {
        let judged =
            |symptom: Symptom, count| findings(vec![server("a", Some(vec![symptom.report(vec![count])]))]).len();
        assert_eq!(judged(Symptom::LoginFailed, counted("", 2, 2, 0)), 0);
        assert_eq!(judged(Symptom::SlowConsumer, counted("A", 8, 8, 400)), 0);
        assert_eq!(judged(Symptom::Probe, counted("", 6000, 600, 0)), 0);
        assert_eq!(judged(Symptom::ReconnectStorm, counted("A", 6000, 600, 0)), 0);
        assert_eq!(judged(Symptom::ReconnectStorm, counted("A", 600, 3, 0)), 1);
        assert_eq!(judged(Symptom::NoResponders, counted("A", 5000, 2, 0)), 0);
        assert_eq!(judged(Symptom::NoResponders, counted("A", 5000, 50, 20)), 0);
        assert_eq!(judged(Symptom::NoResponders, counted("A", 5000, 50, 0)), 1);
    }

    #[test]
    fn what_a_reload_may_have_cured_is_no_finding_until_it_occurs_again() {
        let judged = |symptom: Symptom, age| {
            let mut reloaded = server("a", Some(vec![symptom.report(vec![counted("A", 9, 9, age)])]));
            reloaded.varz.as_mut().unwrap().configuration.config_load_time = ago(10);
            findings(vec![reloaded]).len()
        };
        assert_eq!([20, 5].map(|age| judged(Symptom::MaxConnections, age)), [0, 1]);
        assert_eq!(judged(Symptom::SlowConsumer, 20), 1);
    }

    #[test]
    fn what_has_ended_with_a_restart_is_no_finding() {
        for (started, count) in [(5, 0), (60, 1)] {
            let mut restarted = server("b", Some(Vec::new()));
            restarted.varz.as_mut().unwrap().process.start = ago(started);
            let other = server("a", Some(vec![Symptom::NoResponders.report(vec![counted("A", 500, 50, 2)])]));
            assert_eq!(findings(vec![other, restarted]).len(), count);
        }
    }

    #[test]
    fn closed_connections_stand_in_for_the_counts() {
        let closed = |reason: &str, user: &str, age| {
            let (start, stop) = (ago(age + 1).to_text(), ago(age).to_text());
            json!({"reason": reason, "authorized_user": user, "start": start.as_str(), "stop": stop.as_str()})
        };
        let mut all = vec![closed("Slow Consumer (Pending Bytes)", "token", 1)];
        for _ in 0..9 {
            all.push(closed("Authentication Failure", "", 1));
            all.push(closed("Maximum Connections Exceeded", "", 1));
            all.push(closed("Maximum Account Connections Exceeded", "app", 3600));
        }
        let closed = serde_json::from_value(json!({ "connections": all })).unwrap();
        let [finding] = &findings(vec![ServerReports { closed, ..server("a", None) }])[..] else {
            panic!("one finding")
        };
        assert!(finding.summary.starts_with("slow consumers") && !format!("{finding:?}").contains("token"));
    }
}
