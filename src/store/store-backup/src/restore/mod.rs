//! [`Restore`]: a backup becomes a stream of a store directory.
//!
//! The stream is made aside, read back, and then moved to its place in one step: a restore that fails or is cut leaves
//! nothing that any server takes for a stream.

use std::ops::ControlFlow;

use clock::Timestamp;
use jetstream_api::{read_stored_stream, short_hash};
use serde_json::{Value, json};
use store::{
    AckPolicy, ConsumerStore, ConsumerStoreConfig, FileConsumerStore, FileStore, Filter, Limits, NewMessage,
    ReplicaStore, Result, StoreConfig, StoreDirectory, StoreLocation, StoredMessage, StreamStore,
};
use store_format::checksum::{Checksum, Hasher};

use crate::backup::{BackupItem, Items, invalid};
use crate::contents::Contents;
use crate::reader::Backup;
use crate::restored_consumer::RestoredConsumer;
use crate::sourcing::Sourcing;

/// After as many bytes what was restored is synced.
const SYNC_AFTER: u64 = 8 << 20;

/// What a backup shall become.
#[derive(Clone, Debug)]
pub struct Restore<'a> {
    pub directory: &'a StoreDirectory,
    pub account: &'a str,
    /// The JSON of the stream's `meta.inf`.
    pub meta: &'a [u8],
    /// The stream's configuration with its name. Its limits are enforced when the stream is opened.
    pub config: StoreConfig,
    /// The present time, when the consumers count as made.
    pub now: Timestamp,
}

/// A restored stream that is not in its place yet. Its files are removed unless it gets there.
#[derive(Debug)]
pub struct Prepared {
    directory: StoreDirectory,
    staged: StoreDirectory,
    account: String,
    stream: String,
    is_placed: bool,
    digest: Digest,
    consumers: Vec<String>,
}

impl Prepared {
    /// Moves the stream to its place in one step. Durable on return.
    ///
    /// # Errors
    /// [`store::Error::AlreadyThere`]; the disk fails. Then there is no such stream.
    pub fn place(mut self) -> Result<Restored> {
        let location = self.directory.take_staged(&self.staged, &self.account, &self.stream)?;
        self.is_placed = true;
        let consumers = std::mem::take(&mut self.consumers);
        Ok(Restored { location, msgs: self.digest.msgs, last_seq: self.digest.last_seq, consumers })
    }
}

impl Drop for Prepared {
    fn drop(&mut self) {
        if !self.is_placed {
            // The next sweep removes what cannot be removed now; the caller gets the failure before it.
            let _ = self.directory.discard(&self.staged);
        }
    }
}

/// What was restored.
#[derive(Clone, Debug)]
pub struct Restored {
    pub location: StoreLocation,
    pub msgs: u64,
    /// The last sequence that it has used.
    pub last_seq: u64,
    /// Its consumers, sorted.
    pub consumers: Vec<String>,
}

/// What went in, to be compared with what is read back.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Digest {
    msgs: u64,
    last_seq: u64,
    chain: Checksum,
}

impl Digest {
    fn add(&mut self, hasher: &Hasher, seq: u64, timestamp: Timestamp, parts: [&[u8]; 3]) {
        let [subject, headers, payload] = parts;
        let seq_bytes = seq.to_le_bytes();
        let time_bytes = timestamp.nanos().to_le_bytes();
        let lens = [subject.len(), headers.len()].map(|len| (len as u64).to_le_bytes()).concat();
        self.chain = hasher.checksum(&[&self.chain, &seq_bytes, &time_bytes, &lens, subject, headers, payload]);
        self.msgs += 1;
        self.last_seq = seq;
    }
}

impl Restore<'_> {
    /// Fills a store of messages that is not on disk, and gives the consumers with their states as they are in the backup.
    ///
    /// # Errors
    /// As [`Restore::run`]; the store is of no use then.
    pub fn fill_memory(&self, store: &mut dyn ReplicaStore, items: &mut Items<'_>) -> Result<Vec<RestoredConsumer>> {
        Ok(self.write_messages(store, items)?.1)
    }

    /// Makes the stream with its consumers. Durable on return.
    ///
    /// # Errors
    /// As [`Restore::prepare`] and [`Prepared::place`]. Then there is no such stream.
    pub fn run(&self, backup: &Backup) -> Result<Restored> {
        self.prepare(backup)?.place()
    }

    /// Makes the stream aside and reads it back, which takes as long as the backup is large. No other restore of the same
    /// stream may run at the same time.
    ///
    /// # Errors
    /// [`store::Error::BadName`]; [`store::Error::AlreadyThere`]; [`store::Error::Backup`] for a backup that is damaged or cut; the disk fails
    /// or is full.
    pub fn prepare(&self, backup: &Backup) -> Result<Prepared> {
        self.prepare_in(self.directory.stage(self.account, &self.config.name)?, &mut |visit| backup.items(visit))
    }

    /// As [`Restore::prepare`], in a directory that the caller has staged. It reads the items once.
    pub fn prepare_in(&self, staged: StoreDirectory, items: &mut Items<'_>) -> Result<Prepared> {
        let mut prepared = Prepared {
            directory: self.directory.clone(),
            staged,
            account: self.account.to_owned(),
            stream: self.config.name.clone(),
            is_placed: false,
            digest: Digest::default(),
            consumers: Vec::new(),
        };
        let location = prepared.staged.create_stream(self.account, &self.config.name, self.meta)?;
        let config = StoreConfig {
            limits: Limits::default(),
            cache_len_max: 2 * self.config.block_len,
            checkpoint_interval: None,
            ..self.config.clone()
        };
        let open = || FileStore::open(location.clone(), config.clone(), Timestamp::EPOCH).map(FileStore::boxed);
        let (written, consumers) = self.write_messages(&mut *open()?, items)?;
        if self.read_back(open()?)? != written {
            return Err(invalid("what was restored does not read back as it was"));
        }
        prepared.digest = written;
        prepared.consumers = self.write_consumers(&prepared.staged, consumers)?;
        Ok(prepared)
    }

    fn write_messages(
        &self,
        store: &mut dyn ReplicaStore,
        items: &mut Items<'_>,
    ) -> Result<(Digest, Vec<RestoredConsumer>)> {
        let mut digest = Digest::default();
        let mut contents = Contents::default();
        let hasher = Hasher::named(&self.config.name);
        let mut synced_bytes = 0;
        items(&mut |item| {
            contents.add(&item)?;
            if let BackupItem::Message(StoredMessage { seq, timestamp, subject, headers, payload }) = &item {
                store.append_after_gap(NewMessage { subject, headers, payload }, *seq, *timestamp)?;
                digest.add(&hasher, *seq, *timestamp, [subject, headers, payload]);
            }
            if contents.found.bytes >= synced_bytes + SYNC_AFTER {
                synced_bytes = contents.found.bytes;
                sync(store)?;
            }
            Ok(ControlFlow::Continue(()))
        })?;
        store.skip(contents.last_seq() - digest.last_seq, contents.listed.unwrap_or_default().last_time)?;
        digest.last_seq = contents.last_seq();
        let sourcing = Sourcing::of_state(&contents.state).unwrap_or_default();
        let mut entries = Vec::from_iter(sourcing.predecessor(digest.last_seq));
        if !sourcing.sources.is_empty() {
            let stream = read_stored_stream(self.meta).map_err(|_| invalid("the configuration is invalid"))?;
            entries.extend(sourcing.into_record(short_hash(&stream.created.to_string()), digest.last_seq));
        }
        if !entries.is_empty() {
            store.set_sources(entries);
        }
        if self.config.is_compressed {
            sync(store)?;
        }
        store.stop()?;
        let first_time = if digest.msgs > 0 { contents.found.first_time.min(self.now) } else { self.now };
        let read = |(name, value)| RestoredConsumer::read(name, &value, first_time, self.now);
        Ok((digest, contents.consumers.into_iter().map(read).collect::<Result<_>>()?))
    }

    fn read_back(&self, mut store: Box<dyn StreamStore>) -> Result<Digest> {
        let mut digest = Digest::default();
        let hasher = Hasher::named(&self.config.name);
        let all = [Filter::all()];
        while let Some(message) = store.load_next(&all, digest.last_seq + 1)? {
            let parts = [message.subject.as_slice(), &message.headers, &message.payload];
            digest.add(&hasher, message.seq, message.timestamp, parts);
        }
        digest.last_seq = store.state().last_seq;
        store.stop()?;
        Ok(digest)
    }

    fn write_consumers(&self, staged: &StoreDirectory, consumers: Vec<RestoredConsumer>) -> Result<Vec<String>> {
        let mut names = Vec::new();
        let meta: Value = serde_json::from_slice(self.meta).unwrap_or(Value::Null);
        let replicas = meta.get("num_replicas").and_then(Value::as_u64).unwrap_or(1);
        for RestoredConsumer { name, config, created, state } in consumers {
            store::check_name(&name)?;
            let location = staged.consumer_location(self.account, &self.config.name, &name);
            let config = serde_json::from_slice(&config).unwrap_or(Value::Null);
            let meta = consumer_meta(&config, &name, created, replicas)?;
            let mut store = FileConsumerStore::create(location, consumer_config(&config), &meta)?;
            if let Some(state) = state {
                store.force_update(state)?;
            }
            store.stop()?;
            names.push(name);
        }
        Ok(names)
    }
}

/// Makes durable what was written, so that it need not stay in memory, and compresses the full blocks.
fn sync(store: &mut dyn StreamStore) -> Result<()> {
    if let Some(request) = store.start_sync()? {
        store.handle_synced(request.run())?;
    }
    while store.config().is_compressed && store.maintain(Timestamp::EPOCH)? {}
    Ok(())
}

/// The JSON of a consumer's `meta.inf`: its configuration, name and time.
fn consumer_meta(config: &Value, name: &str, created: Timestamp, replicas: u64) -> Result<Vec<u8>> {
    let mut meta = config.clone();
    let fields = meta.as_object_mut().ok_or_else(|| invalid("a consumer's configuration is no object"))?;
    fields.insert("Name".to_owned(), json!(name));
    fields.insert("Created".to_owned(), json!(created.to_string()));
    // More than its stream has are refused by servers; none means as many as the stream.
    if fields.get("num_replicas").and_then(Value::as_u64).is_some_and(|wanted| wanted > replicas) {
        fields.insert("num_replicas".to_owned(), json!(0));
    }
    Ok(meta.to_string().into_bytes())
}

fn consumer_config(config: &Value) -> ConsumerStoreConfig {
    let ack_policy = match config.get("ack_policy").and_then(Value::as_str) {
        Some("explicit") => AckPolicy::Explicit,
        Some("all") => AckPolicy::All,
        Some("flow_control") => AckPolicy::FlowControl,
        Some(_) | None => AckPolicy::None,
    };
    let max_deliver = config.get("max_deliver").and_then(Value::as_u64).filter(|max| *max > 0);
    ConsumerStoreConfig { max_deliver, ..ConsumerStoreConfig::new(ack_policy) }
}

#[cfg(test)]
mod tests;
