//! Queries servers for an [`Observation`].
//!
//! A roll call finds the servers that respond. Each of them is then queried by its ID, so a server that is offline
//! delays nothing, and a report that is missing has a name.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use bytes::Bytes;
use clock::{Clock, Timestamp};
use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use monitor_api::server_subject::ServerRequest;
use monitor_api::{
    AccountInfo, Accountz, AccountzOptions, ConnectionInfo, Expvarz, ExpvarzOptions, HealthzOptions, Inventory, Jsz,
    JszOptions, NoOptions, OrderedJson, ServerInfo, ServerStats, StreamDetail,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::leaks::{largest_subscriber, subscribers_options};
use super::limits::AccountUsage;
use super::{Diagnosis, Observation, Scope, ServerReports, diagnose};
use crate::connection::Connection;
use crate::error::Error;
use crate::events::Events;
use crate::jetstream::JetStream;
use crate::quantity::listed;
use crate::roll::{Others, QUIET, Roll, Waits};
use crate::survey::{LedConsumer, LedStream, Survey};
use crate::system::{NEWCOMER_WAIT, ServerAnswer, answer, linked_names, payload};

/// Requests that wait for their responses at one time.
const REQUESTS_MAX: usize = 32;
/// The time between two round trips to one server.
pub(super) const PROBE_PAUSE: Duration = Duration::from_millis(20);

/// The servers that respond.
#[derive(Clone, Debug)]
pub struct RollCall {
    servers: Vec<ServerReports>,
}

/// What a report of JetStream has.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    /// No consumers.
    Streams,
    /// What the rules read of an earlier observation. A cluster of nats-rs omits the configurations, which are the largest part.
    States,
    All,
}

/// Diagnoses an installation, once or repeatedly.
pub struct Examiner {
    connection: Connection,
    earlier: Option<Observation>,
}

/// Returns the options for a report of JetStream with everything that the rules read, except consumers.
pub fn report_options() -> JszOptions {
    JszOptions { disk: true, ..Survey::stream_options() }
}

impl RollCall {
    /// The time that a server gets to respond while another one has a connection to it.
    pub const PATIENCE: Duration = Duration::from_millis(1500);

    /// Asks all servers for their statistics. It waits up to `patience` for those that others are connected to.
    ///
    /// # Errors
    /// [`Error::NoResponders`] or [`Error::PermissionDenied`] for a user outside the system account;
    /// [`Error::Answer`]. No response at all is an empty roll call.
    pub async fn take(connection: &Connection, patience: Duration) -> Result<Self, Error> {
        let subject = ServerRequest::Statsz.ping_subject();
        let own_id = connection.server_info().server_id;
        let waits = Waits { first: connection.timeout(), linked: patience, newcomers: NEWCOMER_WAIT };
        let others_of = |stats: &ServerStats| Others {
            linked: linked_names(&stats.topology).map(str::to_owned).collect(),
            count: stats.topology.active_servers,
            ..Others::default()
        };
        let roll = Roll::call(connection, &subject, Bytes::new(), waits, others_of).await?;
        let mut servers = Vec::new();
        for ServerAnswer { server: info, rtt, report } in roll.answers {
            let topology = report.ok().map(|stats| stats.topology);
            let offset_from = |own: Timestamp| info.time.nanos().saturating_sub(own.nanos());
            let clock_offset = Some(offset_from(roll.sent + rtt)..=offset_from(roll.sent));
            let is_connected = info.id == own_id;
            servers.push(ServerReports { info, is_connected, topology, clock_offset, ..ServerReports::default() });
        }
        servers.sort_by(|a, b| a.info.name.cmp(&b.info.name));
        Ok(Self { servers })
    }

    /// Returns the servers that responded, by name.
    pub fn servers(&self) -> impl Iterator<Item = &ServerInfo> {
        self.servers.iter().map(|server| &server.info)
    }

    /// Returns the servers that report that they lead a meta group.
    pub(super) fn meta_leaders(&self) -> impl Iterator<Item = &ServerInfo> {
        self.servers.iter().filter_map(|server| {
            let meta = server.topology.as_ref()?.jetstream.as_ref()?.meta.as_ref()?;
            (meta.leader == server.info.name).then_some(&server.info)
        })
    }

    /// Returns the names of the servers that did not respond, although others have a route or a meta group with them.
    pub fn missing(&self) -> BTreeSet<&str> {
        let mut names: BTreeSet<&str> = BTreeSet::new();
        for topology in self.servers.iter().filter_map(|server| server.topology.as_ref()) {
            let members = topology.jetstream.iter().flat_map(|it| &it.meta).flat_map(|meta| &meta.replicas);
            names.extend(members.map(|peer| crate::survey::member_name(&peer.name, &peer.peer)));
            names.extend(topology.routes.iter().map(|route| route.name.as_str()));
        }
        names.retain(|name| !name.is_empty() && self.servers().all(|server| server.name != *name));
        names
    }

    /// Queries only JetStream, with or without consumers.
    pub async fn survey(&self, connection: &Connection, has_consumers: bool) -> Vec<ServerReports> {
        let mut servers = self.servers.clone();
        let detail = if has_consumers { Detail::All } else { Detail::Streams };
        let surveys = servers.iter_mut().map(|server| survey(connection, server, detail)).collect::<Vec<_>>();
        stream::iter(surveys).buffer_unordered(REQUESTS_MAX).count().await;
        servers
    }

    /// Observes only JetStream, with consumers.
    pub async fn observe_jetstream(&self, connection: &Connection) -> Observation {
        Observation::new(Scope::AllServers, self.survey(connection, true).await, Vec::new())
    }

    /// Returns a sentence for each of these servers that would not start with its configuration file, or does not say so.
    pub async fn doubts_about_restart(&self, connection: &Connection, names: &[&str]) -> Vec<String> {
        let mut doubts = Vec::new();
        let options = monitor_api::VarzOptions { symptoms: true };
        for server in self.servers().filter(|server| names.contains(&server.name.as_str())) {
            match report(connection, server, ServerRequest::Varz, &options).await {
                Ok(varz) => doubts.extend(
                    super::servers::invalid_file(&server.name, &varz)
                        .map(|it| format!("{}: {}", it.summary, it.evidence.join("; "))),
                ),
                Err(reason) => doubts.push(format!("the configuration of {} was not checked: {reason}", server.name)),
            }
        }
        doubts
    }

    /// Queries everything that the rules read.
    pub async fn observe(&self, connection: &Connection) -> Observation {
        let servers = self.query(connection, Detail::All).await;
        let mut unread = Vec::new();
        let accounts = accounts(connection, &servers, &mut unread).await;
        let mut observation = Observation::new(Scope::AllServers, servers, accounts);
        observation.unread.extend(unread);
        observation
    }

    async fn query(&self, connection: &Connection, detail: Detail) -> Vec<ServerReports> {
        let mut servers = self.servers.clone();
        let queries = servers.iter_mut().map(|server| query(connection, server, detail)).collect::<Vec<_>>();
        stream::iter(queries).buffer_unordered(REQUESTS_MAX).count().await;
        servers
    }

    /// Measures round trips to all servers for `span`. Nothing else may be requested meanwhile, since a server responds to
    /// one request at a time.
    async fn probe(&mut self, connection: &Connection, span: Duration) {
        let start = Instant::now();
        join_all(self.servers.iter_mut().map(|server| probe(connection, server, start, span))).await;
    }
}

impl Examiner {
    /// The time between the first two observations, in which round trips are measured.
    pub const INTERVAL: Duration = Duration::from_millis(500);

    /// Takes a connection of the system account.
    pub const fn new(connection: Connection) -> Self {
        Self { connection, earlier: None }
    }

    /// Measures round trips for `interval`, observes the servers, and compares that with the observation before. The first
    /// call makes that one, too, unless `interval` is zero. Returns `None` if no server responds.
    pub async fn examine(&mut self, interval: Duration) -> Result<Option<Diagnosis>, Error> {
        let connection = &self.connection;
        let mut roll_call = RollCall::take(connection, RollCall::PATIENCE).await?;
        if roll_call.servers.is_empty() {
            return Ok(None);
        }
        if self.earlier.is_none() && !interval.is_zero() {
            let servers = roll_call.query(connection, Detail::States).await;
            let joining = tokio::task::spawn_blocking(|| Observation::new(Scope::AllServers, servers, Vec::new()));
            roll_call.probe(connection, interval).await;
            self.earlier = joining.await.ok();
        } else {
            roll_call.probe(connection, interval).await;
        }
        let now = roll_call.observe(connection).await;
        let mut diagnosis = diagnose(&now, self.earlier.as_ref());
        // The findings are right without the changes, and name the servers that do not respond.
        if diagnosis.may_have_changes()
            && let Ok(Some(events)) = Events::ask(connection, &super::events_options(), QUIET).await
        {
            diagnosis.add_changes(&now, &events);
        }
        diagnosis.add_clients(&now, connection).await;
        self.earlier = Some(now);
        Ok(Some(diagnosis))
    }
}

async fn probe(connection: &Connection, server: &mut ServerReports, start: Instant, span: Duration) {
    let subject = ServerRequest::Idz.subject(&server.info.id);
    let mut is_repeating = false;
    while start.elapsed() < span || is_repeating {
        let sent = Instant::now();
        let outcome = connection.request_within(&subject, Bytes::new(), RollCall::PATIENCE).await;
        server.round_trips.push(sent.elapsed());
        if outcome.is_err() {
            return;
        }
        // A server that was paused is running now, so the next round trip shows the time of the network alone.
        is_repeating = !is_repeating && sent.elapsed() > PROBE_PAUSE;
        if !is_repeating {
            tokio::time::sleep(PROBE_PAUSE).await;
        }
    }
}

/// Returns a report of one server, or why there is none.
pub(crate) async fn report<T: DeserializeOwned>(
    connection: &Connection,
    server: &ServerInfo,
    request: ServerRequest,
    options: &impl Serialize,
) -> Result<T, String> {
    let subject = request.subject(&server.id);
    let asked = async {
        let message = connection.request(&subject, None, payload(options, &Default::default())?).await?;
        answer::<T>(&subject, &message, Duration::ZERO)
    };
    let report = asked.await.map_err(|error| error.to_string().replace(&server.id, &server.name));
    let report = report.and_then(|answer| answer.report.map_err(|error| error.description));
    report.map_err(|reason| format!("{}: {reason}", request.token()))
}

async fn query(connection: &Connection, server: &mut ServerReports, detail: Detail) {
    let info = server.info.clone();
    let details = HealthzOptions { details: true, ..HealthzOptions::default() };
    let wanted = monitor_api::VarzOptions { symptoms: detail == Detail::All };
    let is_nats_rs = server.topology.as_ref().is_some_and(|topology| !topology.implementation.is_empty());
    let (inventory, subscriber, varz, health, leafz, ()) = tokio::join!(
        inventory(connection, &info, is_nats_rs && detail == Detail::All),
        subscriber(connection, &info),
        report(connection, &info, ServerRequest::Varz, &wanted),
        report(connection, &info, ServerRequest::Healthz, &details),
        report(connection, &info, ServerRequest::Leafz, &NoOptions {}),
        survey(connection, server, detail),
    );
    server.varz = varz.map_err(|reason| server.unread.push(reason)).ok();
    server.health = health.map_err(|reason| server.unread.push(reason)).ok();
    server.leafz = leafz.map_err(|reason| server.unread.push(reason)).ok();
    if wanted.symptoms && server.varz.as_ref().is_some_and(|varz| varz.symptoms.is_none()) {
        let closed = report(connection, &info, ServerRequest::Connz, &super::symptoms::closed_options()).await;
        server.closed = closed.map_err(|reason| server.unread.push(reason)).ok();
    }
    if let Some(options) = super::memory::publishers_options(server).filter(|_| detail == Detail::All) {
        match report::<monitor_api::Connz>(connection, &info, ServerRequest::Connz, &options).await {
            Ok(connz) => server.publishers = connz.connections.unwrap_or_default(),
            Err(reason) => server.unread.push(reason),
        }
    }
    server.inventory = inventory.map_err(|reason| server.unread.push(reason)).ok().flatten();
    server.largest_subscriber = subscriber.map_err(|reason| server.unread.push(reason)).ok().flatten();
}

async fn inventory(connection: &Connection, server: &ServerInfo, is_wanted: bool) -> Result<Option<Inventory>, String> {
    if !is_wanted {
        return Ok(None);
    }
    let options = ExpvarzOptions { inventory: true, ..ExpvarzOptions::default() };
    Ok(report::<Expvarz>(connection, server, ServerRequest::Expvarz, &options).await?.inventory)
}

async fn subscriber(connection: &Connection, server: &ServerInfo) -> Result<Option<ConnectionInfo>, String> {
    report(connection, server, ServerRequest::Connz, &subscribers_options()).await.map(largest_subscriber)
}

async fn survey(connection: &Connection, server: &mut ServerReports, detail: Detail) {
    if server.info.jetstream {
        let jsz = jetstream(connection, server, detail).await;
        server.jsz = jsz.map_err(|reason| server.unread.push(reason)).ok();
    }
}

/// Consumers make up most of a report. On nats-rs, the leader of a stream leads its consumers, so followers need not
/// list them.
async fn jetstream(connection: &Connection, server: &ServerReports, detail: Detail) -> Result<Jsz, String> {
    let has_shared_leaders = server.topology.as_ref().is_some_and(|topology| {
        let counts = topology.jetstream.as_ref();
        !topology.implementation.is_empty() && counts.is_some_and(|jetstream| jetstream.meta.is_some())
    });
    let has_consumers = detail != Detail::Streams;
    let config = detail != Detail::States || !has_shared_leaders;
    let consumer = has_consumers && !has_shared_leaders;
    let history = detail == Detail::All;
    let options = JszOptions { consumer, config, history, ..report_options() };
    let mut jsz: Jsz = report(connection, &server.info, ServerRequest::Jsz, &options).await?;
    if !has_consumers || options.consumer || jsz.assets.consumers == 0 {
        return Ok(jsz);
    }
    // Without a leader, only followers can list the consumers.
    let has_leader = |stream: &StreamDetail| stream.cluster.as_ref().is_some_and(|it| it.get("leader").is_some());
    let stream_leader_only = jsz.account_details.iter().flat_map(|account| &account.streams).all(has_leader);
    let options = JszOptions {
        consumer: true,
        stream_leader_only,
        assignments: false,
        raft_groups: false,
        latency: false,
        ..options
    };
    let led: Jsz = report(connection, &server.info, ServerRequest::Jsz, &options).await?;
    let mut consumers: BTreeMap<(String, String), Vec<OrderedJson>> = BTreeMap::new();
    for account in led.account_details {
        consumers.extend(account.streams.into_iter().map(|it| ((account.id.clone(), it.name), it.consumer_detail)));
    }
    for account in &mut jsz.account_details {
        for stream in &mut account.streams {
            stream.consumer_detail = consumers.remove(&(account.id.clone(), stream.name.clone())).unwrap_or_default();
        }
    }
    Ok(jsz)
}

/// Returns the accounts that servers with an operator have loaded.
async fn accounts(connection: &Connection, servers: &[ServerReports], unread: &mut Vec<String>) -> Vec<AccountInfo> {
    let has_operator =
        |it: &&ServerReports| it.varz.as_ref().is_some_and(|varz| !varz.configuration.trusted_operators_jwt.is_empty());
    let mut holders: BTreeMap<String, &ServerInfo> = BTreeMap::new();
    let servers: Vec<_> = servers.iter().filter(has_operator).collect();
    for server in servers {
        match report::<Accountz>(connection, &server.info, ServerRequest::Accountz, &NoOptions {}).await {
            Ok(list) => holders.extend(list.accounts.into_iter().map(|account| (account, &server.info))),
            Err(reason) => unread.push(format!("the accounts of {}: {reason}", server.info.name)),
        }
    }
    let queries: Vec<_> = holders.into_iter().map(|(name, at)| account(connection, at, name)).collect();
    let details: Vec<_> = stream::iter(queries).buffered(REQUESTS_MAX).collect().await;
    let failures: Vec<&String> = details.iter().filter_map(|detail| detail.as_ref().err()).collect();
    if !failures.is_empty() {
        unread.push(format!("the JWTs of the accounts {}", listed(failures)));
    }
    details.into_iter().flatten().collect()
}

/// Returns the details of an account, or else its name.
async fn account(connection: &Connection, server: &ServerInfo, account: String) -> Result<AccountInfo, String> {
    let options = AccountzOptions { account };
    let found = report::<Accountz>(connection, server, ServerRequest::Accountz, &options).await;
    found.ok().and_then(|found| found.account_detail).map(|detail| *detail).ok_or(options.account)
}

/// Observes the streams and consumers of the connection's account, for a user outside the system account.
///
/// # Errors
/// The streams cannot be listed.
pub async fn observe_account(jetstream: &JetStream) -> Result<Observation, Error> {
    let list = jetstream.streams("").await?;
    let with_history = jetstream.with_history();
    let mut unread = Vec::new();
    let mut note_absent = |prefix: &str, missing: Vec<String>, offline: BTreeMap<String, String>| {
        unread.extend(offline.iter().map(|(name, reason)| format!("{prefix}{name}, which is offline: {reason}")));
        let silent = missing.iter().filter(|name| !offline.contains_key(*name));
        unread.extend(silent.map(|name| format!("{prefix}{name}, for which no leader responded")));
    };
    note_absent("the stream ", list.missing, list.offline);
    let mut streams = Vec::new();
    let mut failures = Vec::new();
    for info in list.items {
        let name = &info.config.name;
        let mut consumers = Vec::new();
        if info.state.consumer_count > 0 {
            match with_history.consumers(name).await {
                Ok(list) => {
                    note_absent(&format!("the consumer {name} > "), list.missing, list.offline);
                    consumers.extend(list.items.into_iter().map(|info| LedConsumer { is_led: true, info }));
                }
                Err(error) if error.is_unknown_stream() => continue,
                Err(error) => failures.push(format!("the consumers of {name}: {error}")),
            }
        }
        consumers.sort_by(|a, b| a.info.name.cmp(&b.info.name));
        let leader = info.cluster.as_ref().map(|cluster| cluster.leader.clone());
        streams.push(LedStream {
            is_led: leader.as_ref().is_none_or(|leader| !leader.is_empty()),
            is_clustered: leader.is_some(),
            leader: leader.unwrap_or_default(),
            now: info.ts.unwrap_or_else(|| Clock::real().wall()),
            info,
            consumers,
            ..LedStream::default()
        });
    }
    unread.extend(failures);
    let refusals = super::mqtt::load_refusals(jetstream, &streams).await;
    let mqtt_refusals = refusals.map_err(|reason| unread.push(reason)).ok().flatten();
    let limits =
        jetstream.account_info().await.map_err(|error| unread.push(format!("the limits of the account: {error}")));
    let mut observation = Observation::of_account(streams, unread);
    observation.usage.extend(limits.map(|info| (Default::default(), AccountUsage { info, ..AccountUsage::default() })));
    observation.read_own_account(jetstream).await;
    observation.mqtt_refusals = mqtt_refusals;
    Ok(observation)
}

impl Observation {
    /// Notes the account of the user. The findings are right without its name, too.
    pub async fn read_own_account(&mut self, jetstream: &JetStream) {
        if let Ok(Some(user)) = jetstream.connection().user_info().await {
            self.own_account = if user.account_name.is_empty() { user.account } else { user.account_name };
        }
    }

    /// Reads a little of each bucket of an observed account, for the notices about its contents. A user who may not read messages
    /// gets none.
    pub async fn read_buckets(&mut self, jetstream: &JetStream) {
        // A monitoring port also lists accounts that the user is not in.
        let is_own = |stream: &&LedStream| self.scope == super::Scope::OneAccount || stream.account == "$G";
        for stream in self.streams.iter().filter(is_own) {
            match super::buckets::examine(jetstream, stream).await {
                Ok(finding) => self.bucket_findings.extend(finding),
                Err(Error::PermissionDenied { .. }) => return,
                Err(error) if error.is_unknown_stream() => {}
                Err(error) => self.unread.push(format!("the contents of {}: {error}", stream.info.config.name)),
            }
        }
    }
}
