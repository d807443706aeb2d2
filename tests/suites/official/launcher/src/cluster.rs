//! Servers with routes between them.

use crate::port::free_port;
use crate::server::{Server, arguments_of};

/// Three servers with routes between them.
#[derive(Debug)]
pub struct Cluster {
    /// Its members.
    pub servers: Vec<Server>,
}

/// The configuration files of three servers.
#[derive(Debug)]
pub struct Configs<'a>([&'a str; 3]);

impl<'a> From<&'a str> for Configs<'a> {
    fn from(config: &'a str) -> Self {
        Self([config; 3])
    }
}

impl<'a> From<[&'a str; 3]> for Configs<'a> {
    fn from(configs: [&'a str; 3]) -> Self {
        Self(configs)
    }
}

/// Starts three servers in one cluster, with free ports for clients and for routes.
pub fn run_cluster<'a>(configs: impl Into<Configs<'a>>) -> Cluster {
    let Configs(configs) = configs.into();
    let routes = [(); 3].map(|()| format!("nats://127.0.0.1:{}", free_port()));
    let start = |(number, listen): (usize, &String)| {
        let mut arguments = arguments_of(configs[number], None);
        // On all interfaces, nats-server advertises no address if the machine only has the loopback interface.
        arguments.extend(["--addr", "127.0.0.1"].map(str::to_owned));
        let name = format!("node{}", number + 1);
        let flags = ["--server_name", &name, "--cluster_name", "cluster", "--cluster", listen, "--routes"];
        arguments.extend(flags.map(str::to_owned));
        arguments.push(routes.join(","));
        Server::start(arguments)
    };
    Cluster { servers: routes.iter().enumerate().map(start).collect() }
}

impl Cluster {
    /// The URL for clients of the first member.
    pub fn client_url(&self) -> String {
        self.servers[0].client_url()
    }
}
