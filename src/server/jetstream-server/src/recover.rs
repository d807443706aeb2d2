//! The start: what lies in the store directory becomes streams and consumers again.
//!
//! Streams are opened side by side. What can't be used stays where it is and is told in the log, and a stream that is not
//! supported is known as offline. Nothing is deleted but what a crash has left of deletions and restores.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use clock::{Rng, Timestamp};
use disk::ThreadGroup;
use jetstream_api::StreamConfig;
use server_core::Batch;
use store::FoundAsset;

use super::account::{JsAccount, OfflineStream};
use super::context::JetStreamContext;
use super::stream_owner::StreamOwner;
use super::thread_plan::RECOVERY_BATCH;
use threads::fault;

/// Threads that open or stop streams, at the most, and for each core: they wait for the disk most of the time.
const THREADS_MAX: usize = 32;
const THREADS_PER_CORE: usize = 4;

/// What is said of a stream whose metadata is there alone.
pub(super) const IS_MISSING: &str = "is lost: its directory is missing, unless another server has deleted the stream";

/// Opens all streams of `accounts`; returns when they can be used. A cancelled recovery leaves the rest closed.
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
    context.recovery_progress.record_found(found.len());
    for_each_stream(context, RECOVERY_BATCH, &found, |(account, stream), batch| {
        if context.is_stopping() {
            return;
        }
        if let Err(fault) = fault::catch(|| recover_stream(context, account, stream, batch)) {
            fault.report(format_args!("the stream '{} > {}' stays offline", account.name(), stream.name));
            let reason = "it can't be opened: internal fault".to_owned();
            keep_offline(account, &stream.name, OfflineStream { config: None, reason });
            batch.recover();
        }
        context.recovery_progress.record_done();
    });
}

/// Opens, changes or stops streams side by side. The batches of the threads are numbered downwards from `first_batch`.
pub(super) fn for_each_stream<T: Sync>(
    context: &JetStreamContext,
    first_batch: u16,
    all: &[T],
    work: impl Fn(&T, &mut Batch) + Sync,
) {
    let next = AtomicUsize::new(0);
    let threads = (ThreadGroup::current().cores() * THREADS_PER_CORE).min(THREADS_MAX).min(all.len());
    disk::side_by_side(threads, (0..=first_batch).rev().take(threads), |number| {
        let mut batch = Batch::new(number, Rng::from_system());
        while let Some(one) = all.get(next.fetch_add(1, Ordering::Relaxed)) {
            batch.begin(context.clock.now());
            work(one, &mut batch);
            batch.flush();
        }
    });
}

/// Opens one stream, or keeps it offline.
fn recover_stream(context: &Arc<JetStreamContext>, account: &Arc<JsAccount>, found: &FoundAsset, batch: &mut Batch) {
    match open_found(context, account, found, batch) {
        Ok(owner) => owner.subjects().subscribe(&owner, &owner.config().subjects),
        Err(offline) => keep_offline(account, &found.name, *offline),
    }
}

/// Opens a stream that was found on disk, and enters it in its account. Its subjects do not lead to it yet.
///
/// # Errors
/// It cannot be run.
pub(super) fn open_found(
    context: &Arc<JetStreamContext>,
    account: &Arc<JsAccount>,
    found: &FoundAsset,
    batch: &mut Batch,
) -> Result<Arc<StreamOwner>, Box<OfflineStream>> {
    let (config, created) = context.storage().admit_found(account.name(), found)?;
    let opened = open_unlisted(context, account, config.clone(), created, batch);
    let owner = opened.map_err(|error| Box::new(OfflineStream { config: Some(config), reason: error.to_string() }))?;
    account.insert(Arc::clone(&owner));
    Ok(owner)
}

fn keep_offline(account: &JsAccount, name: &str, offline: OfflineStream) {
    tracing::warn!("  Stream '{} > {name}' stays offline: {}", account.name(), offline.reason);
    account.insert_offline(name, offline);
}

/// Opens a stream whose files are there, with its consumers.
///
/// # Errors
/// They can't be read.
pub(super) fn open_unlisted(
    context: &Arc<JetStreamContext>,
    account: &Arc<JsAccount>,
    config: StreamConfig,
    created: Timestamp,
    batch: &mut Batch,
) -> Result<Arc<StreamOwner>, store::Error> {
    let name = config.name.clone();
    let began = context.clock.mono();
    tracing::info!("  Starting restore for stream '{} > {name}'", account.name());
    let identity = (Arc::new(config.clone()), created);
    let domain = context.settings().domain.clone();
    let owner = StreamOwner::open(identity, Arc::clone(account), batch, |runner, shell| {
        runner.open_standalone((config, created), domain, shell)
    })?;
    // The round counts its bytes, and logs what is lost.
    let messages = owner.with_stream(batch, |stream, _| stream.state(false).messages).unwrap_or_default();
    let took = clock::format_duration(context.clock.mono().since(began));
    tracing::info!("  Restored {messages} messages for stream '{} > {name}' in {took}", account.name());
    Ok(owner)
}
