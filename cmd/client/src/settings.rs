//! [`ConnectionSettings`]: a context, and what one run adds to it.

use std::time::Duration;

use tokio_util::task::TaskTracker;

use crate::context::Context;
use crate::notices::TraceSink;

/// How to connect.
#[derive(Clone)]
pub struct ConnectionSettings {
    /// Servers and login; its paths must already be expanded.
    pub context: Context,
    /// The one `host:port` of the first server that is dialled, instead of those of all servers.
    pub address: Option<String>,
    /// The name shown in lists of connections.
    pub name: String,
    /// Time allowed for connecting and for one request.
    pub timeout: Duration,
    /// Whether own messages come back on own subscriptions.
    pub echo: bool,
    /// Where requests and answers are shown, if at all.
    pub trace: Option<TraceSink>,
    /// The requests that remove what a command has left on the server, such as the consumer of a reader. The process waits
    /// for them before it ends.
    pub farewells: TaskTracker,
}
