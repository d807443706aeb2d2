//! [`Peers`]: what the connected servers, and this one, have said about themselves.

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_group::{BootstrapServer, LinkKind, ServerId};

use crate::message::Hello;
use crate::settings::MetaContext;

/// The last hello of each server's current incarnation.
#[derive(Debug, Default)]
pub(crate) struct Peers(BTreeMap<ServerId, Peer>);

#[derive(Debug)]
struct Peer {
    hello: Arc<Hello>,
    kind: LinkKind,
    /// The revision of the metadata that its server follows.
    applied: u64,
}

impl Peers {
    /// Returns whether the hello is new or has changed.
    pub(crate) fn insert(&mut self, server: ServerId, kind: LinkKind, hello: Arc<Hello>) -> bool {
        let old = self.0.remove(&server);
        let is_news = old.as_ref().is_none_or(|old| old.hello != hello || old.kind != kind);
        let applied = old.filter(|old| old.hello.cluster == hello.cluster).map_or(0, |old| old.applied);
        self.0.insert(server, Peer { hello, kind, applied });
        is_news
    }

    pub(crate) fn retain(&mut self, keeps: impl Fn(ServerId) -> bool) {
        self.0.retain(|server, _| keeps(*server));
    }

    pub(crate) fn hello(&self, server: ServerId) -> Option<&Arc<Hello>> {
        self.0.get(&server).map(|peer| &peer.hello)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (ServerId, &Hello)> {
        self.0.iter().map(|(server, peer)| (*server, &*peer.hello))
    }

    /// Returns this server and those of its cluster or supercluster. Only they bootstrap or rescue a cluster together.
    pub(crate) fn direct(&self) -> impl Iterator<Item = (ServerId, &Hello)> {
        self.iter().filter(|(server, _)| self.kind(*server) == Some(LinkKind::Direct))
    }

    pub(crate) fn kind(&self, server: ServerId) -> Option<LinkKind> {
        self.0.get(&server).map(|peer| peer.kind)
    }

    /// Returns the current incarnation of a live server.
    pub(crate) fn bootstrap_server(&self, server: ServerId, context: MetaContext<'_>) -> Option<BootstrapServer> {
        self.hello(server)
            .filter(|_| context.is_live(server))
            .map(|hello| BootstrapServer { server, incarnation: hello.incarnation })
    }

    pub(crate) fn set_applied(&mut self, server: ServerId, revision: u64) {
        if let Some(peer) = self.0.get_mut(&server) {
            peer.applied = revision;
        }
    }

    /// Returns the lowest revision that another server follows. No response waits for a silent one.
    pub(crate) fn applied_everywhere(&self, context: MetaContext<'_>) -> u64 {
        let counts = |(server, peer): &(&ServerId, &Peer)| {
            **server != context.own() && peer.hello.is_current && context.servers.is_heard(**server, context.now.mono)
        };
        self.0.iter().filter(counts).map(|(_, peer)| peer.applied).min().unwrap_or(u64::MAX)
    }
}
