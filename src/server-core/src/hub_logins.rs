//! [`HubLogins`]: what the remotes of an account have shown about its name on the hub whose JetStream this leafnode extends.
//!
//! A JetStream request that crosses the link of the system account names its account, and the hub may have an account of that name
//! which belongs to another tenant. So the name counts only on evidence: a login of a remote as it is configured now. Without
//! such evidence the result is [`HubName::Unknown`], and no event has to reset anything.

use options::RemoteLeafOptions;
use parking_lot::Mutex;

/// The latest login of each remote of one account. The lock is a leaf.
#[derive(Debug, Default)]
pub struct HubLogins(Mutex<Vec<HubLogin>>);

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

/// The name of an account on the hub.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HubName {
    Unknown,
    Same,
    Other,
}

impl HubLogins {
    /// Records a login, and forgets those of remotes that are no longer `configured`.
    ///
    /// One that has shown another name stays until the same hub is asked again. Otherwise a reload that leaves only remotes to other
    /// servers would hand the clients over to another tenant.
    pub fn record(&self, login: HubLogin, configured: &[RemoteLeafOptions]) {
        let mut logins = self.0.lock();
        let still_warns = |it: &HubLogin| it.is_renamed && !login.is_extended && it.cluster != login.cluster;
        logins.retain(|it| !it.remote.is_same_remote(&login.remote) && (it.is_among(configured) || still_warns(it)));
        logins.push(login);
    }

    /// Notes that a connection has closed. The hub may put the next login into another account.
    pub fn handle_closed(&self, connection: u64) {
        for login in self.0.lock().iter_mut().filter(|login| login.connection == Some(connection)) {
            login.connection = None;
        }
    }

    /// Whether the hub takes the account's requests on one of its connections, under another name.
    pub fn is_renamed(&self) -> bool {
        self.0.lock().iter().any(|login| login.is_extended && login.is_renamed)
    }

    /// Returns the name for an account with these `remotes`, including disabled ones. `is_hub` says whether a cluster has servers
    /// of the hub's JetStream.
    pub fn name(&self, remotes: &[RemoteLeafOptions], is_hub: impl Fn(&str) -> bool) -> HubName {
        let logins = self.0.lock();
        let is_in_hub = |login: &HubLogin| login.cluster.as_deref().is_some_and(&is_hub);
        let may_be_in_hub = |login: &HubLogin| login.is_extended || is_in_hub(login);
        // A reload that removes the last remote must not hand the clients over to another tenant.
        let current = || logins.iter().filter(|login| remotes.is_empty() || login.is_among(remotes));
        if current().any(|login| login.is_renamed && may_be_in_hub(login)) {
            return HubName::Other;
        }
        let is_confirmed = current().any(|login| login.connection.is_some() && is_in_hub(login));
        if !is_confirmed && logins.iter().any(|login| login.is_renamed && may_be_in_hub(login)) {
            return HubName::Unknown;
        }
        let is_settled = |remote: &RemoteLeafOptions| {
            let login = logins.iter().find(|login| login.remote.is_same_remote(remote));
            login.is_some_and(|login| login.connection.is_some() || !may_be_in_hub(login))
        };
        if is_confirmed || remotes.iter().all(is_settled) { HubName::Same } else { HubName::Unknown }
    }
}

impl HubLogin {
    fn is_among(&self, remotes: &[RemoteLeafOptions]) -> bool {
        remotes.iter().any(|remote| remote.is_same_remote(&self.remote))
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

    /// Two remotes that lead to the hub, and one that leads elsewhere.
    const IS_HUB: [bool; 3] = [true, true, false];

    fn remotes(bits: usize) -> Vec<RemoteLeafOptions> {
        let remote =
            |url| RemoteLeafOptions { urls: vec![options::ServerUrl::parse(url).unwrap()], ..Default::default() };
        let all = ["nats://a:1@hub", "nats://a:2@hub", "nats://other"].map(remote);
        all.into_iter().enumerate().filter(|(index, _)| bits >> index & 1 == 1).map(|(_, remote)| remote).collect()
    }

    /// Plays the events, and compares the name with what they allow. `None` if they cannot happen.
    fn play(sets: &[Vec<RemoteLeafOptions>], is_granted: bool, events: &[Event]) -> Option<()> {
        let logins = HubLogins::default();
        let mut configured = 0b001;
        let mut open = [None; 3];
        let mut has_logged_in = [false; 3];
        // What the logins at the hub have shown.
        let mut hub_names = Vec::new();
        for event in events {
            match *event {
                Event::Configure(bits) => configured = bits,
                Event::LogIn(index, is_same) => {
                    (configured >> index & 1 == 1).then_some(())?;
                    let login = HubLogin {
                        remote: sets[1 << index][0].clone(),
                        connection: Some(index as u64),
                        cluster: Some(if IS_HUB[index] { "HUB" } else { "OTHER" }.to_owned()),
                        is_extended: IS_HUB[index] && is_granted,
                        is_renamed: !is_same,
                    };
                    logins.record(login, &sets[configured]);
                    open[index] = Some(is_same);
                    has_logged_in[index] = true;
                    hub_names.extend(IS_HUB[index].then_some(is_same));
                }
                Event::Close(index) => {
                    open[index].take()?;
                    logins.handle_closed(index as u64);
                }
            }
        }
        let name = logins.name(&sets[configured], |cluster| cluster == "HUB");
        let to_hub: Vec<usize> = (0..3).filter(|index| configured >> index & 1 == 1 && IS_HUB[*index]).collect();
        let is_allowed = match to_hub.as_slice() {
            [] => has_logged_in[2] && hub_names.last() != Some(&false),
            some => some.iter().any(|index| open[*index] == Some(true)),
        };
        assert!(name != HubName::Same || is_allowed, "{is_granted} {events:?}");
        if let Some(Event::LogIn(index, is_same)) = events.last().filter(|it| matches!(it, Event::LogIn(..)))
            && configured == 1 << index
            && (IS_HUB[*index] || !hub_names.contains(&false))
        {
            let expected = if *is_same || !IS_HUB[*index] { HubName::Same } else { HubName::Other };
            assert_eq!(name, expected, "{is_granted} {events:?}");
        }
        Some(())
    }

    #[test]
    fn in_every_order_of_logins_closes_and_reloads_the_name_is_the_same_only_on_evidence() {
        let sets: Vec<_> = (0..8).map(remotes).collect();
        let of_remote = |index| [Event::LogIn(index, true), Event::LogIn(index, false), Event::Close(index)];
        let all: Vec<Event> = (1..8).map(Event::Configure).chain((0..3).flat_map(of_remote)).collect();
        let mut played = 0;
        for is_granted in [true, false] {
            let mut open = vec![Vec::new()];
            while let Some(events) = open.pop() {
                if play(&sets, is_granted, &events).is_some() && events.len() < 4 {
                    open.extend(all.iter().map(|next| [&events[..], &[*next]].concat()));
                    played += 1;
                }
            }
        }
        assert!(played > 1000, "{played}");
    }
}
