//! The order in which streams are saved and restored.
//!
//! Streams are saved one after the other, while messages move between them. A message that *leaves* one stream for another
//! is in at least one backup only if the stream that it leaves is saved first.
//!
//! No order is right for all streams:
//!
//! - A mirror is saved before its origin. A message is in neither backup if it reaches the mirror and leaves the origin in
//!   between, as in a work queue or under a tight limit. The same holds for a source whose origin has such a limit.
//! - If a work queue sources from one stream, and a third sources from the work queue, the restored third stream gets a second
//!   copy of what passed through the work queue during the backup.

use std::collections::{BTreeMap, BTreeSet};

use jetstream_api::switches::dead_letter;
use jetstream_api::{RetentionPolicy, StreamConfig, StreamSource};
use subject::overlap::filters_overlap;

/// A stream, with any name for its account and domain.
pub(super) type InAccount<'a> = (&'a str, &'a StreamConfig);

/// A stream that mirrors or sources another one. Both are indexes into a list.
pub(super) struct Link {
    pub(super) copy: usize,
    pub(super) origin: usize,
    pub(super) source: StreamSource,
    pub(super) is_mirror: bool,
}

/// Finds the origins of all streams. An external one may be in any account, so every stream of its name counts.
pub(super) fn links(streams: &[InAccount<'_>]) -> Vec<Link> {
    let mut by_name = BTreeMap::<&str, Vec<usize>>::new();
    for (index, (_, config)) in streams.iter().enumerate() {
        by_name.entry(&config.name).or_default().push(index);
    }
    let mut links = Vec::new();
    for (copy, (account, config)) in streams.iter().enumerate() {
        for source in config.sources.iter().chain(config.mirror.as_deref()) {
            let named = by_name.get(source.name.as_str()).into_iter().flatten().copied();
            for origin in named.filter(|it| *it != copy && (source.external.is_some() || streams[*it].0 == *account)) {
                links.push(Link { copy, origin, source: source.clone(), is_mirror: config.mirror.is_some() });
            }
        }
    }
    links
}

/// Returns the indexes of the streams in the order of their backups.
pub(super) fn for_backup(streams: &[InAccount<'_>]) -> Vec<usize> {
    let mut order = Order::new(streams.len());
    let deletes = |link: &Link| !link.is_mirror && streams[link.origin].1.retention != RetentionPolicy::Limits;
    let (moves, copies): (Vec<Link>, Vec<Link>) = links(streams).into_iter().partition(deletes);
    for link in moves {
        order.require(link.origin, link.copy);
    }
    let takes_dead_letters = |target: usize, stream: &str| {
        let dead_letters = format!("{}{stream}.>", dead_letter::SUBJECT_PREFIX);
        streams[target].1.subjects.iter().any(|subject| filters_overlap(subject, &dead_letters))
    };
    for target in (0..streams.len()).filter(|target| takes_dead_letters(*target, "*")) {
        for (queue, (account, config)) in streams.iter().enumerate() {
            if *account == streams[target].0 && takes_dead_letters(target, &config.name) {
                order.require(queue, target);
            }
        }
    }
    // A later backup of a copy could have sequences that the backup of its origin lacks. If other tools restore the two, the
    // origin uses those sequences for new messages, which the copy skips.
    for link in copies {
        order.require(link.copy, link.origin);
    }
    // Dead letters can also come from another account.
    let mut preferred = Vec::from_iter(0..streams.len());
    preferred.sort_by_cached_key(|index| (takes_dead_letters(*index, "*"), *index));
    order.sorted(preferred)
}

/// Returns the indexes of the streams in the order of their restores. A copy whose origin does not exist yet would wait up
/// to two minutes for its next attempt.
pub(super) fn for_restore(streams: &[InAccount<'_>]) -> Vec<usize> {
    let mut order = Order::new(streams.len());
    for Link { copy, origin, .. } in links(streams) {
        // Servers reject a new copy whose origin allows longer messages.
        if (1..streams[origin].1.max_msg_size).contains(&streams[copy].1.max_msg_size) {
            order.require(copy, origin);
        } else {
            order.require(origin, copy);
        }
    }
    order.sorted(Vec::from_iter(0..streams.len()))
}

/// For each index, those that must precede it. It has no cycle.
struct Order(Vec<Vec<usize>>);

impl Order {
    fn new(len: usize) -> Self {
        Self(vec![Vec::new(); len])
    }

    /// Lets `first` precede `second`, unless that contradicts earlier calls.
    fn require(&mut self, first: usize, second: usize) {
        let mut seen = BTreeSet::from([first]);
        let mut open = vec![first];
        while let Some(index) = open.pop() {
            open.extend(self.0[index].iter().filter(|earlier| seen.insert(**earlier)));
        }
        if !seen.contains(&second) {
            self.0[second].push(first);
        }
    }

    /// Returns the indexes in the preferred order, as far as that is possible.
    fn sorted(mut self, mut open: Vec<usize>) -> Vec<usize> {
        let mut sorted = Vec::new();
        let mut placed = BTreeSet::new();
        open.reverse();
        while let Some(index) = open.pop() {
            if let Some(earlier) = self.0[index].pop() {
                open.extend([index, earlier]);
            } else if placed.insert(index) {
                sorted.push(index);
            }
        }
        sorted
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn names(order: fn(&[InAccount<'_>]) -> Vec<usize>, configs: &Value) -> String {
        let configs: Vec<StreamConfig> = serde_json::from_value(configs.clone()).unwrap();
        let streams: Vec<InAccount<'_>> = configs.iter().map(|config| ("", config)).collect();
        order(&streams).into_iter().map(|index| configs[index].name.as_str()).collect()
    }

    #[test]
    fn copies_are_saved_before_their_origins_and_restored_after_them() {
        let configs = json!([
            {"name": "A"},
            {"name": "C", "sources": [{"name": "A"}, {"name": "B"}]},
            {"name": "B", "mirror": {"name": "A"}},
        ]);
        assert_eq!([for_backup, for_restore].map(|order| names(order, &configs)), ["CBA", "ABC"]);
    }

    #[test]
    fn a_stream_is_saved_before_those_to_which_its_messages_move() {
        let configs = json!([
            {"name": "A", "sources": [{"name": "D"}]},
            {"name": "D", "subjects": ["$DLQ.>"], "retention": "workqueue"},
            {"name": "J", "retention": "workqueue", "sources": [{"name": "K"}]},
            {"name": "K", "retention": "interest"},
        ]);
        assert_eq!(names(for_backup, &configs), "KJDA");
    }

    #[test]
    fn streams_that_source_each_other_are_listed_once() {
        let configs = json!([{"name": "A", "sources": [{"name": "B"}]}, {"name": "B", "sources": [{"name": "A"}]}]);
        assert_eq!([for_backup, for_restore].map(|order| names(order, &configs)), ["AB", "BA"]);
    }
}
