//! Where sources start, and what they acknowledge.

use jetstream_api::DeliverPolicy;
use jetstream_api::request::CreateConsumerRequest;

use super::scripts::run;
use crate::instant_log::as_leader;

/// A stream that has taken message 7 of `O`, and no longer has it.
const EMPTIED: &str = r#"stream {"subjects":["s"],"sources":[{"name":"O"}]}
pass 300ms
accept 0 1 ident111
message o 7 1 0 seven
purge
"#;

/// The time of that message.
const AT_SEVEN: &str = "O 2020-09-13T12:26:47Z";

/// Where the consumers start that a stream requests after a script.
fn starts(script: &str) -> Vec<String> {
    let said = run(&format!("{script}\npass 3s"));
    let (_, last) = said.rsplit_once("pass 3s\n").expect("the last step");
    let start = |line: &str| {
        let request: CreateConsumerRequest = serde_json::from_str(&line[line.find('{')?..]).ok()?;
        let (origin, config) = (request.stream_name, request.config);
        Some(if config.deliver_policy == DeliverPolicy::All {
            format!("{origin} all")
        } else {
            config
                .opt_start_time
                .map_or(format!("{origin} {}", config.opt_start_seq), |time| format!("{origin} {time}"))
        })
    };
    let mut starts: Vec<String> = last.lines().filter_map(start).collect();
    starts.sort();
    starts
}

/// On one server and on a leader, also if a crash or a restart follows.
fn assert_starts(script: &str, expected: &[&str]) {
    for end in ["crash", "restart", "restart\ncrash"] {
        let script = format!("{script}\n{end}");
        assert_eq!(starts(&script), expected, "{script}");
        assert_eq!(as_leader(|| starts(&script)), expected, "on a leader: {script}");
    }
}

#[test]
fn a_source_that_has_sent_nothing_starts_where_its_configuration_says() {
    let script = r#"stream {"max_msgs":1,"sources":[{"name":"O"},{"name":"P","opt_start_time":"2020-01-01T00:00:00Z"}]}
publish s one
publish s two"#;
    let expected = ["O all", "P 2020-01-01T00:00:00Z"];
    assert_eq!(starts(script), expected);
    assert_starts(script, &expected);
}

#[test]
fn an_added_source_starts_where_its_configuration_says() {
    let script = r#"stream {"subjects":["s"]}
publish s one
purge
update {"subjects":["s"],"sources":[{"name":"O"},{"name":"P","opt_start_seq":4}]}
publish s two"#;
    assert_eq!(starts(script), ["O all", "P 4"]);
    assert_starts(script, &["O all", "P 4"]);
}

#[test]
fn a_position_outlives_its_messages() {
    assert_starts(EMPTIED, &[AT_SEVEN]);
    for (delivered, asks_again) in [(7, false), (8, true)] {
        let said = run(&format!("{EMPTIED}crash\npass 3s\naccept {delivered} 0 ident111"));
        assert_eq!(said.contains(r#""opt_start_seq":8"#), asks_again, "{said}");
    }
}

#[test]
fn a_source_that_is_added_again_continues() {
    for between in ["", "crash", "restart", "publish s mine\nrestart\npurge\ncrash"] {
        let script = format!(
            "{EMPTIED}update {{\"subjects\":[\"s\"]}}\n{between}\nupdate {{\"sources\":[{{\"name\":\"O\"}},{{\"name\":\"P\"}}]}}"
        );
        assert_eq!(starts(&script), ["O 8", "P all"], "{between}");
        assert_starts(&script, &["O 8", "P all"]);
    }
}

#[test]
fn without_a_record_the_guess_is_made_once() {
    let unknown = format!("{EMPTIED}restart\nlose positions\nlose sources.db\ncrash\n");
    let guess = ["O 2023-11-14T22:13:20.3Z"];
    assert_eq!(starts(&unknown), guess);
    assert_eq!(starts(&format!("{unknown}restart")), guess, "it is not taken for a new source");
    assert_eq!(starts(&format!("{unknown}pass 50ms\npublish s mine")), guess);
    assert_eq!(starts(&format!("{unknown}pass 300ms\naccept 9\npublish s mine\ncrash")), ["O 10"]);
}

#[test]
fn without_a_record_the_messages_show_the_position_of_an_added_source() {
    let script = EMPTIED.replace("purge\n", "update {}\nrestart\nlose positions\nlose sources.db\ncrash\n");
    assert_eq!(starts(&format!("{script}update {{\"sources\":[{{\"name\":\"O\"}}]}}")), ["O 8"]);
}

#[test]
fn a_full_disk_takes_a_position_back_as_far_as_its_messages() {
    let script = format!("{EMPTIED}hold\nmessage o 8 2 0 eight\nfull\nsync\nheal");
    assert_eq!(starts(&script), [AT_SEVEN]);
    assert_eq!(starts(&format!("{script}\npublish s mine\ncrash")), [AT_SEVEN]);
}

#[test]
fn a_source_that_is_ahead_acknowledges_what_it_was_sent() {
    let said = run(&format!("{EMPTIED}restart\npass 300ms\naccept\nmessage o 2 1 9 two\nflow $JS.FC.O.C2.a"));
    assert!(said.ends_with("[NATS/1.0 | Nats-Last-Consumer: 1 | Nats-Last-Stream: 2]\n"), "{said}");
}

#[test]
fn a_consumer_that_begins_again_gets_no_acknowledgement() {
    let script = EMPTIED.replace("message o 7 1 0 seven\npurge", "heartbeat 0").replace("accept 0", "accept 7");
    let said = run(&format!("{script}message o 1 1 0 another\nflow $JS.FC.O.C1.a"));
    assert!(!said.contains("Nats-Last-Stream"), "{said}");
}

/// A work queue has lost its last message in a power failure, and has assigned its sequence again.
#[test]
fn a_sequence_that_is_used_again_is_no_repetition() {
    let script = format!("{EMPTIED}heartbeat 9\npass 3s\naccept 6 1 ident111\nmessage-later o 7 1 0 another\n");
    let said = run(&format!("{script}show"));
    assert!(said.ends_with("] another\n"), "{said}");

    let mirror = script.replace(r#""subjects":["s"],"sources":[{"name":"O"}]"#, r#""mirror":{"name":"O"}"#);
    let said = run(&format!("{mirror}flow $JS.FC.O.C2.a\ninfo"));
    assert!(!said.contains("Nats-Last-Stream") && said.contains("has lost messages"), "{said}");
}
