//! [`JetStreamSwitch`]: JetStream of a server, which a reload may switch on and off.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use arc_swap::ArcSwapOption;
use clock::Clock;
use options::Options;
use parking_lot::Mutex;
use server_core::Published;
use threads::fault;

use super::cluster::AccountLoader;
use super::recovery_progress::RecoveryProgress;
use super::{JetStream, JetStreamError};

/// JetStream while it is on.
pub struct JetStreamSwitch {
    running: ArcSwapOption<JetStream>,
    /// Whether the thread `recovery` runs. The lock decides whether that thread or the caller of `stop` stops JetStream.
    is_recovering: Mutex<bool>,
    was_removed: AtomicBool,
    /// Cleared by the first removal: a reload is no restart, and must not bring a removed server back.
    may_join_again: AtomicBool,
    /// Whether JetStream has stopped in order to start as a new server.
    is_start_due: AtomicBool,
    load_account: AccountLoader,
    progress: Arc<RecoveryProgress>,
}

impl std::fmt::Debug for JetStreamSwitch {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_tuple("JetStreamSwitch").field(&self.running).finish()
    }
}

impl JetStreamSwitch {
    /// Returns a switch that is off. `load_account` is called, and must not wait, when a cluster needs an account that has
    /// no JetStream on this server.
    pub fn new(load_account: impl Fn(&str) + Send + Sync + 'static) -> Self {
        Self {
            running: ArcSwapOption::empty(),
            is_recovering: Mutex::new(false),
            was_removed: false.into(),
            may_join_again: true.into(),
            is_start_due: false.into(),
            load_account: Arc::new(load_account),
            progress: Arc::default(),
        }
    }

    /// Starts JetStream if the options say so; reports know it from then on, while it recovers its streams.
    ///
    /// # Errors
    /// As `JetStream::open` and [`JetStream::recover`]; then it is off.
    fn start(&self, options: &Options, published: &Arc<Published>, clock: &Clock) -> Result<(), JetStreamError> {
        if !options.jetstream.is_enabled {
            return Ok(());
        }
        self.open(options, published, clock)?.recover(options).inspect_err(|_| self.stop())
    }

    fn open(
        &self,
        options: &Options,
        published: &Arc<Published>,
        clock: &Clock,
    ) -> Result<Arc<JetStream>, JetStreamError> {
        let jetstream =
            Arc::new(JetStream::open(options, published, clock, Arc::clone(&self.load_account), &self.progress)?);
        self.running.store(Some(Arc::clone(&jetstream)));
        Ok(jetstream)
    }

    /// Starts JetStream if the options say so, and recovers its streams on a thread of their own. `ended` is called
    /// there at the end.
    ///
    /// # Errors
    /// As `JetStream::open`; then it is off.
    pub fn start_aside(
        self: &Arc<Self>,
        options: &Arc<Options>,
        published: &Arc<Published>,
        clock: &Clock,
        ended: impl FnOnce() + Send + 'static,
    ) -> Result<Option<Recovery>, JetStreamError> {
        if !options.jetstream.is_enabled {
            return Ok(None);
        }
        let jetstream = self.open(options, published, clock)?;
        let (sender, outcome) = mpsc::sync_channel(1);
        let switch = Arc::clone(self);
        let options = Arc::clone(options);
        let recover = move || {
            let recovered = fault::catch(|| jetstream.recover(&options)).unwrap_or_else(|fault| {
                fault.report("the recovery of the streams has ended");
                Err(JetStreamError::Fault)
            });
            *switch.is_recovering.lock() = false;
            if jetstream.context().is_stopping() {
                jetstream.stop();
            } else if recovered.is_err() {
                switch.stop();
            }
            drop(jetstream);
            // The receiver is gone if the server stops meanwhile.
            let _ = sender.send(recovered);
            ended();
        };
        *self.is_recovering.lock() = true;
        if let Err(error) = threads::tasks::start_plain_thread("recovery".to_owned(), || {}, recover) {
            *self.is_recovering.lock() = false;
            self.stop();
            return Err(JetStreamError::Thread(error));
        }
        Ok(Some(Recovery(outcome)))
    }

    /// Returns what the start is doing with the files, also before [`Self::get`] has JetStream.
    pub fn recovery_progress(&self) -> Option<String> {
        self.progress.describe()
    }

    /// JetStream; `None` if it is off.
    pub fn get(&self) -> Option<Arc<JetStream>> {
        self.running.load_full()
    }

    /// Takes over a configuration that was read again: JetStream starts, ends, or goes on with it. One that can't start
    /// stays off, which is logged.
    pub fn reload(&self, options: &Options, published: &Arc<Published>, clock: &Clock) {
        self.was_removed.store(false, Ordering::Relaxed);
        self.is_start_due.store(false, Ordering::Relaxed);
        match (self.get(), options.jetstream.is_enabled) {
            (Some(jetstream), true) => jetstream.reload(options),
            (Some(_), false) => self.stop(),
            (None, is_enabled) => {
                if is_enabled && let Err(error) = self.start(options, published, clock) {
                    tracing::error!("JetStream remains disabled: {error}");
                }
            }
        }
    }

    /// Ends JetStream if its cluster has removed this server. If that was before this process started, its files are set
    /// aside and it starts as a new server. The caller calls this periodically.
    pub fn follow_removal(&self, options: impl FnOnce() -> Arc<Options>, published: &Arc<Published>, clock: &Clock) {
        self.stop_if_removed();
        if !self.is_start_due.swap(false, Ordering::Relaxed) {
            return;
        }
        match self.start(&options(), published, clock) {
            Ok(()) => self.was_removed.store(false, Ordering::Relaxed),
            // A report may still use the JetStream that has stopped, which holds the lock of the store.
            Err(JetStreamError::InUse { .. }) => self.is_start_due.store(true, Ordering::Relaxed),
            Err(error) => tracing::error!("JetStream remains disabled: {error}"),
        }
    }

    fn stop_if_removed(&self) {
        let Some(jetstream) = self.get() else { return };
        let Some(removal) = jetstream.cluster().and_then(|cluster| cluster.removal()) else { return };
        let joins_again = self.may_join_again.swap(false, Ordering::Relaxed) && removal.joins_again;
        if !joins_again {
            tracing::error!("JetStream being DISABLED, our server was removed from the cluster");
        }
        self.was_removed.store(true, Ordering::Relaxed);
        self.stop();
        if joins_again {
            match jetstream.context().directory.request_fresh_start() {
                Ok(()) => self.is_start_due.store(true, Ordering::Relaxed),
                Err(error) => tracing::error!("JetStream remains disabled: {}", JetStreamError::SetAside(error)),
            }
        }
    }

    /// Whether JetStream is off against the configuration, because the cluster has removed this server.
    pub fn was_removed(&self) -> bool {
        self.was_removed.load(Ordering::Relaxed)
    }

    /// Ends JetStream, if it is on; everything is durable on return.
    ///
    /// During the recovery it returns at once, because opening a stream can take minutes. The recovery then begins no further
    /// stream, and its thread ends JetStream.
    pub fn stop(&self) {
        let is_recovering = self.is_recovering.lock();
        let Some(jetstream) = self.running.swap(None) else { return };
        if *is_recovering {
            jetstream.context().begin_stop();
        } else {
            drop(is_recovering);
            jetstream.stop();
        }
    }
}

/// Streams that are recovered on a thread of their own.
#[derive(Debug)]
pub struct Recovery(mpsc::Receiver<Result<(), JetStreamError>>);

impl Recovery {
    /// Waits for the end; `None` if it takes longer.
    pub fn wait(&self, at_most: Duration) -> Option<Result<(), JetStreamError>> {
        match self.0.recv_timeout(at_most) {
            Ok(outcome) => Some(outcome),
            Err(mpsc::RecvTimeoutError::Timeout) => None,
            Err(mpsc::RecvTimeoutError::Disconnected) => Some(Err(JetStreamError::Fault)),
        }
    }
}
