//! `nats-rs server check jetstream`.

use std::time::Duration;

use client::health::{self, Tolerance, TroubledFollowers};
use client::{Check, CheckStatus, Limits, Metric};
use cmd_base::argument;
use cmd_base::invocation::Invocation;
use jetstream_api::{AccountInfo, StreamInfo};

use super::jetstream_asset::connect;

/// Arguments of the command. Percentages are of the account's limits; -1 is none.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Warn above this percentage of the memory limit
    #[arg(long, value_name = "PERCENT", default_value_t = 75, allow_hyphen_values = true)]
    mem_warn: i64,
    /// Critical above this percentage of the memory limit
    #[arg(long, value_name = "PERCENT", default_value_t = 90, allow_hyphen_values = true)]
    mem_critical: i64,
    /// Warn above this percentage of the storage limit
    #[arg(long, value_name = "PERCENT", default_value_t = 75, allow_hyphen_values = true)]
    store_warn: i64,
    /// Critical above this percentage of the storage limit
    #[arg(long, value_name = "PERCENT", default_value_t = 90, allow_hyphen_values = true)]
    store_critical: i64,
    /// Warn above this percentage of the stream limit
    #[arg(long, value_name = "PERCENT", default_value_t = -1, allow_hyphen_values = true)]
    streams_warn: i64,
    /// Critical above this percentage of the stream limit
    #[arg(long, value_name = "PERCENT", default_value_t = -1, allow_hyphen_values = true)]
    streams_critical: i64,
    /// Warn above this percentage of the consumer limit
    #[arg(long, value_name = "PERCENT", default_value_t = -1, allow_hyphen_values = true)]
    consumers_warn: i64,
    /// Critical above this percentage of the consumer limit
    #[arg(long, value_name = "PERCENT", default_value_t = -1, allow_hyphen_values = true)]
    consumers_critical: i64,
    #[command(flatten)]
    replicas: ReplicaArgs,
}

/// What is expected of copies.
#[derive(Debug, clap::Args)]
struct ReplicaArgs {
    /// Check the replicas of all streams (default)
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", hide = true)]
    replicas: Option<bool>,
    /// Do not check replicas
    #[arg(long, conflicts_with = "replicas")]
    no_replicas: bool,
    /// Critical if a replica was not seen for longer than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "5s")]
    replica_seen_critical: Duration,
    /// Critical if a replica lags by more operations than this
    #[arg(long, value_name = "OPERATIONS", default_value_t = 200)]
    replica_lag_critical: u64,
}

pub(super) async fn check(args: &Args, invocation: &Invocation) -> Check {
    let mut check = Check::new("jetstream", "JetStream");
    let Some(jetstream) = connect(&mut check, invocation).await else { return check };
    match jetstream.account_info().await {
        Err(error) => {
            check.critical(format!("JetStream not available: {error}"));
            return check;
        }
        Ok(info) => judge_usage(&mut check, args, &info),
    }
    if !args.replicas.no_replicas && args.replicas.replicas != Some(false) {
        match jetstream.streams("").await {
            Err(error) => check.critical(format!("JetStream not available: {error}")),
            Ok(listed) => judge_copies(&mut check, &args.replicas, &listed.items),
        }
    }
    check
}

/// The names of the two metrics of something that an account uses.
#[derive(Clone, Copy)]
struct Resource {
    name: &'static str,
    help: &'static str,
    percent_name: &'static str,
    percent_help: &'static str,
    unit: &'static str,
}

const MEMORY: Resource = Resource {
    name: "memory",
    help: "JetStream memory resource usage",
    percent_name: "memory_pct",
    percent_help: "JetStream memory resource usage in percent",
    unit: "B",
};
const STORAGE: Resource = Resource {
    name: "storage",
    help: "JetStream storage resource usage",
    percent_name: "storage_pct",
    percent_help: "JetStream storage resource usage in percent",
    unit: "B",
};
const STREAMS: Resource = Resource {
    name: "streams",
    help: "JetStream streams resource usage",
    percent_name: "streams_pct",
    percent_help: "JetStream streams resource usage in percent",
    unit: "",
};
const CONSUMERS: Resource = Resource {
    name: "consumers",
    help: "JetStream consumers resource usage",
    percent_name: "consumers_pct",
    percent_help: "JetStream consumers resource usage in percent",
    unit: "",
};

fn judge_usage(check: &mut Check, args: &Args, info: &AccountInfo) {
    let limits = &info.limits;
    judge_one(check, MEMORY, info.memory, limits.max_memory, args.mem_warn, args.mem_critical);
    judge_one(check, STORAGE, info.storage, limits.max_storage, args.store_warn, args.store_critical);
    judge_one(check, STREAMS, info.streams, limits.max_streams, args.streams_warn, args.streams_critical);
    judge_one(check, CONSUMERS, info.consumers, limits.max_consumers, args.consumers_warn, args.consumers_critical);
}

fn judge_one(check: &mut Check, resource: Resource, used: u64, limit: i64, warning: i64, critical: i64) {
    let Resource { name, help, percent_name, percent_help, unit } = resource;
    let percent = health::percent(used, limit).unwrap_or(0);
    let limits = Limits::counts(warning.max(0).unsigned_abs(), critical.max(0).unsigned_abs());
    check.metric(Metric::count(name, help, used).in_unit(unit));
    check.metric(Metric::count(percent_name, percent_help, percent).in_unit("%").at_most(limits));
    if warning != -1 && critical != -1 && warning >= critical {
        return check.critical(format!("{name}: invalid thresholds"));
    }
    if percent > 100 {
        return check.critical(format!("{name}: exceed server limits"));
    }
    let status = CheckStatus::by_limits(warning, critical, |limit| u64::try_from(limit).is_ok_and(|it| percent > it));
    if status != CheckStatus::Ok {
        check.add(status, format!("{percent}% {name}"));
    }
}

fn judge_copies(check: &mut Check, args: &ReplicaArgs, streams: &[StreamInfo]) {
    let tolerance = Tolerance { lag_max: args.replica_lag_critical, silence_max: args.replica_seen_critical };
    let cluster = |info: &StreamInfo| info.cluster.clone().unwrap_or_default();
    let followers = |info: &StreamInfo| tolerance.followers(&cluster(info));
    let is_short = |info: &StreamInfo| cluster(info).replicas.len() as i64 + 1 != info.config.num_replicas;
    let is_sound = |info: &StreamInfo| {
        !health::is_leaderless(info) && !is_short(info) && followers(info) == TroubledFollowers::default()
    };
    let number = |is_meant: &dyn Fn(&StreamInfo) -> bool| {
        streams.iter().filter(|info| info.config.num_replicas > 1 && is_meant(info)).count() as u64
    };
    check.metric(Metric::count("replicas_ok", "Streams with healthy cluster state", number(&is_sound)));
    check.metric(Metric::count("replicas_no_leader", "Streams with no leader elected", number(&health::is_leaderless)));
    let help = "Streams where there are fewer known replicas than configured";
    check.metric(Metric::count("replicas_missing_replicas", help, number(&is_short)));
    // The official plugin prints the limits of single replicas beside these counts of streams.
    let lagged = number(&|info| followers(info).lagging > 0);
    let lagged = Metric::count("replicas_lagged", "Streams with lagged replicas", lagged);
    check.metric(lagged.at_most(Limits::counts(0, tolerance.lag_max)));
    let silent = number(&|info| followers(info).silent > 0);
    let silent = Metric::count("replicas_not_seen", "Streams with replicas that were not seen", silent);
    check.metric(silent.in_unit("s").at_most(Limits::seconds(Duration::ZERO, tolerance.silence_max)));
    let failed = number(&|info| !is_sound(info));
    check.metric(Metric::count("replicas_fail", "Streams unhealthy cluster state", failed));
    if failed > 0 {
        check.critical(format!("{failed} unhealthy streams"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usage_is_judged_in_percent_of_the_limit() {
        let status = |used, limit, (warning, critical)| {
            let mut check = Check::new("jetstream", "JetStream");
            judge_one(&mut check, MEMORY, used, limit, warning, critical);
            check.status()
        };
        assert_eq!(status(75, 100, (75, 90)), CheckStatus::Ok);
        assert_eq!(status(76, 100, (75, 90)), CheckStatus::Warning);
        assert_eq!(status(91, 100, (75, 90)), CheckStatus::Critical);
        assert_eq!(status(101, 100, (-1, -1)), CheckStatus::Critical);
        assert_eq!(status(u64::MAX, -1, (75, 90)), CheckStatus::Ok);
        assert_eq!(status(0, 100, (90, 75)), CheckStatus::Critical);
    }
}
