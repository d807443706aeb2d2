//! `nats-rs export-config`.

use client::{Error, JetStream, Listed};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use jetstream_api::{ConsumerInfo, ErrorCode};
use serde_json::{Map, Value, json};

use super::plan::is_declarable;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Streams to export; default: all, with those of buckets and object stores
    streams: Vec<String>,
    /// Omit consumers
    #[arg(long)]
    no_consumers: bool,
    /// Accepted for compatibility: buckets and object stores are always included
    #[arg(short, long, hide = true)]
    all: bool,
}

/// The file that `apply` takes: YAML for people, and as --output says.
#[derive(serde::Serialize)]
#[serde(transparent)]
struct Described(Value);

impl View for Described {
    fn view(&self) -> Vec<Block> {
        vec![Block::lines(cmd_base::output::to_yaml(&self.0))]
    }
}

impl Args {
    fn selects(&self, stream: &str) -> bool {
        self.streams.is_empty() || self.streams.iter().any(|name| name == stream)
    }
}

/// Describes what is there.
pub async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let listed = jetstream.streams("").await?;
    // `apply --prune` would delete what the file lacks.
    if let Some(name) = listed.missing.iter().chain(listed.offline.keys()).find(|name| args.selects(name)) {
        let text = format!("the stream {name} does not respond, so it cannot be exported");
        return Err(CommandError::message(CommandErrorKind::Failed, text).hint("name the streams to export"));
    }
    let mut streams = listed.items;
    for name in &args.streams {
        if streams.iter().all(|info| info.config.name != *name) {
            streams.push(jetstream.stream(name).await?);
        }
    }
    streams.sort_by(|a, b| a.config.name.cmp(&b.config.name));
    let mut described = Vec::new();
    for mut info in streams {
        let name = info.config.name.clone();
        if !args.selects(&name) {
            continue;
        }
        // Mirrors that became streams of their own may still have it, and no stream can be made so.
        info.config.mirror_direct &= info.config.mirror.is_some();
        let mut fields = described_fields(&info.config)?;
        if !args.no_consumers {
            let mut consumers = Vec::new();
            let present = match all_consumers(&jetstream, &name).await {
                // It was deleted meanwhile.
                Err(error) if error.is_unknown_stream() => continue,
                present => present?,
            };
            for consumer in present {
                if let Some(config) = consumer.config.filter(is_declarable) {
                    consumers.push(Value::Object(described_fields(&config)?));
                }
            }
            if !consumers.is_empty() {
                fields.insert("consumers".to_owned(), Value::Array(consumers));
            }
        }
        described.push(Value::Object(fields));
    }
    Ok(invocation.output.show(&Described(json!({"streams": described})))?)
}

/// Returns all consumers of a stream, or fails if one does not respond. A cluster also lists those as missing that end meanwhile.
async fn all_consumers(jetstream: &JetStream, stream: &str) -> Result<Vec<ConsumerInfo>, Error> {
    let Listed { mut items, missing, offline } = jetstream.consumers(stream).await?;
    for name in missing.iter().filter(|name| !offline.contains_key(*name)).chain(offline.keys()) {
        match jetstream.consumer(stream, name).await {
            Err(Error::Api { error }) if error.is(ErrorCode::ConsumerNotFound) => {}
            info => items.push(info?),
        }
    }
    Ok(items)
}

/// The settings without what the server notes itself.
fn described_fields(config: &impl serde::Serialize) -> Result<Map<String, Value>, CommandError> {
    let value = serde_json::to_value(config).map_err(std::io::Error::other)?;
    let Value::Object(mut fields) = value else { return Ok(Map::new()) };
    if let Some(Value::Object(notes)) = fields.get_mut("metadata") {
        notes.retain(|key, _| !key.starts_with("_nats."));
        if notes.is_empty() {
            fields.remove("metadata");
        }
    }
    Ok(fields)
}
