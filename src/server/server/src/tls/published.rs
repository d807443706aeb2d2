//! The TLS settings in force; a reload replaces them as a whole, a renewal block by block.

use std::sync::Arc;

use arc_swap::{ArcSwap, ArcSwapOption};
use clock::Clock;
use monitor_api::{CertificateEnd, OcspCacheVarz};
use options::{ClientTlsOptions, HandshakeFirst, Options, TlsOptions};
use rustls::ServerConfig;
use server_links::PortKind;
use tokio::sync::mpsc;

use super::ocsp::{AnswerCache, Renewed};
use super::watch::{Due, FileWatch, LoadedFiles};
use super::{ListenerTls, SolicitingTls, TlsError};
use crate::client_port::ClientPort;
use crate::hub_command::HubCommand;

/// What new connections get.
#[derive(Debug, Default)]
pub(crate) struct PublishedTls {
    clients: ArcSwap<ClientTls>,
    peers: ArcSwap<PeerTls>,
    monitor: Arc<ArcSwapOption<ServerConfig>>,
    cache: ArcSwap<AnswerCache>,
    /// What the settings were built from. Each reload brings another `Arc`.
    options: ArcSwapOption<Options>,
}

/// Settings that were read and found good, but are not in force yet.
#[derive(Debug)]
pub(crate) struct PreparedTls {
    clients: ClientTls,
    peers: PeerTls,
    monitor: Option<Arc<ServerConfig>>,
    cache: Arc<AnswerCache>,
    options: Arc<Options>,
}

/// The settings of the ports for clients, in the order of [`ClientPort::ALL`].
type ClientTls = [Option<Arc<ListenerTls>>; ClientPort::ALL.len()];

/// The settings for other servers.
#[derive(Clone, Debug, Default)]
struct PeerTls {
    /// In the order of [`PortKind::ALL`].
    listeners: [Option<Arc<ListenerTls>>; 3],
    soliciting: Vec<Arc<SolicitingTls>>,
}

/// The listeners for clients. Only on the standard port may INFO precede the handshake.
pub(super) fn client_listeners(options: &Options) -> [ClientTlsOptions; ClientPort::ALL.len()] {
    ClientPort::ALL.map(|port| {
        if port == ClientPort::Standard {
            return options.tls.clone();
        }
        let block = port.listen(options).port.and(port.tls(options));
        if port == ClientPort::Mqtt {
            // It has no greeting, and `allow_non_tls` applies to it too.
            let block = block.map(|block| TlsOptions { handshake_first: HandshakeFirst::Off, ..block.clone() });
            return ClientTlsOptions { block, ..options.tls.clone() };
        }
        let block = block.map(|block| TlsOptions {
            handshake_first: HandshakeFirst::Always,
            timeout: Some(options.websocket.handshake_timeout),
            ..block.clone()
        });
        ClientTlsOptions { block, allows_plain: false, ..options.tls.clone() }
    })
}

/// The listeners for other servers, in the form of the one for clients. Routes and gateways begin with the handshake.
pub(super) fn peer_listeners(options: &Options) -> [ClientTlsOptions; 3] {
    PortKind::ALL.map(|kind| {
        let mut block = kind.listen(options).port.and(kind.tls(options).cloned());
        if let Some(block) = block.as_mut().filter(|_| kind != PortKind::Leafnode) {
            block.handshake_first = HandshakeFirst::Always;
        }
        ClientTlsOptions { block, allows_plain: false, ..options.tls.clone() }
    })
}

/// Reads the files of every block with which this server may connect to another.
pub(super) fn read_soliciting(
    options: &Options,
    cache: &Arc<AnswerCache>,
    clock: &Clock,
) -> Result<Vec<Arc<SolicitingTls>>, TlsError> {
    let blocks = PortKind::ALL.into_iter().flat_map(|kind| soliciting_blocks(options, kind));
    blocks.map(|block| build_soliciting(&block, options, cache, clock)).collect()
}

/// The `tls` blocks with which this server opens connections of one kind.
fn soliciting_blocks(options: &Options, kind: PortKind) -> Vec<TlsOptions> {
    let own = kind.listen(options).port.and(kind.tls(options)).cloned().into_iter();
    let gateway = &options.gateway;
    let hubs = options.leafnodes.remotes.iter().filter(|remote| !remote.is_disabled);
    match kind {
        PortKind::Route => own.collect(),
        PortKind::Gateway => own.chain(gateway.gateways.iter().filter_map(|it| gateway.tls_for(&it.name))).collect(),
        PortKind::Leafnode => hubs.filter_map(|remote| remote.tls.clone()).collect(),
    }
}

fn build_soliciting(
    block: &TlsOptions,
    options: &Options,
    cache: &Arc<AnswerCache>,
    clock: &Clock,
) -> Result<Arc<SolicitingTls>, TlsError> {
    let tls = SolicitingTls::build(block, cache, clock)?;
    tls.requiring_staples(options.tls.ocsp.as_ref(), clock).map(Arc::new)
}

impl PreparedTls {
    /// Reads certificates and keys, and gets the OCSP answers to send along. Blocks while responders are asked.
    ///
    /// # Errors
    /// Files, keys and names that can't be used, certificates without a good answer.
    pub(crate) fn read(options: &Arc<Options>, clock: &Clock) -> Result<Self, TlsError> {
        let cache = Arc::new(AnswerCache::new(options.tls.ocsp_cache.as_ref()));
        let build = |listener: &ClientTlsOptions| {
            ListenerTls::build(listener, options.jetstream.store_dir.as_deref(), &cache, clock)
                .map(|tls| tls.map(Arc::new))
        };
        let mut clients = ClientTls::default();
        for (place, listener) in clients.iter_mut().zip(client_listeners(options)) {
            *place = build(&listener)?;
        }
        let [routes, gateways, leafnodes] = peer_listeners(options).each_ref().map(build);
        let peers = PeerTls {
            listeners: [routes?, gateways?, leafnodes?],
            soliciting: read_soliciting(options, &cache, clock)?,
        };
        let monitor = clients[ClientPort::Standard as usize].as_ref().map(|tls| tls.monitoring_config()).transpose()?;
        Ok(Self { clients, peers, monitor, cache, options: Arc::clone(options) })
    }

    /// The files of each block.
    pub(super) fn files(&self) -> impl Iterator<Item = &LoadedFiles> {
        let listeners = self.clients.iter().chain(&self.peers.listeners).flatten().map(|tls| &tls.files);
        listeners.chain(self.peers.soliciting.iter().map(|tls| &tls.files))
    }

    /// Builds the blocks again whose files are due, and returns those files with the outcome. Blocks while OCSP
    /// responders are asked.
    ///
    /// A block with a bad file stays as it is, and does not hold back the others.
    pub(super) fn renew(&mut self, watch: &FileWatch, clock: &Clock) -> Vec<(Due, Result<(), TlsError>)> {
        let options = &self.options;
        let mut outcomes = Vec::new();
        let listeners = self.clients.iter_mut().chain(&mut self.peers.listeners);
        let blocks = client_listeners(options).into_iter().chain(peer_listeners(options));
        for (index, (place, block)) in listeners.zip(blocks).enumerate() {
            let Some(due) = place.as_ref().and_then(|tls| watch.due(&tls.files)) else { continue };
            let built = ListenerTls::build(&block, options.jetstream.store_dir.as_deref(), &self.cache, clock);
            let outcome = built.and_then(|built| {
                let Some(tls) = built else { return Ok(()) };
                tls.certificates.check_validity(clock.wall())?;
                if index == ClientPort::Standard as usize {
                    self.monitor = Some(tls.monitoring_config()?);
                }
                *place = Some(Arc::new(tls));
                Ok(())
            });
            outcomes.push((due, outcome));
        }
        for place in &mut self.peers.soliciting {
            let Some(due) = watch.due(&place.files) else { continue };
            let outcome = build_soliciting(&place.block, options, &self.cache, clock).and_then(|tls| {
                tls.certificates.check_validity(clock.wall())?;
                *place = tls;
                Ok(())
            });
            outcomes.push((due, outcome));
        }
        outcomes
    }
}

impl PublishedTls {
    /// The settings of a port for clients; `None` if it has no TLS.
    pub(crate) fn of_clients(&self, port: ClientPort) -> Option<Arc<ListenerTls>> {
        self.clients.load()[port as usize].clone()
    }

    /// The settings of a port for other servers.
    pub(crate) fn of_port(&self, kind: PortKind) -> Option<Arc<ListenerTls>> {
        self.peers.load().listeners[kind as usize].clone()
    }

    /// The settings for connecting with a block. Without one, the system's authorities are read now.
    ///
    /// # Errors
    /// These can't be read.
    pub(crate) fn soliciting(&self, block: Option<&TlsOptions>, clock: &Clock) -> Result<Arc<SolicitingTls>, TlsError> {
        let prepared = self.peers.load().soliciting.iter().find(|tls| Some(&tls.block) == block).cloned();
        prepared.map_or_else(
            || SolicitingTls::build(&block.cloned().unwrap_or_default(), &self.cache.load_full(), clock).map(Arc::new),
            Ok,
        )
    }

    fn listeners(&self) -> Vec<Arc<ListenerTls>> {
        self.peers.load().listeners.iter().chain(self.clients.load().iter()).flatten().cloned().collect()
    }

    /// Returns the ends of the certificates of all listeners and remotes.
    pub(crate) fn certificate_ends(&self) -> Vec<CertificateEnd> {
        let mut ends: Vec<_> = self.listeners().iter().flat_map(|tls| tls.ends.clone()).collect();
        ends.extend(self.peers.load().soliciting.iter().flat_map(|tls| tls.ends.clone()));
        ends
    }

    /// The settings for the monitoring port, which follow every reload.
    pub(crate) fn monitor(&self) -> &Arc<ArcSwapOption<ServerConfig>> {
        &self.monitor
    }

    /// The counts of the OCSP cache since the last reload, if there is one.
    pub(crate) fn ocsp_cache(&self) -> Option<OcspCacheVarz> {
        self.cache.load().varz()
    }

    /// Puts settings in force: new handshakes get them.
    pub(crate) fn publish(&self, prepared: PreparedTls) {
        for tls in prepared.clients.iter().flatten() {
            tls.warn();
        }
        for kind in PortKind::ALL {
            if soliciting_blocks(&prepared.options, kind).iter().any(|block| block.verification.is_insecure) {
                tracing::warn!(
                    "TLS certificate chain and hostname of solicited {}s will not be verified. DO NOT USE IN PRODUCTION!",
                    kind.name()
                );
            }
        }
        for kind in [PortKind::Route, PortKind::Gateway] {
            let listener = prepared.peers.listeners[kind as usize].as_ref();
            if listener.is_some_and(|tls| !tls.staples().is_empty() && tls.checks.ocsp.is_none()) {
                tracing::warn!(
                    "Accepted {} connections are not checked for OCSP staples; set ocsp_peer in their tls block to reject revoked certificates",
                    kind.name()
                );
            }
        }
        self.store(prepared);
    }

    fn store(&self, prepared: PreparedTls) {
        self.peers.store(Arc::new(prepared.peers));
        self.clients.store(Arc::new(prepared.clients));
        self.monitor.store(prepared.monitor);
        self.cache.store(prepared.cache);
        self.options.store(Some(prepared.options));
    }

    /// Returns a copy of the settings in force. Only the hub's thread gets a consistent one, since it is the only writer.
    pub(super) fn current(&self) -> Option<PreparedTls> {
        Some(PreparedTls {
            clients: ClientTls::clone(&self.clients.load()),
            peers: PeerTls::clone(&self.peers.load()),
            monitor: self.monitor.load_full(),
            cache: self.cache.load_full(),
            options: self.options.load_full()?,
        })
    }

    /// Puts a renewed copy in force, unless a reload has replaced the settings since the copy was taken.
    pub(super) fn publish_renewed(&self, renewed: PreparedTls) -> bool {
        let is_current = self.options.load_full().is_some_and(|options| Arc::ptr_eq(&options, &renewed.options));
        if is_current {
            self.store(renewed);
        }
        is_current
    }

    /// Tells the log what clients have to do.
    pub(crate) fn announce(&self) {
        let Some(tls) = self.of_clients(ClientPort::Standard) else { return };
        let is_first_only = tls.handshake_first == HandshakeFirst::Always;
        let need = if tls.allows_plain && !is_first_only { "available" } else { "required" };
        tracing::info!("TLS {need} for client connections");
        if is_first_only {
            tracing::warn!("Clients that are not using \"TLS Handshake First\" option will fail to connect");
        }
    }

    /// Renews answers about the own certificates that are due, off this thread. The server is told to stop when a
    /// certificate was revoked and the configuration wants it so.
    pub(crate) fn renew_staples(&self, commands: &mpsc::Sender<HubCommand>) {
        for staple in self.listeners().iter().flat_map(|tls| tls.staples()).filter(|staple| staple.take_due()) {
            let staple = Arc::clone(staple);
            let commands = commands.clone();
            threads::tasks::spawn_local("ocsp", async move {
                let renewed = threads::tasks::run_blocking(move || staple.renew()).await;
                if renewed == Some(Renewed::Stop) && commands.send(HubCommand::Stop).await.is_err() {
                    tracing::debug!("The server is stopping already");
                }
            });
        }
    }

    /// Says how many handshakes were refused since the last time because there were too many.
    pub(crate) fn report_refused(&self) {
        let refused: u64 = self.listeners().iter().map(|tls| tls.take_refused()).sum();
        if refused > 0 {
            tracing::warn!("Rejected {refused} connections due to TLS rate limiting");
        }
    }
}
