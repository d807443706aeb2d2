//! [`Profile`]: what a seed chooses for its whole run, and the configurations and messages that follow from it.

use clock::Rng;
use jetstream_api::StreamConfig;
use serde_json::json;
use stream_model::{Config, Discard, Retention, SECOND};

use crate::servers::STREAM;

/// Every seed that is a multiple of this is large: its stream begins above the sizes at which the server works lazily or in steps.
const LARGE_INTERVAL: u64 = 20;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Profile {
    pub(crate) rounds: u64,
    /// The messages that the stream gets before the first round, and the most in a round.
    pub(crate) backlog: u64,
    pub(crate) burst_max: u64,
    pub(crate) servers: usize,
    /// The number of subjects in each of the groups `s.a` and `s.b`.
    pub(crate) keys: u64,
    pub(crate) has_ttls: bool,
    pub(crate) has_rollups: bool,
    pub(crate) has_read_errors: bool,
    pub(crate) is_compressed: bool,
    pub(crate) is_large: bool,
}

pub(crate) fn pick<T: Copy>(rng: &mut Rng, from: &[T]) -> T {
    from[rng.below(from.len() as u64) as usize]
}

pub(crate) fn one_in(rng: &mut Rng, count: u64) -> bool {
    rng.below(count) == 0
}

impl Profile {
    pub(crate) fn choose(seed: u64, rng: &mut Rng) -> Self {
        let is_large = seed.is_multiple_of(LARGE_INTERVAL);
        Self {
            rounds: if is_large { 20 } else { 50 },
            backlog: if is_large { 12_000 + rng.below(4000) } else { 0 },
            burst_max: if is_large { 3000 } else { pick(rng, &[4, 20, 60]) },
            servers: pick(rng, if is_large { &[1, 1, 3] } else { &[1, 3] }),
            keys: if is_large { pick(rng, &[10, 3000]) } else { pick(rng, &[1, 3, 12]) },
            has_ttls: one_in(rng, 3),
            has_rollups: one_in(rng, 3),
            has_read_errors: one_in(rng, 2),
            is_compressed: one_in(rng, 6),
            is_large,
        }
    }

    /// Returns a length for the blocks of a server: three to twelve messages, or some hundreds in a large run.
    pub(crate) fn block_len(&self, rng: &mut Rng) -> usize {
        pick(rng, &[300, 500, 1200]) * if self.is_large { 50 } else { 1 }
    }

    pub(crate) fn config(&self, rng: &mut Rng) -> Config {
        // The rounds of a large run take longer.
        let unit = if self.is_large { 4 * SECOND } else { SECOND };
        let age_max = one_in(rng, 4).then(|| pick(rng, &[5, 12, 30]) * unit);
        let config = Config {
            retention: pick(rng, &[Retention::Limits, Retention::Limits, Retention::Interest, Retention::WorkQueue]),
            discard: pick(rng, &[Discard::Old, Discard::Old, Discard::Old, Discard::New, Discard::NewPerSubject]),
            age_max,
            duplicate_window: age_max.unwrap_or(pick(rng, &[4, 600, 600]) * unit),
            is_in_memory: one_in(rng, 10),
            ..Config::default()
        };
        self.with_limits(config, rng)
    }

    pub(crate) fn with_limits(&self, config: Config, rng: &mut Rng) -> Config {
        let has_subject_limit = one_in(rng, 2) || config.discard == Discard::NewPerSubject;
        let msgs = self.backlog + 2 * self.burst_max;
        Config {
            msgs_max: one_in(rng, 3).then(|| 3 + rng.below(msgs)),
            bytes_max: one_in(rng, 4).then(|| 400 + rng.below(100 * msgs)),
            msgs_per_subject_max: has_subject_limit.then(|| pick(rng, &[1, 1, 2, 5])),
            ..config
        }
    }

    pub(crate) fn stream_config(&self, config: Config, replicas: usize) -> StreamConfig {
        let limit = |max: Option<u64>| max.map_or(-1, |max| max as i64);
        let config = json!({
            "name": STREAM,
            "subjects": ["s.>"],
            "num_replicas": replicas,
            "storage": if config.is_in_memory { "memory" } else { "file" },
            "compression": if self.is_compressed && !config.is_in_memory { "s2" } else { "none" },
            "retention": format!("{:?}", config.retention).to_lowercase(),
            "discard": if config.discard == Discard::Old { "old" } else { "new" },
            "discard_new_per_subject": config.discard == Discard::NewPerSubject,
            "max_consumers": -1,
            "max_msg_size": -1,
            "max_msgs": limit(config.msgs_max),
            "max_bytes": limit(config.bytes_max),
            "max_msgs_per_subject": limit(config.msgs_per_subject_max),
            "max_age": config.age_max.unwrap_or(0),
            "duplicate_window": config.duplicate_window,
            "allow_msg_ttl": self.has_ttls,
            "allow_rollup_hdrs": self.has_rollups,
        });
        serde_json::from_str(&config.to_string()).expect("a configuration")
    }

    pub(crate) fn subject(&self, rng: &mut Rng) -> String {
        format!("s.{}.{}", pick(rng, &["a", "b"]), rng.below(self.keys))
    }

    pub(crate) fn headers(&self, id: Option<u64>, rng: &mut Rng) -> String {
        let mut lines = id.map_or_else(String::new, |id| format!("Nats-Msg-Id: {id}\r\n"));
        if self.has_ttls && one_in(rng, 3) {
            lines += &format!("Nats-TTL: {}\r\n", pick(rng, &["1", "3", "9", "40", "never"]));
        }
        if self.has_rollups && one_in(rng, if self.is_large { 200 } else { 8 }) {
            lines += &format!("Nats-Rollup: {}\r\n", if one_in(rng, 8) { "all" } else { "sub" });
        }
        if lines.is_empty() { lines } else { format!("NATS/1.0\r\n{lines}\r\n") }
    }
}
