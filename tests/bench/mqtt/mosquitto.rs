//! Mosquitto, as a second yardstick for MQTT.

use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use support::{Process, ReservedPort, wait_until};

use crate::error::BenchError;

/// The names of the figures.
pub const CPU_RATIO: &str = "CPU per message / that of Mosquitto";
pub const CPU_MICROS: &str = "Mosquitto's CPU per message, µs";

/// Where Debian installs it, outside of the `PATH` of most users.
const DEBIAN_PROGRAM: &str = "/usr/sbin/mosquitto";

/// A running broker. Dropping it kills it.
pub struct Mosquitto {
    child: Child,
    port: ReservedPort,
}

impl Mosquitto {
    /// Starts it with its configuration in `folder`. It keeps messages in memory, as it does between two saves of its database.
    ///
    /// # Errors
    /// It is not installed, or fails.
    pub fn start(folder: &Path) -> Result<Self, BenchError> {
        let (port, path) = (ReservedPort::new()?, folder.join("mosquitto.conf"));
        let (host, number) = (port.address().ip(), port.address().port());
        // By default, it drops what exceeds 1,000 waiting messages, and delays small packets.
        let config =
            format!("listener {number} {host}\nallow_anonymous true\nmax_queued_messages 0\nset_tcp_nodelay true\n");
        fs::write(&path, config).map_err(BenchError::io("configuring mosquitto"))?;
        let mut command = Command::new(if Path::new(DEBIAN_PROGRAM).exists() { DEBIAN_PROGRAM } else { "mosquitto" });
        command.arg("-c").arg(path).stdout(Stdio::null()).stderr(Stdio::null());
        let broker = Self { child: command.spawn().map_err(BenchError::io("starting mosquitto"))?, port };
        // It changes its user, which hides its sockets from others.
        let accepts = || Ok(std::net::TcpStream::connect(broker.address()).ok().map(drop));
        wait_until("mosquitto", Duration::from_secs(10), accepts)?;
        Ok(broker)
    }

    /// Returns the address of its MQTT port.
    pub fn address(&self) -> SocketAddr {
        self.port.address()
    }

    /// Returns its process.
    pub fn process(&self) -> Process {
        Process::new(self.child.id())
    }
}

impl Drop for Mosquitto {
    fn drop(&mut self) {
        // It may have ended already.
        drop(self.child.kill());
        drop(self.child.wait());
    }
}
