//! The stream that stores the dead letters of a consumer: warnings about it, and the offer to create it.

use client::JetStream;
use client::switches::{dead_letter_filter, dying, find_target, target_faults};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use cmd_base::shell;
use jetstream_api::switches::{DEAD_LETTER_KEY, Switches, value_of};
use jetstream_api::{ConsumerConfig, ConsumerInfo, DiscardPolicy, StreamConfig};

use crate::stream::unlimited;

/// The flag of the commands that create or change a consumer.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = super::config_flags::SWITCHES_HEADING)]
pub(super) struct TargetFlag {
    /// Create this stream for the dead letters, unless a stream already stores them
    #[arg(long, value_name = "NAME")]
    dead_letter_stream: Option<String>,
}

impl TargetFlag {
    /// Fails if the flag would have no effect.
    pub(super) fn check(&self, config: &ConsumerConfig) -> Result<(), CommandError> {
        if self.dead_letter_stream.is_some() && !has_dead_letters(config) {
            return Err(CommandError::usage("--dead-letter-stream needs a consumer with --dead-letter"));
        }
        Ok(())
    }

    /// Creates the target of a consumer's dead letters if it is missing and wanted, and prints the [`warnings`].
    ///
    /// The consumer exists by then, so a rejected one leaves no stream behind. Its dead letters wait for their target.
    pub(super) async fn provide(
        &self,
        info: &ConsumerInfo,
        may_ask: bool,
        jetstream: &JetStream,
        invocation: &Invocation,
    ) -> Result<(), CommandError> {
        let Some(config) = info.config.as_ref().filter(|config| has_dead_letters(config)) else { return Ok(()) };
        let filter = dead_letter_filter(&info.stream_name, &info.name);
        let exists =
            |error: client::Error| CommandError::from(error).hint(format!("the consumer {} exists", info.name));
        let (origin, mut streams) = match look_up(&info.stream_name, &filter, jetstream).await {
            Ok(found) => found,
            Err(error) if self.dead_letter_stream.is_some() => return Err(exists(error)),
            Err(error) => {
                invocation.remark(&format!("warning: it was not checked whether a stream stores {filter}: {error}"));
                return Ok(());
            }
        };
        if let Some(target) = find_target(&filter, &streams) {
            invocation.remark(&format!("The stream {} stores the dead letters", target.name));
        } else {
            let name = self.dead_letter_stream.clone().unwrap_or_else(|| default_name(&origin.name, &info.name));
            let question = format!("No stream stores the dead letters on {filter}. Create the stream {name}?");
            if self.dead_letter_stream.is_some() || (may_ask && agrees(&question, invocation).await?) {
                let target = StreamConfig {
                    name,
                    subjects: vec![filter.clone()],
                    discard: DiscardPolicy::New,
                    num_replicas: origin.num_replicas,
                    max_consumers: -1,
                    allow_direct: true,
                    ..unlimited()
                };
                jetstream.create_stream(&target).await.map_err(|error| {
                    exists(error).hint(format!("its dead letters wait until a stream stores {filter}"))
                })?;
                invocation.remark(&format!("Created the stream {} for the dead letters", target.name));
                streams.push(target);
            }
        }
        for warning in warnings(&origin, &info.name, config, &streams) {
            invocation.remark(&warning);
        }
        Ok(())
    }

    /// Returns what [`TargetFlag::provide`] would print for a configuration, without a change.
    pub(super) async fn dry_run(
        &self,
        stream: &str,
        consumer: &str,
        config: &ConsumerConfig,
        jetstream: &JetStream,
    ) -> Result<Option<String>, client::Error> {
        if !has_dead_letters(config) {
            return Ok(None);
        }
        let filter = dead_letter_filter(stream, consumer);
        let (origin, mut streams) = look_up(stream, &filter, jetstream).await?;
        let mut lines = Vec::new();
        if let Some(name) = self.dead_letter_stream.clone().filter(|_| find_target(&filter, &streams).is_none()) {
            lines.push(format!("The stream {name} would be created for the dead letters"));
            streams.push(StreamConfig { name, subjects: vec![filter], ..unlimited() });
        }
        lines.extend(warnings(&origin, consumer, config, &streams));
        Ok((!lines.is_empty()).then(|| lines.join("\n")))
    }
}

pub(crate) fn has_dead_letters(config: &ConsumerConfig) -> bool {
    value_of(&config.metadata, DEAD_LETTER_KEY).is_some()
}

/// Warns before a change that discards the state of a consumer, if dead letters wait in it.
pub(super) fn warn_of_waiting(info: &ConsumerInfo, invocation: &Invocation) {
    if dying(info) > 0 {
        let waiting = counted(dying(info), "waiting dead letter");
        invocation.remark(&format!("warning: this gives up {waiting} of the consumer {} without a copy", info.name));
    }
}

/// Returns why the dead letters of a consumer of `origin` would wait, get lost or never occur, beside these streams.
pub(crate) fn warnings(
    origin: &StreamConfig,
    consumer: &str,
    config: &ConsumerConfig,
    streams: &[StreamConfig],
) -> Vec<String> {
    let Some(causes) = Switches::of(config).ok().and_then(|switches| switches.dead_letter) else { return Vec::new() };
    let filter = dead_letter_filter(&origin.name, consumer);
    let mut warnings = Vec::new();
    if causes.max_deliver && config.max_deliver <= 0 {
        let title = format!("{} > {consumer}", origin.name);
        warnings.push(format!("warning: the consumer {title} has no max_deliver, so no message ever exceeds it"));
    }
    if let Some(target) = find_target(&filter, streams) {
        warnings
            .extend(target_faults(target).iter().map(|fault| format!("warning: the stream {} {fault}", target.name)));
    } else {
        let name = default_name(&origin.name, consumer);
        let replicas = origin.num_replicas.to_string();
        let add = shell::Command::new(["stream", "add"])
            .name(&name)
            .option("--subjects", &filter)
            .option("--discard", "new")
            .option("--replicas", if origin.num_replicas > 1 { &replicas } else { "" });
        warnings.push(format!("warning: no stream stores {filter}, so dead letters wait in their consumer"));
        warnings.push(format!("hint: create one: {add}"));
    }
    warnings
}

/// Returns the consumer's stream, and the streams whose subjects overlap with `filter`.
async fn look_up(
    stream: &str,
    filter: &str,
    jetstream: &JetStream,
) -> Result<(StreamConfig, Vec<StreamConfig>), client::Error> {
    let mut targets = Vec::new();
    // A list would omit a stream without a leader, which would then count as missing.
    for name in jetstream.stream_names(filter).await? {
        targets.push(jetstream.stream(&name).await?.config);
    }
    Ok((jetstream.stream(stream).await?.config, targets))
}

fn default_name(stream: &str, consumer: &str) -> String {
    format!("DLQ_{stream}_{consumer}")
}

/// Scripts are not asked, and their `--yes` creates no stream.
async fn agrees(question: &str, invocation: &Invocation) -> Result<bool, CommandError> {
    if !invocation.can_ask() {
        return Ok(false);
    }
    match invocation.confirm(question).await {
        Err(error) if error.kind() == CommandErrorKind::Refused => Ok(false),
        answer => answer.map(|()| true),
    }
}
