use std::time::Duration;

use clock::Moment;
use jetstream_api::short_hash;
use raft_group::ServerId;
use store_format::consumer::{ConsumerState, SequencePair};
use store_format::inventory::{Assigned, ConsumerFiles, Inventory, ListedConsumer, ListedStream, LogEnd, StreamFiles};

use super::{AwaitedStreams, Beginning, Choice, Fetches, Inventories, InventoryMessage};

const ALL: &[u64] = &[0, 1, 2];

fn assigned(created: &str, servers: &[u64]) -> Assigned {
    let peers = servers.iter().map(|server| short_hash(&format!("n{server}"))).collect();
    Assigned { created: created.to_owned(), group: format!("G{created}"), peers, ..Assigned::default() }
}

fn end(index: u64) -> LogEnd {
    LogEnd { term: 1, index }
}

fn at(seq: u64) -> ConsumerState {
    ConsumerState { delivered: SequencePair { consumer_seq: seq, stream_seq: seq }, ..ConsumerState::default() }
}

/// `files`: the end of its log, and its position.
fn consumer(name: &str, servers: &[u64], files: Option<(u64, u64)>) -> ListedConsumer {
    let files = files.map(|(index, seq)| {
        let mut state = Vec::new();
        at(seq).encode_exact(&mut state);
        ConsumerFiles { end: end(index), state: Some(state) }
    });
    ListedConsumer { name: name.to_owned(), assigned: assigned("1", servers), files }
}

/// An inventory with the stream `S`. `files`: the end of its log, its last sequence and its messages.
fn inventory(meta: u64, assigned: Assigned, files: Option<[u64; 3]>, consumers: &[ListedConsumer]) -> Inventory {
    let files = files.map(|[index, last_seq, messages]| StreamFiles { end: end(index), last_seq, messages });
    let stream = ListedStream { account: "A".into(), name: "S".into(), assigned, files, consumers: consumers.to_vec() };
    Inventory { end: end(meta), servers: self::assigned("", ALL).peers, streams: vec![stream] }
}

fn seen_from(own: usize, all: &[Inventory]) -> Inventories {
    let mut known = Inventories::new(ServerId(own as u64), &format!("n{own}"), all[own].clone());
    for (server, inventory) in (0..).zip(all) {
        known.insert(
            ServerId(server),
            &format!("n{server}"),
            Inventory::decode(inventory.encode().as_bytes()).unwrap(),
        );
    }
    known
}

fn beginning(known: &Inventories) -> Option<Beginning<'_>> {
    if let Some(Choice::Begin(beginning)) = known.choose("A", "S") { Some(beginning) } else { None }
}

fn founders(all: &[Inventory]) -> Vec<usize> {
    (0..all.len()).filter(|own| beginning(&seen_from(*own, all)).is_some()).collect()
}

#[test]
fn exactly_the_replica_with_the_latest_state_begins() {
    let of = |files: &[[u64; 3]]| -> Vec<_> {
        files.iter().map(|it| inventory(5, assigned("1", ALL), Some(*it), &[])).collect()
    };
    assert_eq!(founders(&of(&[[30, 20, 19], [20, 20, 20], [20, 20, 20]])), [0], "a deletion");
    assert_eq!(founders(&of(&[[30, 20, 20], [30, 20, 19], [20, 20, 18]])), [1], "a deletion that only one has applied");
    assert_eq!(founders(&of(&[[30, 22, 22], [31, 21, 21], [20, 20, 20]])), [0], "a message that only one has applied");
    assert_eq!(founders(&of(&[[9, 9, 9]; 3])).len(), 1);
    assert_eq!(founders(&of(&[[9, 9, 9], [8, 9, 9]])), [0], "a majority");
    assert!(founders(&of(&[[9, 9, 9]])).is_empty(), "a minority");
}

#[test]
fn entries_that_a_later_leader_has_replaced_do_not_continue() {
    let at = |term, last_seq| {
        let mut inventory = inventory(5, assigned("1", ALL), Some([last_seq; 3]), &[]);
        inventory.streams[0].files.as_mut().unwrap().end.term = term;
        inventory
    };
    assert_eq!(founders(&[at(1, 90), at(2, 15), at(2, 14)]), [1]);
    assert_eq!(founders(&[at(1, 90), at(2, 15), at(0, 16)]), [2], "the end of its log is unknown");
}

#[test]
fn the_latest_assignments_decide_what_exists_and_where() {
    let stale = inventory(5, assigned("1", &[0]), Some([0, 50, 50]), &[]);
    let recreated = |files| inventory(7, assigned("2", &[1]), files, &[]);
    let all = [stale, recreated(Some([0, 1, 1])), recreated(None)];
    assert_eq!((seen_from(0, &all).choose("A", "S"), founders(&all)), (Some(Choice::Deleted), vec![1]));

    let scaled = |files| inventory(7, Assigned { config: "{}".into(), ..assigned("1", &[1]) }, files, &[]);
    let all = [inventory(5, assigned("1", ALL), Some([20, 20, 20]), &[]), scaled(Some([0, 20, 3])), scaled(None)];
    assert_eq!(founders(&all), [1]);
    let all = [
        inventory(5, assigned("1", &[1]), None, &[]),
        inventory(5, assigned("1", &[1]), Some([0, 1, 1]), &[]),
        scaled(None),
    ];
    assert!(beginning(&seen_from(1, &all)).unwrap().is_changed);
}

#[test]
fn each_consumer_continues_from_its_own_best_replica() {
    let server = |meta, index, consumers: &[_]| inventory(meta, assigned("1", ALL), Some([index, 9, 9]), consumers);
    let all = [
        server(
            5,
            9,
            &[consumer("gone", ALL, Some((1, 1))), consumer("r1", &[2], None), consumer("r3", ALL, Some((4, 8)))],
        ),
        server(
            7,
            8,
            &[consumer("new", ALL, Some((1, 0))), consumer("r1", &[2], None), consumer("r3", ALL, Some((6, 2)))],
        ),
        server(
            7,
            8,
            &[consumer("new", ALL, None), consumer("r1", &[2], Some((0, 7))), consumer("r3", ALL, Some((5, 8)))],
        ),
    ];
    let known = seen_from(0, &all);
    let Beginning { consumers, deleted, obstacle, .. } = beginning(&known).unwrap();
    let chosen: Vec<_> = consumers.into_iter().map(|it| (it.name, it.state, it.is_current)).collect();
    assert_eq!(chosen, [("new", Some(at(0)), false), ("r1", Some(at(7)), false), ("r3", Some(at(2)), false)]);
    assert_eq!((deleted, obstacle), (vec!["gone"], None));
    assert!(beginning(&seen_from(0, &all[..2])).unwrap().obstacle.unwrap().contains("consumer r1"));
}

#[test]
fn an_inventory_arrives_in_parts_although_notes_are_lost_and_repeated() {
    let (mut fetches, server, now) = (Fetches::default(), ServerId(1), Moment::default());
    let later = |seconds| now + Duration::from_secs(seconds);
    assert_eq!(fetches.take_due(&[server], now), [(server, InventoryMessage::Want(0))]);
    assert_eq!(fetches.handle_part(server, 0, 5, b"abc", now), Some(InventoryMessage::Want(3)));
    assert_eq!(fetches.handle_part(server, 0, 5, b"abc", now), None);
    assert!(fetches.take_due(&[server], now).is_empty());
    assert_eq!(fetches.take_due(&[server], later(1)), [(server, InventoryMessage::Want(3))]);
    assert!(fetches.is_waiting(&[server], later(29)) && !fetches.is_waiting(&[server], later(30)));
    assert_eq!(fetches.handle_part(server, 3, 5, b"de", now), None);
    assert_eq!(fetches.take_complete(), [(server, b"abcde".to_vec())]);
    assert!(!fetches.is_waiting(&[server], now) && fetches.take_due(&[server], later(9)).is_empty());
    let part = InventoryMessage::Part { offset: 3, total: 5, bytes: "de".into() };
    assert_eq!((part.encode(), InventoryMessage::decode(b"{}")), (vec![2, 3, 5, 2, b'd', b'e'], None));
}

#[test]
fn a_stream_is_awaited_while_it_or_a_stored_consumer_lacks_a_majority() {
    let lacks = |servers: &[u64], consumers: &[ListedConsumer], name: &str, present: &[&str]| {
        let awaited = AwaitedStreams::of(&inventory(1, assigned("1", servers), None, consumers));
        awaited.lacks_servers("A", name, present.iter().copied())
    };
    assert!(lacks(&[2], &[], "S", &["n0", "n1"]) && lacks(ALL, &[], "S", &["n0", "new"]));
    assert!(!lacks(&[2], &[], "S", &["n2"]) && !lacks(ALL, &[], "S", &["n0", "n1"]));
    assert!(!lacks(&[2], &[], "OTHER", &[]));
    let mut single = consumer("C", &[2], None);
    assert!(lacks(ALL, &[single.clone()], "S", &["n0", "n1"]));
    single.assigned.is_volatile = true;
    assert!(!lacks(ALL, &[single], "S", &["n0", "n1"]));
}
