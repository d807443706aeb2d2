//! What arguments name, and which names exist: for shells that complete them, and for users who leave them out.

use std::ffi::OsString;

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command, FromArgMatches};
use cmd_base::account_flag::AccountFlag;
use cmd_base::error::CommandError;
use cmd_base::global::GlobalArgs;
use cmd_base::invocation::Invocation;
use jetstream_api::key_value::BucketName;
use jetstream_api::object_store::bucket_of_stream;

use crate::cli;

/// What an argument names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Named {
    Context,
    Stream,
    /// A consumer of the stream that the same command names.
    Consumer,
    Bucket,
    ObjectStore,
}

impl Named {
    /// What an argument of a command names, if it exists already: by the words of the command and the argument's id.
    pub(crate) fn of(command: &[&str], id: &str) -> Option<Self> {
        Some(match (command, id) {
            (_, "context" | "to_context") => Self::Context,
            (["consumer", "add"], "stream") => Self::Stream,
            ([.., "add"], _) => return None,
            (["context", "copy"], "source") => Self::Context,
            (["context", verb], "name") if *verb != "copy" => Self::Context,
            (["stream", ..], "name" | "cloned" | "copied") | (_, "stream") => Self::Stream,
            (["export-config"], "streams") | (["backup", "create"], "names") => Self::Stream,
            (["consumer", ..], "name" | "copied") | (["stream" | "server", ..], "consumer") => Self::Consumer,
            (["object", ..], "bucket") => Self::ObjectStore,
            (["kv" | "server", ..], "bucket" | "from" | "to" | "first" | "second") => Self::Bucket,
            _ => return None,
        })
    }

    /// The word for it.
    pub(crate) const fn noun(self) -> &'static str {
        match self {
            Self::Context => "context",
            Self::Stream => "stream",
            Self::Consumer => "consumer",
            Self::Bucket => "bucket",
            Self::ObjectStore => "object store",
        }
    }

    /// The names that exist, in order.
    ///
    /// # Errors
    /// The server cannot be reached or rejects the request.
    pub(crate) async fn list(self, line: &Line, invocation: &Invocation) -> Result<Vec<String>, CommandError> {
        let account = AccountFlag { account: line.text("account") };
        let mut names = match self {
            Self::Context => invocation.context_files()?.names()?,
            Self::Consumer => {
                let stream = line.text("stream").or_else(|| line.text("name")).unwrap_or_default();
                account.jetstream(invocation).await?.consumer_names(&stream).await?
            }
            Self::Stream | Self::Bucket | Self::ObjectStore => {
                account.jetstream(invocation).await?.stream_names("").await?
            }
        };
        names = match self {
            Self::Context | Self::Consumer => names,
            Self::Stream => {
                let is_bucket =
                    |name: &String| BucketName::of_stream(name).is_some() || bucket_of_stream(name).is_some();
                names.retain(|name| !is_bucket(name));
                names
            }
            Self::Bucket => buckets(&names, BucketName::of_stream),
            Self::ObjectStore => buckets(&names, bucket_of_stream),
        };
        names.sort_unstable();
        Ok(names)
    }
}

/// Returns the buckets of one kind that these streams hold.
pub(crate) fn buckets(streams: &[String], bucket_of: fn(&str) -> Option<BucketName>) -> Vec<String> {
    streams.iter().filter_map(|stream| bucket_of(stream)).map(|bucket| bucket.as_str().to_owned()).collect()
}

/// A command line that need not be complete.
pub(crate) struct Line {
    root: Command,
    matches: ArgMatches,
}

impl Line {
    /// Reads as much as makes sense.
    pub(crate) fn read(arguments: &[OsString]) -> Option<Self> {
        let mut root = cli::command().ignore_errors(true);
        let matches = root.try_get_matches_from_mut(arguments).ok()?;
        Some(Self { root, matches })
    }

    /// The words of the command, as `["stream", "info"]`.
    pub(crate) fn command(&self) -> Vec<&str> {
        let mut words = Vec::new();
        let mut matches = &self.matches;
        while let Some((name, below)) = matches.subcommand() {
            words.push(name);
            matches = below;
        }
        words
    }

    /// The arguments of the command itself.
    pub(crate) fn own(&self) -> &ArgMatches {
        let mut matches = &self.matches;
        while let Some((_, below)) = matches.subcommand() {
            matches = below;
        }
        matches
    }

    /// The value of an argument that is text.
    pub(crate) fn text(&self, id: &str) -> Option<String> {
        self.own().try_get_one::<String>(id).ok().flatten().cloned()
    }

    /// The values that were typed for an argument of any type.
    pub(crate) fn values(&self, id: &str) -> Vec<String> {
        let Ok(Some(values)) = self.own().try_get_raw(id) else { return Vec::new() };
        let is_typed = self.own().value_source(id) == Some(ValueSource::CommandLine);
        values.filter(|_| is_typed).map(|value| value.to_string_lossy().into_owned()).collect()
    }

    pub(crate) fn has(&self, id: &str) -> bool {
        !self.values(id).is_empty()
    }

    /// Whether the command has an argument with this id.
    pub(crate) fn accepts(&self, id: &str) -> bool {
        self.arguments().any(|argument| argument.get_id() == id)
    }

    pub(crate) fn positionals(&self) -> Vec<String> {
        self.arguments().filter(|it| it.is_positional()).flat_map(|it| self.values(it.get_id().as_str())).collect()
    }

    /// The names of one kind that the arguments have.
    pub(crate) fn names(&self, kind: Named) -> Vec<String> {
        let command = self.command();
        let ids = self.arguments().map(|argument| argument.get_id().as_str());
        ids.filter(|id| Named::of(&command, id) == Some(kind)).flat_map(|id| self.values(id)).collect()
    }

    fn arguments(&self) -> impl Iterator<Item = &Arg> {
        let words = self.command().into_iter();
        words.fold(&self.root, |command, word| command.find_subcommand(word).unwrap_or(command)).get_arguments()
    }

    /// The flags that every command knows.
    pub(crate) fn global(&self) -> Option<GlobalArgs> {
        GlobalArgs::from_arg_matches(&self.matches).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incomplete_line_says_what_it_is_about() {
        let line = |text: &str| Line::read(&text.split(' ').map(OsString::from).collect::<Vec<_>>()).expect("readable");
        let info = line("nats-rs -s nats://h:1 s nfo");
        assert_eq!((info.command(), info.text("name")), (vec!["stream", "info"], None));
        assert!(info.global().is_some());
        let next = line("nats-rs consumer next ORDERS --nonsense");
        assert_eq!(next.text("stream").as_deref(), Some("ORDERS"));
    }

    #[test]
    fn only_what_exists_is_offered() {
        assert_eq!(Named::of(&["stream", "info"], "name"), Some(Named::Stream));
        assert_eq!(Named::of(&["stream", "copy"], "destination"), None);
        assert_eq!(Named::of(&["stream", "add"], "name"), None);
        assert_eq!(Named::of(&["consumer", "add"], "stream"), Some(Named::Stream));
        assert_eq!(Named::of(&["consumer", "add"], "name"), None);
        assert_eq!(Named::of(&["consumer", "cluster", "step-down"], "name"), Some(Named::Consumer));
        assert_eq!(Named::of(&["kv", "get"], "bucket"), Some(Named::Bucket));
    }
}
