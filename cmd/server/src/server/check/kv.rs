//! `nats-rs server check kv`.

use client::{Bounds, Check, CheckStatus, KeyValue, Limits, Metric};
use cmd_base::invocation::Invocation;
use jetstream_api::key_value::Operation;

use super::jetstream_asset::connect;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The bucket
    #[arg(long)]
    bucket: String,
    /// Critical at this number of values, or at fewer if smaller than the warning; -1: off
    #[arg(long, value_name = "COUNT", default_value_t = -1, allow_hyphen_values = true)]
    values_critical: i64,
    /// Warn at this number of values; -1: off
    #[arg(long, value_name = "COUNT", default_value_t = -1, allow_hyphen_values = true)]
    values_warn: i64,
    /// Fail if this key has no value
    #[arg(long)]
    key: Option<String>,
}

pub(super) async fn check(args: &Args, invocation: &Invocation) -> Check {
    let mut check = Check::new("kv", args.bucket.clone());
    let Some(jetstream) = connect(&mut check, invocation).await else { return check };
    let bucket = match KeyValue::open(&jetstream, &args.bucket).await {
        Ok(bucket) => bucket,
        Err(client::Error::BucketUnknown { bucket }) => {
            check.critical(format!("bucket {bucket} not found"));
            return check;
        }
        Err(error) => {
            check.critical(format!("could not load bucket: {error}"));
            return check;
        }
    };
    check.add(CheckStatus::Ok, format!("bucket {}", args.bucket));
    let state = &bucket.info().state;
    let bounds = if args.values_critical < args.values_warn { Bounds::AtLeast } else { Bounds::AtMost };
    let limits = Limits::counts(args.values_warn.max(0).unsigned_abs(), args.values_critical.max(0).unsigned_abs());
    let values = Metric::count("values", "How many values are stored in the bucket", state.messages);
    check.metric(values.limited(bounds, limits));
    if let Some(key) = &args.key {
        judge_key(&mut check, key, &bucket).await;
    }
    judge_values(&mut check, state.messages, args.values_warn, args.values_critical);
    check.metric(Metric::count("bytes", "Bytes stored in the bucket", state.bytes).in_unit("B"));
    let replicas = u64::try_from(bucket.info().config.num_replicas).unwrap_or(0);
    check.metric(Metric::count("replicas", "", replicas));
    check
}

async fn judge_key(check: &mut Check, key: &str, bucket: &KeyValue) {
    match bucket.entry(key, None).await {
        Err(error) => check.critical(format!("key {key} not loaded: {error}")),
        Ok(None) => check.critical(format!("key {key} not found")),
        // The official plugin asks in a way that does not tell deleted keys from unknown ones.
        Ok(Some(entry)) if entry.operation != Operation::Put => check.critical(format!("key {key} not found")),
        Ok(Some(_)) => check.add(CheckStatus::Ok, format!("key {key} found")),
    }
}

fn judge_values(check: &mut Check, values: u64, warning: i64, critical: i64) {
    if warning < 0 && critical < 0 {
        return;
    }
    let is_low = critical < warning;
    let is_over =
        |limit: i64| u64::try_from(limit).is_ok_and(|limit| if is_low { values <= limit } else { values >= limit });
    check.add(CheckStatus::by_limits(warning, critical, is_over), format!("{values} values"));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_critical_threshold_below_the_warning_counts_downwards() {
        let status = |values, warning, critical| {
            let mut check = Check::new("kv", "B");
            judge_values(&mut check, values, warning, critical);
            check.status()
        };
        assert_eq!(status(5, 10, 20), CheckStatus::Ok);
        assert_eq!(status(10, 10, 20), CheckStatus::Warning);
        assert_eq!(status(20, 10, 20), CheckStatus::Critical);
        assert_eq!(status(10, 10, 5), CheckStatus::Warning);
        assert_eq!(status(5, 10, 5), CheckStatus::Critical);
        assert_eq!(status(5, -1, -1), CheckStatus::Ok);
    }
}
