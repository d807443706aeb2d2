//! [`Folder`]: the directory of a migration, with its state file and the locks that let one command at a time work on it.
//!
//! The working command holds `running.lock`. The next one holds `waiting.lock` until it has that, which asks the first to end.
//! The system releases both when a process is killed.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::local_file::{Access, LocalFile};

use crate::rules::state::{FORMAT, State};
use crate::task::failed;

const STATE: &str = "state.json";
const RUNNING: &str = "running.lock";
const WAITING: &str = "waiting.lock";
const LOCK_INTERVAL: Duration = Duration::from_millis(20);

/// The directory that `--state` names.
#[derive(Clone, Debug)]
pub(crate) struct Folder(pub(crate) PathBuf);

/// The right to change a migration.
pub(crate) struct Claim {
    _running: File,
    waiting: File,
}

impl Folder {
    /// The state; `None` if no migration was started here.
    pub(crate) fn load(&self) -> Result<Option<State>, CommandError> {
        let path = self.0.join(STATE);
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            read => read.map_err(|error| CommandError::unreadable(&path, &error))?,
        };
        match serde_json::from_slice::<State>(&bytes) {
            Ok(state) if state.format == FORMAT => Ok(Some(state)),
            Ok(_) => Err(failed(format!("{} was written by another release", path.display()))),
            Err(error) => Err(failed(format!("{} is damaged: {error}", path.display()))),
        }
    }

    pub(crate) fn state(&self) -> Result<State, CommandError> {
        self.load()?.ok_or_else(|| {
            CommandError::message(CommandErrorKind::NotFound, format!("{} has no migration", self.0.display())).hint(
                "name its directory with --state, or begin with 'nats-rs migrate start --from ... --to ... --leaf ...'",
            )
        })
    }

    /// Replaces the state. Durable on return; after an error, the file has either state.
    pub(crate) fn save(&self, state: &State) -> Result<(), CommandError> {
        let path = self.0.join(STATE);
        let write = || LocalFile::replace(&path, Access::Secret)?.finish_with(serde_json::to_vec_pretty(state)?);
        write().map_err(|error| failed(format!("cannot write {}: {error}", path.display())))
    }

    /// Waits until the command that works here has ended.
    pub(crate) async fn claim(&self) -> Result<Claim, CommandError> {
        let claiming = async {
            fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.0)?;
            File::open(self.0.join(".."))?.sync_all()?;
            let running = private(&self.0.join(RUNNING))?;
            let waiting = private(&self.0.join(WAITING))?;
            for file in [&waiting, &running] {
                while !try_lock(file)? {
                    tokio::time::sleep(LOCK_INTERVAL).await;
                }
            }
            waiting.unlock()?;
            io::Result::Ok(Claim { _running: running, waiting })
        };
        claiming.await.map_err(|error| failed(format!("cannot lock {}: {error}", self.0.display())))
    }

    /// Whether a command works here.
    pub(crate) fn is_claimed(&self) -> bool {
        File::open(self.0.join(RUNNING)).and_then(|file| try_lock(&file)).is_ok_and(|is_free| !is_free)
    }
}

impl Claim {
    /// Waits until another command wants to work here.
    pub(crate) async fn wanted(&self) {
        while try_lock(&self.waiting).unwrap_or(true) {
            self.waiting.unlock().ok();
            tokio::time::sleep(5 * LOCK_INTERVAL).await;
        }
    }
}

/// Opens a file that only this user can read: URLs may contain passwords.
fn private(path: &Path) -> io::Result<File> {
    OpenOptions::new().write(true).create(true).truncate(false).mode(0o600).open(path)
}

fn try_lock(file: &File) -> io::Result<bool> {
    match file.try_lock() {
        Ok(()) => Ok(true),
        Err(TryLockError::WouldBlock) => Ok(false),
        Err(TryLockError::Error(error)) => Err(error),
    }
}
