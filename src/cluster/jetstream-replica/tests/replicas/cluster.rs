//! [`Cluster`]: three replicas with different stores and clocks, and a log whose commits are delayed.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Now, Rng, Timestamp};
use disk::{CrashOutcome, SimDisk};
use jetstream::{Delivered, Environment, Input, InputKind, Outputs, Stream, StreamContext, store_config};
use jetstream_api::{ConsumerConfig, StreamConfig};
use jetstream_replica::{Applied, Change, EntryId, FoundSnapshot, Group, LeaderParts, StreamEntry, StreamLeader};
use store::{
    Durability, FileStore, MemoryStore, Purge, ReplicaStore, SnapshotWrite, StoreConfig, StoreLocation, StoredMessage,
};

use crate::picture::Picture;

pub(crate) const START: Timestamp = Timestamp::from_nanos(1_800_000_000_000_000_000);
/// How far the wall clock of each server is ahead.
const SKEWS: [Duration; 3] = [Duration::ZERO, Duration::from_millis(700), Duration::from_millis(300)];

pub(crate) struct Everybody;

impl Environment for Everybody {
    fn has_interest(&self, _subject: &[u8]) -> bool {
        true
    }

    fn pressure(&self, _subject: &[u8]) -> u8 {
        0
    }
}

/// A message to a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Sent {
    pub(crate) to: String,
    pub(crate) reply: String,
    pub(crate) headers: String,
    pub(crate) payload: String,
}

pub(crate) fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// A configuration with a server's defaults, and a long duplicate window.
pub(crate) fn config(fields: &str) -> StreamConfig {
    let mut config: StreamConfig = serde_json::from_str(&format!("{{{fields}}}")).expect("a configuration");
    (config.name, config.subjects) = ("S".to_owned(), vec!["s.>".to_owned()]);
    (config.duplicate_window, config.allow_direct) = (Duration::from_secs(3600).into(), true);
    config
}

pub(crate) fn consumer(name: &str, fields: &str) -> ConsumerConfig {
    let json =
        format!(r#"{{"name":"{name}","durable_name":"{name}","ack_wait":2000000000,"max_waiting":99,{fields}}}"#);
    ConsumerConfig { max_deliver: -1, max_ack_pending: -1, ..serde_json::from_str(&json).expect("a configuration") }
}

pub(crate) fn location(disk: &SimDisk) -> StoreLocation {
    StoreLocation::plain(Arc::new(disk.clone()), Path::new("/data/jetstream/A/streams/S"))
}

/// The settings of a server: each has other blocks.
fn local_config(config: &StreamConfig, server: usize) -> StoreConfig {
    StoreConfig {
        block_len: [900, 400, 2500][server],
        cache_len_max: 3000,
        window_len: 200,
        ..store_config(config, false, Durability::Synced)
    }
}

pub(crate) struct Cluster {
    pub(crate) rng: Rng,
    pub(crate) leader: Option<StreamLeader>,
    leading: usize,
    /// The other two. The first server keeps its messages in memory.
    followers: [Option<Applied>; 3],
    disks: [SimDisk; 3],
    /// The snapshots that are being written.
    snapshots: [Option<SnapshotWrite>; 3],
    log: Vec<(EntryId, Vec<u8>)>,
    pub(crate) term: u64,
    elapsed: Duration,
    pub(crate) sent: Vec<Sent>,
    /// What the first replica to apply each entry looked like then.
    pub(crate) pictures: Vec<Picture>,
    /// Every message of a committed round, by sequence, read from the log alone.
    pub(crate) history: BTreeMap<u64, StoredMessage>,
    /// Whether some rounds take several entries although they are short.
    pub(crate) splits_entries: bool,
    pub(crate) cut_rounds: u64,
}

impl Cluster {
    pub(crate) fn new(config: &StreamConfig, seed: u64) -> Self {
        let disks = [0, 1, 2].map(|server| SimDisk::new(seed + server));
        let followers = [0, 1, 2].map(|server| {
            let store: Box<dyn ReplicaStore> = match local_config(config, server) {
                local if server == 0 => Box::new(MemoryStore::new(local)),
                local => Box::new(FileStore::open(location(&disks[server]), local, START).expect("an empty disk")),
            };
            Some(Applied::new(config.clone(), store).expect("an empty disk"))
        });
        let mut cluster = Self {
            rng: Rng::seeded(seed),
            leader: None,
            leading: 0,
            followers,
            disks,
            snapshots: [None, None, None],
            log: Vec::new(),
            term: 0,
            elapsed: Duration::ZERO,
            sent: Vec::new(),
            pictures: Vec::new(),
            history: BTreeMap::new(),
            splits_entries: false,
            cut_rounds: 0,
        };
        [0, 0, 1, 1, 2, 2].into_iter().for_each(|server| cluster.snapshot(server));
        cluster.elect(usize::try_from(seed % 3).expect("small"));
        cluster
    }

    pub(crate) fn now(&self) -> Now {
        Now { wall: START + self.elapsed + SKEWS[self.leading], mono: Moment::default() + self.elapsed }
    }

    pub(crate) fn below(&mut self, end: usize) -> usize {
        usize::try_from(self.rng.below(end as u64)).expect("small")
    }

    fn with_context<T>(&mut self, act: impl FnOnce(&mut Option<StreamLeader>, &mut StreamContext<'_>) -> T) -> T {
        let (mut outputs, now) = (Outputs::default(), self.now());
        let mut context = StreamContext { now, outputs: &mut outputs, rng: &mut self.rng, environment: &Everybody };
        let result = act(&mut self.leader, &mut context);
        while self.leader.as_mut().is_some_and(|leader| leader.stream().deliver(50, &mut context) == Delivered::More) {
            // Outputs that are too long end a delivery, too.
            if context.outputs.len_bytes() > 1 << 18 {
                break;
            }
        }
        self.sent.extend(outputs.iter().map(|message| Sent {
            to: text(message.to),
            reply: text(message.reply),
            headers: text(message.headers()),
            payload: text(message.payload()),
        }));
        result
    }

    pub(crate) fn lead<T>(&mut self, act: impl FnOnce(&mut StreamLeader, &mut StreamContext<'_>) -> T) -> T {
        self.with_context(|leader, context| act(leader.as_mut().expect("elected"), context))
    }

    pub(crate) fn stream(&mut self) -> &mut Stream {
        self.leader.as_mut().expect("elected").stream()
    }

    pub(crate) fn handle(&mut self, kind: InputKind, (subject, reply): (&str, &str), headers: &str, payload: &str) {
        let headers = if headers.is_empty() { String::new() } else { format!("NATS/1.0\r\n{headers}\r\n\r\n") };
        let [subject, reply, headers, payload] = [subject, reply, &headers, payload].map(str::as_bytes);
        self.lead(|leader, context| leader.stream().handle(&Input { kind, subject, reply, headers, payload }, context));
    }

    /// The responses of a follower to a direct get.
    pub(crate) fn get_from_follower(&mut self, request: &str) -> Vec<String> {
        let (mut outputs, now) = (Outputs::default(), self.now());
        let mut context = StreamContext { now, outputs: &mut outputs, rng: &mut self.rng, environment: &Everybody };
        let (subject, payload) = (b"$JS.API.DIRECT.GET.S", request.as_bytes());
        let input = Input { kind: InputKind::DirectGet, subject, reply: b"r", headers: b"", payload };
        self.followers.iter_mut().flatten().next().expect("two follow").answer_direct_get(
            &input,
            &mut Default::default(),
            &mut context,
        );
        outputs.iter().map(|message| text(message.headers()) + &text(message.payload())).collect()
    }

    pub(crate) fn pass(&mut self, span: Duration) {
        self.elapsed += span;
        self.lead(|leader, context| leader.stream().handle_timer(context).expect("the disk works"));
    }

    /// Ends the leader's round; whether it had changes.
    pub(crate) fn propose(&mut self) -> bool {
        let (now, leader) = (self.now().wall, self.leader.as_mut().expect("elected"));
        let has_changes = leader.recorded_bytes() > 0;
        let entries = leader.take_entries(now);
        assert_eq!(has_changes, !entries.is_empty());
        for bytes in entries {
            let mut entry = StreamEntry::decode(&bytes).expect("valid");
            if self.splits_entries && entry.changes.len() > 1 && self.below(3) == 0 {
                let changes = entry.changes.drain(..entry.changes.len() / 2).collect();
                self.push(StreamEntry { is_continued: true, time: entry.time, changes }.encode());
            }
            self.push(entry.encode());
        }
        has_changes
    }

    pub(crate) fn push(&mut self, bytes: Vec<u8>) {
        self.log.push((EntryId { index: self.log.len() as u64 + 1, term: self.term }, bytes));
    }

    /// Commits the next entry, which the leader applies; whether there was one.
    pub(crate) fn commit(&mut self) -> bool {
        let Some((id, bytes)) = self.log.get(self.pictures.len()).cloned() else { return false };
        self.lead(|leader, context| leader.apply(id, &bytes, context).expect("its own entry"));
        let picture = Picture::of(self.leader.as_mut().expect("elected").applied_mut());
        self.record_applied(id, picture);
        true
    }

    /// Commits until the leader changes nothing more, and lets the followers catch up.
    pub(crate) fn settle(&mut self) {
        while self.propose() | self.commit() {}
        (0..3).for_each(|server| self.follow(server, self.pictures.len()));
    }

    /// Lets a follower apply entries up to an index, with maintenance.
    pub(crate) fn follow(&mut self, server: usize, index: usize) {
        let Some(mut follower) = self.followers[server].take() else { return };
        for at in usize::try_from(follower.last().index).expect("small")..index {
            let (id, bytes) = &self.log[at];
            follower.apply(*id, bytes).expect("a leader has written it");
            self.record_applied(*id, Picture::of(&mut follower));
        }
        follower.store_mut().maintain(START).expect("the disk works");
        self.followers[server] = Some(follower);
    }

    /// Starts a snapshot, or writes the one that was started and does the maintenance that it allows.
    pub(crate) fn snapshot(&mut self, server: usize) {
        let now = self.now();
        let applied = match &mut self.followers[server] {
            Some(follower) => follower,
            None => self.leader.as_mut().expect("it leads").applied_mut(),
        };
        match self.snapshots[server].take() {
            None => {
                self.snapshots[server] = applied.start_snapshot(&Group::default(), now.mono).expect("the disk works")
            }
            Some(request) => {
                applied.handle_snapshot_written(request.run()).expect("the disk works");
                while applied.store_mut().maintain(now.wall).expect("the disk works") {}
            }
        }
    }

    /// Cuts the power of a follower that has a disk, and opens it at its snapshot.
    pub(crate) fn crash(&mut self, server: usize) {
        if server == 0 || self.followers[server].is_none() {
            return;
        }
        let outcome = [CrashOutcome::Lost, CrashOutcome::Kept, CrashOutcome::Mixed(self.term)][self.below(3)];
        (self.disks[server], self.snapshots[server]) = (self.disks[server].after_crash(outcome), None);
        let found = FoundSnapshot::read(location(&self.disks[server]), "S").expect("whole").expect("it began with one");
        let (local, index) = (local_config(&found.config, server), usize::try_from(found.entry.index).expect("small"));
        let mut follower = found.open(&local).expect("it fits");
        if index > 0 {
            assert_eq!(Picture::of(&mut follower), self.pictures[index - 1], "the mark at {index} differs");
        }
        self.followers[server] = Some(follower);
    }

    fn record_applied(&mut self, id: EntryId, picture: Picture) {
        let at = usize::try_from(id.index - 1).expect("small");
        if let Some(first) = self.pictures.get(at) {
            assert_eq!(&picture, first, "replicas differ at {id:?}");
            return;
        }
        let decode = |at: usize| {
            Some(&self.log[at].1)
                .filter(|bytes| !bytes.is_empty())
                .map(|bytes| StreamEntry::decode(bytes).expect("valid"))
        };
        let mut seq = self.pictures.last().map_or(0, |before| before.state.last_seq);
        if decode(at).is_some_and(|entry| !entry.is_continued) {
            let is_part =
                |at: &usize| self.log[*at].0.term == id.term && decode(*at).is_none_or(|entry| entry.is_continued);
            let first = (0..at).rev().take_while(is_part).last().unwrap_or(at);
            for entry in (first..=at).filter_map(decode) {
                let mut timestamp = entry.time;
                for change in &entry.changes {
                    if let Change::Time(time) = change {
                        timestamp = *time;
                    } else if matches!(change, Change::AppendLater(_)) {
                        timestamp = timestamp + Duration::from_nanos(1);
                    }
                    if let Change::Skip { count, .. } = change {
                        seq += count;
                    } else if let Change::Purge(Purge::Below(below)) = change {
                        seq = seq.max(below - 1);
                    } else if let Change::Append { message, .. } | Change::AppendLater(message) = change {
                        seq += 1;
                        let [subject, headers, payload] =
                            [message.subject, message.headers, message.payload].map(<[u8]>::to_vec);
                        self.history.insert(seq, StoredMessage { seq, timestamp, subject, headers, payload });
                    }
                }
            }
        }
        assert_eq!(picture.state.last_seq, seq, "at {id:?}");
        self.pictures.push(picture);
    }

    /// Ends the leadership. Of the entries that are not committed, the next leader has `kept`.
    pub(crate) fn fail_over(&mut self, kept: usize, server: usize) {
        let (applied, ..) = self.with_context(|leader, context| leader.take().expect("elected").resign(context));
        self.followers[self.leading] = Some(applied);
        self.log.truncate(self.pictures.len() + kept);
        let last = self.log.last().and_then(|(_, bytes)| StreamEntry::decode(bytes).ok());
        self.cut_rounds += u64::from(last.is_some_and(|entry| entry.is_continued));
        self.elect(server);
    }

    fn elect(&mut self, server: usize) {
        (self.term, self.leading) = (self.term + 1, server);
        self.push(Vec::new());
        self.follow(server, self.log.len());
        let applied = self.followers[server].take().expect("it follows");
        let parts = LeaderParts {
            applied,
            created: START,
            account: "A".to_owned(),
            domain: None,
            start: store::Position::after(self.term << 32),
        };
        self.with_context(|leader, context| *leader = Some(StreamLeader::new(parts, context).expect("the disk works")));
    }

    /// The committed state.
    pub(crate) fn picture(&self) -> &Picture {
        self.pictures.last().expect("the first entry is committed")
    }
}
