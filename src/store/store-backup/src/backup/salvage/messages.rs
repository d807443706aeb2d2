//! The entries of a backup's newer form, with damage among them.

use std::io::{self, Read};
use std::ops::Range;

use clock::Timestamp;
use store::{Error, Result};
use store_format::FormatError;
use store_format::cursor::Cursor;
use store_format::record::is_possible_subject;

use super::BackupDamage;
use super::chunks::{Chunks, Plain};
use crate::backup::archive::{ArchiveEntry, MAGIC, zigzag};
use crate::backup::{ItemVisitor, STATE, item_of};

/// So many entries have to follow each other for a place to be taken for the beginning of one.
const CHAIN_LEN: usize = 3;
/// Longer entries are not believed, since nothing vouches for their lengths.
const ENTRY_LEN_MAX: usize = 80 << 20;

/// The numbers in front of an entry.
#[derive(Clone, Copy, Debug)]
struct Head {
    len: usize,
    name_len: usize,
    timestamp: i64,
    seq: u64,
    headers_len: usize,
    payload_len: usize,
}

/// What is at a place.
enum Found {
    Head(Head),
    /// More bytes are needed to decide.
    Short,
    Nothing,
}

impl Head {
    fn at(bytes: &[u8]) -> Found {
        match Self::read(bytes) {
            Ok(head) if head.entry_len() > ENTRY_LEN_MAX => Found::Nothing,
            Ok(head) if head.entry_len() > bytes.len() => Found::Short,
            Ok(head) => Found::Head(head),
            Err(FormatError::Truncated { .. }) => Found::Short,
            Err(_) => Found::Nothing,
        }
    }

    fn read(bytes: &[u8]) -> std::result::Result<Self, FormatError> {
        let mut cursor = Cursor::new(bytes);
        let mut number = || cursor.uvarint("a number");
        let name_len = number()?;
        let timestamp = zigzag(number()?);
        let seq = number()?;
        let headers_len = number()?;
        let payload_len = number()?;
        let len = bytes.len() - cursor.remaining();
        let [name_len, headers_len, payload_len] =
            [name_len, headers_len, payload_len].map(|len| usize::try_from(len).unwrap_or(usize::MAX));
        Ok(Self { len, name_len, timestamp, seq, headers_len, payload_len })
    }

    const fn entry_len(&self) -> usize {
        self.len.saturating_add(self.name_len).saturating_add(self.headers_len).saturating_add(self.payload_len)
    }

    const fn is_end(&self) -> bool {
        self.seq == 0 && self.timestamp == 0 && self.name_len == 0 && self.headers_len == 0 && self.payload_len == 0
    }

    fn entry(&self, bytes: &[u8]) -> ArchiveEntry {
        let mut from = self.len;
        let mut part = |len: usize| {
            let part = bytes.get(from..from + len).unwrap_or_default().to_vec();
            from += len;
            part
        };
        let name = part(self.name_len);
        let headers = part(self.headers_len);
        let payload = part(self.payload_len);
        ArchiveEntry { name, timestamp: Timestamp::from_nanos(self.timestamp), seq: self.seq, headers, payload }
    }
}

/// Whether a place behind the beginning of an archive, whose first bytes are damaged, looks like its entries.
pub(super) fn has_entries(bytes: &[u8]) -> bool {
    bytes.windows(STATE.len()).take(64).any(|name| name == STATE)
}

/// The content that was not handed over yet, with what is damaged in it.
struct Window<R> {
    chunks: Chunks<R>,
    bytes: Vec<u8>,
    used: usize,
    damaged: Vec<Range<usize>>,
    damaged_len: u64,
}

impl<R: Read> Window<R> {
    fn add(&mut self, plain: &Plain) {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(&plain.bytes);
        if !plain.is_whole {
            self.damaged.push(start..self.bytes.len());
            self.damaged_len += plain.bytes.len() as u64;
        }
    }

    /// Reads more; whether there was any.
    fn pull(&mut self) -> io::Result<bool> {
        // What was used goes once it is the greater part, so that little is moved.
        if self.used > self.bytes.len() / 2 {
            let used = std::mem::take(&mut self.used);
            self.bytes.drain(..used);
            self.damaged.retain(|range| range.end > used);
            for range in self.damaged.iter_mut() {
                *range = range.start.saturating_sub(used)..range.end - used;
            }
        }
        let next = self.chunks.next()?;
        if let Some(plain) = &next {
            self.add(plain);
        }
        Ok(next.is_some())
    }

    fn rest(&self, from: usize) -> &[u8] {
        self.bytes.get(self.used + from..).unwrap_or_default()
    }

    fn damage_in(&self, from: usize, len: usize) -> Option<Range<usize>> {
        let start = self.used + from;
        let end = self.used + from + len;
        self.damaged.iter().find(|range| range.start < end && start < range.end).cloned()
    }

    /// The entry at a place, unless damage or the end is in it.
    fn head_at(&mut self, from: usize) -> io::Result<Option<Head>> {
        loop {
            match Head::at(self.rest(from)) {
                Found::Head(head) => {
                    return Ok((self.damage_in(from, head.entry_len()).is_none()).then_some(head));
                }
                Found::Nothing => return Ok(None),
                Found::Short if self.damage_in(from, self.rest(from).len()).is_some() => return Ok(None),
                Found::Short if !self.pull()? => return Ok(None),
                Found::Short => {}
            }
        }
    }

    /// Goes on to the next place behind `last_seq` where entries follow each other; whether there is one.
    fn find_next(&mut self, last_seq: u64) -> io::Result<bool> {
        // An entry can't begin in damaged bytes, so the search begins behind the first ones.
        let rest_len = self.rest(0).len();
        let next = self.damage_in(0, rest_len.max(1)).map_or(self.used + 1, |range| range.end.max(self.used + 1));
        self.used = next.min(self.bytes.len());
        loop {
            if self.rest(0).is_empty() && !self.pull()? {
                return Ok(false);
            }
            if self.is_chain(last_seq)? {
                return Ok(true);
            }
            let is_damaged = self.damage_in(0, 1);
            self.used = is_damaged.map_or(self.used + 1, |range| range.end);
        }
    }

    fn is_chain(&mut self, last_seq: u64) -> io::Result<bool> {
        let mut from = 0;
        let mut before = last_seq;
        for found in 0..CHAIN_LEN {
            let Some(head) = self.head_at(from)? else { return Ok(false) };
            if head.is_end() {
                // Nothing follows the end; zeros alone may be anything.
                let is_last = self.rest(from + head.len).is_empty() && !self.pull()?;
                return Ok(is_last);
            }
            let name = self.rest(from + head.len).get(..head.name_len).unwrap_or_default();
            if head.seq <= before || head.timestamp <= 0 || name.is_empty() || !is_possible_subject(name) {
                return Ok(false);
            }
            from += head.entry_len();
            before = head.seq;
            if found + 1 == CHAIN_LEN {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

pub(super) fn read(chunks: Chunks<impl Read>, first: Plain, visit: &mut ItemVisitor<'_>) -> Result<BackupDamage> {
    let mut window = Window { chunks, bytes: Vec::new(), used: 0, damaged: Vec::new(), damaged_len: 0 };
    window.add(&first);
    window.used = MAGIC.len();
    let mut damage = BackupDamage::default();
    let mut last_seq = 0;
    let mut is_behind_damage = false;
    // The state comes first. Even if it may be damaged, it says best what should be there.
    let state =
        |found: Found, bytes: &[u8]| if let Found::Head(head) = found { head.entry(bytes).payload } else { Vec::new() };
    let told_last = last_seq_of(&state(Head::at(window.rest(0)), window.rest(0)));
    loop {
        let Some(head) = window.head_at(0).map_err(Error::Backup)?.filter(|head| head.seq > last_seq || head.seq == 0)
        else {
            is_behind_damage = true;
            if window.find_next(last_seq).map_err(Error::Backup)? {
                continue;
            }
            damage.is_cut = true;
            break;
        };
        if head.is_end() {
            break;
        }
        let entry = head.entry(window.rest(0));
        window.used += head.entry_len();
        if entry.seq > 0 {
            if std::mem::take(&mut is_behind_damage) && entry.seq > last_seq + 1 {
                damage.seqs.insert_range(last_seq + 1, entry.seq - 1);
            }
            last_seq = entry.seq;
        }
        if let Ok(item) = item_of(entry)
            && visit(item)?.is_break()
        {
            return Ok(damage);
        }
    }
    if is_behind_damage && told_last > last_seq {
        damage.seqs.insert_range(last_seq + 1, told_last);
    }
    damage.bytes = window.damaged_len;
    Ok(damage)
}

/// The last sequence in the stream's state.
fn last_seq_of(state: &[u8]) -> u64 {
    let state: Option<serde_json::Value> = serde_json::from_slice(state).ok();
    state.and_then(|state| state.get("last_seq")?.as_u64()).unwrap_or(0)
}
