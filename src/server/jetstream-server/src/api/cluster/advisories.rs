//! The advisories about leaders, quorums and servers. The server that an event concerns publishes it, so it appears once.
//! A lost quorum may appear twice: from the former leader, and from the cluster's `QuorumWatch`.

use std::sync::Arc;
use std::time::Duration;

use jetstream::Stream;
use jetstream_api::advisory::{Advisory, Domain, Event, OfConsumer, OfServer, OfStream};
use jetstream_node::QuorumWatch;
use monitor_api::Change;
use raft_group::GroupStatus;
use server_core::{About, Batch, Message, Shares, publish_internal};

use super::info::describe;
use crate::api::audit::ID_LENGTH;
use crate::api::call::Api;
use crate::api::changes::count;
use crate::api::context::ApiContext;
use crate::api::queue::Held;
use crate::cluster::Cluster;
use crate::consumer_replicas::is_replicated;
use crate::stream_owner::StreamOwner;

/// Announces that this server has begun to lead a stream and its consumers. Never waits.
pub(super) fn announce_leader(context: &ApiContext, owner: &Arc<StreamOwner>) {
    let stream = Arc::clone(owner);
    context.requests.hold(Held::Task, &owner.account().state().name, Duration::ZERO, 0, move |api, batch| {
        let Some(consumers) = stream.read_stream(batch, replicated_consumers) else { return };
        tracing::info!("JetStream cluster new stream leader for '{} > {}'", stream.account().name(), stream.name());
        if stream.config().num_replicas > 1 {
            let leader = format!("{} leads", api.server_name());
            count(api, stream.account().name(), Change::LeaderChanged, stream.name(), &leader);
        }
        api.announce_election(&stream, None, batch);
        for consumer in &consumers {
            api.announce_election(&stream, Some(consumer), batch);
        }
    });
}

/// After a long pause of this process, the other servers may count as offline until it has connected again.
const LOST_QUORUM_DELAY: Duration = Duration::from_secs(3);

/// Announces that this server cannot reach a quorum of a stream's replicas, if that is still so after a delay. Never waits.
pub(super) fn announce_lost_quorum(context: &ApiContext, owner: &Arc<StreamOwner>) {
    let stream = Arc::clone(owner);
    // A stream must regain its quorum before it loses it again, so only a few tasks wait for each.
    context.requests.complete_after(LOST_QUORUM_DELAY, move |api, batch| {
        let context = api.context();
        if !context.cluster().is_some_and(|cluster| lacks_quorum(cluster, &stream)) {
            return;
        }
        let config = stream.config();
        let domain = api.domain();
        let replicas = api.members(&stream, batch);
        let account = stream.account().name();
        tracing::warn!("JetStream cluster stream '{account} > {}' has NO quorum, stalled", config.name);
        count(api, account, Change::QuorumLost, &config.name, "");
        api.advise_both(&stream, batch, |account| {
            let of = OfStream { account, stream: config.name.clone() };
            Event::StreamQuorumLost { of, replicas: replicas.clone(), domain: domain.clone() }
        });
        let consumers = stream.with_applied(batch, |applied| {
            let consumers = applied.consumers().filter_map(|(_, consumer)| consumer.config().ok());
            let replicated = consumers.filter(|consumer| is_replicated(consumer, &config));
            replicated.map(|consumer| consumer.name).collect::<Vec<_>>()
        });
        for consumer in consumers.unwrap_or_default() {
            api.advise_both(&stream, batch, |account| {
                let of = OfConsumer { account, stream: config.name.clone(), consumer: consumer.clone() };
                Event::ConsumerQuorumLost { of, replicas: replicas.clone(), domain: domain.clone() }
            });
        }
    });
}

/// Announces that this server has begun to lead the meta group. Never waits.
pub(super) fn announce_meta_leader(context: &ApiContext) {
    context.requests.hold(Held::Task, &Shares::unknown_account(), Duration::ZERO, 0, |api, batch| {
        let context = api.context();
        let (Some(cluster), Some(system)) = (context.cluster(), api.system_account()) else { return };
        let replicas = all_members(cluster, cluster.meta_status().and_then(|status| status.group).as_ref());
        let (OfServer { server: leader, .. }, cluster) = this_server(&context);
        let server = ("", About::default());
        context.published.symptoms.record_change(Change::MetaLeaderChanged, server, batch.now.mono, &leader, "");
        api.advise(batch, &system, Event::DomainLeaderElected { leader, replicas, cluster, domain: api.domain() });
    });
}

/// Announces a rescue of the meta group without an operator. All servers are present, so the quorum stays. Never waits.
pub(super) fn announce_meta_rescue(context: &ApiContext, quorum: u64) {
    context.requests.hold(Held::Task, &Shares::unknown_account(), Duration::ZERO, 0, move |api, batch| {
        let Some(system) = api.system_account() else { return };
        let (of, cluster) = this_server(&api.context());
        let domain = api.domain();
        api.advise(batch, &system, Event::MetaRescue { of, prev_quorum: quorum, new_quorum: quorum, cluster, domain });
    });
}

/// Announces that the cluster has removed this server. It publishes at once, since JetStream stops next.
pub(super) fn announce_removal(context: &ApiContext, batch: &mut Batch) {
    let view = context.published.view();
    let (of, cluster) = this_server(context);
    let Some(system) = &view.system_account else { return };
    let domain = Domain { name: context.settings().domain.clone().unwrap_or_default() };
    let advisory =
        Advisory::new(batch.rng.alphanumeric(ID_LENGTH), batch.now.wall, Event::ServerRemoved { of, cluster, domain });
    let subject = advisory.subject();
    let body = [advisory.encode().as_slice(), b"\r\n"].concat();
    let Some(message) = Message::checked(subject.as_bytes(), b"", None, &body) else { return };
    publish_internal(batch, &context.published.counters, &view, system, &message);
}

/// This server and the name of its cluster.
pub(super) fn this_server(context: &ApiContext) -> (OfServer, String) {
    let info = &context.published.view().info;
    (OfServer { server: info.server_name.clone(), server_id: info.server_id.clone() }, info.cluster.clone())
}

fn lacks_quorum(cluster: &Cluster, owner: &StreamOwner) -> bool {
    let metadata = cluster.metadata();
    metadata.find(owner.account().name(), owner.name()).is_some_and(|record| !QuorumWatch::has_quorum(record, cluster))
}

fn replicated_consumers(stream: &Stream) -> Vec<String> {
    let replicated = stream.consumers().filter(|consumer| is_replicated(consumer.config(), stream.config()));
    replicated.map(|consumer| consumer.name().to_owned()).collect()
}

/// Advisories also list the server that publishes them.
fn all_members(cluster: &Cluster, group: Option<&GroupStatus>) -> Vec<jetstream_api::PeerInfo> {
    let servers = group.into_iter().flat_map(|group| &group.members).map(|status| status.member.server);
    describe(cluster, &cluster.metadata(), servers.collect(), group)
}

impl Api {
    /// Announces this server as the leader of a stream, or of one of its consumers.
    pub(in crate::api) fn announce_election(&self, owner: &StreamOwner, consumer: Option<&String>, batch: &mut Batch) {
        let replicas = self.members(owner, batch);
        let leader = self.server_name();
        let domain = self.domain();
        self.advise_both(owner, batch, |account| {
            let stream = owner.name().to_owned();
            let leader = leader.clone();
            let replicas = replicas.clone();
            let domain = domain.clone();
            match consumer.cloned() {
                None => Event::StreamLeaderElected { of: OfStream { account, stream }, leader, replicas, domain },
                Some(consumer) => {
                    let of = OfConsumer { account, stream, consumer };
                    Event::ConsumerLeaderElected { of, leader, replicas, domain }
                }
            }
        });
    }

    fn members(&self, owner: &StreamOwner, batch: &mut Batch) -> Vec<jetstream_api::PeerInfo> {
        let group = owner.replica_status(batch).and_then(|status| status.raft);
        self.context().cluster().map(|cluster| all_members(cluster, group.as_ref())).unwrap_or_default()
    }

    /// Publishes an event in the account of a stream, and with that account's name in the system account.
    fn advise_both(&self, owner: &StreamOwner, batch: &mut Batch, event: impl Fn(String) -> Event) {
        self.advise(batch, owner.account().state(), event(String::new()));
        if let Some(system) = self.system_account() {
            self.advise(batch, &system, event(owner.account().name().to_owned()));
        }
    }
}
