//! Encrypts all files of a store that was written without a key, before its stream runs.
//!
//! The written state says whether that is due: `index.db`, or the snapshot of a replica. It is sealed last, so after a crash the
//! next start continues. A change of the cipher needs no such haste, and is left to maintenance.

use disk::OpenMode;
use store_format::message_ids;
use store_format::snapshot::StoreSnapshot;

use super::backing::FileBacking;
use super::{MESSAGE_IDS, MapFiles, OLD_MESSAGE_IDS};
use crate::error::{Error, Result};
use crate::location::StoreLocation;
use crate::snapshot_write::{SNAPSHOT, snapshot_dir};

/// What a start has found out about the encryption of the written state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StateForm {
    /// It is sealed if the stream has a key.
    AsConfigured,
    /// The stream has a key, and the state is not sealed.
    Plain,
    /// There is none, or it is damaged.
    Unknown,
}

/// The files of a store that has just been opened, and may be from before its key.
pub(super) struct FirstKey<'a>(pub(super) &'a mut FileBacking);

impl FirstKey<'_> {
    /// Seals or removes the files beside the blocks. Maps are written again when they are needed.
    pub(super) fn seal_side_files(&mut self) -> Result<()> {
        for number in self.0.list_blocks()? {
            if MapFiles(self.0).read_head(number).is_none() {
                MapFiles(self.0).remove(number);
            }
        }
        self.seal_message_ids()
    }

    /// Seals the IDs of removed messages. A store that got its key from 0.7.0 has plain ones beside a sealed state.
    pub(super) fn seal_message_ids(&self) -> Result<()> {
        self.seal_frames(MESSAGE_IDS)?;
        self.seal_frames(OLD_MESSAGE_IDS)
    }

    fn seal_frames(&self, name: &str) -> Result<()> {
        let (Some(key), Some(place)) = (&self.0.stream_key, self.0.location.own_place()) else { return Ok(()) };
        let path = place.join(name);
        let file = match self.0.disk().read_past_damage(&path, u64::MAX) {
            Err(error) if error.is_not_found() || error.is_device_fault() => return Ok(()),
            read => read?,
        };
        let hasher = message_ids::hasher(self.0.stream());
        let (bodies, _) = message_ids::frames(&file, &hasher);
        // Plain frames are older than all sealed ones.
        if bodies.first().is_none_or(|body| key.unseal(body).is_ok()) {
            return Ok(());
        }
        let mut sealed = Vec::new();
        for body in bodies {
            let frame = match key.unseal(body) {
                Ok(_) => message_ids::frame(body, &hasher),
                Err(_) => key.seal(body).and_then(|body| message_ids::frame(&body, &hasher)),
            };
            sealed.extend(frame.map_err(|source| Error::Format { file: name.to_owned(), source })?);
        }
        Ok(self.0.disk().replace(&path, &sealed)?)
    }
}

impl StoreLocation {
    /// Whether the store has keys, and the snapshot of its replica is not sealed.
    ///
    /// # Errors
    /// The disk fails.
    pub fn has_snapshot_from_before_key(&self) -> Result<bool> {
        if self.keys.is_none() {
            return Ok(false);
        }
        let file = match self.disk.open(&snapshot_dir(self)?.join(SNAPSHOT), OpenMode::Read) {
            Err(error) if error.is_not_found() => return Ok(false),
            opened => opened?,
        };
        let mut head = [0; 3];
        let len = file.read_up_to(&mut head, 0)?;
        Ok(StoreSnapshot::is_plain(&head[..len]))
    }
}

/// Counts a full disk as no failure: a stream must start there, so that its consumers can make room.
pub(super) fn unless_disk_is_full<T>(outcome: Result<T>) -> Result<()> {
    match outcome {
        Err(error) if !error.is_disk_full() => Err(error),
        Ok(_) | Err(_) => Ok(()),
    }
}
