//! [`StoreLocation`]: where the files of a stream are, and the [`StoreKeys`] that open them.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::Disk;
use store_format::cipher::{AssetKey, Cipher, ServerKey};
use store_scan::store_paths::Layout;

use crate::error::{Error, Result};

/// Where a stream's files are and how they are protected.
#[derive(Clone, Debug)]
pub struct StoreLocation {
    pub disk: Arc<dyn Disk>,
    pub dir: PathBuf,
    pub layout: Layout,
    /// The keys of an encrypted store.
    pub keys: Option<StoreKeys>,
}

impl StoreLocation {
    /// A store that is not encrypted.
    pub fn plain(disk: Arc<dyn Disk>, dir: &Path) -> Self {
        Self { disk, dir: dir.to_owned(), layout: Layout::Beside, keys: None }
    }

    /// The directory of our own files for the stream; `None` if it is not in a store.
    pub fn own_place(&self) -> Option<PathBuf> {
        self.layout.own_place(&self.dir)
    }
}

/// The key of the stream's state; `None` if the store is not encrypted.
///
/// Also refuses a store whose keys are missing before anything is touched.
pub(crate) fn stream_key(location: &StoreLocation, stream: &str) -> Result<Option<AssetKey>> {
    const META_KEY: &str = "meta.key";
    const META_KEY_LEN_MAX: u64 = 1024;
    let refused = || Error::Key { file: META_KEY.to_owned() };
    let file = match location.disk.read_past_damage(&location.dir.join(META_KEY), META_KEY_LEN_MAX) {
        Ok(file) => file,
        Err(error) if error.is_not_found() => return Ok(None),
        Err(error) => return Err(error.into()),
    };
    let keys = location.keys.as_ref().ok_or_else(refused)?;
    keys.open(stream, &file).map(Some).ok_or_else(refused)
}

/// The configured keys of an encrypted store.
#[derive(Clone, Debug)]
pub struct StoreKeys {
    /// The cipher of new files.
    pub cipher: Cipher,
    pub current: ServerKey,
    /// The key before, for files that were written with it.
    pub previous: Option<ServerKey>,
    /// The account's name, which is part of every key's derivation.
    pub account: String,
}

impl StoreKeys {
    /// Opens a key file with the current or the previous key, of either cipher.
    pub(crate) fn open(&self, context: &str, file: &[u8]) -> Option<AssetKey> {
        let keys = [Some(&self.current), self.previous.as_ref()].into_iter().flatten();
        let mut tries = keys.flat_map(|key| Cipher::ALL.map(|cipher| (key, cipher)));
        tries.find_map(|(key, cipher)| AssetKey::open(cipher, key, &self.account, context, file).ok())
    }

    /// The same key in a file that the current key opens; `None` if this one is such a file already.
    pub(crate) fn rewrap(&self, context: &str, file: &[u8]) -> Result<Option<Vec<u8>>> {
        let opens = |cipher: Cipher| AssetKey::open(cipher, &self.current, &self.account, context, file).is_ok();
        if Cipher::ALL.into_iter().any(opens) {
            return Ok(None);
        }
        let refused = || Error::Key { file: context.to_owned() };
        let key = self.open(context, file).ok_or_else(refused)?;
        let file = key.to_file(&self.current, &self.account, context);
        file.map(Some).map_err(|source| Error::Format { file: context.to_owned(), source })
    }

    /// A new key and the file that holds it.
    pub(crate) fn generate(&self, context: &str) -> Result<(AssetKey, Vec<u8>)> {
        let key = AssetKey::generate(self.cipher);
        let file = key.to_file(&self.current, &self.account, context);
        let file = file.map_err(|source| Error::Format { file: context.to_owned(), source })?;
        Ok((key, file))
    }
}
