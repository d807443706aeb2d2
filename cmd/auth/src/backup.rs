//! `backup` and `restore`: an operator with all JWTs and seeds, in the JSON format of the official tool.

use std::path::{Path, PathBuf};

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use data_encoding::BASE64;
use jwt::{CurveKeyPair, KeyKind};
use serde_json::{Value, json};

use crate::Result;
use crate::claims::{items, text};
use crate::listing::show_change;
use crate::location::RootArgs;
use crate::store::{
    Entity, Store, decode, failure, free_path, public_key, random, read_seed, read_text, refused, write_private,
};

/// Arguments of `backup` and `restore`.
#[derive(Debug, clap::Args)]
pub struct BackupArgs {
    /// Name of the operator
    name: String,
    /// The backup file
    file: PathBuf,
    /// File with the curve seed that encrypts the backup; create one with 'auth nkey gen curve'
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    #[command(flatten)]
    root: RootArgs,
}

impl BackupArgs {
    fn curve_key(&self) -> Result<Option<CurveKeyPair>> {
        let read =
            |path: &Path| CurveKeyPair::from_seed(&read_seed(path)?).map_err(|_| failure(path, "not a curve seed"));
        self.key.as_deref().map(read).transpose()
    }
}

pub(crate) fn write(args: &BackupArgs, invocation: &mut Invocation) -> Result {
    let store = args.root.open(Some(&args.name))?;
    if args.file.exists() {
        return Err(refused(format!("{} already exists", args.file.display())));
    }
    let mut accounts = Vec::new();
    for account in store.accounts()? {
        let mut item = describe(&store, &account)?;
        item["users"] = account.users()?.iter().map(|user| describe(&store, user)).collect::<Result<_>>()?;
        item["xkey"] = seed_of(&store, text(&account.claims["nats"]["authorization"]["xkey"]))?;
        accounts.push(item);
    }
    let mut backup = describe(&store, &store.operator)?;
    backup["accounts"] = json!(accounts);
    let mut content = format!("{backup:#}");
    match args.curve_key()? {
        Some(key) => {
            let sealed = key.seal(content.as_bytes(), &key.public_key(), random());
            content = BASE64.encode(&sealed.ok_or_else(|| failure(&args.file, "cannot encrypt"))?);
        }
        None => invocation.remark("warning: the backup contains all seeds unencrypted; --key encrypts it"),
    }
    write_private(&args.file, &content)?;
    show_change(invocation, "backup", &store.operator, format!("Wrote {}", args.file.display()))
}

fn describe(store: &Store, entity: &Entity) -> Result<Value> {
    let mut signing_keys = entity.signing_keys().map(|key| seed_of(store, key)).collect::<Result<Vec<_>>>()?;
    signing_keys.retain(|key| !key.is_null());
    let key = seed_of(store, entity.key())?;
    Ok(json!({ "name": entity.name(), "key": key, "token": entity.token, "signingKeys": signing_keys }))
}

/// Null if the store does not have the seed.
fn seed_of(store: &Store, key: &str) -> Result<Value> {
    Ok(store.seed(key)?.map(|seed| json!({ "key": seed })).unwrap_or_default())
}

/// Checks the whole backup before it writes. The operator's JWT comes last, so an interrupted restore is not used.
pub(crate) fn restore(args: &BackupArgs, invocation: &mut Invocation) -> Result {
    let mut content = read_text(&args.file)?.into_bytes();
    if let Some(key) = args.curve_key()? {
        let opened = BASE64.decode(content.trim_ascii()).ok().and_then(|sealed| key.open(&sealed, &key.public_key()));
        content = opened.ok_or_else(|| failure(&args.file, "not encrypted with this key"))?;
    }
    let backup: Value = serde_json::from_slice(&content)
        .map_err(|_| failure(&args.file, "not a backup of an operator").hint("an encrypted backup needs --key"))?;
    let entity = |parent: &Path, kind, name: &str, item: &Value| {
        let token = text(&item["token"]).to_owned();
        let claims = decode(&token, kind).map_err(|error| failure(&args.file, format!("{kind} {name:?}: {error}")))?;
        Ok::<_, CommandError>(Entity { path: free_path(parent, kind, name)?, token, claims })
    };
    let store = args.root.create(|stores, _| entity(stores, KeyKind::Operator, &args.name, &backup))?;
    let mut entities = Vec::new();
    let mut described = vec![&backup];
    for item in items(&backup["accounts"]) {
        let account = entity(&store.accounts_directory(), KeyKind::Account, text(&item["name"]), item)?;
        for user in items(&item["users"]) {
            entities.push(entity(&account.users_directory(), KeyKind::User, text(&user["name"]), user)?);
        }
        entities.push(account);
        described.extend(items(&item["users"]).iter().chain([item]));
    }
    let keys =
        described.into_iter().flat_map(|item| items(&item["signingKeys"]).iter().chain([&item["key"], &item["xkey"]]));
    let seeds: Vec<_> = keys.map(|key| text(&key["key"])).filter(|seed| !seed.is_empty()).collect();
    if seeds.iter().any(|seed| public_key(seed).is_none()) {
        return Err(failure(&args.file, "a seed is not valid"));
    }
    seeds.into_iter().try_for_each(|seed| store.add_seed(seed).map(drop))?;
    entities.iter().try_for_each(Entity::write)?;
    store.write_operator()?;
    show_change(invocation, "restore", &store.operator, format!("Restored operator {:?}", args.name))
}
