//! A JetStream cluster in one process.

use std::time::Duration;

use nats_rs_embed::Error;
use serde_json::json;

use crate::support::{Cluster, PATIENCE, connect, create_stream, request, stream_info};

#[tokio::test]
async fn three_servers_survive_the_stop_of_their_leader() {
    let cluster = Cluster::new();
    let mut servers = cluster.start();
    let client = connect(&servers[0]).await;
    create_stream(&client, "S", 3).await;
    for seq in 1..=3 {
        let client = connect(&servers[0]).await;
        assert_eq!(request(&client, "S", json!("before")).await["seq"], 2 * seq - 1);
        let name = stream_info(&client, "S").await["cluster"]["leader"].take();
        let leader = (0..3).find(|index| name == format!("n{index}")).unwrap();
        servers.remove(leader).shutdown().unwrap();

        servers[0].wait_for_jetstream(PATIENCE).unwrap();
        let client = connect(&servers[0]).await;
        assert_eq!(request(&client, "S", json!("after")).await["seq"], 2 * seq);
        let info = stream_info(&client, "S").await;
        assert_eq!(info["state"]["messages"], 2 * seq);
        assert_ne!(info["cluster"]["leader"], name);

        servers.insert(leader, cluster.builder(leader).start().unwrap());
        servers[leader].wait_for_jetstream(PATIENCE).unwrap();
    }
}

#[test]
fn the_wait_for_a_cluster_without_a_quorum_ends() {
    let cluster = Cluster::new();
    let alone = cluster.builder(0).start().unwrap();
    let error = alone.wait_for_jetstream(Duration::from_millis(100)).unwrap_err();
    assert!(matches!(error, Error::JetStreamNotReady { .. }), "{error}");
    alone.shutdown().unwrap();
}
