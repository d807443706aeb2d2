//! Rules about Raft groups: offline members, leaders, and replicas that lag or differ.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::{Finding, Observation, Problem, Scope, Severity};
use crate::health::{LAG_ENTRIES_MAX, Member, MemberTrouble};
use crate::quantity::{bytes, count, counted, listed, span};
use crate::shell::Command;
use crate::survey::{LedStream, MetaGroup, PeerState, PlacedStream, StreamReplica, member_name};

pub(super) fn find(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    offline_servers(now, earlier, found);
    meta_leaders(now, earlier, found);
    for meta in &now.metas {
        meta_members(meta, now, earlier, found);
    }
    leaderless_streams(now, earlier, found);
    leaderless_by_own_view(now, earlier, found);
    replicas(now, earlier, found);
    followers_of_account(now, earlier, found);
    placements(now, earlier, found);
}

/// Returns the servers that others report as offline, each with those others.
fn reported_offline(now: &Observation) -> BTreeMap<&str, Vec<&str>> {
    let mut reported: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (server, jsz) in now.survey.servers() {
        for peer in jsz.meta_cluster.iter().flat_map(|meta| &meta.replicas).filter(|peer| peer.offline) {
            let mut members = now.metas.iter().flat_map(|meta| &meta.peers);
            let known = members.find(|member| !peer.peer.is_empty() && member.peer == peer.peer);
            let name = known.map_or_else(|| member_name(&peer.name, &peer.peer), |member| &member.name);
            reported.entry(name).or_default().push(&server.name);
        }
    }
    reported
}

fn offline_servers(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    let reported = reported_offline(now);
    let reported_before = earlier.map(reported_offline);
    let mut routed: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for server in &now.servers {
        for route in server.topology.iter().flat_map(|it| &it.routes).filter(|route| !route.name.is_empty()) {
            routed.entry(&route.name).or_default().insert(&server.info.name);
        }
    }
    let mut names: BTreeSet<&str> = now.metas.iter().flat_map(|meta| meta.names(true)).collect();
    names.retain(|name| !now.unsurveyed.contains(*name));
    names.extend(routed.keys().copied().filter(|name| now.server(name).is_none()));
    let lasts = |name: &&str| {
        now.server(name).is_none() || reported_before.as_ref().is_none_or(|before| before.contains_key(name))
    };
    names.extend(reported.keys().copied().filter(lasts));
    for name in names {
        let (what, advice) = match (now.server(name), routed.get(name)) {
            (Some(server), _) if !server.info.jetstream && now.jsz(name).is_none() => {
                ("runs without JetStream, but belongs to the meta group", "Enable JetStream on it, or remove it.")
            }
            (Some(_), _) => ("responds, but is offline for JetStream", "Read its log, and check its routes."),
            (None, Some(_)) => (
                "does not respond, although its routes are open",
                "Check whether its process is paused, or its machine is overloaded or cut off.",
            ),
            (None, None) => ("is offline", offline_advice(now, name)),
        };
        let streams = now.placed.iter().filter(|stream| stream.replica(name).is_some());
        let streams: Vec<String> = streams.map(|stream| now.title(&stream.account, &stream.name)).collect();
        let replicas = format!("it has replicas of {}: {}", counted(streams.len() as u64, "stream"), listed(&streams));
        let finding = Finding::new(Severity::Critical, Problem::OFFLINE_SERVER, format!("server {name} {what}"))
            .on_server(name)
            .because(reported.get(name).map(|servers| format!("offline according to {}", listed(servers))))
            .because((!streams.is_empty()).then_some(replicas))
            .advise(advice);
        let meta = now.metas.iter().find(|meta| meta.peer(name).is_some());
        let next = if now.metas.is_empty() { ["server", "ls"] } else { ["meta", "info"] };
        found.push(finding.run(next).in_domain(now, meta.map_or("", |meta| meta.domain.as_str())));
    }
}

/// A removal needs a meta leader, and cannot move the replicas of a stream without a quorum. So a rescue comes first.
fn offline_advice(now: &Observation, server: &str) -> &'static str {
    let lacks_quorum =
        |meta: &MetaGroup| meta.leader.is_empty() && (meta.names(false).len() as u64) < meta.quorum_needed;
    let needs_rescue = |stream: &PlacedStream| {
        let offline = stream.replicas.iter().filter(|replica| replica.state == PeerState::Offline).count();
        stream.leader.is_empty() && offline * 2 >= stream.replicas.len() && offline < stream.replicas.len()
    };
    if now.metas.iter().any(|meta| meta.peer(server).is_some() && lacks_quorum(meta)) {
        "Start it. Only if it is lost for good, run 'nats-rs meta rescue', then 'nats-rs stream cluster rescue --all', and remove no server before that."
    } else if now.placed.iter().any(|stream| stream.replica(server).is_some() && needs_rescue(stream)) {
        "Start it. Only if it is lost for good, run 'nats-rs stream cluster rescue --all', and then remove it with 'nats-rs meta peer-remove'."
    } else {
        Problem::OFFLINE_SERVER.advice
    }
}

/// Returns the servers of each domain by the meta leader that they name.
fn followers(now: &Observation) -> BTreeMap<&str, BTreeMap<&str, Vec<&str>>> {
    let mut domains: BTreeMap<&str, BTreeMap<&str, Vec<&str>>> = BTreeMap::new();
    for (server, jsz) in now.survey.servers() {
        if let Some(meta) = &jsz.meta_cluster {
            domains.entry(&jsz.config.domain).or_default().entry(&meta.leader).or_default().push(&server.name);
        }
    }
    domains
}

fn meta_leaders(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    let before = earlier.map(followers);
    for (domain, leaders) in followers(now) {
        let group = if domain.is_empty() { "the meta group".to_owned() } else { format!("the meta group of {domain}") };
        let views = leaders.iter().map(|(leader, servers)| match *leader {
            "" => format!("no leader according to {}", listed(servers)),
            leader => format!("{leader} leads according to {}", listed(servers)),
        });
        let meta = now.metas.iter().find(|meta| meta.domain == domain);
        let is_leader_unread = leaders.keys().any(|leader| now.unsurveyed.contains(*leader));
        let has_none = meta.map_or(leaders.contains_key(""), |meta| meta.leader.is_empty() && !is_leader_unread);
        let is_split = |leaders: &BTreeMap<&str, Vec<&str>>| leaders.len() > 1;
        let was_split = before.as_ref().and_then(|before| before.get(domain)).is_none_or(is_split);
        let critical = |problem, summary: String| Finding::new(Severity::Critical, problem, summary);
        if let Some(meta) = meta.filter(|meta| has_none && !meta.waiting_for.is_empty()) {
            let summary = format!("the cluster is not bootstrapped: it waits for {}", listed(&meta.waiting_for));
            let finding = critical(Problem::NOT_BOOTSTRAPPED, summary);
            found.push(finding.run(["meta", "bootstrap", "--dry-run"]).in_domain(now, domain));
        } else if let Some(meta) = meta.filter(|meta| has_none && (meta.names(false).len() as u64) < meta.quorum_needed)
        {
            let online = meta.names(false).len();
            let needed = meta.quorum_needed;
            let finding = critical(Problem::NO_META_QUORUM, format!("{group} has lost its quorum and has no leader"))
                .because([format!("{online} of {} servers respond, and {needed} are needed", meta.size)])
                .because(["no stream can be created, changed or deleted".to_owned()]);
            found.push(finding.run(["meta", "rescue", "--dry-run"]).in_domain(now, domain));
        } else if has_none {
            found.push(
                critical(Problem::NO_META_LEADER, format!("{group} has no leader"))
                    .because(views)
                    .run(["meta", "info"])
                    .in_domain(now, domain),
            );
        } else if is_split(&leaders) && was_split {
            let finding =
                critical(Problem::DISPUTED_META_LEADER, format!("the servers of {group} disagree about its leader"))
                    .because(views);
            found.push(finding.run(["server", "report", "routes"]));
        }
    }
}

fn meta_members(meta: &MetaGroup, now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    let before = earlier.and_then(|earlier| earlier.metas.iter().find(|it| it.domain == meta.domain));
    for peer in meta.peers.iter().filter(|peer| peer.state.is_behind()) {
        if before.and_then(|before| before.peer(&peer.name)).is_none_or(|before| before.state.is_behind()) {
            let summary = format!("server {} is not current in the meta group", peer.name);
            let finding = Finding::new(Severity::Critical, Problem::LAGGING_META_MEMBER, summary)
                .on_server(&peer.name)
                .because([format!("it is {}, and lacks {} of the entries", peer.state, count(peer.lag))]);
            found.push(finding.run(["meta", "info"]).in_domain(now, &meta.domain));
        }
    }
    if let Some(level) = meta.upgrade_to {
        let summary = format!("all servers support format level {level}, which the cluster does not use yet");
        let finding = Finding::new(Severity::Notice, Problem::UPGRADE, summary);
        found.push(finding.run(["meta", "upgrade", "--dry-run"]).in_domain(now, &meta.domain));
    }
}

/// Returns `stream A > S` for one stream, and `2 streams` for several, with the list of these as evidence.
fn subject(titles: &[String]) -> (String, Option<String>) {
    match titles {
        [title] => (format!("stream {title}"), None),
        titles => (counted(titles.len() as u64, "stream"), Some(listed(titles))),
    }
}

/// Why streams have no leader. It has no servers if enough replicas are online for an election.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct Outage<'a> {
    offline: Vec<&'a str>,
    has_all_replicas: bool,
}

fn leaderless_streams(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    let mut causes: BTreeMap<Outage<'_>, Vec<&PlacedStream>> = BTreeMap::new();
    for stream in now.placed.iter().filter(|stream| stream.leader.is_empty()) {
        if stream.replicas.iter().any(|replica| now.unsurveyed.contains(&replica.server)) {
            continue;
        }
        let offline = stream.replicas.iter().filter(|replica| replica.state == PeerState::Offline);
        let offline: Vec<&str> = offline.map(|replica| replica.server.as_str()).collect();
        if !offline.is_empty() && offline.len() * 2 >= stream.replicas.len() {
            let has_all_replicas = offline.len() == stream.replicas.len();
            causes.entry(Outage { offline, has_all_replicas }).or_default().push(stream);
        } else if earlier.is_none_or(|it| it.placed_stream(stream).is_some_and(|before| before.leader.is_empty())) {
            causes.entry(Outage::default()).or_default().push(stream);
        }
    }
    for (Outage { offline, has_all_replicas }, streams) in causes {
        let Some(first) = streams.first() else { continue };
        let (subject, list) = subject(&streams.iter().map(|it| now.title(&it.account, &it.name)).collect::<Vec<_>>());
        let verb = if streams.len() == 1 { "has" } else { "have" };
        let servers = listed(&offline);
        let rescue = match streams[..] {
            [_] => Command::new(["stream", "cluster", "rescue"])
                .name(&first.name)
                .option("--account", now.account_name(&first.account)),
            _ => Command::new(["stream", "cluster", "rescue", "--all"]),
        };
        let rescue = now.directed(&rescue.to_string(), &first.domain);
        let (what, advice) = if offline.is_empty() {
            let advice = "An election takes a few seconds. If this lasts, read the logs of the replicas.";
            ("no leader".to_owned(), advice.to_owned())
        } else if has_all_replicas {
            (format!("no replica online without {servers}"), format!("Start {servers}."))
        } else {
            let advice = format!("Start {servers}. Only if that is impossible, use: {rescue}");
            (format!("no quorum and no leader without {servers}"), advice)
        };
        let conditions = first.replicas.iter().filter(|replica| offline.is_empty() && !replica.condition.is_empty());
        let finding = Finding::new(Severity::Critical, Problem::NO_LEADER, format!("{subject} {verb} {what}"))
            .of_streams(streams.iter().map(|it| now.names(it)))
            .because(list)
            .because(conditions.map(|it| format!("{} on {}: {}", first.name, it.server, it.condition)));
        found.push(finding.advise(advice).run(["meta", "assignments"]).in_domain(now, &first.domain));
    }
}

/// Covers consumers with groups of their own, and streams of which only one server's view is known.
fn leaderless_by_own_view(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    let has_none = |consumer: &crate::survey::LedConsumer| {
        !consumer.is_led && consumer.info.cluster.as_ref().is_some_and(|cluster| cluster.leader.is_empty())
    };
    let mut streams = Vec::new();
    let mut consumers = Vec::new();
    for stream in now.streams.iter().filter(|stream| stream.is_clustered) {
        let before = earlier.map(|earlier| earlier.stream(stream));
        if stream.leader.is_empty() {
            if now.scope != Scope::AllServers && before.is_none_or(|it| it.is_some_and(|it| it.leader.is_empty())) {
                streams.push((stream.title(), stream, ""));
            }
            continue;
        }
        for name in stream.consumers.iter().filter(|it| has_none(it)).map(|it| &it.info.name) {
            if before.is_none_or(|before| before.and_then(|it| it.consumer(name)).is_some_and(has_none)) {
                consumers.push((format!("{} > {name}", stream.title()), stream, name.as_str()));
            }
        }
    }
    for (noun, all) in [("stream", streams), ("consumer", consumers)] {
        let titles: Vec<&String> = all.iter().map(|(title, ..)| title).collect();
        if !titles.is_empty() {
            let summary = format!("no leader for {}: {}", counted(titles.len() as u64, noun), listed(&titles));
            let finding = Finding::new(Severity::Critical, Problem::NO_LEADER, summary)
                .of_streams(all.iter().map(|(_, it, _)| (it.account_name.as_str(), it.info.config.name.as_str())))
                .of_consumer(if let [(.., only)] = all[..] { only } else { "" });
            let next = if now.scope == Scope::OneAccount { ["stream", "report"] } else { ["raft", "ls"] };
            found.push(finding.run(next));
        }
    }
}

fn trouble(replica: &StreamReplica) -> Option<MemberTrouble<'_>> {
    Member::of_stream(replica).trouble(LAG_ENTRIES_MAX)
}

fn replicas(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    let mut troubled: BTreeMap<(&str, Severity), Vec<(&PlacedStream, String)>> = BTreeMap::new();
    for stream in now.placed.iter().filter(|stream| !stream.leader.is_empty()) {
        let before = earlier.map(|earlier| earlier.placed_stream(stream));
        for replica in &stream.replicas {
            let before = before.map(|before| before.and_then(|it| it.replica(&replica.server)));
            if before.is_some_and(|before| before.and_then(trouble).is_none()) {
                continue;
            }
            let (severity, mut fact) = match trouble(replica) {
                None | Some(MemberTrouble::Offline) => continue,
                Some(MemberTrouble::Lagging) => (Severity::Critical, format!("lacks {} entries", count(replica.lag))),
                Some(MemberTrouble::Recovering(reason)) => (Severity::Warning, reason.to_owned()),
            };
            if let Some((size, nanos)) = replica.lag_bytes.zip(replica.lag_ns).filter(|(size, _)| *size > 0) {
                fact += &format!(" ({}, {})", bytes(size), span(Duration::from_nanos(nanos)));
            }
            let last = |replica: Option<&StreamReplica>| Some(replica?.content?.last_seq);
            if let (Some(own), Some(newest)) = (last(Some(replica)), last(stream.replica(&stream.leader)))
                && own < newest
            {
                fact += &format!(", {} behind {}", counted(newest - own, "message"), stream.leader);
            }
            let fact = format!("{}: {fact}", now.title(&stream.account, &stream.name));
            troubled.entry((&replica.server, severity)).or_default().push((stream, fact));
        }
    }
    for ((server, severity), replicas) in troubled {
        let (streams, facts): (Vec<_>, Vec<_>) = replicas.into_iter().unzip();
        let Some(first) = streams.first() else { continue };
        let what = if severity == Severity::Critical { "lagging" } else { "not current" };
        let verb = if facts.len() == 1 { "is" } else { "are" };
        let summary = format!("{} on {server} {verb} {what}", counted(facts.len() as u64, "replica"));
        let next =
            Command::new(["raft", "info"]).name(&first.name).option("--account", now.account_name(&first.account));
        found.push(
            Finding::new(severity, Problem::LAGGING_REPLICA, summary)
                .on_server(server)
                .of_streams(streams.iter().map(|it| now.names(it)))
                .because(facts)
                .run(next)
                .in_domain(now, &first.domain),
        );
    }
}

/// An account sees no servers, but the leader of each of its streams reports the followers. Only an account has that report.
fn followers_of_account(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    fn troubles(stream: &LedStream) -> impl Iterator<Item = (&str, MemberTrouble<'_>)> {
        let peers = stream.info.cluster.iter().filter(|_| stream.is_led).flat_map(|cluster| &cluster.replicas);
        peers.filter_map(|it| Some((member_name(&it.name, &it.peer), Member::of_peer(it).trouble(LAG_ENTRIES_MAX)?)))
    }
    let mut troubled: BTreeMap<_, Vec<&LedStream>> = BTreeMap::new();
    for stream in &now.streams {
        for trouble in troubles(stream) {
            let was_seen = |before: &LedStream| troubles(before).any(|it| it == trouble);
            if earlier.is_none_or(|earlier| earlier.stream(stream).is_some_and(was_seen)) {
                troubled.entry(trouble).or_default().push(stream);
            }
        }
    }
    for ((server, trouble), streams) in troubled {
        let Some(first) = streams.first() else { continue };
        let (severity, problem, summary) = match trouble {
            MemberTrouble::Offline => {
                (Severity::Critical, Problem::OFFLINE_FOLLOWER, format!("server {server} is offline"))
            }
            MemberTrouble::Lagging => {
                (Severity::Critical, Problem::LAGGING_REPLICA, format!("replicas on {server} are lagging"))
            }
            MemberTrouble::Recovering(_) => {
                (Severity::Warning, Problem::LAGGING_REPLICA, format!("replicas on {server} are not current"))
            }
        };
        let titles = listed(streams.iter().map(|it| it.title()));
        let finding = Finding::new(severity, problem, summary)
            .on_server(server)
            .because([format!("this concerns {}: {titles}", counted(streams.len() as u64, "stream"))]);
        found.push(finding.run(now.stream_info(first)));
    }
}

fn placements(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    for stream in &now.placed {
        let title = || now.title(&stream.account, &stream.name);
        let before = earlier.and_then(|it| it.placed_stream(stream));
        if !stream.desired.is_empty() {
            let summary = format!("stream {} is moving to {}", title(), listed(&stream.desired));
            let finding = Finding::new(Severity::Warning, Problem::MOVING_STREAM, summary)
                .of_streams([now.names(stream)])
                .because(Some(stream.progress.clone()).filter(|progress| !progress.is_empty()));
            found.push(finding.run(["meta", "assignments"]).in_domain(now, &stream.domain));
        } else if stream.lacks_replicas()
            && !stream.leader.is_empty()
            && (earlier.is_none() || before.is_some_and(PlacedStream::lacks_replicas))
        {
            let summary =
                format!("stream {} has {} of {} replicas", title(), stream.replicas.len(), stream.num_replicas);
            found.push(
                Finding::new(Severity::Critical, Problem::MISSING_REPLICA, summary)
                    .of_streams([now.names(stream)])
                    .run(["meta", "assignments"])
                    .in_domain(now, &stream.domain),
            );
        }
        let diverged = before.map(|before| stream.diverged(before)).unwrap_or_default();
        if !diverged.is_empty() {
            let contents = stream.replicas.iter().filter_map(|it| {
                let content = it.content?;
                let messages = counted(content.messages, "message");
                Some(format!("{}: {messages}, sequences {} to {}", it.server, content.first_seq, content.last_seq))
            });
            let summary = format!("stream {} differs from its leader on {}", title(), listed(diverged));
            let finding = Finding::new(Severity::Critical, Problem::DIVERGED, summary)
                .of_streams([now.names(stream)])
                .because(contents);
            found.push(
                finding
                    .run(
                        Command::new(["raft", "info"])
                            .name(&stream.name)
                            .option("--account", now.account_name(&stream.account)),
                    )
                    .in_domain(now, &stream.domain),
            );
        }
    }
    let mut by_domain: BTreeMap<&str, BTreeSet<(&str, &str)>> = BTreeMap::new();
    for (_, jsz) in now.survey.servers() {
        for (account, name) in &jsz.recently_deleted {
            by_domain.entry(&jsz.config.domain).or_default().insert((now.account_name(account), name));
        }
    }
    for (domain, deleted) in by_domain {
        let titles = deleted.iter().map(|(account, stream)| format!("{account} > {stream}"));
        let summary = format!("deleted within the last hour: stream {}", listed(titles));
        let is_own = now.scope == Scope::OneServer && deleted.iter().all(|(account, _)| *account == "$G");
        let next = if is_own {
            Command::new(["stream", "undelete"])
        } else {
            Command::new(["server", "orphans", "ls", "--deleted"])
        };
        found.push(
            Finding::new(Severity::Notice, Problem::DELETED_STREAM, summary)
                .of_streams(deleted)
                .run(next)
                .in_domain(now, domain),
        );
    }
    for (server, jsz) in now.survey.servers().iter().filter(|(_, jsz)| !jsz.orphans.is_empty()) {
        let summary = format!("server {} has {}", server.name, counted(jsz.orphans.len() as u64, "orphan"));
        let facts = jsz.orphans.iter().map(|it| format!("{}: {}", now.title(&it.account, &it.name), it.reason));
        let finding = Finding::new(Severity::Warning, Problem::ORPHANS, summary)
            .on_server(&server.name)
            .of_streams(jsz.orphans.iter().map(|it| (now.account_name(&it.account), it.name.as_str())))
            .because(facts);
        found.push(finding.run(["server", "orphans", "diff"]).in_domain(now, &jsz.config.domain));
    }
}
