//! The user and the account of a connection, as its server reports them.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use monitor_api::UserInfo;
use monitor_api::server_subject::USER_INFO;
use serde::de::IgnoredAny;

use crate::connection::Connection;
use crate::error::Error;
use crate::gather::{Patience, gather_matching};
use crate::message::Message;
use crate::system::answer;

impl Connection {
    /// Returns `None` if the user may not request this, or if the server has no system account.
    ///
    /// Servers behind a leafnode connection respond too, with the account that the connection has there. So only the response of the
    /// connected server counts.
    ///
    /// # Errors
    /// The server does not respond, or its response cannot be read.
    pub async fn user_info(&self) -> Result<Option<UserInfo>, Error> {
        let has_others = AtomicBool::new(false);
        let is_own = |message: &Message| {
            let responder = answer::<IgnoredAny>(USER_INFO, message, Duration::ZERO).map(|answer| answer.server.id);
            let is_other = responder.is_ok_and(|id| id != self.server_info().server_id);
            has_others.fetch_or(is_other, Ordering::Relaxed);
            !is_other
        };
        match gather_matching(self, USER_INFO, Bytes::new(), Patience::for_answers(1), is_own)
            .await
            .map(|mut all| all.pop())
        {
            Ok(Some((message, _))) => Ok(answer(USER_INFO, &message, Duration::ZERO)?.report.ok()),
            Ok(None) if has_others.load(Ordering::Relaxed) => Ok(None),
            Ok(None) => Err(Error::RequestTimeout { subject: USER_INFO.to_owned(), timeout: self.timeout() }),
            Err(Error::NoResponders { .. } | Error::PermissionDenied { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }
}
