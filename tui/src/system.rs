//! Asking a server over the system account: requests to `$SYS.REQ.SERVER.<id>.*`.

use std::collections::HashMap;
use std::time::Duration;

use client::diagnosis::RollCall;
use client::survey::{RaftGroup, Survey};
use client::{ServerAnswer, ServerSelection, ServerSource, ask_about_accounts, ask_servers, order_server};
use monitor_api::server_subject::{ACCOUNT_PING_STATZ, ServerRequest};
use monitor_api::{
    Accstatz, AccstatzOptions, Connz, ConnzOptions, Jsz, JszOptions, NoOptions, ServerFilter, ServerStats, Varz,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::conn::{JetStreamReports, Query, Readings};
use crate::error::Error;
use crate::state::board::Row;
use crate::state::connection::{Connection, Connections};
use crate::state::server::Server;
use crate::state::servers::{Latencies, ServerLinks, ServerReport};
use crate::state::traffic::Traffic;

/// One server, asked over a connection whose user belongs to the system account.
///
/// It is found again after a restart, which gives it another id: by its name, or as the server that the connection leads
/// to by then.
#[derive(Clone)]
pub struct SystemSource {
    connection: client::Connection,
    /// Name or id; the connected server when none.
    wanted: Option<String>,
    server_name: String,
    /// The ID of the system account, if its traffic is wanted and the user may request it.
    account: Option<String>,
}

impl std::fmt::Debug for SystemSource {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("SystemSource").field("server_name", &self.server_name).finish_non_exhaustive()
    }
}

impl SystemSource {
    /// A source for the server that `connection` leads to, or for the one named `server` (name or id).
    ///
    /// # Errors
    /// When no server of that name answers within the connection's timeout.
    pub async fn connect(connection: client::Connection, server: Option<&str>) -> Result<Self, Error> {
        let Some(wanted) = server else {
            let server_name = connection.server_info().server_name;
            return Ok(Self { connection, wanted: None, server_name, account: None });
        };
        let servers = ServerSelection::One(wanted.to_owned());
        let answers: Vec<ServerAnswer<serde_json::Value>> =
            ask_servers(&connection, ServerRequest::Statsz, &NoOptions {}, &servers, Some(1)).await?;
        let found = answers.into_iter().next().ok_or_else(|| Error::UnknownServer { name: wanted.to_owned() })?;
        Ok(Self { connection, wanted: Some(wanted.to_owned()), server_name: found.server.name, account: None })
    }

    /// Whether the user is outside the system account, or may not query servers.
    pub async fn is_refused(&self) -> bool {
        let asked = self.report::<Varz>(&self.target(), ServerRequest::Varz, &NoOptions {}).await;
        // A subscriber on `>` receives the request, so it times out. The system account has no JetStream.
        if matches!(asked, Err(Error::TimedOut { .. })) {
            let jetstream = client::JetStream::new(self.connection.clone(), &client::ContextJetStream::default());
            return jetstream.account_info().await.is_ok();
        }
        matches!(
            asked,
            Err(Error::Request {
                source: client::Error::NoResponders { .. } | client::Error::PermissionDenied { is_inbox: false, .. }
            })
        )
    }

    /// Adds the traffic of the system account to all later samples, for the graphs. A user who may not request it asks only once.
    pub(crate) async fn count_own_traffic(&mut self) {
        self.account = self.connection.user_info().await.ok().flatten().map(|user| user.account);
        if self.own_traffic(&self.server_name).await.is_none() {
            self.account = None;
        }
    }

    fn own_traffic_options(&self) -> Option<AccstatzOptions> {
        Some(AccstatzOptions { accounts: vec![self.account.clone()?], include_unused: true })
    }

    /// Returns the traffic of the system account on one server. A failure only leaves a gap in the graphs.
    async fn own_traffic(&self, server: &str) -> Option<Traffic> {
        let mut options = serde_json::to_value(self.own_traffic_options()?).ok()?;
        options["server_name"] = server.into();
        options["exact_match"] = true.into();
        let answer = order_server(&self.connection, ACCOUNT_PING_STATZ, &options).await.ok()?;
        // nats-server 2.10 ignores `exact_match`.
        let report = answer.report.ok()?.filter(|_| answer.server.name == server)?;
        serde_json::from_value::<Accstatz>(report).ok()?.account_statz.first().map(Traffic::from)
    }

    /// The same for all servers, by ID.
    async fn own_traffic_of_all(&self) -> HashMap<String, Traffic> {
        let Some(options) = self.own_traffic_options() else { return HashMap::new() };
        let answers = ask_about_accounts::<Accstatz>(&self.connection, ACCOUNT_PING_STATZ, &options).await;
        let traffic = |it: ServerAnswer<Accstatz>| Some((it.server.id, it.report.ok()?.account_statz.first()?.into()));
        answers.unwrap_or_default().into_iter().filter_map(traffic).collect()
    }

    pub(crate) const fn connection(&self) -> &client::Connection {
        &self.connection
    }

    fn target(&self) -> String {
        self.wanted.clone().unwrap_or_else(|| self.connection.server_info().server_id)
    }

    pub(crate) fn name(&self) -> String {
        Self::name_for(&self.server_name)
    }

    pub(crate) fn name_for(server_name: &str) -> String {
        format!("{server_name} over $SYS")
    }

    /// Queries all servers. It waits for a pause in the responses, so that a hung server does not delay the others.
    pub(crate) async fn server_reports(&self) -> Result<Vec<ServerReport>, Error> {
        let all = ServerSelection::Matching(ServerFilter::default());
        let with_latency = JszOptions { latency: true, ..JszOptions::default() };
        let (varz, statsz, jsz, own_traffic) = tokio::join!(
            biased;
            ask_servers::<Varz>(&self.connection, ServerRequest::Varz, &NoOptions {}, &all, None),
            ask_servers::<ServerStats>(&self.connection, ServerRequest::Statsz, &NoOptions {}, &all, None),
            ask_servers::<Jsz>(&self.connection, ServerRequest::Jsz, &with_latency, &all, None),
            self.own_traffic_of_all(),
        );
        let varz = varz?;
        let statsz = statsz?;
        if varz.is_empty() {
            let millis = self.connection.timeout().as_millis();
            return Err(Error::TimedOut { address: ServerRequest::Varz.ping_subject(), millis });
        }
        let mut links: HashMap<String, ServerLinks> =
            statsz.into_iter().filter_map(|answer| Some((answer.server.id, answer.report.ok()?.into()))).collect();
        // The list is also of use without latencies, for a user who may not request them.
        let answers = jsz.unwrap_or_default().into_iter();
        let mut latencies: HashMap<String, Latencies> =
            answers.filter_map(|answer| Some((answer.server.id, Latencies::of(&answer.report.ok()?)?))).collect();
        let report = |answer: ServerAnswer<Varz>| {
            let system_traffic = own_traffic.get(&answer.server.id).copied();
            let server = Server { system_traffic, ..Server::from(&answer.report.ok()?) };
            Some(ServerReport {
                server,
                links: links.remove(&answer.server.id),
                rtt: answer.rtt,
                latency: latencies.remove(&answer.server.id),
            })
        };
        Ok(varz.into_iter().filter_map(report).collect())
    }

    /// Queries the Raft groups of the `servers` that have just responded.
    pub(crate) async fn groups(&self, servers: &[ServerReport]) -> Result<Vec<RaftGroup>, Error> {
        let consumer = servers.iter().any(ServerReport::may_have_consumer_groups);
        let options = JszOptions { consumer, ..Survey::group_options() };
        let source = ServerSource::Connection(self.connection.clone());
        let all = ServerSelection::All;
        let survey = Survey::new(source.ask(ServerRequest::Jsz, &options, &all, Some(servers.len())).await?);
        Ok(survey.query_groups(&source, None).await?)
    }

    pub(crate) async fn readings(&self, query: &Query) -> Result<Readings, Error> {
        let target = query.server.clone().unwrap_or_else(|| self.target());
        let options = ConnzOptions {
            sort: query.sort.server_name().to_owned(),
            auth: true,
            subscriptions: query.has_subscriptions,
            limit: query.limit.into(),
            state: query.state.into(),
            ..ConnzOptions::default()
        };
        let varz: Varz = self.report(&target, ServerRequest::Varz, &NoOptions {}).await?;
        let system_traffic = self.own_traffic(&varz.identity.server_name).await;
        let links = &varz.traffic.connections;
        let is_alone = links.routes + links.leafnodes == 0 && varz.gateway.name.is_empty();
        let connections = if is_alone || query.server.is_some() || self.wanted.is_some() {
            self.report::<Connz>(&target, ServerRequest::Connz, &options).await?.into()
        } else {
            self.all_connections(&options, query).await?
        };
        let jsz = match query.assets.options() {
            Some(options) => Some(self.jetstream(&target, &varz, &options).await?),
            None => None,
        };
        Ok(Readings { varz, system_traffic, connections, jsz })
    }

    /// Returns the first connections of all servers together. The diagnosis names a server that does not respond.
    async fn all_connections(&self, options: &ConnzOptions, query: &Query) -> Result<Connections, Error> {
        let roll_call = RollCall::take(&self.connection, Duration::ZERO).await?;
        let count = Some(roll_call.servers().count());
        let answers =
            ask_servers::<Connz>(&self.connection, ServerRequest::Connz, options, &ServerSelection::All, count).await?;
        let mut total = 0_u64;
        let mut rows = Vec::new();
        for ServerAnswer { server, report, .. } in answers {
            let subject = ServerRequest::Connz.subject(&server.name);
            let own =
                Connections::from(report.map_err(|error| Error::Declined { subject, reason: error.description })?);
            total = total.saturating_add(own.total);
            let row = |it| Row { connection: Connection { server: server.name.clone(), ..it }, rates: None };
            rows.extend(own.list.into_iter().map(row));
        }
        rows.sort_by(crate::columns::comparison(query.sort.server_name()));
        Ok(Connections { total, list: rows.into_iter().take(query.limit as usize).map(|row| row.connection).collect() })
    }

    /// Queries the JetStream cluster that a server belongs to or leads to, or else the server alone.
    async fn jetstream(&self, target: &str, varz: &Varz, options: &JszOptions) -> Result<JetStreamReports, Error> {
        let jetstream = &varz.jetstream;
        if jetstream.meta.is_some() || (jetstream.config.is_none() && varz.traffic.connections.routes > 0) {
            // A server that hangs must not delay each sample.
            let roll_call = RollCall::take(&self.connection, Duration::ZERO).await?;
            let reports = roll_call.survey(&self.connection, options.consumer).await.into_iter();
            let mut servers: Vec<_> = reports.filter_map(|server| Some((server.info, server.jsz?))).collect();
            servers.retain(|(server, jsz)| {
                let is_near = |config: &monitor_api::JetStreamConfig| config.domain == jsz.config.domain;
                jsz.meta_cluster.is_some()
                    && jetstream.config.as_ref().map_or(server.cluster == varz.cluster.name, is_near)
            });
            if !servers.is_empty() {
                let own = varz.identity.server_name.clone();
                return Ok(JetStreamReports { own, servers, is_whole_cluster: true, has_consumers: options.consumer });
            }
        }
        Ok(JetStreamReports::alone(varz, options, self.report(target, ServerRequest::Jsz, options).await?))
    }

    async fn report<T: DeserializeOwned>(
        &self,
        target: &str,
        request: ServerRequest,
        options: &impl Serialize,
    ) -> Result<T, Error> {
        let servers = ServerSelection::One(target.to_owned());
        let answers = ask_servers(&self.connection, request, options, &servers, Some(1)).await?;
        let timed_out =
            || Error::TimedOut { address: request.subject(target), millis: self.connection.timeout().as_millis() };
        let answer: ServerAnswer<T> = answers.into_iter().next().ok_or_else(timed_out)?;
        answer.report.map_err(|error| Error::Declined { subject: request.subject(target), reason: error.description })
    }
}
