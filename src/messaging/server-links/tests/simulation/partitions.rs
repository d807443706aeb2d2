//! Routes and gateways after a partition, when the connections of JetStream are the first to work again.

use std::sync::Arc;
use std::time::Duration;

use protocol::Frame;
use server_core::{
    Batch, BufferPool, ConnectionId, FrameReceiver, LeafnodeCarrier, Neighbours, ReplicationHost, ReplicationSender,
};

use crate::network::Network;
use crate::{HEALING, seeds};

/// A JetStream that only greets. Its connections live on PINGs, so each of those follows a gap as after an outage.
#[derive(Debug)]
struct Greeter;

impl ReplicationHost for Greeter {
    fn open(self: Arc<Self>, link: ReplicationSender, _: &mut Batch) -> Box<dyn FrameReceiver> {
        let (outbound, mut pool) = (&link.connection.outbound, BufferPool::default());
        outbound.append_protocol(b"NRF 1 1\r\nx", 0, &mut pool);
        outbound.flush(&mut pool);
        Box::new(Self)
    }

    fn open_leafnode(self: Arc<Self>, _: LeafnodeCarrier) -> Box<dyn FrameReceiver> {
        Box::new(Self)
    }

    fn handle_refused(&self, _: &str) {}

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

#[test]
fn connections_that_are_stuck_are_replaced_once_their_server_is_reached_and_others_stay() {
    let cluster = ["cluster { name: A, port: 10 }", "cluster { name: A, port: 11, routes: [\"nats://127.0.0.1:10\"] }"];
    let gateways = [
        "gateway { name: A, port: 20 }",
        "gateway { name: B, port: 21, gateways: [{ name: A, url: \"nats://127.0.0.1:20\" }] }",
    ];
    for (seed, configs) in seeds().zip([cluster, gateways].into_iter().cycle()) {
        let mut network = Network::new(seed);
        for (number, config) in configs.into_iter().enumerate() {
            network.start(&format!("server_name: S{number}\njetstream {{}}\n{config}"));
            *network.servers[number].published.replication_host.lock() = Some(Arc::new(Greeter));
        }
        network.send(0, "SUB news 1\r\n");
        network.run(HEALING);
        let before = connections(&network);
        network.run(HEALING * 2);
        assert_eq!(connections(&network), before, "seed {seed}");

        network.partition();
        network.run(Duration::from_secs(13));
        assert_eq!(connections(&network), before, "nothing shows yet that new ones would work, seed {seed}");
        network.is_down = false;
        network.run(Duration::from_millis(3500));
        network.send(1, "PUB news 0\r\n\r\n");
        network.settle();
        assert_eq!(network.received(0).len(), 1, "seed {seed}");
    }
}
