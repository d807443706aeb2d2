//! [`Staged`]: data that a sync writes aside; the syncing thread gives it its final form while the store continues.

use store_format::FormatError;
use store_format::checksum::Hasher;
use store_format::cipher::AssetKey;
use store_format::compression;
use store_format::index::Index;

/// The content of a file that is to take a place later.
#[derive(Debug)]
pub(crate) enum Staged {
    /// As it is to be written.
    File(Vec<u8>),
    /// `index.db` of the stream with this name.
    Index { index: Box<Index>, stream: String, key: Option<AssetKey> },
    /// A block, which is compressed and encrypted first.
    Block { plain: Vec<u8>, is_compressed: bool, key: Option<AssetKey> },
}

impl Staged {
    /// The bytes to be written.
    pub(crate) fn into_file(self) -> Result<Vec<u8>, FormatError> {
        match self {
            Self::File(bytes) => Ok(bytes),
            Self::Index { index, stream, key } => index.encode(&Hasher::named(&stream), key.as_ref()),
            Self::Block { plain, is_compressed, key } => {
                let mut bytes = if is_compressed { sealed(&plain) } else { plain };
                if let Some(key) = key {
                    key.apply_keystream(&mut bytes, 0);
                }
                Ok(bytes)
            }
        }
    }
}

/// The final form of a full block: compressed, if that makes it shorter.
pub(crate) fn sealed(plain: &[u8]) -> Vec<u8> {
    let compressed = compression::compress(plain).filter(|compressed| compressed.len() < plain.len());
    // Nothing is replaced by what does not read back as the same.
    let is_same = |compressed: &Vec<u8>| compression::decompress(compressed).is_ok_and(|back| back == plain);
    compressed.filter(is_same).unwrap_or_else(|| plain.to_vec())
}
