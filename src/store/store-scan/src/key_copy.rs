//! The second copy of a `meta.key`, which other servers ignore. Without that key, encrypted data cannot be read.
//!
//! It has the sealed bytes of the file, so a key that opens them also proves them intact. A `meta.key` that the same
//! key does not open may be damaged, or may have been sealed with a newer key. Restoring the copy in the second case
//! would undo a key rotation and lock out the new key. So [`is_damaged`] compares the bytes.

use std::path::{Path, PathBuf};

use store_format::cipher::Cipher;

use crate::own_name::own_name;
use crate::paths::OWN_META;
use crate::store_paths::Layout;

/// The copy of a stream's key, in the directory of ours for that stream.
pub const STREAM_KEY: &str = "stream.key";
/// What the name of the copy of a consumer's key ends with.
pub const CONSUMER_KEY: &str = ".key";
/// What of a key file may be the nonce, which stays when a key is sealed again.
const NONCE_LEN_MAX: usize = 24;
/// Two seals of one key have this many equal bytes in 40 by chance once in 10^11 times; damage leaves more, or nothing.
const EQUAL_BYTES_MIN: usize = 8;

/// Where the copy is for the directory of a stream, or of a consumer (`…/STREAM/obs/NAME`).
pub fn key_copy_path(layout: &Layout, dir: &Path) -> Option<PathBuf> {
    copy_path(layout, dir, STREAM_KEY, CONSUMER_KEY)
}

/// Where the second copy of `meta.inf` is for such a directory.
pub fn meta_copy_path(layout: &Layout, dir: &Path) -> Option<PathBuf> {
    copy_path(layout, dir, OWN_META, ".meta")
}

fn copy_path(layout: &Layout, dir: &Path, of_stream: &str, ending: &str) -> Option<PathBuf> {
    let Some(consumers) = dir.parent().filter(|above| above.ends_with("obs")) else {
        return Some(layout.own_place(dir)?.join(of_stream));
    };
    let name = own_name(&dir.file_name()?.to_string_lossy(), ending);
    Some(layout.own_place(consumers.parent()?)?.join("consumers").join(name))
}

/// Whether a `meta.key` that a key does not open, although it opens the copy, is damaged instead of sealed with another
/// key.
pub fn is_damaged(file: &[u8], copy: &[u8]) -> bool {
    let has_right_len = Cipher::ALL.iter().any(|cipher| cipher.key_file_len() == file.len());
    let equal = file.iter().zip(copy).skip(NONCE_LEN_MAX).filter(|(now, before)| now == before).count();
    let is_blank = [0, disk::FILLER].iter().any(|blank| file.iter().all(|byte| byte == blank));
    !has_right_len || equal >= EQUAL_BYTES_MIN || is_blank
}

#[cfg(test)]
mod tests {
    use store_format::cipher::{AssetKey, ServerKey};

    use super::*;

    #[test]
    fn damage_is_told_from_another_seal() {
        for cipher in Cipher::ALL {
            let key = AssetKey::generate(cipher);
            let sealed = |text: &str| key.to_file(&ServerKey::new(text), "A", "S").expect("it seals");
            let copy = sealed("old");
            assert!(!is_damaged(&sealed("new"), &copy) && !is_damaged(&copy[1..].repeat(2)[..copy.len()], &copy));
            for at in 0..copy.len() {
                let mut flipped = copy.clone();
                flipped[at] ^= 0x40;
                assert!(is_damaged(&flipped, &copy) && is_damaged(&copy[..at], &copy), "{at}");
            }
            assert!(is_damaged(&vec![0; copy.len()], &copy));
        }
    }

    #[test]
    fn copies_lie_beside_those_of_the_metadata() {
        let path = |dir: &str| key_copy_path(&Layout::Beside, Path::new(dir)).map(|path| path.display().to_string());
        assert_eq!(path("/d/jetstream/A/streams/S").as_deref(), Some("/d/nats-rs/A/streams/S/stream.key"));
        assert_eq!(path("/d/jetstream/A/streams/S/obs/C").as_deref(), Some("/d/nats-rs/A/streams/S/consumers/C.key"));
        assert_eq!(path("/d/elsewhere/S"), None);
        let of_odd_names = path("/d/jetstream/jetstream/streams/jetstream");
        assert_eq!(of_odd_names.as_deref(), Some("/d/nats-rs/jetstream/streams/jetstream/stream.key"));
    }
}
