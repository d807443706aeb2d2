//! [`HubLogins`]: what the remotes of an account have shown about its name on the hub whose JetStream this leafnode extends.
//!
//! The name counts only on evidence: a login of a remote as it is configured now. Without such evidence the result is
//! [`HubName::Unknown`], and no event has to reset anything.
//!
//! An account has streams of the hub's JetStream on this server, or a connection to an account of another name, never both. Those
//! streams belong to the hub's account of the same name, and would exchange messages with another tenant on that connection. So
//! JetStream [reserves](HubLogins::reserve) the account before it reads the name to start a stream, and such a login is refused
//! until the streams have stopped.

use jetstream_api::HubName;
use options::RemoteLeafOptions;
use parking_lot::Mutex;

/// The logins of the remotes of one account. The lock is a leaf.
#[derive(Debug, Default)]
pub struct HubLogins(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// The latest login of each remote since the start, oldest first. Only a reload adds remotes.
    logins: Vec<HubLogin>,
    /// The clusters of the hub, while streams of its JetStream may run in the account.
    reserved_for: Option<Vec<String>>,
}

/// The outcome of one login of a remote.
#[derive(Clone, Debug)]
pub struct HubLogin {
    pub remote: RemoteLeafOptions,
    /// The ID of its connection, until that closes.
    pub connection: Option<u64>,
    /// The cluster of the other server; `None` if that has another JetStream domain.
    pub cluster: Option<String>,
    /// Whether both sides have agreed to have one JetStream.
    pub is_extended: bool,
    /// Whether the other server has another name for the account.
    pub is_renamed: bool,
}

/// The remotes that an account has had since the start.
#[derive(Clone, Debug, Default)]
pub struct AccountRemotes {
    /// Including disabled ones.
    pub configured: Vec<RemoteLeafOptions>,
    /// Those that a reload has removed or changed. Without them, the reload would hand the clients of the account over to the hub's
    /// account of the same name.
    pub removed: Vec<RemoteLeafOptions>,
}

impl AccountRemotes {
    /// Adds the remotes from before a reload that are no longer configured.
    pub fn remember(&mut self, earlier: &Self) {
        let all = earlier.configured.iter().chain(&earlier.removed);
        self.removed = all.filter(|old| !self.configured.iter().any(|new| new.is_same_remote(old))).cloned().collect();
    }
}

impl HubLogins {
    /// Records a login, and returns whether its connection may stay open. If not, it still counts as evidence, which stops the streams.
    #[must_use]
    pub fn record(&self, mut login: HubLogin) -> bool {
        let mut state = self.0.lock();
        let is_refused = login.is_renamed
            && state.reserved_for.as_ref().is_some_and(|hub| login.may_be_in(|name| hub.iter().any(|it| it == name)));
        if is_refused {
            login.connection = None;
        }
        state.logins.retain(|it| !it.remote.is_same_remote(&login.remote));
        state.logins.push(login);
        !is_refused
    }

    /// Notes that a connection has closed. The hub may put the next login into another account.
    pub fn handle_closed(&self, connection: u64) {
        for login in self.0.lock().logins.iter_mut().filter(|login| login.connection == Some(connection)) {
            login.connection = None;
        }
    }

    /// Refuses further logins to an account of another name in these clusters, until [`Self::release`].
    pub fn reserve(&self, hub_clusters: Vec<String>) {
        self.0.lock().reserved_for = Some(hub_clusters);
    }

    /// Notes that no stream of the hub's JetStream runs or starts in the account.
    pub fn release(&self) {
        self.0.lock().reserved_for = None;
    }

    /// Returns the clusters whose servers have agreed to have one JetStream with this one.
    pub fn extended_clusters(&self) -> Vec<String> {
        self.0
            .lock()
            .logins
            .iter()
            .filter(|login| login.is_extended)
            .filter_map(|login| login.cluster.clone())
            .collect()
    }

    /// Returns the name of the account on the hub. `is_hub` says whether a cluster has servers of the hub's JetStream.
    pub fn name(&self, remotes: &AccountRemotes, is_hub: impl Fn(&str) -> bool) -> HubName {
        let logins = &self.0.lock().logins;
        // Another cluster with the same domain also agrees to have one JetStream. Its word warns, but confirms nothing.
        let is_in_hub = |login: &HubLogin| login.cluster.as_deref().is_some_and(&is_hub);
        let is_configured = |login: &HubLogin| remotes.configured.iter().any(|it| it.is_same_remote(&login.remote));
        for (at, login) in logins.iter().enumerate().filter(|(_, it)| it.is_renamed && it.may_be_in(&is_hub)) {
            // The login of a removed remote counts until the hub has answered another one.
            let overrules = |(other_at, other)| is_in_hub(other) && (other_at > at || is_configured(other));
            if login.connection.is_some() || is_configured(login) || !logins.iter().enumerate().any(overrules) {
                return HubName::Other;
            }
        }
        let is_confirmed = logins.iter().any(|it| it.connection.is_some() && is_configured(it) && is_in_hub(it));
        let is_settled = |remote: &RemoteLeafOptions| {
            let login = logins.iter().find(|login| login.remote.is_same_remote(remote));
            login.is_some_and(|it| (it.connection.is_some() && is_configured(it)) || !it.may_be_in(&is_hub))
        };
        if is_confirmed || remotes.configured.iter().chain(&remotes.removed).all(is_settled) {
            HubName::Same
        } else {
            HubName::Unknown
        }
    }
}

impl HubLogin {
    fn may_be_in(&self, is_hub: impl Fn(&str) -> bool) -> bool {
        self.is_extended || self.cluster.as_deref().is_some_and(is_hub)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Copy, Debug, PartialEq)]
    enum Event {
        /// A reload leaves the remotes with these bits.
        Configure(usize),
        /// This remote logs in, and gets the account of the same name or not.
        LogIn(usize, bool),
        Close(usize),
    }
    use Event::{Close, Configure, LogIn};

    /// Two remotes that lead to the hub, one that leads elsewhere, and one to another cluster with the same domain.
    const CLUSTERS: [&str; 4] = ["HUB", "HUB", "OTHER", "TWIN"];

    /// An account of a leafnode, and what has really happened to it.
    #[derive(Default)]
    struct Account {
        logins: HubLogins,
        remotes: AccountRemotes,
        /// Whether the hub agrees to have one JetStream on the connections of the account.
        is_granted: bool,
        configured: usize,
        /// Whether each open connection has the same name.
        open: [Option<bool>; 4],
    }

    impl Account {
        fn after(all: &[RemoteLeafOptions; 4], is_granted: bool, events: &[Event]) -> Option<Self> {
            let mut account = Self { is_granted, ..Self::default() };
            events.iter().all(|event| account.play(all, *event)).then_some(account)
        }

        /// Returns whether the event can happen.
        fn play(&mut self, all: &[RemoteLeafOptions; 4], event: Event) -> bool {
            match event {
                Configure(bits) => {
                    let configured = (0..4).filter(|index| bits >> index & 1 == 1).map(|it| all[it].clone()).collect();
                    let earlier = std::mem::replace(&mut self.remotes, AccountRemotes { configured, removed: vec![] });
                    self.remotes.remember(&earlier);
                    self.configured = bits;
                    true
                }
                LogIn(index, _) if self.configured >> index & 1 == 0 => false,
                LogIn(index, is_same) => {
                    let stays = self.logins.record(HubLogin {
                        remote: all[index].clone(),
                        connection: Some(index as u64),
                        cluster: Some(CLUSTERS[index].to_owned()),
                        is_extended: [self.is_granted, self.is_granted, false, true][index],
                        is_renamed: !is_same,
                    });
                    self.open[index] = stays.then_some(is_same);
                    true
                }
                Close(index) => {
                    self.logins.handle_closed(index as u64);
                    self.open[index].take().is_some()
                }
            }
        }

        fn name(&self) -> HubName {
            self.logins.name(&self.remotes, |cluster| cluster == "HUB")
        }
    }

    fn remotes() -> [RemoteLeafOptions; 4] {
        let remote =
            |url| RemoteLeafOptions { urls: vec![options::ServerUrl::parse(url).unwrap()], ..Default::default() };
        ["nats://a:1@hub", "nats://a:2@hub", "nats://other", "nats://twin"].map(remote)
    }

    #[test]
    fn each_state_of_a_remote_has_its_name() {
        use HubName::{Other, Same, Unknown};
        let table: [(&str, &[Event], HubName); 14] = [
            ("none", &[], Same),
            ("never connected", &[Configure(1)], Unknown),
            ("same name", &[Configure(1), LogIn(0, true)], Same),
            ("same name, down", &[Configure(1), LogIn(0, true), Close(0)], Unknown),
            ("other name", &[Configure(1), LogIn(0, false)], Other),
            ("other name, down", &[Configure(1), LogIn(0, false), Close(0)], Other),
            ("removed before a login", &[Configure(1), Configure(0)], Unknown),
            ("removed with the same name", &[Configure(1), LogIn(0, true), Configure(0)], Unknown),
            ("removed with another name", &[Configure(1), LogIn(0, false), Configure(0), Close(0)], Other),
            ("changed, not connected", &[Configure(1), LogIn(0, true), Configure(2)], Unknown),
            (
                "changed to the same name",
                &[Configure(1), LogIn(0, false), Configure(2), Close(0), LogIn(1, true)],
                Same,
            ),
            ("changed to a twin", &[Configure(1), LogIn(0, false), Configure(8), Close(0), LogIn(3, true)], Other),
            ("only a twin is connected", &[Configure(9), LogIn(3, true)], Unknown),
            ("leads elsewhere", &[Configure(4), LogIn(2, false), Close(2), Configure(0)], Same),
        ];
        for (state, events, expected) in table {
            for is_granted in [true, false] {
                assert_eq!(Account::after(&remotes(), is_granted, events).unwrap().name(), expected, "{state}");
            }
        }
    }

    #[test]
    fn in_every_order_of_logins_closes_and_reloads_the_name_is_the_same_only_on_evidence() {
        let remotes = remotes();
        let of_remote = |index| [LogIn(index, true), LogIn(index, false), Close(index)];
        let all: Vec<Event> = (0..10).map(Configure).chain((0..4).flat_map(of_remote)).collect();
        let mut played = 0;
        for is_granted in [true, false] {
            let mut open = vec![vec![Configure(1)]];
            while let Some(events) = open.pop() {
                let Some(account) = Account::after(&remotes, is_granted, &events) else { continue };
                let name = account.name();
                let is_confirmed = (0..2).any(|it| account.configured >> it & 1 == 1 && account.open[it] == Some(true));
                assert!(name != HubName::Same || is_confirmed, "{is_granted} {events:?}");
                assert!(name == HubName::Other || !account.open[..2].contains(&Some(false)), "{is_granted} {events:?}");
                if let Some(&LogIn(index @ 0..2, true)) = events.last()
                    && account.configured == 1 << index
                    && !account.open.contains(&Some(false))
                {
                    assert_eq!(name, HubName::Same, "{is_granted} {events:?}");
                }
                if events.len() < 5 {
                    open.extend(all.iter().map(|next| [&events[..], &[*next]].concat()));
                    played += 1;
                }
            }
        }
        assert!(played > 1000, "{played}");
    }

    #[test]
    fn an_account_with_streams_gets_no_connection_to_another_account_of_the_hub() {
        let remotes = remotes();
        for is_granted in [true, false] {
            let mut account = Account::after(&remotes, is_granted, &[Configure(7)]).unwrap();
            account.logins.reserve(vec!["HUB".to_owned()]);
            for event in [LogIn(0, true), LogIn(1, false), LogIn(2, false)] {
                account.play(&remotes, event);
            }
            assert_eq!((account.open, account.name()), ([Some(true), None, Some(false), None], HubName::Other));
            account.logins.release();
            account.play(&remotes, LogIn(1, false));
            assert_eq!(account.open[1], Some(false));
        }
    }
}
