//! Removing directories, also where a removed file keeps a name for as long as it is open.
//!
//! NFS and FUSE rename such a file to a hidden name in its directory, and remove that some time after it was closed. Until then the
//! directory cannot be removed, but it can be renamed. So it moves to `.open.N` beside its place, which frees its name. No stream,
//! consumer or account has a name with a dot.

use std::io::ErrorKind;
use std::path::Path;

use crate::access::Disk;
use crate::error::{Error, Operation, Result};

const ASIDE: &str = ".open.";
/// At most this many directories wait beside each other.
const ASIDE_MAX: usize = 4096;

/// See [`Disk::remove_tree`].
pub(crate) fn remove_tree<D: Disk + ?Sized>(disk: &D, path: &Path) -> Result<()> {
    if try_remove(disk, path)? {
        return Ok(());
    }
    for number in 1..=ASIDE_MAX {
        let aside = path.with_file_name(format!("{ASIDE}{number}"));
        if aside == path {
            return Ok(());
        }
        if !try_remove(disk, &aside)? {
            continue;
        }
        match disk.rename(path, &aside) {
            // Another thread has taken the name.
            Err(error) if is_not_empty(&error) => {}
            renamed => return renamed,
        }
    }
    Err(Error::new(Operation::RemoveDir, path, ErrorKind::DirectoryNotEmpty.into()))
}

/// Removes the directories in `dir` that [`Disk::remove_tree`] has left for their open files, unless those are still open.
///
/// # Errors
/// The disk fails, or `dir` is missing.
pub fn remove_left_open(disk: &dyn Disk, dir: &Path) -> Result<()> {
    for entry in disk.list(dir)?.iter().filter(|entry| entry.is_dir && entry.name.starts_with(ASIDE)) {
        try_remove(disk, &dir.join(&entry.name))?;
    }
    Ok(())
}

/// Removes everything in a directory. Returns whether the directory itself is gone too.
fn try_remove<D: Disk + ?Sized>(disk: &D, path: &Path) -> Result<bool> {
    let entries = match disk.list(path) {
        Err(error) if error.is_not_found() => return Ok(true),
        entries => entries?,
    };
    for entry in entries {
        let child = path.join(&entry.name);
        if entry.is_dir {
            try_remove(disk, &child)?;
            continue;
        }
        match disk.remove_file(&child) {
            // A hidden name goes by itself, and NFS does not let it be removed before.
            Err(error) if error.is_not_found() => {}
            Err(error) if error.source.kind() == ErrorKind::ResourceBusy && entry.name.starts_with(".nfs") => {}
            removed => removed?,
        }
    }
    match disk.remove_dir(path) {
        Err(error) if is_not_empty(&error) => Ok(false),
        Err(error) if error.is_not_found() => Ok(true),
        Err(error) if error.source.kind() == ErrorKind::NotADirectory => disk.remove_file(path).map(|()| true),
        removed => removed.map(|()| true),
    }
}

/// POSIX allows either error.
fn is_not_empty(error: &Error) -> bool {
    matches!(error.source.kind(), ErrorKind::DirectoryNotEmpty | ErrorKind::AlreadyExists)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{OpenMode, SimDisk};

    #[test]
    fn the_name_of_a_directory_with_open_files_is_free_after_its_removal() {
        let (disk, top) = (SimDisk::new(1), Path::new("/top"));
        disk.keep_names_of_open_files();
        let names = || disk.list(top).expect("it exists").into_iter().map(|entry| entry.name).collect::<Vec<_>>();
        let remove_while_open = || {
            disk.insert(&top.join("dir/below/open"), b"bytes");
            disk.insert(&top.join("dir/closed"), b"bytes");
            let file = disk.open(&top.join("dir/below/open"), OpenMode::Read).expect("it exists");
            disk.remove_tree(&top.join("dir")).expect("open files are no obstacle");
            file
        };
        let files = [remove_while_open(), remove_while_open()];
        remove_left_open(&disk, top).expect("open files are no obstacle");
        assert_eq!((names(), disk.files().len()), (vec![".open.1".to_owned(), ".open.2".to_owned()], 2));
        drop(files);
        assert!(disk.files().is_empty(), "the bytes go with the handles");
        drop(remove_while_open());
        assert_eq!(names().len(), 2, "the names are used again");
        remove_left_open(&disk, top).expect("they are empty");
        assert!(names().is_empty());
    }
}
