//! [`Observation`]: what servers reported at one time, joined once for all rules.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

use monitor_api::{
    AccountInfo, ConnectionInfo, HealthFindingKind, Healthz, Inventory, Jsz, Leafz, MqttRefusals, ServerInfo,
    ServerTopology, Varz,
};

use super::limits::AccountUsage;
use crate::quantity::counted;
use crate::shell::Command;
use crate::survey::{LedStream, MetaGroup, PlacedStream, Survey, account_name, led_streams, place, typed};
use crate::system::ServerAnswer;

/// Whose reports an observation can have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Scope {
    /// Those of all servers, so a server without one is offline.
    #[default]
    AllServers,
    /// Those of one server, from its monitoring port.
    OneServer,
    /// Those that the JetStream API gives to one account.
    OneAccount,
}

/// The reports of one server.
#[derive(Clone, Debug, Default)]
pub struct ServerReports {
    pub info: ServerInfo,
    /// Whether the requests to all servers pass it.
    pub is_connected: bool,
    pub topology: Option<ServerTopology>,
    pub varz: Option<Varz>,
    pub health: Option<Healthz>,
    pub leafz: Option<Leafz>,
    /// Its latest closed connections, if `varz` has no symptoms.
    pub closed: Option<monitor_api::Connz>,
    /// nats-server has none, and the monitoring port does not offer it.
    pub inventory: Option<Inventory>,
    /// The client with the most subscriptions, if those are many.
    pub largest_subscriber: Option<ConnectionInfo>,
    /// The clients that have sent the most, if streams have slowed any down.
    pub publishers: Vec<ConnectionInfo>,
    /// Its JetStream. [`Observation::new`] takes it out.
    pub jsz: Option<Jsz>,
    /// By how many nanoseconds its clock is ahead of this machine's; the round trip leaves a range.
    pub clock_offset: Option<RangeInclusive<i64>>,
    /// The round trips of small requests, one after the other.
    pub round_trips: Vec<Duration>,
    /// The reports that it did not give, each with the reason.
    pub unread: Vec<String>,
}

impl ServerReports {
    /// Whether it is a leafnode that has a JetStream of its own under the domain of its hub. The two must not be compared.
    fn is_apart_from_hub(&self) -> bool {
        self.health.iter().flat_map(|health| &health.warnings).any(|it| it.kind == HealthFindingKind::Connection)
    }
}

/// What servers reported at one time.
#[derive(Clone, Debug, Default)]
pub struct Observation {
    pub(super) scope: Scope,
    /// The account of a user outside the system account, if that user may request it.
    pub(super) own_account: String,
    /// By name.
    pub(super) servers: Vec<ServerReports>,
    pub(super) survey: Survey,
    /// Empty unless all servers were queried, like `placed`.
    pub(super) metas: Vec<MetaGroup>,
    /// By domain, account and name.
    pub(super) placed: Vec<PlacedStream>,
    /// By place, account and name.
    pub(super) streams: Vec<LedStream>,
    /// The accounts that have JWTs.
    pub(super) accounts: Vec<AccountInfo>,
    /// The servers that responded, but did not report their JetStream. They are not offline.
    pub(super) unsurveyed: BTreeSet<String>,
    /// What was not read, other than the reports of single servers.
    pub(super) unread: Vec<String>,
    /// What an account has stored of refused subscriptions. Servers report them in their `varz`.
    pub(super) mqtt_refusals: Option<(MqttRefusals, clock::Timestamp)>,
    /// What reading the buckets of an account has shown.
    pub(super) bucket_findings: Vec<super::Finding>,
    /// The samples of one account, each with the name of its server. Servers report them in their `varz`.
    pub(super) sizes: Vec<(String, monitor_api::SizeSamples)>,
    /// The accounts with JetStream limits, by the place and the account of their streams.
    pub(super) usage: BTreeMap<(String, String), AccountUsage>,
    /// The leafnodes that are apart from their hubs are surveyed as domains of their own. This has their true domains.
    apart: BTreeMap<String, String>,
    /// The readable names of accounts, by ID.
    account_names: BTreeMap<String, String>,
}

impl Observation {
    /// Joins the reports of servers.
    pub fn new(scope: Scope, mut servers: Vec<ServerReports>, accounts: Vec<AccountInfo>) -> Self {
        servers.sort_by(|a, b| a.info.name.cmp(&b.info.name));
        let mut answers = Vec::new();
        let mut unsurveyed = BTreeSet::new();
        let mut apart = BTreeMap::new();
        for server in &mut servers {
            match server.jsz.take() {
                Some(mut jsz) => {
                    if server.is_apart_from_hub() {
                        let title = format!("{} (leafnode {})", jsz.config.domain, server.info.cluster);
                        apart.insert(title.clone(), std::mem::replace(&mut jsz.config.domain, title));
                    }
                    if jsz.assets.streams > 0 && jsz.account_details.iter().all(|it| it.streams.is_empty()) {
                        server.unread.push("its streams: its report does not list them".to_owned());
                        unsurveyed.insert(server.info.name.clone());
                    }
                    answers.push(ServerAnswer { server: server.info.clone(), rtt: Duration::ZERO, report: Ok(jsz) });
                }
                None if server.info.jetstream => {
                    if server.unread.is_empty() {
                        server.unread.push("its JetStream".to_owned());
                    }
                    unsurveyed.insert(server.info.name.clone());
                }
                None => {}
            }
        }
        let survey = Survey::new(answers);
        let (streams, errors): (Vec<_>, Vec<_>) = led_streams(survey.servers()).into_iter().partition(Result::is_ok);
        let count = counted(errors.len() as u64, "stream");
        let unread = errors.into_iter().find_map(Result::err).map(|error| format!("{count}: {error}"));
        let details = survey.servers().iter().flat_map(|(_, jsz)| &jsz.account_details);
        let is_whole = scope == Scope::AllServers;
        Self {
            scope,
            own_account: String::new(),
            servers,
            metas: if is_whole { survey.meta_groups() } else { Vec::new() },
            placed: if is_whole { survey.streams() } else { Vec::new() },
            streams: streams.into_iter().flatten().collect(),
            accounts,
            unsurveyed,
            unread: unread.into_iter().collect(),
            mqtt_refusals: None,
            bucket_findings: Vec::new(),
            sizes: Vec::new(),
            usage: account_usage(&survey),
            apart,
            account_names: details
                .filter(|it| !it.name.is_empty())
                .map(|it| (it.id.clone(), it.name.clone()))
                .collect(),
            survey,
        }
    }

    /// Takes the streams of one account, and what could not be read of it.
    pub(super) fn of_account(mut streams: Vec<LedStream>, unread: Vec<String>) -> Self {
        streams.sort_by(|a, b| a.info.config.name.cmp(&b.info.config.name));
        Self { scope: Scope::OneAccount, streams, unread, ..Self::default() }
    }

    /// Returns each stream with the figures of its leader.
    pub fn streams(&self) -> &[LedStream] {
        &self.streams
    }

    /// Returns the streams of clusters with their replicas.
    pub fn placed(&self) -> &[PlacedStream] {
        &self.placed
    }

    /// Whether it has only one server, which is configured for a cluster.
    pub fn is_part_of_cluster(&self) -> bool {
        let mut reports = self.servers.iter().filter_map(|server| server.varz.as_ref());
        self.scope == Scope::OneServer && reports.any(|varz| varz.cluster.port != 0)
    }

    /// Returns the port for clients of the server whose monitoring port was read.
    pub fn client_port(&self) -> Option<i32> {
        Some(self.servers.first()?.varz.as_ref()?.listener.port)
    }

    /// Whether a server of this name responded, or is a member of a meta group.
    pub fn knows(&self, server: &str) -> bool {
        self.server(server).is_some() || self.metas.iter().any(|meta| meta.peer(server).is_some())
    }

    /// Returns its report of a stream from another observation.
    pub fn stream(&self, other: &LedStream) -> Option<&LedStream> {
        fn key(stream: &LedStream) -> [&str; 3] {
            [&stream.place, &stream.account, &stream.info.config.name]
        }
        self.streams.get(self.streams.binary_search_by(|stream| key(stream).cmp(&key(other))).ok()?)
    }

    /// Returns the streams in the same place and account as one.
    pub(super) fn streams_beside(&self, stream: &LedStream) -> &[LedStream] {
        let order = |it: &LedStream| (&it.place, &it.account).cmp(&(&stream.place, &stream.account));
        let start = self.streams.partition_point(|it| order(it).is_lt());
        &self.streams[start..self.streams.partition_point(|it| order(it).is_le())]
    }

    pub(super) fn placed_stream(&self, other: &PlacedStream) -> Option<&PlacedStream> {
        fn key(stream: &PlacedStream) -> [&str; 3] {
            [&stream.domain, &stream.account, &stream.name]
        }
        self.placed.get(self.placed.binary_search_by(|stream| key(stream).cmp(&key(other))).ok()?)
    }

    pub(super) fn server(&self, name: &str) -> Option<&ServerReports> {
        self.servers.iter().find(|server| server.info.name == name)
    }

    pub(super) fn jsz(&self, name: &str) -> Option<&Jsz> {
        self.survey.servers().iter().find(|(server, _)| server.name == name).map(|(_, jsz)| jsz)
    }

    /// Adds to a command what it needs to reach a domain from any server; nothing if all servers are in it.
    pub(super) fn directed(&self, command: &str, domain: &str) -> String {
        let domain = self.apart.get(domain).map_or(domain, String::as_str);
        let has_others = self.scope == Scope::AllServers && self.servers.iter().any(|it| it.info.domain != domain);
        crate::shell::with_global_option(command, "--js-domain", if has_others { domain } else { "" })
    }

    /// Returns the value of `--account` for a command about a stream, or nothing if the command needs none. That flag needs a
    /// system user, which a server whose clients use the global account seldom has.
    pub(super) fn account_to_name<'a>(&self, stream: &'a LedStream) -> &'a str {
        self.account_flag(&stream.account_name)
    }

    /// The same for the readable name of an account.
    pub(super) fn account_flag<'a>(&self, account: &'a str) -> &'a str {
        if self.scope == Scope::OneServer && account == "$G" { "" } else { account }
    }

    /// Returns the command that shows a stream.
    pub(super) fn stream_info(&self, stream: &LedStream) -> Command {
        let command = Command::new(["stream", "info"]).name(&stream.info.config.name);
        command.option("--account", self.account_to_name(stream))
    }

    pub(super) fn domain_of<'a>(&'a self, stream: &'a LedStream) -> &'a str {
        if stream.is_clustered {
            stream.place.as_str()
        } else {
            self.jsz(&stream.place).map_or("", |jsz| jsz.config.domain.as_str())
        }
    }

    /// Returns the name of a stream with the readable name of its account.
    pub(super) fn title(&self, account: &str, stream: &str) -> String {
        format!("{} > {stream}", self.account_name(account))
    }

    /// Returns the readable name of a stream's account, and its own.
    pub(super) fn names<'a>(&'a self, stream: &'a PlacedStream) -> (&'a str, &'a str) {
        (self.account_name(&stream.account), &stream.name)
    }

    pub(super) fn account_name<'a>(&'a self, account: &'a str) -> &'a str {
        self.account_names.get(account).map_or(account, String::as_str)
    }

    /// Returns the servers by the name of their cluster, without those that have none.
    pub(super) fn clusters(&self) -> BTreeMap<&str, Vec<&ServerReports>> {
        let mut clusters: BTreeMap<&str, Vec<&ServerReports>> = BTreeMap::new();
        for server in self.servers.iter().filter(|server| !server.info.cluster.is_empty()) {
            clusters.entry(&server.info.cluster).or_default().push(server);
        }
        clusters
    }
}

fn account_usage(survey: &Survey) -> BTreeMap<(String, String), AccountUsage> {
    let mut usage = BTreeMap::new();
    for (server, jsz) in survey.servers() {
        let place = place(server, jsz);
        for account in &jsz.account_details {
            let Some(Ok(info)) = account.usage.as_ref().map(typed) else { continue };
            let name = account_name(account).clone();
            let domain = jsz.config.domain.clone();
            usage.insert((place.clone(), account.id.clone()), AccountUsage { name, domain, info });
        }
    }
    usage
}
