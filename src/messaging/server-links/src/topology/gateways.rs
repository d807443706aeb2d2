//! The other clusters: configured ones, and those that gossip names.

use std::sync::Arc;

use clock::Moment;
use options::ServerUrl;
use protocol::PeerInfo;
use server_core::ConnectionId;

use super::Topology;
use super::target::{Dial, Goal, Purpose, Target, TargetId};
use crate::gateway::COMMAND_GOSSIP;

impl Topology {
    pub(super) fn configure_gateways(&mut self) {
        let options = Arc::clone(&self.settings.options);
        // A reload can only change the logins in the URLs.
        for target in self.targets.values_mut() {
            if let Goal::Gateway(name) = &target.goal
                && let Some(remote) = options.gateway.gateways.iter().find(|remote| remote.name == *name)
            {
                target.configured.clone_from(&remote.urls);
            }
        }
        for remote in &options.gateway.gateways {
            if self.is_other_cluster(&remote.name) && self.gateway_target(&remote.name).is_none() {
                let target = Target::new(Goal::Gateway(remote.name.clone()), remote.urls.clone(), self.rng.next_u64());
                self.add_target(target);
            }
        }
    }

    pub(super) fn gateway_dial(&self, id: TargetId, target: &Target, name: &str) -> Option<Dial> {
        let gateway = &self.settings.options.gateway;

        Some(
            target
                .dial(id, Purpose::Gateway(name.to_owned()), gateway.tls_for(name).as_ref(), &target.configured)?
                .or_login(&gateway.auth),
        )
    }

    /// Whether this server may have gateway connections with a cluster.
    pub(crate) fn admits_gateway(&self, name: &str) -> bool {
        let gateway = &self.settings.options.gateway;
        self.is_other_cluster(name)
            && (!gateway.rejects_unknown || gateway.gateways.iter().any(|remote| remote.name == name))
    }

    /// Learns of a cluster, or of further URLs of it.
    pub(crate) fn handle_gateway_gossip(&mut self, info: &PeerInfo) {
        if !self.admits_gateway(&info.gateway) || info.gateway_urls.is_empty() {
            return;
        }
        if self.gateway_target(&info.gateway).is_none() {
            let target = Target::new(Goal::Gateway(info.gateway.clone()), Vec::new(), self.rng.next_u64());
            self.add_target(target);
        }
        if let Some(target) = self.gateway_target(&info.gateway) {
            let urls: Vec<_> =
                info.gateway_urls.iter().cloned().chain(target.urls().map(ServerUrl::authority)).collect();
            target.discover(&urls);
        }
    }

    /// Takes the URLs that a cluster reports on the outbound connection, and passes them to this cluster.
    pub(crate) fn handle_outbound_gateway(&mut self, info: &PeerInfo) {
        if let Some(target) = self.gateway_target(&info.gateway).filter(|_| !info.gateway_urls.is_empty()) {
            target.discover(&info.gateway_urls);
        }
        self.send_to_servers(&self.gateway_gossip("GW", info.gateway.clone(), info.gateway_urls.clone()));
    }

    /// Connects back to a cluster that has connected here, and sends it the other clusters.
    pub(crate) fn add_inbound_gateway(&mut self, connection: ConnectionId, info: &PeerInfo) {
        self.handle_gateway_gossip(info);
        self.inbound_gateways.insert(connection);
        let open = self.inbound_gateways.clone();
        if let Some(target) = self.gateway_target(&info.gateway) {
            target.inbound.retain(|known| open.contains(known));
            target.inbound.insert(connection);
            target.due = Moment::default();
        }
        let others: Vec<_> = self.known_gateways().filter(|(name, _)| *name != info.gateway).collect();
        for (name, urls) in others {
            self.send([connection], &self.gateway_gossip("", name, urls));
        }
    }

    pub(super) fn send_gateways_to_route(&mut self, route: ConnectionId) {
        for (name, urls) in self.known_gateways().collect::<Vec<_>>() {
            self.send([route], &self.gateway_gossip("GW", name, urls));
        }
    }

    pub(crate) fn known_gateways(&self) -> impl Iterator<Item = (String, Vec<String>)> {
        self.targets.values().filter_map(|target| {
            let Goal::Gateway(name) = &target.goal else { return None };
            Some((name.clone(), target.urls().map(ServerUrl::authority).collect()))
        })
    }

    fn gateway_gossip(&self, id_prefix: &str, gateway: String, gateway_urls: Vec<String>) -> PeerInfo {
        let server_id = [id_prefix, self.settings.server_id()].concat();
        PeerInfo { server_id, gateway, gateway_urls, gateway_cmd: COMMAND_GOSSIP, ..PeerInfo::default() }
    }

    fn is_other_cluster(&self, name: &str) -> bool {
        self.settings.options.gateway.name.as_ref().is_some_and(|own| own != name && !name.is_empty())
    }

    fn gateway_target(&mut self, name: &str) -> Option<&mut Target> {
        self.targets.values_mut().find(|target| matches!(&target.goal, Goal::Gateway(known) if known == name))
    }
}
