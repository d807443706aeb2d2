//! Fast batches continue with the next leader.

use std::time::Duration;

use jetstream::{Input, InputKind};

use crate::cluster::config;
use crate::trio::{TICK, Trio};

/// A stream whose first server leads, and has stored three messages of a batch.
fn begun(gaps: &str) -> Trio {
    let mut trio = Trio::new(config(r#""allow_batched":true"#));
    let acks = send(&mut trio, gaps, &["1.0", "2.1", "3.1"]);
    assert_eq!(acks, [ack(0), ack(2)]);
    trio
}

/// Sends messages with these sequences and operations. Returns the responses.
fn send(trio: &mut Trio, gaps: &str, places: &[&str]) -> Vec<String> {
    for place in places {
        let reply = format!("_I.b.2.{gaps}.{place}.$FI");
        let input =
            Input { kind: InputKind::Publish, subject: b"s.a", reply: reply.as_bytes(), headers: b"", payload: b"x" };
        trio.lead(|leader, context| leader.stream().handle(&input, context));
    }
    heard(trio)
}

fn heard(trio: &mut Trio) -> Vec<String> {
    trio.pass(TICK);
    std::mem::take(&mut trio.sent)
}

fn ack(seq: u64) -> String {
    format!(r#"{{"type":"ack","seq":{seq},"msgs":2}}"#)
}

fn end(seq: u64, count: u64) -> String {
    format!(r#"{{"stream":"S","seq":{seq},"batch":"b","count":{count}}}"#)
}

fn is_unknown(responses: &[String]) -> bool {
    matches!(responses, [error] if error.contains("10208"))
}

#[test]
fn a_batch_continues_after_planned_changes_also_with_a_successor_that_has_restarted() {
    let mut trio = begun("fail");
    trio.stop(1);
    trio.start(1);
    trio.pass(Duration::from_secs(2));
    for successor in [1, 2] {
        trio.hand_over(successor);
        assert_eq!(heard(&mut trio), [ack(3)]);
    }
    assert_eq!(send(&mut trio, "fail", &["4.1", "5.1", "6.2"]), [ack(5), end(6, 6)]);
    trio.hand_over(0);
    assert!(is_unknown(&send(&mut trio, "fail", &["7.1"])));
}

#[test]
fn messages_that_were_lost_with_a_leader_are_a_gap() {
    let gap = r#"{"type":"gap","last_seq":4,"seq":6}"#.to_owned();
    for (gaps, last) in [("ok", end(4, 6)), ("fail", end(3, 3))] {
        let mut trio = begun(gaps);
        trio.cut_power(0);
        trio.leader();
        assert_eq!(heard(&mut trio), [ack(3)]);
        assert_eq!(send(&mut trio, gaps, &["6.2"]), [gap.clone(), last]);
    }
}

#[test]
fn a_batch_that_has_timed_out_stays_ended() {
    let mut trio = begun("ok");
    trio.pass(Duration::from_secs(11));
    trio.hand_over(1);
    assert!(is_unknown(&send(&mut trio, "ok", &["4.1"])));
}
