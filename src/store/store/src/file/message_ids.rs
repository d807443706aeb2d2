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
use crate::pieces::FilePieces;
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
        let mut frames = Vec::new();
        for ids in ids.chunks(message_ids::FRAME_IDS_MAX) {
            let mut body = message_ids::encode(ids, now);
            if let Some(key) = &self.stream_key {
                body = key.seal(&body).map_err(format_error)?;
            }
            frames.extend(message_ids::frame(&body, &message_ids::hasher(self.stream())).map_err(format_error)?);
        }
        let end = match self.id_file.end {
            Some(end) => end,
            None => self.read_message_ids_of(MESSAGE_IDS, |_| {})?,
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
        file.write_end_at(&frames, end)?;
        self.id_file.end = Some(end + frames.len() as u64);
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
    pub(super) fn read_message_ids(&mut self, from: Timestamp) -> Result<KeptMessageIds> {
        let mut kept = KeptMessageIds::default();
        let mut last_old = None;
        self.read_message_ids_of(OLD_MESSAGE_IDS, |frame| {
            last_old = Some(frame.written);
            keep_ids(&mut kept, &frame, from);
        })?;
        let mut first_current = None;
        let end = self.read_message_ids_of(MESSAGE_IDS, |frame| {
            first_current.get_or_insert(frame.written);
            keep_ids(&mut kept, &frame, from);
        })?;
        self.id_file.end = Some(end);
        kept.since = first_current.or(last_old);
        Ok(kept)
    }

    /// Passes on the intact frames of a file, one at a time. Returns where they end.
    fn read_message_ids_of(&self, name: &str, mut take: impl FnMut(MessageIds)) -> Result<u64> {
        let Some(path) = self.message_ids_path(name) else { return Ok(0) };
        let pieces = match FilePieces::open(self.disk(), &path) {
            Err(error) if error.is_not_found() || error.is_device_fault() => return Ok(0),
            opened => opened?,
        };
        let hasher = message_ids::hasher(self.stream());
        let mut unread = Vec::new();
        let mut end = 0;
        for piece in pieces {
            unread.extend(piece?);
            let (bodies, len) = message_ids::frames(&unread, &hasher);
            for body in bodies {
                let decoded = match &self.stream_key {
                    Some(key) => key.unseal(body).and_then(|body| message_ids::decode(&body)),
                    None => message_ids::decode(body),
                };
                if let Ok(frame) = decoded {
                    take(frame);
                }
            }
            unread.drain(..len as usize);
            end += len;
        }
        Ok(end)
    }
}

fn keep_ids(kept: &mut KeptMessageIds, frame: &MessageIds, from: Timestamp) {
    for MessageId { id, seq, time } in frame.ids.iter().filter(|id| id.time >= from) {
        kept.add(id, *seq, *time);
    }
}
