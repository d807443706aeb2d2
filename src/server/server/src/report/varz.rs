//! What the server is, how it is configured and what it has done.

use std::sync::atomic::Ordering;
use std::time::Duration;

use monitor_api::{
    ConnectionKindCounts, DiskIoWaitStats, MqttRefusals, MqttVarz, ProxiesVarz, ProxyInfo, Varz, VarzConfiguration,
    VarzConnections, VarzIdentity, VarzImplementation, VarzLimits, VarzListener, VarzMessages, VarzProcess,
    VarzStatistics, VarzTraffic, WebsocketVarz, uptime_text,
};
use options::{MqttOptions, Options, Port, TLS_TIMEOUT, TlsOptions, WebsocketOptions, WriteTimeoutPolicy};
use server_core::ServerView;

use super::accountz::system_account;
use super::{Configured, Reports};
use crate::client_port::ClientPort;
use crate::identity::{COMPILER, EMULATED_VERSION, IMPLEMENTATION, IMPLEMENTATION_VERSION};
use crate::records::feature_flags;

impl Reports {
    pub(crate) fn varz(&self) -> Varz {
        let view = self.shared.published.view();
        let configured = self.configured.load();
        let options = &configured.options;
        Varz {
            identity: self.varz_identity(),
            listener: varz_listener(&view, options),
            limits: varz_limits(&view, options),
            cluster: self.cluster_varz(&view),
            gateway: self.gateway_varz(),
            leaf: self.leafnode_varz(),
            mqtt: mqtt(&view, &configured, self.shared.mqtt.refusals()),
            websocket: websocket(&view, &configured),
            process: self.varz_process(options),
            traffic: self.varz_traffic(&view),
            configuration: self.varz_configuration(&view, &configured),
            statistics: self.varz_statistics(&configured),
            jetstream: self.jetstream_varz().unwrap_or_default(),
            implementation: VarzImplementation {
                implementation: IMPLEMENTATION.to_owned(),
                implementation_version: IMPLEMENTATION_VERSION.to_owned(),
            },
            symptoms: None,
            sizes: None,
        }
    }

    fn varz_identity(&self) -> VarzIdentity {
        VarzIdentity {
            server_id: self.server_id(),
            server_name: self.identity.name.clone(),
            version: EMULATED_VERSION.to_owned(),
            proto: 1,
            git_commit: self.identity.git_commit.to_owned(),
            toolchain: COMPILER.to_owned(),
        }
    }

    fn varz_process(&self, options: &Options) -> VarzProcess {
        let now = self.now();
        let usage = self.process.usage(self.shared.clock.mono());
        VarzProcess {
            tls_timeout_seconds: seconds(
                options.tls.block.as_ref().map_or(TLS_TIMEOUT, TlsOptions::timeout_or_default),
            ),
            write_deadline: options.limits.liveness.write_deadline,
            write_timeout: write_timeout(options.limits.liveness.write_timeout).to_owned(),
            start: self.identity.start,
            now,
            uptime: uptime_text(now.since(self.identity.start)),
            memory_bytes: usage.resident_bytes,
            cores: usage.cores as u32,
            thread_count: disk::ThreadGroup::current().cores() as u32,
            memory_limit_bytes: 0,
            cpu_percent: usage.cpu_percent,
        }
    }

    fn varz_traffic(&self, view: &ServerView) -> VarzTraffic {
        let counters = &self.shared.published.counters;
        let count = |counter: &std::sync::atomic::AtomicU64| counter.load(Ordering::Relaxed);
        let in_msgs = count(&counters.in_messages);
        let in_bytes = count(&counters.in_bytes);
        let out_msgs = count(&counters.out_messages);
        let out_bytes = count(&counters.out_bytes);
        let (received, sent) = crate::records::traffic(&counters.peers);
        let of_clients = |all: u64, peers: [u64; 3]| all.saturating_sub(peers.iter().sum());
        let open = u64::try_from(self.shared.registry.open_count()).unwrap_or(u64::MAX);
        let subscriptions: usize = view.accounts.values().map(|entry| entry.state.listed_subscriptions()).sum();
        VarzTraffic {
            connections: VarzConnections {
                connections: open,
                total_connections: open + self.shared.registry.closed_total(),
                ..self.peer_counts()
            },

            messages: VarzMessages {
                in_msgs,
                in_bytes,
                in_client_msgs: of_clients(in_msgs, received.map(|part| part.messages)),
                in_client_bytes: of_clients(in_bytes, received.map(|part| part.bytes)),
                out_msgs,
                out_bytes,
                out_client_msgs: of_clients(out_msgs, sent.map(|part| part.messages)),
                out_client_bytes: of_clients(out_bytes, sent.map(|part| part.bytes)),
            },
            slow_consumers: count(&counters.slow_consumers),
            stale_connections: count(&counters.stale_connections),
            stalled_clients: count(&counters.stalled_clients),
            subscriptions: u64::try_from(subscriptions).unwrap_or(u64::MAX),
        }
    }

    fn varz_configuration(&self, view: &ServerView, configured: &Configured) -> VarzConfiguration {
        let server = &configured.options.server;
        VarzConfiguration {
            http_req_stats: self.requests.lock().iter().map(|(path, count)| ((*path).to_owned(), *count)).collect(),
            config_load_time: configured.loaded_at,
            config_digest: configured.file.digest.clone(),
            tags: server.tags.clone(),
            metadata: server.metadata.clone(),
            feature_flags: feature_flags(&configured.options),
            system_account: system_account(view),
            trusted_operators_jwt: configured.options.operator.tokens.clone(),
            trusted_operators_claim: configured
                .options
                .operator
                .tokens
                .iter()
                .filter_map(|token| crate::records::decoded(token))
                .collect(),
            pinned_account_fails: self.shared.published.counters.pinned_account_failures.load(Ordering::Relaxed),
        }
    }

    fn varz_statistics(&self, configured: &Configured) -> VarzStatistics {
        let horizon = self.now() + super::certificate::EXPIRING_WITHIN;
        let expiring = configured.certificate_ends.iter().take_while(|it| it.not_after < horizon);
        VarzStatistics {
            temporary_store: false,
            config_error: String::new(),
            expiring_certificates: expiring.cloned().collect(),
            slow_consumer_stats: Some(self.slow_consumers()),
            stale_connection_stats: Some(self.stale_connections()),
            disk_io_wait_stats: Some(DiskIoWaitStats::default()),
            proxies: configured
                .options
                .server
                .trusted_proxies
                .as_ref()
                .map(|keys| ProxiesVarz { trusted: keys.iter().map(|key| ProxyInfo { key: key.clone() }).collect() }),
            tls_cert_not_after: configured.certificate_expiry[ClientPort::Standard as usize],
            oidc_issuers: self.shared.logins.issuers.report(),
            ocsp_peer_cache: self.shared.tls.ocsp_cache(),
        }
    }

    /// Slow consumers by kind.
    pub(crate) fn slow_consumers(&self) -> ConnectionKindCounts {
        let counters = &self.shared.published.counters;
        super::peers::by_kind(&counters.slow_consumers, &counters.slow_peers)
    }

    /// Stale connections by kind.
    pub(crate) fn stale_connections(&self) -> ConnectionKindCounts {
        let counters = &self.shared.published.counters;
        super::peers::by_kind(&counters.stale_connections, &counters.stale_peers)
    }
}

fn varz_listener(view: &ServerView, options: &Options) -> VarzListener {
    let verification = options.tls.block.as_ref().map(|tls| &tls.verification);
    VarzListener {
        host: view.info.host.clone(),
        port: view.info.port.into(),
        auth_required: view.authenticator.is_required(),
        tls_required: view.info.tls_required,
        tls_verify: view.info.tls_verify,
        tls_ocsp_peer_verify: verification.and_then(|checks| checks.ocsp.as_ref()).is_some_and(|ocsp| ocsp.verify),
        connect_urls: view.info.connect_urls.clone(),
        ws_connect_urls: view.settings.websocket.connect_urls.clone(),
        ..VarzListener::default()
    }
}

fn varz_limits(view: &ServerView, options: &Options) -> VarzLimits {
    let limits = &options.limits;
    let monitoring = &options.monitoring;
    let number = |number: u64| i64::try_from(number).unwrap_or(i64::MAX);
    let or_unlimited = |limit: Option<u64>| limit.map_or(-1, number);
    VarzLimits {
        max_connections: or_unlimited(Some(limits.connections_max).filter(|max| *max > 0)),
        max_subscriptions: limits.subscriptions_max.map_or(0, number),
        ping_interval: limits.liveness.ping_interval,
        ping_max: number(limits.liveness.pings_out_max),
        http_host: monitoring.host.clone().unwrap_or_else(|| options.server.host.clone()),
        http_port: port_number(monitoring.http_port),
        http_base_path: if monitoring.base_path == "/" { String::new() } else { monitoring.base_path.clone() },
        https_port: port_number(monitoring.https_port),
        auth_timeout_seconds: seconds(view.settings.auth_timeout),
        control_line_bytes_max: number(limits.control_line_max),
        payload_bytes_max: or_unlimited(limits.payload_max),
        pending_bytes_max: number(limits.pending_bytes_max),
    }
}

/// As configured: 0 is off, −1 any free one.
fn port_number(port: Option<Port>) -> i32 {
    match port {
        None => 0,
        Some(Port::Random) => -1,
        Some(Port::Fixed(port)) => port.into(),
    }
}

fn seconds(span: Duration) -> f64 {
    span.as_secs_f64()
}

fn timeout(span: Option<Duration>) -> f64 {
    span.map(seconds).unwrap_or_default()
}

pub(super) fn write_timeout(policy: WriteTimeoutPolicy) -> &'static str {
    match policy {
        WriteTimeoutPolicy::Default => "",
        WriteTimeoutPolicy::Close => "close",
        WriteTimeoutPolicy::Retry => "retry",
    }
}

fn mqtt(view: &ServerView, configured: &Configured, refused_subscriptions: Vec<MqttRefusals>) -> MqttVarz {
    let mqtt = &configured.options.mqtt;
    let default = MqttOptions::default();
    let port = view.settings.mqtt_port;
    let checks = mqtt.tls.as_ref().map(|tls| &tls.verification);
    let tls_timeout = mqtt.tls.as_ref().map_or(TLS_TIMEOUT, TlsOptions::timeout_or_default);
    MqttVarz {
        host: if port == 0 { String::new() } else { mqtt.listen.host.clone() },
        port: port.into(),
        tls_timeout_seconds: timeout((port != 0).then_some(tls_timeout)),
        tls_map: checks.is_some_and(|checks| checks.maps_to_user),
        tls_pinned_certs: checks.iter().flat_map(|checks| &checks.pinned_certs).cloned().collect(),
        tls_ocsp_peer_verify: super::peer_ports::checks_ocsp(mqtt.tls.as_ref()),
        tls_cert_not_after: configured.certificate_expiry[ClientPort::Mqtt as usize],
        no_auth_user: mqtt.no_auth_user.clone().unwrap_or_default(),
        auth_timeout_seconds: timeout(mqtt.auth.timeout),
        js_domain: mqtt.jetstream_domain.clone().unwrap_or_default(),
        ack_wait: if mqtt.ack_wait == default.ack_wait { Duration::ZERO } else { mqtt.ack_wait },
        max_ack_pending: if mqtt.ack_pending_max == default.ack_pending_max { 0 } else { mqtt.ack_pending_max },
        refused_subscriptions,
    }
}

fn websocket(view: &ServerView, configured: &Configured) -> WebsocketVarz {
    let websocket = &configured.options.websocket;
    let default = WebsocketOptions::default();
    let port = view.settings.websocket.port;
    let checks = websocket.tls.as_ref().map(|tls| &tls.verification);
    let has_own_timeout = websocket.handshake_timeout != default.handshake_timeout;
    WebsocketVarz {
        host: if port == 0 { String::new() } else { websocket.listen.host.clone() },
        port: port.into(),
        advertise: websocket.advertise.clone().unwrap_or_default(),
        no_auth_user: websocket.no_auth_user.clone().unwrap_or_default(),
        jwt_cookie: websocket.cookies.jwt.clone().unwrap_or_default(),
        handshake_timeout: if has_own_timeout { websocket.handshake_timeout } else { Duration::ZERO },
        auth_timeout_seconds: timeout(websocket.auth.timeout),
        no_tls: websocket.no_tls,
        same_origin: websocket.same_origin,
        allowed_origins: websocket.allowed_origins.clone(),
        compression: websocket.compression,
        tls_map: checks.is_some_and(|checks| checks.maps_to_user),
        tls_pinned_certs: checks.iter().flat_map(|checks| &checks.pinned_certs).cloned().collect(),
        tls_ocsp_peer_verify: super::peer_ports::checks_ocsp(websocket.tls.as_ref()),
        tls_cert_not_after: configured.certificate_expiry[ClientPort::Websocket as usize],
    }
}
