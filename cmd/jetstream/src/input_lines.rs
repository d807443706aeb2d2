//! [`Lines`]: reads a file or standard input line by line, so that a signal can end the wait.

use std::collections::VecDeque;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;

use cmd_base::error::CommandError;
use cmd_base::interrupt::interruptible;

/// The longest line: more than any message can be, also in base64.
const LINE_LEN_MAX: u64 = 192 * 1024 * 1024;
/// How much is read at once.
const BUFFER_LEN: usize = 64 * 1024;

/// The lines of the input.
pub(crate) struct Lines {
    /// Elsewhere only while it is read.
    reader: Option<BufReader<Box<dyn Read + Send>>>,
    /// Lines that came with others.
    read: VecDeque<Vec<u8>>,
    is_regular_file: bool,
}

impl Lines {
    /// Opens a file; without one, or for `-`, standard input.
    pub(crate) fn open(file: Option<&Path>) -> Result<Self, CommandError> {
        let file = file.filter(|path| path.as_os_str() != "-");
        let is_regular_file = file.is_some_and(Path::is_file);
        let input: Box<dyn Read + Send> = match file {
            None => Box::new(std::io::stdin()),
            Some(path) => Box::new(std::fs::File::open(path).map_err(|error| CommandError::unreadable(path, &error))?),
        };
        Ok(Self { reader: Some(BufReader::with_capacity(BUFFER_LEN, input)), read: VecDeque::new(), is_regular_file })
    }

    /// Whether the next line may have to wait for another program.
    pub(crate) fn may_pause(&self) -> bool {
        self.read.is_empty() && !self.is_regular_file
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Vec<u8>>, CommandError> {
        if self.read.is_empty()
            && let Some(mut reader) = self.reader.take()
        {
            let read = move || read_lines(&mut reader).map(|lines| (reader, lines));
            let (reader, lines) = interruptible(read).await?;
            self.reader = Some(reader);
            self.read = lines;
        }
        Ok(self.read.pop_front())
    }
}

/// Waits for a line, and takes those that are there with it; none at the end.
fn read_lines(reader: &mut BufReader<Box<dyn Read + Send>>) -> Result<VecDeque<Vec<u8>>, CommandError> {
    let mut lines = VecDeque::new();
    loop {
        let mut line = Vec::new();
        if reader.by_ref().take(LINE_LEN_MAX).read_until(b'\n', &mut line)? > 0 {
            lines.push_back(line);
        }
        if !reader.buffer().contains(&b'\n') {
            return Ok(lines);
        }
    }
}
