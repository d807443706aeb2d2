//! Who may request the events of an account.
//!
//! Events name the streams, subjects and clients of the whole account. nats-server has no such request, so a configuration
//! that keeps a user from some subjects has no reason to deny it. A user with any restriction therefore needs a rule that is
//! meant for the subjects of the system account.

use subject::overlap::matches_filter;

use super::{Permissions, Rules};
use crate::authenticate::CALLOUT_SUBJECT;
use crate::graph::{EVENTS_EXPORT, SYSTEM_PREFIX};

impl Permissions {
    /// Whether a subject requests events, and the user must not read them although its rules may allow the subject.
    #[inline]
    pub fn withholds_events(&self, subject: &[u8]) -> bool {
        if !subject.starts_with(SYSTEM_PREFIX.as_bytes()) || !matches_filter(subject, EVENTS_EXPORT) {
            return false;
        }
        let is_named = self.publish.allow.as_ref().is_some_and(|allow| allow.names(SYSTEM_PREFIX, subject));
        !is_named && self.restricts_anything()
    }

    fn restricts_anything(&self) -> bool {
        let limits = |rules: &Rules| rules.allow.as_ref().is_some_and(|allow| !allow.covers(b">", None));
        // The server itself denies this subject to each user in the account of a callout service.
        let mut denied = self.config.publish.iter().flat_map(|permission| &permission.deny);
        let denies_publishing = denied.any(|rule| rule.subject != CALLOUT_SUBJECT);
        denies_publishing || self.subscribe.deny.is_some() || limits(&self.publish) || limits(&self.subscribe)
    }
}
