//! The connections of `--contexts`, and which account each belongs to.

use std::collections::BTreeMap;
use std::path::Path;

use client::diagnosis::RollCall;
use client::{Connection, JetStream};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_store::backup::installation::{Account, Manifest};
use cmd_store::backup::is_file_name;

/// The login to one account.
pub(super) struct Login {
    pub(super) account: Account,
    pub(super) jetstream: JetStream,
    /// Uses the same connection.
    pub(super) invocation: Invocation,
    /// The account of the backup that the user has assigned to it.
    assigned: Option<String>,
}

pub(super) struct Logins {
    pub(super) accounts: Vec<Login>,
    /// The logins to system accounts.
    pub(super) systems: Vec<Connection>,
}

impl Logins {
    /// Connects with each of `contexts`, which have the form `CONTEXT` or `ACCOUNT=CONTEXT`.
    pub(super) async fn open(contexts: &[String], invocation: &Invocation) -> Result<Self, CommandError> {
        if invocation.server().is_some() {
            return Err(CommandError::usage(
                "--contexts uses the servers of each context; remove --server or NATS_URL",
            ));
        }
        let mut logins = Self { accounts: Vec::new(), systems: Vec::new() };
        for text in contexts {
            let (assigned, context) = text.split_once('=').map_or((None, text.as_str()), |(a, c)| (Some(a), c));
            let added = logins.add(context, assigned, invocation).await;
            added.map_err(|error| error.hint(format!("this concerns the context {context:?}")))?;
        }
        if logins.accounts.is_empty() {
            return Err(CommandError::usage("the system account cannot read or write messages")
                .hint("add one context for each account to --contexts"));
        }
        Ok(logins)
    }

    async fn add(
        &mut self,
        context: &str,
        assigned: Option<&str>,
        invocation: &Invocation,
    ) -> Result<(), CommandError> {
        let file = Path::new(context).file_name().unwrap_or_default().to_string_lossy();
        let directory = file.trim_end_matches(".json").to_owned();
        if !is_file_name(&directory) {
            return Err(CommandError::usage("--contexts takes names of contexts, separated by commas"));
        }
        let invocation = invocation.for_later(Some(context), true);
        let jetstream = invocation.jetstream().await?;
        let connection = jetstream.connection();
        let domain = match jetstream.account_info().await {
            Ok(info) => info.domain,
            Err(error) => {
                let roll_call = RollCall::take(connection, RollCall::PATIENCE).await;
                if !roll_call.is_ok_and(|roll_call| roll_call.servers().next().is_some()) {
                    return Err(error.into());
                }
                self.systems.push(connection.clone());
                return Ok(());
            }
        };
        // A prefix leads to another account than that of the user.
        let is_own = invocation.context()?.jetstream.api_prefix.is_empty();
        let user = connection.user_info().await?.filter(|_| is_own);
        let id = user.as_ref().map(|user| user.account.clone());
        let name = user.map(|user| user.account_name).filter(|name| !name.is_empty()).or_else(|| id.clone());
        let account = Account { name: name.unwrap_or_else(|| directory.clone()), directory, id, domain };
        let is_same = |other: &&Account| {
            other.directory == account.directory
                || (other.id.is_some() && (&other.id, &other.domain) == (&account.id, &account.domain))
        };
        if let Some(other) = self.accounts.iter().map(|login| &login.account).find(is_same) {
            return Err(CommandError::usage(format!("the context {} has the same name or account", other.directory)));
        }
        self.accounts.push(Login { account, jetstream, invocation, assigned: assigned.map(str::to_owned) });
        Ok(())
    }

    /// Returns the login for each account of a backup, by its directory. Each account with streams must have one.
    pub(super) fn assign<'a>(&'a self, manifest: &'a Manifest) -> Result<BTreeMap<&'a str, &'a Login>, CommandError> {
        let refused = |text: String| {
            let names: Vec<String> =
                manifest.accounts.iter().map(|it| format!("{} (in {}/)", it.name, it.directory)).collect();
            CommandError::usage(text)
                .hint(format!("the backup has {}", names.join(", ")))
                .hint("name one context for each; ACCOUNT=CONTEXT assigns one of another account")
        };
        let mut assigned = BTreeMap::new();
        for login in &self.accounts {
            let mut found: Vec<&Account> = manifest.accounts.iter().filter(|account| login.is_for(account)).collect();
            if found.len() > 1 {
                found.retain(|account| account.domain == login.account.domain);
            }
            let [account] = found[..] else {
                let context = &login.account.directory;
                let name = login.assigned.as_ref().unwrap_or(&login.account.name);
                return Err(refused(format!(
                    "the context {context} ({name}) does not match one account of the backup"
                )));
            };
            if assigned.insert(account.directory.as_str(), login).is_some() {
                return Err(refused(format!("the account {} has two contexts", account.name)));
            }
        }
        let has_streams = |account: &&Account| manifest.streams.iter().any(|it| it.directory == account.directory);
        match manifest.accounts.iter().filter(has_streams).find(|it| !assigned.contains_key(it.directory.as_str())) {
            Some(account) => Err(refused(format!("the account {} has no context", account.name))),
            None => Ok(assigned),
        }
    }
}

impl Login {
    /// The name of a context counts only where an account is unknown, so that no messages reach another account by mistake.
    fn is_for(&self, saved: &Account) -> bool {
        match (&self.assigned, &self.account.id, &saved.id) {
            (Some(name), _, id) => [Some(&saved.name), Some(&saved.directory), id.as_ref()].contains(&Some(name)),
            (None, Some(own), Some(id)) => own == id,
            (None, _, _) => self.account.directory == saved.directory,
        }
    }
}
