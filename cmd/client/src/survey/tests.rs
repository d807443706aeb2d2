//! The rules by which views are joined, on reports in nats-server's form.

use std::time::Duration;

use monitor_api::ServerInfo;
use serde_json::{Value, json};

use super::{PeerState, Survey};
use crate::system::ServerAnswer;

fn server(name: &str) -> ServerInfo {
    ServerInfo { name: name.to_owned(), ..ServerInfo::default() }
}

fn survey(reports: &[(&str, Value)]) -> Survey {
    let answer = |(name, jsz): &(&str, Value)| ServerAnswer {
        server: server(name),
        rtt: Duration::ZERO,
        report: Ok(serde_json::from_str(&jsz.to_string()).expect("a report")),
    };
    Survey::new(reports.iter().map(answer).collect())
}

fn peer(name: &str, is_current: bool) -> Value {
    json!({"name": name, "peer": name.to_uppercase(), "current": is_current, "active": 5})
}

fn meta(leader: &str, replicas: &[Value]) -> Value {
    json!({"meta_cluster": {"leader": leader, "peer": leader.to_uppercase(), "replicas": replicas}})
}

fn with_stream(leader: &str, replicas: &[Value], messages: u64) -> Value {
    let state = json!({"messages": messages, "first_seq": 1, "last_seq": 9});
    let stream = json!({"name": "S", "cluster": {"leader": leader, "replicas": replicas}, "state": state});
    json!({"meta_cluster": {}, "account_details": [{"id": "A", "stream_detail": [stream]}]})
}

#[test]
fn the_leader_judges_followers_and_a_silent_server_is_offline() {
    let led = meta("a", &[peer("b", true), peer("c", true)]);
    let groups = survey(&[("b", meta("a", &[peer("a", true), peer("c", false)])), ("a", led)]).meta_groups();
    let states: Vec<_> = groups[0].peers.iter().map(|peer| (peer.peer.as_str(), peer.state)).collect();
    assert_eq!(states, [("A", PeerState::Leader), ("B", PeerState::Current), ("C", PeerState::Offline)]);
}

#[test]
fn a_leader_that_only_others_name_is_none() {
    let unnamed = json!({"name": "Server name unknown at this time (peerID: C)", "peer": "C"});
    let groups = survey(&[("b", meta("a", &[peer("a", true), unnamed]))]).meta_groups();
    assert_eq!(
        (groups[0].leader.as_str(), groups[0].names(true), groups[0].names(false)),
        ("", vec!["C", "a"], vec!["b"])
    );
}

#[test]
fn a_stream_without_a_responding_server_is_known_from_its_assignment() {
    let mut report = meta("a", &[]);
    report["assignments"] = json!([{"account": "A", "name": "S", "replicas": 1, "servers": ["b"]}]);
    let streams = survey(&[("a", report)]).streams();
    assert_eq!((streams[0].leader.as_str(), streams[0].replicas[0].state), ("", PeerState::Offline));
}

#[test]
fn only_replicas_that_stay_different_have_diverged() {
    let stream = |messages| {
        let (leader, follower) = (with_stream("a", &[peer("b", true)], 9), with_stream("a", &[], messages));
        survey(&[("a", leader), ("b", follower)]).streams().remove(0)
    };
    assert_eq!(stream(8).diverged(&stream(8)), ["b"]);
    assert!(stream(8).diverged(&stream(7)).is_empty() && stream(9).diverged(&stream(9)).is_empty());
}

#[test]
fn the_leader_of_the_newest_term_describes_a_raft_group() {
    let view = |name: &str, term: u64, peers: Value| {
        let group = json!({"id": name.to_uppercase(), "state": "LEADER", "term": term, "committed": 9, "peers": peers});
        (server(name), serde_json::from_str(&json!({"SYS": {"_meta_": group}}).to_string()).expect("a report"))
    };
    let behind =
        json!({"A": {"name": "a", "known": true, "last_replicated_index": 4}, "C": {"name": "c", "known": true}});
    let reports = [view("a", 1, json!({})), view("b", 2, behind)];
    let groups = survey(&[("a", json!({})), ("b", json!({}))]).groups(&reports, true);
    assert_eq!((groups[0].marked_members().as_str(), groups[0].term), ("a!, b*, c!", 2));
    assert_eq!((groups[0].members[0].lag, groups[0].members[2].state), (5, PeerState::Offline));
}
