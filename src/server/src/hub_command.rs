//! [`HubCommand`]: how signals, requests and other threads reach the hub.

use std::sync::Arc;

use tokio::sync::oneshot;

/// What the hub is asked to do.
#[derive(Debug)]
pub enum HubCommand {
    /// Stop now.
    Stop,
    /// Stop, unless clients are being sent away already: supervisors send SIGTERM some time after they have asked for
    /// lame duck mode.
    StopUnlessLeaving,
    /// Enter lame duck mode: accept nobody, let clients go little by little, stop.
    LameDuck,
    /// Read the configuration again; the answer says what was wrong with it.
    Reload(oneshot::Sender<Result<(), String>>),
    /// Open the log file again.
    ReopenLog,
    /// Replace the accounts of operator mode, and respond when they are in effect.
    Accounts(Arc<account::TrustedAccounts>, oneshot::Sender<()>),
    /// The recovery that clients did not wait for has ended, successfully or not.
    Recovered,
}
