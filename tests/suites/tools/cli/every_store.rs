//! Every command of `store`, `raft` and `backup` that needs no server, on every store and backup that is kept for tests.
//!
//! Commands that read leave the store as it is, say the same twice, print JSON when asked and end with a status that is
//! documented. Commands that change it can be taken back, byte for byte.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::Value;

use crate::tools::cli::store::{Store, gunzip};

/// Statuses of commands that succeed, and of those that may find something.
const FINE: &[i32] = &[0];
const OR_FINDINGS: &[i32] = &[0, 4];

/// Commands that only read, and how they may end. Capitals stand for what the store has to offer; `NEW` is a path where
/// nothing is.
const READING: &[(&str, &[i32])] = &[
    ("store ls DIR", FINE),
    ("store tree DIR", FINE),
    ("store info DIR STREAM", FINE),
    ("store verify DIR", OR_FINDINGS),
    ("store verify DIR --fast", OR_FINDINGS),
    ("store block ls DIR STREAM", FINE),
    ("store block show DIR STREAM BLOCK", FINE),
    ("store block dump DIR STREAM BLOCK", FINE),
    ("store cat DIR STREAM", FINE),
    ("store cat DIR STREAM --deleted", FINE),
    ("store export DIR STREAM --to-file NEW", FINE),
    ("store hash DIR", FINE),
    ("store diff DIR DIR", FINE),
    // One that was killed may have none.
    ("store index show DIR STREAM", OR_FINDINGS),
    ("store meta show DIR STREAM", FINE),
    ("store consumer ls DIR", FINE),
    ("store consumer show DIR STREAM CONSUMER", FINE),
    ("store repair plan DIR", OR_FINDINGS),
    ("store repair undo DIR", FINE),
    // Only clustered servers assign streams.
    ("store orphans ls DIR", &[0, 3, 4]),
    ("store du DIR", FINE),
    ("store recovery-estimate DIR", FINE),
    ("store key check DIR", FINE),
    ("store to-backup DIR STREAM NEW", FINE),
    ("store snapshot DIR NEW", FINE),
    ("store watch DIR --count 1 --interval 1ms", FINE),
    ("raft ls DIR", FINE),
    ("raft state DIR", FINE),
    ("raft dump DIR GROUP", FINE),
    ("raft snapshot ls DIR GROUP", FINE),
    ("raft snapshot show DIR GROUP", FINE),
    ("raft verify DIR", OR_FINDINGS),
    // A single server has no groups.
    ("raft diff DIR DIR", &[0, 3]),
];

/// Commands that change a store.
const CHANGING: &[&str] = &[
    "store index rebuild DIR",
    "store meta fix DIR STREAM",
    "store consumer set DIR STREAM CONSUMER --next 1",
    "store consumer reset DIR STREAM CONSUMER",
    "store prepare-for-go DIR",
    "store adopt DIR",
    "store orphans quarantine DIR",
    "store compact DIR --live-below 100",
    "store key rotate DIR --new-key-file KEYFILE",
    "store key decrypt DIR",
];

/// Commands on a backup.
const ON_BACKUPS: &[&str] = &[
    "backup info BACKUP",
    "backup ls BACKUP",
    "backup validate BACKUP",
    "backup cat BACKUP",
    "backup convert BACKUP NEW",
    "backup diff BACKUP BACKUP",
    "backup to-store BACKUP NEW --server-stopped",
];

/// Commands that are not walked through: they need a server, measure the disk, or have tests of their own because they
/// take what another command has made.
const ELSEWHERE: &[&str] = &[
    "store move-state",
    "backup compare",
    "backup create",
    "backup restore",
    "raft info",
    "raft peers",
    "store bench",
    "store orphans diff",
    "store orphans rm",
    "store repair apply",
];

/// What tells times or speeds of its own.
const TIMED: &[&str] = &["store watch", "store repair plan", "store recovery-estimate"];

/// Stores on which commands run more than once, and change something: one of each kind, since every run takes its time.
const THOROUGH: &[&str] = &["go-store-chacha", "go-store-cluster"];

/// The stores of a sample, with the beginnings of the lines of [`READING`] that run on them: an encrypted one, one of a
/// cluster, a killed one, a compressed one and the oldest.
const SAMPLE: &[(&str, &[&str])] = &[
    ("go-store-chacha", &["store", "raft"]),
    ("go-store-cluster", &["store orphans", "raft"]),
    ("go-store-kill", &["store cat", "store index"]),
    ("go-store-s2", &["store cat", "store block"]),
    ("go-store-old210", &["store cat", "store index"]),
];

/// Whether this run has a reading command on a store.
fn is_read(fixture: &str, line: &str) -> bool {
    let mut starts = SAMPLE.iter().filter(|(name, _)| *name == fixture).flat_map(|(_, starts)| *starts);
    test_size::is_long() || starts.any(|start| line.starts_with(start))
}

/// All files of a store with their contents.
fn files(store_dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    let mut folders = vec![store_dir.join("jetstream")];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("readable")) {
            let path = entry.path();
            if entry.file_type().expect("known").is_dir() {
                folders.push(path);
            } else {
                let bytes = fs::read(&path).expect("readable");
                found.insert(path, bytes);
            }
        }
    }
    found
}

/// A store with the names that commands are given.
struct Walk {
    store: Store,
    names: BTreeMap<&'static str, String>,
    /// Key flags of an encrypted store.
    flags: Vec<String>,
    /// How many paths of new things were given out.
    made: usize,
}

impl Walk {
    fn new(fixture: &str, part: &str) -> Self {
        let store = Store::unpack(fixture, part);
        let truth = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures").join(fixture).join("truth.json.gz");
        let truth: Value = serde_json::from_slice(&gunzip(&truth)).expect("JSON");
        let folder = store.tool.folder().to_owned();
        let file = |name: &str, text: &str| {
            fs::write(folder.join(name), text).expect("written");
            folder.join(name).to_str().expect("text").to_owned()
        };
        let key = truth["encryption"]["key"].as_str().map(|key| file("key", key));
        let names = BTreeMap::from([
            ("DIR", store.dir.to_str().expect("text").to_owned()),
            ("KEYFILE", file("new-key", "another key")),
        ]);
        let flags = key.into_iter().flat_map(|path| ["--key-file".to_owned(), path]).collect();
        let mut walk = Self { store, names, flags, made: 0 };
        walk.look();
        walk
    }

    /// Takes names from the largest stream, the stream with a consumer, and the first group.
    fn look(&mut self) {
        let streams = self.json("store ls DIR");
        let messages = |row: &&Value| row["state"]["messages"].as_u64();
        let streams = streams.as_array().expect("a list");
        let consumers = self.json("store consumer ls DIR");
        let consumer = consumers.as_array().expect("a list").first().cloned();
        let name = |row: &Value, field: &str| row[field].as_str().expect("a name").to_owned();
        let stream = match &consumer {
            Some(row) => name(row, "stream"),
            None => name(streams.iter().max_by_key(messages).expect("a stream"), "stream"),
        };
        self.names.insert("STREAM", stream);
        self.names.extend(consumer.map(|row| ("CONSUMER", name(&row, "consumer"))));
        let blocks = self.json("store block ls DIR STREAM");
        let block = blocks.as_array().expect("a list").first().map(|row| ("BLOCK", row["block"].to_string()));
        self.names.extend(block);
        let groups = self.json("raft ls DIR");
        let has_snapshot = |row: &&Value| row["snapshot_index"].as_u64() > Some(0);
        let group = groups.as_array().expect("a list").iter().find(has_snapshot);
        self.names.extend(group.map(|row| ("GROUP", name(row, "group"))));
    }

    /// Runs a command; `None` if the store has nothing of the kind that it is about.
    fn run(&mut self, line: &str, more: &[&str]) -> Option<crate::tools::run::Run> {
        let mut words = Vec::new();
        for word in line.split(' ') {
            if word == "NEW" {
                self.made += 1;
                words.push(self.store.tool.folder().join(format!("new-{}", self.made)).to_str()?.to_owned());
            } else if word.chars().all(|letter| letter.is_ascii_uppercase()) {
                words.push(self.names.get(word)?.clone());
            } else {
                words.push(word.to_owned());
            }
        }
        if !line.starts_with("backup") {
            words.extend(self.flags.iter().cloned());
        }
        words.extend(more.iter().map(|word| (*word).to_owned()));
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        Some(self.store.tool.run(&vec!["{}"; words.len()].join(" "), &words))
    }

    fn json(&mut self, line: &str) -> Value {
        self.run(line, &["-o", "json"]).expect("nothing is asked for").ok_json()
    }

    /// Runs what only reads as JSON; if `is_thorough` also as text, and in a long run a second time.
    fn read(&mut self, line: &str, statuses: &[i32], is_thorough: bool) -> bool {
        let Some(done) = self.run(line, &["-o", "json"]) else { return false };
        let context = format!("{line} on {}", self.store.dir.display());
        assert!(statuses.contains(&done.status), "{context}: {done:?}");
        if !line.starts_with("store block dump") {
            let documents = serde_json::Deserializer::from_str(&done.stdout).into_iter::<Value>();
            let documents: Result<Vec<Value>, _> = documents.collect();
            assert!(documents.is_ok(), "{context}: {documents:?}");
        }
        if is_thorough && test_size::is_long() {
            let again = self.run(line, &["-o", "json"]).expect("it ran before");
            let is_same = line.contains("NEW") || TIMED.iter().any(|timed| line.starts_with(timed));
            assert!(is_same || again.stdout == done.stdout, "{context} says something else the second time");
        }
        if is_thorough {
            let text = self.run(line, &[]).expect("it ran before");
            assert_eq!(text.status, done.status, "{context}: {text:?}");
        }
        true
    }

    /// Runs what changes the store, and takes it back; whether it is for such stores.
    fn change(&mut self, line: &str, before: &BTreeMap<PathBuf, Vec<u8>>) -> bool {
        let Some(planned) = self.run(line, &["--dry-run"]) else { return false };
        let context = format!("{line} on {}", self.store.dir.display());
        let is_for_other_stores = [3, 8].contains(&planned.status);
        assert!(is_for_other_stores || OR_FINDINGS.contains(&planned.status), "{context}: {planned:?}");
        assert!(files(&self.store.dir) == *before, "{context} with --dry-run has written something");
        let done = self.run(line, &["--yes", "--server-stopped", "-o", "json"]).expect("it ran before");
        let expected = if is_for_other_stores { planned.status } else { 0 };
        assert_eq!(done.status, expected, "{context}: {done:?}");
        if planned.status == 4 {
            let id = done.ok_json()["undo_id"].as_str().expect("a name").to_owned();
            let undone = self.run("store repair undo DIR", &[id.as_str(), "--server-stopped"]).expect("it runs");
            undone.succeeds();
        }
        let after = files(&self.store.dir);
        let different: Vec<&PathBuf> =
            after.keys().chain(before.keys()).filter(|path| after.get(*path) != before.get(*path)).collect();
        assert!(different.is_empty(), "{context} is not taken back: {different:?}");
        !is_for_other_stores
    }
}

/// Every command of a group that has none below it, as the manual pages list them.
fn documented() -> BTreeSet<String> {
    let pages = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../man")).expect("manual pages");
    let names: BTreeSet<String> = pages
        .filter_map(|entry| {
            Some(entry.ok()?.file_name().to_str()?.strip_prefix("nats-rs-")?.strip_suffix(".1")?.to_owned())
        })
        .filter(|name| ["store-", "raft-", "backup-"].iter().any(|group| name.starts_with(group)))
        .collect();
    let is_group = |name: &String| names.iter().any(|other| other.starts_with(&format!("{name}-")));
    names.iter().filter(|name| !is_group(name)).cloned().collect()
}

/// The name of the manual page of a command line.
fn page(line: &str) -> String {
    let words =
        line.split(' ').take_while(|word| word.chars().all(|letter| letter.is_ascii_lowercase() || letter == '-'));
    words.collect::<Vec<&str>>().join("-")
}

#[test]
fn every_command_is_walked_through_or_tested_elsewhere() {
    let walked =
        READING.iter().map(|(line, _)| *line).chain(CHANGING.iter().copied()).chain(ON_BACKUPS.iter().copied());
    let known: BTreeSet<String> = walked.chain(ELSEWHERE.iter().copied()).map(page).collect();
    assert_eq!(known, documented());
}

#[test]
fn every_command_works_on_every_store() {
    let fixtures = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures")).expect("fixtures");
    let mut stores: Vec<(String, &str)> = Vec::new();
    for name in fixtures.map(|entry| entry.expect("readable").file_name().to_str().expect("text").to_owned()) {
        match name.as_str() {
            name if name.starts_with("go-store-cluster") => stores.push((name.to_owned(), "s1")),
            name if name.starts_with("go-store") => stores.push((name.to_owned(), "")),
            _ => {}
        }
    }
    assert!(stores.len() >= 14, "{stores:?}");
    if !test_size::is_long() {
        stores.retain(|(name, _)| SAMPLE.iter().any(|(sampled, _)| sampled == name));
    }
    let (next, ran) = (AtomicUsize::new(0), Mutex::new(BTreeSet::new()));
    let work = || {
        while let Some((fixture, part)) = stores.get(next.fetch_add(1, Ordering::Relaxed)) {
            let mut walk = Walk::new(fixture, part);
            let (before, is_thorough) = (files(&walk.store.dir), THOROUGH.contains(&fixture.as_str()));
            let reading =
                READING.iter().filter(|(line, ends)| is_read(fixture, line) && walk.read(line, ends, is_thorough));
            let mut done: Vec<&str> = reading.map(|(line, _)| *line).collect();
            assert!(files(&walk.store.dir) == before, "reading {fixture} has changed it");
            let [verified, planned] =
                ["store verify DIR", "store repair plan DIR"].map(|line| walk.run(line, &[]).expect("for all stores"));
            assert_eq!(verified.status, planned.status, "{fixture}: {verified:?} {planned:?}");
            if is_thorough {
                done.extend(CHANGING.iter().copied().filter(|line| walk.change(line, &before)));
            }
            ran.lock().expect("nobody panics with it").extend(done);
        }
    };
    std::thread::scope(|scope| (0..4).for_each(|_| _ = scope.spawn(work)));
    let ran = ran.into_inner().expect("nobody panics with it");
    let all = READING.iter().map(|(line, _)| *line).chain(CHANGING.iter().copied());
    let never: Vec<&str> = all.filter(|line| !ran.contains(line)).collect();
    assert!(never.is_empty(), "no store has anything for {never:?}");
}

#[test]
fn every_command_works_on_every_backup() {
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures");
    let mut walk = Walk::new("go-store-plain", "");
    for backup in ["go-backup-v1", "go-backup-v2"].map(|name| fixtures.join(name)) {
        for file in ["stream.s2", "stream-noconsumers.s2"].map(|name| backup.join(name)) {
            let before = fs::read(&file).expect("there");
            walk.names.insert("BACKUP", file.to_str().expect("text").to_owned());
            for line in ON_BACKUPS {
                // In the newer form the configuration stands beside the file, and here it doesn't.
                let ends: &[i32] = if line.starts_with("backup to-store") { &[0, 8] } else { FINE };
                assert!(walk.read(line, ends, true), "{line}");
            }
            assert!(fs::read(&file).expect("there") == before, "{}", file.display());
        }
    }
}
