//! A client that the server disconnects receives everything that was sent before, and the reason. What a client
//! sends before it disconnects is delivered.

use std::thread;

use rustix::process::Signal;
use support::Random;

use crate::delivery::client::Client;
use crate::delivery::{Site, rounds};

/// Clients that are closed in one round.
const CLIENTS: u64 = 24;

/// A message for a client.
fn payload(client: u64, number: u64) -> Vec<u8> {
    let mut payload = format!("{client} {number} ").into_bytes();
    payload.resize(payload.len() + 3_000, b'.');
    payload
}

/// Closes clients that have not read yet: half of them for what they say, then the others because the server stops.
#[test]
fn a_client_that_is_closed_gets_what_was_sent_before() {
    for seed in 1..=rounds(2) {
        let mut random = Random::new(seed * 7_919);
        let mut site = Site::start("");
        let mut publisher = Client::connect(&site, false, "");
        let connect = |number| {
            let mut client = Client::connect_narrow(&site, number % 4 > 0);
            client.subscribe([format!("c.{number}").as_str()]);
            (number, 150 + random.below(150), client)
        };
        let mut clients: Vec<_> = (0..CLIENTS).map(connect).collect();
        for (number, count, _) in &clients {
            let messages = (0..*count).map(|message| payload(*number, message));
            let lines =
                messages.map(|body| [format!("PUB c.{number} {}\r\n", body.len()).as_bytes(), &body, b"\r\n"].concat());
            publisher.send(lines.collect::<Vec<_>>().concat());
        }
        publisher.settle();
        let others = clients.split_off(clients.len() / 2);
        for (_, _, client) in &mut clients {
            client.send("NONSENSE\r\n");
        }
        let read = |clients: Vec<(u64, u64, Client)>, last: &'static [u8]| {
            let readers: Vec<_> = clients.into_iter().map(|client| thread::spawn(move || read(client, last))).collect();
            readers.into_iter().for_each(|reader| reader.join().expect("everything is there"));
        };
        read(clients, b"-ERR 'Unknown Protocol Operation'\r\n");
        site.server.signal(Signal::TERM).expect("it runs");
        read(others, b"");
        site.server.wait_exit(crate::delivery::PATIENCE).expect("it stops");
    }
}

/// The server is paused, so that it finds a message for each client before that client's last message and its end.
#[test]
fn the_last_messages_of_a_client_arrive_although_a_write_to_it_fails() -> support::Result<()> {
    let site = Site::start("");
    let mut observer = support::Client::connect(site.server.address(), "")?;
    observer.set_patience(crate::delivery::PATIENCE);
    let last = observer.subscribe("last")?;
    let mut clients = Vec::new();
    for _ in 0..CLIENTS {
        let mut client = site.server.connect()?;
        client.send("SUB news 1\r\n")?;
        client.ping()?;
        clients.push(client);
    }
    observer.flush()?;
    site.server.pause()?;
    // A large message is written at once.
    observer.publish("news", "", &[], &[b'.'; 8_000])?;
    for mut client in clients {
        client.send("PUB last 0\r\n\r\n")?;
        client.reset();
    }
    site.server.signal(Signal::CONT)?;
    (0..CLIENTS).try_for_each(|_| observer.next(&last).map(drop))
}

/// Reads to the end of the connection, and compares that with what was published.
fn read((client, count, mut connection): (u64, u64, Client), last: &[u8]) {
    let messages = (0..count).map(|number| payload(client, number));
    let lines =
        messages.map(|body| [format!("MSG c.{client} 0 {}\r\n", body.len()).as_bytes(), &body, b"\r\n"].concat());
    let expected = [lines.collect::<Vec<_>>().concat(), last.to_vec()].concat();
    let mut got = connection.read_to_close();
    if let Some(place) = memchr::memmem::find(&got, b"PING\r\n") {
        got.drain(place..place + 6);
    }
    let same = got.iter().zip(&expected).take_while(|(got, expected)| got == expected).count();
    assert!(
        got.len() == expected.len() && same == got.len(),
        "client {client} got {} bytes of {}, {same} of them right; then comes \"{}\"",
        got.len(),
        expected.len(),
        got[same..].iter().take(100).copied().collect::<Vec<_>>().escape_ascii()
    );
}
