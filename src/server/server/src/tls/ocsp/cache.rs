//! OCSP responses for the certificates of peers, in memory and in a directory.

use std::collections::HashMap;
use std::fs;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use clock::Timestamp;
use data_encoding::{BASE64, HEXLOWER};
use monitor_api::OcspCacheVarz;
use options::OcspCacheOptions;
use parking_lot::Mutex;
use rustls::pki_types::CertificateDer;
use serde::Deserialize;
use sha2::{Digest, Sha256};

use super::answer::Status;

/// Answers that are kept in memory; the oldest goes when there are more.
const ANSWERS_MAX: usize = 4096;

/// Bytes that a remembered answer may have.
const ANSWER_BYTES_MAX: usize = 64 * 1024;

/// Bytes that the cache file of nats-server may have.
const INHERITED_BYTES_MAX: u64 = 256 << 20;

/// Remembers answers by the certificate they are about, as they came: each use checks them again. All `tls` blocks share it.
#[derive(Debug, Default)]
pub(crate) struct AnswerCache {
    /// Without one, nothing is remembered.
    folder: Option<PathBuf>,
    pub(super) preserves_revoked: bool,
    answers: Mutex<HashMap<String, Cached>>,
    /// The revocations that nats-server has left in the folder. Without them, `allow_when_ca_unreachable` would admit those
    /// certificates again after a migration.
    inherited: OnceLock<HashMap<String, Vec<u8>>>,
    /// Whether any block checks its peers.
    pub(super) is_used: AtomicBool,
    hits: AtomicU64,
    misses: AtomicU64,
}

#[derive(Debug)]
struct Cached {
    since: Timestamp,
    status: Status,
    bytes: Vec<u8>,
}

/// The name of a certificate in the cache.
pub(super) fn fingerprint(certificate: &CertificateDer<'_>) -> String {
    HEXLOWER.encode(&Sha256::digest(certificate))
}

impl AnswerCache {
    /// An empty cache with the answers of its folder behind it.
    pub(crate) fn new(options: Option<&OcspCacheOptions>) -> Self {
        let options = options.cloned().unwrap_or_default();
        Self {
            folder: options.is_local.then(|| PathBuf::from(options.folder)),
            preserves_revoked: options.preserves_revoked,
            ..Self::default()
        }
    }

    /// The last answer about a certificate. It may read files.
    pub(super) fn get(&self, fingerprint: &str) -> Option<Vec<u8>> {
        let folder = self.folder.as_deref()?;
        if let Some(cached) = self.answers.lock().get(fingerprint) {
            return Some(cached.bytes.clone());
        }
        read_file(folder, fingerprint)
            .or_else(|| self.inherited.get_or_init(|| read_inherited(folder)).get(fingerprint).cloned())
    }

    /// Counts a remembered answer that has spared a request, and keeps it in memory.
    pub(super) fn record_hit(&self, fingerprint: &str, bytes: Vec<u8>, status: Status, now: Timestamp) {
        self.hits.fetch_add(1, Ordering::Relaxed);
        self.keep(fingerprint, Cached { since: now, status, bytes });
    }

    /// Counts a certificate about which a responder has to be asked.
    pub(super) fn record_miss(&self) {
        self.misses.fetch_add(1, Ordering::Relaxed);
    }

    /// Remembers an answer.
    pub(super) fn put(&self, fingerprint: &str, bytes: Vec<u8>, status: Status, now: Timestamp) {
        let Some(folder) = &self.folder else { return };
        if let Err(error) = write_file(folder, fingerprint, &bytes) {
            tracing::warn!("Unable to save OCSP peer cache: {}: {error}", folder.display());
        }
        self.keep(fingerprint, Cached { since: now, status, bytes });
    }

    fn keep(&self, fingerprint: &str, cached: Cached) {
        let mut answers = self.answers.lock();
        answers.insert(fingerprint.to_owned(), cached);
        if answers.len() > ANSWERS_MAX
            && let Some(oldest) = answers.iter().min_by_key(|(_, cached)| cached.since).map(|(name, _)| name.clone())
        {
            answers.remove(&oldest);
        }
    }

    /// Returns the counts for `/varz`; `None` if there is no cache. They cover the answers in memory.
    pub(crate) fn varz(&self) -> Option<OcspCacheVarz> {
        self.folder.as_ref().filter(|_| self.is_used.load(Ordering::Relaxed))?;
        let answers = self.answers.lock();
        let count = |status| answers.values().filter(|cached| cached.status == status).count() as u64;
        Some(OcspCacheVarz {
            cache_type: "local".to_owned(),
            cache_hits: self.hits.load(Ordering::Relaxed),
            cache_misses: self.misses.load(Ordering::Relaxed),
            cached_responses: answers.len() as u64,
            cached_revoked_responses: count(Status::Revoked),
            cached_good_responses: count(Status::Good),
            cached_unknown_responses: count(Status::Unknown),
        })
    }
}

/// Reads the revocations in nats-server's `cache.json`.
///
/// Its keys are the SHA-256 of certificates, and `resp` is the answer as an S2 stream, both in base 64.
fn read_inherited(folder: &Path) -> HashMap<String, Vec<u8>> {
    #[derive(Deserialize)]
    struct Item {
        resp_status: String,
        resp: String,
    }
    let path = folder.join("cache.json");
    let read = || {
        let file = io::BufReader::new(fs::File::open(&path)?.take(INHERITED_BYTES_MAX));
        Ok::<HashMap<String, Item>, io::Error>(serde_json::from_reader(file)?)
    };
    let items = read().unwrap_or_else(|error| {
        if error.kind() != io::ErrorKind::NotFound {
            tracing::warn!("Unable to load OCSP peer cache: {}: {error}", path.display());
        }
        HashMap::new()
    });
    let decode = |(key, item): (String, Item)| {
        let [key, stream] = [key, item.resp].map(|text| BASE64.decode(text.as_bytes()).ok());
        Some((HEXLOWER.encode(&key?), store_format::compression::decompress_stream(&stream?, ANSWER_BYTES_MAX).ok()?))
    };
    items.into_iter().filter(|(_, item)| item.resp_status == "revoked").filter_map(decode).collect()
}

/// Reads an answer from a folder; a file of more than 64 KiB is none.
pub(super) fn read_file(folder: &Path, fingerprint: &str) -> Option<Vec<u8>> {
    let path = folder.join(fingerprint);
    (fs::metadata(&path).ok()?.len() <= ANSWER_BYTES_MAX as u64).then(|| fs::read(path).ok())?
}

/// Writes an answer to a folder, as a whole or not at all.
///
/// # Errors
/// What the system says.
pub(super) fn write_file(folder: &Path, fingerprint: &str, answer: &[u8]) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let draft = folder.join(format!("{fingerprint}.new"));
    let mut file = fs::File::create(&draft)?;
    file.write_all(answer)?;
    file.sync_all()?;
    fs::rename(draft, folder.join(fingerprint))
}
