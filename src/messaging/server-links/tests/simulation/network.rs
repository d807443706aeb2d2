//! Whole servers without sockets. The seed decides in which order and in which pieces their bytes arrive.

use std::io::{self, IoSlice};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use account::{AccountGraph, AccountName, AuthContext, Authenticator, TrustedProxies};
use clock::{Moment, Now, Rng, Timestamp};
use parking_lot::Mutex;
use protocol::{ClosedReason, Info, InfoLine};
use server_core::{
    AccountCounters, AccountDirectory, AccountEntry, Batch, ClientSession, Connection, ConnectionId, ConnectionKind,
    Gateways, Link, LogLine, Outbound, Published, ServerView, SessionOutput, Settings, install_services,
};
use server_links::{Compressor, Dial, Listener, OwnAddresses, PeerSession, PeerSettings, PeerSetup, Peering, PortKind};

const TICK: Duration = Duration::from_millis(50);

/// The port of a balancer.
pub(crate) const BALANCER: u16 = 99;

/// Everything that a connection has written.
#[derive(Clone, Default)]
pub(crate) struct Pipe(pub(crate) Arc<Mutex<Vec<u8>>>);

impl Link for Pipe {
    fn try_write(&self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        io::Write::write_vectored(&mut *self.0.lock(), parts)
    }

    fn try_flush(&self) -> io::Result<()> {
        Ok(())
    }

    fn wake(&self) {}
}

pub(crate) struct Server {
    pub(crate) published: Arc<Published>,
    pub(crate) peering: Arc<Peering>,
    client: ClientSession,
    to_client: Pipe,
}

/// A further client of a server.
pub(crate) struct Client {
    session: ClientSession,
    received: Pipe,
}

impl Client {
    pub(crate) fn take_text(&self) -> String {
        String::from_utf8_lossy(&std::mem::take(&mut *self.received.0.lock())).into_owned()
    }
}

/// One end of a connection between servers.
struct End {
    /// `None` once it is closed.
    session: Option<PeerSession>,
    written: Pipe,
    /// How much of the other end's bytes it has read.
    read: usize,
    /// Whether nothing arrives at this end any more.
    is_stuck: bool,
}

pub(crate) struct Network {
    pub(crate) servers: Vec<Server>,
    pub(crate) rng: Rng,
    /// What each connection between servers has written.
    pub(crate) transcripts: Vec<Pipe>,
    /// Whether connections are refused.
    pub(crate) is_down: bool,
    /// The servers to which the route port [`BALANCER`] passes connections, in turn.
    pub(crate) balanced: Vec<usize>,
    /// The server and the time of each attempt that was refused.
    pub(crate) refused: Vec<(usize, Moment)>,
    /// What the sessions have logged above the debug level.
    pub(crate) log: Vec<String>,
    stopped: Vec<usize>,
    connections: Vec<[End; 2]>,
    batch: Batch,
    now: Now,
}

impl Network {
    pub(crate) fn new(seed: u64) -> Self {
        let batch = Batch::new(1, Rng::seeded(seed));
        Self {
            servers: Vec::new(),
            rng: Rng::seeded(seed),
            transcripts: Vec::new(),
            is_down: false,
            balanced: Vec::new(),
            refused: Vec::new(),
            log: Vec::new(),
            stopped: Vec::new(),
            connections: Vec::new(),
            batch,
            now: Now::default(),
        }
    }

    /// Starts a server with one client.
    pub(crate) fn start(&mut self, config: &str) {
        let options = load(config);
        let directory = Arc::new(AccountDirectory::default());
        let view = view(&options, &directory, self.rng.alphanumeric(8));
        install_services(&view);
        let settings = peer_settings(&options, &view);
        let peering = Arc::new(Peering::new(settings, directory, Rng::seeded(self.rng.next_u64()), || {}));
        let (published, to_client) = (Arc::new(Published::new(view)), Pipe::default());
        let connection = connection(0, ConnectionKind::Client, 1, Box::new(to_client.clone()));
        let client = ClientSession::new(Arc::clone(&published), connection, String::new(), self.now);
        self.servers.push(Server { published, peering, client, to_client });
        self.send(self.servers.len() - 1, "CONNECT {\"verbose\":false}\r\n");
    }

    /// Takes the steps of the hub for a changed file. Clients notice it with their next input.
    pub(crate) fn reload(&self, server: usize, config: &str) {
        let Server { published, peering, .. } = &self.servers[server];
        let options = load(config);
        options::ReloadPlan::between(&peering.settings().options, &options).expect("the changes can be reloaded");
        let old = published.view();
        let view = ServerView {
            gateways: old.gateways.clone(),
            memory: Arc::clone(&old.memory),
            ..view(&options, &peering.accounts, old.info.server_id.clone())
        };
        let settings = peer_settings(&options, &view);
        install_services(&view);
        published.publish(view);
        peering.configure(settings);
    }

    pub(crate) fn log_in(&mut self, server: usize, user: &str) -> Client {
        let received = Pipe::default();
        let connection = connection(self.rng.next_u64(), ConnectionKind::Client, 1, Box::new(received.clone()));
        let published = Arc::clone(&self.servers[server].published);
        let mut client =
            Client { session: ClientSession::new(published, connection, String::new(), self.now), received };
        self.send_as(&mut client, &format!("CONNECT {{\"verbose\":false,\"user\":{user:?},\"pass\":\"p\"}}\r\n"));
        client
    }

    /// Returns whether the client is still connected.
    pub(crate) fn send_as(&mut self, Client { session, .. }: &mut Client, text: &str) -> bool {
        if !session.is_closed() {
            self.batch.begin(self.now);
            session.handle_bytes(&mut self.batch, text.as_bytes());
            if session.is_closed() {
                session.handle_closed(&mut self.batch);
            }
            self.batch.flush();
        }
        !session.is_closed()
    }

    /// Sends text as the client of a server.
    pub(crate) fn send(&mut self, server: usize, text: &str) {
        self.batch.begin(self.now);
        self.servers[server].client.handle_bytes(&mut self.batch, text.as_bytes());
        self.batch.flush();
    }

    /// The lines of the messages that the client of a server has received since the last call.
    pub(crate) fn received(&self, server: usize) -> Vec<String> {
        let bytes = std::mem::take(&mut *self.servers[server].to_client.0.lock());
        String::from_utf8_lossy(&bytes).lines().filter(|line| line.starts_with("MSG")).map(str::to_owned).collect()
    }

    pub(crate) fn pick(&mut self, count: usize) -> usize {
        self.rng.below(count as u64) as usize
    }

    /// Closes one end of a connection; the other one notices it later.
    pub(crate) fn break_one(&mut self) {
        let (index, side) = (self.pick(self.connections.len().max(1)), self.pick(2));
        if let Some(ends) = self.connections.get_mut(index) {
            close(&mut ends[side], &mut self.batch);
        }
    }

    /// Closes all connections, and refuses new ones.
    pub(crate) fn break_all(&mut self) {
        self.is_down = true;
        self.connections.iter_mut().flatten().for_each(|end| close(end, &mut self.batch));
    }

    /// Refuses new connections, and lets the open ones wait until [`Self::retransmit`], as TCP does for a time after a partition.
    pub(crate) fn partition(&mut self) {
        self.is_down = true;
        self.connections.iter_mut().flatten().for_each(|end| end.is_stuck = true);
    }

    pub(crate) fn retransmit(&mut self) {
        self.connections.iter_mut().flatten().for_each(|end| end.is_stuck = false);
    }

    /// Stops a server. Its oldest connections close first, and its ports refuse new ones.
    pub(crate) fn stop(&mut self, server: usize) {
        self.stopped.push(server);
        self.servers[server].peering.stop();
    }

    /// Lets time pass, and delivers everything at each tick.
    pub(crate) fn run(&mut self, span: Duration) {
        for _ in 0..span.as_millis() / TICK.as_millis() {
            self.tick();
            self.settle();
        }
    }

    /// The same with ten times fewer deliveries.
    pub(crate) fn run_coarsely(&mut self, span: Duration) {
        for _ in 0..span.as_millis() / TICK.as_millis() / 10 {
            self.settle();
            self.now.mono = self.now.mono + 10 * TICK;
        }
        self.settle();
    }

    pub(crate) fn tick(&mut self) {
        self.now.mono = self.now.mono + TICK;
    }

    pub(crate) fn settle(&mut self) {
        while self.step() {}
    }

    /// Opens the connections that are due and delivers some bytes; `false` if nothing was under way.
    pub(crate) fn step(&mut self) -> bool {
        let written = |pipes: &[Pipe]| pipes.iter().map(|pipe| pipe.0.lock().len()).sum::<usize>();
        let (before, mut is_busy) = (written(&self.transcripts), false);
        for server in 0..self.servers.len() {
            self.servers[server]
                .peering
                .poll_dials(self.now.mono)
                .0
                .into_iter()
                .for_each(|dial| self.connect(server, dial));
        }
        for ends in &mut self.connections {
            for side in 0..2 {
                let (waiting, has_ended) =
                    (ends[1 - side].written.0.lock()[ends[side].read..].to_vec(), ends[1 - side].session.is_none());
                let end = &mut ends[side];
                let (waiting, has_ended) = if end.is_stuck { (Vec::new(), false) } else { (waiting, has_ended) };
                let Some(session) = &mut end.session else { continue };
                let count = match self.rng.below(4) {
                    0 => 0,
                    1 => self.rng.below(waiting.len() as u64 + 1) as usize,
                    _ => waiting.len(),
                };
                self.batch.begin(self.now);
                session.handle_mail(&mut self.batch);
                if count > 0 {
                    session.handle_bytes(&mut self.batch, &waiting[..count]);
                }
                session.handle_deadline(&mut self.batch);
                self.batch.flush();
                end.read += count;
                let mut is_closed = false;
                while let Some(output) = session.poll_output() {
                    is_closed |= matches!(output, SessionOutput::Close(_));
                    if let SessionOutput::Log(LogLine::Info(line) | LogLine::Error(line)) = output {
                        self.log.push(line);
                    }
                }
                if is_closed || has_ended && waiting.is_empty() {
                    close(end, &mut self.batch);
                }
                is_busy |= !waiting.is_empty() || is_closed;
            }
        }
        self.connections.retain(|ends| ends.iter().any(|end| end.session.is_some()));
        is_busy || before != written(&self.transcripts)
    }

    fn connect(&mut self, from: usize, dial: Dial) {
        let (kind, port) = (dial.kind(), dial.url.port.unwrap_or_default());
        let listening = if port == BALANCER {
            self.balanced.rotate_left(1);
            self.balanced.first().copied()
        } else {
            self.servers.iter().position(|server| server.peering.settings().bound_port(kind) == port)
        };
        let Some(to) = listening.filter(|to| !self.is_down && !self.stopped.contains(to)) else {
            self.refused.push((from, self.now.mono));
            self.servers[from].peering.dial_failed(&dial, "refused", self.now.mono);
            return;
        };
        let ends = [(from, PeerSetup::Solicited(Box::new((dial, None)))), (to, PeerSetup::Accepted(kind))].map(
            |(server, setup)| {
                let (server, written, compressor) = (&self.servers[server], Pipe::default(), Compressor::default());
                self.transcripts.push(written.clone());
                let connection = connection(
                    self.transcripts.len() as u64,
                    kind.connection_kind(),
                    port,
                    compressor.wrap(written.clone()),
                );
                let mut session = PeerSession::new(
                    Arc::clone(&server.published),
                    Arc::clone(&server.peering),
                    connection,
                    setup,
                    compressor,
                    String::new(),
                );
                self.batch.begin(self.now);
                session.greet(&mut self.batch);
                session.handle_opened(self.now.mono);
                self.batch.flush();
                End { session: Some(session), written, read: 0, is_stuck: false }
            },
        );
        self.connections.push(ends);
    }
}

fn close(end: &mut End, batch: &mut Batch) {
    let Some(mut session) = end.session.take() else { return };
    session.handle_closed(batch, ClosedReason::ReadError);
    while session.remove_interest(batch) {}
    batch.flush();
}

fn connection(id: u64, kind: ConnectionKind, port: u16, link: Box<dyn Link>) -> Arc<Connection> {
    let remote = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    Arc::new(Connection::new(ConnectionId(id), kind, remote, Timestamp::EPOCH, Outbound::new(link, 1 << 30)))
}

fn load(config: &str) -> Arc<options::Options> {
    let inputs = options::ConfigInputs { read_file: &|_| Err(io::ErrorKind::NotFound.into()), environment: &|_| None };
    Arc::new(options::load_text("test.conf", config.as_bytes(), inputs).expect("the configuration is valid").options)
}

fn peer_settings(options: &Arc<options::Options>, view: &ServerView) -> PeerSettings {
    let listeners = PortKind::ALL.map(|kind| {
        let port = kind.listen(options).port?.to_bind();
        Some(Listener { host: "127.0.0.1".to_owned(), port, bound_port: port, url: format!("127.0.0.1:{port}") })
    });
    let routes = options.cluster.listen.port.iter().map(|port| (Ipv4Addr::LOCALHOST, port.to_bind()).into()).collect();
    PeerSettings::new(options, view, OwnAddresses { listeners, routes, ..OwnAddresses::default() })
        .expect("the settings are valid")
}

fn view(options: &options::Options, directory: &AccountDirectory, id: String) -> ServerView {
    let state = |name: &str| directory.get_or_create(&AccountName::new(name), &AccountCounters::default());
    let graph = AccountGraph::build(&options.accounts.accounts, options.system_account().as_ref())
        .expect("the imports are valid");
    let entries = graph.accounts().map(|view| {
        (
            view.name().clone(),
            AccountEntry { state: state(view.name().as_str()), limits: view.config().limits, view: Arc::clone(view) },
        )
    });
    let server_name = options.server.name.clone().unwrap_or_else(|| id.clone());
    let info = Info { server_name, server_id: id, implementation: "nats-rs".to_owned(), ..Info::default() };
    ServerView {
        memory: memory_budget::MemoryBudget::new(1 << 40, "", None),
        settings: Settings::default(),
        info_line: InfoLine::new(&info),
        accounts: entries.collect(),
        authenticator: Arc::new(
            Authenticator::compile(&options.auth.config, &options.accounts.accounts, &AuthContext::default())
                .expect("the users are valid"),
        ),
        trusted_proxies: TrustedProxies::default(),
        global_account: state(AccountName::GLOBAL),
        system_account: Some(state(AccountName::SYSTEM)),
        gateways: options.gateway.name.as_ref().map(|name| Arc::new(Gateways::new(name, &info.server_id))),
        info,
    }
}
