//! Streams and consumers with the figures of their leaders. Followers know neither backlogs nor waiting clients.

use std::collections::BTreeMap;

use clock::Timestamp;
use jetstream_api::{ConsumerInfo, StreamInfo};
use monitor_api::{AccountDetail, Jsz, OrderedJson, Replication, ServerInfo, StreamDetail};
use serde::de::DeserializeOwned;

use super::{account_name, number, place};

/// A stream as its leader reports it, or else as the replica with the highest sequence does.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LedStream {
    /// What tells it from streams of the same name elsewhere: its domain in a cluster, or else its server.
    pub place: String,
    /// The ID of its account.
    pub account: String,
    /// The readable name of its account.
    pub account_name: String,
    /// The leader, as far as the reporting server knows one.
    pub leader: String,
    /// Whether the leader has reported it.
    pub is_led: bool,
    /// Whether it belongs to a JetStream cluster.
    pub is_clustered: bool,
    /// The time of the report, by the clock of its server.
    pub now: Timestamp,
    pub info: StreamInfo,
    /// The latency of its commits and the lag of its replicas, if its leader reports them.
    pub replication: Option<Replication>,
    /// Its consumers by name, if they were requested.
    pub consumers: Vec<LedConsumer>,
}

/// A consumer as its leader reports it, or else as a follower does.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LedConsumer {
    /// Whether the leader has reported it. If not, its backlog and its clients are unknown.
    pub is_led: bool,
    pub info: ConsumerInfo,
}

/// One server's report of a stream.
struct View<'a> {
    server: &'a str,
    jsz: &'a Jsz,
    account: &'a AccountDetail,
    detail: &'a StreamDetail,
}

/// Returns each stream in the reports of these servers once, or why its report cannot be read.
pub fn led_streams<'a>(
    servers: impl IntoIterator<Item = &'a (ServerInfo, Jsz)>,
) -> Vec<Result<LedStream, serde_json::Error>> {
    let mut streams: BTreeMap<[&str; 3], Vec<View<'_>>> = BTreeMap::new();
    for (server, jsz) in servers {
        let place = place(server, jsz);
        for account in &jsz.account_details {
            for detail in &account.streams {
                let view = View { server: &server.name, jsz, account, detail };
                streams.entry([place, &account.id, &detail.name]).or_default().push(view);
            }
        }
    }
    streams.into_iter().filter_map(|([place, ..], views)| joined(place, &views).transpose()).collect()
}

fn joined(place: &str, views: &[View<'_>]) -> Result<Option<LedStream>, serde_json::Error> {
    let rank = |view: &&View<'_>| (view.leads(view.detail.cluster.as_ref()), number(&view.detail.state, "last_seq"));
    let Some(best) = views.iter().max_by_key(rank) else { return Ok(None) };
    // On nats-server, a consumer has a leader of its own.
    let mut consumers: BTreeMap<&str, (bool, &OrderedJson)> = BTreeMap::new();
    for view in std::iter::once(best).chain(views) {
        for consumer in &view.detail.consumer_detail {
            let name = consumer.get("name").and_then(OrderedJson::as_str).unwrap_or_default();
            let is_led = view.leads(consumer.get("cluster"));
            let known = consumers.entry(name).or_insert((is_led, consumer));
            if is_led && !known.0 {
                *known = (is_led, consumer);
            }
        }
    }
    let detail = best.detail;
    let mut info = StreamInfo {
        config: detail.config.as_ref().map(typed).transpose()?.unwrap_or_default(),
        created: Some(detail.created),
        state: typed(&detail.state)?,
        mirror: detail.mirror.as_ref().map(typed).transpose()?,
        sources: detail.sources.iter().map(typed).collect::<Result<_, _>>()?,
        ..StreamInfo::default()
    };
    info.config.name.clone_from(&detail.name);
    let consumer = |(is_led, info): (bool, &OrderedJson)| typed(info).map(|info| LedConsumer { is_led, info });
    Ok(Some(LedStream {
        place: place.to_owned(),
        account: best.account.id.clone(),
        account_name: account_name(best.account).clone(),
        leader: leader(detail.cluster.as_ref()).to_owned(),
        is_led: best.leads(detail.cluster.as_ref()),
        is_clustered: best.jsz.meta_cluster.is_some(),
        now: best.jsz.now,
        replication: detail.replication.clone(),
        info,
        consumers: consumers.into_values().map(consumer).collect::<Result<_, _>>()?,
    }))
}

impl View<'_> {
    fn leads(&self, cluster: Option<&OrderedJson>) -> bool {
        self.jsz.meta_cluster.is_none() || leader(cluster) == self.server
    }
}

fn leader(cluster: Option<&OrderedJson>) -> &str {
    cluster.and_then(|cluster| cluster.get("leader")?.as_str()).unwrap_or_default()
}

pub(crate) fn typed<T: DeserializeOwned>(json: &OrderedJson) -> Result<T, serde_json::Error> {
    serde_json::from_slice(&serde_json::to_vec(json)?)
}

impl LedStream {
    /// Returns its name with that of its account, as servers print it.
    pub fn title(&self) -> String {
        let name = &self.info.config.name;
        if self.account_name.is_empty() { name.clone() } else { format!("{} > {name}", self.account_name) }
    }

    /// Returns the consumer with this name.
    pub fn consumer(&self, name: &str) -> Option<&LedConsumer> {
        let index = self.consumers.binary_search_by(|consumer| consumer.info.name.as_str().cmp(name)).ok()?;
        self.consumers.get(index)
    }
}
