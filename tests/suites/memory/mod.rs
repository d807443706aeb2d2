//! Memory after load: a minute after a load has ended, a server uses at most twice the memory of one that has just started
//! with the same content.
//!
//! A long run repeats each load, which must not need more with every repetition.

use std::time::{Duration, Instant};

use rustix::process::Signal;
use serde_json::json;
use support::{Client, Error, Implementation, Launch, Server, publication, wait_until};

/// How long after the end of a load memory may take to return to the system.
const PATIENCE: Duration = Duration::from_secs(60);

/// A server and what it used when it had just started.
struct Soak {
    server: Server,
    fresh_bytes: u64,
}

impl Soak {
    /// Starts a server, and lets one client connect and leave, so that code which every load runs is in memory.
    fn start(config: &str) -> Self {
        let server = Launch::new(Implementation::NatsRs).config(config).start().expect("the server starts");
        drop(connect(&server));
        let mut soak = Self { server, fresh_bytes: 0 };
        soak.has_content();
        soak
    }

    /// Takes what the server uses now as that of a fresh one: it has the content that stays, and has used it once.
    fn has_content(&mut self) {
        self.fresh_bytes = self.server.process().resident_bytes().expect("the server runs");
    }

    /// Repeats a load, and waits after each repetition until its memory has returned to the system.
    fn run(&self, name: &str, mut load: impl FnMut(&Server, u64)) {
        let rounds = test_size::size(1, 2, 100);
        for round in 0..rounds {
            load(&self.server, round);
            self.wait_for_memory(&format!("{name}, round {round}"));
        }
    }

    fn wait_for_memory(&self, name: &str) {
        let (process, fresh, end) = (self.server.process(), self.fresh_bytes, Instant::now());
        let loaded = process.resident_bytes().expect("the server runs");
        let what = format!("at most twice {} KiB of memory after {name}", fresh >> 10);
        let used = || process.resident_bytes().map(|used| (used <= 2 * fresh).then_some(used));
        let used = wait_until(&what, PATIENCE, used).unwrap_or_else(|error: Error| {
            let used = process.resident_bytes().unwrap_or_default() >> 10;
            panic!("{error}: {used} KiB, {} KiB at the end of the load", loaded >> 10)
        });
        let took = end.elapsed().as_secs_f64();
        println!("{name}: fresh {} KiB, loaded {}, {} after {took:.1} s", fresh >> 10, loaded >> 10, used >> 10);
    }

    /// Reads another configuration, and waits until it is in use.
    fn reload(&self, config: &str) {
        let text = std::fs::read_to_string(self.server.config_path()).expect("the configuration is there");
        let listen = text.lines().next().expect("the first line has the port");
        std::fs::write(self.server.config_path(), format!("{listen}\nserver_name: S1\n{config}\n"))
            .expect("the folder can be written");
        let count = || self.server.log().matches("Reloaded server configuration").count();
        let before = count();
        self.server.signal(Signal::HUP).expect("the server runs");
        wait_until("the reload", PATIENCE, || Ok((count() > before).then_some(()))).expect("a valid configuration");
    }
}

fn connect(server: &Server) -> Client {
    Client::connect(server.address(), "").expect("the server accepts connections")
}

/// Publishes the same message `count` times in one write.
fn publish(client: &mut Client, subject: &str, count: usize, payload: &[u8]) {
    client.send(publication(subject, "", b"", payload).repeat(count)).expect("the connection is open");
}

/// Takes `count` messages of a consumer and acknowledges none.
fn fetch(client: &mut Client, consumer: &str, count: usize) {
    let body = json!({"batch": count, "expires": 30_000_000_000_u64}).to_string();
    let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{consumer}");
    client.send_request(&subject, &[], body.as_bytes()).expect("the connection is open");
    for _ in 0..count {
        let message = client.next_message().expect("a message");
        assert!(message.headers.is_empty(), "{}", message.headers);
    }
}

/// A connection that stays publishes to streams that are deleted.
#[test]
fn deleted_streams_leave_nothing_behind_a_client_that_stays() {
    let soak = Soak::start("jetstream { store_dir: \"@DIR@/js\" }");
    let mut client = connect(&soak.server);
    soak.run("deleted streams", |_, round| {
        for number in 0..60 {
            let (name, subject) = (format!("S{round}_{number}"), format!("s.{round}.{number}"));
            let config = json!({"name": name, "subjects": [subject], "storage": "memory"});
            client.expect_api(&format!("STREAM.CREATE.{name}"), &config);
            for _ in 0..3 {
                publish(&mut client, &subject, 500, &[b'x'; 2000]);
            }
            client.expect_api(&format!("STREAM.DELETE.{name}"), &json!({}));
        }
    });
}

/// Clients subscribe, are sent more than they read, and leave, while the publisher stays.
#[test]
fn clients_that_left_leave_nothing_behind() {
    let soak = Soak::start("");
    let mut publisher = connect(&soak.server);
    soak.run("clients that left", |server, round| {
        for number in 0..10 {
            let subject = format!("c.{round}.{number}");
            let subscribed = || {
                let mut client = connect(server);
                client.subscribe(&subject).expect("subscribed");
                client
            };
            let clients: Vec<Client> = std::iter::repeat_with(subscribed).take(50).collect();
            for _ in 0..3 {
                publish(&mut publisher, &subject, 200, &[b'x'; 10_000]);
            }
            drop(clients);
        }
    });
}

/// Each reload replaces all accounts by others.
#[test]
fn accounts_that_a_reload_removes_are_dropped() {
    let soak = Soak::start("");
    soak.run("removed accounts", |_, round| {
        for reload in 0..25 {
            let account =
                |number| format!("A{round}_{reload}_{number} {{ users: [{{user: u{number}, password: p}}] }}\n");
            let accounts: String = (0..400).map(account).collect();
            soak.reload(&format!("accounts {{\n{accounts}}}"));
        }
        soak.reload("");
    });
}

/// The configuration is large, and read again and again.
#[test]
fn reloads_of_many_users_do_not_add_up() {
    let user = |number| {
        format!("{{user: user{number}, password: secret{number}, permissions: {{publish: \"a.{number}.>\"}}}}\n")
    };
    let users: String = (0..10_000).map(user).collect();
    let config = format!("no_auth_user: user0, authorization {{ users = [\n{users}] }}");
    let soak = Soak::start(&config);
    soak.run("reloads of 10,000 users", |_, _| {
        for reload in 0..4 {
            soak.reload(&format!("{config}\nmax_payload: {}", 1000 + reload));
        }
    });
}

/// Messages that are as large as they may be.
#[test]
fn large_messages_leave_no_buffers() {
    let soak = Soak::start("max_payload: 64MB, max_pending: 128MB, jetstream { store_dir: \"@DIR@/js\" }");
    let (mut publisher, mut receiver) = (connect(&soak.server), connect(&soak.server));
    let sid = receiver.subscribe("large").expect("subscribed");
    let config = json!({"name": "LARGE", "subjects": ["large"], "storage": "file"});
    publisher.expect_api("STREAM.CREATE.LARGE", &config);
    let body = vec![b'x'; 60 << 20];
    soak.run("messages of 60 MiB", |_, _| {
        publish(&mut publisher, "large", 2, &body);
        for _ in 0..2 {
            assert_eq!(receiver.next(&sid).expect("a message").payload.len(), body.len());
        }
        publisher.expect_api("STREAM.PURGE.LARGE", &json!({}));
    });
}

/// Many messages are delivered and never acknowledged, then the stream is purged.
#[test]
fn pending_acknowledgements_go_with_their_messages() {
    let mut soak = Soak::start("jetstream { store_dir: \"@DIR@/js\" }");
    let mut client = connect(&soak.server);
    client.expect_api("STREAM.CREATE.WORK", &json!({"name": "WORK", "subjects": ["work"]}));
    let consumer = json!({"stream_name": "WORK", "config":
        {"durable_name": "c", "ack_policy": "explicit", "max_ack_pending": 10_000_000}});
    client.expect_api("CONSUMER.CREATE.WORK.c", &consumer);
    publish(&mut client, "work", 10, b"x");
    fetch(&mut client, "WORK.c", 10);
    soak.has_content();
    soak.run("pending acknowledgements", |_, _| {
        for _ in 0..15 {
            publish(&mut client, "work", 10_000, b"x");
            fetch(&mut client, "WORK.c", 10_000);
        }
        client.expect_api("STREAM.PURGE.WORK", &json!({}));
    });
}
