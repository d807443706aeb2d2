//! [`ServerLogs`]: keeps the whole logs of the servers of a failed bench or trial.

use std::cell::RefCell;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::thread;

use crate::Implementation;

thread_local! {
    /// The logs of the servers that this thread has dropped; `None` unless it collects them.
    ///
    /// A server is dropped, and its directory deleted, before the caller sees the error. An open file stays readable.
    static COLLECTED: RefCell<Option<Vec<(Implementation, File)>>> = const { RefCell::new(None) };
}

/// Collects the logs of the servers that this thread drops, and keeps them if it panics. Create it before the servers.
#[must_use = "it collects only until it is dropped"]
pub struct ServerLogs {
    name: String,
}

impl ServerLogs {
    /// `name` becomes the start of a directory's name.
    ///
    /// # Panics
    /// If this thread collects logs already.
    pub fn collect(name: &str) -> Self {
        assert!(COLLECTED.replace(Some(Vec::new())).is_none(), "a thread has one collection of logs");
        Self { name: name.to_owned() }
    }

    /// Writes the logs into a new directory in `target/failed-logs`, and prints its path.
    ///
    /// The files are numbered in the order in which the servers were dropped.
    pub fn keep(&self) {
        let logs = COLLECTED.replace(Some(Vec::new())).unwrap_or_default();
        if logs.is_empty() {
            return;
        }
        match self.write(logs) {
            Ok(directory) => eprintln!("The logs of the servers are in {}", directory.display()),
            Err(error) => eprintln!("The logs of the servers could not be kept: {error}"),
        }
    }

    fn write(&self, logs: Vec<(Implementation, File)>) -> io::Result<PathBuf> {
        let parent = Path::new(env!("CARGO_MANIFEST_DIR")).with_file_name("target").join("failed-logs");
        fs::create_dir_all(&parent)?;
        let directory = tempfile::TempDir::with_prefix_in(format!("{}-", self.name), parent)?.keep();
        for (index, (implementation, mut log)) in logs.into_iter().enumerate() {
            let name = format!("{}-{implementation}.log", index + 1);
            io::copy(&mut log, &mut File::create(directory.join(name))?)?;
        }
        Ok(directory)
    }
}

impl Drop for ServerLogs {
    fn drop(&mut self) {
        if thread::panicking() {
            self.keep();
        }
        COLLECTED.set(None);
    }
}

/// Adds the log of a server that has ended, if this thread collects logs.
pub(crate) fn add(implementation: Implementation, path: &Path) {
    COLLECTED.with_borrow_mut(|collected| {
        let Some(logs) = collected else { return };
        match File::open(path) {
            Ok(log) => logs.push((implementation, log)),
            Err(error) => eprintln!("cannot open {}: {error}", path.display()),
        }
    });
}
