//! The log between two writes of `o.dat`: `NAME.log` in our own directory.
//!
//! | part | content |
//! |---|---|
//! | 8 bytes | `NRSOLOG1`; `NRSQLOG1` if the state has switches |
//! | frames | u32 length of the body, 8 bytes checksum, body |
//! | zeros | optional: room for the next frames |
//!
//! The first frame's body is the [`Head`]: what the log extends, the rules it was written under, and the whole state at
//! its beginning. Every other body is a run of changes. Checksums are HighwayHash under `STREAM/CONSUMER/log` of the
//! previous frame's checksum, the length and the body, so that a frame counts only in its place. Bodies are sealed in an
//! encrypted store. Reading stops at the first frame that is not whole: that is where a crash has cut, and to go on
//! behind damage could step over an unacknowledged delivery.
//!
//! `o.dat` is replaced while the log is in use, and a power cut may leave the previous one. So the log names each of them,
//! before and after it gets its place ([`Change::StateFile`]), and fits them all.
//!
//! Builds without switches ignore a log that begins with `NRSQLOG1`, and continue from `o.dat`, so messages repeat
//! after a downgrade. There, messages with dead letters have no counts of deliveries, or such a build would give them
//! up without a copy.

use clock::Timestamp;
use store_format::FormatError;
use store_format::checksum::{CHECKSUM_LEN, Checksum, Hasher};
use store_format::cipher::AssetKey;
use store_format::consumer::ConsumerState;
use store_format::cursor::{Cursor, put_uvarint, put_varint};

use super::change::Change;
use super::{AckPolicy, ConsumerStoreConfig, Durability};

const MAGIC: [u8; 8] = *b"NRSOLOG1";
/// Older builds ignore a log with another name, and continue from `o.dat`. Another version would keep the consumer offline.
const MAGIC_WITH_SWITCHES: [u8; 8] = *b"NRSQLOG1";
/// What a [`Head`] ends with if its times are those of the wall clock.
const HAS_WALL_TIMES: u8 = 1;
const FRAME_HEAD_LEN: usize = 4 + CHECKSUM_LEN;

/// `o.dat` as it is, or as it is going to be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileStamp {
    pub checksum: Checksum,
    /// [`FileStamp::NOT_THERE`] for one that had no place yet.
    pub modified: Timestamp,
}

impl FileStamp {
    pub const NOT_THERE: Timestamp = Timestamp::EPOCH;

    pub fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.checksum);
        put_varint(out, self.modified.nanos());
    }

    pub fn decode(cursor: &mut Cursor<'_>) -> Result<Self, FormatError> {
        let checksum = cursor.bytes8("a checksum")?;
        Ok(Self { checksum, modified: Timestamp::from_nanos(cursor.varint("a time")?) })
    }
}

/// What a log extends, and where it begins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Head {
    /// `o.dat`, if it was there.
    pub state_file: Option<FileStamp>,
    /// The checksum of `meta.inf`, if it was there: another consumer of the same name has another one.
    pub meta: Option<Checksum>,
    /// The rules by which the changes were made.
    pub config: ConsumerStoreConfig,
    /// Whether delivery times are those of the wall clock. Servers that did not write this let them run ahead.
    pub has_wall_times: bool,
    /// The state at the beginning.
    pub state: ConsumerState,
}

/// What is in a log.
#[derive(Clone, Debug)]
pub struct Replayed {
    pub head: Head,
    /// The state at the end.
    pub state: ConsumerState,
    /// Where the next frame is appended.
    pub tail: Tail,
    /// Every `o.dat` that it continues from, the latest last.
    pub state_files: Vec<FileStamp>,
    /// Whether the state has changed since the latest of them.
    pub is_ahead: bool,
}

/// Where the next frame goes and what it follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tail {
    pub len: u64,
    checksum: Checksum,
}

/// The frames of one consumer.
#[derive(Clone, Debug)]
pub struct LogCodec {
    hasher: Hasher,
    key: Option<AssetKey>,
}

impl LogCodec {
    pub fn new(stream: &str, consumer: &str, key: Option<AssetKey>) -> Self {
        Self { hasher: Hasher::named(&format!("{stream}/{consumer}/log")), key }
    }

    /// The bytes of a new log, and its end.
    pub fn begin(&self, head: &Head) -> Result<(Vec<u8>, Tail), FormatError> {
        let start = Tail { len: MAGIC.len() as u64, checksum: Checksum::default() };
        let (frame, tail) = self.frame(start, &head.encode())?;
        let magic = if head.state.switches.is_some() { &MAGIC_WITH_SWITCHES } else { &MAGIC };
        Ok(([magic, frame.as_slice()].concat(), tail))
    }

    /// The bytes that continue a log with encoded changes, and the end then.
    pub fn frame(&self, tail: Tail, body: &[u8]) -> Result<(Vec<u8>, Tail), FormatError> {
        let body = match &self.key {
            Some(key) => key.seal(body)?,
            None => body.to_vec(),
        };
        let len = u32::try_from(body.len()).map_err(|_| FormatError::TooLong { len_max: u32::MAX as usize })?;
        let checksum = self.checksum(tail.checksum, len, &body);
        let frame = [&len.to_le_bytes(), checksum.as_slice(), &body].concat();
        let tail = Tail { len: tail.len + frame.len() as u64, checksum };
        Ok((frame, tail))
    }

    /// Checks that no newer program has written a log: one with intact frames has another version, or an unknown change.
    ///
    /// # Errors
    /// One that [is newer](FormatError::is_newer).
    pub fn check_version(&self, bytes: &[u8]) -> Result<(), FormatError> {
        let split = |[name @ .., known_max]: [u8; 8]| Some((bytes.strip_prefix(&name)?.split_first()?, known_max));
        let Some(((&got, rest), known_max)) = split(MAGIC).or_else(|| split(MAGIC_WITH_SWITCHES)) else {
            return Ok(());
        };
        let mut cursor = Cursor::new(rest);
        let mut tail = Tail { len: 0, checksum: Checksum::default() };
        if self.next_body(&mut cursor, &mut tail).is_err() {
            return Ok(());
        }
        if got > known_max && got.is_ascii_digit() {
            return Err(FormatError::Version { got: got - b'0', known_max: known_max - b'0' });
        }
        while let Ok(body) = self.next_body(&mut cursor, &mut tail) {
            let mut changes = Cursor::new(&body);
            while changes.remaining() > 0 {
                match Change::decode(&mut changes) {
                    Ok(_) => {}
                    Err(error) => return if error.is_newer() { Err(error) } else { Ok(()) },
                }
            }
        }
        Ok(())
    }

    /// Whether a log has a fault that a crash does not explain. A changed bit in its last frame looks like a crash.
    ///
    /// A power failure may keep a few unsynced frames and lose the one before, but it leaves zeros in its place.
    pub fn is_damaged(&self, bytes: &[u8]) -> bool {
        /// The next frames are searched within this many bytes.
        const SEARCHED_LEN: usize = 16 << 10;
        const UNSYNCED_FRAMES_MAX: usize = 8;
        let (magic, frames) = bytes.split_at_checked(MAGIC.len()).unwrap_or((bytes, &[]));
        let (count, rest) = self.skip_frames(frames, Checksum::default(), usize::MAX);
        let is_unreadable = |bytes: &[u8]| bytes.ends_with(&[disk::FILLER; CHECKSUM_LEN]);
        if count > 0 && magic != MAGIC && magic != MAGIC_WITH_SWITCHES || !rest.is_empty() && is_unreadable(bytes) {
            return true;
        }
        let searched = rest.get(..SEARCHED_LEN).unwrap_or(rest);
        let first_zeros = searched.windows(CHECKSUM_LEN).position(|bytes| bytes == [0; CHECKSUM_LEN]);
        let is_followed = |start: usize| {
            // The frame at `start` cannot be checked, but the next one has its checksum in its own.
            let Some((checksum, _, after)) = rest.get(start..).and_then(split_frame) else { return false };
            let is_after_hole = first_zeros.is_some_and(|zeros| zeros < rest.len() - after.len());
            let needed = if is_after_hole { UNSYNCED_FRAMES_MAX } else { 1 };
            self.skip_frames(after, checksum, needed).0 == needed
        };
        searched.as_chunks().0.contains(&[disk::FILLER; 2 * CHECKSUM_LEN]) || (0..searched.len()).any(is_followed)
    }

    /// Returns how many frames with right checksums follow one with the checksum `before`, and the bytes after them.
    fn skip_frames<'a>(&self, mut bytes: &'a [u8], mut before: Checksum, count_max: usize) -> (usize, &'a [u8]) {
        let mut count = 0;
        while count < count_max
            && let Some((checksum, body, rest)) = split_frame(bytes)
            && self.checksum(before, body.len() as u32, body) == checksum
        {
            bytes = rest;
            before = checksum;
            count += 1;
        }
        (count, bytes)
    }

    /// What is in a log, as far as it is whole; `None` if not even the head is.
    pub fn replay(&self, bytes: &[u8]) -> Option<Replayed> {
        // A frame that doesn't fit has changed some of the state already.
        let until_misfit = |frames| self.replay_frames(bytes, frames).ok();
        self.replay_frames(bytes, usize::MAX).or_else(|frames| until_misfit(frames).ok_or(0)).ok().flatten()
    }

    /// Replays at most this number of frames after the head, up to the first damaged one.
    ///
    /// # Errors
    /// One doesn't fit the state: how many there are before it.
    fn replay_frames(&self, bytes: &[u8], frames_max: usize) -> Result<Option<Replayed>, usize> {
        let Some(rest) = bytes.strip_prefix(&MAGIC).or_else(|| bytes.strip_prefix(&MAGIC_WITH_SWITCHES)) else {
            return Ok(None);
        };
        let mut tail = Tail { len: MAGIC.len() as u64, checksum: Checksum::default() };
        let mut cursor = Cursor::new(rest);
        let head = self.next_body(&mut cursor, &mut tail).and_then(|body| Head::decode(&body));
        let Ok(head) = head else { return Ok(None) };
        let state = head.state.clone();
        let state_files = head.state_file.into_iter().collect();
        let mut replayed = Replayed { head, state, tail, state_files, is_ahead: false };
        for frame in 0..frames_max {
            let Ok(body) = self.next_body(&mut cursor, &mut tail) else { break };
            replayed.add(&body).map_err(|_| frame)?;
            replayed.tail = tail;
        }
        Ok(Some(replayed))
    }

    fn next_body(&self, cursor: &mut Cursor<'_>, tail: &mut Tail) -> Result<Vec<u8>, FormatError> {
        let len = cursor.u32("a frame's length")?;
        let checksum = cursor.bytes8("a frame's checksum")?;
        let body = cursor.take(len as usize, "a frame")?;
        if self.checksum(tail.checksum, len, body) != checksum {
            return Err(FormatError::Checksum);
        }
        *tail = Tail { len: tail.len + (FRAME_HEAD_LEN + body.len()) as u64, checksum };
        match &self.key {
            Some(key) => key.unseal(body),
            None => Ok(body.to_vec()),
        }
    }

    fn checksum(&self, before: Checksum, len: u32, body: &[u8]) -> Checksum {
        self.hasher.checksum(&[&before, &len.to_le_bytes(), body])
    }
}

/// Returns the checksum and the body of the first frame, and the bytes after it.
fn split_frame(bytes: &[u8]) -> Option<(Checksum, &[u8], &[u8])> {
    let (len, rest) = bytes.split_first_chunk()?;
    let (checksum, rest) = rest.split_first_chunk()?;
    let (body, rest) = rest.split_at_checked(u32::from_le_bytes(*len) as usize)?;
    Some((*checksum, body, rest))
}

impl Replayed {
    fn add(&mut self, body: &[u8]) -> Result<(), FormatError> {
        let mut cursor = Cursor::new(body);
        while cursor.remaining() > 0 {
            let change = Change::decode(&mut cursor)?;
            if let Change::StateFile(stamp) = change {
                self.add_state_file(stamp);
                continue;
            }
            // What is in a log had an effect when it was made.
            let refused = FormatError::Inconsistent { what: "a change does not fit the state" };
            change.apply(&mut self.state, &self.head.config).map_err(|_| refused)?;
            self.is_ahead = true;
        }
        Ok(())
    }

    fn add_state_file(&mut self, stamp: FileStamp) {
        match self.state_files.last_mut() {
            // It has got its place.
            Some(last) if last.checksum == stamp.checksum && last.modified == FileStamp::NOT_THERE => *last = stamp,
            Some(_) | None => {
                self.state_files.push(stamp);
                self.is_ahead = false;
            }
        }
    }

    /// Whether the log continues from an `o.dat`. Its time only counts where a later one has been written: a copy of a store may
    /// have other times, and a user may have restored an earlier state.
    pub fn goes_on_beside(&self, file: FileStamp) -> bool {
        let mut earlier = self.state_files.as_slice();
        while let Some((latest, rest)) = earlier.split_last() {
            earlier = rest;
            if latest.checksum == file.checksum {
                return true;
            }
            if latest.modified != FileStamp::NOT_THERE {
                break;
            }
        }
        earlier.contains(&file)
    }

    /// Whether the log names an `o.dat`, and a later one that has taken its place.
    pub fn has_replaced(&self, file: FileStamp) -> bool {
        let latest = self.state_files.iter().rfind(|known| known.modified != FileStamp::NOT_THERE);
        self.state_files.contains(&file) && latest.is_some_and(|latest| latest.checksum != file.checksum)
    }

    /// Whether the state differs from that of an `o.dat` that the log continues from.
    pub fn is_ahead_of(&self, file: FileStamp) -> bool {
        self.is_ahead || self.state_files.last().is_none_or(|latest| latest.checksum != file.checksum)
    }

    /// Whether an `o.dat` has the time of one that was written, whatever is in it: no program has written it since.
    pub fn is_untouched(&self, file: FileStamp) -> bool {
        file.modified != FileStamp::NOT_THERE && self.state_files.iter().any(|known| known.modified == file.modified)
    }
}

impl Head {
    fn encode(&self) -> Vec<u8> {
        let mut out = Vec::new();
        match &self.state_file {
            None => out.push(0),
            Some(stamp) => {
                out.push(1);
                stamp.encode(&mut out);
            }
        }
        out.push(u8::from(self.meta.is_some()));
        out.extend_from_slice(self.meta.as_ref().map_or(&[], |checksum| checksum.as_slice()));
        out.push(match self.config.ack_policy {
            AckPolicy::None => 0,
            AckPolicy::Explicit => 1,
            AckPolicy::All => 2,
            AckPolicy::FlowControl => 3,
        });
        put_uvarint(&mut out, self.config.max_deliver.unwrap_or(0));
        self.state.encode_exact(&mut out);
        // Older readers stop before this.
        out.extend(self.has_wall_times.then_some(HAS_WALL_TIMES));
        out
    }

    fn decode(body: &[u8]) -> Result<Self, FormatError> {
        let unknown = FormatError::Inconsistent { what: "the head of a log has an unknown flag" };
        let mut cursor = Cursor::new(body);
        let state_file = match cursor.u8("a flag")? {
            0 => None,
            1 => Some(FileStamp::decode(&mut cursor)?),
            _ => return Err(unknown),
        };
        let meta = match cursor.u8("a flag")? {
            0 => None,
            1 => Some(cursor.bytes8("a checksum")?),
            _ => return Err(unknown),
        };
        let ack_policy = match cursor.u8("the ack policy")? {
            0 => AckPolicy::None,
            1 => AckPolicy::Explicit,
            2 => AckPolicy::All,
            3 => AckPolicy::FlowControl,
            _ => return Err(unknown),
        };
        let max_deliver = Some(cursor.uvarint("the bound on deliveries")?).filter(|max| *max > 0);
        let config = ConsumerStoreConfig { ack_policy, max_deliver, durability: Durability::Synced };
        let state = ConsumerState::decode_exact(&mut cursor)?;
        let has_wall_times = cursor.remaining() > 0 && cursor.u8("a flag")? == HAS_WALL_TIMES;
        Ok(Self { state_file, meta, config, has_wall_times, state })
    }
}

#[cfg(test)]
mod tests {
    use store_format::consumer_switches::SwitchState;

    use super::*;
    use crate::consumer::Delivery;
    use crate::consumer::SwitchChange;

    #[test]
    fn the_bytes_of_a_log_with_switches_stay() {
        let switches = SwitchState { is_ordered: true, positions: vec![2], ..SwitchState::default() };
        let head = Head {
            state_file: Some(FileStamp { checksum: *b"of o.dat", modified: Timestamp::from_nanos(3) }),
            meta: Some(*b"meta.inf"),
            config: ConsumerStoreConfig { max_deliver: Some(9), ..ConsumerStoreConfig::new(AckPolicy::Explicit) },
            has_wall_times: true,
            state: ConsumerState { switches: Some(Box::new(switches)), ..ConsumerState::default() },
        };
        let state = [&[0xff; 9][..], &[1, 1, 1, 2, 0, 0], &[0; 6]].concat();
        let head_bytes = [&b"\x01of o.dat\x06\x01meta.inf\x01\x09"[..], &state, &[1]].concat();
        let next_head = |ended, is_given_up, next| {
            Change::Switch(SwitchChange::Head { scan: 8, ended, is_given_up, next, key: b"k"[..].into() })
        };
        let delivery = Delivery { consumer_seq: 1, stream_seq: 4, count: 2, at: Timestamp::from_nanos(3) };
        let changes: [(Change, &[u8]); 4] = [
            (next_head(0, false, 4), &[10, 8, 0, 0, 4, 1, b'k']),
            (Change::Delivered(delivery), &[1, 1, 4, 2, 6]),
            (Change::Switch(SwitchChange::Dying { seq: 4, reason: b"r"[..].into() }), &[11, 4, 1, b'r']),
            (next_head(4, true, 7), &[10, 8, 4, 1, 7, 1, b'k']),
        ];
        let (mut pinned, mut checksum) = (b"NRSQLOG1".to_vec(), [0; 8]);
        for body in [&*head_bytes].into_iter().chain(changes.iter().map(|(_, bytes)| *bytes)) {
            let len = u32::try_from(body.len()).expect("short").to_le_bytes();
            checksum = Hasher::named("S/C/log").checksum(&[&checksum, &len, body]);
            pinned.extend([&len[..], &checksum, body].concat());
        }

        let codec = LogCodec::new("S", "C", None);
        let (mut written, mut tail) = codec.begin(&head).expect("short");
        for (change, bytes) in &changes {
            let mut body = Vec::new();
            change.encode(&mut body);
            let (frame, end) = codec.frame(tail, &body).expect("short");
            written.extend(frame);
            tail = end;
            assert_eq!(Change::decode(&mut Cursor::new(bytes)).as_ref(), Ok(change));
        }
        assert_eq!(written, pinned);
        let replayed = codec.replay(&pinned).expect("its head is whole");
        assert_eq!((replayed.head, replayed.tail), (head, tail));
        assert!(replayed.state.ordered().is_some_and(|it| it.heads.keys().eq([&7]) && it.dying.is_empty()));
    }
}
