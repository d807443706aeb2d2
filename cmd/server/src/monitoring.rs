//! The exit statuses of `top` and `doctor` when they cannot read a server.

use cmd_base::error::{CommandError, CommandErrorKind};
use tui::Error;

/// Classifies an error. The hint is left to the command, because each has other flags.
pub fn monitoring_error(error: Error) -> CommandError {
    let kind = match error {
        Error::TlsFiles { source } | Error::Request { source } => return source.into(),
        Error::Unreachable { .. } => CommandErrorKind::Unreachable,
        Error::TimedOut { .. } => CommandErrorKind::Timeout,
        Error::BadAddress { .. } | Error::Filter { .. } => CommandErrorKind::Usage,
        Error::UnknownServer { .. } => CommandErrorKind::NotFound,
        Error::Refused { .. }
        | Error::Http { .. }
        | Error::TooLarge { .. }
        | Error::Malformed { .. }
        | Error::Tls { .. }
        | Error::Declined { .. }
        | Error::Terminal { .. } => CommandErrorKind::Failed,
    };
    CommandError::new(kind, error)
}
