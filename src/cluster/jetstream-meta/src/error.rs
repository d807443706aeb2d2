//! What can fail.

use std::path::PathBuf;

use store_format::FormatError;

/// Why a server cannot take part in the meta group.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Disk(#[from] disk::Error),
    /// The snapshot is intact, but no configured key opens it.
    #[error("{} is encrypted with a key that is not configured", path.display())]
    WrongKey { path: PathBuf },
    /// An entry or a snapshot has a level or a form that this version does not know.
    #[error("cannot read the cluster's metadata, which a newer version may have written: {0}")]
    Format(#[from] FormatError),
}
