//! The conversations once more: streams with three replicas on our cluster respond as those on our single server do.
//!
//! The client is connected to one server, so most of its streams are led by another.

use std::thread;

use serde_json::Value;
use support::{Cluster, Implementation, retry};

use crate::jetstream::player::Player;
use crate::jetstream::script::{Conversation, Step};
use crate::jetstream::{clustered, conversations, normal, said, start};

/// The files whose conversations are about what a stream does. The others are about accounts, names and single servers.
const FILES: [&str; 10] =
    ["batches", "consumers", "deliver", "direct", "messages", "priority", "publishing", "pulls", "pushing", "sourcing"];

/// Fields that name the replicas.
const LEFT_OUT: [&str; 3] = ["alternates", "cluster", "num_replicas"];

/// A cluster accepts a consumer with three replicas, announces a consumer's leader, reserves bytes for each replica, and accepts
/// a repeated creation of an ephemeral consumer.
const OF_SINGLE_SERVERS: [&str; 4] = [
    "consumers/in every form",
    "priority/a pin that is lost",
    "messages/a full account",
    "consumers/an ephemeral consumer is changed",
];

/// Gives every stream of a conversation three replicas.
fn replicate(conversation: &mut Conversation) {
    for step in &mut conversation.steps {
        if let Step::Request(sent) = step
            && ["CREATE", "UPDATE"].iter().any(|verb| sent.subject.starts_with(&format!("$JS.API.STREAM.{verb}.")))
            && !sent.body.contains("num_replicas")
        {
            sent.body = sent.body.replacen("{\"", "{\"num_replicas\":3,\"", 1);
        }
    }
}

/// Followers respond to direct gets, so these wait until all replicas have applied what was acknowledged.
fn play_replicated(cluster: &Cluster, conversation: &Conversation) -> Vec<String> {
    let before = |step: &Step| {
        let (Step::Request(sent) | Step::To(_, sent)) = step else { return Ok(()) };
        if sent.subject.contains("DIRECT.GET") { wait_applied(cluster) } else { Ok(()) }
    };
    said(Player::new(cluster.server(0)).and_then(|mut player| player.play_with(conversation, before)))
}

fn wait_applied(cluster: &Cluster) -> support::Result<()> {
    let counts = |server| -> support::Result<_> {
        let report = cluster.monitor(server, "/jsz")?;
        Ok(["streams", "messages", "bytes"].map(|name| report[name].clone()))
    };
    retry("equal replicas", || {
        let all = [counts(0)?, counts(1)?, counts(2)?];
        if all.iter().all(|it| *it == all[0]) { Ok(()) } else { Err(format!("{all:?}").into()) }
    })
}

/// Leaves out what depends on the number of replicas.
fn without_replicas(responses: Vec<String>) -> Vec<String> {
    let without_replicas = |said: String| {
        let said = said.replace("{\"num_replicas\":3,\"", "{\"");
        let parts = said.split_once(" -> ").and_then(|(request, response)| {
            let start = response.find('{')?;
            Some((request, &response[..start], serde_json::from_str::<Value>(&response[start..]).ok()?))
        });
        let Some((request, head, mut body)) = parts else { return said };
        strip(&mut body);
        if let Some(info) = body.as_object_mut().filter(|_| request.contains(".STREAM.UPDATE.")) {
            // A cluster of nats-servers leaves it out too.
            info.remove("domain");
        }
        for info in body.get_mut("consumers").and_then(Value::as_array_mut).into_iter().flatten() {
            if info["config"]["filter_subject"].is_string() {
                // As with nats-server, only a replicated consumer counts what its filter has skipped.
                info["delivered"]["stream_seq"].take();
            }
        }
        format!("{request} -> {head}{body}")
    };
    responses.into_iter().map(without_replicas).collect()
}

fn strip(value: &mut Value) {
    if let Value::Object(members) = value {
        members.retain(|name, _| !LEFT_OUT.contains(&name.as_str()));
        members.values_mut().for_each(strip);
    } else if let Value::Array(items) = value {
        items.iter_mut().for_each(strip);
    }
}

/// Plays the short direct gets; in a long run, all of [`FILES`].
#[test]
fn replicated_streams_respond_as_single_ones_do() {
    let is_long = test_size::is_long();
    let files = if is_long { &FILES[..] } else { &["direct"] };
    let read = || {
        let mut all = conversations("suites/jetstream/corpus");
        all.retain(|it| files.iter().any(|file| it.name.starts_with(&format!("{file}/"))));
        all.retain(|it| !OF_SINGLE_SERVERS.contains(&it.name.as_str()));
        all.retain(|it| is_long || it.name != "direct/too many");
        all
    };
    let (server, cluster) = (start(Implementation::NatsRs), clustered::start(Implementation::NatsRs));
    let mut wrong = Vec::new();
    for (single, mut replicated) in read().into_iter().zip(read()) {
        replicate(&mut replicated);
        let found = thread::scope(|scope| {
            let alone =
                scope.spawn(|| without_replicas(said(Player::new(&server).and_then(|mut it| it.play(&single)))));
            let three = without_replicas(play_replicated(&cluster, &replicated));
            normal::differences(&three, &alone.join().expect("it is played to its end"), &[])
        });
        wrong.extend((!found.is_empty()).then(|| format!("{}\n  {}", single.name, found.join("\n  "))));
    }
    assert!(wrong.is_empty(), "conversations differ (`go` is our single server)\n{}", wrong.join("\n"));
}
