//! From options to what connections see.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use account::{
    AccountConfig, AccountGraph, AccountMap, AccountName, AuthConfig, AuthContext, AuthError, Authenticator,
    ConnectionType, Decision, Evidence, GraphError, Mapping, MappingDestination, OperatorMode, ProxyEvidence,
    TrustedAccounts, TrustedProxies,
};
use jetstream_api::api_subjects::{API_PREFIX, domain_mappings};
use options::{LogLevelOptions, Options, WriteTimeoutPolicy};
use protocol::{Info, InfoLine};
use server_core::wire_trace::WireTrace;
use server_core::{AccountEntry, ServerView, Settings, WebsocketSettings};

use crate::accounts::Accounts;
use crate::client_port::ClientPort;
use crate::identity::{API_LEVEL, COMPILER, EMULATED_VERSION, IMPLEMENTATION, IMPLEMENTATION_VERSION, Identity};

/// The time to authenticate when none is configured.
const AUTH_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(2);

/// How much longer than a handshake it is by default where TLS is on.
const TLS_EXTRA: std::time::Duration = std::time::Duration::from_secs(1);

/// Accounts and users that don't fit together.
#[derive(Debug, thiserror::Error)]
pub enum ViewError {
    /// Users and their permissions.
    #[error("{0}")]
    Auth(#[from] AuthError),
    /// Users and permissions of other servers.
    #[error("{0}")]
    Peers(#[from] server_links::SettingsError),
    /// Exports and imports.
    #[error("{}", .0.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))]
    Accounts(Vec<GraphError>),
}

/// The address that clients are accepted on, as told to them.
#[derive(Debug, Clone)]
pub(crate) struct ClientAddress {
    pub(crate) host: String,
    pub(crate) port: u16,
    /// 0 if the WebSocket port is off.
    pub(crate) websocket_port: u16,
    /// 0 if MQTT is off.
    pub(crate) mqtt_port: u16,
}

/// Makes the view of `options`, and adds new accounts to `accounts`. In operator mode, it has the accounts of `loaded`.
///
/// # Errors
/// Users, permissions, exports or imports that are not valid.
pub(crate) fn build_view(
    options: &Options,
    identity: &Identity,
    address: &ClientAddress,
    accounts: &mut Accounts,
    loaded: &Arc<TrustedAccounts>,
    now: clock::Timestamp,
    memory: Arc<memory_budget::MemoryBudget>,
) -> Result<ServerView, ViewError> {
    let system = options.system_account();
    let graph = account_graph(options, loaded, now)?;
    let authenticator = authenticator(options, loaded)?;
    let trusted = options.server.trusted_proxies.as_deref().unwrap_or_default();
    let entries: AccountMap<_> = graph
        .accounts()
        .map(|view| {
            let name = view.name();
            let state = accounts.get_or_create(name);
            let entry = AccountEntry { state, limits: view.config().limits, view: Arc::clone(view) };
            (name.clone(), entry)
        })
        .collect();
    let global_account = accounts.get_or_create(&AccountName::new(AccountName::GLOBAL));
    let system_account = system.and_then(|name| entries.get(&name).map(|entry| Arc::clone(&entry.state)));
    let settings = settings(options, address);
    let info = info(options, identity, address, &authenticator, &settings);
    Ok(ServerView {
        memory,
        info_line: InfoLine::new(&info),
        settings,
        info,
        accounts: entries,
        authenticator: Arc::new(authenticator),
        gateways: options.gateway.name.as_ref().map(|name| Arc::new(server_core::Gateways::new(name, &identity.id))),
        trusted_proxies: TrustedProxies::compile(trusted)?,
        global_account,
        system_account,
    })
}

/// The accounts with their imports and mappings. In operator mode, they are those of `loaded`.
pub(crate) fn account_graph(
    options: &Options,
    loaded: &TrustedAccounts,
    now: clock::Timestamp,
) -> Result<AccountGraph, ViewError> {
    let system = options.system_account();
    if !options.operator.is_enabled() {
        let configs = account_configs(options, &options.accounts.accounts, system.as_ref());
        return AccountGraph::build(&configs, system.as_ref()).map_err(ViewError::Accounts);
    }
    let configs: Vec<_> = loaded.values().map(|account| account.resolve(loaded, now)).collect();
    let (graph, errors) =
        AccountGraph::build_usable(&account_configs(options, &configs, system.as_ref()), system.as_ref());
    for error in &errors {
        tracing::debug!("Account {}: {error}", error.account);
    }
    Ok(graph)
}

/// The entries of `current`, with those of `affected` resolved again or removed. Only in operator mode.
pub(crate) fn replace_accounts(
    options: &Options,
    current: &AccountMap<AccountEntry>,
    accounts: &mut Accounts,
    loaded: &TrustedAccounts,
    affected: &BTreeSet<AccountName>,
    now: clock::Timestamp,
) -> AccountMap<AccountEntry> {
    let system = options.system_account();
    let mut entries = current.clone();
    let mut configs = Vec::new();
    for key in affected {
        match loaded.get(key) {
            Some(account) => configs.push(account.resolve(loaded, now)),
            None if key.as_str() == AccountName::GLOBAL || system.as_ref() == Some(key) => {
                configs.push(AccountConfig::empty(key.clone()));
            }
            None => entries.remove(key),
        }
    }
    let mut configs = account_configs(options, &configs, system.as_ref()).into_owned();
    configs.retain(|config| affected.contains(&config.name));
    let view_of = |name: &AccountName| current.get(name).map(|entry| &*entry.view);
    let (graph, errors) = AccountGraph::replace(&configs, system.as_ref(), &view_of);
    for error in &errors {
        tracing::debug!("Account {}: {error}", error.account);
    }
    for view in graph.accounts() {
        let state = accounts.get_or_create(view.name());
        entries
            .insert(view.name().clone(), AccountEntry { state, limits: view.config().limits, view: Arc::clone(view) });
    }
    entries
}

/// Accepts the configured users, or in operator mode those of `loaded`.
pub(crate) fn authenticator(options: &Options, loaded: &Arc<TrustedAccounts>) -> Result<Authenticator, AuthError> {
    let context = AuthContext {
        system_account: options.accounts.system_account.clone(),
        is_authorization_defined: options.auth.has_block,
        certificate_mapped: certificate_mapped(options),
    };
    let compile = |config: &AuthConfig| Authenticator::compile(config, &options.accounts.accounts, &context);
    let operator = options.operator.is_enabled().then(|| {
        let mut pinned_accounts = options.operator.pinned_accounts.clone();
        if !pinned_accounts.is_empty() {
            pinned_accounts.extend(context.system_account.iter().map(ToString::to_string));
        }
        OperatorMode {
            accounts: Arc::clone(loaded),
            pinned_accounts,
            default_sentinel: options.operator.default_sentinel.clone(),
            has_deletions: matches!(options.operator.resolver, Some(options::ResolverOptions::Folder(_))),
        }
    });
    let mut authenticator = compile(&options.auth.config)?;
    if operator.is_some() {
        return Ok(authenticator.with_operator(operator));
    }
    for port in ClientPort::enabled(options) {
        if let Some(config) = port.own_users(options) {
            authenticator = authenticator.with_port(port.connection_types(), compile(&config)?);
        }
    }
    if let Some(config) = websocket_leafnode_users(options, &authenticator) {
        authenticator = authenticator.with_port(&[ConnectionType::LeafnodeWs], compile(&config)?);
    }
    Ok(authenticator)
}

/// Who may log in as a leafnode on the WebSocket port, if not those that `server` accepts.
///
/// Leafnodes have the logins of the server, with the port's `no_auth_user`. But where that would admit one without a login, the
/// port's user or token applies. Otherwise anyone could avoid it by asking for the path of leafnodes, as with nats-server.
fn websocket_leafnode_users(options: &Options, server: &Authenticator) -> Option<AuthConfig> {
    options.websocket.listen.port?;
    let of_port = ClientPort::Websocket.own_users(options)?;
    if of_port.no_auth_user.is_some() {
        return Some(AuthConfig { no_auth_user: of_port.no_auth_user, ..options.auth.config.clone() });
    }
    let anonymous = Evidence { proxy: ProxyEvidence::Trusted, ..Evidence::nothing(ConnectionType::LeafnodeWs) };
    matches!(server.authenticate(&anonymous), Decision::Allowed(_)).then_some(of_port)
}

/// The accounts as configured, with what JetStream adds to each: its API under the name of the domain. A mapping does that, so
/// that permissions on the API hold under either name.
fn account_configs<'a>(
    options: &Options,
    configured: &'a [AccountConfig],
    system: Option<&AccountName>,
) -> Cow<'a, [AccountConfig]> {
    let domain = options.jetstream.domain.as_deref().filter(|_| options.jetstream.is_enabled);
    let default_domains = &options.accounts.default_js_domains;
    if domain.is_none() && default_domains.is_empty() {
        return Cow::Borrowed(configured);
    }
    let mut accounts = configured.to_vec();
    for name in [Some(&AccountName::new(AccountName::GLOBAL)), system].into_iter().flatten() {
        if !accounts.iter().any(|account| account.name == *name) {
            accounts.push(AccountConfig::empty(name.clone()));
        }
    }
    let mapping = |(source, subject)| {
        let destinations = vec![MappingDestination { subject, weight: 100, cluster: None }];
        Mapping { source, destinations }
    };
    // An account without JetStream may use that of a domain as if it were its own.
    for account in &mut accounts {
        if let Some(default) = default_domains.get(&account.name).filter(|default| !default.is_empty()) {
            account
                .mappings
                .extend(domain_mappings(default).into_iter().map(|(of_domain, plain)| mapping((plain, of_domain))));
        }
    }
    let Some(domain) = domain else { return Cow::Owned(accounts) };
    let of_domain: Vec<Mapping> = domain_mappings(domain).into_iter().map(mapping).collect();
    // There are no buckets in the system account.
    let of_system = mapping((format!("$JS.{domain}.API.>"), format!("{API_PREFIX}.>")));
    for account in &mut accounts {
        if system == Some(&account.name) {
            account.mappings.push(of_system.clone());
        } else {
            account.mappings.extend_from_slice(&of_domain);
        }
    }
    Cow::Owned(accounts)
}

fn certificate_mapped(options: &Options) -> Vec<ConnectionType> {
    let clients = ClientPort::enabled(options).map(|port| (port.tls(options), port.connection_types()));
    let leafnodes = (options.leafnodes.tls.as_ref(), &[ConnectionType::Leafnode, ConnectionType::LeafnodeWs][..]);
    let mapped = clients.chain([leafnodes]).filter(|(tls, _)| tls.is_some_and(|tls| tls.verification.maps_to_user));
    mapped.flat_map(|(_, types)| types).copied().collect()
}

fn settings(options: &Options, address: &ClientAddress) -> Settings {
    let limits = &options.limits;
    let bytes = |bytes: u64| usize::try_from(bytes).unwrap_or(usize::MAX);
    // The handshake comes first and takes its own time.
    let default_timeout = options.tls.block.as_ref().map_or(AUTH_TIMEOUT, |tls| tls.timeout_or_default() + TLS_EXTRA);
    let auth_timeout = options.auth.config.timeout.unwrap_or(default_timeout);
    let own_timeouts = ClientPort::enabled(options).filter_map(|port| Some((port, port.auth(options)?.0.timeout?)));
    let port_auth_timeouts = own_timeouts
        .filter(|(_, timeout)| !timeout.is_zero())
        .flat_map(|(port, timeout)| port.connection_types().iter().map(move |own| (*own, timeout)))
        .collect();
    let websocket = WebsocketSettings {
        host: options.websocket.listen.host.clone(),
        port: address.websocket_port,
        has_tls: options.websocket.tls.is_some(),
        connect_urls: Vec::new(),
        ping_interval: options.websocket.ping_interval.filter(|interval| !interval.is_zero()),
    };
    Settings {
        port_auth_timeouts,
        mqtt_port: address.mqtt_port,
        websocket,
        control_line_max: bytes(limits.control_line_max),
        payload_max: limits.payload_max.map_or(usize::MAX, bytes),
        subscriptions_max: limits.subscriptions_max,
        subscription_tokens_max: limits.subscription_tokens_max.map(usize::from),
        pending_max: bytes(limits.pending_bytes_max),
        ping_interval: limits.liveness.ping_interval,
        pings_out_max: u32::try_from(limits.liveness.pings_out_max).unwrap_or(u32::MAX),
        auth_timeout,
        write_deadline: limits.liveness.write_deadline,
        headers: options.server.has_header_support,
        no_fast_producer_stall: !options.server.stalls_fast_producers,
        connections_max: Some(limits.connections_max),
        wire_trace: wire_trace(&options.logging.level),
        has_match_cache: options.server.has_sublist_cache,
        // Clients that are slow are closed unless something else is configured; of one that is slow, nothing is lost.
        retries_slow_writes: limits.liveness.write_timeout == WriteTimeoutPolicy::Retry,
    }
}

fn wire_trace(level: &LogLevelOptions) -> WireTrace {
    let bytes_max = level.traced_message_bytes_max.filter(|bytes| *bytes > 0);
    WireTrace {
        is_on: level.trace,
        is_verbose: level.trace_verbose,
        headers_only: level.trace_headers,
        bytes_max: bytes_max.map(|bytes| usize::try_from(bytes).unwrap_or(usize::MAX)),
    }
}

fn info(
    options: &Options,
    identity: &Identity,
    address: &ClientAddress,
    authenticator: &Authenticator,
    settings: &Settings,
) -> Info {
    let tls = options.tls.block.as_ref();
    Info {
        server_id: identity.id.clone(),
        server_name: identity.name.clone(),
        version: EMULATED_VERSION.to_owned(),
        proto: 1,
        git_commit: identity.git_commit.to_owned(),
        go: COMPILER.to_owned(),
        host: address.host.clone(),
        port: address.port,
        headers: options.server.has_header_support,
        auth_required: authenticator.announces_required(),
        tls_required: tls.is_some() && !options.tls.allows_plain,
        tls_verify: tls.is_some_and(|tls| tls.verification.verify),
        tls_available: tls.is_some() && options.tls.allows_plain,
        max_payload: i64::try_from(settings.payload_max).unwrap_or(i64::MAX),
        api_lvl: API_LEVEL,
        jetstream: options.jetstream.is_enabled,
        domain: options.jetstream.domain.clone().filter(|_| options.jetstream.is_enabled).unwrap_or_default(),
        xkey: identity.curve_key.clone(),
        implementation: IMPLEMENTATION.to_owned(),
        implementation_version: IMPLEMENTATION_VERSION.to_owned(),
        ..Info::default()
    }
}
