//! `nats-rs backup create --contexts`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use client::diagnosis::RollCall;
use client::survey::Survey;
use client::{Connection, ServerSource};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::listed;
use cmd_store::backup::installation::{Manifest, SCHEMA_VERSION, Stream};
use jetstream_api::StreamConfig;
use monitor_api::JszOptions;

use super::logins::{Login, Logins};
use super::report::{Report, Row};
use crate::backup::create::{HowArgs, Taken};
use crate::backup::order;

/// Backs up the streams of all accounts, and writes the manifest.
pub(in crate::backup) async fn create(
    root: &Path,
    contexts: &[String],
    how: &HowArgs,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    if root.as_os_str() == "-" {
        return Err(CommandError::usage("--contexts needs a directory to write"));
    }
    if !how.resume && std::fs::read_dir(root).is_ok_and(|mut entries| entries.next().is_some()) {
        return Err(CommandError::message(CommandErrorKind::Refused, format!("{} is not empty", root.display()))
            .hint("continue or update the backup with --resume"));
    }
    let logins = Logins::open(contexts, invocation).await?;
    let mut manifest = Manifest {
        schema_version: SCHEMA_VERSION,
        created: clock::Clock::real().wall().to_string(),
        accounts: logins.accounts.iter().map(|login| login.account.clone()).collect(),
        streams: Vec::new(),
        missing: Vec::new(),
        is_coverage_checked: !logins.systems.is_empty(),
    };
    let mut streams = Vec::new();
    for login in &logins.accounts {
        let list = login.jetstream.streams("").await?;
        // They are tried like the others, which gives the reason.
        let mut silent: BTreeSet<String> = list.missing.into_iter().chain(list.offline.into_keys()).collect();
        silent.retain(|name| list.items.iter().all(|info| info.config.name != *name));
        let silent = silent.into_iter().map(|name| StreamConfig { name, ..StreamConfig::default() });
        streams.extend(list.items.into_iter().map(|info| info.config).chain(silent).map(|config| (login, config)));
    }
    let mut readers = BTreeMap::new();
    for system in &logins.systems {
        manifest.missing.extend(left_out(system, &streams).await?);
        readers.append(&mut readers_elsewhere(system).await?);
    }
    let configs: Vec<_> = streams.iter().map(|(login, config)| (login.account.directory.as_str(), config)).collect();
    std::fs::create_dir_all(root).map_err(|error| CommandError::unwritable(root, &error))?;
    let mut rows = Vec::new();
    for index in order::for_backup(&configs) {
        let (login, StreamConfig { name, .. }) = &streams[index];
        let account = login.account.name.clone();
        let directory = login.account.directory.clone();
        match how.take(&login.jetstream, name, &root.join(&directory).join(name), &login.invocation).await {
            Ok((Taken { result, warnings, .. }, summary)) => {
                let key = [login.account.domain.clone(), login.account.id.clone().unwrap_or_default(), name.clone()];
                let messages = summary.messages;
                let consumers = summary.consumers.len() as u64;
                rows.push(Row {
                    account,
                    stream: name.clone(),
                    result,
                    messages,
                    consumers,
                    notes: warnings.into_iter().map(|warning| warning.text).collect(),
                    emptied: Vec::new(),
                });
                manifest.streams.push(Stream {
                    directory,
                    name: name.clone(),
                    messages,
                    last_seq: summary.last_seq,
                    consumers,
                    readers: readers.remove(&key).map(Vec::from_iter).unwrap_or_default(),
                });
            }
            Err(error) => manifest.missing.push(format!("{account} > {name}: {}", error.summary())),
        }
    }
    manifest.write(root).map_err(|error| CommandError::unwritable(root, &error))?;
    if !manifest.is_coverage_checked {
        invocation.remark("To check that no account is left out, add a context of the system account.");
    }
    Report { title: "Backups", streams: rows, missing: manifest.missing }.finish(invocation)
}

/// Returns the streams of other accounts and domains that source a stream, by its domain, account and name.
async fn readers_elsewhere(system: &Connection) -> Result<BTreeMap<[String; 3], BTreeSet<String>>, CommandError> {
    let options = JszOptions { consumer: true, direct_consumer: true, ..Survey::stream_options() };
    let survey = Survey::take(&ServerSource::Connection(system.clone()), &options, None).await?;
    let mut readers = BTreeMap::<_, BTreeSet<String>>::new();
    for (_, jsz) in survey.servers() {
        for (account, stream) in
            jsz.account_details.iter().flat_map(|it| it.streams.iter().map(move |stream| (it, stream)))
        {
            for consumer in stream.direct_consumer_detail.iter().chain(&stream.consumer_detail) {
                let metadata = consumer.get("config").and_then(|config| config.get("metadata"));
                let metadata = serde_json::to_value(metadata).unwrap_or_default();
                let field = |name: &str| metadata[format!("_nats.src.{name}")].as_str().unwrap_or_default();
                let (reader, domain) = (field("stream"), field("domain"));
                if !reader.is_empty() && (field("acc"), domain) != (account.id.as_str(), jsz.config.domain.as_str()) {
                    let place = if domain.is_empty() { String::new() } else { format!(" in the domain {domain}") };
                    let key = [jsz.config.domain.clone(), account.id.clone(), stream.name.clone()];
                    readers.entry(key).or_default().insert(format!("{} > {reader}{place}", field("acc")));
                }
            }
        }
    }
    Ok(readers)
}

/// Describes the streams that the system account sees, but no login has listed.
async fn left_out(system: &Connection, streams: &[(&Login, StreamConfig)]) -> Result<Vec<String>, CommandError> {
    let known =
        streams.iter().map(|(it, config)| (it.account.domain.as_str(), it.account.id.as_deref(), config.name.as_str()));
    let known: BTreeSet<_> = known.collect();
    let roll_call = RollCall::take(system, RollCall::PATIENCE).await?;
    let servers = roll_call.survey(system, false).await;
    let mut missing = Vec::new();
    let mut accounts = BTreeMap::<_, BTreeSet<&str>>::new();
    let mut has_assignments = false;
    for server in &servers {
        missing
            .extend(server.unread.iter().map(|reason| format!("possibly streams of {}: {reason}", server.info.name)));
        let Some(jsz) = &server.jsz else { continue };
        let stored = jsz.account_details.iter().flat_map(|it| it.streams.iter().map(|stream| (&it.id, &stream.name)));
        has_assignments |= jsz.assignments.is_some();
        for (account, stream) in stored.chain(jsz.assignments.iter().flatten().map(|it| (&it.account, &it.name))) {
            let domain = jsz.config.domain.as_str();
            let account = account.as_str();
            let stream = stream.as_str();
            if !known.contains(&(domain, Some(account), stream)) {
                accounts.entry((account, domain)).or_default().insert(stream);
            }
        }
    }
    // nats-server does not report the streams of offline servers.
    if servers.is_empty() || !(has_assignments || roll_call.missing().is_empty()) {
        missing.push(format!("possibly streams of servers that did not respond: {}", listed(roll_call.missing())));
    }
    // A login that may not request its account stands for one account with exactly its streams.
    let mut unnamed: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for (login, config) in streams.iter().filter(|(login, _)| login.account.id.is_none()) {
        unnamed.entry(&login.account.directory).or_default().insert(&config.name);
    }
    for ((account, domain), names) in accounts {
        if unnamed.extract_if(.., |_, own| *own == names).next().is_none() {
            let place = if domain.is_empty() { String::new() } else { format!(" in the domain {domain}") };
            missing.push(format!("{account} > {}{place}, which no context lists", listed(names)));
        }
    }
    Ok(missing)
}
