//! Which subjects cross a leafnode connection.

use std::collections::BTreeSet;

use account::{AccountName, PeerRules, PermissionError, PermissionsConfig, SubjectPermission, SubjectRule};
use monitor_api::server_subject::ACCOUNT_PING_EVENTS;
use options::Options;
use server_core::{AccountState, SERVER_QUEUE, ServerView};
use subject::subject::{is_literal, is_valid_subject};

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

/// Returns the subjects on which the users of this server's accounts request their events.
///
/// These requests travel in the system account. Unless a leafnode extends the JetStream of its hub, nothing shows that a name means
/// the same tenant on both sides, so they must not cross in either direction. The accounts of an operator are not listed: their
/// names are public keys, which mean the same everywhere.
pub(super) fn events_requests(options: &Options) -> Vec<String> {
    requests_about(configured_accounts(options), &["EVENTS"])
}

/// Returns the subjects on which users request reports about the accounts that are not `shared` with the hub.
///
/// Each server imports them into the system account, and all servers there respond about their account of that name. On the hub,
/// that may belong to another tenant.
pub(super) fn unshared_reports(options: &Options, system: &AccountName, shared: &BTreeSet<String>) -> Vec<String> {
    let unshared = configured_accounts(options).filter(|name| *name != system.as_str() && !shared.contains(*name));
    requests_about(unshared, &["CONNZ", "STATZ", "EVENTS"])
}

fn configured_accounts(options: &Options) -> impl Iterator<Item = &str> {
    options.accounts.accounts.iter().map(|account| account.name.as_str()).chain([AccountName::GLOBAL])
}

fn requests_about<'a>(accounts: impl Iterator<Item = &'a str>, reports: &[&str]) -> Vec<String> {
    let subjects =
        accounts.flat_map(|name| reports.iter().map(move |report| format!("$SYS.REQ.ACCOUNT.{name}.{report}")));
    // An account has no such import if its name does not fit into a subject, or would make it that for all accounts.
    subjects
        .filter(|subject| is_valid_subject(subject) && is_literal(subject) && subject != ACCOUNT_PING_EVENTS)
        .collect()
}

/// What a leafnode may send its hub.
///
/// A user who may respond needs reply subjects, which no allow list names. Only the hub knows the requests that it has sent, so it
/// allows every subject, and drops what else arrives. But the leafnode must not choose the hub to serve a queue group with such a
/// message, which another member could take. So queue groups keep the allow list, in the form of rules that name a group.
/// Inboxes are the exception, because they carry the responses.
pub(super) fn sendable(user: &PermissionsConfig) -> Option<SubjectPermission> {
    if user.responses.is_none() {
        return user.publish.clone();
    }
    let publish = user.publish.clone().unwrap_or_default();
    let rule = |subject: &str, queue: Option<&str>| SubjectRule {
        subject: subject.to_owned(),
        queue: queue.map(str::to_owned),
    };
    // Once a rule for some group matches a subject, only such rules allow a group.
    let mut allow = vec![rule(">", None), rule(">", Some(SERVER_QUEUE)), rule("_INBOX.>", Some(">"))];
    allow.extend(publish.allow.iter().flatten().map(|allowed| rule(&allowed.subject, Some(">"))));
    Some(SubjectPermission { allow: Some(allow), deny: publish.deny })
}

impl LeafRules {
    /// What JetStream denies in an account. `has_conflict`: the two sides are meant to have one JetStream, and have not.
    pub(super) fn of_jetstream(
        options: &Options,
        view: &ServerView,
        account: &std::sync::Arc<AccountState>,
        peer_domain: &str,
        peer_uses_own: bool,
        has_conflict: bool,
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
        // An account that has the domain as its default has no JetStream here, and means that of the other side.
        let is_own =
            domain != peer_domain || has_conflict && !options.accounts.default_js_domains.contains_key(&account.name);
        let own_domain = (!domain.is_empty() && is_own).then(|| denying(&[format!("$JS.{domain}.API.>")]));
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
        let both = denying(&both);
        let to_leafnode = denying(&to_leafnode);
        let to_peer = is_hub.then_some(&to_leafnode);
        let from_peer = (!is_hub).then_some(&to_leafnode);
        Some(Self::default().and(Some(&both), Some(&both)).and_then(|rules| rules.and(to_peer, from_peer)))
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
