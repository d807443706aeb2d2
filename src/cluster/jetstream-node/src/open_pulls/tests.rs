use super::*;

const PATH: PullPath<'_> = PullPath {
    connection: 1,
    stream: StreamId(1),
    consumer: b"S.C",
    holder: process(1),
    ended_by: EndedBy::ReceivedResponses,
};

const MESSAGE: PullResponse<'_> = PullResponse::Delivery { ack_subject: b"$JS.ACK.S.C.1.1.1.1.0", size: 50 };

const fn process(server: u64) -> Option<Holder> {
    Some((ServerId(server), Incarnation(1)))
}

fn pull(path: PullPath<'_>, request: &str) -> Pull {
    Pull::read(path, request.as_bytes(), Moment::default()).unwrap()
}

fn insert(pulls: &mut OpenPulls, reply: &str, path: PullPath<'_>, request: &str) {
    pulls.insert(reply.as_bytes(), pull(path, request), Moment::default());
}

fn lost_with(pulls: &mut OpenPulls, server: u64) -> Vec<String> {
    let streams = pulls.find_lost(|holder| holder.0 != ServerId(server));
    let ended = pulls.end_lost(&streams, &[(PATH.stream, process(9))].into(), Moment::default(), |_| true);
    ended.iter().map(|reply| String::from_utf8_lossy(reply).into_owned()).collect()
}

#[test]
fn a_request_is_lost_once_and_only_with_the_server_of_its_latest_repetition() {
    let mut pulls = OpenPulls::default();
    for (reply, server) in [("a", 1), ("b", 1), ("a", 2), ("b", 1)] {
        insert(&mut pulls, reply, PullPath { holder: process(server), ..PATH }, "");
    }
    assert!(lost_with(&mut pulls, 3).is_empty());
    assert_eq!(lost_with(&mut pulls, 1), ["b"]);
    assert!(lost_with(&mut pulls, 1).is_empty());
    assert_eq!(lost_with(&mut pulls, 2), ["a"]);
}

#[test]
fn requests_wait_until_their_last_response() {
    let status = |text: &'static str| PullResponse::Status { headers: text.as_bytes() };
    let delivery = |subject: &'static str| PullResponse::Delivery { ack_subject: subject.as_bytes(), size: 1 };
    let cases: [(&[&str], &[PullResponse<'_>]); 9] = [
        (&["2"], &[MESSAGE, status("NATS/1.0 100 Idle Heartbeat"), MESSAGE]),
        (&["1", "2"], &[MESSAGE; 3]),
        (&[r#"{"batch":9,"max_bytes":100}"#], &[MESSAGE; 2]),
        (&["5", "2"], &[MESSAGE, status("NATS/1.0 408 Request Timeout\r\nNats-Pending-Messages: 5\r\n\r\n"), MESSAGE]),
        (&[r#"{"no_wait":true}"#, "{", "1"], &[status("NATS/1.0 404"), status("NATS/1.0 400"), MESSAGE]),
        (&["1"], &[status("NATS/1.0 409 Batch Completed"), MESSAGE]),
        (&["1"], &[delivery("$JS.ACK.S.CC.1.1.1.1.0"), delivery("$JS.ACK.hub.hash.S.C.1.1.1.1.0")]),
        (&["9"], &[status("NATS/1.0 503")]),
        (&[r#"{"expires":9,"idle_heartbeat":1}"#], &[status("NATS/1.0 409 Server Shutdown"), MESSAGE]),
    ];
    for (requests, responses) in cases {
        for count in 0..=responses.len() {
            let mut pulls = OpenPulls::default();
            for request in requests {
                insert(&mut pulls, "a", PATH, request);
            }
            for response in &responses[..count] {
                pulls.handle_response(b"a", PATH.ended_by, *response);
            }
            assert_eq!(lost_with(&mut pulls, 1).is_empty(), count == responses.len(), "{requests:?} after {count}");
            assert!(pulls.count == 0 && !pulls.filter.may_contain(b"a"));
        }
    }
}

#[test]
fn a_leader_that_was_silent_can_still_serve_a_request() {
    let mut pulls = OpenPulls::default();
    insert(&mut pulls, "a", PATH, "");
    pulls.find_lost(|_| false);
    pulls.handle_response(b"a", PATH.ended_by, MESSAGE);
    assert!(lost_with(&mut pulls, 1).is_empty());
}

#[test]
fn a_notice_or_a_withdrawal_spares_other_requests_with_the_reply_subject() {
    let (mut pulls, path) = (OpenPulls::default(), PullPath { ended_by: EndedBy::Notice, ..PATH });
    for reply in ["a", "a", "b", "b", "b"] {
        insert(&mut pulls, reply, path, "");
    }
    for reply in [b"a", b"b"] {
        pulls.withdraw(reply, &pull(path, ""));
        pulls.handle_response(reply, EndedBy::ReceivedResponses, MESSAGE);
        pulls.handle_notice(reply, b"S.C", 1);
    }
    assert_eq!(lost_with(&mut pulls, 1), ["b"]);
}

#[test]
fn the_table_is_bounded_and_a_busy_client_does_not_displace_a_quiet_one() {
    let mut pulls = OpenPulls::default();
    insert(&mut pulls, "quiet", PullPath { connection: 2, ..PATH }, "");
    for number in 0..=PULLS_MAX {
        insert(&mut pulls, &number.to_string(), PATH, "");
    }
    assert!(pulls.by_reply.len() <= PULLS_MAX && pulls.by_reply.contains_key(&b"quiet"[..]));
    pulls.insert(b"new", pull(PATH, ""), Moment::default() + AGE_MAX + STATUS_DELAY_MAX);
    assert_eq!(lost_with(&mut pulls, 1), ["new"]);
}
