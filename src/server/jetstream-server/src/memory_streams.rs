//! [`MemoryStreams`]: names the streams that a single server has lost because they were in memory.
//!
//! Such a stream ends with the process, configuration and all. So the server keeps their names in a file, as a JSON array of pairs
//! of account and stream. The next start reports and removes it. Nothing else depends on that file, so it is not synced.

use std::path::PathBuf;
use std::time::Duration;

use disk::{Disk, RealDisk};
use jetstream_api::StorageType;
use monitor_api::Change;
use parking_lot::Mutex;
use server_core::About;
use store_scan::store_paths::MEMORY_STREAMS;

use crate::account::JsAccounts;
use crate::context::JetStreamContext;

/// Enough for 100,000 streams with the longest names.
const FILE_BYTES_MAX: u64 = 64 << 20;

type Names = Vec<(String, String)>;

/// What the file has. It is `None` while the file must not change: until the start has read it, and after the stop has written it.
#[derive(Debug, Default)]
pub(crate) struct MemoryStreams(Mutex<Option<Names>>);

impl MemoryStreams {
    /// The time between two calls of [`Self::note`], each of which visits all streams. After a kill, younger streams are not named.
    pub(crate) const INTERVAL: Duration = Duration::from_secs(5);

    /// Logs the streams that the last run had in memory, and records them as deleted.
    pub(crate) fn report_lost(&self, context: &JetStreamContext, accounts: &JsAccounts) {
        let path = path(context);
        let lost: Names = match RealDisk.read(&path, FILE_BYTES_MAX) {
            // A power cut can leave any content.
            Ok(bytes) => serde_json::from_slice(&bytes).unwrap_or_default(),
            Err(error) if error.is_not_found() => Names::new(),
            Err(error) => {
                tracing::warn!("Cannot read which streams were in memory before the start: {error}");
                Names::new()
            }
        };
        for (account, stream) in &lost {
            // Another program may have run on this store since, and have created it in files.
            if accounts.get(account).is_some_and(|it| it.stream(stream).is_some()) {
                continue;
            }
            tracing::warn!("Stream '{account} > {stream}' was in memory, so the restart has removed it");
            let place = (account.as_str(), About { stream, ..About::default() });
            let now = context.clock.mono();
            context.published.symptoms.record_change(
                Change::StreamDeleted,
                place,
                now,
                "it was in memory",
                "a restart",
            );
        }
        if !lost.is_empty() {
            write(context, &Names::new());
        }
        *self.0.lock() = Some(Names::new());
    }

    /// Brings the file up to date. After a call with `is_last`, it stays as it is.
    pub(crate) fn note(&self, context: &JetStreamContext, accounts: &JsAccounts, is_last: bool) {
        if context.is_clustered() {
            // The cluster metadata keeps their configurations.
            return;
        }
        let mut names = Names::new();
        for account in accounts.values() {
            let streams = account.streams().into_iter().filter(|it| it.config().storage == StorageType::Memory);
            names.extend(streams.map(|stream| (account.name().to_owned(), stream.name().to_owned())));
        }
        let mut written = self.0.lock();
        let Some(before) = written.as_ref() else { return };
        if *before != names {
            write(context, &names);
        }
        *written = (!is_last).then_some(names);
    }
}

fn path(context: &JetStreamContext) -> PathBuf {
    context.directory.paths().own_dir().join(MEMORY_STREAMS)
}

fn write(context: &JetStreamContext, names: &Names) {
    let path = path(context);
    let written = if names.is_empty() {
        RealDisk.remove_file(&path)
    } else {
        RealDisk.put(&path, &serde_json::to_vec(names).expect("texts are JSON"), false)
    };
    if let Err(error) = written
        && !error.is_not_found()
    {
        tracing::warn!("Cannot note which streams are in memory: {error}");
    }
}
