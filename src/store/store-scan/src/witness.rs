//! The last sequence that the files beside a stream's blocks prove, if blocks and index show a lower one.
//!
//! A consumer was delivered nothing that had no sequence, and expiries and schedules are stamped with the last one. None of these
//! files has a checksum, so what they say counts only as far as it is plausible: a flipped bit must not make a stream jump.

use clock::Timestamp;
use store_format::cipher::AssetKey;
use store_format::schedule::Schedules;
use store_format::ttl::Expiries;

use crate::consumer::{ConsumerFiles, read_consumer_state};
use crate::files::StreamFiles;
use crate::paths::{CONSUMERS, OWN_CONSUMERS};

/// A sequence this far ahead is believed whatever else the file says.
const JUMP_MAX: u64 = 1000;
/// And one that is so many times further ahead than there were deliveries or entries.
const JUMP_FACTOR: u64 = 64;
const KEY_FILE_LEN_MAX: u64 = 1024;
const SMALL_FILE_LEN_MAX: u64 = 1 << 30;

/// A file that speaks of a sequence.
#[derive(Clone, Copy, Debug)]
pub struct Witness {
    seq: u64,
    /// Deliveries, or entries.
    weight: u64,
    /// When the file was written.
    time: Timestamp,
}

/// The highest sequence above `known` that is proven, and when at the latest it was used.
pub fn proven_last(witnesses: &[Witness], known: u64) -> Option<(u64, Timestamp)> {
    let is_plausible = |witness: &&Witness| {
        let jump = witness.seq.saturating_sub(known);
        jump > 0 && jump <= witness.weight.saturating_mul(JUMP_FACTOR).max(JUMP_MAX)
    };
    witnesses.iter().filter(is_plausible).map(|witness| (witness.seq, witness.time)).max()
}

/// Asks the files of a stream; `open` opens a key file by what it was sealed with. What can't be read says nothing.
pub fn witnesses(files: StreamFiles<'_>, open: &dyn Fn(&str, &[u8]) -> Option<AssetKey>) -> Vec<Witness> {
    let StreamFiles { disk, dir, .. } = files;
    let names = disk.list_dirs(&dir.join(CONSUMERS)).unwrap_or_default();
    let consumers = names.iter().filter_map(|name| ask_consumer(files, name, open));
    let read = |name: &str| {
        let path = dir.join("msgs").join(name);
        Some((disk.read(&path, SMALL_FILE_LEN_MAX).ok()?, disk.metadata(&path).ok()?.modified))
    };
    let expiries = read("thw.db").and_then(|(file, time)| {
        let Expiries { stamp, entries } = Expiries::decode(&file).ok()?;
        Some(Witness { seq: stamp.saturating_sub(1), weight: entries.len() as u64, time })
    });
    let schedules = read("sched.db").and_then(|(file, time)| {
        let Schedules { stamp, entries } = Schedules::decode(&file).ok()?;
        Some(Witness { seq: stamp.saturating_sub(1), weight: entries.len() as u64, time })
    });
    consumers.chain(expiries).chain(schedules).collect()
}

fn ask_consumer(files: StreamFiles<'_>, name: &str, open: &dyn Fn(&str, &[u8]) -> Option<AssetKey>) -> Option<Witness> {
    let StreamFiles { disk, name: stream, .. } = files;
    let dir = files.dir.join(CONSUMERS).join(name);
    let key = match disk.read(&dir.join("meta.key"), KEY_FILE_LEN_MAX) {
        Ok(file) => Some(open(&format!("{stream}.{name}"), &file)?),
        Err(error) if error.is_not_found() => None,
        Err(_) => return None,
    };
    let time = disk.metadata(&dir.join("o.dat")).ok()?.modified;
    let own_dir = files.own_place()?.join(OWN_CONSUMERS);
    let location = ConsumerFiles { disk, stream, name, dir: &dir, own_dir: &own_dir };
    let state = read_consumer_state(&location, key.as_ref()).ok()?.state;
    let delivered = state.delivered;
    let floor = state.ack_floor;
    // One that has delivered nothing may start at a sequence of the future.
    let is_sound = delivered.consumer_seq > 0
        && floor.stream_seq <= delivered.stream_seq
        && state.pending.last_key_value().is_none_or(|(seq, _)| *seq <= delivered.stream_seq);
    is_sound.then_some(Witness { seq: delivered.stream_seq, weight: delivered.consumer_seq, time })
}
