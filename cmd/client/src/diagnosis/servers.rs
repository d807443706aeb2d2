//! Rules about single servers, and about what all servers should have in common.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clock::plain_duration;
use monitor_api::{HealthFinding, Varz};

use super::examiner::PROBE_PAUSE;
use super::latency::Measured;
use super::{Finding, Observation, Problem, Rule, ServerReports, Severity};
use crate::health::{LIMIT_PERCENT, has_failed, is_near_limit};
use crate::quantity::{listed, one_line, span};
use crate::shell::Command;
use crate::survey::PlacedStream;

/// A round trip that takes this much longer than the shortest one was delayed by its server.
const DELAY_MIN: Duration = Duration::from_millis(40);
/// A server that delays requests for a larger share of the time is slow.
const DELAYED_PERCENT_MAX: u128 = 60;
/// The network alone may make one server of a cluster respond this much later than another.
const DISTANCE_MAX: Duration = Duration::from_millis(100);
/// A sync of the Raft log that takes longer is slow.
const SYNC_MAX: Duration = Duration::from_millis(500);
/// Clocks that differ by more make ages and expiries differ between servers.
const CLOCK_WARNING: Duration = Duration::from_secs(2);
/// From here on, a server gives up its leaderships.
const CLOCK_CRITICAL: Duration = Duration::from_secs(10);

const LATENCY_REPORT: [&str; 3] = ["server", "report", "latency"];

/// Parts of the texts of health checks, with the rule that reports the same in more detail.
const EXPLAINED: [(&str, Rule); 10] = [
    ("is offline", Rule::ServerOffline),
    ("meta leader", Rule::MetaLeader),
    ("waits for", Rule::MetaLeader),
    ("lost its quorum", Rule::NoLeader),
    ("leader", Rule::NoLeader),
    ("is an orphan", Rule::Orphan),
    ("MiB free", Rule::Disk),
    ("no inodes", Rule::Disk),
    ("the clock differs", Rule::Clock),
    ("lost", Rule::LostMessages),
];

/// Runs after the other rules, because health checks repeat much of what those find.
pub(super) fn find(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    for server in &now.servers {
        let before = earlier.and_then(|earlier| earlier.server(&server.info.name));
        if server.topology.as_ref().is_some_and(|topology| topology.drained) {
            let name = server.info.name.as_str();
            let finding =
                Finding::new(Severity::Notice, Problem::DRAINED, format!("server {name} is drained")).on_server(name);
            found.push(finding.run(Command::new(["server", "undrain"]).name(name)));
        }
        if let Some(varz) = &server.varz {
            found.extend(invalid_file(&server.info.name, varz));
            load(&server.info.name, varz, before.and_then(|before| before.varz.as_ref()), found);
        }
        slowness(now, earlier, server, found);
    }
    commits(now, earlier, found);
    clocks(now, found);
    super::issuers::find(now, found);
    builds(now, found);
    for (cluster, servers) in now.clusters() {
        settings(cluster, &servers, found);
        access(cluster, &servers, found);
    }
    for server in &now.servers {
        health(now, server, earlier.and_then(|earlier| earlier.server(&server.info.name)), found);
    }
    unread(now, found);
}

pub(super) fn invalid_file(name: &str, varz: &Varz) -> Option<Finding> {
    let error = Some(&varz.statistics.config_error).filter(|error| !error.is_empty())?;
    let summary =
        format!("server {name} would not start again: its configuration file is invalid, and a reload was rejected");
    let finding = Finding::new(Severity::Warning, Problem::INVALID_FILE, summary).on_server(name);
    Some(finding.because(error.lines().map(one_line)))
}

#[expect(clippy::cast_precision_loss, reason = "a percentage")]
fn load(name: &str, varz: &Varz, before: Option<&Varz>, found: &mut Vec<Finding>) {
    let cpu = |varz: &Varz| varz.process.cpu_percent / f64::from(varz.process.cores.max(1));
    let is_busy = |varz: &Varz| cpu(varz) > LIMIT_PERCENT as f64;
    if is_busy(varz) && before.is_none_or(is_busy) {
        let summary = format!("server {name} uses {:.1}% of its {} cores", cpu(varz), varz.process.cores);
        found.push(
            Finding::new(Severity::Warning, Problem::CPU, summary).on_server(name).run(["server", "report", "cpu"]),
        );
    }
    let open = varz.traffic.connections.connections;
    let limit = varz.limits.max_connections;
    if is_near_limit(open, limit) {
        let summary = format!("server {name} has {open} of {limit} allowed connections");
        let finding = Finding::new(Severity::Warning, Problem::SERVER_CONNECTIONS, summary).on_server(name);
        found.push(finding.run(["server", "report", "connections"]));
    }
}

/// Returns the share of the measured time, in percent, in which a server delayed its responses.
fn delayed_percent(now: &Observation, server: &ServerReports) -> Option<u128> {
    let cluster = now.servers.iter().filter(|other| other.info.cluster == server.info.cluster);
    let nearest = *cluster.flat_map(|other| &other.round_trips).min()?;
    let own = *server.round_trips.iter().min()?;
    let usual = if server.info.cluster.is_empty() { own } else { own.min(nearest + DISTANCE_MAX) };
    let delays = server.round_trips.iter().map(|trip| trip.saturating_sub(usual));
    let delayed: Duration = delays.filter(|delay| *delay >= DELAY_MIN).sum();
    let measured: Duration = server.round_trips.iter().map(|trip| PROBE_PAUSE.max(*trip)).sum();
    Some(delayed.as_micros() * 100 / measured.as_micros().max(1))
}

fn slowness(now: &Observation, earlier: Option<&Observation>, server: &ServerReports, found: &mut Vec<Finding>) {
    let name = &server.info.name;
    let is_slow =
        |server: &ServerReports| delayed_percent(now, server).filter(|percent| *percent > DELAYED_PERCENT_MAX);
    // All responses pass the connected server, so its delays say nothing about the others.
    let is_relay_slow = now.servers.iter().any(|it| it.is_connected && it.info.name != *name && is_slow(it).is_some());
    // A large report for another client delays the responses once.
    let before = earlier.and_then(|earlier| delayed_percent(earlier, earlier.server(name)?));
    let lasts = before.is_none_or(|percent| percent > DELAYED_PERCENT_MAX);
    let measured = Measured::of(name, now, earlier);
    let delayed = is_slow(server).filter(|_| lasts && !is_relay_slow);
    let pauses = measured.pauses();
    let is_paused = pauses.is_some();
    if delayed.is_some() || is_paused {
        let longest = span(server.round_trips.iter().max().copied().unwrap_or_default());
        let led = now.placed.iter().filter(|stream| stream.leader == *name).count();
        let may_be_network = server.is_connected && !is_paused;
        let finding = Finding::new(Severity::Warning, Problem::SLOW_SERVER, format!("server {name} is slow"))
            .on_server(name)
            .because(pauses)
            .because(
                delayed.map(|percent| format!("it delayed requests {percent}% of the time, one of them for {longest}")),
            )
            .because((led > 0).then(|| format!("it leads {led} of the streams")))
            .because(may_be_network.then(|| "this tool is connected to it; its network may be the cause".to_owned()));
        found.push(if is_paused { finding.run(LATENCY_REPORT) } else { finding.run(["server", "ping"]) });
    }
    // A disk that takes seconds completes too few syncs for an average.
    let sync = |at: &Observation| Some(at.jsz(name)?.disk?.raft_log_sync).filter(|sync| *sync > SYNC_MAX);
    let last = sync(now).filter(|_| earlier.is_none_or(|earlier| sync(earlier).is_some()));
    let last = last.map(|took| format!("the last sync of its Raft log took {}", span(took)));
    // The syncs of a paused process seem slow, too.
    if let Some(fact) = measured.slow_syncs().or(last).filter(|_| !is_paused) {
        let finding =
            Finding::new(Severity::Warning, Problem::SLOW_DISK, format!("the disk of {name} is slow")).on_server(name);
        found.push(finding.because([fact]).run(LATENCY_REPORT));
    }
}

/// Runs after [`slowness`], whose findings are the usual cause.
fn commits(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    for name in now.servers.iter().map(|server| &server.info.name) {
        if let Some(fact) = Measured::of(name, now, earlier).slow_commits() {
            let finding =
                Finding::new(Severity::Warning, Problem::SLOW_COMMITS, format!("the commits of {name} are slow"))
                    .on_server(name);
            found.push(finding.because([fact]).run(LATENCY_REPORT));
        }
    }
}

fn clocks(now: &Observation, found: &mut Vec<Finding>) {
    let mut offsets: Vec<_> = now.servers.iter().filter_map(|server| server.clock_offset.clone()).collect();
    // This machine decides a tie.
    if offsets.len().is_multiple_of(2) {
        offsets.push(0..=0);
    }
    offsets.sort_by_key(|offset| *offset.end());
    let Some(usual) = offsets.get(offsets.len() / 2) else { return };
    for server in &now.servers {
        let Some(own) = &server.clock_offset else { continue };
        let ahead = own.start().saturating_sub(*usual.end());
        let behind = usual.start().saturating_sub(*own.end());
        let distance = Duration::from_nanos(u64::try_from(ahead.max(behind)).unwrap_or(0));
        if distance > CLOCK_WARNING {
            let severity = if distance > CLOCK_CRITICAL { Severity::Critical } else { Severity::Warning };
            let direction = if ahead > behind { "ahead of" } else { "behind" };
            let summary = format!("the clock of {} is {} {direction} the others", server.info.name, span(distance));
            found.push(Finding::new(severity, Problem::WRONG_CLOCK, summary).on_server(&server.info.name));
        }
    }
}

/// Returns a line for each value with its servers, unless all have the same.
fn differences<'a>(values: impl Iterator<Item = (String, &'a str)>) -> Vec<String> {
    let mut servers: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for (value, server) in values {
        servers.entry(value).or_default().push(server);
    }
    let differ = servers.len() > 1;
    servers.into_iter().filter(|_| differ).map(|(value, names)| format!("{value} on {}", listed(names))).collect()
}

fn builds(now: &Observation, found: &mut Vec<Finding>) {
    let build = |varz: &Varz| match (&varz.implementation, varz.identity.git_commit.as_str()) {
        (program, _) if program.implementation.is_empty() => format!("nats-server {}", varz.identity.version),
        (program, commit) => {
            let commit = commit.get(..8).unwrap_or(commit);
            format!("{} {} {commit}", program.implementation, program.implementation_version).trim_end().to_owned()
        }
    };
    let builds = now.servers.iter().filter_map(|it| Some((build(it.varz.as_ref()?), it.info.name.as_str())));
    let mut facts = differences(builds);
    // Builds from source have the same version, and no commit.
    for levels in now.survey.meta_groups().iter().filter_map(|meta| meta.levels.as_ref()) {
        facts.extend(differences(
            levels.servers.iter().map(|(name, it)| (format!("format levels up to {it}"), name.as_str())),
        ));
    }
    if !facts.is_empty() {
        let finding =
            Finding::new(Severity::Warning, Problem::MIXED_BUILDS, "the servers run different builds".to_owned());
        found.push(finding.because(facts).run(["server", "ls"]));
    }
}

/// Returns the value of a setting, if the server has it.
type Setting = fn(&Varz) -> Option<String>;

/// Settings that make a client's experience depend on the server that it reaches. Limits whose default depends on the
/// machine are not among them.
const SETTINGS: [(&str, Setting); 12] = [
    ("max_payload", |varz| Some(varz.limits.payload_bytes_max.to_string())),
    ("max_pending", |varz| Some(varz.limits.pending_bytes_max.to_string())),
    ("max_control_line", |varz| Some(varz.limits.control_line_bytes_max.to_string())),
    ("max_connections", |varz| Some(varz.limits.max_connections.to_string())),
    ("max_subscriptions", |varz| Some(varz.limits.max_subscriptions.to_string())),
    ("write_deadline", |varz| Some(plain_duration(varz.process.write_deadline))),
    ("authentication", |varz| Some(if varz.listener.auth_required { "required" } else { "not required" }.to_owned())),
    ("tls", |varz| Some(if varz.listener.tls_required { "required" } else { "not required" }.to_owned())),
    ("system_account", |varz| Some(format!("{:?}", varz.configuration.system_account))),
    ("jetstream.domain", |varz| Some(format!("{:?}", varz.jetstream.config.as_ref()?.domain))),
    ("jetstream.unique_tag", |varz| Some(format!("{:?}", varz.jetstream.config.as_ref()?.unique_tag))),
    ("jetstream.sync_interval", |varz| {
        let config = varz.jetstream.config.as_ref()?;
        Some(if config.sync_always { "always".to_owned() } else { plain_duration(config.sync_interval) })
    }),
];

fn settings(cluster: &str, servers: &[&ServerReports], found: &mut Vec<Finding>) {
    for (setting, value) in SETTINGS {
        let facts =
            differences(servers.iter().filter_map(|it| Some((value(it.varz.as_ref()?)?, it.info.name.as_str()))));
        if !facts.is_empty() {
            let summary = format!("the configurations in cluster {cluster} differ in {setting}");
            let finding = Finding::new(Severity::Warning, Problem::DIFFERENT_SETTINGS, summary).because(facts);
            found.push(finding.run(["server", "config", "reload", "--all"]));
        }
    }
}

/// Compares users, their permissions, and what accounts share. Servers report nothing about passwords.
fn access(cluster: &str, servers: &[&ServerReports], found: &mut Vec<Finding>) {
    let reported: Vec<_> =
        servers.iter().filter_map(|it| Some((&it.inventory.as_ref()?.access, it.info.name.as_str()))).collect();
    let items: BTreeSet<&String> = reported.iter().flat_map(|(access, _)| access.keys()).collect();
    let mut differing = Vec::new();
    let mut facts = Vec::new();
    for item in items {
        let value = |access: &BTreeMap<String, String>| access.get(item).map_or("missing", String::as_str).to_owned();
        let lines = differences(reported.iter().map(|(access, server)| (value(access), *server)));
        if !lines.is_empty() {
            differing.push(one_line(item));
            facts.extend(lines.iter().map(|line| one_line(&format!("{item}: {line}"))));
        }
    }
    if !differing.is_empty() {
        let summary = format!("the users or permissions in cluster {cluster} differ: {}", listed(differing));
        let finding = Finding::new(Severity::Warning, Problem::DIFFERENT_USERS, summary).because(facts);
        found.push(finding.run(["server", "config", "reload", "--all"]));
    }
}

fn health(now: &Observation, server: &ServerReports, before: Option<&ServerReports>, found: &mut Vec<Finding>) {
    let name = &server.info.name;
    let Some(health) = &server.health else { return };
    fn asset(finding: &HealthFinding) -> [&str; 3] {
        [&finding.account, &finding.stream, &finding.consumer]
    }
    let rules: BTreeSet<Rule> = found.iter().map(|finding| finding.rule).collect();
    // The rules about groups read the same conditions, and know the lag and the missing servers, too.
    let is_judged = |stream: &&PlacedStream| {
        stream.leader.is_empty() || stream.replica(name).is_some_and(|replica| !replica.condition.is_empty())
    };
    let judged: BTreeSet<[&str; 2]> =
        now.placed.iter().filter(is_judged).map(|it| [it.account.as_str(), it.name.as_str()]).collect();
    let is_new = |it: &&HealthFinding| {
        let is_judged = it.error.contains(HealthFinding::NOT_CURRENT)
            && judged.contains(&[it.account.as_str(), it.stream.as_str()]);
        !is_judged && !EXPLAINED.iter().any(|(part, rule)| rules.contains(rule) && it.error.contains(part))
    };
    let failed_before: Option<BTreeSet<_>> =
        before.and_then(|before| before.health.as_ref()).map(|before| before.errors.iter().map(asset).collect());
    let lasts = |it: &&HealthFinding| failed_before.as_ref().is_none_or(|before| before.contains(&asset(it)));
    let mut errors: Vec<String> = health.errors.iter().filter(is_new).filter(lasts).map(ToString::to_string).collect();
    if health.errors.is_empty() && has_failed(health) {
        errors.push(if health.error.is_empty() { &health.status } else { &health.error }.clone());
    }
    let (apart, warnings): (Vec<String>, Vec<String>) = health
        .warnings
        .iter()
        .filter(is_new)
        .map(ToString::to_string)
        .partition(|it| it.contains(HealthFinding::MOVE_STATE));
    if !apart.is_empty() {
        found.push(state_outside_volume(server));
    }
    for (severity, what, facts) in
        [(Severity::Critical, "is unhealthy", errors), (Severity::Warning, "warns", warnings)]
    {
        if let Some((first, others)) = facts.split_first() {
            let finding =
                Finding::new(severity, Problem::UNHEALTHY, format!("server {name} {what}: {first}")).on_server(name);
            found.push(finding.because(others.to_vec()).run(["server", "report", "health"]));
        }
    }
}

fn state_outside_volume(server: &ServerReports) -> Finding {
    let name = &server.info.name;
    let summary =
        format!("server {name} keeps its Raft log and the positions of consumers outside the volume of its streams");
    Finding::new(Severity::Warning, Problem::STATE_OUTSIDE_VOLUME, summary).on_server(name)
}

fn unread(now: &Observation, found: &mut Vec<Finding>) {
    let warning = |summary: String| Finding::new(Severity::Warning, Problem::UNREAD, summary);
    for server in now.servers.iter().filter(|server| !server.unread.is_empty()) {
        let finding =
            warning(format!("server {} was not checked completely", server.info.name)).on_server(&server.info.name);
        let facts = server.unread.iter().map(|what| format!("not read: {what}"));
        found.push(finding.because(facts));
    }
    found.extend(now.unread.iter().map(|what| warning(format!("not checked: {what}"))));
}
