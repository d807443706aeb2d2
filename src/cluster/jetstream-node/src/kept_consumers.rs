//! The copy of a stream's durable consumers in the cluster metadata.
//!
//! Consumers are part of their stream, and are lost with it: in memory at a restart, and with the disk of a single replica.
//! Applications that bind to them by name would stop for good. So the leader of such a stream reports their definitions to the
//! meta group. No request waits for that. The stream decides which consumers exist, and the copy is read only where the stream
//! cannot know: when it starts empty, and for consumers in memory when it is opened from its files.
//!
//! So the copy lacks each change of a consumer that the meta group had not stored when the stream was lost: the last ones, or
//! all since the meta group lost its quorum. A replicated stream in files has no copy, and loses its consumers with its last
//! disk.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use clock::Timestamp;
use jetstream::Stream;
use jetstream_api::{ConsumerConfig, DeliverPolicy, read_stored_consumer};
use jetstream_meta::{ClusterMetadata, StreamReport};
use jetstream_replica::consumer_meta;
use raft_group::{Bug, StreamId};

use crate::host::{Effect, Event, Host};

/// Returns the consumers in the copy of the stream with this time of creation, each with its own.
pub(crate) fn read(created: Timestamp, host: &impl Host) -> Vec<(ConsumerConfig, Timestamp)> {
    let Some((metadata, id)) = find(created, host).filter(|_| !Bug::ConsumersNotKept.is_on()) else {
        return Vec::new();
    };
    let stored = metadata.consumers(id).filter_map(|(_, definition)| read_stored_consumer(definition).ok());
    stored.filter(|it| it.unsupported.is_none()).map(|it| (without_position(it.config), it.created)).collect()
}

/// The consumer of a source may have begun at that source's position, which is among the lost messages.
fn without_position(mut config: ConsumerConfig) -> ConsumerConfig {
    if config.sourcing && config.deliver_policy == DeliverPolicy::ByStartSequence {
        config.deliver_policy = DeliverPolicy::All;
        config.opt_start_seq = 0;
    }
    config
}

/// Reports the consumers that have changed since the last call. If `is_complete`, it reports all that the stream or the copy
/// has, because an earlier leader may have ended before its report. The copies of `offline` consumers stay.
#[inline]
pub(crate) fn report(stream: &mut Stream, offline: &BTreeMap<String, String>, is_complete: bool, host: &mut impl Host) {
    let changed = stream.take_redefined();
    if changed.is_empty() && !is_complete {
        return;
    }
    let Some((metadata, id)) = find(stream.created(), host) else { return };
    let mut names: BTreeSet<&str> = changed.iter().map(String::as_str).collect();
    if is_complete {
        names.extend(stream.consumers().filter(|it| it.config().is_lasting()).map(|it| it.name()));
        names.extend(metadata.consumers(id).map(|(name, _)| name.as_str()));
    }
    let definitions = names.into_iter().filter(|name| !offline.contains_key(*name)).map(|name| {
        let consumer = stream.consumer(name).filter(|it| it.config().is_lasting());
        (name.to_owned(), consumer.map(|it| consumer_meta(it.config(), it.created()).into()))
    });
    let definitions: Vec<_> = definitions.collect();
    if !definitions.is_empty() {
        host.perform(Effect::Event(Event::Report(id, StreamReport::Consumers(definitions))));
    }
}

/// Finds the stream, if the metadata keeps its consumers.
fn find(created: Timestamp, host: &impl Host) -> Option<(Arc<ClusterMetadata>, StreamId)> {
    let metadata = host.metadata()?;
    let (account, name) = host.names();
    let id = metadata.find(account, name).filter(|it| it.created == created && it.keeps_consumers())?.id;
    Some((metadata, id))
}
