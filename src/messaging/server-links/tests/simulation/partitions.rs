//! Routes and gateways after a partition, when the connections of JetStream are the first to work again.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use protocol::Frame;
use server_core::{
    Batch, BufferPool, ConnectionId, FrameReceiver, LeafnodeCarrier, Neighbours, ReplicationHost, ReplicationSender,
};

use crate::network::Network;
use crate::{HEALING, seeds};

/// A JetStream that only greets. Its connections live on PINGs, so each of those follows a gap as after an outage.
#[derive(Debug, Default)]
struct Greeter {
    /// The servers that have responded on a second connection.
    reached: Mutex<Vec<String>>,
}

impl ReplicationHost for Greeter {
    fn open(self: Arc<Self>, link: ReplicationSender, _: &mut Batch) -> Box<dyn FrameReceiver> {
        let (outbound, mut pool) = (&link.connection.outbound, BufferPool::default());
        outbound.append_protocol(b"NRF 1 1\r\nx", 0, &mut pool);
        outbound.flush(&mut pool);
        Box::new(Self::default())
    }

    fn open_leafnode(self: Arc<Self>, _: LeafnodeCarrier) -> Box<dyn FrameReceiver> {
        Box::new(Self::default())
    }

    fn handle_refused(&self, _: &str) {}

    fn handle_reached(&self, server_id: &str) {
        self.reached.lock().push(server_id.to_owned());
    }

    fn handle_neighbours(&self, _: Neighbours) {}
}

impl FrameReceiver for Greeter {
    fn handle_traffic(&mut self, _: &mut Batch) {}

    fn handle_frame(&mut self, _: Frame<'_>, _: &mut Batch) -> Result<(), String> {
        Ok(())
    }

    fn is_foreign(&self) -> bool {
        false
    }

    fn handle_closed(&mut self) {}
}

fn connections(network: &Network) -> Vec<ConnectionId> {
    network.servers[0].peering.records().iter().map(|record| record.peer.connection.id).collect()
}

/// For routes and for gateways: the first server, the second one, and the second one at another address.
const CONFIGS: [[&str; 3]; 2] = [
    [
        "cluster { name: A, port: 10 }",
        "cluster { name: A, port: 11, routes: [\"nats://127.0.0.1:10\"] }",
        "cluster { name: A, port: 12, routes: [\"nats://127.0.0.1:10\"] }",
    ],
    [
        "gateway { name: A, port: 20 }",
        "gateway { name: B, port: 21, gateways: [{ name: A, url: \"nats://127.0.0.1:20\" }] }",
        "gateway { name: B, port: 22, gateways: [{ name: A, url: \"nats://127.0.0.1:20\" }] }",
    ],
];

fn start(network: &mut Network, name: &str, config: &str) {
    network.start(&format!("server_name: {name}\njetstream {{}}\n{config}"));
    *network.servers[network.servers.len() - 1].published.replication_host.lock() = Some(Arc::new(Greeter::default()));
}

/// Two servers, of which the first has a subscriber.
fn pair(seed: u64, configs: [&str; 3]) -> Network {
    let mut network = Network::new(seed);
    start(&mut network, "S0", configs[0]);
    start(&mut network, "S1", configs[1]);
    network.send(0, "SUB news 1\r\n");
    network.run(HEALING);
    network
}

#[test]
fn connections_that_are_stuck_are_in_doubt_and_keep_their_messages() {
    let are_in_doubt = |network: &Network| {
        let records = network.servers[0].peering.records();
        records.iter().map(|record| record.peer.is_in_doubt()).collect::<Vec<_>>()
    };
    for (seed, configs) in seeds().zip(CONFIGS.into_iter().cycle()) {
        let mut network = pair(seed, configs);
        let before = connections(&network);
        network.partition();
        network.send(1, "PUB news 0\r\n\r\n");
        network.run(Duration::from_secs(13));
        network.is_down = false;
        network.run(HEALING);
        assert_eq!(are_in_doubt(&network), vec![true; before.len()], "seed {seed}");
        network.retransmit();
        network.settle();
        assert_eq!(network.received(0).len(), 1, "seed {seed}");
        assert_eq!(are_in_doubt(&network), vec![false; before.len()], "seed {seed}");
        assert_eq!(connections(&network), before, "seed {seed}");
    }
}

#[test]
fn one_new_connection_shows_whether_the_server_behind_a_silent_one_responds() {
    for (seed, configs) in seeds().zip(CONFIGS.into_iter().cycle()) {
        for is_over in [true, false] {
            let mut network = Network::new(seed);
            start(&mut network, "S0", configs[0]);
            start(&mut network, "S1", configs[1]);
            // The greeting is the last traffic.
            network.run(Duration::from_secs(1));
            let before = connections(&network);
            let hosts = [0, 1].map(|server| {
                let host = Arc::new(Greeter::default());
                *network.servers[server].published.replication_host.lock() = Some(Arc::clone(&host) as _);
                host
            });
            network.partition();
            network.run(Duration::from_millis(1500));
            network.is_down = !is_over;
            network.run(Duration::from_secs(5));
            for (host, other) in hosts.iter().zip([1, 0]) {
                let id = network.servers[other].published.view().info.server_id.clone();
                assert_eq!(*host.reached.lock(), if is_over { vec![id] } else { Vec::new() }, "seed {seed}");
            }
            assert_eq!(connections(&network), before, "seed {seed}");
        }
    }
}

#[test]
fn the_connections_of_a_server_that_has_restarted_at_another_address_are_closed() {
    for (seed, configs) in seeds().zip(CONFIGS.into_iter().cycle()) {
        // The old connections for frames end before or after the new ones are open.
        for outage in [1, 13] {
            let mut network = pair(seed, configs);
            let before = connections(&network);
            network.partition();
            network.stop(1);
            network.run(Duration::from_secs(outage));
            assert_eq!(connections(&network), before, "seed {seed}");
            network.is_down = false;
            start(&mut network, "S1", configs[2]);
            network.run(Duration::from_secs(13 - outage) + HEALING);
            assert!(connections(&network).iter().all(|id| !before.contains(id)), "seed {seed}");
            network.send(2, "PUB news 0\r\n\r\n");
            network.settle();
            assert_eq!(network.received(0).len(), 1, "seed {seed}");
        }
    }
}
