//! [`Janitor`]: the thread that removes deleted streams when [`Eviction`] says so, and erases messages in leftovers. It also
//! measures the disk, and has all streams maintained when that becomes short.
//!
//! No limit counts deleted streams against a publisher. They give way instead, so their space may be used twice for a tick.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use jetstream_api::StorageType;
use jetstream_node::{Eviction, KeptSize};
use parking_lot::RwLock;
use store::DiskFill;
use threads::fault;
use threads::tasks::Threads;

use super::deleted::{DeletedStream, is_of_purged_account};
use super::orphans::Orphans;
use super::plain_text;
use super::quarantine::Quarantine;
use crate::account::JsAccounts;
use crate::cluster::Cluster;
use crate::context::JetStreamContext;
use crate::memory_streams::MemoryStreams;
use crate::stop_signal::StopSignal;

/// The pause between two rounds, with and without deleted streams.
const TICK: Duration = Duration::from_millis(100);
const IDLE_TICK: Duration = Duration::from_secs(1);

/// What other threads see of it.
#[derive(Debug, Default)]
pub(crate) struct Janitor {
    /// The thread ends after the erasures that wait.
    pub(crate) signal: StopSignal,
    pub(crate) memory_streams: MemoryStreams,
}

impl Janitor {
    /// Finds the deleted streams and starts the thread, before any stream can be deleted.
    pub(crate) fn start(
        self: &Arc<Self>,
        context: &Arc<JetStreamContext>,
        cluster: Option<Arc<Cluster>>,
        accounts: &Arc<RwLock<JsAccounts>>,
    ) -> std::io::Result<Threads> {
        match context.directory.recover_deleted() {
            Ok(found) => {
                for kept in found {
                    context.deleted.add(kept, &context.directory);
                }
            }
            Err(error) => tracing::error!("Cannot list the deleted streams that are kept: {error}"),
        }
        let janitor = Arc::clone(self);
        let context = Arc::clone(context);
        let accounts = Arc::clone(accounts);
        let run = move || {
            let mut runs = true;
            let mut noted_at = context.clock.mono();
            let mut must_name_plain_text = context.settings().keys.is_some();
            let mut fill = context.disk_reserve.room().fill;
            while runs {
                janitor.signal.pause(if context.deleted.bytes() == 0 { IDLE_TICK } else { TICK });
                runs = !janitor.signal.has_stopped();
                let round = || {
                    while !janitor.signal.has_stopped() && evict(&context, cluster.as_deref(), &accounts) {}
                    erase(Orphans { context: &context, cluster: cluster.as_deref() });
                    if context.clock.mono().since(noted_at) >= MemoryStreams::INTERVAL {
                        noted_at = context.clock.mono();
                        let accounts = accounts.read().clone();
                        janitor.memory_streams.note(&context, &accounts, false);
                    }
                    if must_name_plain_text && plain_text::is_settled(&context, cluster.as_deref()) {
                        must_name_plain_text = false;
                        plain_text::warn(Orphans { context: &context, cluster: cluster.as_deref() });
                    }
                    fill = review_disk(&context, &accounts, fill);
                };
                fault::catch(round).unwrap_or_else(|fault| fault.report("deleted streams or erased messages may stay"));
            }
        };
        Ok(vec![threads::tasks::start_plain_thread("janitor".to_owned(), || {}, run)?])
    }
}

/// Measures the disk, and returns its stage. When that has changed on a short disk, other blocks may be due, also in idle streams.
fn review_disk(context: &JetStreamContext, accounts: &RwLock<JsAccounts>, before: DiskFill) -> DiskFill {
    context.measure_disk();
    let fill = context.disk_reserve.room().fill;
    if fill != before && fill >= DiskFill::Short {
        let now = context.stream_clock()().wall;
        let accounts = Vec::from_iter(accounts.read().values().cloned());
        for owner in accounts.iter().flat_map(|account| account.streams()) {
            owner.ask_maintenance(now);
        }
    }
    fill
}

/// Removes the next deleted stream that must go; false if there is none.
fn evict(context: &JetStreamContext, cluster: Option<&Cluster>, accounts: &RwLock<JsAccounts>) -> bool {
    let mut all = context.deleted.all();
    // One that is being brought back has taken its room as a stream already.
    all.retain(|stream| !stream.is_claimed());
    if all.is_empty() {
        return false;
    }
    let settings = context.settings();
    let space = context.disk_reserve.measure();
    let eviction = Eviction {
        now: context.stream_clock()().wall,
        keep_for: settings.keep_deleted,
        room: settings.room.store_bytes.saturating_sub(context.usage.bytes(StorageType::File)),
        // A server of a cluster rejects messages when only the reserve is left.
        is_disk_short: space.free_bytes < 2 * space.reserve_bytes(),
    };
    let sizes: Vec<_> = all.iter().map(|stream| size_of(stream, &accounts.read())).collect();
    let unwanted = all.iter().enumerate().find_map(|(index, stream)| Some((index, why_unwanted(stream, cluster)?)));
    let Some((index, reason)) = unwanted.or_else(|| eviction.next(&sizes)) else { return false };
    let account = &all[index].kept.account;
    let name = &all[index].kept.name;
    match all[index].try_claim().map(|claimed| context.deleted.discard(claimed)) {
        Some(Ok(())) => tracing::info!("Removed the files of the deleted stream '{account} > {name}': {reason}"),
        Some(Err(error)) => tracing::error!("Cannot remove the deleted stream '{account} > {name}': {error}"),
        None => {}
    }
    true
}

/// Returns why a deleted stream must go although there is room for it.
fn why_unwanted(stream: &DeletedStream, cluster: Option<&Cluster>) -> Option<&'static str> {
    if stream.is_superseded() {
        return Some("it was undeleted");
    }
    if is_of_purged_account(&stream.summary, &cluster?.metadata()) {
        return Some("its account was purged");
    }
    None
}

fn size_of<'a>(stream: &'a DeletedStream, accounts: &JsAccounts) -> KeptSize<'a> {
    let DeletedStream { kept, summary, .. } = stream;
    let replicas = summary.config.as_ref().map_or(1, |config| config.num_replicas.max(1));
    let account_room = accounts.get(&kept.account).map_or(u64::MAX, |account| {
        account.usage().left(StorageType::File, replicas, &account.limits_of(replicas)).unwrap_or(0)
    });
    let bytes = summary.state.map_or(summary.disk_bytes, |state| state.bytes);
    KeptSize {
        account: &kept.account,
        deleted: kept.deletion.time,
        bytes: summary.disk_bytes,
        account_bytes: bytes.saturating_mul(replicas.unsigned_abs()),
        account_room,
    }
}

fn erase(orphans: Orphans<'_>) {
    let mut erased = BTreeMap::<_, Vec<_>>::new();
    for erasure in orphans.context.erasures.take() {
        erased.entry((erasure.account, erasure.stream)).or_default().push(erasure.message);
    }
    if erased.is_empty() {
        return;
    }
    let kept = Quarantine::find(&orphans.context.directory)
        .inspect_err(|error| tracing::error!("Cannot list the copies of damaged files: {error}"));
    for (dir, quarantine) in kept.unwrap_or_default().iter().filter(|(_, it)| erased.contains_key(&it.owner())) {
        match quarantine.remove_redundant() {
            Ok(false) => {}
            Ok(true) => {
                tracing::warn!("An erased message may stay in {dir}; see 'nats-rs server orphans ls --damaged'")
            }
            Err(error) => tracing::error!("Cannot erase messages in {dir}: {error}"),
        }
    }
    let found = orphans.find().inspect_err(|error| tracing::error!("Cannot erase messages in orphans: {error}"));
    for (dir, files) in found.unwrap_or_default() {
        let messages = erased.get(&(files.account.clone(), files.name.clone()));
        match messages.map(|messages| orphans.erase(&files, messages)) {
            None | Some(Ok(0)) => {}
            Some(Ok(count)) => tracing::info!("Erased {count} messages also in {dir}"),
            Some(Err(error)) => tracing::error!("Cannot erase messages in {dir}: {error}"),
        }
    }
}
