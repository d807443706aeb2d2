//! [`Plan`]: what will be done to a store, and to which state of it.

use std::collections::BTreeSet;
use std::path::Path;

use clock::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use store::check_name;
use store_scan::lost_record::LostRecord;
use store_scan::runs::Runs;

use crate::finding::Finding;
use crate::layout::StoreRoot;
use crate::{InspectError, Result};

/// The form of a plan's file.
const SCHEMA_VERSION: u32 = 1;

/// A stream, or a consumer of one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AssetRef {
    pub account: String,
    pub stream: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub consumer: Option<String>,
}

impl AssetRef {
    pub fn stream(account: &str, stream: &str) -> Self {
        Self { account: account.to_owned(), stream: stream.to_owned(), consumer: None }
    }

    pub fn consumer(account: &str, stream: &str, consumer: &str) -> Self {
        Self { consumer: Some(consumer.to_owned()), ..Self::stream(account, stream) }
    }
}

impl AssetRef {
    /// Checks that the names lead nowhere else, since they become directories.
    pub(super) fn check(&self) -> Result<()> {
        let names = [Some(&self.account), Some(&self.stream), self.consumer.as_ref()];
        match names.into_iter().flatten().find(|name| check_name(name).is_err()) {
            Some(name) => {
                Err(InspectError::refused(format!("{name:?} is not a valid name of an account, stream or consumer")))
            }
            None => Ok(()),
        }
    }
}

/// One change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Action {
    /// Rewrites a block with its valid records only.
    RewriteBlock {
        /// The stream.
        asset: AssetRef,
        block: u64,
    },
    /// Rewrites a block with its live messages only.
    CompactBlock {
        /// The stream.
        asset: AssetRef,
        block: u64,
    },
    /// Gives block files, with their keys, the numbers back that they were written under.
    RenameBlocks {
        /// The stream.
        asset: AssetRef,
        /// The number in each file's name, and the one that it gets. Nothing else is there, or it is renamed, too.
        numbers: Vec<(u64, u64)>,
    },
    /// Takes a block and its key file away.
    RemoveBlock {
        /// The stream.
        asset: AssetRef,
        block: u64,
    },
    /// Revives lost messages of a block, and writes `index.db` with them.
    RestoreMessages {
        /// The stream.
        asset: AssetRef,
        block: u64,
        /// The name of the copy in the quarantine, without its ending; empty if the block itself has them.
        copy: String,
        /// Plans of releases before 0.6.0 do not list them.
        #[serde(default)]
        sequences: Runs,
    },
    /// Writes the list of the lost messages, for the stream as it is by then.
    RecordLosses {
        /// The stream.
        asset: AssetRef,
        record: LostRecord,
    },
    /// Appends messages and tombstones to the last block, and writes `index.db` with them.
    AppendRecords {
        /// The stream.
        asset: AssetRef,
        /// The records, with any checksums.
        records: Vec<u8>,
    },
    /// Writes `index.db` from the blocks.
    RebuildIndex {
        /// The stream.
        asset: AssetRef,
    },
    /// Takes a file away.
    RemoveFile {
        /// The file, relative to the store.
        file: String,
    },
    /// Writes a small text file.
    WriteText {
        /// The file, relative to the store.
        file: String,
        text: String,
    },
    /// Writes the checksum of the metadata that is there.
    WriteMetaSum {
        /// The stream or consumer.
        asset: AssetRef,
    },
    /// Writes the metadata, with its checksum and its key, from our second copies of them.
    RestoreMeta {
        /// The stream or consumer.
        asset: AssetRef,
    },
    /// Makes a new `meta.key`, sealed as other files of the stream are.
    NewKey {
        /// The stream or consumer.
        asset: AssetRef,
    },
    /// Writes metadata with its checksum.
    WriteMeta {
        /// The stream or consumer.
        asset: AssetRef,
        /// The whole content of `meta.inf`.
        config: Value,
    },
    /// Writes a consumer's positions: all up to a message are delivered and acknowledged, the next one follows.
    SetConsumer {
        /// The consumer.
        asset: AssetRef,
        /// The stream sequence that is delivered next.
        next_seq: u64,
    },
    /// Writes all files of a consumer, which need not exist.
    PutConsumer {
        /// The consumer.
        asset: AssetRef,
        /// The whole content of `meta.inf`.
        config: Value,
        /// Its state, as `ConsumerState::encode_exact` writes it; without one, it starts by its deliver policy.
        state: Option<Vec<u8>>,
    },
    /// Writes a consumer's state file with what a log of ours adds to it.
    FoldConsumer {
        /// The consumer.
        asset: AssetRef,
    },
    /// Seals a key file with the new key.
    SealKey {
        /// The file, relative to the store.
        file: String,
        /// What its key is derived from.
        key_account: String,
        /// What its key is derived from besides.
        key_context: String,
    },
    /// Writes all files of a stream and its consumers without encryption.
    Decrypt {
        /// The stream.
        asset: AssetRef,
    },
    MoveDir {
        /// Where it is, relative to the store.
        from: String,
        /// Where it goes, relative to the store.
        to: String,
    },
    /// Takes a directory away, with everything in it.
    RemoveDir {
        /// The directory, relative to the store.
        dir: String,
    },
    /// Places the file that keeps a clustered nats-server from starting. It is removed when its Raft groups are put back.
    Guard { account: String },
    /// Copies a stream's directory from elsewhere.
    CopyStream {
        /// Where it is, absolute.
        from: String,
        /// The stream that it becomes.
        asset: AssetRef,
    },
}

impl Action {
    /// The stream or consumer that it is about, where it names one.
    pub const fn asset(&self) -> Option<&AssetRef> {
        match self {
            Self::RewriteBlock { asset, .. }
            | Self::CompactBlock { asset, .. }
            | Self::RenameBlocks { asset, .. }
            | Self::RemoveBlock { asset, .. }
            | Self::RestoreMessages { asset, .. }
            | Self::RecordLosses { asset, .. }
            | Self::AppendRecords { asset, .. }
            | Self::RebuildIndex { asset }
            | Self::WriteMetaSum { asset }
            | Self::WriteMeta { asset, .. }
            | Self::RestoreMeta { asset }
            | Self::NewKey { asset }
            | Self::SetConsumer { asset, .. }
            | Self::PutConsumer { asset, .. }
            | Self::FoldConsumer { asset }
            | Self::Decrypt { asset }
            | Self::CopyStream { asset, .. } => Some(asset),
            Self::RemoveFile { .. }
            | Self::WriteText { .. }
            | Self::SealKey { .. }
            | Self::MoveDir { .. }
            | Self::RemoveDir { .. }
            | Self::Guard { .. } => None,
        }
    }
}

/// An action with what it means.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PlannedAction {
    pub action: Action,
    /// What it does, as a sentence.
    pub does: String,
    /// What is lost by it; empty if nothing.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub loses: String,
}

/// Something that is wrong and that the plan doesn't put right.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unsolved {
    /// The file, relative to the store.
    pub file: String,
    /// What is wrong with it.
    pub message: String,
    /// What to do instead.
    pub next: String,
}

/// A file as it was when the plan was made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fingerprint {
    /// The file, relative to the store.
    pub file: String,
    pub len: u64,
    /// When it was changed, in nanoseconds since 1970.
    pub modified: i64,
    /// The number by which the file system knows it.
    pub inode: u64,
}

/// The short form of a plan that has steps for each stream.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// All that is lost.
    pub losses: Vec<String>,
    /// What is done.
    pub steps: Vec<String>,
}

/// What will be done.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Plan {
    /// The form of this document.
    pub schema_version: u32,
    /// What it is for: `repair`, `compact` ...
    pub title: String,
    /// When it was made, RFC 3339.
    pub created: String,
    /// The configured directory of the store.
    pub store_dir: String,
    /// What people read instead of the changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub summary: Option<Summary>,
    /// The changes, in order.
    pub actions: Vec<PlannedAction>,
    /// What is wrong and stays so.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unsolved: Vec<Unsolved>,
    /// The files it was made from.
    pub inputs: Vec<Fingerprint>,
}

impl Plan {
    /// A plan that does nothing yet.
    pub fn new(title: &str, root: &StoreRoot, now: Timestamp) -> Self {
        Self {
            schema_version: SCHEMA_VERSION,
            title: title.to_owned(),
            created: now.to_string(),
            store_dir: root.store_dir.display().to_string(),
            summary: None,
            actions: Vec::new(),
            unsolved: Vec::new(),
            inputs: Vec::new(),
        }
    }

    /// Whether there is nothing to do.
    pub fn is_empty(&self) -> bool {
        self.actions.is_empty()
    }

    /// Adds a change.
    pub fn push(&mut self, action: Action, does: impl Into<String>, loses: impl Into<String>) {
        self.actions.push(PlannedAction { action, does: does.into(), loses: loses.into() });
    }

    /// Notes what the changes don't put right.
    pub fn leave(&mut self, finding: &Finding) {
        let Finding { file, message, next, .. } = finding.clone();
        self.unsolved.push(Unsolved { file, message, next });
    }

    /// Notes all files of a directory as they are, and the directories, so that a new file is noticed too.
    pub(super) fn record_dir(&mut self, root: &StoreRoot, dir: &Path) -> Result<()> {
        let mut paths = BTreeSet::from([dir.to_owned()]);
        for (path, _) in root.files_below(dir)? {
            paths.extend(path.ancestors().take_while(|above| above.starts_with(dir)).map(Path::to_owned));
        }
        let name = root.relative(dir);
        let noted = self.inputs.iter().map(|print| &print.file).filter(|file| file.starts_with(&name));
        let noted: BTreeSet<String> = noted.cloned().collect();
        for path in paths.iter().filter(|path| !noted.contains(&root.relative(path))) {
            self.inputs.push(Fingerprint::of(root, path)?);
        }
        Ok(())
    }

    /// Notes all files of a stream as they are.
    pub(super) fn record_stream(&mut self, root: &StoreRoot, account: &str, stream: &str) -> Result<()> {
        self.record_dir(root, &root.stream_dir(account, stream))
    }

    /// Checks that every file is as it was when the plan was made.
    ///
    /// # Errors
    /// [`InspectError::Changed`], a plan of another form or for another store, or the disk fails.
    pub fn check(&self, root: &StoreRoot) -> Result<()> {
        if self.schema_version != SCHEMA_VERSION {
            return Err(InspectError::refused(format!("the plan has the unknown format {}", self.schema_version)));
        }
        self.inputs.iter().try_for_each(|print| print.check(root))
    }
}

impl Fingerprint {
    /// A file as it is now.
    ///
    /// # Errors
    /// It is missing, or the disk fails.
    pub fn of(root: &StoreRoot, path: &Path) -> Result<Self> {
        let found = root.disk.metadata(path)?;
        let file = root.relative(path);
        Ok(Self { file, len: found.len, modified: found.modified.nanos(), inode: found.inode })
    }

    /// Checks that the file is still the same.
    ///
    /// # Errors
    /// [`InspectError::Changed`], or the disk fails.
    pub fn check(&self, root: &StoreRoot) -> Result<()> {
        let changed = || InspectError::Changed { file: self.file.clone() };
        match Self::of(root, &root.absolute(&self.file)?) {
            Ok(now) if now == *self => Ok(()),
            Ok(_) => Err(changed()),
            Err(InspectError::Disk(error)) if error.is_not_found() => Err(changed()),
            Err(error) => Err(error),
        }
    }
}
