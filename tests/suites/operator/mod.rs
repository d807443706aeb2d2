//! Operator mode and auth callout. A long run repeats most scenarios on nats-server.

mod accounts;
mod callout;
mod client;
mod commands;
mod deletions;
mod imports;
mod logins;
mod rates;
mod resolvers;
mod role_subjects;
mod roles;
mod servers;
mod stores;
mod text;
mod tokens;

use std::time::Duration;

use support::{Implementation, Launch, ReservedPort, Result, Server};

const OURS: Implementation = Implementation::NatsRs;
const THEIRS: Implementation = Implementation::NatsServer;

/// How long anything may take on a busy machine.
const PATIENCE: Duration = Duration::from_secs(60);

const FULL: &str =
    "resolver { type: full, dir: \"@DIR@/jwt\", allow_delete: true, interval: \"200ms\", timeout: \"60s\" }\n";

fn other(implementation: Implementation) -> Implementation {
    if implementation == OURS { THEIRS } else { OURS }
}

/// A server whose ports stay reserved.
struct Running {
    server: Server,
    _ports: [ReservedPort; 2],
}

impl std::ops::Deref for Running {
    type Target = Server;

    fn deref(&self) -> &Server {
        &self.server
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // Only shown if the test fails.
        let log = self.server.log();
        eprintln!(
            "{}: {:#?}",
            self.implementation().short_name(),
            log.lines().filter(|line| !line.contains("[INF]")).collect::<Vec<_>>()
        );
    }
}

fn start(implementation: Implementation, config: &str) -> Result<Running> {
    launch(Launch::new(implementation), config)
}

fn launch(launch: Launch, config: &str) -> Result<Running> {
    let ports = [ReservedPort::new()?, ReservedPort::new()?];
    let [port, http_port] = ports.each_ref().map(|port| port.address().port());
    let timeout = if config.contains("auth_callout") { "" } else { "authorization { timeout: 60 }" };
    let config = format!("server_name: S{port}\nhttp: \"127.0.0.1:@HTTP_PORT@\"\n{timeout}\n{config}\n");
    let server = launch.config(config).reserved_ports(port, http_port).ready_patience(PATIENCE).start()?;
    Ok(Running { server, _ports: ports })
}

/// The cluster blocks of two servers with one route.
fn cluster(seed: &ReservedPort) -> [String; 2] {
    let (address, common) = (seed.address(), "name: C, pool_size: -1");
    [
        format!("cluster {{ {common}, listen: \"{address}\" }}\n"),
        format!("cluster {{ {common}, listen: \"127.0.0.1:-1\", routes: [\"nats://{address}\"] }}\n"),
    ]
}

fn eventually(what: &str, mut holds: impl FnMut() -> Result<bool>) -> Result<()> {
    support::wait_until(what, PATIENCE, || Ok(holds()?.then_some(())))
}
