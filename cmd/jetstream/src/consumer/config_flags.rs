//! The settings of a consumer as flags, under the names of the official tool.

use std::time::Duration;

use clap::value_parser;
use clock::Timestamp;
use cmd_base::argument::{self, WordList, all_words};
use cmd_base::error::CommandError;
use cmd_base::words::one_of;
use jetstream_api::switches::{
    ACTIVE_KEY, DEAD_LETTER_KEY, DeadLetterCauses, NAK_BACKOFF_KEY, NONE, ORDER_BY_KEY, OrderBy, value_of,
};
use jetstream_api::{AckPolicy, ConsumerConfig, DeliverPolicy, Nanos, PriorityPolicy, ReplayPolicy};

use crate::flag_table::{Configuration, Table, TableFlags, bare, count, flag, metadata, size, span, text};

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
    table: TableFlags<ConsumerConfig>,
    #[command(flatten)]
    backoff: BackoffFlags,
    #[command(flatten)]
    groups: GroupFlags,
    #[command(flatten)]
    switches: SwitchFlags,
}

impl ConfigFlags {
    /// Whether the consumer sends messages by itself.
    pub(crate) fn is_push(&self) -> bool {
        self.table.has("target")
    }

    /// Puts what the flags say over a configuration; what they do not say stays.
    pub(crate) fn apply(&self, config: &mut ConsumerConfig) -> Result<(), CommandError> {
        self.table.apply(config)?;
        self.backoff.apply(config)?;
        self.groups.apply(config);
        self.switches.apply(config);
        let is_switched_on = self.table.has("nak_backoff") && value_of(&config.metadata, NAK_BACKOFF_KEY).is_some();
        if is_switched_on && config.backoff.is_empty() {
            return Err(CommandError::usage("--nak-backoff needs a backoff; add --backoff linear"));
        }
        Ok(())
    }
}

impl Configuration for ConsumerConfig {
    fn table() -> Table<Self> {
        let mut table = Table::default();
        add_kind(&mut table);
        add_delivery(&mut table);
        add_pull(&mut table);
        add_push(&mut table);
        table
    }
}

fn add_kind(table: &mut Table<ConsumerConfig>) {
    table.heading("Consumer");
    table.one(text("description", "TEXT", "Description"), |it, text| it.description = text);
    table.plain(bare("ephemeral", "Ephemeral consumer, which disappears when unused"), |it| it.durable_name.clear());
    let help = "Inactive threshold: delete the consumer after this time without use";
    table.one(span("inactive-threshold", help), |it, span| it.inactive_threshold = span);
    table.plain(bare("memory", "Keep consumer state in memory"), |it| it.mem_storage = true);
    table.one(count("replicas", "Number of replicas; 0: as many as the stream"), |it, count| it.num_replicas = count);
    table.many(metadata(), |it, pairs| it.metadata.extend(pairs));
    let help = "Pause the consumer until this time (UTC by default), or for this duration";
    table.one(flag("pause", "TIME", argument::future, help), |it, time| it.pause_until = Some(time.into()));
}

fn add_delivery(table: &mut Table<ConsumerConfig>) {
    table.heading("Delivery");
    let help = "Only messages of this subject; can be repeated";
    table.many(flag("filter", "SUBJECT", argument::words_or_none, help), set_filters);
    let help = "Deliver policy: all, new, last, subject, a sequence, a time (UTC by default) or an age such as 1h";
    table.one(flag("deliver", "WHERE", one_of(&["all", "new", "last", "subject"], start), help), set_start);
    let help = "Acknowledgement policy: none, all, explicit or flow_control";
    let policies = one_of(&["explicit", "all", "none", "flow_control"], ack_policy);
    table.one(flag("ack", "POLICY", policies, help), |it, policy| it.ack_policy = policy);
    let help = "Redeliver messages not acknowledged within this time";
    let wait = flag("wait", "DURATION", ack_wait, help).or_unlimited().with(|flag| flag.visible_alias("ack-wait"));
    table.one(wait, |it, span| it.ack_wait = span.unwrap_or(it.ack_wait));
    let policies = one_of(&["instant", "original"], replay_policy);
    table.one(flag("replay", "POLICY", policies, "Replay policy: instant or original"), |it, policy| {
        it.replay_policy = policy;
    });
    let help = "Percentage of acknowledgements to sample for metrics";
    table.one(flag("sample", "PERCENT", value_parser!(i8).range(-1..=100), help).or_unlimited(), |it, percent| {
        // The official tool shows -1 as the default, which leaves the setting as it is.
        if percent >= 0 {
            it.sample_freq = format!("{percent}%");
        }
    });
    let help = "Maximum number of deliveries per message";
    table.one(count("max-deliver", help).or_unlimited(), |it, max| it.max_deliver = max);
    table.one(
        count("max-pending", "Maximum number of messages awaiting acknowledgement")
            .or_unlimited()
            .with(|flag| flag.aliases(["max-outstanding", "max-ack-pending"])),
        |it, max| it.max_ack_pending = max,
    );
    table.switch("nak-backoff", "Apply the backoff also to a NAK without a delay (nats-rs only)", |it, on| {
        let value = if on { "true" } else { NONE };
        it.metadata.insert(NAK_BACKOFF_KEY.to_owned(), value.to_owned());
    });
    table.switch("headers-only", "Deliver only headers", |it, on| it.headers_only = on);
}

fn add_pull(table: &mut Table<ConsumerConfig>) {
    table.heading("Pull consumers");
    table.plain(bare("pull", "Pull consumer (default)").conflicts_with("target"), |it| it.deliver_subject.clear());
    table.one(count("max-waiting", "Maximum number of waiting pull requests"), |it, max| it.max_waiting = max);
    table.one(count("max-pull-batch", "Maximum batch size of a pull request"), |it, max| it.max_batch = max);
    table.one(span("max-pull-expire", "Maximum expiry of a pull request"), |it, max| it.max_expires = max);
    table.one(size("max-pull-bytes", "Maximum number of bytes per pull request"), |it, max| it.max_bytes = max);
}

fn add_push(table: &mut Table<ConsumerConfig>) {
    table.heading("Push consumers");
    table.one(text("target", "SUBJECT", "Delivery subject"), |it, subject| it.deliver_subject = subject);
    table.one(text("deliver-group", "GROUP", "Delivery queue group"), |it, group| it.deliver_group = group);
    table.one(span("heartbeat", "Idle heartbeat interval"), |it, span| it.idle_heartbeat = span);
    table.switch("flow-control", "Enable flow control", |it, on| it.flow_control = on);
    let help = "Rate limit in bits per second";
    table.one(flag("bps", "BITS", value_parser!(u64), help), |it, rate| it.rate_limit_bps = rate);
}

fn set_filters(config: &mut ConsumerConfig, lists: Vec<WordList>) {
    match all_words(&lists).as_slice() {
        [one] => {
            config.filter_subject.clone_from(one);
            config.filter_subjects.clear();
        }
        several => {
            config.filter_subject.clear();
            config.filter_subjects = several.to_vec();
        }
    }
}

fn set_start(config: &mut ConsumerConfig, start: Start) {
    config.opt_start_seq = 0;
    config.opt_start_time = None;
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

/// How long further acknowledgements may take.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Redelivery")]
struct BackoffFlags {
    /// Growth of redelivery delays: linear or none
    #[arg(long, value_name = "KIND", value_parser = ["linear", "none"])]
    backoff: Option<String>,
    /// Number of delays
    #[arg(long, value_name = "COUNT", default_value_t = BACKOFF_STEPS, hide_default_value = true,
          value_parser = value_parser!(u32).range(1..=i64::from(BACKOFF_STEPS_MAX)))]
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
    #[arg(long, value_name = "DURATION", value_parser = argument::span)]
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
        if let Some(ttl) = self.pinned_ttl {
            config.priority_timeout = ttl;
        }
    }
}

impl SwitchFlags {
    fn apply(&self, config: &mut ConsumerConfig) {
        // It comes with the output of `info`, and describes the consumer that this was taken from.
        config.metadata.remove(ACTIVE_KEY);
        for (key, value) in [(ORDER_BY_KEY, &self.order_by), (DEAD_LETTER_KEY, &self.dead_letter)] {
            if let Some(value) = value {
                config.metadata.insert(key.to_owned(), value.clone());
            }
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

/// The official tool shows `-1s` as the default, which leaves the setting as it is.
fn ack_wait(text: &str) -> Result<Option<Nanos>, String> {
    if text == "-1s" { Ok(None) } else { argument::span(text).map(Some) }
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
    fn the_defaults_of_the_official_tool_change_nothing() {
        let old = config(&["--wait=1m", "--sample=5"]);
        for words in [&["x", "--wait=-1s", "--sample=-1"][..], &["x", "--wait", "-1s", "--sample", "-1"]] {
            let mut new = old.clone();
            Line::try_parse_from(words).expect("valid").flags.apply(&mut new).expect("valid");
            assert_eq!(new, old);
        }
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
