//! [`Staged`]: data that a sync writes aside; the syncing thread gives it its final form while the store continues.

use std::borrow::Cow;

use store_format::cipher::AssetKey;
use store_format::compression;

/// The content of a file that is to take a place later.
#[derive(Debug)]
pub(crate) enum Staged {
    /// As it is to be written.
    File(Vec<u8>),
    /// A block, which is compressed and encrypted first.
    Block { plain: Vec<u8>, is_compressed: bool, key: Option<AssetKey> },
}

impl Staged {
    /// The bytes to be written.
    pub(crate) fn to_file(&self) -> Cow<'_, [u8]> {
        let (plain, is_compressed, key) = match self {
            Self::File(bytes) => return Cow::Borrowed(bytes),
            Self::Block { plain, is_compressed, key } => (plain, *is_compressed, key),
        };
        let mut bytes = if is_compressed { sealed(plain) } else { plain.clone() };
        if let Some(key) = key {
            key.apply_keystream(&mut bytes, 0);
        }
        Cow::Owned(bytes)
    }
}

/// The final form of a full block: compressed, if that makes it shorter.
pub(crate) fn sealed(plain: &[u8]) -> Vec<u8> {
    let compressed = compression::compress(plain).filter(|compressed| compressed.len() < plain.len());
    // Nothing is replaced by what does not read back as the same.
    let is_same = |compressed: &Vec<u8>| compression::decompress(compressed).is_ok_and(|back| back == plain);
    compressed.filter(is_same).unwrap_or_else(|| plain.to_vec())
}
