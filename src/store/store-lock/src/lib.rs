//! Who has a store open: asked by servers before they start on one, and by commands before they read or change one.
//!
//! nats-server takes no lock and closes idle files, so three things are looked at: the lock of servers of this program,
//! the open files of every process, and what running servers were started with.
//!
//! **Invariant:** only [`hold_for_change`] changes more than the lock.
//!
//! Two servers on one directory would destroy it, so a server holds the lock on `nats-rs/lock` while it runs.
//! nats-server ignores that lock.

mod change;
mod process;

use std::fmt;
use std::fs;
use std::path::Path;

use disk::{DirLock, Disk, OpenMode, RealDisk};
use platform::Process;

pub use change::{HoldError, hold_for_change, hold_if_unused, refuse_if_used};
use process::is_server_of;

/// The lock beside the store.
const LOCK: &str = "lock";
/// How long the text in it may be.
const HOLDER_LEN_MAX: u64 = 4096;

/// A process that has a store open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Holder {
    /// The lock is held; the text names who took it.
    Lock(String),
    /// A process has a file open.
    OpenFile { pid: u32, program: String },
    /// A running server was started with this directory.
    Configured { pid: u32, program: String },
}

impl fmt::Display for Holder {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Lock(who) => write!(out, "it is locked by {}", who.trim()),
            Self::OpenFile { pid, program } => write!(out, "process {pid} ({program}) has files of it open"),
            Self::Configured { pid, program } => write!(out, "process {pid} ({program}) is configured with it"),
        }
    }
}

/// What is known about the use of a store.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    /// Who has it open.
    pub holders: Vec<Holder>,
    /// Why the list may be incomplete.
    pub doubt: Option<String>,
}

/// Looks for all processes that use the store in `jetstream`; `own` is the directory of ours beside it.
pub fn survey(own: &Path, jetstream: &Path) -> Survey {
    let mut survey = Survey::default();
    survey.holders.extend(lock_holder(own));
    let dir = fs::canonicalize(jetstream).unwrap_or_else(|_| jetstream.to_owned());
    let Ok(processes) = Process::others() else {
        survey.doubt = Some("the processes of this system cannot be listed".to_owned());
        return survey;
    };
    for process in processes {
        let pid = process.id;
        let program = process.program();
        match process.has_open(&dir) {
            Some(true) => {
                survey.holders.push(Holder::OpenFile { pid, program });
                continue;
            }
            // A process that has ended meanwhile has no name any more, and no files.
            None if process.program().contains("nats") => {
                survey.doubt = Some(format!("the files of process {pid} ({program}) cannot be seen"));
            }
            Some(false) | None => {}
        }
        match is_server_of(&process, &dir) {
            Ok(true) => survey.holders.push(Holder::Configured { pid, program }),
            Ok(false) => {}
            Err(reason) => survey.doubt = Some(format!("process {pid} ({program}): {reason}")),
        }
    }
    survey
}

/// Looks for a running server that has the store in `jetstream`. Others may read it while a server begins to use it, and a failed
/// check does not prevent a start.
pub fn other_server(own: &Path, jetstream: &Path) -> Option<Holder> {
    let configured = || {
        let dir = fs::canonicalize(jetstream).ok()?;
        let mut servers = Process::others().ok()?.filter(|process| is_server_of(process, &dir) == Ok(true));
        servers.next().map(|process| Holder::Configured { pid: process.id, program: process.program() })
    };
    lock_holder(own).or_else(configured)
}

/// Takes the lock of a store for this process until it is dropped; `who` describes it to other processes.
///
/// # Errors
/// Another process has it ([`disk::Error::is_locked`]), or the directory can't be written.
pub fn hold(own: &Path, who: &str) -> Result<DirLock, disk::Error> {
    DirLock::acquire(&RealDisk, own, LOCK, &format!("{who}, process {}", std::process::id()))
}

fn lock_holder(own: &Path) -> Option<Holder> {
    let path = own.join(LOCK);
    let file = RealDisk.open(&path, OpenMode::Read).ok()?;
    let is_held = file.try_lock().is_err_and(|error| error.is_locked());
    let who = || RealDisk.read(&path, HOLDER_LEN_MAX).unwrap_or_default();
    is_held.then(|| Holder::Lock(String::from_utf8_lossy(&who()).into_owned()))
}

#[cfg(test)]
mod tests {
    use super::{Holder, hold, other_server, survey};

    #[test]
    fn a_held_lock_is_seen() {
        let folder = tempfile::tempdir().expect("a folder");
        let (own, jetstream) = (folder.path().join("nats-rs"), folder.path().join("jetstream"));
        std::fs::create_dir_all(&jetstream).expect("made");
        assert_eq!(other_server(&own, &jetstream), None);
        let held = hold(&own, "somebody").expect("nobody has it");
        assert!(hold(&own, "another").expect_err("it is taken").is_locked());
        let told = other_server(&own, &jetstream).expect("it is taken").to_string();
        assert_eq!(told, format!("it is locked by somebody, process {}", std::process::id()));
        assert!(matches!(survey(&own, &jetstream).holders.as_slice(), [Holder::Lock(_)]));
        drop(held);
        assert_eq!(survey(&own, &jetstream).holders, []);
    }
}
