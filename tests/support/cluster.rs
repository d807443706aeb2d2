//! Servers that form one JetStream cluster: starting, killing, pausing and restarting them, and waiting for leaders.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::thread;
use std::time::Duration;

use rustix::process::Signal;
use serde_json::Value;

use crate::{Client, Error, Implementation, Launch, Passage, Proxy, ReservedPort, Result, Server, retry};

/// The account `APP` has JetStream and is that of clients without a user. Passwords equal the names of the users.
const ACCOUNTS: &str = "accounts {
  APP { jetstream: enabled, users: [{user: app, password: app}] }
  SYS { users: [{user: sys, password: sys}] }
}
system_account: SYS
no_auth_user: app";

/// How long one of several attempts waits for a response. Requests are lost while a leader changes.
const ATTEMPT_PATIENCE: Duration = Duration::from_secs(3);

/// The errors of a cluster that is electing a leader or does not know all its servers yet.
const TEMPORARY_ERRORS: [u64; 4] = [10005, 10008, 10009, 10118];

/// Lines of each server's log that a failed test prints.
const LOG_TAIL_LINES: usize = 40;

type Adjust = Box<dyn Fn(usize, Launch) -> Launch + Send + Sync>;

/// A cluster that is about to start. It is named `C`, its servers are `N1`, `N2` and so on, with indexes from 0.
pub struct ClusterLaunch {
    implementation: Implementation,
    size: usize,
    accounts: String,
    jetstream: String,
    config: String,
    own_config: BTreeMap<usize, String>,
    without_jetstream: BTreeSet<usize>,
    has_proxies: bool,
    adjust: Adjust,
}

impl ClusterLaunch {
    /// Replaces the accounts (`APP` with the user `app`, and the system account `SYS` with `sys`).
    #[must_use]
    pub fn accounts(mut self, text: impl Into<String>) -> Self {
        self.accounts = text.into();
        self
    }

    /// Adds text to the block `jetstream` of all servers.
    #[must_use]
    pub fn jetstream(mut self, text: impl Into<String>) -> Self {
        self.jetstream = text.into();
        self
    }

    /// Adds text to the configuration of all servers.
    #[must_use]
    pub fn config(mut self, text: impl Into<String>) -> Self {
        self.config = text.into();
        self
    }

    /// Adds text to the configuration of one server, which may also be one that [`Cluster::grow`] adds.
    #[must_use]
    pub fn config_of(mut self, index: usize, text: impl Into<String>) -> Self {
        self.own_config.insert(index, text.into());
        self
    }

    /// Starts one server without JetStream. The others do not list it in their routes.
    #[must_use]
    pub fn without_jetstream(mut self, index: usize) -> Self {
        self.without_jetstream.insert(index);
        self
    }

    /// Lets the servers reach each other only through proxies, for [`Cluster::set_passage`].
    #[must_use]
    pub fn behind_proxies(mut self) -> Self {
        self.has_proxies = true;
        self
    }

    /// Changes how each server is started, for example its directory.
    #[must_use]
    pub fn adjust(mut self, adjust: impl Fn(usize, Launch) -> Launch + Send + Sync + 'static) -> Self {
        self.adjust = Box::new(adjust);
        self
    }

    /// Starts the servers, and waits as [`Cluster::wait_ready`] does.
    ///
    /// # Errors
    /// As of [`Launch::start`] and [`Cluster::wait_ready`].
    pub fn start(self) -> Result<Cluster> {
        let cluster = self.spawn()?;
        cluster.wait_ready()?;
        Ok(cluster)
    }

    /// Starts the servers without waiting for a meta leader.
    pub fn spawn(self) -> Result<Cluster> {
        let ports = (0..self.size).map(|_| Ports::reserve(self.has_proxies)).collect::<Result<_>>()?;
        let mut cluster = Cluster { servers: Vec::new(), away: BTreeSet::new(), ports, launch: self };
        for index in 0..cluster.launch.size {
            let server = cluster.start_server(index)?;
            cluster.servers.push(server);
        }
        Ok(cluster)
    }
}

struct Ports {
    client: ReservedPort,
    http: ReservedPort,
    route: ReservedPort,
    /// What other servers connect to instead of `route`.
    proxy: Option<(Proxy, ReservedPort)>,
}

impl Ports {
    fn reserve(has_proxy: bool) -> Result<Self> {
        let (route, port) = (ReservedPort::new()?, has_proxy.then(ReservedPort::new).transpose()?);
        let start = |port: ReservedPort| Proxy::start(port.address(), route.address()).map(|proxy| (proxy, port));
        let proxy = port.map(start).transpose()?;
        Ok(Self { client: ReservedPort::new()?, http: ReservedPort::new()?, route, proxy })
    }

    fn advertised_route(&self) -> SocketAddr {
        self.proxy.as_ref().map_or(&self.route, |(_, port)| port).address()
    }
}

/// Running servers. Dropping it kills them; if a test has failed, the ends of their logs are printed.
pub struct Cluster {
    servers: Vec<Server>,
    /// The servers that are stopped or paused.
    away: BTreeSet<usize>,
    ports: Vec<Ports>,
    launch: ClusterLaunch,
}

impl Cluster {
    /// Prepares a cluster of `size` servers.
    pub fn launch(implementation: Implementation, size: usize) -> ClusterLaunch {
        ClusterLaunch {
            implementation,
            size,
            accounts: ACCOUNTS.into(),
            jetstream: String::new(),
            config: String::new(),
            own_config: BTreeMap::new(),
            without_jetstream: BTreeSet::new(),
            has_proxies: false,
            adjust: Box::new(|_, launch| launch),
        }
    }

    /// Returns the name of a server.
    pub fn name(index: usize) -> String {
        format!("N{}", index + 1)
    }

    /// Returns the index of the server with this name.
    pub fn index(name: &str) -> Option<usize> {
        name.strip_prefix('N')?.parse::<usize>().ok()?.checked_sub(1)
    }

    /// Returns which program the servers run.
    pub fn implementation(&self) -> Implementation {
        self.launch.implementation
    }

    /// Returns all servers, also those that are stopped.
    pub fn servers(&self) -> &[Server] {
        &self.servers
    }

    /// Returns one server.
    pub fn server(&self, index: usize) -> &Server {
        &self.servers[index]
    }

    /// Returns one server, to change how it starts next.
    pub fn server_mut(&mut self, index: usize) -> &mut Server {
        &mut self.servers[index]
    }

    /// Returns the indexes of the servers that are neither stopped nor paused.
    pub fn running(&self) -> Vec<usize> {
        (0..self.servers.len()).filter(|index| !self.away.contains(index)).collect()
    }

    /// Returns a running server other than this one.
    ///
    /// # Panics
    /// There is none.
    pub fn other_than(&self, index: usize) -> usize {
        self.running().into_iter().find(|other| *other != index).expect("another server runs")
    }

    /// Connects to a server without a user, so in the account `APP`.
    pub fn client(&self, index: usize) -> Result<Client> {
        self.client_as(index, "")
    }

    /// Connects to a server as a user, such as `sys`.
    pub fn client_as(&self, index: usize, user: &str) -> Result<Client> {
        Client::connect(self.servers[index].address(), user)
    }

    /// Kills a server (SIGKILL).
    pub fn kill(&mut self, index: usize) -> Result<()> {
        self.away.insert(index);
        self.servers[index].kill()
    }

    /// Stops a server cleanly (SIGTERM).
    pub fn stop(&mut self, index: usize) -> Result<()> {
        self.away.insert(index);
        self.servers[index].stop().map(drop)
    }

    /// Starts a killed or stopped server again, with its directory and ports.
    pub fn restart(&mut self, index: usize) -> Result<()> {
        self.away.remove(&index);
        self.servers[index].restart()
    }

    /// Kills a server, and starts one with the same name and ports and an empty directory.
    pub fn replace(&mut self, index: usize) -> Result<()> {
        self.servers[index].kill()?;
        self.servers[index] = self.start_server(index)?;
        self.away.remove(&index);
        Ok(())
    }

    /// Starts one more server, and returns its index.
    pub fn grow(&mut self) -> Result<usize> {
        let index = self.servers.len();
        self.ports.push(Ports::reserve(self.launch.has_proxies)?);
        let server = self.start_server(index)?;
        self.servers.push(server);
        Ok(index)
    }

    /// Pauses a server as [`Server::pause`] does. Its connections stay open.
    pub fn pause(&mut self, index: usize) -> Result<()> {
        self.away.insert(index);
        self.servers[index].pause()
    }

    /// Only sends SIGSTOP, because a thread that waits for a hanging disk does not stop before that responds.
    pub fn begin_pause(&mut self, index: usize) -> Result<()> {
        self.away.insert(index);
        self.servers[index].signal(Signal::STOP)
    }

    /// Lets a paused server continue.
    pub fn resume(&mut self, index: usize) -> Result<()> {
        self.away.remove(&index);
        self.servers[index].signal(Signal::CONT)
    }

    /// Sets what happens to the bytes from one server to another, whichever of them has connected.
    ///
    /// # Panics
    /// The cluster is not [behind proxies](ClusterLaunch::behind_proxies).
    pub fn set_passage(&self, from: usize, to: usize, passage: Passage) {
        for (listening, connecting, is_inbound) in [(to, from, true), (from, to, false)] {
            let (proxy, _) = self.ports[listening].proxy.as_ref().expect("the servers are behind proxies");
            proxy.set_passage(&Self::name(connecting), is_inbound, passage);
        }
    }

    /// Opens all passages between the servers.
    pub fn heal(&self) {
        self.ports.iter().flat_map(|ports| &ports.proxy).for_each(|(proxy, _)| proxy.heal());
    }

    /// Returns a monitoring endpoint of a server, such as `/jsz`.
    ///
    /// # Errors
    /// As of [`Server::monitor`]; [`Error::BadJson`].
    pub fn monitor(&self, index: usize, path: &str) -> Result<Value> {
        self.servers[index].monitor(path)?.json()
    }

    /// Waits until all running servers with JetStream name the same running meta leader, and returns its index.
    ///
    /// # Errors
    /// [`Error::Deadline`] after 60 s.
    pub fn meta_leader(&self) -> Result<usize> {
        retry("a meta leader", || {
            let mut named = BTreeSet::new();
            for index in self.running_with_jetstream() {
                let leader = self.monitor(index, "/jsz")?["meta_cluster"]["leader"].as_str().and_then(Self::index);
                named.insert(leader.ok_or_else(|| format!("{} names none", Self::name(index)))?);
            }
            let leader = named.first().copied().filter(|leader| !self.away.contains(leader));
            Ok(leader.filter(|_| named.len() == 1).ok_or_else(|| format!("the servers name {named:?}"))?)
        })
    }

    /// Waits until there is a meta leader that reports all running servers as current, and all routes exist.
    ///
    /// # Errors
    /// [`Error::Deadline`] after 60 s.
    pub fn wait_ready(&self) -> Result<()> {
        retry("all servers in the meta group", || {
            let leader = self.meta_leader()?;
            let meta = &self.monitor(leader, "/jsz")?["meta_cluster"];
            let current = current_members(meta);
            let is_complete = self.running_with_jetstream().all(|index| current.contains(&index));
            Ok(is_complete.then_some(()).ok_or_else(|| meta.to_string())?)
        })?;
        retry("all routes", || {
            for index in self.running() {
                // The default pool has three routes, and the system account has one of its own.
                let routes = self.monitor(index, "/routez")?["num_routes"].as_u64().unwrap_or_default();
                if routes < 4 * (self.running().len() as u64 - 1) {
                    return Err(format!("{} has {routes}", Self::name(index)).into());
                }
            }
            Ok(())
        })
    }

    /// Sends a request to `$JS.API.<request>` through a running server. It is repeated while it gets no response, or an error
    /// that elections cause, so it must be idempotent.
    ///
    /// # Errors
    /// [`Error::Deadline`] after 60 s; [`Error::Unexpected`] with any other error response.
    pub fn api(&self, request: &str, body: &Value) -> Result<Value> {
        self.api_on(&mut None, request, body)
    }

    /// Uses the client in `connection`, and leaves one there that has got a response. A new connection costs the servers more
    /// than a request does. None outlasts a public method, because tests count connections.
    fn api_on(&self, connection: &mut Option<Client>, request: &str, body: &Value) -> Result<Value> {
        let response = retry(request, || {
            let mut client = match connection.take() {
                Some(client) => client,
                None => self.client(*self.running().first().ok_or("no server runs")?)?,
            };
            client.set_patience(ATTEMPT_PATIENCE);
            let response = client.api(request, body)?;
            *connection = Some(client);
            let error = &response["error"];
            let is_temporary = error["err_code"].as_u64().is_none_or(|code| TEMPORARY_ERRORS.contains(&code));
            if !error.is_null() && is_temporary { Err(error.to_string().into()) } else { Ok(response) }
        })?;
        if response["error"].is_null() {
            return Ok(response);
        }
        Err(Error::Unexpected { expected: format!("the success of {request}"), got: response.to_string() })
    }

    /// Creates a stream and waits as [`Cluster::wait_current`] does. Returns the index of its leader.
    pub fn create_stream(&self, config: &Value) -> Result<usize> {
        let name = config["name"].as_str().unwrap_or_default();
        let connection = &mut None;
        self.api_on(connection, &format!("STREAM.CREATE.{name}"), config)?;
        self.wait_current_on(connection, name)?;
        self.stream_leader_on(connection, name)
    }

    /// Waits until a running server leads a stream, and returns its index.
    ///
    /// # Errors
    /// [`Error::Deadline`] after 60 s.
    pub fn stream_leader(&self, stream: &str) -> Result<usize> {
        self.stream_leader_on(&mut None, stream)
    }

    fn stream_leader_on(&self, connection: &mut Option<Client>, stream: &str) -> Result<usize> {
        retry(&format!("a leader of {stream}"), || {
            let cluster = &self.api_on(connection, &format!("STREAM.INFO.{stream}"), &Value::Null)?["cluster"];
            let leader = cluster["leader"].as_str().and_then(Self::index);
            Ok(leader.filter(|leader| !self.away.contains(leader)).ok_or_else(|| cluster.to_string())?)
        })
    }

    /// Waits until a stream has exactly its configured replicas, and those on running servers are current. Returns its info.
    ///
    /// # Errors
    /// [`Error::Deadline`] after 60 s.
    pub fn wait_current(&self, stream: &str) -> Result<Value> {
        self.wait_current_on(&mut None, stream)
    }

    fn wait_current_on(&self, connection: &mut Option<Client>, stream: &str) -> Result<Value> {
        retry(&format!("all replicas of {stream}"), || {
            let info = self.api_on(connection, &format!("STREAM.INFO.{stream}"), &Value::Null)?;
            let (members, current) = (Self::members(&info), current_members(&info["cluster"]));
            let is_complete = info["config"]["num_replicas"] == members.len()
                && members.iter().all(|index| current.contains(index) || self.away.contains(index));
            if is_complete { Ok(info) } else { Err(info["cluster"].to_string().into()) }
        })
    }

    /// Returns the leader and the replicas in the info of a stream or consumer.
    pub fn members(info: &Value) -> BTreeSet<usize> {
        members_where(&info["cluster"], |_| true)
    }

    fn running_with_jetstream(&self) -> impl Iterator<Item = usize> {
        self.running().into_iter().filter(|index| !self.launch.without_jetstream.contains(index))
    }

    fn start_server(&self, index: usize) -> Result<Server> {
        let ClusterLaunch {
            implementation, accounts, jetstream, config, own_config, without_jetstream, adjust, ..
        } = &self.launch;
        let listed = self.ports.iter().enumerate().filter(|(other, _)| !without_jetstream.contains(other));
        let routes: Vec<String> = listed.map(|(_, ports)| format!("\"nats://{}\"", ports.advertised_route())).collect();
        let Ports { client, http, route, proxy } = &self.ports[index];
        let advertise = proxy.as_ref().map(|(_, port)| format!(", advertise: \"{}\"", port.address()));
        let (route, advertise) = (route.address(), advertise.unwrap_or_default());
        let mut lines = vec![
            format!("server_name: {}\nhttp: \"127.0.0.1:@HTTP_PORT@\"", Self::name(index)),
            format!("cluster {{ name: C, listen: \"{route}\"{advertise}, routes: [{}] }}", routes.join(", ")),
            accounts.clone(),
            config.clone(),
        ];
        if !without_jetstream.contains(&index) {
            lines.push(format!("jetstream {{\nstore_dir: \"@DIR@/store\"\n{jetstream}\n}}"));
        }
        lines.extend(own_config.get(&index).cloned());
        let launch = Launch::new(*implementation).config(lines.join("\n")).ready_patience(Duration::from_secs(60));
        adjust(index, launch.reserved_ports(client.address().port(), http.address().port())).start()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if !thread::panicking() {
            return;
        }
        for (index, server) in self.servers.iter().enumerate() {
            let log = server.log();
            let lines: Vec<&str> = log.lines().collect();
            let tail = lines[lines.len().saturating_sub(LOG_TAIL_LINES)..].join("\n");
            eprintln!("--- {} of {}\n{tail}", Self::name(index), server.implementation());
        }
    }
}

fn current_members(cluster: &Value) -> BTreeSet<usize> {
    members_where(cluster, |replica| {
        replica["current"] == true && replica["offline"] != true && replica["lag"].as_u64().unwrap_or(0) == 0
    })
}

fn members_where(cluster: &Value, is_wanted: impl Fn(&Value) -> bool) -> BTreeSet<usize> {
    let replicas = cluster["replicas"].as_array().into_iter().flatten().filter(|replica| is_wanted(replica));
    let names = replicas.map(|replica| &replica["name"]).chain([&cluster["leader"]]);
    names.filter_map(|name| Cluster::index(name.as_str()?)).collect()
}
