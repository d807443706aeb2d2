//! The subjects for which a restricted user needs an allow rule that names them.
//!
//! nats-server gives these subjects no meaning, so a configuration that keeps a user from some subjects has no reason to deny them.
//! A user with any restriction therefore needs a rule that begins with their first token, and not with a wildcard.

use subject::overlap::matches_filter;

use super::{Guarded, Permissions};
use crate::graph::{DEAD_LETTER_PREFIX, EVENTS_EXPORT, SYSTEM_PREFIX};

impl Guarded {
    #[inline]
    fn of(subject: &[u8]) -> Option<Self> {
        if subject.starts_with(DEAD_LETTER_PREFIX.as_bytes()) {
            return Some(Self::DeadLetters);
        }
        if subject.starts_with(SYSTEM_PREFIX.as_bytes()) && matches_filter(subject, EVENTS_EXPORT) {
            return Some(Self::Events);
        }
        None
    }

    /// What the allow rule must begin with.
    const fn prefix(self) -> &'static str {
        match self {
            Self::Events => SYSTEM_PREFIX,
            Self::DeadLetters => DEAD_LETTER_PREFIX,
        }
    }
}

impl Permissions {
    /// Returns what a subject does, if the user must not publish to it although its rules may allow the subject.
    #[inline]
    pub fn missing_named_rule(&self, subject: &[u8]) -> Option<Guarded> {
        let guarded = Guarded::of(subject)?;
        let is_named = self.publish.allow.as_ref().is_some_and(|allow| allow.names(guarded.prefix(), subject));
        let is_unrestricted = self.publish.permits_all_of(b">") && self.subscribe.permits_all_of(b">");
        if is_named || is_unrestricted { None } else { Some(guarded) }
    }
}
