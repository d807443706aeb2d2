//! A connection of the system account, and the cluster that it leads to.

use client::survey::{MetaGroup, PlacedStream, Survey};
use client::{Connection, JetStream, ServerSource};
use monitor_api::JszOptions;

use crate::error::{CommandError, CommandErrorKind};
use crate::invocation::Invocation;
use crate::lookup::Lookup;

/// What to do if the system account's services do not respond.
const SYSTEM_HINT: &str = "this needs a system account user (--user, --creds or --context)";

/// Whether the error of a request to `$SYS` means that the user is not one of the system account.
pub const fn is_outside(error: &client::Error) -> bool {
    matches!(error, client::Error::NoResponders { .. } | client::Error::PermissionDenied { is_inbox: false, .. })
}

/// Adds the usual reason to the error of a request to `$SYS`.
pub fn system_error(error: client::Error) -> CommandError {
    let is_unheard = is_outside(&error);
    let made = CommandError::from(error);
    if is_unheard { made.hint(SYSTEM_HINT) } else { made }
}

/// Returns the ID of the server with this name or ID.
pub async fn server_id(connection: &Connection, name: &str) -> Result<String, CommandError> {
    client::server_id(connection, name).await.map_err(|error| {
        let is_unknown = matches!(error, client::Error::Setting { .. });
        if is_unknown { system_error(error).look_up(Lookup::Server(name.to_owned())) } else { system_error(error) }
    })
}

/// Returns the error for a request to which no server responded.
pub fn no_answer() -> CommandError {
    CommandError::message(CommandErrorKind::Timeout, "no server responded").hint(SYSTEM_HINT)
}

/// The servers, as they were last queried.
pub struct Cluster {
    /// The JetStream API of the connection.
    pub jetstream: JetStream,
    /// The connection, as a source of reports.
    pub source: ServerSource,
    /// The latest reports of the servers.
    pub survey: Survey,
    /// The domain that requests go to: that of `--js-domain`, or of the connected server. `None` if that has no JetStream.
    pub domain: Option<String>,
    options: JszOptions,
}

impl Cluster {
    /// Connects and queries all servers.
    pub async fn survey(invocation: &Invocation, options: JszOptions) -> Result<Self, CommandError> {
        let jetstream = invocation.jetstream().await?;
        let source = ServerSource::Connection(jetstream.connection().clone());
        let named = Some(invocation.context()?.jetstream.domain).filter(|domain| !domain.is_empty());
        let survey = Survey::take(&source, &options, named.as_deref()).await.map_err(system_error)?;
        if survey.is_empty() {
            return Err(no_answer());
        }
        let accounts = survey.servers().iter().flat_map(|(_, jsz)| &jsz.account_details);
        invocation.learn_account_names(|| accounts.map(|it| (it.id.as_str(), it.name.as_str())).collect());
        let own = jetstream.connection().server_info().server_id;
        let connected = survey.servers().iter().find(|(server, _)| server.id == own);
        let domain = named.or_else(|| connected.map(|(_, jsz)| jsz.config.domain.clone()));
        Ok(Self { jetstream, source, survey, domain, options })
    }

    /// Queries the servers again.
    pub async fn refresh(&mut self) -> Result<(), CommandError> {
        self.survey = self.survey.repeat(&self.source, &self.options).await.map_err(system_error)?;
        Ok(())
    }

    /// Returns all meta groups; that there is none is an error.
    pub fn meta_groups(&self) -> Result<Vec<MetaGroup>, CommandError> {
        Some(self.survey.meta_groups()).filter(|groups| !groups.is_empty()).ok_or_else(not_clustered)
    }

    /// Returns the meta group that requests go to.
    pub fn meta(&self) -> Result<MetaGroup, CommandError> {
        let mut groups = self.meta_groups()?;
        groups.retain(|group| self.domain.as_ref().is_none_or(|domain| group.domain == *domain));
        match (groups.pop(), groups.is_empty()) {
            (Some(group), true) => Ok(group),
            (Some(_), false) => {
                Err(CommandError::usage("there are several JetStream domains").hint("choose one with --js-domain"))
            }
            (None, _) => Err(not_clustered().hint("choose another domain with --js-domain")),
        }
    }

    /// Returns that meta group if it has a leader.
    pub fn led_meta(&self) -> Result<MetaGroup, CommandError> {
        let meta = self.meta()?;
        if meta.leader.is_empty() { Err(leaderless(&meta)) } else { Ok(meta) }
    }

    /// Returns the streams of a meta group.
    pub fn streams(&self, meta: &MetaGroup) -> Vec<PlacedStream> {
        self.survey.streams().into_iter().filter(|stream| stream.domain == meta.domain).collect()
    }
}

fn not_clustered() -> CommandError {
    CommandError::message(CommandErrorKind::Unavailable, "no server runs JetStream in a cluster")
}

/// Returns the error for a meta group without a leader, with its remedy.
pub fn leaderless(meta: &MetaGroup) -> CommandError {
    let unavailable = |message: String| CommandError::message(CommandErrorKind::Unavailable, message);
    if !meta.waiting_for.is_empty() {
        return unavailable(format!("the cluster is not bootstrapped: it waits for {}", meta.waiting_for.join(", ")))
            .hint("start these servers, or bootstrap without them: nats-rs meta bootstrap");
    }
    match meta.names(true).as_slice() {
        [] => unavailable("the meta group has no leader".to_owned())
            .hint("try again after the election; if most servers have lost their disks: nats-rs meta rescue --dry-run"),
        offline => unavailable(format!("the meta group has no leader; offline: {}", offline.join(", ")))
            .hint("start these servers; if they are lost for good: nats-rs meta rescue --dry-run"),
    }
}
