//! The words of protocol lines: subjects, reply subjects, and the names of queue groups, accounts and clusters.
//!
//! Blanks separate the words of a line, and each line between servers names its account. Text with a blank or a line end
//! would be read as further words or lines, also as a message of another account. So the writers of lines take only the types
//! of this module. The decoders return them without a check, because they have split the line at these bytes. All other text
//! passes [`Word::new`].

use std::borrow::Cow;
use std::fmt;
use std::ops::{Deref, Index};
use std::slice::SliceIndex;

use ref_cast::{RefCastCustom, ref_cast_custom};
use smallvec::SmallVec;

/// Bytes without space, tab, CR and LF. They need not be UTF-8. An empty word stands for one that is absent.
#[derive(PartialEq, Eq, Hash, RefCastCustom)]
#[repr(transparent)]
pub struct Word([u8]);

impl Word {
    /// The absent word.
    pub const EMPTY: &'static Self = Self::unchecked(b"");

    /// Returns `None` if `text` contains a space, tab, CR or LF.
    #[inline]
    pub fn new<T: AsRef<[u8]> + ?Sized>(text: &T) -> Option<&Self> {
        let bytes = text.as_ref();
        (is_above_space(bytes) || !bytes.iter().copied().any(ends_word)).then(|| Self::unchecked(bytes))
    }

    /// The same for a word that a line must have; `None` also if `text` is empty.
    #[inline]
    pub fn required<T: AsRef<[u8]> + ?Sized>(text: &T) -> Option<&Self> {
        Self::new(text).filter(|word| !word.is_empty())
    }

    /// The word of a constant.
    ///
    /// # Panics
    /// If it is not a word. In a `const`, that stops the compiler.
    pub const fn constant(bytes: &'static [u8]) -> &'static Self {
        let mut at = 0;
        while at < bytes.len() {
            assert!(!ends_word(bytes[at]), "a word has no blank and no line end");
            at += 1;
        }
        Self::unchecked(bytes)
    }

    /// Replaces space, tab, CR and LF with `%20`, `%09`, `%0D` and `%0A`, for text that must be shown and cannot be rejected.
    #[inline]
    pub fn escaped(bytes: &[u8]) -> Cow<'_, Self> {
        Self::new(bytes).map_or_else(|| Cow::Owned(WordBuf(escape(bytes, ends_word))), Cow::Borrowed)
    }

    /// The caller has split `bytes` off at the bytes that end a word.
    #[ref_cast_custom]
    #[inline]
    pub(crate) const fn unchecked(bytes: &[u8]) -> &Self;
}

pub(crate) const fn ends_word(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t' | b'\r' | b'\n')
}

/// Whether there is no space and no control character below it. Looks at eight bytes at a time.
#[inline]
fn is_above_space(bytes: &[u8]) -> bool {
    const ONES: u64 = u64::MAX / 0xff;
    let Some(last) = bytes.last_chunk() else { return bytes.iter().all(|byte| *byte > b' ') };
    // The subtraction sets the top bit of the lowest byte that is below 0x21.
    let low = |chunk: &[u8; 8]| u64::from_le_bytes(*chunk).wrapping_sub(ONES * 0x21) & !u64::from_le_bytes(*chunk);
    bytes.as_chunks().0.iter().fold(low(last), |found, chunk| found | low(chunk)) & (ONES * 0x80) == 0
}

/// Percent-encodes the bytes that are unwanted.
#[cold]
pub(crate) fn escape(bytes: &[u8], is_unwanted: fn(u8) -> bool) -> Vec<u8> {
    let mut out = Vec::with_capacity(bytes.len());
    for &byte in bytes {
        if is_unwanted(byte) {
            out.extend_from_slice(format!("%{byte:02X}").as_bytes());
        } else {
            out.push(byte);
        }
    }
    out
}

impl Default for &Word {
    fn default() -> Self {
        Word::EMPTY
    }
}

impl Deref for Word {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        &self.0
    }
}

impl AsRef<[u8]> for Word {
    #[inline]
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

/// Each part of a word is a word.
impl<R: SliceIndex<[u8], Output = [u8]>> Index<R> for Word {
    type Output = Self;

    #[inline]
    fn index(&self, range: R) -> &Self {
        Self::unchecked(&self.0[range])
    }
}

impl ToOwned for Word {
    type Owned = WordBuf;

    fn to_owned(&self) -> WordBuf {
        WordBuf(self.0.to_vec())
    }
}

impl fmt::Debug for Word {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "\"{}\"", self.0.escape_ascii())
    }
}

/// A [`Word`] that owns its bytes.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct WordBuf(Vec<u8>);

impl WordBuf {
    /// Joins words into one.
    #[inline]
    pub fn concat<const N: usize>(parts: [&Word; N]) -> Self {
        Self(parts.map(|part| &part.0).concat())
    }

    /// Appends a word.
    #[inline]
    pub fn push(&mut self, part: &Word) {
        self.0.extend_from_slice(part);
    }

    /// Removes all bytes and keeps the memory.
    #[inline]
    pub fn clear(&mut self) {
        self.0.clear();
    }
}

impl Deref for WordBuf {
    type Target = Word;

    #[inline]
    fn deref(&self) -> &Word {
        Word::unchecked(&self.0)
    }
}

impl std::borrow::Borrow<Word> for WordBuf {
    fn borrow(&self) -> &Word {
        self
    }
}

impl fmt::Debug for WordBuf {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        Word::fmt(self, out)
    }
}

/// The queue groups in the line of a message: words with blanks between them.
#[derive(Debug, PartialEq, Eq, RefCastCustom)]
#[repr(transparent)]
pub struct Queues([u8]);

impl Queues {
    /// No group.
    pub const NONE: &'static Self = Self::unchecked(b"");

    /// The caller has made sure that `bytes` has no line end.
    #[ref_cast_custom]
    #[inline]
    pub(crate) const fn unchecked(bytes: &[u8]) -> &Self;
}

impl Default for &Queues {
    fn default() -> Self {
        Queues::NONE
    }
}

impl Deref for Queues {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        &self.0
    }
}

/// [`Queues`] that own their bytes.
#[derive(Debug, Default)]
pub struct QueuesBuf(SmallVec<u8, 32>);

impl QueuesBuf {
    /// Adds a group.
    #[inline]
    pub fn push(&mut self, name: &Word) {
        if !self.0.is_empty() {
            self.0.push(b' ');
        }
        self.0.extend_from_slice_copy(name);
    }
}

impl Deref for QueuesBuf {
    type Target = Queues;

    #[inline]
    fn deref(&self) -> &Queues {
        Queues::unchecked(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn four_bytes_are_rejected_at_every_place_and_no_others() {
        for (length, filler) in (1..=25).flat_map(|length| [b'!', b'a', 0x80, 0xa0, 0xff].map(|byte| (length, byte))) {
            for (at, byte) in (0..length).flat_map(|at| (0..=u8::MAX).map(move |byte| (at, byte))) {
                let mut text = vec![filler; length];
                text[at] = byte;
                assert_eq!(Word::new(&text).is_none(), b" \t\r\n".contains(&byte), "{text:?}");
            }
        }
        assert_eq!((Word::new(""), Word::required("")), (Some(Word::EMPTY), None));
    }

    #[test]
    fn escaping_changes_only_what_is_not_a_word() {
        assert_eq!(**Word::escaped(b"a b\t\r\n\0%"), *b"a%20b%09%0D%0A\0%");
        assert!(matches!(Word::escaped(b"a.\0%20\xff"), Cow::Borrowed(_)));
    }
}
