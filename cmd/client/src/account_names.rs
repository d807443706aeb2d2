//! [`AccountNames`]: in operator mode, servers and stores know an account by its public key, and people by the name in its JWT.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::path::{Path, PathBuf};

use jwt::{KeyKind, TOKEN_BYTES_MAX, decode_token, is_valid_public_key};
use monitor_api::AccstatzOptions;
use monitor_api::server_subject::ACCOUNT_PING_STATZ;

use crate::connection::Connection;
use crate::error::Error;
use crate::quantity::{listed, one_line};
use crate::report::account_rows;
use crate::system::ask_about_accounts;

/// The keys of accounts, by their names. Names need not be unique.
#[derive(Clone, Debug, Default)]
pub struct AccountNames(BTreeMap<String, BTreeSet<String>>);

/// Takes pairs of key and name, and ignores accounts that have no key.
impl<'a> FromIterator<(&'a str, &'a str)> for AccountNames {
    fn from_iter<T: IntoIterator<Item = (&'a str, &'a str)>>(accounts: T) -> Self {
        let mut names = Self::default();
        for (key, name) in accounts.into_iter().filter(|(key, name)| is_key(key) && !name.is_empty() && key != name) {
            names.0.entry(one_line(name)).or_default().insert(key.to_owned());
        }
        names
    }
}

impl AccountNames {
    /// Returns the names of the accounts that servers have loaded. Without them, commands still work with keys, so a failure gives
    /// none.
    pub async fn of_servers(connection: &Connection) -> Self {
        // A server with an operator always sends a nonce.
        if connection.server_info().nonce.is_empty() {
            return Self::default();
        }
        let options = AccstatzOptions { accounts: Vec::new(), include_unused: true };
        let answers = ask_about_accounts(connection, ACCOUNT_PING_STATZ, &options).await.unwrap_or_default();
        account_rows(&answers).iter().map(|row| (row.account.as_str(), row.name.as_str())).collect()
    }

    /// Returns the names of these accounts, as far as the files of a resolver in or beside `store_dir` or those of `auth` have them.
    pub fn of_files(accounts: &[String], store_dir: &Path) -> Self {
        let keys: BTreeSet<&str> = accounts.iter().map(String::as_str).filter(|account| is_key(account)).collect();
        if keys.is_empty() {
            return Self::default();
        }
        let mut files = Vec::new();
        for directory in store_dir.ancestors().take(2).flat_map(entries).filter(|path| path.is_dir()) {
            files.extend(keys.iter().map(|key| directory.join(format!("{key}.jwt"))));
        }
        let variable = |name| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
        let data = variable("XDG_DATA_HOME").or_else(|| Some(variable("HOME")?.join(".local/share")));
        for operator in data.iter().flat_map(|data| entries(&data.join("nats/nsc/stores"))) {
            let jwt_of = |account: PathBuf| Some(account.join(account.file_name()?).with_added_extension("jwt"));
            files.extend(entries(&operator.join("accounts")).into_iter().filter_map(jwt_of));
        }
        let mut found = BTreeMap::new();
        for (key, name) in files.iter().filter_map(|path| read_jwt(path)).filter(|(key, _)| keys.contains(key.as_str()))
        {
            found.entry(key).or_insert(name);
        }
        found.iter().map(|(key, name)| (key.as_str(), name.as_str())).collect()
    }

    /// As [`AccountNames::of_files`], for a command that adds a stream: also the resolver's accounts that have no stream yet. A store with
    /// an account that is not a key is not in operator mode, whatever is beside it.
    pub fn of_files_with_new(accounts: &[String], store_dir: &Path) -> Self {
        let mut all = accounts.to_vec();
        if accounts.iter().all(|account| is_key(account) || account.starts_with('.')) {
            let files = store_dir.ancestors().take(2).flat_map(entries).flat_map(|directory| entries(&directory));
            all.extend(files.filter_map(|path| Some(path.file_name()?.to_str()?.strip_suffix(".jwt")?.to_owned())));
        }
        Self::of_files(&all, store_dir)
    }

    /// Returns the key of the account with this name, and anything else as it is.
    ///
    /// # Errors
    /// Several accounts have the name.
    pub fn key_of(&self, account: &str) -> Result<String, Error> {
        match self.0.get(account).filter(|_| !is_key(account)) {
            Some(keys) if keys.len() > 1 => {
                Err(Error::setting("account", format!("several have this name; use one of {}", listed(keys))))
            }
            keys => Ok(keys.and_then(BTreeSet::first).map_or(account, String::as_str).to_owned()),
        }
    }

    /// Returns the names that stand for one account only, by its key.
    pub fn by_key(&self) -> BTreeMap<&str, &str> {
        let unique = self.0.iter().filter(|(_, keys)| keys.len() == 1);
        unique.filter_map(|(name, keys)| Some((keys.first()?.as_str(), name.as_str()))).collect()
    }
}

fn is_key(account: &str) -> bool {
    is_valid_public_key(account, KeyKind::Account)
}

fn entries(directory: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<PathBuf> =
        std::fs::read_dir(directory).into_iter().flatten().flatten().map(|it| it.path()).collect();
    paths.sort_unstable();
    paths
}

/// Returns the key and the name in a JWT.
fn read_jwt(path: &Path) -> Option<(String, String)> {
    let mut token = String::new();
    std::fs::File::open(Some(path).filter(|path| path.is_file())?)
        .ok()?
        .take(TOKEN_BYTES_MAX as u64)
        .read_to_string(&mut token)
        .ok()?;
    let claims = decode_token(token.trim()).ok()?;
    Some((claims["sub"].as_str()?.to_owned(), claims["name"].as_str()?.to_owned()))
}
