//! The users and default permissions of a configuration that have roles.

use std::collections::BTreeMap;

use account::{AccountName, Permissions, PermissionsConfig, Role};
use conf::Position;

use crate::account_checks::user_position;
use crate::options::Options;
use crate::origin::Origins;

/// A user, or the default permissions of an account, with at least one role.
#[derive(Clone, Debug)]
pub struct RoleHolder {
    /// For messages, such as `user "ann"`.
    pub name: String,
    pub position: Option<Position>,
    pub roles: Vec<Role>,
    /// A sentence, if it can subscribe to the inboxes of other users.
    pub warning: Option<String>,
}

/// The users with roles, then the default permissions with roles.
pub fn role_holders(options: &Options, origins: &Origins) -> Vec<RoleHolder> {
    let mut holders = Vec::new();
    let mut add = |name: String, position: Option<Position>, permissions: &Option<PermissionsConfig>| {
        let Some(permissions) = permissions else { return };
        // A file with an invalid role has not been loaded.
        let roles = permissions.roles().unwrap_or_default();
        if !roles.is_empty() {
            let is_shared = Permissions::compile(permissions).is_ok_and(|compiled| compiled.shares_inboxes());
            let warning = is_shared.then(|| format!("{name} {}", Permissions::SHARED_INBOXES));
            holders.push(RoleHolder { name, position, roles, warning });
        }
    };
    let mut counts: BTreeMap<&AccountName, usize> = BTreeMap::new();
    for user in &options.auth.config.users {
        let count = counts.entry(&user.account).or_default();
        let name = user.shown_name();
        add(format!("user {name:?}"), Some(user_position(user, *count, origins)), &user.permissions);
        *count += 1;
    }
    for (issuer, config) in options.auth.config.oidc.iter().enumerate() {
        for (at, rule) in config.rules.iter().enumerate() {
            let position = origins.get(&format!("authorization.oidc.{issuer}.rules.{at}")).cloned();
            add(format!("a client of rule {} of {:?}", at + 1, config.issuer), position, &rule.example_permissions());
        }
    }
    let position = |block: &str| origins.first_of(&[&format!("{block}.default_permissions"), block]).cloned();
    let name = "a user with the default permissions";
    add(name.to_owned(), position("authorization"), &options.auth.config.default_permissions);
    for account in &options.accounts.accounts {
        let block = format!("accounts.{}", account.name);
        add(format!("{name} of account {:?}", account.name.as_str()), position(&block), &account.default_permissions);
    }
    holders
}
