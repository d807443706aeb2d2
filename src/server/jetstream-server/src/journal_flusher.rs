//! [`JournalFlusher`]: the thread that frees the message journal, and what the server reports about that.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use disk::SpareDisk;
use store::{JournalError, Layout, MessageJournal, SetAside, StorePaths, SyncRequest};
use threads::fault;
use threads::tasks::Threads;

use crate::stop_signal::StopSignal;

/// For about this long, an acknowledged message may be durable only in the journal.
const FLUSH_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(crate) struct JournalFlusher {
    pub(crate) journal: Arc<MessageJournal>,
    pub(crate) signal: StopSignal,
    /// Whether the streams are on another file system than the journal. A container keeps only its volume, so the journal
    /// must then hold nothing that was acknowledged.
    is_apart: bool,
    /// A warning for each file that the replay has set aside.
    set_aside: Vec<String>,
}

fn set_aside_warning(set_aside: &SetAside, store_dir: &Path) -> String {
    let [account, dir, stream] = [&*set_aside.account, &*store_dir.to_string_lossy(), &*set_aside.stream]
        .map(|word| format!("'{}'", word.replace('\'', r"'\''")));
    format!(
        "JetStream {set_aside}; export them, adding --key-file if the store is encrypted: nats-rs store export --set-aside \
         --to-file set-aside.jsonl --account={account} -- {dir} {stream}; publish them with 'nats-rs stream import', then remove \
         the file, which can also have erased messages, with 'nats-rs server orphans rm --damaged'"
    )
}

impl JournalFlusher {
    /// Opens the journal of a store directory, which replays it.
    pub(crate) fn open(disk: SpareDisk, paths: &StorePaths) -> Result<Arc<Self>, JournalError> {
        let (journal, replay) = MessageJournal::open(Arc::new(disk), paths)?;
        if replay.writes > 0 {
            tracing::info!("Replayed {} writes from the journal", replay.writes);
        }
        if replay.dropped > 0 {
            tracing::warn!("Dropped {} writes from the journal, because their streams no longer exist", replay.dropped);
        }
        let is_apart = paths.layout == Layout::Apart;
        let set_aside = replay.set_aside.iter().map(|it| set_aside_warning(it, &paths.store_dir)).collect();
        Ok(Arc::new(Self { journal, is_apart, signal: StopSignal::default(), set_aside }))
    }

    pub(crate) fn start(self: &Arc<Self>) -> std::io::Result<Threads> {
        let mut logged = log_news(self.warnings(), &[]);
        let flusher = Arc::clone(self);
        let run = move || {
            loop {
                flusher.signal.pause(FLUSH_INTERVAL);
                if flusher.signal.has_stopped() {
                    return;
                }
                let flushed = fault::catch(|| flusher.journal.flush());
                let mut warnings = flusher.warnings();
                match flushed {
                    Ok(Ok(())) => {}
                    Ok(Err(error)) => warnings.push(format!("JetStream cannot free all of its journal: {error}")),
                    Err(fault) => fault.report("the journal was not freed"),
                }
                logged = log_news(warnings, &logged);
            }
        };
        Ok(vec![threads::tasks::start_plain_thread("journal".to_owned(), || {}, run)?])
    }

    /// See [`MessageJournal::commit`].
    pub(crate) fn commit(&self, requests: &mut [&mut SyncRequest]) {
        if self.is_apart {
            return;
        }
        self.journal.commit(requests);
        if self.journal.is_filling_up() {
            self.signal.wake();
        }
    }

    /// Returns what is wrong with the journal, as sentences. It does not wait for the disk.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::from_iter(self.set_aside.iter().cloned());
        warnings.extend(self.journal.failed_blocks().iter().map(|error| format!("JetStream {error}")));
        if self.is_apart {
            warnings.push(format!(
                "JetStream has its streams on another file system than the directory nats-rs beside them, which has the \
                 latest states of consumers and the Raft log; a new container would lose them, and no journal is used. \
                 Stop the server, and run 'nats-rs {}' with its store_dir",
                monitor_api::HealthFinding::MOVE_STATE
            ));
        }
        if let Some(reason) = self.journal.failure() {
            warnings.push(format!("JetStream cannot use its journal, so each stream syncs its own files: {reason}"));
        }
        warnings
    }

    /// Leaves the journal empty, after the streams and the thread have stopped.
    pub(crate) fn close(&self) {
        if let Err(error) = self.journal.close() {
            tracing::error!("Cannot empty the journal; the next start replays it: {error}");
        }
    }
}

/// Logs the warnings that are not `logged`, and returns all.
fn log_news(warnings: Vec<String>, logged: &[String]) -> Vec<String> {
    for warning in warnings.iter().filter(|warning| !logged.contains(warning)) {
        tracing::warn!("{warning}");
    }
    warnings
}
