//! [`SilentWorkers`]: workers that send one long pull request, and have neither heartbeats nor a timeout to notice its loss.

use serde_json::{Value, json};
use support::{Client, Cluster, Error, Result, retry};

const STREAM: &str = "SILENT";

/// One worker on each server, each with a consumer of its own. It pulls again only after a status or a lost connection.
pub(crate) struct SilentWorkers {
    clients: Vec<Client>,
    published: u64,
}

impl SilentWorkers {
    /// Creates their stream, and leaves them waiting.
    pub(crate) fn start(cluster: &Cluster) -> Result<Self> {
        cluster.create_stream(&json!({"name": STREAM, "num_replicas": 3}))?;
        let start = |index| {
            let config = json!({"durable_name": format!("w{index}"), "ack_policy": "all", "ack_wait": 1_000_000_000});
            let request = json!({"stream_name": STREAM, "config": config});
            cluster.api(&format!("CONSUMER.CREATE.{STREAM}.w{index}"), &request)?;
            connect(cluster, index)
        };
        Ok(Self { clients: (0..cluster.servers().len()).map(start).collect::<Result<_>>()?, published: 0 })
    }

    /// Publishes a message after the faults have ended, and waits until each worker has it.
    pub(crate) fn expect_delivery(&mut self, cluster: &Cluster) -> Result<()> {
        self.published += 1;
        let text = self.published.to_string();
        retry("a message for the silent workers", || {
            let mut client = cluster.client(0)?;
            client.set_patience(std::time::Duration::from_secs(1));
            let ack = client.request(STREAM, &[("Nats-Msg-Id", &text)], text.as_bytes())?.json();
            if ack["seq"] == self.published { Ok(()) } else { Err(ack.to_string().into()) }
        })?;
        for (index, client) in self.clients.iter_mut().enumerate() {
            retry(&format!("message {text} at the silent worker of {}", Cluster::name(index)), || {
                match client.wait_for("a message or a status", |_| true) {
                    Ok(it) if it.payload == text.as_bytes() => return Ok(client.publish(&it.reply, "", &[], b"")?),
                    Ok(it) if it.status().is_some() => pull(client, index)?,
                    Ok(_) => {}
                    Err(silence @ Error::Deadline { .. }) => return Err(silence.into()),
                    Err(_) => *client = connect(cluster, index)?,
                }
                Err("it has received only statuses and earlier messages".into())
            })?;
        }
        Ok(())
    }

    /// Deletes their stream.
    pub(crate) fn finish(self, cluster: &Cluster) {
        // A repeated deletion is an error. The comparison of the replicas finds a stream that is left.
        drop((self.clients, cluster.api(&format!("STREAM.DELETE.{STREAM}"), &Value::Null)));
    }
}

fn connect(cluster: &Cluster, index: usize) -> Result<Client> {
    let mut client = cluster.client(index)?;
    pull(&mut client, index)?;
    Ok(client)
}

fn pull(client: &mut Client, index: usize) -> Result<()> {
    let body = br#"{"batch":1000000,"expires":3600000000000}"#;
    client.send_request(&format!("$JS.API.CONSUMER.MSG.NEXT.{STREAM}.w{index}"), &[], body).map(drop)
}
