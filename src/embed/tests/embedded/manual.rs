//! The examples of the manual.

use std::time::Duration;

use async_nats::RequestErrorKind;
use nats_rs_embed::Server;
use serde_json::json;

use crate::support::{PATIENCE, Port, connect, create_stream, request};

#[test]
fn the_page_shows_the_tested_examples() {
    let page = include_str!("../../../../docs/topics/embedding.md");
    let blocks: Vec<_> = page.split("```").filter_map(|block| block.strip_prefix("rust\n")).collect();
    assert_eq!(blocks, [include_str!("fixture.rs"), include_str!("edge.rs")]);
}

/// The limit and the number of cores belong to the process, so the test starts its program again.
#[test]
fn sixteen_fixtures_on_sixteen_cores_fit_into_1024_open_files() {
    if std::env::var_os("HAS_FILE_LIMIT").is_none() {
        let mut again = std::process::Command::new("sh");
        again.args(["-c", r#"ulimit -n 1024 && exec "$0" sixteen_fixtures"#]).arg(std::env::current_exe().unwrap());
        let output = again.env("HAS_FILE_LIMIT", "1").env("GOMAXPROCS", "16").output().unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
        return;
    }
    let mut fixtures = Vec::new();
    for _ in 0..16 {
        let store = tempfile::tempdir().unwrap();
        let server = Server::builder().jetstream(&store).start().unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let client = runtime.block_on(connect(&server));
        runtime.block_on(create_stream(&client, "S", 1));
        assert_eq!(runtime.block_on(request(&client, "S", json!(1)))["seq"], 1);
        fixtures.push((client, runtime, server, store));
    }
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
