//! [`LostRecord`]: the messages that a stream has given up as lost.
//!
//! `index.db` has the format of nats-server, in which a lost message looks like a deleted one. So our own file `lost` lists them.
//! The tools name them from there, and `store repair` revives them if an operator has put their block back.
//!
//! A message must not come back if the stream would have removed it since. The record therefore notes where the stream stood, drops
//! the messages that its beginning has passed, and marks those as doubtful that something else may have removed.
//!
//! The file has two lines: the record as JSON, and the checksum of that line under the stream's name. Replicas have none: their
//! snapshots list their losses.

use serde::{Deserialize, Serialize};
use store_format::FormatError;
use store_format::checksum::Hasher;
use store_format::meta;

use crate::FileError;
use crate::contents::Totals;
use crate::files::StreamFiles;
use crate::paths::LOST;
use crate::runs::Runs;

const FILE_LEN_MAX: u64 = 64 << 20;

/// The lost messages of a stream, as of the last change of the record.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostRecord {
    pub sequences: Runs,
    /// Those of them that may have been deleted, before or after their loss.
    pub doubtful: Runs,
    /// The last sequence of the stream when the oldest of them was recorded.
    pub lost_at_seq: u64,
    first_seq: u64,
    last_seq: u64,
    /// Nanoseconds since 1970.
    last_time: i64,
    messages: u64,
}

impl LostRecord {
    /// Reads the record; `None` if the stream has none.
    ///
    /// # Errors
    /// The file is damaged or cannot be read. It is unknown then what the stream has lost, and the file must not be replaced.
    pub fn read(files: StreamFiles<'_>) -> Result<Option<Self>, FileError> {
        let Some(path) = files.own_place().map(|place| place.join(LOST)) else { return Ok(None) };
        let file = match files.disk.read(&path, FILE_LEN_MAX) {
            Err(error) if error.is_not_found() => return Ok(None),
            read => read?,
        };
        let damaged = |source| FileError::Format { file: path.display().to_string(), source };
        Self::decode(&file, files.name).map(Some).map_err(damaged)
    }

    pub fn decode(file: &[u8], stream: &str) -> Result<Self, FormatError> {
        let lines = str::from_utf8(file).ok().and_then(|text| text.trim_end().split_once('\n'));
        let intact = lines.filter(|(json, sum)| meta::sum_text(&Hasher::named(stream), json.as_bytes()) == *sum);
        let (json, _) = intact.ok_or(FormatError::Checksum)?;
        serde_json::from_str(json).map_err(|_| FormatError::Inconsistent { what: "it is not a list of lost messages" })
    }

    /// Returns the content of the file.
    pub fn encode(&self, stream: &str) -> String {
        let json = serde_json::to_string(self).expect("it has only numbers");
        format!("{json}\n{}\n", meta::sum_text(&Hasher::named(stream), json.as_bytes()))
    }

    /// Adds messages that a stream has just lost. [`LostRecord::advance_to`] is due next.
    pub fn add(&mut self, sequences: &Runs, doubtful: &Runs, now: &Totals) {
        if self.sequences.is_empty() {
            *self = Self { lost_at_seq: now.last_seq, ..Self::default() };
            self.stand_at(now);
        }
        self.sequences = self.sequences.union(sequences);
        self.doubtful = self.doubtful.union(doubtful);
    }

    /// Forgets messages that are back, or that a purge removes.
    pub fn remove(&mut self, sequences: &Runs) {
        self.sequences = self.sequences.except(sequences);
        self.doubtful = self.doubtful.except(sequences);
    }

    /// Notes a deletion that may have covered any of the messages.
    pub fn doubt_all(&mut self) {
        self.doubtful = self.sequences.clone();
    }

    /// Applies what has happened to the stream since the record was written. Due before [`LostRecord::advance_to`] on a record that
    /// was read from a store which other programs may have used.
    pub fn check(&mut self, now: &Totals, is_index_ours: bool) {
        // A stream of the same name that was created later, or an older copy of this one.
        let is_younger = |seq: u64, nanos: i64| seq <= self.last_seq && nanos > self.last_time;
        let has_other_first = now.msgs > 0 && is_younger(now.first_seq, now.first_time.nanos());
        if now.last_seq < self.last_seq || (has_other_first && self.last_time > 0) {
            *self = Self::default();
        }
        // nats-server does not note its purges here.
        if !is_index_ours && (now.last_seq, now.msgs) != (self.last_seq, self.messages) {
            self.doubt_all();
        }
    }

    /// Drops the messages that limits or a purge would have removed: those before a message that has left the stream's beginning.
    pub fn advance_to(&mut self, now: &Totals) {
        let departed = Runs::of(self.first_seq.max(1), now.first_seq.saturating_sub(1)).except(&self.sequences);
        if let Some(seq) = departed.last() {
            self.remove(&Runs::of(0, seq));
        }
        self.stand_at(now);
    }

    fn stand_at(&mut self, now: &Totals) {
        self.first_seq = now.first_seq;
        self.last_seq = now.last_seq;
        self.last_time = now.last_time.nanos();
        self.messages = now.msgs;
    }
}

#[cfg(test)]
mod tests {
    use clock::Timestamp;

    use super::*;

    fn stream(first_seq: u64, last_seq: u64, msgs: u64) -> Totals {
        let time = |seq: u64| Timestamp::from_nanos(seq.cast_signed());
        Totals { msgs, bytes: 0, first_seq, first_time: time(first_seq), last_seq, last_time: time(last_seq) }
    }

    fn record() -> LostRecord {
        let mut record = LostRecord::default();
        record.add(&Runs::of(1, 2).union(&Runs::of(5, 6)), &Runs::default(), &stream(3, 9, 5));
        record
    }

    #[test]
    fn a_damaged_file_or_that_of_another_stream_is_an_error() {
        let file = record().encode("S");
        let json = r#"{"sequences":[[1,2],[5,6]],"doubtful":[],"lost_at_seq":9,"first_seq":3,"last_seq":9,"last_time":9,"messages":5}"#;
        assert_eq!(file.lines().next(), Some(json));
        assert_eq!(LostRecord::decode(file.as_bytes(), "S"), Ok(record()));
        assert_eq!(LostRecord::decode(file.as_bytes(), "T"), Err(FormatError::Checksum));
        assert_eq!(LostRecord::decode(file.replace("[5,6]", "[4,6]").as_bytes(), "S"), Err(FormatError::Checksum));
    }

    #[test]
    fn it_follows_the_stream() {
        let after = |now: Totals, is_index_ours| {
            let mut record = record();
            record.check(&now, is_index_ours);
            record.advance_to(&now);
            (record.sequences.to_vec(), record.doubtful.count())
        };
        assert_eq!(after(stream(3, 20, 16), true), (vec![(1, 2), (5, 6)], 0));
        assert_eq!(after(stream(7, 20, 14), true), (vec![(5, 6)], 0), "a limit has removed 3 and 4");
        assert_eq!(after(stream(8, 20, 13), true), (vec![], 0));
        assert_eq!(after(stream(3, 9, 4), false), (vec![(1, 2), (5, 6)], 4), "another server has deleted something");
        let created_again = Totals { first_time: Timestamp::from_nanos(100), ..stream(1, 20, 20) };
        assert_eq!(after(created_again, false), (vec![], 0));
    }
}
