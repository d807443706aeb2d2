//! Which rule decides about a subject, for people.
//!
//! Nothing here matches subjects. The verdict is that of the functions that sessions call, and a rule is found by asking the same
//! functions about permissions that have only this rule.

use std::fmt;

use super::{Permissions, PermissionsConfig, SubjectPermission, SubjectRule, SubscribeVerdict};

/// Why a client may use a subject, or may not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DecidingRule {
    /// No list of allowed subjects exists, and no deny rule matches.
    Unrestricted,
    Allow(SubjectRule),
    Deny(SubjectRule),
    /// No rule of the list of allowed subjects matches.
    NotAllowed,
    /// The same, but `allow_responses` applies to the reply subjects of received requests.
    OnlyResponses,
    /// A role allows the request, unless it would change the stream or the consumers of others.
    ReadingRole,
    /// The subject carries messages or sessions of MQTT that the rules keep from the user.
    Mqtt,
    /// A restricted user needs a rule that names the subject.
    NotNamed(Guarded),
}

/// What a subject does, for which a restricted user needs a rule that names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Guarded {
    /// It requests the events, which name the streams, subjects and clients of the whole account.
    Events,
    /// It adds a dead letter, which the next redrive publishes to the subject in its header, with the operator's permissions.
    DeadLetters,
}

impl fmt::Display for Guarded {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::Events => "a restricted user needs an allow rule that starts with $SYS for events",
            Self::DeadLetters => "a restricted user needs an allow rule that starts with $DLQ for dead letters",
        })
    }
}

impl DecidingRule {
    pub fn allows(&self) -> bool {
        matches!(self, Self::Unrestricted | Self::Allow(_) | Self::ReadingRole)
    }
}

impl fmt::Display for DecidingRule {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = |rule: &SubjectRule| match &rule.queue {
            Some(queue) => format!("{} {queue}", rule.subject),
            None => rule.subject.clone(),
        };
        match self {
            Self::Unrestricted => out.write_str("it has no allow list, and no deny rule matches"),
            Self::Allow(rule) => write!(out, "the allow rule {:?} matches", text(rule)),
            Self::Deny(rule) => write!(out, "the deny rule {:?} matches", text(rule)),
            Self::NotAllowed => out.write_str("no allow rule matches"),
            Self::OnlyResponses => out.write_str("no allow rule matches, and allow_responses only covers responses"),
            Self::ReadingRole => out.write_str("a role allows it, but only for requests that read"),
            Self::Mqtt => out.write_str("the subject carries MQTT topics or sessions that its rules do not allow"),
            Self::NotNamed(guarded) => guarded.fmt(out),
        }
    }
}

impl Permissions {
    /// Explains [`Self::client_may_publish`], and the exception of [`Self::is_only_for_reading`].
    pub fn rule_for_publishing(&self, subject: &[u8]) -> DecidingRule {
        let rules = self.config.publish.clone().unwrap_or_default();
        let passes = |publish| {
            let config = PermissionsConfig { publish: Some(publish), ..PermissionsConfig::default() };
            Self::compile_subjects(config).is_ok_and(|alone| alone.may_publish(subject))
        };
        if self.client_may_publish(subject) {
            let rule = rules.allow.into_iter().flatten().find(|rule| passes(allowing(rule)));
            return rule.map_or(DecidingRule::Unrestricted, DecidingRule::Allow);
        }
        if self.is_only_for_reading(subject) {
            return DecidingRule::ReadingRole;
        }
        if self.may_publish(subject) {
            return self.missing_named_rule(subject).map_or(DecidingRule::Mqtt, DecidingRule::NotNamed);
        }
        match rules.deny.into_iter().find(|rule| !passes(denying(rule))) {
            Some(rule) => DecidingRule::Deny(rule),
            None if self.config.responses.is_some() => DecidingRule::OnlyResponses,
            None => DecidingRule::NotAllowed,
        }
    }

    /// Explains [`Self::client_may_subscribe`].
    pub fn rule_for_subscribing(&self, subject: &[u8], queue: Option<&[u8]>) -> DecidingRule {
        let rules = self.config.subscribe.clone().unwrap_or_default();
        let passes = |subscribe| {
            let config = PermissionsConfig { subscribe: Some(subscribe), ..PermissionsConfig::default() };
            let verdict = Self::compile_subjects(config).map(|alone| alone.may_subscribe(subject, queue));
            verdict.is_ok_and(|verdict| verdict != SubscribeVerdict::Denied)
        };
        if self.client_may_subscribe(subject, queue) != SubscribeVerdict::Denied {
            // Rules that name a queue decide alone about queues.
            let matching = rules.allow.into_iter().flatten().filter(|rule| passes(allowing(rule)));
            let rule = matching.min_by_key(|rule| rule.queue.is_none());
            return rule.map_or(DecidingRule::Unrestricted, DecidingRule::Allow);
        }
        if self.may_subscribe(subject, queue) != SubscribeVerdict::Denied {
            return DecidingRule::Mqtt;
        }
        let rule = rules.deny.into_iter().find(|rule| !passes(denying(rule)));
        rule.map_or(DecidingRule::NotAllowed, DecidingRule::Deny)
    }
}

fn allowing(rule: &SubjectRule) -> SubjectPermission {
    SubjectPermission { allow: Some(vec![rule.clone()]), deny: Vec::new() }
}

fn denying(rule: &SubjectRule) -> SubjectPermission {
    SubjectPermission { allow: None, deny: vec![rule.clone()] }
}
