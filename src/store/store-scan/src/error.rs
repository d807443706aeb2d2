//! Why an offline command cannot do what it is asked.

use std::path::PathBuf;

use store_format::FormatError;

/// The result of an offline operation.
pub type Result<T> = std::result::Result<T, InspectError>;

/// A file that cannot be read, for the engine and the tools alike.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    #[error(transparent)]
    Disk(#[from] disk::Error),
    /// Its bytes are wrong.
    #[error("{file}: {source}")]
    Format { file: String, source: FormatError },
}

/// A failed offline operation.
#[derive(Debug, thiserror::Error)]
pub enum InspectError {
    #[error(transparent)]
    Disk(#[from] disk::Error),
    #[error(transparent)]
    Layout(#[from] crate::store_paths::LayoutError),
    /// There is no store at this place.
    #[error("{} is not a JetStream store", dir.display())]
    NotAStore {
        /// The place.
        dir: PathBuf,
    },
    /// The store holds no such thing.
    #[error("the store has no {what} {name:?}")]
    NotFound {
        /// What was looked for: `stream`, `consumer`, `block` ...
        what: &'static str,
        name: String,
    },
    /// A name fits more than one thing.
    #[error("{name:?} exists in several accounts: {}", accounts.join(", "))]
    Ambiguous {
        name: String,
        /// Where it is.
        accounts: Vec<String>,
    },
    /// The key that is needed is missing or does not fit.
    #[error("{file} is encrypted, and none of the given keys opens it")]
    Key {
        /// The key file, relative to the store.
        file: String,
    },
    /// A file's bytes are wrong.
    #[error("{file}: {source}")]
    Format {
        /// The file, relative to the store.
        file: String,
        source: FormatError,
    },
    /// A file is not the JSON that it should be.
    #[error("{file}: {source}")]
    Json { file: String, source: serde_json::Error },
    /// A backup cannot be read or written.
    #[error("{file}: {source}")]
    Backup { file: String, source: std::io::Error },
    /// A file is not as it was when the plan was made.
    #[error("{file} has changed since the plan was created")]
    Changed {
        /// The file, relative to the store.
        file: String,
    },
    /// What is asked for makes no sense for this store.
    #[error("{reason}")]
    Refused {
        /// Why, as a sentence.
        reason: String,
    },
}

impl InspectError {
    /// Names the file whose bytes are wrong.
    pub fn format(file: impl Into<String>) -> impl FnOnce(FormatError) -> Self {
        let file = file.into();
        move |source| Self::Format { file, source }
    }

    /// A request that makes no sense for this store.
    pub fn refused(reason: impl Into<String>) -> Self {
        Self::Refused { reason: reason.into() }
    }
}
