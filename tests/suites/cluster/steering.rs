//! The requests that move leaders and replicas, and their advisories.

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, retry};

use crate::cluster::application::move_leader;
use crate::cluster::requests::{ask, error_code, store, subscribe_everywhere};

/// Waits for an advisory, given by its subject after `$JS.EVENT.ADVISORY.`, that `is_wanted` accepts.
fn advisory(client: &mut Client, subject: &str, is_wanted: impl Fn(&Value) -> bool) -> Value {
    let subject = format!("$JS.EVENT.ADVISORY.{subject}");
    client.wait_for(&subject, |message| message.subject == subject && is_wanted(&message.json())).unwrap().json()
}

/// Repeats a step-down until the server at `index` leads. A transfer that takes too long is abandoned.
fn step_down(client: &mut Client, request: &str, placement: &Value, leader: impl Fn() -> usize, index: usize) {
    retry(request, || {
        let response = client.api(request, &json!({"placement": placement}))?;
        Ok((leader() == index).then_some(()).ok_or_else(|| response.to_string())?)
    })
    .unwrap();
}

#[test]
fn leaders_step_down_to_the_server_that_the_placement_names() {
    let tags = |index| format!("server_tags: [n{index}]");
    let launch =
        (0..3).fold(Cluster::launch(Implementation::NatsRs, 3), |launch, index| launch.config_of(index, tags(index)));
    let mut cluster = launch.start().unwrap();
    let (mut client, mut system) = (cluster.client(0).unwrap(), cluster.client_as(0, "sys").unwrap());
    subscribe_everywhere(&cluster, &mut client, "", "$JS.EVENT.ADVISORY.*.*.>");
    subscribe_everywhere(&cluster, &mut system, "sys", "$JS.EVENT.ADVISORY.*.>");
    let first = cluster.create_stream(&json!({"name": "S", "num_replicas": 3})).unwrap();
    cluster.api("CONSUMER.CREATE.S.C", &json!({"stream_name": "S", "config": {"durable_name": "C"}})).unwrap();
    advisory(&mut client, "STREAM.CREATED.S", |_| true);

    let stream_leader = || cluster.stream_leader("S").unwrap();
    let [second, third] = [(first + 1) % 3, (first + 2) % 3];
    let named = |index| json!({"preferred": Cluster::name(index)});
    step_down(&mut client, "STREAM.LEADER.STEPDOWN.S", &named(second), stream_leader, second);
    let elected = advisory(&mut client, "STREAM.LEADER_ELECTED.S", |it| it["leader"] == Cluster::name(second));
    assert_eq!((elected["replicas"].as_array().map(Vec::len), &elected["account"]), (Some(3), &Value::Null));
    advisory(&mut system, "STREAM.LEADER_ELECTED.S", |it| {
        it["leader"] == Cluster::name(second) && it["account"] == "APP"
    });
    step_down(
        &mut client,
        "CONSUMER.LEADER.STEPDOWN.S.C",
        &json!({"tags": [format!("n{third}")]}),
        stream_leader,
        third,
    );
    advisory(&mut client, "CONSUMER.LEADER_ELECTED.S.C", |it| it["leader"] == Cluster::name(third));
    let refused = ask(&mut client, "STREAM.LEADER.STEPDOWN.S", &json!({"placement": {"tags": ["none"]}}));
    assert_eq!(refused["error"]["description"], "no replacement peer connected");

    let next = (cluster.meta_leader().unwrap() + 1) % 3;
    step_down(&mut system, "META.LEADER.STEPDOWN", &named(next), || cluster.meta_leader().unwrap(), next);
    advisory(&mut system, "DOMAIN.LEADER_ELECTED", |it| it["leader"] == Cluster::name(next) && it["cluster"] == "C");

    step_down(&mut client, "STREAM.LEADER.STEPDOWN.S", &named(0), stream_leader, 0);
    let created = client.take_unread().unwrap().into_iter().filter(|it| it.subject.contains("STREAM.CREATED"));
    assert_eq!(created.count(), 0, "a second advisory of the creation");
    cluster.kill(1).unwrap();
    cluster.kill(2).unwrap();
    advisory(&mut client, "STREAM.QUORUM_LOST.S", |_| true);
    advisory(&mut system, "CONSUMER.QUORUM_LOST.S.C", |it| it["account"] == "APP");
}

#[test]
fn the_last_replica_announces_a_quorum_that_was_lost_with_the_leader() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let leader = cluster.create_stream(&json!({"name": "S", "num_replicas": 3})).unwrap();
    let last = (leader + 1) % 3;
    let mut client = cluster.client(last).unwrap();
    client.subscribe("$JS.EVENT.ADVISORY.STREAM.QUORUM_LOST.S").unwrap();
    // In this order, the last server gets no vote.
    [(leader + 2) % 3, leader].into_iter().for_each(|server| cluster.kill(server).unwrap());
    advisory(&mut client, "STREAM.QUORUM_LOST.S", |_| true);
}

#[test]
fn a_leader_that_was_paused_announces_no_lost_quorum() {
    let (launch, tags) = (Cluster::launch(Implementation::NatsRs, 3), "server_tags: [pair]");
    let mut cluster = launch.config_of(0, tags).config_of(1, tags).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "num_replicas": 3})).unwrap();
    move_leader(&cluster, "S", 0);
    let (mut client, mut other) = (cluster.client(0).unwrap(), cluster.client(1).unwrap());
    let sid = client.subscribe("$JS.EVENT.ADVISORY.STREAM.QUORUM_LOST.*").unwrap();
    subscribe_everywhere(&cluster, &mut other, "", "$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED.S");
    cluster.pause(0).unwrap();
    advisory(&mut other, "STREAM.LEADER_ELECTED.S", |it| it["leader"] != Cluster::name(0));
    cluster.resume(0).unwrap();
    cluster.wait_current("S").unwrap();
    cluster.wait_ready().unwrap();

    // A real loss is announced after all that the pause has caused.
    cluster.create_stream(&json!({"name": "PAIR", "num_replicas": 2, "placement": {"tags": ["pair"]}})).unwrap();
    cluster.kill(1).unwrap();
    assert_eq!(client.next(&sid).unwrap().json()["stream"], "PAIR");
}

#[test]
fn replicas_move_by_the_requests_of_nats_server() {
    let cluster = Cluster::launch(Implementation::NatsRs, 4).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3})).unwrap();
    let members = |cluster: &Cluster| Cluster::members(&cluster.wait_current("S").unwrap());
    let (mut client, mut system) = (cluster.client(0).unwrap(), cluster.client_as(0, "sys").unwrap());
    let mut stored = 0;
    for request in ["STREAM.PEER.REMOVE.S", "STREAM.PEER.EVACUATE.S", "ACCOUNT.STREAM.MOVE.APP.S", "SERVER.EVACUATE"] {
        stored = store(&mut client, "s", request);
        let leaving = cluster.stream_leader("S").unwrap();
        let body = json!({ if request.contains("MOVE.APP") { "server" } else { "peer" }: Cluster::name(leaving) });
        let requester = if request.starts_with("STREAM.") { &mut client } else { &mut system };
        // The request fails while the spare server counts as gone, and when it is repeated after it has succeeded.
        let is_accepted = || {
            let response = requester.api(request, &body)?;
            let is_repeated = matches!(error_code(&response), Some(10040 | 10226));
            Ok((response["error"].is_null() || is_repeated).then_some(()).ok_or_else(|| response.to_string())?)
        };
        retry(request, is_accepted).unwrap();
        let has_left = || {
            let info = cluster.wait_current("S")?;
            let is_over = !Cluster::members(&info).contains(&leaving) && info["cluster"]["desired"].is_null();
            Ok(is_over.then_some(()).ok_or_else(|| info["cluster"].to_string())?)
        };
        retry("the end of the move", has_left).unwrap();
    }
    let spare = (0..4).find(|index| !members(&cluster).contains(index)).unwrap();
    let refused = ask(&mut client, "STREAM.PEER.REMOVE.S", &json!({"peer": Cluster::name(spare)}));
    assert_eq!(error_code(&refused), Some(10040));
    assert_eq!(error_code(&ask(&mut client, "STREAM.CANCEL_MOVE.S", &Value::Null)), Some(10129));
    assert_eq!(error_code(&ask(&mut client, "CONSUMER.PEER.REMOVE.S.C", &json!({"peer": "N1"}))), Some(10036));

    let mut system = cluster.client_as((spare + 1) % 4, "sys").unwrap();
    subscribe_everywhere(&cluster, &mut system, "sys", "$JS.EVENT.ADVISORY.SERVER.>");
    ask(&mut system, "SERVER.REMOVE", &json!({"peer": Cluster::name(spare)}));
    advisory(&mut system, "SERVER.REMOVED", |it| it["server"] == Cluster::name(spare));
    let is_reported = || {
        let (health, readiness) = (cluster.monitor(spare, "/healthz")?, cluster.monitor(spare, "/readyz")?);
        let is_off = health["error"] == "JetStream not enabled (10076)" && readiness["status"] != "ok";
        Ok(is_off.then_some(()).ok_or_else(|| format!("{health} {readiness}"))?)
    };
    retry("the health of the removed server", is_reported).unwrap();
    // Its clients now reach JetStream on the other servers.
    let mut client = cluster.client(spare).unwrap();
    client.set_patience(std::time::Duration::from_secs(3));
    let info = retry("stream info", || {
        Ok(client.api("STREAM.INFO.S", &Value::Null)?["state"]["messages"].as_u64().ok_or("none")?)
    });
    assert_eq!(info.unwrap(), stored);
}

#[test]
fn step_downs_reach_every_replica_in_turn() {
    let cluster = Cluster::launch(Implementation::NatsRs, 5).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "num_replicas": 5})).unwrap();
    let mut leaders = std::collections::BTreeSet::new();
    retry("five leaders", || {
        cluster.wait_current("S")?;
        leaders.insert(cluster.stream_leader("S")?);
        cluster.api("STREAM.LEADER.STEPDOWN.S", &Value::Null)?;
        Ok((leaders.len() == 5).then_some(()).ok_or_else(|| format!("{leaders:?}"))?)
    })
    .unwrap();
}
