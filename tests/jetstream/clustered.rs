//! Conversations with a cluster of three of our servers and with one of three nats-servers.

use std::{env, thread};

use support::{Cluster, Implementation};

use crate::player::Player;
use crate::script::Conversation;
use crate::{CONFIG, allowed, conversations, normal, said};

/// A cluster of nats-servers on a busy machine responds with stale data now and then.
const ATTEMPTS_MAX: usize = 4;

/// Three servers with the accounts and limits of the single one.
pub(crate) fn start(implementation: Implementation) -> Cluster {
    let (before, accounts) = CONFIG.split_once("accounts {").expect("the configuration has accounts");
    let jetstream = before.split_once("domain:").and_then(|(_, rest)| rest.trim_end().strip_suffix('}'));
    let launch = Cluster::launch(implementation, 3).accounts(format!("accounts {{{accounts}"));
    launch.jetstream(format!("domain:{}", jetstream.expect("and a domain"))).start().expect("the cluster starts")
}

fn play(cluster: &Cluster, conversation: &Conversation, is_patient: bool) -> Vec<String> {
    let server = cluster.server(cluster.other_than(cluster.meta_leader().expect("there is a meta leader")));
    said(Player::new(server).and_then(|player| player.patient(is_patient).play(conversation)))
}

/// `JETSTREAM_CLUSTERED=corpus` plays the conversations of single servers instead.
#[test]
fn a_cluster_responds_as_one_of_nats_servers_does() {
    let corpus = env::var("JETSTREAM_CLUSTERED").ok();
    let allowed = allowed();
    let sides = [Implementation::NatsRs, Implementation::NatsServer];
    let clusters = thread::scope(|scope| {
        sides.map(|side| scope.spawn(move || start(side))).map(|started| started.join().expect("the cluster starts"))
    });
    let (mut wrong, mut compared) = (Vec::new(), 0);
    for conversation in conversations(&format!("jetstream/{}", corpus.as_deref().unwrap_or("clustered"))) {
        let mut found = Vec::new();
        for _ in 0..if corpus.is_some() { 1 } else { ATTEMPTS_MAX } {
            let [ours, go] = thread::scope(|scope| {
                let sides = clusters.each_ref().map(|side| scope.spawn(|| play(side, &conversation, corpus.is_none())));
                sides.map(|side| side.join().expect("a conversation is played to its end"))
            });
            (found, compared) = (normal::differences(&ours, &go, &allowed), compared + go.len());
            if found.is_empty() || allowed.contains(&conversation.name) {
                break;
            }
        }
        if !found.is_empty() && !allowed.contains(&conversation.name) {
            wrong.push(format!("{}\n  {}", conversation.name, found.join("\n  ")));
        }
    }
    println!("{compared} responses compared");
    assert!(wrong.is_empty(), "{} conversations differ\n{}", wrong.len(), wrong.join("\n"));
}
