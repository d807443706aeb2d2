//! Who may request the events of an account.
//!
//! Events name the streams, subjects and clients of the whole account. nats-server has no such request, so a configuration
//! that keeps a user from some subjects has no reason to deny it. A user with any restriction therefore needs a rule that is
//! meant for the subjects of the system account.

use subject::overlap::matches_filter;

use super::Permissions;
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
        !self.publish.permits_all_of(b">") || !self.subscribe.permits_all_of(b">")
    }
}
