//! [`Sealer`] and [`Unsealer`]: a sealed file, one piece at a time.
//!
//! The bytes are those of [`AssetKey::seal`]: the nonce, the ciphertext and the tag. The crates of the two ciphers only take a whole
//! text, and a snapshot may not fit into the free memory. So this module joins the keystream and the hash of each cipher itself, for a
//! text without associated data. Its tests compare the result with those crates.
//!
//! Source: RFC 8439, section 2.8, for ChaCha20-Poly1305; NIST SP 800-38D, section 7, for GCM.

use std::fmt;

use aes::Aes256;
use aes::cipher::{BlockCipherEncrypt, KeyInit};
use chacha20::XChaCha20;
use chacha20::cipher::{KeyIvInit, StreamCipher};
use ghash::GHash;
use poly1305::Poly1305;
use poly1305::universal_hash::UniversalHash;

use crate::FormatError;
use crate::cipher::{AssetKey, Cipher, SEED_LEN, TAG_LEN};

/// Both hashes take blocks of this length.
const BLOCK_LEN: usize = 16;

/// The keystream of GCM ends here, and that of ChaCha20 later.
const TEXT_LEN_MAX: u64 = (1 << 36) - 32;

/// Seals one text.
#[derive(Debug)]
pub(crate) struct Sealer(Box<Progress>);

impl Sealer {
    /// Begins a text of `text_len` bytes. Also returns the fresh nonce, which precedes the ciphertext.
    ///
    /// # Errors
    /// [`FormatError::Decrypt`] if the text is too long for the cipher.
    pub(crate) fn new(key: &AssetKey, text_len: u64) -> Result<(Self, Vec<u8>), FormatError> {
        let mut nonce = vec![0; key.cipher().nonce_len()];
        clock::Rng::secret_bytes(&mut nonce);
        Ok((Self(Progress::new(key, &nonce, text_len)?), nonce))
    }

    /// Encrypts the next bytes in place.
    pub(crate) fn encrypt(&mut self, bytes: &mut [u8]) {
        self.0.apply_keystream(bytes);
        self.0.authenticate(bytes);
    }

    /// Returns the tag, which follows the ciphertext.
    pub(crate) fn finish(self) -> [u8; TAG_LEN] {
        match self.0.finish() {
            Parts::ChaCha { hash, .. } => hash.finalize().into(),
            Parts::Aes { hash, mask, .. } => masked(hash.finalize().into(), mask),
        }
    }
}

/// Opens one sealed text. What it decrypts may be forged until [`Unsealer::finish`] has succeeded.
#[derive(Debug)]
pub(crate) struct Unsealer {
    key: AssetKey,
    /// How many bytes of ciphertext are still to come.
    text_left: u64,
    nonce: Vec<u8>,
    /// `None` until the nonce is complete, and for a text that is too long.
    progress: Option<Box<Progress>>,
    tag: Vec<u8>,
}

impl Unsealer {
    /// Expects `sealed_len` bytes, with the nonce and the tag.
    pub(crate) fn new(key: AssetKey, sealed_len: u64) -> Self {
        let text_left = sealed_len.saturating_sub((key.cipher().nonce_len() + TAG_LEN) as u64);
        Self { key, text_left, nonce: Vec::new(), progress: None, tag: Vec::new() }
    }

    /// Takes the next bytes, and appends their plain text to `out`.
    pub(crate) fn push(&mut self, piece: &[u8], out: &mut Vec<u8>) {
        let nonce_len = self.key.cipher().nonce_len();
        let (nonce, rest) = piece.split_at(piece.len().min(nonce_len - self.nonce.len()));
        self.nonce.extend_from_slice(nonce);
        if !nonce.is_empty() && self.nonce.len() == nonce_len {
            self.progress = Progress::new(&self.key, &self.nonce, self.text_left).ok();
        }
        let Some(progress) = &mut self.progress else { return };
        let (text, tag) = rest.split_at(rest.len().min(usize::try_from(self.text_left).unwrap_or(usize::MAX)));
        self.text_left -= text.len() as u64;
        self.tag.extend_from_slice(tag);
        progress.authenticate(text);
        let start = out.len();
        out.extend_from_slice(text);
        progress.apply_keystream(&mut out[start..]);
    }

    /// Checks the tag, in constant time.
    ///
    /// # Errors
    /// [`FormatError::Decrypt`] if the bytes are incomplete, damaged, or sealed with another key.
    pub(crate) fn finish(self) -> Result<(), FormatError> {
        let (Some(progress), Ok(tag)) = (self.progress, <[u8; TAG_LEN]>::try_from(self.tag)) else {
            return Err(FormatError::Decrypt);
        };
        let verified = match progress.finish() {
            Parts::ChaCha { hash, .. } => hash.verify(&tag.into()),
            Parts::Aes { hash, mask, .. } => hash.verify(&masked(tag, mask).into()),
        };
        verified.map_err(|_| FormatError::Decrypt)
    }
}

/// How far one text has come. Never printed.
struct Progress {
    parts: Parts,
    text_len: u64,
    /// The ciphertext after the last whole block.
    unhashed: Vec<u8>,
}

#[allow(clippy::large_enum_variant, reason = "it is only kept in a box")]
enum Parts {
    ChaCha { keystream: XChaCha20, hash: Poly1305 },
    Aes { keystream: ctr::Ctr32BE<Aes256>, hash: GHash, mask: [u8; TAG_LEN] },
}

impl Progress {
    fn new(key: &AssetKey, nonce: &[u8], text_len: u64) -> Result<Box<Self>, FormatError> {
        if text_len > TEXT_LEN_MAX {
            return Err(FormatError::Decrypt);
        }
        let parts = match key.cipher() {
            Cipher::ChaCha => Parts::of_chacha(key.seed(), nonce.try_into().map_err(|_| FormatError::Decrypt)?),
            Cipher::Aes => Parts::of_aes(key.seed(), nonce),
        };
        Ok(Box::new(Self { parts, text_len, unhashed: Vec::new() }))
    }

    fn apply_keystream(&mut self, bytes: &mut [u8]) {
        match &mut self.parts {
            Parts::ChaCha { keystream, .. } => keystream.apply_keystream(bytes),
            Parts::Aes { keystream, .. } => keystream.apply_keystream(bytes),
        }
    }

    /// Hashes the next ciphertext. Only the last block of the text may be padded, so the rest of a block waits for the next call.
    fn authenticate(&mut self, ciphertext: &[u8]) {
        self.unhashed.extend_from_slice(ciphertext);
        let whole_len = self.unhashed.len() - self.unhashed.len() % BLOCK_LEN;
        self.parts.hash_padded(&self.unhashed[..whole_len]);
        self.unhashed.drain(..whole_len);
    }

    /// Hashes the last block, and then the lengths of the associated data and of the text.
    fn finish(mut self) -> Parts {
        self.parts.hash_padded(&self.unhashed);
        let lengths = match self.parts {
            Parts::ChaCha { .. } => [[0; 8], self.text_len.to_le_bytes()],
            Parts::Aes { .. } => [[0; 8], (8 * self.text_len).to_be_bytes()],
        };
        self.parts.hash_padded(lengths.as_flattened());
        self.parts
    }
}

impl fmt::Debug for Progress {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Progress").finish_non_exhaustive()
    }
}

impl Parts {
    /// The first half of the keystream's first block is the key of the hash. The text begins with the second block.
    fn of_chacha(key: &[u8; SEED_LEN], nonce: &[u8; 24]) -> Self {
        let mut keystream = XChaCha20::new(key.into(), nonce.into());
        let mut hash_key = [0; 32];
        keystream.apply_keystream(&mut hash_key);
        keystream.apply_keystream(&mut [0; 32]);
        Self::ChaCha { keystream, hash: Poly1305::new(&hash_key.into()) }
    }

    /// A nonce of other than 12 bytes is hashed with its length to get the first counter. The block of that counter masks the tag.
    fn of_aes(key: &[u8; SEED_LEN], nonce: &[u8]) -> Self {
        let mut hash_key = ghash::Key::default();
        Aes256::new(key.into()).encrypt_block(&mut hash_key);
        let hash = GHash::new(&hash_key);
        let mut counter = hash.clone();
        counter.update_padded(nonce);
        counter.update_padded(&(8 * nonce.len() as u128).to_be_bytes());
        let mut keystream = ctr::Ctr32BE::<Aes256>::new(key.into(), &counter.finalize());
        let mut mask = [0; TAG_LEN];
        keystream.apply_keystream(&mut mask);
        Self::Aes { keystream, hash, mask }
    }

    fn hash_padded(&mut self, bytes: &[u8]) {
        match self {
            Self::ChaCha { hash, .. } => hash.update_padded(bytes),
            Self::Aes { hash, .. } => hash.update_padded(bytes),
        }
    }
}

fn masked(tag: [u8; TAG_LEN], mask: [u8; TAG_LEN]) -> [u8; TAG_LEN] {
    (u128::from_ne_bytes(tag) ^ u128::from_ne_bytes(mask)).to_ne_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn unseal(key: &AssetKey, sealed: &[u8], piece_len: usize) -> Result<Vec<u8>, FormatError> {
        let mut unsealer = Unsealer::new(key.clone(), sealed.len() as u64);
        let mut text = Vec::new();
        for piece in sealed.chunks(piece_len) {
            unsealer.push(piece, &mut text);
        }
        unsealer.finish().map(|()| text)
    }

    #[test]
    fn pieces_of_any_length_have_the_bytes_of_a_whole_file() {
        for key in Cipher::ALL.map(AssetKey::generate) {
            for text_len in [0, 1, 15, 16, 17, 63, 64, 65, 1000, 1024] {
                let text: Vec<u8> = (0..=250).cycle().take(text_len).collect();
                for piece_len in [1, 7, 16, 48, 100, 2000] {
                    let (mut sealer, nonce) = Sealer::new(&key, text_len as u64).expect("it is short");
                    let mut ciphertext = text.clone();
                    for piece in ciphertext.chunks_mut(piece_len) {
                        sealer.encrypt(piece);
                    }
                    let sealed = [nonce, ciphertext, sealer.finish().to_vec()].concat();
                    assert_eq!(key.unseal(&sealed).as_ref(), Ok(&text), "{key:?}, pieces of {piece_len}");
                    let whole = key.seal(&text).expect("it is short");
                    assert_eq!(unseal(&key, &whole, piece_len).as_ref(), Ok(&text), "{key:?}, pieces of {piece_len}");
                }
            }
        }
    }

    #[test]
    fn a_changed_or_cut_file_and_another_key_are_noticed() {
        for key in Cipher::ALL.map(AssetKey::generate) {
            let sealed = key.seal(b"more than one block of text").expect("it is short");
            assert_eq!(unseal(&AssetKey::generate(key.cipher()), &sealed, 7), Err(FormatError::Decrypt));
            for at in 0..sealed.len() {
                let mut changed = sealed.clone();
                changed[at] ^= 4;
                assert_eq!(unseal(&key, &changed, 7), Err(FormatError::Decrypt), "{key:?} at {at}");
                assert_eq!(unseal(&key, &sealed[..at], 7), Err(FormatError::Decrypt), "{key:?} at {at}");
            }
        }
    }

    #[test]
    fn each_text_gets_its_own_nonce() {
        let key = AssetKey::generate(Cipher::Aes);
        let [one, other] = [(); 2].map(|()| Sealer::new(&key, 1).expect("it is short").1);
        assert_ne!(one, other);
    }
}
