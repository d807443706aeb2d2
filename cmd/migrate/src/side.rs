//! [`Side`]: the source or the target of a migration.

use std::collections::BTreeSet;
use std::time::Duration;

use client::secret::Environment;
use client::{Connection, ConnectionSettings, Context, ContextJetStream, JetStream, Listed};
use clock::Rng;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use jetstream_api::request::ConsumerAction;
use jetstream_api::{ApiError, ConsumerConfig, ConsumerInfo, ErrorCode, PubAckResponse, StreamConfig, StreamInfo};

use crate::rules::Facts;
use crate::rules::consumer::READER_PREFIX;
use crate::rules::stream::portable;
use crate::task::{for_all, persist, refused};

/// The name of all connections of a migration.
pub(crate) const CONNECTION_NAME: &str = "nats-rs migrate";
/// Interest takes time to cross a link between the sides, so several messages look for one.
const LINK_PROBES: usize = 10;
const LINK_INTERVAL: Duration = Duration::from_millis(30);

/// One account on one installation.
pub(crate) struct Side {
    pub(crate) settings: ConnectionSettings,
    pub(crate) jetstream: JetStream,
    pub(crate) facts: Facts,
}

/// Whether a place is given by URLs, and not as a context.
pub(crate) fn is_url(place: &str) -> bool {
    place.contains("://")
}

/// Connects to a saved context, or to URLs with the TLS flags of this run, and with its login unless they have one.
pub(crate) async fn connect(
    invocation: &Invocation,
    place: &str,
) -> Result<(Connection, ConnectionSettings), CommandError> {
    let mut context = Context::default();
    let mut settings = if is_url(place) {
        invocation.apply_flags(&mut context);
        place.clone_into(&mut context.url);
        invocation.apply_address_login(&mut context);
        invocation.settings_for(context)
    } else {
        let mut saved = invocation.context_files()?.load_named(place)?;
        saved.expand(&Environment);
        ConnectionSettings { context: saved, ..invocation.settings_for(context) }
    };
    CONNECTION_NAME.clone_into(&mut settings.name);
    Ok((invocation.connect_with(settings.clone()).await?, settings))
}

impl Side {
    pub(crate) async fn open(invocation: &Invocation, place: &str) -> Result<Self, CommandError> {
        let (connection, settings) = connect(invocation, place).await?;
        let server = connection.server_info();
        let jetstream = JetStream::new(connection, &ContextJetStream::default());
        let account = match jetstream.account_info().await {
            // A cluster may be electing its meta leader.
            Err(client::Error::Api { .. } | client::Error::RequestTimeout { .. }) if server.cluster.is_some() => {
                persist(async || jetstream.account_info().await).await?
            }
            account => account?,
        };
        let ContextJetStream { domain, api_prefix, .. } = &settings.context.jetstream;
        if !api_prefix.is_empty() || (!domain.is_empty() && *domain != account.domain) {
            return Err(refused("a migration cannot reach JetStream through another domain or account")
                .hint("connect to the servers that store the streams, as a user of their account"));
        }
        let cluster = server.cluster.filter(|name| !name.is_empty());
        let max_payload = jetstream.connection().payload_max().await;
        let facts = Facts { is_nats_rs: jetstream.is_nats_rs(), cluster, max_payload, account };
        Ok(Self { settings, jetstream, facts })
    }

    /// All streams of the account. An incomplete list is an error.
    pub(crate) async fn streams(&self) -> Result<Vec<StreamInfo>, CommandError> {
        persist(async || complete(self.jetstream.streams("").await?, "streams")).await
    }

    /// A stream, or `None` if the server says that it does not exist.
    pub(crate) async fn find(&self, name: &str) -> Result<Option<StreamInfo>, CommandError> {
        persist(async || unless_gone(self.jetstream.stream(name).await)).await
    }

    pub(crate) async fn delete(&self, name: &str) -> Result<(), CommandError> {
        persist(async || unless_gone(self.jetstream.delete_stream(name).await)).await.map(drop)
    }

    pub(crate) async fn delete_consumer(&self, stream: &str, name: &str) -> Result<(), CommandError> {
        persist(async || unless_gone(self.jetstream.delete_consumer(stream, name).await)).await.map(drop)
    }

    /// Creates a consumer, or updates the one that an earlier attempt has created.
    pub(crate) async fn create_consumer(
        &self,
        stream: &str,
        config: &ConsumerConfig,
    ) -> Result<ConsumerInfo, CommandError> {
        persist(async || self.jetstream.create_consumer(stream, config, ConsumerAction::CreateOrUpdate).await).await
    }

    /// Waits until a restored stream lists these consumers. A consumer that is not listed would never be resumed.
    ///
    /// Observed: a cluster of nats-server 2.15.1 confirms a restore before its meta leader knows the consumers.
    pub(crate) async fn wait_until_listed(&self, stream: &str, consumers: &[String]) -> Result<(), CommandError> {
        persist(async || {
            let listed = BTreeSet::from_iter(self.jetstream.consumer_names(stream).await?);
            let Some(absent) = consumers.iter().find(|name| !listed.contains(*name)) else { return Ok(()) };
            Err(CommandError::message(CommandErrorKind::Unavailable, format!("the copy lacks the consumer {absent}")))
        })
        .await
    }

    /// Gives the stream that has `config` the `max_bytes` and `consumer_limits` of `wanted`, unless it has these already.
    pub(crate) async fn set_limits(&self, config: &StreamConfig, wanted: &StreamConfig) -> Result<(), CommandError> {
        let consumer_limits = wanted.consumer_limits;
        if config.bytes_max() != wanted.bytes_max() || config.consumer_limits != consumer_limits {
            let max_bytes = if wanted.max_bytes > 0 { wanted.max_bytes } else { -1 };
            self.jetstream.update_stream(&StreamConfig { max_bytes, consumer_limits, ..portable(config) }).await?;
        }
        Ok(())
    }

    /// Why the servers would refuse a stream's configuration, with their own limits and by the rules of their release.
    ///
    /// This is an update under another name, which changes nothing. Observed: nats-server 2.10.26 to 2.15.1 compares the names
    /// after it has checked the configuration.
    pub(crate) async fn refusal(&self, config: &StreamConfig) -> Result<Option<ApiError>, CommandError> {
        let subject = format!("$JS.API.STREAM.UPDATE.{READER_PREFIX}{}", config.name);
        let body = bytes::Bytes::from(serde_json::json!(config).to_string());
        persist(async || {
            let response = self.jetstream.connection().request(&subject, None, body.clone()).await?;
            match PubAckResponse::decode(&response.payload).ok().and_then(|response| response.error) {
                Some(error) if error.code == 503 => Err(client::Error::Api { error }),
                error => Ok(error.filter(|error| !error.is(ErrorCode::StreamMismatch))),
            }
        })
        .await
    }

    /// All consumers of a stream; none if it does not exist.
    pub(crate) async fn consumers(&self, stream: &str) -> Result<Vec<ConsumerInfo>, CommandError> {
        persist(async || {
            complete(unless_gone(self.jetstream.consumers(stream).await)?.unwrap_or_default(), "consumers")
        })
        .await
    }

    pub(crate) async fn all_consumers(&self, streams: &[StreamInfo]) -> Result<Vec<ConsumerInfo>, CommandError> {
        Ok(for_all(streams, async |info| self.consumers(&info.config.name).await).await?.concat())
    }

    /// Whether a message published here reaches `other`. A publish would then be stored on both sides.
    pub(crate) async fn reaches(&self, other: &Self) -> Result<bool, CommandError> {
        let subject = format!("$MIGRATE.link.{}", Rng::from_system().alphanumeric(12));
        let here = self.jetstream.connection();
        let there = other.jetstream.connection();
        let mut arrivals = there.subscribe(&subject, None).await?;
        there.sync().await?;
        for _ in 0..LINK_PROBES {
            here.publish(&subject, None, None, bytes::Bytes::new()).await?;
            tokio::time::sleep(LINK_INTERVAL).await;
        }
        here.sync().await?;
        there.sync().await?;
        Ok(tokio::time::timeout(LINK_INTERVAL, futures_util::StreamExt::next(&mut arrivals)).await.is_ok())
    }
}

/// Turns the error for a stream or consumer that does not exist into `None`.
pub(crate) fn unless_gone<T>(outcome: Result<T, client::Error>) -> Result<Option<T>, client::Error> {
    match outcome {
        Err(client::Error::Api { error })
            if error.is(ErrorCode::StreamNotFound) || error.is(ErrorCode::ConsumerNotFound) =>
        {
            Ok(None)
        }
        outcome => outcome.map(Some),
    }
}

fn complete<T>(listed: Listed<T>, what: &str) -> Result<Vec<T>, CommandError> {
    let mut absent: Vec<String> = listed.missing.into_iter().chain(listed.offline.into_keys()).collect();
    absent.retain(|name| !name.starts_with(READER_PREFIX));
    if absent.is_empty() {
        return Ok(listed.items);
    }
    Err(CommandError::message(
        CommandErrorKind::Unavailable,
        format!("these {what} do not respond: {}", absent.join(", ")),
    ))
}
