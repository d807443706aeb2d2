//! The conversations once more: streams with three replicas on our cluster respond as those on our single server do.
//!
//! The client is connected to one server, so most of its streams are led by another.

use std::{env, thread};

use serde_json::Value;
use support::{Cluster, Implementation, Server, retry};

use crate::script::{Conversation, Step};
use crate::{CONFIG, conversations, normal, play, start};

/// The files whose conversations are about what a stream does. The others are about accounts, names and single servers.
const FILES: [&str; 10] =
    ["batches", "consumers", "deliver", "direct", "messages", "priority", "publishing", "pulls", "pushing", "sourcing"];

/// Fields that name the replicas.
const LEFT_OUT: [&str; 3] = ["alternates", "cluster", "num_replicas"];

/// A cluster accepts a consumer with three replicas, announces a consumer's leader, and reserves bytes for each replica.
const OF_SINGLE_SERVERS: [&str; 3] =
    ["consumers/in every form", "priority/a pin that is lost", "messages/a full account"];

fn cluster() -> Cluster {
    let (before, accounts) = CONFIG.split_once("accounts {").expect("the configuration has accounts");
    let jetstream = before.split_once("domain:").and_then(|(_, rest)| rest.trim_end().strip_suffix('}'));
    let launch = Cluster::launch(Implementation::NatsRs, 3).accounts(format!("accounts {{{accounts}"));
    launch.jetstream(format!("domain:{}", jetstream.expect("and a domain"))).start().expect("the cluster starts")
}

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

/// Plays a conversation, and leaves out what depends on the number of replicas.
fn responses(server: &Server, conversation: &Conversation) -> Vec<String> {
    let without_replicas = |said: String| {
        let said = said.replace("{\"num_replicas\":3,\"", "{\"");
        let parts = said.split_once(" -> ").and_then(|(request, response)| {
            let start = response.find('{')?;
            Some((request, &response[..start], serde_json::from_str::<Value>(&response[start..]).ok()?))
        });
        let Some((request, head, mut body)) = parts else { return said };
        strip(&mut body);
        format!("{request} -> {head}{body}")
    };
    play(server, conversation).into_iter().map(without_replicas).collect()
}

fn strip(value: &mut Value) {
    if let Value::Object(members) = value {
        members.retain(|name, _| !LEFT_OUT.contains(&name.as_str()));
        members.values_mut().for_each(strip);
    } else if let Value::Array(items) = value {
        items.iter_mut().for_each(strip);
    }
}

/// Plays the short direct gets; with `JETSTREAM_REPLICATED=1`, all of [`FILES`].
#[test]
fn replicated_streams_respond_as_single_ones_do() {
    let is_long = env::var("JETSTREAM_REPLICATED").is_ok();
    let files = if is_long { &FILES[..] } else { &["direct"] };
    let read = || {
        let mut all = conversations("jetstream/corpus");
        all.retain(|it| files.iter().any(|file| it.name.starts_with(&format!("{file}/"))));
        all.retain(|it| !OF_SINGLE_SERVERS.contains(&it.name.as_str()));
        all.retain(|it| is_long || it.name != "direct/too many");
        all
    };
    let (server, cluster) = (start(Implementation::NatsRs), cluster());
    let mut wrong = Vec::new();
    for (single, mut replicated) in read().into_iter().zip(read()) {
        replicate(&mut replicated);
        // A conversation waits 600 ms for each response, which three servers on a busy machine do not always meet.
        let compared = retry(&single.name, || {
            let found = thread::scope(|scope| {
                let alone = scope.spawn(|| responses(&server, &single));
                let three = responses(cluster.server(0), &replicated);
                normal::differences(&three, &alone.join().expect("it is played to its end"), &[])
            });
            if found.is_empty() { Ok(()) } else { Err(found.join("\n  ").into()) }
        });
        wrong.extend(compared.err().map(|error| error.to_string()));
    }
    assert!(wrong.is_empty(), "conversations differ (`go` is our single server)\n{}", wrong.join("\n"));
}
