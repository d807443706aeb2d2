//! The stores of single servers that earlier releases wrote: everything in them is as it was, and continues.

use serde_json::json;
use support::{Client, Implementation, Server};

use crate::durable::fixture::Fixture;
use crate::durable::start;
use crate::durable::truth::{Api, assert_no_damage, assert_whole};
use crate::durable::unfinished::{continue_streams, finish_queues, undelete};

/// A sample lacks the last, which differs from the second only in having no encryption.
fn endings() -> &'static [&'static str] {
    &["stopped", "killed-sealed", "killed"][..test_size::size(2, 3, 3)]
}

/// Starts a server on a fixture, and compares it with the truth. With `is_killed`, and in a long run, it does so again
/// after a kill.
fn open(fixture: &Fixture, is_killed: bool) -> Server {
    let mut server = start(Implementation::NatsRs, &fixture.settings(fixture.folder()));
    assert_whole(server.address(), fixture.truth());
    for name in fixture.truth()["in_memory"].as_array().into_iter().flatten() {
        let warning = format!("'$G > {}' was in memory", name.as_str().unwrap());
        assert!(server.log().contains(&warning), "{}", server.log());
    }
    if is_killed || test_size::is_long() {
        server.kill().and_then(|()| server.restart()).unwrap();
        assert_whole(server.address(), fixture.truth());
    }
    server
}

fn assert_no_errors(server: &Server) {
    assert_no_damage(server);
    assert_eq!(server.log().lines().find(|line| line.contains("[ERR]") || line.contains("lost")), None);
}

#[test]
fn the_stores_of_c590964_open_whole() {
    for &ending in endings() {
        println!("{ending}");
        let fixture = Fixture::unpack(&format!("rs-store-{ending}"));
        let server = open(&fixture, ending == "stopped");
        let ack = Client::connect(server.address(), "").unwrap().request("log.1", &[("Nats-Msg-Id", "id-300")], b"");
        assert_eq!(ack.unwrap().json(), json!({"stream": "LOG", "seq": 300, "duplicate": true}));
        assert_no_errors(&server);
    }
}

#[test]
fn the_stores_of_bfa9840d_open_whole_and_their_work_is_finished() {
    for &ending in endings() {
        println!("{ending}");
        let fixture = Fixture::unpack(&format!("rs-store-bfa9840d-{ending}"));
        let server = open(&fixture, ending == "stopped");
        finish_queues(server.address(), fixture.truth());
        continue_streams(server.address(), &["log.1", "work.1", "one.1"]);
        undelete(server.address(), fixture.truth());
        assert_no_errors(&server);
    }
}

#[test]
fn the_stores_since_c8804cb2_open_whole_with_the_messages_that_only_their_journal_has() {
    for name in [
        "rs-store-c8804cb2-journal",
        "rs-store-c8804cb2-journal-sealed",
        "rs-store-ab25beb0-killed-sealed",
        "rs-store-0.6.0-killed-sealed",
        "rs-store-0.7.0-killed-sealed",
        "rs-store-c1f9ac26-killed-sealed",
    ] {
        println!("{name}");
        let fixture = Fixture::unpack(name);
        let server = open(&fixture, name == "rs-store-c8804cb2-journal-sealed");
        finish_queues(server.address(), fixture.truth());
        continue_streams(server.address(), &["log.1", "work.1", "one.1"]);
        undelete(server.address(), fixture.truth());
        assert_no_errors(&server);

        // The rest checks the fixture itself: without its journal, it lacks messages.
        if !test_size::is_long() {
            continue;
        }
        let bare = Fixture::unpack(name);
        std::fs::remove_dir_all(bare.folder().join("nats-rs/.journal")).unwrap();
        let server = start(Implementation::NatsRs, &bare.settings(bare.folder()));
        let name = bare.truth()["only_in_journal"][0].as_str().unwrap();
        let info = Api::connect(server.address()).request(&format!("STREAM.INFO.{name}"), &json!({}));
        assert!(info["state"]["messages"].as_u64() < bare.all_streams()[name]["state"]["messages"].as_u64(), "{info}");
    }
}

#[test]
fn the_store_of_0_5_0_opens_whole_and_removes_the_messages_of_its_deleted_consumer() {
    let fixture = Fixture::unpack("rs-store-0.5.0-killed");
    let server = start(Implementation::NatsRs, &fixture.settings(fixture.folder()));
    Api::connect(server.address()).wait_for("STREAM.INFO.RELEASED", "/state/messages", 0);
    assert_whole(server.address(), fixture.truth());
    finish_queues(server.address(), fixture.truth());
    continue_streams(server.address(), &["log.1", "work.1", "one.1"]);
    assert_no_errors(&server);
}
