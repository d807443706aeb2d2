//! What an archive says about a deployment, read once for all checks.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use client::diagnosis::{Finding, Observation, Scope, ServerReports, diagnose};
use client::{Archive, ServerAnswer, ServerSelection, artifact};
use clock::Timestamp;
use jetstream_api::{ConsumerInfo, StreamInfo};
use monitor_api::server_subject::ServerRequest;
use monitor_api::{AccountInfo, Gatewayz, Healthz, Jsz, Leafz, ServerApiResponse, ServerInfo, ServerStats, Varz};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

/// A kind of report from each server that has it, or why it cannot be read.
pub(crate) type Reports<T> = Result<Vec<(ServerInfo, T)>, String>;

/// Everything that the checks look at.
pub(crate) struct Deployment {
    /// When it was collected.
    pub(crate) time: Timestamp,
    pub(crate) varz: Reports<Varz>,
    pub(crate) health: Reports<Healthz>,
    pub(crate) jetstream: Reports<Jsz>,
    pub(crate) gateways: Reports<Gatewayz>,
    pub(crate) leafnodes: Reports<Leafz>,
    pub(crate) accounts: Reports<AccountInfo>,
    pub(crate) streams: Result<Vec<Replica>, String>,
    pub(crate) statistics: Reports<ServerStats>,
    pub(crate) findings: OnceCell<Vec<Finding>>,
}

/// A stream as one server has it.
pub(crate) struct Replica {
    pub(crate) account: String,
    pub(crate) server: String,
    pub(crate) info: StreamInfo,
    pub(crate) consumers: Vec<ConsumerInfo>,
}

/// The part of a stream's artifact that belongs to its consumers.
#[derive(Default, Deserialize)]
#[serde(default)]
struct ConsumerDetail {
    consumer_detail: Vec<ConsumerInfo>,
}

impl Replica {
    /// Whether this server speaks for the stream.
    pub(crate) fn is_leader(&self) -> bool {
        self.info.cluster.as_ref().is_none_or(|cluster| cluster.leader.is_empty() || cluster.leader == self.server)
    }
}

impl Deployment {
    /// Reads an archive that was made at a time.
    pub(crate) fn read(archive: &Archive, time: Timestamp) -> Self {
        Self {
            time,
            varz: reports(archive, ServerRequest::Varz),
            health: reports(archive, ServerRequest::Healthz),
            jetstream: reports_with(archive, ServerRequest::Jsz, &json!({"consumer": true, "config": true})),
            gateways: reports(archive, ServerRequest::Gatewayz),
            leafnodes: reports(archive, ServerRequest::Leafz),
            accounts: accounts(archive).map_err(|error| error.to_string()),
            streams: streams(archive).map_err(|error| error.to_string()),
            statistics: reports(archive, ServerRequest::Statsz),
            findings: OnceCell::new(),
        }
    }

    /// Returns what `doctor` finds in these reports.
    pub(crate) fn findings(&self) -> &[Finding] {
        fn add<T: Clone>(
            servers: &mut BTreeMap<String, ServerReports>,
            reports: &Reports<T>,
            set: fn(&mut ServerReports, T),
        ) {
            for (info, report) in reports.iter().flatten() {
                let new = || ServerReports { info: info.clone(), ..ServerReports::default() };
                set(servers.entry(info.name.clone()).or_insert_with(new), report.clone());
            }
        }
        self.findings.get_or_init(|| {
            let mut servers = BTreeMap::new();
            add(&mut servers, &self.varz, |server, varz| server.varz = Some(varz));
            add(&mut servers, &self.health, |server, health| server.health = Some(health));
            add(&mut servers, &self.jetstream, |server, jsz| server.jsz = Some(jsz));
            add(&mut servers, &self.leafnodes, |server, leafz| server.leafz = Some(leafz));
            add(&mut servers, &self.statistics, |server, stats| server.topology = Some(stats.topology));
            for server in servers.values_mut() {
                let reports = [("VARZ", server.varz.is_some()), ("HEALTHZ", server.health.is_some())];
                let missing = reports.into_iter().filter(|(_, exists)| !exists);
                server.unread.extend(missing.map(|(name, _)| format!("{name}: it is not in the archive")));
            }
            let accounts = self.accounts.iter().flatten().map(|(_, account)| account.clone()).collect();
            diagnose(&Observation::new(Scope::AllServers, servers.into_values().collect(), accounts), None).findings
        })
    }
}

fn reports<T: DeserializeOwned>(archive: &Archive, request: ServerRequest) -> Reports<T> {
    reports_with(archive, request, &Value::Null)
}

fn reports_with<T: DeserializeOwned>(archive: &Archive, request: ServerRequest, options: &Value) -> Reports<T> {
    let answers: Result<Vec<ServerAnswer<T>>, _> = archive.answers(request, options, &ServerSelection::All);
    let answers = answers.map_err(|error| error.to_string())?;
    Ok(answers.into_iter().filter_map(|answer| Some((answer.server, answer.report.ok()?))).collect())
}

fn accounts(archive: &Archive) -> Result<Vec<(ServerInfo, AccountInfo)>, client::Error> {
    let mut accounts = Vec::new();
    for (file, _) in archive.find(|tags| tags.is(artifact::ACCOUNT_INFO)) {
        let answer: ServerApiResponse<AccountInfo> = archive.read_json(file)?;
        accounts.extend(answer.data.into_report().map(|account| (answer.server, account)));
    }
    Ok(accounts)
}

fn streams(archive: &Archive) -> Result<Vec<Replica>, client::Error> {
    let mut replicas = Vec::new();
    for (file, tags) in archive.find(|tags| tags.is(artifact::STREAM)) {
        let ConsumerDetail { consumer_detail } = archive.read_json(file)?;
        replicas.push(Replica {
            account: tags.account_name().unwrap_or_default().to_owned(),
            server: tags.server_name().unwrap_or_default().to_owned(),
            info: archive.read_json(file)?,
            consumers: consumer_detail,
        });
    }
    Ok(replicas)
}
