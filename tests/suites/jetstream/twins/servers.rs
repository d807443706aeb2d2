//! The single server or the cluster of one side.

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, Launch, Result, Server, retry};

pub(super) enum Servers {
    Single(Box<Server>),
    Cluster(Box<Cluster>),
}

impl Servers {
    pub(super) fn single(implementation: Implementation, more_config: &str) -> Self {
        let config = format!("jetstream {{ store_dir: \"@DIR@/store\" }}\n{more_config}");
        Self::Single(Box::new(Launch::new(implementation).config(config).start().expect("the server starts")))
    }

    pub(super) fn cluster(implementation: Implementation) -> Self {
        Self::Cluster(Box::new(Cluster::launch(implementation, 3).start().expect("the cluster starts")))
    }

    pub(super) fn is_clustered(&self) -> bool {
        matches!(self, Self::Cluster(_))
    }

    pub(super) fn create_stream(&self, name: &str, config: &Value) -> Result<()> {
        if let Self::Cluster(cluster) = self {
            return cluster.create_stream(config).map(drop);
        }
        let response = self.connect(name)?.api(&format!("STREAM.CREATE.{name}"), config)?;
        match response.get("error") {
            Some(error) => Err(support::Error::Unexpected { expected: "a stream".into(), got: error.to_string() }),
            None => Ok(()),
        }
    }

    /// Connects to the leader of a stream. Other servers learn of its subjects a little later.
    pub(super) fn connect(&self, stream: &str) -> Result<Client> {
        match self {
            Self::Single(server) => Client::connect(server.address(), ""),
            Self::Cluster(cluster) => cluster.client(cluster.stream_leader(stream)?),
        }
    }

    /// Returns the cluster if it consists of nats-servers.
    pub(super) fn reference_cluster(&self) -> Option<&Cluster> {
        match self {
            Self::Cluster(cluster) if cluster.implementation() == Implementation::NatsServer => Some(cluster),
            _ => None,
        }
    }

    /// Waits until the replicas of the only stream are equal. A consumer of nats-server may read any of them.
    pub(super) fn wait_for_replicas(&self) -> Result<()> {
        let Some(cluster) = self.reference_cluster() else { return Ok(()) };
        retry("equal replicas", || {
            let mut replicas = Vec::new();
            for index in cluster.running() {
                let report = cluster.monitor(index, "/jsz?acc=APP&streams=1&config=1")?;
                let stream = &report["account_details"][0]["stream_detail"][0];
                let state = ["messages", "bytes", "last_seq", "consumer_count"].map(|field| &stream["state"][field]);
                replicas.push(json!([stream.get("config").ok_or("no stream")?, state]));
            }
            replicas.dedup();
            if replicas.len() == 1 { Ok(()) } else { Err(json!(replicas).to_string().into()) }
        })
    }

    /// Waits until all servers can route pull requests to a new consumer, which has its own leader with nats-server.
    pub(super) fn wait_for_consumer(&self, stream: &str, consumer: u64) -> Result<()> {
        let Some(cluster) = self.reference_cluster() else { return Ok(()) };
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{stream}.C{consumer}\"");
        retry("the subscription of a consumer on both other servers", || {
            let mut count = 0;
            for index in cluster.running() {
                count += usize::from(cluster.monitor(index, "/routez?subs=1")?.to_string().contains(&subject));
            }
            if count == 2 { Ok(()) } else { Err(format!("{count} have it").into()) }
        })
    }

    /// Restarts the single server, or the leader of a stream.
    pub(super) fn restart(&mut self, stream: &str, is_kill: bool) -> Result<()> {
        let server = match self {
            Self::Single(server) => &mut **server,
            Self::Cluster(cluster) => cluster.server_mut(cluster.stream_leader(stream)?),
        };
        if is_kill {
            server.kill()?;
        } else {
            server.stop()?;
        }
        server.restart()?;
        if let Self::Cluster(cluster) = self {
            cluster.wait_ready()?;
            cluster.wait_current(stream)?;
        }
        Ok(())
    }
}
