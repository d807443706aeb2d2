//! [`AccountLogins`]: whether the accounts of this leafnode have logged in to the hub whose JetStream it extends.
//!
//! Requests and the cluster metadata name accounts, and the hub may have another tenant of the same name. Only a login shows that it
//! has not. So JetStream shares an account with the hub only while that account has a login.
//!
//! A login counts until its remote logs in again, the hub rejects it, or a reload changes or removes that remote. It outlasts its
//! connection, so that requests do not fail while the account reconnects.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use account::AccountName;
use options::{Options, RemoteLeafOptions, ServerUrl};

/// How the accounts of this leafnode stand with one hub.
#[derive(Debug)]
pub(crate) struct AccountLogins {
    /// The accounts that have logged in there under their names.
    pub(crate) shared: BTreeSet<String>,
    /// The first of the other accounts with JetStream, in the order of [`MissingLogin::rank`].
    pub(crate) missing: Option<MissingLogin>,
}

/// Where the login of a remote has led.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RemoteLogin {
    /// To a server of this cluster that has agreed to have one JetStream. The account has the same name there, or is the system account.
    Extended { cluster: String },
    /// To such a server, which has this other name for the account. The connection was closed.
    Renamed { on_hub: String },
    /// To a server that does not share its JetStream. It may still be in the hub's cluster, if it has neither JetStream nor the domain.
    Separate { cluster: String, other_name: Option<String> },
    /// Nowhere: the other server has rejected or withdrawn it.
    Rejected,
}

impl RemoteLogin {
    /// Returns the name of the account on the hub, if it differs from that on the leafnode.
    pub(super) fn other_name_in(&self, hub_cluster: &str) -> Option<&str> {
        match self {
            Self::Renamed { on_hub } => Some(on_hub),
            Self::Separate { cluster, other_name } if cluster == hub_cluster => other_name.as_deref(),
            Self::Separate { .. } | Self::Extended { .. } | Self::Rejected => None,
        }
    }
}

/// Why an account with JetStream has not logged in to the hub.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum MissingLogin {
    /// One of its remotes has not logged in anywhere yet.
    Awaited {
        account: String,
    },
    /// The login of one of its remotes was rejected.
    Rejected {
        account: String,
    },
    WithoutRemote {
        account: String,
    },
    Renamed {
        account: String,
        on_hub: String,
    },
    /// Its remotes lead to other servers.
    Elsewhere {
        account: String,
    },
}

impl MissingLogin {
    /// Whether only a change of a configuration ends it.
    pub(crate) const fn is_refusal(&self) -> bool {
        !matches!(self, Self::Awaited { .. } | Self::Rejected { .. })
    }

    /// Whether it keeps a server that is not a member yet from joining the hub.
    ///
    /// A server with a refusal runs a JetStream of its own, and an awaited login may turn out to be one. A rejected login may last,
    /// and the other tenants must not wait for it.
    pub(crate) const fn prevents_joining(&self) -> bool {
        !matches!(self, Self::Rejected { .. })
    }

    /// A refusal comes first, since waiting would not help.
    const fn rank(&self) -> u8 {
        match self {
            Self::WithoutRemote { .. } | Self::Renamed { .. } | Self::Elsewhere { .. } => 0,
            Self::Awaited { .. } => 1,
            Self::Rejected { .. } => 2,
        }
    }
}

impl fmt::Display for MissingLogin {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        const CANNOT: &str = "The leafnode cannot extend the JetStream of its hub, because";
        match self {
            Self::Awaited { account } => {
                write!(out, "JetStream waits until the remote of the account {account:?} has logged in to the hub")
            }
            Self::Rejected { account } => write!(
                out,
                "The account {account:?} cannot use the JetStream of the hub, which has rejected its login; correct the login of its remote"
            ),
            Self::WithoutRemote { account } => write!(
                out,
                "{CANNOT} its account {account:?} has JetStream and no remote; add a remote, or remove the account's JetStream"
            ),
            Self::Renamed { account, on_hub } => write!(
                out,
                "{CANNOT} its account {account:?} logs in to the hub's account {on_hub:?}; rename the account, or run the leafnode without a store"
            ),
            Self::Elsewhere { account } => write!(
                out,
                "{CANNOT} no remote of its account {account:?} leads to that hub; add one with the URLs of the system account's remote, or remove the account's JetStream"
            ),
        }
    }
}

/// A remote that is not disabled, with its last login.
pub(super) type Remote<'a> = (&'a RemoteLeafOptions, Option<&'a RemoteLogin>);

/// Returns which accounts have logged in to the hub that the remote `system` has reached in `hub_cluster`.
pub(super) fn at_hub<'a>(
    options: &Options,
    remotes: impl Iterator<Item = Remote<'a>>,
    system: &RemoteLeafOptions,
    hub_cluster: &str,
) -> AccountLogins {
    let mut shared = BTreeSet::new();
    let mut others = BTreeMap::<&str, Vec<Remote<'a>>>::new();
    for (remote, login) in remotes {
        let account = remote.account.as_ref().map_or(AccountName::GLOBAL, AccountName::as_str);
        if is_at_hub((remote, login), system, hub_cluster) {
            shared.insert(account.to_owned());
        } else {
            others.entry(account).or_default().push((remote, login));
        }
    }
    let lacking = options.accounts_that_need_a_login().into_iter().filter(|account| !shared.contains(*account));
    let missing =
        lacking.map(|account| why_missing(account, others.get(account).map_or(&[], Vec::as_slice), hub_cluster));
    let missing = missing.min_by_key(MissingLogin::rank);
    AccountLogins { shared, missing }
}

/// Whether a remote has logged in to the hub that the remote `system` has reached in `hub_cluster`.
///
/// Another installation with the same domain, or with none, also agrees to have one JetStream, and says nothing about the tenants of
/// the hub. In a supercluster, two remotes with the same URLs may reach different clusters of one hub.
fn is_at_hub((remote, login): Remote<'_>, system: &RemoteLeafOptions, hub_cluster: &str) -> bool {
    let cluster = match login {
        Some(RemoteLogin::Extended { cluster }) => cluster,
        // All servers of a cluster have the same tenants.
        Some(RemoteLogin::Separate { cluster, other_name }) => return cluster == hub_cluster && other_name.is_none(),
        Some(RemoteLogin::Renamed { .. } | RemoteLogin::Rejected) | None => return false,
    };
    if cluster == hub_cluster {
        return true;
    }
    let of_system: Vec<_> = system.urls.iter().map(ServerUrl::authority).collect();
    remote.urls.iter().all(|url| of_system.contains(&url.authority()))
}

/// Returns why none of the `remotes` of an account has logged in to the hub.
fn why_missing(account: &str, remotes: &[Remote<'_>], hub_cluster: &str) -> MissingLogin {
    let account = account.to_owned();
    if remotes.is_empty() {
        return MissingLogin::WithoutRemote { account };
    }
    if remotes.iter().any(|(_, login)| login.is_none()) {
        return MissingLogin::Awaited { account };
    }
    if remotes.iter().any(|(_, login)| matches!(login, Some(RemoteLogin::Rejected))) {
        return MissingLogin::Rejected { account };
    }
    for (_, login) in remotes {
        if let Some(on_hub) = login.and_then(|login| login.other_name_in(hub_cluster)) {
            return MissingLogin::Renamed { account, on_hub: on_hub.to_owned() };
        }
    }
    MissingLogin::Elsewhere { account }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn remote(urls: &[&str]) -> RemoteLeafOptions {
        let urls = urls.iter().map(|url| ServerUrl::parse(url).expect("the URL is valid")).collect();
        RemoteLeafOptions { urls, ..RemoteLeafOptions::default() }
    }

    #[test]
    fn a_login_in_another_cluster_counts_only_if_its_remote_names_no_other_server_than_that_of_the_system_account() {
        let system = remote(&["nats://sys:sys@east:7422", "nats://sys:sys@west:7422"]);
        let table: [(&[&str], &str, bool); 5] = [
            (&["nats://app:app@proxy:7422"], "EAST", true),
            (&["nats://app:app@west:7422", "nats://app:app@east:7422"], "WEST", true),
            (&["nats://app:app@twin:7422"], "TWIN", false),
            (&["nats://app:app@west:7423"], "TWIN", false),
            (&["nats://app:app@east:7422", "nats://app:app@twin:7422"], "TWIN", false),
        ];
        for (urls, cluster, expected) in table {
            let login = RemoteLogin::Extended { cluster: cluster.to_owned() };
            assert_eq!(is_at_hub((&remote(urls), Some(&login)), &system, "EAST"), expected, "{urls:?}");
        }
    }

    #[test]
    fn a_login_without_a_shared_jetstream_counts_only_under_the_same_name_in_the_cluster_of_the_hub() {
        let system = remote(&["nats://sys:sys@east:7422"]);
        for (cluster, other_name, expected) in [("EAST", None, true), ("EAST", Some("B"), false), ("TWIN", None, false)]
        {
            let login =
                RemoteLogin::Separate { cluster: cluster.to_owned(), other_name: other_name.map(str::to_owned) };
            assert_eq!(is_at_hub((&system, Some(&login)), &system, "EAST"), expected, "{login:?}");
        }
    }
}
