//! Fills the last page of a consumer's log with zeros, so that most frames do not make the file grow.
//!
//! A sync of a file that has grown also writes the file system's journal, which flushes the device a second time. The zeros end with
//! the page. So they take no space on the disk, and every page has frames: one that cannot be read is always a loss. Readers stop
//! at zeros, because a crash leaves them too.

use disk::File;

const PAGE_LEN: u64 = 4096;
/// A frame brings the zeros if it passes a multiple of this. That includes the first frame of each page, and a log that is new or was
/// cut has them after about 20 acknowledgements.
const STEP_LEN: u64 = 512;

/// Writes a frame at `start`, where the frames of the log end.
pub(super) fn append_and_fill(file: &dyn File, frame: &[u8], start: u64) -> disk::Result<()> {
    let end = start + frame.len() as u64;
    if end <= start.next_multiple_of(STEP_LEN) {
        return file.write_all_at(frame, start);
    }
    let zeros = vec![0; (end.next_multiple_of(PAGE_LEN) - end) as usize];
    match file.write_all_at(&[frame, zeros.as_slice()].concat(), start) {
        Err(error) if error.is_disk_full() => file.write_all_at(frame, start),
        written => written,
    }
}

#[cfg(test)]
mod tests {
    use clock::Timestamp;
    use disk::{CrashOutcome, SimDisk};

    use crate::consumer::FileConsumerStore;
    use crate::consumer::tests::{keys, location, sync};
    use crate::{AckPolicy, ConsumerStore, ConsumerStoreConfig, Delivery};

    fn deliver(store: &mut FileConsumerStore, seq: u64) {
        let delivery = Delivery { consumer_seq: seq, stream_seq: seq, count: 1, at: Timestamp::EPOCH };
        store.update_delivered(delivery).and_then(|_| store.flush()).expect("there is space");
    }

    #[test]
    fn few_frames_grow_the_log_and_a_power_cut_takes_only_unsynced_ones() {
        for keys in [None, Some(keys("k"))] {
            let (disk, config) = (SimDisk::new(1), ConsumerStoreConfig::new(AckPolicy::None));
            let place = |disk: &SimDisk| location(disk, keys.clone());
            let mut store = FileConsumerStore::create(place(&disk), config, b"{}").expect("there is space");
            let mut lengths = Vec::new();
            for seq in 1..=250 {
                deliver(&mut store, seq);
                let after = disk.after_crash(CrashOutcome::Mixed(seq));
                let (mut found, _) = FileConsumerStore::open(place(&after), config).expect("it opens");
                assert!((seq - 1..=seq).contains(&found.state().delivered.stream_seq), "{seq}");
                assert!(!found.is_log_damaged(), "{seq}");
                deliver(&mut found, seq + 1);
                sync(&mut found).expect("the disk works");
                let after = after.after_crash(CrashOutcome::Lost);
                let (again, _) = FileConsumerStore::open(place(&after), config).expect("it opens");
                assert_eq!(again.state(), found.state());

                sync(&mut store).expect("the disk works");
                lengths.push(disk.contents(&place(&disk).log_path()).expect("it is written").len());
            }
            lengths.dedup();
            assert!(lengths.len() < 40, "{lengths:?}");
        }
    }

    #[test]
    fn frames_are_written_if_the_zeros_do_not_fit() {
        let (disk, config) = (SimDisk::new(1), ConsumerStoreConfig::new(AckPolicy::None));
        let mut store = FileConsumerStore::create(location(&disk, None), config, b"{}").expect("there is space");
        let used: usize = disk.files().iter().map(|(_, bytes)| bytes.len()).sum();
        disk.set_capacity(Some(used as u64 + 2000));
        for seq in 1..=50 {
            deliver(&mut store, seq);
        }
        let (found, _) = FileConsumerStore::open(location(&disk, None), config).expect("it opens");
        assert_eq!(found.state(), store.state());
    }
}
