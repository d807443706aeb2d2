//! [`Error`], and how the errors of the inner crates map to it.

use std::io;
use std::path::PathBuf;

use raft_node::NodeError;
use server::{JetStreamError, MonitorError, StartError};

/// Why a call has failed. Match on the variants; the texts may change.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The configuration, or a file or resolver that it names, cannot be used. After a reload, the previous one stays in force.
    #[error("cannot use the configuration: {reason}")]
    #[non_exhaustive]
    Config {
        /// The mistakes, one on each line.
        reason: String,
    },
    /// A port cannot be opened.
    #[error("cannot listen on {address}: {source}")]
    #[non_exhaustive]
    Listen {
        /// The address as configured.
        address: String,
        /// The cause, such as [`io::ErrorKind::AddrInUse`].
        source: io::Error,
    },
    /// Another server or a tool uses the store, in this process or another.
    #[error("the storage directory {} is in use: {reason}", directory.display())]
    #[non_exhaustive]
    StoreInUse {
        /// The storage directory.
        directory: PathBuf,
        /// Which process uses it, if that is known.
        reason: String,
    },
    /// JetStream cannot open its store.
    #[error("cannot start JetStream: {reason}")]
    #[non_exhaustive]
    Store {
        /// What is wrong with it.
        reason: String,
    },
    /// The operating system has refused a thread, or the descriptors for one.
    #[error("cannot start a thread: {source}")]
    #[non_exhaustive]
    System {
        /// The error of the operating system.
        source: io::Error,
    },
    /// Neither the builder nor the configuration enables JetStream.
    #[error("JetStream is not enabled")]
    JetStreamDisabled,
    /// JetStream has not become ready in time. The server continues.
    #[error("JetStream is not ready: {reason}")]
    #[non_exhaustive]
    JetStreamNotReady {
        /// What it was waiting for.
        reason: String,
    },
    /// The server has stopped by itself, for example because its certificate was revoked.
    #[error("the server has stopped; see its log")]
    Stopped,
    /// A thread that the server needs has failed.
    #[error("the server has had an internal fault; see its log")]
    Fault,
}

// These are no implementations of `From`, which would make the inner types a part of the API.
impl Error {
    pub(crate) fn of_start(error: StartError) -> Self {
        match error {
            StartError::Host { host: address, source }
            | StartError::Listen { address, source, .. }
            | StartError::Monitor(MonitorError::Listen { address, source }) => Self::Listen { address, source },
            StartError::View(_)
            | StartError::Resolver(_)
            | StartError::Tls(_)
            | StartError::Monitor(_)
            | StartError::PidFile { .. } => Self::Config { reason: error.to_string() },
            StartError::JetStream(error) => Self::of_jetstream(error),
            StartError::Thread(source) => Self::System { source },
            StartError::Fault => Self::Fault,
        }
    }

    fn of_jetstream(error: JetStreamError) -> Self {
        match error {
            JetStreamError::InUse { dir, holder } => Self::StoreInUse { directory: dir.into(), reason: holder },
            JetStreamError::Hold { dir, source } if source.is_locked() => {
                Self::StoreInUse { directory: dir.into(), reason: source.to_string() }
            }
            JetStreamError::SystemAccount { .. }
            | JetStreamError::TooLittleRoom { .. }
            | JetStreamError::Node(NodeError::NoRoutes) => Self::Config { reason: error.to_string() },
            JetStreamError::NoDirectory { .. }
            | JetStreamError::MisplacedAccount { .. }
            | JetStreamError::Hold { .. }
            | JetStreamError::Layout(_)
            | JetStreamError::Level(_)
            | JetStreamError::Journal(_)
            | JetStreamError::ClusterStore { .. }
            | JetStreamError::UnadoptedStore { .. }
            | JetStreamError::SetAside(_)
            | JetStreamError::Node(_) => Self::Store { reason: error.to_string() },
            JetStreamError::Thread(source) => Self::System { source },
            JetStreamError::Fault => Self::Fault,
        }
    }
}
