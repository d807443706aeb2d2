//! `nats-rs auth account revocations`. A revocation applies to the JWTs that were issued up to its time.

use account::unix_seconds;
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::invocation::Invocation;
use jwt::{KeyKind, is_valid_public_key};
use serde_json::{Value, json};

use crate::Result;
use crate::accounts::AccountArgs;
use crate::claims::{entries, field, items, now};
use crate::listing::{show_items, time_text};
use crate::store::{Entity, Store, next_time, not_found};

/// The subcommands.
#[derive(Debug, clap::Subcommand)]
pub enum RevocationsCommand {
    /// Revoke the JWTs of a user, or the activations of an importer
    Add {
        /// The revocation.
        #[command(flatten)]
        revocation: RevocationArgs,
        /// Only JWTs issued up to this time, or this long ago
        #[arg(long, value_name = "WHEN", value_parser = argument::past)]
        at: Option<Timestamp>,
    },
    /// List revocations
    #[command(visible_alias = "list")]
    Ls(AccountArgs),
    /// Remove a revocation, so that its JWTs are accepted again
    Rm(RevocationArgs),
}

/// A revocation in an account.
#[derive(Debug, clap::Args)]
pub struct RevocationArgs {
    #[command(flatten)]
    target: AccountArgs,
    /// Name or public key of the user or importer, or * for all
    holder: String,
    /// Subject of the private export whose activations are meant
    #[arg(long, value_name = "SUBJECT")]
    export: Option<String>,
}

impl RevocationArgs {
    /// The key in the claims, and the time of the latest JWT that the store has for it.
    fn holder(&self, store: &Store, account: &Entity) -> Result<(String, i64)> {
        let is_key = self.holder == "*" || (self.export.is_none() && is_valid_public_key(&self.holder, KeyKind::User));
        let key = match &self.export {
            _ if is_key => self.holder.clone(),
            Some(_) => store.account_key(&self.holder)?,
            None => account.user(&self.holder)?.key().to_owned(),
        };
        let users =
            account.users()?.into_iter().filter(|user| self.export.is_none() && ["*", user.key()].contains(&&*key));
        let latest = users.map(|user| user.issued_at()).max().unwrap_or(0);
        Ok((key, latest))
    }

    /// The account or its exports, which have the revocations.
    fn owners<'a>(&self, account: &'a mut Entity) -> Result<Vec<&'a mut Value>> {
        let Some(subject) = &self.export else { return Ok(vec![&mut account.claims["nats"]]) };
        let exports = account.claims["nats"]["exports"].as_array_mut().into_iter().flatten();
        let private: Vec<_> = exports.filter(|item| item["subject"] == *subject && item["token_req"] == true).collect();
        if private.is_empty() {
            Err(not_found(&format!("private export {subject:?}"), &account.path))
        } else {
            Ok(private)
        }
    }
}

/// Revokes what has been issued for a key by now, or by `latest`. `owner` is the body of an account, or an export.
pub(crate) fn revoke(owner: &mut Value, key: &str, latest: i64) {
    // A JWT that was issued right after a revocation is a second ahead.
    let times = entries(&owner["revocations"]).filter(|(other, _)| key == "*" || [key, "*"].contains(&other.as_str()));
    let earlier = times.filter_map(|(_, time)| time.as_i64()).max().unwrap_or(0);
    *field(&mut owner["revocations"], key) = json!(next_time(earlier).max(latest));
}

/// The time for a new JWT: after a revocation that has just been made. One that is dated a minute ahead or more applies.
pub(crate) fn issue_time(owner: &Value, key: &str) -> i64 {
    let revoked = [key, "*"].iter().filter_map(|key| owner["revocations"][key].as_i64()).max();
    revoked.filter(|time| *time < now() + 60).map_or_else(now, next_time)
}

pub(crate) fn run(command: &RevocationsCommand, invocation: &mut Invocation) -> Result {
    match command {
        RevocationsCommand::Add { revocation, at } => revocation.target.change(invocation, |store, account| {
            let (key, latest) = revocation.holder(store, account)?;
            for owner in revocation.owners(account)? {
                match at {
                    // An earlier time must not undo a revocation.
                    Some(at) => {
                        let time = field(&mut owner["revocations"], &key);
                        *time = json!(unix_seconds(*at).max(time.as_i64().unwrap_or(0)));
                    }
                    None => revoke(owner, &key, latest),
                }
            }
            Ok(())
        }),
        RevocationsCommand::Ls(target) => {
            let (store, account) = target.open()?;
            let body = &account.claims["nats"];
            let mut known = account.users()?;
            let mut rows = Vec::new();
            known.extend(store.accounts()?);
            for owner in [body].into_iter().chain(items(&body["exports"])) {
                rows.extend(entries(&owner["revocations"]).map(|(key, time)| {
                    let name = known.iter().find(|entity| entity.key() == key).map(Entity::name);
                    json!({ "key": key, "name": name, "export": owner["subject"], "until": time.as_i64().map(time_text) })
                }));
            }
            let columns = [("Name", "name"), ("Key", "key"), ("Export", "export"), ("Issued Until", "until")];
            show_items(invocation, "Revocations", &rows, &columns)
        }
        RevocationsCommand::Rm(revocation) => revocation.target.change(invocation, |store, account| {
            let key = revocation.holder(store, account)?.0;
            let owners = revocation.owners(account)?.into_iter();
            match owners.filter_map(|owner| owner["revocations"].as_object_mut()?.remove(&key)).count() {
                0 => Err(not_found("such revocation", &account.path)),
                _ => Ok(()),
            }
        }),
    }
}
