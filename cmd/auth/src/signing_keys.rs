//! `nats-rs auth account keys`.

use cmd_base::change_report::Guard;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jwt::KeyKind;
use serde_json::{Value, json};

use crate::Result;
use crate::accounts::AccountArgs;
use crate::claims::{Rights, append, items, remove, set};
use crate::listing::{show_items, show_value};
use crate::store::{Entity, public_key_of, refused};

/// The subcommands.
#[derive(Debug, clap::Subcommand)]
pub enum KeysCommand {
    /// Create a signing key; with a role, all its users get these permissions and limits
    Add {
        /// The account.
        #[command(flatten)]
        target: AccountArgs,
        /// Name of the scope; without it, users have their own permissions
        role: Option<String>,
        /// The scope.
        #[command(flatten)]
        scope: ScopeArgs,
    },
    /// Change the permissions and limits of a role; its users must connect again
    Edit {
        /// The key.
        #[command(flatten)]
        key: KeyArgs,
        /// The scope.
        #[command(flatten)]
        scope: ScopeArgs,
    },
    /// List signing keys
    #[command(visible_alias = "list")]
    Ls(AccountArgs),
    /// Show a signing key and its scope
    Info(KeyArgs),
    /// Remove a signing key; servers then reject its users
    Rm {
        /// The account.
        #[command(flatten)]
        target: AccountArgs,
        /// Role or public key of the signing key
        #[arg(long, value_name = "ROLE")]
        key: String,
        /// The confirmation.
        #[command(flatten)]
        guard: Guard,
    },
}

/// A signing key of an account.
#[derive(Debug, clap::Args)]
pub struct KeyArgs {
    #[command(flatten)]
    target: AccountArgs,
    /// Role or public key of the signing key
    role: String,
}

/// The scope of a signing key.
#[derive(Debug, Default, PartialEq, clap::Args)]
pub struct ScopeArgs {
    /// What the role is for
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    #[command(flatten)]
    rights: Rights,
}

impl ScopeArgs {
    fn apply(&self, scope: &mut Value) -> Result {
        set(scope, "description", self.description.as_deref());
        self.rights.apply(&mut scope["template"]);
        let template: Option<_> = serde_json::from_value(scope["template"].clone()).map_err(CommandError::usage_of)?;
        account::check_template(&template.unwrap_or_default()).map_err(CommandError::usage_of)
    }
}

pub(crate) async fn run(command: &KeysCommand, invocation: &mut Invocation) -> Result {
    match command {
        KeysCommand::Add { target, role, scope } => target.change(invocation, |store, account| {
            let item = match role {
                Some(role) if account.signing_key(role).is_ok() => {
                    return Err(refused(format!("signing key {role:?} already exists")));
                }
                Some(role) => {
                    let template = json!({ "subs": -1, "data": -1, "payload": -1 });
                    let mut item = json!({ "kind": "user_scope", "role": role, "template": template });
                    scope.apply(&mut item)?;
                    item["key"] = json!(store.create_key(KeyKind::Account)?);
                    item
                }
                None if *scope == ScopeArgs::default() => json!(store.create_key(KeyKind::Account)?),
                None => return Err(CommandError::usage("permissions and limits of a signing key need a role")),
            };
            append(&mut account.claims["nats"]["signing_keys"], item);
            Ok(())
        }),
        KeysCommand::Edit { key, scope } => key.target.change(invocation, |_, account| {
            let item = Some(take(account, &key.role)?).filter(Value::is_object);
            let mut item = item.ok_or_else(|| CommandError::usage("this signing key has no scope"))?;
            scope.apply(&mut item)?;
            append(&mut account.claims["nats"]["signing_keys"], item);
            Ok(())
        }),
        KeysCommand::Ls(target) => {
            let (store, account) = target.open()?;
            let item = |item: &Value| {
                let key = public_key_of(item);
                json!({ "key": key, "role": item["role"], "has_seed": store.key_pair(key).is_ok() })
            };
            let keys = Vec::from_iter(items(&account.claims["nats"]["signing_keys"]).iter().map(item));
            show_items(invocation, "Signing Keys", &keys, &[("Role", "role"), ("Key", "key"), ("Has Seed", "has_seed")])
        }
        KeysCommand::Info(key) => show_value(invocation, key.target.open()?.1.signing_key(&key.role)?),
        KeysCommand::Rm { target, key, guard } => {
            let what = format!("signing key {key:?}");
            target.remove(what, *guard, invocation, |_, account| take(account, key).map(drop)).await
        }
    }
}

/// Removes a signing key, and returns it.
fn take(account: &mut Entity, name: &str) -> Result<Value> {
    let key = account.signing_key(name)?.clone();
    remove(&mut account.claims["nats"]["signing_keys"], |item| public_key_of(item) == public_key_of(&key));
    Ok(key)
}
