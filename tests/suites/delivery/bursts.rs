//! Every receiver gets everything that is published in one write, also while the server reloads and other clients
//! subscribe, unsubscribe and disconnect.

use std::time::Duration;

use rustix::process::Signal;
use support::{Random, publication};

use crate::delivery::client::Client;
use crate::delivery::{Punctuality, Site, rounds};

/// Subjects in groups; a receiver wants whole groups, so that some subjects have a single one and others have many.
const GROUPS: [[&str; 3]; 4] = [["a.1", "a.2", "a.3"], ["b.1", "b.2", "b.3"], ["c.1", "c.2", "c.3"], ["d", "e", "f"]];

/// Sizes on both sides of what a server treats differently: runs, shared bodies, full buffers, records of TLS.
const SIZES: [usize; 14] = [0, 5, 5, 5, 20, 100, 500, 4_000, 4_095, 4_100, 8_200, 16_400, 33_000, 66_000];

/// Audiences that are there at the same time; each hears subjects of its own.
const AUDIENCES: u64 = 6;

/// Messages as they were published.
type Burst = Vec<(String, Vec<u8>)>;

/// A few stretches of messages that are alike, from some bytes to some tens of thousands.
fn burst(audience: u64, random: &mut Random) -> Burst {
    let mut burst = Burst::new();
    for _ in 0..=random.below(4) {
        let group = random.pick(&GROUPS).copied().unwrap_or_default();
        let subject = format!("{audience}.{}", random.pick(&group).expect("a subject"));
        let size = *random.pick(&SIZES).expect("a size");
        let count = (10_usize << random.below(14)) / (size + 10) + 1;
        for _ in 0..count {
            let number = burst.len().to_string().into_bytes();
            let payload = number.into_iter().chain(std::iter::repeat(b'.')).take(size).collect();
            burst.push((subject.clone(), payload));
        }
    }
    burst
}

fn publish(burst: &Burst) -> Vec<u8> {
    let messages: Vec<_> = burst.iter().map(|(subject, payload)| publication(subject, "", b"", payload)).collect();
    messages.concat()
}

/// A client and the groups that it subscribes to.
struct Receiver {
    client: Client,
    subjects: Vec<String>,
}

impl Receiver {
    fn new(site: &Site, audience: u64, random: &mut Random) -> Self {
        let groups: Vec<usize> = (0..GROUPS.len()).filter(|_| random.chance(1, 2)).collect();
        let subjects = groups.iter().flat_map(|group| GROUPS[*group]).map(|subject| format!("{audience}.{subject}"));
        let subjects: Vec<String> = subjects.collect();
        let mut client = Client::connect(site, random.chance(1, 2), "");
        // Everything by one subscription, or each subject by one of its own.
        if groups.len() == GROUPS.len() {
            client.subscribe([format!("{audience}.>").as_str()]);
        } else {
            client.subscribe(subjects.iter().map(String::as_str));
        }
        Self { client, subjects }
    }
}

/// Changes what the server has to consider while a burst is on its way: its configuration, or the subscriptions of a guest.
fn disturb(site: &Site, audience: u64, guest: &mut Client, random: &mut Random) {
    match random.below(6) {
        0 => site.server.signal(Signal::HUP).expect("the server runs"),
        1 => guest.send(format!("SUB {audience}.> 1\r\n")),
        2 => guest.send(format!("SUB {audience}.*.* 2\r\nUNSUB 2 5\r\n")),
        3 => guest.send("UNSUB 1\r\n"),
        // It closes the connection without UNSUB.
        4 => *guest = Client::connect(site, random.chance(1, 2), ""),
        _ => {}
    }
}

#[test]
fn every_message_of_a_burst_arrives_although_its_receivers_are_silent() {
    let site = Site::start("");
    let mut random = Random::new(7_919);
    let mut publishers = [false, true].map(|has_tls| Client::connect(&site, has_tls, ""));
    let mut audiences: Vec<Vec<Receiver>> = (0..AUDIENCES)
        .map(|audience| (0..=random.below(4)).map(|_| Receiver::new(&site, audience, &mut random)).collect())
        .collect();
    audiences.iter_mut().flatten().for_each(|receiver| receiver.client.wait_for_silence());
    site.stop_timers();
    let mut guest = Client::connect(&site, false, "");
    let mut punctuality = Punctuality::default();
    for round in 0..rounds(100) {
        let audience = random.below(AUDIENCES);
        let burst = burst(audience, &mut random);
        println!("round {round}: {} messages for audience {audience}", burst.len());
        disturb(&site, audience, &mut guest, &mut random);
        publishers[usize::from(random.chance(1, 2))].send(publish(&burst));
        // While one receiver waits, the messages of the later ones arrive too.
        let mut longest = Duration::ZERO;
        let receivers = audiences.iter_mut().zip(0..).find(|(_, number)| *number == audience);
        for receiver in receivers.into_iter().flat_map(|(receivers, _)| receivers) {
            let wanted = burst.iter().filter(|(subject, _)| receiver.subjects.contains(subject));
            let waited = receiver.client.expect(wanted.map(|(subject, payload)| (subject.as_str(), &payload[..])));
            longest = longest.max(waited);
            punctuality.note(longest);
        }
        // The guest reads what it has received, or the server would close its connection in the end.
        guest.settle();
    }
    punctuality.check();
}
