//! [`Servers`]: one server or three, so that a test is written once for both.

use std::net::SocketAddr;
use std::thread;
use std::time::Duration;

use support::{Cluster, Implementation, Launch, Server};

pub(crate) enum Servers {
    One(Box<Server>),
    Three(Box<Cluster>),
}

impl Servers {
    pub(crate) fn one() -> Self {
        Self::one_with("jetstream { store_dir: \"@DIR@/store\" }")
    }

    pub(crate) fn one_with(config: &str) -> Self {
        let launch = Launch::new(Implementation::NatsRs).config(config).ready_patience(Duration::from_secs(60));
        Self::One(Box::new(launch.start().unwrap()))
    }

    pub(crate) fn three() -> Self {
        Self::Three(Box::new(Cluster::launch(Implementation::NatsRs, 3).start().unwrap()))
    }

    pub(crate) fn all(&self) -> &[Server] {
        match self {
            Self::One(server) => std::slice::from_ref(server),
            Self::Three(cluster) => cluster.servers(),
        }
    }

    pub(crate) fn addresses(&self) -> Vec<SocketAddr> {
        self.all().iter().map(Server::address).collect()
    }

    /// Kills the server that leads a stream (SIGKILL), and starts it again. Other replicas elect a leader before that.
    ///
    /// `before` runs when all replicas are current, and the kill follows at once.
    pub(crate) fn kill_leader(&mut self, stream: &str, before: impl FnOnce()) {
        match self {
            Self::One(server) => {
                before();
                server.kill().and_then(|()| server.restart()).unwrap();
            }
            Self::Three(cluster) => {
                let is_replicated = Cluster::members(&cluster.wait_current(stream).unwrap()).len() > 1;
                let leader = cluster.stream_leader(stream).unwrap();
                before();
                cluster.kill(leader).unwrap();
                if is_replicated {
                    cluster.stream_leader(stream).unwrap();
                }
                cluster.restart(leader).unwrap();
                cluster.wait_ready().unwrap();
            }
        }
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        let logs = self.all().iter().map(Server::log);
        if !thread::panicking() {
            return logs.for_each(|log| assert!(!log.contains("panicked"), "{log}"));
        }
        // A cluster prints its own logs.
        if let Self::One(server) = self {
            eprintln!("{}", server.log());
        }
    }
}
