//! The requests for which the meta leader reads the metadata and asks the other servers: account info, names and lists.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use jetstream_api::request::{StreamListRequest, StreamNamesRequest};
use jetstream_api::response::{AccountInfoGiven, INFOS_MAX, NAMES_MAX, Page, StreamList, StreamNames};
use jetstream_api::{ApiError, ErrorCode, StreamInfo};
use jetstream_meta::{ClusterMetadata, Phase, StreamRecord};
use jetstream_node::ClusterView;
use raft_group::ServerId;

use super::info::cluster_info;
use super::survey::{Findings, Question, SURVEY_TIMEOUT};
use crate::api::answer::{Answer, Outcome};
use crate::api::call::Call;
use crate::api::stream_list::stores_part_of;
use crate::cluster::Cluster;

/// How long `INFO` waits for the counts of a server that has just fallen silent, or is busy.
const COUNTS_TIMEOUT: Duration = Duration::from_secs(2);

/// `INFO`.
pub(in crate::api) fn account_info(call: &mut Call<'_>, cluster: &Cluster) -> Result<(), ApiError> {
    let account = Arc::clone(call.admit()?);
    let question = Question { account: account.name().to_owned(), wants_counts: true, ..Question::default() };
    let metadata = cluster.metadata();
    // Many clients ask this when they connect, and only the counts would lack a silent server.
    let servers = metadata.servers().map(|server| server.id).filter(|server| cluster.node().is_heard(*server));
    let questions = servers.map(|server| (server, question.clone())).collect();
    let deferred = call.defer();
    call.api.survey(cluster, call.batch, questions, COUNTS_TIMEOUT, move |findings, batch| {
        let mut info = account.info(findings.consumers.values().sum());
        info.api.total = findings.requests;
        info.api.errors = findings.errors;
        for (tier, usage) in &mut info.tiers {
            usage.consumers = findings.consumers.get(tier).copied().unwrap_or(0);
        }
        deferred.send(batch, Answer::of(Ok(AccountInfoGiven { info: Some(info) }.into())));
    });
    Ok(())
}

fn matching<'a>(metadata: &'a ClusterMetadata, account: &'a str, filter: &str) -> Vec<&'a Arc<StreamRecord>> {
    let records = metadata.streams_of(account).filter(|record| !matches!(record.phase, Phase::Restoring));
    records.filter(|record| stores_part_of(&record.config, filter)).collect()
}

/// `STREAM.NAMES`.
pub(in crate::api) fn names(call: &mut Call<'_>, cluster: &Cluster) -> Outcome<StreamNames> {
    let account = call.admit()?;
    let request: StreamNamesRequest = call.decode_optional()?;
    let metadata = cluster.metadata();
    let found = matching(&metadata, account.name(), &request.subject);
    let (range, Page { total, offset, limit }) = Page::cut(found.len(), request.offset, NAMES_MAX);
    let streams = found.get(range).unwrap_or_default().iter().map(|record| record.name().to_owned()).collect();
    Ok(StreamNames { total, offset, limit, streams }.into())
}

/// `STREAM.LIST`. Streams whose leaders do not answer are `missing`. Those whose servers are all gone are also listed, without
/// their state.
pub(in crate::api) fn list(call: &mut Call<'_>, cluster: &Cluster) -> Result<(), ApiError> {
    let account = call.admit()?.name();
    let request: StreamListRequest = call.decode_optional()?;
    let metadata = cluster.metadata();
    let found = matching(&metadata, account, &request.subject);
    let (range, Page { total, offset, limit }) = Page::cut(found.len(), request.offset, INFOS_MAX);
    let mut list = StreamList { total, offset, limit, ..StreamList::default() };
    let mut questions = BTreeMap::<ServerId, Question>::new();
    let mut expected = BTreeSet::new();
    for record in found.get(range).unwrap_or_default() {
        let is_new = matches!(record.phase, Phase::Bootstrapping { .. });
        match cluster.leader_of(record) {
            Some(leader) => questions.entry(leader).or_default().streams.push(record.id.0),
            None if is_new || cluster.is_offline(record) => list.streams.push(StreamInfo {
                cluster: Some(cluster_info(cluster, record, None)),
                ts: Some(call.batch.now.wall),
                ..StreamInfo::of(&record.config, record.created)
            }),
            None if call.envelope.state.awaits_election() => return Err(ErrorCode::ClusterNotAvail.error()),
            None => {}
        }
        if !is_new {
            expected.insert(record.name().to_owned());
        }
    }
    let deferred = call.defer();
    call.api.survey(cluster, call.batch, questions, SURVEY_TIMEOUT, move |Findings { infos, offline, .. }, batch| {
        for info in infos {
            expected.remove(&info.config.name);
            list.streams.push(info);
        }
        list.streams.sort_by(|one, other| one.config.name.cmp(&other.config.name));
        list.missing = expected.into_iter().collect();
        list.offline = offline;
        deferred.send(batch, Answer::of(Ok(list.into())));
    });
    Ok(())
}
