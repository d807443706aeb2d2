//! Block files that copies have given wrong names: found, and given back without losing a message.

use std::path::PathBuf;

use super::tests::{NOW, all_messages, changer, files, findings, is_sound};
use super::{Extent, apply, plan_repair, undo};
use crate::finding::FindingKind;
use crate::fixtures::Fixture;
use crate::layout::{Scope, StoreRoot};
use crate::tests::{key_ring, root};

fn rename(root: &StoreRoot, stream: &str, from: &str, to: &str) {
    let path = |name: &str| -> PathBuf { root.stream_dir("$G", stream).join("msgs").join(name) };
    root.disk.rename(&path(from), &path(to)).expect("it is there");
}

/// What is renamed, with or without the keys; `-` stands for taking the index away.
#[test]
fn misnamed_blocks_get_their_names_back_and_lose_nothing() {
    let swapped = ["2.blk t", "3.blk 2.blk", "t 3.blk"];
    let without_keys = ["1.blk t", "2.blk 1.blk", "t 2.blk"];
    let with_keys = ["1.blk t", "2.blk 1.blk", "t 2.blk", "1.key u", "2.key 1.key", "u 2.key"];
    let cases: [(&str, &str, &[&str]); 7] = [
        ("go-store-wq", "WQ", &swapped),
        ("go-store-wq", "WQ", &["2.blk 5.blk", "-"]),
        ("go-store-plain", "PLAIN", &["3.blk 12.blk"]),
        ("go-store-s2", "CMP", &swapped),
        ("go-store-chacha", "ENC", &without_keys),
        ("go-store-chacha", "ENC", &with_keys),
        ("go-store-chacha", "ENC", &["1.blk 30.blk", "1.key 30.key", "-"]),
    ];
    for (name, stream, renamed) in cases {
        let fixture = Fixture::unpack(name);
        let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
        let before = all_messages(&root, &keys);
        for pair in renamed {
            match pair.split_once(' ') {
                Some((from, to)) => rename(&root, stream, from, to),
                None => {
                    root.disk.remove_file(&root.stream_dir("$G", stream).join("msgs/index.db")).expect("it is there")
                }
            }
        }
        let what = format!("{name} {renamed:?}");
        let damaged = files(&root);
        assert_ne!(all_messages(&root, &keys), before, "{what}");
        let found = findings(&root, &keys);
        let misnamed = found.iter().filter(|(_, kind)| *kind == FindingKind::BlockMisnamed).count();
        assert_eq!(
            misnamed,
            if renamed.iter().any(|pair| pair.starts_with("t ")) { 2 } else { 1 },
            "{what}: {found:?}"
        );
        let streams = root.streams(&Scope::default()).expect("reads");
        let plan = plan_repair(&root, &streams, &keys, Extent::All, NOW, &mut |_| {}).expect("plans");
        assert!(plan.actions.iter().all(|planned| planned.loses.is_empty()), "{what}: {:?}", plan.actions);
        let applied = apply(&changer(&root, &keys), &plan).expect("applies");
        assert!(is_sound(&root, &keys), "{what}: {:?}", findings(&root, &keys));
        let after = all_messages(&root, &keys);
        // Without the index, messages that limits had removed may be back.
        assert!(before[stream].iter().all(|(seq, message)| after[stream].get(seq) == Some(message)), "{what}");
        undo(&root, &applied.undo_id).expect("can be undone");
        assert_eq!(files(&root), damaged, "{what}");
    }
}
