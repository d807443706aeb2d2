//! [`Lines`]: reads a file or standard input line by line, so that a signal can end the wait.

use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use bytes::Bytes;

use crate::error::CommandError;
use crate::interrupt::interruptible;

/// The longest line of an export: more than any message can be, also in base64.
const EXPORTED_LEN_MAX: u64 = 192 * 1024 * 1024;
/// How much is read at once. Each read goes through another thread.
const BUFFER_LEN: usize = 256 * 1024;

/// The lines of the input.
pub struct Lines {
    /// Elsewhere only while it is read.
    reader: Option<BufReader<Box<dyn Read + Send>>>,
    /// Lines that came with others.
    read: Bytes,
    is_regular_file: bool,
}

impl Lines {
    /// Opens a file; without one, or for `-`, standard input.
    pub fn open(file: Option<&Path>) -> Result<Self, CommandError> {
        let file = file.filter(|path| path.as_os_str() != "-");
        let input: Box<dyn Read + Send> = match file {
            None => Box::new(io::stdin()),
            Some(path) => Box::new(std::fs::File::open(path).map_err(|error| CommandError::unreadable(path, &error))?),
        };
        Ok(Self { is_regular_file: file.is_some_and(Path::is_file), ..Self::of(input) })
    }

    fn of(input: Box<dyn Read + Send>) -> Self {
        Self { reader: Some(BufReader::with_capacity(BUFFER_LEN, input)), read: Bytes::new(), is_regular_file: false }
    }

    /// Whether the next line may have to wait for another program.
    pub fn may_pause(&self) -> bool {
        self.read.is_empty() && !self.is_regular_file
    }

    /// Returns the next line of an export, with its line break.
    pub async fn next(&mut self) -> Result<Option<Bytes>, CommandError> {
        self.next_within(EXPORTED_LEN_MAX).await
    }

    /// Returns the next line. Of one that is longer than `len_max`, it may return only a part of at least that length.
    pub(crate) async fn next_within(&mut self, len_max: u64) -> Result<Option<Bytes>, CommandError> {
        if self.read.is_empty()
            && let Some(mut reader) = self.reader.take()
        {
            let read = move || Ok((read_lines(&mut reader, len_max)?, reader));
            let (lines, reader) = interruptible(read).await?;
            self.reader = Some(reader);
            self.read = lines.into();
        }
        if self.read.is_empty() {
            return Ok(None);
        }
        let len = memchr::memchr(b'\n', &self.read).map_or(self.read.len(), |end| end + 1);
        Ok(Some(self.read.split_to(len)))
    }
}

/// Waits for a line, and takes the whole ones that have arrived with it; nothing at the end.
fn read_lines(reader: &mut BufReader<impl Read>, len_max: u64) -> io::Result<Vec<u8>> {
    let mut lines = Vec::new();
    reader.by_ref().take(len_max).read_until(b'\n', &mut lines)?;
    let whole_len = memchr::memrchr(b'\n', reader.buffer()).map_or(0, |end| end + 1);
    lines.extend_from_slice(&reader.buffer()[..whole_len]);
    reader.consume(whole_len);
    Ok(lines)
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::*;

    #[tokio::test]
    async fn lines_of_any_length_are_whole_wherever_a_read_ends() {
        let lengths = [0, 1, BUFFER_LEN - 4, 5, 2 * BUFFER_LEN, 0];
        let mut wanted: Vec<String> = lengths.iter().map(|len| "x".repeat(*len) + "\n").collect();
        wanted.push("last".to_owned());
        let text = wanted.concat().into_bytes();
        for cut in [0, 2, 3, BUFFER_LEN, text.len() - 1] {
            let (first, second) = text.split_at(cut);
            let mut lines = Lines::of(Box::new(Cursor::new(first.to_vec()).chain(Cursor::new(second.to_vec()))));
            for line in &wanted {
                assert!(lines.next().await.unwrap().unwrap() == line.as_bytes(), "cut at {cut}");
            }
            assert_eq!(lines.next().await.unwrap(), None);
        }
    }

    #[tokio::test]
    async fn the_input_may_pause_after_its_whole_lines_and_an_endless_line_is_cut() {
        let mut lines = Lines::of(Box::new(Cursor::new("a\nb\n").chain(io::repeat(b'x'))));
        assert_eq!(lines.next_within(10).await.unwrap().unwrap(), "a\n");
        assert!(!lines.may_pause());
        assert_eq!(lines.next_within(10).await.unwrap().unwrap(), "b\n");
        assert!(lines.may_pause());
        assert_eq!(lines.next_within(10).await.unwrap().unwrap(), "xxxxxxxxxx");
    }
}
