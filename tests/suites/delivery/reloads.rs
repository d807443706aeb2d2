//! Nothing is lost and nothing comes twice while the configuration is read again, whatever of it concerns the receivers.

use std::thread;

use support::Random;

use crate::delivery::client::Client;
use crate::delivery::{Over, Site, rounds};

/// `OUT` exports a stream and a service to `IN`. The words in brackets are exchanged with each reload.
const CONFIG: &str = r#"
accounts {
  OUT {
    users: [{user: out, password: out}]
    exports: [{stream: "news.>"}, {service: "ask.>"}]
  }
  IN {
    users: [
      {user: in, password: in}
      {user: picky, password: picky, permissions: {subscribe: {allow: ">", deny: ["*.secret", "[DENIED]"]}}}
    ]
    imports: [
      {stream: {account: OUT, subject: "news.>"}, to: "from.>", allow_trace: [TRACED]}
      {service: {account: OUT, subject: "ask.>"}, share: [SHARED]}
    ]
  }
}
"#;

/// What each reload may change: whom a message reaches stays the same.
const CHANGES: [(&str, [&str; 2]); 3] =
    [("[DENIED]", ["*.none", "*.other"]), ("[TRACED]", ["true", "false"]), ("[SHARED]", ["true", "false"])];

/// A publisher, its subject, and each receiver with the subject of its subscription.
type Way = (&'static str, &'static str, &'static [(&'static str, &'static str)]);

/// Who publishes where, and who receives it under which subject.
const WAYS: [Way; 3] = [
    ("in", "local.x", &[("in", "local.x"), ("picky", "local.*"), ("picky", "local.>")]),
    ("out", "news.x", &[("in", "from.x"), ("picky", "from.*"), ("out", "news.>")]),
    ("in", "ask.x", &[("out", "ask.x"), ("out", "ask.*")]),
];

/// Messages of one write.
const WRITE: u64 = 200;

/// Publishes numbers until the test ends, then `end`.
fn publish(site: &Site, user: &str, subject: &str, over: &Over) {
    let mut client = Client::connect(site, false, user);
    let mut number = 0;
    while !over.is_over() {
        let messages = (number..number + WRITE).map(|number| format!("PUB {subject} 9\r\n{number:09}\r\n"));
        client.send(messages.collect::<String>());
        number += WRITE;
        // Paced by the server, so that its receivers can follow.
        client.settle();
    }
    client.send(format!("PUB {subject} 3\r\nend\r\n"));
    client.settle();
}

/// Expects every number in order.
fn receive(mut client: Client, what: &str) {
    for number in 0.. {
        let message = client.next().unwrap_or_else(|error| panic!("message {number} of {what}: {error}"));
        let payload = String::from_utf8_lossy(&message.payload).into_owned();
        if payload == "end" {
            assert!(number % WRITE == 0, "{what} ends after {number} messages");
            return;
        }
        assert!(payload == format!("{number:09}"), "{what} gets {payload} in place of {number}");
    }
}

#[test]
fn a_reload_loses_nothing_and_repeats_nothing() {
    let fill = |text: &str, choose: &mut dyn FnMut() -> usize| {
        CHANGES.iter().fold(text.to_owned(), |text, (mark, words)| text.replace(mark, words[choose()]))
    };
    let site = Site::start(&fill(CONFIG, &mut || 0));
    let text = std::fs::read_to_string(site.server.config_path()).expect("a configuration");
    let head = text.split("\naccounts {").next().expect("what comes before the accounts");
    let over = Over::default();
    thread::scope(|scope| {
        for (_, subject, receivers) in WAYS {
            for (place, (user, wanted)) in receivers.iter().enumerate() {
                let mut client = Client::connect(&site, place == 1, user);
                client.subscribe([*wanted]);
                scope.spawn(move || receive(client, &format!("{wanted} of {user}, published to {subject}")));
            }
        }
        for (user, subject, _) in WAYS {
            let (site, over) = (&site, &over);
            scope.spawn(move || publish(site, user, subject, over));
        }
        let mut random = Random::new(7_919);
        over.after(|| {
            for _ in 0..rounds(40) {
                // One in eight reloads changes nothing.
                let accounts = fill(CONFIG, &mut || usize::from(random.chance(1, 2)));
                site.reload(&format!("{head}{accounts}"));
            }
        });
    });
}
