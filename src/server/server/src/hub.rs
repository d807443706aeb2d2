//! The owner of options, accounts and listeners: starting, commands, stopping.

use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use clock::{Clock, Moment, Rng};
use jetstream_server::{JetStreamSwitch, Recovery};
use options::{Loaded, LoggingOptions, Options};
use protocol::ClosedReason;
use server_core::{Batch, ConnectionCommand, Published, install_services, sweep_replies};
use server_links::{PeerSettings, PeerSetup, Peering, PortKind};
use threads::fault::{self, Fault};
use tokio::sync::{Notify, mpsc, oneshot, watch};

use crate::accounts::Accounts;
use crate::client_port::ClientPort;
use crate::client_sockets::ClientPorts;
use crate::closing::{close_peers, end_mqtt_sessions, publish_disconnects, wait_for_grace};
use crate::events::{Events, Requests};
use crate::hub_command::{HubCommand, JetStreamState};
use crate::identity::{EMULATED_VERSION, IMPLEMENTATION, IMPLEMENTATION_VERSION, Identity};
use crate::monitor_http::MonitorHttp;
use crate::network::{NetworkThread, ThreadContext};
use crate::newcomers::Newcomers;
use crate::operator::OperatorAccounts;
use crate::peers::{self, PeerPorts};
use crate::process_files::{self, Ports};
use crate::publish_view::{ViewError, build_view};
use crate::readiness::Readiness;
use crate::registry::Registry;
use crate::report::{RECOVERING, Reports};
use crate::resolver::{self, AccountStore, Resolver};
use crate::session::ConnectionSetup;
use crate::shared::{AccountRequest, Logins, Shared};
use crate::start::{Reload, Start};
use crate::start_error::StartError;
use crate::system::SystemTask;
use crate::tls::{PreparedTls, PublishedTls};

/// The target of the events in the log that end the server.
pub const FATAL: &str = "fatal";

/// How often overdue replies are forgotten.
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);

/// The number of the batches that tell of overdue replies.
const SWEEP_BATCH: u16 = u16::MAX - 2;

/// How often the hub looks whether clients still wait for streams.
const OPENING_POLL: Duration = Duration::from_millis(10);

/// Open ports, with the sessions that their connections get.
type OpenPorts = Vec<(ConnectionSetup, std::net::TcpListener)>;

/// Receives the outcome of the start.
pub(crate) type StartReport = std::sync::mpsc::SyncSender<Result<(), StartError>>;

/// A server had to stop because of a fault of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the server stopped because of an internal fault; see its log")]
pub struct ServerFault;

/// What the hub owns.
pub(crate) struct Hub {
    pub(crate) options: Arc<Options>,
    /// Reads the configuration again; `None` without a file.
    pub(crate) reload: Option<Arc<Reload>>,
    pub(crate) configure_log: fn(&LoggingOptions) -> Result<(), String>,
    pub(crate) identity: Identity,
    pub(crate) accounts: Accounts,
    pub(crate) operator: OperatorAccounts,
    /// What the resolver owns, until its thread starts.
    resolver: Option<(AccountStore, mpsc::Receiver<AccountRequest>)>,
    pub(crate) client_ports: ClientPorts,
    pub(crate) peer_ports: PeerPorts,
    /// Wakes the task that connects to other servers.
    topology_changed: Arc<Notify>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) threads: Vec<JoinHandle<Result<(), Fault>>>,
    /// Where monitoring is found.
    monitor_urls: Vec<String>,
    pub(crate) readiness: watch::Sender<Readiness>,
    pub(crate) running: watch::Sender<bool>,
    pub(crate) commands: mpsc::Sender<HubCommand>,
    pub(crate) ports_file: Option<PathBuf>,
    pub(crate) reports: Arc<Reports>,
    /// The open monitoring port, until its thread starts.
    pub(crate) monitor: Option<MonitorHttp>,
    /// Requests in the system account, until their thread starts.
    pub(crate) requests: Option<Requests>,
    /// JetStream, if it is on.
    pub(crate) jetstream: Arc<JetStreamSwitch>,
    /// Streams that are still being recovered.
    pub(crate) recovery: Option<Recovery>,
    /// Lives as long as a preview of a reload runs.
    pub(crate) preview: std::sync::Weak<server_core::ReloadPreview>,
    waiting_clients: WaitingClients,
}

/// The ports for clients while they are closed.
#[derive(Default)]
struct WaitingClients {
    /// Hands each network thread its ports; empty once those are open.
    senders: Vec<oneshot::Sender<OpenPorts>>,
    /// The end of `recovery_wait`, if that is set.
    until: Option<Moment>,
}

impl Hub {
    /// A hub that does nothing yet. Its ports are taken, but still closed.
    pub(crate) fn new(start: Start, commands: mpsc::Sender<HubCommand>) -> Result<Self, StartError> {
        // A configuration may be large: where its settings are in the file is of no use any more.
        let Loaded { options, digest, redacted, warnings, .. } = start.loaded;
        let clock = Clock::real();
        let options = Arc::new(options);
        let identity = Identity::new(options.server.name.as_deref(), clock.wall(), start.git_commit);
        log_banner(&identity, start.file.as_deref(), &digest);
        log_warnings(warnings, &options);
        let registry = Registry::new(usize::try_from(options.limits.closed_clients_max).unwrap_or(usize::MAX));
        let tls = PublishedTls::default();
        tls.publish(PreparedTls::read(&options, &clock)?);
        let monitor = MonitorHttp::open(&options, tls.monitor())?;
        let client_ports = ClientPorts::take(&options)?;
        let mut accounts = Accounts::default();
        let told = client_ports.advertised(&options);
        let store = AccountStore::open(&options, &clock)?;
        let now = clock.wall();
        let loaded = Arc::new(store.as_ref().map(|store| store.loaded.clone()).unwrap_or_default());
        let memory = crate::memory::budget(&options, start.owns_process);
        let view = build_view(&options, &identity, &told, &mut accounts, &loaded, now, memory)?;
        let (account_requests, resolver_inbox) = store.as_ref().map(|_| mpsc::channel(resolver::BATCH_MAX)).unzip();
        let logins = Logins::new(identity.clone(), account_requests.clone());
        logins.issuers.configure(&options, &clock);
        let peer_ports = PeerPorts::take(&options)?;
        let topology_changed = Arc::new(Notify::new());
        let settings = PeerSettings::new(&options, &view, peer_ports.addresses(&options, &client_ports))
            .map_err(ViewError::from)?;
        let changed = Arc::clone(&topology_changed);
        let peering =
            Arc::new(Peering::new(settings, Arc::clone(&accounts.directory), Rng::from_system(), move || {
                changed.notify_one()
            }));
        let view = peers::with_facts(view, peering.facts());
        if let Some(cluster) = view.cluster() {
            tracing::info!("Cluster name is {cluster}");
        }
        install_services(&view);
        let published = Arc::new(Published::new(view));
        let (events, requests) = Events::new(&published);
        events.configure(&published.view(), &options);
        if let Some(path) = &options.process.pid_file {
            let failed = |source| StartError::PidFile { path: path.clone(), source };
            process_files::check_pid_file(path).map_err(failed)?;
        }
        let proxy_protocol = options.server.proxy_protocol;
        let newcomers = Newcomers::new(published.memory.limit());
        let jetstream =
            Arc::new(JetStreamSwitch::new(move |account| request_account(account_requests.as_ref(), account)));
        let switch = Arc::downgrade(&jetstream);
        let cluster_size = move || switch.upgrade().and_then(|switch| switch.get()).map_or(0, |it| it.cluster_size());
        let mqtt = Arc::new(mqtt::Mqtt::new(Arc::clone(&published), Arc::clone(&options), cluster_size));
        let shared = Arc::new(Shared {
            published,
            registry,
            newcomers,
            clock,
            tls,
            proxy_protocol,
            events,
            logins,
            peering,
            mqtt,
        });
        let readiness = watch::Sender::new(Readiness::Starting);
        let reports = Reports::new(
            Arc::clone(&shared),
            identity.clone(),
            crate::report::ConfigFile { digest, redacted },
            Arc::clone(&options),
            readiness.subscribe(),
            Arc::clone(&jetstream),
        );
        Ok(Self {
            operator: OperatorAccounts::new(loaded, &options, now),
            resolver: store.zip(resolver_inbox),
            options,
            reload: start.reload.map(Arc::new),
            configure_log: start.configure_log,
            identity,
            accounts,
            client_ports,
            peer_ports,
            topology_changed,
            shared,
            threads: Vec::new(),
            readiness,
            running: watch::Sender::new(true),
            commands,
            ports_file: None,
            monitor_urls: monitor.as_ref().map(MonitorHttp::urls).unwrap_or_default(),
            reports: Arc::new(reports),
            monitor,
            requests: Some(requests),
            jetstream,
            recovery: None,
            preview: std::sync::Weak::new(),
            waiting_clients: WaitingClients::default(),
        })
    }

    /// Starts all threads but its own, and opens the ports. Returns the network threads.
    ///
    /// In a cluster, the ports for clients may stay closed. [`Self::run`] opens them when the streams are open.
    pub(crate) fn start(&mut self) -> Result<Arc<[NetworkThread]>, StartError> {
        // Whoever watches the server sees it recover; clients are let in when everything is there.
        self.start_monitor()?;
        self.start_jetstream()?;
        self.start_resolver()?;
        let (senders, client_ports) = (0..disk::ThreadGroup::current().cores()).map(|_| oneshot::channel()).unzip();
        self.waiting_clients.senders = senders;
        let are_clients_waiting = self.are_clients_waiting();
        if !are_clients_waiting {
            self.open_client_ports()?;
        }
        let for_peers = self.peer_ports.open()?.into_iter();
        let for_peers = for_peers.map(|(kind, listener)| (ConnectionSetup::Peer(PeerSetup::Accepted(kind)), listener));
        if !are_clients_waiting {
            self.readiness.send_replace(Readiness::Accepting);
        }
        let doors = self.start_network_threads(client_ports, for_peers.collect())?;
        self.start_system()?;
        Ok(doors)
    }

    fn are_clients_waiting(&self) -> bool {
        if self.waiting_clients.until.is_some_and(|until| until <= self.shared.clock.mono()) {
            return false;
        }
        self.jetstream.get().is_some_and(|jetstream| jetstream.is_opening_streams())
    }

    /// Gives each network thread a socket of the standard port. The first one also gets the other ports for clients.
    fn open_client_ports(&mut self) -> Result<(), StartError> {
        let listeners = self.client_ports.open_standard(&self.options, self.waiting_clients.senders.len())?;
        let mut others = self.client_ports.open_others(&self.options)?;
        for (sender, listener) in self.waiting_clients.senders.drain(..).zip(listeners) {
            // A network thread that has failed stops the server.
            let _ = sender.send(others.drain(..).chain([(ConnectionSetup::Client, listener)]).collect());
        }
        Ok(())
    }

    /// Starts JetStream and waits until it has recovered its files, or for `recovery_wait` if that is set.
    ///
    /// A stream that is not open has no subscription, so the server would drop what a client publishes to it. The recovery
    /// must never wait for another server: the ports for those open only after it.
    fn start_jetstream(&mut self) -> Result<(), StartError> {
        let commands = self.commands.clone();
        // A hub that is gone needs to know no more.
        let ended = move || drop(commands.blocking_send(HubCommand::Recovered));
        let published = &self.shared.published;
        let clock = &self.shared.clock;
        let Some(recovery) = self.jetstream.start_aside(&self.jetstream_options(), published, clock, ended)? else {
            return Ok(());
        };
        // Init scripts and reloaders need the process ID during a long recovery too. This server has the store by now.
        self.write_pid_file();
        self.waiting_clients.until = self.options.jetstream.recovery_wait.map(|wait| clock.mono() + wait);
        let wait = self.options.jetstream.recovery_wait.unwrap_or(Duration::MAX);
        if let Some(outcome) = recovery.wait(wait) {
            return Ok(outcome?);
        }
        tracing::warn!(
            "JetStream is still recovering its streams after {}; clients can connect now, and JetStream requests fail until it is ready",
            clock::format_duration(wait)
        );
        if let Some(jetstream) = self.jetstream.get() {
            jetstream.answer_unrecovered();
        }
        self.recovery = Some(recovery);
        Ok(())
    }

    /// Notes the end of the recovery; `false` if it failed, and the server has to stop.
    fn record_recovery(&mut self) -> bool {
        let Some(outcome) = self.recovery.as_ref().and_then(|recovery| recovery.wait(Duration::ZERO)) else {
            return true;
        };
        self.recovery = None;
        match outcome {
            Ok(()) => {
                self.configure_jetstream();
                tracing::info!("JetStream is ready");
                true
            }
            Err(error) => {
                tracing::error!(target: FATAL, "{}", StartError::JetStream(error));
                false
            }
        }
    }

    /// Starts a thread for each receiver of ports for clients. The first one also accepts other servers.
    fn start_network_threads(
        &mut self,
        client_ports: Vec<oneshot::Receiver<OpenPorts>>,
        mut peer_ports: OpenPorts,
    ) -> Result<Arc<[NetworkThread]>, StartError> {
        let (doors, receivers): (Vec<_>, Vec<_>) = client_ports.iter().map(|_| NetworkThread::new()).unzip();
        let doors: Arc<[NetworkThread]> = doors.into();
        for (index, (receiver, client_ports)) in receivers.into_iter().zip(client_ports).enumerate() {
            let shared = Arc::clone(&self.shared);
            let doors = Arc::clone(&doors);
            let mut running = self.running.subscribe();
            let readiness = self.readiness.subscribe();
            let peer_ports = std::mem::take(&mut peer_ports);
            self.start_part(format!("network-{index}"), move || async move {
                let _diskless = disk::Diskless::begin();
                let number = u16::try_from(index + 1).unwrap_or(u16::MAX);
                let context = ThreadContext::new(number, shared, doors[index].clone());
                let acceptor = Rc::clone(&context);
                threads::tasks::spawn_local("ports", async move {
                    start_accepting(&acceptor, &doors, &readiness, peer_ports);
                    if let Ok(ports) = client_ports.await {
                        start_accepting(&acceptor, &doors, &readiness, ports);
                    }
                });
                tokio::select! {
                    () = crate::accept::run(context, receiver) => {}
                    _ = running.wait_for(|running| !running) => {}
                }
            })?;
        }
        Ok(doors)
    }

    /// Starts one of the threads that the server can't be without: should it fail, the server stops.
    fn start_part<F>(&mut self, name: String, main: impl FnOnce() -> F + Send + 'static) -> Result<(), StartError>
    where
        F: Future<Output = ()> + 'static,
    {
        let commands = self.commands.clone();
        // A hub that has too much to do is stopped by the operator, who has the line in the log.
        let failed = move || drop(commands.try_send(HubCommand::Stop));
        let thread = threads::tasks::start_thread(name, failed, main).map_err(StartError::Thread)?;
        self.threads.push(thread);
        Ok(())
    }

    fn start_monitor(&mut self) -> Result<(), StartError> {
        let Some(monitor) = self.monitor.take() else { return Ok(()) };
        let reports = Arc::clone(&self.reports);
        let running = self.running.subscribe();
        self.start_part("monitor".to_owned(), move || monitor.serve(reports, running))
    }

    fn start_resolver(&mut self) -> Result<(), StartError> {
        let Some((store, inbox)) = self.resolver.take() else { return Ok(()) };
        let resolver = Resolver::new(store, Arc::clone(&self.shared));
        let reloads = self.operator.reloads.subscribe();
        let commands = self.commands.clone();
        let mut running = self.running.subscribe();
        let reloaded = self.operator.reloaded.clone();
        self.start_part("resolver".to_owned(), move || async move {
            tokio::select! {
                () = resolver.run(inbox, reloads, reloaded, commands) => {}
                _ = running.wait_for(|running| !running) => {}
            }
        })
    }

    fn start_system(&mut self) -> Result<(), StartError> {
        let Some(requests) = self.requests.take() else { return Ok(()) };
        let shared = Arc::clone(&self.shared);
        let reports = Arc::clone(&self.reports);
        let commands = self.commands.clone();
        let running = self.running.subscribe();
        let serve = move || async move { SystemTask::new(shared, reports, commands).run(requests, running).await };
        self.start_part("system".to_owned(), serve)
    }

    /// Writes the process files, and logs that the server is ready.
    fn announce(&mut self) {
        tracing::info!("Listening for client connections on {}", self.client_ports.standard());
        if self.shared.proxy_protocol {
            tracing::info!("PROXY protocol enabled for client connections");
        }
        self.shared.tls.announce();
        self.write_process_files();
        tracing::info!("Server is ready");
    }

    /// Lets clients in and announces that, unless they still wait for streams. Returns whether the start has ended.
    fn finish_start(&mut self) -> Result<bool, StartError> {
        if !self.waiting_clients.senders.is_empty() {
            if self.are_clients_waiting() {
                return Ok(false);
            }
            self.open_client_ports()?;
            self.readiness.send_replace(Readiness::Accepting);
        }
        self.announce();
        Ok(true)
    }

    /// Handles commands until the server has stopped. `report` gets the outcome of the start; a stop before its end is no error.
    pub(crate) async fn run(
        mut self,
        mut inbox: mpsc::Receiver<HubCommand>,
        doors: Arc<[NetworkThread]>,
        report: StartReport,
    ) -> Result<(), ServerFault> {
        threads::tasks::spawn_local(
            "topology",
            peers::follow_topology(Arc::clone(&self.shared), doors, Arc::clone(&self.topology_changed)),
        );
        let shared = Arc::clone(&self.shared);
        let reports = Arc::clone(&self.reports);
        threads::tasks::spawn_local("certificates", async move {
            let on_renewal = || reports.certificates_renewed();
            crate::tls::renew_certificates(&shared.tls, &shared.published.symptoms, &shared.clock, on_renewal).await;
        });
        let mut sweep = tokio::time::interval(SWEEP_INTERVAL);
        let mut batch = Batch::new(SWEEP_BATCH, Rng::from_system());
        // Waiting for the first tick here would make all commands depend on a timer.
        sweep.reset();
        self.sweep(&mut batch);
        let mut report = Some(report);
        let mut started = Ok(());
        loop {
            if report.is_some() {
                match self.finish_start() {
                    Ok(true) => send_report(report.take(), Ok(())),
                    Ok(false) => {}
                    Err(error) => {
                        started = Err(error);
                        break;
                    }
                }
            }
            let command = tokio::select! {
                command = inbox.recv() => command,
                () = tokio::time::sleep(OPENING_POLL), if report.is_some() => continue,
                _ = sweep.tick() => {
                    self.sweep(&mut batch);
                    continue;
                }
            };
            match command {
                None | Some(HubCommand::Stop | HubCommand::StopUnlessLeaving) => break,
                Some(HubCommand::LameDuck) => {
                    self.lame_duck(&mut inbox, &mut batch).await;
                    break;
                }
                Some(HubCommand::Reload(answer)) => self.handle_reload(answer),
                Some(HubCommand::PreviewReload(answer)) => self.preview_reload(answer),
                Some(HubCommand::Accounts(accounts, done)) => self.handle_accounts(accounts, done).await,
                Some(HubCommand::ProbeJetStream(answer)) => self.probe_jetstream(answer),
                Some(HubCommand::Recovered) => {
                    if !self.record_recovery() {
                        self.stop().await?;
                        return Err(ServerFault);
                    }
                }
            }
        }
        let stopped = self.stop().await;
        send_report(report, started);
        stopped
    }
}

fn send_report(report: Option<StartReport>, outcome: Result<(), StartError>) {
    if let Some(report) = report {
        // Its only receiver waits for it.
        let _ = report.try_send(outcome);
    }
}

/// Starts a task on this network thread for each port.
fn start_accepting(
    context: &Rc<ThreadContext>,
    doors: &Arc<[NetworkThread]>,
    readiness: &watch::Receiver<Readiness>,
    ports: OpenPorts,
) {
    for (setup, listener) in ports {
        let acceptor = Rc::clone(context);
        let doors = Arc::clone(doors);
        let mut readiness = readiness.clone();
        // The clients that are still here in lame duck mode need routes and gateways.
        let stays = matches!(&setup, ConnectionSetup::Peer(peer) if peer.kind() != PortKind::Leafnode);
        let closed =
            async move { drop(readiness.wait_for(|readiness| *readiness == Readiness::Leaving && !stays).await) };
        threads::tasks::spawn_local("accept", async move {
            crate::accept::accept(&acceptor, listener, doors, setup, closed).await
        });
    }
}

/// Logs what is doubtful in the configuration file, and in the options that it leads to.
fn log_warnings(of_file: impl IntoIterator<Item = impl std::fmt::Display>, options: &Options) {
    for warning in of_file {
        tracing::warn!("{warning}");
    }
    for warning in options::start_warnings(options) {
        tracing::warn!("{warning}");
    }
}

/// Logs which server starts.
fn log_banner(identity: &Identity, file: Option<&Path>, digest: &str) {
    tracing::info!("Starting nats-server");
    tracing::info!("  Version:  {EMULATED_VERSION} ({IMPLEMENTATION} {IMPLEMENTATION_VERSION})");
    tracing::info!("  Git:      [{}]", if identity.git_commit.is_empty() { "not set" } else { identity.git_commit });
    tracing::info!("  Name:     {}", identity.name);
    tracing::info!("  ID:       {}", identity.id);
    if let Some(file) = file {
        tracing::info!("Using configuration file: {} ({})", file.display(), digest);
    }
}

impl Hub {
    /// Forgets replies across accounts that are overdue, reports those that were measured, and drops unused accounts.
    fn sweep(&mut self, batch: &mut Batch) {
        self.shared.tls.report_refused();
        self.shared.published.memory.measure();
        self.shared.published.memory.set_sync_estimate(disk::sync_estimate());
        crate::memory::log_news(&self.shared.published.memory, self.shared.clock.mono());
        self.shared.newcomers.report(&self.shared.published.symptoms, self.shared.clock.mono());
        self.shared.published.symptoms.make_room(self.shared.clock.mono());
        self.shared.events.record_dropped(&self.shared.published.symptoms, self.shared.clock.mono());
        self.shared.tls.renew_staples(&self.commands);
        self.shared.logins.issuers.refresh();
        let diskless = disk::Diskless::begin();
        batch.begin(self.shared.clock.now());
        let published = &self.shared.published;
        let view = published.view();
        for account in self.accounts.iter() {
            sweep_replies(batch, &published.counters, &view, account);
            crate::withheld::report(account, published, batch.now.mono);
        }
        for problem in self.shared.mqtt.sweep(batch) {
            tracing::error!("{problem}");
            let example = || monitor_api::without_quoted(&problem);
            published.symptoms.record(monitor_api::Symptom::MqttNotStored, "", batch.now.mono, example);
        }
        batch.flush();
        drop(diskless);
        self.accounts.drop_unused();
        self.sweep_operator_accounts();
        self.jetstream.follow_removal(|| self.jetstream_options(), &self.shared.published, &self.shared.clock);
    }

    fn write_pid_file(&self) {
        if let Some(path) = &self.options.process.pid_file
            && let Err(error) = process_files::write_pid(path)
        {
            tracing::error!("Could not write pidfile: {path}: {error}");
        }
    }

    /// Tells launchers who and where the server is. A file that can't be written is no reason not to serve.
    pub(crate) fn write_process_files(&mut self) {
        self.write_pid_file();
        if let Some(folder) = &self.options.process.ports_file_dir {
            let [nats, websocket] =
                [ClientPort::Standard, ClientPort::Websocket].map(|port| self.client_ports.urls(port, &self.options));
            let [cluster, leafnodes] =
                [PortKind::Route, PortKind::Leafnode].map(|kind| self.peer_ports.urls(kind, &self.options));
            let ports = Ports { nats, cluster, leafnodes, websocket, monitoring: self.monitor_urls.clone() };
            match ports.write(folder) {
                Ok(path) => self.ports_file = Some(path),
                Err(error) => tracing::error!("Error writing ports file ({folder}): {error}"),
            }
        }
    }

    pub(crate) fn remove_ports_file(&mut self) {
        if let Some(path) = self.ports_file.take()
            && let Err(error) = std::fs::remove_file(&path)
        {
            tracing::error!("Error cleaning up ports file {}: {error}", path.display());
        }
    }

    fn probe_jetstream(&self, answer: std::sync::mpsc::SyncSender<JetStreamState>) {
        // The caller may have ceased to wait.
        let respond = move |state| drop(answer.try_send(state));
        if !self.options.jetstream.is_enabled {
            return respond(JetStreamState::Disabled);
        }
        if self.recovery.is_some() {
            return respond(JetStreamState::NotReady(RECOVERING.to_owned()));
        }
        if self.jetstream.get().is_none() {
            return respond(JetStreamState::NotReady("JetStream does not run; see the log".to_owned()));
        }
        let reports = Arc::clone(&self.reports);
        threads::tasks::spawn_local("probe", async move {
            respond(match reports.make_aside(monitor_api::Endpoint::Readyz, Reports::readyz).await {
                Some(probe) if probe.error.is_empty() => JetStreamState::Ready,
                Some(probe) => JetStreamState::NotReady(probe.error),
                None => JetStreamState::NotReady("the health check has failed to run".to_owned()),
            });
        });
    }

    async fn handle_accounts(&mut self, accounts: Arc<account::TrustedAccounts>, done: oneshot::Sender<()>) {
        match self.publish_accounts(accounts).await {
            Ok(()) => done.send(()).unwrap_or_default(),
            Err(error) => tracing::error!("Cannot update the accounts: {error}"),
        }
    }

    /// Accepts no more clients, asks them to go elsewhere, closes them little by little. Revocations and expiries
    /// still apply.
    async fn lame_duck(&mut self, inbox: &mut mpsc::Receiver<HubCommand>, batch: &mut Batch) {
        let settings = &self.options.limits.lame_duck;
        tracing::info!("Entering lame duck mode, stop accepting new clients");
        self.readiness.send_replace(Readiness::Leaving);
        if let Some(jetstream) = self.jetstream.get() {
            jetstream.begin_drain();
        }
        self.shared.peering.enter_lame_duck_mode();
        peers::publish_facts(&self.shared);
        self.shared.events.lame_duck(&self.shared.published, &self.shared.clock);
        let connections = self.shared.registry.open();
        if connections.is_empty() {
            return;
        }
        for connection in connections {
            connection.send(ConnectionCommand::LameDuck);
        }
        let mut drain = std::pin::pin!(Self::drain(Arc::clone(&self.shared), settings.grace_period, settings.duration));
        let mut sweep = tokio::time::interval(SWEEP_INTERVAL);
        loop {
            tokio::select! {
                () = &mut drain => return,
                _ = sweep.tick() => self.sweep(batch),
                command = inbox.recv() => match command {
                    None | Some(HubCommand::Stop) => return,
                    Some(HubCommand::LameDuck | HubCommand::StopUnlessLeaving | HubCommand::Recovered) => {}
                    Some(HubCommand::Reload(answer)) => {
                        let _ = answer.send(Err("the server is in lame duck mode".to_owned()));
                    }
                    Some(HubCommand::PreviewReload(answer)) => {
                        let _ = answer.send(Err("the server is in lame duck mode".to_owned()));
                    }
                    Some(HubCommand::ProbeJetStream(answer)) => self.probe_jetstream(answer),
                    Some(HubCommand::Accounts(accounts, done)) => self.handle_accounts(accounts, done).await,
                },
            }
        }
    }

    async fn drain(shared: Arc<Shared>, grace: Duration, duration: Duration) {
        tokio::time::sleep(grace).await;
        let connections = shared.registry.open();
        let left = duration.saturating_sub(grace);
        let pause = left.checked_div(u32::try_from(connections.len()).unwrap_or(u32::MAX)).unwrap_or_default();
        tracing::info!("Closing existing clients");
        for (index, connection) in connections.iter().enumerate() {
            if index > 0 {
                tokio::time::sleep(pause.min(Duration::from_secs(1))).await;
            }
            connection.send(ConnectionCommand::Close(ClosedReason::ServerShutdown));
        }
    }

    /// Closes everything and waits for the threads.
    async fn stop(mut self) -> Result<(), ServerFault> {
        tracing::info!("Initiating Shutdown...");
        crate::memory::log_news(&self.shared.published.memory, self.shared.clock.mono());
        self.remove_ports_file();
        self.readiness.send_replace(Readiness::Leaving);
        self.shared.events.shutdown(&self.shared.published, &self.shared.clock);
        // The recovery may have ended since the last command.
        self.record_recovery();
        // Sessions refer to it too. If one of them were the last, a network thread would close the files of the Raft log.
        let _outlives_the_sessions = self.jetstream.get();
        end_mqtt_sessions(&self.shared).await;
        // Before the other connections close, so that clients with waiting pull requests are notified.
        self.jetstream.stop();
        publish_disconnects(&self.shared).await;
        for connection in self.shared.registry.open() {
            connection.send(ConnectionCommand::Close(ClosedReason::ServerShutdown));
        }
        wait_for_grace(|| self.shared.registry.open_count() == 0).await;
        // Last, so that the last messages of clients reach the other servers.
        close_peers(&self.shared.peering).await;
        let ended = self.end_threads();
        crate::memory::log_news(&self.shared.published.memory, self.shared.clock.mono());
        tracing::info!("Server Exiting..");
        ended
    }

    fn end_threads(&mut self) -> Result<(), ServerFault> {
        self.running.send_replace(false);
        let failed = self.threads.drain(..).filter_map(|thread| thread.join().ok()?.err()).count();
        if failed == 0 { Ok(()) } else { Err(ServerFault) }
    }
}

impl Drop for Hub {
    /// Ends what still runs after a failed start or a panic of the hub, and frees the accounts.
    fn drop(&mut self) {
        let released = fault::catch(|| {
            self.remove_ports_file();
            self.jetstream.stop();
            // The fault of a thread was logged when it happened.
            let _ = self.end_threads();
            crate::accounts::release(&self.shared, &mut Batch::new(SWEEP_BATCH, Rng::from_system()));
        });
        if let Err(fault) = released {
            fault.report("the server may have left threads and files open");
        }
    }
}

/// Asks the resolver to load an account for JetStream, which asks again if the resolver has too much to do.
fn request_account(resolver: Option<&mpsc::Sender<AccountRequest>>, account: &str) {
    if let Some(resolver) = resolver {
        drop(resolver.try_send((account::AccountName::new(account), oneshot::channel().0)));
    }
}
