//! `nats-rs server check consumer`.

use std::time::Duration;

use client::{Check, CheckStatus, Limits, Metric};
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::invocation::Invocation;
use jetstream_api::{ConsumerInfo, PriorityPolicy};

use super::jetstream_asset::{connect, limit, span_threshold, threshold};

/// Arguments of the command. What is not given is taken from the consumer's metadata, `io.nats.monitor.*`.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct Args {
    /// The stream
    #[arg(long)]
    stream: String,
    /// The consumer
    #[arg(long)]
    consumer: String,
    /// Critical at this number of messages awaiting acknowledgement
    #[arg(long, value_name = "COUNT", value_parser = limit, allow_hyphen_values = true)]
    outstanding_ack_critical: Option<u64>,
    /// Critical at this number of waiting pull requests
    #[arg(long, value_name = "COUNT", value_parser = limit, allow_hyphen_values = true)]
    waiting_critical: Option<u64>,
    /// Critical at this number of unprocessed messages
    #[arg(long, value_name = "COUNT", value_parser = limit, allow_hyphen_values = true)]
    unprocessed_critical: Option<u64>,
    /// Critical if the last delivery is older than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    last_delivery_critical: Option<Duration>,
    /// Critical if the last acknowledgement is older than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    last_ack_critical: Option<Duration>,
    /// Critical at this number of redelivered messages
    #[arg(long, value_name = "COUNT", value_parser = limit, allow_hyphen_values = true)]
    redelivery_critical: Option<u64>,
    /// Critical if a priority group has no pinned client
    #[arg(long)]
    pinned: bool,
}

pub(super) async fn check(args: &Args, invocation: &Invocation) -> Check {
    let mut check = Check::new("consumer", format!("{}_{}", args.stream, args.consumer));
    let Some(jetstream) = connect(&mut check, invocation).await else { return check };
    match jetstream.consumer(&args.stream, &args.consumer).await {
        Err(error) => check.critical(format!("could not load info: {error}")),
        Ok(info) => judge(&mut check, args, &info, clock::Clock::real().wall()),
    }
    check
}

/// Checks a consumer by its metadata alone; `now` is the time of its figures.
pub(super) fn check_by_metadata(info: &ConsumerInfo, now: Timestamp) -> Check {
    let mut check = Check::new("consumer", format!("{}_{}", info.stream_name, info.name));
    judge(&mut check, &Args::default(), info, now);
    check
}

fn judge(check: &mut Check, args: &Args, info: &ConsumerInfo, now: Timestamp) {
    if let Err(problem) = judge_thresholds(check, args, info, now) {
        check.critical(format!("could not configure based on metadata: {problem}"));
    }
}

fn judge_thresholds(check: &mut Check, args: &Args, info: &ConsumerInfo, now: Timestamp) -> Result<(), String> {
    let metadata = info.config.as_ref().map(|config| config.metadata.clone()).unwrap_or_default();
    let number = |flag, name: &str| threshold(flag, &metadata, &format!("io.nats.monitor.{name}"));
    let span = |flag, name: &str| span_threshold(flag, &metadata, &format!("io.nats.monitor.{name}"));
    let acks = number(args.outstanding_ack_critical, "outstanding-ack-critical")?;
    let waiting = number(args.waiting_critical, "waiting-critical")?;
    let unprocessed = number(args.unprocessed_critical, "unprocessed-critical")?;
    let redelivery = number(args.redelivery_critical, "redelivery-critical")?;
    let delivery = span(args.last_delivery_critical, "last-delivery-critical")?;
    let ack = span(args.last_ack_critical, "last-ack-critical")?;

    let help = "The number of messages waiting to be Acknowledged";
    judge_count(check, "Ack Pending", Metric::count("ack_pending", help, info.num_ack_pending), acks);
    let help = "The number of waiting Pull requests";
    judge_count(check, "Waiting Pulls", Metric::count("pull_waiting", help, info.num_waiting), waiting);
    let help = "The number of messages that have not yet been consumed";
    judge_count(check, "Unprocessed Messages", Metric::count("pending", help, info.num_pending), unprocessed);
    let help = "The number of messages currently being redelivered";
    judge_count(check, "Redelivered", Metric::count("redelivered", help, info.num_redelivered), redelivery);
    DELIVERY.judge(check, info.delivered.last_active, delivery, now);
    ACK.judge(check, info.ack_floor.last_active, ack, now);
    judge_pinned(check, info, args.pinned);
    Ok(())
}

fn judge_count(check: &mut Check, title: &str, metric: Metric, critical: u64) {
    let text = format!("{title}: {}", metric.value);
    check.judge(metric.at_most(Limits::counts(0, critical)), text);
}

/// The words for something that a consumer should have done recently.
struct Activity {
    metric: &'static str,
    help: &'static str,
    title: &'static str,
    never: &'static str,
}

const DELIVERY: Activity = Activity {
    metric: "last_delivery",
    help: "Seconds since the last message was delivered",
    title: "Last delivery",
    never: "No deliveries",
};
const ACK: Activity = Activity {
    metric: "last_ack",
    help: "Seconds since the last message was acknowledged",
    title: "Last ack",
    never: "No acks",
};

impl Activity {
    fn judge(&self, check: &mut Check, last: Option<Timestamp>, critical: Duration, now: Timestamp) {
        let limits = Limits::seconds(Duration::ZERO, critical);
        let Some(last) = last else {
            if limits.is_set() {
                check.critical(self.never);
            }
            return;
        };
        let age = now.since(last);
        let text = if limits.judge_span(age) == CheckStatus::Ok {
            format!("{} {last}", self.title)
        } else {
            format!("{} {} ago", self.title, clock::format_duration(age))
        };
        check.judge(Metric::seconds(self.metric, self.help, age).at_most(limits), text);
    }
}

fn judge_pinned(check: &mut Check, info: &ConsumerInfo, is_asked: bool) {
    let config = info.config.clone().unwrap_or_default();
    let pinned = info.priority_groups.iter().filter(|group| !group.pinned_client_id.is_empty()).count() as u64;
    let groups = config.priority_groups.len() as u64;
    let is_pinning = config.priority_policy == PriorityPolicy::PinnedClient;
    if is_pinning {
        let help = "The number of consumers groups with pinned clients";
        check.metric(Metric::count("pinned_groups", help, pinned));
        check.metric(Metric::count("groups", "The total number of consumers groups", groups));
    }
    if !is_asked {
        return;
    }
    if !is_pinning || groups == 0 || info.priority_groups.is_empty() {
        check.critical("Not pinned client priority mode");
    } else if pinned != groups {
        check.critical(format!("{pinned} / {groups} pinned clients"));
    } else {
        check.add(CheckStatus::Ok, format!("{pinned} pinned clients"));
    }
}
