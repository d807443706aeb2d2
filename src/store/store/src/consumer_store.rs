//! [`ConsumerStore`]: what a consumer needs of its store, whatever holds the state.

use clock::Timestamp;
use store_format::consumer::ConsumerState;
#[cfg(doc)]
use store_scan::consumer::ConsumerRefusal;
use store_scan::consumer::{ConsumerStoreConfig, Delivery, SwitchChange};

use crate::consumer::StateWrite;
use crate::error::Result;
use crate::ledger::Position;
use crate::sync_request::{SyncOutcome, SyncRequest};

/// When a consumer last delivered a message, and when it last received an acknowledgement.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LastActive {
    pub delivered: Option<Timestamp>,
    pub acknowledged: Option<Timestamp>,
}

/// The state of one consumer: [`crate::FileConsumerStore`] or [`crate::MemoryConsumerStore`].
///
/// One owner calls it. A change gets a [`Position`] when it is made and is durable once [`ConsumerStore::durable`] has
/// reached that: [`ConsumerStore::start_sync`] says what to sync, anyone may run it, and
/// [`ConsumerStore::handle_synced`] takes the outcome. [`ConsumerStore::state`] is the assigned state: a caller that reports
/// a change to a client waits for its position. After a crash the state is that of some position between the
/// durable and the assigned one. A change that is refused leaves the state as it was, and one without effect returns
/// the position of the newest change, so that waiting for it is always right.
pub trait ConsumerStore: std::fmt::Debug + Send {
    fn config(&self) -> &ConsumerStoreConfig;

    /// Takes another configuration, with the JSON that `meta.inf` holds from now on. Durable on return.
    ///
    /// # Errors
    /// The disk fails or is full; the old configuration stays.
    fn update_config(&mut self, config: ConsumerStoreConfig, meta: &[u8]) -> Result<Position>;

    /// The state, with every change that was made.
    fn state(&self) -> &ConsumerState;

    /// Whether anything was ever delivered or set, as against a consumer that starts by its policy. Position 0 is a state too.
    fn has_state(&self) -> bool;

    /// When the consumer was last active before this store was opened, as far as that is known.
    fn last_active(&self) -> LastActive {
        LastActive::default()
    }

    /// Whether the start has found damage in the log, which may have taken deliveries and acknowledgements.
    fn is_log_damaged(&self) -> bool {
        false
    }

    /// The last sequence of [`ConsumerStore::record_skipped`] since the last reset or configuration, or 0.
    fn skipped_to(&self) -> u64 {
        0
    }

    /// Notes for the reports of other replicas that the filters match nothing more up to this sequence. It is not part of the state:
    /// a work queue would take the skipped messages for acknowledged ones once a wider filter matches them.
    fn record_skipped(&mut self, _stream_seq: u64) {}

    /// Lets the next delivery be the message behind this one.
    ///
    /// # Errors
    /// [`crate::Error::Poisoned`]; the same goes for all changes that follow.
    fn set_starting(&mut self, stream_seq: u64) -> Result<Position>;

    /// Steps over messages up to this one, which need not be delivered. Never goes back.
    fn update_starting(&mut self, stream_seq: u64) -> Result<Position>;

    /// Forgets everything, then does as [`ConsumerStore::set_starting`].
    fn reset(&mut self, stream_seq: u64) -> Result<Position>;

    /// Notes a delivery.
    ///
    /// One at or below the ack floor is without effect, since it is a repetition. A message that is delivered more often
    /// than allowed waits for no acknowledgement any more.
    ///
    /// # Errors
    /// [`ConsumerRefusal::NoAckPolicy`] for a redelivery where no acknowledgements are expected.
    fn update_delivered(&mut self, delivery: Delivery) -> Result<Position>;

    /// Notes an acknowledgement of the delivery with this consumer sequence.
    ///
    /// One at or below the ack floor is without effect. Whatever comes of it, the message counts as not redelivered.
    ///
    /// # Errors
    /// [`ConsumerRefusal::NoAckPolicy`]; [`ConsumerRefusal::NotPending`].
    fn update_acks(&mut self, consumer_seq: u64, stream_seq: u64) -> Result<Position>;

    /// Changes the heads or the dying messages.
    ///
    /// # Errors
    /// [`ConsumerRefusal::NoSwitch`]; [`ConsumerRefusal::NotPending`] for a dying message.
    fn update_switches(&mut self, change: SwitchChange) -> Result<Position>;

    /// Forgets how often messages below this one were redelivered; they have left the stream.
    fn remove_redelivered_below(&mut self, stream_seq: u64) -> Result<Position>;

    /// Takes another state.
    ///
    /// # Errors
    /// [`ConsumerRefusal::BadAckFloor`], [`ConsumerRefusal::BadPending`], and [`ConsumerRefusal::OldUpdate`] when the
    /// last delivery or the ack floor would go back.
    fn update(&mut self, state: ConsumerState) -> Result<Position>;

    /// Takes another state, even an older one.
    ///
    /// # Errors
    /// As [`ConsumerStore::update`], but for [`ConsumerRefusal::OldUpdate`].
    fn force_update(&mut self, state: ConsumerState) -> Result<Position>;

    /// The state as the bytes of `o.dat` before encryption, as replicas exchange it.
    fn encoded_state(&self, now: Timestamp) -> Vec<u8>;

    /// Hands what is buffered to the operating system.
    ///
    /// # Errors
    /// A full disk ([`crate::Error::is_disk_full`]): nothing is lost, later calls try again. Any other failure poisons
    /// the store.
    fn flush(&mut self) -> Result<()>;

    /// Starts making everything assigned so far durable; `None` if nothing has to be synced or a sync is under way.
    fn start_sync(&mut self) -> Result<Option<SyncRequest>>;

    /// Takes the outcome of a sync; returns the position up to which changes are durable now.
    ///
    /// # Errors
    /// The sync failed: the store is poisoned.
    fn handle_synced(&mut self, outcome: SyncOutcome) -> Result<Position>;

    /// The position of the newest change.
    fn assigned(&self) -> Position;

    /// The position up to which changes are durable.
    fn durable(&self) -> Position;

    /// Starts writing the state in the form that other servers read, if it has changed and the consumer has become idle, or has
    /// been busy for long; without a time at once. What is returned is to be run with that of other consumers, and the outcome
    /// handed to [`ConsumerStore::handle_state_written`]; the consumer can be used meanwhile.
    ///
    /// # Errors
    /// The disk fails or is full; nothing is lost.
    fn start_state_write(&mut self, now: Option<Timestamp>) -> Result<Option<StateWrite>>;

    /// Takes whether a state is durable that was to be written.
    ///
    /// # Errors
    /// The disk fails or is full; nothing is lost.
    fn handle_state_written(&mut self, is_written: bool) -> Result<()>;

    /// Makes files shorter that have grown long. Syncs; returns whether anything was done.
    ///
    /// # Errors
    /// The disk fails or is full; nothing is lost.
    fn maintain(&mut self, now: Timestamp) -> Result<bool>;

    /// When [`ConsumerStore::start_state_write`] or [`ConsumerStore::maintain`] has something to do, unless more changes; now if
    /// that has passed.
    fn next_maintenance(&self) -> Option<Timestamp>;

    /// Closes files that are opened again when needed.
    fn drop_caches(&mut self);

    /// Makes everything durable in the form that other servers read. The store can go on.
    ///
    /// # Errors
    /// The disk fails or is full; what was durable is.
    fn stop(&mut self) -> Result<()>;

    /// Writes the start position where nats-server finds it after a kill. It is as durable as the configuration says before the
    /// creation is confirmed.
    ///
    /// # Errors
    /// The disk fails or is full.
    fn write_start(&mut self) -> Result<()> {
        self.stop()
    }

    /// Checks that the disk has room to write the whole state, before a change that must be durable at once or not be made.
    ///
    /// # Errors
    /// The disk is full, or fails.
    fn check_room(&self) -> Result<()> {
        Ok(())
    }

    /// Begins the deletion if it can share its syncs with others, see [`finish_removals`](crate::CreationJournal::finish_removals).
    /// Every later change is then refused. [`ConsumerStore::delete`] must follow.
    fn discard(&mut self) {}

    fn is_discarded(&self) -> bool {
        false
    }

    /// Removes the consumer's files, durable on return; every later change is refused.
    ///
    /// # Errors
    /// The disk fails; the consumer is there or not, but not half.
    fn delete(&mut self) -> Result<()>;
}
