//! [`Shape`]: recognises the subjects that have the same pattern as one subject, without splitting them into tokens.
//!
//! A publisher with a new subject for each message mostly changes only an ID, which keeps its length:
//!
//! ```text
//! subject   orders.104711.f81d4fae.x
//! pattern   orders.*     .*       .x
//! compared  =======dddddd=????????==     = the byte   d that it is a digit   ? that it is no dot
//! ```
//!
//! The tokens marked `?` must also still be variable. A subject that does not fit may have the pattern all the same.

use std::ops::Range;

use monitor_api::is_variable;
use subject::subject::tokens;

/// Longer subjects get no shape.
const BYTES_MAX: usize = 128;

/// All digits have the same high half. So have `:;<=>?`, which therefore pass for digits.
const DIGIT_BITS: u8 = 0xF0;
const EACH_BYTE: u64 = u64::from_le_bytes([1; 8]);
const LOW_BITS: u64 = 0x7F * EACH_BYTE;

/// The shapes that one publisher keeps. A subject that fits none costs about as much as matching it.
const SHAPES_MAX: usize = 64;
/// More shapes than fit would replace each other with each message, so only one in so many misses replaces one.
const MISSES_PER_REPLACEMENT: usize = 16;

/// The recent shapes of a publisher, each with the place of its row.
#[derive(Debug, Default)]
pub(super) struct Shapes {
    shapes: Vec<(Shape, usize)>,
    /// By [`hint_of`], the shape that has last fitted such a subject. It exists once there are two.
    hints: Option<Box<[u8; 256]>>,
    /// The shape that has fitted the last subject.
    last: usize,
    misses: usize,
}

impl Shapes {
    /// Returns the row of a subject.
    #[inline]
    pub(super) fn find(&mut self, subject: &[u8]) -> Option<usize> {
        let (last, row) = self.shapes.get(self.last)?;
        if last.fits(subject) { Some(*row) } else { self.search(subject) }
    }

    #[inline(never)]
    fn search(&mut self, subject: &[u8]) -> Option<usize> {
        let hint = &mut self.hints.as_mut()?[usize::from(hint_of(subject))];
        if let Some((shape, row)) = self.shapes.get(usize::from(*hint))
            && shape.fits(subject)
        {
            self.last = usize::from(*hint);
            return Some(*row);
        }
        let place = self.shapes.iter().position(|(shape, _)| shape.fits(subject))?;
        *hint = u8::try_from(place).unwrap_or_default();
        self.last = place;
        Some(self.shapes[place].1)
    }

    /// Notes the row of a subject that has fitted no shape. The arguments are those of [`Shape::new`].
    pub(super) fn add(&mut self, subject: &[u8], pattern: &[u8], is_folded: bool, row: usize) {
        self.misses += 1;
        let is_full = self.shapes.len() >= SHAPES_MAX;
        if is_full && !self.misses.is_multiple_of(MISSES_PER_REPLACEMENT) {
            return;
        }
        let Some(shape) = Shape::new(subject, pattern, is_folded) else { return };
        if is_full {
            self.shapes[self.misses / MISSES_PER_REPLACEMENT % SHAPES_MAX] = (shape, row);
            return;
        }
        if self.shapes.is_empty() {
            self.shapes.reserve_exact(1);
        } else if self.hints.is_none() {
            self.hints = Some(Box::new([0; 256]));
        }
        self.shapes.push((shape, row));
    }
}

/// Returns a hash of the length of a subject and of the letters at both ends. Subjects that differ only in digits have the same.
#[inline]
fn hint_of(subject: &[u8]) -> u8 {
    let letters = |word: u64| word & (word >> 6 & EACH_BYTE).wrapping_mul(0xFF);
    let first = subject.first_chunk().map_or(0, |first| u64::from_le_bytes(*first));
    let ends = letters(first).rotate_left(29) ^ letters(last_word(subject)) ^ subject.len() as u64;
    (ends ^ ends >> 32).wrapping_mul(0x9E37_79B9_7F4A_7C15).to_be_bytes()[0]
}

#[derive(Debug)]
pub(super) struct Shape {
    len: usize,
    /// For each whole 8 bytes before the last ones.
    words: Box<[Word]>,
    last: Word,
    variable_tokens: Box<[Range<usize>]>,
}

/// The conditions for 8 bytes.
#[derive(Debug)]
struct Word {
    value: u64,
    /// The bits that must equal those of `value`.
    fixed: u64,
    /// The highest bit of each byte that must not be a dot.
    undotted: u64,
}

impl Shape {
    /// `pattern` is that of the subject, or a folded one that covers it.
    pub(super) fn new(subject: &[u8], pattern: &[u8], is_folded: bool) -> Option<Self> {
        let len = subject.len();
        if len > BYTES_MAX {
            return None;
        }
        let mut fixed = [u8::MAX; BYTES_MAX];
        let mut undotted = [0; BYTES_MAX];
        let mut variable_tokens = Vec::new();
        let mut start = 0;
        for (token, kept) in tokens(subject).zip(tokens(pattern)) {
            let place = start..start + token.len();
            start = place.end + 1;
            let name_len = token.iter().take_while(|byte| !byte.is_ascii_digit()).count();
            let ends_with_number = token[name_len..].iter().all(u8::is_ascii_digit);
            match kept {
                b">" => fixed[place.start..].fill(0),
                b"*" if ends_with_number && !is_folded => fixed[place.start + name_len..place.end].fill(DIGIT_BITS),
                b"*" => {
                    fixed[place.clone()].fill(0);
                    undotted[place.clone()].fill(0x80);
                    if !is_folded {
                        variable_tokens.push(place);
                    }
                }
                _ => {}
            }
        }
        let word_before = |end: usize| Word {
            value: last_word(&subject[..end]),
            fixed: last_word(&fixed[..end]),
            undotted: last_word(&undotted[..end]),
        };
        let words = (8..len).step_by(8).map(word_before).collect();
        Some(Self { len, words, last: word_before(len), variable_tokens: variable_tokens.into() })
    }

    #[inline]
    pub(super) fn fits(&self, subject: &[u8]) -> bool {
        if subject.len() != self.len || !self.last.fits(last_word(subject)) {
            return false;
        }
        let (chunks, _) = subject.as_chunks::<8>();
        self.words.iter().zip(chunks).all(|(word, chunk)| word.fits(u64::from_le_bytes(*chunk)))
            && self.variable_tokens.iter().all(|place| is_variable(&subject[place.clone()]))
    }
}

impl Word {
    #[inline]
    fn fits(&self, bytes: u64) -> bool {
        (bytes ^ self.value) & self.fixed == 0 && (self.undotted == 0 || dots(bytes) & self.undotted == 0)
    }
}

/// Returns the highest bit of each byte that is a dot.
#[inline]
const fn dots(bytes: u64) -> u64 {
    let difference = bytes ^ (b'.' as u64 * EACH_BYTE);
    // The sum reaches the highest bit of each byte that has a low bit, and never the next byte.
    !((difference & LOW_BITS).wrapping_add(LOW_BITS) | difference | LOW_BITS)
}

/// Returns the last 8 bytes as a number, or all if there are fewer.
#[inline]
pub(crate) fn last_word(bytes: &[u8]) -> u64 {
    match bytes.last_chunk() {
        Some(last) => u64::from_le_bytes(*last),
        None => bytes.iter().fold(0, |word, byte| word << 8 | u64::from(*byte)),
    }
}
