//! Nothing passes between accounts but what both have agreed on.

use std::fmt::Write;
use std::time::{Duration, Instant};

use crate::advisories::{assert_well, log_in, refusal, start};

/// A circle of accounts, each of which imports from the next one.
fn circle(kind: &str, count: usize) -> String {
    let mut text = String::from("accounts {\n");
    for at in 0..count {
        let next = (at + 1) % count;
        writeln!(
            text,
            "A{at} {{ users: [{{user: u{at}, password: p}}], exports: [{{{kind}: \"x.>\"}}], imports: [{{{kind}: {{account: A{next}, subject: \"x.>\"}}}}] }}"
        )
        .expect("written to memory");
    }
    text + "}"
}

#[test]
fn circles_of_imports_are_refused_however_long() {
    for kind in ["stream", "service"] {
        for count in [2, 3, 10, 100] {
            let start = Instant::now();
            let text = refusal(&circle(kind, count))
                .unwrap_or_else(|| panic!("a circle of {count} {kind} imports is let through"));
            assert!(text.contains("cycle"), "{text}");
            test_size::assert_in_time(&format!("{count} accounts"), start.elapsed(), Duration::from_secs(10));
        }
    }
}

#[test]
fn only_the_server_says_who_asks() {
    let server = start(
        "accounts { A: { users: [{user: a, password: p}], exports: [{service: \"svc.>\"}] }, \
         B: { users: [{user: b, password: p}], imports: [{service: {account: A, subject: \"svc.>\"}, share: true}] }, \
         C: { users: [{user: c, password: p}], imports: [{service: {account: A, subject: \"svc.>\"}}] } }",
    );
    let connect = |user: &str| format!(r#"{{"verbose":false,"headers":true,"user":"{user}","pass":"p"}}"#);
    let mut service = log_in(&server, &connect("a")).expect("logged in");
    service.send("SUB svc.> 1\r\n").expect("sent");
    service.ping().expect("subscribed");
    for user in ["b", "c"] {
        let mut asker = log_in(&server, &connect(user)).expect("logged in");
        let forged = |name: &str| format!("{name}: {{\"acc\":\"FORGED\"}}");
        let names = ["Nats-Request-Info", "nats-request-info", "NATS-REQUEST-INFO", "Nats-Request-Info "];
        let repeated = names.map(|name| format!("{name}\r\nX: y\r\n{name}", name = forged(name)));
        // Clients differ in what ends a line for them.
        let hidden = ["\n", "\r", "\n\n", "\r\n "].map(|end| format!("X: y{end}{}", forged("Nats-Request-Info")));
        for fields in repeated.iter().chain(&hidden) {
            let header = format!("NATS/1.0\r\n{fields}\r\n\r\n");
            asker
                .send(format!("HPUB svc.x _INBOX.1 {} {}\r\n{header}ask\r\n", header.len(), header.len() + 3))
                .expect("sent");
            let got = String::from_utf8_lossy(&service.read_until(b"ask\r\n").expect("asked")).into_owned();
            assert!(!got.contains("FORGED"), "{user} says who asks:\n{got}");
            assert!(got.contains("X: y") && got.matches("Nats-Request-Info").count() == 1, "{got}");
        }
    }
    assert_well(&server);
}

#[test]
fn an_answer_that_crosses_accounts_names_its_sender() {
    let server = start(
        "accounts { A: { users: [{user: a, password: p}], exports: [{service: \"svc\"}] }, \
         B: { users: [{user: b, password: p}], exports: [{service: \"back\"}] }, \
         C: { users: [{user: c, password: p}], imports: [{service: {account: A, subject: \"svc\"}}, {service: {account: B, subject: \"back\"}, share: true}] } }",
    );
    let connect = |user: &str| {
        let connect = format!(r#"{{"verbose":false,"headers":true,"user":"{user}","pass":"p"}}"#);
        log_in(&server, &connect).expect("logged in")
    };
    let (mut service, mut other, mut asker) = (connect("a"), connect("b"), connect("c"));
    for (peer, subject) in [(&mut service, "svc"), (&mut other, "back"), (&mut asker, "inbox")] {
        peer.send(format!("SUB {subject} 1\r\n")).expect("sent");
        peer.ping().expect("subscribed");
    }
    // To the client that has asked, and through a second import, where the answer is a request.
    for (reply, info) in [("inbox", "{\"acc\":\"A\""), ("back", "{\"acc\":\"A\",\"svc\":\"C\"")] {
        asker.send(format!("PUB svc {reply} 0\r\n\r\n")).expect("sent");
        let request = service.read_message().expect("asked");
        let header = "NATS/1.0\r\nnats-request-info: {\"acc\":\"FORGED\"}\r\n\r\n";
        let length = header.len();
        service.send(format!("HPUB {} {length} {length}\r\n{header}\r\n", request.reply)).expect("sent");
        let answer = if reply == "back" { &mut other } else { &mut asker }.read_message().expect("answered");
        assert!(answer.header("Nats-Request-Info").starts_with(info), "{answer:?}");
        assert!(!answer.headers.contains("FORGED") && !answer.headers.contains("\"user\""), "{answer:?}");
    }
    assert_well(&server);
}

#[test]
fn services_of_the_system_account_are_not_for_others() {
    let server = start(
        "accounts { A { users: [{user: a, password: p}] }, B { users: [{user: b, password: p}] }, SYS { users: [{user: s, password: p}] } }\nsystem_account: SYS",
    );
    let mut victim = log_in(&server, r#"{"verbose":false,"user":"b","pass":"p","name":"victim"}"#).expect("logged in");
    let mut peer = log_in(&server, r#"{"verbose":false,"echo":false,"user":"a","pass":"p"}"#).expect("logged in");
    let id = server.monitor("/varz").expect("answered").json().expect("JSON")["server_id"]
        .as_str()
        .expect("an id")
        .to_owned();
    peer.send("SUB _I.* 1\r\nSUB $SYS.> 2\r\nSUB > 3\r\n").expect("sent");
    peer.ping().expect("subscribed");
    for subject in [
        format!("$SYS.REQ.SERVER.{id}.KICK"),
        format!("$SYS.REQ.SERVER.{id}.LDM"),
        format!("$SYS.REQ.SERVER.{id}.RELOAD"),
        format!("$SYS.REQ.SERVER.{id}.VARZ"),
        "$SYS.REQ.SERVER.PING.CONNZ".to_owned(),
        "$SYS.REQ.ACCOUNT.B.CONNZ".to_owned(),
        "$SYS.REQ.ACCOUNT.B.INFO".to_owned(),
        "$SYS.REQ.ACCOUNT.SYS.CONNZ".to_owned(),
        "$SYS.REQ.ACCOUNT.PING.CONNZ.B".to_owned(),
        "$SYS.REQ.CLAIMS.UPDATE".to_owned(),
    ] {
        for body in [
            "",
            "{\"cid\":1}",
            "{\"cid\":2}",
            "{\"acc\":\"B\"}",
            "{\"accounts\":[\"B\",\"SYS\"]}",
            "{\"account\":\"B\",\"auth\":true,\"subscriptions\":true}",
        ] {
            peer.send(format!("PUB {subject} _I.1 {}\r\n{body}\r\n", body.len())).expect("sent");
        }
    }
    let got = String::from_utf8_lossy(&peer.read_for(Duration::from_millis(500)).expect("read").0).into_owned();
    assert!(
        !got.contains("victim") && !got.contains("\"SYS\"") && !got.contains("server_name"),
        "an account learns of others:\n{got}"
    );
    victim.ping().expect("nobody was kicked");
    assert_well(&server);
}
