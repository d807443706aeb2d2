//! Key-value buckets: values by key, with their history.
//!
//! What is written here is what the official clients write, down to headers and subjects.
//!
//! Source: ADR-8, JetStream based key-value stores; ADR-43, per-message TTL.

use std::time::{Duration, Instant};

use bytes::Bytes;
use clock::Timestamp;
use jetstream_api::headers::{EXPECTED_LAST_SUBJECT_SEQUENCE, MARKER_REASON, ROLLUP, TTL};
use jetstream_api::key_value::{BucketName, OPERATION_HEADER, Operation, STREAM_PREFIX, is_valid_key};
use jetstream_api::request::{MsgGetRequest, PurgeRequest};
use jetstream_api::{ErrorCode, StreamInfo};

use crate::error::Error;
use crate::headers::HeaderMap;
use crate::jetstream::JetStream;
use crate::ordered_publisher::{OrderedPublisher, Outgoing};
use crate::reading::{ReadMessage, ReadMethod, ReadOptions, ReadStart, Scan, same_stream};

/// A bucket.
pub struct KeyValue {
    jetstream: JetStream,
    name: BucketName,
    info: StreamInfo,
    /// What the subjects of reading begin with, as `$KV.bucket.`.
    prefix: String,
    /// What the subjects of writing begin with; differs for a copy of a bucket in another domain.
    write_prefix: String,
}

/// A value of a key, or that it has none any more.
#[derive(Clone, Debug)]
pub struct KeyValueEntry {
    pub key: String,
    /// The value; empty for deletions.
    pub value: Bytes,
    /// Its sequence in the stream.
    pub revision: u64,
    pub created: Timestamp,
    /// How many entries came after it when it was read.
    pub delta: u64,
    /// What it says of the key.
    pub operation: Operation,
    /// How long it lives, as it was said when it was written.
    pub ttl: Option<String>,
}

/// Which entries of a bucket to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyValueScope {
    /// The last entry of each key.
    Last,
    /// All that is kept.
    History,
    /// Only what comes from now on.
    New,
    /// From this revision on.
    Revision(u64),
}

/// Entries of a bucket as they come.
pub struct KeyValueWatch {
    reader: Scan,
    prefix: String,
}

impl KeyValue {
    /// Opens a bucket.
    ///
    /// # Errors
    /// [`Error::Name`], [`Error::BucketUnknown`], and as of [`JetStream::stream`].
    pub async fn open(jetstream: &JetStream, bucket: &str) -> Result<Self, Error> {
        let name = bucket_name(bucket)?;
        let info = match jetstream.stream(&name.stream()).await {
            Ok(info) => info,
            Err(Error::Api { error }) if error.is(ErrorCode::StreamNotFound) => {
                return Err(Error::BucketUnknown { bucket: bucket.to_owned() });
            }
            Err(error) => return Err(error),
        };
        Ok(Self::of(jetstream, name, info))
    }

    /// The bucket that a stream is.
    pub fn of(jetstream: &JetStream, name: BucketName, info: StreamInfo) -> Self {
        let mut prefix = name.subject("");
        let mut write_prefix = jetstream.bucket_subject(&prefix);
        if let Some(mirror) = &info.config.mirror {
            let origin = mirror.name.strip_prefix(STREAM_PREFIX).unwrap_or(&mirror.name);
            prefix = format!("$KV.{origin}.");
            write_prefix = match mirror.external.as_ref().filter(|external| !external.api.is_empty()) {
                Some(external) => format!("{}.{prefix}", external.api),
                None => jetstream.bucket_subject(&prefix),
            };
        }
        Self { jetstream: jetstream.clone(), name, info, prefix, write_prefix }
    }

    /// The stream that holds it, as it was when the bucket was opened.
    pub fn info(&self) -> &StreamInfo {
        &self.info
    }

    pub fn name(&self) -> &str {
        self.name.as_str()
    }

    /// The last entry of a key, or the one of a revision; `None` if there is none. Deletions are entries.
    ///
    /// # Errors
    /// [`Error::Key`], and as of [`JetStream::stream`].
    pub async fn entry(&self, key: &str, revision: Option<u64>) -> Result<Option<KeyValueEntry>, Error> {
        let subject = format!("{}{}", self.prefix, existing_key(key)?);
        let request = match revision {
            Some(seq) => MsgGetRequest { seq, ..MsgGetRequest::default() },
            None => MsgGetRequest { last_by_subj: subject.clone(), ..MsgGetRequest::default() },
        };
        let found = self.jetstream.read_one(&self.info.config, &request).await?;
        Ok(found.filter(|message| message.subject == subject).and_then(|message| entry_of(&self.prefix, message)))
    }

    /// Stores a value; answers with its revision.
    ///
    /// # Errors
    /// [`Error::Key`], and as of [`JetStream::publish`].
    pub async fn put(&self, key: &str, value: Bytes) -> Result<u64, Error> {
        self.write(new_key(key)?, None, value).await
    }

    /// Stores a value for a key that has none.
    ///
    /// A deleted key has a last revision, which the new value must name. If others delete the key again meanwhile, this starts
    /// again until the timeout of a request has passed.
    ///
    /// # Errors
    /// [`Error::KeyExists`], [`Error::Key`], [`Error::Setting`] if the server would raise the TTL, and as of [`JetStream::publish`].
    pub async fn create(&self, key: &str, value: Bytes, ttl: Option<Duration>) -> Result<u64, Error> {
        if let Some(ttl) = ttl {
            self.check_not_raised(ttl)?;
        }
        self.write_new(new_key(key)?, operation_headers(Operation::Put, ttl), value).await
    }

    /// Stores a value that expires, with `revision` only after that one. It erases the history of the key, because the
    /// previous value would otherwise become the last one again.
    ///
    /// # Errors
    /// [`Error::Setting`] if the bucket would not keep to this TTL, and as of [`KeyValue::update`].
    pub async fn renew(&self, key: &str, value: Bytes, revision: Option<u64>, ttl: Duration) -> Result<u64, Error> {
        let config = &self.info.config;
        if config.mirror.is_some() {
            return Err(Error::setting("ttl", "this bucket is a mirror; write to its origin, whose settings apply"));
        }
        // Servers before 2.11 would store the value forever.
        if !config.allow_msg_ttl {
            return Err(Error::setting("ttl", "the bucket does not allow TTLs; edit it with --marker-ttl"));
        }
        self.check_not_raised(ttl)?;
        let mut headers = operation_headers(Operation::Put, Some(ttl));
        if self.keeps_history() {
            headers.insert(ROLLUP, "sub");
        }
        match revision {
            Some(revision) => self.write_behind(existing_key(key)?, revision, headers, value).await,
            None => self.write(new_key(key)?, Some(headers), value).await,
        }
    }

    /// Whether a key can have more than one revision.
    pub fn keeps_history(&self) -> bool {
        self.info.config.max_msgs_per_subject != 1
    }

    /// Whether servers raise this TTL to that of the markers, which they do without an error.
    pub fn raises(&self, ttl: Duration) -> bool {
        self.keeps_history() && ttl.as_secs() < self.marker_ttl().as_secs()
    }

    fn marker_ttl(&self) -> Duration {
        self.info.config.subject_delete_marker_ttl.to_duration()
    }

    fn check_not_raised(&self, ttl: Duration) -> Result<(), Error> {
        if !self.raises(ttl) {
            return Ok(());
        }
        let least = clock::plain_duration(self.marker_ttl());
        let reason = format!(
            "the server would raise it to {least}, the marker TTL of this bucket with a history; use at least that"
        );
        Err(Error::setting("ttl", reason))
    }

    async fn write_new(&self, key: &str, headers: HeaderMap, value: Bytes) -> Result<u64, Error> {
        let end = Instant::now() + self.jetstream.connection().timeout();
        let mut last = 0;
        loop {
            match self.write_behind(key, last, headers.clone(), value.clone()).await {
                Err(Error::WrongRevision { .. }) if Instant::now() < end => {}
                written => return written,
            }
            last = match self.entry(key, None).await? {
                Some(entry) if entry.operation == Operation::Put => {
                    return Err(Error::KeyExists { key: key.to_owned(), revision: entry.revision });
                }
                Some(entry) => entry.revision,
                None => 0,
            };
        }
    }

    /// Stores a value if the last entry of the key has this revision.
    ///
    /// # Errors
    /// [`Error::WrongRevision`], [`Error::Key`], and as of [`JetStream::publish`].
    pub async fn update(&self, key: &str, value: Bytes, revision: u64) -> Result<u64, Error> {
        self.write_behind(existing_key(key)?, revision, HeaderMap::new(), value).await
    }

    /// Says that a key has no value any more; its history stays.
    ///
    /// # Errors
    /// [`Error::Key`], and as of [`JetStream::publish`].
    pub async fn delete(&self, key: &str) -> Result<u64, Error> {
        self.write(existing_key(key)?, Some(operation_headers(Operation::Delete, None)), Bytes::new()).await
    }

    /// Whether a key could be deleted.
    ///
    /// # Errors
    /// [`Error::Key`], and [`Error::Api`] with what the server would say.
    pub fn check_delete(&self, key: &str) -> Result<(), Error> {
        existing_key(key)?;
        if self.info.config.sealed { Err(Error::Api { error: ErrorCode::StreamSealed.error() }) } else { Ok(()) }
    }

    /// Says that a key has no value any more, and takes its history away; the marker lives as long as `ttl`.
    ///
    /// # Errors
    /// [`Error::Key`], and as of [`JetStream::publish`].
    pub async fn purge(&self, key: &str, ttl: Option<Duration>) -> Result<u64, Error> {
        self.write(existing_key(key)?, Some(operation_headers(Operation::Purge, ttl)), Bytes::new()).await
    }

    /// Removes the entries of a key before a revision, and returns their number. Values that were stored since then stay.
    ///
    /// # Errors
    /// [`Error::Key`], and as of [`JetStream::purge_stream`].
    pub async fn remove_before(&self, key: &str, revision: u64) -> Result<u64, Error> {
        // To a server, 0 is no bound. nats-server 2.10 also ignores 1 in memory.
        if revision <= 1 {
            return Ok(0);
        }
        let filter = format!("{}{}", self.prefix, existing_key(key)?);
        self.jetstream.purge_stream(&self.info.config.name, &PurgeRequest { filter, seq: revision, keep: 0 }).await
    }

    /// Returns a publisher for the results of [`KeyValue::entry_message`].
    ///
    /// # Errors
    /// As of [`OrderedPublisher::open`].
    pub async fn ordered_publisher<T: Clone>(&self) -> Result<OrderedPublisher<T>, Error> {
        let mut jetstream = self.jetstream.clone();
        // The subjects name the domain themselves, and those of a mirror name another one.
        jetstream.domain.clear();
        Ok(OrderedPublisher::open(&jetstream).await?.expecting_conflicts())
    }

    /// Returns the message that stores an entry as it was in another bucket. With `revision`, the key must have that last entry.
    ///
    /// # Errors
    /// [`Error::Key`], or [`Error::Setting`] for the TTL.
    pub fn entry_message(&self, entry: &KeyValueEntry, revision: Option<u64>) -> Result<Outgoing, Error> {
        let subject = format!("{}{}", self.write_prefix, existing_key(&entry.key)?);
        let mut headers = entry_headers(entry)?;
        if let Some(revision) = revision {
            headers.insert(EXPECTED_LAST_SUBJECT_SEQUENCE, revision.to_string());
        }
        Ok(Outgoing { subject, headers: (!headers.is_empty()).then_some(headers), payload: entry_value(entry) })
    }

    /// Stores an entry as it was in another bucket, if the key still has `revision`, or without one if it has no value. Returns `None` otherwise.
    pub async fn store_if(&self, entry: &KeyValueEntry, revision: Option<u64>) -> Result<Option<u64>, Error> {
        let key = existing_key(&entry.key)?;
        let headers = entry_headers(entry)?;
        let written = match revision {
            Some(revision) => self.write_behind(key, revision, headers, entry_value(entry)).await,
            None => self.write_new(key, headers, entry_value(entry)).await,
        };
        match written {
            Err(Error::WrongRevision { .. } | Error::KeyExists { .. }) => Ok(None),
            written => written.map(Some),
        }
    }

    /// Follows the entries of some keys, which may hold wildcards; none are all.
    pub async fn watch(
        &self,
        filters: &[String],
        scope: KeyValueScope,
        is_headers_only: bool,
    ) -> Result<KeyValueWatch, Error> {
        let start = match scope {
            KeyValueScope::Last => ReadStart::LastPerSubject,
            KeyValueScope::History => ReadStart::First,
            KeyValueScope::New => ReadStart::New,
            KeyValueScope::Revision(revision) => ReadStart::Sequence(revision),
        };
        let mut subjects: Vec<String> = filters.iter().map(|filter| format!("{}{filter}", self.prefix)).collect();
        if subjects.is_empty() {
            subjects.push(format!("{}>", self.prefix));
        }
        let options = ReadOptions { filters: subjects, start, is_headers_only };
        let info = same_stream(&self.jetstream, &self.info).await?;
        let reader = Scan::open(&self.jetstream, info, ReadMethod::Consumer, options).await?;
        Ok(KeyValueWatch { reader, prefix: self.prefix.clone() })
    }

    /// The entries that are there now, in the order in which they were stored. [`KeyValueScope::Last`] has each key once.
    pub async fn entries(
        &self,
        filters: &[String],
        scope: KeyValueScope,
        is_headers_only: bool,
    ) -> Result<Vec<KeyValueEntry>, Error> {
        let mut watch = self.watch(filters, scope, is_headers_only).await?;
        let mut entries = Vec::new();
        while let Some(entry) = watch.next_present().await? {
            entries.push(entry);
        }
        watch.close().await;
        Ok(entries)
    }

    async fn write_behind(&self, key: &str, revision: u64, mut headers: HeaderMap, value: Bytes) -> Result<u64, Error> {
        headers.insert(EXPECTED_LAST_SUBJECT_SEQUENCE, revision.to_string());
        let written = self.write(key, Some(headers), value).await;
        let is_conflict = written.as_ref().is_err_and(Error::is_conflict);
        match written {
            Err(Error::Api { error }) if is_conflict => {
                Err(Error::WrongRevision { key: key.to_owned(), expected: revision, error })
            }
            written => written,
        }
    }

    async fn write(&self, key: &str, headers: Option<HeaderMap>, value: Bytes) -> Result<u64, Error> {
        let subject = format!("{}{}", self.write_prefix, key);
        Ok(self.jetstream.publish_addressed(&subject, headers, value).await?.seq)
    }
}

impl KeyValueWatch {
    /// How many entries there were when it began.
    pub fn waiting_at_start(&self) -> u64 {
        self.reader.waiting_at_start().unwrap_or(0)
    }

    /// Waits for the next entry.
    pub async fn next(&mut self) -> Result<KeyValueEntry, Error> {
        loop {
            let message = self.reader.follow().await?;
            if let Some(entry) = entry_of(&self.prefix, message) {
                return Ok(entry);
            }
        }
    }

    /// Returns the next entry, or `None` at the end of a [`Scan`].
    pub async fn next_present(&mut self) -> Result<Option<KeyValueEntry>, Error> {
        while let Some(message) = self.reader.next().await? {
            if let Some(entry) = entry_of(&self.prefix, message) {
                return Ok(Some(entry));
            }
        }
        Ok(None)
    }

    /// Ends it; the server forgets it at once.
    pub async fn close(self) {
        self.reader.close().await;
    }
}

/// Checks the name of a bucket.
///
/// # Errors
/// [`Error::Name`].
pub fn bucket_name(name: &str) -> Result<BucketName, Error> {
    BucketName::new(name).map_err(|source| Error::Name { source })
}

/// Checks a key that gets its first value.
fn new_key(key: &str) -> Result<&str, Error> {
    if is_valid_key(key) { Ok(key) } else { Err(Error::Key { key: key.to_owned() }) }
}

/// Checks a key that may exist already. Other clients, and older ones, write keys that `new_key` rejects; they can be read,
/// copied and removed as long as they are part of a subject.
///
/// # Errors
/// [`Error::Key`] when it is not part of a subject.
pub fn existing_key(key: &str) -> Result<&str, Error> {
    let is_literal = subject::subject::is_valid_literal_subject(key);
    if is_literal && !key.contains(char::is_whitespace) { Ok(key) } else { Err(Error::Key { key: key.to_owned() }) }
}

fn operation_headers(operation: Operation, ttl: Option<Duration>) -> HeaderMap {
    let mut headers = HeaderMap::new();
    if let Some(value) = operation.header() {
        headers.insert(OPERATION_HEADER, value);
    }
    if operation == Operation::Purge {
        headers.insert(ROLLUP, "sub");
    }
    if let Some(ttl) = ttl {
        headers.insert(TTL, clock::format_duration(ttl));
    }
    headers
}

fn entry_headers(entry: &KeyValueEntry) -> Result<HeaderMap, Error> {
    let mut headers = operation_headers(entry.operation, None);
    if let Some(ttl) = entry.ttl.as_ref().filter(|_| entry.operation == Operation::Put) {
        if !HeaderMap::is_value(ttl) {
            return Err(Error::setting("ttl", "it contains a line break"));
        }
        headers.insert(TTL, ttl);
    }
    Ok(headers)
}

fn entry_value(entry: &KeyValueEntry) -> Bytes {
    if entry.operation == Operation::Put { entry.value.clone() } else { Bytes::new() }
}

fn entry_of(prefix: &str, message: ReadMessage) -> Option<KeyValueEntry> {
    let key = message.subject.strip_prefix(prefix).filter(|key| !key.is_empty())?.to_owned();
    let operation =
        Operation::from_headers(message.header(OPERATION_HEADER).as_deref(), message.header(MARKER_REASON).as_deref());
    Some(KeyValueEntry {
        key,
        revision: message.seq,
        created: message.time,
        delta: message.pending,
        operation,
        ttl: message.header(TTL).map(String::from),
        value: message.data,
    })
}
