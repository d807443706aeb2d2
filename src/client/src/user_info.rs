//! The user and the account of a connection, as its server reports them.

use std::time::Duration;

use bytes::Bytes;
use monitor_api::UserInfo;
use monitor_api::server_subject::USER_INFO;

use crate::connection::Connection;
use crate::error::Error;
use crate::system::answer;

impl Connection {
    /// Returns `None` if the user may not request this, or if the server has no system account.
    ///
    /// # Errors
    /// The server does not respond, or its response cannot be read.
    pub async fn user_info(&self) -> Result<Option<UserInfo>, Error> {
        match self.request(USER_INFO, None, Bytes::new()).await {
            Ok(message) => Ok(answer(USER_INFO, &message, Duration::ZERO)?.report.ok()),
            Err(Error::NoResponders { .. } | Error::PermissionDenied { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }
}
