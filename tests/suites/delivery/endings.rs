//! A subscription ends precisely where its client wants it to, whichever thread delivers at that moment.

use std::thread;

use support::Random;

use crate::delivery::client::Client;
use crate::delivery::{Over, Site, rounds};

/// Clients that publish at the same time.
const PUBLISHERS: u64 = 4;

/// Publishes to one subject, some messages with each write, until the test ends.
fn publish(site: &Site, seed: u64, over: &Over) {
    let mut random = Random::new(seed);
    let mut client = Client::connect(site, false, "");
    while !over.is_over() {
        let count = usize::try_from(1 + random.below(40)).expect("few");
        client.send("PUB x 1\r\n.\r\n".repeat(count));
        client.settle();
    }
}

/// Receives until the subscription `sid` has got `wanted` messages, or another one that gets the same has got `others` more;
/// returns how many `sid` has got.
fn receive(client: &mut Client, sid: &str, wanted: u64, others: u64) -> u64 {
    let (mut own, mut other) = (0, 0);
    while own < wanted && other < others {
        let message = client.next().expect("a message");
        *(if message.sid == sid { &mut own } else { &mut other }) += 1;
    }
    own
}

#[test]
fn a_subscription_with_a_maximum_gets_that_many_messages() {
    let site = Site::start("");
    let over = Over::default();
    thread::scope(|scope| {
        for publisher in 1..=PUBLISHERS {
            let (site, over) = (&site, &over);
            scope.spawn(move || publish(site, publisher * 7_919, over));
        }
        let mut random = Random::new(7_919);
        let mut client = Client::connect(&site, false, "");
        client.subscribe(["x"]);
        over.after(|| {
            for round in 1..=rounds(50) {
                let sid = round.to_string();
                client.send(format!("SUB x {sid}\r\n"));
                // Messages come in before the server knows how many there may be.
                let before = receive(&mut client, &sid, 1 + random.below(300), u64::MAX);
                let max = before + 1 + random.below(300);
                client.send(format!("UNSUB {sid} {max}\r\nPING\r\n"));
                // More than that may have come, but only before the server knew.
                let known = before + client.count_until_pong(&sid);
                let all = known + receive(&mut client, &sid, u64::MAX, max + 300);
                assert!(
                    all == max.max(known),
                    "round {round}: {all} messages with a maximum of {max}, {known} at first"
                );
            }
        });
    });
}
