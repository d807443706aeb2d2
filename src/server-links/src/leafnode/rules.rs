//! Which subjects cross a leafnode connection.

use account::{AccountName, PeerRules, PermissionError, PermissionsConfig, SubjectPermission};
use options::Options;
use server_core::{AccountState, ServerView};

use super::extension::Sharing;
use crate::permission::{JETSTREAM_SUBJECTS, denying};

/// The subjects by which nats-servers replicate, in the system account.
const REPLICATION_SUBJECTS: [&str; 2] = ["$JSC.>", "$NRG.>"];

/// The rules of both directions.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct LeafRules {
    pub(super) to_peer: PeerRules,
    pub(super) from_peer: PeerRules,
}

/// Whether `default_js_domain` lets the JetStream requests of an account cross leafnode connections without a domain.
pub(super) fn has_empty_default_domain(options: &Options, account: &AccountName) -> bool {
    options.accounts.default_js_domains.get(account).is_some_and(String::is_empty)
}

impl LeafRules {
    /// What JetStream denies in an account.
    pub(super) fn of_jetstream(
        options: &Options,
        view: &ServerView,
        account: &std::sync::Arc<AccountState>,
        peer_domain: &str,
        peer_uses_own: bool,
    ) -> Result<Self, PermissionError> {
        let mut denied = JETSTREAM_SUBJECTS.to_vec();
        if view.is_system_account(account) {
            denied.extend(REPLICATION_SUBJECTS);
        } else if has_empty_default_domain(options, &account.name) {
            return Ok(Self::default());
        } else if peer_uses_own && view.info.domain.is_empty() {
            // Observed: nats-server 2.15.1 needs `default_js_domain` only on the leafnode.
            return Self::default().and(Some(&denying(&denied)), None);
        }
        let domain = &view.info.domain;
        let own_domain =
            (!domain.is_empty() && domain != peer_domain).then(|| denying(&[format!("$JS.{domain}.API.>")]));
        Self::default().and(Some(&denying(&denied)), Some(&denying(&denied)))?.and(own_domain.as_ref(), None)
    }

    /// What JetStream denies in an account, if the two sides have one JetStream. `None` if they do not.
    pub(super) fn of_shared_jetstream(
        sharing: Sharing,
        domain: &str,
        is_system: bool,
        is_hub: bool,
    ) -> Option<Result<Self, PermissionError>> {
        let mut both: Vec<_> = REPLICATION_SUBJECTS.iter().filter(|_| is_system).map(|it| (*it).to_owned()).collect();
        let mut to_leafnode: Vec<&str> = Vec::new();
        match sharing {
            Sharing::Separate => return None,
            Sharing::Requests => to_leafnode.extend(JETSTREAM_SUBJECTS.iter().filter(|_| is_hub)),
            // Each side has a server that takes the request, and relays it if it must.
            Sharing::Extended => {
                both.push(JETSTREAM_SUBJECTS[0].to_owned());
                both.extend((!domain.is_empty()).then(|| format!("$JS.{domain}.API.>")));
            }
        }
        let (both, to_leafnode) = (denying(&both), denying(&to_leafnode));
        Some(Self::default().and(Some(&both), Some(&both)).and_then(|rules| rules.and(Some(&to_leafnode), None)))
    }

    /// Lets the permissions of the connection's user decide whether MQTT sessions pass the allow lists.
    pub(super) fn of_user(self, user: &PermissionsConfig) -> Self {
        Self { to_peer: self.to_peer.of_leafnode_user(user), from_peer: self.from_peer.of_leafnode_user(user) }
    }

    pub(super) fn and(
        self,
        to_peer: Option<&SubjectPermission>,
        from_peer: Option<&SubjectPermission>,
    ) -> Result<Self, PermissionError> {
        Ok(Self { to_peer: self.to_peer.and(to_peer)?, from_peer: self.from_peer.and(from_peer)? })
    }
}
