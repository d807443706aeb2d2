//! Changes the arguments that other processes see.
//!
//! A process cannot change its own arguments. So it runs itself again in its place, with the same process ID. The real
//! arguments pass through a file in memory that only this process has open.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::fd::AsRawFd;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Where the system shows the files that the process has open.
const OPEN_FILES: &str = "/proc/self/fd";

/// The name of the file in memory, and how the system shows it.
const FILE_NAME: &str = "nats-rs-arguments";
const FILE_SHOWN_AS: &str = "/memfd:nats-rs-arguments";

/// Replaces this process by the same program with the arguments `shown`, and keeps `given` for [`take_hidden_arguments`].
/// It returns only if that fails, which it always does on other systems.
pub fn restart_with_arguments(given: &[OsString], shown: &[OsString]) -> io::Error {
    let handed_over = match hand_over(given) {
        Ok(file) => file,
        Err(error) => return error,
    };
    let Some((name, rest)) = shown.split_first() else { return io::ErrorKind::InvalidInput.into() };
    let error = match program() {
        Ok(program) => Command::new(program).arg0(name).args(rest).exec(),
        Err(error) => error,
    };
    drop(handed_over);
    error
}

/// The path under which this program was started, since the system names the process by it; if that has gone, its file.
fn program() -> io::Result<PathBuf> {
    let own = fs::metadata("/proc/self/exe")?;
    #[cfg(target_os = "linux")]
    let called = PathBuf::from(OsString::from_vec(rustix::param::linux_execfn().to_bytes().to_vec()));
    #[cfg(not(target_os = "linux"))]
    let called = PathBuf::new();
    let is_own = fs::metadata(&called).is_ok_and(|called| (called.dev(), called.ino()) == (own.dev(), own.ino()));
    if is_own { Ok(called) } else { std::env::current_exe() }
}

/// A file in memory with the arguments, which stays open when the program restarts.
fn hand_over(given: &[OsString]) -> io::Result<File> {
    let mut file = file_in_memory(FILE_NAME)?;
    for word in given {
        file.write_all(word.as_bytes())?;
        file.write_all(b"\0")?;
    }
    // Without a way to find the file again the arguments would be lost.
    let found = fs::read_link(Path::new(OPEN_FILES).join(file.as_raw_fd().to_string()))?;
    if is_hand_over(&found) { Ok(file) } else { Err(io::ErrorKind::NotFound.into()) }
}

#[cfg(target_os = "linux")]
fn file_in_memory(name: &str) -> io::Result<File> {
    use rustix::fs::{MemfdFlags, memfd_create};
    // Older kernels reject this flag, and newer ones can be set to require it.
    let file = memfd_create(name, MemfdFlags::NOEXEC_SEAL).or_else(|_| memfd_create(name, MemfdFlags::empty()))?;
    Ok(File::from(file))
}

#[cfg(not(target_os = "linux"))]
fn file_in_memory(_name: &str) -> io::Result<File> {
    Err(io::ErrorKind::Unsupported.into())
}

fn is_hand_over(target: &Path) -> bool {
    target.as_os_str().as_bytes().starts_with(FILE_SHOWN_AS.as_bytes())
}

/// Returns the arguments that [`restart_with_arguments`] has kept, once.
pub fn take_hidden_arguments() -> io::Result<Option<Vec<OsString>>> {
    for entry in fs::read_dir(OPEN_FILES)? {
        let path = entry?.path();
        if !fs::read_link(&path).is_ok_and(|target| is_hand_over(&target)) {
            continue;
        }
        let mut file = File::options().read(true).write(true).open(path)?;
        let mut content = Vec::new();
        file.read_to_end(&mut content)?;
        file.set_len(0)?;
        // An empty one is that of a program that has started this one.
        if let Some(content) = content.strip_suffix(b"\0") {
            let words = content.split(|byte| *byte == 0);
            return Ok(Some(words.map(|word| OsString::from_vec(word.to_vec())).collect()));
        }
    }
    Ok(None)
}
