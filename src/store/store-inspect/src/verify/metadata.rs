//! Metadata, small state files and what servers leave behind.

use std::path::Path;

use serde_json::Value;
use store::{CATCH_UP, before_damage, is_unmade};
use store_format::checksum::Hasher;
use store_format::schedule::Schedules;
use store_format::snapshot::StoreSnapshot;
use store_format::sources::Sources;
use store_format::ttl::Expiries;
use store_scan::files::StreamFiles;
use store_scan::key_copy::meta_copy_path;

use super::{Check, Depth, runs_of};
use crate::Result;
use crate::asset::{AssetMeta, Config, Lock, Sum};
use crate::contents::Totals;
use crate::finding::{Finding, FindingKind, FindingPlace, Severity, messages_text};
use crate::layout::{StoreRoot, read_or_none};
use crate::stream::block_number;

impl Check<'_> {
    /// Looks at the stream's metadata; returns whether nothing in the stream can be opened.
    pub(super) fn metadata(&mut self) -> Result<bool> {
        let place = self.place("meta.inf");
        if is_never_created(self.reader.files(), self.reader.dir())? {
            self.seen.findings.push(never_created(&place));
            return Ok(false);
        }
        let is_key_closed = matches!(self.reader.meta().lock, Lock::Locked);
        let opens_others = is_key_closed && self.reader.opens_blocks()?;
        let found = check_meta(self.reader.meta(), &place, &self.entry.name, "name", opens_others);
        let is_locked = is_key_closed && !opens_others;
        self.seen.findings.extend(found);
        Ok(is_locked)
    }

    /// Reads the snapshot of a replica.
    pub(super) fn snapshot(&mut self, root: &StoreRoot) -> Result<()> {
        let path = crate::replica::snapshot_path(root, self.entry);
        let Some(file) = read_or_none(self.reader.disk(), &path, u64::MAX)? else { return Ok(()) };
        if let Err(error) = StoreSnapshot::decode(&file, &Hasher::named(&self.entry.name), self.reader.state_key()?) {
            let place = FindingPlace { file: root.relative(&path), ..self.place("") };
            if error.is_newer() {
                self.add(newer(&place, &error));
                return Ok(());
            }
            let finding = Finding::new(
                Severity::Error,
                FindingKind::RaftDamaged,
                &place,
                format!("the snapshot is damaged: {error}"),
            )
            .effect("this replica cannot continue from its log")
            .next("start the server; it fetches the stream from another replica");
            self.add(finding);
        }
        Ok(())
    }

    /// Notes files that belong to no state.
    pub(super) fn leftovers(&mut self) -> Result<()> {
        let names = self.reader.message_files()?;
        let has_block = |number: &str| names.iter().any(|name| name.strip_suffix(".blk") == Some(number));
        let mut left: Vec<String> = Vec::new();
        for name in &names {
            let is_orphan_key = name.strip_suffix(".key").is_some_and(|number| !has_block(number));
            let is_known = block_number(name).is_some()
                || ["index.db", "thw.db", "sched.db"].contains(&name.as_str())
                || name.ends_with(".key") && !is_orphan_key;
            if !is_known {
                left.push(format!("msgs/{name}"));
            }
        }
        for entry in super::super::layout::list_or_none(self.reader.disk(), self.reader.dir())? {
            let is_known =
                ["meta.inf", "meta.sum", "meta.key", "sources.db", "msgs", "obs"].contains(&entry.name.as_str());
            if !is_known {
                left.push(entry.name);
            }
        }
        for name in left {
            let place = self.place(&name);
            let message = match name.as_str() {
                CATCH_UP => "a transfer from another replica was interrupted".to_owned(),
                "batches" => "there is an unfinished batch".to_owned(),
                "__new_msgs__" | "__msgs__" => "a purge was interrupted".to_owned(),
                _ => format!("{name} does not belong to anything"),
            };
            let finding = Finding::new(Severity::Note, FindingKind::Leftover, &place, message)
                .effect("servers ignore or finish it at startup")
                .next("no action needed");
            self.add(finding);
        }
        Ok(())
    }

    fn are_sources_damaged(&self, file: &[u8]) -> bool {
        before_damage(self.reader.files(), file).is_some()
    }

    /// Reads what `thw.db` says of messages, if they are going to be looked at.
    pub(super) fn read_listed_expiries(&mut self) -> Result<()> {
        if self.depth == Depth::Full
            && let Some(bytes) = self.reader.small_file("msgs/thw.db")?
            && let Ok(listed) = Expiries::decode(&bytes)
        {
            self.listed_expiries = listed.entries.into_iter().map(|(at, seq)| (seq, at)).collect();
        }
        Ok(())
    }

    /// Looks at `thw.db`, `sched.db` and `sources.db`.
    pub(super) fn small_files(&mut self, totals: Option<&Totals>) -> Result<()> {
        for name in ["msgs/thw.db", "msgs/sched.db", "sources.db"] {
            let Some(bytes) = self.reader.small_file(name)? else { continue };
            let stamp = match name {
                "msgs/thw.db" => Expiries::decode(&bytes).map(|read| read.stamp),
                "msgs/sched.db" => Schedules::decode(&bytes).map(|read| read.stamp),
                _ => Sources::decode(&bytes).map(|read| read.stamp),
            };
            let place = self.place(name);
            let last_seq = totals.map_or(u64::MAX, |totals| totals.last_seq);
            let message = match stamp {
                Ok(_) if name == "msgs/thw.db" && !self.wrong_expiries.is_empty() => {
                    let messages = messages_text(&runs_of(&self.wrong_expiries));
                    format!("it gives {messages} another end than their own headers; nats-server deletes them by it")
                }
                Ok(_) if name == "sources.db" && self.are_sources_damaged(&bytes) => {
                    "it is not as nats-rs wrote it; in nats-server, a source may skip or repeat messages".to_owned()
                }
                Ok(stamp) if stamp <= last_seq.saturating_add(1) => continue,
                Ok(stamp) => format!("it covers messages below {stamp}, but the stream ends at {last_seq}"),
                Err(error) => format!("it cannot be read: {error}"),
            };
            let finding = Finding::new(Severity::Warning, FindingKind::SmallFile, &place, message)
                .effect("servers rebuild it from the messages")
                .next("remove it with 'store repair plan'");
            self.add(finding);
        }
        Ok(())
    }
}

/// Whether a directory is what a crash has left of a stream or consumer that was never created. nats-rs restores others from
/// the second copy of their metadata.
pub(super) fn is_never_created(files: StreamFiles<'_>, dir: &Path) -> Result<bool> {
    let disk = files.disk;
    let has_copy = meta_copy_path(files.layout, dir).map(|path| disk.exists(&path)).transpose()?.unwrap_or(false);
    Ok(!has_copy && is_unmade(disk, dir)?)
}

/// The finding for a directory that a crash has left of a stream or consumer which was never created.
pub(super) fn never_created(place: &FindingPlace<'_>) -> Finding {
    let what = if place.consumer.is_some() { "consumer" } else { "stream" };
    Finding::new(Severity::Note, FindingKind::Leftover, place, format!("the {what} was never completely created"))
        .effect("nats-rs removes its directory at startup")
        .next("no action needed")
}

/// Looks at the metadata of a stream or consumer. `opens_others` says whether a given key opens other files of the stream.
pub(super) fn check_meta(
    meta: &AssetMeta,
    place: &FindingPlace<'_>,
    name: &str,
    name_key: &str,
    opens_others: bool,
) -> Vec<Finding> {
    let what = if place.consumer.is_some() { "consumer" } else { "stream" };
    let not_loaded = format!("servers do not load this {what}; its files are kept");
    let error = |kind, message: &str, next: &str| {
        Finding::new(Severity::Error, kind, place, message).effect(not_loaded.clone()).next(next)
    };
    let restore =
        "restore it with 'store meta fix', from the backup copy of nats-rs or from a configuration with --config FILE";
    let mut found = Vec::new();
    if meta.is_key_restored {
        let message = "meta.key is damaged or missing; its backup copy is intact";
        let effect = format!("nats-rs restores it at startup; nats-server does not load this {what}");
        let next = "restore it with 'store meta fix' or 'store repair plan'";
        found.push(error(FindingKind::KeyUnusable, message, next).effect(effect));
    }
    if matches!(meta.lock, Lock::Locked) && opens_others {
        let message = "meta.key is damaged: the given keys open other files of the stream, but not this one";
        let next = "write the configuration under a new key with 'store meta fix' and --config FILE";
        found.push(error(FindingKind::KeyUnusable, message, next));
    } else if matches!(meta.lock, Lock::Locked) {
        let message = "it is encrypted, and none of the given keys opens meta.key";
        let effect = "its configuration could not be checked; servers do not load it";
        let finding = error(FindingKind::KeyUnusable, message, "give the right key with --key-file");
        found.push(finding.effect(effect));
    }
    match &meta.config {
        Config::Missing => found.push(error(FindingKind::MetaMissing, "meta.inf is missing", restore)),
        Config::Locked => {}
        Config::Undecryptable => {
            found.push(error(
                FindingKind::MetaDamaged,
                "meta.inf cannot be decrypted, although its key is correct",
                restore,
            ));
        }
        Config::NotJson => found.push(error(FindingKind::MetaDamaged, "meta.inf is not JSON", restore)),
        Config::Unreadable(reason) => {
            let message = format!("its metadata cannot be read: {reason}");
            let next = "give the server's user access to the file, or move what is in its place away";
            found.push(error(FindingKind::MetaDamaged, &message, next));
        }
        Config::Json(json) => found.extend(check_config(json, place, name, name_key)),
    }
    if matches!(meta.config, Config::Json(_)) && meta.sum != Sum::Fits {
        let message = if meta.sum == Sum::Missing { "meta.sum is missing" } else { "meta.sum does not match meta.inf" };
        let next = "check it with 'store meta show', then restore it from its backup copy, or correct the checksum, with 'store meta fix'";
        // Servers compare a stream's checksum; of a consumer's only that it is there.
        let finding = error(FindingKind::MetaSum, message, next);
        found.push(match (what, meta.sum) {
            ("consumer", Sum::Differs) => {
                Finding { severity: Severity::Warning, ..finding }.effect("servers do not notice")
            }
            (_, Sum::Differs | Sum::Missing | Sum::Fits) => finding,
        });
    }
    found
}

fn check_config(json: &Value, place: &FindingPlace<'_>, name: &str, name_key: &str) -> Vec<Finding> {
    let mut found = Vec::new();
    let named = json.get(name_key).and_then(Value::as_str);
    if let Some(named) = named.filter(|named| *named != name) {
        let message = format!("the configuration names {named:?}, the directory is called {name:?}");
        found.push(
            Finding::new(Severity::Error, FindingKind::MetaName, place, message)
                .effect("message checksums include the directory's name, so all messages may be rejected")
                .next("rename the directory to its original name"),
        );
    }
    found
}

/// Returns the finding for a file that a later version has written.
pub(super) fn newer(place: &FindingPlace<'_>, error: &store_format::FormatError) -> Finding {
    Finding::new(
        Severity::Warning,
        FindingKind::MetaLevel,
        place,
        format!("written by a later server version: {error}"),
    )
    .effect("this version keeps it offline and unchanged")
    .next("start a later server version with it")
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use clock::Timestamp;
    use disk::RealDisk;
    use store::StoreDirectory;
    use store::{FileStore, StoreConfig};

    use crate::finding::{FindingKind, Severity};
    use crate::key_ring::KeyRing;
    use crate::layout::{Scope, StoreRoot};
    use crate::verify::{Depth, verify_stream};

    #[test]
    fn one_unreadable_or_unfinished_stream_hides_no_other() {
        let place = tempfile::tempdir().expect("a directory");
        let directory = StoreDirectory::new(Arc::new(RealDisk), place.path(), None);
        for name in ["GOOD", "BLOCKED"] {
            let location =
                directory.create_stream("A", name, format!("{{\"name\":{name:?}}}").as_bytes()).expect("space");
            let mut store = FileStore::open(location, StoreConfig::new(name), Timestamp::EPOCH).expect("opens");
            store.stop().expect("there is space");
        }
        let streams = place.path().join("jetstream/A/streams");
        std::fs::remove_file(streams.join("BLOCKED/meta.inf")).expect("it was there");
        std::fs::create_dir(streams.join("BLOCKED/meta.inf")).expect("the name is free");
        // What a kill during the creation leaves.
        std::fs::create_dir_all(streams.join("NEW/msgs")).expect("the name is free");
        let root = StoreRoot::find(Arc::new(RealDisk), place.path()).expect("a store").0;
        let mut found = Vec::new();
        for entry in root.streams(&Scope::default()).expect("readable") {
            let seen = verify_stream(&root, &entry, &KeyRing::default(), Depth::Full, &mut |_| {}).expect("readable");
            found.extend(seen.findings.into_iter().map(|finding| (entry.name.clone(), finding.severity, finding.kind)));
        }
        assert_eq!(
            found,
            [
                ("BLOCKED".to_owned(), Severity::Error, FindingKind::MetaDamaged),
                ("NEW".to_owned(), Severity::Note, FindingKind::Leftover),
            ]
        );
    }
}
