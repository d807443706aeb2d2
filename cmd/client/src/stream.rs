//! Streams: listing, creating, changing and deleting them, and the messages they hold.

use std::collections::BTreeSet;

use clock::Timestamp;
use futures_util::StreamExt;
use jetstream_api::api_subjects::StreamVerb;
use jetstream_api::request::{
    MsgDeleteRequest, MsgGetRequest, PurgeRequest, StreamConfigRequest, StreamInfoRequest, StreamListRequest,
    StreamNamesRequest,
};
use jetstream_api::response::{
    MsgDeleted, MsgGot, Page, StreamCreated, StreamDeleted, StreamInfoGiven, StreamList, StreamNames, StreamPurged,
    StreamUpdated,
};
use jetstream_api::{ErrorCode, PubAck, PubAckResponse, StoredMessage, StreamConfig, StreamInfo};

use crate::error::Error;
use crate::features::{GET_BY_TIME, MIRROR_PROMOTION, check_kept};
use crate::headers::HeaderMap;
use crate::jetstream::{JetStream, Listed, stream_name};
use crate::message::Message;
use crate::ordered_publisher::UNDER_WAY_MAX;
use crate::paging::Paging;

impl JetStream {
    /// The names of all streams, or of those that store some of the subjects that `subject` matches.
    ///
    /// # Errors
    /// [`Error::Api`] and what [`crate::Connection::request`] fails with; so do all the others here.
    pub async fn stream_names(&self, subject: &str) -> Result<Vec<String>, Error> {
        let mut paging = Paging::new();
        loop {
            let request = StreamNamesRequest { offset: paging.offset(), subject: subject.to_owned() };
            let StreamNames { total, offset, limit, streams } = self.ask("STREAM.NAMES", &request).await?;
            if !paging.add(Page { total, offset, limit }, streams.into_iter().map(|name| (name, ())))? {
                return Ok(paging.into_entries().into_keys().collect());
            }
        }
    }

    /// All streams, or those that store some of the subjects that `subject` matches.
    pub async fn streams(&self, subject: &str) -> Result<Listed<StreamInfo>, Error> {
        let mut listed = Listed::default();
        let mut paging = Paging::new();
        loop {
            let request = StreamListRequest { offset: paging.offset(), subject: subject.to_owned() };
            let page: StreamList = self.ask("STREAM.LIST", &request).await?;
            let StreamList { total, offset, limit, streams, missing, offline } = page;
            listed.missing.extend(missing);
            listed.offline.extend(offline);
            let named = streams.into_iter().map(|info| (info.config.name.clone(), info));
            if !paging.add(Page { total, offset, limit }, named)? {
                return Ok(listed.with_items(paging.into_entries()));
            }
        }
    }

    /// A stream.
    ///
    /// # Errors
    /// As of [`JetStream::stream_names`]; [`Error::Name`].
    pub async fn stream(&self, name: &str) -> Result<StreamInfo, Error> {
        self.stream_info(name, &StreamInfoRequest::default()).await
    }

    /// A stream with the sequences that are missing between its first and last message.
    pub async fn stream_with_deleted(&self, name: &str) -> Result<StreamInfo, Error> {
        self.stream_info(name, &StreamInfoRequest { deleted_details: true, ..StreamInfoRequest::default() }).await
    }

    /// A stream with the subjects that a filter matches and their counts, all pages of them.
    pub async fn stream_with_subjects(&self, name: &str, filter: &str) -> Result<StreamInfo, Error> {
        let mut request = StreamInfoRequest { subjects_filter: filter.to_owned(), ..StreamInfoRequest::default() };
        let mut paging = Paging::new();
        loop {
            request.offset = paging.offset();
            let (mut info, page) = self.stream_info_page(name, &request).await?;
            if !paging.add(page, std::mem::take(&mut info.state.subjects))? {
                info.state.subjects = paging.into_entries();
                return Ok(info);
            }
        }
    }

    async fn stream_info(&self, name: &str, request: &StreamInfoRequest) -> Result<StreamInfo, Error> {
        Ok(self.stream_info_page(name, request).await?.0)
    }

    async fn stream_info_page(&self, name: &str, request: &StreamInfoRequest) -> Result<(StreamInfo, Page), Error> {
        let path = format!("{}.{}", StreamVerb::Info.as_str(), stream_name(name)?);
        let answer: StreamInfoGiven = self.ask(&path, request).await?;
        Ok((answer.info.unwrap_or_default(), answer.page))
    }

    /// Creates a stream; says whether it is new.
    pub async fn create_stream(&self, config: &StreamConfig) -> Result<(StreamInfo, bool), Error> {
        let path = format!("{}.{}", StreamVerb::Create.as_str(), stream_name(&config.name)?);
        self.require_for_stream(config).await?;
        let request = StreamConfigRequest { config: config.clone(), pedantic: false };
        let answer: StreamCreated = match self.ask(&path, &request).await {
            Err(error) => return Err(self.name_overlap(config, error).await),
            Ok(answer) => answer,
        };
        let info = answer.info.unwrap_or_default();
        check_kept(format!("the stream {}", config.name), config, &info.config)?;
        Ok((info, answer.did_create))
    }

    /// Changes a stream.
    pub async fn update_stream(&self, config: &StreamConfig) -> Result<StreamInfo, Error> {
        let path = format!("{}.{}", StreamVerb::Update.as_str(), stream_name(&config.name)?);
        self.require_for_stream(config).await?;
        let request = StreamConfigRequest { config: config.clone(), pedantic: false };
        let answer: StreamUpdated = match self.ask(&path, &request).await {
            Err(Error::Api { error }) if error.is(ErrorCode::StreamMirrorNotUpdatable) && config.mirror.is_none() => {
                self.require([MIRROR_PROMOTION]).await?;
                return Err(Error::Api { error });
            }
            Err(error) => return Err(self.name_overlap(config, error).await),
            Ok(answer) => answer,
        };
        let info = answer.info.unwrap_or_default();
        // Sealing a stream also takes away what no longer makes sense, such as rollups.
        if !config.sealed {
            check_kept(format!("the stream {}", config.name), config, &info.config)?;
        }
        Ok(info)
    }

    /// Adds the other stream to the error of an overlap, if the user may list it.
    pub(crate) async fn name_overlap(&self, config: &StreamConfig, error: Error) -> Error {
        if !matches!(&error, Error::Api { error } if error.is(ErrorCode::StreamSubjectOverlap)) {
            return error;
        }
        let Ok(listed) = Box::pin(self.streams("")).await else { return error };
        let streams: Vec<StreamConfig> = listed.items.into_iter().map(|info| info.config).collect();
        crate::dry_run::overlap(config, &streams).map_or(error, |error| Error::Api { error })
    }

    /// Deletes a stream with all its messages and consumers.
    pub async fn delete_stream(&self, name: &str) -> Result<(), Error> {
        let path = format!("{}.{}", StreamVerb::Delete.as_str(), stream_name(name)?);
        let StreamDeleted { success: _ } = self.ask_plainly(&path).await?;
        Ok(())
    }

    /// Deletes messages as the request says; answers with how many went.
    pub async fn purge_stream(&self, name: &str, request: &PurgeRequest) -> Result<u64, Error> {
        let path = format!("{}.{}", StreamVerb::Purge.as_str(), stream_name(name)?);
        let answer: StreamPurged = self.ask(&path, request).await?;
        Ok(answer.purged)
    }

    /// Deletes a message, and overwrites its bytes on disk if asked to.
    pub async fn delete_message(&self, stream: &str, seq: u64, erase: bool) -> Result<(), Error> {
        let path = format!("{}.{}", StreamVerb::MsgDelete.as_str(), stream_name(stream)?);
        let MsgDeleted { success: _ } = self.ask(&path, &MsgDeleteRequest { seq, no_erase: !erase }).await?;
        Ok(())
    }

    /// A message; `None` if there is none that fits.
    pub async fn message(&self, stream: &str, request: &MsgGetRequest) -> Result<Option<StoredMessage>, Error> {
        match request.start_time {
            Some(time) if self.require([GET_BY_TIME]).await.is_err() => {
                let seq = self.first_since(stream, time).await?;
                let next_by_subj = if request.next_by_subj.is_empty() { ">" } else { &request.next_by_subj };
                self.one_message(stream, &next_from(seq, next_by_subj)).await
            }
            _ => self.one_message(stream, request).await,
        }
    }

    /// The sequence of the first message of this time or later, or one after the last message. Requests a message for each
    /// halving of the stream.
    async fn first_since(&self, stream: &str, time: Timestamp) -> Result<u64, Error> {
        let state = self.stream(stream).await?.state;
        let mut low = state.first_seq.max(1);
        let mut high = state.last_seq.saturating_add(1);
        while low < high {
            let middle = low.midpoint(high);
            match self.one_message(stream, &next_from(middle, ">")).await? {
                Some(message) if message.time < time => low = message.seq.saturating_add(1),
                _ => high = middle,
            }
        }
        Ok(low)
    }

    async fn one_message(&self, stream: &str, request: &MsgGetRequest) -> Result<Option<StoredMessage>, Error> {
        let path = format!("{}.{}", StreamVerb::MsgGet.as_str(), stream_name(stream)?);
        match self.ask::<MsgGot>(&path, request).await {
            Ok(answer) => Ok(answer.message),
            Err(Error::Api { error }) if error.is(ErrorCode::NoMessageFound) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Publishes a message and waits until it is stored.
    ///
    /// # Errors
    /// [`Error::Api`] when the stream refuses it, [`Error::NoResponders`] when no stream stores the subject,
    /// [`Error::OtherDomain`] when a stream of another domain has stored it, [`Error::Unsupported`].
    pub async fn publish(
        &self,
        subject: &str,
        headers: Option<HeaderMap>,
        payload: bytes::Bytes,
    ) -> Result<PubAck, Error> {
        match self.publish_addressed(subject, headers, payload).await {
            Ok(ack) => self.check_domain(subject, ack),
            Err(error @ Error::NoResponders { .. }) if !self.is_single_server() => {
                Err(match self.stream_names(subject).await.map(|mut names| names.pop()) {
                    Ok(Some(stream)) => self.explain(&stream, error).await,
                    Err(cause) if is_leaderless(&cause) => cause,
                    Ok(None) | Err(_) => error,
                })
            }
            Err(error) => Err(error),
        }
    }

    /// Replaces "no responders" with the server's error if the cause is that a stream has no leader.
    pub async fn explain(&self, stream: &str, error: Error) -> Error {
        if !matches!(error, Error::NoResponders { .. }) || self.is_single_server() {
            return error;
        }
        self.stream(stream).await.err().filter(is_leaderless).unwrap_or(error)
    }

    /// Publishes a message that its stream acknowledges only together with a later one.
    ///
    /// # Errors
    /// As of [`crate::Connection::publish`]; [`Error::Unsupported`].
    pub async fn publish_unanswered(
        &self,
        subject: &str,
        headers: Option<HeaderMap>,
        payload: bytes::Bytes,
    ) -> Result<(), Error> {
        self.require_headers(headers.as_ref()).await?;
        self.connection().publish(subject, None, headers, payload).await
    }

    /// As [`JetStream::publish`], for subjects that name the domain themselves.
    pub(crate) async fn publish_addressed(
        &self,
        subject: &str,
        headers: Option<HeaderMap>,
        payload: bytes::Bytes,
    ) -> Result<PubAck, Error> {
        self.require_headers(headers.as_ref()).await?;
        let answer = self.request_across_elections(subject, headers, payload).await?;
        let unreadable = |source| Error::ApiAnswer { subject: subject.to_owned(), source };
        match PubAckResponse::decode(&answer.payload).map_err(unreadable)? {
            PubAckResponse { error: Some(error), .. } => Err(Error::Api { error }),
            PubAckResponse { error: None, ack } => Ok(ack.unwrap_or_default()),
        }
    }

    /// Acknowledges deliveries, many at once, and waits for the confirmations. In a cluster, an acknowledgement is sent again after
    /// a timeout, because it may have been lost with a leader.
    pub async fn acknowledge(&self, replies: &[String], body: &'static [u8]) -> Result<(), Error> {
        let connection = self.connection();
        let timeout = connection.timeout();
        let mut unconfirmed: BTreeSet<usize> = (0..replies.len()).collect();
        let mut unanswered = 0;
        loop {
            let requests = futures_util::stream::iter(unconfirmed.clone()).map(|index| async move {
                (index, connection.exchange(&replies[index], None, bytes::Bytes::from_static(body)).await)
            });
            let mut responses = requests.buffer_unordered(UNDER_WAY_MAX);
            let mut closure = None;
            // They share one timer, since each timer that is set costs a system call.
            while let Some(Some((index, response))) = connection.patiently(timeout, 0, responses.next()).await {
                match response {
                    // A consumer without acknowledgements does not listen for them.
                    Ok(_) | Err(Error::NoResponders { .. }) => {
                        unconfirmed.remove(&index);
                    }
                    Err(error) if error.is_passing_closure() => closure = Some(error),
                    Err(error) => return Err(error),
                }
            }
            let Some(first) = unconfirmed.first() else { return Ok(()) };
            if unanswered == UNANSWERED_MAX || self.is_single_server() {
                return Err(
                    closure.unwrap_or_else(|| Error::RequestTimeout { subject: replies[*first].clone(), timeout })
                );
            }
            unanswered += 1;
        }
    }

    /// Sends a message for a stream. In a cluster, it is sent again if that cannot store it twice: while no leader receives
    /// it, and if it has an ID, also after a timeout or a fault of the leader.
    async fn request_across_elections(
        &self,
        subject: &str,
        headers: Option<HeaderMap>,
        payload: bytes::Bytes,
    ) -> Result<Message, Error> {
        let has_id = headers.as_ref().is_some_and(|headers| headers.get(jetstream_api::headers::MSG_ID).is_some());
        let mut unreceived = 0;
        let mut unanswered = 0;
        loop {
            let result = self.connection().transfer(subject, headers.clone(), payload.clone()).await;
            let is_open = has_id
                && match &result {
                    Ok(response) => PubAckResponse::decode(&response.payload)
                        .is_ok_and(|response| response.error.is_some_and(|error| error.leaves_outcome_open())),
                    Err(error) => matches!(error, Error::RequestTimeout { .. }) || error.is_passing_closure(),
                };
            match &result {
                Err(Error::NoResponders { .. }) if unreceived < UNRECEIVED_MAX && !self.is_single_server() => {
                    unreceived += 1
                }
                _ if is_open && unanswered < UNANSWERED_MAX && !self.is_single_server() => unanswered += 1,
                Ok(_) | Err(_) => return result,
            }
            tokio::time::sleep(RESEND_INTERVAL).await;
        }
    }
}

/// How often a message is sent again that no stream received, and one with an ID that got no acknowledgement.
const UNRECEIVED_MAX: u32 = 30;
const UNANSWERED_MAX: u32 = 2;
const RESEND_INTERVAL: std::time::Duration = std::time::Duration::from_millis(100);

fn is_leaderless(error: &Error) -> bool {
    matches!(error, Error::Api { error } if error.is(ErrorCode::ClusterNotAvail) || error.is(ErrorCode::StreamOffline))
}

/// A request for the first message from a sequence on whose subject matches.
pub fn next_from(seq: u64, subject: &str) -> MsgGetRequest {
    MsgGetRequest { seq, next_by_subj: subject.to_owned(), ..MsgGetRequest::default() }
}

/// Returns the number of subjects that a filter matches, without listing them.
pub(crate) async fn count_subjects(jetstream: &JetStream, name: &str, filter: &str) -> Result<u64, Error> {
    let offset = i32::MAX.unsigned_abs().into();
    let request = StreamInfoRequest { subjects_filter: filter.to_owned(), offset, ..StreamInfoRequest::default() };
    Ok(jetstream.stream_info_page(name, &request).await?.1.total)
}
