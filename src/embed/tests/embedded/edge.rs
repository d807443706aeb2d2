use std::path::Path;
use std::time::Duration;

use futures_util::StreamExt;
use nats_rs_embed::Server;

/// Answers requests from this site and from the hub, until `stop` is ready.
pub(crate) async fn run(hub_url: &str, store: &Path, stop: impl Future) -> Result<(), async_nats::Error> {
    let config = format!(
        "server_name: shop-7
         jetstream {{ domain: shop7 }}
         leafnodes {{ remotes: [{{ url: {hub_url:?} }}] }}"
    );
    let server = Server::builder().config(config).jetstream(store).start()?;
    server.wait_for_jetstream(Duration::from_secs(60))?;

    let client = async_nats::connect(server.client_url()).await?;
    let mut requests = std::pin::pin!(client.subscribe("shop7.status").await?.take_until(stop));
    while let Some(request) = requests.next().await {
        if let Some(reply) = request.reply {
            client.publish(reply, "open".into()).await?;
        }
    }
    client.flush().await?;
    Ok(server.shutdown()?)
}
