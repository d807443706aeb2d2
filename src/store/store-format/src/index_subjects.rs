//! [`IndexSubjects`]: the subjects of an [index](crate::index). There may be millions, so none has an allocation of its own.

use std::fmt;
use std::sync::Arc;

use crate::FormatError;
use crate::cursor::{Cursor, put_counted, put_uvarint};

/// The numbers of most subjects take no more.
const NUMBERS_LEN: usize = 8;

/// One subject's share.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IndexSubject<T = Vec<u8>> {
    /// The literal subject.
    pub subject: T,
    /// Live messages on it.
    pub total: u64,
    /// The lowest block that may hold one.
    pub first_block: u64,
    /// The highest block that may hold one.
    pub last_block: u64,
}

/// Subjects that no longer change: those of a file, or a clone of those in a store, which another thread can then encode.
pub trait SubjectList: Send + Sync {
    fn count(&self) -> usize;

    /// The sum of their lengths.
    fn text_len(&self) -> usize;

    fn visit(&self, visit: &mut dyn FnMut(IndexSubject<&[u8]>));
}

/// Live messages by subject, in no order.
#[derive(Clone)]
pub struct IndexSubjects(Arc<dyn SubjectList>);

/// Subjects as the latest version of the file has them.
#[derive(Default)]
struct Encoded {
    count: usize,
    text_len: usize,
    bytes: Vec<u8>,
}

impl IndexSubjects {
    pub fn new(list: impl SubjectList + 'static) -> Self {
        Self(Arc::new(list))
    }

    pub fn len(&self) -> usize {
        self.0.count()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn for_each(&self, mut visit: impl FnMut(IndexSubject<&[u8]>)) {
        self.0.visit(&mut visit);
    }

    pub fn to_vec(&self) -> Vec<IndexSubject> {
        let mut all = Vec::with_capacity(self.len());
        self.for_each(|IndexSubject { subject, total, first_block, last_block }| {
            all.push(IndexSubject { subject: subject.to_vec(), total, first_block, last_block });
        });
        all
    }

    /// `has_all_lasts`: also a subject with one message has its last block.
    pub(crate) fn decode(cursor: &mut Cursor<'_>, has_all_lasts: bool) -> Result<Self, FormatError> {
        let mut list = Encoded::default();
        // The count is not believed: nothing is reserved for it, and one that is too high runs into the end.
        for _ in 0..cursor.uvarint("the number of subjects")? {
            let Some(subject) = decode_one(cursor, has_all_lasts)? else { break };
            list.push(&subject);
        }
        Ok(Self::new(list))
    }

    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        put_uvarint(out, self.len() as u64);
        out.reserve(self.0.text_len() + self.len() * NUMBERS_LEN);
        self.for_each(|subject| encode_one(&subject, out));
    }
}

impl Encoded {
    fn push(&mut self, subject: &IndexSubject<impl AsRef<[u8]>>) {
        self.count += 1;
        self.text_len += subject.subject.as_ref().len();
        encode_one(subject, &mut self.bytes);
    }
}

impl SubjectList for Encoded {
    fn count(&self) -> usize {
        self.count
    }

    fn text_len(&self) -> usize {
        self.text_len
    }

    fn visit(&self, visit: &mut dyn FnMut(IndexSubject<&[u8]>)) {
        let mut cursor = Cursor::new(&self.bytes);
        while let Ok(Some(subject)) = decode_one(&mut cursor, true) {
            visit(subject);
        }
    }
}

impl Default for IndexSubjects {
    fn default() -> Self {
        Self::new(Encoded::default())
    }
}

impl FromIterator<IndexSubject> for IndexSubjects {
    /// The messages of a log have empty subjects, which the file cannot list.
    fn from_iter<I: IntoIterator<Item = IndexSubject>>(subjects: I) -> Self {
        let mut list = Encoded::default();
        subjects.into_iter().filter(|it| !it.subject.is_empty()).for_each(|it| list.push(&it));
        Self::new(list)
    }
}

impl PartialEq for IndexSubjects {
    fn eq(&self, other: &Self) -> bool {
        self.to_vec() == other.to_vec()
    }
}

impl Eq for IndexSubjects {}

impl fmt::Debug for IndexSubjects {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_vec().fmt(out)
    }
}

/// An empty subject ends the list.
fn decode_one<'a>(cursor: &mut Cursor<'a>, has_last: bool) -> Result<Option<IndexSubject<&'a [u8]>>, FormatError> {
    let subject = cursor.counted("a subject")?;
    if subject.is_empty() {
        return Ok(None);
    }
    let total = cursor.uvarint("a subject's total")?;
    let first_block = cursor.uvarint("a subject's first block")?;
    let last_block = if has_last || total > 1 { cursor.uvarint("a subject's last block")? } else { first_block };
    Ok(Some(IndexSubject { subject, total, first_block, last_block }))
}

fn encode_one(subject: &IndexSubject<impl AsRef<[u8]>>, out: &mut Vec<u8>) {
    put_counted(out, subject.subject.as_ref());
    put_uvarint(out, subject.total);
    put_uvarint(out, subject.first_block);
    put_uvarint(out, subject.last_block);
}
