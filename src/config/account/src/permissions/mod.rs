//! Allow and deny rules for publishing and subscribing, as configured and compiled.
//!
//! Every path that publishes, subscribes or delivers asks the same three functions of [`Permissions`]. Deny always
//! wins: over every allow rule, for queue subscriptions as for plain ones, and, where a subscription holds more than its
//! user may see, at the delivery of each message. `clients.rs` and `leafnodes.rs` add the subjects that carry MQTT messages,
//! `named_rules.rs` events and dead letters, and `callout.rs` the subjects of an auth callout.

mod callout;
mod clients;
mod deciding_rule;
mod leafnodes;
mod named_rules;
mod role;

use std::time::Duration;

use subject::subject::{is_literal, tokens};

use crate::error::PermissionError;
use crate::rule_set::RuleSet;
pub use deciding_rule::{DecidingRule, Guarded};
pub(crate) use leafnodes::passes_allow_lists;
use role::ReadingRoles;
pub use role::Role;

/// One subject of a rule; subscribe rules may name a queue (`"orders.> workers"`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubjectRule {
    /// A subject, which may hold wildcards.
    pub subject: String,
    /// The queue the rule is about; it may hold wildcards. `None` means any use of the subject.
    pub queue: Option<String>,
}

/// What one direction (publish or subscribe) permits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SubjectPermission {
    /// `None` allows everything that is not denied.
    pub allow: Option<Vec<SubjectRule>>,
    /// Denied whatever `allow` says.
    pub deny: Vec<SubjectRule>,
}

/// The temporary right to publish to the reply subjects of received messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResponsePermission {
    /// How many responses a request allows; negative means any number.
    pub messages_max: i64,
    /// How long after the request; zero or negative in the file means for ever, here `None`.
    pub expires: Option<Duration>,
}

/// The permissions of a user as configured.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PermissionsConfig {
    /// `None` means no rule at all for publishing.
    pub publish: Option<SubjectPermission>,
    /// `None` means no rule at all for subscribing.
    pub subscribe: Option<SubjectPermission>,
    /// `allow_responses`.
    pub responses: Option<ResponsePermission>,
}

/// The queue group that servers keep for themselves; no client joins it.
const RESERVED_QUEUE: &[u8] = b"_sys_";

/// What becomes of a subscription.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SubscribeVerdict {
    /// The client is told of the violation.
    Denied,
    /// Every message that matches may be delivered.
    Allowed,
    /// The subscription stands, but each message has to pass [`Permissions::may_deliver`].
    AllowedFiltered,
}

/// What a user may publish and subscribe to; immutable, shared by the user's connections.
#[derive(Clone, Debug, Default)]
pub struct Permissions {
    config: PermissionsConfig,
    publish: Rules,
    subscribe: Rules,
    /// `None` unless a role lets the user read.
    reading: Option<Box<ReadingRoles>>,
    is_in_callout_account: bool,
}

/// The compiled rules of one direction; `None` is a list that is not there.
#[derive(Clone, Debug, Default)]
struct Rules {
    allow: Option<RuleSet>,
    deny: Option<RuleSet>,
    /// Whether `deny` has a rule that the server has not added itself.
    has_own_denials: bool,
}

impl Rules {
    /// An empty allow list counts as none, as it does in the configuration file.
    fn compile(config: Option<&SubjectPermission>) -> Result<Self, PermissionError> {
        let Some(config) = config else { return Ok(Self::default()) };
        let compile = |rules: &[SubjectRule]| (!rules.is_empty()).then(|| RuleSet::compile(rules)).transpose();
        Ok(Self {
            allow: compile(config.allow.as_deref().unwrap_or_default())?,
            deny: compile(&config.deny)?,
            has_own_denials: !config.deny.is_empty(),
        })
    }

    /// Whether the configuration denies nothing at all, and allows the whole filter.
    fn permits_all_of(&self, filter: &[u8]) -> bool {
        !self.has_own_denials && self.allow.as_ref().is_none_or(|allow| allow.covers(filter, None))
    }
}

impl Permissions {
    /// Compiles the permissions of a user, and expands its roles.
    ///
    /// With `allow_responses` and no list of allowed publish subjects, nothing but responses may be published.
    ///
    /// # Errors
    /// A rule whose subject or queue is not valid, or a role that is malformed or misplaced. Nothing is left out, because
    /// an allow list that becomes empty would allow everything.
    ///
    /// Source: NATS documentation, "Authorization".
    pub fn compile(config: &PermissionsConfig) -> Result<Self, PermissionError> {
        let roles = config.roles()?;
        let permissions = Self::compile_subjects(config.with_subjects_of(&roles, Role::subjects))?;
        Ok(Self { reading: ReadingRoles::compile(config, &roles)?, ..permissions })
    }

    /// Compiles rules in which a role is a subject like any other, as it is for nats-server.
    pub(crate) fn compile_subjects(config: PermissionsConfig) -> Result<Self, PermissionError> {
        let mut publish = Rules::compile(config.publish.as_ref())?;
        if config.responses.is_some() && publish.allow.is_none() {
            publish.allow = Some(RuleSet::compile(&[])?);
        }
        let subscribe = Rules::compile(config.subscribe.as_ref())?;
        Ok(Self { config, publish, subscribe, reading: None, is_in_callout_account: false })
    }

    /// The permissions of a user without any rule: everything is allowed.
    pub fn unrestricted() -> Self {
        Self::default()
    }

    /// The permissions as configured, with the subjects of roles instead of the roles.
    pub fn config(&self) -> &PermissionsConfig {
        &self.config
    }

    /// Whether there is no rule for publishing, so that [`Permissions::may_publish`] need not be asked.
    pub fn publishes_anything(&self) -> bool {
        self.publish.allow.is_none() && self.publish.deny.is_none()
    }

    /// Whether the user may publish to a subject. Responses are a matter of [`crate::ReplyPermits`].
    pub fn may_publish(&self, subject: &[u8]) -> bool {
        self.publish.allow.as_ref().is_none_or(|allow| !has_empty_token(subject) && allow.matches_plain(subject))
            && self.publish.deny.as_ref().is_none_or(|deny| {
                let is_denied = |subject: &[u8]| deny.matches_plain(subject);
                !is_denied(subject) && !short_form(subject).is_some_and(|short| is_denied(&short))
            })
    }

    /// Whether `allow_responses` may open a reply subject that the rules do not allow.
    ///
    /// A user can send a request to itself, with any reply subject. That must not lift the restrictions that the server adds.
    pub fn may_respond_to(&self, reply: &[u8]) -> bool {
        !self.is_only_for_reading(reply) && self.missing_named_rule(reply).is_none() && !self.withholds_callout(reply)
    }

    /// Whether the user may subscribe to a subject, which may hold wildcards, alone or in a queue.
    ///
    /// Where queue rules speak of a subject, they alone decide which queues may use it: `["foo", "foo v1"]` allows
    /// `foo` without a queue, and with the queue `v1`.
    ///
    /// Observed: nats-server 2.15.1 takes the last token `>` of a subscription for one that a rule's `*` allows, and then
    /// delivers deeper subjects too. Such a subscription stands here as well, but only what is allowed is delivered.
    pub fn may_subscribe(&self, subject: &[u8], queue: Option<&[u8]>) -> SubscribeVerdict {
        let queue = queue.filter(|queue| !queue.is_empty());
        let is_allowed = self.subscribe.allow.is_none() || !has_empty_token(subject);
        let is_allowed = is_allowed && queue != Some(RESERVED_QUEUE) && self.allows_subscription(subject, queue);
        if !is_allowed || self.is_denied(subject, queue) {
            return SubscribeVerdict::Denied;
        }
        let has_queue_rules = queue.is_some() && self.has_queue_rules();
        if !is_literal(subject) && (has_queue_rules || !self.allows_all_of(subject, queue)) {
            return SubscribeVerdict::AllowedFiltered;
        }
        SubscribeVerdict::Allowed
    }

    /// Whether a message may be delivered to a subscription that was [`SubscribeVerdict::AllowedFiltered`].
    ///
    /// `subject` is the literal subject that the message is delivered on.
    pub fn may_deliver(&self, subject: &[u8], queue: Option<&[u8]>) -> bool {
        let queue = queue.filter(|queue| !queue.is_empty());
        self.allows_subscription(subject, queue) && !self.is_denied(subject, queue)
    }

    /// The one place where allow rules are asked about subscriptions and deliveries: queue rules that speak of a subject
    /// decide alone about queues.
    fn allows_subscription(&self, subject: &[u8], queue: Option<&[u8]>) -> bool {
        self.subscribe.allow.as_ref().is_none_or(|allow| {
            let found = allow.find(subject, queue);
            if queue.is_some() && found.any_queue { found.queue } else { found.plain }
        })
    }

    /// The one place where deny rules are asked about subscriptions and deliveries.
    pub fn is_denied(&self, subject: &[u8], queue: Option<&[u8]>) -> bool {
        self.subscribe.deny.as_ref().is_some_and(|deny| {
            let found = deny.find(subject, queue.filter(|queue| !queue.is_empty()));
            found.plain || found.queue
        })
    }

    /// Whether some allow rule names a queue: then a wildcard may hold subjects that are for other queues.
    fn has_queue_rules(&self) -> bool {
        let allow = self.config.subscribe.as_ref().and_then(|rules| rules.allow.as_ref());
        allow.is_some_and(|rules| rules.iter().any(|rule| rule.queue.is_some()))
    }

    /// Whether no part of a wildcard subject is out of bounds.
    fn allows_all_of(&self, subject: &[u8], queue: Option<&[u8]>) -> bool {
        self.subscribe.allow.as_ref().is_none_or(|allow| allow.covers(subject, queue))
            && self.subscribe.deny.as_ref().is_none_or(|deny| !deny.overlaps(subject, queue))
    }
}

/// Subjects that consumers listen on, and how many tokens follow in the short form.
const CONSUMER_SUBJECTS: [(&[u8], usize); 2] = [(b"$JS.ACK.", 7), (b"$JS.FC.", 3)];

/// The short form of a subject that reaches a consumer in two forms: the long one has a domain and an account hash before the
/// stream.
///
/// Who must not acknowledge the messages of a stream must not do so in the long form either, and rules only name the short
/// one.
fn short_form(subject: &[u8]) -> Option<Vec<u8>> {
    let (prefix, count) = CONSUMER_SUBJECTS.into_iter().find(|(prefix, _)| subject.starts_with(prefix))?;
    let rest = &subject[prefix.len()..];
    let stream = rest.splitn(3, |byte| *byte == b'.').nth(2)?;
    (tokens(rest).count() > count).then(|| [prefix, stream].concat())
}

/// Whether a subject is malformed: no rule allows it, not even `>`.
fn has_empty_token(subject: &[u8]) -> bool {
    tokens(subject).any(<[u8]>::is_empty)
}

#[cfg(test)]
mod tests;
