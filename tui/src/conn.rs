//! Where samples come from: the monitoring port or the system account of one server, or the JetStream API.
//!
//! A [`Source`] answers one [`Query`] with one [`Sample`]. [`collect`] repeats that on a schedule and whenever
//! the query changes, and hands the results over through a bounded channel: a reader that is busy delays the
//! next request instead of letting answers pile up.

use std::time::Duration;

use clock::{Clock, Moment};
use monitor_api::{Jsz, JszOptions, ServerInfo, Varz};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout};

use crate::account::AccountSource;
use crate::error::Error;
use crate::findings::Findings;
use crate::http::HttpSource;
use crate::options::Options;
use crate::state::assets::{Assets, sampling_interval_min};
use crate::state::connection::{ConnectionState, Connections};
use crate::state::server::Server;
use crate::state::servers::{Latencies, ServerReport, ServersSample};
use crate::state::sort::SortKey;
use crate::state::traffic::Traffic;
use crate::system::SystemSource;

/// Samples are never taken more often than this, nor less often.
const INTERVAL_MIN: Duration = Duration::from_millis(100);
const INTERVAL_MAX: Duration = Duration::from_secs(24 * 3_600);
/// The shortest time between two samples of the lists that are not shown.
const HIDDEN_INTERVAL_MIN: Duration = Duration::from_secs(5);
/// Long lists are sampled this much less often while they are not shown.
const HIDDEN_SLOWDOWN: u32 = 5;
/// How long Raft groups that are not shown are left out after their request has failed.
const GROUPS_RETRY: Duration = Duration::from_secs(60);
/// Streams of so many accounts are shown, by name.
const ACCOUNTS_MAX: i64 = 65_536;

/// How much of JetStream is asked for; each level is more work for the server than the one before.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AssetDepth {
    /// Nothing.
    #[default]
    None,
    Streams,
    /// The streams with their consumers.
    Consumers,
}

impl AssetDepth {
    /// The request; none when nothing is wanted.
    pub(crate) fn options(self) -> Option<JszOptions> {
        let consumer = match self {
            Self::None => return None,
            Self::Streams => false,
            Self::Consumers => true,
        };
        let limit = ACCOUNTS_MAX;
        Some(JszOptions {
            accounts: true,
            streams: true,
            consumer,
            config: true,
            latency: true,
            limit,
            ..JszOptions::default()
        })
    }
}

/// What to ask a server for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Query {
    /// The name of the server that the user chose instead of the source's own. Only the system account can reach it.
    pub server: Option<String>,
    /// Whether the list of all servers is wanted instead of one server.
    pub is_for_all_servers: bool,
    /// Whether their Raft groups are wanted, too.
    pub has_groups: bool,
    /// The most connections in the answer.
    pub limit: u32,
    /// The order that decides which ones these are.
    pub sort: SortKey,
    /// Open, closed or all.
    pub state: ConnectionState,
    /// Whether the subjects of subscriptions are wanted.
    pub has_subscriptions: bool,
    /// What is wanted of JetStream.
    pub assets: AssetDepth,
    /// Changes when the user asks for a sample out of turn.
    pub serial: u32,
}

impl Query {
    pub(crate) const fn from_options(options: &Options) -> Self {
        Self {
            server: None,
            is_for_all_servers: false,
            has_groups: false,
            limit: options.limit,
            sort: options.sort,
            state: options.state,
            has_subscriptions: options.has_subscriptions,
            assets: AssetDepth::None,
            serial: 0,
        }
    }
}

/// What a server said about itself and its connections, and when that arrived.
#[derive(Clone, Debug, PartialEq)]
pub struct Sample {
    /// The server as a whole.
    pub server: Server,
    pub connections: Connections,
    /// Its streams and consumers, when they were asked for.
    pub assets: Option<Assets>,
    /// Arrival of the answer, by this machine's monotonic clock.
    pub at: Moment,
}

/// What [`collect`] passes on.
#[derive(Debug)]
pub enum Update {
    /// A sample of one server, and the name of its source.
    Server(Box<Sample>, String),
    Servers(ServersSample),
    /// Samples for the lists that are not shown; their graphs continue with these.
    HiddenServer(Box<Sample>),
    HiddenServers(ServersSample),
    /// A diagnosis.
    Findings(Findings),
    /// The flows of each login, or why it has none.
    Flows(Vec<Result<client::flows::Flows, String>>),
}

/// The answers that a sample is made of.
pub(crate) struct Readings {
    pub(crate) varz: Varz,
    pub(crate) system_traffic: Option<Traffic>,
    pub(crate) connections: Connections,
    /// None when nothing was asked of JetStream.
    pub(crate) jsz: Option<JetStreamReports>,
}

/// The reports of JetStream from one server, or from all servers of its cluster.
pub(crate) struct JetStreamReports {
    /// The name of that server.
    pub(crate) own: String,
    pub(crate) servers: Vec<(ServerInfo, Jsz)>,
    /// Whether all servers of a cluster were asked.
    pub(crate) is_whole_cluster: bool,
    pub(crate) has_consumers: bool,
}

impl JetStreamReports {
    pub(crate) fn alone(varz: &Varz, options: &JszOptions, jsz: Jsz) -> Self {
        let own = varz.identity.server_name.clone();
        let servers = vec![(ServerInfo { name: own.clone(), ..ServerInfo::default() }, jsz)];
        Self { own, servers, is_whole_cluster: false, has_consumers: options.consumer }
    }
}

/// One server or one account.
#[derive(Clone, Debug)]
pub enum Source {
    /// `/varz`, `/connz` and `/jsz` of the monitoring port.
    Http(HttpSource),
    /// `$SYS.REQ.SERVER.<id>.VARZ`, `.CONNZ` and `.JSZ` over a connection of the system account.
    System(SystemSource),
    /// The JetStream API of one account.
    Account(AccountSource),
}

impl Source {
    /// Takes one sample; `clock` stamps its arrival.
    ///
    /// # Errors
    /// When the server cannot be reached, refuses, or answers with something else.
    pub async fn sample(&self, query: Query, clock: &Clock) -> Result<Sample, Error> {
        let readings = match self {
            Self::Http(source) => source.readings(&query).await?,
            Self::System(source) => source.readings(&query).await?,
            Self::Account(source) => return source.sample(query.assets, clock).await,
        };
        let assets = readings.jsz.as_ref().map(Assets::try_from).transpose();
        let assets =
            assets.map_err(|source| Error::Malformed { address: self.name(), path: "jsz".to_owned(), source })?;
        let server = Server { system_traffic: readings.system_traffic, ..Server::from(&readings.varz) };
        Ok(Sample { server, connections: readings.connections, assets, at: clock.mono() })
    }

    /// Takes a sample of all servers. A monitoring port reports only its own server.
    ///
    /// # Errors
    /// When no server responds.
    pub async fn sample_servers(&self, has_groups: bool, clock: &Clock) -> Result<ServersSample, Error> {
        let (reports, groups) = match self {
            Self::Http(source) => {
                let start = clock.mono();
                let varz: Varz = source.get("/varz").await?;
                let rtt = clock.mono().since(start);
                let latency = source.get::<Jsz>("/jsz?latency=1").await.ok().as_ref().and_then(Latencies::of);
                let report = ServerReport { server: Server::from(&varz), links: None, rtt, latency };
                let groups = if has_groups { Some(source.groups(&report).await?) } else { None };
                (vec![report], groups)
            }
            Self::System(source) => {
                let reports = source.server_reports().await?;
                let groups = if has_groups { Some(source.groups(&reports).await?) } else { None };
                (reports, groups)
            }
            Self::Account(_) => (Vec::new(), None),
        };
        Ok(ServersSample { reports, groups, is_local: matches!(self, Self::Http(_)), at: clock.mono() })
    }

    async fn update(&self, query: Query, clock: &Clock) -> Result<Update, Error> {
        if query.is_for_all_servers {
            return self.sample_servers(query.has_groups, clock).await.map(Update::Servers);
        }
        let sample = self.sample(query, clock).await?;
        let name = match self {
            Self::Http(_) | Self::Account(_) => self.name(),
            Self::System(_) => SystemSource::name_for(&sample.server.identity.name),
        };
        Ok(Update::Server(Box::new(sample), name))
    }

    /// Returns why the login cannot connect again, which says more than a request that has timed out meanwhile.
    pub(crate) fn refusal(&self) -> Option<String> {
        match self {
            Self::Http(_) => None,
            Self::System(source) => source.connection().refusal(),
            Self::Account(source) => source.jetstream.connection().refusal(),
        }
    }

    /// Where the samples come from, for a title.
    pub fn name(&self) -> String {
        match self {
            Self::Http(source) => source.address().to_owned(),
            Self::System(source) => source.name(),
            Self::Account(source) => format!("only the account {}", source.name),
        }
    }
}

/// Takes samples until the receiver is gone: after every `interval`, and at once when the query changes.
pub async fn collect(
    source: Source,
    clock: Clock,
    interval: Duration,
    mut queries: watch::Receiver<Query>,
    results: mpsc::Sender<Result<Update, Error>>,
) {
    let interval = interval.clamp(INTERVAL_MIN, INTERVAL_MAX);
    let mut due = Instant::now() + interval;
    loop {
        let wait = due.saturating_duration_since(Instant::now());
        // Running into the timeout is the normal case: nobody changed the query.
        if let Ok(Err(_)) = timeout(wait, queries.changed()).await {
            return;
        }
        due = Instant::now() + interval;
        let query = queries.borrow_and_update().clone();
        let update = source.update(query, &clock).await;
        if let Ok(Update::Server(sample, _)) = &update
            && let Some(assets) = &sample.assets
        {
            due = due.max(Instant::now() + sampling_interval_min(assets.count()));
        }
        if let Ok(Update::Servers(ServersSample { groups: Some(groups), .. })) = &update {
            due = due.max(Instant::now() + sampling_interval_min(groups.len()));
        }
        if results.send(update).await.is_err() {
            return;
        }
    }
}

/// Returns the time between two samples of a list of this length while it is not shown.
pub(crate) fn hidden_interval(interval: Duration, rows: usize) -> Duration {
    interval.clamp(HIDDEN_INTERVAL_MIN, INTERVAL_MAX).max(sampling_interval_min(rows) * HIDDEN_SLOWDOWN)
}

/// Samples what the query leaves out, until the receiver is gone. So graphs have a history when their view opens, and every view
/// warns of servers that stop responding.
///
/// A failure leaves a gap in the graphs. The view that needs the sample shows the reason.
pub(crate) async fn collect_hidden(
    source: Source,
    clock: Clock,
    interval: Duration,
    queries: watch::Receiver<Query>,
    results: mpsc::Sender<Result<Update, Error>>,
) {
    let mut assets_due = Instant::now();
    let mut groups_due = Instant::now();
    while !results.is_closed() {
        let query = queries.borrow().clone();
        let start = Instant::now();
        if query.assets != AssetDepth::Consumers && start >= assets_due {
            let all = Query { assets: AssetDepth::Consumers, ..query.clone() };
            if let Ok(sample) = source.sample(all, &clock).await {
                assets_due = start + hidden_interval(interval, sample.assets.as_ref().map_or(0, Assets::count));
                results.send(Ok(Update::HiddenServer(Box::new(sample)))).await.ok();
            }
        }
        let has_groups = !query.has_groups && start >= groups_due;
        if !matches!(source, Source::Account(_)) && (has_groups || !query.is_for_all_servers) {
            match source.sample_servers(has_groups, &clock).await {
                Ok(sample) => {
                    if let Some(groups) = &sample.groups {
                        groups_due = start + hidden_interval(interval, groups.len());
                    }
                    results.send(Ok(Update::HiddenServers(sample))).await.ok();
                }
                Err(_) if has_groups => groups_due = start + GROUPS_RETRY,
                Err(_) => {}
            }
        }
        tokio::time::sleep(hidden_interval(interval, 0)).await;
    }
}
