//! What a damaged S2 block holds up to the place where it stops to make sense.
//!
//! A block is the uvarint of its length, then elements: literals, and copies of earlier bytes. The kind of an element is in the two
//! lowest bits of its first byte. A copy from the distance 0 takes the distance of the one before.

use crate::cursor::Cursor;

const LITERAL: u8 = 0;
const COPY_NEAR: u8 = 1;
const COPY_FAR: u8 = 2;

/// Decodes elements until one is impossible, or `len_max` bytes are there. What damage has changed without making an element
/// impossible is wrong, and for others to notice.
pub(crate) fn decode_prefix(block: &[u8], len_max: usize) -> Vec<u8> {
    let mut cursor = Cursor::new(block);
    let claimed = cursor.uvarint("a length").map_or(0, |len| usize::try_from(len).unwrap_or(usize::MAX));
    let len_max = claimed.min(len_max);
    let mut out = Vec::new();
    let mut distance = 0;
    while out.len() < len_max && decode_element(&mut cursor, &mut distance, len_max, &mut out).is_some() {}
    out
}

fn decode_element(cursor: &mut Cursor<'_>, distance: &mut usize, len_max: usize, out: &mut Vec<u8>) -> Option<()> {
    let tag = cursor.u8("a tag").ok()?;
    let high = usize::from(tag >> 2);
    let len = match tag & 3 {
        LITERAL => {
            let len = if high < 60 { high } else { number(cursor, high - 59)? } + 1;
            out.extend_from_slice(cursor.take(len, "a literal").ok().filter(|_| out.len() + len <= len_max)?);
            return Some(());
        }
        COPY_NEAR => {
            let low = number(cursor, 1)?;
            let len = high & 7;
            match usize::from(tag & 0xe0) << 3 | low {
                0 => match len {
                    5 => number(cursor, 1)? + 8,
                    6 => number(cursor, 2)? + (1 << 8) + 4,
                    7 => number(cursor, 3)? + (1 << 16) + 4,
                    _ => len + 4,
                },
                told => {
                    *distance = told;
                    len + 4
                }
            }
        }
        kind => {
            *distance = number(cursor, if kind == COPY_FAR { 2 } else { 4 })?;
            high + 1
        }
    };
    let start = out.len().checked_sub(*distance).filter(|start| *start < out.len() && out.len() + len <= len_max)?;
    // What is copied may reach into itself.
    for at in start..start + len {
        out.push(*out.get(at)?);
    }
    Some(())
}

/// A number of up to 4 bytes, the lowest first.
fn number(cursor: &mut Cursor<'_>, len: usize) -> Option<usize> {
    let bytes = cursor.take(len, "a number").ok()?;
    Some(bytes.iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte)))
}

#[cfg(test)]
mod tests {
    use minlz::s2;
    use proptest::collection::vec;
    use proptest::prelude::{any, prop_assert, prop_assert_eq, proptest};

    use super::*;

    /// Text with repetitions near and far, long and short.
    fn sample() -> Vec<u8> {
        let line = |n: usize| format!("line {n} of {}: {}\n", n * n % 977, "ab".repeat(n % 40));
        let mut text: Vec<u8> = (0..3000).flat_map(|n| line(n).into_bytes()).collect();
        text.extend(vec![7; 200_000]);
        text.extend((0..5000_u32).flat_map(|n| n.wrapping_mul(2_654_435_761).to_le_bytes()));
        let again = text[1000..60_000].to_vec();
        text.extend(again);
        text
    }

    #[test]
    fn whole_blocks_come_back_and_cut_ones_up_to_the_cut() {
        let plain = sample();
        let block = s2::encode(&plain);
        assert!(decode_prefix(&block, usize::MAX) == plain);
        let mut longest = 0;
        for cut in (0..block.len()).step_by(997) {
            let prefix = decode_prefix(&block[..cut], usize::MAX);
            assert!(plain.starts_with(&prefix) && prefix.len() >= longest, "{cut}");
            longest = prefix.len();
        }
        assert!(longest > plain.len() / 2);
    }

    proptest! {
        #[test]
        fn any_block_comes_back_and_any_bytes_are_bounded(data in vec(0..4_u8, 0..3000), noise in vec(any::<u8>(), 0..300)) {
            prop_assert_eq!(decode_prefix(&s2::encode(&data), usize::MAX), data);
            prop_assert!(decode_prefix(&noise, 5000).len() <= 5000);
        }
    }
}
