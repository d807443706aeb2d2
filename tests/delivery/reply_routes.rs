//! The replies that a service owes to the accounts that import it.

use support::{Client, Implementation, Launch};

const ACCOUNTS: &str = r#"accounts {
  X { users: [{user: x, password: x}], exports: [{service: "svc.>"}] }
  A { users: [{user: a, password: a}], imports: [{service: {account: X, subject: "svc.a"}}] }
  B { users: [{user: b, password: b}], imports: [{service: {account: X, subject: "svc.b"}}] }
}"#;

#[test]
fn an_importer_whose_requests_get_no_responses_leaves_room_for_the_others() {
    let server = Launch::new(Implementation::NatsRs).config(ACCOUNTS).start().unwrap();
    let [mut service, mut modest, mut greedy] =
        ["x", "a", "b"].map(|it| Client::connect(server.address(), it).unwrap());
    let sid = service.subscribe("svc.>").unwrap();
    let mut received = 0;
    for _ in 0..66 {
        (0..1000).for_each(|_| greedy.publish("svc.b", "unread", &[], b"").unwrap());
        greedy.flush().unwrap();
        received += service.take_unread().unwrap().len();
    }
    assert_eq!(received, 65_536);

    let reply = modest.send_request("svc.a", &[], b"").unwrap();
    let request = service.next(&sid).unwrap();
    service.publish(&request.reply, "", &[], b"done").unwrap();
    assert_eq!(modest.response(&reply).unwrap().payload, b"done");
}
