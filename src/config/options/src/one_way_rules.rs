//! The rules of leafnode connections that stop a subject from the hub, but let it pass to the hub.
//!
//! That is how a site that only sends is configured. But nats-server 2.15.1 often applies such a rule in both directions, so a
//! configuration may rely on it to keep a subject at a site.

use std::collections::BTreeMap;

use account::{AccountName, ConnectionType, PermissionsConfig};
use conf::Position;
use subject::overlap::{filters_overlap, is_subset};

use crate::account_checks::user_position;
use crate::options::Options;
use crate::origin::Origins;

/// A remote, a user or default permissions with such rules.
#[derive(Clone, Debug)]
pub struct OneWayRules {
    pub position: Option<Position>,
    /// Names the subjects, and the setting that would stop them.
    pub message: String,
}

/// The remotes with such rules, then the users and default permissions with which a leafnode can log in.
pub fn one_way_rules(options: &Options, origins: &Origins) -> Vec<OneWayRules> {
    let mut found = Vec::new();
    for (at, remote) in options.leafnodes.remotes.iter().enumerate() {
        let exports = &remote.denials.exports;
        let mut subjects = Vec::from_iter(&remote.denials.imports);
        subjects.retain(|subject| !exports.iter().any(|denied| is_subset(subject, denied)));
        if !subjects.is_empty() {
            let position = origins.first_of(&[&format!("leafnodes.remotes.{at}"), "leafnodes.remotes"]).cloned();
            let message = format!(
                "deny_imports does not stop messages to the hub on {subjects:?}; add those that must stay at this site to \
                 deny_exports"
            );
            found.push(OneWayRules { position, message });
        }
    }
    // The users of the leafnode port itself have no permissions.
    let auth = &options.leafnodes.auth;
    let has_own_users = auth.user.is_some() || auth.nkey.is_some() || !auth.users.is_empty();
    if options.leafnodes.listen.port.is_some() && !has_own_users {
        found.extend(of_users(options, origins));
    }
    found
}

fn of_users(options: &Options, origins: &Origins) -> Vec<OneWayRules> {
    let mut found = Vec::new();
    let mut add = |name: String, position: Option<Position>, permissions: Option<&PermissionsConfig>| {
        let subjects = permissions.map(denied_only_for_subscribing).unwrap_or_default();
        if !subjects.is_empty() {
            let message = format!(
                "if a leafnode logs in as {name}, the subscribe rules do not stop its messages to this server on {subjects:?}; \
                 deny publishing those that must stay at its site, or add them to its deny_exports"
            );
            found.push(OneWayRules { position, message });
        }
    };
    let mut counts: BTreeMap<&AccountName, usize> = BTreeMap::new();
    for user in &options.auth.config.users {
        let count = counts.entry(&user.account).or_default();
        let types = &user.allowed_connection_types;
        if types.is_empty() || types.contains(&ConnectionType::Leafnode) || types.contains(&ConnectionType::LeafnodeWs)
        {
            let position = user_position(user, *count, origins);
            add(format!("user {:?}", user.shown_name()), Some(position), user.permissions.as_ref());
        }
        *count += 1;
    }
    let position = |block: &str| origins.first_of(&[&format!("{block}.default_permissions"), block]).cloned();
    let name = "a user with the default permissions";
    add(name.to_owned(), position("authorization"), options.auth.config.default_permissions.as_ref());
    for account in &options.accounts.accounts {
        let name = format!("{name} of account {:?}", account.name.as_str());
        add(name, position(&format!("accounts.{}", account.name)), account.default_permissions.as_ref());
    }
    found
}

/// The subjects of the deny rules for subscribing, if the user may publish to a part of them.
fn denied_only_for_subscribing(permissions: &PermissionsConfig) -> Vec<&str> {
    let publish = permissions.publish.clone().unwrap_or_default();
    let allowed = publish.allow.unwrap_or_default();
    let mut subjects = Vec::new();
    for rule in permissions.subscribe.iter().flat_map(|subscribe| &subscribe.deny) {
        let subject = rule.subject.as_str();
        let is_allowed = allowed.is_empty() || allowed.iter().any(|rule| filters_overlap(&rule.subject, subject));
        let is_denied = publish.deny.iter().any(|rule| is_subset(subject, &rule.subject));
        if is_allowed && !is_denied {
            subjects.push(subject);
        }
    }
    subjects
}

#[cfg(test)]
mod tests {
    use super::one_way_rules;
    use crate::{ConfigInputs, load_text};

    /// The line and the list of subjects of each finding.
    fn found(text: &str) -> Vec<String> {
        let inputs = ConfigInputs { read_file: &|_| Err(std::io::ErrorKind::NotFound.into()), environment: &|_| None };
        let loaded = load_text("a.conf", text.as_bytes(), inputs).expect(text);
        let rules = one_way_rules(&loaded.options, &loaded.origins).into_iter();
        rules
            .map(|it| format!("{} {}", it.position.unwrap().line, it.message.split(['[', ']']).nth(1).unwrap()))
            .collect()
    }

    #[test]
    fn denied_imports_are_named_unless_their_export_is_denied_too() {
        let remotes = r#"leafnodes { remotes: [
            { url: "nats://a", deny_imports: "a.b", deny_exports: "a.*" }
            { url: "nats://b", deny_imports: ["a.>", b, c], deny_exports: [a.b, b] }
        ] }"#;
        assert_eq!(found(remotes), [r#"3 "a.>", "c""#]);
    }

    #[test]
    fn subscribe_rules_are_named_if_a_leafnode_can_have_them() {
        let users = r#"accounts { A { users: [
            { user: both, permissions { subscribe { deny: a }, publish { deny: "*" } } }
            { user: listed, permissions { subscribe { deny: ["a.>", b] }, publish: a.b } }
            { user: client, permissions { subscribe { deny: a } }, allowed_connection_types: [STANDARD] } ]
            default_permissions { subscribe { deny: c } } } }
        "#;
        assert_eq!(found(&format!("{users}leafnodes {{ port: 1 }}")), [r#"3 "a.>""#, r#"5 "c""#]);
        assert_eq!(found(users), [""; 0]);
        assert_eq!(
            found(&format!("{users}leafnodes {{ port: 1, authorization {{ user: l, password: p }} }}")),
            [""; 0]
        );
    }
}
