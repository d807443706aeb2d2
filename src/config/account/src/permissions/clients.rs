//! The permissions of a client: its rules also apply to the topics in the subjects of MQTT.
//!
//! The subject of a stored message is judged by its topic as well. The subjects of sessions show no topic, so they are only for
//! users who have all stored messages anyway. MQTT clients need none of these subjects, because the server acts for them.

use subject::subject::is_literal;

use super::{Permissions, Rules, SubscribeVerdict};
use crate::mqtt_subjects::{self, MESSAGES, RESERVED};
use crate::rule_set::RuleSet;

impl Permissions {
    /// Whether a client may publish any message to a subject, as it is. A request that
    /// [only a reading role allows](Permissions::is_only_for_reading) is not such a message.
    pub fn client_may_publish(&self, subject: &[u8]) -> bool {
        self.may_publish(subject)
            && !self.publish.withholds(subject, None)
            && self.missing_named_rule(subject).is_none()
            && !self.is_only_for_reading(subject)
    }

    /// Whether a client may name a reply subject. A stream of MQTT would store the response, which may be the client's own text.
    pub fn client_may_ask_for(&self, reply: &[u8]) -> bool {
        !reply.starts_with(RESERVED.as_bytes()) || self.client_may_publish(reply)
    }

    /// [`Permissions::may_subscribe`] for a client.
    pub fn client_may_subscribe(&self, subject: &[u8], queue: Option<&[u8]>) -> SubscribeVerdict {
        let verdict = self.may_subscribe(subject, queue);
        if self.is_withheld(subject, queue) {
            return SubscribeVerdict::Denied;
        }
        let may_match_withheld = verdict == SubscribeVerdict::Allowed
            && !is_literal(subject)
            && !self.subscribe.permits_all_of(b">")
            && mqtt_subjects::overlap(subject);
        if may_match_withheld { SubscribeVerdict::AllowedFiltered } else { verdict }
    }

    /// Whether a client must not receive a subject of MQTT, whatever the rules say about the subject itself.
    #[inline]
    pub fn is_withheld(&self, subject: &[u8], queue: Option<&[u8]>) -> bool {
        self.subscribe.withholds(subject, queue)
    }
}

impl Rules {
    #[inline]
    pub(super) fn withholds(&self, subject: &[u8], queue: Option<&[u8]>) -> bool {
        subject.starts_with(RESERVED.as_bytes()) && self.withholds_reserved(subject, queue)
    }

    fn withholds_reserved(&self, subject: &[u8], queue: Option<&[u8]>) -> bool {
        let Some(topic) = mqtt_subjects::topic_of(subject) else {
            return mqtt_subjects::is_of_sessions(subject) && !self.permits_all_of(format!("{MESSAGES}>").as_bytes());
        };
        let matches = |rules: &RuleSet| {
            let found = rules.find(topic, queue);
            found.plain || found.queue
        };
        // An allow rule such as `*.*.*.status` is not meant for stored messages; `$MQTT.msgs.>` is.
        self.deny.as_ref().is_some_and(matches)
            || self.allow.as_ref().is_some_and(|allow| !matches(allow) && !allow.names(RESERVED, subject))
    }
}
