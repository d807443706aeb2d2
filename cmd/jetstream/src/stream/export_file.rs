//! [`ExportFile`]: the file of `stream export`.
//!
//! A new or resumed export is written in place, so that `--resume` can continue it after an interruption. One that replaces an
//! older export gets the name only when it is complete.

use std::fs::{File, TryLockError};
use std::io::{self, BufWriter, Read, Seek, SeekFrom, Write};
use std::path::Path;

use cmd_base::local_file::{Access, LocalFile, regular_target};
use cmd_base::stored_message::StoredRecord;
use serde::{Deserialize, Serialize};

/// The most that is read of a file's end to find its last line: more than any message can be.
const TAIL_LEN_MAX: u64 = 256 << 20;

#[derive(Serialize, Deserialize)]
pub(super) struct ExportLine {
    #[serde(flatten)]
    pub(super) record: StoredRecord,
    /// Set if the message was read out of turn. The export has all messages only up to this sequence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) resume_after: Option<u64>,
}

pub(super) enum ExportFile {
    InPlace(BufWriter<File>),
    Replacement(BufWriter<LocalFile>),
}

/// An earlier export, which is locked and still unchanged.
pub(super) struct EarlierExport {
    file: File,
    /// Its length without a last line that was cut.
    whole_len: u64,
    pub(super) last: Option<ExportLine>,
}

impl ExportFile {
    pub(super) fn create(path: &Path) -> io::Result<Self> {
        if regular_target(path)?.is_some() {
            let file = File::options().append(true).create(true).open(path)?;
            if lock(&file).is_ok() && file.metadata()?.len() == 0 {
                return Ok(Self::InPlace(BufWriter::new(file)));
            }
        }
        Ok(Self::Replacement(BufWriter::new(LocalFile::create(path, Access::Usual)?)))
    }

    pub(super) fn write(&mut self, line: &[u8]) -> io::Result<()> {
        match self {
            Self::InPlace(file) => file.write_all(line),
            Self::Replacement(file) => file.write_all(line),
        }
    }

    pub(super) fn finish(self) -> io::Result<()> {
        match self {
            Self::InPlace(file) => file.into_inner()?.sync_all(),
            Self::Replacement(file) => file.into_inner()?.finish(),
        }
    }
}

impl EarlierExport {
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        let mut file = File::options().read(true).append(true).open(path)?;
        lock(&file)?;
        let len = file.metadata()?.len();
        let mut tail_len = 64 << 10;
        loop {
            let mut tail = Vec::new();
            file.seek(SeekFrom::Start(len.saturating_sub(tail_len)))?;
            (&file).take(tail_len).read_to_end(&mut tail)?;
            let mut lines = tail.rsplit(|byte| *byte == b'\n');
            let cut = lines.next().unwrap_or_default();
            let last = lines.find(|line| !line.is_empty());
            if lines.next().is_none() && tail_len < len.min(TAIL_LEN_MAX) {
                tail_len *= 4;
                continue;
            }
            let foreign = || io::Error::other("its last line is not an exported message");
            // A power failure can leave zeros.
            if last.is_none()
                && !cut.iter().zip(br#"{"stream":"#).all(|(found, expected)| found == expected || *found == 0)
            {
                return Err(foreign());
            }
            let last = last.map(serde_json::from_slice).transpose().map_err(|_| foreign())?;
            return Ok(Self { file, whole_len: len.saturating_sub(cut.len() as u64), last });
        }
    }

    /// Removes a line that was cut, so that it is written again.
    pub(super) fn resume(self) -> io::Result<ExportFile> {
        self.file.set_len(self.whole_len)?;
        Ok(ExportFile::InPlace(BufWriter::new(self.file)))
    }
}

/// Keeps other exports out of a file, where its file system has locks.
fn lock(file: &File) -> io::Result<()> {
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => Err(io::Error::other("another export is writing it")),
        Ok(()) | Err(TryLockError::Error(_)) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_cut_line_is_written_again() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("x");
        for len in [0, 300_000] {
            let line = format!("{}\n", serde_json::json!({"seq": 7, "subject": "s", "data": "x".repeat(len)}));
            fs::write(&path, format!("{line}{line}{{\"stre")).unwrap();
            let earlier = EarlierExport::open(&path).unwrap();
            assert_eq!(earlier.last.as_ref().unwrap().record.seq, 7);
            assert!(EarlierExport::open(&path).is_err(), "it is locked");
            earlier.resume().unwrap().finish().unwrap();
            assert_eq!(fs::read_to_string(&path).unwrap(), line.repeat(2));
        }
        for foreign in ["nonsense\n", "notes without a line break"] {
            fs::write(&path, foreign).unwrap();
            assert!(EarlierExport::open(&path).is_err());
        }
    }
}
