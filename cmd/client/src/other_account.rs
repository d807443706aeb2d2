//! The streams and consumers of other accounts, for a user of the system account.
//!
//! nats-rs takes requests [for an account](ForAccount). With other servers, lists and information come from their reports,
//! and nothing can be changed.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb, StreamVerb};
use jetstream_api::for_account::ForAccount;
use jetstream_api::request::StreamListRequest;
use jetstream_api::response::{ConsumerList, ConsumerNames, StreamList, StreamNames, decode_response};
use jetstream_api::{ErrorCode, json};
use monitor_api::server_subject::ServerRequest;
use monitor_api::{Jsz, JszOptions, ServerInfo};

use crate::diagnosis::{RollCall, report};
use crate::error::Error;
use crate::jetstream::{JetStream, Listed};
use crate::quantity::{counted, listed};
use crate::survey::{LedStream, Survey, led_streams, typed};

impl JetStream {
    /// Returns the JetStream of the account with this ID, which is its key in operator mode.
    pub fn for_account(&self, id: &str) -> Self {
        let mut other = self.clone();
        other.account = Some(id.to_owned());
        other.api_level = Default::default();
        other
    }

    /// Returns the ID of the account that the system account acts for.
    pub fn other_account(&self) -> Option<&str> {
        self.account.as_deref()
    }

    /// Returns the JetStream of the account with this ID or readable name; `None` if no server has JetStream for it.
    ///
    /// # Errors
    /// As of [`RollCall::take`]; several accounts have the name.
    pub async fn find_account(&self, name: &str) -> Result<Option<Self>, Error> {
        let connected = ServerInfo { id: self.connection().server_info().server_id, ..ServerInfo::default() };
        let options = JszOptions { account: name.to_owned(), ..JszOptions::default() };
        let near = report::<Jsz>(self.connection(), &connected, ServerRequest::Jsz, &options).await;
        if near.is_ok_and(|jsz| jsz.account_details.iter().any(|account| account.id == name)) {
            return Ok(Some(self.for_account(name)));
        }
        let reports = self.reports(&JszOptions { streams: false, ..Survey::stream_options() }).await?;
        let accounts = || reports.iter().flat_map(|(_, jsz)| &jsz.account_details);
        let mut assigned = reports.iter().flat_map(|(_, jsz)| jsz.assignments.iter().flatten());
        if accounts().any(|it| it.id == name) || assigned.any(|it| it.account == name) {
            return Ok(Some(self.for_account(name)));
        }
        let ids: BTreeSet<&str> = accounts().filter(|it| it.name == name).map(|it| it.id.as_str()).collect();
        if ids.len() > 1 {
            return Err(Error::setting("account", format!("several have this name; use one of {}", listed(ids))));
        }
        Ok(ids.first().map(|id| self.for_account(id)))
    }

    /// Fails if it is that of another account, and the server takes no requests for that.
    ///
    /// # Errors
    /// [`Error::OtherAccount`].
    pub fn check_steerable(&self) -> Result<(), Error> {
        self.account.as_ref().map_or(Ok(()), |account| self.path_for(account, "").map(drop))
    }

    /// Returns the streams in the reports of the servers: those of the other account, or else of all accounts. With a
    /// `subject`, only those that store a part of it. Streams that no leader reports are also listed as missing.
    /// If the reports cannot name those, the connection reports an omission.
    ///
    /// # Errors
    /// As of [`RollCall::take`]; a report cannot be read.
    pub async fn reported_streams(&self, subject: &str, has_consumers: bool) -> Result<Listed<LedStream>, Error> {
        let reports = self.stream_reports(has_consumers).await?;
        if let Some(servers) = unreported_members(&reports) {
            self.connection()
                .report_omission(&format!("streams and consumers may be missing: {servers} did not respond"));
        }
        Ok(self.streams_in(&reports, subject))
    }

    async fn stream_reports(&self, has_consumers: bool) -> Result<Vec<(ServerInfo, Jsz)>, Error> {
        let account = self.account.clone().unwrap_or_default();
        let options = JszOptions { consumer: has_consumers, account, ..Survey::stream_options() };
        self.reports(&options).await
    }

    fn streams_in(&self, reports: &[(ServerInfo, Jsz)], subject: &str) -> Listed<LedStream> {
        let is_wanted = |account: &str| self.other_account().is_none_or(|wanted| wanted == account);
        let mut groups = BTreeMap::new();
        let mut unled = BTreeSet::new();
        for (server, jsz) in reports {
            unled.extend(jsz.assignments.iter().flatten().map(|it| (it.account.clone(), it.name.clone())));
            for account in &jsz.account_details {
                for stream in &account.streams {
                    unled.insert((account.id.clone(), stream.name.clone()));
                    groups.insert([&server.name, &account.id, &stream.name].map(String::as_str), &stream.cluster);
                }
            }
        }
        let mut listed = Listed::default();
        for mut stream in led_streams(reports).into_iter().flatten().filter(|it| is_wanted(&it.account)) {
            let config = &stream.info.config;
            if stream.is_led {
                unled.remove(&(stream.account.clone(), config.name.clone()));
            }
            if subject.is_empty() || config.subjects.iter().any(|it| subject::overlap::filters_overlap(subject, it)) {
                let group = groups.get(&[&stream.leader, &stream.account, &config.name].map(String::as_str));
                stream.info.cluster = group.and_then(|it| typed(it.as_ref()?).ok());
                stream.info.ts = Some(stream.now);
                listed.items.push(stream);
            }
        }
        unled.retain(|(account, _)| is_wanted(account));
        listed.missing = unled.into_iter().map(|(account, stream)| format!("{account} > {stream}")).collect();
        listed
    }

    /// Returns the domains that [`JetStream::reported_streams`] leaves out. An empty name stands for servers without one.
    pub async fn other_domains(&self) -> Result<BTreeSet<String>, Error> {
        let roll_call = RollCall::take(self.connection(), RollCall::PATIENCE).await?;
        let chosen = self.chosen_domain(&roll_call);
        let others = roll_call.servers().filter(|it| it.jetstream && chosen.is_some_and(|chosen| it.domain != *chosen));
        Ok(others.map(|it| it.domain.clone()).collect())
    }

    /// Returns the domain that requests go to; `None` if none was given and the connected server has no JetStream.
    fn chosen_domain<'a>(&'a self, roll_call: &'a RollCall) -> Option<&'a String> {
        let own = self.connection().server_info().server_id;
        let connected = roll_call.servers().find(|it| it.id == own && it.jetstream).map(|it| &it.domain);
        Some(&self.domain).filter(|domain| !domain.is_empty()).or(connected)
    }

    /// Returns the reports of the servers in the domain that requests go to.
    async fn reports(&self, options: &JszOptions) -> Result<Vec<(ServerInfo, Jsz)>, Error> {
        let connection = self.connection();
        let roll_call = RollCall::take(connection, RollCall::PATIENCE).await?;
        let domain = self.chosen_domain(&roll_call);
        let servers: Vec<&ServerInfo> =
            roll_call.servers().filter(|it| it.jetstream && domain.is_none_or(|domain| it.domain == *domain)).collect();
        let mut reports = Vec::new();
        let mut failure = None;
        for server in servers {
            match report::<Jsz>(connection, server, ServerRequest::Jsz, options).await {
                Ok(jsz) => reports.push((server.clone(), jsz)),
                Err(reason) => failure = Some(Error::Unreported { server: server.name.clone(), reason }),
            }
        }
        // A server whose disk hangs sends no report. The assignments of the others then name the streams that are missing.
        match failure.filter(|_| reports.iter().all(|(_, jsz)| jsz.assignments.is_none())) {
            Some(failure) => Err(failure),
            None if reports.is_empty() => Err(self.unavailable()),
            None => Ok(reports),
        }
    }

    fn path_for(&self, account: &str, path: &str) -> Result<String, Error> {
        let refused = |reason| Error::OtherAccount { account: account.to_owned(), reason };
        if !self.is_nats_rs() {
            return Err(refused("nats-server takes no such request from the system account"));
        }
        ForAccount::path(account, path).ok_or_else(|| refused("its name cannot be part of a subject"))
    }

    /// Returns the body of the response to a request for another account. The box keeps the futures of all other requests small.
    pub(crate) fn request_for<'a>(
        &'a self,
        account: &'a str,
        path: &'a str,
        body: Vec<u8>,
    ) -> BoxFuture<'a, Result<Bytes, Error>> {
        Box::pin(async move {
            let refusal = match self.path_for(account, path) {
                Ok(path) => {
                    let response = self.request(&path, body.clone()).await?;
                    match decode_response::<StreamNames>(&response) {
                        // In operator mode, the meta leader need not have loaded an account without streams.
                        Ok(Err(error)) if error.is(ErrorCode::NoAccount) => Error::Api { error },
                        _ => return Ok(response),
                    }
                }
                Err(refusal) => refusal,
            };
            self.response_from_reports(path, &body).await?.map(Bytes::from).ok_or(refusal)
        })
    }

    /// Returns what a server would respond, in one page; `None` if its reports do not have that.
    async fn response_from_reports(&self, path: &str, body: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        Ok(Some(match ApiRequest::parse_path(path) {
            Some(request @ (ApiRequest::StreamList | ApiRequest::StreamNames)) => {
                let StreamListRequest { subject, .. } = serde_json::from_slice(body).unwrap_or_default();
                let Listed { items, missing, .. } = self.reported_streams(&subject, false).await?;
                let infos = items.into_iter().map(|stream| stream.info);
                if request == ApiRequest::StreamList {
                    json::encode(&StreamList { streams: infos.collect(), missing, ..StreamList::default() })
                } else {
                    json::encode(&StreamNames {
                        streams: infos.map(|it| it.config.name).collect(),
                        ..Default::default()
                    })
                }
            }
            Some(ApiRequest::Stream(StreamVerb::Info, name)) => json::encode(&self.led_stream(name, false).await?.info),
            Some(ApiRequest::ConsumerNames(stream)) => {
                let consumers = self.led_stream(stream, true).await?.consumers.into_iter().map(|it| it.info.name);
                json::encode(&ConsumerNames { consumers: consumers.collect(), ..ConsumerNames::default() })
            }
            Some(ApiRequest::ConsumerList(stream)) => {
                let mut list = ConsumerList::default();
                for consumer in self.led_stream(stream, true).await?.consumers {
                    if consumer.is_led {
                        list.consumers.push(consumer.info)
                    } else {
                        list.missing.push(consumer.info.name)
                    }
                }
                json::encode(&list)
            }
            Some(ApiRequest::Consumer(ConsumerVerb::Info, stream, name)) => {
                match self.led_stream(stream, true).await?.consumer(name) {
                    Some(consumer) if consumer.is_led => json::encode(&consumer.info),
                    Some(_) => return Err(Error::Api { error: ErrorCode::ClusterNotAvail.error() }),
                    None => return Err(Error::Api { error: ErrorCode::ConsumerNotFound.error() }),
                }
            }
            Some(_) | None => return Ok(None),
        }))
    }

    async fn led_stream(&self, name: &str, has_consumers: bool) -> Result<LedStream, Error> {
        let reports = self.stream_reports(has_consumers).await?;
        match self.streams_in(&reports, "").items.into_iter().find(|it| it.info.config.name == name) {
            Some(stream) if stream.is_led => Ok(stream),
            Some(_) => Err(Error::Api { error: ErrorCode::ClusterNotAvail.error() }),
            None => Err(Error::Api { error: ErrorCode::StreamNotFound.error() }),
        }
    }
}

/// Returns the names or the number of the meta group's members that have sent no report, unless a report names all streams.
///
/// A nats-server reports only its own streams, and only the meta leader names the members.
fn unreported_members(reports: &[(ServerInfo, Jsz)]) -> Option<String> {
    if reports.iter().any(|(_, jsz)| jsz.assignments.is_some()) {
        return None;
    }
    let groups: Vec<_> = reports.iter().filter_map(|(_, jsz)| jsz.meta_cluster.as_ref()).collect();
    let mut names: BTreeSet<&str> = groups.iter().flat_map(|it| &it.replicas).map(|it| it.name.as_str()).collect();
    if names.is_empty() {
        let size = groups.iter().map(|it| it.cluster_size).max()?;
        let count = size.saturating_sub(groups.len() as u64);
        return (count > 0).then(|| counted(count, "server"));
    }
    for (server, _) in reports {
        names.remove(server.name.as_str());
    }
    (!names.is_empty()).then(|| listed(names))
}

#[cfg(test)]
mod tests {
    use monitor_api::{MetaClusterInfo, PeerInfo};

    use super::*;

    fn member(name: &str, replicas: &[&str]) -> (ServerInfo, Jsz) {
        let replicas = replicas.iter().map(|it| PeerInfo { name: (*it).to_owned(), ..PeerInfo::default() }).collect();
        let meta_cluster = Some(MetaClusterInfo { replicas, cluster_size: 3, ..MetaClusterInfo::default() });
        (ServerInfo { name: name.to_owned(), ..ServerInfo::default() }, Jsz { meta_cluster, ..Jsz::default() })
    }

    #[test]
    fn members_without_a_report_are_an_omission_unless_assignments_name_their_streams() {
        let mut reports = [member("a", &["b", "c"]), member("b", &[]), member("c", &[])];
        assert_eq!(unreported_members(&reports), None);
        assert_eq!(unreported_members(&reports[..2]).as_deref(), Some("c"));
        assert_eq!(unreported_members(&reports[1..]).as_deref(), Some("1 server"));
        reports[1].1.assignments = Some(Vec::new());
        assert_eq!(unreported_members(&reports[..2]), None);
        assert_eq!(unreported_members(&[(ServerInfo::default(), Jsz::default())]), None);
    }
}
