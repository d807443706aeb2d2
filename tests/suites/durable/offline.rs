//! What has changed while no server ran. Streams and consumers of a later version stay as they are, keep their place, and can be
//! deleted; messages that have expired leave their delete markers.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use data_encoding::BASE64;
use serde_json::{Value, json};
use store_format::checksum::Hasher;
use store_format::meta::sum_text;
use support::{Implementation, wait_until};

use crate::durable::client::Client;
use crate::durable::start;

/// Makes an asset ask for more than any server offers; `name` keys its checksum.
fn raise_level(folder: &Path, name: &str) {
    change_meta(folder, name, |meta| meta["metadata"]["_nats.req.level"] = json!("99"));
}

fn change_meta(folder: &Path, name: &str, change: impl FnOnce(&mut Value)) {
    let meta = fs::read(folder.join("meta.inf")).expect("it is there");
    let mut meta: Value = serde_json::from_slice(&meta).expect("JSON");
    change(&mut meta);
    let bytes = meta.to_string();
    fs::write(folder.join("meta.inf"), &bytes).expect("the disk works");
    fs::write(folder.join("meta.sum"), sum_text(&Hasher::named(name), bytes.as_bytes())).expect("the disk works");
}

#[test]
fn what_a_later_version_has_made_keeps_its_place_until_it_is_deleted() {
    let mut server = start(Implementation::NatsRs, "store_dir: \"@DIR@/js\"");
    let mut client = Client::connect(&server);
    for name in ["S", "T"] {
        let config = json!({ "name": name, "subjects": [format!("{name}.>")], "retention": "interest" });
        client.api(&format!("STREAM.CREATE.{name}"), &config);
        for consumer in ["C", "D"] {
            let config = json!({ "name": consumer, "durable_name": consumer, "ack_policy": "explicit" });
            let request = json!({ "stream_name": name, "config": config });
            client.api(&format!("CONSUMER.CREATE.{name}.{consumer}"), &request);
        }
        client.publish(&format!("{name}.1"), "");
    }
    server.stop().expect("it stops");
    let streams = server.folder().join("js/jetstream/$G/streams");
    raise_level(&streams.join("S"), "S");
    raise_level(&streams.join("T/obs/C"), "T/C");
    server.restart().expect("it starts");

    let mut client = Client::connect(&server);
    let mut refusal = |subject: &str, body: Value| client.ask(subject, &body)["error"]["err_code"].clone();
    assert_eq!(refusal("STREAM.INFO.S", json!({})), 10194);
    assert_eq!(refusal("STREAM.UPDATE.S", json!({ "name": "S", "subjects": ["S.>"] })), 10194);
    assert_eq!(refusal("STREAM.CREATE.S", json!({ "name": "S", "subjects": ["x.>"] })), 10194, "the name is taken");
    assert_eq!(refusal("STREAM.CREATE.X", json!({ "name": "X", "subjects": ["S.1"] })), 10065, "so are its subjects");
    assert_eq!(refusal("CONSUMER.INFO.T.C", json!({})), 10195);
    let again = json!({ "stream_name": "T", "config": { "name": "C", "durable_name": "C" } });
    assert_eq!(refusal("CONSUMER.CREATE.T.C", again.clone()), 10195);

    client.api("CONSUMER.DELETE.T.D", &json!({}));
    let state = client.api("STREAM.INFO.T", &json!({}))["state"].clone();
    assert_eq!(state["messages"], 1, "the other one may still need it");
    client.api("CONSUMER.DELETE.T.C", &json!({}));
    assert!(!streams.join("T/obs/C").exists());
    assert_eq!(client.api("STREAM.INFO.T", &json!({}))["state"]["messages"], 0, "nobody needs it any more");
    client.api("CONSUMER.CREATE.T.C", &again);
    client.api("STREAM.DELETE.S", &json!({}));
    assert!(!streams.join("S").exists());
    client.api("STREAM.CREATE.S", &json!({ "name": "S", "subjects": ["S.>"] }));
}

#[test]
fn a_setting_that_is_not_known_is_kept_by_not_running_the_stream() {
    let play = |implementation| {
        let mut server = start(implementation, "store_dir: \"@DIR@/js\"");
        Client::connect(&server).api("STREAM.CREATE.S", &json!({ "name": "S", "subjects": ["S.>"] }));
        server.stop().expect("it stops");
        let folder = server.folder().join("js/jetstream/$G/streams/S");
        change_meta(&folder, "S", |meta| meta["pace"] = json!(5));
        let before = fs::read(folder.join("meta.inf")).expect("it is there");
        server.restart().expect("it starts");
        let mut client = Client::connect(&server);
        let offline = client.api("STREAM.LIST", &json!({}))["offline"].clone();
        let told = client.ask("STREAM.INFO.S", &json!({}))["error"].clone();
        let edited = client.ask("STREAM.UPDATE.S", &json!({ "name": "S", "subjects": ["S.>"], "max_msgs": 5 }));
        assert!(edited["error"].is_object(), "{edited}");
        server.stop().expect("it stops");
        assert_eq!(fs::read(folder.join("meta.inf")).expect("it is there"), before);
        (offline, told)
    };
    let ours = play(Implementation::NatsRs);
    assert!(ours.1["description"].as_str().is_some_and(|text| text.contains("unknown field \"pace\"")), "{ours:?}");
    assert_eq!(ours, play(Implementation::NatsServer));
}

#[test]
fn a_stored_consumer_whose_deliveries_no_line_can_carry_stays_offline_alone() {
    let mut server = start(Implementation::NatsRs, "store_dir: \"@DIR@/js\"");
    let mut client = Client::connect(&server);
    client.api("STREAM.CREATE.S", &json!({ "name": "S" }));
    let config = json!({ "durable_name": "C", "deliver_subject": "out" });
    client.api("CONSUMER.CREATE.S.C", &json!({ "stream_name": "S", "config": config }));
    server.stop().expect("it stops");
    let folder = server.folder().join("js/jetstream/$G/streams/S/obs/C");
    change_meta(&folder, "S/C", |meta| meta["deliver_subject"] = json!("out 0\r\n"));
    server.restart().expect("it starts");

    let mut client = Client::connect(&server);
    assert_eq!(client.ask("CONSUMER.INFO.S.C", &json!({}))["error"]["err_code"], 10195);
    client.publish("S", "");
    client.api("CONSUMER.DELETE.S.C", &json!({}));
}

#[test]
fn what_expires_while_no_server_runs_leaves_a_marker() {
    let mut server = start(Implementation::NatsRs, "store_dir: \"@DIR@/js\"");
    let mut client = Client::connect(&server);
    let markers = Duration::from_secs(600);
    let config = json!({
        "name": "S", "subjects": ["s.>"], "allow_rollup_hdrs": true, "allow_msg_ttl": true, "max_msgs_per_subject": 1,
        "subject_delete_marker_ttl": markers.as_nanos() as u64,
    });
    client.api("STREAM.CREATE.S", &config);
    client.publish("s.1", "Nats-TTL: 1s\r\n");
    let published = Instant::now();
    server.stop().expect("it stops");
    let is_over = || Ok((published.elapsed() > Duration::from_secs(1)).then_some(()));
    wait_until("the message's end", markers, is_over).expect("time passes");
    server.restart().expect("it starts");

    let mut client = Client::connect(&server);
    let has_marker = || {
        // Until then the message itself can be read.
        let headers = client.ask("STREAM.MSG.GET.S", &json!({ "last_by_subj": "s.1" }))["message"]["hdrs"].clone();
        let headers = BASE64.decode(headers.as_str().unwrap_or_default().as_bytes()).expect("base64");
        Ok(String::from_utf8_lossy(&headers).contains("Nats-Marker-Reason: MaxAge").then_some(()))
    };
    wait_until("the marker", Duration::from_secs(15), has_marker).expect("it comes");
}

/// Puts a directory in the place of a file.
fn obstruct(file: &Path) {
    fs::remove_file(file).expect("it is there");
    fs::create_dir(file).expect("the disk works");
}

#[test]
fn what_cannot_be_read_stays_offline_alone_and_can_be_deleted() {
    let mut server = start(Implementation::NatsRs, "store_dir: \"@DIR@/js\"");
    let mut client = Client::connect(&server);
    for name in ["GOOD", "META", "BLOCK", "CONSUMERS", "LOST"] {
        client.api(&format!("STREAM.CREATE.{name}"), &json!({ "name": name, "subjects": [name] }));
        for consumer in ["C", "D"] {
            let config = json!({ "name": consumer, "durable_name": consumer, "ack_policy": "explicit" });
            let request = json!({ "stream_name": name, "config": config });
            client.api(&format!("CONSUMER.CREATE.{name}.{consumer}"), &request);
        }
        client.publish(name, "");
    }
    server.stop().expect("it stops");
    let streams = server.folder().join("js/jetstream/$G/streams");
    obstruct(&streams.join("META/meta.inf"));
    fs::remove_dir_all(streams.join("BLOCK/msgs")).expect("it is there");
    fs::write(streams.join("BLOCK/msgs"), "no directory").expect("the disk works");
    obstruct(&streams.join("GOOD/obs/D/meta.inf"));
    // The blocks contain the same.
    obstruct(&streams.join("GOOD/msgs/index.db"));
    fs::remove_dir_all(streams.join("CONSUMERS/obs")).expect("it is there");
    fs::write(streams.join("CONSUMERS/obs"), "no directory").expect("the disk works");
    fs::remove_dir_all(streams.join("LOST")).expect("it is there");
    server.restart().expect("it starts in spite of it");

    for name in ["META", "BLOCK", "CONSUMERS"] {
        server.wait_for_log(&format!("Stream '$G > {name}' stays offline")).expect("logged");
    }
    server.wait_for_log("Consumer '$G > GOOD > D' stays offline").expect("logged");
    server.wait_for_log("Stream '$G > LOST' is lost").expect("logged");
    let mut client = Client::connect(&server);
    let state = &client.api("STREAM.INFO.GOOD", &json!({}))["state"];
    assert_eq!(state["messages"], 1);
    assert!(state["lost"]["faults"][0].as_str().is_some_and(|fault| fault.contains("consumer 'D'")), "{state}");
    assert_eq!(client.api("CONSUMER.INFO.GOOD.C", &json!({}))["num_pending"], 1);
    let run = |words: &[&str]| {
        let program = Implementation::NatsRs.program().expect("it is built");
        let url = format!("nats://{}", server.address());
        let ended = Command::new(program).args(words).args(["--yes", "--server", &url]).output().expect("it starts");
        assert!(ended.status.success(), "{words:?}: {}", String::from_utf8_lossy(&ended.stderr));
    };
    for name in ["META", "BLOCK", "CONSUMERS"] {
        assert_eq!(client.ask(&format!("STREAM.INFO.{name}"), &json!({}))["error"]["err_code"], 10194, "{name}");
        run(&["stream", "rm", name]);
    }
    run(&["consumer", "rm", "GOOD", "D"]);
    for name in ["META", "BLOCK", "CONSUMERS", "LOST"] {
        client.api(&format!("STREAM.CREATE.{name}"), &json!({ "name": name, "subjects": [name] }));
    }
    assert_eq!(client.api("STREAM.LIST", &json!({}))["total"], 5);
}
