//! Errors of the engine, as the offline commands report them.

use std::io;

use store::Error;
use store_scan::InspectError;

/// Turns an error of the engine into one about `file`.
pub fn store_error(file: impl Into<String>) -> impl FnOnce(Error) -> InspectError {
    let file = file.into();
    move |error| match error {
        Error::Disk(error) => InspectError::Disk(error),
        Error::Backup(source) => InspectError::Backup { file, source },
        Error::Format { source, .. } => InspectError::Format { file, source },
        Error::Key { .. } => InspectError::Key { file },
        error @ (Error::Full { .. }
        | Error::Damaged { .. }
        | Error::NotAsWritten { .. }
        | Error::Poisoned { .. }
        | Error::Overdue { .. }
        | Error::TooLarge { .. }
        | Error::BadSubject
        | Error::OutOfOrder { .. }
        | Error::BeginsTooHigh { .. }
        | Error::TooManyResults { .. }
        | Error::Refused(_)
        | Error::ConsumerRefused(_)
        | Error::Meta { .. }
        | Error::BadName { .. }
        | Error::Missing { .. }
        | Error::AlreadyThere { .. }) => InspectError::Backup { file, source: io::Error::other(error) },
    }
}

/// The reader of a backup or its visitor fails.
pub(crate) struct Failure(pub(crate) Error);

impl From<InspectError> for Failure {
    fn from(error: InspectError) -> Self {
        Self(of_inspect(error))
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self(error)
    }
}

pub(crate) fn of_inspect(error: InspectError) -> Error {
    match error {
        InspectError::Disk(error) => Error::Disk(error),
        InspectError::Backup { source, .. } => Error::Backup(source),
        other @ (InspectError::NotAStore { .. }
        | InspectError::NotFound { .. }
        | InspectError::Ambiguous { .. }
        | InspectError::Key { .. }
        | InspectError::Format { .. }
        | InspectError::Json { .. }
        | InspectError::Changed { .. }
        | InspectError::Layout(_)
        | InspectError::Refused { .. }) => Error::Backup(io::Error::new(io::ErrorKind::InvalidData, other)),
    }
}
