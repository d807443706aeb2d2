//! What every connection may see without asking: the published state of the server.
//!
//! The hub publishes a new [`ServerView`] whenever options or accounts change; connections notice it by the generation.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use account::{AccountLimits, AccountMap, AccountView, Authenticator, ConnectionType, Grant, TrustedProxies};
use arc_swap::ArcSwap;
use memory_budget::MemoryBudget;
use protocol::{Info, InfoLine};

use crate::account_state::AccountState;
use crate::connection::Connection;
use crate::event_source::EventSource;
use crate::peer::{Gateways, PeerTraffic};
use crate::throttle::Allowance;
use crate::wire_trace::WireTrace;

/// The settings that connections obey.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Bytes of a line's arguments.
    pub control_line_max: usize,
    /// Bytes of a message.
    pub payload_max: usize,
    /// Subscriptions of a connection; `None` for any number.
    pub subscriptions_max: Option<u64>,
    /// Tokens of a subscription's subject; `None` for any number.
    pub subscription_tokens_max: Option<usize>,
    /// Bytes that may wait for a connection.
    pub pending_max: usize,
    /// How often connections are pinged.
    pub ping_interval: Duration,
    /// PINGs that may stay unanswered.
    pub pings_out_max: u32,
    /// How long a client may take to authenticate.
    pub auth_timeout: Duration,
    /// How long a peer may take no bytes.
    pub write_deadline: Duration,
    pub headers: bool,
    /// Drop messages for slow receivers instead of making their producers wait.
    pub no_fast_producer_stall: bool,
    /// Client connections of the whole server.
    pub connections_max: Option<u64>,
    /// What of the protocol is logged.
    pub wire_trace: WireTrace,
    /// Whether a peer that is too slow for the write deadline, but takes something, is given another one.
    pub retries_slow_writes: bool,
    /// Whether connections remember who wants the subjects that they publish to.
    pub has_match_cache: bool,
    /// The times to authenticate of ports that have their own.
    pub port_auth_timeouts: Vec<(ConnectionType, Duration)>,
    /// The MQTT port that is open; 0 if it is off.
    pub mqtt_port: u16,
    /// What differs for WebSocket connections.
    pub websocket: WebsocketSettings,
}

/// The WebSocket port, as INFO describes it to its clients.
#[derive(Debug, Clone, Default)]
pub struct WebsocketSettings {
    pub host: String,
    /// The port that is open; 0 if it is off.
    pub port: u16,
    pub has_tls: bool,
    /// The WebSocket ports of the cluster.
    pub connect_urls: Vec<String>,
    /// How often its connections are pinged, if that differs from the others.
    pub ping_interval: Option<Duration>,
}

impl Settings {
    /// How long a client of this type may take to authenticate.
    pub fn auth_timeout_of(&self, connection_type: ConnectionType) -> Duration {
        let own = self.port_auth_timeouts.iter().find(|(own, _)| *own == connection_type);
        own.map_or(self.auth_timeout, |(_, timeout)| *timeout)
    }

    /// How often a connection is pinged, if its port has the interval `usual` without WebSocket.
    pub fn ping_interval_of(&self, connection: &Connection, usual: Duration) -> Duration {
        self.websocket.ping_interval.filter(|_| connection.is_websocket()).unwrap_or(usual)
    }
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            control_line_max: 4096,
            payload_max: 1024 * 1024,
            subscriptions_max: None,
            subscription_tokens_max: None,
            pending_max: 64 * 1024 * 1024,
            ping_interval: Duration::from_mins(2),
            pings_out_max: 2,
            auth_timeout: Duration::from_secs(2),
            write_deadline: Duration::from_secs(10),
            headers: true,
            no_fast_producer_stall: false,
            connections_max: None,
            wire_trace: WireTrace::default(),
            retries_slow_writes: false,
            has_match_cache: true,
            port_auth_timeouts: Vec::new(),
            mqtt_port: 0,
            websocket: WebsocketSettings::default(),
        }
    }
}

/// An account as connections see it.
#[derive(Debug, Clone)]
pub struct AccountEntry {
    /// Its living part.
    pub state: Arc<AccountState>,
    pub limits: AccountLimits,
    /// What it is configured with: exports, imports, mappings.
    pub view: Arc<AccountView>,
}

impl AccountEntry {
    /// The rates and the limit of connections for a login to this account.
    pub fn allowance<'a>(&'a self, grant: &'a Grant) -> Allowance<'a> {
        Allowance { account: &self.state, account_rates: self.limits.rates, user: grant.limited.as_ref() }
    }
}

/// The published state of a server; immutable.
#[derive(Debug, Clone)]
pub struct ServerView {
    /// What connections obey.
    pub settings: Settings,
    /// What INFO says to everybody.
    pub info: Info,
    /// The same with gaps for what each connection is told of itself.
    pub info_line: InfoLine,
    pub accounts: AccountMap<AccountEntry>,
    /// Decides who is let in.
    pub authenticator: Arc<Authenticator>,
    /// Proxies that may vouch for connections.
    pub trusted_proxies: TrustedProxies,
    /// The account of clients without one of their own.
    pub global_account: Arc<AccountState>,
    /// The system account, unless it is switched off.
    pub system_account: Option<Arc<AccountState>>,
    /// The connections to other clusters, if gateways are configured.
    pub gateways: Option<Arc<Gateways>>,
    /// The same for as long as the server runs.
    pub memory: Arc<MemoryBudget>,
}

impl ServerView {
    /// The name of this server's cluster, if it has one.
    pub fn cluster(&self) -> Option<&str> {
        Some(self.info.cluster.as_str()).filter(|name| !name.is_empty())
    }

    /// Whether the clients of an account see no difference in another view. A reload resolves all accounts again.
    pub fn is_same_for(&self, other: &Self, account: &AccountState) -> bool {
        let entries = self.accounts.get(&account.name).zip(other.accounts.get(&account.name));
        entries.is_some_and(|(one, other)| Arc::ptr_eq(&one.view, &other.view))
    }

    /// The name of an account for people: in operator mode, that in its JWT.
    pub fn name_tag<'a>(&'a self, account: &'a str) -> &'a str {
        self.authenticator.trusted_account(account).map_or(account, |trusted| trusted.name_tag())
    }

    pub fn is_system_account(&self, account: &Arc<AccountState>) -> bool {
        self.system_account.as_ref().is_some_and(|system| Arc::ptr_eq(system, account))
    }
}

/// Counters of the whole server; threads add once per read.
#[derive(Debug, Default)]
pub struct ServerCounters {
    /// Which threads are delivering.
    pub barrier: crate::DeliveryBarrier,
    pub in_messages: AtomicU64,
    pub in_bytes: AtomicU64,
    pub out_messages: AtomicU64,
    pub out_bytes: AtomicU64,
    /// Clients closed as slow consumers.
    pub slow_consumers: AtomicU64,
    /// Clients closed for unanswered PINGs.
    pub stale_connections: AtomicU64,
    /// How often producers were made to wait for slow receivers.
    pub stalled_clients: AtomicU64,
    /// Logins that were rejected because their account is not pinned.
    pub pinned_account_failures: AtomicU64,
    /// The sum of all [`crate::Withheld`] that were taken from accounts.
    pub withheld_messages: AtomicU64,
    /// Subscriptions of clients.
    pub subscriptions: AtomicU64,
    /// The part of the messages that came from and went to peers, by [`crate::PeerKind::index`].
    pub peers: [PeerTraffic; 3],
    /// The part of the slow consumers that were peers.
    pub slow_peers: [AtomicU64; 3],
    /// The part of the stale connections that were peers.
    pub stale_peers: [AtomicU64; 3],
}

/// The published state and how to notice a new one.
#[derive(Debug)]
pub struct Published {
    view: ArcSwap<ServerView>,
    generation: AtomicU64,
    is_drained: AtomicBool,
    /// Counters of the whole server.
    pub counters: ServerCounters,
    pub symptoms: Arc<crate::Symptoms>,
    pub flows: Arc<crate::Flows>,
    pub memory: Arc<MemoryBudget>,
    /// What events begin with.
    pub event_source: Arc<EventSource>,
    /// Set while this server replicates JetStream.
    pub replication_host: parking_lot::Mutex<Option<Arc<dyn crate::ReplicationHost>>>,
    /// Whether this server extends the JetStream of a hub.
    pub hub_state: crate::HubStateCell,
}

impl Published {
    /// Publishes the first state.
    pub fn new(view: ServerView) -> Self {
        let memory = Arc::clone(&view.memory);
        Self {
            view: ArcSwap::from_pointee(view),
            generation: AtomicU64::new(1),
            is_drained: AtomicBool::new(false),
            counters: ServerCounters::default(),
            symptoms: Arc::new(crate::Symptoms::new(memory.limit())),
            flows: Arc::new(crate::Flows::new(memory.limit())),
            memory,
            event_source: Arc::default(),
            replication_host: parking_lot::Mutex::default(),
            hub_state: crate::HubStateCell::default(),
        }
    }

    /// Whether an operator has drained the server: it avoids leaderships, and accepts only clients of the system account.
    pub fn is_drained(&self) -> bool {
        self.is_drained.load(Ordering::SeqCst)
    }

    /// Sets that, and returns the previous value.
    pub fn set_drained(&self, is_drained: bool) -> bool {
        self.is_drained.swap(is_drained, Ordering::SeqCst)
    }

    /// Publishes a new state.
    pub fn publish(&self, view: ServerView) {
        self.view.store(Arc::new(view));
        self.generation.fetch_add(1, Ordering::Release);
    }

    /// Forgets the events and flows under the names that `next` adds. An earlier account of such a name may have been another tenant's.
    ///
    /// The removal of an account would be too early, because its connections report their counts when they have closed.
    pub fn forget_former_accounts(&self, next: &ServerView) {
        let view = self.view();
        for name in next.accounts.keys().filter(|name| !view.accounts.contains_key(name.as_str())) {
            self.symptoms.forget_rows_of(name.as_str());
            self.flows.forget_account(name.as_str());
        }
    }

    /// The current state.
    pub fn view(&self) -> Arc<ServerView> {
        self.view.load_full()
    }

    /// The current `max_payload`. Unlike [`Self::view`], it writes to no memory that threads share.
    pub fn payload_max(&self) -> usize {
        self.view.load().settings.payload_max
    }

    /// Whether a receiver may be too far behind for the deliveries of consumers. If not, they need not look at its queue.
    #[inline]
    pub fn may_be_congested(&self) -> bool {
        // A short queue is not counted, and may still be much of a low `max_pending`.
        !self.memory.has_no_backlog() || self.view.load().settings.pending_max < 4 * crate::outbound::PIECE_BYTES
    }

    /// Changes with every new state.
    #[inline]
    pub fn generation(&self) -> u64 {
        self.generation.load(Ordering::Acquire)
    }
}
