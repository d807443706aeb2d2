//! [`Spool`]: keeps records between the plan of a command and its writes, in bounded memory.

use std::io::{self, BufRead, BufReader, BufWriter, Seek, Write};
use std::marker::PhantomData;

use cmd_base::error::CommandError;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tempfile::SpooledTempFile;

/// More than this goes to a temporary file, which has no name and so cannot be left behind.
const MEMORY_BYTES_MAX: usize = 16 << 20;

pub(crate) struct Spool<T> {
    lines: BufWriter<SpooledTempFile>,
    record: PhantomData<T>,
}

impl<T: Serialize + DeserializeOwned> Spool<T> {
    pub(crate) fn new() -> Self {
        // A container may have no writable directory at all.
        let memory_bytes_max = if tempfile::tempfile().is_ok() { MEMORY_BYTES_MAX } else { usize::MAX };
        Self { lines: BufWriter::new(SpooledTempFile::new(memory_bytes_max)), record: PhantomData }
    }

    pub(crate) fn push(&mut self, record: &T) -> Result<(), CommandError> {
        let mut line = serde_json::to_vec(record).map_err(io::Error::other)?;
        line.push(b'\n');
        self.lines.write_all(&line).map_err(failed)
    }

    /// Returns the records in the order in which they were pushed.
    pub(crate) fn into_records(self) -> Result<impl Iterator<Item = Result<T, CommandError>>, CommandError> {
        let mut lines = self.lines.into_inner().map_err(|error| failed(error.into_error()))?;
        lines.rewind().map_err(failed)?;
        Ok(BufReader::new(lines).split(b'\n').map(|line| Ok(serde_json::from_slice(&line?).map_err(io::Error::other)?)))
    }
}

fn failed(error: io::Error) -> CommandError {
    CommandError::unwritable(&std::env::temp_dir(), &error)
        .hint("nothing was changed; TMPDIR chooses another directory")
}
