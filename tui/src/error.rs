//! What can go wrong between asking a server and showing its answer.

/// Why a sample could not be taken or a screen not be shown.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The monitoring port did not accept a connection.
    #[error("cannot reach {address}: {source}")]
    Unreachable {
        /// Host and port that were tried.
        address: String,
        source: std::io::Error,
    },
    /// The address is not `http://host:port` or `https://host:port`.
    #[error("`{address}` is not a valid monitoring address: {reason}")]
    BadAddress {
        /// The text as given.
        address: String,
        /// What is wrong with it.
        reason: &'static str,
    },
    /// No answer came in time.
    #[error("{address} did not respond within {millis} ms")]
    TimedOut {
        /// Who was asked.
        address: String,
        /// How long the caller waited.
        millis: u128,
    },
    /// The answer was not a success.
    #[error("{address} responded to {path} with status {status}: {text}")]
    Refused {
        /// Who was asked.
        address: String,
        /// The endpoint that was asked.
        path: String,
        status: u16,
        /// First line of the answer.
        text: String,
    },
    /// The connection broke while the answer was read, or it was not HTTP.
    #[error("the response of {address} was interrupted: {source}")]
    Http {
        /// Who was asked.
        address: String,
        /// What the HTTP library said.
        source: http_client::Error,
    },
    /// The answer is larger than this program is willing to hold.
    #[error("the response of {address} is larger than {max_bytes} bytes")]
    TooLarge {
        /// Who was asked.
        address: String,
        max_bytes: usize,
    },
    /// The answer is not the JSON that the endpoint promises.
    #[error("{address} sent an invalid response to {path}: {source}")]
    Malformed {
        /// Who was asked.
        address: String,
        /// The endpoint that was asked.
        path: String,
        /// Where reading stopped.
        source: serde_json::Error,
    },
    /// The files for TLS could not be used.
    #[error("{source}")]
    TlsFiles { source: client::Error },
    /// The handshake failed.
    #[error("TLS with {address} failed: {reason}")]
    Tls {
        /// Who was asked.
        address: String,
        reason: String,
    },
    /// A request over the system account failed.
    #[error("{source}")]
    Request {
        #[from]
        source: client::Error,
    },
    /// A server declined a request over the system account.
    #[error("the server rejected {subject}: {reason}")]
    Declined {
        /// The subject that was asked.
        subject: String,
        reason: String,
    },
    /// No server of that name or id answered.
    #[error("no server named `{name}` responded")]
    UnknownServer {
        /// Name or id as given.
        name: String,
    },
    /// The filter given at the start cannot be read.
    #[error("invalid filter: {reason}")]
    Filter { reason: String },
    /// The terminal could not be set up, drawn to or read.
    #[error("the terminal failed: {source}")]
    Terminal {
        #[from]
        source: std::io::Error,
    },
}

impl Error {
    /// A command or setting that helps, when one is known.
    pub fn hint(&self) -> Option<&'static str> {
        match self {
            Self::Unreachable { .. } => Some(
                "start the server with a monitoring port (`-m 8222` or `http_port: 8222`), or give its address with -s and -m",
            ),
            Self::BadAddress { .. } => {
                Some("give a host with -s and a port with -m, or a URL such as http://127.0.0.1:8222")
            }
            Self::TimedOut { .. } => Some("raise --timeout, or check that the port is the monitoring port"),
            Self::Tls { .. } => Some("name the trusted authority with --cacert, or disable verification with -k"),
            Self::Request { .. } => {
                Some("requests to $SYS need a system account user; use -m to query a monitoring port instead")
            }
            Self::UnknownServer { .. } => Some("list the server names with `nats-rs server ls`"),
            Self::Refused { .. }
            | Self::Http { .. }
            | Self::TooLarge { .. }
            | Self::Malformed { .. }
            | Self::TlsFiles { .. }
            | Self::Filter { .. }
            | Self::Declined { .. }
            | Self::Terminal { .. } => None,
        }
    }
}
