//! Clients over WebSocket, in raw bytes. A long run repeats most scenarios on nats-server.
//!
//! Leafnodes and clusters are in `tests/suites/links`, cookies with JWTs in `tests/suites/operator`, and browsers in `tests/suites/interop`.

mod client;
mod frames;
mod load;
mod logins;
mod operation;
mod upgrade;

use std::net::SocketAddr;
use std::time::Duration;

use serde_json::Value;
use support::{Implementation, Launch, ReservedPort, Result, Server};

const OURS: Implementation = Implementation::NatsRs;
const THEIRS: Implementation = Implementation::NatsServer;

/// How long anything may take on a busy machine.
const PATIENCE: Duration = Duration::from_secs(60);

/// A server with a WebSocket port.
struct Running {
    server: Server,
    ports: [ReservedPort; 3],
}

impl Running {
    /// `block` is the rest of the `websocket` block, `rest` that of the file. Timeouts that they do not name are long.
    fn start(implementation: Implementation, block: &str, rest: &str) -> Result<Self> {
        let ports = [ReservedPort::new()?, ReservedPort::new()?, ReservedPort::new()?];
        let [client, http, _] = ports.each_ref().map(|port| port.address().port());
        let launch = Launch::new(implementation).config(config(&ports, block, rest));
        Ok(Self { server: launch.reserved_ports(client, http).ready_patience(PATIENCE).start()?, ports })
    }

    fn address(&self) -> SocketAddr {
        self.ports[2].address()
    }

    fn is_ours(&self) -> bool {
        self.server.implementation() == OURS
    }

    fn get(&self, path: &str) -> Result<Value> {
        self.server.monitor(path)?.json()
    }

    /// Replaces the configuration, and returns whether the server has accepted it.
    fn reload(&self, block: &str, rest: &str) -> Result<bool> {
        let text = config(&self.ports, block, rest).replace("@PORT@", &self.server.address().port().to_string());
        std::fs::write(self.server.config_path(), text).expect("the configuration can be written");
        let counts = || {
            ["Reloaded server configuration", "Failed to reload"].map(|line| self.server.log().matches(line).count())
        };
        let before = counts();
        self.server.signal(rustix::process::Signal::HUP)?;
        eventually("a reload", || Ok(counts() != before))?;
        Ok(counts()[0] > before[0])
    }

    /// Compares the result of a case. That of nats-server must differ exactly if `docs/reference/differences-reference.md` lists
    /// the case.
    #[track_caller]
    fn judge(&self, title: &str, got: &str, expected: &str) {
        if !self.is_ours()
            && include_str!("../../../docs/reference/differences-reference.md")
                .contains(&format!("`websocket.{title}`"))
        {
            assert_ne!(got, expected, "{title} is listed as a difference");
        } else {
            assert_eq!(got, expected, "{title}");
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!(
                "{}: {:#?}",
                self.server.implementation(),
                self.server.log().lines().rev().take(10).collect::<Vec<_>>()
            );
        } else if let (true, Ok(metrics)) = (self.is_ours(), self.server.monitor("/metrics")) {
            let has_fault = |line: &str| line.starts_with("natsrs_faults{") && !line.ends_with(" 0");
            assert!(!metrics.text().lines().any(has_fault), "{}", self.server.log());
        }
    }
}

fn config([_, http, websocket]: &[ReservedPort; 3], block: &str, rest: &str) -> String {
    let unless = |text: &str, word: &str, default: &'static str| if text.contains(word) { "" } else { default };
    format!(
        "listen: \"127.0.0.1:@PORT@\"\nserver_name: S1\nhttp: \"{}\"\nwrite_deadline: \"10m\"\n{}\n{rest}\n\
         websocket {{\nlisten: \"{}\"\n{}\n{}\n{block}\n}}",
        http.address(),
        unless(rest, "authorization", "authorization { timeout: 60 }"),
        websocket.address(),
        unless(block, "tls", "no_tls: true"),
        unless(block, "handshake_timeout", "handshake_timeout: \"60s\""),
    )
}

fn eventually(what: &str, mut holds: impl FnMut() -> Result<bool>) -> Result<()> {
    support::wait_until(what, PATIENCE, || Ok(holds()?.then_some(())))
}
