//! Consumers: listing, creating, changing and deleting them, and asking them for messages.

use std::time::{Duration, Instant};

use bytes::Bytes;
use clock::Timestamp;
use futures_util::StreamExt;
use jetstream_api::api_subjects::ConsumerVerb;
use jetstream_api::json;
use jetstream_api::request::{
    ConsumerAction, ConsumerPauseRequest, ConsumerResetRequest, ConsumerUnpinRequest, CreateConsumerRequest,
    NextRequest, PagedRequest,
};
use jetstream_api::response::{
    ConsumerCreated, ConsumerDeleted, ConsumerInfoGiven, ConsumerList, ConsumerNames, ConsumerPaused, ConsumerReset,
    ConsumerUnpinned, Page,
};
use jetstream_api::switches::remove_none;
use jetstream_api::{ConsumerConfig, ConsumerInfo, Nanos, strip_answer_metadata};

use crate::connection::Connection;
use crate::error::Error;
use crate::features::{PAUSE, RESET, UNPIN, check_kept};
use crate::jetstream::{JetStream, Listed, consumer_name, stream_name};
use crate::message::{Message, StatusCode};
use crate::paging::Paging;
use crate::subscriber::{Losses, Subscriber};

/// Time that a server gets beyond the one that a pull request waits.
const PULL_GRACE: Duration = Duration::from_secs(1);
/// How often a leader confirms that it still has a pull request.
const PULL_HEARTBEAT: Duration = Duration::from_secs(1);
/// The time that a new leader gets before a pull request is sent again.
const PULL_PAUSE: Duration = Duration::from_millis(100);

/// What became of a request for messages.
#[derive(Debug)]
pub struct Pulled {
    pub messages: Vec<Message>,
    /// Why there are no more: the server's status, as "404 No Messages"; `None` when all came that were asked for.
    pub end: Option<String>,
}

impl JetStream {
    /// The names of a stream's consumers.
    ///
    /// # Errors
    /// As of [`JetStream::stream`]; so do all the others here.
    pub async fn consumer_names(&self, stream: &str) -> Result<Vec<String>, Error> {
        let path = format!("CONSUMER.NAMES.{}", stream_name(stream)?);
        let mut paging = Paging::new();
        loop {
            let page: ConsumerNames = self.ask(&path, &PagedRequest { offset: paging.offset() }).await?;
            let ConsumerNames { total, offset, limit, consumers } = page;
            if !paging.add(Page { total, offset, limit }, consumers.into_iter().map(|name| (name, ())))? {
                return Ok(paging.into_entries().into_keys().collect());
            }
        }
    }

    /// A stream's consumers.
    pub async fn consumers(&self, stream: &str) -> Result<Listed<ConsumerInfo>, Error> {
        let path = format!("CONSUMER.LIST.{}", stream_name(stream)?);
        let mut listed = Listed::default();
        let mut paging = Paging::new();
        loop {
            let page: ConsumerList = self.ask(&path, &PagedRequest { offset: paging.offset() }).await?;
            let ConsumerList { total, offset, limit, consumers, missing, offline } = page;
            listed.missing.extend(missing);
            listed.offline.extend(offline);
            let named = consumers.into_iter().map(|info| (info.name.clone(), info));
            if !paging.add(Page { total, offset, limit }, named)? {
                return Ok(listed.with_items(paging.into_entries()));
            }
        }
    }

    /// A consumer.
    pub async fn consumer(&self, stream: &str, consumer: &str) -> Result<ConsumerInfo, Error> {
        let answer: ConsumerInfoGiven = self.ask_plainly(&path(ConsumerVerb::Info, stream, consumer)?).await?;
        Ok(answer.info.unwrap_or_default())
    }

    /// Creates or changes a consumer; one without a name gets one from the server.
    pub async fn create_consumer(
        &self,
        stream: &str,
        config: &ConsumerConfig,
        action: ConsumerAction,
    ) -> Result<ConsumerInfo, Error> {
        let stream = stream_name(stream)?;
        let name = if config.name.is_empty() { &config.durable_name } else { &config.name };
        let mut path = format!("CONSUMER.CREATE.{stream}");
        if !name.is_empty() {
            path.push('.');
            path.push_str(consumer_name(name)?);
            if !config.filter_subject.is_empty() {
                path.push('.');
                path.push_str(&config.filter_subject);
            }
        }
        self.require_for_consumer(config).await?;
        let mut config = ConsumerConfig { name: name.clone(), ..config.clone() };
        // nats-server would store the confirmation of switches.
        strip_answer_metadata(&mut config.metadata);
        // nats-rs removes a switch that has the value `none`. nats-server would store that value, and removes what a request omits.
        let mut expected = config.clone();
        if remove_none(&mut expected.metadata) && self.account_info().await?.nats_rs.is_none() {
            config = expected.clone();
        }
        let request = CreateConsumerRequest { stream_name: stream.to_owned(), config, action, pedantic: false };
        let answer: ConsumerCreated = self.ask(&path, &request).await?;
        let info = answer.info.unwrap_or_default();
        if let Some(given) = &info.config {
            let what = format!("the consumer {stream} > {}", info.name);
            check_kept(what.clone(), &expected, given)?;
            // Behind a gateway or a leafnode, another server than the one that was checked may have responded.
            let ignored = crate::switches::inactive(&info);
            if !ignored.is_empty() {
                return Err(Error::SettingsDropped { what, settings: ignored.join(", ") });
            }
        }
        Ok(info)
    }

    /// Deletes a consumer.
    pub async fn delete_consumer(&self, stream: &str, consumer: &str) -> Result<(), Error> {
        let path = path(ConsumerVerb::Delete, stream, consumer)?;
        let ConsumerDeleted { success: _ } = self.ask_plainly(&path).await?;
        Ok(())
    }

    /// Pauses a consumer until a time, or lets it go on.
    pub async fn pause_consumer(
        &self,
        stream: &str,
        consumer: &str,
        pause_until: Option<Timestamp>,
    ) -> Result<ConsumerPaused, Error> {
        let path = path(ConsumerVerb::Pause, stream, consumer)?;
        self.require([PAUSE]).await?;
        self.ask(&path, &ConsumerPauseRequest { pause_until: pause_until.map(Into::into) }).await
    }

    /// Lets another client be pinned to a group.
    pub async fn unpin_consumer(&self, stream: &str, consumer: &str, group: &str) -> Result<(), Error> {
        let path = path(ConsumerVerb::Unpin, stream, consumer)?;
        self.require([UNPIN]).await?;
        let ConsumerUnpinned {} = self.ask(&path, &ConsumerUnpinRequest { group: group.to_owned() }).await?;
        Ok(())
    }

    /// Lets a consumer go on at a sequence, or behind its ack floor if that is 0.
    pub async fn reset_consumer(&self, stream: &str, consumer: &str, seq: u64) -> Result<ConsumerReset, Error> {
        let path = path(ConsumerVerb::Reset, stream, consumer)?;
        self.require([RESET]).await?;
        self.ask(&path, &ConsumerResetRequest { seq }).await
    }

    /// Asks a pull consumer for messages, and waits until they have come or the request is over.
    ///
    /// # Errors
    /// As of [`JetStream::stream`]. A request that ends without messages is none.
    pub async fn pull(&self, stream: &str, consumer: &str, request: &NextRequest) -> Result<Pulled, Error> {
        let mut pull = self.begin_pull(stream, consumer, request).await?;
        let mut messages = Vec::new();
        while let Some(message) = pull.next().await? {
            messages.push(message);
        }
        Ok(Pulled { messages, end: pull.end })
    }

    /// Asks a pull consumer for messages that are taken one by one, as they come.
    pub async fn begin_pull(&self, stream: &str, consumer: &str, request: &NextRequest) -> Result<Pull, Error> {
        let subject = self.subject(&path(ConsumerVerb::MsgNext, stream, consumer)?);
        let span = request.expires.positive().filter(|_| request.max_bytes == 0 && !self.is_single_server());
        let ends_at = span.and_then(|span| Instant::now().checked_add(span));
        let connection = self.connection().clone();
        let request = request.clone();
        let (answers, patience) = send_pull(&connection, &subject, &request, ends_at.is_some()).await?;
        let missing = usize::try_from(request.batch).unwrap_or(1).max(1);
        Ok(Pull { connection, subject, request, ends_at, answers, patience, missing, is_heard: false, end: None })
    }
}

/// Sends a pull request. Returns its responses, and the longest time that may pass without one.
async fn send_pull(
    connection: &Connection,
    subject: &str,
    request: &NextRequest,
    has_heartbeats: bool,
) -> Result<(Subscriber, Duration), Error> {
    let mut request = request.clone();
    let mut silence = request.expires.positive().unwrap_or(connection.timeout());
    if request.no_wait {
        silence = silence.max(connection.timeout());
    }
    // The server requires room for two heartbeats.
    if has_heartbeats && !request.no_wait && silence >= 2 * PULL_HEARTBEAT {
        request.idle_heartbeat = Nanos::from(PULL_HEARTBEAT);
        silence = 2 * PULL_HEARTBEAT;
    }
    let inbox = connection.new_inbox();
    let answers = connection.subscribe_with(&inbox, None, Losses::Requested).await?;
    connection.publish(subject, Some(&inbox), None, Bytes::from(json::encode(&request))).await?;
    Ok((answers, silence.saturating_add(PULL_GRACE)))
}

/// A request for messages that is under way.
///
/// Only the leader knows waiting requests. So in a cluster, it is sent again when the leader changes or falls silent.
pub struct Pull {
    connection: Connection,
    subject: String,
    request: NextRequest,
    /// Until when it is sent again; `None` if it never is.
    ends_at: Option<Instant>,
    answers: Subscriber,
    /// Longest time without an answer.
    patience: Duration,
    missing: usize,
    is_heard: bool,
    end: Option<String>,
}

impl Pull {
    /// The next message; none when all have come that were asked for, or the server has ended the request.
    pub async fn next(&mut self) -> Result<Option<Message>, Error> {
        while self.missing > 0 && self.end.is_none() {
            let waiting = self.connection.patiently(self.patience, 0, self.answers.next());
            let waited = match self.connection.unless_denied(&self.subject, waiting).await {
                // The server keeps the request for the next connection.
                Err(error) if error.is_passing_closure() => continue,
                waited => waited?,
            };
            let answer = match (waited, self.ends_at) {
                (Some(Some(answer)), _) => answer,
                (Some(None), _) => return Err(Error::ConnectionLost),
                (None, Some(ends_at)) => {
                    self.send_again(ends_at).await?;
                    continue;
                }
                (None, None) => {
                    return Err(Error::RequestTimeout { subject: self.subject.clone(), timeout: self.patience });
                }
            };
            self.connection.show_answer(&answer);
            match answer.status {
                None => {
                    self.missing -= 1;
                    self.is_heard = true;
                    return Ok(Some(answer));
                }
                Some(StatusCode::IDLE_HEARTBEAT) => {}
                Some(StatusCode::NO_RESPONDERS) if !self.is_heard => {
                    return Err(Error::NoResponders { subject: self.subject.clone() });
                }
                Some(status) => {
                    let words = answer.description.unwrap_or_default();
                    match self.ends_at.filter(|_| matches!(words.as_str(), "Leadership Change" | "Server Shutdown")) {
                        Some(ends_at) => {
                            tokio::time::sleep(PULL_PAUSE).await;
                            self.send_again(ends_at).await?;
                        }
                        None => self.end = Some(format!("{} {words}", status.as_u16()).trim_end().to_owned()),
                    }
                }
            }
        }
        Ok(None)
    }

    /// Requests the missing messages for the remaining time.
    async fn send_again(&mut self, ends_at: Instant) -> Result<(), Error> {
        let left = ends_at.saturating_duration_since(Instant::now());
        if left.is_zero() {
            self.end = Some("408 Request Timeout".to_owned());
            return Ok(());
        }
        self.request.expires = Nanos::from(left);
        self.request.batch = i64::try_from(self.missing).unwrap_or(1);
        (self.answers, self.patience) = send_pull(&self.connection, &self.subject, &self.request, true).await?;
        self.is_heard = false;
        Ok(())
    }

    /// Why there are no more: the server's status, as "404 No Messages"; `None` when all came that were asked for.
    pub fn end(&self) -> Option<&str> {
        self.end.as_deref()
    }
}

pub(crate) fn path(verb: ConsumerVerb, stream: &str, consumer: &str) -> Result<String, Error> {
    Ok(format!("{}.{}.{}", verb.as_str(), stream_name(stream)?, consumer_name(consumer)?))
}
