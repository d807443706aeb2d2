//! [`SubjectHashes`]: which messages of a block may be on a subject, in four and a half bytes for each.

use std::hash::BuildHasher;

use hashbrown::DefaultHashBuilder;

/// So many messages share a bucket if their subjects differ.
const BUCKET_LEN: usize = 8;

/// The messages of one block by what their subjects hash to: a table that is made once, and searched without the block.
///
/// An entry has the message's place in the block in its low bits, and above that as much of the hash as there is room for.
/// The bucket that it is in determines the rest.
#[derive(Debug)]
pub(super) struct SubjectHashes {
    hasher: DefaultHashBuilder,
    /// Where each bucket starts in the entries, and where the last one ends.
    starts: Box<[u32]>,
    /// Ascending by place within a bucket.
    entries: Box<[u32]>,
    place_mask: u32,
    /// Whether no two subjects look the same here, so that one message vouches for all that look like it.
    is_exact: bool,
}

impl SubjectHashes {
    /// The table of a block of `count` messages with these subjects.
    pub(super) fn new<'a>(count: usize, subject_at: impl Fn(u32) -> &'a [u8]) -> Option<Self> {
        let last = u32::try_from(count).ok()?.checked_sub(1)?;
        let place_mask = u32::MAX.checked_shr(last.leading_zeros()).unwrap_or(0);
        let hasher = DefaultHashBuilder::default();
        let bucket_count = (count / BUCKET_LEN).next_power_of_two();
        let hashes: Vec<u64> = (0..=last).map(|place| hasher.hash_one(subject_at(place))).collect();
        let mut starts = vec![0_u32; bucket_count + 1];
        for hash in &hashes {
            *starts.get_mut(bucket_of(*hash, bucket_count) + 1)? += 1;
        }
        let mut sum = 0;
        for start in starts.iter_mut() {
            sum += *start;
            *start = sum;
        }
        let mut ends = starts.clone();
        let mut entries = vec![0_u32; count];
        for (place, hash) in (0..).zip(hashes) {
            let end = ends.get_mut(bucket_of(hash, bucket_count))?;
            // What a subject hashes to has its fingerprint above the place.
            *entries.get_mut(*end as usize)? = (hash as u32 & !place_mask) | place;
            *end += 1;
        }
        let mut table = Self { hasher, starts: starts.into(), entries: entries.into(), place_mask, is_exact: false };
        let is_exact = table.buckets().all(|bucket| table.is_told_apart(bucket, &subject_at));
        table.is_exact = is_exact;
        Some(table)
    }

    fn buckets(&self) -> impl Iterator<Item = &[u32]> {
        let bounds =
            self.starts.windows(2).filter_map(|bounds| Some(*bounds.first()? as usize..*bounds.last()? as usize));
        bounds.filter_map(|range| self.entries.get(range))
    }

    /// Whether messages of a bucket that look the same are on the same subject. Each is compared with the next one like it.
    fn is_told_apart<'a>(&self, bucket: &[u32], subject_at: &impl Fn(u32) -> &'a [u8]) -> bool {
        let mask = self.place_mask;
        bucket.iter().enumerate().all(|(at, entry)| {
            let later = bucket.get(at + 1..).unwrap_or_default();
            let alike = later.iter().find(|other| **other & !mask == entry & !mask);
            alike.is_none_or(|other| subject_at(other & mask) == subject_at(entry & mask))
        })
    }

    pub(super) fn memory_len(&self) -> usize {
        (self.starts.len() + self.entries.len()) * size_of::<u32>()
    }

    /// Whether what [`SubjectHashes::places`] returns is all on one subject: that which is asked for, or another one.
    pub(super) fn is_exact(&self) -> bool {
        self.is_exact
    }

    /// The messages in `from..to` that may be on a subject, by their places in the block, ascending.
    pub(super) fn places(&self, subject: &[u8], from: u32, to: u32) -> impl DoubleEndedIterator<Item = u32> + '_ {
        let hash = self.hasher.hash_one(subject);
        let mask = self.place_mask;
        let fingerprint = hash as u32 & !mask;
        let bucket = bucket_of(hash, self.starts.len() - 1);
        let bounds = self.starts.get(bucket..bucket + 2).unwrap_or_default();
        let range = bounds.first().map_or(0, |start| *start as usize)..bounds.last().map_or(0, |end| *end as usize);
        let entries = self.entries.get(range).unwrap_or_default();
        let start = entries.partition_point(|entry| entry & mask < from);
        let end = entries.partition_point(|entry| entry & mask < to).max(start);
        let within = entries.get(start..end).unwrap_or_default();
        within.iter().filter(move |entry| *entry & !mask == fingerprint).map(move |entry| entry & mask)
    }
}

/// The bucket of a hash among a power of two of them. The low half of the hash is in the entries.
fn bucket_of(hash: u64, count: usize) -> usize {
    (hash >> 32) as usize & (count - 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_of_a_subject_are_found_between_two_places() {
        for subject_count in [1, 3, 50, 4000] {
            let subjects: Vec<String> = (0..4000).map(|place| format!("s.{}", place * 7 % subject_count)).collect();
            let table =
                SubjectHashes::new(4000, |place| subjects[place as usize].as_bytes()).expect("there are messages");
            for subject in subjects.iter().take(60) {
                for (from, to) in [(0, u32::MAX), (17, 2000), (3999, 4000), (9, 9), (10, 5)] {
                    let is_expected = |place: &u32| (from..to).contains(place) && subjects[*place as usize] == *subject;
                    let found: Vec<u32> = table.places(subject.as_bytes(), from, to).collect();
                    let expected = (0..4000).filter(is_expected);
                    assert!(found.is_sorted());
                    let is_found = |place: u32| found.binary_search(&place).is_ok();
                    assert!(expected.clone().all(is_found), "{subject_count} {from} {to}");
                    if table.is_exact() {
                        assert!(expected.eq(found));
                    }
                }
            }
            assert!(subject_count > 50 || table.is_exact(), "few subjects look the same");
            assert!(table.memory_len() <= subjects.len() * 5 + 8);
        }
    }

    #[test]
    fn subjects_that_look_the_same_are_noticed() {
        let subjects: Vec<String> = (0..1 << 17).map(|place| format!("s.{place}")).collect();
        let table =
            SubjectHashes::new(1 << 17, |place| subjects[place as usize].as_bytes()).expect("there are messages");
        let alike = subjects.iter().filter(|subject| table.places(subject.as_bytes(), 0, u32::MAX).count() > 1).count();
        assert_eq!(table.is_exact(), alike == 0);
        assert!(SubjectHashes::new(0, |_| b"").is_none());
    }
}
