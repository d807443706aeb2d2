//! Ids of messages that have left the stream, in two files beside `jetstream`.

use std::path::PathBuf;

use clock::Timestamp;
use disk::OpenMode;
use store_format::FormatError;
use store_format::message_ids::{self, KeptMessageIds, MessageId, MessageIds};

use super::backing::FileBacking;
use crate::error::{Error, Result};

pub(crate) const MESSAGE_IDS: &str = "message-ids";
pub(crate) const OLD_MESSAGE_IDS: &str = "message-ids.old";

fn format_error(source: FormatError) -> Error {
    Error::Format { file: MESSAGE_IDS.to_owned(), source }
}

impl FileBacking {
    fn message_ids_path(&self, name: &str) -> Option<PathBuf> {
        Some(self.location.own_place()?.join(name))
    }

    pub(super) fn put_message_ids(&mut self, ids: &[MessageId], now: Timestamp, is_synced: bool) -> Result<()> {
        let Some(path) = self.message_ids_path(MESSAGE_IDS) else { return Ok(()) };
        let mut body = message_ids::encode(ids, now);
        if let Some(key) = &self.stream_key {
            body = key.seal(&body).map_err(format_error)?;
        }
        let frame = message_ids::frame(&body, &message_ids::hasher(self.stream())).map_err(format_error)?;
        let end = match self.message_ids_end {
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
        if is_synced {
            file.sync_data()?;
            disk.sync_dir(place)?;
        }
        self.message_ids_end = Some(end + frame.len() as u64);
        Ok(())
    }

    pub(super) fn replace_old_message_ids(&mut self) -> Result<()> {
        let (Some(path), Some(old)) = (self.message_ids_path(MESSAGE_IDS), self.message_ids_path(OLD_MESSAGE_IDS))
        else {
            return Ok(());
        };
        match self.disk().rename(&path, &old) {
            Err(error) if error.is_not_found() => _ = self.remove_if_there(&old)?,
            renamed => renamed?,
        }
        self.message_ids_end = Some(0);
        Ok(())
    }

    /// Ids that are damaged are forgotten: in the worst case, the stream stores a message twice.
    pub(super) fn read_message_ids(&mut self) -> Result<KeptMessageIds> {
        let (old, _) = self.read_message_ids_of(OLD_MESSAGE_IDS)?;
        let (current, end) = self.read_message_ids_of(MESSAGE_IDS)?;
        self.message_ids_end = Some(end);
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
