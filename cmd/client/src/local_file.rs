//! [`LocalFile`]: writes a local file whole or not at all.
//!
//! The bytes go to a private file beside the target, which gets the target's owner, mode and name when it is complete. Of a
//! symbolic link, the file that it leads to is replaced. Pipes, devices and open descriptors such as `/dev/stdout` have no old
//! content to protect, and are written directly.
//!
//! Some files cannot be replaced by another: those with several hard links, mount points, files of another owner, and files in
//! a directory that the user cannot write. They are overwritten once the new content is complete and has room.

use std::fs::{self, File, Metadata, Permissions};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, fchown};
use std::path::{Path, PathBuf};

use clock::Rng;
use tempfile::TempDir;

const PRIVATE_MODE: u32 = 0o600;
const TEMPORARY_PREFIX: &str = ".nats-rs-";

/// Who may read a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// A new file follows the umask, and an existing one keeps its mode.
    Usual,
    /// Only its owner can read a new file. An existing one keeps its mode.
    Private,
    /// As `Private`, but an existing file that every user can read becomes private too.
    Secret,
}

/// A file that is being written. Dropping it before [`LocalFile::finish`] leaves the target as it was.
#[derive(Debug)]
pub struct LocalFile {
    file: File,
    /// `None` if the target is written directly.
    draft: Option<Draft>,
}

#[derive(Debug)]
struct Draft {
    path: PathBuf,
    target: PathBuf,
    access: Access,
    may_replace: bool,
}

/// Writes a small file, like [`fs::write`]. It waits for the disk only if a power failure could destroy an old file.
pub fn write(path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> io::Result<()> {
    let path = path.as_ref();
    let mut file = LocalFile::create(path, Access::Usual)?;
    file.write_all(content.as_ref())?;
    file.publish(path.exists())
}

impl LocalFile {
    /// Begins a file. An existing one must be writable, as for a shell's redirection.
    pub fn create(path: &Path, access: Access) -> io::Result<Self> {
        if path.is_file() {
            File::options().write(true).open(path)?;
        }
        Self::replace(path, access)
    }

    /// Begins a file that also replaces a write-protected one.
    pub fn replace(path: &Path, access: Access) -> io::Result<Self> {
        match regular_target(path)? {
            Some(target) => Self::draft(target, access, true),
            None => Ok(Self { file: File::options().write(true).append(path.is_file()).open(path)?, draft: None }),
        }
    }

    /// Begins a file that must not exist, neither now nor when it is complete.
    pub fn create_new(path: &Path, access: Access) -> io::Result<Self> {
        check_free(path)?;
        Self::draft(path.to_owned(), access, false)
    }

    fn draft(target: PathBuf, access: Access, may_replace: bool) -> io::Result<Self> {
        let open = |path: &Path| File::options().read(true).write(true).create_new(true).mode(PRIVATE_MODE).open(path);
        let mut path = temporary_name(directory_of(&target));
        let mut opened = open(&path);
        let is_closed =
            |error: &io::Error| matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem);
        if opened.as_ref().is_err_and(is_closed) && File::options().write(true).open(&target).is_ok() {
            path = temporary_name(&std::env::temp_dir());
            opened = open(&path);
        }
        Ok(Self { file: opened?, draft: Some(Draft { path, target, access, may_replace }) })
    }

    /// Whether the bytes reach the target at once, so that writing cannot start again.
    pub fn is_direct(&self) -> bool {
        self.draft.is_none()
    }

    /// Writes the last bytes, and calls [`LocalFile::finish`].
    pub fn finish_with(mut self, content: impl AsRef<[u8]>) -> io::Result<()> {
        self.write_all(content.as_ref())?;
        self.finish()
    }

    /// Gives the target the new content, durably.
    pub fn finish(self) -> io::Result<()> {
        self.publish(true)
    }

    fn publish(self, is_durable: bool) -> io::Result<()> {
        let Self { file, draft: Some(draft) } = self else { return Ok(()) };
        let directory = directory_of(&draft.target);
        let old = if draft.may_replace { existing(fs::metadata(&draft.target))? } else { None };
        let mode = match (&old, draft.access) {
            (Some(old), Access::Secret) if old.mode() & 0o004 != 0 => PRIVATE_MODE,
            // New content must not inherit the set-user-ID bit.
            (Some(old), _) => old.mode() & 0o777,
            (None, Access::Usual) => usual_mode(directory)?,
            (None, Access::Private | Access::Secret) => PRIVATE_MODE,
        };
        if let Some(old) = &old {
            let is_equivalent = old.nlink() == 1
                && directory_of(&draft.path) == directory
                && copy_acl(&draft.target, &file)
                && (owner(&file.metadata()?) == owner(old) || fchown(&file, Some(old.uid()), Some(old.gid())).is_ok());
            if !is_equivalent && let Ok(target) = File::options().write(true).open(&draft.target) {
                return overwrite(&target, &file, mode);
            }
        }
        // Some file systems have no modes. Elsewhere, a failure leaves the file private.
        file.set_permissions(Permissions::from_mode(mode)).ok();
        if is_durable {
            file.sync_all()?;
        }
        match draft.rename() {
            Err(error) if error.kind() == ErrorKind::ResourceBusy => {
                return overwrite(&File::options().write(true).open(&draft.target)?, &file, mode);
            }
            renamed => renamed?,
        }
        if is_durable { sync_directory(directory) } else { Ok(()) }
    }
}

/// Gives a draft the access control list of its target, if that has one. Returns false if that fails.
///
/// With a list, the group bits of the mode are its mask. Without it, they would give the file's group that access.
fn copy_acl(target: &Path, draft: &File) -> bool {
    const ACL: &str = "system.posix_acl_access";
    let mut acl = vec![0; 64 << 10];
    let Ok(len) = rustix::fs::getxattr(target, ACL, &mut acl[..]) else { return true };
    rustix::fs::fsetxattr(draft, ACL, &acl[..len], rustix::fs::XattrFlags::empty()).is_ok()
}

impl Write for LocalFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl Seek for LocalFile {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.file.seek(position)
    }
}

impl Draft {
    fn rename(&self) -> io::Result<()> {
        if !self.may_replace {
            // Only a link fails atomically if the name is taken, but not every file system has links.
            if fs::hard_link(&self.path, &self.target).is_ok() {
                return fs::remove_file(&self.path);
            }
            check_free(&self.target)?;
        }
        fs::rename(&self.path, &self.target)
    }
}

impl Drop for Draft {
    fn drop(&mut self) {
        fs::remove_file(&self.path).ok();
    }
}

/// Creates a directory that only its owner can enter. Dropping it removes it with its content.
///
/// The command itself must own the result: a signal drops the command, but not what other threads own.
pub fn private_directory(parent: &Path) -> io::Result<TempDir> {
    tempfile::Builder::new().prefix(TEMPORARY_PREFIX).permissions(Permissions::from_mode(0o700)).tempdir_in(parent)
}

/// Follows symbolic links to the name of a regular file, which need not exist. Returns `None` for all other targets.
pub fn regular_target(path: &Path) -> io::Result<Option<PathBuf>> {
    const LINKS_MAX: usize = 40;
    let descriptors = fs::canonicalize("/dev/fd").ok();
    let mut path = path.to_owned();
    for _ in 0..LINKS_MAX {
        let Some(found) = existing(fs::symlink_metadata(&path))? else { return Ok(Some(path)) };
        if descriptors.is_some() && fs::canonicalize(directory_of(&path)).ok() == descriptors {
            return Ok(None);
        }
        if !found.is_symlink() || fs::metadata(&path).is_ok_and(|target| !target.is_file()) {
            return Ok(found.is_file().then_some(path));
        }
        // The kernel refuses to follow another user's link in a shared directory, and so must this.
        existing(fs::metadata(&path))?;
        path = directory_of(&path).join(fs::read_link(&path)?);
    }
    Err(io::Error::other("too many levels of symbolic links"))
}

/// Copies `content` over `target`. What makes the file longer comes first, because that can be undone on a full disk.
fn overwrite(mut target: &File, mut content: &File, mode: u32) -> io::Result<()> {
    // Two commands that overwrite one file take turns, where the file system has locks.
    target.lock().ok();
    let old = target.metadata()?;
    if old.mode() & 0o777 != mode {
        target.set_permissions(Permissions::from_mode(mode))?;
    }
    content.seek(SeekFrom::Start(old.len()))?;
    target.seek(SeekFrom::Start(old.len()))?;
    if let Err(error) = io::copy(&mut content, &mut target) {
        target.set_len(old.len())?;
        return Err(error);
    }
    content.rewind()?;
    target.rewind()?;
    io::copy(&mut content.take(old.len()), &mut target)?;
    target.set_len(content.metadata()?.len())?;
    target.sync_all()
}

/// Returns the mode of a new file. An empty one shows it, because a process cannot read its umask without changing it.
fn usual_mode(directory: &Path) -> io::Result<u32> {
    let path = temporary_name(directory);
    let found = File::create_new(&path)?.metadata();
    fs::remove_file(&path)?;
    Ok(found?.mode() & 0o777)
}

/// Syncs a directory, unless the user may not read it or its file system cannot do that.
fn sync_directory(directory: &Path) -> io::Result<()> {
    let impossible = [ErrorKind::PermissionDenied, ErrorKind::InvalidInput, ErrorKind::Unsupported];
    match File::open(directory).and_then(|directory| directory.sync_all()) {
        Err(error) if impossible.contains(&error.kind()) => Ok(()),
        synced => synced,
    }
}

fn check_free(path: &Path) -> io::Result<()> {
    match existing(fs::symlink_metadata(path))? {
        Some(_) => Err(io::Error::new(ErrorKind::AlreadyExists, "File exists")),
        None => Ok(()),
    }
}

fn existing(found: io::Result<Metadata>) -> io::Result<Option<Metadata>> {
    match found {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        found => found.map(Some),
    }
}

fn owner(file: &Metadata) -> (u32, u32) {
    (file.uid(), file.gid())
}

fn temporary_name(directory: &Path) -> PathBuf {
    directory.join(format!("{TEMPORARY_PREFIX}{}", Rng::from_system().alphanumeric(12)))
}

fn directory_of(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use std::os::fd::AsRawFd;
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn a_private_directory_is_closed_to_others_and_goes_with_its_content() {
        let parent = tempfile::tempdir().unwrap();
        let directory = private_directory(parent.path()).unwrap();
        assert_eq!(directory.path().metadata().unwrap().mode() & 0o777, 0o700);
        fs::write(directory.path().join("file"), "content").unwrap();
        drop(directory);
        assert_eq!(fs::read_dir(parent.path()).unwrap().count(), 0);
    }

    fn old_file(mode: u32) -> (tempfile::TempDir, PathBuf) {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("file");
        fs::write(&path, "old").unwrap();
        fs::set_permissions(&path, Permissions::from_mode(mode)).unwrap();
        (directory, path)
    }

    fn state(path: &Path) -> (String, u32) {
        (fs::read_to_string(path).unwrap(), fs::metadata(path).unwrap().mode() & 0o777)
    }

    #[test]
    fn an_unfinished_file_is_private_and_leaves_nothing() {
        let (directory, path) = old_file(0o644);
        let mut file = LocalFile::create(&path, Access::Usual).unwrap();
        file.write_all(b"half").unwrap();
        assert_eq!(state(&file.draft.as_ref().unwrap().path), ("half".into(), 0o600));
        drop(file);
        assert_eq!(state(&path), ("old".into(), 0o644));
        assert_eq!(fs::read_dir(&directory).unwrap().count(), 1);
    }

    #[test]
    fn a_file_keeps_its_mode_unless_all_could_read_a_secret() {
        for (access, old, new) in [
            (Access::Usual, 0o600, 0o600),
            (Access::Usual, 0o755, 0o755),
            (Access::Private, 0o644, 0o644),
            (Access::Secret, 0o640, 0o640),
            (Access::Secret, 0o644, 0o600),
        ] {
            let (_directory, path) = old_file(old);
            LocalFile::create(&path, access).unwrap().finish_with("new").unwrap();
            assert_eq!(state(&path), ("new".into(), new), "{access:?} {old:o}");
        }
    }

    #[test]
    fn links_are_written_through() {
        let (directory, path) = old_file(0o640);
        let [soft, hard, dangling, absent, plain] =
            ["soft", "hard", "dangling", "absent", "plain"].map(|name| directory.path().join(name));
        symlink("file", &soft).unwrap();
        write(&soft, "soft").unwrap();
        assert_eq!(state(&path), ("soft".into(), 0o640));
        fs::hard_link(&path, &hard).unwrap();
        for content in ["longer than before", "short"] {
            write(&hard, content).unwrap();
            assert_eq!(state(&path), (content.into(), 0o640));
        }
        symlink("absent", &dangling).unwrap();
        write(&dangling, "new").unwrap();
        fs::write(&plain, "new").unwrap();
        assert_eq!(state(&absent), state(&plain));
    }

    #[test]
    fn open_descriptors_are_written_through() {
        let (mut reader, writer) = io::pipe().unwrap();
        write(format!("/dev/fd/{}", writer.as_raw_fd()), "piped").unwrap();
        let mut piped = [0; 5];
        reader.read_exact(&mut piped).unwrap();
        assert_eq!(&piped, b"piped");
        let (_directory, path) = old_file(0o644);
        let log = File::options().append(true).open(&path).unwrap();
        write(format!("/dev/fd/{}", log.as_raw_fd()), " and new").unwrap();
        assert_eq!(state(&path).0, "old and new");
    }

    #[test]
    fn two_writers_do_not_mix() {
        let (directory, path) = old_file(0o644);
        let mut first = LocalFile::create(&path, Access::Usual).unwrap();
        first.write_all(b"first").unwrap();
        write(&path, "the second").unwrap();
        first.finish().unwrap();
        assert_eq!(state(&path).0, "first");
        let path = directory.path().join("new");
        let late = LocalFile::create_new(&path, Access::Usual).unwrap();
        write(&path, "early").unwrap();
        assert_eq!(late.finish_with("late").unwrap_err().kind(), ErrorKind::AlreadyExists);
        assert_eq!(state(&path).0, "early");
    }
}
