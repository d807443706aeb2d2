//! Ids of messages that have left the stream, in two files beside `jetstream`.
//!
//! Most removals do not sync them. The record of such a message is still in its block, where a start finds the ID again
//! ([`RemovedIds`](crate::removed_ids::RemovedIds)). So the file is synced before a record leaves a block, and before a written state
//! lets a start skip blocks.

use std::path::PathBuf;

use clock::Timestamp;
use disk::OpenMode;
use store_format::FormatError;
use store_format::message_ids::{self, KeptMessageIds, MessageId, MessageIds};

use super::backing::FileBacking;
use crate::blocks::IdSync;
use crate::error::{Error, Result};
use crate::sync_request::sync_closed;

pub(crate) const MESSAGE_IDS: &str = "message-ids";
pub(crate) const OLD_MESSAGE_IDS: &str = "message-ids.old";

/// What a store knows of the file that it appends IDs to.
#[derive(Debug, Default)]
pub(super) struct IdFile {
    /// Where the next frame belongs.
    end: Option<u64>,
    is_unsynced: bool,
    /// False after a start too: the process that has created the file may have been killed before it synced the name.
    is_name_synced: bool,
}

fn format_error(source: FormatError) -> Error {
    Error::Format { file: MESSAGE_IDS.to_owned(), source }
}

impl FileBacking {
    fn message_ids_path(&self, name: &str) -> Option<PathBuf> {
        Some(self.location.own_place()?.join(name))
    }

    pub(super) fn put_message_ids(&mut self, ids: &[MessageId], now: Timestamp, sync: IdSync) -> Result<()> {
        let Some(path) = self.message_ids_path(MESSAGE_IDS) else { return Ok(()) };
        let mut body = message_ids::encode(ids, now);
        if let Some(key) = &self.stream_key {
            body = key.seal(&body).map_err(format_error)?;
        }
        let frame = message_ids::frame(&body, &message_ids::hasher(self.stream())).map_err(format_error)?;
        let end = match self.id_file.end {
            Some(end) => end,
            None => self.read_message_ids_of(MESSAGE_IDS)?.1,
        };
        let disk = self.disk();
        let place = path.parent().unwrap_or(&path);
        let file = match disk.open(&path, OpenMode::Write) {
            Err(error) if error.is_not_found() => {
                crate::meta_pair::create_dir_durably(disk, place)?;
                disk.open(&path, OpenMode::WriteOrCreate)?
            }
            opened => opened?,
        };
        file.write_end_at(&frame, end)?;
        self.id_file.end = Some(end + frame.len() as u64);
        self.id_file.is_unsynced |= sync != IdSync::Never;
        match sync {
            IdSync::Next if self.id_file.is_name_synced => self.record_closed(&*file),
            IdSync::Now | IdSync::Next => self.sync_message_ids()?,
            IdSync::BeforeRecordsLeave | IdSync::Never => {}
        }
        Ok(())
    }

    /// Makes the appended IDs durable. A failure is reported once, so that it keeps no block from being removed.
    pub(super) fn sync_message_ids(&mut self) -> Result<()> {
        if !std::mem::take(&mut self.id_file.is_unsynced) {
            return Ok(());
        }
        let Some(place) = self.location.own_place() else { return Ok(()) };
        sync_closed(self.disk(), &place.join(MESSAGE_IDS))?;
        if !self.id_file.is_name_synced {
            self.disk().sync_dir(&place)?;
            self.id_file.is_name_synced = true;
        }
        Ok(())
    }

    pub(super) fn replace_old_message_ids(&mut self) -> Result<()> {
        let (Some(path), Some(old)) = (self.message_ids_path(MESSAGE_IDS), self.message_ids_path(OLD_MESSAGE_IDS))
        else {
            return Ok(());
        };
        self.sync_message_ids()?;
        match self.disk().rename(&path, &old) {
            Err(error) if error.is_not_found() => _ = self.remove_if_there(&old)?,
            renamed => renamed?,
        }
        self.id_file = IdFile { end: Some(0), ..IdFile::default() };
        Ok(())
    }

    /// Ids that are damaged are forgotten: in the worst case, the stream stores a message twice.
    pub(super) fn read_message_ids(&mut self) -> Result<KeptMessageIds> {
        let (old, _) = self.read_message_ids_of(OLD_MESSAGE_IDS)?;
        let (current, end) = self.read_message_ids_of(MESSAGE_IDS)?;
        self.id_file.end = Some(end);
        let since = current.first().or(old.last()).map(|written| written.written);
        Ok(KeptMessageIds { ids: old.into_iter().chain(current).flat_map(|written| written.ids).collect(), since })
    }

    /// Returns the intact frames of a file, and where they end. The stream has had all of these IDs in memory, so any length is read.
    fn read_message_ids_of(&self, name: &str) -> Result<(Vec<MessageIds>, u64)> {
        let file = match self.message_ids_path(name).map(|path| self.disk().read_past_damage(&path, u64::MAX)) {
            Some(Err(error)) if error.is_not_found() || error.is_device_fault() => Vec::new(),
            read => read.transpose()?.unwrap_or_default(),
        };
        let (bodies, end) = message_ids::frames(&file, &message_ids::hasher(self.stream()));
        let decode = |body: &[u8]| match &self.stream_key {
            Some(key) => key.unseal(body).and_then(|body| message_ids::decode(&body)),
            None => message_ids::decode(body),
        };
        Ok((bodies.into_iter().filter_map(|body| decode(body).ok()).collect(), end))
    }
}
