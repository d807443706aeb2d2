//! `nats-rs backup create --contexts`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use client::Connection;
use client::diagnosis::RollCall;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::interrupt::interruptible;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::listed;
use cmd_base::sort;
use jetstream_api::StreamConfig;

use super::logins::{Login, Logins};
use super::manifest::{Manifest, SCHEMA_VERSION, Stream, is_file_name};
use super::report::{Report, Row};
use crate::backup::create::HowArgs;
use crate::kv::not_written;

/// Longer chains of mirrors and sources, and cycles, are backed up in any order.
const CHAIN_MAX: usize = 16;

/// Backs up the streams of all accounts, reads each backup again, and writes the manifest.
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
    for system in &logins.systems {
        manifest.missing.extend(left_out(system, &streams).await?);
    }
    sort_copies_first(&mut streams);
    std::fs::create_dir_all(root).map_err(|error| not_written(root, &error))?;
    let mut rows = Vec::new();
    for (login, StreamConfig { name, .. }) in streams {
        let account = login.account.name.clone();
        match take(root, login, &name, how).await {
            Ok((result, stream @ Stream { messages, consumers, .. })) => {
                rows.push(Row { account, stream: name, result, messages, consumers, notes: Vec::new() });
                manifest.streams.push(stream);
            }
            Err(error) => manifest.missing.push(format!("{account} > {name}: {}", error.summary())),
        }
    }
    manifest.write(root).map_err(|error| not_written(root, &error))?;
    if !manifest.is_coverage_checked {
        invocation.remark("To check that no account is left out, add a context of the system account.");
    }
    Report { title: "Backups", streams: rows, missing: manifest.missing }.finish(invocation)
}

async fn take(root: &Path, login: &Login, name: &str, how: &HowArgs) -> Result<(&'static str, Stream), CommandError> {
    if !is_file_name(name) {
        return Err(CommandError::message(CommandErrorKind::Failed, "no directory can have this name"));
    }
    let directory = login.account.directory.clone();
    let path = root.join(&directory).join(name);
    let progress = login.invocation.progress(how.progress.is_wanted());
    let taken = how.take(&login.jetstream, name, &path, &progress).await;
    progress.clear();
    let result = taken?.result;
    let read = move || {
        cmd_store::backup::read(&path)?.summary().map_err(|error| CommandError::new(CommandErrorKind::Failed, error))
    };
    let summary = interruptible(read).await?;
    if !summary.is_complete {
        return Err(CommandError::message(CommandErrorKind::Failed, "the server has sent only a part of it"));
    }
    let messages = summary.messages;
    let last_seq = summary.last_seq;
    let consumers = summary.consumers.len() as u64;
    Ok((result, Stream { directory, name: name.to_owned(), messages, last_seq, consumers }))
}

/// Puts each mirror, and each stream with sources, before the streams that it copies.
///
/// A later backup of a mirror could have sequences that the backup of its origin lacks. The restored origin would use
/// them for new messages, which the mirror would skip. An origin may be in any account, so only names are compared.
fn sort_copies_first<T>(streams: &mut [(T, StreamConfig)]) {
    let mut depths: BTreeMap<String, usize> = BTreeMap::new();
    let depth = |config: &StreamConfig, depths: &BTreeMap<String, usize>| {
        let origins = config.sources.iter().chain(config.mirror.as_deref());
        origins.map(|it| 1 + depths.get(&it.name).filter(|_| it.name != config.name).unwrap_or(&0)).max().unwrap_or(0)
    };
    for _ in 0..CHAIN_MAX {
        for (_, config) in streams.iter() {
            let own = depth(config, &depths);
            depths.entry(config.name.clone()).and_modify(|known| *known = own.max(*known)).or_insert(own);
        }
    }
    sort::by_key(streams, |(_, config)| std::cmp::Reverse(depth(config, &depths)));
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn copies_come_before_their_origins() {
        let mut streams = [
            (4, json!({"name": "A"})),
            (1, json!({"name": "C", "sources": [{"name": "A"}, {"name": "B"}]})),
            (3, json!({"name": "A", "mirror": {"name": "A"}})),
            (2, json!({"name": "B", "mirror": {"name": "A"}})),
        ]
        .map(|(place, config)| (place, serde_json::from_value(config).unwrap()));
        sort_copies_first(&mut streams);
        assert_eq!(streams.map(|(place, _)| place), [1, 2, 3, 4]);
    }
}
