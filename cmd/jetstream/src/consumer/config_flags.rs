//! The settings of a consumer as flags, under the names of the official tool.

use std::time::Duration;

use clock::Timestamp;
use cmd_base::argument::{self, WordList, all_words};
use cmd_base::error::CommandError;
use cmd_base::words::one_of;
use jetstream_api::switches::{ACTIVE_KEY, DEAD_LETTER_KEY, DeadLetterCauses, NONE, ORDER_BY_KEY, OrderBy};
use jetstream_api::{AckPolicy, ConsumerConfig, DeliverPolicy, Nanos, PriorityPolicy, ReplayPolicy};

use crate::stream::config_flags::{pair, set, size, span};

/// Steps of a linear backoff unless asked otherwise.
const BACKOFF_STEPS: u32 = 10;

/// The most steps of a backoff.
const BACKOFF_STEPS_MAX: u32 = 1_000;

/// The heading of the flags for what only nats-rs has.
pub(super) const SWITCHES_HEADING: &str = "Order by key and dead letters (nats-rs only)";

/// All settings of a consumer.
#[derive(Debug, clap::Args)]
pub(crate) struct ConfigFlags {
    #[command(flatten)]
    kind: KindFlags,
    #[command(flatten)]
    delivery: DeliveryFlags,
    #[command(flatten)]
    pull: PullFlags,
    #[command(flatten)]
    push: PushFlags,
    #[command(flatten)]
    backoff: BackoffFlags,
    #[command(flatten)]
    groups: GroupFlags,
    #[command(flatten)]
    switches: SwitchFlags,
}

/// What it is.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Consumer")]
struct KindFlags {
    /// Description
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// Ephemeral consumer, which disappears when unused
    #[arg(long)]
    ephemeral: bool,
    /// Inactive threshold: delete the consumer after this time without use
    #[arg(long, value_name = "DURATION", value_parser = span)]
    inactive_threshold: Option<Nanos>,
    /// Keep consumer state in memory
    #[arg(long)]
    memory: bool,
    /// Number of replicas; 0: as many as the stream
    #[arg(long, value_name = "COUNT")]
    replicas: Option<i64>,
    /// Metadata as KEY=VALUE; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = pair)]
    metadata: Vec<(String, String)>,
    /// Pause the consumer until this time (UTC by default), or for this duration
    #[arg(long, value_name = "TIME", value_parser = argument::future)]
    pause: Option<Timestamp>,
}

/// What is sent and how often.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Delivery")]
struct DeliveryFlags {
    /// Only messages of this subject; can be repeated
    #[arg(long, value_name = "SUBJECT", value_parser = argument::words_or_none)]
    filter: Vec<WordList>,
    /// Deliver policy: all, new, last, subject, a sequence, a time (UTC by default) or an age such as 1h
    #[arg(long, value_name = "WHERE", value_parser = one_of(&["all", "new", "last", "subject"], start))]
    deliver: Option<Start>,
    /// Acknowledgement policy: none, all, explicit or flow_control
    #[arg(long, value_name = "POLICY", value_parser = one_of(&["explicit", "all", "none", "flow_control"], ack_policy))]
    ack: Option<AckPolicy>,
    /// Redeliver messages not acknowledged within this time
    #[arg(long, visible_alias = "ack-wait", value_name = "DURATION", value_parser = span)]
    wait: Option<Nanos>,
    /// Replay policy: instant or original
    #[arg(long, value_name = "POLICY", value_parser = one_of(&["instant", "original"], replay_policy))]
    replay: Option<ReplayPolicy>,
    /// Percentage of acknowledgements to sample for metrics
    #[arg(long, value_name = "PERCENT", value_parser = clap::value_parser!(u8).range(0..=100))]
    sample: Option<u8>,
    /// Maximum number of deliveries per message
    #[arg(long, value_name = "COUNT", allow_hyphen_values = true)]
    max_deliver: Option<i64>,
    /// Maximum number of messages awaiting acknowledgement
    #[arg(long, aliases = ["max-outstanding", "max-ack-pending"], value_name = "COUNT", allow_hyphen_values = true)]
    max_pending: Option<i64>,
    /// Deliver only headers
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    headers_only: Option<bool>,
    #[arg(long, hide = true)]
    no_headers_only: bool,
}

/// What clients may ask for.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Pull consumers")]
struct PullFlags {
    /// Pull consumer (default)
    #[arg(long, conflicts_with = "target")]
    pull: bool,
    /// Maximum number of waiting pull requests
    #[arg(long, value_name = "COUNT")]
    max_waiting: Option<i64>,
    /// Maximum batch size of a pull request
    #[arg(long, value_name = "COUNT")]
    max_pull_batch: Option<i64>,
    /// Maximum expiry of a pull request
    #[arg(long, value_name = "DURATION", value_parser = span)]
    max_pull_expire: Option<Nanos>,
    /// Maximum number of bytes per pull request
    #[arg(long, value_name = "SIZE", value_parser = size)]
    max_pull_bytes: Option<i64>,
}

/// How messages are sent.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Push consumers")]
struct PushFlags {
    /// Delivery subject
    #[arg(long, value_name = "SUBJECT")]
    target: Option<String>,
    /// Delivery queue group
    #[arg(long, value_name = "GROUP")]
    deliver_group: Option<String>,
    /// Idle heartbeat interval
    #[arg(long, value_name = "DURATION", value_parser = span)]
    heartbeat: Option<Nanos>,
    /// Enable flow control
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    flow_control: Option<bool>,
    #[arg(long, hide = true)]
    no_flow_control: bool,
    /// Rate limit in bits per second
    #[arg(long, value_name = "BITS")]
    bps: Option<u64>,
}

/// How long further acknowledgements may take.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Redelivery")]
struct BackoffFlags {
    /// Growth of redelivery delays: linear or none
    #[arg(long, value_name = "KIND", value_parser = ["linear", "none"])]
    backoff: Option<String>,
    /// Number of delays
    #[arg(long, value_name = "COUNT", default_value_t = BACKOFF_STEPS, hide_default_value = true,
          value_parser = clap::value_parser!(u32).range(1..=i64::from(BACKOFF_STEPS_MAX)))]
    backoff_steps: u32,
    /// First delay
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "1m")]
    backoff_min: Duration,
    /// Last delay
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "20m")]
    backoff_max: Duration,
}

/// Which client is served first.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Priority groups")]
struct GroupFlags {
    /// Groups with a pinned client
    #[arg(long, value_name = "GROUP", value_parser = argument::words)]
    pinned_groups: Vec<WordList>,
    /// Unpin a client after this time without a pull request
    #[arg(long, value_name = "DURATION", value_parser = span)]
    pinned_ttl: Option<Nanos>,
    /// Groups with overflow thresholds in pull requests
    #[arg(long, value_name = "GROUP", value_parser = argument::words, conflicts_with = "pinned_groups")]
    overflow_groups: Vec<WordList>,
    /// Groups with priorities in pull requests
    #[arg(long, value_name = "GROUP", value_parser = argument::words, conflicts_with_all = ["pinned_groups", "overflow_groups"])]
    prioritized_groups: Vec<WordList>,
}

/// What the metadata switches on.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = SWITCHES_HEADING)]
struct SwitchFlags {
    /// Deliver the messages of each key one at a time: subject, token positions such as 2,3, or none
    ///
    /// The key is the whole subject, or its tokens at these positions. Different keys are delivered in parallel. The key
    /// of an existing consumer cannot be changed.
    #[arg(long, value_name = "KEY", value_parser = one_of(&["subject", NONE], order_by))]
    order_by: Option<String>,
    /// Copy failed messages to another stream: max_deliver, term, both with a comma, or none
    ///
    /// A message stays in the consumer until a stream on the subjects $DLQ.STREAM.CONSUMER.* has stored its copy. With
    /// none, the dead letters that still wait are given up.
    #[arg(long, value_name = "CAUSES", value_parser = one_of(&["max_deliver", "term", "max_deliver,term", NONE], dead_letter))]
    dead_letter: Option<String>,
}

/// Where a consumer begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Start {
    Policy(DeliverPolicy),
    Sequence(u64),
    Time(Timestamp),
}

impl ConfigFlags {
    /// Whether the consumer sends messages by itself.
    pub(crate) fn is_push(&self) -> bool {
        self.push.target.is_some()
    }

    /// Puts what the flags say over a configuration; what they do not say stays.
    pub(crate) fn apply(&self, config: &mut ConsumerConfig) -> Result<(), CommandError> {
        let kind = &self.kind;
        set(&mut config.description, kind.description.clone());
        set(&mut config.inactive_threshold, kind.inactive_threshold);
        set(&mut config.num_replicas, kind.replicas);
        config.mem_storage |= kind.memory;
        config.metadata.extend(kind.metadata.iter().cloned());
        if kind.pause.is_some() {
            config.pause_until = kind.pause.map(Into::into);
        }
        if kind.ephemeral {
            config.durable_name.clear();
        }
        self.delivery.apply(config);
        self.apply_receivers(config);
        self.backoff.apply(config)?;
        self.groups.apply(config);
        self.switches.apply(config);
        Ok(())
    }

    fn apply_receivers(&self, config: &mut ConsumerConfig) {
        let (pull, push) = (&self.pull, &self.push);
        if pull.pull {
            config.deliver_subject.clear();
        }
        set(&mut config.max_waiting, pull.max_waiting);
        set(&mut config.max_batch, pull.max_pull_batch);
        set(&mut config.max_expires, pull.max_pull_expire);
        set(&mut config.max_bytes, pull.max_pull_bytes);
        set(&mut config.deliver_subject, push.target.clone());
        set(&mut config.deliver_group, push.deliver_group.clone());
        set(&mut config.idle_heartbeat, push.heartbeat);
        set(&mut config.flow_control, if push.no_flow_control { Some(false) } else { push.flow_control });
        set(&mut config.rate_limit_bps, push.bps);
    }
}

impl DeliveryFlags {
    fn apply(&self, config: &mut ConsumerConfig) {
        match all_words(&self.filter).as_slice() {
            [] if self.filter.is_empty() => {}
            [one] => {
                config.filter_subject.clone_from(one);
                config.filter_subjects.clear();
            }
            several => {
                config.filter_subject.clear();
                config.filter_subjects = several.to_vec();
            }
        }
        if let Some(start) = self.deliver {
            (config.opt_start_seq, config.opt_start_time) = (0, None);
            match start {
                Start::Policy(policy) => config.deliver_policy = policy,
                Start::Sequence(seq) => {
                    config.deliver_policy = DeliverPolicy::ByStartSequence;
                    config.opt_start_seq = seq;
                }
                Start::Time(time) => {
                    config.deliver_policy = DeliverPolicy::ByStartTime;
                    config.opt_start_time = Some(time.into());
                }
            }
        }
        set(&mut config.ack_policy, self.ack);
        set(&mut config.ack_wait, self.wait);
        set(&mut config.replay_policy, self.replay);
        set(&mut config.sample_freq, self.sample.map(|percent| format!("{percent}%")));
        set(&mut config.max_deliver, self.max_deliver);
        set(&mut config.max_ack_pending, self.max_pending);
        set(&mut config.headers_only, if self.no_headers_only { Some(false) } else { self.headers_only });
    }
}

impl BackoffFlags {
    fn apply(&self, config: &mut ConsumerConfig) -> Result<(), CommandError> {
        match self.backoff.as_deref() {
            None => return Ok(()),
            Some("none") => {
                config.backoff.clear();
                return Ok(());
            }
            Some(_) => {}
        }
        let Some(range) = self.backoff_max.checked_sub(self.backoff_min) else {
            return Err(CommandError::usage("--backoff-max is less than --backoff-min"));
        };
        let step = range / self.backoff_steps.saturating_sub(1).max(1);
        config.backoff = (0..self.backoff_steps).map(|index| Nanos::from(self.backoff_min + step * index)).collect();
        // A message is sent more often than there are waits.
        if config.max_deliver <= i64::from(self.backoff_steps) {
            config.max_deliver = i64::from(self.backoff_steps) + 1;
        }
        Ok(())
    }
}

impl GroupFlags {
    fn apply(&self, config: &mut ConsumerConfig) {
        let choices = [
            (&self.pinned_groups, PriorityPolicy::PinnedClient),
            (&self.overflow_groups, PriorityPolicy::Overflow),
            (&self.prioritized_groups, PriorityPolicy::Prioritized),
        ];
        for (groups, policy) in choices {
            if !groups.is_empty() {
                config.priority_groups = all_words(groups);
                config.priority_policy = policy;
            }
        }
        set(&mut config.priority_timeout, self.pinned_ttl);
    }
}

impl SwitchFlags {
    fn apply(&self, config: &mut ConsumerConfig) {
        // It comes with the output of `info`, and describes the consumer that this was taken from.
        config.metadata.remove(ACTIVE_KEY);
        for (key, value) in [(ORDER_BY_KEY, &self.order_by), (DEAD_LETTER_KEY, &self.dead_letter)] {
            config.metadata.extend(value.clone().map(|value| (key.to_owned(), value)));
        }
    }
}

fn order_by(text: &str) -> Result<String, String> {
    let wrong = "subject, ascending token positions from 1 to 64 such as 2,3, or none";
    switch_value(text, |value| OrderBy::parse(value).is_ok()).ok_or_else(|| wrong.to_owned())
}

fn dead_letter(text: &str) -> Result<String, String> {
    let wrong = "max_deliver, term, both with a comma, or none";
    let text = text.to_ascii_lowercase().replace("max-deliver", "max_deliver");
    switch_value(&text, |value| DeadLetterCauses::parse(value).is_ok()).ok_or_else(|| wrong.to_owned())
}

/// Returns a valid value in one spelling, so that repeating a command shows no difference.
fn switch_value(text: &str, is_valid: impl Fn(&str) -> bool) -> Option<String> {
    let value = text.split(',').map(str::trim).collect::<Vec<_>>().join(",").to_ascii_lowercase();
    (value == NONE || is_valid(&value)).then_some(value)
}

fn start(text: &str) -> Result<Start, String> {
    let policy = match text.to_ascii_lowercase().replace('-', "_").as_str() {
        "all" => Some(DeliverPolicy::All),
        "new" => Some(DeliverPolicy::New),
        "last" => Some(DeliverPolicy::Last),
        "subject" | "last_per_subject" => Some(DeliverPolicy::LastPerSubject),
        _ => None,
    };
    if let Some(policy) = policy {
        return Ok(Start::Policy(policy));
    }
    // With a letter, it is an age.
    if let Ok(seq) = human_input::count(text)
        && !text.contains(char::is_alphabetic)
    {
        return Ok(Start::Sequence(seq));
    }
    let wrong = |_| "all, new, last, subject, a sequence, a time or an age".to_owned();
    argument::past(text).map(Start::Time).map_err(wrong)
}

fn ack_policy(text: &str) -> Result<AckPolicy, String> {
    argument::word(AckPolicy::ALL, AckPolicy::as_str, text)
}

fn replay_policy(text: &str) -> Result<ReplayPolicy, String> {
    argument::word(ReplayPolicy::ALL, ReplayPolicy::as_str, text)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        flags: ConfigFlags,
    }

    fn config(words: &[&str]) -> ConsumerConfig {
        let line = Line::try_parse_from([&["x"], words].concat()).expect("valid");
        let mut config = ConsumerConfig { filter_subject: "old".to_owned(), ..ConsumerConfig::default() };
        line.flags.apply(&mut config).expect("valid");
        config
    }

    #[test]
    fn filters_replace_each_other() {
        assert_eq!(config(&[]).filter_subject, "old");
        let none = config(&["--filter", ""]);
        assert_eq!((none.filter_subject.as_str(), none.filter_subjects.len()), ("", 0));
        let two = config(&["--filter", "a", "--filter", "b"]);
        assert_eq!((two.filter_subject.as_str(), two.filter_subjects.len()), ("", 2));
    }

    #[test]
    fn switches_are_metadata_in_one_spelling() {
        let metadata = config(&["--order-by", "2, 3", "--dead-letter", "Max-Deliver, term"]).metadata;
        assert_eq!((&*metadata[ORDER_BY_KEY], &*metadata[DEAD_LETTER_KEY]), ("2,3", "max_deliver,term"));
        let words = ["--metadata=nats-rs.dead_letter=term", "--metadata=_nats.rs.active=x", "--dead-letter=none"];
        assert_eq!(config(&words).metadata, [(DEAD_LETTER_KEY.to_owned(), NONE.to_owned())].into());
        assert!(["", "3,2", "1 2", "key"].iter().all(|text| order_by(text).is_err()) && dead_letter("nak").is_err());
    }

    #[test]
    fn starts_are_words_sequences_and_times() {
        assert_eq!(start("subject"), Ok(Start::Policy(DeliverPolicy::LastPerSubject)));
        assert_eq!((start("42"), start("1,042")), (Ok(Start::Sequence(42)), Ok(Start::Sequence(1_042))));
        assert!(matches!(start("1h"), Ok(Start::Time(_))));
        assert!(start("nonsense").is_err());
    }

    #[test]
    fn a_linear_backoff_goes_from_the_first_to_the_last_wait() {
        let words = ["--backoff", "linear", "--backoff-steps", "3", "--backoff-min", "1s", "--backoff-max", "3s"];
        let config = config(&words);
        assert_eq!(config.backoff, [1, 2, 3].map(Nanos::from_secs));
        assert_eq!(config.max_deliver, 4);
    }
}
