//! `stream redrive` deletes a copy only if its message is back and has replaced no unfinished one; and the warnings around it.

use serde_json::{Value, json};
use support::{Client, publication};

use super::assert_has;
use crate::tools::run::jetstream::JetStream;

/// A server with the stream D for all dead letters.
struct Queues {
    js: JetStream,
    client: Client,
    copies: u64,
}

impl Queues {
    fn start() -> Self {
        let js = JetStream::start_ours();
        let client = Client::connect_with(js.server.address(), r#","user":"a","pass":"a""#).expect("it connects");
        let mut queues = Self { js, client, copies: 0 };
        queues.add("D", json!({"subjects": ["$DLQ.>"]}));
        queues
    }

    /// Creates a stream, by default on the subjects that begin with its name.
    fn add(&mut self, name: &str, mut config: Value) {
        config["name"] = json!(name);
        if config["subjects"].is_null() {
            config["subjects"] = json!([format!("{name}.>")]);
        }
        let created = self.client.api(&format!("STREAM.CREATE.{name}"), &config).expect("it responds");
        assert!(created["error"].is_null(), "{created}");
    }

    /// Stores dead letters of the consumer C, each with the last token of its subject, its header lines and its size.
    fn copies(&mut self, stream: &str, letters: &[(&str, &[u8], usize)]) {
        let mut bytes = Vec::new();
        for (seq, (token, lines, size)) in (1..).zip(letters) {
            let mut block = format!("NATS/1.0\r\nNats-Dead-Subject: {stream}.{token}\r\n").into_bytes();
            block.extend(lines.iter().chain(b"\r\n"));
            bytes.extend(publication(&format!("$DLQ.{stream}.C.{seq}-1"), "", &block, &vec![b'x'; *size]));
        }
        self.client.send(bytes).expect("it is sent");
        self.copies += letters.len() as u64;
        self.js.wait_for("STREAM.INFO.D", "/state/last_seq", &json!(self.copies));
    }

    /// Redrives, and checks the exit status, the text, and the messages in the stream and among its dead letters.
    #[track_caller]
    fn redrive(&mut self, stream: &str, flags: &str, (status, text): (i32, &str), counts: [u64; 2]) {
        let run = self.js.line(&format!("stream redrive {stream} C --yes{flags}"));
        assert!(run.status == status && run.stderr.contains(text), "{run:?}");
        let back = self.client.api(&format!("STREAM.INFO.{stream}"), &Value::Null).expect("it responds");
        let filter = json!({"subjects_filter": format!("$DLQ.{stream}.>")});
        let left = self.client.api("STREAM.INFO.D", &filter).expect("it responds");
        let left = left["state"]["subjects"].as_object().map_or(0, |subjects| subjects.len() as u64);
        assert_eq!([back["state"]["messages"].as_u64().expect("a number"), left], counts, "{run:?}");
    }
}

const THREE: [(&str, &[u8], usize); 3] = [("a", b"", 100), ("a", b"", 100), ("b", b"", 100)];

#[test]
fn copies_from_before_a_change_of_the_domain_are_named_and_move_on_request() {
    let mut queues = Queues::start();
    queues.add("S", json!({}));
    let [old, other] = [&b"Nats-Dead-Domain: old\r\n"[..], b"Nats-Dead-Domain: west\r\n"];
    queues.copies("S", &[("a", old, 1), ("a", other, 1), ("a", b"Nats-Dead-Domain: _\r\n", 1)]);
    queues.redrive("S", "", (0, "2 dead letters of other domains: old west\nhint: "), [1, 2]);
    queues.redrive("S", " --from-domain old", (0, "1 dead letter of other domains: west\n"), [2, 1]);
}

#[test]
fn no_unfinished_message_is_discarded() {
    let mut queues = Queues::start();
    let limits = [
        ("M", json!({"max_msgs": 2}), "at its max_msgs,"),
        ("B", json!({"max_bytes": 500}), "at its max_bytes"),
        ("P", json!({"max_msgs_per_subject": 1, "discard": "new"}), "at its max_msgs_per_subject"),
        ("N", json!({"max_msgs": 2, "discard": "new"}), "maximum messages exceeded"),
    ];
    for (name, mut config, text) in limits {
        config["retention"] = json!("workqueue");
        queues.add(name, config);
        queues.copies(name, &THREE);
        if name == "M" {
            queues.redrive(name, " --dry-run", (9, text), [0, 3]);
        }
        queues.redrive(name, "", (9, text), [2, 1]);
    }
    queues.redrive("B", " --to M.a", (8, "the stream M is at its max_msgs"), [2, 1]);

    queues.add("L", json!({"max_msgs": 2}));
    queues.copies("L", &THREE);
    queues.redrive("L", "", (0, "note: the stream L is at its max_msgs"), [2, 0]);

    queues.add("I", json!({"retention": "interest"}));
    queues.js.ok("consumer add I C --filter I.b");
    queues.copies("I", &THREE);
    queues.redrive("I", "", (9, "no consumer of the interest stream I wants I.a"), [1, 2]);
}

#[test]
fn a_message_returns_unchanged_or_stays_and_does_not_stop_the_others() {
    let mut queues = Queues::start();
    queues.add("S", json!({"max_msg_size": 200, "republish": {"src": "S.>", "dest": "A.>"}}));
    queues.add("A", json!({}));
    queues.copies("S", &[("a", b"", 201), ("a", b"K: caf\xe9\r\n", 1), ("a", b"", 200), ("a", b"K: v\r\n", 1)]);
    queues.redrive("S", "", (9, "it has 201 bytes"), [3, 1]);
    queues.js.wait_for("STREAM.INFO.A", "/state/messages", &json!(3));
    let returned = queues.client.api("STREAM.MSG.GET.S", &json!({"seq": 1})).expect("it responds");
    // In base64, the block begins with `NATS/1.0\r\nK: caf\xe9\r`.
    let block = returned["message"]["hdrs"].as_str().expect("it has headers");
    assert!(block.starts_with("TkFUUy8xLjANCks6IGNhZukN"), "{returned}");

    queues.add("R", json!({"allow_rollup_hdrs": true}));
    queues.copies("R", &[("a", b"", 1), ("a", b"K: v\nNats-Rollup: all\r\n", 1)]);
    queues.redrive("R", "", (9, "contains a line break"), [1, 1]);

    queues.add("T", json!({"subject_transform": {"src": "T.>", "dest": "T.v1.>"}}));
    queues.copies("T", &[("v1.a", b"", 1)]);
    queues.redrive("T", "", (8, "would transform its subject"), [0, 1]);
    queues.redrive("T", " --to T.a", (0, ""), [1, 0]);

    for (name, config, text) in
        [("KV_B", json!({}), "is a bucket"), ("N", json!({"allow_msg_counter": true}), "has counters")]
    {
        queues.add(name, config);
        queues.copies(name, &[("a", b"", 1)]);
        queues.redrive(name, "", (8, text), [0, 1]);
        queues.redrive(name, " --to A.a", (0, ""), [0, 0]);
    }
}

#[test]
fn a_dead_letter_that_fails_in_its_target_returns_in_two_steps() {
    let js = JetStream::start_ours();
    js.ok("stream add S --subjects s --retention work");
    js.ok("stream add D --subjects $DLQ.S.> --retention work");
    js.ok("consumer add S C --dead-letter term");
    js.ok("consumer add D C --dead-letter term --dead-letter-stream E");
    js.publish("s", "x", "1");
    for stream in ["S", "D"] {
        js.ok(&format!("consumer next {stream} C --term"));
        js.wait_for(&format!("STREAM.INFO.{stream}"), "/state/messages", &json!(0));
    }
    js.ok("stream redrive D C --yes");
    js.ok("stream redrive S C --yes");
    assert_eq!(js.bodies(1), ["x"]);
}

#[test]
fn waiting_dead_letters_and_unsuitable_targets_are_named() {
    let js = JetStream::start_ours();
    js.ok("stream add S --subjects s");
    js.ok("consumer add S C --dead-letter term");
    js.publish("s", "x", "1");
    js.ok("consumer next S C --term");
    js.wait_for("CONSUMER.INFO.S.C", "/nats_rs/dying", &json!(1));
    for verb in ["reset", "rm"] {
        assert_has(&js.ok(&format!("consumer {verb} S C --dry-run")).stderr, &["gives up 1 waiting dead letter"]);
    }
    for line in ["stream redrive S C --yes", "stream redrive S --yes"] {
        assert_has(&js.line(line).stderr, &["from another account or domain"]);
    }
    js.ok("stream add D --subjects $DLQ.> --persist-mode async --max-msg-size 9 --deny-delete --allow-counter");
    let faults = ["persist_mode async", "max_msg_size", "deny_delete", "allow_msg_counter"];
    assert_has(&js.ok("consumer add S E --dead-letter term").stderr, &faults);
}

#[test]
fn a_mistyped_switch_that_nats_server_has_stored_is_reported() {
    let js = JetStream::start();
    js.ok("stream add S --subjects s");
    let mut client = Client::connect_with(js.server.address(), r#","user":"a","pass":"a""#).expect("it connects");
    let config = json!({"durable_name": "C", "ack_policy": "explicit", "metadata": {"nats-rs.orderby": "2"}});
    client.api("CONSUMER.CREATE.S.C", &json!({"stream_name": "S", "config": config})).expect("it responds");
    assert_has(&js.line("doctor --interval 1ms").stdout, &["WARNING", "unknown metadata key nats-rs.orderby"]);
}
