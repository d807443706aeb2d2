//! Answers to requests about servers, from an archive.
//!
//! An archive has the answers to a few requests that were asked for in full. What another request would have left out is left out
//! here, and what it would have needed besides is refused by name.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::time::Duration;

use data_encoding::BASE64;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{
    Connz, FilteredServer, Gatewayz, OrderedJson, Routez, ServerApiData, ServerApiError, ServerApiResponse, ServerInfo,
    Varz,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::heartbeat::heartbeat;
use super::{Archive, Tags, artifact};
use crate::error::Error;
use crate::system::{ServerAnswer, ServerSelection};

/// How the answers to a request are found.
struct Source {
    /// The kind of artifact.
    artifact: &'static str,
    /// The list that pages and filters are about.
    rows: &'static str,
    /// Options that keep the rows in which a member has this value.
    filters: &'static [(&'static str, &'static str)],
    /// Options that ask for details, which the archive has anyway or cannot add.
    details: &'static [&'static str],
}

/// Members of connections that are there only on request, with the option that asks for them.
const SUBSCRIPTION_LISTS: [(&str, &str); 2] =
    [("subscriptions_list", "subscriptions"), ("subscriptions_list_detail", "subscriptions_detail")];

impl Source {
    const fn plain(artifact: &'static str) -> Self {
        Self { artifact, rows: "", filters: &[], details: &[] }
    }

    const fn of(request: ServerRequest) -> Option<Self> {
        Some(match request {
            ServerRequest::Varz => Self::plain(artifact::VARIABLES),
            ServerRequest::Expvarz => Self::plain(artifact::PROCESS_VARIABLES),
            ServerRequest::Accountz => Self::plain(artifact::ACCOUNTS),
            ServerRequest::Healthz => Self { details: &["details"], ..Self::plain(artifact::HEALTH) },
            ServerRequest::Routez => {
                Self { details: &["subscriptions", "subscriptions_detail"], ..Self::plain(artifact::ROUTES) }
            }
            ServerRequest::Gatewayz => Self {
                details: &["accounts", "subscriptions", "subscriptions_detail"],
                ..Self::plain(artifact::GATEWAYS)
            },
            ServerRequest::Leafz => Self {
                artifact: artifact::LEAFNODES,
                rows: "leafs",
                filters: &[("account", "account")],
                details: &["subscriptions"],
            },
            ServerRequest::Subsz => Self {
                artifact: artifact::SUBSCRIPTIONS,
                rows: "subscriptions_list",
                filters: &[("account", "account")],
                details: &["subscriptions"],
            },
            ServerRequest::Connz => Self {
                artifact: artifact::CONNECTIONS,
                rows: "connections",
                filters: &[
                    ("acc", "account"),
                    ("user", "authorized_user"),
                    ("cid", "cid"),
                    ("mqtt_client", "mqtt_client"),
                ],
                details: &["auth", "subscriptions", "subscriptions_detail"],
            },
            ServerRequest::Jsz => Self {
                artifact: artifact::JETSTREAM,
                rows: "account_details",
                filters: &[("account", "id")],
                details: &["accounts", "streams", "consumer", "config", "raft", "latency"],
            },
            ServerRequest::Ipqueuesz => Self { details: &["all"], ..Self::plain(artifact::ACCOUNT_QUEUES) },
            ServerRequest::Raftz => Self::plain(artifact::ACCOUNT_RAFT),
            ServerRequest::Idz | ServerRequest::Statsz | ServerRequest::Profilez => return None,
        })
    }
}

/// A stored answer.
type Stored = ServerApiResponse<OrderedJson>;

/// Options without one of which JetStream's accounts are left out.
const ACCOUNT_OPTIONS: [&str; 5] = ["account", "accounts", "streams", "consumer", "config"];

impl Archive {
    /// What the selected servers answered to a request.
    ///
    /// # Errors
    /// [`Error::File`] for the archive, [`Error::Setting`] for what it cannot answer.
    pub fn answers<T: DeserializeOwned>(
        &self,
        request: ServerRequest,
        options: &Value,
        servers: &ServerSelection,
    ) -> Result<Vec<ServerAnswer<T>>, Error> {
        let account = options["account"].as_str().unwrap_or_default();
        let answers = if request == ServerRequest::Statsz {
            self.heartbeats()?
        } else if request == ServerRequest::Profilez {
            self.profiles(options)?
        } else if request == ServerRequest::Accountz && !account.is_empty() {
            self.account(account)?
        } else {
            self.stored(request, options)?
        };
        let meant = answers.into_iter().filter(|answer| is_meant(&answer.server, servers));
        meant.map(|answer| convert(request, answer)).collect()
    }

    /// The answers of each server, joined from their pages, as the options want them.
    fn stored(&self, request: ServerRequest, options: &Value) -> Result<Vec<Stored>, Error> {
        let Some(source) = Source::of(request) else {
            return Err(Error::setting("archive", format!("it has no responses to {} requests", request.token())));
        };
        source.check(options)?;
        let mut answers = self.joined(source.artifact, source.rows)?;
        if request == ServerRequest::Connz {
            self.name_accounts(&mut answers)?;
        }
        for answer in &mut answers {
            if let ServerApiData::Report(report) = &mut answer.data {
                source.narrow(report, options)?;
            }
        }
        Ok(answers)
    }

    /// The artifacts of a kind, one for each server.
    fn joined(&self, kind: &str, rows: &str) -> Result<Vec<Stored>, Error> {
        let mut places: BTreeMap<String, usize> = BTreeMap::new();
        let mut answers: Vec<Stored> = Vec::new();
        for (file, _) in self.find(|tags| tags.is(kind)) {
            let answer: Stored = self.read_json(file)?;
            match places.entry(answer.server.id.clone()) {
                Entry::Vacant(place) => {
                    place.insert(answers.len());
                    answers.push(answer);
                }
                Entry::Occupied(place) => {
                    if let Some(Stored { data: ServerApiData::Report(first), .. }) = answers.get_mut(*place.get()) {
                        join(first, answer.data.into_report().unwrap_or_default(), rows);
                    }
                }
            }
        }
        Ok(answers)
    }

    /// Names the accounts of connections, which servers do only when asked to; archives have the connections of each account, too.
    fn name_accounts(&self, answers: &mut [Stored]) -> Result<(), Error> {
        let mut accounts: BTreeMap<(String, u64), String> = BTreeMap::new();
        for (file, tags) in self.find(|tags| tags.is(artifact::ACCOUNT_CONNECTIONS)) {
            let answer: ServerApiResponse<Connz> = self.read_json(file)?;
            let connections = answer.data.into_report().and_then(|report| report.connections).unwrap_or_default();
            let account = tags.account_name().unwrap_or_default();
            let place = |cid| (answer.server.id.clone(), cid);
            accounts.extend(connections.iter().map(|one| (place(one.identity.cid), account.to_owned())));
        }
        for Stored { server, data, .. } in answers {
            let ServerApiData::Report(report) = data else { continue };
            for row in list(report, "connections").into_iter().flatten() {
                let OrderedJson::Object(fields) = row else { continue };
                let get = |name: &str| fields.iter().find(|(key, _)| key == name).map(|(_, value)| value);
                let cid = match get("cid") {
                    Some(OrderedJson::Number(cid)) if get("account").is_none() => cid.as_u64(),
                    Some(_) | None => None,
                };
                let account = cid.and_then(|cid| accounts.get(&(server.id.clone(), cid)));
                fields.extend(account.map(|name| ("account".to_owned(), OrderedJson::String(name.clone()))));
            }
        }
        Ok(())
    }

    /// All about one account, from each server that knows it.
    fn account(&self, name: &str) -> Result<Vec<Stored>, Error> {
        let mut answers = Vec::new();
        let is_wanted = |tags: &Tags| tags.is(artifact::ACCOUNT_INFO) && tags.account_name() == Some(name);
        for (file, _) in self.find(is_wanted) {
            let answer: Stored = self.read_json(file)?;
            let detail = answer.data.into_report().map(|detail| object("account_detail", detail));
            answers.push(Stored { data: detail.map_or(ServerApiData::Null, ServerApiData::Report), ..answer });
        }
        Ok(answers)
    }

    /// Profiles as servers send them.
    fn profiles(&self, options: &Value) -> Result<Vec<Stored>, Error> {
        let name = options["name"].as_str().unwrap_or_default();
        let name = match options["debug"].as_i64() {
            None | Some(0) => name.to_owned(),
            Some(level) => format!("{name}_{level}"),
        };
        let servers: Vec<(ServerInfo, Varz)> = self.reports(artifact::VARIABLES)?;
        let mut answers = Vec::new();
        for (file, tags) in self.find(|tags| tags.is(artifact::PROFILE) && tags.profile_name() == Some(&name)) {
            let own = tags.server_name().unwrap_or_default();
            let cluster = tags.cluster_name().unwrap_or_default();
            let known = servers.iter().find(|(server, _)| server.name == own && server.cluster == cluster);
            let unknown = || ServerInfo { name: own.to_owned(), cluster: cluster.to_owned(), ..ServerInfo::default() };
            let server = known.map_or_else(unknown, |(server, _)| server.clone());
            let profile = OrderedJson::String(BASE64.encode(&self.read_bytes(file)?));
            answers.push(Stored::report(server, object("profile", profile)));
        }
        Ok(answers)
    }

    /// Heartbeats, made of what servers say about themselves, their routes and gateways.
    fn heartbeats(&self) -> Result<Vec<Stored>, Error> {
        let routes: BTreeMap<String, Routez> = self.by_id(artifact::ROUTES)?;
        let gateways: BTreeMap<String, Gatewayz> = self.by_id(artifact::GATEWAYS)?;
        let mut answers = Vec::new();
        for (server, varz) in self.reports(artifact::VARIABLES)? {
            let stats = heartbeat(varz, routes.get(&server.id), gateways.get(&server.id));
            answers.push(Stored::report(server, changed_type(ServerRequest::Statsz, &stats)?));
        }
        Ok(answers)
    }

    fn by_id<T: DeserializeOwned>(&self, kind: &str) -> Result<BTreeMap<String, T>, Error> {
        Ok(self.reports(kind)?.into_iter().map(|(server, report)| (server.id, report)).collect())
    }

    /// The reports of a kind that has no pages.
    fn reports<T: DeserializeOwned>(&self, kind: &str) -> Result<Vec<(ServerInfo, T)>, Error> {
        let mut reports = Vec::new();
        for (file, _) in self.find(|tags| tags.is(kind)) {
            let answer: ServerApiResponse<T> = self.read_json(file)?;
            reports.extend(answer.data.into_report().map(|report| (answer.server, report)));
        }
        Ok(reports)
    }
}

impl Source {
    /// Refuses options that need more than the archive has.
    fn check(&self, options: &Value) -> Result<(), Error> {
        let is_known = |name: &str, value: &Value| match name {
            "offset" | "limit" => !self.rows.is_empty(),
            // The order in which servers list them.
            "sort" => value == "cid",
            name => self.details.contains(&name) || self.filters.iter().any(|(option, _)| *option == name),
        };
        let mut given = options.as_object().into_iter().flatten().filter(|(_, value)| !is_default(value));
        match given.find(|(name, value)| !is_known(name, value)) {
            Some((name, _)) => Err(Error::setting("archive", format!("it has no responses for the option {name:?}"))),
            None => Ok(()),
        }
    }

    /// Keeps the rows that filters and page select.
    fn narrow(&self, report: &mut OrderedJson, options: &Value) -> Result<(), Error> {
        let Some(rows) = list(report, self.rows) else { return Ok(()) };
        if self.artifact == artifact::JETSTREAM && ACCOUNT_OPTIONS.iter().all(|name| is_default(&options[*name])) {
            rows.clear();
            return Ok(());
        }
        for (option, field) in self.filters {
            let wanted = &options[*option];
            if is_default(wanted) || rows.is_empty() {
                continue;
            }
            if rows.iter().all(|row| row.get(field).is_none()) {
                return Err(Error::setting(
                    "archive",
                    format!("it does not contain {field:?}, which the option {option:?} needs"),
                ));
            }
            rows.retain(|row| row.get(field).is_some_and(|value| is_equal(value, wanted)));
        }
        if self.artifact == artifact::CONNECTIONS {
            let is_wanted = |name: &str| {
                let option = SUBSCRIPTION_LISTS.iter().find(|(member, _)| *member == name);
                option.is_none_or(|(_, option)| !is_default(&options[*option]))
            };
            for row in rows.iter_mut() {
                if let OrderedJson::Object(fields) = row {
                    fields.retain(|(name, _)| is_wanted(name));
                }
            }
        }
        let total = rows.len();
        let number = |name: &str| options[name].as_u64().and_then(|number| usize::try_from(number).ok()).unwrap_or(0);
        rows.drain(..number("offset").min(total));
        if let limit @ 1.. = number("limit") {
            rows.truncate(limit);
        }
        let shown = rows.len();
        if let OrderedJson::Object(fields) = report {
            for (name, value) in fields {
                match name.as_str() {
                    "total" => *value = OrderedJson::Number(total.into()),
                    "num_connections" => *value = OrderedJson::Number(shown.into()),
                    _ => {}
                }
            }
        }
        Ok(())
    }
}

/// Whether an option says the same as if it were not there.
fn is_default(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(value) => !value,
        Value::Number(number) => number.as_f64() == Some(0.0),
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.is_empty(),
    }
}

fn is_equal(value: &OrderedJson, wanted: &Value) -> bool {
    match wanted {
        Value::String(text) => value.as_str() == Some(text),
        Value::Number(number) => value.as_f64() == number.as_f64(),
        Value::Null | Value::Bool(_) | Value::Array(_) | Value::Object(_) => false,
    }
}

fn object(name: &str, value: OrderedJson) -> OrderedJson {
    OrderedJson::Object(vec![(name.to_owned(), value)])
}

/// The list in a member of an object.
fn list<'a>(object: &'a mut OrderedJson, name: &str) -> Option<&'a mut Vec<OrderedJson>> {
    let OrderedJson::Object(fields) = object else { return None };
    let (_, value) = fields.iter_mut().find(|(key, _)| key == name)?;
    if let OrderedJson::Array(items) = value { Some(items) } else { None }
}

/// Adds a further page: its rows, or all members where each page is about something else.
fn join(first: &mut OrderedJson, mut page: OrderedJson, rows: &str) {
    if let Some(more) = list(&mut page, rows) {
        if let Some(rows) = list(first, rows) {
            rows.append(more);
        }
    } else if let (OrderedJson::Object(fields), OrderedJson::Object(more), true) = (first, page, rows.is_empty()) {
        for (name, value) in more {
            if fields.iter().all(|(known, _)| *known != name) {
                fields.push((name, value));
            }
        }
    }
}

fn is_meant(server: &ServerInfo, selection: &ServerSelection) -> bool {
    match selection {
        ServerSelection::All => true,
        ServerSelection::One(name) => server.name == *name || server.id == *name,
        ServerSelection::Matching(filter) => filter.matches(FilteredServer {
            name: &server.name,
            cluster: &server.cluster,
            host: &server.host,
            tags: &server.tags,
            domain: &server.domain,
        }),
    }
}

fn convert<T: DeserializeOwned>(request: ServerRequest, answer: Stored) -> Result<ServerAnswer<T>, Error> {
    let Stored { server, data, error } = answer;
    let nothing =
        || ServerApiError { description: "the archive has no report".to_owned(), ..ServerApiError::default() };
    let report = match (error, data.into_report()) {
        (Some(error), _) => Err(error),
        (None, Some(report)) => Ok(changed_type(request, &report)?),
        (None, None) => Err(nothing()),
    };
    Ok(ServerAnswer { server, rtt: Duration::ZERO, report })
}

/// The same JSON as another type.
fn changed_type<T: DeserializeOwned>(request: ServerRequest, value: &impl Serialize) -> Result<T, Error> {
    let changed = serde_json::to_vec(value).and_then(|bytes| serde_json::from_slice(&bytes));
    changed.map_err(|source| Error::Answer { subject: request.token().to_owned(), source })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn ordered(value: &Value) -> OrderedJson {
        serde_json::from_value(value.clone()).expect("any JSON")
    }

    fn narrowed(request: ServerRequest, report: &Value, options: &Value) -> Result<Value, Error> {
        let source = Source::of(request).expect("archives have it");
        source.check(options)?;
        let mut report = ordered(report);
        source.narrow(&mut report, options)?;
        Ok(serde_json::to_value(report).expect("JSON"))
    }

    #[test]
    fn rows_are_selected_as_servers_do() {
        let connections = json!({"num_connections": 3, "total": 3, "connections": [
            {"cid": 1, "account": "A"}, {"cid": 2, "account": "B"}, {"cid": 3, "account": "A"}]});
        let of = |options| narrowed(ServerRequest::Connz, &connections, &options);
        assert_eq!(of(json!({"limit": 0, "offset": 0})).expect("all"), connections);
        let page = of(json!({"acc": "A", "offset": 1, "limit": 5, "auth": true})).expect("a page");
        assert_eq!(page, json!({"num_connections": 1, "total": 2, "connections": [{"cid": 3, "account": "A"}]}));
        assert!(of(json!({"state": 1})).is_err(), "archives have no closed connections");
        assert!(of(json!({"user": "x"})).is_err(), "nothing says who the users are");
        let jetstream = json!({"streams": 1, "account_details": [{"name": "SHOP", "id": "A"}]});
        let of = |options| narrowed(ServerRequest::Jsz, &jetstream, &options).expect("known options");
        assert_eq!(of(json!({}))["account_details"], json!([]));
        assert_eq!(of(json!({"streams": true})), jetstream);
        assert_eq!(of(json!({"streams": true, "account": "A"})), jetstream);
    }

    #[test]
    fn pages_are_joined() {
        let mut first = ordered(&json!({"total": 3, "connections": [1, 2]}));
        join(&mut first, ordered(&json!({"total": 3, "connections": [3]})), "connections");
        assert_eq!(first, ordered(&json!({"total": 3, "connections": [1, 2, 3]})));
        let mut first = ordered(&json!({"A": 1}));
        join(&mut first, ordered(&json!({"A": 2, "B": 3})), "");
        assert_eq!(first, ordered(&json!({"A": 1, "B": 3})));
    }
}
