//! Rewrites the metadata of a stream or consumer from our second copy, or from a configuration.

use std::sync::Arc;

use clock::Timestamp;
use serde_json::Value;
use store::{DirectoryKeys, StoreDirectory};

use super::plan::{Action, AssetRef, Plan};
use crate::asset::{AssetMeta, AssetNames, Config, Lock, Sum};
use crate::consumer::ConsumerReader;
use crate::key_ring::KeyRing;
use crate::layout::{Scope, StoreRoot, StreamEntry};
use crate::stream::StreamReader;
use crate::{InspectError, Result, store_error};

/// Plans to write the metadata of a stream or consumer: all of it from a configuration, or without one from our second copy, or
/// else its checksum.
///
/// # Errors
/// The configuration is that of another stream; none is given, and the one that is there can't be read; or the disk fails.
pub fn plan_meta(
    root: &StoreRoot,
    asset: &AssetRef,
    config: Option<Value>,
    keys: &KeyRing,
    now: Timestamp,
) -> Result<Plan> {
    let mut plan = Plan::new("meta-fix", root, now);
    let name = asset.consumer.as_ref().unwrap_or(&asset.stream);
    match config {
        None if plan_restored(&mut plan, root, asset, keys)? => {}
        None => {
            let meta = read_meta(root, asset, keys)?;
            let is_key_lost = || opens_others(root, asset, keys);
            let problem = match meta.config {
                Config::Locked | Config::NotJson if is_key_lost()? => Some("meta.key"),
                Config::Json(_) | Config::Locked if meta.sum == Sum::Fits => return Ok(plan),
                Config::Json(_) => None,
                Config::Locked => return Err(locked()),
                Config::Missing | Config::Undecryptable | Config::NotJson => Some("meta.inf"),
                Config::Unreadable(reason) => return Err(InspectError::refused(reason)),
            };
            if let Some(file) = problem {
                let reason = format!(
                    "{file} of {name} is damaged or missing and has no backup copy: only a configuration file (--config) can replace it"
                );
                return Err(InspectError::refused(reason));
            }
            let does = format!("writes the checksum of the metadata of {name}");
            plan.push(Action::WriteMetaSum { asset: asset.clone() }, does, "");
        }
        Some(config) => {
            let key = if asset.consumer.is_some() { "Name" } else { "name" };
            let named = config.get(key).and_then(Value::as_str);
            if named != Some(name.as_str()) {
                let reason = format!("the configuration must have {key:?}: {name:?}");
                return Err(InspectError::refused(reason));
            }
            if config.get("Created").and_then(Value::as_str).is_none() {
                return Err(InspectError::refused("the configuration must have \"Created\", an RFC 3339 time"));
            }
            let is_key_new = plan_key(&mut plan, root, asset, keys)?;
            let does = format!("rewrites the metadata of {name}");
            plan.push(Action::WriteMeta { asset: asset.clone(), config }, does, "");
            if is_key_new {
                plan_without_old_key(&mut plan, root, asset, keys)?;
            }
        }
    }
    plan.record_stream(root, &asset.account, &asset.stream)?;
    Ok(plan)
}

fn locked() -> InspectError {
    InspectError::Key { file: "meta.key".to_owned() }
}

/// Plans what a damaged or missing `meta.key` needs before anything can be sealed with it; whether that is another key.
fn plan_key(plan: &mut Plan, root: &StoreRoot, asset: &AssetRef, keys: &KeyRing) -> Result<bool> {
    let meta = read_meta(root, asset, keys)?;
    if meta.is_key_restored {
        plan_restored(plan, root, asset, keys)?;
        return Ok(false);
    }
    // Plain metadata of an encrypted stream has lost its key, too, unless it was never sealed.
    let is_lost = matches!(meta.lock, Lock::Locked)
        || matches!(meta.lock, Lock::Plain) && matches!(meta.config, Config::NotJson | Config::Missing);
    let has_key = is_lost && sealing_key(root, asset, keys)?.is_some();
    if matches!(meta.lock, Lock::Locked) && !has_key {
        return Err(locked());
    }
    if has_key {
        let name = asset.consumer.as_ref().unwrap_or(&asset.stream);
        let does = format!("creates a new meta.key for {name}, encrypted with the given key");
        plan.push(Action::NewKey { asset: asset.clone() }, does, "");
    }
    Ok(has_key)
}

/// Plans what becomes of the other files that only the lost key opened.
fn plan_without_old_key(plan: &mut Plan, root: &StoreRoot, asset: &AssetRef, keys: &KeyRing) -> Result<()> {
    let Some(name) = &asset.consumer else {
        let does = format!("rebuilds index.db of {} from the blocks", asset.stream);
        plan.push(Action::RebuildIndex { asset: asset.clone() }, does, "");
        return Ok(());
    };
    let consumer = ConsumerReader::open(root, &stream_of(root, asset)?, name, keys)?;
    let log = consumer.log_rel()?;
    let state = root.disk.exists(&consumer.path("o.dat")).unwrap_or(false).then(|| consumer.rel("o.dat"));
    for file in state.into_iter().chain(log) {
        let does = format!("sets {file} aside, which only the old key opens");
        plan.push(Action::RemoveFile { file }, does, "its positions: messages are delivered again");
    }
    Ok(())
}

fn stream_of(root: &StoreRoot, asset: &AssetRef) -> Result<StreamEntry> {
    root.stream(&Scope { account: Some(asset.account.clone()), stream: Some(asset.stream.clone()) })
}

/// Whether a given key opens another file of the stream than the `meta.key` of this, which it doesn't open.
fn opens_others(root: &StoreRoot, asset: &AssetRef, keys: &KeyRing) -> Result<bool> {
    let is_open = matches!(read_meta(root, asset, keys)?.lock, Lock::Open(_));
    Ok(!is_open && StreamReader::open(root, &stream_of(root, asset)?, keys)?.other_key()?.is_some())
}

/// The key and the cipher to seal a new `meta.key` with: those that open other files of the stream; where there are none, the
/// first key that was given. `None` if the keys are wrong, or the stream is not encrypted.
pub(super) fn sealing_key(root: &StoreRoot, asset: &AssetRef, keys: &KeyRing) -> Result<Option<DirectoryKeys>> {
    let reader = StreamReader::open(root, &stream_of(root, asset)?, keys)?;
    if let Some(opened) = reader.other_key()? {
        return Ok(keys.as_configured(&opened));
    }
    let is_locked_stream = asset.consumer.is_none() && matches!(reader.meta().lock, Lock::Locked);
    let has_block_keys = reader.message_files()?.iter().any(|name| name.ends_with(".key"));
    Ok(if is_locked_stream && !has_block_keys { keys.first_as_configured() } else { None })
}

fn read_meta(root: &StoreRoot, asset: &AssetRef, keys: &KeyRing) -> Result<AssetMeta> {
    let stream = root.stream_dir(&asset.account, &asset.stream);
    let (dir, names) = match &asset.consumer {
        None => (stream, AssetNames::of_stream(&asset.account, &asset.stream)),
        Some(consumer) => {
            (stream.join("obs").join(consumer), AssetNames::of_consumer(&asset.account, &asset.stream, consumer))
        }
    };
    AssetMeta::read(root, &dir, &names, keys)
}

/// Plans to restore metadata from the second copy; whether there is one that helps.
pub(super) fn plan_restored(plan: &mut Plan, root: &StoreRoot, asset: &AssetRef, keys: &KeyRing) -> Result<bool> {
    let action = Action::RestoreMeta { asset: asset.clone() };
    if plan.actions.iter().any(|planned| planned.action == action) {
        return Ok(true);
    }
    let files = second_copies(root, asset, keys)?;
    let Some((file, _)) = files.first() else { return Ok(false) };
    let name = asset.consumer.as_ref().unwrap_or(&asset.stream);
    let what = if files.len() == 1 { file } else { "the metadata" };
    plan.push(action, format!("restores {what} of {name} from its backup copy"), "");
    Ok(true)
}

/// The bytes that files of the metadata had which are damaged or missing, by name, if our server would restore them.
pub(super) fn second_copies(
    root: &StoreRoot,
    asset: &AssetRef,
    keys: &KeyRing,
) -> Result<Vec<(&'static str, Vec<u8>)>> {
    if root.layout.own_place(&root.stream_dir(&asset.account, &asset.stream)).is_none() {
        return Ok(Vec::new());
    }
    let keys = match read_meta(root, asset, keys)?.lock {
        Lock::Plain => None,
        // Without the key it is unknown whether the files hold something newer.
        Lock::Locked => return Ok(Vec::new()),
        Lock::Open(opened) => keys.as_configured(&opened),
    };
    let directory = StoreDirectory::of(Arc::clone(&root.disk), root.paths(), keys);
    let account = &asset.account;
    let stream = &asset.stream;
    let consumer = asset.consumer.as_deref();
    let dir = match consumer {
        None => directory.stream_location(account, stream).dir,
        Some(consumer) => directory.consumer_location(account, stream, consumer).dir,
    };
    directory.restorable_meta(account, stream, consumer).map_err(store_error(root.relative(&dir.join("meta.inf"))))
}
