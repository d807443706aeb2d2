//! The errors of the commands whose readers are those of events.

use client::Connection;
use monitor_api::server_subject::ACCOUNT_PING_EVENTS;

use crate::error::{CommandError, CommandErrorKind};

/// Adds the rule that a denied user lacks.
pub fn request_error(error: client::Error) -> CommandError {
    let is_denied = matches!(&error, client::Error::PermissionDenied { is_inbox: false, .. });
    let error = CommandError::from(error);
    if !is_denied {
        return error;
    }
    error.hint(format!(
        "add {ACCOUNT_PING_EVENTS} to the subjects that the user may publish to; no role and no \">\" includes it"
    ))
}

/// Checks the `--account` of a user outside the system account. Servers ignore it, and respond about the user's own.
///
/// # Errors
/// It names another account. `what` is the plural of what the command reads.
pub async fn check_own_account(
    connection: &Connection,
    account: Option<&String>,
    what: &str,
) -> Result<(), CommandError> {
    let Some(name) = account else { return Ok(()) };
    if connection.user_info().await?.is_some_and(|user| [user.account, user.account_name].contains(name)) {
        return Ok(());
    }
    let text = format!("only the system account reads the {what} of other accounts");
    Err(CommandError::message(CommandErrorKind::Denied, text).hint("omit --account for those of your own"))
}
