//! One round: a fresh server, one scenario, its figures.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::ClientConfig;
use support::{Certificate, Implementation, Launch, Server, unverifying_client};

use crate::connection::Connection;
use crate::error::BenchError;
use crate::js::{SlowDisk, Sync};
use crate::measure::Figures;
use crate::requests::Inboxes;
use crate::scenario::{Scenario, Work};
use crate::{churn, connecting, delivery, jwt, linked, memory, mqtt, paced, requests, websocket, wildcards};

/// A folder in memory, for rows that would otherwise measure the disk.
pub const TMPFS: &str = "/dev/shm";

/// How long a server may take to be ready again.
const RECOVERY_MAX: Duration = Duration::from_secs(120);

/// What a scenario needs to run.
pub struct Round<'a> {
    /// The server under test.
    pub server: &'a Server,
    /// The other servers, if the scenario has several.
    pub peers: &'a [Server],
    /// TLS settings of the clients, if they use TLS.
    pub tls: Option<Arc<ClientConfig>>,
    /// The port that the clients use instead of the standard one, and whether they compress.
    pub websocket: Option<(SocketAddr, bool)>,
    /// The number of the round, from 1; seeds the random numbers.
    pub number: u64,
    /// Fraction of the defined message counts.
    pub scale: f64,
}

impl Round<'_> {
    /// Opens a client connection.
    pub fn connect(&self) -> Result<Connection, BenchError> {
        self.connect_to(self.server)
    }

    /// Opens a connection for a subscriber: to the other servers in turn, or to the only server.
    pub fn connect_subscriber(&self, index: usize) -> Result<Connection, BenchError> {
        self.connect_to(self.peers.iter().cycle().nth(index).unwrap_or(self.server))
    }

    /// Opens a client connection to one of the servers.
    pub fn connect_to(&self, server: &Server) -> Result<Connection, BenchError> {
        match self.websocket {
            Some((address, offers_deflate)) => Connection::open_websocket(address, offers_deflate),
            None => Connection::open(server.address(), self.tls.as_ref()),
        }
    }

    /// Waits until the first server knows the subscriptions of the others.
    pub fn await_interest(&self) -> Result<(), BenchError> {
        self.peers.iter().try_for_each(|peer| linked::await_interest(self.server, peer))
    }

    /// Waits until every server knows the subscriptions of all others.
    pub fn await_all_interest(&self) -> Result<(), BenchError> {
        for learner in self.servers() {
            for owner in self.servers().filter(|owner| owner.address() != learner.address()) {
                linked::await_interest(learner, owner)?;
            }
        }
        Ok(())
    }

    /// Returns all servers.
    pub fn servers(&self) -> impl Iterator<Item = &Server> {
        std::iter::once(self.server).chain(self.peers)
    }

    /// Returns the resident memory of all servers.
    ///
    /// # Errors
    /// A server has ended.
    pub fn resident_bytes(&self) -> Result<u64, BenchError> {
        Ok(self.servers().map(|server| server.process().resident_bytes()).sum::<Result<_, _>>()?)
    }

    /// Returns the count that is used in place of the defined one; at least 1.
    pub fn scaled(&self, count: u64) -> u64 {
        scaled(count, self.scale)
    }
}

/// Returns a fraction of a count; at least 1.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss,
    reason = "counts stay far below 2^53 and are positive"
)]
pub fn scaled(count: u64, scale: f64) -> u64 {
    ((count as f64 * scale).round() as u64).max(1)
}

/// Runs a scenario once with a fresh server.
///
/// # Errors
/// Whatever keeps the round from having a figure.
pub fn run(
    implementation: Implementation,
    scenario: &Scenario,
    number: u64,
    scale: f64,
) -> Result<Figures, BenchError> {
    let mut launch = Launch::new(implementation);
    let mut tls = None;
    if scenario.is_tls {
        let certificate = Certificate::self_signed("localhost", &["localhost"])?;
        launch = launch
            .config("tls { cert_file: \"@DIR@/server.pem\", key_file: \"@DIR@/server-key.pem\" }")
            .file("server.pem", certificate.certificate_pem)
            .file("server-key.pem", certificate.key_pem);
        tls = Some(unverifying_client(None, rustls::ALL_VERSIONS)?);
    }
    match scenario.work {
        Work::Linked(topology, task) => return linked::run(implementation, topology, task, number, scale),
        Work::Websocket(task) => return websocket::run(implementation, task, number, scale),
        Work::Mqtt(task) => return mqtt::run(implementation, task, scale),
        Work::Jwt(task) => return jwt::run(implementation, task, scale),
        Work::Replicated(task) => return task.run(implementation, number, scale),
        Work::JetStream(work) => {
            launch = launch.config(work.sync.config(implementation));
            if work.sync == Sync::Lazy && work.task.is_on_tmpfs() && Path::new(TMPFS).is_dir() {
                launch = launch.parent(TMPFS);
            }
        }
        Work::Recover(_) => {
            launch = launch.config(Sync::Defaults.config(implementation)).ready_patience(RECOVERY_MAX);
        }
        Work::JustStarted { has_jetstream: true } => launch = launch.config(Sync::Defaults.config(implementation)),
        Work::Reopen(_) => {
            launch = launch.config(Sync::Lazy.config(implementation)).ready_patience(RECOVERY_MAX);
            if Path::new(TMPFS).is_dir() {
                launch = launch.parent(TMPFS);
            }
        }
        Work::Publish { .. }
        | Work::Deliver(_)
        | Work::Wildcards { .. }
        | Work::Requests { .. }
        | Work::Paced { .. }
        | Work::Distinct(_)
        | Work::Churn { .. }
        | Work::Connect { .. }
        | Work::IdleConnections { .. }
        | Work::Subscriptions { .. }
        | Work::JustStarted { has_jetstream: false } => {}
    }
    let disk = SlowDisk::of(if let Work::JetStream(work) = scenario.work { work.sync } else { Sync::Defaults })?;
    let mut server = disk.preload()(launch).start()?;
    let figures = perform(&mut server, (tls, number, scale), scenario.work);
    server.kill()?;
    figures
}

fn perform(
    server: &mut Server,
    (tls, number, scale): (Option<Arc<ClientConfig>>, u64, f64),
    work: Work,
) -> Result<Figures, BenchError> {
    let round = &Round { server, peers: &[], tls, websocket: None, number, scale };
    match work {
        Work::Linked(..) | Work::Websocket(_) | Work::Mqtt(_) | Work::Jwt(_) | Work::Replicated(_) => {
            unreachable!("these scenarios start their own servers")
        }
        Work::Reopen(reopening) => reopening.run(server, scale),
        Work::Recover(recovery) => {
            recovery.load(round)?;
            recovery.restart(server, scale)
        }
        Work::Publish { payload_bytes, block_bytes, messages } => {
            delivery::publish_only(round, payload_bytes, block_bytes, messages)
        }
        Work::Deliver(delivery) => delivery.run(round),
        Work::Wildcards { unique_subjects, messages } => wildcards::run(round, unique_subjects, messages),
        Work::Distinct(ids) => crate::distinct::run(round, ids),
        Work::Requests { requesters, messages } => requests::run(round, requesters, messages, Inboxes::Same),
        Work::Paced { messages, per_second } => paced::run(round, messages, per_second),
        Work::Churn { pairs } => churn::run(round, pairs),
        Work::Connect { threads, each } => connecting::run(round, threads, each),
        Work::JetStream(work) => work.run(round),
        Work::IdleConnections { count } => memory::idle_connections(round, count),
        Work::Subscriptions { count } => memory::subscriptions(round, count),
        Work::JustStarted { .. } => memory::just_started(round),
    }
}
