//! [`Unpacked`]: the files of an archive, in memory as long as they are short, and in one file on disk beyond that.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::{Disk, File, OpenMode, Result};

/// How many bytes are held in memory before the rest goes to the disk.
pub(super) const MEMORY_MAX: usize = 64 << 20;
/// How many bytes are held in memory where no file can be made beside the archive.
pub(super) const CONTENT_LEN_MAX: usize = 8 << 30;
/// How many names are tried for the file.
const NAMES_MAX: u32 = 1000;

/// The bytes of one file.
#[derive(Clone, Debug)]
pub(super) enum Content {
    Memory(Arc<Vec<u8>>),
    Disk { file: Arc<dyn File>, from: u64, len: u64 },
}

/// Collects the files of an archive.
#[derive(Debug)]
pub(super) struct Unpacked {
    disk: Arc<dyn Disk>,
    archive: PathBuf,
    memory_max: usize,
    memory_len: usize,
    /// The file beside the archive, and how much of it is used. It has no name any more, so the system removes it.
    overflow: Option<(Arc<dyn File>, u64)>,
    pub(super) files: BTreeMap<String, Content>,
}

impl Content {
    pub(super) fn len(&self) -> u64 {
        match self {
            Self::Memory(bytes) => bytes.len() as u64,
            Self::Disk { len, .. } => *len,
        }
    }

    pub(super) fn read_at(&self, buffer: &mut [u8], offset: u64) -> Result<usize> {
        let left = usize::try_from(self.len().saturating_sub(offset)).unwrap_or(usize::MAX);
        let wanted = left.min(buffer.len());
        let buffer = buffer.get_mut(..wanted).unwrap_or_default();
        match self {
            Self::Memory(bytes) => {
                let rest = usize::try_from(offset).ok().and_then(|from| bytes.get(from..)).unwrap_or_default();
                buffer.copy_from_slice(rest.get(..wanted).unwrap_or_default());
                Ok(wanted)
            }
            Self::Disk { file, from, .. } => file.read_at(buffer, from.saturating_add(offset)),
        }
    }
}

impl Unpacked {
    /// For an archive on `disk`.
    pub(super) fn of(disk: Arc<dyn Disk>, archive: &Path, memory_max: usize) -> Self {
        let archive = archive.to_owned();
        Self { disk, archive, memory_max, memory_len: 0, overflow: None, files: BTreeMap::new() }
    }

    /// Adds a file; breaks when there is no room for it.
    pub(super) fn add(&mut self, name: String, bytes: Vec<u8>) -> Result<ControlFlow<()>> {
        let memory_len = self.memory_len.saturating_add(bytes.len());
        if memory_len > self.memory_max && self.overflow.is_none() {
            match self.new_file() {
                Some(file) => self.overflow = Some((file, 0)),
                None if memory_len > CONTENT_LEN_MAX => return Ok(ControlFlow::Break(())),
                None => {}
            }
        }
        let content = match &mut self.overflow {
            Some((file, used)) if memory_len > self.memory_max => {
                let from = *used;
                let len = bytes.len() as u64;
                file.write_all_at(&bytes, from)?;
                *used = from.saturating_add(len);
                Content::Disk { file: Arc::clone(file), from, len }
            }
            _ => {
                self.memory_len = memory_len;
                Content::Memory(Arc::new(bytes))
            }
        };
        self.files.insert(name, content);
        Ok(ControlFlow::Continue(()))
    }

    /// A file without a name; `None` if none can be made there, as on a medium that can't be written.
    fn new_file(&self) -> Option<Arc<dyn File>> {
        let name = self.archive.file_name()?.to_string_lossy();
        let (path, file) = (0..NAMES_MAX).find_map(|number| {
            let path = self.archive.with_file_name(format!(".{name}.unpacked-{number}"));
            self.disk.open(&path, OpenMode::CreateNew).ok().map(|file| (path, file))
        })?;
        self.disk.remove_file(&path).ok()?;
        Some(file)
    }
}
