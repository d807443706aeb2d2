//! Which subjects may cross a connection to another server, in one direction.

use std::sync::Arc;

use subject::overlap::filters_overlap;
use subject::subject::is_literal;

use crate::error::PermissionError;
use crate::permissions::{Permissions, PermissionsConfig, SubjectPermission, SubscribeVerdict, passes_allow_lists};

/// Permissions that must all allow a subject.
#[derive(Clone, Debug, Default)]
pub struct PeerRules {
    /// Each has the same subjects for publishing and subscribing.
    parts: Vec<Arc<Permissions>>,
    /// Whether allow lists apply to the subjects of MQTT sessions.
    restricts_sessions: bool,
}

impl PeerRules {
    /// Adds a permission, if there is one. Roles are not expanded: a hub that knows them sends their subjects.
    ///
    /// # Errors
    /// A rule whose subject or queue group is not valid.
    pub fn and(mut self, permission: Option<&SubjectPermission>) -> Result<Self, PermissionError> {
        if let Some(permission) = permission.filter(|permission| **permission != SubjectPermission::default()) {
            let both = || Some(permission.clone());
            let config = PermissionsConfig { publish: both(), subscribe: both(), responses: None };
            self.parts.push(Arc::new(Permissions::compile_subjects(config)?));
        }
        Ok(self)
    }

    /// Applies allow lists to the subjects of MQTT sessions, unless the permissions of the leafnode's user reach JetStream.
    #[must_use]
    pub fn of_leafnode_user(self, user: &PermissionsConfig) -> Self {
        Self { restricts_sessions: !user.reaches_jetstream(), ..self }
    }

    /// The verdict on a subject of MQTT to which only deny rules apply; `None` for all others.
    #[inline]
    fn allow_mqtt(&self, subject: &[u8], queue: Option<&[u8]>) -> Option<bool> {
        passes_allow_lists(subject, || !self.restricts_sessions)
            .then(|| !self.parts.iter().any(|part| part.is_denied(subject, queue)))
    }

    /// Whether a message may cross, for a queue group or for plain subscriptions.
    ///
    /// A message for a queue group also reaches the plain subscriptions on the other side. So a rule that names a group can only
    /// restrict: by itself, it allows nothing.
    pub fn allow_message(&self, subject: &[u8], queue: Option<&[u8]>) -> bool {
        if let Some(is_allowed) = self.allow_mqtt(subject, queue) {
            return is_allowed;
        }
        self.parts.iter().all(|part| part.may_publish(subject) && (queue.is_none() || part.may_deliver(subject, queue)))
    }

    /// Whether the topic in the subject of a stored MQTT message may not cross.
    pub fn withhold(&self, stored: &[u8]) -> bool {
        self.parts.iter().any(|part| part.is_withheld(stored, None))
    }

    /// Whether interest may cross a route: it must lie within the allowed subjects.
    pub fn allow_interest(&self, subject: &[u8], queue: Option<&[u8]>) -> bool {
        if let Some(is_allowed) = self.allow_mqtt(subject, queue) {
            return is_allowed;
        }
        self.parts.iter().all(|part| part.may_subscribe(subject, queue) != SubscribeVerdict::Denied)
    }

    /// Whether interest may cross a leafnode connection: it must include an allowed subject.
    pub fn allow_part_of(&self, subject: &[u8], queue: Option<&[u8]>) -> bool {
        if let Some(is_allowed) = self.allow_mqtt(subject, queue) {
            return is_allowed;
        }
        self.parts.iter().all(|part| {
            let mut allowed = part.config().subscribe.iter().flat_map(|rules| rules.allow.iter().flatten());
            part.may_deliver(subject, None) && part.may_deliver(subject, queue)
                || !is_literal(subject)
                    && !part.is_denied(subject, queue)
                    && allowed.any(|rule| filters_overlap(&rule.subject, subject))
        })
    }
}

impl PartialEq for PeerRules {
    fn eq(&self, other: &Self) -> bool {
        self.restricts_sessions == other.restricts_sessions
            && self.parts.iter().map(|part| part.config()).eq(other.parts.iter().map(|part| part.config()))
    }
}
