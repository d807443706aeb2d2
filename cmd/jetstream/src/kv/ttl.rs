//! `--ttl` of `kv put` and `kv update`.

use std::time::Duration;

use bytes::Bytes;
use client::KeyValue;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

#[derive(Clone, Copy, Debug, clap::Args)]
pub(super) struct TtlFlag {
    /// TTL of the value; it erases the history of the key, and the bucket needs --marker-ttl
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    ttl: Option<Duration>,
}

impl TtlFlag {
    /// Stores a value, with `expected` only after that revision. Returns its revision, and whether the history was erased.
    pub(super) async fn store(
        self,
        bucket: &KeyValue,
        key: &str,
        value: Bytes,
        expected: Option<u64>,
        invocation: &Invocation,
    ) -> Result<(u64, bool), CommandError> {
        let revision = match (self.ttl, expected) {
            (Some(ttl), _) => bucket.renew(key, value, expected, ttl).await?,
            (None, Some(expected)) => bucket.update(key, value, expected).await?,
            (None, None) => bucket.put(key, value).await?,
        };
        let has_erased = self.ttl.is_some() && bucket.keeps_history();
        if has_erased {
            invocation.remark(&format!("Erased the history of {key}, so that no older value returns after the TTL"));
        }
        Ok((revision, has_erased))
    }
}
