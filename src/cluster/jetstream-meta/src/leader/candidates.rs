//! [`Candidates`]: the leafnodes that want to join with streams on their disks.
//!
//! A server of the hub joins first and offers its streams afterwards, and those that the cluster refuses become orphans. On a
//! leafnode, that would stop a stream that has served until now, and hand its publishers to the hub's stream of the same subjects.
//! So a leafnode names its streams first, and is admitted only if the cluster can adopt all of them.
//!
//! The servers of a leafnode cluster are admitted one by one. If none is, they run a JetStream of their own. But once one has
//! joined, a server that is refused keeps all its streams offline, until the stream that collides is deleted on the hub.

use std::collections::BTreeMap;

use clock::Moment;
use raft_group::{LinkKind, ServerId};
use subject::Sublist;

use super::OFFERS_WAIT_MAX;
use super::draft::Draft;
use crate::message::Hello;
use crate::metadata::ClusterMetadata;
use crate::planner::{Context, Planner};
use crate::request::Offer;

#[derive(Default)]
pub(super) struct Candidates(BTreeMap<ServerId, (Moment, Verdict)>);

/// Whether its streams keep a server from joining.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Verdict {
    /// They are not checked yet.
    #[default]
    Open,
    Cleared,
    /// The text names a stream and the remedy.
    Collides(String),
}

impl Candidates {
    /// Checks the streams of a leafnode, which repeats them until it is a member.
    pub(super) fn check(&mut self, draft: &mut Draft, context: Context<'_>, from: ServerId, streams: &[Offer]) {
        self.0.retain(|server, _| context.peers.hello(*server).is_some());
        let Some(hello) = context.peers.hello(from) else { return };
        let now = context.turn.now.mono;
        if !is_candidate(&draft.metadata, context, from, hello) {
            return;
        }
        // Leafnodes with equal configurations often start together. Each is checked against the streams of those before it. The
        // servers of one cluster do not wait for each other, because a stream of nats-servers needs most of its replicas.
        let is_ahead = |(server, other): (ServerId, &Hello)| {
            other.brings_streams
                && other.info.cluster != hello.info.cluster
                && (draft.metadata.is_leafnode(server)
                    || self.0.get(&server).is_some_and(|it| it.1 == Verdict::Cleared))
        };
        let must_wait = context.peers.iter().any(is_ahead);
        let (since, verdict) = self.0.entry(from).or_insert((now, Verdict::Open));
        if must_wait && now < *since + OFFERS_WAIT_MAX {
            return;
        }
        let collision = streams.iter().find_map(|offer| {
            let metadata = &draft.metadata;
            let account = &offer.account;
            let name = &offer.config.name;
            // Another replica of the stream may have joined before. A store of any other cluster is a copy with messages of its own.
            let cluster = &hello.info.cluster;
            let is_known = match metadata.find(account, name) {
                Some(record) => record.created == offer.created && *record.cluster == **cluster,
                None => {
                    metadata.find_dropped(account, name, offer.created).is_some()
                        && metadata.servers().any(|server| server.info.cluster == *cluster)
                }
            };
            let check = |planner: &mut Planner<'_>, subjects: &Sublist<u64>| planner.check_offer(from, offer, subjects);
            let error = draft.try_out(context, Some(account), check).0.err().filter(|_| !is_known)?;
            Some(format!(
                "the leafnode {} keeps its streams and does not join, because '{account} > {name}' collides with a \
                 stream of its hub ({}); give it another domain, or back up its streams, start it with an empty store \
                 directory and restore them under other names and subjects",
                hello.info.name, error.description
            ))
        });
        *verdict = collision.map_or(Verdict::Cleared, Verdict::Collides);
    }

    /// Returns the verdict on a connected server. All but candidates are cleared.
    pub(super) fn verdict(&self, metadata: &ClusterMetadata, context: Context<'_>, server: ServerId) -> Verdict {
        if context.peers.hello(server).is_some_and(|hello| is_candidate(metadata, context, server, hello)) {
            self.0.get(&server).map(|(_, verdict)| verdict.clone()).unwrap_or_default()
        } else {
            Verdict::Cleared
        }
    }
}

fn is_candidate(metadata: &ClusterMetadata, context: Context<'_>, server: ServerId, hello: &Hello) -> bool {
    hello.brings_streams && context.peers.kind(server) == Some(LinkKind::Leafnode) && metadata.server(server).is_none()
}
