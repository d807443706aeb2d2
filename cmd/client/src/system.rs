//! Asking servers over the system account: one request, an answer from each server that is meant.
//!
//! Source: NATS documentation, "System events": `$SYS.REQ.SERVER.*` and `$SYS.REQ.ACCOUNT.*`.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{Leafz, ServerApiError, ServerFilter, ServerId, ServerInfo, ServerStats, ServerTopology};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::archive::Archive;
use crate::connection::Connection;
use crate::error::Error;
use crate::gather::{Patience, gather, gather_matching};
use crate::message::Message;

/// Server ids are public nkeys of this length that begin with `N`.
const SERVER_ID_CHARS: usize = 56;
/// How long to wait for servers that the first one does not know yet: it counts them by their heartbeats.
pub(crate) const NEWCOMER_WAIT: Duration = Duration::from_millis(100);

/// Which servers are meant.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ServerSelection {
    /// Every server that can be reached.
    #[default]
    All,
    /// The one with this name or id.
    One(String),
    /// Those that a filter lets pass.
    Matching(ServerFilter),
}

/// What one server answered.
#[derive(Clone, Debug)]
pub struct ServerAnswer<T> {
    /// Who answered.
    pub server: ServerInfo,
    /// How long after the request the answer came.
    pub rtt: Duration,
    /// The report, or why there is none.
    pub report: Result<T, ServerApiError>,
}

/// Where reports about servers come from.
pub enum ServerSource {
    /// The servers themselves, over the system account.
    Connection(Connection),
    /// What they once answered.
    Archive(Archive),
}

impl ServerSource {
    /// Asks the selected servers for a report, as [`ask_servers`] does.
    ///
    /// # Errors
    /// As of [`ask_servers`]; [`Error::File`] and [`Error::Setting`] for an archive that does not have it.
    pub async fn ask<T: DeserializeOwned>(
        &self,
        request: ServerRequest,
        options: &impl Serialize,
        servers: &ServerSelection,
        expected: Option<usize>,
    ) -> Result<Vec<ServerAnswer<T>>, Error> {
        match self {
            Self::Connection(connection) => ask_servers(connection, request, options, servers, expected).await,
            Self::Archive(archive) => {
                let options = serde_json::to_value(options)
                    .map_err(|source| Error::Answer { subject: "the request itself".to_owned(), source })?;
                archive.answers(request, &options, servers)
            }
        }
    }
}

/// The envelope of every answer; the heartbeat's figures have a name of their own.
#[derive(Debug, Deserialize)]
struct Envelope<T> {
    #[serde(default)]
    server: ServerInfo,
    #[serde(alias = "statsz")]
    data: Option<T>,
    error: Option<ServerApiError>,
}

/// Whether a text is the id of a server rather than its name.
pub fn is_server_id(text: &str) -> bool {
    let is_key = |byte: u8| byte.is_ascii_uppercase() || (b'2'..=b'7').contains(&byte);
    text.len() == SERVER_ID_CHARS && text.starts_with('N') && text.bytes().all(is_key)
}

/// Asks the selected servers for a report.
///
/// `options` is the report's own request, an object. Answers come in the order of their arrival. How many are waited
/// for is `expected`; where that is unknown, it is one for one server, the number of servers that can still respond
/// for all, and else until no further answer comes. If servers are missing, [`Connection::take_shortfall`] says so.
///
/// # Errors
/// [`Error::NoResponders`] when the user is not one of the system account, [`Error::Answer`] when an answer is not the
/// report, and those of [`gather`].
pub async fn ask_servers<T: DeserializeOwned>(
    connection: &Connection,
    request: ServerRequest,
    options: &impl Serialize,
    servers: &ServerSelection,
    expected: Option<usize>,
) -> Result<Vec<ServerAnswer<T>>, Error> {
    let (subject, filter) = address(request, servers);
    let (patience, known) = match (expected, servers) {
        (Some(expected), _) => (Patience::for_answers(expected), 0),
        (None, ServerSelection::One(_)) => (Patience::for_answers(1), 0),
        (None, ServerSelection::Matching(_)) => (Patience::UNTIL_QUIET, 0),
        (None, ServerSelection::All) => all_servers(connection).await?,
    };
    let payload = payload(options, &filter)?;
    let answers =
        gather_matching(connection, &subject, payload, patience, |answer| is_selected(answer, &filter)).await?;
    if answers.is_empty() {
        connection.note_shortfall("no server responded".to_owned());
    } else if answers.len() < known {
        connection.note_shortfall(format!("only {} of {known} known servers responded", answers.len()));
    }
    let read = if request == ServerRequest::Idz { bare_answer } else { answer };
    answers.into_iter().map(|(message, rtt)| read(&subject, &message, rtt)).collect()
}

/// Whether a response is from a selected server. nats-server 2.10 ignores `exact_match`, so `n10` also responds for `n1`.
fn is_selected(answer: &Message, filter: &ServerFilter) -> bool {
    if !filter.exact_match {
        return true;
    }
    let Ok(Envelope::<IgnoredAny> { server, .. }) = serde_json::from_slice(&answer.payload) else { return true };
    let pairs = [(&filter.server_name, &server.name), (&filter.cluster, &server.cluster), (&filter.host, &server.host)];
    pairs.iter().all(|(wanted, actual)| wanted.is_empty() || actual.is_empty() || wanted == actual)
}

/// Asks every server for something about accounts, on a subject of its own.
pub async fn ask_about_accounts<T: DeserializeOwned>(
    connection: &Connection,
    subject: &str,
    options: &impl Serialize,
) -> Result<Vec<ServerAnswer<T>>, Error> {
    // Servers that know nothing of the account stay silent, so their number says nothing.
    ask(connection, subject, payload(options, &ServerFilter::default())?, Patience::UNTIL_QUIET).await
}

/// Asks every server for something about one account, on a subject of its own, and waits for this number of responses.
pub async fn ask_about_account<T: DeserializeOwned>(
    connection: &Connection,
    subject: &str,
    expected: usize,
) -> Result<Vec<ServerAnswer<T>>, Error> {
    ask(connection, subject, Bytes::new(), Patience::for_answers(expected)).await
}

/// Asks one server to do something; `subject` holds its id.
///
/// # Errors
/// As of [`ask_servers`], and [`Error::RequestTimeout`] when there is no answer.
pub async fn order_server(
    connection: &Connection,
    subject: &str,
    options: &impl Serialize,
) -> Result<ServerAnswer<Option<Value>>, Error> {
    let message = connection.request(subject, None, payload(options, &ServerFilter::default())?).await?;
    let envelope: Envelope<Value> = read(subject, &message)?;
    let report = envelope.error.map_or(Ok(envelope.data), Err);
    Ok(ServerAnswer { server: envelope.server, rtt: Duration::ZERO, report })
}

/// The id of the server with this name; an id stands for itself.
///
/// # Errors
/// As of [`ask_servers`]; [`Error::Setting`] when no server has this name.
pub async fn server_id(connection: &Connection, name: &str) -> Result<String, Error> {
    if is_server_id(name) {
        return Ok(name.to_owned());
    }
    let servers = ServerSelection::One(name.to_owned());
    let answers: Vec<ServerAnswer<Value>> =
        ask_servers(connection, ServerRequest::Statsz, &Map::new(), &servers, Some(1)).await?;
    let unknown = || Error::Setting { setting: "server", reason: format!("no server named {name:?} responded") };
    answers.into_iter().next().map(|answer| answer.server.id).ok_or_else(unknown)
}

fn address(request: ServerRequest, servers: &ServerSelection) -> (String, ServerFilter) {
    match servers {
        ServerSelection::All => (request.ping_subject(), ServerFilter::default()),
        ServerSelection::One(id) if is_server_id(id) => (request.subject(id), ServerFilter::default()),
        ServerSelection::One(name) => {
            let filter = ServerFilter { server_name: name.clone(), exact_match: true, ..ServerFilter::default() };
            (request.ping_subject(), filter)
        }
        ServerSelection::Matching(filter) => (request.ping_subject(), filter.clone()),
    }
}

/// Options and filter in one object.
pub(crate) fn payload(options: &impl Serialize, filter: &ServerFilter) -> Result<Bytes, Error> {
    let failed = |source| Error::Answer { subject: "the request itself".to_owned(), source };
    let mut object = Map::new();
    for part in [serde_json::to_value(options).map_err(failed)?, serde_json::to_value(filter).map_err(failed)?] {
        if let Value::Object(members) = part {
            object.extend(members);
        }
    }
    Ok(serde_json::to_vec(&object).map_err(failed)?.into())
}

/// Returns how long to wait for all servers, and how many the first one knows.
async fn all_servers(connection: &Connection) -> Result<(Patience, usize), Error> {
    let subject = ServerRequest::Statsz.ping_subject();
    let first: Vec<ServerAnswer<ServerStats>> =
        ask(connection, &subject, Bytes::new(), Patience::for_answers(1)).await?;
    let topology = first.into_iter().next().and_then(|answer| answer.report.ok()).unwrap_or_default().topology;
    let peers: BTreeSet<&str> = topology.routes.iter().map(|route| route.name.as_str()).collect();
    let known = match usize::try_from(topology.active_servers).unwrap_or(usize::MAX) {
        0 => return Ok((Patience::UNTIL_QUIET, 0)),
        1 if peers.is_empty() && topology.gateways.is_empty() => return Ok((Patience::for_answers(1), 1)),
        known => known.max(peers.len() + 1),
    };
    let reachable = if known > peers.len() + 1 { reachable_servers(connection, known).await? } else { known };
    Ok((Patience { expected: Some(reachable), quiet: NEWCOMER_WAIT, enough: None }, known))
}

/// Returns how many of the `known` servers can respond. Servers count one that was killed until they miss its heartbeats, but
/// its connections close at once. So if all servers that are connected to others have responded, there are no more.
async fn reachable_servers(connection: &Connection, known: usize) -> Result<usize, Error> {
    let quick = Patience { enough: Some(known), ..Patience::UNTIL_QUIET };
    let answers: Vec<ServerAnswer<ServerStats>> =
        ask(connection, &ServerRequest::Statsz.ping_subject(), Bytes::new(), quick).await?;
    let heard: BTreeSet<&str> = answers.iter().flat_map(|it| [it.server.name.as_str(), &it.server.cluster]).collect();
    let linked: BTreeSet<&str> =
        answers.iter().flat_map(|it| &it.report).flat_map(|stats| linked_names(&stats.topology)).collect();
    if answers.is_empty() || answers.len() == known || !linked.is_subset(&heard) {
        return Ok(known);
    }
    // A leafnode that shares the system account may be behind a slow line. A user who may not find that out waits.
    let Ok(Some(user)) = Box::pin(connection.user_info()).await else { return Ok(known) };
    let all = Patience::for_answers(answers.len());
    let Ok(reports) = ask::<Leafz>(connection, &ServerRequest::Leafz.ping_subject(), Bytes::new(), all).await else {
        return Ok(known);
    };
    let mut leafnodes = reports.iter().flat_map(|it| &it.report).flat_map(|leafz| &leafz.leafs).map(|it| &it.identity);
    let is_one_missing = leafnodes.any(|leaf| leaf.account == user.account && !heard.contains(leaf.name.as_str()));
    Ok(if is_one_missing { known } else { answers.len() })
}

/// Returns the servers to which a server has routes, and the clusters to which it has gateways.
pub(crate) fn linked_names(topology: &ServerTopology) -> impl Iterator<Item = &str> {
    let servers = topology.routes.iter().map(|route| route.name.as_str());
    servers.chain(topology.gateways.iter().map(|gateway| gateway.name.as_str())).filter(|name| !name.is_empty())
}

async fn ask<T: DeserializeOwned>(
    connection: &Connection,
    subject: &str,
    payload: Bytes,
    patience: Patience,
) -> Result<Vec<ServerAnswer<T>>, Error> {
    let answers = gather(connection, subject, payload, patience).await?;
    answers.into_iter().map(|(message, rtt)| answer(subject, &message, rtt)).collect()
}

pub(crate) fn answer<T: DeserializeOwned>(
    subject: &str,
    message: &Message,
    rtt: Duration,
) -> Result<ServerAnswer<T>, Error> {
    let envelope: Envelope<T> = read(subject, message)?;
    let nothing =
        || ServerApiError { description: "the response contains no report".to_owned(), ..ServerApiError::default() };
    let report = match (envelope.error, envelope.data) {
        (Some(error), _) => Err(error),
        (None, Some(report)) => Ok(report),
        (None, None) => Err(nothing()),
    };
    Ok(ServerAnswer { server: envelope.server, rtt, report })
}

/// An answer without an envelope, which says itself who answers.
fn bare_answer<T: DeserializeOwned>(subject: &str, message: &Message, rtt: Duration) -> Result<ServerAnswer<T>, Error> {
    let ServerId { name, host, id } = read(subject, message)?;
    let server = ServerInfo { name, host, id, ..ServerInfo::default() };
    Ok(ServerAnswer { server, rtt, report: Ok(read(subject, message)?) })
}

fn read<T: DeserializeOwned>(subject: &str, message: &Message) -> Result<T, Error> {
    serde_json::from_slice(&message.payload).map_err(|source| Error::Answer { subject: subject.to_owned(), source })
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "NBECXU5ZFXTCTMNPNDWDMVVOUG6S7IVDN5Q2HD4Q7RN7S6NLWKY6NBUI";

    #[test]
    fn names_are_filtered_and_ids_are_addressed() {
        assert!(is_server_id(ID) && !is_server_id("hub") && !is_server_id(&ID.to_lowercase()));
        let (subject, filter) = address(ServerRequest::Varz, &ServerSelection::One(ID.to_owned()));
        assert_eq!((subject, filter), (format!("$SYS.REQ.SERVER.{ID}.VARZ"), ServerFilter::default()));
        let (subject, filter) = address(ServerRequest::Varz, &ServerSelection::One("hub".to_owned()));
        assert_eq!(subject, "$SYS.REQ.SERVER.PING.VARZ");
        assert!(filter.exact_match && filter.server_name == "hub");
    }

    #[test]
    fn options_and_filter_are_one_object() {
        let filter = ServerFilter { cluster: "EAST".to_owned(), ..ServerFilter::default() };
        let bytes = payload(&serde_json::json!({"limit": 5}), &filter).expect("plain data");
        let value: Value = serde_json::from_slice(&bytes).expect("JSON");
        assert_eq!(value, serde_json::json!({"limit": 5, "cluster": "EAST"}));
    }
}
