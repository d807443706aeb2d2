//! What the configured users and accounts may do, as texts that are equal on servers that grant the same.
//!
//! No password or token enters them, not even as a hash: a hash would allow testing guesses.

use std::collections::{BTreeMap, BTreeSet};

use account::{AccountConfig, AccountName, Credential, PermissionsConfig, SubjectPermission, SubjectRule};
use options::Options;

/// Describes each user, the ways to log in without a user, and the imports and exports of each account.
pub(super) fn access(options: &Options) -> BTreeMap<String, String> {
    let auth = &options.auth.config;
    let mut access = BTreeMap::new();
    let accounts: BTreeMap<&AccountName, _> = options.accounts.accounts.iter().map(|it| (&it.name, it)).collect();
    for user in &auth.users {
        let name = user.shown_name();
        let by_default = if user.account.as_str() == AccountName::GLOBAL {
            auth.default_permissions.as_ref()
        } else {
            accounts.get(&user.account).and_then(|account| account.default_permissions.as_ref())
        };
        let mut parts = vec![format!("account {}", user.account)];
        if let (Credential::Nkey(key), Some(_)) = (&user.credential, &user.name) {
            parts.push(format!("nkey {key}"));
        }
        parts.extend(user.permissions.as_ref().or(by_default).into_iter().flat_map(permissions));
        if !user.allowed_connection_types.is_empty() {
            let types = user.allowed_connection_types.iter().map(|it| format!("{it:?}"));
            parts.push(format!("connection types {}", sorted(types)));
        }
        parts.extend(user.proxy_required.then(|| "through a proxy".to_owned()));
        access.insert(format!("user {name}"), parts.join("; "));
    }
    if let Some((name, _)) = &auth.single_user {
        access.insert(format!("user {name}"), "the only user".to_owned());
    }
    let logins = [
        ("authorization.token", auth.token.as_ref().map(|_| "set".to_owned())),
        ("no_auth_user", auth.no_auth_user.clone()),
        ("auth_callout", auth.callout.as_ref().map(|it| format!("issuer {} in account {}", it.issuer, it.account))),
    ];
    access.extend(logins.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?))));
    for issuer in &auth.oidc {
        let claim = issuer.audience_claim.as_deref().filter(|claim| *claim != "aud").unwrap_or("audience");
        access
            .insert(format!("OIDC issuer {}", issuer.issuer), format!("{claim} {}", sorted(issuer.audiences.clone())));
        for (number, rule) in (1..).zip(&issuer.rules) {
            let claims = rule.claims.iter().map(|(name, values)| format!("{name} {}", sorted(values.clone())));
            let mut parts = vec![format!("claims {}", sorted(claims)), format!("account {}", rule.account)];
            parts.extend(rule.permissions.iter().flat_map(permissions));
            access.insert(format!("rule {number} of the OIDC issuer {}", issuer.issuer), parts.join("; "));
        }
    }
    for account in accounts.values() {
        access.extend(shared(account));
    }
    access
}

fn permissions(config: &PermissionsConfig) -> Vec<String> {
    let rules = |rules: &[SubjectRule]| {
        sorted(rules.iter().map(|SubjectRule { subject, queue }| {
            queue.as_ref().map_or_else(|| subject.clone(), |queue| format!("{subject} {queue}"))
        }))
    };
    let mut parts = Vec::new();
    for (verb, permission) in [("publish", &config.publish), ("subscribe", &config.subscribe)] {
        let Some(SubjectPermission { allow, deny }) = permission else { continue };
        parts.extend(allow.as_ref().map(|allow| format!("{verb} allow {}", rules(allow))));
        parts.extend((!deny.is_empty()).then(|| format!("{verb} deny {}", rules(deny))));
    }
    parts.extend(config.responses.map(|it| {
        let time = it.expires.map_or_else(|| "any time".to_owned(), clock::plain_duration);
        format!("allow_responses {} within {time}", it.messages_max)
    }));
    parts
}

fn shared(account: &AccountConfig) -> impl Iterator<Item = (String, String)> {
    let exports = account.exports.iter().map(|export| match &export.accounts {
        Some(accounts) => format!("{} to {}", export.subject, sorted(accounts.iter().map(ToString::to_string))),
        None => export.subject.clone(),
    });
    let streams = account.stream_imports.iter().map(|it| format!("stream {} of {}", it.subject, it.account));
    let services = account.service_imports.iter().map(|it| format!("service {} of {}", it.subject, it.account));
    let lists: [(&str, Vec<String>); 2] =
        [("exports", exports.collect()), ("imports", streams.chain(services).collect())];
    let lists = lists.into_iter().filter(|(_, list)| !list.is_empty());
    lists.map(|(what, list)| (format!("{what} of account {}", account.name), sorted(list)))
}

fn sorted(items: impl IntoIterator<Item = String>) -> String {
    let items: BTreeSet<String> = items.into_iter().collect();
    format!("[{}]", Vec::from_iter(items).join(", "))
}

#[cfg(test)]
mod tests {
    use crate::report::tests::loaded;

    #[test]
    fn only_what_is_granted_counts() {
        let access =
            |user: &str| super::access(&loaded(&format!("accounts {{ A {{ users: [{{ {user} }}] }} }}")).options);
        let one = access("user: u, password: one, permissions: { publish: [a, b] }");
        assert_eq!(one["user u"], "account A; publish allow [a, b]");
        assert_eq!(one, access("user: u, password: two, permissions: { publish: { allow: [b, a] } }"));
        assert_ne!(one, access("user: u, password: one, permissions: { publish: [a] }"));
    }

    #[test]
    fn the_rules_of_oidc_issuers_count() {
        let issuer = "issuer: \"https://i\", audience: a, rules: [{ claims { team: [b, a] } }]";
        let access = super::access(&loaded(&format!("authorization {{ oidc: [{{ {issuer} }}] }}")).options);
        assert_eq!(access["rule 1 of the OIDC issuer https://i"], "claims [team [a, b]]; account $G");
    }
}
