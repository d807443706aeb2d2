//! The reload rule of each setting.
//!
//! The rules are not in the tables of keys. Their order is that of nats-server, which differs from the order of the
//! documentation, and most of them compare a value that several keys or a default decide.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::time::Duration;

use account::{AccountName, Credential};
use clock::format_duration;

use super::{Change, ChangeKind, Refusal};
use crate::address::Port;
use crate::auth::SimpleAuthOptions;
use crate::cluster::ClusterOptions;
use crate::compression::Compression;
use crate::gateway::GatewayOptions;
use crate::jetstream::StoreCipher;
use crate::leaf_remote::RemoteLeafOptions;
use crate::leafnodes::{LeafAuthOptions, LeafnodesOptions};
use crate::limits::WriteTimeoutPolicy;
use crate::listen::PeerAuthOptions;
use crate::options::Options;
use crate::tls::{HandshakeFirst, TLS_TIMEOUT, TlsOptions};
use crate::url::ServerUrl;
use crate::websocket::WebsocketOptions;

/// Collects changes and refusals. The order is that of the settings in nats-server, so that of several refusals the
/// first is the one it would name.
pub(super) struct Comparison<'a> {
    old: &'a Options,
    new: &'a Options,
    pub(super) changes: Vec<Change>,
    pub(super) refusals: Vec<Refusal>,
}

impl<'a> Comparison<'a> {
    pub(super) fn new(old: &'a Options, new: &'a Options) -> Self {
        Self { old, new, changes: Vec::new(), refusals: Vec::new() }
    }

    pub(super) fn compare(&mut self) {
        self.server();
        self.logging();
        self.limits();
        self.authentication();
        self.accounts();
        self.liveness();
        self.monitoring();
        self.cluster();
        self.gateway();
        self.leafnodes();
        self.jetstream();
        self.websocket();
        self.mqtt();
        self.process();
        self.tls();
        self.operator();
        self.labels();
    }

    /// Refuses a change of a setting. `setting` is its name in the source of nats-server.
    fn fixed<V: Display>(&mut self, setting: &str, value: impl Fn(&'a Options) -> V) {
        let old = value(self.old).to_string();
        let new = value(self.new).to_string();
        if old != new {
            self.refuse(setting, format!("config reload not supported for {setting}: old={old}, new={new}"));
        }
    }

    /// The same for a setting whose values must not be printed.
    fn fixed_secret<V: PartialEq>(&mut self, setting: &str, value: impl Fn(&'a Options) -> V) {
        if self.differs(value) {
            self.refuse(setting, format!("config reload not supported for {setting}: old=[REDACTED], new=[REDACTED]"));
        }
    }

    /// Refuses a change anywhere in a block.
    fn refuse_block<T: PartialEq>(&mut self, block: &str, old: &T, new: &T) {
        if old != new {
            let message = format!("config reload not supported for {block}: restart the server to change this block");
            self.refuse(block, message);
        }
    }

    fn refuse(&mut self, setting: &str, message: impl Into<String>) {
        self.refusals.push(Refusal { setting: setting.to_owned(), message: message.into() });
    }

    /// Accepts a change of a setting, and logs its new value.
    fn live<V: Display + PartialEq>(&mut self, name: &str, kind: ChangeKind, value: impl Fn(&'a Options) -> V) {
        if self.differs(&value) {
            self.change(kind, format!("Reloaded: {name} = {}", value(self.new)));
        }
    }

    /// The same for a setting whose value is secret, or too long for the log.
    fn live_unprinted<V: PartialEq>(&mut self, name: &str, kind: ChangeKind, value: impl Fn(&'a Options) -> V) {
        if self.differs(value) {
            self.change(kind, format!("Reloaded: {name}"));
        }
    }

    fn change(&mut self, kind: ChangeKind, line: impl Into<String>) {
        self.changes.push(Change { kind, line: line.into() });
    }

    fn differs<V: PartialEq>(&self, value: impl Fn(&'a Options) -> V) -> bool {
        value(self.old) != value(self.new)
    }

    fn server(&mut self) {
        self.fixed("ServerName", |o| text(&o.server.name));
        self.fixed("Host", |o| &o.server.host);
        let new = &self.new.server;
        if new.port != Port::Random {
            self.fixed("Port", |o| o.server.port);
        }
        if self.differs(|o| &o.server.client_advertise) {
            let line = format!("Reload: client_advertise = {}", text(&new.client_advertise));
            self.change(ChangeKind::ClientAdvertise, line);
        }
        self.fixed("NoSublistCache", |o| !o.server.has_sublist_cache);
        self.fixed("NoHeaderSupport", |o| !o.server.has_header_support);
        self.fixed("ProxyProtocol", |o| o.server.proxy_protocol);
        if self.differs(|o| o.server.stalls_fast_producers) {
            let not = if new.stalls_fast_producers { "" } else { "not " };
            self.change(ChangeKind::Tuning, format!("Reloaded: fast producers will {not}be stalled"));
        }
    }

    fn logging(&mut self) {
        self.live("trace", ChangeKind::LogLevel, |o| o.logging.level.trace);
        self.live("debug", ChangeKind::LogLevel, |o| o.logging.level.debug);
        self.live("trace_verbose", ChangeKind::LogLevel, |o| o.logging.level.trace_verbose);
        self.live("trace_headers", ChangeKind::LogLevel, |o| o.logging.level.trace_headers);
        self.live("logtime", ChangeKind::LogLevel, |o| o.logging.has_time);
        self.live("logtime_utc", ChangeKind::LogLevel, |o| o.logging.is_utc);
        self.live("max_traced_msg_len", ChangeKind::LogLevel, |o| {
            o.logging.level.traced_message_bytes_max.unwrap_or(0)
        });
        self.live("log_format", ChangeKind::LogLevel, |o| o.logging.format.name());
        self.live("log_file", ChangeKind::LogTarget, |o| text(&o.logging.file));
        self.fixed("LogSizeLimit", |o| o.logging.file_bytes_max.unwrap_or(0));
        self.fixed("LogMaxFiles", |o| o.logging.files_max.unwrap_or(0));
        self.live("syslog", ChangeKind::LogTarget, |o| o.logging.syslog);
        self.live("remote_syslog", ChangeKind::LogTarget, |o| text(&o.logging.remote_syslog));
    }

    fn limits(&mut self) {
        self.live("max_connections", ChangeKind::MaxConnections, |o| {
            limit(Some(o.limits.connections_max).filter(|max| *max > 0))
        });
        self.fixed("MaxSubs", |o| o.limits.subscriptions_max.unwrap_or(0));
        self.fixed("MaxSubTokens", |o| o.limits.subscription_tokens_max.unwrap_or(0));
        self.live("max_control_line", ChangeKind::MaxControlLine, |o| o.limits.control_line_max);
        self.live("max_payload", ChangeKind::MaxPayload, |o| limit(o.limits.payload_max));
        self.fixed("MaxPending", |o| o.limits.pending_bytes_max);
        self.fixed("MaxClosedClients", |o| o.limits.closed_clients_max);
        self.fixed("LameDuckDuration", |o| format_duration(o.limits.lame_duck.duration));
        self.fixed("LameDuckGracePeriod", |o| format_duration(o.limits.lame_duck.grace_period));
        self.live("connect_error_reports", ChangeKind::Tuning, |o| o.limits.connect_error_reports);
        self.live("reconnect_error_reports", ChangeKind::Tuning, |o| o.limits.reconnect_error_reports);
    }

    fn liveness(&mut self) {
        self.live("ping_interval", ChangeKind::Liveness, |o| format_duration(o.limits.liveness.ping_interval));
        self.live("ping_max", ChangeKind::Liveness, |o| o.limits.liveness.pings_out_max);
        self.live("write_deadline", ChangeKind::Liveness, |o| format_duration(o.limits.liveness.write_deadline));
        self.fixed("WriteTimeout", |o| policy(o.limits.liveness.write_timeout));
    }

    fn authentication(&mut self) {
        const KIND: ChangeKind = ChangeKind::Authentication;
        let single_user = |o: &'a Options| o.auth.config.single_user.as_ref();
        self.live_unprinted("authorization username", KIND, |o| single_user(o).map(|(user, _)| user));
        self.live_unprinted("authorization password", KIND, |o| single_user(o).map(|(_, password)| password));
        self.live_unprinted("authorization token", KIND, |o| &o.auth.config.token);
        self.live("authorization timeout", KIND, |o| o.auth_timeout().as_secs_f64());
        self.live_unprinted("authorization oidc", KIND, |o| &o.auth.config.oidc);
        self.live_unprinted("authorization users", KIND, |o| {
            (&o.auth.config.users, &o.auth.config.default_permissions)
        });
        self.no_auth_user();
        self.fixed("ProxyRequired", |o| o.auth.config.proxy_required);
        self.fixed("AuthCallout", |o| callout(o.auth.config.callout.as_ref()));
    }

    /// The user of clients without credentials may only disappear together with itself.
    fn no_auth_user(&mut self) {
        let old = &self.old.auth.config;
        let new = &self.new.auth.config;
        let is_removed = new.no_auth_user.is_none()
            && old.no_auth_user.as_ref().is_some_and(|name| {
                !new.users
                    .iter()
                    .any(|user| matches!(&user.credential, Credential::Password { user, .. } if user == name))
            });
        if !is_removed {
            self.fixed("NoAuthUser", |o| text(&o.auth.config.no_auth_user));
        }
    }

    fn accounts(&mut self) {
        self.live_unprinted("accounts", ChangeKind::Accounts, |o| (&o.accounts.accounts, &o.accounts.jetstream));
        if self.differs(|o| o.accounts.system_account.as_ref().map_or(AccountName::SYSTEM, AccountName::as_str)) {
            self.fixed("SystemAccount", |o| text(&o.accounts.system_account));
        }
        self.fixed("NoSystemAccount", |o| o.accounts.has_no_system_account);
        self.fixed("JsAccDefaultDomain", |o| go_map(&o.accounts.default_js_domains));
    }

    fn monitoring(&mut self) {
        if !self.differs(|o| &o.server.host) {
            self.fixed("HTTPHost", |o| o.monitoring.host.as_ref().unwrap_or(&o.server.host));
        }
        self.fixed("HTTPPort", |o| number(o.monitoring.http_port));
        self.fixed("HTTPBasePath", |o| if o.monitoring.base_path == "/" { "" } else { &o.monitoring.base_path });
        self.fixed("HTTPSPort", |o| number(o.monitoring.https_port));
    }

    fn cluster(&mut self) {
        let old = &self.old.cluster;
        let new = &self.new.cluster;
        self.fixed("cluster host", |o| o.cluster.listen.port.map_or("", |_| &o.cluster.listen.host));
        self.fixed("cluster port", |o| number(o.cluster.listen.port));
        // The metadata of a JetStream cluster places streams by the name of their cluster.
        if old.listen.port.is_some() && (self.old.jetstream.is_enabled || self.new.jetstream.is_enabled) {
            self.fixed("cluster name with JetStream", |o| text(&o.cluster.name.as_ref().or(o.gateway.name.as_ref())));
        }
        let has_tls = new.tls.is_some() && new.listen.port.is_some();
        if has_tls || self.differs(|o| ClusterOptions { routes: Vec::new(), ..o.cluster.clone() }) {
            self.change(ChangeKind::Cluster, "Reloaded: cluster");
        }
        let removed = only_in(&old.routes, &new.routes);
        let added = only_in(&new.routes, &old.routes);
        if !removed.is_empty() || !added.is_empty() {
            self.change(ChangeKind::Routes { removed, added }, "Reloaded: cluster routes");
        }
    }

    fn gateway(&mut self) {
        let comparable = |options: &GatewayOptions| {
            let mut rest = GatewayOptions { tls: None, auth: PeerAuthOptions::default(), ..options.clone() };
            for gateway in &mut rest.gateways {
                gateway.tls = None;
                gateway.urls = gateway.urls.iter().map(ServerUrl::without_login).collect();
            }
            rest
        };
        self.refuse_block("Gateway", &comparable(&self.old.gateway), &comparable(&self.new.gateway));
        self.live_unprinted("gateway authorization", ChangeKind::Authentication, |o| {
            (&o.gateway.auth, Vec::from_iter(o.gateway.gateways.iter().map(|gateway| &gateway.urls)))
        });
        if self.new.gateway.tls.is_some() && self.new.gateway.listen.port.is_some() {
            self.change(ChangeKind::GatewayTls, "Reloaded: gateway tls");
        }
    }

    fn leafnodes(&mut self) {
        let old = &self.old.leafnodes;
        let new = &self.new.leafnodes;
        let comparable = |options: &LeafnodesOptions| LeafnodesOptions {
            remotes: Vec::new(),
            auth: LeafAuthOptions::default(),
            compression: Compression::Off,
            tls: None,
            ..options.clone()
        };
        self.refuse_block("LeafNode", &comparable(old), &comparable(new));
        for remote in &new.remotes {
            if let Some(twin) = old.remotes.iter().find(|other| other.is_same_remote(remote)) {
                self.refuse_block("LeafNode: remote", &comparable_remote(twin), &comparable_remote(remote));
            }
        }
        let has_tls = new.tls.is_some() && new.listen.port.is_some();
        if has_tls || old != new {
            self.change(ChangeKind::Leafnodes, "Reloaded: leafnodes");
        }
    }

    fn websocket(&mut self) {
        let comparable = |options: &WebsocketOptions| WebsocketOptions {
            tls: None,
            auth: SimpleAuthOptions::default(),
            no_auth_user: None,
            ..options.clone()
        };
        self.refuse_block("Websocket", &comparable(&self.old.websocket), &comparable(&self.new.websocket));
        self.live_unprinted("websocket authorization", ChangeKind::Authentication, |o| {
            (&o.websocket.auth, &o.websocket.no_auth_user)
        });
        if self.new.websocket.tls.is_some() && self.new.websocket.listen.port.is_some() {
            self.change(ChangeKind::WebsocketTls, "Reloaded: websocket tls");
        }
    }

    fn mqtt(&mut self) {
        let old = &self.old.mqtt;
        let mut rest = self.new.mqtt.clone();
        rest.tls.clone_from(&old.tls);
        rest.auth.clone_from(&old.auth);
        rest.no_auth_user.clone_from(&old.no_auth_user);
        rest.ack_wait = old.ack_wait;
        rest.ack_pending_max = old.ack_pending_max;
        rest.stream_replicas = old.stream_replicas;
        rest.consumers_in_memory = old.consumers_in_memory;
        rest.consumer_inactive_threshold = old.consumer_inactive_threshold;
        rest.keep_alive_max = old.keep_alive_max;
        self.refuse_block("MQTT", old, &rest);
        self.live_unprinted("MQTT authorization", ChangeKind::Authentication, |o| (&o.mqtt.auth, &o.mqtt.no_auth_user));
        self.live("MQTT ack_wait", ChangeKind::Mqtt, |o| format_duration(o.mqtt.ack_wait));
        self.live("MQTT max_ack_pending", ChangeKind::Mqtt, |o| o.mqtt.ack_pending_max);
        self.live("MQTT stream_replicas", ChangeKind::Mqtt, |o| o.mqtt.stream_replicas);
        self.live("MQTT consumer_memory_storage", ChangeKind::Mqtt, |o| o.mqtt.consumers_in_memory);
        self.live("MQTT consumer_inactive_threshold", ChangeKind::Mqtt, |o| {
            format_duration(o.mqtt.consumer_inactive_threshold.unwrap_or_default())
        });
        self.live("MQTT max_keep_alive", ChangeKind::Mqtt, |o| {
            format_duration(o.mqtt.keep_alive_max.unwrap_or_default())
        });
    }

    fn jetstream(&mut self) {
        self.live_unprinted("JetStream", ChangeKind::JetStream, |o| o.jetstream.is_enabled);
        self.fixed("NoJetStreamStrict", |o| !o.jetstream.is_strict);
        self.jetstream_sizes();
        self.fixed("JetStreamDomain", |o| text(&o.jetstream.domain));
        self.fixed("JetStreamExtHint", |o| text(&o.jetstream.extension_hint));
        self.fixed_secret("JetStreamKey", |o| &o.jetstream.encryption.key);
        self.fixed_secret("JetStreamOldKey", |o| &o.jetstream.encryption.previous_key);
        self.fixed("JetStreamCipher", |o| match o.jetstream.encryption.cipher {
            None | Some(StoreCipher::ChaCha) => "chacha",
            Some(StoreCipher::Aes) => "aes",
        });
        self.fixed("JetStreamUniqueTag", |o| text(&o.jetstream.unique_tag));
        self.fixed_secret("JetStreamTpm", |o| &o.jetstream.encryption.tpm);
        self.fixed("JetStreamMaxCatchup", |o| o.jetstream.tuning.catchup_bytes_max);
        self.fixed("JetStreamRequestQueueLimit", |o| o.jetstream.tuning.request_queue_max);
        self.fixed("JetStreamInfoQueueLimit", |o| {
            o.jetstream.tuning.info_queue_max.unwrap_or(o.jetstream.tuning.request_queue_max)
        });
        if self.new.jetstream.is_enabled {
            self.fixed("JetStreamConcurrentIOs", |o| o.jetstream.tuning.concurrent_io_max);
        }
        self.fixed("StreamMaxBufferedMsgs", |o| o.jetstream.tuning.buffered_messages_max);
        self.fixed("StreamMaxBufferedSize", |o| o.jetstream.tuning.buffered_bytes_max);
        self.fixed("SyncInterval", |o| {
            let sync = &o.jetstream.sync;
            if sync.is_interval_set { format_duration(sync.interval) } else { "unset".to_owned() }
        });
        self.fixed("SyncAlways", |o| o.jetstream.sync.is_always);
        self.fixed("JetStream memory_budget", |o| o.jetstream.memory_budget_bytes.unwrap_or(0));
        self.live("JetStream keep_deleted", ChangeKind::JetStream, |o| format_duration(o.jetstream.keep_deleted));
        self.live_unprinted("JetStream limits", ChangeKind::JetStream, |o| &o.jetstream.limits);
    }

    /// Sizes may grow, and go away together with JetStream.
    fn jetstream_sizes(&mut self) {
        let old = &self.old.jetstream;
        let new = &self.new.jetstream;
        if !old.is_enabled {
            return;
        }
        for (name, before, after) in [
            ("max_mem_store", old.memory_bytes_max, new.memory_bytes_max),
            ("max_file_store", old.store_bytes_max, new.store_bytes_max),
        ] {
            match (before, after) {
                (Some(before), Some(after)) if after > before => {
                    self.change(ChangeKind::JetStream, format!("Reloaded: JetStream {name} = {after}"));
                }
                (Some(before), Some(after)) if after < before => {
                    let text = "config reload not supported for decreasing jetstream max memory and store";
                    self.refuse(name, text);
                }
                (None, Some(_)) => {
                    let text = "config reload not supported for jetstream dynamic max memory and store";
                    self.refuse(name, text);
                }
                (Some(_), None) if new.is_enabled => {
                    let text = "config reload not supported for jetstream max memory and max store";
                    self.refuse(name, text);
                }
                (Some(_), Some(_) | None) | (None, None) => {}
            }
        }
        let is_moved = old.store_dir != new.store_dir && (new.store_dir.is_some() || new.is_enabled);
        if is_moved {
            let text = "config reload not supported for jetstream storage directory";
            self.refuse("StoreDir", text);
        }
    }

    fn process(&mut self) {
        self.fixed("ProfPort", |o| number(o.process.profile_port));
        self.live("prof_block_rate", ChangeKind::Tuning, |o| o.process.profile_block_rate);
        self.live("pid_file", ChangeKind::PidFile, |o| text(&o.process.pid_file));
        self.live("ports_file_dir", ChangeKind::PortsFile, |o| text(&o.process.ports_file_dir));
    }

    fn tls(&mut self) {
        const KIND: ChangeKind = ChangeKind::ClientTls;
        let new = self.new;
        let block = |o: &'a Options| o.tls.block.as_ref();
        self.fixed("TLSMap", |o| block(o).is_some_and(|tls| tls.verification.maps_to_user));
        if block(new).is_some() {
            self.change(KIND, "Reloaded: tls = enabled");
        } else if block(self.old).is_some() {
            self.change(KIND, "Reloaded: tls = disabled");
        }
        self.live("tls timeout", KIND, |o| block(o).map_or(TLS_TIMEOUT, TlsOptions::timeout_or_default).as_secs_f64());
        let pins = |o: &'a Options| block(o).map(|tls| tls.verification.pinned_certs.clone()).unwrap_or_default();
        if self.differs(pins) {
            self.change(KIND, format!("Reloaded: {} pinned_certs", pins(new).len()));
        }
        self.fixed("TLSRateLimit", |o| block(o).and_then(|tls| tls.connection_rate_max).unwrap_or(0));
        let first = |o: &'a Options| block(o).map(|tls| tls.handshake_first).unwrap_or_default();
        let is_first = |o: &'a Options| first(o) != HandshakeFirst::Off;
        if self.differs(is_first) {
            self.change(KIND, format!("Reloaded: Client TLS handshake first: {}", is_first(new)));
        }
        let delay = |o: &'a Options| match first(o) {
            HandshakeFirst::Fallback(delay) => format_duration(delay),
            HandshakeFirst::Off | HandshakeFirst::Always => format_duration(Duration::ZERO),
        };
        if self.differs(delay) {
            self.change(KIND, format!("Reloaded: Client TLS handshake first fallback delay: {}", delay(new)));
        }
        self.fixed("AllowNonTLS", |o| o.tls.allows_plain);
        self.live_unprinted("OCSP", ChangeKind::Ocsp, |o| &o.tls.ocsp);
        if self.differs(|o| &o.tls.ocsp_cache) {
            self.change(ChangeKind::Ocsp, "Reloaded OCSP peer cache");
        }
    }

    fn operator(&mut self) {
        let old = &self.old.operator;
        let new = &self.new.operator;
        if old.operators.is_empty() {
            self.fixed("TrustedKeys", |o| go_list(&o.operator.trusted_keys));
        }
        self.fixed("TrustedOperators", |o| go_list(&o.operator.operators));
        let has_other_resolver = old.resolver != new.resolver || old.resolver_tls != new.resolver_tls;
        if old.resolver.is_some() != new.resolver.is_some() {
            self.refuse("AccountResolver", "config reload does not support moving to or from an account resolver");
        } else if !old.tokens.is_empty() && has_other_resolver {
            self.refuse("AccountResolver", "a change of resolver or resolver_tls needs a restart");
        }
        if old.operators == new.operators && old.tokens != new.tokens {
            self.refuse("TrustedOperators", "a change of an operator JWT needs a restart");
        }
        if has_other_resolver || old.preload != new.preload || old.pinned_accounts != new.pinned_accounts {
            self.change(ChangeKind::Resolver, "Reloaded: accounts");
        }
        self.live_unprinted("default_sentinel", ChangeKind::Resolver, |o| &o.operator.default_sentinel);
    }

    fn labels(&mut self) {
        self.live_unprinted("tags", ChangeKind::Labels, |o| &o.server.tags);
        self.live_unprinted("metadata", ChangeKind::Labels, |o| &o.server.metadata);
        self.fixed("FeatureFlags", |o| go_map(&o.server.feature_flags));
        let old = self.old.server.trusted_proxies.as_deref().unwrap_or_default();
        let new = self.new.server.trusted_proxies.as_deref().unwrap_or_default();
        let removed = only_in(old, new);
        let added = only_in(new, old);
        let what = match (removed.is_empty(), added.is_empty()) {
            (true, true) => return,
            (false, true) => format!("{} were removed", quoted_list(&removed)),
            (true, false) => format!("{} were added", quoted_list(&added)),
            (false, false) => format!("{} were removed, {} were added", quoted_list(&removed), quoted_list(&added)),
        };
        self.change(ChangeKind::Proxies { removed, added }, format!("Reloaded: proxies trusted keys {what}"));
    }
}

/// Returns the items of `list` that `other` lacks.
fn only_in<T: Clone + PartialEq>(list: &[T], other: &[T]) -> Vec<T> {
    list.iter().filter(|item| !other.contains(item)).cloned().collect()
}

/// Text in a message: empty is none.
fn text(value: &Option<impl Display>) -> String {
    value.as_ref().map(ToString::to_string).unwrap_or_default()
}

/// A limit in a message: −1 is none.
fn limit(value: Option<u64>) -> String {
    value.map_or_else(|| "-1".to_owned(), |value| value.to_string())
}

/// A port in a message: 0 is none.
fn number(port: Option<Port>) -> String {
    port.map_or_else(|| "0".to_owned(), |port| port.to_string())
}

fn policy(policy: WriteTimeoutPolicy) -> &'static str {
    match policy {
        WriteTimeoutPolicy::Default => "",
        WriteTimeoutPolicy::Close => "close",
        WriteTimeoutPolicy::Retry => "retry",
    }
}

fn callout(callout: Option<&account::AuthCalloutConfig>) -> String {
    let Some(callout) = callout else {
        return "<nil>".to_owned();
    };
    let accounts: Vec<String> = callout.allowed_accounts.iter().map(ToString::to_string).collect();
    let xkey = callout.xkey.as_deref().unwrap_or_default();
    let users = go_list(&callout.auth_users);
    format!("&{{{} {} {users} {xkey} {}}}", callout.issuer, callout.account, go_list(&accounts))
}

/// `[a b]`.
fn go_list(values: &[String]) -> String {
    format!("[{}]", values.join(" "))
}

/// `["a" "b"]`.
fn quoted_list(values: &[String]) -> String {
    let quoted: Vec<String> = values.iter().map(|value| format!("{value:?}")).collect();
    go_list(&quoted)
}

/// `map[a:b c:d]`, sorted by key.
fn go_map(entries: &BTreeMap<impl Display, impl Display>) -> String {
    let entries: Vec<String> = entries.iter().map(|(key, value)| format!("{key}:{value}")).collect();
    format!("map[{}]", entries.join(" "))
}

/// A remote without what may change.
fn comparable_remote(remote: &RemoteLeafOptions) -> RemoteLeafOptions {
    RemoteLeafOptions { compression: Compression::Off, is_disabled: false, tls: None, ..remote.clone() }
}
