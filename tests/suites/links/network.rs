//! The servers of one scenario: which program each one runs, their ports, and waiting for their state.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use std::{fs, thread};

use rustix::process::Signal;
use serde_json::Value;
use support::{Implementation, Launch, Proxy, ReservedPort, Server, operator_config, released_server};
use test_size::size;

use crate::links::client::Client;
use crate::links::config::{ACCOUNTS, Kind, cluster};

/// The programs of a mix take turns in the order in which a scenario starts its servers.
pub const MIXES: &[&str] = &["ours", "ours,go", "go,ours"];
pub const OLD_MIXES: &[&str] = &["ours,2.10.26", "2.10.26,ours", "ours,2.12.8", "2.12.8,ours"];
pub const OURS: &[&str] = &["ours"];

/// Connections between two servers of a cluster: the default pool, and one for the system account.
pub const ROUTES_PER_PEER: usize = 4;

/// Returns [`OURS`] in a sample, and else [`MIXES`]. It is for scenarios whose part of the protocol another one tries
/// with nats-server in every run.
pub fn long_mixes() -> &'static [&'static str] {
    size(OURS, MIXES, MIXES)
}

/// Returns `mixes`, and in a long run also the mixes with 2.10.
pub fn and_old(mixes: &[&'static str]) -> Vec<&'static str> {
    [mixes, &OLD_MIXES[..count(0, 2)]].concat()
}

/// Runs a scenario in the [`long_mixes`].
pub fn in_mixes(scenario: impl Fn(&Network) + Sync) {
    run(long_mixes(), &[()], |network, ()| scenario(network));
}

/// Runs a scenario for each mix and each case, all at the same time.
///
/// Of more than three cases, a sample of [`MIXES`] tries only the first one with nats-server.
pub fn run<C: Copy + Debug + Sync>(mixes: &[&str], cases: &[C], scenario: impl Fn(&Network, C) + Sync) {
    let chosen = support::chosen_servers();
    let mixes = chosen.as_deref().map_or(mixes.to_vec(), |mix| vec![mix]);
    let cases_of = |mix: &str| {
        let is_covered = mix != "ours" && mixes == MIXES && cases.len() > 3;
        cases.iter().take(if is_covered { count(1, cases.len()) } else { cases.len() })
    };
    thread::scope(|scope| {
        for (mix, case) in mixes.iter().flat_map(|mix| cases_of(mix).map(move |case| (mix, case))) {
            let named = thread::Builder::new().name(format!("{mix} {case:?}"));
            named.spawn_scoped(scope, || scenario(&Network::new(mix), *case)).expect("a thread starts");
        }
    });
}

/// Chooses between the count of a normal run and that of a long one.
pub fn count(normal: usize, full: usize) -> usize {
    if test_size::is_long() { full } else { normal }
}

/// How long a test waits for a condition.
pub const PATIENCE: Duration = Duration::from_secs(60);

/// Waits until `look` returns `expected`. The pauses grow, so that waiting tests leave the CPU to the servers.
#[track_caller]
pub fn eventually<T: Debug + PartialEq<E>, E: Debug>(what: &str, expected: E, mut look: impl FnMut() -> T) {
    let start = Instant::now();
    loop {
        let seen = look();
        if seen == expected {
            return;
        }
        assert!(start.elapsed() < PATIENCE, "{what}: expected {expected:?}, but it is still {seen:?}");
        thread::sleep((start.elapsed() / 3).clamp(Duration::from_millis(2), Duration::from_millis(80)));
    }
}

/// Returns the elements of a JSON array, which servers omit if it is empty.
pub fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// Returns one text field of each element, sorted; a missing field is empty.
pub fn column(list: &Value, key: &str) -> Vec<String> {
    let mut texts: Vec<String> = items(list).iter().map(|item| item[key].as_str().unwrap_or("").into()).collect();
    texts.sort();
    texts
}

/// The ports of a scenario. They stay reserved until all of its servers have ended.
pub struct Network {
    programs: Vec<String>,
    started: Cell<usize>,
    ports: RefCell<BTreeMap<String, ReservedPort>>,
}

impl Network {
    pub fn new(mix: &str) -> Self {
        support::raise_open_files_limit().expect("the limit can be raised");
        Self { programs: mix.split(',').map(Into::into).collect(), started: Cell::new(0), ports: RefCell::default() }
    }

    /// Returns the address with this name, such as `A.route`; the first call reserves it.
    pub fn address(&self, name: &str) -> SocketAddr {
        let mut ports = self.ports.borrow_mut();
        ports.entry(name.into()).or_insert_with(|| ReservedPort::new().expect("a port is free")).address()
    }

    /// Starts a proxy on the address `own` that forwards to the address `target`.
    pub fn proxy(&self, own: &str, target: &str) -> Proxy {
        Proxy::start(self.address(own), self.address(target)).expect("the port is reserved")
    }

    /// Starts the next program of the mix. In `blocks`, `<B.route>` is an address, and `<route>` the server's own.
    pub fn start(&self, name: &str, blocks: &[&str]) -> Node<'_> {
        self.start_with_flags(name, blocks, "")
    }

    pub fn start_with_flags(&self, name: &str, blocks: &[&str], flags: &str) -> Node<'_> {
        let program = &self.programs[self.started.replace(self.started.get() + 1) % self.programs.len()];
        self.start_program(program, name, blocks, flags)
    }

    pub fn start_program<'a>(&'a self, program: &'a str, name: &str, blocks: &[&str], flags: &str) -> Node<'a> {
        let launch = match program {
            "ours" => Launch::new(Implementation::NatsRs),
            "go" => Launch::new(Implementation::NatsServer),
            version => Launch::new(Implementation::NatsServer).program(released_server(version).expect("a release")),
        };
        if program.starts_with("2.10.") {
            support::needs_configured_accounts("nats-server 2.10 has no default_sentinel");
        }
        let port = |kind| self.address(&format!("{name}.{kind}")).port();
        let launch = launch.config(self.config(name, blocks)).reserved_ports(port("client"), port("http"));
        let launch = self.fill(name, flags).split_whitespace().fold(launch, Launch::argument);
        let server = launch.ready_patience(PATIENCE).start().unwrap_or_else(|error| panic!("{name}: {error}"));
        Node { network: self, name: name.into(), program, server }
    }

    /// Starts a cluster whose servers have a route to the first one, and waits for the full mesh.
    pub fn cluster<const N: usize>(&self, name: &str, servers: [&str; N], blocks: &[&str]) -> [Node<'_>; N] {
        let mut nodes = Vec::new();
        for server in servers {
            let block = cluster(name, &servers[..nodes.len().min(1)], "connect_retries: 60");
            nodes.push(self.start(server, &[blocks, &[&block]].concat()));
            for node in &nodes {
                node.await_routes((nodes.len() - 1) * ROUTES_PER_PEER);
            }
        }
        nodes.try_into().ok().expect("each name has a server")
    }

    /// Starts the servers A and B with [`ACCOUNTS`], and waits until B has connected to A in all accounts.
    pub fn pair(&self, kind: Kind) -> [Node<'_>; 2] {
        self.pair_with(kind, ACCOUNTS)
    }

    pub fn pair_with(&self, kind: Kind, accounts: &str) -> [Node<'_>; 2] {
        let a = self.start("A", &[accounts, &kind.accepting("")]);
        let b = self.start("B", &[accounts, &kind.soliciting("A", "")]);
        a.await_peer(kind);
        b.await_peer(kind);
        [a, b]
    }

    fn config(&self, name: &str, blocks: &[&str]) -> String {
        let blocks = blocks.join("\n");
        let mut text = String::from("listen: \"127.0.0.1:@PORT@\"\nhttp: \"<http>\"\nauthorization { timeout: 60 }\n");
        if !blocks.contains("server_name") {
            text += &format!("server_name: {name}\n");
        }
        self.fill(name, &(text + &blocks))
    }

    /// Replaces addresses with their names.
    pub fn name_addresses(&self, text: &str) -> String {
        self.ports
            .borrow()
            .iter()
            .fold(text.into(), |text, (name, port)| text.replace(&port.address().to_string(), name))
    }

    /// Replaces the names of addresses.
    fn fill(&self, own: &str, text: &str) -> String {
        let mut parts = text.split('<');
        let mut filled = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (name, rest) = part.split_once('>').expect("the name of an address ends");
            let name = if name.contains('.') { name.into() } else { format!("{own}.{name}") };
            filled += &format!("{}{rest}", self.address(&name));
        }
        filled
    }
}

/// A running server. If its test fails, it prints the end of its log; otherwise, it must not have counted a fault.
pub struct Node<'a> {
    network: &'a Network,
    program: &'a str,
    pub name: String,
    pub server: Server,
}

impl Node<'_> {
    pub fn is_ours(&self) -> bool {
        self.program == "ours"
    }

    /// Connects a client; `user` is empty on a server without accounts.
    #[track_caller]
    pub fn client(&self, user: &str) -> Client {
        self.try_client(user).expect("the server accepts the client")
    }

    pub fn try_client(&self, user: &str) -> Result<Client, Vec<String>> {
        Client::connect(&self.name, self.server.address(), user)
    }

    #[track_caller]
    pub fn get(&self, path: &str) -> Value {
        self.server.monitor(path).and_then(|response| response.json()).expect("the monitoring port responds")
    }

    pub fn id(&self) -> String {
        self.get("/varz")["server_id"].as_str().expect("a server has an ID").into()
    }

    /// Returns the subjects with this prefix that routes, leafnodes and gateways have announced, sorted and unique.
    pub fn remote_interest(&self, prefix: &str) -> Vec<String> {
        let (routez, leafz) = (self.get("/routez?subs=1"), self.get("/leafz?subs=1"));
        let gatewayz = self.get("/gatewayz?accs=1&subs=1");
        let gateways = gatewayz["outbound_gateways"].as_object().into_iter().flatten();
        let accounts = gateways.flat_map(|(_, gateway)| items(&gateway["accounts"]));
        let holders = items(&routez["routes"]).iter().chain(items(&leafz["leafs"])).chain(accounts);
        let subjects = holders.flat_map(|holder| items(&holder["subscriptions_list"])).filter_map(Value::as_str);
        let mut subjects: Vec<String> = subjects.filter(|it| it.starts_with(prefix)).map(Into::into).collect();
        subjects.sort();
        subjects.dedup();
        subjects
    }

    /// Replaces the configuration and waits until the server has applied it.
    #[track_caller]
    pub fn reload(&self, blocks: &[&str]) {
        let text = self.network.config(&self.name, blocks);
        let text = text.replace("@PORT@", &self.server.address().port().to_string());
        let text = text.replace("@DIR@", &self.server.folder().to_string_lossy());
        fs::write(self.server.config_path(), operator_config(&text, self.server.folder()))
            .expect("the configuration can be written");
        let before = self.logged("Reloaded server configuration");
        self.signal(Signal::HUP);
        eventually("reloads", before + 1, || {
            assert_eq!(self.logged("Failed to reload"), 0, "{} rejects the reload", self.name);
            self.logged("Reloaded server configuration")
        });
    }

    pub fn signal(&self, signal: Signal) {
        self.server.signal(signal).expect("the server runs");
    }

    pub fn kill(&mut self) {
        self.server.kill().expect("the server runs");
    }

    pub fn restart(&mut self) {
        self.server.restart().expect("the server starts again");
    }

    /// Counts the lines of the log that contain `text`, ignoring case.
    pub fn logged(&self, text: &str) -> usize {
        let text = text.to_lowercase();
        self.server.log().to_lowercase().lines().filter(|line| line.contains(&text)).count()
    }

    #[track_caller]
    pub fn await_log(&self, text: &str) {
        eventually(&format!("{text:?} in the log of {}", self.name), true, || self.logged(text) > 0);
    }

    #[track_caller]
    pub fn await_routes(&self, count: usize) {
        eventually(&format!("routes of {}", self.name), count, || items(&self.get("/routez")["routes"]).len());
    }

    #[track_caller]
    pub fn await_leafnodes(&self, count: usize) {
        eventually(&format!("leafnodes of {}", self.name), count, || items(&self.get("/leafz")["leafs"]).len());
    }

    /// Waits for outbound connections to this many clusters.
    #[track_caller]
    pub fn await_gateways(&self, count: usize) {
        eventually(&format!("gateways of {}", self.name), count, || {
            self.get("/gatewayz")["outbound_gateways"].as_object().map_or(0, |gateways| gateways.len())
        });
    }

    /// Waits for all connections to the other server of a pair.
    #[track_caller]
    pub fn await_peer(&self, kind: Kind) {
        eventually(&format!("connections of {}", self.name), kind.connections(), || self.connections(kind).len());
    }

    /// Returns what the server reports about its connections of one kind.
    pub fn connections(&self, kind: Kind) -> Vec<Value> {
        match kind {
            Kind::Route => items(&self.get("/routez")["routes"]).into(),
            Kind::Leaf => items(&self.get("/leafz")["leafs"]).into(),
            Kind::Gateway => {
                let gatewayz = self.get("/gatewayz");
                let of = |key: &str| gatewayz[key].as_object().into_iter().flat_map(|map| map.values());
                let all = of("outbound_gateways").chain(of("inbound_gateways").flat_map(items));
                all.map(|gateway| gateway["connection"].clone()).collect()
            }
        }
    }
}

impl Drop for Node<'_> {
    fn drop(&mut self) {
        if thread::panicking() {
            let log = self.server.log();
            let lines: Vec<&str> = log.lines().collect();
            let tail = lines[lines.len().saturating_sub(30)..].join("\n");
            let thread = thread::current();
            eprintln!("-- {} ({}) in {}\n{tail}", self.name, self.program, thread.name().unwrap_or_default());
        } else if self.is_ours()
            && let Ok(metrics) = self.server.monitor("/metrics")
        {
            let metrics = metrics.text();
            let faults = metrics.lines().find(|line| line.starts_with("natsrs_faults{"));
            assert!(
                faults.is_none_or(|line| line.ends_with(" 0")),
                "{} had a fault:\n{}",
                self.name,
                self.server.log()
            );
        }
    }
}
