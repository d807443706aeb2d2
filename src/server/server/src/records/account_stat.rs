//! The counters of an account and of its connections to other servers.

use std::sync::atomic::{AtomicU64, Ordering};

use monitor_api::{AccountStat, DataStats, MessageCount};
use server_core::{AccountEntry, PeerTraffic, ServerView};

/// The figures of one account.
pub(crate) fn account_stat(view: &ServerView, entry: &AccountEntry) -> AccountStat {
    let name = entry.state.name.as_str().to_owned();
    let counters = &entry.state.counters;
    let connections = counters.connections.load(Ordering::Relaxed);
    let leafnodes = counters.leafnodes.load(Ordering::Relaxed);
    let (received, sent) = traffic(&counters.peers);
    let data = |[routes, gateways, leafs]: [MessageCount; 3], messages: u64, bytes: u64| {
        DataStats::of(messages, bytes).with_shares(gateways, routes, leafs)
    };
    AccountStat {
        name: view.name_tag(&name).to_owned(),
        account: name,
        connections,
        leafnodes,
        total_connections: connections + leafnodes,
        num_subscriptions: entry.state.listed_subscriptions() as u64,
        sent: data(sent, counters.out_messages.load(Ordering::Relaxed), counters.out_bytes.load(Ordering::Relaxed)),
        received: data(
            received,
            counters.in_messages.load(Ordering::Relaxed),
            counters.in_bytes.load(Ordering::Relaxed),
        ),
        slow_consumers: counters.slow_consumers.load(Ordering::Relaxed),
    }
}

/// What was received from and sent to routes, gateways and leafnodes.
pub(crate) fn traffic(peers: &[PeerTraffic; 3]) -> ([MessageCount; 3], [MessageCount; 3]) {
    let count = |messages: &AtomicU64, bytes: &AtomicU64| MessageCount {
        messages: messages.load(Ordering::Relaxed),
        bytes: bytes.load(Ordering::Relaxed),
    };
    (
        peers.each_ref().map(|kind| count(&kind.in_messages, &kind.in_bytes)),
        peers.each_ref().map(|kind| count(&kind.out_messages, &kind.out_bytes)),
    )
}
