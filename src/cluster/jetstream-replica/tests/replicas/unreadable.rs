//! Replicas on disks with unreadable sectors and damaged lengths.

use std::time::Duration;

use disk::{Disk, Fault, FaultKind, Operation};

use crate::cluster::config;
use crate::trio::{Trio, payload};

const MESSAGES: u64 = 40;

fn filled() -> Trio {
    let mut trio = Trio::new(config(r#""allow_direct":true"#));
    trio.publish(MESSAGES);
    trio.pass(Duration::from_secs(11));
    trio
}

fn assert_heals(trio: &mut Trio, at: usize) {
    if let Some(applied) = trio.servers[at].replica.as_mut().and_then(|replica| replica.applied_mut()) {
        applied.store_mut().scrub(u64::MAX).expect("damage is no error");
    }
    let payloads = trio.wait_until_equal().messages.into_iter().map(|message| message.payload);
    assert!(payloads.eq((1..=MESSAGES).map(|seq| payload(seq).into_bytes())));
}

#[test]
fn an_unreadable_page_in_any_file_of_a_stopped_replica_heals() {
    for place in 0.. {
        let mut trio = filled();
        trio.stop(0);
        let disk = trio.servers[0].disk.clone();
        let mut files = disk.files().into_iter().filter(|(path, _)| path.starts_with("/data"));
        let Some((path, _)) = files.nth(place) else { break };
        eprintln!("{}", path.display());
        disk.make_unreadable(&path, 0);
        trio.start(0);
        assert_heals(&mut trio, 0);
    }
}

#[test]
fn a_leader_does_not_deny_a_message_on_an_unreadable_page() {
    let mut trio = filled();
    let leader = trio.leader();
    assert!(trio.servers[leader].disk.make_unreadable(&Trio::block(1), 0));
    assert!(!trio.get(leader, r#"{"seq":1}"#).contains("404"));
    assert!(trio.status(leader).damaged_msgs > 0);
    assert_heals(&mut trio, leader);
    assert!(trio.servers[leader].disk.read(&Trio::block(1), u64::MAX).is_ok());
    assert_eq!(trio.counts.fetched, 0, "it takes no transfer");
}

#[test]
fn a_block_that_the_device_cannot_open_is_fetched() {
    let mut trio = filled();
    let (operation, kind) = (Operation::Open, FaultKind::Device);
    trio.servers[1].disk.add_fault(Fault { operation, path_part: "/1.blk".to_owned(), skip: 0, times: 1, kind });
    assert_heals(&mut trio, 1);
}

#[test]
fn a_damaged_length_changes_no_message() {
    for is_stopped in [false, true] {
        let mut trio = filled();
        if is_stopped {
            trio.stop(1);
        }
        let disk = trio.servers[1].disk.clone();
        let blocks = || (1..20).filter_map(|number| disk.contents(&Trio::block(number))).collect::<Vec<_>>();
        let intact = blocks();
        for number in 1..=intact.len() as u64 {
            // The subject of the first record gains or loses a byte.
            assert!(disk.flip(&Trio::block(number), 20, 1));
        }
        if is_stopped {
            trio.start(1);
        }
        assert_heals(&mut trio, 1);
        trio.pass(Duration::from_secs(5));
        assert!(blocks()[..intact.len()] == intact, "the files are right again");
    }
}
