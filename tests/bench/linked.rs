//! cl: several servers with routes, a leafnode or gateways between them. The CPU time is that of all servers.

use std::fmt::Write;
use std::thread;
use std::time::Duration;

use support::{Implementation, Launch, ReservedPort, Server, wait_until};

use crate::delivery::Delivery;
use crate::error::BenchError;
use crate::measure::{Figures, Memory, Span};
use crate::memory::{SETTLE_AFTER, SETTLE_BEFORE};
use crate::requests::{self, Inboxes};
use crate::round::Round;

/// How long servers may take to connect to each other, or to learn of interest.
const PATIENCE: Duration = Duration::from_secs(120);

/// Connections between two servers of a cluster: the default pool, and one for the system account.
const ROUTES_PER_PEER: usize = 4;

/// How the servers are connected. Publishers and requesters use the first one.
#[derive(Clone, Copy, Debug)]
pub enum Topology {
    /// Three servers with routes.
    Cluster,
    /// A hub and a leafnode.
    Leafnode,
    /// Two clusters of one server each.
    Gateway,
}

/// What the clients do.
#[derive(Clone, Copy, Debug)]
pub enum LinkedTask {
    /// Subscribers use the other servers in turn; members of a queue group use all servers.
    Deliver(Delivery),
    /// Requests with a new inbox each; the responder uses the second server.
    Requests {
        /// Connections that request.
        requesters: usize,
        messages: u64,
    },
    /// Subscriptions on the first server, until all servers know them. The memory is that of the second server.
    Interest { count: u64 },
}

/// Starts the servers and runs the task.
pub fn run(
    implementation: Implementation,
    topology: Topology,
    task: LinkedTask,
    number: u64,
    scale: f64,
) -> Result<Figures, BenchError> {
    let ports = [ReservedPort::new()?, ReservedPort::new()?, ReservedPort::new()?];
    let mut servers: Vec<Server> = Vec::new();
    for (index, block) in topology.blocks(&ports).iter().enumerate() {
        let config = format!("server_name: S{index}\nhttp: \"127.0.0.1:@HTTP_PORT@\"\n{block}");
        servers.push(Launch::new(implementation).config(config).start()?);
        if matches!(topology, Topology::Cluster) {
            for server in &servers {
                wait_until("all routes", PATIENCE, || {
                    Ok((server.monitor("/routez")?.json()?["num_routes"] == index * ROUTES_PER_PEER).then_some(()))
                })?;
            }
        }
    }
    let round = &Round { server: &servers[0], peers: &servers[1..], tls: None, websocket: None, number, scale };
    for peer in round.peers {
        await_interest(round.server, peer)?;
        await_interest(peer, round.server)?;
    }
    match task {
        LinkedTask::Deliver(delivery) => delivery.run(round),
        LinkedTask::Requests { requesters, messages } => requests::run(round, requesters, messages, Inboxes::New),
        LinkedTask::Interest { count } => interest(round, round.scaled(count)),
    }
}

/// Waits until `learner` knows the subscriptions that `owner` has now.
///
/// Servers announce interest in order, so it is enough that a message reaches one more subscription.
pub fn await_interest(learner: &Server, owner: &Server) -> Result<(), BenchError> {
    let mut subscriber = owner.open()?;
    let subject = format!("probe.{}.{}", owner.address().port(), subscriber.info()?["client_id"]);
    subscriber.send(format!("CONNECT {{\"verbose\":false}}\r\nSUB {subject} 1\r\n"))?;
    let mut publisher = learner.connect()?;
    Ok(wait_until("interest on another server", PATIENCE, || {
        publisher.send(format!("PUB {subject} 0\r\n\r\n"))?;
        let (bytes, _) = subscriber.read_for(Duration::from_millis(5))?;
        Ok(memchr::memmem::find(&bytes, b"MSG ").map(drop))
    })?)
}

impl Topology {
    /// Returns the block of each server's configuration that connects it to the others.
    fn blocks(self, ports: &[ReservedPort; 3]) -> Vec<String> {
        let [first, second, third] = ports.each_ref().map(ReservedPort::address);
        match self {
            Self::Cluster => {
                let seed = format!("routes: [\"nats://{first}\"]");
                [(first, ""), (second, &seed), (third, &seed)]
                    .map(|(own, routes)| format!("cluster {{ name: C, listen: \"{own}\"\n{routes} }}"))
                    .into()
            }
            Self::Leafnode => vec![
                format!("leafnodes {{ listen: \"{first}\" }}"),
                format!("leafnodes {{ remotes: [{{ url: \"nats://{first}\" }}] }}"),
            ],
            Self::Gateway => {
                let all = format!("[{{ name: A, url: \"nats://{first}\" }}, {{ name: B, url: \"nats://{second}\" }}]");
                [("A", first), ("B", second)]
                    .map(|(name, own)| format!("gateway {{ name: {name}, listen: \"{own}\", gateways: {all} }}"))
                    .into()
            }
        }
    }
}

fn interest(round: &Round<'_>, count: u64) -> Result<Figures, BenchError> {
    let mut connection = round.connect()?;
    let mut text = String::new();
    for i in 0..count {
        writeln!(text, "SUB ms.{}.{i} {}\r", i / 1000, i + 1).expect("writing to a string");
    }
    let holder = round.peers[0].process();
    thread::sleep(SETTLE_BEFORE);
    let before_bytes = holder.resident_bytes()?;
    let span = Span::begin_all(round.servers())?;
    connection.send(text.as_bytes())?;
    connection.ping()?;
    for peer in round.peers {
        await_interest(peer, round.server)?;
    }
    let figures = span.end(count)?;
    thread::sleep(SETTLE_AFTER);
    let memory = Memory { before_bytes, after_bytes: holder.resident_bytes()?, items: count };
    Ok(Figures { memory: Some(memory), ..figures })
}
