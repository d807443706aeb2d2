//! Conversations with JetStream: the same requests to our server and to Go's, the answers compared field by field.
//!
//! The conversations stand in `corpus/`, see [`script`]. Each begins with accounts that hold nothing. What is meant to differ
//! stands in `docs/reference/differences-reference.md`: `jetstream.<file>/<title>` for a conversation, which must differ then,
//! and `jetstream.<field>` for a field that is left out.

mod backups;
mod clustered;
mod failing_files;
mod limits;
mod mirrors;
mod monitoring;
mod normal;
mod order;
mod player;
mod replicated;
mod script;
mod settings;
mod twins;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{fs, thread};

use player::Player;
use script::{Conversation, parse};
use support::{Implementation, Launch, Server, tested_servers};

/// Both servers run with this.
const CONFIG: &str = r#"
server_name: js
http: "127.0.0.1:@HTTP_PORT@"
jetstream {
  store_dir: "@DIR@/store", domain: hub, max_mem: 64M, max_file: 256M
  limits {
    max_request_batch: 250, duplicate_window: "5m"
    batch { max_inflight_per_stream: 3, max_inflight_total: 4, max_msgs: 5, timeout: "1500ms" }
  }
}
accounts {
  A {
    jetstream: enabled
    users: [
      {user: a, password: a}
      {user: d, password: d, permissions: {publish: {deny: ["$JS.API.STREAM.DELETE.>", "$JS.API.DIRECT.>", "$KV.>"]}}}
    ]
  }
  L { jetstream { max_mem: 10000, max_file: 20000, max_streams: 2, max_consumers: 2, max_ack_pending: 50, max_bytes_required: true }
      users: [{user: l, password: l}] }
  R { jetstream { max_mem: 1000, max_file: 2000, mem_max_stream_bytes: 500, disk_max_stream_bytes: 1500 }
      users: [{user: r, password: r}] }
  N { users: [{user: n, password: n}] }
  X {
    jetstream: enabled, users: [{user: x, password: x}]
    exports: [{service: "$JS.API.CONSUMER.>"}, {service: "$JS.FC.>"}, {stream: "deliver.i.>"}]
  }
  I {
    jetstream: enabled, users: [{user: i, password: i}]
    imports: [
      {service: {account: X, subject: "$JS.API.CONSUMER.>"}, to: "x.api.CONSUMER.>"}
      {service: {account: X, subject: "$JS.FC.>"}}
      {stream: {account: X, subject: "deliver.i.>"}}
    ]
  }
  $SYS { users: [{user: s, password: s}] }
}
"#;

fn folder(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(name)
}

/// All conversations of a folder, or those whose name contains what `TEST_ONLY` says; the responses of nats-server are then printed.
fn conversations(corpus: &str) -> Vec<Conversation> {
    let mut files: Vec<PathBuf> = fs::read_dir(folder(corpus))
        .expect("the corpus is there")
        .map(|entry| entry.expect("the folder can be read").path())
        .collect();
    files.sort();
    let read = |path: &PathBuf| {
        let text = fs::read_to_string(path).expect("a file of the corpus is text");
        let name = path.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default().to_owned();
        parse(&name, &text).unwrap_or_else(|problem| panic!("{}: {problem}", path.display()))
    };
    files.iter().flat_map(read).filter(|conversation| test_size::is_chosen(&conversation.name)).collect()
}

/// What stands in the first column of the tables of differences.
fn allowed() -> Vec<String> {
    let text = fs::read_to_string(folder("../docs/reference/differences-reference.md"))
        .expect("the list of differences is there");
    let first = |line: &str| {
        line.strip_prefix("| `jetstream.").and_then(|rest| rest.split_once("` |")).map(|(id, _)| id.to_owned())
    };
    text.lines().filter_map(first).collect()
}

fn start(implementation: Implementation) -> Server {
    start_with(implementation, CONFIG)
}

fn start_with(implementation: Implementation, config: &str) -> Server {
    Launch::new(implementation).config(config).start().expect("a server with JetStream starts")
}

fn said(played: support::Result<Vec<String>>) -> Vec<String> {
    played.unwrap_or_else(|error| vec![format!("the conversation broke off: {error}")])
}

/// How often nats-server plays a conversation at most. On a busy machine, it is late or responds with stale data now and then.
const GO_PLAYS_MAX: usize = 4;

/// Plays a conversation on nats-server, and then once on our server. Returns how much was compared, and what is wrong.
///
/// `previous` is the last conversation that these servers have played.
fn compare<'a>(
    [ours, go]: [&Server; 2],
    conversation: &'a Conversation,
    previous: &mut Option<&'a Conversation>,
    allowed: &[String],
) -> (usize, Option<String>) {
    let played = [previous.replace(conversation).unwrap_or(conversation), conversation];
    let play_go = || said(Player::after(go, &played).and_then(|mut player| player.play(conversation)));
    let should_differ = allowed.contains(&conversation.name);
    let mut go = play_go();
    let play = |player: Player<'_>| player.expecting(&go, allowed).differing(should_differ).play(conversation);
    let ours = said(Player::after(ours, &played).and_then(play));
    let mut found = normal::differences(&ours, &go, allowed);
    for _ in 1..GO_PLAYS_MAX {
        if found.is_empty() == should_differ {
            go = play_go();
            found = normal::differences(&ours, &go, allowed);
        }
    }
    if test_size::only().is_some() {
        println!("== {}\n{}", conversation.name, go.join("\n"));
    }
    let what = if should_differ { "should differ".to_owned() } else { found.join("\n  ") };
    let wrong = (found.is_empty() == should_differ).then(|| format!("{}\n  {what}", conversation.name));
    (go.len(), wrong)
}

fn assert_equal(compared: Vec<(usize, Option<String>)>) {
    if compared.is_empty() {
        return support::skip("TEST_ONLY names none of its conversations");
    }
    println!("{} responses compared", compared.iter().map(|(count, _)| count).sum::<usize>());
    let wrong: Vec<String> = compared.into_iter().filter_map(|(_, wrong)| wrong).collect();
    assert!(wrong.is_empty(), "{} conversations differ\n{}", wrong.len(), wrong.join("\n"));
}

/// Pairs of servers that conversations are played on at a time: most of what they do is wait.
const PAIRS: usize = 10;

#[test]
fn answers_are_those_of_nats_server() {
    play_all("suites/jetstream/corpus", CONFIG);
}

#[test]
fn a_lenient_server_answers_as_nats_server_does() {
    play_all("suites/jetstream/lenient", &CONFIG.replace("domain: hub", "domain: hub, strict: off"));
}

#[test]
fn a_server_without_room_answers_as_nats_server_does() {
    let config = CONFIG.replace("max_mem: 64M, max_file: 256M", "max_mem: 30000, max_file: 30000");
    play_all("suites/jetstream/full", &config.replace("limits {", "limits { default_max_consumers: 2"));
}

#[test]
fn the_system_account_is_refused_jetstream_whoever_else_there_is() {
    let system = "$SYS { jetstream: enabled, users: [{user: s, password: s}] }";
    for others in ["", "A { users: [{user: a, password: a}] }", "A { jetstream: enabled }"] {
        let config = format!("jetstream {{ store_dir: \"@DIR@/store\" }}\naccounts {{ {system}\n{others} }}");
        for implementation in tested_servers() {
            let ended = Launch::new(implementation).config(&config).start().err().expect("it must not start");
            assert!(ended.to_string().contains("the system account"), "{others:?}: {ended}");
        }
    }
}

/// Plays the conversations of a folder on both servers, side by side.
fn play_all(corpus: &str, config: &str) {
    let sides = match support::chosen_servers().as_deref() {
        Some("go") => [Implementation::NatsServer; 2],
        _ => [Implementation::NatsRs, Implementation::NatsServer],
    };
    let (allowed, conversations, next) = (allowed(), conversations(corpus), AtomicUsize::new(0));
    let work = || {
        let servers = sides.map(|side| start_with(side, config));
        let mut previous = None;
        let one = || conversations.get(next.fetch_add(1, Ordering::Relaxed));
        std::iter::from_fn(one)
            .map(|conversation| compare(servers.each_ref(), conversation, &mut previous, &allowed))
            .collect::<Vec<_>>()
    };
    let pairs = PAIRS.min(conversations.len());
    assert_equal(thread::scope(|scope| {
        let workers: Vec<_> = (0..pairs).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("no conversation fails")).collect()
    }));
}
