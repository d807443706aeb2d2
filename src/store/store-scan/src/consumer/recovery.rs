//! What a consumer starts from: `o.dat`, or the log that continues it or is its second copy.

use std::path::{Path, PathBuf};

use disk::Disk;
use store_format::FormatError;
use store_format::checksum::{Checksum, Hasher};
use store_format::cipher::AssetKey;
use store_format::consumer::ConsumerState;

use super::ConsumerStoreConfig;
use super::log::{FileStamp, LogCodec, Replayed, Tail};
use crate::FileError;
use crate::meta_files::MetaFiles;
use crate::own_name::own_name;
use crate::paths::CONSUMER_META;

pub const STATE: &str = "o.dat";
/// Longer files are not read.
const FILE_LEN_MAX: u64 = 1 << 30;

type Result<T> = std::result::Result<T, FileError>;

/// Where the files of a consumer are.
#[derive(Clone, Copy, Debug)]
pub struct ConsumerFiles<'a> {
    pub disk: &'a dyn Disk,
    pub stream: &'a str,
    pub name: &'a str,
    /// The consumer's directory, `…/obs/NAME`.
    pub dir: &'a Path,
    /// The directory of ours for this stream's consumers, outside of `jetstream/`.
    pub own_dir: &'a Path,
}

impl ConsumerFiles<'_> {
    /// The path of the log of changes since `o.dat` was written.
    pub fn log_path(&self) -> PathBuf {
        self.own_dir.join(own_name(self.name, ".log"))
    }

    pub fn read(&self, path: &Path) -> Result<Option<Vec<u8>>> {
        match self.disk.read_past_damage(path, FILE_LEN_MAX) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.is_not_found() => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}

/// Where the state of an opened consumer came from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConsumerRecovery {
    /// From `o.dat`, or from nothing in a consumer that never delivered.
    StateFile,
    /// From the log that continues `o.dat`.
    Log,
    /// From the log as second copy: `o.dat` is damaged or missing.
    SecondCopy,
}

/// Reads a consumer's state without changing anything, and where it came from. `key` opens what is sealed.
///
/// # Errors
/// The disk fails; [`FileError::Format`] if `o.dat` is damaged and there is no second copy.
pub fn read_consumer_state(location: &ConsumerFiles<'_>, key: Option<&AssetKey>) -> Result<Found> {
    let codec = LogCodec::new(location.stream, location.name, key.cloned());
    let copy = location.own_dir.join(own_name(location.name, CONSUMER_META));
    let hasher = Hasher::named(&format!("{}/{}", location.stream, location.name));
    let meta = MetaFiles { disk: location.disk, dir: location.dir, copy: &copy, hasher };
    recover(location, &codec, key, meta.checksum_if_repaired(|_| false)?)
}

/// What a consumer starts from.
#[derive(Debug)]
pub struct Found {
    pub state: ConsumerState,
    pub recovery: ConsumerRecovery,
    pub has_state_file: bool,
    pub is_state_file_old: bool,
    /// Where the log goes on, and the rules it was written under.
    pub tail: Option<Tail>,
    pub config: Option<ConsumerStoreConfig>,
    /// Whether the log has bytes other than zeros after its last valid frame.
    pub is_torn: bool,
    /// Whether a crash does not explain them.
    pub is_log_damaged: bool,
    /// Whether the log continues from `o.dat`, and knows only its checksum.
    pub lacks_state_file_time: bool,
}

pub fn recover(
    location: &ConsumerFiles<'_>,
    codec: &LogCodec,
    key: Option<&AssetKey>,
    meta: Option<Checksum>,
) -> Result<Found> {
    let state_file = location.read(&location.dir.join(STATE))?.filter(|bytes| !bytes.is_empty());
    let stamp = state_file.as_ref().map(|bytes| stamp(location, bytes)).transpose()?;
    let read = decode_state_file(state_file.as_deref().unwrap_or_default(), key);
    let log = location.read(&location.log_path())?;
    let has_state_file = state_file.is_some();
    let replayed = log.as_deref().and_then(|bytes| codec.replay(bytes));
    let has_more = |bytes: &[u8], tail: Tail| bytes.iter().skip(tail.len as usize).any(|byte| *byte != 0);
    let torn = log.filter(|bytes| replayed.as_ref().is_none_or(|it| has_more(bytes, it.tail)));
    let is_torn = torn.is_some();
    let is_log_damaged = torn.as_deref().is_some_and(|bytes| codec.is_damaged(bytes));
    if let Some(bytes) = torn {
        codec
            .check_version(&bytes)
            .map_err(|source| FileError::Format { file: own_name(location.name, ".log"), source })?;
    }
    // `o.dat` has no checksum, so another version is damage only if no program has written the file since the log named it.
    let is_newer = |log: &Replayed| {
        read.as_ref().is_err_and(FormatError::is_newer) && stamp.is_some_and(|stamp| !log.is_untouched(stamp))
    };
    let is_restored = replayed.as_ref().map_or(Ok(false), |log| is_put_back(location, log, stamp))?;
    match replayed.filter(|log| !is_newer(log) && !is_restored) {
        Some(mut log) if continues(&log, stamp, meta) => {
            let is_corrected = !log.head.has_wall_times && correct_times(location, &mut log.state)?;
            // The head of a log can have a later state than the file that it names.
            let position = |state: &ConsumerState| (state.delivered, state.ack_floor, state.pending.len());
            let is_behind = read.as_ref().is_ok_and(|(stored, _)| position(stored) != position(&log.state));
            let is_state_file_old = is_corrected || is_behind || stamp.is_none_or(|stamp| log.is_ahead_of(stamp));
            let lacks_state_file_time = stamp.is_some_and(|stamp| !log.state_files.contains(&stamp));
            let Replayed { head, state, tail, .. } = log;
            let config = Some(head.config);
            let recovery = ConsumerRecovery::Log;
            let tail = head.has_wall_times.then_some(tail);
            Ok(Found {
                state,
                recovery,
                has_state_file,
                is_state_file_old,
                tail,
                config,
                is_torn,
                is_log_damaged,
                lacks_state_file_time,
            })
        }
        Some(mut log) if is_second_copy(&log, stamp, meta, read.is_ok()) => {
            if !log.head.has_wall_times {
                correct_times(location, &mut log.state)?;
            }
            let state = log.state;
            let recovery = ConsumerRecovery::SecondCopy;
            Ok(Found {
                state,
                recovery,
                has_state_file,
                is_state_file_old: true,
                tail: None,
                config: None,
                is_torn,
                is_log_damaged,
                lacks_state_file_time: false,
            })
        }
        Some(_) | None => {
            let file = format!("{}/{STATE}", location.name);
            let (state, is_state_file_old) = read.map_err(|source| FileError::Format { file, source })?;
            let recovery = ConsumerRecovery::StateFile;
            Ok(Found {
                state,
                recovery,
                has_state_file,
                is_state_file_old,
                tail: None,
                config: None,
                is_torn,
                is_log_damaged,
                lacks_state_file_time: false,
            })
        }
    }
}

/// Whether `o.dat` has got its place after the last write to the log, which nothing has touched since.
///
/// A power cut can leave an `o.dat` that the log has replaced, and the log must continue that one. An operator who restores `jetstream`
/// leaves the same bytes, but wants that state: with the log, the consumer would skip the restored messages, and a work queue would
/// delete them. A copy of the whole store changes both files.
///
/// The copy of a consumer that had never delivered has no `o.dat`. Its directory is then older than the file that the log names, which
/// it would not be after a deletion of that file.
fn is_put_back(location: &ConsumerFiles<'_>, log: &Replayed, stamp: Option<FileStamp>) -> Result<bool> {
    /// A new log is renamed to its place after it was written.
    const RENAME_TIME: std::time::Duration = std::time::Duration::from_secs(1);
    let state = match stamp {
        Some(stamp) if log.has_replaced(stamp) => location.disk.metadata(&location.dir.join(STATE))?,
        None if !log.state_files.is_empty() => location.disk.metadata(location.dir)?,
        Some(_) | None => return Ok(false),
    };
    if stamp.is_none() && log.state_files.iter().all(|known| known.modified <= state.modified) {
        return Ok(false);
    }
    let log = location.disk.metadata(&location.log_path())?;
    Ok(state.changed > log.changed && state.changed > state.modified && log.changed.since(log.modified) < RENAME_TIME)
}

/// Corrects delivery times that ran ahead of the wall clock: no message was delivered after the log was written. Returns whether
/// there were any.
fn correct_times(location: &ConsumerFiles<'_>, state: &mut ConsumerState) -> Result<bool> {
    let written = location.disk.metadata(&location.log_path())?.modified;
    let mut is_corrected = false;
    for pending in state.pending.values_mut().filter(|pending| pending.delivered_at > written) {
        pending.delivered_at = written;
        is_corrected = true;
    }
    Ok(is_corrected)
}

/// The state in `o.dat`, and whether the file is plain although it should be sealed.
fn decode_state_file(bytes: &[u8], key: Option<&AssetKey>) -> std::result::Result<(ConsumerState, bool), FormatError> {
    let Some(key) = key.filter(|_| !bytes.is_empty()) else {
        return Ok((ConsumerState::decode(bytes)?, false));
    };
    match key.unseal(bytes) {
        Ok(plain) => Ok((ConsumerState::decode(&plain)?, false)),
        // A conversion to an encrypted store that was cut.
        Err(sealed) => Ok((ConsumerState::decode(bytes).map_err(|_| sealed)?, true)),
    }
}

/// Whether a log continues from the present `o.dat`. If another server has written that since, replaying the log would
/// undo its deliveries and acknowledgements.
fn continues(log: &Replayed, stamp: Option<FileStamp>, meta: Option<Checksum>) -> bool {
    match (log.head.state_file, stamp) {
        (_, Some(now)) => log.goes_on_beside(now),
        // Without a state, only the metadata distinguishes this consumer from a later one of the same name.
        (None, None) => meta.is_some() && log.head.meta == meta,
        (Some(_), None) => false,
    }
}

/// Whether a log that does not go on from `o.dat` is the better one: the file is damaged or gone, not rewritten.
fn is_second_copy(log: &Replayed, stamp: Option<FileStamp>, meta: Option<Checksum>, is_readable: bool) -> bool {
    let is_same_consumer = meta.is_some() && log.head.meta == meta;
    match stamp {
        // The bytes changed but the modification time did not, so this is damage.
        Some(now) if log.is_untouched(now) => true,
        Some(_) => is_same_consumer && !is_readable,
        None => is_same_consumer,
    }
}

pub fn state_hasher(location: &ConsumerFiles<'_>) -> Hasher {
    Hasher::named(&format!("{}/{}/{STATE}", location.stream, location.name))
}

pub fn stamp(location: &ConsumerFiles<'_>, bytes: &[u8]) -> Result<FileStamp> {
    let modified = location.disk.metadata(&location.dir.join(STATE))?.modified;
    Ok(FileStamp { checksum: state_hasher(location).checksum(&[bytes]), modified })
}
