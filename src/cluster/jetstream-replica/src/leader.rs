//! [`StreamLeader`]: a replica that runs the stream.

use std::collections::{BTreeMap, BTreeSet};

use clock::Timestamp;
use jetstream::{FastBatchProgress, LateResponses, Stream, StreamContext, StreamParts, SubscriptionChange};
use jetstream_api::{ApiError, ConsumerConfig, StreamConfig};
use store::{Position, StreamStore};

use crate::applied::{Applied, EntryId};
use crate::change::Change;
use crate::error::LocalFault;
use crate::fast_batches::OpenFastBatches;
use crate::leader_store::LeaderStore;
use crate::replica::Proposals;

const ITS_STORE: &str = "a leader's stream is opened on a LeaderStore";

/// What a leader is made of.
#[derive(Debug)]
pub struct LeaderParts {
    /// The replica, after the first entry of its own term.
    pub applied: Applied,
    /// When the stream was created.
    pub created: Timestamp,
    /// The account, which some advisories name.
    pub account: String,
    /// The domain that acknowledgements name.
    pub domain: Option<String>,
    /// The position before its first change.
    pub start: Position,
}

/// A [`Stream`] on the applied state of a replica.
///
/// Its owner runs the stream as any other, but needs no syncs. Instead it proposes what [`StreamLeader::take_entries`] returns, and passes
/// committed entries to [`StreamLeader::apply`]. Everything that is durable on return elsewhere, such as a new consumer, is durable here
/// when [`Stream::is_durable`] says so of the newest position of [`Stream::store`].
#[derive(Debug)]
pub struct StreamLeader {
    stream: Stream,
    /// The consumers that a newer version has configured, by name: the slot, and what this version does not know.
    offline: BTreeMap<String, (u64, String)>,
    /// The IDs of the fast batches that are open according to its log.
    recorded_batches: BTreeSet<Vec<u8>>,
    pub(crate) proposals: Proposals,
}

impl StreamLeader {
    /// Opens the stream and its consumers. [`Stream::start_sourcing`] is due once the stream can be reached.
    ///
    /// # Errors
    /// The store fails, or a consumer cannot be opened.
    pub fn new(parts: LeaderParts, context: &mut StreamContext<'_>) -> Result<Self, LocalFault> {
        let LeaderParts { mut applied, created, account, domain, start } = parts;
        let config = applied.config().clone();
        // Damage that the stream finds while it is opened is repaired before it delivers.
        applied.store_mut().set_allows_gaps(true);
        let proposals = Proposals::new(start, applied.config_version(), context.now.wall);
        let fast_batches = OpenFastBatches::take(&mut applied.fast_batches);
        let store = Box::new(LeaderStore::starting_at(applied, start));
        let consumers = store.consumers().collect::<Vec<_>>();
        let mut stream = Stream::open(StreamParts { config, created, account, domain, store }, context.now.wall)?;
        let mut offline = BTreeMap::new();
        for (slot, parts) in consumers {
            let parts = match parts {
                Err(LocalFault::Unsupported { name, reason }) => {
                    // Otherwise a stream with interest retention would remove the messages that only this consumer needs.
                    stream.record_absent_consumer();
                    offline.insert(name, (slot, reason));
                    continue;
                }
                parts => parts?,
            };
            let name = parts.config.name.clone();
            let added = stream.add_consumer(parts, context);
            added.map_err(|error| LocalFault::Config { name, problem: error.description })?;
        }
        stream.continue_fast_batches(fast_batches, context);
        let mut leader = Self { stream, offline, recorded_batches: BTreeSet::new(), proposals };
        leader.applied_mut().store_mut().set_allows_gaps(false);
        Ok(leader)
    }

    /// The stream. Consumers must be created with [`StreamLeader::add_consumer`].
    pub fn stream(&mut self) -> &mut Stream {
        &mut self.stream
    }

    /// The applied state.
    pub fn applied(&self) -> &Applied {
        self.stream.store_as_ref::<LeaderStore>().expect(ITS_STORE).applied()
    }

    /// The applied state, for reads and maintenance. Entries must go through [`StreamLeader::apply`].
    pub fn applied_mut(&mut self) -> &mut Applied {
        self.store().applied_mut()
    }

    /// Creates a consumer; one of the same name is replaced.
    ///
    /// # Errors
    /// As [`Stream::add_consumer`]. There is no consumer of this name then.
    pub fn add_consumer(
        &mut self,
        config: ConsumerConfig,
        created: Timestamp,
        context: &mut StreamContext<'_>,
    ) -> Result<(), ApiError> {
        let name = config.name.clone();
        let (slot, parts) = self.store().put_consumer(config, created);
        self.stream.add_consumer(parts, context).inspect_err(|_| {
            self.store().record(&Change::DropConsumer(slot));
            // The replicas have replaced it. Deleting only records a change, which cannot fail.
            let _ = self.stream.delete_consumer(&name, context);
        })
    }

    /// Returns the names of the consumers that this version cannot run, each with the reason.
    pub fn offline_consumers(&self) -> impl Iterator<Item = (&str, &str)> {
        self.offline.iter().map(|(name, (_, reason))| (name.as_str(), reason.as_str()))
    }

    /// Deletes one of them. Returns whether there was one of this name.
    pub fn delete_offline_consumer(&mut self, name: &str, context: &mut StreamContext<'_>) -> bool {
        let Some((slot, _)) = self.offline.remove(name) else { return false };
        self.store().record(&Change::DropConsumer(slot));
        if self.offline.is_empty() {
            self.stream.record_no_absent_consumer(context);
        }
        true
    }

    /// Records a configuration of the meta log with its version, as [`Stream::update`].
    pub fn configure(
        &mut self,
        config: StreamConfig,
        version: u64,
        context: &mut StreamContext<'_>,
    ) -> Result<(), LocalFault> {
        let name = config.name.clone();
        self.stream.update(config, context).map_err(|error| LocalFault::Config { name, problem: error.description })?;
        self.store().record(&Change::ConfigVersion(version));
        Ok(())
    }

    /// Has all replicas remove the messages that are above the limit per subject. Release 0.5.0 could leave some in a stream
    /// with one replica, which kept them when it got more. Every release applies the limits with a configuration.
    pub fn remove_surplus(&mut self, account: &str) {
        let surplus = self.applied().store().surplus();
        if surplus > 0 {
            jetstream::log_surplus(account, &self.stream.config().name, surplus);
            let config = jetstream_api::json::encode(self.stream.config());
            self.store().record_config(&config);
        }
    }

    /// Records a [`Change::Check`].
    pub fn check(&mut self) {
        self.store().record(&Change::Check);
    }

    /// Whether [`Self::record_fast_batches`] would record anything.
    pub(crate) fn has_fast_batch_changes(&mut self) -> bool {
        let batches = self.stream.fast_batches();
        batches.has_changes() || batches.open_count() != self.recorded_batches.len()
    }

    /// Records the fast batches that have ended or changed. It must be part of the round that has their messages.
    pub(crate) fn record_fast_batches(&mut self) {
        let batches = self.stream.fast_batches();
        let ended: Vec<_> = self.recorded_batches.extract_if(.., |id| !batches.is_open(id)).collect();
        for id in ended {
            self.store().record(&Change::FastBatchEnd(&id));
        }
        for (id, FastBatchProgress { reply, last, stream_seq }) in self.stream.fast_batches().take_changes() {
            self.store().record(&Change::FastBatch { id: &id, reply: &reply, last, stream_seq });
            self.recorded_batches.insert(id);
        }
    }

    /// About how many bytes the changes since the last round have; 0 if there are none.
    pub fn recorded_bytes(&mut self) -> usize {
        self.stream.end_round();
        self.store().recorded_bytes()
    }

    /// Ends the round, as [`LeaderStore::take_entries`].
    pub fn take_entries(&mut self, now: Timestamp) -> Vec<Vec<u8>> {
        self.stream.end_round();
        self.store().take_entries(now)
    }

    /// Applies the next committed entry and acknowledges what it makes durable. [`Stream::deliver`] is due afterwards.
    pub fn apply(&mut self, id: EntryId, bytes: &[u8], context: &mut StreamContext<'_>) -> Result<(), LocalFault> {
        if self.store().apply(id, bytes)? {
            self.proposals.gathering.end(context.now.mono);
            self.stream.handle_applied(context);
        }
        Ok(())
    }

    /// Frees the memory that only a busy stream needs.
    pub fn rest(&mut self) {
        self.stream.rest_if_idle(Some(self.stream.store().assigned()));
        self.store().shrink();
        self.proposals.rounds.shrink_to_fit();
    }

    /// Ends the leadership, as [`Stream::resign`]. Also returns the replica, and the subscriptions of mirrors and sources that end.
    pub fn resign(mut self, context: &mut StreamContext<'_>) -> (Applied, Vec<SubscriptionChange>, LateResponses) {
        let late = self.stream.resign(context);
        let changes = std::iter::from_fn(|| self.stream.next_subscription_change()).collect();
        (self.stream.into_store::<LeaderStore>().expect(ITS_STORE).into_applied(), changes, late)
    }

    pub(crate) fn store(&mut self) -> &mut LeaderStore {
        self.stream.store_as_mut().expect(ITS_STORE)
    }
}
