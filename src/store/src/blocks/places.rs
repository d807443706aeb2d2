//! [`Places`]: where the messages of a block are, while its content is not in memory.

use store_format::lengths::summary;

use super::subject_hashes::SubjectHashes;

/// So many bytes lie between two records whose offsets are kept, or a single record.
const ANCHOR_DISTANCE: u32 = 2048;
/// How much is read of a block for a single record at first.
pub(super) const PART_LEN: usize = 4096;

/// Sequences, where they are roughly and, if searches by subject are likely, hashes of subjects.
#[derive(Debug)]
pub(crate) struct Places {
    first: u64,
    count: u32,
    /// How far behind the first one each sequence is; empty if none is missing.
    gaps: Box<[u32]>,
    anchors: Box<[Anchor]>,
    subjects: Option<SubjectHashes>,
}

/// A message whose offset is kept. Others are found by going on from there.
#[derive(Clone, Copy, Debug)]
struct Anchor {
    /// How far it is behind the first one.
    gap: u32,
    offset: u32,
    /// The summary of the lengths in the records up to the next anchor, which their checksums do not cover.
    lengths: u32,
}

fn lengths_in(part: &[u8]) -> u32 {
    summary(part.get(..PART_LEN).unwrap_or(part), ANCHOR_DISTANCE as usize)
}

impl Places {
    /// The places of messages with these sequences and offsets, both ascending.
    pub(super) fn new(
        messages: impl ExactSizeIterator<Item = (u64, u32)> + Clone,
        subjects: Option<SubjectHashes>,
        block: &[u8],
    ) -> Option<Self> {
        let count = u32::try_from(messages.len()).ok()?;
        let (first, _) = messages.clone().next()?;
        let mut anchors: Vec<Anchor> = Vec::new();
        let mut last = first;
        for (seq, offset) in messages.clone() {
            if anchors.last().is_none_or(|anchor| offset - anchor.offset >= ANCHOR_DISTANCE) {
                let lengths = lengths_in(block.get(offset as usize..).unwrap_or_default());
                anchors.push(Anchor { gap: u32::try_from(seq - first).ok()?, offset, lengths });
            }
            last = seq;
        }
        let gaps = if last - first < u64::from(count) {
            Box::default()
        } else {
            messages.map(|(seq, _)| u32::try_from(seq - first).ok()).collect::<Option<_>>()?
        };
        Some(Self { first, count, gaps, anchors: anchors.into(), subjects })
    }

    pub(crate) fn memory_len(&self) -> usize {
        let subjects = self.subjects.as_ref().map_or(0, SubjectHashes::memory_len);
        self.gaps.len() * size_of::<u32>() + self.anchors.len() * size_of::<Anchor>() + subjects
    }

    pub(crate) fn drop_subjects(&mut self) {
        self.subjects = None;
    }

    /// Whether messages can be looked for by subject.
    pub(crate) fn has_subjects(&self) -> bool {
        self.subjects.is_some()
    }

    /// Whether [`Places::candidates`] are all on one subject.
    pub(super) fn is_exact(&self) -> bool {
        self.subjects.as_ref().is_some_and(SubjectHashes::is_exact)
    }

    fn seq_at(&self, place: u32) -> u64 {
        self.first + self.gaps.get(place as usize).copied().map_or_else(|| u64::from(place), u64::from)
    }

    /// How many messages have a lower sequence.
    fn place_of(&self, seq: u64) -> u32 {
        let gap = seq.saturating_sub(self.first);
        if self.gaps.is_empty() {
            return u32::try_from(gap).unwrap_or(u32::MAX).min(self.count);
        }
        self.gaps.partition_point(|known| u64::from(*known) < gap) as u32
    }

    /// Where to read to find the record of a message: it starts there or a little behind.
    pub(crate) fn offset_before(&self, seq: u64) -> Option<u32> {
        self.anchor_before(seq).map(|anchor| anchor.offset)
    }

    /// Whether the lengths of subjects and headers are unchanged in `part`, which was read at [`Places::offset_before`].
    pub(crate) fn has_same_lengths(&self, seq: u64, part: &[u8]) -> bool {
        self.anchor_before(seq).is_some_and(|anchor| anchor.lengths == lengths_in(part))
    }

    fn anchor_before(&self, seq: u64) -> Option<&Anchor> {
        let gap = seq.checked_sub(self.first)?;
        let behind = self.anchors.partition_point(|anchor| u64::from(anchor.gap) <= gap);
        self.anchors.get(behind.checked_sub(1)?)
    }

    /// The sequences from `from` on, ascending.
    pub(crate) fn seqs_from(&self, from: u64) -> impl Iterator<Item = u64> + '_ {
        (self.place_of(from)..self.count).map(|place| self.seq_at(place))
    }

    /// Messages in `from..=to` that may be on a subject, ascending.
    pub(crate) fn candidates(&self, subject: &[u8], from: u64, to: u64) -> impl DoubleEndedIterator<Item = u64> + '_ {
        let from = self.place_of(from);
        let to = self.place_of(to.saturating_add(1));
        let places = self.subjects.as_ref().map(|subjects| subjects.places(subject, from, to));
        places.into_iter().flatten().map(|place| self.seq_at(place))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RECORD_LEN: u32 = 300;

    fn places(seqs: &[u64]) -> Places {
        let subjects: Vec<String> = seqs.iter().map(|seq| format!("s.{}", seq % 7)).collect();
        let hashes = SubjectHashes::new(seqs.len(), |place| subjects[place as usize].as_bytes());
        let messages: Vec<(u64, u32)> = seqs.iter().copied().zip((0..).map(|place: u32| place * RECORD_LEN)).collect();
        Places::new(messages.iter().copied(), hashes, &[]).expect("there are messages")
    }

    #[test]
    fn messages_are_found_by_sequence_and_subject_with_gaps_and_without() {
        let dense: Vec<u64> = (5..=400).collect();
        let sparse: Vec<u64> = (5..=400).filter(|seq| seq % 3 != 0).collect();
        for seqs in [dense, sparse] {
            let places = places(&seqs);
            assert!(places.is_exact() && places.has_subjects());
            for seq in 0..410 {
                let place = seqs.iter().position(|known| *known == seq);
                if let Some(place) = place {
                    let offset = place as u32 * RECORD_LEN;
                    let before = places.offset_before(seq).expect("it is there");
                    assert!(before <= offset && offset - before < ANCHOR_DISTANCE, "{seq}");
                }
                assert_eq!(places.seqs_from(seq).next(), seqs.iter().copied().find(|known| *known >= seq));
                let on_subject = seqs.iter().copied().filter(|known| known % 7 == 2 && (seq..=300).contains(known));
                assert!(places.candidates(b"s.2", seq, 300).eq(on_subject), "{seq}");
            }
            assert_eq!(places.candidates(b"s.7", 0, u64::MAX).count(), 0);
        }
    }

    #[test]
    fn nothing_has_no_places() {
        assert!(Places::new([].into_iter(), None, &[]).is_none());
        assert!(Places::new([(1, 0), (u64::MAX, 9)].into_iter(), None, &[]).is_none());
    }
}
