//! Whether servers can stop while every group keeps its quorum.

use jetstream_api::ClusterInfo;
use serde::Serialize;

use super::Observation;
use crate::survey::{PeerState, member_name};

/// Why servers cannot stop now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ObstacleKind {
    /// A report is missing, so groups may be unknown.
    Unread,
    /// A group would lose its quorum, or has lost it.
    Quorum,
    /// A stream or consumer has its only replica there.
    OnlyReplica,
}

/// A group that needs one of the servers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Obstacle {
    pub kind: ObstacleKind,
    /// What is affected, such as `stream APP > ORDERS`.
    pub group: String,
    pub reason: String,
    /// Whether it would be none if its followers had the latest entries, which they often lack for a moment under load.
    #[serde(skip)]
    pub may_pass: bool,
}

/// Returns what would be unavailable without the `stopped` servers. Only members that are current count for a quorum.
pub fn obstacles_to_stopping(now: &Observation, stopped: &[&str]) -> Vec<Obstacle> {
    let unread = |group: String| Obstacle {
        kind: ObstacleKind::Unread,
        group,
        reason: "could not be read".to_owned(),
        may_pass: false,
    };
    let mut found: Vec<_> = now.unsurveyed.iter().map(|server| unread(format!("the groups of {server}"))).collect();
    found.extend(now.unread.iter().cloned().map(unread));
    for meta in &now.metas {
        let mut members: Vec<_> = meta.peers.iter().map(|peer| (peer.name.as_str(), peer.state)).collect();
        // Followers of nats-server do not list the members.
        members.resize(members.len().max(usize::try_from(meta.size).unwrap_or(0).min(1024)), ("", PeerState::Unknown));
        found.extend(judge(|| "the meta group".to_owned(), &members, stopped));
    }
    for stream in &now.placed {
        let members = stream.replicas.iter().map(|replica| {
            let is_troubled = replica.state == PeerState::Current && !replica.condition.is_empty();
            (replica.server.as_str(), if is_troubled { PeerState::Lagging } else { replica.state })
        });
        let title = || format!("stream {}", now.title(&stream.account, &stream.name));
        found.extend(judge(title, &members.collect::<Vec<_>>(), stopped));
    }
    for stream in &now.streams {
        if !stream.is_clustered {
            found.extend(judge(
                || format!("stream {}", stream.title()),
                &[(stream.place.as_str(), PeerState::Leader)],
                stopped,
            ));
        }
        // On nats-server, a consumer has a group of its own, which may be smaller than that of its stream.
        let is_ours = |name: &str| {
            now.server(name).and_then(|it| it.topology.as_ref()).is_some_and(|it| !it.implementation.is_empty())
        };
        if !stream.is_clustered || !stream.is_led || is_ours(&stream.leader) {
            continue;
        }
        for consumer in &stream.consumers {
            let Some(cluster) = &consumer.info.cluster else { continue };
            let title = || format!("consumer {} > {}", stream.title(), consumer.info.name);
            let is_durable = consumer.info.config.as_ref().is_none_or(jetstream_api::ConsumerConfig::is_durable);
            // Clients create an ephemeral consumer again elsewhere.
            found.extend(judge(title, &members(now, cluster, consumer.is_led), stopped).filter(|_| is_durable));
        }
    }
    found.sort();
    found
}

fn members<'a>(now: &Observation, cluster: &'a ClusterInfo, is_led: bool) -> Vec<(&'a str, PeerState)> {
    let followers = cluster.replicas.iter().map(|peer| match member_name(&peer.name, &peer.peer) {
        name if now.server(name).is_none() => (name, PeerState::Offline),
        name => (name, if is_led { PeerState::of(peer) } else { PeerState::Unknown }),
    });
    followers.chain(is_led.then_some((cluster.leader.as_str(), PeerState::Leader))).collect()
}

fn judge(group: impl FnOnce() -> String, members: &[(&str, PeerState)], stopped: &[&str]) -> Option<Obstacle> {
    let (leaving, staying): (Vec<&(&str, PeerState)>, Vec<_>) = members.iter().partition(|it| stopped.contains(&it.0));
    let current = staying.iter().filter(|(_, state)| state.is_current()).count();
    let needed = members.len() / 2 + 1;
    if leaving.is_empty() || current >= needed {
        return None;
    }
    if let [(server, _)] = members {
        let reason = format!("its only replica is on {server}");
        return Some(Obstacle { kind: ObstacleKind::OnlyReplica, group: group(), reason, may_pass: false });
    }
    let mut reason = format!("needs {needed} of {} members, and would have {current}", members.len());
    if !members.iter().any(|(_, state)| *state == PeerState::Leader) {
        reason = "has no leader".to_owned();
    }
    for (server, state) in staying.iter().filter(|(_, state)| !state.is_current() && *state != PeerState::Unknown) {
        reason += &format!("; {server} is {state}");
    }
    let lagging = staying.iter().filter(|(_, state)| *state == PeerState::Lagging).count();
    Some(Obstacle { kind: ObstacleKind::Quorum, group: group(), reason, may_pass: current + lagging >= needed })
}
