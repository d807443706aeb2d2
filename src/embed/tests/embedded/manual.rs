//! The examples of the manual.

use std::time::Duration;

use async_nats::RequestErrorKind;
use nats_rs_embed::Server;
use serde_json::json;

use crate::support::{PATIENCE, Port, connect, request};

#[test]
fn the_page_shows_the_tested_examples() {
    let page = include_str!("../../../../docs/embedding.md");
    let blocks: Vec<_> = page.split("```").filter_map(|block| block.strip_prefix("rust\n")).collect();
    assert_eq!(blocks, [include_str!("fixture.rs"), include_str!("edge.rs")]);
}

#[tokio::test]
async fn a_hub_that_starts_later_reaches_the_edge_application_and_its_jetstream() {
    let (port, store) = (Port::reserve(), tempfile::tempdir().unwrap());
    let use_from_hub = async {
        let hub = Server::builder().config(format!("leafnodes {{ listen: '{}' }}", port.address)).start().unwrap();
        let client = connect(&hub).await;
        let status = loop {
            match client.request("shop7.status", "".into()).await {
                // The leafnode has not connected yet.
                Err(error) if error.kind() == RequestErrorKind::NoResponders => {
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
                response => break response.unwrap(),
            }
        };
        assert_eq!(status.payload, "open");
        request(&client, "$JS.shop7.API.STREAM.CREATE.SALES", json!({ "name": "SALES" })).await;
    };
    let url = format!("nats://{}", port.address);
    tokio::time::timeout(PATIENCE, crate::edge::run(&url, store.path(), use_from_hub)).await.unwrap().unwrap();
    assert!(store.path().join("jetstream/$G/streams/SALES").is_dir());
}
