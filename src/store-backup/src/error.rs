//! Errors of the engine, as the offline commands report them.

use store_scan::InspectError;

/// Turns an error of the engine into one about `file`.
pub fn store_error(file: impl Into<String>) -> impl FnOnce(store::Error) -> InspectError {
    let file = file.into();
    move |error| match error {
        store::Error::Disk(error) => InspectError::Disk(error),
        store::Error::Backup(source) => InspectError::Backup { file, source },
        store::Error::Format { source, .. } => InspectError::Format { file, source },
        store::Error::Key { .. } => InspectError::Key { file },
        error @ (store::Error::Full { .. }
        | store::Error::Damaged { .. }
        | store::Error::NotAsWritten { .. }
        | store::Error::Poisoned { .. }
        | store::Error::TooLarge { .. }
        | store::Error::BadSubject
        | store::Error::OutOfOrder { .. }
        | store::Error::BeginsTooHigh { .. }
        | store::Error::TooManyResults { .. }
        | store::Error::Refused(_)
        | store::Error::ConsumerRefused(_)
        | store::Error::Meta { .. }
        | store::Error::BadName { .. }
        | store::Error::Missing { .. }
        | store::Error::AlreadyThere { .. }) => InspectError::Backup { file, source: std::io::Error::other(error) },
    }
}
