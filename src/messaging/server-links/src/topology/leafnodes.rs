//! The remotes of this server, and the leafnodes that it has accepted.

use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use options::{LeaderMigration, RemoteLeafOptions, ServerUrl};
use protocol::ClosedReason;
use server_core::{ConnectionId, HubLogins, Neighbours};

use super::account_logins::{self, AccountLogins, MissingLogin, RemoteLogin};
use super::target::{Dial, Goal, Purpose, Target, TargetId};
use super::{Effect, Topology};

/// What makes two accepted leafnode connections the same one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LeafnodeKey {
    pub(crate) server: String,
    pub(crate) cluster: String,
    pub(crate) account: String,
    pub(crate) remote_account: String,
}

/// A connection that replaces another and is itself replaced within this time shows that two leafnodes take turns.
const RIVALRY_PERIOD: Duration = Duration::from_mins(2);

/// An accepted leafnode connection.
#[derive(Clone, Debug)]
pub(super) struct AcceptedLeafnode {
    key: LeafnodeKey,
    /// When it replaced an earlier connection, if it has.
    replaced_at: Option<Moment>,
    /// Set for a nats-server that is meant to extend this server's JetStream.
    conflict: Option<String>,
}

/// Which connection a new one of a leafnode replaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Replaced {
    Nothing,
    /// One that has probably broken without notice.
    Stale,
    /// One of another leafnode with the same name, which will connect again.
    Rival,
}

/// What a remote has found out about the JetStream of its hub.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HubFinding {
    /// Whether this server is meant to extend it.
    pub(crate) is_extended: bool,
    /// Why it cannot, with the remedy.
    pub(crate) conflict: Option<String>,
}

impl Target {
    fn conflict(&self) -> Option<&String> {
        self.finding.as_ref()?.conflict.as_ref()
    }
}

impl Topology {
    pub(super) fn configure_leafnodes(&mut self) {
        let options = Arc::clone(&self.settings.options);
        let enabled = || options.leafnodes.remotes.iter().filter(|remote| !remote.is_disabled);
        self.remove_targets(ClosedReason::ClientClosed, |target| {
            matches!(&target.goal, Goal::Leafnode(known) if !enabled().any(|remote| remote.is_same_remote(known)))
        });
        for remote in enabled() {
            let goal = Goal::Leafnode(Arc::new(remote.clone()));
            match self
                .targets
                .values_mut()
                .find(|target| matches!(&target.goal, Goal::Leafnode(known) if remote.is_same_remote(known)))
            {
                Some(target) => target.goal = goal,
                None => {
                    let turn = if remote.no_randomize { 0 } else { self.rng.next_u64() };
                    self.add_target(Target::new(goal, remote.urls.clone(), turn));
                }
            }
        }
    }

    pub(super) fn leafnode_dial(&self, id: TargetId, target: &Target, remote: &Arc<RemoteLeafOptions>) -> Option<Dial> {
        let dial = target.dial(id, Purpose::Leafnode(Arc::clone(remote)), remote.tls.as_ref(), &remote.urls)?;
        Some(Dial { timeout: remote.timeouts.1.unwrap_or(self.settings.options.leafnodes.dial_timeout), ..dial })
    }

    /// Notes what a remote has found. When a conflict begins or ends, the connections of all remotes follow.
    pub(crate) fn set_hub_finding(&mut self, id: TargetId, finding: HubFinding) {
        let Some(target) = self.targets.get_mut(&id) else { return };
        let is_news = target.conflict() != finding.conflict.as_ref();
        target.finding = Some(finding);
        if !is_news {
            return;
        }
        let remotes = self.targets.values().filter(|target| matches!(target.goal, Goal::Leafnode(_)));
        self.effects.extend(remotes.filter_map(|target| Some((target.connection?, Effect::Refresh))));
    }

    /// Notes where the login of a remote has led. If that is news, the connections of the system account follow.
    pub(crate) fn set_remote_login(&mut self, id: TargetId, login: Option<RemoteLogin>) {
        let Some(target) = self.targets.get_mut(&id) else { return };
        if target.login == login {
            return;
        }
        target.login = login;
        // Only the login of the system account shows which cluster is the hub, and others may have come before it.
        let has_found_hub = self.hub_of(id).is_some();
        let mut affected = Vec::new();
        for (other, target) in &self.targets {
            if target.finding.is_some() || (has_found_hub && self.other_name_on_hub(*other).is_some()) {
                affected.extend(target.connection);
            }
        }
        self.effects.extend(affected.into_iter().map(|connection| (connection, Effect::Refresh)));
    }

    /// Returns the remote `id` and the cluster that it has reached, if it is of the system account, and that hub has agreed to have
    /// one JetStream.
    fn hub_of(&self, id: TargetId) -> Option<(&RemoteLeafOptions, &str)> {
        let target = self.targets.get(&id)?;
        let (Goal::Leafnode(system), Some(RemoteLogin::Extended { cluster })) = (&target.goal, &target.login) else {
            return None;
        };
        let is_system = self.settings.options.system_remotes().any(|remote| remote.is_same_remote(system));
        is_system.then_some((&**system, cluster.as_str()))
    }

    /// Returns the other name under which the remote `id` has logged in at a server of the hub that does not compare names itself.
    pub(crate) fn other_name_on_hub(&self, id: TargetId) -> Option<String> {
        let login = self.targets.get(&id)?.login.as_ref()?;
        if !matches!(login, RemoteLogin::Separate { other_name: Some(_), .. }) {
            return None;
        }
        let mut hubs = self.targets.keys().filter_map(|id| self.hub_of(*id));
        hubs.find_map(|(_, cluster)| login.other_name_in(cluster)).map(str::to_owned)
    }

    /// Returns the logins at the hub of the remote `id`; `None` unless it is of the system account, and its hub has agreed to have
    /// one JetStream.
    pub(crate) fn account_logins(&self, id: TargetId) -> Option<AccountLogins> {
        let options = &self.settings.options;
        let (system, cluster) = self.hub_of(id)?;
        let remotes = self.targets.values().filter_map(|target| {
            let Goal::Leafnode(remote) = &target.goal else { return None };
            Some((&**remote, target.login.as_ref()))
        });
        Some(account_logins::at_hub(options, remotes, system, cluster))
    }

    /// Returns the accounts that have logged in to each hub that this leafnode has reached.
    pub(crate) fn hub_logins(&self) -> HubLogins {
        let mut all = HubLogins::new();
        for id in self.targets.keys() {
            if let (Some((_, cluster)), Some(logins)) = (self.hub_of(*id), self.account_logins(*id)) {
                all.entry(cluster.to_owned()).or_default().extend(logins.shared);
            }
        }
        all
    }

    /// Returns a login that keeps an account from the JetStream of a hub that this leafnode has reached.
    pub(crate) fn missing_login(&self) -> Option<MissingLogin> {
        self.targets.keys().find_map(|id| self.account_logins(*id)?.missing)
    }

    /// Why this server cannot extend the JetStream of its hub.
    pub(crate) fn hub_conflict(&self) -> Option<String> {
        self.targets.values().find_map(Target::conflict).cloned()
    }

    /// Why one of its leafnodes, a nats-server, cannot extend that of this server.
    pub(crate) fn leafnode_conflict(&self) -> Option<String> {
        self.accepted_leafnodes.values().find_map(|leafnode| leafnode.conflict.clone())
    }

    /// Returns what the remotes mean for replicated JetStream.
    ///
    /// A hub with the same JetStream counts as unanswered until there is a conflict, so that its leafnodes do not begin a cluster
    /// of their own. So does one that has not responded yet, unless another one has shown that the domains differ.
    pub(super) fn hub_neighbours(&self) -> Neighbours {
        let options = &self.settings.options;
        let is_of_system = |target: &&Target| matches!(&target.goal, Goal::Leafnode(own) if options.system_remotes().any(|it| it.is_same_remote(own)));
        let remotes = || self.targets.values().filter(is_of_system);
        let has_answer = remotes().any(|target| target.finding.is_some());
        let hubs = || remotes().filter(|target| target.finding.as_ref().map_or(!has_answer, |it| it.is_extended));
        let awaited = hubs().filter(|target| target.conflict().is_none());
        let urls: Vec<_> = awaited.flat_map(|target| &target.configured).map(ServerUrl::authority).collect();
        let has_hub = hubs().next().is_some();
        Neighbours {
            unanswered: if options.awaits_hub() { urls } else { Vec::new() },
            has_hub,
            has_lost_hub: self.has_lost_hub,
        }
    }

    /// Notes whether a remote with `jetstream_cluster_migrate` has lost its hub. Returns when the next delay ends.
    ///
    /// A connection that is only replaced moves no leader: an attempt to open a new one must have failed.
    pub(super) fn follow_lost_hubs(&mut self, now: Moment) -> Option<Moment> {
        let lost_from = |target: &Target| {
            let Goal::Leafnode(remote) = &target.goal else { return None };
            let LeaderMigration::After(delay) = remote.migration else { return None };
            Some(target.lost_at.filter(|_| target.failures > u64::from(target.was_connected))? + delay)
        };
        self.has_lost_hub = self.targets.values().filter_map(lost_from).any(|from| from <= now);
        self.targets.values().filter_map(lost_from).filter(|from| *from > now).min()
    }

    /// Takes the leafnode ports of a hub's cluster.
    pub(crate) fn discover_hubs(&mut self, id: TargetId, urls: &[String]) {
        if let Some(target) = self.targets.get_mut(&id) {
            target.discover(urls);
        }
    }

    /// Closes the earlier connection of a leafnode that connects again.
    pub(crate) fn replace_leafnode(&mut self, key: &LeafnodeKey, now: Moment) -> Replaced {
        let is_named = !key.server.is_empty() && !key.remote_account.is_empty();
        let Some((id, old)) = self.accepted_leafnodes.extract_if(.., |_, known| is_named && known.key == *key).next()
        else {
            return Replaced::Nothing;
        };
        let reason = ClosedReason::DuplicateRemoteLeafnodeConnection;
        let mut line = Vec::new();
        protocol::write_error(&mut line, reason.text());
        self.effects.extend([(id, Effect::Send(line)), (id, Effect::Close(reason))]);
        if old.replaced_at.is_some_and(|at| now.since(at) < RIVALRY_PERIOD) { Replaced::Rival } else { Replaced::Stale }
    }

    pub(crate) fn add_leafnode(&mut self, connection: ConnectionId, key: LeafnodeKey, replaced_at: Option<Moment>) {
        self.accepted_leafnodes.insert(connection, AcceptedLeafnode { key, replaced_at, conflict: None });
    }

    pub(crate) fn set_leafnode_conflict(&mut self, connection: ConnectionId, conflict: String) {
        self.accepted_leafnodes.entry(connection).and_modify(|leafnode| leafnode.conflict = Some(conflict));
    }
}
