//! JetStream of one account, as its API on the wire shows it.
//!
//! Owns how requests are addressed (domain, prefix), how answers and refusals are told apart, and how lists are read page
//! by page. The shapes are those of `jetstream-api`; streams and consumers have files of their own.
//!
//! Source: NATS documentation, "JetStream wire API reference".

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use jetstream_api::api_subjects::API_PREFIX;
use jetstream_api::response::{AccountInfoGiven, AccountPurged, ResponseBody, decode_response};
use jetstream_api::{AccountInfo, ConsumerName, PubAck, StreamName, json};
use serde::Serialize;
use tokio::sync::OnceCell;

use crate::connection::Connection;
use crate::context::ContextJetStream;
use crate::error::Error;

/// JetStream of the account that a connection belongs to.
#[derive(Clone)]
pub struct JetStream {
    connection: Connection,
    prefix: String,
    /// The domain that was asked for by name; empty without one.
    pub(crate) domain: String,
    /// The account that the system account acts for.
    pub(crate) account: Option<String>,
    /// Whether consumers are requested with their history.
    wants_history: bool,
    /// The API level of the server, once it was needed; `None` if the server does not tell it.
    pub(crate) api_level: Arc<OnceCell<Option<u64>>>,
}

/// A list with what is missing from it.
#[derive(Clone, Debug, Serialize)]
pub struct Listed<T> {
    /// What was found, sorted by name.
    pub items: Vec<T>,
    /// Names that were said to exist, but whose servers did not answer.
    pub missing: Vec<String>,
    /// Names that cannot be run by this server, with the reasons.
    pub offline: BTreeMap<String, String>,
}

impl<T> Default for Listed<T> {
    fn default() -> Self {
        Self { items: Vec::new(), missing: Vec::new(), offline: BTreeMap::new() }
    }
}

impl<T> Listed<T> {
    /// Completes a list with the entries of all its pages.
    pub(crate) fn with_items(mut self, items: BTreeMap<String, T>) -> Self {
        // Each page of a cluster's list may name them all.
        self.missing.sort();
        self.missing.dedup();
        self.items = items.into_values().collect();
        self
    }
}

/// Whether the prefix of an API is not that of a domain, so that it probably leads to another account.
pub fn is_imported(api: &JetStream) -> bool {
    api.prefix != API_PREFIX && !subject::overlap::matches_filter(&api.prefix, "$JS.*.API")
}

impl JetStream {
    /// Addresses the API as a context says: by its prefix, else by its domain, else as usual.
    pub fn new(connection: Connection, settings: &ContextJetStream) -> Self {
        let prefix = match (settings.api_prefix.trim_end_matches('.'), settings.domain.as_str()) {
            ("", "") => API_PREFIX.to_owned(),
            ("", domain) => format!("$JS.{domain}.API"),
            (prefix, _) => prefix.to_owned(),
        };
        let domain = if settings.api_prefix.is_empty() { settings.domain.clone() } else { String::new() };
        Self { connection, prefix, domain, account: None, wants_history: false, api_level: Arc::default() }
    }

    /// Returns the same JetStream, which requests [`ConsumerInfo::history`](jetstream_api::ConsumerInfo::history) too.
    pub fn with_history(&self) -> Self {
        Self { wants_history: true, ..self.clone() }
    }

    pub fn connection(&self) -> &Connection {
        &self.connection
    }

    /// The subject of a request, given without the prefix.
    pub(crate) fn subject(&self, path: &str) -> String {
        format!("{}.{path}", self.prefix)
    }

    /// Whether it is that of a server without a cluster. Of another domain this is not known.
    pub(crate) fn is_single_server(&self) -> bool {
        let cluster = self.connection.server_info().cluster;
        self.prefix == API_PREFIX && cluster.is_none_or(|name| name.is_empty())
    }

    /// Whether the connected server is nats-rs, which names its compiler where nats-server names the version of Go.
    pub fn is_nats_rs(&self) -> bool {
        self.connection.server_info().go.starts_with("rust")
    }

    /// Where a message has to be published so that it reaches a bucket of this JetStream, and not the local one of the same
    /// name.
    ///
    /// Servers map `$KV.>` behind the prefix of a domain, as they do with the API.
    pub(crate) fn bucket_subject(&self, subject: &str) -> String {
        if self.prefix == API_PREFIX { subject.to_owned() } else { self.subject(subject) }
    }

    /// Fails if messages on `subject` are also stored by another JetStream than the one asked for: that of the server at the
    /// other end of the connection. Only `$KV.>` can be addressed by a prefix.
    ///
    /// # Errors
    /// [`Error::OtherDomain`], or with an API prefix [`Error::SecondStream`].
    pub async fn check_sole_receiver(&self, subject: &str) -> Result<(), Error> {
        if self.prefix == API_PREFIX {
            return Ok(());
        }
        let local = Self::new(self.connection.clone(), &ContextJetStream::default());
        // Without JetStream or the permission for its API, there is nothing to compare with.
        let Ok(info) = local.account_info().await else { return Ok(()) };
        if self.prefix == format!("$JS.{}.API", info.domain) {
            return Ok(());
        }
        let names = match local.stream_names(subject).await {
            Err(Error::PermissionDenied { .. }) => return Ok(()),
            names => names?,
        };
        match names.into_iter().next() {
            None => Ok(()),
            Some(_) if self.domain.is_empty() => Err(Error::SecondStream { subject: subject.to_owned() }),
            Some(stream) => Err(Error::OtherDomain { subject: subject.to_owned(), stream, domain: info.domain }),
        }
    }

    /// Fails if a message was stored in another domain than the one asked for.
    pub(crate) fn check_domain(&self, subject: &str, ack: PubAck) -> Result<PubAck, Error> {
        if self.domain.is_empty() || ack.domain == self.domain {
            return Ok(ack);
        }
        Err(Error::OtherDomain { subject: subject.to_owned(), stream: ack.stream, domain: ack.domain })
    }

    /// Asks with a body.
    pub(crate) async fn ask<A: ResponseBody>(&self, path: &str, body: &(impl Serialize + Sync)) -> Result<A, Error> {
        self.send(path, json::encode(body)).await
    }

    /// The same for a request of the user's own account that takes long.
    pub(crate) async fn ask_within<A: ResponseBody>(
        &self,
        path: &str,
        body: &(impl Serialize + Sync),
        patience: std::time::Duration,
    ) -> Result<A, Error> {
        let subject = self.subject(path);
        let patience = patience.max(self.connection.timeout());
        match self.connection.request_within(&subject, json::encode(body).into(), patience).await {
            Err(Error::NoResponders { .. }) => Err(self.unavailable()),
            response => self.decode(path, &response?.payload),
        }
    }

    /// Asks without a body.
    pub(crate) async fn ask_plainly<A: ResponseBody>(&self, path: &str) -> Result<A, Error> {
        self.send(path, Vec::new()).await
    }

    /// Nobody answers.
    pub(crate) fn unavailable(&self) -> Error {
        Error::JetStreamUnavailable { prefix: self.prefix.clone() }
    }

    /// Asks with a body that is encoded already.
    pub(crate) async fn send<A: ResponseBody>(&self, path: &str, body: Vec<u8>) -> Result<A, Error> {
        match &self.account {
            Some(account) => self.decode(path, &self.request_for(account, path, body).await?),
            None => self.decode(path, &self.request(path, body).await?),
        }
    }

    /// Returns the body of the response.
    pub(crate) async fn request(&self, path: &str, body: Vec<u8>) -> Result<Bytes, Error> {
        let headers = (self.wants_history && self.is_nats_rs()).then(|| {
            let mut headers = crate::headers::HeaderMap::new();
            headers.insert(jetstream_api::history::HISTORY_HEADER, "1");
            headers
        });
        match self.connection.transfer(&self.subject(path), headers, Bytes::from(body)).await {
            Ok(answer) => Ok(answer.payload),
            Err(Error::NoResponders { .. }) => Err(self.unavailable()),
            Err(error) => Err(error),
        }
    }

    pub(crate) fn decode<A: ResponseBody>(&self, path: &str, response: &[u8]) -> Result<A, Error> {
        match decode_response(response) {
            Ok(Ok(body)) => Ok(body),
            Ok(Err(error)) => Err(Error::Api { error }),
            Err(source) => Err(Error::ApiAnswer { subject: self.subject(path), source }),
        }
    }

    /// What the account uses and may use.
    ///
    /// # Errors
    /// [`Error::Api`] and what [`Connection::request`] fails with.
    pub async fn account_info(&self) -> Result<AccountInfo, Error> {
        let answer: AccountInfoGiven = self.ask_plainly("INFO").await?;
        Ok(answer.info.unwrap_or_default())
    }

    /// Deletes everything that an account keeps in JetStream; only the system account may.
    ///
    /// # Errors
    /// [`Error::Setting`] when the name can't be part of a subject, and as of [`JetStream::account_info`].
    pub async fn purge_account(&self, name: &str) -> Result<(), Error> {
        if name.is_empty() || name.contains(['.', '*', '>', '/', '\\']) || name.contains(char::is_whitespace) {
            let reason = format!("{name:?} can't be purged by its name");
            return Err(Error::Setting { setting: "account", reason });
        }
        let AccountPurged { initiated: _ } = self.ask_plainly(&format!("ACCOUNT.PURGE.{name}")).await?;
        Ok(())
    }
}

/// Checks the name of a stream, since it becomes part of a subject.
pub(crate) fn stream_name(name: &str) -> Result<&str, Error> {
    StreamName::new(name).map_err(|source| Error::Name { source })?;
    Ok(name)
}

/// Checks the name of a consumer, since it becomes part of a subject.
pub(crate) fn consumer_name(name: &str) -> Result<&str, Error> {
    ConsumerName::new(name).map_err(|source| Error::Name { source })?;
    Ok(name)
}
