use futures_util::StreamExt;
use nats_rs_embed::Server;

/// Fields are dropped in this order, so the server stops before its store is removed.
struct Nats {
    client: async_nats::Client,
    _server: Server,
    _store: tempfile::TempDir,
}

async fn nats() -> Result<Nats, async_nats::Error> {
    let store = tempfile::tempdir()?;
    let server = Server::builder().jetstream(&store).start()?;
    let client = async_nats::connect(server.client_url()).await?;
    Ok(Nats { client, _server: server, _store: store })
}

#[tokio::test]
async fn an_order_arrives() -> Result<(), async_nats::Error> {
    let nats = nats().await?;
    let mut orders = nats.client.subscribe("orders.*").await?;
    nats.client.publish("orders.new", "tea".into()).await?;
    assert_eq!(orders.next().await.ok_or("no order")?.payload, "tea");
    Ok(())
}
