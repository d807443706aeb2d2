//! Faults that hit most or all servers at once, which the ordinary seeds leave out. Each has seeds of its own.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use disk::Disk;
use jetstream_meta::{Request, StreamRecord};
use raft_group::{RaftLog, StreamId};
use store_format::checksum::Hasher;
use store_format::record::RecordKind;
use store_format::scan::{BlockPart, Scanner};

use crate::api::Command;
use crate::leafnodes::FIRST_LEAFNODE_SEED;
use crate::operator::ACCOUNT;
use crate::server::Input;
use crate::world::{MS, SECOND, World};

/// The first seed that has a trial.
pub(crate) const FIRST_TRIAL_SEED: u64 = 1_000_000;

const META_SNAPSHOT: &str = "/data/nats-rs/meta/mark";
/// The stream that is created while the servers that keep their metadata are down.
const LATE: &str = "LATE";

/// What a seed tries beside the ordinary faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trial {
    /// Every replica has damaged records, and each record has a good copy.
    ScatteredDamage,
    /// The same, and some records have no good copy.
    RuinedRecords,
    /// Most servers lose their copy of the meta group.
    LostMeta,
    /// Most servers of a stream do not return until it is rescued.
    LostQuorum,
    /// Interest retention, `AckAll`, `MaxDeliver`, and many reads from followers.
    Deliveries,
    /// Order by key, with or without dead letters.
    Keys,
    /// Dead letters, with or without order by key.
    DeadLetters,
    /// One server has many unreadable sectors, and the others have damaged lengths in their records.
    BadSectors,
    /// Most servers are restored from images, and the other one returns with the history that they have lost.
    RestoredMajority,
    /// A stream is deleted under load while servers fail, and is undeleted.
    Undeletion,
}

impl Trial {
    pub(crate) const ALL: [Self; 10] = [
        Self::ScatteredDamage,
        Self::RuinedRecords,
        Self::LostMeta,
        Self::LostQuorum,
        Self::Deliveries,
        Self::Keys,
        Self::DeadLetters,
        Self::BadSectors,
        Self::RestoredMajority,
        Self::Undeletion,
    ];

    pub(crate) fn of(seed: u64) -> Option<Self> {
        let number = seed.checked_sub(FIRST_TRIAL_SEED).filter(|_| seed < FIRST_LEAFNODE_SEED)?;
        Some(Self::ALL[number as usize % Self::ALL.len()])
    }

    pub(crate) fn damages_records(self) -> bool {
        matches!(self, Self::ScatteredDamage | Self::RuinedRecords | Self::BadSectors)
    }
}

/// A message in the files of a server.
struct Place {
    path: PathBuf,
    /// The offsets that its checksum covers.
    offsets: Vec<usize>,
    /// Those of the lengths of its subject and its headers.
    lengths: Vec<usize>,
}

impl World {
    /// Returns the messages in the blocks of a server.
    fn places(&self, slot: usize, name: &str) -> BTreeMap<u64, Place> {
        let (directory, mut places) = (format!("/data/jetstream/{ACCOUNT}/streams/{name}/msgs/"), BTreeMap::new());
        for (path, bytes) in self.servers[slot].files.disk.files() {
            let number = path.to_str().and_then(|it| it.strip_prefix(&directory)?.strip_suffix(".blk")?.parse().ok());
            for found in number.into_iter().flat_map(|number| Scanner::new(&bytes, Hasher::for_block(name, number))) {
                if let BlockPart::Record { offset, len, record } = found
                    && record.kind == RecordKind::Message
                {
                    let header_len = 22 + record.subject.len()..26 + record.subject.len();
                    let offsets = (0..len).filter(|at| !header_len.contains(at)).map(|at| offset + at).collect();
                    let of_headers = (!record.headers.is_empty()).then_some(offset + header_len.start);
                    let lengths = [offset + 20].into_iter().chain(of_headers).collect();
                    places.insert(record.seq, Place { path: path.clone(), offsets, lengths });
                }
            }
        }
        places
    }

    pub(crate) fn voter_slots(&self, record: &StreamRecord) -> Vec<usize> {
        record.assignment.voters.iter().filter_map(|id| self.slot_of(*id)).collect()
    }

    fn shuffled<T>(&mut self, mut all: Vec<T>) -> Vec<T> {
        (1..all.len()).rev().for_each(|end| all.swap(end, self.below(end + 1)));
        all
    }

    /// Flips bits in records on all replicas of each stream, while the servers run or after all have stopped.
    pub(crate) fn damage_records(&mut self) {
        let is_stopped = self.one_in(2);
        if is_stopped {
            self.settle();
            self.slots().for_each(|slot| self.stop_cleanly(slot));
        } else {
            self.slots().for_each(|slot| self.write_blocks(slot));
        }
        for record in self.records().iter().filter(|record| record.assignment.is_complete()) {
            let slots = self.voter_slots(record);
            let places: Vec<_> = slots.iter().map(|slot| self.places(*slot, record.name())).collect();
            let history = self.history(record.id);
            // A log records a commit with the next entry. A keeper that is killed before cannot vouch for the last messages.
            let vouched =
                if is_stopped { u64::MAX } else { history.floor_at(history.last_write.saturating_sub(20 * MS)) };
            let seqs = places[0].keys().copied().filter(|seq| places.iter().all(|it| it.contains_key(seq)));
            let seqs = history.kept(seqs.filter(|seq| history.acknowledged.contains_key(seq))).collect();
            let (seqs, count) = (self.shuffled(seqs), slots.len() + self.below(5));
            if seqs.len() < slots.len() {
                continue;
            }
            let ruined = if self.profile.trial == Some(Trial::RuinedRecords) { 1 + self.below(2) } else { 0 };
            for (context, seq) in seqs.into_iter().take(count).enumerate() {
                // The turns damage one replica after the other for certain, and any others but the keeper.
                let keeper = (context >= ruined).then(|| (context + 1 + self.below(slots.len() - 1)) % slots.len());
                for (at, slot) in slots.iter().copied().enumerate().filter(|(at, _)| Some(*at) != keeper) {
                    if keeper.is_none() || at == context % slots.len() || !self.one_in(3) {
                        let Place { path, offsets, .. } = &places[at][&seq];
                        let (offset, bit) = (offsets[self.below(offsets.len())], 1 << self.below(8));
                        self.log_line(format_args!("s{slot} {seq} is damaged at {offset} of {}", path.display()));
                        assert!(self.servers[slot].files.disk.flip(path, offset, bit), "the block exists");
                        self.servers[slot].is_disk_bad = true;
                    }
                }
                if keeper.is_none() || seq > vouched {
                    self.history(record.id).ruined.insert(seq);
                }
                if keeper.is_none() {
                    self.count_fault("record damaged on all replicas", slots[0]);
                }
            }
            self.count_fault("different records damaged on all replicas", slots[0]);
        }
        for slot in self.slots() {
            self.start(slot);
            let delay = self.between(0, 4 * SECOND);
            self.schedule_input(slot, delay, Input::Scrub);
        }
        self.load = Some(100 * MS);
    }

    /// Makes a third of the files of one server unreadable, and flips lengths in the blocks of the others, while the servers run or
    /// after all have stopped.
    pub(crate) fn damage_sectors(&mut self) {
        let (is_stopped, victim) = (self.one_in(2), self.any_server());
        if is_stopped {
            self.settle();
            self.slots().for_each(|slot| self.stop_cleanly(slot));
        } else {
            self.slots().for_each(|slot| self.write_blocks(slot));
        }
        for slot in self.slots().filter(|slot| *slot != victim) {
            let places = self.records().iter().flat_map(|it| self.places(slot, it.name()).into_values()).collect();
            for Place { path, lengths, .. } in self.shuffled(places).into_iter().take(4) {
                let (offset, bit) = (lengths[self.below(lengths.len())], 1 << self.below(3));
                assert!(self.servers[slot].files.disk.flip(&path, offset, bit), "the block exists");
                self.count_fault("flipped length", slot);
            }
        }
        let parts: &[&str] = if is_stopped { &["/streams/", "nats-rs/meta"] } else { &[".blk"] };
        for (path, bytes) in self.servers[victim].files.disk.files() {
            if !bytes.is_empty() && parts.iter().any(|part| path.to_string_lossy().contains(part)) && self.one_in(3) {
                let offset = self.below(bytes.len());
                self.log_line(format_args!("s{victim} {} is unreadable at {offset}", path.display()));
                self.servers[victim].files.disk.make_unreadable(&path, offset);
                self.count_fault("unreadable sector", victim);
            }
        }
        self.oracle.revisions.remove(&self.servers[victim].id);
        for slot in self.slots() {
            self.servers[slot].is_disk_bad = true;
            self.start(slot);
        }
        self.load = Some(50 * MS);
    }

    /// Restores two of three servers from images while the third is down. It returns when they have continued, and must keep the
    /// files of its history without serving it.
    ///
    /// What the lost history has promised is void, so the checks go back to the time of the images too.
    pub(crate) fn restore_majority(&mut self) {
        self.settle();
        let late = self.any_server();
        let restored: Vec<_> = self.slots().filter(|slot| *slot != late).collect();
        restored.iter().for_each(|slot| self.take_image(*slot));
        let imaged = (self.oracle.clone(), self.histories.clone(), self.metadata.clone());
        self.continue_history(&self.slots().collect::<Vec<_>>());
        self.settle();
        self.slots().for_each(|slot| self.kill(slot));
        // The clocks of the servers differ by less.
        self.run_for(3 * SECOND);
        // Two quick restarts put terms up to 10 s ahead of the clocks. Restored servers cannot outbid those before then.
        let logs = self.servers.iter().flat_map(|server| server.files.log.states());
        let last_term = logs.map(|state| state.term).max().unwrap_or_default();
        let millis = |slot: &usize| self.servers[*slot].clock(self.now).wall.nanos().unsigned_abs() / 1_000_000;
        let earliest = restored.iter().map(millis).min().unwrap_or_default();
        self.run_for(last_term.saturating_sub(earliest) * MS);
        (self.oracle, self.histories, self.metadata) = imaged;
        for slot in restored.iter().copied() {
            self.servers[slot].files = self.servers[slot].image.take().expect("an image");
            self.start(slot);
        }
        self.count_fault("majority restored from images", late);
        self.oracle.with_lost_history = Some(late);
        self.distrust(late, |_| true, false);
        self.continue_history(&restored);
        self.start(late);
        self.expect("the lost history set aside", 10 * SECOND, |world| {
            let files = world.servers[late].files.disk.files();
            world.any_stream(|_, record| {
                let part = format!("/streams/{}/msgs/", record.name());
                let is_aside = |path: &str| path.contains("/set-aside/") && path.contains(&part);
                (!files.iter().any(|(path, _)| is_aside(&path.to_string_lossy()))).then(|| "it is not".to_owned())
            })
        });
    }

    /// Lets the running servers store messages in all streams, and sometimes restarts them.
    fn continue_history(&mut self, running: &[usize]) {
        self.load = Some(30 * MS);
        for _ in 0..1 + self.below(2) {
            if self.one_in(2) {
                running.iter().for_each(|slot| self.stop_cleanly(*slot));
                running.iter().for_each(|slot| self.start(*slot));
            }
            // A log learns with the second entry that the first is committed. Before that, it is a tail that any leader may replace.
            for _ in 0..2 {
                let start = self.now;
                self.expect("writes", 10 * SECOND, |world| world.any_stream(|world, it| world.lacks_write(it, start)));
            }
            let span = self.between(100 * MS, SECOND);
            self.run_for(span);
        }
    }

    /// Writes what the stores of a server have buffered, and empties their caches.
    fn write_blocks(&mut self, slot: usize) {
        for record in self.records() {
            if let Some(applied) = self.servers[slot].owner_mut(record.id).and_then(|owner| owner.runner.applied()) {
                applied.store_mut().flush().expect("the disk works");
                applied.store_mut().drop_caches();
            }
        }
    }

    /// Checks that all replicas report the same messages as lost, and no other than those without a good copy.
    pub(crate) fn check_losses(&mut self, record: &StreamRecord) {
        let report = |slot: usize| -> BTreeSet<u64> {
            let applied = self.servers[slot].applied(record.id);
            applied.expect("it was read").store().lost().seqs.iter().collect()
        };
        let (history, slots) = (&self.histories[&record.id], self.voter_slots(record));
        let reports: Vec<_> = slots.iter().map(|slot| report(*slot)).collect();
        let wrong = reports.iter().flatten().find(|seq| !history.ruined.contains(seq));
        assert!(wrong.is_none(), "{wrong:?} is reported as lost although it had a good copy: {reports:?}");
        let mut agreed = 0;
        // The log may remove a message between the reports of two replicas.
        for seq in history.not_removed(history.ruined.iter().copied()) {
            let applied = self.servers[slots[0]].applied(record.id);
            // One that is not lost was read from all replicas, and is equal on them.
            let is_lost = !applied.expect("it was read").store().contains(seq);
            let is_agreed = reports.iter().all(|report| report.contains(&seq) == is_lost);
            assert!(is_agreed, "{seq} of {} is lost: {is_lost}, but {slots:?} report {reports:?}", record.name());
            agreed += u64::from(is_lost);
        }
        (0..agreed).for_each(|_| self.count("losses reported by all replicas"));
    }

    /// Lets the starts pass that earlier faults have planned, so that a server which is stopped next stays so.
    pub(crate) fn await_planned_starts(&mut self) {
        self.run_for((self.chaos.end + 1900 * MS).max(self.last_planned_start + MS).saturating_sub(self.now));
    }

    /// Damages the meta group's snapshot or log on a majority, and rescues the group if it has no leader then. With
    /// `is_outdated`, the other servers have missed the creation of a stream.
    pub(crate) fn lose_meta(&mut self, is_outdated: bool) {
        self.await_planned_starts();
        let mut victims = self.shuffled(self.slots().collect());
        let intact = victims.split_off(self.servers.len() / 2 + 1);
        victims.iter().for_each(|slot| self.take_image(*slot));
        // The images get old.
        for _ in 0..4 {
            if let Some(record) = self.pick(self.records()) {
                self.update(&record);
            }
            self.run_for(100 * MS);
        }
        self.oracle.healthy_since = None;
        self.settle();
        let late = is_outdated.then(|| self.create_late(&intact)).flatten();
        let has_copies = self.records().iter().all(|record| intact.iter().any(|slot| self.has_copy(*slot, record)));
        for slot in victims.iter().copied() {
            if self.one_in(2) { self.kill(slot) } else { self.stop_cleanly(slot) }
        }
        for slot in victims {
            let name = self.damage_meta(slot, has_copies);
            self.count_fault(name, slot);
        }
        self.slots().for_each(|slot| self.start(slot));
        self.load = Some(100 * MS);
        self.run_for(3 * SECOND);
        self.rescue_meta();
        if let Some((record, slots)) = late.filter(|(late, _)| self.records().iter().all(|it| it.id != late.id)) {
            self.oracle.forgotten = Some((record, slots));
            self.count("streams forgotten by a rescue");
        }
    }

    /// Stops servers, and lets the others create a stream and fill it. Returns it with its servers.
    fn create_late(&mut self, absent: &[usize]) -> Option<(StreamRecord, Vec<usize>)> {
        absent.iter().for_each(|slot| self.kill(*slot));
        self.run_for(SECOND);
        self.create_stream((LATE, r#""deny_delete":true"#), 2);
        self.operator.may_forget = Some(LATE);
        self.run_for(300 * MS);
        let record = self.records().into_iter().find(|it| it.name() == LATE && it.assignment.is_complete())?;
        let requests = (0..20).map(|_| self.publish(&record)).collect();
        self.send_to_leaders(record.id, requests);
        self.run_for(300 * MS);
        let slots = self.voter_slots(&record);
        slots.iter().for_each(|slot| self.write_blocks(*slot));
        Some(((*record).clone(), slots))
    }

    /// Checks that a stream which the rescued metadata lacks is listed as an orphan, with all its messages.
    ///
    /// Nothing syncs its blocks, so after a power failure the last messages may be only in its log.
    pub(crate) fn check_forgotten(&mut self) {
        let Some((record, slots)) = self.oracle.forgotten.take() else { return };
        for slot in slots {
            let places = self.places(slot, record.name());
            let lost = self.history(record.id).acknowledged.keys().find(|seq| !places.contains_key(seq));
            assert!(lost.is_none(), "a forgotten stream has lost {lost:?} on s{slot}");
            assert!(self.is_orphan(slot, record.name()), "s{slot} does not list an orphan");
        }
    }

    /// The log is one file for all groups, so it is only cut if `has_copies` says that the streams can do without it.
    fn damage_meta(&mut self, slot: usize, has_copies: bool) -> &'static str {
        let (disk, path) = (self.servers[slot].files.disk.clone(), Path::new(META_SNAPSHOT));
        let (bytes, image) = (disk.contents(path).expect("a mark"), self.servers[slot].image.take().expect("an image"));
        let mut logs = self.servers[slot].files.log.states();
        logs.retain(|state| state.identity.stream == StreamId::META);
        self.oracle.untrusted.extend(logs.iter().map(|state| (StreamId::META, state.identity.peer)));
        self.oracle.revisions.remove(&self.servers[slot].id);
        let (offset, log) = (self.below(bytes.len()), logs.into_iter().find(|it| it.last > it.start.index));
        match (self.below(if has_copies { 11 } else { 5 }), log) {
            (0, _) => {
                disk.flip(path, offset, 1 << self.below(8));
                "meta snapshot flipped on a majority"
            }
            (1, _) => {
                disk.insert(path, &bytes[..offset]);
                "meta snapshot truncated on a majority"
            }
            (2, _) => {
                disk.remove_file(path).expect("the disk works");
                "meta snapshot deleted on a majority"
            }
            (3, _) | (4, None) => {
                disk.insert(path, &image.disk.contents(path).expect("a mark"));
                "meta snapshot old on a majority"
            }
            (4, Some(state)) => {
                let index = self.between(state.start.index + 1, state.last);
                self.servers[slot].files.log.damage(state.identity.peer, index);
                "meta log flipped on a majority"
            }
            (kind, _) => {
                self.distrust(slot, |_| true, false);
                let log = &mut self.servers[slot].files.log;
                let name = match kind {
                    5 | 6 => {
                        log.truncate_to(&image.log);
                        "meta log truncated on a majority"
                    }
                    7 | 8 => {
                        *log = image.log;
                        "meta log old on a majority"
                    }
                    _ => {
                        *log = raft_group::MemoryLog::simulated();
                        "meta log deleted on a majority"
                    }
                };
                self.distrust(slot, |_| true, false);
                name
            }
        }
    }

    /// Does what `meta rescue` does, once, unless the meta group has a leader.
    fn rescue_meta(&mut self) {
        if self.has_meta_leader() {
            return self.count("meta groups that needed no rescue");
        }
        self.count("rescues of the meta group");
        // Every server gets the request.
        for slot in self.slots() {
            if self.servers[slot].is_running() {
                self.send_call(slot, MS, ("", None), Command::Meta(Request::RescueMeta));
            }
        }
        self.expect("a meta leader after a rescue", 5 * SECOND, |world| (!world.has_meta_leader()).then(String::new));
    }

    /// Kills most servers of a stream under load, and rescues what has no leader. Then they return.
    pub(crate) fn lose_quorum(&mut self) {
        self.await_planned_starts();
        let Some(record) = self.pick(self.records()) else { return };
        let voters = self.voter_slots(&record);
        let mut victims = self.shuffled(voters);
        victims.truncate(victims.len() / 2 + 1);
        // A rescue loses what only the missing servers have. Without that, everything must stay.
        let is_kept = |world: &Self, record: &StreamRecord| {
            world.slots().any(|slot| !victims.contains(&slot) && world.has_copy(slot, record))
        };
        self.oracle.healthy_since = None;
        self.settle();
        if !self.records().iter().all(|record| is_kept(self, record)) {
            return;
        }
        victims.iter().for_each(|slot| self.kill(*slot));
        self.count_fault("quorum of a stream lost", victims[0]);
        self.load = Some(100 * MS);
        let span = self.between(2 * SECOND, 5 * SECOND);
        self.run_for(span);
        self.rescue_meta();
        for record in self.records() {
            if self.leaders_of(record.id).is_empty() {
                self.count("rescues of streams");
                self.ask_meta(
                    record.name(),
                    Request::RescueStream { account: ACCOUNT.to_owned(), stream: record.name().to_owned() },
                );
            }
        }
        let start = self.now;
        self.expect("writes after a rescue", 10 * SECOND, |world| {
            world.any_stream(|world, it| world.lacks_write(it, start))
        });
        // Together they are a quorum of the old groups.
        let pause = [0, 30 * MS, SECOND][self.below(3)];
        for slot in victims {
            if self.one_in(2) {
                self.empty_disk(slot);
            }
            self.start(slot);
            self.run_for(pause);
        }
        self.run_for(SECOND);
    }
}
