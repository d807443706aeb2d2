//! `--account` and `--all-accounts`: the streams and consumers of other accounts, for a user of the system account.

use std::collections::BTreeSet;

use client::survey::LedStream;
use client::{JetStream, Listed};
use jetstream_api::{ConsumerInfo, StreamInfo};
use serde::Serialize;

use crate::error::{CommandError, CommandErrorKind};
use crate::incomplete::entries;
use crate::invocation::Invocation;
use crate::lookup::Lookup;
use crate::shell;
use crate::system_account::{is_outside, system_error};

/// The flag of commands about one account.
#[derive(Debug, Default, clap::Args)]
pub struct AccountFlag {
    /// Use this account, as a user of the system account
    #[arg(long, value_name = "NAME")]
    pub account: Option<String>,
}

impl AccountFlag {
    /// Connects, and returns the JetStream of that account, or else of the user's own.
    pub async fn jetstream(&self, invocation: &Invocation) -> Result<JetStream, CommandError> {
        self.through(invocation.jetstream().await?).await
    }

    /// The same on an open connection.
    pub async fn through(&self, own: JetStream) -> Result<JetStream, CommandError> {
        let Some(name) = &self.account else { return Ok(own) };
        let found = Box::pin(own.find_account(name)).await;
        // Suggested commands name the account for the system user, and must work for its own users too.
        if found.as_ref().is_err_and(is_outside)
            && let Ok(Some(user)) = Box::pin(own.connection().user_info()).await
            && !name.is_empty()
            && [user.account, user.account_name].contains(name)
        {
            return Ok(own);
        }
        found.map_err(system_error)?.ok_or_else(|| {
            CommandError::message(
                CommandErrorKind::NotFound,
                format!("no server has JetStream for an account {name:?}"),
            )
            .look_up(Lookup::Account(name.clone()))
            .hint("list the streams of all accounts with 'nats-rs stream ls --all-accounts'")
        })
    }

    /// The same for a change. If the servers would not take it, a dry run fails too.
    pub async fn jetstream_to_change(&self, invocation: &Invocation) -> Result<JetStream, CommandError> {
        let jetstream = self.jetstream(invocation).await?;
        jetstream.check_steerable()?;
        Ok(jetstream)
    }
}

/// Returns a command with the `--account` that leads to this JetStream.
pub fn with_account(command: shell::Command, jetstream: &JetStream) -> shell::Command {
    command.option("--account", jetstream.other_account().unwrap_or_default())
}

/// The flags of lists.
#[derive(Debug, clap::Args)]
pub struct AccountsFlag {
    /// One account.
    #[command(flatten)]
    pub one: AccountFlag,
    /// List those of all accounts, as a user of the system account
    #[arg(long, conflicts_with = "account")]
    pub all_accounts: bool,
}

/// A stream or consumer in a list. It dereferences to its information.
#[derive(Debug, Serialize)]
pub struct Row<T> {
    /// The readable name of its account, in a list of all accounts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account: Option<String>,
    /// What the API says of it.
    #[serde(flatten)]
    pub info: T,
    /// Whether the list has the consumers of several streams.
    #[serde(skip)]
    names_stream: bool,
}

impl<T> std::ops::Deref for Row<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.info
    }
}

impl<T> From<T> for Row<T> {
    fn from(info: T) -> Self {
        Self { account: None, info, names_stream: false }
    }
}

impl<T> Row<T> {
    /// Returns a name, in a list of all accounts after that of the account.
    pub fn qualified(&self, name: &str) -> String {
        self.account.as_ref().map_or_else(|| name.to_owned(), |account| format!("{account} > {name}"))
    }
}

impl Row<ConsumerInfo> {
    /// Returns its name, after those of the account and the stream if the list has several.
    pub fn title(&self) -> String {
        if self.names_stream {
            format!("{} > {}", self.qualified(&self.stream_name), self.name)
        } else {
            self.name.clone()
        }
    }
}

impl AccountsFlag {
    /// Returns the streams that store a part of `subject`, or all if that is empty, by account and name. Warns of missing ones.
    pub async fn streams(&self, subject: &str, invocation: &Invocation) -> Result<Vec<Row<StreamInfo>>, CommandError> {
        let jetstream = self.one.jetstream(invocation).await?;
        let mut rows: Vec<Row<StreamInfo>> = if self.all_accounts {
            let reported = entries(of_all_accounts(&jetstream, subject, false, invocation).await?, "stream");
            reported
                .into_iter()
                .map(|stream| Row { account: Some(stream.account_name), ..Row::from(stream.info) })
                .collect()
        } else {
            entries(jetstream.streams(subject).await?, "stream").into_iter().map(Row::from).collect()
        };
        rows.sort_by(|a, b| (&a.account, &a.config.name).cmp(&(&b.account, &b.config.name)));
        Ok(rows)
    }

    /// Returns the consumers of a stream, or without one those of all streams, by account, stream and name. Warns of missing ones.
    pub async fn consumers(
        &self,
        stream: Option<&str>,
        invocation: &Invocation,
    ) -> Result<Vec<Row<ConsumerInfo>>, CommandError> {
        let jetstream = self.one.jetstream(invocation).await?;
        let mut listed = Listed::default();
        if let Some(stream) = stream {
            let Listed { items, missing, offline } = jetstream.consumers(stream).await?;
            listed = Listed { items: items.into_iter().map(Row::from).collect(), missing, offline };
        } else if !self.all_accounts && jetstream.other_account().is_none() {
            listed = of_own_streams(&jetstream).await?;
        } else {
            for stream in entries(of_all_accounts(&jetstream, "", true, invocation).await?, "stream") {
                for consumer in stream.consumers {
                    let account = self.all_accounts.then(|| stream.account_name.clone());
                    let row = Row { account, info: consumer.info, names_stream: true };
                    // A follower would show a backlog of 0.
                    if consumer.is_led { listed.items.push(row) } else { listed.missing.push(row.title()) }
                }
            }
        }
        listed.items.sort_by_cached_key(Row::title);
        Ok(entries(listed, "consumer"))
    }
}

/// Returns the consumers of all streams of the user's account, and warns of the streams that could not be asked.
async fn of_own_streams(jetstream: &JetStream) -> Result<Listed<Row<ConsumerInfo>>, CommandError> {
    let streams = jetstream.streams("").await?;
    let silent: BTreeSet<String> = streams.missing.iter().chain(streams.offline.keys()).cloned().collect();
    let streams = entries(streams, "stream");
    let mut all = Listed::default();
    for stream in streams.iter().filter(|it| it.state.consumer_count > 0 && !silent.contains(&it.config.name)) {
        let listed = match jetstream.consumers(&stream.config.name).await {
            Err(error) if error.is_unknown_stream() => continue,
            listed => listed?,
        };
        let title = |consumer: String| format!("{} > {consumer}", stream.config.name);
        all.items.extend(listed.items.into_iter().map(|info| Row { account: None, info, names_stream: true }));
        all.missing.extend(listed.missing.into_iter().map(title));
        all.offline.extend(listed.offline.into_iter().map(|(name, reason)| (title(name), reason)));
    }
    Ok(all)
}

/// Returns the streams of one domain, and prints which other domains exist.
async fn of_all_accounts(
    jetstream: &JetStream,
    subject: &str,
    has_consumers: bool,
    invocation: &Invocation,
) -> Result<Listed<LedStream>, CommandError> {
    let (streams, others) =
        tokio::join!(Box::pin(jetstream.reported_streams(subject, has_consumers)), Box::pin(jetstream.other_domains()));
    let mut others = others.map_err(system_error)?;
    if others.remove("") {
        invocation.remark("Servers without a domain are not listed; connect to one of them");
    }
    if !others.is_empty() {
        let names = client::quantity::listed(&others);
        invocation.remark(&format!("Other domains are not listed; choose one with --js-domain: {names}"));
    }
    streams.map_err(system_error)
}
