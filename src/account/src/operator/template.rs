//! Permission templates of scoped signing keys, such as `team.{{tag(team)}}.{{name()}}.>`.

use jwt::Claims;
use jwt::claims::{Account, User, UserRights};

use super::rights::is_rule;

/// The subjects that one list may expand to, and the bytes of each.
const SUBJECTS_MAX: usize = 4096;
const SUBJECT_BYTES_MAX: usize = 4096;

/// The rights of a user; `None` if the template is invalid or too large, or a denied subject lacks a value.
pub(crate) fn expand(template: &UserRights, user: &Claims<User>, account: &Claims<Account>) -> Option<UserRights> {
    let expand_list = |patterns: &[String], needs_all: bool| {
        let mut rules = Vec::new();
        for pattern in patterns {
            let expanded = expand_pattern(pattern, user, account)?;
            let is_complete = !expanded.is_empty() && expanded.iter().all(|rule| is_rule(rule));
            rules.extend(expanded.into_iter().filter(|rule| is_rule(rule)));
            if (needs_all && !is_complete) || rules.len() > SUBJECTS_MAX {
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
fn expand_pattern(pattern: &str, user: &Claims<User>, account: &Claims<Account>) -> Option<Vec<String>> {
    let (mut starts, mut rest) = (vec![String::new()], pattern);
    let mut bytes = pattern.len();
    while let Some((literal, after)) = rest.split_once("{{") {
        let (call, after) = after.split_once("}}")?;
        let values = values(&call.trim().to_lowercase(), user, account)?;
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
