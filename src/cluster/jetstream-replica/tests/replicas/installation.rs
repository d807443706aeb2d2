//! A crash at any disk operation of a transfer leaves the old replica or the new one.

use clock::Rng;
use disk::{CrashOutcome, SimDisk};
use jetstream::store_config;
use jetstream_replica::EntryId;
use store::{Durability, FileStore, HeldSnapshot, Staging, StoreConfig};

use crate::seeds;
use crate::snapshots::{Case, snapshot};

/// Fetches all blocks and installs them, as a receiver does.
fn transfer(held: &HeldSnapshot, case: &Case, disk: &SimDisk, local: &StoreConfig) -> store::Result<()> {
    let mut staging = Staging::new("S", Some(case.location(disk)));
    let fetch = staging.grant().begin(held.snapshot().clone(), local.is_compressed, || Ok(()))?;
    for number in held.snapshot().index.blocks.iter().map(|block| block.number) {
        let (base, bytes) = (fetch.find_base(number, None), held.read_block(number, None).expect("the sender works"));
        let kept = if bytes.starts_with(&base.bytes) { base.bytes.len() } else { 0 };
        fetch.put_block(number, base, kept, bytes[kept..].to_vec())?;
    }
    fetch.finish()?;
    staging.install(&fetch, local.clone()).map(drop)
}

#[test]
fn a_crash_leaves_the_old_replica_or_the_new_one_and_the_next_transfer_succeeds() {
    let mut outcomes = [0; 2];
    for seed in 0..seeds(3) {
        let (mut from, mut to) = (Case::new(seed, 24), Case::new(seed, 24));
        (from.is_encrypted, to.is_encrypted) = (seed % 3 == 1, seed % 3 == 2);
        let (leader_disk, mut leader) = from.create();
        from.run(&mut leader, &mut Rng::seeded(seed), &mut 0, false).unwrap();
        let (old, new) = (to.log.len() as u64 * 2 / 3, snapshot(&mut leader).unwrap().index);
        let bytes = FileStore::read_snapshot(&from.location(&leader_disk), "S", |_| None).unwrap().unwrap().replica;
        let held = leader.store_mut().hold_snapshot(bytes).unwrap();
        let local = store_config(leader.config(), false, Durability::Synced);
        let (before, mut follower) = to.create();
        for (index, bytes) in (1..=old).zip(&to.log) {
            follower.apply(EntryId { index, term: 1 }, bytes).unwrap();
        }
        let old = snapshot(&mut follower).unwrap().index;
        for point in 1.. {
            let disk = before.after_crash(CrashOutcome::Kept);
            disk.crash_at(disk.changes() + point);
            let is_installed = transfer(&held, &to, &disk, &local).is_ok();
            assert!(is_installed || disk.is_crashed());
            for outcome in [CrashOutcome::Lost, CrashOutcome::Kept, CrashOutcome::Mixed(point)] {
                // The start after the crash is cut too.
                let disk = disk.after_crash(outcome);
                disk.crash_at(disk.changes() + 1 + point % 13);
                drop(to.open(&disk));
                let disk = disk.after_crash(CrashOutcome::Mixed(point));
                let mut applied = to.open(&disk).unwrap_or_else(|fault| panic!("seed {seed}, point {point}: {fault}"));
                let index = applied.last().index;
                assert!(index == new || (index == old && !is_installed), "seed {seed}, point {point}, {outcome:?}");
                outcomes[usize::from(index == new)] += 1;
                to.check(&mut applied);
                drop(applied);
                transfer(&held, &to, &disk, &local).unwrap();
                let disk = disk.after_crash(CrashOutcome::Lost);
                let mut applied = to.open(&disk).unwrap();
                assert_eq!(applied.last().index, new);
                to.check(&mut applied);
                if is_installed {
                    to.check_files(&mut applied, &disk);
                }
            }
            if !disk.is_crashed() {
                break;
            }
        }
    }
    assert!(outcomes.iter().all(|count| *count > 50), "{outcomes:?}");
}

#[test]
fn a_new_replica_that_was_created_without_syncs_is_durable_when_its_transfer_is_installed() {
    let case = Case::new(0, 24);
    let (leader_disk, mut leader) = case.create();
    case.run(&mut leader, &mut Rng::seeded(0), &mut 0, false).unwrap();
    let index = snapshot(&mut leader).unwrap().index;
    let bytes = FileStore::read_snapshot(&case.location(&leader_disk), "S", |_| None).unwrap().unwrap().replica;
    let held = leader.store_mut().hold_snapshot(bytes).unwrap();
    let disk = SimDisk::new(0);
    case.directory(&disk).with_durability(Durability::Written).create_stream("A", "S", b"{}").unwrap();
    transfer(&held, &case, &disk, &case.local()).unwrap();

    let disk = disk.after_crash(CrashOutcome::Lost);
    let found = case.directory(&disk).stream("A", "S").unwrap().expect("its directory is durable");
    assert_eq!(found.meta, Ok(b"{}".to_vec()));
    let mut applied = case.open(&disk).unwrap();
    assert_eq!(applied.last().index, index);
    case.check(&mut applied);
}
