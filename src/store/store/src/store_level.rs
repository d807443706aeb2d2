//! The file `nats-rs/level`: the highest format level that the files of a store directory may have.
//!
//! It holds the level in decimal digits and a line feed, and is missing at the first level. A server writes it before it uses
//! any format of a higher level. Not every file has a version, and a build that met such a file in a newer form would mistake it for
//! damage and repair it. So servers and commands check this file before they change anything.
//!
//! Damage to the file must not keep a server from starting and repairing itself. So the level is also the name of an empty directory
//! in `nats-rs/.levels`, and the highest of those counts. The file counts in a copy of the store that has lost empty directories.

use std::path::PathBuf;
use std::sync::Arc;

use disk::Disk;
use level::Level;
use store_scan::store_paths::StorePaths;

use crate::creation_journal::CreationJournal;

const FILE: &str = "nats-rs/level";
const NAMES: &str = "nats-rs/.levels";
const FILE_LEN_MAX: u64 = 4096;

/// Why this build must not change a store directory.
#[derive(Debug, thiserror::Error)]
pub enum LevelError {
    /// A newer build has used it.
    #[error(
        "{} says that the store has format level {found}, and this build supports level {supported}; use a newer build",
        path.display()
    )]
    Newer {
        path: PathBuf,
        found: Level,
        /// The highest level of this build.
        supported: Level,
    },
    /// A newer build has crashed, and has left creations that only it can complete.
    #[error("{} was written by a newer build of nats-rs; start the server with that build, and stop it cleanly", path.display())]
    NewerJournal { path: PathBuf },
    /// The file has another content than a level.
    #[error("{} does not hold a format level; write the level that 'nats-rs meta info' shows into it", path.display())]
    Invalid { path: PathBuf },
    #[error(transparent)]
    Disk(#[from] disk::Error),
}

/// Checks that a build which supports this level may change a store directory.
///
/// # Errors
/// A newer build has written it, or its level cannot be read.
pub fn check_level(disk: &Arc<dyn Disk>, paths: &StorePaths, supported: Level) -> Result<(), LevelError> {
    read_level(&**disk, paths, supported)?;
    if CreationJournal::new(Arc::clone(disk), paths).is_newer() {
        return Err(LevelError::NewerJournal { path: paths.resolve(crate::creation_journal::FILE) });
    }
    Ok(())
}

/// Returns the level of a store directory.
///
/// # Errors
/// It is above `supported`, or cannot be read.
pub fn read_level(disk: &dyn Disk, paths: &StorePaths, supported: Level) -> Result<Level, LevelError> {
    let path = paths.resolve(FILE);
    let named = match disk.list_dirs(&paths.resolve(NAMES)) {
        Err(error) if error.is_not_found() => None,
        names => names?.iter().filter_map(|name| name.parse().ok()).max(),
    };
    let found = match disk.read(&path, FILE_LEN_MAX) {
        _ if named.is_some() => named,
        Err(error) if error.is_not_found() => return Ok(Level::FIRST),
        read => str::from_utf8(&read?).ok().and_then(|text| text.lines().next()?.trim().parse().ok()),
    };
    match found.map(Level) {
        Some(found) if found > supported => Err(LevelError::Newer { path, found, supported }),
        Some(found) => Ok(found),
        None => Err(LevelError::Invalid { path }),
    }
}

/// Records durably that the files of a store directory may have this level. It never lowers the level. The caller holds
/// the directory, so `nats-rs` exists.
///
/// # Errors
/// The file cannot be read or written.
pub fn raise_level(disk: &dyn Disk, paths: &StorePaths, level: Level) -> Result<(), LevelError> {
    let level = level.max(read_level(disk, paths, Level(u8::MAX))?);
    let path = paths.resolve(FILE);
    let text = format!("{level}\n");
    let names = paths.resolve(NAMES);
    if level > Level::FIRST && !disk.read(&path, FILE_LEN_MAX).is_ok_and(|found| found == text.as_bytes()) {
        disk.create_dir_all(&names.join(level.to_string()))?;
        disk.sync_dir(&names)?;
        disk.replace(&path, text.as_bytes())?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use disk::SimDisk;

    use super::*;

    #[test]
    fn the_bytes_of_the_second_level_stay() {
        let (disk, dir) = (SimDisk::new(0), &StorePaths::beside(Path::new("/s")));
        disk.create_dir_all(&dir.own_dir()).expect("a disk");
        raise_level(&disk, dir, Level::SECOND).expect("a disk");
        assert_eq!(disk.contents(Path::new("/s/nats-rs/level")).as_deref(), Some(&b"2\n"[..]));
        assert_eq!(disk.list_dirs(Path::new("/s/nats-rs/.levels")).expect("a disk"), ["2"]);
        assert_eq!(read_level(&disk, dir, Level::SECOND).ok(), Some(Level::SECOND));
    }

    #[test]
    fn the_first_level_needs_no_file_and_a_higher_one_stops_older_builds() {
        let (disk, dir, path) = (SimDisk::new(0), &StorePaths::beside(Path::new("/s")), Path::new("/s/nats-rs/level"));
        disk.create_dir_all(&dir.own_dir()).expect("a disk");
        raise_level(&disk, dir, Level::FIRST).expect("a disk");
        assert_eq!(disk.contents(path), None);
        for level in [3, 2] {
            raise_level(&disk, dir, Level(level)).expect("a disk");
            assert_eq!(disk.contents(path).as_deref(), Some(&b"3\n"[..]));
        }
        assert_eq!(read_level(&disk, dir, Level(3)).ok(), Some(Level(3)));
        assert!(matches!(read_level(&disk, dir, Level(2)), Err(LevelError::Newer { found: Level(3), .. })));
        for damaged in [&b""[..], b"7\n", b"1\n"] {
            disk.replace(path, damaged).expect("a disk");
            assert_eq!(read_level(&disk, dir, Level(3)).ok(), Some(Level(3)));
            raise_level(&disk, dir, Level(3)).expect("a disk");
        }
        disk.remove_tree(&dir.resolve(NAMES)).expect("a disk");
        assert_eq!(read_level(&disk, dir, Level(3)).ok(), Some(Level(3)));
        disk.replace(path, b"").expect("a disk");
        assert!(matches!(read_level(&disk, dir, Level(3)), Err(LevelError::Invalid { .. })));
    }
}
