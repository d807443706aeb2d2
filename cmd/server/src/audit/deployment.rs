//! What an archive says about a deployment, read once for all checks.

use client::{Archive, ServerAnswer, ServerSelection, artifact};
use clock::Timestamp;
use jetstream_api::{ConsumerInfo, StreamInfo};
use monitor_api::server_subject::ServerRequest;
use monitor_api::{AccountInfo, Gatewayz, Healthz, Jsz, Leafz, ServerApiResponse, ServerInfo, Varz};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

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
            jetstream: reports(archive, ServerRequest::Jsz),
            gateways: reports(archive, ServerRequest::Gatewayz),
            leafnodes: reports(archive, ServerRequest::Leafz),
            accounts: accounts(archive).map_err(|error| error.to_string()),
            streams: streams(archive).map_err(|error| error.to_string()),
        }
    }
}

fn reports<T: DeserializeOwned>(archive: &Archive, request: ServerRequest) -> Reports<T> {
    let answers: Result<Vec<ServerAnswer<T>>, _> = archive.answers(request, &Value::Null, &ServerSelection::All);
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
