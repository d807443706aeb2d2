//! [`Server`]: how a program starts the hub, sends it commands and stops it.

use std::net::SocketAddr;
use std::thread::JoinHandle;
use std::time::Duration;

use server_links::PortKind;
use threads::fault::Fault;
use tokio::sync::mpsc::{self, error::TrySendError};

use crate::client_port::ClientPort;
use crate::hub::{Hub, ServerFault};
use crate::hub_command::HubCommand;
use crate::monitor_http::MonitorHttp;
use crate::start::Start;
use crate::start_error::StartError;

/// Commands that may wait for the hub. With more, a request in the system account fails, and other senders wait.
const COMMANDS_MAX: usize = 64;

/// How often the stop looks for room among them.
const ROOM_POLL: Duration = Duration::from_millis(5);

/// A running server. Dropping it stops the server.
#[derive(Debug)]
pub struct Server {
    /// `None` once it was joined.
    hub: Option<JoinHandle<Result<Result<(), ServerFault>, Fault>>>,
    commands: mpsc::Sender<HubCommand>,
    address: SocketAddr,
    client_url: String,
    listeners: Listeners,
}

/// The bound addresses of the optional ports. A reload cannot change them.
#[derive(Clone, Copy, Debug)]
pub struct Listeners {
    pub monitoring: Option<SocketAddr>,
    pub websocket: Option<SocketAddr>,
    pub mqtt: Option<SocketAddr>,
    pub leafnode: Option<SocketAddr>,
    pub cluster: Option<SocketAddr>,
}

impl Server {
    /// Starts a server in the caller's [`disk::ThreadGroup`], and returns when clients can connect.
    ///
    /// `before_ready` runs in the runtime of the hub, before the server writes its process files and logs that it is ready.
    ///
    /// # Errors
    /// Ports that can't be opened, accounts that don't fit together. What had started is stopped.
    pub fn start(
        start: Start,
        before_ready: impl FnOnce(mpsc::Sender<HubCommand>) + Send + 'static,
    ) -> Result<Self, StartError> {
        let (commands, inbox) = mpsc::channel(COMMANDS_MAX);
        let mut hub = Hub::new(start, commands.clone())?;
        let address = hub.client_ports.standard();
        let client_url = hub.client_ports.local_url(&hub.options);
        let listeners = Listeners {
            monitoring: hub.monitor.as_ref().map(MonitorHttp::address),
            websocket: hub.client_ports.address(ClientPort::Websocket),
            mqtt: hub.client_ports.address(ClientPort::Mqtt),
            leafnode: hub.peer_ports.address(PortKind::Leafnode),
            cluster: hub.peer_ports.address(PortKind::Route),
        };
        let doors = hub.start()?;
        let (report, ready) = std::sync::mpsc::sync_channel(1);
        let run = move || {
            before_ready(hub.commands.clone());
            hub.run(inbox, doors, report)
        };
        let hub = threads::tasks::start_thread("hub".to_owned(), || {}, run).map_err(StartError::Thread)?;
        let server = Self { hub: Some(hub), commands, address, client_url, listeners };
        ready.recv().map_err(|_| StartError::Fault)??;
        Ok(server)
    }

    /// Where clients connect.
    pub fn client_address(&self) -> SocketAddr {
        self.address
    }

    /// The same as a URL, for a client on this machine.
    pub fn client_url(&self) -> &str {
        &self.client_url
    }

    pub fn listeners(&self) -> Listeners {
        self.listeners
    }

    /// The inbox of the hub.
    pub fn commands(&self) -> mpsc::Sender<HubCommand> {
        self.commands.clone()
    }

    /// Stops the server, and waits as [`Self::wait`] does.
    ///
    /// # Errors
    /// As [`Self::wait`].
    pub fn shutdown(&mut self) -> Result<(), ServerFault> {
        // `blocking_send` would panic in a runtime of the caller.
        while let Err(TrySendError::Full(_)) = self.commands.try_send(HubCommand::Stop) {
            std::thread::sleep(ROOM_POLL);
        }
        self.wait()
    }

    /// Waits until the server has stopped, so that the process may exit. A recovery, backup or report may still have files
    /// open; [`disk::ThreadGroup::wait`] waits for those.
    ///
    /// # Errors
    /// [`ServerFault`] when it had to stop because one of its threads has failed; the log names the thread and the place.
    /// Only the first call reports that.
    pub fn wait(&mut self) -> Result<(), ServerFault> {
        let Some(hub) = self.hub.take() else { return Ok(()) };
        hub.join().ok().and_then(Result::ok).unwrap_or(Err(ServerFault))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // The log has the fault.
        let _ = self.shutdown();
    }
}
