//! Backups of a stream, as the snapshot request of JetStream sends them: one S2 stream with an archive inside.
//!
//! Both versions are read, one item at a time, and written. Nothing here knows where the bytes come from or go. Memory
//! is bounded by one chunk and one item.

mod archive;
mod files;
mod s2_stream;
mod salvage;

use std::io::{self, Read, Write};
use std::ops::ControlFlow;

use archive::{ArchiveEntry, ArchiveReader, MAGIC};
use clock::Timestamp;
pub use files::write_files_backup;
use s2_stream::{S2Reader, S2Writer};
pub use salvage::BackupDamage;
pub(crate) use salvage::salvage_backup;
use store::{Error, Result, StoredMessage};
use store_format::record::{Record, encoded_len};

const STATE: &[u8] = b"state.json";
const CONSUMER_PREFIX: &[u8] = b"consumers/";
/// The longest file of a backup of version 1 that is accepted. `index.db` grows with the number of subjects and reaches some
/// GiB; blocks are far shorter. Memory grows with what the archive holds, not with what it claims.
const FILE_LEN_MAX: u64 = 4 << 30;
/// How much of what follows the last item is read at a time.
const REST_LEN: usize = 64 << 10;

/// The forms of a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BackupVersion {
    /// A tar archive of the stream's files, decrypted and decompressed; servers before 2.15.
    Files,
    /// The messages one by one.
    Messages,
}

/// One item of a backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BackupItem {
    /// Version 1: a file, by its path in the stream's directory, which does not lead out of that.
    File {
        /// Names joined by slashes.
        path: String,
        bytes: Vec<u8>,
    },
    /// Version 2: the state of the stream as JSON.
    State(Vec<u8>),
    /// Version 2: a consumer, as JSON with `config` and `state`.
    Consumer { name: String, json: Vec<u8> },
    /// Version 2: a message; sequences ascend, and what is missing was deleted.
    Message(StoredMessage),
}

/// Takes one item after the other, until it breaks.
pub type ItemVisitor<'a> = dyn FnMut(BackupItem) -> Result<ControlFlow<()>> + 'a;

/// Passes the state, the consumers and the messages of a backup to a visitor, and fails unless the backup is whole.
pub type Items<'a> = dyn FnMut(&mut ItemVisitor<'_>) -> Result<()> + 'a;

/// Reads the version of a backup that can be read only once. Returns it with the whole input.
///
/// # Errors
/// As [`read_backup`].
pub fn peek_version(mut input: impl Read) -> Result<(BackupVersion, impl Read)> {
    /// More than the longest chunk.
    const START_LEN_MAX: u64 = 8 << 20;
    let mut start = Copying { input: (&mut input).take(START_LEN_MAX), copy: Vec::new() };
    let mut magic = [0; MAGIC.len()];
    S2Reader::new(&mut start).read_exact(&mut magic).map_err(Error::Backup)?;
    let version = if magic == MAGIC { BackupVersion::Messages } else { BackupVersion::Files };
    Ok((version, io::Cursor::new(start.copy).chain(input)))
}

/// Keeps what is read.
struct Copying<R> {
    input: R,
    copy: Vec<u8>,
}

impl<R: Read> Read for Copying<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let len = self.input.read(buffer)?;
        self.copy.extend_from_slice(buffer.get(..len).unwrap_or_default());
        Ok(len)
    }
}

/// Reads a backup and hands over its items in order, to its end or until `visit` breaks.
///
/// The bytes after the last item are read too, so that every checksum is verified.
///
/// # Errors
/// [`Error::Backup`] for bytes that are no backup, damaged or cut; what was handed over before is part of it. Errors of
/// `visit` end it too.
pub fn read_backup(input: impl Read, visit: &mut ItemVisitor<'_>) -> Result<BackupVersion> {
    read_backup_within(input, u64::MAX, visit)
}

/// As [`read_backup`]; fails with [`io::ErrorKind::QuotaExceeded`] once more than `plain_max` bytes were decompressed.
pub fn read_backup_within(input: impl Read, plain_max: u64, visit: &mut ItemVisitor<'_>) -> Result<BackupVersion> {
    let mut plain = S2Reader::new(input).within(plain_max);
    let mut magic = [0; MAGIC.len()];
    plain.read_exact(&mut magic).map_err(Error::Backup)?;
    if magic == MAGIC {
        if read_messages(&mut plain, visit)?.is_continue() && rest_of(&mut plain)? != Rest::Nothing {
            return Err(invalid("something follows the end"));
        }
        return Ok(BackupVersion::Messages);
    }
    let mut plain = magic.as_slice().chain(plain);
    if read_files(&mut plain, visit)?.is_continue() && rest_of(&mut plain)? == Rest::Something {
        return Err(invalid("something follows the end"));
    }
    Ok(BackupVersion::Files)
}

/// What lies behind the last item.
#[derive(Debug, PartialEq, Eq)]
enum Rest {
    Nothing,
    /// Tar archives are filled up.
    Zeros,
    Something,
}

fn rest_of(plain: &mut impl Read) -> Result<Rest> {
    let mut rest = Rest::Nothing;
    let mut buffer = vec![0; REST_LEN];
    loop {
        let got = plain.read(&mut buffer).map_err(Error::Backup)?;
        match buffer.get(..got).unwrap_or_default() {
            [] => return Ok(rest),
            bytes if rest == Rest::Something || bytes.iter().any(|byte| *byte != 0) => rest = Rest::Something,
            _ => rest = Rest::Zeros,
        }
    }
}

/// Whether the end was reached, or `visit` has broken.
fn read_messages(plain: impl Read, visit: &mut ItemVisitor<'_>) -> Result<ControlFlow<()>> {
    let mut archive = ArchiveReader::new(plain);
    let mut last_seq = 0;
    while let Some(entry) = archive.next_entry().map_err(Error::Backup)? {
        if entry.seq > 0 && entry.seq <= last_seq {
            return Err(invalid("sequences do not ascend"));
        }
        last_seq = last_seq.max(entry.seq);
        if visit(item_of(entry)?)?.is_break() {
            return Ok(ControlFlow::Break(()));
        }
    }
    Ok(ControlFlow::Continue(()))
}

fn item_of(entry: ArchiveEntry) -> Result<BackupItem> {
    let ArchiveEntry { name, timestamp, seq, headers, payload } = entry;
    if seq > 0 {
        return Ok(BackupItem::Message(StoredMessage { seq, timestamp, subject: name, headers, payload }));
    }
    if name == STATE {
        return Ok(BackupItem::State(payload));
    }
    let Some(consumer) = name.strip_prefix(CONSUMER_PREFIX) else {
        return Err(invalid("an entry is of an unknown kind"));
    };
    let name = std::str::from_utf8(consumer).map_err(|_| invalid("a consumer's name is no text"))?;
    store::check_name(name)?;
    Ok(BackupItem::Consumer { name: name.to_owned(), json: payload })
}

/// As [`read_messages`].
fn read_files(plain: impl Read, visit: &mut ItemVisitor<'_>) -> Result<ControlFlow<()>> {
    let mut archive = tar::Archive::new(plain);
    for entry in archive.entries().map_err(Error::Backup)? {
        let mut entry = entry.map_err(Error::Backup)?;
        if !entry.header().entry_type().is_file() {
            return Err(invalid("the archive holds something that is no file"));
        }
        let raw_path = entry.path_bytes().into_owned();
        let path = String::from_utf8(raw_path).map_err(|_| invalid("a path is no text"))?;
        path.split('/').try_for_each(store::check_name)?;
        let mut bytes = Vec::new();
        let len = entry.size();
        if len > FILE_LEN_MAX {
            return Err(invalid("a file is longer than any of a stream"));
        }
        entry.read_to_end(&mut bytes).map_err(Error::Backup)?;
        if bytes.len() as u64 != len {
            return Err(invalid("the archive ends within a file"));
        }
        if visit(BackupItem::File { path, bytes })?.is_break() {
            return Ok(ControlFlow::Break(()));
        }
    }
    Ok(ControlFlow::Continue(()))
}

pub(crate) fn invalid(what: &'static str) -> Error {
    Error::Backup(io::Error::new(io::ErrorKind::InvalidData, what))
}

/// Writes a backup of version 2: the state, the consumers, the messages in order, the end.
///
/// Equal runs of messages become equal bytes, whatever comes before them. So programs such as restic store the messages
/// that several backups share only once. For that, a chunk ends after messages that are chosen by their sequence and
/// length alone.
#[derive(Debug)]
pub struct BackupWriter<W> {
    out: S2Writer<W>,
}

impl<W: Write> BackupWriter<W> {
    /// Begins with the JSON of the stream's state, whose `consumer_count` is the number of consumers that follow.
    ///
    /// # Errors
    /// [`Error::Backup`] if writing fails; the same goes for all that follow.
    pub fn begin(out: W, state: &[u8], now: Timestamp) -> Result<Self> {
        let mut out = S2Writer::new(out);
        out.write_all(&MAGIC).map_err(Error::Backup)?;
        let mut writer = Self { out };
        writer.put(&ArchiveEntry {
            name: STATE.to_vec(),
            timestamp: now,
            payload: state.to_vec(),
            ..ArchiveEntry::default()
        })?;
        Ok(writer)
    }

    /// Adds a consumer, as JSON with `config` and `state`. Before all messages.
    pub fn put_consumer(&mut self, name: &str, json: &[u8], now: Timestamp) -> Result<()> {
        let name = [CONSUMER_PREFIX, name.as_bytes()].concat();
        self.put(&ArchiveEntry { name, timestamp: now, payload: json.to_vec(), ..ArchiveEntry::default() })
    }

    /// Adds a message; sequences ascend.
    pub fn put_message(&mut self, message: StoredMessage) -> Result<()> {
        let StoredMessage { seq, timestamp, subject, headers, payload } = message;
        let len = encoded_len(subject.len(), headers.len(), payload.len());
        self.put(&ArchiveEntry { name: subject, timestamp, seq, headers, payload })?;
        if ends_chunk(seq, len) { self.out.write_chunk().map_err(Error::Backup) } else { Ok(()) }
    }

    /// Adds a consumer or a message, and ignores other items.
    pub fn put_item(&mut self, item: BackupItem, now: Timestamp) -> Result<()> {
        match item {
            BackupItem::Consumer { name, json } => self.put_consumer(&name, &json, now),
            BackupItem::Message(message) => self.put_message(message),
            BackupItem::State(_) | BackupItem::File { .. } => Ok(()),
        }
    }

    /// Adds a message from its record; sequences ascend.
    pub fn put_record(&mut self, record: &Record<'_>) -> Result<()> {
        self.put_message(StoredMessage::from_record(record))
    }

    /// What is written to; a part of what was put may not have reached it.
    pub fn get_mut(&mut self) -> &mut W {
        self.out.get_mut()
    }

    /// Ends the backup, without which it counts as cut; returns what was written to.
    pub fn finish(mut self) -> Result<W> {
        self.put(&ArchiveEntry::default())?;
        self.out.finish().map_err(Error::Backup)
    }

    fn put(&mut self, entry: &ArchiveEntry) -> Result<()> {
        entry.write(&mut self.out).map_err(Error::Backup)
    }
}

/// Whether a chunk ends after this message. The chance is in proportion to its length, for 256 KiB in the mean.
fn ends_chunk(seq: u64, len: usize) -> bool {
    const MEAN_LEN_BITS: u32 = 18;
    /// 2^64 divided by the golden ratio, whose multiples are spread evenly.
    const SPREAD: u64 = 0x9E37_79B9_7F4A_7C15;
    seq.wrapping_mul(SPREAD) >> (u64::BITS - MEAN_LEN_BITS) < len as u64
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use disk::{Disk, RealDisk};

    use super::*;

    fn fixture(name: &str) -> Vec<u8> {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/fixtures").join(name);
        RealDisk.read(&path, 1 << 30).expect("the fixture is there")
    }

    fn items(bytes: &[u8]) -> Result<(BackupVersion, Vec<BackupItem>)> {
        let mut items = Vec::new();
        let version = read_backup(bytes, &mut |item| {
            items.push(item);
            Ok(ControlFlow::Continue(()))
        })?;
        Ok((version, items))
    }

    #[test]
    fn a_backup_of_messages_is_read_and_comes_back_as_written() {
        for (name, consumers) in [("go-backup-v2/stream.s2", 2), ("go-backup-v2/stream-noconsumers.s2", 0)] {
            let (version, read) = items(&fixture(name)).expect("a whole backup");
            assert_eq!(version, BackupVersion::Messages);
            let seqs = read.iter().filter(|item| matches!(item, BackupItem::Message(_))).count();
            let found = read.iter().filter(|item| matches!(item, BackupItem::Consumer { .. })).count();
            assert_eq!((seqs, found), (80, consumers));
            let Some(BackupItem::State(state)) = read.first() else { panic!("the state comes first") };
            let now = Timestamp::from_nanos(5);
            let mut writer = BackupWriter::begin(Vec::new(), state, now).expect("a vector");
            for item in read.iter().cloned() {
                writer.put_item(item, now).expect("a vector");
            }
            let written = writer.finish().expect("a vector");
            assert_eq!(items(&written).expect("just written").1, read);
        }
    }

    #[test]
    fn a_backup_of_files_is_read() {
        let (version, read) = items(&fixture("go-backup-v1/stream.s2")).expect("a whole backup");
        assert_eq!(version, BackupVersion::Files);
        let paths = read.iter().map(|item| match item {
            BackupItem::File { path, .. } => path.as_str(),
            BackupItem::State(_) | BackupItem::Consumer { .. } | BackupItem::Message(_) => "",
        });
        let paths: Vec<&str> = paths.collect();
        assert_eq!(paths.first(), Some(&"meta.inf"));
        assert!(paths.contains(&"msgs/1.blk") && paths.iter().any(|path| path.starts_with("obs/")), "{paths:?}");
    }

    #[test]
    fn the_index_of_many_subjects_may_be_longer_than_a_block() {
        // Only the head of the file, so that its length decides alone.
        let refusal = |len: u64| {
            let mut header = tar::Header::new_ustar();
            header.set_path("msgs/index.db").expect("a short path");
            header.set_size(len);
            header.set_cksum();
            let mut out = S2Writer::new(Vec::new());
            out.write_all(header.as_bytes()).expect("a vector");
            items(&out.finish().expect("a vector")).expect_err("it is cut").to_string()
        };
        let (cut, too_long) = (refusal(300 << 20), refusal(5 << 30));
        assert!(!cut.contains("longer") && too_long.contains("longer"), "{cut}; {too_long}");
    }

    #[test]
    fn cut_backups_are_refused() {
        let whole = fixture("go-backup-v2/stream.s2");
        for cut in (0..whole.len()).step_by(97) {
            assert!(items(&whole[..cut]).is_err(), "{cut}");
        }
    }

    /// Three messages, some of the bytes so that they are compressed well, in chunks of their own.
    fn small_backup() -> Vec<u8> {
        let now = Timestamp::from_nanos(5);
        let mut writer = BackupWriter::begin(Vec::new(), br#"{"messages":3,"last_seq":3}"#, now).expect("a vector");
        for seq in 1..=3 {
            let (subject, payload) = (b"a.b".to_vec(), vec![b'x'; 100]);
            let message = StoredMessage { seq, timestamp: now, subject, headers: Vec::new(), payload };
            writer.put_message(message).expect("a vector");
            writer.out.write_chunk().expect("a vector");
        }
        writer.finish().expect("a vector")
    }

    #[test]
    fn a_flipped_bit_anywhere_is_refused_or_changes_nothing() {
        // Version 1 with little in it; the archive ends with a kilobyte of zeros in a chunk of its own.
        let mut archive = tar::Builder::new(S2Writer::new(Vec::new()));
        let mut header = tar::Header::new_ustar();
        header.set_size(600);
        archive.append_data(&mut header, "msgs/1.blk", [7; 600].as_slice()).expect("a vector");
        archive.get_mut().write_chunk().expect("a vector");
        let files = archive.into_inner().and_then(S2Writer::finish).expect("a vector");
        for whole in [small_backup(), files] {
            let (expected, mut refused) = (items(&whole).expect("just written"), 0);
            for bit in 0..whole.len() * 8 {
                let mut damaged = whole.clone();
                damaged[bit / 8] ^= 1 << (bit % 8);
                match items(&damaged) {
                    // A copy of equal bytes from elsewhere is the same; so is an unused format identifier.
                    Ok(read) => assert_eq!(read, expected, "bit {bit}"),
                    Err(_) => refused += 1,
                }
            }
            assert!(refused > whole.len() * 7, "{refused} of {}", whole.len() * 8);
        }
    }

    #[test]
    fn equal_messages_become_equal_bytes_after_the_oldest_have_expired() {
        for (len, count, step) in [(20, 60_000, 1), (1000, 4000, 1024), (300_000, 12, 3)] {
            let written = |first: u64| {
                let now = Timestamp::from_nanos(5);
                let mut writer = BackupWriter::begin(Vec::new(), first.to_string().as_bytes(), now).expect("a vector");
                for seq in (first..count).map(|number| number * step) {
                    let payload = vec![seq as u8; len];
                    let message = StoredMessage { seq, subject: b"s".to_vec(), payload, ..StoredMessage::default() };
                    writer.put_message(message).expect("a vector");
                }
                writer.finish().expect("a vector")
            };
            let later = written(2 + count / 100);
            assert!(written(1).ends_with(&later[later.len() / 4..]), "messages of {len} bytes");
        }
    }

    #[test]
    fn what_follows_the_end_is_refused() {
        let mut more = small_backup();
        store_format::compression::compress_stream(b"more", &mut more);
        assert!(items(&more).is_err());
    }
}
