//! [`StartError`]: why a server does not start.

use jetstream_server::JetStreamError;

use crate::monitor_http::MonitorError;
use crate::publish_view::ViewError;
use crate::resolver::ResolverError;
use crate::tls::TlsError;

/// Why a server does not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A host name has no address.
    #[error("can't find the address of {host}")]
    Host {
        host: String,
        #[source]
        source: std::io::Error,
    },
    /// A port can't be opened.
    #[error("{what}: {address}, {source}")]
    Listen {
        /// Which port has failed, in the words of nats-server, which launchers search for.
        what: &'static str,
        address: String,
        source: std::io::Error,
    },
    /// Accounts or users don't fit together.
    #[error("{0}")]
    View(#[from] ViewError),
    /// The account resolver cannot be started.
    #[error("Could not start resolver: {0}")]
    Resolver(#[from] ResolverError),
    /// TLS can't be set up.
    #[error("{0}")]
    Tls(#[from] TlsError),
    /// Monitoring can't be started.
    #[error("Can't start monitoring: {0}")]
    Monitor(#[from] MonitorError),
    /// JetStream can't be started.
    #[error("Can't start JetStream: {0}")]
    JetStream(#[from] JetStreamError),
    /// The file for the process id can't be written.
    #[error("Could not write pidfile: {path}: {source}")]
    PidFile { path: String, source: std::io::Error },
    /// A thread can't be started.
    #[error("can't start a thread")]
    Thread(#[source] std::io::Error),
    /// The hub has panicked before it was ready.
    #[error("an internal fault interrupted the start; see the log")]
    Fault,
}
