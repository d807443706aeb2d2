//! Where the store is, and which operator a command uses. The settings of `nsc` and of the official tool apply.

use std::fs;
use std::path::{Path, PathBuf};

use cmd_base::error::CommandError;
use jwt::KeyKind;
use serde_json::{Value, json};

use crate::Result;
use crate::claims::{set, text};
use crate::store::{Entity, Store, lock, not_found, read_all, write_private};

/// Which operator a command uses.
#[derive(Debug, clap::Args)]
pub struct StoreArgs {
    /// Operator to use, if the store has several
    #[arg(long, value_name = "NAME")]
    operator: Option<String>,
    #[command(flatten)]
    pub(crate) root: RootArgs,
}

/// The same, for commands about the operator.
#[derive(Debug, clap::Args)]
pub struct OperatorArgs {
    /// Name of the operator, if the store has several
    #[arg(value_name = "OPERATOR", conflicts_with = "operator")]
    name: Option<String>,
    #[command(flatten)]
    place: StoreArgs,
}

/// Where operators and keys are.
#[derive(Debug, clap::Args)]
pub struct RootArgs {
    /// Directory with stores/ and keys/; by default ~/.local/share/nats/nsc
    #[arg(long, value_name = "DIR")]
    store: Option<PathBuf>,
}

impl RootArgs {
    /// The directories of the operators and of the keys.
    pub(crate) fn directories(&self) -> Result<(PathBuf, PathBuf)> {
        if let Some(root) = &self.store {
            return Ok((root.join("stores"), root.join("keys/keys")));
        }
        let data = directory("XDG_DATA_HOME", ".local/share");
        let root = data.ok_or_else(|| CommandError::usage("HOME is not set; use --store"))?.join("nats/nsc");
        // Early versions of `nsc` used other directories.
        let current_or_old = |name: &str, old: &str| {
            let old = variable("HOME").map(|home| home.join(old));
            old.filter(|old| old.exists() && !root.join(name).exists()).unwrap_or_else(|| root.join(name))
        };
        let configured = Some(PathBuf::from(text(&nsc_settings()["store_root"]))).filter(|path| path.is_dir());
        let keys = variable("NKEYS_PATH").unwrap_or_else(|| current_or_old("keys", ".nkeys"));
        Ok((configured.unwrap_or_else(|| current_or_old("stores", ".nsc/nats")), keys.join("keys")))
    }

    pub(crate) fn operators(&self) -> Result<Vec<Entity>> {
        read_all(&self.directories()?.0, KeyKind::Operator)
    }

    /// Opens the store for an operator that is not written yet. `operator` receives the directories of operators and keys.
    pub(crate) fn create(&self, operator: impl FnOnce(&Path, &Path) -> Result<Entity>) -> Result<Store> {
        let (stores, keys) = self.directories()?;
        let lock = lock(&stores)?;
        Ok(Store::new(operator(&stores, &keys)?, keys, lock))
    }

    pub(crate) fn open(&self, name: Option<&str>) -> Result<Store> {
        let (stores, keys) = self.directories()?;
        let missing = || not_found("operator", &stores).hint("create one with 'nats-rs auth operator add NAME'");
        let lock = if stores.exists() { lock(&stores)? } else { return Err(missing()) };
        if let Some(name) = name {
            return Ok(Store::new(Entity::read(&stores, KeyKind::Operator, name)?, keys, lock));
        }
        let mut all = self.operators()?;
        if all.len() > 1 {
            let selected =
                [read_settings(selection_path())["select_operator"].take(), nsc_settings()["operator"].take()];
            let at = selected.iter().find_map(|name| all.iter().position(|operator| name == operator.name()));
            all = vec![all.swap_remove(at.ok_or_else(|| {
                CommandError::usage("the store has several operators")
                    .hint("choose one with --operator, or with 'nats-rs auth operator select NAME'")
            })?)];
        }
        Ok(Store::new(all.pop().ok_or_else(missing)?, keys, lock))
    }
}

impl StoreArgs {
    /// The public key and the JWT of the operator.
    pub fn operator_token(&self) -> Result<(String, String)> {
        let store = self.open()?;
        Ok((store.operator.key().to_owned(), store.operator.token.clone()))
    }

    /// The JWT of the account with this public key, if the store has it.
    pub fn account_token(&self, key: &str) -> Result<Option<String>> {
        Ok(self.open()?.accounts()?.into_iter().find(|account| account.key() == key).map(|account| account.token))
    }

    pub(crate) fn open(&self) -> Result<Store> {
        self.root.open(self.operator.as_deref())
    }
}

impl OperatorArgs {
    pub(crate) fn open(&self) -> Result<Store> {
        self.place.root.open(self.name.as_deref().or(self.place.operator.as_deref()))
    }
}

/// Makes an operator the default, also for the official tool.
pub(crate) fn select(name: &str) -> Result {
    let path = selection_path().ok_or_else(|| CommandError::usage("HOME is not set"))?;
    let mut settings = read_settings(Some(path.clone()));
    set(&mut settings, "select_operator", Some(name));
    write_private(&path, &settings.to_string())
}

fn selection_path() -> Option<PathBuf> {
    Some(directory("XDG_CONFIG_HOME", ".config")?.join("nats/cli/config.json"))
}

fn nsc_settings() -> Value {
    let current = directory("XDG_CONFIG_HOME", ".config").map(|config| config.join("nats/nsc"));
    let homes = [current, variable("HOME").map(|home| home.join(".nsc"))].into_iter().flatten();
    let found = homes.map(|home| home.join("nsc.json")).find(|path| path.exists());
    read_settings(variable("NSC_HOME").map(|home| home.join("nsc.json")).or(found))
}

/// A JSON object; empty if the file is missing or has something else.
fn read_settings(path: Option<PathBuf>) -> Value {
    let read = path.and_then(|path| serde_json::from_slice(&fs::read(path).ok()?).ok());
    read.filter(Value::is_object).unwrap_or_else(|| json!({}))
}

fn directory(name: &str, in_home: &str) -> Option<PathBuf> {
    variable(name).or_else(|| Some(variable("HOME")?.join(in_home)))
}

fn variable(name: &str) -> Option<PathBuf> {
    std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from)
}
