//! `jetstream`: the server's and the accounts' part.

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use conf::{ConfEntry, ValueKind};
use human_input::LetterUnits;

use crate::field::{Field, FieldKind};
use crate::jetstream_limits::{self, JetStreamLimitOptions, JetStreamTuning};
use crate::options::Options;
use crate::reader::Reader;

/// Cipher of stores.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum StoreCipher {
    /// XChaCha20-Poly1305.
    #[default]
    ChaCha,
    /// AES-256-GCM.
    Aes,
}

/// Encryption of stores.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct EncryptionOptions {
    /// The key; `None` stores in the clear.
    pub key: Option<String>,
    /// The key before the last change.
    pub previous_key: Option<String>,
    /// The cipher; `None` means ChaCha.
    pub cipher: Option<StoreCipher>,
    /// Keys from a TPM.
    pub tpm: Option<TpmOptions>,
}

/// Secrets never show.
impl fmt::Debug for EncryptionOptions {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("EncryptionOptions")
            .field("has_key", &self.key.is_some())
            .field("cipher", &self.cipher)
            .finish_non_exhaustive()
    }
}

/// `jetstream.tpm`.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct TpmOptions {
    /// File with the sealed key.
    pub keys_file: Option<String>,
    /// Password of the sealed key.
    pub key_password: Option<String>,
    /// Password of the storage root key.
    pub srk_password: Option<String>,
    /// Platform configuration register.
    pub pcr: i64,
}

/// Secrets never show.
impl fmt::Debug for TpmOptions {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("TpmOptions")
            .field("keys_file", &self.keys_file)
            .field("pcr", &self.pcr)
            .finish_non_exhaustive()
    }
}

/// When stores are synced to disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyncOptions {
    pub interval: Duration,
    /// Whether the configuration says how often.
    pub is_interval_set: bool,
    /// After every write.
    pub is_always: bool,
}

impl SyncOptions {
    /// Whether a message is on the device before it is acknowledged: unless an interval is configured instead.
    pub fn precedes_acknowledgements(&self) -> bool {
        self.is_always || !self.is_interval_set
    }
}

impl Default for SyncOptions {
    fn default() -> Self {
        Self { interval: Duration::from_secs(120), is_interval_set: false, is_always: false }
    }
}

/// How stores are verified while the server runs. Set by flags alone, since nats-server refuses what it doesn't know in a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScrubOptions {
    /// In how long everything is verified once; zero for never.
    pub interval: Duration,
    /// How much of one core that may take, in percent.
    pub cpu_percent: u32,
}

impl Default for ScrubOptions {
    fn default() -> Self {
        Self { interval: Duration::from_secs(7 * 24 * 3600), cpu_percent: 2 }
    }
}

/// `jetstream` of the server.
#[derive(Clone, Debug, PartialEq)]
pub struct JetStreamOptions {
    pub is_enabled: bool,
    /// Requests with unknown fields are refused.
    pub is_strict: bool,
    /// Folder above `jetstream`; `None` is the system's temporary folder.
    pub store_dir: Option<String>,
    /// When stores are synced.
    pub sync: SyncOptions,
    /// The memory that the server may use; `None` for that of the machine, the cgroup or `GOMEMLIMIT`.
    pub memory_budget_bytes: Option<u64>,
    /// How long the files of a deleted stream are kept; zero for not at all.
    pub keep_deleted: Duration,
    /// How stores are verified.
    pub scrub: ScrubOptions,
    /// How long after the return of a server the leaders of streams are spread again; zero for never.
    pub balance_delay: Duration,
    /// After this time, clients can connect while JetStream continues to recover; `None` for only after the recovery.
    pub recovery_wait: Option<Duration>,
    /// Bytes in memory; `None` is chosen by the machine.
    pub memory_bytes_max: Option<u64>,
    /// Bytes on disk; `None` is chosen by the machine.
    pub store_bytes_max: Option<u64>,
    pub domain: Option<String>,
    pub encryption: EncryptionOptions,
    /// `extension_hint`: `will_extend` or `no_extend`.
    pub extension_hint: Option<String>,
    /// Limits of streams, consumers and requests.
    pub limits: JetStreamLimitOptions,
    /// `unique_tag`: replicas stand on servers with different tags of this prefix.
    pub unique_tag: Option<String>,
    /// Queues, buffers and compaction.
    pub tuning: JetStreamTuning,
}

impl JetStreamOptions {
    /// Whether the store is in a directory that the system may empty, because none is configured.
    pub fn has_temporary_store(&self) -> bool {
        self.store_dir.as_deref().is_none_or(str::is_empty)
    }

    /// Returns the configured directory, or else the one in the system's temporary directory.
    pub fn store_dir_or_default(&self) -> PathBuf {
        let configured = self.store_dir.as_deref().filter(|dir| !dir.is_empty());
        configured.map_or_else(|| std::env::temp_dir().join("nats"), PathBuf::from)
    }
}

impl Default for JetStreamOptions {
    fn default() -> Self {
        Self {
            is_enabled: false,
            is_strict: true,
            store_dir: None,
            sync: SyncOptions::default(),
            memory_budget_bytes: None,
            keep_deleted: Duration::ZERO,
            scrub: ScrubOptions::default(),
            balance_delay: Duration::from_secs(60),
            recovery_wait: None,
            memory_bytes_max: None,
            store_bytes_max: None,
            domain: None,
            encryption: EncryptionOptions::default(),
            extension_hint: None,
            limits: JetStreamLimitOptions::default(),
            unique_tag: None,
            tuning: JetStreamTuning::default(),
        }
    }
}

pub(crate) const FIELDS: &[Field<Options>] = &[
    Field::new(
        &["jetstream"],
        FieldKind::Switch,
        "JetStream: true, enabled, or a map of settings (off).",
        read_jetstream,
    ),
    Field::new(&["store_dir", "storedir"], FieldKind::Text, "Storage directory of JetStream.", |o, e, r| {
        read_store_dir(&mut o.jetstream, e, r);
    }),
];

fn read_jetstream(options: &mut Options, entry: &ConfEntry, reader: &mut Reader<'_>) {
    let jetstream = &mut options.jetstream;
    if let Some(map) = entry.value.kind.as_map() {
        jetstream.is_enabled = true;
        reader.map(jetstream, map, &[JETSTREAM]);
    } else if let Some(is_enabled) = read_switch(entry, reader) {
        jetstream.is_enabled = is_enabled;
    }
}

/// Reads true, false, "enabled" or "disabled".
fn read_switch(entry: &ConfEntry, reader: &mut Reader<'_>) -> Option<bool> {
    if let Some(is_on) = entry.value.kind.as_bool() {
        return Some(is_on);
    }
    let Some(text) = entry.value.kind.as_text() else {
        reader.wrong_type(entry, FieldKind::Switch);
        return None;
    };
    match text.to_ascii_lowercase().as_str() {
        "enabled" | "enable" => Some(true),
        "disabled" | "disable" => Some(false),
        _ => {
            reader.bad_value(entry, "Expected 'enabled' or 'disabled' for string value");
            None
        }
    }
}

/// The folder can be given at the top level or in the block, once.
fn read_store_dir(options: &mut JetStreamOptions, entry: &ConfEntry, reader: &mut Reader<'_>) {
    if options.store_dir.is_some() {
        reader.contradiction(&entry.key_position, "Duplicate 'store_dir' configuration");
        return;
    }
    reader.text_to(entry, &mut options.store_dir);
}

pub(crate) const JETSTREAM: &[Field<JetStreamOptions>] = &[
    Field::boolean(&["enabled", "enable"], "Enable JetStream (true).", |o| &mut o.is_enabled),
    Field::boolean(&["strict"], "Reject requests with unknown fields (true).", |o| &mut o.is_strict),
    Field::new(
        &["store_dir", "store", "storedir"],
        FieldKind::Text,
        "Storage directory; data goes into its `jetstream` subdirectory (system temporary directory).",
        read_store_dir,
    ),
    Field::new(
        &["sync_interval", "sync"],
        FieldKind::Duration,
        "How often stores are synced to disk, or always: before each acknowledgement (always).",
        read_sync,
    ),
    Field::new(
        &["max_mem", "max_memory_store", "max_mem_store"],
        FieldKind::Size,
        "Maximum memory storage in bytes (75 % of memory_budget).",
        |o, e, r| {
            if let Some(bytes) = read_storage_size(e, r) {
                o.memory_bytes_max = u64::try_from(bytes).ok();
            }
        },
    ),
    Field::new(
        &["max_file", "max_file_store"],
        FieldKind::Size,
        "Maximum file storage in bytes (75 % of the free disk space).",
        |o, e, r| {
            if let Some(bytes) = read_storage_size(e, r) {
                o.store_bytes_max = u64::try_from(bytes).ok();
            }
        },
    ),
    Field::<JetStreamOptions>::new(
        &["memory_budget"],
        FieldKind::Size,
        "Memory that the server may use; not in nats-server (that of the machine, the cgroup or GOMEMLIMIT).",
        |o, e, r| match read_storage_size(e, r) {
            Some(bytes @ 32_000_000..) => o.memory_budget_bytes = Some(bytes.unsigned_abs()),
            Some(_) => r.bad_value(e, "it must be at least 32MB; use a size such as 512MB or 2GB"),
            None => {}
        },
    )
    .own(),
    Field::<JetStreamOptions>::duration(
        &["keep_deleted"],
        "How long a deleted stream can be undeleted, while there is space; not in nats-server (0s).",
        |o| &mut o.keep_deleted,
    )
    .own(),
    Field::optional_text(&["domain"], "JetStream domain.", |o| &mut o.domain),
    Field::optional_text(&["key", "ek", "encryption_key"], "Encryption key of the stores.", |o| &mut o.encryption.key),
    Field::optional_text(&["prev_key", "prev_ek", "prev_encryption_key"], "Previous encryption key.", |o| {
        &mut o.encryption.previous_key
    }),
    Field::new(&["cipher"], FieldKind::Text, "chacha or aes (chacha).", |o, e, r| {
        o.encryption.cipher = read_cipher(e, r);
    }),
    Field::new(
        &["extension_hint"],
        FieldKind::Text,
        "will_extend: a single server joins the JetStream of its hub. no_extend: a new cluster does not wait for its hub.",
        |o, e, r| {
            r.text_to(e, &mut o.extension_hint);
            o.extension_hint = o.extension_hint.take().map(|hint| hint.to_ascii_lowercase());
        },
    ),
    Field::new(&["limits"], FieldKind::Map, "Limits of streams, consumers and requests.", |o, e, r| {
        o.limits = JetStreamLimitOptions::default();
        r.block(&mut o.limits, e, jetstream_limits::LIMITS);
    }),
    Field::new(&["tpm"], FieldKind::Map, "Store keys in a TPM.", |o, e, r| {
        let mut draft = (TpmOptions::default(), None);
        r.block(&mut draft, e, TPM);
        o.encryption.tpm = Some(draft.0);
        o.encryption.cipher = draft.1.or(o.encryption.cipher);
    }),
    Field::new(&["unique_tag"], FieldKind::Text, "Tag prefix whose value must differ between replicas.", |o, e, r| {
        r.text_to(e, &mut o.unique_tag);
        o.unique_tag = o.unique_tag.take().map(|tag| tag.trim().to_lowercase());
    }),
    Field::new(
        &["max_outstanding_catchup"],
        FieldKind::Size,
        "Maximum number of unacknowledged bytes of a catchup (64 MiB).",
        |o, e, r| {
            size_to(e, r, &mut o.tuning.catchup_bytes_max);
        },
    ),
    Field::new(
        &["max_buffered_size"],
        FieldKind::Size,
        "Bytes that may wait for a stream; publishers are slowed from half of them (128 MiB).",
        |o, e, r| {
            size_to(e, r, &mut o.tuning.buffered_bytes_max);
        },
    ),
    Field::new(
        &["max_buffered_msgs"],
        FieldKind::Integer,
        "Messages that may wait for a stream; publishers are slowed from half of them (100000).",
        |o, e, r| {
            count_to(e, r, &mut o.tuning.buffered_messages_max);
        },
    ),
    Field::new(
        &["request_queue_limit"],
        FieldKind::Integer,
        "Maximum number of waiting API requests (10000).",
        |o, e, r| {
            count_to(e, r, &mut o.tuning.request_queue_max);
        },
    ),
    Field::limit(&["info_queue_limit"], "Maximum number of waiting info requests (request_queue_limit).", |o| {
        &mut o.tuning.info_queue_max
    }),
    Field::new(
        &["meta_compact"],
        FieldKind::Integer,
        "Has no effect: the server decides when it compacts the meta log.",
        |o, e, r| {
            if let Some(number) = r.integer_within(e, 0, i64::MAX) {
                o.tuning.meta_compact_entries = u64::try_from(number).unwrap_or_default();
            }
        },
    ),
    Field::new(
        &["meta_compact_size"],
        FieldKind::Size,
        "Has no effect: the server decides when it compacts the meta log.",
        |o, e, r| {
            if let Some(bytes) = read_storage_size(e, r) {
                match u64::try_from(bytes) {
                    Ok(bytes) => o.tuning.meta_compact_bytes = bytes,
                    Err(_) => r.bad_value(e, "the size cannot be negative"),
                }
            }
        },
    ),
    Field::boolean(&["meta_compact_sync"], "Has no effect.", |o| &mut o.tuning.meta_compacts_in_sync),
    Field::new(
        &["max_concurrent_io"],
        FieldKind::Integer,
        "Has no effect: the pools of threads limit disk operations; 4 to 8192.",
        |o, e, r| {
            if let Some(number) = r.integer_within(e, 4, 8_192) {
                o.tuning.concurrent_io_max = u64::try_from(number).unwrap_or_default();
            }
        },
    ),
];

pub(crate) const TPM: &[Field<(TpmOptions, Option<StoreCipher>)>] = &[
    Field::optional_text(&["keys_file"], "File with the sealed key.", |o| &mut o.0.keys_file),
    Field::optional_text(&["encryption_password"], "Password of the sealed key.", |o| &mut o.0.key_password),
    Field::optional_text(&["srk_password"], "Password of the storage root key.", |o| &mut o.0.srk_password),
    Field::new(&["pcr"], FieldKind::Integer, "Platform configuration register.", |o, e, r| {
        o.0.pcr = r.integer(e).unwrap_or_default();
    }),
    Field::new(&["cipher"], FieldKind::Text, "chacha or aes (chacha).", |o, e, r| o.1 = read_cipher(e, r)),
];

fn read_cipher(entry: &ConfEntry, reader: &mut Reader<'_>) -> Option<StoreCipher> {
    match reader.text(entry)?.to_ascii_lowercase().as_str() {
        "chacha" | "chachapoly" => Some(StoreCipher::ChaCha),
        "aes" => Some(StoreCipher::Aes),
        _ => {
            reader.bad_value(entry, "the cipher is chacha or aes");
            None
        }
    }
}

fn read_sync(options: &mut JetStreamOptions, entry: &ConfEntry, reader: &mut Reader<'_>) {
    if let ValueKind::Text(text) = &entry.value.kind
        && text.eq_ignore_ascii_case("always")
    {
        options.sync.is_always = true;
        return;
    }
    if let Some(interval) = reader.duration(entry) {
        options.sync.interval = interval;
        options.sync.is_interval_set = true;
    }
}

/// Reads bytes. In quotes, `K`, `M`, `G` and `T` are powers of 1024 here, as in nats-server.
fn read_storage_size(entry: &ConfEntry, reader: &mut Reader<'_>) -> Option<i64> {
    if entry.value.kind.as_text() == Some("") { Some(0) } else { reader.integer_with(entry, LetterUnits::Binary) }
}

/// Reads a size into a slot; 0 leaves the default.
fn size_to(entry: &ConfEntry, reader: &mut Reader<'_>, slot: &mut u64) {
    match read_storage_size(entry, reader).map(u64::try_from) {
        Some(Ok(0)) | None => {}
        Some(Ok(bytes)) => *slot = bytes,
        Some(Err(_)) => reader.bad_value(entry, "the size cannot be negative"),
    }
}

/// Reads a count into a slot; 0 and less leave the default.
fn count_to(entry: &ConfEntry, reader: &mut Reader<'_>, slot: &mut u64) {
    if let Some(number) = reader.integer(entry).and_then(|number| u64::try_from(number).ok())
        && number > 0
    {
        *slot = number;
    }
}

/// JetStream of an account; `None` is no limit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccountJetStreamOptions {
    pub memory_bytes_max: Option<u64>,
    /// Bytes on disk.
    pub store_bytes_max: Option<u64>,
    pub streams_max: Option<u64>,
    pub consumers_max: Option<u64>,
    /// Streams must name their largest size.
    pub requires_max_bytes: bool,
    pub memory_stream_bytes_max: Option<u64>,
    /// Bytes of one stream on disk.
    pub store_stream_bytes_max: Option<u64>,
    /// Unacknowledged messages of a consumer.
    pub ack_pending_max: Option<u64>,
    /// `cluster_traffic: owner`: replication runs in the account instead of the system account.
    pub replicates_in_account: bool,
    /// Limits by number of replicas, which only JWTs have. The other fields then repeat those of `R1`.
    pub tiers: std::collections::BTreeMap<String, Self>,
}

pub(crate) const ACCOUNT: &[Field<AccountJetStreamOptions>] = &[
    Field::size_quota(
        &["max_mem", "max_memory", "mem", "memory"],
        "Maximum memory storage in bytes (no limit).",
        |o| &mut o.memory_bytes_max,
    ),
    Field::size_quota(
        &["max_store", "max_file", "max_disk", "store", "disk"],
        "Maximum file storage in bytes (no limit).",
        |o| &mut o.store_bytes_max,
    ),
    Field::quota(&["max_streams", "streams"], "Maximum number of streams (no limit).", |o| &mut o.streams_max),
    Field::quota(&["max_consumers", "consumers"], "Maximum number of consumers (no limit).", |o| &mut o.consumers_max),
    Field::boolean(
        &["max_bytes_required", "max_stream_bytes", "max_bytes"],
        "Require a maximum size for streams (false).",
        |o| &mut o.requires_max_bytes,
    ),
    Field::size_quota(
        &["memory_max_stream_bytes", "mem_max_stream_bytes"],
        "Maximum size of a stream in memory, in bytes (no limit).",
        |o| &mut o.memory_stream_bytes_max,
    ),
    Field::size_quota(
        &["disk_max_stream_bytes", "store_max_stream_bytes"],
        "Maximum size of a stream on disk, in bytes (no limit).",
        |o| &mut o.store_stream_bytes_max,
    ),
    Field::quota(&["max_ack_pending"], "Maximum number of unacknowledged messages per consumer (no limit).", |o| {
        &mut o.ack_pending_max
    }),
    Field::from_text(&["cluster_traffic"], "Has no effect: replication has its own connections.", |o, text, e, r| {
        match text.as_str() {
            "system" | "" => o.replicates_in_account = false,
            "owner" => o.replicates_in_account = true,
            _ => r.bad_value(e, "Expected 'system' or 'owner'"),
        }
    }),
];

/// Reads `jetstream` of an account; `None` when it is off.
pub(crate) fn read_account_jetstream(entry: &ConfEntry, reader: &mut Reader<'_>) -> Option<AccountJetStreamOptions> {
    let mut options = AccountJetStreamOptions::default();
    if let Some(map) = entry.value.kind.as_map() {
        reader.map(&mut options, map, &[ACCOUNT]);
        return Some(options);
    }
    read_switch(entry, reader)?.then_some(options)
}
