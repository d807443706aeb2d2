//! `nats-rs kv sync`.

use client::KeyValue;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::diff::{Difference, compare};
use super::import::values;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the source bucket
    from: String,
    /// Name of the destination bucket
    to: String,
    /// Saved context of the destination bucket
    #[arg(long, value_name = "NAME")]
    to_context: Option<String>,
    /// Delete keys that exist only in the destination bucket
    #[arg(long, visible_alias = "delete")]
    prune: bool,
    #[command(flatten)]
    guard: Guard,
}

/// Stores what is missing or differs, each value only if nobody else stores one meanwhile.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let from = KeyValue::open(&invocation.jetstream().await?, &args.from).await?;
    let to = invocation.jetstream_of(args.to_context.as_deref()).await?;
    let to = KeyValue::open(&to, &args.to).await?;
    let wanted = values(&from).await?;
    let present = values(&to).await?;
    let rows = compare(&wanted, &present);
    let count = |difference: Difference| rows.iter().filter(|row| row.difference == difference).count() as u64;
    let added = count(Difference::Missing);
    let changed = count(Difference::Changed);
    let deleted = if args.prune { count(Difference::Extra) } else { 0 };
    let what = format!("add {added}, change {changed} and delete {deleted} keys of the bucket {}", args.to);
    let done = format!("added {added}, changed {changed} and deleted {deleted} keys of the bucket {}", args.to);
    let is_harmless = changed == 0 && deleted == 0 && !args.guard.is_dry();
    if is_harmless || args.guard.allows(invocation, &format!("Confirm: {what}?")).await? {
        for row in &rows {
            let value = wanted.get(&row.key).map(|entry| entry.value.clone()).unwrap_or_default();
            match row.difference {
                Difference::Missing => to.create(&row.key, value, None).await.map(drop)?,
                Difference::Changed => {
                    let revision = present.get(&row.key).map_or(0, |entry| entry.revision);
                    to.update(&row.key, value, revision).await.map(drop)?;
                }
                Difference::Extra if args.prune => to.delete(&row.key).await.map(drop)?,
                Difference::Extra => {}
            }
        }
    }
    let change_report = ChangeReport::new("sync", args.guard.is_dry(), done)
        .with("bucket", args.to.clone())
        .with("added", added)
        .with("changed", changed)
        .with("deleted", deleted);
    Ok(invocation.output.show(&change_report)?)
}
