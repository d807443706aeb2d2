//! [`LogKey`]: the key with which a server encrypts the entries of its Raft log.
//!
//! It is in `log.key` beside the log, wrapped with JetStream's key as a stream's key is. A change of that key rewrites this file
//! alone. A second copy covers damage, and distinguishes it from a wrong key: if neither copy can be opened and they differ,
//! they are replaced. The entries cannot be read then, so the server's replicas are untrusted and are rebuilt from the others.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use disk::Disk;
use raft_group::Seal;
use store::DirectoryKeys;
use store_format::cipher::{AssetKey, Cipher, LOG_KEY_CONTEXT, LOG_KEY_FILES, ServerKey};

const FILE_LEN_MAX: u64 = 1024;

/// The key of a server's log.
#[derive(Debug)]
pub struct LogKey(AssetKey);

/// Why the log's key cannot be used. No file was changed.
#[derive(Debug, thiserror::Error)]
pub enum LogKeyError {
    /// The log is encrypted, and the configured keys do not fit.
    #[error("the Raft log is encrypted, and no configured key opens {}; set jetstream.key, or jetstream.prev_key after a change of the key", path.display())]
    WrongKey { path: PathBuf },
    #[error(transparent)]
    Disk(#[from] disk::Error),
}

impl LogKey {
    /// Opens or creates the key of the log in `directory`; `None` if JetStream does not encrypt.
    ///
    /// # Errors
    /// There are two equal key files that `keys` do not open, or the disk fails.
    pub fn open(disk: &dyn Disk, directory: &Path, keys: Option<&DirectoryKeys>) -> Result<Option<Self>, LogKeyError> {
        let paths = LOG_KEY_FILES.map(|name| directory.join(name));
        let wrong_key = || LogKeyError::WrongKey { path: paths[0].clone() };
        let mut files = Vec::new();
        for path in &paths {
            files.push(match disk.read(path, FILE_LEN_MAX) {
                Err(error) if error.is_not_found() => None,
                Err(error) if error.is_device_fault() || error.source.kind() == ErrorKind::FileTooLarge => {
                    tracing::warn!("A copy of the key of the Raft log is damaged: {error}");
                    Some(Vec::new())
                }
                // After any other error the file may be good, and a new key would make the log unreadable.
                read => Some(read?),
            });
        }
        let is_new = files.iter().all(Option::is_none);
        let Some(keys) = keys else { return if is_new { Ok(None) } else { Err(wrong_key()) } };
        let unwrap = |key: &ServerKey, file: &[u8]| {
            Cipher::ALL
                .into_iter()
                .find_map(|cipher| AssetKey::open(cipher, key, LOG_KEY_CONTEXT.0, LOG_KEY_CONTEXT.1, file).ok())
        };
        let open = |file: &Vec<u8>| unwrap(&keys.current, file).or_else(|| unwrap(keys.previous.as_ref()?, file));
        let key = match files.iter().flatten().find_map(open) {
            Some(key) => key,
            None if files[0] == files[1] && files[0].as_ref().is_some_and(|file| !file.is_empty()) => {
                return Err(wrong_key());
            }
            None => AssetKey::generate(keys.cipher),
        };
        let wrapped = key.to_file(&keys.current, LOG_KEY_CONTEXT.0, LOG_KEY_CONTEXT.1).map_err(|_| wrong_key())?;
        for (path, _) in paths.iter().zip(&files).filter(|(_, file)| file.as_ref() != Some(&wrapped)) {
            disk.replace(path, &wrapped)?;
        }
        Ok(Some(Self(key)))
    }
}

impl Seal for LogKey {
    fn seal(&self, plain: &[u8]) -> Option<Vec<u8>> {
        self.0.seal(plain).ok()
    }

    fn unseal(&self, sealed: &[u8]) -> Option<Vec<u8>> {
        self.0.unseal(sealed).ok()
    }
}

#[cfg(test)]
mod tests {
    use disk::SimDisk;

    use super::*;

    #[test]
    fn the_key_outlasts_a_rotation_and_damage_and_no_other_key_opens_it() {
        let (disk, directory) = (SimDisk::new(1), Path::new("/raft"));
        disk.create_dir_all(directory).unwrap();
        let open = |current: &str, previous: Option<&str>| {
            let keys = DirectoryKeys {
                cipher: Cipher::Aes,
                current: ServerKey::new(current),
                previous: previous.map(ServerKey::new),
            };
            LogKey::open(&disk, directory, Some(&keys)).map(|key| key.expect("a key is configured"))
        };
        assert!(LogKey::open(&disk, directory, None).unwrap().is_none());
        let sealed = open("old", None).unwrap().seal(b"entry").unwrap();
        let before = disk.files();
        assert!(matches!(open("new", None), Err(LogKeyError::WrongKey { .. })));
        assert!(matches!(LogKey::open(&disk, directory, None), Err(LogKeyError::WrongKey { .. })));
        assert_eq!(disk.files(), before);
        open("new", Some("old")).unwrap();
        for name in LOG_KEY_FILES {
            assert!(disk.flip(&directory.join(name), 20, 1));
            assert_eq!(open("new", None).unwrap().unseal(&sealed).as_deref(), Some(&b"entry"[..]));
        }
        assert!(open("old", None).is_err());
        assert!(
            disk.flip(&directory.join(LOG_KEY_FILES[0]), 20, 1) && disk.flip(&directory.join(LOG_KEY_FILES[1]), 30, 1)
        );
        assert_eq!(open("new", None).unwrap().unseal(&sealed), None);
    }
}
