//! Dry runs: whether a server would accept a change, found out without making it.
//!
//! The rules are those of `jetstream-api`, which the server follows too, and errors are those of the catalogue, so that a dry run
//! ends as the change itself would. The meta leader of nats-rs plans where the replicas of a changed stream go. Anything
//! else that depends on free space only shows when the change is made.

use std::collections::BTreeMap;

use jetstream_api::api_subjects::ConsumerCreateSubject;
use jetstream_api::plan::{PlanRequest, PlannedUpdate};
use jetstream_api::request::{ConsumerAction, CreateConsumerRequest, MsgGetRequest, PurgeRequest, StreamConfigRequest};
use jetstream_api::{
    AccountInfo, AccountLimits, ApiError, ConsumerConfig, ConsumerContext, ConsumerInfo, ErrorCode, ServerLimits,
    StreamConfig, StreamContext, changes_consumer_limits, check_consumer, check_consumer_limits,
    check_consumer_request, check_consumer_reset, check_consumer_unpin, check_consumer_update, check_message_delete,
    check_purge, check_stream, check_stream_create_request, check_stream_update, check_stream_update_request,
    check_upstream_filters, check_work_queue, check_work_queue_update, complete_changed_consumer,
    complete_new_consumer, missing_message,
};
use subject::overlap::filters_overlap;

use crate::backup::SnapshotHead;
use crate::error::Error;
use crate::features::{MIRROR_PROMOTION, PAUSE, RESET, UNPIN};
use crate::jetstream::JetStream;

/// The API level of the first servers that check the number of replicas when a stream is changed. Observed: nats-server 2.12.8
/// and 2.15.1.
const REPLICAS_CHECKED: u64 = 5;

fn refused(error: ApiError) -> Error {
    Error::Api { error }
}

impl JetStream {
    /// Whether a message could be deleted.
    ///
    /// # Errors
    /// [`Error::Api`] with what the server would say; as of [`JetStream::stream`].
    pub async fn dry_run_delete_message(&self, stream: &str, seq: u64) -> Result<(), Error> {
        let info = self.stream(stream).await?;
        check_message_delete(&info.config).map_err(refused)?;
        let exists =
            seq > 0 && self.message(stream, &MsgGetRequest { seq, ..MsgGetRequest::default() }).await?.is_some();
        if exists { Ok(()) } else { Err(refused(missing_message(info.config.storage, &info.state, seq))) }
    }

    /// Whether a stream could be purged.
    ///
    /// # Errors
    /// As of [`JetStream::dry_run_delete_message`]; so do all the others here.
    pub async fn dry_run_purge(&self, stream: &str, request: &PurgeRequest) -> Result<(), Error> {
        check_purge(&self.stream(stream).await?.config, request).map_err(refused)
    }

    /// Whether a stream could get another configuration. Returns what could not be checked, as a sentence.
    pub async fn dry_run_update_stream(&self, config: &StreamConfig) -> Result<Option<String>, Error> {
        let mut dry_run = DryRun::of(self).await?;
        let old = dry_run.stream(&config.name)?.clone();
        dry_run.update_stream(config).await?;
        self.check_placement(&old, dry_run.stream(&config.name)?).await
    }

    /// Lets the meta leader find servers for a changed stream. Returns why that was needed but not possible.
    async fn check_placement(&self, old: &StreamConfig, new: &StreamConfig) -> Result<Option<String>, Error> {
        let is_same =
            (old.num_replicas, &old.placement, old.max_bytes) == (new.num_replicas, &new.placement, new.max_bytes);
        if is_same || self.is_single_server() {
            return Ok(None);
        }
        let update = PlannedUpdate {
            num_replicas: new.num_replicas,
            placement: new.placement.clone(),
            max_bytes: new.max_bytes,
            stored_bytes: self.stream(&new.name).await?.state.bytes,
        };
        let request = PlanRequest { update: Some(update), ..PlanRequest::default() };
        let reason = match self.plan_removal(Some(&new.name), &request).await {
            Ok(Some(_)) => return Ok(None),
            Err(Error::Api { error }) if error.is(ErrorCode::ClusterRequired) => return Ok(None),
            Ok(None) => "nats-server has no request for that".to_owned(),
            Err(error @ Error::Api { .. }) => return Err(error),
            Err(error) => error.to_string(),
        };
        Ok(Some(format!("It was not checked whether the servers can take the replicas: {reason}")))
    }

    /// Whether a consumer could get another configuration.
    pub async fn dry_run_update_consumer(&self, stream: &str, config: &ConsumerConfig) -> Result<(), Error> {
        DryRun::of(self).await?.create_consumer(stream, config, ConsumerAction::Update).await
    }

    /// Whether a consumer could be paused or resumed.
    pub async fn dry_run_pause_consumer(&self, stream: &str, consumer: &str) -> Result<(), Error> {
        self.require([PAUSE]).await?;
        self.consumer(stream, consumer).await.map(drop)
    }

    /// Whether the client of a consumer's priority group could be unpinned.
    pub async fn dry_run_unpin_consumer(&self, stream: &str, consumer: &str, group: &str) -> Result<(), Error> {
        self.require([UNPIN]).await?;
        let config = self.consumer(stream, consumer).await?.config.unwrap_or_default();
        check_consumer_unpin(&config, group).map_err(refused)
    }

    /// Whether a consumer could be reset to a sequence.
    pub async fn dry_run_reset_consumer(&self, stream: &str, consumer: &str, seq: u64) -> Result<(), Error> {
        self.require([RESET]).await?;
        let config = self.consumer(stream, consumer).await?.config.unwrap_or_default();
        check_consumer_reset(&config, seq).map_err(refused)
    }

    /// Checks that there is a cluster, as servers do before they change leaders or replicas.
    ///
    /// # Errors
    /// [`Error::Api`] on a single server.
    pub fn check_is_cluster(&self) -> Result<(), Error> {
        if self.is_single_server() { Err(refused(ErrorCode::ClusterRequired.error())) } else { Ok(()) }
    }

    /// Whether a backup could be restored beside the existing streams. What depends on the bytes of the backup only shows
    /// when it is restored.
    pub async fn dry_run_restore(&self, head: &SnapshotHead) -> Result<(), Error> {
        let config: StreamConfig = serde_json::from_value(head.config.clone())
            .map_err(|error| refused(ErrorCode::InvalidJson.because(error)))?;
        DryRun::of(self).await?.check_restored(&config).map_err(refused)
    }
}

/// The streams and consumers of an account as a series of changes would leave them.
///
/// Each change is checked against the result of those before it. The server is only read.
pub struct DryRun {
    jetstream: JetStream,
    streams: Vec<StreamConfig>,
    /// The consumers of streams, as far as a change needed them.
    consumers: BTreeMap<String, Vec<ConsumerInfo>>,
    account: AccountInfo,
    is_single_server: bool,
}

impl DryRun {
    /// Begins with what the account has.
    pub async fn of(jetstream: &JetStream) -> Result<Self, Error> {
        let streams = jetstream.streams("").await?.items.into_iter().map(|info| info.config).collect();
        Ok(Self {
            jetstream: jetstream.clone(),
            streams,
            consumers: BTreeMap::new(),
            // Users who may not read their limits still learn everything else.
            account: jetstream.account_info().await.unwrap_or_default(),
            is_single_server: jetstream.is_single_server(),
        })
    }

    /// Creates a stream.
    ///
    /// # Errors
    /// [`Error::Api`] with what the server would say, [`Error::Unsupported`].
    pub async fn create_stream(&mut self, config: &StreamConfig) -> Result<(), Error> {
        self.jetstream.require_for_stream(config).await?;
        let checked = self.check_created(config).map_err(refused)?;
        self.consumers.insert(checked.name.clone(), Vec::new());
        self.streams.push(checked);
        Ok(())
    }

    /// Changes a stream.
    pub async fn update_stream(&mut self, config: &StreamConfig) -> Result<(), Error> {
        self.jetstream.require_for_stream(config).await?;
        let old = self.stream(&config.name)?.clone();
        if old.mirror.is_some() && config.mirror.is_none() {
            self.jetstream.require([MIRROR_PROMOTION]).await?;
        }
        let updated = self.check_updated(&old, config).map_err(refused)?;
        if changes_consumer_limits(&old, &updated) {
            let consumers = self.consumers_of(&config.name).await?;
            check_consumer_limits(&updated, consumers.iter().filter_map(|info| info.config.as_ref()))
                .map_err(refused)?;
        }
        self.streams.retain(|stream| stream.name != updated.name);
        self.streams.push(updated);
        Ok(())
    }

    /// Deletes a stream.
    pub fn delete_stream(&mut self, name: &str) -> Result<(), Error> {
        self.stream(name)?;
        self.streams.retain(|stream| stream.name != name);
        self.consumers.remove(name);
        Ok(())
    }

    /// Creates or changes a consumer that has a name.
    pub async fn create_consumer(
        &mut self,
        stream: &str,
        config: &ConsumerConfig,
        action: ConsumerAction,
    ) -> Result<(), Error> {
        self.jetstream.require_for_consumer(config).await?;
        let stream = self.stream(stream)?.clone();
        let account = self.limits(stream.num_replicas);
        let is_single_server = self.is_single_server;
        let consumers = self.consumers_of(&stream.name).await?;
        let name = if config.name.is_empty() { &config.durable_name } else { &config.name };
        let subject = ConsumerCreateSubject::Named { stream: &stream.name, consumer: name, filter: None };
        let request =
            CreateConsumerRequest { stream_name: stream.name.clone(), config: config.clone(), action, pedantic: false };
        let checked = check_consumer_request(&request, subject, is_single_server).and_then(|request| {
            let context =
                ConsumerContext { server: ServerLimits::default(), account, stream: &stream, is_pedantic: false };
            check_consumer_beside(consumers, &request, context)
        });
        let config = checked.map_err(refused)?;
        let info = ConsumerInfo { name: config.name.clone(), config: Some(config), ..ConsumerInfo::default() };
        consumers.retain(|consumer| consumer.name != info.name);
        consumers.push(info);
        Ok(())
    }

    /// Deletes a consumer.
    pub async fn delete_consumer(&mut self, stream: &str, name: &str) -> Result<(), Error> {
        self.stream(stream)?;
        let consumers = self.consumers_of(stream).await?;
        let count = consumers.len();
        consumers.retain(|consumer| consumer.name != name);
        if consumers.len() < count { Ok(()) } else { Err(refused(ErrorCode::ConsumerNotFound.error())) }
    }

    /// The streams after the changes so far.
    pub fn streams(&self) -> &[StreamConfig] {
        &self.streams
    }

    fn stream(&self, name: &str) -> Result<&StreamConfig, Error> {
        let found = self.streams.iter().find(|stream| stream.name == name);
        found.ok_or_else(|| refused(ErrorCode::StreamNotFound.error()))
    }

    async fn consumers_of(&mut self, stream: &str) -> Result<&mut Vec<ConsumerInfo>, Error> {
        let known = match self.consumers.remove(stream) {
            Some(known) => known,
            None => self.jetstream.consumers(stream).await?.items,
        };
        Ok(self.consumers.entry(stream.to_owned()).or_insert(known))
    }

    /// The limits for streams with this number of replicas.
    fn limits(&self, replicas: i64) -> AccountLimits {
        if self.account.tiers.is_empty() {
            return self.account.limits;
        }
        let tier = self.account.tiers.get(&format!("R{}", replicas.max(1)));
        tier.map_or(AccountLimits::UNLIMITED, |tier| tier.limits)
    }

    /// Lets a configuration be checked beside the account's streams.
    fn check<T>(&self, config: &StreamConfig, check: impl FnOnce(StreamContext<'_>) -> T) -> T {
        let find = |name: &str| self.streams.iter().find(|stream| stream.name == name);
        let account = self.limits(config.num_replicas);
        check(StreamContext { server: ServerLimits::default(), account, find: &find, is_pedantic: false })
    }

    fn check_created(&self, config: &StreamConfig) -> Result<StreamConfig, ApiError> {
        let request = StreamConfigRequest { config: config.clone(), pedantic: false };
        let config = check_stream_create_request(&request, &config.name)?;
        let checked = self.check_new(&config, ErrorCode::StreamNameExist)?;
        check_upstream_filters(&checked)?;
        Ok(checked)
    }

    fn check_restored(&self, config: &StreamConfig) -> Result<(), ApiError> {
        self.check_new(config, ErrorCode::StreamNameExistRestoreFailed).map(drop)
    }

    /// Checks a stream that must not exist yet; `exists` is the error if it does.
    fn check_new(&self, config: &StreamConfig, exists: ErrorCode) -> Result<StreamConfig, ApiError> {
        if self.streams.iter().any(|stream| stream.name == config.name) {
            return Err(exists.error());
        }
        let max = self.limits(config.num_replicas).max_streams;
        if u64::try_from(max).is_ok_and(|max| max > 0 && self.streams.len() as u64 >= max) {
            return Err(ErrorCode::MaximumStreamsLimit.error());
        }
        let checked = self.check(config, |context| check_stream(config, context))?;
        if self.is_single_server && checked.num_replicas > 1 {
            return Err(ErrorCode::StreamReplicasNotSupported.error());
        }
        self.check_overlap(&checked)?;
        Ok(checked)
    }

    fn check_updated(&self, old: &StreamConfig, new: &StreamConfig) -> Result<StreamConfig, ApiError> {
        let request = StreamConfigRequest { config: new.clone(), pedantic: false };
        let checked = self.check(new, |context| {
            let config = check_stream_update_request(&request, &new.name, context)?;
            // Older servers accept more replicas than there are servers.
            let is_checked = self.is_single_server && self.account.api.level >= REPLICAS_CHECKED;
            check_stream_update(old, &config, is_checked, context)
        })?;
        self.check_overlap(&checked)?;
        Ok(checked)
    }

    fn check_overlap(&self, config: &StreamConfig) -> Result<(), ApiError> {
        overlap(config, &self.streams).map_or(Ok(()), Err)
    }
}

/// Returns the error for a stream whose subjects overlap with those of another. Unlike that of servers, it names the other.
pub(crate) fn overlap(config: &StreamConfig, streams: &[StreamConfig]) -> Option<ApiError> {
    // A stream that has no other input stores the subject that is its name.
    let has_input = !config.subjects.is_empty() || config.mirror.is_some() || !config.sources.is_empty();
    let subjects = if has_input { &config.subjects } else { std::slice::from_ref(&config.name) };
    let (other, taken) = streams.iter().filter(|other| other.name != config.name).find_map(|other| {
        let taken = other.subjects.iter().find(|taken| subjects.iter().any(|subject| filters_overlap(subject, taken)));
        Some((&other.name, taken?))
    })?;
    let mut error = ErrorCode::StreamSubjectOverlap.error();
    error.description = format!("{}: {other} stores {taken}", error.description);
    Some(error)
}

/// Checks a consumer beside the others of its stream, and completes it.
fn check_consumer_beside(
    consumers: &[ConsumerInfo],
    request: &CreateConsumerRequest,
    context: ConsumerContext<'_>,
) -> Result<ConsumerConfig, ApiError> {
    let mut config = check_consumer(&request.config, context)?;
    let others = consumers.iter().filter(|consumer| consumer.name != config.name);
    let filters: Vec<Vec<String>> =
        others.filter_map(|other| other.config.as_ref()).map(|other| other.filters().to_vec()).collect();
    let filters = filters.iter().map(Vec::as_slice);
    match consumers.iter().find(|consumer| consumer.name == config.name) {
        Some(existing) => {
            let old = existing.config.clone().unwrap_or_default();
            complete_changed_consumer(&mut config, &old);
            check_work_queue_update(context.stream, &config, filters)?;
            check_consumer_update(&old, &config, existing.push_bound)?;
        }
        None if request.action == ConsumerAction::Update => return Err(ErrorCode::ConsumerDoesNotExist.error()),
        None => {
            check_work_queue(context.stream, &config, filters)?;
            complete_new_consumer(&mut config)?;
        }
    }
    Ok(config)
}
