//! [`State`]: what a migration remembers between commands, and what each command may do in each [`Phase`].
//!
//! ```text
//! Clearing ─► Copying ─► Fencing ─► Committed ─► Active ─► Finished
//!               ▲  │        │
//!               └──┼────────┘ the fence is lifted
//!                  └─► Abandoned
//! ```
//!
//! One rule keeps the two sides from both acknowledging. The source's streams get their subjects back only in `Fencing`, and
//! the target's streams get theirs only from `Committed` on. The state is synced before either happens, and no transition leads
//! from `Committed` back. A rollback after the commit is therefore a new migration in the other direction.

use std::collections::BTreeMap;

use clock::Timestamp;
use jetstream_api::{ConsumerConfig, StreamConfig, StreamInfo};
use serde::{Deserialize, Serialize};

use super::mapping::BothMappings;
use super::stream::{self, Method, portable};

/// The format of the state file.
pub(crate) const FORMAT: u32 = 1;

/// How far a migration is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Phase {
    /// A rollback deletes the streams that the first migration left behind.
    Clearing,
    /// The source serves, and the target follows.
    Copying,
    /// The source may be fenced and its consumers paused.
    Fencing,
    /// The target owns the streams; some may not accept messages yet.
    Committed,
    /// The target serves.
    Active,
    /// Forwarding has ended.
    Finished,
    /// The source serves, and the copies are deleted.
    Abandoned,
}

/// The contents of the state file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct State {
    pub(crate) format: u32,
    /// Part of the subjects and of the marks on the target's streams.
    pub(crate) id: String,
    pub(crate) phase: Phase,
    pub(crate) from: String,
    pub(crate) to: String,
    pub(crate) leaf: String,
    pub(crate) streams: BTreeMap<String, SavedStream>,
    /// In a rollback: the streams of the migration that it reverses, as its target has them.
    pub(crate) replaced: Option<BTreeMap<String, SavedStream>>,
    /// From the cutover on, unless an earlier release has made that.
    #[serde(default)]
    pub(crate) mappings: Option<BothMappings>,
}

/// A stream of the source as it was before the fence.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct SavedStream {
    pub(crate) config: StreamConfig,
    /// The configuration that it gets on the target.
    pub(crate) wanted: StreamConfig,
    pub(crate) created_ns: i64,
    /// When the source reported it, by the source's clock; 0 if the report has no time.
    #[serde(default)]
    pub(crate) reported_ns: i64,
    pub(crate) method: Method,
    /// The durable consumers by their names.
    pub(crate) consumers: BTreeMap<String, ConsumerConfig>,
    /// From the commit on: the last sequence that the source has acknowledged.
    pub(crate) final_seq: u64,
    /// Whether it came to the source by the migration that this one reverses.
    #[serde(default)]
    pub(crate) is_returning: bool,
}

impl SavedStream {
    /// Whether `info` is of this stream, and not of a later one with its name.
    ///
    /// In a cluster of nats-server, the replicas of a restored stream have different times of creation, so that time changes with
    /// the leader. A fence must be lifted all the same. So a fenced stream, or a mirror of the same origin, counts as this one if
    /// it was created before this one was saved. A later one must not count, because the end of a migration deletes it.
    pub(crate) fn is(&self, info: &StreamInfo) -> bool {
        let config = &info.config;
        let is_same_mirror = config.mirror.is_some() && config.mirror == self.config.mirror;
        let looks_fenced = !stream::is_marked(config) && (stream::is_parked(config) || is_same_mirror);
        self.created_ns == created_ns(info) || (looks_fenced && created_ns(info) <= self.reported_ns)
    }

    /// Whether the stream still has the saved configuration.
    pub(crate) fn is_unchanged(&self, info: &StreamInfo) -> bool {
        self.is(info) && portable(&info.config) == self.config
    }

    /// Whether a publisher has reached the source's stream since the commit. Streams that add messages themselves cannot show it.
    pub(crate) fn has_strays(&self, info: &StreamInfo) -> bool {
        let config = &self.config;
        let grows = config.allow_msg_schedules
            || !config.subject_delete_marker_ttl.is_zero()
            || config.mirror.is_some()
            || !config.sources.is_empty();
        // One device that has connected early must not keep the sessions of all others from returning.
        if super::stream::is_mqtt(config) {
            return false;
        }
        !self.is(info) || (!grows && info.state.last_seq > self.final_seq)
    }
}

/// When a stream was created, which tells it from others of its name.
pub(crate) fn created_ns(info: &StreamInfo) -> i64 {
    info.created.map_or(0, Timestamp::nanos)
}

/// A command that changes a migration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verb {
    Start,
    Cutover,
    Rollback,
    Finish,
}

/// What a command does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    /// Keep the target current.
    Follow,
    /// Fence the source, compare, commit, and forward.
    CutOver,
    /// Complete what follows the commit, and forward.
    Forward,
    /// Delete the copies.
    Abandon,
    /// Migrate in the other direction.
    Reverse,
    /// Complete what follows the commit, and end.
    Finish,
}

impl State {
    /// Decides what a command does now, or why it must not run.
    pub(crate) fn action(&self, verb: Verb) -> Result<Action, &'static str> {
        use Phase::{Abandoned, Active, Clearing, Committed, Copying, Fencing, Finished};
        // A repeated rollback continues the same one; it never changes the direction again.
        let is_rollback = self.replaced.is_some();
        match (verb, self.phase) {
            (Verb::Start, Clearing | Copying | Fencing) => Ok(Action::Follow),
            (Verb::Rollback, Clearing | Copying | Fencing | Abandoned) if !is_rollback => Ok(Action::Abandon),
            (Verb::Rollback, Committed | Active | Finished) if !is_rollback => Ok(Action::Reverse),
            (Verb::Cutover | Verb::Rollback, Clearing | Copying | Fencing) => Ok(Action::CutOver),
            (Verb::Cutover | Verb::Rollback, Committed | Active) => Ok(Action::Forward),
            (Verb::Finish, Committed | Active | Finished) => Ok(Action::Finish),
            (Verb::Finish, Clearing | Copying | Fencing | Abandoned) if is_rollback => Ok(Action::Abandon),
            (Verb::Finish, Clearing | Copying | Fencing) => {
                Err("the source still serves the streams; run 'migrate cutover' or 'migrate rollback'")
            }
            (Verb::Start, Committed | Active) => Err("the cutover is committed; 'migrate cutover' continues it"),
            (_, Finished) => Err("this migration is finished; start another one with a new --state"),
            (_, Abandoned) => Err("this migration was given up; start another one with --from, --to and --leaf"),
        }
    }
}

/// The names of the streams in groups, each stream in a later group than those that it mirrors or sources from.
pub(crate) fn waves(streams: &BTreeMap<String, SavedStream>) -> Vec<Vec<&str>> {
    let mut open: Vec<&str> = streams.keys().map(String::as_str).collect();
    let mut waves = Vec::new();
    while !open.is_empty() {
        let waits = |name: &&str| {
            let mut origins = streams.get(*name).into_iter().flat_map(|it| stream::origins(&it.wanted));
            origins.any(|origin| open.contains(&origin))
        };
        let (later, now): (Vec<&str>, Vec<&str>) = open.iter().copied().partition(waits);
        if now.is_empty() {
            // Streams may source from each other, with filters.
            waves.push(later);
            break;
        }
        waves.push(now);
        open = later;
    }
    waves
}

/// The groups in which streams get their own configurations: on the target after the commit, or when a fence is lifted.
///
/// A server checks a stream against its origins, but not against the streams that source from it. So a working account may have
/// a stream that would be refused beside its origins, as for a lower `max_msg_size`. Such a stream must come first. Mirrors come
/// after their origins, from which they take `mirror_direct`.
pub(crate) fn opening_waves(streams: &BTreeMap<String, SavedStream>) -> Vec<Vec<&str>> {
    let is_mirror = |name: &&str| streams.get(*name).is_some_and(|it| it.wanted.mirror.is_some());
    let (mirrors, others): (Vec<Vec<&str>>, Vec<Vec<&str>>) =
        waves(streams).into_iter().map(|wave| wave.into_iter().partition::<Vec<_>, _>(is_mirror)).unzip();
    others.into_iter().rev().chain(mirrors).collect()
}
