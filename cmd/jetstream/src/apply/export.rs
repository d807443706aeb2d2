//! `nats-rs export-config`.

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, OutputFormat, View};
use jetstream_api::ConsumerConfig;
use serde_json::{Map, Value, json};

use super::defaults::{ConsumerDefaults, completed_stream, new_consumer, new_stream, over};
use super::planner::{all_consumers, is_declarable};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Streams to export; default: all, with those of buckets and object stores
    streams: Vec<String>,
    /// Omit consumers
    #[arg(long)]
    no_consumers: bool,
    /// Omit the settings that have their defaults
    #[arg(long)]
    brief: bool,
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
    let account = if args.brief { Some(jetstream.account_info().await?) } else { None };
    let mut described = Vec::new();
    for mut info in streams {
        let name = info.config.name.clone();
        if !args.selects(&name) {
            continue;
        }
        // Mirrors that became streams of their own may still have it, and no stream can be made so.
        info.config.mirror_direct &= info.config.mirror.is_some();
        let mut fields = described_fields(&info.config)?;
        if let Some(account) = &account {
            omit_defaults(&mut fields, |fields| {
                Ok(completed_stream(&over(&new_stream(), fields, "StreamConfig")?, account))
            })?;
        }
        if !args.no_consumers {
            let brief = account.as_ref().map(|account| ConsumerDefaults { stream: &info.config, account });
            let mut consumers = Vec::new();
            let present = match all_consumers(&jetstream, &name).await {
                // It was deleted meanwhile.
                Err(error) if error.is_unknown_stream() => continue,
                present => present?,
            };
            for consumer in present {
                if let Some(config) = consumer.config.filter(is_declarable) {
                    consumers.push(Value::Object(described_consumer(&config, brief)?));
                }
            }
            if !consumers.is_empty() {
                fields.insert("consumers".to_owned(), Value::Array(consumers));
            }
        }
        described.push(Value::Object(fields));
    }
    let mut document = json!({"streams": described});
    if matches!(invocation.output.format(), OutputFormat::Table | OutputFormat::Yaml) {
        cmd_base::settings::write_durations(&mut document);
    }
    Ok(invocation.output.show(&Described(document))?)
}

/// Removes each setting without which `completed` gives the same configuration.
///
/// Some defaults depend on other settings, as that of `duplicate_window` on `max_age`. So each is tried with those that remain.
fn omit_defaults<T: PartialEq>(
    fields: &mut Map<String, Value>,
    completed: impl Fn(&Map<String, Value>) -> Result<T, CommandError>,
) -> Result<(), CommandError> {
    let whole = completed(fields)?;
    // Files need the name, and people look for the subjects.
    let names: Vec<String> =
        fields.keys().filter(|name| !["name", "subjects"].contains(&name.as_str())).cloned().collect();
    for name in names {
        let mut fewer = fields.clone();
        fewer.remove(&name);
        if completed(&fewer)? == whole {
            *fields = fewer;
        }
    }
    Ok(())
}

fn described_consumer(
    config: &ConsumerConfig,
    brief: Option<ConsumerDefaults<'_>>,
) -> Result<Map<String, Value>, CommandError> {
    let mut fields = described_fields(config)?;
    if let Some(defaults) = brief {
        fields.insert("name".to_owned(), config.durable_name.clone().into());
        let new = ConsumerConfig { durable_name: config.durable_name.clone(), ..new_consumer() };
        omit_defaults(&mut fields, |fields| Ok(defaults.completed(&over(&new, fields, "ConsumerConfig")?)))?;
    }
    Ok(fields)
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
