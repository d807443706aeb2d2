//! [`BlockFile`]: the records in a block's file, whatever has become of its compressed form.

use crate::checksum::Hasher;
use crate::compression::{self, restore_head};
use crate::record::Record;

/// A block's file after decryption, unpacked as far as it can be.
#[derive(Clone, Debug, Default)]
pub struct BlockFile {
    /// The records, one after the other.
    pub plain: Vec<u8>,
    pub is_compressed: bool,
    /// Whether its compressed form is damaged, or a [length](crate::lengths) was. `plain` is what could be saved then, which may be
    /// all of it.
    pub is_damaged: bool,
}

impl BlockFile {
    /// Unpacks a file. `hasher` is that of the block: it distinguishes a compressed file from a plain one that looks like it.
    pub fn unpack(file: Vec<u8>, hasher: &Hasher) -> Self {
        let has_magic = compression::is_compressed(&file);
        if has_magic && let Ok(plain) = compression::decompress(&file) {
            return Self { plain, is_compressed: true, is_damaged: false };
        }
        let restored = restore_head(&file);
        if !(has_magic || restored.is_some()) || Record::read(&file, hasher).is_ok() {
            return Self { plain: file, is_compressed: false, is_damaged: false };
        }
        let (plain, _) = compression::salvage(restored.as_ref().unwrap_or(&file));
        Self { plain, is_compressed: true, is_damaged: true }
    }
}
