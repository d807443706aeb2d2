//! What this server reports: every report's source, asked of its owners, and turned into the answer by `monitor`.
//!
//! Owns nothing but counts of requests and the last look at the process. Monitoring over HTTP and the services of the
//! system account call the same functions, so that both tell the same.

mod access;
mod accountz;
mod certificate;
mod connz;
mod events;
mod flows;
mod inventory;
mod lanes;
mod mappings;
mod metrics;
mod peer_ports;
mod peers;
mod rate_waits;
mod rejected_file;
mod statsz;
mod subsz;
mod symptoms;
mod varz;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use arc_swap::ArcSwap;
use clock::Timestamp;
use jetstream_server::JetStreamSwitch;
use monitor_api::{
    AccountDetail, Error, Expvarz, ExpvarzOptions, HealthFinding, HealthFindingKind, HealthScope, Healthz,
    HealthzOptions, HealthzSource, Ipqueuesz, IpqueueszOptions, JetStreamHealth, JetStreamVarz, Jsz, JszOptions, Probe,
    ProbeSource, QueueStatus, Raftz, RaftzOptions,
};
use options::Options;
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::client_port::ClientPort;
use crate::identity::Identity;
use crate::process_stats::ProcessStats;
use crate::readiness::Readiness;
use crate::shared::Shared;
use crate::tls::PublishedTls;

/// Why a server is unhealthy that accepts clients before its streams are recovered.
pub(crate) const RECOVERING: &str = "JetStream is still recovering its streams";
/// Why a server with JetStream in its configuration is not ready without it.
const REMOVED: &str = "this server was removed from the JetStream cluster";

/// Why a server that does not accept clients is unhealthy, in nats-server's words.
const NOT_ACCEPTING: &str = "failed to be ready for connections after 1ms: server";

/// What reports show of the configuration file; see [`options::Loaded`].
#[derive(Clone, Debug)]
pub(crate) struct ConfigFile {
    pub(crate) digest: String,
    pub(crate) redacted: String,
}

/// What a configuration says; exchanged as a whole when it is read again.
#[derive(Debug)]
struct Configured {
    options: Arc<Options>,
    file: ConfigFile,
    loaded_at: Timestamp,
    /// When the certificates of the ports for clients expire, in the order of [`ClientPort::ALL`].
    certificate_expiry: [Option<Timestamp>; ClientPort::ALL.len()],
    /// The same for the ports of other servers.
    peer_certificate_expiry: [Option<Timestamp>; 3],
    certificate_ends: std::collections::BTreeSet<monitor_api::CertificateEnd>,
}

impl Configured {
    fn new(file: ConfigFile, options: Arc<Options>, loaded_at: Timestamp, tls: &PublishedTls) -> Self {
        let certificate_expiry =
            ClientPort::ALL.map(|port| certificate::port_expiry(tls.of_clients(port).as_deref(), port.tls(&options)));
        let peer_certificate_expiry = server_links::PortKind::ALL
            .map(|kind| certificate::port_expiry(tls.of_port(kind).as_deref(), kind.tls(&options)));
        let certificate_ends = certificate::all_ends(tls, &options);
        Self { options, file, loaded_at, certificate_expiry, peer_certificate_expiry, certificate_ends }
    }
}

/// Makes reports.
#[derive(Debug)]
pub(crate) struct Reports {
    shared: Arc<Shared>,
    identity: Identity,
    configured: ArcSwap<Configured>,
    readiness: watch::Receiver<Readiness>,
    jetstream: Arc<JetStreamSwitch>,
    process: ProcessStats,
    requests: Mutex<BTreeMap<&'static str, u64>>,
    /// Whether the last response of `/metrics` was above its limit. Only the first one in a row is logged.
    drops_series: AtomicBool,
    lanes: lanes::Lanes,
    pub(crate) rejected_file: rejected_file::RejectedFile,
}

impl Reports {
    /// Reports about a server that has just read `options` from `file`.
    pub(crate) fn new(
        shared: Arc<Shared>,
        identity: Identity,
        file: ConfigFile,
        options: Arc<Options>,
        readiness: watch::Receiver<Readiness>,
        jetstream: Arc<JetStreamSwitch>,
    ) -> Self {
        let process = ProcessStats::new(shared.clock.mono());
        let configured = ArcSwap::from_pointee(Configured::new(file, options, identity.start, &shared.tls));
        let requests = Mutex::default();
        let drops_series = AtomicBool::new(false);
        Self {
            shared,
            identity,
            configured,
            readiness,
            jetstream,
            process,
            requests,
            drops_series,
            lanes: Default::default(),
            rejected_file: Default::default(),
        }
    }

    /// Returns the configuration in force.
    pub(crate) fn options(&self) -> Arc<Options> {
        Arc::clone(&self.configured.load().options)
    }

    /// Takes note of a configuration that was read again.
    pub(crate) fn reloaded(&self, file: ConfigFile, options: Arc<Options>) {
        self.configured.store(Arc::new(Configured::new(file, options, self.now(), &self.shared.tls)));
    }

    /// Takes note of certificates that were renewed without a reload.
    pub(crate) fn certificates_renewed(&self) {
        let old = self.configured.load_full();
        self.configured.store(Arc::new(Configured::new(
            old.file.clone(),
            Arc::clone(&old.options),
            old.loaded_at,
            &self.shared.tls,
        )));
    }

    /// Looks at the use of the processor, so that reports tell that of the last moment; to be called every second.
    pub(crate) fn sample_process(&self) {
        self.process.sample(self.shared.clock.mono());
    }

    /// Counts a request to a path of the monitoring port.
    pub(crate) fn count_request(&self, path: &'static str) {
        let mut requests = self.requests.lock();
        let count = requests.entry(path).or_default();
        *count = count.saturating_add(1);
    }

    pub(crate) fn server_name(&self) -> &str {
        &self.identity.name
    }

    fn now(&self) -> Timestamp {
        self.shared.clock.wall()
    }

    fn server_id(&self) -> String {
        self.identity.id.clone()
    }

    fn readiness(&self) -> Readiness {
        *self.readiness.borrow()
    }

    /// Health, as far as the options ask.
    pub(crate) fn healthz(&self, options: &HealthzOptions) -> Healthz {
        let is_recovering = options.scope() != HealthScope::Server && self.is_recovering();
        let not_ready = match (self.readiness(), is_recovering) {
            (Readiness::Accepting, false) => None,
            (Readiness::Accepting, true) => Some(RECOVERING.to_owned()),
            (Readiness::Starting | Readiness::Leaving, _) => Some(NOT_ACCEPTING.to_owned()),
        };
        let (jetstream, mut warnings) = match self.jetstream.get() {
            None if self.jetstream.was_removed() => (JetStreamHealth::NotRunning, Vec::new()),
            None => (JetStreamHealth::NotConfigured, Vec::new()),
            Some(jetstream) => match options.scope() {
                HealthScope::Assets | HealthScope::Meta => match check_disk() {
                    Ok(()) => jetstream.health(options),
                    Err(error) => {
                        let finding = HealthFinding::new(HealthFindingKind::JetStream, error.to_string());
                        (JetStreamHealth::Checked(vec![finding]), Vec::new())
                    }
                },
                HealthScope::Server | HealthScope::JetStreamEnabled => {
                    (JetStreamHealth::Checked(Vec::new()), Vec::new())
                }
            },
        };
        if disk::may_wait() && disk::hangs() {
            warnings.push(HealthFinding::new(HealthFindingKind::JetStream, Error::DiskHangs.to_string()));
        }
        // `doctor` knows a leafnode that is apart from its hub by this kind, which no other warning has.
        if let Some(conflict) = self.shared.peering.hub_conflict() {
            warnings.push(HealthFinding::new(HealthFindingKind::Connection, conflict));
        } else if let Some(missing) = self.shared.peering.missing_login() {
            warnings.push(HealthFinding::new(HealthFindingKind::JetStream, missing));
        }
        if let Some(conflict) = self.shared.peering.leafnode_conflict() {
            warnings.push(HealthFinding::new(HealthFindingKind::JetStream, conflict));
        }
        let health = monitor_api::healthz(options, HealthzSource { not_ready, jetstream, warnings });
        if let Some(first) = health.errors.first() {
            tracing::warn!("Healthcheck failed: {} errors, the first: {first}", health.errors.len());
        } else if !health.error.is_empty() {
            tracing::warn!("Healthcheck failed: {:?}", health.error);
        }
        health
    }

    /// Whether JetStream has yet to recover some of its streams.
    fn is_recovering(&self) -> bool {
        self.jetstream.get().is_some_and(|jetstream| !jetstream.is_recovered())
    }

    /// Whether recovery is done.
    pub(crate) fn startupz(&self) -> Probe {
        self.with_progress(Probe::startupz(&self.probe_source(Vec::new())))
    }

    /// Whether the server is ready for clients.
    pub(crate) fn readyz(&self) -> Probe {
        self.with_progress(Probe::readyz(&self.probe_source(self.asset_faults())))
    }

    /// Adds to a probe that fails during the recovery how far that is.
    fn with_progress(&self, mut probe: Probe) -> Probe {
        if !probe.error.is_empty()
            && (self.readiness() == Readiness::Starting || self.is_recovering())
            && let Some(progress) = self.jetstream.recovery_progress()
        {
            probe.error = format!("{}: {progress}", probe.error);
        }
        probe
    }

    fn asset_faults(&self) -> Vec<String> {
        if let Err(error) = check_disk() {
            return vec![error.to_string()];
        }
        let health = self.jetstream.get().map(|jetstream| jetstream.health(&HealthzOptions::default()).0);
        let faults = match health {
            Some(JetStreamHealth::Checked(faults)) => faults,
            Some(JetStreamHealth::NotConfigured | JetStreamHealth::NotRunning | JetStreamHealth::NotFound(_))
            | None => Vec::new(),
        };
        let asset_faults = faults.into_iter().map(|fault| fault.error);
        let asset_faults = asset_faults.chain(self.jetstream.get().and_then(|it| it.unreadiness()));
        asset_faults.chain(self.jetstream.was_removed().then(|| REMOVED.to_owned())).collect()
    }

    fn probe_source(&self, asset_faults: Vec<String>) -> ProbeSource {
        let readiness = self.readiness();
        ProbeSource {
            is_recovered: readiness != Readiness::Starting && !self.is_recovering(),
            is_accepting: readiness == Readiness::Accepting && !self.shared.published.is_drained(),
            asset_faults,
        }
    }

    /// JetStream.
    ///
    /// # Errors
    /// [`Error::NotLeader`] if only the meta leader should answer, and this server is not; [`Error::DiskHangs`].
    pub(crate) fn jsz(&self, options: &JszOptions) -> Result<Jsz, Error> {
        check_disk()?;
        match self.jetstream.get() {
            Some(jetstream) => jetstream.jsz(options, &self.configured.load().options, self.server_id(), self.now()),
            None => monitor_api::jsz_disabled(options, self.server_id(), self.now()),
        }
    }

    /// The Raft groups of an account; `None` unless JetStream runs in a cluster.
    pub(crate) fn raftz(&self, options: &RaftzOptions) -> Result<Option<Raftz>, Error> {
        check_disk()?;
        Ok(self.jetstream.get().and_then(|jetstream| jetstream.raftz(options)))
    }

    /// JetStream of an account.
    ///
    /// # Errors
    /// It is off; there is no such account, or it has none.
    pub(crate) fn account_jsz(&self, options: &JszOptions) -> Result<AccountDetail, Error> {
        check_disk()?;
        let Some(jetstream) = self.jetstream.get() else { return Err(Error::JetStreamNotEnabled) };
        let account = options.account.clone();
        match jetstream.account_detail(options) {
            Some(detail) => Ok(detail),
            None if self.knows_account(&account) => Err(Error::JetStreamNotEnabledFor { account }),
            None => Err(Error::JetStreamAccountNotFound { account }),
        }
    }

    fn knows_account(&self, name: &str) -> bool {
        self.shared.published.view().accounts.contains_key(name)
    }

    /// The block of `/varz` and of the heartbeat; `None` if it is off.
    pub(crate) fn jetstream_varz(&self) -> Option<JetStreamVarz> {
        self.jetstream.get().map(|jetstream| jetstream.varz(&self.configured.load().options))
    }

    /// Whether an account has JetStream.
    pub(crate) fn has_jetstream(&self, account: &str) -> bool {
        self.jetstream.get().is_some_and(|jetstream| jetstream.serves(account))
    }

    /// Queues of requests, by the names that nats-server gives them.
    pub(crate) fn ipqueuesz(&self, options: &IpqueueszOptions) -> Ipqueuesz {
        let mut queues = BTreeMap::from([("System recvQ", self.shared.events.requests_pending())]);
        if let Some(jetstream) = self.jetstream.get() {
            queues.insert("Routed JS API Requests", jetstream.requests_pending());
        }
        let status = |(name, pending): (&str, u64)| (name.to_owned(), QueueStatus { pending, in_progress: 0 });
        monitor_api::ipqueuesz(options, queues.into_iter().map(status).collect())
    }

    /// Variables of the process. Of the command line only the program is told: arguments may be secrets.
    pub(crate) fn expvarz(&self) -> Expvarz {
        let usage = self.process.usage(self.shared.clock.mono());
        let program = std::env::args_os().next().map(|program| program.to_string_lossy().into_owned());
        Expvarz::new(&BTreeMap::from([("Sys", usage.resident_bytes)]), program.into_iter().collect())
    }

    /// The same with what only the system account can request.
    pub(crate) fn expvarz_with(&self, options: ExpvarzOptions) -> Expvarz {
        Expvarz {
            metrics: options.metrics.then(|| {
                self.exposition(monitor_api::metrics::MetricDetail::All, ExpvarzOptions::ASSET_SERIES_MAX).into_text()
            }),
            config: options.config.then(|| self.configured.load().file.redacted.clone()),
            inventory: options.inventory.then(|| self.inventory()),
            ..self.expvarz()
        }
    }
}

/// Fails in the second attempt of [`Reports::make_aside`], which must not look at streams.
fn check_disk() -> Result<(), Error> {
    if disk::may_wait() { Ok(()) } else { Err(Error::DiskHangs) }
}

#[cfg(test)]
pub(crate) mod tests;
