//! Removing many messages at once: purge, expiry, and limits that were lowered.

use clock::Timestamp;
use store_format::checksum::Hasher;
use store_format::record::Record;
use store_scan::block_scan::Edge;
use store_scan::consumer::Durability;
use store_scan::filter::Filter;

use super::enforcement::Enforcer;
use super::limit_tombstones::{LimitTombstones, RemovedBy};
use super::{Backing, Block, BlockStore, Content, PendingWork};
use crate::config::StoreConfig;
use crate::error::Result;
use crate::expiry::lives_for_ever;
use crate::ledger::Position;
use crate::message::StoredMessage;
use crate::state::{Purge, Purged};

impl<B: Backing> BlockStore<B> {
    /// Removes many messages. The last sequence stays.
    ///
    /// # Errors
    /// [`crate::Error::BeginsTooHigh`] where the next message would have a sequence without a future; the disk fails or is full, or the store is poisoned. Part
    /// of the messages may be gone then.
    pub fn purge(&mut self, what: &Purge) -> Result<Purged> {
        self.ledger.check_healthy()?;
        let last_seq = what.last_seq_after(self.catalog.last().seq)?;
        let is_all = matches!(what, Purge::All) || matches!(what, Purge::Below(seq) if *seq > self.catalog.last().seq);
        // A purge of everything reads no block, so it also ends removals that would stay overdue.
        if !is_all {
            Enforcer::of(self).check_current()?;
        }
        self.record_purge_of_lost(what)?;
        let before = self.catalog.msgs();
        let purged = match what {
            Purge::Below(seq) if !is_all => self.purge_below(*seq),
            Purge::All | Purge::Below(_) => self.purge_all(Edge { seq: last_seq, ..self.catalog.last() }),
            Purge::Matching { filter, .. } | Purge::Keeping { filter, .. } => {
                let (to, count_max) = self.extent(what);
                self.purge_matching(filter, to, count_max)
            }
        };
        // A part may be gone, which the next sync and the next state must include.
        purged.inspect_err(|_| _ = self.ledger.assign())?;
        if matches!(what, Purge::All | Purge::Below(_)) {
            let to = self.extent(what).0.min(self.catalog.last().seq);
            if let Some(snapshots) = &mut self.snapshots {
                snapshots.repair.remove_missing(0, to);
            }
        }
        let position = self.change()?;
        Ok(Purged { msgs: before - self.catalog.msgs(), position })
    }

    /// Writes tombstones for all that limits and expiry have taken.
    pub(super) fn write_expiry_tombstones(&mut self) -> Result<()> {
        let expired = std::mem::take(&mut self.pending.expired);
        for (first, last) in expired.ranges() {
            self.pending.removed_by_limits.insert_range(first, last);
        }
        LimitTombstones::of(self).write()
    }

    /// Up to which sequence a purge removes messages, and how many at the most.
    pub(super) fn extent(&self, what: &Purge) -> (u64, u64) {
        match what {
            Purge::All => (u64::MAX, u64::MAX),
            Purge::Below(seq) => (seq.saturating_sub(1), u64::MAX),
            Purge::Matching { below, .. } => (below.map_or(u64::MAX, |below| below.saturating_sub(1)), u64::MAX),
            Purge::Keeping { filter, keep } => {
                let total = self.catalog.durable_total(std::slice::from_ref(filter), &self.ledger);
                (u64::MAX, total.saturating_sub(*keep))
            }
        }
    }

    /// Removes everything and pins `last` as the last sequence used, in one step as far as crashes are concerned.
    pub(super) fn purge_all(&mut self, last: Edge) -> Result<()> {
        if !B::IS_VOLATILE && self.is_applying() {
            return self.retire_all(last);
        }
        let number = self.catalog.blocks().back().map_or(0, |block| block.number) + 1;
        let pin = Record::tombstone(last.seq, last.time);
        let mut bytes = Vec::new();
        if !B::IS_VOLATILE && last.seq > 0 {
            pin.encode(&Hasher::for_block(&self.config.name, number), &mut bytes);
        }
        if self.high_water.may_name_block() {
            // Else the first block would count as lost after a crash.
            self.high_water.set_purging_below(last.seq + 1);
            self.record_high_water(true);
        }
        for index in 0..self.catalog.blocks().len() {
            self.message_holds.keep(self.catalog.blocks(), index, &self.backing);
        }
        let replaced = self.backing.replace_all(number, &bytes);
        let is_replaced_at_once = replaced.is_ok();
        let replaced = match replaced {
            Err(error) if error.is_disk_full() => self.replace_one_by_one(number, &mut bytes, last),
            replaced => replaced,
        };
        if let Err(error) = replaced {
            self.ledger.poison(error.to_string());
            return Err(error);
        }
        let content = if B::IS_VOLATILE { Content::in_memory(0) } else { Content::default() };
        let mut block = Block::with_content(number, last, content);
        block.raw_len = Some(bytes.len());
        if let Some(content) = &mut block.content {
            content.push_bytes(&bytes);
        }
        for index in 0..self.catalog.blocks().len() {
            self.save_for_holds(index);
        }
        self.catalog.replace_blocks(block);
        self.forget_messages(last);
        self.pending = PendingWork { revoked: self.pending.revoked.take(), ..PendingWork::default() };
        if bytes.is_empty() && last.seq > 0 && !B::IS_VOLATILE {
            self.pending.tombstones.push_back((last.seq, last.time));
        } else if is_replaced_at_once {
            self.end_purge();
        }
        Ok(())
    }

    /// As [`BlockStore::purge_all`], but the files stay until a snapshot no longer lists them.
    fn retire_all(&mut self, last: Edge) -> Result<()> {
        self.catalog.restart_after(last);
        if let Err(error) = self.rotate() {
            self.ledger.poison(error.to_string());
            return Err(error);
        }
        while self.catalog.blocks().len() > 1 {
            self.retire_block(0);
        }
        self.forget_messages(last);
        self.pending = PendingWork { retired: std::mem::take(&mut self.pending.retired), ..PendingWork::default() };
        if last.seq > 0 { self.write_tombstone(last.seq, last.time) } else { Ok(()) }
    }

    /// Forgets all messages, after their blocks were removed.
    fn forget_messages(&mut self, last: Edge) {
        self.usage.removed_many(self.catalog.msgs(), self.catalog.bytes());
        self.catalog.clear(last);
        self.side.clear();
        self.lost.forget_read_failure(|_| true);
        if self.pending.overdue.take().is_some() {
            self.lost.removal_failure = None;
        }
        self.ledger.revoke_from(0);
        self.maintenance.rewriting = None;
    }

    /// As [`Backing::replace_all`] if there is no space for another file: it removes the others first. If it still cannot create
    /// the file, it clears `bytes`, and the first write creates it.
    ///
    /// A crash may leave some of the blocks. The next start removes them.
    fn replace_one_by_one(&mut self, number: u64, bytes: &mut Vec<u8>, last: Edge) -> Result<()> {
        self.high_water.set_purging_below(last.seq + 1);
        self.record_high_water(true);
        self.backing.remove_state()?;
        let mut numbers: Vec<u64> = self.catalog.blocks().iter().map(|block| block.number).collect();
        numbers.extend(self.pending.retired.iter().filter(|retired| !retired.is_removed).map(|retired| retired.number));
        numbers.sort_unstable();
        let Some((newest, others)) = numbers.split_last() else { return Ok(()) };
        numbers.iter().try_for_each(|number| self.backing.wipe_copies(*number))?;
        for number in others {
            self.backing.remove_block(*number)?;
        }
        match self.backing.replace_all(number, bytes) {
            Err(error) if error.is_disk_full() => {}
            replaced => return replaced,
        }
        self.backing.remove_block(*newest)?;
        self.backing.begin_unmade(number);
        bytes.clear();
        Ok(())
    }

    /// Removes an empty block and its file. A replica keeps the file until a snapshot no longer lists it.
    pub(super) fn discard_block(&mut self, index: usize) -> Result<()> {
        if self.is_applying() {
            self.retire_block(index);
            return Ok(());
        }
        let Some(block) = self.catalog.blocks().get(index) else { return Ok(()) };
        self.message_holds.keep(self.catalog.blocks(), index, &self.backing);
        assert!(block.is_empty(), "the file has no live message");
        self.backing.wipe_copies(block.number)?;
        self.backing.remove_block(block.number)?;
        self.catalog.remove_block(index);
        Ok(())
    }

    /// Removes everything below a sequence that is not above the last.
    fn purge_below(&mut self, seq: u64) -> Result<()> {
        debug_assert!(seq <= self.catalog.last().seq);
        let whole = self.catalog.blocks().partition_point(|block| block.last.seq < seq).min(self.catalog.last_index());
        LimitTombstones::of(self).write()?;
        // First the tombstones of what stays in a file, then the files that go whole.
        let mut next = 0;
        while let Some(below) = self.catalog.blocks()[whole].next_live(next).filter(|live| *live < seq) {
            next = below + 1;
            if let Some(time) = self.take_out(whole, below)? {
                self.record_purged(whole);
                self.write_tombstone(below, time)?;
            }
        }
        let is_announced = !B::IS_VOLATILE && !self.is_applying();
        for index in 0..whole {
            if self.catalog.blocks()[index].records.is_none() {
                // Its tombstones are only known then.
                self.ensure_loaded(index)?;
            }
            let mut next = 0;
            while let Some(below) = self.catalog.blocks()[index].next_live(next) {
                next = below + 1;
                self.take_out(index, below)?;
                if is_announced {
                    // If a later message cannot be read, this one is gone all the same, although it has no tombstone.
                    self.high_water.set_purging_below(next);
                }
            }
            if is_announced {
                // If a later block cannot be read, maintenance removes the file of this one.
                self.high_water.set_purging_below(self.catalog.blocks()[index].last.seq + 1);
            }
            for (seq, time) in self.needed_tombstones(index) {
                self.write_tombstone(seq, time)?;
            }
        }
        if whole == 0 {
            return self.drop_if_empty(seq);
        }
        self.outdate_index(seq - 1, self.catalog.last().time)?;
        // A power cut may bring back some of the removed files, whose messages have no tombstones. So the high-water
        // mark announces the purge first, and the next start finishes it.
        self.high_water.set_purging_below(seq);
        self.record_high_water(true);
        for _ in 0..whole {
            self.discard_block(0)?;
        }
        // Later marks are not synced, and a power cut may tear both slots. By then the files must be gone for good.
        if is_announced {
            // Other files may have messages below `seq` without tombstones, or another sync may have this directory.
            let has_others = self.pending.retired.iter().any(|retired| !retired.is_removed) || self.ledger.is_syncing();
            match self.sync_files() {
                Err(error) if !error.is_disk_full() => return Err(error),
                Ok(_) if !has_others => self.end_purge(),
                Ok(_) | Err(_) => {}
            }
        }
        self.drop_if_empty(seq)
    }

    /// Finishes a purge that a crash has cut.
    pub(crate) fn finish_purge(&mut self, below: u64) -> Result<()> {
        match below {
            _ if below <= self.catalog.first().seq => Ok(()),
            _ if below > self.catalog.last().seq => self.purge_all(self.catalog.last()),
            _ => self.purge_below(below),
        }
    }

    /// Removes up to `count_max` messages up to sequence `to` that a filter stands for, oldest first.
    fn purge_matching(&mut self, filter: &Filter, to: u64, count_max: u64) -> Result<()> {
        if let Some(seq) = filter.literal().and_then(|subject| self.catalog.subjects().get(subject)?.only_seq()) {
            // Nothing has to be looked for.
            let index = self.catalog.live_index(seq).filter(|_| seq <= to && count_max > 0);
            let Some(index) = index else { return Ok(()) };
            self.record_purged(index);
            return self.remove_with_tombstone(RemovedBy::Other, index, seq);
        }
        let filters = std::slice::from_ref(filter);
        let mut left = count_max;
        let mut next = self.catalog.first_block_with(filters, self.catalog.purge_start(filter), to);
        while let Some(index) = next.filter(|_| left > 0) {
            let number = self.catalog.blocks().get(index).map_or(u64::MAX, |block| block.number);
            for seq in self.reader().matches_in(index, filters, to)? {
                if left == 0 {
                    break;
                }
                left -= 1;
                let Some(index) = self.catalog.live_index(seq) else { continue };
                self.record_purged(index);
                self.remove_with_tombstone(RemovedBy::Other, index, seq)?;
            }
            // Blocks that became empty have left the catalog.
            let index = self.catalog.blocks().partition_point(|block| block.number <= number);
            next = self.catalog.next_block_with(filters, index, to);
        }
        if left > 0 {
            self.catalog.record_purged_to(filter, to);
        }
        Ok(())
    }

    /// Removes what has become too old by `now`: by the limit of the stream, or by a message's own time to live.
    /// Returns how many messages went.
    ///
    /// # Errors
    /// The disk fails, or the store is poisoned.
    pub fn expire(&mut self, now: Timestamp) -> Result<u64> {
        self.expire_some(now, u64::MAX)
    }

    /// As [`BlockStore::expire`], but no more than `msgs_max` messages, so that many do not keep the caller. There are more
    /// while [`BlockStore::next_deadline`] is not after `now` and this removes any.
    ///
    /// # Errors
    /// The disk fails, or the store is poisoned.
    pub fn expire_some(&mut self, now: Timestamp, msgs_max: u64) -> Result<u64> {
        self.expire_up_to(now, msgs_max, u64::MAX)
    }

    /// As [`BlockStore::expire_some`], but no message after `last_seq`: a leader has not seen those when it decided.
    ///
    /// # Errors
    /// The disk fails, or the store is poisoned.
    pub fn expire_up_to(&mut self, now: Timestamp, msgs_max: u64, last_seq: u64) -> Result<u64> {
        self.ledger.check_healthy()?;
        Enforcer::of(self).check_current()?;
        let before = self.catalog.msgs();
        let expired = self.remove_expired(now, msgs_max, last_seq.min(self.visible_last()));
        if self.catalog.msgs() != before {
            self.change()?;
        }
        expired.map(|()| before - self.catalog.msgs())
    }

    fn remove_expired(&mut self, now: Timestamp, mut left: u64, last_seq: u64) -> Result<()> {
        if let Some(age_max) = self.config.limits.age_max {
            match self.config.allows_ttl {
                true => self.expire_mortals(now, now - age_max, last_seq, &mut left)?,
                false => self.expire_before(now - age_max, last_seq, &mut left)?,
            }
        }
        self.check_due(now, left)?;
        while left > 0
            && let Some((due_at, seq)) = self.side.expiries.next().filter(|(due_at, _)| *due_at <= now)
        {
            if seq > last_seq {
                break;
            }
            match self.catalog.live_index(seq) {
                Some(index) => self.remove_with_tombstone(RemovedBy::Other, index, seq)?,
                None => self.side.expiries.remove(seq),
            }
            left -= 1;
            debug_assert!(self.side.expiries.next() != Some((due_at, seq)));
        }
        Ok(())
    }

    /// The messages that [`BlockStore::expire`] would remove, ascending.
    pub fn expired(&mut self, now: Timestamp) -> Result<Vec<u64>> {
        let mut seqs = std::collections::BTreeSet::new();
        if let Some(age_max) = self.config.limits.age_max {
            let allows_ttl = self.config.allows_ttl;
            let mut next = self.side.next_to_age(self.catalog.first(), allows_ttl).seq;
            while let Some(seq) = self.reader().next_match(&[], next)? {
                next = seq + 1;
                let read = |record: &Record<'_>| (record.timestamp, allows_ttl && lives_for_ever(record.headers));
                let Some((time, is_immortal)) = self.reader().read_record(seq, read)? else { continue };
                if time > now - age_max {
                    break;
                }
                if !is_immortal {
                    seqs.insert(seq);
                }
            }
        }
        self.check_due(now, u64::MAX)?;
        let due = self.side.expiries.iter().take_while(|(due_at, _)| *due_at <= now).map(|(_, seq)| seq);
        let last = self.visible_last();
        seqs.extend(due.filter(|seq| *seq <= last));
        Ok(seqs.into_iter().collect())
    }

    /// As [`BlockStore::expire_before`] where some messages may live for ever: those are stepped over, and not looked at again.
    fn expire_mortals(&mut self, now: Timestamp, limit: Timestamp, last_seq: u64, left: &mut u64) -> Result<()> {
        let mut message = StoredMessage::default();
        let mut next = self.side.aging.seq.max(self.catalog.first().seq);
        while let Some(seq) = self.reader().next_match(&[], next)? {
            if !self.reader().load_seq_into(seq, &mut message)? {
                next = seq + 1;
                continue;
            }
            if message.timestamp > limit || seq > last_seq || *left == 0 {
                self.side.aging = Edge { seq, time: message.timestamp };
                return Ok(());
            }
            next = seq + 1;
            if lives_for_ever(&message.headers) {
                continue;
            }
            *left -= 1;
            let Some(index) = self.reader().live_block(seq)? else { continue };
            self.remove_by_age(index, seq)?;
        }
        let seq = next.max(self.visible_last() + 1);
        // What is still in flight may be old, as messages of a mirror are; others are looked at when they come.
        let time = if seq > self.catalog.last().seq { now } else { self.catalog.loaded_time(seq).unwrap_or(now) };
        self.side.aging = Edge { seq, time };
        Ok(())
    }

    fn expire_before(&mut self, limit: Timestamp, last_seq: u64, left: &mut u64) -> Result<()> {
        while *left > 0 {
            let first = self.catalog.first();
            if first.seq > last_seq || first.time > limit {
                return Ok(());
            }
            *left -= 1;
            let Some(index) = self.reader().live_block(first.seq)? else { continue };
            self.remove_by_age(index, first.seq)?;
        }
        Ok(())
    }

    /// Removes a message that is too old. It needs no tombstone: time does not go back, so it expires again, if it still may.
    ///
    /// The exception is one that follows a message which lives for ever. A start applies the other limits first. They would count the
    /// expired message, and remove the older one in its place.
    fn remove_by_age(&mut self, index: usize, seq: u64) -> Result<()> {
        if seq > self.catalog.first().seq && self.config.limits.push_out() && !self.is_applying() {
            return self.remove_with_tombstone(RemovedBy::Other, index, seq);
        }
        if self.take_out(index, seq)?.is_some() && !B::IS_VOLATILE {
            self.pending.expired.insert(seq);
        }
        // A start that misses a block of an unchanged store reports it as lost, unless the block's last sequence has expired. If
        // that was deleted or skipped, it may still be young. A tombstone shows that the store has changed.
        let emptied = self.catalog.blocks().get(index).filter(|block| block.is_empty()).map(|block| block.last);
        if let Some(last) = emptied.filter(|last| last.seq != seq)
            && index < self.catalog.last_index()
            && !self.is_applying()
        {
            self.write_tombstone(seq, last.time)?;
        }
        self.drop_if_empty(seq)
    }

    /// When something expires next, and why.
    pub fn next_deadline(&self) -> Option<(Timestamp, &'static str)> {
        let next = self.side.next_to_age(self.catalog.first(), self.config.allows_ttl);
        let has_messages = next.seq <= self.catalog.last().seq;
        let by_age = self.config.limits.age_max.filter(|_| has_messages).map(|age| (next.time + age, "maximum age"));
        let by_ttl = self.side.expiries.next().map(|(due_at, _)| (due_at, "time to live"));
        [by_age, by_ttl].into_iter().flatten().min()
    }

    /// Takes over a changed configuration; limits that were lowered take effect at once.
    ///
    /// The block size stays, as it does until a restart in the Go server. Blocks that are full are compressed, or not, by
    /// [`BlockStore::maintain`].
    ///
    /// # Errors
    /// The disk fails, or the store is poisoned.
    pub fn update_config(&mut self, config: StoreConfig) -> Result<Position> {
        self.ledger.check_healthy()?;
        Enforcer::of(self).check_current()?;
        // It may fail, and the old configuration stays in force then.
        if config.allows_ttl != self.config.allows_ttl {
            self.switch_expiries(config.allows_ttl)?;
        }
        let block_len = self.config.block_len;
        if config.is_compressed != self.config.is_compressed {
            self.start_resealing();
        }
        if config.limits != self.config.limits {
            // Messages that the old limits removed have no tombstones. Under wider limits, a crash would bring them
            // back.
            self.write_expiry_tombstones()?;
        }
        let durability = if self.is_applying() { Durability::Written } else { config.durability };
        self.config = StoreConfig { block_len, durability, has_memory_sizes: self.config.has_memory_sizes, ..config };
        Enforcer::of(self).enforce_limits()?;
        // The store is known again by the file of its configuration, too, which is another one now.
        self.record_high_water(false);
        self.change()
    }
}
