//! The errors of the commands whose readers are those of events.

use client::{Connection, ServerSelection, ask_servers};
use monitor_api::server_subject::{ACCOUNT_PING_EVENTS, ServerRequest};
use monitor_api::{Accountz, NoOptions};

use crate::error::{CommandError, CommandErrorKind};
use crate::lookup::did_you_mean;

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

/// Checks the `--account` of a user of the system account, after all servers have responded without a row of it. Servers respond
/// about an account that does not exist as about an idle one.
///
/// # Errors
/// No server has the account.
pub async fn check_account_exists(connection: &Connection, account: &str) -> Result<(), CommandError> {
    let asked =
        ask_servers::<Accountz>(connection, ServerRequest::Accountz, &NoOptions {}, &ServerSelection::All, None);
    let answers = match Box::pin(asked).await {
        // The right to read events does not depend on the right to list accounts.
        Err(client::Error::PermissionDenied { .. }) => return Ok(()),
        answers => answers?,
    };
    let mut known = Vec::new();
    for answer in answers {
        let Ok(report) = answer.report else { return Ok(()) };
        known.extend(report.accounts);
    }
    if known.is_empty() || known.iter().any(|name| name == account) {
        return Ok(());
    }
    let hint = did_you_mean(account, &known)
        .unwrap_or_else(|| "check the name; with an operator, a server loads an account at its first use".to_owned());
    Err(CommandError::message(CommandErrorKind::NotFound, format!("no server has an account {account:?}")).hint(hint))
}
