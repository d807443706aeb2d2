//! Ids of messages that have left the stream, in two files beside `jetstream`.

use std::path::PathBuf;

use clock::Timestamp;
use disk::OpenMode;
use store_format::FormatError;
use store_format::message_ids::{self, KeptMessageIds, MessageId, MessageIds};
use store_scan::files::FILE_LEN_MAX;
use store_scan::paths::own_place;

use super::backing::FileBacking;
use crate::error::{Error, Result};

pub(crate) const MESSAGE_IDS: &str = "message-ids";
pub(crate) const OLD_MESSAGE_IDS: &str = "message-ids.old";

fn format_error(source: FormatError) -> Error {
    Error::Format { file: MESSAGE_IDS.to_owned(), source }
}

impl FileBacking {
    fn message_ids_path(&self, name: &str) -> Option<PathBuf> {
        Some(own_place(&self.location.dir)?.join(name))
    }

    pub(super) fn put_message_ids(&mut self, ids: &[MessageId], now: Timestamp, is_synced: bool) -> Result<()> {
        let Some(path) = self.message_ids_path(MESSAGE_IDS) else { return Ok(()) };
        let mut body = message_ids::encode(ids, now);
        if let Some(key) = &self.stream_key {
            body = key.seal(&body).map_err(format_error)?;
        }
        let frame = message_ids::frame(&body, &message_ids::hasher(self.stream())).map_err(format_error)?;
        let disk = self.disk();
        let place = path.parent().unwrap_or(&path);
        let file = match disk.open(&path, OpenMode::Write) {
            Err(error) if error.is_not_found() => {
                crate::meta_pair::create_dir_durably(disk, place)?;
                disk.open(&path, OpenMode::WriteOrCreate)?
            }
            opened => opened?,
        };
        file.write_end_at(&frame, self.message_ids_end)?;
        if is_synced {
            file.sync_data()?;
            disk.sync_dir(place)?;
        }
        self.message_ids_end += frame.len() as u64;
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
        self.message_ids_end = 0;
        Ok(())
    }

    /// Ids that can't be read are forgotten: in the worst case, the stream stores a message twice.
    pub(super) fn read_message_ids(&mut self) -> KeptMessageIds {
        let old = self.read_message_ids_of(OLD_MESSAGE_IDS);
        let current = self.read_message_ids_of(MESSAGE_IDS);
        let since = current.first().or(old.last()).map(|written| written.written);
        KeptMessageIds { ids: old.into_iter().chain(current).flat_map(|written| written.ids).collect(), since }
    }

    fn read_message_ids_of(&mut self, name: &str) -> Vec<MessageIds> {
        let path = self.message_ids_path(name);
        let file = path.and_then(|path| self.disk().read_past_damage(&path, FILE_LEN_MAX).ok()).unwrap_or_default();
        let (bodies, end) = message_ids::frames(&file, &message_ids::hasher(self.stream()));
        self.message_ids_end = end;
        let decode = |body: &[u8]| match &self.stream_key {
            Some(key) => key.unseal(body).and_then(|body| message_ids::decode(&body)),
            None => message_ids::decode(body),
        };
        bodies.into_iter().filter_map(|body| decode(body).ok()).collect()
    }
}
