//! Which subjects cross a leafnode connection.

use account::{PeerRules, PermissionError, SubjectPermission};
use options::Options;
use server_core::{AccountState, ServerView};

use crate::permission::{JETSTREAM_SUBJECTS, denying};

/// The subjects by which nats-servers replicate, in the system account.
const REPLICATION_SUBJECTS: [&str; 2] = ["$JSC.>", "$NRG.>"];

/// The rules of both directions.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct LeafRules {
    pub(super) to_peer: PeerRules,
    pub(super) from_peer: PeerRules,
}

impl LeafRules {
    /// What JetStream denies in an account.
    pub(super) fn of_jetstream(
        options: &Options,
        view: &ServerView,
        account: &std::sync::Arc<AccountState>,
        peer_domain: &str,
    ) -> Result<Self, PermissionError> {
        let mut denied = JETSTREAM_SUBJECTS.to_vec();
        if view.is_system_account(account) {
            denied.extend(REPLICATION_SUBJECTS);
        } else if options.accounts.default_js_domains.get(&account.name).is_some_and(String::is_empty) {
            return Ok(Self::default());
        }
        let domain = &view.info.domain;
        let own_domain =
            (!domain.is_empty() && domain != peer_domain).then(|| denying(&[format!("$JS.{domain}.API.>")]));
        Self::default().and(Some(&denying(&denied)), Some(&denying(&denied)))?.and(own_domain.as_ref(), None)
    }

    pub(super) fn and(
        self,
        to_peer: Option<&SubjectPermission>,
        from_peer: Option<&SubjectPermission>,
    ) -> Result<Self, PermissionError> {
        Ok(Self { to_peer: self.to_peer.and(to_peer)?, from_peer: self.from_peer.and(from_peer)? })
    }
}
