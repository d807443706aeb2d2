//! The blocks `cluster`, `gateway` and `leaf` of `/varz`. Those of ports that are off still show what is configured.

use std::time::Duration;

use account::AccountName;
use monitor_api::{
    ClusterVarz, DenyRules, GatewayVarz, LeafnodeVarz, PeerLinkVarz, PeerPortVarz, RemoteGatewayVarz, RemoteLeafVarz,
};
use options::{RemoteLeafOptions, ServerUrl, TLS_TIMEOUT, TlsOptions, WriteTimeoutPolicy};
use server_core::ServerView;
use server_links::PortKind;

use super::Reports;
use super::varz::write_timeout;

impl Reports {
    pub(super) fn cluster_varz(&self, view: &ServerView) -> ClusterVarz {
        let cluster = &self.configured.load().options.cluster;
        let PeerPortVarz { host, port, auth_timeout_seconds, tls_timeout_seconds, tls_required, tls_verify } =
            self.port_varz(PortKind::Route, cluster.auth.timeout);
        let pool_size = match cluster.pool {
            _ if port == 0 => 0,
            options::RoutePool::Off => -1,
            options::RoutePool::Size(size) => i64::try_from(size).unwrap_or(i64::MAX),
        };
        ClusterVarz {
            name: view
                .cluster()
                .filter(|_| port != 0 || view.gateways.is_some())
                .or(cluster.name.as_deref())
                .unwrap_or_default()
                .to_owned(),
            urls: cluster.routes.iter().map(ServerUrl::authority).collect(),
            link: self.link_varz(PortKind::Route, cluster.liveness.write_deadline, cluster.liveness.write_timeout),
            host,
            port,
            auth_timeout_seconds,
            tls_timeout_seconds,
            tls_required,
            tls_verify,
            pool_size,
        }
    }

    pub(super) fn gateway_varz(&self) -> GatewayVarz {
        let gateway = &self.configured.load().options.gateway;
        let known = self.shared.peering.gateway_urls();
        let remotes = gateway.gateways.iter().map(|remote| RemoteGatewayVarz {
            name: remote.name.clone(),
            tls_timeout_seconds: remote.tls.as_ref().map_or(0.0, |tls| tls_timeout(Some(tls))),
            urls: known
                .iter()
                .find(|(name, _)| *name == remote.name)
                .map_or_else(|| remote.urls.iter().map(ServerUrl::authority).collect(), |(_, urls)| urls.clone()),
        });
        GatewayVarz {
            name: gateway.name.clone().unwrap_or_default(),
            port: self.port_varz(PortKind::Gateway, gateway.auth.timeout),
            advertise: gateway.advertise.clone().unwrap_or_default(),
            connect_retries: i64::try_from(gateway.connect_retries).unwrap_or(i64::MAX),
            gateways: remotes.collect(),
            reject_unknown: gateway.rejects_unknown,
            link: self.link_varz(PortKind::Gateway, gateway.write_deadline, gateway.write_timeout),
        }
    }

    pub(super) fn leafnode_varz(&self) -> LeafnodeVarz {
        let leafnodes = &self.configured.load().options.leafnodes;
        LeafnodeVarz {
            port: self.port_varz(PortKind::Leafnode, leafnodes.auth.timeout),
            remotes: leafnodes.remotes.iter().map(remote_varz).collect(),
            tls_ocsp_peer_verify: checks_ocsp(leafnodes.tls.as_ref()),
            link: self.link_varz(PortKind::Leafnode, leafnodes.write_deadline, leafnodes.write_timeout),
        }
    }

    fn port_varz(&self, kind: PortKind, auth_timeout: Option<Duration>) -> PeerPortVarz {
        let options = &self.configured.load().options;
        let settings = self.shared.peering.settings();
        let listen = kind.listen(options);
        let info = settings.info(kind);
        if listen.port.is_none() {
            return PeerPortVarz {
                auth_timeout_seconds: auth_timeout.unwrap_or_default().as_secs_f64(),
                ..PeerPortVarz::default()
            };
        }
        PeerPortVarz {
            host: listen.host.clone(),
            port: settings.bound_port(kind).into(),
            auth_timeout_seconds: settings.auth_timeout(kind).as_secs_f64(),
            tls_timeout_seconds: tls_timeout(kind.tls(options)),
            tls_required: info.tls_required,
            tls_verify: info.tls_verify,
        }
    }

    fn link_varz(&self, kind: PortKind, deadline: Option<Duration>, policy: WriteTimeoutPolicy) -> PeerLinkVarz {
        let tls_cert_not_after = self.configured.load().peer_certificate_expiry[kind as usize];
        PeerLinkVarz {
            write_deadline: deadline.unwrap_or_default(),
            write_timeout: write_timeout(policy).to_owned(),
            tls_cert_not_after,
        }
    }
}

fn remote_varz(remote: &RemoteLeafOptions) -> RemoteLeafVarz {
    let exports = remote.denials.exports.clone();
    let imports = remote.denials.imports.clone();
    RemoteLeafVarz {
        local_account: remote.account.as_ref().map_or(AccountName::GLOBAL, AccountName::as_str).to_owned(),
        tls_timeout_seconds: remote.tls.as_ref().map_or(0.0, |tls| tls_timeout(Some(tls))),
        urls: remote.urls.iter().map(ServerUrl::authority).collect(),
        deny: (!exports.is_empty() || !imports.is_empty()).then_some(DenyRules { exports, imports }),
        tls_ocsp_peer_verify: checks_ocsp(remote.tls.as_ref()),
    }
}

fn tls_timeout(block: Option<&TlsOptions>) -> f64 {
    block.map_or(TLS_TIMEOUT, TlsOptions::timeout_or_default).as_secs_f64()
}

pub(super) fn checks_ocsp(block: Option<&TlsOptions>) -> bool {
    block.and_then(|tls| tls.verification.ocsp.as_ref()).is_some_and(|ocsp| ocsp.verify)
}
