//! Refusals that only a disk can bring about: the same harm done to the files of both servers, the numbers compared.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use serde_json::{Value, json};
use support::{Implementation, Launch, Random, Result, Server};

use crate::jetstream::backups::ask;
use crate::jetstream::player::Client;
use crate::jetstream::script::Sent;
use crate::jetstream::{CONFIG, start};

fn files_of(server: &Server, stream: &str) -> PathBuf {
    server.folder().join("store/jetstream/A/streams").join(stream)
}

fn create(client: &mut Client, name: &str) -> Result<()> {
    let answer = ask(client, &format!("STREAM.CREATE.{name}"), &json!({ "name": name, "subjects": [name] }))?;
    assert!(answer["error"].is_null(), "{answer}");
    Ok(())
}

fn add_consumer(client: &mut Client, stream: &str, name: &str, description: &str) -> Result<Value> {
    let config = json!({ "name": name, "durable_name": name, "ack_policy": "explicit", "description": description });
    let request = json!({ "stream_name": stream, "config": config });
    ask(client, &format!("CONSUMER.CREATE.{stream}.{name}"), &request)
}

/// What a server answers while files are missing: a name for each request, and the number of the error.
fn refusals(server: &Server) -> Result<Vec<(&'static str, u64)>> {
    let mut client = Client::connect(server, "a")?;
    let mut refused = Vec::new();
    let mut note = |what, answer: Value| refused.push((what, answer["error"]["err_code"].as_u64().unwrap_or_default()));

    create(&mut client, "LEAF")?;
    let consumers = files_of(server, "LEAF").join("obs");
    let _ = fs::remove_dir_all(&consumers);
    fs::write(&consumers, "").expect("the folder is ours");
    note("a consumer without a place", add_consumer(&mut client, "LEAF", "C", "")?);

    for name in ["PAUSED", "CHANGED", "UPDATED", "PURGED"] {
        create(&mut client, name)?;
        add_consumer(&mut client, name, "C", "")?;
        fs::remove_dir_all(files_of(server, name)).expect("the folder is ours");
    }
    note("a pause", ask(&mut client, "CONSUMER.PAUSE.PAUSED.C", &json!({ "pause_until": "2099-01-01T00:00:00Z" }))?);
    note("a changed consumer", add_consumer(&mut client, "CHANGED", "C", "changed")?);
    let config = json!({ "name": "UPDATED", "subjects": ["UPDATED"], "max_msgs": 5 });
    note("a changed stream", ask(&mut client, "STREAM.UPDATE.UPDATED", &config)?);
    note("a purge", ask(&mut client, "STREAM.PURGE.PURGED", &json!(null))?);
    Ok(refused)
}

#[test]
fn files_that_are_gone_are_told_by_the_same_numbers() {
    let [ours, go] = [Implementation::NatsRs, Implementation::NatsServer].map(|implementation| {
        let server = start(implementation);
        refusals(&server).expect("every request is answered")
    });
    assert_eq!(ours, go);
    assert!(go.iter().all(|(_, number)| *number > 0), "{go:?}");
}

/// nats-server says that such a stream is deleted, and has it again after a restart.
#[test]
fn a_stream_whose_files_cant_be_removed_is_not_called_deleted() {
    let server = start(Implementation::NatsRs);
    let mut client = Client::connect(&server, "a").expect("connected");
    create(&mut client, "S").expect("created");
    let files = files_of(&server, "S");
    fs::remove_dir_all(&files).expect("the folder is ours");
    fs::write(&files, "").expect("the folder is ours");
    let answer = ask(&mut client, "STREAM.DELETE.S", &json!(null)).expect("an answer");
    assert_eq!(answer["error"]["err_code"], 10050, "{answer}");
}

/// Their number follows the memory: 128 MiB are enough for 16. nats-server takes on any number.
#[test]
fn backups_wait_while_too_many_are_under_way_and_all_finish() {
    let server = Launch::new(Implementation::NatsRs)
        .config(CONFIG)
        .environment("GOMEMLIMIT", "128MiB")
        .start()
        .expect("started");
    let mut client = Client::connect(&server, "a").expect("connected");
    create(&mut client, "S").expect("created");
    // More than a piece, however well it is compressed.
    let mut random = Random::new(1);
    let body: String = (0..20_000).map(|_| char::from(b'0' + random.below(64) as u8)).collect();
    let reply = client.ask(&Sent { subject: "S".to_owned(), body, headers: Vec::new() }).expect("connected");
    client.answer(&reply, Duration::from_secs(30)).expect("connected").expect("stored");
    client.connection.subscribe("backup").expect("listening");
    // No piece is acknowledged before all requests are sent, so no backup ends before that.
    let body = json!({ "deliver_subject": "backup", "chunk_size": 1024, "window_size": 1024 }).to_string();
    let request = Sent { subject: "$JS.API.STREAM.SNAPSHOT.S".to_owned(), body, headers: Vec::new() };
    let mut requester = Client::connect(&server, "a").expect("connected");
    ask(&mut client, "STREAM.INFO.S", &json!(null)).expect("the subscription has arrived");
    for _ in 0..40 {
        requester.ask(&request).expect("connected");
    }
    server.wait_for_log("Backups and restores wait: the memory budget allows 16 at a time").expect("it is logged");
    let mut finished = 0;
    while finished < 40 {
        let piece = client.heard(Duration::from_secs(30)).expect("connected").expect("a piece comes");
        if piece.payload.is_empty() {
            assert!(piece.headers.starts_with("NATS/1.0 204"), "{}", piece.headers);
            finished += 1;
        } else if !piece.reply.is_empty() {
            client.connection.publish(&piece.reply, "", &[], b"").expect("connected");
        }
    }
}
