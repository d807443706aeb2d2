//! Roles: entries of `publish.allow` that stand for the subjects of a task, such as `$ROLE.kv-read.CONFIG`.
//!
//! A role has the form of a subject, so JWTs, templates and callouts carry it unchanged.
//!
//! `Permissions::compile` replaces a role with plain subjects. A subject cannot tell a reader's own consumer from that of
//! a worker, so it also keeps which subjects are [only for reading](Permissions::is_only_for_reading). The server
//! restricts those requests further.
//!
//! A malformed role is an error, since the allow list might be empty without it, and allow everything. In a template,
//! only the pattern can make an entry a role, and a user's name cannot. `PeerRules` expands nothing: a role that a
//! nats-server sends to its leafnode grants nothing on that hub either.
//!
//! The subjects follow what the official clients send. So a reader of objects may use `STREAM.NAMES`, and sees the
//! names of all streams unless a deny rule prevents it. `CONSUMER.DURABLE.CREATE` can do no more than
//! `CONSUMER.CREATE`. The domain and the account hash of acknowledgements are wildcards, because permissions must not
//! depend on the server that compiles them.

use std::collections::BTreeSet;

use super::{Permissions, PermissionsConfig, SubjectRule};
use crate::error::{PermissionError, RoleError, RoleProblem};
use crate::rule_set::RuleSet;

/// The first token of a role.
const PREFIX: &str = "$ROLE";

/// The longest name of a stream or consumer.
const NAME_BYTES_MAX: usize = 255;

/// A well-formed role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Role {
    text: String,
    subjects: Vec<String>,
    /// So many of the first subjects are for reading.
    reading_count: usize,
}

/// What the permissions of a user with a reading role keep beside their rules.
#[derive(Clone, Debug)]
pub(super) struct ReadingRoles {
    /// The permissions with their roles.
    written: PermissionsConfig,
    /// What the user's plain subjects and the other parts of its roles allow.
    allowed_otherwise: RuleSet,
}

// In the tables, `{S}` is the stream, `{C}` the consumer and `{B}` the bucket. A subject without `$` follows `$JS.API.`.

const INFO: &[&str] = &["INFO"];

const CONSUME: &[&str] = &["STREAM.INFO.{S}", "CONSUMER.INFO.{S}.{C}", "CONSUMER.MSG.NEXT.{S}.{C}"];

/// The long form has a domain and an account hash before the stream, and only the number of tokens distinguishes it from
/// the short form. `$JS.ACK.{S}.>` would match the long form of every stream if `{S}` were the name of the domain.
const ACKNOWLEDGE: &[&str] = &["$JS.ACK.{S}.{C}.*.*.*.*.*", "$JS.ACK.*.*.{S}.{C}.*.*.*.*.>"];

/// Both forms, as in [`ACKNOWLEDGE`].
const FLOW_CONTROL: &[&str] = &["$JS.FC.{S}.{C}.*", "$JS.FC.*.*.{S}.{C}.*"];

const READ: &[&str] = &[
    "STREAM.MSG.GET.{S}",
    "DIRECT.GET.{S}",
    "DIRECT.GET.{S}.>",
    "CONSUMER.CREATE.{S}",
    "CONSUMER.CREATE.{S}.>",
    "CONSUMER.DURABLE.CREATE.{S}.*",
    "CONSUMER.DELETE.{S}.*",
];

/// No role creates, updates, restores or undeletes a stream: its configuration can name any other stream as a source.
const MANAGE: &[&str] = &[
    "STREAM.DELETE.{S}",
    "STREAM.PURGE.{S}",
    "STREAM.MSG.DELETE.{S}",
    "STREAM.SNAPSHOT.{S}",
    "STREAM.LEADER.STEPDOWN.{S}",
    "STREAM.PEER.REMOVE.{S}",
    "STREAM.PEER.EVACUATE.{S}",
    "STREAM.PEER.PLAN.{S}",
    "STREAM.CANCEL_MOVE.{S}",
    "STREAM.RESCUE.{S}",
    "STREAM.HASH.{S}",
    "CONSUMER.NAMES.{S}",
    "CONSUMER.LIST.{S}",
    "CONSUMER.PAUSE.{S}.*",
    "CONSUMER.UNPIN.{S}.*",
    "CONSUMER.RESET.{S}.*",
    "CONSUMER.PENDING.{S}.*",
    "CONSUMER.LEADER.STEPDOWN.{S}.*",
    "CONSUMER.PEER.REMOVE.{S}.*",
    "CONSUMER.PEER.EVACUATE.{S}.*",
    "$JS.SNAPSHOT.ACK.{S}.>",
];

const KV_WRITE: &[&str] = &["$KV.{B}.>"];

/// Observed: nats-py 2.16 finds the stream of a bucket by its subject before it gets or lists objects.
const OBJECT_READ: &[&str] = &["STREAM.NAMES"];

const OBJECT_WRITE: &[&str] = &["$O.{B}.>", "STREAM.PURGE.{S}"];

const LIST: &[&str] = &["STREAM.NAMES", "STREAM.LIST"];

impl Role {
    /// Whether an entry of a permission is meant as a role, even if it is malformed.
    pub fn is_meant(text: &str) -> bool {
        text.split(['.', ' ']).next().is_some_and(|first| first.eq_ignore_ascii_case(PREFIX))
    }

    /// Reads an entry of `publish.allow`; `None` if it is a plain subject.
    ///
    /// # Errors
    /// The entry is meant as a role, but is malformed.
    pub fn parse(text: &str) -> Result<Option<Self>, RoleError> {
        if !Self::is_meant(text) {
            return Ok(None);
        }
        expand(text).map(Some).map_err(|problem| RoleError { role: text.to_owned(), problem })
    }

    /// Checks an entry of any list other than `publish.allow`.
    ///
    /// # Errors
    /// The entry is meant as a role. On nats-server, a denied role would deny nothing.
    pub fn forbid(text: &str) -> Result<(), RoleError> {
        if Self::is_meant(text) {
            return Err(RoleError { role: text.to_owned(), problem: RoleProblem::Misplaced });
        }
        Ok(())
    }

    /// The role as it is written.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// The subjects that the role allows publishing to; never empty.
    pub fn subjects(&self) -> &[String] {
        &self.subjects
    }

    fn subjects_beside_reading(&self) -> &[String] {
        &self.subjects[self.reading_count..]
    }
}

impl ReadingRoles {
    /// Returns `None` if none of the `roles` of these permissions has subjects for reading.
    pub(super) fn compile(written: &PermissionsConfig, roles: &[Role]) -> Result<Option<Box<Self>>, PermissionError> {
        if roles.iter().all(|role| role.reading_count == 0) {
            return Ok(None);
        }
        let others = written.with_subjects_of(roles, Role::subjects_beside_reading);
        let allowed = others.publish.and_then(|permission| permission.allow).unwrap_or_default();
        Ok(Some(Box::new(Self { written: written.clone(), allowed_otherwise: RuleSet::compile(&allowed)? })))
    }
}

type Tables = &'static [&'static [&'static str]];

fn expand(text: &str) -> Result<Role, RoleProblem> {
    let tokens: Vec<&str> = text.split('.').collect();
    let [PREFIX, kind, names @ ..] = tokens.as_slice() else { return Err(RoleProblem::Unknown) };
    let (reading, others, stream_prefix): (Tables, Tables, &str) = match *kind {
        "consume" => (&[], &[INFO, CONSUME, ACKNOWLEDGE, FLOW_CONTROL], ""),
        "read" => (&[INFO, CONSUME, READ, FLOW_CONTROL], &[], ""),
        "manage" => (&[], &[INFO, CONSUME, READ, MANAGE, ACKNOWLEDGE, FLOW_CONTROL], ""),
        "kv-read" => (&[INFO, CONSUME, READ, FLOW_CONTROL], &[], "KV_"),
        "kv-write" => (&[INFO, CONSUME, READ, FLOW_CONTROL], &[KV_WRITE], "KV_"),
        "object-read" => (&[INFO, CONSUME, READ, OBJECT_READ, FLOW_CONTROL], &[], "OBJ_"),
        "object-write" => (&[INFO, CONSUME, READ, OBJECT_READ, FLOW_CONTROL], &[OBJECT_WRITE], "OBJ_"),
        "list" => (&[INFO, LIST], &[], ""),
        _ => return Err(RoleProblem::Unknown),
    };
    let (name, consumer) = match (*kind, names) {
        ("list", []) => ("*", "*"),
        ("list", _) => return Err(RoleProblem::TakesNothing),
        ("consume", [stream, consumer]) => (*stream, *consumer),
        ("consume", _) => return Err(RoleProblem::NeedsConsumer),
        (_, [name]) => (*name, "*"),
        ("read" | "manage", _) => return Err(RoleProblem::NeedsStream),
        (_, _) => return Err(RoleProblem::NeedsBucket),
    };
    let stream = format!("{stream_prefix}{name}");
    let is_for_bucket = !stream_prefix.is_empty();
    if is_for_bucket && !(is_bucket(name) && is_name(&stream)) {
        return Err(RoleProblem::BucketInvalid);
    }
    if ![&stream, consumer].iter().all(|name| *name == "*" || is_name(name)) {
        return Err(RoleProblem::NameInvalid);
    }
    // Token by token, because a name may itself look like a placeholder.
    let fill = |pattern: &&str| {
        let tokens = pattern.split('.').map(|token| match token {
            "{S}" => stream.as_str(),
            "{C}" => consumer,
            "{B}" => name,
            literal => literal,
        });
        let prefix = if pattern.starts_with('$') { "" } else { "$JS.API." };
        format!("{prefix}{}", Vec::from_iter(tokens).join("."))
    };
    let subjects = reading.iter().chain(others).copied().flatten().map(fill).collect();
    let reading_count = reading.iter().map(|table| table.len()).sum();
    Ok(Role { text: text.to_owned(), subjects, reading_count })
}

/// Whether a stream or consumer can have this name.
fn is_name(name: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.contains([' ', '\t', '\r', '\n', '\u{c}', '*', '>', '\\', '/'])
}

fn is_bucket(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'))
}

impl PermissionsConfig {
    /// The roles in `publish.allow`.
    ///
    /// # Errors
    /// A role is malformed, or is in another list.
    pub fn roles(&self) -> Result<Vec<Role>, RoleError> {
        let denied = self.publish.iter().chain(&self.subscribe).flat_map(|permission| &permission.deny);
        let subscribed = self.subscribe.iter().flat_map(|permission| permission.allow.iter().flatten());
        denied.chain(subscribed).try_for_each(|rule| Role::forbid(&rule.subject))?;
        let published = self.publish.iter().flat_map(|permission| permission.allow.iter().flatten());
        published.filter_map(|rule| Role::parse(&rule.subject).transpose()).collect()
    }

    /// The same permissions with the `subjects` of their roles, each once, after the plain subjects.
    pub(super) fn with_subjects_of(&self, roles: &[Role], subjects: fn(&Role) -> &[String]) -> Self {
        let mut expanded = self.clone();
        if let Some(allow) = expanded.publish.as_mut().and_then(|permission| permission.allow.as_mut()) {
            allow.retain(|rule| !Role::is_meant(&rule.subject));
            let mut seen = BTreeSet::new();
            let subjects = roles.iter().flat_map(subjects).filter(|subject| seen.insert(*subject));
            allow.extend(subjects.map(|subject| SubjectRule { subject: subject.clone(), queue: None }));
        }
        expanded
    }
}

impl Permissions {
    /// Whether the user may publish to a subject, but only because a role lets it read.
    #[inline]
    pub fn is_only_for_reading(&self, subject: &[u8]) -> bool {
        let Some(reading) = &self.reading else { return false };
        !reading.allowed_otherwise.matches_plain(subject) && self.may_publish(subject)
    }

    /// A configuration that compiles to these permissions. Unlike [`Permissions::config`], it keeps the reading roles.
    pub fn source(&self) -> &PermissionsConfig {
        self.reading.as_ref().map_or(&self.config, |reading| &reading.written)
    }

    /// What the tools say about a user with roles for whom [`Permissions::shares_inboxes`] holds.
    pub const SHARED_INBOXES: &str = "can subscribe to the inboxes of other users, and so read streams that its roles do \
        not name; allow subscribing only to a private prefix such as \"_INBOX_name.>\", and set that prefix in the client";

    /// Whether the user can receive responses to other clients, under the default prefix or under any prefix.
    pub fn shares_inboxes(&self) -> bool {
        // `?` stands for a random token, which only a wildcard matches.
        [b"_INBOX.?".as_slice(), b"_INBOX.?.?", b"?.?", b"?.?.?"].into_iter().any(|inbox| {
            let found = self.subscribe.allow.as_ref().map(|allow| allow.find(inbox, None));
            found.is_none_or(|found| found.plain || found.any_queue) && !self.is_denied(inbox, None)
        })
    }
}
