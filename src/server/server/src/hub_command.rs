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
    /// Enter lame duck mode: accept no connections, close the clients gradually, then stop.
    LameDuck,
    /// Read the configuration again; the answer says what was wrong with it.
    Reload(oneshot::Sender<Result<(), String>>),
    /// Say whom a reload would cut off, or why it would be rejected.
    PreviewReload(oneshot::Sender<Result<monitor_api::ReloadEffects, String>>),
    /// Respond with the state of JetStream. The channel must have room for that.
    ProbeJetStream(std::sync::mpsc::SyncSender<JetStreamState>),
    /// Replace the accounts of operator mode, and respond when they are in effect.
    Accounts(Arc<account::TrustedAccounts>, oneshot::Sender<()>),
    /// The recovery that clients did not wait for has ended, successfully or not.
    Recovered,
}

/// The response to [`HubCommand::ProbeJetStream`].
#[derive(Debug)]
pub enum JetStreamState {
    /// The configuration does not enable it.
    Disabled,
    /// With the reason.
    NotReady(String),
    /// It runs, and `/readyz` succeeds.
    Ready,
}
