//! The files of an operator:
//!
//! ```text
//! stores/OPERATOR/OPERATOR.jwt
//! stores/OPERATOR/accounts/ACCOUNT/ACCOUNT.jwt
//! stores/OPERATOR/accounts/ACCOUNT/users/USER.jwt
//! keys/keys/U/AB/UAB….nk
//! ```

use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use account::TrustedOperators;
use cli_base::error::{CommandError, CommandErrorKind};
use clock::Rng;
use jwt::{KeyKind, KeyPair, PublicKey};
use serde_json::{Value, json};

use crate::Result;
use crate::claims::{items, now, text};

/// Which operator a command uses.
#[derive(Debug, clap::Args)]
pub struct StoreArgs {
    /// Operator to use, if the store has several
    #[arg(long, value_name = "NAME")]
    operator: Option<String>,
    #[command(flatten)]
    root: RootArgs,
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
    fn directories(&self) -> Result<(PathBuf, PathBuf)> {
        let variable = |name| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
        let data = variable("XDG_DATA_HOME").or_else(|| Some(variable("HOME")?.join(".local/share")));
        let root = self.store.clone().or(data.map(|data| data.join("nats/nsc")));
        let root = root.ok_or_else(|| CommandError::usage("HOME is not set; use --store"))?;
        let keys = variable("NKEYS_PATH").filter(|_| self.store.is_none()).unwrap_or_else(|| root.join("keys"));
        Ok((root.join("stores"), keys.join("keys")))
    }

    pub(crate) fn operators(&self) -> Result<Vec<Entity>> {
        read_all(&self.directories()?.0, "operator")
    }

    /// Creates an operator and its key; [`Store::save_operator`] writes the JWT.
    pub(crate) fn create(&self, name: &str) -> Result<Store> {
        let (stores, keys) = self.directories()?;
        let operator = Entity::create(&stores, KeyKind::Operator, name, &keys)?;
        let info = json!({ "managed": false, "name": name, "kind": "operator", "version": "1" });
        write_private(&operator.path.with_file_name(".nsc"), &info.to_string())?;
        Ok(Store { operator, keys, _lock: lock(&stores)? })
    }
}

impl StoreArgs {
    pub(crate) fn open(&self) -> Result<Store> {
        let (stores, keys) = self.root.directories()?;
        let missing = || not_found("operator", &stores).hint("create one with 'nats-rs auth operator add NAME'");
        let _lock = if stores.exists() { lock(&stores)? } else { return Err(missing()) };
        let operator = match &self.operator {
            Some(name) => Entity::read(&stores, "operator", name)?,
            None => {
                let mut all = self.root.operators()?;
                if all.len() > 1 {
                    return Err(CommandError::usage("the store has several operators; choose one with --operator"));
                }
                all.pop().ok_or_else(missing)?
            }
        };
        Ok(Store { operator, keys, _lock })
    }
}

/// Commands run one at a time, so that none overwrites the change of another.
fn lock(directory: &Path) -> io::Result<File> {
    let file = File::open(directory)?;
    file.lock().map(|()| file)
}

/// An operator, account or user. `claims` and its `nats` are JSON objects.
pub(crate) struct Entity {
    pub(crate) path: PathBuf,
    pub(crate) token: String,
    pub(crate) claims: Value,
}

impl Entity {
    fn create(parent: &Path, kind: KeyKind, name: &str, keys: &Path) -> Result<Self> {
        let path = path_of(parent, &kind.to_string(), name)?;
        if path.exists() {
            return Err(CommandError::message(CommandErrorKind::Refused, format!("{kind} {name:?} already exists")));
        }
        let claims = json!({ "name": name, "sub": create_key(keys, kind)?, "nats": { "type": kind.to_string() } });
        Ok(Self { path, token: String::new(), claims })
    }

    fn read(parent: &Path, kind: &str, name: &str) -> Result<Self> {
        let path = path_of(parent, kind, name)?;
        if !path.exists() {
            return Err(not_found(&format!("{kind} {name:?}"), parent));
        }
        let token = read_token(&path)?;
        // The types guarantee the shape of the JSON that commands edit.
        let checked = match kind {
            "operator" => jwt::Claims::<jwt::claims::Operator>::decode(&token).map(drop),
            "account" => jwt::Claims::<jwt::claims::Account>::decode(&token).map(drop),
            _ => jwt::Claims::<jwt::claims::User>::decode(&token).map(drop),
        };
        let claims = checked.and_then(|()| jwt::decode_token(&token)).map_err(|error| failure(&path, error))?;
        Ok(Self { path, token, claims })
    }

    pub(crate) fn key(&self) -> &str {
        text(&self.claims["sub"])
    }

    pub(crate) fn name(&self) -> &str {
        self.path.file_stem().and_then(|name| name.to_str()).unwrap_or_default()
    }

    pub(crate) fn issued_at(&self) -> i64 {
        self.claims["iat"].as_i64().unwrap_or_default()
    }

    pub(crate) fn user(&self, name: &str) -> Result<Self> {
        Self::read(&self.path.with_file_name("users"), "user", name)
    }

    pub(crate) fn users(&self) -> Result<Vec<Self>> {
        read_all(&self.path.with_file_name("users"), "user")
    }

    /// A signing key of this account, by role or public key.
    pub(crate) fn signing_key(&self, name: &str) -> Option<&Value> {
        items(&self.claims["nats"]["signing_keys"])
            .iter()
            .find(|key| *key == name || key["key"] == name || key["role"] == name)
    }

    pub(crate) fn has_revoked(&self, user: &Self) -> bool {
        [user.key(), "*"].iter().any(|key| self.claims["nats"]["revocations"][key].as_i64() >= Some(user.issued_at()))
    }
}

/// One operator with its accounts, users and keys.
pub(crate) struct Store {
    pub(crate) operator: Entity,
    keys: PathBuf,
    _lock: File,
}

impl Store {
    fn accounts_directory(&self) -> PathBuf {
        self.operator.path.with_file_name("accounts")
    }

    pub(crate) fn account_path(&self, name: &str) -> Result<PathBuf> {
        path_of(&self.accounts_directory(), "account", name)
    }

    pub(crate) fn account(&self, name: &str) -> Result<Entity> {
        Entity::read(&self.accounts_directory(), "account", name)
    }

    pub(crate) fn accounts(&self) -> Result<Vec<Entity>> {
        read_all(&self.accounts_directory(), "account")
    }

    /// The public key of an account that is given by name or by key.
    pub(crate) fn account_key(&self, name: &str) -> Result<String> {
        Ok(if jwt::is_valid_public_key(name, KeyKind::Account) {
            name.to_owned()
        } else {
            self.account(name)?.key().to_owned()
        })
    }

    /// An account without limits and without JetStream.
    pub(crate) fn create_account(&self, name: &str) -> Result<Entity> {
        let mut account = Entity::create(&self.accounts_directory(), KeyKind::Account, name, &self.keys)?;
        let body = &mut account.claims["nats"];
        body["limits"] = ["subs", "data", "payload", "imports", "exports", "conn", "leaf"]
            .into_iter()
            .map(|name| (name, -1))
            .collect();
        body["limits"]["wildcards"] = json!(true);
        if self.is_strict() {
            body["signing_keys"] = json!([self.create_key(KeyKind::Account)?]);
        }
        Ok(account)
    }

    pub(crate) fn create_user(&self, account: &Entity, name: &str) -> Result<Entity> {
        Entity::create(&account.path.with_file_name("users"), KeyKind::User, name, &self.keys)
    }

    pub(crate) fn create_key(&self, kind: KeyKind) -> Result<String> {
        create_key(&self.keys, kind)
    }

    pub(crate) fn key_pair(&self, key: &str) -> Result<KeyPair> {
        let path = key_path(&self.keys, key)?;
        let seed = fs::read_to_string(&path).map_err(|error| CommandError::unreadable(&path, &error))?;
        KeyPair::from_seed(seed.trim())
            .ok()
            .filter(|pair| pair.public_key() == key)
            .ok_or_else(|| failure(&path, "not the seed of this key"))
    }

    pub(crate) fn is_strict(&self) -> bool {
        self.operator.claims["nats"]["strict_signing_key_usage"] == true
    }

    /// The identity key if it may sign and its seed is here; otherwise a signing key without a scope.
    pub(crate) fn signer(&self, entity: &Entity) -> Result<KeyPair> {
        let signing_keys = items(&entity.claims["nats"]["signing_keys"]).iter().filter_map(Value::as_str);
        let mut keys = (!self.is_strict()).then(|| entity.key()).into_iter().chain(signing_keys);
        keys.find_map(|key| self.key_pair(key).ok())
            .ok_or_else(|| not_found(&format!("seed that signs for {:?}", entity.name()), &self.keys))
    }

    pub(crate) fn trust(&self) -> Result<TrustedOperators> {
        TrustedOperators::new(std::slice::from_ref(&self.operator.token))
            .map_err(|error| failure(&self.operator.path, error))
    }

    pub(crate) fn save_operator(&mut self) -> Result {
        self.operator.token = jwt::encode_token(&self.operator.claims, &self.key_pair(self.operator.key())?, now());
        write_private(&self.operator.path, &self.operator.token)
    }

    /// Signs and writes an account, unless a server would reject it.
    pub(crate) fn save_account(&self, account: &Entity) -> Result {
        // Resolvers keep the newer JWT, so two changes must not have the same second.
        let issued_at = now().max(account.issued_at().saturating_add(1));
        let token = jwt::encode_token(&account.claims, &self.signer(&self.operator)?, issued_at);
        self.trust()?.verify(&token).map_err(CommandError::usage_of)?;
        write_private(&account.path, &token)
    }
}

fn create_key(keys: &Path, kind: KeyKind) -> Result<String> {
    let mut random = [0; 32];
    Rng::secret_bytes(&mut random);
    let pair = KeyPair::from_random(kind, random).map_err(CommandError::usage_of)?;
    write_private(&key_path(keys, &pair.public_key())?, &pair.seed())?;
    Ok(pair.public_key())
}

fn key_path(keys: &Path, key: &str) -> Result<PathBuf> {
    PublicKey::parse(key).map_err(CommandError::usage_of)?;
    Ok(keys.join(&key[..1]).join(&key[1..3]).join(format!("{key}.nk")))
}

fn path_of(parent: &Path, kind: &str, name: &str) -> Result<PathBuf> {
    if name.is_empty() || name.starts_with('.') || name.contains(['/', '\\']) || name.contains(char::is_control) {
        return Err(CommandError::usage(format!(
            "invalid {kind} name {name:?}; it must not start with a dot or contain slashes"
        )));
    }
    Ok(if kind == "user" { parent.to_owned() } else { parent.join(name) }.join(format!("{name}.jwt")))
}

fn read_all(parent: &Path, kind: &str) -> Result<Vec<Entity>> {
    let mut all = Vec::new();
    if parent.exists() {
        for entry in fs::read_dir(parent).map_err(|error| CommandError::unreadable(parent, &error))? {
            let file = entry?.file_name().to_string_lossy().into_owned();
            let name = file.strip_suffix(".jwt").filter(|_| kind == "user").unwrap_or(&file);
            if path_of(parent, kind, name).is_ok_and(|path| path.exists()) {
                all.push(Entity::read(parent, kind, name)?);
            }
        }
    }
    all.sort_by(|one, other| one.path.cmp(&other.path));
    Ok(all)
}

pub(crate) fn read_token(path: &Path) -> Result<String> {
    let file = fs::read_to_string(path).map_err(|error| CommandError::unreadable(path, &error))?;
    jwt::find_token(&file).map(str::to_owned).ok_or_else(|| failure(path, "not a JWT"))
}

/// Replaces a file in one step with one that only its owner can read.
pub(crate) fn write_private(path: &Path, content: &str) -> Result {
    if path.symlink_metadata().is_ok_and(|existing| !existing.is_file()) {
        return Err(failure(path, "not a regular file"));
    }
    let temporary = path.with_file_name(format!(".{}", Rng::from_system().alphanumeric(12)));
    let write = || {
        DirBuilder::new().recursive(true).mode(0o700).create(path.parent().unwrap_or(path))?;
        let mut file = File::options().write(true).create_new(true).mode(0o600).open(&temporary)?;
        file.write_all(content.as_bytes())?;
        file.sync_all()?;
        fs::rename(&temporary, path)
    };
    write().inspect_err(|_| drop(fs::remove_file(&temporary))).map_err(|error| failure(path, error))
}

pub(crate) fn not_found(what: &str, place: &Path) -> CommandError {
    CommandError::message(CommandErrorKind::NotFound, format!("no {what} in {}", place.display()))
}

fn failure(path: &Path, error: impl std::fmt::Display) -> CommandError {
    CommandError::message(CommandErrorKind::Failed, format!("{}: {error}", path.display()))
}
