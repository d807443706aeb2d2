use bytes::Bytes;

use super::{CarrierId, RELAY_FRAME_KIND, Reachable, RelayEffect, RelayMessage, RelayTable};
use crate::ids::{Incarnation, ServerId};

fn server(id: u64) -> Reachable {
    Reachable { server: ServerId(id), ..Reachable::default() }
}

fn leafnode(id: u64, number: u64) -> Reachable {
    Reachable { attachment: Some((Incarnation(1), number)), ..server(id) }
}

/// Server 1, with the servers 2 and 3 on the carriers of these numbers.
fn hub() -> RelayTable {
    let mut table = RelayTable::new(server(1), Incarnation(1), true);
    [2, 3].into_iter().for_each(|id| table.add_direct(CarrierId(id), server(id)));
    table
}

#[test]
fn the_bytes_of_relayed_messages_stay() {
    assert_eq!(RELAY_FRAME_KIND, 2);
    let of_hub = Reachable { nats_id: "i".to_owned(), ..server(8) };
    let listed = Reachable { path: 4, name: "n".to_owned(), cluster: "C".to_owned(), ..leafnode(9, 2) };
    let frame = RelayMessage::Frame { from: ServerId(1), to: ServerId(2), content: Bytes::from_static(b"items") };
    for (message, fields) in [
        (RelayMessage::Attach { server: ServerId(9), incarnation: Incarnation(1), number: 2 }, &[1, 9, 1, 2][..]),
        (RelayMessage::Refused("x".to_owned()), &[2, 1, b'x']),
        (RelayMessage::Servers(vec![listed]), &[3, 1, 9, 4, 1, 1, 2, 1, b'n', 0, 1, b'C']),
        (RelayMessage::Servers(vec![of_hub]), &[3, 1, 8, 0, 0, 0, 1, b'i', 0]),
        (RelayMessage::RepeatLeaderships, &[4]),
        (frame, &[5, 1, 2]),
    ] {
        let head = [&[fields.len() as u8 + 4], fields, &crc32c::crc32c(fields).to_le_bytes()].concat();
        assert_eq!(message.head(), head);
        assert!((0..head.len()).all(|end| RelayMessage::decode(&head[..end].to_vec().into()).is_err()));
        assert_eq!(RelayMessage::decode(&[&head, message.content()].concat().into()), Ok(message));
    }
}

#[test]
fn a_cluster_without_leafnodes_sends_and_passes_on_nothing() {
    let mut table = hub();
    assert_eq!(table.take_effects(), []);
    assert_eq!(table.next_hop(CarrierId(2), ServerId(3)), None);
}

#[test]
fn lists_precede_the_link_and_a_replaced_connection_changes_only_its_entry() {
    let mut table = hub();
    table.add_leafnode(CarrierId(9), leafnode(9, 1), false).expect("it is new");
    let first = table.take_effects();
    let [.., RelayEffect::Send(CarrierId(9), RelayMessage::Servers(before)), RelayEffect::Open(..)] = &first[..] else {
        panic!("{first:?}")
    };
    assert_eq!(table.next_hop(CarrierId(9), ServerId(3)), Some(CarrierId(3)));
    assert_eq!(table.next_hop(CarrierId(3), ServerId(9)), Some(CarrierId(9)));

    table.add_direct(CarrierId(4), server(3));
    let second = table.take_effects();
    let [RelayEffect::Send(CarrierId(4), _), RelayEffect::Send(_, RelayMessage::Servers(after))] = &second[..] else {
        panic!("{second:?}")
    };
    assert_eq!(before.iter().zip(after).map(|(old, new)| old == new).collect::<Vec<_>>(), [true, true, false]);
}

#[test]
fn the_latest_connection_of_a_leafnode_counts_and_none_takes_the_id_of_the_hub() {
    let mut table = hub();
    for taken in [1, 2] {
        assert!(table.add_leafnode(CarrierId(8), leafnode(taken, 1), false).is_err());
    }
    table.add_leafnode(CarrierId(9), leafnode(9, 1), false).expect("it is new");
    table.take_effects();
    table.handle_servers(CarrierId(2), Some(vec![leafnode(9, 2)]));
    assert!(table.take_effects().contains(&RelayEffect::Close(ServerId(9))));
    assert!(table.leads_to(CarrierId(2), ServerId(9)) && table.leafnode(CarrierId(9)).is_none());
}
