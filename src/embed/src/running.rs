//! [`Server`]: a server that runs in a thread group of its own.

use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use disk::ThreadGroup;
use parking_lot::Mutex;
use server::{ConfigSource, HubCommand, JetStreamState, Start};
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::oneshot;

use crate::builder::Builder;
use crate::config::{Config, warn_of_log_output};
use crate::error::Error;

/// `cargo test` runs a test on each core. With threads for each core in each server, the open files would grow with the square of
/// the cores, and exceed the usual limit of 1,024 on 16.
const THREADS_DEFAULT: usize = 2;

/// The pause between two probes of JetStream.
const PROBE_PAUSE: Duration = Duration::from_millis(20);

/// A probe may take this long even if the caller's time is over, so that a short timeout gets a true answer.
const PROBE_TIME_MIN: Duration = Duration::from_secs(1);

/// How long the threads have to end after a fault, which may have kept them from learning of the stop.
const WAIT_AFTER_FAULT_MAX: Duration = Duration::from_secs(10);

/// A running NATS server. Dropping it does the same as [`Server::shutdown`].
#[must_use = "the server stops when this is dropped"]
pub struct Server {
    inner: server::Server,
    threads: Arc<ThreadGroup>,
    /// The hub reads it in each reload, also in those that the system account requests.
    config: Arc<Mutex<Config>>,
    /// Held during a reload, before `config`, so that each caller gets the outcome of its own text.
    reloading: Mutex<()>,
    has_stopped: bool,
}

impl Server {
    /// Returns the settings of a server without JetStream on a free port of 127.0.0.1.
    pub fn builder() -> Builder {
        Builder { config: Config::default(), threads: THREADS_DEFAULT }
    }

    /// Returns the URL for clients on this machine, such as `nats://127.0.0.1:39211`. It contains no credentials.
    pub fn client_url(&self) -> String {
        self.inner.client_url().to_owned()
    }

    /// Returns the address of the monitoring port for clients on this machine, or `None` if the configuration has no such port.
    ///
    /// Configure the port -1 to get a free one. A port on all interfaces has the address 127.0.0.1 here.
    pub fn monitoring_address(&self) -> Option<SocketAddr> {
        self.inner.listeners().monitoring.map(reachable)
    }

    /// Returns the address of the WebSocket port, as [`Server::monitoring_address`] does.
    pub fn websocket_address(&self) -> Option<SocketAddr> {
        self.inner.listeners().websocket.map(reachable)
    }

    /// Returns the address of the MQTT port, as [`Server::monitoring_address`] does.
    pub fn mqtt_address(&self) -> Option<SocketAddr> {
        self.inner.listeners().mqtt.map(reachable)
    }

    /// Returns the address of the port for leafnodes, as [`Server::monitoring_address`] does.
    pub fn leafnode_address(&self) -> Option<SocketAddr> {
        self.inner.listeners().leafnode.map(reachable)
    }

    /// Returns the address of the port for routes, as [`Server::monitoring_address`] does.
    pub fn cluster_address(&self) -> Option<SocketAddr> {
        self.inner.listeners().cluster.map(reachable)
    }

    /// Waits until JetStream is ready as `/readyz` defines it: the streams of this server are usable, and in a cluster it has
    /// joined the others and caught up. Start all servers of a cluster before you wait for one.
    ///
    /// # Errors
    /// [`Error::JetStreamNotReady`] after `timeout`, or up to a second later. [`Error::JetStreamDisabled`] and
    /// [`Error::Stopped`] at once.
    pub fn wait_for_jetstream(&self, timeout: Duration) -> Result<(), Error> {
        let began = Instant::now();
        loop {
            match self.probe(timeout.saturating_sub(began.elapsed()).max(PROBE_TIME_MIN))? {
                JetStreamState::Ready => return Ok(()),
                JetStreamState::Disabled => return Err(Error::JetStreamDisabled),
                JetStreamState::NotReady(reason) if began.elapsed() >= timeout => {
                    return Err(Error::JetStreamNotReady { reason });
                }
                JetStreamState::NotReady(_) => std::thread::sleep(PROBE_PAUSE),
            }
        }
    }

    /// Reads the configuration again, with its includes and certificates, and returns when it is in force.
    ///
    /// # Errors
    /// [`Error::Config`] if it has a mistake or a change that needs a restart, or while JetStream recovers its streams; nothing
    /// has changed then. [`Error::Stopped`] or [`Error::System`].
    pub fn reload(&self) -> Result<(), Error> {
        let _reloading = self.reloading.lock();
        self.request_reload()
    }

    /// Replaces the text or file of the configuration by `text`, and reloads. [`Builder::jetstream`] still applies.
    ///
    /// # Errors
    /// As [`Server::reload`]. The server then keeps its previous text or file.
    pub fn reload_with(&self, text: impl Into<String>) -> Result<(), Error> {
        let _reloading = self.reloading.lock();
        let previous = std::mem::replace(&mut self.config.lock().source, ConfigSource::Text(text.into()));
        self.request_reload().inspect_err(|_| self.config.lock().source = previous)
    }

    /// Stops the server: hands over its leaderships, syncs its streams, closes its connections and ends its threads.
    ///
    /// On return, another server can use its ports and its store. So it also waits for a disk that hangs.
    ///
    /// # Errors
    /// [`Error::Fault`] if a fault has ended the server earlier, or has interrupted the stop.
    pub fn shutdown(mut self) -> Result<(), Error> {
        self.stop()
    }

    pub(crate) fn start(mut config: Config, cores: Option<NonZeroUsize>) -> Result<Self, Error> {
        config.resolve_paths()?;
        let loaded = config.load().map_err(|reason| Error::Config { reason })?;
        // With this level, the name is also on the lines of a host that only logs errors. A parent would stay open until the stop.
        let threads = ThreadGroup::with_cores(
            tracing::error_span!(parent: None, "nats", server = loaded.options.server.name.as_deref()),
            cores,
        );
        let file = config.file();
        let config = Arc::new(Mutex::new(config));
        let latest = Arc::clone(&config);
        let start = Start {
            loaded,
            file,
            reload: Some(Box::new(move || latest.lock().load())),
            git_commit: "",
            owns_process: false,
            configure_log: |options| {
                warn_of_log_output(options);
                Ok(())
            },
        };
        let started = run_aside(&threads, "start", move || {
            warn_of_log_output(&start.loaded.options.logging);
            server::Server::start(start, |_| {}).map_err(Error::of_start)
        });
        let inner = started.inspect_err(|error| wait_for_threads(&threads, matches!(error, Error::Fault)))?;
        Ok(Self { inner, threads, config, reloading: Mutex::default(), has_stopped: false })
    }

    fn probe(&self, time_max: Duration) -> Result<JetStreamState, Error> {
        let busy = || JetStreamState::NotReady("the server has not responded".to_owned());
        let (answer, state) = mpsc::sync_channel(1);
        if let Err(TrySendError::Full(_)) = self.inner.commands().try_send(HubCommand::ProbeJetStream(answer)) {
            return Ok(busy());
        }
        match state.recv_timeout(time_max) {
            Ok(state) => Ok(state),
            Err(RecvTimeoutError::Timeout) => Ok(busy()),
            Err(RecvTimeoutError::Disconnected) => Err(Error::Stopped),
        }
    }

    fn request_reload(&self) -> Result<(), Error> {
        let commands = self.inner.commands();
        run_aside(&self.threads, "reload", move || {
            let (answer, outcome) = oneshot::channel();
            commands.blocking_send(HubCommand::Reload(answer)).map_err(|_| Error::Stopped)?;
            outcome.blocking_recv().map_err(|_| Error::Stopped)?.map_err(|reason| Error::Config { reason })
        })
    }

    fn stop(&mut self) -> Result<(), Error> {
        self.has_stopped = true;
        let stopped = self.inner.shutdown();
        wait_for_threads(&self.threads, stopped.is_err());
        stopped.map_err(|_| Error::Fault)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        if !self.has_stopped {
            // The log has the fault.
            drop(self.stop());
        }
    }
}

impl std::fmt::Debug for Server {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Server").field("client_url", &self.inner.client_url()).finish_non_exhaustive()
    }
}

fn reachable(bound: SocketAddr) -> SocketAddr {
    if bound.ip().is_unspecified() { (Ipv4Addr::LOCALHOST, bound.port()).into() } else { bound }
}

/// Runs `work` on a new thread of the group, and waits for it. Tokio's blocking calls would panic in a runtime of the caller.
fn run_aside<T: Send + 'static>(
    group: &Arc<ThreadGroup>,
    name: &str,
    work: impl FnOnce() -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    let (sender, outcome) = mpsc::sync_channel(1);
    let main = move || drop(sender.send(work()));
    group
        .run(|| threads::tasks::start_plain_thread(name.to_owned(), || {}, main))
        .map_err(|source| Error::System { source })?;
    outcome.recv().map_err(|_| Error::Fault)?
}

fn wait_for_threads(group: &Arc<ThreadGroup>, is_after_fault: bool) {
    if !group.wait(if is_after_fault { WAIT_AFTER_FAULT_MAX } else { Duration::MAX }) {
        group.run(|| tracing::error!("Threads of the server have not ended, and may keep its store locked"));
    }
}
