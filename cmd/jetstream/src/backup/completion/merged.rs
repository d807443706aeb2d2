//! [`Merged`]: the messages of a backup, followed by those that were read after it.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader};
use std::ops::ControlFlow;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clock::{Clock, Timestamp};
use cmd_base::error::CommandError;
use serde_json::Value;
use store::StoredMessage;
use store_backup::{BackupItem, BackupWriter, Contents, corrected_state, count_message, read_backup};
use store_format::SequenceSet;
use store_inspect::contents::Totals;

#[derive(Clone)]
pub(super) struct Merged {
    data: PathBuf,
    contents: Contents,
    /// The last sequence that counts in the data file.
    saved_seq: u64,
    /// The headers and payloads of the later messages.
    spool: Arc<File>,
    spool_len: u64,
    later: Arc<BTreeMap<u64, Spooled>>,
}

#[derive(Clone)]
struct Spooled {
    subject: Vec<u8>,
    timestamp: Timestamp,
    offset: u64,
    headers_len: usize,
    payload_len: usize,
}

impl Merged {
    /// It creates files beside `data`, which the caller removes.
    pub(super) fn new(data: &Path, contents: Contents) -> io::Result<Self> {
        let spool = Arc::new(File::create_new(data.with_extension("later"))?);
        let saved_seq = contents.listed.unwrap_or_default().last_seq;
        Ok(Self { data: data.to_owned(), contents, saved_seq, spool, spool_len: 0, later: Arc::default() })
    }

    /// Adds a message, unless it is known. They may come in any order.
    pub(super) fn add(&mut self, message: jetstream_api::StoredMessage) -> io::Result<()> {
        let jetstream_api::StoredMessage { subject, seq, headers, data, time } = message;
        if seq <= self.saved_seq || self.later.contains_key(&seq) {
            return Ok(());
        }
        let offset = self.spool_len;
        for part in [&headers, &data] {
            self.spool.write_all_at(part, self.spool_len)?;
            self.spool_len += part.len() as u64;
        }
        let subject = subject.into_bytes();
        let spooled = Spooled { subject, timestamp: time, offset, headers_len: headers.len(), payload_len: data.len() };
        Arc::make_mut(&mut self.later).insert(seq, spooled);
        Ok(())
    }

    /// Returns the number of later messages.
    pub(super) fn added(&self) -> u64 {
        self.later.len() as u64
    }

    pub(super) fn last_seq(&self) -> u64 {
        self.later.keys().next_back().copied().unwrap_or(self.saved_seq)
    }

    pub(super) fn is_later(&self, seq: u64) -> bool {
        seq > self.saved_seq
    }

    pub(super) fn later_subjects(&self) -> impl Iterator<Item = &[u8]> {
        self.later.values().map(|spooled| &spooled.subject[..])
    }

    /// Visits all messages in order.
    pub(super) fn for_each(&self, mut visit: impl FnMut(StoredMessage)) -> io::Result<()> {
        self.try_for_each(&mut |message| {
            visit(message);
            Ok(())
        })
    }

    pub(super) fn totals(&self, left_out: &SequenceSet) -> io::Result<Totals> {
        let mut totals = Totals::default();
        self.for_each(|message| {
            if !left_out.contains(message.seq) {
                count_message(&mut totals, &message);
            }
        })?;
        Ok(totals)
    }

    /// Replaces the data file, and returns its state. That lists `unread` more messages than it has, so that readers warn.
    pub(super) fn rewrite(&self, left_out: &SequenceSet, last_seq: u64, unread: u64) -> Result<Value, CommandError> {
        let mut totals = self.totals(left_out)?;
        totals.msgs += unread;
        let state = corrected_state(&self.contents.state, &totals, last_seq, self.contents.consumers.len());
        let path = self.data.with_extension("merged");
        let now = Clock::real().wall();
        let mut writer = BackupWriter::begin(File::create_new(&path)?, state.to_string().as_bytes(), now)
            .map_err(io::Error::other)?;
        for (name, consumer) in &self.contents.consumers {
            writer.put_consumer(name, consumer.to_string().as_bytes(), now).map_err(io::Error::other)?;
        }
        self.try_for_each(&mut |it| if left_out.contains(it.seq) { Ok(()) } else { writer.put_message(it) })?;
        writer.finish().map_err(io::Error::other)?.sync_all()?;
        std::fs::rename(path, &self.data)?;
        Ok(state)
    }

    fn try_for_each(&self, visit: &mut dyn FnMut(StoredMessage) -> store::Result<()>) -> io::Result<()> {
        let read = read_backup(BufReader::new(File::open(&self.data)?), &mut |item| {
            if let BackupItem::Message(message) = item
                && !self.is_later(message.seq)
            {
                visit(message)?;
            }
            Ok(ControlFlow::Continue(()))
        });
        read.map_err(io::Error::other)?;
        for (seq, spooled) in self.later.iter() {
            let mut headers = vec![0; spooled.headers_len + spooled.payload_len];
            self.spool.read_exact_at(&mut headers, spooled.offset)?;
            let payload = headers.split_off(spooled.headers_len);
            let Spooled { subject, timestamp, .. } = spooled.clone();
            visit(StoredMessage { seq: *seq, timestamp, subject, headers, payload }).map_err(io::Error::other)?;
        }
        Ok(())
    }
}
