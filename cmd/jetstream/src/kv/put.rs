//! `nats-rs kv put`.

use client::KeyValue;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use serde::Serialize;

use super::ttl::TtlFlag;
use super::value::value;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
    /// Key
    key: String,
    /// Value; read from standard input if omitted
    value: Option<String>,
    #[command(flatten)]
    ttl: TtlFlag,
}

/// A value that was stored; people get the value back, as from the official tool.
#[derive(Debug, Serialize)]
pub(super) struct Stored {
    pub(super) bucket: String,
    pub(super) key: String,
    pub(super) revision: u64,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) history_erased: bool,
    #[serde(skip)]
    pub(super) text: String,
}

impl View for Stored {
    fn view(&self) -> Vec<Block> {
        vec![Block::data(self.text.clone())]
    }
}

/// Stores a value.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let value = value(args.value.as_deref(), invocation.personality()).await?;
    let jetstream = invocation.jetstream().await?;
    let bucket = KeyValue::open(&jetstream, &args.bucket).await?;
    let (revision, history_erased) = args.ttl.store(&bucket, &args.key, value, None, invocation).await?;
    let text = args.value.clone().unwrap_or_default();
    let stored = Stored { bucket: args.bucket.clone(), key: args.key.clone(), revision, history_erased, text };
    Ok(invocation.output.show(&stored)?)
}
