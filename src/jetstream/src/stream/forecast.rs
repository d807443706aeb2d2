//! [`Forecast`]: what a store will hold once the messages in flight are durable.
//!
//! Limits and rollups remove messages only then, because a crash must not take both the old message and the new one. But the checks
//! of the next message must see their effects now, or its response would depend on which messages share a sync. A forecast reads the
//! messages that will go, so it is made only when it can change a result, and is continued from one message to the next.

use std::collections::{BTreeMap, BTreeSet};

use jetstream_api::headers::Rollup;
use store::{Filter, Limits, Occupancy, Position, Result, StreamStore};

use super::in_flight::{Entry, InFlight, Outcome};

#[derive(Debug, Default)]
pub(super) struct Forecast {
    limits: Limits,
    /// The store's durable position and bytes, by which any other change than an append shows.
    basis: (Position, u64),
    /// The last change that it includes.
    position: Position,
    msgs: u64,
    bytes: u64,
    /// No earlier message stays.
    first_seq: u64,
    /// Whether a rollup takes all durable messages.
    is_rolled_up: bool,
    /// Later durable messages that go.
    gone: BTreeSet<u64>,
    /// The messages in flight that stay.
    added: BTreeMap<u64, Counted>,
    subjects: BTreeMap<Vec<u8>, OnSubject>,
}

#[derive(Clone, Debug)]
struct Counted {
    seq: u64,
    subject: Vec<u8>,
    len: u64,
}

#[derive(Debug, Default)]
struct OnSubject {
    /// How many durable messages stay. None of them is before `first_seq`.
    durable: u64,
    first_seq: u64,
    added: BTreeSet<u64>,
}

impl OnSubject {
    fn msgs(&self) -> u64 {
        self.durable + self.added.len() as u64
    }
}

impl Forecast {
    /// Returns the forecast after all changes so far, from an `earlier` one if that still holds.
    pub(super) fn make(
        earlier: Option<Box<Self>>,
        limits: Limits,
        in_flight: &InFlight,
        store: &mut dyn StreamStore,
    ) -> Result<Box<Self>> {
        let stored_after = |position| in_flight.after(position).filter(|entry| entry.outcome == Outcome::Stored);
        let bytes_after = |position| stored_after(position).map(|entry| u64::from(entry.len)).sum::<u64>();
        let held = store.occupancy(b"");
        let durable = store.durable();
        let basis_at = |position| (durable, held.bytes.saturating_sub(bytes_after(position)));
        let earlier = earlier.filter(|it| it.limits == limits && it.basis == basis_at(it.position));
        let mut forecast = earlier.unwrap_or_else(|| {
            let msgs = held.msgs.saturating_sub(stored_after(durable).count() as u64);
            Box::new(Self { limits, position: durable, msgs, bytes: basis_at(durable).1, ..Self::default() })
        });
        // The store counts the messages in flight with the durable ones of their subjects.
        let mut new_subjects = BTreeMap::<&[u8], u64>::new();
        for subject in stored_after(forecast.position).map(|entry| in_flight.subject(entry)) {
            if !forecast.subjects.contains_key(subject) {
                *new_subjects.entry(subject).or_default() += 1;
            }
        }
        for (subject, count) in new_subjects {
            let on = forecast.on(subject, store);
            on.durable = on.durable.saturating_sub(count);
        }
        let mut removals = store.removals_after(forecast.position).into_iter().peekable();
        for entry in in_flight.after(forecast.position) {
            while let Some((_, seq)) = removals.next_if(|(position, _)| *position < entry.position) {
                forecast.remove_seq(seq, store)?;
            }
            forecast.add(entry, in_flight.subject(entry), store)?;
        }
        removals.try_for_each(|(_, seq)| forecast.remove_seq(seq, store))?;
        forecast.basis = (durable, held.bytes);
        forecast.position = store.assigned();
        Ok(forecast)
    }

    pub(super) fn occupancy(&mut self, subject: &[u8], store: &dyn StreamStore) -> Occupancy {
        Occupancy { msgs: self.msgs, bytes: self.bytes, on_subject: self.on(subject, store).msgs() }
    }

    /// Returns the length of the oldest message that stays on a subject; 0 if there is none.
    pub(super) fn oldest_len(&mut self, subject: &[u8], store: &mut dyn StreamStore) -> Result<u64> {
        Ok(self.oldest_on(subject, store)?.map_or(0, |oldest| oldest.len))
    }

    /// Whether no message stays on the subjects of a filter, whose last one is `seq`.
    pub(super) fn empties(&self, filter: &Filter, seq: u64) -> bool {
        seq < self.first_seq || filter.literal().and_then(|it| self.subjects.get(it)).is_some_and(|on| on.msgs() == 0)
    }

    /// Does what follows from a message, in the order of the store.
    fn add(&mut self, entry: &Entry, subject: &[u8], store: &mut dyn StreamStore) -> Result<()> {
        let seq = entry.seq;
        if entry.outcome == Outcome::Stored {
            self.on(subject, store).added.insert(seq);
            self.added.insert(seq, Counted { seq, subject: subject.to_vec(), len: entry.len.into() });
            self.msgs += 1;
            self.bytes += u64::from(entry.len);
            self.trim(subject, self.limits.kept_per_subject().unwrap_or(u64::MAX), store)?;
            while !self.limits.refuses_new && self.limits.are_exceeded_by(self.msgs, self.bytes) {
                let durable = if self.is_rolled_up { None } else { self.next_durable(&[], 0, store)? };
                let Some(oldest) = durable.or_else(|| self.added.values().next().cloned()) else { break };
                self.remove(&oldest, store);
                self.first_seq = oldest.seq + 1;
            }
        }
        let Some(extra) = &entry.extra else { return Ok(()) };
        match extra.rollup {
            Some(Rollup::Subject) => self.trim(subject, u64::from(entry.outcome == Outcome::Stored), store)?,
            Some(Rollup::All) => {
                self.added = self.added.split_off(&seq);
                self.first_seq = self.first_seq.max(seq);
                self.is_rolled_up = true;
                self.msgs = self.added.len() as u64;
                self.bytes = self.added.values().map(|message| message.len).sum();
                self.subjects.clear();
                self.on(subject, store).added = self.added.keys().copied().collect();
            }
            None => {}
        }
        if extra.ended_schedule.is_empty() { Ok(()) } else { self.trim(&extra.ended_schedule, 0, store) }
    }

    fn on(&mut self, subject: &[u8], store: &dyn StreamStore) -> &mut OnSubject {
        self.subjects.entry(subject.to_vec()).or_insert_with(|| {
            let durable = if self.is_rolled_up { 0 } else { store.occupancy(subject).on_subject };
            OnSubject { durable, ..OnSubject::default() }
        })
    }

    fn trim(&mut self, subject: &[u8], msgs_max: u64, store: &mut dyn StreamStore) -> Result<()> {
        while self.on(subject, store).msgs() > msgs_max
            && let Some(oldest) = self.oldest_on(subject, store)?
        {
            self.remove(&oldest, store);
        }
        Ok(())
    }

    fn oldest_on(&mut self, subject: &[u8], store: &mut dyn StreamStore) -> Result<Option<Counted>> {
        let OnSubject { durable, first_seq, .. } = *self.on(subject, store);
        if durable > 0
            && let Some(oldest) = self.next_durable(&[Filter::literally(subject)], first_seq, store)?
        {
            self.on(subject, store).first_seq = oldest.seq;
            return Ok(Some(oldest));
        }
        let seq = self.on(subject, store).added.first().copied();
        Ok(seq.and_then(|seq| self.added.get(&seq)).cloned())
    }

    /// Returns the first durable message from `from` on that stays.
    fn next_durable(&self, filters: &[Filter], mut from: u64, store: &mut dyn StreamStore) -> Result<Option<Counted>> {
        while let Some(message) = store.load_next(filters, from.max(self.first_seq))? {
            if !self.gone.contains(&message.seq) {
                let len = store.config().counted_len(message.contents());
                return Ok(Some(Counted { seq: message.seq, subject: message.subject, len }));
            }
            from = message.seq + 1;
        }
        Ok(None)
    }

    fn remove_seq(&mut self, seq: u64, store: &mut dyn StreamStore) -> Result<()> {
        let is_left = seq >= self.first_seq && !self.gone.contains(&seq) && store.is_stored(seq);
        let durable = if is_left { self.next_durable(&[], seq, store)? } else { None };
        if let Some(message) = durable.or_else(|| self.added.get(&seq).cloned()) {
            self.remove(&message, store);
        }
        Ok(())
    }

    fn remove(&mut self, message: &Counted, store: &dyn StreamStore) {
        self.msgs = self.msgs.saturating_sub(1);
        self.bytes = self.bytes.saturating_sub(message.len);
        self.added.remove(&message.seq);
        let on = self.on(&message.subject, store);
        if !on.added.remove(&message.seq) {
            on.durable = on.durable.saturating_sub(1);
            self.gone.insert(message.seq);
        }
    }
}
