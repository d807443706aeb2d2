//! [`ConsumerLocation`]: the paths of a consumer's files.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use disk::Disk;
use store_scan::consumer::{ConsumerFiles, Durability};
use store_scan::key_copy::CONSUMER_KEY;
use store_scan::own_name::own_name;
use store_scan::paths::CONSUMER_META;

use crate::creation_journal::{CreationJournal, Removal};
use crate::location::StoreKeys;
use crate::meta_pair::MetaPair;

/// What the name of a consumer's directory ends with while it is removed.
pub(crate) const REMOVED_CONSUMER: &str = ".removed";

/// Where a consumer's files are and how they are protected.
#[derive(Clone, Debug)]
pub struct ConsumerLocation {
    pub disk: Arc<dyn Disk>,
    pub stream: String,
    pub name: String,
    /// The consumer's directory, `…/obs/NAME`.
    pub dir: PathBuf,
    /// The directory of ours for this stream's consumers.
    pub own_dir: PathBuf,
    /// The keys of an encrypted store.
    pub keys: Option<StoreKeys>,
    /// The journal that `disk` is, in a running server.
    pub journal: Option<Arc<CreationJournal>>,
}

impl ConsumerLocation {
    pub(crate) fn meta_pair(&self) -> MetaPair {
        MetaPair {
            disk: Arc::clone(&self.disk),
            dir: self.dir.clone(),
            copy: self.own_dir.join(own_name(&self.name, CONSUMER_META)),
            key_copy: self.own_dir.join(own_name(&self.name, CONSUMER_KEY)),
            hash_name: format!("{}/{}", self.stream, self.name),
            key_name: format!("{}.{}", self.stream, self.name),
            keys: self.keys.clone(),
            durability: Durability::Synced,
        }
    }

    /// The path of the log of changes since `o.dat` was written.
    pub fn log_path(&self) -> PathBuf {
        self.files().log_path()
    }

    pub(crate) fn removal(&self) -> Removal {
        let MetaPair { copy, key_copy, .. } = self.meta_pair();
        Removal {
            dir: self.dir.clone(),
            aside: self.own_dir.join(own_name(&self.name, REMOVED_CONSUMER)),
            own_files: vec![self.log_path(), copy, key_copy],
            has_key: self.keys.is_some(),
            outcome: OnceLock::new(),
        }
    }

    pub(super) fn files(&self) -> ConsumerFiles<'_> {
        ConsumerFiles {
            disk: &*self.disk,
            stream: &self.stream,
            name: &self.name,
            dir: &self.dir,
            own_dir: &self.own_dir,
        }
    }
}
