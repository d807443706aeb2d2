//! [`BlockBytes`]: one block, decrypted and decompressed, as the tools read it.

use clock::Timestamp;
use store_format::checksum::Hasher;
use store_format::record::Record;

use crate::block_scan::{BlockScan, DamagedRange, Step};
use crate::key_ring::Opened;

/// What is wrong with a block as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BlockFault {
    /// Its key file is gone.
    KeyMissing,
    /// No given key opens its key file.
    KeyUnusable,
    /// Its compressed form is damaged; the bytes are what could be saved.
    Compression,
    /// The length of a subject or of headers is damaged in its file; the bytes have it from its second copy.
    Length,
}

/// The content of a block.
#[derive(Clone, Debug)]
pub struct BlockBytes {
    /// The number in the file's name.
    pub number: u64,
    pub file_len: u64,
    /// The records, one after the other.
    pub plain: Vec<u8>,
    /// Whether the file is compressed.
    pub is_compressed: bool,
    /// The key it is encrypted with.
    pub key: Option<Opened>,
    /// What is wrong with it as a whole.
    pub fault: Option<BlockFault>,
}

/// The scan of a block, without its bytes.
#[derive(Debug, Default)]
pub struct ScannedBlock<T> {
    pub file_len: u64,
    pub fault: Option<BlockFault>,
    /// Whether nothing of the file could be decrypted or decompressed. All of it is one damaged range then.
    pub is_undecodable: bool,
    pub scan: BlockScan,
    /// Live or not, ascending.
    pub messages: Vec<ScannedMessage<T>>,
}

#[derive(Clone, Copy, Debug)]
pub struct ScannedMessage<T> {
    pub seq: u64,
    pub time: Timestamp,
    /// Where its record begins in the plain block.
    pub offset: u32,
    /// The length of its record.
    pub len: u32,
    /// What the caller has taken from the record.
    pub detail: T,
}

impl BlockBytes {
    pub(crate) const fn new(number: u64, file_len: u64) -> Self {
        Self { number, file_len, plain: Vec::new(), is_compressed: false, key: None, fault: None }
    }

    /// Visits every valid record in order; returns the damage.
    pub fn walk<'a>(&'a self, hasher: &Hasher, visit: impl FnMut(Step<'a>)) -> Vec<DamagedRange> {
        self.scan(hasher, visit).damage
    }

    fn scan<'a>(&'a self, hasher: &Hasher, visit: impl FnMut(Step<'a>)) -> BlockScan {
        let mut scan = BlockScan::of(&self.plain, hasher, visit);
        scan.count_complete(&self.plain, hasher, self.key.as_ref().map(|opened| &opened.key));
        scan
    }

    /// Visits every valid record in order. A fault of the whole block counts as damage.
    pub(crate) fn scan_whole<'a>(&'a self, hasher: &Hasher, visit: impl FnMut(Step<'a>)) -> BlockScan {
        let mut scan = self.scan(hasher, visit);
        if self.is_incomplete() {
            scan.set_incomplete(usize::try_from(self.file_len).unwrap_or(usize::MAX));
        }
        scan
    }

    fn is_incomplete(&self) -> bool {
        self.fault.is_some_and(|fault| fault != BlockFault::Length)
    }

    /// Scans the block, and takes a `detail` of each message.
    pub(crate) fn scan_messages<T>(&self, hasher: &Hasher, detail: impl Fn(&Record<'_>) -> T) -> ScannedBlock<T> {
        let mut messages = Vec::new();
        let short = |len: usize| u32::try_from(len).unwrap_or(u32::MAX);
        let scan = self.scan_whole(hasher, |step| {
            if let Step::Message { offset, len, record } = step {
                let detail = detail(&record);
                messages.push(ScannedMessage {
                    seq: record.seq,
                    time: record.timestamp,
                    offset: short(offset),
                    len: short(len),
                    detail,
                });
            }
        });
        let is_undecodable = self.is_incomplete() && self.plain.is_empty();
        ScannedBlock { file_len: self.file_len, fault: self.fault, is_undecodable, scan, messages }
    }
}
