//! [`Purger`]: keeps the log short, and removes the bytes of erased messages and of removed logs from its files.
//!
//! A purge chooses old files, asks the peers with entries in them for snapshots, and then drops the files in steps. It
//! copies only the entries of peers that make no snapshot in time, and only if the disk has room for them.
//!
//! The log is synced before files are removed, so that a power failure cannot undo a compaction that the purge relied
//! on. Writes continue during a step. Only one that replaces entries which are being copied, or resets their log, waits
//! for the copy, and other writes then wait behind it.

use std::ops::RangeInclusive;
use std::time::Duration;

use clock::Moment;

use super::EngineLog;
use super::hook::Unlinked;
use super::old_files::{BetweenWrites, OldFiles};
use super::scan::Place;
use crate::error::Result;
use crate::group::Retention;
use crate::ids::{PeerId, StreamId};

/// An erasure costs a snapshot of every stream that was written to, so the requests of this period share one.
const ERASE_INTERVAL: Duration = Duration::from_secs(30);
/// The same for [`Urgency::Low`].
const LOW_URGENCY_INTERVAL: Duration = Duration::from_mins(5);

/// The log is idle if it grows by less than [`IDLE_BYTES`] in this time.
const IDLE_PERIOD: Duration = Duration::from_secs(5);
const IDLE_BYTES: u64 = 64 << 10;
/// An idle log keeps one file, or this much if that is less. It also keeps [`IDLE_BYTES`] for each peer, because a
/// snapshot costs more than so few entries.
const IDLE_KEPT_BYTES: u64 = 16 << 20;
/// An idle log is not worth copying more than this in a step.
const IDLE_MOVED_BYTES_MAX: u64 = 1 << 20;

/// Snapshots that a purge waits for at a time.
const SNAPSHOTS_MAX: usize = 64;
/// Their syncs delay those of the log. So unless the log is too large, a purge spreads them over this many rounds, each of which
/// lasts until its snapshots are made, but no longer than [`ROUND_MAX`].
const ROUNDS: usize = 64;
const ROUND_MAX: Duration = Duration::from_millis(250);
/// A request is repeated after this time: its replica may not have been open, or may keep entries for a member.
const REPEAT_PAUSE: Duration = Duration::from_secs(1);
/// How long a purge waits for one snapshot.
const SNAPSHOT_WAIT: Duration = Duration::from_secs(5);
/// How long a purge asks further peers.
const ASKING_MAX: Duration = Duration::from_secs(20);
/// The syncs in series until a log is compacted: four of a snapshot that is under way, four of the next, and five of a new file.
const SYNCS_OF_SNAPSHOT: u32 = 13;
const ALLOWANCE_MAX: Duration = Duration::from_secs(60);

/// One step drops one file, or several up to this size.
const STEP_BYTES: u64 = 64 << 20;
/// One step frees this much of the dropped files. A file system that discards blocks holds up all syncs meanwhile, for 0.1 s if
/// it frees a whole file.
const FREED_BYTES: u64 = 4 << 20;
/// With less free space, dropped files are freed at once.
const PACED_FREE_BYTES_MIN: u64 = 2 << 30;
/// The free space that a step needs for new files, and for the state of each peer.
const STEP_FREE_BYTES: u64 = 256 << 10;
const STATE_BYTES: u64 = 128;
/// The pause after a step that found damage or too little space.
const RETRY_PAUSE: Duration = Duration::from_secs(5);
/// The pause after an idle log could not be shortened.
const IDLE_RETRY_PAUSE: Duration = Duration::from_secs(60);

/// How soon compacted entries must leave the files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Urgency {
    /// Within minutes: they have purged messages. Applications purge all the time, with each rollup.
    Low,
    /// With the next erasure that may begin: they have an erased message.
    High,
}

/// What a step of the [`Purger`] depends on.
#[derive(Clone, Copy, Debug)]
pub struct PurgeContext {
    pub now: Moment,
    /// The free space of the disk, with that of the spare file.
    pub free_bytes: u64,
    /// See [`DiskSpace::log_room`](crate::DiskSpace::log_room).
    pub room_bytes: u64,
    /// Whether members catch up from leaders on this server, so that [`Retention::Nothing`] could restart a transfer.
    pub has_claims: bool,
    /// Whether the log may exceed its size for them.
    pub may_grow: bool,
    /// Whether changes wait for the disk. A log that has not grown for that reason is not idle.
    pub is_behind: bool,
    /// How long a sync has taken lately.
    pub sync_time: Duration,
}

impl PurgeContext {
    /// Returns how much longer a snapshot may take on this disk, and a busy log may pause.
    ///
    /// A purge that gave up too early would copy the entries, with a sync for each 512 KiB.
    fn allowance(self) -> Duration {
        disk::sync_allowance(self.sync_time, SYNCS_OF_SNAPSHOT).min(ALLOWANCE_MAX)
    }
}

/// Decides when old files of an [`EngineLog`] are dropped, and drops them. A log has one purger.
#[derive(Debug, Default)]
pub struct Purger {
    purge: Option<Purge>,
    erasure_due: Option<Moment>,
    /// When an erasure of low urgency is due, unless another one comes first.
    low_urgency_due: Option<Moment>,
    /// When the last erasure began.
    erased_at: Option<Moment>,
    paused_until: Moment,
    /// When the log is next checked for idleness, and its size at the last check.
    idle_check: (Moment, u64),
    /// The size of the files of moved entries when they were last rewritten.
    moved_bytes: u64,
    /// The files of the last step, until their space is freed.
    unlinked: Vec<Unlinked>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    Size,
    /// The streams need the space.
    Room,
    Erasure,
    Idleness,
}

#[derive(Debug)]
struct Purge {
    cause: Cause,
    /// The last file of new writes that is dropped.
    last_file: u64,
    /// Whether the files of moved entries are dropped too.
    drops_moved: bool,
    /// `None` until the peers are listed, and again after a pause.
    requests: Option<Requests>,
}

/// The snapshots that a purge waits for.
#[derive(Debug)]
struct Requests {
    began: Moment,
    /// How many peers are asked in one round.
    round_len: usize,
    unasked: Vec<PeerId>,
    /// Each peer, with the times of the first and the last request.
    asked: Vec<(PeerId, Moment, Moment)>,
}

impl Purger {
    /// Has all entries that are compacted by now removed from the files, beginning at `earliest` or later.
    pub fn request_erasure(&mut self, earliest: Moment, urgency: Urgency) {
        let (due, interval) = match urgency {
            Urgency::Low => (&mut self.low_urgency_due, LOW_URGENCY_INTERVAL),
            Urgency::High => (&mut self.erasure_due, ERASE_INTERVAL),
        };
        due.get_or_insert(self.erased_at.map_or(earliest, |last| earliest.max(last + interval)));
    }

    /// Requests an erasure if the files have entries of removed logs, which no other erasure will drop. Their stream is
    /// deleted, or may be deleted later without this server, and then no request can erase its messages.
    ///
    /// It waits while members catch up, because the erasure would copy all entries that they need.
    pub fn review_removed_logs(&mut self, log: &EngineLog, context: PurgeContext, earliest: Moment) {
        let erasure = self.purge.as_ref().filter(|purge| purge.cause == Cause::Erasure);
        let stays = |file| erasure.is_none_or(|erasure| file > erasure.last_file);
        if !context.has_claims && log.last_file_of_removed().is_some_and(stays) {
            self.request_erasure(earliest, Urgency::High);
        }
    }

    /// Requests an erasure if that would remove entries which were written before the server had a key.
    pub fn review_plain_entries(&mut self, log: &EngineLog, now: Moment, is_running: impl Fn(StreamId) -> bool) {
        let is_erasing = self.purge.as_ref().is_some_and(|purge| purge.cause == Cause::Erasure);
        if !is_erasing && log.has_erasable_plain_entries(is_running) {
            self.request_erasure(now, Urgency::High);
        }
    }

    /// Whether a purge is under way, so that the next step should follow soon.
    pub fn is_busy(&self, now: Moment) -> bool {
        !self.unlinked.is_empty() || (self.purge.is_some() && now >= self.paused_until)
    }

    /// Takes one step, and returns the peers that should make a snapshot now.
    ///
    /// # Errors
    /// As [`RaftLog::write`](crate::RaftLog::write). After [`Error::Unreadable`](crate::Error::Unreadable) the log
    /// continues, and can be purged once that entry is gone.
    pub fn step(
        &mut self,
        log: &EngineLog,
        context: PurgeContext,
        between_writes: BetweenWrites<'_>,
    ) -> Result<Vec<(PeerId, Retention)>> {
        log.shared.check()?;
        // A write without space holds up the log, and this one can wait.
        if context.free_bytes >= STEP_FREE_BYTES {
            log.record_if_all_sealed(between_writes)?;
        }
        let now = context.now;
        let is_large = log.needs_purge();
        let lacks_room = log.exceeds(context.room_bytes) && !context.has_claims;
        if self.free_space(log, context) || now < self.paused_until {
            return Ok(Vec::new());
        }
        if is_large && context.has_claims && context.may_grow {
            self.pause(now + REPEAT_PAUSE);
            return Ok(Vec::new());
        }
        if self.purge.is_none() {
            self.purge = self.begin(log, context, between_writes)?;
        }
        let Some(purge) = &mut self.purge else { return Ok(Vec::new()) };
        let places = purge.places();
        let requests = purge.requests.get_or_insert_with(|| {
            let unasked = log.peers();
            let round_len = if is_large || lacks_room { SNAPSHOTS_MAX } else { (unasked.len() / ROUNDS).max(2) };
            Requests { began: now, round_len, unasked, asked: Vec::new() }
        });
        // A leader that keeps entries for a member can mostly drop them a moment later.
        let pause = if lacks_room { Duration::ZERO } else { REPEAT_PAUSE };
        let wanted = requests.advance(now, pause, context.allowance(), |peer| log.has_entries_in(peer, &places));
        if requests.asked.is_empty() && requests.unasked.is_empty() {
            self.drop_next(log, context, between_writes)?;
        }
        // A member that is a moment behind should not need a transfer because another stream has erased a message.
        let retention = |is_repeated: bool| {
            if is_large || (is_repeated && !context.has_claims) { Retention::Nothing } else { Retention::ForMembers }
        };
        Ok(wanted.into_iter().map(|(peer, is_repeated)| (peer, retention(is_repeated))).collect())
    }

    /// Completes a requested erasure without waiting for snapshots, if the disk has room. The server is stopping. One of low
    /// urgency that has not begun is left to the next start.
    pub fn finish(&mut self, log: &EngineLog, context: PurgeContext, between_writes: BetweenWrites<'_>) -> Result<()> {
        log.shared.check()?;
        if self.purge.take().is_some_and(|purge| purge.cause == Cause::Erasure) || self.erasure_due.is_some() {
            self.erasure_due = Some(context.now);
            self.paused_until = context.now;
            self.purge = self.begin(log, context, between_writes)?;
            while self.purge.is_some() && context.now >= self.paused_until {
                self.drop_next(log, context, between_writes)?;
            }
        }
        self.unlinked.clear();
        Ok(())
    }

    /// Frees a part of the dropped files, or all if the log outgrows the purge. Returns whether the step ends with that.
    fn free_space(&mut self, log: &EngineLog, context: PurgeContext) -> bool {
        let is_outgrown = log.shared.bytes(0) > log.settings.purge_bytes / 8 * 9;
        let is_small = self.unlinked.iter().map(|(_, length)| length).sum::<u64>() <= FREED_BYTES;
        if is_outgrown || is_small || context.free_bytes < PACED_FREE_BYTES_MIN {
            self.unlinked.clear();
        }
        let Some((file, length)) = self.unlinked.last_mut() else { return false };
        *length = length.saturating_sub(FREED_BYTES);
        if *length == 0 || file.set_len(*length).is_err() {
            self.unlinked.pop();
        }
        true
    }

    /// Returns the purge that is due.
    fn begin(
        &mut self,
        log: &EngineLog,
        context: PurgeContext,
        between_writes: BetweenWrites<'_>,
    ) -> Result<Option<Purge>> {
        let now = context.now;
        let settings = log.settings;
        let closed = log.closed_files();
        let moved_bytes = log.shared.bytes(1);
        let kept_bytes = settings.file_bytes.min(IDLE_KEPT_BYTES);
        let purge = |cause, last_file, drops_moved| Ok(Some(Purge { cause, last_file, drops_moved, requests: None }));
        let may_begin_file = context.free_bytes >= STEP_FREE_BYTES;
        let dues = [self.erasure_due, self.low_urgency_due.filter(|_| !context.has_claims)];
        if may_begin_file && dues.into_iter().flatten().any(|due| due <= now) {
            self.erasure_due = None;
            self.low_urgency_due = None;
            self.erased_at = Some(now);
            log.begin_file(between_writes)?;
            return purge(Cause::Erasure, log.last_closed_file(), true);
        }
        let has_short_file = closed.is_empty() && log.has_room_for(0) && may_begin_file;
        if log.exceeds(context.room_bytes) && !context.has_claims && (!closed.is_empty() || has_short_file) {
            if has_short_file {
                log.begin_file(between_writes)?;
            }
            return purge(
                Cause::Room,
                log.last_closed_file(),
                moved_bytes > settings.file_bytes.max(2 * self.moved_bytes),
            );
        }
        if log.needs_purge() {
            // Only the oldest quarter, so that busy streams have made their snapshots by themselves.
            let mut left_bytes = log.shared.bytes(0);
            let last = closed.iter().find(|(_, bytes)| {
                left_bytes = left_bytes.saturating_sub(*bytes);
                left_bytes <= settings.purge_bytes / 4 * 3
            });
            if let Some(&(last_file, _)) = last.or(closed.last()) {
                let drops_moved = moved_bytes > (settings.purge_bytes / 8).max(2 * self.moved_bytes);
                return purge(Cause::Size, last_file, drops_moved);
            }
        }
        if now < self.idle_check.0 {
            return Ok(None);
        }
        let bytes = log.used_bytes();
        let (_, bytes_before) =
            std::mem::replace(&mut self.idle_check, (now + IDLE_PERIOD + context.allowance(), bytes));
        let is_idle = bytes.abs_diff(bytes_before) < IDLE_BYTES && !context.has_claims && !context.is_behind;
        if !is_idle || bytes <= kept_bytes || bytes <= kept_bytes + IDLE_BYTES * log.peers().len() as u64 {
            return Ok(None);
        }
        let closed_bytes: u64 = closed.iter().map(|(_, bytes)| bytes).sum();
        if may_begin_file && log.shared.bytes(0) >= closed_bytes + kept_bytes / 2 {
            log.begin_file(between_writes)?;
        }
        purge(Cause::Idleness, log.last_closed_file(), moved_bytes >= kept_bytes / 2)
    }

    /// Drops the next files of the purge, or ends it.
    fn drop_next(&mut self, log: &EngineLog, context: PurgeContext, between_writes: BetweenWrites<'_>) -> Result<()> {
        let Some(purge) = &mut self.purge else { return Ok(()) };
        let now = context.now;
        let mut bytes = 0;
        let step = log.closed_files().into_iter().take_while(|&(number, file_bytes)| {
            let is_first = bytes == 0;
            bytes += file_bytes;
            number <= purge.last_file && (is_first || bytes <= STEP_BYTES)
        });
        let files = match step.last() {
            Some((number, _)) => OldFiles::Appended(number),
            None if purge.drops_moved => OldFiles::Moved,
            None => {
                if purge.cause == Cause::Erasure {
                    log.record_erased(purge.last_file, between_writes)?;
                }
                self.purge = None;
                self.idle_check = (now + IDLE_PERIOD + context.allowance(), log.used_bytes());
                return Ok(());
            }
        };
        let is_idle = purge.cause == Cause::Idleness;
        // Writes continue meanwhile, and one without space holds up the log.
        let bytes_max = (context.free_bytes / 4).min(if is_idle { IDLE_MOVED_BYTES_MAX } else { u64::MAX });
        let has_room = context.free_bytes >= STEP_FREE_BYTES + STATE_BYTES * log.peers().len() as u64;
        // The last step of an erasure drops the last files from before it.
        let is_last_of_erasure = purge.cause == Cause::Erasure && matches!(files, OldFiles::Moved);
        let cleared = if is_last_of_erasure { log.peers_with_compacted_plain_entries() } else { Vec::new() };
        let dropped = if has_room { log.drop_files(files, bytes_max, between_writes) } else { Ok(None) };
        let dropped = dropped.map(|unlinked| unlinked.map(|files| self.unlinked = files).is_some());
        match (&dropped, files) {
            (Ok(true), OldFiles::Appended(_)) => {}
            (Ok(true), OldFiles::Moved) => {
                purge.drops_moved = false;
                log.plain.clear(&cleared);
                self.moved_bytes = log.shared.bytes(1);
            }
            (Ok(false) | Err(_), _) if is_idle => {
                self.purge = None;
                self.idle_check.0 = now + IDLE_RETRY_PAUSE;
            }
            (Ok(false) | Err(_), _) => self.pause(now + RETRY_PAUSE),
        }
        dropped.map(drop)
    }

    fn pause(&mut self, until: Moment) {
        self.paused_until = until;
        if let Some(purge) = &mut self.purge {
            purge.requests = None;
        }
    }
}

impl Purge {
    /// Returns the places of the entries that would be copied without a snapshot.
    fn places(&self) -> RangeInclusive<Place> {
        let first = if self.drops_moved { Place::default() } else { Place::FIRST_APPENDED };
        first..=Place::end_of(self.last_file)
    }
}

impl Requests {
    /// Returns the peers to ask now, each with whether it was first asked a [`REPEAT_PAUSE`] ago.
    fn advance(
        &mut self,
        now: Moment,
        pause: Duration,
        allowance: Duration,
        has_old_entries: impl Fn(PeerId) -> bool,
    ) -> Vec<(PeerId, bool)> {
        let mut wanted = Vec::new();
        self.asked.retain(|&(peer, first, _)| now < first + SNAPSHOT_WAIT + allowance && has_old_entries(peer));
        for (peer, first, last) in self.asked.iter_mut().filter(|(_, _, last)| now >= *last + pause) {
            *last = now;
            wanted.push((*peer, now >= *first + REPEAT_PAUSE));
        }
        if now >= self.began + ASKING_MAX + allowance {
            self.unasked.clear();
        }
        let mut in_round = self.asked.iter().filter(|(_, first, _)| now < *first + ROUND_MAX).count();
        while self.asked.len() < SNAPSHOTS_MAX
            && in_round < self.round_len
            && let Some(peer) = self.unasked.pop()
        {
            if has_old_entries(peer) {
                self.asked.push((peer, now, now));
                wanted.push((peer, false));
                in_round += 1;
            }
        }
        wanted
    }
}
