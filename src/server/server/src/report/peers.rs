//! The connections to other servers: `/routez`, `/gatewayz`, `/leafz`, and their part in other reports.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};

use monitor_api::{
    AccountGateway, ConnectionKindCounts, DataStats, GatewayStat, Gatewayz, GatewayzOptions, LeafActivity,
    LeafIdentity, LeafInfo, Leafz, LeafzOptions, ProxyInfo, RemoteGateway, RouteActivity, RouteIdentity, RouteInfo,
    RouteStat, Routez, RoutezOptions, SubjectPermission, SubscriptionInfo, VarzConnections, rtt_text, uptime_text,
};
use protocol::PeerPermission;
use server_links::{PeerRecord, PortKind};

use super::Reports;
use crate::records::connection_record;

/// What nats-server reports as the number of unwanted subjects after which an account changes to interest-only mode.
const INTEREST_ONLY_THRESHOLD: u64 = 1000;

impl Reports {
    pub(crate) fn routez(&self, options: RoutezOptions) -> Routez {
        let now = self.now();
        let settings = self.shared.peering.settings();
        let mut interest = self.remote_interest(PortKind::Route, options.subscriptions || options.subscriptions_detail);
        let describe = |route: PeerRecord| {
            let record = connection_record(&route.peer.connection, None);
            let (subscriptions_list, subscriptions_list_detail) =
                lists(interest.remove(&record.cid).unwrap_or_default(), options.subscriptions_detail);
            let identity = RouteIdentity {
                rid: record.cid,
                remote_id: route.info.server_id.clone(),
                remote_name: route.info.server_name.clone(),
                did_solicit: route.is_solicited,
                is_configured: route.is_configured,
                ip: record.ip,
                port: record.port,
                start: record.start,
                last_activity: record.last_activity,
                rtt: rtt_text(record.rtt),
                uptime: uptime_text(now.since(record.start)),
                idle: uptime_text(now.since(record.last_activity)),
                import: route.info.import.as_ref().map(permission),
                export: route.info.export.as_ref().map(permission),
                password_entry: record.owner.password_entry,
            };
            let counters = record.counters;
            let activity = RouteActivity {
                pending_bytes: counters.pending_bytes,
                in_msgs: counters.in_messages,
                out_msgs: counters.out_messages,
                in_bytes: counters.in_bytes,
                out_bytes: counters.out_bytes,
                subscriptions: counters.subscriptions,
                subscriptions_list,
                subscriptions_list_detail,
                account: route.peer.connection.account().map(|account| account.name.to_string()).unwrap_or_default(),
                compression: route.compressor.level_name().to_owned(),
            };
            RouteInfo { identity, activity }
        };
        let routes: Vec<_> = self.peers(PortKind::Route).map(describe).collect();
        let own = settings.info(PortKind::Route);
        Routez {
            import: own.import.as_ref().map(permission),
            export: own.export.as_ref().map(permission),
            num_routes: routes.len() as u64,
            routes,
            ..Routez::disabled(self.server_id(), self.identity.name.clone(), now)
        }
    }

    pub(crate) fn gatewayz(&self, options: &GatewayzOptions) -> Gatewayz {
        let mut report = Gatewayz::disabled(self.server_id(), self.now());
        let settings = self.shared.peering.settings();
        let own = settings.info(PortKind::Gateway);
        if own.gateway.is_empty() {
            return report;
        }
        report.name = own.gateway.clone();
        report.host = own.host.clone();
        report.port = own.port;
        let mut interest = self.remote_interest(PortKind::Gateway, options.has_accounts());
        let mut outbound = BTreeMap::new();
        for gateway in self
            .peers(PortKind::Gateway)
            .filter(|gateway| options.name.is_empty() || gateway.info.gateway == options.name)
        {
            let record = connection_record(&gateway.peer.connection, None);
            let accounts = self.gateway_accounts(options, interest.remove(&record.cid).unwrap_or_default());
            let remote = RemoteGateway {
                configured: gateway.is_configured,
                connection: Some(Box::new(record.into_info(report.now))),
                accounts,
            };
            if gateway.is_solicited {
                outbound.insert(gateway.info.gateway.clone(), remote);
            } else {
                report.inbound_gateways.entry(gateway.info.gateway.clone()).or_default().push(remote);
            }
        }
        report.outbound_gateways = (options.name.is_empty() || !outbound.is_empty()).then_some(outbound);
        report
    }

    /// The accounts of one gateway connection; `interest` is in the order of their names.
    fn gateway_accounts(&self, options: &GatewayzOptions, interest: Vec<SubscriptionInfo>) -> Vec<AccountGateway> {
        if !options.has_accounts() {
            return Vec::new();
        }
        let mut names: BTreeSet<_> = self.shared.published.view().accounts.keys().map(ToString::to_string).collect();
        names.extend(interest.chunk_by(|one, other| one.account == other.account).map(|all| all[0].account.clone()));
        let mut interest = interest.into_iter().peekable();
        let accounts = names.into_iter().map(|name| {
            let mut own: Vec<_> = std::iter::from_fn(|| interest.next_if(|next| next.account == name)).collect();
            let num_subs = own.len() as u64;
            let num_queue_subs = own.iter().filter(|one| !one.queue_group.is_empty()).count() as u64;
            own.retain(|_| options.subscriptions || options.subscriptions_detail);
            let (subscriptions_list, subscriptions_list_detail) = lists(own, options.subscriptions_detail);
            AccountGateway {
                name,
                interest_mode: "Interest-Only".to_owned(),
                no_interest_count: 0,
                interest_only_threshold: INTEREST_ONLY_THRESHOLD,
                num_subs,
                num_queue_subs,
                subscriptions_list,
                subscriptions_list_detail,
            }
        });
        accounts.filter(|account| options.account_name.is_empty() || account.name == options.account_name).collect()
    }

    pub(crate) fn leafz(&self, options: &LeafzOptions) -> Leafz {
        let mut interest = self.remote_interest(PortKind::Leafnode, options.subscriptions);
        let describe = |leaf: PeerRecord| {
            let record = connection_record(&leaf.peer.connection, None);
            let traits = &leaf.peer.traits;
            let counters = record.counters;
            let key = record.owner.proxy_key;
            let is_spoke = leaf.peer.kind == server_core::PeerKind::Hub;
            let identity = LeafIdentity {
                id: record.cid,
                name: traits.name.clone(),
                is_spoke,
                is_isolated: traits.is_isolated,
                account: record.owner.account,
                ip: record.ip,
                port: record.port,
                password_entry: record.owner.password_entry,
            };
            let activity = LeafActivity {
                rtt: rtt_text(record.rtt),
                in_msgs: counters.in_messages,
                out_msgs: counters.out_messages,
                in_bytes: counters.in_bytes,
                out_bytes: counters.out_bytes,
                subscriptions: counters.subscriptions,
                subscriptions_list: lists(interest.remove(&record.cid).unwrap_or_default(), false).0,
                compression: leaf.compressor.level_name().to_owned(),
                proxy: (!key.is_empty()).then_some(ProxyInfo { key }),
            };
            LeafInfo { identity, activity }
        };
        let leafs: Vec<_> = self
            .peers(PortKind::Leafnode)
            .map(describe)
            .filter(|leaf| options.account.is_empty() || leaf.identity.account == options.account)
            .collect();
        Leafz { server_id: self.server_id(), now: self.now(), leafnodes: leafs.len() as u64, leafs }
    }

    pub(super) fn peer_counts(&self) -> VarzConnections {
        let ids: Vec<_> = self.peers(PortKind::Route).map(|route| route.info.server_id.clone()).collect();
        let routes = ids.len() as u64;
        let remotes = BTreeSet::from_iter(ids).len() as u64;
        VarzConnections {
            routes,
            remotes,
            leafnodes: self.peers(PortKind::Leafnode).count() as u64,
            ..VarzConnections::default()
        }
    }

    pub(super) fn route_stats(&self) -> Vec<RouteStat> {
        let stat = |RouteInfo { identity, activity }| RouteStat {
            id: identity.rid,
            name: identity.remote_name,
            sent: DataStats::of(activity.out_msgs, activity.out_bytes),
            received: DataStats::of(activity.in_msgs, activity.in_bytes),
            pending_bytes: activity.pending_bytes,
        };
        self.routez(RoutezOptions::default()).routes.into_iter().map(stat).collect()
    }

    pub(super) fn gateway_stats(&self) -> Vec<GatewayStat> {
        let (outbound, inbound): (Vec<_>, Vec<_>) =
            self.peers(PortKind::Gateway).partition(|gateway| gateway.is_solicited);
        let stat = |gateway: &PeerRecord| {
            let connection = &gateway.peer.connection;
            let name = gateway.info.gateway.clone();
            let sent = connection.outbound.totals();
            let mut stat = GatewayStat {
                id: connection.id.0,
                name,
                sent: DataStats::of(sent.messages, sent.bytes),
                ..GatewayStat::default()
            };
            for counters in inbound
                .iter()
                .filter(|other| other.info.gateway == gateway.info.gateway)
                .map(|other| &other.peer.connection.counters)
            {
                stat.inbound_connections += 1;
                stat.received.messages += counters.in_messages.load(Ordering::Relaxed);
                stat.received.bytes += counters.in_bytes.load(Ordering::Relaxed);
            }
            stat
        };
        outbound.iter().map(stat).collect()
    }

    fn peers(&self, kind: PortKind) -> impl Iterator<Item = PeerRecord> + use<> {
        self.shared
            .peering
            .records()
            .into_iter()
            .filter(move |record| record.peer.connection.kind == kind.connection_kind())
    }

    /// The interest of one kind of peer by connection, in the order of the accounts; nothing unless it `is_wanted`.
    fn remote_interest(&self, kind: PortKind, is_wanted: bool) -> BTreeMap<u64, Vec<SubscriptionInfo>> {
        let mut found: BTreeMap<u64, Vec<_>> = BTreeMap::new();
        for account in if is_wanted { self.shared.peering.accounts.list() } else { Vec::new() } {
            let name = &account.name;
            for remote in account
                .interest
                .collect_remote(|to| to.peer.connection.kind == kind.connection_kind() && to.import.is_none())
            {
                let cid = remote.destination.peer.connection.id.0;
                let queue_group = remote.queue.unwrap_or_default();
                let sid = format!("{name} {} {queue_group}", remote.subject).trim_end().to_owned();
                found.entry(cid).or_default().push(SubscriptionInfo {
                    account: name.to_string(),
                    subject: remote.subject,
                    queue_group,
                    sid,
                    cid,
                    ..SubscriptionInfo::default()
                });
            }
        }
        found
    }
}

/// Splits a count of connections by their kinds.
pub(super) fn by_kind(all: &AtomicU64, peers: &[AtomicU64; 3]) -> ConnectionKindCounts {
    let [routes, gateways, leafs] = peers.each_ref().map(|count| count.load(Ordering::Relaxed));
    ConnectionKindCounts {
        clients: all.load(Ordering::Relaxed).saturating_sub(routes + gateways + leafs),
        routes,
        gateways,
        leafs,
    }
}

/// Either the subjects, or all details.
fn lists(mut interest: Vec<SubscriptionInfo>, is_detailed: bool) -> (Vec<String>, Vec<SubscriptionInfo>) {
    for one in &mut interest {
        one.account.clear();
    }
    if is_detailed {
        (Vec::new(), interest)
    } else {
        (interest.into_iter().map(|one| one.subject).collect(), Vec::new())
    }
}

fn permission(permission: &PeerPermission) -> SubjectPermission {
    SubjectPermission { allow: permission.allow.clone(), deny: permission.deny.clone() }
}
