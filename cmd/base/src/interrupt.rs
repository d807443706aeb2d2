//! Ctrl-C and SIGTERM: at once for most commands, in order for those that have something to finish.

use std::future::pending;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::watch;

use crate::error::CommandError;

/// How long a command may take to finish after a signal before the process ends anyway.
const FINISH_MAX: Duration = Duration::from_secs(5);

/// Runs what may wait for standard input on a thread of its own, so that a signal ends the command meanwhile.
///
/// # Errors
/// As of `read`.
pub async fn interruptible<T: Send + 'static>(
    read: impl FnOnce() -> Result<T, CommandError> + Send + 'static,
) -> Result<T, CommandError> {
    tokio::task::spawn_blocking(read).await.map_err(io::Error::other)?
}

/// A request to stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// Ctrl-C.
    Interrupt,
    /// SIGTERM.
    Terminate,
}

impl Signal {
    /// The exit status by the shells' convention, 128 plus the signal's number.
    pub fn exit_status(self) -> u8 {
        match self {
            Self::Interrupt => 130,
            Self::Terminate => 143,
        }
    }

    /// Ends the process by the signal itself. Shells end a loop or a script only if its command has died of Ctrl-C; an exit
    /// status looks as if the command had dealt with it.
    pub fn die(self) -> ! {
        // The kernel does not let process 1 of a container die of a signal that it sends to itself. The emulation would then abort.
        #[cfg(unix)]
        if !rustix::process::getpid().is_init() {
            let number = match self {
                Self::Interrupt => rustix::process::Signal::INT,
                Self::Terminate => rustix::process::Signal::TERM,
            };
            signal_hook::low_level::emulate_default_handler(number.as_raw()).ok();
        }
        std::process::exit(self.exit_status().into())
    }
}

/// The signals that this process received.
#[derive(Clone)]
pub struct Signals {
    latest: watch::Receiver<Option<Signal>>,
    count: watch::Receiver<u32>,
    is_attended: Arc<AtomicBool>,
    /// Whether Ctrl-C is meant for another program.
    is_muted: Arc<AtomicBool>,
}

impl Signals {
    /// Starts listening; must run inside the runtime.
    pub fn listen() -> io::Result<Self> {
        let (latest_tx, latest) = watch::channel(None);
        let (count_tx, count) = watch::channel(0_u32);
        let is_muted = Arc::new(AtomicBool::new(false));
        let is_foreign = Arc::clone(&is_muted);
        // At once, not when the task below first runs: until then, a signal ends the process.
        #[cfg(unix)]
        let (mut interrupt, mut terminate) = {
            use tokio::signal::unix::{SignalKind, signal};
            (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?)
        };
        tokio::spawn(async move {
            loop {
                #[cfg(unix)]
                let signal = tokio::select! {
                    Some(()) = interrupt.recv() => Signal::Interrupt,
                    Some(()) = terminate.recv() => Signal::Terminate,
                    else => break,
                };
                #[cfg(not(unix))]
                let signal = match tokio::signal::ctrl_c().await {
                    Ok(()) => Signal::Interrupt,
                    Err(_) => break,
                };
                if signal == Signal::Interrupt && is_foreign.load(Ordering::Relaxed) {
                    continue;
                }
                latest_tx.send_replace(Some(signal));
                count_tx.send_modify(|count| *count = count.saturating_add(1));
            }
        });
        Ok(Self { latest, count, is_attended: Arc::default(), is_muted })
    }

    /// Waits for a signal that no command takes care of: the first one, or with a command that finishes in order the second
    /// one or the end of its time.
    pub async fn unattended(&self) -> Signal {
        let first = self.next().await;
        if self.is_attended.load(Ordering::Relaxed) {
            let mut count = self.count.clone();
            let again = count.wait_for(|count| *count > 1);
            tokio::time::timeout(FINISH_MAX, again).await.ok();
        }
        self.received().unwrap_or(first)
    }

    /// Waits for the first signal; a command that calls this promises to finish soon after it.
    pub async fn attended(&self) -> Signal {
        self.is_attended.store(true, Ordering::Relaxed);
        self.next().await
    }

    /// Waits for a signal that has not come yet.
    pub(crate) async fn another(&self) {
        let mut count = self.count.clone();
        count.mark_unchanged();
        if count.changed().await.is_err() {
            pending::<()>().await;
        }
    }

    /// Runs a program that uses the terminal, such as an editor: Ctrl-C is for it alone until `run` is done.
    pub(crate) async fn muted<T>(&self, run: impl Future<Output = T>) -> T {
        self.is_muted.store(true, Ordering::Relaxed);
        let done = run.await;
        // A Ctrl-C from before the program ended may not have been read yet: the timer lets the runtime read it, and the listener
        // runs while this task yields.
        tokio::time::sleep(Duration::from_millis(1)).await;
        tokio::task::yield_now().await;
        self.is_muted.store(false, Ordering::Relaxed);
        done
    }

    /// The latest signal, if any came.
    pub fn received(&self) -> Option<Signal> {
        *self.latest.borrow()
    }

    async fn next(&self) -> Signal {
        let mut latest = self.latest.clone();
        let received = latest.wait_for(Option::is_some).await.map(|signal| *signal);
        match received {
            Ok(Some(signal)) => signal,
            // The listener ended: no signal will ever come.
            Ok(None) | Err(_) => pending().await,
        }
    }
}
