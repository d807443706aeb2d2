//! The bytes of the creation journal.
//!
//! The file is a sequence of records, followed by zeros. Integers are little-endian.
//!
//! | Offset | Width | Content |
//! |---|---|---|
//! | 0 | 4 | length of the body |
//! | 4 | 4 | CRC-32C of the body |
//! | 8 | 1 | body: 1 for a creation, 2 for the end of one |
//! | 9 | 8 | number of the creation |
//! | 17 | | creations only: `meta.inf`, `meta.sum`, the name that keys the checksum, and the [names](StorePaths) of the directories, each after its length (4 bytes) |

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path};

use super::Creation;
use crate::StorePaths;

const CREATED: u8 = 1;
const ENDED: u8 = 2;

/// Appends the record of a creation.
pub(super) fn encode_created(out: &mut Vec<u8>, number: u64, creation: &Creation, paths: &StorePaths) {
    let names: Vec<_> = creation.dirs().map(|dir| paths.name_of(dir).unwrap_or_else(|| dir.to_path_buf())).collect();
    let dirs = names.iter().map(|name| name.as_os_str().as_bytes());
    let fields = [creation.inf.as_slice(), &creation.sum, creation.hash_name.as_bytes()];
    encode(out, CREATED, number, fields.into_iter().chain(dirs));
}

/// Appends the record which says that the files of a creation are synced.
pub(super) fn encode_ended(out: &mut Vec<u8>, number: u64) {
    encode(out, ENDED, number, std::iter::empty());
}

fn encode<'a>(out: &mut Vec<u8>, kind: u8, number: u64, fields: impl Iterator<Item = &'a [u8]>) {
    let length = |bytes: &[u8]| u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_le_bytes();
    let mut body = vec![kind];
    body.extend(number.to_le_bytes());
    for field in fields {
        body.extend(length(field));
        body.extend(field);
    }
    out.extend(length(&body));
    out.extend(crc32c::crc32c(&body).to_le_bytes());
    out.extend(body);
}

/// Returns the creations that have not ended, by number. Reading stops at the first bytes that are not a record.
pub(super) fn decode(mut bytes: &[u8], paths: &StorePaths) -> BTreeMap<u64, Creation> {
    let mut creations = BTreeMap::new();
    while let Some((kind, number, fields)) = next_record(&mut bytes) {
        match (kind, decode_creation(fields, paths)) {
            (CREATED, Some(creation)) => creations.insert(number, creation),
            (ENDED, _) => creations.remove(&number),
            _ => break,
        };
    }
    creations
}

/// Whether an intact record is of a kind that only a newer version knows.
pub(super) fn is_newer(mut bytes: &[u8]) -> bool {
    std::iter::from_fn(|| next_record(&mut bytes)).any(|(kind, ..)| kind > ENDED)
}

fn next_record<'a>(bytes: &mut &'a [u8]) -> Option<(u8, u64, &'a [u8])> {
    let (len, rest) = bytes.split_first_chunk()?;
    let (checksum, rest) = rest.split_first_chunk()?;
    let (body, rest) = rest.split_at_checked(usize::try_from(u32::from_le_bytes(*len)).ok()?)?;
    let (kind, after_kind) = body.split_first().filter(|_| crc32c::crc32c(body) == u32::from_le_bytes(*checksum))?;
    let (number, fields) = after_kind.split_first_chunk()?;
    *bytes = rest;
    Some((*kind, u64::from_le_bytes(*number), fields))
}

fn next_field<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (len, rest) = bytes.split_first_chunk()?;
    let (field, rest) = rest.split_at_checked(usize::try_from(u32::from_le_bytes(*len)).ok()?)?;
    *bytes = rest;
    Some(field)
}

fn decode_creation(mut fields: &[u8], paths: &StorePaths) -> Option<Creation> {
    let inf = next_field(&mut fields)?.to_vec();
    let sum = next_field(&mut fields)?.to_vec();
    let hash_name = String::from_utf8(next_field(&mut fields)?.to_vec()).ok()?;
    let mut dirs = Vec::new();
    while !fields.is_empty() {
        let dir = Path::new(OsStr::from_bytes(next_field(&mut fields)?));
        // A record never names a place outside of the store.
        let is_below = dir.file_name().is_some() && dir.components().all(|part| matches!(part, Component::Normal(_)));
        dirs.push(is_below.then(|| paths.resolve(dir))?);
    }
    let dir = (!dirs.is_empty()).then(|| dirs.remove(0))?;
    Some(Creation { dir, other_dirs: dirs, hash_name, inf, sum })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn creation(dir: &str) -> Creation {
        let other_dirs = vec![Path::new(dir).join("msgs")];
        Creation { dir: dir.into(), other_dirs, hash_name: "S".into(), inf: b"{}".to_vec(), sum: b"00".to_vec() }
    }

    #[test]
    fn a_journal_that_is_cut_or_damaged_anywhere_gives_the_records_before_that_place() {
        let (root, first, second) =
            (&StorePaths::beside(Path::new("/d")), creation("/d/jetstream/S"), creation("/d/nats-rs/T"));
        let (mut bytes, mut states) = (Vec::new(), vec![(0, BTreeMap::new())]);
        encode_created(&mut bytes, 1, &first, root);
        states.push((bytes.len(), BTreeMap::from([(1, first.clone())])));
        encode_created(&mut bytes, 2, &second, root);
        states.push((bytes.len(), BTreeMap::from([(1, first), (2, second.clone())])));
        encode_ended(&mut bytes, 1);
        states.push((bytes.len(), BTreeMap::from([(2, second)])));
        bytes.extend([0; 32]);
        for place in 0..bytes.len() {
            let (_, expected) = states.iter().rfind(|(end, _)| *end <= place).expect("the first ends at 0");
            assert_eq!(&decode(&bytes[..place], root), expected, "cut at {place}");
            let mut damaged = bytes.clone();
            damaged[place] ^= 0x10;
            assert_eq!(&decode(&damaged, root), expected, "damaged at {place}");
        }
    }

    #[test]
    fn directories_outside_of_the_store_are_rejected() {
        let paths = StorePaths::beside(Path::new("/d"));
        for dir in ["/etc", "/d/jetstream/../../etc", "/d"] {
            let mut bytes = Vec::new();
            encode_created(&mut bytes, 1, &creation(dir), &paths);
            assert_eq!(decode(&bytes, &paths), BTreeMap::new(), "{dir}");
        }
    }
}
