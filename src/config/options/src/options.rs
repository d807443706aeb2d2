//! All settings of a server.

use std::time::Duration;

use crate::accounts::AccountsOptions;
use crate::auth::AuthOptions;
use crate::cluster::ClusterOptions;
use crate::gateway::GatewayOptions;
use crate::jetstream::JetStreamOptions;
use crate::leafnodes::LeafnodesOptions;
use crate::limits::LimitOptions;
use crate::logging::LoggingOptions;
use crate::monitoring::MonitoringOptions;
use crate::mqtt::MqttOptions;
use crate::operator::OperatorOptions;
use crate::process::ProcessOptions;
use crate::server::ServerOptions;
use crate::tls::ClientTlsOptions;
use crate::websocket::WebsocketOptions;

/// All settings of a server, with defaults where the configuration says nothing.
///
/// Blocks without which a subsystem is off are `None` or say so by themselves (`cluster.port`, `jetstream.is_enabled`).
/// Printing never shows secrets.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Options {
    /// Name, client listener and what it speaks.
    pub server: ServerOptions,
    /// Pid file, ports file, profiling.
    pub process: ProcessOptions,
    /// Limits and time limits of connections.
    pub limits: LimitOptions,
    /// Where and what to log.
    pub logging: LoggingOptions,
    /// The HTTP listener for monitoring.
    pub monitoring: MonitoringOptions,
    /// Who may connect: users and how they identify themselves.
    pub auth: AuthOptions,
    /// Accounts with their imports, exports and mappings.
    pub accounts: AccountsOptions,
    /// TLS of the client listener, and OCSP.
    pub tls: ClientTlsOptions,
    /// Operators, resolvers and trusted keys.
    pub operator: OperatorOptions,
    /// Routes to other servers of the cluster.
    pub cluster: ClusterOptions,
    pub gateway: GatewayOptions,
    /// Leafnodes, accepted and solicited.
    pub leafnodes: LeafnodesOptions,
    pub jetstream: JetStreamOptions,
    pub websocket: WebsocketOptions,
    pub mqtt: MqttOptions,
}

impl Options {
    /// The system account: the configured one, the default one, or none where it is switched off.
    pub fn system_account(&self) -> Option<account::AccountName> {
        let default = || account::AccountName::new(account::AccountName::SYSTEM);
        (!self.accounts.has_no_system_account).then(|| self.accounts.system_account.clone().unwrap_or_else(default))
    }

    /// Whether no account is configured besides the global one and the system account. The global one then has JetStream.
    pub fn has_only_global_account(&self) -> bool {
        let system = self.system_account();
        let mut names = self.accounts.accounts.iter().map(|account| &account.name);
        !self.operator.is_enabled()
            && names.all(|name| name.as_str() == account::AccountName::GLOBAL || Some(name) == system.as_ref())
    }

    /// Whether several accounts may use JetStream or MQTT, so that each must leave room for the others.
    pub fn has_tenants(&self) -> bool {
        let has_one = self.accounts.jetstream.len() == 1 || self.has_only_global_account();
        self.operator.is_enabled() || !has_one
    }

    /// Whether the server accepts or solicits connections to other servers.
    pub fn has_peers(&self) -> bool {
        [&self.cluster.listen, &self.gateway.listen, &self.leafnodes.listen].iter().any(|listen| listen.port.is_some())
            || !self.leafnodes.remotes.is_empty()
    }

    /// Whether JetStream is shared with the servers of a cluster, a supercluster or a hub.
    pub fn has_clustered_jetstream(&self) -> bool {
        let extends = || self.will_extend() && self.system_remotes().next().is_some();
        self.jetstream.is_enabled
            && (self.cluster.listen.port.is_some() || self.gateway.listen.port.is_some() || extends())
    }

    /// Whether JetStream is shared, but no route or hub leads to another server. It cannot start then.
    pub fn lacks_jetstream_routes(&self) -> bool {
        self.has_clustered_jetstream() && self.cluster.routes.is_empty() && self.system_remotes().next().is_none()
    }

    /// Whether `extension_hint` says that this server shares the JetStream of its hub.
    pub fn will_extend(&self) -> bool {
        self.jetstream.extension_hint.as_deref() == Some("will_extend")
    }

    /// Whether a first start waits for a hub to show whether it has the same JetStream, if there is such a remote.
    pub fn awaits_hub(&self) -> bool {
        self.jetstream.extension_hint.as_deref() != Some("no_extend")
    }

    /// The remotes over which this server may extend the JetStream of a hub: those of the system account.
    ///
    /// As with nats-server, it does not extend over a remote whose `deny_imports` cover the subjects of its Raft groups.
    pub fn system_remotes(&self) -> impl Iterator<Item = &crate::RemoteLeafOptions> {
        let system = self.system_account();
        self.leafnodes.remotes.iter().filter(move |remote| {
            let denies_raft = remote.denials.imports.iter().any(|denied| subject::overlap::is_subset("$NRG.>", denied));
            !remote.is_disabled && system.is_some() && remote.account == system && !denies_raft
        })
    }

    /// The accounts that must log in to a hub before this server extends its JetStream: those with JetStream.
    ///
    /// In operator mode there are none, because the name of an account is its key.
    pub fn accounts_that_need_a_login(&self) -> Vec<&str> {
        if self.operator.is_enabled() {
            return Vec::new();
        }
        if self.has_only_global_account() {
            return vec![account::AccountName::GLOBAL];
        }
        self.accounts.jetstream.keys().map(account::AccountName::as_str).collect()
    }

    /// How long a client may take to authenticate: as configured, else 2 s, or with TLS 1 s more than the handshake.
    pub fn auth_timeout(&self) -> Duration {
        const WITHOUT_TLS: Duration = Duration::from_secs(2);
        const BESIDE_TLS: Duration = Duration::from_secs(1);
        let default = self.tls.block.as_ref().map_or(WITHOUT_TLS, |tls| tls.timeout_or_default() + BESIDE_TLS);
        self.auth.config.timeout.unwrap_or(default)
    }
}
