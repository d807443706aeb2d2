//! The permissions of a leafnode's user, for the subjects that carry MQTT messages.
//!
//! An allow list names topics, and not the subjects below `$MQTT.` that servers use for them. So a stored message passes it by
//! its topic. The subjects of sessions pass it if the connection may use JetStream, because only then can sessions be stored on
//! the other side.
//!
//! Observed: nats-server 2.15.1 applies no allow list of a link to the subjects below `$MQTT.`.

use subject::overlap::filters_overlap;

use super::{Permissions, PermissionsConfig, SubjectPermission};
use crate::mqtt_subjects::{self, RESERVED};

impl Permissions {
    /// [`Permissions::may_publish`] for a leafnode. A stored message must also pass [`Permissions::withholds_publishing`].
    pub fn leafnode_may_publish(&self, subject: &[u8]) -> bool {
        if passes_allow_lists(subject, || self.config.reaches_jetstream()) {
            return !self.publish.deny.as_ref().is_some_and(|deny| deny.matches_plain(subject));
        }
        self.may_publish(subject)
    }

    /// Whether the topic in the subject of a stored message may not be published.
    pub fn withholds_publishing(&self, stored: &[u8]) -> bool {
        self.publish.withholds(stored, None)
    }
}

impl PermissionsConfig {
    /// Whether the allow lists let a leafnode use the JetStream of its hub, or name the leafnode's own for the hub.
    pub fn reaches_jetstream(&self) -> bool {
        let names_jetstream = |permission: Option<&SubjectPermission>| {
            let rules = permission?.allow.as_ref().filter(|rules| !rules.is_empty())?;
            Some(
                rules
                    .iter()
                    .any(|rule| ["$JS.API.>", "$JS.*.API.>"].iter().any(|api| filters_overlap(&rule.subject, api))),
            )
        };
        names_jetstream(self.publish.as_ref()).unwrap_or(self.responses.is_none())
            || names_jetstream(self.subscribe.as_ref()).unwrap_or(false)
    }
}

/// Whether the allow lists of a link do not apply to a subject itself. Its deny rules always do.
#[inline]
pub(crate) fn passes_allow_lists(subject: &[u8], carries_sessions: impl FnOnce() -> bool) -> bool {
    subject.starts_with(RESERVED.as_bytes())
        && (mqtt_subjects::topic_of(subject).is_some()
            || (mqtt_subjects::is_of_sessions(subject) && carries_sessions()))
}
