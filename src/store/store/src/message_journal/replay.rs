//! Writes to the blocks what a power failure has left only in the journal.
//!
//! nats-server, an earlier release or an operator may have used the store since the crash, without knowing the journal. So the bytes
//! decide about each entry. They need no key, and mean the same in a copy of the store.
//!
//! | In the entry's place, the block has | The entry is |
//! |---|---|
//! | its bytes | needless, as always after a kill |
//! | nothing, or zeros, unreadable pages and parts of its bytes; the anchor is before them, and no later block exists | written |
//! | anything else, or the stream lacks the block | set aside in the stream's quarantine, and reported |
//! | no stream | dropped: another program has deleted the stream |

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::{DirEntry, Disk, Error, File, OpenMode, Operation, Result, side_by_side};
use store_scan::files::FILE_LEN_MAX;
use store_scan::paths::QUARANTINE;
use store_scan::store_paths::StorePaths;

use super::block::JournaledBlock;
use super::entry::{self, BlockName, Entry, block_number};
use super::segment::{Held, Segment, marker_of};
use crate::block_write::BlockWrite;

/// The [name](StorePaths) of the journal's directory. No account has a hidden name.
pub const JOURNAL_DIRECTORY: &str = "nats-rs/.journal";

/// Why the streams of a store directory must not be opened: they may lack acknowledged messages.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    #[error("{} was written by a newer build of nats-rs; start the server with that build, and stop it cleanly", path.display())]
    Newer { path: PathBuf },
    #[error("the journal may have acknowledged messages that the streams lack: {0}")]
    Unreadable(#[from] Error),
}

/// What a replay has done.
#[derive(Debug, Default)]
pub struct Replay {
    /// Entries that were written to their blocks.
    pub writes: u64,
    /// Entries that were dropped, because the directory of their stream is gone.
    pub dropped: u64,
    pub set_aside: Vec<SetAside>,
}

/// Entries that do not fit their stream.
#[derive(Debug)]
pub struct SetAside {
    pub account: String,
    pub stream: String,
    /// The file that has their bytes.
    pub path: PathBuf,
}

impl std::fmt::Display for SetAside {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { account, stream, path } = self;
        write!(
            out,
            "stream '{account} > {stream}' was changed by another program or damaged after a crash, so its part of the journal was not \
             replayed; after a power failure, it may lack acknowledged messages, whose records are in {}",
            path.display()
        )
    }
}

struct FoundFile {
    path: PathBuf,
    len: usize,
    entries: Vec<Entry>,
}

/// How an entry relates to the file of its block.
enum Fit {
    Present,
    Missing { is_unreadable: bool },
    Different,
}

/// Replays all entries, and frees them. Returns the files that stay, with the entries of the blocks that have failed.
pub(super) fn replay(disk: &dyn Disk, paths: &StorePaths) -> std::result::Result<(Vec<Segment>, Replay), JournalError> {
    let files = read_files(disk, &paths.resolve(JOURNAL_DIRECTORY))?;
    let mut by_block = BTreeMap::<&str, Vec<&BlockWrite>>::new();
    for entry in files.iter().flat_map(|file| &file.entries) {
        by_block.entry(&entry.name).or_default().push(&entry.write);
    }
    for writes in by_block.values_mut() {
        writes.sort_by_key(|write| write.offset);
    }
    let mut total = Replay::default();
    let mut failed = BTreeMap::new();
    let work = |(name, writes): (&str, Vec<&BlockWrite>)| (name.to_owned(), replay_block(disk, paths, name, &writes));
    for (name, replayed) in side_by_side(disk.syncs_at_once(), by_block, work) {
        match replayed {
            Ok(replay) => {
                total.writes += replay.writes;
                total.dropped += replay.dropped;
                total.set_aside.extend(replay.set_aside);
            }
            Err(error) => {
                let block = JournaledBlock::new(paths.resolve(&name), name.clone());
                block.fail(&error);
                failed.insert(name, Arc::new(block));
            }
        }
    }
    let mut segments = Vec::new();
    for FoundFile { path, len, entries } in files {
        let hold = |Entry { place, name, write }| {
            let block = Arc::clone(failed.get(&name)?);
            block.add_entry(write.end());
            Some(Held { block, block_end: write.end(), place })
        };
        let mut segment = Segment::found(path, len, entries.into_iter().filter_map(hold).collect());
        let wiped = segment.wipe_gaps(disk);
        if !segment.held().is_empty() {
            // Nothing keeps track of the other entries any more, so no stream may change while they could return.
            wiped?;
            segments.push(segment);
        } else if segment.remove(disk).is_err() {
            wiped?;
        }
    }
    Ok((segments, total))
}

fn read_files(disk: &dyn Disk, dir: &Path) -> std::result::Result<Vec<FoundFile>, JournalError> {
    let names = match disk.list(dir) {
        Err(error) if error.is_not_found() => Vec::new(),
        listed => listed?,
    };
    let mut files = Vec::new();
    for found in names.iter().filter(|found| !found.is_dir) {
        let Some(marker) = marker_of(&found.name) else { continue };
        let path = dir.join(&found.name);
        let bytes = disk.read_past_damage(&path, FILE_LEN_MAX)?;
        let Ok(entries) = entry::decode(&bytes, marker) else { return Err(JournalError::Newer { path }) };
        files.push(FoundFile { path, len: bytes.len(), entries });
    }
    Ok(files)
}

/// Makes the writes of one block, which ascend, needless in the journal. Durable on return.
fn replay_block(disk: &dyn Disk, paths: &StorePaths, name: &str, writes: &[&BlockWrite]) -> Result<Replay> {
    let mut replay = Replay::default();
    let Some(block) = BlockName::parse(name) else { return Ok(replay) };
    let path = paths.resolve(name);
    let mut misfits = Vec::new();
    match disk.open(&path, OpenMode::Write) {
        Err(error) if error.is_not_found() && is_deleted(disk, paths, block)? => replay.dropped = writes.len() as u64,
        Err(error) if error.is_not_found() => misfits.extend(writes),
        opened => {
            let file = opened?;
            let neighbours = disk.list(path.parent().unwrap_or(&paths.jetstream))?;
            let is_later =
                |other: &DirEntry| !other.is_dir && block_number(Path::new(&other.name)) > Some(block.number);
            let is_last = !neighbours.iter().any(is_later);
            for write in writes {
                match fit(&*file, write)? {
                    Fit::Present => {}
                    Fit::Missing { is_unreadable } if is_last => match file.write_all_at(&write.bytes, write.offset) {
                        Ok(()) => replay.writes += 1,
                        // To write a part of a page, the system must read it. Each start would fail at the same bad sector.
                        Err(error) if is_unreadable && error.is_device_fault() => misfits.push(*write),
                        Err(error) => return Err(error),
                    },
                    Fit::Missing { .. } | Fit::Different => misfits.push(*write),
                }
            }
            // Also if it lacked nothing: a power failure may follow a kill.
            file.sync_data()?;
        }
    }
    if !misfits.is_empty() {
        replay.set_aside.push(set_aside(disk, paths, block, &path, &misfits)?);
    }
    Ok(replay)
}

fn fit(file: &dyn File, write: &BlockWrite) -> Result<Fit> {
    let mut bytes = vec![0; write.anchor.len() + write.bytes.len()];
    let read = disk::read_past_damage(file, &mut bytes, write.offset - write.anchor.len() as u64)?;
    let Some((anchor, found)) = bytes[..read.len].split_at_checked(write.anchor.len()) else {
        return Ok(Fit::Different);
    };
    let is_unreadable = read.unreadable_len > 0;
    let own_read = || disk::read_past_damage(file, &mut vec![0; write.bytes.len()], write.offset);
    if found == write.bytes && (!is_unreadable || own_read()?.unreadable_len == 0) {
        return Ok(Fit::Present);
    }
    // A file system can fail to read the pages that it has failed to write. Those are not the bytes of another program.
    let may_be = |(found, written): (&u8, &u8)| found == written || (*found == disk::FILLER && is_unreadable);
    let is_torn = found.iter().zip(&write.bytes).all(|pair| may_be(pair) || *pair.0 == 0);
    Ok(if is_torn && anchor.iter().zip(&write.anchor).all(may_be) {
        Fit::Missing { is_unreadable }
    } else {
        Fit::Different
    })
}

/// Whether the directory of a block's stream is gone.
///
/// # Errors
/// It or a directory above it is a link that leads nowhere, as to a disk that is not mounted.
fn is_deleted(disk: &dyn Disk, paths: &StorePaths, block: BlockName<'_>) -> Result<bool> {
    let mut dir = paths.store_dir.clone();
    let jetstream = (paths.jetstream != dir).then_some("jetstream");
    for part in jetstream.into_iter().chain([block.account, "streams", block.stream]) {
        if disk.list(&dir)?.iter().all(|found| found.name != part) {
            return Ok(true);
        }
        dir.push(part);
    }
    if disk.exists(&dir)? { Ok(false) } else { Err(Error::new(Operation::Open, &dir, ErrorKind::NotFound.into())) }
}

/// Keeps the bytes of writes as the engine keeps a damaged block: with the key, and a note that has their places in the block.
fn set_aside(
    disk: &dyn Disk,
    paths: &StorePaths,
    block: BlockName<'_>,
    block_path: &Path,
    writes: &[&BlockWrite],
) -> Result<SetAside> {
    let BlockName { account, stream, number } = block;
    let place = paths.own_stream_dir(account, stream).join(QUARANTINE);
    disk.create_dir_all(&place)?;
    disk::sync_path(disk, &place)?;
    let mut copy = 1;
    while disk.exists(&place.join(format!("{number}-journal{copy}.blk")))? {
        copy += 1;
    }
    let path = place.join(format!("{number}-journal{copy}.blk"));
    match disk.read_past_damage(&block_path.with_extension("key"), FILE_LEN_MAX) {
        Err(error) if error.is_not_found() => {}
        key => disk.replace(&path.with_extension("key"), &key?)?,
    }
    let places: Vec<[u64; 2]> = writes.iter().map(|write| [write.offset, write.bytes.len() as u64]).collect();
    let note = serde_json::json!({ "stream": stream, "block": number, "bytes_from_journal": places });
    disk.replace(&path.with_extension("json"), format!("{note}\n").as_bytes())?;
    disk.replace(&path, &Vec::from_iter(writes.iter().flat_map(|write| &write.bytes).copied()))?;
    Ok(SetAside { account: account.to_owned(), stream: stream.to_owned(), path })
}
