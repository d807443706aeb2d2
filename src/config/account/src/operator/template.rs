//! Permission templates of scoped signing keys, such as `team.{{tag(team)}}.{{name()}}.>`.

use jwt::Claims;
use jwt::claims::{Account, User, UserRights};

use super::ClaimsError;
use super::rights::{check_rights, is_rule};
use crate::error::RoleError;
use crate::permissions::Role;

/// The subjects that one list may expand to, including those of its roles, and the bytes of each.
pub(crate) const SUBJECTS_MAX: usize = 4096;
const SUBJECT_BYTES_MAX: usize = 4096;

/// Checks a template as far as that is possible without a user. Each call in a role counts as a part of one name.
///
/// # Errors
/// The first value for which a server would reject the users.
pub fn check_template(template: &UserRights) -> Result<(), ClaimsError> {
    let mut rights = template.clone();
    for pattern in rights.permissions.publish.allow.iter_mut().filter(|pattern| Role::is_meant(pattern)) {
        let mut parts = pattern.split("{{");
        let start = parts.next().unwrap_or_default().to_owned();
        let example = parts.fold(start, |text, part| match part.split_once("}}") {
            Some((_, literal)) => format!("{text}x{literal}"),
            None => format!("{text}{{{{{part}"),
        });
        let has_open_kind = pattern.split('.').nth(1).is_some_and(|kind| kind.contains("{{"));
        if !has_open_kind {
            Role::parse(&example).map_err(|error| RoleError { role: pattern.clone(), ..error })?;
        }
        "checked".clone_into(pattern);
    }
    check_rights(&rights)
}

/// The rights of a user; `None` if the template is invalid or too large, or a denied subject lacks a value.
///
/// A role stays in its list even if a value has made it malformed, so that the login fails. Values alone never make a role.
pub(crate) fn expand(template: &UserRights, user: &Claims<User>, account: &Claims<Account>) -> Option<UserRights> {
    let expand_list = |patterns: &[String], needs_all: bool| {
        let mut rules = Vec::new();
        let mut subjects = 0;
        for pattern in patterns {
            let expanded = expand_pattern(pattern, |call| values(&call.to_lowercase(), user, account))?;
            let is_kept = |rule: &String| Role::is_meant(pattern) || (is_rule(rule) && !Role::is_meant(rule));
            let is_complete = !expanded.is_empty() && expanded.iter().all(is_kept);
            for rule in expanded.into_iter().filter(is_kept) {
                subjects += Role::parse(&rule).ok().flatten().map_or(1, |role| role.subjects().len());
                rules.push(rule);
            }
            if (needs_all && !is_complete) || subjects > SUBJECTS_MAX {
                return None;
            }
        }
        Some(rules)
    };
    let mut rights = template.clone();
    for permission in [&mut rights.permissions.publish, &mut rights.permissions.subscribe] {
        let allow = expand_list(&permission.allow, false)?;
        permission.deny = expand_list(&permission.deny, true)?;
        // An empty list would allow everything.
        if allow.is_empty() && !permission.allow.is_empty() {
            permission.deny.push(">".to_owned());
        }
        permission.allow = allow;
    }
    Some(rights)
}

/// One text for each combination of values. Values are not expanded again.
pub(crate) fn expand_pattern<'a>(
    pattern: &str,
    mut values_of: impl FnMut(&str) -> Option<Vec<&'a str>>,
) -> Option<Vec<String>> {
    let mut starts = vec![String::new()];
    let mut rest = pattern;
    let mut bytes = pattern.len();
    while let Some((literal, after)) = rest.split_once("{{") {
        let (call, after) = after.split_once("}}")?;
        let values = values_of(call.trim())?;
        bytes += values.iter().map(|value| value.len()).max().unwrap_or(0);
        if starts.len().saturating_mul(values.len()) > SUBJECTS_MAX || bytes > SUBJECT_BYTES_MAX {
            return None;
        }
        // A space in a value must make the subject invalid, and not begin a queue group.
        let join = |start: &String, value: &str| format!("{start}{literal}{}", value.replace(' ', ".."));
        starts = starts.iter().flat_map(|start| values.iter().map(move |value| join(start, value))).collect();
        rest = after;
    }
    Some(starts.into_iter().map(|start| start + rest).collect())
}

fn values<'a>(call: &str, user: &'a Claims<User>, account: &'a Claims<Account>) -> Option<Vec<&'a str>> {
    let (call, name, subject, tags) = match call.strip_prefix("account-") {
        Some(call) => (call, &account.name, &account.subject, &account.nats.tags),
        None => (call, &user.name, &user.subject, &user.nats.tags),
    };
    match call.strip_suffix(')')?.split_once('(')? {
        ("name", "") => Some(vec![name]),
        ("subject", "") => Some(vec![subject]),
        ("tag", wanted) => Some(tags.iter().filter_map(|tag| tag.strip_prefix(wanted)?.strip_prefix(':')).collect()),
        (_, _) => None,
    }
}
