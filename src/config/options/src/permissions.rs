//! Permission blocks of users, accounts, routes.

use std::time::Duration;

use account::{PermissionsConfig, ResponsePermission, Role, SubjectPermission, SubjectRule};
use clock::parse_duration;
use conf::{ConfEntry, ValueKind};

use crate::field::{Field, FieldKind};
use crate::reader::Reader;
use crate::subjects;

/// Responses to a request when `allow_responses` says no number.
const RESPONSES_MAX: i64 = 1;
/// How long responses are allowed when `allow_responses` says no time.
const RESPONSES_EXPIRE: Duration = Duration::from_secs(120);

pub(crate) const PERMISSIONS: &[Field<PermissionsConfig>] = &[
    Field::new(
        &["publish", "pub", "import"],
        FieldKind::TextOrMap,
        "Subjects to publish to: one, an array, or {allow, deny}; users may also be allowed roles, such as $ROLE.list.",
        |p, e, r| p.publish = read_subjects(e, r, RuleList::WithRoles),
    ),
    Field::new(
        &["subscribe", "sub", "export"],
        FieldKind::TextOrMap,
        "Subjects to subscribe to: one, an array, or {allow, deny}; \"subject queue\" restricts the rule to a queue group.",
        |p, e, r| p.subscribe = read_subjects(e, r, RuleList::WithQueues),
    ),
    Field::new(
        &["allow_responses", "publish_allow_responses"],
        FieldKind::BooleanOrMap,
        "Allow publishing to the reply subjects of received messages: true or {max, expires} (false).",
        read_responses,
    ),
];

/// Reads a permissions map.
pub(crate) fn read(entry: &ConfEntry, reader: &mut Reader<'_>) -> Option<PermissionsConfig> {
    let mut permissions = PermissionsConfig::default();
    reader.block(&mut permissions, entry, PERMISSIONS).then_some(permissions)
}

/// What a list may have besides plain subjects.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RuleList {
    Plain,
    WithQueues,
    WithRoles,
}

/// What `{allow, deny}` holds, and what its allow list may have.
pub(crate) struct SubjectsDraft {
    permission: SubjectPermission,
    list: RuleList,
}

pub(crate) const SUBJECTS: &[Field<SubjectsDraft>] = &[
    Field::new(&["allow"], FieldKind::Texts, "Allowed subjects.", |d, e, r| {
        d.permission.allow = read_allowed(e, r, d.list);
    }),
    Field::new(&["deny"], FieldKind::Texts, "Denied subjects; these override allowed ones.", |d, e, r| {
        d.permission.deny = read_rules(e, r, if d.list == RuleList::WithRoles { RuleList::Plain } else { d.list });
    }),
];

fn read_subjects(entry: &ConfEntry, reader: &mut Reader<'_>, list: RuleList) -> Option<SubjectPermission> {
    match &entry.value.kind {
        ValueKind::Map(map) if map.is_empty() => None,
        ValueKind::Map(map) => {
            let mut draft = SubjectsDraft { permission: SubjectPermission::default(), list };
            reader.map(&mut draft, map, &[SUBJECTS]);
            Some(draft.permission)
        }
        ValueKind::Text(_) | ValueKind::Array(_) => {
            Some(SubjectPermission { allow: read_allowed(entry, reader, list), deny: Vec::new() })
        }
        ValueKind::Integer { .. } | ValueKind::Float(_) | ValueKind::Bool(_) | ValueKind::Time(_) => {
            reader.wrong_type(entry, FieldKind::TextOrMap);
            None
        }
    }
}

/// Reads the allowed subjects. As in nats-server, an empty list is the same as none.
fn read_allowed(entry: &ConfEntry, reader: &mut Reader<'_>, list: RuleList) -> Option<Vec<SubjectRule>> {
    let rules = read_rules(entry, reader, list);
    if rules.is_empty() {
        let message = "an empty list of allowed subjects allows everything; deny \">\" to allow nothing";
        reader.warn(Some(entry.key_position.clone()), message, false);
        return None;
    }
    Some(rules)
}

/// Reads one subject or an array of them.
pub(crate) fn read_rules(entry: &ConfEntry, reader: &mut Reader<'_>, list: RuleList) -> Vec<SubjectRule> {
    let mut rules = Vec::new();
    for (text, position) in reader.texts(entry).unwrap_or_default() {
        let read = if reader.takes_templates { template } else { rule };
        match read(&text, list) {
            Ok(rule) => rules.push(rule),
            Err(reason) => reader.contradiction(&position, reason),
        }
    }
    rules
}

/// Checks an entry of an OIDC rule with a value for each template, and keeps it as it is written.
fn template(text: &str, list: RuleList) -> Result<SubjectRule, String> {
    let example = account::OidcRule::example_entry(text).ok_or_else(|| {
        format!(
            "{text:?} has an invalid template; write {{{{claim(NAME)}}}}, {{{{encoded(NAME)}}}} or {{{{subject()}}}}"
        )
    })?;
    rule(&example, list).map_err(|reason| reason.replace(&format!("{example:?}"), &format!("{text:?}")))?;
    Ok(SubjectRule { subject: text.to_owned(), queue: None })
}

fn rule(text: &str, list: RuleList) -> Result<SubjectRule, String> {
    let as_role =
        if list == RuleList::WithRoles { Role::parse(text).map(drop) } else { Role::forbid(text.trim_start()) };
    as_role.map_err(|error| error.to_string())?;
    if subjects::is_valid(text) {
        return Ok(SubjectRule { subject: text.to_owned(), queue: None });
    }
    let bad_subject = |subject: &str| Err(format!("subject {subject:?} is not a valid subject"));
    let parts: Vec<&str> = text.split_whitespace().collect();
    match parts.as_slice() {
        [subject, queue] if list == RuleList::WithQueues => {
            if !subjects::is_valid(subject) {
                return bad_subject(subject);
            }
            if !subjects::is_valid(queue) {
                return Err(format!("queue {queue:?} is not a valid queue"));
            }
            Ok(SubjectRule { subject: (*subject).to_owned(), queue: Some((*queue).to_owned()) })
        }
        _ => bad_subject(text),
    }
}

pub(crate) const RESPONSES: &[Field<ResponsePermission>] = &[
    Field::from_integer(
        &["max", "max_msgs", "max_messages", "max_responses"],
        "Maximum number of responses per request; negative: no limit (1).",
        |p, number| {
            if number != 0 {
                p.messages_max = number;
            }
        },
    ),
    Field::new(
        &["expires", "expiration", "ttl"],
        FieldKind::StrictDuration,
        "Time in which responses are allowed; negative: no limit (2m).",
        |p, e, r| {
            if let ValueKind::Text(text) = &e.value.kind
                && text.strip_prefix('-').and_then(parse_duration).is_some_and(|duration| !duration.is_zero())
            {
                p.expires = None;
            } else if let Some(expires) = r.strict_duration(e).filter(|expires| !expires.is_zero()) {
                p.expires = Some(expires);
            }
        },
    ),
];

fn read_responses(permissions: &mut PermissionsConfig, entry: &ConfEntry, reader: &mut Reader<'_>) {
    let mut responses = ResponsePermission { messages_max: RESPONSES_MAX, expires: Some(RESPONSES_EXPIRE) };
    if let Some(map) = entry.value.kind.as_map() {
        reader.map(&mut responses, map, &[RESPONSES]);
    } else {
        match entry.value.kind.as_bool() {
            Some(true) => {}
            Some(false) => return,
            None => {
                reader.wrong_type(entry, FieldKind::BooleanOrMap);
                return;
            }
        }
    }
    permissions.responses = Some(responses);
}
