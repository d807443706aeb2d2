//! [`Surveys`]: the meta leader asks the other servers about an account, each of them once.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use account::AccountName;
use jetstream_api::leftovers::Leftover;
use jetstream_api::response::INFOS_MAX;
use jetstream_api::{StorageType, StreamInfo, json};
use jetstream_meta::ServerUsage;
use jetstream_meta::take_over::InventoryMessage;
use jetstream_node::Holder;
use parking_lot::Mutex;
use raft_group::{LinkKind, ServerId, StreamId};
use serde::{Deserialize, Serialize};
use server_core::{Batch, Shares};

use super::info::cluster_info;
use super::leafnodes::Carried;
use super::pulls::process_of;
use crate::api::call::Api;
use crate::api::context::ApiContext;
use crate::api::queue::Held;
use crate::api::tasks::TaskKey;
use crate::cluster::Cluster;
use crate::leftovers::erasures::Erasure;

/// How long a survey waits for a server that stays live. After an outage of 2.5 s, TCP may deliver the question after 4.5 s. The
/// official clients wait for 5 s.
pub(in crate::api) const SURVEY_TIMEOUT: Duration = Duration::from_millis(4700);

/// What one server is asked about an account.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(in crate::api) struct Question {
    pub(in crate::api) account: String,
    /// The IDs of the streams to describe.
    pub(in crate::api) streams: Vec<u64>,
    /// Whether to count consumers and requests.
    pub(in crate::api) wants_counts: bool,
    /// The name of the deleted streams to describe; empty for all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(in crate::api) deleted: Option<String>,
    /// Whether to report what the streams of all accounts use. A server of 0.7.0 ignores it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(in crate::api) wants_usage: bool,
}

/// What servers have answered. Each stream is covered by its leader.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(in crate::api) struct Findings {
    pub(super) infos: Vec<StreamInfo>,
    /// Streams that cannot be opened, with the reasons.
    pub(super) offline: BTreeMap<String, String>,
    /// Consumers by the tier that they count for.
    pub(super) consumers: BTreeMap<String, u64>,
    pub(super) requests: u64,
    pub(super) errors: u64,
    /// Deleted streams by server.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(in crate::api) deleted: BTreeMap<String, Vec<Leftover>>,
    /// The bytes in memory and in files, in the answer of one server.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    own_usage: Vec<u64>,
    /// The same for all that have answered.
    #[serde(skip)]
    pub(super) usage: BTreeMap<ServerId, ServerUsage>,
}

impl Findings {
    fn add(&mut self, from: ServerId, other: Self) {
        if let [memory_bytes, file_bytes] = other.own_usage[..] {
            self.usage.insert(from, ServerUsage { memory_bytes, file_bytes });
        }
        self.infos.extend(other.infos);
        self.offline.extend(other.offline);
        for (tier, count) in other.consumers {
            *self.consumers.entry(tier).or_default() += count;
        }
        self.requests += other.requests;
        self.errors += other.errors;
        self.deleted.extend(other.deleted);
    }
}

/// What the API layers of two servers send each other; one of the options is set.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct ApiMessage {
    survey: u64,
    question: Option<Question>,
    findings: Option<Findings>,
    /// An account for which the sender holds a request.
    needed_account: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    undeleted: Option<Undeleted>,
    #[serde(skip_serializing_if = "Option::is_none")]
    erased: Option<Erasure>,
    /// Only between a hub and its leafnodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    carried: Option<Carried>,
}

/// A deleted stream that runs again.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(in crate::api) struct Undeleted {
    pub(in crate::api) account: String,
    pub(in crate::api) stream: String,
    /// When the deleted stream was created, in nanoseconds.
    pub(in crate::api) created: i64,
}

type Finish = Box<dyn FnOnce(Findings, &mut Batch) + Send>;

struct Survey {
    /// With the process that was asked; `None` for a server that was offline.
    awaited: BTreeMap<ServerId, Option<Holder>>,
    findings: Findings,
    finish: Finish,
    timeout: Option<TaskKey>,
}

/// The surveys that wait for servers. Each has a task for its timeout, so the queue's limit applies to them.
#[derive(Default)]
pub(in crate::api) struct Surveys(Mutex<BTreeMap<u64, Survey>>);

impl Surveys {
    /// Drops the open surveys at the stop. They refer to the API that holds them, which would keep the Raft log open.
    pub(in crate::api) fn clear(&self) {
        let open = std::mem::take(&mut *self.0.lock());
        drop(open);
    }
}

impl std::fmt::Debug for Surveys {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Surveys").finish_non_exhaustive()
    }
}

impl Api {
    /// Asks servers, this one included, and calls `finish` on an API thread when all have answered or are gone, or `wait`
    /// has passed.
    pub(in crate::api) fn survey(
        &self,
        cluster: &Cluster,
        batch: &mut Batch,
        questions: BTreeMap<ServerId, Question>,
        wait: Duration,
        finish: impl FnOnce(Findings, &mut Batch) + Send + 'static,
    ) {
        let number = batch.rng.next_u64();
        let account =
            questions.values().next().map_or_else(Shares::unknown_account, |it| AccountName::new(&it.account));
        let timeout =
            self.requests().hold(Held::Task, &account, wait, 0, move |api, batch| api.end_survey(number, batch));
        let awaited = questions.keys().map(|server| (*server, process_of(cluster, *server))).collect();
        let survey = Survey { awaited, findings: Findings::default(), finish: Box::new(finish), timeout };
        self.surveys().0.lock().insert(number, survey);
        if questions.is_empty() || timeout.is_none() {
            return self.end_survey(number, batch);
        }
        for (server, question) in questions {
            if server == cluster.node().id() {
                let findings = self.examine(cluster, server, &question, batch);
                self.take_findings(number, server, findings, batch);
                continue;
            }
            let message = ApiMessage { survey: number, question: Some(question), ..ApiMessage::default() };
            if !cluster.node().is_live(server) || !send(cluster, server, &message, batch) {
                self.take_findings(number, server, Findings::default(), batch);
            }
        }
    }

    fn take_findings(&self, number: u64, from: ServerId, findings: Findings, batch: &mut Batch) {
        let is_complete = self.surveys().0.lock().get_mut(&number).is_some_and(|survey| {
            if survey.awaited.remove(&from).is_some() {
                survey.findings.add(from, findings);
            }
            survey.awaited.is_empty()
        });
        if is_complete {
            self.end_survey(number, batch);
        }
    }

    fn end_survey(&self, number: u64, batch: &mut Batch) {
        let Some(Survey { findings, finish, timeout, .. }) = self.surveys().0.lock().remove(&number) else { return };
        if let Some(timeout) = timeout {
            self.requests().cancel(timeout);
        }
        finish(findings, batch);
    }

    /// Returns this server's answer for the server `to`.
    fn examine(&self, cluster: &Cluster, to: ServerId, question: &Question, batch: &mut Batch) -> Findings {
        let metadata = cluster.metadata();
        let now = batch.now;
        let mut findings = Findings::default();
        let context = self.context();
        let link = cluster.node().link_kind(to);
        let lacks_login = |account: &str| link != LinkKind::Direct && !cluster.has_hub_login(&context, account, link);
        for record in question.streams.iter().filter_map(|stream| metadata.stream(StreamId(*stream))) {
            if lacks_login(&record.account) {
                findings.offline.insert(record.name().to_owned(), jetstream_node::WITHOUT_HUB_LOGIN.to_owned());
                continue;
            }
            let Some(owner) = cluster.owner(record.id) else {
                findings.offline.extend(cluster.local_fault(record.id).map(|why| (record.name().to_owned(), why)));
                continue;
            };
            if let Some(info) = owner.read_stream(batch, |stream| stream.info(false, now)) {
                let members = cluster_info(cluster, record, owner.replica_status(batch).as_ref());
                findings.infos.push(StreamInfo { cluster: Some(members), domain: String::new(), ..info });
            }
        }
        if question.wants_usage {
            findings.own_usage = [StorageType::Memory, StorageType::File].map(|it| context.usage.bytes(it)).into();
        }
        if lacks_login(&question.account) || (link != LinkKind::Direct && !self.is_shared_account(&question.account)) {
            return findings;
        }
        if let Some(account) = self.account(&question.account).filter(|_| question.wants_counts) {
            let has_tiers = !account.policy().tiers.is_empty();
            for owner in account.streams().iter().filter(|owner| owner.availability().leads()) {
                let counts = owner.read_stream(batch, |stream| {
                    if has_tiers {
                        account.consumers_by_tier(stream.config(), stream.consumers().map(jetstream::Consumer::config))
                    } else {
                        BTreeMap::from([(stream.config().num_replicas, stream.consumer_counts())])
                    }
                });
                for (tier, count) in counts.unwrap_or_default() {
                    *findings.consumers.entry(format!("R{tier}")).or_default() += count.all;
                }
            }
            let counters = account.api_counters();
            findings.requests = counters.total.load(Ordering::Relaxed);
            findings.errors = counters.errors.load(Ordering::Relaxed);
        }
        if let Some(name) = &question.deleted {
            findings.deleted.insert(self.server_name(), self.deleted_streams(&question.account, name));
        }
        findings
    }

    /// Describes the deleted streams of an account on this server; with a name, the latest of those, with their configurations.
    pub(in crate::api) fn deleted_streams(&self, account: &str, name: &str) -> Vec<Leftover> {
        let server = self.server_name();
        let keep_for = self.settings().keep_deleted;
        let mut all = self.context().deleted.all();
        all.retain(|it| it.kept.account == account && (name.is_empty() || it.kept.name == name) && !it.is_superseded());
        let latest = all.iter().rev().take(if name.is_empty() { usize::MAX } else { INFOS_MAX });
        let described = latest.map(|stream| stream.describe(keep_for));
        described
            .map(|it| Leftover { server: server.clone(), config: it.config.filter(|_| !name.is_empty()), ..it })
            .collect()
    }

    fn take_control(&self, from: ServerId, control: &[u8], batch: &mut Batch) {
        let context = self.context();
        if let (Some(cluster), Some(control)) = (context.cluster(), InventoryMessage::decode(control)) {
            return cluster.handle_inventory_message(&context, from, control, batch);
        }
        let (Some(cluster), Ok(control)) = (context.cluster(), json::decode_fields::<ApiMessage>(control, "Note"))
        else {
            return;
        };
        let ApiMessage { survey, question, findings, needed_account, undeleted, erased, carried } = control;
        if let Some(carried) = carried {
            self.take_carried(from, carried, Duration::ZERO, batch);
        }
        if let Some(Undeleted { account, stream, created }) = undeleted {
            context.deleted.supersede(&account, &stream, clock::Timestamp::from_nanos(created));
        }
        if let Some(erasure) = erased {
            context.erasures.push(erasure);
        }
        if let Some(question) = question {
            let findings = Some(self.examine(cluster, from, &question, batch));
            send(cluster, from, &ApiMessage { survey, findings, ..ApiMessage::default() }, batch);
        }
        if let Some(findings) = findings {
            self.take_findings(survey, from, findings, batch);
        }
        if let Some(account) = needed_account.filter(|account| !self.has_account(account)) {
            cluster.load_account(&account);
        }
    }
}

/// Lets the open surveys stop waiting for servers that have gone offline or restarted.
pub(super) fn schedule_review(context: &ApiContext) {
    if !context.has_survey_review.swap(true, Ordering::SeqCst) {
        context.requests.complete(|api, batch| review(api, batch));
    }
}

fn review(api: &Api, batch: &mut Batch) {
    api.context().has_survey_review.store(false, Ordering::SeqCst);
    let Some(cluster) = api.cluster() else { return };
    // The lock of the surveys is a leaf, and `process_of` takes that of the node.
    let mut awaited = Vec::new();
    for (number, survey) in api.surveys().0.lock().iter() {
        awaited.extend(survey.awaited.iter().map(|(server, asked)| (*number, *server, *asked)));
    }
    for (number, server, asked) in awaited {
        if process_of(cluster, server) != asked {
            api.take_findings(number, server, Findings::default(), batch);
        }
    }
}

/// Passes a control message from another server to the API threads. It is dropped if its account has too many tasks, and its survey
/// times out.
pub(super) fn handle_control(context: &ApiContext, from: ServerId, control: bytes::Bytes) {
    let (account, bytes) = (account_in(&control).map_or_else(Shares::unknown_account, AccountName::new), control.len());
    let take = move |api: &Arc<Api>, batch: &mut Batch| api.take_control(from, &control, batch);
    context.requests.hold(Held::Task, &account, Duration::ZERO, bytes, take);
}

/// Finds the account for which an [`ApiMessage`] counts, without decoding megabytes on the thread of a link.
///
/// The account precedes all lists and all text of users. Findings begin with a list, and count for no account.
fn account_in(control: &[u8]) -> Option<&str> {
    let start = control[..control.len().min(512)].utf8_chunks().next()?.valid().split('[').next()?;
    start.split_once(r#""account":""#)?.1.split('"').next()
}

/// Asks a server to load an account, so that it can receive the account's requests.
pub(super) fn ask_to_load(cluster: &Cluster, server: ServerId, account: &str, batch: &mut Batch) {
    send(cluster, server, &ApiMessage { needed_account: Some(account.to_owned()), ..ApiMessage::default() }, batch);
}

/// Sends a request or a response across a leafnode connection. Returns false if there is no link to the server.
pub(super) fn send_carried(cluster: &Cluster, to: ServerId, carried: Carried, batch: &mut Batch) -> bool {
    send(cluster, to, &ApiMessage { carried: Some(carried), ..ApiMessage::default() }, batch)
}

/// Lets the other servers remove their files of a deleted stream. Those that miss it keep them until they expire.
pub(in crate::api) fn announce_undeleted(cluster: &Cluster, undeleted: Undeleted, batch: &mut Batch) {
    send_to_others(cluster, &ApiMessage { undeleted: Some(undeleted), ..ApiMessage::default() }, batch);
}

/// Lets the other servers erase a message in their leftovers, as far as they are connected.
pub(in crate::api) fn announce_erasure(cluster: &Cluster, erasure: Erasure, batch: &mut Batch) {
    send_to_others(cluster, &ApiMessage { erased: Some(erasure), ..ApiMessage::default() }, batch);
}

fn send_to_others(cluster: &Cluster, control: &ApiMessage, batch: &mut Batch) {
    for server in cluster.metadata().servers().filter(|server| server.id != cluster.node().id()) {
        send(cluster, server.id, control, batch);
    }
}

fn send(cluster: &Cluster, to: ServerId, control: &ApiMessage, batch: &mut Batch) -> bool {
    cluster.node().send_control(to, &json::encode(control), batch)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bytes_of_a_survey_stay() {
        let text = r#"{"survey":1,"question":{"account":"A","streams":[2],"wants_counts":true},"findings":{"infos":[],"offline":{"S":"why"},"consumers":{"R3":3},"requests":4,"errors":5},"needed_account":"B"}"#;
        let control: ApiMessage = json::decode_fields(text.as_bytes(), "Note").expect("it is known");
        assert_eq!(json::encode(&control), text.as_bytes());
        assert_eq!(account_in(text.as_bytes()), Some("A"));
        assert_eq!(account_in(&json::encode(&ApiMessage { question: None, ..control })), None);
    }

    #[test]
    fn the_bytes_of_carried_requests_and_of_messages_about_deleted_streams_stay() {
        let text = concat!(
            r#"{"survey":1,"question":{"account":"A","streams":[],"wants_counts":false,"deleted":"S"},"#,
            r#""findings":{"infos":[],"offline":{},"consumers":{},"requests":0,"errors":0,"deleted":{"n":[{"#,
            r#""server":"n","account":"A","stream":"S","kind":"deleted","dir":"d","created":"2026-01-01T00:00:00Z","#,
            r#""disk_bytes":2,"consumers":3,"state":{"messages":4,"bytes":5,"last_seq":6},"#,
            r#""deleted":"2026-01-02T00:00:00Z","expires":"2026-01-03T00:00:00Z","applied":7}]}},"#,
            r#""needed_account":null,"undeleted":{"account":"A","stream":"S","created":8},"#,
            r#""erased":{"account":"A","stream":"S","message":{"seq":9,"time":10,"bytes":11}},"#,
            r#""carried":{"is_response":true,"account":"A","subject":"s","reply":"r","headers":"aA==","#,
            r#""payload":"cA==","others":[true,false]}}"#,
        );
        let control: ApiMessage = json::decode_fields(text.as_bytes(), "Note").expect("it is known");
        assert_eq!(String::from_utf8_lossy(&json::encode(&control)), text);
    }
}
