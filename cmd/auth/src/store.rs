//! The files of an operator:
//!
//! ```text
//! stores/OPERATOR/OPERATOR.jwt
//! stores/OPERATOR/accounts/ACCOUNT/ACCOUNT.jwt
//! stores/OPERATOR/accounts/ACCOUNT/users/USER.jwt
//! stores/OPERATOR/removed/NAME.SECONDS
//! keys/keys/U/AB/UAB….nk
//! ```

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use account::{TrustedAccount, TrustedOperators};
use clock::Rng;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::local_file::{Access, LocalFile};
use jwt::claims::{Account, Operator, User};
use jwt::{Claims, CurveKeyPair, KeyKind, KeyPair, TokenError, is_valid_public_key};
use serde_json::{Value, json};

use crate::Result;
use crate::claims::{items, now, text};

/// An operator, account or user. `claims` and its `nats` are JSON objects.
pub(crate) struct Entity {
    pub(crate) path: PathBuf,
    pub(crate) token: String,
    pub(crate) claims: Value,
}

impl Entity {
    /// A new key, and claims that are not written yet.
    pub(crate) fn create(parent: &Path, kind: KeyKind, name: &str, keys: &Path) -> Result<Self> {
        let path = free_path(parent, kind, name)?;
        let claims = json!({ "name": name, "sub": create_key(keys, kind)?, "nats": { "type": kind.to_string() } });
        Ok(Self { path, token: String::new(), claims })
    }

    pub(crate) fn read(parent: &Path, kind: KeyKind, name: &str) -> Result<Self> {
        let path = path_of(parent, kind, name)?;
        if !path.exists() {
            let others = read_all(parent, kind).unwrap_or_default();
            return Err(
                not_found(&format!("{kind} {name:?}"), parent).did_you_mean(name, others.iter().map(Self::name))
            );
        }
        let token = read_token(&path)?;
        let claims = decode(&token, kind).map_err(|error| failure(&path, error))?;
        Ok(Self { path, token, claims })
    }

    /// A JWT from elsewhere, which is not written yet. It takes the place of an earlier JWT of the same key.
    pub(crate) fn adopt(parent: &Path, kind: KeyKind, name: Option<&str>, token: &str) -> Result<Self> {
        let claims = decode(token, kind).map_err(CommandError::usage_of)?;
        let name = name.unwrap_or(text(&claims["name"]));
        let is_same = |known: &Self| claims["sub"] == known.key();
        let known = Self::read(parent, kind, name).ok().filter(is_same);
        let known = if known.is_some() { known } else { read_all(parent, kind)?.into_iter().find(is_same) };
        let path = match known {
            Some(known) if Some(known.issued_at()) > claims["iat"].as_i64() => {
                return Err(refused(format!("the store has a newer JWT of {kind} {:?}", known.name())));
            }
            Some(known) => known.path,
            None => free_path(parent, kind, name)?,
        };
        Ok(Self { path, token: token.to_owned(), claims })
    }

    pub(crate) fn write(&self) -> Result {
        write_private(&self.path, &self.token)
    }

    pub(crate) fn key(&self) -> &str {
        text(&self.claims["sub"])
    }

    pub(crate) fn issuer(&self) -> &str {
        text(&self.claims["iss"])
    }

    pub(crate) fn name(&self) -> &str {
        self.path.file_stem().and_then(|name| name.to_str()).unwrap_or_default()
    }

    pub(crate) fn issued_at(&self) -> i64 {
        self.claims["iat"].as_i64().unwrap_or_default()
    }

    pub(crate) fn users_directory(&self) -> PathBuf {
        self.path.with_file_name("users")
    }

    pub(crate) fn user(&self, name: &str) -> Result<Self> {
        Self::read(&self.users_directory(), KeyKind::User, name)
    }

    pub(crate) fn users(&self) -> Result<Vec<Self>> {
        read_all(&self.users_directory(), KeyKind::User)
    }

    /// The public signing keys, with and without a scope.
    pub(crate) fn signing_keys(&self) -> impl Iterator<Item = &str> {
        items(&self.claims["nats"]["signing_keys"]).iter().map(public_key_of)
    }

    /// A signing key, by role or public key.
    pub(crate) fn signing_key(&self, name: &str) -> Result<&Value> {
        let mut keys = items(&self.claims["nats"]["signing_keys"]).iter();
        keys.rfind(|key| public_key_of(key) == name || key["role"] == name)
            .ok_or_else(|| not_found("such signing key", &self.path))
    }
}

/// The public key of an item of `signing_keys`.
pub(crate) fn public_key_of(signing_key: &Value) -> &str {
    text(signing_key.get("key").unwrap_or(signing_key))
}

/// The claims of a JWT of any issuer. The types guarantee the shape of the JSON that commands edit.
pub(crate) fn decode(token: &str, kind: KeyKind) -> std::result::Result<Value, TokenError> {
    let claims = jwt::decode_token(token)?;
    let (expected, has_shape) = if kind == KeyKind::Operator {
        ("operator", serde_json::from_value::<Claims<Operator>>(claims.clone()).is_ok())
    } else if kind == KeyKind::Account {
        ("account", serde_json::from_value::<Claims<Account>>(claims.clone()).is_ok())
    } else {
        ("user", serde_json::from_value::<Claims<User>>(claims.clone()).is_ok())
    };
    if claims["nats"]["type"] != expected || !is_valid_public_key(text(&claims["sub"]), kind) {
        return Err(TokenError::WrongType { expected });
    }
    if has_shape { Ok(claims) } else { Err(TokenError::InvalidClaims) }
}

/// One operator with its accounts, users and keys.
pub(crate) struct Store {
    pub(crate) operator: Entity,
    keys: PathBuf,
    _lock: File,
}

impl Store {
    pub(crate) fn new(operator: Entity, keys: PathBuf, lock: File) -> Self {
        Self { operator, keys, _lock: lock }
    }

    pub(crate) fn accounts_directory(&self) -> PathBuf {
        self.operator.path.with_file_name("accounts")
    }

    pub(crate) fn account(&self, name: &str) -> Result<Entity> {
        Entity::read(&self.accounts_directory(), KeyKind::Account, name)
    }

    pub(crate) fn accounts(&self) -> Result<Vec<Entity>> {
        read_all(&self.accounts_directory(), KeyKind::Account)
    }

    /// The public key of an account that is given by name or by key.
    pub(crate) fn account_key(&self, name: &str) -> Result<String> {
        if is_valid_public_key(name, KeyKind::Account) {
            return Ok(name.to_owned());
        }
        Ok(self.account(name)?.key().to_owned())
    }

    pub(crate) fn is_system(&self, account: &Entity) -> bool {
        self.operator.claims["nats"]["system_account"] == account.key()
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
        Entity::create(&account.users_directory(), KeyKind::User, name, &self.keys)
    }

    pub(crate) fn create_key(&self, kind: KeyKind) -> Result<String> {
        create_key(&self.keys, kind)
    }

    /// Stores a seed, and returns its public key.
    pub(crate) fn add_seed(&self, seed: &str) -> Result<String> {
        add_seed(&self.keys, seed)
    }

    /// The seed of a public key; `None` if the store does not have it.
    pub(crate) fn seed(&self, key: &str) -> Result<Option<String>> {
        let Some(path) = key_path(&self.keys, key).filter(|path| path.exists()) else { return Ok(None) };
        let seed = read_seed(&path)?;
        if public_key(&seed).as_deref() == Some(key) {
            Ok(Some(seed))
        } else {
            Err(failure(&path, "not the seed of this key"))
        }
    }

    pub(crate) fn key_pair(&self, key: &str) -> Result<KeyPair> {
        let seed = self.seed(key)?.ok_or_else(|| not_found(&format!("seed of {key}"), &self.keys))?;
        KeyPair::from_seed(&seed).map_err(CommandError::usage_of)
    }

    pub(crate) fn is_strict(&self) -> bool {
        self.operator.claims["nats"]["strict_signing_key_usage"] == true
    }

    /// The keys without a scope that may sign for an operator or account.
    pub(crate) fn signers<'a>(&self, entity: &'a Entity) -> Vec<&'a str> {
        let signing_keys = items(&entity.claims["nats"]["signing_keys"]).iter().filter_map(Value::as_str);
        (!self.is_strict()).then(|| entity.key()).into_iter().chain(signing_keys).collect()
    }

    /// The first of [`Self::signers`] whose seed is here, starting with `preferred`.
    pub(crate) fn signer(&self, entity: &Entity, preferred: &str) -> Result<KeyPair> {
        let mut keys = self.signers(entity);
        keys.sort_by_key(|key| *key != preferred);
        let found = keys.into_iter().find_map(|key| self.key_pair(key).ok());
        found.ok_or_else(|| not_found(&format!("seed that signs for {:?}", entity.name()), &self.keys))
    }

    pub(crate) fn trust(&self) -> Result<TrustedOperators> {
        TrustedOperators::new(std::slice::from_ref(&self.operator.token))
            .map_err(|error| failure(&self.operator.path, error))
    }

    /// An account as servers see it.
    pub(crate) fn verify(&self, account: &Entity) -> Result<TrustedAccount> {
        self.trust()?.verify_existing(&account.token).map_err(|error| failure(&account.path, error))
    }

    /// Signs and writes the operator.
    pub(crate) fn save_operator(&mut self) -> Result {
        let issued_at = next_time(self.operator.issued_at());
        self.operator.token = jwt::encode_token(&self.operator.claims, &self.key_pair(self.operator.key())?, issued_at);
        self.write_operator()
    }

    pub(crate) fn write_operator(&self) -> Result {
        self.trust()?;
        let path = self.operator.path.with_file_name(".nsc");
        if !path.exists() {
            let is_managed = self.signer(&self.operator, "").is_err();
            let info =
                json!({ "managed": is_managed, "name": self.operator.name(), "kind": "operator", "version": "1" });
            write_private(&path, &info.to_string())?;
        }
        self.operator.write()
    }

    /// Signs and writes an account, unless a server would reject it. It keeps its issuer if possible.
    pub(crate) fn save_account(&self, account: &mut Entity) -> Result {
        let signer = self.signer(&self.operator, account.issuer())?;
        let token = jwt::encode_token(&account.claims, &signer, next_time(account.issued_at()));
        self.trust()?.verify(&token).map_err(CommandError::usage_of)?;
        account.claims = decode(&token, KeyKind::Account).map_err(CommandError::usage_of)?;
        account.token = token;
        account.write()
    }

    /// Moves the directory of an account or the file of a user out of use, and returns its new path. Seeds are kept.
    pub(crate) fn remove(&self, path: &Path) -> Result<PathBuf> {
        let directory = self.operator.path.with_file_name("removed");
        let name = path.file_name().unwrap_or_default();
        let names = (now()..).map(|seconds| directory.join(format!("{}.{seconds}", name.display())));
        let target = names.into_iter().find(|path| !path.exists()).expect("the directory is finite");
        create_directory(&directory)
            .and_then(|()| rename_durably(path, &target))
            .map_err(|error| failure(path, error))?;
        Ok(target)
    }
}

/// Now, or later than `earlier`. Resolvers and revocations compare seconds, so two JWTs must not have the same one.
pub(crate) fn next_time(earlier: i64) -> i64 {
    now().max(earlier.saturating_add(1))
}

/// Commands run one at a time, so that none overwrites the change of another.
pub(crate) fn lock(directory: &Path) -> Result<File> {
    let locked =
        create_directory(directory).and_then(|()| File::open(directory)).and_then(|file| file.lock().map(|()| file));
    locked.map_err(|error| failure(directory, error))
}

pub(crate) fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    Rng::secret_bytes(&mut bytes);
    bytes
}

fn create_key(keys: &Path, kind: KeyKind) -> Result<String> {
    if kind == KeyKind::Curve {
        return add_seed(keys, &CurveKeyPair::from_random(random()).seed());
    }
    add_seed(keys, &KeyPair::from_random(kind, random()).map_err(CommandError::usage_of)?.seed())
}

fn add_seed(keys: &Path, seed: &str) -> Result<String> {
    let found = public_key(seed).and_then(|key| Some((key_path(keys, &key)?, key)));
    let (path, key) = found.ok_or_else(|| CommandError::usage("not the seed of an operator, account or user"))?;
    write_private(&path, seed).map(|()| key)
}

/// The public key of a seed.
pub(crate) fn public_key(seed: &str) -> Option<String> {
    let signing = KeyPair::from_seed(seed).map(|pair| pair.public_key());
    signing.or_else(|_| CurveKeyPair::from_seed(seed).map(|pair| pair.public_key())).ok()
}

fn key_path(keys: &Path, key: &str) -> Option<PathBuf> {
    let kinds = [KeyKind::Operator, KeyKind::Account, KeyKind::User, KeyKind::Curve];
    let is_valid = kinds.into_iter().any(|kind| is_valid_public_key(key, kind));
    is_valid.then(|| keys.join(&key[..1]).join(&key[1..3]).join(format!("{key}.nk")))
}

pub(crate) fn path_of(parent: &Path, kind: KeyKind, name: &str) -> Result<PathBuf> {
    if public_key(name).is_some() {
        return Err(CommandError::usage(format!("expected the name of the {kind}, but got a seed; keep seeds secret")));
    }
    if name.is_empty() || name.starts_with('.') || name.contains(['/', '\\']) || name.contains(char::is_control) {
        return Err(CommandError::usage(format!(
            "invalid {kind} name {name:?}; it must not start with a dot or contain slashes"
        )));
    }
    Ok(if kind == KeyKind::User { parent.to_owned() } else { parent.join(name) }.join(format!("{name}.jwt")))
}

pub(crate) fn free_path(parent: &Path, kind: KeyKind, name: &str) -> Result<PathBuf> {
    Some(path_of(parent, kind, name)?)
        .filter(|path| !path.exists())
        .ok_or_else(|| refused(format!("{kind} {name:?} already exists")))
}

pub(crate) fn read_all(parent: &Path, kind: KeyKind) -> Result<Vec<Entity>> {
    let mut all = Vec::new();
    if parent.exists() {
        for entry in fs::read_dir(parent).map_err(|error| CommandError::unreadable(parent, &error))? {
            let file = entry?.file_name().to_string_lossy().into_owned();
            let name = file.strip_suffix(".jwt").filter(|_| kind == KeyKind::User).unwrap_or(&file);
            if path_of(parent, kind, name).is_ok_and(|path| path.exists()) {
                all.push(Entity::read(parent, kind, name)?);
            }
        }
    }
    all.sort_by(|one, other| one.path.cmp(&other.path));
    Ok(all)
}

pub(crate) fn read_text(path: &Path) -> Result<String> {
    if path.to_str().and_then(public_key).is_some() {
        return Err(CommandError::usage("expected the name of a file, but got a seed; keep seeds secret"));
    }
    fs::read_to_string(path).map_err(|error| CommandError::unreadable(path, &error))
}

/// The JWT in a file, such as a credentials file.
pub fn read_token(path: &Path) -> Result<String> {
    jwt::find_token(&read_text(path)?).map(str::to_owned).ok_or_else(|| failure(path, "not a JWT"))
}

/// The first seed in a file.
pub(crate) fn read_seed(path: &Path) -> Result<String> {
    let seed = read_text(path)?.lines().map(str::trim).find(|line| public_key(line).is_some()).map(str::to_owned);
    seed.ok_or_else(|| failure(path, "no seed found"))
}

/// Writes a secret durably, also into a new directory.
pub(crate) fn write_private(path: &Path, content: &str) -> Result {
    let directory = path.parent().unwrap_or(path);
    let write = || {
        create_directory(directory)?;
        let file = LocalFile::replace(path, Access::Secret)?;
        if !file.is_direct() {
            disk::sync_path(&disk::RealDisk, directory).map_err(|error| error.source)?;
        }
        file.finish_with(content)
    };
    write().map_err(|error| failure(path, error))
}

/// Moves a name so that a power failure does not undo it. Its directories may be new, and a seed has no other copy.
pub(crate) fn rename_durably(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    disk::sync_path(&disk::RealDisk, to.parent().unwrap_or(to)).map_err(|error| error.source)
}

fn create_directory(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

pub(crate) fn not_found(what: &str, place: &Path) -> CommandError {
    CommandError::message(CommandErrorKind::NotFound, format!("no {what} in {}", place.display()))
}

pub(crate) fn refused(message: impl Into<String>) -> CommandError {
    CommandError::message(CommandErrorKind::Refused, message)
}

pub(crate) fn failure(path: &Path, error: impl std::fmt::Display) -> CommandError {
    CommandError::message(CommandErrorKind::Failed, format!("{}: {error}", path.display()))
}
