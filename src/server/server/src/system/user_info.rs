//! What a client may learn of itself: its user, its account and what it may do.

use account::{Permissions, PermissionsConfig, SubjectRule};
use monitor_api::{ResponsePermission, SubjectPermission, UserInfo, UserPermissions};
use server_core::Connection;

/// Describes the client that asks.
pub(super) fn user_info(connection: &Connection, now: clock::Timestamp) -> UserInfo {
    let details = connection.details();
    let account = details.account.as_ref().map(|account| account.name.as_str().to_owned()).unwrap_or_default();
    let jwt_user = details.jwt_user.as_ref();
    UserInfo {
        account_name: crate::records::user_claims(&details, &account).name_tag,
        user_name: jwt_user
            .map(|user| user.claims().name.clone())
            .filter(|name| *name != details.user)
            .unwrap_or_default(),
        expires: jwt_user
            .and_then(|user| user.expires)
            .or(details.token_expires)
            .map(|at| at.since(now))
            .unwrap_or_default(),
        user: if details.nkey.is_empty() { details.user } else { details.nkey },
        account,
        permissions: connection.permissions.load().as_deref().and_then(permissions),
    }
}

/// `None` where nothing is restricted.
fn permissions(permissions: &Permissions) -> Option<UserPermissions> {
    let config = permissions.config();
    if *config == PermissionsConfig::default() {
        return None;
    }
    Some(UserPermissions {
        publish: Some(subjects(config.publish.as_ref())),
        subscribe: Some(subjects(config.subscribe.as_ref())),
        responses: config.responses.map(|responses| ResponsePermission {
            messages_max: responses.messages_max,
            expires: responses.expires.unwrap_or_default(),
        }),
    })
}

fn subjects(permission: Option<&account::SubjectPermission>) -> SubjectPermission {
    let words = |rules: &[SubjectRule]| rules.iter().map(rule_text).collect();
    match permission {
        Some(permission) => SubjectPermission {
            allow: words(permission.allow.as_deref().unwrap_or_default()),
            deny: words(&permission.deny),
        },
        None => SubjectPermission::default(),
    }
}

fn rule_text(rule: &SubjectRule) -> String {
    match &rule.queue {
        Some(queue) => format!("{} {queue}", rule.subject),
        None => rule.subject.clone(),
    }
}
