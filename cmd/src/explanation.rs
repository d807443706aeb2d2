//! Explains a failure with further requests: which name was wrong, and which was probably meant.
//!
//! It only adds to an error. If a request fails or takes long, the error is reported with what was found until then.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::time::Duration;

use client::diagnosis::RollCall;
use client::{JetStream, KeyValue, ObjectStore, ServerAnswer, ServerSelection, ServiceSelection};
use cmd_base::account_flag::{AccountFlag, with_account};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::lookup::{Lookup, did_you_mean, meant};
use cmd_base::quantity::{counted, listed};
use cmd_base::shell;
use jetstream_api::ErrorCode;
use jetstream_api::key_value::{BucketName, Operation};
use jetstream_api::object_store::bucket_of_stream;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{Accountz, AccountzOptions, Accstatz, AccstatzOptions};

use crate::names::{Line, Named, buckets};

/// The time for all requests together.
const PATIENCE: Duration = Duration::from_secs(2);

/// Buckets with more subjects are not searched: scripts ask for missing keys all the time.
const SUBJECTS_MAX: u64 = 5_000;

/// Each server responds here to a user of any account.
const ACCOUNT_PING: &str = "$SYS.REQ.ACCOUNT.PING.STATZ";

/// Returns the error of a command as it is reported.
pub(crate) async fn explained(
    mut error: CommandError,
    arguments: &[OsString],
    invocation: &Invocation,
) -> CommandError {
    if let Some(lookup) = error.lookup()
        && let Some(line) = Line::read(arguments)
    {
        let mut search = Search { line: &line, invocation, about: None, hints: Vec::new() };
        tokio::time::timeout(PATIENCE, Box::pin(search.run(lookup, &error))).await.ok();
        if let Some(what) = &search.about {
            error = error.about(what);
        }
        error = error.first_hints(search.hints);
    }
    error.with_connection_flags(&invocation.connection_flags())
}

struct Search<'a> {
    line: &'a Line,
    invocation: &'a Invocation,
    /// The missing thing, if the error does not name it.
    about: Option<String>,
    hints: Vec<String>,
}

impl Search<'_> {
    async fn run(&mut self, lookup: &Lookup, error: &CommandError) -> Result<(), CommandError> {
        match lookup {
            Lookup::Context(name) => {
                self.hints.extend(did_you_mean(name, &self.invocation.context_files()?.names()?));
                Ok(())
            }
            Lookup::NoJetStream => {
                if self.line.accepts("account") && self.line.text("account").is_none() {
                    self.hints.push("as a system user, name the account with --account".to_owned());
                }
                Ok(())
            }
            // The connection flags do not lead to the servers of these commands.
            _ if self.line.command().first() == Some(&"migrate") => Ok(()),
            _ if self.line.has("archive") || self.line.has("contexts") => Ok(()),
            Lookup::Placement if self.line.has("to_context") => Ok(()),
            Lookup::StreamOrConsumer => self.stream_or_consumer(error).await,
            Lookup::Bucket(name) => self.bucket(name).await,
            Lookup::Key { bucket, key } => self.key(bucket, key).await,
            Lookup::Object { bucket, object } => self.object(bucket, object).await,
            Lookup::Server(name) => self.server(name).await,
            Lookup::Account(name) => self.account(name).await,
            Lookup::Service => self.service().await,
            Lookup::Placement => self.placement().await,
        }
    }

    async fn stream_or_consumer(&mut self, error: &CommandError) -> Result<(), CommandError> {
        let streams = self.line.names(Named::Stream);
        let Some(first) = streams.first() else { return Ok(()) };
        let consumer = self.line.names(Named::Consumer).into_iter().next();
        let lacks_stream_name = error.is_plain_response(ErrorCode::StreamNotFound);
        // A user who may not list streams gets the name, too.
        if lacks_stream_name && streams.len() == 1 {
            self.about = Some(format!("{first:?}"));
        } else if error.is_plain_response(ErrorCode::ConsumerNotFound) {
            self.about = consumer.as_ref().map(|name| format!("{name:?} in the stream {first:?}"));
        }
        let account = AccountFlag { account: self.line.text("account") };
        if let Some(name) = &account.account {
            self.account(name).await?;
        }
        let jetstream = account.jetstream(self.invocation).await?;
        let known = jetstream.stream_names("").await?;
        if let Some(missing) = streams.iter().find(|name| !known.contains(name)) {
            if lacks_stream_name {
                self.about = Some(format!("{missing:?}"));
            }
            self.propose(missing, Named::Stream, &known);
            self.list("streams", shell::Command::new(["stream", "ls"]), &jetstream);
        } else if lacks_stream_name {
            // The error is about a stream that the command line does not name.
            self.about = None;
        } else if let Some(name) = consumer {
            self.hints.extend(did_you_mean(&name, &jetstream.consumer_names(first).await?));
            if self.about.is_some() {
                self.list("consumers", shell::Command::new(["consumer", "ls"]).name(first), &jetstream);
            }
        }
        Ok(())
    }

    fn list(&mut self, what: &str, command: shell::Command, jetstream: &JetStream) {
        self.hints.push(format!("list the {what}: {}", with_account(command, jetstream)));
    }

    async fn bucket(&mut self, name: &str) -> Result<(), CommandError> {
        let kind = if self.line.command().contains(&"object") { Named::ObjectStore } else { Named::Bucket };
        let is_first = self.line.names(kind).first().is_some_and(|first| first == name);
        let context = self.line.text("to_context").filter(|_| !is_first);
        let streams = self.invocation.jetstream_of(context.as_deref()).await?.stream_names("").await?;
        self.propose(name, kind, &streams);
        Ok(())
    }

    /// Adds the likeliest mistake: another kind of thing, swapped arguments, or a slip. `streams` includes those of buckets.
    fn propose(&mut self, wrong: &str, kind: Named, streams: &[String]) {
        let kinds = [
            (Named::Stream, "a stream", "stream", streams.to_vec()),
            (Named::Bucket, "a key-value bucket", "kv", buckets(streams, BucketName::of_stream)),
            (Named::ObjectStore, "an object store", "object", buckets(streams, bucket_of_stream)),
        ];
        for (named, what, noun, names) in &kinds {
            if *named == kind {
                self.hints.extend(swapped(self.line, wrong, names).into_iter().chain(did_you_mean(wrong, names)));
            } else if names.iter().any(|name| name == wrong) {
                self.hints.push(format!("{wrong:?} is {what}: {}", shell::Command::new([*noun, "info"]).name(wrong)));
            }
        }
    }

    async fn key(&mut self, bucket: &str, key: &str) -> Result<(), CommandError> {
        let jetstream = self.invocation.jetstream().await?;
        let bucket = KeyValue::open(&jetstream, bucket).await?;
        if bucket.info().state.num_subjects > SUBJECTS_MAX {
            return Ok(());
        }
        let subjects = jetstream.stream_with_subjects(&bucket.info().config.name, ">").await?.state.subjects;
        // `$KV.bucket.key`; a mirror has the bucket of its origin there.
        let keys: Vec<&str> = subjects.keys().filter_map(|subject| subject.splitn(3, '.').nth(2)).collect();
        if let Some(meant) = meant(key, &keys)
            && bucket.entry(meant, None).await?.is_some_and(|entry| entry.operation == Operation::Put)
        {
            self.hints.extend(did_you_mean(key, &[meant]));
        }
        Ok(())
    }

    async fn object(&mut self, bucket: &str, object: &str) -> Result<(), CommandError> {
        let store = ObjectStore::open(&self.invocation.jetstream().await?, bucket).await?;
        if store.info().state.num_subjects <= SUBJECTS_MAX {
            let names: Vec<String> = store.list().await?.into_iter().map(|info| info.name).collect();
            self.hints.extend(did_you_mean(object, &names));
        }
        Ok(())
    }

    async fn server(&mut self, name: &str) -> Result<(), CommandError> {
        let roll_call = RollCall::take(&self.invocation.connect().await?, RollCall::PATIENCE).await?;
        let names: Vec<&str> =
            roll_call.servers().map(|server| server.name.as_str()).chain(roll_call.missing()).collect();
        self.hints.extend(did_you_mean(name, &names));
        Ok(())
    }

    /// Finds out whether the account is the mistake: the stream is in another one, or the name is unknown.
    async fn account(&mut self, name: &str) -> Result<(), CommandError> {
        let jetstream = self.invocation.jetstream().await?;
        let streams = jetstream.reported_streams("", false).await.map(|listed| listed.items).unwrap_or_default();
        let given = self.line.positionals();
        if let Some(stream) = given.iter().find(|word| streams.iter().any(|it| it.info.config.name == **word)) {
            let owners = || streams.iter().filter(|it| it.info.config.name == *stream);
            if !owners().any(|it| it.account == name || it.account_name == name) {
                let accounts = listed(owners().map(|it| shell::quoted(&it.account_name)));
                self.hints
                    .push(format!("the account {name:?} has no stream {stream:?}; that is in the account {accounts}"));
            }
            return Ok(());
        }
        let options = AccountzOptions { account: String::new() };
        let answers: Vec<ServerAnswer<Accountz>> = client::ask_servers(
            jetstream.connection(),
            ServerRequest::Accountz,
            &options,
            &ServerSelection::All,
            Some(1),
        )
        .await?;
        let mut known: BTreeSet<String> =
            answers.into_iter().filter_map(|answer| answer.report.ok()).flat_map(|report| report.accounts).collect();
        if known.contains(name) || streams.iter().any(|it| it.account == name || it.account_name == name) {
            return Ok(());
        }
        for stream in streams {
            // In operator mode, people know the name and not the key.
            known.remove(&stream.account);
            known.insert(stream.account_name);
        }
        if !known.is_empty() {
            self.hints.extend(did_you_mean(name, &Vec::from_iter(&known)));
            self.hints.push(format!("the account {name:?} is not among those in use: {}", listed(&known)));
        }
        Ok(())
    }

    async fn service(&mut self) -> Result<(), CommandError> {
        let Some(name) = self.line.text("service") else { return Ok(()) };
        self.about = Some(match self.line.text("id") {
            Some(id) => format!("{name:?} with the ID {id:?}"),
            None => format!("{name:?}"),
        });
        let all = ServiceSelection { name: None, id: None };
        let pings = client::ping_services(&self.invocation.connect().await?, all).await?;
        let names: Vec<String> = pings.into_iter().map(|(ping, _)| ping.identity.name).collect();
        self.hints.extend(did_you_mean(&name, &names));
        Ok(())
    }

    async fn placement(&mut self) -> Result<(), CommandError> {
        let options = AccstatzOptions { accounts: Vec::new(), include_unused: true };
        let answers: Vec<ServerAnswer<Accstatz>> =
            client::ask_about_accounts(&self.invocation.connect().await?, ACCOUNT_PING, &options).await?;
        let mut clusters = BTreeMap::<&str, u64>::new();
        for answer in answers.iter().filter(|answer| answer.server.jetstream && !answer.server.cluster.is_empty()) {
            *clusters.entry(&answer.server.cluster).or_default() += 1;
        }
        if clusters.is_empty() {
            return Ok(());
        }
        let found =
            listed(clusters.iter().map(|(name, count)| format!("{} in the cluster {name}", counted(*count, "server"))));
        let replicas = self.line.values("replicas").into_iter().next();
        let wanted = replicas.map(|count| format!("--replicas is {count}, and ")).unwrap_or_default();
        self.hints.push(format!("{wanted}JetStream responds on {found}"));
        Ok(())
    }
}

/// Returns a hint if another argument is the name that was wanted. The hint has no flags, so it is not meant to be pasted: it
/// would lack a `--dry-run`.
fn swapped(line: &Line, wrong: &str, known: &[String]) -> Option<String> {
    let mut words = line.positionals();
    let wrong_at = words.iter().position(|word| word == wrong)?;
    let known_at = words.iter().position(|word| known.contains(word))?;
    // `kv diff A B` has two buckets.
    if line.names(Named::Bucket).len() > 1 {
        return None;
    }
    words.swap(wrong_at, known_at);
    // What follows can be a secret value.
    words.truncate(wrong_at.max(known_at) + 1);
    Some(format!(
        "the arguments seem to be swapped; the order is '{} {}'",
        line.command().join(" "),
        shell::words(words)
    ))
}
