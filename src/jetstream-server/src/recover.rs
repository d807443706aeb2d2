//! The start: what lies in the store directory becomes streams and consumers again.
//!
//! Streams are opened side by side. What can't be used stays where it is and is told in the log, and a stream that is not
//! supported is known as offline. Nothing is deleted but what a crash has left of deletions and restores.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use clock::{Rng, Timestamp};
use jetstream::ConsumerParts;
use jetstream_api::{StoredConfig, StreamConfig, read_stored_stream};
use jetstream_meta::StoredStream;
use jetstream_node::Fate;
use server_core::Batch;
use store::{FileStore, FoundAsset};

use super::account::{JsAccount, OfflineStream};
use super::assets::{durability_of_consumer, stream_store_config};
use super::context::JetStreamContext;
use super::stream_owner::StreamOwner;
use super::thread_plan::RECOVERY_BATCH;
use threads::fault;

/// Threads that open or stop streams, at the most, and for each core: they wait for the disk most of the time.
const THREADS_MAX: usize = 32;
const THREADS_PER_CORE: usize = 4;

/// What is said of a stream whose metadata is there alone.
pub(super) const IS_MISSING: &str = "is lost: its directory is missing, unless another server has deleted the stream";

/// Opens all streams of `accounts`; returns when they can be used.
pub(super) fn recover(context: &Arc<JetStreamContext>, accounts: &[Arc<JsAccount>]) {
    let mut found = Vec::new();
    for account in accounts {
        match context.directory.streams(account.name()) {
            Ok(streams) => found.extend(streams.into_iter().map(|stream| (account, stream))),
            Err(error) => {
                tracing::error!("The streams of account '{}' stay offline: {error}", account.name());
                account.set_unreadable(error.to_string());
            }
        }
        let missing = context.directory.missing_streams(account.name()).unwrap_or_default();
        for name in &missing {
            tracing::error!("  Stream '{} > {name}' {IS_MISSING}", account.name());
        }
        account.set_missing(missing);
    }
    side_by_side(context, RECOVERY_BATCH, &found, |(account, stream), batch| {
        if let Err(fault) = fault::catch(|| recover_stream(context, account, stream, batch)) {
            fault.report(format_args!("the stream '{} > {}' stays offline", account.name(), stream.name));
            let reason = "it can't be opened: internal fault".to_owned();
            keep_offline(account, &stream.name, OfflineStream { config: None, reason });
            batch.recover();
        }
    });
}

/// Does something with each of many, on several threads, whose batches are numbered downwards from `first_batch`.
pub(super) fn side_by_side<T: Sync>(
    context: &JetStreamContext,
    first_batch: u16,
    all: &[T],
    work: impl Fn(&T, &mut Batch) + Sync,
) {
    let next = AtomicUsize::new(0);
    let threads = std::thread::available_parallelism().map_or(2, usize::from) * THREADS_PER_CORE;
    std::thread::scope(|scope| {
        for index in 0..threads.min(THREADS_MAX).min(all.len()) {
            let (next, work) = (&next, &work);
            let number = first_batch - u16::try_from(index).unwrap_or(0);
            scope.spawn(move || {
                let mut batch = Batch::new(number, Rng::from_system());
                while let Some(one) = all.get(next.fetch_add(1, Ordering::Relaxed)) {
                    batch.begin(context.clock.now());
                    work(one, &mut batch);
                    batch.flush();
                }
            });
        }
    });
}

/// Opens one stream, or keeps it offline.
fn recover_stream(context: &Arc<JetStreamContext>, account: &Arc<JsAccount>, found: &FoundAsset, batch: &mut Batch) {
    let opened =
        check_standalone(context, account, &found.name).and_then(|()| open_found(context, account, found, batch));
    if let Err(offline) = opened {
        keep_offline(account, &found.name, *offline);
    }
}

/// Refuses a replica of our own clusters: its blocks may lack what the log has, and its consumers are in its snapshot.
fn check_standalone(context: &JetStreamContext, account: &JsAccount, name: &str) -> Result<(), Box<OfflineStream>> {
    let directory = &context.directory;
    let has_snapshot = directory.disk().exists(&directory.snapshot_path(account.name(), name)).unwrap_or(false);
    let stored =
        (has_snapshot || directory.is_clustered()).then(|| StoredStream::read(directory, account.name(), name));
    let Some(stored) = stored.and_then(|read| read.ok()?).filter(StoredStream::is_replica) else { return Ok(()) };
    let reason = "it is a replica of a cluster; start the server with its cluster block, or convert the store with 'nats-rs store adopt'";
    Err(Box::new(OfflineStream { config: stored.meta.ok().map(|(config, _)| config), reason: reason.to_owned() }))
}

/// Opens a stream that was found on disk.
///
/// # Errors
/// It cannot be run.
pub(super) fn open_found(
    context: &Arc<JetStreamContext>,
    account: &Arc<JsAccount>,
    found: &FoundAsset,
    batch: &mut Batch,
) -> Result<Arc<StreamOwner>, Box<OfflineStream>> {
    let offline = |config, reason| Box::new(OfflineStream { config, reason });
    let meta = found.meta.as_ref().map_err(|problem| offline(None, problem.to_string()))?;
    let StoredConfig { config, created, unsupported } =
        read_stored_stream(meta).map_err(|problem| offline(None, problem.to_string()))?;
    if let Some(reason) = unsupported {
        return Err(offline(Some(config), reason));
    }
    if found.is_from_copy {
        repair(context, account, &found.name);
    }
    open(context, account, (config.clone(), created), batch).map_err(|error| offline(Some(config), error.to_string()))
}

fn repair(context: &JetStreamContext, account: &JsAccount, name: &str) {
    match context.directory.repair_stream(account.name(), name) {
        Ok(_) => tracing::warn!("  Metadata of stream '{} > {name}' was restored from its backup copy", account.name()),
        Err(error) => tracing::error!("  Metadata of stream '{} > {name}' cannot be restored: {error}", account.name()),
    }
}

fn keep_offline(account: &JsAccount, name: &str, offline: OfflineStream) {
    tracing::warn!("  Stream '{} > {name}' stays offline: {}", account.name(), offline.reason);
    account.insert_offline(name, offline);
}

/// Opens a stream as [`open_unlisted`] does, enters it in its account and lets its subjects lead to it.
fn open(
    context: &Arc<JetStreamContext>,
    account: &Arc<JsAccount>,
    stream: (StreamConfig, Timestamp),
    batch: &mut Batch,
) -> Result<Arc<StreamOwner>, store::Error> {
    let owner = open_unlisted(context, account, stream, batch)?;
    account.insert(Arc::clone(&owner));
    owner.subjects().subscribe(&owner, &owner.config().subjects);
    Ok(owner)
}

/// Opens a stream whose files are there, with its consumers.
///
/// # Errors
/// They can't be read.
pub(super) fn open_unlisted(
    context: &Arc<JetStreamContext>,
    account: &Arc<JsAccount>,
    (config, created): (StreamConfig, Timestamp),
    batch: &mut Batch,
) -> Result<Arc<StreamOwner>, store::Error> {
    let name = config.name.clone();
    let began = context.clock.mono();
    tracing::info!("  Starting restore for stream '{} > {name}'", account.name());
    let directory = &context.directory;
    // What has expired meanwhile waits for its delete markers, where there are any.
    let now = if config.subject_delete_marker_ttl.is_zero() { batch.now.wall } else { Timestamp::EPOCH };
    let open_store = || {
        let location = directory.stream_location(account.name(), &name);
        FileStore::open(location, stream_store_config(&config, &context.settings()), now)
    };
    let mut store = open_store()?;
    match directory.secure_stream(account.name(), &name) {
        Ok(false) => {}
        Ok(true) => {
            drop(store);
            store = open_store()?;
        }
        Err(error) => tracing::warn!("  Metadata of stream '{} > {name}' was not restored: {error}", account.name()),
    }
    let first_seq = config.first_seq;
    let mut stream = context.open_stream(account.name(), (config, created), Box::new(store))?;
    if stream.last_seq() == 0 {
        // A crash may have come before a new stream was told where it begins.
        stream.begin_at(first_seq)?;
    }
    let state = stream.state(false);
    let owner = StreamOwner::new(stream, Arc::clone(account));
    // Counts its bytes, and tells what is lost.
    owner.with_stream(batch, |_, _| ());
    if let Err(error) = recover_consumers(context, account, &owner, batch) {
        // It stays offline, and counts for nothing then.
        let _ = owner.end(Fate::Abandon, batch);
        return Err(error);
    }
    if context.settings().keys.is_some() {
        // What is not encrypted as configured is, also where nobody publishes.
        owner.ask_maintenance(batch.now.wall);
    }
    let took = clock::format_duration(context.clock.mono().since(began));
    tracing::info!("  Restored {} messages for stream '{} > {name}' in {took}", state.messages, account.name());
    Ok(owner)
}

fn recover_consumers(
    context: &JetStreamContext,
    account: &JsAccount,
    owner: &StreamOwner,
    batch: &mut Batch,
) -> Result<(), store::Error> {
    let consumers = context.directory.consumers(account.name(), owner.name())?;
    if !consumers.is_empty() {
        tracing::info!(
            "  Recovering {} consumers for stream - '{} > {}'",
            consumers.len(),
            account.name(),
            owner.name()
        );
    }
    for found in consumers {
        if let Err(reason) = recover_consumer(context, account, owner, &found, batch) {
            tracing::warn!(
                "    Consumer '{} > {} > {}' stays offline: {reason}",
                account.name(),
                owner.name(),
                found.name
            );
            owner.command(batch, |runner, _| runner.add_offline_consumer(&found.name, reason));
        }
    }
    let has_maintenance = owner.with_stream(batch, |stream, turn| {
        stream.remove_settled(turn);
        stream.next_consumer_maintenance().is_some()
    });
    if has_maintenance == Some(true) {
        owner.ask_maintenance(batch.now.wall);
    }
    Ok(())
}

fn recover_consumer(
    context: &JetStreamContext,
    account: &JsAccount,
    owner: &StreamOwner,
    found: &FoundAsset,
    batch: &mut Batch,
) -> Result<(), String> {
    let location = context.directory.consumer_location(account.name(), owner.name(), &found.name);
    let durability = durability_of_consumer(&owner.config(), &context.settings());
    let parts = ConsumerParts::open(found, location, durability)?;
    let added = owner.with_stream(batch, |stream, turn| stream.add_consumer(parts, turn));
    added.unwrap_or(Ok(())).map_err(|error| error.description)
}
