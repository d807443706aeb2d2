//! [`ReloadPreview`]: a configuration that is not in force, and what each connection says that it would mean.
//!
//! Only a session has the credentials of its connection. So it gets the preview by mail, as it would get the reload, and calls the
//! functions that a reload calls, without acting on their result.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::Arc;

use account::PasswordCheck;
use parking_lot::Mutex;

use crate::connection::ConnectionId;
use crate::view::ServerView;

/// The question to all connections, and their answers.
#[derive(Debug)]
pub struct ReloadPreview {
    pub view: ServerView,
    /// The `PeerSettings` of `server-links`, which this crate cannot name.
    pub peer_settings: Arc<dyn Any + Send + Sync>,
    /// The lock is a leaf.
    forecasts: Mutex<BTreeMap<ConnectionId, Forecast>>,
}

/// What a reload would do to one connection. The default is nothing.
#[derive(Debug, Default)]
pub struct Forecast {
    /// If this fails, the connection would be closed. The other fields assume that it passes.
    pub check: Option<Box<PasswordCheck>>,
    /// Why the connection would be closed.
    pub end: Option<String>,
    /// The subject and the queue of each subscription that would end.
    pub subscriptions: Vec<(String, String)>,
}

impl Forecast {
    pub fn closing(reason: impl ToString) -> Self {
        Self { end: Some(reason.to_string()), ..Self::default() }
    }
}

impl ReloadPreview {
    pub fn new(view: ServerView, peer_settings: Arc<dyn Any + Send + Sync>) -> Self {
        Self { view, peer_settings, forecasts: Mutex::default() }
    }

    pub fn answer(&self, connection: ConnectionId, forecast: Forecast) {
        self.forecasts.lock().insert(connection, forecast);
    }

    /// Takes the answers that have come since the last call.
    pub fn take_forecasts(&self) -> BTreeMap<ConnectionId, Forecast> {
        std::mem::take(&mut *self.forecasts.lock())
    }
}
