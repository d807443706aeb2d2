//! [`Renewed`]: credentials and certificates whose files are replaced while a command runs.

use std::fmt;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use crate::error::Error;

type Read<T> = Box<dyn Fn() -> Result<T, Error> + Send + Sync>;

/// What some files contain. They are read again for each connection.
pub(crate) struct Renewed<T> {
    files: Vec<PathBuf>,
    read: Read<T>,
    latest: Mutex<T>,
}

impl<T: Clone> Renewed<T> {
    /// Reads the files for the first time.
    ///
    /// # Errors
    /// Those of `read`.
    pub(crate) fn of(
        files: Vec<PathBuf>,
        read: impl Fn() -> Result<T, Error> + Send + Sync + 'static,
    ) -> Result<Self, Error> {
        Ok(Self { files, latest: Mutex::new(read()?), read: Box::new(read) })
    }

    /// Returns what the files contain now, or else what they contained last: a pipe can be read only once, a script may have
    /// removed a file, and a certificate is replaced a moment before its key. If that has expired, the server's refusal is reported.
    pub(crate) fn current(&self) -> T {
        let mut latest = self.latest.lock().unwrap_or_else(PoisonError::into_inner);
        if self.files.iter().all(|file| file.is_file())
            && let Ok(renewed) = (self.read)()
        {
            *latest = renewed;
        }
        latest.clone()
    }
}

impl<T> fmt::Debug for Renewed<T> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Renewed").field("files", &self.files).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_content_outlasts_its_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("secret");
        std::fs::write(&path, "first").unwrap();
        let read = path.clone();
        let secret = Renewed::of(vec![path.clone()], move || Ok(std::fs::read_to_string(&read).unwrap())).unwrap();
        std::fs::write(&path, "second").unwrap();
        assert_eq!(secret.current(), "second");
        std::fs::remove_file(&path).unwrap();
        assert_eq!(secret.current(), "second");
    }
}
