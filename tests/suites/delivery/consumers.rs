//! A push consumer serves a returning subscriber at once, however long it had none.

use crate::delivery::client::Client;
use crate::delivery::{Punctuality, Site, rounds};

/// Consumers of the stream, each with a client of its own.
const CONSUMERS: usize = 12;

#[test]
fn a_receiver_that_returns_is_served_at_once() {
    let site = Site::start("jetstream { store_dir: \"@DIR@/js\" }");
    let mut publisher = Client::connect(&site, false, "");
    publisher.subscribe(["answers"]);
    publisher.request("$JS.API.STREAM.CREATE.S", r#"{"name":"S","subjects":["s"],"storage":"memory"}"#);
    let mut clients = Vec::new();
    for number in 0..CONSUMERS {
        let config = format!(
            r#"{{"stream_name":"S","config":{{"durable_name":"C{number}","deliver_subject":"d.{number}","ack_policy":"none"}}}}"#
        );
        publisher.request(&format!("$JS.API.CONSUMER.DURABLE.CREATE.S.C{number}"), &config);
        clients.push(Client::connect(&site, number % 3 == 0, ""));
    }
    // That takes seconds, without a subscriber.
    clients.iter_mut().for_each(Client::wait_for_silence);
    site.stop_timers();
    let mut punctuality = Punctuality::default();
    for round in 0..rounds(4) {
        let payload = round.to_string();
        publisher.send(format!("PUB s answers {}\r\n{payload}\r\n", payload.len()));
        publisher.next().expect("the message is stored");
        for (number, client) in clients.iter_mut().enumerate() {
            client.send(format!("SUB d.{number} {round}\r\n"));
            punctuality.note(client.expect([("s", payload.as_bytes())]));
            client.send(format!("UNSUB {round}\r\n"));
            // Otherwise the consumer may send the next message just as the subscription ends, and never repeats it.
            client.settle();
        }
    }
    punctuality.check();
}
