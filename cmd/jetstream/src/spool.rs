//! [`Spool`]: keeps records between the plan of a command and its writes, in bounded memory.

use std::io::{self, BufReader, BufWriter, Read, Seek, Write};

use cmd_base::error::CommandError;
use tempfile::SpooledTempFile;

/// More than this goes to a temporary file, which has no name and so cannot be left behind.
pub(crate) const MEMORY_BYTES_MAX: usize = 16 << 20;

/// Records of `FIELDS` strings of bytes. Each string follows its length, and only this process reads them.
pub(crate) struct Spool<const FIELDS: usize> {
    file: BufWriter<SpooledTempFile>,
    count: u64,
}

impl<const FIELDS: usize> Spool<FIELDS> {
    pub(crate) fn new() -> Self {
        // A container may have no writable directory at all.
        let memory_bytes_max = if tempfile::tempfile().is_ok() { MEMORY_BYTES_MAX } else { usize::MAX };
        Self { file: BufWriter::new(SpooledTempFile::new(memory_bytes_max)), count: 0 }
    }

    pub(crate) fn push(&mut self, record: [&[u8]; FIELDS]) -> Result<(), CommandError> {
        for field in record {
            self.file.write_all(&field.len().to_ne_bytes()).map_err(failed)?;
            self.file.write_all(field).map_err(failed)?;
        }
        self.count += 1;
        Ok(())
    }

    /// Returns the records in the order in which they were pushed.
    pub(crate) fn into_records(self) -> Result<impl Iterator<Item = io::Result<[Vec<u8>; FIELDS]>>, CommandError> {
        let mut file = self.file.into_inner().map_err(|error| failed(error.into_error()))?;
        file.rewind().map_err(failed)?;
        let mut file = BufReader::new(file);
        Ok((0..self.count).map(move |_| read_record(&mut file)))
    }
}

fn read_record<const FIELDS: usize>(file: &mut impl Read) -> io::Result<[Vec<u8>; FIELDS]> {
    let mut record = [const { Vec::new() }; FIELDS];
    for field in &mut record {
        let mut len = [0; size_of::<usize>()];
        file.read_exact(&mut len)?;
        field.resize(usize::from_ne_bytes(len), 0);
        file.read_exact(field)?;
    }
    Ok(record)
}

fn failed(error: io::Error) -> CommandError {
    CommandError::unwritable(&std::env::temp_dir(), &error)
        .hint("nothing was changed; TMPDIR chooses another directory")
}
