//! [`LeftoverFiles`]: reads a stream that does not run, without changing a byte. All functions wait for the disk.

use std::ops::ControlFlow;
use std::sync::Arc;

use jetstream_api::leftovers::{Leftover, LeftoverKind, LeftoverState, MessageStamp};
use jetstream_meta::StoredStream;
use store::StoreDirectory;
use store_scan::InspectError;
use store_scan::contents::{StreamContents, Totals};
use store_scan::key_ring::KeyRing;
use store_scan::layout::{StoreRoot, StreamEntry};
use store_scan::messages::{Selection, for_each};
use store_scan::stream::StreamReader;

/// Where such a stream is.
#[derive(Clone, Debug)]
pub(crate) struct LeftoverFiles {
    /// The store directory in which it has its usual place.
    pub(crate) directory: StoreDirectory,
    pub(crate) account: String,
    pub(crate) name: String,
    pub(crate) kind: LeftoverKind,
}

/// Its messages.
#[derive(Debug)]
pub(crate) struct Messages {
    reader: StreamReader,
    contents: StreamContents,
}

impl LeftoverFiles {
    fn root(&self) -> StoreRoot {
        StoreRoot::new(Arc::clone(self.directory.disk()), self.directory.paths().clone())
    }

    /// Returns the directory, relative to the server's `store`.
    pub(crate) fn dir(&self, store: &StoreDirectory) -> String {
        let dir = self.root().stream_dir(&self.account, &self.name);
        dir.strip_prefix(store.root()).unwrap_or(&dir).to_string_lossy().into_owned()
    }

    /// Whether the stream has metadata, and no key.
    pub(super) fn is_plain(&self) -> disk::Result<bool> {
        let dir = self.root().stream_dir(&self.account, &self.name);
        let disk = self.directory.disk();
        Ok(disk.exists(&dir.join("meta.inf"))? && !disk.exists(&dir.join("meta.key"))?)
    }

    /// Reads the index, or all blocks if that is outdated.
    pub(crate) fn messages(&self) -> Result<Messages, InspectError> {
        let entry = StreamEntry { account: self.account.clone(), name: self.name.clone(), consumers: Vec::new() };
        let keys = self.directory.stream_location(&self.account, &self.name).keys;
        let keys: KeyRing = keys.into_iter().flat_map(|keys| [keys.current].into_iter().chain(keys.previous)).collect();
        let reader = StreamReader::open(&self.root(), &entry, &keys)?;
        Ok(Messages { contents: StreamContents::load(&reader)?, reader })
    }

    /// Describes what can be read, without the server.
    pub(crate) fn describe(&self, store: &StoreDirectory) -> Leftover {
        let root = self.root();
        let Self { directory, account, name, kind } = self;
        let stored = StoredStream::read(directory, account, name).ok().flatten();
        let is_supported = stored.as_ref().is_some_and(|stored| stored.unsupported.is_none());
        let (config, created) = stored.and_then(|stored| stored.meta.ok()).unzip();
        let files = root.files_below(&root.stream_dir(account, name)).unwrap_or_default();
        let state = self.messages().ok().map(|messages| {
            let Totals { msgs, bytes, last_seq, .. } = messages.contents.totals;
            LeftoverState { messages: msgs, bytes, last_seq }
        });
        Leftover {
            account: account.clone(),
            stream: name.clone(),
            kind: *kind,
            dir: self.dir(store),
            created,
            disk_bytes: files.iter().map(|(_, len)| len).sum(),
            consumers: directory.consumers(account, name).map_or(0, |found| found.len() as u64),
            state,
            config: config.filter(|_| is_supported),
            ..Leftover::default()
        }
    }
}

impl Messages {
    /// Passes the messages from a sequence on to `visit`, while that returns true.
    pub(crate) fn visit(
        &self,
        first_seq: u64,
        mut visit: impl FnMut(MessageStamp) -> bool,
    ) -> Result<(), InspectError> {
        for_each(&self.reader, &self.contents, &Selection { first_seq, ..Selection::default() }, |found| {
            let record = found.record;
            let bytes = (record.subject.len() + record.headers.len() + record.payload.len()) as u64;
            let continues = visit(MessageStamp { seq: record.seq, time: record.timestamp.nanos(), bytes });
            Ok(if continues { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
        })
    }
}

/// Returns the stamp of a message in a stream that runs.
pub(crate) fn stamp_of(message: &store::StoredMessage) -> MessageStamp {
    let bytes = (message.subject.len() + message.headers.len() + message.payload.len()) as u64;
    MessageStamp { seq: message.seq, time: message.timestamp.nanos(), bytes }
}
