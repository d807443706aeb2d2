//! The replies that a service owes: to the accounts that import it, and under `allow_responses`.

use support::{Client, Implementation, Launch, Server, wait_until};

use super::PATIENCE;

const ACCOUNTS: &str = r#"accounts {
  X {
    users: [{user: x, password: x}, {user: w, password: w, permissions: {allow_responses: {max: 1, expires: "1h"}}}]
    exports: [{service: "svc.>", response_threshold: "1h"}]
  }
  A { users: [{user: a, password: a}], imports: [{service: {account: X, subject: "svc.a"}}] }
  B { users: [{user: b, password: b}], imports: [{service: {account: X, subject: "svc.b"}}] }
}
max_control_line: 64KB"#;

fn start(memory: &str) -> Server {
    Launch::new(Implementation::NatsRs).config(ACCOUNTS).environment("GOMEMLIMIT", memory).start().unwrap()
}

/// Sends requests that `service` takes and does not respond to. Returns the reply subjects that it has received.
fn ask(client: &mut Client, service: &mut Client, [subject, inbox]: [&str; 2], count: usize) -> Vec<String> {
    let mut replies = Vec::new();
    for round in 0..count / 500 {
        (0..500).for_each(|number| client.publish(subject, &format!("{inbox}.{round}.{number}"), &[], b"").unwrap());
        client.flush().unwrap();
        replies.extend(service.take_unread().unwrap().into_iter().map(|request| request.reply));
    }
    replies
}

#[test]
fn a_worker_that_is_70_000_imported_requests_behind_responds_to_the_first_and_the_last() {
    let server = start("1GiB");
    let [mut worker, mut client] = ["w", "a"].map(|it| Client::connect(server.address(), it).unwrap());
    worker.subscribe("svc.>").unwrap();
    let sid = client.subscribe("inbox.>").unwrap();
    let replies = ask(&mut client, &mut worker, ["svc.a", "inbox"], 70_000);
    assert_eq!(replies.len(), 70_000);
    for (reply, subject) in [(&replies[0], "inbox.0.0"), (&replies[69_999], "inbox.139.499")] {
        worker.publish(reply, "", &[], b"done").unwrap();
        assert_eq!(client.next(&sid).unwrap().subject, subject);
    }
}

#[test]
fn an_importer_whose_requests_get_no_responses_leaves_room_for_the_others_and_has_it_again_when_it_gives_up() {
    let server = start("128MiB");
    let [mut service, mut modest, mut greedy] =
        ["x", "a", "b"].map(|it| Client::connect(server.address(), it).unwrap());
    let sid = service.subscribe("svc.>").unwrap();
    let inbox = "i".repeat(16_000);
    greedy.subscribe(&format!("{inbox}.>")).unwrap();
    let replies = ask(&mut greedy, &mut service, ["svc.b", &inbox], 2500);
    assert!((2000..2500).contains(&replies.len()), "{}", replies.len());

    let reply = modest.send_request("svc.a", &[], b"").unwrap();
    let request = service.next(&sid).unwrap();
    service.publish(&request.reply, "", &[], b"done").unwrap();
    assert_eq!(modest.response(&reply).unwrap().payload, b"done");

    drop(greedy);
    let mut next = Client::connect(server.address(), "b").unwrap();
    next.subscribe("inbox.>").unwrap();
    wait_until("all its requests arrive", PATIENCE, || {
        Ok((ask(&mut next, &mut service, ["svc.b", "inbox"], 500).len() == 500).then_some(()))
    })
    .unwrap();
}
