//! [`AssetMeta`]: `meta.inf`, `meta.sum` and `meta.key` of a stream, a consumer or a consensus group.

use std::io::ErrorKind;
use std::path::Path;

use serde_json::Value;
use store_format::checksum::Hasher;
use store_format::meta;

use crate::error::{InspectError, Result};
use crate::key_copy::{is_damaged, key_copy_path};
use crate::key_ring::{KeyRing, Opened};
use crate::layout::{StoreRoot, read_key_file, read_or_none};

/// The longest metadata that is read.
const META_LEN_MAX: u64 = 64 << 20;

/// Whether an asset is encrypted, and can be opened.
#[derive(Clone, Debug)]
pub enum Lock {
    /// It has no key file.
    Plain,
    /// A given key opens it.
    Open(Opened),
    /// No given key opens its key file, nor the second copy of one that is damaged.
    Locked,
}

/// How `meta.sum` relates to `meta.inf`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sum {
    Fits,
    /// It does not fit.
    Differs,
    Missing,
}

/// What `meta.inf` turned out to be.
#[derive(Clone, Debug, PartialEq)]
pub enum Config {
    /// JSON, an object.
    Json(Value),
    /// The file is missing.
    Missing,
    /// It is encrypted and no given key opens it.
    Locked,
    /// It does not decrypt although its key file does.
    Undecryptable,
    /// It is not a JSON object.
    NotJson,
    /// The system refuses to read the files, for this reason.
    Unreadable(String),
}

/// The metadata of an asset.
#[derive(Clone, Debug)]
pub struct AssetMeta {
    /// Encryption.
    pub lock: Lock,
    /// Whether `meta.key` is damaged or missing, and its second copy was read.
    pub is_key_restored: bool,
    /// The checksum file.
    pub sum: Sum,
    pub config: Config,
    /// The bytes of `meta.inf` as they are on disk; empty if missing.
    pub raw: Vec<u8>,
}

/// By what names an asset's files are hashed and its keys derived.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AssetNames {
    /// What the key of `meta.sum` is made of: `STREAM` or `STREAM/CONSUMER`.
    pub hashed: String,
    /// The account, or the group of a consensus log.
    pub key_account: String,
    /// What a key file's key is made of besides: `STREAM` or `STREAM.CONSUMER`.
    pub key_context: String,
}

impl AssetNames {
    pub fn of_stream(account: &str, stream: &str) -> Self {
        Self { hashed: stream.to_owned(), key_account: account.to_owned(), key_context: stream.to_owned() }
    }

    pub fn of_consumer(account: &str, stream: &str, consumer: &str) -> Self {
        Self {
            hashed: format!("{stream}/{consumer}"),
            key_account: account.to_owned(),
            key_context: format!("{stream}.{consumer}"),
        }
    }

    /// The names of a consensus group.
    pub fn of_group(group: &str) -> Self {
        Self::of_stream(group, group)
    }
}

impl AssetMeta {
    /// Reads what is in an asset's directory.
    ///
    /// # Errors
    /// The disk fails; anything wrong with the files is part of the result.
    pub fn read(root: &StoreRoot, dir: &Path, names: &AssetNames, keys: &KeyRing) -> Result<Self> {
        match Self::read_files(root, dir, names, keys) {
            // One such file says nothing about the rest of the store.
            Err(InspectError::Disk(error)) if is_about_one_file(&error) => Ok(Self {
                lock: Lock::Plain,
                is_key_restored: false,
                sum: Sum::Missing,
                config: Config::Unreadable(error.to_string()),
                raw: Vec::new(),
            }),
            read => read,
        }
    }

    fn read_files(root: &StoreRoot, dir: &Path, names: &AssetNames, keys: &KeyRing) -> Result<Self> {
        let disk = &*root.disk;
        let raw = read_or_none(disk, &dir.join("meta.inf"), META_LEN_MAX)?;
        let sum = read_key_file(disk, &dir.join("meta.sum"))?;
        let key_file = read_key_file(disk, &dir.join("meta.key"))?;
        let open = |file: &[u8]| keys.open(&names.key_account, &names.key_context, file);
        let (lock, is_key_restored) = match key_file.as_deref().and_then(open) {
            Some(opened) => (Lock::Open(opened), false),
            None => match read_key_copy(root, dir, keys)?.and_then(|copy| Some((open(&copy)?, copy))) {
                Some((opened, copy)) if is_needed(&opened, &copy, key_file.as_deref(), raw.as_deref()) => {
                    (Lock::Open(opened), true)
                }
                Some(_) | None => (key_file.map_or(Lock::Plain, |_| Lock::Locked), false),
            },
        };
        let fits = |sum: &[u8]| meta::sum_fits(&Hasher::named(&names.hashed), raw.as_deref().unwrap_or_default(), sum);
        let sum = match sum {
            None => Sum::Missing,
            Some(text) if fits(&text) => Sum::Fits,
            Some(_) => Sum::Differs,
        };
        let config = match &raw {
            None => Config::Missing,
            Some(raw) => parse(raw, &lock),
        };
        Ok(Self { lock, is_key_restored, sum, config, raw: raw.unwrap_or_default() })
    }

    /// The configuration, if it can be read.
    pub fn json(&self) -> Option<&Value> {
        match &self.config {
            Config::Json(json) => Some(json),
            Config::Missing | Config::Locked | Config::Undecryptable | Config::NotJson | Config::Unreadable(_) => None,
        }
    }

    /// Whether the asset has a key file.
    pub const fn is_encrypted(&self) -> bool {
        !matches!(self.lock, Lock::Plain)
    }
}

/// Whether a directory is in the place of a file, or the file may not be read.
fn is_about_one_file(error: &disk::Error) -> bool {
    matches!(error.source.kind(), ErrorKind::IsADirectory | ErrorKind::NotADirectory | ErrorKind::PermissionDenied)
}

fn read_key_copy(root: &StoreRoot, dir: &Path, keys: &KeyRing) -> Result<Option<Vec<u8>>> {
    let path = key_copy_path(&root.layout, dir).filter(|_| !keys.is_empty());
    Ok(path.map(|path| read_key_file(&*root.disk, &path)).transpose()?.flatten())
}

/// Whether a key from a second copy takes the place of a damaged file, or of one that is gone and still needed.
fn is_needed(opened: &Opened, copy: &[u8], file: Option<&[u8]>, inf: Option<&[u8]>) -> bool {
    match file {
        Some(file) => is_damaged(file, copy),
        None => inf.is_some_and(|inf| opened.key.unseal(inf).is_ok()),
    }
}

fn parse(raw: &[u8], lock: &Lock) -> Config {
    let plain = match lock {
        Lock::Plain => raw.to_vec(),
        Lock::Locked => return Config::Locked,
        Lock::Open(opened) => match opened.key.unseal(raw) {
            Ok(plain) => plain,
            Err(_) => return Config::Undecryptable,
        },
    };
    match serde_json::from_slice(&plain) {
        Ok(json @ Value::Object(_)) => Config::Json(json),
        Ok(_) | Err(_) => Config::NotJson,
    }
}
