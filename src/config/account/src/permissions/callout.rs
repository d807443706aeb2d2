//! What the server denies to the users in the account of an auth callout service.
//!
//! A request contains the password or token of a client, and a response may contain a bearer JWT. Only servers send requests, and
//! only the `auth_users` receive them and respond. The denials are ordinary deny rules, so that leafnodes and reports learn of them.
//! But they say nothing about what the operator trusts a user with, so they do not make the user restricted.
//!
//! Observed: nats-server 2.15.4 adds the same rules.

use super::{Permissions, SubjectRule};
use crate::callout_subjects::{CALLOUT_INBOX_PREFIX, CALLOUT_SUBJECT, CalloutParty, is_callout_subject};

impl Permissions {
    /// Returns these permissions with the denials for a user in the account of the service.
    pub(crate) fn in_callout_account(&self, party: CalloutParty) -> Self {
        let requests = SubjectRule { subject: CALLOUT_SUBJECT.to_owned(), queue: None };
        let responses = SubjectRule { subject: format!("{CALLOUT_INBOX_PREFIX}>"), queue: None };
        let mut config = self.source().clone();
        match party {
            CalloutParty::Service => config.publish.get_or_insert_default().deny.push(requests),
            CalloutParty::Other => {
                for permission in [&mut config.publish, &mut config.subscribe] {
                    permission.get_or_insert_default().deny.extend([requests.clone(), responses.clone()]);
                }
            }
        }
        let mut denied = Self::compile(&config).expect("the rules were compiled before, and the new ones are valid");
        denied.publish.has_own_denials = self.publish.has_own_denials;
        denied.subscribe.has_own_denials = self.subscribe.has_own_denials;
        denied.is_in_callout_account = true;
        denied
    }

    /// Whether a subject carries the requests or responses of the account's service, and the user may not publish to it.
    pub(super) fn withholds_callout(&self, subject: &[u8]) -> bool {
        self.is_in_callout_account
            && is_callout_subject(subject)
            && self.publish.deny.as_ref().is_some_and(|deny| deny.matches_plain(subject))
    }
}
