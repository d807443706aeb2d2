//! What other servers report in the system account: that they exist, their time, and the connections of accounts.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use clock::{Moment, Now};
use monitor_api::{AccountConnectionsEvent, ServerInfo};
use server_core::AccountState;

/// Servers repeat their reports at least every 30 s; after this time without one, it no longer counts.
const REPORT_LIFETIME: Duration = Duration::from_secs(90);
/// Clocks that differ by more than this are logged.
const CLOCK_DIFFERENCE_MAX: Duration = Duration::from_secs(5);
/// Heartbeats in a row that must show it; a single one may have been delayed.
const CLOCK_SAMPLES: u32 = 3;
const SERVERS_MAX: usize = 65_536;

#[derive(Debug, Default)]
pub(crate) struct OtherServers(BTreeMap<String, OtherServer>);

#[derive(Debug, Default)]
struct OtherServer {
    name: String,
    cluster: String,
    has_jetstream: bool,
    /// Whether another ID has appeared with its name since its last report, as it does after a crash.
    is_replaced: bool,
    /// Whether it has announced its shutdown. A report that another of its threads was writing can still follow.
    has_stopped: bool,
    seen: Moment,
    heartbeats: u64,
    clock_samples: u32,
    contact: Contact,
    /// The server block of its latest report of connections.
    reported_as: ServerInfo,
    accounts: BTreeMap<String, Counted>,
}

/// Whether the connections of a server count.
///
/// | From | Event | To |
/// |---|---|---|
/// | any | its last route or gateway connection closes | `Lost` |
/// | `Lost` | it has such a connection again | `Reconnected` |
/// | any | its heartbeat arrives | `Normal` |
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Contact {
    #[default]
    Normal,
    /// Its reports are ignored: those that still wait in the queue are from before the loss.
    Lost,
    /// Its reports count again. Its subscriptions may not have arrived yet.
    Reconnected,
}

/// The connections of a server that was lost. They count until this is dropped.
#[derive(Debug)]
pub(super) struct LostServer {
    pub(super) server: ServerInfo,
    accounts: BTreeMap<String, Counted>,
}

impl LostServer {
    pub(super) fn accounts_in_use(&self) -> impl Iterator<Item = &str> {
        let in_use = self.accounts.iter().filter(|(_, counted)| counted.clients > 0 || counted.leafnodes > 0);
        in_use.map(|(name, _)| name.as_str())
    }
}

/// Connections on another server, which count in their account for as long as this exists.
#[derive(Debug)]
struct Counted {
    account: Arc<AccountState>,
    clients: u32,
    leafnodes: u32,
    sequence: u64,
    seen: Moment,
}

impl Counted {
    fn set(&mut self, clients: u64, leafnodes: u64) {
        let counters = &self.account.counters;
        for (total, own, new) in [
            (&counters.remote_connections, &mut self.clients, clients),
            (&counters.remote_leafnodes, &mut self.leafnodes, leafnodes),
        ] {
            let new = u32::try_from(new).unwrap_or(u32::MAX);
            total.fetch_add(u64::from(new).wrapping_sub(std::mem::replace(own, new).into()), Ordering::Relaxed);
        }
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        self.set(0, 0);
    }
}

impl OtherServers {
    pub(super) fn len(&self) -> usize {
        self.active().count()
    }

    /// Whether only one server has sent a heartbeat. Others may have reported connections before their first one.
    pub(crate) fn have_one_heard(&self) -> bool {
        self.active().filter(|server| server.heartbeats > 0).take(2).count() == 1
    }

    pub(super) fn have_jetstream(&self) -> bool {
        self.active().any(|server| server.has_jetstream)
    }

    /// Returns the names of those in one cluster, or in any.
    pub(crate) fn names(&self, cluster: Option<&str>) -> Vec<String> {
        self.active().filter(|it| cluster.is_none_or(|name| it.cluster == name)).map(|it| it.name.clone()).collect()
    }

    fn active(&self) -> impl Iterator<Item = &OtherServer> {
        self.0.values().filter(|server| !server.is_replaced && !server.has_stopped)
    }

    /// Notes a heartbeat; `true` if it is the server's first.
    pub(crate) fn record_heartbeat(&mut self, info: &ServerInfo, now: Now) -> bool {
        let Some(server) = self.seen(info, now.mono) else { return false };
        let difference = Duration::from_nanos(info.time.nanos().abs_diff(now.wall.nanos()));
        server.clock_samples =
            if difference > CLOCK_DIFFERENCE_MAX { server.clock_samples.saturating_add(1) } else { 0 };
        if server.clock_samples == CLOCK_SAMPLES {
            let span = clock::format_duration(Duration::from_secs(difference.as_secs()));
            let side = if info.time > now.wall { "ahead of" } else { "behind" };
            tracing::warn!(
                "The clock of server {:?} is {span} {side} this one; synchronize the clocks, for example with NTP",
                info.name
            );
        }
        server.contact = Contact::Normal;
        server.heartbeats += 1;
        server.heartbeats == 1
    }

    pub(crate) fn record_connections(
        &mut self,
        event: &AccountConnectionsEvent,
        account: &Arc<AccountState>,
        now: Moment,
    ) {
        if self.0.get(&event.server.id).is_some_and(|server| server.contact == Contact::Lost) {
            return;
        }
        let Some(server) = self.seen(&event.server, now) else { return };
        if event.server.sequence >= server.reported_as.sequence {
            server.reported_as.clone_from(&event.server);
        }
        let counted = server.accounts.entry(event.stat.account.clone()).or_insert_with(|| Counted {
            account: Arc::clone(account),
            clients: 0,
            leafnodes: 0,
            sequence: 0,
            seen: now,
        });
        if event.server.sequence >= counted.sequence {
            counted.sequence = event.server.sequence;
            counted.seen = now;
            counted.set(event.stat.connections, event.stat.leafnodes);
        }
    }

    /// How many servers have clients in an account.
    pub(crate) fn with_clients_of(&self, account: &str) -> usize {
        self.0.values().filter(|server| server.accounts.get(account).is_some_and(|counted| counted.clients > 0)).count()
    }

    pub(crate) fn record_shutdown(&mut self, info: &ServerInfo, now: Moment) {
        if let Some(server) = self.seen(info, now) {
            server.has_stopped = true;
            server.accounts.clear();
        }
    }

    /// Notes that the last route or gateway connection with a server has closed; `None` if it has never reported.
    pub(super) fn record_loss(&mut self, id: &str) -> Option<LostServer> {
        let server = self.0.get_mut(id)?;
        server.contact = Contact::Lost;
        Some(LostServer { server: server.reported_as.clone(), accounts: std::mem::take(&mut server.accounts) })
    }

    /// Notes that a server has a route or gateway connection; `true` if it was lost.
    pub(crate) fn record_link(&mut self, id: &str) -> bool {
        let Some(server) = self.0.get_mut(id).filter(|server| server.contact == Contact::Lost) else { return false };
        server.contact = Contact::Reconnected;
        true
    }

    /// Whether a server was lost since its last heartbeat.
    pub(crate) fn was_lost(&self, id: &str) -> bool {
        self.0.get(id).is_some_and(|server| server.contact != Contact::Normal)
    }

    /// Forgets the reports that have not been repeated.
    pub(crate) fn sweep(&mut self, now: Moment) {
        self.0.retain(|_, server| {
            server.accounts.retain(|_, counted| now.since(counted.seen) < REPORT_LIFETIME);
            now.since(server.seen) < REPORT_LIFETIME
        });
    }

    fn seen(&mut self, info: &ServerInfo, now: Moment) -> Option<&mut OtherServer> {
        if self.0.len() < SERVERS_MAX && !self.0.contains_key(&info.id) {
            // The earlier ID stays known: if both servers run, neither must be greeted as a new one again and again.
            for earlier in self.0.values_mut().filter(|it| it.name == info.name && it.cluster == info.cluster) {
                earlier.is_replaced = true;
                earlier.accounts.clear();
            }
            let name = info.name.clone();
            let cluster = info.cluster.clone();
            self.0.insert(info.id.clone(), OtherServer { name, cluster, ..OtherServer::default() });
        }
        let server = self.0.get_mut(&info.id).filter(|server| !server.has_stopped)?;
        server.seen = now;
        server.is_replaced = false;
        server.has_jetstream = info.jetstream;
        Some(server)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_heartbeat_after_the_shutdown_does_not_count() {
        let (mut servers, now) = (OtherServers::default(), Now::default());
        let info = ServerInfo { id: "1".into(), jetstream: true, ..ServerInfo::default() };
        servers.record_shutdown(&info, now.mono);
        assert_eq!((servers.record_heartbeat(&info, now), servers.len(), servers.have_jetstream()), (false, 0, false));
    }

    #[test]
    fn the_reports_of_a_lost_server_count_only_after_its_return() {
        let mut servers = OtherServers::default();
        let account = crate::accounts::Accounts::default().get_or_create(&account::AccountName::new("A"));
        let counted = || account.counters.remote_connections.load(Ordering::Relaxed);
        let mut report = AccountConnectionsEvent::default();
        report.server.id = "1".into();
        report.stat.connections = 2;
        servers.record_connections(&report, &account, Moment::default());
        assert_eq!(counted(), 2);

        drop(servers.record_loss("1"));
        servers.record_connections(&report, &account, Moment::default());
        assert_eq!(counted(), 0, "a report that was in the queue");

        assert!(servers.record_link("1"));
        servers.record_connections(&report, &account, Moment::default());
        assert_eq!(counted(), 2);
    }

    #[test]
    fn a_server_that_restarts_after_a_crash_counts_once() {
        let (mut servers, now) = (OtherServers::default(), Now::default());
        let mut beat = |id: &str, name: &str, cluster: &str| {
            let info =
                ServerInfo { id: id.into(), name: name.into(), cluster: cluster.into(), ..ServerInfo::default() };
            (servers.record_heartbeat(&info, now), servers.len())
        };
        assert_eq!(beat("1", "n1", "east"), (true, 1));
        assert_eq!(beat("2", "n1", "west"), (true, 2));
        assert_eq!(beat("3", "n1", "east"), (true, 2));
        // Both run.
        assert_eq!(beat("1", "n1", "east"), (false, 3));
        assert_eq!(beat("3", "n1", "east"), (false, 3));
    }
}
