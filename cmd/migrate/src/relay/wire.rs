//! Opens the connections of the relay, which pass messages on byte for byte.

use std::time::Duration;

use client::secret::Environment;
use client::wire::{Event, OpenError, Wire};
use client::{ConnectionSettings, Dialer};
use cmd_base::error::{CommandError, CommandErrorKind};
use tokio::sync::mpsc;

const PING_INTERVAL: Duration = Duration::from_secs(2);

/// Connects as a client, or as a leafnode to `leaf_urls`.
pub(super) async fn open(
    settings: &ConnectionSettings,
    leaf_urls: Option<&str>,
) -> Result<(Wire, mpsc::Receiver<Event>), CommandError> {
    let dialer = Dialer::for_relay(settings, leaf_urls, &Environment).await?;
    Wire::open(dialer, PING_INTERVAL).await.map_err(|error| match error {
        OpenError::Refused(text) => rejection(&format!("'{text}'")),
        OpenError::Unreachable(text) => {
            CommandError::message(CommandErrorKind::Unreachable, format!("cannot connect to {text}"))
        }
    })
}

/// Fails if the server has closed the connection after the login, as it may that of a leafnode.
pub(super) async fn check_login(wire: &Wire) -> Result<(), CommandError> {
    if wire.sync().await {
        return Ok(());
    }
    Err(match wire.take_complaint() {
        Some(text) => rejection(&text),
        None => CommandError::message(CommandErrorKind::Unreachable, "the server did not accept the connection"),
    })
}

fn rejection(complaint: &str) -> CommandError {
    CommandError::message(CommandErrorKind::Denied, format!("the server rejected the connection: {complaint}"))
}
