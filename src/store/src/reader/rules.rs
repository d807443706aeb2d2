//! Names and rules of the engine that the offline tools must follow.

use std::path::Path;

use disk::Disk;

use super::InspectError;
use super::layout::StoreRoot;
use crate::directory::StoreDirectory;
pub use crate::expiry::is_told_right;
pub use crate::file::Evidence;
pub use crate::file::sources_copy::before_damage;
pub use crate::key_copy::{key_copy_path, meta_copy_path};

/// The name of the second copy of a stream's `meta.inf`.
pub const OWN_META: &str = crate::directory::OWN_META;
/// The directory with our own files of a stream's consumers.
pub const OWN_CONSUMERS: &str = crate::directory::OWN_CONSUMERS;
/// The ending of the second copy of a consumer's `meta.inf`.
pub const CONSUMER_META: &str = crate::consumer::CONSUMER_META;

/// Checks that an account, stream or consumer of this name can have a directory.
///
/// # Errors
/// [`Error::BadName`](crate::Error::BadName).
pub fn check_name(name: &str) -> crate::Result<()> {
    crate::directory::check_name(name)
}

/// The files of the metadata of a stream or consumer that the server would restore from their second copies, with their bytes.
///
/// # Errors
/// The disk fails.
pub fn restorable_meta(
    root: &StoreRoot,
    directory: &StoreDirectory,
    (account, stream, consumer): (&str, &str, Option<&str>),
) -> super::Result<Vec<(&'static str, Vec<u8>)>> {
    let pair = match consumer {
        None => directory.stream_meta(account, stream),
        Some(consumer) => directory.consumer_location(account, stream, consumer).meta_pair(),
    };
    pair.restorable().map_err(InspectError::of_store(root.relative(&pair.dir.join("meta.inf"))))
}

/// Whether a directory has only what an interrupted creation leaves.
///
/// # Errors
/// The disk fails.
pub fn is_unmade(disk: &dyn Disk, dir: &Path) -> Result<bool, disk::Error> {
    crate::directory::is_unmade(disk, dir)
}
