//! A changed configuration: prepared as a whole, then taken over, or refused as a whole.

use std::net::SocketAddr;
use std::sync::Arc;

use account::TrustedAccounts;
use monitor_api::{Change, Symptom};
use options::{ChangeKind, Loaded, Options, Origins, Port, ReloadPlan};
use protocol::{ClosedReason, ServerError};
use server_core::{Connection, ConnectionCommand, ServerView, install_services};
use server_links::{PeerSettings, PortKind};
use tokio::sync::oneshot;

use crate::accounts::Accounts;
use crate::client_port::ClientPort;
use crate::hub::Hub;
use crate::publish_view::build_view;
use crate::report::ConfigFile;
use crate::tls::PreparedTls;

/// A configuration that the server can take over.
pub(crate) struct Prepared {
    pub(crate) options: Arc<Options>,
    pub(crate) view: ServerView,
    pub(crate) peers: PeerSettings,
    file: ConfigFile,
    origins: Origins,
    plan: ReloadPlan,
    accounts: Accounts,
    tls: PreparedTls,
}

/// The newest of `clients`, which are in the order of their numbers, if `max_connections` has no room for them.
pub(crate) fn beyond_max<'a>(clients: &'a [Arc<Connection>], options: &Options) -> &'a [Arc<Connection>] {
    let max = usize::try_from(options.limits.connections_max).unwrap_or(usize::MAX);
    clients.get(max..).unwrap_or_default()
}

impl Hub {
    /// Reloads, and reports success once all changes are in effect.
    pub(crate) fn handle_reload(&mut self, answer: oneshot::Sender<Result<(), String>>) {
        let outcome = self.reload();
        self.reports.rejected_file.set(self.reload.clone().filter(|_| outcome.is_err()));
        let digest = match outcome {
            Ok(digest) => digest,
            Err(error) => {
                self.shared
                    .published
                    .symptoms
                    .record(Symptom::ReloadRejected, "", self.shared.clock.mono(), || error.clone());
                return drop(answer.send(Err(error)));
            }
        };
        self.shared.published.symptoms.resolve(Symptom::ReloadRejected);
        self.shared.published.symptoms.resolve(Symptom::TlsFilesRejected);
        let report = move || {
            tracing::info!("Reloaded server configuration ({digest})");
            drop(answer.send(Ok(())));
        };
        if !self.options.operator.is_enabled() {
            return report();
        }
        // The hub cannot wait for the resolver itself, because that needs the hub to publish the accounts.
        let latest = self.operator.reloads.subscribe();
        let mut reloaded = self.operator.reloaded.subscribe();
        threads::tasks::spawn_local("reload", async move {
            if reloaded.wait_for(|options| Arc::ptr_eq(options, &latest.borrow())).await.is_ok() {
                report();
            }
        });
    }

    /// Reads and checks the configuration, and changes nothing. `trusted` returns the accounts of operator mode for it.
    pub(crate) fn prepare(&self, trusted: impl FnOnce(&Options) -> Arc<TrustedAccounts>) -> Result<Prepared, String> {
        if self.recovery.is_some() {
            return Err(
                "JetStream is still recovering its streams; reload when /readyz reports that it is ready".to_owned()
            );
        }
        let read = self.reload.as_ref().ok_or("no configuration file to reload")?;
        let Loaded { mut options, digest, redacted, origins, .. } = read()?;
        self.keep_open_ports(&mut options);
        let options = Arc::new(options);
        let plan = ReloadPlan::between(&self.options, &options).map_err(|refused| refused.to_string())?;
        let told = self.client_ports.advertised(&options);
        let mut accounts = self.accounts.clone();
        let view = build_view(
            &options,
            &self.identity,
            &told,
            &mut accounts,
            &trusted(&options),
            self.shared.clock.wall(),
            Arc::clone(&self.shared.published.memory),
        )
        .map_err(|error| error.to_string())?;
        let mut view = crate::peers::with_facts(view, self.shared.peering.facts());
        view.gateways.clone_from(&self.shared.published.view().gateways);
        let addresses = self.peer_ports.addresses(&options, &self.client_ports);
        let peers = PeerSettings::new(&options, &view, addresses).map_err(|error| error.to_string())?;
        let tls = PreparedTls::read(&options, &self.shared.clock).map_err(|error| error.to_string())?;
        Ok(Prepared { options, file: ConfigFile { digest, redacted }, origins, plan, accounts, view, peers, tls })
    }

    /// Reads the configuration again, takes it over and returns its digest, or says what speaks against it and changes nothing.
    fn reload(&mut self) -> Result<String, String> {
        let Prepared { options, file, origins, plan, accounts, view, peers, tls } =
            self.prepare(|_| Arc::clone(&self.operator.accounts))?;
        let digest = file.digest.clone();
        if plan.has(|change| matches!(change, ChangeKind::LogLevel | ChangeKind::LogTarget)) {
            (self.configure_log)(&options.logging)?;
        }
        // From here on nothing can fail.
        self.accounts = accounts;
        self.options = options;
        install_services(&view);
        self.shared.events.configure(&view, &self.options);
        self.shared.logins.issuers.configure(&self.options, &self.shared.clock);
        self.shared.published.forget_former_accounts(&view);
        self.shared.published.publish(view);
        self.operator.reloads.send_replace(Arc::clone(&self.options));
        self.jetstream.reload(&self.jetstream_options(), &self.shared.published, &self.shared.clock);
        self.shared.tls.publish(tls);
        self.reports.reloaded(file, Arc::clone(&self.options));
        self.shared.peering.configure(peers);
        self.shared.peering.publish_hub_logins(&self.shared.published.hub_state);
        for connection in crate::tls::unpinned(&self.shared.registry, &self.shared.peering, &self.options) {
            connection.send(ConnectionCommand::Close(ClosedReason::TlsHandshakeError));
        }
        self.shared.mqtt.configure(Arc::clone(&self.options));
        self.report_connections(&plan);
        self.move_process_files(&plan);
        for change in &plan.changes {
            tracing::info!("{}", change.line);
        }
        // Only the keys: the log has the values.
        let lines = plan.changes.iter().map(|change| change.line.split(" = ").next().unwrap_or_default());
        let keys: Vec<&str> = lines.map(|line| line.split_once(": ").map_or(line, |(_, key)| key)).collect();
        let server = ("", server_core::About::default());
        let now = self.shared.clock.mono();
        self.shared.published.symptoms.record_change(Change::Reloaded, server, now, &keys.join(", "), "");
        for warning in options::surprises(&self.options, &origins) {
            tracing::warn!("{warning}");
        }
        Ok(digest)
    }

    /// Undoes changes that only name an open port in another way: by the number that was chosen at random, or by -1.
    fn keep_open_ports(&self, new: &mut Options) {
        let keep = |new: &mut Option<Port>, old: Option<Port>, open: Option<SocketAddr>| {
            if open.is_some_and(|open| [Some(Port::Random), Some(Port::Fixed(open.port()))].contains(new)) {
                *new = old;
            }
        };
        let old = &self.options;
        let clients = &self.client_ports;
        let peers = &self.peer_ports;
        let mut standard = Some(new.server.port);
        keep(&mut standard, Some(old.server.port), clients.address(ClientPort::Standard));
        new.server.port = standard.unwrap_or(new.server.port);
        keep(&mut new.websocket.listen.port, old.websocket.listen.port, clients.address(ClientPort::Websocket));
        keep(&mut new.mqtt.listen.port, old.mqtt.listen.port, clients.address(ClientPort::Mqtt));
        keep(&mut new.cluster.listen.port, old.cluster.listen.port, peers.address(PortKind::Route));
        keep(&mut new.gateway.listen.port, old.gateway.listen.port, peers.address(PortKind::Gateway));
        keep(&mut new.leafnodes.listen.port, old.leafnodes.listen.port, peers.address(PortKind::Leafnode));
    }

    /// Lets every connection look at the new state; those that are too many now are closed, the newest first.
    fn report_connections(&self, plan: &ReloadPlan) {
        let sends_info = plan.has(|change| matches!(change, ChangeKind::ClientAdvertise));
        let connections = self.shared.registry.open();
        for connection in &connections {
            connection.send(ConnectionCommand::Reauthorize);
            if sends_info {
                connection.send(ConnectionCommand::SendInfo);
            }
        }
        for connection in beyond_max(&connections, &self.options) {
            let told = ServerError::MaximumConnectionsExceeded;
            let reason = ClosedReason::MaxConnectionsExceeded;
            connection.send(ConnectionCommand::Refuse(told, reason));
        }
        crate::accounts::keep_limits(&self.shared);
    }

    fn move_process_files(&mut self, plan: &ReloadPlan) {
        if plan.has(|change| matches!(change, ChangeKind::PidFile | ChangeKind::PortsFile)) {
            self.remove_ports_file();
            self.write_process_files();
        }
    }
}
