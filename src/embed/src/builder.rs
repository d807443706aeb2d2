//! [`Builder`]: the settings of a server that has not started.

use std::num::NonZeroUsize;
use std::path::Path;

use server::ConfigSource;

use crate::config::Config;
use crate::error::Error;
use crate::running::Server;

/// The settings of a server, from [`Server::builder`].
///
/// Clients connect to a free port of 127.0.0.1, unless the configuration has `listen`, `host` or `port`. With `port` alone, the
/// host is still 127.0.0.1.
#[derive(Clone)]
#[must_use = "the server runs only after `start`"]
pub struct Builder {
    pub(crate) config: Config,
    pub(crate) threads: usize,
}

impl Builder {
    /// Sets the configuration, in the language of nats-server's files. It replaces an earlier text or file.
    pub fn config(mut self, text: impl Into<String>) -> Self {
        self.config.source = ConfigSource::Text(text.into());
        self
    }

    /// Sets the file that the start and each [`Server::reload`] read. It replaces an earlier text or file.
    pub fn config_file(mut self, path: impl AsRef<Path>) -> Self {
        self.config.source = ConfigSource::File(path.as_ref().to_owned());
        self
    }

    /// Enables JetStream with its store in `directory`, which is created if necessary and stays after the stop.
    ///
    /// It overrides `store_dir` of the configuration, whose other settings of JetStream apply.
    pub fn jetstream(mut self, directory: impl AsRef<Path>) -> Self {
        self.config.store_dir = Some(directory.as_ref().to_owned());
        self
    }

    /// Sets the number of threads for connections, up to 256. JetStream sizes its pools by the same number.
    ///
    /// The default is 2. With 0, it follows the cores and `GOMAXPROCS`, as in `nats-rs serve`.
    pub fn threads(mut self, count: usize) -> Self {
        self.threads = count;
        self
    }

    /// Starts the server, and returns when clients can connect.
    ///
    /// JetStream is ready by then, however long it takes to recover its streams, unless it is clustered; see
    /// [`Server::wait_for_jetstream`]. The server logs to the `tracing` subscriber of the calling thread, in the span `nats`.
    ///
    /// # Errors
    /// [`Error::Config`], [`Error::Listen`], [`Error::StoreInUse`], [`Error::Store`], [`Error::System`] or [`Error::Fault`].
    /// A failed start releases its threads, ports and store.
    pub fn start(self) -> Result<Server, Error> {
        Server::start(self.config, NonZeroUsize::new(self.threads))
    }
}

impl std::fmt::Debug for Builder {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Builder").field("jetstream", &self.config.store_dir).finish_non_exhaustive()
    }
}
