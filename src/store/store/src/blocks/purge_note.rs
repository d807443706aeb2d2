//! The file by which a start notices that an operator has undone a purge, by putting back an older `jetstream` directory.
//!
//! The logs of consumers are in our own directory, so they have still passed the purged messages. If a consumer continued its log, it
//! would skip them, and a work queue would delete them. Its `o.dat` cannot show that: the copy may have the current one, or none.
//!
//! So each purge notes its first message once it is durable. A copy that has any of its messages has that one. The file is never
//! synced, and has [`SLOTS`] slots of three little-endian words: the sequence, the time of the stream's last message in nanoseconds,
//! and their checksum. The time tells the message from a later one with the same sequence.

use clock::Timestamp;
use disk::OpenMode;
use store_format::checksum::Hasher;
use store_scan::block_scan::Edge;
use store_scan::files::StreamFiles;
use store_scan::paths::{OWN_CONSUMERS, PURGED};

/// The sequence chooses the slot. A prime spreads the steps of a long purge, and this one keeps the file within a page.
const SLOTS: u64 = 167;
const SLOT_LEN: u64 = 24;

/// Notes a purged message, if the stream has had consumers in files.
pub(super) fn write(files: StreamFiles<'_>, purged: Edge) -> disk::Result<()> {
    let Some(place) = files.own_place() else { return Ok(()) };
    if !files.disk.exists(&place.join(OWN_CONSUMERS))? {
        return Ok(());
    }
    let file = match files.disk.open(&place.join(PURGED), OpenMode::Write) {
        Err(error) if error.is_not_found() => files.disk.open(&place.join(PURGED), OpenMode::CreateNew)?,
        opened => opened?,
    };
    let seq = purged.seq.to_le_bytes();
    let time = purged.time.nanos().to_le_bytes();
    let slot = [seq, time, Hasher::named(files.name).checksum(&[&seq, &time])];
    file.write_all_at(slot.as_flattened(), purged.seq % SLOTS * SLOT_LEN)
}

/// Returns the messages in the intact slots.
pub(super) fn read(files: StreamFiles<'_>) -> disk::Result<Vec<Edge>> {
    let Some(place) = files.own_place() else { return Ok(Vec::new()) };
    let bytes = match files.disk.read_past_damage(&place.join(PURGED), SLOTS * SLOT_LEN) {
        Err(error) if error.is_not_found() => return Ok(Vec::new()),
        read => read?,
    };
    let hasher = Hasher::named(files.name);
    let (slots, _) = bytes.as_chunks::<8>().0.as_chunks::<3>();
    let intact = slots.iter().filter(|[seq, time, checksum]| hasher.checksum(&[seq, time]) == *checksum);
    let edge = |[seq, time, _]: &[[u8; 8]; 3]| Edge {
        seq: u64::from_le_bytes(*seq),
        time: Timestamp::from_nanos(i64::from_le_bytes(*time)),
    };
    Ok(intact.map(edge).collect())
}

/// Removes the logs of all consumers, so that they continue from the files that were put back, and then the note.
pub(super) fn remove_with_logs(files: StreamFiles<'_>) -> disk::Result<()> {
    let Some(place) = files.own_place() else { return Ok(()) };
    let consumers = place.join(OWN_CONSUMERS);
    if files.disk.exists(&consumers)? {
        for path in files.disk.list(&consumers)?.iter().map(|entry| consumers.join(&entry.name)) {
            if path.extension().is_some_and(|ending| ending == "log") {
                files.disk.remove_file(&path)?;
            }
        }
        files.disk.sync_dir(&consumers)?;
    }
    files.disk.remove_file(&place.join(PURGED))?;
    files.disk.sync_dir(&place)
}
