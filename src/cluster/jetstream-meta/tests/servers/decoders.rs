//! The decoders, on what servers have really sent and stored.

use std::collections::BTreeMap;
use std::path::Path;

use jetstream_meta::{Request, reencode};
use raft_group::{Payload, RaftLog, StreamId};

use crate::network::{ACCOUNT, Network, config};
use crate::streams::tagged;

/// Returns control messages, entries and the content of a snapshot, in the order of [`reencode`].
fn samples() -> [Vec<Vec<u8>>; 3] {
    let mut network = Network::new(4, 1);
    network.servers.iter_mut().for_each(|server| server.settings.tuning.snapshot_bytes = u64::MAX);
    let mut network = network.started();
    network.create(tagged("S", 1, &["!x"])).unwrap();
    network.update(tagged("S", 3, &["!x"])).unwrap();
    network.create(config("T", 1)).unwrap();
    network.request(Request::Delete { account: ACCOUNT.into(), stream: "T".into(), attempt: None }).unwrap();
    network.remove(3).unwrap();
    network.until("n3 to leave", |it| it.process(3).is_removed);
    network.settle();
    network.process(0).meta.stop();
    let files = &network.servers[0].files;
    let log = files.log.states().into_iter().find(|state| state.identity.stream == StreamId::META).unwrap();
    let entries = files.log.load(log).entries.into_iter().filter_map(|entry| match entry.payload {
        Payload::Data(data) => Some(data.to_vec()).filter(|data| !data.is_empty()),
        Payload::Membership(_) => None,
    });
    let snapshot = files.disk.contents(Path::new("/meta/mark")).unwrap();
    let mut controls = BTreeMap::new();
    network.controls.iter().for_each(|control| _ = controls.insert(control[0], control.to_vec()));
    [controls.into_values().collect(), entries.collect(), vec![snapshot[1..snapshot.len() - 4].to_vec()]]
}

#[test]
fn whole_inputs_come_back_and_cut_or_changed_ones_do_no_harm() {
    for (kind, samples) in samples().into_iter().enumerate() {
        assert!(!samples.is_empty());
        for sample in samples {
            assert_eq!(reencode(&sample)[kind].as_ref(), Some(&sample));
            for at in 0..sample.len() {
                // An entry ends where any of its changes ends. Its length is known from the log or the checksum.
                let cut = &reencode(&sample[..at])[kind];
                assert!(cut.is_none() || (kind == 1 && cut.as_deref() == Some(&sample[..at])) || kind == 2);
                for mask in [1, 0x80] {
                    let mut changed = sample.clone();
                    changed[at] ^= mask;
                    if let Some(bytes) = &reencode(&changed)[kind] {
                        assert_eq!(reencode(bytes)[kind].as_ref(), Some(bytes));
                    }
                }
            }
        }
    }
}

#[test]
fn an_unknown_level_or_kind_is_not_skipped() {
    assert!(reencode(&[1, 8, 5])[1].is_some());
    assert!(reencode(&[level::Level::SUPPORTED.0 + 1, 8, 5])[1].is_none());
    assert!(reencode(&[1, 8, 5, 99])[1].is_none());
}
